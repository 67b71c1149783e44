//! Tests of timeline imports that a user previews and confirms.

use api_types::Page;
use api_types::editing::file::FileStatus;
use api_types::editing::subclip::Subclip;
use api_types::editing::timeline_import::{Import, ImportMatch, ImportOutcome, ImportedSubclips};
use api_types::library::video::Video;
use api_types::review::Comment;
use protocol::media::FrameRate;
use serde_json::json;
use testkit::probe::ProbeBuilder;

use crate::tests::*;

use ImportOutcome::{Failed, Known, Marker as OnlyMarkers, New};

/// An EDL with frames 10 to 40 of the video from [`Node::ready`], followed by an event for a
/// missing file.
const LIST: &str = "TITLE: Cut 2\r\n\
    001  AX       V     C        01:00:00;10 01:00:01;10 00:00:00;00 00:00:01;00\r\n\
    * FROM CLIP NAME: Reel e\u{301}.MXF\r\n\
    * LOC: 00:00:00;05 GREEN   good\r\n\
    002  AX       V     C        01:00:00;10 01:00:01;10 00:00:01;00 00:00:02;00\r\n\
    * FROM CLIP NAME: other.mov\r\n";

impl Node {
    pub(super) async fn import(&self, query: &str, list: &str) -> Import {
        let path = format!("/api/v1/imports{query}");
        let answer = self.call(Method::POST, &path, &[], list).await;
        assert_eq!(answer.status, StatusCode::OK, "{:?}", answer.body);
        answer.json()
    }

    async fn make(&self, body: &serde_json::Value) -> ImportedSubclips {
        let path = "/api/v1/imports/clips";
        let answer = self.json(Method::POST, path, &body.to_string()).await;
        assert_eq!(answer.status, StatusCode::OK, "{:?}", answer.body);
        answer.json()
    }
}

#[tokio::test]
async fn a_renamed_video_matches_by_its_name_on_the_card() {
    let node = Node::new().await;
    let (video, _) = node.ready().await;
    let slot = json!({"key": "A001/1", "name": "A001", "path": "Reel é.mov", "video": video});
    node.json(Method::POST, "/api/v1/cards", &slot.to_string())
        .await;
    let path = format!("/api/v1/videos/{video}");
    let renamed = node.json(Method::PATCH, &path, r#"{"filename":"other.mov"}"#);
    assert_eq!(renamed.await.status, StatusCode::OK);

    let import = node.import("?repeats=true", LIST).await;
    assert_eq!(import.lines.len(), 2);
    for line in &import.lines {
        assert_eq!(line.matched, ImportMatch::Sure, "{line:?}");
        assert_eq!(line.candidates[0].video_id, video);
    }
}

#[tokio::test]
async fn a_preview_matches_events_to_videos() {
    let node = Node::new().await;
    let (video, _) = node.ready().await;
    let import = node.import("", LIST).await;
    assert_eq!(
        (import.format.as_str(), import.title.as_deref()),
        ("edl", Some("Cut 2"))
    );
    let [first, second] = import.lines.as_slice() else {
        panic!("{import:?}");
    };
    assert_eq!((first.line, first.matched), (1, ImportMatch::Sure));
    assert_eq!(
        (first.start.as_str(), first.name.as_deref()),
        ("01:00:00;10", None)
    );
    let found = &first.candidates[0];
    assert_eq!(
        (found.video_id, found.in_frame, found.out_frame),
        (video, 10, 40)
    );
    assert_eq!(
        (found.end.as_str(), found.subclip_id),
        ("01:00:01;10", None)
    );
    assert_eq!(
        (first.markers[0].in_frame, first.markers[0].text.as_str()),
        (15, "good")
    );
    assert_eq!(second.matched, ImportMatch::Missing);
    let reason = second.reason.as_deref().unwrap();
    assert_eq!(reason, "No video is named \"other.mov\".");
    let shown: Video = node.get(&format!("/api/v1/videos/{video}")).await.json();
    assert!(shown.subclips.is_empty(), "nothing is made");

    let nonsense = node.call(Method::POST, "/api/v1/imports", &[], "nonsense");
    nonsense.await.check_problem(422, "bad_cut_list");
    let empty = node.import("", "TITLE: nothing\n").await;
    assert_eq!(
        empty.warnings,
        ["The file has no events that refer to media files."]
    );
    let chosen = node
        .import(&format!("?video={video}"), "0.5,1,Intro\n")
        .await;
    let line = &chosen.lines[0];
    assert_eq!(
        (line.matched, line.name.as_deref()),
        (ImportMatch::Sure, Some("Intro"))
    );
    assert_eq!(line.candidates[0].in_frame, 15);
}

#[tokio::test]
async fn events_have_their_numbers_and_transitions() {
    const LIST: &str = "007 BL V C 00:00:00;00 00:00:01;00 00:00:00;00 00:00:01;00\n\
        008 AX V C 01:00:00;10 01:00:01;10 00:00:01;00 00:00:02;00\n\
        * FROM CLIP NAME: Reel e\u{301}.MXF\n\
        009 AX V C 01:00:01;10 01:00:01;10 00:00:02;00 00:00:02;00\n\
        009 BL V D 025 00:00:00;00 00:00:01;00 00:00:02;00 00:00:03;00\n\
        010 AX V C 01:00:00;10 01:00:01;10 00:00:03;00 00:00:04;00\n\
        * FROM CLIP NAME: Reel e\u{301}.MXF\n\
        011 AX V C 01:00:00;10 01:00:01;10\n";

    let node = Node::new().await;
    node.ready().await;

    // The video has 60 frames, so it lacks the last 5 of the fade.
    let faded = (1, "008", [10, 60, 0, 20, 5]);
    let repeated = (2, "010", [10, 40, 0, 0, 0]);
    for (query, expected) in [
        ("", vec![faded]),
        ("?pull=true", vec![faded, repeated]),
        ("?repeats=true", vec![(1, "008", repeated.2), repeated]),
    ] {
        let import = node.import(query, LIST).await;
        let lines = import.lines.iter().map(|line| {
            assert_eq!(line.matched, ImportMatch::Sure, "{query}: {line:?}");
            let video = &line.candidates[0];
            let frames = [
                video.in_frame,
                video.out_frame,
                video.transition_in_frames,
                video.transition_out_frames,
                video.missing_frames,
            ];
            (line.line, line.event.as_str(), frames)
        });
        assert_eq!(lines.collect::<Vec<_>>(), expected, "{query}");
        assert_eq!(import.unreadable_events, 1);
    }
}

#[tokio::test]
async fn names_are_read_in_a_code_page_that_a_warning_names() {
    let node = Node::new().await;
    fixture::probed(&node.catalog, 1, "漢字のテスト.mov", ORIGINAL).await;
    let mut list = b"File,In,Out\n".to_vec();
    list.extend(b"\x8a\xbf\x8e\x9a\x82\xcc\x83\x65\x83\x58\x83\x67.mov,0:00.5,0:01\n");
    let request = Request::post("/api/v1/imports")
        .header(header::HOST, "localhost:8080")
        .body(Body::from(list));
    let import: Import = node.send(request.unwrap()).await.json();
    assert_eq!(import.lines[0].media, "漢字のテスト.mov");
    assert_eq!(import.lines[0].matched, ImportMatch::Sure);
    assert!(import.warnings[0].contains("Shift_JIS"));
}

#[tokio::test]
async fn a_converted_timeline_keeps_a_held_last_frame() {
    let node = Node::new().await;
    let probe = ProbeBuilder::new(1280, 720, 500).frame_rate(25, 1).build();
    let (video, _) = fixture::probed_as(&node.catalog, 1, "a.mov", ORIGINAL, probe).await;
    let cut = json!({ "video_id": video, "in_frame": 490, "out_frame": 500, "held_frames": 30 });
    let body = json!({ "cuts": [cut], "handles": 5 }).to_string();

    for format in ["fcp7xml", "fcpxml", "fcpxml-resolve", "otio"] {
        let path = format!("/api/v1/imports/list?format={format}");
        let file = node.json(Method::POST, &path, &body).await;
        let text = std::str::from_utf8(&file.body).unwrap();
        let import = node.import("?repeats=true", text).await;
        let found = &import.lines[0].candidates[0];
        let frames = (found.in_frame, found.out_frame, found.held_frames);
        assert_eq!(frames, (485, 500, 30), "{text}");
    }
}

#[tokio::test]
async fn confirmed_cuts_become_subclips_once() {
    let node = Node::new().await;
    let (video, _) = node.ready().await;
    let marker =
        serde_json::json!({ "in_frame": 15, "out_frame": 16, "colour": "green", "text": "good" });
    let cut = serde_json::json!({ "video_id": video, "in_frame": 10, "out_frame": 40, "name": "take 3", "markers": [marker] });
    let outside = serde_json::json!({ "video_id": video, "in_frame": 50, "out_frame": 90 });
    let nowhere =
        serde_json::json!({ "video_id": uuid::Uuid::nil(), "in_frame": 1, "out_frame": 9 });
    let only = serde_json::json!({ "video_id": video, "in_frame": 0, "out_frame": 60, "markers": [marker], "markers_only": true });
    let body = serde_json::json!({ "cuts": [cut, outside, nowhere, only], "handles": 12 });
    let outcomes = |made: &ImportedSubclips| {
        let subclips = made.subclips.iter();
        subclips.map(|subclip| subclip.outcome).collect::<Vec<_>>()
    };
    let made = node.make(&body).await;
    assert_eq!(outcomes(&made), [New, Failed, Failed, OnlyMarkers]);
    assert_eq!((made.new_subclips, made.new_markers), (1, 1));
    assert!(
        made.subclips[1]
            .reason
            .as_deref()
            .unwrap()
            .contains("has 60 frames")
    );
    let again = node.make(&body).await;
    assert_eq!(outcomes(&again), [Known, Failed, Failed, OnlyMarkers]);
    assert_eq!((again.new_subclips, again.new_markers), (0, 0));
    assert_eq!(again.subclips[0].subclip_id, made.subclips[0].subclip_id);

    let shown: Video = node.get(&format!("/api/v1/videos/{video}")).await.json();
    let subclip: &Subclip = &shown.subclips[0];
    // The handles are clamped: the video has only ten frames before the in point.
    assert_eq!(
        (subclip.in_frame, subclip.out_frame, subclip.name.as_str()),
        (0, 52, "take 3")
    );
    assert_eq!(subclip.file.status, FileStatus::Virtual);
    let markers: Page<Comment> = node
        .get(&format!("/api/v1/videos/{video}/markers"))
        .await
        .json();
    assert_eq!(markers.total, 1);

    let mut files = body;
    files["files"] = true.into();
    files["mode"] = "instant".into();
    let made = node.make(&files).await;
    let subclip = made.subclips[0].subclip_id.unwrap();
    let subclip: Subclip = node.get(&format!("/api/v1/clips/{subclip}")).await.json();
    assert_eq!(
        (subclip.file.status, subclip.mode.as_str()),
        (FileStatus::Queued, "instant")
    );
}

#[tokio::test]
async fn confirmed_cuts_become_a_new_list_in_their_order() {
    let node = Node::new().await;
    let (first, _) = node.ready().await;
    let (second, _) = fixture::probed(&node.catalog, 2, "B.mov", b"another").await;
    let cut = |video: VideoId, start: u64, name: &str| serde_json::json!({ "video_id": video, "in_frame": start, "out_frame": start + 5, "name": name });
    let cuts = [
        cut(first, 20, "one"),
        cut(second, 5, "two"),
        cut(first, 0, "three"),
    ];
    let body = serde_json::json!({ "cuts": cuts, "title": "Cut 3" }).to_string();
    let write = async |query: &str| {
        let path = format!("/api/v1/imports/list?{query}");
        node.json(Method::POST, &path, &body).await
    };
    let answer = write("format=edl").await;
    assert_eq!(answer.status, StatusCode::OK, "{:?}", answer.body);
    assert!(answer.header("content-disposition").contains("Cut 3.edl"));
    assert!(answer.header("reelmesh-remarks").contains("only cuts"));
    let text = String::from_utf8(answer.body.to_vec()).unwrap();
    let names = text
        .lines()
        .filter_map(|line| line.strip_prefix("* COMMENT: SUBCLIP "));
    assert_eq!(names.collect::<Vec<_>>(), ["one", "two", "three"]);
    let mut record = text.lines().filter(|line| line.starts_with("002"));
    assert!(
        record
            .next_back()
            .unwrap()
            .ends_with("01:00:00;05 01:00:00;10"),
        "{text}"
    );

    let answer = write("format=fcp7xml&media_folder=/san").await;
    let text = String::from_utf8(answer.body.to_vec()).unwrap();
    assert!(text.contains("<pathurl>file://localhost/san/B.mov</pathurl>"));
    let answer = write("format=otio&media=proxies").await;
    assert!(
        answer
            .header("reelmesh-remarks")
            .contains("no finished edit proxy")
    );
    write("format=xls").await.check_problem(400, "bad_query");
    let path = "/api/v1/imports/list?format=edl";
    let nothing = node.json(Method::POST, path, r#"{"cuts":[]}"#).await;
    nothing.check_problem(409, "nothing_to_export");
}

#[tokio::test]
async fn a_converted_timeline_keeps_its_rate_and_every_event() {
    let node = Node::new().await;
    let video = |num, den| ProbeBuilder::new(1280, 720, 500).frame_rate(num, den);
    let files = [
        ("fast.mov", video(50, 1)),
        ("pal.mov", video(25, 1)),
        ("ntsc.mov", video(24_000, 1001)),
        ("title.png", ProbeBuilder::new(64, 64, 1).container("png")),
    ];
    let mut ids = Vec::new();
    for ((name, probe), number) in files.into_iter().zip(1..) {
        let added = fixture::probed_as(&node.catalog, number, name, name.as_bytes(), probe.build());
        ids.push(added.await.0);
    }
    // The first event has another rate than the timeline, and the second one is repeated.
    let events = [(0, 0, 60), (1, 0, 95), (2, 0, 40), (3, 0, 1), (1, 0, 95)];
    let cuts = events.map(|(file, start, end)| {
        let hold_ms = (file == 3).then_some(2000);
        json!({ "video_id": ids[file], "in_frame": start, "out_frame": end, "hold_ms": hold_ms })
    });

    for (requested, expected) in [(None, "25"), (Some("23.976"), "23.976"), (Some("50"), "50")] {
        let frame_rate = requested.and_then(FrameRate::parse);
        let body = json!({ "cuts": cuts, "frame_rate": frame_rate }).to_string();
        for format in ["edl", "fcp7xml", "fcpxml", "fcpxml-resolve", "otio"] {
            let path = format!("/api/v1/imports/list?format={format}");
            let file = node.json(Method::POST, &path, &body).await;
            let text = std::str::from_utf8(&file.body).unwrap();
            let import = node
                .import("?repeats=true&stills_and_audio=true", text)
                .await;

            assert_eq!(import.frame_rate, FrameRate::parse(expected), "{text}");
            assert_eq!(import.lines.len(), events.len(), "{text}");
            for (line, (file, start, end)) in import.lines.iter().zip(events) {
                let found = &line.candidates[0];
                assert_eq!(
                    (line.matched, found.video_id),
                    (ImportMatch::Sure, ids[file])
                );
                assert_eq!(found.hold_ms.map(|ms| ms / 10), (file == 3).then_some(200));
                // A conformed event lasts a whole number of the timeline's frames.
                let error = found.in_frame.abs_diff(start) + found.out_frame.abs_diff(end);
                assert!(error <= 1, "{found:?} in {text}");
            }
        }
    }

    let body = json!({ "cuts": cuts, "frame_rate": { "num": 1000, "den": 1 } }).to_string();
    let path = "/api/v1/imports/list?format=otio";
    let refused = node.json(Method::POST, path, &body).await;
    refused.check_problem(422, "no_timecode");
}

#[tokio::test]
async fn imports_respect_permissions() {
    let (node, video) = Node::studio().await;
    let cut =
        serde_json::json!({ "cuts": [{ "video_id": video, "in_frame": 10, "out_frame": 40 }] });
    let cut = cut.to_string();
    for (role, matched, reason) in [
        ("outsider", ImportMatch::Missing, Some("was not found")),
        ("viewer", ImportMatch::Sure, Some("")),
        ("editor", ImportMatch::Sure, None),
    ] {
        let answer = node.by(role, "POST", "/api/v1/imports", LIST).await;
        let import: Import = answer.json();
        assert_eq!(import.lines[0].matched, matched, "{role}");
        let chosen = format!("/api/v1/imports?video={video}");
        let answer = node.by(role, "POST", &chosen, LIST).await;
        assert_eq!(answer.status == StatusCode::OK, role != "outsider");
        let answer = node.by(role, "POST", "/api/v1/imports/clips", &cut).await;
        let made: ImportedSubclips = answer.json();
        let given_reason = made.subclips[0].reason.as_deref();
        assert_eq!(given_reason.is_some(), reason.is_some(), "{role}: {made:?}");
        assert!(
            given_reason
                .unwrap_or_default()
                .contains(reason.unwrap_or_default())
        );
        let path = "/api/v1/imports/list?format=csv";
        let answer = node.by(role, "POST", path, &cut).await;
        assert_eq!(
            answer.status == StatusCode::OK,
            role != "outsider",
            "{role}"
        );
    }
}

#[tokio::test]
async fn importing_an_export_creates_nothing() {
    let node = Node::new().await;
    let (video, _) = node.ready().await;
    let at = format!("/api/v1/videos/{video}");
    let subclip = r#"{"name":"take 3","in_frame":10,"out_frame":40}"#;
    node.json(Method::POST, &format!("{at}/clips"), subclip)
        .await;
    let markers = format!("{at}/markers");
    let body = r#"{"in_frame":15,"text":"two\nlines"}"#;
    node.json(Method::POST, &markers, body).await;
    let body = r#"{"in_frame":20,"text":"too dark"}"#;
    let marker: Comment = node.json(Method::POST, &markers, body).await.json();
    let replies = format!("/api/v1/markers/{}/comments", marker.id);
    let reply = node.json(Method::POST, &replies, r#"{"text":"yes"}"#).await;
    assert!(reply.status.is_success(), "{:?}", reply.body);
    for format in ["edl", "fcpxml", "fcpxml-resolve", "fcp7xml", "otio", "csv"] {
        let list = node.get(&format!("{at}/export?format={format}")).await.body;
        let list = String::from_utf8(list.to_vec()).unwrap();
        let line = node.import("", &list).await.lines.remove(0);
        let found = &line.candidates[0];
        let cut = json!({
            "video_id": found.video_id, "in_frame": found.in_frame, "out_frame": found.out_frame,
            "name": line.name, "markers": line.markers,
        });

        let import = node.make(&json!({ "cuts": [cut] })).await;
        assert_eq!(import.subclips[0].outcome, Known, "{format}");
        assert_eq!(
            (import.new_subclips, import.new_markers),
            (0, 0),
            "{format}"
        );
    }
}
