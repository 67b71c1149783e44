//! Feeds a decoder the samples of a range of frames, located by the sample tables of the file.
//!
//! A seek in qtdemux 1.22 would not do: it snaps to an audio frame, clips the video frame at that
//! position and outputs it twice, and its timestamps are off by the edit list. With the sample
//! tables, the frame number of each sample is known, and only the needed samples are read.

use std::borrow::Cow;
use std::ops::Range;
use std::sync::atomic::Ordering;

use container::Error;
use container::first_gop::{FrameType, is_lost};
use container::frame_header::Parser;
use container::mp4::movie::Track;
use container::mp4::random_access::{FrameIndex, RankedSample};
use container::mp4::samples::{Presentation, Runs};
use container::mp4::{annex_b, palette};
use container::seek::ts;
use container::{matroska, nal};
use protocol::failure::Failure;
use protocol::media::fallback::{RenderPath, index_mismatch};
use protocol::media::{FrameRange, FrameRate};

use super::demux::video_caps;
use super::demuxed_video::coded_pad;
use super::frame_list::{Expected, FrameList, Start};
use super::index::{invalid_index, video_track};
use super::numbering::{IndexedFrames, Method, Numbering};
use super::original::Original;
use super::stored_frames::h264_header;
use super::{Index, Input, Part};
use crate::base::parser_log::{self, OrFallBack as _, VIDEO_FROM_START};
pub(crate) use crate::base::pipeline::unreadable;
use crate::base::pipeline::{Pipeline, Running, app_source, chain, codec_data, internal};
use crate::base::ticks_to_ns;
use crate::source::codec::VideoCodec;
use crate::source::frame_map::Starts;
use crate::source::raw_rows;

/// Largest coded frame. An uncompressed frame of 8192×4320 with 16 bits takes about half of this.
pub(super) const FRAME_MAX_BYTES: u32 = 512 << 20;
/// Maximum distance over which a real keyframe is sought. One pass is cheaper beyond it.
const LOOK_BACK_MS: u64 = 40_000;

/// The samples needed to decode a range of frames, located but not read yet.
///
/// Each frame of the track, hidden or not, gets a unique synthetic timestamp that identifies it
/// after decoding.
#[derive(Debug)]
pub(crate) struct SampleFeed {
    file: Original,
    samples: Vec<RankedSample>,
    rate: FrameRate,
    caps: gst::Caps,
    index: IndexedFrames,
    /// The frames of `index` to decode, and whether they were asked for as the whole video.
    requested: Range<u64>,
    is_whole: bool,
    /// The type of the first sample, if the requested frames are known to decode from there.
    start: Option<FrameType>,
    pub(super) path: RenderPath,
    /// The packet size and the PID, if the samples are in a transport stream.
    packets: Option<(u8, u32)>,
    /// The offset of the first frame of the file, if the sample tables start later.
    pub(super) stream_start: Option<u64>,
    /// The H.264 parameter sets of that frame, if the first sample has none.
    header: Vec<u8>,
}

/// Adds the content of a `glbl` box to `caps`. It is the configuration record of FFV1 in MOV, which
/// qtdemux doesn't read.
pub(crate) fn add_record(caps: &mut gst::Caps, glbl: Option<&[u8]>) {
    let is_ffv1 = VideoCodec::of(caps).is_some_and(|codec| codec.name == "ffv1");
    if let Some(record) = glbl.filter(|_| is_ffv1) {
        let record = gst::Buffer::from_slice(record.to_vec());
        caps.make_mut().set("codec_data", record);
    }
}

/// A parser for the frame headers of a stream with these `caps`.
pub(crate) fn header_parser(caps: &gst::CapsRef) -> Parser {
    let codec = VideoCodec::of(caps).map_or("", |codec| codec.name);
    Parser::new(codec, codec_data(caps).as_deref())
}

/// Start of each frame of `video` that is shown, counted from the first.
pub(crate) fn starts_ns_of(video: &Track<'_>, movie_timescale: u32) -> Result<Vec<u64>, Error> {
    let starts = Presentation::of(video, movie_timescale)?.starts;
    let first = starts.first().copied().unwrap_or(0);
    let ns = |start: &i64| {
        ticks_to_ns(
            start.saturating_sub(first).max(0).unsigned_abs(),
            video.timescale,
        )
    };
    Ok(starts.iter().map(ns).collect())
}

impl SampleFeed {
    /// Locates the samples that decode to `frames` of the video of `input`, or to all frames.
    /// `None` if the edit list shows frames again or in another order.
    pub(crate) fn of(
        input: Input<'_>,
        index: &Index,
        frames: Option<FrameRange>,
    ) -> Result<Option<Self>, Failure> {
        let movie = index.movie().map_err(invalid_index)?;
        let video = video_track(&movie)?;
        // Leave tracks with several sample entries to the demuxer, which signals each change of
        // codec parameters.
        if video.entries() > 1 {
            let reason = format!("track {}: it has several sample entries", video.id);
            parser_log::fell_back(VIDEO_FROM_START, &reason);
            return Ok(None);
        }
        let access = super::frame_index(video, movie.timescale).map_err(invalid_index)?;
        let Some(access) = access else {
            return Ok(None);
        };
        let facts = &input.probe.video;
        let starts_ns = facts.variable_frame_rate;
        let starts_ns = starts_ns.then(|| starts_ns_of(video, movie.timescale));
        let starts_ns = starts_ns.transpose().map_err(invalid_index)?;
        let mut caps = video_caps(input.path, "mp4", index.patches(Some(&[video.id])))?;
        if let Some(palette) = palette::of(video)
            .or_fall_back("Using the default colour table")
            .flatten()
        {
            caps.make_mut()
                .set("palette_data", gst::Buffer::from_slice(palette));
        }
        add_record(&mut caps, video.box_of_entry(*b"glbl"));
        let mut feed = Self::located(input.path, &access, frames, facts.frame_rate, caps)?;
        feed.first_frame(0, starts_ns.map(|ns| Starts { first: 0, ns }));
        Ok(Some(feed))
    }

    /// Like [`Self::of`], for the `frames` of `input` in a `part` of it.
    pub(super) fn of_part(
        input: Input<'_>,
        part: Part<'_>,
        frames: FrameRange,
    ) -> Result<Self, Failure> {
        let index = Index::read(part.path).map_err(|error| unreadable(&error))?;
        let index = index.ok_or_else(|| internal("a remuxed file has no index"))?;
        let [start, end] = [frames.start, frames.end].map(|frame| frame - part.first);
        let own = Some(FrameRange { start, end });

        let feed = Self::of(Input::new(part.path, input.probe), &index, own)?;
        let feed = feed.filter(|feed| feed.start.is_some() || part.first == 0);
        let mut feed =
            feed.ok_or_else(|| index_mismatch("its keyframes can't be decoded alone"))?;
        feed.first_frame(part.first, None);
        Ok(feed)
    }

    /// Like [`Self::of`], but uses already parsed sample tables and a constant `rate`.
    pub(crate) fn located(
        path: &str,
        access: &FrameIndex,
        frames: Option<FrameRange>,
        rate: FrameRate,
        caps: gst::Caps,
    ) -> Result<Self, Failure> {
        Self::unlocated(path, rate, caps)?.locate(access, frames)
    }

    /// Creates a feed without samples, for [`Self::locate`].
    pub(super) fn unlocated(path: &str, rate: FrameRate, caps: gst::Caps) -> Result<Self, Failure> {
        Ok(Self {
            file: Original::open(path).map_err(|error| unreadable(&error))?,
            samples: Vec::new(),
            rate,
            caps,
            index: IndexedFrames {
                runs: Runs::default(),
                first: 0,
                starts_ns: None,
            },
            requested: 0..0,
            is_whole: false,
            start: None,
            path: RenderPath::default(),
            packets: None,
            stream_start: None,
            header: Vec::new(),
        })
    }

    /// Sets the number in the video of the first frame of the sample tables, and the times of their
    /// frames if the rate is variable.
    pub(super) fn first_frame(&mut self, number: u64, starts: Option<Starts>) {
        self.index.first = number;
        self.index.starts_ns = starts.map(|starts| starts.ns.into());
    }

    /// Extracts the samples from the transport stream packets of `pid`.
    pub(super) const fn in_packets(&mut self, packet_bytes: u8, pid: u32) {
        self.packets = Some((packet_bytes, pid));
    }

    /// Selects the samples that decode to `frames` of `access`, or to all its frames.
    pub(super) fn locate(
        mut self,
        access: &FrameIndex,
        frames: Option<FrameRange>,
    ) -> Result<Self, Failure> {
        self.index.runs = access.runs().clone();
        self.is_whole = frames.is_none();
        let all = FrameRange {
            start: 0,
            end: self.index.runs.frames(),
        };
        let frames = frames.unwrap_or(all);
        self.requested = frames.start..frames.end;
        self.find_start(access, frames)?;
        self.header = self.missing_header(access)?;
        let ranges = self.samples.iter().map(RankedSample::range);
        let announced = self.file.announce_exactly(ranges);
        announced.map_err(|error| unreadable(&error))?;
        Ok(self)
    }

    /// Moves the start back through the index's keyframes, until the stream's own headers say that
    /// `frames` can be decoded from there.
    fn find_start(&mut self, access: &FrameIndex, frames: FrameRange) -> Result<(), Failure> {
        let ranks = access.runs().ranks(frames);
        let first_rank = ranks.and_then(|ranks| Some(ranks.first()?.start as u64));
        let (codec, length_bytes) = (self.codec(), nal_length_bytes(&self.caps));
        let mut has_open_gop = false;
        for spare in 0.. {
            let span = access.span(frames, spare).ok_or_else(|| {
                index_mismatch(format!("frames {frames:?} follow no keyframe in the index"))
            })?;
            let is_at_start = span.samples.len() == self.samples.len();
            self.samples = span.samples;
            let Some(first) = self.samples.first().filter(|_| !is_at_start) else {
                break;
            };
            let distance = first_rank.unwrap_or(0).saturating_sub(first.rank);
            if spare > 1 && !self.is_whole && distance > self.rate.frames_in_ms(LOOK_BACK_MS) {
                return Err(index_mismatch("its keyframes can't be decoded alone"));
            }
            let data = self.read_bytes(first)?;
            let frame_type = FrameType::of(codec, &data, length_bytes, true);
            let is_enough = match frame_type {
                _ if is_lost(codec, &data) => false,
                FrameType::Closed => true,
                // After any keyframe but an IDR frame, an H.264 decoder finds a gap in the frame
                // numbers and can output garbage until the next keyframe.
                FrameType::Open => codec != "h264" || std::mem::replace(&mut has_open_gop, true),
                _ if crate::TRUSTS_INDEX.load(Ordering::Relaxed) => true,
                FrameType::Recovering(frames) => distance >= u64::from(frames),
                FrameType::Reordered | FrameType::Predicted => false,
            };
            if is_enough {
                self.start = Some(frame_type);
                break;
            }
        }
        Ok(())
    }

    /// The parameter sets of the file's first frame, if H.264 with start codes has none where
    /// decoding starts.
    fn missing_header(&self, access: &FrameIndex) -> Result<Vec<u8>, Failure> {
        let has_start_codes = self.codec() == "h264" && nal_length_bytes(&self.caps).is_none();
        let first = self
            .samples
            .first()
            .filter(|_| has_start_codes && self.packets.is_none());
        let start = self
            .stream_start
            .or_else(|| Some(access.samples().first()?.offset));

        match first.zip(start) {
            Some((first, start)) if annex_b::header(&self.read_bytes(first)?).is_none() => {
                h264_header(&self.file, start).map_err(|error| unreadable(&error))
            }
            _ => Ok(Vec::new()),
        }
    }

    fn codec(&self) -> &'static str {
        VideoCodec::of(&self.caps).map_or("", |codec| codec.name)
    }

    /// Whether decoded frames are counted, instead of being identified by their timestamps.
    fn counts_frames(&self) -> bool {
        let hides_frames = self.samples.len() as u64 != self.requested.end;
        let needs_times = hides_frames || self.index.starts_ns.is_some();
        self.is_whole
            && (self.path == RenderPath::OnePass || self.path == RenderPath::Copy && !needs_times)
    }

    /// Builds `description`, which gets the samples once it plays.
    pub(crate) fn open(self, description: &Pipeline) -> Result<(Running, FrameList), Failure> {
        let running = Running::build(&chain![app_source(), description])?;
        let frames = self.frame_list(&running)?;

        let source = running.app_source()?;
        running.feed(vec![source.clone()], move || self.push_all(&source))?;
        Ok((running, frames))
    }

    fn frame_list(&self, running: &Running) -> Result<FrameList, Failure> {
        let index = self.index.clone();
        let frames = index.first + self.requested.start..index.first + self.requested.end;
        let expected = Expected {
            start: match frames.start {
                0 => Start::File,
                _ => Start::Seek,
            },
            frames,
            path: self.path,
            // Counting would give the frames after a lost one the wrong times.
            is_variable: index.starts_ns.is_some() && !self.counts_frames(),
            is_damaged: self.samples.iter().any(|sample| sample.size == 0),
            is_to_end: false,
        };
        let method = if self.counts_frames() {
            let mut ranks: Vec<u64> = self.samples.iter().map(|sample| sample.rank).collect();
            ranks.sort_unstable();
            Method::CountedRanks(index, ranks)
        } else {
            Method::Ranks(index)
        };
        Ok(FrameList {
            coded: coded_pad(running, self.path, true)?,
            numbering: Numbering::new(method, self.rate),
            expected,
            has_lead_in: self.start != Some(FrameType::Closed),
        })
    }

    fn push_all(self, source: &gst_app::AppSrc) -> Result<(), Failure> {
        source.set_caps(Some(&self.caps));

        let mut parser = header_parser(&self.caps);
        for coded_frame in &self.samples {
            if let Some(buffer) = self.read(coded_frame, &mut parser)?
                && source.push_buffer(buffer).is_err()
            {
                break;
            }
        }
        Ok(())
    }

    fn read_bytes(&self, coded_frame: &RankedSample) -> Result<Vec<u8>, Failure> {
        if coded_frame.size > FRAME_MAX_BYTES {
            return Err(internal(&format!(
                "a coded frame is too large ({} bytes)",
                coded_frame.size
            )));
        }
        let data = self.file.bytes_at(coded_frame.offset, coded_frame.size);
        let data = data.map_err(|error| unreadable(&error))?;
        if self.codec() == "prores" && !is_lost("prores", &data) {
            return Ok(matroska::with_prores_header(data));
        }
        let Some((packet_bytes, pid)) = self.packets else {
            return Ok(data);
        };
        let frame = ts::payload(&data, packet_bytes, pid);
        let mut frame =
            frame.map_err(|error| internal(&format!("a frame's packets changed: {error}")))?;
        // h265parse would count a last zero as part of the next frame; see `complete_start_codes`.
        if self.codec() == "hevc" {
            while frame.pop_if(|byte| *byte == 0).is_some() {}
        }
        Ok(frame)
    }

    /// Returns the row count and stride that GStreamer expects in an uncompressed frame; `None` for
    /// compressed or planar formats.
    fn raw_rows(&self) -> Option<(usize, usize)> {
        let info = gst_video::VideoInfo::from_caps(&self.caps).ok()?;
        let stride = usize::try_from(*info.stride().first()?).ok()?;
        let is_packed = info.is_valid() && info.n_planes() == 1;
        is_packed.then_some((usize::try_from(info.height()).ok()?, stride))
    }

    /// Reads a sample; `None` if its data is lost, or if it is outside the range and no other frame
    /// refers to it.
    fn read(
        &self,
        coded_frame: &RankedSample,
        parser: &mut Parser,
    ) -> Result<Option<gst::Buffer>, Failure> {
        let mut data = self.read_bytes(coded_frame)?;
        if is_lost(self.codec(), &data) {
            return Ok(None);
        }
        if coded_frame.sync
            && !self.header.is_empty()
            && let Some(replaced) = annex_b::missing_header(&data)
        {
            data = [&self.header[..], &data[replaced..]].concat();
        }
        let frame = self.index.runs.frame_of(coded_frame.rank);
        let is_needed =
            self.counts_frames() || frame.is_some_and(|it| self.requested.contains(&it));
        // Keyframes are always parsed, because they have the parameter sets.
        if coded_frame.sync || !is_needed {
            let is_disposable = parser.parse(&data).is_some_and(|it| it.is_disposable);
            if is_disposable && !coded_frame.sync {
                return Ok(None);
            }
        }
        if let Some((rows, stride)) = self.raw_rows()
            && let Cow::Owned(aligned) = raw_rows::with_stride(&data, rows, stride)
        {
            data = aligned;
        }
        let mut buffer = gst::Buffer::from_mut_slice(data);
        let fields = buffer
            .get_mut()
            .ok_or_else(|| internal("a new buffer is shared"))?;
        let at = self.rate.frame_to_ns(coded_frame.rank);
        let next = self.rate.frame_to_ns(coded_frame.rank + 1);
        fields.set_pts(gst::ClockTime::from_nseconds(at));
        fields.set_duration(gst::ClockTime::from_nseconds(next - at));
        if !coded_frame.sync {
            fields.set_flags(gst::BufferFlags::DELTA_UNIT);
        }
        Ok(Some(buffer))
    }
}

/// Size of the length in front of each NAL unit; `None` if `caps` are not those of H.264 or H.265 in a
/// container.
pub(crate) fn nal_length_bytes(caps: &gst::CapsRef) -> Option<usize> {
    let codec = VideoCodec::of(caps).filter(|codec| matches!(codec.name, "h264" | "hevc"))?;
    nal::length_bytes(codec.name, &codec_data(caps)?)
}
