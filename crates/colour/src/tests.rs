//! Tests whole conversions. `tests/system/long/media/colour.sh` compares many more with OCIO.

use proptest::prelude::*;
use protocol::grade::Cdl;
use protocol::id::BlobHash;
use protocol::preset::Lut;
use protocol::sequence::colour::{ColourSpace, Transform, View};

use crate::samples::from_half;
use crate::{Converter, Error, Row};

const VIEWS: [View; 3] = [View::Srgb, View::Aces2, View::Aces1];

fn converter(space: ColourSpace, view: View) -> Converter {
    Converter::new(Transform::new(space, view), Some(&corner_lut())).expect("the LUT is valid")
}

/// A LUT that is white at the white corner and black elsewhere. Tetrahedral interpolation gives the
/// smallest input; trilinear interpolation would give the product of the inputs.
fn corner_lut() -> Lut {
    let mut table = vec![0; 24];
    table[21..].fill(u16::MAX);
    Lut {
        name: "corner".to_owned(),
        size: 2,
        input: protocol::preset::LutInput::Levels,
        table,
    }
}

fn lut_view(input: Option<ColourSpace>) -> View {
    View::Lut {
        lut: BlobHash::of(b""),
        input,
    }
}

fn convert(converter: &Converter, pixels: &[[f32; 3]]) -> Vec<[u8; 3]> {
    let planes: [Vec<f32>; 3] = [0, 1, 2].map(|at| pixels.iter().map(|pixel| pixel[at]).collect());
    let mut out = vec![[0; 3]; pixels.len()];
    converter.convert(Row::F32(planes.each_ref().map(Vec::as_slice)), &mut out);
    out
}

#[test]
fn every_space_and_view_is_within_1_of_opencolorio() {
    let lines = include_str!("reference.txt").lines();
    let rows: Vec<Vec<&str>> = lines.map(|line| line.split(' ').collect()).collect();
    for space in ColourSpace::ALL {
        let rows: Vec<_> = rows.iter().filter(|row| row[0] == space.as_str()).collect();
        assert_eq!(rows.len(), 15);
        for (column, view) in VIEWS.into_iter().enumerate() {
            let converter = converter(space, view);
            for row in &rows {
                let bits = [1, 2, 3].map(|at| u16::from_str_radix(row[at], 16).unwrap());
                let expected = u32::from_str_radix(row[4 + column], 16)
                    .unwrap()
                    .to_be_bytes();
                let mut half = [[0; 3]];
                converter.convert(
                    Row::F16(bits.each_ref().map(std::slice::from_ref)),
                    &mut half,
                );
                for found in [half[0], convert(&converter, &[bits.map(from_half)])[0]] {
                    let is_close = (0..3).all(|at| found[at].abs_diff(expected[at + 1]) <= 1);
                    assert!(is_close, "{view} of {row:?} is {found:02x?}");
                }
            }
        }
    }
}

#[test]
fn graded_frames_are_within_2_of_opencolorio() {
    let sop = "(1.15 0.95 0.85)(-0.04 0.01 0.05)(1.1 0.95 1.2)";
    let grade = Some(Cdl::parse(Some(sop), Some("1.25")).unwrap());
    let lines = include_str!("graded.txt").lines();
    let rows: Vec<Vec<&str>> = lines.map(|line| line.split(' ').collect()).collect();
    let luts = [None, Some(ColourSpace::Logc3)].map(lut_view);
    for space in ColourSpace::ALL {
        let rows: Vec<_> = rows.iter().filter(|row| row[0] == space.as_str()).collect();
        assert_eq!(rows.len(), 3);
        for (column, view) in VIEWS.into_iter().chain(luts).enumerate() {
            let transform = Transform { space, view, grade };
            let converter = Converter::new(transform, Some(&corner_lut())).unwrap();
            for row in &rows {
                let bits = [1, 2, 3].map(|at| u16::from_str_radix(row[at], 16).unwrap());
                let expected = u32::from_str_radix(row[4 + column], 16).unwrap();
                let expected = expected.to_be_bytes();
                // The last pixel is in a second, incomplete chunk.
                let found = convert(&converter, &[bits.map(from_half); 130])[129];
                let is_close = (0..3).all(|at| found[at].abs_diff(expected[at + 1]) <= 2);
                assert!(is_close, "{view} of {row:?} is {found:02x?}");
            }
        }
    }
}

#[test]
fn srgb_is_unchanged_by_every_built_in_view() {
    for view in VIEWS {
        let converter = converter(ColourSpace::Srgb, view);
        for (bits, scale) in [(8, 1), (16, 257)] {
            let ramp: Vec<u16> = (0..256).map(|code| code * scale).collect();
            let planes = [&ramp[..], &[0; 256], &[u16::MAX; 256]];
            let mut out = [[0; 4]; 256];
            converter.convert(Row::Integer { planes, bits }, &mut out);
            assert!(
                out.into_iter()
                    .eq((0..=255).map(|code| [code, 0, 255, 255]))
            );
        }
    }
}

/// Only RGB pixels come from one table, where the colour space allows that.
#[test]
fn one_table_gives_the_same_colours_as_the_steps() {
    let samples: Vec<u16> = (0..1100).chain((0..=u16::MAX).step_by(29)).collect();
    let planes = [0, 1100, 2200].map(|start| &samples[start..]);

    for space in ColourSpace::ALL {
        let converter = converter(space, View::Srgb);
        let integers = [8, 10, 16].map(|bits| Row::Integer { planes, bits });
        for row in integers.into_iter().chain([Row::F16(planes)]) {
            let (mut rgb, mut rgba) = ([[0; 3]; 1100], [[0; 4]; 1100]);
            converter.convert(row, &mut rgb);
            converter.convert(row, &mut rgba);
            assert_eq!(rgb, rgba.map(|[r, g, b, _]| [r, g, b]), "{space:?}");
        }
    }
}

#[test]
fn nan_and_negative_values_are_black_and_infinity_is_white() {
    let floats = [f32::NAN, f32::NEG_INFINITY, -1.0, f32::INFINITY];
    let halves = [0x7e00, 0xfc00, 0xbc00, 0x7c00];
    let expected = [[0; 3], [0; 3], [0; 3], [255; 3]];
    for space in ColourSpace::ALL {
        for view in VIEWS.into_iter().chain([lut_view(None)]) {
            let converter = converter(space, view);
            let mut out = [[1; 3]; 4];
            converter.convert(Row::F16([&halves; 3]), &mut out);
            assert_eq!(convert(&converter, &floats.map(|value| [value; 3])), out);
            // Some log curves encode a little light as 0.
            let pairs = out.as_flattened().iter().zip(expected.as_flattened());
            let tolerance = if space.is_linear() && VIEWS.contains(&view) {
                0
            } else {
                19
            };
            assert!(
                pairs
                    .into_iter()
                    .all(|(found, expected)| found.abs_diff(*expected) <= tolerance),
                "{space} {view}: {out:?}"
            );
        }
    }
}

#[test]
fn a_nan_or_infinite_channel_counts_as_0_or_the_largest_half() {
    let given = [
        [f32::NAN, 0.5, 0.2],
        [0.5, f32::NEG_INFINITY, 0.2],
        [0.5, 0.2, f32::INFINITY],
    ];
    let replaced = [[0.0, 0.5, 0.2], [0.5, 0.0, 0.2], [0.5, 0.2, 65504.0]];
    for space in ColourSpace::ALL {
        for view in VIEWS.into_iter().chain([lut_view(None)]) {
            let converter = converter(space, view);
            assert_eq!(
                convert(&converter, &given),
                convert(&converter, &replaced),
                "{space} {view}"
            );
        }
    }
}

#[test]
fn a_lut_is_tetrahedral_and_receives_its_input_space() {
    let apply = |space, input, pixel| convert(&converter(space, lut_view(input)), &[pixel])[0];
    for pixel in [[0.2, 0.6, 0.8], [0.8, 0.2, 0.6], [0.6, 7.0, 0.2], [0.2; 3]] {
        assert_eq!(apply(ColourSpace::Logc3, None, pixel), [51; 3]);
    }
    // Middle grey is 0.4136 in ACEScct, and 0.391 in LogC3.
    assert_eq!(apply(ColourSpace::LinearRec709, None, [0.18; 3]), [105; 3]);
    assert_eq!(
        apply(ColourSpace::Acescg, Some(ColourSpace::Logc3), [0.18; 3]),
        [100; 3]
    );
    assert_eq!(
        apply(ColourSpace::Logc3, Some(ColourSpace::Acescg), [0.391; 3]),
        [46; 3]
    );
}

#[test]
fn a_missing_or_damaged_lut_is_refused() {
    let transform = Transform::new(ColourSpace::Acescg, lut_view(None));
    let damaged = Lut {
        size: 3,
        ..corner_lut()
    };
    assert_eq!(
        Converter::new(transform, None).err(),
        Some(Error::MissingLut)
    );
    assert_eq!(
        Converter::new(transform, Some(&damaged)).err(),
        Some(Error::DamagedLut)
    );
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(24))]

    /// Pieces are rendered by different processes, and must match where they join.
    #[test]
    fn results_depend_on_neither_order_nor_threads(
        space in prop::sample::select(&ColourSpace::ALL[..]),
        view in prop::sample::select(vec![View::Aces1, View::Aces2, lut_view(None)]),
        mut pixels in prop::collection::vec(
            prop::array::uniform3(prop_oneof![-0.1_f32..2.0, any::<u32>().prop_map(f32::from_bits)]),
            0..300,
        ),
    ) {
        let mut expected = convert(&converter(space, view), &pixels);
        expected.reverse();
        pixels.reverse();
        let shared = converter(space, view);
        std::thread::scope(|scope| {
            for _ in 0..2 {
                scope.spawn(|| assert_eq!(convert(&shared, &pixels), expected));
            }
        });
    }
}
