//! Pure: quantisation factors for DCT coefficients.

use crate::picture::Picture;
use crate::transform::SCALE;

/// Reciprocal quantiser step sizes, in scan order.
#[derive(Debug)]
pub(crate) struct Quantiser {
    pub(crate) luma: [f32; 64],
    pub(crate) chroma: [f32; 64],
    pub(crate) scan: &'static [u8; 64],
}

impl Quantiser {
    /// Builds factors that divide by the profile's quantisation matrices times `scale`.
    pub(crate) fn new(picture: &Picture<'_>, scale: u8) -> Self {
        // Above 128, each index step increases the scale by four.
        let scale = match scale {
            0..=128 => u16::from(scale),
            _ => (u16::from(scale) - 96) * 4,
        };
        let factors = |matrix: &[u8; 64]| {
            picture.scan.map(|position| {
                let position = usize::from(position);
                let too_large = 8.0 * SCALE[position % 8] * SCALE[position / 8];
                4.0 / (too_large * f32::from(matrix[position]) * f32::from(scale))
            })
        };
        let matrices = picture.profile.matrices();
        Self {
            luma: factors(&matrices.luma),
            chroma: factors(&matrices.chroma),
            scan: picture.scan,
        }
    }
}
