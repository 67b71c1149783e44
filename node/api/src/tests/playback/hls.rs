//! Tests of playlists, segments, thumbnails, sprite sheets and waveforms.

use api_types::library::video::{Video, VideoStatus};
use catalog::Command;
use node_render::preview::rendering;
use node_storage::blob::fixture::propose;
use node_storage::playlists::is_published;
use protocol::job::Unit;

use crate::Pages;
use crate::tests::*;

#[tokio::test]
async fn the_first_piece_plays_wherever_it_is_on_its_way_to_the_origin() {
    let node = Node::new().await;
    let mut probe = fixture::long_probe();
    probe.video.random_access = false;
    let (id, generation) = fixture::probed_as(&node.catalog, 1, "long.mov", ORIGINAL, probe).await;
    let published = |unit| move |c: &Catalog| is_published(c.generation(generation).unwrap(), unit);
    let outbox = node.outbox();
    let is_audio = |unit| matches!(unit, Unit::Audio(_));
    fixture::render_some(&node.catalog, id, &outbox, is_audio).await;
    node.publish_until(published(Unit::Audio(0))).await;
    fixture::render_some(&node.catalog, id, &outbox, |unit| unit == Unit::Piece(0)).await;
    let folders = rendering::Folders {
        scratch: node.data.path().join("scratch"),
        outbox: outbox.join(generation.to_string()).join("piece-0000"),
    };
    std::fs::rename(&folders.outbox, &folders.scratch).unwrap();
    node.api.live.so_far.record(generation, folders.clone());
    let check = async |location: &str| {
        let base = format!("/hls/{id}/{generation}");
        let master = node.get(&format!("{base}/master.m3u8")).await;
        assert_eq!(master.status, StatusCode::OK, "{location}");
        let playlist = node.get(&format!("{base}/720p/media.m3u8")).await;
        let text = String::from_utf8_lossy(&playlist.body);
        let segment = text.lines().find(|line| !line.starts_with('#'));
        let segment = node.get(&format!("{base}/720p/{}", segment.unwrap())).await;
        assert_eq!(segment.status, StatusCode::OK, "{location}");
    };
    check("scratch").await;
    std::fs::rename(&folders.scratch, &folders.outbox).unwrap();
    check("outbox").await;
    node.publish_until(published(Unit::Piece(0))).await;
    check("origin").await;
}

#[tokio::test]
async fn a_playlist_that_has_not_begun_gets_503_at_the_end_of_the_hold() {
    let node = Node::new().await;
    let mut probe = fixture::long_probe();
    probe.video.random_access = false;
    let (id, generation) = fixture::probed_as(&node.catalog, 1, "long.mov", ORIGINAL, probe).await;
    let folders = rendering::Folders {
        scratch: node.data.path().join("scratch"),
        outbox: node.outbox(),
    };
    node.api.live.so_far.record(generation, folders);
    let path = format!("/hls/{id}/{generation}/720p/media.m3u8");
    let answer = node.get_with(&path, &[("accept", "*/*;wait=0")]).await;
    answer.check_problem(503, "segment_not_ready");
}

#[tokio::test]
async fn a_ready_video_has_urls_for_playback() {
    let node = Node::new().await;
    let (id, generation) = node.ready().await;
    let video: Video = node.get(&format!("/api/v1/videos/{id}")).await.json();
    assert_eq!(
        (video.status, video.progress_permille),
        (VideoStatus::Ready, 1000)
    );
    assert_eq!(
        video.hls_url,
        Some(format!("/hls/{id}/{generation}/master.m3u8"))
    );
    assert_eq!(
        (video.duration_frames, video.start_timecode.as_deref()),
        (Some(60), Some("01:00:00;00"))
    );
    assert_eq!(video.thumbnails.len(), 3);
    let thumbnail = node.get(&video.thumbnails[0].url).await;
    assert_eq!(
        (thumbnail.status, thumbnail.header("content-type")),
        (StatusCode::OK, "image/jpeg")
    );
    assert!(thumbnail.header("cache-control").contains("immutable"));
    let latest = node
        .get(&format!("/api/v1/videos/{id}/thumbnail?size=320w"))
        .await;
    assert_eq!(
        (latest.status, latest.header("location")),
        (StatusCode::FOUND, video.thumbnails[0].url.as_str())
    );
    let any = format!("/api/v1/videos/{id}/thumbnail?size=320w");
    let direct = node.get(&format!("{any}&redirect=false")).await;
    assert_eq!(direct.header("content-type"), "image/jpeg");
    assert_eq!(direct.header("cache-control"), "private, no-cache");
    for (accept, url) in [
        (
            "image/avif,image/webp,*/*;q=0.8",
            &video.thumbnails[0].webp_url,
        ),
        ("image/webp;q=0, */*", &video.thumbnails[0].url),
        ("*/*", &video.thumbnails[0].url),
    ] {
        let led = node.get_with(&any, &[("accept", accept)]).await;
        assert_eq!(led.header("location"), url.as_str(), "{accept}");
        assert!(led.header("vary").contains("Accept"));
        // The `Accept` header does not change the image at this URL.
        let image = node.get_with(url, &[("accept", accept)]).await;
        assert_eq!(image.status, StatusCode::OK);
        assert!(!image.header("vary").contains("Accept"));
    }
    let webp = node.get(&video.thumbnails[2].webp_url).await;
    assert_eq!(webp.header("content-type"), "image/webp");
    for bad in ["size=9w", "format=bmp"] {
        node.get(&format!("/api/v1/videos/{id}/thumbnail?{bad}"))
            .await
            .check_problem(400, "bad_query");
    }
}

#[tokio::test]
async fn a_video_has_sprites_and_a_waveform() {
    let node = Node::new().await;
    let (id, generation) = node.ready().await;
    let video: Video = node.get(&format!("/api/v1/videos/{id}")).await.json();
    let base = format!("/hls/{id}/{generation}");
    assert_eq!(video.sprites_url, Some(format!("{base}/sprites.json")));
    assert_eq!(video.peaks_url, Some(format!("{base}/peaks.json")));
    let index = node.get(&video.sprites_url.unwrap()).await;
    assert_eq!(index.header("content-type"), "application/json");
    assert!(index.header("cache-control").contains("immutable"));
    let sprites: api_types::playback::scrub::Sprites = index.json();
    assert_eq!(sprites.cells.len(), 2);
    let sheet = node.get(&format!("{base}/{}", sprites.sheets[0].url)).await;
    assert_eq!(
        (sheet.status, sheet.header("content-type")),
        (StatusCode::OK, "image/jpeg")
    );
    assert!(sheet.header("cache-control").contains("immutable"));
    let vtt = node.get(&format!("{base}/sprites.vtt")).await;
    assert_eq!(vtt.header("content-type"), "text/vtt");
    assert!(vtt.body.starts_with(b"WEBVTT\n\n00:00:00.000 --> "));
    let outlines: api_types::playback::scrub::Outlines =
        node.get(&video.peaks_url.unwrap()).await.json();
    let outline = node
        .get(&format!("{base}/{}", outlines.tracks[0].url))
        .await;
    assert_eq!(
        (outline.status, outline.header("content-type")),
        (StatusCode::OK, "application/octet-stream")
    );
    // Internal manifests are not served.
    let list = node.get(&format!("{base}/units/piece-0000.json")).await;
    assert_eq!(list.status, StatusCode::NOT_FOUND);
}

#[tokio::test]
async fn players_and_caches_get_what_they_need() {
    let node = Node::new().await;
    let (id, generation) = node.ready().await;
    let base = format!("/hls/{id}/{generation}");
    let master = node.get(&format!("{base}/master.m3u8")).await;
    assert_eq!(
        master.header("content-type"),
        "application/vnd.apple.mpegurl"
    );
    assert!(
        master
            .header("cache-control")
            .starts_with("public, max-age=60,")
    );
    let text = String::from_utf8(master.body.to_vec()).unwrap();
    assert!(text.contains("720p/media.m3u8"), "{text}");
    let etag = master.header("etag");
    let same = node
        .get_with(&format!("{base}/master.m3u8"), &[("if-none-match", etag)])
        .await;
    assert_eq!(same.status, StatusCode::NOT_MODIFIED);
    let packed = node
        .get_with(
            &format!("{base}/master.m3u8"),
            &[("accept-encoding", "gzip")],
        )
        .await;
    assert_eq!(
        (packed.header("content-encoding"), packed.header("vary")),
        ("gzip", "accept-encoding")
    );

    let media = node.get(&format!("{base}/audio/media.m3u8")).await;
    let media = String::from_utf8(media.body.to_vec()).unwrap();
    let segment = media.lines().find(|line| !line.starts_with('#')).unwrap();
    let path = format!("{base}/audio/{segment}");
    let whole = node
        .get_with(&path, &[("accept-encoding", "gzip, br")])
        .await;
    assert_eq!(
        (whole.status, whole.header("content-type")),
        (StatusCode::OK, "audio/mp4")
    );
    assert_eq!(
        whole.header("cache-control"),
        "public, max-age=31536000, immutable"
    );
    assert_eq!(whole.header("access-control-allow-origin"), "*");
    assert_eq!(whole.header("cross-origin-resource-policy"), "cross-origin");
    assert_eq!(whole.header("cache-tag"), format!("v-{id},r-{generation}"));
    assert_eq!(
        (
            whole.header("content-encoding"),
            whole.header("accept-ranges")
        ),
        ("", "bytes")
    );
    assert_eq!(whole.header("content-length"), whole.body.len().to_string());
    let etag = whole.header("etag");
    assert!(
        segment.contains(etag.trim_matches('"')) && etag.len() == 18,
        "{etag} {segment}"
    );
    let part = node.get_with(&path, &[("range", "bytes=0-4")]).await;
    assert_eq!(
        (part.status, &part.body[..]),
        (StatusCode::PARTIAL_CONTENT, &whole.body[..5])
    );
    let beyond = node.get_with(&path, &[("range", "bytes=99999-")]).await;
    assert_eq!(beyond.status, StatusCode::RANGE_NOT_SATISFIABLE);
    let preflight = node
        .call(
            Method::OPTIONS,
            &path,
            &[("origin", "https://player.example")],
            "",
        )
        .await;
    assert_eq!(preflight.status, StatusCode::NO_CONTENT);
    assert!(
        preflight
            .header("access-control-allow-headers")
            .contains("Range")
    );
    assert_eq!(preflight.header("access-control-max-age"), "86400");
    node.call(Method::POST, &path, &[], "")
        .await
        .check_problem(405, "method_not_allowed");

    propose(&node.catalog, Command::DeleteVideo { video: id }).await;
}

#[tokio::test]
async fn paths_outside_the_origin_are_rejected() {
    let node = Node::new().await;
    let (id, generation) = node.ready().await;
    std::fs::write(node.data.path().join("secret.m4s"), "secret").unwrap();
    let base = format!("/hls/{id}/{generation}");
    // Another notation of the same id.
    let plain = base.replace('-', "");
    let long = "a".repeat(9000);
    for path in [
        format!("{base}/../../../../secret.m4s"),
        format!("{base}/%2e%2e/%2e%2e/%2e%2e/%2e%2e/secret.m4s"),
        format!("{base}/..%2f..%2f..%2f..%2fsecret.m4s"),
        format!("{base}/%2Fetc%2Fpasswd"),
        format!("{base}//etc/passwd"),
        format!("{base}/a%00.m4s"),
        format!("{base}/%ff.m4s"),
        format!("{base}/master.M3U8"),
        format!("{base}/units/audio.json"),
        format!("{base}/nope-0123456789abcdef.m4s"),
        format!("{base}/nope.m4s"),
        format!("{base}/"),
        format!("{base}/{long}.m4s"),
        format!("/hls/{id}/{id}/master.m3u8"),
        format!("/hls/x/{generation}/master.m3u8"),
        format!("{plain}/master.m3u8"),
        "/hls/..%2f..%2fsecret.m4s".to_owned(),
    ] {
        let answer = node.get(&path).await;
        assert_eq!(answer.status, StatusCode::NOT_FOUND, "{path}");
        assert_eq!(
            answer.header("content-type"),
            "application/problem+json",
            "{path}"
        );
    }
    let missing = node.get(&format!("{base}/nope-0123456789abcdef.m4s")).await;
    missing.check_problem(404, "object_not_found");
    assert_eq!(
        (
            missing.header("cache-control"),
            missing.header("access-control-allow-origin")
        ),
        ("max-age=1", "*")
    );
}

#[tokio::test]
async fn players_learn_the_other_nodes() {
    let mut node = Node::new().await;
    let (id, generation) = node.ready().await;
    let master = format!("/hls/{id}/{generation}/master.m3u8");
    let manifest = "/hls/steering.json";
    let here = [("host", "10.0.0.1:8080")];
    let text = async |node: &Node, path: &str| {
        let answer = node.get_with(path, &here).await;
        assert_eq!(answer.status, StatusCode::OK, "{path}");
        assert_eq!(answer.header("access-control-allow-origin"), "*");
        String::from_utf8(answer.body.to_vec()).unwrap()
    };
    node.router = server::router(node.api.clone(), Router::new(), Router::new(), false);
    let alone = text(&node, &master).await;
    assert!(!alone.contains("STEERING"), "{alone}");

    let pages = [
        ("beta", "http://10.0.0.1:8080"),
        ("alpha", "http://10.0.0.2:8080"),
    ];
    node.api.pages = Pages::new(pages.map(|(name, url)| (name.to_owned(), url.to_owned())));
    node.router = server::router(node.api.clone(), Router::new(), Router::new(), false);
    let steered = text(&node, &master).await;
    assert!(steered.contains(manifest), "{steered}");
    assert!(
        !steered.contains("10.0.0."),
        "names stay relative: {steered}"
    );
    let subclip = format!("/hls/{id}/{generation}/clips/0-30/master.m3u8");
    assert!(text(&node, &subclip).await.contains(manifest));
    let listed = text(&node, manifest).await;
    assert!(
        listed.contains(r#""PATHWAY-PRIORITY":[".","1"]"#) && !listed.contains("alpha"),
        "{listed}"
    );
}
