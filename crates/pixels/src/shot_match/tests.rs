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

fn film(shots: &[&[Signature]]) -> Signatures {
    Signatures {
        frames: shots.concat(),
        bars: None,
    }
}

const PAL: (u32, u32) = (25, 1);

fn found(old: &Signatures, new: &Signatures, notes: &[Range<u64>]) -> Vec<Option<Place>> {
    let film = |signatures| Film {
        signatures,
        rate: PAL,
    };
    places(film(old), film(new), notes)
}

/// Finds one frame: `Ok` for a confident match, `Err` for an uncertain one.
fn find(old: &Signatures, new: &Signatures, frame: u64) -> Option<Result<u64, u64>> {
    let place = found(old, new, std::slice::from_ref(&(frame..frame + 1))).remove(0)?;
    assert_eq!(place.frames.end, place.frames.start + 1);
    let start = place.frames.start;
    Some(if place.is_sure { Ok(start) } else { Err(start) })
}

#[test]
fn notes_follow_shots_that_were_moved_and_are_gone_with_those_removed() {
    let [a, b, c, d] = [1, 2, 3, 4].map(|seed| shot(seed, 2, 60));
    let old = film(&[&a, &b, &c, &d]);
    let new = film(&[&d, &a, &c]);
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
        find(&film(&[&a, &b]), &film(&[&graded, &a]), 90),
        Some(Ok(30))
    );
}

#[test]
fn a_note_on_a_trimmed_frame_is_never_certain() {
    let [a, b] = [1, 2].map(|seed| shot(seed, 1, 100));
    let (old, new) = (film(&[&a, &b]), film(&[&a, &b[30..]]));
    assert_eq!(find(&old, &new, 150), Some(Ok(120)));
    assert_eq!(find(&old, &new, 125), Some(Err(100)), "the nearest frame");
    assert_eq!(find(&old, &new, 105), None);
}

#[test]
fn a_note_on_a_still_shot_keeps_its_distance_from_the_in_point() {
    let [a, still, c] = [shot(1, 2, 50), shot(2, 0, 80), shot(3, 2, 50)];
    let old = film(&[&a, &still, &c]);
    let new = film(&[&c, &still[..60], &a]);
    assert_eq!(find(&old, &new, 55), Some(Ok(55)));
    assert_eq!(find(&old, &new, 100), Some(Ok(100)));
}

#[test]
fn a_range_stays_a_range() {
    let [a, b, c] = [1, 2, 3].map(|seed| shot(seed, 2, 60));
    let old = film(&[&a, &b, &c]);
    let new = film(&[&b, &c[20..], &a]);
    let place = |frames, is_sure| Some(Place { frames, is_sure });
    let notes = [65..100, 125..160, 0..180];
    let got = found(&old, &new, &notes);
    assert_eq!(got[0], place(5..40, true));
    assert_eq!(
        got[1],
        place(45..80, false),
        "its first frames were trimmed"
    );
    assert!(got[2].as_ref().is_some_and(|place| !place.is_sure));
}

#[test]
fn frames_are_found_at_another_rate() {
    let [a, b] = [1, 2].map(|seed| shot(seed, 2, 100));
    let old = film(&[&a, &b]);
    let doubled: Vec<Signature> = (b.iter().chain(&a))
        .flat_map(|frame| [*frame, *frame])
        .collect();
    let at = |new: &Signatures, rate| {
        let old = Film {
            signatures: &old,
            rate: PAL,
        };
        let new = Film {
            signatures: new,
            rate,
        };
        places(old, new, std::slice::from_ref(&(130..131))).remove(0)
    };
    let start = |place: Option<Place>| place.map(|place| place.frames.start);
    assert_eq!(start(at(&film(&[&doubled]), (50, 1))), Some(60));
    // The same frames, played a little slower.
    assert_eq!(start(at(&film(&[&b, &a]), (24, 1))), Some(30));
}

#[test]
fn films_without_frames_have_no_places() {
    let film = film(&[&shot(1, 1, 9)]);
    assert_eq!(find(&film, &Signatures::default(), 3), None);
    assert_eq!(find(&Signatures::default(), &film, 3), None);
    assert_eq!(find(&film, &film, 9), None);
}

proptest! {
    #[test]
    fn whatever_the_films_are_places_are_inside(
        old in proptest::collection::vec(any::<[u8; CELLS]>(), 0..40),
        new in proptest::collection::vec(any::<[u8; CELLS]>(), 0..40),
        start in 0..50_u64,
        length in 0..50_u64,
        rate in 1..90_u32,
    ) {
        let [old, new] = [old, new].map(|frames| Signatures { frames, bars: None });
        let old = Film { signatures: &old, rate: PAL };
        let new_film = Film { signatures: &new, rate: (rate, 1) };
        let note = start..start + length;
        for place in places(old, new_film, std::slice::from_ref(&note)).into_iter().flatten() {
            prop_assert!(place.frames.start < place.frames.end);
            prop_assert!(place.frames.end <= new.frames.len() as u64);
        }
    }
}
