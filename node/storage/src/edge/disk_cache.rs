//! Disk cache: objects and blocks of objects as files in one folder, within a size limit.
//!
//! Every object can be fetched again, so nothing is synced. A fetched file begins with the hash of
//! its contents, and is discarded if they do not match when it is read. A file that this node has
//! rendered is a hard link to its synced result.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, Read as _, Write as _};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use bytes::Bytes;
use node_base::runtime::{blocking, try_blocking};
use parking_lot::Mutex;
use protocol::id::GenerationId;
use tokio::sync::Semaphore;
use tracing::{debug, info, warn};

use super::Disk;
use super::index::{Index, Name};

/// Maximum concurrent writes in the background. Queued writes would hold their data in memory, so if
/// no slot is free the object is not written, and is fetched again when needed.
const WRITES_MAX: usize = 8;

/// The cache leaves this multiple of the reserve free. It therefore gives way before the alert about
/// low disk space, at twice the reserve, and before uploads are refused.
const RESERVES: u64 = 3;

/// Bytes of the hash at the start of a file.
const HEAD: usize = blake3::OUT_LEN;

#[derive(Debug, Clone)]
pub(super) struct DiskCache {
    inner: Arc<Inner>,
}

struct Inner {
    folder: PathBuf,
    budget_bytes: u64,
    /// Free space that the cache leaves on the disk.
    headroom_bytes: u64,
    index: Mutex<Index>,
    writes: Arc<Semaphore>,
    /// Counter for the names of temporary files.
    next: AtomicU64,
    /// Whether the last write failed, so that the log has one warning and not one per segment.
    failing: AtomicBool,
}

impl std::fmt::Debug for Inner {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("DiskCache")
            .field("folder", &self.folder)
            .finish_non_exhaustive()
    }
}

impl DiskCache {
    /// Opens the cache in `disk.folder`, which no other process may use. Existing files are indexed
    /// in the background.
    pub(super) fn open(disk: Disk) -> io::Result<Self> {
        fs::create_dir_all(&disk.folder)?;
        let inner = Arc::new(Inner {
            folder: disk.folder,
            budget_bytes: disk.budget_bytes,
            headroom_bytes: disk.reserve_bytes.saturating_mul(RESERVES),
            index: Mutex::default(),
            writes: Arc::new(Semaphore::new(WRITES_MAX)),
            next: AtomicU64::new(0),
            failing: AtomicBool::new(false),
        });

        let scanned = Arc::clone(&inner);
        tokio::task::spawn_blocking(move || {
            if let Err(error) = scanned.scan() {
                warn!(folder = %scanned.folder.display(), %error, "cannot index the cache");
            }
        });
        Ok(Self { inner })
    }

    pub(super) fn used_bytes(&self) -> u64 {
        self.inner.index.lock().used_bytes()
    }

    /// Whether an object of this size can stay.
    pub(super) fn can_hold(&self, size_bytes: u64) -> bool {
        size_bytes < self.inner.budget_bytes
    }

    /// Deletes cached files until the disk has its headroom again. Blocks on the disk.
    pub(super) fn trim(&self) -> io::Result<()> {
        let inner = &self.inner;
        let missing_bytes = inner.headroom_bytes.saturating_sub(inner.free_bytes()?);
        if missing_bytes > 0 {
            inner.shrink_to(self.used_bytes().saturating_sub(missing_bytes));
        }
        Ok(())
    }

    #[cfg(test)]
    pub(super) fn scan_again(&self) {
        self.inner.scan().expect("the folder is there");
    }

    /// The generations that have entries which `counts`.
    pub(super) fn generations(&self, counts: fn(&Name) -> bool) -> BTreeSet<GenerationId> {
        let index = self.inner.index.lock();
        let names = index.names().filter(counts);
        names.filter_map(|name| name.generation).collect()
    }

    /// Deletes all entries of `generations`. Blocks.
    pub(super) fn remove_generations(&self, generations: &BTreeSet<GenerationId>) {
        let is_doomed = |name: &Name| name.generation.is_some_and(|id| generations.contains(&id));
        let doomed: Vec<Name> = self.inner.index.lock().names().filter(is_doomed).collect();
        for name in doomed {
            self.remove(name);
        }
    }

    /// Deletes an entry. Blocks.
    pub(super) fn remove(&self, name: Name) {
        self.inner.index.lock().remove(name);
        self.inner.remove_file(name);
    }

    pub(super) fn has(&self, name: Name) -> bool {
        self.inner.index.lock().touch(name)
    }

    /// Returns a fetched object or block, if it is cached and undamaged.
    pub(super) async fn get(&self, name: Name) -> Option<Bytes> {
        self.read_with(name, read).await
    }

    /// Opens a file that this node has rendered, and returns it with its size.
    pub(super) async fn open_link(&self, name: Name) -> Option<(File, u64)> {
        let open = |path: &Path| {
            let file = File::open(path)?;
            let size_bytes = file.metadata()?.len();
            Ok(Some((file, size_bytes)))
        };
        self.read_with(name, open).await
    }

    async fn read_with<T: Send + 'static>(
        &self,
        name: Name,
        read: fn(&Path) -> io::Result<Option<T>>,
    ) -> Option<T> {
        if !self.has(name) {
            return None;
        }

        let cache = self.clone();
        let read = try_blocking(move || {
            let found = read(&cache.inner.path(name)).ok().flatten();
            if found.is_none() {
                debug!(%name, "ignored a damaged or missing cache file");
                cache.remove(name);
            }
            found
        });
        read.await.ok().flatten()
    }

    /// Writes an entry in the background; skipped if all write slots are taken or the disk is full.
    pub(super) fn put(&self, name: Name, bytes: Bytes) {
        let permit = Arc::clone(&self.inner.writes).try_acquire_owned();
        let Some(permit) = permit.ok().filter(|_| !self.has(name)) else {
            return;
        };

        let inner = Arc::clone(&self.inner);
        tokio::task::spawn_blocking(move || {
            inner.write(name, &bytes);
            drop(permit);
        });
    }

    /// Writes or replaces an entry, unless the disk is full.
    pub(super) async fn write(&self, name: Name, bytes: Bytes) {
        let inner = Arc::clone(&self.inner);
        blocking(move || inner.write(name, &bytes)).await;
    }

    /// Adds the synced file at `from`, unless the disk is full. Blocks.
    pub(super) fn link(&self, name: Name, from: &Path, size_bytes: u64) {
        if self.has(name) {
            return;
        }
        self.inner.add(name, size_bytes, |to| {
            // The folder can be a link to another disk.
            fs::hard_link(from, to).or_else(|_| {
                fs::copy(from, to)?;
                durable::sync(to)
            })
        });
    }
}

impl Inner {
    fn path(&self, name: Name) -> PathBuf {
        self.folder.join(name.to_string())
    }

    fn free_bytes(&self) -> io::Result<u64> {
        // Administrators delete a cache folder to free up space.
        fs::create_dir_all(&self.folder)?;
        let stat = rustix::fs::statvfs(&self.folder)?;
        Ok(stat.f_bavail.saturating_mul(stat.f_frsize))
    }

    fn write(&self, name: Name, bytes: &[u8]) {
        self.add(name, bytes.len() as u64, |to| {
            let mut file = File::create_new(to)?;
            file.write_all(blake3::hash(bytes).as_bytes())?;
            file.write_all(bytes)
        });
    }

    /// Adds the file that `create` makes under a temporary name.
    fn add(&self, name: Name, size_bytes: u64, create: impl FnOnce(&Path) -> io::Result<()>) {
        let number = self.next.fetch_add(1, Ordering::Relaxed);
        let temporary = self.folder.join(format!("{number}.part"));
        // An earlier process can have left a hard link there, which must never be written to.
        drop(fs::remove_file(&temporary));

        let added = self.free_bytes().and_then(|free_bytes| {
            if free_bytes < self.headroom_bytes.saturating_add(size_bytes) {
                return Err(io::Error::other("the disk is low on space"));
            }
            create(&temporary)?;
            fs::rename(&temporary, self.path(name))
        });

        let was_failing = self.failing.swap(added.is_err(), Ordering::Relaxed);
        match added {
            Ok(()) => self.add_to_index(name, size_bytes),
            Err(error) => {
                drop(fs::remove_file(&temporary));
                if !was_failing {
                    warn!(folder = %self.folder.display(), %error, "cannot write to the disk cache");
                }
            }
        }
    }

    fn add_to_index(&self, name: Name, size_bytes: u64) {
        self.index.lock().insert(name, size_bytes);
        self.shrink_to(self.budget_bytes);
    }

    fn shrink_to(&self, budget_bytes: u64) {
        let evicted = self.index.lock().shrink_to(budget_bytes);
        for name in evicted {
            self.remove_file(name);
        }
    }

    fn remove_file(&self, name: Name) {
        if let Err(error) = fs::remove_file(self.path(name))
            && error.kind() != io::ErrorKind::NotFound
        {
            debug!(%error, "cannot remove a cached file");
        }
    }

    /// Indexes the files of an earlier process, oldest first, and deletes incomplete ones.
    fn scan(&self) -> io::Result<()> {
        let mut found = Vec::new();
        for entry in fs::read_dir(&self.folder)? {
            let entry = entry?;
            let name = entry.file_name();
            let metadata = match entry.metadata() {
                // This process has renamed or evicted the file since the listing.
                Err(error) if error.kind() == io::ErrorKind::NotFound => continue,
                metadata => metadata?,
            };

            if let Some(name) = name.to_str().and_then(Name::parse) {
                let head_bytes = if name.is_link { 0 } else { HEAD as u64 };
                let size_bytes = metadata.len().saturating_sub(head_bytes);
                found.push((metadata.modified().ok(), name, size_bytes));
                continue;
            }
            // Once this process has started writing, a temporary file may be its own. Other files
            // stay too, because the folder may be a link to one with other uses.
            if self.next.load(Ordering::Relaxed) == 0 && name.to_str().is_some_and(is_temporary) {
                drop(fs::remove_file(entry.path()));
            }
        }

        found.sort_unstable();
        let files = found.len();
        for (_, name, size_bytes) in found {
            self.add_to_index(name, size_bytes);
        }
        if files > 0 {
            let bytes = self.index.lock().used_bytes();
            info!(files, bytes, "indexed the disk cache");
        }
        Ok(())
    }
}

fn is_temporary(name: &str) -> bool {
    let number = name.strip_suffix(".part");
    number.is_some_and(|number| number.parse::<u64>().is_ok())
}

/// Returns the contents after the hash; `None` if they do not match it.
fn read(path: &Path) -> io::Result<Option<Bytes>> {
    let mut file = File::open(path)?;
    let size = file.metadata()?.len();
    let mut head = [0; HEAD];
    file.read_exact(&mut head)?;
    let mut bytes = Vec::with_capacity(usize::try_from(size).unwrap_or(0));
    file.read_to_end(&mut bytes)?;
    let whole = blake3::hash(&bytes) == blake3::Hash::from_bytes(head);
    Ok(whole.then(|| Bytes::from(bytes)))
}
