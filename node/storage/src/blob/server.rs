//! Serves ranges of the originals on this node's disk to other nodes, and those that it relays.

use std::time::Duration;

use bytes::Bytes;
use catalog::Catalog;
use coordinator::raft::Handle;
use futures::future::{BoxFuture, ready};
use node_base::runtime::blocking;
use protocol::blob::{
    Credit, InPlaceFrame, MESSAGE_MAX, PART_BYTES, Pacing, RangeResponse, ReadRange,
};
use protocol::format_level::FormatLevel;
use protocol::id::{BlobHash, NodeId};
use quinn::{Connection, RecvStream, SendStream, VarInt};
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;
use tracing::debug;
use transport::{Admit, Handler, stream as frames};

use super::ranges::{FRAME_TIMEOUT, STALL_TIMEOUT};
use super::relay::FoundRange;
use super::{Fetcher, Store, reading};
use crate::bandwidth::{Direction, Link, Meter};
use crate::sequence;

/// Bytes written to a stream at once.
const WRITE_BYTES: u64 = 256 << 10;

/// Concurrent streams of one peer: enough for each class to have its maximum.
const STREAMS_MAX: u32 = 192;

/// Serves originals to other nodes.
pub struct Server {
    pub fetcher: Fetcher,
    pub link: Link,
    pub admit: Admit,
}

impl std::fmt::Debug for Server {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Server").finish_non_exhaustive()
    }
}

impl Server {
    async fn serve(&self, connection: Connection) {
        let Some(node) = (self.admit)(&connection) else {
            return;
        };
        connection.set_max_concurrent_bi_streams(VarInt::from_u32(STREAMS_MAX));
        let meter = self.link.meter(node, &connection);
        let level = transport::level(&connection);
        let tasks = TaskTracker::new();
        while let Ok((send, receive)) = connection.accept_bi().await {
            let (fetcher, meter) = (self.fetcher.clone(), meter.clone());
            tasks.spawn(async move {
                if let Err(error) = send_range(&fetcher, node, &meter, level, send, receive).await {
                    debug!(%node, %error, "cannot send a range of an original");
                }
            });
        }
    }
}

impl Handler for Server {
    fn accept(&self, connection: Connection, shutdown: CancellationToken) -> BoxFuture<'_, ()> {
        Box::pin(async move {
            shutdown.run_until_cancelled(self.serve(connection)).await;
        })
    }
}

/// Reads a range of an original from a bucket or an archive, if this node has access to it.
/// Offsets past the last byte address the chunk hashes.
async fn of_bucket(store: &Store, request: &ReadRange, length: u64) -> Option<(u64, Bytes)> {
    let object = store.object(&request.blob)?;
    let size_bytes = object.state.size_bytes;
    if request.offset >= size_bytes {
        let list = object.chunk_hashes().await?;
        let within = |at: u64| usize::try_from(at).unwrap_or(usize::MAX).min(list.len());
        let begin = request.offset - size_bytes;
        let part = within(begin)..within(begin.saturating_add(length));
        return Some((size_bytes, list.slice(part)));
    }
    let begin = request.offset;
    let end = begin.saturating_add(length).min(size_bytes);
    let read = object.read(begin..end).await;
    let read =
        read.inspect_err(|error| debug!(key = object.key, %error, "cannot read from a bucket"));
    Some((size_bytes, read.ok()?))
}

/// Whether `node` can read an original. A pool worker can read only those of its running jobs.
async fn can_read(catalog: &Handle, node: NodeId, blob: &BlobHash) -> bool {
    is_permitted(catalog, node, |all| all.can_read_original(node, blob)).await
}

/// Whether `node` is a permanent member, or a pool worker that `rule` allows.
async fn is_permitted(
    catalog: &Handle,
    node: NodeId,
    rule: impl Fn(&Catalog) -> bool + Send + Sync,
) -> bool {
    if !node.is_pool_worker() {
        return true;
    }
    if catalog.has_no_replica() {
        return false;
    }
    let is_allowed = || catalog.read(&rule);
    // The worker may have heard of its job before this replica did.
    is_allowed() || (catalog.linearize().await.is_ok() && is_allowed())
}

fn already_read((size_bytes, bytes): (u64, Bytes)) -> FoundRange {
    (size_bytes, bytes.len() as u64, Box::pin(ready(Some(bytes))))
}

/// Finds the requested range of an original.
async fn read_original(fetcher: &Fetcher, node: NodeId, request: ReadRange) -> Option<FoundRange> {
    if !can_read(fetcher.catalog(), node, &request.blob).await {
        debug!(%node, blob = %request.blob, "refused an original that the worker's jobs don't read");
        return None;
    }
    // In this order, a copy that arrives meanwhile is found.
    match Box::pin(fetcher.relay_chunk(request)).await {
        None => read_stored(fetcher.store(), request)
            .await
            .map(already_read),
        relayed => relayed,
    }
}

/// Returns the size of the original and the requested range of it, without asking another node.
async fn read_stored(store: &Store, request: ReadRange) -> Option<(u64, Bytes)> {
    let (own, length) = (store.clone(), request.length.min(PART_BYTES));
    if let Some(pages) = request.pages {
        return blocking(move || reading::pages(&own, &request.blob, request.offset, pages)).await;
    }
    match blocking(move || reading::part(&own, &request.blob, request.offset, length)).await {
        None => of_bucket(store, &request, length).await,
        found => found,
    }
}

/// Returns the size of an in-place frame and the requested range of it.
async fn read_frame(
    store: &Store,
    catalog: &Handle,
    node: NodeId,
    frame: InPlaceFrame,
    request: &ReadRange,
) -> Result<(u64, Bytes), RangeResponse> {
    if !is_permitted(catalog, node, |all| all.can_read_frames(node, frame.video)).await {
        debug!(%node, video = %frame.video, "refused a frame that the worker's jobs don't read");
        return Err(RangeResponse::Missing);
    }
    let begin = request.offset.min(frame.size_bytes);
    let end = begin.saturating_add(request.length.min(PART_BYTES));
    let range = begin..end.min(frame.size_bytes);
    match sequence::in_place::read(store, catalog, frame, range).await {
        Some(Ok(bytes)) => Ok((frame.size_bytes, bytes)),
        Some(Err(sequence::Error::Changed(_))) => Err(RangeResponse::Changed),
        Some(Err(sequence::Error::Unavailable(_))) | None => Err(RangeResponse::Missing),
    }
}

/// Answers one request for a range of an original.
async fn send_range(
    fetcher: &Fetcher,
    node: NodeId,
    meter: &Meter,
    level: FormatLevel,
    mut send: SendStream,
    mut receive: RecvStream,
) -> Result<(), frames::Error> {
    let request: ReadRange = frames::read_frame(&mut receive, MESSAGE_MAX, FRAME_TIMEOUT).await?;
    let found = match request.frame {
        Some(frame) => read_frame(fetcher.store(), fetcher.catalog(), node, frame, &request)
            .await
            .map(already_read),
        None => read_original(fetcher, node, request)
            .await
            .ok_or(RangeResponse::Missing),
    };
    let (size_bytes, length, bytes) = match found {
        Ok(found) => found,
        Err(response) => {
            frames::write_frame_at(level, &mut send, &response, FRAME_TIMEOUT).await?;
            drop(send.finish());
            return Ok(());
        }
    };
    // A relay may need longer for the bytes than the peer waits for this header.
    let have = RangeResponse::Found { size_bytes, length };
    frames::write_frame(&mut send, &have, FRAME_TIMEOUT).await?;
    // Stop waiting for credit as soon as the peer cancels the range.
    let stopped = send.stopped();
    let sent = async {
        let bytes = bytes.await.unwrap_or_default();
        send_data(meter, request.pacing, bytes, &mut send, &mut receive).await
    };
    tokio::select! {
        sent = sent => sent?,
        _ = stopped => {}
    }
    drop(send.finish());
    Ok(())
}

/// Sends `bytes` within the bandwidth limits of both sites.
async fn send_data(
    meter: &Meter,
    pacing: Pacing,
    mut bytes: Bytes,
    send: &mut SendStream,
    receive: &mut RecvStream,
) -> Result<(), frames::Error> {
    let mut peer_credit = if pacing.needs_credit { 0 } else { u64::MAX };
    while !bytes.is_empty() {
        while peer_credit == 0 {
            // The peer may be queued for any length of time. If it dies, the connection closes.
            let credit: Credit = frames::read_frame(receive, MESSAGE_MAX, Duration::MAX).await?;
            peer_credit = credit.bytes;
        }
        let size = peer_credit.min(WRITE_BYTES).min(bytes.len() as u64);
        let length = meter.credit(Direction::Out, pacing.class, size).await;
        peer_credit -= length;
        let next = bytes.split_to(usize::try_from(length).expect("at most one write"));
        tokio::time::timeout(STALL_TIMEOUT, send.write_chunk(next))
            .await
            .map_err(|_| frames::Error::Deadline)??;
        meter.record(Direction::Out, length);
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_pool_worker_without_a_job_cannot_read_an_original() {
        let (catalog, blob) = (Handle::in_memory(NodeId(1)), BlobHash::of(b"video"));
        assert!(can_read(&catalog, NodeId(2), &blob).await);
        assert!(!can_read(&catalog, NodeId::FIRST_POOL_WORKER, &blob).await);
    }
}
