//! Copies a range of frames out of any container that allows it, and never encodes.

use std::io;
use std::ops::Range;

use container::first_gop::{FrameType, has_frame_types};
use container::mp4::cut::{Cut, Error, TrackCut};
use container::mp4::excerpt::{Bounds, Excerpt};
use container::mp4::lead_in;
use container::mp4::movie::{Kind, Movie};
use container::mp4::random_access::FrameIndex;
use container::mp4::samples::Sample;
use container::mp4::write::Brand;
use protocol::failure::Failure;
use protocol::media::FrameRange;
use protocol::media::fallback::is_avoidable;
use protocol::media::manifest::Manifest;
use protocol::subclip::Method;
use protocol::worker::SubclipTask;

use super::located::Located;
use super::remux::{self, Remuxed};
use super::{audio, cannot_cut, copy, copy_check, metadata, method, pipeline, pull, smart, verify};
use crate::base::parser_log::{self, VIDEO_FROM_START};
use crate::base::pipeline::internal;
use crate::init_gstreamer;
use crate::jobs::audio::file_tracks::ExportAudio;
use crate::jobs::fallback::Progress;
use crate::source::original::Original;
use crate::source::sample_reader::{starts_ns_of, unreadable};
use crate::source::{Index, Input};
use crate::write::output::Output;

/// Index of the source among the files of a cut. A pulled file can refer to these bytes.
pub(super) const SOURCE_FILE: usize = 0;
/// Index of the file with the bytes that are always stored: rewritten video, or the source's audio.
pub(super) const REWRITTEN_FILE: usize = 1;

/// Maximum size of the headers before the first slice of a frame.
pub(super) const HEAD_MAX_BYTES: u32 = 64 << 10;

/// Folder for temporary files.
const SCRATCH: &str = "copied";

/// Copies the frames of `task`, which has no held frames.
pub(super) fn run(
    task: &SubclipTask,
    bounds: Bounds,
    input: &str,
    output: &Output,
    progress: Progress<'_>,
) -> Result<Manifest, Failure> {
    let scratch = output.subfolder(SCRATCH)?;
    let mut copier = Copier {
        task: task.clone(),
        bounds,
        input: Input::new(input, &task.probe),
        output,
        scratch: &scratch,
        progress,
    };

    let index = if task.probe.has_sample_index() {
        Index::read(input).map_err(|error| unreadable(&error))?
    } else {
        None
    };
    let manifest = match index {
        Some(index) => copier.by_sample_tables(&index)?,
        None if method::can_locate(&task.probe) => copier.by_own_parser()?,
        None => copier.by_demuxer()?,
    };

    scratch.remove()?;
    Ok(manifest)
}

/// Calls [`Excerpt::of`] with a `frame_type` that reads the source, and corrects the keyframe flags.
pub(super) fn select(
    index: &FrameIndex,
    codec: &str,
    frames: FrameRange,
    bounds: Bounds,
    frame_type: &mut dyn FnMut(&Sample) -> io::Result<FrameType>,
) -> Result<Excerpt, Failure> {
    // A failed read can be retried, unlike a file that can't be cut.
    let mut failure = None;
    let mut attempt = |closed: FrameType| {
        let mut classify = |sample: &Sample| match frame_type(sample) {
            Ok(FrameType::Closed) => Ok(closed),
            Ok(other) => Ok(other),
            Err(error) => {
                failure = Some(unreadable(&error));
                Err(Error::NoStart)
            }
        };
        Excerpt::of(index, frames, bounds, &mut classify)
    };

    let excerpt = match attempt(FrameType::Closed) {
        // The leading frames of a closed GOP can be left out too. Only in H.264 can later frames
        // refer to them.
        Err(Error::NotAtKeyframe) if codec != "h264" => attempt(FrameType::Open),
        excerpt => excerpt,
    };
    let mut excerpt = excerpt.map_err(|error| failure.unwrap_or_else(|| cannot_cut(error)))?;

    // Players start decoding at any sync sample of the copy. A source's index can also flag frames at
    // which that fails, such as the recovery points of periodic intra refresh.
    let flagged = excerpt.samples.iter_mut().filter(|sample| sample.sync);
    for sample in flagged.filter(|_| has_frame_types(codec)) {
        let found = frame_type(sample).map_err(|error| unreadable(&error))?;
        sample.sync = matches!(found, FrameType::Closed | FrameType::Open);
    }
    Ok(excerpt)
}

struct Copier<'a> {
    /// Its frames become those that the copy shows.
    task: SubclipTask,
    bounds: Bounds,
    input: Input<'a>,
    output: &'a Output,
    scratch: &'a Output,
    progress: Progress<'a>,
}

impl Copier<'_> {
    /// Copies video and audio out of an MP4 or MOV file.
    fn by_sample_tables(&mut self, index: &Index) -> Result<Manifest, Failure> {
        let probe = self.input.probe;
        let movie = lead_in::hidden(
            index.movie().map_err(damaged)?,
            probe.found.lead_in.media_time,
        );
        let source = self.open()?;

        let mut cut;
        if probe.video.variable_frame_rate {
            cut = self.cut_variable(&movie, &source)?;
        } else {
            let (frames, count) = (self.task.frames, probe.source_frames());
            (cut, self.task.frames) = self.cut(&movie, count, frames, &source)?;
        }
        copy_check::run(&cut, &probe.video.codec, &source)?;

        // References to interleaved audio would make a download step back through the original.
        for (position, track) in cut.tracks.iter_mut().enumerate() {
            if position != cut.main_video {
                track.set_file(REWRITTEN_FILE);
            }
        }
        let audio = audio::synced(&self.task, self.scratch)?;
        let (brand, files) = (copy::brand(&self.task), vec![source, self.open()?]);
        self.write(cut, files, &[], &audio, brand)
    }

    /// Copies video out of a file that our own parsers index.
    fn by_own_parser(&mut self) -> Result<Manifest, Failure> {
        let (source, frames) = (self.open()?, self.task.frames);
        let progress = &mut self.progress;
        let tick = &mut |done: u64| progress(done.min(frames.len()), 2 * frames.len());
        let located = Located::of(self.input, &source, frames, self.bounds, self.scratch, tick);
        // GStreamer's parsers can read a stream that ours reject. A clean start usually fails for
        // its in point instead, which they can't change.
        let can_retry = method::can_remux(self.input.probe) && self.bounds != Bounds::CleanStart;
        let located = match located {
            Err(failure) if can_retry && is_avoidable(&failure) => {
                parser_log::fell_back(VIDEO_FROM_START, &failure.detail);
                return self.by_demuxer();
            }
            located => located?,
        };
        let excerpt = &located.excerpt;
        self.task.frames = excerpt.frames;

        let movie = Movie::parse(&located.moov).map_err(|error| internal(&error.to_string()))?;
        let track = movie.video().ok_or_else(|| internal("no video track"))?;
        let shown = excerpt.frames.len() * u64::from(self.input.probe.video.frame_rate.den());
        let video = TrackCut::of_frames(track, &excerpt.samples, excerpt.start, shown);
        let mut video = video.map_err(cannot_cut)?;
        video.set_file(copy::VIRTUAL_FILE);

        let audio = audio::all(&self.task, self.input.path, self.scratch)?;
        let files = vec![source, located.rewritten.into()];
        self.write(
            Cut::of_video(video),
            files,
            &located.pieces,
            &audio,
            Brand::Mov,
        )
    }

    /// Copies video that a demuxer has read from the start of the file.
    fn by_demuxer(&mut self) -> Result<Manifest, Failure> {
        let pipeline = pipeline::remux(self.input.probe)?;
        let pipeline = pipeline.ok_or_else(|| cannot_cut(Error::Codec))?;
        init_gstreamer()?;
        let path = self.input.path;
        let remuxed = remux::video(&self.task, &pipeline, path, self.scratch, self.progress)?;
        let Remuxed { file, moov, task } = remuxed.ok_or_else(|| cannot_cut(Error::NoStart))?;

        let movie = Movie::parse(&moov).map_err(|error| internal(&error.to_string()))?;
        let file = Original::from(file);
        let (mut cut, shown) = self.cut(&movie, task.probe.video.frames, task.frames, &file)?;
        copy_check::run(&cut, &task.probe.video.codec, &file)?;
        cut.tracks[cut.main_video].set_file(REWRITTEN_FILE);

        let frames = &mut self.task.frames;
        let start = frames.start.checked_sub(task.frames.start - shown.start);
        frames.start = start.ok_or_else(|| cannot_cut(Error::NoStart))?;
        frames.end = frames.start + shown.len();

        let audio = audio::all(&self.task, path, self.scratch)?;
        let files = vec![self.open()?, file];
        self.write(cut, files, &[], &audio, Brand::Mov)
    }

    fn open(&self) -> Result<Original, Failure> {
        Original::open(self.input.path).map_err(|error| unreadable(&error))
    }

    /// Cuts `frames` out of `movie`, which shows `count` frames. Also returns the frames of the cut.
    fn cut<'m>(
        &self,
        movie: &'m Movie<'m>,
        count: u64,
        frames: FrameRange,
        file: &Original,
    ) -> Result<(Cut<'m>, FrameRange), Failure> {
        let track = movie
            .video()
            .ok_or_else(|| damaged("there is no video track"))?;
        let index = FrameIndex::of(track, movie.timescale).map_err(damaged)?;
        let codec = &self.input.probe.video.codec;
        let excerpt = select(&index, codec, frames, self.bounds, &mut |sample| {
            let mut head = vec![0; sample.size.min(HEAD_MAX_BYTES) as usize];
            file.read_exact_at(&mut head, sample.offset)?;
            Ok(lead_in::frame_type(track, &head))
        })?;

        let mut cut = Cut::of(movie, count, excerpt.frames).map_err(cannot_cut)?;
        let video = TrackCut::of_frames(track, &excerpt.samples, excerpt.start, cut.duration);
        cut.tracks[cut.main_video] = video.map_err(cannot_cut)?;
        Ok((cut, excerpt.frames))
    }

    /// Cuts a movie with a variable frame rate. Its frames keep their timestamps.
    fn cut_variable<'m>(
        &mut self,
        movie: &'m Movie<'m>,
        source: &Original,
    ) -> Result<Cut<'m>, Failure> {
        let (probe, frames) = (self.input.probe, self.task.frames);
        let (count, rate) = (probe.source_frames(), probe.video.frame_rate);
        if self.bounds != Bounds::WholeGops {
            let cut = Cut::conformed(movie, count, rate, frames).map_err(cannot_cut)?;
            let is_clean = cut.begins_with_key && smart::starts_with_idr(&cut, source)?;
            return is_clean
                .then_some(cut)
                .ok_or_else(|| cannot_cut(Error::NotAtKeyframe));
        }

        // The frame at the constant rate at which each source frame starts.
        let track = movie
            .video()
            .ok_or_else(|| damaged("there is no video track"))?;
        let starts_ns = starts_ns_of(track, movie.timescale).map_err(damaged)?;
        let starts: Vec<u64> = starts_ns.iter().map(|ns| rate.ns_to_frame(*ns)).collect();
        let visible = FrameRange {
            start: starts
                .partition_point(|it| *it <= frames.start)
                .saturating_sub(1) as u64,
            end: starts.partition_point(|it| *it < frames.end) as u64,
        };

        let (cut, copied) = self.cut(movie, count, visible, source)?;
        let start_of = |frame: u64| {
            let start = usize::try_from(frame).ok().and_then(|it| starts.get(it));
            start.map_or(probe.video.frames, |start| probe.video.frames.min(*start))
        };
        self.task.frames = FrameRange {
            start: start_of(copied.start),
            end: start_of(copied.end),
        };
        Ok(cut)
    }

    /// Writes and verifies the file of `cut` with `audio`. The virtual file consists of `pieces`.
    fn write(
        &mut self,
        mut cut: Cut<'_>,
        files: Vec<Original>,
        pieces: &[(usize, Range<u64>)],
        audio: &ExportAudio,
        brand: Brand,
    ) -> Result<Manifest, Failure> {
        let (task, output) = (&self.task, self.output);
        if self.bounds != Bounds::Hidden {
            // With negative composition offsets, the first frame is at time 0 without the edit list
            // too, so it matches the timecode and the audio in every player.
            cut.tracks[cut.main_video].set_shift(0);
        }

        let audio_index = audio.index();
        let audio_movie =
            Movie::parse(&audio_index).map_err(|error| internal(&error.to_string()))?;
        let (mut cut, mut files) = audio.behind(cut, files, &audio_movie)?;
        let (mut file, described) =
            metadata::layout(task, self.input.path, brand, &mut cut, &mut files)?;
        file.resolve(copy::VIRTUAL_FILE, pieces);

        let extents = file.extents.iter().filter(|(file, _)| *file == SOURCE_FILE);
        let announced =
            files[SOURCE_FILE].announce_exactly(extents.map(|(_, range)| range.clone()));
        announced.map_err(|error| unreadable(&error))?;

        // The first half of the progress is for locating the frames.
        let (frames, report) = (task.frames.len(), &mut self.progress);
        let progress = &mut |done: u64, total: u64| {
            let copied = u128::from(frames) * u128::from(done) / u128::from(total.max(1));
            report(frames + u64::try_from(copied).unwrap_or(frames), 2 * frames);
        };
        let mut writer = output.stream()?;
        let is_one_file = crate::source::span::mounted(self.input.path.as_ref()).is_none();
        let layout = if self.bounds == Bounds::WholeGops && is_one_file {
            pull::write(&file, &files, &mut writer, progress)?
        } else {
            copy::write(&file, &files, &mut writer, progress)?;
            None
        };

        let manifest = Manifest {
            frames: Some(task.frames),
            subclip: Some(writer.finish("clip", copy::extension(brand))?),
            method: Some(Method::Copy),
            layout,
            ..described
        };
        let audio_tracks = cut.tracks.iter().filter(|it| it.track.kind == Kind::Audio);
        verify::run(task, output, &manifest, audio_tracks.count(), None)?;
        Ok(manifest)
    }
}

fn damaged(detail: impl std::fmt::Display) -> Failure {
    cannot_cut(Error::Damaged(detail.to_string()))
}
