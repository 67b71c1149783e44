//! Renders a subclip or a pull as the node does, and decodes files with ffmpeg.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use protocol::failure::Failure;
use protocol::file::{CopyMode, Output};
use protocol::id::BlobHash;
use protocol::media::FrameRange;
use protocol::media::isobmff::descend;
use protocol::media::manifest::Manifest;
use protocol::media::probe::Probe;
use protocol::media::pull::Part;
use protocol::worker::Task;
use testkit_base::samples;

pub(super) const INSTANT: &Output = &Output::Copy(CopyMode::Instant);
pub(super) const SMART: &Output = &Output::Copy(CopyMode::Smart);
pub(super) const ORIGINAL: &Output = &Output::Copy(CopyMode::Original);
pub(super) const PULL: &Output = &Output::Copy(CopyMode::Gops);

/// A rendered file.
pub(super) struct Export {
    pub(super) manifest: Manifest,
    /// The whole file, also if the manifest has a layout.
    pub(super) path: PathBuf,
    _folder: tempfile::TempDir,
}

pub(super) fn task(probe: &Probe, frames: FrameRange, output: &Output) -> Task {
    samples::file_task(probe.clone(), frames, output.clone()).into()
}

impl Export {
    /// The content of a box in the sample table of the first track.
    pub(super) fn content(&self, kind: [u8; 4]) -> Option<Vec<u8>> {
        let bytes = fs::read(&self.path).expect("a file");
        let path = [*b"moov", *b"trak", *b"mdia", *b"minf", *b"stbl", kind];
        descend(&bytes, &path).map(<[u8]>::to_vec)
    }

    pub(super) fn render(source: &Path, mut task: Task) -> Result<Self, Failure> {
        if let Task::File(task) = &mut task {
            task.size_bytes = fs::metadata(source).expect("a file").len();
        }
        let folder = tempfile::tempdir().expect("a temporary folder");
        let request = samples::request(source, "A001C001.mxf", folder.path(), task);
        worker::render(&request, &mut |_| ())?;

        let manifest = media::verify::unit(folder.path(), &request.task).expect("the node agrees");
        let path = folder
            .path()
            .join(&manifest.subclip.as_ref().expect("a file").name);
        assert_eq!(fs::read_dir(folder.path()).expect("a folder").count(), 2);

        if let Some(layout) = &manifest.layout {
            let [stored, original] = [&path, source].map(|path| fs::read(path).expect("a file"));
            assert!(layout.fits(stored.len() as u64, original.len() as u64));
            assert!(
                layout
                    .extents
                    .is_sorted_by(|a, b| a.offset + a.length <= b.offset)
            );

            let index = |at: u64| usize::try_from(at).expect("a small file");
            let parts = layout.parts(&(0..layout.size_bytes)).into_iter();
            let parts = parts.map(|part| match part {
                Part::Stored(range) => &stored[index(range.start)..index(range.end)],
                Part::Original(range) => &original[index(range.start)..index(range.end)],
            });
            let whole = parts.collect::<Vec<_>>().concat();
            assert_eq!(BlobHash::of(&whole), layout.blake3);
            fs::write(&path, whole).expect("writable");
        }
        Ok(Self {
            manifest,
            path,
            _folder: folder,
        })
    }
}

/// What ffmpeg decodes from a file.
pub(super) struct Decoded {
    /// The MD5 of each frame.
    pub(super) frames: Vec<String>,
    /// The same if edit lists are ignored; empty unless that was asked for.
    pub(super) unedited: Vec<String>,
    /// The samples of each audio track, with 32 bits.
    pub(super) audio: Vec<Vec<u8>>,
}

impl Decoded {
    pub(super) fn of(path: &Path, audio_tracks: usize, also_unedited: bool) -> Self {
        let folder = tempfile::tempdir().expect("a temporary folder");
        let mut command = Command::new("ffmpeg");
        command.current_dir(folder.path());
        command.args(["-v", "error", "-nostdin", "-vsync", "passthrough"]);
        command.args(["-threads", "1", "-i"]).arg(path);
        if also_unedited {
            command
                .args(["-ignore_editlist", "1", "-threads", "1", "-i"])
                .arg(path);
            command.args(["-map", "1:v:0", "-f", "framemd5", "unedited"]);
        }
        command.args(["-map", "0:v:0", "-f", "framemd5", "frames"]);
        for track in 0..audio_tracks {
            command.args([
                "-map",
                &format!("0:a:{track}"),
                "-f",
                "s32le",
                &track.to_string(),
            ]);
        }
        let output = command.output().expect("ffmpeg is installed");
        assert!(output.status.success(), "{output:?}");

        let hashes = |name: &str| {
            let text = fs::read_to_string(folder.path().join(name)).unwrap_or_default();
            let lines = text.lines().filter(|line| !line.starts_with('#'));
            lines
                .filter_map(|line| Some(line.rsplit_once(' ')?.1.to_owned()))
                .collect()
        };
        let samples = |track: usize| fs::read(folder.path().join(track.to_string()));
        Self {
            frames: hashes("frames"),
            unedited: hashes("unedited"),
            audio: (0..audio_tracks)
                .map(|track| samples(track).expect("decoded"))
                .collect(),
        }
    }
}
