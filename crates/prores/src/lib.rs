//! Pure: encoder for Apple ProRes 422 (SMPTE RDD 36), and a half-resolution decoder in [`decode`].
//!
//! A frame is cut into slices of up to eight macroblocks. All code between [`Encoder::encode`] and a
//! slice is inlined, so that it is compiled for AVX2 as well.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]
#![allow(
    clippy::inline_always,
    reason = "inlined code is compiled for the target features of its caller"
)]

mod bits;
pub mod decode;
mod levels;
mod picture;
mod quantiser;
mod rate;
mod slice;
mod tables;
mod transform;

use levels::Levels;
use picture::{Picture, Plane};
use slice::Slice;
use tables::{LT, Matrices, PROXY};

/// The ProRes profile, which sets the target bit rate and the quantisation matrices.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Profile {
    Proxy,
    Lt,
}

/// Whether frames are progressive or interlaced, and their field order.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Scan {
    Progressive,
    TopFieldFirst,
    BottomFieldFirst,
}

/// Properties shared by all frames of a video.
#[derive(Debug, Clone, Copy)]
pub struct Format {
    pub profile: Profile,
    pub width: u16,
    pub height: u16,
    pub scan: Scan,
    /// Colour primaries, transfer characteristics and matrix coefficients (ITU-T H.273).
    pub colour: [u8; 3],
}

/// A luma or chroma plane of 10-bit samples in little-endian 16-bit words. Lines start `stride`
/// bytes apart.
#[derive(Debug, Clone, Copy)]
pub struct Samples<'a> {
    pub bytes: &'a [u8],
    pub stride: usize,
}

/// Encodes one frame at a time. The output for a frame is deterministic and does not depend on
/// earlier frames.
#[derive(Debug)]
pub struct Encoder {
    format: Format,
    slice: Box<Slice>,
    levels: Box<Levels>,
    /// The slices from which the size of a frame is estimated.
    sample: Vec<Slice>,
}

impl Profile {
    fn matrices(self) -> &'static Matrices {
        match self {
            Self::Proxy => &PROXY,
            Self::Lt => &LT,
        }
    }
}

impl Encoder {
    pub fn new(format: Format) -> Self {
        Self {
            format,
            slice: Box::default(),
            levels: Box::default(),
            sample: Vec::new(),
        }
    }

    /// Encodes a frame from a luma plane and two half-width chroma planes. Returns `None` if a
    /// plane is too small.
    pub fn encode(&mut self, samples: [Samples<'_>; 3]) -> Option<Vec<u8>> {
        #[cfg(target_arch = "x86_64")]
        if std::arch::is_x86_feature_detected!("avx2") {
            #[expect(unsafe_code, reason = "the processor has AVX2")]
            // SAFETY: AVX2, the only feature that the function requires, was detected above.
            return unsafe { self.encode_avx2(samples) };
        }
        self.encode_frame(samples)
    }

    /// Encodes a frame with the same code as [`Self::encode`], compiled for AVX2.
    #[cfg(target_arch = "x86_64")]
    #[target_feature(enable = "avx2")]
    fn encode_avx2(&mut self, samples: [Samples<'_>; 3]) -> Option<Vec<u8>> {
        self.encode_frame(samples)
    }

    #[inline(always)]
    fn encode_frame<'a>(&mut self, samples: [Samples<'a>; 3]) -> Option<Vec<u8>> {
        let [width, height] = [self.format.width, self.format.height].map(usize::from);
        // Each field is coded as a separate picture.
        let first_lines: &[usize] = match self.format.scan {
            Scan::Progressive => &[0],
            Scan::TopFieldFirst => &[0, 1],
            Scan::BottomFieldFirst => &[1, 0],
        };
        let mut frame = self.header();
        for first_line in first_lines {
            let plane = |samples: Samples<'a>, width| {
                Plane::new(samples, (width, height), (*first_line, first_lines.len()))
            };
            let [luma, blue, red] = samples;
            let chroma_width = width.div_ceil(2);
            let planes = [
                plane(luma, width)?,
                plane(blue, chroma_width)?,
                plane(red, chroma_width)?,
            ];
            let picture = Picture::new(planes, self.format.profile, first_lines.len());
            self.encode_picture(&picture, &mut frame)?;
        }
        let size = u32::try_from(frame.len()).ok()?;
        frame[..4].copy_from_slice(&size.to_be_bytes());
        Some(frame)
    }

    /// The frame header. The frame size in it is filled in after encoding.
    fn header(&self) -> Vec<u8> {
        const CHROMA_422: u8 = 2 << 6;
        const BYTES: u16 = 20 + 2 * 64;
        let matrices = self.format.profile.matrices();
        let scan = match self.format.scan {
            Scan::Progressive => 0,
            Scan::TopFieldFirst => 1,
            Scan::BottomFieldFirst => 2,
        };
        let mut header = vec![0; 4];
        header.extend(b"icpf");
        header.extend(BYTES.to_be_bytes());
        header.extend([0, 0]);
        // Encoder identifier. Some NLEs treat files from an unknown encoder as damaged.
        header.extend(b"apl0");
        header.extend(self.format.width.to_be_bytes());
        header.extend(self.format.height.to_be_bytes());
        // The pixel aspect ratio and frame rate are left to the container.
        header.extend([CHROMA_422 | scan << 2, 0]);
        header.extend(self.format.colour);
        // No alpha channel; both quantisation matrices follow.
        header.extend([0x40, 0, 0b11]);
        header.extend(matrices.luma);
        header.extend(matrices.chroma);
        header
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const FORMAT: Format = Format {
        profile: Profile::Proxy,
        width: 50,
        height: 34,
        scan: Scan::BottomFieldFirst,
        colour: [9, 16, 9],
    };

    /// Grey planes that are 50, 25 and 25 samples wide and `lines` high.
    fn grey(lines: usize) -> [Vec<u8>; 3] {
        [50, 25, 25].map(|columns| 512_u16.to_le_bytes().repeat(columns * lines))
    }

    fn samples(planes: &[Vec<u8>; 3]) -> [Samples<'_>; 3] {
        let [luma, blue, red] = planes;
        [(luma, 100), (blue, 50), (red, 50)].map(|(bytes, stride)| Samples { bytes, stride })
    }

    #[test]
    fn frames_say_their_size_fields_and_colours() {
        let frame = Encoder::new(FORMAT).encode(samples(&grey(34))).unwrap();
        let size = u32::try_from(frame.len()).unwrap();
        assert_eq!(frame[..4], size.to_be_bytes());
        assert_eq!(frame[16..20], [0, 50, 0, 34]);
        assert_eq!(frame[20], 0b1000_1000);
        assert_eq!(frame[22..25], [9, 16, 9]);
        // Each field has 17 lines, so two macroblock rows, each with one slice of four macroblocks.
        let picture = &frame[8 + 148..];
        assert_eq!(picture[5..8], [0, 2, 3 << 4]);
    }

    #[test]
    fn frames_with_missing_lines_are_refused() {
        let mut encoder = Encoder::new(FORMAT);
        assert!(encoder.encode(samples(&grey(33))).is_none());
        assert!(encoder.encode(samples(&grey(34))).is_some());
    }
}
