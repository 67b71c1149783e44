//! Verifies the frames of a watched folder against its checksum files (MHL), before they are uploaded.
//!
//! It finds the checksum files itself, because the scan for ordinary files can be minutes behind.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use node_base::checksum_files::{self, ChecksumEntry, ChecksumFiles};
use node_base::listing;
use node_base::listing::filter::Filter;
use node_base::listing::stable_files::FileStamp;
use protocol::sequence::FrameNumber;

use super::sent_frames::HashedFrame;
use crate::render_folder::Key;
use crate::render_folder::tracker::{Stamp, Tracker};

/// The checksum files around a folder's shots, and the frames that don't match them.
#[derive(Debug, Default)]
pub(super) struct FrameChecksums {
    found: BTreeMap<PathBuf, FileStamp>,
    lists: ChecksumFiles,
    mismatches: BTreeMap<Key, BTreeMap<FrameNumber, Mismatch>>,
}

#[derive(Debug)]
struct Mismatch {
    stamp: Stamp,
    entry: ChecksumEntry,
    reason: String,
}

impl FrameChecksums {
    /// Returns the frames that match or aren't listed, and refuses the others. Also lifts the
    /// refusals whose entries have changed. Blocks on the disk.
    pub(super) fn verify(
        &mut self,
        root: &Path,
        filter: &Filter,
        key: &Key,
        frames: Vec<HashedFrame>,
    ) -> Result<Vec<HashedFrame>, String> {
        self.refresh(root, filter, Path::new(&key.folder));
        let entry_of = |number: FrameNumber| self.lists.checksum(Path::new(&key.path(number)));
        let mismatches = self.mismatches.entry(key.clone()).or_default();
        mismatches.retain(|number, known| entry_of(*number).as_ref() == Some(&known.entry));

        let mut accepted = Vec::new();
        for frame in frames {
            let Some(entry) = entry_of(frame.number) else {
                accepted.push(frame);
                continue;
            };

            let path = key.path(frame.number);
            match checksum_files::compare(&root.join(&path), &entry) {
                Ok(()) => accepted.push(frame),
                Err(checksum_files::Error::Read(error)) => {
                    return Err(format!("{path} cannot be read: {error}."));
                }
                Err(error) => {
                    let mismatch = Mismatch {
                        stamp: frame.stamp,
                        entry,
                        reason: error.to_string(),
                    };
                    mismatches.insert(frame.number, mismatch);
                }
            }
        }
        Ok(accepted)
    }

    /// Reads the new and changed checksum files that can list the files in `folder`.
    fn refresh(&mut self, root: &Path, filter: &Filter, folder: &Path) {
        self.found.retain(|path, _| {
            checksum_files::base(path).is_none_or(|base| !folder.starts_with(base))
        });

        // The scan for ordinary files reports unreadable folders and unusable checksum files.
        for parent in folder
            .ancestors()
            .flat_map(|base| [base.to_owned(), base.join("ascmhl")])
        {
            for entry in fs::read_dir(root.join(&parent))
                .into_iter()
                .flatten()
                .flatten()
            {
                let path = parent.join(entry.file_name());
                if checksum_files::base(&path).is_some()
                    && !filter.skips_key(&path.to_string_lossy())
                    && let Ok(metadata) = entry.metadata()
                    && metadata.is_file()
                {
                    self.found.insert(path, listing::stamp(&metadata));
                }
            }
        }
        self.lists.refresh(root, &self.found);
    }

    /// Lifts the refusals of frames that have changed or are gone.
    pub(super) fn forget_changed(&mut self, key: &Key, tracker: &Tracker) {
        if let Some(mismatches) = self.mismatches.get_mut(key) {
            mismatches.retain(|number, known| tracker.stamp(*number) == Some(known.stamp));
        }
    }

    pub(super) fn refuses(&self, key: &Key, number: FrameNumber) -> bool {
        self.mismatches
            .get(key)
            .is_some_and(|frames| frames.contains_key(&number))
    }

    pub(super) fn refuses_any(&self, key: &Key) -> bool {
        self.mismatches
            .get(key)
            .is_some_and(|frames| !frames.is_empty())
    }

    /// Describes the first few shots with refused frames, in full sentences.
    pub(super) fn problems(&self) -> Vec<String> {
        let problems = self.mismatches.iter().filter_map(|(key, frames)| {
            let (number, first) = frames.first_key_value()?;
            Some(format!(
                "{} was not imported: {}. Copy the frames that don't match the checksum file again ({} in this shot).",
                key.path(*number),
                first.reason,
                frames.len()
            ))
        });
        problems.take(5).collect()
    }
}
