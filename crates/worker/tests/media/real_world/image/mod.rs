//! Crop, orientation, alpha and changes of the frame size.

mod alpha;
mod geometry;
mod hdr;
mod levels;
mod range;
mod sizes;
mod unsupported;

use std::fs;
use std::path::{Path, PathBuf};

use protocol::media::FrameRange;
use protocol::media::probe::Probe;
use protocol::preset::Preset;
use protocol::subclip::Mode;
use protocol::worker::Task;

use crate::acceptance::proxy_with_lut;
use crate::real_world::{VIDEO_STREAM, convert_all};
use crate::render::ffmpeg;
use crate::render::{joined, ladder, rendered, stills};
use crate::subclips::cut;

/// A generated file in a temporary folder.
struct Video {
    folder: tempfile::TempDir,
    path: PathBuf,
}

impl Video {
    /// Encodes the output of the filter graph `source`.
    fn new(name: &str, source: &str, options: &str) -> Self {
        gst::init().expect("GStreamer is installed");
        let folder = tempfile::tempdir().expect("a temporary folder");
        let path = folder.path().join(name);
        ffmpeg(&["-f", "lavfi", "-i", source], options, &path);
        Self { folder, path }
    }

    fn edit(self, change: impl FnOnce(&mut Vec<u8>)) -> Self {
        let mut bytes = fs::read(&self.path).expect("readable");
        change(&mut bytes);
        fs::write(&self.path, bytes).expect("written");
        self
    }

    /// Adds a box to the H.264 sample entry of a file whose index comes last.
    fn with_box(self, kind: &[u8], content: &[u8]) -> Self {
        self.with_box_in(
            &["moov", "trak", "mdia", "minf", "stbl", "stsd", "avc1"],
            kind,
            content,
        )
    }

    fn with_box_in(self, path: &[&str], kind: &[u8], content: &[u8]) -> Self {
        let added = boxed(kind, content);
        self.edit(|bytes| {
            let (mut start, mut end) = (0, 0);
            for parent in path {
                start += find(&bytes[start..], parent.as_bytes()) - 4;
                let size = u32::from_be_bytes(*bytes[start..].first_chunk().expect("a size"));
                end = start + size as usize;
                let size = size + u32::try_from(added.len()).expect("small");
                bytes[start..start + 4].copy_from_slice(&size.to_be_bytes());
            }
            bytes.splice(end..end, added);
        })
    }

    /// Overwrites the four scale and rotation values of the matrix in `tkhd` or `mvhd`.
    fn with_matrix(self, header: &str, values: [i32; 4]) -> Self {
        self.edit(|bytes| {
            let matrix = find(bytes, header.as_bytes()) + if header == "tkhd" { 44 } else { 40 };
            for (offset, value) in [0, 4, 12, 16].into_iter().zip(values) {
                bytes[matrix + offset..][..4].copy_from_slice(&value.to_be_bytes());
            }
        })
    }

    /// Adds elements to the `Video` element of a Matroska file from ffmpeg, in place of the padding
    /// before its segment information. This moves the elements that the seek head lists, so the
    /// seek head becomes padding too.
    fn with_elements(self, elements: &[u8]) -> Self {
        self.edit(|bytes| {
            let last = |bytes: &[u8], id: &[u8]| {
                let head = &bytes[..find(bytes, &[0x1f, 0x43, 0xb6, 0x75])];
                head.windows(id.len())
                    .rposition(|it| it == id)
                    .expect("an element")
            };
            let seek_head = find(bytes, &[0x11, 0x4d, 0x9b, 0x74]);
            let info = last(bytes, &[0x15, 0x49, 0xa9, 0x66]);
            let tracks = last(bytes, &[0x16, 0x54, 0xae, 0x6b]);
            let track = tracks + find(&bytes[tracks..], &[0xae, 0x01]);
            let sizes = bytes[track..].windows(3);
            let video = sizes
                .take(200)
                .position(|it| it[0] == 0xe0 && it[2] == 0xb0);
            let video = track + video.expect("a video element");
            // The size of `Tracks` is written again with eight bytes.
            let size_bytes = track - tracks - 4;
            let fold = |sum, byte: &u8| sum << 8 | usize::from(*byte);
            let size = bytes[tracks + 4..track].iter().fold(0, fold) ^ 1 << (7 * size_bytes);
            let long = |size: usize| (1_u64 << 56 | size as u64).to_be_bytes();
            let track_size = bytes[track + 2..track + 9].iter().fold(0, fold);
            bytes[video + 1] += u8::try_from(elements.len()).expect("small");
            bytes.splice(video + 2..video + 2, elements.iter().copied());
            bytes[track + 1..track + 9].copy_from_slice(&long(track_size + elements.len()));
            bytes.splice(tracks + 4..track, long(size + elements.len()));
            let padding = info - seek_head - elements.len() - (8 - size_bytes) - 9;
            bytes.splice(
                seek_head..info,
                [&[0xec][..], &long(padding), &vec![0; padding]].concat(),
            );
        })
    }

    fn probe(&self) -> Probe {
        let probe = probe_of(&self.path);
        protocol::media::probe_check::check(&probe).expect("plausible");
        probe
    }

    /// Renders a rendition, its sprite sheet and posters, and returns one file of each.
    fn playback(&self, probe: &Probe) -> [PathBuf; 3] {
        let folder = self.folder.path().join("ladder");
        let task = Task::Ladder(ladder(probe, all_frames(probe)));
        let manifest = rendered(&self.path, &folder, &task).expect("a ladder");
        let posters = self.folder.path().join("posters");
        let poster = rendered(&self.path, &posters, &stills(probe)).expect("posters");
        [
            joined(&folder, &manifest.tracks[0]),
            folder.join(&manifest.sheets[0].object.name),
            posters.join(&poster.stills[0].object.name),
        ]
    }

    fn proxy(&self, probe: &Probe, preset: &Preset) -> PathBuf {
        let (_folder, file, _) = proxy_with_lut(&self.path, probe, preset, None).expect("a proxy");
        self.keep(&file, "proxy.mov")
    }

    fn subclip(&self, probe: &Probe, start: u64, mode: Mode) -> PathBuf {
        let frames = FrameRange {
            start,
            ..all_frames(probe)
        };
        let (_folder, file) = cut(&self.path, probe, frames, mode).expect("a subclip");
        self.keep(&file, &format!("{mode:?}.mov"))
    }

    fn keep(&self, file: &Path, name: &str) -> PathBuf {
        let path = self.folder.path().join(name);
        fs::copy(file, &path).expect("copied");
        path
    }
}

fn probe_of(path: &Path) -> Probe {
    crate::render::probe(path).expect("supported")
}

fn all_frames(probe: &Probe) -> FrameRange {
    FrameRange {
        start: 0,
        end: probe.video.frames,
    }
}

fn prores_proxy() -> Preset {
    Preset::built_in().pop().expect("there are presets")
}

fn boxed(kind: &[u8], content: &[u8]) -> Vec<u8> {
    let size = u32::try_from(content.len() + 8).expect("small");
    [&size.to_be_bytes(), kind, content].concat()
}

fn find(bytes: &[u8], needle: &[u8]) -> usize {
    let position = bytes.windows(needle.len()).position(|it| it == needle);
    position.unwrap_or_else(|| panic!("{needle:x?} is missing"))
}

/// Checks the mean brightness of the cells in a grid over the last frame of `file`, as ffmpeg shows
/// it after `filter`.
#[track_caller]
fn check_grid(file: &Path, filter: &str, expected: &[&[u8]]) {
    check_grids([file.to_owned()], filter, expected);
}

/// Like [`check_grid`], for several files.
#[track_caller]
fn check_grids(files: impl IntoIterator<Item = PathBuf>, filter: &str, expected: &[&[u8]]) {
    let (columns, rows) = (expected[0].len(), expected.len());
    let options = format!(
        "-vf {filter},format=rgb24,scale={columns}:{rows}:flags=area -pix_fmt gray -f rawvideo"
    );
    let files: Vec<PathBuf> = files.into_iter().collect();
    let jobs: Vec<_> = files
        .iter()
        .map(|file| (file.as_path(), VIDEO_STREAM, options.as_str()))
        .collect();
    for (file, frames) in files.iter().zip(convert_all(&jobs)) {
        let found = &frames[frames.len() - columns * rows..];
        let is_near = found
            .iter()
            .zip(expected.concat())
            .all(|(a, b)| a.abs_diff(b) <= 8);
        assert!(
            is_near,
            "{}: {found:?} instead of {expected:?}",
            file.display()
        );
    }
}
