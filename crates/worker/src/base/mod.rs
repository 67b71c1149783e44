//! GStreamer plumbing that knows nothing of media files or jobs.

pub mod cpu_wait;
#[cfg(test)]
pub(crate) mod fixtures;
pub(crate) mod installed;
pub(crate) mod parser_log;
pub mod pipeline;
pub mod preload;
pub(crate) mod subclass;

/// The duration of `ticks` at `rate` per second, rounded down.
pub(crate) fn ticks_to_ns(ticks: u64, rate: u32) -> u64 {
    let ns = u128::from(ticks) * 1_000_000_000 / u128::from(rate.max(1));
    u64::try_from(ns).unwrap_or(u64::MAX)
}
