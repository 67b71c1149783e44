//! Works around flacparse's failure at damage, and flacdec's refusal of 32-bit samples.

use gst::prelude::*;

use crate::base::pipeline::on_buffer;

/// The bit depth in the fourth byte of a frame header. With all bits set, the depth is 32. With
/// none, it is that of the stream header (RFC 9639, 9.1.4).
const DEPTH_MASK: u8 = 0x0e;

/// Fills packets that have a damaged header with zeros, so that flacparse skips them.
///
/// In GStreamer 1.28, the parser stops the stream at a sync code that starts no valid header.
/// Dropping the packets would hide the gap, and flacdec would put its silence over later audio.
pub(super) fn blank_damaged_packets(sink: &gst::Pad) {
    on_buffer(sink, |pad, buffer| {
        // Without a demuxer, buffers start anywhere in a frame.
        let caps = pad.current_caps();
        let format = caps.as_ref().and_then(|caps| caps.structure(0));
        if format.is_some_and(|format| format.has_field("streamheader"))
            && buffer.map_readable().is_ok_and(|bytes| !is_intact(&bytes))
            && let Ok(mut bytes) = buffer.make_mut().map_writable()
        {
            bytes.as_mut_slice().fill(0);
        }
    });
}

/// Removes a depth of 32 bits from the first frame's header. In GStreamer 1.22 and 1.26, flacdec
/// can decode such frames, but drops them until it has seen another header.
pub(super) fn allow_32_bits(sink: &gst::Pad) {
    sink.add_probe(gst::PadProbeType::BUFFER, |_, info| {
        if let Some(buffer) = info.buffer_mut()
            && let Ok(mut bytes) = buffer.make_mut().map_writable()
            && let Some((frame, checksum)) = bytes.as_mut_slice().split_last_chunk_mut::<2>()
            && let Some(size) = header_size(frame)
        {
            if frame[3] & DEPTH_MASK == DEPTH_MASK {
                // A damaged frame must keep a wrong checksum.
                let damage = u16::from_be_bytes(*checksum) ^ crc16(frame);
                frame[3] &= !DEPTH_MASK;
                frame[size - 1] = crc8(&frame[..size - 1]);
                *checksum = (crc16(frame) ^ damage).to_be_bytes();
            }
            return gst::PadProbeReturn::Remove;
        }
        gst::PadProbeReturn::Ok
    });
}

/// Whether `packet` is metadata, or starts with a valid frame header (RFC 9639, 8.1 and 10.1).
fn is_intact(packet: &[u8]) -> bool {
    match *packet {
        [0xff, ..] => header_size(packet).is_some(),
        [b'f', b'L', b'a', b'C', ..] | [0x7f, b'F', b'L', b'A', b'C', ..] => true,
        [_, high, middle, low, ..] => {
            u32::from_be_bytes([0, high, middle, low]) as usize == packet.len() - 4
        }
        _ => false,
    }
}

/// The size in bytes of the header of `frame`; `None` if it is invalid (RFC 9639, 9.1).
fn header_size(frame: &[u8]) -> Option<usize> {
    let [0xff, 0xf8 | 0xf9, codes, _, number, ..] = *frame else {
        return None;
    };

    let number_bytes = number.leading_ones().max(1) as usize;
    let block_size_bytes = match codes >> 4 {
        6 => 1,
        7 => 2,
        _ => 0,
    };
    let sample_rate_bytes = match codes & 0xf {
        12 => 1,
        13 | 14 => 2,
        _ => 0,
    };

    let size = 5 + number_bytes + block_size_bytes + sample_rate_bytes;
    (crc8(frame.get(..size)?) == 0).then_some(size)
}

/// CRC-8/SMBUS. It is 0 for a header that ends with its correct checksum.
fn crc8(bytes: &[u8]) -> u8 {
    bytes.iter().fold(0, |crc: u8, byte| {
        (0..8).fold(crc ^ byte, |crc, _| (crc << 1) ^ ((crc >> 7) * 7))
    })
}

/// CRC-16/UMTS, the checksum of a whole frame.
fn crc16(bytes: &[u8]) -> u16 {
    bytes.iter().fold(0, |crc: u16, byte| {
        let crc = crc ^ (u16::from(*byte) << 8);
        (0..8).fold(crc, |crc, _| (crc << 1) ^ ((crc >> 15) * 0x8005))
    })
}
