//! Builds manifest entries and worker tasks. Change their fields with struct update syntax.

use std::fs;
use std::path::Path;

use protocol::file::{LutSource, Output, Spec};
use protocol::id::{BlobHash, CardId};
use protocol::media::manifest::{Object, Segment, Still, Track, TrackKind};
use protocol::media::probe::Probe;
use protocol::media::{FrameRange, Rendition, Resolution, VideoCodec};
use protocol::preset::{Lut, Preset};
use protocol::subclip::Mode;
use protocol::upload::card::CardLocation;
use protocol::worker::{FileTask, LadderTask, Request, Task, Urgency};

pub const fn resolution(width: u32, height: u32) -> Resolution {
    Resolution { width, height }
}

/// The location of a file on a card named `A001`.
pub fn location(card: CardId, path: impl Into<String>) -> CardLocation {
    CardLocation {
        card,
        name: "A001".to_owned(),
        path: path.into(),
        files: None,
        expected: None,
    }
}

pub fn object(name: impl Into<String>, size_bytes: u64, blake3: BlobHash) -> Object {
    Object {
        name: name.into(),
        size_bytes,
        blake3,
    }
}

/// An object with the content `bytes`, named `STEM-HASH.EXTENSION` as a worker names it.
pub fn hashed_object(stem: &str, extension: &str, bytes: &[u8]) -> Object {
    let blake3 = BlobHash::of(bytes);
    let name = format!("{stem}-{}.{extension}", blake3.short());
    object(name, bytes.len() as u64, blake3)
}

/// Writes a [`hashed_object`] into `folder`.
pub fn write_object(folder: &Path, stem: &str, extension: &str, bytes: &[u8]) -> Object {
    let object = hashed_object(stem, extension, bytes);
    let path = folder.join(&object.name);
    fs::create_dir_all(path.parent().expect("joined")).expect("the folder can be created");
    fs::write(path, bytes).expect("the object can be written");
    object
}

/// A thumbnail that has the full width of its class.
pub fn still(width: u32, height: u32, object: Object) -> Still {
    Still {
        resolution: resolution(width, height),
        width_class: width,
        object,
    }
}

/// A stereo AAC track at 48 kHz named `audio`, without a language or a label.
pub fn aac_track(init: Object, segments: Vec<Segment>) -> Track {
    Track {
        name: "audio".to_owned(),
        kind: TrackKind::Audio {
            channels: 2,
            sample_rate: 48_000,
            language: None,
            label: None,
        },
        codec: "mp4a.40.2".to_owned(),
        timescale: 48_000,
        init,
        segments,
    }
}

/// A rendition with the default codec and the source's frame rate.
pub fn rendition(name: impl Into<String>, resolution: Resolution, video_kbps: u32) -> Rendition {
    Rendition {
        name: name.into(),
        resolution,
        video_kbps,
        skipped: 0,
        codec: VideoCodec::H264,
    }
}

/// A background task with two threads, two GOPs per segment and no sprites.
pub fn ladder_task(
    probe: Probe,
    frames: FrameRange,
    renditions: Vec<Rendition>,
    gop_frames: u32,
) -> LadderTask {
    LadderTask {
        probe,
        frames,
        renditions,
        kept: None,
        cuts: Vec::new(),
        first_segment: 0,
        keys: Vec::new(),
        gop_frames,
        segment_frames: gop_frames * 2,
        threads: 2,
        cells: None,
        by_index: false,
        urgency: Urgency::Background,
        proxy: None,
    }
}

/// A task with two threads for a source of 1 MiB. A copy keeps the source's metadata.
pub fn file_task(probe: Probe, frames: FrameRange, output: Output) -> FileTask {
    let spec = Spec {
        frames,
        keeps_metadata: matches!(output, Output::Copy(_)),
        output,
        ..Spec::default()
    };
    FileTask {
        threads: 2,
        ..FileTask::new(spec, probe, 1 << 20)
    }
}

pub fn subclip_task(probe: Probe, frames: FrameRange, mode: Mode) -> FileTask {
    file_task(probe, frames, Output::of_mode(mode))
}

/// A task for a proxy. A preset that burns in the file name gets `A001C003.mov`.
pub fn proxy_task(probe: Probe, preset: &Preset, lut: Option<&Lut>) -> FileTask {
    let (start, end) = (0, probe.video.frames);
    let mut task = file_task(probe, FrameRange { start, end }, Output::of_preset(preset));

    task.spec.is_proxy = true;
    task.spec.name = preset.burn_in.name.then(|| "A001C003.mov".to_owned());
    task.spec.lut = lut.map(|lut| LutSource::Uploaded(lut.hash()));
    task.lut = lut.cloned();
    task
}

/// A request to run `task` on one file, without a GPU.
pub fn request(input: &Path, filename: &str, output: &Path, task: Task) -> Request {
    let text = |path: &Path| path.to_str().expect("a plain path").to_owned();
    Request {
        input: text(input),
        parts: Vec::new(),
        filename: filename.to_owned(),
        output: text(output),
        task,
        gpu: None,
    }
}

/// A request to probe one file.
pub fn probe_request(input: &Path, filename: &str) -> Request {
    request(input, filename, Path::new(""), Task::Probe)
}
