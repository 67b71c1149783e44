//! Tests the store, the local view and the sync service on one node.

use std::fs;
use std::io;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use catalog::access::caller::Caller;
use catalog::library::video::Status;
use catalog::upload::offline::{File, Item, ItemId, PendingProxy};
use catalog::{Catalog, Command, Effect};
use futures::future::BoxFuture;
use protocol::id::NodeId;
use testkit::world::{blob, node, offline_file, video_id};
use tokio::time::sleep;
use tokio_util::sync::CancellationToken;

use super::{Error, Hooks, ITEMS_MAX, Pending, Service, folder};
use crate::raft::state_machine::Replica;
use crate::raft::{self, Handle};

fn item(number: u64) -> Item {
    Item::File(offline_file(number))
}

fn id(number: u64) -> ItemId {
    ItemId::File(video_id(number))
}

fn open(dir: &Path) -> Pending {
    let replica = Arc::new(Replica::new(Catalog::default(), 0));
    Pending::new(folder::load(dir).unwrap(), replica)
}

async fn put(pending: &Pending, item: Item) {
    assert!(pending.update(item.id(), |_| Some(item)).await.unwrap());
}

/// Node 1 of two, while it is disconnected.
async fn disconnected() -> Handle {
    let handle = Handle::in_memory(NodeId(1));
    for number in 1..=2 {
        let node = Box::new(node(number));
        let announce = Command::AnnounceNode { node };
        handle.propose(Caller::Node, announce).await.unwrap();
    }
    handle.simulate_outage(true);
    handle
}

fn status(handle: &Handle, number: u64) -> Option<Status> {
    handle.read(|catalog| catalog.video(video_id(number)).map(|video| video.status))
}

struct AllStored;

impl Hooks for AllStored {
    fn copy_is_stored<'a>(&'a self, _: &'a File) -> BoxFuture<'a, io::Result<bool>> {
        Box::pin(async { Ok(true) })
    }

    fn before_adopt<'a>(&'a self, _: &'a File) -> BoxFuture<'a, io::Result<()>> {
        Box::pin(async { Ok(()) })
    }

    fn before_adopt_proxy<'a>(&'a self, _: &'a PendingProxy) -> BoxFuture<'a, io::Result<()>> {
        Box::pin(async { Ok(()) })
    }

    fn synced<'a>(&'a self, _: &'a Item) -> BoxFuture<'a, ()> {
        Box::pin(async {})
    }
}

fn start_sync(handle: &Handle) {
    tokio::spawn(Service::new(handle, Arc::new(AllStored)).run(CancellationToken::new()));
}

#[tokio::test]
async fn records_and_the_outage_survive_a_restart() {
    let dir = tempfile::tempdir().unwrap();
    let pending = open(dir.path());
    put(&pending, item(1)).await;
    put(&pending, item(2)).await;
    pending.store_copy(item(3)).await.unwrap();
    pending.set_remote(NodeId(2), vec![item(4)]);
    pending.remove(id(2)).await.unwrap();
    let since = Some(offline_file(1).at);
    pending.set_disconnected_since(since);
    pending.save_disconnected_since().await.unwrap();

    let pending = open(dir.path());
    assert_eq!(pending.items(), [item(1), item(3)].map(Arc::new));
    assert_eq!([1, 3].map(|it| pending.is_own(id(it))), [true, false]);
    let held = [1, 2, 3, 4].map(|it| pending.holds_blob(&blob(it)));
    assert_eq!(held, [true, false, true, false]);
    assert_eq!(pending.disconnected_since(), since);
}

#[tokio::test]
async fn a_damaged_record_is_kept_and_protects_all_originals() {
    let dir = tempfile::tempdir().unwrap();
    put(&open(dir.path()), item(1)).await;
    let path = dir.path().join(format!("offline/{}.item", id(1)));
    fs::write(&path, "damaged").unwrap();
    put(&open(dir.path()), item(1)).await;

    let pending = open(dir.path());
    assert_eq!(pending.items().len(), 1);
    assert_eq!(pending.damaged().len(), 1);
    assert_eq!(fs::read(&pending.damaged()[0]).unwrap(), b"damaged");
    assert!(pending.holds_blob(&blob(9)));
}

#[tokio::test]
async fn a_full_store_rejects_only_new_items() {
    let handle = disconnected().await;
    let pending = handle.pending();
    for number in 0..ITEMS_MAX as u64 {
        put(pending, item(number)).await;
    }
    let added = pending.store_copy(item(ITEMS_MAX as u64)).await;
    assert!(matches!(added, Err(Error::Full)), "{added:?}");
    let mut changed = offline_file(0);
    changed.copies.push(NodeId(2));
    put(pending, Item::File(changed)).await;
}

#[tokio::test]
async fn an_item_cannot_change_during_its_sync() {
    let handle = disconnected().await;
    let pending = handle.pending();
    put(pending, item(1)).await;
    pending.begin_sync(id(1)).await.unwrap();
    assert!(matches!(pending.remove(id(1)).await, Err(Error::Syncing)));
    pending.end_sync(id(1), false).await.unwrap();
    pending.remove(id(1)).await.unwrap();
    assert!(pending.items().is_empty());
}

#[tokio::test]
async fn the_view_follows_the_items_and_announces_them() {
    let handle = disconnected().await;
    let view = handle.with_local_view();
    let (mut effects, version) = (view.effects(), view.view_version());
    let mut file = offline_file(1);
    file.blob = None;
    put(handle.pending(), Item::File(file)).await;
    assert_eq!(effects.try_recv(), Ok(Effect::VideoChanged(video_id(1))));
    assert!(view.view_version() > version);
    assert_eq!(status(&view, 1), Some(Status::Uploading));
    put(handle.pending(), item(1)).await;
    assert_eq!(status(&view, 1), Some(Status::Probing));
    assert_eq!(status(&handle, 1), None);
    handle.pending().remove(id(1)).await.unwrap();
    assert_eq!(status(&view, 1), None);
}

#[tokio::test]
async fn a_disconnected_node_rejects_edits() {
    let view = disconnected().await.with_local_view();
    let node = Box::new(node(3));
    let reply = view.propose(Caller::Node, Command::AnnounceNode { node });
    assert!(matches!(reply.await, Err(raft::Error::NotLeader { .. })));
}

#[tokio::test]
async fn a_connected_view_leaves_out_what_cannot_sync() {
    let handle = disconnected().await;
    let view = handle.with_local_view();
    let (mut unfinished, mut remote) = (offline_file(1), offline_file(2));
    unfinished.blob = None;
    remote.node = NodeId(2);
    put(handle.pending(), Item::File(unfinished)).await;
    handle
        .pending()
        .set_remote(NodeId(2), vec![Item::File(remote)]);
    let shown = || [1, 2].map(|number| status(&view, number).is_some());
    assert_eq!(shown(), [true, true]);
    handle.simulate_outage(false);
    assert_eq!(shown(), [false, true]);
    handle.set_offline([NodeId(2)].into());
    assert_eq!(shown(), [false, false]);
}

#[tokio::test]
async fn an_expensive_view_is_built_only_while_disconnected() {
    let handle = disconnected().await;
    let view = handle.with_local_view();
    for number in 0..11 {
        put(handle.pending(), item(number)).await;
    }
    let waiting = || view.read(|catalog| catalog.waiting_to_sync().count());
    assert_eq!(waiting(), 11);
    handle.simulate_outage(false);
    assert_eq!(waiting(), 0);
}

#[tokio::test(start_paused = true)]
async fn a_video_stays_visible_while_it_syncs() {
    let handle = disconnected().await;
    let view = handle.with_local_view();
    put(handle.pending(), item(1)).await;
    start_sync(&handle);
    sleep(Duration::from_mins(1)).await;
    assert_eq!(status(&handle, 1), None);
    handle.simulate_outage(false);
    for _ in 0..100 {
        assert_eq!(status(&view, 1), Some(Status::Probing));
        sleep(Duration::from_millis(50)).await;
    }
    assert_eq!(status(&handle, 1), Some(Status::Probing));
    assert!(handle.pending().items().is_empty());
}

#[tokio::test(start_paused = true)]
async fn a_copy_is_imported_once_its_receiver_is_offline() {
    let handle = disconnected().await;
    let mut file = offline_file(1);
    file.node = NodeId(2);
    handle.pending().store_copy(Item::File(file)).await.unwrap();
    handle.simulate_outage(false);
    start_sync(&handle);
    sleep(Duration::from_mins(1)).await;
    assert_eq!(status(&handle, 1), None);
    handle.set_offline([NodeId(2)].into());
    sleep(Duration::from_secs(5)).await;
    let copies = handle.read(|catalog| catalog.video(video_id(1)).unwrap().copies.clone());
    assert_eq!(copies, [NodeId(1)]);
}
