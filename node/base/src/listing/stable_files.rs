//! Pure: finds the files of a watched folder that are stable enough to import.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use protocol::time::{Span, Timestamp};
use protocol::upload::FileState;
use serde::{Deserialize, Serialize};

/// File attributes that reveal a change.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct FileStamp {
    pub size_bytes: u64,
    pub modified_ns: i128,
    pub inode: u64,
    /// The change time (ctime); `None` on Windows, and in the journals of older versions.
    #[serde(default)]
    pub changed_ns: Option<i128>,
}

impl FileStamp {
    /// Compares size and modification time, but not the inode or the change time, which can change
    /// when a share is remounted.
    pub fn is_like(&self, other: &Self) -> bool {
        (self.size_bytes, self.modified_ns) == (other.size_bytes, other.modified_ns)
    }

    /// When the file arrived in its folder. A copy can keep the modification time, but not this one.
    pub fn arrived_ns(&self) -> i128 {
        self.changed_ns.unwrap_or(self.modified_ns)
    }

    /// The attributes that the catalogue stores. A time that is out of range is clamped.
    pub fn state(&self) -> FileState {
        let time = self.modified_ns;
        FileState {
            size_bytes: self.size_bytes,
            modified_ns: i64::try_from(time).unwrap_or(if time < 0 { i64::MIN } else { i64::MAX }),
        }
    }
}

/// Tracks how long each file has been unchanged.
#[derive(Debug, Default)]
pub struct StabilityTracker {
    seen: BTreeMap<PathBuf, (FileStamp, Timestamp)>,
}

impl StabilityTracker {
    /// Processes one listing of the folder, and returns the files that have not changed for
    /// `stable`.
    ///
    /// The time is measured from the first listing with these attributes. The modification time is
    /// not used, as it may come from the clock of another machine.
    pub fn handle(
        &mut self,
        now: Timestamp,
        stable: Span,
        files: BTreeMap<PathBuf, FileStamp>,
    ) -> Vec<(PathBuf, FileStamp)> {
        let mut seen = BTreeMap::new();
        for (path, stamp) in files {
            let since = match self.seen.get(&path) {
                Some((before, since)) if *before == stamp => *since,
                _ => now,
            };
            seen.insert(path, (stamp, since));
        }
        self.seen = seen;
        self.seen
            .iter()
            // An empty file has probably just been created and is about to be written.
            .filter(|(_, (stamp, since))| stamp.size_bytes > 0 && now.since(*since) >= stable)
            .map(|(path, (stamp, _))| (path.clone(), *stamp))
            .collect()
    }
}

/// The card of a file: its top-level folder; `None` for a file directly in the watched folder.
pub fn card(path: &Path) -> Option<&Path> {
    let mut parts = path.iter();
    let first = parts.next()?;
    parts.next().map(|_| Path::new(first))
}

/// Filters the unchanged files down to those whose whole card is unchanged.
pub fn whole_cards(
    all: &BTreeMap<PathBuf, FileStamp>,
    steady: Vec<(PathBuf, FileStamp)>,
) -> Vec<(PathBuf, FileStamp)> {
    let mut moving: BTreeMap<&Path, usize> = BTreeMap::new();
    // Ignore empty files: cameras create them, and they never count as unchanged.
    for (path, _) in all.iter().filter(|(_, stamp)| stamp.size_bytes > 0) {
        if let Some(card) = card(path) {
            *moving.entry(card).or_default() += 1;
        }
    }
    for (path, _) in &steady {
        if let Some(count) = card(path).and_then(|card| moving.get_mut(card)) {
            *count -= 1;
        }
    }
    steady
        .into_iter()
        .filter(|(path, _)| card(path).is_none_or(|card| moving.get(card) == Some(&0)))
        .collect()
}

/// Whether programs use this name for files that are not finished.
pub fn is_unfinished(name: &str) -> bool {
    let lower = name.to_ascii_lowercase();
    lower.starts_with('.')
        || lower.starts_with('~')
        || [
            ".part",
            ".partial",
            ".tmp",
            ".temp",
            ".crdownload",
            ".filepart",
            ".!ut",
            "~",
        ]
        .iter()
        .any(|ending| lower.ends_with(ending))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn stamp(size_bytes: u64, modified_ns: i128) -> FileStamp {
        FileStamp {
            size_bytes,
            modified_ns,
            inode: 1,
            changed_ns: None,
        }
    }

    fn files(list: &[(&str, u64, i128)]) -> BTreeMap<PathBuf, FileStamp> {
        list.iter()
            .map(|(path, size, modified)| (PathBuf::from(path), stamp(*size, *modified)))
            .collect()
    }

    fn names(steady: &[(PathBuf, FileStamp)]) -> Vec<&str> {
        steady
            .iter()
            .filter_map(|(path, _)| path.to_str())
            .collect()
    }

    const STABLE: Span = Span::from_secs(10);

    #[test]
    fn a_growing_file_is_never_ready() {
        let mut steady = StabilityTracker::default();
        for second in 0..100 {
            let now = Timestamp::from_millis(second * 1000);
            let size = u64::try_from(second).unwrap() + 1;
            // The file grows every nine seconds, as over a slow network share.
            let taken = steady.handle(now, STABLE, files(&[("a.mov", size / 9 + 1, 0)]));
            assert!(taken.is_empty(), "at {second} s");
        }
        let still = files(&[("a.mov", 12, 0)]);
        let taken = steady.handle(Timestamp::from_millis(107_000), STABLE, still.clone());
        assert!(taken.is_empty(), "it stopped growing a moment ago");
        let taken = steady.handle(Timestamp::from_millis(108_000), STABLE, still);
        assert_eq!(names(&taken), ["a.mov"]);
    }

    #[test]
    fn changed_replaced_and_empty_files_are_not_ready() {
        let mut steady = StabilityTracker::default();
        let at = Timestamp::from_millis;
        steady.handle(
            at(0),
            STABLE,
            files(&[("a", 5, 1), ("b", 5, 1), ("c", 0, 1)]),
        );
        // `a` is overwritten with the same size; `c` disappears and comes back.
        steady.handle(at(9_000), STABLE, files(&[("a", 5, 2), ("c", 0, 1)]));
        let all = files(&[("a", 5, 2), ("b", 5, 1), ("c", 0, 1)]);
        let taken = steady.handle(at(15_000), STABLE, all.clone());
        assert!(taken.is_empty());
        assert_eq!(
            names(&steady.handle(at(19_000), STABLE, all.clone())),
            ["a"]
        );
        assert_eq!(names(&steady.handle(at(25_000), STABLE, all)), ["a", "b"]);
    }

    #[test]
    fn a_card_is_ready_only_as_a_whole() {
        let all = files(&[
            ("A001/clip/1.mov", 1, 0),
            ("A001/clip/2.mov", 1, 0),
            ("A002/1.mov", 1, 0),
            ("loose.mov", 1, 0),
        ]);
        let some: Vec<_> = all
            .iter()
            .filter(|(path, _)| !path.ends_with("2.mov"))
            .map(|(path, stamp)| (path.clone(), *stamp))
            .collect();
        let taken = whole_cards(&all, some);
        assert_eq!(names(&taken), ["A002/1.mov", "loose.mov"]);
        let every: Vec<_> = all.iter().map(|(p, l)| (p.clone(), *l)).collect();
        assert_eq!(whole_cards(&all, every).len(), 4);
    }

    #[test]
    fn names_of_unfinished_files_are_recognised() {
        for name in [".hidden.mov", "a.mov.part", "a.MOV.TMP", "~a.mov", "a.mov~"] {
            assert!(is_unfinished(name), "{name}");
        }
        assert!(!is_unfinished("a.part.mov"));
    }
}
