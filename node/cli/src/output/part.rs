//! A file that is written under a temporary name, and renamed once it is complete.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::fs::{self, File, TryLockError};
use std::io::{self, ErrorKind, Seek as _, Write as _};
use std::path::{Path, PathBuf};
use std::rc::Rc;

use bytes::Bytes;
use durable::sync_file;
use tempfile::TempPath;
use tokio::sync::mpsc;
use tokio::task::spawn_blocking;

use super::super::{Error, Kind};
use super::digest::{Digest, Hashers, read_blocks};
use super::{cannot_write, is_folder, is_stdout, platform};
use crate::progress::print_notice;
use crate::table;

/// Pairs of extensions that name the same format.
const SYNONYMS: [(&str, &str); 3] = [("m4v", "mp4"), ("jpeg", "jpg"), ("tiff", "tif")];

/// Chunks that can wait for the disk: enough to keep it busy, and only a few megabytes.
const QUEUED_CHUNKS: usize = 8;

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
    /// Whether [`Self::resume`] can exchange the temporary file.
    can_resume: bool,
    hashers: Hashers,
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
        let mut part = Self::explicit(path, Some(0o600))?;
        part.can_resume = false;
        Ok(part)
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

        let mut part = Self::new(path, file, Some(temporary), folders);
        part.can_resume = true;
        Ok(part)
    }

    /// Opens the temporary file of the content `identity`, with the bytes that an earlier run has
    /// left. It is beside `path`, or else in `partials`, where it stays even if it is dropped.
    pub(super) async fn resumed(
        path: &Path,
        identity: &str,
        partials: Option<&Path>,
        folders: Rc<NewFolders>,
    ) -> io::Result<Self> {
        folders.create(parent(path))?;
        let name = blake3::hash(identity.as_bytes()).to_hex();
        let temporary = match partials {
            Some(folder) => folder.join(name.as_str()),
            None => parent(path).join(format!(".reelmesh-{}.part", &name[..32])),
        };

        // Another user of a shared folder could have put a link there.
        let is_file = fs::symlink_metadata(&temporary).is_ok_and(|found| found.is_file());
        let mut options = File::options();
        options.read(true).write(true).create_new(!is_file);
        let mut file = options.open(&temporary)?;
        // Other errors mean that the file system has no locks.
        if matches!(file.try_lock(), Err(TryLockError::WouldBlock)) {
            return Err(io::Error::other("another command is downloading this file"));
        }

        let mut hashers = Hashers::new();
        if is_file {
            read_blocks(&mut file, |block| hashers.update(block)).await?;
        }
        let mut temporary = TempPath::try_from_path(temporary)?;
        temporary.disable_cleanup(partials.is_some());

        let mut part = Self::new(path, file, Some(temporary), folders);
        part.hashers = hashers;
        Ok(part)
    }

    /// Continues the download of the content with this hash, if a killed command has begun it.
    pub(crate) async fn resume(&mut self, blake3: &str) -> Result<(), Error> {
        let Some(file) = self.file.as_ref().filter(|_| self.can_resume) else {
            return Ok(());
        };
        let failed = cannot_write(&self.path);
        let mode = platform::mode(&file.metadata().map_err(&failed)?);

        let name = self.path.file_name().unwrap_or_default().display();
        let (identity, folders) = (format!("{name} {blake3}"), Rc::clone(&self.folders));
        let earlier = Self::resumed(&self.path, &identity, None, folders).await;
        let earlier = earlier.map_err(failed)?;

        (self.file, self.temporary) = (earlier.file, earlier.temporary);
        self.hashers = earlier.hashers;
        platform::set_mode(self.open_file(), mode);
        Ok(())
    }

    fn new(path: &Path, file: File, temporary: Option<TempPath>, folders: Rc<NewFolders>) -> Self {
        Self {
            path: path.to_owned(),
            file: Some(file),
            temporary,
            can_replace: false,
            is_named: false,
            source_name: None,
            can_resume: false,
            hashers: Hashers::new(),
            folders,
        }
    }

    pub fn write(&mut self, bytes: &[u8]) -> Result<(), Error> {
        self.write_all(bytes).map_err(cannot_write(&self.path))
    }

    pub(super) fn write_all(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.open_file().write_all(bytes)?;
        self.hashers.update(bytes);
        Ok(())
    }

    /// Writes and hashes chunks on another thread, while `next` receives the following ones.
    pub(crate) async fn append(
        &mut self,
        mut next: impl AsyncFnMut() -> Option<Bytes>,
    ) -> io::Result<()> {
        let (mut file, mut hashers) = (self.open_file().try_clone()?, self.hashers.clone());
        let (chunks, mut queue) = mpsc::channel::<Bytes>(QUEUED_CHUNKS);
        let thread = spawn_blocking(move || -> io::Result<Hashers> {
            while let Some(chunk) = queue.blocking_recv() {
                file.write_all(&chunk)?;
                hashers.update(&chunk);
            }
            Ok(hashers)
        });

        while let Some(chunk) = next().await {
            // The thread returns the error of a failed write.
            if chunks.send(chunk).await.is_err() {
                break;
            }
        }
        drop(chunks);
        self.hashers = thread.await??;
        Ok(())
    }

    /// Discards the content. A pipe or device can't do that.
    pub(crate) fn restart(&mut self) -> io::Result<()> {
        self.hashers = Hashers::new();
        self.open_file().set_len(0)?;
        self.open_file().rewind()
    }

    /// Syncs and closes the file, so that thousands of uncommitted parts do not exhaust file
    /// descriptors.
    pub(crate) fn close(&mut self) -> io::Result<()> {
        match self.file.take() {
            Some(file) if self.temporary.is_some() => sync_file(&file),
            _ => Ok(()),
        }
    }

    /// Like [`Self::close`], and lets other downloads continue meanwhile.
    pub(super) async fn sync_in_background(&mut self) -> io::Result<()> {
        let file = self.file.take().expect("the part is open");
        spawn_blocking(move || sync_file(&file)).await?
    }

    fn open_file(&self) -> &File {
        self.file.as_ref().expect("a closed part is not written")
    }

    /// Where the content can be read before the commit; `None` for a pipe or device.
    pub fn temporary(&self) -> Option<&Path> {
        self.temporary.as_deref()
    }

    pub const fn size_bytes(&self) -> u64 {
        self.hashers.size_bytes
    }

    pub(crate) fn digest(&self) -> Digest {
        self.hashers.digest()
    }

    pub(crate) fn set_source_name(&mut self, name: Option<String>) {
        self.source_name = name;
    }

    /// Renames the file to its final name. Warns if the user chose a misleading extension.
    pub fn commit(self) -> Result<(), Error> {
        let (can_replace, warning) = (self.can_replace, self.extension_warning());
        let (failed, folders) = (cannot_write(&self.path), Rc::clone(&self.folders));
        self.rename(can_replace).map_err(failed)?;
        folders.sync();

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

    /// The new name is durable only after [`NewFolders::sync`].
    pub(super) fn rename(mut self, can_replace: bool) -> io::Result<()> {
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
        self.folders.add_unsynced(&self.path);
        renamed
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
    /// The folders with new entries, each of which is synced once for many files.
    unsynced: RefCell<BTreeSet<PathBuf>>,
}

impl NewFolders {
    pub(super) fn create(&self, folder: &Path) -> io::Result<()> {
        let is_missing = |path: &&Path| !path.as_os_str().is_empty() && !path.is_dir();
        let missing: Vec<&Path> = folder.ancestors().take_while(is_missing).collect();
        for path in missing.into_iter().rev() {
            match fs::create_dir(path) {
                Ok(()) => {
                    self.paths.borrow_mut().push(path.to_owned());
                    self.add_unsynced(path);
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

    /// Best effort: folders cannot be synced on Windows, on network shares, or if they are write-only.
    pub(super) fn sync(&self) {
        for path in self.unsynced.take() {
            drop(durable::sync(&path));
        }
    }

    fn add_unsynced(&self, entry: &Path) {
        self.unsynced.borrow_mut().insert(parent(entry).to_owned());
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
