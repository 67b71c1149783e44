//! Describes the folders that frames come from, because shot names repeat.

use std::path::Path;

use api_types::library::sequence::SourceFolder;
use protocol::sequence::{FrameNumber, NumberRange};

use super::sequence::find::folder_name;

/// More ranges than this are sent as one.
const RANGES_SENT: usize = 256;

/// Describes the frames `numbers`, which are in ascending order, of the folder `dir`.
pub(super) fn of_frames(dir: &Path, numbers: &[FrameNumber]) -> SourceFolder {
    let mut runs: Vec<&[FrameNumber]> = numbers.chunk_by(|one, next| one + 1 == *next).collect();
    if runs.len() > RANGES_SENT {
        runs = vec![numbers];
    }
    let frames = runs.into_iter().map(|run| NumberRange {
        first: run[0],
        last: run[run.len() - 1],
    });
    SourceFolder {
        folder: folder_name(dir),
        frames: frames.collect(),
    }
}
