//! Tests of uploads to a draining node.

use std::collections::BTreeMap;

use catalog::Command;
use catalog::access::caller::Caller;
use catalog::cluster::membership::{ClusterCommand, DrainNode};
use node_base::runtime::now;
use node_storage::blob::fixture::{announce, propose};
use protocol::cluster::node_status::StatusReport;
use protocol::id::UploadId;
use protocol::upload::FileKey;
use tokio::sync::watch;

use super::super::Error;
use super::*;

const OTHER: NodeId = NodeId(2);

fn report(node: NodeId) -> StatusReport {
    StatusReport {
        memory_total_bytes: 1 << 30,
        disk_total_bytes: 1 << 40,
        disk_free_bytes: 1 << 39,
        ..StatusReport::empty(node, now())
    }
}

/// Regression: a draining node kept accepting uploads, which blocked `nodes remove` until they were
/// copied.
#[tokio::test]
async fn a_draining_node_refuses_new_uploads_and_finishes_current_ones() {
    let world = World::new();
    let node = world.start();
    let (statuses, reports) = watch::channel(Arc::default());
    node.handle.watch_statuses(reports);
    let drain = |draining| {
        Command::Cluster(ClusterCommand::DrainNode(DrainNode {
            node: NodeId(1),
            draining,
        }))
    };
    for id in [NodeId(1), OTHER] {
        let command = announce(id, "127.0.0.1:1");
        propose(&world.catalogue, command).await;
    }
    let begin = |filename| Begin {
        filename,
        size_bytes: 5,
        ..Begin::default()
    };
    let under_way = node
        .handle
        .begin(Caller::Node, begin("before.mov"))
        .await
        .unwrap();
    propose(&world.catalogue, drain(true)).await;

    let alone = node
        .handle
        .begin(Caller::Node, begin("after.mov"))
        .await
        .unwrap_err();
    assert!(matches!(alone, Error::Draining { elsewhere: None }));
    statuses.send_replace(Arc::new(BTreeMap::from([(OTHER, report(OTHER))])));
    let refused = node
        .handle
        .begin(Caller::Node, begin("after.mov"))
        .await
        .unwrap_err();
    let sentence = refused.sentence();
    assert!(sentence.contains("upload to node \"n2\""), "{sentence}");
    // A QUIC client is redirected to the other node, unless that node redirected it here.
    let hash = ChunkHash::from_bytes([0; 32]);
    let by_key = |is_here| Begin {
        key: Some(FileKey::new("after.mov", 5, now(), &hash, &hash)),
        is_here,
        ..begin("after.mov")
    };
    let sent_on = node
        .handle
        .begin(Caller::Node, by_key(false))
        .await
        .unwrap_err();
    assert!(matches!(sent_on, Error::Elsewhere { node, .. } if node == "n2"));
    let refused = node
        .handle
        .begin(Caller::Node, by_key(true))
        .await
        .unwrap_err();
    assert!(matches!(refused, Error::Draining { .. }));

    let ticket = under_way.ticket.expect("it is to be written");
    let bytes =
        futures::stream::iter([Ok::<_, std::io::Error>(bytes::Bytes::from_static(b"bytes"))]);
    let live = under_way.live;
    writer::append(&live, &ticket, 0, bytes).await.unwrap();
    let hash = node.handle.finish(&live, None).await.unwrap();
    assert!(node.blobs.contains(&hash));
    let id: UploadId = live.upload();
    assert!(world.catalogue.read(|all| all.upload(id).is_none()));

    propose(&world.catalogue, drain(false)).await;
    node.handle
        .begin(Caller::Node, begin("after.mov"))
        .await
        .unwrap();
    node.stop().await;
}

#[tokio::test]
async fn a_removed_node_refuses_uploads_with_that_reason() {
    let world = World::new();
    let node = world.start();
    let removed = Some(coordinator::raft::Exclusion::Removed);
    world.catalogue.set_exclusion(removed);
    let begin = Begin {
        filename: "a.mov",
        size_bytes: 5,
        ..Begin::default()
    };
    let refused = node.handle.begin(Caller::Node, begin).await.unwrap_err();
    assert!(refused.sentence().contains("was removed from the cluster"));
}

#[test]
fn an_oversized_upload_names_the_setting() {
    let error = Error::TooLarge {
        size_bytes: 2,
        max_bytes: 1,
    };
    assert!(error.sentence().contains("`limits.upload_size`"));
}
