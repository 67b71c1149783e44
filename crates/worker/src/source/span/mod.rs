//! Presents the files of a spanned recording as one virtual file, without copying them.
//!
//! While a task with [`Request::parts`] runs, every [`Original`] that is opened at the path of its
//! input reads the whole recording. The same applies to the parts of a synced recording.

mod probe;
pub(crate) mod source;

use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use container::join::recipe::Recipe;
use container::join::{DIFFERENT_FORMATS, Error, mp4, op_atom, op1a, ts, wave};
use container::mxf;
use parking_lot::Mutex;
use protocol::failure::{Failure, FailureClass, FailureCode};
use protocol::worker::{Request, Task};

pub(crate) use self::probe::complete_probe;
use crate::base::parser_log;
use crate::source::check::{Magic, source_unreadable};
use crate::source::original::{DiskFile, Original};

/// The recordings of the running tasks, by the path of their first file.
static MOUNTED: Mutex<BTreeMap<PathBuf, Recording>> = Mutex::new(BTreeMap::new());

/// Number of bytes that identify a container, and the operational pattern of MXF.
const HEAD_BYTES: u64 = 4096;

#[derive(Debug, Clone)]
pub(crate) struct Recording {
    pub(crate) files: Arc<[Arc<DiskFile>]>,
    pub(crate) recipe: Arc<Recipe>,
    /// Whether the files are interleaved MXF files that are only concatenated so far. That is enough
    /// to read ranges by the seek index, whereas patching them would fetch a chunk of every
    /// partition.
    needs_patches: bool,
}

/// Keeps a recording available until it is dropped.
#[derive(Debug)]
pub(crate) struct Mount(PathBuf);

impl Drop for Mount {
    fn drop(&mut self) {
        MOUNTED.lock().remove(&self.0);
    }
}

/// The paths of all files of `request`, in order.
pub(crate) fn paths(request: &Request) -> Vec<&Path> {
    let all = std::iter::once(&request.input).chain(&request.parts);
    all.map(Path::new).collect()
}

/// Joins the files of the input of `request` and those of its synced recording, if there are several.
pub(crate) fn mount(request: &Request) -> Result<Vec<Mount>, Failure> {
    let is_probe = matches!(request.task, Task::Probe);
    let synced = request.task.recording().map(|it| (&it.input, &it.parts));
    let all = std::iter::once((&request.input, &request.parts)).chain(synced);
    let mut mounts = Vec::new();
    for (input, parts) in all.filter(|(_, parts)| !parts.is_empty()) {
        let paths: Vec<&Path> = std::iter::once(input).chain(parts).map(Path::new).collect();
        let recording = Recording::join(&paths, is_probe).map_err(failure)?;
        MOUNTED.lock().insert(input.into(), recording);
        mounts.push(Mount(input.into()));
    }
    Ok(mounts)
}

/// The recording whose first file is at `path`.
pub(crate) fn mounted(path: &Path) -> Option<Recording> {
    MOUNTED.lock().get(path).cloned()
}

/// Makes the recording at `path` readable by a demuxer.
fn prepare_for_demuxer(path: &Path) -> Result<(), Failure> {
    if let Some(mut recording) = mounted(path).filter(|it| it.needs_patches) {
        let recipe = op1a::join(&mut readers(&recording.files)).map_err(failure)?;
        (recording.recipe, recording.needs_patches) = (Arc::new(recipe), false);
        MOUNTED.lock().insert(path.to_owned(), recording);
    }
    Ok(())
}

impl Recording {
    /// Only the probe checks what other tasks can rely on, because they may have to fetch every byte
    /// that they read.
    fn join(paths: &[&Path], is_probe: bool) -> Result<Self, Error> {
        let files = paths.iter().map(|path| DiskFile::open(path).map(Arc::new));
        let files: Arc<[_]> = files.collect::<io::Result<_>>()?;
        let mut readers = readers(&files);
        let head = readers[0].read_up_to(0, HEAD_BYTES)?;
        let concatenation = Recipe::concatenation(readers.iter().map(Original::size_bytes));
        // This is only the start of the header, so most of the metadata is missing.
        let is_atom = mxf::facts(&head, &mut drop).is_some_and(|facts| facts.is_atom);
        let (recipe, needs_patches) = match Magic::of(&head) {
            Some(Magic::Mp4) => (mp4::join(&mut readers, &mut parser_log::skipped)?, false),
            Some(Magic::Mxf) if is_atom => (op_atom::join(&mut readers)?, false),
            Some(Magic::Mxf) if is_probe => (op1a::join(&mut readers)?, false),
            Some(Magic::Mxf) => (concatenation, true),
            Some(Magic::Pcm) => (wave::join(&mut readers, &mut parser_log::skipped)?, false),
            Some(Magic::TransportStream) => {
                if is_probe {
                    ts::check(&mut readers)?;
                }
                (concatenation, false)
            }
            _ => return Err(DIFFERENT_FORMATS.because("files of this container can't be joined")),
        };
        Ok(Self {
            files,
            recipe: Arc::new(recipe),
            needs_patches,
        })
    }
}

fn readers(files: &[Arc<DiskFile>]) -> Vec<Original> {
    files.iter().cloned().map(Original::of_file).collect()
}

fn failure(error: Error) -> Failure {
    match error {
        Error::Io(error) => source_unreadable(error),
        Error::Mismatch { reason, detail } => Failure::new(
            FailureClass::Input,
            FailureCode::PartsMismatch,
            format!("The files of this recording cannot be joined, because {reason}."),
            format!("{reason}: {detail}"),
        ),
    }
}
