//! Renders again after a failure, without lowering the standard.
//!
//! A failed render is first repeated with single-threaded decoders, because the failure can be a
//! race. Only then does it take the next [`RenderPath`]. [`crate::decode::evidence`] decides which
//! lost frames a path may replace, and the manifest lists them.

use protocol::failure::{Failure, FailureCode};
use protocol::media::fallback::{RenderPath, is_avoidable};
use protocol::media::manifest::Manifest;
use protocol::media::probe::Probe;

use crate::decode::attempt::{self, Threads};
use crate::decode::decoder_check::DecoderCheck;
use crate::decode::decoder_errors;
use crate::write::output::Output;

/// Reports the work that is done, and its total.
pub(crate) type Progress<'a> = &'a mut dyn FnMut(u64, u64);

type Render<'a> = &'a dyn Fn(Progress<'_>) -> Result<Manifest, Failure>;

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
        let (result, check) = self.attempt(render);
        let failure = match result {
            Ok(manifest) => {
                let damage = check.iter().flat_map(DecoderCheck::damage).collect();
                return Ok(Manifest { damage, ..manifest });
            }
            Err(failure) => failure,
        };

        // The node would blame a GPU's encoder for a frame that the software decoder discarded.
        let is_allowed = self.can_fall_back || decoder_errors::discarded() > discarded;
        let had_threads = check.is_some() && self.threads == Threads::Planned;
        if !(is_allowed && had_threads && is_avoidable(&failure)) {
            return Err(failure);
        }

        self.discard(&failure, "decoded with one thread")?;
        self.threads = Threads::One;
        self.on_one_path(render)
    }

    fn attempt(&mut self, render: Render<'_>) -> (Result<Manifest, Failure>, Option<DecoderCheck>) {
        let before = self.reported;
        attempt::run(self.threads, || {
            render(&mut |done, total| {
                self.reported = before.saturating_add(done);
                (self.progress)(self.reported, before.saturating_add(total));
            })
        })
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
