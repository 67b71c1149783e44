//! Tests of the safety of originals.

use std::sync::atomic::{AtomicI64, Ordering};

use api_types::Page;
use api_types::library::download::ArchiveSummary;
use api_types::library::original::OriginalFile;
use api_types::library::video::Video;
use catalog::Command;
use catalog::access::caller::Caller;
use catalog::cluster::membership::ClusterCommand;
use catalog::placement::MarkDamaged;
use protocol::id::{BlobHash, NodeId};
use protocol::safety::{SafetyState, SafetySummary};
use protocol::time::Timestamp;

use crate::server::local_client::Peer;
use crate::tests::*;

async fn propose(node: &Node, command: Command) {
    node.catalog.propose(Caller::Node, command).await.unwrap();
}

/// Adds a video named `a.mov` whose only copy is on node `n2`, which never reports.
async fn remote_video(node: &Node) -> VideoId {
    propose(node, blob::fixture::announce(NodeId(2), "")).await;
    let (video, commands) = blob::fixture::upload(9, BlobHash::of(b"remote"), 6, NodeId(2));
    for command in commands {
        propose(node, command).await;
    }
    video
}

#[tokio::test]
async fn copies_on_offline_nodes_are_not_counted() {
    let node = Node::new().await;
    node.ready().await;
    let id = remote_video(&node).await;
    let summary: SafetySummary = node.get("/api/v1/originals").await.json();
    assert_eq!(
        (summary.at_risk, summary.unreachable, summary.lost),
        (1, 1, 0)
    );
    let page: Page<Video> = node.get("/api/v1/videos?original=unreachable").await.json();
    assert_eq!((page.total, page.items[0].id), (1, id));
    assert!(page.items[0].copies[0].is_offline);
    let answer = node.get("/api/v1/videos?original=safe").await;
    answer.check_problem(400, "bad_query");
    let answer = node.get(&format!("/api/v1/videos/{id}/original")).await;
    answer.check_problem(503, "original_away");

    propose(&node, node.catalog.read(|catalog| catalog.deletion(id))).await;
    let page: Page<OriginalFile> = node.get("/api/v1/originals/files?only_on=n2").await.json();
    assert!(page.total == 1 && page.items[0].is_in_trash);
    let path = "/api/v1/originals/files?original=unsafe&limit=1";
    let first: Page<OriginalFile> = node.get(path).await.json();
    let path = format!("{path}&cursor={}", first.next_cursor.unwrap());
    let second: Page<OriginalFile> = node.get(&path).await.json();
    assert!(second.next_cursor.is_none() && second.items[0].id != first.items[0].id);
}

#[tokio::test]
async fn an_archive_names_the_originals_that_it_lacks() {
    let node = Node::new().await;
    let (here, _) = node.ready().await;
    let away = remote_video(&node).await;
    let headers = [("content-type", "application/x-www-form-urlencoded")];
    let archive = async |form: String| {
        node.call(Method::POST, "/api/v1/archive", &headers, &form)
            .await
    };
    let summary: ArchiveSummary = archive(format!("videos={here},{away}&summary=true"))
        .await
        .json();
    assert_eq!(
        (summary.files, summary.unavailable),
        (1, vec!["a.mov".to_owned()])
    );
    let zip = archive(format!("videos={here},{away}")).await;
    assert_eq!(zip.header("reelmesh-missing-files"), "1");
    let text = String::from_utf8_lossy(&zip.body);
    assert!(text.contains("MISSING FILES.txt") && text.contains("\"a.mov\" can't be downloaded"));
    archive(format!("videos={away}"))
        .await
        .check_problem(503, "original_away");
}

#[tokio::test]
async fn a_video_without_its_original_keeps_its_renditions() {
    let node = Node::new().await;
    let (id, generation) = node.ready().await;
    let mark = MarkDamaged {
        node: node.catalog.node(),
        blobs: vec![BlobHash::of(ORIGINAL)],
    };
    propose(&node, Command::Cluster(ClusterCommand::MarkDamaged(mark))).await;
    let path = format!("/api/v1/videos/{id}");
    let answer = node
        .json(Method::POST, &format!("{path}/render"), "{}")
        .await;
    answer.check_problem(404, "original_not_found");
    let video: Video = node.get(&path).await.json();
    assert_eq!(video.generation, Some(generation));
    assert_eq!(video.original.unwrap().state, SafetyState::Lost);
}

#[tokio::test]
async fn a_damaged_original_does_not_break_the_rest_of_an_archive() {
    let node = Node::new().await;
    let (damaged, _) = node.ready().await;
    node.api.blobs.report_damage(&BlobHash::of(ORIGINAL));
    let (intact, _) = fixture::probed(&node.catalog, 2, "b.mov", b"intact content").await;
    let spool = node.data.path().join("spooled");
    std::fs::write(&spool, b"intact content").unwrap();
    let hash = BlobHash::of(b"intact content");
    drop(node.api.blobs.adopt(&spool, &hash).unwrap());
    let headers = [("content-type", "application/x-www-form-urlencoded")];
    let form = format!("videos={damaged},{intact}");
    let zip = node
        .call(Method::POST, "/api/v1/archive", &headers, &form)
        .await;
    assert_eq!(zip.header("reelmesh-missing-files"), "1");
    let text = String::from_utf8_lossy(&zip.body);
    assert!(text.contains("intact content") && text.contains("is damaged"));
}

#[tokio::test]
async fn only_an_offline_node_can_be_removed_with_its_originals() {
    static NOW_MS: AtomicI64 = AtomicI64::new(0);
    let clock = || Timestamp::from_millis(NOW_MS.load(Ordering::Relaxed));
    let catalog = Handle::in_memory_at(NodeId(1), Arc::new(clock));
    let node = Node::with(tempfile::tempdir().unwrap(), catalog);
    let id = remote_video(&node).await;
    let remove = async |query: &str| {
        let request = Request::delete(format!("/api/v1/nodes/n2{query}"))
            .header(header::HOST, "localhost")
            .extension(Peer::Network("127.0.0.1:5000".parse().unwrap()));
        node.send(request.body(Body::empty()).unwrap()).await
    };
    remove("?lost=true")
        .await
        .check_problem(409, "node_not_lost");
    NOW_MS.store(60_000, Ordering::Relaxed);
    propose(&node, blob::fixture::announce(NodeId(1), "")).await;
    assert_eq!(remove("").await.status, StatusCode::CONFLICT);
    // The route's last step fails here, because an in-memory catalogue has no Raft membership.
    remove("?lost=true").await;
    let video: Video = node.get(&format!("/api/v1/videos/{id}")).await.json();
    assert_eq!(video.original.unwrap().state, SafetyState::Lost);
    let answer = node.get(&format!("/api/v1/videos/{id}/original")).await;
    answer.check_problem(503, "original_away");
}
