//! Pure: builds the tasks for the pieces and the audio of string-outs.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use catalog::Catalog;
use catalog::editing::stringout::render::Content;
use catalog::library::video::Video;
use catalog::render::generation::Generation;
use protocol::failure::Failure;
use protocol::media::audio_roles::AudioChoice;
use protocol::worker::{StringoutAudioTask, StringoutPieceTask, Task};

use super::{Resources, missing, no_encoder, recording};
use crate::colour_transform;

pub(super) fn task(
    catalog: &Catalog,
    video: &Video,
    generation: &Generation,
    content: &Content,
    resources: &Resources,
) -> Result<Task, Failure> {
    let piece = match content {
        Content::Piece(piece) => *piece,
        Content::Audio(audio) => {
            return Ok(Task::StringoutAudio(StringoutAudioTask {
                format: audio.format,
                frames: audio.frames,
                kbps: generation.audio_kbps,
                segment_frames: generation.segment_frames,
            }));
        }
    };
    resources.encoder.ok_or_else(no_encoder)?;
    let mut task = StringoutPieceTask {
        piece,
        probe: None,
        lut: None,
        grade: None,
        recording: None,
        renditions: generation.renditions.clone(),
        gop_frames: generation.gop_frames,
        segment_frames: generation.segment_frames,
        threads: resources.budget.threads,
    };
    if piece.item.is_some() {
        let probe = video.probe.as_deref().cloned();
        let probe = probe.ok_or_else(|| missing("its probe result"))?;
        let is_silent = probe.is_still();
        task.probe = Some(probe);
        task.lut = colour_transform::of_video(catalog, video).cloned();
        task.grade = video.grade_before_lut();
        if let Some(pair) = catalog.active_recording(video.id).filter(|_| !is_silent) {
            task.recording = Some(recording(catalog, pair.recording, pair.start_ns)?);
        }
    }

    let chosen = generation
        .stringout
        .as_ref()
        .and_then(|recipe| recipe.audio);
    let audible = match &mut task.recording {
        Some(recording) => Some(&mut recording.probe),
        None => task.probe.as_mut(),
    };
    if let Some((audio, probe)) = chosen.zip(audible) {
        probe.found.audio_choice = Some(AudioChoice::only(audio));
    }
    Ok(Task::StringoutPiece(Box::new(task)))
}
