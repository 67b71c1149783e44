//! Tests that on-demand segments can be cut out of what the worker's muxer writes.

use media::hls::cut::{Error, fragments};

use super::cmaf::{FRAME, SETS, audio_init, samples, segment, slice, video_init};

const GOPS: [std::ops::Range<u64>; 3] = [180..240, 240..300, 300..307];
const DELIMITER: &[u8] = &[0, 0, 0, 2, 0x09, 0x10];

#[test]
fn a_cut_has_its_frames_and_the_parameter_sets_in_front() {
    for step in [1, 2] {
        let whole = segment(&GOPS, FRAME, step, &[]);
        // The second range is a GOP that a short tail has joined.
        for frames in [180..240, 240..307] {
            let ticks = frames.start * FRAME..frames.end * FRAME;
            let cut = fragments(&video_init(), &whole, ticks.clone()).unwrap();
            let mut expected: Vec<Vec<u8>> = frames.step_by(step).map(slice).collect();
            expected[0] = [SETS, expected[0].as_slice()].concat();
            assert_eq!(samples(&cut), (ticks, expected));
        }
    }
}

#[test]
fn parameter_sets_follow_the_delimiter_and_are_not_repeated() {
    let ticks = 240 * FRAME..300 * FRAME;
    let whole = segment(&GOPS, FRAME, 1, DELIMITER);
    let cut = fragments(&video_init(), &whole, ticks.clone()).unwrap();
    let expected = [DELIMITER, SETS, slice(240).as_slice()].concat();
    assert_eq!(samples(&cut).1[0], expected);
    assert_eq!(fragments(&video_init(), &cut, ticks).unwrap(), cut);
}

#[test]
fn audio_is_copied_unchanged() {
    let whole = segment(&[282..400, 400..563], 1024, 1, &[]);
    let cut = fragments(&audio_init(), &whole, 282 * 1024..563 * 1024);
    assert_eq!(cut.unwrap(), whole);
}

#[test]
fn a_range_that_is_not_whole_fragments_is_an_error() {
    let whole = segment(&GOPS, FRAME, 1, &[]);
    let ranges = [
        (0, 60),
        (120, 240),
        (180, 180),
        (180, 200),
        (200, 300),
        (300, 360),
    ];
    for (start, end) in ranges {
        let ticks = start * FRAME..end * FRAME;
        let cut = fragments(&video_init(), &whole, ticks.clone());
        assert_eq!(cut, Err(Error::Coverage(ticks)));
    }
    let gap = segment(&[180..240, 300..360], FRAME, 1, &[]);
    assert!(fragments(&video_init(), &gap, 180 * FRAME..360 * FRAME).is_err());
}

#[test]
fn damaged_files_cause_errors() {
    let (init, whole) = (video_init(), segment(&[0..3, 3..6], FRAME, 1, DELIMITER));
    let cut = |init: &[u8], whole: &[u8]| fragments(init, whole, 3 * FRAME..6 * FRAME);
    for length in 0..whole.len() {
        assert!(cut(&init, &whole[..length]).is_err(), "{length}");
    }
    for length in 0..init.len() {
        assert!(cut(&init[..length], &whole).is_err(), "{length}");
    }
    // A changed byte may be harmless, but the result must still cover the range.
    for position in 8..whole.len() {
        let mut damaged = whole.clone();
        damaged[position] ^= 0xff;
        if let Ok(bytes) = cut(&init, &damaged) {
            assert_eq!(samples(&bytes).0, 3 * FRAME..6 * FRAME, "{position}");
        }
    }
}
