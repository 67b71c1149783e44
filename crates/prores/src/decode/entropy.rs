//! Pure: entropy-decodes the lowest frequencies of one plane of a slice (SMPTE RDD 36, 7.1).
//!
//! A plane has the DC coefficients of all its blocks, then the first AC coefficient of all blocks,
//! and so on. The higher frequencies come last, so they are never read.

use std::hint::select_unpredictable;
use std::sync::LazyLock;

use super::Error;
use crate::tables::{Codebook, DC, FIRST_DC, LEVEL, RUN};

/// Number of bits of coded data that one table lookup decodes.
const LOOKUP_BITS: u32 = 10;
/// Number of bits that identify a context, which is a pair of run and level codebooks.
const CONTEXT_BITS: u32 = 6;
const ENTRIES: usize = 1 << (CONTEXT_BITS + LOOKUP_BITS);
/// Number of valid bits that [`peek`] returns.
const WINDOW_BITS: u32 = 57;
/// Longest accepted prefix of a codeword. It keeps the sum of a plane's values within an `i32`.
const PREFIX_MAX: u32 = 18;

/// Decodes a run and a level with one lookup if their codewords are short, as most are.
#[derive(Debug)]
pub(super) struct Table {
    /// Indexed by the context and the next [`LOOKUP_BITS`] bits.
    entries: Box<[Entry; ENTRIES]>,
    /// The run and level codebooks of each context.
    codebooks: Vec<(Codebook, Codebook)>,
    /// The index of a context's first entry, by the previous run and level.
    contexts: [[u16; LEVEL.len()]; RUN.len()],
}

#[derive(Debug, Clone, Copy, Default)]
#[repr(align(8))]
struct Entry {
    /// Length of both codewords and the sign; 0 if the codewords are too long for the table.
    bits: u8,
    /// Distance from the previous non-zero coefficient: the run plus one.
    distance: u8,
    level: u16,
    next_context: u16,
}

pub(super) static TABLE: LazyLock<Table> = LazyLock::new(Table::new);

impl Table {
    #[expect(
        clippy::cast_possible_truncation,
        reason = "short codewords have small values"
    )]
    fn new() -> Self {
        let mut codebooks = Vec::new();
        let contexts = RUN.map(|runs| {
            LEVEL.map(|levels| {
                let known = codebooks.iter().position(|pair| *pair == (runs, levels));
                let context = known.unwrap_or_else(|| {
                    codebooks.push((runs, levels));
                    codebooks.len() - 1
                });
                (context << LOOKUP_BITS) as u16
            })
        });
        let entries = vec![Entry::default(); ENTRIES].try_into();
        let mut table = Self {
            entries: entries.expect("the length is that of the array"),
            codebooks,
            contexts,
        };
        for index in 0..table.codebooks.len() << LOOKUP_BITS {
            let (runs, levels) = table.codebooks[index >> LOOKUP_BITS];
            let window = (index as u64) << (64 - LOOKUP_BITS);
            if let Ok((run, run_bits)) = codeword(window, runs)
                && let Ok((level, level_bits)) = codeword(window << run_bits, levels)
                && run_bits + level_bits <= LOOKUP_BITS
            {
                table.entries[index] = Entry {
                    bits: (run_bits + level_bits + 1) as u8,
                    distance: run as u8 + 1,
                    level: level as u16 + 1,
                    next_context: table.context(run, level + 1),
                };
            }
        }
        table
    }

    #[inline(always)]
    fn context(&self, run: u32, level: u32) -> u16 {
        self.contexts[(run as usize).min(RUN.len() - 1)][(level as usize).min(LEVEL.len() - 1)]
    }

    /// Fills `levels` with the first quantised coefficients of a plane of `blocks` blocks, in coded
    /// order.
    #[inline(always)]
    pub(super) fn decode(
        &self,
        data: &[u8],
        blocks: usize,
        levels: &mut [i32],
    ) -> Result<(), Error> {
        levels.fill(0);
        let position = decode_dc(data, &mut levels[..blocks])?;
        let position = self.decode_ac(data, position, blocks, levels)?;
        if position > data.len() * 8 {
            return Err(Error::Damaged);
        }
        Ok(())
    }

    /// Decodes from bit `position`, and returns the position after the last codeword that it read.
    #[inline(always)]
    fn decode_ac(
        &self,
        data: &[u8],
        mut position: usize,
        blocks: usize,
        levels: &mut [i32],
    ) -> Result<usize, Error> {
        let mut context = self.context(4, 2);
        let mut index = blocks - 1;
        'refill: loop {
            let mut window = peek(data, position);
            'short: {
                for _ in 0..WINDOW_BITS / (LOOKUP_BITS + 1) {
                    let next = (window >> (64 - LOOKUP_BITS)) as usize;
                    let entry = &self.entries[usize::from(context) | next];
                    if entry.bits == 0 {
                        break 'short;
                    }
                    position += usize::from(entry.bits);
                    index += usize::from(entry.distance);
                    let Some(level) = levels.get_mut(index) else {
                        return Ok(position);
                    };
                    let is_negative = window.rotate_left(entry.bits.into()) & 1 != 0;
                    *level = signed(entry.level.into(), is_negative);
                    window <<= entry.bits;
                    context = entry.next_context;
                }
                continue 'refill;
            }
            let window = peek(data, position);
            // A plane ends with fewer than 32 bits of padding.
            if window == 0 && position + 32 > data.len() * 8 {
                return Ok(position);
            }
            let codebooks = self.codebooks[usize::from(context >> LOOKUP_BITS)];
            let (run, bits) = codeword(window, codebooks.0)?;
            position += bits as usize;
            let window = peek(data, position);
            let (value, bits) = codeword(window, codebooks.1)?;
            position += bits as usize + 1;
            index += run as usize + 1;
            let Some(level) = levels.get_mut(index) else {
                return (index < blocks * 64)
                    .then_some(position)
                    .ok_or(Error::Damaged);
            };
            *level = signed(value + 1, window.rotate_left(bits + 1) & 1 != 0);
            context = self.context(run, value + 1);
        }
    }
}

/// Decodes one DC coefficient per block, and returns the number of bits read.
#[inline(always)]
fn decode_dc(data: &[u8], levels: &mut [i32]) -> Result<usize, Error> {
    let (code, bits) = codeword(peek(data, 0), FIRST_DC)?;
    let mut dc = signed(code.div_ceil(2), code & 1 != 0);
    levels[0] = dc;
    let (mut position, mut codebook, mut falls) = (bits as usize, DC[5], false);
    for level in &mut levels[1..] {
        let (code, bits) = codeword(peek(data, position), codebook)?;
        position += bits as usize;
        // An odd code reverses the direction of the previous difference.
        falls = select_unpredictable(code == 0, false, falls ^ (code & 1 != 0));
        dc += signed(code.div_ceil(2), falls);
        *level = dc;
        codebook = DC[(code as usize).min(DC.len() - 1)];
    }
    Ok(position)
}

#[inline(always)]
fn signed(size: u32, is_negative: bool) -> i32 {
    let size = size.cast_signed();
    select_unpredictable(is_negative, -size, size)
}

/// At least [`WINDOW_BITS`] bits from bit `position` on, left-aligned. Bits after the end are zero.
#[inline(always)]
fn peek(data: &[u8], position: usize) -> u64 {
    let start = position / 8;
    let word = match data.get(start..start + 8).and_then(<[u8]>::first_chunk) {
        Some(bytes) => u64::from_be_bytes(*bytes),
        None => last_bytes(data, start),
    };
    word << (position % 8)
}

/// The fewer than eight bytes from `start` on, left-aligned.
#[inline(always)]
fn last_bytes(data: &[u8], start: usize) -> u64 {
    let Some(count @ 1..) = data.len().checked_sub(start) else {
        return 0;
    };
    let word = match data.last_chunk() {
        Some(bytes) => u64::from_be_bytes(*bytes),
        None => data
            .iter()
            .fold(0, |word, byte| word << 8 | u64::from(*byte)),
    };
    word << (64 - count * 8)
}

/// The value and length of the codeword at the start of `window`.
#[inline(always)]
#[expect(
    clippy::cast_possible_truncation,
    reason = "the prefix limits the value to 25 bits"
)]
fn codeword(window: u64, codebook: Codebook) -> Result<(u32, u32), Error> {
    let Codebook {
        rice_order,
        golomb_order,
        prefix_max,
    } = codebook;
    let prefix = window.leading_zeros();
    if prefix > PREFIX_MAX {
        return Err(Error::Damaged);
    }
    let is_rice = prefix <= prefix_max;
    let golomb_bits = (2 * prefix + golomb_order).wrapping_sub(prefix_max);
    let bits = select_unpredictable(is_rice, prefix + 1 + rice_order, golomb_bits);
    // The offset also removes the one bit that ends the prefix.
    let offset = select_unpredictable(
        is_rice,
        prefix.wrapping_sub(1) << rice_order,
        ((prefix_max + 1) << rice_order).wrapping_sub(1 << golomb_order),
    );
    Ok((((window >> (64 - bits)) as u32).wrapping_add(offset), bits))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::bits::{BitWriter, Bits};

    #[test]
    fn every_codeword_of_the_encoder_is_read_back() {
        for codebook in [&[FIRST_DC][..], &DC, &RUN, &LEVEL].concat() {
            for value in (0..600).chain([4095, 16_384, 32_767]) {
                let mut bytes = Vec::new();
                let mut writer = BitWriter::new(&mut bytes);
                writer.code(codebook, value as usize);
                writer.put(0b1011, 4);
                writer.align();
                let (found, bits) = codeword(peek(&bytes, 0), codebook).unwrap();
                assert_eq!(found, value);
                assert_eq!(peek(&bytes, bits as usize), 0b1011 << 60);
            }
        }
    }
}
