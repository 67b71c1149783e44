//! Pure: reads and writes the bit fields of codec headers.

/// Reads bits, most significant first. Its methods return `None` at the end of the data.
#[derive(Debug)]
pub struct Bits<'a> {
    bytes: &'a [u8],
    at: usize,
}

impl<'a> Bits<'a> {
    pub const fn new(bytes: &'a [u8]) -> Self {
        Self { bytes, at: 0 }
    }

    /// The number of bits that have been read.
    pub const fn position(&self) -> usize {
        self.at
    }

    /// Reads `count` bits, and returns the last 32 of them.
    pub fn read(&mut self, count: u32) -> Option<u32> {
        let mut value = 0_u32;
        for _ in 0..count {
            let byte = *self.bytes.get(self.at / 8)?;
            value = value << 1 | u32::from(byte >> (7 - self.at % 8) & 1);
            self.at += 1;
        }
        Some(value)
    }

    pub fn flag(&mut self) -> Option<bool> {
        Some(self.read(1)? == 1)
    }

    /// Reads an unsigned Exp-Golomb code, ue(v) (H.264, 9.1).
    pub fn unsigned(&mut self) -> Option<u32> {
        let mut zeros = 0;
        while self.read(1)? == 0 {
            zeros += 1;
            if zeros > 31 {
                return None;
            }
        }
        Some((1_u32 << zeros) - 1 + self.read(zeros)?)
    }

    /// Like [`Self::unsigned`], but returns `None` if the value is above `max`.
    pub fn at_most(&mut self, max: u32) -> Option<u32> {
        self.unsigned().filter(|value| *value <= max)
    }

    /// Skips `count` Exp-Golomb codes, signed or unsigned.
    pub fn skip_codes(&mut self, count: u32) -> Option<()> {
        (0..count).try_for_each(|_| self.unsigned().map(drop))
    }

    /// The bits that have been read, for editing and [`pack`].
    pub fn consumed(&self) -> Vec<bool> {
        let mut again = Self::new(self.bytes);
        (0..self.at).map_while(|_| again.flag()).collect()
    }

    /// Reads a signed Exp-Golomb code, se(v).
    pub(crate) fn signed(&mut self) -> Option<i64> {
        let code = i64::from(self.unsigned()?);
        Some(if code % 2 == 1 {
            code / 2 + 1
        } else {
            -(code / 2)
        })
    }
}

/// The unsigned Exp-Golomb code of `value`.
pub fn exp_golomb(value: u8) -> Vec<bool> {
    let code = u32::from(value) + 1;
    let shifts = (0..=2 * code.ilog2()).rev();
    shifts.map(|shift| code >> shift & 1 == 1).collect()
}

/// Packs `bits` and a `byte_alignment()` into bytes, with emulation prevention.
pub fn pack(bits: &[bool]) -> Vec<u8> {
    let mut bytes = Vec::new();
    for chunk in [bits, &[true]].concat().chunks(8) {
        let byte = chunk.iter().fold(0, |byte, bit| byte << 1 | u8::from(*bit));
        let byte = byte << (8 - chunk.len());
        if byte <= 3 && bytes.ends_with(&[0, 0]) {
            bytes.push(3);
        }
        bytes.push(byte);
    }
    bytes
}
