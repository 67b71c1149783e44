//! Hashes originals for other software that does not support BLAKE3.

use futures::StreamExt as _;
use media::checksum::{Algorithm, Hasher};
use protocol::cluster::check::Request;
use protocol::id::{BlobHash, NodeId};
use tokio::sync::Semaphore;

use super::reading::{Error, Original};
use super::{Fetcher, transfer};

/// Limits concurrent hashing: each original keeps a core and much of a disk busy.
static HASHING: Semaphore = Semaphore::const_new(2);

impl Original {
    /// Hash of the whole original. A node that has it reads it, so that only the hash is transferred.
    ///
    /// # Errors
    /// The data cannot be read or differs from the upload, so there is no hash of a damaged file.
    pub async fn digest(&self, algorithm: Algorithm) -> Result<String, Error> {
        let holders = self.other_holders();
        for &node in &holders {
            let request = Request {
                blobs: vec![self.hash],
                digest: Some(algorithm.wire_name().to_owned()),
                ..Request::default()
            };
            let response = self.fetcher.check_on(node, request, self.size_bytes());
            if let Some(digest) = Box::pin(response).await.and_then(|it| it.digest) {
                return Ok(digest);
            }
        }

        if holders.is_empty() || self.fetcher.store().object(&self.hash).is_some() {
            return self.read_digest(algorithm).await;
        }
        let reason = "no node that has it could compute its checksum".to_owned();
        Err(transfer::Error::NoHolder(reason).into())
    }

    /// The nodes to ask for a checksum; none if this one has the original.
    fn other_holders(&self) -> Vec<NodeId> {
        let holders = self.fetcher.holders(self.hash).ok();
        let holders =
            holders.filter(|_| self.file.is_none() && self.fetcher.check_peers().is_some());
        let holders = holders.into_iter().flat_map(|(_, holders)| holders);

        let offline = self.fetcher.catalog().offline_nodes();
        self.fetcher.catalog().read(|catalog| {
            let can_hash = |node: &NodeId| {
                !offline.contains(node) && catalog.node(*node).is_some_and(|it| !it.no_replica)
            };
            holders.map(|(node, _)| node).filter(can_hash).collect()
        })
    }

    async fn read_digest(&self, algorithm: Algorithm) -> Result<String, Error> {
        let _permit = HASHING.acquire().await.expect("it is never closed");
        let mut bytes = self.bytes(0..self.size_bytes()).await?;
        let mut hasher = Hasher::new(algorithm);
        while let Some(piece) = bytes.next().await {
            hasher.update(&piece?);
        }
        Ok(hasher.text())
    }
}

impl Fetcher {
    /// Computes the checksum that another node has requested.
    pub(super) async fn digest_for_peer(&self, blob: BlobHash, algorithm: &str) -> Option<String> {
        let algorithm = Algorithm::from_wire_name(algorithm)?;
        let (size_bytes, _) = self.holders(blob).ok()?;
        let original = self.open(blob, size_bytes).await.ok()?;
        original.read_digest(algorithm).await.ok()
    }
}
