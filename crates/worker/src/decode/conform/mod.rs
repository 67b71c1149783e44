//! Makes decoded frames match the probe: whole frames, all with one field order.
//!
//! The element follows the decoder in every pipeline that renders video. It labels single fields as
//! frames, interleaves fields that are stored as two images, and corrects frames whose field order has
//! changed in mid-stream. Other frames pass through without a copy.

pub(crate) mod alpha;
mod element;
mod fields;
mod shape;
pub(crate) mod split;

use gst_video::{VideoCaptionMeta, VideoInfo};

pub(crate) use self::element::element;
pub(crate) use self::shape::Shape;

/// A new frame of the format `info`, with the flags, times and captions of `original`.
fn blank_like(original: &gst::BufferRef, info: &VideoInfo) -> Option<gst::Buffer> {
    let mut buffer = gst::Buffer::with_size(info.size()).ok()?;
    let target = buffer.make_mut();

    let fields = gst::BufferCopyFlags::FLAGS | gst::BufferCopyFlags::TIMESTAMPS;
    original.copy_into(target, fields, ..).ok()?;
    for caption in original.iter_meta::<VideoCaptionMeta>() {
        VideoCaptionMeta::add(target, caption.caption_type(), caption.data());
    }
    Some(buffer)
}
