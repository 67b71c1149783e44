//! Controls the encoder of one rendition, and writes its track.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use container::av1;
use parking_lot::Mutex;
use protocol::failure::Failure;
use protocol::media::manifest::{Track, TrackKind};
use protocol::media::{Rendition, VideoCodec};

use super::cascade::thinner;
use super::clock::TrackClock;
use super::no_frames;
use crate::base::pipeline::{
    Pipeline, Running, codec_data, filter_buffers, internal, sample_bytes, sample_time,
};
use crate::decode::colour;
use crate::encode::keyframe_request::{is_sync_sample, request_keyframes};
use crate::write::captions::with_captions;
use crate::write::cmaf::{self, Coding, Media, Sample};
use crate::write::output::{Output, TrackWriter};

/// A rendition that is being encoded.
pub(super) struct Rung {
    rendition: Rendition,
    /// Exclusive end of the range of frames to render.
    end: u64,
    clock: TrackClock,
    /// Whether to list segments for playback while the track is being written. Pieces that are read
    /// by index are short, and do not need this.
    pub(super) is_listed: bool,
    /// Number of source frames that have been encoded.
    pub(super) done: AtomicU64,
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
    pub(super) fn new(rendition: &Rendition, end: u64, clock: TrackClock, output: &Output) -> Self {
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

    pub(super) fn continue_from(&mut self, track: &Track) {
        if let Some(state) = self.state.get_mut() {
            state.writer.continue_from(track);
        }
    }

    /// Controls encoder `index` of `running`, and receives its output.
    pub(super) fn connect(self, running: &Running, index: usize) -> Result<Arc<Self>, Failure> {
        let step = self.rendition.step();
        if step > 1 {
            let pad = running.pad(&thinner(index), "src")?;
            leave_out_frames(&pad, self.clock.clone(), step);
        }

        let sink = running.pad(&Pipeline::encoder(index), "sink")?;
        let clock = self.clock.clone();
        request_keyframes(&sink, move |ns| clock.gop(ns))?;

        let rung = Arc::new(self);
        let in_sink = Arc::clone(&rung);
        running.on_sample(index, move |sample| in_sink.take(&sample))?;
        Ok(rung)
    }

    fn take(&self, sample: &gst::Sample) -> Result<(), Failure> {
        let buffer = sample
            .buffer()
            .ok_or_else(|| internal("a sample has no buffer"))?;
        let ns = sample_time(sample)
            .and_then(|ns| u64::try_from(ns).ok())
            .ok_or_else(|| internal("an encoded frame has no timestamp"))?;
        let data = sample_bytes(sample)?;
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
        let colour = colour::from_colorimetry(colorimetry, resolution).into();
        let mut init = |coding| {
            writer.init(&Media::Video {
                resolution,
                coding,
                colour,
            })
        };
        match self.rendition.codec {
            VideoCodec::H264 => {
                let avcc = sample.caps().and_then(codec_data);
                let avcc = avcc.ok_or_else(|| internal("the encoder has no parameter sets"))?;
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

    pub(super) fn finish(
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

/// Reduces the frame rate by passing every `step`-th frame, counted from the start of each GOP.
fn leave_out_frames(pad: &gst::Pad, clock: TrackClock, step: u32) {
    let open = Mutex::new(None);
    filter_buffers(pad, move |_, buffer| {
        let Some(pts) = buffer.pts() else {
            return true;
        };
        let frame = clock.rate.ns_to_frame(pts.nseconds());
        let gop = clock.grid.gop(frame);

        let mut open = open.lock();
        let first = match *open {
            Some((same, first)) if same == gop => first,
            _ => frame,
        };
        *open = Some((gop, first));
        (frame - first).is_multiple_of(step.into())
    });
}
