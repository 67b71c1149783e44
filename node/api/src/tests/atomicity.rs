//! Tests that a request is applied completely or not at all, and only once.

use api_types::editing::stringout::Stringout;
use catalog::Command;
use catalog::access::caller::Caller;
use catalog::access::users::account_of;
use catalog::command::RenameVideo;
use catalog::editing::stringout::StringoutCommand;
use catalog::editing::stringout::edit::{Edit, NewItem};
use catalog::snapshot::Record;
use serde_json::{Value, json};
use testkit::commands;

use super::access::users::{test_project, user};
use super::*;

async fn stringout(node: &Node, items: Value) -> Stringout {
    let new = json!({ "name": "Selects", "items": items }).to_string();
    let created = node.json(Method::POST, "/api/v1/stringouts", &new).await;
    created.json()
}

#[tokio::test]
async fn a_large_addition_is_applied_once_or_not_at_all() {
    let node = Node::new().await;
    let (video, _) = fixture::probed(&node.catalog, 1, "a.mov", ORIGINAL).await;
    let id = stringout(&node, json!([])).await.id;
    let name = "x".repeat(190);
    let items = vec![json!({ "video": video, "name": name }); 1200];
    let body = json!({ "items": items }).to_string();
    let path = format!("/api/v1/stringouts/{id}/items");
    let keyed = [
        ("content-type", "application/json"),
        ("idempotency-key", "k"),
    ];
    for _ in 0..2 {
        let added = node.call(Method::POST, &path, &keyed, &body).await;
        assert_eq!(added.json::<Stringout>().item_count, 1200);
    }

    // The batches of a concurrent request, which was checked while the string-out was empty.
    let item = NewItem {
        video,
        name,
        frames: None,
        follows_newest: false,
        audio: None,
    };
    let (items, before) = (vec![item; 240], None);
    let batch = StringoutCommand::Edit(id, Edit::Add { items, before });
    let batches = vec![Command::Stringout(batch); 5];
    assert!(
        node.catalog
            .propose_all(Caller::Node, batches)
            .await
            .is_err()
    );
    node.catalog.read(|all| {
        assert_eq!(all.stringout(id).unwrap().items.len(), 1200);
        assert!(!all.records().any(|it| matches!(it, Record::Staged(..))));
    });
}

#[tokio::test]
async fn each_command_of_a_transaction_is_authorised_and_audited() {
    let (node, video) = Node::studio().await;
    let editor = Caller::Client(commands::actor(account_of(user("editor")), test_project()));
    let rename = |name: &str| {
        let filename = name.to_owned();
        Command::RenameVideo(RenameVideo { video, filename })
    };
    let state = |all: &Catalog| {
        (
            all.video(video).unwrap().filename.clone(),
            all.audit_log_len(),
        )
    };
    let before = node.catalog.read(state);
    let settings = node.catalog.read(|all| all.settings().clone());
    let forbidden = vec![rename("b.mov"), Command::SetSettings { settings }];
    assert!(node.catalog.propose_all(editor, forbidden).await.is_err());
    assert_eq!(node.catalog.read(state), before);
    let renames = vec![rename("b.mov"), rename("c.mov")];
    node.catalog.propose_all(editor, renames).await.unwrap();
    assert_eq!(node.catalog.read(state), ("c.mov".to_owned(), before.1 + 2));
}

#[tokio::test]
async fn an_edit_of_an_outdated_revision_is_refused() {
    let node = Node::new().await;
    let (video, _) = fixture::probed(&node.catalog, 1, "a.mov", ORIGINAL).await;
    let Stringout { id, revision, .. } = stringout(&node, json!([{ "video": video }])).await;
    let path = format!("/api/v1/stringouts/{id}/items/1?expected={revision}");
    let trimmed = node.json(Method::PATCH, &path, r#"{"in_frame":22}"#).await;
    assert_eq!(trimmed.status, StatusCode::OK);
    let undone = node.json(Method::PATCH, &path, r#"{"in_frame":0}"#).await;
    undone.check_problem(409, "changed_meanwhile");
    let start = |all: &Catalog| all.stringout(id).unwrap().items[0].frames.start;
    assert_eq!(node.catalog.read(start), 22);
}

#[tokio::test]
async fn expected_values_are_checked() {
    let node = Node::new().await;
    let (video, _) = fixture::probed(&node.catalog, 1, "a.mov", ORIGINAL).await;
    let range = r#"{"in_frame":5,"out_frame":10}"#;
    let path = format!("/api/v1/videos/{video}/clips");
    let subclip: Value = node.json(Method::POST, &path, range).await.json();
    let id = subclip["id"].as_str().unwrap();
    let path = format!("/api/v1/clips/{id}?expected=5-10");
    let trimmed = node.json(Method::PATCH, &path, r#"{"in_frame":7}"#).await;
    assert_eq!(trimmed.status, StatusCode::OK);
    let undone = node.json(Method::PATCH, &path, r#"{"in_frame":0}"#).await;
    undone.check_problem(409, "changed_meanwhile");
}

#[tokio::test]
async fn a_rating_reports_skipped_videos() {
    let (node, video) = Node::studio().await;
    let body = json!({ "videos": [video, VideoId::LEAST], "rating": 3 });
    let rated = node.succeed("editor", "POST", "/ratings", body).await;
    assert_eq!(rated, json!({ "skipped": [VideoId::LEAST] }));
    let rating = |all: &Catalog| all.video(video).unwrap().annotation.rating;
    assert_eq!(node.catalog.read(rating), 3);
}

#[tokio::test]
async fn requests_at_the_stated_limits_are_not_too_large() {
    let (node, video) = Node::studio().await;
    let stroke = json!({ "shape": "pen", "points": vec![[65_535, 65_535]; 40] });
    let text = "\u{1f3ac}".repeat(4000);
    let comment = json!({ "in_frame": 1, "text": text, "strokes": vec![stroke; 200] });
    let path = format!("/videos/{video}/markers");
    let created = node.succeed("editor", "POST", &path, comment).await;
    assert_eq!(created["strokes"].as_array().unwrap().len(), 200);

    let group = json!({ "name": "All", "members": vec![user("editor"); 2000] });
    node.succeed("admin", "POST", "/groups", group).await;
}

#[tokio::test]
async fn a_refused_permanent_deletion_changes_nothing() {
    let (node, video) = Node::studio().await;
    let path = format!("/api/v1/videos/{video}?permanently=true");
    let state = |all: &Catalog| (all.video(video).is_some(), all.audit_log_len());
    let before = node.catalog.read(state);
    let refused = node.by("editor", "DELETE", &path, "").await;
    assert_eq!(refused.status, StatusCode::FORBIDDEN);
    assert_eq!(node.catalog.read(state), before);
    let deleted = node.by("manager", "DELETE", &path, "").await;
    assert_eq!(deleted.status, StatusCode::NO_CONTENT);
    assert!(node.catalog.read(|all| all.original(video).is_none()));
}

#[tokio::test]
async fn a_refused_subtitle_import_stores_no_file() {
    let (node, video) = Node::studio().await;
    let node = node.with_spool();
    let project = format!("/projects/{}", test_project());
    node.succeed(
        "manager",
        "PATCH",
        &project,
        json!({ "editors_share": false }),
    )
    .await;
    node.succeed(
        "manager",
        "POST",
        "/shares",
        json!({ "items": [{ "video": video }] }),
    )
    .await;

    let state = |all: &Catalog| (all.originals_after(None).count(), all.audit_log_len());
    let before = node.catalog.read(state);
    let path = format!("/api/v1/videos/{video}/transcripts/import");
    let file = "1\n00:00:01,000 --> 00:00:02,000\nHello\n";
    let refused = node.by("editor", "POST", &path, file).await;
    assert_eq!(refused.status, StatusCode::FORBIDDEN);
    assert_eq!(node.catalog.read(state), before);

    let imported = node.by("manager", "POST", &path, file).await;
    assert_eq!(imported.status, StatusCode::CREATED);
}

#[tokio::test]
async fn a_repeated_restore_succeeds() {
    let node = Node::new().await;
    let (video, _) = fixture::probed(&node.catalog, 1, "a.mov", ORIGINAL).await;
    let video = format!("/api/v1/videos/{video}");
    let mut paths = vec![(video.clone(), format!("{video}/restore"))];
    for (list, trash, new) in [
        ("clips", "clips", r#"{"in_frame":1,"out_frame":3}"#),
        ("markers", "comments", r#"{"in_frame":1,"text":"x"}"#),
    ] {
        let created = node
            .json(Method::POST, &format!("{video}/{list}"), new)
            .await;
        let id = created.json::<Value>()["id"].as_str().unwrap().to_owned();
        let restore = format!("/api/v1/trash/{trash}/{id}/restore");
        paths.push((format!("/api/v1/{list}/{id}"), restore));
    }
    for (item, restore) in paths {
        node.call(Method::DELETE, &item, &[], "").await;
        for _ in 0..2 {
            let key = [("idempotency-key", item.as_str())];
            let restored = node.call(Method::POST, &restore, &key, "").await;
            assert_eq!(restored.status, StatusCode::OK, "{restore}");
        }
    }
}
