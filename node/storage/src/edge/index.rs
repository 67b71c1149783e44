//! Pure: the entries of the disk cache, and the order in which they are evicted.
//!
//! The order is LRU. A policy that favours repeated use would evict a new proxy before its first
//! download.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::collections::BTreeMap;
use std::fmt;

use protocol::id::GenerationId;

use crate::origin::keys::Key;

/// Estimated disk space per file beyond its contents: directory entry and partly used last block.
pub(super) const OVERHEAD_BYTES: u64 = 4096;

const LINK_SUFFIX: &str = ".link";

/// Identifies an entry, and is the name of its file.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Name {
    pub generation: Option<GenerationId>,
    /// Truncated hash of the object's key, and of the number of a block.
    hash: u128,
    /// Whether the file is a hard link to a rendered file, and so doesn't begin with a checksum.
    pub is_link: bool,
}

impl Name {
    pub(super) fn of_object(key: &str) -> Self {
        Self::new(key, key)
    }

    pub(super) fn of_block(key: &str, number: u64) -> Self {
        Self::new(key, &format!("{key}#{number}"))
    }

    pub(super) fn of_link(key: &str) -> Self {
        Self {
            is_link: true,
            ..Self::of_object(key)
        }
    }

    fn new(key: &str, hashed: &str) -> Self {
        let hash = blake3::hash(hashed.as_bytes());
        let hash = hash.as_bytes().first_chunk().expect("a hash has 32 bytes");
        Self {
            generation: Key::parse(key).map(|key| key.generation),
            hash: u128::from_be_bytes(*hash),
            is_link: false,
        }
    }

    pub(super) fn parse(text: &str) -> Option<Self> {
        let stem = text.strip_suffix(LINK_SUFFIX).unwrap_or(text);
        let (generation, hash) = match stem.split_once('_') {
            Some((generation, hash)) => (Some(generation.parse().ok()?), hash),
            None => (None, stem),
        };

        let name = Self {
            generation,
            hash: u128::from_str_radix(hash, 16).ok()?,
            is_link: stem != text,
        };
        (name.to_string() == text).then_some(name)
    }
}

impl fmt::Display for Name {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(generation) = self.generation {
            write!(f, "{generation}_")?;
        }
        let suffix = if self.is_link { LINK_SUFFIX } else { "" };
        write!(f, "{:032x}{suffix}", self.hash)
    }
}

#[derive(Debug, Default)]
pub(super) struct Index {
    entries: BTreeMap<Name, Entry>,
    by_use: BTreeMap<u64, Name>,
    /// Counts uses, as the clock of the LRU order.
    uses: u64,
    used_bytes: u64,
}

#[derive(Debug, Clone, Copy)]
struct Entry {
    size_bytes: u64,
    used_at: u64,
}

impl Index {
    pub(super) const fn used_bytes(&self) -> u64 {
        self.used_bytes
    }

    pub(super) fn names(&self) -> impl Iterator<Item = Name> {
        self.entries.keys().copied()
    }

    /// Marks an entry as used, and returns whether it exists.
    pub(super) fn touch(&mut self, name: Name) -> bool {
        let size_bytes = self.entries.get(&name).map(|entry| entry.size_bytes);
        size_bytes.is_some_and(|size_bytes| {
            self.insert(name, size_bytes);
            true
        })
    }

    pub(super) fn insert(&mut self, name: Name, size_bytes: u64) {
        self.remove(name);
        self.uses += 1;

        let used_at = self.uses;
        self.entries.insert(
            name,
            Entry {
                size_bytes,
                used_at,
            },
        );
        self.by_use.insert(used_at, name);
        self.used_bytes += size_bytes + OVERHEAD_BYTES;
    }

    pub(super) fn remove(&mut self, name: Name) {
        if let Some(entry) = self.entries.remove(&name) {
            self.by_use.remove(&entry.used_at);
            self.used_bytes -= entry.size_bytes + OVERHEAD_BYTES;
        }
    }

    /// Evicts entries until at most `budget_bytes` are used, and returns them.
    pub(super) fn shrink_to(&mut self, budget_bytes: u64) -> Vec<Name> {
        let mut evicted = Vec::new();
        while self.used_bytes > budget_bytes
            && let Some(&oldest) = self.by_use.values().next()
        {
            self.remove(oldest);
            evicted.push(oldest);
        }
        evicted
    }
}

#[cfg(test)]
mod tests {
    use media::hls::names;
    use testkit::world::{at_ms, video_id};

    use super::*;

    #[test]
    fn the_least_recently_used_entries_are_evicted() {
        let [a, b, c] = ["a", "b", "c"].map(Name::of_object);
        let mut index = Index::default();
        for name in [a, b, c, c] {
            index.insert(name, 1000);
        }

        assert!(index.touch(a) && !index.touch(Name::of_link("a")));
        assert_eq!(index.shrink_to(1000 + OVERHEAD_BYTES), [b, c]);
        assert_eq!(index.used_bytes(), 1000 + OVERHEAD_BYTES);
    }

    #[test]
    fn a_file_name_gives_back_its_generation() {
        let generation = GenerationId::derived(at_ms(0), 1, 0);
        let key = names::key(video_id(1), generation, "proxy.mov");
        for name in [Name::of_link(&key), Name::of_block(&key, 3)] {
            assert_eq!(Name::parse(&name.to_string()), Some(name));
            assert_eq!(name.generation, Some(generation));
        }

        assert!(Name::parse(&"0".repeat(32)).is_some());
        for other in ["abc", "notes.txt", "7.part", "a_b.link"] {
            assert_eq!(Name::parse(other), None, "{other}");
        }
    }
}
