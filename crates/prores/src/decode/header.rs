//! Pure: parses the frame header, the picture headers and the slice headers (SMPTE RDD 36, 5).

use fearless_simd::Level;

use super::{Error, Frame, Slice};
use crate::Scan;
use crate::slice::{QUANTISER_MAX, positions, scale_of};

const DEFAULT_MATRIX: [u8; 64] = [4; 64];
/// A larger frame counts as damaged, so that a header cannot demand many gigabytes of memory.
const PIXELS_MAX: u32 = 1 << 28;

impl<'a> Frame<'a> {
    /// Parses the headers of a coded frame, and checks that all its slices are present.
    pub fn parse(bytes: &'a [u8]) -> Result<Self, Error> {
        let body = match bytes {
            [_, _, _, _, b'i', b'c', b'p', b'f', body @ ..] => body,
            [_, _, _, _, b'p', b'r', b'r', b'f', ..] => return Err(Error::Unsupported("RAW")),
            _ => return Err(Error::Damaged),
        };
        let (header, mut pictures) = split(body, word(body, 0)?.into())?;
        let mut frame = Self::parse_header(header)?;

        for first_line in frame.scan.first_lines() {
            pictures = frame.parse_picture(pictures, *first_line)?;
        }
        frame.slices.sort_by_key(|slice| slice.position.row);
        Ok(frame)
    }

    fn parse_header(header: &[u8]) -> Result<Self, Error> {
        let (fixed, mut matrices) = split(header, 20)?;
        if word(fixed, 2)? > 1 {
            return Err(Error::Unsupported("of this bitstream version"));
        }

        let is_444 = match fixed[12] >> 6 {
            2 => false,
            3 => true,
            _ => return Err(Error::Unsupported("with this chroma format")),
        };
        let scan = match fixed[12] >> 2 & 0b11 {
            0 => Scan::Progressive,
            1 => Scan::TopFieldFirst,
            2 => Scan::BottomFieldFirst,
            _ => return Err(Error::Damaged),
        };
        let (width, height) = (word(fixed, 8)?, word(fixed, 10)?);
        let alpha_bits = u32::from(fixed[17] & 0b1111) * 8;
        let pixels = u32::from(width) * u32::from(height);
        if !(1..=PIXELS_MAX).contains(&pixels) || alpha_bits > 16 {
            return Err(Error::Damaged);
        }

        let mut matrix = |flag: u8, default: [u8; 64]| {
            if fixed[19] & flag == 0 {
                return Ok(default);
            }
            let (matrix, rest) = matrices.split_first_chunk().ok_or(Error::Damaged)?;
            matrices = rest;
            Ok(*matrix)
        };
        let luma = matrix(0b10, DEFAULT_MATRIX)?;
        let chroma = matrix(0b01, luma)?;

        Ok(Self {
            width,
            height,
            scan,
            is_444,
            alpha_bits,
            matrices: [luma, chroma],
            slices: Vec::new(),
            simd: Level::new(),
        })
    }

    /// Adds the slices of the picture at the start of `bytes`, and returns what follows it.
    fn parse_picture(&mut self, bytes: &'a [u8], first_line: usize) -> Result<&'a [u8], Error> {
        let &[header_bits, a, b, c, d, _, _, slice_shape, ..] = bytes else {
            return Err(Error::Damaged);
        };
        // The shape is the log2 of a slice's width and height in macroblocks, four bits each.
        if header_bits < 8 << 3 || slice_shape & !0x30 != 0 {
            return Err(Error::Damaged);
        }
        let (picture, rest) = split(bytes, u32::from_be_bytes([a, b, c, d]) as usize)?;
        let (_, picture) = split(picture, usize::from(header_bits >> 3))?;

        // The slice count in the header is not used, because it can overflow for large frames.
        let (size, scan) = (self.coded_size(), self.scan);
        let positions = || positions(size, scan, 1 << (slice_shape >> 4));
        let (table, mut slices) = split(picture, positions().count() * 2)?;

        for (size, position) in table.as_chunks().0.iter().zip(positions()) {
            let bytes;
            (bytes, slices) = split(slices, u16::from_be_bytes(*size).into())?;
            self.slices.push(Slice {
                bytes,
                position,
                first_line,
            });
        }
        Ok(rest)
    }
}

impl<'a> Slice<'a> {
    /// The factor of the quantisation matrices, and the coded Y, Cb, Cr and alpha planes.
    #[inline(always)]
    pub(super) fn parse(&self) -> Result<(f32, [&'a [u8]; 4]), Error> {
        let header_bits = self.bytes.first().ok_or(Error::Damaged)?;
        let (header, data) = split(self.bytes, usize::from(header_bits >> 3))?;
        let (luma, data) = split(data, word(header, 2)?.into())?;
        let (blue, data) = split(data, word(header, 4)?.into())?;
        // Without a size of its own, Cr takes the rest of the slice.
        let (red, alpha) = split(data, word(header, 6).map_or(data.len(), usize::from))?;

        match header[1] {
            quantiser @ 1..=QUANTISER_MAX => Ok((scale_of(quantiser), [luma, blue, red, alpha])),
            _ => Err(Error::Damaged),
        }
    }
}

fn split(bytes: &[u8], at: usize) -> Result<(&[u8], &[u8]), Error> {
    bytes.split_at_checked(at).ok_or(Error::Damaged)
}

fn word(bytes: &[u8], at: usize) -> Result<u16, Error> {
    let word = bytes.get(at..).and_then(<[u8]>::first_chunk);
    Ok(u16::from_be_bytes(*word.ok_or(Error::Damaged)?))
}
