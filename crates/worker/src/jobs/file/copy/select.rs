//! Selects the samples that a copy needs for its frames.

use std::io;

use container::first_gop::{FrameType, has_frame_types};
use container::mp4::cut::{Cut, Error, TrackCut};
use container::mp4::excerpt::{Bounds, Excerpt};
use container::mp4::lead_in;
use container::mp4::movie::{Movie, Track};
use container::mp4::random_access::FrameIndex;
use container::mp4::samples::Sample;
use protocol::failure::Failure;
use protocol::media::FrameRange;
use protocol::media::probe::Probe;

use super::{HEAD_MAX_BYTES, check, smart};
use crate::source::original::Original;
use crate::source::sample_reader::{starts_ns_of, unreadable};
use crate::write::file::cannot_cut;

/// Cuts `frames` out of `movie`, which shows `count` frames of `file`, and checks the cut. Also returns
/// the frames that it shows. At a variable rate, frames keep their timestamps.
pub(super) fn cut<'a>(
    probe: &Probe,
    movie: &'a Movie<'a>,
    count: u64,
    frames: FrameRange,
    bounds: Bounds,
    file: &Original,
) -> Result<(Cut<'a>, FrameRange), Failure> {
    let (codec, rate) = (&probe.video.codec, probe.video.frame_rate);
    let (cut, shown) = match (probe.video.variable_frame_rate, bounds) {
        (false, Bounds::Hidden) => (Cut::of(movie, count, frames).map_err(cannot_cut)?, frames),
        (false, _) => within(bounds, movie, count, frames, codec, file)?,
        (true, Bounds::WholeGops) => variable_gops(probe, movie, count, frames, file)?,
        (true, _) => {
            let cut = Cut::conformed(movie, count, rate, frames).map_err(cannot_cut)?;
            if bounds == Bounds::CleanStart && !smart::starts_with_idr(&cut, file)? {
                return Err(cannot_cut(Error::NotAtKeyframe));
            }
            (cut, frames)
        }
    };

    check::run(&cut, codec, file)?;
    Ok((cut, shown))
}

fn within<'a>(
    bounds: Bounds,
    movie: &'a Movie<'a>,
    count: u64,
    frames: FrameRange,
    codec: &str,
    file: &Original,
) -> Result<(Cut<'a>, FrameRange), Failure> {
    let track = video_of(movie)?;
    let index = FrameIndex::of(track, movie.timescale).map_err(damaged)?;
    let excerpt = excerpt(&index, codec, frames, bounds, &mut frame_types(track, file))?;

    let mut cut = Cut::of(movie, count, excerpt.frames).map_err(cannot_cut)?;
    let video = TrackCut::of_frames(track, &excerpt.samples, excerpt.start, cut.duration);
    cut.tracks[cut.main_video] = video.map_err(cannot_cut)?;
    Ok((cut, excerpt.frames))
}

/// Classifies the samples of `track` by their headers in `file`.
pub(super) fn frame_types(
    track: &Track<'_>,
    file: &Original,
) -> impl FnMut(&Sample) -> io::Result<FrameType> {
    |sample| {
        let head = file.bytes_at(sample.offset, sample.size.min(HEAD_MAX_BYTES))?;
        Ok(lead_in::frame_type(track, &head))
    }
}

/// The whole GOPs of a variable-rate video that are visible during `frames` at the constant rate.
fn variable_gops<'a>(
    probe: &Probe,
    movie: &'a Movie<'a>,
    count: u64,
    frames: FrameRange,
    file: &Original,
) -> Result<(Cut<'a>, FrameRange), Failure> {
    // The frame at the constant rate at which each source frame starts.
    let video = &probe.video;
    let starts_ns = starts_ns_of(video_of(movie)?, movie.timescale).map_err(damaged)?;
    let starts = starts_ns.iter().map(|ns| video.frame_rate.ns_to_frame(*ns));
    let starts: Vec<u64> = starts.collect();

    let after_first = starts.partition_point(|it| *it <= frames.start);
    let visible = FrameRange {
        start: after_first.saturating_sub(1) as u64,
        end: starts.partition_point(|it| *it < frames.end) as u64,
    };
    let (cut, copied) = within(Bounds::WholeGops, movie, count, visible, &video.codec, file)?;

    let [start, end] = [copied.start, copied.end].map(|frame| {
        let start = usize::try_from(frame).ok().and_then(|it| starts.get(it));
        start.map_or(video.frames, |start| video.frames.min(*start))
    });
    Ok((cut, FrameRange { start, end }))
}

/// Calls [`Excerpt::of`] with a `frame_type` that reads the source, and corrects the keyframe flags.
pub(super) fn excerpt(
    index: &FrameIndex,
    codec: &str,
    frames: FrameRange,
    bounds: Bounds,
    frame_type: &mut dyn FnMut(&Sample) -> io::Result<FrameType>,
) -> Result<Excerpt, Failure> {
    // A failed read can be retried, unlike a file that can't be cut.
    let mut failure = None;
    let mut attempt = |closed: FrameType| {
        let mut classify = |sample: &Sample| match frame_type(sample) {
            Ok(FrameType::Closed) => Ok(closed),
            Ok(other) => Ok(other),
            Err(error) => {
                failure = Some(unreadable(&error));
                Err(Error::NoStart)
            }
        };
        Excerpt::of(index, frames, bounds, &mut classify)
    };

    let excerpt = match attempt(FrameType::Closed) {
        // The leading frames of a closed GOP can be left out too. Only in H.264 can later frames
        // refer to them.
        Err(Error::NotAtKeyframe) if codec != "h264" => attempt(FrameType::Open),
        excerpt => excerpt,
    };
    let mut excerpt = excerpt.map_err(|error| failure.unwrap_or_else(|| cannot_cut(error)))?;

    // Players start decoding at any sync sample of the copy. A source's index can also flag frames at
    // which that fails, such as the recovery points of periodic intra refresh.
    let flagged = excerpt.samples.iter_mut().filter(|sample| sample.sync);
    for sample in flagged.filter(|_| has_frame_types(codec)) {
        let found = frame_type(sample).map_err(|error| unreadable(&error))?;
        sample.sync = matches!(found, FrameType::Closed | FrameType::Open);
    }
    Ok(excerpt)
}

pub(super) fn video_of<'a>(movie: &'a Movie<'a>) -> Result<&'a Track<'a>, Failure> {
    movie
        .video()
        .ok_or_else(|| damaged("there is no video track"))
}

pub(super) fn damaged(detail: impl std::fmt::Display) -> Failure {
    cannot_cut(Error::Damaged(detail.to_string()))
}
