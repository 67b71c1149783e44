//! Writes to the job's log why a container parser gave up on a file, or on a part of it.
//!
//! A task can parse the same file many times, so each line is written only once per task. An error
//! that fails the task belongs in the failure's detail instead, which [`crate::main`] logs.

use std::collections::BTreeSet;
use std::fmt::Display;
use std::io;

use container::Error;
use parking_lot::Mutex;

/// The fallbacks that several parsers share.
pub(crate) const VIDEO_FROM_START: &str = "Reading the video from its start with GStreamer";
pub(crate) const AUDIO_FROM_START: &str = "Reading the audio from its start with GStreamer";
pub(crate) const IGNORED: &str = "Ignoring part of the file";

/// Maximum number of lines per task. A job's log keeps only its last 200 lines.
const LINES_MAX: usize = 20;

/// The lines that the current task has written.
static WRITTEN: Mutex<BTreeSet<String>> = Mutex::new(BTreeSet::new());

/// Converts a parser's result to an `Option`, and logs its error.
pub(crate) trait OrFallBack<T> {
    /// `fallback` says what the caller does without the result.
    fn or_fall_back(self, fallback: &str) -> Option<T>;

    /// Like [`Self::or_fall_back`], but returns an IO error instead of logging it.
    fn or_fall_back_if_readable(self, fallback: &str) -> io::Result<Option<T>>;
}

impl<T> OrFallBack<T> for Result<T, Error> {
    fn or_fall_back(self, fallback: &str) -> Option<T> {
        self.inspect_err(|error| fell_back(fallback, error)).ok()
    }

    fn or_fall_back_if_readable(self, fallback: &str) -> io::Result<Option<T>> {
        match self {
            Err(Error::Io(error)) => Err(error),
            result => Ok(result.or_fall_back(fallback)),
        }
    }
}

/// Logs that the task continues with `fallback`, and why.
pub(crate) fn fell_back(fallback: &str, reason: &dyn Display) {
    let line = format!("{fallback}: {reason}.");

    let mut written = WRITTEN.lock();
    if written.len() < LINES_MAX && !written.contains(&line) {
        crate::log(&line);
        written.insert(line);
    }
}

/// The [`container::OnSkip`] callback.
#[expect(clippy::needless_pass_by_value, reason = "the callback's signature")]
pub(crate) fn skipped(error: Error) {
    fell_back(IGNORED, &error);
}

/// Starts a new task, whose log must be complete by itself.
pub(crate) fn reset() {
    WRITTEN.lock().clear();
}
