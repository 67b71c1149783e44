//! Opens the tracks of a source file for a pipeline.
//!
//! The index of an MP4 or MOV file locates every sample, so its video is read through the index
//! instead of a demuxer: see [`SampleFeed`]. Its audio goes through qtdemux, which outputs all
//! samples of the selected tracks, and the edit list is applied after decoding. Only an
//! [`audio_reader`] reads audio through the index. Other files go through the demuxer for their
//! container, except for ranges: those of MXF files and transport streams are located by a
//! [`window`], and those of Matroska files by their block headers.

pub(crate) mod audio;
pub(crate) mod avi_clock;
pub(crate) mod camera_raw;
pub(crate) mod check;
pub mod codec;
pub(crate) mod demuxed_video;
mod dv;
pub mod formats;
pub(crate) mod frame_map;
pub(crate) mod guard;
pub(crate) mod image;
pub(crate) mod matroska_time;
pub(crate) mod numbering;
pub(crate) mod original;
pub(crate) mod placeholder;
mod preamble;
pub(crate) mod programme;
pub(crate) mod raw_rows;
pub(crate) mod sample_reader;
pub mod sequence;
pub(crate) mod span;
pub(crate) mod stored_frames;
mod uncoded_frames;
pub(crate) mod window;

use std::io;
use std::path::Path;

use container::Error;
use container::audio_clock::AudioClock;
use container::matroska;
use container::mp4::demux_patch::{self, Patch};
use container::mp4::layout::Layout;
use container::mp4::lead_in;
use container::mp4::moov::Moov;
use container::mp4::movie::{Kind, Movie, Track};
use container::mp4::random_access::FrameIndex;
use container::mp4::samples::Presentation;
use container::mxf_op_atom::Atom;
use container::seek::ts_end;
use gst::prelude::*;
use parking_lot::Mutex;
use protocol::failure::Failure;
use protocol::media::FrameRange;
use protocol::media::fallback::RenderPath;
use protocol::media::probe::{AudioTrack, Probe};
use protocol::media::programme::Programme;

use crate::base::parser_log::{self, IGNORED, OrFallBack as _, VIDEO_FROM_START};
use crate::base::pipeline::{Pipeline, Running, Selection, internal, patch};
use crate::decode::elements::{sample_source, source};
use crate::jobs::{audio, probe};
use crate::source::audio::audio_reader::AudioReader;
use crate::source::audio::pcm_reader::PcmFeed;
use crate::source::codec::VideoCodec;
use crate::source::frame_map::Starts;
use crate::source::sequence::{self, Precision};
use original::Original;
use sample_reader::{SampleFeed, starts_ns_of, unreadable};
use window::Seekable;

/// A source file and its probe result.
#[derive(Debug, Clone, Copy)]
pub(super) struct Input<'a> {
    pub(super) path: &'a str,
    pub(super) probe: &'a Probe,
    /// Applies only to image sequences and image files.
    pub(super) precision: Precision,
}

/// The index of an MP4 or MOV file that locates all of its samples.
#[derive(Debug)]
pub(super) struct Index {
    moov: Moov,
    /// The time of frame 0 in ticks, if the video track has a lead-in.
    media_time: Option<u64>,
}

impl<'a> Input<'a> {
    pub(super) const fn new(path: &'a str, probe: &'a Probe) -> Self {
        Self {
            path,
            probe,
            precision: Precision::Display,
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
    pub(super) fn open_video(
        self,
        description: &Pipeline,
        frames: Option<FrameRange>,
    ) -> Result<Running, Failure> {
        if self.probe.is_audio() {
            return placeholder::open(description, &self.probe.video, frames);
        }
        if self.probe.sequence().is_some() {
            return sequence::open_video(
                description,
                self.path,
                self.probe,
                frames,
                self.precision,
            );
        }
        if self.probe.is_image_file() {
            let (path, probe) = (self.path, self.probe);
            return crate::source::image::open_video(
                description,
                path,
                probe,
                frames,
                self.precision,
            );
        }
        if camera_raw::is_raw(&self.probe.container) {
            return camera_raw::open_video(description, self.path, self.probe, frames);
        }
        let description = &self.with_decoder_of_path(description);
        let end = self.probe.source_frames();
        let all = FrameRange { start: 0, end };
        if let Some(range) = frames.or_else(|| self.avoids_demuxer().then_some(all))
            && let Some(seekable) = Seekable::of(self)?
        {
            return self.open_feed(description, seekable.feed(range)?);
        }
        if let Some(index) = self.index()?
            && let Some(feed) = SampleFeed::of(self, &index, frames)?
        {
            return self.open_feed(description, feed);
        }
        if let Some(atom) = self.atom()? {
            let caps = atom.caps.parse();
            let caps = caps.map_err(|_| internal("the caps of a codec are not valid"))?;
            let feed = SampleFeed::located(self.path, &atom.frames, frames, atom.rate, caps)?;
            return self.open_feed(description, feed);
        }
        if let Some(frames) = frames {
            return self.open_blocks(description, frames);
        }
        // matroskademux 1.22 loses the timestamps of ProRes frames.
        let video = &self.probe.video;
        if self.probe.container == "mkv" && video.codec == "prores" && video.variable_frame_rate {
            return self.open_blocks(description, all);
        }
        let selection = Selection::Video {
            codec: self.probe.video.codec.clone(),
        };
        let running = self.demux(description, selection, Vec::new())?;
        if let Some(bytes) = &self.probe.found.lead_in.cut_off_bytes {
            patch(
                &running.element(Pipeline::SOURCE)?,
                vec![ts_end::hide(bytes)],
            )?;
        }
        demuxed_video::install(&running, self.probe)?;
        uncoded_frames::repeat_qtrle(&running, self.probe)?;
        Ok(running)
    }

    /// Like [`Self::open_video`], but also checks the frames if a demuxer supplies them. The
    /// pipeline must not seek.
    pub(super) fn open_checked(
        self,
        description: &Pipeline,
        frames: Option<FrameRange>,
    ) -> Result<Running, Failure> {
        let mut running = self.open_video(description, frames)?;
        if running.element(Pipeline::DEMUX).is_ok() {
            running.decoder_check = Some(demuxed_video::check_frames(&running, self.probe)?);
        }
        Ok(running)
    }

    fn open_feed(self, description: &Pipeline, mut feed: SampleFeed) -> Result<Running, Failure> {
        feed.path = self.probe.render_path();
        let running = Running::with_feed(description, feed)?;
        uncoded_frames::repeat_mpeg4(&running, self.probe)?;
        uncoded_frames::repeat_qtrle(&running, self.probe)?;
        Ok(running)
    }

    /// Whether a whole MXF file or transport stream is read by our own parser, which continues
    /// after damage and decodes hidden frames, instead of its demuxer.
    fn avoids_demuxer(self) -> bool {
        self.probe.render_path().repeats_lost_frames() || window::hides_frames(self.probe)
    }

    /// Replaces the parser and the decoder in `description` on the recovery path.
    fn with_decoder_of_path(self, description: &Pipeline) -> Pipeline {
        let is_recovery = self.probe.render_path() == RenderPath::Recovery;
        let usual = VideoCodec::named(&self.probe.video.codec).filter(|_| is_recovery);
        let other = usual.and_then(|codec| codec.for_recovery(&self.probe.container));
        let Some((usual, other)) = usual.zip(other) else {
            return description.clone();
        };
        let elements = format!("{} ! {}", usual.parser, usual.decoder);
        let text = description.text.replacen(&elements, other.decoder, 1);
        Pipeline { text }
    }

    /// The frames of a Matroska or WebM file.
    fn blocks(self) -> Result<FrameIndex, Failure> {
        let file = Original::open(self.path).map_err(|error| unreadable(&error))?;
        let size_bytes = file.size_bytes();

        match matroska::frames(file, size_bytes, &mut parser_log::skipped) {
            Ok(Some(frames)) => Ok(frames),
            Ok(None) => Err(internal("the file has no seekable frame index")),
            Err(Error::Io(error)) => Err(unreadable(&error)),
            Err(error) => Err(internal(&format!(
                "the file has no seekable frame index: {error}"
            ))),
        }
    }

    /// Builds `description` with a range of frames from a Matroska or WebM file as its input.
    fn open_blocks(self, description: &Pipeline, frames: FrameRange) -> Result<Running, Failure> {
        let access = self.blocks()?;
        let caps = probe::track_caps(Path::new(self.path), "matroskademux", Vec::new())?;
        let caps = caps.ok_or_else(|| internal("the demuxer does not expose the video track"))?;
        let rate = self.probe.video.frame_rate;
        let mut feed = SampleFeed::located(self.path, &access, Some(frames), rate, caps)?;
        let starts_ns = self
            .probe
            .video
            .variable_frame_rate
            .then(|| access.starts());
        feed.first_frame(0, starts_ns.map(|ns| Starts { first: 0, ns }));
        self.open_feed(description, feed)
    }

    /// The start times of at least the source frames that the output frames `frames` show.
    pub(super) fn starts(self, frames: FrameRange) -> Result<Starts, Failure> {
        if let Some(seekable) = Seekable::of(self)? {
            return seekable.starts(frames);
        }
        let to_failure = |error: Error| internal(&error.to_string());
        let Some(index) = self.index()? else {
            let ns = self.blocks()?.starts();
            return Ok(Starts { first: 0, ns });
        };
        let movie = index.movie().map_err(to_failure)?;
        let video = movie.video();
        let video = video.ok_or_else(|| internal("the file has no video track"))?;
        let ns = starts_ns_of(video, movie.timescale).map_err(to_failure)?;
        Ok(Starts { first: 0, ns })
    }

    /// The keyframes in ascending order; `None` if the file has no usable frame index.
    pub(super) fn keyframes(self) -> Result<Option<Vec<u32>>, Failure> {
        if camera_raw::is_raw(&self.probe.container) || self.probe.sequence().is_some() {
            return Ok(Some(probe::camera_raw::keyframes(self.probe.video.frames)));
        }
        if self.probe.is_image_file() {
            return Ok(Some(vec![0]));
        }
        let found = &self.probe.found;
        if !found.seeking.index.is_empty() && !self.probe.video.variable_frame_rate {
            return Ok(Some(found.keyframes.frames.clone()));
        }
        let to_failure = |error: Error| internal(&error.to_string());
        let Some(index) = self.index()? else {
            return Ok(self.atom()?.map(|atom| atom.frames.keys()));
        };
        let movie = index.movie().map_err(to_failure)?;
        let Some(video) = movie.video().filter(|video| video.entries() == 1) else {
            return Ok(None);
        };
        let access = frame_index(video, movie.timescale).map_err(to_failure)?;
        Ok(access.map(|access| {
            let mut keys = access.keys();
            keys.sort_unstable();
            keys
        }))
    }

    /// Builds `description` with the audio tracks at `positions` as its inputs, each linked to its
    /// own entry. Also returns a clock per track that maps its samples to the video's timeline.
    pub(super) fn open_audio(
        self,
        description: &Pipeline,
        positions: &[u16],
    ) -> Result<(Running, Vec<AudioClock>), Failure> {
        if self.has_pcm() {
            let feed = PcmFeed::of(self.path, &self.probe.audio, positions)?;
            let running = Running::with_pcm_feed(description, feed)?;
            return Ok((running, vec![AudioClock::starting(0); positions.len()]));
        }
        if camera_raw::is_raw(&self.probe.container) {
            let running = camera_raw::open_audio(description, self.path, self.probe, positions)?;
            return Ok((running, vec![AudioClock::starting(0); positions.len()]));
        }
        if self.avoids_demuxer()
            && self.probe.found.seeking.audio
            && let Some(reader) = AudioReader::of(self, positions)?
        {
            return reader.open(description, &(0..i64::MAX / 2));
        }
        if self
            .probe
            .audio
            .iter()
            .any(|it| it.codec == AudioTrack::DV_PCM)
        {
            let clock = AudioClock::starting(audio::origin(self)?);
            let running = dv::open_pairs(self, description, positions)?;
            return Ok((running, vec![clock; positions.len()]));
        }
        if let Some(tracks) = dv::tracks(self)? {
            let running = dv::open_audio(description, self.path, &tracks, positions)?;
            return Ok((running, vec![AudioClock::starting(0); positions.len()]));
        }
        if let Some(index) = self.index()? {
            let movie = index
                .movie()
                .map_err(|error| internal(&error.to_string()))?;
            let tracks: Vec<_> = movie.of_kind(Kind::Audio).collect();
            let mut selected = positions
                .iter()
                .filter_map(|it| tracks.get(usize::from(*it)));
            if selected.any(|track| demux_patch::needs_reader(track))
                && let Some(reader) = AudioReader::of(self, positions)?
            {
                return reader.open(description, &(0..i64::MAX / 2));
            }
            let origin_ns = if self.probe.is_audio() {
                0
            } else {
                video_start(&movie)?
            };
            let chosen: Option<Vec<_>> = positions
                .iter()
                .map(|position| {
                    let track = tracks.get(usize::from(*position))?;
                    let clock = match index.moov.offset {
                        Some(_) => AudioClock::of(track, movie.timescale, origin_ns)
                            .or_fall_back("Letting GStreamer apply the audio's edit list")?,
                        None => AudioClock::starting(origin_ns),
                    };
                    let entry = track.audio_entry().unwrap_or_default();
                    Some((track.id, clock, entry.is_little_float))
                })
                .collect();
            // Use the index only if it has as many audio tracks as the probe result. An older
            // Reelmesh version may have numbered the tracks differently.
            if let Some(chosen) = chosen.filter(|_| tracks.len() == self.probe.audio.len()) {
                let ids: Vec<u32> = chosen.iter().map(|(id, _, _)| *id).collect();
                let patches = index.patches(Some(&ids));
                let running = self.demux(description, Selection::Ids(ids), patches)?;
                for (number, (_, _, is_little_float)) in chosen.iter().enumerate() {
                    let entry = running
                        .element(&Pipeline::entry(number))?
                        .static_pad("sink");
                    let entry = entry.ok_or_else(|| internal("an entry has no sink pad"))?;
                    if *is_little_float {
                        correct_byte_order(&entry);
                    }
                    time_pcm(&entry);
                }
                let clocks = chosen.into_iter().map(|(_, clock, _)| clock);
                return Ok((running, clocks.collect()));
            }
        }
        self.demux_audio(description, positions)
    }

    /// Like [`Self::open_audio`], but the demuxer numbers the tracks and applies any edit lists.
    fn demux_audio(
        self,
        description: &Pipeline,
        positions: &[u16],
    ) -> Result<(Running, Vec<AudioClock>), Failure> {
        let origin_ns = audio::origin(self)?;
        let delays_ns = matroska_time::audio_delays_ns(
            self.path.as_ref(),
            &self.probe.container,
            &self.probe.audio,
        )
        .map_err(|error| unreadable(&error))?;
        let clocks = positions.iter().map(|position| {
            let late_ns = delays_ns.get(usize::from(*position)).copied().unwrap_or(0);
            AudioClock::starting(origin_ns.saturating_add(i64::from(late_ns)))
        });

        let patches = match self.probe.container.as_str() {
            "mp3" => mp3_patches(self.path.as_ref()),
            _ => self.channel_order_patches(),
        };
        let patches = patches.map_err(|error| unreadable(&error))?;
        let running = self.demux(description, Selection::Audio(positions.to_vec()), patches)?;
        Ok((running, clocks.collect()))
    }

    /// The patches that stop qtdemux from reordering PCM channels, also in a fragmented file.
    fn channel_order_patches(self) -> io::Result<Vec<Patch>> {
        let has_pcm = self
            .probe
            .audio
            .iter()
            .any(|track| track.codec.starts_with("pcm"));
        if !has_pcm || !matches!(self.probe.container.as_str(), "mp4" | "mov") {
            return Ok(Vec::new());
        }

        let mut file = Original::open(self.path)?;
        let size_bytes = file.size_bytes();
        let Some(range) = Layout::scan(&mut file, size_bytes)?.moov else {
            return Ok(Vec::new());
        };
        let patches = Moov::read(&mut file, &range)
            .or_fall_back_if_readable(IGNORED)?
            .and_then(|moov| Some(demux_patch::for_channel_order(&moov.bytes, moov.offset?)));
        Ok(patches.unwrap_or_default())
    }

    /// Time of the first displayed frame on the file's timeline; `None` if only a demuxer can
    /// determine it.
    pub(super) fn video_start(self) -> Result<Option<i64>, Failure> {
        if let Some(start_ns) = self.probe.found.lead_in.start_ns {
            return Ok(Some(start_ns));
        }
        if self.probe.is_audio() {
            return Ok(None);
        }
        let Some(index) = self.index()? else {
            return Ok(None);
        };
        let movie = index
            .movie()
            .map_err(|error| internal(&error.to_string()))?;
        video_start(&movie).map(Some)
    }

    /// Whether the file is a WAV or AIFF file that the worker reads itself.
    pub(super) fn has_pcm(self) -> bool {
        let is_pcm = |track: &AudioTrack| track.codec.starts_with("pcm");
        matches!(self.probe.container.as_str(), "wav" | "aiff")
            && self.probe.audio.iter().all(is_pcm)
    }

    /// Builds `description` downstream of the container's demuxer.
    pub(super) fn demux(
        self,
        description: &Pipeline,
        selection: Selection,
        patches: Vec<Patch>,
    ) -> Result<Running, Failure> {
        let text = format!("{} {}", source(&self.probe.container)?, description.text);
        let mut running = Running::with_demuxer(&Pipeline { text }, self.path, selection, patches)?;
        running.survives_demuxer = self.probe.render_path() == RenderPath::Recovery;
        let extent = match self.probe.found.programme {
            Programme::Unknown if !self.probe.is_audio() => programme::Extent::Tables,
            Programme::Rewritten => programme::Extent::Whole,
            Programme::Unknown | Programme::Stable => return Ok(running),
        };
        running.with_stable_programme(self.path, extent)
    }
}

/// Locates the frames of `video`; `None` if only the demuxer can play its edit list.
///
/// # Errors
/// The track has too many frames.
pub(crate) fn frame_index(
    video: &Track<'_>,
    movie_timescale: u32,
) -> Result<Option<FrameIndex>, Error> {
    match FrameIndex::of(video, movie_timescale) {
        Err(error @ Error::TooLarge(_)) => Err(error),
        result => Ok(result.or_fall_back(VIDEO_FROM_START)),
    }
}

/// Calls [`container::mp3::patches`] for the file at `path`.
pub(crate) fn mp3_patches(path: &Path) -> io::Result<Vec<Patch>> {
    let mut file = Original::open(path)?;
    let size_bytes = file.size_bytes();
    container::mp3::patches(&mut file, size_bytes)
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

/// Rewrites the caps of the floating-point samples that arrive at `entry` to little-endian.
fn correct_byte_order(entry: &gst::Pad) {
    entry.add_probe(gst::PadProbeType::EVENT_DOWNSTREAM, |_, info| {
        if let Some(gst::PadProbeData::Event(event)) = &mut info.data
            && let gst::EventView::Caps(caps) = event.view()
        {
            let mut caps = caps.caps_owned();
            set_little_endian(&mut caps);
            *event = gst::event::Caps::new(&caps);
        }
        gst::PadProbeReturn::Ok
    });
}

fn set_little_endian(caps: &mut gst::Caps) {
    for structure in caps.make_mut().iter_mut() {
        let format = structure.get::<&str>("format").unwrap_or_default();
        let little = format.replace("BE", "LE");
        structure.set("format", little);
    }
}

/// Timestamps the PCM that arrives at `entry` from its sample count. qtdemux 1.22 can give
/// every buffer of an `lpcm` track the timestamp 0 if [`demux_patch`] cannot patch the index.
fn time_pcm(entry: &gst::Pad) {
    let arrived = Mutex::new(0_u64);
    entry.add_probe(gst::PadProbeType::BUFFER, move |pad, info| {
        let caps = pad.current_caps();
        let format = caps.and_then(|caps| gst_audio::AudioInfo::from_caps(&caps).ok());
        let is_pcm = |format: &gst_audio::AudioInfo| {
            !matches!(
                format.format(),
                gst_audio::AudioFormat::Encoded | gst_audio::AudioFormat::Unknown
            )
        };
        let Some(format) = format.filter(is_pcm) else {
            return gst::PadProbeReturn::Ok;
        };
        if let Some(gst::PadProbeData::Buffer(buffer)) = &mut info.data {
            let mut arrived = arrived.lock();
            let ns = u128::from(*arrived) * 1_000_000_000 / u128::from(format.rate().max(1));
            *arrived += buffer.size() as u64 / u64::from(format.bpf().max(1));
            let time = gst::ClockTime::from_nseconds(u64::try_from(ns).unwrap_or(0));
            buffer.make_mut().set_pts(time);
        }
        gst::PadProbeReturn::Ok
    });
}

fn video_start(movie: &Movie<'_>) -> Result<i64, Failure> {
    let to_failure = |error: Error| internal(&error.to_string());
    let video = movie.video();
    let video = video.ok_or_else(|| internal("the file has no video track"))?;
    let shown = Presentation::of(video, movie.timescale).map_err(to_failure)?;
    let ticks = i128::from(shown.starts.first().copied().unwrap_or(0));
    let ns = ticks * 1_000_000_000 / i128::from(video.timescale);
    Ok(i64::try_from(ns).unwrap_or(0))
}

impl Index {
    /// Reads the index of the file at `path`; `None` if it is missing or too large, or if the file
    /// is fragmented.
    pub(super) fn read(path: &str) -> io::Result<Option<Self>> {
        let mut file = Original::open(path)?;
        let size_bytes = file.size_bytes();
        let layout = Layout::scan(&mut file, size_bytes)?;
        let Some(range) = layout.moov.filter(|_| layout.fragments == 0) else {
            return Ok(None);
        };
        Ok(Moov::read(&mut file, &range)
            .or_fall_back_if_readable(IGNORED)?
            .map(|moov| Self {
                moov,
                media_time: None,
            }))
    }

    pub(super) fn movie(&self) -> Result<Movie<'_>, Error> {
        Movie::parse(&self.moov.bytes).map(|movie| lead_in::hidden(movie, self.media_time))
    }

    /// The patches that make qtdemux output all samples of the `track_ids` tracks. A compressed index
    /// cannot be patched, so qtdemux decompresses it and applies its edit lists itself.
    pub(super) fn patches(&self, track_ids: Option<&[u32]>) -> Vec<Patch> {
        let offset = self.moov.offset;
        offset.map_or_else(Vec::new, |offset| {
            demux_patch::patches(&self.moov.bytes, offset, track_ids)
        })
    }
}

/// The caps of a video track, with the codec data that its decoder needs.
pub(super) fn video_caps(path: &str, index: &Index, track: u32) -> Result<gst::Caps, Failure> {
    let patches = index.patches(Some(&[track]));
    let scan = probe::track_caps(Path::new(path), "qtdemux", patches)?;
    scan.ok_or_else(|| internal("the demuxer does not expose the video track"))
}

/// The pipeline that gets its samples from a [`SampleFeed`].
pub(super) fn fed(description: &Pipeline) -> Pipeline {
    let text = format!("{} ! {}", sample_source(), description.text);
    Pipeline { text }
}
