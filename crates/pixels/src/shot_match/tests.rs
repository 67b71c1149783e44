//! Tests with generated signatures.

use proptest::prelude::*;

use super::*;

/// A shot of `length` frames in which each cell brightens and fades with its own period. `seed`
/// selects the scene, and `pace` its speed.
fn shot(seed: u32, pace: u32, length: u32) -> Vec<Signature> {
    let frame = |frame: u32| {
        std::array::from_fn(|cell| {
            let random = (cell as u32 + 1).wrapping_mul(seed.wrapping_mul(2_654_435_761) | 1);
            let random = random ^ random >> 15;
            let (base, period) = (40 + random % 150, 40 + random / 256 % 60);
            let phase = (random / 65536 + frame * pace) % (2 * period);
            let light = base + phase.min(2 * period - phase) * 40 / period;
            u8::try_from(light).expect("up to 230")
        })
    };
    (0..length).map(frame).collect()
}

fn video(shots: &[&[Signature]]) -> Signatures {
    Signatures {
        frames: shots.concat(),
        bars: None,
    }
}

const PAL: (u32, u32) = (25, 1);

fn found(old: &Signatures, new: &Signatures, comments: &[Range<u64>]) -> Vec<Option<MatchedRange>> {
    let video = |signatures| VideoVersion {
        signatures,
        rate: PAL,
    };
    match_ranges(video(old), video(new), comments)
}

/// Finds one frame: `Ok` for a confident match, `Err` for an uncertain one.
fn find(old: &Signatures, new: &Signatures, frame: u64) -> Option<Result<u64, u64>> {
    let matched = found(old, new, std::slice::from_ref(&(frame..frame + 1))).remove(0)?;
    assert_eq!(matched.frames.end, matched.frames.start + 1);
    let start = matched.frames.start;
    Some(if matched.is_sure {
        Ok(start)
    } else {
        Err(start)
    })
}

#[test]
fn comments_follow_moved_shots_and_are_lost_with_removed_ones() {
    let [a, b, c, d] = [1, 2, 3, 4].map(|seed| shot(seed, 2, 60));
    let old = video(&[&a, &b, &c, &d]);
    let new = video(&[&d, &a, &c]);
    assert_eq!(find(&old, &new, 10), Some(Ok(70)));
    assert_eq!(find(&old, &new, 70), None);
    assert_eq!(find(&old, &new, 179), Some(Ok(179)));
    assert_eq!(find(&old, &new, 200), Some(Ok(20)));
}

#[test]
fn a_grade_changes_nothing() {
    let [a, b] = [1, 2].map(|seed| shot(seed, 2, 60));
    let graded = b.iter().map(|frame| frame.map(|cell| cell / 2 + 60));
    let graded: Vec<Signature> = graded.collect();
    assert_eq!(
        find(&video(&[&a, &b]), &video(&[&graded, &a]), 90),
        Some(Ok(30))
    );
}

#[test]
fn a_comment_on_a_trimmed_frame_is_never_certain() {
    let [a, b] = [1, 2].map(|seed| shot(seed, 1, 100));
    let (old, new) = (video(&[&a, &b]), video(&[&a, &b[30..]]));
    assert_eq!(find(&old, &new, 150), Some(Ok(120)));
    assert_eq!(find(&old, &new, 125), Some(Err(100)), "the nearest frame");
    assert_eq!(find(&old, &new, 105), None);
}

#[test]
fn a_comment_on_a_static_shot_keeps_its_distance_from_the_in_point() {
    let [a, still, c] = [shot(1, 2, 50), shot(2, 0, 80), shot(3, 2, 50)];
    let old = video(&[&a, &still, &c]);
    let new = video(&[&c, &still[..60], &a]);
    assert_eq!(find(&old, &new, 55), Some(Ok(55)));
    assert_eq!(find(&old, &new, 100), Some(Ok(100)));
}

#[test]
fn a_range_stays_a_range() {
    let [a, b, c] = [1, 2, 3].map(|seed| shot(seed, 2, 60));
    let old = video(&[&a, &b, &c]);
    let new = video(&[&b, &c[20..], &a]);
    let matched = |frames, is_sure| Some(MatchedRange { frames, is_sure });
    let comments = [65..100, 125..160, 0..180];
    let got = found(&old, &new, &comments);
    assert_eq!(got[0], matched(5..40, true));
    assert_eq!(
        got[1],
        matched(45..80, false),
        "its first frames were trimmed"
    );
    assert!(got[2].as_ref().is_some_and(|matched| !matched.is_sure));
}

#[test]
fn frames_are_found_at_another_rate() {
    let [a, b] = [1, 2].map(|seed| shot(seed, 2, 100));
    let old = video(&[&a, &b]);
    let doubled: Vec<Signature> = b
        .iter()
        .chain(&a)
        .flat_map(|frame| [*frame, *frame])
        .collect();
    let at = |new: &Signatures, rate| {
        let old = VideoVersion {
            signatures: &old,
            rate: PAL,
        };
        let new = VideoVersion {
            signatures: new,
            rate,
        };
        match_ranges(old, new, std::slice::from_ref(&(130..131))).remove(0)
    };
    let start = |matched: Option<MatchedRange>| matched.map(|matched| matched.frames.start);
    assert_eq!(start(at(&video(&[&doubled]), (50, 1))), Some(60));
    // The same frames, played a little slower.
    assert_eq!(start(at(&video(&[&b, &a]), (24, 1))), Some(30));
}

#[test]
fn videos_without_frames_have_no_matches() {
    let video = video(&[&shot(1, 1, 9)]);
    assert_eq!(find(&video, &Signatures::default(), 3), None);
    assert_eq!(find(&Signatures::default(), &video, 3), None);
    assert_eq!(find(&video, &video, 9), None);
}

proptest! {
    #[test]
    fn matches_are_always_within_the_new_video(
        old in proptest::collection::vec(any::<[u8; CELLS]>(), 0..40),
        new in proptest::collection::vec(any::<[u8; CELLS]>(), 0..40),
        start in 0..50_u64,
        length in 0..50_u64,
        rate in 1..90_u32,
    ) {
        let [old, new] = [old, new].map(|frames| Signatures { frames, bars: None });
        let old = VideoVersion { signatures: &old, rate: PAL };
        let new_video = VideoVersion { signatures: &new, rate: (rate, 1) };
        let comment = start..start + length;
        for matched in match_ranges(old, new_video, std::slice::from_ref(&comment)).into_iter().flatten() {
            prop_assert!(matched.frames.start < matched.frames.end);
            prop_assert!(matched.frames.end <= new.frames.len() as u64);
        }
    }
}
