//! Pure: finds signs that a subtitle file doesn't fit its video or its corrections.

use std::collections::BTreeSet;

use api_types::transcript::frame_at;
use protocol::media::probe::Probe;
use protocol::subclip::Clock;
use protocol::transcript::{Correction, Cue};

/// Number of timecodes that a warning lists.
const LISTED: usize = 5;

/// The warnings for a file, as full sentences. `cues` are aligned to the video, but not corrected.
pub fn warnings(cues: &[Cue], corrections: &[Correction], probe: &Probe) -> Vec<String> {
    let all = [outside(cues, probe), misaligned(cues, corrections, probe)];
    all.into_iter().flatten().collect()
}

/// The warning for a file whose code page has to be guessed. One invalid byte in UTF-8 is enough.
pub fn encoding_warning(bytes: &[u8]) -> Option<String> {
    let is_unicode = str::from_utf8(bytes).is_ok() || bytes.contains(&0);
    let text = "The file isn't valid Unicode, so its encoding was guessed. If letters are wrong, save it as UTF-8.";
    (!is_unicode).then(|| text.to_owned())
}

/// The last subtitle often lasts a little longer than the video, so only its midpoint counts.
fn outside(cues: &[Cue], probe: &Probe) -> Option<String> {
    let duration_ms = probe.video.duration_ns / 1_000_000;
    let is_outside = |cue: &&Cue| cue.start_ms.midpoint(cue.end_ms) >= duration_ms;
    let (count, total) = (cues.iter().filter(is_outside).count(), cues.len());
    (count > 0).then(|| {
        format!(
            "The file has subtitles after the end of the video ({count} of {total}). Check that it belongs to this video, and that its times start at zero or at the video's timecode."
        )
    })
}

/// A correction is made for a cue, so one with other times is left over from an earlier file.
fn misaligned(cues: &[Cue], corrections: &[Correction], probe: &Probe) -> Option<String> {
    if corrections.is_empty() {
        return None;
    }

    let times: BTreeSet<(u64, u64)> = cues.iter().map(|it| (it.start_ms, it.end_ms)).collect();
    let is_misaligned = |it: &&Correction| !times.contains(&(it.start_ms, it.end_ms));
    let found: Vec<&Correction> = corrections.iter().filter(is_misaligned).collect();
    if found.is_empty() {
        return None;
    }
    let timecode = |ms: u64| match Clock::of(probe) {
        Some(clock) => clock.at(frame_at(clock.rate(), ms)).to_string(),
        None => protocol::time::clock(ms),
    };
    let listed = found.iter().take(LISTED).map(|it| timecode(it.start_ms));
    let mut list = listed.collect::<Vec<String>>().join(", ");
    if found.len() > LISTED {
        list = format!("{list} and {} more", found.len() - LISTED);
    }
    Some(format!(
        "Corrections of an earlier file don't line up with this file's subtitles, and can hide its text at {list}. Revert them to see the file's text."
    ))
}
