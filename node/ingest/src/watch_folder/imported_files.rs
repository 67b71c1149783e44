//! Pure: tracks files imported from a watched folder across moves and attribute changes.
//!
//! A file is identified by its content. Its path and attributes only serve to avoid reading it
//! again: a remounted share has different inodes, and a copy or a restored backup can have
//! different timestamps.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use node_base::listing::stable_files::FileStamp;
use protocol::id::{BlobHash, CardId, VideoId};
use protocol::time::{Span, Timestamp};
use serde::{Deserialize, Serialize};

/// How long a file is remembered after it was removed from the folder.
const GONE_KEPT: Span = Span::from_secs(30 * 86_400);
/// Maximum number of removed files that are remembered.
const GONE_MAX: usize = 20_000;

/// An imported file.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct File {
    #[serde(rename = "look")]
    pub stamp: FileStamp,
    /// Content hash. This and `video` are `None` if an older version imported the file.
    pub content: Option<BlobHash>,
    pub video: Option<VideoId>,
    /// The card that it belongs to.
    pub card: Option<CardId>,
    /// When the file was removed from the folder. Not set if all files disappeared at once, because
    /// the share is then assumed to be unmounted.
    pub gone_since: Option<Timestamp>,
    /// Where the file was moved after its import.
    #[serde(default)]
    pub aside: Option<PathBuf>,
    /// It was imported while the node was disconnected, and has yet to be tagged and moved away.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_deferred: bool,
    /// Its inode or change time is new, so it must be hashed: it may have been replaced by a file
    /// with the same size and modification time.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub needs_hash: bool,
}

/// A change to the entry for `path`; a `file` of `None` deletes the entry.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Change {
    pub path: PathBuf,
    pub file: Option<File>,
}

/// The imported files, by path.
#[derive(Debug, Default)]
pub struct ImportedFiles {
    files: BTreeMap<PathBuf, File>,
    by_size: BTreeSet<(u64, PathBuf)>,
}

impl ImportedFiles {
    pub fn apply(&mut self, Change { path, file }: Change) {
        if let Some(old) = self.files.remove(&path) {
            self.by_size.remove(&(old.stamp.size_bytes, path.clone()));
        }
        if let Some(file) = file {
            self.by_size.insert((file.stamp.size_bytes, path.clone()));
            self.files.insert(path, file);
        }
    }

    pub fn files(&self) -> impl ExactSizeIterator<Item = (&PathBuf, &File)> {
        self.files.iter()
    }

    pub fn get(&self, path: &Path) -> Option<&File> {
        self.files.get(path)
    }

    /// Whether this file was imported and is unchanged.
    pub fn has(&self, path: &Path, stamp: &FileStamp) -> bool {
        let file = self.files.get(path);
        file.is_some_and(|file| {
            file.stamp == *stamp && file.gone_since.is_none() && !file.needs_hash
        })
    }

    /// Returns the imported files of this size, which may be duplicates of a new file.
    pub fn of_size(&self, size_bytes: u64) -> impl Iterator<Item = (&Path, &File)> {
        let from = (size_bytes, PathBuf::new());
        self.by_size
            .range(from..)
            .take_while(move |(size, _)| *size == size_bytes)
            .filter_map(|(_, path)| Some((path.as_path(), self.files.get(path)?)))
    }

    /// Compares the known files with a listing of the folder and returns the changes: files that
    /// were moved, have a new inode, or were removed. A removed file that reappears counts as the
    /// same file only if its video `exists`.
    ///
    /// If none of the files is left, the share is assumed to be unmounted, and nothing is marked as
    /// removed.
    pub fn listed(
        &self,
        all: &BTreeMap<PathBuf, FileStamp>,
        now: Timestamp,
        exists: impl Fn(VideoId) -> bool,
    ) -> Vec<Change> {
        let mut changes = BTreeMap::new();
        let is_valid = |file: &File| file.gone_since.is_none() || file.video.is_some_and(&exists);
        let displaced: BTreeMap<FileStamp, (&PathBuf, &File)> = self
            .files
            .iter()
            .filter(|(path, file)| all.get(*path).map(identity) != Some(identity(&file.stamp)))
            .filter(|(_, file)| is_valid(file))
            .map(|(path, file)| (identity(&file.stamp), (path, file)))
            .collect();
        for (path, stamp) in all {
            let before = self.files.get(path);
            if before.is_some_and(|file| file.stamp == *stamp && file.gone_since.is_none()) {
                continue;
            }
            // The path takes precedence over the inode: files with the same size and time, such as
            // the sidecars of a card, may have swapped inodes.
            let back = before.filter(|file| file.stamp.is_like(stamp) && is_valid(file));
            let moved = if back.is_none() {
                displaced.get(&identity(stamp)).copied()
            } else {
                None
            };
            let Some(file) = back.or_else(|| moved.map(|(_, file)| file)) else {
                continue;
            };
            // Older versions recorded no change time, and the first one no hash.
            let may_differ = file.stamp.inode != stamp.inode
                || file
                    .stamp
                    .changed_ns
                    .is_some_and(|ns| Some(ns) != stamp.changed_ns);
            let file = File {
                stamp: *stamp,
                needs_hash: file.needs_hash || (may_differ && file.content.is_some()),
                gone_since: None,
                aside: None,
                ..file.clone()
            };
            changes.insert(path, Some(file));
            if let Some((from, _)) = moved {
                changes.entry(from).or_insert(None);
            }
        }
        let is_there = all.iter().any(|(path, stamp)| {
            let file = self.files.get(path);
            file.is_some_and(|file| file.stamp.is_like(stamp))
        });
        let missing = |path: &PathBuf| !all.contains_key(path) && !changes.contains_key(path);
        let mut gone: Vec<(Timestamp, &PathBuf, &File)> = self
            .files
            .iter()
            .filter(|(path, file)| (is_there || file.gone_since.is_some()) && missing(path))
            .map(|(path, file)| (file.gone_since.unwrap_or(now), path, file))
            .collect();
        gone.sort_by_key(|(since, path, _)| (*since, *path));
        let surplus = gone.len().saturating_sub(GONE_MAX);
        for (index, (since, path, file)) in gone.into_iter().enumerate() {
            if index < surplus || since + GONE_KEPT <= now {
                changes.insert(path, None);
            } else if file.gone_since.is_none() {
                let file = File {
                    gone_since: Some(since),
                    ..file.clone()
                };
                changes.insert(path, Some(file));
            }
        }
        let change = |(path, file): (&PathBuf, _)| Change {
            path: path.clone(),
            file,
        };
        changes.into_iter().map(change).collect()
    }

    /// Finds the known file that was moved to `path`: one that has this content and is no longer at
    /// its recorded path.
    pub fn moved_to<'a>(
        &'a self,
        path: &Path,
        stamp: &FileStamp,
        content: BlobHash,
        all: &BTreeMap<PathBuf, FileStamp>,
    ) -> Option<(&'a Path, &'a File)> {
        self.of_size(stamp.size_bytes).find(|(from, file)| {
            let is_away = file.aside.is_none() && !all.contains_key(*from);
            file.content == Some(content) && *from != path && is_away
        })
    }
}

/// The attributes that a file keeps when it is moved.
fn identity(stamp: &FileStamp) -> FileStamp {
    FileStamp {
        changed_ns: None,
        ..*stamp
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn stamp(size_bytes: u64, modified_ns: i128, inode: u64) -> FileStamp {
        FileStamp {
            size_bytes,
            modified_ns,
            inode,
            changed_ns: None,
        }
    }

    fn video(number: u64) -> VideoId {
        VideoId::derived(Timestamp::default(), number, 0)
    }

    /// Files `a`, `b` and `card/c`, which use 1, 2 and 3 as their size, inode and video number.
    fn known() -> (ImportedFiles, BTreeMap<PathBuf, FileStamp>) {
        let (mut known, mut all) = (ImportedFiles::default(), BTreeMap::new());
        for (number, path) in (1..).zip(["a", "b", "card/c"]) {
            let stamp = stamp(number, 0, number);
            all.insert(PathBuf::from(path), stamp);
            known.apply(Change {
                path: path.into(),
                file: Some(File {
                    stamp,
                    content: Some(BlobHash::of(path.as_bytes())),
                    video: Some(video(number)),
                    ..File::default()
                }),
            });
        }
        (known, all)
    }

    /// Lists the folder, and returns the paths that are not known afterwards.
    fn list(
        known: &mut ImportedFiles,
        secs: i64,
        all: &BTreeMap<PathBuf, FileStamp>,
    ) -> Vec<String> {
        let now = Timestamp::from_millis(secs * 1000);
        // Video 2 was deleted.
        for change in known.listed(all, now, |id| id != video(2)) {
            known.apply(change);
        }
        let again = known.listed(all, now, |id| id != video(2));
        assert_eq!(again, [], "a second look changes nothing");
        let unknown = all.iter().filter(|(path, stamp)| !known.has(path, stamp));
        unknown
            .map(|(path, _)| path.display().to_string())
            .collect()
    }

    fn map(
        all: &BTreeMap<PathBuf, FileStamp>,
        change: impl Fn(&Path, FileStamp) -> Option<(PathBuf, FileStamp)>,
    ) -> BTreeMap<PathBuf, FileStamp> {
        all.iter()
            .filter_map(|(path, stamp)| change(path, *stamp))
            .collect()
    }

    #[test]
    fn files_of_one_size_and_time_may_swap_their_inodes() {
        let (mut known, _) = known();
        let (mut all, mut videos) = (BTreeMap::new(), Vec::new());
        for (inode, path) in (1..).zip(["a", "b", "card/c"]) {
            let mut file = known.get(Path::new(path)).unwrap().clone();
            file.stamp = stamp(5, 5, inode);
            videos.push(file.video);
            all.insert(PathBuf::from(path), stamp(5, 5, inode % 3 + 1));
            let change = Change {
                path: path.into(),
                file: Some(file),
            };
            known.apply(change);
        }
        list(&mut known, 0, &all);
        let found: Vec<_> = known.files().map(|(_, file)| file.video).collect();
        assert_eq!(found, videos);
    }

    #[test]
    fn a_share_that_was_away_comes_back_with_other_inodes() {
        let (mut known, all) = known();
        assert!(list(&mut known, 0, &BTreeMap::new()).is_empty());
        assert!(list(&mut known, 99_999_999, &BTreeMap::new()).is_empty());
        let back = map(&all, |path, old| {
            Some((path.to_owned(), stamp(old.size_bytes, 0, old.inode + 90)))
        });
        assert_eq!(list(&mut known, 99_999_999, &back), ["a", "b", "card/c"]);
        assert!(known.files().all(|(_, file)| file.needs_hash));
    }

    #[test]
    fn a_new_change_time_needs_a_hash_unless_the_journal_had_none() {
        let (mut known, mut all) = known();
        for (ns, unknown) in [(1, 0), (1, 0), (2, 3)] {
            for stamp in all.values_mut() {
                stamp.changed_ns = Some(ns);
            }
            assert_eq!(list(&mut known, 0, &all).len(), unknown);
        }
    }

    #[test]
    fn renamed_folders_and_files_are_followed() {
        let (mut known, all) = known();
        let renamed = map(&all, |path, stamp| {
            Some((Path::new("new").join(path), stamp))
        });
        assert!(list(&mut known, 0, &renamed).is_empty());
        assert_eq!(known.files().len(), 3);
        // `a` and `b` swap their names.
        let swapped = map(&renamed, |path, stamp| {
            let path = match path.to_str() {
                Some("new/a") => Path::new("new/b"),
                Some("new/b") => Path::new("new/a"),
                _ => path,
            };
            Some((path.to_owned(), stamp))
        });
        assert!(list(&mut known, 0, &swapped).is_empty());
        let a = known.get(Path::new("new/a")).expect("known");
        assert_eq!(a.video, Some(video(2)));
    }

    #[test]
    fn a_removed_file_that_comes_back_is_new_if_its_video_was_deleted() {
        let (mut known, all) = known();
        let rest = map(&all, |path, stamp| {
            path.starts_with("card").then(|| (path.to_owned(), stamp))
        });
        assert!(list(&mut known, 0, &rest).is_empty());
        let copied = map(&all, |path, old| {
            Some((path.to_owned(), stamp(old.size_bytes, 0, old.inode + 90)))
        });
        for listing in [&copied, &all] {
            list(&mut known, 9, listing);
            let gone = known.files().filter(|(_, file)| file.gone_since.is_some());
            assert!(gone.map(|(path, _)| path.to_str()).eq([Some("b")]));
        }
        list(&mut known, 10, &rest);
        list(&mut known, 10 + 31 * 86_400, &rest);
        assert_eq!(known.files().len(), 1, "removed files are forgotten");
    }

    #[test]
    fn changed_times_or_sizes_need_a_content_check() {
        let (mut known, all) = known();
        let touched = map(&all, |path, old| {
            Some((path.to_owned(), stamp(old.size_bytes, 7, old.inode)))
        });
        assert_eq!(list(&mut known, 0, &touched), ["a", "b", "card/c"]);
        let content = BlobHash::of(b"a");
        let moved = |all| {
            let moved = known.moved_to(Path::new("d"), &stamp(1, 7, 9), content, all);
            moved.map(|(path, _)| path.to_owned())
        };
        assert_eq!(moved(&all), None, "a copy");
        assert_eq!(moved(&BTreeMap::new()), Some("a".into()));
    }
}
