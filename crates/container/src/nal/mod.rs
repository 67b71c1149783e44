//! Pure: the NAL units and SEI messages of H.264 and HEVC.

pub mod hevc_sps;

use crate::coded_frames::units;

/// The size of the length before each NAL unit, according to the `avcC` or `hvcC` `record` of `codec`
/// (ISO/IEC 14496-15, 5.3.3.1 and 8.3.3.1).
pub fn length_bytes(codec: &str, record: &[u8]) -> Option<usize> {
    let byte = record.get(if codec == "h264" { 4 } else { 21 })?;
    Some(usize::from(byte & 3) + 1)
}

/// Splits `bytes` into NAL units. The last one can be truncated.
pub fn nal_units(bytes: &[u8], length_bytes: Option<usize>) -> impl Iterator<Item = &[u8]> {
    let delimited = length_bytes.is_none().then(|| units(bytes));
    let mut rest = bytes;
    let prefixed = std::iter::from_fn(move || {
        let (length, after) = rest.split_at_checked(length_bytes?)?;
        let length = length.iter();
        let length = length.fold(0, |sum, byte| sum << 8 | usize::from(*byte));
        let unit;
        (unit, rest) = after.split_at(length.min(after.len()));
        Some(unit)
    });
    delimited.into_iter().flatten().chain(prefixed)
}

/// At most `limit` bytes of the payload, without emulation prevention (7.3.1).
pub fn unescape(payload: &[u8], limit: usize) -> Vec<u8> {
    let mut plain = Vec::with_capacity(limit.min(payload.len()));
    let mut zeros = 0;
    for byte in payload.iter().take(limit) {
        if *byte == 3 && zeros >= 2 {
            zeros = 0;
            continue;
        }
        zeros = if *byte == 0 { zeros + 1 } else { 0 };
        plain.push(*byte);
    }
    plain
}

/// The type and the payload of each message of an unescaped SEI unit, after its header.
pub fn sei_messages(mut rest: &[u8]) -> impl Iterator<Item = (usize, &[u8])> {
    std::iter::from_fn(move || {
        let mut number = || {
            let extensions = rest.iter().position(|byte| *byte != 0xff)?;
            let last = rest[extensions];
            rest = &rest[extensions + 1..];
            Some(extensions * 255 + usize::from(last))
        };
        let (kind, size) = (number()?, number()?);
        Some((kind, rest.split_off(..size)?))
    })
}
