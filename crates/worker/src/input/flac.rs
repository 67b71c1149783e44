//! Fills FLAC packets that have a damaged header with zeros, so that flacparse skips them.
//!
//! In GStreamer 1.28, the parser stops the stream at a sync code that starts no valid header.
//! Dropping the packets would hide the gap, and flacdec would put its silence over later audio.

use gst::prelude::*;

/// Applies this workaround to every flacparse that `pipeline` has or gets.
pub(crate) fn blank_damaged_packets(pipeline: &gst::Pipeline) {
    pipeline.connect_deep_element_added(|_, _, element| guard(element));
    for element in pipeline.iterate_elements().into_iter().flatten() {
        guard(&element);
    }
}

fn guard(element: &gst::Element) {
    let is_parser = element
        .factory()
        .is_some_and(|factory| factory.name() == "flacparse");
    let Some(sink) = element.static_pad("sink").filter(|_| is_parser) else {
        return;
    };

    sink.add_probe(gst::PadProbeType::BUFFER, |pad, info| {
        // Without a demuxer, buffers start anywhere in a frame.
        let caps = pad.current_caps();
        let format = caps.as_ref().and_then(|caps| caps.structure(0));
        if !format.is_some_and(|format| format.has_field("streamheader")) {
            return gst::PadProbeReturn::Ok;
        }

        if let Some(buffer) = info.buffer_mut()
            && buffer.map_readable().is_ok_and(|bytes| !is_intact(&bytes))
            && let Ok(mut bytes) = buffer.make_mut().map_writable()
        {
            bytes.as_mut_slice().fill(0);
        }
        gst::PadProbeReturn::Ok
    });
}

/// Whether `packet` is metadata, or starts with a valid frame header (RFC 9639, 8.1, 9.1 and 10.1).
fn is_intact(packet: &[u8]) -> bool {
    match *packet {
        [0xff, 0xf8 | 0xf9, codes, _, number, ..] => {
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

            let header = packet.get(..5 + number_bytes + block_size_bytes + sample_rate_bytes);
            header.is_some_and(|header| crc(header) == 0)
        }
        [b'f', b'L', b'a', b'C', ..] | [0x7f, b'F', b'L', b'A', b'C', ..] => true,
        [_, high, middle, low, ..] => {
            u32::from_be_bytes([0, high, middle, low]) as usize == packet.len() - 4
        }
        _ => false,
    }
}

/// CRC-8/SMBUS. It is 0 for a header that ends with its correct checksum.
fn crc(bytes: &[u8]) -> u8 {
    bytes.iter().fold(0, |crc: u8, byte| {
        (0..8).fold(crc ^ byte, |crc, _| (crc << 1) ^ ((crc >> 7) * 7))
    })
}
