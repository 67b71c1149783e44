//! Pure: how long changes are collected before they are sent. Many changes and many pages together could
//! take all of a node's time.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::time::Duration;

use super::PACE;

/// What a page gets in a second, on average.
const PAGE_BYTES_PER_S: u64 = 100_000;
/// What all pages together get in a second.
const ALL_BYTES_PER_S: u64 = 20_000_000;
/// Longest time until a change is sent.
const CHANGES_MAX: Duration = Duration::from_secs(2);
/// The same for progress, which nobody misses.
const PROGRESS_MAX: Duration = Duration::from_secs(30);

/// Times until the next round.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Pauses {
    pub(super) changes: Duration,
    pub(super) progress: Duration,
}

impl Pauses {
    /// The pauses after a round of so many bytes for one page, and for all of them together.
    pub(super) fn after(page_bytes: u64, all_bytes: u64) -> Self {
        let of_page = page_bytes.saturating_mul(1000) / PAGE_BYTES_PER_S;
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
    fn many_changes_for_many_pages_are_sent_rarely() {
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
