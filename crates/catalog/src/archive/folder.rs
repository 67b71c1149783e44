//! Pure: the folders and file names in archives.
//!
//! A new copy gets a name that no file in its folder has had, so a late write or delete can't affect
//! it. Only [`super::rename`] uses a name again.

use std::collections::BTreeSet;
use std::sync::Arc;

use protocol::Record;
use protocol::id::{CardId, ProjectId, VideoId};
use protocol::name::{fitted, folded, numbered, portable_name};

use super::import::stored_path;
use super::index::name_hash;
use super::naming::stands_for;
use super::{ArchiveCopy, ArchiveTables};
use crate::Catalog;
use crate::context::Context;
use crate::library::video::Video;
use crate::outcome::Reply;

pub type FolderId = u64;

/// A folder in an archive, with its own checksum files.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Folder {
    pub id: FolderId,
    pub archive: String,
    pub project: ProjectId,
    pub owner: Owner,
    /// `PROJECT/NAME`, before [`Self::path`] adds the number.
    pub base: String,
    /// 1, or more if other folders have that name.
    pub number: u64,
    /// Whether a copy in it was ever verified. From then on its path can't change.
    pub is_used: bool,
    /// Whether all its files were deleted. Only an import then adds files to it.
    pub is_closed: bool,
}

/// What the files in a folder have in common. Append only.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Record)]
#[repr(u8)]
pub enum Owner {
    Card(CardId) = 0,
    /// The packs of an image sequence.
    Sequence(VideoId) = 1,
    /// Other files that were uploaded on this date, in UTC.
    Day(String) = 2,
}

impl Folder {
    /// Its path in the archive.
    pub fn path(&self) -> String {
        match self.base.split_once('/').filter(|_| self.number > 1) {
            Some((project, name)) => {
                format!("{project}/{}", fitted(name, &format!("-{}", self.number)))
            }
            None => self.base.clone(),
        }
    }

    pub(super) fn path_key(&self) -> (String, String) {
        (self.archive.clone(), folded(&self.path()))
    }

    pub(super) fn owner_key(&self) -> (String, ProjectId, Owner) {
        (self.archive.clone(), self.project, self.owner.clone())
    }
}

impl ArchiveTables {
    pub(super) fn put_folder(&mut self, folder: Folder) {
        if let Some(old) = self.folders.remove(&folder.id) {
            self.folder_paths.remove(&old.path_key());
            if !old.is_closed {
                self.open_folders.remove(&old.owner_key());
            }
        }
        self.folder_paths.insert(folder.path_key());
        if !folder.is_closed {
            self.open_folders.insert(folder.owner_key(), folder.id);
        }
        self.folders.insert(folder.id, Arc::new(folder));
    }

    /// Stores `folder` under the next number that no folder has.
    pub(super) fn number_folder(&mut self, mut folder: Folder) {
        folder.number += 1;
        while self.folder_paths.contains(&folder.path_key()) {
            folder.number += 1;
        }
        self.put_folder(folder);
    }
}

impl Catalog {
    /// The name of a project in new folders and indexes.
    pub fn project_name_in_archives(&self, id: ProjectId) -> String {
        match self.project(id) {
            Some(project) => project.name.clone(),
            // Without an index, an import adds the files in `Library` to the default project.
            None if self.was_restricted(id) && self.level.backs_up_held_uploads() => {
                format!("Removed project {id}")
            }
            None => "Library".to_owned(),
        }
    }

    pub fn archive_folder(&self, id: FolderId) -> Option<&Folder> {
        self.archive.folders.get(&id).map(AsRef::as_ref)
    }

    /// The path of a copy in its archive.
    pub fn archive_key(&self, copy: &ArchiveCopy) -> Option<String> {
        let folder = self.archive_folder(copy.folder)?;
        Some(format!("{}/{}", folder.path(), copy.name()))
    }

    /// The folders that are outdated, or have due copies or deletions, oldest first.
    pub fn due_archive_folders(&self) -> BTreeSet<FolderId> {
        let mut folders: BTreeSet<FolderId> = self.archive_index().due.keys().copied().collect();
        folders.extend(self.archive.outdated.keys().copied());
        if self.are_deletions_held() {
            return folders;
        }

        let mut from = 0;
        while let Some((id, _)) = self.archive.due_deletions.get_next(&(from, String::new())) {
            folders.insert(*id);
            from = id + 1;
        }
        folders
    }

    /// The due copies in a folder, each with its original.
    pub fn due_copies(&self, folder: FolderId) -> impl Iterator<Item = (&Video, &ArchiveCopy)> {
        let ids = self.archive_index().due.get(&folder).into_iter().flatten();
        ids.filter_map(|id| self.original(*id))
            .flat_map(move |file| {
                let copies = file.archive_copies();
                let due = copies.filter(move |copy| copy.is_due && copy.folder == folder);
                due.map(move |copy| (file, copy))
            })
    }

    /// The folder and path of each copy that `file` needs. `card` limits a sidecar file, which many
    /// cards can share, to one of them. A card's path is not yet valid in an archive.
    pub(super) fn places(&self, file: &Video, card: Option<CardId>) -> Vec<(Owner, String)> {
        if let Some(pack) = file.pack() {
            let pattern = self.original(pack.sequence).map_or("", |it| &it.filename);
            let name = fitted(&portable_name(pattern), &format!(".{:08}.tar", pack.number));
            return vec![(Owner::Sequence(pack.sequence), name)];
        }
        if file.slots.is_empty() {
            let date = file.created_at.to_string().chars().take(10).collect();
            return vec![(Owner::Day(date), storable(portable_name(&file.filename)))];
        }
        let slots = file
            .slots
            .iter()
            .filter(|slot| card.is_none_or(|card| card == slot.card));
        let places = slots.map(|slot| (Owner::Card(slot.card), slot.path.clone()));
        places.collect()
    }

    /// Whether `copy` is the one for a place. A file that is on no card needs only one copy in an
    /// archive, even if it was renamed.
    pub(super) fn is_at(&self, copy: &ArchiveCopy, (owner, path): &(Owner, String)) -> bool {
        let folder = self.archive_folder(copy.folder);
        let has_path = || {
            if self.level.reconciles_archives() {
                stands_for(&copy.path, path)
            } else {
                copy.path == stored_path(path)
            }
        };

        !matches!(owner, Owner::Card(_))
            || (folder.is_some_and(|folder| folder.owner == *owner) && has_path())
    }

    /// Returns the folder for new files of `owner`, and creates it if needed.
    pub(super) fn open_folder(
        &mut self,
        archive: &str,
        project: ProjectId,
        owner: Owner,
    ) -> FolderId {
        let key = (archive.to_owned(), project, owner);
        if let Some(id) = self.archive.open_folders.get(&key) {
            return *id;
        }
        let (archive, _, owner) = key;
        let name = match &owner {
            Owner::Card(id) => self.card(*id).map_or("Card", |card| &card.name),
            Owner::Sequence(id) => self.original(*id).map_or("Frames", |it| &it.filename),
            Owner::Day(date) => date,
        };
        let project_name = self.project_name_in_archives(project);
        // A leading dot would hide the folder, and `.reelmesh` is reserved.
        let trims_spaces = self.level.reconciles_archives();
        let is_trimmed = |first: char| first == '.' || (trims_spaces && first.is_whitespace());
        let visible = |name: &str| portable_name(name.trim().trim_start_matches(is_trimmed));
        let base = format!("{}/{}", visible(&project_name), visible(name));
        let id = self.archive.next_number();
        self.archive.number_folder(Folder {
            id,
            archive,
            project,
            owner,
            base,
            number: 0,
            is_used: false,
            is_closed: false,
        });
        id
    }

    /// Gives `copy` the next number that no file in its folder has or had. `others` are the copies
    /// of the same original, which the index may not have yet. A new copy has number 0 and the path
    /// of its place, and also gets its path in the folder.
    pub(super) fn number_copy(&self, copy: &mut ArchiveCopy, others: &[ArchiveCopy]) {
        if copy.number == 0
            && let Some(folder) = self.archive_folder(copy.folder)
            && matches!(folder.owner, Owner::Card(_))
        {
            copy.path = self.path_in_folder(folder, &copy.path);
        }

        let others = others.iter().filter(|other| other.folder == copy.folder);
        let others: Vec<u128> = others.map(|other| name_hash(&other.name())).collect();
        loop {
            copy.number += 1;
            let name = numbered(&copy.path, copy.number);
            if !others.contains(&name_hash(&name)) && self.is_name_unused(copy.folder, &name) {
                return;
            }
        }
    }

    /// Moves a folder whose path belongs to something else in the archive.
    pub(super) fn folder_taken(
        &mut self,
        context: &mut Context,
        id: FolderId,
        number: u64,
    ) -> Reply {
        let folder = self.archive_folder(id);
        let Some(folder) = folder
            .filter(|it| it.number == number && !it.is_used)
            .cloned()
        else {
            return Reply::Already;
        };
        self.archive.number_folder(folder);
        // Another node may be writing to the old path.
        self.restart_folder(context, id);
        Reply::Done
    }

    /// Invalidates the work in progress on the copies in a folder.
    pub(super) fn restart_folder(&mut self, context: &mut Context, id: FolderId) {
        let files: BTreeSet<VideoId> = self.due_copies(id).map(|(file, _)| file.id).collect();
        for file in files {
            self.change_archival(context, file, |catalog, archival| {
                let copies = archival.copies.iter_mut();
                for copy in copies.filter(|copy| copy.is_due && copy.folder == id) {
                    catalog.make_due(copy);
                }
            });
        }
    }
}

/// `object_store` takes a name that ends with `#` and digits for one of its temporary files.
pub(super) fn storable(path: String) -> String {
    match path
        .trim_end_matches(|it: char| it.is_ascii_digit())
        .strip_suffix('#')
    {
        Some(start) => format!("{start}_{}", &path[start.len() + 1..]),
        None => path,
    }
}
