//! When each original last matched its hash: the modification time of an empty file.
//!
//! The original's own timestamps can't hold it, because changing them would reset its age.

use std::fs::{self, File};
use std::path::PathBuf;
use std::time::SystemTime;

use protocol::chunk_hashes;
use protocol::id::BlobHash;
use protocol::time::Timestamp;
use tracing::debug;

use super::Store;

impl Store {
    /// When the whole blob last matched its hash on this node; `None` if that isn't known.
    pub fn verified_at(&self, hash: &BlobHash) -> Option<Timestamp> {
        let at = self.verified_path(hash).metadata().ok()?.modified().ok()?;
        let millis = at.duration_since(SystemTime::UNIX_EPOCH).ok()?.as_millis();
        Some(Timestamp::from_millis(i64::try_from(millis).ok()?))
    }

    pub(super) fn record_verified(&self, hash: &BlobHash) {
        let path = self.verified_path(hash);
        let touch = || {
            let file = File::create(&path).or_else(|_| {
                fs::create_dir_all(path.parent().expect("it is in a subfolder"))?;
                File::create(&path)
            });
            file?.set_modified(SystemTime::now())
        };
        if let Err(error) = touch() {
            debug!(blob = %hash, %error, "cannot record the time of a verification");
        }
    }

    pub(super) fn forget_verified(&self, hash: &BlobHash) {
        drop(fs::remove_file(self.verified_path(hash)));
    }

    fn verified_path(&self, hash: &BlobHash) -> PathBuf {
        let beside = self.root.with_file_name(chunk_hashes::FOLDER);
        super::path(&beside.join("verified"), hash)
    }
}
