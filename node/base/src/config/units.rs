//! Sizes, durations and bit rates with units, such as `4MiB`, `15s` and `100Mbit/s`.
//!
//! Fractions such as `1.5GB` are rejected. The `bytesize` crate isn't used here, because it takes
//! `500` for bytes and `4Mb` for megabytes, and rounds a value when it writes it back.

use std::fmt;
use std::ops::RangeInclusive;
use std::str::FromStr;

use serde::{Deserialize, Serialize};

use super::Error;

/// Why a text is not a valid quantity.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{text:?} is not a {kind}; use a whole number and a unit, such as {example}")]
pub struct ParseError {
    text: String,
    kind: &'static str,
    example: &'static str,
}

macro_rules! quantity {
    ($(#[$doc:meta])* $name:ident, $kind:literal, $example:literal, $units:expr, $aliases:expr) => {
        $(#[$doc])*
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
        #[serde(try_from = "String", into = "String")]
        pub struct $name(u64);

        impl $name {
            /// Largest unit first.
            const UNITS: &'static [(&'static str, u64)] = $units;
            /// Units that are parsed but never written, so that each value has one spelling.
            const ALIASES: &'static [(&'static str, u64)] = $aliases;
        }

        impl FromStr for $name {
            type Err = ParseError;

            fn from_str(text: &str) -> Result<Self, ParseError> {
                let error = || ParseError {
                    text: text.chars().take(40).collect(),
                    kind: $kind,
                    example: $example,
                };
                let trimmed = text.trim();
                let split = trimmed
                    .find(|c: char| !c.is_ascii_digit())
                    .unwrap_or(trimmed.len());
                let (digits, unit) = trimmed.split_at(split);
                let number: u64 = digits.parse().map_err(|_| error())?;
                let (_, factor) = Self::UNITS
                    .iter()
                    .chain(Self::ALIASES)
                    .find(|(name, _)| *name == unit.trim())
                    .ok_or_else(error)?;
                number.checked_mul(*factor).map(Self).ok_or_else(error)
            }
        }

        impl TryFrom<String> for $name {
            type Error = ParseError;

            fn try_from(text: String) -> Result<Self, ParseError> {
                text.parse()
            }
        }

        impl From<$name> for String {
            fn from(value: $name) -> Self {
                value.to_string()
            }
        }

        impl fmt::Display for $name {
            /// Formats the value in the largest unit that divides it.
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                let (name, factor) = Self::UNITS
                    .iter()
                    .find(|(_, factor)| self.0 >= *factor && self.0.is_multiple_of(*factor))
                    .or(Self::UNITS.last())
                    .expect("the list of units is not empty");
                write!(f, "{}{name}", self.0 / factor)
            }
        }
    };
}

quantity!(
    /// A number of bytes, in binary or decimal units.
    ByteSize,
    "size",
    "\"4MiB\" or \"500GB\"",
    &[
        ("TiB", 1 << 40),
        ("GiB", 1 << 30),
        ("MiB", 1 << 20),
        ("KiB", 1 << 10),
        ("B", 1),
    ],
    &[
        ("TB", 1_000_000_000_000),
        ("GB", 1_000_000_000),
        ("MB", 1_000_000),
        ("kB", 1_000),
        ("KB", 1_000),
    ]
);
quantity!(
    /// A length of time.
    Span,
    "duration",
    "\"15s\", \"10min\", \"2h\" or \"7d\"",
    &[
        ("d", 86_400_000),
        ("h", 3_600_000),
        ("min", 60_000),
        ("s", 1000),
        ("ms", 1),
    ],
    &[]
);
quantity!(
    /// A bit rate, in powers of 1000.
    BitRate,
    "bit rate",
    "\"100Mbit/s\"",
    &[("Gbit/s", 125_000_000), ("Mbit/s", 125_000), ("kbit/s", 125)],
    &[]
);

impl BitRate {
    pub const fn from_bytes_per_s(bytes: u64) -> Self {
        Self(bytes)
    }

    pub const fn as_bytes_per_s(self) -> u64 {
        self.0
    }
}

impl ByteSize {
    pub const fn from_bytes(bytes: u64) -> Self {
        Self(bytes)
    }

    pub const fn as_bytes(self) -> u64 {
        self.0
    }
}

impl Span {
    pub const fn from_millis(millis: u64) -> Self {
        Self(millis)
    }

    pub const fn as_millis(self) -> u64 {
        self.0
    }
}

impl From<Span> for std::time::Duration {
    fn from(span: Span) -> Self {
        Self::from_millis(span.0)
    }
}

impl From<Span> for protocol::time::Span {
    fn from(span: Span) -> Self {
        Self::from_millis(span.0)
    }
}

/// Refuses a value outside `bounds`, with an error that names them in the notation of the file.
pub(super) fn within<T: PartialOrd + fmt::Display>(
    key: &str,
    value: &T,
    bounds: &RangeInclusive<T>,
) -> Result<(), Error> {
    if bounds.contains(value) {
        return Ok(());
    }
    let (low, high) = (bounds.start(), bounds.end());
    Err(Error::invalid(
        key,
        format!("{value} is not between {low} and {high}"),
    ))
}

/// Converts bounds in milliseconds.
pub(super) fn spans(millis: &RangeInclusive<u64>) -> RangeInclusive<Span> {
    Span::from_millis(*millis.start())..=Span::from_millis(*millis.end())
}

/// Converts bounds in bytes.
pub(super) fn sizes(bytes: &RangeInclusive<u64>) -> RangeInclusive<ByteSize> {
    ByteSize::from_bytes(*bytes.start())..=ByteSize::from_bytes(*bytes.end())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn formatted_quantities_can_be_parsed() {
        for text in ["4MiB", "1TiB", "0B", "1500B", "3KiB"] {
            assert_eq!(text.parse::<ByteSize>().unwrap().to_string(), text);
        }
        for text in ["15s", "7d", "0ms", "1500ms", "90min"] {
            assert_eq!(text.parse::<Span>().unwrap().to_string(), text);
        }
    }

    #[test]
    fn ambiguous_quantities_are_refused() {
        for text in [
            "",
            "4",
            "4 parsecs",
            "-1s",
            "1.5s",
            "99999999999999999999s",
            "999999999999d",
        ] {
            assert!(text.parse::<Span>().is_err(), "{text}");
        }
        assert!("4Mb".parse::<ByteSize>().is_err());
    }

    #[test]
    fn sizes_can_have_decimal_units() {
        for (text, bytes) in [
            ("500GB", 500_000_000_000),
            ("2 TB", 2_000_000_000_000),
            ("4MB", 4_000_000),
            ("3kB", 3_000),
        ] {
            let size: ByteSize = text.parse().unwrap();
            assert_eq!(size.as_bytes(), bytes, "{text}");
            assert_eq!(size.to_string().parse(), Ok(size), "{text}");
        }
    }
}
