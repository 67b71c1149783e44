//! Pure: records what a node found when it wrote or read a copy in an archive.

use protocol::Record;
use protocol::id::VideoId;

use super::{ArchiveCopy, CopyState, Folder};
use crate::Catalog;
use crate::context::Context;
use crate::library::video::Video;

/// The result of the work on one due copy.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct Report {
    pub video: VideoId,
    /// Identifies the copy and the request.
    pub epoch: u64,
    pub finding: Finding,
}

/// Append only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
#[repr(u8)]
pub enum Finding {
    /// It was read completely, matches its hash, and is in the folder's checksum files.
    Intact = 0,
    /// Like `Intact`, but it has yet to move to its cold storage class, so it stays due.
    ReadyToFreeze = 1,
    /// It has the right size, and its storage class doesn't allow reading it.
    Frozen = 2,
    /// It was written, and is missing or has other contents.
    Damaged = 3,
    /// It was never written, and another file has its name.
    Taken = 4,
}

impl Catalog {
    pub(super) fn report(&mut self, context: &mut Context, report: Report) -> bool {
        let Some(mut file) = self.original(report.video).cloned() else {
            return false;
        };
        let mut copies = file
            .archival
            .as_deref()
            .map_or_else(Vec::new, |it| it.copies.clone());
        let is_current = |copy: &ArchiveCopy| copy.is_due && copy.epoch == report.epoch;
        let Some(position) = copies.iter().position(is_current) else {
            return false;
        };
        let mut copy = copies.remove(position);
        let is_cold = self
            .archive(&copy.archive)
            .is_some_and(|it| it.details.is_cold);
        match (report.finding, copy.state) {
            (Finding::Intact | Finding::ReadyToFreeze, _) => {
                copy.state = if is_cold {
                    CopyState::Cold
                } else {
                    CopyState::Online
                };
                (copy.verified_at, copy.checked_at) = (Some(context.at), Some(context.at));
                copy.is_due = report.finding == Finding::ReadyToFreeze;
                self.mark_used(&copy);
            }
            (Finding::Frozen, CopyState::Online | CopyState::Cold) => {
                (copy.state, copy.is_due) = (CopyState::Cold, false);
                copy.checked_at = Some(context.at);
            }
            (Finding::Taken, CopyState::Unwritten) => {
                self.number_copy(&mut copy, &copies);
                self.make_due(&mut copy);
            }
            (Finding::Damaged, _) => {
                copy.state = CopyState::Damaged;
                self.make_due(&mut copy);
            }
            (Finding::Frozen | Finding::Taken, _) => return false,
        }
        copies.insert(position, copy);
        if let Some(archival) = file.archival.as_deref_mut() {
            archival.copies = copies;
        }
        if report.finding == Finding::Damaged && !file.can_repair_archives() {
            // Reading it again would find the same. A new copy on a node makes it due.
            let copies = file.archival.iter_mut().flat_map(|it| &mut it.copies);
            copies
                .skip(position)
                .take(1)
                .for_each(|it| it.is_due = false);
        }
        let is_lost = self.lacks_original(&file);
        self.put_original(context, file);
        if is_lost {
            self.original_lost(context, report.video);
        }
        true
    }

    fn mark_used(&mut self, copy: &ArchiveCopy) {
        if let Some(folder) = self.archive_folder(copy.folder).filter(|it| !it.is_used) {
            let used = Folder {
                is_used: true,
                ..folder.clone()
            };
            self.archive.put_folder(used);
            if let Some(archive) = self.archive.archives.get_mut(&copy.archive) {
                archive.is_used = true;
            }
        }
    }
}

impl Video {
    /// Whether a node or an online archive has an intact copy to repair a damaged one from.
    pub fn can_repair_archives(&self) -> bool {
        self.intact_copies().next().is_some()
            || self
                .archive_copies()
                .any(|copy| copy.state == CopyState::Online)
    }

    /// Ends a restore, and has the damaged copies in archives written again.
    pub(crate) fn arrived_on_node(&mut self) {
        if let Some(archival) = self.archival.as_deref_mut() {
            archival.is_restoring = false;
            for copy in &mut archival.copies {
                copy.is_due |= copy.state == CopyState::Damaged;
            }
        }
    }
}
