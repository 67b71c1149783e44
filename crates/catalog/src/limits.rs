//! Pure: fixed limits on the content of the catalogue; configurable ones are in the settings.

use protocol::cluster::settings::Settings;
use protocol::codec;
use protocol::failure::Failure;
use protocol::format_level::FormatLevel;
use protocol::media::probe::{AudioTrack, LISTED_TRACKS_MAX, Probe, Seeking};

use super::outcome::Rejection;
use super::rejection::Reason;

/// Maximum number of open uploads in the cluster.
pub const UPLOADS_MAX: usize = 10_000;
/// Maximum number of nodes.
pub const NODES_MAX: usize = 1_000;
/// Maximum number of subclips per video.
pub const SUBCLIPS_PER_VIDEO_MAX: usize = 500;
/// Maximum length of a subclip name in characters.
pub const SUBCLIP_NAME_MAX_CHARS: usize = 200;
/// Maximum number of edit proxies per video.
pub const PROXIES_PER_VIDEO_MAX: usize = 32;
/// Maximum number of pulled files of one video that haven't expired.
pub const PULLS_PER_VIDEO_MAX: usize = 2000;
/// Maximum number of LUTs.
pub const LUTS_MAX: usize = 1000;
/// Maximum size of all LUTs together, which the catalogue holds in memory. A LUT with 33 points per
/// axis takes 0.2 MB, and one with 65 points 1.6 MB.
pub const LUTS_TOTAL_MAX_BYTES: u64 = 128 << 20;
/// Maximum number of warnings stored from a probe, and the size of each in bytes.
const NOTICES_MAX: usize = 16;
const NOTICE_MAX_BYTES: usize = 300;
/// Maximum length of a slate note.
const NOTE_MAX_BYTES: usize = 200;
/// Maximum number of entry points (frames at which a segment can start) in a probe result. The
/// whole result must fit into one command.
const ENTRIES_MAX: usize = 10_000;
/// A probe result has room for one entry point less per this many bytes of seek index.
const INDEX_BYTES_PER_ENTRY: usize = 4;
/// Maximum length of short names, such as codec names.
const WORD_MAX_BYTES: usize = 64;

/// Converts a length to the `u64` that [`at_most`] takes.
pub(super) fn count(length: usize) -> u64 {
    u64::try_from(length).unwrap_or(u64::MAX)
}

/// Refuses a value above `limit`.
pub(super) fn at_most(what: &str, given: u64, limit: u64) -> Result<(), Rejection> {
    if given > limit {
        return Err(Rejection::Limit {
            what: what.to_owned(),
            given,
            limit,
        });
    }
    Ok(())
}

/// Checks that a file name is display text: not empty, no control characters, not too long.
pub(super) fn check_filename(filename: &str, settings: &Settings) -> Result<(), Rejection> {
    let max_chars = usize::try_from(settings.filename_max_chars).unwrap_or(usize::MAX);
    check_line("the file name", filename, max_chars)
}

/// Checks the name of a subclip by the same rules as a file name.
pub(super) fn check_subclip_name(name: &str) -> Result<(), Rejection> {
    check_line("the subclip name", name, SUBCLIP_NAME_MAX_CHARS)
}

/// Checks one line of display text: not empty, no control characters, not too long.
pub(super) fn check_line(what: &str, text: &str, max_chars: usize) -> Result<(), Rejection> {
    if text.trim().is_empty() {
        return Err(Reason::Empty(what.to_owned()).into());
    }
    check_chars(what, text, max_chars, char::is_control)
}

/// Checks multi-line display text, which may be empty.
pub(super) fn check_text(what: &str, text: &str, max_chars: usize) -> Result<(), Rejection> {
    check_chars(what, text, max_chars, |c| c.is_control() && c != '\n')
}

fn check_chars(
    what: &str,
    text: &str,
    max_chars: usize,
    is_bad: impl Fn(char) -> bool,
) -> Result<(), Rejection> {
    let (given, limit) = (count(text.chars().count()), count(max_chars));
    if given > limit {
        let what = what.to_owned();
        return Err(Reason::TooLong { what, given, limit }.into());
    }
    if text.chars().any(is_bad) {
        return Err(Reason::NotPrintable(what.to_owned()).into());
    }
    Ok(())
}

/// Truncates `text` to at most `max_bytes`, at a character boundary.
pub(super) fn cut(text: &mut String, max_bytes: usize) {
    if text.len() > max_bytes {
        text.truncate(text.floor_char_boundary(max_bytes));
    }
}

/// Truncates the texts of a failure reported by a node.
pub(super) fn bounded_failure(failure: Failure) -> Failure {
    Failure::new(failure.class, failure.code, failure.message, failure.detail)
}

/// Trims the probe result of an unusual file so that it fits into one command, and drops fields
/// that format level `level` does not have.
pub fn fit_into_command(probe: &mut Probe, level: FormatLevel) {
    *probe = bounded_probe(probe.clone());
    let entries = std::mem::take(&mut probe.web.entries);
    let room = ENTRIES_MAX - probe.found.seeking.index.len() / INDEX_BYTES_PER_ENTRY;
    let step = entries.len().div_ceil(room).max(1);
    probe.web.entries = entries.into_iter().step_by(step).collect();
    probe.subtitles.truncate(LISTED_TRACKS_MAX);
    for track in &mut probe.subtitles {
        let texts = [
            Some(&mut track.codec),
            track.language.as_mut(),
            track.label.as_mut(),
        ];
        for text in texts.into_iter().flatten() {
            cut(text, WORD_MAX_BYTES);
        }
    }
    let known = codec::encode_reduced(level, probe).and_then(|bytes| codec::decode(&bytes));
    if let Ok(known) = known {
        *probe = known;
    }
}

/// Truncates the lists and texts of a probe, so that unusual files cannot create large video
/// records.
pub(super) fn bounded_probe(mut probe: Probe) -> Probe {
    let word = |text: &mut String| cut(text, WORD_MAX_BYTES);
    word(&mut probe.container);
    word(&mut probe.video.codec);
    word(&mut probe.video.chroma);
    word(&mut probe.video.field_order);
    word(&mut probe.video.colorimetry);
    probe.audio.truncate(LISTED_TRACKS_MAX);
    for AudioTrack {
        codec,
        language,
        label,
        layout,
        ..
    } in &mut probe.audio
    {
        word(codec);
        word(layout);
        if let Some(label) = label {
            word(label);
        }
        if let Some(language) = language {
            word(language);
        }
    }
    if let Some(timecode) = &mut probe.timecode {
        word(&mut timecode.text);
        word(&mut timecode.source);
    }
    let recording = &mut probe.found.recording;
    let names = [
        &mut probe.reel,
        &mut recording.at,
        &mut recording.camera,
        &mut recording.lens,
        &mut recording.place,
        &mut recording.log,
        &mut recording.scene,
        &mut recording.take,
    ];
    names.into_iter().flatten().for_each(word);
    if let Some(note) = &mut recording.note {
        cut(note, NOTE_MAX_BYTES);
    }
    if probe.found.seeking.index.len() > Seeking::INDEX_MAX_BYTES {
        // A part of an index is useless, so the source is read from its start instead.
        probe.remove_seeking();
    }
    probe.notices.truncate(NOTICES_MAX);
    probe.warnings.truncate(NOTICES_MAX);
    for notice in probe.notices.iter_mut().chain(probe.warnings.iter_mut()) {
        cut(notice, NOTICE_MAX_BYTES);
    }
    probe
}
