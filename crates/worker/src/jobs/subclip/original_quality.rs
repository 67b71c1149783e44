//! Subclips at the original's quality: copied, smart rendered, or encoded with a master codec.

use container::mp4::excerpt::Bounds;
use protocol::failure::Failure;
use protocol::media::fallback::is_avoidable;
use protocol::media::manifest::Manifest;
use protocol::preset::{EditCodec, Preset};
use protocol::subclip::Mode;
use protocol::worker::{Encoder, SubclipTask};

use super::{by_mode, by_preset, held, method, stream_copy};
use crate::jobs::fallback::Progress;
use crate::jobs::proxy;
use crate::write::output::Output;

/// Writes exactly the frames of `task`, by the method that loses the least.
pub(super) fn run(
    task: &SubclipTask,
    input: &str,
    filename: &str,
    output: &Output,
    progress: Progress<'_>,
) -> Result<Manifest, Failure> {
    let (probe, frames) = (&task.probe, task.frames);

    // Progress must keep rising across the attempts, or the node takes the worker for stalled.
    let mut reported = 0;
    let mut attempt = |render: &dyn Fn(Progress<'_>) -> Result<Manifest, Failure>| {
        let before = reported;
        render(&mut |done, total| {
            reported = before + done;
            progress(reported, before + total);
        })
    };

    // The probe result doesn't list every keyframe, so only the file can rule out a copy.
    if method::can_copy(probe, frames) {
        let (task, bounds) = (held::adapt(task), Bounds::CleanStart);
        let result = attempt(&|progress| stream_copy::run(&task, bounds, input, output, progress));
        if let Some(manifest) = unless_avoidable(result, "copied", output)? {
            return Ok(manifest);
        }
    }

    if method::can_smart_render(probe, frames) {
        let mut task = task.clone();
        task.mode = Mode::Smart;
        task.encoder = Some(Encoder::X264);
        let result = attempt(&|progress| by_mode(&task, None, input, output, progress));
        if let Some(manifest) = unless_avoidable(result, "smart rendered", output)? {
            return Ok(manifest);
        }
    }

    let preset = Preset {
        synced_audio: task.recording.is_some(),
        ..Preset::master(EditCodec::master_for(&probe.video))
    };
    let proxy = proxy::pipeline::task(probe, &preset, None, task.threads)?;
    attempt(&|progress| by_preset(task, proxy.clone(), input, filename, output, progress))
}

/// Discards the files of a failed attempt, and returns `None`, if the next method can succeed.
fn unless_avoidable(
    result: Result<Manifest, Failure>,
    method: &str,
    output: &Output,
) -> Result<Option<Manifest>, Failure> {
    match result {
        Err(failure) if is_avoidable(&failure) => {
            let (message, detail) = (&failure.message, &failure.detail);
            crate::log(&format!("The frames can't be {method}: {message} {detail}"));
            output.clear().map(|()| None)
        }
        result => result.map(Some),
    }
}
