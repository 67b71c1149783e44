//! Widens 8-bit YUV to the 10 bits that tone mapping needs, without changing its levels.
//!
//! `videoconvert` repeats the high bits in the new low bits, so neutral chroma becomes 514 instead
//! of 512, and grey gets a magenta tint. The low bits are cleared again.

use gst::prelude::*;
use protocol::media::probe::VideoTrack;

use crate::decode::colour;
use crate::jobs::ladder::pipeline::needs_tone_mapping;
use crate::stage::rgb_to_yuv;

const NAME: &str = "widen";

/// The elements that convert the frames of `video` to [`crate::jobs::ladder::pipeline::raw_caps`].
pub(crate) fn converter(video: &VideoTrack) -> String {
    let is_8_bit_yuv = video.bit_depth == 8 && video.chroma.starts_with("4:");
    if is_8_bit_yuv && needs_tone_mapping(video) && colour::has_exact_conversions(video) {
        format!("videoconvert name={NAME} dither=none")
    } else {
        rgb_to_yuv::converter(video)
    }
}

/// Corrects the output of the [`converter`] in `pipeline`, if it widens frames.
pub(crate) fn install(pipeline: &gst::Pipeline) {
    let element = pipeline.by_name(NAME);
    let Some(pad) = element.and_then(|element| element.static_pad("src")) else {
        return;
    };
    pad.add_probe(gst::PadProbeType::BUFFER, |_, info| {
        if let Some(buffer) = info.buffer_mut()
            && let Ok(mut bytes) = buffer.make_mut().map_writable()
        {
            for sample in bytes.as_mut_slice().as_chunks_mut::<2>().0 {
                *sample = (u16::from_le_bytes(*sample) & !0b11).to_le_bytes();
            }
        }
        gst::PadProbeReturn::Ok
    });
}
