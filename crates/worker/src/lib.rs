//! The media worker: a child process that probes and renders media.
//!
//! It is the only user of GStreamer. For each task, a process reads a request from standard
//! input, writes events to standard output, and writes files to the folder given in the request.
//!
//! A frame goes one way through the floors, and each floor uses only those before it: [`base`],
//! [`source`], [`decode`], [`stage`], [`encode`], [`write`](mod@write), `verify` and [`jobs`].

pub mod base;
pub mod decode;
pub mod encode;
pub mod jobs;
pub mod source;
pub mod stage;
mod verify;
pub mod write;

use std::fs::File;
use std::io::{self, Write as _};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::process::ExitCode;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use protocol::failure::{Failure, FailureClass, FailureCode};
use protocol::job::Progress;
use protocol::worker::{self, Event, Output, Request, Supply, Task};

use crate::base::pipeline::{WARNINGS, internal};

/// Interval between progress events. Each one renews the job's lease in the parent and updates the
/// progress bar.
const PROGRESS_EVERY: Duration = Duration::from_millis(500);

static TRUSTS_INDEX: AtomicBool = AtomicBool::new(false);

/// For tests: makes this process start decoding at every frame that an index lists as a keyframe,
/// so that only the checks of the decoded frames can notice a wrong start.
#[doc(hidden)]
pub fn trust_index() {
    TRUSTS_INDEX.store(true, Ordering::Relaxed);
}

/// For tests: makes this process call `replacement` with its H.264 and HEVC decoders, instead of
/// working around the race of their threads.
#[doc(hidden)]
pub fn replace_race_workaround(replacement: fn(&gst::Element)) {
    decode::decoders::RACE_WORKAROUND.get_or_init(|| replacement);
}

/// For tests: applies the worker's workarounds to the video decoders in `pipeline`.
#[doc(hidden)]
pub fn prepare_decoders(pipeline: &gst::Pipeline) {
    decode::decoders::prepare(gst::prelude::Cast::upcast_ref(pipeline));
}

/// Loads GStreamer only, so that it writes its plugin registry to `GST_REGISTRY`.
///
/// # Errors
/// GStreamer cannot be loaded.
pub fn prepare() -> Result<(), gst::glib::Error> {
    gst::init()
}

/// Runs the tasks that it reads from standard input, and writes events to standard output.
pub fn main() -> ExitCode {
    let mut events = match claim_stdout() {
        Ok(events) => events,
        Err(error) => {
            log(&format!("standard output is not available: {error}"));
            return ExitCode::FAILURE;
        }
    };

    loop {
        let result = catch_unwind(AssertUnwindSafe(|| serve(&mut events)));
        let (last, exit_code) = match result {
            Ok(Ok((output, true))) => (Event::Done(output), None),
            Ok(Ok((output, false))) => (Event::Done(output), Some(ExitCode::SUCCESS)),
            Ok(Err(failure)) => {
                // The parent logs only the code and the message.
                if !failure.detail.is_empty() {
                    log(&format!("Cause of the failure: {}", failure.detail));
                }
                (Event::Failed(failure), Some(ExitCode::FAILURE))
            }
            Err(panic) => (
                Event::Failed(panic_failure(panic.as_ref())),
                Some(ExitCode::FAILURE),
            ),
        };

        if let Err(error) = worker::write_frame(&mut events, &last) {
            log(&format!("the parent process has exited: {error}"));
            return ExitCode::FAILURE;
        }
        if let Some(exit_code) = exit_code {
            return exit_code;
        }

        // Each job's log gets its own first errors and warnings.
        decode::decoder_errors::reset_count();
        WARNINGS.store(0, Ordering::Relaxed);
        base::parser_log::reset();
    }
}

/// Reserves standard output for events, and redirects anything that libraries print to standard
/// error.
fn claim_stdout() -> io::Result<File> {
    let events = rustix::io::dup(rustix::stdio::stdout())?;
    rustix::stdio::dup2_stdout(rustix::stdio::stderr())?;
    Ok(File::from(events))
}

/// Runs one task. Also returns whether another can follow.
fn serve(events: &mut File) -> Result<(Output, bool), Failure> {
    let request: Request = worker::read_frame(&mut io::stdin().lock())
        .map_err(|error| internal(&error.to_string()))?
        .ok_or_else(|| internal("no request was received"))?;
    let broken = |error: &dyn std::fmt::Display| internal(&error.to_string());
    let supply = worker::read_frame(&mut io::stdin().lock()).map_err(|error| broken(&error))?;
    let shared_events = || events.try_clone().map_err(|error| broken(&error));
    let is_shared = matches!(supply, Some(Supply::Requests));
    let is_uploading = matches!(supply, Some(Supply::Upload(_)));
    let _sequence = match supply {
        Some(Supply::Chunks(here) | Supply::Upload(here)) => {
            source::original::expect_chunks(
                &source::span::paths(&request),
                here,
                is_uploading,
                shared_events()?,
            )
            .map_err(|error| broken(&error))?;
            None
        }
        Some(Supply::Frames { lut }) => {
            let pipe = source::sequence::Pipe::new(shared_events()?, io::stdin());
            Some(source::sequence::mount(&request.input, pipe, lut)?)
        }
        Some(Supply::Requests) => {
            jobs::thumbnails::poster::first_frame::enable();
            None
        }
        None => None,
    };
    let is_stream_copy =
        matches!(&request.task, Task::File(task) if jobs::file::is_stream_copy(task));
    if !is_stream_copy && !matches!(request.task, Task::Inspect(_)) {
        // These tasks skip this step, because loading GStreamer takes longer than most of them.
        init_gstreamer()?;
    }
    let (major, minor, micro, _) = gst::version();
    let started = Event::Started {
        gstreamer: format!("{major}.{minor}.{micro}"),
    };
    send_event(events, &started)?;
    let mut throttle = ProgressThrottle::new();
    let output = render(&request, &mut |progress| {
        // Only log a failed progress event. If the parent is gone, writing the final event fails
        // too.
        if throttle.allows(progress)
            && let Err(failure) = send_event(events, &Event::Progress(progress))
        {
            log(&failure.detail);
        }
    })?;
    Ok((output, is_shared))
}

/// Initialises GStreamer if that has not happened yet.
fn init_gstreamer() -> Result<(), Failure> {
    gst::init().map_err(|error| {
        Failure::new(
            FailureClass::Resource,
            FailureCode::GstreamerMissing,
            "GStreamer failed to start on this node. Run `reelmesh doctor` on the node to see what is missing.",
            error.to_string(),
        )
    })
}

/// Runs the task of `request` in this process. Call `gst::init` first.
///
/// # Errors
/// The task failed. The parent stores and displays the failure.
pub fn render(request: &Request, progress: &mut dyn FnMut(Progress)) -> Result<Output, Failure> {
    source::guard::run(&source::span::paths(request), || {
        let _mount = source::span::mount(request)?;
        run_task(request, progress)
    })
}

fn run_task(request: &Request, progress: &mut dyn FnMut(Progress)) -> Result<Output, Failure> {
    let output = write::output::Output::new(&request.output);
    let mut progress = |done, total| progress(Progress { done, total });
    let gpu = request.gpu.as_ref();
    if let Some(gpu) = gpu {
        jobs::gpu::setup::load_encoder(&request.task, gpu)?;
    }
    let sequence = source::sequence::mounted(&request.input);
    if let Some(sequence) = &sequence {
        sequence.begin(&request.task);
    }
    let mut manifest = match &request.task {
        Task::Probe => {
            if let Some(sequence) = sequence {
                return Ok(Output::Probe(Box::new(sequence.probe()?)));
            }
            let probe = source::span::complete_probe(request, jobs::probe::run(request)?);
            return Ok(Output::Probe(Box::new(probe)));
        }
        Task::Ladder(task) => match (&task.proxy, gpu) {
            (Some(proxy), None) => {
                jobs::file::shared_decode::run(task, proxy, &request.input, &output, &mut progress)?
            }
            // After a failure on a GPU, the node tries software first.
            _ => jobs::fallback::run_piece(gpu.is_none(), &output, &mut progress, &|progress| {
                jobs::ladder::run(task, gpu, None, &request.input, &output, progress)
            })?,
        },
        Task::Audio(task) => jobs::audio::run(task, &request.input, &output, &mut progress)?,
        Task::Stills(task) => {
            jobs::thumbnails::poster::run(task, &request.input, &output, &mut progress)?
        }
        Task::Subtitles(task) => {
            jobs::subtitles::run(task, &request.input, &output, &mut progress)?
        }
        Task::File(task) => {
            let (input, output) = (&*request.input, &output);
            jobs::file::Job {
                task,
                gpu,
                input,
                output,
                part: None,
            }
            .run(&mut progress)?
        }
        Task::StringoutPiece(task) => {
            jobs::fallback::run_piece(true, &output, &mut progress, &|progress| {
                jobs::stringout::run(task, &request.input, &output, progress)
            })?
        }
        Task::StringoutAudio(task) => {
            jobs::audio::stringout::encode(task, &request.input, &output, &mut progress)?
        }
        Task::Signatures => return jobs::signatures::run(&request.input).map(Output::Signatures),
        Task::DecodedAudio => {
            jobs::audio::decode::run(&request.input, &request.output)?;
            return Ok(Output::DecodedAudio);
        }
        Task::Speech(task) => {
            jobs::audio::speech::run(task, &request.input, &output, &mut progress)?;
            return Ok(Output::DecodedAudio);
        }
        Task::Inspect(task) => {
            let png = source::sequence::inspect::png(task, &request.input)?;
            output.write_unlisted(worker::InspectTask::FILE, &png)?;
            return Ok(Output::Image);
        }
        Task::Engine(_) => {
            return Err(internal("the sandbox did not start the engine"));
        }
        Task::Hardware { gpus } => return Ok(jobs::gpu::trial::run(*gpus, &mut progress)),
        Task::GpuReport(gpu) => {
            return jobs::gpu::report::run(gpu, &output, &mut progress).map(Output::GpuReport);
        }
    };
    if let Some(sequence) = sequence {
        manifest
            .bad_frames
            .extend(sequence.bad_frames(&request.task));
    }
    output.finish(&manifest)?;
    Ok(Output::Manifest)
}

/// Whether an error message of Rust, `GLib`, GStreamer or a codec reports a failed allocation.
pub fn is_out_of_memory(text: &str) -> bool {
    const PHRASES: [&str; 7] = [
        "bad_alloc",
        "cannot allocate memory",
        "failed to allocate",
        "malloc of size",
        "memory allocation of",
        "out of memory",
        "unable to allocate memory",
    ];
    let text = text.to_lowercase();
    PHRASES.iter().any(|phrase| text.contains(phrase))
}

/// Limits the rate of progress events, and drops those without progress.
struct ProgressThrottle {
    done: u64,
    sent: Instant,
}

impl ProgressThrottle {
    fn new() -> Self {
        Self {
            done: 0,
            sent: Instant::now(),
        }
    }

    fn allows(&mut self, progress: Progress) -> bool {
        // The first progress is sent at once: it tells the node that there is something to play.
        let is_due = self.done == 0 || self.sent.elapsed() >= PROGRESS_EVERY;
        let allowed = progress.done > self.done && is_due;
        if allowed {
            self.done = progress.done;
            self.sent = Instant::now();
        }
        allowed
    }
}

fn send_event(events: &mut File, event: &Event) -> Result<(), Failure> {
    worker::write_frame(events, event).map_err(|error| internal(&error.to_string()))
}

/// Writes a line to standard error, which the parent adds to the job's log.
fn log(line: &str) {
    // Ignore a write error, because there is nowhere left to report it.
    drop(writeln!(io::stderr(), "{line}"));
}

fn panic_failure(panic: &(dyn std::any::Any + Send)) -> Failure {
    let text = panic
        .downcast_ref::<&str>()
        .copied()
        .or_else(|| panic.downcast_ref::<String>().map(String::as_str))
        .unwrap_or("panic without a message");
    internal(text)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_progress_is_not_held_back() {
        let mut throttle = ProgressThrottle::new();
        assert!(!throttle.allows(Progress { done: 0, total: 9 }));
        assert!(throttle.allows(Progress { done: 1, total: 9 }));
    }
}
