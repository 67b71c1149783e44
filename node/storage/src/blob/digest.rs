//! Hashes originals for other software that does not support BLAKE3, and stores the results.
//!
//! A digest is computed only from bytes that match the original's BLAKE3 hash, so it never changes.

use std::fs::{self, File};
use std::io::Write as _;
use std::path::PathBuf;

use futures::StreamExt as _;
use media::checksum::{Algorithm, Hasher};
use node_base::runtime::{blocking, now};
use protocol::chunk_hashes;
use protocol::cluster::check::Request;
use protocol::id::{BlobHash, NodeId};
use protocol::time::Span;
use protocol::upload::CHUNK_SIZE;
use tokio::sync::Semaphore;
use tracing::warn;

use super::reading::{Error, Original};
use super::{Fetcher, Store, transfer};

/// How long a copy counts as intact after it has arrived or was verified.
const INTACT_FOR: Span = Span::from_secs(3600);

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
            return self.local_digest(algorithm).await;
        }
        let reason = "no node that has it could compute its checksum".to_owned();
        Err(transfer::Error::NoHolder(reason).into())
    }

    /// Like [`Self::digest`], but reads the original unless this node has recently verified it.
    ///
    /// # Errors
    /// The same as for [`Self::digest`].
    pub async fn verified_digest(&self, algorithm: Algorithm) -> Result<String, Error> {
        let (store, hash) = (self.fetcher.store().clone(), self.hash);
        match blocking(move || store.verified_at(&hash)).await {
            Some(at) if now() < at + INTACT_FOR => self.local_digest(algorithm).await,
            _ => self.read_digest(algorithm).await,
        }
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

    async fn local_digest(&self, algorithm: Algorithm) -> Result<String, Error> {
        let (store, hash) = (self.fetcher.store().clone(), self.hash);
        match blocking(move || store.digest(&hash, algorithm)).await {
            Some(digest) => Ok(digest),
            None => self.read_digest(algorithm).await,
        }
    }

    async fn read_digest(&self, algorithm: Algorithm) -> Result<String, Error> {
        let _permit = HASHING.acquire().await.expect("it is never closed");
        let mut bytes = self.bytes(0..self.size_bytes()).await?;
        let mut hasher = Hasher::new(algorithm);
        while let Some(piece) = bytes.next().await {
            hasher.update(&piece?);
        }

        // A single chunk is hashed about as fast as a file is created.
        if !self.is_unread() && self.size_bytes() > CHUNK_SIZE.into() {
            let (store, hash, digest) = (self.fetcher.store().clone(), self.hash, hasher.text());
            blocking(move || store.keep_digest(&hash, algorithm, &digest)).await;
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
        original.local_digest(algorithm).await.ok()
    }
}

impl Store {
    /// Stores the digest of bytes that have the BLAKE3 hash `hash`. Blocks on the disk.
    pub fn keep_digest(&self, hash: &BlobHash, algorithm: Algorithm, digest: &str) {
        // The newline comes first, so that it also ends an incomplete line.
        let line = format!("\n{}", line(hash, algorithm, digest));
        let mut options = File::options();
        let file = options
            .append(true)
            .create(true)
            .open(self.digests_path(hash));
        if let Err(error) = file.and_then(|mut file| file.write_all(line.as_bytes())) {
            warn!(blob = %hash, %error, "cannot store a checksum");
        }
    }

    /// A stored digest; `None` while this node's copy is known to be damaged. Blocks on the disk.
    pub fn digest(&self, hash: &BlobHash, algorithm: Algorithm) -> Option<String> {
        let stored = fs::read(self.digests_path(hash)).ok();
        let stored = stored.filter(|_| !self.is_damaged(hash))?;
        String::from_utf8_lossy(&stored).lines().find_map(|found| {
            let digest = found.split(' ').nth(1)?;
            (found == line(hash, algorithm, digest)).then(|| digest.to_owned())
        })
    }

    pub(super) fn digests_path(&self, hash: &BlobHash) -> PathBuf {
        let folder = self.root().with_file_name(chunk_hashes::FOLDER);
        folder.join(format!("{hash}.digests"))
    }
}

/// Ends with a hash of its own, so that a damaged line is ignored and no sync is needed.
fn line(hash: &BlobHash, algorithm: Algorithm, digest: &str) -> String {
    let text = format!("{} {digest}", algorithm.wire_name());
    let check = BlobHash::of(format!("{hash} {text}").as_bytes());
    format!("{text} {check}")
}
