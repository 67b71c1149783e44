//! Pure: the values that the axes of a LUT stand for.

use serde::{Deserialize, Serialize};

use crate::Record;
use crate::grade::Decimal;

/// The input of a LUT. A *level* is a decoded value, in which black is 0 and white is 1 in both
/// the limited and the full range. Append only.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record, Serialize, Deserialize)]
#[repr(u8)]
pub enum LutInput {
    /// Levels from 0 to 1.
    #[default]
    Levels = 0,
    /// Levels from the first number to the second, which reach beyond black or white.
    Range(Decimal, Decimal) = 1,
    /// The recorded code values from 0 to 1023, whichever range the file has.
    CodeValues = 2,
}

impl LutInput {
    /// The levels of the code values 0 and 1023 in the limited range.
    pub const LIMITED_CODES: [f64; 2] = [-64.0 / 876.0, 959.0 / 876.0];

    /// The levels at the ends of each axis, for a source with this range.
    pub fn levels(self, is_full_range: bool) -> [f64; 2] {
        match self {
            Self::Range(first, last) => [first.into(), last.into()],
            Self::CodeValues if !is_full_range => Self::LIMITED_CODES,
            Self::Levels | Self::CodeValues => [0.0, 1.0],
        }
    }
}
