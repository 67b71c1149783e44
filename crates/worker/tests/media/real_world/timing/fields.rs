//! HEVC that codes each field as a frame of half the height.

use super::X265;
use super::outputs::{Source, warns};
use crate::first_or_all;

#[test]
fn fields_play_at_the_size_of_a_frame() {
    let options = format!(",scale=256:72,setsar=1 {X265}:interlace=tff");
    for name in first_or_all(1, ["in.ts", "in.mp4", "in.mkv"]) {
        let source = Source::at_rate(name, "50", 16, "", &options);
        let found = source.check(&(0..16).collect::<Vec<_>>());
        assert_eq!(found.video.display.to_string(), "256x144", "{name}");
        assert_eq!(found.video.duration_ns, 320_000_000, "{name}");
        assert!(warns(&found, "separate fields"), "{name}");
    }
}
