//! Tests listing and resuming deletions.

use catalog::Command;
use catalog::access::caller::Caller;
use catalog::access::users::{ChangeProject, UserCommand};
use catalog::deletion::{DeletionCommand, Doubt};
use protocol::cluster::alert::Alert;
use protocol::http::Page;
use protocol::http::storage::deletions::Deletions;

use crate::tests::Node;
use crate::tests::access::users::test_project;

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
        is_sealed: Some(true),
        ..ChangeProject::default()
    }))
    .await;

    assert_eq!(list(&node).await.on_nodes.items[0].name, None);
}
