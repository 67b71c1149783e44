//! Tests of subtitles in HLS, and of the words that review links reveal.

use api_types::library::video::Video;
use api_types::review::review_link::Review;
use catalog::Command;
use catalog::playback::{AddKey, DeliveryCommand, Secret};
use catalog::transcript::recognition::RecognitionCommand;
use node_storage::blob::fixture::propose;
use protocol::cluster::settings::Settings;
use protocol::media::probe::{SubtitleTrack, VideoTrack};

use super::*;
use crate::tests::playback::mp4::rendered_stringout;

fn beside(url: &str, name: &str) -> String {
    let folder = url.rsplit_once('/').unwrap().0;
    match name.strip_prefix("../") {
        Some(name) => beside(folder, name),
        None => format!("{folder}/{name}"),
    }
}

async fn hls_url(node: &Node, video: VideoId) -> String {
    let shown: Video = node.get(&format!("/api/v1/videos/{video}")).await.json();
    shown.hls_url.unwrap()
}

/// A node with a video whose speech is recognised, and the generation of that speech.
async fn transcribed() -> (Node, VideoId, GenerationId) {
    let node = Node::new().await.with_spool();
    let (video, _) = node.ready().await;
    let file = text::uploaded(&node, 2, "tiny.ggml", b"model").await;
    let language = None;
    for command in [
        RecognitionCommand::SetModel { file },
        RecognitionCommand::Transcribe { video, language },
    ] {
        propose(&node.catalog, Command::Recognition(command)).await;
    }
    let speech = node.catalog.read(|it| it.recognition(video)?.building);
    let generation = speech.unwrap();
    fixture::render_generation(&node.catalog, generation, &node.outbox()).await;
    node.publish_until(|it| it.recognition(video).unwrap().published == speech)
        .await;
    (node, video, generation)
}

/// Follows the only subtitle track as a player does. Returns the URLs and the text of its segments.
async fn play(node: &Node, master: &str) -> (Vec<String>, String) {
    let answer = node.get(master).await;
    let mut variants = answer
        .utf8()
        .lines()
        .filter(|it| it.starts_with("#EXT-X-STREAM-INF"));
    assert!(variants.all(|it| it.ends_with(",SUBTITLES=\"subtitles\"")));
    let entries = answer
        .utf8()
        .lines()
        .filter(|it| it.contains("TYPE=SUBTITLES"));
    let entries: Vec<&str> = entries.collect();
    assert_eq!(entries.len(), 1, "{}", answer.utf8());
    assert!(entries[0].contains("NAME=\"English") && entries[0].contains("LANGUAGE=\"en\""));
    let playlist = beside(master, entries[0].rsplit('"').nth(1).unwrap());
    let answer = node.get(&playlist).await;
    let names = answer.utf8().lines().filter(|it| !it.starts_with('#'));
    let urls: Vec<String> = names.map(|name| beside(&playlist, name)).collect();
    let mut text = String::new();
    for url in &urls {
        let segment = node.get(url).await;
        assert_eq!(segment.header("content-type"), "text/vtt");
        assert!(
            segment
                .utf8()
                .starts_with("WEBVTT\nX-TIMESTAMP-MAP=MPEGTS:0,")
        );
        text.push_str(segment.utf8());
    }
    (urls, text)
}

async fn link(node: &Node, body: Value) -> String {
    let review_link = node.post_value("/shares", body).await;
    let (_, link) = review_link["url"]
        .as_str()
        .unwrap()
        .split_once("/r/")
        .unwrap();
    format!("/r/{link}")
}

#[tokio::test]
async fn videos_and_subclips_have_subtitles_on_demand_and_when_rendered() {
    let (node, video, path) = Box::pin(subtitled()).await;
    let master = hls_url(&node, video).await;
    for is_rendered in [false, true] {
        if is_rendered {
            Box::pin(node.play(video)).await;
        }
        assert_eq!(words(&play(&node, &master).await.1).len(), 4);
        let (_, text) = play(&node, &beside(&master, "clips/100-300/master.m3u8")).await;
        assert_eq!(words(&text), ["inside"]);
        assert!(text.contains("00:00:05.000 --> 00:00:07.000"), "{text}");
    }

    correct(
        &node,
        &path,
        json!({ "text": "a --> <b>", "speaker": "Ana" }),
    )
    .await;
    assert_eq!(hls_url(&node, video).await, master);
    let (urls, text) = play(&node, &master).await;
    assert!(
        text.contains("a --&gt; &lt;b&gt;") && !text.contains("Ana"),
        "{text}"
    );
    for url in [&master, &urls[0]] {
        let answer = node.get(url).await;
        assert!(
            answer
                .header("cache-control")
                .starts_with("public, max-age=60,")
        );
        assert!(answer.header("cache-tag").contains(&video.to_string()));
    }

    node.call(Method::DELETE, &path, &[], "").await;
    assert!(!node.get(&master).await.utf8().contains("SUBTITLES"));
    assert!(words(node.get(&urls[0]).await.utf8()).is_empty());
}

#[tokio::test]
async fn subtitles_play_with_synced_audio_and_with_a_grant() {
    let (node, video, _) = Box::pin(subtitled()).await;
    Box::pin(node.play(video)).await;
    let mut probe = fixture::probe();
    probe.video = VideoTrack::plain(probe.video.frame_rate, 2_002_000_000);
    let (recording, _) = fixture::probed_as(&node.catalog, 2, "12A.WAV", b"pcm", probe).await;
    Box::pin(node.play(recording)).await;
    let path = format!("/api/v1/videos/{video}/synced-sound/{recording}");
    node.json(Method::PUT, &path, r#"{"start_ns":0}"#).await;
    let master = hls_url(&node, video).await;
    assert!(master.contains("/sound/"), "{master}");
    let (urls, text) = play(&node, &master).await;
    assert_eq!(words(&text).len(), 4);

    let settings = Settings {
        delivery_private: true,
        ..Settings::default()
    };
    propose(&node.catalog, Command::SetSettings { settings }).await;
    let (after, secret) = (0, Secret([1; 32]));
    let add = DeliveryCommand::AddKey(AddKey { after, secret });
    propose(&node.catalog, Command::Delivery(add)).await;
    node.get(&urls[0]).await.check_problem(403, "grant_missing");
    let path = format!("/api/v1/videos/{video}/grant");
    let grant: Value = node.call(Method::POST, &path, &[], "").await.json();
    let (urls, text) = play(&node, grant["hls_url"].as_str().unwrap()).await;
    assert_eq!(words(&text).len(), 4);
    let segment = node.get(&urls[0]).await;
    assert_eq!(segment.header("cache-control"), "public, max-age=60");
}

#[tokio::test]
async fn an_embedded_track_is_replaced_when_it_is_corrected() {
    let (node, mut probe) = (Node::new().await, fixture::probe());
    probe.subtitles.push(SubtitleTrack {
        source: None,
        codec: "tx3g".to_owned(),
        language: Some("eng".to_owned()),
        label: None,
    });
    let (video, _) = fixture::probed_as(&node.catalog, 1, "INT.mov", ORIGINAL, probe).await;
    Box::pin(node.play(video)).await;
    let master = hls_url(&node, video).await;
    assert!(node.get(&master).await.utf8().contains("\"text-0/"));
    let subclip = beside(&master, "clips/0-40/master.m3u8");
    assert!(play(&node, &subclip).await.1.contains("embedded"));

    let path = format!("/api/v1/videos/{video}/transcripts/track-1");
    let body = r#"{"cues":[{"start_ms":500,"end_ms":900,"text":"corrected"}]}"#;
    node.json(Method::PATCH, &path, body).await;
    assert!(play(&node, &master).await.1.contains("corrected"));
    let stored = node.get(&beside(&master, "text-0/media.m3u8")).await;
    assert_eq!(stored.status, StatusCode::NOT_FOUND);

    // Guests bypass a public CDN, which may read the stored track from the bucket.
    let settings = Settings {
        delivery_base_url: "https://cdn.example".to_owned(),
        ..Settings::default()
    };
    propose(&node.catalog, Command::SetSettings { settings }).await;
    let link = link(&node, json!({ "items": [{ "video": video }] })).await;
    let review: Review = node.get(&format!("{link}/review")).await.json();
    assert_eq!(review.videos[0].hls_url, Some(master));
}

#[tokio::test]
async fn recognised_speech_is_served_only_as_subtitles() {
    let (node, video, speech) = Box::pin(transcribed()).await;
    let master = hls_url(&node, video).await;
    assert!(play(&node, &master).await.1.contains("spoken"));
    let folder = format!("hls/{video}/{speech}");
    let manifest = "units/speech-0000.json";
    let stored = node.data.path().join(format!("origin/{folder}/{manifest}"));
    let stored: Value = serde_json::from_slice(&std::fs::read(stored).unwrap()).unwrap();
    let object = stored["words"]["name"].as_str().unwrap();
    for name in [manifest, object, "a.text-speech.0-2000.vtt", "master.m3u8"] {
        let answer = node.get(&format!("/{folder}/{name}")).await;
        assert_eq!(answer.status, StatusCode::NOT_FOUND, "{name}");
    }
}

#[tokio::test]
async fn an_unavailable_transcript_stops_neither_playback_nor_other_subtitles() {
    let (node, video, speech) = Box::pin(transcribed()).await;
    let stored = format!("origin/hls/{video}/{speech}");
    std::fs::remove_dir_all(node.data.path().join(stored)).unwrap();
    let master = hls_url(&node, video).await;
    assert!(!node.get(&master).await.utf8().contains("SUBTITLES"));
    let segment = beside(&master, "720p/media.text-speech.0-2002.vtt");
    let segment = node.get(&segment).await;
    assert!(!segment.utf8().contains("-->"));
    assert_eq!(segment.header("cache-control"), "no-store");

    let path = format!("/api/v1/videos/{video}");
    let list = node.get(&format!("{path}/subtitles")).await;
    list.check_problem(503, "transcript_unavailable");
    node.import_subtitles(video, "INT.en.srt", SRT).await;
    let list = node.get(&format!("{path}/subtitles")).await;
    assert_eq!(words(list.utf8()).len(), 4);
    let export = node.get(&format!("{path}/transcript-export")).await;
    export.check_problem(503, "transcript_unavailable");
}

#[tokio::test]
async fn a_stringouts_link_reveals_only_the_words_of_its_items() {
    let node = Node::new().await.with_spool();
    let (id, rendered) = Box::pin(rendered_stringout(&node)).await;
    let video = rendered.audio.video;
    let imported = node.import_subtitles(video, "secret.en.srt", SRT).await;
    let file = imported.json::<Transcript>().id;
    let link = link(&node, json!({ "stringouts": [id] })).await;
    let mut review: Review = node.get(&format!("{link}/review")).await.json();
    let master = review.videos.remove(0).hls_url.unwrap();
    let (urls, text) = play(&node, &master).await;
    assert_eq!(words(&text), ["inside", "later"]);
    assert!(text.contains("00:00:01.697 --> 00:00:03.697"), "{text}");

    let (stem, _) = urls[0].split_once(".text-").unwrap();
    let shared = format!("{link}/videos/{id}/subtitles");
    let everything = format!("{stem}.text-en.0-99999999.vtt");
    for (url, expected) in [
        (master, &[][..]),
        (shared, &["inside", "later"][..]),
        (everything, &["inside", "later"][..]),
        (format!("{stem}.text-en.20000-30000.vtt"), &[][..]),
        (format!("{stem}.text-{file}.0-30000.vtt"), &[][..]),
    ] {
        let answer = node.get(&url).await;
        let text = answer.utf8();
        assert_eq!(words(text), expected, "{url}");
        assert!(!text.contains("secret") && !text.contains(&video.to_string()));
        assert!(!answer.header("cache-control").contains("public"));
    }
    let source = node.get(&format!("{link}/videos/{video}/subtitles")).await;
    source.check_problem(404, "video_not_found");
}

#[tokio::test]
async fn a_subclips_link_lists_only_its_words() {
    let (node, video, _) = Box::pin(subtitled()).await;
    let range = json!({ "in_frame": 120, "out_frame": 300 });
    let subclip = node
        .post_value(&format!("/videos/{video}/clips"), range)
        .await;
    let (subclip, video) = (subclip["id"].as_str().unwrap(), video.to_string());
    for (is_restricted, id, start_ms) in [(true, subclip, 996), (false, video.as_str(), 5000)] {
        let new = json!({ "items": [{ "clip": subclip }], "restrict_subclips": is_restricted });
        let link = link(&node, new).await;
        let answer = node.get(&format!("{link}/videos/{id}/subtitles")).await;
        let cues = json!([{ "start_ms": start_ms, "end_ms": start_ms + 2000, "text": "inside" }]);
        assert_eq!(answer.json::<Value>()["items"][0]["cues"], cues);
        let of_video = node.get(&format!("{link}/videos/{video}/subtitles")).await;
        assert_eq!(of_video.status == StatusCode::NOT_FOUND, is_restricted);
    }
}

#[tokio::test]
async fn flight_data_is_a_subtitle_only_with_keep_location() {
    const FLIGHT: &str = "1\n00:00:00,100 --> 00:00:00,400\n[iso: 100] [latitude: 48.8577]\n";

    for keep_location in [false, true] {
        let mut node = Node::new().await.with_spool();
        node.api.keep_location = keep_location;
        node.router = server::router(node.api.clone(), Router::new(), Router::new(), true);
        let mut probe = fixture::probe();
        probe.subtitles.push(SubtitleTrack {
            source: None,
            codec: "tx3g".to_owned(),
            language: None,
            label: None,
        });
        let (video, _) = fixture::probed_as(&node.catalog, 1, "DJI_0001.MP4", b"1", probe).await;
        Box::pin(node.play(video)).await;
        let imported = node.import_subtitles(video, "aerial.srt", FLIGHT).await;
        let file = imported.json::<Transcript>().id;

        let items = json!([{ "video": video }]);
        let new = json!({ "name": "Aerials", "items": items });
        let stringout = node.post_value("/stringouts", new).await;
        let cut = stringout["id"].as_str().unwrap();
        let link = link(&node, json!({ "items": items, "stringouts": [cut] })).await;
        let master = hls_url(&node, video).await;
        let variants = node.get(&master).await;
        let variant = variants.utf8().lines().rfind(|it| !it.starts_with('#'));
        let stem = beside(&master, variant.unwrap().trim_end_matches(".m3u8"));

        for (url, text) in [
            (format!("{link}/videos/{video}/subtitles"), "latitude"),
            (format!("{link}/videos/{video}/subtitles"), "embedded"),
            (format!("{link}/videos/{cut}/subtitles"), "latitude"),
            (format!("{stem}.text-{file}.0-2000.vtt"), "latitude"),
            (beside(&master, "text-0/media.m3u8"), "#EXTM3U"),
            (master, "SUBTITLES"),
        ] {
            let answer = node.get(&url).await;
            let body = String::from_utf8_lossy(&answer.body);
            assert_eq!(body.contains(text), keep_location, "{url}");
        }
    }
}
