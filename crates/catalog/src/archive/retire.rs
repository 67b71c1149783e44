//! Pure: drains an archive into another one, and removes it from the catalogue.
//!
//! Neither deletes a file, so an archive that was removed by mistake can be imported again.

use std::collections::BTreeSet;

use protocol::Record;
use protocol::id::VideoId;

use super::{Archive, ArchiveCopy, ArchiveTables, Folder, Local, Refusal, Tier};
use crate::Catalog;
use crate::context::Context;
use crate::library::video::Video;
use crate::limits::count;
use crate::outcome::{Rejection, Reply};
use crate::rejection::Reason;

/// Copies originals of one archive to another. Cold ones are restored until they are copied.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct Drain {
    pub from: String,
    pub to: String,
    pub files: Vec<VideoId>,
}

/// Forgets an archive and the copies in it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct Removal {
    pub archive: String,
    /// Whether it goes even if originals depend on it.
    pub is_lost: bool,
}

impl Catalog {
    /// Whether draining into `target` would change `file`.
    ///
    /// # Errors
    /// It can't be copied there.
    pub fn needs_draining(&self, file: &Video, target: &Archive) -> Result<bool, Refusal> {
        let is_requested = file
            .archive_copies()
            .any(|copy| copy.archive == target.name && !copy.is_intact());

        match self.needs_archiving(file, None, target, false) {
            Err(Refusal::Cold) => Ok(true),
            // Its online source has failed since the copy was requested.
            Ok(false) => Ok(is_requested && self.would_start_cold_restore(file)),
            result => result,
        }
    }

    /// Whether `file` would have too few usable copies without the archive `name`.
    pub fn depends_on_archive(&self, file: &Video, name: &str) -> bool {
        let mut others = file.intact_archives();
        others.retain(|other| {
            *other != name
                && !file.rewritten_archives().contains(other)
                && self.is_archive_in_service(other)
                && !self.excludes_archive(file.project, other)
        });

        file.intact_copies().next().is_none() && others.len() < self.archives_required(file.project)
    }

    pub(super) fn drain_file(
        &mut self,
        context: &mut Context,
        id: VideoId,
        target: &Archive,
    ) -> bool {
        let file = self.original(id);
        let file = file.filter(|file| self.needs_draining(file, target) == Ok(true));
        let Some(mut file) = file.cloned() else {
            return false;
        };

        if self.restores_from_cold(&file)
            && let Some(archival) = file.archival.as_deref_mut()
        {
            archival.is_restoring = true;
            archival.reads_cold = true;
            if archival.local == Local::Free {
                archival.local = Local::Until(context.at);
            }
        }

        self.add_archive_copies(context, file, None, target, false);
        true
    }

    pub(super) fn remove_archive(
        &mut self,
        context: &mut Context,
        removal: &Removal,
    ) -> Result<Reply, Rejection> {
        let name = &removal.archive;
        let mut archive = self.archive_or_refuse(name)?.clone();
        if self
            .storage_policies()
            .any(|policy| policy.archive == *name)
        {
            return Err(Reason::ArchiveHasPolicy(name.clone()).into());
        }

        let stored = self.originals_in_archive(name);
        let dependent = stored
            .iter()
            .filter_map(|id| self.original(*id))
            .filter(|file| self.depends_on_archive(file, name))
            .count();
        if dependent > 0 && !removal.is_lost {
            return Err(Reason::ArchiveNeeded(count(dependent)).into());
        }

        // Unwritten and cancelled copies refer to its folders too.
        let files: Vec<VideoId> = self
            .originals_after(None)
            .filter(|file| {
                let mut copies = file.archival.iter().flat_map(|archival| &archival.copies);
                copies.any(|copy| copy.archive == *name)
            })
            .map(|file| file.id)
            .collect();
        for id in files {
            self.forget_copies(context, id, name);
        }

        self.archive.forget_folders(name);
        archive.configured_on.append(&mut archive.nodes);
        archive.is_removed = true;
        self.put_archive(archive);
        Ok(Reply::Done)
    }

    fn forget_copies(&mut self, context: &mut Context, id: VideoId, name: &str) {
        let Some(mut file) = self.original(id).cloned() else {
            return;
        };
        let was_reading_online = file.tier() == Tier::Restoring && !file.is_restoring_from_cold();

        if let Some(archival) = file.archival.as_deref_mut() {
            archival.copies.retain(|copy| copy.archive != name);
        }

        let is_cold = file.is_cold();
        if let Some(archival) = file.archival.as_deref_mut() {
            if archival.copies.iter().all(ArchiveCopy::is_cancelled) {
                archival.local = Local::Keep;
                archival.end_restore();
            } else if was_reading_online && is_cold {
                // A restore from a cold archive needs its own confirmation.
                archival.local = Local::Free;
                archival.end_restore();
            }
        }

        file.archival = file.archival.filter(|archival| !archival.copies.is_empty());
        self.put_original(context, file);
        self.original_lost(context, id);
    }
}

impl ArchiveTables {
    /// Removes the folders of an archive, and the deletions in them.
    fn forget_folders(&mut self, name: &str) {
        let folders: Vec<Folder> = self
            .folders
            .values()
            .filter(|folder| folder.archive == name)
            .map(|folder| Folder::clone(folder))
            .collect();
        for folder in &folders {
            self.folders.remove(&folder.id);
            self.outdated.remove(&folder.id);
            self.folder_paths.remove(&folder.path_key());
            self.open_folders.remove(&folder.owner_key());
        }

        let ids: BTreeSet<_> = folders.iter().map(|folder| folder.id).collect();
        let keys = self.deletions.keys().filter(|(id, _)| ids.contains(id));
        for key in keys.cloned().collect::<Vec<_>>() {
            self.deletions.remove(&key);
            self.due_deletions.remove(&key);
            self.announced_deletions.remove(&key);
        }
    }
}
