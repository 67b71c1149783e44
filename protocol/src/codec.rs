//! Pure: the binary encoding of all records.
//!
//! Every encoded record is one byte with the [`Level`] whose layout it has, followed by the bincode
//! form of the value. bincode stores no field names, so this byte decides which fields are read.
//! Decoding is bounded: lengths in malicious data can neither cause large allocations nor a panic,
//! and trailing bytes are an error.

use bincode::config::{Configuration, Limit, LittleEndian, Varint};
use bincode::error::DecodeError;
use bincode::{Decode, Encode};

use crate::cluster::format_level::{Level, Scope, within};

/// Maximum size of an encoded record in bytes, version byte included.
pub const RECORD_MAX: usize = 1 << 20;

/// Why data is not a valid record.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error("the record is empty")]
    Empty,
    /// A newer program wrote it.
    #[error(
        "the record is of level {found}, and this program supports levels up to {}; install the version that wrote it, or a newer one",
        Level::NEWEST
    )]
    Newer { found: Level },
    #[error("this needs level {needed}, which the cluster reaches when all nodes support it")]
    NeedsLevel { needed: Level },
    #[error("the record has {size} bytes, but at most {max} are allowed")]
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

/// Encodes `value` in the layout of the first level, which every program reads.
///
/// # Errors
/// [`Error::TooLarge`] if the record would exceed [`RECORD_MAX`]; [`Error::NeedsLevel`] if the value
/// uses something newer.
pub fn encode<T: Encode>(value: &T) -> Result<Vec<u8>, Error> {
    encode_at(Level::FIRST, value)
}

/// Encodes `value` in the layout of `level`.
///
/// # Errors
/// As [`encode`].
pub fn encode_at<T: Encode>(level: Level, value: &T) -> Result<Vec<u8>, Error> {
    encode_in::<RECORD_MAX, T>(level, false, value)
}

/// Encodes `value` in the layout of `level`, without fields that the level lacks. For messages whose
/// receiver can do without them.
///
/// # Errors
/// As [`encode`]; a newer variant of an enum cannot be left out.
pub fn encode_reduced<T: Encode>(level: Level, value: &T) -> Result<Vec<u8>, Error> {
    encode_in::<RECORD_MAX, T>(level, true, value)
}

/// Encodes `value` in the layout of the newest level, with up to `MAX` bytes. For messages between two
/// processes of one program, which may be larger than any stored record.
///
/// # Errors
/// As [`encode`].
pub fn encode_up_to<const MAX: usize, T: Encode>(value: &T) -> Result<Vec<u8>, Error> {
    encode_in::<MAX, T>(Level::NEWEST, false, value)
}

fn encode_in<const MAX: usize, T: Encode>(
    level: Level,
    reduces: bool,
    value: &T,
) -> Result<Vec<u8>, Error> {
    let mut bytes = vec![level.number()];
    let scope = Scope {
        level,
        reduces,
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

/// The level whose layout the record has; `None` for an empty one.
pub fn level_of(bytes: &[u8]) -> Option<Level> {
    bytes.first().copied().map(Level::new)
}

/// Decodes a value from all of `bytes`.
///
/// # Errors
/// `bytes` are not exactly one complete record of a level that this program supports.
pub fn decode<T: Decode<()>>(bytes: &[u8]) -> Result<T, Error> {
    decode_up_to::<RECORD_MAX, T>(bytes)
}

/// Decodes what [`encode_up_to`] has encoded.
///
/// # Errors
/// As [`decode`].
pub fn decode_up_to<const MAX: usize, T: Decode<()>>(bytes: &[u8]) -> Result<T, Error> {
    check_size::<MAX>(bytes)?;
    let (&level, body) = bytes.split_first().ok_or(Error::Empty)?;
    let level = Level::new(level);
    if level > Level::NEWEST {
        return Err(Error::Newer { found: level });
    }
    if level < Level::FIRST {
        return Err(DecodeError::Other("no record has level 0").into());
    }
    let scope = Scope {
        level,
        reduces: false,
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
            Err(Error::Newer { found }) if found == Level::new(9)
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
