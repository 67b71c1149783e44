//! Excludes the files that the cluster itself has delivered into a folder.
//!
//! Otherwise its proxies would be imported as videos, and its checksum files as parts of camera
//! cards.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{Path, PathBuf};

use super::Listing;
use super::skipped::Reason;
use super::stable_files::FileStamp;
use crate::delivery_journal::dir::Dir;
use crate::delivery_journal::record::{File, Subject};
use crate::delivery_journal::{FOLDER, Journals, claims};
use crate::platform::slash_path;

/// The journals of delivery folders, which are read incrementally.
#[derive(Debug, Default)]
pub struct Deliveries {
    journals: BTreeMap<PathBuf, Journals>,
}

impl Deliveries {
    /// Removes delivered files from the listing of `root`. `inside` lists the delivery folders
    /// below `root`, which may itself be inside one. Does blocking disk IO.
    ///
    /// # Errors
    /// A journal cannot be read. Importing nothing is better than importing proxies.
    pub(super) fn leave_out(
        &mut self,
        root: &Path,
        inside: Vec<PathBuf>,
        listing: &mut Listing,
    ) -> io::Result<()> {
        let root = root.canonicalize()?;
        let inside = inside.into_iter().map(|folder| root.join(folder));
        let above = root.ancestors().skip(1).map(Path::to_owned);
        let folders: Vec<PathBuf> = inside
            .chain(above.filter(|folder| folder.join(FOLDER).is_dir()))
            .collect();
        self.journals.retain(|folder, _| folders.contains(folder));
        for folder in folders {
            let own = Dir::open(&folder.join(FOLDER))?;
            // Read the claims before the journal: a file that is finished in between is then in the
            // journal.
            let claims = claims(&own)?;
            let journals = self.journals.entry(folder.clone()).or_default();
            journals.refresh(&own)?;
            // The journal has the old paths of the files in a renamed folder until the next delivery.
            let files = journals.delivered().files();
            let movable: BTreeSet<(&str, u64)> = files
                .filter(|(_, file)| !matches!(file.subject, Subject::ChecksumFile { .. }))
                .map(|(path, file)| (tail(path), file.size_bytes))
                .collect();
            let is_delivered = |path: &Path, stamp: &FileStamp| {
                let path = root.join(path);
                let path = path.strip_prefix(&folder).ok().and_then(slash_path);
                let is_same = |file: &File| file.size_bytes == stamp.size_bytes;
                path.is_some_and(|path| {
                    let mut claims = claims.values().filter(|claim| claim.path == path);
                    journals.delivered().file(&path).is_some_and(is_same)
                        || movable.contains(&(tail(&path), stamp.size_bytes))
                        || claims.any(|claim| is_same(&claim.file))
                })
            };
            listing.files.retain(|path, stamp| {
                let is_delivered = is_delivered(path, stamp);
                if is_delivered {
                    listing.skipped.insert(path.clone(), Reason::Delivered);
                }
                !is_delivered
            });
        }
        Ok(())
    }
}

/// The last two components of `path`, such as `Proxy/C1.mov`.
fn tail(path: &str) -> &str {
    let start = path.rmatch_indices('/').nth(1);
    start.map_or(path, |(start, _)| &path[start + 1..])
}

#[cfg(test)]
mod tests {
    use std::fs;

    use protocol::id::{BlobHash, CardId};

    use super::*;
    use crate::delivery_journal::record::{Entry, Source, Subject};
    use crate::listing;

    #[test]
    fn a_renamed_folder_does_not_change_the_tail() {
        for path in ["Proxy/a.mov", "Day 1/Proxy/a.mov", "x/Day 2/Proxy/a.mov"] {
            assert_eq!(tail(path), "Proxy/a.mov");
        }
    }

    #[test]
    fn delivered_files_are_not_imported() {
        let dir = tempfile::tempdir().unwrap();
        let san = dir.path().join("san");
        fs::create_dir_all(san.join("A001/Proxy")).unwrap();
        fs::create_dir(san.join(FOLDER)).unwrap();
        for path in ["A001/C1.mov", "A001/Proxy/C1.mov", "A001/Proxy/C2.mov"] {
            fs::write(san.join(path), path).unwrap();
        }
        let file = File {
            subject: Subject::ChecksumFile {
                card: CardId::LEAST,
            },
            source: Source::Card(BlobHash::of(b"")),
            size_bytes: 17,
            blake3: BlobHash::of(b""),
            modified_ns: 0,
            was_there: false,
        };
        let own = Dir::open(&san.join(FOLDER)).unwrap();
        let path = "A001/Proxy/C1.mov".to_owned();
        let change = vec![(path, Some(Entry::File(file)))];
        Journals::default().record(&own, "a", change).unwrap();
        for (root, expected) in [
            (dir.path(), ["san/A001/C1.mov", "san/A001/Proxy/C2.mov"]),
            (&san, ["A001/C1.mov", "A001/Proxy/C2.mov"]),
            (&san.join("A001"), ["C1.mov", "Proxy/C2.mov"]),
        ] {
            let found = listing::files(root, &mut Deliveries::default()).unwrap();
            let names: Vec<_> = found.keys().filter_map(|path| path.to_str()).collect();
            assert_eq!(names, expected);
        }
    }
}
