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
    /// Builds factors that divide by the profile's quantisation matrices times the scale of `index`.
    pub(crate) fn new(picture: &Picture<'_>, index: u8) -> Self {
        let scale = scale_of(index);
        let factors = |matrix: &[u8; 64]| {
            picture.scan.map(|position| {
                let position = usize::from(position);
                let too_large = 8.0 * SCALE[position % 8] * SCALE[position / 8];
                4.0 / (too_large * f32::from(matrix[position]) * scale)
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

/// The quantiser scale that the index in a slice header stands for.
pub(crate) fn scale_of(index: u8) -> f32 {
    // Above 128, each index step increases the scale by four.
    match index {
        0..=128 => f32::from(index),
        _ => f32::from(index - 96) * 4.0,
    }
}
