//! Pure: describes folders and files for an index, and formats an index as a checksum file.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::collections::BTreeSet;

use catalog::Catalog;
use catalog::archive::import::stored_path;
use catalog::archive::naming::{HISTORY, exact_path, stands_for};
use catalog::archive::rename::{Cause, Rename};
use catalog::archive::{self, ArchiveCopy, Owner};
use catalog::library::video::Video;
use media::checksum::mhl::{self, NewChecksumFile, NewMhlEntry};
use media::checksum::{Algorithm, Hasher};
use protocol::archive_index::{CardInfo, FileInfo, FolderInfo, Index, OwnerInfo, SequenceInfo};
use protocol::id::{ProjectId, VideoId};
use protocol::name::fitted;
use protocol::time::Timestamp;
use protocol::upload::card::PATH_BYTES_MAX;

use super::{Indexes, Listed};

/// The host in checksum files. Every node must produce the same bytes.
const HOST: &str = "reelmesh";

/// A folder in an archive, as the catalogue describes it.
#[derive(Debug, Clone)]
pub struct Folder {
    pub(super) path: String,
    pub(super) info: FolderInfo,
    /// Whether its card came with an ASC MHL history.
    pub(super) has_own_history: bool,
    /// The card's paths of its empty files.
    pub(super) empty: BTreeSet<String>,
    /// The paths in this folder of the card's empty folders.
    pub(crate) empty_folders: Vec<String>,
}

/// A copy in an archive, as the catalogue describes it.
#[derive(Debug, Clone)]
pub struct File {
    pub(crate) info: FileInfo,
    pub(super) project: Project,
    /// When the restriction of its project was last removed.
    pub(super) unrestricted_at: Option<Timestamp>,
    pub(super) is_intact: bool,
    /// Whether it was verified before, which means that an index has it.
    pub(super) is_recorded: bool,
    /// Its modification time on its card.
    pub(crate) modified_at: Option<Timestamp>,
}

/// The project of a file, which differs from its folder's after a move.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Project {
    pub(super) id: ProjectId,
    name: String,
    pub(super) is_restricted: bool,
    locked_until: Option<Timestamp>,
}

impl Project {
    pub(super) fn of(info: &FolderInfo) -> Self {
        Self {
            id: info.project,
            name: info.project_name.clone(),
            is_restricted: info.is_restricted,
            locked_until: info.locked_until,
        }
    }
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
                has_own_history = catalog
                    .files_of_card(*id)
                    .any(|(path, _)| path.contains('/') && is_in_history(path));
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
            is_restricted: catalog.is_restricted(folder.project),
            locked_until: project.and_then(|it| it.locked_until),
            owner,
        };
        Self {
            path: folder.path(),
            info,
            has_own_history,
            empty,
            empty_folders: empty_folders(catalog, &folder.owner),
        }
    }

    pub fn into_info(self) -> FolderInfo {
        self.info
    }

    /// Its description in an index of the files of `project`.
    pub(super) fn info_for(&self, project: Project) -> FolderInfo {
        FolderInfo {
            project: project.id,
            project_name: project.name,
            is_restricted: project.is_restricted,
            locked_until: project.locked_until,
            ..self.info.clone()
        }
    }

    pub(super) fn keeps_own_history(&self, indexes: &Indexes) -> bool {
        self.has_own_history || indexes.newest().is_some_and(|index| index.has_own_history)
    }

    pub(super) fn chain_key(&self) -> String {
        format!("{}/{HISTORY}/ascmhl_chain.xml", self.path)
    }

    pub(super) fn history_key(&self, name: &str) -> String {
        format!("{}/{HISTORY}/{name}", self.path)
    }

    pub(super) fn empty_file_key(&self, path: &str) -> String {
        let name = if self.has_own_history {
            exact_path(path)
        } else {
            stored_path(path)
        };
        format!("{}/{name}", self.path)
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
            .find(|it| owner == Some(&Owner::Card(it.card)) && stands_for(&copy.path, &it.path));
        let has_lost_path = match slot {
            Some(slot) => catalog.file_at(slot).is_some_and(|id| id != video.id),
            None => video.is_media() && matches!(owner, Some(Owner::Card(_))),
        };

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
            is_replaced: has_lost_path && copy.number > 1 && catalog.renames_in(&copy.archive),
            library_folder: catalog.folder_for_index(video),
            is_held: catalog.is_held_upload(video.id),
        };

        let project = catalog.project(video.project);
        let unrestricted_at = project.and_then(|project| project.unrestricted_at);
        let project = Project {
            id: video.project,
            name: catalog.project_name_in_archives(video.project),
            is_restricted: catalog.is_restricted(video.project),
            locked_until: project.and_then(|project| project.locked_until),
        };
        Self {
            info,
            project,
            unrestricted_at,
            is_intact: copy.is_intact(),
            is_recorded: copy.verified_at.is_some(),
            modified_at: slot
                .and_then(|slot| catalog.manifest_entry(slot.card, &slot.path))
                .filter(|entry| entry.hash == video.blob)
                .and_then(|entry| entry.modified_at),
        }
    }

    /// An indexed file under its new name.
    pub(crate) fn renamed(listed: Listed<'_>, rename: &Rename) -> Self {
        let info = FileInfo {
            path: rename.path.clone(),
            number: rename.number,
            is_replaced: rename.cause == Cause::Displaced && listed.file.pack.is_none(),
            ..listed.file.clone()
        };
        Self {
            info,
            project: Project::of(&listed.index.folder),
            unrestricted_at: None,
            is_intact: true,
            is_recorded: false,
            modified_at: None,
        }
    }
}

fn empty_folders(catalog: &Catalog, owner: &Owner) -> Vec<String> {
    let Owner::Card(card) = owner else {
        return Vec::new();
    };

    catalog
        .empty_folders(*card)
        .map(exact_path)
        .filter(|path| !is_in_history(path))
        .collect()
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
pub fn is_in_history(path: &str) -> bool {
    path.split('/')
        .next()
        .is_some_and(|first| first.eq_ignore_ascii_case(HISTORY))
}

/// Whether Reelmesh has written this checksum file for an archive.
pub(super) fn is_generated(checksum_file: &[u8]) -> bool {
    String::from_utf8_lossy(checksum_file).contains(&format!("<hostname>{HOST}</hostname>"))
}

/// The text of the checksum file for an index.
pub(super) fn generation(number: u32, index: &Index) -> String {
    let entry = |path: String, card_path: Option<&String>, size_bytes, hash| NewMhlEntry {
        previous_path: card_path
            .filter(|card_path| index.lists_previous_paths && is_renamed(card_path, &path))
            .cloned(),
        path,
        size_bytes,
        hashes: vec![(Algorithm::Xxh64, hash)],
    };
    let files = index
        .files
        .iter()
        .filter(|file| !file.xxh64.is_empty())
        .map(|it| {
            entry(
                it.name(),
                it.card_path.as_ref(),
                it.size_bytes,
                it.xxh64.clone(),
            )
        });
    let empty = index.empty.iter().filter(|(_, added)| **added == number);
    let nothing = Hasher::new(Algorithm::Xxh64).text();
    let empty = empty.map(|(path, _)| entry(stored_path(path), Some(path), 0, nothing.clone()));
    mhl::write(&NewChecksumFile {
        files: &files.chain(empty).collect::<Vec<_>>(),
        known: &[],
        hashed_at: &index.recorded_at.to_string(),
        host: HOST,
        version: &index.version,
    })
}

/// Whether `path` is `card_path` made valid. A file with a number doesn't count, because the file
/// without the number can have the same path on the card.
fn is_renamed(card_path: &str, path: &str) -> bool {
    // XML can't contain control characters, and without them the path could be another file's.
    path != card_path && path == exact_path(card_path) && !card_path.contains(char::is_control)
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
