//! Converts packed RGB to planar limited-range YUV, rounding each sample once.

/// Number of fractional bits of the weights.
const FRACTION_BITS: u32 = 32;

/// Rows of packed RGB pixels.
#[derive(Debug, Clone, Copy)]
pub struct Rgb<'a> {
    pub bytes: &'a [u8],
    pub width: usize,
    pub height: usize,
    /// The distances to the next row and to the next pixel, in bytes.
    pub stride: usize,
    pub step: usize,
    /// The positions of red, green and blue in a pixel, in bytes.
    pub offsets: [usize; 3],
    /// Whether samples have 16 bits, little-endian, instead of 8.
    pub is_deep: bool,
    pub is_limited_range: bool,
}

/// The planes of a frame with horizontally subsampled, co-sited chroma.
#[derive(Debug)]
pub struct Yuv<'a> {
    /// The bytes and the stride of Y, Cb and Cr.
    pub planes: [(&'a mut [u8], usize); 3],
    /// Bits per sample. Above 8, samples are little-endian words.
    pub depth: u32,
    /// Whether chroma is also subsampled vertically.
    pub is_420: bool,
    /// The luma weights of red and blue (ITU-T H.273, table 4).
    pub kr_kb: (f64, f64),
}

/// Computes one component from red, green and blue.
#[derive(Debug, Clone, Copy)]
struct Mixer {
    weights: [i64; 3],
    offset: i64,
}

impl Mixer {
    /// The mixers for Y, and for Cb and Cr from sums of eight pixels.
    #[expect(clippy::cast_possible_truncation, reason = "the values are below 2^48")]
    fn all(from: &Rgb<'_>, to: &Yuv<'_>) -> [Self; 3] {
        let (kr, kb) = to.kr_kb;
        let kg = 1.0 - kr - kb;
        let (black, span) = match (from.is_limited_range, from.is_deep) {
            (false, false) => (0.0, 255.0),
            (false, true) => (0.0, 65535.0),
            (true, false) => (16.0, 219.0),
            (true, true) => (16.0 * 256.0, 219.0 * 256.0),
        };
        let gain = f64::from(1 << (to.depth - 8));
        let fixed = |value: f64| (value * f64::from(FRACTION_BITS).exp2()).round() as i64;
        let chroma = |weights: [f64; 3], excursion: f64| Self {
            weights: weights.map(|it| fixed(it / excursion * 112.0 * gain / span / 8.0)),
            offset: fixed(128.0 * gain + 0.5),
        };
        let luma = Self {
            weights: [kr, kg, kb].map(|it| fixed(it * 219.0 * gain / span)),
            offset: fixed((16.0 - black * 219.0 / span) * gain + 0.5),
        };
        [
            luma,
            chroma([-kr, -kg, 1.0 - kb], 1.0 - kb),
            chroma([1.0 - kr, -kg, -kb], 1.0 - kr),
        ]
    }

    /// Writes one sample for each of `pixels` to the start of `row`.
    fn write(self, pixels: &[[u32; 3]], row: &mut [u8], depth: u32) -> Option<()> {
        let ([r, g, b], max) = (self.weights, (1 << depth) - 1);
        let samples = pixels.iter().map(|pixel| {
            let [red, green, blue] = pixel.map(i64::from);
            let sum = r * red + g * green + b * blue + self.offset;
            (sum >> FRACTION_BITS).clamp(0, max).to_le_bytes()
        });
        if depth == 8 {
            for (byte, [low, ..]) in row.get_mut(..pixels.len())?.iter_mut().zip(samples) {
                *byte = low;
            }
        } else {
            let words = row.as_chunks_mut().0.get_mut(..pixels.len())?;
            for (word, [low, high, ..]) in words.iter_mut().zip(samples) {
                *word = [low, high];
            }
        }
        Some(())
    }
}

impl Rgb<'_> {
    /// Unpacks row `y`, or the last row if `y` is beyond it.
    fn read(&self, y: usize, pixels: &mut [[u32; 3]]) -> Option<()> {
        let row = self.bytes.get(y.min(self.height - 1) * self.stride..)?;
        let packed = row.get(..self.width * self.step)?.chunks_exact(self.step);
        let pairs = pixels.iter_mut().zip(packed);
        if self.is_deep {
            for (pixel, bytes) in pairs {
                let word = |at: usize| u16::from_le_bytes([bytes[at], bytes[at + 1]]).into();
                *pixel = self.offsets.map(word);
            }
        } else {
            for (pixel, bytes) in pairs {
                *pixel = self.offsets.map(|at| bytes[at].into());
            }
        }
        Some(())
    }
}

/// Converts a frame. Returns `None` if a plane is too small, or if the layout is not valid.
pub fn convert(from: &Rgb<'_>, to: &mut Yuv<'_>) -> Option<()> {
    let end = from.offsets.iter().max()? + usize::from(from.is_deep);
    if end >= from.step || from.width == 0 || !(8..=16).contains(&to.depth) {
        return None;
    }
    let (mixers, depth) = (Mixer::all(from, to), to.depth);
    let rows = 1 + usize::from(to.is_420);
    let mut write = |plane: usize, y: usize, pixels: &[[u32; 3]]| {
        let (bytes, stride) = &mut to.planes[plane];
        mixers[plane].write(pixels, bytes.get_mut(y * *stride..)?, depth)
    };
    let mut lines = vec![vec![[0; 3]; from.width]; rows];
    let mut sums = vec![[0; 3]; from.width.div_ceil(2)];
    for chroma_y in 0..from.height.div_ceil(rows) {
        for (y, line) in (chroma_y * rows..).zip(&mut lines) {
            from.read(y, line)?;
            if y < from.height {
                write(0, y, line)?;
            }
        }
        subsample(&lines[0], &lines[rows - 1], &mut sums);
        write(1, chroma_y, &sums)?;
        write(2, chroma_y, &sums)?;
    }
    Some(())
}

/// Adds two rows, and filters them at every second pixel with the weights 1, 2 and 1.
fn subsample(upper: &[[u32; 3]], lower: &[[u32; 3]], sums: &mut [[u32; 3]]) {
    let add = |a: [u32; 3], b: [u32; 3]| [a[0] + b[0], a[1] + b[1], a[2] + b[2]];
    let mut left = add(upper[0], lower[0]);
    for ((sum, upper), lower) in sums.iter_mut().zip(upper.chunks(2)).zip(lower.chunks(2)) {
        let centre = add(upper[0], lower[0]);
        let right = add(upper[upper.len() - 1], lower[lower.len() - 1]);
        *sum = add(add(left, right), add(centre, centre));
        left = right;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Y, Cb and Cr in BT.709 of the last samples of a 3x3 frame that is filled with `pixel`.
    fn flat(pixel: &[u8], is_limited_range: bool, depth: u32) -> [u16; 3] {
        let sample_bytes = pixel.len() / 3;
        let from = Rgb {
            bytes: &pixel.repeat(9),
            width: 3,
            height: 3,
            stride: 3 * pixel.len(),
            step: pixel.len(),
            offsets: [0, sample_bytes, 2 * sample_bytes],
            is_deep: sample_bytes == 2,
            is_limited_range,
        };
        let bytes = 1 + usize::from(depth > 8);
        let mut planes = [3, 2, 2].map(|side| (vec![0; side * side * bytes], side * bytes));
        let mut to = Yuv {
            planes: planes.each_mut().map(|it| (it.0.as_mut_slice(), it.1)),
            depth,
            is_420: true,
            kr_kb: (0.2126, 0.0722),
        };
        convert(&from, &mut to).expect("the planes are large enough");
        planes.map(|(plane, _)| {
            let last = plane.iter().rev().take(bytes);
            last.fold(0, |sum, byte| sum << 8 | u16::from(*byte))
        })
    }

    /// The expected values are those of the 100% colour bars in SMPTE RP 219.
    #[test]
    fn colour_bars_get_their_standard_values() {
        assert_eq!(flat(&[255, 255, 0], false, 8), [219, 16, 138]);
        assert_eq!(flat(&[255, 0, 0], false, 10), [250, 409, 960]);
        assert_eq!(flat(&[0, 0, 0, 0, 255, 255], false, 10), [127, 960, 471]);
        assert_eq!(flat(&[16, 235, 235], true, 10), [754, 615, 64]);
        assert_eq!(flat(&[0, 235, 0, 16, 0, 16], true, 8), [63, 102, 240]);
    }

    #[test]
    fn grey_has_neutral_chroma() {
        for value in 0..=255 {
            let luma = 16 + (u16::from(value) * 219 + 127) / 255;
            assert_eq!(flat(&[value; 3], false, 8), [luma, 128, 128]);
        }
    }
}
