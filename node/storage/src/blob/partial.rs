//! Partial copies of originals, with only the chunks that this node's renders read.
//!
//! A render of a few seconds needs a small part of a long video. Chunks are fetched on demand into
//! a sparse file, and verified against chunk hashes from a node that has a full copy. If a render
//! reads only some pages of a chunk, as for audio, it gets only those, which the sender verifies.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Weak};
use std::time::Duration;

use bytes::Bytes;
use node_base::runtime::{blocking, spawn};
use parking_lot::Mutex;
use protocol::blob::{PART_BYTES, Pages};
use protocol::chunk_hashes::ChunkHashes;
use protocol::id::BlobHash;
use protocol::upload::{CHUNK_SIZE, Layout};
use rustix::fs::FallocateFlags;
use tokio::sync::OnceCell;
use tokio::time::Instant;
use tracing::debug;

use super::reading::read_chunk;
use super::transfer::{self, Error, Fetcher, io};

/// Number of unused chunks to keep per original: the next render may need the file's index, or the
/// chunk at which it starts.
const SPARE_CHUNKS: usize = 256;
/// How long the parts stay after the last render.
const KEPT_FOR: Duration = Duration::from_mins(2);
/// Extension of the sparse files.
pub(super) const EXTENSION: &str = "parts";

/// This node's partial copies, by hash.
pub(super) type Partials = tokio::sync::Mutex<BTreeMap<BlobHash, Arc<Partial>>>;

/// Parts of one original.
#[derive(Debug)]
pub(super) struct Partial {
    hash: BlobHash,
    hashes: Arc<ChunkHashes>,
    path: PathBuf,
    file: File,
    chunks: Mutex<Chunks>,
}

#[derive(Debug)]
struct Chunks {
    known: BTreeMap<u32, Chunk>,
    /// Render counter, used as the clock for LRU eviction.
    renders: u64,
    left_at: Instant,
}

#[derive(Debug, Default)]
struct Chunk {
    /// Set once the chunk is on the disk.
    arrived: Arc<OnceCell<()>>,
    readers: u32,
    used: u64,
}

/// Parts of an original for one render. The chunks that it asked for stay until it is dropped.
#[derive(Debug)]
pub struct Parts {
    fetcher: Fetcher,
    partial: Arc<Partial>,
    render: u64,
    held: Mutex<BTreeSet<u32>>,
}

/// Deletes partial copies left by an earlier process.
pub(super) fn clean(folder: &Path) {
    let files = fs::read_dir(folder).into_iter().flatten().flatten();
    for path in files.map(|file| file.path()) {
        if path.extension().is_some_and(|found| found == EXTENSION) {
            remove(&path);
        }
    }
}

fn remove(path: &Path) {
    if let Err(error) = fs::remove_file(path) {
        debug!(path = %path.display(), %error, "cannot delete a partially fetched original");
    }
}

impl Fetcher {
    /// Lets one render read parts of an original; `None` if the original is here, or if no node has
    /// its chunk hashes.
    ///
    /// # Errors
    /// No node supplies it, or this disk cannot store it.
    pub async fn parts(&self, hash: BlobHash) -> Result<Option<Parts>, Error> {
        let store = self.store().clone();
        if blocking(move || store.contains(&hash)).await || self.is_unread(hash) {
            return Ok(None);
        }
        let mut partials = self.partials().lock().await;
        let partial = if let Some(partial) = partials.get(&hash) {
            Arc::clone(partial)
        } else {
            let Some(hashes) = self.hashes_of(hash).await? else {
                return Ok(None);
            };
            let partial = Arc::new(self.begin(hash, hashes).await?);
            partials.insert(hash, Arc::clone(&partial));
            self.forget_later(Arc::downgrade(&partial));
            partial
        };
        let render = {
            let mut chunks = partial.chunks.lock();
            chunks.renders += 1;
            chunks.renders
        };
        Ok(Some(Parts {
            fetcher: self.clone(),
            partial,
            render,
            held: Mutex::default(),
        }))
    }

    async fn begin(&self, hash: BlobHash, hashes: Arc<ChunkHashes>) -> Result<Partial, Error> {
        let path = self.incoming(hash).with_extension(EXTENSION);
        let size_bytes = hashes.layout().size_bytes();
        let make = {
            let path = path.clone();
            move || {
                let mut options = File::options();
                let options = options.read(true).write(true).create(true).truncate(true);
                let file = options.open(&path).map_err(io("cannot create", &path))?;
                file.set_len(size_bytes)
                    .map_err(io("cannot create", &path))?;
                Ok::<_, Error>(file)
            }
        };
        Ok(Partial {
            hash,
            hashes,
            file: blocking(make).await?,
            path,
            chunks: Mutex::new(Chunks {
                known: BTreeMap::new(),
                renders: 0,
                left_at: Instant::now(),
            }),
        })
    }

    /// The chunk hashes of an original that is not here.
    pub(super) async fn hashes_of(
        &self,
        hash: BlobHash,
    ) -> Result<Option<Arc<ChunkHashes>>, Error> {
        let (size_bytes, holders) = self.holders(hash)?;
        let store = self.store().clone();
        let known = blocking(move || store.chunk_hashes(&hash, size_bytes)).await;
        let Some(layout) = Layout::new(size_bytes).filter(|_| known.is_none()) else {
            return Ok(known);
        };
        let end = size_bytes.saturating_add(ChunkHashes::encoded_bytes(layout));
        for (node, address) in holders {
            let read = async {
                let peer = self.connect(node, &address).await?;
                let mut list = Vec::new();
                let mut offset = size_bytes;
                while offset < end {
                    list.extend(peer.read_part(hash, offset, end).await?);
                    offset = offset.saturating_add(PART_BYTES);
                }
                Ok::<_, transfer::PeerError>(list)
            };
            match read.await {
                Ok(list) => {
                    if let Some(hashes) = ChunkHashes::decode(&list, &hash) {
                        return Ok(Some(Arc::new(hashes)));
                    }
                }
                Err(error) => {
                    debug!(blob = %hash, from = %node, %error, "cannot fetch chunk hashes from a node");
                }
            }
        }
        let Some(object) = self.store().object(&hash) else {
            return Ok(None);
        };
        let list = object.chunk_hashes().await;
        Ok(list
            .and_then(|list| ChunkHashes::decode(&list, &hash))
            .map(Arc::new))
    }

    /// The chunk at `offset`, if a render has fetched it or is fetching it, so that a transfer of the
    /// whole original doesn't fetch it again.
    pub(super) async fn fetched_chunk(&self, hash: BlobHash, offset: u64) -> Option<Bytes> {
        let partial = Arc::clone(self.partials().lock().await.get(&hash)?);
        let index = u32::try_from(offset / u64::from(CHUNK_SIZE)).ok()?;
        let arrived = Arc::clone(&partial.chunks.lock().known.get(&index)?.arrived);
        // This waits for a fetch in progress, and starts none.
        arrived.get_or_try_init(async || Err(())).await.ok()?;

        // The chunk may have been evicted since, which leaves a hole.
        blocking(move || {
            let bytes = read_chunk(&partial.file, partial.hashes.layout(), index).ok()?;
            let is_intact = partial.hashes.verify_chunk(index, &bytes);
            is_intact.then(|| bytes.into())
        })
        .await
    }

    /// Deletes the partial copy of an original, unless a render reads it.
    pub(super) async fn evict_partial(&self, hash: BlobHash) {
        let mut partials = self.partials().lock().await;
        if partials
            .get(&hash)
            .is_some_and(|it| Arc::strong_count(it) == 1)
        {
            partials.remove(&hash);
        }
    }

    /// Deletes the parts some time after the last render.
    fn forget_later(&self, partial: Weak<Partial>) {
        let fetcher = self.clone();
        spawn(async move {
            loop {
                tokio::time::sleep(KEPT_FOR).await;
                let mut partials = fetcher.partials().lock().await;
                let Some(partial) = partial.upgrade() else {
                    return;
                };
                // The two references are the map's and this task's.
                let is_idle = Arc::strong_count(&partial) == 2;
                if is_idle && partial.chunks.lock().left_at.elapsed() >= KEPT_FOR {
                    partials.remove(&partial.hash);
                    return;
                }
            }
        });
    }
}

impl Partial {
    /// Evicts the least recently used idle chunks beyond [`SPARE_CHUNKS`].
    fn shrink(&self, chunks: &mut Chunks) {
        let idle = chunks.known.iter().filter(|(_, chunk)| chunk.readers == 0);
        let mut idle: Vec<(u64, u32)> = idle.map(|(index, chunk)| (chunk.used, *index)).collect();
        let surplus = idle.len().saturating_sub(SPARE_CHUNKS);
        idle.sort_unstable();
        for (_, index) in idle.into_iter().take(surplus) {
            let flags = FallocateFlags::PUNCH_HOLE | FallocateFlags::KEEP_SIZE;
            let offset = self.hashes.layout().offset(index);
            // If the file system cannot punch holes, the space is freed when the file is deleted.
            let _ = rustix::fs::fallocate(&self.file, flags, offset, CHUNK_SIZE.into());
            chunks.known.remove(&index);
        }
    }
}

impl Drop for Partial {
    fn drop(&mut self) {
        remove(&self.path);
    }
}

impl Parts {
    /// The file with the parts.
    pub fn path(&self) -> &Path {
        &self.partial.path
    }

    /// Returns once chunk `index` is on the disk.
    ///
    /// # Errors
    /// No node supplies it, or this disk cannot store it.
    pub async fn bring(&self, index: u32) -> Result<(), Error> {
        let arrived = self.hold(index);
        arrived.get_or_try_init(|| self.fetch(index)).await?;
        Ok(())
    }

    /// Returns once `pages` of chunk `index` are on the disk. It fetches the whole chunk if no node
    /// sends only those.
    ///
    /// # Errors
    /// The same as for [`Self::bring`].
    pub async fn bring_pages(&self, index: u32, pages: Pages) -> Result<(), Error> {
        // Holding the chunk keeps its pages from being evicted.
        let is_here = self.hold(index).initialized();
        if is_here || self.fetch_pages(index, pages).await? {
            return Ok(());
        }
        self.bring(index).await
    }

    /// Returns whether a node has sent the pages.
    async fn fetch_pages(&self, index: u32, pages: Pages) -> Result<bool, Error> {
        let (hash, layout) = (self.partial.hash, self.partial.hashes.layout());
        if index >= layout.chunks() {
            return Ok(false);
        }
        let offset = layout.offset(index);
        let ranges: Vec<_> = pages.ranges(layout.length(index) as usize).collect();
        let length = ranges.iter().map(|range| range.len() as u64).sum();
        self.fetcher.check_space(length)?;

        // The first holder is the nearest, and a whole chunk from it can beat pages from another site.
        let (_, holders) = self.fetcher.holders(hash)?;
        let Some((node, address)) = holders.first() else {
            return Ok(false);
        };
        let read = async {
            let peer = self.fetcher.connect(*node, address).await?;
            peer.read_pages(hash, offset, pages, length).await
        };
        let Ok(mut bytes) = read.await else {
            return Ok(false);
        };

        let partial = Arc::clone(&self.partial);
        blocking(move || {
            for range in ranges {
                let page = bytes.split_to(range.len());
                let written = partial
                    .file
                    .write_all_at(&page, offset + range.start as u64);
                written.map_err(io("cannot write", &partial.path))?;
            }
            Ok(true)
        })
        .await
    }

    fn hold(&self, index: u32) -> Arc<OnceCell<()>> {
        let is_new = self.held.lock().insert(index);
        let mut chunks = self.partial.chunks.lock();
        let chunk = chunks.known.entry(index).or_default();
        chunk.readers += u32::from(is_new);
        chunk.used = self.render;
        Arc::clone(&chunk.arrived)
    }

    async fn fetch(&self, index: u32) -> Result<(), Error> {
        let (hash, hashes) = (self.partial.hash, Arc::clone(&self.partial.hashes));
        let layout = hashes.layout();
        if index >= layout.chunks() {
            return Err(Error::NoHolder(format!("the file has no chunk {index}")));
        }
        let (offset, length) = (layout.offset(index), u64::from(layout.length(index)));
        self.fetcher.check_space(length)?;
        let verify_chunk = move |bytes: &[u8]| hashes.verify_chunk(index, bytes).then_some(());
        let (store, copying) = (self.fetcher.store().clone(), self.fetcher.incoming(hash));
        let verify_local = verify_chunk.clone();
        // The whole file may arrive meanwhile, because this node is to keep a copy.
        self.fetcher.await_requested(hash, offset).await;
        let local = blocking(move || {
            let stored = || File::open(store.readable(&hash)?).ok();
            let file = File::open(copying).ok().or_else(stored)?;
            let bytes = read_chunk(&file, layout, index).ok()?;
            verify_local(&bytes)?;
            Some(bytes.into())
        });
        let bytes = if let Some(bytes) = local.await {
            bytes
        } else {
            let read = self
                .fetcher
                .read_verified(hash, offset, length, verify_chunk);
            read.await?.0
        };
        let partial = Arc::clone(&self.partial);
        blocking(move || {
            let written = partial.file.write_all_at(&bytes, offset);
            written.map_err(io("cannot write", &partial.path))
        })
        .await
    }
}

impl Drop for Parts {
    fn drop(&mut self) {
        let held = std::mem::take(&mut *self.held.lock());
        let mut chunks = self.partial.chunks.lock();
        for index in held {
            if let Some(chunk) = chunks.known.get_mut(&index) {
                chunk.readers -= 1;
            }
        }
        chunks.left_at = Instant::now();
        self.partial.shrink(&mut chunks);
    }
}
