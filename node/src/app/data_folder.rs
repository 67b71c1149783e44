//! Locks the data folder, and keeps out versions that cannot read its format.

use std::fs::{self, File, Permissions, TryLockError};
use std::io;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::Context;
use parking_lot::Mutex;
use protocol::format_level::FormatLevel;
use serde::{Deserialize, Serialize};
use tracing::warn;

/// File with the highest format level that may be in the folder. Absent at the first format level.
const FORMAT: &str = "format.json";

/// Name of the lock: a file at format level 1, and a folder at later levels. This keeps out
/// binaries that support only level 1. They do not read [`FORMAT`], but they open the lock first
/// and exit if it is a folder.
pub(crate) const LOCK: &str = "lock";
/// The lock file inside the [`LOCK`] folder.
pub(crate) const HELD: &str = "held";

/// Mode of a folder that only the node's user can enter.
const PRIVATE: u32 = 0o700;
/// Subfolders with the catalogue, which contains review links and signing keys.
const CATALOGUE: [&str; 3] = ["raft", "snap", "replaced"];

/// How long to wait for a lock that another process holds.
const FREE_WITHIN: Duration = Duration::from_millis(500);

/// Contents of [`FORMAT`].
#[derive(Debug, Serialize, Deserialize)]
struct Format {
    level: FormatLevel,
    /// Version of the binary that wrote it.
    program: String,
}

/// The folder was written by a newer version. Nothing was changed.
#[derive(Debug, thiserror::Error)]
#[error(
    "the data folder {} was written by version {program} and cannot be read by this version ({}); run version {program} or later. Nothing was changed",
    path.display(),
    env!("CARGO_PKG_VERSION")
)]
pub(crate) struct TooNew {
    path: PathBuf,
    program: String,
}

/// The locked data folder. Unlocked when the last clone is dropped.
#[derive(Debug, Clone)]
pub(crate) struct DataFolder {
    path: PathBuf,
    locks: Arc<Mutex<Vec<File>>>,
}

impl DataFolder {
    /// Creates the folder if needed and locks it.
    ///
    /// # Errors
    /// [`TooNew`]; the folder is in use, or cannot be written.
    pub(crate) fn open(path: &Path) -> anyhow::Result<Self> {
        let unusable = || format!("cannot use the data folder {}", path.display());
        let path = create(path)
            .and_then(|()| fs::canonicalize(path))
            .with_context(unusable)?;
        let format = read(&path).map_err(|error| unreadable_format(&path, error))?;
        if let Some(Format { program, .. }) =
            format.filter(|found| found.level > FormatLevel::NEWEST)
        {
            return Err(TooNew { path, program }.into());
        }
        let lock = lock_file(&path).with_context(unusable)?;
        match take(&lock) {
            Ok(()) => {}
            Err(TryLockError::WouldBlock) => anyhow::bail!(
                "the data folder {} is in use by a running node: stop that node first, or choose another folder with --data-dir",
                path.display()
            ),
            Err(TryLockError::Error(error)) => {
                return Err(error)
                    .with_context(|| format!("cannot lock the data folder {}", path.display()));
            }
        }
        protect(&path);
        Ok(Self {
            path,
            locks: Arc::new(Mutex::new(vec![lock])),
        })
    }

    pub(crate) fn path(&self) -> &Path {
        &self.path
    }

    /// The highest format level that may be in the folder.
    pub(crate) fn level(&self) -> io::Result<FormatLevel> {
        Ok(read(&self.path)?.map_or(FormatLevel::FIRST, |format| format.level))
    }

    /// Durably records that the folder may contain data of format level `level` from now on. Does
    /// blocking disk I/O.
    pub(crate) fn support(&self, level: FormatLevel) -> io::Result<()> {
        let mut locks = self.locks.lock();
        if self.level()? < level {
            write(&self.path, level)?;
        }
        if !self.path.join(LOCK).is_dir() {
            locks.push(crate::legacy::lock_out_first_level(&self.path)?);
        }
        Ok(())
    }
}

fn unreadable_format(path: &Path, error: io::Error) -> anyhow::Error {
    let file = path.join(FORMAT);
    let context = if error.raw_os_error().is_some() {
        format!("cannot read {}", file.display())
    } else {
        format!(
            "{} is damaged; delete it, and start the version that last used this data folder, or a newer one",
            file.display()
        )
    };
    anyhow::Error::new(error).context(context)
}

/// Creates the folder with mode 0700 unless it exists. Missing parents get the default mode.
fn create(path: &Path) -> io::Result<()> {
    if let Some(parent) = path.parent() {
        durable::create_dir_all(parent, 0o777)?;
    }
    durable::create_dir_all(path, PRIVATE)
}

/// Restricts the catalogue's subfolders to the node's user in an existing data folder. The mode of
/// the data folder itself is not changed, because a web server or a backup job may read `origin` or
/// `blobs` as another user.
fn protect(path: &Path) {
    let allows = |path: &Path, bits: u32| {
        fs::metadata(path).is_ok_and(|found| found.permissions().mode() & bits != 0)
    };
    for folder in CATALOGUE.map(|name| path.join(name)) {
        if allows(&folder, 0o077)
            && let Err(error) = fs::set_permissions(&folder, Permissions::from_mode(PRIVATE))
        {
            warn!(folder = %folder.display(), %error, "cannot restrict the permissions of the catalogue folder");
        }
    }
    if allows(path, 0o007) {
        warn!(folder = %path.display(), "all users on this machine can read the media in the data folder; run chmod o-rwx on it to prevent that");
    }
}

/// Locks a file, retrying briefly: a child that the previous owner has just forked shares the lock
/// until it calls `exec`.
fn take(lock: &File) -> Result<(), TryLockError> {
    let began = Instant::now();
    loop {
        match lock.try_lock() {
            Err(TryLockError::WouldBlock) if began.elapsed() < FREE_WITHIN => {
                std::thread::sleep(FREE_WITHIN / 50);
            }
            taken => return taken,
        }
    }
}

fn read(path: &Path) -> io::Result<Option<Format>> {
    match fs::read(path.join(FORMAT)) {
        Ok(bytes) => Ok(Some(serde_json::from_slice(&bytes)?)),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(error) => Err(error),
    }
}

fn write(path: &Path, level: FormatLevel) -> io::Result<()> {
    let format = Format {
        level,
        program: env!("CARGO_PKG_VERSION").to_owned(),
    };
    let bytes = serde_json::to_vec_pretty(&format)?;
    durable::replace(&path.join(FORMAT), &bytes, 0o666)
}

fn lock_file(path: &Path) -> io::Result<File> {
    let lock = path.join(LOCK);
    if lock.is_dir() {
        return File::create(lock.join(HELD));
    }
    File::create(lock)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Whether a binary that supports only format level 1 could lock the folder.
    fn opens_at_first_level(path: &Path) -> bool {
        File::create(path.join(LOCK)).is_ok_and(|file| take(&file).is_ok())
    }

    #[test]
    fn a_folder_is_used_by_one_process_at_every_level() {
        let dir = tempfile::tempdir().unwrap();
        let folder = DataFolder::open(dir.path()).unwrap();
        assert!(DataFolder::open(dir.path()).is_err());
        assert!(!opens_at_first_level(dir.path()));
        folder.support(FormatLevel::new(2)).unwrap();
        let refused = DataFolder::open(dir.path()).unwrap_err().to_string();
        assert!(refused.contains("in use"), "{refused}");
        drop(folder);
        assert!(!opens_at_first_level(dir.path()), "it cannot read level 2");
        let folder = DataFolder::open(dir.path()).unwrap();
        folder.support(FormatLevel::new(2)).unwrap();
        drop(folder);
        assert!(DataFolder::open(dir.path()).is_ok());
    }

    fn mode(path: &Path) -> u32 {
        fs::metadata(path).unwrap().permissions().mode() & 0o777
    }

    #[test]
    fn a_new_folder_is_private() {
        let dir = tempfile::tempdir().unwrap();
        let folder = DataFolder::open(&dir.path().join("missing/data")).unwrap();
        assert_eq!(mode(folder.path()), 0o700);
    }

    #[test]
    fn an_existing_folder_keeps_its_mode_but_its_catalogue_becomes_private() {
        let dir = tempfile::tempdir().unwrap();
        let folders = ["", "origin", "raft", "snap", "replaced"].map(|name| dir.path().join(name));
        for folder in &folders {
            fs::create_dir_all(folder).unwrap();
            fs::set_permissions(folder, Permissions::from_mode(0o755)).unwrap();
        }
        DataFolder::open(dir.path()).unwrap();
        let modes = folders.map(|folder| mode(&folder));
        assert_eq!(modes, [0o755, 0o755, 0o700, 0o700, 0o700]);
    }

    #[test]
    fn a_folder_of_the_first_level_stays_open_to_its_program() {
        let dir = tempfile::tempdir().unwrap();
        let folder = DataFolder::open(dir.path()).unwrap();
        drop(folder);
        assert!(opens_at_first_level(dir.path()));
        assert!(!dir.path().join(FORMAT).exists());
    }

    #[test]
    fn a_folder_of_a_newer_program_is_refused_and_left_as_it_was() {
        let dir = tempfile::tempdir().unwrap();
        write(dir.path(), FormatLevel::NEWEST.next()).unwrap();
        let error = DataFolder::open(dir.path()).unwrap_err();
        assert!(error.is::<TooNew>(), "{error}");
        let names: Vec<_> = fs::read_dir(dir.path()).unwrap().collect();
        assert_eq!(names.len(), 1);
    }
}
