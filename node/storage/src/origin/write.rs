//! Writes and deletes objects.
//!
//! An object's media type, cache lifetime and tag follow from its key. Stores that support such
//! attributes get them for clients that read the store directly; nodes never read them back.
//!
//! A `file://` origin is durable when `put` returns: the store writes a temporary file, syncs it,
//! renames it and syncs the folder, so an object that exists is complete.

use std::io;
use std::os::unix::fs::MetadataExt as _;
use std::path::Path as FilePath;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Instant;

use bytes::Bytes;
use futures::stream::{self, BoxStream, StreamExt as _};
use object_store::path::Path;
use object_store::{
    Attribute, Attributes, ObjectStore, ObjectStoreExt as _, PutMode, PutOptions, PutPayload,
    PutResult, UpdateVersion,
};
use tokio_util::io::{ReaderStream, StreamReader};
use tracing::info;

use super::upload::Source;
use super::{Change, Error, ObjectInfo, Origin, adopt, folder};
use crate::archive::OWN_FOLDER;
use crate::deletion_guard::ArchivePermit;
use crate::deletion_guard::archive::FOUND_FOLDER;

/// Bytes that are read from a file at once.
const READ_BYTES: usize = 1 << 20;

/// HTTP headers of an object, for clients that read the store directly.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Headers {
    pub content_type: &'static str,
    pub cache_control: &'static str,
}

/// The store's response to a put.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PutReceipt {
    pub(super) version: UpdateVersion,
}

impl Origin {
    /// Writes or replaces an object; durable once this returns.
    ///
    /// # Errors
    /// The store fails.
    pub async fn put(&self, key: &str, bytes: Bytes) -> Result<(), Error> {
        self.refuse_original(key)?;
        self.overwrite(key, bytes, None).await.map(drop)
    }

    /// Like [`Self::put`], for any file in an archive.
    pub(crate) async fn put_permitted(
        &self,
        key: &str,
        bytes: Bytes,
        _: ArchivePermit,
    ) -> Result<(), Error> {
        self.overwrite(key, bytes, None).await.map(drop)
    }

    /// Like [`Self::put`], with headers for clients that read the store directly.
    ///
    /// # Errors
    /// The store fails.
    pub async fn put_with(
        &self,
        key: &str,
        bytes: Bytes,
        headers: Headers,
    ) -> Result<PutReceipt, Error> {
        self.refuse_original(key)?;
        self.overwrite(key, bytes, Some(headers)).await
    }

    /// Writes the object only if its current version is `standing`, or if it does not exist and
    /// `standing` is `None`. Returns whether it was written. A store without conditional puts
    /// always writes.
    ///
    /// # Errors
    /// The store fails.
    pub async fn replace(
        &self,
        key: &str,
        bytes: Bytes,
        headers: Headers,
        standing: Option<ObjectInfo>,
    ) -> Result<bool, Error> {
        self.refuse_original(key)?;
        let mode = match (self.inner.conditional_put, standing) {
            (false, _) => PutMode::Overwrite,
            (true, Some(standing)) => PutMode::Update(standing.version),
            (true, None) => PutMode::Create,
        };
        let attributes = self.attributes(Some(headers));
        self.put_if(key, bytes.into(), attributes, mode).await
    }

    /// Writes the object only if it does not exist, and returns whether it was written. This is
    /// atomic with conditional puts and in a folder with hard links; other stores always write.
    ///
    /// # Errors
    /// The store fails.
    pub async fn create(&self, key: &str, bytes: Bytes, headers: Headers) -> Result<bool, Error> {
        self.refuse_original(key)?;
        if self.is_folder() {
            let attributes = self.attributes(Some(headers));
            let created = self.put_if(key, bytes.clone().into(), attributes, PutMode::Create);
            match created.await {
                // The file system may not support hard links.
                Err(error) if !error.is_outage() => {}
                created => return created,
            }
        }
        self.replace(key, bytes, headers, None).await
    }

    /// Returns false if the condition of `mode` is not met.
    pub(super) async fn put_if(
        &self,
        key: &str,
        payload: PutPayload,
        attributes: Attributes,
        mode: PutMode,
    ) -> Result<bool, Error> {
        let written = self.put_object(key, payload, attributes, mode).await?;
        Ok(written.is_some())
    }

    /// Returns `None` if the condition of `mode` is not met.
    pub(super) async fn put_object(
        &self,
        key: &str,
        payload: PutPayload,
        attributes: Attributes,
        mode: PutMode,
    ) -> Result<Option<PutResult>, Error> {
        let path = self.path(key)?;
        let options = self.put_options(attributes, mode);
        let size_bytes = payload.content_length();
        let written = self.write_request(Change::Write, "write", key, || async {
            self.acquire_write(size_bytes).await;
            match self.inner.store.put_opts(&path, payload, options).await {
                Ok(result) => Ok(Some(result)),
                Err(
                    object_store::Error::Precondition { .. }
                    | object_store::Error::AlreadyExists { .. },
                ) => Ok(None),
                Err(error) => Err(error),
            }
        });
        let written = written.await;
        written.inspect_err(|error| self.record_failed_write(error, size_bytes as u64))
    }

    async fn overwrite(
        &self,
        key: &str,
        bytes: Bytes,
        headers: Option<Headers>,
    ) -> Result<PutReceipt, Error> {
        let path = self.path(key)?;
        if let Some(mount) = self.limited_mount(key) {
            return self
                .put_paced(mount, key, &bytes[..], bytes.len() as u64)
                .await;
        }
        let options = self.put_options(self.attributes(headers), PutMode::Overwrite);
        let size_bytes = bytes.len();
        let put = self.write_request(Change::Write, "write", key, || async {
            self.acquire_write(size_bytes).await;
            let payload = PutPayload::from_bytes(bytes);
            self.inner.store.put_opts(&path, payload, options).await
        });
        let put = put.await;
        let put = put.inspect_err(|error| self.record_failed_write(error, size_bytes as u64));
        put.map(|put| PutReceipt {
            version: put.into(),
        })
    }

    fn put_options(&self, attributes: Attributes, mode: PutMode) -> PutOptions {
        let mut options = PutOptions {
            mode,
            attributes,
            ..PutOptions::default()
        };
        // The HTTP client reads the class from the request.
        options.extensions.insert(self.write_class());
        options
    }

    fn attributes(&self, headers: Option<Headers>) -> Attributes {
        let headers = headers.filter(|_| self.inner.keeps_headers);
        let pairs = headers.into_iter().flat_map(|headers| {
            [
                (Attribute::ContentType, headers.content_type),
                (Attribute::CacheControl, headers.cache_control),
            ]
        });
        pairs.collect()
    }

    /// Uploads the file at `source`, in parts if it is large; durable once this returns.
    ///
    /// # Errors
    /// The file cannot be read, or the store fails.
    pub async fn put_file(
        &self,
        key: &str,
        source: &FilePath,
        headers: Headers,
    ) -> Result<PutReceipt, Error> {
        let unreadable = |error| Error::File {
            path: source.to_owned(),
            source: error,
        };
        let file = tokio::fs::File::open(source).await.map_err(unreadable)?;
        let size_bytes = file.metadata().await.map_err(unreadable)?.len();

        let stream = ReaderStream::with_capacity(file, READ_BYTES).boxed();
        self.put_from(key, stream, size_bytes, headers).await
    }

    /// Writes an object from a stream of `size_bytes`, in parts if it is large; durable once this
    /// returns. Nothing is written if the stream fails.
    ///
    /// # Errors
    /// The stream fails or has another length, or the store fails.
    pub async fn put_from(
        &self,
        key: &str,
        stream: BoxStream<'_, io::Result<Bytes>>,
        size_bytes: u64,
        headers: Headers,
    ) -> Result<PutReceipt, Error> {
        self.refuse_original(key)?;
        if let Some(mount) = self.limited_mount(key) {
            let source = StreamReader::new(stream);
            return self.put_paced(mount, key, source, size_bytes).await;
        }

        let mut source = Source::new(stream, size_bytes);
        if size_bytes > self.inner.part_bytes {
            let finished = self.put_parts(key, source, self.attributes(Some(headers)), true);
            let finished = Box::pin(finished).await?.expect("it replaces any object");
            return Ok(PutReceipt {
                version: finished.into(),
            });
        }

        let payload = source.read(size_bytes).await?;
        source.finish().await?;
        self.put_with(key, payload.into(), headers).await
    }

    /// Whether the origin is a folder on the file system of `source`, as [`Self::adopt`] requires.
    pub async fn can_adopt(&self, source: &FilePath) -> bool {
        let Some(mount) = &self.inner.folder else {
            return false;
        };
        let paths = [mount.path().to_owned(), source.to_owned()];
        let devices = move || paths.map(|path| path.metadata().map(|it| it.dev()));

        let devices = mount.run(folder::TIMEOUT, devices).await;
        matches!(devices, Ok([Ok(folder), Ok(file)]) if folder == file)
    }

    /// Turns the file at `source` into an object without copying it, if the origin is a folder on
    /// the same file system. The file must be synced already and never change. Returns `None` if it
    /// has to be uploaded instead.
    ///
    /// # Errors
    /// The key is invalid, or the origin is not this cluster's.
    pub async fn adopt(&self, key: &str, source: &FilePath) -> Result<Option<PutReceipt>, Error> {
        self.refuse_original(key)?;
        let path = self.path(key)?;
        let Some(mount) = &self.inner.folder else {
            return Ok(None);
        };
        let (root, source) = (mount.path().to_owned(), source.to_owned());
        let _permit = self.write_permit(Change::Write).await?;
        let began = Instant::now();
        let linked = mount.run(folder::TIMEOUT, move || {
            let parts: Vec<String> = path.parts().map(|part| part.as_ref().to_owned()).collect();
            adopt::adopt(&root, parts.iter().map(String::as_str), &source)
        });
        match linked.await {
            Ok(Ok(())) => self.record("write", began, Ok(())).map(|()| {
                // The receipt has no entity tag. The store derives one from the size and
                // modification time, which are those of the linked file.
                Some(PutReceipt {
                    version: UpdateVersion {
                        e_tag: None,
                        version: None,
                    },
                })
            }),
            // The file is on another file system or the disk is failing. Fall back to a normal
            // upload, which reports any disk error.
            Ok(Err(_)) | Err(_) => Ok(None),
        }
    }

    /// Deletes an object. Succeeds if it does not exist.
    ///
    /// # Errors
    /// The store fails, or the object may be an archived original.
    pub async fn delete(&self, key: &str) -> Result<(), Error> {
        self.refuse_original(key)?;
        self.delete_object(key).await
    }

    /// Like [`Self::delete`], for any file in an archive.
    pub(crate) async fn delete_original(&self, key: &str, _: ArchivePermit) -> Result<(), Error> {
        self.delete_object(key).await
    }

    /// In an archive, only Reelmesh's own files can be replaced or deleted without an [`ArchivePermit`].
    pub(super) fn refuse_original(&self, key: &str) -> Result<(), Error> {
        let mut parts = key.split('/');
        let is_own = parts.next() == Some(OWN_FOLDER) && parts.next() != Some(FOUND_FOLDER);

        if self.inner.archive.is_some() && !is_own {
            let text = format!("{key} was not changed, because it may be an original");
            return Err(Error::Described { text });
        }
        Ok(())
    }

    async fn delete_object(&self, key: &str) -> Result<(), Error> {
        let path = self.path(key)?;
        let store = self.deleter();
        let removed = self.write_request(Change::Delete, "remove", key, || store.delete(&path));
        match removed.await {
            Err(error) if !error.is_not_found() => Err(error),
            _ => Ok(()),
        }
    }

    /// The client for deleting a single object.
    pub(super) fn deleter(&self) -> &Arc<dyn ObjectStore> {
        let single_deletes = self.inner.single_deletes.as_ref();
        single_deletes.unwrap_or(&self.inner.store)
    }

    /// Deletes objects, several with one request if the store supports it.
    ///
    /// # Errors
    /// The store fails; some objects may be deleted already.
    pub async fn delete_all(&self, keys: impl IntoIterator<Item = String>) -> Result<(), Error> {
        let paths: Vec<Path> = keys
            .into_iter()
            .map(|key| self.refuse_original(&key).and_then(|()| self.path(&key)))
            .collect::<Result<_, _>>()?;
        let inner = &self.inner;
        let Some(single_deletes) = &inner.single_deletes else {
            return self.delete_paths(&inner.store, paths).await;
        };
        if inner.rejects_bulk_deletes.load(Ordering::Relaxed) {
            return self.delete_paths(single_deletes, paths).await;
        }
        let Err(error) = self.delete_paths(&inner.store, paths.clone()).await else {
            return Ok(());
        };
        if error.is_outage() {
            return Err(error);
        }
        // Fall back to one request per object. Some stores do not support bulk deletes, or the
        // checksum that they need.
        self.delete_paths(single_deletes, paths).await?;
        info!(%error, "the store does not support bulk deletes; deleting objects one at a time");
        inner.rejects_bulk_deletes.store(true, Ordering::Relaxed);
        Ok(())
    }

    async fn delete_paths(
        &self,
        store: &Arc<dyn ObjectStore>,
        paths: Vec<Path>,
    ) -> Result<(), Error> {
        let Some(first) = paths.first().map(|path| self.key(path)) else {
            return Ok(());
        };
        let removed = self.write_request(Change::Delete, "remove", &first, || async {
            let paths = stream::iter(paths.into_iter().map(Ok)).boxed();
            let mut removals = store.delete_stream(paths);
            while let Some(removal) = removals.next().await {
                match removal {
                    Ok(_) | Err(object_store::Error::NotFound { .. }) => {}
                    Err(error) => return Err(error),
                }
            }
            Ok(())
        });
        removed.await
    }
}
