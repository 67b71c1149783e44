//! Passes the two field images of a Motion JPEG frame to the decoder one by one.
//!
//! This replaces jpegparse for interlaced video. In GStreamer 1.26, that joins two whole frames if the
//! container calls them interlaced. libav can interleave two images itself, but takes the first one
//! for the top field whatever the caps say.

use container::image_metadata::FieldImages;
use gst::prelude::*;

use crate::source::codec::VideoCodec;

const NAME: &str = "fieldimages";

/// Changes the elements of Motion JPEG to those for interlaced video.
pub(crate) fn with_field_images(mut codec: VideoCodec) -> VideoCodec {
    // libav expects two images in a packet if they are much lower than the caps say.
    let splitter = "capssetter name=fieldimages caps=image/jpeg,parsed=true,height=16";
    if codec.name == "mjpeg" {
        codec.parser = splitter;
    }
    codec
}

/// Splits the packets of `pipeline`, if it has the elements of [`with_field_images`].
pub(crate) fn install(pipeline: &gst::Pipeline) {
    let Some(pad) = pipeline.by_name(NAME).and_then(|it| it.static_pad("src")) else {
        return;
    };

    pad.add_probe(gst::PadProbeType::BUFFER, |pad, info| {
        if let Some(buffer) = info.buffer_mut()
            && let Some([first, second]) = halves(buffer)
        {
            // If this fails, so does the push of the second image, whose result goes upstream.
            let _flow = pad.push(first);
            *buffer = second;
        }
        gst::PadProbeReturn::Ok
    });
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
