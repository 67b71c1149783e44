//! Pure: decides which sources can be copied, and predicts the method of a file.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use container::seek::{Point, SeekIndex};
use protocol::file::{CopyMode, Output};
use protocol::media::FrameRange;
use protocol::media::fallback::RenderPath;
use protocol::media::probe::{Keyframes, Probe};
use protocol::preset::EditCodec;
use protocol::subclip::{Method, check_smart_render, is_newly_copied};

use crate::decode::elements::is_progressive;
use crate::decode::range::has_references;
use crate::source::camera_raw;
use crate::source::window::hides_frames;

/// The codecs for which we write a MOV sample entry.
const DESCRIBED_CODECS: [&str; 8] = [
    "dnxhd", "dv", "h264", "h265", "hevc", "mjpeg", "mpeg2", "prores",
];

/// Whether a pull is expected to copy the frames of this source.
pub fn can_pull(probe: &Probe) -> bool {
    is_copyable(probe) && is_trusted(probe)
}

/// The method by which `frames` are expected to become `output`. If the probe result can't tell, it is
/// the one that loses more. At the original's quality, an image sequence gives its original frames.
pub fn predict(probe: &Probe, frames: FrameRange, output: &Output) -> Method {
    let mode = match output {
        Output::Preset(preset) => return Method::Encode(preset.codec),
        Output::H264 => return Method::H264,
        Output::Copy(mode) => mode,
    };

    let can_copy = can_copy(probe, frames);
    match mode {
        CopyMode::Gops => Method::Copy,
        CopyMode::Instant if can_copy => Method::Copy,
        CopyMode::Original if probe.sequence().is_some() => Method::Copy,
        CopyMode::Original if can_copy && is_keyframe(probe, frames.start) => Method::Copy,
        // The catalogue doesn't count such a `smart` subclip as an original, so it must be encoded.
        CopyMode::Smart if is_newly_copied(probe) || hides_frames(probe) => Method::H264,
        CopyMode::Smart if can_copy && starts_closed_gop(probe, frames.start) => Method::Copy,
        CopyMode::Smart | CopyMode::Original if can_smart_render(probe, frames) => Method::Smart,
        CopyMode::Original => Method::Encode(EditCodec::master_for(&probe.video)),
        CopyMode::Instant | CopyMode::Smart => Method::H264,
    }
}

/// Whether frames of this codec can be copied out of this container.
pub(super) fn is_copyable(probe: &Probe) -> bool {
    let is_decoded = probe.sequence().is_some()
        || probe.is_image_file()
        || probe.is_audio()
        || camera_raw::is_raw(&probe.container);
    !is_decoded && (probe.has_sample_index() || can_locate(probe) || can_remux(probe))
}

/// Whether our own parsers locate the frames in a file without sample tables.
pub(super) fn can_locate(probe: &Probe) -> bool {
    let video = &probe.video;
    matches!(&*probe.container, "dv" | "mkv" | "mxf" | "ts" | "webm")
        && video.random_access
        && !video.variable_frame_rate
        && DESCRIBED_CODECS.contains(&video.codec.as_str())
}

/// Whether GStreamer's parsers convert the stream to MOV samples. Interlaced streams may code each
/// field separately, so that a frame has one sample or two.
pub(super) fn can_remux(probe: &Probe) -> bool {
    let video = &probe.video;
    matches!(&*video.codec, "h264" | "h265" | "hevc")
        && !hides_frames(probe)
        && is_progressive(video)
        && !video.variable_frame_rate
}

/// Whether a copy can be right after the source's earlier failures. It can if the video only lost
/// frames or failed passthrough, and always if its samples don't depend on each other.
pub(super) fn is_trusted(probe: &Probe) -> bool {
    probe.render_path() < RenderPath::OnePass || probe.has_sample_index() && !has_references(probe)
}

/// Whether `frames` can be copied. Held frames aren't in the file.
pub(super) fn can_copy(probe: &Probe, frames: FrameRange) -> bool {
    can_pull(probe) && frames.end <= probe.frames_before_hold()
}

/// Whether the source allows smart rendering, and `frames` have a keyframe after the in point. In
/// H.264, it must start a closed GOP.
pub(super) fn can_smart_render(probe: &Probe, frames: FrameRange) -> bool {
    let keyframes = &probe.found.keyframes;
    let is_inside = |frame: &u32| (frames.start + 1..frames.end).contains(&u64::from(*frame));
    let has_keyframe = keyframes.frames.iter().any(is_inside)
        || keyframes.count > 1 && keyframes.longest_gap < frames.len();

    has_keyframe
        && can_copy(probe, frames)
        && check_smart_render(&probe.video).is_ok()
        && !(probe.video.codec == "h264" && has_only_open_gops(probe))
        && !hides_frames(probe)
}

fn is_intra(probe: &Probe) -> bool {
    let keyframes = &probe.found.keyframes;
    !has_references(probe) || keyframes.count == probe.source_frames()
}

/// At a variable rate, several source frames can start within the time of one listed frame.
fn is_keyframe(probe: &Probe, frame: u64) -> bool {
    let keyframes = &probe.found.keyframes;
    is_intra(probe) || !probe.video.variable_frame_rate && is_known(keyframes, frame)
}

/// Whether `frame` is listed, or is one of the unlisted keyframes in a run of equally long GOPs.
fn is_known(keyframes: &Keyframes, frame: u64) -> bool {
    let (listed, gap) = (&keyframes.frames, keyframes.longest_gap);
    let next = listed.partition_point(|it| u64::from(*it) <= frame);
    let Some(previous) = listed[..next].last().map(|it| u64::from(*it)) else {
        return false;
    };

    let gops = keyframes.count.div_ceil(Keyframes::LISTED_MAX as u64);
    let regular_end = previous.saturating_add(gops.saturating_mul(gap));
    let is_regular = listed.get(next).map(|it| u64::from(*it)) == Some(regular_end);
    frame == previous || is_regular && (frame - previous).is_multiple_of(gap)
}

/// Whether the probe has inspected later keyframes, and found that none starts a closed GOP.
fn has_only_open_gops(probe: &Probe) -> bool {
    // Segment starts leave out closed GOPs that are less than a second apart.
    let second = probe.video.frame_rate.frames_in_ms(1000);
    let last = probe.found.keyframes.frames.last();
    if probe.web.entries == [0] {
        return last.is_some_and(|last| u64::from(*last) >= second);
    }

    let points = seek_points(probe);
    points.len() > 1 && points[1..].iter().all(|point| !point.is_closed)
}

/// A source without a seek index has none.
fn seek_points(probe: &Probe) -> Vec<Point> {
    let index = SeekIndex::decode(&probe.found.seeking.index);
    index.unwrap_or_default().points
}

/// Whether `frame` is known to be a keyframe without leading frames, and in H.264 an IDR frame.
fn starts_closed_gop(probe: &Probe, frame: u64) -> bool {
    let has_open_gops = matches!(
        &*probe.video.codec,
        "h264" | "h265" | "hevc" | "mpeg1" | "mpeg2" | "mpeg4"
    );
    let is_first = frame == 0 && !probe.found.lead_in.skips_frames();
    let is_segment_start = || probe.web.entries.iter().any(|it| u64::from(*it) == frame);
    let is_closed_point = || {
        let mut points = seek_points(probe).into_iter();
        points.any(|point| point.frame == frame && point.is_closed)
    };

    is_intra(probe)
        || is_keyframe(probe, frame)
            && (!has_open_gops || is_first || is_segment_start() || is_closed_point())
}

#[cfg(test)]
mod tests {
    use protocol::failure::FailureCode;
    use protocol::media::fallback::Fallback;

    use super::*;

    const HQ: Method = Method::Encode(EditCodec::ProresHq);

    /// A source of 100 frames with a keyframe every `gop` frames.
    fn source(container: &str, codec: &str, gop: usize) -> Probe {
        let mut probe = crate::base::fixtures::probe();
        container.clone_into(&mut probe.container);
        codec.clone_into(&mut probe.video.codec);
        probe.video.frames = 100;
        probe.video.random_access = true;
        probe.found.keyframes = Keyframes::of((0..100).step_by(gop).collect(), 100);
        probe
    }

    /// Checks the methods of `smart`, `instant` and original quality.
    #[track_caller]
    fn check(probe: &Probe, (start, end): (u64, u64), expected: [Method; 3]) {
        let frames = FrameRange { start, end };
        let modes = [CopyMode::Smart, CopyMode::Instant, CopyMode::Original];

        assert_eq!(
            modes.map(|it| predict(probe, frames, &Output::Copy(it))),
            expected
        );
        assert_eq!(predict(probe, frames, &Output::H264), Method::H264);
    }

    #[test]
    fn intra_frames_are_copied_but_smart_keeps_its_format() {
        use Method::{Copy, H264};
        check(&source("mov", "prores", 1), (3, 9), [Copy, Copy, Copy]);
        check(&source("mxf", "prores", 1), (3, 9), [H264, Copy, Copy]);
        check(&source("mxf", "h264", 1), (3, 9), [Copy, Copy, Copy]);
        check(&source("mxf", "jpeg2000", 1), (3, 9), [H264, H264, HQ]);
    }

    #[test]
    fn long_gops_depend_on_the_in_point() {
        use Method::{Copy, H264, Smart};
        let mut probe = source("mp4", "h264", 10);
        check(&probe, (0, 5), [Copy, Copy, Copy]);
        check(&probe, (3, 11), [Smart, Copy, Smart]);
        check(&probe, (3, 10), [H264, Copy, HQ]);
        // The keyframe could start an open GOP.
        check(&probe, (10, 15), [H264, Copy, Copy]);
        probe.web.entries = vec![0, 10];
        check(&probe, (10, 15), [Copy, Copy, Copy]);

        probe.video.bit_depth = 10;
        check(&probe, (3, 11), [H264, Copy, HQ]);
        probe.video.bit_depth = 12;
        let full = Method::Encode(EditCodec::Prores4444);
        check(&probe, (3, 11), [H264, Copy, full]);
    }

    #[test]
    fn open_gops_are_smart_rendered_only_in_hevc() {
        use Method::{Copy, H264, Smart};
        let mut probe = source("mp4", "h264", 10);
        probe.web.entries = vec![0];
        check(&probe, (3, 31), [H264, Copy, HQ]);

        "hevc".clone_into(&mut probe.video.codec);
        (probe.video.bit_depth, probe.video.hdr) = (10, true);
        check(&probe, (3, 31), [H264, Copy, HQ]);
        probe.video.is_plain_hevc = true;
        probe.warnings.push("A data track was skipped.".to_owned());
        check(&probe, (3, 31), [Smart, Copy, Smart]);
    }

    #[test]
    fn unlisted_keyframes_are_known_only_in_regular_gops() {
        // The GOP at frame 5000 is short, and every second keyframe is listed.
        let frames = (0..=5000).step_by(10).chain((5004..10_000).step_by(10));
        let keyframes = Keyframes::of(frames.collect(), 10_000);

        let known = (4980..5030).filter(|frame| is_known(&keyframes, *frame));
        assert_eq!(known.collect::<Vec<_>>(), [4980, 4990, 5000, 5014, 5024]);
    }

    #[test]
    fn held_frames_and_wrong_indexes_are_encoded() {
        use Method::{Copy, H264};
        let mut probe = source("mxf", "mpeg2", 10);
        probe.set_held_frames(5);
        check(&probe, (90, 100), [H264, Copy, Copy]);
        check(&probe, (90, 101), [H264, H264, HQ]);

        let (path, code) = (RenderPath::OnePass, FailureCode::IndexMismatch);
        probe.take_path(Fallback { path, code });
        check(&probe, (90, 100), [H264, H264, HQ]);
        assert!(!can_pull(&probe));
    }

    #[test]
    fn h264_keeps_only_hdr_in_ten_bits() {
        let mut probe = source("mxf", "prores", 1);
        probe.video.bit_depth = 10;
        probe.video.colour.primaries = 9;
        "4:2:2".clone_into(&mut probe.video.chroma);
        "tff".clone_into(&mut probe.video.field_order);
        let name = |probe: &Probe, method| crate::jobs::file::format::of(probe, method).to_string();

        let copied = "ProRes, 10-bit 4:2:2, interlaced, wide gamut";
        assert_eq!(name(&probe, Method::Copy), copied);
        assert_eq!(name(&probe, Method::H264), "H.264, 8-bit 4:2:0");
        probe.video.hdr = true;
        let encoded = "H.264, 10-bit 4:2:0, interlaced, HDR";
        assert_eq!(name(&probe, Method::H264), encoded);
    }
}
