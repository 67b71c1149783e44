//! Pure: computes how long to batch changes before sending them.
//!
//! Without throttling, many changes sent to many clients could use all of a node's CPU time.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::time::Duration;

use super::PACE;

/// Target average data rate for one client.
const CLIENT_BYTES_PER_S: u64 = 100_000;
/// Target data rate for all clients together.
const ALL_BYTES_PER_S: u64 = 20_000_000;
/// Maximum delay before a change is sent.
const CHANGES_MAX: Duration = Duration::from_secs(2);
/// Maximum delay for progress updates, which are less urgent.
const PROGRESS_MAX: Duration = Duration::from_secs(30);

/// Delays until the next round of changes and of progress updates.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Pauses {
    pub(super) changes: Duration,
    pub(super) progress: Duration,
}

impl Pauses {
    /// The delays after a round that sent `page_bytes` to one client and `all_bytes` in total.
    pub(super) fn after(page_bytes: u64, all_bytes: u64) -> Self {
        let of_page = page_bytes.saturating_mul(1000) / CLIENT_BYTES_PER_S;
        let of_all = all_bytes.saturating_mul(1000) / ALL_BYTES_PER_S;
        let pause = Duration::from_millis(of_page.max(of_all));
        Self {
            changes: pause.clamp(PACE, CHANGES_MAX),
            progress: pause.clamp(PACE, PROGRESS_MAX),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn large_rounds_for_many_clients_are_throttled() {
        let ms = |bytes: u64, pages: u64| {
            let pauses = Pauses::after(bytes, bytes * pages);
            (pauses.changes.as_millis(), pauses.progress.as_millis())
        };
        assert_eq!(ms(6_000, 20), (100, 100));
        assert_eq!(ms(60_000, 20), (600, 600));
        assert_eq!(ms(60_000, 1000), (2000, 3000));
        assert_eq!(ms(300_000, 4000), (2000, 30_000));
    }
}
