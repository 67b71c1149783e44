//! Pure: the rules for importing an archive that a newer catalogue has changed.

use protocol::archive_index::FileInfo;
use protocol::id::{ProjectId, VideoId};
use protocol::name::{is_same, numbered};
use protocol::time::Timestamp;

use super::import::{ImportFiles, Skip};
use super::rename::{Cause, Rename};
use super::{ArchiveCopy, Folder, FolderId};
use crate::Catalog;
use crate::context::Context;
use crate::library::trash::TrashCommand;
use crate::library::video::Video;
use crate::upload::card::Slot;

impl Catalog {
    /// The folders of an archive.
    pub fn folders_in_archive<'a>(&'a self, name: &'a str) -> impl Iterator<Item = &'a Folder> {
        let folders = self.archive.folders.values().map(|folder| &**folder);
        folders.filter(move |folder| folder.archive == name)
    }

    /// The change that gives a recorded copy the name that the archive's indexes have for it.
    pub fn correction_for(&self, folder: FolderId, file: &FileInfo) -> Option<Rename> {
        let from = self.recorded_copy(folder, file)?.name();

        // During a rename, the indexes have both names until the spare file is deleted.
        let is_renaming = || {
            self.outdated_folder(folder).is_some()
                && (self.promotions(folder).next().is_some()
                    || self.pending_deletion(folder, &file.name()).is_some())
        };

        (from != file.name() && !is_renaming()).then(|| Rename {
            folder,
            from,
            blob: file.blake3,
            path: file.path.clone(),
            number: file.number,
            cause: Cause::Corrected,
        })
    }

    /// The change that takes the name of an indexed file from another copy, and whether that copy was
    /// ever written. `is_stored` tells the names of the files in the folder.
    pub fn eviction_for(
        &self,
        folder: FolderId,
        indexed: &FileInfo,
        is_stored: &dyn Fn(&str) -> bool,
    ) -> Option<(Rename, bool)> {
        let name = indexed.name();
        if self
            .recorded_copy(folder, indexed)
            .is_some_and(|copy| copy.name() == name)
        {
            return None;
        }

        let (file, copy) = self
            .copy_named(folder, &name)
            .filter(|(file, copy)| file.blob != Some(indexed.blake3) || copy.is_cancelled())?;
        let number = (2..u64::MAX).find(|number| {
            let name = numbered(&copy.path, *number);
            self.is_name_unused(folder, &name) && !is_stored(&name)
        })?;

        let rename = Rename {
            folder,
            from: copy.name(),
            blob: file.blob?,
            path: copy.path.clone(),
            number,
            cause: Cause::Corrected,
        };
        Some((rename, copy.verified_at.is_some()))
    }

    /// The catalogue's record of an indexed file, which may have another name.
    pub(super) fn recorded_copy(&self, folder: FolderId, file: &FileInfo) -> Option<&ArchiveCopy> {
        let known = self
            .original(file.video)
            .filter(|known| known.blob == Some(file.blake3))?;

        known
            .archive_copies()
            .filter(|copy| {
                copy.folder == folder && (file.pack.is_some() || is_same(&copy.path, &file.path))
            })
            .min_by_key(|copy| copy.name() != file.name())
    }

    /// Checks that no copy and no deletion stands in the way of `file`.
    pub(super) fn check_name_to_import(
        &self,
        folder: FolderId,
        file: &FileInfo,
    ) -> Result<(), Skip> {
        if self.recorded_copy(folder, file).is_some() {
            return Err(Skip::Known);
        }

        let name = file.name();
        let is_deleted = |name: &str| {
            let deletion = self.pending_deletion(folder, name);
            deletion.is_some_and(|deletion| deletion.blob == file.blake3)
        };
        if is_deleted(&name) || (file.is_replaced && is_deleted(&file.path)) {
            return Err(Skip::Deleted);
        }

        // Two records of one file would delete each other's copy.
        match self.copy_named(folder, &name) {
            Some((other, copy)) if other.blob == Some(file.blake3) && !copy.is_cancelled() => {
                Err(Skip::Known)
            }
            Some(_) => Err(Skip::NameTaken),
            None => Ok(()),
        }
    }

    /// Whether the entry of `file` shows that its project was restricted, and this catalogue has
    /// missed that. Restrict the project before importing the file.
    pub fn has_missed_restriction(
        &self,
        request: &ImportFiles,
        folder: Option<FolderId>,
        file: &FileInfo,
    ) -> bool {
        let is_missed = self
            .project(request.folder.project)
            .is_some_and(|project| request.restricts(project) && !request.configures(project));

        // The entry of a file that has left the project doesn't show that the restriction was removed.
        let has_left = self
            .original(file.video)
            .is_some_and(|known| known.project != request.folder.project)
            && !self.has_missed_move(request, folder, file);

        is_missed && !(has_left && self.has_seen_entry(request, folder, file))
    }

    /// Whether this catalogue has verified the copy of `file` since its index was written.
    fn has_seen_entry(
        &self,
        request: &ImportFiles,
        folder: Option<FolderId>,
        file: &FileInfo,
    ) -> bool {
        folder
            .and_then(|folder| self.recorded_copy(folder, file))
            .is_some_and(|copy| copy.verified_at >= Some(request.recorded_at))
    }

    /// Whether `file` has moved to a restricted project, and this catalogue has missed that.
    pub fn has_missed_move(
        &self,
        request: &ImportFiles,
        folder: Option<FolderId>,
        file: &FileInfo,
    ) -> bool {
        let indexed = &request.folder;
        let Some(known) = self.original(file.video) else {
            return false;
        };

        let is_open = self
            .project(known.project)
            .is_none_or(|project| !project.is_restricted);
        let as_of = known
            .archival
            .as_deref()
            .and_then(|archival| archival.project_as_of);
        // An entry that stands in for a lost index has the time of its upload.
        let is_newer = request.recorded_at > as_of.unwrap_or_default().max(file.uploaded_at);
        let can_move = known.project != indexed.project
            && known.blob == Some(file.blake3)
            && !self.is_held_upload(known.id)
            && (is_open || is_newer);

        // The indexes lack the moves of older releases, and those that are still queued.
        let follows_last_move = as_of.is_some() && is_newer;
        let is_first_entry = !follows_last_move
            && self.has_seen_entry(request, folder, file)
            && folder
                .and_then(|id| self.archive_folder(id))
                .is_some_and(|folder| folder.project == indexed.project);
        let is_queued = folder.is_some_and(|id| {
            self.recorded_copy(id, file).is_some()
                && self
                    .outdated_folder(id)
                    .is_some_and(|folder| folder.has_moves)
        });
        let can_be_behind = is_first_entry || is_queued;

        self.level.reconciles_archives()
            && self.has_users()
            && indexed.is_restricted
            && !can_be_behind
            && can_move
    }

    /// A warning if the archive shows that a known file was better protected than it is now.
    pub fn import_warning(
        &self,
        request: &ImportFiles,
        folder: Option<FolderId>,
        file: &FileInfo,
    ) -> Option<String> {
        let known = self.original(file.video)?;
        let indexed = &request.folder;

        let is_held = self.is_held_upload(file.video);
        if is_held && !file.is_held {
            return Some("it is a held upload, but was restored in the changes that the catalogue has lost; see `reelmesh trash ls`".to_owned());
        }

        // Deleted files are never selected for archiving, so a user had probably restored the file.
        let is_new_copy = folder.is_none_or(|folder| self.recorded_copy(folder, file).is_none());
        if is_new_copy && !is_held && !file.is_replaced && self.trashed(file.video).is_some() {
            return Some("it is in the trash and will expire, but was archived in the changes that the catalogue has lost; see `reelmesh trash ls`".to_owned());
        }

        let until = indexed.locked_until?;
        // The import repeats a missed move, and locks the project unless it is older than the index.
        let is_restored = self.has_missed_move(request, folder, file)
            && self.project(indexed.project).is_none_or(|project| {
                request.configures(project) || self.end_of_lock(project) >= Some(until)
            });
        let is_lock_lost =
            !is_restored && until > self.at && self.locked_until(known) < Some(until);
        is_lock_lost.then(|| format!("it was locked in the project {} until {until}, and the catalogue has lost that; move it or set the lock again", indexed.project_name))
    }

    pub(super) fn repeat_move(
        &mut self,
        context: &mut Context,
        id: VideoId,
        to: ProjectId,
        recorded_at: Timestamp,
    ) {
        let pack = self.original(id).and_then(Video::pack);
        let videos = vec![pack.map_or(id, |pack| pack.sequence)];

        // The indexes have this move already. Updating them would undo the ones that follow.
        let outdated = self.archive.outdated.clone();
        context.moved_at = Some(recorded_at.min(context.at));
        // If it is refused, the import reports the file.
        drop(self.move_originals(context, videos, to, None));
        context.moved_at = None;
        self.archive.outdated = outdated;
    }

    /// Whether `slot` is free, or has an older upload than `video`, which is being imported.
    pub(super) fn can_take_slot(&self, slot: &Slot, video: Option<VideoId>) -> bool {
        let Some(other) = self.file_at(slot) else {
            return true;
        };

        let new = video
            .and_then(|id| self.video(id))
            .filter(|new| new.blob.is_none());
        self.level.reconciles_archives()
            && new
                .zip(self.video(other))
                .is_some_and(|(new, other)| new.created_at > other.created_at)
    }

    /// Takes a sidecar file out of the trash if it was replaced on one card, but is current at `slot`.
    pub(super) fn restore_shared_sidecar(
        &mut self,
        context: &mut Context,
        video: VideoId,
        slot: &Slot,
    ) {
        let is_needed = self.file_at(slot).is_none()
            && self.trashed(video).is_some_and(|trashed| {
                trashed.video.is_sidecar() && !trashed.video.slots.contains(slot)
            });

        if is_needed {
            // If it is refused, the card stays incomplete.
            drop(self.change_trash(context, TrashCommand::Restore { video }));
        }
    }

    /// Makes room for an imported pack, which was complete at `recorded_at`. A restored catalogue
    /// gives out its number again, so the packs that were uploaded since then move behind it.
    pub(super) fn make_room_for_pack(
        &mut self,
        context: &mut Context,
        sequence: VideoId,
        number: u64,
        recorded_at: Timestamp,
    ) {
        if !self.level.reconciles_archives() {
            return;
        }

        let number_of = |file: &Video| file.pack().map_or(0, |pack| pack.number);
        let is_newer = |file: &Video| number_of(file) > 0 && file.created_at > recorded_at;
        // A merged pack is newer than its frames.
        let is_merged = |file: &Video| file.filename == format!("{}.tar", file.id);
        let first = self
            .packs_of(sequence)
            .find(|file| is_newer(file) && !is_merged(file));
        let Some(first) = first.map(number_of).filter(|first| *first <= number) else {
            return;
        };

        let (newer, older): (Vec<Video>, Vec<Video>) = self
            .packs_of(sequence)
            .cloned()
            .partition(|file| is_newer(file) && number_of(file) >= first);
        let last = older.iter().map(number_of).fold(number, u64::max);

        for mut file in newer {
            if let Some(pack) = file.pack.as_deref_mut() {
                pack.number += last + 1 - first;
            }
            for copy in file.archive_copies() {
                self.mark_outdated(copy.folder, false);
            }
            self.put_video(context, file);
        }
    }
}
