//! Regression tests for handlers that leaked data or applied only part of a request.

use catalog::access::users::{ChangeUser, UserCommand};
use serde_json::{Value, json};

use super::users::{secret, test_project, user};
use crate::tests::*;

impl Node {
    async fn exchange(&self, role: &str, method: &str, path: &str, body: Value) -> (u16, Value) {
        let body = if body.is_null() {
            String::new()
        } else {
            body.to_string()
        };
        let answer = self
            .by(role, method, &format!("/api/v1{path}"), &body)
            .await;
        (
            answer.status.as_u16(),
            serde_json::from_slice(&answer.body).unwrap_or_default(),
        )
    }

    async fn set_project(&self, role: &str, change: Value) -> u16 {
        self.exchange(
            role,
            "PATCH",
            &format!("/projects/{}", test_project()),
            change,
        )
        .await
        .0
    }
}

#[tokio::test]
async fn a_link_with_originals_is_of_no_use_to_an_editor_who_cannot_download_them() {
    let (node, video) = Node::studio().await;
    assert_eq!(
        node.set_project("manager", json!({ "editors_download_originals": false }))
            .await,
        200
    );
    let new = json!({ "items": [{ "video": video }], "download": ["original"] });
    let (_, link) = node.exchange("manager", "POST", "/shares", new).await;
    let path = format!("/shares/{}", link["id"].as_str().unwrap());
    assert_eq!(
        node.exchange("editor", "GET", &path, Value::Null).await.1["url"],
        ""
    );
    assert_eq!(
        node.exchange("editor", "PATCH", &path, json!({ "title": "Mine" }))
            .await
            .0,
        403
    );
    assert_eq!(
        node.exchange("editor", "DELETE", &path, Value::Null)
            .await
            .0,
        204
    );
}

#[tokio::test]
async fn a_project_without_an_enabled_manager_cannot_be_restricted() {
    let (node, _) = Node::studio().await;
    let project = format!("/projects/{}", test_project());
    let restrict = json!({ "is_sealed": true });
    let manager = format!("/people/{}", user("manager"));
    node.exchange("admin", "PATCH", &manager, json!({ "is_disabled": true }))
        .await;

    let (status, problem) = node
        .exchange("admin", "PATCH", &project, restrict.clone())
        .await;
    assert_eq!(status, 409);
    assert!(problem.to_string().contains("reelmesh projects member"));

    // An administrator who is a member manages the project, whatever their role.
    let member = format!("{project}/members/{}", user("admin"));
    node.exchange("admin", "PUT", &member, json!({ "level": "viewer" }))
        .await;
    assert_eq!(node.set_project("admin", restrict).await, 200);
}

#[tokio::test]
async fn a_restricted_project_keeps_its_last_manager_unless_their_account_is_disabled() {
    let (node, _) = Node::studio().await;
    let member = |role| format!("/projects/{}/members/{}", test_project(), user(role));
    let set = async |role, level: &str| {
        let (path, body) = (member(role), json!({ "level": level }));
        node.exchange("manager", "PUT", &path, body).await.0
    };
    let restrict = json!({ "is_sealed": true });
    assert_eq!(node.set_project("manager", restrict).await, 200);

    assert_eq!(set("manager", "editor").await, 409);
    let own = format!("/api/v1{}", member("manager"));
    let left = node.by("manager", "DELETE", &own, "").await;
    left.check_problem(409, "project_needs_manager");

    assert_eq!(set("editor", "manager").await, 200);
    assert_eq!(set("manager", "editor").await, 200);
    let account = format!("/people/{}", user("editor"));
    let disable = json!({ "is_disabled": true });
    let (status, _) = node.exchange("admin", "PATCH", &account, disable).await;
    assert_eq!(status, 200);
}

#[tokio::test]
async fn only_administrators_learn_how_many_projects_are_hidden_from_them() {
    let (node, _) = Node::studio().await;
    let hidden = async |role: &str| {
        node.exchange(role, "GET", "/hidden-projects", Value::Null)
            .await
    };
    assert_eq!(hidden("admin").await, (200, json!({ "count": 0 })));
    assert_eq!(
        node.set_project("admin", json!({ "is_sealed": true }))
            .await,
        200
    );
    assert_eq!(hidden("admin").await, (200, json!({ "count": 1 })));
    assert_eq!(hidden("editor").await.0, 403);
}

#[tokio::test]
async fn guests_see_no_email_address() {
    let (node, video) = Node::studio().await;
    let name = Some("eve@studio.example".to_owned());
    node.users(UserCommand::ChangeUser(ChangeUser {
        user: user("editor"),
        name,
        ..Default::default()
    }))
    .await;
    let comment = json!({ "in_frame": 0, "text": "Ask @eve@studio.example", "shared": true });
    node.exchange(
        "editor",
        "POST",
        &format!("/videos/{video}/markers"),
        comment,
    )
    .await;
    let approval = json!({ "decision": "approved" });
    assert_eq!(
        node.exchange(
            "editor",
            "PUT",
            &format!("/videos/{video}/verdicts"),
            approval
        )
        .await
        .0,
        200
    );
    let (_, link) = node
        .exchange(
            "editor",
            "POST",
            "/shares",
            json!({ "items": [{ "video": video }] }),
        )
        .await;
    let (_, link) = link["url"].as_str().unwrap().split_once("/r/").unwrap();
    let seen = node.get(&format!("/r/{link}/review")).await;
    let seen = String::from_utf8_lossy(&seen.body);
    assert!(
        seen.contains("Ask @eve") && !seen.contains("studio.example"),
        "{seen}"
    );
}

#[tokio::test]
async fn a_download_in_ranges_has_one_entry_and_total_counts_only_visible_entries() {
    let (node, video) = Node::studio().await;
    let token = format!("Bearer {}", secret("editor"));
    for range in ["bytes=-10", "bytes=5-"] {
        let headers = [("authorization", token.as_str()), ("range", range)];
        let answer = node
            .get_with(&format!("/api/v1/videos/{video}/original"), &headers)
            .await;
        assert_eq!(answer.status, StatusCode::PARTIAL_CONTENT);
    }
    let (_, log) = node.exchange("manager", "GET", "/trail", Value::Null).await;
    assert_eq!(log["total"], 1);
    assert_eq!(
        log["items"][0]["text"],
        "editor downloaded the original of Reel é.mov"
    );
    assert_eq!(
        node.exchange("viewer", "GET", "/trail", Value::Null)
            .await
            .1["total"],
        0
    );
}

#[tokio::test]
async fn a_closed_project_can_be_reopened_and_hides_no_rule_for_all_projects() {
    let (node, _) = Node::studio().await;
    assert_eq!(
        node.set_project("manager", json!({ "is_closed": true }))
            .await,
        200
    );
    assert_eq!(
        node.exchange("admin", "POST", "/rules", json!({ "name": "All" }))
            .await
            .0,
        201
    );
    assert_eq!(
        node.exchange("admin", "GET", "/rules", Value::Null).await.1["total"],
        1
    );
    let (_, log) = node.exchange("admin", "GET", "/trail", Value::Null).await;
    assert_eq!(log["items"][0]["text"], "admin created the proxy rule All");
    assert_eq!(
        node.set_project("manager", json!({ "is_closed": false }))
            .await,
        200
    );
    assert_eq!(
        node.set_project("admin", json!({ "is_sealed": true }))
            .await,
        200
    );
    assert_eq!(
        node.set_project("admin", json!({ "is_sealed": false }))
            .await,
        404
    );
}

#[tokio::test]
async fn a_deleted_comment_is_restored_and_a_reply_is_shared_afterwards() {
    let (node, video) = Node::studio().await;
    let new = json!({ "in_frame": 0, "text": "Too dark" });
    let (_, comment) = node
        .exchange("reviewer", "POST", &format!("/videos/{video}/markers"), new)
        .await;
    let id = comment["id"].as_str().unwrap();
    let (_, thread) = node
        .exchange(
            "editor",
            "POST",
            &format!("/markers/{id}/comments"),
            json!({ "text": "Fixed" }),
        )
        .await;
    let reply = format!(
        "/comments/{}",
        thread["comments"][0]["id"].as_str().unwrap()
    );
    assert_eq!(
        node.exchange("manager", "PATCH", &reply, json!({ "text": "Not fixed" }))
            .await
            .0,
        403
    );
    assert_eq!(
        node.exchange("editor", "PATCH", &reply, json!({ "shared": true }))
            .await
            .0,
        200
    );
    assert_eq!(
        node.exchange("manager", "DELETE", &format!("/markers/{id}"), Value::Null)
            .await
            .0,
        204
    );
    assert_eq!(
        node.exchange("viewer", "GET", "/trash/comments", Value::Null)
            .await
            .1["total"],
        0
    );
    let (status, thread) = node
        .exchange(
            "reviewer",
            "POST",
            &format!("/trash/comments/{id}/restore"),
            Value::Null,
        )
        .await;
    assert_eq!(
        (status, &thread["comments"][0]["shared"]),
        (200, &json!(true))
    );

    assert_eq!(
        node.exchange("editor", "DELETE", &reply, Value::Null)
            .await
            .0,
        204
    );
    let restore = format!("/trash{reply}/restore");
    let (status, restored) = node.exchange("editor", "POST", &restore, Value::Null).await;
    assert_eq!((status, restored), (200, thread));
}

#[tokio::test]
async fn editors_restore_a_subclip_and_only_managers_purge_it() {
    let (node, video) = Node::studio().await;
    let new = json!({ "name": "Intro", "in_frame": 1, "out_frame": 9 });
    let (_, subclip) = node
        .exchange("editor", "POST", &format!("/videos/{video}/clips"), new)
        .await;
    let path = format!("/clips/{}", subclip["id"].as_str().unwrap());
    let (trashed, restore) = (format!("/trash{path}"), format!("/trash{path}/restore"));
    for (role, method, path, status) in [
        ("editor", "DELETE", &path, 204),
        ("reviewer", "POST", &restore, 404),
        ("editor", "POST", &restore, 200),
        ("editor", "DELETE", &path, 204),
        ("editor", "DELETE", &trashed, 403),
        ("manager", "DELETE", &trashed, 204),
        ("editor", "POST", &restore, 404),
    ] {
        let (got, _) = node.exchange(role, method, path, Value::Null).await;
        assert_eq!(got, status, "{role}: {method} {path}");
    }
}
