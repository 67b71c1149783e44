//! Gives decoded frames the probe's field order.
//!
//! GStreamer's caps can't be trusted: they repeat the container's order even if the bitstream
//! contradicts it, and lack orders that the demuxer doesn't read. So they are replaced, and so are the
//! flags of each frame.

use gst_video::prelude::*;
use gst_video::{VideoBufferFlags, VideoFrameRef, VideoInfo};

/// The field order of the output.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct Fields {
    pub(super) is_interlaced: bool,
    pub(super) is_top_first: bool,
    /// Whether the decoder flags each frame with its own order.
    pub(super) trusts_flags: bool,
}

impl Fields {
    pub(super) fn label(self, caps: &mut gst::CapsRef) {
        for structure in caps.iter_mut() {
            if self.is_interlaced {
                let first = if self.is_top_first { "top" } else { "bottom" };
                structure.set("interlace-mode", "interleaved");
                structure.set("field-order", format!("{first}-field-first"));
            } else {
                structure.set("interlace-mode", "progressive");
                structure.remove_field("field-order");
            }
        }
    }

    /// Whether `buffer` is an interlaced frame with the other order.
    pub(super) fn is_reversed(self, buffer: &gst::BufferRef) -> bool {
        let flags = buffer.video_flags();
        self.is_interlaced
            && self.trusts_flags
            && flags.contains(VideoBufferFlags::INTERLACED)
            && flags.contains(VideoBufferFlags::TFF) != self.is_top_first
    }

    pub(super) fn flag(self, buffer: &mut gst::Buffer) {
        let all = VideoBufferFlags::INTERLACED | VideoBufferFlags::TFF | VideoBufferFlags::RFF;
        let mut wanted = VideoBufferFlags::empty();
        wanted.set(VideoBufferFlags::INTERLACED, self.is_interlaced);
        wanted.set(
            VideoBufferFlags::TFF,
            self.is_interlaced && self.is_top_first,
        );

        // A shared buffer would be copied to change it.
        if buffer.video_flags() & all != wanted {
            let buffer = buffer.make_mut();
            buffer.unset_video_flags(all);
            buffer.set_video_flags(wanted);
        }
    }

    /// Reverses the field order of a frame, by moving it one line up or down. The line at the edge
    /// repeats the nearest one of its field.
    pub(super) fn shift(self, buffer: &gst::BufferRef, info: &VideoInfo) -> Option<gst::Buffer> {
        let frame = VideoFrameRef::from_buffer_ref_readable(buffer, info).ok()?;

        assemble(buffer, info, |plane, line, lines| {
            let (above, below) = (line.checked_sub(1), Some(line + 1));
            let below = below.filter(|below| *below < lines);
            let source = if self.is_top_first {
                below.or(above)
            } else {
                above.or(below)
            };
            line_of(&frame, plane, source.unwrap_or(line))
        })
    }

    /// Interleaves two fields, which are in display order, to a frame with the format `output`.
    pub(super) fn weave(
        self,
        [first, second]: [&gst::BufferRef; 2],
        field: &VideoInfo,
        output: &VideoInfo,
    ) -> Option<gst::Buffer> {
        let map = |buffer| VideoFrameRef::from_buffer_ref_readable(buffer, field).ok();
        let mut top_and_bottom = [map(first)?, map(second)?];
        if !self.is_top_first {
            top_and_bottom.reverse();
        }

        assemble(first, output, |plane, line, _| {
            line_of(&top_and_bottom[line % 2], plane, line / 2)
        })
    }
}

/// Copies a single field to a frame with the format `output`, which has as many lines.
pub(super) fn as_frame(
    buffer: &gst::BufferRef,
    field: &VideoInfo,
    output: &VideoInfo,
) -> Option<gst::Buffer> {
    let field = VideoFrameRef::from_buffer_ref_readable(buffer, field).ok()?;
    assemble(buffer, output, |plane, line, _| {
        line_of(&field, plane, line)
    })
}

/// Makes a frame with the times of `original`. `source` gets a plane, the number of a line and the
/// number of lines, and returns data that starts with that line.
fn assemble<'a>(
    original: &gst::BufferRef,
    info: &VideoInfo,
    source: impl Fn(u32, usize, usize) -> Option<&'a [u8]>,
) -> Option<gst::Buffer> {
    let mut buffer = super::blank_like(original, info)?;
    let mut frame = VideoFrameRef::from_buffer_ref_writable(buffer.make_mut(), info).ok()?;

    for (plane, stride) in (0..info.n_planes()).zip(info.stride()) {
        let (stride, lines) = (stride.unsigned_abs() as usize, frame.plane_height(plane));
        let targets = frame.plane_data_mut(plane).ok()?.chunks_mut(stride);
        for (line, target) in targets.enumerate() {
            let data = source(plane, line, lines as usize)?;
            let length = data.len().min(target.len());
            target[..length].copy_from_slice(&data[..length]);
        }
    }

    drop(frame);
    Some(buffer)
}

fn line_of<'a>(
    frame: &'a VideoFrameRef<&gst::BufferRef>,
    plane: u32,
    line: usize,
) -> Option<&'a [u8]> {
    let stride = frame.plane_stride().get(plane as usize)?.unsigned_abs() as usize;
    frame.plane_data(plane).ok()?.chunks(stride).nth(line)
}
