//! Pure: walks the blocks of an image file without decoding them.
//!
//! That gives the timing of a long animation quickly, and the properties that the decoders ignore.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use super::format::Format;

pub(super) const CMYK_WARNING: &str =
    "CMYK is converted to RGB without an ICC profile, so colours are approximate.";

/// The result of the walk.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Structure {
    /// The delay of each complete frame of an animation, as stored. Empty for a still image.
    pub(super) delays_ns: Vec<u64>,
    pub(super) is_truncated: bool,
    pub(super) is_cmyk: bool,
    /// The name of a rare variant of the format, which explains why decoding fails.
    pub(super) variant: Option<&'static str>,
    pub(super) warnings: Vec<&'static str>,
}

impl Structure {
    /// Walks a file. The structure of a TIFF file is read by [`super::tiff`] instead.
    pub(super) fn of(format: Format, bytes: &[u8]) -> Self {
        let mut found = Self::default();
        let rest = |start: usize| Reader(bytes.get(start..).unwrap_or_default());
        let end = match format {
            Format::Gif => found.gif(rest(6)),
            Format::Jpeg => found.jpeg(rest(2)),
            Format::Png => found.png(rest(8)),
            Format::Tiff => Some(()),
            Format::WebP => found.webp(rest(4)),
        };
        found.is_truncated = end.is_none();
        found
    }

    /// The GIF specification, version 89a, sections 18 to 27.
    fn gif(&mut self, mut reader: Reader<'_>) -> Option<()> {
        let palette_bytes = |flags: u8| usize::from(flags >> 7) * (6 << (flags & 7));
        let [.., flags, _, _] = reader.array::<7>()?;
        reader.take(palette_bytes(flags))?;
        let mut delay = 0;
        // Some writers leave out the trailer.
        while let Some([kind @ (b'!' | b',')]) = reader.array() {
            if kind == b',' {
                let [.., flags] = reader.array::<9>()?;
                reader.take(palette_bytes(flags) + 1)?;
            } else if let ([0xf9], [4, _, low, high, ..]) = (reader.array()?, reader.0) {
                delay = u16::from_le_bytes([*low, *high]);
            }
            while let [length @ 1..=255] = reader.array()? {
                reader.take(length.into())?;
            }
            if kind == b',' {
                let centiseconds = u64::from(std::mem::take(&mut delay));
                self.delays_ns.push(centiseconds * 10_000_000);
            }
        }
        Some(())
    }

    /// ITU-T T.81, annex B.
    fn jpeg(&mut self, mut reader: Reader<'_>) -> Option<()> {
        let mut has_previews = false;
        loop {
            // Skip entropy-coded data, with its stuffed bytes and restart markers.
            let is_marker = |pair: &[u8]| matches!(pair, [0xff, 0xc0..=0xcf | 0xd9..=0xfe]);
            reader.take(reader.0.windows(2).position(is_marker)?)?;
            let [_, marker] = reader.array()?;
            if marker == 0xd9 {
                break;
            }
            let length = usize::from(u16::from_be_bytes(reader.array()?));
            match (marker, reader.take(length.saturating_sub(2))?) {
                (0xe2, [b'M', b'P', b'F', 0, ..]) => has_previews = true,
                (0xc0..=0xc3 | 0xc9..=0xcb, [bits, _, _, _, _, components, ..]) => {
                    self.is_cmyk = *components == 4;
                    self.variant = match (marker, bits) {
                        (0xc3 | 0xcb, _) => Some("lossless JPEG"),
                        (0xc9 | 0xca, _) => Some("JPEG with arithmetic coding"),
                        (_, 12) => Some("12-bit JPEG"),
                        _ => None,
                    };
                }
                _ => {}
            }
        }
        if Format::of(reader.0) == Some(Format::Jpeg) && !has_previews {
            let warning = "The file contains several images. Only the first is shown.";
            self.warnings.push(warning);
        }
        Some(())
    }

    /// PNG, third edition, section 11.
    fn png(&mut self, mut reader: Reader<'_>) -> Option<()> {
        /// Values of `gAMA` for which the difference from sRGB is hardly visible.
        const SRGB_GAMMA: std::ops::RangeInclusive<u32> = 43_000..=48_000;
        let (mut has_profile, mut has_other_gamma, mut has_other_codes) = (false, false, false);
        let (mut delay_ns, mut disposals) = (None, Vec::new());
        loop {
            let length = u32::from_be_bytes(reader.array()?);
            let kind: [u8; 4] = reader.array()?;
            // A frame is complete once a chunk of the next one starts.
            if matches!(&kind, b"fcTL" | b"IEND") {
                self.delays_ns.extend(delay_ns.take());
            }
            if &kind == b"IEND" {
                break;
            }
            let mut chunk = Reader(reader.take(usize::try_from(length).ok()?)?);
            reader.take(4)?;
            match &kind {
                b"iCCP" | b"sRGB" => has_profile = true,
                b"gAMA" => {
                    has_other_gamma = !SRGB_GAMMA.contains(&u32::from_be_bytes(chunk.array()?));
                }
                // Primaries and transfer function. Video in BT.709 is displayed like sRGB too.
                b"cICP" => has_other_codes = !matches!(chunk.0, [1 | 2, 1 | 2 | 6 | 13, ..]),
                b"fcTL" => {
                    chunk.take(20)?;
                    let num = u64::from(u16::from_be_bytes(chunk.array()?));
                    let den = u64::from(u16::from_be_bytes(chunk.array()?));
                    delay_ns = Some(num * 1_000_000_000 / if den == 0 { 100 } else { den });
                    disposals.extend(chunk.array::<1>()?);
                }
                _ => {}
            }
        }
        if !has_profile && (has_other_gamma || has_other_codes) {
            let warning = "The image's gamma or colour space is not applied, so it may look too dark, too bright or desaturated.";
            self.warnings.push(warning);
        }
        // If a frame is cleared and the next one is undone, image 0.25 restores the cleared frame.
        if disposals.windows(3).any(|it| matches!(it, [1, 2, _])) {
            let warning = "The animation uses a combination of disposal methods that is not supported, so parts of earlier frames may stay visible.";
            self.warnings.push(warning);
        }
        Some(())
    }

    /// RFC 9649, 2.7.
    fn webp(&mut self, mut reader: Reader<'_>) -> Option<()> {
        let length =
            |reader: &mut Reader<'_>| usize::try_from(u32::from_le_bytes(reader.array()?)).ok();
        let size_bytes = length(&mut reader)?;
        let mut reader = Reader(reader.take(size_bytes)?.get(4..)?);
        while let Some(kind) = reader.array::<4>() {
            let size_bytes = length(&mut reader)?;
            let chunk = reader.take(size_bytes)?;
            if let (b"ANMF", Some(&[low, middle, high])) = (&kind, chunk.get(12..15)) {
                let ms = u32::from_le_bytes([low, middle, high, 0]);
                self.delays_ns.push(u64::from(ms) * 1_000_000);
            }
            // The last chunk may lack its padding.
            reader.take(size_bytes % 2);
        }
        Some(())
    }
}

/// The unread bytes. Its methods return `None` at the end of the data.
struct Reader<'a>(&'a [u8]);

impl<'a> Reader<'a> {
    fn take(&mut self, length: usize) -> Option<&'a [u8]> {
        self.0.split_off(..length)
    }

    fn array<const N: usize>(&mut self) -> Option<[u8; N]> {
        self.take(N)?.try_into().ok()
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::source::image::exif::Ifd;
    use crate::source::image::tiff;

    proptest! {
        #[test]
        fn arbitrary_bytes_cause_no_panic(
            tail in prop::collection::vec(
                prop_oneof![0..5_u8, Just(b','), Just(b'!'), Just(0xff), any::<u8>()],
                0..200,
            ),
        ) {
            for format in [Format::Gif, Format::Jpeg, Format::Png, Format::WebP] {
                prop_assert!(Structure::of(format, &tail).delays_ns.len() <= tail.len());
            }
            for head in [&b"II\x2a\0\x08\0\0\0\x03\0"[..], b"MM\0\x2b\0\x08\0\0"] {
                let mut bytes = [head, &tail].concat();
                let at = Ifd::first(&bytes).and_then(|ifd| ifd.recording().at);
                prop_assert_eq!(at, None);
                drop(tiff::prepare(&mut bytes));
            }
        }
    }
}
