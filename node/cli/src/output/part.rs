//! A file that is written under a temporary name, and renamed once it is complete.

use std::cell::RefCell;
use std::fs::{self, File};
use std::io::{self, ErrorKind, Write as _};
use std::path::{Path, PathBuf};
use std::rc::Rc;

use durable::sync_file;
use tempfile::TempPath;

use super::super::{Error, Kind};
use super::{cannot_write, is_folder, is_stdout, platform};
use crate::progress::print_notice;
use crate::table;

/// Pairs of extensions that name the same format.
const SYNONYMS: [(&str, &str); 3] = [("m4v", "mp4"), ("jpeg", "jpg"), ("tiff", "tif")];

/// An incomplete output file. Dropping it leaves the disk as it was.
#[derive(Debug)]
pub struct Part {
    pub(super) path: PathBuf,
    /// `None` once it is closed.
    file: Option<File>,
    /// `None` for a pipe or device, which is written directly.
    temporary: Option<TempPath>,
    /// Whether the commit can replace an existing file.
    can_replace: bool,
    /// Whether the user chose the name, whose extension may not fit the content.
    is_named: bool,
    /// The node's name for the content, if it was downloaded.
    source_name: Option<String>,
    size_bytes: u64,
    hasher: Box<blake3::Hasher>,
    /// Declared after `temporary`, so that the folders are empty when it is dropped.
    folders: Rc<NewFolders>,
}

impl Part {
    /// Starts writing the file that the user named. Without `force`, it refuses to replace a file
    /// that has content. Call it before slow work, so that a bad path fails early.
    pub(crate) fn named(path: &Path, force: bool) -> Result<Self, Error> {
        let found = fs::metadata(path).ok().filter(|_| !is_stdout(path));
        let size_bytes = found.filter(fs::Metadata::is_file).map(|file| file.len());
        if !force && size_bytes.is_some_and(|size| size > 0) {
            let message = format!("{} already exists", path.display());
            return Err(Error::new(Kind::Refused, message)
                .hint("choose another file name, or add --force to replace it"));
        }

        let mut part = Self::explicit(path, None)?;
        // Scripts pass an empty file from `mktemp`.
        part.can_replace = force || size_bytes.is_some();
        part.is_named = true;
        Ok(part)
    }

    /// Starts writing a file that only this user can read. The commit replaces an existing file.
    pub fn private(path: &Path) -> Result<Self, Error> {
        Self::explicit(path, Some(0o600))
    }

    /// Like [`Self::private`], but the commit fails if the file exists.
    pub fn private_new(path: &Path) -> Result<Self, Error> {
        Self::staged(path, 0o600, Rc::default())
    }

    fn explicit(path: &Path, mode: Option<u32>) -> Result<Self, Error> {
        let found = fs::metadata(path).ok();
        let stream = if is_stdout(path) {
            platform::stdout()
        } else if is_folder(path) {
            let error = cannot_write(path)(ErrorKind::IsADirectory.into());
            return Err(error.hint("add a file name to the path"));
        } else if found.as_ref().is_some_and(|found| !found.is_file()) {
            File::options().write(true).open(path)
        } else {
            let mode = mode.or_else(|| found.as_ref().map(platform::mode));
            let mut part = Self::staged(path, mode.unwrap_or(0o666), Rc::default())?;
            if let Some((file, mode)) = part.file.as_ref().zip(mode) {
                platform::set_mode(file, mode);
            }
            part.can_replace = true;
            return Ok(part);
        };
        let stream = stream.map_err(cannot_write(path))?;
        Ok(Self::new(path, stream, None, Rc::default()))
    }

    pub(super) fn staged(path: &Path, mode: u32, folders: Rc<NewFolders>) -> Result<Self, Error> {
        folders.create(parent(path)).map_err(cannot_write(path))?;
        // A random name, because `NAME.part` may be one of the user's files.
        let (file, temporary) = platform::temporary_file(mode)
            .prefix(".reelmesh-")
            .suffix(".part")
            .tempfile_in(parent(path))
            .map_err(cannot_write(path))?
            .into_parts();
        Ok(Self::new(path, file, Some(temporary), folders))
    }

    fn new(path: &Path, file: File, temporary: Option<TempPath>, folders: Rc<NewFolders>) -> Self {
        Self {
            path: path.to_owned(),
            file: Some(file),
            temporary,
            can_replace: false,
            is_named: false,
            source_name: None,
            size_bytes: 0,
            hasher: Box::default(),
            folders,
        }
    }

    pub fn write(&mut self, bytes: &[u8]) -> Result<(), Error> {
        let file = self.file.as_mut().expect("a closed part is not written");
        file.write_all(bytes).map_err(cannot_write(&self.path))?;
        self.size_bytes += bytes.len() as u64;
        self.hasher.update(bytes);
        Ok(())
    }

    /// Syncs and closes the file, so that thousands of uncommitted parts do not exhaust file
    /// descriptors.
    pub(crate) fn close(&mut self) -> Result<(), Error> {
        match self.file.take() {
            Some(file) if self.temporary.is_some() => {
                sync_file(&file).map_err(cannot_write(&self.path))
            }
            _ => Ok(()),
        }
    }

    /// Where the content can be read before the commit; `None` for a pipe or device.
    pub fn temporary(&self) -> Option<&Path> {
        self.temporary.as_deref()
    }

    pub const fn size_bytes(&self) -> u64 {
        self.size_bytes
    }

    pub(super) fn blake3(&self) -> String {
        self.hasher.finalize().to_hex().to_string()
    }

    /// Fails unless the content has this BLAKE3 hash.
    pub(crate) fn verify(&self, blake3: &str) -> Result<(), Error> {
        if self.blake3() == blake3 {
            return Ok(());
        }
        let path = self.path.display();
        let message = format!("checksum mismatch after downloading {path}");
        Err(Error::new(Kind::Failed, message).hint("run the command again"))
    }

    pub(crate) fn set_source_name(&mut self, name: Option<String>) {
        self.source_name = name;
    }

    /// Renames the file to its final name. Warns if the user chose a misleading extension.
    pub fn commit(self) -> Result<(), Error> {
        let (can_replace, warning) = (self.can_replace, self.extension_warning());
        self.rename(can_replace)?;

        if let Some(warning) = warning {
            print_notice(&table::printable(&warning));
        }
        Ok(())
    }

    pub(super) fn extension_warning(&self) -> Option<String> {
        let source = self.source_name.as_deref().filter(|_| self.is_named)?;
        let extension = |path: &Path| Some(path.extension()?.to_str()?.to_ascii_lowercase());
        let given = extension(&self.path)?;
        let actual = extension(Path::new(source))?;

        let pair = (given.as_str(), actual.as_str());
        if given == actual || SYNONYMS.contains(&pair) || SYNONYMS.contains(&(pair.1, pair.0)) {
            return None;
        }
        Some(format!(
            "Warning: {} is in {} format, although its name ends with .{given}. Rename it to {}.",
            self.path.display(),
            actual.to_ascii_uppercase(),
            self.path.with_extension(&actual).display()
        ))
    }

    pub(super) fn rename(mut self, can_replace: bool) -> Result<(), Error> {
        self.close()?;
        let Some(temporary) = self.temporary.take() else {
            return Ok(());
        };
        let renamed = if can_replace {
            temporary.persist(&self.path).map_err(|failed| failed.error)
        } else {
            match temporary.persist_noclobber(&self.path) {
                Ok(()) => Ok(()),
                Err(failed) => reserve_and_rename(failed.path, &self.path),
            }
        };
        renamed.map_err(cannot_write(&self.path))?;
        sync_folder(parent(&self.path));
        self.folders.sync();
        Ok(())
    }
}

/// Renames without replacing, on disks that have neither `RENAME_NOREPLACE` nor hard links, such as
/// some exFAT and SMB mounts.
pub(super) fn reserve_and_rename(temporary: TempPath, path: &Path) -> io::Result<()> {
    File::create_new(path)?;
    temporary.persist(path).map_err(|failed| {
        drop(fs::remove_file(path));
        failed.error
    })
}

/// The folders that a command created. Dropping it removes those that are still empty.
#[derive(Debug, Default)]
pub(super) struct NewFolders {
    /// Parents first.
    paths: RefCell<Vec<PathBuf>>,
    unsynced: RefCell<Vec<PathBuf>>,
}

impl NewFolders {
    fn create(&self, folder: &Path) -> io::Result<()> {
        let is_missing = |path: &&Path| !path.as_os_str().is_empty() && !path.is_dir();
        let missing: Vec<&Path> = folder.ancestors().take_while(is_missing).collect();
        for path in missing.into_iter().rev() {
            match fs::create_dir(path) {
                Ok(()) => {
                    self.paths.borrow_mut().push(path.to_owned());
                    self.unsynced.borrow_mut().push(path.to_owned());
                }
                Err(_) if path.is_dir() => {}
                Err(error) if error.kind() == ErrorKind::AlreadyExists => {
                    return Err(ErrorKind::NotADirectory.into());
                }
                Err(error) => return Err(error),
            }
        }
        Ok(())
    }

    fn sync(&self) {
        for path in self.unsynced.take() {
            sync_folder(parent(&path));
        }
    }
}

impl Drop for NewFolders {
    fn drop(&mut self) {
        for path in self.paths.get_mut().iter().rev() {
            drop(fs::remove_dir(path));
        }
    }
}

fn parent(path: &Path) -> &Path {
    let parent = path.parent().filter(|path| !path.as_os_str().is_empty());
    parent.unwrap_or_else(|| Path::new("."))
}

/// Best effort: folders cannot be synced on Windows, on network shares, or if they are write-only.
pub(super) fn sync_folder(path: &Path) {
    drop(durable::sync(path));
}
