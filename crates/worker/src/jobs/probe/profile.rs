//! Pure: names the profile of ProRes and `DNx` video.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use container::mp4::fourcc::compression_id;
use protocol::preset::EditCodec;

/// The four-character code of each ProRes profile, its `variant` in GStreamer's caps, and its name.
const PRORES: [(&[u8], &str, &str); 6] = [
    (b"apco", "proxy", EditCodec::ProresProxy.name()),
    (b"apcs", "lt", EditCodec::ProresLt.name()),
    (b"apcn", "standard", EditCodec::Prores422.name()),
    (b"apch", "hq", EditCodec::ProresHq.name()),
    (b"ap4h", "4444", EditCodec::Prores4444.name()),
    (b"ap4x", "4444xq", "ProRes 4444 XQ"),
];

/// The ProRes profile that GStreamer's caps call `variant`.
pub(super) fn of_prores_variant(variant: &str) -> Option<&'static str> {
    let found = PRORES.iter().find(|(_, known, _)| *known == variant);
    found.map(|(.., name)| *name)
}

/// The ProRes profile in the `head` of a Matroska file. matroskademux reports 4444 XQ, and a missing
/// code, as ProRes 422.
pub(super) fn of_prores_in_matroska(head: &[u8]) -> Option<&'static str> {
    /// The ID of `CodecPrivate`, and a size of four bytes.
    const ELEMENT: &[u8] = &[0x63, 0xa2, 0x84];

    head.windows(ELEMENT.len() + 4).find_map(|bytes| {
        let code = bytes.strip_prefix(ELEMENT)?;
        let found = PRORES.iter().find(|(known, ..)| *known == code);
        found.map(|(.., name)| *name)
    })
}

/// The profile of a `DNxHD` or `DNxHR` frame.
pub(super) fn of_dnx(frame: &[u8]) -> Option<&'static str> {
    Some(match compression_id(frame)? {
        1235..=1260 => "DNxHD",
        1270 => "DNxHR 444",
        1271 => EditCodec::DnxhrHqx.name(),
        1272 => EditCodec::DnxhrHq.name(),
        1273 => EditCodec::DnxhrSq.name(),
        1274 => EditCodec::DnxhrLb.name(),
        _ => return None,
    })
}
