//! Tests of combining timecode and waveform matches.

use super::Certainty::{Contradicted, Sure, Weak};
use super::*;

const SECOND: i64 = 1_000_000_000;

fn heard(start: i64, is_sure: bool) -> Alignment {
    Alignment {
        start: start * i64::from(audio_sync::RATE),
        is_sure,
        drift_ppm: 0,
        support: 0.0,
    }
}

#[test]
fn a_confident_waveform_match_determines_the_offset() {
    let check = |clock: Option<i64>, heard: Option<Alignment>, expected| {
        let found = combine_matches(clock.map(|clock| clock * SECOND), heard.as_ref());
        let found = found.map(|(start, by, certainty)| (start / SECOND, by, certainty));
        assert_eq!(found, expected);
    };
    let sure = |start| Some(heard(start, true));
    let doubtful = |start| Some(heard(start, false));
    check(Some(-10), sure(11), Some((-11, FoundBy::Waveform, Sure)));
    check(
        Some(-10),
        sure(60),
        Some((-60, FoundBy::Waveform, Contradicted)),
    );
    check(
        Some(-10),
        doubtful(60),
        Some((-10, FoundBy::Timecode, Contradicted)),
    );
    check(
        Some(-10),
        doubtful(11),
        Some((-10, FoundBy::Timecode, Sure)),
    );
    check(Some(-10), None, Some((-10, FoundBy::Timecode, Sure)));
    check(None, sure(-3), Some((3, FoundBy::Waveform, Sure)));
    check(None, doubtful(7), Some((-7, FoundBy::Waveform, Weak)));
    check(None, None, None);
}
