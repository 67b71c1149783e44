//! Renders again after a failure, without lowering the standard.
//!
//! A failed render is first repeated with single-threaded decoders, because the failure can be a
//! race. Only then does it take the next [`RenderPath`]. [`crate::decode::evidence`] decides which
//! lost frames a path may replace, and the manifest lists them.

use std::cell::RefCell;

use protocol::failure::{Failure, FailureCode};
use protocol::media::fallback::{RenderPath, is_avoidable};
use protocol::media::manifest::Manifest;
use protocol::media::probe::Probe;

use crate::decode::decoder_check::DecoderCheck;
use crate::decode::decoder_errors;
use crate::write::output::Output;

/// Reports the work that is done, and its total.
pub(crate) type Progress<'a> = &'a mut dyn FnMut(u64, u64);

type Render<'a> = &'a dyn Fn(Progress<'_>) -> Result<Manifest, Failure>;

/// How many threads the decoders of an attempt have.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Threads {
    Planned,
    One,
}

/// One call of a render function.
#[derive(Default)]
struct Attempt {
    /// `None` between attempts.
    threads: Option<Threads>,
    /// The check of the latest decoder. Earlier ones decode only a part of the same frames.
    check: Option<DecoderCheck>,
    counts_from_in_point: bool,
}

thread_local! {
    /// The attempt for which this thread builds pipelines.
    static ATTEMPT: RefCell<Attempt> = RefCell::default();
}

/// Calls `render` with `probe`, and again on each safer path that can avoid its failure. Without
/// `can_fall_back`, only the first path is tried.
pub(crate) fn run(
    mut probe: Probe,
    can_fall_back: bool,
    output: &Output,
    progress: Progress<'_>,
    render: impl Fn(&Probe, Progress<'_>) -> Result<Manifest, Failure>,
) -> Result<Manifest, Failure> {
    let mut attempts = Attempts::new(can_fall_back, output, progress);
    loop {
        let path = probe.render_path();
        let result = attempts.on_one_path(&|progress| render(&probe, progress));

        match result {
            Err(failure) if can_fall_back && probe.fall_back(&failure) => {
                attempts.discard(&failure, probe.render_path().describe())?;
                // With more threads, the same loss would only fail again.
                if failure.code != FailureCode::FramesLost {
                    attempts.threads = Threads::Planned;
                }
            }
            result => {
                let path = (path != RenderPath::Copy).then_some(path);
                return result.map(|manifest| Manifest { path, ..manifest });
            }
        }
    }
}

/// Like [`run`], for a piece. The catalogue chooses its path, which all pieces must share.
pub(crate) fn run_piece(
    can_fall_back: bool,
    output: &Output,
    progress: Progress<'_>,
    render: Render<'_>,
) -> Result<Manifest, Failure> {
    Attempts::new(can_fall_back, output, progress).on_one_path(render)
}

/// The threads of the current attempt. Probes and posters have no attempts, because they never use
/// frame threads.
pub(crate) fn threads() -> Option<Threads> {
    ATTEMPT.with_borrow(|attempt| attempt.threads)
}

/// Makes the current attempt report the damage that `check` finds.
pub(crate) fn report_damage_of(check: &DecoderCheck) {
    ATTEMPT.with_borrow_mut(|attempt| {
        attempt.check = attempt.threads.map(|_| check.clone());
    });
}

/// Calls `read`, which decodes a file other than the source, without affecting the current attempt.
pub(crate) fn outside_attempt<T>(read: impl FnOnce() -> T) -> T {
    let attempt = ATTEMPT.take();
    let result = read();
    ATTEMPT.set(attempt);
    result
}

/// Declares that the current attempt decodes an extract, whose frame 0 is the in point.
pub(crate) fn count_from_in_point() {
    ATTEMPT.with_borrow_mut(|attempt| attempt.counts_from_in_point = true);
}

/// The attempts at one task.
struct Attempts<'a> {
    can_fall_back: bool,
    output: &'a Output,
    progress: Progress<'a>,
    /// Progress must keep rising, or the node takes the worker for stalled.
    reported: u64,
    threads: Threads,
}

impl<'a> Attempts<'a> {
    fn new(can_fall_back: bool, output: &'a Output, progress: Progress<'a>) -> Self {
        Self {
            can_fall_back,
            output,
            progress,
            reported: 0,
            threads: Threads::Planned,
        }
    }

    /// Calls `render`, and again with single-threaded decoders if that can avoid its failure.
    fn on_one_path(&mut self, render: Render<'_>) -> Result<Manifest, Failure> {
        let discarded = decoder_errors::discarded();
        let (result, attempt) = self.attempt(render);
        let failure = match result {
            Ok(manifest) => return Ok(attempt.with_damage(manifest)),
            Err(failure) => failure,
        };

        // The node would blame a GPU's encoder for a frame that the software decoder discarded.
        let is_allowed = self.can_fall_back || decoder_errors::discarded() > discarded;
        let had_threads = attempt.check.is_some() && self.threads == Threads::Planned;
        if !(is_allowed && had_threads && is_avoidable(&failure)) {
            return Err(failure);
        }

        self.discard(&failure, "decoded with one thread")?;
        self.threads = Threads::One;
        self.on_one_path(render)
    }

    fn attempt(&mut self, render: Render<'_>) -> (Result<Manifest, Failure>, Attempt) {
        ATTEMPT.set(Attempt {
            threads: Some(self.threads),
            ..Attempt::default()
        });

        let before = self.reported;
        let result = render(&mut |done, total| {
            self.reported = before.saturating_add(done);
            (self.progress)(self.reported, before.saturating_add(total));
        });

        (result, ATTEMPT.take())
    }

    /// Logs `failure` and what happens `next`, and removes the files of its attempt.
    fn discard(&self, failure: &Failure, next: &str) -> Result<(), Failure> {
        let (code, message, detail) = (&failure.code, &failure.message, &failure.detail);
        crate::log(&format!(
            "The file will be {next}, because a faster method failed ({code}): {message} {detail}"
        ));

        self.output.clear()
    }
}

impl Attempt {
    /// Adds the damaged frames to `manifest`, counted from the start of the source.
    fn with_damage(&self, mut manifest: Manifest) -> Manifest {
        let extract = manifest.frames.filter(|_| self.counts_from_in_point);
        let first = extract.map_or(0, |frames| frames.start);

        manifest.damage = self.check.iter().flat_map(DecoderCheck::damage).collect();
        for frames in &mut manifest.damage {
            frames.start += first;
            frames.end += first;
        }
        manifest
    }
}
