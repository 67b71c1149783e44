//! Converts decoded 8-bit frames from full range to limited (TV) range.
//!
//! Many cameras and phones record in full range.

use std::sync::LazyLock;

use gst::prelude::*;
use gst_video::prelude::*;
use protocol::failure::Failure;

use crate::pipeline::internal;

/// Luma from 0..=255 to 16..=235, and chroma to 16..=240.
static LUMA: LazyLock<[u8; 256]> = LazyLock::new(|| table(|value| 16 + rounded(value * 219)));
static CHROMA: LazyLock<[u8; 256]> = LazyLock::new(|| table(|value| 16 + rounded(value * 224)));

const fn rounded(value: u32) -> u32 {
    (value + 127) / 255
}

fn table(of: impl Fn(u32) -> u32) -> [u8; 256] {
    std::array::from_fn(|value| {
        let value = u32::try_from(value).unwrap_or(0);
        u8::try_from(of(value)).unwrap_or(u8::MAX)
    })
}

/// Converts all frames that leave `element`.
pub(crate) fn install(element: &gst::Element) -> Result<(), Failure> {
    let pad = element.static_pad("src");
    let pad = pad.ok_or_else(|| internal("the range conversion element has no source pad"))?;
    pad.add_probe(gst::PadProbeType::BUFFER, move |pad, info| {
        let caps = pad.current_caps();
        let of = caps.and_then(|caps| gst_video::VideoInfo::from_caps(&caps).ok());
        if let (Some(gst::PadProbeData::Buffer(buffer)), Some(of)) = (&mut info.data, of) {
            let buffer = buffer.make_mut();
            if let Ok(mut frame) = gst_video::VideoFrameRef::from_buffer_ref_writable(buffer, &of) {
                convert(&mut frame);
            }
        }
        gst::PadProbeReturn::Ok
    });
    Ok(())
}

/// Converts one frame. Packed formats, which mix luma and chroma in one plane, are not handled,
/// because decoders of full-range video do not output them.
fn convert(frame: &mut gst_video::VideoFrameRef<&mut gst::BufferRef>) {
    let info = frame.format_info();
    if !info.is_yuv() && !info.is_gray() {
        return;
    }
    for plane in 0..frame.n_planes() {
        let table = if plane == 0 { &LUMA } else { &CHROMA };
        if let Ok(bytes) = frame.plane_data_mut(plane) {
            for byte in bytes {
                *byte = table[usize::from(*byte)];
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn black_white_and_grey_keep_their_meaning() {
        assert_eq!([0, 128, 255].map(|value| LUMA[value]), [16, 126, 235]);
        assert_eq!([0, 128, 255].map(|value| CHROMA[value]), [16, 128, 240]);
    }
}
