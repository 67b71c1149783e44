//! Encodes a video to all renditions of its ladder in one pass.

pub(crate) mod cascade;
pub(crate) mod clock;
mod opening;
pub(crate) mod passthrough;
pub(crate) mod pipeline;
mod rung;
pub(crate) mod tracks;

use std::collections::BTreeMap;

use protocol::failure::{Failure, FailureClass, FailureCode};
use protocol::gpu::Gpu;
use protocol::media::Rendition;
use protocol::media::manifest::{Manifest, Sheet, Track};
use protocol::worker::LadderTask;

use self::clock::TrackClock;
use self::tracks::Tracks;
use crate::base::pipeline::Pipeline;
use crate::decode::range::{Access, Decoded, Decoding};
use crate::jobs::file::shared_decode::SharedDecoder;
use crate::jobs::thumbnails::poster::first_frame;
use crate::jobs::thumbnails::sprites::SpriteCapture;
use crate::source::Input;
use crate::write::output::Output;

/// Renders `task` from `input` into `output`, and reports the number of encoded frames.
pub(crate) fn run(
    task: &LadderTask,
    gpu: Option<&Gpu>,
    shared: Option<&SharedDecoder>,
    input: &str,
    output: &Output,
    progress: &mut dyn FnMut(u64, u64),
) -> Result<Manifest, Failure> {
    let opening = opening::render(task, gpu, input, output)?;
    if !opening.tracks.is_empty() {
        // Send a progress event now, because it makes the node check for playable segments.
        progress(1, task.frames.len());
    }
    let is_done = |rendition: &Rendition| {
        let mut tracks = opening.tracks.iter();
        opening.is_whole && tracks.any(|track| track.name == rendition.name)
    };
    let mut rest = task.clone();
    rest.renditions.retain(|rendition| !is_done(rendition));
    let decoder = shared.map(|shared| &shared.elements);
    let pipeline = pipeline::of(&rest, &task.renditions, gpu, decoder)?;
    let decoding = open(&rest, &pipeline, input)?;
    if let Some(shared) = shared {
        shared.sender.attach(&decoding.running)?;
    }

    let begun = &opening.tracks;
    let mut manifest = encode(&rest, decoding, input, output, progress, begun)?;
    if opening.is_whole {
        manifest.tracks.extend(opening.tracks);
        let index = |track: &Track| {
            task.all()
                .position(|rendition| rendition.name == track.name)
        };
        manifest.tracks.sort_by_key(index);
        manifest.captions.extend(opening.captions);
    }
    Ok(manifest)
}

/// Builds `pipeline`, with the frames of `task` as its input.
fn open(task: &LadderTask, pipeline: &Pipeline, input: &str) -> Result<Decoding, Failure> {
    let access = match (task.by_index, task.is_piece()) {
        (false, _) => Access::Sequential,
        (true, false) => Access::Index,
        (true, true) => Access::Piece,
    };
    Decoding::open(
        Input::new(input, &task.probe),
        pipeline,
        task.frames,
        access,
    )
}

/// Runs the pipeline of `task`. The renditions continue the tracks in `begun`.
fn encode(
    task: &LadderTask,
    decoding: Decoding,
    input: &str,
    output: &Output,
    progress: &mut dyn FnMut(u64, u64),
    begun: &[Track],
) -> Result<Manifest, Failure> {
    let (running, rate) = (&decoding.running, task.probe.video.frame_rate);
    first_frame::capture(task, &decoding.output);

    let options = tracks::Options {
        renditions: &task.renditions,
        frames: task.frames,
        gop_frames: task.gop_frames,
        clock: TrackClock::new(task),
        is_listed: !task.by_index,
        begun,
    };
    let encoding = Tracks::attach(running, options, output)?;
    let sink = task.renditions.len();
    let cells = task
        .cells
        .map(|cells| SpriteCapture::start(running, sink, cells, rate, output))
        .transpose()?;

    decoding.run(|_| {
        progress(encoding.encoded_frames(), task.frames.len());
        Ok(())
    })?;
    let Decoded { frame_map, seams } = decoding.finish()?;

    let mut captions = BTreeMap::new();
    let mut tracks = encoding.finish(&mut captions)?;
    if let Some(rendition) = &task.kept {
        let kept = passthrough::run(task, rendition, input, output, &mut captions)?;
        tracks.insert(0, kept);
    }

    Ok(Manifest {
        frames: Some(task.frames),
        frame_map,
        tracks,
        captions,
        seams,
        sheets: cells.map_or_else(|| Ok(Vec::new()), |cells| sheets(&cells, output))?,
        ..Manifest::default()
    })
}

/// Finishes the sprite sheets. They are optional, so a piece has none if any of them failed.
fn sheets(capture: &SpriteCapture, output: &Output) -> Result<Vec<Sheet>, Failure> {
    capture.finish().or_else(|failure| {
        crate::log(&format!("warning: no sprite sheets: {}", failure.detail));
        output.subfolder("sprites")?.remove()?;
        Ok(Vec::new())
    })
}

pub(crate) fn no_frames() -> Failure {
    Failure::new(
        FailureClass::Input,
        FailureCode::NoFrames,
        "No frames could be decoded, so the file may be damaged. Export it again and upload the new file.",
        "",
    )
}
