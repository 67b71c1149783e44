//! Pure: plans which objects to write to the origin, and in which order to remove them.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::collections::{BTreeMap, BTreeSet};

use protocol::media::manifest::{Manifest, Object};

use media::hls::names::{self, Kind};

/// The objects of `manifest` that the origin lacks, without duplicates, init segments first.
///
/// `present` maps names relative to the generation's folder to sizes. An object with the wrong size
/// is written again.
pub fn puts<'a>(manifest: &'a Manifest, present: &BTreeMap<String, u64>) -> Vec<&'a Object> {
    let mut seen = BTreeSet::new();
    manifest
        .objects()
        .filter(|object| present.get(&object.name) != Some(&object.size_bytes))
        .filter(|object| seen.insert(object.name.as_str()))
        .collect()
}

/// Removal order for a retired generation: the viewers' entry points first, other objects later.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Removal {
    /// The multivariant playlist, followed by the other playlists and the indexes.
    pub playlists: Vec<String>,
    /// Players that have read a playlist may still request these for a while.
    pub rest: Vec<String>,
}

/// Splits the keys of a retired generation into those to remove now and those to remove later.
pub fn removal(present: impl IntoIterator<Item = String>) -> Removal {
    let (mut playlists, rest): (Vec<String>, Vec<String>) = present.into_iter().partition(|key| {
        let name = key.rsplit('/').next().unwrap_or(key);
        matches!(Kind::of(name), Some(Kind::Playlist | Kind::Index))
    });
    playlists.sort_by_key(|key| !key.ends_with(names::MASTER));
    Removal { playlists, rest }
}

#[cfg(test)]
mod tests {
    use protocol::id::BlobHash;
    use testkit::samples;

    use super::*;

    fn manifest(names: &[&str]) -> Manifest {
        let still = |name: &&str| {
            samples::still(
                320,
                180,
                samples::object(*name, 10, BlobHash::of(name.as_bytes())),
            )
        };
        Manifest {
            stills: names.iter().map(still).collect(),
            ..Manifest::default()
        }
    }

    fn check(present: &[(&str, u64)], expect: &[&str]) {
        let manifest = manifest(&["a", "b", "a", "c"]);
        let present = present
            .iter()
            .map(|&(name, size)| (name.to_owned(), size))
            .collect();
        let puts: Vec<&str> = puts(&manifest, &present)
            .iter()
            .map(|o| o.name.as_str())
            .collect();
        assert_eq!(puts, expect);
    }

    #[test]
    fn missing_and_truncated_objects_are_written_once() {
        check(&[], &["a", "b", "c"]);
        check(&[("b", 10), ("other", 10)], &["a", "c"]);
        check(&[("a", 10), ("b", 9), ("c", 10)], &["b"]);
        check(&[("a", 10), ("b", 10), ("c", 10)], &[]);
    }

    #[test]
    fn playlists_are_removed_first_beginning_with_the_multivariant_one() {
        let keys = [
            "g/360p/000000-x.m4s",
            "g/360p/media.m3u8",
            "g/master.m3u8",
            "g/units/audio.json",
        ];
        let removal = removal(keys.map(str::to_owned));
        assert_eq!(removal.playlists, ["g/master.m3u8", "g/360p/media.m3u8"]);
        assert_eq!(removal.rest, ["g/360p/000000-x.m4s", "g/units/audio.json"]);
    }
}
