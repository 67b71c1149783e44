//! Pure: hides the undecodable frames at the start of an MP4 or MOV track with an edit.

use super::demux_patch::usual_code;
use super::movie::{Edit, Movie, Track};
use super::samples::Sample;
use crate::first_gop::FrameType;
use crate::nal;

/// Number of samples after a keyframe that can be its leading frames. H.264 reorders at most 16.
const REORDERED_MAX: usize = 64;

/// The time of the first decodable frame of `video` in its ticks, if there are earlier frames.
/// `read` returns the data of a sample.
pub fn start(video: &Track<'_>, read: impl FnOnce(&Sample) -> Option<Vec<u8>>) -> Option<u64> {
    let position = video.samples.iter().position(|sample| sample.sync)?;
    let gop = || video.samples.iter().skip(position);
    let keyframe = gop().next()?;
    let earliest = gop().take(REORDERED_MAX).map(|sample| sample.time).min()?;
    let start = match read(&keyframe).map(|data| frame_type(video, &data)) {
        Some(FrameType::Open) if earliest < keyframe.time => keyframe.time,
        Some(FrameType::Recovering(frames)) => {
            let complete = gop().skip(frames as usize).take(REORDERED_MAX);
            complete.map(|sample| sample.time).min()?
        }
        _ if position > 0 => earliest,
        _ => return None,
    };
    u64::try_from(start).ok()
}

/// The type of a sample of `video` by its headers; a keyframe if they don't say.
pub fn frame_type(video: &Track<'_>, sample: &[u8]) -> FrameType {
    let length_bytes = |codec, record| nal::length_bytes(codec, video.box_of_entry(record)?);
    let length_bytes = length_bytes("h264", *b"avcC").or_else(|| length_bytes("hevc", *b"hvcC"));
    FrameType::of(codec(video), sample, length_bytes, true)
}

/// The name of the codec of `video`; empty unless [`FrameType::of`] reads its headers.
pub fn codec(video: &Track<'_>) -> &'static str {
    let entry = video.entry_boxes().next();
    match &entry.map_or(video.codec, |boxes| usual_code(video.codec, boxes)) {
        b"avc1" | b"avc3" | b"dva1" | b"dvav" | [b'a', b'i', b'1' | b'5', _] => "h264",
        b"hvc1" | b"hev1" | b"dvh1" | b"dvhe" => "hevc",
        b"av01" => "av1",
        b"vp08" => "vp8",
        b"vp09" => "vp9",
        b"mp4v" => "mpeg4",
        b"mpeg" => "mpeg1",
        b"m2v1" | b"mp2v" | [b'h', b'd', b'v', _] | [b'x', b'd', _, _] => "mpeg2",
        _ => "",
    }
}

/// Changes the edit list of the video track so that it starts at `media_time`, if that is given.
/// An empty edit replaces the hidden part, so the other tracks stay in sync.
#[must_use]
pub fn hidden(mut movie: Movie<'_>, media_time: Option<u64>) -> Movie<'_> {
    let (id, timescale) = (movie.video().map(|video| video.id), movie.timescale);
    let video = movie.tracks.iter_mut().find(|track| Some(track.id) == id);
    if let Some((video, start)) = video.zip(media_time) {
        start_at(video, start, timescale);
    }
    movie
}

fn start_at(video: &mut Track<'_>, start: u64, movie_timescale: u32) -> Option<()> {
    if video.edits.is_empty() {
        video.edits.push(Edit {
            duration: 0,
            media_time: Some(0),
            normal_speed: true,
        });
    }
    let position = video.edits.iter().position(|it| it.media_time.is_some())?;
    let edit = video.edits[position];
    let ticks = u128::from(start.checked_sub(edit.media_time?)?) * u128::from(movie_timescale);
    let duration = u64::try_from(ticks.checked_div(video.timescale.into())?).ok()?;
    let shortened = Edit {
        duration: match edit.duration {
            0 => 0,
            whole => whole.checked_sub(duration).filter(|rest| *rest > 0)?,
        },
        media_time: Some(start),
        ..edit
    };
    video.edits[position] = shortened;
    let empty = Edit {
        duration,
        media_time: None,
        normal_speed: true,
    };
    video.edits.insert(position, empty);
    Some(())
}
