//! Pure: finds the index of an MP4 or MOV file of which only parts are at hand.

use std::ops::Range;

use super::Header;

/// Where the index of a file is.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum IndexPlace {
    /// The whole box.
    At(Range<u64>),
    /// What lies at this offset leads to it, and is not at hand yet.
    Behind(u64),
    /// The file has none, or is of another kind.
    Nowhere,
}

/// Boxes in front of an index: a camera writes a handful.
const BOXES_MAX: u32 = 64;

/// Finds the index of a file of `size_bytes`. `read` returns a range of the file, if it is at hand.
pub fn find_index(size_bytes: u64, read: impl Fn(Range<u64>) -> Option<Vec<u8>>) -> IndexPlace {
    let mut at: u64 = 0;
    for _ in 0..BOXES_MAX {
        let end = at.saturating_add(Header::MAX as u64).min(size_bytes);
        if end <= at {
            break;
        }
        let Some(bytes) = read(at..end) else {
            return IndexPlace::Behind(at);
        };
        let Some(header) = Header::parse(&bytes, size_bytes - at) else {
            break;
        };
        let next = at + header.size_bytes;
        match &header.kind {
            b"moov" => return IndexPlace::At(at..next),
            b"ftyp" | b"mdat" | b"wide" | b"free" | b"skip" | b"pnot" | b"uuid" => at = next,
            _ => break,
        }
    }
    IndexPlace::Nowhere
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
        assert_eq!(find(size), IndexPlace::At(40..60));
        assert_eq!(find(32), IndexPlace::At(40..60));
        assert_eq!(find(16), IndexPlace::Behind(16));
        assert_eq!(find(0), IndexPlace::Behind(0));
        let other = |bytes: &[u8]| find_index(bytes.len() as u64, |_| Some(bytes.to_vec()));
        assert_eq!(other(b"\x1a\x45\xdf\xa3........"), IndexPlace::Nowhere);
        assert_eq!(other(b""), IndexPlace::Nowhere);
        // A box that promises more than the file has.
        assert_eq!(other(b"\0\0\xff\0mdat........"), IndexPlace::Nowhere);
    }
}
