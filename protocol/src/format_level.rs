//! Pure: format levels, which let nodes of different versions run in one cluster.
//!
//! A format level is a set of record layouts and rules. Each binary supports a range of levels. A
//! cluster runs at one level, and moves to the next when all of its nodes support it.
//! [`codec`](crate::codec) encodes a record at a given level and stores that level in the record's
//! first byte. [`record`](crate::record) describes how a type declares what each level added.

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};

use crate::Record;

/// A format level: a set of record layouts and rules.
///
/// A format level never changes once it is released.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, Record,
)]
#[serde(transparent)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = Level))]
pub struct FormatLevel(u8);

impl FormatLevel {
    /// The format that commit `464a10b` reads and writes.
    pub const FIRST: Self = Self(1);
    /// The format that commit `f5b1a520` reads and writes.
    pub const SECOND: Self = Self(2);
    /// The format that commit `aa2fe677` reads and writes.
    pub const THIRD: Self = Self(3);
    /// The format that version 0.2.0 (commit `edd2b89d`) reads and writes.
    pub const FOURTH: Self = Self(4);
    /// The format that version 0.3.0 (commit `585cf39e`) reads and writes.
    pub const FIFTH: Self = Self(5);
    /// The format that version 0.4.0 (commit `e9d34256`) reads and writes.
    pub const SIXTH: Self = Self(6);
    /// The newest released format level. New records and rules belong to the next one.
    pub const RELEASED: Self = Self::SIXTH;
    /// The newest format level that this binary supports. The first new record or rule after a
    /// release raises it, so that a cluster never gives up its way back for an empty level.
    pub const NEWEST: Self = Self(7);
    /// The oldest format level at which services run and nodes connect. Older data is migrated to
    /// it first.
    pub const PREVIOUS: Self = Self(Self::NEWEST.0 - 1);

    pub const fn new(number: u8) -> Self {
        Self(number)
    }

    pub const fn number(self) -> u8 {
        self.0
    }

    #[must_use]
    pub const fn next(self) -> Self {
        Self(self.0 + 1)
    }
}

impl Default for FormatLevel {
    fn default() -> Self {
        Self::FIRST
    }
}

impl fmt::Display for FormatLevel {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// The range of format levels that a binary supports. The default is the range of commit `464a10b`.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, Record)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = Levels))]
pub struct FormatLevels {
    pub oldest: FormatLevel,
    pub newest: FormatLevel,
}

impl FormatLevels {
    /// The range whose data this binary can open.
    pub const OWN: Self = Self {
        oldest: FormatLevel::FIRST,
        newest: FormatLevel::NEWEST,
    };
    pub fn contains(self, level: FormatLevel) -> bool {
        (self.oldest..=self.newest).contains(&level)
    }
}

/// The version string that a node announces, with its release and format levels, as in
/// `0.2.0 (levels 1-2)`.
///
/// The levels are part of the string because nodes at format level 1 can't read additional fields.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Version {
    pub program: String,
    pub levels: FormatLevels,
}

impl fmt::Display for Version {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let FormatLevels { oldest, newest } = self.levels;
        write!(f, "{} (levels {oldest}-{newest})", self.program)
    }
}

impl From<&str> for Version {
    /// Accepts any string. A version without levels comes from a binary at format level 1.
    fn from(text: &str) -> Self {
        let parse = || {
            let (program, rest) = text.strip_suffix(')')?.split_once(" (levels ")?;
            let (oldest, newest) = rest.split_once('-')?;
            let number = |text| u8::from_str(text).ok().map(FormatLevel);
            let (oldest, newest) = (number(oldest)?, number(newest)?);
            Some(Self {
                program: program.to_owned(),
                levels: FormatLevels { oldest, newest },
            })
        };
        parse().unwrap_or_else(|| Self {
            program: text.to_owned(),
            levels: FormatLevels::default(),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn versions_of_all_programs_are_understood() {
        let own = Version {
            program: "0.2.0".to_owned(),
            levels: FormatLevels::OWN,
        };
        assert_eq!(Version::from(own.to_string().as_str()), own);
        for text in ["0.1.0", "", "1 (levels 1-x)"] {
            let version = Version::from(text);
            assert_eq!(
                (version.program.as_str(), version.levels),
                (text, FormatLevels::default())
            );
        }
    }
}
