//! Repacks DVD LPCM so that `dvdlpcmdec` gets whole sample groups.
//!
//! At 20 and 24 bits, a group has the upper 16 bits of four samples, followed by their lower bits.
//! Muxers can split a group between packets, but the decoder unpacks each packet separately.

use gst::prelude::*;
use parking_lot::Mutex;
use protocol::failure::Failure;

use crate::base::pipeline::pad_of;

/// The offset of the first audio frame in two bytes, and the format in three.
const HEADER_BYTES: usize = 5;
/// The offset of an audio frame that directly follows the header.
const FIRST_OFFSET: u16 = 4;
const GROUP_SAMPLES: usize = 4;

/// Applies the workaround to a `dvdlpcmdec`.
pub(super) fn align_groups(decoder: &gst::Element) -> Result<(), Failure> {
    let sink = pad_of(decoder, "sink")?;
    let rest = Mutex::new(Vec::new());
    sink.add_probe(gst::PadProbeType::BUFFER, move |pad, info| {
        let caps = pad.current_caps();
        let structure = caps.as_ref().and_then(|caps| caps.structure(0));
        if structure.is_none_or(|it| it.name() != "audio/x-private1-lpcm") {
            return gst::PadProbeReturn::Remove;
        }
        let Some(buffer) = info.buffer_mut() else {
            return gst::PadProbeReturn::Ok;
        };
        let mut rest = rest.lock();
        if buffer.flags().contains(gst::BufferFlags::DISCONT) {
            rest.clear();
        }
        let bytes = buffer.map_readable().ok();
        let Some(packet) = bytes.and_then(|bytes| repack(&bytes, &mut rest)) else {
            return gst::PadProbeReturn::Ok;
        };
        if packet.len() == HEADER_BYTES {
            return gst::PadProbeReturn::Handled;
        }
        let memory = gst::Memory::from_mut_slice(packet);
        buffer.make_mut().replace_all_memory(memory);
        gst::PadProbeReturn::Ok
    });
    Ok(())
}

/// Puts `rest` before the samples of `packet`, and moves an incomplete end to `rest`.
fn repack(packet: &[u8], rest: &mut Vec<u8>) -> Option<Vec<u8>> {
    let (&[high, low, number, format, range], data) = packet.split_first_chunk::<HEADER_BYTES>()?;
    let channels = usize::from(format & 7) + 1;
    // The bytes for the lower bits of two samples.
    let lower = usize::from(format >> 6);
    if lower == 0 {
        return None;
    }
    let group = 2 * (GROUP_SAMPLES + lower);
    // A block ends with a group and with the last channel.
    let groups = (1..=channels).find(|count| (count * GROUP_SAMPLES).is_multiple_of(channels))?;
    let block = groups * group;
    let before = usize::from(u16::from_be_bytes([high, low]).saturating_sub(FIRST_OFFSET));
    let before = (before + rest.len()) / block * block;
    let mut samples = [rest.as_slice(), data].concat();
    *rest = samples.split_off(samples.len() / block * block);
    if channels == 1 {
        // Mono has groups of two samples, which the decoder doesn't know.
        for pair in samples.chunks_exact_mut(group) {
            pair[4..8 + lower].rotate_left(lower);
        }
    }
    let before = if before < samples.len() { before } else { 0 };
    let [high, low] = u16::try_from(before)
        .ok()?
        .checked_add(FIRST_OFFSET)?
        .to_be_bytes();
    Some([&[high, low, number, format, range], samples.as_slice()].concat())
}
