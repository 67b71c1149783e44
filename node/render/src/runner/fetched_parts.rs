//! Fetches the chunks of a video's originals while a worker reads them.

use std::ops::Range;
use std::path::Path;
use std::time::Duration;

use futures::future::BoxFuture;
use node_storage::blob::{self, transfer};
use parking_lot::Mutex;
use protocol::blob::Pages;
use protocol::id::BlobHash;
use protocol::upload::CHUNK_SIZE;
use protocol::worker::AvailableChunks;
use tokio::time::Instant;

use crate::process;

/// The originals of one attempt, of which at least one is incomplete on this node.
#[derive(Debug)]
pub(super) struct FetchedParts {
    /// The chunk numbers of each file, and its partial copy unless the whole file is used.
    files: Vec<(Range<u32>, Option<blob::Parts>)>,
    /// Why a chunk could not be fetched.
    error: Mutex<Option<transfer::Error>>,
    /// The time during which any chunk was being fetched, and the end of the last transfer.
    transfers: Mutex<(Duration, Instant)>,
}

impl FetchedParts {
    /// Opens the originals, given with their sizes. Returns `None` if all are used whole.
    pub(super) async fn open(
        fetcher: &blob::Fetcher,
        originals: &[(BlobHash, u64)],
    ) -> Result<Option<Self>, transfer::Error> {
        let mut files = Vec::new();
        for ((hash, _), chunks) in originals.iter().zip(chunk_numbers(originals)) {
            files.push((chunks, fetcher.parts(*hash).await?));
        }
        let is_partial = files.iter().any(|(_, parts)| parts.is_some());
        Ok(is_partial.then(|| Self {
            files,
            error: Mutex::default(),
            transfers: Mutex::new((Duration::ZERO, Instant::now())),
        }))
    }

    /// The path of the partial copy of a file, if it has one.
    pub(super) fn path(&self, file: usize) -> Option<&Path> {
        Some(self.files.get(file)?.1.as_ref()?.path())
    }

    pub(super) fn transfer_time(&self) -> Duration {
        self.transfers.lock().0
    }

    pub(super) fn take_error(&self) -> Option<transfer::Error> {
        self.error.lock().take()
    }

    /// Fetches chunk `index`, or only its `pages`. Returns whether they are on disk.
    async fn fetch(&self, index: u32, pages: Option<Pages>) -> bool {
        let mut files = self.files.iter();
        let Some((chunks, Some(parts))) = files.find(|(chunks, _)| chunks.contains(&index)) else {
            // The chunk belongs to a whole file, or lies past the end.
            return true;
        };

        let (index, began) = (index - chunks.start, Instant::now());
        let brought = match pages {
            Some(pages) => parts.bring_pages(index, pages).await,
            None => parts.bring(index).await,
        };
        self.transfer_ended(began);

        let is_here = brought.is_ok();
        if let Err(error) = brought {
            *self.error.lock() = Some(error);
        }
        is_here
    }

    /// Adds a transfer that has just ended, without counting concurrent transfers twice.
    fn transfer_ended(&self, began: Instant) {
        let mut transfers = self.transfers.lock();
        let (total, last_end) = *transfers;
        *transfers = (total + began.max(last_end).elapsed(), Instant::now());
    }
}

impl process::Parts for FetchedParts {
    /// Reports only whole files, because chunks that no render has requested can be evicted at any
    /// time.
    fn here(&self) -> AvailableChunks {
        let whole = self.files.iter().filter(|(_, parts)| parts.is_none());
        whole.map(|(chunks, _)| chunks.clone()).collect()
    }

    fn bring(&self, index: u32) -> BoxFuture<'_, bool> {
        Box::pin(self.fetch(index, None))
    }

    fn bring_pages(&self, index: u32, pages: Pages) -> BoxFuture<'_, bool> {
        Box::pin(self.fetch(index, Some(pages)))
    }
}

/// Numbers the chunks of all files consecutively, as the worker does.
fn chunk_numbers(originals: &[(BlobHash, u64)]) -> Vec<Range<u32>> {
    let mut end = 0_u32;
    let number = |(_, size_bytes): &(BlobHash, u64)| {
        let start = end;
        let chunks = u32::try_from(size_bytes.div_ceil(u64::from(CHUNK_SIZE)));
        end = start.saturating_add(chunks.unwrap_or(u32::MAX));
        start..end
    };
    originals.iter().map(number).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_file_starts_with_a_new_chunk() {
        let chunk = u64::from(CHUNK_SIZE);
        let files = [chunk + 1, 2 * chunk, 1].map(|size| (BlobHash::of(b""), size));
        assert_eq!(chunk_numbers(&files), [0..2, 2..4, 4..5]);
    }
}
