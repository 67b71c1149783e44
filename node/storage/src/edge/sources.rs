//! Reads an uncached object from the local renditions, from the site's other nodes or from the origin.

use std::future::ready;
use std::io;
use std::ops::Range;
use std::pin::pin;
use std::sync::atomic::Ordering;
use std::time::Duration;

use bytes::Bytes;
use futures::future::{Either, select};
use futures::stream::{BoxStream, StreamExt as _, TryStreamExt as _};

use super::{Edge, Error};
use crate::bandwidth::Class;
use crate::origin::keys::Key;
use crate::origin::{self, Origin};
use crate::renditions::{Lookup, OpenFile, Renditions, WHOLE};
use node_telemetry::metrics::{self, EdgeSource};
use protocol::cluster::rendition::BLOCK_BYTES;
use protocol::id::NodeId;

/// If the origin takes longer than this, the nodes with a copy are asked too. That
/// leaves them most of the edge's deadline.
const HEDGE_AFTER: Duration = Duration::from_secs(5);

/// The places that can have one object.
pub(super) struct Sources<'a> {
    edge: &'a Edge,
    renditions: Option<&'a Renditions>,
    lookup: Lookup,
    /// The node that fetches the object for this site, if that is another one.
    fetcher: Option<NodeId>,
    /// Whether the object can be on this node's disk.
    can_keep: bool,
    key: &'a str,
}

pub(super) struct Loaded {
    pub bytes: Bytes,
    pub caching: Caching,
}

/// Where an object can be cached.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Caching {
    /// Its key may get other content.
    Never,
    /// It is already on a disk at this site.
    Memory,
    MemoryAndDisk,
}

impl Caching {
    pub(super) fn includes_disk(self) -> bool {
        self == Self::MemoryAndDisk
    }
}

impl<'a> Sources<'a> {
    pub(super) fn of(edge: &'a Edge, key: &'a str) -> Self {
        let renditions = edge.renditions.as_deref();
        let mut lookup = renditions.and_then(|it| it.lookup(key));
        let site = renditions.filter(|_| edge.is_origin_far());
        let neighbours = site.map(|it| it.neighbours(key)).unwrap_or_default();

        if !neighbours.nodes.is_empty() {
            let lookup = lookup.get_or_insert_with(Lookup::cacheable);
            lookup
                .before
                .retain(|node| !neighbours.nodes.contains(node));
            lookup.before.extend(neighbours.nodes);
        }
        let generation = renditions.zip(Key::parse(key));
        Self {
            edge,
            renditions,
            lookup: lookup.unwrap_or_default(),
            fetcher: neighbours.fetcher,
            can_keep: generation.is_none_or(|(it, key)| it.can_keep(key.generation)),
            key,
        }
    }

    pub(super) async fn get(&self, max_bytes: u64) -> Result<Loaded, Error> {
        let local = |nodes| Box::pin(self.get_local(nodes, max_bytes));
        let origin = Box::pin(self.get_from_origin(max_bytes));
        self.first(local, origin).await
    }

    pub(super) async fn stream(
        &self,
        range: Range<u64>,
    ) -> Result<BoxStream<'static, io::Result<Bytes>>, Error> {
        if self.has_blocks() && self.lookup.is_origin_failing {
            return self.edge.stream_in_outage(self.key, range).await;
        }
        self.stream_from_first(range).await
    }

    /// Streams `range` from the first place that has it. While the origin fails, this skips the
    /// cached blocks.
    pub(super) async fn stream_from_first(
        &self,
        range: Range<u64>,
    ) -> Result<BoxStream<'static, io::Result<Bytes>>, Error> {
        let local = |nodes| {
            let range = range.clone();
            Box::pin(async move { Ok(self.open_local(nodes, range).await?.stream) })
        };
        let origin = Box::pin(async {
            if self.has_blocks() && !self.lookup.is_origin_failing {
                return self.edge.stream_blocks(self.key, range.clone()).await;
            }
            let origin = self.edge.origin();
            let object = origin.open_object(self.key, Some(range.clone()));
            Ok(object.await?.stream.map_err(io::Error::other).boxed())
        });
        self.first(local, origin).await
    }

    /// Whether this site fetches and caches the file in blocks.
    fn has_blocks(&self) -> bool {
        Key::parse(self.key).is_some_and(|key| key.is_immutable()) && self.edge.is_origin_far()
    }

    /// Reads one block of a file that no node at this site has as a whole.
    pub(super) async fn get_block(&self, number: u64) -> Result<Loaded, Error> {
        let start = number.saturating_mul(BLOCK_BYTES);
        let range = start..start.saturating_add(BLOCK_BYTES);
        if let Some(loaded) = self.get_from_fetcher(range.clone(), BLOCK_BYTES).await {
            return Ok(loaded);
        }
        if self.lookup.is_origin_failing {
            // The reader continues with a second copy, without waiting for the origin's timeout.
            return Err(Error::Unavailable("the origin is failing".into()));
        }

        let read = |origin: Origin| {
            let range = range.clone();
            async move {
                let object = origin.open_object(self.key, Some(range)).await?;
                let bytes = object_store::collect_bytes(object.stream, None).await;
                bytes.map_err(origin::Error::of("read", self.key))
            }
        };
        self.read_origin(read).await
    }

    async fn get_from_fetcher(&self, range: Range<u64>, max_bytes: u64) -> Option<Loaded> {
        let class = self.edge.origin.class().unwrap_or(Class::Viewer);
        let file = self
            .renditions?
            .fetch_through(self.fetcher?, self.key, range, class);
        let bytes = file
            .await
            .filter(|it| it.length <= max_bytes)?
            .bytes()
            .await
            .ok()?;

        metrics::edge_read(EdgeSource::Renditions);
        Some(Loaded::of(bytes, Caching::Memory))
    }

    /// Tries the reads in the lookup's order. The object counts as missing only if all say so.
    async fn first<'s, T, F>(
        &'s self,
        local: impl Fn(&'s [NodeId]) -> F,
        origin: impl Future<Output = Result<T, Error>>,
    ) -> Result<T, Error>
    where
        F: Future<Output = Result<T, Error>>,
    {
        let Lookup { before, after, .. } = &self.lookup;
        if self.lookup.skips_origin {
            return local(before).await;
        }

        let rest = async {
            if after.is_empty() {
                origin.await
            } else {
                hedged(origin, local(after)).await
            }
        };
        or_else(local(before), rest).await
    }

    async fn open_local(&self, nodes: &[NodeId], range: Range<u64>) -> Result<OpenFile, Error> {
        let renditions = self.renditions.ok_or(Error::NotFound)?;
        let file = renditions.open(nodes, self.key, self.lookup.fingerprint, range);
        let file = file.await.map_err(|error| unavailable(&error))?;
        file.ok_or(Error::NotFound)
    }

    async fn get_local(&self, nodes: &[NodeId], max_bytes: u64) -> Result<Loaded, Error> {
        let file = self.open_local(nodes, WHOLE).await?;
        let size_bytes = file.size_bytes;
        if size_bytes > max_bytes {
            return Err(Error::TooLarge { size_bytes });
        }
        let bytes = file.bytes().await.map_err(|error| unavailable(&error))?;
        metrics::edge_read(EdgeSource::Renditions);
        let caching = if self.lookup.can_cache {
            Caching::Memory
        } else {
            Caching::Never
        };
        Ok(Loaded { bytes, caching })
    }

    async fn get_from_origin(&self, max_bytes: u64) -> Result<Loaded, Error> {
        if let Some(loaded) = self.get_from_fetcher(WHOLE, max_bytes).await {
            return Ok(loaded);
        }

        let permit = self.edge.inner.origin_reads.acquire().await;
        let _permit = permit.expect("the semaphore is never closed");
        let read = |origin: Origin| async move { origin.get(self.key, max_bytes).await };
        self.read_origin(read).await
    }

    /// Runs `read` through the relay if there is one, and directly if that fails.
    async fn read_origin<F>(&self, read: impl Fn(Origin) -> F) -> Result<Loaded, Error>
    where
        F: Future<Output = Result<Bytes, origin::Error>>,
    {
        metrics::edge_read(EdgeSource::Origin);
        let count = &self.edge.inner.origin_read_count;
        count.fetch_add(1, Ordering::Relaxed);

        let origin = self.edge.origin();
        let relayed = match self.edge.origin.relayed() {
            Some(relayed) => Some(Box::pin(read(relayed)).await),
            None => None,
        };
        let result = match relayed.filter(|it| !it.as_ref().is_err_and(origin::Error::is_outage)) {
            Some(result) => result,
            None => Box::pin(read(origin.clone())).await,
        };

        match result {
            Ok(bytes) if self.can_keep => Ok(Loaded::of(bytes, Caching::MemoryAndDisk)),
            Ok(bytes) => Ok(Loaded::of(bytes, Caching::Memory)),
            Err(origin::Error::NotFound { .. }) => {
                let doubt = origin.reason_to_doubt_missing().await;
                Err(doubt.map_or(Error::NotFound, |why| Error::Unavailable(why.into())))
            }
            Err(error) => Err(error.into()),
        }
    }
}

impl Loaded {
    fn of(bytes: Bytes, caching: Caching) -> Self {
        // A delayed write has replaced the final playlist, which will be restored.
        let caching = if is_growing_playlist(&bytes) {
            Caching::Never
        } else {
            caching
        };
        Self { bytes, caching }
    }
}

async fn or_else<T>(
    first: impl Future<Output = Result<T, Error>>,
    second: impl Future<Output = Result<T, Error>>,
) -> Result<T, Error> {
    let first_error = match first.await {
        Err(error @ (Error::NotFound | Error::Unavailable(_))) => error,
        result => return result,
    };
    match second.await {
        Err(Error::NotFound) => Err(first_error),
        result => result,
    }
}

/// Like [`or_else`], but also starts `second` if `first` is slow, and takes the earlier success.
async fn hedged<T>(
    first: impl Future<Output = Result<T, Error>>,
    second: impl Future<Output = Result<T, Error>>,
) -> Result<T, Error> {
    let (mut first, second) = (pin!(first), pin!(second));
    let early = tokio::time::timeout(HEDGE_AFTER, first.as_mut()).await;
    if let Ok(result) = early {
        return or_else(ready(result), second).await;
    }
    match select(first, second).await {
        Either::Left((result, second)) => or_else(ready(result), second).await,
        Either::Right((result, first)) => or_else(ready(result), first).await,
    }
}

fn unavailable(error: &dyn std::error::Error) -> Error {
    Error::Unavailable(format!("the node with a local copy doesn't send it: {error}").into())
}

fn is_growing_playlist(bytes: &[u8]) -> bool {
    bytes.starts_with(b"#EXTM3U")
        && std::str::from_utf8(bytes).is_ok_and(|text| {
            text.contains("#EXT-X-PLAYLIST-TYPE:EVENT") && !text.contains("#EXT-X-ENDLIST")
        })
}

#[cfg(test)]
mod tests {
    use tokio::time::{Instant, sleep};

    use super::*;

    async fn read(secs: u64, found: Option<&'static str>) -> Result<&'static str, Error> {
        sleep(Duration::from_secs(secs)).await;
        found.ok_or(Error::NotFound)
    }

    #[tokio::test(start_paused = true)]
    async fn a_hanging_origin_does_not_hide_the_rendering_node() {
        for (origin, node, expected) in [
            (read(2, Some("origin")), Some("node"), ("origin", 2)),
            (read(2, None), Some("node"), ("node", 3)),
            (read(3600, None), Some("node"), ("node", 6)),
            (read(9, Some("origin")), None, ("origin", 9)),
        ] {
            let began = Instant::now();
            let found = hedged(origin, read(1, node)).await.unwrap();
            assert_eq!((found, began.elapsed().as_secs()), expected);
        }
    }
}
