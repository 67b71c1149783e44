//! Reads the index (`moov` box) of an MP4 or MOV file for a render.

use std::io;

use container::Error;
use container::mp4::demux_patch::{self, Patch};
use container::mp4::layout::Layout;
use container::mp4::lead_in;
use container::mp4::moov::Moov;
use container::mp4::movie::{Movie, Track};
use container::mp4::random_access::FrameIndex;
use container::mp4::samples::Presentation;
use protocol::failure::Failure;

use super::original::Original;
use crate::base::parser_log::{IGNORED, OrFallBack as _, VIDEO_FROM_START};
use crate::base::pipeline::internal;

/// The index of an MP4 or MOV file that locates all of its samples.
#[derive(Debug)]
pub(crate) struct Index {
    pub(super) moov: Moov,
    /// The time of frame 0 in ticks, if the video track has a lead-in.
    pub(super) media_time: Option<u64>,
}

impl Index {
    /// Reads the index of the file at `path`; `None` if it is missing or too large, or if the file
    /// is fragmented.
    pub(crate) fn read(path: &str) -> io::Result<Option<Self>> {
        let moov = read_moov(path, |layout| layout.fragments == 0)?;
        Ok(moov.map(|moov| Self {
            moov,
            media_time: None,
        }))
    }

    pub(crate) fn movie(&self) -> Result<Movie<'_>, Error> {
        Movie::parse(&self.moov.bytes).map(|movie| lead_in::hidden(movie, self.media_time))
    }

    /// The patches that make qtdemux output all samples of the `track_ids` tracks. A compressed index
    /// cannot be patched, so qtdemux decompresses it and applies its edit lists itself.
    pub(super) fn patches(&self, track_ids: Option<&[u32]>) -> Vec<Patch> {
        let offset = self.moov.offset;
        offset.map_or_else(Vec::new, |offset| {
            demux_patch::patches(&self.moov.bytes, offset, track_ids)
        })
    }
}

/// Content of the `moov` box; `None` if it is missing or too large.
pub(crate) fn read_index(path: &str) -> io::Result<Option<Vec<u8>>> {
    Ok(read_moov(path, |_| true)?.map(|moov| moov.bytes))
}

/// Like [`read_index`], if `accepts` the layout of the file.
pub(super) fn read_moov(path: &str, accepts: fn(&Layout) -> bool) -> io::Result<Option<Moov>> {
    let mut file = Original::open(path)?;
    let size_bytes = file.size_bytes();
    let layout = Layout::scan(&mut file, size_bytes)?;

    match &layout.moov {
        Some(range) if accepts(&layout) => {
            Moov::read(&mut file, range).or_fall_back_if_readable(IGNORED)
        }
        _ => Ok(None),
    }
}

/// Locates the frames of `video`; `None` if only the demuxer can play its edit list.
///
/// # Errors
/// The track has too many frames.
pub(crate) fn frame_index(
    video: &Track<'_>,
    movie_timescale: u32,
) -> Result<Option<FrameIndex>, Error> {
    match FrameIndex::of(video, movie_timescale) {
        Err(error @ Error::TooLarge(_)) => Err(error),
        result => Ok(result.or_fall_back(VIDEO_FROM_START)),
    }
}

/// Time of the first displayed frame of `movie` in nanoseconds.
pub(super) fn video_start(movie: &Movie<'_>) -> Result<i64, Failure> {
    let video = video_track(movie)?;
    let shown = Presentation::of(video, movie.timescale).map_err(invalid_index)?;
    let ticks = i128::from(shown.starts.first().copied().unwrap_or(0));
    let ns = ticks * 1_000_000_000 / i128::from(video.timescale);
    Ok(i64::try_from(ns).unwrap_or(0))
}

pub(super) fn video_track<'m, 'a>(movie: &'m Movie<'a>) -> Result<&'m Track<'a>, Failure> {
    movie
        .video()
        .ok_or_else(|| internal("the file has no video track"))
}

/// The probe has accepted the index, so an error in it is a bug.
#[expect(clippy::needless_pass_by_value, reason = "it is passed to `map_err`")]
pub(super) fn invalid_index(error: Error) -> Failure {
    internal(&error.to_string())
}
