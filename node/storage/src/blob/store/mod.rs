//! The store on disk: read-only files `ab/abcdef…`, named by their BLAKE3 hash.
//!
//! A file is synced first and then renamed into the store, so every file in it is complete.
//! Temporary files that a crash leaves behind are outside the folder.
//!
//! Each original has a label file next to it. The chunk hashes of the originals and the list of
//! damaged ones are stored beside the folder.

mod add;
mod age;
mod capacity;
mod pin;
mod verified;

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File, Permissions};
use std::io;
use std::num::NonZeroU64;
use std::os::unix::fs::{FileExt, PermissionsExt};
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};

use catalog::library::video::Video;
use parking_lot::{Mutex, MutexGuard};
use protocol::chunk_hashes::{self, ChunkHashes};
use protocol::id::BlobHash;
use protocol::upload::{ChunkHash, Layout};
use rustix::fs::{Advice, CWD, RenameFlags};
use rustix::io::Errno;
use tokio::sync::watch;
use tokio::time::Instant;
use tracing::error;

use super::bucket::Object;
use super::chunk_hashes::ChunkHashStore;
use super::damage::Damage;
use super::file_hash::hash_with_chunks;
use super::frame_lists::FrameLists;
use super::in_place::InPlace;
use super::labels::Label;
use super::reading::is_loss;
use crate::archive::Archives;
use crate::deletion_guard::Permit;
use crate::folders::Guard;
use crate::mount::Mount;
use crate::origin::Origin;
pub use capacity::{AtCapacity, Claim};
pub use pin::{Pin, PinSet};

#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error("{action} {path}: {source}")]
    Io {
        action: &'static str,
        path: PathBuf,
        source: io::Error,
    },
    /// The file that is already stored under this hash is damaged. Nothing was changed.
    #[error("{path} has the wrong size: expected {expected_bytes} bytes, got {found_bytes}")]
    Damaged {
        path: PathBuf,
        found_bytes: u64,
        expected_bytes: u64,
    },
    #[error("the file with hash {0} is not stored on this node")]
    NotFound(BlobHash),
    #[error(transparent)]
    AtCapacity(#[from] AtCapacity),
}

impl Error {
    pub(crate) fn io(action: &'static str, path: &Path) -> impl FnOnce(io::Error) -> Self {
        move |source| Self::Io {
            action,
            path: path.to_owned(),
            source,
        }
    }
}

/// Space on the disk that holds the store.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Space {
    /// Space that is available to this process.
    pub free_bytes: u64,
    pub total_bytes: u64,
}

/// Handle to the store. Cheap to clone.
#[derive(Debug, Clone)]
pub struct Store {
    root: PathBuf,
    /// Held while a blob is added, and while the garbage collector checks and removes one.
    lock: Arc<Mutex<()>>,
    guard: Guard,
    lists: ChunkHashStore,
    damage: Damage,
    frame_lists: FrameLists,
    /// Locates in-place media on external storage. Unset until the catalogue is open.
    in_place: Arc<OnceLock<(InPlace, Vec<Mount>)>>,
    /// Unset on nodes without a capacity.
    limit: Arc<OnceLock<capacity::Limit>>,
    /// Unset on nodes without archives.
    archives: Arc<OnceLock<Archives>>,
    /// The blobs that were added since the label service last checked. Unset on workers without a
    /// replica, which write no labels.
    adopted: Arc<OnceLock<Mutex<Vec<BlobHash>>>>,
    /// The blobs that this process has added, and has not written a label for.
    unlabelled: Arc<Mutex<BTreeSet<BlobHash>>>,
    /// When this process last added or renewed each recent blob.
    additions: Arc<Mutex<BTreeMap<BlobHash, Instant>>>,
    pins: pin::Pins,
}

impl Store {
    /// Opens the store in `root`, and creates the folder if it does not exist.
    ///
    /// # Errors
    /// The folder cannot be created.
    pub fn open(root: impl Into<PathBuf>) -> Result<Self, Error> {
        let root = root.into();
        fs::create_dir_all(&root).map_err(Error::io("cannot create", &root))?;
        if let Some(parent) = root.parent() {
            sync_dir(parent)?;
        }
        // Outside `root`, where older versions expect only blobs.
        let beside = root.with_file_name(chunk_hashes::FOLDER);
        fs::create_dir_all(&beside).map_err(Error::io("cannot create", &beside))?;
        let damaged = beside.join("damaged");
        let damage = Damage::open(damaged.clone()).map_err(Error::io("cannot read", &damaged))?;
        Ok(Self {
            root,
            lock: Arc::default(),
            guard: Guard::default(),
            lists: ChunkHashStore::new(beside),
            damage,
            frame_lists: FrameLists::default(),
            in_place: Arc::default(),
            limit: Arc::default(),
            archives: Arc::default(),
            adopted: Arc::default(),
            unlabelled: Arc::default(),
            additions: Arc::default(),
            pins: pin::Pins::default(),
        })
    }

    /// Lets `guard` decide whether the store's folder is this node's alone.
    #[must_use]
    pub fn guarded_by(self, guard: Guard) -> Self {
        Self { guard, ..self }
    }

    /// Whether no other node may be using the store's folder. Blocks on the disk.
    pub(crate) fn is_own_folder(&self) -> bool {
        self.guard.admit().is_ok()
    }

    pub(crate) fn guard(&self) -> Guard {
        self.guard.clone()
    }

    /// Lets the store also read in-place media from folders on this machine. It never writes to
    /// them.
    pub fn read_in_place(&self, in_place: InPlace) {
        // Set once, when the node starts.
        let mounts = in_place.folders.values().map(Mount::new).collect();
        drop(self.in_place.set((in_place, mounts)));
    }

    /// The archives of this node; `None` in tests without any.
    pub fn configured_archives(&self) -> Option<&Archives> {
        self.archives.get()
    }

    /// Lets the store also read originals from archives. Call it once, when the node starts.
    pub fn read_archives(&self, archives: Archives) {
        self.archives.get_or_init(|| archives);
    }

    /// Starts recording new blobs for [`Self::take_adopted`].
    pub(super) fn start_labelling(&self) {
        self.adopted.get_or_init(Mutex::default);
    }

    /// Returns the blobs that were added since the last call.
    pub(super) fn take_adopted(&self) -> Vec<BlobHash> {
        self.adopted
            .get()
            .map_or_else(Vec::new, |adopted| std::mem::take(&mut *adopted.lock()))
    }

    /// Reads the blob's label, which is empty if there is none.
    pub(crate) fn label(&self, hash: &BlobHash) -> Result<Label, Error> {
        let blob = self.path(hash);
        Label::read(&blob).map_err(Error::io("cannot read the label of", &blob))
    }

    /// Whether this process has added the blob, and no video has used it, as after a refused upload.
    pub(crate) fn was_never_used(&self, hash: &BlobHash) -> bool {
        self.unlabelled.lock().contains(hash)
            && matches!(Label::path(&self.path(hash)).try_exists(), Ok(false))
    }

    /// Whether a video has used the blob, and it hasn't been added again since. Frame lists don't
    /// count, because a job may be about to open a replaced one.
    pub(crate) fn is_labelled_and_idle(&self, hash: &BlobHash) -> bool {
        let label = self.label(hash).unwrap_or_default();
        !self.unlabelled.lock().contains(hash)
            && label.files.iter().any(|file| {
                file.sequence
                    .as_ref()
                    .is_none_or(|part| part.pack.is_some())
            })
    }

    /// Replaces the blob's label atomically and durably, unless the blob has been removed.
    pub(super) fn write_label(&self, hash: &BlobHash, label: &Label) -> Result<(), Error> {
        let blob = self.path(hash);
        let folder = blob.parent().expect("a blob is in a subfolder");
        // Labels are written one at a time, so one name is enough and crashes can't pile up files.
        let temporary = folder.join("label.tmp");
        let write = || {
            let mut text = serde_json::to_vec_pretty(label)?;
            text.push(b'\n');
            durable::write(&temporary, &text, 0o666)?;
            let _lock = self.lock();
            if blob.is_file() {
                fs::rename(&temporary, Label::path(&blob))
            } else {
                fs::remove_file(&temporary)
            }
        };
        write().map_err(Error::io("cannot write the label of", &blob))?;
        self.unlabelled.lock().remove(hash);
        sync_dir(folder)
    }

    /// Stores the chunk hashes that were computed when the whole blob was read.
    pub fn keep_chunk_hashes(&self, hash: &BlobHash, size_bytes: u64, chunks: Vec<ChunkHash>) {
        if chunks.len() > 1
            && let Some(list) = ChunkHashes::new(hash, size_bytes, chunks)
        {
            self.lists.put(hash, list);
        }
    }

    /// Returns the chunk hashes of a blob of `size_bytes`; `None` if it has not been read as a
    /// whole since chunk hashes were introduced. Blocks on the disk.
    pub fn chunk_hashes(&self, hash: &BlobHash, size_bytes: u64) -> Option<Arc<ChunkHashes>> {
        if Layout::new(size_bytes)?.chunks() == 1 {
            return ChunkHashes::of_one_chunk(hash, size_bytes).map(Arc::new);
        }
        self.lists.get(hash)
    }

    /// Drops all chunk hashes from memory.
    #[cfg(test)]
    pub(super) fn forget_lists(&self) {
        self.lists.forget();
    }

    /// Records that the blob is damaged on this disk.
    pub fn report_damage(&self, hash: &BlobHash) {
        if self.damage.record(hash, true) {
            error!(blob = %hash, "an original on this node's disk is damaged; check the disk");
        }
    }

    pub fn is_damaged(&self, hash: &BlobHash) -> bool {
        self.damage.contains(hash)
    }

    /// Blobs that are damaged on this disk and not repaired yet.
    pub fn damaged(&self) -> watch::Receiver<BTreeSet<BlobHash>> {
        self.damage.watch()
    }

    /// Records that the blob is undamaged again.
    pub(super) fn forget_damage(&self, hash: &BlobHash) {
        self.damage.record(hash, false);
    }

    /// Overwrites chunk `index` with bytes that the caller has verified.
    pub(super) fn overwrite_chunk(
        &self,
        hash: &BlobHash,
        layout: Layout,
        index: u32,
        bytes: &[u8],
    ) -> Result<(), Error> {
        let path = self.path(hash);
        let failed = |source| Error::io("cannot repair", &path)(source);
        let set_mode = |mode| fs::set_permissions(&path, Permissions::from_mode(mode));
        set_mode(0o644).map_err(failed)?;
        let write = || {
            let file = File::options().write(true).open(&path)?;
            file.write_all_at(bytes, layout.offset(index))?;
            file.set_len(layout.size_bytes())?;
            file.sync_all()
        };
        let written = self.counting(hash, write);
        set_mode(0o444).and(written).map_err(failed)
    }

    /// Takes the lock that blocks adding blobs. The garbage collector holds it from checking a blob
    /// until it has removed it.
    pub(crate) fn lock(&self) -> MutexGuard<'_, ()> {
        self.lock.lock()
    }

    pub(crate) const fn frame_lists(&self) -> &FrameLists {
        &self.frame_lists
    }

    /// The mount of the in-place folder called `name`, if this node has it.
    pub(crate) fn mount(&self, name: &str) -> Option<&Mount> {
        let (in_place, mounts) = self.in_place.get()?;
        let path = in_place.folders.get(name)?;
        mounts.iter().find(|mount| mount.path() == path)
    }

    /// The in-place bucket called `name`, if this node has access to it.
    pub(crate) fn bucket(&self, name: &str) -> Option<&Origin> {
        self.in_place.get()?.0.buckets.get(name)
    }

    pub fn root(&self) -> &Path {
        &self.root
    }

    /// Path of the blob, whether it exists or not.
    pub fn path(&self, hash: &BlobHash) -> PathBuf {
        path(&self.root, hash)
    }

    /// Whether this node can read the blob, from the store or in place.
    pub fn contains(&self, hash: &BlobHash) -> bool {
        self.readable(hash).is_some()
    }

    /// Whether the blob is in the store itself.
    pub fn stores(&self, hash: &BlobHash) -> bool {
        self.path(hash).is_file()
    }

    /// Path of an in-place original under this machine's mount point.
    pub fn in_place_path(&self, video: &Video) -> Option<PathBuf> {
        let location = video.in_place.as_deref()?;
        let folder = self.in_place.get()?.0.folders.get(&location.folder)?;
        Some(folder.join(&location.path))
    }

    /// Path at which the blob can be read: in the store, or in place on external storage.
    pub fn readable(&self, hash: &BlobHash) -> Option<PathBuf> {
        let path = self.path(hash);
        if path.is_file() {
            return Some(path);
        }
        let (in_place, mounts) = self.in_place.get()?;
        in_place.find(hash, mounts)
    }

    /// The object in a bucket or an archive from which the original can be fetched, if there is one.
    pub fn object(&self, hash: &BlobHash) -> Option<Object> {
        let in_place = self.in_place.get().and_then(|it| it.0.object(hash));
        in_place.or_else(|| self.archives.get()?.object(hash))
    }

    /// Size of the blob in bytes.
    ///
    /// # Errors
    /// The blob does not exist, or the disk fails.
    pub fn size(&self, hash: &BlobHash) -> Result<u64, Error> {
        let path = self.readable(hash).ok_or(Error::NotFound(*hash))?;
        match fs::metadata(&path) {
            Ok(metadata) => Ok(metadata.len()),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Err(Error::NotFound(*hash)),
            Err(error) => Err(Error::io("cannot read the metadata of", &path)(error)),
        }
    }

    /// Opens the blob for reading.
    ///
    /// # Errors
    /// The blob does not exist, or the disk fails.
    pub fn open_blob(&self, hash: &BlobHash) -> Result<File, Error> {
        let path = self.readable(hash).ok_or(Error::NotFound(*hash))?;
        match File::open(&path) {
            Ok(file) => Ok(file),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Err(Error::NotFound(*hash)),
            Err(error) => Err(Error::io("cannot open", &path)(error)),
        }
    }

    /// Reads the whole blob from disk, bypassing the page cache, and returns whether it matches its
    /// hash. Stores the chunk hashes. Blocks for as long as the disk takes.
    ///
    /// # Errors
    /// The blob does not exist, or the disk fails for another reason than lost data.
    pub fn verify(&self, hash: &BlobHash) -> Result<bool, Error> {
        let file = self.open_blob(hash)?;
        // Drop cached pages so that the data comes from the disk. If the kernel cannot drop them,
        // the cached pages are verified instead.
        let forget = |offset, length| {
            let _ = rustix::fs::fadvise(&file, offset, NonZeroU64::new(length), Advice::DontNeed);
        };
        forget(0, 0);
        let path = self.path(hash);
        let size_bytes = file
            .metadata()
            .map_err(Error::io("cannot read the metadata of", &path))?
            .len();
        // Also drop the pages just read, or verifying all originals would evict everything else from
        // the page cache.
        match hash_with_chunks(&file, forget) {
            Ok((found, chunks)) if found == *hash => {
                self.keep_chunk_hashes(hash, size_bytes, chunks);
                if self.stores(hash) {
                    self.record_verified([hash]);
                }
                Ok(true)
            }
            Err(error) if !is_loss(&error) => Err(Error::io("cannot read", &path)(error)),
            _ => Ok(false),
        }
    }

    /// Removes the blob and its label if they exist.
    ///
    /// # Errors
    /// The disk fails.
    pub(crate) fn remove(&self, permit: &Permit<'_>) -> Result<(), Error> {
        let hash = permit.hash();
        let path = self.path(hash);

        // The label goes first: after a crash, a label without a blob would never be found.
        if let Err(error) = fs::remove_file(Label::path(&path))
            && error.kind() != io::ErrorKind::NotFound
        {
            return Err(Error::io("cannot remove the label of", &path)(error));
        }
        let existed = match self.counting(hash, || fs::remove_file(&path)) {
            Ok(()) => true,
            Err(error) if error.kind() == io::ErrorKind::NotFound => false,
            Err(error) => return Err(Error::io("cannot remove", &path)(error)),
        };

        self.lists.remove(hash);
        // Most originals have no digests.
        drop(fs::remove_file(self.digests_path(hash)));
        self.forget_verified(hash);
        self.frame_lists.forget(hash);
        self.unlabelled.lock().remove(hash);
        self.damage.record(hash, false);
        if existed {
            sync_dir(path.parent().expect("a blob is in a subfolder"))?;
        }
        Ok(())
    }

    /// Lists the blobs in order of hash. A subfolder that can't be read is left out, and reported to
    /// [`health`].
    ///
    /// # Errors
    /// The store's own folder can't be read.
    pub fn list(&self) -> Result<Vec<BlobHash>, Error> {
        let (hashes, subfolders) = list_readable(&self.root)?;

        health::report("listing of originals", subfolders);
        Ok(hashes)
    }

    /// Space on the disk.
    ///
    /// # Errors
    /// The disk fails.
    pub fn space(&self) -> Result<Space, Error> {
        let stat = rustix::fs::statvfs(&self.root).map_err(|errno| {
            Error::io("cannot read the free space of", &self.root)(errno.into())
        })?;
        Ok(Space {
            free_bytes: stat.f_bavail.saturating_mul(stat.f_frsize),
            total_bytes: stat.f_blocks.saturating_mul(stat.f_frsize),
        })
    }
}

/// Path of a blob in the store at `root`.
pub(super) fn path(root: &Path, hash: &BlobHash) -> PathBuf {
    let name = hash.to_string();
    root.join(&name[..2]).join(name)
}

/// Lists the blobs of the store at `root` in order of hash.
pub(super) fn list(root: &Path) -> Result<Vec<BlobHash>, Error> {
    let (hashes, subfolders) = list_readable(root)?;
    subfolders.map(|()| hashes)
}

/// Like [`list`], but returns the first error of a subfolder together with the other blobs.
fn list_readable(root: &Path) -> Result<(Vec<BlobHash>, Result<(), Error>), Error> {
    let mut hashes = Vec::new();
    let mut subfolders = Ok(());

    for folder in entries(root)? {
        // This leaves out folders such as `lost+found`, which only root can read.
        if folder.file_name().is_none_or(|name| name.len() != 2) || folder.is_file() {
            continue;
        }

        match entries(&folder) {
            Ok(paths) => hashes.extend(
                paths
                    .iter()
                    .filter_map(|path| path.file_name()?.to_str()?.parse::<BlobHash>().ok()),
            ),
            Err(error) => subfolders = subfolders.and(Err(error)),
        }
    }

    hashes.sort_unstable();
    Ok((hashes, subfolders))
}

/// Renames unless the target exists.
pub(super) fn rename_new(from: &Path, to: &Path) -> Result<(), Errno> {
    match rustix::fs::renameat_with(CWD, from, CWD, to, RenameFlags::NOREPLACE) {
        // Not supported by the file system: check first. This is safe, because only this process
        // adopts files, and two files with the same hash are equal.
        Err(Errno::INVAL | Errno::NOSYS) => {
            if to.exists() {
                return Err(Errno::EXIST);
            }
            rustix::fs::renameat(CWD, from, CWD, to)
        }
        result => result,
    }
}

fn entries(dir: &Path) -> Result<Vec<PathBuf>, Error> {
    fs::read_dir(dir)
        .and_then(|entries| {
            entries
                .map(|entry| entry.map(|entry| entry.path()))
                .collect()
        })
        .map_err(Error::io("cannot list", dir))
}

fn sync_dir(dir: &Path) -> Result<(), Error> {
    durable::sync(dir).map_err(Error::io("cannot sync", dir))
}

#[cfg(test)]
mod tests;
