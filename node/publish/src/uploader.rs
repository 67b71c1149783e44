//! Publishes one finished unit from the outbox to the origin: its files, then its manifest.
//!
//! Every call first checks which objects already exist, so a crash at any point loses only the
//! requests in flight.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, Read};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use bytes::Bytes;
use futures::stream::{self, BoxStream, StreamExt as _, TryStreamExt as _};
use media::hls::names::Kind;
use media::hls::{manifest, names};
use node_base::file_hash::hash_file;
use node_base::runtime::{blocking, try_blocking};
use node_storage::origin::{self, Headers, ObjectInfo, Origin, PutReceipt};
use protocol::id::BlobHash;
use protocol::job::Unit;
use protocol::media::manifest::{Manifest, Object};
use tokio_util::io::ReaderStream;

use super::plan;

/// Number of objects of one unit written in parallel. Each is held in memory unless it is larger
/// than one part of a multipart upload.
const CONCURRENCY: usize = 4;

/// Bytes that are read from a large file at once.
const READ_BYTES: usize = 1 << 20;

/// Callback that receives the key and bytes of each content-addressed file after it is written. It
/// fills this node's cache, so that its viewers need not fetch the file from the origin.
#[derive(Clone)]
pub struct OnWritten(Arc<OnWrittenFn>);

type OnWrittenFn = dyn Fn(&str, &Bytes) + Send + Sync;

impl OnWritten {
    pub fn new(keep: impl Fn(&str, &Bytes) + Send + Sync + 'static) -> Self {
        Self(Arc::new(keep))
    }

    pub(super) fn object(&self, key: &str, bytes: &Bytes) {
        (self.0)(key, bytes);
    }
}

impl Default for OnWritten {
    fn default() -> Self {
        Self::new(|_, _| {})
    }
}

impl std::fmt::Debug for OnWritten {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("OnWritten")
    }
}

/// Why a unit could not be published.
#[derive(Debug, thiserror::Error)]
pub(super) enum Error {
    /// The files do not match their manifest, so the unit must be rendered again.
    #[error("this unit's files in the outbox are unusable: {0}")]
    Lost(String),
    #[error("cannot read {path}: {source}")]
    Read { path: PathBuf, source: io::Error },
    #[error(transparent)]
    Origin(#[from] origin::Error),
    #[error("size mismatch for {key} in the origin: expected {expected} bytes, got {found:?}")]
    Size {
        key: String,
        found: Option<u64>,
        expected: u64,
    },
    #[error("checksum mismatch for {key} in the origin")]
    Bytes { key: String },
}

/// Writes the files in `folder`, the unit's folder in the outbox, below `base` in the origin.
/// Returns the manifest and its bytes, for [`write_manifest`].
///
/// # Errors
/// [`Error::Lost`] if the outbox does not match its manifest; all other errors may be temporary.
pub(super) async fn upload_files(
    origin: &Origin,
    base: &str,
    unit: Unit,
    folder: &Path,
    keep: &OnWritten,
) -> Result<(Manifest, Bytes), Error> {
    let bytes = read(folder.join(Manifest::FILE_NAME), manifest::BYTES_MAX).await?;
    let manifest = manifest::parse(unit, &bytes).map_err(|error| Error::Lost(error.to_string()))?;
    let present = present(origin, base, &manifest).await?;
    let puts: Vec<_> = plan::puts(&manifest, &present)
        .into_iter()
        .map(|object| put(origin, base, folder, object, keep))
        .collect();
    stream::iter(puts)
        .buffer_unordered(CONCURRENCY)
        .try_collect::<()>()
        .await?;
    Ok((manifest, bytes))
}

/// Writes a unit's manifest, unless the object has changed since `standing` was read and the store
/// can detect that. Call it last, so that everything it lists exists when it is read.
///
/// # Errors
/// The store fails, or has another manifest.
pub(super) async fn write_manifest(
    origin: &Origin,
    key: &str,
    bytes: Bytes,
    standing: Option<ObjectInfo>,
) -> Result<(), Error> {
    let (copy, headers) = (bytes.clone(), headers(key));
    if standing.is_some() {
        origin.replace(key, copy, headers, standing).await?;
    } else {
        origin.create(key, copy, headers).await?;
    }
    // A rejected write is fine if the content is the same, as it is after a retried request.
    if origin.get(key, manifest::BYTES_MAX).await? == bytes {
        return Ok(());
    }
    let key = key.to_owned();
    Err(Error::Bytes { key })
}

/// Returns the objects of the unit that are already in the origin.
///
/// Objects are looked up individually, because a listing would include all other units. Units share
/// their init segments, so if only those exist, no upload of this unit has started.
async fn present(
    origin: &Origin,
    base: &str,
    manifest: &Manifest,
) -> Result<BTreeMap<String, u64>, Error> {
    let is_init = |object: &&Object| Kind::of(&object.name) == Some(Kind::Init);
    let first = manifest.objects().find(|object| !is_init(object));
    let mut sample: Vec<&Object> = manifest.objects().filter(is_init).chain(first).collect();
    let mut present = BTreeMap::new();
    loop {
        let heads: Vec<_> = sample
            .drain(..)
            .map(|object| async move {
                let size = origin.size(&format!("{base}/{}", object.name)).await?;
                Ok::<_, Error>(size.map(|size| (object.name.clone(), size)))
            })
            .collect();
        let found: Vec<_> = stream::iter(heads)
            .buffer_unordered(CONCURRENCY)
            .try_collect()
            .await?;
        let before = present.len();
        present.extend(found.into_iter().flatten());
        let begun = first.is_some_and(|first| present.contains_key(&first.name));
        if !begun || before > 0 {
            return Ok(present);
        }
        sample = manifest
            .objects()
            .filter(|object| !is_init(object) && !present.contains_key(&object.name))
            .collect();
        if sample.is_empty() {
            return Ok(present);
        }
    }
}

/// HTTP headers of the object `name` for clients that read the store directly.
pub(super) fn headers(name: &str) -> Headers {
    let kind = Kind::of(name).unwrap_or(Kind::Manifest);
    Headers {
        content_type: names::content_type(name, kind),
        cache_control: names::cache_control(kind),
    }
}

async fn put(
    origin: &Origin,
    base: &str,
    folder: &Path,
    object: &Object,
    keep: &OnWritten,
) -> Result<(), Error> {
    let path = folder.join(&object.name);
    if object.size_bytes > origin.part_bytes() {
        return put_large(origin, base, path, object).await;
    }
    let bytes = read(path.clone(), object.size_bytes).await?;
    // Hashing megabytes on a runtime thread would delay HTTP requests.
    let hashed = bytes.clone();
    if blocking(move || BlobHash::of(&hashed)).await != object.blake3 {
        return Err(Error::Lost(format!("{} is damaged", object.name)));
    }
    let key = format!("{base}/{}", object.name);
    let written = if let Some(written) = origin.adopt(&key, &path).await? {
        written
    } else {
        let headers = headers(&object.name);
        origin.put_with(&key, bytes.clone(), headers).await?
    };
    keep.object(&key, &bytes);
    verify_put(origin, key, object.size_bytes, object.blake3, &written).await
}

/// Writes a file that is too large to hold in memory.
async fn put_large(
    origin: &Origin,
    base: &str,
    path: PathBuf,
    object: &Object,
) -> Result<(), Error> {
    let key = format!("{base}/{}", object.name);
    let damaged = || Error::Lost(format!("{} is damaged", object.name));

    if origin.can_adopt(&path).await {
        let read = path.clone();
        let hashed = blocking(move || hash_file(&read)).await;
        if hashed.map_err(|error| unread(path.clone(), error))? != object.blake3 {
            return Err(damaged());
        }
        if let Some(written) = origin.adopt(&key, &path).await? {
            return verify_put(origin, key, object.size_bytes, object.blake3, &written).await;
        }
    }

    // The file is hashed while it is sent, so an attempt that is refused doesn't read it.
    let file = tokio::fs::File::open(&path).await;
    let body = ReaderStream::with_capacity(file.map_err(|error| unread(path, error))?, READ_BYTES);
    let written = put_if_intact(origin, &key, object, body.boxed()).await?;
    let written = written.ok_or_else(damaged)?;
    verify_put(origin, key, object.size_bytes, object.blake3, &written).await
}

/// Writes `body`, and verifies its hash before the origin commits it. Returns `None` if it is damaged.
///
/// # Errors
/// `body` or the store fails.
pub(super) async fn put_if_intact(
    origin: &Origin,
    key: &str,
    object: &Object,
    mut body: BoxStream<'_, io::Result<Bytes>>,
) -> Result<Option<PutReceipt>, origin::Error> {
    let is_damaged = &AtomicBool::new(false);
    let verified = async_stream::try_stream! {
        let mut hasher = Box::new(blake3::Hasher::new());
        while let Some(chunk) = body.try_next().await? {
            if hasher.update(&chunk).count() > object.size_bytes {
                break;
            }
            yield chunk;
        }
        if BlobHash::from(hasher.finalize()) != object.blake3 {
            is_damaged.store(true, Ordering::Relaxed);
            Err(io::Error::other("it is damaged"))?;
        }
    };

    let written = origin.put_from(
        key,
        verified.boxed(),
        object.size_bytes,
        headers(&object.name),
    );
    match written.await {
        Err(_) if is_damaged.load(Ordering::Relaxed) => Ok(None),
        written => written.map(Some),
    }
}

/// Verifies a put by comparing the stored object's size and entity tag.
///
/// If the tag differs, another node wrote the same object concurrently. That is accepted if the
/// content is the same.
async fn verify_put(
    origin: &Origin,
    key: String,
    size_bytes: u64,
    hash: BlobHash,
    written: &PutReceipt,
) -> Result<(), Error> {
    let found = origin.head(&key).await?;
    let size = found.as_ref().map(|found| found.size_bytes);
    if size != Some(size_bytes) {
        return Err(Error::Size {
            key,
            found: size,
            expected: size_bytes,
        });
    }
    if found.is_some_and(|found| found.is(written)) {
        return Ok(());
    }
    let mut stream = origin.open_object(&key, None).await?.stream;
    let mut hasher = blake3::Hasher::new();
    loop {
        match stream.try_next().await {
            Ok(Some(bytes)) => drop(hasher.update(&bytes)),
            Ok(None) if BlobHash::from(hasher.finalize()) == hash => return Ok(()),
            // Truncated or different content: the next attempt writes it again.
            _ => return Err(Error::Bytes { key }),
        }
    }
}

/// Reads a whole file of the outbox. If it is missing or too long, the unit is lost.
async fn read(path: PathBuf, max_bytes: u64) -> Result<Bytes, Error> {
    let read = try_blocking(move || {
        let mut bytes = Vec::new();
        match File::open(&path).and_then(|file| file.take(max_bytes + 1).read_to_end(&mut bytes)) {
            Ok(length) if length as u64 > max_bytes => {
                Err(Error::Lost(format!("{} is too large", path.display())))
            }
            Ok(_) => Ok(Bytes::from(bytes)),
            Err(error) => Err(unread(path, error)),
        }
    });
    read.await.expect("reading a file does not panic")
}

fn unread(path: PathBuf, source: io::Error) -> Error {
    if source.kind() == io::ErrorKind::NotFound {
        Error::Lost(format!("{} is missing", path.display()))
    } else {
        Error::Read { path, source }
    }
}
