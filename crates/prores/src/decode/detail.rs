//! Pure: decides whether a frame can be decoded at half size without aliasing.
//!
//! A scaling filter reads across block edges, and the reduced inverse DCT cannot. The difference
//! grows with the frequencies near the limit of the output.

use super::entropy::{Batch, PLANES};
use super::{Frame, Size};
use crate::Scan;

/// One slice in this many is inspected. It is prime, so that the sample covers all columns.
const STEP: usize = 37;

/// The highest [`Frame::detail`] for half size. Up to 11, the SSIM of a video that was encoded
/// from half size was less than 0.001 below that of a full decode; at 16 it was 0.003 below.
const DETAIL_MAX: f32 = 8.0;

impl Frame<'_> {
    /// Half size, unless the frame has fields or so much fine detail that it would alias.
    pub fn smallest_size(&self) -> Size {
        if self.scan == Scan::Progressive && self.detail() <= DETAIL_MAX {
            Size::Half
        } else {
            Size::Full
        }
    }

    /// The mean magnitude of the highest luma frequencies that are decoded at half size, in 8-bit
    /// steps. It is estimated from a sample of the slices.
    #[expect(clippy::cast_precision_loss, reason = "an estimate")]
    fn detail(&self) -> f32 {
        let sample: Vec<_> = self.slices.iter().step_by(STEP).copied().collect();
        let highest = |(_, at): &(usize, usize)| (at % 8).max(at / 8) == 3;
        let mut batch = Batch::new(self.simd);
        let (mut sum, mut count) = (0.0, 0);

        for slices in sample.chunks(PLANES) {
            // Decoding the frame reports the damage.
            let _ = batch.decode(self, slices, 0, Size::Half);

            for levels in &batch.planes()[..slices.len()] {
                let positions = self.scan.order().map(usize::from).into_iter();
                for (order, at) in positions.enumerate().filter(highest) {
                    let values = levels.values[order * levels.blocks..][..levels.blocks].iter();
                    let magnitude: u32 = values.map(|level| level.unsigned_abs()).sum();
                    sum += magnitude as f32 * f32::from(self.matrices[0][at]) * levels.scale;
                    count += levels.blocks;
                }
            }
        }
        // Dequantised coefficients are on a scale of 12 bits.
        sum / 16.0 / count as f32
    }
}
