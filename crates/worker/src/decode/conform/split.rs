//! Passes the two field images of a Motion JPEG frame to the decoder one by one.
//!
//! This replaces jpegparse for interlaced video. In GStreamer 1.26, that joins two whole frames if the
//! container calls them interlaced. libav can interleave two images itself, but takes the first one
//! for the top field whatever the caps say.

use container::image_metadata::FieldImages;
use gst::prelude::*;

use crate::base::pipeline::{Element, caps, on_buffer, pad_of, retag};

/// The element that splits the packets.
pub(crate) fn element() -> Element {
    // libav expects two images in a packet if they are much lower than the caps say.
    let low = caps("image/jpeg").with("parsed", true).with("height", 16);

    retag(low).on_build(|element| {
        on_buffer(&pad_of(element, "src")?, |pad, buffer| {
            if let Some([first, second]) = halves(buffer) {
                // If this fails, so does the push of the second image, whose result goes upstream.
                let _flow = pad.push(first);
                *buffer = second;
            }
        });
        Ok(())
    })
}

fn halves(packet: &gst::Buffer) -> Option<[gst::Buffer; 2]> {
    let images = FieldImages::of("mjpeg", &packet.map_readable().ok()?)?;
    let first = packet.copy_region(gst::BUFFER_COPY_ALL, ..images.second);
    let second = packet.copy_region(gst::BufferCopyFlags::MEMORY, images.second..);

    let mut halves = [first.ok()?, second.ok()?];
    for half in &mut halves {
        half.make_mut().set_pts(packet.pts());
        half.make_mut().set_duration(packet.duration());
    }
    Some(halves)
}
