//! Opens the tracks of a source file for a pipeline.
//!
//! The index of an MP4 or MOV file locates every sample, so its video is read through the index
//! instead of a demuxer: see [`SampleFeed`]. Its audio goes through qtdemux, which outputs all
//! samples of the selected tracks, and the edit list is applied after decoding. Only an
//! [`audio::audio_reader`] reads audio through the index. Other files go through the demuxer for their
//! container, except for ranges: those of MXF files and transport streams are located by a
//! [`window`], and those of Matroska files by their block headers.

pub(crate) mod audio;
pub(crate) mod avi_clock;
pub(crate) mod camera_raw;
pub(crate) mod check;
pub mod codec;
pub(crate) mod demux;
pub(crate) mod demuxed_video;
mod dv;
mod error;
pub mod formats;
pub(crate) mod frame_list;
pub(crate) mod frame_map;
pub(crate) mod guard;
pub(crate) mod image;
mod index;
pub(crate) mod matroska_time;
pub(crate) mod numbering;
pub(crate) mod original;
mod placeholder;
mod preamble;
pub(crate) mod programme;
mod raw_rows;
pub(crate) mod relabel;
pub(crate) mod sample_reader;
pub mod sequence;
pub(crate) mod span;
pub(crate) mod stored_frames;
pub(crate) mod window;

use std::io;
use std::path::Path;

use container::matroska;
use container::mp4::demux_patch::Patch;
use container::mp4::random_access::FrameIndex;
use container::mxf_op_atom::Atom;
use container::seek::ts_end;
use protocol::failure::Failure;
use protocol::media::FrameRange;
use protocol::media::fallback::RenderPath;
use protocol::media::probe::{Found, Probe, VideoTrack, Web};
use protocol::media::programme::Programme;

use self::demux::Selection;
pub use self::error::Error;
use self::frame_list::FrameList;
use self::frame_map::Starts;
pub(crate) use self::index::{Index, frame_index, read_index};
use self::index::{invalid_index, video_track};
use self::original::Original;
use self::sample_reader::{SampleFeed, starts_ns_of, unreadable};
use self::sequence::Precision;
use self::window::Seekable;
use crate::base::parser_log::{self, OrFallBack as _, VIDEO_FROM_START};
use crate::base::pipeline::{Pipeline, Running, internal};

/// A source file and its probe result.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Input<'a> {
    pub(crate) path: &'a str,
    pub(crate) probe: &'a Probe,
    /// Applies only to image sequences and image files.
    pub(crate) precision: Precision,
    /// Supplies a range of the video, instead of the file itself.
    pub(crate) part: Option<Part<'a>>,
}

/// A MOV file with the coded frames of a source around a range, from its frame `first`.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Part<'a> {
    pub(crate) path: &'a str,
    pub(crate) first: u64,
}

/// What supplies the video of a pipeline.
#[derive(Debug)]
pub(crate) enum Supplier {
    /// The worker's own reader, with the samples of these frames.
    Samples(FrameList),
    Demuxer,
    /// Something that outputs raw frames, which need no decoder.
    Frames,
}

impl<'a> Input<'a> {
    pub(crate) const fn new(path: &'a str, probe: &'a Probe) -> Self {
        Self {
            path,
            probe,
            precision: Precision::Display,
            part: None,
        }
    }

    /// The index, if the file has one that locates all samples.
    fn index(self) -> Result<Option<Index>, Failure> {
        if !matches!(self.probe.container.as_str(), "mp4" | "mov") {
            return Ok(None);
        }
        let media_time = self.probe.found.lead_in.media_time;
        let index = Index::read(self.path).map_err(|error| unreadable(&error))?;
        Ok(index.map(|index| Index {
            media_time,
            ..index
        }))
    }

    /// The frames of an MXF file with a single track, or of raw DV above 25 Mbit/s.
    fn atom(self) -> Result<Option<Atom>, Failure> {
        if self.probe.container != "mxf" {
            return Ok(dv::tracks(self)?.map(|tracks| tracks.video));
        }
        let atom = Original::open(self.path).and_then(|mut file| {
            let size_bytes = file.size_bytes();
            Atom::read(&mut file, size_bytes).or_fall_back_if_readable(VIDEO_FROM_START)
        });
        atom.map(Option::flatten)
            .map_err(|error| unreadable(&error))
    }

    /// Builds `description` with the video track as its input, limited to `frames` if given. Frame
    /// numbers are those of the source, before any frame rate conversion.
    pub(crate) fn open_video(
        self,
        description: &Pipeline,
        frames: Option<FrameRange>,
    ) -> Result<(Running, Supplier), Failure> {
        let (probe, end) = (self.probe, self.probe.video.frames);
        let range = frames.unwrap_or(FrameRange { start: 0, end });
        let running = if probe.is_audio() {
            placeholder::open(description, &probe.video, range)?
        } else if probe.sequence().is_some() {
            sequence::open_video(self, description, range)?
        } else if probe.is_image_file() {
            image::open_video(self, description, range)?
        } else if camera_raw::is_raw(&probe.container) {
            camera_raw::open_video(self, description, range)?
        } else if let Some(mut feed) = self.sample_feed(frames)? {
            feed.path = probe.render_path();
            let (running, frames) = feed.open(description)?;
            return Ok((running, Supplier::Samples(frames)));
        } else {
            return Ok((self.demux_video(description)?, Supplier::Demuxer));
        };
        Ok((running, Supplier::Frames))
    }

    /// Locates the samples of `frames`, or of all frames; `None` if a demuxer has to read them.
    fn sample_feed(self, frames: Option<FrameRange>) -> Result<Option<SampleFeed>, Failure> {
        if let Some((part, frames)) = self.part.zip(frames) {
            return SampleFeed::of_part(self, part, frames).map(Some);
        }

        let end = self.probe.source_frames();
        let all = FrameRange { start: 0, end };
        if let Some(range) = frames.or_else(|| self.avoids_demuxer().then_some(all))
            && let Some(seekable) = Seekable::of(self)?
        {
            return seekable.feed(range).map(Some);
        }
        if let Some(index) = self.index()?
            && let Some(feed) = SampleFeed::of(self, &index, frames)?
        {
            return Ok(Some(feed));
        }
        if let Some(atom) = self.atom()? {
            let caps = atom.caps.parse();
            let caps = caps.map_err(|_| internal("the caps of a codec are not valid"))?;
            return SampleFeed::located(self.path, &atom.frames, frames, atom.rate, caps).map(Some);
        }

        // matroskademux 1.22 loses the timestamps of ProRes frames.
        let video = &self.probe.video;
        let loses_times =
            self.probe.container == "mkv" && video.codec == "prores" && video.variable_frame_rate;
        let range = frames.or_else(|| loses_times.then_some(all));
        range.map(|range| self.block_feed(range)).transpose()
    }

    fn demux_video(self, description: &Pipeline) -> Result<Running, Failure> {
        let codec = self.probe.video.codec.clone();
        let running = self.demux(description, Selection::Video { codec }, Vec::new())?;
        if let Some(bytes) = &self.probe.found.lead_in.cut_off_bytes {
            demux::patch(&running, vec![ts_end::hide(bytes)])?;
        }

        demuxed_video::install(&running, self.probe)?;
        Ok(running)
    }

    /// Whether a whole MXF file or transport stream is read by our own parser, which continues
    /// after damage and decodes hidden frames, instead of its demuxer.
    fn avoids_demuxer(self) -> bool {
        self.probe.render_path().repeats_lost_frames() || window::hides_frames(self.probe)
    }

    /// The frames of a Matroska or WebM file.
    fn blocks(self) -> Result<FrameIndex, Failure> {
        let file = Original::open(self.path).map_err(|error| unreadable(&error))?;
        let size_bytes = file.size_bytes();

        match matroska::frames(file, size_bytes, &mut parser_log::skipped) {
            Ok(Some(frames)) => Ok(frames),
            Ok(None) => Err(internal("the file has no seekable frame index")),
            Err(container::Error::Io(error)) => Err(unreadable(&error)),
            Err(error) => Err(internal(&format!(
                "the file has no seekable frame index: {error}"
            ))),
        }
    }

    /// Locates a range of frames in a Matroska or WebM file.
    fn block_feed(self, frames: FrameRange) -> Result<SampleFeed, Failure> {
        let access = self.blocks()?;
        let caps = demux::video_caps(self.path, "mkv", Vec::new())?;
        let rate = self.probe.video.frame_rate;
        let mut feed = SampleFeed::located(self.path, &access, Some(frames), rate, caps)?;
        let starts_ns = self
            .probe
            .video
            .variable_frame_rate
            .then(|| access.starts());
        feed.first_frame(0, starts_ns.map(|ns| Starts { first: 0, ns }));
        Ok(feed)
    }

    /// The start times of at least the source frames that the output frames `frames` show.
    pub(crate) fn starts(self, frames: FrameRange) -> Result<Starts, Failure> {
        if let Some(seekable) = Seekable::of(self)? {
            return seekable.starts(frames);
        }
        let Some(index) = self.index()? else {
            let ns = self.blocks()?.starts();
            return Ok(Starts { first: 0, ns });
        };
        let movie = index.movie().map_err(invalid_index)?;
        let video = video_track(&movie)?;
        let ns = starts_ns_of(video, movie.timescale).map_err(invalid_index)?;
        Ok(Starts { first: 0, ns })
    }

    /// The keyframes in ascending order; `None` if the file has no usable frame index.
    pub(crate) fn keyframes(self) -> Result<Option<Vec<u32>>, Failure> {
        if camera_raw::is_raw(&self.probe.container) || self.probe.sequence().is_some() {
            return Ok(Some(all_keyframes(self.probe.video.frames)));
        }
        if self.probe.is_image_file() {
            return Ok(Some(vec![0]));
        }
        let found = &self.probe.found;
        if !found.seeking.index.is_empty() && !self.probe.video.variable_frame_rate {
            return Ok(Some(found.keyframes.frames.clone()));
        }
        let Some(index) = self.index()? else {
            return Ok(self.atom()?.map(|atom| atom.frames.keys()));
        };
        let movie = index.movie().map_err(invalid_index)?;
        let Some(video) = movie.video().filter(|video| video.entries() == 1) else {
            return Ok(None);
        };
        let access = frame_index(video, movie.timescale).map_err(invalid_index)?;
        Ok(access.map(|access| {
            let mut keys = access.keys();
            keys.sort_unstable();
            keys
        }))
    }

    /// Time of the first displayed frame on the file's timeline; `None` if only a demuxer can
    /// determine it.
    pub(crate) fn video_start(self) -> Result<Option<i64>, Failure> {
        if let Some(start_ns) = self.probe.found.lead_in.start_ns {
            return Ok(Some(start_ns));
        }
        if self.probe.is_audio() {
            return Ok(None);
        }
        let Some(index) = self.index()? else {
            return Ok(None);
        };
        let movie = index.movie().map_err(invalid_index)?;
        index::video_start(&movie).map(Some)
    }

    /// Builds `description` downstream of the container's demuxer.
    pub(crate) fn demux(
        self,
        description: &Pipeline,
        selection: Selection,
        patches: Vec<Patch>,
    ) -> Result<Running, Failure> {
        let (path, container) = (Path::new(self.path), &self.probe.container);
        let mut running = demux::open(description, path, container, selection, patches)?;
        running.survives_demuxer = self.probe.render_path() == RenderPath::Recovery;
        let extent = match self.probe.found.programme {
            Programme::Unknown if !self.probe.is_audio() => programme::Extent::Tables,
            Programme::Rewritten => programme::Extent::Whole,
            Programme::Unknown | Programme::Stable => return Ok(running),
        };
        programme::stabilise(&running, path, extent)?;
        Ok(running)
    }
}

/// The probe result of a file that has nothing but `video`.
pub(crate) fn plain_probe(container: &str, video: VideoTrack) -> Probe {
    Probe {
        container: container.to_owned(),
        web: Web::default(),
        video,
        audio: Vec::new(),
        subtitles: Vec::new(),
        timecode: None,
        reel: None,
        found: Found::default(),
        notices: Vec::new(),
        warnings: Vec::new(),
    }
}

/// The keyframes of a video with this many `frames` that are all keyframes.
pub(crate) fn all_keyframes(frames: u64) -> Vec<u32> {
    (0..u32::try_from(frames).unwrap_or(u32::MAX)).collect()
}

/// Waits until all of the file at `path` is on disk. A source that pushes its data doesn't wait for
/// missing chunks, unlike one from which a demuxer pulls.
fn wait_until_complete(path: &Path) -> Result<(), Failure> {
    let read = Original::open(path).and_then(|mut file| {
        if !file.has(0..file.size_bytes()) {
            io::copy(&mut file, &mut io::sink())?;
        }
        Ok(())
    });
    read.map_err(|error| unreadable(&error))
}
