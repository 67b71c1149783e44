//! Reads the intact chunks of an original from all its copies, including damaged ones.

use std::ops::Range;
use std::sync::Arc;

use bytes::{Bytes, BytesMut};
use node_base::runtime::blocking;
use protocol::chunk_hashes::ChunkHashes;
use protocol::id::BlobHash;

use super::Fetcher;
use super::bucket::{Object, Steps};
use super::transfer::Error;

impl Fetcher {
    /// Fails if no other copy of an original responds, not even a damaged one.
    pub(super) async fn probe_other_copies(&self, hash: BlobHash) -> Result<(), Error> {
        let Err(error) = self.read(hash, 0, 1).await else {
            return Ok(());
        };

        for object in self.written_objects(hash) {
            if read_unchecked(&object, 0..1).await.is_some() {
                return Ok(());
            }
        }
        Err(error)
    }

    /// The chunk hashes of an original, from a node or from beside any of its copies.
    pub(super) async fn salvage_hashes(&self, hash: BlobHash) -> Result<Arc<ChunkHashes>, Error> {
        if let Some(hashes) = self.hashes_of(hash).await? {
            return Ok(hashes);
        }

        for object in self.written_objects(hash) {
            let list = object.chunk_hashes().await;
            if let Some(hashes) = list.and_then(|list| ChunkHashes::decode(&list, &hash)) {
                return Ok(Arc::new(hashes));
            }
        }
        Err(Error::NoHolder("its chunk hashes are missing".to_owned()))
    }

    /// Reads a chunk from any other copy in which it is intact.
    pub(super) async fn salvage_chunk(
        &self,
        hash: BlobHash,
        hashes: &Arc<ChunkHashes>,
        index: u32,
    ) -> Result<Bytes, Error> {
        let offset = hashes.layout().offset(index);
        let length = u64::from(hashes.layout().length(index));
        let list = Arc::clone(hashes);
        let verify_chunk = move |bytes: &[u8]| list.verify_chunk(index, bytes).then_some(());

        let error = match self.read_verified(hash, offset, length, verify_chunk).await {
            Ok((bytes, ())) => return Ok(bytes),
            Err(error) => error,
        };

        for object in self.written_objects(hash) {
            let read = read_unchecked(&object, offset..offset + length).await;
            let list = Arc::clone(hashes);
            let verify = move || read.filter(|bytes| list.verify_chunk(index, bytes));
            if let Some(bytes) = blocking(verify).await {
                return Ok(bytes);
            }
        }
        Err(error)
    }

    fn written_objects(&self, hash: BlobHash) -> Vec<Object> {
        let archives = self.store().configured_archives();
        archives.map_or_else(Vec::new, |archives| archives.written_objects(&hash))
    }
}

/// Reads a range even if the file has the wrong size. Errors are expected from a damaged copy, so
/// they are dropped.
async fn read_unchecked(object: &Object, range: Range<u64>) -> Option<Bytes> {
    let response = object.bucket.open_object(&object.key, Some(range)).await;
    let mut steps = Steps::new(response.ok()?.stream, &object.bucket);

    let mut bytes = BytesMut::new();
    loop {
        let parts = steps.read().await;
        if parts.is_empty() {
            return steps.failure.is_none().then(|| bytes.freeze());
        }
        for part in parts {
            bytes.extend_from_slice(&part);
        }
    }
}
