//! Tests of importing, correcting and exporting transcripts, and of the speech setup.

use api_types::Page;
use api_types::transcript::{SpeechSetup, TranscriptText};
use protocol::transcript::TranscriptId;
use testkit::commands;

use super::*;
use crate::tests::access::users::test_project;

/// Adds a file as a finished upload.
pub(super) async fn uploaded(node: &Node, number: u128, filename: &str, bytes: &[u8]) -> VideoId {
    let (file, upload) = fixture::open(&node.catalog, number, filename, bytes.len() as u64).await;
    let (spool, hash) = (
        node.data.path().join("file"),
        protocol::id::BlobHash::of(bytes),
    );
    std::fs::write(&spool, bytes).unwrap();
    drop(node.api.blobs.adopt(&spool, &hash).unwrap());
    let complete = commands::complete_upload(upload, hash, node.catalog.node());
    let caller = catalog::access::caller::Caller::Node;
    node.catalog.propose(caller, complete).await.unwrap();
    file
}

#[tokio::test]
async fn an_import_adds_one_transcript_to_one_video_or_nothing() {
    let (node, video, path) = Box::pin(subtitled()).await;
    let (other, _) = fixture::probed(&node.catalog, 2, "EXT.mov", b"other").await;
    let files = || node.catalog.read(|all| all.originals_after(None).count());
    let before = files();
    let again = node.import_subtitles(video, "copy.srt", SRT).await;
    assert_eq!(again.status, StatusCode::OK);
    let bad = "1\n00:00:01,000 --> soon\nword\n";
    let refused = node.import_subtitles(video, "EXT.ass", bad).await;
    refused.check_problem(422, "subtitle_file_invalid");
    let detail = refused.json::<Problem>().detail;
    assert!(detail.starts_with("\"EXT.ass\" is not") && detail.contains("line 2"));
    assert_eq!(files(), before);

    let german = SRT.replace("inside", "innen");
    let named: Transcript = node
        .import_subtitles(video, "EXT.de.srt", &german)
        .await
        .json();
    assert_eq!(named.filename.as_deref(), Some("EXT.de.srt"));
    assert_eq!(named.language.as_deref(), Some("de"));
    let count = |video| node.catalog.read(|all| all.transcripts(video).len());
    assert_eq!((count(video), count(other)), (2, 0));

    // The import's provisional name matches no video, even after a crash.
    let stray = crate::transcript::import::provisional_name("EXT.srt");
    assert!(stray.ends_with(" EXT.srt"));
    uploaded(&node, 3, &stray, b"stray").await;
    assert_eq!(count(other), 0);

    let deleted = node.call(Method::DELETE, &path, &[], "").await;
    assert_eq!((deleted.status, count(video)), (StatusCode::NO_CONTENT, 1));
    node.get(&path)
        .await
        .check_problem(404, "transcript_not_found");
}

#[tokio::test]
async fn uploaded_files_that_are_invalid_or_have_no_video_say_why() {
    let node = Node::new().await;
    let (video, _) = fixture::probed(&node.catalog, 1, "INT.mov", ORIGINAL).await;
    let bad = b"1\n00:00:01,000 --> soon\nword\n";
    uploaded(&node, 2, "INT.srt", bad).await;
    let path = format!("/api/v1/videos/{video}");
    let list: Page<Transcript> = node.get(&format!("{path}/transcripts")).await.json();
    assert!(list.items[0].error.as_ref().unwrap().contains("line 2"));
    assert!(!list.items[0].is_default);
    // The error is cached, so the file isn't read again.
    std::fs::remove_file(node.api.blobs.path(&protocol::id::BlobHash::of(bad))).unwrap();
    let export = node.get(&format!("{path}/transcript-export")).await;
    export.check_problem(422, "subtitle_file_invalid");

    let (node, _) = Node::studio().await;
    uploaded(&node, 2, "EXT.srt", SRT.as_bytes()).await;
    for (role, is_listed) in [("admin", true), ("outsider", false)] {
        let list = node.by(role, "GET", "/api/v1/subtitle-files", "").await;
        assert_eq!(list.utf8().contains("EXT.srt"), is_listed);
    }
}

#[tokio::test]
async fn an_invalid_file_is_reported_and_leaves_the_previous_one_in_use() {
    let (node, video, first) = Box::pin(subtitled()).await;
    correct(&node, &first, json!({ "text": "corrected" })).await;
    let bad = uploaded(&node, 2, "INT.en.srt", b"1\n00:00:01,000 --> soon\nword\n").await;
    let check = node.get(&format!("/api/v1/videos/{bad}/subtitles")).await;
    check.check_problem(422, "subtitle_file_invalid");
    let path = format!("/api/v1/videos/{video}/transcripts/{bad}");
    let text: TranscriptText = node.get(&path).await.json();
    assert_eq!(text.cues[1].text, "corrected");
    assert!(text.transcript.is_ready && text.warnings[0].contains("line 2"));
    assert_eq!(text.transcript.error.as_ref(), text.warnings.first());

    uploaded(&node, 3, "INT.fr.srt", b"1\n00:00:01,000 --> demain\nmot\n").await;
    let item = json!({ "video": video, "in_frame": 0, "out_frame": 90 });
    let new = json!({ "name": "Selects...", "items": [item] });
    let stringout = node.post_value("/stringouts", new).await;
    let id = stringout["id"].as_str().unwrap();
    let export = format!("/api/v1/stringouts/{id}/transcript-export");
    let srt = node.get(&export).await;
    assert_eq!(words(srt.utf8()), ["before"]);
    let disposition = srt.header("content-disposition");
    assert!(disposition.contains("\"Selects.srt\""));
    let french = node.get(&format!("{export}?language=fr")).await;
    french.check_problem(422, "subtitle_file_invalid");

    node.call(Method::DELETE, &path, &[], "").await;
    let text: TranscriptText = node.get(&first).await.json();
    assert!(text.warnings.is_empty());
    let refused = node.json(Method::PUT, &path, "{}").await;
    assert!(refused.json::<Problem>().detail.contains("in the trash"));
}

#[tokio::test]
async fn corrections_are_merged_checked_and_reverted() {
    let (node, _, path) = Box::pin(subtitled()).await;
    let cue = |answer: Answer| {
        let cue = answer.json::<TranscriptText>().cues.remove(1);
        (cue.text, cue.speaker)
    };
    let body =
        r#"{"cues":[{"start_ms":5000,"end_ms":7000,"text":"<in>","expected_text":"inside"}]}"#;
    let keyed = [
        ("content-type", "application/json"),
        ("idempotency-key", "k"),
    ];
    for _ in 0..2 {
        let answer = node.call(Method::PATCH, &path, &keyed, body).await;
        assert_eq!(cue(answer), ("<in>".to_owned(), None));
    }
    let stale = node.json(Method::PATCH, &path, body).await;
    stale.check_problem(409, "transcript_changed");
    let name = |speaker: &str| json!({ "speaker": speaker, "expected_speaker": "" });
    let named = correct(&node, &path, name("Ana")).await;
    assert_eq!(cue(named), ("<in>".to_owned(), Some("Ana".to_owned())));
    let stale = correct(&node, &path, name("Ben")).await;
    stale.check_problem(409, "transcript_changed");
    correct(&node, &path, json!({ "revert": true })).await;
    assert_eq!(cue(node.get(&path).await), ("inside".to_owned(), None));
}

#[tokio::test]
async fn a_replaced_file_is_listed_explains_its_corrections_and_can_be_attached_again() {
    let (node, video, first) = Box::pin(subtitled()).await;
    correct(&node, &first, json!({ "text": "corrected" })).await;
    let french = SRT.replace("inside", "dedans");
    node.import_subtitles(video, "a.srt&language=French", &french)
        .await;
    let shifted = SRT.replace("05,000", "05,500");
    let newer = node.import_subtitles(video, "INT.en.srt", &shifted).await;
    let newer: Transcript = newer.json();
    assert!(newer.is_default && first.ends_with(&newer.replaced_files[0].id.to_string()));

    let path = format!("/api/v1/videos/{video}/transcripts");
    let text: TranscriptText = node.get(&format!("{path}/{}", newer.id)).await.json();
    assert!(text.warnings[0].contains("at 01:00:05;00."));
    let list: Page<Transcript> = node.get(&format!("{path}?language=french")).await.json();
    let languages: Vec<_> = list.items.iter().map(|it| it.language.as_deref()).collect();
    assert_eq!(languages, [Some("fr")]);
    assert!(!list.items[0].is_default);

    let restored: Transcript = node.json(Method::PUT, &first, "{}").await.json();
    assert_eq!(TranscriptId::File(restored.replaced_files[0].id), newer.id);
    let text: TranscriptText = node.get(&first).await.json();
    assert!(text.warnings.is_empty());
}

#[tokio::test]
async fn a_review_file_warns_if_the_video_lacks_the_subtitles_of_its_preset() {
    let (node, video, _) = Box::pin(subtitled()).await;
    for (language, expected) in [
        ("English", Value::Null),
        (
            "French",
            json!(
                "No subtitles are burned in, because the video had no transcript in the language fr."
            ),
        ),
    ] {
        let name = language.to_lowercase();
        let overlays = json!({ "subtitles": { "language": language } });
        let preset = json!({ "codec": "h264", "overlays": overlays }).to_string();
        node.json(Method::PUT, &format!("/api/v1/presets/{name}"), &preset)
            .await;
        let path = format!("/videos/{video}/proxies");
        let proxy = node.post_value(&path, json!({ "preset": name })).await;
        assert_eq!(proxy["warnings"][0], expected);
    }
}

#[tokio::test]
async fn a_trim_removes_the_cut_words_from_the_name_of_a_subclip_item_or_link() {
    let (node, video, _) = Box::pin(subtitled()).await;
    let trim = async |path: &str, in_frame: u64| {
        let body = json!({ "in_frame": in_frame }).to_string();
        let answer = node.json(Method::PATCH, path, &body).await;
        assert_eq!(answer.status, StatusCode::OK, "{:?}", answer.body);
        answer.json::<Value>()
    };

    for (name, in_frame, of_subclip, of_item) in [
        ("before inside", 10, "before inside", "before inside"),
        ("before inside", 100, "inside", "inside"),
        ("before ins…", 100, "inside", "inside"),
        ("before inside", 230, "INT", "INT.mov"),
        ("Best take", 100, "Best take", "Best take"),
    ] {
        let new = json!({ "in_frame": 0, "out_frame": 240, "name": name });
        let subclip = node
            .post_value(&format!("/videos/{video}/clips"), new)
            .await;
        let new = json!({ "name": "Selects", "items": [{ "clip": subclip["id"] }] });
        let stringout = node.post_value("/stringouts", new).await;

        let new = json!({ "items": [{ "clip": subclip["id"] }] });
        let link = node.post_value("/shares", new).await;
        let link = format!("/api/v1/shares/{}", link["id"].as_str().unwrap());

        let path = format!("/api/v1/clips/{}", subclip["id"].as_str().unwrap());
        assert_eq!(trim(&path, in_frame).await["name"], of_subclip);
        assert_eq!(node.get(&link).await.json::<Value>()["title"], of_subclip);
        let (id, item) = (
            stringout["id"].as_str().unwrap(),
            &stringout["items"][0]["id"],
        );
        let trimmed = trim(&format!("/api/v1/stringouts/{id}/items/{item}"), in_frame).await;
        assert_eq!(trimmed["items"][0]["source"]["name"], of_item);

        node.call(Method::DELETE, &path, &[], "").await;
        assert_eq!(node.get(&link).await.json::<Value>()["title"], "Review");
    }
}

#[tokio::test]
async fn exports_have_their_own_times_and_the_source_timecodes() {
    let (node, video, _) = Box::pin(subtitled()).await;
    let export = async |owner: &str, query: &str| {
        let path = format!("/api/v1/{owner}/transcript-export?{query}");
        node.get(&path).await
    };
    let whole = format!("videos/{video}");
    let srt = export(&whole, "").await;
    assert!(srt.utf8().contains("00:00:05,000 --> 00:00:07,000"));
    assert!(srt.header("content-disposition").contains("\"INT.en.srt\""));
    let french = export(&whole, "language=fr").await;
    french.check_problem(404, "transcript_not_found");
    assert!(
        french
            .json::<Problem>()
            .detail
            .ends_with("Available languages: en.")
    );
    export(&whole, "format=doc")
        .await
        .check_problem(400, "bad_query");
    let subtitles = node.get(&format!("/api/v1/{whole}/subtitles")).await;
    assert_eq!(words(subtitles.utf8()).len(), 4);

    let range = json!({ "in_frame": 120, "out_frame": 300, "name": "a\"/b" });
    let subclip = node.post_value(&format!("/{whole}/clips"), range).await;
    let subclip = format!("clips/{}", subclip["id"].as_str().unwrap());
    let vtt = export(&subclip, "format=vtt").await;
    assert_eq!(words(vtt.utf8()), ["inside", "crossing"]);
    assert!(vtt.utf8().contains("00:00:00.996 --> 00:00:02.996"));
    assert!(
        vtt.header("content-disposition")
            .contains("\"a__b.en.vtt\"")
    );
    assert!(
        export(&subclip, "format=txt")
            .await
            .utf8()
            .contains("01:00:05;00")
    );

    let silent = json!({ "in_frame": 600, "out_frame": 700 });
    let silent = node.post_value(&format!("/{whole}/clips"), silent).await;
    let silent = format!("clips/{}", silent["id"].as_str().unwrap());
    export(&silent, "")
        .await
        .check_problem(409, "nothing_to_export");

    let item = |start: u64| json!({ "video": video, "in_frame": start, "out_frame": start + 90 });
    let new = json!({ "name": "Selects", "items": [item(390), item(0)] });
    let stringout = node.post_value("/stringouts", new).await;
    let stringout = format!("stringouts/{}", stringout["id"].as_str().unwrap());
    let srt = export(&stringout, "").await;
    assert!(srt.utf8().contains("00:00:04,003 --> 00:00:05,003"));
    let text = export(&stringout, "format=txt").await;
    assert!(text.utf8().ends_with("01:00:04;00  before\n"));
    let subtitles = format!("/api/v1/{stringout}/subtitles");
    assert_eq!(
        words(node.get(&subtitles).await.utf8()),
        ["before", "later"]
    );
    // The items become gaps.
    node.call(Method::DELETE, &format!("/api/v1/{whole}"), &[], "")
        .await;
    assert!(words(node.get(&subtitles).await.utf8()).is_empty());
    export(&stringout, "")
        .await
        .check_problem(409, "nothing_to_export");
}

#[tokio::test]
async fn recognition_needs_a_valid_model_and_a_known_language() {
    let (node, video) = Node::studio().await;
    let setup = async |role: &str| -> SpeechSetup {
        node.by(role, "GET", "/api/v1/speech", "").await.json()
    };
    assert_eq!(setup("viewer").await.missing.len(), 2);
    let path = format!("/api/v1/videos/{video}/transcripts");
    assert_eq!(node.by("editor", "POST", &path, "{}").await.status, 409);

    let set_model = async |number, bytes: &[u8]| {
        let file = uploaded(&node, number, "tiny.ggml", bytes).await;
        let body = json!({ "file": file }).to_string();
        node.by("admin", "PUT", "/api/v1/speech/model", &body).await
    };
    set_model(2, b"not a model")
        .await
        .check_problem(422, "speech_model_invalid");
    let tiny = [
        0x6767_6d6c_u32,
        51_865,
        1500,
        384,
        6,
        4,
        448,
        384,
        6,
        4,
        80,
        1,
    ];
    let answer = set_model(3, tiny.map(u32::to_le_bytes).as_flattened()).await;
    let model = answer.json::<SpeechSetup>().model.unwrap();
    let hash = protocol::id::BlobHash::of(tiny.map(u32::to_le_bytes).as_flattened());
    assert_eq!(model.name, "tiny");
    assert_eq!(
        (model.blake3, model.is_lost),
        (Some(hash.to_string()), false)
    );

    let unknown = node
        .by("editor", "POST", &path, r#"{"language":"Elvish"}"#)
        .await;
    unknown.check_problem(422, "language_unknown");
    let queued: Transcript = node.by("editor", "POST", &path, "{}").await.json();
    assert!(queued.is_automatic && !queued.is_ready);
    let text = node
        .by("viewer", "GET", &format!("{path}/speech"), "")
        .await;
    text.check_problem(409, "transcript_not_ready");

    let rule = format!("/api/v1/projects/{}/speech-rule", test_project());
    for (role, status) in [("outsider", 404), ("viewer", 403), ("manager", 200)] {
        let answer = node
            .by(role, "PUT", &rule, r#"{"language":"German"}"#)
            .await;
        assert_eq!(answer.status, status, "{role}");
    }
    assert_eq!(
        setup("viewer").await.rules[0].language.as_deref(),
        Some("de")
    );
    assert!(setup("outsider").await.rules.is_empty());
    assert_eq!(node.by("manager", "DELETE", &rule, "").await.status, 204);
    assert!(setup("viewer").await.rules.is_empty());
}

#[tokio::test]
async fn tagging_or_rating_a_subtitle_file_does_not_report_success() {
    let node = Node::new().await;
    let (video, _) = fixture::probed(&node.catalog, 1, "INT.mov", ORIGINAL).await;
    let file = uploaded(&node, 2, "INT.srt", SRT.as_bytes()).await;

    for (path, body) in [
        (
            "/api/v1/labels",
            json!({ "videos": [video, file], "add_tags": ["night"] }),
        ),
        (
            "/api/v1/ratings",
            json!({ "videos": [video, file], "rating": 3 }),
        ),
    ] {
        let response: Value = node
            .json(Method::POST, path, &body.to_string())
            .await
            .json();
        assert_eq!(response, json!({ "skipped": [file] }));
    }

    let path = format!("/api/v1/videos/{file}");
    let rated = node.json(Method::PATCH, &path, r#"{"rating":3}"#).await;
    rated.check_problem(409, "wrong_state");
}
