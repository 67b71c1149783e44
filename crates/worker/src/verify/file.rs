//! Verifies the file of a subclip or a pull by reading its index back.

use container::mp4::movie::{Kind, Movie};
use container::mp4::samples::Presentation;
use protocol::failure::{Failure, FailureClass, FailureCode};
use protocol::media::binary::read_array;
use protocol::media::manifest::Manifest;
use protocol::worker::{SubclipOutput, SubclipTask};

use super::seam_check::SeamCheck;
use super::{read_moov, start_timecode};
use crate::base::pipeline::internal;
use crate::write::output::Output;

/// Checks that the written file has the requested number of frames, the right timecode and every
/// audio track, and that no sample is beyond its end.
pub(super) fn run(
    task: &SubclipTask,
    output: &Output,
    manifest: &Manifest,
    audio_tracks: usize,
    seam_check: Option<&SeamCheck>,
) -> Result<(), Failure> {
    let subclip = manifest.subclip.as_ref();
    let subclip = subclip.ok_or_else(|| internal("a subclip has no file"))?;
    // With a layout, the stored bytes still start with the index and the timecode.
    let mut file = output.open(subclip)?;
    let moov = read_moov(&mut file).map_err(|what| mismatch(&what))?;
    let movie = Movie::parse(&moov).map_err(|error| mismatch(&error.to_string()))?;
    let video = movie.video();
    let video = video.ok_or_else(|| mismatch("it has no video track"))?;
    let shown = Presentation::of(video, movie.timescale);
    let shown = shown.map_err(|error| mismatch(&error.to_string()))?;
    let (found, expected) = (shown.starts.len() as u64, task.frames.len());
    // At a variable rate, accept any non-zero frame count. The frames are copied with their own
    // timestamps, so their number differs from that at the constant rate.
    let fits = task.probe.video.variable_frame_rate && found > 0;
    if found != expected && !fits {
        return Err(mismatch(&format!(
            "it has {found} frames instead of {expected}"
        )));
    }
    // A trimmed source hides frames before its first frame or after its last one.
    let is_at_edge = task.frames.start == 0 || task.frames.end == task.probe.video.frames;
    if task.output == SubclipOutput::Pull && shown.hidden > 0 && !is_at_edge {
        return Err(mismatch("its edit list hides frames"));
    }
    let begins = shown.starts.first().copied().unwrap_or(0);
    if begins != 0 {
        return Err(mismatch(&format!(
            "its first frame starts at tick {begins} instead of 0"
        )));
    }
    let (found, expected) = (movie.of_kind(Kind::Audio).count(), audio_tracks);
    if found != expected {
        return Err(mismatch(&format!(
            "it has {found} audio tracks instead of {expected}"
        )));
    }
    let layout = manifest.layout.as_ref();
    if layout.is_some_and(|layout| !layout.fits(subclip.size_bytes, u64::MAX)) {
        return Err(mismatch("its parts don't add up to its size"));
    }
    if movie.data_end() > layout.map_or(subclip.size_bytes, |layout| layout.size_bytes) {
        return Err(mismatch("its index points past the end of the file"));
    }
    if let Some(start) = start_timecode(task) {
        let track = movie.timecode_of(video);
        let entry = track.and_then(|track| Some((track.timecode?, track.samples.first_offset()?)));
        let (entry, offset) = entry.ok_or_else(|| mismatch("it has no timecode"))?;
        let sample = read_array(&mut file, offset).map_err(|error| mismatch(&error.to_string()))?;
        let frame = u32::from_be_bytes(sample);
        if frame != start.frame() || entry.drop_frame != start.counting().is_drop_frame() {
            return Err(mismatch(&format!("its timecode is not {start}")));
        }
    }
    match seam_check {
        Some(seam_check) => seam_check.check(video, &file),
        None => Ok(()),
    }
}

pub(super) fn mismatch(what: &str) -> Failure {
    Failure::new(
        FailureClass::Verification,
        FailureCode::SubclipMismatch,
        format!("The subclip does not match its source: {what}."),
        "",
    )
}
