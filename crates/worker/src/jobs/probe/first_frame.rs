//! Decodes the first frame of a file whose headers have passed all checks.
//!
//! This verifies that the file can be decoded, and reveals its actual frame format.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use container::image_metadata::{FieldOrder, ImageMetadata};
use gst::prelude::*;
use gst_video::prelude::VideoBufferExt as _;
use parking_lot::Mutex;
use protocol::failure::Failure;
use protocol::media::probe::Colour;

use super::profile;
use super::video_format::colour_of_caps;
use crate::base::parser_log;
use crate::base::pipeline::{Pipeline, Running, app_sink, chain, codec_data, internal, on_buffer};
use crate::decode::conform::alpha::is_all_zero;
use crate::decode::decoder_check::DecoderCheck;
use crate::decode::elements::single_frame_decoder;
use crate::decode::pixel_format::{Model, PixelFormat, upstream_pad};
use crate::source::check::Refusal;
use crate::source::codec::VideoCodec;
use crate::source::demux::{self, Selection};
use crate::source::formats::Container;
use crate::source::programme::{self, Extent};
use crate::source::sample_reader::SampleFeed;

/// Format of the first frame, as reported by the decoder.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct FirstFrame {
    pub(super) width: u32,
    pub(super) height: u32,
    pub(super) pixel_aspect: (u32, u32),
    pub(super) bit_depth: u8,
    /// Chroma subsampling, in the format of `VideoTrack::chroma`.
    pub(super) chroma: &'static str,
    /// The order in the decoder's flags, if the frame has two fields.
    pub(super) field_order: Option<FieldOrder>,
    /// Whether it is a single field. Its size is that of a whole frame.
    pub(super) is_field: bool,
    /// The colour description in the stream, as reported by the decoder.
    pub(super) colour: Colour,
    pub(super) format: gst_video::VideoFormat,
    /// The format in the stream's headers. `format` can have more bits, and an unused alpha channel.
    pub(super) coded_format: Option<PixelFormat>,
    /// Whether it has an alpha channel that is zero everywhere.
    pub(super) has_zero_alpha: bool,
    /// Whether the container stores alpha as a second stream, as WebM does.
    pub(super) has_alpha_stream: bool,
    /// The metadata in the coded frame.
    pub(super) metadata: ImageMetadata,
    /// The codec's profile, if the coded frame states it.
    pub(super) profile: Option<&'static str>,
}

/// Time limit for the first frame.
const TIMEOUT: Duration = Duration::from_secs(20);
/// Time limit for the first frame after an error.
const DRAIN_TIMEOUT: gst::ClockTime = gst::ClockTime::from_seconds(2);
/// Maximum number of bytes of the first coded frame that are searched for metadata.
const CODED_MAX_BYTES: usize = 4 << 20;

/// Decodes the first frame, which comes from the result of `feed` if there is one, or else from a
/// demuxer. The inner error says why there is none.
pub(super) fn first_frame(
    path: &Path,
    container: Container,
    codec: VideoCodec,
    feed: &dyn Fn() -> Option<Result<SampleFeed, Failure>>,
) -> Result<Result<FirstFrame, String>, Failure> {
    let decoding = Decoding::new(path, container, codec, feed().transpose()?)?;
    let entry = decoding.running.pad(Pipeline::ENTRY, "src")?;
    let coded = Arc::new(Mutex::new(CodedStart::default()));
    let in_probe = Arc::clone(&coded);
    on_buffer(&entry, move |pad, buffer| {
        let mut coded = in_probe.lock();
        coded.add(pad, buffer);
        coded.find_headers(codec.name, buffer);
    });
    check_format(&decoding, codec, Arc::clone(&coded))?;
    let sample = decoding.play().and_then(|()| decoding.next_frame());

    let coded_format = coded.lock().format;
    if let Some(format) = coded_format.filter(|format| !can_decode(codec, *format)) {
        if codec.name == "jpeg2000" && matches!(format.model, Model::Rgb | Model::Xyz) {
            return first_frame(path, container, codec.with_openjpeg(), feed);
        }
        let recovery = codec.for_recovery(container.name);
        if recovery.is_some_and(|other| can_decode(other, format)) {
            return Ok(Err(format!("the parser doesn't support {format}")));
        }
        return Err(unsupported(codec, format));
    }
    if let Some(format) = sample
        .as_ref()
        .ok()
        .and_then(|sample| misread(sample, coded_format))
    {
        return Err(unsupported(codec, format));
    }

    Ok(sample.and_then(|sample| {
        let frame = describe(&sample).ok_or("the first frame has no format")?;
        let coded = coded.lock();
        Ok(FirstFrame {
            coded_format,
            bit_depth: coded_format
                .filter(|_| frame.format == gst_video::VideoFormat::Argb64)
                .map_or(frame.bit_depth, |format| format.depth),
            has_alpha_stream: coded.has_alpha_stream,
            metadata: coded.metadata.clone(),
            profile: profile::of_dnx(&coded.data).filter(|_| codec.name == "dnxhd"),
            ..frame
        })
    }))
}

/// Records the pixel format in `coded`, and ends the stream if `codec` can't decode it.
fn check_format(
    decoding: &Decoding,
    codec: VideoCodec,
    coded: Arc<Mutex<CodedStart>>,
) -> Result<(), Failure> {
    let marker = decoding.running.element(Pipeline::DECODED)?;
    let decoder = upstream_pad(&marker).and_then(|pad| pad.parent_element());
    let pad = decoder.as_ref().and_then(upstream_pad);
    let pad = pad.ok_or_else(|| internal("the decoder is not linked"))?;

    pad.add_probe(gst::PadProbeType::BUFFER, move |pad, _| {
        let format = pad
            .current_caps()
            .and_then(|caps| PixelFormat::read(&caps, &coded.lock().data));
        coded.lock().format = format;
        if format.is_none_or(|format| can_decode(codec, format)) {
            return gst::PadProbeReturn::Remove;
        }

        pad.push_event(gst::event::Eos::new());
        gst::PadProbeReturn::Handled
    });
    Ok(())
}

fn can_decode(codec: VideoCodec, format: PixelFormat) -> bool {
    // The parser removes the JP2 boxes, without which these would be greyscale and RGB.
    let needs_boxes = matches!(format.model, Model::Palette | Model::Yuv(1, 1));
    format.is_output_of(codec.decoder) && !(needs_boxes && codec.parser == "jpeg2000parse")
}

/// The pixel format of the source, if the decoded `sample` doesn't have its colours.
fn misread(sample: &gst::Sample, coded: Option<PixelFormat>) -> Option<PixelFormat> {
    let info = gst_video::VideoInfo::from_caps(sample.caps()?).ok()?;
    // avidemux omits the palette of some uncompressed video.
    if info.format_info().has_palette() && sample.buffer()?.size() < info.size() {
        return Some(PixelFormat {
            model: Model::Palette,
            depth: 8,
            has_alpha: false,
        });
    }

    // XYZ is converted only in this layout.
    coded.filter(|format| {
        format.model == Model::Xyz && info.format() != gst_video::VideoFormat::Argb64
    })
}

fn unsupported(codec: VideoCodec, format: PixelFormat) -> Failure {
    let refusal = Refusal::UnsupportedPixelFormat {
        codec: codec.name.to_owned(),
        format: format.to_string(),
    };
    refusal.into()
}

/// The start of the decoder's input.
#[derive(Debug, Default)]
struct CodedStart {
    metadata: ImageMetadata,
    data: Vec<u8>,
    /// The codec's configuration record.
    record: Option<Vec<u8>>,
    format: Option<PixelFormat>,
    has_alpha_stream: bool,
}

impl CodedStart {
    /// Reads the metadata of the first buffer that has the codec's headers, because a broadcast
    /// recording can start in the middle of a GOP.
    fn find_headers(&mut self, codec: &str, buffer: &gst::BufferRef) {
        if self.metadata.colour.is_none()
            && let Ok(data) = buffer.map_readable()
        {
            let data = &data[..data.len().min(CODED_MAX_BYTES)];
            self.metadata = ImageMetadata::of_bitstream(
                codec,
                self.record.as_deref(),
                data,
                &mut parser_log::skipped,
            );
        }
    }

    /// Keeps only the first buffer, so that the result doesn't depend on how far the pipeline has
    /// run ahead.
    fn add(&mut self, pad: &gst::Pad, buffer: &gst::BufferRef) {
        let Some(data) = buffer.map_readable().ok().filter(|_| self.data.is_empty()) else {
            return;
        };
        self.data = data[..data.len().min(CODED_MAX_BYTES)].to_vec();
        // The bindings have no type for this meta.
        let mut metas = buffer.iter_meta::<gst::Meta>();
        self.has_alpha_stream = metas.any(|it| it.api().name() == "GstVideoCodecAlphaMetaAPI");
        self.record = pad.current_caps().and_then(|caps| codec_data(&caps));
    }
}

/// A pipeline that decodes frames one at a time. Its string errors say why there is no frame.
pub(super) struct Decoding {
    running: Running,
    sink: gst_app::AppSink,
}

impl Decoding {
    pub(super) fn new(
        path: &Path,
        container: Container,
        codec: VideoCodec,
        feed: Option<SampleFeed>,
    ) -> Result<Self, Failure> {
        let description = chain![
            single_frame_decoder(codec),
            app_sink(0, 1).set("wait-on-eos", false)
        ];
        let running = if let Some(feed) = feed {
            let (running, frames) = feed.open(&description)?;
            DecoderCheck::install(&running, frames)?;
            running
        } else {
            let selection = Selection::Video {
                codec: codec.name.to_owned(),
            };
            let running = demux::open(&description, path, container.name, selection, Vec::new())?;
            programme::stabilise(&running, path, Extent::Start)?;
            running
        };
        let sink = running.sink(0)?;
        Ok(Self { running, sink })
    }

    pub(super) fn play(&self) -> Result<(), String> {
        self.running.play().map_err(|failure| failure.detail)
    }

    pub(super) fn next_frame(&self) -> Result<gst::Sample, String> {
        let next = self
            .running
            .next_sample(0, TIMEOUT)
            .and_then(|sample| match sample {
                Some(_) => Ok(sample),
                None => self.running.drain_bus().map(|()| None),
            });

        match next {
            Ok(Some(sample)) => Ok(sample),
            Ok(None) if self.sink.is_eos() => Err("the stream ended without a frame".to_owned()),
            Ok(None) => Err("no frame was decoded in time".to_owned()),
            // A demuxer reads ahead, and can reach damage before the first frame is decoded.
            Err(failure) => self
                .sink
                .try_pull_sample(DRAIN_TIMEOUT)
                .ok_or(failure.detail),
        }
    }
}

pub(super) fn describe(sample: &gst::Sample) -> Option<FirstFrame> {
    let info = gst_video::VideoInfo::from_caps(sample.caps()?).ok()?;
    let format = info.format_info();
    // The caps are not used, because they repeat what the container says.
    let flags = sample.buffer()?.video_flags();
    let is_field = info.interlace_mode() == gst_video::VideoInterlaceMode::Alternate;
    let field_order = (flags.contains(gst_video::VideoBufferFlags::INTERLACED) && !is_field)
        .then(|| FieldOrder::interlaced(flags.contains(gst_video::VideoBufferFlags::TFF)));
    let chroma = if format.is_rgb() || format.has_palette() {
        "rgb"
    } else if format.is_gray() {
        "gray"
    } else {
        match (format.w_sub().get(1), format.h_sub().get(1)) {
            (Some(1), Some(1)) => "4:2:0",
            (Some(1), Some(0)) => "4:2:2",
            (Some(2), _) => "4:1:1",
            (Some(0), Some(1)) => "4:4:0",
            _ => "4:4:4",
        }
    };
    let par = info.par();
    Some(FirstFrame {
        width: info.width(),
        height: info.height(),
        pixel_aspect: (
            u32::try_from(par.numer()).ok()?,
            u32::try_from(par.denom()).ok()?,
        ),
        bit_depth: u8::try_from(*format.depth().first()?).ok()?,
        chroma,
        field_order,
        is_field,
        // Read the colour from the caps, because `info` replaces an incomplete colorimetry with
        // defaults.
        colour: sample.caps().and_then(colour_of_caps).unwrap_or_default(),
        format: info.format(),
        coded_format: None,
        has_zero_alpha: is_all_zero(sample),
        has_alpha_stream: false,
        metadata: ImageMetadata::default(),
        profile: None,
    })
}
