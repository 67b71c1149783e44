//! Scans a file with a demuxer and parsers, without decoding.
//!
//! Finds its streams, their headers and the timestamp of every frame.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use container::coded_frames::{self, Counter};
use container::first_gop::{FrameType, Role, has_slices};
use container::frame_header::Parser;
use container::image_metadata::{FieldCounts, FieldImages};
use container::mp4::annex_b::is_bare_keyframe;
use container::mp4::demux_patch::Patch;
use container::mp4::samples::MAX_FRAMES;
use container::timing::Timing;
use gst::prelude::*;
use parking_lot::Mutex;
use protocol::failure::Failure;

use super::dv_audio::DvAudio;
use super::stream_start::StreamStart;
use super::video_format::size;
use crate::base::cpu_wait::Timeout;
use crate::base::installed;
use crate::base::pipeline::{
    Element, Pipeline, Running, caps, caps_of, chain, element, filter_buffers, internal, on_buffer,
    segment_at, stream_time, wake,
};
use crate::jobs::subtitles::text_format;
use crate::source::audio::prepare_parser;
use crate::source::avi_clock::AviClock;
use crate::source::check::{MAX_TRACKS, Refusal};
use crate::source::codec::VideoCodec;
use crate::source::demux::{self, track_id, track_number};
use crate::source::demuxed_video::{complete_start_codes, mpeg4_counter};
use crate::source::formats::{Container, audio_parser, s302m_caps};
use crate::source::matroska_time;
use crate::source::programme;
use crate::source::sample_reader::{header_parser, nal_length_bytes};

/// How far to read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Depth {
    /// Until the headers of all streams are known.
    Headers,
    /// Until the video has [`START_FRAMES`] frames and all audio has been parsed.
    Start,
    /// To the end, to count all frames.
    Everything,
}

/// Number of frames that [`Depth::Start`] reads.
const START_FRAMES: u64 = 32;

/// Result of a scan.
#[derive(Debug, Default)]
pub(super) struct Scan {
    /// The streams, in the order in which the demuxer exposes them.
    pub(super) streams: Vec<Stream>,
    /// Tags of the whole file.
    pub(super) tags: Vec<gst::TagList>,
    /// The error that ended the scan, if there was one. Everything found before it is kept.
    pub(super) error: Option<String>,
    /// The number of video frames before the first damage that the demuxer has skipped.
    pub(super) frames_before_damage: Option<usize>,
    /// Whether the scan has reached the end of the file.
    pub(super) is_at_end: bool,
    /// Whether the demuxer has read the file with changes; see [`programme::stabilise`].
    pub(super) is_rewritten: bool,
    complete: bool,
}

/// An elementary stream.
#[derive(Debug)]
pub(super) struct Stream {
    pub(super) kind: Kind,
    /// Id of the track in an MP4 or MOV file.
    pub(super) track: Option<u32>,
    /// Number at the end of the pad's name: the track id in MXF, or the PID in a transport stream.
    pub(super) number: Option<u32>,
    /// Caps from the container.
    pub(super) caps: gst::Caps,
    /// Caps from the stream's own headers.
    pub(super) parsed: Option<gst::Caps>,
    pub(super) codec: Option<VideoCodec>,
    pub(super) tags: Vec<gst::TagList>,
    /// Start of each displayed frame in nanoseconds, in decoding order.
    pub(super) starts: Vec<u64>,
    /// Like `starts`, for keyframes only.
    pub(super) key_starts: Vec<u64>,
    /// Number of displayed frames, with or without a timestamp.
    pub(super) shown: u64,
    /// Duration of the latest frame, if known.
    pub(super) frame_ns: Option<u64>,
    /// First start and last end of all buffers, in nanoseconds.
    pub(super) span: Option<(u64, u64)>,
    /// Estimated duration of the last buffer if the container gives none: its distance from the
    /// previous buffer.
    pub(super) estimated_last_ns: u64,
    /// Frame size from the header of the first frame.
    pub(super) coded: Option<(u32, u32)>,
    /// Timecode attached to the first frame, and whether it is drop-frame.
    pub(super) timecode: Option<(String, bool)>,
    pub(super) start: StreamStart,
    /// The position of the last buffer in decoding order, if it has only headers.
    pub(super) cut_off: Option<u32>,
    /// Whether an MXF track has empty essence elements.
    pub(super) has_empty_frames: bool,
    /// Whether it is H.264 that starts with a keyframe without parameter sets.
    pub(super) starts_bare: bool,
    pub(super) field_counts: FieldCounts,
    pub(super) dv_audio: DvAudio,
    /// For DV, whether there are frames in 4:3, and in 16:9.
    pub(super) dv_shapes: [bool; 2],
    /// Reads the frame headers for `field_counts`. It is created for the first frame.
    header_parser: Option<Parser>,
    /// See [`Self::has_field_images`]; `None` before the demuxer's first buffer.
    is_field_coded: Option<bool>,
    /// Replaces the timestamps in an AVI file.
    avi_clock: Option<AviClock>,
    /// Number of buffers that the parser has output.
    parsed_buffers: u64,
    segment: Option<gst::FormattedSegment<gst::ClockTime>>,
    counter: Counter,
    /// Number of frames outside the time range that the container specifies.
    pub(super) outside: u64,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    Audio,
    Other,
    Text,
    Video,
}

impl Scan {
    /// A scan result for a file that is read without a demuxer and has one video stream with these
    /// caps.
    pub(super) fn of_video(caps: &str) -> Self {
        let caps: gst::Caps = caps.parse().expect("caps of our own");
        let codec = VideoCodec::of(&caps);
        Self {
            streams: vec![Stream::new(Kind::Video, caps, codec, Counter::Buffers)],
            complete: true,
            ..Self::default()
        }
    }

    /// Adds `count` audio streams with these caps, which are also read without a demuxer.
    pub(super) fn with_audio(mut self, count: usize, caps: &str, duration_ns: u64) -> Self {
        let caps: gst::Caps = caps.parse().expect("caps of our own");
        self.streams.extend((0..count).map(|_| Stream {
            span: Some((0, duration_ns)),
            ..Stream::new(Kind::Audio, caps.clone(), None, Counter::Buffers)
        }));
        self
    }

    pub(super) fn of_kind(&self, kind: Kind) -> impl Iterator<Item = &Stream> {
        self.streams
            .iter()
            .filter(move |stream| stream.kind == kind)
    }

    /// Extends the audio by its last block, if that has no duration, as with FLAC in Matroska. The
    /// block can be short or end with padding, so it ends at `end_ns` at the latest. In an audio-only
    /// file, an `end_ns` before the block is ignored.
    fn count_last_blocks(&mut self, end_ns: u64) {
        let is_video = |stream: &Stream| stream.kind == Kind::Video && stream.shown > 1;
        let has_video = self.streams.iter().any(is_video);
        for stream in self.streams.iter_mut().filter(|it| it.kind == Kind::Audio) {
            if let Some((_, last)) = &mut stream.span
                && (has_video || end_ns > *last)
            {
                let estimated_ns = std::mem::take(&mut stream.estimated_last_ns);
                *last += estimated_ns.min(end_ns.saturating_sub(*last));
            }
        }
    }

    fn has_reached(&self, depth: Depth) -> bool {
        let is_read = |stream: &Stream| match (depth, stream.kind) {
            (Depth::Headers, Kind::Video) => stream.codec.is_none() || stream.parsed_buffers > 0,
            (Depth::Start, Kind::Video) => stream.shown >= START_FRAMES,
            (Depth::Start, Kind::Audio) => stream.parsed_buffers > 0,
            (Depth::Headers, Kind::Audio) => {
                !has_format_in_frames(&stream.caps) || stream.parsed_buffers > 0
            }
            _ => true,
        };
        depth != Depth::Everything && self.complete && self.streams.iter().all(is_read)
    }
}

/// Time without any progress after which the scan ends.
const STALL_TIMEOUT: Duration = Duration::from_secs(30);

type Shared = Arc<Mutex<Scan>>;

/// Scans `path`, whose type was detected as `container`. The demuxer reads it with `patches`.
pub(super) fn scan(
    path: &Path,
    container: Container,
    depth: Depth,
    patches: Vec<Patch>,
) -> Result<Scan, Failure> {
    let running = Running::build(&demux::describe(path, container.name)?)?;
    let (pipeline, demuxer) = (&running.pipeline, running.element(Pipeline::DEMUX)?);
    let shared = Shared::default();
    if matches!(container.name, "flv" | "ps" | "ts") && depth == Depth::Everything {
        let extent = programme::Extent::Whole;
        shared.lock().is_rewritten = programme::stabilise(&running, path, extent)?;
    }
    // This comes second, because a rewrite reads its bytes from the file again.
    demux::patch(&running, patches)?;

    if let Some(pad) = demuxer.static_pad("src") {
        attach(pipeline, &pad, &shared, container, depth);
        shared.lock().complete = true;
    }
    // Use a weak reference to avoid a cycle, because the pipeline owns the closures.
    let weak = pipeline.downgrade();
    let on_pad = shared.clone();
    demuxer.connect_pad_added(move |_, pad| {
        if let Some(pipeline) = weak.upgrade() {
            attach(&pipeline, pad, &on_pad, container, depth);
        }
    });
    let on_complete = shared.clone();
    let bus = pipeline
        .bus()
        .ok_or_else(|| internal("the pipeline has no bus"))?;
    watch_damage(&bus, &shared);
    demuxer.connect_no_more_pads(move |demuxer| {
        on_complete.lock().complete = true;
        wake(demuxer);
    });
    // Ignore the result, because an error also arrives as a bus message with more details.
    let _started = pipeline.set_state(gst::State::Playing);

    let (mut moved, mut timeout) = (0, Timeout::after(STALL_TIMEOUT));
    loop {
        let message = bus.timed_pop(gst::ClockTime::from_mseconds(100));
        match message.as_deref().map(gst::MessageRef::view) {
            Some(gst::MessageView::Eos(_)) => {
                shared.lock().is_at_end = true;
                break;
            }
            Some(gst::MessageView::Error(error)) => {
                check_readable(error)?;
                let text = format!("{}: {}", error.error(), error.debug().unwrap_or_default());
                shared.lock().error = Some(text);
                break;
            }
            Some(gst::MessageView::Tag(tag)) => {
                let tags = tag.tags();
                if tags.scope() == gst::TagScope::Global {
                    shared.lock().tags.push(tags);
                }
            }
            _ => {}
        }
        let now = {
            let state = shared.lock();
            let videos = state.of_kind(Kind::Video).count();
            crate::source::check::check_tracks(state.streams.len(), videos)?;
            if state.streams.iter().any(|s| s.starts.len() >= MAX_FRAMES) {
                return Err(Refusal::TooLong.into());
            }
            if state.has_reached(depth) {
                break;
            }
            state.streams.iter().map(|s| s.parsed_buffers).sum::<u64>() + state.streams.len() as u64
        };
        if now != moved {
            (moved, timeout) = (now, Timeout::after(STALL_TIMEOUT));
        } else if timeout.has_expired() {
            shared.lock().error = Some("reading has stalled".to_owned());
            break;
        }
    }
    let stated = demuxer.query_duration::<gst::ClockTime>();
    drop(running);
    let mut scan = std::mem::take(&mut *shared.lock());
    if let Some(end) = stated.filter(|_| container.demuxer == "matroskademux") {
        scan.count_last_blocks(end.nseconds());
    }
    if container.demuxer == "mxfdemux" {
        // `mxfdemux` exposes the tracks in reverse order.
        scan.streams.sort_by_key(|stream| stream.number);
    }
    Ok(scan)
}

/// Records where the demuxer warns that it skips damage. Its own thread runs the handler, so no
/// later frame has been counted yet.
fn watch_damage(bus: &gst::Bus, shared: &Shared) {
    let shared = shared.clone();
    bus.set_sync_handler(move |_, message| {
        if let gst::MessageView::Warning(warning) = message.view()
            && warning.error().matches(gst::StreamError::Demux)
        {
            let mut scan = shared.lock();
            let frames = scan.of_kind(Kind::Video).next().map(|it| it.starts.len());
            scan.frames_before_damage = scan.frames_before_damage.or(frames);
        }
        gst::BusSyncReply::Pass
    });
}

/// Fails if `error` is an I/O error of the source, which says nothing about the file's contents.
pub(super) fn check_readable(error: &gst::message::Error) -> Result<(), Failure> {
    let element = error
        .src()
        .and_then(|src| src.downcast_ref::<gst::Element>());
    let is_source =
        element.is_some_and(|element| element.element_flags().contains(gst::ElementFlags::SOURCE));
    if is_source && error.error().is::<gst::ResourceError>() {
        let detail = format!("{}: {}", error.error(), error.debug().unwrap_or_default());
        return Err(Refusal::Unreadable.with_detail(detail));
    }
    Ok(())
}

/// Chooses how to count the frames of a stream. If the demuxer outputs one frame per buffer, the
/// stream needs parsing only for codecs with hidden frames.
fn counter(codec: Option<VideoCodec>, caps: &gst::Caps, container: Container) -> Counter {
    let name = codec.map_or("", |codec| codec.name);
    match name {
        "h264" | "mpeg2" if container.is_packetised() => Counter::Buffers,
        "mpeg4" => mpeg4_counter(name, caps),
        _ => Counter::new(name),
    }
}

/// Links the new `pad` to a sink, through a parser if it needs one, and watches its buffers and
/// events.
fn attach(
    pipeline: &gst::Pipeline,
    pad: &gst::Pad,
    shared: &Shared,
    container: Container,
    depth: Depth,
) {
    let caps = caps_of(pad);
    let kind = if caps
        .structure(0)
        .is_some_and(|it| it.name().starts_with("audio/"))
    {
        Kind::Audio
    } else if demux::is_video(&caps) {
        Kind::Video
    } else if text_format(&caps).is_some() {
        Kind::Text
    } else {
        Kind::Other
    };
    let codec = (kind == Kind::Video)
        .then(|| VideoCodec::of(&caps))
        .flatten();
    let index = {
        let mut scan = shared.lock();
        let counter = counter(codec, &caps, container);
        scan.streams.push(Stream {
            track: track_id(pad),
            avi_clock: (container.name == "avi").then(|| AviClock::new(&caps)),
            number: if container.name == "ts" {
                pid(pad)
            } else {
                track_number(pad)
            },
            ..Stream::new(kind, caps.clone(), codec, counter)
        });
        scan.streams.len() - 1
    };
    // The scan fails at its next track count check, so avoid creating thousands of sinks.
    if index > MAX_TRACKS {
        return;
    }
    let parser = match (kind, depth) {
        (Kind::Video, _) => codec.and_then(VideoCodec::input_element),
        (Kind::Audio, _) if depth != Depth::Headers || has_format_in_frames(&caps) => {
            let is_unreliable = container.demuxer == "qtdemux" && has_format_in_frames(&caps);
            let parser = audio_parser(&caps, is_unreliable || container.demuxer == "parsebin");
            parser.map(|name| element(name).with_workaround(prepare_parser))
        }
        _ => None,
    };
    let Some(sink) = link_sink(pipeline, pad, parser, codec) else {
        return;
    };
    if let Some(codec) = codec {
        watch_start(pad, shared, index);
        complete_start_codes(pad, container.name, codec.name);
        if container.name == "mxf" {
            skip_empty_frames(pad, shared, index);
        }
    }
    // A parser splits a stream into frames. Where the container has done so already, its own
    // buffers and timestamps are better, because parsers invent missing ones. A second parser would
    // also count the padding that parsebin has removed from an MP3 file.
    let has_frames =
        container.is_packetised() || container.name == "mp3" && has_format_in_frames(&caps);
    watch_frames(pad, &sink, (shared, index), has_frames, depth);
}

/// Records the times of the first buffers that the demuxer outputs at `pad` for stream `index`.
fn watch_start(pad: &gst::Pad, shared: &Shared, index: usize) {
    matroska_time::correct(pad);
    let shared = shared.clone();
    pad.add_probe(gst::PadProbeType::BUFFER, move |pad, info| {
        let time = info.buffer().and_then(|it| it.pts().or_else(|| it.dts()));
        let time = segment_of(pad).and_then(|segment| stream_time(&segment, time));
        let mut scan = shared.lock();
        let Some(stream) = scan.streams.get_mut(index) else {
            return gst::PadProbeReturn::Remove;
        };
        if stream.is_field_coded.is_none() {
            let has_fields = info.buffer().and_then(|it| stream.holds_two_fields(it));
            stream.is_field_coded = Some(has_fields == Some(true));

            let frame = info.buffer().and_then(|it| it.map_readable().ok());
            stream.starts_bare = stream.codec.is_some_and(|codec| codec.name == "h264")
                && nal_length_bytes(&stream.caps).is_none()
                && frame.is_some_and(|frame| is_bare_keyframe(&frame));
        }

        if stream.start.push_demuxed(time) {
            gst::PadProbeReturn::Ok
        } else {
            gst::PadProbeReturn::Remove
        }
    });
}

/// Discards the empty essence elements that leave `pad`. In MXF, they stand for dropped frames.
fn skip_empty_frames(pad: &gst::Pad, shared: &Shared, index: usize) {
    let shared = shared.clone();
    filter_buffers(pad, move |_, buffer| {
        if buffer.size() == 0
            && let Some(stream) = shared.lock().streams.get_mut(index)
        {
            stream.has_empty_frames = true;
        }
        buffer.size() > 0
    });
}

/// The segment that has left the demuxer's `pad`. The pad itself keeps the event as it was before
/// [`matroska_time::correct`].
fn segment_of(pad: &gst::Pad) -> Option<gst::FormattedSegment<gst::ClockTime>> {
    segment_at(&pad.peer()?)
}

/// Counts the frames of stream `index` on their way from the demuxer's `pad` to `sink`.
fn watch_frames(
    pad: &gst::Pad,
    sink: &gst::Pad,
    (shared, index): (&Shared, usize),
    has_frames: bool,
    depth: Depth,
) {
    // A parser can take each field image for a frame.
    let has_frames = move |stream: &Stream| has_frames || stream.has_field_images();
    let shared_scan = shared.clone();
    let mask = gst::PadProbeType::BUFFER | gst::PadProbeType::EVENT_DOWNSTREAM;
    sink.add_probe(mask, move |pad, info| {
        let mut scan = shared_scan.lock();
        let had_reached = scan.has_reached(depth);
        if let Some(stream) = scan.streams.get_mut(index) {
            match &info.data {
                Some(gst::PadProbeData::Buffer(buffer)) => {
                    stream.parsed_buffers += 1;
                    if !has_frames(stream) {
                        stream.buffer(buffer, pad);
                    }
                }
                Some(gst::PadProbeData::Event(event)) => stream.event(event),
                _ => {}
            }
        }
        if !had_reached
            && scan.has_reached(depth)
            && let Some(sink) = pad.parent_element()
        {
            wake(&sink);
        }
        gst::PadProbeReturn::Ok
    });
    let shared_scan = shared.clone();
    on_buffer(pad, move |pad, buffer| {
        if let Some(stream) = shared_scan.lock().streams.get_mut(index)
            && has_frames(stream)
        {
            // A parser passes a new segment on only with its next frame.
            stream.segment = segment_of(pad);
            stream.buffer(buffer, pad);
        }
    });
}

/// Whether only the frames of an audio stream give its channels. MP4 muxers declare two channels
/// for these codecs, whatever the real number is.
fn has_format_in_frames(caps: &gst::Caps) -> bool {
    caps.structure(0)
        .is_some_and(|caps| match caps.name().as_str() {
            "audio/mpeg" => caps.get::<i32>("mpegversion") == Ok(1),
            name => matches!(name, "audio/x-ac3" | "audio/x-eac3" | "audio/x-dts"),
        })
}

/// The PID of a pad of tsdemux, whose name ends with it in hexadecimal.
fn pid(pad: &gst::Pad) -> Option<u32> {
    u32::from_str_radix(pad.name().rsplit('_').next()?, 16).ok()
}

/// Links `pad` through `parser` to a sink that consumes buffers at once, and returns the sink's pad.
fn link_sink(
    pipeline: &gst::Pipeline,
    pad: &gst::Pad,
    parser: Option<Element>,
    codec: Option<VideoCodec>,
) -> Option<gst::Pad> {
    let format = match codec.map(|codec| codec.name) {
        // With alpha in the stream, vp9parse 1.22 loops forever if any caps are accepted.
        Some("vp9") => Some(caps("video/x-vp9").with("alignment", "super-frame")),
        Some("h264") => Some(
            caps("video/x-h264")
                .with("stream-format", "byte-stream")
                .with("alignment", "au"),
        ),
        _ => None,
    };
    let parser = parser.filter(|parser| installed::has(&parser.factory));
    let sink = element("fakesink")
        .set("sync", false)
        .set("async", false)
        .set("enable-last-sample", false);

    let description = chain![parser.map(|parser| chain![parser, format]), sink];
    let elements = description.build_in(pipeline).ok()?;
    for element in elements.iter().rev() {
        element.sync_state_with_parent().ok()?;
    }
    pad.link(&elements.first()?.static_pad("sink")?).ok()?;
    elements.last()?.static_pad("sink")
}

impl Stream {
    fn new(kind: Kind, caps: gst::Caps, codec: Option<VideoCodec>, counter: Counter) -> Self {
        Self {
            kind,
            track: None,
            number: None,
            caps,
            parsed: None,
            codec,
            tags: Vec::new(),
            starts: Vec::new(),
            key_starts: Vec::new(),
            shown: 0,
            frame_ns: None,
            span: None,
            estimated_last_ns: 0,
            coded: None,
            timecode: None,
            start: StreamStart::new(codec.map_or("", |codec| codec.name)),
            cut_off: None,
            has_empty_frames: false,
            starts_bare: false,
            field_counts: FieldCounts::default(),
            dv_audio: DvAudio::default(),
            dv_shapes: [false; 2],
            header_parser: None,
            is_field_coded: None,
            avi_clock: None,
            parsed_buffers: 0,
            segment: None,
            counter,
            outside: 0,
        }
    }

    /// Whether it is H.264 in which no frame has parameter sets.
    pub(super) const fn lacks_parameter_sets(&self) -> bool {
        self.starts_bare && self.parsed_buffers == 0
    }

    /// Whether it is the linear PCM of a DVD or of AVCHD, whose parser also decodes it.
    pub(super) fn is_lpcm(&self) -> bool {
        let name = self.caps.structure(0).map(gst::StructureRef::name);
        name.is_some_and(|name| name.starts_with("audio/x-private") && name.ends_with("lpcm"))
    }

    /// Whether each frame is stored as two images of half the height, as capture cards store Motion
    /// JPEG.
    pub(super) fn has_field_images(&self) -> bool {
        self.is_field_coded == Some(true)
    }

    fn holds_two_fields(&self, packet: &gst::Buffer) -> Option<bool> {
        /// Encoders round the height of a field to whole blocks.
        const TOLERANCE: u32 = 16;
        let image = FieldImages::of(self.codec?.name, &packet.map_readable().ok()?)?.height;
        let (_, frame) = size(&self.caps)?;
        let is_half = image < frame && frame.abs_diff(image.saturating_mul(2)) <= TOLERANCE;
        // Some headers give the height of one PAL or NTSC field.
        Some(is_half || image == frame && matches!(image, 240 | 243 | 288))
    }

    fn count_fields(&mut self, frame: &[u8], pad: &gst::Pad) -> Option<()> {
        self.codec
            .filter(|it| matches!(it.name, "h264" | "mpeg2"))?;
        if self.header_parser.is_none() {
            self.header_parser = Some(header_parser(pad.current_caps()?.as_ref()));
        }

        let header = self.header_parser.as_mut()?.parse(frame)?;
        self.field_counts.add(&header);
        Some(())
    }

    fn event(&mut self, event: &gst::Event) {
        match event.view() {
            gst::EventView::Caps(caps) => {
                self.parsed.get_or_insert_with(|| caps.caps_owned());
            }
            gst::EventView::Segment(segment) => {
                let time = segment.segment().downcast_ref::<gst::ClockTime>();
                self.segment = time.cloned();
            }
            gst::EventView::Tag(tag) if self.tags.len() < 64 => self.tags.push(tag.tag_owned()),
            _ => {}
        }
    }

    fn buffer(&mut self, buffer: &gst::Buffer, pad: &gst::Pad) {
        if self.span.is_none()
            && let Some(caps) = s302m_caps(&self.caps, buffer)
        {
            self.parsed = Some(caps);
        }
        let start = buffer
            .pts()
            .or_else(|| buffer.dts())
            .map(gst::ClockTime::nseconds);
        let duration = buffer.duration().map(gst::ClockTime::nseconds);
        if let Some(start) = start {
            let end = start.saturating_add(duration.unwrap_or(0));
            let (first, last) = self.span.unwrap_or((start, end));
            self.estimated_last_ns = match duration {
                Some(_) => 0,
                None => start.saturating_sub(last),
            };
            self.span = Some((first.min(start), last.max(end)));
        }
        let Some(codec) = self.codec else {
            return;
        };
        let bytes = buffer.map_readable();
        if self.coded.is_none() {
            let bytes = bytes.as_ref().ok();
            self.coded = bytes.and_then(|bytes| coded_frames::size(codec.name, bytes));
        }
        if let Ok(bytes) = &bytes {
            self.count_fields(bytes, pad);
            if let Some(start) = start.filter(|_| codec.name == "dv") {
                let end = start.saturating_add(duration.unwrap_or(0));
                self.dv_audio.add(bytes, start, end);
                if let Some(is_wide) = container::dv::is_wide(bytes) {
                    self.dv_shapes[usize::from(is_wide)] = true;
                }
            }
        }
        let length_bytes = pad.current_caps().and_then(|caps| nal_length_bytes(&caps));
        let has_image = |bytes: &gst::BufferMap<'_, _>| has_slices(codec.name, bytes, length_bytes);
        let is_empty = !bytes.as_ref().ok().is_none_or(has_image);
        self.cut_off = is_empty.then(|| self.start.first_gop.position());
        let shown = match (&mut self.counter, &bytes) {
            (counter, Ok(bytes)) if is_empty => {
                // The buffer can have parameter sets.
                counter.shown(bytes);
                0
            }
            (Counter::Buffers, _) | (_, Err(_)) => 1,
            (counter, Ok(bytes)) => counter.shown(bytes),
        };
        let is_key = !buffer.flags().contains(gst::BufferFlags::DELTA_UNIT);
        let frame_type = || {
            let bytes = bytes.as_ref().ok().filter(|_| shown > 0)?;
            Some(FrameType::of(codec.name, bytes, length_bytes, is_key))
        };
        let role = self.start.push(self.stream_times(buffer), frame_type);
        let pts = match &mut self.avi_clock {
            Some(clock) => (shown > 0).then(|| clock.time(buffer)),
            None => buffer.pts().map(gst::ClockTime::nseconds),
        };
        match role {
            Role::FirstKeyframe => self.forget_frames(),
            Role::FirstRecoveryPoint => return self.forget_frames(),
            Role::Leading => return self.skip_leading_frame(pts),
            Role::Other => {}
        }
        if self.timecode.is_none() {
            self.timecode = buffer.meta::<gst_video::VideoTimeCodeMeta>().map(|meta| {
                let timecode = meta.tc();
                let flags = timecode.flags();
                let drop_frame = flags.contains(gst_video::VideoTimeCodeFlags::DROP_FRAME);
                (timecode.to_string(), drop_frame)
            });
        }
        if shown > 0 && !self.is_in_segment(buffer) {
            self.outside += 1;
            return;
        }
        if shown == 0 {
            return;
        }
        self.shown += u64::from(shown);
        self.frame_ns = duration.filter(|ns| *ns > 0).or(self.frame_ns);
        if self.starts.len() < MAX_FRAMES {
            self.starts.extend(pts);
            self.key_starts.extend(pts.filter(|_| is_key));
        }
    }

    /// The presentation and decoding time of `buffer` in stream time. avidemux gives keyframes their
    /// decoding time as their presentation time, which is ignored.
    fn stream_times(&self, buffer: &gst::Buffer) -> (Option<i64>, Option<i64>) {
        let convert = |time| stream_time(self.segment.as_ref()?, time);
        let pts = buffer.pts().filter(|_| self.avi_clock.is_none());
        (convert(pts), convert(buffer.dts_or_pts()))
    }

    /// Forgets the frames so far, because they can't be decoded.
    fn forget_frames(&mut self) {
        (self.shown, self.timecode) = (0, None);
        self.field_counts = FieldCounts::default();
        self.starts.clear();
        self.key_starts.clear();
    }

    /// In an AVI file, the first keyframe is shown at the time of its last leading frame.
    fn skip_leading_frame(&mut self, time: Option<u64>) {
        if let Some(time) = time.filter(|_| self.avi_clock.is_some()) {
            self.starts.fill(time);
            self.key_starts.fill(time);
        }
    }

    /// Whether it is MPEG-4 with packed B-frames.
    pub(super) const fn is_packed(&self) -> bool {
        self.counter.is_packed()
    }

    /// Keyframes at which decoding can start; empty if frames have no timestamps.
    pub(super) fn keys(&self, timing: &Timing) -> Vec<u32> {
        let mut starts = self.starts.clone();
        starts.sort_unstable();
        let first = starts.first().copied().unwrap_or(0);
        let frame = |key: &u64| {
            if timing.variable {
                let at_ns = key.saturating_sub(first);
                return u32::try_from(timing.frame_rate.ns_to_frame(at_ns)).ok();
            }
            u32::try_from(starts.binary_search(key).ok()?).ok()
        };
        self.key_starts.iter().filter_map(frame).collect()
    }

    /// Whether the middle of a frame is in the segment that the container specifies.
    fn is_in_segment(&self, buffer: &gst::Buffer) -> bool {
        let (Some(start), Some(segment)) = (buffer.pts().or_else(|| buffer.dts()), &self.segment)
        else {
            return true;
        };
        let duration = buffer.duration().unwrap_or_default();
        let middle = start.saturating_add(duration / 2).nseconds();

        // A frame that has only a decoding time can be shown later.
        let from = segment.start().filter(|_| buffer.pts().is_some());
        let from = from.map_or(0, gst::ClockTime::nseconds);
        let to = segment.stop().map_or(u64::MAX, gst::ClockTime::nseconds);
        (from..to).contains(&middle)
    }
}
