//! Pure: the CUBIC window (RFC 9438), used while a competing TCP flow fills the queue.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::time::Instant;

/// Constants of RFC 9438, 4.1: the multiplicative decrease factor (beta) in thousandths, and the
/// scaling constant C.
pub(super) const CUBIC_KEEP: u64 = 700;
const CUBIC_SLOPE: f64 = 0.4;

/// Minimum window after a reduction.
const LEAST_SEGMENTS: u64 = 4;

/// Upper limit of the window: a connection with little traffic, as between nodes, has no losses, so
/// its window would grow without bound.
const WINDOW_MAX: u64 = 1 << 32;

/// Reno-friendly growth in thousandths of a datagram per round, used where it exceeds CUBIC's
/// (4.3).
const RENO_GROWTH: u64 = 530;

/// CUBIC window state.
#[derive(Debug, Clone)]
pub(super) struct Cubic {
    pub(super) window: u64,
    /// Window at the last loss.
    pub(super) top: u64,
    pub(super) since: Instant,
    /// The window that a Reno-friendly flow would have. The CUBIC window never falls below it.
    pub(super) linear: u64,
    pub(super) seconds_to_top: f64,
    /// Until the first loss the window grows by an eighth per round, like that of a starting flow.
    pub(super) is_ramping: bool,
}

impl Cubic {
    /// Starts with `window` and grows by an eighth per round until the first loss.
    pub(super) const fn new(window: u64, now: Instant) -> Self {
        Self {
            window,
            top: window,
            since: now,
            linear: window,
            seconds_to_top: 0.0,
            is_ramping: true,
        }
    }

    #[expect(
        clippy::cast_precision_loss,
        reason = "windows are far below 2^52 bytes"
    )]
    pub(super) fn shrink(&mut self, now: Instant, keep: u64, mtu: u64) {
        let window = self.at(now, mtu);
        // Fast convergence (RFC 9438, 4.7): a flow that shrinks twice in a row releases bandwidth.
        self.top = if window < self.top {
            window * (1_000 + keep) / 2_000
        } else {
            window
        };
        self.window = (window * keep / 1_000).max(LEAST_SEGMENTS * mtu);
        self.linear = self.window;
        self.is_ramping = false;
        self.since = now;
        let segments = self.top.saturating_sub(self.window) as f64 / mtu as f64;
        self.seconds_to_top = (segments / CUBIC_SLOPE).cbrt();
    }

    /// Grows the window. Call this once per round.
    pub(super) fn grow(&mut self, now: Instant, mtu: u64) {
        if self.is_ramping {
            self.window = (self.window + self.window / 8).min(WINDOW_MAX);
        } else {
            self.linear = (self.linear + mtu * RENO_GROWTH / 1_000).min(WINDOW_MAX);
            self.window = self.at(now, mtu);
        }
    }

    #[expect(
        clippy::cast_precision_loss,
        clippy::cast_possible_truncation,
        clippy::cast_sign_loss,
        reason = "windows are far below 2^52 bytes, and a negative one becomes none"
    )]
    pub(super) fn at(&self, now: Instant, mtu: u64) -> u64 {
        if self.is_ramping {
            return self.window;
        }
        let seconds = now.saturating_duration_since(self.since).as_secs_f64() - self.seconds_to_top;
        let target = self.top as f64 + CUBIC_SLOPE * seconds.powi(3) * mtu as f64;
        (target as u64).max(self.linear).min(WINDOW_MAX)
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    /// Regression: the window grew by an eighth with each heartbeat between nodes until it
    /// overflowed after a minute.
    #[test]
    #[expect(clippy::disallowed_methods, reason = "any moment will do to begin")]
    fn the_window_stays_bounded_without_losses() {
        let start = Instant::now();
        let mut cubic = Cubic::new(10_000, start);
        for round in 0..2_000 {
            cubic.grow(start + Duration::from_millis(150 * round), 1_200);
        }
        assert_eq!(cubic.window, WINDOW_MAX);
        cubic.shrink(start, CUBIC_KEEP, 1_200);
        for hour in 1..100 {
            cubic.grow(start + Duration::from_hours(hour), 1_200);
        }
        assert_eq!(cubic.window, WINDOW_MAX);
    }
}
