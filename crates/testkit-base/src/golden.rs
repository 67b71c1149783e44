//! Compares encoded samples with golden files, so that all versions stay compatible.

use std::collections::BTreeMap;
use std::fmt::{Debug, Write as _};

use protocol::codec;
use protocol::format_level::FormatLevel;
use protocol::id::BlobHash;
use protocol::record::{Decode, Encode};

/// The expected bytes of all samples at all format levels.
///
/// `level-N.txt` lists the samples whose bytes are new or different at that level, in hexadecimal
/// and without the level byte. The file of a released level never changes. After adding a variant
/// or field, run the test with `REELMESH_BLESS=1` to append the missing lines to the newest file.
#[derive(Debug)]
pub struct Golden {
    folder: &'static str,
    /// Keyed by format level, then by sample name.
    known: BTreeMap<u8, BTreeMap<String, String>>,
    /// Lines that are missing from the newest level's file.
    missing: String,
}

impl Golden {
    pub fn read(folder: &'static str) -> Self {
        let lines = |level| {
            let text = std::fs::read_to_string(path(folder, level)).unwrap_or_default();
            text.lines()
                .filter_map(|line| line.split_once(' '))
                .map(|(name, hex)| (name.to_owned(), hex.to_owned()))
                .collect()
        };
        Self {
            folder,
            known: (1..=FormatLevel::NEWEST.number())
                .map(|level| (level, lines(level)))
                .collect(),
            missing: String::new(),
        }
    }

    /// Checks one sample at every format level.
    #[track_caller]
    pub fn check<T>(&mut self, name: &str, value: &T)
    where
        T: Encode + Decode<()> + PartialEq + Debug,
    {
        self.check_since(1, name, value);
    }

    /// Checks a sample of a type that is used only from format level `first`.
    #[track_caller]
    pub fn check_since<T>(&mut self, first: u8, name: &str, value: &T)
    where
        T: Encode + Decode<()> + PartialEq + Debug,
    {
        let mut before = None;
        for (&level, known) in self.known.range(first..) {
            let hex = known.get(name);
            let bytes = match codec::encode_at(FormatLevel::new(level), value) {
                Ok(bytes) => hex::encode(&bytes[1..]),
                Err(codec::Error::NeedsLevel { .. }) => {
                    assert_eq!(hex, None, "{name} was stored at level {level}");
                    continue;
                }
                Err(error) => panic!("{name}: {error}"),
            };
            if let Some(hex) = hex {
                let old = [vec![level], hex::decode(hex).expect("hexadecimal")].concat();
                let decoded: T = codec::decode(&old).expect("old bytes decode");
                assert_eq!(&decoded, value, "{name} at level {level}");
                assert_eq!(
                    &bytes, hex,
                    "{name} is written differently at level {level}"
                );
            } else if before.as_ref() != Some(&bytes) {
                assert!(
                    level > FormatLevel::RELEASED.number(),
                    "{name} is new at the released format level {level}: add `#[since]`"
                );
                writeln!(self.missing, "{name} {bytes}").expect("a string takes all");
            }
            before = Some(bytes);
        }
        assert!(
            before.is_some(),
            "{name} needs a higher `FormatLevel::NEWEST`"
        );
    }

    /// Fails if a sample is in none of the files, or if the file of a released level has changed.
    /// `released` has the hashes of those files, starting with level 1.
    #[track_caller]
    pub fn finish(self, released: &[&str]) {
        assert_eq!(
            released.len(),
            usize::from(FormatLevel::RELEASED.number()),
            "every released format level needs the hash of its file"
        );
        let newest = path(self.folder, FormatLevel::NEWEST.number());
        if std::env::var_os("REELMESH_BLESS").is_some() && !self.missing.is_empty() {
            let text = std::fs::read_to_string(&newest).unwrap_or_default();
            std::fs::write(&newest, text + &self.missing).expect("the repository can be written");
        } else {
            let missing = self.missing;
            assert!(missing.is_empty(), "not in {newest}:\n{missing}");
        }
        for (hash, level) in released.iter().zip(1..) {
            let path = path(self.folder, level);
            let bytes = std::fs::read(&path).expect("the file is there");
            assert_eq!(
                BlobHash::of(&bytes).to_string(),
                *hash,
                "{path} has changed"
            );
        }
    }
}

fn path(folder: &str, level: u8) -> String {
    format!("{folder}/level-{level}.txt")
}
