//! Tests listing and resuming deletions.

use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};

use api_types::Page;
use api_types::library::trash::TrashedVideo;
use api_types::storage::deletions::Deletions;
use axum::http::Method;
use catalog::Command;
use catalog::access::caller::Caller;
use catalog::access::users::{ChangeProject, SignIn, UserCommand};
use catalog::deletion::{DeletionCommand, Doubt};
use coordinator::raft;
use protocol::cluster::alert::Alert;
use protocol::id::{ClusterId, NodeId};
use protocol::time::{Span, Timestamp};
use serde_json::{Value, json};
use testkit::cluster::render_node;
use testkit::commands;
use uuid::Uuid;

use crate::tests::Node;
use crate::tests::access::users::{secret, test_project, user};

const RESUME: &str = "/api/v1/deletions/resume";
const HOUR_MS: i64 = 3_600_000;

async fn with_admin(catalog: raft::Handle) -> Node {
    let node = Node::with(tempfile::tempdir().unwrap(), catalog);
    node.users(commands::create_user(user("admin"), "admin", true))
        .await;
    node.users(UserCommand::SignIn(SignIn {
        credential: secret("admin").hash(),
        user: user("admin"),
        label: "test".to_owned(),
        valid_until: Timestamp::from_millis(i64::MAX / 2),
        ..Default::default()
    }))
    .await;
    node
}

async fn with_deleted_video() -> Node {
    let (node, video) = Node::studio().await;
    node.catalog
        .propose(Caller::Node, Command::DeleteVideo { video })
        .await
        .unwrap();
    node
}

async fn list(node: &Node) -> Deletions {
    node.by("admin", "GET", "/api/v1/deletions", "")
        .await
        .json()
}

#[tokio::test]
async fn a_hold_raises_an_alert_until_an_administrator_resumes() {
    let node = with_deleted_video().await;
    let hold = Command::Deletion(DeletionCommand::Hold(Doubt::Restored));
    node.catalog.propose(Caller::Node, hold).await.unwrap();

    let alerts: Page<Alert> = node.by("admin", "GET", "/api/v1/alerts", "").await.json();
    let summary = "Deletions are on hold: the catalogue was restored";
    assert!(
        alerts
            .items
            .iter()
            .any(|alert| alert.summary.starts_with(summary))
    );
    assert_eq!(list(&node).await.holds.len(), 1);

    for (role, action, status) in [
        ("admin", "purge", 409),
        ("manager", "resume", 403),
        ("admin", "resume", 204),
        ("admin", "purge", 204),
    ] {
        let path = format!("/api/v1/deletions/{action}");
        assert_eq!(
            node.by(role, "POST", &path, "{}").await.status.as_u16(),
            status
        );
    }
    assert!(list(&node).await.holds.is_empty());
}

#[tokio::test]
async fn the_files_of_a_restricted_project_are_listed_without_their_names() {
    let node = with_deleted_video().await;
    assert!(list(&node).await.on_nodes.items[0].name.is_some());

    node.users(UserCommand::ChangeProject(ChangeProject {
        project: test_project(),
        is_restricted: Some(true),
        ..ChangeProject::default()
    }))
    .await;

    assert_eq!(list(&node).await.on_nodes.items[0].name, None);
}

#[tokio::test]
async fn a_permanent_deletion_says_that_a_hold_keeps_the_file() {
    let held = r#"{"archives":[],"retained_archives":[],"is_held":true}"#;

    for (is_held, expected) in [(false, ""), (true, held)] {
        let (node, video) = Node::studio().await;
        if is_held {
            let hold = Command::Deletion(DeletionCommand::Hold(Doubt::Restored));
            node.catalog.propose(Caller::Node, hold).await.unwrap();
        }

        let path = format!("/api/v1/videos/{video}?permanently=true");
        let deleted = node.by("manager", "DELETE", &path, "").await;

        assert_eq!(deleted.status.as_u16(), 204);
        assert_eq!(deleted.header("reelmesh-kept"), expected);
    }
}

#[tokio::test]
async fn keeping_the_files_cancels_the_listed_deletions() {
    let node = with_deleted_video().await;

    for (body, total) in [("{}", 1), (r#"{"keep_files": true}"#, 0)] {
        let answer = node.by("admin", "POST", RESUME, body).await;
        assert_eq!(answer.status.as_u16(), 204);
        assert_eq!(list(&node).await.on_nodes.total, total);
    }
}

#[tokio::test]
async fn deletions_cannot_be_resumed_while_the_clock_has_jumped() {
    static NOW_MS: AtomicI64 = AtomicI64::new(0);
    let clock = || Timestamp::from_millis(NOW_MS.load(Ordering::Relaxed));
    // An in-memory catalogue follows every jump.
    let dir = tempfile::tempdir().unwrap();
    let options = raft::Options {
        cluster: Some(ClusterId::from_uuid(Uuid::from_u128(7 << 76))),
        ..raft::Options::new(dir.path().join("raft"), NodeId(1), Arc::new(clock))
    };
    let (catalog, _service) = raft::open(options, raft::NoPeers).await.unwrap();
    let member = commands::announce(render_node(NodeId(1)));
    catalog.propose(Caller::Node, member).await.unwrap();
    let node = with_admin(catalog).await;
    assert!(!list(&node).await.has_clock_jumped);

    NOW_MS.store(5 * 24 * HOUR_MS, Ordering::Relaxed);

    assert!(list(&node).await.has_clock_jumped);
    let answer = node.by("admin", "POST", RESUME, "{}").await;
    answer.check_problem(409, "clock_jumped");
}

#[tokio::test]
async fn a_lock_that_confirming_the_time_would_end_is_listed_first() {
    static NOW_MS: AtomicI64 = AtomicI64::new(0);
    let clock = || Timestamp::from_millis(NOW_MS.load(Ordering::Relaxed));
    let node = with_admin(raft::Handle::in_memory_at(NodeId(1), Arc::new(clock))).await;
    node.users(commands::create_project(test_project(), "Coast"))
        .await;
    node.users(UserCommand::ChangeProject(ChangeProject {
        project: test_project(),
        locked_until: Some(Timestamp::from_millis(HOUR_MS)),
        ..ChangeProject::default()
    }))
    .await;
    for at_ms in [0, 2 * HOUR_MS] {
        NOW_MS.store(at_ms, Ordering::Relaxed);
        let tick = Command::Deletion(DeletionCommand::Tick);
        node.catalog.propose(Caller::Node, tick).await.unwrap();
    }

    let preview = list(&node).await;
    assert_eq!(preview.unconfirmed_seconds, 7200);
    let lock = &preview.expiring_if_confirmed.items[0];
    assert_eq!(
        (lock.kind.as_str(), lock.name.as_deref()),
        ("lock", Some("Coast"))
    );

    for (body, total) in [("{}", 1), (r#"{"confirm_time": true}"#, 0)] {
        let answer = node.by("admin", "POST", RESUME, body).await;
        assert_eq!(answer.status.as_u16(), 204);
        assert_eq!(list(&node).await.expiring_if_confirmed.total, total);
    }
}

const fn day(number: i64) -> Timestamp {
    Timestamp::from_millis(number * 24 * HOUR_MS)
}

/// A node whose catalogue has jumped to day 365, and whose clock now shows `clock_day`.
async fn after_fast_clock(clock_day: i64) -> Node {
    let today = Arc::new(AtomicI64::new(0));
    let shared = Arc::clone(&today);
    let clock = move || day(shared.load(Ordering::Relaxed));
    let node = with_admin(raft::Handle::in_memory_at(NodeId(1), Arc::new(clock))).await;
    node.users(commands::create_project(test_project(), "Coast"))
        .await;

    for number in [0, 365, clock_day] {
        today.store(number, Ordering::Relaxed);
        let tick = Command::Deletion(DeletionCommand::Tick);
        node.catalog.propose(Caller::Node, tick).await.unwrap();
    }
    node
}

#[tokio::test]
async fn a_lock_has_its_duration_whatever_the_clocks_say() {
    let path = format!("/api/v1/projects/{}", test_project());
    let token = format!("Bearer {}", secret("admin"));

    // The node's clock is ahead, corrected, and behind.
    for (clock_day, client_day) in [(365, 0), (0, 0), (0, 365)] {
        let node = after_fast_clock(clock_day).await;
        let time = day(client_day).to_string();
        let headers = [
            ("content-type", "application/json"),
            ("authorization", token.as_str()),
            ("reelmesh-client-time", time.as_str()),
        ];
        let body = json!({ "locked_until": day(client_day + 90) });

        let shown: Value = node
            .call(Method::PATCH, &path, &headers, &body.to_string())
            .await
            .json();

        assert_eq!(shown["locked_until"], body["locked_until"]);
        let end = node
            .catalog
            .read(|all| all.end_of_lock(all.project(test_project())?));
        assert!((day(455)..day(456)).contains(&end.unwrap()), "{end:?}");
    }
}

#[tokio::test]
async fn a_lock_can_be_repeated_but_not_shortened_after_a_fast_clock() {
    let path = format!("/api/v1/projects/{}", test_project());
    let token = format!("Bearer {}", secret("admin"));
    let node = after_fast_clock(0).await;

    // The lead is rounded up by 50 s, and then by 10 s.
    for (seconds, days, status) in [(50, 90, 200_u16), (70, 90, 200), (70, 89, 409)] {
        let elapsed = Span::from_secs(seconds);
        let time = (day(0) + elapsed).to_string();
        let headers = [
            ("content-type", "application/json"),
            ("authorization", token.as_str()),
            ("reelmesh-client-time", time.as_str()),
        ];
        let body = json!({ "locked_until": day(days) + elapsed }).to_string();

        let answer = node.call(Method::PATCH, &path, &headers, &body).await;
        assert_eq!(answer.status, status);
    }
}

#[tokio::test]
async fn the_trash_shows_its_expiry_on_the_clock_of_the_client() {
    let (node, video) = Node::studio().await;
    let path = format!("/api/v1/videos/{video}");
    assert_eq!(node.by("admin", "DELETE", &path, "").await.status, 204);

    let client_now = node.catalog.now() - Span::from_secs(10 * 24 * 3600);
    let (token, time) = (
        format!("Bearer {}", secret("admin")),
        client_now.to_string(),
    );
    let accept = format!("application/json;client-time={}", client_now.as_millis());

    for clock in [
        ("reelmesh-client-time", time.as_str()),
        ("accept", accept.as_str()),
    ] {
        let headers = [("authorization", token.as_str()), clock];
        let trash: Page<TrashedVideo> = node
            .call(Method::GET, "/api/v1/trash", &headers, "")
            .await
            .json();

        let hours_left = trash.items[0]
            .kept_until
            .since(client_now)
            .as_millis()
            .div_ceil(3_600_000);
        assert_eq!(hours_left, 30 * 24, "{clock:?}");
        assert_eq!(trash.items[0].locked_until, None);
    }
}

#[tokio::test]
async fn the_trash_shows_a_deleted_folder_and_a_later_lock() {
    let (node, video) = Node::studio().await;
    let project = format!("/api/v1/projects/{}", test_project());
    let folders = format!("{project}/folders");
    let created: Value = node
        .by("admin", "POST", &folders, r#"{"path":"ep1/sh020"}"#)
        .await
        .json();
    let folder = format!("{folders}/{}", created["id"].as_str().unwrap());
    let moved = json!({ "videos": [video] }).to_string();
    node.by("admin", "POST", &format!("{folder}/videos"), &moved)
        .await;
    node.by("admin", "DELETE", &folder, "").await;
    let end = node.catalog.now() + Span::from_secs(90 * 24 * 3600);
    let lock = json!({ "locked_until": end }).to_string();
    node.by("admin", "PATCH", &project, &lock).await;

    let trash: Page<TrashedVideo> = node.by("admin", "GET", "/api/v1/trash", "").await.json();

    assert_eq!(trash.items[0].folder_path, "ep1/sh020");
    assert_eq!(trash.items[0].locked_until, Some(end));
}

#[tokio::test]
async fn a_lock_that_would_protect_nothing_is_refused() {
    let node = after_fast_clock(365).await;
    let path = format!("/api/v1/projects/{}", test_project());
    let body = json!({ "locked_until": day(90) }).to_string();

    let answer = node.by("admin", "PATCH", &path, &body).await;
    answer.check_problem(409, "date_in_past");

    let body = json!({ "locked_until": "1969-01-01T00:00:00Z" }).to_string();
    let answer = node.by("admin", "PATCH", &path, &body).await;
    assert_eq!(answer.status, 200, "a date that is certainly past");
}

#[tokio::test]
async fn links_and_tokens_work_after_a_fast_clock_is_corrected() {
    let node = after_fast_clock(0).await;
    assert_eq!(list(&node).await.unconfirmed_seconds, 0);

    let body =
        json!({ "title": "a", "project": test_project(), "expires_at": day(14), "limit_bytes": 1 });
    let link: Value = node
        .by("admin", "POST", "/api/v1/upload-links", &body.to_string())
        .await
        .json();
    assert_eq!(link["is_open"], true, "{link}");

    let body = json!({ "name": "z", "access": { "valid_until": day(30) } });
    node.by("admin", "POST", "/api/v1/api-tokens", &body.to_string())
        .await;
    let end = node
        .catalog
        .read(|all| all.named_token("z").ok()?.scope()?.valid_until);
    assert!((day(395)..day(396)).contains(&end.unwrap()), "{end:?}");
}
