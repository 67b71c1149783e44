//! Serves ranges of the originals on this node's disk to other nodes.

use std::time::Duration;

use bytes::Bytes;
use coordinator::raft::Handle;
use futures::future::BoxFuture;
use node_base::runtime::blocking;
use protocol::blob::{Credit, MESSAGE_MAX, PART_BYTES, Pacing, RangeResponse, ReadRange};
use protocol::id::{BlobHash, NodeId};
use quinn::{Connection, RecvStream, SendStream, VarInt};
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;
use tracing::debug;
use transport::{Admit, Handler, stream as frames};

use super::ranges::{FRAME_TIMEOUT, STALL_TIMEOUT};
use super::{Store, reading};
use crate::link::{Direction, Link, Meter};

/// Bytes written to a stream at once.
const WRITE_BYTES: u64 = 256 << 10;

/// Concurrent streams of one peer: enough for each class to have its maximum.
const STREAMS_MAX: u32 = 192;

/// Serves originals to other nodes.
pub struct Server {
    pub store: Store,
    pub catalog: Handle,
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
        let tasks = TaskTracker::new();
        while let Ok((send, receive)) = connection.accept_bi().await {
            let (store, catalog) = (self.store.clone(), self.catalog.clone());
            let meter = meter.clone();
            tasks.spawn(async move {
                if let Err(error) = send_range(store, &catalog, node, &meter, send, receive).await {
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

/// Reads a range of an original from a bucket, if this node has access to it.
async fn of_bucket(store: &Store, want: &ReadRange, length: u64) -> Option<(u64, Bytes)> {
    let object = store.object(&want.blob)?;
    let size_bytes = object.state.size_bytes;
    let begin = want.offset.min(size_bytes);
    let end = begin.saturating_add(length).min(size_bytes);
    let read = object.read(begin..end).await;
    let read =
        read.inspect_err(|error| debug!(key = object.key, %error, "cannot read from a bucket"));
    Some((size_bytes, read.ok()?))
}

/// Whether `node` can read an original. A pool worker can read only those of its running jobs.
async fn can_read(catalog: &Handle, node: NodeId, blob: &BlobHash) -> bool {
    if !node.is_pool_worker() {
        return true;
    }
    if catalog.has_no_replica() {
        return false;
    }
    let is_allowed = || catalog.read(|catalog| catalog.can_read_original(node, blob));
    // The worker may have heard of its job before this replica did.
    is_allowed() || (catalog.linearize().await.is_ok() && is_allowed())
}

/// Answers one request for a range of an original.
async fn send_range(
    store: Store,
    catalog: &Handle,
    node: NodeId,
    meter: &Meter,
    mut send: SendStream,
    mut receive: RecvStream,
) -> Result<(), frames::Error> {
    let want: ReadRange = frames::read_frame(&mut receive, MESSAGE_MAX, FRAME_TIMEOUT).await?;
    let length = want.length.min(PART_BYTES);
    let own = store.clone();
    let read = move || reading::part(&own, &want.blob, want.offset, length);
    let found = if can_read(catalog, node, &want.blob).await {
        match blocking(read).await {
            None => of_bucket(&store, &want, length).await,
            found => found,
        }
    } else {
        debug!(%node, blob = %want.blob, "refused an original that the worker's jobs don't read");
        None
    };
    let Some((size_bytes, bytes)) = found else {
        frames::write_frame(&mut send, &RangeResponse::Missing, FRAME_TIMEOUT).await?;
        drop(send.finish());
        return Ok(());
    };
    let length = bytes.len() as u64;
    let have = RangeResponse::Found { size_bytes, length };
    frames::write_frame(&mut send, &have, FRAME_TIMEOUT).await?;
    // Stop waiting for credit as soon as the peer cancels the range.
    let stopped = send.stopped();
    tokio::select! {
        sent = send_data(meter, *want.pacing, bytes, &mut send, &mut receive) => sent?,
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
        let wanted = peer_credit.min(WRITE_BYTES).min(bytes.len() as u64);
        let length = meter.credit(Direction::Out, pacing.class, wanted).await;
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
