//! Reads originals from this disk or other nodes, verifying each chunk before it is sent.
//!
//! A damaged chunk is replaced by another node's copy within the same response. An original has no
//! chunk hashes if it has not been read in full since they were introduced. Its last chunk is then
//! held back until the hash of the whole file matches, so a corrupt response never completes.

use std::fs::File;
use std::io;
use std::ops::Range;
use std::os::unix::fs::FileExt;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::stream::{self, BoxStream, StreamExt as _, TryStreamExt as _};
use node_base::runtime::{blocking, join};
use protocol::blob::Pages;
use protocol::chunk_hashes::ChunkHashes;
use protocol::id::BlobHash;
use protocol::upload::{CHUNK_SIZE, ChunkHash, Layout};
use rustix::buffer::spare_capacity;
use rustix::io::{pread, retry_on_intr};

use super::extents::{self, Recent};
use super::{Fetcher, Store, store, transfer};

/// Chunks that are read in advance; each takes its size in memory.
const AHEAD: usize = 2;
/// Size of the slices sent to the client; small, so that a slow client shows progress.
const PART_BYTES: usize = 256 << 10;
/// How long a range request waits for the first complete read of an original.
pub(super) const FIRST_READING_WITHIN: Duration = Duration::from_secs(20);

/// Why an original cannot be read.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error(transparent)]
    Away(#[from] transfer::Error),
    #[error("it is damaged on this node's disk, and no other node can supply it")]
    Damaged,
    #[error(
        "it is being verified, and range requests are unavailable until that finishes; try again later"
    )]
    Unread,
    #[error(transparent)]
    Store(#[from] store::Error),
    #[error("it could not be read completely: {0}")]
    Broken(#[from] io::Error),
}

/// An original that was found but not read yet.
#[derive(Debug, Clone)]
pub struct Original {
    pub(super) fetcher: Fetcher,
    pub(super) hash: BlobHash,
    size_bytes: u64,
    /// `None` if only other nodes have it.
    pub(super) file: Option<Arc<File>>,
    /// Set for in-place media whose hash is not known yet.
    is_unread: bool,
}

impl Fetcher {
    /// Finds the original on this node, or a node that can supply it.
    ///
    /// # Errors
    /// No reachable node has it, or the disk fails.
    pub async fn open(&self, hash: BlobHash, size_bytes: u64) -> Result<Original, Error> {
        let store = self.store().clone();
        let file = match blocking(move || store.open_blob(&hash)).await {
            Ok(file) => Some(Arc::new(file)),
            Err(store::Error::NotFound(_)) => None,
            Err(error) => return Err(error.into()),
        };
        if file.is_none() && size_bytes > 0 {
            self.read(hash, 0, 1).await?;
        }
        Ok(Original {
            fetcher: self.clone(),
            hash,
            size_bytes,
            file,
            is_unread: self.is_unread(hash),
        })
    }
}

impl Original {
    pub fn size_bytes(&self) -> u64 {
        self.size_bytes
    }

    /// Whether it is in-place media whose hash is not known yet.
    pub const fn is_unread(&self) -> bool {
        self.is_unread
    }

    /// Streams `range` of the original, no faster than the client reads. A stream that cannot
    /// continue ends with an error.
    ///
    /// # Errors
    /// The original is known to be damaged, or a range was requested that cannot be verified yet.
    pub async fn bytes(
        &self,
        range: Range<u64>,
    ) -> Result<BoxStream<'static, io::Result<Bytes>>, Error> {
        let Some(layout) = Layout::new(self.size_bytes).filter(|_| !range.is_empty()) else {
            return Ok(stream::empty().boxed());
        };
        let is_whole = range == (0..self.size_bytes);
        let chunks = self.chunks(layout, range.start, is_whole).await?;
        // Skip verifying the whole file for in-place media whose hash is not known yet.
        Ok(chunks.stream(vec![range], is_whole && !self.is_unread))
    }

    /// Streams the bytes of `ranges`, one range after another, and verifies them like [`Self::bytes`].
    ///
    /// # Errors
    /// The same as for [`Self::bytes`], or a range is outside the original.
    pub async fn extents(
        &self,
        ranges: Vec<Range<u64>>,
    ) -> Result<BoxStream<'static, io::Result<Bytes>>, Error> {
        let layout = self.layout_around(&ranges)?;
        let start = ranges.first().map_or(0, |range| range.start);
        let chunks = self.chunks(layout, start, false).await?;
        Ok(chunks.stream(ranges, false))
    }

    fn layout_around(&self, ranges: &[Range<u64>]) -> io::Result<Layout> {
        let is_inside = ranges.iter().all(|range| range.end <= self.size_bytes);
        let layout = Layout::new(self.size_bytes).filter(|_| is_inside);
        layout.ok_or_else(|| io::ErrorKind::UnexpectedEof.into())
    }

    /// Prepares to read the whole original, or a part of it from `start` on.
    async fn chunks(&self, layout: Layout, start: u64, is_whole: bool) -> Result<Chunks, Error> {
        let mut file = self.file.clone();
        let store = self.fetcher.store();
        let mut hashes = self.hashes().await;
        if hashes.is_none() && file.is_some() && !is_whole && !self.is_unread {
            if self.fetcher.read_through(self.hash).await? {
                hashes = self.hashes().await;
            } else {
                store.report_damage(&self.hash);
            }
        }
        if hashes.is_none() && file.is_none() && store.object(&self.hash).is_some() {
            hashes = self.fetcher.hashes_of(self.hash).await?;
        }
        if file.is_some() && store.is_damaged(&self.hash) && (is_whole || hashes.is_none()) {
            let other = self.fetcher.read(self.hash, start, 1).await;
            other.map_err(|_| Error::Damaged)?;
            // Without chunk hashes, undamaged chunks cannot be told from damaged ones.
            file = file.filter(|_| hashes.is_some());
        }
        Ok(Chunks {
            fetcher: self.fetcher.clone(),
            hash: self.hash,
            layout,
            file,
            hashes,
        })
    }

    /// Reads ranges, given as offsets and lengths, and verifies the chunks that they are in. Unlike
    /// [`Self::bytes`], it never reads the whole file. Damage is reported.
    ///
    /// # Errors
    /// No intact copy of a chunk can be read, or the chunk hashes are unknown.
    pub async fn verified_ranges(&self, ranges: &[(u64, u32)]) -> Result<Vec<u8>, Error> {
        let mut hashes = self.hashes().await;
        if hashes.is_none() {
            hashes = self.fetcher.hashes_of(self.hash).await?;
        }
        let hashes = hashes.filter(|_| !self.is_unread).ok_or(Error::Unread)?;

        let range = |&(offset, length): &(u64, u32)| offset..offset + u64::from(length);
        let ranges: Vec<_> = ranges.iter().map(range).collect();
        let chunks = Chunks {
            fetcher: self.fetcher.clone(),
            hash: self.hash,
            layout: self.layout_around(&ranges)?,
            file: self.file.clone(),
            hashes: Some(hashes),
        };
        let parts: Vec<Bytes> = chunks.stream(ranges, false).try_collect().await?;
        Ok(parts.concat())
    }

    async fn hashes(&self) -> Option<Arc<ChunkHashes>> {
        let (store, hash, size_bytes) = (self.fetcher.store().clone(), self.hash, self.size_bytes);
        blocking(move || store.chunk_hashes(&hash, size_bytes)).await
    }
}

/// Reader for the chunks of one original.
#[derive(Clone)]
struct Chunks {
    fetcher: Fetcher,
    hash: BlobHash,
    layout: Layout,
    file: Option<Arc<File>>,
    hashes: Option<Arc<ChunkHashes>>,
}

impl Chunks {
    /// With `is_whole`, the only range is the whole original.
    fn stream(
        self,
        ranges: Vec<Range<u64>>,
        is_whole: bool,
    ) -> BoxStream<'static, io::Result<Bytes>> {
        Box::pin(async_stream::try_stream! {
            let mut unverified = (is_whole && self.hashes.is_none()).then(Vec::new);
            let fetched = stream::iter(extents::fetches(&ranges))
                .map(|index| self.clone().chunk(index))
                .buffered(AHEAD);
            tokio::pin!(fetched);

            let mut recent = Recent::<Bytes>::new();
            for (index, piece) in extents::pieces(&ranges) {
                let chunk = if let Some(chunk) = recent.get(index) {
                    chunk.clone()
                } else {
                    let (chunk, hash) = fetched.next().await.ok_or(io::ErrorKind::UnexpectedEof)??;
                    if let Some(seen) = &mut unverified {
                        seen.push(hash);
                        if index + 1 == self.layout.chunks() {
                            self.verify_whole(std::mem::take(seen)).await?;
                        }
                    }
                    // A single range never returns to a chunk.
                    if ranges.len() > 1 {
                        recent.insert(index, chunk.clone());
                    }
                    chunk
                };
                let mut requested = chunk.slice(piece);
                while !requested.is_empty() {
                    yield requested.split_to(requested.len().min(PART_BYTES));
                }
            }
        })
    }

    /// Returns chunk `index` and its hash, from this disk if it is undamaged there. The disk is
    /// read at once: a buffered stream doesn't poll a new future while an earlier one is ready.
    fn chunk(self, index: u32) -> impl Future<Output = io::Result<(Bytes, ChunkHash)>> {
        let (layout, hashes) = (self.layout, self.hashes.clone());
        let verify_chunk = move |bytes: &[u8]| {
            let found = ChunkHash::of(layout, index, bytes);
            let is_correct = hashes
                .as_ref()
                .is_none_or(|hashes| hashes.is(index, &found));
            is_correct.then_some(found)
        };
        let read = self.file.map(|file| {
            let verify_chunk = verify_chunk.clone();
            tokio::task::spawn_blocking(move || {
                let bytes = read_chunk(&file, layout, index)?;
                let found = verify_chunk(&bytes);
                io::Result::Ok(found.map(|found| (Bytes::from(bytes), found)))
            })
        });

        let (fetcher, hash) = (self.fetcher, self.hash);
        async move {
            if let Some(read) = read {
                match join(read).await {
                    Ok(Some(found)) => return Ok(found),
                    Err(error) if !is_loss(&error) => return Err(error),
                    Ok(None) | Err(_) => fetcher.store().report_damage(&hash),
                }
            }
            let (offset, length) = (layout.offset(index), u64::from(layout.length(index)));
            let read = fetcher.read_verified(hash, offset, length, verify_chunk);
            read.await.map_err(io::Error::other)
        }
    }

    /// Fails before the last chunk is sent if the whole file does not match its hash.
    async fn verify_whole(&self, chunks: Vec<ChunkHash>) -> io::Result<()> {
        let store = self.fetcher.store().clone();
        if self.layout.root(&chunks) == Some(self.hash) {
            let (hash, size_bytes) = (self.hash, self.layout.size_bytes());
            blocking(move || store.keep_chunk_hashes(&hash, size_bytes, chunks)).await;
            return Ok(());
        }
        if self.file.is_some() {
            store.report_damage(&self.hash);
        }
        Err(io::Error::other("the original is damaged"))
    }
}

/// Reads chunk `index` from disk, unverified.
///
/// # Errors
/// The file is too short, or the disk fails.
pub fn read_chunk(file: &File, layout: Layout, index: u32) -> io::Result<Vec<u8>> {
    // Not zeroed: for that, the allocator would get new pages from the kernel for every chunk.
    let length = layout.length(index) as usize;
    let mut bytes = Vec::with_capacity(length);
    while bytes.len() < length {
        let offset = layout.offset(index) + bytes.len() as u64;
        if retry_on_intr(|| pread(file, spare_capacity(&mut bytes), offset))? == 0 {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }
    }
    bytes.truncate(length);
    Ok(bytes)
}

/// Whether the error means lost data rather than a failure of the whole disk.
pub(super) fn is_loss(error: &io::Error) -> bool {
    error.kind() == io::ErrorKind::UnexpectedEof || error.raw_os_error() == Some(libc::EIO)
}

/// Returns the indices of a blob's chunks that are damaged on this disk. Blocks.
pub(super) fn lost_chunks(
    store: &Store,
    hash: &BlobHash,
    hashes: &ChunkHashes,
) -> Result<Vec<u32>, store::Error> {
    let file = store.open_blob(hash)?;
    let layout = hashes.layout();
    let is_lost = |index: &u32| {
        let bytes = read_chunk(&file, layout, *index);
        !bytes.is_ok_and(|bytes| hashes.verify_chunk(*index, &bytes))
    };
    Ok((0..layout.chunks()).filter(is_lost).collect())
}

/// Like [`part`], for `pages` of the chunk at `offset`. Returns `None` if that can't be verified.
pub(super) fn pages(
    store: &Store,
    hash: &BlobHash,
    offset: u64,
    pages: Pages,
) -> Option<(u64, Bytes)> {
    let size_bytes = store.open_blob(hash).ok()?.metadata().ok()?.len();
    let is_chunk = offset < size_bytes && offset.is_multiple_of(CHUNK_SIZE.into());
    store.chunk_hashes(hash, size_bytes).filter(|_| is_chunk)?;

    let (_, chunk) = part(store, hash, offset, CHUNK_SIZE.into())?;
    let selected: Vec<&[u8]> = pages
        .ranges(chunk.len())
        .map(|range| &chunk[range])
        .collect();
    Some((size_bytes, selected.concat().into()))
}

/// Serves another node: returns the size of a blob and at most `length` of its bytes, or `None` if
/// it is missing or damaged here. Without chunk hashes the bytes are sent unverified, and the other
/// node verifies the whole file. Offsets past the last byte address the chunk hashes. Blocks.
pub(super) fn part(
    store: &Store,
    hash: &BlobHash,
    offset: u64,
    length: u64,
) -> Option<(u64, Bytes)> {
    let file = store.open_blob(hash).ok()?;
    let size_bytes = file.metadata().ok()?.len();
    if offset >= size_bytes && length > 0 {
        let list = store.chunk_hashes(hash, size_bytes);
        let list = list.map_or_else(Vec::new, |list| list.encode());
        let begin = usize::try_from(offset - size_bytes).unwrap_or(usize::MAX);
        let rest = list.get(begin..).unwrap_or_default();
        let length = usize::try_from(length).unwrap_or(usize::MAX);
        let part = rest.get(..length).unwrap_or(rest);
        return Some((size_bytes, Bytes::copy_from_slice(part)));
    }
    let begin = offset.min(size_bytes);
    let end = begin.saturating_add(length).min(size_bytes);
    let index = |at: u64| usize::try_from(at).ok();
    let Some(hashes) = store.chunk_hashes(hash, size_bytes).filter(|_| begin < end) else {
        let mut bytes = vec![0; index(end - begin)?];
        file.read_exact_at(&mut bytes, begin).ok()?;
        return Some((size_bytes, bytes.into()));
    };
    let chunk = u64::from(CHUNK_SIZE);
    let mut bytes = Vec::new();
    for index in begin / chunk..=(end - 1) / chunk {
        let index = u32::try_from(index).ok()?;
        let read = read_chunk(&file, hashes.layout(), index);
        match read {
            Ok(read) if hashes.verify_chunk(index, &read) && bytes.is_empty() => bytes = read,
            Ok(read) if hashes.verify_chunk(index, &read) => bytes.extend(read),
            Err(error) if !is_loss(&error) => return None,
            Ok(_) | Err(_) => {
                store.report_damage(hash);
                return None;
            }
        }
    }
    let skipped = index(begin % chunk)?;
    let requested = skipped..skipped + index(end - begin)?;
    Some((size_bytes, Bytes::from(bytes).slice(requested)))
}
