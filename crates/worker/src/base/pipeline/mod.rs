//! Describes, builds and runs GStreamer pipelines.

mod build;
mod description;
mod failure;
mod running;
mod value;

use gst::prelude::*;
use protocol::failure::Failure;

pub(crate) use self::description::chain;
pub use self::description::{
    Element, Pipeline, app_sink, app_source, branch, element, link_to, marker, own_element, queue,
    retag, unlinked,
};
pub(crate) use self::failure::{FailureSlot, internal, undecodable, unreadable};
pub(crate) use self::running::{Running, WARNINGS, wake};
pub use self::value::{Caps, Value, caps, raw_video};

/// The pad of `element` that always exists under this name.
pub(crate) fn pad_of(element: &gst::Element, name: &str) -> Result<gst::Pad, Failure> {
    let pad = element.static_pad(name);
    pad.ok_or_else(|| internal(&format!("{} has no pad {name}", element.name())))
}

/// The name of the factory of `element`. It is empty for our own elements.
pub(crate) fn factory_name(element: &gst::Element) -> String {
    let name = element.factory().map(|factory| factory.name().to_string());
    name.unwrap_or_default()
}

/// The caps of a demuxer's new `pad`.
pub(crate) fn caps_of(pad: &gst::Pad) -> gst::Caps {
    pad.current_caps().unwrap_or_else(|| pad.query_caps(None))
}

/// Calls `change` with each buffer that passes `pad`.
pub(crate) fn on_buffer(
    pad: &gst::Pad,
    change: impl Fn(&gst::Pad, &mut gst::Buffer) + Send + Sync + 'static,
) {
    filter_buffers(pad, move |pad, buffer| {
        change(pad, buffer);
        true
    });
}

/// Discards the buffers at `pad` for which `keep` returns false.
pub(crate) fn filter_buffers(
    pad: &gst::Pad,
    keep: impl Fn(&gst::Pad, &mut gst::Buffer) -> bool + Send + Sync + 'static,
) {
    pad.add_probe(gst::PadProbeType::BUFFER, move |pad, info| {
        if info.buffer_mut().is_none_or(|buffer| keep(pad, buffer)) {
            return gst::PadProbeReturn::Ok;
        }
        // With `Drop`, GStreamer 1.22 releases a buffer that the bindings have released already.
        gst::PadProbeReturn::Handled
    });
}

/// The format of the raw audio at `pad`.
pub(crate) fn audio_info(pad: &gst::Pad) -> Option<gst_audio::AudioInfo> {
    gst_audio::AudioInfo::from_caps(pad.current_caps()?.as_ref()).ok()
}

/// The codec's configuration record in `caps`.
pub(crate) fn codec_data(caps: &gst::CapsRef) -> Option<Vec<u8>> {
    let record = caps.structure(0)?.get::<gst::Buffer>("codec_data").ok()?;
    Some(record.into_mapped_buffer_readable().ok()?.to_vec())
}

/// The latest segment that has passed `pad`.
pub(crate) fn segment_at(pad: &gst::Pad) -> Option<gst::FormattedSegment<gst::ClockTime>> {
    let event = pad.sticky_event::<gst::event::Segment>(0)?;
    event.segment().downcast_ref::<gst::ClockTime>().cloned()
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

/// The data of a sample from a sink.
pub(crate) fn sample_bytes(
    sample: &gst::Sample,
) -> Result<gst::BufferMap<'_, gst::buffer::Readable>, Failure> {
    let bytes = sample
        .buffer()
        .and_then(|buffer| buffer.map_readable().ok());
    bytes.ok_or_else(|| internal("a sample cannot be read"))
}

/// Stream time of a sample from a sink; see [`stream_time`].
pub(crate) fn sample_time(sample: &gst::Sample) -> Option<i64> {
    let segment = sample.segment()?.downcast_ref::<gst::ClockTime>()?;
    stream_time(segment, sample.buffer()?.pts())
}
