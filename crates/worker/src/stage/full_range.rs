//! Converts decoded frames from full range to limited (TV) range.
//!
//! Many cameras and phones record in full range.

use gst::prelude::*;
use gst_video::prelude::*;
use protocol::failure::Failure;

use crate::base::pipeline::internal;

/// Converts a plane, given its bits per sample and whether it has the luma.
type ConvertPlane = fn(&mut [u8], u32, bool);

/// Converts all frames that leave `element`.
pub(crate) fn install(element: &gst::Element, convert_plane: ConvertPlane) -> Result<(), Failure> {
    let pad = element.static_pad("src");
    let pad = pad.ok_or_else(|| internal("the range conversion element has no source pad"))?;
    pad.add_probe(gst::PadProbeType::BUFFER, move |pad, info| {
        let caps = pad.current_caps();
        let of = caps.and_then(|caps| gst_video::VideoInfo::from_caps(&caps).ok());
        if let (Some(gst::PadProbeData::Buffer(buffer)), Some(of)) = (&mut info.data, of) {
            let buffer = buffer.make_mut();
            if let Ok(mut frame) = gst_video::VideoFrameRef::from_buffer_ref_writable(buffer, &of) {
                convert(&mut frame, convert_plane);
            }
        }
        gst::PadProbeReturn::Ok
    });
    Ok(())
}

/// Converts one frame, which must not mix luma and chroma in one plane.
fn convert(frame: &mut gst_video::VideoFrameRef<&mut gst::BufferRef>, convert_plane: ConvertPlane) {
    let info = frame.format_info();
    if !info.is_yuv() && !info.is_gray() {
        return;
    }
    // P010 has its samples in the high bits of each word.
    let bits = info.depth()[0] + info.shift()[0];

    let is_big_endian = bits > 8 && !info.is_le();
    let swap = |bytes: &mut [u8]| {
        if is_big_endian {
            bytes.chunks_exact_mut(2).for_each(<[u8]>::reverse);
        }
    };
    // A fourth plane has alpha, whose range is always full.
    for plane in 0..frame.n_planes().min(3) {
        if let Ok(bytes) = frame.plane_data_mut(plane) {
            swap(bytes);
            convert_plane(bytes, bits, plane == 0);
            swap(bytes);
        }
    }
}
