//! Tests of backups: exporting the catalogue to a file, and starting a new cluster from it.

use catalog::access::caller::Caller;
use std::path::Path;
use std::sync::Arc;
use testkit::commands;

use coordinator::raft::{Backup, Handle, NoPeers, Options, open};
use protocol::id::{BlobHash, NodeId, UploadId, VideoId};
use protocol::time::Timestamp;
use tempfile::TempDir;

fn options(dir: &Path) -> Options {
    let clock = || Timestamp::from_millis(1_795_377_600_000);
    Options::new(dir, NodeId(1), Arc::new(clock))
}

/// Uploads a video to the node of `handle`.
async fn upload(handle: &Handle, number: u64) {
    let at = Timestamp::from_millis(1);
    let (upload, node) = (UploadId::derived(at, number, 0), handle.node());
    let open = commands::open_upload(
        upload,
        VideoId::derived(at, number, 1),
        format!("{number}.mov"),
        1,
        node,
    );
    handle.propose(Caller::Node, open).await.expect("new");
    let blob = BlobHash::of(&number.to_be_bytes());
    let complete = commands::complete_upload(upload, blob, node);
    handle.propose(Caller::Node, complete).await.expect("open");
}

fn names(handle: &Handle) -> Vec<String> {
    let name = |video: &Arc<catalog::library::video::Video>| video.filename.clone();
    handle.read(|catalog| catalog.videos_after(None).map(name).collect())
}

#[tokio::test]
async fn a_new_node_starts_from_a_backup() {
    let (old, new) = (TempDir::new().expect("one"), TempDir::new().expect("two"));
    let (handle, _service) = open(options(old.path()), NoPeers).await.expect("opens");
    for number in 1..=3 {
        upload(&handle, number).await;
    }
    let file = old.path().join("backup");
    let written = std::fs::File::create(&file).expect("writable");
    Backup::of(&handle).write(&written).expect("written");
    let before = *handle.changes().borrow();
    handle.shutdown().await;

    let backup = Backup::read(&file).expect("whole");
    backup.found(&options(new.path())).expect("empty");
    // Start the node twice, because the second start must also load the snapshot that was created
    // from the backup.
    for number in 4..=5 {
        let (handle, _service) = open(options(new.path()), NoPeers).await.expect("opens");
        assert!(handle.is_leader());
        upload(&handle, number).await;
        assert!(
            *handle.changes().borrow() > before,
            "log indexes are not reused"
        );
        handle.shutdown().await;
    }
    let (handle, _service) = open(options(new.path()), NoPeers).await.expect("opens");
    assert_eq!(
        names(&handle),
        ["1.mov", "2.mov", "3.mov", "4.mov", "5.mov"]
    );
    handle.snapshot().await.expect("written");
    handle.shutdown().await;
}

#[test]
fn a_truncated_or_changed_backup_is_refused() {
    let dir = TempDir::new().expect("a folder");
    let file = dir.path().join("backup");
    let handle = Handle::in_memory(NodeId(1));
    let written = std::fs::File::create(&file).expect("writable");
    Backup::of(&handle).write(&written).expect("written");
    let whole = std::fs::read(&file).expect("readable");
    assert!(Backup::read(&file).is_ok());
    for length in 0..whole.len() {
        std::fs::write(&file, &whole[..length]).expect("writable");
        assert!(Backup::read(&file).is_err(), "{length} bytes of it");
        let mut changed = whole.clone();
        changed[length] ^= 1;
        std::fs::write(&file, changed).expect("writable");
        assert!(Backup::read(&file).is_err(), "byte {length} changed");
    }
}

#[tokio::test]
async fn a_catalogue_that_is_read_in_batches_is_not_taken_for_damaged() {
    const VIDEOS: u64 = 7000;
    let dir = TempDir::new().expect("a folder");
    let handle = Handle::in_memory(NodeId(1));
    for number in 1..=VIDEOS {
        upload(&handle, number).await;
    }
    let file = dir.path().join("backup");
    let written = std::fs::File::create(&file).expect("writable");
    Backup::of(&handle).write(&written).expect("written");
    let size_bytes = file.metadata().expect("written").len();
    assert!(size_bytes > 1 << 20, "{size_bytes} bytes are read at once");

    let backup = Backup::read(&file).expect("whole");
    backup.found(&options(dir.path())).expect("empty");
    let (loaded, _service) = open(options(dir.path()), NoPeers).await.expect("opens");
    assert_eq!(names(&loaded), names(&handle));
    loaded.shutdown().await;
}
