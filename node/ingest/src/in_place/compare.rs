//! Pure: diffs the files in a folder against their videos in the catalogue.
//!
//! A moved file is recognised by its size and modification time, which a move preserves. If the
//! time differs or is ambiguous, the file is recognised by its content hash. A file that has changed
//! is hashed too, so that the catalogue can tell a metadata edit from a replacement.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::collections::{BTreeMap, BTreeSet};

use catalog::library::relink::Fingerprint;
use protocol::id::{BlobHash, VideoId};
use protocol::transcript::name::is_subtitle_file;
use protocol::upload::FileState;

use crate::render_folder::Listed;

/// The resolution of modification times on exFAT.
const COARSE_NS: i64 = 10_000_000;

/// A file as recorded in the catalogue.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct KnownFile {
    pub(super) video: VideoId,
    pub(super) state: FileState,
    /// The content hash, if the file has been hashed.
    pub(super) hash: Option<BlobHash>,
    pub(super) is_missing: bool,
    /// Whether the video failed because a worker could not read the file.
    pub(super) has_failed_to_read: bool,
}

/// A file as listed on the storage.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct ListedFile {
    pub(super) state: FileState,
    /// Whether it has stopped changing.
    pub(super) is_steady: bool,
    /// Whether it was there before the upgrade.
    pub(super) is_old: bool,
}

/// The current files of the folder, by path.
#[derive(Debug, Default)]
pub(super) struct Listing {
    pub(super) files: BTreeMap<String, ListedFile>,
    /// Files and subfolders that could not be read, so their state is unknown.
    pub(super) unreadable: BTreeSet<String>,
    /// Keys in a bucket that can't be read because of their names.
    pub(super) unsupported: Vec<String>,
    /// The image sequences in a bucket; `None` for a folder.
    pub(super) sequences: Option<Listed>,
    /// Hashes of the files that an earlier comparison could not identify.
    pub(super) read: BTreeMap<String, (FileState, Fingerprint)>,
}

impl Listing {
    /// The hashes of the file at `path`, if it was read in this state.
    pub(super) fn fingerprint(&self, path: &str, state: FileState) -> Option<Fingerprint> {
        let (read_in, fingerprint) = self.read.get(path)?;
        (*read_in == state).then_some(*fingerprint)
    }

    fn is_unknown(&self, path: &str) -> bool {
        let parents = path.match_indices('/').map(|(end, _)| &path[..end]);
        parents
            .chain([path])
            .any(|path| self.unreadable.contains(path))
    }
}

/// The files of deleted videos that are no longer at their paths, as names by state.
#[derive(Debug)]
pub(super) struct Deleted(BTreeMap<FileState, BTreeSet<String>>);

impl Deleted {
    pub(super) fn new<'a>(
        ignored: impl Iterator<Item = (&'a str, FileState)>,
        listing: &Listing,
    ) -> Self {
        let mut names: BTreeMap<FileState, BTreeSet<String>> = BTreeMap::new();
        for (path, state) in ignored {
            let file = listing.files.get(path);
            if !file.is_some_and(|it| it.state.matches(state)) && !listing.is_unknown(path) {
                names
                    .entry(state)
                    .or_default()
                    .insert(name(path).to_owned());
            }
        }
        Self(names)
    }

    /// Whether this file is one of them. Only a precise time identifies a file with a new name.
    pub(super) fn has_moved_to(&self, path: &str, state: FileState) -> bool {
        let is_precise = state.modified_ns % COARSE_NS != 0;
        self.0
            .get(&state)
            .is_some_and(|names| is_precise || names.contains(name(path)))
    }
}

/// The differences between the folder and the catalogue.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Changes {
    /// Files that were identified as the original of an existing video.
    pub(super) moved: Vec<(String, FileState, VideoId)>,
    pub(super) new: Vec<(String, FileState)>,
    pub(super) lost: Vec<VideoId>,
    /// Files that may belong to an existing video, and must be hashed to find out.
    pub(super) unsure: Vec<(String, FileState)>,
}

/// Finds the changes since the catalogue was last updated.
pub(super) fn compare(known: &BTreeMap<String, KnownFile>, listing: &Listing) -> Changes {
    let mut changes = Changes::default();
    // Videos whose file is gone or was replaced, by file size.
    let mut free: BTreeMap<u64, Vec<(&str, &KnownFile)>> = BTreeMap::new();
    for (path, one) in known {
        match listing.files.get(path) {
            Some(file) if file.state.matches(one.state) => {
                if one.is_missing {
                    changes.moved.push((path.clone(), file.state, one.video));
                }
            }
            None if listing.is_unknown(path) => {}
            Some(_) | None => {
                let alike = free.entry(one.state.size_bytes).or_default();
                alike.push((path, one));
            }
        }
    }
    let mut taken: BTreeSet<VideoId> = BTreeSet::new();
    let is_known = |path: &String, file: &ListedFile| {
        let known = known.get(path);
        known.is_some_and(|known| known.state.matches(file.state))
    };
    for (path, file) in &listing.files {
        if is_known(path, file) {
            continue;
        }
        let alike = free.get(&file.state.size_bytes).into_iter().flatten();
        let alike: Vec<(&str, &KnownFile)> = alike
            .copied()
            .filter(|(_, one)| !taken.contains(&one.video))
            .collect();
        let read = listing.fingerprint(path, file.state).map(|read| read.hash);
        let replaces_hashed = known.get(path).is_some_and(|one| one.hash.is_some());
        // A subtitle file is read by its hash, so it must not queue behind hours of footage.
        let needs_hash = replaces_hashed || is_subtitle_file(path);
        match choose(path, file.state, read, &alike) {
            Choice::Is(video) => {
                taken.insert(video);
                changes.moved.push((path.clone(), file.state, video));
            }
            // A moved file is complete, but any other file may still be being written.
            Choice::New | Choice::Unsure if !file.is_steady => {}
            Choice::New if read.is_some() || !needs_hash => {
                changes.new.push((path.clone(), file.state));
            }
            Choice::New | Choice::Unsure => changes.unsure.push((path.clone(), file.state)),
        }
    }
    let free = free.into_values().flatten();
    let lost = free.filter(|(path, one)| {
        // Do not report a video as lost if another file now has its path. The catalogue notices the
        // replacement when that file is reported.
        !one.is_missing && !taken.contains(&one.video) && !listing.files.contains_key(*path)
    });
    changes.lost = lost.map(|(_, one)| one.video).collect();
    changes
}

enum Choice {
    Is(VideoId),
    New,
    Unsure,
}

/// Matches a file against `alike`, the videos of the same size that have lost their file.
fn choose(
    path: &str,
    state: FileState,
    read: Option<BlobHash>,
    alike: &[(&str, &KnownFile)],
) -> Choice {
    if let Some(hash) = read {
        let same = alike.iter().find(|(_, one)| one.hash == Some(hash));
        return same.map_or(Choice::New, |(_, one)| Choice::Is(one.video));
    }
    let moved: Vec<_> = alike.iter().filter(|(_, one)| one.state == state).collect();
    let same_name: Vec<_> = moved
        .iter()
        .filter(|(other, _)| name(other) == name(path))
        .collect();
    // Cards and buckets store coarse times, so different recordings of one size can have equal ones.
    let is_precise = state.modified_ns % COARSE_NS != 0;
    match (same_name.as_slice(), moved.as_slice()) {
        ([(_, one)], _) => Choice::Is(one.video),
        ([], [(_, one)]) if is_precise || one.hash.is_none() => Choice::Is(one.video),
        _ if alike.iter().any(|(_, one)| one.hash.is_some()) => Choice::Unsure,
        _ => Choice::New,
    }
}

fn name(path: &str) -> &str {
    path.rsplit('/').next().unwrap_or(path)
}

#[cfg(test)]
mod tests {
    use protocol::time::Timestamp;

    use super::*;

    fn video(number: u64) -> VideoId {
        VideoId::derived(Timestamp::default(), number, 0)
    }

    fn state(size_bytes: u64, modified_ns: i64) -> FileState {
        FileState {
            size_bytes,
            modified_ns,
        }
    }

    /// Builds hashed files from path, size and time. Each file's index determines its video id.
    fn known(files: &[(&str, u64, i64)]) -> BTreeMap<String, KnownFile> {
        let known = |(number, (path, size, time)): (u64, &(&str, u64, i64))| {
            let one = KnownFile {
                video: video(number),
                state: state(*size, *time),
                hash: Some(BlobHash::of(&number.to_be_bytes())),
                is_missing: false,
                has_failed_to_read: false,
            };
            ((*path).to_owned(), one)
        };
        (0..).zip(files).map(known).collect()
    }

    fn listing(files: &[(&str, u64, i64)]) -> Listing {
        let found = |(path, size, time): &(&str, u64, i64)| {
            let found = ListedFile {
                state: state(*size, *time),
                is_steady: true,
                is_old: false,
            };
            ((*path).to_owned(), found)
        };
        Listing {
            files: files.iter().map(found).collect(),
            ..Listing::default()
        }
    }

    fn fingerprint(content: u64) -> Fingerprint {
        let hash = BlobHash::of(&content.to_be_bytes());
        Fingerprint {
            hash,
            essence: hash,
            essence_end: 0,
            prefix: None,
        }
    }

    #[test]
    fn times_that_another_file_system_has_rounded_are_not_a_change() {
        let before = known(&[("a.mov", 7, 101_234_567_891)]);
        // SMB, exFAT, and FAT rounding down and up.
        for time in [
            101_234_567_800,
            101_230_000_000,
            100_000_000_000,
            102_000_000_000,
        ] {
            assert_eq!(
                compare(&before, &listing(&[("a.mov", 7, time)])),
                Changes::default()
            );
        }
        for time in [101_234_567_892, 101_240_000_001, 104_000_000_000] {
            assert_eq!(
                compare(&before, &listing(&[("a.mov", 7, time)]))
                    .unsure
                    .len(),
                1
            );
        }
        assert!(!state(7, 101_000_000_000).matches(state(7, 102_000_000_000)));
    }

    #[test]
    fn files_that_size_and_time_cannot_tell_apart_are_hashed() {
        let time = 2_000_000_000;
        let before = known(&[("A/C1.MP4", 7, time), ("B/C1.MP4", 7, time)]);
        let after = listing(&[("1/C1.MP4", 7, time), ("2/C1.MP4", 7, time)]);
        let changes = compare(&before, &after);
        assert_eq!((changes.moved.len(), changes.unsure.len()), (0, 2));
        let changes = compare(
            &known(&[("C1.MP4", 7, time)]),
            &listing(&[("C2.MP4", 7, time)]),
        );
        assert_eq!((changes.moved.len(), changes.unsure.len()), (0, 1));
    }

    #[test]
    fn a_moved_tree_is_recognised_without_reading() {
        let before = known(&[("1/a.mov", 7, 1), ("1/b.mov", 7, 1), ("c.mov", 8, 2)]);
        let mut after = listing(&[("2/a.mov", 7, 1), ("2/b.mov", 7, 1), ("d.mov", 8, 2)]);
        for file in after.files.values_mut() {
            file.is_steady = false;
        }
        let changes = compare(&before, &after);
        let moved: Vec<_> = changes
            .moved
            .iter()
            .map(|(path, _, video)| (path.as_str(), *video))
            .collect();
        assert_eq!(
            moved,
            [
                ("2/a.mov", video(0)),
                ("2/b.mov", video(1)),
                ("d.mov", video(2))
            ]
        );
        assert!(changes.new.is_empty() && changes.lost.is_empty() && changes.unsure.is_empty());
    }

    #[test]
    fn unchanged_files_are_not_reported() {
        let files = [("a.mov", 7, 1), ("b.mov", 8, 2)];
        assert_eq!(
            compare(&known(&files), &listing(&files)),
            Changes::default()
        );
    }

    #[test]
    fn a_file_with_another_time_is_recognised_by_its_content() {
        let before = known(&[("a.mov", 7, 1)]);
        let mut after = listing(&[("b.mov", 7, 9)]);
        let changes = compare(&before, &after);
        assert_eq!(changes.unsure, [("b.mov".to_owned(), state(7, 9))]);
        assert_eq!(changes.lost, [video(0)]);
        for (content, moved, new) in [(0_u64, 1, 0), (5, 0, 1)] {
            after.read = [("b.mov".to_owned(), (state(7, 9), fingerprint(content)))].into();
            let changes = compare(&before, &after);
            assert_eq!((changes.moved.len(), changes.new.len()), (moved, new));
        }
    }

    #[test]
    fn a_file_that_changes_is_waited_for_and_hashed_before_it_is_reported() {
        let before = known(&[("a.mov", 7, 1)]);
        let mut after = listing(&[("a.mov", 9, 5)]);
        assert_eq!(compare(&before, &after).unsure.len(), 1);
        after.read = [("a.mov".to_owned(), (state(9, 5), fingerprint(5)))].into();
        assert_eq!(compare(&before, &after).new.len(), 1);
        for file in after.files.values_mut() {
            file.is_steady = false;
        }
        assert_eq!(compare(&before, &after), Changes::default());
    }

    #[test]
    fn unreadable_files_and_folders_are_not_lost() {
        let before = known(&[("1/a.mov", 7, 1), ("10/a.mov", 8, 1), ("b.mov", 9, 1)]);
        let after = Listing {
            unreadable: ["1".to_owned(), "b.mov".to_owned()].into(),
            ..Listing::default()
        };
        assert_eq!(compare(&before, &after).lost, [video(1)]);
    }

    #[test]
    fn a_file_that_is_back_has_its_video_again() {
        let files = [("a.mov", 7, 1)];
        let mut before = known(&files);
        for one in before.values_mut() {
            one.is_missing = true;
        }
        assert_eq!(compare(&before, &Listing::default()), Changes::default());
        let moved = compare(&before, &listing(&files)).moved;
        assert_eq!(moved, [("a.mov".to_owned(), state(7, 1), video(0))]);
    }
}
