//! Pure: hash algorithms for interoperability: tus checksums and checksum files (MHL).
//!
//! Reelmesh itself relies on BLAKE3; these are for other software.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

pub mod mhl;

use sha1::Digest as _;
use sha1::Sha1;
use sha2::{Sha256, Sha512};
use xxhash_rust::xxh3::Xxh3;
use xxhash_rust::xxh32::Xxh32;
use xxhash_rust::xxh64::Xxh64;

/// Hash algorithm.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Algorithm {
    Blake3,
    /// SHA-512 as 90 characters (SMPTE ST 2114).
    C4,
    Crc32,
    Md5,
    Sha1,
    Sha256,
    Sha512,
    Xxh32,
    Xxh64,
    Xxh3,
    Xxh128,
}

impl Algorithm {
    /// The names by which nodes request a checksum from each other.
    const NAMES: [(Self, &str); 11] = [
        (Self::Blake3, "blake3"),
        (Self::C4, "c4"),
        (Self::Crc32, "crc32"),
        (Self::Md5, "md5"),
        (Self::Sha1, "sha1"),
        (Self::Sha256, "sha256"),
        (Self::Sha512, "sha512"),
        (Self::Xxh32, "xxh32"),
        (Self::Xxh64, "xxh64"),
        (Self::Xxh3, "xxh3"),
        (Self::Xxh128, "xxh128"),
    ];

    pub fn wire_name(self) -> &'static str {
        let found = Self::NAMES.into_iter().find(|(it, _)| *it == self);
        found.map_or("", |(_, name)| name)
    }

    pub fn from_wire_name(name: &str) -> Option<Self> {
        let found = Self::NAMES.into_iter().find(|(_, it)| *it == name);
        found.map(|(algorithm, _)| algorithm)
    }
}

/// Incremental hasher.
#[derive(Clone)]
pub enum Hasher {
    Blake3(Box<blake3::Hasher>),
    C4(Sha512),
    Crc32(crc32fast::Hasher),
    Md5(md5::Md5),
    Sha1(Sha1),
    Sha256(Sha256),
    Sha512(Sha512),
    Xxh32(Xxh32),
    Xxh64(Xxh64),
    Xxh3(Box<Xxh3>),
    Xxh128(Box<Xxh3>),
}

impl std::fmt::Debug for Hasher {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Hasher")
    }
}

impl Hasher {
    pub fn new(algorithm: Algorithm) -> Self {
        match algorithm {
            Algorithm::Blake3 => Self::Blake3(Box::default()),
            Algorithm::C4 => Self::C4(Sha512::new()),
            Algorithm::Crc32 => Self::Crc32(crc32fast::Hasher::new()),
            Algorithm::Md5 => Self::Md5(md5::Md5::new()),
            Algorithm::Sha1 => Self::Sha1(Sha1::new()),
            Algorithm::Sha256 => Self::Sha256(Sha256::new()),
            Algorithm::Sha512 => Self::Sha512(Sha512::new()),
            Algorithm::Xxh32 => Self::Xxh32(Xxh32::new(0)),
            Algorithm::Xxh64 => Self::Xxh64(Xxh64::new(0)),
            Algorithm::Xxh3 => Self::Xxh3(Box::default()),
            Algorithm::Xxh128 => Self::Xxh128(Box::default()),
        }
    }

    pub fn update(&mut self, bytes: &[u8]) {
        match self {
            Self::Blake3(hasher) => drop(hasher.update(bytes)),
            Self::C4(hasher) | Self::Sha512(hasher) => hasher.update(bytes),
            Self::Crc32(hasher) => hasher.update(bytes),
            Self::Md5(hasher) => hasher.update(bytes),
            Self::Sha1(hasher) => hasher.update(bytes),
            Self::Sha256(hasher) => hasher.update(bytes),
            Self::Xxh32(hasher) => hasher.update(bytes),
            Self::Xxh64(hasher) => hasher.update(bytes),
            Self::Xxh3(hasher) | Self::Xxh128(hasher) => hasher.update(bytes),
        }
    }

    /// The hash, most significant byte first.
    pub fn finish(&self) -> Vec<u8> {
        match self {
            Self::Blake3(hasher) => hasher.finalize().as_bytes().to_vec(),
            Self::C4(hasher) | Self::Sha512(hasher) => hasher.clone().finalize().to_vec(),
            Self::Crc32(hasher) => hasher.clone().finalize().to_be_bytes().to_vec(),
            Self::Md5(hasher) => hasher.clone().finalize().to_vec(),
            Self::Sha1(hasher) => hasher.clone().finalize().to_vec(),
            Self::Sha256(hasher) => hasher.clone().finalize().to_vec(),
            Self::Xxh32(hasher) => hasher.digest().to_be_bytes().to_vec(),
            Self::Xxh64(hasher) => hasher.digest().to_be_bytes().to_vec(),
            Self::Xxh3(hasher) => hasher.digest().to_be_bytes().to_vec(),
            Self::Xxh128(hasher) => hasher.digest128().to_be_bytes().to_vec(),
        }
    }

    /// The hash in its usual notation: hexadecimal, or the 90 characters of a C4 id.
    pub fn text(&self) -> String {
        let bytes = self.finish();
        match self {
            Self::C4(_) => c4(&bytes),
            _ => hex::encode(bytes),
        }
    }
}

/// The digits of a C4 id: base 58, without characters that look alike.
const BASE_58: &[u8; 58] = b"123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz";

/// `c4` and 88 base-58 digits, padded on the left with the zero digit.
fn c4(sha512: &[u8]) -> String {
    let mut number = sha512.to_vec();
    let mut digits = [BASE_58[0]; 88];
    for digit in digits.iter_mut().rev() {
        let mut rest = 0_usize;
        for byte in &mut number {
            let value = rest * 256 + usize::from(*byte);
            *byte = u8::try_from(value / 58).unwrap_or_default();
            rest = value % 58;
        }
        *digit = BASE_58[rest];
    }
    let mut text = "c4".to_owned();
    text.extend(digits.iter().map(|&digit| char::from(digit)));
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    fn text(algorithm: Algorithm, input: &[u8]) -> String {
        let mut hasher = Hasher::new(algorithm);
        let (left, right) = input.split_at(input.len() / 2);
        hasher.update(left);
        hasher.update(right);
        hasher.text()
    }

    #[test]
    fn each_algorithm_gives_what_its_standard_says() {
        let check = |algorithm, input: &str, expected: &str| {
            assert_eq!(text(algorithm, input.as_bytes()), expected, "{algorithm:?}");
        };
        check(Algorithm::Md5, "abc", "900150983cd24fb0d6963f7d28e17f72");
        check(
            Algorithm::Sha1,
            "abc",
            "a9993e364706816aba3e25717850c26c9cd0d89d",
        );
        check(
            Algorithm::Sha256,
            "abc",
            "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad",
        );
        check(Algorithm::Crc32, "123456789", "cbf43926");
        check(Algorithm::Xxh32, "", "02cc5d05");
        check(Algorithm::Xxh64, "", "ef46db3751d8e999");
        check(Algorithm::Xxh64, "abc", "44bc2cf5ad770999");
        check(Algorithm::Xxh3, "", "2d06800538d394c2");
        check(Algorithm::Xxh128, "", "99aa06d3014798d86001c324468d497f");
        check(
            Algorithm::Blake3,
            "",
            "af1349b9f5f9a1a6a0404dea36dcc9499bcb25c9adc112b7cc9a93cae41f3262",
        );
    }

    #[test]
    fn a_c4_id_has_ninety_characters() {
        // The standard's test vector for empty input.
        assert_eq!(
            text(Algorithm::C4, b""),
            "c459dsjfscH38cYeXXYogktxf4Cd9ibshE3BHUo6a58hBXmRQdZrAkZzsWcbWtDg5oQstpDuni4Hirj75GEmTc1sFT"
        );
        assert_eq!(c4(&[0; 64]).len(), 90);
    }
}
