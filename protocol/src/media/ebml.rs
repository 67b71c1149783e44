//! Pure: reads the element headers of Matroska and WebM files (RFC 8794 and RFC 9559).

use super::binary::{HeaderError, big_endian};

pub const EBML: u32 = 0x1a45_dfa3;
pub const SEGMENT: u32 = 0x1853_8067;
pub const INFO: u32 = 0x1549_a966;
pub const TIMESTAMP_SCALE: u32 = 0x2a_d7b1;
pub const TRACKS: u32 = 0x1654_ae6b;
pub const CLUSTER: u32 = 0x1f43_b675;
pub const TIMESTAMP: u32 = 0xe7;
pub const SIMPLE_BLOCK: u32 = 0xa3;
pub const BLOCK_GROUP: u32 = 0xa0;

/// A variable-size integer (RFC 8794, 4).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Vint {
    pub value: u64,
    /// Whether all bits of the value are set, which means an unknown size.
    is_unknown: bool,
}

impl Vint {
    /// Splits `bytes` into an integer and the remaining bytes.
    pub fn parse(bytes: &[u8]) -> Result<(Self, &[u8]), HeaderError> {
        let (field, rest) = split_field(bytes, 8)?;
        let mask: u64 = (1 << (7 * field.len())) - 1;
        let value = big_endian(field) & mask;
        let is_unknown = value == mask;
        Ok((Self { value, is_unknown }, rest))
    }

    /// The value, unless it stands for an unknown size.
    pub fn known(self) -> Option<u64> {
        (!self.is_unknown).then_some(self.value)
    }
}

/// Splits `bytes` into the id of an element, its size and the remaining bytes.
pub fn header(bytes: &[u8]) -> Result<(u32, Vint, &[u8]), HeaderError> {
    let (id, rest) = split_field(bytes, 4)?;
    let id = u32::try_from(big_endian(id)).map_err(|_| HeaderError::Invalid)?;
    let (size, rest) = Vint::parse(rest)?;
    Ok((id, size, rest))
}

/// Splits off an id or an integer, whose first byte encodes its width.
fn split_field(bytes: &[u8], width_max: usize) -> Result<(&[u8], &[u8]), HeaderError> {
    let first = bytes.first().ok_or(HeaderError::Truncated)?;
    let width = first.leading_zeros() as usize + 1;
    if width > width_max {
        return Err(HeaderError::Invalid);
    }
    bytes.split_at_checked(width).ok_or(HeaderError::Truncated)
}
