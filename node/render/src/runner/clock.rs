//! Pure: estimates the leader's time between reads of the catalogue.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use protocol::time::{Span, Timestamp};

/// The leader's time, extrapolated from the catalogue's timestamp. Leases expire by this clock.
#[derive(Debug, Default)]
pub(super) struct LeaderClock {
    at: Timestamp,
    seen_ms: u64,
}

impl LeaderClock {
    pub(super) fn saw(&mut self, at: Timestamp, now_ms: u64) {
        if at > self.now(now_ms) || self.at == Timestamp::default() {
            self.at = at;
            self.seen_ms = now_ms;
        }
    }

    pub(super) fn now(&self, now_ms: u64) -> Timestamp {
        self.at + Span::from_millis(now_ms.saturating_sub(self.seen_ms))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn time_is_extrapolated_from_the_latest_read() {
        let ms = Timestamp::from_millis;
        let mut clock = LeaderClock::default();
        clock.saw(ms(1_000), 10);
        assert_eq!(clock.now(15), ms(1_005));
        // The catalogue's time has not advanced, so the estimate follows the local clock.
        clock.saw(ms(1_000), 20);
        assert_eq!(clock.now(20), ms(1_010));
        clock.saw(ms(5_000), 30);
        assert_eq!(clock.now(31), ms(5_001));
    }
}
