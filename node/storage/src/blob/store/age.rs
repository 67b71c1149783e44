//! Tracks when blobs were added, so that the garbage collector leaves new ones alone.
//!
//! A blob is stored before the catalogue refers to it, so the sweep removes only old ones. The
//! file's timestamp isn't enough, because the file system's clock can differ from the node's, and
//! either can jump. So this process also measures the age with the monotonic clock.

use std::fs::{self, Permissions};
use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _};
use std::time::{Duration, SystemTime};

use protocol::id::BlobHash;
use tokio::time::Instant;

use super::{Error, Pin, Store};

impl Store {
    /// Time at which the blob was added or renewed, in whole seconds; `None` if it does not exist.
    ///
    /// This is the inode change time: adoption sets it, and neither reading nor a copied
    /// modification time changes it.
    pub fn entered_at(&self, hash: &BlobHash) -> Option<SystemTime> {
        let seconds = self.path(hash).metadata().ok()?.ctime();
        Some(SystemTime::UNIX_EPOCH + Duration::from_secs(u64::try_from(seconds).ok()?))
    }

    /// Pins a stored blob, and resets its age, so that the garbage collector keeps it for another
    /// grace period.
    ///
    /// # Errors
    /// The blob does not exist, or the disk fails.
    pub fn renew(&self, hash: &BlobHash) -> Result<Pin, Error> {
        let pin = self.pin(*hash);
        let _lock = self.lock();

        self.touch(hash)?;
        self.record_addition(hash);
        Ok(pin)
    }

    /// Whether this process added or renewed the blob less than `period` ago.
    pub(crate) fn was_added_within(&self, hash: &BlobHash, period: Duration) -> bool {
        self.additions
            .lock()
            .get(hash)
            .is_some_and(|at| at.elapsed() < period)
    }

    /// Frees the records of the additions that were at least `period` ago.
    pub(crate) fn forget_additions(&self, period: Duration) {
        self.additions.lock().retain(|_, at| at.elapsed() < period);
    }

    /// The caller must hold the store's lock.
    pub(super) fn record_addition(&self, hash: &BlobHash) {
        self.additions.lock().insert(*hash, Instant::now());
    }

    /// Updates the inode change time.
    pub(super) fn touch(&self, hash: &BlobHash) -> Result<(), Error> {
        let path = self.path(hash);
        fs::set_permissions(&path, Permissions::from_mode(0o444))
            .map_err(Error::io("cannot update the timestamp of", &path))
    }
}
