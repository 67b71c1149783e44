//! Reads a large file from a distant origin in blocks, so that each block crosses the link once.
//!
//! Blocks are cached on disk, and concurrent readers share the transfer of each. An interrupted
//! download therefore continues where any earlier one stopped.

use std::collections::VecDeque;
use std::io;
use std::ops::Range;
use std::time::Duration;

use bytes::Bytes;
use futures::stream::{self, BoxStream, StreamExt as _, TryStreamExt as _};
use node_telemetry::metrics::{self, EdgeSource};
use protocol::cluster::rendition::BLOCK_BYTES;
use tokio::time::Instant;

use super::index::Name;
use super::{Edge, Error, Read};

/// A block that takes longer than this has failed. No viewer is waiting for it.
const DEADLINE: Duration = Duration::from_mins(2);

/// The blocks that a reader requests in advance: at first, at least and at most.
const WINDOW_FIRST: usize = 4;
const WINDOW_MIN: usize = 2;
const WINDOW_MAX: usize = 48;

/// The window grows and shrinks so that it holds about this much transfer time. That fills a fast
/// link, and leaves room for viewers on a slow one.
const WINDOW_TIME: Range<Duration> = Duration::from_secs(1)..Duration::from_millis(1500);

impl Edge {
    /// Streams `range`, which must be within the file, once its first block has arrived.
    pub(super) async fn stream_blocks(
        &self,
        key: &str,
        range: Range<u64>,
    ) -> Result<BoxStream<'static, io::Result<Bytes>>, Error> {
        started(self.clone().blocks(key.to_owned(), range).boxed()).await
    }

    /// Streams the blocks that this site has cached, and the rest of `range` from a second copy,
    /// which can be at another site.
    pub(super) async fn stream_in_outage(
        &self,
        key: &str,
        range: Range<u64>,
    ) -> Result<BoxStream<'static, io::Result<Bytes>>, Error> {
        let (edge, key) = (self.clone(), key.to_owned());
        let cached = self.clone().blocks(key.clone(), range.clone()).boxed();
        let open_rest = move |rest| async move { edge.sources(&key).stream_from_first(rest).await };

        started(continued(cached, range, open_rest).boxed()).await
    }

    fn blocks(
        self,
        key: String,
        range: Range<u64>,
    ) -> impl stream::Stream<Item = Result<Bytes, Error>> {
        async_stream::try_stream! {
            let mut numbers = range.start / BLOCK_BYTES..range.end.div_ceil(BLOCK_BYTES);
            let (mut requested, mut window) = (VecDeque::new(), WINDOW_FIRST);
            loop {
                let room = window.saturating_sub(requested.len());
                for number in numbers.by_ref().take(room) {
                    requested.push_back((number, self.block(&key, number), Instant::now()));
                }
                let Some((number, block, requested_at)) = requested.pop_front() else {
                    break;
                };

                let block = block.await?;
                window = adjusted(window, requested_at.elapsed());
                yield within(&block, number, &range)?;
            }
        }
    }

    /// Starts to read a block, or joins the read in progress.
    pub(super) fn block(&self, key: &str, number: u64) -> Read {
        let (edge, key, name) = (self.clone(), key.to_owned(), Name::of_block(key, number));
        self.share(name, DEADLINE, async move {
            let disk_tier = edge.inner.disk_tier.as_ref();
            if let Some(disk_tier) = disk_tier
                && let Some(bytes) = disk_tier.get(name).await
            {
                metrics::edge_read(EdgeSource::Disk);
                return Ok(bytes);
            }

            let loaded = edge.sources(&key).get_block(number).await?;
            // One file gets at most half of the cache, so that it doesn't evict all others.
            let twice_so_far = number.saturating_add(1).saturating_mul(2 * BLOCK_BYTES);
            if let Some(disk_tier) = disk_tier.filter(|it| it.can_hold(twice_so_far))
                && loaded.caching.includes_disk()
            {
                disk_tier.write(name, loaded.bytes.clone()).await;
            }
            Ok(loaded.bytes)
        })
    }
}

/// Waits for the first chunk, so that a file that can't be read fails before its response begins.
async fn started(
    mut chunks: BoxStream<'static, Result<Bytes, Error>>,
) -> Result<BoxStream<'static, io::Result<Bytes>>, Error> {
    let first = chunks.try_next().await?;
    let all = stream::iter(first.map(Ok)).chain(chunks);
    Ok(all.map_err(io::Error::other).boxed())
}

/// The chunks of `range` from `first` until that fails, and then those of `open_rest`.
fn continued<F>(
    mut first: BoxStream<'static, Result<Bytes, Error>>,
    mut range: Range<u64>,
    open_rest: impl FnOnce(Range<u64>) -> F,
) -> impl stream::Stream<Item = Result<Bytes, Error>>
where
    F: Future<Output = Result<BoxStream<'static, io::Result<Bytes>>, Error>>,
{
    async_stream::try_stream! {
        while let Some(Ok(chunk)) = first.next().await {
            range.start += chunk.len() as u64;
            yield chunk;
        }
        drop(first);

        if !range.is_empty() {
            let mut rest = open_rest(range).await?;
            while let Some(chunk) = rest.next().await {
                yield chunk.map_err(|error| Error::Unavailable(error.to_string().into()))?;
            }
        }
    }
}

fn adjusted(window: usize, took: Duration) -> usize {
    if took < WINDOW_TIME.start {
        (window + 1).min(WINDOW_MAX)
    } else if took > WINDOW_TIME.end {
        (window - 1).max(WINDOW_MIN)
    } else {
        window
    }
}

/// The part of block `number` that is in `range`.
fn within(block: &Bytes, number: u64, range: &Range<u64>) -> Result<Bytes, Error> {
    let offset = |at: u64| {
        let offset = at.saturating_sub(number * BLOCK_BYTES).min(BLOCK_BYTES);
        usize::try_from(offset).expect("a block is small")
    };

    if offset(range.end) > block.len() {
        return Err(Error::Unavailable("it is shorter than expected".into()));
    }
    Ok(block.slice(offset(range.start)..offset(range.end)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn only_the_bytes_after_the_cached_blocks_come_from_a_second_copy() {
        let text = |text: &'static str| Bytes::from_static(text.as_bytes());
        let missing = || Err(Error::NotFound);

        for (blocks, expected) in [
            (vec![Ok(text("ab")), Ok(text("cd"))], "abcd"),
            (vec![Ok(text("ab")), missing(), Ok(text("d"))], "ab[12..14]"),
            (vec![missing()], "[10..14]"),
        ] {
            let open_rest = |rest: Range<u64>| async move {
                Ok(stream::iter([Ok(Bytes::from(format!("[{rest:?}]")))]).boxed())
            };
            let chunks = continued(stream::iter(blocks).boxed(), 10..14, open_rest);

            let chunks: Vec<Bytes> = chunks.try_collect().await.unwrap();
            assert_eq!(chunks.concat(), expected.as_bytes());
        }
    }
}
