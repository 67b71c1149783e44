//! Pure: adds handles to the events of one video, and merges their ranges into files.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use protocol::media::FrameRange;
use protocol::media::probe::Keyframes;

/// One file's range, and the positions of the events in it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Merged {
    pub(super) frames: FrameRange,
    pub(super) events: Vec<usize>,
}

/// Extends `frames` by `handles` on both sides, within a video of `length` frames.
pub(super) fn with_handles(frames: FrameRange, handles: u64, length: u64) -> FrameRange {
    FrameRange {
        start: frames.start.saturating_sub(handles),
        end: frames.end.saturating_add(handles).min(length),
    }
}

/// Merges the ranges that overlap or touch, and returns them in the order of the video.
///
/// With `keyframes`, the files will grow to whole GOPs, so ranges that share a GOP are merged too.
/// Two files would otherwise have the same frames under the same reel and timecode.
pub(super) fn merge(
    mut ranges: Vec<(usize, FrameRange)>,
    keyframes: Option<&Keyframes>,
) -> Vec<Merged> {
    ranges.sort_by_key(|(event, frames)| (frames.start, *event));

    let mut files: Vec<Merged> = Vec::new();
    for (event, frames) in ranges {
        let reaches = |file: &Merged| {
            let shares_gop = |keyframes| share_a_gop(keyframes, file.frames.end - 1, frames.start);
            frames.start <= file.frames.end || keyframes.is_some_and(shares_gop)
        };
        match files.last_mut().filter(|file| reaches(file)) {
            Some(file) => {
                file.frames.end = file.frames.end.max(frames.end);
                file.events.push(event);
            }
            None => files.push(Merged {
                frames,
                events: vec![event],
            }),
        }
    }

    for file in &mut files {
        file.events.sort_unstable();
    }
    files
}

/// Estimates the whole GOPs around `frames`, in a video of `length` frames. Only the worker knows
/// the leading frames of open GOPs, and the keyframes that a long video doesn't list.
pub(super) fn whole_gops(frames: FrameRange, keyframes: &Keyframes, length: u64) -> FrameRange {
    let listed = || keyframes.frames.iter().map(|key| u64::from(*key));
    let gap = keyframes.longest_gap.max(1);
    let keyframe_of = |frame: u64| {
        let key = listed().take_while(|key| *key <= frame).last().unwrap_or(0);
        frame - (frame - key) % gap
    };

    let next = listed().find(|key| *key >= frames.end).unwrap_or(length);
    let end = next.min(keyframe_of(frames.end.saturating_sub(1)) + gap);
    FrameRange {
        start: keyframe_of(frames.start),
        end: end.min(length).max(frames.end),
    }
}

/// Whether the frame `earlier` can be in the GOP of the frame `later`.
fn share_a_gop(keyframes: &Keyframes, earlier: u64, later: u64) -> bool {
    let is_between = |key: &u32| (earlier + 1..=later).contains(&u64::from(*key));
    // A long video lists only some of its keyframes, but no GOP exceeds the longest gap.
    keyframes.count > 0
        && later - earlier < keyframes.longest_gap
        && !keyframes.frames.iter().any(is_between)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn merged(ranges: &[(u64, u64)], keyframes: Option<&Keyframes>) -> Vec<Merged> {
        let ranges = ranges.iter().map(|&(start, end)| FrameRange { start, end });
        merge(ranges.enumerate().collect(), keyframes)
    }

    fn check(ranges: &[(u64, u64)], keyframes: Option<&Keyframes>, expected: &[(u64, u64)]) {
        let files = merged(ranges, keyframes).into_iter();
        let found: Vec<_> = files.map(|it| (it.frames.start, it.frames.end)).collect();
        assert_eq!(found, expected);
    }

    #[test]
    fn ranges_that_overlap_or_touch_become_one_file() {
        check(
            &[(40, 50), (0, 30), (10, 20), (30, 35)],
            None,
            &[(0, 35), (40, 50)],
        );
    }

    #[test]
    fn ranges_in_one_gop_become_one_file() {
        let keyframes = Keyframes::of(vec![0, 12, 24, 36], 48);
        check(&[(0, 13), (23, 24)], Some(&keyframes), &[(0, 24)]);
        check(&[(0, 12), (13, 14)], Some(&keyframes), &[(0, 12), (13, 14)]);

        let intra = Keyframes::of((0..5000).collect(), 5000);
        check(&[(1, 2), (3, 4)], Some(&intra), &[(1, 2), (3, 4)]);
    }

    #[test]
    fn handles_end_with_the_video() {
        let frames = with_handles(FrameRange { start: 3, end: 95 }, u64::MAX, 100);
        assert_eq!((frames.start, frames.end), (0, 100));
    }

    proptest! {
        #[test]
        fn the_estimate_is_exact_for_listed_or_evenly_spaced_keyframes(
            gops in prop_oneof![
                prop::collection::vec(1..40_u32, 1..20),
                (1..40_u32, 500..1500_usize).prop_map(|(gop, count)| vec![gop; count]),
            ],
            (one, other) in any::<(u64, u64)>(),
        ) {
            let ends = gops.iter().scan(0, |end, gop| {
                *end += gop;
                Some(*end)
            });
            let mut keys: Vec<u32> = [0].into_iter().chain(ends).collect();
            let bounds: Vec<u64> = keys.iter().map(|key| u64::from(*key)).collect();
            let length = u64::from(keys.pop().unwrap());
            let (one, other) = (one % length, other % length);
            let frames = FrameRange { start: one.min(other), end: one.max(other) + 1 };

            let expected = FrameRange {
                start: *bounds.iter().rfind(|key| **key <= frames.start).unwrap(),
                end: *bounds.iter().find(|key| **key >= frames.end).unwrap(),
            };
            prop_assert_eq!(whole_gops(frames, &Keyframes::of(keys, length), length), expected);
        }

        #[test]
        fn every_event_is_in_one_file_and_no_files_overlap(
            ranges in prop::collection::vec((0..200_u64, 1..30_u64), 1..12),
        ) {
            let ranges: Vec<_> = ranges.iter().map(|(start, length)| (*start, start + length)).collect();
            let files = merged(&ranges, None);

            for (event, (start, end)) in ranges.iter().enumerate() {
                let own: Vec<_> = files.iter().filter(|it| it.events.contains(&event)).collect();
                prop_assert_eq!(own.len(), 1);
                prop_assert!(own[0].frames.start <= *start && *end <= own[0].frames.end);
            }
            prop_assert!(files.windows(2).all(|pair| pair[0].frames.end < pair[1].frames.start));
        }
    }
}
