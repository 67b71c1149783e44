//! Renders the first segment early, in the smallest rendition of each codec.
//!
//! This takes a fraction of the time of the full ladder, and lets playback start sooner.

use std::collections::BTreeMap;

use protocol::failure::Failure;
use protocol::gpu::Gpu;
use protocol::media::manifest::{Manifest, Track};
use protocol::media::{FrameRange, Rendition, VideoCodec};
use protocol::worker::{LadderTask, Urgency};

use super::clock::TrackClock;
use super::{encode, open, pipeline};
use crate::source::original::is_arriving;
use crate::write::output::Output;

/// The opening: the first segment of a task, rendered ahead of the full ladder.
#[derive(Debug, Default)]
pub(super) struct Opening {
    /// The rendered tracks, each with one segment.
    pub(super) tracks: Vec<Track>,
    pub(super) captions: BTreeMap<String, Vec<String>>,
    /// Whether the opening covers all frames of the task.
    pub(super) is_whole: bool,
}

/// Renders the opening of `task` and lists it for playback. The result is empty if an opening would
/// not help.
pub(super) fn render(
    task: &LadderTask,
    gpu: Option<&Gpu>,
    input: &str,
    output: &Output,
) -> Result<Opening, Failure> {
    let Some(first) = of(task) else {
        return Ok(Opening::default());
    };
    let pipeline = pipeline::of(&first, &task.renditions, gpu, None)?;
    let decoding = open(&first, &pipeline, input)?;
    let Manifest {
        tracks, captions, ..
    } = encode(&first, decoding, input, output, &mut |_, _| (), &[])?;
    for track in &tracks {
        output.list(track)?;
    }
    Ok(Opening {
        tracks,
        captions,
        is_whole: first.frames == task.frames,
    })
}

/// The task that renders the opening of `task`.
fn of(task: &LadderTask) -> Option<LadderTask> {
    let is_longer = task.probe.video.frames > u64::from(task.segment_frames);
    // Skip the opening if parts of the input file are still arriving. In that case either no viewer
    // is waiting, or other parts are already playable.
    if task.urgency != Urgency::Opening || !is_longer || is_arriving() {
        return None;
    }
    let smallest = |codec: VideoCodec| {
        let renditions = task.renditions.iter();
        let mut renditions = renditions.filter(|rendition| rendition.codec == codec);
        renditions.next_back().cloned()
    };
    let renditions: Vec<Rendition> = [VideoCodec::H264, VideoCodec::Av1]
        .into_iter()
        .filter_map(smallest)
        .collect();
    if renditions.len() == task.renditions.len() {
        return None;
    }
    let end = first_segment_end(task);
    let within = |frames: &[u64]| {
        frames
            .iter()
            .copied()
            .filter(|frame| *frame < end)
            .collect()
    };
    Some(LadderTask {
        renditions,
        kept: None,
        frames: FrameRange { start: 0, end },
        cuts: within(&task.cuts),
        keys: within(&task.keys),
        cells: None,
        ..task.clone()
    })
}

fn first_segment_end(task: &LadderTask) -> u64 {
    let grid = TrackClock::new(task).grid;
    let first = grid.segment(0);
    let mut frames = 1..task.frames.end;
    let next = frames.find(|frame| grid.segment(*frame) != first);
    next.unwrap_or(task.frames.end)
}
