//! Tests the alerts about disk space, archives and other nodes, and who can see them.

use api_types::Page;
use api_types::library::video::Video;
use axum::Router;
use catalog::Command;
use catalog::access::caller::Caller;
use catalog::cluster::node::Role;
use protocol::cluster::alert::{Alert, Condition};
use protocol::cluster::node_status::{
    ArchiveReport, Capacity, NodeProblem, ProblemKind, StatusReport,
};
use protocol::id::NodeId;
use tokio::sync::watch;

use crate::tests::Node;

const GB: u64 = 1_000_000_000;

/// Adds a second voter that sends `report`, and returns the summaries of the alerts about `subject`.
async fn alerts(node: &mut Node, report: StatusReport, subject: &str) -> Vec<String> {
    alerts_with(node, Role::Voter, report, subject).await
}

async fn alerts_with(
    node: &mut Node,
    role: Role,
    report: StatusReport,
    subject: &str,
) -> Vec<String> {
    let other = catalog::cluster::node::Node {
        name: "beta".to_owned(),
        role,
        version: node
            .catalog
            .read(|it| it.node(NodeId(1)).unwrap().version.clone()),
        ..testkit::cluster::voter(NodeId(2))
    };
    let announce = Command::AnnounceNode {
        node: Box::new(other),
    };
    node.catalog.propose(Caller::Node, announce).await.unwrap();
    node.api.live.vitals = watch::channel(std::sync::Arc::new([(NodeId(2), report)].into())).1;
    node.router = crate::server::router(node.api.clone(), Router::new(), Router::new(), true);
    let page: Page<Alert> = node.get("/api/v1/alerts").await.json();
    let about = page.items.into_iter().filter(|it| it.subject == subject);
    about.map(|it| it.summary).collect()
}

fn disk(free_gb: u64, total_gb: u64) -> StatusReport {
    StatusReport {
        disk_free_bytes: free_gb * GB,
        disk_total_bytes: total_gb * GB,
        disk_reserve_bytes: GB,
        ..StatusReport::empty(NodeId(2), node_base::runtime::now())
    }
}

/// A large disk with a capacity of 9 MB.
fn limited(used_bytes: u64) -> StatusReport {
    let mut report = disk(200, 252);
    report.limit_to(Capacity {
        size_bytes: 9_000_000,
        used_bytes,
    });
    report
}

#[tokio::test]
async fn a_filling_disk_raises_one_alert_at_a_time() {
    let mut node = Node::new().await;
    for (mut report, expected) in [
        (disk(42, 252), None),
        (disk(3000, 100_000), None),
        (
            disk(1500, 100_000),
            Some("low on disk space, with 1.5 TB left"),
        ),
        (disk(10, 252), Some("only 9.0 GB")),
        (disk(1, 8), Some("refuses uploads")),
        (limited(2_500_000), None),
        (limited(8_700_000), Some("only 300.0 kB")),
        (limited(9_000_000), Some("refuses uploads")),
    ] {
        report.at = node_base::runtime::now();
        let found = alerts(&mut node, report, "beta").await;
        assert_eq!(found.len(), usize::from(expected.is_some()), "{found:?}");
        assert!(
            expected.is_none_or(|text| found[0].contains(text)),
            "{found:?}"
        );
    }
}

#[tokio::test]
async fn the_problems_of_another_node_are_alerts_with_their_causes() {
    let mut node = Node::new().await;
    let problem = |kind, name: &str, text: &str| NodeProblem {
        kind,
        name: name.to_owned(),
        text: text.to_owned(),
    };
    let report = StatusReport {
        problems: vec![
            problem(ProblemKind::Uploads, "data folder", "cannot write to /a"),
            problem(ProblemKind::Task, "scrub", "cannot read /b"),
            problem(ProblemKind::Task, "trash", "timed out"),
        ],
        ..disk(42, 252)
    };

    assert_eq!(
        alerts_with(&mut node, Role::Worker, report, "beta").await,
        [
            "Node beta cannot use its data folder: cannot write to /a.",
            "A background task keeps failing on node beta: scrub: cannot read /b; trash: timed out.",
        ]
    );
}

#[tokio::test]
async fn a_worker_with_a_full_disk_raises_an_alert() {
    let mut node = Node::new().await;
    let found = alerts_with(&mut node, Role::Worker, disk(10, 252), "beta").await;
    assert!(found.is_empty(), "{found:?}");
    let found = alerts_with(&mut node, Role::Worker, disk(1, 252), "beta").await;
    assert_eq!(found.len(), 1, "{found:?}");
    assert!(found[0].starts_with("Worker beta has only"), "{found:?}");
}

#[tokio::test]
async fn a_copy_says_that_it_is_waiting_for_space() {
    let mut node = Node::new().await;
    let (video, _) = node.ready().await;
    assert!(alerts(&mut node, disk(42, 252), "copies").await.is_empty());
    let found = alerts(&mut node, disk(1, 252), "copies").await;
    assert_eq!(found, ["10 B of copies are waiting for disk space."]);
    let video: Video = node.get(&format!("/api/v1/videos/{video}")).await.json();
    let detail = video.original.unwrap().detail;
    assert!(
        detail.ends_with("waiting for disk space on beta."),
        "{detail}"
    );
}

#[tokio::test]
async fn the_certificate_and_the_archive_of_another_node_raise_alerts() {
    let mut node = Node::new().await;
    let mut report = disk(42, 252);
    report.conditions.push(Condition {
        name: "ReelmeshCertificateExpires".to_owned(),
        ..Condition::default()
    });
    report.archives.push(ArchiveReport {
        name: "nas".to_owned(),
        problem: Some("it is not mounted".to_owned()),
        is_blocked: true,
        ..ArchiveReport::default()
    });
    let found = alerts(&mut node, report.clone(), "beta").await;
    assert!(found[0].starts_with("The TLS certificate on beta expires"));
    let found = alerts(&mut node, report, "nas").await;
    assert_eq!(
        found,
        ["No online node can use the archive nas: it is not mounted."]
    );
}

#[tokio::test]
async fn only_administrators_get_alerts() {
    let (node, _) = Node::studio().await;
    let list = node.by("manager", "GET", "/api/v1/alerts", "").await;
    assert_eq!(list.status, 403);
    let project = crate::tests::access::users::test_project();
    let hook =
        serde_json::json!({ "url": "https://a.example", "alerts": true, "project": project });
    let create = node
        .by("manager", "POST", "/api/v1/webhooks", &hook.to_string())
        .await;
    assert_eq!(create.status, 403);
}

#[tokio::test]
async fn an_original_that_was_set_aside_raises_an_alert() {
    let node = Node::new().await;
    let found = node.data.path().join("found");
    std::fs::create_dir(&found).unwrap();
    std::fs::write(found.join("a.mov"), "a").unwrap();

    let stop = tokio_util::sync::CancellationToken::new();
    let (own, _) = watch::channel(Vec::new());
    tokio::spawn(crate::cluster::alerts::run(node.api.clone(), own, stop));

    for _ in 0..1000 {
        let page: Page<Alert> = node.get("/api/v1/alerts").await.json();
        let mut listed = page.items.iter();
        if let Some(alert) = listed.find(|alert| alert.name == "ReelmeshOriginalsFound") {
            assert!(alert.summary.ends_with("set aside: 1."), "{alert:?}");
            return;
        }
        tokio::time::sleep(std::time::Duration::from_millis(10)).await;
    }
    panic!("the alert was never raised");
}
