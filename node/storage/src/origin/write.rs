//! Writes and deletes objects.
//!
//! An object's media type, cache lifetime and tag follow from its key. Stores that support such
//! attributes get them for clients that read the store directly; nodes never read them back.
//!
//! A `file://` origin is durable when `put` returns: the store writes a temporary file, syncs it,
//! renames it and syncs the folder, so an object that exists is complete.

use std::path::Path as FilePath;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Instant;

use bytes::Bytes;
use futures::stream::{self, StreamExt as _};
use object_store::path::Path;
use object_store::{
    Attribute, Attributes, ObjectStore, ObjectStoreExt as _, PutMode, PutMultipartOptions,
    PutOptions, PutPayload, UpdateVersion, WriteMultipart,
};
use tokio::io::AsyncReadExt as _;
use tracing::info;

use super::{Change, Error, ObjectInfo, Origin, adopt, folder};

/// Number of parts of one object that are uploaded concurrently.
const PARTS_AT_ONCE: usize = 4;

/// Maximum number of parts per object, slightly below the stores' limit.
const PARTS_MAX: u64 = 9_000;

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
        let mode = match (self.inner.conditional_put, standing) {
            (false, _) => PutMode::Overwrite,
            (true, Some(standing)) => PutMode::Update(standing.version),
            (true, None) => PutMode::Create,
        };
        self.put_if(key, bytes, headers, mode).await
    }

    /// Writes the object only if it does not exist, and returns whether it was written. This is
    /// atomic with conditional puts and in a folder with hard links; other stores always write.
    ///
    /// # Errors
    /// The store fails.
    pub async fn create(&self, key: &str, bytes: Bytes, headers: Headers) -> Result<bool, Error> {
        if self.is_folder() {
            let created = self.put_if(key, bytes.clone(), headers, PutMode::Create);
            match created.await {
                // The file system may not support hard links.
                Err(error) if !error.is_outage() => {}
                created => return created,
            }
        }
        self.replace(key, bytes, headers, None).await
    }

    /// Returns false if the condition of `mode` is not met.
    async fn put_if(
        &self,
        key: &str,
        bytes: Bytes,
        headers: Headers,
        mode: PutMode,
    ) -> Result<bool, Error> {
        let path = self.path(key)?;
        let options = self.put_options(Some(headers), mode);
        let size_bytes = bytes.len();
        let written = self.write_request(Change::Write, "write", key, || async {
            self.acquire_write(size_bytes).await;
            let payload = PutPayload::from_bytes(bytes);
            match self.inner.store.put_opts(&path, payload, options).await {
                Ok(_) => Ok(true),
                Err(
                    object_store::Error::Precondition { .. }
                    | object_store::Error::AlreadyExists { .. },
                ) => Ok(false),
                Err(error) => Err(error),
            }
        });
        let written = written.await;
        written.inspect_err(|error| self.record_failed_write(error, size_bytes))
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
        let options = self.put_options(headers, PutMode::Overwrite);
        let size_bytes = bytes.len();
        let put = self.write_request(Change::Write, "write", key, || async {
            self.acquire_write(size_bytes).await;
            let payload = PutPayload::from_bytes(bytes);
            self.inner.store.put_opts(&path, payload, options).await
        });
        let put = put.await;
        let put = put.inspect_err(|error| self.record_failed_write(error, size_bytes));
        put.map(|put| PutReceipt {
            version: put.into(),
        })
    }

    fn put_options(&self, headers: Option<Headers>, mode: PutMode) -> PutOptions {
        let mut options = PutOptions {
            mode,
            attributes: self.attributes(headers),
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
        let path = self.path(key)?;
        let unreadable = |error| Error::File {
            path: source.to_owned(),
            source: error,
        };
        let mut file = tokio::fs::File::open(source).await.map_err(unreadable)?;
        let size_bytes = file.metadata().await.map_err(unreadable)?.len();
        if let Some(mount) = self.limited_mount(key) {
            return self.put_paced(mount, key, file, size_bytes).await;
        }
        if size_bytes <= self.inner.part_bytes {
            let mut bytes = Vec::new();
            file.read_to_end(&mut bytes).await.map_err(unreadable)?;
            return self.put_with(key, bytes.into(), headers).await;
        }
        let part_bytes = self.inner.part_bytes.max(size_bytes / PARTS_MAX + 1);
        let options = PutMultipartOptions {
            attributes: self.attributes(Some(headers)),
            ..PutMultipartOptions::default()
        };
        let begun = self.write_request(Change::Write, "start the multipart upload of", key, || {
            self.inner.store.put_multipart_opts(&path, options)
        });
        let part_bytes = usize::try_from(part_bytes).unwrap_or(usize::MAX);
        let mut writer = WriteMultipart::new_with_chunk_size(begun.await?, part_bytes);
        // One permit for the whole object: the number of its concurrent parts is limited
        // separately.
        let _permit = self.write_permit(Change::Write).await?;
        let began = Instant::now();
        let mut buffer = vec![0; 1 << 20];
        let written = loop {
            match file.read(&mut buffer).await {
                Ok(0) => break Ok(()),
                Ok(length) => {
                    // Limits the parts in memory.
                    if let Err(error) = writer.wait_for_capacity(PARTS_AT_ONCE).await {
                        break Err(Error::of("write a part of", key)(error));
                    }
                    self.acquire_write(length).await;
                    writer.write(&buffer[..length]);
                }
                Err(error) => break Err(unreadable(error)),
            }
        };
        if let Err(error) = written {
            // The partial upload is useless. Ignore a failure to abort it, because the first error
            // is more informative.
            drop(writer.abort().await);
            self.record_failed_write(&error, part_bytes);
            return self.record("write", began, Err(error));
        }
        let finished = writer.finish().await;
        let finished = finished.map_err(Error::of("complete the multipart upload of", key));
        let finished = finished.inspect_err(|error| self.record_failed_write(error, part_bytes));
        let finished = self.record("write", began, finished)?;
        Ok(PutReceipt {
            version: finished.into(),
        })
    }

    /// Turns the file at `source` into an object without copying it, if the origin is a folder on
    /// the same file system. The file must be synced already and never change. Returns `None` if it
    /// has to be uploaded instead.
    ///
    /// # Errors
    /// The key is invalid, or the origin is not this cluster's.
    pub async fn adopt(&self, key: &str, source: &FilePath) -> Result<Option<PutReceipt>, Error> {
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
    /// The store fails.
    pub async fn delete(&self, key: &str) -> Result<(), Error> {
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
            .map(|key| self.path(&key))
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
