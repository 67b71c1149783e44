//! Tests of string-outs and restricted subclips, for users and for guests.

use api_types::Page;
use api_types::editing::stringout::Stringout;
use api_types::editing::timeline_import::{Import, ImportMatch};
use api_types::review::inbox::InboxItem;
use api_types::review::review_link::{ReviewLink, SharedComment};
use catalog::Command;
use catalog::access::caller::Caller;
use catalog::editing::stringout::StringoutCommand;
use catalog::review::ReviewCommand;
use catalog::review::carry_comments::{CarriedComment, CarryComments};
use protocol::format_level::FormatLevel;
use protocol::id::CommentId;
use protocol::media::FrameRange;
use protocol::media::probe::{SourceTimecode, VideoTrack};
use serde_json::{Value, json};
use testkit::probe::{ProbeBuilder, stereo_track};

use super::guests::Browser;
use crate::tests::playback::cmaf;
use crate::tests::*;

async fn post(node: &Node, path: &str, body: Value) -> Answer {
    let path = format!("/api/v1{path}");
    node.by("editor", "POST", &path, &body.to_string()).await
}

#[tokio::test]
async fn a_large_request_adds_all_items_in_order_or_none() {
    let (node, video) = Node::studio().await;
    let item = |number| json!({ "video": video, "out_frame": 2, "name": format!("{number:0100}") });
    let mut items: Vec<_> = (0..2000).map(item).collect();
    let new = |items: &[Value]| json!({ "name": "All", "items": items });
    let created: Stringout = post(&node, "/stringouts", new(&items)).await.json();
    let names = created.items.into_iter().map(|it| it.source.unwrap().name);
    assert!(names.map(|name| name.parse::<i32>().unwrap()).eq(0..2000));
    let path = format!("/stringouts/{}/items", created.id);
    let one_more = post(&node, &path, json!({ "items": [item(0)] })).await;
    one_more.check_problem(422, "limit_exceeded");

    items[1999]["name"] = json!("two\nlines");
    assert!(
        post(&node, "/stringouts", new(&items))
            .await
            .status
            .is_client_error()
    );
    assert_eq!(node.catalog.read(|all| all.stringouts().count()), 1);
    let path = format!("/api/v1/stringouts/{}", created.id);
    let hidden = node.by("outsider", "GET", &path, "").await;
    hidden.check_problem(404, "stringout_not_found");
}

#[tokio::test]
async fn a_guests_comment_lands_on_the_source_frame() {
    let (node, video) = Node::studio().await;
    let item = |start: u64| json!({ "video": video, "in_frame": start, "out_frame": start + 10 });
    let new = json!({ "name": "Selects", "items": [item(30), item(10)] });
    let id = post(&node, "/stringouts", new).await.json::<Stringout>().id;
    let whole = node
        .review_link(json!({ "items": [{ "video": video }] }))
        .await;
    let outside = json!({ "in_frame": 25, "text": "Not included", "name": "Guest" });
    let (other, path) = (
        Browser::new(&node, &whole),
        format!("/videos/{video}/notes"),
    );
    let outside: SharedComment = other.ask(Method::POST, &path, &outside).await.json();

    let guest = Browser::new(
        &node,
        &node.review_link(json!({ "stringouts": [id] })).await,
    );
    let timeline = guest.review().await.videos.remove(0).timeline.unwrap();
    let new =
        json!({ "in_frame": 13, "text": "Here", "name": "Guest", "revision": timeline.revision });
    let path = format!("/videos/{id}/notes");
    let comment: SharedComment = guest.ask(Method::POST, &path, &new).await.json();
    let stored = node
        .catalog
        .read(|all| all.comment(comment.id).cloned())
        .unwrap();
    assert_eq!(
        (comment.in_frame, stored.video, stored.frames.start),
        (13, video, 13)
    );

    post(
        &node,
        &format!("/stringouts/{id}/items/move"),
        json!({ "items": [1] }),
    )
    .await;
    let comments = guest.review().await.videos.remove(0).comments;
    let frames: Vec<_> = comments.iter().map(|it| it.in_frame).collect();
    assert_eq!(frames, [3]);
    let inbox: Value = node.by("editor", "GET", "/api/v1/inbox", "").await.json();
    let frames = inbox["items"].as_array().unwrap().iter();
    let frames = frames.filter_map(|item| item["stringout"]["frame"].as_u64());
    assert!(frames.eq([3]), "{inbox}");
    let stale = guest.ask(Method::POST, &path, &new).await;
    stale.check_problem(409, "timeline_changed");
    let reply = json!({ "text": "Hello", "name": "Guest" });
    for (comment, status) in [(comment.id, 201), (outside.id, 404)] {
        let path = format!("/notes/{comment}/comments");
        assert_eq!(guest.ask(Method::POST, &path, &reply).await.status, status);
    }
}

#[tokio::test]
async fn users_and_guests_see_the_timecode_of_the_exports() {
    let node = Node::new().await;
    let mut videos = Vec::new();
    for (number, start) in [(1, "10:00:00;00"), (2, "10:00:00:00")] {
        let builder = ProbeBuilder::new(1280, 720, 2000).frame_rate(30_000, 1001);
        let mut probe = builder.build();
        probe.timecode = Some(SourceTimecode {
            text: start.to_owned(),
            drop_frame: start.contains(';'),
            source: "tmcd".to_owned(),
        });
        let (name, bytes) = (format!("{number}.mov"), start.as_bytes());
        let (video, _) = fixture::probed_as(&node.catalog, number, &name, bytes, probe).await;
        videos.push(json!({ "video": video }));
    }
    let create = async |path: &str, body: Value| -> Value {
        let answer = node.json(Method::POST, path, &body.to_string()).await;
        answer.json()
    };
    // The comments are in the first item, on timeline frames 1800 and 1801.
    for (items, frame, start, position) in [
        (&videos[..1], 1800, "01:00:00;00", "01:01:00;02"),
        (&videos[..], 1801, "01:00:00:00", "01:01:00:01"),
        (&videos[1..], 1800, "01:00:00:00", "01:01:00:00"),
    ] {
        let new = json!({ "name": "Selects", "items": items });
        let stringout = create("/api/v1/stringouts", new).await;
        assert_eq!(stringout["start_timecode"], start);
        let id = stringout["id"].as_str().unwrap();
        let link = create("/api/v1/shares", json!({ "stringouts": [id] })).await;
        let guest = Browser::new(&node, &serde_json::from_value(link).unwrap());
        let shown = guest.review().await.videos.remove(0);
        assert_eq!(shown.timeline.unwrap().start_timecode.unwrap(), start);

        let new = json!({ "in_frame": frame, "text": "Here", "name": "Guest" });
        let path = format!("/videos/{id}/notes");
        let comment: SharedComment = guest.ask(Method::POST, &path, &new).await.json();
        let inbox: Page<InboxItem> = node.get("/api/v1/inbox").await.json();
        let item = inbox.items.iter().find(|it| it.comment_id == comment.id);
        assert_eq!(item.unwrap().stringout.as_ref().unwrap().timecode, position);
        let path = format!("/api/v1/stringouts/{id}/export?format=edl");
        let edl = String::from_utf8(node.get(&path).await.body.to_vec()).unwrap();
        assert!(edl.contains(&format!("* LOC: {position}")), "{edl}");
    }
}

#[tokio::test]
async fn a_stringout_can_have_only_stills_and_audio_files() {
    let node = Node::new().await;
    let still = ProbeBuilder::new(1280, 720, 1).container("png").build();
    let track = stereo_track("aac", 2_000_000_000);
    let mut audio = ProbeBuilder::new(1280, 720, 50).audio(track).build();
    VideoTrack::PLACEHOLDER_CODEC.clone_into(&mut audio.video.codec);
    let mut items = Vec::new();
    for (number, name, probe) in [(1, "title.png", still), (2, "voice.m4a", audio)] {
        let bytes = name.as_bytes();
        let (video, _) = fixture::probed_as(&node.catalog, number, name, bytes, probe).await;
        items.push(json!({ "video": video }));
    }
    let new = json!({ "name": "Selects", "items": items }).to_string();
    let created = node.json(Method::POST, "/api/v1/stringouts", &new).await;
    let created: Stringout = created.json();
    assert_eq!((created.size.width, created.duration_frames), (1920, 175));
    let sources = created.items.iter().filter_map(|it| it.source.as_ref());
    let kinds: Vec<_> = sources.map(|it| (it.hold_frames, it.is_audio)).collect();
    assert_eq!(kinds, [(Some(125), false), (None, true)]);

    let path = format!("/api/v1/stringouts/{}", created.id);
    let (still, audio) = (format!("{path}/items/1"), format!("{path}/items/2"));
    let (hold, trim) = (r#"{"hold_frames":50}"#, r#"{"out_frame":10}"#);
    for (item, valid, invalid) in [(&still, hold, trim), (&audio, trim, hold)] {
        let refused = node.json(Method::PATCH, item, invalid).await;
        refused.check_problem(422, "bad_stringout_item");
        let changed = node.json(Method::PATCH, item, valid).await;
        assert!(changed.status.is_success());
    }
    let edl = node.get(&format!("{path}/export?format=edl")).await;
    let edl = String::from_utf8_lossy(&edl.body);
    for event in [
        " V     C        00:00:00:00 00:00:02:00 01:00:00:00 01:00:02:00",
        " AA    C        00:00:00:00 00:00:00:10 01:00:02:00 01:00:02:10",
    ] {
        assert!(edl.contains(event), "{edl}");
    }

    for format in ["otio", "fcp7xml", "fcpxml", "edl"] {
        let file = node.get(&format!("{path}/export?format={format}")).await;
        let file = std::str::from_utf8(&file.body).unwrap();

        // Released clients would lose the still's duration.
        for url in ["/api/v1/imports", "/api/v1/imports?repeats=true"] {
            let import: Import = node.call(Method::POST, url, &[], file).await.json();
            let matches: Vec<_> = import.lines.into_iter().map(|line| line.matched).collect();
            assert_eq!(matches, [ImportMatch::Missing], "{format}");
        }

        let url = "/api/v1/imports?repeats=true&stills_and_audio=true";
        let import = node.call(Method::POST, url, &[], file).await;
        let lines = import.json::<Import>().lines;
        assert!(
            lines.iter().all(|line| line.matched == ImportMatch::Sure),
            "{lines:?}"
        );

        let events: Vec<_> = lines
            .iter()
            .flat_map(|line| &line.candidates)
            .map(|file| (file.filename.as_str(), file.out_frame, file.hold_ms))
            .collect();
        assert_eq!(
            events,
            [("title.png", 1, Some(2000)), ("voice.m4a", 10, None)],
            "{format}"
        );
    }

    // The duration counts at the rate of the video that follows the still.
    let probe = ProbeBuilder::new(1280, 720, 10).frame_rate(50, 1).build();
    let (video, _) = fixture::probed_as(&node.catalog, 3, "50.mov", b"50", probe).await;
    items[0]["hold_ms"] = json!(1020);
    items[1] = json!({ "video": video });
    let new = json!({ "name": "Imported", "items": items }).to_string();
    let created = node.json(Method::POST, "/api/v1/stringouts", &new).await;
    assert_eq!(created.json::<Stringout>().items[0].duration_frames, 51);
}

#[tokio::test]
async fn a_comment_stays_listed_after_its_item_is_removed() {
    let (node, video) = Node::studio().await;
    let item = |start: u64| json!({ "video": video, "in_frame": start, "out_frame": start + 10 });
    let new = json!({ "name": "Selects", "items": [item(30), item(10)] });
    let id = post(&node, "/stringouts", new).await.json::<Stringout>().id;
    let guest = Browser::new(
        &node,
        &node.review_link(json!({ "stringouts": [id] })).await,
    );
    guest.review().await;
    let new = json!({ "in_frame": 3, "text": "Cut this", "name": "Guest" });
    let path = format!("/videos/{id}/notes");
    let comment: SharedComment = guest.ask(Method::POST, &path, &new).await.json();

    let path = format!("/stringouts/{id}/items");
    let removed = post(&node, &format!("{path}/remove"), json!({ "items": [1] })).await;
    let cut = removed.json::<Stringout>().cut_comments;
    assert!(cut.iter().map(|it| it.id).eq([comment.id]));

    let restored = post(&node, &path, json!({ "items": [item(30)] })).await;
    assert!(restored.json::<Stringout>().cut_comments.is_empty());
}

#[tokio::test]
async fn an_item_plays_its_own_audio_track() {
    let node = Node::new().await;
    let track = || stereo_track("aac", 2_000_000_000);
    let probe = ProbeBuilder::new(1280, 720, 50)
        .audio(track())
        .audio(track())
        .build();
    let (video, _) = fixture::probed_as(&node.catalog, 1, "INT.mov", b"1", probe).await;
    let items = json!([{ "video": video }, { "video": video, "audio_track": "2:1" }]);
    let new = json!({ "name": "Selects", "items": items }).to_string();
    let created: Stringout = node
        .json(Method::POST, "/api/v1/stringouts", &new)
        .await
        .json();
    let path = format!("/api/v1/stringouts/{}", created.id);

    // The same frames with other audio are another piece.
    node.call(Method::POST, &format!("{path}/render"), &[], "")
        .await;
    assert_eq!(node.catalog.read(|all| all.recipe_generations().count()), 2);

    let export = node.get(&format!("{path}/export?format=otio")).await;
    let warnings = export.header("reelmesh-remarks");
    assert!(warnings.starts_with("Exports"), "{warnings}");

    let path = format!("{path}/items/2");
    for track in ["3", "1:3", "left"] {
        let change = json!({ "audio_track": track }).to_string();
        let refused = node.json(Method::PATCH, &path, &change).await;
        refused.check_problem(422, "bad_audio_choice");
    }
    for (track, has_rendition) in [("2", true), ("1:2", false), ("default", true)] {
        let change = json!({ "audio_track": track }).to_string();
        let changed: Stringout = node.json(Method::PATCH, &path, &change).await.json();
        let source = changed.items[1].source.as_ref().unwrap();
        assert_eq!(source.audio_track, track);
        assert_eq!(source.audio_rendition.is_some(), has_rendition);
        assert_ne!(changed.revision, created.revision);
    }
}

#[tokio::test]
async fn an_earlier_link_to_a_subclip_is_restricted_before_and_after_an_upgrade() {
    let node = Node::at_previous_level().await;
    let (video, _) = node.ready().await;
    let send = async |method: Method, path: &str, body: Value| {
        let path = format!("/api/v1{path}");
        node.json(method, &path, &body.to_string()).await
    };
    let range = json!({ "in_frame": 10, "out_frame": 20 });
    let path = format!("/videos/{video}/clips");
    let subclip: Value = send(Method::POST, &path, range).await.json();
    let new = json!({ "items": [{ "video": video }] });
    let link: ReviewLink = send(Method::POST, "/shares", new).await.json();

    // This format level stores the link without a restriction, and can't record that choice.
    let path = format!("/shares/{}", link.id);
    let items = json!({ "items": [{ "clip": subclip["id"] }] });
    assert_eq!(send(Method::PATCH, &path, items).await.status, 200);
    let whole = json!({ "restrict_subclips": false });
    let refused = send(Method::PATCH, &path, whole.clone()).await;
    refused.check_problem(409, "format_level_too_low");

    let guest = Browser::new(&node, &link);
    assert_ne!(guest.review().await.videos[0].id, video);
    let raise = testkit::commands::raise_level(FormatLevel::NEWEST);
    node.catalog.propose(Caller::Node, raise).await.unwrap();
    assert_ne!(guest.review().await.videos[0].id, video);

    assert_eq!(send(Method::PATCH, &path, whole).await.status, 200);
    assert_eq!(guest.review().await.videos[0].id, video);
    let approval = json!({ "decision": "approved", "name": "Guest" });
    let path = format!("/videos/{video}/verdict");
    assert_eq!(guest.ask(Method::PUT, &path, &approval).await.status, 403);
}

#[tokio::test]
async fn a_guests_mp4_has_the_lut_of_the_player() {
    let node = Node::new().await;
    let probe = fixture::long_probe();
    let (video, _) = fixture::probed_as(&node.catalog, 1, "log.mov", b"log", probe).await;
    Box::pin(cmaf::render(&node, video, |_, _| true)).await;
    Box::pin(node.play(video)).await;
    let new = json!({ "items": [{ "video": video }], "download_mp4": true }).to_string();
    let link = node.json(Method::POST, "/api/v1/shares", &new).await.json();
    let guest = Browser::new(&node, &link);
    let mp4 = format!("/files/mp4/{video}");
    let flat = guest.get(&mp4).await;
    assert_eq!(flat.status, 200);

    let path = format!("/api/v1/videos/{video}/look");
    node.json(Method::PUT, &path, r#"{"look":"s-log3"}"#).await;
    assert_eq!(guest.review().await.videos[0].mp4_url, None);
    assert!(guest.review().await.videos[0].is_mp4_pending);
    guest.get(&mp4).await.check_problem(409, "mp4_unavailable");

    let offered = |all: &Catalog| all.offered_mp4_timelines(all.at()).next();
    let timeline = node.catalog.read(offered).unwrap();
    // The first round renders the pieces, and the second the audio.
    for _ in 0..2 {
        let advance = Command::Stringout(StringoutCommand::Advance(timeline));
        node.catalog.propose(Caller::Node, advance).await.unwrap();
        Box::pin(cmaf::render(&node, video, |_, _| true)).await;
    }
    assert!(guest.review().await.videos[0].mp4_url.is_some());
    assert!(!guest.review().await.videos[0].is_mp4_pending);
    let graded = guest.get(&mp4).await;
    assert_eq!(graded.status, 200);
    assert_ne!(graded.header("etag"), flat.header("etag"));
}

#[tokio::test]
async fn editing_a_shared_stringout_needs_permission_to_share() {
    let (node, video) = Node::studio().await;
    let new = json!({ "name": "Selects", "items": [{ "video": video, "out_frame": 10 }] });
    let Stringout { id, project, .. } = post(&node, "/stringouts", new).await.json();
    let (path, setting) = (
        format!("/api/v1/projects/{project}"),
        r#"{"editors_share": false}"#,
    );
    assert_eq!(
        node.by("manager", "PATCH", &path, setting).await.status,
        200
    );
    let path = format!("/api/v1/stringouts/{id}/items");
    let more = json!({ "items": [{ "video": video }] }).to_string();
    let add = |role| node.by(role, "POST", &path, &more);
    assert!(!add("editor").await.json::<Stringout>().is_shared);

    let link = json!({ "stringouts": [id] }).to_string();
    assert_eq!(
        node.by("manager", "POST", "/api/v1/shares", &link)
            .await
            .status,
        201
    );
    assert_eq!(add("editor").await.status, 403);
    let (item, longer) = (format!("{path}/1"), r#"{"out_frame": 20}"#);
    assert_eq!(node.by("editor", "PATCH", &item, longer).await.status, 403);
    let edited: Stringout = add("manager").await.json();
    assert_eq!((edited.item_count, edited.is_shared), (3, true));
}

#[tokio::test]
async fn the_inbox_opens_the_version_that_the_guest_sees() {
    for kind in ["stringout", "newest_of", "video"] {
        let node = Node::new().await;
        let post = async |path: &str, body: Value| -> Value {
            let path = format!("/api/v1{path}");
            node.json(Method::POST, &path, &body.to_string())
                .await
                .json()
        };
        let (from, _) = node.ready().await;
        let (to, _) = fixture::probed(&node.catalog, 2, "v2.mov", b"second").await;
        node.play(to).await;
        let new = json!({ "name": "Cut", "items": [{ "video": from, "follow_newest": true }] });
        let stringout = post("/stringouts", new).await;
        let video: Value = node.get(&format!("/api/v1/videos/{from}")).await.json();
        let source = &stringout["items"][0]["source"];
        assert_eq!(source["peaks_url"], video["peaks_url"]);
        let link = match kind {
            "stringout" => json!({ "stringouts": [stringout["id"]] }),
            _ => json!({ "items": [{ kind: from }] }),
        };
        let link = serde_json::from_value(post("/shares", link).await).unwrap();
        let guest = Browser::new(&node, &link);
        let shown = guest.review().await.videos.remove(0);
        let revision = shown.timeline.map(|it| it.revision);
        let new = json!({ "in_frame": 3, "text": "Here", "name": "Guest", "revision": revision });
        let path = format!("/videos/{}/notes", shown.id);
        let comment: SharedComment = guest.ask(Method::POST, &path, &new).await.json();
        let reply = json!({ "text": "And here", "name": "Guest" });
        let path = format!("/notes/{}/comments", comment.id);
        guest.ask(Method::POST, &path, &reply).await;

        post(&format!("/videos/{from}/versions"), json!({ "video": to })).await;
        let comments = vec![CarriedComment {
            from: comment.id,
            comment: CommentId::from_uuid(uuid::Uuid::from_u128(1)),
            frames: Some(FrameRange { start: 5, end: 6 }),
            is_sure: true,
        }];
        let carry = ReviewCommand::CarryComments(CarryComments { from, to, comments });
        let carry = node.catalog.propose(Caller::Node, Command::Review(carry));
        carry.await.unwrap();

        let seen = guest.review().await.videos.remove(0).comments.remove(0);
        assert_eq!(seen.id == comment.id, kind == "video");
        let inbox: Page<InboxItem> = node.get("/api/v1/inbox").await.json();
        assert_eq!(inbox.total, 2, "the copied reply isn't listed");
        for item in inbox.items {
            assert_eq!((item.comment_id, item.frame), (seen.id, seen.in_frame));
            assert_eq!(item.reply, item.text == "And here");
            assert_eq!(item.stringout.is_some(), kind == "stringout");
        }
        for (video, total) in [(from, 0), (to, 1)] {
            let list = node.get(&format!("/api/v1/stringouts?video={video}")).await;
            assert_eq!(list.json::<Page<Stringout>>().total, total);
        }
    }
}
