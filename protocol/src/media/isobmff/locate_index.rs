//! Pure: locates the index (`moov` box) of an MP4 or MOV file that is only partly available.

use std::ops::Range;

use super::Header;

/// The location of a file's index.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum IndexLocation {
    /// The byte range of the whole box.
    At(Range<u64>),
    /// The search needs the box header at this offset, which isn't available yet.
    Behind(u64),
    /// The file has no index, or isn't an MP4 or MOV file.
    NotFound,
}

/// Maximum number of boxes to scan for the index. Cameras write only a few before it.
const BOXES_MAX: u32 = 64;

/// Locates the index in a file of `size_bytes`. `read` returns a byte range of the file, or `None`
/// if that range isn't available.
pub fn find_index(size_bytes: u64, read: impl Fn(Range<u64>) -> Option<Vec<u8>>) -> IndexLocation {
    let mut at: u64 = 0;
    for _ in 0..BOXES_MAX {
        let end = at.saturating_add(Header::MAX as u64).min(size_bytes);
        if end <= at {
            break;
        }
        let Some(bytes) = read(at..end) else {
            return IndexLocation::Behind(at);
        };
        let Some(header) = Header::parse(&bytes, size_bytes - at) else {
            break;
        };
        let next = at + header.size_bytes;
        match &header.kind {
            b"moov" => return IndexLocation::At(at..next),
            b"ftyp" | b"mdat" | b"wide" | b"free" | b"skip" | b"pnot" | b"uuid" => at = next,
            _ => break,
        }
    }
    IndexLocation::NotFound
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_index_is_found_with_the_headers_alone() {
        let file = [
            &b"\0\0\0\x10ftypqt  \0\0\0\0"[..],
            b"\0\0\0\x01mdat\0\0\0\0\0\0\0\x18........",
            b"\0\0\0\x14moov............",
        ]
        .concat();
        let size = file.len() as u64;
        let find = |known: u64| {
            find_index(size, |range| {
                let bytes = usize::try_from(range.start).ok()?..usize::try_from(range.end).ok()?;
                let is_known = range.end <= known || range.start >= 40;
                is_known.then(|| file[bytes].to_vec())
            })
        };
        assert_eq!(find(size), IndexLocation::At(40..60));
        assert_eq!(find(32), IndexLocation::At(40..60));
        assert_eq!(find(16), IndexLocation::Behind(16));
        assert_eq!(find(0), IndexLocation::Behind(0));
        let other = |bytes: &[u8]| find_index(bytes.len() as u64, |_| Some(bytes.to_vec()));
        assert_eq!(other(b"\x1a\x45\xdf\xa3........"), IndexLocation::NotFound);
        assert_eq!(other(b""), IndexLocation::NotFound);
        // A box whose size exceeds the file.
        assert_eq!(other(b"\0\0\xff\0mdat........"), IndexLocation::NotFound);
    }
}
