//! Builds and runs GStreamer pipelines, and links the selected tracks of their demuxers.

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};

use colour::video::full_range::{convert_plane, convert_widened_plane};
use container::mp4::demux_patch::{self, Patch};
use container::mp4::iso_pcm::IsoPcm;
use container::mp4::layout::Layout;
use container::mp4::moov::Moov;
use container::mp4::movie::Movie;
use gst::prelude::*;
use parking_lot::Mutex;
use protocol::failure::{Failure, FailureClass, FailureCode};

use crate::base::parser_log::{IGNORED, OrFallBack as _};
use crate::decode::audio::audio_decoders;
use crate::decode::audio::bluray_pcm;
use crate::decode::decoder_check::DecoderCheck;
use crate::decode::shared_frames::FrameReceiver;
use crate::decode::{conform, decoder_pool, half_prores, skip_deblocking};
use crate::source::audio::audio_reader::PacketFeed;
use crate::source::audio::pcm_reader::PcmFeed;
use crate::source::codec::VideoCodec;
use crate::source::fed;
use crate::source::original::Original;
use crate::source::sample_reader::SampleFeed;
use crate::source::{matroska_time, original};
use crate::stage::{full_range, hdr_to_sdr, scale};

/// Longest wait for a bus message before progress is reported again.
const TICK: gst::ClockTime = gst::ClockTime::from_mseconds(100);
/// Maximum number of warnings to log. A damaged file can cause one per frame.
const WARNINGS_MAX: usize = 20;

/// Number of warnings in the current task.
pub(crate) static WARNINGS: AtomicUsize = AtomicUsize::new(0);

/// GStreamer pipeline in the syntax of `gst-launch-1.0`, without file paths.
///
/// The code that runs a pipeline finds its elements by the names below.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Pipeline {
    pub text: String,
}

impl Pipeline {
    /// The `filesrc` or `appsrc`.
    pub const SOURCE: &'static str = "source";
    /// The demuxer; its pads are linked as they appear.
    pub const DEMUX: &'static str = "demux";
    /// The first element of the description: coded data arrives here.
    pub const ENTRY: &'static str = "entry";
    /// The element directly after the decoder.
    pub const DECODED: &'static str = "decoded";
    /// The element whose decoded frames another pipeline gets too.
    pub const SHARED: &'static str = "shared";
    /// An H.265 decoder that doesn't deblock non-reference frames.
    pub const SKIP_DEBLOCKING: &'static str = "skipdeblocking";
    /// A GPU's deinterlacer. It outputs a frame for each field, and every second one is dropped.
    pub const DEINTERLACER: &'static str = "deinterlacer";
    pub const SOFTWARE_DEINTERLACER: &'static str = "softwaredeinterlacer";
    /// The element that converts full-range frames to limited range.
    pub const FULL_RANGE: &'static str = "fullrange";
    /// Like [`Self::FULL_RANGE`], for 8-bit frames that have been given more bits.
    pub const WIDENED_FULL_RANGE: &'static str = "widenedfullrange";
    /// The element after the decoder at which frames are counted, retimed and trimmed to the
    /// requested range.
    pub const GATE: &'static str = "gate";
    /// The element whose output frames get the LUT applied.
    pub const LUT: &'static str = "look";
    /// The element whose output frames get the timecode burned in.
    pub const TIMECODE_OVERLAY: &'static str = "burn";
    /// The element that passes only the frames that become thumbnails (`protocol::worker::Cells`).
    pub const CELLS: &'static str = "cells";
    /// Our own element for tone mapping: 10-bit HDR or BT.2020 in, 8-bit BT.709 out.
    pub const TO_SDR: &'static str = "reelmeshtosdr";
    /// Our own element for scaling progressive planar frames, and converting their format.
    pub const SCALE: &'static str = "reelmeshscale";

    /// The element that the audio track for sink `index` is linked to.
    pub fn entry(index: usize) -> String {
        format!("entry{index}")
    }

    /// The encoder of rendition `index`.
    pub fn encoder(index: usize) -> String {
        format!("encoder{index}")
    }

    /// The queue that feeds encoder `index`, where several encode the frames of one file.
    pub fn lane(index: usize) -> String {
        format!("lane{index}")
    }

    /// The last element before encoder `index`; the two are linked at run time.
    pub fn encoder_input(index: usize) -> String {
        format!("joint{index}")
    }

    /// The element that drops frames before the encoder of rendition `index`.
    pub fn thinner(index: usize) -> String {
        format!("thinner{index}")
    }

    /// The sink of rendition `index`, or of the only output, 0.
    pub fn sink(index: usize) -> String {
        format!("sink{index}")
    }
}

/// Which tracks of a demuxer are linked to which entries of a pipeline.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Selection {
    /// Links the first video track with this codec to [`Pipeline::ENTRY`].
    Video { codec: String },
    /// Links each audio track at these positions in the file to its [`Pipeline::entry`].
    Audio(Vec<u16>),
    /// Links each track with one of these ids to its [`Pipeline::entry`].
    Ids(Vec<u32>),
}

/// Running pipeline. Dropping it sets its state to `Null`, so that no streaming thread outlives its
/// job.
#[derive(Debug)]
pub(crate) struct Running {
    pipeline: gst::Pipeline,
    /// The first failure of our own code in a streaming thread. It explains the error that
    /// GStreamer reports afterwards.
    failure_slot: FailureSlot,
    unlinked: Arc<AtomicBool>,
    /// The reader that supplies samples in place of a demuxer, if any. It starts when the pipeline
    /// does.
    feed: Mutex<Option<Feed>>,
    /// The check of the decoder's output, if it has one.
    pub(crate) decoder_check: Option<DecoderCheck>,
    /// Whether a demuxer's error only ends its tracks.
    pub(crate) survives_demuxer: bool,
}

/// A reader that replaces the demuxer.
#[derive(Debug)]
enum Feed {
    Samples(SampleFeed),
    Pcm(PcmFeed),
    Packets(PacketFeed),
    Frames(FrameReceiver),
}

/// Links the selected pads of a demuxer.
struct Linker {
    /// Path of the file.
    input: String,
    selection: Selection,
    entries: Vec<gst::Pad>,
    /// The pads exposed so far, in track order.
    exposed: Mutex<Vec<gst::Pad>>,
    failure_slot: FailureSlot,
    unlinked: Arc<AtomicBool>,
}

/// Shared slot for the failure that made a streaming thread stop the stream.
#[derive(Debug, Clone, Default)]
pub(crate) struct FailureSlot(Arc<Mutex<Option<Failure>>>);

impl FailureSlot {
    /// Keeps the first failure, and returns the error for the callback.
    pub(crate) fn set(&self, failure: Failure) -> gst::FlowError {
        let mut failure_slot = self.0.lock();
        failure_slot.get_or_insert(failure);
        gst::FlowError::Error
    }

    fn take(&self) -> Option<Failure> {
        self.0.lock().take()
    }
}

impl Running {
    /// Builds `description` without an input file or links to demuxer pads.
    pub(crate) fn build(description: &Pipeline) -> Result<Self, Failure> {
        hdr_to_sdr::register()?;
        bluray_pcm::register()?;
        scale::register()?;
        crate::stage::rgb_to_yuv::register()?;
        crate::stage::yuv_to_rgb::register()?;
        conform::register()?;
        half_prores::register()?;
        let element = crate::base::installed::launch(&description.text)?;
        let pipeline = element
            .downcast::<gst::Pipeline>()
            .map_err(|_| internal("the description is not a pipeline"))?;
        if let Some(element) = pipeline.by_name(Pipeline::FULL_RANGE) {
            full_range::install(&element, convert_plane)?;
        }
        if let Some(element) = pipeline.by_name(Pipeline::WIDENED_FULL_RANGE) {
            full_range::install(&element, convert_widened_plane)?;
        }
        if let Some(decoder) = pipeline.by_name(Pipeline::SKIP_DEBLOCKING) {
            skip_deblocking::install(&decoder)?;
        }
        decoder_pool::install(&pipeline);
        crate::decode::pixel_format::install(&pipeline);
        conform::split::install(&pipeline);
        crate::decode::first_field::install(&pipeline);
        crate::decode::decoders::prepare(&pipeline);
        crate::jobs::gpu::setup::apply(&pipeline);
        crate::stage::widen::install(&pipeline);
        audio_decoders::keep_in_sync(&pipeline);
        crate::decode::audio::audio_gaps::install(&pipeline);
        crate::decode::audio::dvd_pcm::align_groups(&pipeline);
        crate::decode::audio::adts::allow_config_elements(&pipeline);
        crate::decode::audio::flac::prepare(&pipeline);
        Ok(Self {
            pipeline,
            failure_slot: FailureSlot::default(),
            unlinked: Arc::default(),
            feed: Mutex::default(),
            decoder_check: None,
            survives_demuxer: false,
        })
    }

    /// Builds `description`, which gets its samples from `feed` once it plays.
    pub(crate) fn with_feed(description: &Pipeline, feed: SampleFeed) -> Result<Self, Failure> {
        let mut running = Self::build(&fed(description))?;
        running.decoder_check = Some(feed.check_frames(&running)?);
        *running.feed.lock() = Some(Feed::Samples(feed));
        Ok(running)
    }

    /// Builds `description`, whose entries get the audio tracks of `feed` once it plays.
    pub(crate) fn with_pcm_feed(description: &Pipeline, feed: PcmFeed) -> Result<Self, Failure> {
        let sources: Vec<gst::Element> = feed.sources().map(|it| it.clone().upcast()).collect();
        let running = Self::with_sources(description, &sources)?;
        *running.feed.lock() = Some(Feed::Pcm(feed));
        Ok(running)
    }

    /// Like [`Self::with_pcm_feed`], for audio packets that an index locates.
    pub(crate) fn with_packet_feed(
        description: &Pipeline,
        feed: PacketFeed,
    ) -> Result<Self, Failure> {
        let sources: Vec<gst::Element> = feed.sources().map(|it| it.clone().upcast()).collect();
        let running = Self::with_sources(description, &sources)?;
        *running.feed.lock() = Some(Feed::Packets(feed));
        Ok(running)
    }

    /// Builds `description`, which gets the decoded `frames` of another pipeline once it plays.
    pub(crate) fn with_frames(
        description: &Pipeline,
        frames: FrameReceiver,
    ) -> Result<Self, Failure> {
        let running = Self::build(description)?;
        *running.feed.lock() = Some(Feed::Frames(frames));
        Ok(running)
    }

    /// Builds `description`, with a source for each of its audio entries.
    pub(crate) fn with_sources(
        description: &Pipeline,
        sources: &[gst::Element],
    ) -> Result<Self, Failure> {
        let running = Self::build(description)?;
        for (index, source) in sources.iter().enumerate() {
            running.add_source(source, &Pipeline::entry(index))?;
        }
        Ok(running)
    }

    /// Builds `description`, whose element `entry` gets the buffers of `source`.
    pub(crate) fn with_source(
        description: &Pipeline,
        source: &gst::Element,
        entry: &str,
    ) -> Result<Self, Failure> {
        let running = Self::build(description)?;
        running.add_source(source, entry)?;
        Ok(running)
    }

    fn add_source(&self, source: &gst::Element, entry: &str) -> Result<(), Failure> {
        let entry = self.element(entry)?;
        let added = self.pipeline.add(source);
        added
            .and_then(|()| source.link(&entry))
            .map_err(|error| internal(&error.to_string()))
    }

    /// Builds `description` for the file `input`, and links the selected tracks as the demuxer
    /// exposes them. A track that is never exposed gets EOS immediately, but the pipeline fails if
    /// none is exposed. `patches` are applied to the bytes that the demuxer reads.
    pub(crate) fn with_demuxer(
        description: &Pipeline,
        input: &str,
        selection: Selection,
        patches: Vec<Patch>,
    ) -> Result<Self, Failure> {
        let running = Self::build(&crate::source::span::source::reading(description, input))?;
        let source = running.element(Pipeline::SOURCE)?;
        original::set_location(&source, input)?;
        patch(&source, patches)?;
        let names = match &selection {
            Selection::Video { .. } => vec![Pipeline::ENTRY.to_owned()],
            Selection::Audio(tracks) => (0..tracks.len()).map(Pipeline::entry).collect(),
            Selection::Ids(tracks) => (0..tracks.len()).map(Pipeline::entry).collect(),
        };
        let entries = names.iter().map(|name| {
            let entry = running.element(name)?.static_pad("sink");
            entry.ok_or_else(|| internal("an entry has no sink pad"))
        });
        let linker = Arc::new(Linker {
            input: input.to_owned(),
            selection,
            entries: entries.collect::<Result<_, Failure>>()?,
            exposed: Mutex::default(),
            failure_slot: running.failure_slot.clone(),
            unlinked: Arc::clone(&running.unlinked),
        });
        let demux = running.element(Pipeline::DEMUX)?;
        // Link pads as they appear, except for mxfdemux. It exposes its tracks in reverse order,
        // but all of them before the first sample.
        let at_once = demux.factory().is_none_or(|f| f.name() != "mxfdemux");
        let adder = Arc::clone(&linker);
        if let Some(pad) = demux.static_pad("src") {
            // A parser for a single-track file has a static source pad, unlike a demuxer.
            let entry = linker.entries.first();
            let entry = entry.ok_or_else(|| internal("the pipeline has no entry element"))?;
            pad.link(entry)
                .map_err(|error| internal(&error.to_string()))?;
            return Ok(running);
        }
        demux.connect_pad_added(move |_, pad| {
            matroska_time::correct(pad);
            adder.exposed.lock().push(pad.clone());
            if at_once {
                adder.link(pad);
            }
        });
        demux.connect_no_more_pads(move |_| {
            if !at_once {
                let mut pads = std::mem::take(&mut *linker.exposed.lock());
                pads.sort_by_key(track_number);
                for pad in pads {
                    linker.exposed.lock().push(pad.clone());
                    linker.link(&pad);
                }
            }
            linker.finish();
        });
        Ok(running)
    }

    pub(crate) fn element(&self, name: &str) -> Result<gst::Element, Failure> {
        self.pipeline
            .by_name(name)
            .ok_or_else(|| internal(&format!("the pipeline has no element {name:?}")))
    }

    pub(crate) fn sink(&self, index: usize) -> Result<gst_app::AppSink, Failure> {
        self.element(&Pipeline::sink(index))?
            .downcast()
            .map_err(|_| internal("the sink is not an appsink"))
    }

    pub(crate) fn app_source(&self) -> Result<gst_app::AppSrc, Failure> {
        self.element(Pipeline::SOURCE)?
            .downcast()
            .map_err(|_| internal("the source is not an appsrc"))
    }

    pub(crate) fn failure_slot(&self) -> FailureSlot {
        self.failure_slot.clone()
    }

    /// Makes this pipeline use the GPU contexts that `other` has created.
    pub(crate) fn share_contexts_of(&self, other: &Self) {
        for context in other.pipeline.contexts() {
            self.pipeline.set_context(&context);
        }
    }

    /// Sets the pipeline to `Playing`.
    pub(crate) fn play(&self) -> Result<(), Failure> {
        self.change(gst::State::Playing)
    }

    /// Prerolls the pipeline.
    pub(crate) fn pause(&self) -> Result<(), Failure> {
        self.change(gst::State::Paused)
    }

    /// Seeks to `position` in stream time.
    pub(crate) fn seek(
        &self,
        flags: gst::SeekFlags,
        position: gst::ClockTime,
    ) -> Result<(), Failure> {
        self.pipeline
            .seek_simple(flags, position)
            .map_err(|error| internal(&error.to_string()))
    }

    fn change(&self, state: gst::State) -> Result<(), Failure> {
        if let Err(error) = self.set_state_with_sinks_blocked(state) {
            self.drain_bus()?;
            return Err(internal(&error.to_string()));
        }
        match self.feed.lock().take() {
            Some(Feed::Samples(feed)) => feed.start(self),
            Some(Feed::Pcm(feed)) => feed.start(self.failure_slot()),
            Some(Feed::Packets(feed)) => feed.start(self.failure_slot()),
            Some(Feed::Frames(frames)) => frames.start(self),
            None => Ok(()),
        }
    }

    /// Changes the state, and keeps buffers out of the sinks until the change has returned.
    ///
    /// A sink with `async=false` starts to render as soon as `Playing` is pending, which is before
    /// the state change takes the sink's preroll lock. An `appsink` that is full or at EOS holds
    /// that lock until its samples are pulled. The thread that pulls them is the one that changes
    /// the state, so the two would deadlock.
    fn set_state_with_sinks_blocked(
        &self,
        state: gst::State,
    ) -> Result<gst::StateChangeSuccess, gst::StateChangeError> {
        let mask =
            gst::PadProbeType::BLOCK | gst::PadProbeType::BUFFER | gst::PadProbeType::BUFFER_LIST;
        let mut probes = Vec::new();
        for element in self.pipeline.children() {
            if element.element_flags().contains(gst::ElementFlags::SINK) {
                for pad in element.sink_pads() {
                    let probe = pad.add_probe(mask, |_, _| gst::PadProbeReturn::Ok);
                    probes.extend(probe.map(|probe| (pad, probe)));
                }
            }
        }
        let result = self.pipeline.set_state(state);
        for (pad, probe) in probes {
            pad.remove_probe(probe);
        }
        result
    }

    /// Plays until every sink has reached EOS, and calls `tick` several times a second. `tick`
    /// returns false to stop early.
    pub(crate) fn run(&self, mut tick: impl FnMut() -> bool) -> Result<(), Failure> {
        self.play()?;
        while !self.poll_bus()? {
            if !tick() {
                return Ok(());
            }
        }
        tick();
        match self.failure_slot.take() {
            Some(failure) => Err(failure),
            None => Ok(()),
        }
    }

    /// Handles the next bus message, if one arrives within [`TICK`]. Returns true at the end of the
    /// stream.
    pub(crate) fn poll_bus(&self) -> Result<bool, Failure> {
        let bus = self
            .pipeline
            .bus()
            .ok_or_else(|| internal("the pipeline has no bus"))?;
        let message = bus.timed_pop_filtered(
            TICK,
            &[
                gst::MessageType::Eos,
                gst::MessageType::Error,
                gst::MessageType::Warning,
                gst::MessageType::Application,
            ],
        );
        if let Some(message) = message {
            return self.handle_message(&message);
        }
        if self.unlinked.load(Ordering::Acquire) {
            return Err(self
                .failure_slot
                .take()
                .unwrap_or_else(|| undecodable("the demuxer does not expose the track")));
        }
        Ok(false)
    }

    /// Handles all pending bus messages without waiting.
    pub(crate) fn drain_bus(&self) -> Result<(), Failure> {
        while let Some(message) = self.pipeline.bus().and_then(|bus| bus.pop()) {
            self.handle_message(&message)?;
        }
        Ok(())
    }

    fn handle_message(&self, message: &gst::Message) -> Result<bool, Failure> {
        match message.view() {
            gst::MessageView::Eos(_) => Ok(true),
            gst::MessageView::Error(error) if audio_decoders::is_silence(error) => Ok(false),
            gst::MessageView::Error(error)
                if self.survives_demuxer
                    && error.error().is::<gst::StreamError>()
                    && error.src().is_some_and(|it| it.name() == Pipeline::DEMUX) =>
            {
                // The demuxer sends EOS next.
                crate::log(&format!("warning: {}", error.error()));
                Ok(false)
            }
            gst::MessageView::Error(error) => Err(self
                .failure_slot
                .take()
                .unwrap_or_else(|| classify(&error.error(), error.debug().as_deref()))),
            gst::MessageView::Warning(warning) => {
                if WARNINGS.fetch_add(1, Ordering::Relaxed) < WARNINGS_MAX {
                    crate::log(&format!("warning: {}", warning.error()));
                }
                Ok(false)
            }
            _ => Ok(false),
        }
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        let _ = self.pipeline.set_state(gst::State::Null);
    }
}

/// Wakes up [`Running::run`], so that it calls its `tick` at once.
pub(crate) fn wake(element: &impl IsA<gst::Element>) {
    let enough = gst::message::Application::new(gst::Structure::new_empty("enough"));
    // Ignore the error, which only means that the pipeline is shutting down.
    let _posted = element.post_message(enough);
}

/// Stream time, which has the edit list applied, in nanoseconds; may be negative.
pub(crate) fn stream_time(
    segment: &gst::FormattedSegment<gst::ClockTime>,
    time: Option<gst::ClockTime>,
) -> Option<i64> {
    match segment.to_stream_time_full(time?)? {
        gst::Signed::Positive(time) => i64::try_from(time.nseconds()).ok(),
        gst::Signed::Negative(time) => i64::try_from(time.nseconds()).ok().map(|ns| -ns),
    }
}

/// Stream time of a sample from a sink; see [`stream_time`].
pub(crate) fn sample_time(sample: &gst::Sample) -> Option<i64> {
    let segment = sample.segment()?.downcast_ref::<gst::ClockTime>()?;
    stream_time(segment, sample.buffer()?.pts())
}

/// Content of the `moov` box; `None` if it is missing or too large.
pub(crate) fn read_index(input: &str) -> io::Result<Option<Vec<u8>>> {
    let mut file = Original::open(input)?;
    let size_bytes = file.size_bytes();
    let Some(range) = Layout::scan(&mut file, size_bytes)?.moov else {
        return Ok(None);
    };
    Ok(Moov::read(&mut file, &range)
        .or_fall_back_if_readable(IGNORED)?
        .map(|moov| moov.bytes))
}

impl Linker {
    /// Links `pad`, the last of the exposed ones, if it is selected.
    fn link(&self, pad: &gst::Pad) {
        let Some(entry) = self.entry_for(pad).filter(|entry| !entry.is_linked()) else {
            return;
        };
        let linked = match iso_pcm_caps(&self.input, pad) {
            Some(caps) => {
                replace_caps(entry, caps);
                pad.link_full(entry, gst::PadLinkCheck::HIERARCHY)
            }
            None => pad.link(entry),
        };
        if let Err(error) = linked {
            // Without this link nothing reaches the sinks, so record the failure and set
            // `unlinked`, which ends the run loop.
            let _ = self
                .failure_slot
                .set(undecodable(&format!("link: {error}")));
            self.unlinked.store(true, Ordering::Release);
        }
    }

    fn entry_for(&self, pad: &gst::Pad) -> Option<&gst::Pad> {
        match &self.selection {
            Selection::Video { codec } => {
                let caps = caps_of(pad);
                let found = VideoCodec::of(&caps);
                let matches = found.is_some_and(|found| found.name == codec.as_str());
                self.entries.first().filter(|_| matches)
            }
            Selection::Audio(positions) => {
                if !is_audio(pad) {
                    return None;
                }
                let exposed = self.exposed.lock();
                let position = exposed
                    .iter()
                    .filter(|pad| is_audio(pad))
                    .count()
                    .checked_sub(1)?;
                let index = positions.iter().position(|it| usize::from(*it) == position);
                self.entries.get(index?)
            }
            Selection::Ids(ids) => {
                let id = track_id(pad)?;
                let index = ids.iter().position(|it| *it == id);
                self.entries.get(index?)
            }
        }
    }

    /// Sends EOS to the entries whose tracks are missing.
    fn finish(&self) {
        if self.entries.iter().all(|entry| !entry.is_linked()) {
            self.unlinked.store(true, Ordering::Release);
            return;
        }
        for (number, entry) in self.entries.iter().enumerate() {
            if !entry.is_linked() {
                crate::log(&format!("the demuxer does not expose track {number}"));
                entry.send_event(gst::event::Eos::new());
            }
        }
    }
}

/// The correct caps for `pad` of qtdemux, if it outputs an `ipcm` or `fpcm` track of `input`.
fn iso_pcm_caps(input: &str, pad: &gst::Pad) -> Option<gst::Caps> {
    let caps = caps_of(pad);
    caps.structure(0)?
        .name()
        .strip_prefix("audio/x-gst-fourcc-")?;
    let (id, index) = (track_id(pad)?, read_index(input).ok()??);
    let movie = Movie::parse(&index).or_fall_back(IGNORED)?;
    let track = movie.tracks.iter().find(|track| track.id == id)?;
    IsoPcm::of(track)
        .or_fall_back(IGNORED)?
        .map(caps_of_iso_pcm)
}

/// The caps for samples in the format `pcm`.
pub(crate) fn caps_of_iso_pcm(pcm: IsoPcm) -> gst::Caps {
    gst::Caps::builder("audio/x-raw")
        .field("format", pcm.format())
        .field("layout", "interleaved")
        .field("rate", pcm.sample_rate.cast_signed())
        .field("channels", i32::from(pcm.channels))
        .field_if("channel-mask", gst::Bitmask(0), pcm.channels > 2)
        .build()
}

/// Replaces all caps that arrive at `entry`.
fn replace_caps(entry: &gst::Pad, caps: gst::Caps) {
    entry.add_probe(gst::PadProbeType::EVENT_DOWNSTREAM, move |_, info| {
        if let Some(gst::PadProbeData::Event(event)) = &mut info.data
            && event.type_() == gst::EventType::Caps
        {
            *event = gst::event::Caps::new(&caps);
        }
        gst::PadProbeReturn::Ok
    });
}

fn caps_of(pad: &gst::Pad) -> gst::Caps {
    pad.current_caps().unwrap_or_else(|| pad.query_caps(None))
}

fn is_audio(pad: &gst::Pad) -> bool {
    let caps = caps_of(pad);
    let first = caps.structure(0);
    first.is_some_and(|first| first.name().starts_with("audio/"))
}

/// The id of the track that qtdemux outputs at `pad`: the last part of its stream id.
pub(crate) fn track_id(pad: &gst::Pad) -> Option<u32> {
    let id = pad.stream_id()?;
    id.rsplit('/').next()?.parse().ok()
}

/// The number at the end of the pad's name, such as `track_2`.
pub(crate) fn track_number(pad: &gst::Pad) -> Option<u32> {
    pad.name().rsplit('_').next()?.parse().ok()
}

/// Replaces bytes of the file that `source` reads.
pub(crate) fn patch(source: &gst::Element, patches: Vec<Patch>) -> Result<(), Failure> {
    if patches.is_empty() {
        return Ok(());
    }
    let pad = source.static_pad("src");
    let pad = pad.ok_or_else(|| internal("the source has no pad"))?;
    let mask = gst::PadProbeType::BUFFER | gst::PadProbeType::PULL | gst::PadProbeType::PUSH;
    pad.add_probe(mask, move |_, info| {
        if let Some(gst::PadProbeData::Buffer(buffer)) = &mut info.data {
            let offset = buffer.offset();
            if demux_patch::touches(&patches, offset, buffer.size() as u64)
                && let Ok(mut bytes) = buffer.make_mut().map_writable()
            {
                demux_patch::apply(&patches, offset, &mut bytes);
            }
        }
        gst::PadProbeReturn::Ok
    });
    Ok(())
}

/// Classifies a GStreamer error as caused by the file, the node or our own code.
fn classify(error: &gst::glib::Error, debug: Option<&str>) -> Failure {
    let summary = error.message().trim_end_matches('.');
    let detail = format!("{summary}; {}", debug.unwrap_or_default());
    if error.matches(gst::CoreError::MissingPlugin)
        || error.matches(gst::StreamError::CodecNotFound)
    {
        return Failure::new(
            FailureClass::Resource,
            FailureCode::MissingPlugin,
            "A GStreamer element that this video needs is not installed on the node. Run `reelmesh doctor` there to see which.",
            detail,
        );
    }
    if error.matches(gst::StreamError::Encode) {
        return Failure::new(
            FailureClass::Resource,
            FailureCode::EncoderFailed,
            "The encoder failed. The node may be out of memory.",
            detail,
        );
    }
    // Decoders report a failed allocation as a stream error, which would fail the video permanently.
    if crate::is_out_of_memory(&detail) {
        return Failure::new(
            FailureClass::Resource,
            FailureCode::OutOfMemory,
            "The worker ran out of memory. Give the node more memory, or raise render.worker_memory if it is set.",
            detail,
        );
    }
    if error.is::<gst::StreamError>() {
        return undecodable(&detail);
    }
    if error.is::<gst::ResourceError>() {
        return Failure::new(
            FailureClass::Resource,
            FailureCode::InputNotRead,
            "The node could not read the original. The job will be retried.",
            detail,
        );
    }
    internal(&detail)
}

pub(crate) fn undecodable(detail: &str) -> Failure {
    Failure::new(
        FailureClass::Input,
        FailureCode::NotDecodable,
        "The file could not be decoded. It may be damaged or use an unsupported variant of its format. Export it again and upload the new file.",
        detail,
    )
}

pub(crate) fn internal(detail: &str) -> Failure {
    Failure::new(
        FailureClass::Internal,
        FailureCode::WorkerFailed,
        "The video could not be processed. This is a bug in Reelmesh.",
        detail,
    )
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use gst::glib;
    use gst_video::gst_base;
    use gst_video::gst_base::subclass::prelude::*;

    use super::*;
    use crate::base::subclass::describe_element;

    glib::wrapper! {
        pub(crate) struct SlowSink(ObjectSubclass<SlowSinkImpl>)
            @extends gst_base::BaseSink, gst::Element, gst::Object;
    }

    /// Sink that is slow to reach `Playing`, as on a loaded machine. It fails if it has to render
    /// before then, which is where an `appsink` could deadlock.
    #[derive(Default)]
    pub(crate) struct SlowSinkImpl {
        is_playing: AtomicBool,
    }

    #[glib::object_subclass]
    impl ObjectSubclass for SlowSinkImpl {
        const NAME: &'static str = "ReelmeshSlowSink";
        type Type = SlowSink;
        type ParentType = gst_base::BaseSink;
    }

    impl ObjectImpl for SlowSinkImpl {}
    impl GstObjectImpl for SlowSinkImpl {}

    impl ElementImpl for SlowSinkImpl {
        describe_element! {
            name: "Slow sink",
            class: "Sink",
            description: "For tests",
            sink: gst::Caps::new_any(),
        }

        fn change_state(
            &self,
            transition: gst::StateChange,
        ) -> Result<gst::StateChangeSuccess, gst::StateChangeError> {
            if transition == gst::StateChange::PausedToPlaying {
                std::thread::sleep(Duration::from_millis(500));
                self.is_playing.store(true, Ordering::Release);
            }
            self.parent_change_state(transition)
        }
    }

    impl BaseSinkImpl for SlowSinkImpl {
        fn render(&self, _buffer: &gst::Buffer) -> Result<gst::FlowSuccess, gst::FlowError> {
            if self.is_playing.load(Ordering::Acquire) {
                Ok(gst::FlowSuccess::Ok)
            } else {
                Err(gst::FlowError::Error)
            }
        }
    }

    #[test]
    fn a_sink_gets_no_buffer_during_the_change_to_playing() {
        gst::init().unwrap();
        let sink_type = SlowSink::static_type();
        gst::Element::register(None, "slowsink", gst::Rank::NONE, sink_type).unwrap();
        // The buffer arrives after 100 ms, while the sink is changing its state.
        let text =
            "fakesrc num-buffers=1 ! identity sleep-time=100000 ! slowsink sync=false async=false"
                .to_owned();
        let running = Running::build(&Pipeline { text }).unwrap();
        running.run(|| true).unwrap();
    }
}
