//! Pure: the pipelines that an attempt tries on a GPU, and which stage a failure is attributed to.

use protocol::failure::Failure;
use protocol::gpu::{Filters, Gpu, Stages};
use worker::jobs::gpu::NO_SESSION;

use super::status;

/// One pipeline to try.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Step {
    /// The GPU, without the stages that this step runs in software.
    pub gpu: Gpu,
    pub stages: Stages,
}

/// The steps to try before software: every stage, then only encoding, then all but encoding.
/// `plan` returns the stages that the task would run on a GPU.
pub fn steps(gpu: &Gpu, plan: impl Fn(&Gpu) -> Stages) -> Vec<Step> {
    let mut steps: Vec<Step> = Vec::new();
    for gpu in [gpu.clone(), only_encoder(gpu), without_encoder(gpu)] {
        let stages = plan(&gpu);
        if stages != Stages::default() && steps.iter().all(|step| step.stages != stages) {
            steps.push(Step { gpu, stages });
        }
    }
    steps
}

pub(super) fn only_encoder(gpu: &Gpu) -> Gpu {
    Gpu {
        decoders: Vec::new(),
        filters: Filters::default(),
        ..gpu.clone()
    }
}

pub(super) fn without_encoder(gpu: &Gpu) -> Gpu {
    Gpu {
        encoder: None,
        ..gpu.clone()
    }
}

/// The names of the stages that run on the GPU, in pipeline order.
pub fn names(stages: Stages) -> Vec<&'static str> {
    let all = [
        ("decode", stages.decode),
        ("deinterlace", stages.deinterlace),
        ("scale", stages.scale),
        ("rotate", stages.rotate),
        ("encode", stages.sessions > 0),
    ];
    let used = all.into_iter().filter(|(_, is_used)| *is_used);
    used.map(|(name, _)| name).collect()
}

/// The stages as a phrase, such as `decode, scale and encode`.
pub fn phrase(stages: Stages) -> String {
    match names(stages).as_slice() {
        [first @ .., last] if !first.is_empty() => format!("{} and {last}", first.join(", ")),
        other => other.concat(),
    }
}

/// A failure's technical reason, without GStreamer's source locations. It leaves out the failure's
/// message, which is written for software rendering and may blame the file.
pub fn reason(failure: &Failure) -> String {
    // GStreamer's errors have the form "ERROR; FILE(LINE): FUNCTION (): ELEMENT:\nCAUSE".
    let mut lines = failure.detail.trim().lines();
    let Some(first) = lines.next() else {
        return failure.code.name().replace('_', " ");
    };
    let text = match first.split_once("; ") {
        Some((error, location)) if location.contains("): ") => {
            let error = error.trim_end_matches('.');
            let cause = lines.next();
            cause.map_or_else(|| error.to_owned(), |cause| format!("{error}: {cause}"))
        }
        _ => first.to_owned(),
    };
    status::shorten(text.trim_end_matches([' ', ';', '.']))
}

/// Whether an element could not be opened, which is how an encoder reports its session limit.
/// Errors in negotiation or in the middle of a stream have other causes.
pub(super) fn failed_to_open(reason: &str) -> bool {
    [NO_SESSION, "Failed to open", "failed to change its state"]
        .iter()
        .any(|text| reason.contains(text))
}

/// Says which stage made the `failed` steps fail, if the step that `succeeded` shows it.
pub fn explain(failed: &[Stages], succeeded: Stages) -> Option<String> {
    let stages = failed.iter().find_map(|&stages| {
        Some(match cause(stages, succeeded)? {
            Cause::Encoder => "encode".to_owned(),
            Cause::Source => phrase(Stages {
                sessions: 0,
                ..stages
            })
            .replace(" and ", " or "),
        })
    })?;
    Some(format!(
        "The GPU failed to {stages} this video, but software succeeded."
    ))
}

/// The part of a GPU that caused a failure.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Cause {
    Encoder,
    /// The decoder or a filter, which can't handle this source.
    Source,
}

/// Attributes the failure of a step, given the stages that later succeeded on the same file.
/// Returns `None` if more than one part could have failed.
pub(super) fn cause(failed: Stages, succeeded: Stages) -> Option<Cause> {
    let processes = |s: Stages| s.decode || s.deinterlace || s.rotate || s.scale;
    let encoder_dropped = failed.sessions > 0 && succeeded.sessions == 0;
    let source_dropped = processes(failed) && !processes(succeeded);
    match (encoder_dropped, source_dropped) {
        (true, false) if !processes(failed) => Some(Cause::Encoder),
        (false, true) => Some(Cause::Source),
        _ => None,
    }
}
