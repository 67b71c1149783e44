//! Pure: builds the task for a piece of speech recognition.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use catalog::Catalog;
use catalog::library::video::Video;
use catalog::render::generation::Generation;
use catalog::render::job::{Job, Kind};
use protocol::failure::Failure;
use protocol::worker::{SpeechTask, Task};

use super::{Resources, missing};

pub(super) fn task(
    catalog: &Catalog,
    video: &Video,
    generation: &Generation,
    number: u32,
    resources: &Resources,
) -> Result<Task, Failure> {
    let recipe = generation.speech.as_deref();
    let recipe = recipe.ok_or_else(|| missing("its transcription settings"))?;
    let frames = generation.pieces.get(number as usize);
    let frames = frames.ok_or_else(|| missing("its piece"))?;
    let (input, start_ns) = match recipe.recording {
        Some((recording, start_ns)) => (catalog.video(recording).map(AsRef::as_ref), start_ns),
        None => (Some(video), 0),
    };
    let input = input.and_then(|input| input.probe.as_deref());
    let probes = video.probe.as_deref().zip(input);
    let (own, input) = probes.ok_or_else(|| missing("its probe result"))?;
    let ms = |frame| own.video.frame_rate.frame_to_ns(frame) / 1_000_000;
    Ok(Task::Speech(Box::new(SpeechTask {
        probe: input.clone(),
        start_ns,
        piece_ms: ms(frames.start)..ms(frames.end),
        duration_ms: ms(own.video.frames.max(frames.end)),
        language: recipe.language.clone(),
        threads: resources.budget.threads,
    })))
}

/// The synced recording that `job` transcribes instead of the video's own audio.
pub(super) fn recording<'a>(catalog: &'a Catalog, job: &Job) -> Option<&'a Video> {
    let Kind::Unit { generation, .. } = job.kind else {
        return None;
    };
    let recipe = catalog.generation(generation)?.speech.as_deref()?;
    catalog.video(recipe.recording?.0).map(AsRef::as_ref)
}
