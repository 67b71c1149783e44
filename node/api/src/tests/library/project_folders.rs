//! Tests of the routes for the folders of projects.

use protocol::id::ProjectId;
use serde_json::{Value, json};

use crate::tests::access::users::test_project;
use crate::tests::*;

#[tokio::test]
async fn folders_work_without_users() {
    let node = Node::new().await;
    let (video, _) = node.ready().await;
    let route = format!("/api/v1/projects/{}/folders", ProjectId::LIBRARY);

    node.json(Method::POST, &route, r#"{"path":"Shoot/Day 10"}"#)
        .await;
    let day: Value = node
        .json(Method::POST, &route, r#"{"path":"Shoot/Day 9"}"#)
        .await
        .json();
    let shoot = day["ancestors"][1].as_str().unwrap();
    let day = format!("{route}/{}", day["id"].as_str().unwrap());

    let body = json!({"videos": [video]}).to_string();
    let moved = node
        .json(Method::POST, &format!("{day}/videos"), &body)
        .await;
    assert_eq!(moved.status, StatusCode::NO_CONTENT);

    let tree: Value = node.get(&format!("{route}?recursive=true")).await.json();
    assert_eq!(tree["folder"]["name"], "Library");
    assert_eq!(tree["items"][0]["videos"], 1);
    assert_eq!(tree["items"][2]["path"], "Shoot/Day 10");

    let list = format!("/api/v1/videos?in_folder={shoot}");
    let below: Value = node.get(&list).await.json();
    let direct: Value = node.get(&format!("{list}&subfolders=false")).await.json();
    assert_eq!(below["items"][0]["folder_path"], "Shoot/Day 9");
    assert_eq!(direct["total"], 0);

    let renamed = node.json(Method::PATCH, &day, r#"{"name":"day 10"}"#).await;
    renamed.check_problem(409, "exists");
}

#[tokio::test]
async fn folders_have_the_permissions_of_their_project() {
    let (node, _) = Node::studio().await;
    let route = format!("/api/v1/projects/{}/folders", test_project());
    let created: Value = node
        .by("editor", "POST", &route, r#"{"path":"Night"}"#)
        .await
        .json();
    let id = created["id"].as_str().unwrap();
    let folder = format!("{route}/{id}");
    let elsewhere = format!(
        "/api/v1/projects/{}/folders?parent={id}",
        ProjectId::LIBRARY
    );

    for (role, method, path, status) in [
        ("outsider", "GET", &route, 404),
        ("outsider", "DELETE", &folder, 404),
        ("admin", "GET", &elsewhere, 404),
        ("viewer", "GET", &route, 200),
        ("reviewer", "DELETE", &folder, 403),
        ("editor", "DELETE", &folder, 204),
    ] {
        let answer = node.by(role, method, path, "").await;
        assert_eq!(answer.status.as_u16(), status, "{role}: {method} {path}");
    }
}
