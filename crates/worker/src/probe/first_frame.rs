//! Decodes the first frame of a file whose headers have passed all checks.
//!
//! This verifies that the file can be decoded, and reveals its actual frame format.

use std::path::Path;
use std::time::{Duration, Instant};

use gst_video::prelude::VideoBufferExt as _;
use protocol::failure::Failure;
use protocol::media::probe::Colour;

use super::codec::Container;
use super::video_format::colour_of_caps;
use crate::codec::VideoCodec;
use crate::elements::{entry, single_frame_decoder, source};
use crate::input::sample_reader::SampleFeed;
use crate::pipeline::{Pipeline, Running, Selection, internal};

/// Format of the first frame, as reported by the decoder.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct FirstFrame {
    pub(super) width: u32,
    pub(super) height: u32,
    pub(super) pixel_aspect: (u32, u32),
    pub(super) bit_depth: u8,
    /// Chroma subsampling, in the format of `VideoTrack::chroma`.
    pub(super) chroma: &'static str,
    /// Field order, in the format of `VideoTrack::field_order`.
    pub(super) field_order: &'static str,
    /// The colour description in the stream, as reported by the decoder.
    pub(super) colour: Colour,
}

/// Time limit for the first frame.
const TIMEOUT: Duration = Duration::from_secs(20);

/// Decodes the first frame, which comes from `feed` if there is one, or else from a demuxer. The
/// inner error says why there is none.
pub(super) fn first_frame(
    path: &Path,
    container: Container,
    codec: VideoCodec,
    feed: Option<SampleFeed>,
) -> Result<Result<FirstFrame, String>, Failure> {
    let text = format!(
        "{} ! {} ! appsink name={} sync=false async=false max-buffers=1 wait-on-eos=false",
        entry(),
        single_frame_decoder(codec.name)?,
        Pipeline::sink(0),
    );
    let running = if let Some(feed) = feed {
        Running::with_feed(&Pipeline { text }, feed)?
    } else {
        let text = format!("{} {text}", source(container.name)?);
        let path = path
            .to_str()
            .ok_or_else(|| internal("the path is not valid UTF-8"))?;
        let codec = codec.name.to_owned();
        let selection = Selection::Video { codec };
        Running::with_demuxer(&Pipeline { text }, path, selection, Vec::new())?
    };
    let sink = running.sink(0)?;
    if let Err(failure) = running.play() {
        return Ok(Err(failure.detail));
    }
    let deadline = Instant::now() + TIMEOUT;
    loop {
        if let Some(sample) = sink.try_pull_sample(gst::ClockTime::from_mseconds(10)) {
            return Ok(describe(&sample).ok_or_else(|| "the first frame has no format".to_owned()));
        }
        if let Err(failure) = running.poll_bus() {
            return Ok(Err(failure.detail));
        }
        if sink.is_eos() {
            return Ok(Err("the stream ended without a frame".to_owned()));
        }
        if Instant::now() > deadline {
            return Ok(Err("no frame was decoded in time".to_owned()));
        }
    }
}

pub(super) fn describe(sample: &gst::Sample) -> Option<FirstFrame> {
    let info = gst_video::VideoInfo::from_caps(sample.caps()?).ok()?;
    let format = info.format_info();
    // Use `video_flags`, because the interlacing flags belong to GStreamer's video library and are
    // not among the core buffer flags.
    let flags = sample.buffer()?.video_flags();
    let first_field_is_top = flags.contains(gst_video::VideoBufferFlags::TFF);
    let is_interlaced = flags.contains(gst_video::VideoBufferFlags::INTERLACED);
    let field_order = match (info.interlace_mode(), info.field_order()) {
        (gst_video::VideoInterlaceMode::Progressive, _) => "progressive",
        // In a stream that mixes progressive and interlaced frames, the first frame decides.
        (gst_video::VideoInterlaceMode::Mixed, _) if !is_interlaced => "progressive",
        (_, gst_video::VideoFieldOrder::TopFieldFirst) => "tff",
        (_, gst_video::VideoFieldOrder::BottomFieldFirst) => "bff",
        _ if first_field_is_top => "tff",
        _ => "bff",
    };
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
        // Read the colour from the caps, because `info` replaces an incomplete colorimetry with
        // defaults.
        colour: sample.caps().and_then(colour_of_caps).unwrap_or_default(),
    })
}
