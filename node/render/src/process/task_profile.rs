//! Pure: the time limits, CPU priority and device access of each kind of task.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::time::Duration;

use catalog::render::budget::Budget;
use protocol::gpu::Api;
use protocol::worker::{Request, Step, Task, Urgency};

/// The pixels in a second of 1080p30.
const HD_PIXELS_PER_S: u64 = 1920 * 1080 * 30;

/// The limits of an attempt.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RunLimits {
    pub clocks: TimeLimits,
    /// `None` leaves the sandbox with the launcher's own limits.
    pub budget: Option<Budget>,
}

impl RunLimits {
    /// The limits for a job, which can run for `stall` without progress.
    pub(crate) fn of(task: &Task, budget: Budget, stall: Duration) -> Self {
        let mut clocks = TimeLimits::of(task);
        if !matches!(task, Task::Probe) {
            clocks.stall = stall;
        }
        Self {
            clocks,
            budget: Some(budget),
        }
    }
}

impl From<TimeLimits> for RunLimits {
    fn from(clocks: TimeLimits) -> Self {
        let budget = None;
        Self { clocks, budget }
    }
}

/// Time limits of an attempt.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct TimeLimits {
    /// Maximum time from start to result.
    pub wall: Duration,
    /// Maximum time without progress.
    pub stall: Duration,
}

impl TimeLimits {
    /// Returns the time limits of `task`. Most tasks get twenty times the source's duration, more
    /// if it has more pixels per second than 1080p30, and at least two minutes. For an image sequence, they start again with each frame that is supplied.
    pub fn of(task: &Task) -> Self {
        let source_ns = match task {
            Task::Ladder(task) => task.probe.video.frame_rate.frame_to_ns(task.frames.len()),
            Task::Audio(task) => task.probe.video.duration_ns,
            Task::Subtitles(task) => task.probe.video.duration_ns,
            // Frames before the range may have to be decoded too. A gap has no source.
            Task::StringoutPiece(task) => {
                let own_ns = task.piece.format.rate.frame_to_ns(task.frames().end);
                let source_ns = task.probe.as_ref().map_or(0, |it| it.video.duration_ns);
                own_ns.saturating_add(source_ns)
            }
            Task::StringoutAudio(task) => task.format.rate.frame_to_ns(task.frames),
            // One pass to encode, one to read the result back, and one for each audio track.
            Task::File(task) => {
                let recorded = task.recording.as_ref();
                let recorded = recorded.map_or(0, |recording| recording.probe.audio.len());
                let passes = 2 + (task.probe.audio.len() + recorded) as u64;
                task.probe.video.duration_ns.saturating_mul(passes)
            }
            // Decodes a single frame, wherever it is.
            Task::Stills(_) | Task::Inspect(_) => 0,
            Task::Probe => {
                let wall = Duration::from_secs(30);
                return Self { wall, stall: wall };
            }
            // These decode part of a small rendition and report no progress.
            Task::Signatures | Task::DecodedAudio => {
                let wall = Duration::from_mins(10);
                return Self { wall, stall: wall };
            }
            // Without random access, all audio before the piece is decoded too.
            Task::Speech(task) => task.probe.video.duration_ns,
            // The engine reports progress only after each 30 s of audio, which can take over an hour
            // with a large model on a slow CPU. A GPU driver that hangs must be noticed sooner.
            Task::Engine(task) => {
                let wall = Duration::from_hours(12);
                let stall = if task.gpus.is_empty() {
                    wall
                } else {
                    Duration::from_mins(45)
                };
                return Self { wall, stall };
            }
            // These run many short trials, and report progress after each.
            Task::Hardware { .. } => {
                return Self {
                    wall: Duration::from_mins(10),
                    stall: Duration::from_mins(1),
                };
            }
            Task::GpuReport(_) => {
                return Self {
                    wall: Duration::from_mins(30),
                    stall: Duration::from_mins(5),
                };
            }
        };
        let pixels_per_s = task.probe().map_or(0, |probe| {
            let (size, rate) = (probe.video.coded, probe.video.frame_rate);
            (u64::from(size.width) * u64::from(size.height)).saturating_mul(rate.frames_in_ms(1000))
        });
        let factor = 20 * pixels_per_s.div_ceil(HD_PIXELS_PER_S).max(1);
        let wall = Duration::from_nanos(source_ns.saturating_mul(factor));
        Self {
            wall: wall.max(Duration::from_mins(2)),
            stall: Duration::from_mins(1),
        }
    }
}

/// How soon a user needs the result of `task`.
pub(super) fn urgency(task: &Task) -> Urgency {
    match task {
        Task::Ladder(task) => task.urgency,
        Task::Audio(task) => task.urgency,
        Task::Inspect(_) => Urgency::Requested,
        // A piece fills a render slot, so it must not take the CPU from the other slots.
        Task::File(task) if task.is_piece() || task.spec.is_proxy => Urgency::Background,
        Task::File(_) | Task::Hardware { .. } | Task::GpuReport(_) | Task::Probe => {
            Urgency::Opening
        }
        Task::Stills(_)
        | Task::Subtitles(_)
        | Task::StringoutPiece(_)
        | Task::StringoutAudio(_)
        | Task::Speech(_)
        | Task::Engine(_)
        | Task::Signatures
        | Task::DecodedAudio => Urgency::Background,
    }
}

/// Niceness to add to the base niceness of all workers. The sum is never negative, because an
/// unprivileged process can only raise its niceness.
///
/// The steps are large, because the kernel divides CPU time by thread and background tasks have
/// more threads. The audio and posters of a video that `is_short` get the usual niceness of its
/// piece, so that they can use the same worker.
pub(super) fn niceness(task: &Task, is_short: bool) -> i32 {
    const PREFETCH: i32 = -1;
    /// Background tasks that are short, or that playback needs soon after it has started.
    const NEXT: i32 = 7;
    const LATER: i32 = 9;
    match (urgency(task), task) {
        (_, Task::Audio(_) | Task::Stills(_)) if is_short => PREFETCH,
        (Urgency::Requested, _) => -10,
        (Urgency::Opening, _) => -6,
        (Urgency::Prefetch, _) => PREFETCH,
        (_, Task::File(task)) if task.step == Step::Join => NEXT,
        (_, Task::Ladder(task)) if task.frames.start < u64::from(task.segment_frames) => NEXT,
        // Updates of a sequence that users are watching must not get the idle policy.
        (_, Task::Ladder(task)) if task.probe.sequence().is_some() => NEXT,
        (
            _,
            Task::Audio(_)
            | Task::Stills(_)
            | Task::Subtitles(_)
            | Task::StringoutPiece(_)
            | Task::StringoutAudio(_),
        ) => NEXT,
        _ => LATER,
    }
}

/// The only NVIDIA GPU that the worker may see, if the node has several.
pub(super) fn cuda_device(request: &Request) -> Option<&str> {
    match &request.task {
        Task::GpuReport(gpu) => gpu.cuda_device.as_deref(),
        _ => request.gpu.as_ref()?.cuda_device.as_deref(),
    }
}

/// The kinds of GPU that the worker needs access to.
pub(super) fn gpu_apis(request: &Request) -> Vec<Api> {
    match &request.task {
        Task::Hardware { gpus: true } => vec![Api::Nvidia, Api::Va],
        Task::GpuReport(gpu) => vec![gpu.api],
        Task::Engine(task) => task.gpus.clone(),
        _ => request.gpu.iter().map(|gpu| gpu.api).collect(),
    }
}

#[cfg(test)]
mod tests {
    use protocol::worker::{AudioTask, EngineTask};
    use testkit::probe::ProbeBuilder;

    use super::*;
    use crate::sandbox::Limits;

    #[test]
    fn clocks_follow_the_length_of_the_work() {
        assert_eq!(TimeLimits::of(&Task::Probe).wall, Duration::from_secs(30));

        let wall_s = |width, height| {
            let probe = ProbeBuilder::new(width, height, 1800).build();
            let task = Task::Subtitles(protocol::worker::SubtitlesTask { probe });
            TimeLimits::of(&task).wall.as_secs()
        };
        assert_eq!(
            [wall_s(1920, 1080), wall_s(7680, 4320)],
            [20 * 72, 14 * 20 * 72]
        );
    }

    #[test]
    fn only_an_engine_on_a_gpu_can_stall() {
        let can_stall = |gpus| {
            let limits = TimeLimits::of(&Task::Engine(Box::new(EngineTask {
                gpus,
                ..EngineTask::default()
            })));
            limits.stall < limits.wall
        };
        assert!(can_stall(vec![Api::Nvidia]));
        assert!(!can_stall(Vec::new()));
    }

    #[test]
    fn niceness_follows_urgency() {
        let audio = |urgency| {
            Task::Audio(AudioTask {
                probe: ProbeBuilder::new(640, 360, 8).build(),
                outputs: Vec::new(),
                kbps: 128,
                segment_ns: 1,
                cuts_ns: Vec::new(),
                frames: 0..1,
                frames_in_all: 1,
                is_independent: true,
                urgency,
            })
        };
        for (task, expected) in [
            (audio(Urgency::Requested), 0),
            (audio(Urgency::Opening), 4),
            (Task::Probe, 4),
            (audio(Urgency::Prefetch), 9),
            (audio(Urgency::Background), 17),
            (Task::Signatures, 19),
        ] {
            assert_eq!(Limits::default().nice + niceness(&task, false), expected);
        }

        let of_piece = niceness(&audio(Urgency::Prefetch), false);
        assert_eq!(niceness(&audio(Urgency::Opening), true), of_piece);
    }
}
