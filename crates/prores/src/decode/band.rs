//! Pure: decodes the slices of consecutive macroblock rows into the output planes.
//!
//! All code below [`Band::decode`] is inlined, so that it is compiled for AVX2 as well.

use super::entropy::{TABLE, Table};
use super::header::parse_slice;
use super::inverse::{ORDER, inverse};
use super::{Chroma, Depth, Error, Frame, Layout, Target};
use crate::picture::slices_of_row;
use crate::slice::{MACROBLOCK, MACROBLOCKS_MAX, SlicePosition};
use crate::tables::PROGRESSIVE_SCAN;

/// Maximum number of blocks in one plane of a slice.
const BLOCKS_MAX: usize = MACROBLOCKS_MAX * 4;

/// A horizontal part of a frame that can be decoded independently of the others.
#[derive(Debug)]
pub struct Band<'a> {
    pub(super) frame: &'a Frame<'a>,
    pub(super) layout: Layout,
    pub(super) slice_sizes: &'a [[u8; 2]],
    pub(super) slices: &'a [u8],
    /// The band's own lines of each plane.
    pub(super) targets: [Target<'a>; 3],
}

/// How the blocks of a macroblock are arranged, in coded order.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Arrangement {
    /// Luma: two rows of two.
    Rows,
    /// 4:4:4 chroma: two columns of two.
    Columns,
    /// 4:2:2 chroma: one column of two.
    Column,
}

/// One plane of a slice, and where its samples go.
struct Part<'a, 'b> {
    data: &'a [u8],
    position: SlicePosition,
    matrix: &'a [u8; 64],
    scale: f32,
    target: &'a mut Target<'b>,
    /// Width of the output plane in samples.
    width: usize,
}

/// Memory that is reused for every slice.
struct Scratch {
    table: &'static Table,
    levels: [i32; 16 * BLOCKS_MAX],
    /// For each line of a block and each block, its samples as little-endian bytes.
    lines: [[u64; BLOCKS_MAX]; 4],
}

impl Band<'_> {
    /// Decodes the band. After an error, some of its lines are not written.
    pub fn decode(self) -> Result<(), Error> {
        #[cfg(target_arch = "x86_64")]
        if is_x86_feature_detected!("avx2")
            && is_x86_feature_detected!("bmi2")
            && is_x86_feature_detected!("lzcnt")
        {
            #[expect(unsafe_code, reason = "the processor has the target features")]
            // SAFETY: all features that the function requires were detected above.
            return unsafe { self.decode_avx2() };
        }
        self.decode_portable()
    }

    #[cfg(target_arch = "x86_64")]
    #[target_feature(enable = "avx2,bmi2,lzcnt")]
    fn decode_avx2(self) -> Result<(), Error> {
        self.decode_portable()
    }

    #[inline(always)]
    pub(super) fn decode_portable(self) -> Result<(), Error> {
        match self.layout.depth {
            Depth::Eight => self.decode_slices::<1>(),
            Depth::Ten => self.decode_slices::<2>(),
        }
    }

    /// Decodes to samples of `BYTES` bytes.
    #[inline(always)]
    fn decode_slices<const BYTES: usize>(mut self) -> Result<(), Error> {
        use Arrangement::{Column, Columns, Rows};
        let (frame, chroma) = (self.frame, self.layout.chroma);
        let mut scratch = Scratch {
            table: &TABLE,
            levels: [0; _],
            lines: [[0; _]; _],
        };
        let sizes = frame.plane_sizes(chroma);
        let columns = usize::from(frame.width).div_ceil(MACROBLOCK);
        let positions = (0..).flat_map(|row| slices_of_row(row, columns, frame.widest_slice));
        for (size, position) in self.slice_sizes.iter().zip(positions) {
            let (slice, rest) = self.slices.split_at(u16::from_be_bytes(*size).into());
            self.slices = rest;
            let (scale, planes) = parse_slice(slice)?;
            for (plane, target) in self.targets.iter_mut().enumerate() {
                let part = &mut Part {
                    data: planes[plane],
                    position,
                    matrix: [&frame.matrices.luma, &frame.matrices.chroma][plane.min(1)],
                    scale,
                    target,
                    width: sizes[plane].0,
                };
                match (plane, frame.is_444, chroma) {
                    (0, ..) => scratch.decode::<4, 4, BYTES>(part, Rows),
                    (_, false, Chroma::Yuv422) => scratch.decode::<4, 4, BYTES>(part, Column),
                    (_, false, Chroma::Yuv420) => scratch.decode::<4, 2, BYTES>(part, Column),
                    (_, true, Chroma::Yuv422) => scratch.decode::<2, 4, BYTES>(part, Columns),
                    (_, true, Chroma::Yuv420) => scratch.decode::<2, 2, BYTES>(part, Columns),
                }?;
            }
        }
        Ok(())
    }
}

impl Scratch {
    /// Decodes each block of `part` to `W` x `H` samples.
    #[inline(always)]
    fn decode<const W: usize, const H: usize, const BYTES: usize>(
        &mut self,
        part: &mut Part<'_, '_>,
        arrangement: Arrangement,
    ) -> Result<(), Error> {
        let across = if arrangement == Arrangement::Column {
            1
        } else {
            2
        };
        let blocks = part.position.macroblocks * across * 2;
        let levels = &mut self.levels[..(ORDER[H - 1][W - 1] + 1) * blocks];
        if part.data.is_empty() && arrangement != Arrangement::Rows {
            // Monochrome frames can omit their chroma.
            levels.fill(0);
        } else {
            self.table.decode(part.data, blocks, levels)?;
        }
        self.transform::<W, H, BYTES>(part, blocks);

        let block_bytes = W * BYTES;
        let macroblock_bytes = across * block_bytes;
        let left = part.position.column * macroblock_bytes;
        let visible = (part.position.macroblocks * macroblock_bytes).min(part.width * BYTES - left);
        let Target { bytes, stride } = part.target;
        for y in 0..2 * H {
            let start = (part.position.row * 2 * H + y) * *stride + left;
            // The target ends with the last visible line.
            let Some(line) = bytes.get_mut(start..start + visible) else {
                break;
            };
            let samples = |x: usize| {
                let block = match arrangement {
                    Arrangement::Rows => x / 2 * 4 + y / H * 2 + x % 2,
                    Arrangement::Columns | Arrangement::Column => x * 2 + y / H,
                };
                self.lines[y % H][block % BLOCKS_MAX].to_le_bytes()
            };
            let (whole, rest) = line.split_at_mut(visible - visible % macroblock_bytes);
            for (macroblock, bytes) in whole.chunks_exact_mut(macroblock_bytes).enumerate() {
                for (x, bytes) in bytes.chunks_exact_mut(block_bytes).enumerate() {
                    bytes.copy_from_slice(&samples(macroblock * across + x)[..block_bytes]);
                }
            }
            for (at, byte) in (whole.len()..).zip(rest) {
                *byte = samples(at / block_bytes)[at % block_bytes];
            }
        }
        Ok(())
    }

    /// Dequantises and transforms [`Self::levels`] into [`Self::lines`], eight blocks at a time. With
    /// fewer blocks, the other lanes are computed too, but never used.
    #[inline(always)]
    #[expect(clippy::cast_precision_loss, reason = "valid levels have 16 bits")]
    fn transform<const W: usize, const H: usize, const BYTES: usize>(
        &mut self,
        part: &Part<'_, '_>,
        blocks: usize,
    ) {
        // Adding 2^23 rounds a float and leaves the integer in its lowest bits.
        const WHOLE: f32 = 8_388_608.0;
        // Dequantised coefficients are on a scale of 12 bits. The extreme values are reserved for
        // synchronisation in SDI.
        let (gain, middle, low, high) = match BYTES {
            1 => (1.0 / 16.0, 128.0, 1.0, 254.0),
            _ => (1.0 / 4.0, 512.0, 4.0, 1019.0),
        };
        let mut steps = [[0.0; W]; H];
        for (steps, order) in steps.iter_mut().zip(ORDER) {
            for (step, index) in steps.iter_mut().zip(order) {
                let weight = part.matrix[usize::from(PROGRESSIVE_SCAN[index])];
                *step = f32::from(weight) * (part.scale * gain);
            }
        }
        for first in (0..blocks).step_by(8) {
            let mut values = [[[0.0; 8]; W]; H];
            for y in 0..H {
                for x in 0..W {
                    let levels = &self.levels[ORDER[y][x] * blocks + first..][..8];
                    for (value, level) in values[y][x].iter_mut().zip(levels) {
                        *value = *level as f32 * steps[y][x];
                    }
                }
            }
            inverse(&mut values);
            for (line, values) in self.lines.iter_mut().zip(&values) {
                let mut halves = [[0_u32; 8]; 2];
                for (x, values) in values.iter().enumerate() {
                    for (half, value) in halves[x * BYTES / 4].iter_mut().zip(values) {
                        let sample = (value + middle).clamp(low, high) + WHOLE;
                        *half |= (sample.to_bits() & 0xffff) << (x * BYTES % 4 * 8);
                    }
                }
                for (lane, samples) in line[first..][..8].iter_mut().enumerate() {
                    *samples = u64::from(halves[0][lane]) | u64::from(halves[1][lane]) << 32;
                }
            }
        }
    }
}
