//! Encodes a video to all renditions of its ladder in one pass.

mod opening;
pub(crate) mod passthrough;
pub mod pipeline;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use container::av1;
use gst::prelude::*;
use parking_lot::Mutex;
use protocol::failure::{Failure, FailureClass, FailureCode};
use protocol::gpu::Gpu;
use protocol::media::manifest::{Manifest, Sheet, Track, TrackKind};
use protocol::media::{FrameRate, Rendition, SHORTEST_SEGMENT_MS, VideoCodec};
use protocol::worker::LadderTask;

use crate::base::pipeline::{FailureSlot, Pipeline, Running, internal, sample_time};
use crate::decode::fingerprint::Fingerprint;
use crate::decode::range::{Access, Decoding};
use crate::encode::encoder::RateControl;
use crate::encode::gop::SegmentGrid;
use crate::encode::{boundary, short_gop};
use crate::jobs::shared_decode::SharedDecoder;
use crate::jobs::thumbnails::sprites::SpriteCapture;
use crate::source::Input;
use crate::source::sample_reader::{has_idr, nal_length_bytes};
use crate::verify::frame_check::FrameCheck;
use crate::write::captions;
use crate::write::cmaf;
use crate::write::cmaf::{Coding, Colour, Media, Sample};
use crate::write::output::{Output, TrackWriter};

/// Renders `task` from `input` into `output`, and reports the number of encoded frames.
pub(crate) fn run(
    task: &LadderTask,
    gpu: Option<&Gpu>,
    shared: Option<&SharedDecoder>,
    input: &str,
    output: &Output,
    progress: &mut dyn FnMut(u64, u64),
) -> Result<Manifest, Failure> {
    let opening = opening::render(task, gpu, input, output)?;
    if !opening.tracks.is_empty() {
        // Send a progress event now, because it makes the node check for playable segments.
        progress(1, task.frames.len());
    }
    let is_done = |rendition: &Rendition| {
        let mut tracks = opening.tracks.iter();
        opening.is_whole && tracks.any(|track| track.name == rendition.name)
    };
    let mut rest = task.clone();
    rest.renditions.retain(|rendition| !is_done(rendition));
    let pipeline = match shared {
        Some(shared) => pipeline::with_shared_decoder(&rest, &task.renditions, &shared.elements)?,
        None => pipeline::of(&rest, &task.renditions, gpu, RateControl::Quality)?,
    };
    let opened = open(&rest, &pipeline, input)?;
    if let Some(shared) = shared {
        shared.sender.attach(&opened.0)?;
    }

    let begun = &opening.tracks;
    let (mut manifest, _) = encode(&rest, opened, input, output, progress, false, begun)?;
    if opening.is_whole {
        manifest.tracks.extend(opening.tracks);
        let index = |track: &Track| {
            task.all()
                .position(|rendition| rendition.name == track.name)
        };
        manifest.tracks.sort_by_key(index);
        manifest.captions.extend(opening.captions);
    }
    Ok(manifest)
}

/// Renders `task` with its `pipeline`. Also returns the fingerprint of every frame that enters the
/// encoders, if `all_fingerprints` is set. The renditions continue the tracks in `begun`.
pub(crate) fn run_pipeline(
    task: &LadderTask,
    pipeline: &Pipeline,
    input: &str,
    output: &Output,
    progress: &mut dyn FnMut(u64, u64),
    all_fingerprints: bool,
    begun: &[Track],
) -> Result<(Manifest, Vec<Fingerprint>), Failure> {
    let opened = open(task, pipeline, input)?;
    encode(
        task,
        opened,
        input,
        output,
        progress,
        all_fingerprints,
        begun,
    )
}

/// Builds `pipeline`, with the frames of `task` as its input.
fn open(
    task: &LadderTask,
    pipeline: &Pipeline,
    input: &str,
) -> Result<(Running, Decoding), Failure> {
    let source = Input::new(input, &task.probe);
    let access = match (task.by_index, task.is_piece()) {
        (false, _) => Access::Sequential,
        (true, false) => Access::Index,
        (true, true) => Access::Piece,
    };
    Decoding::open(source, pipeline, task.frames, access)
}

/// The part of [`run_pipeline`] that follows [`open`].
fn encode(
    task: &LadderTask,
    (running, decoding): (Running, Decoding),
    input: &str,
    output: &Output,
    progress: &mut dyn FnMut(u64, u64),
    all_fingerprints: bool,
    begun: &[Track],
) -> Result<(Manifest, Vec<Fingerprint>), Failure> {
    let video = &task.probe.video;
    crate::jobs::thumbnails::poster::first_frame::capture(task, &decoding.output);
    let clock = TrackClock::new(task);
    let (renditions, gop_frames) = (&task.renditions, task.gop_frames);
    boundary::smooth(&running, renditions, video.frame_rate, task.frames.len())?;
    short_gop::compensate(&running, renditions, &clock.grid, task.frames, gop_frames)?;
    let gop_clock = clock.clone();
    let frame_check = FrameCheck::attach(&decoding.output, all_fingerprints, move |ns| {
        gop_clock.gop(ns)
    });
    let rungs = task
        .renditions
        .iter()
        .enumerate()
        .map(|(index, rendition)| {
            let mut rung = Rung::new(rendition, task.frames.end, clock.clone(), output);
            rung.is_listed = !task.by_index;
            if let Some(track) = begun.iter().find(|track| track.name == rendition.name) {
                rung.continue_from(track);
            }
            rung.connect(&running, index)
        })
        .collect::<Result<Vec<_>, Failure>>()?;
    let cells = task
        .cells
        .map(|cells| SpriteCapture::start(&running, rungs.len(), cells, video.frame_rate, output));
    let cells = cells.transpose()?;
    let total = task.frames.len();
    running.run(|| {
        let done = rungs.iter().map(|rung| rung.done.load(Ordering::Relaxed));
        progress(done.min().unwrap_or(0).min(total), total);
        true
    })?;
    let seams = decoding.seams();
    drop(running);
    let frame_map = decoding.finish()?;
    let mut captions = BTreeMap::new();
    let encoded = rungs.iter().map(|rung| rung.finish(&mut captions));
    let encoded = encoded.collect::<Result<Vec<_>, Failure>>()?;
    frame_check.check(encoded.iter(), |ns| clock.ticks(ns), output)?;
    let kept = task.kept.as_ref();
    let kept =
        kept.map(|rendition| passthrough::run(task, rendition, input, output, &mut captions));
    let tracks = kept
        .into_iter()
        .chain(encoded.into_iter().map(Ok))
        .collect::<Result<Vec<_>, Failure>>()?;
    let manifest = Manifest {
        frames: Some(task.frames),
        frame_map,
        tracks,
        captions,
        seams,
        sheets: cells.map_or_else(|| Ok(Vec::new()), |cells| sheets(&cells, output))?,
        ..Manifest::default()
    };
    Ok((manifest, frame_check.fingerprints()))
}

/// Finishes the sprite sheets. They are optional, so a piece has none if any of them failed.
fn sheets(capture: &SpriteCapture, output: &Output) -> Result<Vec<Sheet>, Failure> {
    capture.finish().or_else(|failure| {
        crate::log(&format!("warning: no sprite sheets: {}", failure.detail));
        output.subfolder("sprites")?.remove()?;
        Ok(Vec::new())
    })
}

/// Converts timestamps of frames after the gate to ticks, GOPs and segments.
#[derive(Debug, Clone)]
pub(crate) struct TrackClock {
    rate: FrameRate,
    grid: SegmentGrid,
}

impl TrackClock {
    pub(crate) fn new(task: &LadderTask) -> Self {
        let video = &task.probe.video;
        let rate = video.frame_rate;
        Self {
            rate,
            grid: if task.cuts.is_empty() {
                let shortest = rate.frames_in_ms(SHORTEST_SEGMENT_MS);
                let (gop, segment) = (task.gop_frames.into(), task.segment_frames.into());
                let grid = SegmentGrid::new(video.frames, gop, segment, shortest);
                if task.by_index {
                    grid
                } else {
                    // Make the first segment short, so that playback starts early. A video that is
                    // rendered in pieces does not need this, because its first piece is equally
                    // short.
                    grid.with_short_first(video.frames, shortest)
                }
            } else {
                SegmentGrid::irregular(&task.cuts, &task.keys, task.first_segment)
            },
        }
    }

    pub(crate) const fn with_grid(rate: FrameRate, grid: SegmentGrid) -> Self {
        Self { rate, grid }
    }

    /// Ticks per second. This is the numerator of the frame rate, so that each frame lasts a whole
    /// number of ticks and no time is rounded.
    pub(crate) fn timescale(&self) -> u32 {
        self.rate.num()
    }

    pub(crate) fn ticks(&self, ns: u64) -> u64 {
        self.frame_ticks(self.rate.ns_to_frame(ns))
    }

    pub(crate) fn gop(&self, ns: u64) -> u64 {
        self.grid.gop(self.rate.ns_to_frame(ns))
    }

    fn segment(&self, ns: u64) -> u64 {
        self.grid.segment(self.rate.ns_to_frame(ns))
    }

    /// Start of `frame` in ticks.
    pub(crate) fn frame_ticks(&self, frame: u64) -> u64 {
        frame.saturating_mul(self.rate.den().into())
    }

    /// End in ticks of a track whose last frame is displayed at `ns`.
    fn end(&self, ns: u64) -> u64 {
        self.ticks(ns.saturating_add(self.rate.frame_to_ns(1)))
    }
}

/// Requests an IDR frame from the encoder at the start of each GOP. `gop` returns the number of the
/// GOP at a time in nanoseconds.
pub(crate) fn request_keyframes(
    sink: &gst::Pad,
    gop: impl Fn(u64) -> u64 + Send + Sync + 'static,
) -> Result<(), Failure> {
    let source = sink
        .peer()
        .ok_or_else(|| internal("an encoder is not linked"))?;
    // Send the event directly before the encoder, or it would overtake frames that a filter is
    // still buffering.
    let last = AtomicU64::new(u64::MAX);
    source.add_probe(gst::PadProbeType::BUFFER, move |pad, info| {
        let Some(pts) = info.buffer().and_then(|buffer| buffer.pts()) else {
            return gst::PadProbeReturn::Ok;
        };
        let gop = gop(pts.nseconds());
        if last.swap(gop, Ordering::Relaxed) != gop {
            let event = gst_video::DownstreamForceKeyUnitEvent::builder()
                .running_time(crate::encode::keyframe_request::running_time(pad, pts))
                .all_headers(true)
                .build();
            pad.push_event(event);
        }
        gst::PadProbeReturn::Ok
    });
    Ok(())
}

/// Whether decoding can start at an encoder's `sample`. For H.264 the buffer's flags are not
/// enough, because `h264parse` marks every I-frame as a keyframe, even if later frames refer to
/// earlier ones.
pub(crate) fn is_sync_sample(sample: &gst::Sample, codec: VideoCodec) -> bool {
    sample.buffer().is_some_and(|buffer| match codec {
        VideoCodec::H264 => {
            let length_bytes = sample.caps().and_then(nal_length_bytes).unwrap_or(4);
            let data = buffer.map_readable();
            data.is_ok_and(|data| has_idr(&data, length_bytes))
        }
        VideoCodec::Av1 => !buffer.flags().contains(gst::BufferFlags::DELTA_UNIT),
    })
}

/// The H.264 sample `data` of `buffer`, with the closed captions of its source frame. Most hardware
/// encoders pass them on as metadata but do not write them.
fn with_captions(buffer: &gst::BufferRef, data: &[u8]) -> Vec<u8> {
    let metas = buffer.iter_meta::<gst_video::VideoCaptionMeta>();
    let metas = metas.filter(|meta| meta.caption_type() == gst_video::VideoCaptionType::Cea708Raw);
    let cc_data: Vec<u8> = metas.flat_map(|meta| meta.data().to_vec()).collect();
    captions::insert(data, &cc_data)
}

/// Reduces the frame rate by passing every `step`-th frame, counted from the start of each GOP.
fn leave_out_frames(pad: &gst::Pad, clock: TrackClock, step: u32) {
    let open = Mutex::new(None);
    pad.add_probe(gst::PadProbeType::BUFFER, move |_, info| {
        let Some(pts) = info.buffer().and_then(|buffer| buffer.pts()) else {
            return gst::PadProbeReturn::Ok;
        };
        let frame = clock.rate.ns_to_frame(pts.nseconds());
        let gop = clock.grid.gop(frame);
        let mut open = open.lock();
        let first = match *open {
            Some((same, first)) if same == gop => first,
            _ => frame,
        };
        *open = Some((gop, first));
        if (frame - first).is_multiple_of(step.into()) {
            gst::PadProbeReturn::Ok
        } else {
            // Discard the frame with `Handled`. With `Drop`, GStreamer 1.22 releases the buffer
            // twice (see `frame_range::install`).
            gst::PadProbeReturn::Handled
        }
    });
}

/// A rendition that is being encoded.
pub(crate) struct Rung {
    rendition: Rendition,
    /// Exclusive end of the range of frames to render.
    end: u64,
    clock: TrackClock,
    /// Whether to list segments for playback while the track is being written. Pieces that are read
    /// by index are short, and do not need this.
    is_listed: bool,
    /// Number of source frames that have been encoded.
    pub(crate) done: AtomicU64,
    state: Mutex<Option<State>>,
}

struct State {
    writer: TrackWriter,
    codec: Option<String>,
    /// Samples of the open GOP, in decoding order.
    gop: Vec<Sample>,
    /// Presentation times in nanoseconds: of the first frame of the open GOP, and of the last frame
    /// of the track.
    gop_ns: u64,
    last_ns: u64,
}

impl Rung {
    pub(crate) fn new(rendition: &Rendition, end: u64, clock: TrackClock, output: &Output) -> Self {
        let (output, name) = (output.clone(), rendition.name.clone());
        let writer = TrackWriter::new(output, name, clock.timescale());
        Self {
            rendition: rendition.clone(),
            end,
            clock,
            is_listed: false,
            done: AtomicU64::new(0),
            state: Mutex::new(Some(State {
                writer,
                codec: None,
                gop: Vec::new(),
                gop_ns: 0,
                last_ns: 0,
            })),
        }
    }

    fn continue_from(&mut self, track: &Track) {
        if let Some(state) = self.state.get_mut() {
            state.writer.continue_from(track);
        }
    }

    /// Controls encoder `index` of `running`, and receives its output.
    pub(crate) fn connect(self, running: &Running, index: usize) -> Result<Arc<Self>, Failure> {
        let step = self.rendition.step();
        if step > 1 {
            let thinner = pad(running, &Pipeline::thinner(index), "src")?;
            leave_out_frames(&thinner, self.clock.clone(), step);
        }
        let sink = pad(running, &Pipeline::encoder(index), "sink")?;
        let clock = self.clock.clone();
        request_keyframes(&sink, move |ns| clock.gop(ns))?;
        let rung = Arc::new(self);
        rung.attach(&running.sink(index)?, running.failure_slot());
        Ok(rung)
    }

    fn attach(self: &Arc<Self>, sink: &gst_app::AppSink, failure_slot: FailureSlot) {
        let rung = Arc::clone(self);
        let callbacks = gst_app::AppSinkCallbacks::builder()
            .new_sample(move |sink| {
                let sample = sink.pull_sample().map_err(|_| gst::FlowError::Eos)?;
                rung.take(&sample)
                    .map_err(|failure| failure_slot.set(failure))?;
                Ok(gst::FlowSuccess::Ok)
            })
            .build();
        sink.set_callbacks(callbacks);
    }

    fn take(&self, sample: &gst::Sample) -> Result<(), Failure> {
        let buffer = sample
            .buffer()
            .ok_or_else(|| internal("a sample has no buffer"))?;
        let ns = sample_time(sample)
            .and_then(|ns| u64::try_from(ns).ok())
            .ok_or_else(|| internal("an encoded frame has no timestamp"))?;
        let data = buffer
            .map_readable()
            .map_err(|error| internal(&error.to_string()))?;
        let data = match self.rendition.codec {
            VideoCodec::H264 => with_captions(buffer, &data),
            VideoCodec::Av1 => av1::sample(&data),
        };
        let sync = is_sync_sample(sample, self.rendition.codec);
        let mut state = self.state.lock();
        let state = state
            .as_mut()
            .ok_or_else(|| internal("a frame arrived after the end"))?;
        if state.codec.is_none() {
            state.codec = Some(self.write_init(&mut state.writer, sample, &data)?);
        }
        if sync {
            state.close_gop(&self.clock, self.clock.ticks(ns))?;
            state.gop_ns = ns;
            if let Some(codec) = state.codec.as_ref().filter(|_| self.is_listed) {
                state.writer.list(&self.kind(), codec)?;
            }
        } else if state.gop.is_empty() {
            return Err(internal("the encoder did not start with an IDR frame"));
        }
        state.last_ns = state.last_ns.max(ns);
        state.gop.push(Sample {
            data,
            pts: self.clock.ticks(ns),
            sync,
        });
        let step = u64::from(self.rendition.step());
        self.done.fetch_add(step, Ordering::Relaxed);
        Ok(())
    }

    /// Writes the init segment from the encoder's caps and, for AV1, its first sample. Returns the codec
    /// string (RFC 6381).
    fn write_init(
        &self,
        writer: &mut TrackWriter,
        sample: &gst::Sample,
        data: &[u8],
    ) -> Result<String, Failure> {
        let caps = sample.caps().and_then(|caps| caps.structure(0));
        let caps = caps.ok_or_else(|| internal("the encoder has no caps"))?;
        let resolution = self.rendition.resolution;
        let colorimetry = caps.get::<&str>("colorimetry").unwrap_or_default();
        let colour = Colour::from_colorimetry(colorimetry, resolution);
        let mut init = |coding| {
            writer.init(&Media::Video {
                resolution,
                coding,
                colour,
            })
        };
        match self.rendition.codec {
            VideoCodec::H264 => {
                let avcc = caps
                    .get::<gst::Buffer>("codec_data")
                    .map_err(|error| internal(&error.to_string()))?;
                let avcc = avcc
                    .map_readable()
                    .map_err(|error| internal(&error.to_string()))?;
                init(Coding::Avc(&avcc))?;
                cmaf::avc_codec(&avcc).ok_or_else(|| internal("the avcC record is too short"))
            }
            VideoCodec::Av1 => {
                let config = av1::Config::of(data);
                let config = config.ok_or_else(|| internal("no AV1 sequence header"))?;
                init(Coding::Av1(&config))?;
                Ok(config.codec())
            }
        }
    }

    pub(crate) fn finish(
        &self,
        captions: &mut BTreeMap<String, Vec<String>>,
    ) -> Result<Track, Failure> {
        let state = self.state.lock().take();
        let mut state = state.ok_or_else(|| internal("a rendition was finished twice"))?;
        let codec = state.codec.take().ok_or_else(no_frames)?;
        // If frames were skipped, the last encoded frame lasts until the end of the range.
        let end = match self.rendition.step() {
            1 => self.clock.end(state.last_ns),
            _ => self.clock.frame_ticks(self.end),
        };
        state.close_gop(&self.clock, end)?;
        state.writer.collect_captions(captions);
        state.writer.finish(self.kind(), codec)
    }

    fn kind(&self) -> TrackKind {
        TrackKind::Video {
            resolution: self.rendition.resolution,
            frame_rate: self.rendition.frame_rate(self.clock.rate),
        }
    }
}

impl State {
    fn close_gop(&mut self, clock: &TrackClock, end: u64) -> Result<(), Failure> {
        if self.gop.is_empty() {
            return Ok(());
        }
        let gop = std::mem::take(&mut self.gop);
        self.writer.fragment(clock.segment(self.gop_ns), &gop, end)
    }
}

pub(crate) fn pad(running: &Running, element: &str, name: &str) -> Result<gst::Pad, Failure> {
    running
        .element(element)?
        .static_pad(name)
        .ok_or_else(|| internal(&format!("{element} has no pad {name}")))
}

fn no_frames() -> Failure {
    Failure::new(
        FailureClass::Input,
        FailureCode::NoFrames,
        "No frames could be decoded, so the file may be damaged. Export it again and upload the new file.",
        "",
    )
}
