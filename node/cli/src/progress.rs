//! Progress of long commands: a bar on a terminal, JSON lines with `--json`, otherwise nothing.
//! The reason for a stalled wait goes to standard error in all three cases.

use std::io::IsTerminal;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use indicatif::{MultiProgress, ProgressBar, ProgressDrawTarget, ProgressStyle};
use parking_lot::Mutex;
use protocol::id::VideoId;
use serde_json::{Value, json};

use super::Shared;
use crate::stall::Stall;
use crate::upload::events::{ExpectedVideo, UploadEvents};
use crate::{output, table};

/// Shortest time between two JSON lines of the same kind.
const LINE_EVERY: Duration = Duration::from_millis(500);

const BYTES: &str = "{prefix} {wide_bar:.cyan/dim} {decimal_bytes}/{decimal_total_bytes} {decimal_bytes_per_sec} {eta} left{msg}";
/// Used until the first bytes are transferred, when there is no rate yet.
const STARTING: &str = "{prefix} {wide_bar:.cyan/dim} {decimal_bytes}/{decimal_total_bytes}{msg}";
const FILES: &str = "{wide_bar:.cyan/dim} {pos} of {len} files";
const WORK: &str = "{prefix} {wide_bar:.cyan/dim} {percent}% {msg}";
const STATUS: &str = "{wide_msg}";

/// The progress bars of files that are sent in parallel.
#[derive(Debug, Clone)]
pub struct Bars {
    group: MultiProgress,
    /// Counts finished files if there are several.
    whole: ProgressBar,
    is_json: bool,
    is_watched: bool,
    /// The file that the command writes, which can be standard output.
    output: Option<PathBuf>,
    began: Instant,
    stall: Arc<Mutex<Stall>>,
}

impl Bars {
    /// Draws bars on standard error if it is a terminal; prints lines to standard output with
    /// `--json`.
    pub fn new(shared: &Shared) -> Self {
        let is_watched = !shared.json && std::io::stderr().is_terminal();
        let target = if is_watched {
            ProgressDrawTarget::stderr()
        } else {
            ProgressDrawTarget::hidden()
        };
        Self {
            group: MultiProgress::with_draw_target(target),
            whole: ProgressBar::hidden(),
            is_json: shared.json,
            is_watched,
            output: None,
            began: Instant::now(),
            stall: Arc::default(),
        }
    }

    /// Like [`Self::new`], but events go to standard error if `output` is standard output.
    pub(crate) fn for_output(shared: &Shared, output: &Path) -> Self {
        Self {
            output: Some(output.to_owned()),
            ..Self::new(shared)
        }
    }

    /// Adds a bar below the others that counts finished files.
    pub(crate) fn count(&mut self, files: usize) {
        self.whole = self.group.add(ProgressBar::new(files as u64));
        self.whole.set_style(style(FILES));
    }

    /// Adds a line of text above the bars.
    pub(crate) fn status_line(&self) -> StatusLine {
        let bar = self.group.insert(0, ProgressBar::new(0));
        bar.set_style(style(STATUS));
        StatusLine(bar)
    }

    /// Counts a file as finished, whether it succeeded or not.
    pub(crate) fn one_more(&self) {
        self.whole.inc(1);
    }

    /// Removes the bar that counts files.
    pub(crate) fn finish(&self) {
        self.whole.finish_and_clear();
    }

    /// Prints a line of text, or a `notice` event.
    pub(crate) fn say(&self, text: &str) {
        self.report(text, "notice", json!({ "message": text }));
    }

    /// Prints a line of text, or the `event` that stands for it.
    pub(crate) fn report(&self, text: &str, event: &str, fields: Value) {
        if self.is_json {
            self.event(event, fields);
        } else {
            self.suspend(|| print_notice(text));
        }
    }

    /// Call this after each poll of `subject`. It prints the node's `reasons` once `progress` hasn't
    /// changed for ten seconds, and again when they change.
    pub fn waiting(&self, subject: &str, progress: impl Into<u64>, reasons: &[String]) {
        let mut stall = self.stall.lock();
        let line = stall.observe(subject, progress.into(), reasons, self.began.elapsed());

        if let Some(line) = line {
            self.suspend(|| print_notice(&table::printable(&line)));
        }
    }

    /// Like [`Self::waiting`], for a command whose text output already has each reason.
    pub(crate) fn waiting_with_json(&self, subject: &str, progress: u64, reasons: &[String]) {
        if self.is_json {
            self.waiting(subject, progress, reasons);
        }
    }

    /// Prints a warning as a line of text, or as a `warning` event.
    pub(crate) fn warn(&self, message: &str) {
        self.report(message, "warning", json!({ "message": message }));
    }

    /// Prints a line of text that has no JSON event.
    pub(crate) fn detail(&self, text: &str) {
        if !self.is_json {
            self.suspend(|| print_notice(text));
        }
    }

    /// Prints a JSON line, if the output is JSON.
    pub(crate) fn event(&self, event: &str, fields: Value) {
        if self.is_json {
            self.print_event(json!({ "event": event }), fields);
        }
    }

    /// Like [`Self::event`], for an event about the file at `path`.
    pub(crate) fn file_event(&self, path: &Path, event: &str, fields: Value) {
        if self.is_json {
            let path = path.display().to_string();
            self.print_event(json!({ "event": event, "path": path }), fields);
        }
    }

    fn print_event(&self, mut line: Value, fields: Value) {
        if let (Some(line), Value::Object(fields)) = (line.as_object_mut(), fields) {
            line.extend(fields);
        }
        output::report(self.output.as_deref(), line);
    }

    pub(crate) const fn is_json(&self) -> bool {
        self.is_json
    }

    /// Whether the bars are drawn on a terminal.
    pub(crate) const fn is_watched(&self) -> bool {
        self.is_watched
    }

    /// Runs `print` while the bars are hidden, so that they do not mix.
    pub(crate) fn suspend<T>(&self, print: impl FnOnce() -> T) -> T {
        self.group.suspend(print)
    }
}

/// A line among the bars, which disappears when it is dropped.
#[derive(Debug)]
pub(crate) struct StatusLine(ProgressBar);

impl StatusLine {
    pub(crate) fn set(&self, text: String) {
        self.0.set_message(text);
    }
}

impl Drop for StatusLine {
    fn drop(&mut self) {
        self.0.finish_and_clear();
    }
}

/// Progress of one file. Clones share its state.
#[derive(Debug, Clone)]
pub(crate) struct Progress {
    bars: Bars,
    /// Path of the file in JSON lines.
    path: PathBuf,
    bar: ProgressBar,
    is_json: bool,
    state: Arc<Mutex<State>>,
    last_line: Arc<Mutex<Option<Instant>>>,
    events: Arc<Mutex<UploadEvents>>,
}

/// Text to the right of the bar.
#[derive(Debug, Default)]
struct State {
    node: String,
    resumed_bytes: u64,
    has_rate: bool,
}

impl Progress {
    pub(crate) fn new(bars: &Bars, path: &Path, name: &str, size_bytes: u64) -> Self {
        let bars = bars.clone();
        let (is_json, is_watched) = (bars.is_json, bars.is_watched);
        // Insert above the bar that counts files, which is last.
        let bar = bars.group.insert_from_back(
            usize::from(!bars.whole.is_hidden()),
            ProgressBar::new(size_bytes),
        );
        bar.set_style(style(STARTING));
        bar.set_prefix(console::truncate_str(name, 32, "…").into_owned());
        if is_watched {
            bar.enable_steady_tick(Duration::from_millis(200));
        }
        Self {
            bars,
            path: path.to_owned(),
            bar,
            is_json,
            state: Arc::default(),
            last_line: Arc::default(),
            events: Arc::default(),
        }
    }

    /// Starts the bar at `bytes`, which the node already had; they do not count for the rate.
    pub(crate) fn resumed(&self, bytes: u64) {
        self.bar.set_position(bytes);
        self.bar.reset_eta();
        self.update_state(|state| state.resumed_bytes = bytes);
    }

    /// Shows the node that receives the file.
    pub(crate) fn to(&self, node: &str) {
        self.update_state(|state| node.clone_into(&mut state.node));
    }

    fn update_state(&self, change: impl FnOnce(&mut State)) {
        let mut state = self.state.lock();
        change(&mut state);
        let mut message = String::new();
        if !state.node.is_empty() {
            message = format!(", to {}", state.node);
        }
        if state.resumed_bytes > 0 {
            let bytes = table::bytes(state.resumed_bytes);
            message = format!("{message}, resumed at {bytes}");
        }
        self.bar.set_message(message);
    }

    /// Adds bytes that are durable on the node, and returns their total.
    pub(crate) fn advance(&self, bytes: u64) -> u64 {
        self.bar.inc(bytes);
        let mut state = self.state.lock();
        // The rate is estimated at a tick, so it lags behind the position.
        if !state.has_rate && self.bar.per_sec() >= 1.0 {
            state.has_rate = true;
            self.bar.set_style(style(BYTES));
        }
        self.bar.position()
    }

    /// Replaces the text to the right of the bar.
    pub(crate) fn say(&self, message: &str) {
        self.bar.set_message(format!(", {message}"));
    }

    /// Shows progress in thousandths of the work instead of bytes.
    pub(crate) fn work(&self, what: &str, permille: u16) {
        if self.bar.length() != Some(1000) || self.bar.position() > 1000 {
            self.bar.set_position(0);
            self.bar.set_length(1000);
        }
        self.bar.set_style(style(WORK));
        self.bar.set_position(permille.into());
        self.bar.set_message(what.to_owned());
    }

    /// Shows the progress of work on the cluster; see [`Self::work`] and [`Bars::waiting`].
    pub(crate) fn waiting(&self, what: &str, permille: u16, reasons: &[String]) {
        self.work(what, permille);
        self.bars
            .waiting(&self.path.to_string_lossy(), permille, reasons);
    }

    /// Prints a line of text above the bar, or by itself without one, unless the output is JSON.
    pub(crate) fn notice(&self, text: &str) {
        if !self.is_json {
            self.bars.suspend(|| print_notice(text));
        }
    }

    /// Prints a JSON line, if the output is JSON.
    pub(crate) fn event(&self, event: &str, fields: Value) {
        if self.is_json
            && let Some(fields) = self.events.lock().add(event, fields)
        {
            self.bars.file_event(&self.path, event, fields);
        }
    }

    /// Sets the video that the events of the file's upload name, until [`Self::end_upload`].
    pub(crate) fn begin_upload(&self, expected: ExpectedVideo) {
        *self.events.lock() = UploadEvents::new(expected);
    }

    /// Prints the events that were held back. `video` is `None` if the upload has failed.
    pub(crate) fn end_upload(&self, video: Option<VideoId>) {
        let held = std::mem::take(&mut *self.events.lock()).finish(video);
        for (event, fields) in held {
            self.bars.file_event(&self.path, &event, fields);
        }
    }

    /// Like [`Self::event`], for frequent events: prints at most one line per [`LINE_EVERY`].
    pub(crate) fn frequent(&self, event: &str, fields: impl FnOnce() -> Value) {
        if !self.is_json {
            return;
        }
        let now = Instant::now();
        {
            let mut last = self.last_line.lock();
            if last.is_some_and(|last| now.duration_since(last) < LINE_EVERY) {
                return;
            }
            *last = Some(now);
        }
        self.event(event, fields());
    }

    /// Removes the bar.
    pub(crate) fn clear(&self) {
        self.bar.finish_and_clear();
    }
}

#[expect(clippy::print_stderr, reason = "this is the command line")]
pub(crate) fn print_notice(text: &str) {
    eprintln!("{text}");
}

/// Confirms a change on standard error, unless the output is JSON.
pub(crate) fn confirm(shared: &Shared, text: &str) {
    if !shared.json {
        print_notice(text);
    }
}

fn style(template: &str) -> ProgressStyle {
    ProgressStyle::with_template(template).expect("the template is a constant")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn templates_are_valid() {
        style(BYTES);
        style(STARTING);
        style(FILES);
        style(WORK);
        style(STATUS);
    }

    #[test]
    fn resumed_bytes_are_part_of_the_position() {
        let shared = Shared {
            json: true,
            to: None,
            usual: String::new(),
            api_token: None,
        };
        let bars = Bars::new(&shared);
        let progress = Progress::new(&bars, Path::new("reel.mov"), "reel.mov", 100);
        progress.resumed(40);
        assert_eq!(progress.advance(10), 50);
    }
}
