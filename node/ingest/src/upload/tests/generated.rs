//! Tests of files that the node generates.

use std::time::Duration;

use bytes::Bytes;
use futures::StreamExt as _;

use super::*;
use crate::upload::generated::GeneratedFile;

#[tokio::test]
async fn a_generated_file_is_completed_in_the_background_or_leaves_nothing() {
    for is_readable in [true, false] {
        let world = World::new();
        let node = world.start();
        let file = GeneratedFile {
            filename: "a.mp4".to_owned(),
            size_bytes: 3,
            owner: None,
        };
        let (sender, receiver) = tokio::sync::oneshot::channel();
        let bytes = futures::stream::once(receiver).map(|it| it.map_err(std::io::Error::other));
        let import =
            node.handle
                .import_generated(Caller::Node, file, bytes.boxed(), Duration::ZERO);
        let video = Box::pin(import).await.unwrap();
        let blob = || world.catalogue.read(|c| c.video(video).map(|it| it.blob));
        Service::new(node.handle.clone()).reconcile().await.unwrap();
        assert_eq!(blob(), Some(None));

        let mut changes = world.catalogue.changes();
        if is_readable {
            sender.send(Bytes::from_static(b"abc")).unwrap();
        } else {
            drop(sender);
        }
        while blob() == Some(None) {
            changes.changed().await.unwrap();
        }
        assert_eq!(blob(), is_readable.then(|| Some(BlobHash::of(b"abc"))));
        node.stop().await;
    }
}

#[tokio::test]
async fn a_file_that_an_earlier_process_was_generating_is_aborted() {
    let world = World::new();
    let node = world.start();
    let begin = Begin {
        metadata: Some("reelmesh-generated-by AAAA".to_owned()),
        ..begin("a.mp4", 3)
    };
    let opened = node.handle.begin(Caller::Node, begin).await.unwrap();
    Service::new(node.handle.clone()).reconcile().await.unwrap();
    assert!(
        world
            .catalogue
            .read(|c| c.video(opened.live.video()).is_none())
    );
    assert!(node.handle.open_uploads().is_empty());
    node.stop().await;
}
