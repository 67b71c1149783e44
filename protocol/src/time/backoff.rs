//! Pure: exponential backoff. The caller waits, adds any jitter and decides when to give up.

use std::time::Duration;

use super::Span;

/// A series of delays that starts at `first` and doubles up to `max`.
///
/// `Catalog::apply` stores times that are computed with it, so its results must never change.
#[derive(Debug, Clone, Copy)]
pub struct Backoff<T = Duration> {
    pub first: T,
    pub max: T,
}

impl<T: Delay> Backoff<T> {
    pub const fn new(first: T, max: T) -> Self {
        Self { first, max }
    }

    /// The delay after this many earlier retries; zero gives the first delay.
    pub fn delay(self, retries: u32) -> T {
        let factor = 2_u32.saturating_pow(retries);
        self.first.times(factor).min(self.max)
    }

    /// The delay that follows `previous`.
    pub fn after(self, previous: T) -> T {
        previous.times(2).min(self.max)
    }
}

/// A length of time: a [`Duration`] for timers, or a [`Span`] for timestamps.
pub trait Delay: Copy + Ord {
    /// This delay multiplied by `factor`, saturating.
    #[must_use]
    fn times(self, factor: u32) -> Self;
}

impl Delay for Duration {
    fn times(self, factor: u32) -> Self {
        self.saturating_mul(factor)
    }
}

impl Delay for Span {
    fn times(self, factor: u32) -> Self {
        self.saturating_mul(u64::from(factor))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn delays_double_up_to_the_maximum() {
        let backoff = Backoff::new(Duration::from_secs(2), Duration::from_secs(15));
        let mut delay = backoff.first;

        for (retries, expected_s) in [(0, 2), (1, 4), (2, 8), (3, 15), (4, 15)] {
            assert_eq!(delay, Duration::from_secs(expected_s));
            assert_eq!(backoff.delay(retries), delay);
            delay = backoff.after(delay);
        }
    }

    #[test]
    fn extreme_values_stay_within_the_maximum() {
        let max = Span::from_secs(3600);
        let delay =
            |first_ms, retries| Backoff::new(Span::from_millis(first_ms), max).delay(retries);

        assert_eq!(delay(u64::MAX, 0), max);

        for retries in [31, 32, 64, u32::MAX] {
            assert_eq!(delay(0, retries), Span::from_millis(0));
            assert_eq!(delay(1, retries), max);
            assert_eq!(delay(u64::MAX, retries), max);
        }
    }
}
