//! Tests of `.cube` files. The colours are those that `OpenColorIO` 2.6 computes with trilinear
//! interpolation.

use std::fmt::Write as _;

use super::*;

/// A grid whose output is its input.
fn identity(size: usize, head: &str) -> String {
    let mut text = format!("{head}LUT_3D_SIZE {size}\n");
    let of = |number: usize| f64::from(u32::try_from(number).unwrap());
    let step = |number: usize| of(number) / of(size - 1);
    for number in 0..size.pow(3) {
        let (red, green, blue) = (number % size, number / size % size, number / size / size);
        writeln!(text, "{} {:.6} {}", step(red), step(green), step(blue)).unwrap();
    }
    text
}

/// Compares colours for inputs in steps of 1/32.
fn check(file: &str, expected: &[([usize; 3], [u16; 3])]) {
    const SIZE: usize = 33;
    let (_, table) = read(file).unwrap();
    let (size, table) = table.sampled(SIZE, Domain::default());
    assert_eq!(size, SIZE);
    for (input, output) in expected {
        let [red, green, blue] = input;
        let index = 3 * (red + SIZE * (green + SIZE * blue));
        let found = &table[index..index + 3];
        let near = found
            .iter()
            .zip(output)
            .all(|(found, output)| found.abs_diff(*output) <= 1);
        assert!(near, "{input:?}: {found:?} instead of {output:?}");
    }
}

const GRID: &str = "0 0 0\n1 0 0\n0 .75 0\n1 .75 0\n0 .25 1\n1 .25 1\n0 1 1\n1 1 1\n";

#[test]
fn a_lut_is_read_with_its_title() {
    let head = "# by hand\nTITLE \"Day for night\"\nDOMAIN_MIN 0 0 0\n";
    let lut = parse(identity(2, head), "x", 65).unwrap();
    assert_eq!((lut.name.as_str(), lut.size), ("Day for night", 2));
    assert_eq!(lut.table[..6], [0, 0, 0, 65_535, 0, 0]);
    assert_eq!(parse(identity(3, ""), "name", 65).unwrap().name, "name");
}

#[test]
fn the_same_lut_is_read_however_it_was_saved() {
    let plain = identity(3, "");
    let expected = parse(&plain, "x", 65);
    let utf16 = |text: &str| text.encode_utf16().flat_map(u16::to_le_bytes).collect();
    let latin = [b"# f\xfcr Ren\xe9\n", plain.as_bytes()].concat();
    let files: [Vec<u8>; 10] = [
        format!("\u{feff}{plain}").into(),
        utf16(&format!("\u{feff}{plain}")),
        plain.replace('\n', "\r").into(),
        plain.replace('\n', "\r\n").into(),
        latin,
        plain.replace(' ', "\t").replace('.', ",").into(),
        plain.to_lowercase().into(),
        format!("BMD_TITLE day\n{plain}\n\n").into(),
        // The 1D input range is ignored if there is no 1D LUT.
        format!("LUT_1D_INPUT_RANGE 0.5 2\n{plain}").into(),
        format!("LUT_3D_INPUT_RANGE 0.0 1.0\n{plain}# end\n").into(),
    ];
    for file in files {
        assert_eq!(
            parse(&file, "x", 65),
            expected,
            "{}",
            String::from_utf8_lossy(&file)
        );
    }
}

#[test]
fn curves_come_before_the_grid() {
    let head =
        "LUT_1D_SIZE 3\nLUT_1D_INPUT_RANGE 0 1\nLUT_3D_SIZE 2\nLUT_3D_INPUT_RANGE -0.5 1.5\n";
    check(
        &format!("{head}0 0 0\n0.2 0.3 0.4\n1 1 1\n{GRID}"),
        &[
            ([0, 0, 0], [16384, 16384, 16384]),
            ([3, 29, 1], [17613, 37939, 17203]),
            ([8, 16, 24], [19661, 29491, 39321]),
            ([17, 9, 31], [24576, 28416, 47922]),
            ([32, 32, 32], [49151, 49151, 49151]),
        ],
    );
}

#[test]
fn each_channel_has_its_own_domain() {
    check(
        &format!("LUT_3D_SIZE 2\nDOMAIN_MIN -0.5 0 0.25\nDOMAIN_MAX 1.5 2 1\n{GRID}"),
        &[
            ([0, 0, 0], [16384, 0, 0]),
            ([3, 29, 1], [19456, 22272, 0]),
            ([8, 16, 24], [24576, 23210, 43690]),
            ([17, 9, 31], [33791, 22613, 62804]),
            ([32, 32, 32], [49151, 40959, 65535]),
        ],
    );
}

#[test]
fn curves_alone_are_a_lut_too() {
    let head = "LUT_1D_SIZE 4\nDOMAIN_MIN 0 -1 0\nDOMAIN_MAX 1 1 2\n";
    check(
        &format!("{head}0 0 0.1\n0.1 0.4 0.2\n0.5 0.6 0.6\n1 0.9 1\n"),
        &[
            ([0, 0, 0], [0, 32768, 6554]),
            ([3, 29, 1], [1843, 56217, 6861]),
            ([8, 16, 24], [4915, 44236, 16384]),
            ([17, 9, 31], [22118, 38297, 24985]),
            ([32, 32, 32], [65535, 58981, 26214]),
        ],
    );
}

#[test]
fn an_input_range_beyond_black_and_white_is_kept() {
    let read = |head: &str, level| parse_with_range(identity(2, head).as_bytes(), "x", 5, level);
    for (head, expected, white) in [
        ("LUT_3D_INPUT_RANGE 0 1.095\n", [0.0, 1.095], 65_535),
        ("DOMAIN_MIN -0.1 -0.1 -0.1\n", [-0.1, 1.0], 65_535),
        ("DOMAIN_MAX 1.5 1.25 1\n", [0.0, 1.5], 65_535),
        ("LUT_IN_VIDEO_RANGE\n", [-0.073_059, 1.094_749], 65_535),
        ("LUT_3D_INPUT_RANGE 0.25 0.5\n", [0.0, 1.0], 65_535),
        ("LUT_3D_INPUT_RANGE 0 16\n", [0.0, 1.0], 4096),
    ] {
        let (lut, is_linear) = read(head, FormatLevel::NEWEST).unwrap();
        let [first, last] = lut.input.levels(true);
        let error = (first - expected[0]).abs() + (last - expected[1]).abs();
        assert!(error < 2e-6, "{head}: {first} {last}");
        assert_eq!((lut.table.last(), is_linear), (Some(&white), white == 4096));

        let (old, _) = read(head, FormatLevel::new(6)).unwrap();
        assert_eq!(old.input, LutInput::Levels);
    }
}

#[test]
fn resolves_video_range_flags_cancel_out_in_an_identity_lut() {
    let flags = "LUT_IN_VIDEO_RANGE\nLUT_OUT_VIDEO_RANGE\n";
    let expected = [([0, 8, 32], [0, 16_384, 65_535])];
    check(&identity(2, flags), &expected);
    check(&format!("{flags}LUT_1D_SIZE 2\n0 0 0\n1 1 1"), &expected);
}

/// Regression test: nearest-neighbour resampling from 64 to 33 points shifted middle grey by 2/255.
#[test]
fn a_grid_that_does_not_fit_is_interpolated() {
    for (size, largest) in [(8, 5), (9, 5), (10, 9)] {
        let (_, table) = read(&identity(size, "")).unwrap();
        let (kept, table) = table.sampled(largest, Domain::default());
        assert_eq!(kept, largest);
        let last = largest - 1;
        for step in 0..=last {
            let exact = u16::try_from((65_535 * step + last / 2) / last).unwrap();
            let index = 3 * step * (1 + largest + largest.pow(2));
            for found in &table[index..index + 3] {
                assert!(found.abs_diff(exact) <= 1, "{size}: {found} for {exact}");
            }
        }
    }
    assert_eq!(parse(identity(17, ""), "x", 65).unwrap().size, 17);
}

#[test]
fn invalid_files_are_refused_with_a_reason() {
    let check = |text: &str, error: Error| assert_eq!(parse(text, "x", 65), Err(error), "{text}");
    let size = |line, most| Error::Size {
        line,
        least: 2,
        most,
    };
    let rows = |expected, found| Error::Rows { expected, found };
    check("", Error::NoSize);
    check("TITLE \"only\"", Error::NoSize);
    check("0 0 0", Error::NoSize);
    check("LUT_3D_SIZE 2\n1 2", Error::Numbers(2));
    check("LUT_3D_SIZE 2\n1 2 3 4", Error::Numbers(2));
    check("LUT_3D_SIZE 2\n0 0 0\nNaN 2 3", Error::Numbers(3));
    check("LUT_3D_SIZE x", size(1, 129));
    check("\nLUT_3D_SIZE 130", size(2, 129));
    check("LUT_1D_SIZE 1", size(1, 300_000));
    check("LUT_3D_SIZE 2\n0 0 0", rows(8, 1));
    check("LUT_1D_SIZE 2\n0 0 0\n1 1 1\n1 1 1", rows(2, 3));
    check("LUT_3D_INPUT_RANGE 1 0", Error::Range(1));
    check(
        "LUT_1D_SIZE 2\nDOMAIN_MAX 0 1 1\n0 0 0\n1 1 1",
        Error::Range(2),
    );
    check("LUT_1D_SIZE 2\n0 0 0\0", text::Error::Binary.into());
}
