//! Encodes and verifies the video of an edit proxy.
//!
//! Frames are decoded and scaled once, then distributed round-robin to several encoders.

use std::fs::File;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use crate::base::pipeline::Pipeline;
use crate::jobs::proxy::pipeline::Plan;
use colour::video::lut::Transform;
use container::mp4::fourcc::{compression_id, dnx_header};
use gst::prelude::*;
use parking_lot::Mutex;
use protocol::failure::{Failure, FailureClass, FailureCode};
use protocol::media::manifest::SeamFrame;
use protocol::media::probe::Colour;
use protocol::media::{FrameRate, VideoCodec};
use protocol::preset::EditCodec;
use protocol::subclip::Clock;
use protocol::worker::FileStep;
use serde::{Deserialize, Serialize};

use super::prores::Prores;
use super::verify::{self, Comparison, Feed, Readback};
use super::{encoder, frame_header, master};
use crate::base::pipeline::{Running, internal, sample_time};
use crate::decode::fingerprint::Fingerprint;
use crate::decode::range::{Access, Decoding, count_buffers};
use crate::decode::shared_frames::FrameReceiver;
use crate::jobs::ladder::{is_sync_sample, pad};
use crate::source::Input;
use crate::source::sequence::Precision;
use crate::stage::overlays::{self, Painter};
use crate::verify::frame_check::FrameCheck;
use crate::write::output::{Output, Stream};

/// The output of the encoders.
#[derive(Debug)]
pub(super) struct EncodedVideo {
    /// All encoded frames, in the order in which they were finished.
    pub(super) file: File,
    pub(super) index: VideoIndex,
    /// The frames that the neighbouring pieces decode too.
    pub(super) seams: Vec<SeamFrame>,
}

/// Describes the frames in [`EncodedVideo::file`].
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct VideoIndex {
    /// The encoded frames, sorted by time. The first one is the slate, if there is one.
    pub(super) frames: Vec<EncodedFrame>,
    /// The `avcC` record of H.264, or the header of the first `DNxHR` frame.
    pub(super) avcc: Option<Vec<u8>>,
    /// The compression id, for `DNxHR`.
    pub(super) compression: u32,
    /// The colours of the frames, which all pieces must share.
    pub(super) colour: Colour,
    pub(super) comparison: Comparison,
    /// The source frame of each encoded frame, if repeated frames were encoded separately.
    pub(super) sources: Option<Vec<u32>>,
}

/// An encoded frame.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub(super) struct EncodedFrame {
    /// Presentation time, counted from the first frame of the source.
    pub(super) at_ns: u64,
    /// The number by which the frame is identified when it is read back.
    #[serde(skip)]
    number: u64,
    pub(super) offset: u64,
    pub(super) size: u32,
    pub(super) is_keyframe: bool,
}

/// Output collected from the encoders' sinks.
struct Received {
    stream: Option<Stream>,
    readback: Feed,
    rate: FrameRate,
    bytes: u64,
    frames: Vec<EncodedFrame>,
    caps: Option<gst::Caps>,
    compression: u32,
    dnx_header: Option<Vec<u8>>,
}

/// Encodes the video of `input`, or its `shared` frames if another pipeline decodes it. Reports the number
/// of skipped and encoded frames.
pub(super) fn run(
    task: &Plan,
    shared: Option<FrameReceiver>,
    input: &str,
    filename: &str,
    scratch: &Output,
    report: &mut dyn FnMut(u64),
) -> Result<EncodedVideo, Failure> {
    let video = &task.probe.video;
    let (running, decoding) = open_source(task, input, shared)?;
    let decoded = Arc::new(AtomicU64::new(0));
    count_buffers(
        &pad(&running, Pipeline::GATE, "sink")?,
        Arc::clone(&decoded),
    );
    // Fingerprints of the decoded frames, before anything changes them.
    let frame_check = FrameCheck::attach(&decoding.output, true, |_| 0);
    install_lut_and_name(task, filename, &running)?;
    let fingerprints = Arc::new(Mutex::new(Vec::new()));
    install_overlays(task, &running, &fingerprints)?;
    // Declared after `running`, so that an error drops it first. This releases encoders that are
    // blocked on its queue.
    let readback = Readback::start(&task.readback, video.frame_rate)?;
    let received = Arc::new(Mutex::new(Received {
        stream: Some(scratch.stream()?),
        readback: readback.feed(),
        rate: video.frame_rate,
        bytes: 0,
        frames: Vec::new(),
        caps: None,
        compression: 0,
        dnx_header: None,
    }));
    let done = Arc::new(AtomicU64::new(0));
    for lane in 0..task.lanes {
        encoder::link(&running, lane, task.lanes)?;
        let (received, done, failure_slot) = (
            Arc::clone(&received),
            Arc::clone(&done),
            running.failure_slot(),
        );
        let (codec, colour) = (task.preset.codec, task.colour.tags);
        let mut prores = Prores::new(codec, video);
        let callbacks = gst_app::AppSinkCallbacks::builder()
            .new_sample(move |sink| {
                let sample = sink.pull_sample().map_err(|_| gst::FlowError::Eos)?;
                // The encoders run in parallel, and synchronise only to write their output.
                let encoded = match &mut prores {
                    Some(prores) => prores.encode(&sample, colour),
                    None => encoded(&sample, codec, colour),
                };
                encoded
                    .and_then(|(data, caps)| received.lock().take(&sample, data, caps, codec))
                    .map_err(|failure| failure_slot.set(failure))?;
                done.fetch_add(1, Ordering::Relaxed);
                Ok(gst::FlowSuccess::Ok)
            })
            .build();
        running.sink(lane.into())?.set_callbacks(callbacks);
    }
    let mut reading_back = Ok(());
    running.run(|| {
        let skipped = decoded.load(Ordering::Relaxed).min(task.skipped_frames());
        report(skipped + done.load(Ordering::Relaxed));
        reading_back = readback.check();
        reading_back.is_ok()
    })?;
    reading_back?;
    let seams = decoding.seams();
    drop(running);
    let mut received = received.lock();
    let fingerprints = std::mem::take(&mut *fingerprints.lock());
    // Skip the check for black frames if there is a LUT or a mask, which can legitimately turn
    // frames black.
    let has_mask = task
        .preset
        .overlays
        .as_ref()
        .is_some_and(|it| it.mask.is_some());
    if task.preset.lut.is_none() && !has_mask {
        let after_slate = fingerprints.get(usize::from(task.slate_frames() > 0)..);
        check_not_black(&frame_check.fingerprints(), after_slate.unwrap_or_default())?;
    }
    let mut encoded = received.finish(task, scratch, &fingerprints, readback)?;
    encoded.seams = seams;
    encoded.index.sources = decoding.finish()?.or_else(|| held_sources(task));
    Ok(encoded)
}

/// Builds the pipeline of `task`, with the frames to encode as its input.
fn open_source(
    task: &Plan,
    path: &str,
    shared: Option<FrameReceiver>,
) -> Result<(Running, Decoding), Failure> {
    let (video, codec) = (&task.probe.video, task.preset.codec);
    let mut input = Input::new(path, &task.probe);
    if codec.is_master() {
        let keeps_alpha = master::keeps_alpha(video, codec);
        input.precision = Precision::Master { keeps_alpha };
    }

    let access = if !task.encodes_repeats {
        Access::Stored
    } else if matches!(task.step, FileStep::Video(_)) {
        Access::Piece
    } else if video.random_access && !task.is_whole() {
        Access::Index
    } else {
        Access::Sequential
    };
    Decoding::open_with(input, &task.video, task.frames, access, shared)
}

/// The source frame of each encoded frame, if the held last frame was encoded again for each repeat.
fn held_sources(task: &Plan) -> Option<Vec<u32>> {
    let last = task.probe.source_frames().saturating_sub(1);
    let source = |frame: u64| u32::try_from(frame.min(last)).unwrap_or(u32::MAX);
    (task.probe.video.held_frames > 0 && task.encodes_repeats)
        .then(|| (task.frames.start..task.frames.end).map(source).collect())
}

/// Checks that no frame turned black on its way to the encoder.
fn check_not_black(source: &[Fingerprint], encoded: &[Fingerprint]) -> Result<(), Failure> {
    // Unsupported pixel formats have no fingerprints, so nothing is compared.
    let mut pairs = source.iter().zip(encoded);
    let Some(frame) = pairs.position(|(source, encoded)| source.is_black_in(encoded)) else {
        return Ok(());
    };
    Err(Failure::new(
        FailureClass::Verification,
        FailureCode::ProxyMismatch,
        format!("The proxy does not match the original: frame {frame} is black in the proxy only."),
        "",
    ))
}

/// Installs the LUT of the preset, and the overlay with the file name.
fn install_lut_and_name(task: &Plan, filename: &str, running: &Running) -> Result<(), Failure> {
    if task.preset.burn_in.name {
        let element = running.element(Pipeline::TIMECODE_OVERLAY)?;
        let area = overlays::TextArea::of(&task.format);
        overlays::burn_name(&element, area, task.size, filename)?;
    }
    if task.preset.lut.is_none() {
        return Ok(());
    }
    let lut = task.lut.clone();
    let lut = lut.ok_or_else(|| internal("the preset's LUT is missing from the task"))?;
    let is_full_range = task.probe.video.is_full_range();
    install_lut(
        Transform::new(lut, task.grade.as_ref(), is_full_range),
        running,
    )
}

/// Applies `transform` to the frames that leave [`Pipeline::LUT`].
pub(crate) fn install_lut(transform: Transform, running: &Running) -> Result<(), Failure> {
    let pad = running.element(Pipeline::LUT)?.static_pad("src");
    let pad = pad.ok_or_else(|| internal("the LUT element has no source pad"))?;
    pad.add_probe(gst::PadProbeType::BUFFER, move |pad, info| {
        let video_info = pad
            .current_caps()
            .and_then(|caps| gst_video::VideoInfo::from_caps(&caps).ok());
        if let (Some(gst::PadProbeData::Buffer(buffer)), Some(of)) = (&mut info.data, video_info) {
            let buffer = buffer.make_mut();
            if let Ok(mut frame) = gst_video::VideoFrameRef::from_buffer_ref_writable(buffer, &of) {
                overlays::apply_lut(&transform, &mut frame);
            }
        }
        gst::PadProbeReturn::Ok
    });
    Ok(())
}

/// Draws the burn-ins, inserts the slate, and fingerprints each frame as it enters the encoder.
fn install_overlays(
    task: &Plan,
    running: &Running,
    fingerprints: &Arc<Mutex<Vec<Fingerprint>>>,
) -> Result<(), Failure> {
    let pad = running
        .element(Pipeline::TIMECODE_OVERLAY)?
        .static_pad("src");
    let pad = pad.ok_or_else(|| internal("the timecode element has no source pad"))?;
    let with_timecode = task.preset.burn_in.timecode;
    let clock = Clock::of(&task.probe);
    let area = overlays::TextArea::of(&task.format);
    let rate = task.probe.video.frame_rate;
    let painter = task.preset.overlays.as_deref();
    let painter = painter.map(|it| Painter::new(task, it)).transpose()?;
    let has_slate = task.slate_frames() > 0;
    let (fingerprints, failure_slot) = (Arc::clone(fingerprints), running.failure_slot());
    pad.add_probe(gst::PadProbeType::BUFFER, move |pad, info| {
        let of = pad
            .current_caps()
            .and_then(|caps| gst_video::VideoInfo::from_caps(&caps).ok());
        let (Some(gst::PadProbeData::Buffer(buffer)), Some(of)) = (&mut info.data, of) else {
            return gst::PadProbeReturn::Ok;
        };
        let record = |buffer: &gst::BufferRef| {
            let frame = gst_video::VideoFrameRef::from_buffer_ref_readable(buffer, &of);
            match frame.ok().and_then(|frame| Fingerprint::of(&frame)) {
                Some(fingerprint) => fingerprints.lock().push(fingerprint),
                None => {
                    let _ = failure_slot.set(internal("a frame cannot be fingerprinted"));
                }
            }
        };
        let at_ns = buffer.pts().map_or(0, gst::ClockTime::nseconds);
        if has_slate && let (Some(painter), Some(peer)) = (&painter, pad.peer()) {
            let slate_length = gst::ClockTime::from_nseconds(rate.frame_to_ns(1));
            if fingerprints.lock().is_empty() {
                let mut slate = buffer.copy();
                draw(&mut slate, &of, |frame| painter.draw_slate(frame));
                slate.make_mut().set_pts(gst::ClockTime::ZERO);
                slate.make_mut().set_duration(slate_length);
                record(&slate);
                // Bypasses this probe. A failure downstream recurs with the frame itself.
                let _sent = peer.chain(slate);
            }
            let delayed = gst::ClockTime::from_nseconds(at_ns) + slate_length;
            buffer.make_mut().set_pts(delayed);
        }
        let index = rate.ns_to_frame(at_ns);
        if let Some(painter) = &painter {
            draw(buffer, &of, |frame| {
                if let Err(failure) = painter.draw(frame, index) {
                    let _ = failure_slot.set(failure);
                }
            });
        }
        if with_timecode {
            draw(buffer, &of, |frame| {
                overlays::burn_timecode(area, clock.as_ref(), index, frame);
            });
        }
        record(buffer);
        gst::PadProbeReturn::Ok
    });
    Ok(())
}

/// Calls `paint` with the frame in `buffer`. Memory that other buffers share is copied first.
fn draw(
    buffer: &mut gst::Buffer,
    info: &gst_video::VideoInfo,
    paint: impl FnOnce(&mut gst_video::VideoFrameRef<&mut gst::BufferRef>),
) {
    let frame = gst_video::VideoFrameRef::from_buffer_ref_writable(buffer.make_mut(), info);
    if let Ok(mut frame) = frame {
        paint(&mut frame);
    }
}

/// Returns the output of a GStreamer encoder, and the caps for its decoder.
fn encoded(
    sample: &gst::Sample,
    codec: EditCodec,
    colour: Colour,
) -> Result<(Vec<u8>, gst::Caps), Failure> {
    let (Some(buffer), Some(caps)) = (sample.buffer(), sample.caps_owned()) else {
        return Err(internal("an encoded frame has no data or no format"));
    };
    let data = buffer
        .map_readable()
        .map_err(|error| internal(&error.to_string()))?;
    let mut data = data.to_vec();
    frame_header::complete(&mut data, codec, colour).ok_or_else(no_header)?;
    Ok((data, caps))
}

fn no_header() -> Failure {
    internal("an encoded frame has no header")
}

impl Received {
    /// Stores an encoded frame, and queues it for verification. `sample` provides the timestamp.
    fn take(
        &mut self,
        sample: &gst::Sample,
        data: Vec<u8>,
        caps: gst::Caps,
        codec: EditCodec,
    ) -> Result<(), Failure> {
        let at_ns = sample_time(sample).and_then(|ns| u64::try_from(ns).ok());
        let at_ns = at_ns.ok_or_else(|| internal("an encoded frame has no timestamp"))?;
        let size = u32::try_from(data.len())
            .map_err(|_| internal("an encoded frame is larger than 4 GiB"))?;
        let is_keyframe = codec.family() != "h264" || is_sync_sample(sample, VideoCodec::H264);
        if !is_keyframe && !codec.is_review() {
            return Err(internal(
                "the encoder output a frame that is not an IDR frame",
            ));
        }
        if self.caps.is_none() {
            self.readback.set_caps(&caps);
            self.caps = Some(caps);
            if codec.family() == "dnxhd" {
                self.compression = compression_id(&data).ok_or_else(no_header)?;
                self.dnx_header = dnx_header(&data).map(<[u8]>::to_vec);
            }
        }
        let stream = self.stream.as_mut();
        let stream = stream.ok_or_else(|| internal("a frame arrived after the end"))?;
        stream.write(&data)?;
        let number = if codec.is_review() {
            self.rate.ns_to_frame(at_ns)
        } else {
            self.frames.len() as u64
        };
        self.frames.push(EncodedFrame {
            at_ns,
            number,
            offset: self.bytes,
            size,
            is_keyframe,
        });
        self.bytes += u64::from(size);
        self.readback.push(number, data)
    }

    fn finish(
        &mut self,
        task: &Plan,
        scratch: &Output,
        fingerprints: &[Fingerprint],
        readback: Readback,
    ) -> Result<EncodedVideo, Failure> {
        let stream = self.stream.take();
        let stream = stream.ok_or_else(|| internal("the video was finished twice"))?;
        let object = stream.finish("pictures", "bin")?;
        let mut frames = std::mem::take(&mut self.frames);
        frames.sort_unstable_by_key(|frame| frame.at_ns);
        let video = &task.probe.video;
        let rate = video.frame_rate;
        let in_place = video.variable_frame_rate
            || (task.frames.start..)
                .zip(&frames)
                .all(|(number, frame)| rate.ns_to_frame(frame.at_ns) == number);
        let count = frames.len() as u64;
        let expected = task.encoded_frames();
        if count != expected || fingerprints.len() as u64 != count || !in_place {
            return Err(Failure::new(
                FailureClass::Verification,
                FailureCode::ProxyMismatch,
                format!(
                    "The proxy does not match the original: {count} frames were encoded and {} decoded, but the original has {expected}.",
                    fingerprints.len(),
                ),
                "",
            ));
        }
        let caps = self.caps.take();
        let caps = caps.ok_or_else(|| internal("the encoder has no caps"))?;
        let avcc = caps
            .structure(0)
            .and_then(|caps| caps.get::<gst::Buffer>("codec_data").ok())
            .and_then(|record| record.map_readable().ok().map(|record| record.to_vec()));
        let numbers: Vec<u64> = frames.iter().map(|frame| frame.number).collect();
        Ok(EncodedVideo {
            file: scratch.open(&object)?,
            index: VideoIndex {
                frames,
                avcc: self.dnx_header.clone().or(avcc),
                compression: self.compression,
                colour: task.colour.frames,
                comparison: verify::compare(fingerprints, &numbers, &readback.finish()?),
                sources: None,
            },
            seams: Vec::new(),
        })
    }
}
