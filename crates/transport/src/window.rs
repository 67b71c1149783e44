//! Chooses the number of parallel streams of a bulk transfer from its measured path.
//!
//! A stream's window is 1 MiB, and a lost packet blocks it until the retransmission arrives. On a
//! lossy path a stream therefore moves less than half of its window in each round trip, and a
//! transfer needs several bandwidth-delay products in flight to fill the link. The connection's
//! window still bounds the memory that a peer can use.

use std::time::Duration;

use quinn::Connection;

use super::endpoint::STREAM_WINDOW_BYTES;

/// Maximum number of parallel streams of one transfer.
pub const STREAMS_MAX: usize = 48;

/// Interval at which a transfer should check whether it needs more streams.
pub const ADJUST_EVERY: Duration = Duration::from_millis(100);

/// Bandwidth-delay products that the stream windows of a transfer add up to.
const PRODUCTS_IN_FLIGHT: u64 = 5;

/// Rate of the fastest expected path in bytes per microsecond: 10 Gbit/s.
const FASTEST_BYTES_PER_US: u64 = 1_250;

/// The number of streams for sending over `connection`; at least `least`.
pub fn streams_to_send(connection: &Connection, least: usize) -> usize {
    let path = connection.stats().path;
    // On a LAN, a large congestion window means that a host is busy, which more streams won't help.
    let rtt_us = u64::try_from(path.min_rtt.as_micros()).unwrap_or(u64::MAX);
    streams(
        path.cwnd.min(rtt_us.saturating_mul(FASTEST_BYTES_PER_US)),
        least,
    )
}

/// The number of streams for a transfer that has received `bytes` in the last `elapsed` time; at
/// least `least`.
pub fn streams_to_receive(
    connection: &Connection,
    bytes: u64,
    elapsed: Duration,
    least: usize,
) -> usize {
    let rtt = connection.stats().path.min_rtt;
    let product = u128::from(bytes) * rtt.as_micros() / elapsed.max(rtt).as_micros().max(1);
    streams(u64::try_from(product).unwrap_or(u64::MAX), least)
}

fn streams(product_bytes: u64, least: usize) -> usize {
    let bytes = product_bytes.saturating_mul(PRODUCTS_IN_FLIGHT);
    let streams = bytes.div_ceil(STREAM_WINDOW_BYTES.into());
    usize::try_from(streams).map_or(STREAMS_MAX, |streams| streams.clamp(least, STREAMS_MAX))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_long_fast_path_gets_more_streams() {
        let product = |mbit: u64, rtt_ms: u64| mbit * 125 * rtt_ms;
        assert_eq!(streams(product(1_000, 1), 4), 4);
        assert_eq!(streams(product(10, 300), 4), 4);
        assert_eq!(streams(product(200, 100), 4), 12);
        assert_eq!(streams(product(500, 200), 4), STREAMS_MAX);
    }
}
