//! Pure: encodes frames in every profile from Proxy to 4444, many times as fast as libavcodec.

mod alpha;
pub(crate) mod bits;
mod levels;
mod picture;
mod rate;
mod transform;

use fearless_simd::Level;

use crate::Scan;
use crate::tables::{HQ, LT, Matrices, PROXY, STANDARD};
use levels::Coder;
use picture::Picture;
use transform::Coefficients;

/// The ProRes profile, which sets the bit rate and the quantisation matrices.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Profile {
    Proxy,
    Lt,
    /// ProRes 422.
    Standard,
    Hq,
    /// The only profile with 4:4:4 chroma and with alpha.
    P4444,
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
    /// Width and height of a pixel.
    pub pixel_aspect: (u32, u32),
    /// Bits per sample of luma and chroma, from 8 to 16.
    pub depth: u8,
    /// Bits per sample of straight alpha, from 8 to 16. Alpha is lossless, and is not counted
    /// towards the profile's bit rate.
    pub alpha_depth: Option<u8>,
}

/// A plane with one sample in the low bits of each little-endian 16-bit word. Lines start `stride`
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
    /// The instruction set, which only tests change.
    pub(crate) simd: Level,
    coefficients: Box<Coefficients>,
    coder: Box<Coder>,
    /// The planes of the slices from which the size of a picture is estimated.
    sample: Vec<Coefficients>,
}

impl Encoder {
    pub fn new(format: Format) -> Self {
        Self {
            format,
            simd: Level::new(),
            coefficients: Box::default(),
            coder: Box::default(),
            sample: Vec::new(),
        }
    }

    /// Encodes a frame from its Y, Cb and Cr planes, and its alpha plane if the format has one.
    /// Returns `None` if a plane is missing or too small, or if ProRes doesn't allow the format.
    pub fn encode(&mut self, planes: &[Samples<'_>]) -> Option<Vec<u8>> {
        let format = self.format;
        if format.alpha_depth.is_some() && !format.is_444() {
            return None;
        }

        let mut frame = format.header();
        for first_line in format.scan.first_lines() {
            let picture = Picture::new(&format, planes, *first_line)?;
            self.encode_within_budget(&picture, &mut frame)?;
        }

        let size = u32::try_from(frame.len()).ok()?;
        frame[..4].copy_from_slice(&size.to_be_bytes());
        Some(frame)
    }
}

impl Format {
    /// The frame header (SMPTE RDD 36, 5.1.1). The frame size in it is filled in after encoding.
    fn header(&self) -> Vec<u8> {
        const BYTES: u16 = 20 + 2 * 64;
        const HAS_BOTH_MATRICES: u8 = 0b11;

        // Version 0 allows neither 4:4:4 nor alpha.
        let (version, chroma) = if self.is_444() { (1, 3) } else { (0, 2) };
        let alpha = self.alpha_depth.map_or(0, |depth| depth.div_ceil(8));

        let mut header = vec![0; 4];
        header.extend(b"icpf");
        header.extend(BYTES.to_be_bytes());
        header.extend([0, version]);
        // Encoder identifier. Some NLEs treat files from an unknown encoder as damaged.
        header.extend(b"apl0");
        header.extend(self.width.to_be_bytes());
        header.extend(self.height.to_be_bytes());
        // The frame rate is left to the container.
        header.extend([chroma << 6 | (self.scan as u8) << 2, self.aspect() << 4]);
        header.extend(self.colour);
        header.extend([0x40 | alpha, 0, HAS_BOTH_MATRICES]);
        header.extend(self.profile.matrices().as_flattened());
        header
    }

    /// The header's code for square pixels, a 4:3 image or a 16:9 image; otherwise 0 for "unknown".
    fn aspect(&self) -> u8 {
        let (across, down) = self.pixel_aspect;
        let width = u64::from(across) * u64::from(self.width);
        let height = u64::from(down) * u64::from(self.height);

        if across == down {
            1
        } else if width * 3 == height * 4 {
            2
        } else if width * 9 == height * 16 {
            3
        } else {
            0
        }
    }

    fn is_444(&self) -> bool {
        self.profile == Profile::P4444
    }
}

impl Profile {
    fn matrices(self) -> &'static Matrices {
        match self {
            Self::Proxy => &PROXY,
            Self::Lt => &LT,
            Self::Standard => &STANDARD,
            Self::Hq | Self::P4444 => &HQ,
        }
    }
}
