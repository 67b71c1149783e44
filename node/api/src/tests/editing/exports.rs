//! Tests of NLE interchange: export options, and timeline and marker imports.

use api_types::Page;
use api_types::editing::marker_import::{MarkerList, MarkerOutcome};
use api_types::editing::timeline_import::ImportMatch;
use axum::http::{Method, StatusCode};
use protocol::id::ProjectId;
use protocol::media::probe::{Probe, VideoTrack};
use serde_json::{Value, json};
use testkit::commands;

use crate::tests::access::users::test_project;
use crate::tests::library::zip_downloads::files;
use crate::tests::*;

#[tokio::test]
async fn exports_include_media_paths_and_warnings() {
    let node = Node::new().await;
    let (video, _) = node.ready().await;
    let at = format!("/api/v1/videos/{video}");
    let subclip = r#"{"name":"größer","in_frame":10,"out_frame":40}"#;
    node.json(Method::POST, &format!("{at}/clips"), subclip)
        .await;
    node.json(Method::POST, &format!("{at}/markers"), r#"{"in_frame":5}"#)
        .await;
    let export = async |query: &str| {
        let answer = node.get(&format!("{at}/export?{query}")).await;
        assert_eq!(answer.status, StatusCode::OK, "{:?}", answer.body);
        let text = String::from_utf8(answer.body.to_vec()).unwrap();
        (answer.header("reelmesh-remarks").to_owned(), text)
    };
    let (warnings, list) = export("format=edl").await;
    assert!(warnings.starts_with("1 comment is outside the subclips"));
    assert!(list.contains("001  AX  ") && !list.contains("REPLACED BY"));
    let (warnings, document) = export("format=fcp7xml&media_folder=/Volumes/SAN/%7Bcard%7D").await;
    assert!(document.contains("<pathurl>file://localhost/Volumes/SAN/Reel%20%C3%A9.mov</pathurl>"));
    assert!(!document.contains("<reel>") && !warnings.contains("proxy"));
    let (warnings, _) = export("format=otio&media=proxies").await;
    assert!(
        warnings.contains("no finished edit proxy") && warnings.contains("Reel %C3%A9.mov"),
        "{warnings}"
    );
    let (warnings, table) = export("format=csv&bom=true").await;
    assert!(warnings.is_empty() && table.starts_with("\u{feff}video,"));
    assert!(export("format=csv").await.1.starts_with("video,"));
    for (query, heading) in [("", "1080"), ("&ale_video_format=pal", "PAL")] {
        let (_, table) = export(&format!("format=ale{query}")).await;
        assert!(table.contains(&format!("VIDEO_FORMAT\t{heading}\r\n")));
    }
    for wrong in [
        "format=ale&ale_video_format=4k",
        "format=edl&media=all",
        "format=edl&media_folder=%0a",
    ] {
        let answer = node.get(&format!("{at}/export?{wrong}")).await;
        answer.check_problem(400, "bad_query");
    }
}

/// Adds a file with a subclip, and with a comment outside it.
async fn marked(node: &Node, number: u8, name: &str, probe: Probe) -> VideoId {
    let (video, _) = fixture::probed_as(&node.catalog, number.into(), name, &[number], probe).await;

    for (kind, body) in [
        ("clips", r#"{"name":"a","in_frame":10,"out_frame":40}"#),
        ("markers", r#"{"in_frame":5}"#),
    ] {
        let path = format!("/api/v1/videos/{video}/{kind}");
        let answer = node.json(Method::POST, &path, body).await;
        assert_eq!(answer.status, StatusCode::CREATED);
    }
    video
}

/// Returns the document and its warnings.
async fn exported(node: &Node, videos: &[VideoId], format: &str) -> (String, String) {
    let ids: Vec<String> = videos.iter().map(ToString::to_string).collect();
    let path = format!("/api/v1/export?videos={}&format={format}", ids.join(","));

    let answer = node.get(&path).await;
    assert_eq!(answer.status, StatusCode::OK, "{:?}", answer.body);
    let text = String::from_utf8(answer.body.to_vec()).unwrap();
    (text, answer.header("reelmesh-remarks").to_owned())
}

fn audio_probe(timecode_source: &str) -> Probe {
    let mut probe = fixture::probe();
    probe.video = VideoTrack::plain(probe.video.frame_rate, 2_002_000_000);
    timecode_source.clone_into(&mut probe.timecode.as_mut().unwrap().source);
    probe
}

#[tokio::test]
async fn subclips_of_audio_files_are_exported_without_video() {
    let node = Node::new().await;
    for (number, name, source) in [
        (1, "a.wav", "bext"),
        (2, "b.flac", "tag"),
        (3, "c.mov", "tmcd"),
    ] {
        let audio = marked(&node, number, name, audio_probe(source)).await;

        for (format, present, absent) in [
            ("fcpxml", r#"start="107999892/30000s""#, "hasVideo"),
            ("fcpxml-resolve", r#"width="1920""#, r#"format="r1""#),
            ("fcp7xml", "<width>1920<", "-v\""),
            ("premiere-markers", "<width>1920<", "-v\""),
            ("edl", " AA    C ", "AA/V"),
            ("ale", "\tA1A2\t", "VA1"),
        ] {
            let (text, _) = exported(&node, &[audio], format).await;
            assert!(text.contains(present) && !text.contains(absent), "{text}");
        }
    }
}

#[tokio::test]
async fn an_export_describes_the_tracks_of_a_proxy_with_synced_audio() {
    let node = Node::new().await;
    let mut silent = fixture::probe();
    silent.audio.clear();
    let video = marked(&node, 1, "a.mxf", silent).await;
    node.play(video).await;
    let recording = marked(&node, 2, "12A.WAV", audio_probe("bext")).await;
    node.play(recording).await;

    let sync = format!("videos/{video}/synced-sound/{recording}");
    let proxies = format!("videos/{video}/proxies");
    let preset = r#"{"codec":"prores_lt","synced_sound":true}"#;
    for (method, path, body) in [
        (Method::PUT, sync.as_str(), r#"{"start_ns":0}"#),
        (Method::PUT, "presets/synced", preset),
        (Method::POST, proxies.as_str(), r#"{"preset":"synced"}"#),
    ] {
        let answer = node.json(method, &format!("/api/v1/{path}"), body).await;
        assert!(answer.status.is_success(), "{:?}", answer.body);
    }
    // The fixture's proxy has one stereo track, like the recording.
    fixture::render(&node.catalog, video, &node.outbox()).await;
    node.publish_until(|catalog| {
        catalog
            .proxies_of_video(video)
            .all(|proxy| proxy.rendered.is_some())
    })
    .await;

    for (format, present, muted) in [
        ("fcp7xml", "<channelcount>2<", "<enabled>"),
        ("fcpxml", r#"audioChannels="2""#, "-96dB"),
        ("otio", r#""A1""#, "enabled"),
    ] {
        let (text, _) = exported(&node, &[video], format).await;
        assert!(text.contains("12A.WAV"), "{text}");

        let (text, _) = exported(&node, &[video], &format!("{format}&media=proxies")).await;
        assert!(text.contains(present), "{text}");
        assert!(!text.contains("12A.WAV") && !text.contains(muted), "{text}");
    }
}

#[tokio::test]
async fn different_videos_never_link_to_one_file() {
    const WARNING: &str = "Different files have the same name";

    let node = Node::new().await;
    let first = marked(&node, 1, "reel1.mp4", fixture::probe()).await;
    let second = marked(&node, 2, "reel1.mp4", fixture::probe()).await;

    for (format, has_paths) in [
        ("otio", true),
        ("fcp7xml", true),
        ("fcpxml", true),
        ("ale&media_folder=/san", true),
        ("ale", false),
        ("edl&long_reels=true", false),
    ] {
        let (text, warnings) = exported(&node, &[first, second], format).await;
        assert!(warnings.starts_with(WARNING), "{format}: {warnings}");
        for video in [first, second] {
            let folder = media::archive::paths::distinct("reel1.mp4", &video.to_string());
            assert_eq!(text.contains(&format!("{folder}/reel1.mp4")), has_paths);
        }

        let (_, warnings) = exported(&node, &[first], format).await;
        assert!(!warnings.contains(WARNING), "{format}: {warnings}");
    }
}

#[tokio::test]
async fn an_export_warns_of_an_equal_name_that_it_does_not_include() {
    let node = Node::new().await;
    let first = marked(&node, 1, "reel1.mp4", fixture::probe()).await;
    let second = marked(&node, 2, "REEL1.mp4", fixture::probe()).await;
    let similar = marked(&node, 3, "reel01.mp4", fixture::probe()).await;

    for (videos, format, expected) in [
        (vec![first], "otio", true),
        (vec![second], "fcp7xml&media_folder=/san", true),
        (vec![second], "edl", true),
        (vec![second], "csv", false),
        (vec![first, second], "otio", false),
        (vec![similar], "otio", false),
    ] {
        let (_, warnings) = exported(&node, &videos, format).await;
        let is_warned = warnings.contains("other files with these names");
        assert_eq!(is_warned, expected, "{format}: {warnings}");
    }
}

/// Adds a video with a finished proxy. `path` is `CARD/PATH`, or a file name.
async fn with_proxy(node: &Node, number: u8, path: &str) -> VideoId {
    let card = path.split_once('/');
    let name = path.rsplit('/').next().unwrap();
    let video = marked(node, number, name, fixture::probe()).await;
    node.play(video).await;

    if let Some((card, path)) = card {
        let key = number.to_string();
        let body = json!({"key": key, "name": card, "path": path, "video": video});
        let answer = node
            .json(Method::POST, "/api/v1/cards", &body.to_string())
            .await;
        assert!(answer.status.is_success(), "{:?}", answer.body);
    }

    let proxies = format!("/api/v1/videos/{video}/proxies");
    node.json(Method::POST, &proxies, r#"{"preset":"prores-proxy"}"#)
        .await;
    fixture::render(&node.catalog, video, &node.outbox()).await;
    node.publish_until(|all| all.proxies_of_video(video).all(|it| it.rendered.is_some()))
        .await;
    video
}

/// The path of each video's proxy in a ZIP download, in lower case.
async fn zip_paths(node: &Node, videos: &[VideoId]) -> Vec<String> {
    let ids: Vec<String> = videos.iter().map(ToString::to_string).collect();
    let form = format!("media=proxies&videos={}", ids.join(","));
    let headers = [("content-type", "application/x-www-form-urlencoded")];

    let answer = node
        .call(Method::POST, "/api/v1/archive", &headers, &form)
        .await;
    let files = files(&answer.body).into_iter();
    files.map(|(path, _)| path.to_lowercase()).collect()
}

/// The path in a ZIP download that an export links each video to, in lower case.
async fn linked_paths(node: &Node, videos: &[VideoId], media_folder: &str) -> Vec<String> {
    let format = format!("otio&media=proxies&media_folder={media_folder}");
    let (text, _) = exported(node, videos, &format).await;

    let urls = text.split(r#""target_url":"#).skip(1);
    let mut paths: Vec<String> = urls
        .map(|rest| rest.split('"').nth(1).unwrap().to_lowercase())
        .map(|url| match url.split_once("/proxies/") {
            Some((_, path)) => format!("proxies/{path}"),
            None => format!("proxies/{url}"),
        })
        .collect();
    // The audio tracks repeat the links of the video track.
    let mut seen = std::collections::BTreeSet::new();
    paths.retain(|path| seen.insert(path.clone()));
    assert_eq!(paths.len(), videos.len(), "{text}");
    paths
}

#[tokio::test]
async fn an_export_never_links_to_the_proxy_of_another_video_in_a_zip_download() {
    const BY_CARD: &str = "/Proxies/%7Bcard%7D";

    for names in [
        &["reel1.mp4", "REEL1.mxf"][..],
        &["a_b.mp4", "a:b.mp4"],
        &["a.mp4", "a.mxf", "a-2.mp4"],
        &["X/C1.MP4", "x/C1.MP4", "X-2/C1.MP4"],
        &["A/C1.MP4", "B/C1.MP4", "C1.MP4"],
    ] {
        let node = Node::new().await;
        let mut all = Vec::new();
        for (number, path) in (1..).zip(names) {
            all.push(Box::pin(with_proxy(&node, number, path)).await);
        }
        let mut selections: Vec<Vec<VideoId>> = all.iter().map(|video| vec![*video]).collect();
        selections.extend([all.iter().rev().copied().collect(), all]);

        let mut downloads = Vec::new();
        for videos in &selections {
            let paths = zip_paths(&node, videos).await;
            downloads.extend(videos.iter().zip(paths));
        }

        for videos in &selections {
            for folder in ["", "/Proxies", BY_CARD] {
                for (video, link) in videos.iter().zip(linked_paths(&node, videos, folder).await) {
                    for (other, path) in &downloads {
                        assert!(*path != link || *other == video, "{names:?}: {link}");
                        if *other == video && folder == BY_CARD {
                            assert_eq!(*path, protocol::name::portable(&link), "{names:?}");
                        }
                    }
                }
            }
        }
    }
}

#[tokio::test]
async fn an_export_and_a_zip_download_count_the_missing_proxies() {
    let node = Node::new().await;
    let first = Box::pin(with_proxy(&node, 1, "a.mp4")).await;
    let (second, _) = fixture::probed(&node.catalog, 2, "b.mp4", b"other").await;
    let subclips = format!("/api/v1/videos/{second}/clips");
    node.json(Method::POST, &subclips, r#"{"in_frame":0,"out_frame":5}"#)
        .await;
    let videos = format!("media=proxies&videos={first},{second}");

    let export = node
        .get(&format!("/api/v1/export?format=otio&{videos}"))
        .await;
    assert_eq!(export.header("reelmesh-missing-files"), "1");

    let headers = [("content-type", "application/x-www-form-urlencoded")];
    let zip = node
        .call(Method::POST, "/api/v1/archive", &headers, &videos)
        .await;
    assert_eq!(zip.header("reelmesh-missing-files"), "1");
    let list = String::from_utf8(files(&zip.body).pop().unwrap().1).unwrap();
    assert!(
        list.contains("b.mp4\n    It has no finished edit proxy."),
        "{list}"
    );
}

#[tokio::test]
async fn an_edl_keeps_a_long_reel_unless_short_ones_are_requested() {
    const REEL: &str = "A001C003_R1AB_XY";

    let node = Node::new().await;
    let mut probe = fixture::probe();
    probe.reel = Some(REEL.to_owned());
    let (video, _) = fixture::probed_as(&node.catalog, 1, "a.mov", ORIGINAL, probe).await;
    let subclips = format!("/api/v1/videos/{video}/clips");
    node.json(Method::POST, &subclips, r#"{"in_frame":0,"out_frame":5}"#)
        .await;

    for (format, reel) in [("edl", REEL), ("edl&long_reels=false", "RM_")] {
        let (text, _) = exported(&node, &[video], format).await;
        assert!(text.contains(&format!("001  {reel}")), "{text}");
    }
}

#[tokio::test]
async fn proxies_that_no_download_can_confuse_keep_their_paths() {
    let node = Node::new().await;
    for (number, path) in (1..).zip(["a.mp4", "a-2.mp4", "X/C1.MP4", "X-2/C1.MP4"]) {
        let video = Box::pin(with_proxy(&node, number, path)).await;

        let expected = format!("proxies/{}", path.to_lowercase().replace("mp4", "mov"));
        assert_eq!(
            linked_paths(&node, &[video], "/Proxies/%7Bcard%7D").await,
            [expected]
        );
    }
}

#[tokio::test]
async fn an_export_warns_of_an_equal_name_in_the_trash() {
    for (kept, deleted, expected) in [
        ("take.mov", "take.mxf", true),
        ("B001/C1.MP4", "B001/C1.MP4", true),
        ("B001/C1.MP4", "B002/C1.MP4", false),
        ("B001/C1.MP4", "C1.MP4", false),
        ("take.mov", "other.mov", false),
    ] {
        let node = Node::new().await;
        let video = Box::pin(with_proxy(&node, 1, kept)).await;
        let other = Box::pin(with_proxy(&node, 2, deleted)).await;
        let path = format!("/api/v1/videos/{other}");
        node.json(Method::DELETE, &path, "").await;

        let format = "otio&media=proxies&media_folder=/Proxies/%7Bcard%7D";
        let (_, warnings) = exported(&node, &[video], format).await;
        let is_warned = warnings.contains("other files with these names");
        assert_eq!(is_warned, expected, "{kept}, {deleted}: {warnings}");
    }
}

#[tokio::test]
async fn an_export_warns_of_a_video_whose_card_was_removed() {
    for (source, in_library, expected) in [
        ("/Volumes/B001/CLIP", "Selects", true),
        ("E:\\b001\\CLIP", "Selects", true),
        ("/mnt/card", "Day 1/B001/CLIP", true),
        ("/Volumes/B002/CLIP", "B002/CLIP", false),
        ("/Volumes/AB001/CLIP", "Selects", false),
    ] {
        let node = Node::new().await;
        let video = Box::pin(with_proxy(&node, 1, "B001/CLIP/C1.MP4")).await;
        let other = Box::pin(with_proxy(&node, 2, "C1.MP4")).await;
        let at = format!("/api/v1/videos/{other}");
        let post = async |path: &str, body: Value| {
            let answer = node.json(Method::POST, path, &body.to_string()).await;
            assert!(answer.status.is_success(), "{:?}", answer.body);
            answer
        };

        post(&format!("{at}/source-folders"), json!({"folder": source})).await;
        let folders = format!("/api/v1/projects/{}/folders", ProjectId::LIBRARY);
        let folder: Value = post(&folders, json!({"path": in_library})).await.json();
        let path = format!("{folders}/{}/videos", folder["id"].as_str().unwrap());
        post(&path, json!({"videos": [other]})).await;
        node.json(Method::DELETE, &at, "").await;

        let format = "otio&media=proxies&media_folder=/Proxies/%7Bcard%7D";
        let (_, warnings) = exported(&node, &[video], format).await;
        let is_warned = warnings.contains("wrong one: /Proxies/B001/CLIP/C1.mov");
        assert_eq!(is_warned, expected, "{source}, {in_library}: {warnings}");
    }
}

/// Something that happens to a video on a card after its proxy was downloaded.
#[derive(Debug, Clone, Copy)]
enum Change {
    Trash,
    RemoveCard,
    Rename,
    MoveToProject,
}

#[tokio::test]
async fn an_export_warns_of_an_earlier_card_after_changes_in_any_order() {
    use Change::{MoveToProject, RemoveCard, Rename, Trash};

    for (card, changes, expected) in [
        ("B001", &[Trash, RemoveCard][..], true),
        ("B001", &[RemoveCard, Trash], true),
        ("B001", &[RemoveCard, MoveToProject], true),
        ("B001", &[Rename, Trash], true),
        ("B001", &[Rename, Trash, RemoveCard], true),
        ("B002", &[Trash, RemoveCard], false),
        ("B002", &[RemoveCard, MoveToProject], false),
    ] {
        let node = Node::new().await;
        let other = Box::pin(with_proxy(&node, 2, &format!("{card}/CLIP/C1.MP4"))).await;
        let card_id = node.catalog.read(|all| all.cards().next().unwrap().id);
        let second = marked(&node, 3, "C2.MP4", fixture::probe()).await;
        let video = Box::pin(with_proxy(&node, 1, "B001/CLIP/C1.MP4")).await;

        node.add_users().await;
        let send = async |method: &str, path: &str, body: &str| {
            let answer = node.by("admin", method, path, body).await;
            assert!(answer.status.is_success(), "{changes:?}: {:?}", answer.body);
            answer
        };

        let at = format!("/api/v1/videos/{other}");
        let source = json!({"folder": format!("/Volumes/{card}/CLIP")});
        send("POST", &format!("{at}/source-folders"), &source.to_string()).await;

        // Its folder in the library no longer tells which card it was on.
        let folders = format!("/api/v1/projects/{}/folders", ProjectId::LIBRARY);
        let folder: Value = send("POST", &folders, r#"{"path":"Selects"}"#).await.json();
        let path = format!("{folders}/{}/videos", folder["id"].as_str().unwrap());
        send("POST", &path, &json!({"videos": [other]}).to_string()).await;

        // The second clip keeps the card out of the trash.
        let filing = json!({"key": "2", "name": card, "path": "CLIP/C2.MP4", "video": second});
        send("POST", "/api/v1/cards", &filing.to_string()).await;

        for change in changes {
            match change {
                Trash => {
                    send("DELETE", &at, "").await;
                }
                RemoveCard => {
                    send("DELETE", &format!("/api/v1/cards/{card_id}"), "").await;
                }
                Rename => {
                    send("PATCH", &at, r#"{"filename":"Take.MP4"}"#).await;
                }
                MoveToProject => {
                    let command = commands::move_video(other, test_project());
                    node.users(command).await;
                }
            }
        }

        let query = "format=otio&media=proxies&media_folder=/Proxies/%7Bcard%7D";
        let path = format!("/api/v1/videos/{video}/export?{query}");
        let answer = send("GET", &path, "").await;
        let warnings = answer.header("reelmesh-remarks");
        let is_warned = warnings.contains("wrong one: /Proxies/B001/CLIP/C1.mov");
        assert_eq!(is_warned, expected, "{card}, {changes:?}: {warnings}");
    }
}

#[tokio::test]
async fn an_export_of_proxies_checks_the_trash_of_all_visible_projects() {
    let (node, video) = Node::studio().await;
    let at = format!("/api/v1/videos/{video}");
    let subclip = r#"{"name":"a","in_frame":10,"out_frame":40}"#;
    node.by("editor", "POST", &format!("{at}/clips"), subclip)
        .await;
    let preset = r#"{"preset":"prores-proxy"}"#;
    node.by("editor", "POST", &format!("{at}/proxies"), preset)
        .await;
    fixture::render(&node.catalog, video, &node.outbox()).await;
    node.publish_until(|all| all.proxies_of_video(video).all(|it| it.rendered.is_some()))
        .await;

    let (other, _) = fixture::probed(&node.catalog, 2, "Reel é.mov", b"other").await;
    node.by("admin", "DELETE", &format!("/api/v1/videos/{other}"), "")
        .await;

    for (role, media, expected) in [
        ("admin", "proxies", true),
        ("admin", "originals", false),
        ("editor", "proxies", false),
    ] {
        let path = format!("{at}/export?format=otio&media={media}");
        let answer = node.by(role, "GET", &path, "").await;
        assert_eq!(answer.status, StatusCode::OK);

        let warnings = answer.header("reelmesh-remarks");
        let is_warned = warnings.contains("other files with these names");
        assert_eq!(is_warned, expected, "{role}, {media}: {warnings}");
    }
}

/// Every camera card has a C0001.
#[tokio::test]
async fn an_export_identifies_a_video_whose_name_is_not_unique() {
    let node = Node::new().await;
    for (number, has_id) in [(1, false), (2, true)] {
        let original = format!("original {number}");
        let (video, _) =
            fixture::probed(&node.catalog, number, "C0001.mov", original.as_bytes()).await;
        let at = format!("/api/v1/videos/{video}");
        let subclip = r#"{"name":"a","in_frame":10,"out_frame":40}"#;
        node.json(Method::POST, &format!("{at}/clips"), subclip)
            .await;
        let list = node.get(&format!("{at}/export?format=edl")).await.body;
        let list = String::from_utf8(list.to_vec()).unwrap();
        assert!(list.contains("001  AX  "), "{list}");
        let comment = format!("* COMMENT: VIDEO ID {video}\r\n");
        assert_eq!(list.contains(&comment), has_id, "{list}");
        let line = node.import("", &list).await.lines.remove(0);
        assert_eq!(
            (line.matched, line.candidates[0].video_id),
            (ImportMatch::Sure, video)
        );
        assert!(line.candidates[0].subclip_id.is_some());
    }
}

#[tokio::test]
async fn a_marker_list_is_put_onto_a_video_once() {
    let node = Node::new().await;
    let (video, _) = node.ready().await;
    let at = format!("/api/v1/videos/{video}/markers");
    let list = "Ruth\t01:00:00;10\tV1\tgreen\ttoo dark\t1\n\
        Ruth\t01:00:00;12\tV1\tred\t=1+1\t5\n\
        Ruth\t05:00:00;00\tV1\tred\telsewhere\t1\n";
    let import = async |list: &str, query: &str| -> MarkerList {
        let path = format!("{at}/import{query}");
        let answer = node.call(Method::POST, &path, &[], list).await;
        assert_eq!(answer.status, StatusCode::OK, "{:?}", answer.body);
        answer.json()
    };
    for (query, outcome, new) in [
        ("?dry_run=true", MarkerOutcome::New, 2),
        ("", MarkerOutcome::New, 2),
        ("", MarkerOutcome::Known, 0),
    ] {
        let result = import(list, query).await;
        assert_eq!(result.new_markers, new);
        assert_eq!(result.start.as_deref(), Some("01:00:00;00"));
        assert_eq!(result.markers[0].outcome, outcome);
        assert_eq!(result.markers[1].in_frame, Some(12));
        assert_eq!(result.markers[2].outcome, MarkerOutcome::Missed);
        let reason = result.markers[2].reason.as_deref().unwrap();
        assert_eq!(reason, "05:00:00;00 is outside the video");
    }
    let shifted = import(list, "?start=01:00:00;02&dry_run=true").await;
    assert_eq!(shifted.markers[0].in_frame, Some(8));

    let reply = r#"{"text":"done","author":"Jan"}"#;
    let markers: Page<api_types::review::Comment> = node.get(&at).await.json();
    assert_eq!((markers.total, markers.items[1].out_frame), (2, 17));
    let replies = format!("/api/v1/markers/{}/comments", markers.items[0].id);
    node.json(Method::POST, &replies, reply).await;
    for format in media::interchange::Format::ALL {
        let format = format.as_str();
        if ["ale", "edl", "otio"].contains(&format) {
            continue;
        }
        let export = format!("/api/v1/videos/{video}/export?format={format}");
        let document = node.get(&export).await.body;
        let result = import(std::str::from_utf8(&document).unwrap(), "").await;
        assert_eq!(result.new_markers, 0, "{format}: {result:?}");
    }
    for (list, query) in [("nonsense", ""), (list, "?start=soon")] {
        let path = format!("{at}/import{query}");
        let answer = node.call(Method::POST, &path, &[], list).await;
        answer.check_problem(422, "bad_marker_list");
    }
}

#[tokio::test]
async fn the_proxy_of_a_renamed_video_keeps_the_name_of_the_file_on_its_card() {
    let node = Node::new().await;
    let video = Box::pin(with_proxy(&node, 1, "A001/C1.MP4")).await;
    let at = format!("/api/v1/videos/{video}");
    node.json(Method::PATCH, &at, r#"{"filename":"Take 3.MP4"}"#)
        .await;

    let proxies: Value = node.get(&format!("{at}/proxies")).await.json();
    let proxy = &proxies["items"][0];
    assert_eq!(proxy["filename"], "C1.mov");
    assert_eq!(zip_paths(&node, &[video]).await, ["proxies/a001/c1.mov"]);

    let at = format!("/api/v1/proxies/{}", proxy["id"].as_str().unwrap());
    let download = node.get(&format!("{at}/download")).await;
    assert!(
        download
            .header("content-disposition")
            .contains("\"C1.mov\"")
    );
    let report: Value = node.get(&format!("{at}/report")).await.json();
    assert_eq!(report["original"], "C1.MP4");
}
