//! Pure: reads integers and fixed-size fields for the container parsers.

use std::io::{self, Read, Seek, SeekFrom};

/// Why the header of an element can't be parsed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum HeaderError {
    /// More bytes may complete it.
    Truncated,
    Invalid,
}

/// An unsigned integer of up to eight bytes.
pub fn big_endian(bytes: &[u8]) -> u64 {
    let bytes = bytes.iter();
    bytes.fold(0, |value, byte| value << 8 | u64::from(*byte))
}

/// Reads the `N` bytes at offset `at`.
pub fn read_array<const N: usize>(file: &mut (impl Read + Seek), at: u64) -> io::Result<[u8; N]> {
    let mut bytes = [0; N];
    file.seek(SeekFrom::Start(at))?;
    file.read_exact(&mut bytes)?;
    Ok(bytes)
}

/// Like [`read_array`], but returns `None` if the bytes extend past the offset `end`.
pub fn read_array_before<const N: usize>(
    file: &mut (impl Read + Seek),
    at: u64,
    end: u64,
) -> io::Result<Option<[u8; N]>> {
    let fits = at.saturating_add(N as u64) <= end;
    fits.then(|| read_array(file, at)).transpose()
}
