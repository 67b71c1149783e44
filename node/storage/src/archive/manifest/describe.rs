//! Pure: describes folders and files for an index, and formats an index as a checksum file.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::collections::BTreeSet;

use catalog::Catalog;
use catalog::archive::import::stored_path;
use catalog::archive::{self, ArchiveCopy, Owner};
use catalog::library::video::Video;
use media::checksum::mhl::{self, NewChecksumFile, NewMhlEntry};
use media::checksum::{Algorithm, Hasher};
use protocol::archive_index::{CardInfo, FileInfo, FolderInfo, Index, OwnerInfo, SequenceInfo};
use protocol::id::VideoId;
use protocol::name::fitted;
use protocol::upload::card::PATH_BYTES_MAX;

/// The folder of an ASC MHL history.
pub(super) const HISTORY: &str = "ascmhl";

/// A folder in an archive, as the catalogue describes it.
#[derive(Debug, Clone)]
pub struct Folder {
    pub(super) path: String,
    pub(super) info: FolderInfo,
    /// Whether its card came with an ASC MHL history.
    pub(super) has_own_history: bool,
    /// The card's paths of its empty files.
    pub(super) empty: BTreeSet<String>,
}

/// A copy in an archive, as the catalogue describes it.
#[derive(Debug, Clone)]
pub struct File {
    pub(super) info: FileInfo,
    /// Whether it was verified before, which means that an index has it.
    pub(super) is_recorded: bool,
}

impl Folder {
    pub fn of(catalog: &Catalog, folder: &archive::Folder) -> Self {
        // These names are used if the project or the card no longer exists.
        let (project_name, name) = folder.base.split_once('/').unwrap_or_default();
        let (mut empty, mut has_own_history) = (BTreeSet::new(), false);
        let owner = match &folder.owner {
            Owner::Card(id) => {
                let card = catalog.card(*id);
                empty.extend(card.into_iter().flat_map(|card| &card.empty).cloned());
                has_own_history = catalog.files_of_card(*id).any(|(it, _)| is_in_history(it));
                OwnerInfo::Card(CardInfo {
                    id: *id,
                    name: card.map_or(name, |card| card.name.as_str()).to_owned(),
                    files: card.and_then(|card| card.files),
                })
            }
            Owner::Sequence(id) => OwnerInfo::Sequence(sequence(catalog, *id).unwrap_or_default()),
            Owner::Day(date) => OwnerInfo::Day(date.clone()),
        };
        let project = catalog.project(folder.project);
        let info = FolderInfo {
            base: folder.base.clone(),
            number: folder.number,
            project: folder.project,
            project_name: project
                .map_or(project_name, |it| it.name.as_str())
                .to_owned(),
            is_sealed: project.is_some_and(|it| it.is_sealed),
            locked_until: project.and_then(|it| it.locked_until),
            owner,
        };
        Self {
            path: folder.path(),
            info,
            has_own_history,
            empty,
        }
    }

    pub(super) fn chain_key(&self) -> String {
        format!("{}/{HISTORY}/ascmhl_chain.xml", self.path)
    }

    pub(super) fn history_key(&self, name: &str) -> String {
        format!("{}/{HISTORY}/{name}", self.path)
    }

    pub(super) fn empty_file_key(&self, path: &str) -> String {
        format!("{}/{}", self.path, stored_path(path))
    }

    /// The name of the checksum file for an index, such as `0001_A001_2027-01-31_120000Z.mhl`.
    pub(super) fn generation_name(&self, number: u32, index: &Index) -> String {
        let name = self.path.rsplit('/').next().unwrap_or_default();
        let time: String = index.recorded_at.to_string().chars().take(19).collect();
        let time = time.replace('T', "_").replace(':', "");
        fitted(&format!("{number:04}_{name}"), &format!("_{time}Z.mhl"))
    }
}

impl File {
    pub fn of(catalog: &Catalog, video: &Video, copy: &ArchiveCopy) -> Self {
        let owner = catalog.archive_folder(copy.folder).map(|it| &it.owner);
        let slot = video
            .slots
            .iter()
            .find(|it| owner == Some(&Owner::Card(it.card)) && stored_path(&it.path) == copy.path);
        let info = FileInfo {
            path: copy.path.clone(),
            number: copy.number,
            size_bytes: video.size_bytes,
            blake3: video.blob.unwrap_or_default(),
            xxh64: String::new(),
            video: video.id,
            filename: video.filename.clone(),
            uploaded_at: video.created_at,
            is_media: video.is_media(),
            card_path: slot.map(|slot| slot.path.clone()),
            pack: video.pack().map(|pack| pack.number),
            first_frame_number: video.annotation.first_frame_number,
            grade: video.grade(),
            source_folders: newest_folders(video),
        };
        let is_recorded = copy.verified_at.is_some();
        Self { info, is_recorded }
    }
}

/// The source folders that together fit into one path, so that an import fits into a command.
fn newest_folders(video: &Video) -> Vec<String> {
    let mut bytes = 0;
    let folders = video.source_folders.iter().take_while(|folder| {
        bytes += folder.len() + 1;
        bytes <= PATH_BYTES_MAX
    });
    folders.cloned().collect()
}

/// Whether a path in a folder collides with the folder's history.
pub(super) fn is_in_history(path: &str) -> bool {
    path.split('/')
        .next()
        .is_some_and(|first| first.eq_ignore_ascii_case(HISTORY))
}

/// The text of the checksum file for an index.
pub(super) fn generation(number: u32, index: &Index) -> String {
    let entry = |path, size_bytes, hash| NewMhlEntry {
        path,
        size_bytes,
        hashes: vec![(Algorithm::Xxh64, hash)],
    };
    let files = index
        .files
        .iter()
        .map(|it| entry(it.name(), it.size_bytes, it.xxh64.clone()));
    let empty = index.empty.iter().filter(|(_, added)| **added == number);
    let nothing = Hasher::new(Algorithm::Xxh64).text();
    let empty = empty.map(|(path, _)| entry(stored_path(path), 0, nothing.clone()));
    mhl::write(&NewChecksumFile {
        files: &files.chain(empty).collect::<Vec<_>>(),
        known: &[],
        hashed_at: &index.recorded_at.to_string(),
        // Every node must produce the same bytes.
        host: "reelmesh",
        version: &index.version,
    })
}

fn sequence(catalog: &Catalog, id: VideoId) -> Option<SequenceInfo> {
    let video = catalog.original(id)?;
    let sequence = video.sequence()?;
    let expected_frames = sequence.expected_set().filter(|set| !set.is_range());
    Some(SequenceInfo {
        id,
        prefix: sequence.pattern.prefix.clone(),
        padding: sequence.pattern.padding,
        suffix: sequence.pattern.suffix.clone(),
        folder: sequence.folder.clone(),
        expected: sequence.expected,
        expected_frames: expected_frames.map(|set| set.to_string()),
        settings: sequence.settings.clone(),
        grade: video.grade(),
        source: sequence
            .source_folder()
            .map(|it| (it.folder.clone(), it.frames.clone())),
    })
}
