//! Compares decoded frames of our own encoder with the scaled source.

use pixels::{Scaler, Shape};

use super::*;
use crate::{Encoder, Format, Profile, Samples, Scan};

pub(super) const LAYOUTS: [Layout; 4] = [
    layout(Chroma::Yuv420, Depth::Eight),
    layout(Chroma::Yuv422, Depth::Eight),
    layout(Chroma::Yuv420, Depth::Ten),
    layout(Chroma::Yuv422, Depth::Ten),
];
/// Offsets in a frame of our encoder.
const MATRICES: usize = 28;
const PICTURE: usize = MATRICES + 128;

const fn layout(chroma: Chroma, depth: Depth) -> Layout {
    Layout { chroma, depth }
}

/// An 8-bit plane of diagonal waves, whose direction depends on `plane`.
#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "within 28 to 228"
)]
fn waves(plane: usize, width: u16, height: u16) -> Vec<u8> {
    let (across, down) = [(0.31, 0.23), (0.11, -0.07), (-0.05, 0.09)][plane];
    let sample = move |x, y| 128.0 + 100.0 * (f32::from(x) * across + f32::from(y) * down).sin();
    let line = |y| (0..width).map(move |x| sample(x, y).round() as u8);
    (0..height).flat_map(line).collect()
}

pub(super) fn encoded(width: u16, height: u16, scan: Scan) -> Vec<u8> {
    let widths = [width, width.div_ceil(2), width.div_ceil(2)];
    let planes: [Vec<u8>; 3] = std::array::from_fn(|plane| {
        let samples = waves(plane, widths[plane], height).into_iter();
        samples
            .flat_map(|sample| (u16::from(sample) * 4).to_le_bytes())
            .collect()
    });
    let mut encoder = Encoder::new(Format {
        profile: Profile::Lt,
        width,
        height,
        scan,
        colour: [9, 16, 9],
    });
    let samples = std::array::from_fn(|plane| Samples {
        bytes: &planes[plane],
        stride: usize::from(widths[plane]) * 2,
    });
    encoder.encode(samples).unwrap()
}

/// Decodes `count` bands with `decode`, and checks that nothing is written outside the image.
pub(super) fn decoded_with(
    bytes: &[u8],
    layout: Layout,
    count: usize,
    decode: fn(Band<'_>) -> Result<(), Error>,
) -> Result<[Vec<u8>; 3], Error> {
    const PADDING: usize = 5;
    let frame = Frame::parse(bytes)?;
    let sample_bytes = if layout.depth == Depth::Ten { 2 } else { 1 };
    let mut planes = frame.plane_sizes(layout.chroma).map(|(width, height)| {
        let stride = width * sample_bytes + PADDING;
        (vec![0; stride * (height + 1)], stride)
    });
    let targets = planes.each_mut().map(|(bytes, stride)| Target {
        bytes,
        stride: *stride,
    });
    frame
        .bands(layout, targets, count)?
        .into_iter()
        .try_for_each(decode)?;
    Ok(planes.map(|(bytes, stride)| {
        let (image, below) = bytes.split_at(bytes.len() - stride);
        assert!(below.iter().all(|byte| *byte == 0));
        assert!(
            image
                .chunks(stride)
                .all(|line| line.ends_with(&[0; PADDING]))
        );
        let lines = image.chunks(stride).map(|line| &line[..stride - PADDING]);
        lines.collect::<Vec<_>>().concat()
    }))
}

#[expect(
    clippy::redundant_closure_for_method_calls,
    reason = "generic over the lifetime"
)]
pub(super) fn decoded(bytes: &[u8], layout: Layout) -> Result<[Vec<u8>; 3], Error> {
    decoded_with(bytes, layout, 1, |band| band.decode())
}

#[test]
fn frames_match_the_scaled_source() {
    // Each row has slices of 8, 4, 2 and 1 macroblocks, and the last macroblocks are incomplete.
    let (width, height) = (236, 76);
    let bytes = encoded(width, height, Scan::Progressive);
    let frame = Frame::parse(&bytes).unwrap();
    assert_eq!(
        (frame.coded_size(), frame.colour()),
        ((width, height), [9, 16, 9])
    );
    let shape = |width: usize, height: usize| {
        let [width, height] = [width, height].map(|side| u32::try_from(side).unwrap());
        Shape {
            width,
            height,
            stride: width,
        }
    };
    for layout in LAYOUTS {
        let sizes = frame.plane_sizes(layout.chroma);
        for (plane, found) in decoded(&bytes, layout).unwrap().into_iter().enumerate() {
            let width = if plane == 0 { width } else { width / 2 };
            let source = waves(plane, width, height);
            let (columns, lines) = sizes[plane];
            let mut expected = vec![0; columns * lines];
            let from = (&source[..], shape(width.into(), height.into()));
            Scaler::default()
                .scale(from, (&mut expected, shape(columns, lines)))
                .unwrap();
            let found: Vec<u16> = match layout.depth {
                Depth::Eight => found.iter().map(|sample| u16::from(*sample) * 4).collect(),
                Depth::Ten => found
                    .as_chunks()
                    .0
                    .iter()
                    .copied()
                    .map(u16::from_le_bytes)
                    .collect(),
            };
            let errors = found.iter().zip(&expected);
            let errors = errors.map(|(a, b)| usize::from(a.abs_diff(u16::from(*b) * 4)));
            // In 10-bit steps. A luma shift of half a source pixel would give about 40.
            let mean = errors.sum::<usize>() / expected.len();
            assert!(mean <= 5, "{layout:?}, plane {plane}: {mean}");
        }
    }
}

#[test]
#[expect(
    clippy::redundant_closure_for_method_calls,
    reason = "generic over the lifetime"
)]
fn every_size_decodes_identically_in_bands_and_without_simd() {
    for (width, height) in [(1, 1), (2, 2), (17, 33), (50, 34), (131, 47), (256, 64)] {
        let bytes = encoded(width, height, Scan::Progressive);
        for layout in LAYOUTS {
            let whole = decoded(&bytes, layout).unwrap();
            if layout.depth == Depth::Eight {
                assert!(!whole.concat().contains(&0), "every sample is written");
            }
            for count in [0, 2, 3, 100] {
                let parts = decoded_with(&bytes, layout, count, |band| band.decode_portable());
                assert!(
                    parts.unwrap() == whole,
                    "{width}x{height} {layout:?} {count}"
                );
            }
        }
    }
}

#[test]
fn omitted_matrices_have_their_defaults() {
    let original = encoded(48, 32, Scan::Progressive);
    let with = |flags: u8, matrices: &[[u8; 64]]| {
        let mut bytes = [
            &original[..MATRICES],
            &matrices.concat(),
            &original[PICTURE..],
        ]
        .concat();
        bytes[9] = u8::try_from(20 + matrices.len() * 64).unwrap();
        bytes[MATRICES - 1] = flags;
        decoded(&bytes, LAYOUTS[3]).unwrap()
    };
    let (default, custom) = ([4; 64], [3; 64]);
    assert_eq!(with(0b00, &[]), with(0b11, &[default, default]));
    assert_eq!(with(0b10, &[custom]), with(0b11, &[custom, custom]));
    assert_eq!(with(0b01, &[custom]), with(0b11, &[default, custom]));
    let (mixed, plain) = (with(0b01, &[custom]), with(0b00, &[]));
    assert!(mixed[0] == plain[0] && mixed[1] != plain[1]);
}

#[test]
fn other_variants_are_unsupported() {
    let error = |bytes: &[u8]| Frame::parse(bytes).unwrap_err();
    let interlaced = encoded(32, 32, Scan::TopFieldFirst);
    assert_eq!(error(&interlaced), Error::Unsupported("with interlacing"));
    let mut bytes = encoded(32, 32, Scan::Progressive);
    bytes[25] |= 2;
    assert_eq!(error(&bytes), Error::Unsupported("with alpha"));
    bytes[4..8].copy_from_slice(b"prrf");
    assert_eq!(error(&bytes), Error::Unsupported("RAW"));
}

#[test]
fn truncated_zeroed_and_oversized_frames_are_damaged() {
    let bytes = encoded(48, 32, Scan::Progressive);
    for length in 0..bytes.len() {
        assert_eq!(Frame::parse(&bytes[..length]).unwrap_err(), Error::Damaged);
    }
    let mut huge = bytes.clone();
    huge[16..20].fill(0xff);
    assert_eq!(Frame::parse(&huge).unwrap_err(), Error::Damaged);
    // Skips the picture header, the sizes of four slices and the first slice header.
    let mut zeroed = bytes;
    zeroed[PICTURE + 8 + 8 + 6 + 12..][..8].fill(0);
    assert_eq!(decoded(&zeroed, LAYOUTS[0]), Err(Error::Damaged));
}

#[test]
fn small_targets_are_refused() {
    let bytes = encoded(32, 32, Scan::Progressive);
    let frame = Frame::parse(&bytes).unwrap();
    for (length, stride, fits) in [(256, 16, true), (255, 16, false), (256, 15, false)] {
        let mut planes = [(); 3].map(|()| vec![0; length]);
        let targets = planes.each_mut().map(|bytes| Target { bytes, stride });
        assert_eq!(frame.bands(LAYOUTS[0], targets, 1).is_ok(), fits);
    }
}
