//! Pure: checks whether the probe reported by a worker is plausible.
//!
//! It comes from a process that read untrusted data, and it is replicated to every node.

use super::Resolution;
use super::probe::{AudioTrack, Probe, Seeking};
use crate::sequence::SAMPLED_FRAMES;

const SIDE_MAX: u32 = 16_384;
const FPS_MAX: u64 = 1000;
const DAY_NS: u64 = 24 * 3600 * 1_000_000_000;
const TRACKS_MAX: usize = 64;
const NOTICES_MAX: usize = 32;
const ENTRIES_MAX: usize = 16_384;

/// Returns an error that names the implausible fact.
pub fn check(probe: &Probe) -> Result<(), String> {
    let video = &probe.video;
    let rate = video.frame_rate;
    // Check numerator and denominator: decoding a fraction bypasses its constructor.
    let (num, den) = (u64::from(rate.num()), u64::from(rate.den()));
    let has_side = |side: u32| (1..=SIDE_MAX).contains(&side);
    let has_size = |size: Resolution| has_side(size.width) && has_side(size.height);
    // The planner's work grows with the number of frames, and runs on every replica.
    let lasts_at_most_a_week = u128::from(video.frames.saturating_sub(1)) * u128::from(den)
        <= u128::from(7 * DAY_NS / 1_000_000_000) * u128::from(num);

    let has_small_index = probe.found.seeking.index.len() <= Seeking::INDEX_MAX_BYTES;
    let words = [
        &probe.container,
        &video.codec,
        &video.chroma,
        &video.field_order,
    ];
    let colour = video.colour;
    let colour = [colour.primaries, colour.transfer, colour.matrix];
    let rules = [
        (num > 0 && den > 0 && num <= FPS_MAX * den, "frame rate"),
        (has_size(video.coded), "coded size"),
        (has_size(video.geometry.crop.apply(video.coded)), "crop"),
        (has_size(video.display), "display size"),
        (
            video.pixel_aspect.0 > 0 && video.pixel_aspect.1 > 0,
            "pixel aspect ratio",
        ),
        (matches!(video.rotation, 0 | 90 | 180 | 270), "rotation"),
        (
            video.frames > video.held_frames && lasts_at_most_a_week,
            "frame count",
        ),
        (
            video.duration_ns > 0 && video.duration_ns <= 7 * DAY_NS,
            "duration",
        ),
        ((1..=16).contains(&video.bit_depth), "bit depth"),
        (words.iter().all(|word| is_word(word)), "format name"),
        (
            video.colorimetry.is_empty() || is_word(&video.colorimetry),
            "colorimetry",
        ),
        (colour.iter().all(|number| *number <= 255), "colour"),
        (probe.reel.as_deref().is_none_or(is_line), "reel"),
        (
            [
                &probe.found.recording.at,
                &probe.found.recording.camera,
                &probe.found.recording.lens,
                &probe.found.recording.log,
                &probe.found.recording.scene,
                &probe.found.recording.take,
            ]
            .into_iter()
            .all(|text| text.as_deref().is_none_or(is_line)),
            "recording metadata",
        ),
        (is_note(probe.found.recording.note.as_deref()), "note"),
        (
            probe.web.entries.len() <= ENTRIES_MAX
                && probe.web.entries.is_sorted_by(|a, b| a < b)
                && probe
                    .web
                    .entries
                    .last()
                    .is_none_or(|last| u64::from(*last) < video.frames)
                && probe
                    .web
                    .refused
                    .as_ref()
                    .is_none_or(|text| text.len() <= 200),
            "keyframe index",
        ),
        (has_small_index, "seek index"),
        (has_few_odd_frames(probe), "list of odd frames"),
        (probe.audio.len() <= TRACKS_MAX, "number of audio tracks"),
        (probe.audio.iter().all(is_audio_track), "audio track"),
        (
            probe
                .found
                .audio_choice
                .as_ref()
                .is_none_or(|it| it.check(probe).is_ok()),
            "audio choice",
        ),
        (
            probe
                .timecode
                .as_ref()
                .is_none_or(|t| is_word(&t.text) && is_word(&t.source)),
            "timecode",
        ),
        (
            probe.notices.len() <= NOTICES_MAX
                && probe.warnings.len() <= probe.notices.len()
                && probe.warnings.iter().all(|it| probe.notices.contains(it))
                && probe
                    .notices
                    .iter()
                    .all(|r| r.len() <= 512 && !r.contains(char::is_control)),
            "warning text",
        ),
    ];
    match rules.into_iter().find(|(holds, _)| !holds) {
        Some((_, what)) => Err(format!("the {what} is implausible")),
        None => Ok(()),
    }
}

fn has_few_odd_frames(probe: &Probe) -> bool {
    let frames = probe
        .sequence()
        .and_then(|it| it.header.odd_frames.as_deref());
    let frames = frames.unwrap_or_default();
    frames.len() < SAMPLED_FRAMES && frames.iter().all(|it| it.differences.len() <= 16)
}

fn is_audio_track(track: &AudioTrack) -> bool {
    is_word(&track.codec)
        && (1..=256).contains(&track.channels)
        && (1..=1_536_000).contains(&track.sample_rate)
        && track.language.as_deref().is_none_or(is_word)
        && track.label.as_deref().is_none_or(is_line)
        && (track.layout.is_empty() || is_line(&track.layout))
        && track.sample_bits <= 64
        && track.duration_ns <= 7 * DAY_NS
        && track.role.speaker.as_deref().is_none_or(is_word)
        && track.role.data_channels.len() <= usize::from(track.channels)
}

/// Whether `text` is short and printable, and has no spaces.
fn is_word(text: &str) -> bool {
    !text.is_empty() && text.len() <= 64 && text.bytes().all(|byte| byte.is_ascii_graphic())
}

/// Whether the text is absent, or a single line of at most 1024 bytes.
fn is_note(text: Option<&str>) -> bool {
    text.is_none_or(|text| text.len() <= 1024 && !text.contains(char::is_control))
}

/// Whether `text` is a short line that is fit for display.
fn is_line(text: &str) -> bool {
    !text.trim().is_empty() && text.len() <= 128 && !text.contains(char::is_control)
}
