//! Tests retried requests, and generates the clients' lists of the requests that they don't retry.

use protocol::id::CommentId;
use serde_json::{Value, json};

use super::declarations::filled;
use super::*;
use crate::route::Idempotency;
use crate::routes;

const HEADING: &str =
    "Generated from the route declarations by `REELMESH_BLESS=1 make test ONLY=node-api`.";

/// The requests that clients don't retry, such as `POST /people/*/invitation`.
fn once_only() -> Vec<String> {
    let mut requests = Vec::new();
    for route in routes::all() {
        let path = filled(&route.path, "*");
        let Some(path) = path.strip_prefix("/api/v1") else {
            continue;
        };

        let is_once_only = match route.idempotency {
            Idempotency::Safe | Idempotency::Repeatable(_) | Idempotency::Keyed => false,
            Idempotency::Ignored(_) | Idempotency::Steps(_) => true,
        };
        if is_once_only && route.operation.is_some() {
            requests.push(format!("{} {path}", route.method));
        }
    }

    requests.sort();
    requests
}

#[test]
fn the_clients_lists_of_exceptions_are_fresh() {
    let requests = once_only();
    let array = |indent: &str| {
        let lines: Vec<String> = requests
            .iter()
            .map(|request| format!("{indent}{request:?},"))
            .collect();
        format!("ONCE_ONLY = [\n{}\n]", lines.join("\n"))
    };

    for (file, expected) in [
        (
            "node/cli/src/client/once_only.txt",
            format!("# {HEADING}\n{}\n", requests.join("\n")),
        ),
        (
            "web/src/api/onceOnly.ts",
            format!("// {HEADING}\n\nexport const {};\n", array("  ")),
        ),
        (
            "clients/python/src/reelmesh/once_only.py",
            format!("\"\"\"{HEADING}\"\"\"\n\n{}\n", array("    ")),
        ),
    ] {
        let path = format!("{}/../../{file}", env!("CARGO_MANIFEST_DIR"));
        let is_fresh = std::fs::read_to_string(&path).is_ok_and(|text| text == expected);
        if !is_fresh {
            assert!(
                std::env::var_os("REELMESH_BLESS").is_some(),
                "{file} is stale: run REELMESH_BLESS=1 make test ONLY=node-api"
            );
            std::fs::write(&path, expected).unwrap();
        }
    }
}

async fn post(node: &Node, path: &str, key: &str, body: &str) -> Answer {
    let key = format!("{path} {key}");
    let headers = [
        ("content-type", "application/json"),
        ("idempotency-key", key.as_str()),
    ];
    node.call(Method::POST, &format!("/api/v1{path}"), &headers, body)
        .await
}

#[tokio::test]
async fn a_retried_import_keeps_a_later_change() {
    const GRADE: &str = r#"<ColorCorrection id="sh010"><SatNode><Saturation>VALUE</Saturation></SatNode></ColorCorrection>"#;
    const SUBTITLES: &str = "1\n00:00:01,000 --> 00:00:02,000\nVALUE\n";

    let node = Node::new().await.with_spool();
    let (video, _) = fixture::probed(&node.catalog, 1, "sh010.mov", ORIGINAL).await;
    let state = |all: &Catalog| {
        let found = all.video(video).unwrap();
        (
            (*found.fields).clone(),
            found.grade(),
            all.attachments(video).cloned().collect::<Vec<_>>(),
            all.originals_after(None).count(),
        )
    };

    let subtitles = format!("/videos/{video}/transcripts/import");
    for (path, template, status) in [
        (
            "/fields/import",
            "Name,Status\nsh010.mov,VALUE\n",
            StatusCode::OK,
        ),
        ("/grades/import", GRADE, StatusCode::OK),
        (subtitles.as_str(), SUBTITLES, StatusCode::GONE),
    ] {
        let old = template.replace("VALUE", "2");
        let new = template.replace("VALUE", "3");

        // The second import finds nothing to change.
        for key in ["first", "second"] {
            let answer = post(&node, path, key, &old).await;
            assert!(answer.status.is_success(), "{path}: {:?}", answer.body);
        }
        assert_eq!(
            post(&node, path, "first", &old).await.status,
            StatusCode::OK
        );

        let imported = node.catalog.read(state);
        post(&node, path, "later", &new).await;
        let changed = node.catalog.read(state);
        assert_ne!(changed, imported, "{path}");

        for key in ["first", "second"] {
            let retry = post(&node, path, key, &old).await;
            assert_eq!(retry.status, status, "{path}");
            if status == StatusCode::OK {
                assert_eq!(retry.json::<Value>()["changed_videos"], 0, "{path}");
            }
            assert_eq!(node.catalog.read(state), changed, "{path} {key}");
        }
        post(&node, path, "first", &new)
            .await
            .check_problem(422, "idempotency_key_reused");
    }
}

#[tokio::test]
async fn a_retried_import_does_not_bring_back_a_deleted_subclip() {
    let node = Node::new().await;
    let (video, _) = fixture::probed(&node.catalog, 1, "a.mov", ORIGINAL).await;
    let body =
        json!({ "cuts": [{ "video_id": video, "in_frame": 1, "out_frame": 5 }] }).to_string();
    let import = async || {
        let report: Value = post(&node, "/imports/clips", "key", &body).await.json();
        report["clips"][0].clone()
    };

    let first = import().await;
    assert_eq!(import().await["clip_id"], first["clip_id"]);

    let path = format!("/api/v1/clips/{}", first["clip_id"].as_str().unwrap());
    node.call(Method::DELETE, &path, &[], "").await;
    assert_eq!(import().await["outcome"], "failed");
    assert_eq!(node.catalog.read(|all| all.subclips().count()), 0);
}

#[tokio::test]
async fn a_retried_timeline_or_marker_import_does_not_bring_back_a_deleted_comment() {
    const AVID_MARKERS: &str = "Ana\t01:00:00;20\tV1\tred\tdark\t1\n";

    let node = Node::new().await;
    let (video, _) = node.ready().await;
    let comments = || -> Vec<CommentId> {
        node.catalog
            .read(|all| all.comments().map(|comment| comment.id).collect())
    };

    let marker = json!({ "in_frame": 15, "out_frame": 16, "colour": "green", "text": "good" });
    let cut = json!({ "video_id": video, "in_frame": 10, "out_frame": 40, "markers": [marker] });
    let cuts = json!({ "cuts": [cut] }).to_string();
    let import = format!("/videos/{video}/markers/import");
    for (path, file) in [
        ("/imports/clips", cuts.as_str()),
        (import.as_str(), AVID_MARKERS),
    ] {
        // The second import finds nothing to add.
        for key in ["first", "second"] {
            let answer = post(&node, path, key, file).await;
            assert_eq!(comments().len(), 1, "{path}: {:?}", answer.body);
        }

        let comment = format!("/api/v1/markers/{}", comments()[0]);
        node.call(Method::DELETE, &comment, &[], "").await;

        for key in ["first", "second"] {
            assert_eq!(post(&node, path, key, file).await.status, StatusCode::OK);
            assert!(comments().is_empty(), "{path} {key}");
        }
    }
}

#[tokio::test]
async fn retries_of_archiving_and_cancelling_do_not_undo_each_other() {
    let node = Node::new().await;
    let (video, _) = fixture::probed(&node.catalog, 1, "a.mov", ORIGINAL).await;
    storage::policies::mount(&node).await;

    for (action, key, expected, changed, remaining) in [
        ("archive", "first", 1, 1, 0),
        ("archive", "first", 1, 0, 0),
        ("cancel", "first", 0, 1, 0),
        ("archive", "first", 0, 0, 1),
        ("archive", "second", 1, 1, 0),
        ("cancel", "first", 1, 0, 1),
    ] {
        let mut body = json!({ "selection": { "videos": [video] } });
        if action == "archive" {
            body["archive"] = json!("nas");
        }
        let path = format!("/originals/{action}");
        let answer = post(&node, &path, key, &body.to_string()).await;
        assert_eq!(answer.status, StatusCode::OK, "{:?}", answer.body);

        let report: Value = answer.json();
        assert_eq!(report["changed"]["files"], changed, "{action} {key}");
        assert_eq!(report["remaining"]["files"], remaining, "{action} {key}");

        let copies = node
            .catalog
            .read(|all| all.video(video).unwrap().archive_copies().count());
        assert_eq!(copies, expected, "{action} {key}");
    }
}
