//! Helpers that make new folders and directory entries survive a power failure.

use std::fs::{self, File};
use std::io;
use std::os::unix::fs::DirBuilderExt as _;
use std::path::{Path, PathBuf};

use crate::raft::error::DISK_FULL;

/// Creates `dir` and its missing parents with mode 0700, and syncs each parent.
pub(crate) fn create_dir(dir: &Path) -> io::Result<()> {
    if dir.as_os_str().is_empty() || dir.is_dir() {
        return Ok(());
    }
    let parent = dir.parent().unwrap_or_else(|| Path::new("/"));
    create_dir(parent)?;
    match fs::DirBuilder::new().mode(0o700).create(dir) {
        Err(error) if error.kind() != io::ErrorKind::AlreadyExists => return Err(error),
        _ => {}
    }
    sync_dir(parent)
}

/// Syncs `dir`, which makes the names of its files durable.
pub(crate) fn sync_dir(dir: &Path) -> io::Result<()> {
    let dir = if dir.as_os_str().is_empty() {
        Path::new(".")
    } else {
        dir
    };
    File::open(dir)?.sync_all()
}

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
        let told = write_error(Path::new("/srv/reels/raft"), &full).to_string();
        assert!(told.starts_with("/srv/reels/raft cannot"), "{told}");
        assert!(told.contains("Free up space"), "{told}");
    }
}
