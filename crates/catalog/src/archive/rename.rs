//! Pure: gives the current file of a card the card's name in an archive, and tracks the folders
//! whose names or indexes are outdated.
//!
//! A file that replaces another is first archived with a number. A node then copies the old file to
//! a new number, and the new file to the name. The catalogue follows each copy once it is verified,
//! and only then queues the deletion of the spare one.

use std::collections::BTreeSet;

use protocol::Record;
use protocol::id::{BlobHash, VideoId};
use protocol::name::{folded, numbered};

use super::{ArchiveCopy, CopyState, Deletion, DeletionStage, FolderId, Owner};
use crate::Catalog;
use crate::context::Context;
use crate::library::video::Video;
use crate::outcome::Reply;

/// A folder whose names, indexes or checksum files may differ from the catalogue.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record)]
pub struct Outdated {
    pub folder: FolderId,
    /// Renewed with every change, so that an earlier refresh doesn't count.
    pub epoch: u64,
    /// Whether files in it have moved to another project.
    pub has_moves: bool,
}

/// Changes the name of a copy, or of a pending deletion.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Rename {
    pub folder: FolderId,
    pub from: String,
    pub blob: BlobHash,
    /// With `number`, the new name.
    pub path: String,
    pub number: u64,
    pub cause: Cause,
}

/// Append only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
#[repr(u8)]
pub enum Cause {
    /// It was copied to an unused name, so that its own can be overwritten.
    Displaced = 0,
    /// It was copied to its proper name, so the file with the old one can go.
    Promoted = 1,
    /// The catalogue had the wrong name. A node has yet to verify or write the file at the new one.
    Corrected = 2,
}

/// A copy that can get its proper name.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Promotion {
    pub rename: Rename,
    pub size_bytes: u64,
    pub occupant: Option<Occupant>,
}

/// A replaced file that still has the name of the current one.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Occupant {
    pub blob: BlobHash,
    pub size_bytes: u64,
    /// Whether it counts as a copy.
    pub is_intact: bool,
}

impl Rename {
    /// The new name.
    pub fn name(&self) -> String {
        numbered(&self.path, self.number)
    }
}

impl Catalog {
    pub fn outdated_folder(&self, id: FolderId) -> Option<Outdated> {
        self.archive.outdated.get(&id).copied()
    }

    /// All copies in a folder, including cancelled ones, each with its original.
    pub fn copies_in_folder(&self, id: FolderId) -> impl Iterator<Item = (&Video, &ArchiveCopy)> {
        let files = self.archive_index().files.get(&id).into_iter().flatten();

        files
            .filter_map(|file| self.original(*file))
            .flat_map(move |file| {
                let copies = file.archival.iter().flat_map(|archival| &archival.copies);
                copies
                    .filter(move |copy| copy.folder == id)
                    .map(move |copy| (file, copy))
            })
    }

    /// The copy that has `name` in a folder, ignoring case.
    pub fn copy_named(&self, folder: FolderId, name: &str) -> Option<(&Video, &ArchiveCopy)> {
        if !self.has_copy_named(folder, name) {
            return None;
        }

        let name = folded(name);
        self.copies_in_folder(folder)
            .find(|(_, copy)| folded(&copy.name()) == name)
    }

    /// The deletions in a folder that aren't done, including withdrawn ones.
    pub fn deletions_in_folder(&self, id: FolderId) -> impl Iterator<Item = &Deletion> {
        self.archive
            .deletions
            .range((id, String::new())..)
            .map(|(_, deletion)| deletion)
            .take_while(move |deletion| deletion.folder == id)
            .filter(|deletion| !deletion.is_done)
    }

    /// The last deletion of a file with `name`, which may be done.
    pub fn last_deletion(&self, folder: FolderId, name: &str) -> Option<&Deletion> {
        self.archive.deletions.get(&(folder, folded(name)))
    }

    pub(super) fn pending_deletion(&self, folder: FolderId, name: &str) -> Option<&Deletion> {
        self.last_deletion(folder, name)
            .filter(|deletion| !deletion.is_done && deletion.stage != DeletionStage::Withdrawn)
    }

    /// Whether the files in an archive can get other names. That takes reading and deleting them.
    pub fn renames_in(&self, archive: &str) -> bool {
        let details = self.archive(archive).map(|archive| &archive.details);

        self.level.reconciles_archives()
            && details.is_some_and(|details| !details.is_cold && !details.is_retained)
    }

    /// The copies in a folder that can get their proper names now.
    pub fn promotions(&self, folder: FolderId) -> impl Iterator<Item = Promotion> {
        self.copies_in_folder(folder)
            .filter_map(|(file, copy)| self.promotion(file, copy))
    }

    /// Whether `rename` would be applied.
    pub fn can_rename(&self, rename: &Rename) -> bool {
        let folder = rename.folder;
        let name = rename.name();
        let is_free =
            !self.has_copy_named(folder, &name) && self.pending_deletion(folder, &name).is_none();

        match (rename.cause, self.copy_to_rename(rename)) {
            (Cause::Displaced, Some(_)) => self.is_name_unused(folder, &name),
            (Cause::Displaced, None) => {
                let deletion = self.pending_deletion(folder, &rename.from);
                deletion.is_some_and(|deletion| deletion.blob == rename.blob && can_move(deletion))
                    && self.is_name_unused(folder, &name)
            }
            (Cause::Promoted, Some((file, copy))) => {
                is_free && self.proper_name(file, copy) == Some(name)
            }
            (Cause::Corrected, Some(_)) => is_free,
            (Cause::Promoted | Cause::Corrected, None) => false,
        }
    }

    pub(super) fn rename_in_archive(&mut self, context: &mut Context, rename: &Rename) -> Reply {
        if !self.can_rename(rename) {
            return Reply::Already;
        }
        if rename.cause != Cause::Corrected {
            self.mark_outdated(rename.folder, false);
        }

        let file = self.copy_to_rename(rename);
        let Some((id, size_bytes)) = file.map(|(file, _)| (file.id, file.size_bytes)) else {
            self.move_deletion(rename);
            return Reply::Done;
        };

        self.change_archival(context, id, |catalog, archival| {
            for copy in &mut archival.copies {
                if copy.folder != rename.folder || copy.name() != rename.from {
                    continue;
                }

                copy.path.clone_from(&rename.path);
                copy.number = rename.number;
                copy.epoch = catalog.archive.next_number();
                copy.tag = None;
                if rename.cause == Cause::Corrected && !copy.is_cancelled() {
                    catalog.make_due(copy);
                }
            }
        });

        if rename.cause == Cause::Promoted {
            self.delete_spare(rename, size_bytes);
        }
        Reply::Done
    }

    pub(super) fn refreshed(&mut self, outdated: Outdated) -> Reply {
        if self.outdated_folder(outdated.folder) != Some(outdated) {
            return Reply::Already;
        }

        self.archive.outdated.remove(&outdated.folder);
        Reply::Done
    }

    /// Queues the folders in which `file`, which is in the library, lacks its proper name.
    pub(crate) fn queue_promotions(&mut self, file: &Video) {
        for copy in file.archive_copies() {
            if !copy.is_due && self.missing_name(file, copy).is_some() {
                self.mark_outdated(copy.folder, false);
            }
        }
    }

    /// Has the indexes record that `file` is in another project now.
    pub(crate) fn queue_index_updates(&mut self, file: &Video) {
        for copy in file.archive_copies() {
            self.mark_outdated(copy.folder, true);
        }
    }

    /// Has the indexes describe the selected originals again.
    pub(crate) fn reindex_where(&mut self, is_selected: impl Fn(&Video) -> bool) {
        if self.archives().next().is_none() {
            return;
        }

        let files = self.originals_after(None).filter(|file| is_selected(file));
        let items = files.map(|file| file.id).collect();
        self.reindex_items(items);
    }

    /// Has the indexes describe `items` again, with their parts and packs.
    pub(crate) fn reindex_items(&mut self, mut items: BTreeSet<VideoId>) {
        items.extend(self.with_parts(items.clone()));
        let folders: BTreeSet<FolderId> = items
            .into_iter()
            .filter_map(|id| self.original(id))
            .flat_map(Video::archive_copies)
            .map(|copy| copy.folder)
            .collect();

        for folder in folders {
            self.mark_outdated(folder, false);
        }
    }

    /// Does nothing for a folder without copies.
    pub(crate) fn mark_outdated(&mut self, folder: FolderId, has_moves: bool) {
        if !self.level.reconciles_archives() || !self.archive_index().files.contains_key(&folder) {
            return;
        }

        let had_moves = self
            .outdated_folder(folder)
            .is_some_and(|before| before.has_moves);
        let outdated = Outdated {
            folder,
            epoch: self.archive.next_number(),
            has_moves: has_moves || had_moves,
        };
        self.archive.outdated.insert(folder, outdated);
    }

    fn promotion(&self, file: &Video, copy: &ArchiveCopy) -> Option<Promotion> {
        let name = self.missing_name(file, copy)?;
        let deletion = self.pending_deletion(copy.folder, &name);

        // Names that differ only in case are one file on some storage, and two on other storage.
        let occupant = match (self.copy_named(copy.folder, &name), deletion) {
            (None, None) => None,
            (Some((other, held)), None)
                if held.path == name && self.proper_name(other, held).as_ref() != Some(&name) =>
            {
                Some(Occupant {
                    blob: other.blob?,
                    size_bytes: other.size_bytes,
                    is_intact: held.is_intact(),
                })
            }
            (None, Some(deletion)) if deletion.name == name && can_move(deletion) => {
                Some(Occupant {
                    blob: deletion.blob,
                    size_bytes: deletion.size_bytes,
                    is_intact: false,
                })
            }
            _ => return None,
        };

        Some(Promotion {
            rename: Rename {
                folder: copy.folder,
                from: copy.name(),
                blob: file.blob?,
                path: name,
                number: 1,
                cause: Cause::Promoted,
            },
            size_bytes: file.size_bytes,
            occupant,
        })
    }

    /// The proper name of a readable copy that has another one.
    fn missing_name(&self, file: &Video, copy: &ArchiveCopy) -> Option<String> {
        let can_differ = copy.number > 1 || file.pack.is_some();
        if !can_differ || copy.state != CopyState::Online || !self.renames_in(&copy.archive) {
            return None;
        }

        self.proper_name(file, copy)
            .filter(|name| *name != copy.name() && !self.is_subfolder(copy.folder, name))
    }

    /// The name that other software expects: a card's path for its current file, and a pack's place
    /// in the order.
    fn proper_name(&self, file: &Video, copy: &ArchiveCopy) -> Option<String> {
        if self.trashed(file.id).is_some() {
            return None;
        }

        let mut places = self.places(file, None).into_iter();
        match places.find(|place| self.is_at(copy, place))? {
            (Owner::Card(_), _) => Some(copy.path.clone()),
            (Owner::Sequence(_), _) => {
                // The sequence may have been renamed since, which changes no names in archives.
                let (pattern, _) = copy.path.strip_suffix(".tar")?.rsplit_once('.')?;
                Some(format!("{pattern}.{:08}.tar", file.pack()?.number))
            }
            (Owner::Day(_), _) => None,
        }
    }

    fn copy_to_rename(&self, rename: &Rename) -> Option<(&Video, &ArchiveCopy)> {
        self.copy_named(rename.folder, &rename.from)
            .filter(|(file, copy)| file.blob == Some(rename.blob) && copy.name() == rename.from)
    }

    fn move_deletion(&mut self, rename: &Rename) {
        let Some(deletion) = self.pending_deletion(rename.folder, &rename.from).cloned() else {
            return;
        };

        self.archive.put_deletion(Deletion {
            name: rename.name(),
            stage: DeletionStage::Unannounced,
            ..deletion
        });
        self.archive.put_deletion(Deletion {
            stage: DeletionStage::Withdrawn,
            ..deletion
        });
    }

    fn delete_spare(&mut self, rename: &Rename, size_bytes: u64) {
        // A stalled node may still be about to delete the previous file with the new name.
        let stage = if self.last_deletion(rename.folder, &rename.name()).is_some() {
            DeletionStage::Unannounced
        } else {
            DeletionStage::Immediate
        };

        self.archive.put_deletion(Deletion {
            folder: rename.folder,
            name: rename.from.clone(),
            blob: rename.blob,
            size_bytes,
            is_written: true,
            is_done: false,
            stage,
            project: None,
        });
    }
}

/// Whether no node can be deleting the file yet.
const fn can_move(deletion: &Deletion) -> bool {
    matches!(
        deletion.stage,
        DeletionStage::Unannounced | DeletionStage::Announced(_)
    )
}
