//! Applies the site's bandwidth limit to the traffic of a remote origin.

use std::fs::File;
use std::os::unix::fs::FileExt as _;
use std::path::PathBuf;
use std::pin::pin;
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};
use std::{fs, io};

use bytes::Bytes;
use futures::stream::{BoxStream, StreamExt as _};
use object_store::UpdateVersion;
use tokio::io::{AsyncRead, AsyncReadExt as _};

use super::folder::{TIMEOUT, claim, generic};
use super::{Change, Error, Origin, PutReceipt, adopt};
use crate::bandwidth::{Class, Direction, Link};
use crate::mount::Mount;
use crate::reserve::Claim;

/// A queued request body sends one byte at this interval, so that neither the store nor this node
/// takes it for stalled.
const KEEP_ALIVE: Duration = Duration::from_millis(500);

/// A file on a network share is flushed after this fraction of a second's traffic. Each flush takes
/// a round trip, so smaller ones would lower the throughput.
const FLUSHES_PER_S: u64 = 4;
/// Maximum bytes of one flush.
const FLUSH_BYTES_MAX: u64 = 8 << 20;

/// The link of an origin, which its HTTP clients share. It is set after they are created.
#[derive(Debug, Clone, Default)]
pub(super) struct SharedLink(Arc<OnceLock<Route>>);

#[derive(Debug)]
enum Route {
    /// The site's settings say whether the traffic crosses the link.
    Origin(Link),
    RemoteArchive(Link),
}

impl SharedLink {
    pub(super) fn set(&self, link: Link) {
        self.0.get_or_init(|| Route::Origin(link));
    }

    pub(super) fn set_for_archive(&self, link: Link) {
        self.0.get_or_init(|| Route::RemoteArchive(link));
    }

    /// The class of a request that names none, such as a part of a multipart upload.
    pub(super) fn default_class(&self) -> Class {
        match self.0.get() {
            Some(Route::RemoteArchive(_)) => Class::Original,
            _ => Class::Proxy,
        }
    }

    /// The link, if the origin's traffic crosses it.
    pub(super) fn remote(&self) -> Option<&Link> {
        match self.0.get()? {
            Route::Origin(link) => link.origin_is_remote().then_some(link),
            Route::RemoteArchive(link) => Some(link),
        }
    }

    pub(super) fn limit(&self) -> Option<u64> {
        self.remote()?.limit()
    }

    /// Waits for the credit to write `bytes`.
    pub(super) async fn acquire(&self, class: Class, mut bytes: usize) {
        while let Some(link) = self.remote().filter(|_| bytes > 0) {
            bytes -= link.origin_credit(Direction::Out, class, bytes).await;
        }
    }

    /// Reads `body` no faster than the link allows.
    pub(super) fn pace(&self, class: Class, mut body: Body) -> Body {
        let Some(link) = self.remote().cloned() else {
            return body;
        };
        Box::pin(async_stream::try_stream! {
            while let Some(bytes) = body.next().await {
                let mut bytes = bytes?;
                while !bytes.is_empty() {
                    let credit = link.origin_credit(Direction::In, class, bytes.len()).await;
                    yield bytes.split_to(credit);
                }
            }
        })
    }

    /// The credits for a request body of `bytes`; `None` if the origin is local.
    pub(super) fn credits(
        &self,
        class: Class,
        mut bytes: usize,
    ) -> Option<BoxStream<'static, usize>> {
        let link = self.remote()?.clone();
        Some(Box::pin(async_stream::stream! {
            while bytes > 0 {
                let mut credit = pin!(link.origin_credit(Direction::Out, class, bytes));
                let credit = loop {
                    if let Ok(credit) = tokio::time::timeout(KEEP_ALIVE, &mut credit).await {
                        break credit;
                    }
                    yield 1;
                };
                bytes -= credit;
                yield credit;
            }
        }))
    }
}

type Body = BoxStream<'static, object_store::Result<Bytes>>;

/// The temporary file of an object. It is deleted when dropped, unless it was renamed.
struct Draft {
    file: File,
    path: Option<PathBuf>,
    target: PathBuf,
    claim: Claim,
}

impl Drop for Draft {
    fn drop(&mut self) {
        if let Some(path) = &self.path {
            drop(fs::remove_file(path));
        }
    }
}

impl Origin {
    /// Waits for the credit for a write. Requests to a bucket get theirs while they are sent.
    pub(super) async fn acquire_write(&self, bytes: usize) {
        if self.inner.client.is_none() {
            self.inner.link.acquire(self.write_class(), bytes).await;
        }
    }

    /// The mount of the origin, if it is a folder behind a limited link and the object can be
    /// written with [`Self::put_paced`].
    pub(super) fn limited_mount(&self, key: &str) -> Option<&Mount> {
        let mount = self.inner.folder.as_ref()?;
        (self.inner.link.limit().is_some() && key.split('/').all(adopt::is_plain)).then_some(mount)
    }

    /// Writes an object to a folder in small flushed steps. The page cache would otherwise send
    /// the whole file in one burst when it is synced.
    pub(super) async fn put_paced(
        &self,
        mount: &Mount,
        key: &str,
        source: impl AsyncRead + Unpin,
        size_bytes: u64,
    ) -> Result<PutReceipt, Error> {
        let _permit = self.write_permit(Change::Write).await?;
        let began = Instant::now();
        let written = self.write_paced(mount, key, source, size_bytes).await;
        let written = written.map_err(|error| Error::of("write", key)(generic(error)));
        let written = written.inspect_err(|error| self.record_failed_write(error, size_bytes));
        self.record("write", began, written)?;
        let version = UpdateVersion {
            e_tag: None,
            version: None,
        };
        Ok(PutReceipt { version })
    }

    async fn write_paced(
        &self,
        mount: &Mount,
        key: &str,
        mut source: impl AsyncRead + Unpin,
        size_bytes: u64,
    ) -> io::Result<()> {
        let (guard, key) = (mount.clone(), key.to_owned());
        let create = move || {
            let target = adopt::prepare(guard.path(), key.split('/'))?;
            let claim = claim(&guard, &key, Some(size_bytes))?;
            let (path, file) = adopt::draft(&target, |path| File::create_new(path))?;
            let path = Some(path);
            Ok::<_, io::Error>(guard.guard(Draft {
                file,
                path,
                target,
                claim,
            }))
        };
        let mut draft = mount.run(TIMEOUT, create).await??;
        let mut offset = 0;
        loop {
            let most = self.inner.link.limit().unwrap_or(u64::MAX) / FLUSHES_PER_S;
            let mut bytes = Vec::new();
            let mut step = (&mut source).take(most.min(FLUSH_BYTES_MAX));
            let length = step.read_to_end(&mut bytes).await?;
            if length == 0 {
                break;
            }
            self.acquire_write(length).await;
            let write = move || {
                let Draft { file, claim, .. } = draft.get();
                claim.spend(length as u64, || {
                    file.write_all_at(&bytes, offset)?;
                    file.sync_data()
                })??;
                Ok::<_, io::Error>(draft)
            };
            draft = mount.run(TIMEOUT, write).await??;
            offset += length as u64;
        }
        if offset != size_bytes {
            return Err(io::Error::other(
                "the file to upload has an unexpected size",
            ));
        }
        let publish = move || {
            let draft = draft.get_mut();
            draft.file.sync_all()?;
            let path = draft.path.take().ok_or(io::ErrorKind::NotFound)?;
            adopt::publish(&path, &draft.target)
        };
        mount.run(TIMEOUT, publish).await?
    }
}
