//! File operations that survive a power failure once they return. All of them block.
//!
//! Syncing a file makes its content durable; its name is durable only once its folder is synced.
//! A `mode` is reduced by the umask, as in open(2). Errors don't name the path, so callers add it.
//! Windows has no modes and can't sync by path, so only [`sync_file`] and [`write()`] work there.

#![cfg_attr(not(unix), allow(unused_variables))]

use std::fs::{self, DirBuilder, File};
use std::io::{self, ErrorKind, Write as _};
#[cfg(unix)]
use std::os::unix::fs::{DirBuilderExt as _, OpenOptionsExt as _};
use std::path::Path;

/// Replaces or creates `path` atomically: after a crash, it has the old content or the new.
///
/// The temporary file is `path` with `.new` appended, so calls for one path must not overlap. If a
/// crash leaves that file behind, the next call replaces it.
pub fn replace(path: &Path, bytes: &[u8], mode: u32) -> io::Result<()> {
    let temporary = path.with_added_extension("new");
    write(&temporary, bytes, mode)
        .and_then(|()| rename(&temporary, path))
        .inspect_err(|_| drop(fs::remove_file(&temporary)))
}

/// Writes and syncs a file, but not its folder. This is not atomic. An existing file is removed
/// first, so that `mode` applies from the first byte.
pub fn write(path: &Path, bytes: &[u8], mode: u32) -> io::Result<()> {
    match fs::remove_file(path) {
        Err(error) if error.kind() != ErrorKind::NotFound => return Err(error),
        _ => {}
    }
    let mut options = File::options();
    #[cfg(unix)]
    options.mode(mode);
    let mut file = options.write(true).create_new(true).open(path)?;
    file.write_all(bytes)?;
    sync_file(&file)
}

/// Renames `from`, which must already be synced, and syncs the folder of `to`. Replaces `to`.
pub fn rename(from: &Path, to: &Path) -> io::Result<()> {
    fs::rename(from, to)?;
    sync_parent(to)
}

/// Creates a folder and its missing parents, all with `mode`, and syncs the parent of each. Does
/// nothing if the folder exists. A parent without read permission can't be synced, and is skipped.
pub fn create_dir_all(path: &Path, mode: u32) -> io::Result<()> {
    if path.as_os_str().is_empty() || path.is_dir() {
        return Ok(());
    }
    if let Some(parent) = path.parent().filter(|parent| !parent.exists()) {
        create_dir_all(parent, mode)?;
    }
    let mut builder = DirBuilder::new();
    #[cfg(unix)]
    builder.mode(mode);
    // A recursive builder succeeds if another thread has just created the folder.
    builder.recursive(true).create(path)?;
    match sync_parent(path) {
        Err(error) if error.kind() == ErrorKind::PermissionDenied => Ok(()),
        result => result,
    }
}

/// Syncs the folder that contains `path`, which makes its creation or removal durable.
pub fn sync_parent(path: &Path) -> io::Result<()> {
    path.parent().map_or(Ok(()), sync)
}

/// Syncs a file or a folder. The empty path, which is the parent of a bare name, means `.`.
pub fn sync(path: &Path) -> io::Result<()> {
    sync_file(&File::open(Path::new(".").join(path))?)
}

/// Like [`File::sync_all`], but also works on SMB shares on macOS.
pub fn sync_file(file: &File) -> io::Result<()> {
    let result = file.sync_all();
    // `sync_all` uses `F_FULLFSYNC` on macOS, which some file systems do not support.
    #[cfg(target_os = "macos")]
    if let Err(error) = &result {
        use rustix::io::Errno;
        if let Some(Errno::NOTSUP | Errno::NOTTY | Errno::INVAL) = Errno::from_io_error(error) {
            return Ok(rustix::fs::fsync(file)?);
        }
    }
    result
}

#[cfg(test)]
#[cfg(unix)]
mod tests {
    use std::os::unix::fs::MetadataExt as _;

    use super::*;

    #[test]
    fn a_file_is_replaced_with_its_mode_and_no_temporary_file_remains() {
        let dir = tempfile::tempdir().unwrap();
        let (key, temporary) = (dir.path().join("a.key"), dir.path().join("a.key.new"));
        fs::write(&key, "old").unwrap();
        fs::write(&temporary, "left by a crash").unwrap();
        replace(&key, b"new", 0o600).unwrap();
        assert_eq!(fs::read(&key).unwrap(), b"new");
        assert_eq!(key.metadata().unwrap().mode() & 0o777, 0o600);
        // Renaming a file over a folder fails.
        fs::create_dir(dir.path().join("folder")).unwrap();
        replace(&dir.path().join("folder"), b"new", 0o600).unwrap_err();
        assert_eq!(fs::read_dir(&dir).unwrap().count(), 2);
        // If the temporary file can't be written, the old content stays.
        fs::create_dir(&temporary).unwrap();
        replace(&key, b"newer", 0o600).unwrap_err();
        assert_eq!(fs::read(&key).unwrap(), b"new");
    }

    #[test]
    fn missing_folders_are_created_with_their_mode() {
        let dir = tempfile::tempdir().unwrap();
        for name in ["a/b", "a"] {
            let path = dir.path().join(name);
            create_dir_all(&path, 0o700).unwrap();
            assert_eq!(path.metadata().unwrap().mode() & 0o777, 0o700);
        }
        write(&dir.path().join("file"), b"", 0o666).unwrap();
        create_dir_all(&dir.path().join("file"), 0o700).unwrap_err();
        sync_parent(Path::new("bare-name")).unwrap();
    }
}
