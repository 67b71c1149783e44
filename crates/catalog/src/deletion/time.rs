//! Pure: confirmed time, which alone ends trash periods, locks and notice periods.
//!
//! A running leader writes an entry every few minutes of its monotonic clock. A longer step between
//! two entries is a *gap*: the cluster was down, or its clock jumped. The catalogue can't tell which,
//! so a gap postpones the deadlines that were running, until it is confirmed.

use protocol::Record;
use protocol::id::VideoId;
use protocol::time::{Span, Timestamp};

use crate::Catalog;
use crate::access::users::Project;
use crate::library::video::Video;
use crate::outcome::Rejection;
use crate::rejection::Reason;
use crate::upload::offline::HELD_UNTIL;

/// The longest pause in the log while a leader is running.
pub const TICK_EVERY: Span = Span::from_secs(5 * 60);

/// The shortest gap. It leaves time for an election or a restart.
pub const GAP_FROM: Span = Span::from_secs(15 * 60);

/// Time that no running leader has seen pass.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct Gap {
    pub from: Timestamp,
    pub to: Timestamp,
}

impl Gap {
    pub fn length(self) -> Span {
        self.to.since(self.from)
    }
}

impl Catalog {
    /// When a period really ends that was set to last from `since` to `until`.
    pub fn deadline(&self, since: Timestamp, until: Timestamp) -> Timestamp {
        let mut deadline = until;

        for (_, gap) in self.deletions.gaps.range(since..) {
            if gap.from >= deadline {
                break;
            }
            deadline = postponed(deadline, gap.to.since(gap.from.max(since)));
        }

        deadline
    }

    /// Whether that period is over at `now`, which can be after a gap that no entry has recorded yet.
    pub fn is_over(&self, since: Timestamp, until: Timestamp, now: Timestamp) -> bool {
        let confirmed = if self.is_gap_until(now) { self.at } else { now };
        self.deadline(since, until) <= confirmed
    }

    /// The end of a project's deletion lock. It may be in the past.
    pub fn end_of_lock(&self, project: &Project) -> Option<Timestamp> {
        Some(self.deadline(project.locked_at, project.locked_until?))
    }

    /// The videos that still have the lock of a project that they were moved from.
    pub fn videos_with_own_lock(&self, now: Timestamp) -> impl Iterator<Item = &Video> {
        self.moved
            .values()
            .filter(move |moved| {
                moved
                    .locked_until
                    .is_some_and(|until| now < self.deadline(moved.locked_at, until))
            })
            .filter_map(|moved| self.original(moved.video))
    }

    /// The start that is stored with a lock that is set at `now`.
    pub(crate) fn start_of_lock(&self, now: Timestamp) -> Timestamp {
        if self.level.records_deletions() {
            now
        } else {
            Timestamp::default()
        }
    }

    /// The unconfirmed gaps, oldest first.
    pub fn gaps(&self) -> impl DoubleEndedIterator<Item = Gap> {
        self.deletions.gaps.values().copied()
    }

    /// Whether the leader must propose [`super::DeletionCommand::Tick`].
    pub fn needs_tick(&self, now: Timestamp) -> bool {
        !self.deletions.state.is_ticking || now.since(self.at) >= TICK_EVERY
    }

    /// False if the catalogue is already ahead of `now`, because its time can't go back.
    pub fn can_confirm_time(&self, now: Timestamp) -> bool {
        self.at.since(now) < GAP_FROM
    }

    /// A copy in which the time up to `now` is confirmed, to preview what would expire.
    #[must_use]
    pub fn with_confirmed_time(&self, now: Timestamp) -> Self {
        let mut copy = self.clone();
        // A refusal changes nothing, so nothing would expire.
        drop(copy.confirm_time(now));
        copy
    }

    /// Moves the catalogue's time to that of a new entry. It never goes back.
    pub(crate) fn advance_time(&mut self, to: Timestamp) {
        if self.is_gap_until(to) {
            let gap = Gap { from: self.at, to };
            self.deletions.gaps.insert(to, gap);
        }

        self.at = self.at.max(to);
    }

    /// Moves the time of a restored catalogue to `now`.
    ///
    /// A gap would also postpone the trash, whose period has already started again at `now`. So the
    /// backup's age is added to the running locks and notice periods instead.
    pub(super) fn advance_without_gap(&mut self, now: Timestamp) {
        if !self.is_gap_until(now) {
            return;
        }
        let age = now.since(self.at);

        let projects: Vec<Project> = self
            .projects()
            .filter(|project| self.end_of_lock(project) > Some(self.at))
            .cloned()
            .collect();
        for mut project in projects {
            project.locked_until = project.locked_until.map(|until| postponed(until, age));
            self.users.put_project(project);
        }

        let videos: Vec<VideoId> = self
            .videos_with_own_lock(self.at)
            .map(|video| video.id)
            .collect();
        for video in videos {
            if let Some(moved) = self.moved.get_mut(&video) {
                moved.locked_until = moved.locked_until.map(|until| postponed(until, age));
            }
        }

        self.postpone_notices(age);
        self.at = now;
    }

    fn is_gap_until(&self, now: Timestamp) -> bool {
        self.deletions.state.is_ticking && now.since(self.at) >= GAP_FROM
    }

    pub(super) fn start_ticking(&mut self) -> bool {
        !std::mem::replace(&mut self.deletions.state.is_ticking, true)
    }

    pub(super) fn confirm_gap(&mut self, from: Timestamp) -> bool {
        let gap = self.gaps().rfind(|gap| gap.from == from);
        gap.is_some_and(|gap| self.deletions.gaps.remove(&gap.to).is_some())
    }

    /// Accepts `now` as the true time, which confirms all gaps.
    pub(super) fn confirm_time(&mut self, now: Timestamp) -> Result<(), Rejection> {
        if !self.can_confirm_time(now) {
            return Err(Reason::CatalogueAhead(self.at).into());
        }

        self.deletions.gaps.clear();
        self.at = self.at.max(now);
        Ok(())
    }
}

/// Adds `by` to a date, up to the year 9999. That year stands for "never", and later ones can't be
/// written in RFC 3339.
pub fn postponed(date: Timestamp, by: Span) -> Timestamp {
    (date + by).min(HELD_UNTIL).max(date)
}
