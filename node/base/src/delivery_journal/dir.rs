//! A directory handle with `openat`-style operations.
//!
//! Names are resolved relative to the handle and symbolic links are not followed. So nothing
//! outside the folder is touched, and nothing is created at its mount point if the share gets
//! unmounted.

use std::fs::{File, Metadata};
use std::io;
use std::os::fd::OwnedFd;
use std::os::unix::fs::MetadataExt;
use std::path::Path;

use rustix::fs::{self, AtFlags, Mode, OFlags, RenameFlags};
use rustix::io::Errno;

const FOLDER: OFlags = OFlags::DIRECTORY.union(OFlags::CLOEXEC);
const FILE: OFlags = OFlags::NOFOLLOW.union(OFlags::CLOEXEC);

/// An open folder.
#[derive(Debug)]
pub struct Dir(OwnedFd);

impl Dir {
    /// # Errors
    /// There is no such folder, or it cannot be read.
    pub fn open(path: &Path) -> io::Result<Self> {
        Ok(Self(fs::open(path, FOLDER, Mode::empty())?))
    }

    /// # Errors
    /// `name` is not a folder. A symbolic link to a folder is also rejected.
    pub fn folder(&self, name: &str) -> io::Result<Self> {
        let flags = FOLDER | OFlags::NOFOLLOW;
        Ok(Self(fs::openat(
            &self.0,
            plain(name)?,
            flags,
            Mode::empty(),
        )?))
    }

    /// Opens the subfolder at `path`, whose components are separated by `/`.
    ///
    /// # Errors
    /// See [`Self::folder`].
    pub fn below(&self, path: &str) -> io::Result<Self> {
        let mut folder = Self(self.0.try_clone()?);
        for name in path.split('/').filter(|name| !name.is_empty()) {
            folder = folder.folder(name)?;
        }
        Ok(folder)
    }

    /// Creates a folder. Returns false if it already exists.
    ///
    /// # Errors
    /// The disk fails or is full.
    pub fn create_folder(&self, name: &str) -> io::Result<bool> {
        match fs::mkdirat(&self.0, plain(name)?, Mode::from_raw_mode(0o777)) {
            Ok(()) => {
                self.inherit_mode(&self.folder(name)?.0, 0o7777)?;
                Ok(true)
            }
            Err(Errno::EXIST) => Ok(false),
            Err(error) => Err(error.into()),
        }
    }

    /// Opens a file for reading.
    ///
    /// # Errors
    /// There is no such file, or it cannot be read.
    pub fn read(&self, name: &str) -> io::Result<File> {
        // Without `NONBLOCK`, a named pipe would wait for its writer.
        let flags = FILE | OFlags::RDONLY | OFlags::NONBLOCK;
        Ok(fs::openat(&self.0, plain(name)?, flags, Mode::empty())?.into())
    }

    /// Creates a file that did not exist.
    ///
    /// # Errors
    /// It exists, or the disk fails or is full.
    pub fn create(&self, name: &str) -> io::Result<File> {
        self.open_writable(name, OFlags::CREATE | OFlags::EXCL)
    }

    /// Opens a file for appending, and creates it if needed.
    ///
    /// # Errors
    /// The disk fails or is full.
    pub fn append(&self, name: &str) -> io::Result<File> {
        self.open_writable(name, OFlags::CREATE | OFlags::APPEND)
    }

    fn open_writable(&self, name: &str, flags: OFlags) -> io::Result<File> {
        let flags = FILE | OFlags::RDWR | flags;
        let file = fs::openat(&self.0, plain(name)?, flags, Mode::from_raw_mode(0o644))?;
        self.inherit_mode(&file, 0o644)?;
        Ok(file.into())
    }

    /// Gives a new entry the permissions of this folder, limited to `mask`, regardless of the
    /// node's umask.
    fn inherit_mode(&self, new: &OwnedFd, mask: u32) -> io::Result<()> {
        let mode = Mode::from_raw_mode(fs::fstat(&self.0)?.st_mode & mask);
        // Ignore errors: some network file systems have no modes, or assign a different owner.
        let _is_set = fs::fchmod(new, mode);
        Ok(())
    }

    /// Metadata of a file, folder or link; `None` if it does not exist.
    ///
    /// # Errors
    /// The disk fails.
    pub fn inspect(&self, name: &str) -> io::Result<Option<Metadata>> {
        match fs::openat(&self.0, plain(name)?, FILE | OFlags::PATH, Mode::empty()) {
            Ok(found) => File::from(found).metadata().map(Some),
            Err(Errno::NOENT) => Ok(None),
            Err(error) => Err(error.into()),
        }
    }

    /// Lists the entries of the folder, skipping names that are not valid UTF-8.
    ///
    /// # Errors
    /// The disk fails.
    pub fn names(&self) -> io::Result<Vec<String>> {
        let mut names = Vec::new();
        for entry in fs::Dir::read_from(&self.0)? {
            let entry = entry?;
            let name = entry.file_name().to_str().ok();
            names.extend(
                name.filter(|name| !matches!(*name, "." | ".."))
                    .map(str::to_owned),
            );
        }
        Ok(names)
    }

    /// Renames a file without replacing an existing one.
    ///
    /// # Errors
    /// The new name already exists, or the disk fails.
    pub fn rename_new(&self, from: &str, to: &str) -> io::Result<()> {
        let (from, to) = (plain(from)?, plain(to)?);
        match fs::renameat_with(&self.0, from, &self.0, to, RenameFlags::NOREPLACE) {
            // Network file systems do not support `RENAME_NOREPLACE`, but most support hard links.
            Err(Errno::INVAL | Errno::NOSYS | Errno::OPNOTSUPP) => {}
            done => return Ok(done?),
        }
        match fs::linkat(&self.0, from, &self.0, to, AtFlags::empty()) {
            Ok(()) => self.remove_file(from),
            Err(Errno::EXIST) => Err(Errno::EXIST.into()),
            Err(_) if self.inspect(to)?.is_none() => self.rename(from, to),
            Err(_) => Err(Errno::EXIST.into()),
        }
    }

    /// Renames a file, replacing any existing one.
    ///
    /// # Errors
    /// The disk fails.
    pub fn rename(&self, from: &str, to: &str) -> io::Result<()> {
        Ok(fs::renameat(&self.0, plain(from)?, &self.0, plain(to)?)?)
    }

    /// # Errors
    /// There is no such file, or the disk fails.
    pub fn remove_file(&self, name: &str) -> io::Result<()> {
        Ok(fs::unlinkat(&self.0, plain(name)?, AtFlags::empty())?)
    }

    /// # Errors
    /// The folder is not empty or does not exist, or the disk fails.
    pub fn remove_folder(&self, name: &str) -> io::Result<()> {
        Ok(fs::unlinkat(&self.0, plain(name)?, AtFlags::REMOVEDIR)?)
    }

    /// Syncs the folder, which makes its entries durable.
    ///
    /// # Errors
    /// The disk fails.
    pub fn sync(&self) -> io::Result<()> {
        match fs::fsync(&self.0) {
            // Some network file systems reject `fsync` on a folder, and make entries durable
            // themselves.
            Ok(()) | Err(Errno::INVAL | Errno::OPNOTSUPP) => Ok(()),
            Err(error) => Err(error.into()),
        }
    }

    /// Free space for this process; `None` if the file system doesn't report it.
    pub fn free_bytes(&self) -> Option<u64> {
        let found = fs::fstatvfs(&self.0).ok()?;
        free_bytes(found.f_blocks, found.f_bavail, found.f_frsize)
    }
}

/// Some FUSE and network file systems report a size of zero instead of an error.
fn free_bytes(blocks: u64, free_blocks: u64, block_bytes: u64) -> Option<u64> {
    (blocks > 0 && block_bytes > 0).then(|| free_blocks.saturating_mul(block_bytes))
}

/// Rejects anything but a single path component. Names can come from journals, which other users
/// can write to.
fn plain(name: &str) -> io::Result<&str> {
    if name.contains('/') || matches!(name, "" | "." | "..") {
        let problem = format!("{name:?} is not a valid file name");
        return Err(io::Error::new(io::ErrorKind::InvalidInput, problem));
    }
    Ok(name)
}

/// Modification time in nanoseconds since 1970.
pub fn modified_ns(metadata: &Metadata) -> i64 {
    let seconds = metadata.mtime().saturating_mul(1_000_000_000);
    seconds.saturating_add(metadata.mtime_nsec())
}

#[cfg(test)]
mod tests {
    use std::io::Write as _;
    use std::os::unix::fs::{PermissionsExt as _, symlink};

    use super::*;

    #[test]
    fn unreported_free_space_is_unknown() {
        assert_eq!(free_bytes(0, 0, 512), None);
        assert_eq!(free_bytes(100, 10, 0), None);
        assert_eq!(free_bytes(100, 0, 512), Some(0));
        assert_eq!(free_bytes(100, 10, 512), Some(5120));
    }

    #[test]
    fn links_are_not_followed_and_files_not_replaced() {
        let outside = tempfile::tempdir().unwrap();
        let inside = tempfile::tempdir().unwrap();
        std::fs::write(outside.path().join("secret"), "x").unwrap();
        symlink(outside.path(), inside.path().join("link")).unwrap();
        symlink(outside.path().join("secret"), inside.path().join("file")).unwrap();
        let dir = Dir::open(inside.path()).unwrap();
        assert!(dir.folder("link").is_err() && dir.below("link/a").is_err());
        assert!(dir.read("file").is_err() && dir.append("file").is_err());
        assert!(dir.inspect("file").unwrap().unwrap().is_symlink());

        for path in ["..", "a/..", "../a"] {
            assert!(
                dir.below(path).is_err() && dir.inspect(path).is_err(),
                "{path}"
            );
            assert!(dir.remove_file(path).is_err(), "{path}");
        }

        assert!(dir.create_folder("a").unwrap() && !dir.create_folder("a").unwrap());
        let folder = dir.below("a").unwrap();
        for name in ["one", "two"] {
            folder
                .create(name)
                .unwrap()
                .write_all(name.as_bytes())
                .unwrap();
        }
        let error = folder.rename_new("one", "two").unwrap_err();
        assert_eq!(error.kind(), io::ErrorKind::AlreadyExists);
        folder.rename_new("one", "three").unwrap();
        let mut names = folder.names().unwrap();
        names.sort();
        assert_eq!(names, ["three", "two"]);
        assert!(dir.remove_folder("a").is_err(), "it is not empty");
    }

    #[test]
    fn new_entries_inherit_the_permissions_of_the_folder() {
        let outer = tempfile::tempdir().unwrap();
        for (mode, folder, file) in [(0o2777, 0o2777, 0o644), (0o700, 0o700, 0o600)] {
            let set = std::fs::Permissions::from_mode(mode);
            std::fs::set_permissions(outer.path(), set).unwrap();
            let dir = Dir::open(outer.path()).unwrap();
            dir.create_folder("folder").unwrap();
            dir.create("file").unwrap();
            for (name, expected) in [("folder", folder), ("file", file)] {
                let found = dir.inspect(name).unwrap().unwrap().mode() & 0o7777;
                assert_eq!(found, expected, "{name} in {mode:o}");
            }
            dir.remove_folder("folder").unwrap();
            dir.remove_file("file").unwrap();
        }
    }
}
