//! Compares the shots of watched cards with their sequences, as `POST /ingest/confirm` does.
//!
//! The import of sequences stores the results here. The import of ordinary files knows the cards, and
//! is the only one to write their manifests.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard};

use protocol::http::upload::ingest::ConfirmedFrame;
use protocol::id::VideoId;
use protocol::time::{Span, Timestamp};

use super::sent_frames::Sent;
use crate::render_folder::tracker::{Frames, Tracker};
use crate::render_folder::{Key, Shot};
use crate::sequence::stored_sequence;
use crate::upload::registry::Handle;

/// Delay after a failed comparison, so that an unreachable frame list doesn't slow down every poll.
const RETRY_AFTER: Span = Span::from_secs(30);

/// The latest result for each shot. Clones share them.
#[derive(Debug, Clone, Default)]
pub(super) struct Confirmations(Arc<Mutex<BTreeMap<Key, Confirmation>>>);

#[derive(Debug, Clone)]
pub(super) struct Confirmation {
    pub(super) state: State,
    pub(super) frames: Arc<Frames>,
    /// Whether a card's manifest has this result.
    pub(super) is_recorded: bool,
    pub(super) listing: Listing,
    /// Whether the frames had stopped changing.
    was_quiet: bool,
    changed_at: Timestamp,
    compare_at: Timestamp,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum State {
    /// All frames were uploaded before the node started, so the manifest is still valid.
    Unchanged,
    Incomplete,
    /// This sequence has all frames at this revision.
    Stored(VideoId, i64),
}

/// Whether the import of ordinary files has handled a shot. Its frames aren't moved away before
/// that, because a restart would then leave the shot off its card.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Listing {
    Due,
    /// Due, and frames that were never confirmed have been overwritten or removed.
    Overwritten,
    /// A manifest lists the shot, or its folder isn't a card.
    Done,
}

impl Confirmations {
    pub(super) fn all(&self) -> BTreeMap<Key, Confirmation> {
        self.lock().clone()
    }

    /// Does nothing if the shot has changed since `recorded` was read.
    pub(super) fn mark_recorded(&self, key: &Key, recorded: &Confirmation) {
        if let Some(current) = self.lock().get_mut(key) {
            current.is_recorded |= Arc::ptr_eq(&current.frames, &recorded.frames);
        }
    }

    /// Does nothing if the shot has changed since `listed` was read.
    pub(super) fn mark_listed(&self, key: &Key, listed: &Confirmation) {
        if let Some(current) = self.lock().get_mut(key)
            && Arc::ptr_eq(&current.frames, &listed.frames)
        {
            current.listing = Listing::Done;
        }
    }

    pub(super) fn awaits_listing(&self, key: &Key) -> bool {
        self.lock()
            .get(key)
            .is_some_and(|found| found.listing != Listing::Done)
    }

    pub(super) async fn update(
        &self,
        handle: &Handle,
        shots: &BTreeMap<Key, Shot>,
        sent: &BTreeMap<Key, Sent>,
        now: Timestamp,
    ) {
        for (key, shot) in shots {
            if key.folder.is_empty() || shot.tracker.is_empty() {
                continue;
            }

            // A copy that is still running can add frames.
            let sent = sent.get(key);
            let unconfirmed = self.observe(key, &shot.tracker, sent);
            let Some(found) =
                unconfirmed.filter(|found| shot.tracker.is_quiet() && found.compare_at <= now)
            else {
                continue;
            };

            if let Some(state) = found.compare(handle, sent).await
                && let Some(current) = self.lock().get_mut(key)
            {
                current.state = state;
                current.compare_at = now + RETRY_AFTER;
            }
        }
    }

    /// Resets the result of a shot that has changed. Returns it unless the shot is confirmed.
    fn observe(&self, key: &Key, tracker: &Tracker, sent: Option<&Sent>) -> Option<Confirmation> {
        let mut all = self.lock();
        let changed_at = tracker.changed_at();
        if let Some(known) = all
            .get_mut(key)
            .filter(|known| known.changed_at == changed_at)
        {
            known.was_quiet |= tracker.is_quiet();
            return known.sequence().is_none().then(|| known.clone());
        }

        let frames: Frames = tracker
            .files()
            .filter_map(|(number, _)| Some((number, tracker.stamp(number)?)))
            .collect();
        let state = match all.get_mut(key) {
            // Confirmed frames were only moved away or deleted.
            Some(known) if known.sequence().is_some() && known.covers(&frames) => {
                known.changed_at = changed_at;
                return None;
            }
            None if sent.is_some_and(|sent| hashes(&frames, sent).is_some()) => State::Unchanged,
            _ => State::Incomplete,
        };

        let listing = match all.get(key) {
            Some(known) if known.is_overwritten_by(&frames) => Listing::Overwritten,
            _ => Listing::Due,
        };
        let found = Confirmation {
            state,
            frames: Arc::new(frames),
            is_recorded: false,
            listing,
            was_quiet: tracker.is_quiet(),
            changed_at,
            compare_at: changed_at,
        };
        all.insert(key.clone(), found.clone());
        Some(found)
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<Key, Confirmation>> {
        self.0.lock().expect("no holder panics")
    }
}

impl Confirmation {
    pub(super) const fn sequence(&self) -> Option<VideoId> {
        match self.state {
            State::Stored(video, _) => Some(video),
            State::Unchanged | State::Incomplete => None,
        }
    }

    pub(super) fn size_bytes(&self) -> u64 {
        self.frames
            .values()
            .map(|stamp| stamp.state.size_bytes)
            .sum()
    }

    /// Whether none of `frames` is new or has changed.
    pub(super) fn covers(&self, frames: &Frames) -> bool {
        frames
            .iter()
            .all(|(number, stamp)| self.frames.get(number) == Some(stamp))
    }

    fn is_overwritten_by(&self, frames: &Frames) -> bool {
        let is_kept = self
            .frames
            .iter()
            .all(|(number, stamp)| frames.get(number) == Some(stamp));
        self.listing == Listing::Overwritten
            || (self.was_quiet && self.sequence().is_none() && !is_kept)
    }

    /// `None` while the frames are being uploaded or indexed, or their sequence is deleted.
    async fn compare(&self, handle: &Handle, sent: Option<&Sent>) -> Option<State> {
        let sent = sent?;
        let frames = hashes(&self.frames, sent)?;
        let originals = handle.originals();
        let stored = Box::pin(stored_sequence(&originals, sent.video, true)).await?;

        if stored.is_pending {
            None
        } else if stored.packed_bytes(&frames) == Some(self.size_bytes()) {
            Some(State::Stored(sent.video, stored.revision))
        } else {
            Some(State::Incomplete)
        }
    }
}

/// `None` unless all `frames` were uploaded in their current state.
fn hashes(frames: &Frames, sent: &Sent) -> Option<Vec<ConfirmedFrame>> {
    frames
        .iter()
        .map(|(&number, &stamp)| {
            let blake3 = sent.hash(number).filter(|_| sent.has(number, stamp))?;
            Some(ConfirmedFrame { number, blake3 })
        })
        .collect()
}
