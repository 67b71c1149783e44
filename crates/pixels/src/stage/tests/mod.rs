//! Tests of the frame stage and its colour steps.

#![expect(
    clippy::cast_precision_loss,
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "small numbers"
)]

mod frame;
mod reference;

use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use self::frame::{BT601, BT709, Frame, descriptions, grades, layouts, samples, tables, yuv420};
use super::*;
use crate::colour::{Grade, Lut, Step, apply_to_pixel};

/// Every instruction set that this processor has.
fn levels() -> Vec<Level> {
    let best = Level::new();
    let mut levels = vec![best, Level::baseline()];
    #[cfg(target_arch = "x86_64")]
    levels.extend(
        best.as_sse4_2()
            .map(Level::Sse4_2)
            .into_iter()
            .chain(best.as_avx2().map(Level::Avx2)),
    );
    levels.reverse();
    levels
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: 400,
        rng_seed: RngSeed::Fixed(1),
        failure_persistence: None,
        ..ProptestConfig::default()
    })]

    #[test]
    fn samples_match_the_reference(description in descriptions(), seed: u64) {
        let (input, output) = (&description.input, &description.output);
        let changes_colours = reference::changes_colours(&description);
        let has_short_weights = !changes_colours && (input.depth, output.depth) == (8, 8);
        // Random Y′CbCr is far outside the gamut, where a line has no room. The error of a short
        // weight grows with the contrast.
        let contrast = if changes_colours || has_short_weights { 30 } else { 100 };
        let frame = Frame::noise(*input, seed, contrast);
        let found = frame.converted(&description);

        let dithers = !changes_colours && input.depth > 8 && output.depth == 8;
        let rounding = if dithers { 0.875 } else if has_short_weights { 2.0 } else { 0.5 };
        let share = if description.colour.is_empty() { 0.0005 } else { 0.002 };
        let tolerance = rounding + share * f64::from(1 << output.depth);

        let expected = reference::render(&description, &frame);
        for ((index, x, y), expected) in samples(output).into_iter().zip(expected) {
            let found = f64::from(found.get(index, x, y));
            prop_assert!((found - expected).abs() <= tolerance, "{index} {x} {y}: {found} {expected}");
        }
        // Nothing was written between the samples.
        prop_assert!(found == Frame::new(*output, |index, x, y| found.get(index, x, y)));
    }

    #[test]
    fn instructions_threads_and_earlier_frames_change_no_byte(
        description in descriptions(),
        seed: u64,
    ) {
        let [earlier, frame] = [!seed, seed].map(|seed| Frame::noise(description.input, seed, 100));
        let expected = frame.converted(&description);
        for (level, threads) in levels().into_iter().zip([2, 3, 1, 5]) {
            let mut stage = Stage::with_level(&description, threads, level).unwrap();
            earlier.through(&mut stage).unwrap();
            prop_assert!(frame.through(&mut stage).unwrap() == expected, "{level:?}");
        }
    }

    #[test]
    fn an_identity_copies_exactly(layout in layouts(false), has_fields: bool, seed: u64) {
        let description = Description { has_fields, ..Description::new(layout, layout) };
        let frame = Frame::noise(layout, seed, 100);
        prop_assert!(description.is_identity());
        prop_assert!(frame.converted(&description) == frame);
    }

    #[test]
    fn a_lut_is_tetrahedral((size, table) in tables(), pixel in prop::array::uniform3(-0.2..1.2_f32)) {
        let found = apply_to_pixel(&[Step::Lut(Lut::new(size, &table).unwrap())], pixel);

        // Walk to the cell's opposite corner, along the axes in descending order of their fractions.
        let (size, last) = (usize::from(size), f64::from(size - 1));
        let positions = pixel.map(|value| f64::from(value).clamp(0.0, 1.0) * last);
        let cells = positions.map(|position| position.floor().min(last - 1.0));
        let mut axes = [0, 1, 2].map(|axis| (positions[axis] - cells[axis], size.pow(axis as u32)));
        axes.sort_by(|a, b| b.0.total_cmp(&a.0));
        for (channel, found) in found.into_iter().enumerate() {
            let value = |point: usize| f64::from(table[3 * point + channel]);
            let mut point = cells.iter().rev().fold(0, |sum, cell| sum * size + *cell as usize);
            let (mut expected, mut tolerance) = (value(point), 0.1);
            for (fraction, stride) in axes {
                let change = value(point + stride) - value(point);
                expected += fraction * change;
                // A fraction is rounded to 15 bits.
                tolerance += change.abs() / 65536.0;
                point += stride;
            }
            prop_assert!((f64::from(found) * 65535.0 - expected).abs() < tolerance);
        }
    }

    #[test]
    fn a_grade_follows_the_formula(
        grade in grades(),
        power in prop::array::uniform3(0.1..4.0_f32),
        pixel in prop::array::uniform3(-0.2..3.0_f32),
    ) {
        let found = apply_to_pixel(&[Step::Grade(Grade { power: Some(power), ..grade })], pixel);

        let rgb = [0, 1, 2].map(|channel| {
            let value = f64::from(pixel[channel] * grade.slope[channel] + grade.offset[channel]);
            if value > 0.0 { value.powf(power[channel].into()) } else { value }
        });
        let luma = 0.2126 * rgb[0] + 0.7152 * rgb[1] + 0.0722 * rgb[2];
        for (found, value) in found.into_iter().zip(rgb) {
            let expected = luma + f64::from(grade.saturation) * (value - luma);
            let tolerance = 3e-6 * rgb.into_iter().fold(1.0, f64::max);
            prop_assert!((f64::from(found) - expected).abs() < tolerance, "{found} {expected}");
        }
    }
}

/// Checks that a uniform frame of `from` becomes one of `to`, at another size.
#[track_caller]
fn check_levels((input, from): (Layout, [u16; 4]), (output, to): (Layout, [u16; 4])) {
    let frame = Frame::new(input, |index, _, _| from[index]);
    let found = frame.converted(&Description::new(input, output));
    for (index, x, y) in samples(&output) {
        assert_eq!(found.get(index, x, y), to[index], "{index} {x} {y}");
    }
}

#[test]
fn levels_are_exact() {
    let (eight, ten) = (yuv420(300, 40, 8), yuv420(130, 26, 10));
    let full = |layout| Layout {
        is_full_range: true,
        ..layout
    };
    for luma in [16, 77, 128, 235] {
        let (narrow, wide) = ([luma, 128, 240, 0], [4 * luma, 512, 960, 0]);
        check_levels((eight, narrow), (ten, wide));
        check_levels((ten, wide), (eight, narrow));
    }
    check_levels((full(eight), [0, 128, 255, 0]), (ten, [64, 512, 958, 0]));
    check_levels((full(eight), [255, 128, 1, 0]), (ten, [940, 512, 66, 0]));
    check_levels((full(ten), [1023, 512, 512, 0]), (ten, [940, 512, 512, 0]));
    check_levels((ten, [940, 512, 512, 0]), (full(eight), [255, 128, 128, 0]));

    let with_alpha = |layout: Layout| Layout {
        alpha: Some(Component {
            plane: 3,
            ..layout.components[0]
        }),
        ..layout
    };
    check_levels(
        (with_alpha(eight), [16, 128, 128, 255]),
        (with_alpha(ten), [64, 512, 512, 1023]),
    );
    check_levels(
        (eight, [16, 128, 128, 0]),
        (with_alpha(ten), [64, 512, 512, 1023]),
    );
}

#[test]
fn matrices_give_the_published_colour_bars() {
    let rgb = Layout {
        is_full_range: true,
        ..Layout::planar(20, 10, Model::Rgb, 8)
    };
    let yuv = |kr_kb, depth| {
        let chroma = [Subsampling::Cosited(2), Subsampling::Full];
        Layout::planar(14, 6, Model::Yuv { kr_kb, chroma }, depth)
    };
    check_levels((rgb, [255, 0, 0, 0]), (yuv(BT709, 10), [250, 409, 960, 0]));
    check_levels((rgb, [0, 255, 0, 0]), (yuv(BT709, 10), [691, 167, 105, 0]));
    check_levels((rgb, [0, 0, 255, 0]), (yuv(BT601, 8), [41, 240, 110, 0]));
    check_levels(
        (yuv(BT709, 10), [250, 409, 960, 0]),
        (yuv(BT601, 8), [81, 90, 240, 0]),
    );
    for grey in 16..=235 {
        let wide = [4 * grey, 512, 512, 0];
        check_levels((yuv(BT601, 8), [grey, 128, 128, 0]), (yuv(BT709, 10), wide));
    }
}

#[test]
fn dithering_keeps_the_levels_of_10_bits() {
    let description = Description::new(yuv420(4, 4, 10), yuv420(4, 4, 8));
    for code in 400..404 {
        let found = Frame::new(description.input, |_, _, _| code).converted(&description);
        let block = [(0, 0), (1, 0), (0, 1), (1, 1)].map(|(x, y)| found.get(0, x, y));
        assert_eq!(block.iter().sum::<u16>(), code);
    }
}

#[test]
fn fields_do_not_mix() {
    let description = Description {
        has_fields: true,
        ..Description::new(yuv420(40, 486, 8), yuv420(20, 270, 8))
    };
    let lines = |_, _, y: usize| [50, 200][y % 2];
    let found = Frame::new(description.input, lines).converted(&description);
    assert!(found == Frame::new(description.output, lines));
}

#[test]
fn a_zone_plate_does_not_alias() {
    const SIDE: usize = 720;

    // The frequency grows from the corner, to the input's limit at the opposite edges.
    let plate = Frame::new(yuv420(SIDE as u32, SIDE as u32, 10), |_, x, y| {
        let phase = std::f64::consts::PI * (x * x + y * y) as f64 / (2 * SIDE) as f64;
        (512.0 + 400.0 * phase.cos()) as u16
    });
    for side in [360, 240, 180, 100] {
        let found = plate.converted(&Description::new(plate.layout, yuv420(side, side, 10)));
        // The output's limit lies at this column and row.
        let (side, limit) = (side as usize, (side * side) as usize / SIDE);
        let amplitude = |x, y| found.get(0, x, y).abs_diff(512);

        let aliased =
            (limit * 7 / 4..side - 2).flat_map(|far| [amplitude(far, 2), amplitude(2, far)]);
        assert!(aliased.max() < Some(20), "{side}");
        let kept = (limit / 4..=limit / 2).map(|x| amplitude(x, 0));
        assert!(kept.max() > Some(360), "{side}");
    }
}

#[test]
fn fine_lines_keep_their_contrast_down_the_ladder() {
    // A sine wave with a period of 12 samples, which becomes 4 in the smallest rendition.
    let wave = [128, 178, 215, 228, 215, 178, 128, 78, 41, 28, 41, 78];
    let mut frame = Frame::new(yuv420(1920, 2, 8), |_, x, _| wave[x % 12]);
    for width in [1280, 852, 640] {
        frame = frame.converted(&Description::new(frame.layout, yuv420(width, 2, 8)));
    }

    let power = |sample: u16| u32::from(sample.abs_diff(128)).pow(2);
    let found: u32 = (100..112).map(|x| power(frame.get(0, x, 0))).sum();
    let percent = found * 100 / wave.map(power).iter().sum::<u32>();
    assert!((95..=115).contains(&percent), "{percent} %");
}

#[test]
fn unsupported_descriptions_are_refused() {
    let changes: [fn(&mut Description); 10] = [
        |it| it.input.width = 0,
        |it| it.input.depth = 7,
        |it| it.input.shift = 2,
        |it| it.input.components[1].step = 0,
        |it| it.output.components[1].plane = 0,
        |it| it.output.model = Model::Grey,
        |it| it.crop.x = u32::MAX,
        |it| it.target.height = 9,
        |it| it.rotation = 45,
        |it| (it.rotation, it.has_fields) = (90, true),
    ];
    for change in changes {
        let mut description = Description::new(yuv420(8, 8, 8), yuv420(8, 8, 8));
        change(&mut description);
        let result = Stage::new(&description, 1);
        assert!(
            matches!(result, Err(Error::Unsupported(_))),
            "{description:?}"
        );
    }
}

#[test]
fn a_short_plane_is_an_error() {
    let description = Description::new(yuv420(9, 9, 10), yuv420(4, 4, 8));
    let mut stage = Stage::new(&description, 1).unwrap();
    let mut frame = Frame::noise(description.input, 0, 100);
    let input = frame.planes.iter().map(|it| Plane {
        bytes: &it.bytes[..],
        stride: it.stride,
    });
    assert_eq!(
        stage.run(&input.collect::<Vec<_>>(), &mut []),
        Err(Error::ShortPlane)
    );

    frame.planes[2].bytes.pop();
    assert_eq!(frame.through(&mut stage), Err(Error::ShortPlane));
}
