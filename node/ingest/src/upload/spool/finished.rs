//! The spool's `finished` folder, which has the uploads that are loaded only on demand.
//!
//! `finished/keys` has a hard link to the `session` file of each upload with a file key. Folders are
//! moved without a sync, because an upload is found in either place.

use std::fs;
use std::io::{self, ErrorKind};
use std::path::PathBuf;
use std::time::Duration;

use protocol::id::{BlobHash, UploadId};
use protocol::upload::FileKey;

use super::{Error, Folder, Spool, read_meta};
use crate::upload::session::{Meta, Session};

pub(super) const FOLDER: &str = "finished";

impl Spool {
    /// Makes `key` refer to an upload that is about to be evicted. [`Self::sync_keys`] must follow.
    pub(crate) fn link_key(&self, key: &FileKey, upload: UploadId) -> Result<(), Error> {
        let link = self.key_path(key);
        let session = self.root.join(upload.to_string()).join("session");

        durable::create_dir_all(&self.keys_path(), 0o777)
            .and_then(|()| if_found(fs::remove_file(&link)))
            .and_then(|_| {
                // Some file systems have no hard links.
                fs::hard_link(&session, &link)
                    .or_else(|_| durable::write(&link, &fs::read(&session)?, 0o666))
            })
            .map_err(Error::io("cannot create", &link))
    }

    pub(crate) fn sync_keys(&self) -> Result<(), Error> {
        let keys = self.keys_path();
        durable::create_dir_all(&keys, 0o777)
            .and_then(|()| durable::sync(&keys))
            .map_err(Error::io("cannot sync", &keys))
    }

    /// The finished upload with this key. If its link is damaged, the client sends the file again.
    pub(crate) fn upload_of_key(&self, key: &FileKey) -> Option<UploadId> {
        read_meta(&self.key_path(key)).ok().map(|meta| meta.upload)
    }

    /// Removes the link of `key`, unless it refers to another upload.
    pub(crate) fn unlink_key(&self, key: &FileKey, upload: UploadId) -> Result<(), Error> {
        if self.upload_of_key(key) != Some(upload) {
            return Ok(());
        }

        let link = self.key_path(key);
        fs::remove_file(&link).map_err(Error::io("cannot remove", &link))
    }

    /// Moves an upload into `finished`, which [`Self::sync_keys`] has created.
    pub(crate) fn evict(&self, upload: UploadId) -> Result<(), Error> {
        let to = self.finished_path(upload);
        fs::rename(self.root.join(upload.to_string()), &to)
            .map_err(Error::io("cannot rename to", &to))
    }

    /// Moves an upload out of `finished` and loads it; `None` if it isn't there.
    pub(crate) fn reload(
        &self,
        upload: UploadId,
    ) -> Result<Option<(Meta, Session, Folder)>, Error> {
        let to = self.root.join(upload.to_string());
        let moved = if_found(fs::rename(self.finished_path(upload), &to))
            .map_err(Error::io("cannot rename to", &to))?;

        moved.map(|()| self.load_one(upload)).transpose()
    }

    /// The uploads in `finished` that haven't been used for `idle`.
    pub(crate) fn idle_finished(&self, idle: Duration) -> Result<Vec<UploadId>, Error> {
        let folder = self.root.join(FOLDER);
        let entries = if_found(fs::read_dir(&folder)).map_err(Error::io("cannot list", &folder))?;

        let mut uploads = Vec::new();
        for entry in entries.into_iter().flatten() {
            let entry = entry.map_err(Error::io("cannot list", &folder))?;
            let Ok(upload) = entry.file_name().to_string_lossy().parse::<UploadId>() else {
                continue;
            };

            // This fails if the upload has just been reloaded.
            let used_at = fs::metadata(entry.path().join("chunks")).and_then(|log| log.modified());
            if used_at.is_ok_and(|at| at.elapsed().is_ok_and(|elapsed| elapsed >= idle)) {
                uploads.push(upload);
            }
        }
        Ok(uploads)
    }

    fn finished_path(&self, upload: UploadId) -> PathBuf {
        self.root.join(FOLDER).join(upload.to_string())
    }

    fn keys_path(&self) -> PathBuf {
        self.root.join(FOLDER).join("keys")
    }

    fn key_path(&self, key: &FileKey) -> PathBuf {
        let mut bytes = [0; 32];
        bincode::encode_into_slice(key, &mut bytes, bincode::config::standard())
            .expect("a key has 32 bytes");
        self.keys_path()
            .join(BlobHash::from_bytes(bytes).to_string())
    }
}

fn if_found<T>(result: io::Result<T>) -> io::Result<Option<T>> {
    match result {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        result => result.map(Some),
    }
}
