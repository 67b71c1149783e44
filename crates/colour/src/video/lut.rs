//! Applies a grade and a 3D LUT to 16-bit ARGB pixels.

use protocol::grade::Cdl;
use protocol::preset::{Lut, LutInput};

use crate::Grade;
use crate::math::{self, Interval};

/// A grade and the LUT that follows it, for the frames of one source.
#[derive(Debug)]
pub struct Transform {
    lut: Lut,
    grade: Option<Grade>,
    /// The levels that are 0 and 1 for the grade. A log curve is graded in its code values.
    encoding: Interval,
    /// The graded values at the ends of the LUT's axes.
    axis: Interval,
}

impl Transform {
    /// `is_full_range` describes the source file, not the frames that were converted from it.
    pub fn new(lut: Lut, grade: Option<&Cdl>, is_full_range: bool) -> Self {
        let levels = Interval::new(lut.input.levels(is_full_range));
        let (encoding, axis) = match lut.input {
            LutInput::CodeValues => (levels, Interval::UNIT),
            LutInput::Levels | LutInput::Range(..) => (Interval::UNIT, levels),
        };
        Self {
            lut,
            grade: grade.map(Grade::new),
            encoding,
            axis,
        }
    }

    /// Transforms the first `width` pixels, with tetrahedral interpolation. Only limited-range pixels
    /// can hold input beyond black and white.
    pub fn apply_to_line(&self, line: &mut [u8], width: usize, is_limited_range: bool) {
        let all_words = Interval::new([0.0, 65535.0]);
        let words = if is_limited_range {
            Interval::new([16.0 * 256.0, 235.0 * 256.0])
        } else {
            all_words
        };
        let word = |range: Interval, fraction: f32| {
            let value = math::round(range.value(math::clamp(fraction, 0.0, 1.0)));
            u16::try_from(value).unwrap_or(u16::MAX)
        };

        for pixel in line.as_chunks_mut::<8>().0.iter_mut().take(width) {
            let channels = &mut pixel.as_chunks_mut::<2>().0[1..];
            let levels =
                [0, 1, 2].map(|at| words.fraction(u16::from_le_bytes(channels[at]).into()));
            let encoded = levels.map(|level| self.encoding.fraction(level));
            let graded = self.grade.as_ref().map_or(encoded, |it| it.apply(encoded));
            let input = graded.map(|value| word(all_words, self.axis.fraction(value)));

            for (channel, value) in channels.iter_mut().zip(interpolate(&self.lut, input)) {
                *channel = word(words, all_words.fraction(value.into())).to_le_bytes();
            }
        }
    }
}

/// Looks up `rgb` in `lut`, between four of the surrounding grid points. As in the player, grey
/// depends only on grey points.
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
    let mut point = red.0 + size * (green.0 + size * blue.0);
    // The path to the opposite corner follows the axes in descending order of distance.
    let mut steps = [(red.1, 1), (green.1, size), (blue.1, size * size), (0, 0)];
    steps.sort_unstable();

    let (mut result, mut previous) = ([0_u64; 3], 0x1_0000);
    for (part, stride) in steps.into_iter().rev() {
        let values = lut.table.get(3 * point..3 * point + 3).unwrap_or_default();
        for (sum, value) in result.iter_mut().zip(values) {
            *sum += u64::from(*value) * (previous - part);
        }
        (point, previous) = (point + stride, part);
    }
    result.map(|sum| u16::try_from(sum >> 16).unwrap_or(u16::MAX))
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
            input: LutInput::Levels,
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

    /// The result for a grey level, from limited-range pixels.
    fn grey(transform: &Transform, level: f32) -> f32 {
        let word = u16::try_from(math::round(4096.0 + 56064.0 * level)).unwrap();
        let mut pixel = [word.to_le_bytes(); 4];
        transform.apply_to_line(pixel.as_flattened_mut(), 1, true);
        (f32::from(u16::from_le_bytes(pixel[2])) - 4096.0) / 56064.0
    }

    #[test]
    fn an_input_range_reaches_beyond_black_and_white() {
        let [first, last] = ["-0.05", "1.095"].map(|level| level.parse().unwrap());
        let lut = Lut {
            input: LutInput::Range(first, last),
            ..Lut::identity()
        };
        let transform = Transform::new(lut, None, false);
        for level in [-0.05, -0.02, 0.0, 1.0, 1.05, 1.09] {
            let expected = (level + 0.05) / 1.145;
            assert!((grey(&transform, level) - expected).abs() < 1e-4, "{level}");
        }
    }

    #[test]
    fn code_values_are_graded_alike_in_both_ranges() {
        let lut = Lut {
            input: LutInput::CodeValues,
            ..Lut::identity()
        };
        let grade = Cdl::parse(Some("(0.8 0.8 0.8)(0.1 0.1 0.1)(2 2 2)"), None).unwrap();
        for code in [20.0_f32, 95.0, 420.0, 1000.0] {
            let expected = (code / 1023.0 * 0.8 + 0.1).powi(2);
            for (is_full_range, level) in [(true, code / 1023.0), (false, (code - 64.0) / 876.0)] {
                let found = grey(
                    &Transform::new(lut.clone(), Some(&grade), is_full_range),
                    level,
                );
                assert!((found - expected).abs() < 2e-4, "{code} {is_full_range}");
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
