//! Pure: chooses the next unit to publish, with backoff after failures.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use protocol::id::{GenerationId, VideoId};
use protocol::job::Unit;
use protocol::time::Backoff;
use tokio::time::Instant;

/// Number of units published concurrently: enough to keep the origin's concurrent writes busy while
/// some units wait for the catalogue.
const UNITS_AT_ONCE: usize = 16;

/// The same under a bandwidth limit. More would only share the link, so that all finish late, and
/// would occupy the writes that playlists and health checks need.
const LIMITED_UNITS_AT_ONCE: usize = 2;

/// Additional units that can start if they are on-demand renders, which viewers are waiting for.
const ON_DEMAND_AT_ONCE: usize = 32;

/// Backoff after a failure.
const BACKOFF: Backoff = Backoff::new(Duration::from_secs(2), Duration::from_secs(15));

/// A unit in this node's outbox.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Finished {
    pub(super) video: VideoId,
    pub(super) generation: GenerationId,
    pub(super) unit: Unit,
    pub(super) epoch: u32,
    pub(super) is_on_demand: bool,
}

/// Omits the epoch, because all attempts at a unit use the same folder.
type Key = (GenerationId, Unit);

/// Result of publishing one unit.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Outcome {
    Done,
    Failed,
    /// The origin is unavailable, for other units as well.
    Outage,
}

#[derive(Debug, Default)]
pub(super) struct Queue {
    waiting: VecDeque<Finished>,
    running: BTreeSet<Key>,
    failed: BTreeMap<Key, Retry>,
    outage: Option<Retry>,
    /// Whether a bandwidth limit applies to the origin.
    is_limited: bool,
}

#[derive(Debug, Clone, Copy)]
struct Retry {
    delay: Duration,
    until: Instant,
}

impl Finished {
    const fn key(self) -> Key {
        (self.generation, self.unit)
    }
}

impl Queue {
    pub(super) const fn set_limited(&mut self, is_limited: bool) {
        self.is_limited = is_limited;
    }

    /// Replaces the waiting units with those of `all` that are not running or backing off.
    /// On-demand renders go first. Under a bandwidth limit, the small units that playback needs
    /// come before the pieces.
    pub(super) fn refill(&mut self, mut all: Vec<Finished>, now: Instant) {
        if !self.failed.is_empty() {
            let keys: BTreeSet<Key> = all.iter().map(|unit| unit.key()).collect();
            self.failed.retain(|key, _| keys.contains(key));
        }
        all.sort_by_key(|unit| {
            let is_small = matches!(unit.unit, Unit::Stills | Unit::Audio(_) | Unit::Subtitles);
            (!unit.is_on_demand, self.is_limited && !is_small)
        });
        let is_due = |unit: &Finished| {
            let backoff = self.failed.get(&unit.key());
            !self.running.contains(&unit.key()) && backoff.is_none_or(|it| it.until <= now)
        };
        self.waiting = all.into_iter().filter(is_due).collect();
    }

    /// Takes the next unit, if one can start now. During an outage, one unit is tried at a time.
    pub(super) fn start(&mut self, now: Instant) -> Option<Finished> {
        let usual = if self.is_limited {
            LIMITED_UNITS_AT_ONCE
        } else {
            UNITS_AT_ONCE
        };
        let limit = match self.outage {
            None if self.waiting.front()?.is_on_demand => UNITS_AT_ONCE + ON_DEMAND_AT_ONCE,
            None => usual,
            Some(backoff) => usize::from(backoff.until <= now),
        };
        if self.running.len() >= limit {
            return None;
        }
        let unit = self.waiting.pop_front()?;
        self.running.insert(unit.key());
        Some(unit)
    }

    pub(super) fn finish(&mut self, unit: Finished, outcome: Outcome, now: Instant) {
        let key = unit.key();
        self.running.remove(&key);
        match outcome {
            Outcome::Done => self.outage = None,
            Outcome::Failed => {
                let previous = self.failed.get(&key).copied();
                self.failed.insert(key, Retry::after(previous, now));
            }
            // Units that fail together count as one failure.
            Outcome::Outage if self.outage.is_some_and(|backoff| backoff.until > now) => {}
            Outcome::Outage => self.outage = Some(Retry::after(self.outage, now)),
        }
    }

    /// Ends all backoffs, because the origin has recovered.
    pub(super) fn resume(&mut self) {
        self.outage = None;
        self.failed.clear();
    }
}

impl Retry {
    fn after(previous: Option<Self>, now: Instant) -> Self {
        let delay = previous.map_or(BACKOFF.first, |previous| BACKOFF.after(previous.delay));
        Self {
            delay,
            until: now + delay,
        }
    }
}
