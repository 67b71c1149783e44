//! Pure: completes the frame headers that libav's ProRes and `DNxHR` encoders write.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use protocol::media::probe::Colour;
use protocol::preset::EditCodec;

use super::colour_tags::BT2020;

/// Writes `colour` into a frame of a master codec, because decoders prefer its header to the
/// container's. Returns `None` if the frame is too short.
pub(super) fn complete(frame: &mut [u8], codec: EditCodec, colour: Colour) -> Option<()> {
    match codec.family() {
        _ if !codec.is_master() => {}
        "prores" => {
            // SMPTE RDD 36, section 5.1.1.
            frame
                .get_mut(22..25)?
                .copy_from_slice(&prores_colour(colour));
            // Version 0 allows neither 4:4:4 nor alpha, but libav 5.1 writes it for all frames.
            if codec == EditCodec::Prores4444 {
                frame[11] = 1;
            }
        }
        // The colour volume in SMPTE ST 2019-1: 0 is BT.709, and 1 is BT.2020.
        _ if colour.matrix == BT2020 => *frame.get_mut(44)? |= 1 << 1,
        _ => {}
    }
    Some(())
}

/// The primaries, the transfer function and the matrix in a ProRes frame header.
pub(super) fn prores_colour(colour: Colour) -> [u8; 3] {
    /// The ITU-T H.273 code point for "unspecified".
    const UNKNOWN: u8 = 2;

    [colour.primaries, colour.transfer, colour.matrix].map(|number| match u8::try_from(number) {
        Ok(0) | Err(_) => UNKNOWN,
        Ok(number) => number,
    })
}
