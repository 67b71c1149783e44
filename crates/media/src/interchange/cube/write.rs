//! Pure: writes LUTs as `.cube` files.

use std::fmt::Write as _;

use protocol::preset::{Lut, LutInput};

use super::table::{Grid, Table};

/// Formats `lut` as a `.cube` file with at most `points` points per axis. NLEs apply a LUT to
/// levels, so one for code values is converted for footage with the given range.
pub fn write(lut: &Lut, points: u8, is_full_range: bool) -> String {
    let (colours, _) = lut.table.as_chunks::<3>();
    let level = |value: u16| f32::from(value) / 65_535.0;
    let table = Table {
        curves: None,
        grid: Some(Grid {
            domain: lut.input.levels(is_full_range).into(),
            size: lut.size.into(),
            points: colours.iter().map(|colour| colour.map(level)).collect(),
        }),
    };
    let [first, last] = lut.input.levels(true);
    let (size, numbers) = table.sampled(points.max(2).into(), [first, last].into());

    let title: String = lut.name.chars().filter(|letter| *letter != '"').collect();
    let mut text = format!("TITLE \"{title}\"\nLUT_3D_SIZE {size}\n");
    if let LutInput::Range(first, last) = lut.input {
        let _ = writeln!(text, "DOMAIN_MIN {first} {first} {first}");
        let _ = writeln!(text, "DOMAIN_MAX {last} {last} {last}");
    }
    let (colours, _) = numbers.as_chunks::<3>();
    for [red, green, blue] in colours {
        let [red, green, blue] = [red, green, blue].map(|value| level(*value));
        let _ = writeln!(text, "{red:.6} {green:.6} {blue:.6}");
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::interchange::cube::parse;

    #[test]
    fn a_written_lut_is_read_again() {
        let [first, last] = ["-0.05", "1.095"].map(|level| level.parse().unwrap());
        let lut = Lut {
            name: "Night \"3\"".to_owned(),
            size: 5,
            input: LutInput::Range(first, last),
            table: (0..375_u16).map(|number| number * 174).collect(),
        };
        let read = parse(write(&lut, 65, false), "", 65).unwrap();
        assert_eq!((read.size, read.name.as_str()), (5, "Night 3"));
        assert_eq!((&read.table, read.input), (&lut.table, lut.input));
        let smaller = parse(write(&lut, 3, true), "", 65).unwrap();
        assert_eq!(smaller.size, 3);
        assert_eq!(smaller.table.last(), lut.table.last());
    }

    #[test]
    fn a_lut_for_code_values_is_written_for_the_range_of_the_footage() {
        let lut = Lut {
            input: LutInput::CodeValues,
            ..Lut::identity()
        };
        for (is_full_range, codes) in [(true, [0, 1023]), (false, [64, 940])] {
            let read = parse(write(&lut, 2, is_full_range), "", 2).unwrap();
            let code = |at: usize| (u32::from(read.table[at]) * 1023 + 32_767) / 65_535;
            assert_eq!(([0, 23].map(code), read.input), (codes, LutInput::Levels));
        }
    }
}
