//! Finds changes in a tree of folders without listing all of it. All functions block on the disk.
//!
//! New files change the modification time of their folder, which is cheap to poll. Overwritten files
//! don't, so folders with sequences are also listed regularly, and watched with inotify.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io;
use std::mem::MaybeUninit;
use std::os::fd::OwnedFd;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use node_base::listing::filter::Filter;
use node_base::listing::frames::{FolderListing, list_folder, split};
use node_base::listing::stable_files::FileStamp;
use node_base::listing::{has_entries, stamp};
use protocol::sequence::name::Pattern;
use protocol::time::{Span, Timestamp};
use rustix::fs::inotify;
use tracing::debug;

use super::tracker::{Frames, Stamp};

/// Longest interval between listings of a folder with sequences, in milliseconds.
const IDLE_MS: u64 = 30_000;
/// Interval between listings of other folders, in case their times don't change.
const OTHER_MS: u64 = 300_000;
/// A folder is listed in every poll for this long after a change.
const ACTIVE_FOR: Span = Span::from_secs(120);
/// Time per poll for folders that show no sign of a change.
const IDLE_BUDGET: Duration = Duration::from_millis(25);
/// Leaves most of the user's inotify watches to other programs.
const WATCHES: usize = 4096;

/// The sequences in each folder that was listed. A deleted folder has none.
pub(crate) type Listed = BTreeMap<String, BTreeMap<Pattern, Frames>>;

#[derive(Debug, Default)]
struct Folder {
    dir_stamp: Option<FileStamp>,
    subfolders: BTreeSet<String>,
    has_sequences: bool,
    /// Whether something has changed since the last listing.
    is_stale: bool,
    changed_at: Option<Timestamp>,
    listed_at: Option<Timestamp>,
    cost_ms: u64,
    is_unreadable: bool,
    watch: Option<i32>,
}

impl Folder {
    fn is_active(&self, now: Timestamp) -> bool {
        self.changed_at.is_some_and(|it| now.since(it) < ACTIVE_FOR)
    }

    /// The pause between listings. It grows with their cost and with the time since the last change.
    fn pause(&self, now: Timestamp) -> Span {
        let idle_ms = self
            .changed_at
            .map_or(u64::MAX, |it| now.since(it).as_millis());
        let pause_ms = if self.is_stale || (self.has_sequences && self.is_active(now)) {
            self.cost_ms * 4
        } else if self.has_sequences || self.is_unreadable {
            (idle_ms / 120).min(IDLE_MS).max(self.cost_ms * 50)
        } else {
            // Soon after a change, because a second one can leave a coarse time as it is.
            (idle_ms / 2).min(OTHER_MS).max(self.cost_ms * 50)
        };
        Span::from_millis(pause_ms)
    }
}

/// The state of a tree of folders.
#[derive(Debug)]
pub(crate) struct Scanner {
    root: PathBuf,
    filter: Filter,
    folders: BTreeMap<String, Folder>,
    /// When the times of the folders were last read, and the pause until the next time.
    swept: Option<(Timestamp, Span)>,
    inotify: Option<OwnedFd>,
    watches: BTreeMap<i32, String>,
}

impl Scanner {
    pub(crate) fn new(root: PathBuf, filter: Filter) -> Self {
        let flags = inotify::CreateFlags::NONBLOCK | inotify::CreateFlags::CLOEXEC;
        Self {
            root,
            filter,
            folders: [(String::new(), Folder::default())].into(),
            swept: None,
            inotify: inotify::init(flags).ok(),
            watches: BTreeMap::new(),
        }
    }

    /// Lists the folders that are due. `None` if the root is unreadable or empty, as an unmounted
    /// share is.
    pub(crate) fn poll(&mut self, now: Timestamp) -> Option<Listed> {
        has_entries(&self.root).ok()?.then_some(())?;
        self.read_events();
        self.sweep(now);
        let (mut urgent, mut idle) = (Vec::new(), Vec::new());
        for (path, folder) in &self.folders {
            match folder.listed_at {
                Some(at) if at <= now && now.since(at) < folder.pause(now) => {}
                Some(at) if !folder.is_stale && !folder.is_active(now) => {
                    idle.push((at, path.clone()));
                }
                _ => urgent.push(path.clone()),
            }
        }
        let mut listed = Listed::new();
        self.list_all(urgent, now, &mut listed);
        idle.sort_unstable();
        let began = Instant::now();
        for (_, path) in idle
            .into_iter()
            .take_while(|_| began.elapsed() < IDLE_BUDGET)
        {
            self.list_all(vec![path], now, &mut listed);
        }
        Some(listed)
    }

    /// Makes the next poll list a folder, and the following ones too if `is_changed`.
    pub(crate) fn revisit(&mut self, path: &str, is_changed: bool, now: Timestamp) {
        if let Some(folder) = self.folders.get_mut(path) {
            folder.is_stale = true;
            if is_changed {
                folder.changed_at = Some(now);
            }
        }
    }

    /// Whether a folder is known not to exist. It may exist if it is skipped or is below an
    /// unreadable one.
    pub(crate) fn is_deleted(&self, path: &str) -> bool {
        let parents = path.rmatch_indices('/').map(|(end, _)| &path[..end]);
        let nearest = parents.chain([""]).find_map(|it| self.folders.get(it));
        !self.folders.contains_key(path)
            && nearest.is_some_and(|it| it.listed_at.is_some() && !it.is_unreadable)
            && !self.filter.skips(&format!("{path}/-"))
    }

    fn read_events(&mut self) {
        let Some(inotify) = &self.inotify else {
            return;
        };
        let mut buffer = [MaybeUninit::uninit(); 4096];
        let mut events = inotify::Reader::new(inotify, &mut buffer);
        while let Ok(event) = events.next() {
            let path = self.watches.get(&event.wd());
            if let Some(folder) = path.and_then(|it| self.folders.get_mut(it)) {
                folder.is_stale = true;
            }
        }
    }

    /// Marks the folders whose modification time has changed.
    fn sweep(&mut self, now: Timestamp) {
        if self
            .swept
            .is_some_and(|(at, pause)| at <= now && now.since(at) < pause)
        {
            return;
        }
        let began = Instant::now();
        for (path, folder) in &mut self.folders {
            if folder.listed_at.is_some() && dir_stamp(self.root.join(path)) != folder.dir_stamp {
                folder.is_stale = true;
                folder.changed_at = Some(now);
            }
        }
        self.swept = Some((now, Span::from_millis(millis(began) * 10)));
    }

    /// Lists these folders and their new subfolders.
    fn list_all(&mut self, mut paths: Vec<String>, now: Timestamp, listed: &mut Listed) {
        while let Some(path) = paths.pop() {
            let Some(folder) = self.folders.get_mut(&path) else {
                continue;
            };
            let began = Instant::now();
            folder.dir_stamp = dir_stamp(self.root.join(&path));
            let result = list_folder(&self.root, &path, &self.filter);
            folder.is_stale = false;
            folder.listed_at = Some(now);
            folder.cost_ms = millis(began);
            folder.is_unreadable = result.is_err();
            let FolderListing {
                subfolders,
                sequences,
            } = match result {
                Ok(listing) => listing,
                Err(error) => {
                    debug!(path, %error, "cannot list a folder for image sequences");
                    // Only the listing of its parent proves that a folder was deleted.
                    if error.kind() == io::ErrorKind::NotFound {
                        self.revisit(split(&path).0, false, now);
                    }
                    continue;
                }
            };
            folder.has_sequences |= !sequences.is_empty();
            let changed_at = folder.changed_at;
            let before = std::mem::replace(&mut folder.subfolders, subfolders.clone());
            for gone in before.difference(&subfolders) {
                self.remove(gone, listed);
            }
            for new in subfolders.difference(&before) {
                let folder = Folder {
                    changed_at,
                    ..Folder::default()
                };
                self.folders.insert(new.clone(), folder);
                paths.push(new.clone());
            }
            if !sequences.is_empty() {
                self.watch(&path);
            }
            let sequences = sequences.into_iter().map(|(pattern, files)| {
                let files = files
                    .iter()
                    .map(|(number, file)| (*number, Stamp::from(*file)));
                (pattern, files.collect())
            });
            listed.insert(path, sequences.collect());
        }
    }

    fn remove(&mut self, path: &str, listed: &mut Listed) {
        let Some(folder) = self.folders.remove(path) else {
            return;
        };
        // A renamed folder keeps its watch, which may already belong to the new path.
        if let (Some(inotify), Some(watch)) = (&self.inotify, folder.watch)
            && self.watches.get(&watch).is_some_and(|it| it == path)
        {
            self.watches.remove(&watch);
            // The kernel has already removed the watch of a deleted folder.
            inotify::remove_watch(inotify, watch).ok();
        }
        listed.insert(path.to_owned(), BTreeMap::new());
        for subfolder in &folder.subfolders {
            self.remove(subfolder, listed);
        }
    }

    /// Events only arrive for writes from this machine, so a failure just means slower detection.
    fn watch(&mut self, path: &str) {
        let (Some(inotify), Some(folder)) = (&self.inotify, self.folders.get_mut(path)) else {
            return;
        };
        if folder.watch.is_none() && self.watches.len() < WATCHES {
            let flags = inotify::WatchFlags::CLOSE_WRITE;
            folder.watch = inotify::add_watch(inotify, self.root.join(path), flags).ok();
            self.watches
                .extend(folder.watch.map(|it| (it, path.to_owned())));
        }
    }
}

/// Opens the folder, because NFS clients otherwise answer from their attribute cache.
fn dir_stamp(path: PathBuf) -> Option<FileStamp> {
    let metadata: io::Result<_> = File::open(path).and_then(|it| it.metadata());
    metadata.ok().map(|it| stamp(&it))
}

fn millis(since: Instant) -> u64 {
    u64::from(u32::try_from(since.elapsed().as_millis()).unwrap_or(u32::MAX))
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn new_overwritten_and_moved_frames_are_found_without_listing_idle_folders() {
        let dir = tempfile::tempdir().unwrap();
        let write = |path: &str, content: &str| {
            let path = dir.path().join(path);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, content).unwrap();
        };
        // File times are coarse, so an old one makes sure that the next change is visible.
        let age = || File::open(dir.path())?.set_modified(std::time::UNIX_EPOCH);
        let filter = Filter::configured(&[], None, None, None).unwrap();
        let mut scanner = Scanner::new(dir.path().to_owned(), filter);
        let mut millis = 0;
        let mut poll = |scanner: &mut Scanner| {
            millis += 500;
            // The backoff depends on the speed of the machine.
            scanner.swept = None;
            scanner.folders.values_mut().for_each(|it| it.cost_ms = 0);
            let listed = scanner.poll(Timestamp::from_millis(millis))?;
            let listed = listed.into_iter().filter(|(_, it)| !it.is_empty());
            Some(listed.map(|(folder, _)| folder).collect::<Vec<_>>())
        };
        assert_eq!(poll(&mut scanner), None, "an empty mount point");
        write("old/a.1001.exr", "x");
        age().unwrap();
        assert_eq!(poll(&mut scanner).unwrap(), ["old"]);
        assert!(poll(&mut scanner).unwrap().is_empty());
        write("old/a.1001.exr", "y");
        assert_eq!(poll(&mut scanner).unwrap(), ["old"]);
        write("new/v001/a.1001.exr", "x");
        assert_eq!(poll(&mut scanner).unwrap(), ["new/v001"]);
        assert_eq!(poll(&mut scanner).unwrap(), ["new/v001"]);
        age().unwrap();
        poll(&mut scanner);
        fs::rename(dir.path().join("new"), dir.path().join("moved")).unwrap();
        assert_eq!(poll(&mut scanner).unwrap(), ["moved/v001"]);
        assert!(scanner.is_deleted("new/v001") && !scanner.is_deleted("old"));
    }
}
