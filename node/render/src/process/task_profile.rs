//! Pure: the time limits, CPU priority and device access of each kind of task.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::time::Duration;

use protocol::gpu::Api;
use protocol::worker::{Request, Task};

/// Time limits of an attempt.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct TimeLimits {
    /// Maximum time from start to result.
    pub wall: Duration,
    /// Maximum time without progress.
    pub stall: Duration,
}

impl TimeLimits {
    /// Returns the time limits of `task`. Most tasks get twenty times the source's duration, and at
    /// least two minutes.
    pub fn of(task: &Task) -> Self {
        let source_ns = match task {
            Task::Ladder(task) => task.probe.video.frame_rate.frame_to_ns(task.frames.len()),
            Task::Audio(task) => task.probe.video.duration_ns,
            Task::Subtitles(task) => task.probe.video.duration_ns,
            // Frames before the in point may have to be decoded too, up to the whole source.
            Task::Clip(task) => task.probe.video.duration_ns,
            // One pass to encode, one to read the result back, and one for each audio track.
            Task::Proxy(task) => {
                let recorded = task.recording.as_ref();
                let recorded = recorded.map_or(0, |recording| recording.probe.audio.len());
                let passes = 2 + (task.probe.audio.len() + recorded) as u64;
                task.probe.video.duration_ns.saturating_mul(passes)
            }
            // Decodes a single frame, wherever it is.
            Task::Stills(_) => 0,
            Task::Probe => {
                let wall = Duration::from_secs(30);
                return Self { wall, stall: wall };
            }
            // These decode part of a small rendition and report no progress.
            Task::Signatures | Task::Sound => {
                let wall = Duration::from_mins(10);
                return Self { wall, stall: wall };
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
        let wall = Duration::from_nanos(source_ns.saturating_mul(20));
        Self {
            wall: wall.max(Duration::from_mins(2)),
            stall: Duration::from_mins(1),
        }
    }
}

/// Niceness to add to the base niceness of all workers.
///
/// Tasks that playback needs in order to start get most of the CPU, regardless of other load. The
/// segments that follow come next.
pub(super) fn niceness(task: &Task) -> i32 {
    /// Niceness of the tasks that playback needs first. It is much lower than the other values,
    /// because the kernel divides CPU time by thread and the other tasks have more threads.
    const PLAYBACK_START: i32 = -6;
    const NEXT: i32 = 7;
    const LATER: i32 = 9;
    match task {
        Task::Clip(_) | Task::Hardware { .. } | Task::GpuReport(_) | Task::Probe => PLAYBACK_START,
        Task::Audio(audio) if audio.frames.start == 0 => PLAYBACK_START,
        Task::Ladder(ladder) if ladder.frames.start == 0 => PLAYBACK_START,
        Task::Ladder(ladder) if ladder.frames.start < u64::from(ladder.segment_frames) => NEXT,
        Task::Audio(_) | Task::Stills(_) | Task::Subtitles(_) => NEXT,
        Task::Ladder(_) | Task::Proxy(_) | Task::Signatures | Task::Sound => LATER,
    }
}

/// The kinds of GPU that the worker needs access to.
pub(super) fn gpu_apis(request: &Request) -> Vec<Api> {
    match &request.task {
        Task::Hardware { gpus: true } => vec![Api::Nvidia, Api::Va, Api::V4l2],
        Task::GpuReport(gpu) => vec![gpu.api],
        _ => request.gpu.iter().map(|gpu| gpu.api).collect(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn clocks_follow_the_length_of_the_work() {
        assert_eq!(TimeLimits::of(&Task::Probe).wall, Duration::from_secs(30));
    }
}
