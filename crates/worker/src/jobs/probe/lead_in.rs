//! Finds the undecodable start of a video that begins in the middle of a GOP.

use container::mp4::lead_in;
use container::mp4::movie::Movie;
use container::mp4::samples::{MAX_FRAMES, Presentation, Sample};
use protocol::media::FrameRate;
use protocol::media::lead_in::LeadIn;
use protocol::media::probe::SourceTimecode;
use protocol::media::timecode::Timecode;

use super::scan::Stream;
use crate::source::original::Original;

/// Maximum size of the headers before the first slice of a frame.
const HEAD_MAX_BYTES: u32 = 1 << 20;

/// The lead-in of a video, and its length.
#[derive(Debug, Clone, Default)]
pub(super) struct Skipped {
    pub(super) lead_in: LeadIn,
    pub(super) frames: u64,
}

impl Skipped {
    /// The lead-in of a stream that a demuxer has read.
    pub(super) fn of_stream(stream: &Stream, rate: FrameRate) -> Self {
        let start_ns = stream.start.first_frame_ns(rate);
        let late_ns = start_ns.zip(stream.start.demuxed_ns);
        let late_ns = late_ns.and_then(|(start, demuxed)| u64::try_from(start - demuxed).ok());
        let frames = late_ns.map_or(0, |ns| rate.ns_to_frame(ns));
        let first_gop = &stream.start.first_gop;
        Self {
            lead_in: LeadIn {
                before_keyframe: first_gop.before_keyframe,
                leading: first_gop.leading.clone(),
                start_ns: start_ns.filter(|_| frames > 0),
                media_time: None,
                cut_off: stream.cut_off,
                cut_off_bytes: None,
            },
            frames,
        }
    }

    /// Hides the lead-in of the video track of `movie`, which is the index of `file`.
    pub(super) fn of_movie<'a>(movie: Movie<'a>, file: &Original) -> (Movie<'a>, Self) {
        let read = |sample: &Sample| {
            file.bytes_at(sample.offset, sample.size.min(HEAD_MAX_BYTES))
                .ok()
        };
        let displayed = |movie: &Movie<'_>| {
            let shown = Presentation::of(movie.video()?, movie.timescale).ok()?;
            Some(shown.starts.len() as u64)
        };
        // A track with several sample entries is read by qtdemux, which applies its own edits.
        let video = movie.video().filter(|video| {
            !movie.fragmented && video.entries() == 1 && video.samples.count() <= MAX_FRAMES
        });
        let Some(start) = video.and_then(|video| lead_in::start(video, read)) else {
            return (movie, Self::default());
        };
        let trimmed = lead_in::hidden(movie.clone(), Some(start));
        match displayed(&movie).zip(displayed(&trimmed)) {
            Some((all, rest)) if rest < all => {
                let lead_in = LeadIn {
                    media_time: Some(start),
                    ..LeadIn::default()
                };
                let frames = all - rest;
                (trimmed, Self { lead_in, frames })
            }
            _ => (movie, Self::default()),
        }
    }

    /// The timecode of frame 0, given that of the first stored frame.
    pub(super) fn timecode(&self, stored: SourceTimecode, rate: FrameRate) -> SourceTimecode {
        match Timecode::parse(&stored.text, rate) {
            Ok(start) if self.frames > 0 => SourceTimecode {
                text: start.plus(self.frames).to_string(),
                ..stored
            },
            _ => stored,
        }
    }

    /// The warning for the user, if frames were skipped.
    pub(super) fn warning(&self) -> Option<String> {
        let frames = match self.frames {
            0 => return None,
            1 => "1 frame that can't be decoded was".to_owned(),
            count => format!("{count} frames that can't be decoded were"),
        };
        Some(format!(
            "The file starts between keyframes. At its start, {frames} skipped, along with the audio for that time."
        ))
    }
}
