//! Pure: estimates whether a frame has too much fine detail for half-resolution decoding.
//!
//! A scaling filter reads across block edges, and the reduced inverse DCT cannot. The difference
//! grows with the frequencies near the limit of the output.

use super::entropy::TABLE;
use super::header::parse_slice;
use super::inverse::ORDER;
use super::{Error, Frame};
use crate::picture::slices_of_row;
use crate::slice::{MACROBLOCK, MACROBLOCKS_MAX};
use crate::tables::PROGRESSIVE_SCAN;

/// One slice in this many is inspected. It is prime, so that the sample covers all columns.
const STEP: usize = 37;

impl Frame<'_> {
    /// The mean magnitude of the highest luma frequencies that are decoded, in 8-bit steps. It is
    /// estimated from a sample of the slices.
    #[expect(clippy::cast_precision_loss, reason = "an estimate")]
    pub fn detail(&self) -> Result<f32, Error> {
        let [a, b, c, d] = ORDER;
        let highest = [a[3], b[3], c[3], d[0], d[1], d[2], d[3]];
        let columns = usize::from(self.width).div_ceil(MACROBLOCK);
        let positions = (0..).flat_map(|row| slices_of_row(row, columns, self.widest_slice));
        let mut remaining = self.slices;
        let mut levels = [0; 16 * 4 * MACROBLOCKS_MAX];
        let (mut sum, mut count) = (0.0, 0);
        for (number, (size, position)) in self.slice_sizes.iter().zip(positions).enumerate() {
            let (slice, rest) = remaining.split_at(u16::from_be_bytes(*size).into());
            remaining = rest;
            if number % STEP != 0 {
                continue;
            }
            let (scale, [luma, ..]) = parse_slice(slice)?;
            let blocks = position.macroblocks * 4;
            TABLE.decode(luma, blocks, &mut levels[..16 * blocks])?;
            for index in highest {
                let levels = levels[index * blocks..][..blocks].iter();
                let magnitude: u32 = levels.map(|level| level.unsigned_abs()).sum();
                let weight = self.matrices.luma[usize::from(PROGRESSIVE_SCAN[index])];
                sum += magnitude as f32 * f32::from(weight) * scale;
                count += blocks;
            }
        }
        // Dequantised coefficients are on a scale of 12 bits.
        Ok(sum / 16.0 / count as f32)
    }
}
