//! Pure: parses the frame header, the picture header and the slice headers (SMPTE RDD 36, 5).

use super::{Error, Frame};
use crate::picture::slices_of_row;
use crate::quantiser::scale_of;
use crate::slice::MACROBLOCK;
use crate::tables::Matrices;

const DEFAULT_MATRIX: [u8; 64] = [4; 64];

impl<'a> Frame<'a> {
    /// Parses the headers of a coded frame, and checks that all its slices are present.
    pub fn parse(bytes: &'a [u8]) -> Result<Self, Error> {
        let body = match bytes {
            [_, _, _, _, b'i', b'c', b'p', b'f', body @ ..] => body,
            [_, _, _, _, b'p', b'r', b'r', b'f', ..] => return Err(Error::Unsupported("RAW")),
            _ => return Err(Error::Damaged),
        };
        let (header, picture) = split(body, usize::from(word(body, 0)?))?;
        let (fixed, mut matrices) = split(header, 20)?;
        let is_444 = match fixed[12] >> 6 {
            2 => false,
            3 => true,
            _ => return Err(Error::Unsupported("with this chroma format")),
        };
        if word(fixed, 2)? > 1 {
            return Err(Error::Unsupported("of this bitstream version"));
        }
        if fixed[12] & 0b1100 != 0 {
            return Err(Error::Unsupported("with interlacing"));
        }
        if fixed[17] & 0b1111 != 0 {
            return Err(Error::Unsupported("with alpha"));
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

        let (width, height) = (word(fixed, 8)?, word(fixed, 10)?);
        let &[header_bits, a, b, c, d, _, _, slice_shape, ..] = picture else {
            return Err(Error::Damaged);
        };
        // The shape is the log2 of a slice's width and height in macroblocks, four bits each.
        if width == 0 || height == 0 || header_bits < 8 << 3 || slice_shape & !0x30 != 0 {
            return Err(Error::Damaged);
        }
        let (picture, _) = split(picture, u32::from_be_bytes([a, b, c, d]) as usize)?;
        let (_, picture) = split(picture, usize::from(header_bits >> 3))?;
        let widest_slice = 1 << (slice_shape >> 4);
        // The slice count in the header is not used, because it can overflow for large frames.
        let [columns, rows] = [width, height].map(|side| usize::from(side).div_ceil(MACROBLOCK));
        let slices_per_row = slices_of_row(0, columns, widest_slice).count();
        let (sizes, slices) = split(picture, rows * slices_per_row * 2)?;
        let (slice_sizes, _) = sizes.as_chunks();
        let (slices, _) = split(slices, total(slice_sizes))?;
        Ok(Self {
            width,
            height,
            colour: [fixed[14], fixed[15], fixed[16]],
            is_444,
            matrices: Matrices { luma, chroma },
            widest_slice,
            slices_per_row,
            slice_sizes,
            slices,
        })
    }
}

/// The quantiser scale of a slice, and the coded data of its three planes.
#[inline(always)]
pub(super) fn parse_slice(slice: &[u8]) -> Result<(f32, [&[u8]; 3]), Error> {
    let header_bits = slice.first().ok_or(Error::Damaged)?;
    let (header, data) = split(slice, usize::from(header_bits >> 3))?;
    let (luma, data) = split(data, usize::from(word(header, 2)?))?;
    let (blue, data) = split(data, usize::from(word(header, 4)?))?;
    // Without a size of its own, the last plane takes the rest of the slice.
    let (red, _) = split(data, word(header, 6).map_or(data.len(), usize::from))?;
    match header[1] {
        index @ 1..=224 => Ok((scale_of(index), [luma, blue, red])),
        _ => Err(Error::Damaged),
    }
}

/// The sum of entries of the slice table, in bytes.
pub(super) fn total(sizes: &[[u8; 2]]) -> usize {
    let sizes = sizes.iter().map(|size| u16::from_be_bytes(*size));
    sizes.map(usize::from).sum()
}

fn split(bytes: &[u8], at: usize) -> Result<(&[u8], &[u8]), Error> {
    bytes.split_at_checked(at).ok_or(Error::Damaged)
}

fn word(bytes: &[u8], at: usize) -> Result<u16, Error> {
    let word = bytes.get(at..).and_then(<[u8]>::first_chunk);
    Ok(u16::from_be_bytes(*word.ok_or(Error::Damaged)?))
}
