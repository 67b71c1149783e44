//! Reads and lists objects.

use std::collections::BTreeMap;
use std::ops::Range;

use bytes::Bytes;
use futures::stream::{BoxStream, StreamExt as _, TryStreamExt as _};
use object_store::{GetOptions, GetRange, ObjectStore as _, ObjectStoreExt as _, UpdateVersion};

use super::{Entry, Error, Origin, PutReceipt};

/// An object that is being read.
pub struct ObjectStream {
    /// Size of the whole object.
    pub size_bytes: u64,
    /// The range that is returned.
    pub range: Range<u64>,
    /// Milliseconds since 1970, by the store's clock.
    pub modified_ms: i64,
    pub stream: BoxStream<'static, Result<Bytes, object_store::Error>>,
}

impl std::fmt::Debug for ObjectStream {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Reading")
            .field("size_bytes", &self.size_bytes)
            .field("range", &self.range)
            .finish_non_exhaustive()
    }
}

/// Metadata of an object in the store.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ObjectInfo {
    pub size_bytes: u64,
    pub(super) version: UpdateVersion,
}

impl ObjectInfo {
    pub(crate) fn entity_tag(&self) -> Option<&str> {
        self.version.e_tag.as_deref().map(opaque_tag)
    }

    /// Whether this is the object that a put wrote, judging by its entity tag.
    pub fn is(&self, written: &PutReceipt) -> bool {
        match (&self.version.e_tag, &written.version.e_tag) {
            (Some(found), Some(put)) => opaque_tag(found) == opaque_tag(put),
            _ => true,
        }
    }
}

/// An entity tag without its quotes, and without the `W/` that proxies add.
fn opaque_tag(tag: &str) -> &str {
    tag.trim_start_matches("W/").trim_matches('"')
}

/// An object in a listing.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Found {
    pub key: String,
    pub size_bytes: u64,
    /// Milliseconds since 1970, by the store's clock.
    pub modified_ms: i64,
}

impl Origin {
    /// Opens an object, or `range` of it, as a stream.
    ///
    /// # Errors
    /// The object does not exist, or the store fails.
    pub async fn open_object(
        &self,
        key: &str,
        range: Option<Range<u64>>,
    ) -> Result<ObjectStream, Error> {
        let path = self.path(key)?;
        let options = GetOptions {
            range: range.map(GetRange::Bounded),
            ..self.get_options()
        };
        // Hold the concurrency permit only for the request, not for the body, which a viewer may
        // take long to read.
        let found = self.read_request("read", key, || self.inner.store.get_opts(&path, options));
        let found = found.await?;
        Ok(ObjectStream {
            size_bytes: found.meta.size,
            range: found.range.clone(),
            modified_ms: found.meta.last_modified.timestamp_millis(),
            stream: self.inner.link.pace(self.read_class(), found.into_stream()),
        })
    }

    /// Reads a whole object of at most `max_bytes`.
    ///
    /// # Errors
    /// The object does not exist or is larger, or the store fails.
    pub async fn get(&self, key: &str, max_bytes: u64) -> Result<Bytes, Error> {
        if self.is_tape_marker(key) {
            return Box::pin(self.get_tape_marker(key, max_bytes)).await;
        }
        self.get_uncached(key, max_bytes).await
    }

    pub(super) async fn get_uncached(&self, key: &str, max_bytes: u64) -> Result<Bytes, Error> {
        let path = self.path(key)?;
        let read = self.read_request("read", key, || async {
            let found = self.inner.store.get_opts(&path, self.get_options()).await?;
            if found.meta.size > max_bytes {
                return Ok(Err(found.meta.size));
            }
            if self.inner.link.remote().is_none() {
                return found.bytes().await.map(Ok);
            }
            let size_bytes = found.meta.size;
            let body = self.inner.link.pace(self.read_class(), found.into_stream());
            object_store::collect_bytes(body, Some(size_bytes))
                .await
                .map(Ok)
        });
        read.await?.map_err(|size_bytes| Error::TooLarge {
            key: key.to_owned(),
            size_bytes,
            max_bytes,
        })
    }

    fn get_options(&self) -> GetOptions {
        let mut options = GetOptions::default();
        // A request through a peer carries its class.
        options.extensions.insert(self.read_class());
        options
    }

    /// Size of an object in bytes; `None` if it does not exist.
    ///
    /// # Errors
    /// The store fails.
    pub async fn size(&self, key: &str) -> Result<Option<u64>, Error> {
        Ok(self.head(key).await?.map(|stored| stored.size_bytes))
    }

    /// Metadata of an object; `None` if it does not exist.
    ///
    /// # Errors
    /// The store fails.
    pub async fn head(&self, key: &str) -> Result<Option<ObjectInfo>, Error> {
        let path = self.path(key)?;
        let request =
            self.read_request("read the metadata of", key, || self.inner.store.head(&path));
        match request.await {
            Ok(meta) => Ok(Some(ObjectInfo {
                size_bytes: meta.size,
                version: UpdateVersion {
                    e_tag: meta.e_tag,
                    version: meta.version,
                },
            })),
            Err(error) if error.is_not_found() => Ok(None),
            Err(error) => Err(error),
        }
    }

    /// Keys and sizes of all objects below `prefix`, which must be a complete folder name.
    ///
    /// # Errors
    /// The store fails.
    pub async fn list(&self, prefix: &str) -> Result<BTreeMap<String, u64>, Error> {
        let path = self.path(prefix)?;
        let listed = self.read_request("list", prefix, || async {
            let objects = self.inner.store.list(Some(&path));
            let objects = objects.map_ok(|meta| (self.key(&meta.location), meta.size));
            match objects.try_collect::<BTreeMap<String, u64>>().await {
                Err(object_store::Error::InvalidPath { .. }) => Ok(None),
                listed => listed.map(Some),
            }
        });
        if let Some(objects) = listed.await? {
            return Ok(objects);
        }
        let objects = self.walk(prefix)?;
        let objects = objects.map_ok(|found| (found.key, found.size_bytes));
        objects.try_collect().await
    }

    /// Streams all objects below `prefix`, in no particular order. `prefix` must be a complete
    /// folder name. Objects with unsupported keys are left out.
    ///
    /// # Errors
    /// The prefix is invalid. Failures of the store are items of the stream.
    pub fn walk(&self, prefix: &str) -> Result<BoxStream<'static, Result<Found, Error>>, Error> {
        let found = self.entries(prefix)?.try_filter_map(|entry| {
            std::future::ready(Ok(match entry {
                Entry::Object(found) => Some(found),
                Entry::Unsupported(_) => None,
            }))
        });
        Ok(found.boxed())
    }
}
