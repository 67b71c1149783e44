//! Keeps the quality of x264 steady across the boundary between two pieces.
//!
//! In one pass, x264 saves bits before each keyframe. A piece has no frames before its first
//! keyframe, and no keyframe after its last frames, so it would start much worse than it ends.
//! Its first keyframe therefore borrows bits, which the next seconds and the last second repay.
//!
//! The bit rate changes only in zones, because the encoder's own bit rate can decide the level in
//! the parameter sets, which all pieces must share. Figures: `docs/internals/performance.md`.

use gst::prelude::*;
use protocol::failure::Failure;
use protocol::media::{FrameRate, Rendition};
use protocol::worker::Encoder;

use super::encoder::{BUFFER_MS, INITIAL_BUFFER_MS};
use crate::base::pipeline::{Pipeline, Running};

/// The bits that the start of a piece borrows, in milliseconds at the maximum bit rate.
const LOAN_MS: u64 = 700;
/// The bits that the first seconds repay by a lower bit rate.
const REPAID_EARLY_MS: u64 = 550;
/// The bits that the last second repays. It saves them as if a keyframe followed.
const REPAID_LAST_MS: u64 = 200;
/// The duration of those first seconds. They fit into a segment of the default length, which keeps
/// it within the planned `BANDWIDTH`. A shorter piece borrows less, in proportion.
const TERM_MS: u64 = 5000;
/// Above this frame rate, a piece borrows less: x264's look-ahead is then shorter, and so is the time
/// in which one pass saves for a keyframe.
const FULL_LOAN_FPS_MAX: u64 = 30;
/// A piece must be this long to repay anything.
const PIECE_MIN_MS: u64 = 1500;
/// The first seconds must have this many frames, because x264 rejects an empty zone.
const TERM_MIN_FRAMES: u64 = 12;

/// Adjusts the x264 encoders of `renditions` for a piece of `frames` frames at `rate`. Call this
/// before `running` starts.
pub(crate) fn smooth(
    running: &Running,
    renditions: &[Rendition],
    rate: FrameRate,
    frames: u64,
) -> Result<(), Failure> {
    let duration_ms = rate.frame_to_ns(frames) / 1_000_000;
    for (index, rendition) in renditions.iter().enumerate() {
        let encoder = running.element(&Pipeline::encoder(index))?;
        let encoded = frames.div_ceil(rendition.step().into());
        if !is_capped_crf(&encoder) || !can_repay(encoded, duration_ms) {
            continue;
        }

        let kbps: u32 = encoder.property("bitrate");
        let options: String = encoder.property("option-string");
        let more = x264_options(encoded, duration_ms, kbps.into());
        encoder.set_property("option-string", format!("{options}:{more}"));
    }
    Ok(())
}

fn can_repay(frames: u64, duration_ms: u64) -> bool {
    duration_ms >= PIECE_MIN_MS
        && frames * duration_ms.min(TERM_MS) / duration_ms >= TERM_MIN_FRAMES
}

/// Whether `encoder` is x264 in CRF mode. With a constant bit rate, zones can't change the rate.
fn is_capped_crf(encoder: &gst::Element) -> bool {
    let factory = encoder.factory();
    factory.is_some_and(|factory| Encoder::X264.is_element(&factory.name()))
        && gst::glib::EnumValue::from_value(&encoder.property_value("pass"))
            .is_some_and(|(_, pass)| pass.nick() == "qual")
}

/// The options for a piece of `frames` frames and at most `kbps`. They end with the zones.
fn x264_options(frames: u64, duration_ms: u64, kbps: u64) -> String {
    let term_ms = duration_ms.min(TERM_MS);
    let fps = (frames * 1000 / duration_ms).max(FULL_LOAN_FPS_MAX);
    let scaled = |amount: u64| amount * term_ms * FULL_LOAN_FPS_MAX / (TERM_MS * fps);
    let frames_in = |ms: u64| (frames * ms).div_ceil(duration_ms);

    let buffer_ms = u64::from(BUFFER_MS);
    let initial_percent = (u64::from(INITIAL_BUFFER_MS) + scaled(LOAN_MS)) * 100 / buffer_ms;
    // x264 then plans the keyframe as if the buffer refilled faster. That matters for still content,
    // where the keyframe needs most of its GOP's bits.
    let keyframe_kbps = kbps + scaled(kbps);

    // The frames right after the keyframe keep the full bit rate.
    let grace_ms = term_ms / 5;
    let (start, end) = (frames_in(grace_ms), frames_in(term_ms));
    let early_kbps = kbps - kbps * scaled(REPAID_EARLY_MS) / (term_ms - grace_ms);

    // x264 keeps its buffer half full, so a larger one makes it save half of the difference.
    let last_second = frames - frames_in(1000);
    let buffer_kbit = kbps * (buffer_ms + 2 * scaled(REPAID_LAST_MS)) / 1000;
    let last_kbps = if last_second < end { early_kbps } else { kbps };

    let zones = [
        format!("0,0,vbv-maxrate={keyframe_kbps}"),
        format!("{start},{},vbv-maxrate={early_kbps}", end - 1),
        format!("{last_second},{frames},vbv-maxrate={last_kbps},vbv-bufsize={buffer_kbit}"),
    ];
    format!("vbv-init=0.{initial_percent}:zones={}", zones.join("/"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_time_lapse_borrows_nothing() {
        assert!(can_repay(12, 1500));
        assert!(!can_repay(12, 60_000));
    }

    #[test]
    fn a_short_piece_and_a_high_frame_rate_borrow_less() {
        assert_eq!(
            x264_options(300, 12_000, 800),
            "vbv-init=0.75:zones=0,0,vbv-maxrate=1600/25,124,vbv-maxrate=690/275,300,vbv-maxrate=800,vbv-bufsize=1920"
        );
        assert_eq!(
            x264_options(50, 2000, 800),
            "vbv-init=0.54:zones=0,0,vbv-maxrate=1120/10,49,vbv-maxrate=690/25,50,vbv-maxrate=690,vbv-bufsize=1728"
        );
        assert!(x264_options(720, 12_000, 800).starts_with("vbv-init=0.57:"));
    }
}
