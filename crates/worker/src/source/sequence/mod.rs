//! Reads image sequences as videos.
//!
//! The input of a task is the frame list. While it is [`mount`]ed with a [`Source`] of the frames'
//! files, every pipeline that opens it gets the decoded frames as plain RGB video.

mod decode;
pub(crate) mod inspect;
mod parallel;
mod playback;
mod probe;
mod source;
mod typical;

use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;

use colour::Converter;
use parking_lot::Mutex;
use protocol::failure::{Failure, FailureClass, FailureCode};
use protocol::media::FrameRange;
use protocol::preset::Lut;
use protocol::sequence::colour::Transform;
use protocol::sequence::list::{Frame, FrameList};
use protocol::sequence::{BadFrame, FILE_MAX_BYTES, FrameNumber};
use protocol::worker::Task;

use self::decode::Decoder;
pub(crate) use self::playback::{Precision, open_video};
pub(crate) use self::source::Pipe;
pub use self::source::{Error, Folder, Source};
use crate::base::pipeline::internal;
use crate::source::check::source_unreadable;

/// The codec in the probe result of every sequence.
pub(crate) const CODEC: &str = "image_sequence";

/// Maximum number of files that are tried in the search for a readable frame.
const SEARCH_FILES: usize = 100;
/// Maximum number of bad frames that one task reports.
pub(crate) const REPORTED_MAX: usize = 1000;
/// Maximum length of the reason for a bad frame, in characters.
const REASON_MAX: usize = 200;
/// The reason for a frame whose file is gone.
const DELETED: &str = "The file was deleted from storage.";
/// The reason for a frame that never had a file.
const MISSING: &str = "The frame is missing.";

/// The sequences of the running tasks, by the path of their frame list.
static MOUNTED: Mutex<BTreeMap<String, Arc<Sequence>>> = Mutex::new(BTreeMap::new());

/// Keeps a sequence available until it is dropped.
#[derive(Debug)]
pub struct Mount(String);

impl Drop for Mount {
    fn drop(&mut self) {
        MOUNTED.lock().remove(&self.0);
    }
}

/// Makes tasks whose input is the frame list at `path` read their frames from `source`. They must
/// run one at a time. `lut` is that of the view.
///
/// # Errors
/// The frame list can't be read.
pub fn mount(path: &str, source: impl Source, lut: Option<Lut>) -> Result<Mount, Failure> {
    let bytes = std::fs::read(path).map_err(source_unreadable)?;
    let sequence = Sequence {
        list: FrameList::from_bytes(&bytes).map_err(source_unreadable)?,
        source: Box::new(source),
        lut,
        state: Mutex::default(),
    };
    MOUNTED.lock().insert(path.to_owned(), Arc::new(sequence));
    Ok(Mount(path.to_owned()))
}

/// The sequence whose frame list is at `path`.
pub(crate) fn mounted(path: &str) -> Option<Arc<Sequence>> {
    MOUNTED.lock().get(path).cloned()
}

/// A mounted sequence.
#[derive(Debug)]
pub(crate) struct Sequence {
    list: FrameList,
    source: Box<dyn Source>,
    lut: Option<Lut>,
    state: Mutex<TaskState>,
}

/// What the pipelines of one task share.
#[derive(Debug, Default)]
struct TaskState {
    threads: usize,
    /// The only frames that may be held over a gap. Guests must see none outside an item.
    bounds: Option<FrameRange>,
    /// Whether missing frames count as bad. Unlike renditions, files aren't updated when they arrive.
    reports_missing: bool,
    converter: Option<Arc<Converter>>,
    bad_frames: BTreeMap<FrameNumber, String>,
}

impl Sequence {
    pub(crate) fn begin(&self, task: &Task) {
        let threads = match task {
            Task::Ladder(task) => task.threads,
            Task::File(task) => task.threads,
            Task::StringoutPiece(task) => task.threads,
            _ => 1,
        };
        let bounds = match task {
            Task::StringoutPiece(task) => task.piece.item.map(|item| item.source),
            _ => None,
        };
        *self.state.lock() = TaskState {
            bounds,
            reports_missing: matches!(task, Task::File(_) | Task::StringoutPiece(_)),
            threads: threads.max(1).into(),
            ..TaskState::default()
        };
    }

    /// The frames of `task` that were replaced by others. Posters only sample frames, and report
    /// none.
    pub(crate) fn bad_frames(&self, task: &Task) -> Vec<BadFrame> {
        if matches!(task, Task::Stills(_)) {
            return Vec::new();
        }
        let bad_frames = std::mem::take(&mut self.state.lock().bad_frames);
        let describe = |(number, reason)| BadFrame {
            number,
            filename: self.list.pattern.filename(number),
            reason,
        };
        bad_frames.into_iter().map(describe).collect()
    }

    fn report(&self, number: FrameNumber, reason: String) {
        let bad_frames = &mut self.state.lock().bad_frames;
        if bad_frames.len() < REPORTED_MAX {
            bad_frames.insert(number, reason);
        }
    }

    /// Reports the missing frames of `range`, whose index 0 has the number `first`.
    fn report_missing(&self, first: FrameNumber, range: FrameRange) {
        if !self.state.lock().reports_missing {
            return;
        }

        let frames = &self.list.frames;
        let step = u64::from(self.list.step());
        let numbers = (range.start..range.end).map(|index| first.saturating_add_unsigned(index));
        let missing = numbers.filter(|&number| {
            let earlier = &frames[..frames.partition_point(|frame| frame.number <= number)];
            earlier
                .last()
                .is_none_or(|frame| frame.number.abs_diff(number) >= step)
        });
        for number in missing.take(REPORTED_MAX) {
            self.report(number, MISSING.to_owned());
        }
    }

    fn decoder(&self, transform: Transform, layer: Option<String>) -> Result<Decoder, Failure> {
        let mut state = self.state.lock();
        let converter = match state.converter.take() {
            Some(converter) => converter,
            None => Converter::new(transform, self.lut.as_ref())
                .map_err(|error| internal(&error.to_string()))?
                .into(),
        };
        Ok(Decoder {
            converter: Arc::clone(state.converter.insert(converter)),
            transform,
            layer,
            default_layer: None,
        })
    }

    fn read(&self, frame: &Frame) -> Result<Vec<u8>, Error> {
        if !frame.has_file() {
            return Err(Error::bad(DELETED));
        }
        if frame.size_bytes > FILE_MAX_BYTES {
            return Err(frames::Error::FileTooLarge.into());
        }
        self.source.read(frame.number)
    }
}

/// Runs a decoder. If it panics, only that frame is lost.
fn guarded<T>(decode: impl FnOnce() -> Result<T, Error>) -> Result<T, Error> {
    catch_unwind(AssertUnwindSafe(decode)).unwrap_or_else(|_| {
        Err(frames::Error::Damaged("the decoder failed on it".to_owned()).into())
    })
}

/// The failure of a task that finds nothing to show. `reason` is why `filename` can't be shown.
fn no_readable_frame(filename: &str, reason: &str) -> Failure {
    let message = format!("No frame of this image sequence can be read. {filename}: {reason}");
    Failure::new(FailureClass::Input, FailureCode::Undecodable, message, "")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_panicking_decoder_gives_a_bad_frame() {
        let result = guarded::<()>(|| panic!("index out of bounds"));
        assert!(matches!(result, Err(Error::Bad(reason)) if reason.contains("damaged")));
    }
}
