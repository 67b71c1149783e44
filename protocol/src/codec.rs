//! Pure: the binary encoding of all records.
//!
//! An encoded record is one byte with its format [`FormatLevel`], followed by the value in bincode.
//! bincode stores no field names, so this byte decides which fields are read. Decoding is bounded:
//! a malicious length can't cause a large allocation or a panic, and trailing bytes are an error.

use bincode::config::{Configuration, Limit, LittleEndian, Varint};
use bincode::error::DecodeError;
use bincode::{Decode, Encode};

use crate::format_level::FormatLevel;
use crate::record::{Scope, within};

/// Maximum size of an encoded record in bytes, including the format level byte.
pub const RECORD_MAX: usize = 1 << 20;

/// Why data is not a valid record.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error("the record is empty")]
    Empty,
    /// A newer version of Reelmesh wrote the record.
    #[error(
        "the record uses format level {found}, but this version of Reelmesh supports format levels up to {}; install the version that wrote it, or a newer one",
        FormatLevel::NEWEST
    )]
    Newer { found: FormatLevel },
    #[error(
        "this requires format level {needed}, which the cluster reaches when all nodes support it"
    )]
    NeedsLevel { needed: FormatLevel },
    #[error("the record is {size} bytes, but the limit is {max}")]
    TooLarge { size: usize, max: usize },
    #[error("the record is damaged: {0}")]
    Decode(#[from] DecodeError),
    #[error("the record is damaged: there are {0} extra bytes")]
    LeftOver(usize),
    #[error("the value cannot be encoded: {0}")]
    Encode(#[from] bincode::error::EncodeError),
}

type Bounded<const MAX: usize> = Configuration<LittleEndian, Varint, Limit<MAX>>;

const fn config<const MAX: usize>() -> Bounded<MAX> {
    bincode::config::standard().with_limit::<MAX>()
}

/// Encodes `value` at the first format level, which every version can read.
///
/// # Errors
/// [`Error::TooLarge`] if the record would exceed [`RECORD_MAX`]; [`Error::NeedsLevel`] if the
/// value needs a newer format level.
pub fn encode<T: Encode>(value: &T) -> Result<Vec<u8>, Error> {
    encode_at(FormatLevel::FIRST, value)
}

/// Encodes `value` at format level `level`.
///
/// # Errors
/// Same as [`encode`].
pub fn encode_at<T: Encode>(level: FormatLevel, value: &T) -> Result<Vec<u8>, Error> {
    encode_in::<RECORD_MAX, T>(level, false, value)
}

/// Encodes `value` at the lowest format level from `level` on that can store it.
///
/// # Errors
/// [`Error::TooLarge`] if the record would exceed [`RECORD_MAX`].
pub fn encode_from<T: Encode>(level: FormatLevel, value: &T) -> Result<Vec<u8>, Error> {
    match encode_at(level, value) {
        // Encoding stops at the first newer field, and a later one may be newer still.
        Err(Error::NeedsLevel { needed }) => encode_from(needed, value),
        encoded => encoded,
    }
}

/// Encodes `value` at format level `level`, dropping newer fields. Use it for messages whose
/// receiver doesn't need those fields.
///
/// # Errors
/// Same as [`encode`]. A newer enum variant can't be dropped, so it is an error.
pub fn encode_reduced<T: Encode>(level: FormatLevel, value: &T) -> Result<Vec<u8>, Error> {
    encode_in::<RECORD_MAX, T>(level, true, value)
}

/// Encodes `value` at the newest format level, in at most `MAX` bytes. Use it for messages between
/// two processes of the same binary, which can be larger than any stored record.
///
/// # Errors
/// Same as [`encode`].
pub fn encode_up_to<const MAX: usize, T: Encode>(value: &T) -> Result<Vec<u8>, Error> {
    encode_in::<MAX, T>(FormatLevel::NEWEST, false, value)
}

fn encode_in<const MAX: usize, T: Encode>(
    level: FormatLevel,
    drops_newer_fields: bool,
    value: &T,
) -> Result<Vec<u8>, Error> {
    let mut bytes = vec![level.number()];
    let scope = Scope {
        level,
        drops_newer_fields,
        needed: None,
    };
    let (written, scope) = within(scope, || {
        bincode::encode_into_std_write(value, &mut bytes, config::<MAX>())
    });
    if let Some(needed) = scope.needed {
        return Err(Error::NeedsLevel { needed });
    }
    written?;
    check_size::<MAX>(&bytes)?;
    Ok(bytes)
}

/// The format level of an encoded record; `None` if `bytes` is empty.
pub fn level_of(bytes: &[u8]) -> Option<FormatLevel> {
    bytes.first().copied().map(FormatLevel::new)
}

/// Decodes a value, consuming all of `bytes`.
///
/// # Errors
/// `bytes` is not exactly one complete record at a format level that this binary supports.
pub fn decode<T: Decode<()>>(bytes: &[u8]) -> Result<T, Error> {
    decode_up_to::<RECORD_MAX, T>(bytes)
}

/// Decodes a record that was encoded with [`encode_up_to`].
///
/// # Errors
/// Same as [`decode`].
pub fn decode_up_to<const MAX: usize, T: Decode<()>>(bytes: &[u8]) -> Result<T, Error> {
    check_size::<MAX>(bytes)?;
    let (&level, body) = bytes.split_first().ok_or(Error::Empty)?;
    let level = FormatLevel::new(level);
    if level > FormatLevel::NEWEST {
        return Err(Error::Newer { found: level });
    }
    if level.number() == 0 {
        return Err(DecodeError::Other("format level 0 is not valid").into());
    }
    let scope = Scope {
        level,
        drops_newer_fields: false,
        needed: None,
    };
    let (decoded, _) = within(scope, || bincode::decode_from_slice(body, config::<MAX>()));
    let (value, read) = decoded?;
    if read != body.len() {
        return Err(Error::LeftOver(body.len() - read));
    }
    Ok(value)
}

fn check_size<const MAX: usize>(bytes: &[u8]) -> Result<(), Error> {
    if bytes.len() > MAX {
        return Err(Error::TooLarge {
            size: bytes.len(),
            max: MAX,
        });
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::job::Progress;

    #[test]
    fn values_round_trip() {
        let progress = Progress { done: 7, total: 9 };
        let bytes = encode(&progress).expect("small");
        assert_eq!(decode::<Progress>(&bytes).expect("whole"), progress);
    }

    #[test]
    fn trailing_truncated_and_foreign_bytes_are_errors() {
        let mut bytes = encode(&Progress { done: 7, total: 9 }).expect("small");
        assert!(decode::<Progress>(&bytes[..bytes.len() - 1]).is_err());
        bytes.push(0);
        assert!(matches!(
            decode::<Progress>(&bytes),
            Err(Error::LeftOver(1))
        ));
        bytes[0] = 9;
        assert!(matches!(
            decode::<Progress>(&bytes),
            Err(Error::Newer { found }) if found == FormatLevel::new(9)
        ));
        assert!(matches!(decode::<Progress>(&[]), Err(Error::Empty)));
    }

    #[test]
    fn a_hostile_length_neither_allocates_nor_panics() {
        let bytes = [1, 253, 255, 255, 255, 255, 255, 255, 255, 255];
        assert!(decode::<Vec<u64>>(&bytes).is_err());
        assert!(decode::<String>(&bytes).is_err());
    }
}
