//! The encoders of files: their elements, and the packets that they output.
//!
//! Edit codecs are intra-only, so the frames of one decoder go round-robin to several encoders, the
//! lanes. This uses all cores for any source. x264 has one lane, and threads of its own.

use std::sync::atomic::{AtomicU64, Ordering};

use container::first_gop::FrameType;
use container::mp4::splice::hevc::{self, Hvcc};
use protocol::failure::Failure;
use protocol::gpu::GpuEncoder;
use protocol::media::probe::{Alpha, Colour, VideoTrack};
use protocol::media::{FrameRange, Rendition, Resolution, VideoCodec};
use protocol::preset::EditCodec;

use super::encoder::{self, KeyframeInterval, RateControl, h264_output};
use super::gop::SegmentGrid;
use super::keyframe_request::is_sync_sample;
use super::prores::Prores;
use super::{dnxhr, short_gop};
use crate::base::pipeline::{
    Element, Pipeline, Running, app_sink, branch, caps, chain, codec_data, element, filter_buffers,
    internal, pad_of, queue, sample_bytes, sample_time,
};
use crate::decode::elements::is_progressive;

/// Maximum number of threads of a decoder, and of x264. Each holds frames in memory.
pub(crate) const THREADS_MAX: u16 = 16;
/// Maximum number of threads of x264 at a constant bit rate. More reduce quality, because each can
/// refer only to the finished part of the previous frame.
const CBR_THREADS_MAX: u16 = 8;
/// The options of a subclip. Half the look-ahead of a ladder gives the same quality at the source's bit
/// rate. x264's first quantiser can be far too coarse, and a short subclip ends before it is corrected.
const CBR_OPTIONS: &str = "rc-lookahead=10:qpmax=30";
/// The encoder of a [`Head::Hevc`]. Not every build of GStreamer has it.
pub(crate) const X265: &str = "x265enc";
/// A constant quantiser that is visually lossless, and rises only where the VBV requires it.
const X265_QUALITY: &str = "crf=11:qcomp=1:aq-mode=0:cutree=0";
/// With more frame threads, x265 can hang. Without B-frames, a decoder has output all frames before the
/// copied keyframe can make it discard any. At this quantiser, a better search only saves a few bits.
const X265_OPTIONS: &str = "frame-threads=1:bframes=0:rc-lookahead=0:open-gop=0:repeat-headers=1:\
    info=0:allow-non-conformance=1:rd=1:max-merge=1:no-deblock=1";
/// Keyframe interval. It is short because users step through files frame by frame.
const GOP_MS: u64 = 1000;

/// The settings for the video of a file.
#[derive(Debug, Clone, Copy)]
pub(crate) struct FileEncoder<'a> {
    pub(crate) codec: EditCodec,
    /// Replaces the constant quality of [`EditCodec::H264`], for a subclip.
    pub(crate) source_rate: Option<SourceRate>,
    /// The source.
    pub(crate) video: &'a VideoTrack,
    pub(crate) size: Resolution,
    /// The tags of the frames.
    pub(crate) colour: Colour,
    /// The number of frames that it gets.
    pub(crate) frames: u64,
    pub(crate) threads: u16,
    pub(crate) hardware: Option<&'a GpuEncoder>,
}

/// H.264 at the bit rate of its source.
#[derive(Debug, Clone, Copy)]
pub(crate) struct SourceRate {
    pub(crate) kbps: u32,
    pub(crate) is_10_bit: bool,
    pub(crate) head: Option<Head>,
}

/// The settings for frames that share a track with copied ones.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Head {
    /// The id of the parameter sets.
    H264 { sps_id: u32 },
    /// HEVC instead of H.264.
    Hevc(HevcHead),
}

#[derive(Debug, Clone, Copy)]
pub(crate) struct HevcHead {
    /// The size of the smallest coding block. Larger ones are faster.
    pub(crate) block_size: u32,
    /// The maximum bit rate and buffer size of the VBV, from which x265 derives the tier and level.
    pub(crate) max_kbps: u32,
    /// The source's alternative transfer characteristics.
    pub(crate) preferred_transfer: Option<u16>,
}

/// An encoded frame.
#[derive(Debug)]
pub(crate) struct Packet {
    pub(crate) data: Vec<u8>,
    /// Presentation time, counted from the first frame of the source.
    pub(crate) at_ns: u64,
    pub(crate) is_keyframe: bool,
    /// The caps of the lane's output.
    pub(crate) caps: gst::Caps,
}

/// Turns the output of one lane into packets.
#[derive(Debug)]
pub(crate) struct Packer {
    codec: EditCodec,
    is_hevc: bool,
    colour: Colour,
    /// Our own encoder, which gets raw frames from the lane.
    prores: Option<Prores>,
}

impl FileEncoder<'_> {
    /// The number of encoders: frame `n` goes to encoder `n % lanes`.
    pub(crate) fn lanes(&self) -> u16 {
        match self.codec {
            EditCodec::H264Intra | EditCodec::H264 => 1,
            _ => self.threads.max(1),
        }
    }

    /// The name of the codec in a probe result.
    pub(crate) fn family(&self) -> &'static str {
        match self.source_rate.and_then(|rate| rate.head) {
            Some(Head::Hevc(_)) => "hevc",
            _ => self.codec.family(),
        }
    }

    pub(crate) fn keeps_alpha(&self) -> bool {
        self.codec.keeps_alpha() && self.video.alpha != Alpha::None
    }

    /// The elements from the raw frames to one sink for each lane.
    pub(crate) fn describe(&self) -> Pipeline {
        const TEE: &str = "lanes";

        let mut pipeline = Pipeline::from(element("tee").named(TEE));
        for lane in 0..self.lanes() {
            let encoder = match self.codec.family() {
                "h264" => self.h264(),
                "dnxhd" => dnxhr::describe(self.codec, lane),
                _ => Pipeline::default(),
            };
            let queue = lane_queue(lane, self.lanes());
            pipeline.push(chain![
                branch(TEE),
                queue,
                encoder,
                app_sink(lane.into(), 8)
            ]);
        }
        pipeline
    }

    /// Makes the adjustments that depend on the number of frames. Call this before `running` starts.
    pub(crate) fn adjust(&self, running: &Running) -> Result<(), Failure> {
        let Some(rate) = self.source_rate.filter(|_| self.family() == "h264") else {
            return Ok(());
        };

        let (gop, end) = (self.gop_frames(), self.frames);
        let grid = SegmentGrid::new(end, gop.into(), gop.into(), 0);
        let frames = FrameRange { start: 0, end };
        short_gop::compensate(running, &[self.rendition(rate)], &grid, frames, gop)
    }

    pub(crate) fn packer(&self) -> Packer {
        Packer {
            codec: self.codec,
            is_hevc: self.family() == "hevc",
            colour: self.colour,
            prores: Prores::new(self),
        }
    }

    fn h264(&self) -> Pipeline {
        let x264 = element("x264enc").set("pass", "qual").set("aud", false);
        let x264 = match (self.source_rate, self.hardware) {
            (Some(rate), _) => return self.at_source_rate(rate),
            (None, Some(hardware)) => return encoder::hardware_intra(hardware, 0),
            // Without a buffer size, the bit rate is not limited.
            (None, None) if self.codec.is_review() => x264
                .set("quantizer", 18)
                .set("vbv-buf-capacity", 0)
                .set("speed-preset", "veryfast")
                .set("key-int-max", self.gop_frames())
                .set("bframes", 2)
                .set("option-string", "open-gop=0:partitions=i8x8,i4x4"),
            (None, None) => x264
                .set("quantizer", 20)
                .set("bitrate", 200_000)
                .set("speed-preset", "ultrafast")
                .set("key-int-max", 1)
                .set("bframes", 0)
                .set("cabac", false)
                .set("interlaced", !is_progressive(self.video))
                .set("option-string", "open-gop=0:scenecut=0"),
        };
        let threads = self.threads.clamp(1, THREADS_MAX);
        chain![x264.set("threads", threads), h264_output("high")]
    }

    /// The settings of a rendition, with the full bit rate even for simple content. The encoder counts
    /// the frames between keyframes itself.
    fn at_source_rate(&self, rate: SourceRate) -> Pipeline {
        let (rendition, gop) = (self.rendition(rate), self.gop_frames());
        let keys = KeyframeInterval::fixed(gop);
        if let Some(hardware) = self.hardware {
            let hardware = GpuEncoder {
                keyframes_on_request: false,
                ..hardware.clone()
            };
            return encoder::hardware(&hardware, 0, &rendition, keys, RateControl::Average);
        }

        let sps_id = match rate.head {
            Some(Head::Hevc(head)) => return self.x265(head),
            Some(Head::H264 { sps_id }) => Some(format!("sps-id={sps_id}")),
            None => None,
        };
        let x264 = encoder::x264(0, &rendition, keys, self.threads.clamp(1, CBR_THREADS_MAX));
        // Of two equal options, the later one applies.
        let options = [
            x264.get("option-string").map(ToString::to_string),
            Some(CBR_OPTIONS.to_owned()),
            sps_id,
        ];
        let options: Vec<String> = options.into_iter().flatten().collect();

        let x264 = x264
            .set("pass", "cbr")
            .set("key-int-max", gop)
            .set("option-string", options.join(":"));
        chain![
            x264,
            h264_output(if rate.is_10_bit { "high-10" } else { "high" })
        ]
    }

    fn x265(&self, head: HevcHead) -> Pipeline {
        let (rate, threads) = (self.video.frame_rate, self.threads.clamp(1, THREADS_MAX));
        let (num, den) = (rate.num(), rate.den());
        let (block_size, kbps) = (head.block_size, head.max_kbps);
        let transfer = head.preferred_transfer.map_or(-1, i32::from);
        let options = format!(
            "{X265_OPTIONS}:{X265_QUALITY}:vbv-maxrate={kbps}:vbv-bufsize={kbps}:\
             pools={threads}:fps={num}/{den}:min-cu-size={block_size}:atc-sei={transfer}"
        );

        // With a keyframe interval of 1, x265 would choose an intra profile, which few decoders have.
        let x265 = element(X265)
            .set("speed-preset", "ultrafast")
            .set("key-int-max", self.gop_frames().max(2))
            .set("log-level", "error")
            .set("option-string", options);
        let output = caps("video/x-h265").with("stream-format", "hvc1");
        chain![x265, "h265parse", output.with("alignment", "au")]
    }

    fn rendition(&self, rate: SourceRate) -> Rendition {
        Rendition {
            name: String::new(),
            resolution: self.size,
            video_kbps: rate.kbps,
            skipped: 0,
            codec: VideoCodec::H264,
        }
    }

    fn gop_frames(&self) -> u32 {
        let frames = self.video.frame_rate.frames_in_ms(GOP_MS).max(1);
        u32::try_from(frames).unwrap_or(u32::MAX)
    }
}

impl Packer {
    pub(crate) fn packet(&mut self, sample: &gst::Sample) -> Result<Packet, Failure> {
        let at_ns = sample_time(sample).and_then(|ns| u64::try_from(ns).ok());
        let (Some(buffer), Some(caps), Some(at_ns)) = (sample.buffer(), sample.caps_owned(), at_ns)
        else {
            return Err(internal("a frame has no data, no format or no timestamp"));
        };

        if self.is_hevc {
            let packet = hevc_packet(&sample_bytes(sample)?, at_ns, caps);
            return packet.ok_or_else(|| internal("x265's output can't be renumbered"));
        }

        let is_h264 = self.codec.family() == "h264";
        let is_keyframe = !is_h264 || is_sync_sample(sample, VideoCodec::H264);
        if !is_keyframe && !self.codec.is_review() {
            return Err(internal(
                "the encoder output a frame that is not an IDR frame",
            ));
        }

        let data = match &mut self.prores {
            Some(prores) => prores.encode(buffer, &caps)?,
            None if is_h264 => sample_bytes(sample)?.to_vec(),
            None => dnxhr::with_colour(&sample_bytes(sample)?, self.codec, self.colour)?,
        };
        Ok(Packet {
            data,
            at_ns,
            is_keyframe,
            caps,
        })
    }
}

/// A frame of x265, with ids for its parameter sets that the copied frames don't use.
fn hevc_packet(frame: &[u8], at_ns: u64, mut caps: gst::Caps) -> Option<Packet> {
    let record = Hvcc::parse(&codec_data(&caps)?)?.renumbered()?.to_bytes()?;
    caps.make_mut()
        .set("codec_data", gst::Buffer::from_slice(record));

    Some(Packet {
        data: hevc::renumbered(frame)?,
        at_ns,
        is_keyframe: FrameType::of("hevc", frame, Some(4), false) == FrameType::Closed,
        caps,
    })
}

/// A queue that takes only the frames of `lane`. Behind it, the other lanes' frames would fill it while
/// this encoder is busy, and stop all of them.
fn lane_queue(lane: u16, lanes: u16) -> Element {
    queue(if lanes == 1 { 4 } else { 1 }).on_build(move |queue| {
        let count = AtomicU64::new(0);
        filter_buffers(&pad_of(queue, "sink")?, move |_, _| {
            count.fetch_add(1, Ordering::Relaxed) % u64::from(lanes) == u64::from(lane)
        });
        Ok(())
    })
}
