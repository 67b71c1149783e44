//! Tracks which originals must still exist, from the users' requests and the true time alone.

use std::collections::BTreeMap;

use protocol::id::VideoId;
use protocol::time::{Span, Timestamp};

pub(super) const TRASH_PERIOD: Span = super::days(3);

#[derive(Clone, Default)]
pub(super) struct Oracle {
    /// The true time, which never jumps.
    now: Timestamp,
    locked_until: Timestamp,
    /// The protected originals. Those in the trash have the end of their period.
    files: BTreeMap<VideoId, Option<Timestamp>>,
}

impl Oracle {
    pub(super) fn protected(&self) -> Vec<VideoId> {
        self.files.keys().copied().collect()
    }

    pub(super) fn add(&mut self, video: VideoId) {
        self.files.insert(video, None);
    }

    pub(super) fn forget(&mut self, video: VideoId) {
        self.files.remove(&video);
    }

    pub(super) fn purge(&mut self, video: VideoId) {
        if self.remaining_lock().is_none() {
            self.forget(video);
        }
    }

    pub(super) fn set_trashed(&mut self, video: VideoId, is_trashed: bool) {
        if let Some(expiry) = self.files.get_mut(&video) {
            *expiry = is_trashed.then_some(self.now + TRASH_PERIOD);
        }
    }

    pub(super) fn lock(&mut self, period: Span) {
        self.locked_until = self.locked_until.max(self.now + period);
    }

    pub(super) fn remaining_lock(&self) -> Option<Span> {
        (self.now < self.locked_until).then(|| self.locked_until.since(self.now))
    }

    pub(super) fn advance(&mut self, by: Span) {
        self.now = self.now + by;

        if self.remaining_lock().is_none() {
            self.files
                .retain(|_, expiry| expiry.is_none_or(|end| self.now < end));
        }
    }

    /// Returns to the trash of `backup`. A video that has left it since gets a whole period again.
    pub(super) fn roll_back(&mut self, backup: &Self) {
        for (video, expiry) in &mut self.files {
            let was_trashed = matches!(backup.files.get(video), Some(Some(_)));
            *expiry = was_trashed.then_some(expiry.unwrap_or(self.now + TRASH_PERIOD));
        }
    }
}
