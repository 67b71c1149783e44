//! Aligns the rows of raw frames for libav's `DNxHR` encoder.
//!
//! libav requires aligned rows, but GStreamer passes it any frame, and pads rows only to four bytes.
//! The 10-bit encoder of libav 7.1 then crashes at widths such as 1080 and 1998.

use gst_video::prelude::*;
use gst_video::{VideoAlignment, VideoFrameFlags, VideoFrameRef, VideoInfo, VideoMeta};

const ALIGNMENT_BYTES: u32 = 16;

/// Returns `buffer`, or a copy if its rows aren't aligned. `None` if it doesn't match `info`.
pub(super) fn aligned(buffer: &gst::Buffer, info: &VideoInfo) -> Option<gst::Buffer> {
    let frame = VideoFrameRef::from_buffer_ref_readable(buffer.as_ref(), info).ok()?;
    if is_aligned(&frame) {
        return Some(buffer.clone());
    }

    let mut copy = allocate(info)?;
    let target = copy.get_mut()?;
    let timing = gst::BufferCopyFlags::FLAGS | gst::BufferCopyFlags::TIMESTAMPS;
    buffer.copy_into(target, timing, ..).ok()?;
    frame
        .copy(&mut VideoFrameRef::from_buffer_ref_writable(target, info).ok()?)
        .ok()?;
    Some(copy)
}

fn is_aligned(frame: &VideoFrameRef<&gst::BufferRef>) -> bool {
    (0..).zip(frame.plane_stride()).all(|(plane, stride)| {
        let start = frame.plane_data(plane).map(|data| data.as_ptr().addr());
        stride.unsigned_abs().is_multiple_of(ALIGNMENT_BYTES)
            && start.is_ok_and(|start| start.is_multiple_of(ALIGNMENT_BYTES as usize))
    })
}

fn allocate(info: &VideoInfo) -> Option<gst::Buffer> {
    const MASK: u32 = ALIGNMENT_BYTES - 1;

    let mut layout = info.clone();
    let mut alignment = VideoAlignment::new(0, 0, 0, 0, &[MASK; 4]);
    layout.align(&mut alignment).ok()?;

    let params = gst::AllocationParams::new(gst::MemoryFlags::empty(), MASK as usize, 0, 0);
    let memory = gst::Allocator::find(None)?.alloc(layout.size(), Some(&params));
    let mut buffer = gst::Buffer::new();
    buffer.get_mut()?.append_memory(memory.ok()?);

    VideoMeta::add_full(
        buffer.get_mut()?,
        VideoFrameFlags::empty(),
        layout.format(),
        layout.width(),
        layout.height(),
        layout.offset(),
        layout.stride(),
    )
    .ok()?;
    Some(buffer)
}

#[cfg(test)]
mod tests {
    use gst_video::VideoFormat;

    use super::*;

    #[test]
    fn rows_are_aligned_and_keep_their_samples() {
        gst::init().unwrap();
        for width in [257, 1080, 1920, 1998] {
            let info = VideoInfo::builder(VideoFormat::I42210le, width, 3);
            let info = info.build().unwrap();
            let bytes: Vec<u8> = (0..251).cycle().take(info.size()).collect();
            let mut buffer = gst::Buffer::from_slice(bytes);
            buffer.make_mut().set_pts(gst::ClockTime::SECOND);

            let result = aligned(&buffer, &info).unwrap();

            assert_eq!(result.pts(), buffer.pts());
            let [before, after] = [&buffer, &result]
                .map(|it| VideoFrameRef::from_buffer_ref_readable(it.as_ref(), &info).unwrap());
            assert!(is_aligned(&after), "{width}");
            for plane in 0..3 {
                assert_eq!(rows(&before, plane), rows(&after, plane), "{width}");
            }
        }
    }

    fn rows(frame: &VideoFrameRef<&gst::BufferRef>, plane: u32) -> Vec<Vec<u8>> {
        let stride = usize::try_from(frame.comp_stride(plane)).unwrap();
        let row_bytes = 2 * frame.comp_width(plane) as usize;
        let rows = frame.plane_data(plane).unwrap().chunks(stride);
        rows.map(|row| row[..row_bytes].to_vec()).collect()
    }
}
