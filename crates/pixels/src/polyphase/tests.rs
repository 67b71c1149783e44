//! Tests the kernels of the polyphase scaler against each other.

use super::*;

/// Scales a plane whose samples are `sample(index)`, with the portable kernels and with the best
/// ones that the processor has.
fn scale(from: (u32, u32), to: (u32, u32), sample: impl Fn(u32) -> u8) -> [Vec<u8>; 2] {
    let shape = |(width, height)| Shape {
        width,
        height,
        stride: width,
    };
    let scaler = PolyphaseScaler::new(shape(from), shape(to));
    let mut scaler = scaler.unwrap_or_else(|| panic!("{from:?} to {to:?} has no fast method"));
    let plane: Vec<u8> = (0..from.0 * from.1).map(sample).collect();
    let (input, stride) = ((&plane[..], from.0 as usize), to.0 as usize);
    let [mut portable, mut best] = [1, 2].map(|fill| vec![fill; stride * to.1 as usize]);
    let done = scaler.scale_with(portable::Portable, input, (&mut portable, stride));
    assert_eq!(done, Some(()));
    assert_eq!(scaler.scale(input, (&mut best, stride)), Some(()));
    [portable, best]
}

/// Pairs of sizes with ratios from 1:1 to almost 4:1, and widths that end anywhere in a vector.
fn sizes() -> impl Iterator<Item = ((u32, u32), (u32, u32))> {
    (32..100_u32).flat_map(|width| {
        let widths = width / 4 + 2..=width;
        widths.map(move |new| {
            (
                (width, 24),
                (new, 24 * new / width + u32::from(new < width)),
            )
        })
    })
}

#[test]
fn all_kernels_give_the_same_samples() {
    // The sharpest possible edges, so that sums exceed the range of a byte on both sides.
    let edges = |at: u32| {
        if (at * at / 7).is_multiple_of(2) {
            255
        } else {
            0
        }
    };
    for (from, to) in sizes() {
        let [portable, best] = scale(from, to, edges);
        assert!(portable == best, "{from:?} to {to:?}");
    }
}

#[test]
fn a_uniform_plane_keeps_its_level() {
    for ((from, to), level) in sizes().zip((0..=255).cycle()) {
        let scaled = scale(from, to, |_| level).concat();
        assert!(scaled.iter().all(|it| *it == level), "{from:?} to {to:?}");
    }
}

#[test]
fn filters_are_centred_on_their_output_sample() {
    for (from, to) in [(1920, 1280), (1280, 852), (1920, 852), (1920, 640)] {
        let filters = Filter::all(from, to).unwrap();
        for (at, filter) in (0..to - 4).zip(&filters).skip(4) {
            let taps = (0..).zip(filter.weights);
            let moment: i32 = taps.map(|(tap, weight)| tap * i32::from(weight)).sum();
            let first = f64::from(u32::try_from(filter.first).unwrap());
            let centre = first + f64::from(moment) / f64::from(1 << WEIGHT_BITS);
            let error = (centre + 0.5) * f64::from(to) / f64::from(from) - (f64::from(at) + 0.5);
            assert!(error.abs() < 0.06, "{from} to {to} at {at}: {error}");
        }
    }
}
