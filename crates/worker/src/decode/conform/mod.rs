//! Makes decoded frames match the probe: opaque, and all of one size, shape and field order.
//!
//! The element follows the decoder in every pipeline that renders video. It composites straight
//! alpha over black, or makes premultiplied alpha straight for an output with alpha. It scales single
//! fields to frames, interleaves fields that are stored as two images, and corrects frames whose shape
//! or field order has changed in mid-stream. Other frames pass through without a copy.

pub(crate) mod alpha;
mod element;
mod fields;
mod fit;
pub(crate) mod split;

use gst::prelude::*;
use gst_video::{VideoCaptionMeta, VideoInfo};
use protocol::failure::Failure;
use protocol::media::probe::{Alpha, VideoTrack};

use crate::base::subclass;
use crate::decode::colour;
use crate::jobs::ladder::pipeline::is_progressive;
use crate::source::codec::states_field_order;

pub(crate) const NAME: &str = "reelmeshconform";

/// Registers the element with GStreamer.
pub(crate) fn register() -> Result<(), Failure> {
    subclass::register(NAME, element::Conform::static_type())
}

/// The element with its properties for `video`. It outputs straight alpha if it `keeps_alpha`.
pub(crate) fn element(video: &VideoTrack, keeps_alpha: bool) -> String {
    let (size, (par_n, par_d)) = (video.coded, video.pixel_aspect);
    let mut text = format!(
        "{NAME} width={} height={} par-n={par_n} par-d={par_d}",
        size.width, size.height
    );
    let is_interlaced = !is_progressive(video);
    let flags = [
        (" stream-par=true", video.geometry.has_stream_aspect),
        (" interlaced=true", is_interlaced),
        (" top-first=true", video.field_order == "tff"),
        (
            " frame-flags=true",
            is_interlaced && states_field_order(&video.codec),
        ),
        (" weave=true", can_have_field_images(video)),
    ];
    text.extend(flags.iter().filter(|(_, is_set)| *is_set).map(|it| it.0));

    match (video.alpha, keeps_alpha) {
        // The decoder of a sequence handles alpha itself, together with the view transform.
        _ if video.codec == crate::source::sequence::CODEC => return text,
        (Alpha::Straight, false) => text.push_str(" composite=true"),
        (Alpha::Premultiplied, true) => text.push_str(" unpremultiply=true"),
        // Premultiplied colours are already those of the composite over black.
        _ => return text,
    }
    if colour::complete(video).full_range {
        text.push_str(" full-range=true");
    }
    text
}

/// Whether the decoder can output two images for each frame of `video`, one for each field.
pub(crate) fn can_have_field_images(video: &VideoTrack) -> bool {
    !is_progressive(video) && matches!(video.codec.as_str(), "jpeg2000" | "mjpeg")
}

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
