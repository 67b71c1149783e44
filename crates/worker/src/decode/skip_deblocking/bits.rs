//! Pure: reads and writes the bits of an H.265 NAL unit's headers (ITU-T H.265, 7.3.1.1 and 9.2).

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

/// Reads a NAL unit without its emulation prevention bytes, and keeps the bits for editing.
pub(super) struct Reader<'a> {
    /// The bytes after the current one.
    pub(super) rest: &'a [u8],
    /// All bits so far.
    pub(super) read: Vec<bool>,
    byte: u8,
    zero_bytes: usize,
}

impl<'a> Reader<'a> {
    pub(super) const fn new(unit: &'a [u8]) -> Self {
        Self {
            rest: unit,
            read: Vec::new(),
            byte: 0,
            zero_bytes: 0,
        }
    }

    pub(super) const fn position(&self) -> usize {
        self.read.len()
    }

    pub(super) fn flag(&mut self) -> Option<bool> {
        if self.position().is_multiple_of(8) {
            self.byte = *self.rest.split_off_first()?;
            if self.zero_bytes >= 2 && self.byte == 3 {
                (self.byte, self.zero_bytes) = (*self.rest.split_off_first()?, 0);
            }
            self.zero_bytes = if self.byte == 0 {
                self.zero_bytes + 1
            } else {
                0
            };
        }
        let bit = self.byte << (self.position() % 8) >= 0x80;
        self.read.push(bit);
        Some(bit)
    }

    /// Reads `count` bits, and returns the last 32 of them.
    pub(super) fn bits(&mut self, count: u32) -> Option<u32> {
        (0..count).try_fold(0, |value, _| Some(value << 1 | u32::from(self.flag()?)))
    }

    /// Reads an Exp-Golomb code. Returns `None` if its value is above `max`.
    pub(super) fn golomb(&mut self, max: u32) -> Option<u32> {
        let mut zeros = 0;
        while !self.flag()? {
            zeros += 1;
        }
        let value = (1_u32.checked_shl(zeros)? - 1) + self.bits(zeros)?;
        (value <= max).then_some(value)
    }

    /// Skips `count` Exp-Golomb codes, signed or unsigned.
    pub(super) fn skip_golombs(&mut self, count: u32) -> Option<()> {
        (0..count).try_for_each(|_| self.golomb(u32::MAX).map(drop))
    }

    /// Reads `byte_alignment()`, and checks its value.
    pub(super) fn align(&mut self) -> Option<()> {
        let mut is_valid = self.flag()?;
        while !self.position().is_multiple_of(8) {
            is_valid &= !self.flag()?;
        }
        is_valid.then_some(())
    }
}

/// The Exp-Golomb code of `value`.
pub(super) fn golomb(value: u8) -> Vec<bool> {
    let code = u32::from(value) + 1;
    let shifts = (0..=2 * code.ilog2()).rev();
    shifts.map(|shift| code >> shift & 1 == 1).collect()
}
