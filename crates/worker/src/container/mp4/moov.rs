//! Reads the `moov` box of an MP4 or MOV file, decompressing it if necessary.

use std::io::{self, Read, Seek};
use std::ops::Range;

use flate2::read::ZlibDecoder;
use protocol::media::isobmff::{Boxes, descend};

use crate::container::seek;
use crate::input::check::MAX_INDEX_BYTES;

/// Content of a `moov` box.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Moov {
    pub(crate) bytes: Vec<u8>,
    /// Offset of `bytes` in the file; `None` if the box was compressed.
    pub(crate) offset: Option<u64>,
}

impl Moov {
    /// Reads the box whose content is at `range` in `file`; `None` if it is too large.
    pub(crate) fn read(
        file: &mut (impl Read + Seek),
        range: &Range<u64>,
    ) -> io::Result<Option<Self>> {
        if range.end - range.start > MAX_INDEX_BYTES {
            return Ok(None);
        }
        let bytes = seek::bytes(file, range.clone())?;
        Ok(Some(match unpacked(&bytes) {
            Some(bytes) => Self {
                bytes,
                offset: None,
            },
            None => Self {
                bytes,
                offset: Some(range.start),
            },
        }))
    }
}

/// Decompresses the index in a `cmov` box (`QuickTime` File Format, "Compressed movie resources").
/// Returns `None` if the box is missing, damaged or not compressed with zlib.
fn unpacked(moov: &[u8]) -> Option<Vec<u8>> {
    let cmov = Boxes::new(moov).find(*b"cmov")?;
    if Boxes::new(cmov).find(*b"dcom")? != b"zlib" {
        return None;
    }
    // Skip the declared uncompressed size, which is not trusted.
    let packed = Boxes::new(cmov).find(*b"cmvd")?.get(4..)?;
    let mut whole = Vec::new();
    let unpacker = ZlibDecoder::new(packed).take(MAX_INDEX_BYTES);
    { unpacker }.read_to_end(&mut whole).ok()?;
    Some(descend(&whole, &[*b"moov"])?.to_vec())
}

#[cfg(test)]
mod tests {
    use std::io::{Cursor, Write as _};

    use flate2::Compression;
    use flate2::write::ZlibEncoder;

    use super::*;

    fn boxed(kind: [u8; 4], content: &[u8]) -> Vec<u8> {
        let size = u32::try_from(content.len() + 8).expect("small");
        [&size.to_be_bytes()[..], &kind, content].concat()
    }

    fn read(moov: &[u8]) -> Moov {
        let length = moov.len() as u64;
        let moov = Moov::read(&mut Cursor::new(moov), &(0..length));
        moov.expect("in memory").expect("small")
    }

    #[test]
    fn a_compressed_index_is_unpacked() {
        let plain = boxed(*b"mvhd", &[7; 100]);
        let mut packer = ZlibEncoder::new(vec![0; 4], Compression::fast());
        packer.write_all(&boxed(*b"moov", &plain)).expect("memory");
        let packed = packer.finish().expect("memory");
        let cmov = |kind| {
            let parts = [boxed(*b"dcom", kind), boxed(*b"cmvd", &packed)];
            boxed(*b"cmov", &parts.concat())
        };
        let found = read(&cmov(b"zlib"));
        assert_eq!((found.bytes, found.offset), (plain.clone(), None));
        // A box that cannot be decompressed is returned unchanged, and rejected later.
        for other in [plain, cmov(b"adec")] {
            let found = read(&other);
            assert_eq!((found.bytes, found.offset), (other, Some(0)));
        }
        let whole = cmov(b"zlib");
        for cut in 0..whole.len() {
            assert_eq!(read(&whole[..cut]).offset, Some(0));
        }
    }
}
