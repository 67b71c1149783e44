//! The model's source of random choices.

use protocol::id::{GroupId, ProjectId, UserId};
use protocol::media::FrameRange;
use testkit::world::at_ms;

use super::studio::{PROJECTS, USERS};
use crate::users::{project, user};

/// A `SplitMix64` generator, plus a counter for new ids and names.
#[derive(Clone)]
pub(super) struct Rng {
    pub(super) state: u64,
    fresh: u64,
}

impl Rng {
    pub(super) const fn new(seed: u64) -> Self {
        Self {
            state: seed,
            fresh: 100,
        }
    }

    pub(super) fn below(&mut self, bound: u64) -> u64 {
        self.state = self.state.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (self.state ^ (self.state >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        (mixed ^ (mixed >> 31)) % bound
    }

    pub(super) fn one_in(&mut self, count: u64) -> bool {
        self.below(count) == 0
    }

    pub(super) fn pick<T>(&mut self, items: impl IntoIterator<Item = T>) -> Option<T> {
        let mut items: Vec<T> = items.into_iter().collect();
        let index = self.below(items.len().max(1) as u64);
        (!items.is_empty()).then(|| items.swap_remove(usize::try_from(index).expect("small")))
    }

    pub(super) fn maybe<T>(&mut self, one_in: u64, make: impl FnOnce(&mut Self) -> T) -> Option<T> {
        self.one_in(one_in).then(|| make(self))
    }

    pub(super) fn flag(&mut self) -> Option<bool> {
        self.maybe(3, |rng| rng.one_in(2))
    }

    pub(super) fn fresh(&mut self) -> u64 {
        self.fresh += 1;
        self.fresh
    }

    /// Returns a new name that is not a substring of any other.
    pub(super) fn name(&mut self) -> String {
        format!("n{}x", self.fresh())
    }

    pub(super) fn project(&mut self) -> ProjectId {
        match self.below(PROJECTS + 1) {
            0 => ProjectId::LIBRARY,
            number => project(number),
        }
    }

    pub(super) fn user(&mut self) -> UserId {
        user(self.below(USERS + 1))
    }

    pub(super) fn group(&mut self) -> GroupId {
        GroupId::derived(at_ms(0), self.below(2), 22)
    }

    pub(super) fn frames(&mut self) -> FrameRange {
        let start = self.below(20);
        FrameRange {
            start,
            end: start + self.below(12),
        }
    }
}
