//! Verifies a written file by reading its index back, and by its probe result.

use std::fmt::{Debug, Display};

use container::mp4::movie::{Kind, Movie};
use container::mp4::samples::Presentation;
use protocol::failure::{Failure, FailureClass, FailureCode};
use protocol::file::{CopyMode, Output as FileKind};
use protocol::media::binary::read_array;
use protocol::media::manifest::Manifest;
use protocol::media::probe::{Alpha, Probe};
use protocol::subclip::{Clock, Method};
use protocol::worker::FileTask;

use super::seam::SeamCheck;
use crate::base::pipeline::internal;
use crate::encode::file::FileEncoder;
use crate::source::read_index;
use crate::write::output::Output;

/// Checks that the file of `manifest` has the frames of `task`, the right timecode and every audio
/// track, and that no sample is beyond its end.
pub(crate) fn check_index(
    task: &FileTask,
    output: &Output,
    manifest: &Manifest,
    audio_tracks: usize,
    seam: Option<&SeamCheck>,
) -> Result<(), Failure> {
    let object = manifest.subclip.as_ref();
    let object = object.ok_or_else(|| internal("a manifest has no file"))?;
    // With a layout, the stored bytes still start with the index and the timecode.
    let mut file = output.open(object)?;
    let moov = read_index(&output.path(object)).map_err(mismatch)?;
    let moov = moov.ok_or_else(|| mismatch("it has no index"))?;
    let movie = Movie::parse(&moov).map_err(mismatch)?;
    let video = movie
        .video()
        .ok_or_else(|| mismatch("it has no video track"))?;

    // Frames that are copied at a variable rate keep their timestamps, so their number differs.
    let (frames, source) = (task.spec.frames, &task.probe.video);
    let shown = Presentation::of(video, movie.timescale).map_err(mismatch)?;
    if !(source.variable_frame_rate && manifest.method == Some(Method::Copy)) {
        let expected = frames.len() + task.slate_frames();
        equal("number of frames", &(shown.starts.len() as u64), &expected)?;
    }
    equal("first tick", &shown.starts.first(), &Some(&0))?;

    // A trimmed source hides frames before its first frame or after its last one.
    let is_at_edge = frames.start == 0 || frames.end == source.frames;
    if task.spec.output == FileKind::Copy(CopyMode::Gops) && shown.hidden > 0 && !is_at_edge {
        return Err(mismatch("its edit list hides frames"));
    }

    let found = movie.of_kind(Kind::Audio).count();
    equal("number of audio tracks", &found, &audio_tracks)?;
    let layout = manifest.layout.as_ref();
    if layout.is_some_and(|layout| !layout.fits(object.size_bytes, u64::MAX)) {
        return Err(mismatch("its parts don't add up to its size"));
    }
    if movie.data_end() > layout.map_or(object.size_bytes, |layout| layout.size_bytes) {
        return Err(mismatch("its index points past the end of the file"));
    }

    if let Some(start) = task.start_timecode() {
        let track = movie.timecode_of(video);
        let entry = track.and_then(|track| Some((track.timecode?, track.samples.first_offset()?)));
        let (entry, offset) = entry.ok_or_else(|| mismatch("it has no timecode"))?;
        let frame = u32::from_be_bytes(read_array(&mut file, offset).map_err(mismatch)?);
        if frame != start.frame() || entry.drop_frame != start.counting().is_drop_frame() {
            return Err(mismatch(format!("its timecode is not {start}")));
        }
    }
    seam.map_or(Ok(()), |seam| seam.check(video, &file))
}

/// Checks that `facts`, the probe result of a preset's file, have what an NLE needs to relink it.
pub(crate) fn check_facts(
    task: &FileTask,
    encoder: &FileEncoder<'_>,
    channels: &[u16],
    facts: &Probe,
) -> Result<(), Failure> {
    let (found, source) = (&facts.video, &task.probe.video);
    let frames = task.spec.frames.len() + task.slate_frames();
    equal("number of frames", &found.frames, &frames)?;
    equal(
        "frame size",
        &found.coded.to_string(),
        &encoder.size.to_string(),
    )?;

    let is_review = encoder.codec.is_review();
    let field_order = if is_review {
        "progressive"
    } else {
        &source.field_order
    };
    equal("field order", found.field_order.as_str(), field_order)?;
    if encoder.keeps_alpha() && found.alpha == Alpha::None {
        return Err(mismatch("it has no alpha channel"));
    }
    if found.frame_rate != source.frame_rate || found.variable_frame_rate {
        return Err(mismatch(format!(
            "its frame rate is not {} fps",
            source.frame_rate
        )));
    }

    let found: Vec<u16> = facts.audio.iter().map(|track| track.channels).collect();
    equal("list of audio channels", &found[..], channels)?;
    if let Some(start) = task.start_timecode() {
        let found = Clock::of(facts).map(|clock| clock.start().to_string());
        equal("timecode", &found.unwrap_or_default(), &start.to_string())?;
    }
    equal("reel", &facts.reel, &task.probe.reel)
}

pub(crate) fn mismatch(what: impl Display) -> Failure {
    Failure::new(
        FailureClass::Verification,
        FailureCode::SubclipMismatch,
        format!("The rendered file does not match its source: {what}."),
        "",
    )
}

pub(crate) fn equal<T: PartialEq + Debug + ?Sized>(
    what: &str,
    found: &T,
    expected: &T,
) -> Result<(), Failure> {
    if found == expected {
        return Ok(());
    }
    Err(mismatch(format!(
        "its {what} is {found:?} instead of {expected:?}"
    )))
}
