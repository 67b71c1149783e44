//! Pure: media hash lists: the files of a card and their hashes.
//!
//! Reads version 1 (`*.mhl` beside the files) and ASC MHL 2.0 (`ascmhl/*.mhl`); writes ASC MHL 2.0.
//! Paths in a list are only compared with those of files, never opened.

mod read;
mod write;

pub use read::{BYTES_MAX, Error, parse};
pub use write::{Written, WrittenFile, chain, write};

use super::Algorithm;

/// How the digits of a hash are written in a list.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Notation {
    /// As usual.
    Usual,
    /// Hexadecimal, least significant byte first.
    Reversed,
    /// A decimal number.
    Decimal,
}

/// XML elements that contain a hash, fastest algorithm first.
const NAMES: [(&str, Algorithm, Notation); 11] = [
    ("xxh128", Algorithm::Xxh128, Notation::Usual),
    ("xxh3", Algorithm::Xxh3, Notation::Usual),
    ("xxh64", Algorithm::Xxh64, Notation::Usual),
    // Version 1: `be` is the big-endian number, which is the usual notation today.
    ("xxhash64be", Algorithm::Xxh64, Notation::Usual),
    ("xxhash64", Algorithm::Xxh64, Notation::Reversed),
    ("blake3", Algorithm::Blake3, Notation::Usual),
    ("md5", Algorithm::Md5, Notation::Usual),
    ("sha1", Algorithm::Sha1, Notation::Usual),
    ("c4", Algorithm::C4, Notation::Usual),
    // Short hashes last: two files are more likely to have the same one.
    ("xxh32", Algorithm::Xxh32, Notation::Usual),
    ("xxhash", Algorithm::Xxh32, Notation::Decimal),
];

/// Algorithms in the schema of ASC MHL 2.0.
const STANDARD: [Algorithm; 7] = [
    Algorithm::Xxh128,
    Algorithm::Xxh3,
    Algorithm::Xxh64,
    Algorithm::Md5,
    Algorithm::Sha1,
    Algorithm::C4,
    Algorithm::Xxh32,
];

/// One file of a list.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Listed {
    /// Relative to the folder of the list, separated by `/`.
    pub path: String,
    pub size_bytes: Option<u64>,
    /// In the notation of [`super::Hasher::text`].
    pub hashes: Vec<(Algorithm, String)>,
    /// Names of its hashes that cannot be compared, such as `null`.
    pub unsupported: Vec<String>,
}

impl Listed {
    /// The hash to compare: the one that is fastest to compute, and a short one only if there is no
    /// other.
    pub fn best(&self) -> Option<&(Algorithm, String)> {
        NAMES.iter().find_map(|(_, algorithm, _)| {
            let mut hashes = self.hashes.iter();
            hashes.find(|(known, _)| known == algorithm)
        })
    }
}

/// The name of an algorithm in lists.
pub fn name(algorithm: Algorithm) -> Option<&'static str> {
    let mut names = NAMES.iter();
    names
        .find(|(_, known, _)| *known == algorithm)
        .map(|(name, ..)| *name)
}

/// The algorithm that a list of ours can have under this name.
pub fn standard(name: &str) -> Option<Algorithm> {
    let mut all = STANDARD.into_iter();
    all.find(|algorithm| self::name(*algorithm) == Some(name))
}
