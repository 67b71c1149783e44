//! Pure: encodes a picture, the ProRes term for a progressive frame or a field, as slices.

use super::rate::Quantisers;
use super::transform::Component;
use super::{Encoder, Format, Samples, alpha};
use crate::slice::{Arrangement, MACROBLOCK, MACROBLOCKS_MAX, Position, positions};

/// The samples of one line of the widest slice.
pub(super) type Line = [[u8; 2]; MACROBLOCKS_MAX * MACROBLOCK];

/// The unit of encoding: a progressive frame, or one field of an interlaced frame.
#[derive(Debug)]
pub(super) struct Picture<'a> {
    pub(super) format: &'a Format,
    pub(super) components: [Component<'a>; 3],
    alpha: Option<Plane<'a>>,
    pub(super) positions: Vec<Position>,
}

/// The lines of a plane that belong to a picture.
#[derive(Debug, Clone, Copy)]
pub(super) struct Plane<'a> {
    bytes: &'a [u8],
    stride: usize,
    /// Width in samples.
    width: usize,
    last_line: usize,
    pub(super) depth: u8,
}

impl<'a> Picture<'a> {
    /// The picture that starts at `first_line`. `None` if a plane is missing or too small.
    pub(super) fn new(
        format: &'a Format,
        planes: &[Samples<'a>],
        first_line: usize,
    ) -> Option<Self> {
        let plane = |number: usize, across: usize, depth: u8| {
            let width = (usize::from(format.width) * across).div_ceil(2);
            Plane::new(*planes.get(number)?, format, first_line, width, depth)
        };
        let component = |number: usize| {
            let arrangement = Arrangement::of_planes(format.is_444())[number];
            let plane = plane(number, arrangement.across(), format.depth)?;
            let matrix = &format.profile.matrices()[number.min(1)];
            Some(Component::new(plane, arrangement, matrix, format.scan))
        };
        let alpha = match format.alpha_depth {
            Some(depth) => Some(plane(3, 2, depth)?),
            None => None,
        };

        Some(Self {
            format,
            components: [component(0)?, component(1)?, component(2)?],
            alpha,
            positions: positions((format.width, format.height), format.scan, MACROBLOCKS_MAX)
                .collect(),
        })
    }
}

impl<'a> Plane<'a> {
    fn new(
        samples: Samples<'a>,
        format: &Format,
        first_line: usize,
        width: usize,
        depth: u8,
    ) -> Option<Self> {
        let last_line = usize::from(format.height).checked_sub(1)?;
        // A frame of one line has no bottom field, so both fields get that line.
        let first_line = first_line.min(last_line);
        let step = format.scan.first_lines().len();
        let bytes = samples
            .bytes
            .get(..last_line * samples.stride + width * 2)?;

        (width > 0 && (8..=16).contains(&depth)).then(|| Self {
            bytes: &bytes[first_line * samples.stride..],
            stride: samples.stride * step,
            width,
            last_line: (last_line - first_line) / step,
            depth,
        })
    }

    /// The `count` samples of `line` from column `left` on. Beyond the edges, the last line and
    /// column are repeated, which needs the `spare` memory.
    #[inline(always)]
    pub(super) fn line<'b>(
        &'b self,
        line: usize,
        (left, count): (usize, usize),
        spare: &'b mut Line,
    ) -> &'b [[u8; 2]] {
        let start = line.min(self.last_line) * self.stride;
        let (samples, _) = self.bytes[start + left * 2..start + self.width * 2].as_chunks();
        if let Some(samples) = samples.get(..count) {
            return samples;
        }

        spare[..samples.len()].copy_from_slice(samples);
        spare[samples.len()..].fill(samples[samples.len() - 1]);
        &spare[..count]
    }
}

impl Encoder {
    /// Appends `picture` to `frame`, and returns its size without alpha in bytes. `None` if it is
    /// too large for the format.
    pub(super) fn encode_picture(
        &mut self,
        picture: &Picture<'_>,
        quantisers: Quantisers,
        frame: &mut Vec<u8>,
    ) -> Option<usize> {
        const HEADER_BYTES: u8 = 8;
        /// Log2 of the slice width in macroblocks, in the upper four bits.
        const WIDEST_SLICE: u8 = 3 << 4;

        let start = frame.len();
        frame.extend([HEADER_BYTES << 3, 0, 0, 0, 0]);
        frame.extend(u16::try_from(picture.positions.len()).ok()?.to_be_bytes());
        frame.push(WIDEST_SLICE);
        let table = frame.len();
        frame.resize(table + picture.positions.len() * 2, 0);

        let mut alpha_bytes = 0;
        for (number, position) in picture.positions.iter().enumerate() {
            let slice = frame.len();
            self.encode_colour(picture, *position, quantisers.of_slice(number), frame)?;
            if let Some(plane) = &picture.alpha {
                let coded = alpha::encode(plane, *position, &mut self.coder.bytes);
                alpha_bytes += coded.len();
                frame.extend_from_slice(coded);
            }

            let size = u16::try_from(frame.len() - slice).ok()?;
            frame[table + number * 2..][..2].copy_from_slice(&size.to_be_bytes());
        }

        let size = u32::try_from(frame.len() - start).ok()?;
        frame[start + 1..start + 5].copy_from_slice(&size.to_be_bytes());
        Some(frame.len() - start - alpha_bytes)
    }

    /// Appends the header and the Y, Cb and Cr planes of a slice.
    fn encode_colour(
        &mut self,
        picture: &Picture<'_>,
        position: Position,
        quantiser: u8,
        frame: &mut Vec<u8>,
    ) -> Option<()> {
        // The header has the size of each plane but the last, which takes the rest of the slice.
        let sizes = 2 + u8::from(picture.alpha.is_some());
        frame.extend([(2 + sizes * 2) << 3, quantiser]);
        let table = frame.len();
        frame.resize(table + usize::from(sizes) * 2, 0);

        for (number, component) in picture.components.iter().enumerate() {
            self.coefficients.load(self.simd, component, position);
            let coded = self.coder.encode(self.simd, &self.coefficients, quantiser);
            frame.extend_from_slice(coded);

            if number < usize::from(sizes) {
                let size = u16::try_from(coded.len()).ok()?;
                frame[table + number * 2..][..2].copy_from_slice(&size.to_be_bytes());
            }
        }
        Some(())
    }
}
