//! Pure: batches, in which the small files of a card share one stream, their syncs and their commits.
//!
//! The client lists the files, the node answers which of them it wants, and their contents follow
//! back to back. The node can decline any file, and the client then uploads it by itself.

use super::card::CardLocation;
use super::{Intake, Storage};
use crate::Record;
use crate::api_token::Secret;
use crate::id::{BlobHash, ProjectId, UploadId, VideoId};

/// Maximum number of files in a batch.
pub const FILES_MAX: usize = 128;
/// Maximum size of a file in a batch. A larger one has several chunks, and can be resumed.
pub const FILE_BYTES_MAX: u32 = super::CHUNK_SIZE;
/// Maximum total size of the files in a batch.
pub const BYTES_MAX: u64 = 8 << 20;
/// Maximum size of the frame with the list of files.
pub const LIST_BYTES_MAX: usize = FILES_MAX * super::REQUEST_MAX;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct Sender {
    /// Required by nodes that need authentication.
    pub secret: Option<Secret>,
    /// The card's project. If `None`, the node chooses one.
    pub project: Option<ProjectId>,
}

#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct File {
    pub location: CardLocation,
    pub size_bytes: u32,
    pub hash: BlobHash,
    #[since(5)]
    pub intake: Option<Box<Intake>>,
}

/// Append only.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub enum Outcome {
    /// The client must upload the file by itself, which also reports any error.
    Declined,
    /// The file is on disk and on its card.
    Stored {
        video: VideoId,
        /// `None` if the card already had the file, or it is a duplicate.
        upload: Option<UploadId>,
        storage: Option<Storage>,
    },
}

/// Splits `files` into batches, given the size of each. None may exceed [`FILE_BYTES_MAX`].
pub fn split<T>(mut files: &[T], size_bytes: impl Fn(&T) -> u64) -> Vec<&[T]> {
    let mut batches = Vec::new();
    while !files.is_empty() {
        let mut total = 0;
        let fitting = files.iter().take(FILES_MAX).take_while(|file| {
            total += size_bytes(file);
            total <= BYTES_MAX
        });
        let (batch, rest) = files.split_at(fitting.count().max(1));
        batches.push(batch);
        files = rest;
    }
    batches
}

/// Whether `files` are within the limits of a batch, and on one card.
pub fn is_valid(files: &[File]) -> bool {
    let sizes = || files.iter().map(|file| file.size_bytes);
    (1..=FILES_MAX).contains(&files.len())
        && sizes().all(|size| (1..=FILE_BYTES_MAX).contains(&size))
        && sizes().map(u64::from).sum::<u64>() <= BYTES_MAX
        && files
            .iter()
            .all(|file| file.location.card == files[0].location.card)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn batches_are_limited_by_count_and_by_size() {
        let lengths = |sizes: &[u64]| -> Vec<usize> {
            let batches = split(sizes, |size| *size);
            batches.into_iter().map(<[u64]>::len).collect()
        };
        assert_eq!(lengths(&[]), [0; 0]);
        assert_eq!(lengths(&[1; 257]), [128, 128, 1]);
        assert_eq!(lengths(&[4 << 20, 4 << 20, 1, 4 << 20, 4 << 20]), [2, 2, 1]);
    }
}
