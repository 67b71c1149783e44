//! When each original last matched its hash: the modification time of an empty file.
//!
//! The original's own timestamps can't hold it, because changing them would reset its age.
//! Originals that are verified together have hard links to one such file, because creating a file
//! is a large part of the cost of a small original.

use std::fs::{self, File};
use std::io;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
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

    /// Records that all of `hashes` have just matched.
    pub(super) fn record_verified<'a>(&self, hashes: impl IntoIterator<Item = &'a BlobHash>) {
        let mut first: Option<PathBuf> = None;
        for hash in hashes {
            let path = self.verified_path(hash);
            let is_linked = first
                .as_ref()
                .is_some_and(|first| in_folder(&path, || fs::hard_link(first, &path)).is_ok());
            if is_linked {
                continue;
            }

            match touch(&path) {
                Ok(()) => first = first.or(Some(path)),
                Err(error) => {
                    debug!(blob = %hash, %error, "cannot record the time of a verification");
                }
            }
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

/// Sets the time of `path` to now, without changing that of the originals that shared its file.
fn touch(path: &Path) -> io::Result<()> {
    if path.metadata().is_ok_and(|file| file.nlink() > 1) {
        fs::remove_file(path)?;
    }
    in_folder(path, || File::create(path))?.set_modified(SystemTime::now())
}

/// Calls `create`, and calls it again after creating the folder of `path` if that is missing.
fn in_folder<T>(path: &Path, create: impl Fn() -> io::Result<T>) -> io::Result<T> {
    match create() {
        Err(error) if error.kind() == io::ErrorKind::NotFound => {
            fs::create_dir_all(path.parent().expect("it is in a subfolder"))?;
            create()
        }
        result => result,
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn verifying_one_original_of_a_batch_leaves_the_times_of_the_others() {
        let dir = tempfile::tempdir().unwrap();
        let store = Store::open(dir.path().join("blobs")).unwrap();
        let files = [b"one", b"two", b"six"].map(|bytes| (BlobHash::of(bytes), bytes.as_slice()));
        drop(store.add_all(&files).unwrap());
        let [first, second, third] = files.map(|(hash, _)| hash);
        for hash in [first, second, third] {
            let file = File::open(store.verified_path(&hash)).unwrap();
            file.set_modified(SystemTime::UNIX_EPOCH + Duration::from_secs(1))
                .unwrap();
        }
        let long_ago = Some(Timestamp::from_millis(1000));

        assert!(store.verify(&first).unwrap());
        store.forget_verified(&second);

        assert!(store.verified_at(&first) > long_ago);
        assert_eq!(store.verified_at(&second), None);
        assert_eq!(store.verified_at(&third), long_ago);
    }
}
