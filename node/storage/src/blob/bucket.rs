//! Reads originals from an external bucket or an archive.

use std::fs::File;
use std::io::Write;
use std::ops::Range;
use std::path::Path;
use std::time::Duration;

use bytes::{Bytes, BytesMut};
use catalog::library::in_place::FileState;
use futures::StreamExt;
use node_base::runtime::blocking;
use protocol::id::BlobHash;

use super::Fetcher;
use super::file_hash::hash_file;
use super::ranges::resume;
use super::transfer::{self, io};
use crate::archive::{Archived, Progress};
use crate::origin::{self, ObjectStream, Origin};

/// Maximum consecutive attempts without progress.
const TRIES: u32 = 4;
/// Initial backoff; doubles after each failed attempt.
const PAUSE: Duration = Duration::from_secs(1);
/// Longest time without data.
const STALL: Duration = Duration::from_secs(30);
/// Size of the write buffer.
const WRITTEN_BYTES: usize = 4 << 20;

/// Why an object cannot be read.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error("the file in the bucket has changed")]
    Changed,
    #[error("cannot read the file from the bucket: {}", .0.reason())]
    Store(#[from] origin::Error),
    #[error("the download from the bucket was interrupted: {0}")]
    Broken(String),
    #[error("cannot write the downloaded file: {0}")]
    Disk(#[from] std::io::Error),
}

/// An original in a bucket, as it was when the bucket was listed.
#[derive(Debug, Clone)]
pub struct Object {
    pub bucket: Origin,
    pub key: String,
    pub state: FileState,
    /// Set if it is in an archive. Its modification time is then unknown.
    pub archived: Option<Archived>,
}

impl Object {
    async fn open(&self, range: Range<u64>) -> Result<ObjectStream, Error> {
        let reading = self.bucket.open_object(&self.key, Some(range)).await;
        if let Some(archived) = &self.archived {
            return archived.check(self, reading).await;
        }
        let reading = reading?;
        // Compare whole seconds: listings have milliseconds, but response headers do not.
        let listed_s = self.state.modified_ns.div_euclid(1_000_000_000);
        let is_same = reading.size_bytes == self.state.size_bytes
            && reading.modified_ms.div_euclid(1000) == listed_s;
        is_same.then_some(reading).ok_or(Error::Changed)
    }

    /// Whether the object is in an archive storage class, and must be restored before it is read.
    pub async fn is_archived(&self) -> bool {
        matches!(self.open(0..1).await, Err(Error::Store(error)) if error.is_archived())
    }

    /// Reads a part of the object.
    pub(crate) async fn read(&self, range: Range<u64>) -> Result<Bytes, Error> {
        let length = range.end - range.start;
        let mut stream = self.open(range).await?.stream;
        let mut bytes = BytesMut::new();
        while let Some(next) = next(&mut stream).await {
            bytes.extend_from_slice(&next?);
        }
        if bytes.len() as u64 != length {
            return Err(Error::Broken("the response is incomplete".to_owned()));
        }
        Ok(bytes.freeze())
    }

    /// The encoded chunk hashes that an archive has for the object.
    pub(super) async fn chunk_hashes(&self) -> Option<Bytes> {
        self.archived.as_ref()?.chunk_hashes(self).await
    }

    /// Records that the object doesn't match the original's hash.
    pub(crate) fn report_mismatch(&self) -> String {
        if let Some(archived) = &self.archived {
            archived.suspect();
        }
        format!("{} does not match the original's hash", self.key)
    }

    /// Appends the object from `offset` on to the file at `path`.
    pub(super) async fn append_to(&self, path: &Path, mut offset: u64) -> Result<(), Error> {
        let (mut tries, mut pause) = (0, PAUSE);
        let progress = self.archived.as_ref().map(Archived::progress);
        while offset < self.state.size_bytes {
            let before = offset;
            match self
                .append_response(path, &mut offset, progress.as_ref())
                .await
            {
                Ok(()) | Err(Error::Store(_) | Error::Broken(_)) if offset > before => {
                    (tries, pause) = (0, PAUSE);
                }
                Err(Error::Store(error)) if error.is_archived() || error.is_not_found() => {
                    return Err(error.into());
                }
                Err(error @ (Error::Store(_) | Error::Broken(_))) => {
                    tries += 1;
                    if tries == TRIES {
                        return Err(error);
                    }
                    tokio::time::sleep(pause).await;
                    pause *= 2;
                }
                other => return other,
            }
        }
        Ok(())
    }

    /// Appends the response of one request to the file, and advances `offset`.
    async fn append_response(
        &self,
        path: &Path,
        offset: &mut u64,
        progress: Option<&Progress>,
    ) -> Result<(), Error> {
        let mut stream = self.open(*offset..self.state.size_bytes).await?.stream;
        let mut collected = BytesMut::new();
        loop {
            let end = match next(&mut stream).await {
                Some(Ok(bytes)) => {
                    collected.extend_from_slice(&bytes);
                    None
                }
                Some(Err(error)) => Some(Err(error)),
                None => Some(Ok(())),
            };
            if collected.len() >= WRITTEN_BYTES || end.is_some() {
                let (bytes, path) = (collected.split().freeze(), path.to_owned());
                let length = bytes.len() as u64;
                let write = move || File::options().append(true).open(path)?.write_all(&bytes);
                blocking(write).await?;
                *offset += length;
                if let Some(progress) = progress {
                    progress.set(*offset);
                }
            }
            if let Some(end) = end {
                return end;
            }
        }
    }
}

impl Fetcher {
    /// Fetches an object whose hash is not known yet into the store, and returns its hash.
    ///
    /// # Errors
    ///
    /// The download fails, or this disk cannot store the object.
    pub async fn import_object(&self, object: &Object) -> Result<BlobHash, transfer::Error> {
        self.check_space(object.state.size_bytes)?;
        let name = format!("{} {} {:?}", object.bucket.url(), object.key, object.state);
        let path = self.incoming(BlobHash::of(name.as_bytes()));
        let fetched = self.download(object, &path).await;
        fetched.map_err(|error| transfer::Error::NoHolder(error.to_string()))?;
        let (store, size_bytes) = (self.store().clone(), object.state.size_bytes);
        let enter = move || {
            let mut file = File::open(&path).map_err(io("cannot open", &path))?;
            let (hash, chunks) = hash_file(&mut file).map_err(io("cannot read", &path))?;
            store.adopt(&path, &hash)?;
            store.keep_chunk_hashes(&hash, size_bytes, chunks);
            Ok(hash)
        };
        blocking(enter).await
    }

    /// Downloads `object` to `path`, resuming an interrupted transfer.
    pub(super) async fn download(&self, object: &Object, path: &Path) -> Result<(), Error> {
        let (to, size_bytes) = (path.to_owned(), object.state.size_bytes);
        let resumed_at = blocking(move || resume(&to, size_bytes));
        let resumed_at = resumed_at.await.map_err(std::io::Error::other)?;
        object.append_to(path, resumed_at).await
    }
}

pub(crate) type Stream = futures::stream::BoxStream<'static, Result<Bytes, object_store::Error>>;

pub(crate) async fn next(stream: &mut Stream) -> Option<Result<Bytes, Error>> {
    match tokio::time::timeout(STALL, stream.next()).await {
        Ok(next) => next.map(|bytes| bytes.map_err(|error| Error::Broken(error.to_string()))),
        Err(_) => Some(Err(Error::Broken(format!(
            "no data received for {} s",
            STALL.as_secs()
        )))),
    }
}
