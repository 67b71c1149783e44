//! Recognises an alpha channel that a file declares but doesn't use.

use gst_video::prelude::*;
use gst_video::{VideoFormat, VideoFormatFlags, VideoFormatInfo, VideoFrameRef, VideoInfo};

/// Index of alpha among the components of a format.
const ALPHA: usize = 3;

/// Whether the frame in `sample` has an alpha channel that is zero everywhere.
pub(crate) fn is_all_zero(sample: &gst::Sample) -> bool {
    has_visible_pixels(sample) == Some(false)
}

/// `None` if the frame has no alpha, or doesn't store it in whole bytes.
fn has_visible_pixels(sample: &gst::Sample) -> Option<bool> {
    let info = VideoInfo::from_caps(sample.caps()?).ok()?;
    // avidemux labels uncompressed frames as padded even if they have alpha.
    let format = VideoFormatInfo::from_format(match info.format() {
        VideoFormat::Bgrx => VideoFormat::Bgra,
        other => other,
    });
    let (plane, depth) = (*format.plane().get(ALPHA)?, *format.depth().get(ALPHA)?);
    let is_packed = format.flags().contains(VideoFormatFlags::COMPLEX) || format.has_palette();
    if is_packed || depth < 8 || format.shift()[ALPHA] != 0 {
        return None;
    }

    let frame = VideoFrameRef::from_buffer_ref_readable(sample.buffer()?, &info).ok()?;
    let [stride, step] = [
        frame.plane_stride()[plane as usize],
        format.pixel_stride()[ALPHA],
    ]
    .map(|bytes| bytes.unsigned_abs() as usize);
    let offset = format.poffset()[ALPHA] as usize;
    let alpha = offset..offset + depth.div_ceil(8) as usize;

    let rows = frame.plane_data(plane).ok()?.chunks(stride);
    let mut pixels = rows.flat_map(|row| row.chunks_exact(step).take(info.width() as usize));
    Some(pixels.any(|pixel| pixel[alpha.clone()].iter().any(|byte| *byte != 0)))
}
