//! Compares the content of one file with its entries in checksum files.

use std::collections::BTreeMap;

use catalog::upload::sidecar::Comparison;
use media::checksum::{Algorithm, Hasher, mhl};
use node_base::checksum_files::ChecksumEntry;
use protocol::id::VideoId;

/// The entries for one file, each with its checksum file.
pub(super) type Entries = Vec<(VideoId, ChecksumEntry)>;

/// A checksum file that a file doesn't match, and a clause with both values.
pub(super) type Mismatch = (VideoId, String);

/// A comparison in progress. One matching entry is enough, because the others can describe earlier
/// files at the same path.
#[derive(Debug)]
pub(super) struct Comparer {
    entries: Entries,
    size_bytes: u64,
    hashers: BTreeMap<Algorithm, Hasher>,
}

impl Comparer {
    pub(super) fn new(mut entries: Entries, size_bytes: u64) -> Self {
        // A matching size must not outvote a differing hash.
        if entries.iter().any(|(_, entry)| entry.hash.is_some()) {
            entries.retain(|(_, entry)| entry.hash.is_some());
        }

        let hashers = entries
            .iter()
            .filter(|(_, entry)| entry.size_bytes.is_none_or(|size| size == size_bytes))
            .filter_map(|(_, entry)| entry.hash.as_ref())
            .map(|(algorithm, _)| (*algorithm, Hasher::new(*algorithm)))
            .collect();
        Self {
            entries,
            size_bytes,
            hashers,
        }
    }

    pub(super) fn needs_content(&self) -> bool {
        !self.hashers.is_empty()
    }

    pub(super) fn update(mut self, bytes: &[u8]) -> Self {
        for hasher in self.hashers.values_mut() {
            hasher.update(bytes);
        }
        self
    }

    pub(super) fn finish(&self) -> Result<Comparison, Mismatch> {
        let mut first = None;
        for (list, entry) in &self.entries {
            match self.difference(entry) {
                Some(clause) => first = first.or(Some((*list, clause))),
                None if entry.hash.is_some() => return Ok(Comparison::Intact),
                None => return Ok(Comparison::Incomplete),
            }
        }
        first.map_or(Ok(Comparison::Incomplete), Err)
    }

    fn difference(&self, entry: &ChecksumEntry) -> Option<String> {
        if let Some(expected) = entry.size_bytes.filter(|size| *size != self.size_bytes) {
            return Some(format!(
                "the size is {} bytes instead of {expected}",
                self.size_bytes
            ));
        }

        let (algorithm, expected) = entry.hash.as_ref()?;
        let found = self
            .hashers
            .get(algorithm)
            .map(Hasher::text)
            .unwrap_or_default();
        let name = mhl::name(*algorithm).unwrap_or("hash");
        (found != *expected).then(|| format!("the {name} is {found} instead of {expected}"))
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use node_base::checksum_files::ChecksumFiles;
    use testkit::world::video_id;

    use super::*;

    const RIGHT: &str = "<md5>900150983cd24fb0d6963f7d28e17f72</md5>";
    const WRONG: &str = "<md5>00000000000000000000000000000000</md5>";

    /// Compares the content `abc` with one checksum file for each of `entries`.
    fn check(entries: &[&str]) -> Result<Comparison, String> {
        let mut files = ChecksumFiles::default();
        for (number, entry) in entries.iter().enumerate() {
            let list = format!(
                r#"<hashlist version="1.1"><hash><file>CLIP/a.mov</file>{entry}</hash></hashlist>"#
            );
            files
                .insert(Path::new(&format!("/card/{number}.mhl")), list.as_bytes())
                .unwrap();
        }

        let entries = files.entries(Path::new("/card/CLIP/a.mov")).into_iter();
        let comparer = Comparer::new(entries.map(|entry| (video_id(1), entry)).collect(), 3);
        comparer
            .update(b"a")
            .update(b"bc")
            .finish()
            .map_err(|(_, clause)| clause)
    }

    #[test]
    fn only_a_matching_hash_verifies_a_file() {
        assert_eq!(check(&[]), Ok(Comparison::Incomplete));
        assert_eq!(check(&["<size>3</size>"]), Ok(Comparison::Incomplete));
        assert_eq!(check(&[RIGHT]), Ok(Comparison::Intact));
        assert_eq!(check(&[RIGHT, WRONG]), Ok(Comparison::Intact));
    }

    #[test]
    fn a_mismatch_names_both_values() {
        assert_eq!(
            check(&["<size>4</size>"]).unwrap_err(),
            "the size is 3 bytes instead of 4"
        );

        let clause = check(&[WRONG, "<size>3</size>"]).unwrap_err();
        assert!(clause.contains("7f72 instead of 0000"), "{clause}");
    }
}
