//! Gets AAC with a programme config element through aacparse.
//!
//! Its ADTS headers have the channel configuration 0, which aacparse rejects. They are changed to
//! stereo before the parser, and restored after it.

use std::sync::{Arc, OnceLock};

use gst::prelude::*;

/// The private bit in the third byte of a header. It marks the changed headers.
const MARK: u8 = 0x02;
/// Channel configuration 2 in the fourth byte.
const STEREO: u8 = 0x80;
const HEADER_BYTES: usize = 7;

/// Applies the workaround to the pads of an aacparse.
pub(super) fn allow_config_elements(sink: &gst::Pad, source: &gst::Pad) {
    let at_sink = Arc::new(OnceLock::new());
    let at_source = Arc::clone(&at_sink);
    sink.add_probe(gst::PadProbeType::BUFFER, move |_, info| {
        let Some(buffer) = info.buffer_mut() else {
            return gst::PadProbeReturn::Ok;
        };
        let first = at_sink.get_or_init(|| header_without_channels(&buffer.map_readable().ok()?));
        let Some(header) = *first else {
            return gst::PadProbeReturn::Remove;
        };
        if let Ok(mut bytes) = buffer.make_mut().map_writable() {
            declare_stereo(&mut bytes, header);
        }
        gst::PadProbeReturn::Ok
    });
    source.add_probe(gst::PadProbeType::BUFFER, move |_, info| {
        if at_source.get().is_none_or(Option::is_none) {
            return gst::PadProbeReturn::Remove;
        }
        if let Some(buffer) = info.buffer_mut()
            && let Ok(mut bytes) = buffer.make_mut().map_writable()
            && let [0xff, _, format, channels, ..] = bytes.as_mut_slice()
            && *format & MARK != 0
        {
            *format &= !MARK;
            *channels &= !STEREO;
        }
        gst::PadProbeReturn::Ok
    });
}

/// The first bytes of the header at the start of `bytes`, if its channel configuration is 0
/// (ISO/IEC 14496-3, 1.A.2.2).
fn header_without_channels(bytes: &[u8]) -> Option<[u8; 3]> {
    let &[sync, layer, format, channels] = bytes.first_chunk::<4>()?;
    let is_header = sync == 0xff && layer & 0xf6 == 0xf0;
    (is_header && format & 1 == 0 && channels < 0x40).then_some([sync, layer, format])
}

/// Changes all frames in `bytes` that start with `header`.
fn declare_stereo(bytes: &mut [u8], header: [u8; 3]) {
    let mut at = 0;
    while let Some(frame) = bytes.get_mut(at..at + HEADER_BYTES) {
        if header_without_channels(frame) == Some(header) {
            frame[2] |= MARK;
            frame[3] |= STEREO;
            let [high, middle, low] = [frame[3], frame[4], frame[5]].map(usize::from);
            at += ((high & 3) << 11 | middle << 3 | low >> 5).max(HEADER_BYTES);
        } else {
            at += 1;
        }
    }
}
