//! Pure: converts the frame delays of an animation to a constant frame rate.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::ops::Range;

use protocol::media::FrameRate;

const MS: u64 = 1_000_000;
const SECOND: u64 = 1000 * MS;
/// The resolution of a GIF's delays. Browsers replace a delay of at most this by [`DEFAULT_NS`].
const TICK_NS: u64 = 10 * MS;
const DEFAULT_NS: u64 = 100 * MS;

/// The frame rate for frames with these stored delays. A still image lasts one second.
pub(crate) fn rate(delays_ns: &[u64]) -> FrameRate {
    let delays: Vec<u64> = displayed(delays_ns).collect();
    let total: u64 = delays.iter().fold(0, |sum, it| sum.saturating_add(*it));
    let common = delays.iter().copied().fold(0, gcd);
    let exact = (common % MS == 0 && common >= 2 * TICK_NS).then(|| {
        // At least one frame per second, so that segments don't get longer than usual.
        fraction(common.div_ceil(SECOND) * 1000, common / MS)
    });
    let is_even = delays.iter().all(|delay| *delay == common);
    // Writers round the times of a video's frames: 30 fps becomes 30, 40 and 30 ms in a GIF.
    let fps = ((delays.len() as u64 * SECOND + total / 2) / total).max(1);
    let mut rounded = [fraction(fps, 1), fraction(fps * 1000, 1001)].into_iter();
    let has_short_frames = delays.iter().any(|delay| *delay < 2 * TICK_NS);
    exact
        .filter(|_| is_even)
        .or_else(|| rounded.find(|rate| matches_rate(delays_ns, *rate)))
        .or(exact)
        .unwrap_or_else(|| fraction(if has_short_frames { 100 } else { 50 }, 1))
}

/// The output frames that show each frame of the file.
pub(crate) fn spans(delays_ns: &[u64], rate: FrameRate) -> impl Iterator<Item = Range<u64>> {
    ends_ns(delays_ns).scan(0, move |start, end_ns| {
        let end = rate.ns_to_frame(end_ns);
        Some(std::mem::replace(start, end)..end)
    })
}

/// Whether `rate` shows each frame once, and at most one tick early or late.
fn matches_rate(delays_ns: &[u64], rate: FrameRate) -> bool {
    (1..).zip(ends_ns(delays_ns)).all(|(frame, end_ns)| {
        rate.ns_to_frame(end_ns) == frame && rate.frame_to_ns(frame).abs_diff(end_ns) <= TICK_NS
    })
}

fn ends_ns(delays_ns: &[u64]) -> impl Iterator<Item = u64> {
    displayed(delays_ns).scan(0_u64, |end, delay| {
        *end = end.saturating_add(delay);
        Some(*end)
    })
}

/// How long each frame is displayed.
fn displayed(delays_ns: &[u64]) -> impl Iterator<Item = u64> {
    let delays = if delays_ns.len() > 1 {
        delays_ns
    } else {
        &[SECOND]
    };
    delays
        .iter()
        .map(|&delay| if delay > TICK_NS { delay } else { DEFAULT_NS })
}

fn fraction(num: u64, den: u64) -> FrameRate {
    let narrow = |number: u64| u32::try_from(number).unwrap_or(u32::MAX);
    FrameRate::new(narrow(num), narrow(den)).expect("both numbers are positive")
}

const fn gcd(one: u64, other: u64) -> u64 {
    if other == 0 {
        one
    } else {
        gcd(other, one % other)
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn delays_become_a_constant_rate() {
        for (delays_ms, expected, repeats) in [
            (&[][..], "1", &[1][..]),
            (&[70], "1", &[1]),
            (&[0, 10, 100], "10", &[1, 1, 1]),
            (&[70, 70], "100/7", &[1, 1]),
            (&[30, 40, 30, 30, 40, 30], "30", &[1; 6]),
            (&[17, 16, 17], "60", &[1; 3]),
            (&[100, 100, 500], "10", &[1, 1, 5]),
            (&[3000, 3000], "1", &[3, 3]),
            (&[30, 70, 500], "50", &[2, 3, 25]),
        ] {
            let delays: Vec<u64> = delays_ms.iter().map(|ms| ms * MS).collect();
            let rate = rate(&delays);
            let found: Vec<u64> = spans(&delays, rate).map(|it| it.end - it.start).collect();
            assert_eq!((&*rate.to_string(), &*found), (expected, repeats));
        }
    }

    proptest! {
        #[test]
        fn every_frame_is_shown_at_its_time(
            delays in prop::collection::vec(
                prop_oneof![0..50 * MS, (0..12_u64).prop_map(|it| it * TICK_NS), 0..9 * SECOND],
                0..12,
            ),
        ) {
            let rate = rate(&delays);
            prop_assert!(rate.num() <= 100 * rate.den());
            for (span, end_ns) in spans(&delays, rate).zip(ends_ns(&delays)) {
                prop_assert!(!span.is_empty());
                prop_assert!(rate.frame_to_ns(span.end).abs_diff(end_ns) <= TICK_NS);
            }
        }
    }
}
