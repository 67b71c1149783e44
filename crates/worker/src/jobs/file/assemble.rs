//! Writes the file of a cut with its audio, timecode and metadata, and verifies it.

use std::ops::Range;

use container::mp4::cut::Cut;
use container::mp4::movie::Kind;
use container::mp4::write::Brand;
use protocol::failure::Failure;
use protocol::file::{CopyMode, Output as FileKind};
use protocol::media::FrameRange;
use protocol::media::manifest::Manifest;
use protocol::subclip::Method;

use super::Job;
use super::audio::Audio;
use crate::jobs::fallback::Progress;
use crate::source::original::Original;
use crate::source::span;
use crate::verify::file::check_index;
use crate::verify::seam::SeamCheck;
use crate::write::file::{self, VIRTUAL_FILE, parse_movie};
use crate::write::output::Output;
use crate::write::{extents, metadata};

/// The video of a file, and the tracks that are copied with it.
pub(super) struct Tracks<'a> {
    pub(super) cut: Cut<'a>,
    /// The files with their samples. The first one is the source, unless a pipeline has read it.
    pub(super) files: Vec<Original>,
    /// The parts of `files` that make up [`VIRTUAL_FILE`].
    pub(super) parts: Vec<(usize, Range<u64>)>,
    pub(super) reader: Reader,
    /// The source frames that they show.
    pub(super) frames: FrameRange,
    pub(super) method: Method,
    /// Where encoded frames meet copied ones.
    pub(super) seam: Option<SeamCheck>,
}

/// What has found the samples of [`Tracks`] in the source.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Reader {
    /// The index of an MP4 or MOV file. Only then is the source's audio copied.
    SampleTables,
    OwnParser,
    Pipeline,
}

impl<'a> Tracks<'a> {
    /// Tracks that are copied.
    pub(super) const fn new(
        cut: Cut<'a>,
        files: Vec<Original>,
        reader: Reader,
        frames: FrameRange,
    ) -> Self {
        Self {
            cut,
            files,
            parts: Vec::new(),
            reader,
            frames,
            method: Method::Copy,
            seam: None,
        }
    }
}

/// Writes `tracks` and then `audio`. The frames of `job` must be those of `tracks`.
pub(super) fn write(
    job: Job<'_>,
    tracks: Tracks<'_>,
    audio: &Audio,
    scratch: &Output,
    progress: Progress<'_>,
) -> Result<Manifest, Failure> {
    let task = job.task;
    let audio_index = audio.index()?;
    let audio_movie = parse_movie(&audio_index)?;
    let (mut cut, mut files) = (tracks.cut, tracks.files);
    audio.append_to(&mut cut, &mut files, &audio_movie, task, scratch)?;

    // PCM needs MOV, so only a file without it keeps the container of an MP4 source.
    let keeps_mp4 = tracks.reader == Reader::SampleTables
        && task.probe.container != "mov"
        && task.recording.is_none();
    let (brand, extension) = if keeps_mp4 || task.preset().is_some_and(|it| it.codec.is_review()) {
        (Brand::Mp4, "mp4")
    } else {
        (Brand::Mov, "mov")
    };
    let (mut layout, described) = metadata::layout(task, job.input, brand, &mut cut, &mut files)?;
    layout.resolve(VIRTUAL_FILE, &tracks.parts);

    // A pulled file refers to the bytes of its original, if that is one file.
    let refers = task.spec.output == FileKind::Copy(CopyMode::Gops)
        && tracks.reader != Reader::Pipeline
        && span::mounted(job.input.as_ref()).is_none();
    let mut writer = job.output.stream()?;
    let extents = if refers {
        extents::write(&layout, &files, &mut writer, progress)?
    } else {
        file::write(&layout, &files, &mut writer, progress).map(|()| None)?
    };

    let stem = if task.spec.is_proxy { "proxy" } else { "clip" };
    let manifest = Manifest {
        frames: Some(tracks.frames),
        subclip: Some(writer.finish(stem, extension)?),
        method: Some(tracks.method),
        layout: extents,
        ..described
    };
    let audio_tracks = cut.tracks.iter().filter(|it| it.track.kind == Kind::Audio);
    let seam = tracks.seam.as_ref();
    check_index(task, job.output, &manifest, audio_tracks.count(), seam)?;
    Ok(manifest)
}
