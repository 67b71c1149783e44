//! Reads whole packs, from this disk or from other nodes.

use std::io::{self, Read};

use bytes::{Buf as _, Bytes};
use catalog::library::video::Video;
use futures::StreamExt;
use futures::stream::BoxStream;
use node_base::runtime::blocking;
use node_storage::blob::{Fetcher, reading};
use protocol::id::{BlobHash, VideoId};
use protocol::sequence::name::Pattern;
use protocol::sequence::pack::{self, Index};
use tokio::sync::mpsc;

/// A completely uploaded pack.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct PackFile {
    pub(super) id: VideoId,
    pub(super) blob: BlobHash,
    pub(super) size_bytes: u64,
}

impl PackFile {
    pub(super) fn of(file: &Video) -> Option<Self> {
        Some(Self {
            id: file.id,
            blob: file.blob?,
            size_bytes: file.size_bytes,
        })
    }

    /// Streams the pack. The stream ends with an error if it doesn't match its hash.
    pub(super) async fn bytes(
        self,
        originals: &Fetcher,
    ) -> Result<BoxStream<'static, io::Result<Bytes>>, reading::Error> {
        let original = originals.open(self.blob, self.size_bytes).await?;
        original.bytes(0..self.size_bytes).await
    }

    /// Lists the frames. The inner error is about the contents as they were uploaded.
    pub(super) async fn index(
        self,
        originals: &Fetcher,
        pattern: &Pattern,
    ) -> Result<Result<Index, pack::Error>, reading::Error> {
        let mut parts = self.bytes(originals).await?;
        let (sender, receiver) = mpsc::channel(16);
        // Read to the end even if the parser has given up, so that a damaged copy is never
        // mistaken for a bad upload.
        let feed = async move {
            while let Some(part) = parts.next().await {
                drop(sender.send(part?).await);
            }
            Ok::<_, io::Error>(())
        };
        let (pattern, part) = (pattern.clone(), Bytes::new());
        let parse = move || pack::index(Parts { receiver, part }, |name| pattern.number_of(name));
        let (fed, index) = tokio::join!(feed, blocking(parse));
        fed?;
        Ok(index)
    }
}

/// A blocking reader for the parts that an async task sends.
struct Parts {
    receiver: mpsc::Receiver<Bytes>,
    part: Bytes,
}

impl Read for Parts {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        while self.part.is_empty() {
            match self.receiver.blocking_recv() {
                Some(part) => self.part = part,
                None => return Ok(0),
            }
        }
        let length = buffer.len().min(self.part.len());
        self.part.copy_to_slice(&mut buffer[..length]);
        Ok(length)
    }
}
