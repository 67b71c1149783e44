//! Keeps the quality of a short GOP at the end of a video, a piece or a subclip.
//!
//! Software encoders give a keyframe its bits on account of the frames that follow it in their
//! look-ahead: those refer to it, and refill the VBV buffer. Without such frames, a keyframe gets as
//! little as half an average frame's bits. The corrections here don't change the parameter sets.

use std::fmt::Write as _;
use std::ops::Range;

use gst::prelude::*;
use protocol::failure::Failure;
use protocol::media::{FrameRange, Rendition};
use protocol::worker::Encoder;

use super::encoder::{KeyframeInterval, LOOK_AHEAD, av1_parameters, av1_settings};
use super::gop::SegmentGrid;
use crate::base::pipeline::{Pipeline, Running};

/// x264's VBV buffer during a short GOP, in milliseconds. x264 keeps its buffer half full, so a
/// smaller one frees the bits of about half a second, once.
const BUFFER_MS: u64 = 850;
/// Number of frames from which SVT-AV1 needs no correction.
const AV1_FRAMES: u32 = 8;

/// Adjusts the software encoders of `renditions` if `frames` end with a short GOP. Call this after
/// `boundary::smooth`, and before `running` starts.
pub(crate) fn compensate(
    running: &Running,
    renditions: &[Rendition],
    grid: &SegmentGrid,
    frames: FrameRange,
    gop_frames: u32,
) -> Result<(), Failure> {
    if last_gop(grid, frames, 1).len() >= KeyframeInterval::min_distance(gop_frames) as usize {
        return Ok(());
    }
    for (index, rendition) in renditions.iter().enumerate() {
        let gop = last_gop(grid, frames, rendition.step());
        let count = gop.end - gop.start;
        let encoder = running.element(&Pipeline::encoder(index))?;
        let name = encoder.factory().map(|factory| factory.name());
        let name = name.as_deref().unwrap_or_default();
        if Encoder::X264.is_element(name) && (1..=LOOK_AHEAD).contains(&count) {
            let options: String = encoder.property("option-string");
            let zones = x264_zones(&gop, encoder.property("bitrate"));
            // Where zones overlap, the later one applies.
            let separator = if options.contains(":zones=") {
                "/"
            } else {
                ":zones="
            };
            encoder.set_property("option-string", format!("{options}{separator}{zones}"));
        } else if Encoder::SvtAv1.is_element(name) && (1..AV1_FRAMES).contains(&gop.end) {
            // SVT-AV1 has no zones, so only a stream that is short as a whole can be corrected.
            let (_, crf) = av1_settings(rendition);
            let crf = crf * (gop.end + 1) / (gop.end + 5);
            let kbps = rendition.video_kbps.saturating_mul(AV1_FRAMES) / gop.end;
            encoder.set_property_from_str("crf", &crf.to_string());
            encoder.set_property("parameters-string", av1_parameters(kbps));
        }
    }
    Ok(())
}

/// The last GOP of `frames`, as positions in the input of an encoder that gets every `step`-th
/// frame of each GOP.
fn last_gop(grid: &SegmentGrid, frames: FrameRange, step: u32) -> Range<u32> {
    let (mut key, mut gop) = (frames.start, 0..0_u32);
    for frame in frames.start..frames.end {
        if grid.gop(frame) != grid.gop(key) {
            (key, gop.start) = (frame, gop.end);
        }
        if (frame - key).is_multiple_of(step.into()) {
            gop.end = gop.end.saturating_add(1);
        }
    }
    gop
}

/// The value of x264's option `zones` for a stream of `kbps` that ends with `gop`.
fn x264_zones(gop: &Range<u32>, kbps: u32) -> String {
    // The macroblock tree divides the quantiser step of a frame by the cube root of the number of
    // frames that show its content.
    let factor = (f64::from(LOOK_AHEAD + 1) / f64::from(gop.end - gop.start)).cbrt();
    let mut zones = String::new();
    if gop.start > 0 {
        // Every keyframe but the first takes its quantiser from the frames before it.
        let first = gop.start.saturating_sub(LOOK_AHEAD);
        let _ = write!(zones, "{first},{},b={factor:.2}/", gop.start - 1);
    }
    let (first, last) = (gop.start, gop.end - 1);
    let buffer_kbit = (u64::from(kbps) * BUFFER_MS).div_ceil(1000);
    format!("{zones}{first},{last},b={factor:.2},vbv-bufsize={buffer_kbit}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn zones_count_the_encoded_frames_of_a_piece() {
        let regular = SegmentGrid::new(99, 25, 50, 12);
        let piece = FrameRange { start: 50, end: 78 };
        assert_eq!(last_gop(&regular, piece, 1), 25..28);
        assert_eq!(last_gop(&regular, piece, 2), 13..15);
        let irregular = SegmentGrid::irregular(&[50], &[50, 77], 1);
        let zones = x264_zones(&last_gop(&irregular, piece, 1), 720);
        assert_eq!(zones, "7,26,b=2.76/27,27,b=2.76,vbv-bufsize=612");
    }
}
