//! The colour steps of a grade and the 3D LUT that follows it.

use pixels::colour::Step;
use protocol::grade::Cdl;
use protocol::preset::{Lut, LutInput};

use crate::{Error, grade};

/// The steps that give `lut` the recorded values, whatever the range of the source.
///
/// `is_full_range` describes the source file, not the frames that were converted from it.
///
/// # Errors
/// The table doesn't have the LUT's size.
pub fn steps(lut: &Lut, grade: Option<&Cdl>, is_full_range: bool) -> Result<Vec<Step>, Error> {
    let table = pixels::colour::Lut::new(lut.size, &lut.table).ok_or(Error::DamagedLut)?;
    let domain = Step::normalise(lut.input.levels(is_full_range));
    let grade = grade.map(grade::step);

    let before = match lut.input {
        // A log curve is graded in its code values.
        LutInput::CodeValues => [domain, grade],
        LutInput::Levels | LutInput::Range(..) => [grade, domain],
    };
    Ok(before
        .into_iter()
        .flatten()
        .chain([Step::Lut(table)])
        .collect())
}

#[cfg(test)]
mod tests {
    use pixels::colour::apply_to_pixel;

    use super::*;

    fn grey(steps: &[Step], level: f32) -> f32 {
        apply_to_pixel(steps, [level; 3])[1]
    }

    #[test]
    fn an_input_range_reaches_beyond_black_and_white() {
        let [first, last] = ["-0.05", "1.095"].map(|level| level.parse().unwrap());
        let lut = Lut {
            input: LutInput::Range(first, last),
            ..Lut::identity()
        };
        let steps = steps(&lut, None, false).unwrap();
        for level in [-0.05, -0.02, 0.0, 1.0, 1.05, 1.09] {
            let expected = (level + 0.05) / 1.145;
            assert!((grey(&steps, level) - expected).abs() < 1e-4, "{level}");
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
                let found = grey(&steps(&lut, Some(&grade), is_full_range).unwrap(), level);
                assert!((found - expected).abs() < 2e-4, "{code} {is_full_range}");
            }
        }
    }

    #[test]
    fn a_damaged_lut_is_refused() {
        let mut lut = Lut::identity();
        lut.table.pop();
        assert_eq!(steps(&lut, None, false), Err(Error::DamagedLut));
    }
}
