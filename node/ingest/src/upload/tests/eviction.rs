//! Tests of finished uploads that are only on disk.

use std::fs;

use protocol::time::Timestamp;

use super::World;
use crate::upload::{Handle, Service};

/// Waits until the server has released every finished upload, and evicts them.
async fn evict_all(handle: &Handle) {
    while !handle.loaded().is_empty() {
        handle.evict_finished().unwrap();
        tokio::task::yield_now().await;
    }
}

#[tokio::test]
async fn a_finished_upload_is_loaded_only_on_demand() {
    let world = World::new();
    let node = world.start();
    let (path, _) = world.file("a.mov", 10);
    let first = node.upload(&path).await.unwrap();

    let live = node.handle.loaded().pop().unwrap();
    let meta = live.meta();
    node.handle.evict_finished().unwrap();
    assert_eq!(node.handle.loaded().len(), 1, "it is in use");

    drop(live);
    evict_all(&node.handle).await;
    node.stop().await;

    let node = world.start();
    assert!(node.handle.loaded().is_empty());
    assert_eq!(node.handle.find(meta.upload).unwrap().meta(), meta);

    evict_all(&node.handle).await;
    let again = node.upload(&path).await.unwrap();
    assert!(again.was_there);
    assert_eq!(again.video, first.video);
    node.stop().await;
}

#[tokio::test]
async fn an_evicted_upload_expires_with_its_key() {
    let world = World::new();
    let node = world.start();
    node.upload(&world.file("old.mov", 10).0).await.unwrap();

    let old = node.handle.loaded().pop().unwrap();
    let upload = old.upload();
    let long_ago = Timestamp::from_millis(0);
    old.change_meta(|meta| meta.created_at = long_ago).unwrap();
    old.folder().touch(long_ago);
    drop(old);

    node.upload(&world.file("new.mov", 11).0).await.unwrap();
    evict_all(&node.handle).await;
    let service = Service::new(node.handle.clone());
    Box::pin(service.expire_evicted()).await.unwrap();

    assert!(node.handle.find(upload).is_err());
    assert!(node.handle.loaded().is_empty());
    let keys = world.dir.path().join("spool/finished/keys");
    assert_eq!(fs::read_dir(keys).unwrap().count(), 1);
    node.stop().await;
}
