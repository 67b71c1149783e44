//! Reads the grade files and checksum files that the catalogue has paired with media.

pub mod checksums;
pub mod grades;

mod compare;

use bytes::Bytes;
use futures::TryStreamExt as _;
use node_storage::blob::Fetcher;
use protocol::id::BlobHash;

/// Reads a whole original into memory. The caller limits its size.
pub async fn read(originals: &Fetcher, hash: BlobHash, size_bytes: u64) -> anyhow::Result<Vec<u8>> {
    let original = originals.open(hash, size_bytes).await?;
    let chunks: Vec<Bytes> = original.bytes(0..size_bytes).await?.try_collect().await?;
    Ok(chunks.concat())
}
