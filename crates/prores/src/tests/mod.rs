//! Test images, and helpers that encode and decode them.

mod damage;
mod decoding;
mod encoding;
mod fuzz;
mod libavcodec;

use fearless_simd::Level;

use crate::decode::{Error, Frame, Size, Target};
use crate::{Encoder, Format, Profile, Samples, Scan};

const PROFILES: [Profile; 5] = [
    Profile::Proxy,
    Profile::Lt,
    Profile::Standard,
    Profile::Hq,
    Profile::P4444,
];
const SCANS: [Scan; 3] = [
    Scan::Progressive,
    Scan::TopFieldFirst,
    Scan::BottomFieldFirst,
];

/// Offsets in a frame of our encoder.
const MATRICES: usize = 28;
const PICTURE: usize = MATRICES + 128;

/// The sample of a plane at a column and a line, from 0 to 1.
type Pattern = fn(usize, u16, u16) -> f32;

/// The planes of a frame, without padding.
#[derive(Debug, Clone)]
struct Image {
    format: Format,
    planes: Vec<Vec<u16>>,
}

fn format(profile: Profile, width: u16, height: u16) -> Format {
    Format {
        profile,
        width,
        height,
        scan: Scan::Progressive,
        colour: [9, 16, 9],
        pixel_aspect: (1, 1),
        depth: if profile == Profile::P4444 { 12 } else { 10 },
        alpha_depth: None,
    }
}

/// Diagonal waves, whose direction depends on the plane.
fn waves(plane: usize, x: u16, y: u16) -> f32 {
    let (across, down) = [(0.31, 0.23), (0.11, -0.07), (-0.05, 0.09), (0.02, 0.3)][plane];
    0.5 + 0.39 * (f32::from(x) * across + f32::from(y) * down).sin()
}

fn noise(plane: usize, x: u16, y: u16) -> f32 {
    let seed = (plane as u64) << 32 | u64::from(x) << 16 | u64::from(y);
    let mix = |value: u64| (value ^ value >> 29).wrapping_mul(0x9e37_79b9_7f4a_7c15);
    f32::from((mix(mix(mix(seed))) >> 48) as u16) / 65535.0
}

fn grain(plane: usize, x: u16, y: u16) -> f32 {
    waves(plane, x, y) + (noise(plane, x, y) - 0.5) / 16.0
}

impl Image {
    #[expect(
        clippy::cast_possible_truncation,
        clippy::cast_sign_loss,
        reason = "patterns are within 0 to 1"
    )]
    fn new(format: Format, pattern: Pattern) -> Self {
        let depths = [format.depth; 3].into_iter().chain(format.alpha_depth);
        let planes = depths.enumerate().map(|(plane, depth)| {
            let white = f32::from(u16::MAX >> (16 - depth));
            let sample = move |x, y| (pattern(plane, x, y) * white).round() as u16;
            let line = move |y| (0..width(&format, plane)).map(move |x| sample(x, y));
            (0..format.height).flat_map(line).collect()
        });

        Self {
            format,
            planes: planes.collect(),
        }
    }

    fn encode(&self) -> Vec<u8> {
        self.encode_with(&mut Encoder::new(self.format)).unwrap()
    }

    fn encode_with(&self, encoder: &mut Encoder) -> Option<Vec<u8>> {
        let planes: Vec<Vec<u8>> = self.planes.iter().map(|plane| to_bytes(plane)).collect();
        let samples = planes.iter().enumerate().map(|(plane, bytes)| Samples {
            bytes,
            stride: usize::from(width(&self.format, plane)) * 2,
        });
        encoder.encode(&samples.collect::<Vec<_>>())
    }
}

fn width(format: &Format, plane: usize) -> u16 {
    let is_subsampled = plane > 0 && format.profile != Profile::P4444;
    format.width.div_ceil(1 + u16::from(is_subsampled))
}

/// Decodes `frame` in `count` bands. Checks that exactly the image is written, even after an error.
fn decode_with(frame: &Frame<'_>, size: Size, count: usize) -> Result<[Vec<u16>; 3], Error> {
    const PADDING: usize = 3;

    let sizes = frame.plane_sizes(size);
    let mut planes = sizes.map(|(width, height)| {
        let stride = (width + PADDING) * 2;
        (vec![0; stride * (height + 1)], stride)
    });
    let targets = planes.each_mut().map(|(bytes, stride)| Target {
        bytes,
        stride: *stride,
    });
    let bands = frame.bands(size, targets, count)?.into_iter();
    let result = bands
        .map(crate::decode::Band::decode)
        .fold(Ok(()), Result::and);

    let planes = std::array::from_fn(|plane| {
        let (width, height) = sizes[plane];
        let mut samples = to_samples(&planes[plane].0);
        for (at, sample) in samples.iter().enumerate() {
            let is_visible = at % (width + PADDING) < width && at / (width + PADDING) < height;
            assert_eq!(*sample != 0, is_visible, "plane {plane}, sample {at}");
        }
        samples.retain(|sample| *sample != 0);
        samples
    });
    result.map(|()| planes)
}

fn decode(bytes: &[u8], size: Size) -> Result<[Vec<u16>; 3], Error> {
    decode_with(&Frame::parse(bytes)?, size, 1)
}

/// All instruction sets that this processor has.
fn instruction_sets() -> Vec<Level> {
    let best = Level::new();
    #[cfg(target_arch = "x86_64")]
    let others = [
        best.as_sse4_2().map(Level::Sse4_2),
        best.as_avx2().map(Level::Avx2),
    ];
    #[cfg(not(target_arch = "x86_64"))]
    let others = [None];

    others
        .into_iter()
        .flatten()
        .chain([Level::baseline(), best])
        .collect()
}

/// The peak signal-to-noise ratio of samples with `depth` bits, in dB.
fn psnr(found: &[u16], expected: &[u16], depth: u8) -> f64 {
    assert_eq!(found.len(), expected.len());
    let errors = found
        .iter()
        .zip(expected)
        .map(|(one, other)| one.abs_diff(*other));
    let squares: f64 = errors.map(|error| f64::from(error).powi(2)).sum();
    let count = f64::from(u32::try_from(found.len()).unwrap());
    10.0 * (f64::from(1_u32 << depth).powi(2) * count / squares).log10()
}

fn to_bytes(samples: &[u16]) -> Vec<u8> {
    samples.iter().copied().flat_map(u16::to_le_bytes).collect()
}

fn to_samples(bytes: &[u8]) -> Vec<u16> {
    bytes
        .as_chunks()
        .0
        .iter()
        .copied()
        .map(u16::from_le_bytes)
        .collect()
}
