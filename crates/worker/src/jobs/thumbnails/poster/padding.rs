//! Pads the lines of frames for `jpegenc`.
//!
//! It encodes whole blocks, so it reads past the end of each line unless the width is a multiple of
//! 16. Whatever is in memory there would bleed into the right edge of the image.

use gst::prelude::*;
use gst_video::prelude::*;
use gst_video::{VideoFormat, VideoFrameFlags, VideoFrameRef, VideoInfo, VideoMeta};
use protocol::failure::Failure;

use crate::base::pipeline::{Pipeline, Running, internal};

/// Width of a JPEG block in samples.
const BLOCK: usize = 8;

/// Pads the I420 frames that enter the first encoder of `running`.
pub(super) fn install(running: &Running) -> Result<(), Failure> {
    let pad = running.element(&Pipeline::encoder(0))?.static_pad("sink");
    let pad = pad.ok_or_else(|| internal("the image encoder has no sink pad"))?;
    let failure_slot = running.failure_slot();
    pad.add_probe(gst::PadProbeType::BUFFER, move |pad, probe| {
        if let Some(gst::PadProbeData::Buffer(buffer)) = &mut probe.data {
            let caps = pad.current_caps();
            let info = caps.and_then(|caps| VideoInfo::from_caps(&caps).ok());
            let Some(padded) = info.and_then(|info| padded(buffer, &info)) else {
                let _ = failure_slot.set(internal("an image cannot be padded"));
                return gst::PadProbeReturn::Handled;
            };
            *buffer = padded;
        }
        gst::PadProbeReturn::Ok
    });
    Ok(())
}

/// Copies a frame, repeating the last sample of each line up to a whole block.
fn padded(buffer: &gst::BufferRef, info: &VideoInfo) -> Option<gst::Buffer> {
    let frame = VideoFrameRef::from_buffer_ref_readable(buffer, info).ok()?;
    let (mut data, mut offsets, mut strides) = (Vec::new(), Vec::new(), Vec::new());
    for (plane, stride) in (0..).zip(frame.plane_stride()) {
        let width = frame.comp_width(plane) as usize;
        let padded_width = width.next_multiple_of(BLOCK);
        offsets.push(data.len());
        strides.push(i32::try_from(padded_width).ok()?);
        let stride = usize::try_from(*stride).ok()?;
        let lines = frame.plane_data(plane).ok()?.chunks(stride);
        for line in lines.take(frame.comp_height(plane) as usize) {
            let line = line.get(..width)?;
            data.extend_from_slice(line);
            data.extend(std::iter::repeat_n(line.last()?, padded_width - width));
        }
    }
    let mut padded = gst::Buffer::from_mut_slice(data);
    padded.make_mut().set_pts(buffer.pts());
    VideoMeta::add_full(
        padded.make_mut(),
        VideoFrameFlags::empty(),
        VideoFormat::I420,
        info.width(),
        info.height(),
        &offsets,
        &strides,
    )
    .ok()?;
    Some(padded)
}
