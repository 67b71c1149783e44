//! Pure: splits a LUT into parts that fit into one command each, and joins them again.

use std::collections::BTreeMap;

use super::{Error, LUT_SIZE_MAX, Lut, LutInput};
use crate::Record;
use crate::id::BlobHash;

/// Bytes of table data per part. The last part can be shorter.
const PART_BYTES: usize = 48 << 10;

/// One part of a LUT.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct LutPart {
    /// Hash of the whole LUT.
    pub lut: BlobHash,
    /// Name of the whole LUT.
    pub name: String,
    /// Grid points of the whole LUT on each axis.
    pub size: u8,
    /// Position of this part, from 0.
    pub number: u16,
    /// A slice of the table, with each value as two big-endian bytes.
    pub table: Vec<u8>,
    /// Input of the whole LUT.
    #[since(7)]
    pub input: LutInput,
}

impl Lut {
    /// Splits the LUT into parts.
    pub fn parts(&self) -> Vec<LutPart> {
        let lut = self.hash();
        let part = |(number, numbers): (u16, &[u16])| LutPart {
            lut,
            name: self.name.clone(),
            size: self.size,
            input: self.input,
            number,
            table: numbers.iter().flat_map(|n| n.to_be_bytes()).collect(),
        };
        (0..)
            .zip(self.table.chunks(PART_BYTES / 2))
            .map(part)
            .collect()
    }

    /// Joins all parts of a LUT; `None` if some are missing, or do not belong together.
    pub fn joined(parts: &BTreeMap<u16, LutPart>) -> Option<Self> {
        let first = parts.get(&0)?;
        let bytes: Vec<u8> = parts
            .values()
            .flat_map(|part| part.table.iter().copied())
            .collect();
        let lut = Self {
            name: first.name.clone(),
            size: first.size,
            input: first.input,
            table: bytes
                .as_chunks()
                .0
                .iter()
                .map(|pair| u16::from_be_bytes(*pair))
                .collect(),
        };
        (lut.check().is_ok() && lut.hash() == first.lut).then_some(lut)
    }
}

impl LutPart {
    /// Number of parts of the whole LUT.
    pub fn count(&self) -> usize {
        self.whole_bytes().div_ceil(PART_BYTES)
    }

    /// Checks that the part's position and length are valid for the LUT's size.
    ///
    /// # Errors
    /// The size is not supported, or the part has too few or too many values.
    pub fn check(&self) -> Result<(), Error> {
        if !(2..=LUT_SIZE_MAX).contains(&self.size) {
            return Err(Error::LutSize(self.size.into()));
        }
        let before = usize::from(self.number) * PART_BYTES;
        let expected = self.whole_bytes().saturating_sub(before).min(PART_BYTES);
        if expected == 0 || self.table.len() != expected {
            return Err(Error::LutTable {
                size: self.size,
                expected: expected / 2,
                found: self.table.len() / 2,
            });
        }
        super::check_lut_name(&self.name)
    }

    fn whole_bytes(&self) -> usize {
        2 * super::numbers(self.size)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn lut(size: u8) -> Lut {
        let numbers = (0_u32..).take(super::super::numbers(size));
        Lut {
            name: "day".to_owned(),
            size,
            input: LutInput::Levels,
            table: numbers
                .map(|number| (number.wrapping_mul(40_503) >> 8).to_be_bytes())
                .map(|[_, _, high, low]| u16::from_be_bytes([high, low]))
                .collect(),
        }
    }

    #[test]
    fn luts_of_all_sizes_are_split_and_joined() {
        for size in [2, 20, 33, 65] {
            let lut = lut(size);
            let parts = lut.parts();
            assert_eq!(parts.len(), parts[0].count(), "{size}");
            for part in &parts {
                assert_eq!(part.check(), Ok(()));
                let bytes = crate::codec::encode(part).expect("small");
                assert!(bytes.len() < 60 << 10, "it fits into a command");
            }
            let mut parts: BTreeMap<_, _> =
                parts.into_iter().map(|part| (part.number, part)).collect();
            assert_eq!(Lut::joined(&parts).as_ref(), Some(&lut));
            parts.pop_last();
            assert_eq!(Lut::joined(&parts), None);
        }
    }

    #[test]
    fn a_part_of_another_size_is_refused() {
        let good = lut(33).parts().pop().expect("several");
        let check = |change: fn(&mut LutPart)| {
            let mut part = good.clone();
            change(&mut part);
            assert!(part.check().is_err(), "{part:?}");
        };
        check(|part| part.number += 1);
        check(|part| part.number -= 1);
        check(|part| part.size = 66);
        check(|part| part.table.truncate(2));
        check(|part| part.name.clear());
    }
}
