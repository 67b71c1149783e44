//! Applies a grade and a 3D LUT to 16-bit ARGB pixels.

use protocol::preset::Lut;

use crate::Grade;

/// Applies `grade`, and then `lut` with trilinear interpolation, to the first `width` pixels.
pub fn apply_to_line(lut: &Lut, grade: Option<&Grade>, line: &mut [u8], width: usize) {
    for pixel in line.chunks_exact_mut(8).take(width) {
        let word = |at: usize| u16::from_le_bytes([pixel[at], pixel[at + 1]]);
        let rgb = [word(2), word(4), word(6)];
        let result = interpolate(lut, grade.map_or(rgb, |grade| grade.apply_to_codes(rgb)));
        for (number, value) in result.into_iter().enumerate() {
            let at = 2 + 2 * number;
            pixel[at..at + 2].copy_from_slice(&value.to_le_bytes());
        }
    }
}

/// Looks up `rgb` in `lut`, interpolating between the eight surrounding grid points.
fn interpolate(lut: &Lut, rgb: [u16; 3]) -> [u16; 3] {
    let last = u32::from(lut.size) - 1;
    // The point below, and the distance towards the next one in units of 1/65536.
    let grid_position = |value: u16| {
        let scaled = u64::from(value) * u64::from(last) * 0x1_0000 / 0xffff;
        let below = u32::try_from(scaled >> 16)
            .unwrap_or(last)
            .min(last.saturating_sub(1));
        let part = u32::try_from(scaled - (u64::from(below) << 16)).unwrap_or(0x1_0000);
        (below as usize, u64::from(part.min(0x1_0000)))
    };
    let [red, green, blue] = rgb.map(grid_position);
    let size = usize::from(lut.size);
    let point = |r: usize, g: usize, b: usize| {
        let at = 3 * (r + size * (g + size * b));
        lut.table.get(at..at + 3).unwrap_or(&[0, 0, 0])
    };
    let mut result = [0_u64; 3];
    for corner in 0..8_usize {
        let side = |(below, part): (usize, u64), bit: usize| {
            if corner >> bit & 1 == 1 {
                (below + 1, part)
            } else {
                (below, 0x1_0000 - part)
            }
        };
        let ((r, wr), (g, wg), (b, wb)) = (side(red, 0), side(green, 1), side(blue, 2));
        // The eight weights add up to 1 << 48, so the sums cannot overflow.
        let weight = wr * wg * wb;
        if weight > 0 {
            for (sum, value) in result.iter_mut().zip(point(r, g, b)) {
                *sum += u64::from(*value) * weight;
            }
        }
    }
    result.map(|sum| u16::try_from(sum >> 48).unwrap_or(u16::MAX))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn lut(size: u8, of: impl Fn([u64; 3]) -> [u64; 3]) -> Lut {
        let last = u64::from(size) - 1;
        let mut table = Vec::new();
        for number in 0..u64::from(size).pow(3) {
            let grid_position = [
                number % u64::from(size),
                number / u64::from(size) % u64::from(size),
                number / u64::from(size).pow(2),
            ];
            let result = of(grid_position.map(|step| step * 65_535 / last));
            table.extend(result.map(|value| u16::try_from(value).unwrap()));
        }
        Lut {
            name: "test".to_owned(),
            size,
            table,
        }
    }

    #[test]
    fn an_identity_lut_changes_nothing() {
        for size in [2, 17, 33] {
            let same = lut(size, |rgb| rgb);
            for value in (0..=u16::MAX).step_by(257) {
                let result = interpolate(&same, [value, 65_535 - value, 12_345]);
                for (result, expected) in result.into_iter().zip([value, 65_535 - value, 12_345]) {
                    assert!(
                        result.abs_diff(expected) <= 4,
                        "{result} instead of {expected}"
                    );
                }
            }
        }
    }

    #[test]
    fn a_lut_can_swap_and_scale_channels() {
        let swapped = lut(2, |[red, green, blue]| [blue, red, green / 2]);
        let [red, green, blue] = interpolate(&swapped, [65_535, 32_768, 0]);
        assert!(red <= 1 && green >= 65_533, "{red} {green}");
        assert!(blue.abs_diff(16_383) <= 4, "{blue}");
    }
}
