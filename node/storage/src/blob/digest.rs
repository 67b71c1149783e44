//! Hashes originals for other software that does not support BLAKE3.

use futures::StreamExt as _;
use media::checksum::{Algorithm, Hasher};
use tokio::sync::Semaphore;

use super::reading::{Error, Original};

/// Limits concurrent hashing: each original keeps a core and much of a disk busy.
static HASHING: Semaphore = Semaphore::const_new(2);

impl Original {
    /// Hash of the whole original, which is read for it.
    ///
    /// # Errors
    /// The data cannot be read or differs from the upload, so there is no hash of a damaged file.
    pub async fn digest(&self, algorithm: Algorithm) -> Result<String, Error> {
        let _permit = HASHING.acquire().await.expect("it is never closed");
        let mut bytes = self.bytes(0..self.size_bytes()).await?;
        let mut hasher = Hasher::new(algorithm);
        while let Some(piece) = bytes.next().await {
            hasher.update(&piece?);
        }
        Ok(hasher.text())
    }
}
