//! Pure: the commands for archives, and the handlers of users' requests.

use protocol::Record;
use protocol::id::{CardId, JobId, ProjectId, VideoId};

use super::check::Inspection;
use super::import::ImportFiles;
use super::index::ArchiveIndex;
use super::rename::{Outdated, Rename};
use super::{
    Archival, Archive, ArchiveCopy, Checkpoint, Configured, Drain, FolderId, Local, Mount, Removal,
    Report, Urgency,
};
use crate::Catalog;
use crate::context::Context;
use crate::library::video::Video;
use crate::limits::{self, count};
use crate::outcome::{Rejection, Reply};
use crate::placement::Source;
use crate::rejection::Reason;

/// Maximum number of files in one command.
pub const FILES_AT_ONCE: usize = 500;
pub(super) const ARCHIVES_MAX: usize = 1_000;
pub(super) const NAME_MAX_CHARS: usize = 200;

/// Changes to archives and to the copies in them. Append only.
///
/// A command with a list skips the files that it doesn't apply to, so it can be repeated.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
#[repr(u8)]
pub enum ArchiveCommand {
    /// A node has gained or lost access to an archive.
    Mount(Mount) = 0,
    Archive(ArchiveFiles) = 1,
    /// Has the nodes store these originals again. The archives keep their copies.
    Restore(Vec<VideoId>) = 2,
    /// Stops archiving or restoring these originals, and leaves them where they are.
    Cancel(Vec<VideoId>) = 3,
    /// Has the copies in one archive, or in all, read again.
    Verify(Vec<VideoId>, Option<String>) = 4,
    /// What a node found when it wrote or read due copies.
    Report(Vec<Report>) = 5,
    /// The path of the folder with this ID and number belongs to something else.
    FolderTaken(FolderId, u64) = 6,
    /// The files with these names are no longer in the folder.
    Deleted(FolderId, Vec<String>) = 7,
    /// Removes the nodes' copies of these originals if that is safe.
    Free(Vec<VideoId>) = 8,
    /// Restores the cold originals that a parked job needs, or resumes it if it needs none.
    Unpark(Vec<JobId>) = 9,
    /// Adds files that an index in the archive lists to the library.
    Import(Box<ImportFiles>) = 10,
    /// Like `Verify`, but downloads nothing from buckets, and skips tapes. Only nodes propose it.
    #[since(5)]
    Check(Vec<VideoId>, Option<String>) = 11,
    #[since(5)]
    Configure(Configured) = 12,
    /// Like `Free`, for originals on a full node; see [`Urgency::DiskFull`].
    #[since(5)]
    FreeUrgently(Vec<VideoId>) = 13,
    #[since(5)]
    Drain(Drain) = 14,
    #[since(5)]
    Remove(Removal) = 15,
    #[since(5)]
    Rename(Box<Rename>) = 16,
    /// The names, indexes and checksum files of this folder are up to date.
    #[since(5)]
    Refreshed(Outdated) = 17,
    /// Records in the audit log that an administrator takes this archive from another cluster.
    #[since(5)]
    TakeOver(String) = 18,
    #[since(6)]
    Checkpoint(Checkpoint) = 19,
    /// An administrator accepts the storage at this archive's URL, although it has no marker.
    #[since(6)]
    Accept(String) = 20,
}

/// Copies originals to an archive.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct ArchiveFiles {
    pub archive: String,
    /// See [`super::Selection`].
    pub files: Vec<(VideoId, Option<CardId>)>,
    /// Whether the nodes' copies are removed afterwards.
    pub frees: bool,
}

/// Why an original can't be copied to an archive.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Refusal {
    #[error("its upload is not complete")]
    Incomplete,
    #[error("it is in-place media, which stays on its own storage")]
    InPlace,
    #[error("no intact copy of it exists; upload the file again")]
    Lost,
    #[error("it is only in a cold archive; restore it first")]
    Cold,
    #[error("its project excludes site {0}, where the archive is")]
    ExcludedSite(String),
}

impl Catalog {
    pub(crate) fn change_archives(
        &mut self,
        context: &mut Context,
        command: ArchiveCommand,
    ) -> Result<Reply, Rejection> {
        match command {
            ArchiveCommand::Import(request) => self.import_from_archive(context, &request),
            ArchiveCommand::Mount(mount) => self.mount_archive(context, mount),
            ArchiveCommand::Archive(request) => {
                let archive = self.archive_or_refuse(&request.archive)?.clone();
                self.for_each(request.files, |catalog, (id, card)| {
                    catalog.archive_file(context, id, card, &archive, request.frees)
                })
            }
            ArchiveCommand::Restore(ids) => self.for_each(ids, |it, id| it.restore(context, id)),
            ArchiveCommand::Cancel(ids) => self.for_each(ids, |it, id| it.cancel(context, id)),
            ArchiveCommand::Verify(ids, name) => self.for_each(ids, |catalog, id| {
                catalog.inspect_copies(context, id, name.as_deref(), Inspection::Verification)
            }),
            ArchiveCommand::Report(all) => self.for_each(all, |it, one| it.report(context, one)),
            ArchiveCommand::FolderTaken(id, number) => Ok(self.folder_taken(context, id, number)),
            ArchiveCommand::Deleted(folder, names) => Ok(self.deleted(folder, &names)),
            ArchiveCommand::Free(ids) => self.for_each(ids, |catalog, id| {
                catalog.free(context, id, Urgency::Normal)
            }),
            ArchiveCommand::FreeUrgently(ids) => self.for_each(ids, |catalog, id| {
                catalog.free(context, id, Urgency::DiskFull)
            }),
            ArchiveCommand::Check(ids, name) => self.for_each(ids, |catalog, id| {
                catalog.inspect_copies(context, id, name.as_deref(), Inspection::Check)
            }),
            ArchiveCommand::Configure(configured) => self.configure_archives(context, &configured),
            ArchiveCommand::Drain(drain) => {
                self.archive_or_refuse(&drain.from)?;
                let target = self.archive_or_refuse(&drain.to)?.clone();
                self.for_each(drain.files, |catalog, id| {
                    catalog.drain_file(context, id, &target)
                })
            }
            ArchiveCommand::Remove(removal) => self.remove_archive(context, &removal),
            ArchiveCommand::Rename(rename) => Ok(self.rename_in_archive(context, &rename)),
            ArchiveCommand::Refreshed(outdated) => Ok(self.refreshed(outdated)),
            ArchiveCommand::TakeOver(name) => self.archive_or_refuse(&name).map(|_| Reply::Done),
            ArchiveCommand::Checkpoint(checkpoint) => self.record_checkpoint(&checkpoint),
            ArchiveCommand::Accept(name) => self.accept_archive(&name),
            ArchiveCommand::Unpark(ids) => self.for_each(ids, |it, id| it.unpark(context, id)),
        }
    }

    /// # Errors
    /// No node has reported an archive with this name.
    pub fn archive_or_refuse(&self, name: &str) -> Result<&Archive, Rejection> {
        let missing = || Reason::NoArchive(name.chars().take(NAME_MAX_CHARS).collect()).into();
        self.archive(name).ok_or_else(missing)
    }

    /// Whether archiving `file` would change anything.
    ///
    /// # Errors
    /// It can't be archived there.
    pub fn needs_archiving(
        &self,
        file: &Video,
        card: Option<CardId>,
        archive: &Archive,
        frees: bool,
    ) -> Result<bool, Refusal> {
        if self.stays_in_place(file) {
            return Err(Refusal::InPlace);
        }
        if file.blob.is_none() {
            return Err(Refusal::Incomplete);
        }
        if self.lacks_original(file) {
            return Err(Refusal::Lost);
        }
        let site = archive.details.site.as_ref();
        if let Some(site) = site.filter(|site| !self.allows_original_at(file.project, site)) {
            return Err(Refusal::ExcludedSite(site.clone()));
        }
        let copies = file
            .archive_copies()
            .filter(|it| it.archive == archive.name);
        let places = self.places(file, card);
        let lacks_copy = places
            .iter()
            .any(|at| !copies.clone().any(|it| self.is_at(it, at)));
        if lacks_copy && file.is_cold() {
            return Err(Refusal::Cold);
        }
        let frees = frees && !file.stays_on_nodes();
        let is_freed = file
            .archival
            .as_deref()
            .is_some_and(|it| it.local == Local::Free);
        Ok(lacks_copy || (frees && !is_freed && !places.is_empty()))
    }

    /// Whether `file` is in-place media that can't be archived. It can once its file is gone, if
    /// the cluster has a copy.
    pub fn stays_in_place(&self, file: &Video) -> bool {
        let is_last_copy = file.source() == Source::InPlaceMissing
            && !file.is_unread()
            && !self.lacks_original(file);
        let can_leave =
            self.level.survives_lost_archives() && (is_last_copy || file.archival.is_some());

        file.sequence.is_some() || (file.in_place.is_some() && !can_leave)
    }

    fn for_each<T>(
        &mut self,
        items: Vec<T>,
        mut change: impl FnMut(&mut Self, T) -> bool,
    ) -> Result<Reply, Rejection> {
        limits::at_most(
            "the number of files",
            count(items.len()),
            count(FILES_AT_ONCE),
        )?;
        let mut reply = Reply::Already;
        for item in items {
            if change(self, item) {
                reply = Reply::Done;
            }
        }
        Ok(reply)
    }

    /// Changes the [`Archival`] of an original that has one. Returns whether it differs afterwards.
    pub(super) fn change_archival(
        &mut self,
        context: &mut Context,
        id: VideoId,
        change: impl FnOnce(&mut Self, &mut Archival),
    ) -> bool {
        let Some(mut file) = self.original(id).cloned() else {
            return false;
        };
        let before = file.archival.clone();
        if let Some(archival) = file.archival.as_deref_mut() {
            change(self, archival);
        }
        let is_changed = file.archival != before;
        if is_changed {
            self.put_original(context, file);
        }
        is_changed
    }

    pub(super) fn archive_index(&self) -> &ArchiveIndex {
        &self.index.videos.holdings.archived
    }

    fn archive_file(
        &mut self,
        context: &mut Context,
        id: VideoId,
        card: Option<CardId>,
        archive: &Archive,
        frees: bool,
    ) -> bool {
        let is_needed = |it: &&Video| self.needs_archiving(it, card, archive, frees) == Ok(true);
        let Some(file) = self.original(id).filter(is_needed).cloned() else {
            return false;
        };

        self.add_archive_copies(context, file, card, archive, frees);
        true
    }

    /// Requests the copies that `file` lacks in `archive`, and stores it.
    pub(super) fn add_archive_copies(
        &mut self,
        context: &mut Context,
        mut file: Video,
        card: Option<CardId>,
        archive: &Archive,
        frees: bool,
    ) {
        let mut archival = file.archival.take().unwrap_or_default();
        for place in self.places(&file, card) {
            let is_there = |it: &ArchiveCopy| it.archive == archive.name && self.is_at(it, &place);
            let position = archival.copies.iter().position(is_there);
            if let Some(copy) = position.and_then(|at| archival.copies.get_mut(at)) {
                if copy.is_cancelled() {
                    self.make_due(copy);
                }
                continue;
            }
            let (owner, path) = place;
            let mut copy = ArchiveCopy {
                archive: archive.name.clone(),
                folder: self.open_folder(&archive.name, file.project, owner),
                path,
                ..Default::default()
            };
            self.number_copy(&mut copy, &archival.copies);
            self.make_due(&mut copy);
            archival.copies.push(copy);
        }
        if frees && !file.stays_on_nodes() && archival.local != Local::Free {
            self.begin_freeing(&mut archival);
        }
        file.archival = Some(archival);
        self.put_original(context, file);
    }

    fn cancel(&mut self, context: &mut Context, id: VideoId) -> bool {
        let is_on_nodes = self.original(id).is_some_and(|it| !it.copies.is_empty());
        let at = context.at;
        self.change_archival(context, id, |_, archival| {
            let before = archival.clone();
            for copy in &mut archival.copies {
                copy.is_due &= copy.verified_at.is_some();
            }
            if is_on_nodes && archival.local == Local::Free {
                archival.local = Local::Keep;
            } else if !is_on_nodes && archival.is_restoring {
                archival.local = Local::Free;
                archival.end_restore();
            }
            if *archival != before && !before.is_restoring {
                archival.restored_at = Some(at);
            }
        })
    }

    /// Cancels the unwritten copies of a file in the archives that its project excludes.
    pub(crate) fn cancel_excluded_copies(&mut self, context: &mut Context, id: VideoId) {
        let file = self.original(id).filter(|file| file.archival.is_some());
        let Some(project) = file.map(|file| file.project) else {
            return;
        };
        self.change_archival(context, id, |catalog, archival| {
            for copy in &mut archival.copies {
                if copy.verified_at.is_none() && catalog.excludes_archive(project, &copy.archive) {
                    copy.is_due = false;
                }
            }
            if archival.copies.iter().all(ArchiveCopy::is_cancelled) {
                archival.local = Local::Keep;
            }
        });
    }

    /// Like [`Self::cancel_excluded_copies`], for all files of a project.
    pub(crate) fn cancel_excluded_archiving(&mut self, context: &mut Context, project: ProjectId) {
        let mut folders = self.due_archive_folders();
        folders.retain(|id| {
            let folder = self.archive_folder(*id);
            folder.is_some_and(|it| self.excludes_archive(project, &it.archive))
        });
        let due = folders.into_iter().flat_map(|id| self.due_copies(id));
        let due = due.filter(|(file, _)| file.project == project);
        let files: Vec<VideoId> = due.map(|(file, _)| file.id).collect();
        for id in files {
            self.cancel_excluded_copies(context, id);
        }
    }
}
