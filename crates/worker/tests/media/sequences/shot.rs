//! A folder of frames that is mounted as a sequence.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Arc;

use parking_lot::Mutex;
use protocol::media::FrameRange;
use protocol::media::manifest::Manifest;
use protocol::media::probe::Probe;
use protocol::sequence::FrameNumber;
use protocol::sequence::list::{Frame, FrameList, Location};
use protocol::sequence::name::Pattern;
use protocol::worker::Task;
use tempfile::TempDir;
use worker::source::sequence::{self, Error, Folder, Mount, Source};

use crate::render::{joined, ladder, probe, rendered};

pub(crate) struct Shot {
    folder: TempDir,
    /// The frame list.
    pub(crate) input: PathBuf,
    /// The frames that have been read, in order.
    pub(crate) reads: Arc<Mutex<Vec<FrameNumber>>>,
    _mount: Mount,
}

#[derive(Debug)]
struct Logged(Folder, Arc<Mutex<Vec<FrameNumber>>>);

impl Source for Logged {
    fn read(&self, number: FrameNumber) -> Result<Vec<u8>, Error> {
        self.1.lock().push(number);
        self.0.read(number)
    }
}

impl Shot {
    /// An empty file stands for one that was deleted from storage.
    pub(crate) fn new(files: impl IntoIterator<Item = (FrameNumber, Vec<u8>)>) -> Self {
        gst::init().expect("GStreamer is installed");
        let folder = tempfile::tempdir().expect("a temporary folder");
        let pattern = Pattern {
            prefix: "sh010.".to_owned(),
            padding: 4,
            suffix: ".exr".to_owned(),
        };
        let mut list = FrameList::new(pattern.clone());
        list.merge(files.into_iter().map(|(number, bytes)| {
            fs::write(folder.path().join(pattern.filename(number)), &bytes).expect("writable");
            Frame {
                number,
                size_bytes: bytes.len() as u64,
                hash: None,
                location: if bytes.is_empty() {
                    Location::Gone
                } else {
                    Location::InPlace { modified_ns: 0 }
                },
            }
        }));
        let (path, input) = (folder.path().to_owned(), folder.path().join("list"));
        fs::write(&input, list.to_bytes()).expect("writable");
        let reads = Arc::default();
        let source = Logged(Folder { path, pattern }, Arc::clone(&reads));
        let mount = sequence::mount(input.to_str().expect("a plain path"), source, None);
        Self {
            folder,
            input,
            reads,
            _mount: mount.expect("a valid list"),
        }
    }

    pub(crate) fn probe(&self) -> Probe {
        let probe = probe(&self.input).expect("a frame is readable");
        media::verify::facts(&probe).expect("plausible");
        probe
    }

    /// Renders a piece, and returns its top rendition as a file.
    pub(super) fn piece(&self, probe: &Probe, start: u64, end: u64) -> (PathBuf, Manifest) {
        let output = tempfile::tempdir_in(&self.folder).expect("writable").keep();
        let task = Task::Ladder(ladder(probe, FrameRange { start, end }));
        let manifest = rendered(&self.input, &output, &task).expect("rendered");
        (joined(&output, &manifest.tracks[0]), manifest)
    }
}

/// The colour of each frame of a video at a position, given as fractions of its size.
pub(super) fn colours_at(path: &Path, x: &str, y: &str) -> Vec<[u8; 3]> {
    let scale = "scale=flags=accurate_rnd+full_chroma_int";
    let filter = format!("crop=2:2:iw*{x}:ih*{y},{scale},format=rgb24");
    let output = Command::new("ffmpeg")
        .args(["-v", "error", "-nostdin", "-i"])
        .arg(path)
        .args(["-vf", &filter, "-fps_mode", "passthrough"])
        .args(["-f", "rawvideo", "-"])
        .output()
        .expect("ffmpeg is installed");
    let pixels = output.stdout.as_chunks::<3>().0.iter();
    pixels.step_by(4).copied().collect()
}

/// The colour at the centre of each frame.
pub(super) fn colours(path: &Path) -> Vec<[u8; 3]> {
    colours_at(path, "0.5", "0.5")
}
