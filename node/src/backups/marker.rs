//! Recognises the backup folder by its marker, because a bare mount point looks like a new folder.

use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use node_base::config::{self, Config};
use node_base::runtime::now;

use super::Error;

/// File in the data folder with the configured backup folder and the contents of its marker.
pub(super) const RECORD: &str = "backup-folder";

/// One node's marker in the backup folder. All methods block on the disk.
#[derive(Debug)]
pub(super) struct Marker {
    /// As configured, because a symbolic link resolves differently while its target is missing.
    configured: PathBuf,
    folder: PathBuf,
    path: PathBuf,
    record: PathBuf,
}

impl Marker {
    pub(super) fn of(config: &Config, node: &config::Node) -> Self {
        let folder = node.data_dir.join(&config.backup.folder);

        Self {
            configured: config.backup.folder.clone(),
            path: folder.join(format!(".reelmesh-{}", node.name)),
            record: node.data_dir.join(RECORD),
            folder,
        }
    }

    pub(super) fn exists(&self) -> bool {
        self.path.exists()
    }

    /// Whether the folder is a missing subfolder of the data folder, and so can't be a mount point.
    pub(super) fn is_missing_subfolder(&self) -> bool {
        self.folder.parent() == self.record.parent() && self.folder.symlink_metadata().is_err()
    }

    /// Fails if the node has used the configured folder before, and other storage is there now.
    pub(super) fn check(&self) -> Result<(), Error> {
        let recorded = read(&self.record)?;
        let Some(expected) = recorded.strip_prefix(&self.record_of("")) else {
            return Ok(());
        };

        if self.is_missing_subfolder() || read(&self.path)? == expected {
            return Ok(());
        }
        Err(Error::Unmarked {
            folder: self.folder.clone(),
            record: self.record.clone(),
        })
    }

    /// Marks the folder unless it has a marker, and records that marker.
    pub(super) fn write(&self) -> Result<(), Error> {
        let mut id = read(&self.path)?;
        if id.is_empty() {
            id = format!("{}\n", now().as_millis());
            durable::replace(&self.path, id.as_bytes(), 0o666)
                .map_err(Error::io("cannot write", &self.path))?;
        }

        let record = self.record_of(&id);
        if read(&self.record)? == record {
            return Ok(());
        }
        durable::replace(&self.record, record.as_bytes(), 0o666)
            .map_err(Error::io("cannot write", &self.record))
    }

    fn record_of(&self, id: &str) -> String {
        format!("{}\n{id}", self.configured.display())
    }
}

/// A missing file counts as empty.
fn read(path: &Path) -> Result<String, Error> {
    match fs::read(path) {
        Ok(bytes) => Ok(String::from_utf8_lossy(&bytes).into_owned()),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(String::new()),
        Err(error) => Err(Error::io("cannot read", path)(error)),
    }
}
