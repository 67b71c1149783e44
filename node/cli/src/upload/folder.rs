//! Lists a folder to upload: its files, their card paths, and hashes from checksum files.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use node_base::card_manifest::{CardManifest, ManifestFile, file_count, is_recording};
use node_base::checksum_files::{ChecksumEntry, ChecksumFiles};
use node_base::listing::skipped::Reason;
use node_base::listing::stable_files::FileStamp;
use node_base::listing::{self, Listing};
use node_base::platform::slash_path;
use protocol::http::upload::card::ExpectedFile;
use protocol::id::{BlobHash, CardId, VideoId};
use protocol::sequence::name::Arrival;
use protocol::upload::card::{self, CardLocation, Clips, check_path};

use super::super::{Error, Kind};
use super::sequence::find::{self, Shot};
use super::subtitles;

/// A file to upload.
#[derive(Debug, Clone)]
pub(super) struct Item {
    pub(super) path: PathBuf,
    /// As listed in its folder. `None` for a file that was named on the command line.
    pub(super) size_bytes: Option<u64>,
    /// `None` for a file that was named on the command line.
    pub(super) location: Option<CardLocation>,
    /// The id of its card in the API. In a project, it can differ from the id in `place`.
    pub(super) card: Option<CardId>,
    /// Expected hash from a checksum file.
    pub(super) checksum: Option<ChecksumEntry>,
    /// Whether the file is only stored and not rendered, such as a sidecar.
    pub(super) is_kept: bool,
    /// The file that the card already has at this path, with its hash.
    pub(super) stored: Option<(VideoId, BlobHash)>,
    /// Hash of the file, if the card has one to compare it with and it can be read.
    pub(super) hash: Option<BlobHash>,
}

impl Item {
    /// A file that belongs to no card.
    pub(super) fn single(path: PathBuf) -> Self {
        Self {
            is_kept: subtitles::is_subtitles(&path),
            path,
            size_bytes: None,
            location: None,
            card: None,
            checksum: None,
            stored: None,
            hash: None,
        }
    }

    pub(super) fn card_path(&self) -> Option<&str> {
        Some(self.location.as_ref()?.path.as_str())
    }

    /// An unreadable file may have changed, so it gets a hash that matches no content.
    pub(super) fn reported_hash(&self) -> BlobHash {
        self.hash
            .unwrap_or_else(|| blake3::Hash::from([0; 32]).into())
    }
}

/// A folder to upload as one card.
#[derive(Debug)]
pub(super) struct Folder {
    pub(super) card: CardId,
    pub(super) name: String,
    pub(super) items: Vec<Item>,
    /// Empty files.
    pub(super) empty: Vec<CardLocation>,
    /// Warnings about its checksum files, as complete sentences.
    pub(super) warnings: Vec<String>,
    pub(super) manifest: CardManifest,
    /// All files of the card, without their hashes.
    pub(super) listing: Vec<ExpectedFile>,
    pub(super) empty_folders: Vec<String>,
    /// Files and folders that are not uploaded.
    pub(super) skipped: BTreeMap<PathBuf, Reason>,
    /// Its image sequences, whose files are not part of the card.
    pub(super) shots: Vec<Shot>,
}

impl Folder {
    /// Whether it has other files than those of image sequences.
    pub(super) const fn is_card(&self) -> bool {
        !self.items.is_empty()
    }

    /// Adds a warning if the card has frames that `--sequences` would upload as a video.
    pub(super) fn suggest_sequences(&mut self) {
        let locations = self.items.iter().filter_map(|item| item.location.as_ref());
        let on_card: Vec<PathBuf> = locations
            .map(|location| PathBuf::from(&location.path))
            .collect();
        if find::is_camera_card(on_card.iter()) {
            return;
        }
        let paths: Vec<PathBuf> = self.items.iter().map(|item| item.path.clone()).collect();
        if let Some(shot) = find::among(&paths, Arrival::Finished).first() {
            self.warnings.push(format!(
                "The frames of {} are stored as separate files of the card. To upload image sequences as videos, add --sequences.",
                shot.path().display()
            ));
        }
    }

    /// The locations of its files, including the empty ones.
    pub(super) fn locations(&mut self) -> impl Iterator<Item = &mut CardLocation> {
        let items = self.items.iter_mut();
        items
            .filter_map(|item| item.location.as_mut())
            .chain(&mut self.empty)
    }

    /// Sets and returns the number of files that its card must have, if the card already has files
    /// at the paths `stored`.
    pub(super) fn count_files(&mut self, stored: &[&str]) -> u32 {
        let skipped = self.skipped.values();
        let skipped = skipped.filter(|reason| reason.may_hold_data()).count();
        // The card lacks the frames, so it must never be reported as safe to erase.
        let skipped = skipped + self.shots.len();
        let paths = self.locations().map(|location| location.path.as_str());
        let files = file_count(paths.chain(stored.iter().copied()), skipped);
        for location in self.locations() {
            location.files = Some(files);
        }
        files
    }
}

/// Removes the files of image sequences from `files`, unless they are on a camera card.
fn take_shots(root: &Path, files: &mut BTreeMap<PathBuf, FileStamp>) -> Vec<Shot> {
    if find::is_camera_card(files.keys()) {
        return Vec::new();
    }
    let paths: Vec<PathBuf> = files.keys().map(|path| root.join(path)).collect();
    let shots = find::among(&paths, Arrival::Finished);
    for path in shots.iter().flat_map(Shot::files) {
        files.remove(path.strip_prefix(root).unwrap_or(&path));
    }
    shots
}

/// Lists the files of a folder. Blocks on the disk.
pub(super) fn gather(root: &Path, finds_sequences: bool) -> Result<Folder, Error> {
    let cannot = |error: std::io::Error| {
        let message = format!("cannot read folder {}: {error}", root.display());
        Error::new(Kind::Failed, message)
    };
    // Resolve `.` and `..`, which have no name of their own.
    let whole = root.canonicalize().map_err(cannot)?;
    let name = whole.file_name().unwrap_or_default().to_string_lossy();
    let name = if name.is_empty() { "card" } else { &*name }.to_owned();
    let Listing {
        mut files,
        skipped,
        empty_folders,
        ..
    } = listing::finished(root).map_err(cannot)?;
    let shots = if finds_sequences {
        take_shots(root, &mut files)
    } else {
        Vec::new()
    };
    let named = named_files(root, &files)?;
    let known = named.iter().map(|(_, text, stamp)| {
        let modified_ms = i64::try_from(stamp.modified_ns / 1_000_000).unwrap_or_default();
        (&**text, stamp.size_bytes, modified_ms)
    });
    // A fallback id, for nodes that cannot identify a card by its content.
    let card = CardId::of_key(&card::key(&name, known.clone()));
    let clips = Clips::of(named.iter().map(|(_, text, _)| &**text));
    // Other files don't identify a card that has recordings, so they needn't be read.
    let has_recordings = named
        .iter()
        .any(|(_, text, stamp)| stamp.size_bytes > 0 && is_recording(text));
    let mut lists = ChecksumFiles::default();
    let warnings = lists.refresh(root, &files);
    let mut folder = Folder {
        card,
        name: name.clone(),
        items: Vec::new(),
        empty: Vec::new(),
        warnings,
        manifest: CardManifest {
            name: name.clone(),
            project: None,
            files: Vec::new(),
        },
        listing: known.map(expected_file).collect(),
        empty_folders: card_paths(&empty_folders),
        skipped: skipped
            .into_iter()
            .map(|(path, reason)| (root.join(path), reason))
            .collect(),
        shots,
    };
    for (path, text, stamp) in named {
        let location = CardLocation {
            card,
            name: name.clone(),
            path: text.clone(),
            files: None,
            expected: None,
        };
        if stamp.size_bytes == 0 {
            folder.empty.push(location);
        } else {
            // A file that cannot be read is reported when its upload fails.
            if !has_recordings || is_recording(&text) {
                let sampled = ManifestFile::read(root, &text, stamp.size_bytes);
                folder.manifest.files.extend(sampled);
            }
            folder.items.push(Item {
                stored: None,
                hash: None,
                card: Some(card),
                path: root.join(path),
                size_bytes: Some(stamp.size_bytes),
                location: Some(location),
                checksum: lists.checksum(path),
                is_kept: !(card::is_video(&text)
                    || card::is_image(&text)
                    || clips.is_standalone_audio(&text)),
            });
        }
    }
    checked(root, folder)
}

/// A listed file with its path on the card.
type Named<'a> = (&'a PathBuf, String, &'a FileStamp);

/// Fails if a card can't have these files.
fn named_files<'a>(
    root: &Path,
    files: &'a BTreeMap<PathBuf, FileStamp>,
) -> Result<Vec<Named<'a>>, Error> {
    let mut named = Vec::with_capacity(files.len());
    for (path, stamp) in files {
        let text = slash_path(path).ok_or_else(|| {
            let message = format!("the name of {} is not valid Unicode", path.display());
            Error::new(Kind::Usage, message)
        })?;
        check_path(&text).map_err(|error| {
            Error::new(Kind::Usage, format!("{}: {error}", path.display()))
                .hint("rename the file, or upload the other files individually")
        })?;
        named.push((path, text.into_owned(), stamp));
    }
    if named.len() > card::FILES_MAX {
        let message = format!(
            "{} has {} files, but a card can have at most {}",
            root.display(),
            named.len(),
            card::FILES_MAX
        );
        return Err(Error::new(Kind::Usage, message).hint(
            "upload its subfolders separately, or add --sequences if it has image sequences",
        ));
    }
    Ok(named)
}

fn expected_file((path, size_bytes, modified_ms): (&str, u64, i64)) -> ExpectedFile {
    ExpectedFile {
        path: path.to_owned(),
        size_bytes,
        blake3: None,
        modified_ms: Some(modified_ms),
    }
}

/// Leaves out the empty folders that a card can't record, because they hold no data.
fn card_paths(folders: &[PathBuf]) -> Vec<String> {
    folders
        .iter()
        .filter_map(|folder| Some(slash_path(folder)?.into_owned()))
        .filter(|path| check_path(path).is_ok())
        .take(card::FILES_MAX)
        .collect()
}

/// Refuses a folder without files to upload. Empty files alone don't make a card.
fn checked(root: &Path, mut folder: Folder) -> Result<Folder, Error> {
    if folder.is_card() {
        return Ok(folder);
    }
    if folder.shots.is_empty() {
        let skipped = folder
            .skipped
            .iter()
            .map(|(path, reason)| format!("; {} was skipped: {}", path.display(), reason.text()));
        let skipped = skipped.collect::<Vec<_>>().concat();
        let message = format!("{} has no files to upload{skipped}", root.display());
        return Err(Error::new(Kind::Refused, message));
    }
    for location in std::mem::take(&mut folder.empty) {
        let warning = format!("The empty file {} was not uploaded.", location.path);
        folder.warnings.push(warning);
    }
    Ok(folder)
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn every_file_is_uploaded_or_reported() {
        let dir = tempfile::tempdir().unwrap();
        let root = dir.path();
        let uploaded = ["a.mov.tmp", "taken/b.mov", "~day/c.mov"];
        let others = [".DS_Store", "._a.mov", ".Trashes/d.mov", ".private/e.mov"];
        for path in uploaded.into_iter().chain(others) {
            fs::create_dir_all(root.join(path).parent().unwrap()).unwrap();
            fs::write(root.join(path), "x").unwrap();
        }
        std::os::unix::fs::symlink("taken/b.mov", root.join("link.mov")).unwrap();
        let mut folder = gather(root, true).unwrap();
        // The hidden folder counts as a missing file, but the symbolic link holds no data.
        assert_eq!(folder.count_files(&[]), 4);
        assert_eq!(folder.count_files(&["a.mov.tmp", "erased.mov"]), 5);
        assert!(folder.locations().all(|location| location.files == Some(5)));
        let paths: Vec<_> = folder.items.into_iter().map(|item| item.path).collect();
        assert_eq!(paths, uploaded.map(|path| root.join(path)));
        let skipped = [(".private", Reason::Hidden), ("link.mov", Reason::Symlink)];
        let skipped = skipped.map(|(path, reason)| (root.join(path), reason));
        assert_eq!(folder.skipped, BTreeMap::from(skipped));
    }

    #[test]
    fn a_card_without_its_frames_is_never_complete() {
        let dir = tempfile::tempdir().unwrap();
        for name in ["a.1001.exr", "a.1002.exr", "a.wav", "notes.txt"] {
            fs::write(dir.path().join(name), "x").unwrap();
        }
        let mut folder = gather(dir.path(), true).unwrap();
        assert_eq!((folder.shots.len(), folder.items.len()), (1, 1));
        assert_eq!(folder.count_files(&[]), 2);
        let mut card = gather(dir.path(), false).unwrap();
        card.suggest_sequences();
        assert_eq!((card.items.len(), card.warnings.len()), (4, 1));
    }

    #[test]
    fn a_folder_becomes_a_card_that_keeps_all_paths() {
        let dir = tempfile::tempdir().unwrap();
        let root = dir.path().join("A001");
        fs::create_dir_all(root.join("CLIP")).unwrap();
        for (path, bytes) in [
            ("CLIP/C0001.MP4", "one"),
            ("CLIP/C0001M01.XML", "<x/>"),
            ("CLIP/EMPTY.TXT", ""),
            (".DS_Store", "junk"),
        ] {
            fs::write(root.join(path), bytes).unwrap();
        }
        let folder = gather(&root.join("CLIP/.."), true).unwrap();
        assert_eq!(folder.name, "A001");
        let locations: Vec<_> = folder
            .items
            .iter()
            .map(|item| item.location.as_ref().unwrap().path.as_str())
            .collect();
        assert_eq!(locations, ["CLIP/C0001.MP4", "CLIP/C0001M01.XML"]);
        assert_eq!(folder.empty[0].path, "CLIP/EMPTY.TXT");
        // Files that are recorded later do not change the card's id.
        fs::write(root.join("CLIP/C0002.MP4"), "two").unwrap();
        assert_eq!(gather(&root, true).unwrap().card, folder.card);
        assert!(gather(&dir.path().join("nowhere"), true).is_err());
    }
}
