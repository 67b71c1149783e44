//! Building blocks of the kernels, for vectors of any width.

#![cfg_attr(not(target_arch = "x86_64"), allow(unused_variables))]

#[cfg(target_arch = "x86_64")]
use std::arch::x86_64 as x86;

use fearless_simd::prelude::*;

use super::line::Word;

/// Runs `$body` with `$name` as a slice of `$value` for each of `$list`.
///
/// A short list becomes an array, so that the compiler unrolls loops over it, and keeps its values in
/// registers.
macro_rules! unrolled {
    ($name:ident = for $item:pat in $list:expr => $value:expr, $body:expr) => {
        unrolled!([1 2 3 4 5 6 7 8] $name, $item, $list, $value, $body)
    };
    ([$($length:literal)*] $name:ident, $item:pat, $list:expr, $value:expr, $body:expr) => {
        match $list.len() {
            $($length => {
                let mut values = [{ let $item = $list[0]; $value }; $length];
                for (value, &$item) in values.iter_mut().zip($list.iter()) {
                    *value = $value;
                }
                let $name = &values;
                $body
            })*
            _ => {
                let $name = &$list.iter().map(|&$item| $value).collect::<Vec<_>>();
                $body
            }
        }
    };
}
pub(super) use unrolled;

/// Returns the result of `$body` if the caller is compiled for `$level`, whose vectors are `$bytes`
/// and `$raw`. This is for instructions that the portable operations lack.
macro_rules! shortcut {
    ($simd:ident is $level:ident($bytes:ident, $raw:ident), |$a:ident, $b:ident| $body:expr) => {
        #[cfg(target_arch = "x86_64")]
        if let fearless_simd::Level::$level(token) = $simd.level() {
            fearless_simd::kernel!(
                #[inline(always)]
                fn run(token: $level, $a: x86::$raw, $b: x86::$raw) -> x86::$raw {
                    $body
                }
            );
            let $a = fearless_simd::$bytes::from_slice(token, $a.to_bytes().as_slice());
            let $b = fearless_simd::$bytes::from_slice(token, $b.to_bytes().as_slice());
            let result = run(token, $a.into(), $b.into());
            let result: fearless_simd::$bytes<_> = result.simd_into(token);
            return load($simd, result.as_slice(), 0);
        }
    };
}

/// Reads the vector that starts at the byte `start`.
#[inline(always)]
pub(super) fn load<S: Simd, V: Bytes<Bytes = S::u8s>>(simd: S, bytes: &[u8], start: usize) -> V {
    S::u8s::from_slice(simd, &bytes[start..start + S::u8s::LEN]).bitcast()
}

/// The lanes of `values` at `indices`, each of which has the positions of a lane's four bytes.
#[inline(always)]
pub(super) fn permute<S: Simd>(simd: S, values: S::u32s, indices: S::u8s) -> S::u32s {
    shortcut!(simd is Avx2(u8x32, __m256i), |values, indices| {
        x86::_mm256_permutevar8x32_epi32(values, x86::_mm256_srli_epi32::<2>(indices))
    });
    values.swizzle_dyn(indices)
}

/// Half of the pairs of a word of `upper` and one of `lower`. [`unzip`] restores their order.
#[inline(always)]
pub(super) fn zip<S: Simd>(simd: S, upper: S::i16s, lower: S::i16s, half: usize) -> S::i16s {
    // AVX2 is faster if each half of a vector keeps its own samples.
    if half == 0 {
        shortcut!(simd is Avx2(u8x32, __m256i), |upper, lower| {
            x86::_mm256_unpacklo_epi16(upper, lower)
        });
        upper.zip_low(lower)
    } else {
        shortcut!(simd is Avx2(u8x32, __m256i), |upper, lower| {
            x86::_mm256_unpackhi_epi16(upper, lower)
        });
        upper.zip_high(lower)
    }
}

/// Clips the results for the pairs of [`zip`] to words.
#[inline(always)]
pub(super) fn unzip<S: Simd>(simd: S, first: S::i32s, second: S::i32s) -> S::i16s {
    shortcut!(simd is Avx2(u8x32, __m256i), |first, second| {
        x86::_mm256_packs_epi32(first, second)
    });
    first.saturating_narrow(second)
}

/// Multiplies `samples` by `weights`, and adds neighbouring products. Their sum must fit into a word.
#[inline(always)]
pub(super) fn multiply_pairs<S: Simd>(simd: S, samples: S::u8s, weights: S::i8s) -> S::i16s {
    shortcut!(simd is Avx2(u8x32, __m256i), |samples, weights| {
        x86::_mm256_maddubs_epi16(samples, weights)
    });
    shortcut!(simd is Avx512(u8x64, __m512i), |samples, weights| {
        x86::_mm512_maddubs_epi16(samples, weights)
    });

    let (samples, weights): (S::i16s, S::i16s) = (samples.bitcast(), weights.bitcast());
    let low = S::i16s::splat(simd, 0xff);
    (samples & low) * (weights << 8 >> 8) + (samples >> 8 & low) * (weights >> 8)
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
pub(super) fn deal<S: Simd, V: SimdBase<S, ByteVector = S::u8s>>(
    simd: S,
    words: &mut Vec<Word>,
    spare: &mut Vec<Word>,
    hands: usize,
) {
    let bytes = S::u8s::LEN;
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
