//! Pure: locates the top-level boxes of an MP4 or MOV file and detects truncation.

use std::io::{self, Read, Seek};
use std::ops::Range;

use protocol::media::binary::read_array_before;
use protocol::media::isobmff::{Boxes, Header, Reader};

use crate::error::{Error, OnSkip, damaged, too_large};
use crate::seek;

/// The top-level structure of a file. Scanning it takes a few small reads per box.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Layout {
    /// Major brand of `ftyp`; old `QuickTime` files have none.
    pub brand: Option<[u8; 4]>,
    /// Byte range of the `moov` box, without its header.
    pub moov: Option<Range<u64>>,
    /// Byte range of the top-level `meta` box, without its header.
    pub meta: Option<Range<u64>>,
    /// Whether there is a top-level box with XMP metadata.
    pub has_xmp: bool,
    /// Total size of the `mdat` content present in the file.
    pub mdat_bytes: u64,
    /// Number of movie fragments.
    pub fragments: u64,
    /// Offset of the first `moof` box, and its byte range without its header.
    first_fragment: Option<(u64, Range<u64>)>,
    /// Number of bytes by which the last box extends past the end of the file.
    pub missing_bytes: u64,
    /// Type of the truncated box.
    pub cut: Option<[u8; 4]>,
    /// Offset after the last complete box.
    end: u64,
}

/// Maximum number of boxes to scan. A day of one-second fragments, at two boxes each, fits.
const MAX_BOXES: u32 = 1_000_000;

/// Maximum size of a `meta` or `moof` box that is read. The former can include a thumbnail.
const META_BYTES_MAX: u64 = 4 << 20;

/// The id of the `uuid` box with XMP metadata (XMP Specification Part 3, 1.2.7.1).
const XMP: [u8; 16] = 0xbe7a_cfcb_97a9_42e8_9c71_9994_91e3_afac_u128.to_be_bytes();

impl Layout {
    /// Walks the top level of `file`, which has `size_bytes` bytes.
    pub fn scan(file: &mut (impl Read + Seek), size_bytes: u64) -> io::Result<Self> {
        let mut layout = Self::default();
        let mut at = 0;
        for _ in 0..MAX_BOXES {
            let Some(header) = Header::read(file, at, size_bytes)?.filter(has_valid_size) else {
                break;
            };
            let promised = match header.size_bytes {
                // Size 0 means that the box extends to the end of the file (ISO/IEC 14496-12, 4.2).
                0 => size_bytes - at,
                size => size,
            };
            let end = at.saturating_add(promised);
            let start = at + header.head_bytes;
            let content = start..end.min(size_bytes).max(start);
            match &header.kind {
                b"ftyp" if layout.brand.is_none() => {
                    layout.brand = read_array_before(file, content.start, size_bytes)?;
                }
                b"moov" if layout.moov.is_none() && end <= size_bytes => {
                    layout.moov = Some(content);
                }
                b"meta" if layout.meta.is_none() && end <= size_bytes => {
                    layout.meta = Some(content);
                }
                b"uuid" => {
                    let id = read_array_before(file, content.start, size_bytes)?;
                    layout.has_xmp |= id == Some(XMP);
                }
                b"mdat" => layout.mdat_bytes += content.end - content.start,
                b"moof" => {
                    layout.fragments += 1;
                    layout.first_fragment.get_or_insert((at, content));
                }
                kind if !is_plain(*kind) => break,
                _ => {}
            }
            if end > size_bytes {
                layout.missing_bytes = end - size_bytes;
                layout.cut = Some(header.kind);
                break;
            }
            at = end;
        }
        layout.end = at;
        Ok(layout)
    }

    /// The byte range of the `moov` box, for callers that need one.
    ///
    /// # Errors
    /// The scan ended before it found a complete `moov` box.
    pub fn required_moov(&self) -> Result<Range<u64>, Error> {
        let (end, missing_bytes) = (self.end, self.missing_bytes);
        self.moov.clone().ok_or_else(|| match self.cut {
            Some(kind) => damaged!(
                "there is no complete `moov` box, and the `{}` box at byte {end} lacks {missing_bytes} bytes",
                kind.escape_ascii()
            ),
            None => damaged!("there is no `moov` box, and the valid boxes end at byte {end}"),
        })
    }

    /// Reads the content of the top-level `meta` box, where Sony cameras put their XML.
    pub fn read_meta(
        &self,
        file: &mut (impl Read + Seek),
        on_skip: OnSkip<'_>,
    ) -> io::Result<Option<Vec<u8>>> {
        let Some(range) = self.meta.clone() else {
            return Ok(None);
        };
        let size_bytes = range.end - range.start;
        if size_bytes > META_BYTES_MAX {
            on_skip(too_large!(
                "the `meta` box has {size_bytes} bytes, but the limit is {META_BYTES_MAX}"
            ));
            return Ok(None);
        }
        seek::bytes(file, range).map(Some)
    }

    /// The offset of the first sample that the first fragment has of `track` (ISO/IEC 14496-12, 8.8.7).
    pub fn first_in_fragment(&self, file: &mut (impl Read + Seek), track: u32) -> Option<u64> {
        let (start, range) = self.first_fragment.clone()?;
        let range = Some(range).filter(|it| it.end - it.start <= META_BYTES_MAX)?;
        let moof = seek::bytes(file, range).ok()?;

        let mut tracks = Boxes::new(&moof).filter(|(kind, _)| kind == b"traf");
        tracks.find_map(|(_, traf)| {
            let mut header = Reader::new(Boxes::new(traf).find(*b"tfhd")?);
            let (_, flags) = header.version_flags()?;
            header.u32().filter(|id| *id == track)?;
            let base = match flags & 0x2_0001 {
                0x2_0000 => start,
                // The samples follow those of the previous track, which isn't supported.
                0 => return None,
                _ => header.u64()?,
            };

            let mut run = Reader::new(Boxes::new(traf).find(*b"trun")?);
            let (_, flags) = run.version_flags()?;
            run.skip(4)?;
            let offset = if flags & 1 == 0 { 0 } else { run.i32()? };
            base.checked_add_signed(offset.into())
        })
    }
}

/// Whether the size of a raw header is valid, even if the file is truncated.
const fn has_valid_size(header: &Header) -> bool {
    header.size_bytes == 0 || header.size_bytes >= header.head_bytes
}

/// Whether `kind` is a plausible box type. Some cameras leave junk after the last box.
fn is_plain(kind: [u8; 4]) -> bool {
    kind.iter()
        .all(|b| b.is_ascii_alphanumeric() || b" _-.".contains(b) || *b == 0xa9)
}

#[cfg(test)]
mod tests {
    use std::io::Cursor;

    use super::*;

    fn scan(parts: &[&[u8]]) -> Layout {
        let bytes = parts.concat();
        let size = bytes.len() as u64;
        Layout::scan(&mut Cursor::new(bytes), size).expect("memory can be read")
    }

    #[test]
    fn finds_the_index_and_the_brand() {
        let layout = scan(&[
            b"\0\0\0\x10ftypqt  \0\0\0\0",
            b"\0\0\0\x0amdat..",
            b"\0\0\0\x0bmoovabc",
        ]);
        assert_eq!(layout.brand, Some(*b"qt  "));
        assert_eq!(layout.moov, Some(34..37));
        assert_eq!((layout.mdat_bytes, layout.missing_bytes), (2, 0));
    }

    #[test]
    fn says_how_much_is_missing() {
        let layout = scan(&[b"\0\0\0\x10ftypqt  \0\0\0\0", b"\0\0\x01\0mdat1234"]);
        assert_eq!((layout.missing_bytes, layout.cut), (244, Some(*b"mdat")));
        assert_eq!(layout.moov, None);
    }

    #[test]
    fn junk_at_the_end_is_left_alone() {
        let layout = scan(&[b"\0\0\0\x0bmoovabc", &[0xff; 100]]);
        assert_eq!(layout.moov, Some(8..11));
        assert_eq!(layout.missing_bytes, 0);
    }
}
