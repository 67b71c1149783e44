//! Pure: holds, which stop all deletions while the catalogue or the clock may be wrong.

use protocol::Record;
use protocol::time::{Span, Timestamp};

use super::Gap;
use crate::Catalog;
use crate::context::Context;
use crate::outcome::{Effect, Rejection};

/// A shorter gap is an ordinary shutdown, such as one for the holidays, and causes no hold.
const LONG_GAP: Span = Span::from_secs(21 * 86_400);

/// One reason why deletions wait for an administrator.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Hold {
    pub doubt: Doubt,
    pub since: Timestamp,
}

/// Evidence that the catalogue or the clock may be wrong. Each message is a clause. Append only.
#[derive(Debug, Clone, PartialEq, Eq, Record, thiserror::Error)]
#[repr(u8)]
pub enum Doubt {
    #[error("the catalogue was restored, and may lack later changes")]
    Restored = 0,
    /// `storage` is "node NAME" or "the archive NAME", and `revision` is the one stored there.
    #[error(
        "{storage} was used by a newer catalogue, so a data folder was probably rolled back or cloned"
    )]
    StorageAhead { storage: String, revision: u64 } = 1,
    #[error("the clock jumped ahead to {0}")]
    ClockJump(Timestamp) = 2,
    #[error("the time went from {} to {} while the cluster was down", .0.from, .0.to)]
    LongGap(Gap) = 3,
    #[error(
        "files in the archive {0} that are still in use were deleted by a clone of this cluster, or before its data folder was rolled back. Their deletion was cancelled"
    )]
    ForeignDeletion(String) = 4,
    #[error(
        "a copy of this cluster cancelled a deletion in the archive {0}, because it needs the file"
    )]
    DeletionCancelled(String) = 5,
    #[error(
        "files in the archive {0} were deleted before this cluster took it over, but the recovered catalogue still has them. Their deletion was cancelled; delete them again if you don't need them"
    )]
    DeletionBeforeTakeover(String) = 6,
}

/// An administrator's decision about the held deletions.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record)]
pub struct Resume {
    /// The time of day, if the administrator confirms that the clock is right.
    pub confirmed_time: Option<Timestamp>,
    /// Whether the files that were already deleted permanently stay. Nodes set them aside, and
    /// archives keep them for an import.
    pub keeps_files: bool,
}

impl Doubt {
    /// Whether `other` is the same problem, seen again.
    fn repeats(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::StorageAhead { storage, .. }, Self::StorageAhead { storage: other, .. }) => {
                storage == other
            }
            (Self::ClockJump(_), Self::ClockJump(_)) | (Self::LongGap(_), Self::LongGap(_)) => true,
            _ => self == other,
        }
    }
}

impl Catalog {
    /// Oldest first.
    pub fn holds(&self) -> &[Hold] {
        &self.deletions.holds
    }

    pub fn are_deletions_held(&self) -> bool {
        !self.holds().is_empty()
    }

    /// Whether deletions are held because of a restore or a rollback.
    pub fn has_lost_changes(&self) -> bool {
        self.holds()
            .iter()
            .any(|hold| matches!(hold.doubt, Doubt::Restored | Doubt::StorageAhead { .. }))
    }

    pub fn is_held_for(&self, doubt: &Doubt) -> bool {
        self.holds().iter().any(|hold| hold.doubt.repeats(doubt))
    }

    /// A gap that is too long for an ordinary shutdown, and that no administrator has seen yet.
    pub fn unexplained_gap(&self) -> Option<Gap> {
        self.gaps()
            .rev()
            .take_while(|gap| gap.to > self.deletions.state.resumed_at)
            .find(|gap| gap.length() >= LONG_GAP)
    }

    /// Protects the files of a catalogue that is restored from a backup at `now`.
    #[must_use]
    pub fn restored_at(mut self, now: Timestamp) -> Self {
        self.log_restore(now);
        self.hold_deletions(Doubt::Restored, now);
        // The clock may be wrong, so an administrator has to see a longer gap.
        if now.since(self.at) < LONG_GAP {
            self.advance_without_gap(now);
        }

        self
    }

    pub(crate) fn hold_deletions(&mut self, doubt: Doubt, since: Timestamp) -> bool {
        // A user may have taken something out of the trash in the changes that were lost.
        let lacks_changes = match doubt {
            Doubt::Restored => true,
            Doubt::StorageAhead { revision, .. } => {
                // Catch up, so that the same storage doesn't cause another hold after this one.
                self.deletions.state.revision = self.revision().max(revision);
                true
            }
            _ => false,
        };
        if lacks_changes {
            self.restart_trash(since);
            self.doubt_archives();
        }

        if self.is_held_for(&doubt) {
            return lacks_changes;
        }
        self.deletions.holds.push(Hold { doubt, since });
        true
    }

    pub(super) fn resume_deletions(
        &mut self,
        context: &mut Context,
        resume: Resume,
    ) -> Result<bool, Rejection> {
        if resume == Resume::default() && !self.are_deletions_held() {
            return Ok(false);
        }

        if let Some(now) = resume.confirmed_time {
            self.confirm_time(now)?;
        }
        if resume.keeps_files {
            self.deletions.tombstones.clear();
            self.withdraw_deletions();
        }

        self.deletions.holds.clear();
        self.deletions.state.resumed_at = self.at;
        context.wake(Effect::TrashChanged);
        Ok(true)
    }
}
