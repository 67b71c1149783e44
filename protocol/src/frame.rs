//! Pure: length-prefixed message frames, each containing one [`codec`] record.
//!
//! A frame is a four-byte big-endian length, followed by the record. The reader checks the length
//! against a limit before it reads the body, so a malicious length causes no allocation.

use bincode::{Decode, Encode};

use crate::codec;
use crate::format_level::FormatLevel;

/// Size of the length prefix in bytes.
pub const HEADER: usize = 4;

/// Maximum size of a frame body in bytes, in any protocol.
pub const BODY_MAX: usize = codec::RECORD_MAX;

#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error("the message is {size} bytes, but the limit is {max}")]
    TooLarge { size: usize, max: usize },
    #[error("the message is empty")]
    Empty,
    #[error(transparent)]
    Record(#[from] codec::Error),
}

/// Encodes `value` as a frame, including the header. Drops fields newer than format level `level`.
///
/// # Errors
/// The record is larger than [`BODY_MAX`], or contains an enum variant newer than `level`.
pub fn encode<T: Encode>(level: FormatLevel, value: &T) -> Result<Vec<u8>, Error> {
    let record = codec::encode_reduced(level, value)?;
    let size = u32::try_from(record.len()).map_err(|_| Error::TooLarge {
        size: record.len(),
        max: BODY_MAX,
    })?;
    let mut frame = Vec::with_capacity(HEADER + record.len());
    frame.extend_from_slice(&size.to_be_bytes());
    frame.extend_from_slice(&record);
    Ok(frame)
}

/// The length of the body after `header`.
///
/// # Errors
/// The length is zero or more than `max`.
pub fn body_len(header: [u8; HEADER], max: usize) -> Result<usize, Error> {
    let size = u32::from_be_bytes(header) as usize;
    match size {
        0 => Err(Error::Empty),
        size if size > max => Err(Error::TooLarge { size, max }),
        size => Ok(size),
    }
}

/// Decodes the value in a frame body.
///
/// # Errors
/// `body` is not exactly one complete record.
pub fn decode_body<T: Decode<()>>(body: &[u8]) -> Result<T, Error> {
    Ok(codec::decode(body)?)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::job::Progress;

    #[test]
    fn values_round_trip() {
        let progress = Progress { done: 1, total: 2 };
        let frame = encode(FormatLevel::FIRST, &progress).expect("small");
        let (header, body) = frame.split_first_chunk::<HEADER>().expect("has a header");
        assert_eq!(body_len(*header, 64).expect("fits"), body.len());
        assert_eq!(decode_body::<Progress>(body).expect("whole"), progress);
    }

    #[test]
    fn a_length_over_the_limit_is_refused_before_any_byte_is_read() {
        assert!(matches!(
            body_len(u32::MAX.to_be_bytes(), 100),
            Err(Error::TooLarge { max: 100, .. })
        ));
        assert!(matches!(body_len([0; 4], 100), Err(Error::Empty)));
    }
}
