//! Pure: horizontal downscaling by any ratio up to 2:1, with precomputed filter taps.
//!
//! The input samples of four neighbouring output samples fit into 16 bytes, so one shuffle puts two taps
//! of each of them side by side.

use super::taps::{TAPS, WEIGHT_BITS, taps};

/// Number of output samples whose input is loaded at once, and the size of that input in bytes.
const GROUP: usize = 4;
const WINDOW: usize = 16;
/// Output samples of two groups, which are computed together.
const BLOCK: usize = 2 * GROUP;
const PAIRS: usize = TAPS / 2;
const ROUNDING: i32 = 1 << (WEIGHT_BITS - 1);
/// A shuffle index that produces a zero byte.
const ZERO: u8 = 0x80;

/// Horizontal scaler from one width to another.
#[derive(Debug)]
pub(super) struct HorizontalScaler {
    blocks: Vec<Block>,
}

/// The taps of [`BLOCK`] output samples.
#[derive(Debug, Clone, Default)]
struct Block {
    /// Where the window of each group begins in the line.
    windows: [usize; 2],
    /// For each output sample, the indexes of its first two input samples in the window, as a shuffle to
    /// 16 bits. The other taps follow these.
    shuffle: [u8; 4 * BLOCK],
    /// For each pair of taps, the two weights of each output sample.
    weights: [[i16; 2 * BLOCK]; PAIRS],
}

impl HorizontalScaler {
    /// Bytes past the end of an input line that are read but do not affect the result.
    pub(super) const PADDING: usize = WINDOW;

    /// Creates a scaler from width `from` to width `to`. Returns `None` for upscaling, or if an
    /// output sample needs too many input samples.
    pub(super) fn new(from: u32, to: u32) -> Option<Self> {
        if to > from {
            return None;
        }
        let samples = (0..to).map(|at| sample_taps(at, from, to));
        let samples: Vec<_> = samples.collect::<Option<_>>()?;
        let blocks = samples.chunks(BLOCK).map(Block::of);
        let blocks = blocks.collect::<Option<_>>()?;
        Some(Self { blocks })
    }

    /// Scales one line. The lines must have the lengths given to [`Self::new`], and `from` must
    /// have [`Self::PADDING`] extra bytes.
    pub(super) fn scale(&self, from: &[u8], to: &mut [u8]) {
        self.scale_with(to, |block| block.samples(from));
    }

    /// Scales one line like [`Self::scale`], using AVX2.
    #[cfg(target_arch = "x86_64")]
    #[target_feature(enable = "avx2")]
    pub(super) fn scale_avx2(&self, from: &[u8], to: &mut [u8]) {
        self.scale_with(to, |block| block.samples_avx2(from));
    }

    #[inline(always)]
    fn scale_with(&self, to: &mut [u8], samples: impl Fn(&Block) -> [u8; BLOCK]) {
        let (whole, rest) = to.as_chunks_mut::<BLOCK>();
        for (to, block) in whole.iter_mut().zip(&self.blocks) {
            *to = samples(block);
        }
        if let Some(block) = self.blocks.get(whole.len()) {
            rest.copy_from_slice(&samples(block)[..rest.len()]);
        }
    }
}

impl Block {
    /// Arranges the taps of `samples` as a block. Returns `None` if the input of a group does not
    /// fit into a window.
    fn of(samples: &[(usize, [i16; TAPS])]) -> Option<Self> {
        let mut block = Self::default();
        for (at, (first, weights)) in samples.iter().enumerate() {
            let window = samples[at / GROUP * GROUP].0;
            block.windows[at / GROUP] = window;
            let index = first.checked_sub(window).filter(|at| at + TAPS <= WINDOW)?;
            let index = u8::try_from(index).ok()?;
            block.shuffle[4 * at..][..4].copy_from_slice(&[index, ZERO, index + 1, ZERO]);
            for (pair, weights) in block.weights.iter_mut().zip(weights.chunks(2)) {
                pair[2 * at..][..2].copy_from_slice(weights);
            }
        }
        Some(block)
    }

    #[inline(always)]
    #[expect(clippy::cast_sign_loss, reason = "the value was clamped to 0..=255")]
    fn samples(&self, line: &[u8]) -> [u8; BLOCK] {
        std::array::from_fn(|at| {
            let first = self.windows[at / GROUP] + usize::from(self.shuffle[4 * at]);
            let weights = self.weights.iter().flat_map(|pair| &pair[2 * at..][..2]);
            let products = weights.zip(&line[first..][..TAPS]);
            let products = products.map(|(weight, sample)| i32::from(*weight) * i32::from(*sample));
            ((products.sum::<i32>() + ROUNDING) >> WEIGHT_BITS).clamp(0, 255) as u8
        })
    }

    #[cfg(target_arch = "x86_64")]
    #[target_feature(enable = "avx2")]
    #[inline]
    fn samples_avx2(&self, line: &[u8]) -> [u8; BLOCK] {
        use std::arch::x86_64::{
            _mm_cvtsi128_si64, _mm_packs_epi32, _mm_packus_epi16, _mm256_add_epi16,
            _mm256_add_epi32, _mm256_castsi256_si128, _mm256_extracti128_si256, _mm256_madd_epi16,
            _mm256_set_m128i, _mm256_set1_epi16, _mm256_set1_epi32, _mm256_shuffle_epi8,
            _mm256_srai_epi32,
        };

        use safe_unaligned_simd::x86_64::{_mm_loadu_si128, _mm256_loadu_si256};

        let window = |group: usize| {
            let bytes = line[self.windows[group]..].first_chunk::<WINDOW>();
            _mm_loadu_si128(bytes.expect("the line is padded"))
        };
        let input = _mm256_set_m128i(window(1), window(0));
        let mut shuffle = _mm256_loadu_si256(&self.shuffle);
        let mut sums = _mm256_set1_epi32(ROUNDING);
        for weights in &self.weights {
            let pairs = _mm256_shuffle_epi8(input, shuffle);
            sums = _mm256_add_epi32(sums, _mm256_madd_epi16(pairs, _mm256_loadu_si256(weights)));
            shuffle = _mm256_add_epi16(shuffle, _mm256_set1_epi16(2));
        }
        let sums = _mm256_srai_epi32::<WEIGHT_BITS>(sums);
        let second = _mm256_extracti128_si256::<1>(sums);
        let words = _mm_packs_epi32(_mm256_castsi256_si128(sums), second);
        _mm_cvtsi128_si64(_mm_packus_epi16(words, words)).to_le_bytes()
    }
}

/// The first input sample of output sample `at`, and the weights from there on.
fn sample_taps(at: u32, from: u32, to: u32) -> Option<(usize, [i16; TAPS])> {
    let last = i64::from(from.checked_sub(1)?);
    // Beyond the edges the outermost sample is repeated.
    let taps = taps(at, from, to)?.map(|tap| (tap.sample.clamp(0, last), tap.weight));
    let first = taps.iter().map(|(sample, _)| *sample).min()?;
    let mut weights = [0; TAPS];
    for (sample, weight) in taps {
        *weights.get_mut(usize::try_from(sample - first).ok()?)? += weight;
    }
    Some((usize::try_from(first).ok()?, weights))
}

#[cfg(all(test, target_arch = "x86_64"))]
mod tests {
    use super::*;

    #[test]
    fn avx2_gives_the_same_samples_at_any_width() {
        if !std::arch::is_x86_feature_detected!("avx2") {
            return;
        }
        // The sharpest possible edges, so that sums exceed the range of a byte on both sides.
        let line: Vec<u8> = (0..100).map(|at| [255, 0][at * at / 7 % 2]).collect();
        for (from, to) in
            (1..80_u32).flat_map(|from| (from / 2 + 1..from).map(move |to| (from, to)))
        {
            let scaler = HorizontalScaler::new(from, to).expect("less than 2:1");
            let line = &line[..from as usize + HorizontalScaler::PADDING];
            let (mut scalar, mut avx2) = (vec![1; to as usize], vec![2; to as usize]);
            scaler.scale(line, &mut scalar);
            #[expect(unsafe_code, reason = "the processor has AVX2")]
            // SAFETY: AVX2, the only feature that the function requires, was detected above.
            unsafe {
                scaler.scale_avx2(line, &mut avx2);
            }
            assert_eq!(scalar, avx2, "{from} to {to}");
        }
    }
}
