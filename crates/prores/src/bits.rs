//! Pure: writes codewords, or only counts their bits.

use crate::tables::Codebook;

/// A sink for codewords.
pub(crate) trait Bits {
    /// Appends the lowest `count` bits of `value`, at most 32. All higher bits must be zero.
    fn put(&mut self, value: u32, count: u32);

    /// Pads to a byte boundary at the end of a plane.
    fn align(&mut self);

    /// Appends the codeword for `value`, which has at most 16 bits.
    #[inline(always)]
    #[expect(clippy::cast_possible_truncation, reason = "the value has 16 bits")]
    fn code(&mut self, codebook: Codebook, value: usize) {
        let value = value as u32;
        let Codebook {
            rice_order,
            golomb_order,
            prefix_max,
        } = codebook;
        let rice_values = (prefix_max + 1) << rice_order;
        if value < rice_values {
            let prefix = value >> rice_order;
            let low = value & ((1 << rice_order) - 1);
            self.put((1 << rice_order) | low, prefix + 1 + rice_order);
        } else {
            let rest = value - rice_values + (1 << golomb_order);
            let digits = 32 - rest.leading_zeros();
            // Exp-Golomb code: the leading zeros are those of the longest Rice prefix, plus one for
            // each bit beyond the Golomb order.
            self.put(rest, prefix_max + digits - golomb_order + digits);
        }
    }
}

/// Counts bits.
#[derive(Debug, Default)]
pub(crate) struct BitCount(pub(crate) u64);

impl Bits for BitCount {
    #[inline(always)]
    fn put(&mut self, _value: u32, count: u32) {
        self.0 += u64::from(count);
    }

    #[inline(always)]
    fn align(&mut self) {
        self.0 = self.0.next_multiple_of(8);
    }
}

/// Appends bits to a byte vector.
#[derive(Debug)]
pub(crate) struct BitWriter<'a> {
    bytes: &'a mut Vec<u8>,
    /// The last `pending` bits are not in `bytes` yet; there are fewer than 32.
    last: u64,
    pending: u32,
}

impl<'a> BitWriter<'a> {
    pub(crate) fn new(bytes: &'a mut Vec<u8>) -> Self {
        Self {
            bytes,
            last: 0,
            pending: 0,
        }
    }
}

impl Bits for BitWriter<'_> {
    #[inline(always)]
    #[expect(
        clippy::cast_possible_truncation,
        reason = "the upper bits were written before"
    )]
    fn put(&mut self, value: u32, count: u32) {
        self.last = (self.last << count) | u64::from(value);
        self.pending += count;
        if self.pending >= 32 {
            self.pending -= 32;
            let word = (self.last >> self.pending) as u32;
            self.bytes.extend_from_slice(&word.to_be_bytes());
        }
    }

    #[inline(always)]
    #[expect(clippy::cast_possible_truncation, reason = "one byte after the other")]
    fn align(&mut self) {
        while self.pending > 0 {
            let byte = if self.pending >= 8 {
                self.last >> (self.pending - 8)
            } else {
                self.last << (8 - self.pending)
            };
            self.bytes.push(byte as u8);
            self.pending = self.pending.saturating_sub(8);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tables::{FIRST_DC, LEVEL, RUN};

    fn written(codebook: Codebook, value: usize) -> String {
        let mut bytes = Vec::new();
        let (mut writer, mut count) = (BitWriter::new(&mut bytes), BitCount::default());
        writer.code(codebook, value);
        count.code(codebook, value);
        writer.align();
        (0..count.0)
            .map(|bit| {
                let byte = bytes[usize::try_from(bit / 8).unwrap()];
                if byte << (bit % 8) & 0x80 == 0 {
                    '0'
                } else {
                    '1'
                }
            })
            .collect()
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
    fn planes_begin_at_whole_bytes() {
        let mut bytes = Vec::new();
        let mut writer = BitWriter::new(&mut bytes);
        writer.put(0b1_0000_0001, 9);
        writer.align();
        writer.put(0xffff_ffff, 32);
        writer.put(0b101, 3);
        writer.align();
        assert_eq!(bytes, [0x80, 0x80, 0xff, 0xff, 0xff, 0xff, 0xa0]);
    }
}
