//! The encoded tracks of a ladder or a string-out, from the start of their encoders to their check.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use protocol::failure::Failure;
use protocol::media::manifest::Track;
use protocol::media::{FrameRange, Rendition};

use super::clock::TrackClock;
use super::pipeline::CHECKPOINT;
use super::rung::Rung;
use crate::base::pipeline::Running;
use crate::encode::{boundary, short_gop};
use crate::verify::frame_check::FrameCheck;
use crate::write::output::Output;

/// The tracks that a pipeline encodes.
#[derive(Debug)]
pub(crate) struct Options<'a> {
    /// In the order of the pipeline's encoders and sinks.
    pub(crate) renditions: &'a [Rendition],
    pub(crate) frames: FrameRange,
    pub(crate) gop_frames: u32,
    pub(crate) clock: TrackClock,
    /// Whether segments are listed for playback while the tracks are written.
    pub(crate) is_listed: bool,
    /// The tracks that these continue.
    pub(crate) begun: &'a [Track],
}

/// Tracks that are being encoded.
pub(crate) struct Tracks {
    rungs: Vec<Arc<Rung>>,
    frame_check: Arc<FrameCheck>,
    clock: TrackClock,
    frame_count: u64,
    output: Output,
}

impl Tracks {
    /// Connects to the encoders of `running`, which must not have started.
    pub(crate) fn attach(
        running: &Running,
        options: Options<'_>,
        output: &Output,
    ) -> Result<Self, Failure> {
        let (renditions, frames, clock) = (options.renditions, options.frames, options.clock);
        boundary::smooth(running, renditions, clock.rate, frames.len())?;
        short_gop::compensate(running, renditions, &clock.grid, frames, options.gop_frames)?;

        let (checkpoint, gops) = (running.pad(CHECKPOINT, "src")?, clock.clone());
        let frame_check = FrameCheck::attach(&checkpoint, move |ns| gops.gop(ns));

        let mut rungs = Vec::new();
        for (index, rendition) in renditions.iter().enumerate() {
            let mut rung = Rung::new(rendition, frames.end, clock.clone(), output);
            rung.is_listed = options.is_listed;
            if let Some(track) = options.begun.iter().find(|it| it.name == rendition.name) {
                rung.continue_from(track);
            }
            rungs.push(rung.connect(running, index)?);
        }

        Ok(Self {
            rungs,
            frame_check,
            clock,
            frame_count: frames.len(),
            output: output.clone(),
        })
    }

    /// The number of frames that every encoder has finished.
    pub(crate) fn encoded_frames(&self) -> u64 {
        let rungs = self.rungs.iter();
        let done = rungs.map(|rung| rung.done.load(Ordering::Relaxed)).min();
        done.unwrap_or(0).min(self.frame_count)
    }

    /// Completes and checks the tracks once the pipeline has ended, and adds their `captions`.
    pub(crate) fn finish(
        self,
        captions: &mut BTreeMap<String, Vec<String>>,
    ) -> Result<Vec<Track>, Failure> {
        let tracks = self.rungs.iter().map(|rung| rung.finish(captions));
        let tracks = tracks.collect::<Result<Vec<_>, Failure>>()?;

        let ticks = |ns| self.clock.ticks(ns);
        self.frame_check.check(tracks.iter(), ticks, &self.output)?;
        Ok(tracks)
    }
}
