//! Pure: routine checks of the copies in archives, and their schedule.
//!
//! A check costs no money and loads no tape. It reads a file in a folder completely, but only asks
//! a bucket for the file's size and entity tag.

use std::collections::BTreeSet;

use protocol::Record;
use protocol::id::VideoId;
use protocol::time::Timestamp;

use super::{Archive, ArchiveCopy, CopyState};
use crate::Catalog;
use crate::context::Context;
use crate::index::{link, unlink};
use crate::library::video::Video;
use crate::persistent::{Map, Set};

/// Identifies the version of a file that a bucket had when the file was verified.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct StoreTag {
    /// A hash of the bucket's address. The same file can have another entity tag in another bucket.
    pub bucket: u32,
    /// A hash of the entity tag.
    pub version: u32,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Inspection {
    Check,
    /// Reads the whole file, whatever that costs. It replaces a pending check.
    Verification,
}

/// The copies in each archive. Covers sidecar files and the trash too.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct CheckIndex {
    /// The intact copies, by the time of their last check.
    intact: Map<String, Set<(Timestamp, VideoId)>>,
    damaged: Map<String, Set<VideoId>>,
}

impl StoreTag {
    /// Whether `found` shows that the file was written again, with the same contents or others.
    pub(super) const fn contradicts(self, found: Self) -> bool {
        self.bucket == found.bucket && self.version != found.version
    }
}

impl CheckIndex {
    pub(super) fn updated(&mut self, old: Option<&Video>, new: Option<&Video>) {
        if let Some(file) = old {
            for copy in file.archive_copies() {
                let entry = (copy.checked_at.unwrap_or_default(), file.id);
                unlink(&mut self.intact, &copy.archive, &entry);
                unlink(&mut self.damaged, &copy.archive, &file.id);
            }
        }

        if let Some(file) = new {
            for copy in file.archive_copies() {
                if copy.is_intact() {
                    let entry = (copy.checked_at.unwrap_or_default(), file.id);
                    link(&mut self.intact, copy.archive.clone(), entry);
                } else if copy.state == CopyState::Damaged {
                    link(&mut self.damaged, copy.archive.clone(), file.id);
                }
            }
        }
    }
}

impl Catalog {
    /// Whether [`super::ArchiveCommand::Check`] applies to `copy`, unless it is due already.
    pub fn can_check(&self, copy: &ArchiveCopy) -> bool {
        let Some(archive) = self.archive(&copy.archive) else {
            return false;
        };

        let is_cheap = if archive.details.is_bucket {
            // Only a download could show that a damaged file is intact again.
            copy.is_intact()
        } else {
            !archive.details.is_cold && copy.verified_at.is_some()
        };
        is_cheap && self.level.survives_lost_archives()
    }

    /// Whether the record of `copy` may be outdated, so that no other copy can go because of it.
    pub fn is_copy_in_doubt(&self, copy: &ArchiveCopy) -> bool {
        copy.is_rewritten || self.is_unchecked_since_restore(copy)
    }

    /// Whether `copy` hasn't been checked since the catalogue or its archive went back in time.
    fn is_unchecked_since_restore(&self, copy: &ArchiveCopy) -> bool {
        let archive = self.archive(&copy.archive);
        let doubted = archive.and_then(|archive| archive.doubted);

        // The time alone wouldn't do, because it stands still while the catalogue is ahead.
        doubted.is_some_and(|(at, epoch)| {
            copy.checked_at <= Some(at) && (copy.epoch <= epoch || copy.is_due)
        })
    }

    /// The originals whose copy in `archive` should be checked now.
    ///
    /// The copies in doubt come first, from the newest check to the oldest, because storage that
    /// goes back in time loses its newest files. The scheduled checks follow, oldest first.
    pub fn originals_to_check<'a>(
        &'a self,
        archive: &'a Archive,
        now: Timestamp,
    ) -> impl Iterator<Item = &'a Video> {
        let is_tape = archive.details.is_cold && !archive.details.is_bucket;
        let select = move |until: Option<Timestamp>, is_in_doubt: bool| {
            self.checked_until(&archive.name, until.filter(|_| !is_tape))
                .filter_map(|id| self.original(id))
                .filter(move |file| {
                    file.archive_copies().any(|copy| {
                        copy.archive == archive.name
                            && copy.is_intact()
                            && !copy.is_due
                            && copy.checked_at <= until
                            && self.is_unchecked_since_restore(copy) == is_in_doubt
                    })
                })
        };

        let in_doubt = select(archive.doubted.map(|(at, _)| at), true);
        let expired = select(archive.details.check_every.map(|every| now - every), false);
        in_doubt.rev().chain(expired)
    }

    /// Whether `archive` was reverted, and still has copies that haven't been checked since.
    pub fn is_checking_reverted(&self, archive: &Archive) -> bool {
        self.checked_until(&archive.name, archive.reverted_at)
            .filter_map(|id| self.original(id))
            .flat_map(Video::archive_copies)
            .any(|copy| copy.archive == archive.name && self.is_unchecked_since_restore(copy))
    }

    /// The number of copies in `archive` that have missed a whole round of checks.
    pub fn overdue_checks(&self, archive: &Archive, now: Timestamp) -> usize {
        let every = archive.details.check_every;
        let until = every.map(|every| now - every.saturating_mul(2));

        self.checked_until(&archive.name, until).count()
    }

    /// The number of originals whose copy in an archive is damaged or missing.
    pub fn damaged_in_archive(&self, name: &str) -> usize {
        let damaged = &self.archive_index().checks.damaged;
        damaged.get(name).map_or(0, Set::len)
    }

    /// The number of originals whose copy in an archive has another tag than when it was verified.
    pub fn rewritten_in_archive(&self, name: &str) -> usize {
        self.holdings()
            .filter(|(holding, _)| holding.rewritten.iter().any(|archive| archive == name))
            .map(|(_, videos)| videos.len())
            .sum()
    }

    /// The originals that were written to an archive, including those in the trash.
    pub fn originals_in_archive(&self, name: &str) -> BTreeSet<VideoId> {
        let index = &self.archive_index().checks;
        let intact = index.intact.get(name).into_iter().flatten();
        let damaged = index.damaged.get(name).into_iter().flatten();

        intact.map(|(_, id)| id).chain(damaged).copied().collect()
    }

    /// Has all copies checked soon, because the catalogue may lack changes to them.
    pub(crate) fn doubt_archives(&mut self) {
        let doubted = Some((self.at, self.archive.counter));

        for archive in self.archive.archives.values_mut() {
            archive.doubted = doubted;
        }
    }

    /// Makes the copies of an original in one archive, or in all, due for an inspection.
    pub(super) fn inspect_copies(
        &mut self,
        context: &mut Context,
        id: VideoId,
        name: Option<&str>,
        inspection: Inspection,
    ) -> bool {
        self.change_archival(context, id, |catalog, archival| {
            for copy in &mut archival.copies {
                let is_selected = name.is_none_or(|name| name == copy.archive);
                let is_needed = match inspection {
                    Inspection::Check => !copy.is_due && catalog.can_check(copy),
                    Inspection::Verification => {
                        (!copy.is_due || copy.is_check) && !copy.is_cancelled()
                    }
                };

                if is_selected && is_needed {
                    catalog.make_due(copy);
                    copy.is_check = inspection == Inspection::Check;
                }
            }
        })
    }

    fn checked_until(
        &self,
        name: &str,
        until: Option<Timestamp>,
    ) -> impl DoubleEndedIterator<Item = VideoId> {
        let intact = self.archive_index().checks.intact.get(name);

        intact
            .zip(until)
            .into_iter()
            .flat_map(move |(intact, until)| intact.range(..=(until, VideoId::GREATEST)))
            .map(|(_, id)| *id)
    }
}
