//! The object store of a folder origin, with all its IO on the threads of a [`Mount`].
//!
//! Those threads have no tokio runtime, so `LocalFileSystem` does its IO directly on them.

use std::fs::File;
use std::ops::Range;
use std::os::unix::fs::FileExt as _;
use std::path::PathBuf;
use std::sync::{Arc, OnceLock};
use std::time::{Duration, SystemTime};
use std::{fmt, io};

use async_trait::async_trait;
use bytes::Bytes;
use futures::executor::block_on;
use futures::stream::{self, BoxStream, StreamExt as _, TryStreamExt as _};
use object_store::local::LocalFileSystem;
use object_store::path::Path;
use object_store::{
    CopyOptions, GetOptions, GetResult, GetResultPayload, ListResult, MultipartUpload, ObjectMeta,
    ObjectStore, ObjectStoreExt as _, PutMultipartOptions, PutOptions, PutPayload, PutResult,
    Result, UploadPart,
};

use super::Error;
use super::keys::Key;
use super::upload::ObjectBytes;
use crate::mount::{Guarded, Mount};
use crate::reserve::Claim;

/// Timeout of a call on a mount that still responds. Long enough for concurrent writes over a slow
/// link.
pub(super) const TIMEOUT: Duration = Duration::from_mins(2);

/// Timeout for syncing a large file, or walking the whole folder.
pub(super) const LONG_TIMEOUT: Duration = Duration::from_hours(1);

/// How long start-up waits for the folder. If that is too short, the first request opens it.
const OPEN_WITHIN: Duration = Duration::from_secs(1);

/// Bytes read per call. The file is opened for each call, so that slow clients keep no files open.
const CHUNK_BYTES: u64 = 1 << 20;

/// Objects listed per call.
const LIST_BATCH: usize = 256;

const DELETES_AT_ONCE: usize = 8;

/// Objects up to this size, such as markers, can use the reserve.
const SMALL_BYTES: u64 = 4096;

#[derive(Debug, Clone)]
pub(super) struct FolderStore {
    pub(super) mount: Mount,
    local: Arc<OnceLock<LocalFileSystem>>,
    is_archive: bool,
}

impl FolderStore {
    /// Creates the folder if necessary. A hung mount is not an error.
    pub(super) fn open(mount: Mount) -> Result<Self, Error> {
        let store = Self {
            mount,
            local: Arc::default(),
            is_archive: false,
        };
        let opening = store.clone();
        let open = move || opening.local().map(drop);
        match store.mount.run_blocking(OPEN_WITHIN, open) {
            Some(Err(source)) => Err(Error::Folder {
                path: store.mount.path().to_owned(),
                source,
            }),
            Some(Ok(())) | None => Ok(store),
        }
    }

    /// A store whose calls fail while the folder is missing, instead of creating it.
    pub(super) fn for_archive(mount: Mount) -> Self {
        Self {
            mount,
            local: Arc::default(),
            is_archive: true,
        }
    }

    /// Opens the folder on first use. Blocks.
    fn local(&self) -> io::Result<&LocalFileSystem> {
        if let Some(local) = self.local.get() {
            return Ok(local);
        }
        std::fs::create_dir_all(self.mount.path())?;
        let local = existing(self.mount.path())?;
        Ok(self.local.get_or_init(|| local))
    }

    async fn call<T: Send + 'static>(
        &self,
        work: impl FnOnce(&LocalFileSystem) -> Result<T> + Send + 'static,
    ) -> Result<T> {
        let store = self.clone();
        let work = move || {
            if store.is_archive {
                return work(&existing(store.mount.path()).map_err(generic)?);
            }
            work(store.local().map_err(generic)?)
        };
        self.mount.run(TIMEOUT, work).await.map_err(generic)?
    }
}

/// Claims the space for an object, before any of it is written. Blocks.
///
/// Markers are exempt, because a node needs them to delete from a full origin. So are manifests and
/// playlists, which only complete the media files that have fitted.
pub(super) fn claim(mount: &Mount, key: &str, size_bytes: Option<u64>) -> io::Result<Claim> {
    let is_exempt = size_bytes.is_some_and(|size_bytes| size_bytes <= SMALL_BYTES)
        || Key::parse(key).is_some_and(|key| !key.is_immutable());

    match mount.reserve() {
        Some(reserve) if !is_exempt => reserve.claim(size_bytes.unwrap_or(0)),
        _ => Ok(Claim::default()),
    }
}

/// Opens a folder that must exist. Blocks.
pub(super) fn existing(path: &std::path::Path) -> io::Result<LocalFileSystem> {
    if !path.try_exists()? {
        let text = format!("{} does not exist or is not mounted", path.display());
        return Err(io::Error::other(text));
    }
    let local = LocalFileSystem::new_with_prefix(path).map_err(io::Error::other)?;
    Ok(local.with_fsync(true).with_automatic_cleanup(true))
}

impl fmt::Display for FolderStore {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "folder {}", self.mount.path().display())
    }
}

#[async_trait]
impl ObjectStore for FolderStore {
    async fn put_opts(
        &self,
        location: &Path,
        payload: PutPayload,
        opts: PutOptions,
    ) -> Result<PutResult> {
        let (location, mount) = (location.clone(), self.mount.clone());
        self.call(move |local| {
            let size_bytes = Some(payload.content_length() as u64);
            let _claim = claim(&mount, location.as_ref(), size_bytes).map_err(generic)?;
            block_on(local.put_opts(&location, payload, opts))
        })
        .await
    }

    async fn put_multipart_opts(
        &self,
        location: &Path,
        opts: PutMultipartOptions,
    ) -> Result<Box<dyn MultipartUpload>> {
        let (location, mount) = (location.clone(), self.mount.clone());
        let upload = self.call(move |local| {
            let size_bytes = ObjectBytes::of(&opts);
            let claim = claim(&mount, location.as_ref(), size_bytes).map_err(generic)?;

            let upload = block_on(local.put_multipart_opts(&location, opts))?;
            let open = Some(mount.guard(OpenUpload(upload)));
            Ok(Upload {
                mount,
                open,
                claim: Arc::new(claim),
            })
        });
        Ok(Box::new(upload.await?))
    }

    async fn get_opts(&self, location: &Path, options: GetOptions) -> Result<GetResult> {
        let (location, mount) = (location.clone(), self.mount.clone());
        self.call(move |local| {
            let is_head = options.head;
            let mut found = block_on(local.get_opts(&location, options))?;
            let empty = GetResultPayload::Stream(stream::empty().boxed());
            found.payload = match std::mem::replace(&mut found.payload, empty) {
                GetResultPayload::File(file, path) => {
                    let range = if is_head { 0..0 } else { found.range.clone() };
                    GetResultPayload::Stream(read(mount, &file, path, range).map_err(generic)?)
                }
                payload @ GetResultPayload::Stream(_) => payload,
            };
            Ok(found)
        })
        .await
    }

    fn delete_stream(
        &self,
        locations: BoxStream<'static, Result<Path>>,
    ) -> BoxStream<'static, Result<Path>> {
        let store = self.clone();
        let deletes = locations.map(move |location| delete(store.clone(), location));
        deletes.buffered(DELETES_AT_ONCE).boxed()
    }

    fn list(&self, prefix: Option<&Path>) -> BoxStream<'static, Result<ObjectMeta>> {
        let (store, prefix) = (self.clone(), prefix.cloned());
        Box::pin(async_stream::try_stream! {
            let mut listing = start_listing(&store, prefix).await?;
            loop {
                let (rest, batch) = next_batch(&store.mount, listing).await?;
                listing = rest;
                let is_last = batch.len() < LIST_BATCH;
                for meta in batch {
                    yield meta;
                }
                if is_last {
                    break;
                }
            }
        })
    }

    async fn list_with_delimiter(&self, prefix: Option<&Path>) -> Result<ListResult> {
        let prefix = prefix.cloned();
        self.call(move |local| block_on(local.list_with_delimiter(prefix.as_ref())))
            .await
    }

    async fn copy_opts(&self, from: &Path, to: &Path, options: CopyOptions) -> Result<()> {
        let (from, to) = (from.clone(), to.clone());
        self.call(move |local| block_on(local.copy_opts(&from, &to, options)))
            .await
    }
}

async fn delete(store: FolderStore, location: Result<Path>) -> Result<Path> {
    let location = location?;
    store
        .call(move |local| {
            block_on(local.delete(&location))?;
            Ok(location)
        })
        .await
}

/// A listing in progress, which has open directories.
struct Listing(BoxStream<'static, Result<ObjectMeta>>);

async fn start_listing(store: &FolderStore, prefix: Option<Path>) -> Result<Guarded<Listing>> {
    let mount = store.mount.clone();
    store
        .call(move |local| Ok(mount.guard(Listing(local.list(prefix.as_ref())))))
        .await
}

async fn next_batch(
    mount: &Mount,
    mut listing: Guarded<Listing>,
) -> Result<(Guarded<Listing>, Vec<ObjectMeta>)> {
    let next = mount.run(TIMEOUT, move || {
        let batch = listing.get_mut().0.by_ref().take(LIST_BATCH);
        let batch: Result<Vec<ObjectMeta>> = block_on(batch.try_collect());
        batch.map(|batch| (listing, batch))
    });
    next.await.map_err(generic)?
}

/// Reads the first chunk of `range` now, and returns a stream that reads the others on demand.
/// Blocks.
fn read(
    mount: Mount,
    file: &File,
    path: PathBuf,
    mut range: Range<u64>,
) -> io::Result<BoxStream<'static, Result<Bytes>>> {
    let opened = version(file)?;
    let first = read_chunk(file, range.clone())?;
    range.start += first.len() as u64;
    Ok(Box::pin(async_stream::try_stream! {
        yield first;
        while !range.is_empty() {
            let chunk = next_chunk(&mount, path.clone(), opened, range.clone()).await?;
            range.start += chunk.len() as u64;
            yield chunk;
        }
    }))
}

async fn next_chunk(
    mount: &Mount,
    path: PathBuf,
    opened: (u64, SystemTime),
    range: Range<u64>,
) -> Result<Bytes> {
    let chunk = mount.run(TIMEOUT, move || {
        let file = File::open(path)?;
        if version(&file)? != opened {
            return Err(io::Error::other("the file was replaced while it was read"));
        }
        read_chunk(&file, range)
    });
    chunk.await.map_err(generic)?.map_err(generic)
}

fn read_chunk(file: &File, range: Range<u64>) -> io::Result<Bytes> {
    let length = (range.end - range.start).min(CHUNK_BYTES);
    let mut chunk = vec![0; usize::try_from(length).expect("a chunk is small")];
    file.read_exact_at(&mut chunk, range.start)?;
    Ok(chunk.into())
}

fn version(file: &File) -> io::Result<(u64, SystemTime)> {
    let metadata = file.metadata()?;
    Ok((metadata.len(), metadata.modified()?))
}

struct Upload {
    mount: Mount,
    /// `None` once it is completed or aborted.
    open: Option<Guarded<OpenUpload>>,
    claim: Arc<Claim>,
}

/// An upload with its open temporary file.
struct OpenUpload(Box<dyn MultipartUpload>);

impl fmt::Debug for Upload {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Upload").finish_non_exhaustive()
    }
}

#[async_trait]
impl MultipartUpload for Upload {
    fn put_part(&mut self, data: PutPayload) -> UploadPart {
        let (claim, size_bytes) = (Arc::clone(&self.claim), data.content_length() as u64);
        // This only assigns the part's offset. The write starts when the future is polled.
        let part = self
            .open
            .as_mut()
            .map(|upload| upload.get_mut().0.put_part(data));
        let part = part.map(|part| self.mount.guard(Part(part)));
        Box::pin(write_part(self.mount.clone(), part, claim, size_bytes))
    }

    async fn complete(&mut self) -> Result<PutResult> {
        let mut upload = self.open.take().ok_or_else(ended)?;
        let complete = move || block_on(upload.get_mut().0.complete());
        let completed = self.mount.run(LONG_TIMEOUT, complete).await;
        completed.map_err(generic)?
    }

    async fn abort(&mut self) -> Result<()> {
        let mut upload = self.open.take().ok_or_else(ended)?;
        let abort = move || block_on(upload.get_mut().0.abort());
        self.mount.run(TIMEOUT, abort).await.map_err(generic)?
    }
}

/// A part that is not written yet, which shares its upload's open file.
struct Part(UploadPart);

async fn write_part(
    mount: Mount,
    part: Option<Guarded<Part>>,
    claim: Arc<Claim>,
    size_bytes: u64,
) -> Result<()> {
    let mut part = part.ok_or_else(ended)?;
    let write = move || {
        let written = claim.spend(size_bytes, || block_on(&mut part.get_mut().0));
        written.map_err(generic)?
    };
    mount.run(TIMEOUT, write).await.map_err(generic)?
}

fn ended() -> object_store::Error {
    generic(io::Error::other("the upload has already ended"))
}

pub(super) fn generic(source: io::Error) -> object_store::Error {
    object_store::Error::Generic {
        store: "folder",
        source: Box::new(source),
    }
}
