//! Pure: checksum files (MHL), which list the files on a camera card with their hashes.
//!
//! Reads version 1 (`*.mhl` next to the files) and ASC MHL 2.0 (`ascmhl/*.mhl`); writes ASC MHL
//! 2.0. Paths in a checksum file are only compared with other paths, never opened.

mod read;
mod write;

pub use read::{BYTES_MAX, Error, parse, parse_list};
pub use write::{Generation, NewChecksumFile, NewMhlEntry, chain, write};

use super::Algorithm;

/// The folder of a history's checksum files.
pub const FOLDER: &str = "ascmhl";
/// The file that lists the generations of a history.
pub const CHAIN: &str = "ascmhl/ascmhl_chain.xml";

/// How a checksum file writes the value of a hash.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Notation {
    /// The algorithm's canonical notation.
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
    // In MHL version 1, the suffix `be` means big-endian, which is the usual notation today.
    ("xxhash64be", Algorithm::Xxh64, Notation::Usual),
    ("xxhash64", Algorithm::Xxh64, Notation::Reversed),
    ("blake3", Algorithm::Blake3, Notation::Usual),
    ("md5", Algorithm::Md5, Notation::Usual),
    ("sha1", Algorithm::Sha1, Notation::Usual),
    ("c4", Algorithm::C4, Notation::Usual),
    // 32-bit hashes come last because they are more likely to collide.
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

/// The contents of a checksum file.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct HashList {
    pub files: Vec<MhlEntry>,
    /// The files that ASC MHL no longer verifies, in the syntax of `.gitignore`.
    pub ignore: Vec<String>,
}

/// One file entry in a checksum file.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct MhlEntry {
    /// Relative to the folder that the checksum file covers, separated by `/`.
    pub path: String,
    pub size_bytes: Option<u64>,
    /// The file's hashes, each in the notation that [`super::Hasher::text`] returns.
    pub hashes: Vec<(Algorithm, String)>,
    /// Element names of the hashes that cannot be verified, such as `null`.
    pub unsupported: Vec<String>,
}

impl MhlEntry {
    /// The hash to verify: the fastest to compute, except that a 32-bit hash is the last resort.
    pub fn best(&self) -> Option<&(Algorithm, String)> {
        NAMES.iter().find_map(|(_, algorithm, _)| {
            let mut hashes = self.hashes.iter();
            hashes.find(|(known, _)| known == algorithm)
        })
    }
}

/// The MHL element name of an algorithm.
pub fn name(algorithm: Algorithm) -> Option<&'static str> {
    let mut names = NAMES.iter();
    names
        .find(|(_, known, _)| *known == algorithm)
        .map(|(name, ..)| *name)
}

/// The ASC MHL 2.0 algorithm with this element name.
pub fn standard(name: &str) -> Option<Algorithm> {
    let mut all = STANDARD.into_iter();
    all.find(|algorithm| self::name(*algorithm) == Some(name))
}
