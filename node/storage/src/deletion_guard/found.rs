//! The `found` folders, which hold the originals that the catalogue doesn't know.
//!
//! They are plain files under their own names, and administrators can move or delete them. A record
//! keeps the label of each, so that an import knows its project, card and sequence.

use std::collections::BTreeSet;
use std::fs;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use node_base::file_hash::hash_file;
use protocol::id::BlobHash;
use protocol::time::Timestamp;
use serde::{Deserialize, Serialize};

use super::Permit;
use crate::blob::labels::Entry;
use crate::blob::labels::named_folder::{self, Method};
use crate::blob::{Error, Store};

/// The subfolder with the records. The names of originals never start with a dot.
const RECORDS: &str = ".labels";

/// The folder inside `blobs`, for a store on a disk of its own. It is nested, because a hash
/// directly in a subfolder of `blobs` would be listed as a stored original.
const INSIDE_STORE: &str = "unknown/found";

/// An original that was set aside.
#[derive(Debug, Clone)]
pub struct Original {
    /// The `found` folder.
    root: PathBuf,
    /// Its names within `root`; never empty.
    names: Vec<PathBuf>,
    pub size_bytes: u64,
    /// `None` if an earlier release set it aside.
    pub hash: Option<BlobHash>,
    /// The entries of its label.
    pub uses: Vec<Entry>,
    /// A record that can't be read, and that may have this file's project and lock.
    unread_record: Option<PathBuf>,
}

/// The contents of the `found` folders.
#[derive(Debug, Default)]
pub struct Listing {
    pub originals: Vec<Original>,
    /// The subfolders and records that can't be read.
    pub errors: Vec<Error>,
}

/// Why an administrator removes an original that was set aside.
#[derive(Debug, Clone, Copy)]
pub enum Removal<'a> {
    /// It was uploaded again, and the new copies are verified.
    Imported,
    /// See [`Original::is_locked`].
    Purged {
        locked_projects: &'a [String],
        now: Timestamp,
    },
}

#[derive(Debug, Serialize, Deserialize)]
struct Record {
    hash: BlobHash,
    names: Vec<PathBuf>,
    files: Vec<Entry>,
}

impl Original {
    /// Its path within the `found` folder.
    pub fn name(&self) -> &Path {
        &self.names[0]
    }

    pub fn path(&self) -> PathBuf {
        self.root.join(self.name())
    }

    /// Whether it belongs to one of `locked_projects`, or its label has a lock that runs at `now`.
    /// The catalogue may have lost that lock together with the file.
    pub fn is_locked(&self, locked_projects: &[String], now: Timestamp) -> bool {
        locked_projects
            .iter()
            .any(|project| self.name().starts_with(project))
            || self.uses.iter().any(|entry| {
                entry.locked_until > Some(now) || locked_projects.contains(&entry.project)
            })
    }

    /// Reads the file under each of its names, and returns its hash. Blocks on the disk.
    ///
    /// # Errors
    /// It can't be read, or has changed since it was stored.
    pub fn verify(&self) -> io::Result<BlobHash> {
        self.require_record()?;
        let Some(hash) = self.hash else {
            return hash_file(&self.path());
        };

        for name in &self.names {
            if hash_file(&self.root.join(name))? != hash {
                let problem = "it is damaged: it does not match its hash";
                return Err(io::Error::new(ErrorKind::InvalidData, problem));
            }
        }
        Ok(hash)
    }

    /// Deletes the file.
    ///
    /// # Errors
    /// It is purged although it is or may be locked, or the disk fails.
    pub fn remove(&self, removal: Removal<'_>) -> io::Result<()> {
        self.require_record()?;
        if let Removal::Purged {
            locked_projects,
            now,
        } = removal
            && self.is_locked(locked_projects, now)
        {
            return Err(io::Error::other("a project's lock protects it"));
        }

        for name in &self.names {
            fs::remove_file(self.root.join(name))?;

            for folder in name
                .ancestors()
                .skip(1)
                .filter(|folder| *folder != Path::new(""))
            {
                // This fails while the folder has other files.
                drop(fs::remove_dir(self.root.join(folder)));
            }
        }

        self.hash.map_or(Ok(()), |hash| {
            fs::remove_file(record_path(&self.root, &hash))
        })
    }

    fn require_record(&self) -> io::Result<()> {
        self.unread_record.as_ref().map_or(Ok(()), |record| {
            Err(io::Error::other(format!(
                "its project and lock may be in {}, which can't be read",
                record.display()
            )))
        })
    }
}

/// Makes [`is_searching`] true until the result is dropped, if the file system supports locks.
pub fn begin_search(blobs: &Path) -> Option<fs::File> {
    let folder = fs::File::open(blobs).ok()?;
    folder.try_lock_shared().ok()?;
    Some(folder)
}

/// Whether a node is searching the store at `blobs` for unknown originals. Until it has finished,
/// [`list`] can lack files and their labels.
pub fn is_searching(blobs: &Path) -> bool {
    fs::File::open(blobs)
        .is_ok_and(|folder| matches!(folder.try_lock(), Err(fs::TryLockError::WouldBlock)))
}

/// The number of files that were set aside from the store at `blobs`, without those in folders that
/// can't be read. Blocks on the disk.
pub fn count(blobs: &Path) -> usize {
    let files = roots(blobs).map(|root| files_in(&root, &mut Vec::new()).len());
    files.iter().sum()
}

/// Lists the originals that were set aside from the store at `blobs`. Blocks on the disk.
pub fn list(blobs: &Path) -> Listing {
    let mut listing = Listing::default();

    for root in roots(blobs) {
        let mut files = files_in(&root, &mut listing.errors);
        let mut record_errors = Vec::new();
        let records = records_in(&root, &mut record_errors);
        let unread_record = record_errors.iter().find_map(|error| match error {
            Error::Io { path, .. } => Some(path.clone()),
            _ => None,
        });
        listing.errors.append(&mut record_errors);

        let mut add = |names: Vec<PathBuf>, hash: Option<BlobHash>, uses| {
            let path = root.join(&names[0]);
            match path.metadata() {
                Ok(file) => listing.originals.push(Original {
                    size_bytes: file.len(),
                    root: root.clone(),
                    names,
                    hash,
                    uses,
                    unread_record: unread_record.clone().filter(|_| hash.is_none()),
                }),
                Err(error) => listing.errors.push(Error::io("cannot read", &path)(error)),
            }
        };

        for mut record in records {
            record.names.retain(|name| files.remove(name));
            if !record.names.is_empty() {
                add(record.names, Some(record.hash), record.files);
            }
        }
        for name in files {
            add(vec![name], None, Vec::new());
        }
    }

    listing.originals.sort_by_cached_key(Original::path);
    listing
}

/// Moves an original out of the store, and returns its new path. It goes to `folder`, unless that
/// is on another disk, which may be too small for it.
pub(super) fn set_aside(
    store: &Store,
    permit: &Permit<'_>,
    folder: &Path,
) -> Result<PathBuf, Error> {
    let files = store.label(permit.hash())?.files;
    let path = link(store, permit.hash(), folder, files)
        .map_err(Error::io("cannot move an unknown original to", folder))?;

    store.remove(permit)?;
    Ok(path)
}

/// Sets aside files that the catalogue has lost, although it has others with the same contents. The
/// original stays in the store for those.
pub(crate) fn set_aside_uses(
    store: &Store,
    hash: &BlobHash,
    files: Vec<Entry>,
) -> io::Result<PathBuf> {
    // The sweep holds this lock while it writes to the same folder.
    let _lock = store.lock();
    let [folder, _] = roots(store.root());
    link(store, hash, &folder, files)
}

fn link(
    store: &Store,
    hash: &BlobHash,
    folder: &Path,
    mut files: Vec<Entry>,
) -> io::Result<PathBuf> {
    let blob = store.path(hash);
    let root = if is_on_other_disk(&blob, folder) {
        store.root().join(INSIDE_STORE)
    } else {
        folder.to_owned()
    };

    // Other uses of the original may have been set aside before.
    if let Ok(bytes) = fs::read(record_path(&root, hash))
        && let Ok(mut earlier) = serde_json::from_slice::<Record>(&bytes)
    {
        earlier.files.retain(|entry| !files.contains(entry));
        files.append(&mut earlier.files);
    }

    let mut paths = named_folder::add(&blob, hash, &files, &root, Method::Link)?;
    let names = paths
        .iter()
        .filter_map(|path| path.strip_prefix(&root).ok());
    let record = Record {
        hash: *hash,
        names: names.map(Path::to_owned).collect(),
        files,
    };
    durable::create_dir_all(&root.join(RECORDS), 0o777)?;
    durable::replace(
        &record_path(&root, hash),
        &serde_json::to_vec(&record)?,
        0o666,
    )?;

    Ok(paths.swap_remove(0))
}

/// Tries a hard link, because device numbers don't tell two mounts of one disk apart.
fn is_on_other_disk(blob: &Path, folder: &Path) -> bool {
    let link = folder.join(".link");
    // It exists only after a crash.
    drop(fs::remove_file(&link));

    durable::create_dir_all(folder, 0o777)
        .and_then(|()| fs::hard_link(blob, &link))
        .and_then(|()| fs::remove_file(&link))
        .is_err_and(|error| error.kind() == ErrorKind::CrossesDevices)
}

fn roots(blobs: &Path) -> [PathBuf; 2] {
    [blobs.with_file_name("found"), blobs.join(INSIDE_STORE)]
}

fn record_path(root: &Path, hash: &BlobHash) -> PathBuf {
    root.join(RECORDS).join(format!("{hash}.json"))
}

/// Newest first, because the name of a file that was removed by hand can be used again.
fn records_in(root: &Path, errors: &mut Vec<Error>) -> Vec<Record> {
    let folder = root.join(RECORDS);
    let mut records = Vec::new();

    for name in files_in(&folder, errors) {
        // The node can rename an unfinished record at any moment, so that isn't read.
        let path = folder.join(name);
        if path.extension().is_none_or(|extension| extension != "json") {
            continue;
        }

        let read = || Ok((path.metadata()?.modified()?, fs::read(&path)?));
        match read() {
            // The file of a damaged record is listed without its label.
            Ok((written_at, bytes)) => {
                let record = serde_json::from_slice::<Record>(&bytes).ok();
                let record = record.filter(|record| path == record_path(root, &record.hash));
                records.extend(record.map(|record| (written_at, record)));
            }
            Err(error) => errors.push(Error::io("cannot read", &path)(error)),
        }
    }

    records.sort_by_key(|(written_at, _)| *written_at);
    let newest_first = records.into_iter().rev();
    newest_first.map(|(_, record)| record).collect()
}

/// The relative paths of the files below `root`, without hidden files and symbolic links.
fn files_in(root: &Path, errors: &mut Vec<Error>) -> BTreeSet<PathBuf> {
    let mut files = BTreeSet::new();
    let mut folders = vec![PathBuf::new()];

    while let Some(folder) = folders.pop() {
        let path = root.join(&folder);
        let mut read = || -> io::Result<()> {
            for entry in fs::read_dir(&path)? {
                let entry = entry?;
                let name = entry.file_name();
                if name.as_encoded_bytes().starts_with(b".") {
                    continue;
                }

                let kind = entry.file_type()?;
                if kind.is_dir() {
                    folders.push(folder.join(name));
                } else if kind.is_file() {
                    files.insert(folder.join(name));
                }
            }
            Ok(())
        };

        if let Err(error) = read()
            && error.kind() != ErrorKind::NotFound
        {
            errors.push(Error::io("cannot list", &path)(error));
        }
    }

    files
}

#[cfg(test)]
mod tests {
    use std::time::{Duration, SystemTime};

    use super::*;
    use crate::deletion_guard::{LocalStatus, sweep_store};

    /// Sweeps a store whose files the catalogue doesn't know.
    fn set_all_aside(store: &Store, folder: &Path) {
        let later = SystemTime::now() + Duration::from_hours(1);
        let status = |_: &BlobHash| LocalStatus::Unknown;
        sweep_store(store, later, Duration::ZERO, folder, status).unwrap();
    }

    fn store_with_file(dir: &Path) -> (Store, BlobHash) {
        let store = Store::open(dir.join("blobs")).unwrap();
        let hash = BlobHash::of(b"footage");
        drop(store.add_all(&[(hash, b"footage".as_slice())]).unwrap());

        // A file that this process has added would count as a refused upload.
        (Store::open(store.root()).unwrap(), hash)
    }

    #[test]
    fn files_are_listed_with_and_without_a_record_until_they_are_removed() {
        let dir = tempfile::tempdir().unwrap();
        let (store, hash) = store_with_file(dir.path());
        let folder = dir.path().join("found");
        set_all_aside(&store, &folder);
        let path = folder.join(hash.to_string());
        fs::create_dir(folder.join("zoo")).unwrap();
        fs::write(folder.join("zoo/old.mov"), b"old").unwrap();

        let originals = list(store.root()).originals;
        assert_eq!(count(store.root()), 2);
        assert_eq!(originals[0].verify().unwrap(), hash);
        assert_eq!(originals[1].verify().unwrap(), BlobHash::of(b"old"));

        fs::remove_file(&path).unwrap();
        fs::write(&path, b"damaged").unwrap();
        originals[0].verify().unwrap_err();

        for original in originals {
            original.remove(Removal::Imported).unwrap();
        }
        assert_eq!(count(store.root()), 0);
        assert!(!folder.join("zoo").exists());
    }

    #[test]
    fn a_file_whose_lock_is_running_or_unknown_is_not_purged() {
        let dir = tempfile::tempdir().unwrap();
        let folder = dir.path().join("found");
        fs::create_dir_all(folder.join("Coast")).unwrap();
        fs::write(folder.join("Coast/a.mov"), b"a").unwrap();
        let purge = |locked_projects: &[String]| {
            let listing = list(&dir.path().join("blobs"));
            let removal = Removal::Purged {
                locked_projects,
                now: Timestamp::default(),
            };
            (listing.errors.len(), listing.originals[0].remove(removal))
        };

        purge(&["Coast".to_owned()]).1.unwrap_err();

        // Unlike a permission, a file in place of the records' folder also stops root.
        fs::write(folder.join(RECORDS), b"").unwrap();
        let (errors, purged) = purge(&[]);
        assert_eq!(errors, 1);
        assert!(purged.unwrap_err().to_string().contains(RECORDS));

        fs::remove_file(folder.join(RECORDS)).unwrap();
        purge(&[]).1.unwrap();
    }

    #[test]
    fn a_search_is_visible_outside_the_store() {
        let dir = tempfile::tempdir().unwrap();
        let [busy, idle] = ["a", "b"].map(|name| Store::open(dir.path().join(name)).unwrap());

        let _search = begin_search(busy.root()).unwrap();

        assert!(is_searching(busy.root()));
        assert!(!is_searching(idle.root()));
    }

    #[test]
    fn a_file_that_stays_on_the_disk_of_the_store_is_not_a_stored_original() {
        let dir = tempfile::tempdir().unwrap();
        let (store, hash) = store_with_file(dir.path());

        set_all_aside(&store, &store.root().join(INSIDE_STORE));

        assert!(store.list().unwrap().is_empty());
        assert_eq!(list(store.root()).originals[0].hash, Some(hash));
    }
}
