//! Sets modification times and creates empty folders in an archive that is a folder.
//!
//! Some storage refuses these changes. That must not hold up the originals, so it is only logged.

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use protocol::time::Timestamp;
use tracing::debug;

use super::staging::run;
use crate::origin::{Error, Origin, folder};

impl Origin {
    pub(crate) async fn set_modified(&self, key: &str, at: Timestamp) {
        let Ok(at_ms) = u64::try_from(at.as_millis()) else {
            return;
        };

        let time = SystemTime::UNIX_EPOCH + Duration::from_millis(at_ms);
        self.change_path(key, move |path| File::open(path)?.set_modified(time))
            .await;
    }

    /// Gives the file at `key` the modification time of the one at `from`.
    pub(crate) async fn copy_modified(&self, from: &str, key: &str) {
        let Some(from) = self.path_on_mount(from) else {
            return;
        };

        self.change_path(key, move |path| {
            File::open(path)?.set_modified(from.metadata()?.modified()?)
        })
        .await;
    }

    pub(crate) async fn create_empty_folder(&self, key: &str) {
        self.change_path(key, |path| durable::create_dir_all(path, 0o777))
            .await;
    }

    /// The empty folders below `key`, relative to it; `None` in a bucket, which keeps no attributes.
    ///
    /// # Errors
    /// The folder can't be read.
    pub async fn empty_folders(&self, key: &str) -> Result<Option<Vec<String>>, Error> {
        let (Some(mount), Some(path)) = (&self.inner.folder, self.path_on_mount(key)) else {
            return Ok(None);
        };

        run(mount, key, move || list_empty_folders(&path))
            .await
            .map(Some)
    }

    /// Removes the folder at `key` if it contains only folders.
    pub(crate) async fn remove_empty_folders(&self, key: &str) {
        self.change_path(key, remove_empty_folders).await;
    }

    /// Does nothing in a bucket.
    async fn change_path(
        &self,
        key: &str,
        change: impl FnOnce(&Path) -> io::Result<()> + Send + 'static,
    ) {
        let (Some(mount), Some(path)) = (&self.inner.folder, self.path_on_mount(key)) else {
            return;
        };

        let root = mount.path().to_owned();
        let work = move || {
            folder::existing(&root)?;
            change(&path)
        };
        if let Err(error) = run(mount, key, work).await {
            debug!(key, %error, "cannot change a time or an empty folder in an archive");
        }
    }

    fn path_on_mount(&self, key: &str) -> Option<PathBuf> {
        let mount = self.inner.folder.as_ref()?;
        Some(mount.path().join(self.path(key).ok()?.as_ref()))
    }
}

/// Blocks.
fn list_empty_folders(root: &Path) -> io::Result<Vec<String>> {
    let mut empty = Vec::new();
    let mut folders = vec![PathBuf::new()];

    while let Some(folder) = folders.pop() {
        let entries = fs::read_dir(root.join(&folder))?.collect::<io::Result<Vec<_>>>()?;
        if entries.is_empty() && folder.file_name().is_some() {
            empty.extend(folder.to_str().map(str::to_owned));
        }

        for entry in entries {
            if entry.file_type()?.is_dir() {
                folders.push(folder.join(entry.file_name()));
            }
        }
    }
    Ok(empty)
}

/// Fails at the first file or symbolic link. Blocks.
pub(super) fn remove_empty_folders(path: &Path) -> io::Result<()> {
    if !path.symlink_metadata()?.is_dir() {
        return Err(io::ErrorKind::NotADirectory.into());
    }

    for entry in fs::read_dir(path)? {
        remove_empty_folders(&entry?.path())?;
    }
    fs::remove_dir(path)
}
