//! MXF files play neither their pre-charge nor their roll-out, but are decoded with them.

use super::outputs::{FRAMES, Source};
use super::{MPEG2, X264, X264_OPEN};
use crate::false_index::hide_mxf_frames;
use crate::first_or_all;

#[test]
fn every_output_has_the_frames_that_an_mxf_file_plays() {
    // The muxer needs a keyframe first. Its two leading frames are 13 and 14.
    let open = format!(
        "{MPEG2} -bsf:v noise=drop=lt(n\\,13),setts=pts=PTS-13:dts=DTS-13 -af atrim=start=0.52,asetpts=N/SR/TB"
    );
    let cases = [
        (MPEG2, 0, 7, 1),
        (&open, 13, 2, 0),
        (&open, 13, 5, 2),
        (MPEG2, 0, 0, 4),
        (MPEG2, 0, 28, 0),
        (X264, 0, 7, 2),
        (X264_OPEN, 0, 14, 3),
        ("-c:v prores", 0, 3, 3),
    ];
    for (codec, first, pre_charge, roll_out) in first_or_all(1, cases) {
        let source = Source::new(
            "in.mxf",
            &format!(",setsar=1 {codec} -timecode 13:30:00:00"),
        );
        let source = source.changed(|bytes| hide_mxf_frames(&bytes, pre_charge, roll_out));

        let found = source.check(&(first + pre_charge..FRAMES - roll_out).collect::<Vec<_>>());

        let start = format!("13:30:{:02}:{:02}", pre_charge / 25, pre_charge % 25);
        assert_eq!(found.timecode.expect("a timecode").text, start);
        assert!(
            found.video.random_access && found.warnings.is_empty(),
            "{:?}",
            found.warnings
        );
    }
}
