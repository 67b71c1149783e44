//! Building blocks of the kernels.
//!
//! Vectors have two halves of 16 bytes on every processor. Moving data between the halves is slow,
//! so kernels avoid it.

#![cfg_attr(not(target_arch = "x86_64"), allow(unused_variables))]

#[cfg(target_arch = "x86_64")]
use std::arch::x86_64 as x86;

use fearless_simd::prelude::*;
use fearless_simd::{i8x32, i16x16, i32x8, u8x16, u8x32};

pub(super) const VECTOR_BYTES: usize = 32;
pub(super) const HALF_BYTES: usize = VECTOR_BYTES / 2;

/// Runs `$body` with `$name` as a slice of `$value` for each `$index` below `$count`.
///
/// A short list becomes an array, so that the compiler unrolls loops over it, and keeps its values in
/// registers.
macro_rules! unrolled {
    ($name:ident = for $index:ident in $count:expr => $value:expr, $body:expr) => {
        unrolled!([1 2 3 4 5 6 7 8] $name, $index, $count, $value, $body)
    };
    ([$($length:literal)*] $name:ident, $index:ident, $count:expr, $value:expr, $body:expr) => {
        match $count {
            $($length => {
                let mut values = [{ let $index = 0; $value }; $length];
                for ($index, value) in values.iter_mut().enumerate() {
                    *value = $value;
                }
                let $name = &mut values;
                $body
            })*
            count => {
                let $name = &mut (0..count).map(|$index| $value).collect::<Vec<_>>();
                $body
            }
        }
    };
}
pub(super) use unrolled;

/// Returns the result of `$body` if the caller is compiled for AVX2. This is for instructions that
/// the portable operations lack.
macro_rules! shortcut {
    (|$a:ident, $b:ident| $body:expr) => {{
        #[cfg(target_arch = "x86_64")]
        if let Some(avx2) = $a.token().level().as_avx2() {
            fearless_simd::kernel!(
                #[inline(always)]
                fn run(avx2: Avx2, $a: x86::__m256i, $b: x86::__m256i) -> x86::__m256i {
                    $body
                }
            );
            let result = run(avx2, $a.to_bytes().into(), $b.to_bytes().into());
            return u8x32::simd_from($a.token(), result).bitcast();
        }
    }};
}

/// The starts of the blocks of two vectors that cover a line. The last overlaps the one before it.
#[inline(always)]
pub(super) fn blocks(width: usize) -> impl Iterator<Item = usize> {
    let last = width.checked_sub(VECTOR_BYTES).expect("a line has a block");
    (0..width.div_ceil(VECTOR_BYTES)).map(move |number| last.min(number * VECTOR_BYTES))
}

/// Reads the vector that starts at the byte `start`.
#[inline(always)]
pub(super) fn load<S: Simd, V: Bytes<Bytes = u8x32<S>>>(simd: S, bytes: &[u8], start: usize) -> V {
    u8x32::from_slice(simd, &bytes[start..start + VECTOR_BYTES]).bitcast()
}

/// Reads each half of a vector from its own place.
#[inline(always)]
pub(super) fn halves<S: Simd>(simd: S, low: &[u8], high: &[u8]) -> u8x32<S> {
    let low = u8x16::from_slice(simd, &low[..HALF_BYTES]);
    low.combine(u8x16::from_slice(simd, &high[..HALF_BYTES]))
}

/// Interleaves the lanes of two vectors within each half. Returns the first or the second `part`.
#[inline(always)]
pub(super) fn zip<S: Simd, V>(first: V, second: V, part: usize) -> V
where
    V: SimdSplit<S, ByteVector = u8x32<S>, Split: SimdCombine<S, Combined = V>>,
{
    match (VECTOR_BYTES / V::LEN, part) {
        (4, 0) => shortcut!(|first, second| x86::_mm256_unpacklo_epi32(first, second)),
        (4, _) => shortcut!(|first, second| x86::_mm256_unpackhi_epi32(first, second)),
        _ => {}
    }

    let (first, second) = (first.split(), second.split());
    let (low, high) = (first.0.interleave(second.0), first.1.interleave(second.1));
    [low.0.combine(high.0), low.1.combine(high.1)][part]
}

/// Clips the results for both parts of [`zip`] to words, in their original order.
#[inline(always)]
pub(super) fn unzip<S: Simd>(first: i32x8<S>, second: i32x8<S>) -> i16x16<S> {
    shortcut!(|first, second| x86::_mm256_packs_epi32(first, second));

    let (first, second) = (first.split(), second.split());
    let low = first.0.saturating_narrow(second.0);
    low.combine(first.1.saturating_narrow(second.1))
}

/// Multiplies `samples` by `weights`, and adds neighbouring products. Their sum must fit into a word.
#[inline(always)]
pub(super) fn multiply_pairs<S: Simd>(samples: u8x32<S>, weights: i8x32<S>) -> i16x16<S> {
    shortcut!(|samples, weights| x86::_mm256_maddubs_epi16(samples, weights));

    let (samples, weights): (i16x16<S>, i16x16<S>) = (samples.bitcast(), weights.bitcast());
    (samples & 0xff) * (weights << 8 >> 8) + (samples >> 8 & 0xff) * (weights >> 8)
}

/// Asks for the cache line of the byte at `start`, which can be beyond `bytes`. A frame is larger
/// than the caches, and the processor's own prefetcher stops at every page.
#[inline(always)]
pub(super) fn prefetch<S: Simd>(simd: S, bytes: &[u8], start: usize) {
    #[cfg(target_arch = "x86_64")]
    if let Some(sse2) = simd.level().as_sse2() {
        fearless_simd::kernel!(
            #[inline(always)]
            fn run(sse2: Sse2, address: *const u8) {
                x86::_mm_prefetch::<{ x86::_MM_HINT_T1 }>(address.cast());
            }
        );
        run(sse2, bytes.as_ptr().wrapping_add(start));
    }
}

/// Deals the lanes of `words` out like cards, to `hands` equal parts of it. That transposes a matrix
/// with rows of `hands` lanes, which must be a power of two. `spare` has the same length.
#[inline(always)]
pub(super) fn deal<S: Simd, V: SimdBase<S, ByteVector = u8x32<S>>>(
    simd: S,
    words: &mut Vec<[u8; 2]>,
    spare: &mut Vec<[u8; 2]>,
    hands: usize,
) {
    let bytes = VECTOR_BYTES;
    for _ in 0..hands.ilog2() {
        let (evens, odds) = spare.as_flattened_mut().split_at_mut(words.len());
        let outputs = evens
            .chunks_exact_mut(bytes)
            .zip(odds.chunks_exact_mut(bytes));
        for (input, (even, odd)) in words.as_flattened().chunks_exact(2 * bytes).zip(outputs) {
            let (left, right): (V, V) = (load(simd, input, 0), load(simd, input, bytes));
            let lanes = left.deinterleave(right);
            lanes.0.to_bytes().store_slice(even);
            lanes.1.to_bytes().store_slice(odd);
        }
        std::mem::swap(words, spare);
    }
}
