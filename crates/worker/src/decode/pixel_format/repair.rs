//! Corrects the 16-bit RGB frames of pngdec and openjpegdec.

use std::sync::Arc;

use gst::prelude::*;
use gst_video::{VideoFormat, VideoInfo};
use parking_lot::Mutex;

use super::{Model, headers};
use crate::base::pipeline::{filter_buffers, on_buffer};

/// Alpha, red, green and blue, in the machine's byte order.
type Pixel = [[u8; 2]; 4];
/// Corrects the pixels of a coded frame. If it returns `None`, the frame counts as lost.
type Repair = fn(&[u8], &mut [Pixel]) -> Option<()>;

/// Applies `repair` to the `ARGB64` frames of `decoder`, which must output each frame before it
/// takes the next.
pub(super) fn install(decoder: &gst::Element, repair: Repair) {
    let Some((input, output)) = decoder.static_pad("sink").zip(decoder.static_pad("src")) else {
        return;
    };

    let coded: Arc<Mutex<Option<gst::Buffer>>> = Arc::default();
    let newest = Arc::clone(&coded);
    on_buffer(&input, move |_, buffer| {
        *newest.lock() = Some(buffer.clone());
    });

    filter_buffers(&output, move |pad, buffer| {
        let video = pad
            .current_caps()
            .and_then(|caps| VideoInfo::from_caps(&caps).ok());
        let mut repaired = || {
            let frame = coded.lock().take()?.into_mapped_buffer_readable().ok()?;
            let mut bytes = buffer.make_mut().map_writable().ok()?;
            let (samples, _) = bytes.as_mut_slice().as_chunks_mut::<2>();
            repair(frame.as_slice(), samples.as_chunks_mut::<4>().0)
        };
        video.is_none_or(|video| video.format() != VideoFormat::Argb64) || repaired().is_some()
    });
}

/// Decodes the frame again. pngdec gives each pixel a sample of the one before it, and the order of
/// the samples depends on its version.
pub(super) fn png(frame: &[u8], pixels: &mut [Pixel]) -> Option<()> {
    let decoded = image::load_from_memory_with_format(frame, image::ImageFormat::Png).ok()?;
    let decoded = decoded.into_rgba16();

    for (pixel, correct) in pixels.iter_mut().zip(decoded.pixels()) {
        let [red, green, blue, alpha] = correct.0;
        *pixel = [alpha, red, green, blue].map(u16::to_ne_bytes);
    }
    Some(())
}

/// openjpegdec takes XYZ for RGB, and leaves alpha uninitialised if the frame has none.
pub(super) fn jpeg2000(frame: &[u8], pixels: &mut [Pixel]) -> Option<()> {
    let format = headers::jpeg2000(frame)?;
    if format.model == Model::Xyz {
        colour::video::xyz::to_rgb(pixels);
    }

    if !format.has_alpha {
        for [alpha, ..] in pixels {
            *alpha = [u8::MAX; 2];
        }
    }
    Some(())
}
