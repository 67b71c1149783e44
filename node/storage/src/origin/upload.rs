//! Uploads a stream of known length in parts, and commits it only after the stream has ended well.

use std::io;
use std::time::Instant;

use bytes::Bytes;
use futures::stream::{BoxStream, TryStreamExt as _};
use node_base::config::Provider;
use object_store::{
    Attributes, MultipartUpload, ObjectStore as _, PutMultipartOptions, PutPayload, PutResult,
};
use tokio::task::JoinSet;

use super::{Change, Error, Origin, client};

/// Number of parts of one object that are uploaded concurrently.
const PARTS_AT_ONCE: u64 = 4;

/// The larger parts of a huge object are uploaded fewer at a time, to stay within the memory of this
/// many parts of the configured size.
const PARTS_IN_MEMORY: u64 = 16;

/// Maximum number of parts per object, slightly below the stores' limit.
pub(super) const PARTS_MAX: u64 = 9_000;

/// The size of a whole object, as an extension of the options of its multipart upload.
#[derive(Debug, Clone, Copy)]
pub(super) struct ObjectBytes(u64);

impl ObjectBytes {
    /// The options for an object of `size_bytes`, which is 0 if it isn't known.
    pub(super) fn options(size_bytes: u64, attributes: Attributes) -> PutMultipartOptions {
        let mut options = PutMultipartOptions::from(attributes);
        if size_bytes > 0 {
            options.extensions.insert(Self(size_bytes));
        }
        options
    }

    pub(super) fn of(options: &PutMultipartOptions) -> Option<u64> {
        options.extensions.get::<Self>().map(|it| it.0)
    }
}

/// The data of an object, which must have the announced length.
pub(super) struct Source<'a> {
    stream: BoxStream<'a, io::Result<Bytes>>,
    /// The rest of the last item of `stream`.
    rest: Bytes,
    pub(super) left_bytes: u64,
}

impl<'a> Source<'a> {
    pub(super) fn new(stream: BoxStream<'a, io::Result<Bytes>>, size_bytes: u64) -> Self {
        Self {
            stream,
            rest: Bytes::new(),
            left_bytes: size_bytes,
        }
    }

    /// The next `max_bytes`, or all that are left. The bytes are not copied.
    pub(super) async fn read(&mut self, max_bytes: u64) -> Result<PutPayload, Error> {
        let length = max_bytes.min(self.left_bytes);
        self.left_bytes -= length;
        let mut missing = usize::try_from(length).unwrap_or(usize::MAX);
        let mut chunks = Vec::new();
        while missing > 0 {
            if !self.fill().await? {
                return Err(unreadable("it is shorter than expected"));
            }
            let length = missing.min(self.rest.len());
            chunks.push(self.rest.split_to(length));
            missing -= length;
        }
        Ok(chunks.into_iter().collect())
    }

    /// Waits for the end of the stream. Call it just before the commit, because a stream can fail
    /// at its end to prevent that.
    pub(super) async fn finish(&mut self) -> Result<(), Error> {
        if self.fill().await? {
            return Err(unreadable("it is longer than expected"));
        }
        Ok(())
    }

    /// Returns false at the end of the stream.
    async fn fill(&mut self) -> Result<bool, Error> {
        while self.rest.is_empty() {
            match self.stream.try_next().await.map_err(unreadable)? {
                Some(bytes) => self.rest = bytes,
                None => return Ok(false),
            }
        }
        Ok(true)
    }
}

fn unreadable(reason: impl std::fmt::Display) -> Error {
    Error::Described {
        text: format!("cannot read the file to upload: {reason}"),
    }
}

/// A multipart upload that is aborted if it is dropped before it has ended.
struct Pending(Option<Box<dyn MultipartUpload>>);

impl Drop for Pending {
    fn drop(&mut self) {
        if let Some(mut upload) = self.0.take()
            && let Ok(runtime) = tokio::runtime::Handle::try_current()
        {
            runtime.spawn(async move { drop(upload.abort().await) });
        }
    }
}

impl Origin {
    /// Writes an object with a multipart upload. Returns `None` if it exists and `replaces` is false.
    pub(super) async fn put_parts(
        &self,
        key: &str,
        source: Source<'_>,
        attributes: Attributes,
        replaces: bool,
    ) -> Result<Option<PutResult>, Error> {
        let path = self.path(key)?;
        let part_bytes = self.inner.part_bytes.max(source.left_bytes / PARTS_MAX + 1);
        let options = ObjectBytes::options(source.left_bytes, attributes);
        let begun = self.write_request(Change::Write, "start the multipart upload of", key, || {
            self.inner.store.put_multipart_opts(&path, options)
        });
        let mut pending = Pending(Some(begun.await?));
        let upload = pending.0.as_mut().expect("it has just begun");
        // One permit for the whole object: the number of its concurrent parts is limited
        // separately.
        let _permit = self.write_permit(Change::Write).await?;
        let began = Instant::now();
        let written = match self.send_parts(key, upload, source, part_bytes).await {
            Ok(()) => self.complete(key, upload, replaces).await,
            Err(error) => Err(error),
        };
        if !matches!(written, Ok(Some(_))) {
            // Ignore a failure to abort, because the first error is more informative.
            drop(upload.abort().await);
        }
        pending.0 = None;
        let written = written.inspect_err(|error| self.record_failed_write(error, part_bytes));
        self.record("write", began, written)
    }

    async fn send_parts(
        &self,
        key: &str,
        upload: &mut Box<dyn MultipartUpload>,
        mut source: Source<'_>,
        part_bytes: u64,
    ) -> Result<(), Error> {
        let at_once =
            (self.inner.part_bytes * PARTS_IN_MEMORY / part_bytes).clamp(1, PARTS_AT_ONCE);
        // Tasks, so that the parts are signed and sent on several cores.
        let mut running = JoinSet::new();
        while source.left_bytes > 0 {
            let part = source.read(part_bytes).await?;
            wait_for_parts(key, &mut running, at_once - 1).await?;
            self.acquire_write(part.content_length()).await;
            running.spawn(upload.put_part(part));
        }
        wait_for_parts(key, &mut running, 0).await?;
        source.finish().await
    }

    async fn complete(
        &self,
        key: &str,
        upload: &mut Box<dyn MultipartUpload>,
        replaces: bool,
    ) -> Result<Option<PutResult>, Error> {
        // Only some stores can check this atomically.
        if !replaces && self.head(key).await?.is_some() {
            return Ok(None);
        }
        let is_s3 = self.inner.provider.is_some_and(Provider::speaks_s3);
        let creates_only = !replaces && is_s3 && self.inner.conditional_put;
        let completion = client::CREATES_ONLY.scope(creates_only, upload.complete());
        match completion.await {
            Err(
                object_store::Error::Precondition { .. }
                | object_store::Error::AlreadyExists { .. },
            ) if creates_only => Ok(None),
            completed => completed
                .map(Some)
                .map_err(Error::of("complete the multipart upload of", key)),
        }
    }
}

/// Waits until at most `left` parts are running.
async fn wait_for_parts(
    key: &str,
    running: &mut JoinSet<object_store::Result<()>>,
    left: u64,
) -> Result<(), Error> {
    while running.len() as u64 > left
        && let Some(joined) = running.join_next().await
    {
        let sent = joined.unwrap_or_else(|source| Err(object_store::Error::JoinError { source }));
        sent.map_err(Error::of("write a part of", key))?;
    }
    Ok(())
}
