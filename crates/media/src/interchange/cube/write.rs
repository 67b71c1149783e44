//! Pure: writes LUTs as `.cube` files.

use std::fmt::Write as _;

use protocol::preset::Lut;

use super::table::{Domain, Grid, Table};

/// Formats `lut` as a `.cube` file with at most `points` points per axis.
pub fn write(lut: &Lut, points: u8) -> String {
    let (colours, _) = lut.table.as_chunks::<3>();
    let level = |value: u16| f32::from(value) / 65_535.0;
    let table = Table {
        curves: None,
        grid: Some(Grid {
            domain: Domain::default(),
            size: lut.size.into(),
            points: colours.iter().map(|colour| colour.map(level)).collect(),
        }),
    };
    let (size, numbers) = table.sampled(points.max(2).into());
    let title: String = lut.name.chars().filter(|letter| *letter != '"').collect();
    let mut text = format!("TITLE \"{title}\"\nLUT_3D_SIZE {size}\n");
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
        let lut = Lut {
            name: "Night \"3\"".to_owned(),
            size: 5,
            table: (0..375_u16).map(|number| number * 174).collect(),
        };
        let read = parse(write(&lut, 65), "", 65).unwrap();
        assert_eq!((read.size, read.name.as_str()), (5, "Night 3"));
        assert_eq!(read.table, lut.table);
        let smaller = parse(write(&lut, 3), "", 65).unwrap();
        assert_eq!(smaller.size, 3);
        assert_eq!(smaller.table.last(), lut.table.last());
    }
}
