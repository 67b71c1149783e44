//! Pads the lines of frames for `jpegenc`.
//!
//! It encodes whole blocks, so it reads past the end of each line unless the width is a multiple of
//! 16. Whatever is in memory there would bleed into the right edge of the image.

use gst_video::prelude::*;
use gst_video::{VideoFormat, VideoFrameFlags, VideoFrameRef, VideoInfo, VideoMeta};

/// Width of a JPEG block in samples.
const BLOCK: usize = 8;

/// Copies an I420 frame, repeating the last sample of each line up to a whole block.
pub(super) fn padded(sample: &gst::Sample) -> Option<gst::Buffer> {
    let info = VideoInfo::from_caps(sample.caps()?).ok()?;
    let frame = VideoFrameRef::from_buffer_ref_readable(sample.buffer()?, &info).ok()?;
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
