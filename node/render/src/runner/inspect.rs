//! Decodes single frames of image sequences for users who inspect them.
//!
//! This is part of serving a request rather than a job, so it needs no slot and no leader, and
//! works while rendering is paused. Dropping a future of this module kills its worker.

use std::fs::File;
use std::io::{self, Read as _};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use catalog::sequence::unavailable::FramePolicy;
use node_base::runtime::blocking;
use node_storage::sequence::Reader;
use protocol::failure::Failure;
use protocol::id::VideoId;
use protocol::sequence::PIXELS_MAX;
use protocol::worker::{InspectTask, Task};
use tokio::sync::Semaphore;
use tokio_util::sync::CancellationToken;

use super::fetched_frames::FetchedFrames;
use crate::local_workers::empty_folder;
use crate::process::disk_failure;
use crate::process::{self, End, Launcher, Supplier, TimeLimits};
use crate::task::SequenceInput;

/// Number of frames that are decoded at once. Each takes a core, and memory for its whole file.
const AT_ONCE: usize = 2;
/// How long a request waits for its turn. It holds no frame until then.
const WAIT_MAX: Duration = Duration::from_secs(10);
/// More than any image needs, even if it can't be compressed.
const IMAGE_MAX_BYTES: u64 = PIXELS_MAX * 8;

/// Why there is no image.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error("this node is busy decoding other frames")]
    Busy,
    /// No reachable node or storage has the file as it was listed.
    #[error("the frame can't be read: {0}")]
    Unavailable(String),
    #[error("{}", .0.message)]
    Failed(Failure),
}

/// Runs the workers that decode frames. Cheap to clone.
#[derive(Debug, Clone)]
pub struct Inspector {
    /// The absolute path of a folder for results. It is emptied at every start.
    folder: PathBuf,
    launcher: Arc<Launcher>,
    reader: Reader,
    turns: Arc<Semaphore>,
}

impl Inspector {
    pub fn new(options: &crate::Options, reader: Reader) -> Result<Self, crate::Error> {
        Ok(Self {
            folder: empty_folder(options, "inspect")?,
            launcher: Arc::new(Launcher::new(options.process.clone())),
            reader,
            turns: Arc::new(Semaphore::new(AT_ONCE)),
        })
    }

    /// Fetches a frame of `video` from wherever it is, and returns it as a PNG file.
    pub async fn image(&self, video: VideoId, task: InspectTask) -> Result<Vec<u8>, Error> {
        let turn = tokio::time::timeout(WAIT_MAX, self.turns.acquire()).await;
        let _turn = turn.ok().and_then(Result::ok).ok_or(Error::Busy)?;
        let (task, originals) = (Task::Inspect(Box::new(task)), self.reader.originals());
        let input = originals
            .catalog()
            .read(|catalog| SequenceInput::new(catalog, &task, FramePolicy::Strict))
            .map_err(Error::Failed)?;
        let frames = Box::pin(FetchedFrames::open(self.reader.clone(), video, input)).await;
        let frames = frames.map_err(|error| Error::Unavailable(error.to_string()))?;
        let folder = tempfile::tempdir_in(&self.folder).map_err(|error| disk_error(&error))?;
        let list = std::path::absolute(originals.store().path(&frames.list_hash));
        let list = list.map_err(|error| disk_error(&error))?;
        let request = process::request(task, &list, folder.path());
        let request = request.map_err(|error| disk_error(&error))?;
        let (clocks, stop) = (TimeLimits::of(&request.task), CancellationToken::new());
        let supplier = Some(Supplier::Frames(&frames));
        let run = self
            .launcher
            .run_with(&request, supplier, clocks, |_| {}, |_| {}, &stop);
        let end = Box::pin(run).await;
        match (end, frames.take_error()) {
            (End::Done(_), _) => {
                let image = blocking(move || read_image(folder.path())).await;
                image.map_err(|error| disk_error(&error))
            }
            (End::Failed(failure), None) => Err(Error::Failed(failure)),
            (_, reason) => Err(Error::Unavailable(reason.unwrap_or_default())),
        }
    }
}

/// The sandbox lets a worker create only regular files and folders.
fn read_image(folder: &Path) -> io::Result<Vec<u8>> {
    let mut image = Vec::new();
    let file = File::open(folder.join(InspectTask::FILE))?;
    file.take(IMAGE_MAX_BYTES).read_to_end(&mut image)?;
    Ok(image)
}

fn disk_error(error: &dyn std::error::Error) -> Error {
    Error::Failed(disk_failure(error))
}
