//! Waits until a full data disk has enough space for the catalogue again.

use std::fs::{self, File};
use std::io::{self, Read as _};
use std::path::Path;
use std::time::Duration;

use futures::future::BoxFuture;
use tracing::warn;

use crate::raft::blocking::blocking;

const POLL_EVERY: Duration = Duration::from_secs(2);

/// Space needed in addition to the next snapshot: a few of sled's segments. With less, the node
/// would stop again right after its restart.
const HEADROOM_BYTES: u64 = 32 << 20;

/// A file in the data folder that only occupies space, to be released when the disk is full.
pub const RESERVE_FILE: &str = "reserve";

/// Releases the reserve file, and returns once the catalogue in the data folder `dir` has room to
/// grow.
pub fn wait_for_space(dir: &Path) -> BoxFuture<'static, ()> {
    let dir = dir.to_owned();
    Box::pin(async move {
        loop {
            tokio::time::sleep(POLL_EVERY).await;
            let dir = dir.clone();
            let written = blocking(move || {
                release_reserve(&dir);
                try_write(&dir)
            });
            if written.await.is_ok() {
                return;
            }
        }
    })
}

/// Deletes the reserve file in the data folder `dir`, if there is one. Blocks.
pub fn release_reserve(dir: &Path) {
    match fs::remove_file(dir.join(RESERVE_FILE)) {
        Ok(()) => warn!("the data disk is full; released the reserve file"),
        Err(error) if error.kind() == io::ErrorKind::NotFound => {}
        Err(error) => warn!(%error, "cannot delete the reserve file"),
    }
}

/// The free bytes that the catalogue in the data folder `dir` needs. Blocks.
pub fn space_needed(dir: &Path) -> u64 {
    let snapshots = fs::read_dir(dir.join("snap")).into_iter().flatten();
    let sizes = snapshots.filter_map(|entry| Some(entry.ok()?.metadata().ok()?.len()));
    HEADROOM_BYTES + sizes.max().unwrap_or(0)
}

/// Writes and removes a test file. Unlike the free space of the file system, this also covers
/// quotas.
fn try_write(dir: &Path) -> io::Result<()> {
    let size_bytes = space_needed(dir);
    // Use bytes that a file system can't compress.
    let mut bytes = blake3::Hasher::new().finalize_xof().take(size_bytes);
    let path = dir.join("space.tmp");
    let mut file = File::create(&path)?;
    // Unlink it first, so that a crash leaves nothing behind.
    fs::remove_file(&path)?;
    io::copy(&mut bytes, &mut file)?;
    file.sync_data()
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;
    use std::sync::atomic::{AtomicBool, Ordering};

    use catalog::Command;
    use catalog::access::caller::Caller;
    use protocol::id::NodeId;
    use protocol::time::Timestamp;
    use tokio_util::sync::CancellationToken;

    use super::*;
    use crate::raft::error::DISK_FULL;
    use crate::raft::storage::disk::{Database, Disk, Durability, Record, open_database};
    use crate::raft::{Handle, NoPeers, Options, Service, open_here};

    /// A disk whose commits fail once the flag is set.
    struct Filling(Database, Arc<AtomicBool>);

    impl Disk for Filling {
        fn get_meta(&self, key: &[u8]) -> io::Result<Option<Vec<u8>>> {
            self.0.get_meta(key)
        }

        fn set_meta(&mut self, key: &[u8], value: &[u8]) -> io::Result<()> {
            self.0.set_meta(key, value)
        }

        fn remove_meta(&mut self, key: &[u8]) -> io::Result<()> {
            self.0.remove_meta(key)
        }

        fn set_entry(&mut self, index: u64, record: &[u8]) -> io::Result<()> {
            self.0.set_entry(index, record)
        }

        fn truncate(&mut self, from: u64) -> io::Result<()> {
            self.0.truncate(from)
        }

        fn entries_from(&self, index: u64) -> Box<dyn Iterator<Item = io::Result<Record>> + '_> {
            self.0.entries_from(index)
        }

        fn commit(&mut self) -> io::Result<()> {
            if self.1.load(Ordering::Relaxed) {
                return Err(io::ErrorKind::StorageFull.into());
            }
            self.0.commit()
        }

        fn tidy(&mut self, purged: Option<u64>, most: usize) -> io::Result<bool> {
            self.0.tidy(purged, most)
        }
    }

    async fn open(dir: &Path, is_full: &Arc<AtomicBool>) -> (Handle, Service) {
        let database = open_database(&dir.join("raft"), Durability::Process).unwrap();
        let disk = Box::new(Filling(database, Arc::clone(is_full)));
        let options = Options::new(dir, NodeId(1), Arc::new(Timestamp::default));
        open_here(options, disk, NoPeers).await.unwrap()
    }

    #[tokio::test(start_paused = true)]
    async fn a_full_disk_stops_writes_but_not_reads_until_there_is_space() {
        let dir = tempfile::tempdir().unwrap();
        let is_full = Arc::new(AtomicBool::new(false));
        let (catalog, service) = open(dir.path(), &is_full).await;
        let shutdown = CancellationToken::new();
        let running = tokio::spawn(service.run(shutdown.clone()));
        let announce = |id| {
            let node = Box::new(testkit::cluster::voter(NodeId(id)));
            catalog.propose(Caller::Node, Command::AnnounceNode { node })
        };
        announce(1).await.unwrap();
        let reserve = dir.path().join(RESERVE_FILE);
        fs::write(&reserve, b"").unwrap();

        // A folder in its place makes the test file fail too.
        let obstacle = dir.path().join("space.tmp");
        fs::create_dir(&obstacle).unwrap();
        is_full.store(true, Ordering::Relaxed);
        assert_eq!(announce(2).await.unwrap_err().to_string(), DISK_FULL);
        tokio::time::sleep(Duration::from_mins(1)).await;
        let mut restarts = catalog.restarts().unwrap();
        assert!(catalog.is_disk_full() && !catalog.is_leader());
        assert!(!running.is_finished() && !*restarts.borrow());
        assert_eq!(announce(3).await.unwrap_err().to_string(), DISK_FULL);
        assert!(catalog.read(|all| all.node(NodeId(1)).is_some()));

        fs::remove_dir(&obstacle).unwrap();
        is_full.store(false, Ordering::Relaxed);
        restarts.changed().await.unwrap();
        assert!(!reserve.exists());
        shutdown.cancel();
        running.await.unwrap().unwrap();
        let (reopened, _service) = open(dir.path(), &is_full).await;
        assert!(reopened.read(|all| all.node(NodeId(1)).is_some()));
    }
}
