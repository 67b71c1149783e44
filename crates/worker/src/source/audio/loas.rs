//! Keeps aacparse from dropping the first frames of AAC in LATM.
//!
//! The parser forgets the stream's configuration when it sets its caps, and skips all frames until
//! the configuration is repeated. It therefore gets two primers first: short frames with only the
//! configuration, which are removed from its output.

use std::sync::{Arc, OnceLock};

use gst::prelude::*;

use crate::base::pipeline::filter_buffers;

const HEADER_BYTES: usize = 3;
/// Enough for the part of `StreamMuxConfig` that the parser reads.
const CONFIG_BYTES: u8 = 24;

/// Applies the workaround to the pads of an aacparse.
pub(super) fn prime(sink: &gst::Pad, source: &gst::Pad) {
    let at_sink = Arc::new(OnceLock::<Vec<u8>>::new());
    let at_source = Arc::clone(&at_sink);
    sink.add_probe(gst::PadProbeType::BUFFER, move |pad, info| {
        let caps = pad.current_caps();
        let structure = caps.as_ref().and_then(|caps| caps.structure(0));
        let format = structure.and_then(|it| it.get::<&str>("stream-format").ok());
        if format != Some("loas") {
            return gst::PadProbeReturn::Remove;
        }
        // The primers pass this probe too.
        if at_sink.get().is_some() {
            return gst::PadProbeReturn::Ok;
        }
        let bytes = info.buffer().and_then(|buffer| buffer.map_readable().ok());
        if let Some(primer) = bytes.and_then(|bytes| primer(&bytes)) {
            let primers = at_sink.get_or_init(|| primer).repeat(2);
            // An error occurs again with the buffer that follows.
            let _ = pad.chain(gst::Buffer::from_mut_slice(primers));
        }
        gst::PadProbeReturn::Ok
    });
    filter_buffers(source, move |_, buffer| {
        let is_buffer =
            |primer: &Vec<u8>| buffer.map_readable().is_ok_and(|it| it[..] == primer[..]);
        !at_source.get().is_some_and(is_buffer)
    });
}

/// Shortens the first frame in `bytes` that has a configuration (ISO/IEC 14496-3, 1.7.2).
fn primer(mut bytes: &[u8]) -> Option<Vec<u8>> {
    while let [0x56, high @ 0xe0..=0xff, low, first, ..] = *bytes {
        // The first bit is `useSameStreamMux`.
        if first & 0x80 == 0 {
            let mut primer = vec![0x56, 0xe0, CONFIG_BYTES];
            primer.extend(bytes[HEADER_BYTES..].iter().take(CONFIG_BYTES.into()));
            primer.resize(HEADER_BYTES + usize::from(CONFIG_BYTES), 0);
            return Some(primer);
        }
        let size = usize::from(u16::from_be_bytes([high & 0x1f, low]));
        bytes = bytes.get(HEADER_BYTES + size..)?;
    }
    None
}
