//! Pure: computes codewords, and writes their bits.

use std::hint::select_unpredictable;

use crate::tables::Codebook;

/// The size limit for one plane of a slice: 2,048 values of 32 bits. The longest level with the
/// shortest run has 30 bits, and an alpha value has 18.
const PLANE_BYTES: usize = 8192;

/// Memory for one coded plane, with room for the last word that [`BitWriter`] stores.
pub(crate) type Bytes = [u8; PLANE_BYTES + 8];

/// The codeword for `value`, which has at most 16 bits, and its length with the leading zeros.
#[inline(always)]
#[expect(clippy::cast_precision_loss, reason = "the value has 17 bits")]
pub(crate) fn codeword(codebook: Codebook, value: u32) -> (u32, u32) {
    let Codebook {
        rice_order,
        golomb_order,
        prefix_max,
    } = codebook;

    let one = 1 << rice_order;
    let rice = one | value & (one - 1);
    let rice_bits = (value >> rice_order) + 1 + rice_order;

    // Exp-Golomb code: the leading zeros are those of the longest Rice prefix, plus one for each bit
    // beyond the Golomb order. A float's exponent counts the bits, also in the lanes of AVX2.
    let rice_values = (prefix_max + 1) << rice_order;
    let golomb = value.max(rice_values) - rice_values + (1 << golomb_order);
    let digits = ((golomb.cast_signed() as f32).to_bits() >> 23) - 126;
    let golomb_bits = prefix_max + 2 * digits - golomb_order;

    let is_rice = value < rice_values;
    (
        select_unpredictable(is_rice, rice, golomb),
        select_unpredictable(is_rice, rice_bits, golomb_bits),
    )
}

/// Writes bits, starting with the most significant one.
#[derive(Debug)]
pub(crate) struct BitWriter<'a> {
    bytes: &'a mut Bytes,
    /// The last bits that were written.
    last: u64,
    /// Number of bits written.
    position: usize,
}

impl<'a> BitWriter<'a> {
    #[inline(always)]
    pub(crate) fn new(bytes: &'a mut Bytes) -> Self {
        Self {
            bytes,
            last: 0,
            position: 0,
        }
    }

    /// Appends the lowest `count` bits of `value`, from 1 to 57. All higher bits must be zero.
    #[inline(always)]
    pub(crate) fn put(&mut self, value: u64, count: u32) {
        self.last = self.last << count | value;
        let word = self.last << (64 - self.position % 8 - count as usize);
        self.bytes[self.position / 8 % PLANE_BYTES..][..8].copy_from_slice(&word.to_be_bytes());
        self.position += count as usize;
    }

    /// All that was written, padded with zeros to whole bytes.
    #[inline(always)]
    pub(crate) fn finish(self) -> &'a [u8] {
        &self.bytes[..self.position.div_ceil(8)]
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tables::{FIRST_DC, LEVEL, RUN};

    fn written(codebook: Codebook, value: u32) -> String {
        let (code, bits) = codeword(codebook, value);
        format!("{code:0width$b}", width = bits as usize)
    }

    #[test]
    fn small_numbers_have_rice_codes_and_others_golomb_codes() {
        assert_eq!(written(RUN[0], 0), "1");
        assert_eq!(written(RUN[0], 2), "001");
        assert_eq!(written(RUN[0], 3), "00010");
        assert_eq!(written(RUN[0], 5), "0000100");
        assert_eq!(written(LEVEL[9], 3), "111");
        assert_eq!(written(LEVEL[9], 4), "01000");
        assert_eq!(written(FIRST_DC, 31), "111111");
        assert_eq!(written(FIRST_DC, 32), "01000000");
    }

    #[test]
    fn the_last_byte_is_padded_with_zeros() {
        let mut bytes = [0x55; _];
        let mut writer = BitWriter::new(&mut bytes);
        writer.put(0b1_0000_0001, 9);
        writer.put(0xffff_ffff, 32);
        writer.put(0b01, 2);
        assert_eq!(writer.finish(), [0x80, 0xff, 0xff, 0xff, 0xff, 0xa0]);
    }
}
