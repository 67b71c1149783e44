//! Inspects storage folders, and explains errors from writing to them.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use crate::raft::error::DISK_FULL;

/// Returns any entry of `dir`; `None` if it is empty or does not exist.
pub(crate) fn first_in(dir: &Path) -> io::Result<Option<PathBuf>> {
    match fs::read_dir(dir) {
        Ok(mut entries) => entries
            .next()
            .transpose()
            .map(|entry| entry.map(|e| e.path())),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(error) => Err(error),
    }
}

pub(crate) fn is_full(error: &io::Error) -> bool {
    matches!(
        error.kind(),
        io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded
    )
}

/// Adds the folder and a suggested fix to an error from writing in `dir`.
pub(crate) fn write_error(dir: &Path, error: &io::Error) -> io::Error {
    let dir = dir.display();
    let why = if is_full(error) {
        format!("{dir} cannot be written because {DISK_FULL}")
    } else {
        format!("{dir} cannot be written ({error}); check its disk and restart this node")
    };
    io::Error::new(error.kind(), why)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_full_disk_is_reported_with_folder_and_remedy() {
        let full = io::Error::from(io::ErrorKind::StorageFull);
        let message = write_error(Path::new("/srv/reels/raft"), &full).to_string();
        assert!(message.starts_with("/srv/reels/raft cannot"), "{message}");
        assert!(message.contains("Free up space"), "{message}");
    }
}
