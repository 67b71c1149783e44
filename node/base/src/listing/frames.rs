//! Separates the frames of image sequences from the other files of a folder.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;
use std::{fs, io};

use parking_lot::Mutex;
use protocol::sequence::FrameNumber;
use protocol::sequence::name::{self, Arrival, Group, Pattern};
use protocol::upload::card::camera_root;

use super::filter::Filter;
use super::skipped::{self, Reason};
use super::stable_files::FileStamp;
use super::{Listing, stamp};
use crate::platform::slash_path;

/// Decides which files are frames. The scans for sequences and for ordinary files share it, so that
/// a file is never imported as both.
#[derive(Debug, Clone, Default)]
pub struct FrameFilter {
    imported: Arc<Mutex<Imported>>,
}

/// What was imported from each folder, by relative path.
#[derive(Debug, Default)]
struct Imported {
    /// The numbered images that are stills or card files. `None` until they are known.
    ordinary: Option<BTreeMap<String, BTreeSet<String>>>,
    patterns: BTreeMap<String, Vec<Pattern>>,
}

impl FrameFilter {
    /// Sets the relative paths of the files that were imported as ordinary files.
    pub fn set_ordinary<'a>(&self, paths: impl Iterator<Item = &'a str>) {
        let mut folders: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
        for (folder, name) in paths.map(split).filter(|it| Pattern::of(it.1).is_some()) {
            let names = folders.entry(folder.to_owned()).or_default();
            names.insert(name.to_owned());
        }
        self.imported.lock().ordinary = Some(folders);
    }

    /// Whether [`Self::set_ordinary`] has been called.
    pub fn is_ready(&self) -> bool {
        self.imported.lock().ordinary.is_some()
    }

    /// Records that a sequence exists, so that its pattern stays the same.
    pub fn add_sequence(&self, folder: &str, pattern: &Pattern) {
        let mut imported = self.imported.lock();
        let patterns = imported.patterns.entry(folder.to_owned()).or_default();
        if !patterns.contains(pattern) {
            patterns.push(pattern.clone());
        }
    }

    /// Whether the file at this relative path is a WAV file for a sequence in its folder.
    pub fn is_audio(&self, path: &str) -> bool {
        let (folder, name) = split(path);
        let imported = self.imported.lock();
        let mut patterns = imported.patterns.get(folder).into_iter().flatten();
        let extension = name.rsplit('.').next().unwrap_or_default();
        extension.eq_ignore_ascii_case("wav")
            && patterns.any(|it| it.audio_match(folder, name).is_some())
    }

    /// The sequences among the file names of one folder. If some frames are already ordinary files,
    /// the others are too.
    pub fn sequences<'a>(&self, folder: &str, names: impl Iterator<Item = &'a str>) -> Vec<Group> {
        let (known, ordinary) = {
            let imported = self.imported.lock();
            let ordinary = imported.ordinary.as_ref().and_then(|it| it.get(folder));
            let known = imported.patterns.get(folder).cloned().unwrap_or_default();
            (known, ordinary.cloned().unwrap_or_default())
        };
        let mut groups = name::group(folder, names, &known, Arrival::Live).sequences;
        groups.retain_mut(|Group { pattern, numbers }| {
            let taken = ordinary.iter().filter_map(|it| pattern.number_of(it));
            let taken: BTreeSet<_> = taken.collect();
            let count = numbers.len();
            numbers.retain(|it| !taken.contains(it));

            // The numbered images on a camera card are left to that card.
            let is_on_card = camera_root(&join(folder, &pattern.filename(0))).is_some();
            let can_be_new = numbers.len() == count && !is_on_card;
            !numbers.is_empty() && (can_be_new || known.contains(pattern))
        });
        groups
    }

    /// Removes the frames from the files of a folder, and lists each sequence as one skipped entry.
    pub(super) fn leave_out(
        &self,
        folder: &Path,
        files: &mut Vec<fs::DirEntry>,
        into: &mut Listing,
    ) {
        let Some(text) = slash_path(folder) else {
            return;
        };
        let names = files.iter().map(fs::DirEntry::file_name);
        let mut names: BTreeSet<_> = names.collect();
        for group in self.sequences(&text, names.iter().filter_map(|it| it.to_str())) {
            for number in group.numbers {
                names.remove(std::ffi::OsStr::new(&group.pattern.filename(number)));
            }
            let path = folder.join(group.pattern.to_string());
            into.skipped.insert(path, Reason::Sequence);
        }
        files.retain(|it| names.contains(&it.file_name()));
    }
}

impl Filter {
    /// Removes the shots of `folder` that are in the backlog, and records them there. `is_old` says
    /// that of all frames of a shot.
    pub fn hold_back<T>(
        &self,
        folder: &str,
        shots: &mut BTreeMap<Pattern, T>,
        is_old: impl Fn(&T) -> bool,
    ) {
        let Some(frames) = self.frames.as_ref().filter(|_| !self.backlog.has_sequences) else {
            return;
        };
        let known = frames
            .imported
            .lock()
            .patterns
            .get(folder)
            .cloned()
            .unwrap_or_default();

        let mut held = Vec::new();
        shots.retain(|pattern, shot| {
            let is_held = !known.contains(pattern) && is_old(shot);
            held.extend(is_held.then(|| join(folder, &pattern.to_string())));
            !is_held
        });
        self.backlog.set_shots(folder, held);
    }
}

/// Splits a relative path into its folder, which can be empty, and its name.
pub fn split(path: &str) -> (&str, &str) {
    path.rsplit_once('/').unwrap_or(("", path))
}

/// The inverse of [`split`].
pub fn join(folder: &str, name: &str) -> String {
    if folder.is_empty() {
        return name.to_owned();
    }
    format!("{folder}/{name}")
}

/// The subfolders and sequences of one folder.
#[derive(Debug, Default)]
pub struct FolderListing {
    /// Relative to the root.
    pub subfolders: BTreeSet<String>,
    pub sequences: BTreeMap<Pattern, BTreeMap<FrameNumber, FileStamp>>,
}

/// Lists the relative path `folder` without descending. Skips the same entries as [`super::list`].
///
/// # Errors
/// The folder or the attributes of a frame can't be read, so its state is unknown.
pub fn list_folder(root: &Path, folder: &str, filter: &Filter) -> io::Result<FolderListing> {
    let mut listing = FolderListing::default();
    let mut files = BTreeMap::new();
    for entry in fs::read_dir(root.join(folder))? {
        let entry = entry?;
        let (Ok(name), kind) = (entry.file_name().into_string(), entry.file_type()?) else {
            continue;
        };
        let path = join(folder, &name);
        if skipped::reason(Path::new(&path), kind, Some(filter)).is_some() {
            continue;
        }
        if kind.is_dir() {
            listing.subfolders.insert(path);
        } else {
            files.insert(name, entry);
        }
    }
    let Some(frames) = &filter.frames else {
        return Ok(listing);
    };
    for Group { pattern, numbers } in frames.sequences(folder, files.keys().map(String::as_str)) {
        let mut stamps = BTreeMap::new();
        for number in numbers {
            match files[&pattern.filename(number)].metadata() {
                Ok(metadata) => _ = stamps.insert(number, stamp(&metadata)),
                Err(error) if error.kind() == io::ErrorKind::NotFound => {}
                Err(error) => return Err(error),
            }
        }
        listing.sequences.insert(pattern, stamps);
    }
    filter.hold_back(folder, &mut listing.sequences, |stamps| {
        stamps
            .values()
            .all(|stamp| filter.backlog.is_old(stamp.arrived_ns()))
    });
    Ok(listing)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::listing::deliveries::Deliveries;

    #[test]
    fn frames_are_listed_as_sequences_and_do_not_count_as_files() {
        let dir = tempfile::tempdir().unwrap();
        fs::create_dir_all(dir.path().join("sh/old")).unwrap();
        for name in ["a.1001.exr", "a.1002.exr", "a.wav"] {
            fs::write(dir.path().join("sh").join(name), "x").unwrap();
        }
        let filter = Filter::configured(&["old".to_owned()], None, None, None).unwrap();
        let found = crate::listing::list(dir.path(), 1, &mut Deliveries::default(), &filter);
        let found = found.unwrap();
        assert!(found.files.keys().eq([Path::new("sh/a.wav")]));
        assert_eq!(found.skipped[Path::new("sh/a.####.exr")], Reason::Sequence);
        let folder = list_folder(dir.path(), "sh", &filter).unwrap();
        assert!(folder.subfolders.is_empty());
        assert!(folder.sequences.values().map(BTreeMap::len).eq([2]));
    }

    #[test]
    fn imported_stills_never_become_frames() {
        let frames = FrameFilter::default();
        frames.set_ordinary(["sh/a.0001.png"].into_iter());
        let names = || ["a.0001.png", "a.0002.png"].into_iter();
        assert_eq!(frames.sequences("sh", names()), []);
        assert_eq!(frames.sequences("other", names())[0].numbers, [1, 2]);
        frames.add_sequence("sh", &"a.####.png".parse().unwrap());
        assert_eq!(frames.sequences("sh", names())[0].numbers, [2]);
        assert!(frames.is_audio("sh/a.wav") && !frames.is_audio("other/a.wav"));
    }

    #[test]
    fn a_camera_card_has_no_new_sequences() {
        let frames = FrameFilter::default();
        let count = |folder: &str| {
            let names = ["a.0001.exr", "a.0002.exr"].into_iter();
            frames.sequences(folder, names).len()
        };
        assert_eq!((count("A001/XDROOT/Clip"), count("sh010")), (0, 1));

        frames.add_sequence("A001/XDROOT/Clip", &"a.####.exr".parse().unwrap());
        assert_eq!(count("A001/XDROOT/Clip"), 1);
    }
}
