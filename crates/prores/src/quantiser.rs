//! Pure: what coefficients are multiplied with to become small numbers.

use crate::picture::Picture;
use crate::transform::SCALE;

/// Factors in the order in which coefficients are coded.
#[derive(Debug)]
pub(crate) struct Quantiser {
    pub(crate) luma: [f32; 64],
    pub(crate) chroma: [f32; 64],
    pub(crate) scan: &'static [u8; 64],
}

impl Quantiser {
    /// Divides by the matrices of the profile, times `scale`.
    pub(crate) fn new(picture: &Picture<'_>, scale: u8) -> Self {
        // From 129 on, scales lie four apart.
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
