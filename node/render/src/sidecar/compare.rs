//! Compares the content of one file with its entries in checksum files.

use std::collections::btree_map::{BTreeMap, Entry};

use catalog::upload::sidecar::Comparison;
use media::checksum::{Algorithm, mhl};
use node_base::checksum_files::ChecksumEntry;
use protocol::id::VideoId;

/// The entries for one file, each with its checksum file.
pub(super) type Entries = Vec<(VideoId, ChecksumEntry)>;

/// A checksum file that a file doesn't match, and a clause with both values.
pub(super) type Mismatch = (VideoId, String);

/// Compares a file, whose hashes `digest` computes. One matching entry is enough, because the others
/// can describe earlier files at the same path.
pub(super) async fn compare<F: Future<Output = anyhow::Result<String>>>(
    mut entries: Entries,
    size_bytes: u64,
    digest: impl Fn(Algorithm) -> F,
) -> anyhow::Result<Result<Comparison, Mismatch>> {
    // A matching size must not outvote a differing hash.
    if entries.iter().any(|(_, entry)| entry.hash.is_some()) {
        entries.retain(|(_, entry)| entry.hash.is_some());
    }

    let (mut digests, mut first) = (BTreeMap::new(), None);
    for (list, entry) in entries {
        if let Some(expected) = entry.size_bytes.filter(|size| *size != size_bytes) {
            let clause = format!("the size is {size_bytes} bytes instead of {expected}");
            first.get_or_insert((list, clause));
            continue;
        }
        let Some((algorithm, expected)) = entry.hash else {
            return Ok(Ok(Comparison::Incomplete));
        };

        let found = match digests.entry(algorithm) {
            Entry::Occupied(known) => known.into_mut(),
            Entry::Vacant(new) => new.insert(Box::pin(digest(algorithm)).await?),
        };
        if *found == expected {
            return Ok(Ok(Comparison::Intact));
        }
        let name = mhl::name(algorithm).unwrap_or("hash");
        let clause = format!("the {name} is {found} instead of {expected}");
        first.get_or_insert((list, clause));
    }
    Ok(first.map_or(Ok(Comparison::Incomplete), Err))
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use futures::FutureExt as _;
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
        let entries = entries.map(|entry| (video_id(1), entry)).collect();
        let md5 = |_| async { Ok("900150983cd24fb0d6963f7d28e17f72".to_owned()) };
        let result = compare(entries, 3, md5).now_or_never().unwrap().unwrap();
        result.map_err(|(_, clause)| clause)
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
