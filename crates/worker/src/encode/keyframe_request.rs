//! Requests keyframes from an encoder, and recognises them in its output.

use std::sync::atomic::{AtomicU64, Ordering};

use container::first_gop::FrameType;
use gst::prelude::*;
use protocol::failure::Failure;
use protocol::media::VideoCodec;
use protocol::worker::Encoder;

use crate::base::pipeline::{internal, on_buffer, segment_at};
use crate::source::sample_reader::nal_length_bytes;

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
    on_buffer(&source, move |pad, buffer| {
        let Some(pts) = buffer.pts() else { return };
        let gop = gop(pts.nseconds());
        if last.swap(gop, Ordering::Relaxed) != gop {
            let event = gst_video::DownstreamForceKeyUnitEvent::builder()
                .running_time(running_time(pad, pts))
                .all_headers(true)
                .build();
            pad.push_event(event);
        }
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
            data.is_ok_and(|data| {
                FrameType::of("h264", &data, Some(length_bytes), false) == FrameType::Closed
            })
        }
        VideoCodec::Av1 => !buffer.flags().contains(gst::BufferFlags::DELTA_UNIT),
    })
}

/// The time for the request that `pad` sends to its encoder before the frame at `pts`.
///
/// GStreamer drops a request without a time while the previous keyframe is still in the encoder,
/// and SVT-AV1 holds back more than 40 frames. In GStreamer 1.22, however, x264 ignores requests
/// that have a time.
fn running_time(pad: &gst::Pad, pts: gst::ClockTime) -> Option<gst::ClockTime> {
    let factory = pad.peer()?.parent_element()?.factory()?;
    if !Encoder::SvtAv1.is_element(&factory.name()) {
        return None;
    }

    segment_at(pad)?.to_running_time(pts)
}
