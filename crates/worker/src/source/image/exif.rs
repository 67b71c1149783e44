//! Pure: reads the image file directories (IFDs) of TIFF files and EXIF data.
//!
//! The `kamadak-exif` crate reads no `BigTIFF` files, which scanners write, and doesn't say where a
//! tag's values are, which the TIFF reader needs.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::ops::Range;

use protocol::media::probe::Recording;

const MAKE: u16 = 271;
const MODEL: u16 = 272;
pub(super) const ORIENTATION: u16 = 274;
const EXIF_IFD: u16 = 34_665;
const DATE_TIME_ORIGINAL: u16 = 36_867;
const OFFSET_TIME_ORIGINAL: u16 = 36_881;
const LENS_MODEL: u16 = 42_036;

/// Maximum length of a text. A make and a model together must fit into a line of a probe result.
const TEXT_MAX_BYTES: usize = 63;

/// A directory of tags (TIFF 6.0, section 2).
#[derive(Debug, Clone, Copy)]
pub(super) struct Ifd<'a> {
    bytes: &'a [u8],
    pub(super) is_big_endian: bool,
    /// Size of an offset: 4, or 8 in a `BigTIFF` file.
    word: usize,
    /// Offset of the first entry.
    start: usize,
    entries: usize,
}

impl<'a> Ifd<'a> {
    /// The first directory of `bytes`; `None` if it is not complete.
    pub(super) fn first(bytes: &'a [u8]) -> Option<Self> {
        // Some WebP writers keep the prefix of JPEG's APP1 segment.
        let bytes = bytes.strip_prefix(b"Exif\0\0").unwrap_or(bytes);
        let mut header = Self {
            bytes,
            is_big_endian: bytes.starts_with(b"MM"),
            word: 4,
            start: 0,
            entries: 0,
        };
        if header.unsigned(2, 2)? == 43 {
            header.word = 8;
        }
        header.at(header.unsigned(header.word, header.word)?)
    }

    /// The directory of the next page.
    pub(super) fn next(self) -> Option<Self> {
        self.at(self.unsigned(self.entry(self.entries), self.word)?)
    }

    fn at(self, offset: usize) -> Option<Self> {
        let count_bytes = if self.word == 8 { 8 } else { 2 };
        let entries = self.unsigned(offset, count_bytes).filter(|_| offset > 0)?;
        let ifd = Self {
            start: offset + count_bytes,
            entries: u16::try_from(entries).ok()?.into(),
            ..self
        };
        (ifd.entry(ifd.entries) <= self.bytes.len()).then_some(ifd)
    }

    const fn entry(self, index: usize) -> usize {
        self.start + index * (4 + 2 * self.word)
    }

    fn unsigned(self, offset: usize, length: usize) -> Option<usize> {
        let bytes = self.bytes.get(offset..)?.get(..length)?.iter();
        let push = |number: usize, byte: &u8| number << 8 | usize::from(*byte);
        Some(if self.is_big_endian {
            bytes.fold(0, push)
        } else {
            bytes.rfold(0, push)
        })
    }

    /// The byte range of a tag's values, and the size of each.
    pub(super) fn locate(self, tag: u16) -> Option<(Range<usize>, usize)> {
        let mut entries = (0..self.entries).map(|index| self.entry(index));
        let entry = entries.find(|entry| self.unsigned(*entry, 2) == Some(tag.into()))?;
        let size = match self.unsigned(entry + 2, 2)? {
            1 | 2 | 7 => 1,
            3 => 2,
            4 | 13 => 4,
            16 | 18 => 8,
            _ => return None,
        };
        let length = self.unsigned(entry + 4, self.word)?.checked_mul(size)?;
        let mut start = entry + 4 + self.word;
        if length > self.word {
            start = self.unsigned(start, self.word)?;
        }
        let end = start.checked_add(length)?;
        (end <= self.bytes.len()).then_some((start..end, size))
    }

    /// The values of an integer tag; none if it is missing.
    pub(super) fn numbers(self, tag: u16) -> impl Iterator<Item = usize> {
        let (range, size) = self.locate(tag).unwrap_or((0..0, 1));
        range
            .step_by(size)
            .filter_map(move |offset| self.unsigned(offset, size))
    }

    pub(super) fn number(self, tag: u16) -> Option<usize> {
        self.numbers(tag).next()
    }

    fn text(self, tag: u16) -> Option<&'a str> {
        let mut strings = self.bytes[self.locate(tag)?.0].split(|byte| *byte == 0);
        let text = str::from_utf8(strings.next()?).ok()?.trim();
        let is_line =
            (1..=TEXT_MAX_BYTES).contains(&text.len()) && !text.contains(char::is_control);
        is_line.then_some(text)
    }

    /// When a photo was taken, and with which camera and lens.
    pub(super) fn recording(self) -> Recording {
        let exif = self.number(EXIF_IFD).and_then(|offset| self.at(offset));
        let camera = match (self.text(MAKE), self.text(MODEL)) {
            // The model often repeats the brand: `NIKON CORPORATION`, `NIKON Z 8`.
            (Some(make), Some(model)) if make.split(' ').next() != model.split(' ').next() => {
                Some(format!("{make} {model}"))
            }
            (make, model) => model.or(make).map(str::to_owned),
        };
        Recording {
            at: exif.and_then(Self::taken_at),
            camera,
            lens: exif.and_then(|exif| exif.text(LENS_MODEL).map(str::to_owned)),
            ..Recording::default()
        }
    }

    fn taken_at(self) -> Option<String> {
        let text = self.text(DATE_TIME_ORIGINAL)?;
        let local = jiff::civil::DateTime::strptime("%Y:%m:%d %H:%M:%S", text).ok()?;
        let zoned = self
            .text(OFFSET_TIME_ORIGINAL)
            .map(|offset| format!("{local}{offset}"));
        let zoned = zoned.filter(|text| text.parse::<jiff::Timestamp>().is_ok());
        Some(zoned.unwrap_or_else(|| local.to_string()))
    }
}
