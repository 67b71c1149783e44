//! Tests of the free-form fields of videos.

use api_types::Page;
use api_types::library::sequence::OpenedSequence;
use api_types::library::video::Video;
use serde_json::{Value, json};

use crate::tests::*;

#[tokio::test]
async fn fields_are_changed_and_found() {
    let node = Node::new().await;
    let (id, _) = fixture::open(&node.catalog, 1, "a.mov", 100).await;
    fixture::open(&node.catalog, 2, "b.mov", 100).await;
    let path = format!("/api/v1/videos/{id}/fields");
    let patch = |body: &'static str| node.json(Method::PATCH, &path, body);
    patch(r#"{"shot":"sh010","artist":"Ana"}"#).await;
    let video: Value = patch(r#"{"artist":null,"notes":"=1&2 <b>"}"#).await.json();
    let expected = json!({"shot": "sh010", "notes": "=1&2 <b>"});
    assert_eq!(video["fields"], expected);
    for bad in [
        r#"{" ":"a"}"#,
        r#"{"Shot":"a","shot":"b"}"#,
        r#"{"shot":"a\nb"}"#,
    ] {
        patch(bad).await.check_problem(422, "bad_field");
    }
    patch(r#"{"shot":7}"#).await.check_problem(422, "bad_body");

    for (query, total) in [
        ("q=sh01", 1),
        ("field=shot=sh01", 0),
        ("field=shot=SH010&limit=5&field=notes%3D%3D1%262+%3Cb%3E", 1),
        ("field=shot=sh010&field=artist=Ana", 0),
        ("field=shot=sh010&q=b.mov", 0),
    ] {
        let page: Page<Video> = node.get(&format!("/api/v1/videos?{query}")).await.json();
        assert_eq!(page.total, total, "{query}");
    }
    let bad = node.get("/api/v1/videos?field=shot").await;
    bad.check_problem(400, "bad_query");
}

#[tokio::test]
async fn opening_a_sequence_adds_fields() {
    let node = Node::new().await;
    let open = async |fields: Value| {
        let body = json!({"pattern": "sh010.####.exr", "folder": "/renders", "fields": fields});
        node.json(Method::POST, "/api/v1/sequences", &body.to_string())
            .await
    };
    let bad = open(json!({"a b": "c"})).await;
    bad.check_problem(422, "bad_field");
    let opened: OpenedSequence = open(json!({"shot": "sh010"})).await.json();
    assert!(opened.is_new);
    open(json!({"artist": "Ana"})).await;
    let path = format!("/api/v1/videos/{}", opened.video);
    let video: Value = node.get(&path).await.json();
    assert_eq!(video["fields"], json!({"shot": "sh010", "artist": "Ana"}));
    assert_eq!(video["kind"], "sequence");
    for (kind, total) in [("sequence", 1), ("video", 0)] {
        let page: Page<Video> = node
            .get(&format!("/api/v1/videos?kind={kind}"))
            .await
            .json();
        assert_eq!(page.total, total, "{kind}");
    }
}

#[tokio::test]
async fn headings_become_labels_that_only_the_project_sees() {
    let (node, id) = Node::studio().await;
    let table = "Name,Größe,Сцена,备注\nReel é,1,2,3\n";
    node.by("editor", "POST", "/api/v1/fields/import", table)
        .await;
    let rename = json!({"videos": [id], "fields": {}, "labels": {"grosse": "Shot size"}});
    node.succeed("editor", "PATCH", "/fields", rename).await;

    let path = format!("/videos/{id}/fields");
    let video = node
        .succeed("editor", "PATCH", &path, json!({"shot size": "wide"}))
        .await;
    assert_eq!(video["fields"]["grosse"], "wide");
    let found = node
        .column("viewer", "/videos?field=Shot+size=wide", "/id")
        .await;
    assert_eq!(found.len(), 1);

    let labels = node.column("viewer", "/fields?", "/label").await;
    for label in ["Shot size", "Сцена", "备注"] {
        assert!(labels.iter().any(|it| it == label), "{label}");
    }
    node.catalog.read(|all| {
        let no_projects = all.scope(Some(&std::collections::BTreeSet::new()));
        assert!(all.field_labels(&no_projects).is_empty());
    });
}

#[tokio::test]
async fn undo_restores_each_video_unless_the_field_has_changed_again() {
    let node = Node::new().await;
    let (one, _) = fixture::open(&node.catalog, 1, "a.mov", 100).await;
    let (other, _) = fixture::open(&node.catalog, 2, "b.mov", 100).await;
    let send = async |body: Value| {
        node.json(Method::PATCH, "/api/v1/fields?undo=true", &body.to_string())
            .await
    };
    let listed = async || node.get("/api/v1/fields").await.json::<Value>();
    send(json!({"videos": [one], "fields": {"Shoot location": "Pier", "take": "1"}})).await;
    let before = listed().await;

    let edit = json!({"videos": [one, other], "fields": {"shoot_location": null, "Take": "2"}});
    let edited: Value = send(edit).await.json();
    let later: Value = send(json!({"videos": [other], "fields": {"take": "3"}}))
        .await
        .json();
    let latest = listed().await;
    assert!(send(edited["undo"].clone()).await.status.is_client_error());
    assert_eq!(listed().await, latest);

    send(later["undo"].clone()).await;
    send(edited["undo"].clone()).await;
    assert_eq!(listed().await, before);
}

#[tokio::test]
async fn fields_are_imported_completely_or_not_at_all() {
    let (node, video) = Node::studio().await;
    let import = async |role: &str, query: &str, table: &str| {
        let path = format!("/api/v1/fields/import?{query}");
        node.by(role, "POST", &path, table).await
    };
    let fields = || {
        json!(
            node.catalog
                .read(|all| (*all.video(video).unwrap().fields).clone())
        )
    };
    let table = "Clip Name;Artist;Status\nreel é;Ana;wip\nother.mov;Ben;\n";
    let preview: Value = import("editor", "dry_run=true", table).await.json();
    assert_eq!(preview["rows"][0]["videos"][0]["video_id"], json!(video));
    assert_eq!(preview["rows"][1]["outcome"], "unmatched");
    let refused = import("reviewer", "", table).await;
    refused.check_problem(403, "forbidden");
    let long = format!(
        "Name,Artist,Notes\nReel é,Ana,\nReel é,,{}",
        "x".repeat(401)
    );
    let refused = import("editor", "", &long).await;
    refused.check_problem(422, "bad_field");
    let refused = import("editor", "", "a,b\n1,2").await;
    refused.check_problem(422, "bad_field_list");
    assert_eq!(fields(), json!({}));

    let columns = "columns=Artist&columns=Status%3Dstate";
    let result: Value = import("editor", columns, table).await.json();
    assert_eq!(result["changed_videos"], 1);
    assert_eq!(fields(), json!({"artist": "Ana", "state": "wip"}));
}

#[tokio::test]
async fn several_videos_are_changed_completely_or_not_at_all() {
    let node = Node::new().await;
    let (one, _) = fixture::open(&node.catalog, 1, "a.mov", 100).await;
    let (other, _) = fixture::open(&node.catalog, 2, "b.mov", 100).await;
    let change = async |videos: Value, fields: Value| {
        let body = json!({"videos": videos, "fields": fields}).to_string();
        node.json(Method::PATCH, "/api/v1/fields", &body).await
    };
    let listed = async || node.get("/api/v1/fields").await.json::<Value>()["items"].clone();
    change(json!([one]), json!({"shot": "SH10", "take": "1"})).await;
    change(json!([other]), json!({"shot": "sh9"})).await;
    change(json!([one, other]), json!({"artist": "Ana", "take": null})).await;
    let expected = json!([
        {"name": "artist", "values": ["Ana"]},
        {"name": "shot", "values": ["sh9", "SH10"]},
    ]);
    assert_eq!(listed().await, expected);
    let page: Page<Video> = node.get("/api/v1/videos?field=artist=ana").await.json();
    assert_eq!(page.total, 2);

    change(json!([other]), json!({"f0": "x", "take": "2"})).await;
    let before = listed().await;
    let many: Value = (0..30).map(|number| (format!("f{number}"), "y")).collect();
    let refused = change(json!([one, other]), many).await;
    refused.check_problem(422, "bad_field");
    assert_eq!(listed().await, before);
}

#[tokio::test]
async fn fields_of_several_videos_follow_roles() {
    let (node, video) = Node::studio().await;
    let body = json!({"videos": [video], "fields": {"shot": "sh010"}});
    let text = body.to_string();
    let refused = node.by("reviewer", "PATCH", "/api/v1/fields", &text).await;
    refused.check_problem(403, "forbidden");
    let hidden = node.succeed("outsider", "PATCH", "/fields", body.clone());
    assert_eq!(hidden.await["skipped"], json!([video]));
    assert!(node.column("viewer", "/fields?", "/name").await.is_empty());
    node.succeed("editor", "PATCH", "/fields", body).await;
    assert_eq!(node.column("viewer", "/fields?", "/name").await, ["shot"]);
    assert!(
        node.column("outsider", "/fields?", "/name")
            .await
            .is_empty()
    );
}
