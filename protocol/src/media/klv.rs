//! Pure: reads the key-length-value packets of MXF files (SMPTE ST 336).

use super::binary::{HeaderError, big_endian};

/// The first bytes of every key.
pub const LABEL: [u8; 4] = [0x06, 0x0e, 0x2b, 0x34];

/// Splits `bytes` into a key, a BER-encoded length and the remaining bytes. The key is not checked,
/// and an indefinite length is returned as 0.
pub fn header(bytes: &[u8]) -> Result<(&[u8; 16], u64, &[u8]), HeaderError> {
    let Some((key, [first, rest @ ..])) = bytes.split_first_chunk::<16>() else {
        return Err(HeaderError::Truncated);
    };
    match first.checked_sub(0x80) {
        None => Ok((key, u64::from(*first), rest)),
        Some(count @ 0..=8) => {
            let split = rest.split_at_checked(count.into());
            let (digits, rest) = split.ok_or(HeaderError::Truncated)?;
            Ok((key, big_endian(digits), rest))
        }
        Some(_) => Err(HeaderError::Invalid),
    }
}

/// The keys and values of consecutive packets, up to the first one that is truncated or invalid.
pub fn packets(mut bytes: &[u8]) -> impl Iterator<Item = (&[u8; 16], &[u8])> {
    std::iter::from_fn(move || {
        let (key, length, rest) = header(bytes).ok()?;
        let (value, rest) = rest.split_at_checked(usize::try_from(length).ok()?)?;
        bytes = rest;
        Some((key, value))
    })
}
