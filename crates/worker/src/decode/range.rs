//! Decodes a range of a video's frames, at its constant frame rate.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use container::frame_header::INTRA_CODECS;
use gst::prelude::*;
use protocol::failure::{Failure, FailureClass, FailureCode};
use protocol::media::FrameRange;
use protocol::media::manifest::SeamFrame;
use protocol::media::probe::Probe;

use super::{deinterlace, uncoded_frames};
use crate::base::cpu_wait::Timeout;
use crate::base::pipeline::{Pipeline, Running, internal, on_buffer};
use crate::decode::constant_rate::{self, FrameSchedule};
use crate::decode::decoder_check::{DecoderCheck, OVERLAP};
use crate::decode::frame_range::{self, FrameNumbering, Timing};
use crate::decode::shared_frames::FrameReceiver;
use crate::source::codec::{VideoCodec, is_progressive};
use crate::source::{Input, Supplier, demuxed_video};

/// Time limit for the frames past the end of a piece, once its own are encoded.
const OVERLAP_TIMEOUT: Duration = Duration::from_secs(2);

/// A pipeline that gets each frame of a range once, and checks that none is lost.
pub(crate) struct Decoding {
    pub(crate) running: Running,
    /// The pad after the gate. It gets each frame of the range once, timed from frame 0.
    pub(crate) output: gst::Pad,
    /// The number of frames that have reached the gate, including those before the range.
    decoded: Arc<AtomicU64>,
    variable: bool,
    stored: FrameRange,
    map: Option<Vec<u32>>,
    schedule: Option<FrameSchedule>,
    check: Option<DecoderCheck>,
}

/// The result of a [`Decoding`].
#[derive(Debug)]
pub(crate) struct Decoded {
    /// For a variable frame rate, the stored frame that each frame shows.
    pub(crate) frame_map: Option<Vec<u32>>,
    pub(crate) seams: Vec<SeamFrame>,
}

/// How the frames of a range are found.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Access {
    /// By decoding from the start.
    Sequential,
    /// Like [`Self::Sequential`], for a whole video. Each stored frame passes once, at its own time,
    /// and the caller repeats frames.
    Stored,
    Index,
    /// By the index, for a piece whose seams are compared with its neighbours'.
    Piece,
}

impl Access {
    /// The fastest access to a range of the video of `probe`.
    pub(crate) const fn of(probe: &Probe) -> Self {
        if probe.video.random_access {
            Self::Index
        } else {
            Self::Sequential
        }
    }
}

impl Decoding {
    /// Builds `pipeline` for `frames` of `source`.
    pub(crate) fn open(
        source: Input<'_>,
        pipeline: &Pipeline,
        frames: FrameRange,
        access: Access,
    ) -> Result<Self, Failure> {
        Self::open_with(source, pipeline, frames, access, None)
    }

    /// Like [`Self::open`]. With `shared`, another pipeline decodes and checks the same frames.
    pub(crate) fn open_with(
        source: Input<'_>,
        pipeline: &Pipeline,
        frames: FrameRange,
        access: Access,
        shared: Option<FrameReceiver>,
    ) -> Result<Self, Failure> {
        let video = &source.probe.video;
        let variable = video.variable_frame_rate;
        let stored = stored_frames(source.probe, frames);
        let by_index = matches!(access, Access::Index | Access::Piece);
        let (decoded, numbering, map) = source_frames(source, frames, by_index)?;
        let piece = decoded.filter(|_| access == Access::Piece && has_references(source.probe));
        let overlapping = piece.map(|piece| FrameRange {
            start: piece.start,
            end: (piece.end + OVERLAP).min(source.probe.source_frames()),
        });
        let (running, check) = match shared {
            Some(shared) => (shared.open(pipeline)?, None),
            None => open_source(source, pipeline, overlapping.or(decoded), true)?,
        };
        if let Some((check, piece)) = check.as_ref().zip(piece) {
            check.record_seams(piece.end);
        }
        if variable {
            deinterlace::restore_times(&running);
        }

        let gate = running.pad(Pipeline::GATE, "src")?;
        frame_range::install(
            &gate,
            Timing {
                rate: video.frame_rate,
                variable,
                frames: match access {
                    Access::Stored => FrameRange {
                        start: 0,
                        end: source.probe.source_frames(),
                    },
                    _ if variable => ALL_FRAMES,
                    _ => stored,
                },
                numbering,
            },
        );
        let schedule = (access != Access::Stored && (variable || stored != frames))
            .then(|| constant_rate::install(&gate, video.frame_rate, frames));

        let decoded = Arc::new(AtomicU64::new(0));
        let counter = Arc::clone(&decoded);
        on_buffer(&running.pad(Pipeline::GATE, "sink")?, move |_, _| {
            counter.fetch_add(1, Ordering::Relaxed);
        });

        Ok(Self {
            running,
            output: gate
                .peer()
                .ok_or_else(|| internal("the gate is not linked"))?,
            decoded,
            variable,
            stored,
            map,
            schedule,
            check,
        })
    }

    /// Plays until all sinks have ended. `tick` is called several times a second with the number of
    /// decoded frames, and its failure stops the run.
    pub(crate) fn run(
        &self,
        mut tick: impl FnMut(u64) -> Result<(), Failure>,
    ) -> Result<(), Failure> {
        let mut ticked = Ok(());
        let played = self.running.run(|| {
            if ticked.is_ok() {
                ticked = tick(self.decoded.load(Ordering::Relaxed));
            }
            ticked.is_ok()
        });
        played.and(ticked)
    }

    /// Stops the pipeline after [`Self::run`], and checks that no frame was lost.
    pub(crate) fn finish(self) -> Result<Decoded, Failure> {
        // The gate can end the sinks while the decoder still works on the overlap.
        let mut timeout = Timeout::after(OVERLAP_TIMEOUT);
        while self.check.as_ref().is_some_and(DecoderCheck::awaits_seam) && !timeout.has_expired() {
            std::thread::sleep(Duration::from_millis(2));
        }
        let seams = self.check.iter().flat_map(DecoderCheck::seams).collect();
        drop(self.running);

        self.check.iter().try_for_each(DecoderCheck::finish)?;
        let shown = self.schedule.as_ref().map(FrameSchedule::map);
        if let Some(shown) = shown.as_ref().filter(|_| !self.variable) {
            check_hold(shown, self.stored)?;
        }

        let frame_map = self.map.or(shown).filter(|_| self.variable);
        Ok(Decoded { frame_map, seams })
    }
}

/// Builds `pipeline` with the stored `frames` of `source` as its input, or with all. It can seek, so
/// the frames of a demuxer are not checked.
pub(crate) fn open(
    source: Input<'_>,
    pipeline: &Pipeline,
    frames: Option<FrameRange>,
) -> Result<Running, Failure> {
    open_source(source, pipeline, frames, false).map(|(running, _)| running)
}

fn open_source(
    source: Input<'_>,
    pipeline: &Pipeline,
    frames: Option<FrameRange>,
    checks_demuxer: bool,
) -> Result<(Running, Option<DecoderCheck>), Failure> {
    let (running, supplier) = source.open_video(pipeline, frames)?;

    // Probes run in the order in which they are added.
    let check = match supplier {
        Supplier::Samples(list) => {
            let check = DecoderCheck::install(&running, list)?;
            uncoded_frames::repeat_mpeg4(&running, source.probe)?;
            uncoded_frames::repeat_qtrle(&running, source.probe)?;
            Some(check)
        }
        Supplier::Demuxer => {
            uncoded_frames::repeat_qtrle(&running, source.probe)?;
            let install = || {
                DecoderCheck::install(&running, demuxed_video::frame_list(&running, source.probe)?)
            };
            checks_demuxer.then(install).transpose()?
        }
        Supplier::Frames => None,
    };
    Ok((running, check))
}

/// Whether frames of the source can depend on others.
pub(crate) fn has_references(probe: &Probe) -> bool {
    let codec = probe.video.codec.as_str();
    let is_intra = matches!(codec, "cineform" | "huffyuv" | "mjpeg" | "png" | "raw");
    let has_decoder = VideoCodec::named(codec).is_some_and(|codec| !codec.decoder.is_empty());
    has_decoder && !is_intra && !INTRA_CODECS.contains(&codec)
}

/// The frames of a constant-rate source that `frames` show. Held frames show the last one.
fn stored_frames(probe: &Probe, frames: FrameRange) -> FrameRange {
    if probe.video.held_frames == 0 {
        return frames;
    }
    let own = probe.frames_before_hold();
    FrameRange {
        start: frames.start.min(own.saturating_sub(1)),
        end: frames.end.min(own),
    }
}

/// Checks that the held frame is the last of `stored`, so that holding doesn't hide lost frames.
/// `shown` has the position among the decoded frames for each output frame.
fn check_hold(shown: &[u32], stored: FrameRange) -> Result<(), Failure> {
    let (found, expected) = (
        shown.last().map_or(0, |last| u64::from(*last) + 1),
        stored.len(),
    );
    if found == expected {
        return Ok(());
    }
    Err(Failure::new(
        FailureClass::Verification,
        FailureCode::ResultMismatch,
        format!(
            "The rendered output failed verification: {found} of {expected} frames were decoded."
        ),
        "",
    ))
}

/// The source frames to decode for a task, or `None` for all; how the gate numbers them; and the
/// source frame that each output frame shows, if an index gives that.
type SourceFrames = (Option<FrameRange>, FrameNumbering, Option<Vec<u32>>);

fn source_frames(
    source: Input<'_>,
    frames: FrameRange,
    by_index: bool,
) -> Result<SourceFrames, Failure> {
    /// Frames on either side that the deinterlacer needs to give the same result as in one pass.
    const NEIGHBOURS: u64 = 2;
    let probe = source.probe;
    let video = &probe.video;
    let FrameRange { start, end } = frames;
    if !by_index {
        return Ok((None, FrameNumbering::Arrival, None));
    }
    if video.variable_frame_rate {
        let (starts, rate) = (source.starts(frames)?, video.frame_rate);
        let shown = |frame| u32::try_from(starts.source(rate, frame)).unwrap_or(u32::MAX);
        let map = (start..end).map(shown).collect();
        let frames = starts.sources(rate, frames);
        return Ok((Some(frames), FrameNumbering::Time, Some(map)));
    }
    let stored = stored_frames(probe, frames);
    if is_progressive(video) {
        return Ok((Some(stored), FrameNumbering::Time, None));
    }
    // Count the frames, because the deinterlacer changes the first and last timestamp.
    let first = stored.start.saturating_sub(NEIGHBOURS);
    let frames = FrameRange {
        start: first,
        end: end
            .saturating_add(NEIGHBOURS)
            .min(probe.frames_before_hold()),
    };
    Ok((Some(frames), FrameNumbering::ArrivalFrom(first), None))
}

/// The gate passes all frames of a variable-rate source; [`constant_rate`] then selects the range.
const ALL_FRAMES: FrameRange = FrameRange {
    start: 0,
    end: u64::MAX,
};
