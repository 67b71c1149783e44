//! Adds files to the store, durably.

use std::collections::BTreeSet;
use std::fs::{self, File, Permissions};
use std::io::Write as _;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};

use node_base::file_hash::hash_file;
use protocol::id::BlobHash;
use rustix::fs::Advice;
use rustix::io::Errno;
use tempfile::NamedTempFile;

use super::{Error, Pin, PinSet, Store, rename_new, sync_dir};
use crate::blob::frame_lists::is_frame_list;
use crate::blob::partial;

impl Store {
    /// Moves the file at `from`, whose verified hash is `hash`, into the store: makes it read-only,
    /// syncs it and renames it. `from` must be on the same file system.
    ///
    /// Idempotent: if the blob exists, it is verified, and `from` replaces it only if it is
    /// damaged. An intact file stays, because a sandboxed worker can open only the inode that it
    /// started with. The blob's age, which the garbage collector uses, is reset.
    ///
    /// # Errors
    /// The disk fails, or the existing file under this name has a different size and a different
    /// hash.
    pub fn adopt(&self, from: &Path, hash: &BlobHash) -> Result<Pin, Error> {
        let pin = self.pin(*hash);
        let file = File::open(from).map_err(Error::io("cannot open", from))?;

        self.adopt_all(&[(&file, from, hash)])?;
        Ok(pin)
    }

    /// Like [`Self::adopt`], for small files in memory, each with its verified hash.
    ///
    /// # Errors
    /// The disk fails. Some of the files may have been added.
    pub fn add_all(&self, files: &[(BlobHash, &[u8])]) -> Result<PinSet, Error> {
        let pins = files.iter().map(|(hash, _)| self.pin(*hash)).collect();
        let mut written = Vec::new();
        for (hash, bytes) in files {
            let mut file = self.temporary_file()?;
            file.write_all(bytes)
                .map_err(Error::io("cannot write", file.path()))?;
            // This starts the writeback, so that the syncs don't wait for one file after another.
            let _ = rustix::fs::fadvise(&file, 0, None, Advice::DontNeed);
            written.push((file, hash));
        }
        let files = written.iter();
        let files = files.map(|(file, hash)| (file.as_file(), file.path(), *hash));
        self.adopt_all(&files.collect::<Vec<_>>())?;
        Ok(PinSet { _pins: pins })
    }

    /// Creates a file that can be adopted. It is removed when it is dropped, or at the next start.
    pub(in crate::blob) fn temporary_file(&self) -> Result<NamedTempFile, Error> {
        let (folder, suffix) = (self.root.join("incoming"), partial::EXTENSION);
        let create = || NamedTempFile::with_suffix_in(format!(".{suffix}"), &folder);
        create()
            .or_else(|_| fs::create_dir_all(&folder).and_then(|()| create()))
            .map_err(Error::io("cannot create a file in", &folder))
    }

    /// Each step is done for all files before the next, so that the file system commits them
    /// together, and each folder is synced once.
    fn adopt_all(&self, files: &[(&File, &Path, &BlobHash)]) -> Result<(), Error> {
        for (file, from, _) in files {
            file.set_permissions(Permissions::from_mode(0o444))
                .map_err(Error::io("cannot set the permissions of", from))?;
        }
        for (file, from, _) in files {
            file.sync_all().map_err(Error::io("cannot sync", from))?;
        }

        // The root is always synced, because another thread may have just created a subfolder.
        let mut targets = BTreeSet::from([self.root.clone()]);
        let mut sources = BTreeSet::new();
        durable::create_dir_all(&self.root, 0o777)
            .map_err(Error::io("cannot create", &self.root))?;
        for (file, from, hash) in files {
            targets.insert(self.move_in(file, from, hash)?);
            sources.extend(from.parent());
        }
        for folder in targets.iter().map(PathBuf::as_path).chain(sources) {
            sync_dir(folder)?;
        }
        self.record_verified(files.iter().map(|(_, _, hash)| *hash));
        for (_, _, hash) in files {
            self.damage.record(hash, false);
            if let Some(adopted) = self.adopted.get() {
                adopted.lock().push(**hash);
            }
        }
        Ok(())
    }

    /// Gives a synced file its name in the store. Returns its folder. Neither that nor the root is
    /// synced yet.
    fn move_in(&self, file: &File, from: &Path, hash: &BlobHash) -> Result<PathBuf, Error> {
        let to = self.path(hash);
        let folder = to.parent().expect("a blob is in a subfolder").to_owned();
        let size_bytes = file
            .metadata()
            .map_err(Error::io("cannot read the metadata of", from))?
            .len();
        if is_frame_list(file) {
            self.frame_lists.record(*hash);
        }
        if !folder.is_dir() {
            fs::create_dir_all(&folder).map_err(Error::io("cannot create", &folder))?;
        }
        let mut lock = self.lock();
        match self.counting(hash, || rename_new(from, &to)) {
            Ok(()) => {}
            Err(Errno::EXIST) => {
                let found_bytes = fs::metadata(&to)
                    .map_err(Error::io("cannot read the metadata of", &to))?
                    .len();
                if found_bytes != size_bytes
                    && hash_file(from).map_err(Error::io("cannot read", from))? != *hash
                {
                    return Err(Error::Damaged {
                        path: to,
                        found_bytes,
                        expected_bytes: size_bytes,
                    });
                }
                // Release the lock, so that verifying a large file doesn't block other blobs.
                drop(lock);
                let is_intact = self.verify(hash).unwrap_or(false);
                lock = self.lock();
                // Touching fails if the garbage collector has removed the blob meanwhile.
                if is_intact && self.touch(hash).is_ok() {
                    fs::remove_file(from).map_err(Error::io("cannot remove", from))?;
                } else {
                    let replaced = self.counting(hash, || fs::rename(from, &to));
                    replaced.map_err(Error::io("cannot store", from))?;
                }
            }
            Err(errno) => return Err(Error::io("cannot store", from)(errno.into())),
        }
        self.unlabelled.lock().insert(*hash);
        self.record_addition(hash);
        drop(lock);
        Ok(folder)
    }
}
