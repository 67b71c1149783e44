//! Tests of the converter's geometry, rounding and kernels.

use proptest::prelude::*;

use super::Siting::{Centred, Cosited, Full};
use super::*;

fn format(width: (u32, Siting), height: (u32, Siting), depth: u8) -> Format {
    let axis = |(pixels, siting)| Axis { pixels, siting };
    Format {
        width: axis(width),
        height: axis(height),
        depth,
    }
}

/// Converts the plane whose samples `value` gives by column and line.
fn converted(from: Format, to: Format, value: impl Fn(usize, usize) -> usize) -> Vec<Vec<usize>> {
    let size = |format: Format| usize::from(format.depth.div_ceil(8));
    let mut input = Vec::new();
    for y in 0..from.height.samples() {
        for x in 0..from.width.samples() {
            input.extend_from_slice(&value(x, y).to_le_bytes()[..size(from)]);
        }
    }
    let mut output = vec![0; to.line_bytes() * to.height.samples()];
    let mut converter = Converter::new(from, to).unwrap();
    let done = converter.convert((&input, from.line_bytes()), (&mut output, to.line_bytes()));
    assert_eq!(done, Some(()));
    let sample = |bytes: &[u8]| {
        bytes
            .iter()
            .rev()
            .fold(0, |sum, at| sum << 8 | usize::from(*at))
    };
    let line = |line: &[u8]| line.chunks(size(to)).map(sample).collect();
    output.chunks(to.line_bytes()).map(line).collect()
}

#[test]
fn samples_keep_their_position_in_the_frame() {
    // Twice the distance in pixels from the edge of the frame.
    let position = |siting, at: usize| match siting {
        Full => 2 * at + 1,
        Centred => 4 * at + 2,
        Cosited => 4 * at + 1,
    };
    for old in [Full, Centred, Cosited] {
        for new in [Centred, Cosited] {
            for zoom in [2, 4] {
                let pixels = 32 * u32::try_from(zoom).unwrap();
                let from = format((pixels, old), (pixels, old), 10);
                let to = format((32, new), (32, new), 10);
                let across = converted(from, to, |x, _| 3 * position(old, x));
                let down = converted(from, to, |_, y| 3 * position(old, y));
                for at in 3..13 {
                    let expected = 3 * zoom * position(new, at);
                    let found = (across[8][at], down[at][8]);
                    assert_eq!(found, (expected, expected), "{old:?} to {new:?}, {zoom}:1");
                }
            }
        }
    }
}

#[test]
fn black_grey_and_white_keep_their_levels() {
    for (depth, new_depth) in [(8, 8), (8, 10), (10, 8), (10, 10), (12, 8), (12, 10)] {
        for pixels in [20, 30, 60, 67, 200] {
            for level in [16, 128, 235] {
                let from = format((pixels, Full), (pixels, Full), depth);
                let to = format((30, Cosited), (30, Centred), new_depth);
                let found = converted(from, to, |_, _| level << (depth - 8)).concat();
                assert_eq!(found, [level << (new_depth - 8); 225], "{from:?}");
            }
        }
    }
}

#[test]
fn dither_keeps_the_levels_between_8_bit_steps() {
    let format = |depth| format((20, Full), (4, Full), depth);
    for level in 400..408 {
        let found = converted(format(10), format(8), |_, _| level).concat();
        assert_eq!(found.iter().sum::<usize>() * 4, level * found.len());
        assert!(found.iter().all(|found| (found * 4).abs_diff(level) < 4));
    }
}

#[test]
fn overshoot_at_an_edge_is_clipped() {
    for (depth, max) in [(8, 255), (10, 1023)] {
        let from = format((64, Full), (4, Full), 10);
        let to = format((32, Full), (2, Full), depth);
        let found = converted(from, to, |x, _| if x < 32 { 0 } else { 1023 });
        assert!(found[0].is_sorted(), "{found:?}");
        assert_eq!((found[0][14], found[0][17]), (0, max));
    }
}

fn any_format() -> impl Strategy<Value = Format> {
    let pixels = || prop_oneof![1..150_u32, prop::sample::select(vec![18, 36, 72, 144])];
    let axis = || (pixels(), prop::sample::select(vec![Full, Centred, Cosited]));
    let depth = prop::sample::select(vec![8, 10, 12]);
    (axis(), axis(), depth).prop_map(|(width, height, depth)| format(width, height, depth))
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: 2000,
        rng_seed: prop::test_runner::RngSeed::Fixed(1),
        ..ProptestConfig::default()
    })]

    /// The input is random bytes, so it includes samples that exceed their bit depth.
    #[test]
    fn every_processor_gives_the_same_samples(from in any_format(), to in any_format(), seed: u32) {
        let strides = (from.line_bytes() + 3, to.line_bytes() + 5);
        let next = |state: &u32| Some(state.wrapping_mul(1_664_525).wrapping_add(1_013_904_223));
        let noise = std::iter::successors(Some(seed), next).map(|state| state.to_be_bytes()[0]);
        let input: Vec<u8> = noise.take(strides.0 * from.height.samples() - 3).collect();
        let mut fastest = vec![7; strides.1 * to.height.samples()];
        let mut portable = fastest.clone();
        let mut converter = Converter::new(from, to).unwrap();
        converter.convert((&input, strides.0), (&mut fastest, strides.1)).unwrap();
        let output = (&mut portable[..], strides.1);
        converter.convert_with(portable::Portable, (&input, strides.0), output).unwrap();
        prop_assert_eq!(&fastest, &portable);
        prop_assert!(fastest.chunks(strides.1).all(|line| line.ends_with(&[7; 5])));
        let short = converter.convert((&input[1..], strides.0), (&mut fastest, strides.1));
        prop_assert_eq!(short, None);
    }
}
