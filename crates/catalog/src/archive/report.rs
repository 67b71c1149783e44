//! Pure: records what a node found when it wrote or read a copy in an archive.

use protocol::Record;
use protocol::id::VideoId;

use super::{ArchiveCopy, CopyState, Folder, StoreTag};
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
    /// Its bucket has it with the right size, and with this tag. It wasn't read.
    #[since(5)]
    Present(Option<StoreTag>) = 5,
}

impl ArchiveCopy {
    fn expects(&self, report: Report) -> bool {
        let is_expected = match report.finding {
            // The first tag is reported right after the verification.
            Finding::Present(_) => self.is_check || (!self.is_due && self.tag.is_none()),
            _ => self.is_due,
        };

        is_expected && self.epoch == report.epoch
    }
}

impl Catalog {
    /// Whether a damaged copy of `file` can be repaired from an intact one, of any video.
    pub fn can_repair_archives(&self, file: &Video) -> bool {
        self.with_same_original(file)
            .any(Video::can_repair_archives)
    }

    /// Whether several copies of `file` are damaged, which may have all its chunks between them.
    pub fn can_salvage(&self, file: &Video) -> bool {
        let damaged = self.with_same_original(file).map(|video| {
            let in_archives = video
                .archive_copies()
                .filter(|copy| copy.state == CopyState::Damaged);
            in_archives.count() + video.damaged_copies.len()
        });

        self.level.survives_lost_archives() && damaged.sum::<usize>() > 1
    }

    /// `file`, which can be newer than its stored record, and the other videos with its hash.
    fn with_same_original<'a>(&'a self, file: &'a Video) -> impl Iterator<Item = &'a Video> {
        let blob = file
            .blob
            .as_ref()
            .filter(|_| self.level.survives_lost_archives());
        let others = blob
            .into_iter()
            .flat_map(move |blob| self.originals_of_blob(blob))
            .filter(move |other| other.id != file.id);

        std::iter::once(file).chain(others)
    }

    pub(super) fn report(&mut self, context: &mut Context, report: Report) -> bool {
        let Some(mut file) = self.original(report.video).cloned() else {
            return false;
        };
        let mut copies = file
            .archival
            .as_deref()
            .map_or_else(Vec::new, |it| it.copies.clone());
        let is_current = |copy: &ArchiveCopy| copy.expects(report);
        let Some(position) = copies.iter().position(is_current) else {
            return false;
        };
        let mut copy = copies.remove(position);
        let was_intact = copy.is_intact();
        copy.is_check = false;
        copy.is_rewritten &= matches!(report.finding, Finding::Present(_));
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
                copy.tag = None;
                self.mark_used(&copy);
            }
            (Finding::Present(tag), CopyState::Online | CopyState::Cold) => {
                copy.is_due = false;
                copy.checked_at = Some(context.at);
                copy.is_rewritten |= copy
                    .tag
                    .zip(tag)
                    .is_some_and(|(known, found)| known.contradicts(found));
                copy.tag = tag;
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
            (Finding::Frozen | Finding::Taken | Finding::Present(_), _) => return false,
        }
        copies.insert(position, copy);
        if let Some(archival) = file.archival.as_deref_mut() {
            archival.copies = copies;
        }
        let has_remedy =
            || self.can_repair_archives(&file) || (was_intact && self.can_salvage(&file));
        if report.finding == Finding::Damaged && !has_remedy() {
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
            archival.end_restore();
            for copy in &mut archival.copies {
                copy.is_due |= copy.state == CopyState::Damaged;
            }
        }
    }
}
