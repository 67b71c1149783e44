//! Lists the files of a folder, and detects which have stopped changing.

pub mod backlog;
pub mod deliveries;
pub mod filter;
pub mod frames;
pub mod skipped;
pub mod stable_files;

use std::collections::BTreeMap;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::time::UNIX_EPOCH;

use tracing::debug;

use crate::delivery_journal::FOLDER;
use crate::platform;
use deliveries::Deliveries;
use filter::Filter;
use skipped::Reason;
use stable_files::FileStamp;

/// Maximum number of files in a watched folder. Exceeding it is an error.
pub const FILES_MAX: usize = 100_000;

/// Folder for imported files with `after = "move"`; its contents are ignored.
pub const TAKEN: &str = "taken";

/// The files of a folder.
#[derive(Debug, Default)]
pub struct Listing {
    pub files: BTreeMap<PathBuf, FileStamp>,
    /// Files and subfolders that could not be read, so their state is unknown.
    pub unreadable: Vec<PathBuf>,
    /// Files and folders that are not listed, except for those that operating systems create.
    pub skipped: BTreeMap<PathBuf, Reason>,
    /// The entries that operating systems create, and that are not listed.
    pub system_files: Vec<PathBuf>,
    /// Subfolders without any listed file or folder.
    pub empty_folders: Vec<PathBuf>,
}

/// Lists every file below `root` that looks finished, by its relative path. Symbolic links are not
/// followed, so no file outside the folder is ever imported. Files that the cluster has delivered are
/// left out.
///
/// # Errors
/// The folder cannot be read, or has more than 100,000 files.
pub fn files(root: &Path, deliveries: &mut Deliveries) -> io::Result<BTreeMap<PathBuf, FileStamp>> {
    list(root, FILES_MAX, deliveries, &Filter::default()).map(|listing| listing.files)
}

/// Like [`files`], with a limit of `files_max` files, and without those that `filter` skips.
///
/// # Errors
/// The folder cannot be read, or has more files than the limit.
pub fn list(
    root: &Path,
    files_max: usize,
    deliveries: &mut Deliveries,
    filter: &Filter,
) -> io::Result<Listing> {
    walk(root, files_max, deliveries, Some(filter))
}

/// Lists a folder that a user uploads. No program is writing into it, so files with temporary names
/// and folders named [`TAKEN`] are listed too.
///
/// # Errors
///
/// The folder cannot be read, or has more than [`FILES_MAX`] files.
pub fn finished(root: &Path) -> io::Result<Listing> {
    walk(root, FILES_MAX, &mut Deliveries::default(), None)
}

/// Lists a folder. `filter` is `None` for a folder that a user uploads.
fn walk(
    root: &Path,
    files_max: usize,
    deliveries: &mut Deliveries,
    filter: Option<&Filter>,
) -> io::Result<Listing> {
    let (mut found, mut delivered) = (Listing::default(), Vec::new());
    let mut skipped = BTreeMap::new();
    let mut system_files = Vec::new();
    let mut skip = |path: &Path, reason| {
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        if skipped::is_system_file(&name) {
            system_files.push(path.to_owned());
        } else {
            skipped.insert(path.to_owned(), reason);
        }
    };
    let mut folders = vec![PathBuf::new()];
    while let Some(folder) = folders.pop() {
        let is_subfolder = !folder.as_os_str().is_empty();
        let entries = match fs::read_dir(root.join(&folder)) {
            Ok(entries) => entries,
            // One unreadable subfolder must not hide the others.
            Err(error) if is_subfolder => {
                debug!(folder = %root.join(&folder).display(), %error, "skipped an unreadable folder");
                skip(&folder, Reason::Unreadable);
                continue;
            }
            Err(error) => return Err(error),
        };
        let mut files = Vec::new();
        let queued = folders.len();
        for entry in entries {
            let entry = match entry {
                Ok(entry) => entry,
                Err(_) if is_subfolder => {
                    skip(&folder, Reason::Unreadable);
                    break;
                }
                Err(error) => return Err(error),
            };
            let path = folder.join(entry.file_name());
            let Ok(kind) = entry.file_type() else {
                skip(&path, Reason::Unreadable);
                continue;
            };
            if kind.is_dir() && path.ends_with(FOLDER) {
                delivered.push(folder.clone());
            } else if let Some(reason) = skipped::reason(&path, kind, filter) {
                skip(&path, reason);
            } else if kind.is_dir() {
                folders.push(path);
            } else {
                files.push(entry);
            }
        }
        if is_subfolder && files.is_empty() && folders.len() == queued {
            found.empty_folders.push(folder.clone());
        }
        if let Some(frames) = filter.and_then(|it| it.frames.as_ref()) {
            frames.leave_out(&folder, &mut files, &mut found);
        }
        for entry in files {
            let path = folder.join(entry.file_name());
            if let Ok(metadata) = entry.metadata() {
                if found.files.len() >= files_max {
                    return Err(io::Error::other(format!(
                        "it contains more than {files_max} files"
                    )));
                }
                found.files.insert(path, stamp(&metadata));
            } else {
                skip(&path, Reason::Unreadable);
            }
        }
    }
    let unreadable = skipped
        .iter()
        .filter(|(_, why)| **why == Reason::Unreadable);
    found.unreadable = unreadable.map(|(path, _)| path.clone()).collect();
    found.skipped.extend(skipped);
    found.system_files = system_files;
    deliveries.leave_out(root, delivered, &mut found)?;
    Ok(found)
}

/// Whether a folder has any entries. An unmounted mount point has none.
pub fn has_entries(folder: &Path) -> io::Result<bool> {
    Ok(fs::read_dir(folder)?.next().transpose()?.is_some())
}

pub fn stamp(metadata: &fs::Metadata) -> FileStamp {
    let modified = metadata.modified().unwrap_or(UNIX_EPOCH);
    let modified_ns = match modified.duration_since(UNIX_EPOCH) {
        Ok(after) => after.as_nanos().cast_signed(),
        Err(before) => -before.duration().as_nanos().cast_signed(),
    };
    FileStamp {
        size_bytes: metadata.len(),
        modified_ns,
        inode: platform::inode(metadata),
        changed_ns: platform::changed_ns(metadata),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn modification_times_are_exact_before_and_after_1970() {
        let file = tempfile::tempfile().unwrap();
        let span = std::time::Duration::from_millis(1500);
        for (time, sign) in [(UNIX_EPOCH + span, 1), (UNIX_EPOCH - span, -1)] {
            file.set_modified(time).unwrap();
            let stamp = stamp(&file.metadata().unwrap());
            assert_eq!(stamp.modified_ns, sign * 1_500_000_000);
        }
    }

    #[test]
    fn recycle_bins_and_caches_are_skipped_unless_a_user_uploads_the_folder() {
        let dir = tempfile::tempdir().unwrap();
        for folder in ["Day 1", "#recycle", "@eaDir", "Day 1/Proxies", "renders"] {
            fs::create_dir_all(dir.path().join(folder)).unwrap();
            fs::write(dir.path().join(folder).join("a.mov"), "x").unwrap();
        }
        let filter = Filter::configured(&["renders".to_owned()], None, None, None).unwrap();
        let found = list(dir.path(), 10, &mut Deliveries::default(), &filter).unwrap();
        let names: Vec<_> = found
            .files
            .keys()
            .filter_map(|path| path.to_str())
            .collect();
        assert_eq!(names, ["Day 1/a.mov"]);
        assert_eq!(found.skipped[Path::new("#recycle")], Reason::Ignored);
        assert_eq!(found.skipped[Path::new("renders")], Reason::Excluded);
        assert_eq!(finished(dir.path()).unwrap().files.len(), 5);
    }

    #[test]
    fn links_hidden_files_and_imported_files_are_ignored() {
        let dir = tempfile::tempdir().unwrap();
        let root = dir.path().join("in");
        fs::create_dir_all(root.join("A001/clip")).unwrap();
        fs::create_dir_all(root.join("taken")).unwrap();
        fs::write(dir.path().join("secret.mov"), "x").unwrap();
        for path in [
            "a.mov",
            "A001/clip/b.mov",
            ".c.mov",
            "d.mov.part",
            "taken/e.mov",
        ] {
            fs::write(root.join(path), "x").unwrap();
        }
        std::os::unix::fs::symlink(dir.path().join("secret.mov"), root.join("f.mov")).unwrap();
        std::os::unix::fs::symlink(dir.path(), root.join("up")).unwrap();
        let found = files(&root, &mut Deliveries::default()).unwrap();
        let names: Vec<_> = found.keys().filter_map(|path| path.to_str()).collect();
        assert_eq!(names, ["A001/clip/b.mov", "a.mov"]);
        let nowhere = dir.path().join("nowhere");
        assert!(files(&nowhere, &mut Deliveries::default()).is_err());
    }
}
