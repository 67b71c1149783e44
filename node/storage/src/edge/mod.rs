//! The one way to read a rendered file: from this node, from its site, or else from the origin.
//!
//! Only objects that never change under their key are cached, so nothing becomes stale, and cached
//! objects are served even when the origin is down. The caller must check with the catalogue first
//! whether an object may be served.
//!
//! If the origin is far away, a site also keeps large files: those that it has rendered, and those
//! that it has fetched. One of its nodes fetches each video's files for all of them.

mod blocks;
mod disk_cache;
mod index;
mod peers;
pub mod prefetch;
mod rendered;
mod sources;
mod upkeep;

use std::collections::{BTreeMap, BTreeSet};
use std::hash::RandomState;
use std::io;
use std::ops::Range;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use bytes::Bytes;
use futures::FutureExt as _;
use futures::future::{BoxFuture, Shared};
use futures::stream::BoxStream;
use node_base::runtime::spawn;
use parking_lot::Mutex;
use protocol::id::GenerationId;
use quick_cache::sync::{Cache, DefaultLifecycle};
use quick_cache::{OptionsBuilder, Weighter};
use tokio::sync::Semaphore;
use tokio::task::JoinError;
use tracing::debug;

use crate::bandwidth;
use crate::origin::{self, Origin};
use crate::renditions::{OpenFile, Renditions, WHOLE};
use disk_cache::DiskCache;
use index::Name;
use node_telemetry::metrics::{self, EdgeSource};
use sources::{Caching, Loaded, Sources};

/// Objects larger than this fraction of the memory budget are not cached.
const OBJECT_SHARE: u64 = 8;

/// Maximum concurrent reads from the origin. Each holds an object of a few MB in memory.
const READS_MAX: usize = 64;

/// After this time the viewer gets an error and retries, rather than waiting longer for the origin.
const READ_DEADLINE: Duration = Duration::from_secs(20);

/// Maximum concurrent prefetches across all viewers.
const PREFETCHES_MAX: usize = 4;

/// Memory for playlists, which give the order of the segments for prefetching.
const PLAYLIST_CACHE_BYTES: u64 = 8 << 20;

/// Size of one cache shard; each shard has its own lock. A shard must hold several large objects.
const SHARD_BYTES: u64 = 128 << 20;

/// Settings of the edge cache.
#[derive(Debug, Clone)]
pub struct Options {
    pub memory_bytes: u64,
    pub disk: Option<Disk>,
    /// Number of segments that are prefetched.
    pub ahead: usize,
}

/// Settings of the disk cache.
#[derive(Debug, Clone)]
pub struct Disk {
    pub folder: PathBuf,
    pub budget_bytes: u64,
    /// `limits.disk_reserve`. The cache leaves a multiple of it free.
    pub reserve_bytes: u64,
}

/// Why an object cannot be served. All viewers that wait for the same read get the same error.
#[derive(Debug, Clone, thiserror::Error)]
pub enum Error {
    #[error("the object does not exist")]
    NotFound,
    #[error("the object is too large for the cache ({size_bytes} bytes)")]
    TooLarge { size_bytes: u64 },
    #[error("the object cannot be read: {0}")]
    Unavailable(Arc<str>),
}

impl From<origin::Error> for Error {
    fn from(error: origin::Error) -> Self {
        match error {
            origin::Error::NotFound { .. } | origin::Error::Key { .. } => Self::NotFound,
            origin::Error::TooLarge { size_bytes, .. } => Self::TooLarge { size_bytes },
            error => Self::Unavailable(error.to_string().into()),
        }
    }
}

/// Handle to the cache. Cheap to clone.
#[derive(Debug, Clone)]
pub struct Edge {
    inner: Arc<Inner>,
    origin: origin::Handle,
    renditions: Option<Arc<Renditions>>,
}

type Read = Shared<BoxFuture<'static, Result<Bytes, Error>>>;

struct Inner {
    ahead: usize,
    object_max_bytes: u64,
    /// S3-FIFO-like: objects that are requested once do not evict those that are requested
    /// repeatedly.
    memory: Cache<String, Arc<Entry>, Weight>,
    disk_tier: Option<DiskCache>,
    /// Reads in progress: concurrent requests for one object share a single read from the origin.
    reads: Mutex<BTreeMap<Name, Read>>,
    /// Generations with units from this node, whose playlists it has yet to fetch.
    without_playlists: Mutex<BTreeSet<GenerationId>>,
    /// Sizes of objects that are too large, so that range requests need not look them up each time.
    large: Cache<String, u64>,
    /// Media playlists by their folder.
    playlists: Cache<String, Bytes, Weight>,
    origin_reads: Semaphore,
    /// Number of reads from the origin.
    origin_read_count: AtomicU64,
    prefetch_slots: Arc<Semaphore>,
}

impl std::fmt::Debug for Inner {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Edge")
            .field("memory_bytes", &self.memory.weight())
            .field("shelf", &self.disk_tier)
            .field("asked", &self.origin_read_count)
            .finish_non_exhaustive()
    }
}

#[derive(Debug)]
struct Entry {
    bytes: Bytes,
    /// Whether the following segments were prefetched since this object was loaded.
    has_prefetched: AtomicBool,
}

#[derive(Debug, Clone, Copy)]
struct Weight;

impl Weighter<String, Arc<Entry>> for Weight {
    fn weight(&self, key: &String, entry: &Arc<Entry>) -> u64 {
        (key.len() + entry.bytes.len() + 200) as u64
    }
}

impl Weighter<String, Bytes> for Weight {
    fn weight(&self, key: &String, bytes: &Bytes) -> u64 {
        (key.len() + bytes.len() + 200) as u64
    }
}

impl Edge {
    /// Creates a cache in front of `origin`. Files of an earlier process are indexed in the
    /// background.
    ///
    /// # Errors
    /// The cache folder cannot be created.
    pub fn open(origin: impl Into<origin::Handle>, options: Options) -> io::Result<Self> {
        let disk_tier = options.disk.map(DiskCache::open).transpose()?;
        let memory = OptionsBuilder::new()
            .estimated_items_capacity(4096)
            .weight_capacity(options.memory_bytes)
            .shards(shards(options.memory_bytes))
            .build()
            .expect("both capacities are given");
        let playlists = Cache::with_weighter(256, PLAYLIST_CACHE_BYTES, Weight);
        Ok(Self {
            origin: origin.into(),
            renditions: None,
            inner: Arc::new(Inner {
                ahead: options.ahead,
                object_max_bytes: options.memory_bytes / OBJECT_SHARE,
                memory: Cache::with_options(
                    memory,
                    Weight,
                    RandomState::new(),
                    DefaultLifecycle::default(),
                ),
                disk_tier,
                reads: Mutex::default(),
                without_playlists: Mutex::default(),
                large: Cache::new(1024),
                playlists,
                origin_reads: Semaphore::new(READS_MAX),
                origin_read_count: AtomicU64::new(0),
                prefetch_slots: Arc::new(Semaphore::new(PREFETCHES_MAX)),
            }),
        })
    }

    /// Creates a cache without a disk.
    pub fn in_memory(origin: impl Into<origin::Handle>, memory_bytes: u64) -> Self {
        let options = Options {
            memory_bytes,
            disk: None,
            ahead: 0,
        };
        Self::open(origin, options).expect("no folder is made")
    }

    /// Makes this handle and its clones read the local renditions too.
    #[must_use]
    pub fn with_renditions(mut self, renditions: Renditions) -> Self {
        self.renditions = Some(Arc::new(renditions));
        self
    }

    /// The origin behind the cache.
    pub fn origin(&self) -> Origin {
        self.origin.current()
    }

    /// See [`origin::Handle::read_problem`].
    pub fn read_problem(&self) -> Option<String> {
        self.origin.read_problem()
    }

    /// See [`origin::Handle::is_far`].
    pub fn is_origin_far(&self) -> bool {
        self.origin.is_far()
    }

    /// A handle whose reads from the origin have this priority on a limited link.
    #[must_use]
    pub fn as_class(&self, class: bandwidth::Class) -> Self {
        Self {
            origin: self.origin.as_class(class),
            ..self.clone()
        }
    }

    /// Returns the whole object under `key`.
    ///
    /// # Errors
    /// The object does not exist, the origin cannot be read, or [`Error::TooLarge`]: then use
    /// [`Edge::get_uncached`] or [`Edge::stream`].
    pub async fn get(&self, key: &str) -> Result<Bytes, Error> {
        match self.inner.memory.get(key) {
            Some(entry) => {
                metrics::edge_read(EdgeSource::Memory);
                Ok(entry.bytes.clone())
            }
            None => self.read(key).await,
        }
    }

    /// Reads a whole object of at most `max_bytes` without caching it.
    ///
    /// # Errors
    /// As [`Edge::get`].
    pub async fn get_uncached(&self, key: &str, max_bytes: u64) -> Result<Bytes, Error> {
        if let Some(bytes) = self.get_cached(key, max_bytes).await {
            return Ok(bytes);
        }
        Ok(self.sources(key).get(max_bytes).await?.bytes)
    }

    /// Streams `range` of an object, which must be within it.
    ///
    /// # Errors
    /// The object does not exist, or cannot be read.
    pub async fn stream(
        &self,
        key: &str,
        range: Range<u64>,
    ) -> Result<BoxStream<'static, io::Result<Bytes>>, Error> {
        match self.open_cached(key, range.clone()).await {
            Some(file) => Ok(file.stream),
            None => self.sources(key).stream(range).await,
        }
    }

    /// Opens `range` of an object that is cached as a whole.
    async fn open_cached(&self, key: &str, range: Range<u64>) -> Option<OpenFile> {
        if let Some(entry) = self.inner.memory.get(key) {
            return Some(OpenFile::of_bytes(&entry.bytes, range));
        }
        if let Some(file) = self.open_rendered(key, range.clone()).await {
            return Some(file);
        }
        let bytes = self.inner.disk_tier.as_ref()?.get(Name::of_object(key));
        Some(OpenFile::of_bytes(&bytes.await?, range))
    }

    async fn get_cached(&self, key: &str, max_bytes: u64) -> Option<Bytes> {
        let file = self.open_cached(key, WHOLE).await;
        file.filter(|it| it.size_bytes <= max_bytes)?
            .bytes()
            .await
            .ok()
    }

    fn sources<'a>(&'a self, key: &'a str) -> Sources<'a> {
        Sources::of(self, key)
    }

    /// As [`Edge::get`], for a segment; also prefetches the segments that follow it.
    ///
    /// # Errors
    /// As [`Edge::get`].
    pub async fn segment(&self, key: &str) -> Result<Bytes, Error> {
        let bytes = self.get(key).await?;
        if self.inner.ahead > 0
            && let Some(entry) = self.inner.memory.peek(key)
            && !entry.has_prefetched.swap(true, Ordering::Relaxed)
        {
            self.prefetch_after(key);
        }
        Ok(bytes)
    }

    /// Puts an object that this node has just rendered into memory, before the first request for it.
    pub fn keep(&self, key: &str, bytes: &Bytes) {
        if bytes.len() as u64 <= self.inner.object_max_bytes {
            self.inner.remember(key, bytes.clone());
        }
    }

    /// Stores the playlist of `folder`, which gives the order of its segments.
    pub fn learn(&self, folder: &str, playlist: &Bytes) {
        if self.inner.ahead > 0 {
            self.inner
                .playlists
                .insert(folder.to_owned(), playlist.clone());
        }
    }

    /// Bytes in memory and on disk.
    pub fn used_bytes(&self) -> (u64, u64) {
        let disk = self
            .inner
            .disk_tier
            .as_ref()
            .map_or(0, DiskCache::used_bytes);
        (self.inner.memory.weight(), disk)
    }

    async fn read(&self, key: &str) -> Result<Bytes, Error> {
        if let Some(size_bytes) = self.inner.large.get(key) {
            return Err(Error::TooLarge { size_bytes });
        }
        let (edge, owned) = (self.clone(), key.to_owned());
        let fill = async move { edge.fill(&owned).await };
        self.share(Name::of_object(key), READ_DEADLINE, fill).await
    }

    /// Joins the read of `name` in progress, or starts `read`. It continues if its readers disconnect.
    fn share(
        &self,
        name: Name,
        deadline: Duration,
        read: impl Future<Output = Result<Bytes, Error>> + Send + 'static,
    ) -> Read {
        let mut reads = self.inner.reads.lock();
        if let Some(read) = reads.get(&name) {
            metrics::edge_read(EdgeSource::Joined);
            return read.clone();
        }

        let inner = Arc::clone(&self.inner);
        let task = spawn(async move {
            let read = bandwidth::timeout(deadline, read).await;
            // Remove the entry only after the object is cached, or a request in between would start a
            // second read.
            inner.reads.lock().remove(&name);
            read.unwrap_or_else(|_| Err(Error::Unavailable("it did not respond in time".into())))
        });
        let failed = |error: JoinError| Err(Error::Unavailable(error.to_string().into()));
        let read = task.map(move |result| result.unwrap_or_else(failed));
        let read = read.boxed().shared();
        reads.insert(name, read.clone());
        read
    }

    /// Loads an object into memory, from the disk cache or else from its source.
    async fn fill(&self, key: &str) -> Result<Bytes, Error> {
        let inner = &self.inner;
        if let Some(file) = self.open_cached(key, WHOLE).await {
            let size_bytes = file.size_bytes;
            if size_bytes > inner.object_max_bytes {
                return Err(Error::TooLarge { size_bytes });
            }
            if let Ok(bytes) = file.bytes().await {
                metrics::edge_read(EdgeSource::Disk);
                inner.remember(key, bytes.clone());
                return Ok(bytes);
            }
        }

        let loaded = self.sources(key).get(inner.object_max_bytes).await;
        if let Err(Error::TooLarge { size_bytes }) = loaded {
            inner.large.insert(key.to_owned(), size_bytes);
        }
        let Loaded { bytes, caching } = loaded?;
        if caching != Caching::Never {
            inner.remember(key, bytes.clone());
        }
        if let Some(disk_tier) = inner.disk_tier.as_ref().filter(|_| caching.includes_disk()) {
            disk_tier.put(Name::of_object(key), bytes.clone());
        }
        Ok(bytes)
    }

    /// Prefetches the segments that follow `key` in the playlist.
    fn prefetch_after(&self, key: &str) {
        let Some((folder, file)) = key.rsplit_once('/') else {
            return;
        };
        let Some(order) = self.inner.playlists.get(folder) else {
            return;
        };
        let order = String::from_utf8_lossy(&order);
        let following = prefetch::following(&order, file, self.inner.ahead).into_iter();
        let keys = following.map(|next| format!("{folder}/{next}"));
        let missing: Vec<String> = keys
            .filter(|next| !self.inner.memory.contains_key(next))
            .collect();

        // On a slow link, a later segment would delay the one that the viewer needs next. They are
        // therefore read one after the other.
        let per_task = if self.is_origin_far() {
            self.inner.ahead.max(1)
        } else {
            1
        };
        for keys in missing.chunks(per_task) {
            // Viewer requests have priority: stop prefetching when all prefetch slots are taken.
            let Ok(permit) = Arc::clone(&self.inner.prefetch_slots).try_acquire_owned() else {
                return;
            };
            let (edge, keys) = (self.clone(), keys.to_vec());
            spawn(async move {
                for key in keys {
                    if let Err(error) = edge.read(&key).await {
                        debug!(%error, key, "cannot prefetch a segment");
                        break;
                    }
                }
                drop(permit);
            });
        }
    }
}

impl Inner {
    fn remember(&self, key: &str, bytes: Bytes) {
        let entry = Entry {
            bytes,
            has_prefetched: AtomicBool::new(false),
        };
        self.memory.insert(key.to_owned(), Arc::new(entry));
    }
}

/// Number of shards for a cache of `bytes`: a power of two.
fn shards(bytes: u64) -> usize {
    let target = (bytes / SHARD_BYTES).clamp(1, 16);
    1 << target.ilog2()
}

#[cfg(test)]
mod tests;
