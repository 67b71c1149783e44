//! Imports the small new files of watched cards in batches.
//!
//! A file that a batch doesn't store is imported by itself afterwards, which also reports any error.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::Read;
use std::path::PathBuf;

use node_base::runtime::blocking;
use node_base::{checksum_files, listing};
use protocol::id::{BlobHash, CardId};
use protocol::upload::batch::{self, Outcome};
use tracing::debug;

use super::Service;
use super::import::{ReadyFile, Taken};
use super::imported_files::ImportedFiles;

impl Service {
    /// Returns the files that were stored, by path.
    pub(super) async fn import_batches(
        &self,
        known: &ImportedFiles,
        ready: &[ReadyFile],
    ) -> BTreeMap<PathBuf, Taken> {
        let mut cards: BTreeMap<CardId, Vec<ReadyFile>> = BTreeMap::new();
        for file in ready {
            if let Some(location) = &file.location
                && self.plan.is_batched(&file.path)
                && !self.options.is_sequence_audio(&file.path)
                && known.get(&file.path).is_none()
            {
                cards.entry(location.card).or_default().push(file.clone());
            }
        }

        let mut stored = BTreeMap::new();
        for (card, files) in cards {
            for some in batch::split(&files, |file| file.stamp.size_bytes) {
                let taken = self.import_batch(card, some.to_vec()).await;
                // The node may be disconnected. Don't read the whole card again at each poll.
                if taken.is_empty() {
                    break;
                }
                stored.extend(taken);
            }
        }
        stored
    }

    async fn import_batch(&self, card: CardId, files: Vec<ReadyFile>) -> Vec<(PathBuf, Taken)> {
        let (hashed, contents): (Vec<_>, Vec<_>) = blocking(move || {
            let readable = files.into_iter().filter_map(|file| {
                let (entry, bytes) = read(&file)?;
                Some(((file, entry.hash), (entry, bytes)))
            });
            readable.unzip()
        })
        .await;

        let outcomes = Box::pin(self.handle.store_batch(self.caller, None, contents)).await;
        let outcomes = outcomes.unwrap_or_else(|error| {
            debug!(%error, "cannot store a batch of watched files");
            Vec::new()
        });

        let mut stored = Vec::new();
        let mut expected = Vec::new();
        for ((file, content), outcome) in hashed.into_iter().zip(outcomes) {
            // A file that its card already had may have been moved, which the journal must record.
            if let Outcome::Stored {
                video,
                upload: Some(_),
                ..
            } = outcome
            {
                expected.extend(self.manifest_entry(&file, Some(content)));
                let taken = Taken {
                    content,
                    video: Some(video),
                    card: Some(card),
                    is_new: true,
                    from: None,
                };
                stored.push((file.path, taken));
            }
        }
        self.expect_all(expected).await;
        stored
    }
}

/// `None` if the file can't be read, has changed, or fails its checksum. Blocks on the disk.
fn read(ready: &ReadyFile) -> Option<(batch::File, Vec<u8>)> {
    let mut file = File::open(&ready.whole).ok()?;
    let size_bytes = u32::try_from(ready.stamp.size_bytes).ok()?;
    let mut bytes = vec![0; size_bytes as usize];
    file.read_exact(&mut bytes).ok()?;

    if let Some(checksum) = &ready.checksum {
        checksum_files::compare(&ready.whole, checksum).ok()?;
    }
    if listing::stamp(&file.metadata().ok()?) != ready.stamp {
        return None;
    }

    let entry = batch::File {
        location: ready.location.clone()?,
        size_bytes,
        hash: BlobHash::of(&bytes),
        intake: ready.intake.clone().map(Box::new),
    };
    Some((entry, bytes))
}
