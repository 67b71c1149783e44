//! Pure: checks a whole coded frame, and computes only a few of its pixels.

use super::entropy::{Batch, Levels, PLANES};
use super::inverse::weight;
use super::{Error, Frame, Size};
use crate::slice::{Arrangement, MACROBLOCK, Position};
use crate::tables::short_alpha_bits;

impl Frame<'_> {
    /// Reads every codeword of every plane. Returns the 8-bit luma at each of the `columns` in each
    /// of the `lines`, line by line. Both lists must be in ascending order.
    pub fn verify(&self, columns: &[usize], lines: &[usize]) -> Result<Vec<u8>, Error> {
        let mut luma = vec![0; columns.len() * lines.len()];
        let mut batch = Batch::new(self.simd);

        for slices in self.slices.chunks(PLANES) {
            // Luma comes last, so that its levels remain.
            for plane in [2, 1, 0] {
                batch.decode(self, slices, plane, Size::Full)?;
            }

            for (slice, levels) in slices.iter().zip(batch.planes()) {
                let Position {
                    column,
                    row,
                    macroblocks,
                } = slice.position;
                let (width, height) = (macroblocks * MACROBLOCK, MACROBLOCK * self.pictures());
                let (_, [.., alpha]) = slice.parse()?;
                if self.alpha_bits > 0 {
                    check_alpha(alpha, self.alpha_bits, width * MACROBLOCK)?;
                }

                let is_in_picture = |(_, y): &_| y % self.pictures() == slice.first_line;
                for (line, y) in within(lines, row * height, height).filter(is_in_picture) {
                    for (index, x) in within(columns, column * MACROBLOCK, width) {
                        luma[line * columns.len() + index] =
                            self.luma(levels, x, y / self.pictures());
                    }
                }
            }
        }
        Ok(luma)
    }

    /// The 8-bit luma of one pixel of a slice.
    #[expect(
        clippy::cast_precision_loss,
        clippy::cast_possible_truncation,
        clippy::cast_sign_loss,
        reason = "valid levels have 16 bits, and the result saturates"
    )]
    fn luma(&self, levels: &Levels, x: usize, y: usize) -> u8 {
        let block = Arrangement::Rows.block(x / 8, y / 8);
        let [across, down] = [x, y].map(|at| -> [f32; 8] {
            std::array::from_fn(|frequency| weight::<8>(frequency, at % 8))
        });

        let mut sum = 0.0;
        for (order, position) in self.scan.order().iter().enumerate() {
            let at = usize::from(*position);
            let coefficient = levels.values[order * levels.blocks + block] as f32
                * f32::from(self.matrices[0][at]);
            sum += coefficient * across[at % 8] * down[at / 8];
        }
        // Dequantised coefficients are on a scale of 12 bits.
        (sum * levels.scale / 16.0 + 128.5) as u8
    }
}

/// The index of each of the ascending `coordinates` that is less than `length` past `start`, and
/// its distance from there.
fn within(
    coordinates: &[usize],
    start: usize,
    length: usize,
) -> impl Iterator<Item = (usize, usize)> {
    let [first, end] =
        [start, start + length].map(|edge| coordinates.partition_point(|at| *at < edge));
    (first..end).map(move |index| (index, coordinates[index] - start))
}

/// Checks that `data` has the differences and runs of exactly `pixels` alpha values of `bits` bits.
fn check_alpha(data: &[u8], bits: u32, pixels: usize) -> Result<(), Error> {
    let padded = [data, &[0; 8]].concat();
    let (mut position, mut count) = (0, 0);

    while count < pixels {
        let bytes = padded.get(position / 8..).and_then(<[u8]>::first_chunk);
        let window = u64::from_be_bytes(*bytes.ok_or(Error::Damaged)?) << (position % 8);
        let is_short = window >> 63 == 0;
        let difference_bits = if is_short {
            short_alpha_bits(bits) + 2
        } else {
            bits + 1
        };

        let (repeats, run_bits) = match (window << difference_bits >> 48) as u16 {
            0x8000.. => (0, 1),
            short @ 0x0800.. => (short >> 11, 5),
            long => (long, 16),
        };
        position += (difference_bits + run_bits) as usize;
        count += 1 + usize::from(repeats);
    }

    let is_complete = count == pixels && position.div_ceil(8) == data.len();
    is_complete.then_some(()).ok_or(Error::Damaged)
}
