//! Makes decoded frames match the probe: opaque, and all of one size and shape.
//!
//! The element follows the decoder in every pipeline that renders video. It composites straight
//! alpha over black, scales single fields to frames, and pads frames whose shape has changed in
//! mid-stream. Other frames pass through without a copy.

pub(crate) mod alpha;
mod element;
mod fit;

use std::sync::OnceLock;

use gst::prelude::*;
use protocol::failure::Failure;
use protocol::media::probe::{Alpha, VideoTrack};

use super::colour;
use crate::pipeline::internal;

const NAME: &str = "reelmeshconform";

/// Registers the element with GStreamer.
pub(crate) fn register() -> Result<(), Failure> {
    static DONE: OnceLock<bool> = OnceLock::new();
    let done = DONE.get_or_init(|| {
        let kind = element::Conform::static_type();
        gst::Element::register(None, NAME, gst::Rank::NONE, kind).is_ok()
    });
    if *done {
        Ok(())
    } else {
        Err(internal("the conforming element cannot be registered"))
    }
}

/// The element with its properties for `video`.
pub(crate) fn element(video: &VideoTrack) -> String {
    let (size, (par_n, par_d)) = (video.coded, video.pixel_aspect);
    let mut text = format!(
        "{NAME} width={} height={} par-n={par_n} par-d={par_d}",
        size.width, size.height
    );
    if video.geometry.has_stream_aspect {
        text.push_str(" stream-par=true");
    }
    // Premultiplied colours are already those of the composite over black.
    if video.alpha == Alpha::Straight {
        text.push_str(" composite=true");
        if colour::complete(video).full_range {
            text.push_str(" full-range=true");
        }
    }
    text
}
