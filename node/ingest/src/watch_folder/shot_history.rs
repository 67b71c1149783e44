//! Pure: decides which frames of a shot each card of a watched folder must have.
//!
//! A folder can be reused, and frames don't say which card they came from. So a card keeps the first
//! finished version of each frame, and frames that arrive between two cards count towards both.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::collections::{BTreeMap, BTreeSet};

use protocol::Record;
use protocol::id::{BlobHash, CardId, VideoId};
use protocol::sequence::FrameNumber;

use crate::render_folder::tracker::{Frames, Stamp, WriteState};

pub(super) type Versions = BTreeMap<FrameNumber, Version>;

/// The frames that a folder has had under one pattern.
#[derive(Debug, Default, Record)]
pub(super) struct ShotHistory {
    /// The sequence that the frames are uploaded to.
    pub(super) video: Option<VideoId>,
    /// The card that new frames count towards; `None` until the folder has one.
    pub(super) card: Option<CardId>,
    pub(super) required: BTreeMap<Option<CardId>, Required>,
    /// The frames in the folder, and the unclaimed ones that were moved away.
    latest: Versions,
    /// The frames that arrived after the last card was created, and may belong to the next one.
    unclaimed: BTreeSet<FrameNumber>,
}

/// The frames that must be stored before a card is safe to erase.
#[derive(Debug, Default, Record)]
pub(super) struct Required {
    pub(super) frames: Versions,
    pub(super) listing: Listing,
}

/// The state of a shot in a card's manifest. Append only.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record)]
pub(super) enum Listing {
    #[default]
    Outdated,
    Unmet,
    Confirmed,
}

/// One version of a frame.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub(super) struct Version {
    pub(super) stamp: Stamp,
    pub(super) hash: Option<BlobHash>,
    pub(super) written: WriteState,
}

impl ShotHistory {
    /// Records the frames that are in the folder. Returns whether the history has changed.
    pub(super) fn observe(&mut self, frames: &Versions, put_away: bool) -> bool {
        let count = self.latest.len();
        self.latest.retain(|number, version| {
            frames.contains_key(number)
                || (put_away && version.hash.is_some() && self.unclaimed.contains(number))
        });
        let mut is_changed = self.latest.len() < count;

        if self.card.is_none() {
            let required = self.required.entry(None).or_default();
            if is_changed {
                required.listing = Listing::Outdated;
            }
        }

        for (&number, &seen) in frames {
            let before = self.latest.get(&number).copied();
            let before = before.filter(|before| before.stamp == seen.stamp);
            let version = before.map_or(seen, |before| before.updated(seen));
            if before == Some(version) {
                continue;
            }

            is_changed = true;
            self.latest.insert(number, version);
            if before.is_none() {
                self.unclaimed.insert(number);
            }

            for (card, required) in &mut self.required {
                // An earlier card's frame can be read after the next card has arrived.
                let known = required.frames.get(&number);
                if *card == self.card || known.is_some_and(|known| known.stamp == seen.stamp) {
                    required.add(number, version);
                }
            }
        }
        is_changed
    }

    /// Whether [`Self::assign`] has nothing to do. Frames outside a card can be replaced freely, so
    /// they are assigned again after each change.
    pub(super) fn is_assigned(&self, card: Option<CardId>) -> bool {
        let unassigned = self.required.get(&None);
        self.card == card && unassigned.is_none_or(|it| it.listing != Listing::Outdated)
    }

    /// Makes `card` the folder's card. `present` is a new listing, which can be ahead of the history.
    pub(super) fn assign(&mut self, card: Option<CardId>, present: &Frames, put_away: bool) {
        let unassigned = self.required.remove(&None).filter(|_| card.is_some());
        self.required.retain(|_, it| !it.frames.is_empty());
        self.card = card;
        let required = self.required.entry(card).or_default();

        for (number, version) in unassigned.into_iter().flat_map(|it| it.frames) {
            required.add(number, version);
        }
        for (&number, &version) in &self.latest {
            if put_away && self.unclaimed.contains(&number) && !present.contains_key(&number) {
                required.add(number, version);
            }
        }
        for (&number, &stamp) in present {
            let unread = Version {
                stamp,
                hash: None,
                written: WriteState::Unfinished,
            };
            let known = self.latest.get(&number).filter(|it| it.stamp == stamp);
            required.add(number, known.copied().unwrap_or(unread));
        }

        if card.is_none() {
            required.listing = Listing::Unmet;
        }
    }

    /// Stops the frames of a new card from counting towards the next one after they are moved away.
    pub(super) fn claim(&mut self) {
        if let Some(required) = self.required.get(&self.card) {
            self.unclaimed
                .retain(|number| self.latest.get(number) != required.frames.get(number));
        }
    }

    /// Drops the frames, unless a card is still waiting for them. Returns whether it dropped any.
    pub(super) fn unload(&mut self) -> bool {
        let is_idle = self.required.iter().all(|(card, required)| match card {
            Some(_) => required.listing == Listing::Confirmed || required.frames.is_empty(),
            None => required.listing != Listing::Outdated,
        });
        if !is_idle || self.required.values().all(|it| it.frames.is_empty()) {
            return false;
        }

        self.latest.clear();
        self.unclaimed.clear();
        for required in self.required.values_mut() {
            required.frames.clear();
        }
        true
    }

    /// Whether all of `present` were read in their current state.
    pub(super) fn has_read(&self, present: &Frames) -> bool {
        present.iter().all(|(number, stamp)| {
            let known = self.latest.get(number);
            known.is_some_and(|known| known.stamp == *stamp && known.hash.is_some())
        })
    }
}

impl Required {
    /// Adds a frame, unless that would replace a finished one with other content.
    fn add(&mut self, number: FrameNumber, version: Version) {
        self.listing = Listing::Outdated;

        let known = self.frames.entry(number).or_insert(version);
        let is_same = if known.hash.is_some() {
            known.hash == version.hash
        } else if version.written == WriteState::Incomplete {
            known.stamp == version.stamp
        } else {
            version.hash.is_some() && known.stamp.state.matches(version.stamp.state)
        };
        let continues = match known.written {
            WriteState::Unfinished | WriteState::Incomplete => true,
            WriteState::Stalled => version.stamp.state.size_bytes > known.stamp.state.size_bytes,
            WriteState::Finished => false,
        };
        if is_same || continues {
            *known = version;
        }
    }
}

impl Version {
    /// Combines two observations of one file. After a restart, the newer one knows less.
    fn updated(self, seen: Self) -> Self {
        let written = match (self.hash, seen.hash) {
            (Some(_), None) => return self,
            (None, None) if seen.written == WriteState::Incomplete => WriteState::Incomplete,
            (None, None) => self.written.max(seen.written),
            (known, read) if known == read => self.written.min(seen.written),
            _ => seen.written,
        };
        Self { written, ..seen }
    }
}

#[cfg(test)]
mod tests {
    use protocol::upload::FileState;

    use super::WriteState::{Finished, Stalled, Unfinished};
    use super::*;

    fn frames(content: &str, modified_ns: i64, written: WriteState) -> Versions {
        let state = FileState {
            size_bytes: content.len() as u64,
            modified_ns,
        };
        let version = Version {
            stamp: state.into(),
            hash: Some(BlobHash::of(content.as_bytes())),
            written,
        };
        [(1001, version)].into()
    }

    #[test]
    fn only_an_unfinished_or_truncated_frame_is_replaced() {
        for (written, next, expected) in [
            (Unfinished, "new", "new"),
            (Stalled, "older", "older"),
            (Stalled, "new", "old"),
            (Finished, "older", "old"),
        ] {
            let mut history = ShotHistory::default();
            assert!(history.observe(&frames("old", 1, written), false));
            // After a restart, every uploaded frame appears to be finished.
            assert!(!history.observe(&frames("old", 1, Finished), false));
            history.observe(&frames(next, 2, Finished), false);

            let hash = history.required[&None].frames[&1001].hash;
            assert_eq!(hash, Some(BlobHash::of(expected.as_bytes())));
        }
    }
}
