//! Supplies the chunks of an original that a running worker requests.

use std::fmt::Debug;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use futures::future::BoxFuture;
use futures::stream::{self, StreamExt as _};
use protocol::worker::{self, AvailableChunks};
use tokio::io::{AsyncWrite, AsyncWriteExt as _};
use tokio::sync::{Notify, mpsc};
use tokio::time::{Instant, Sleep};

/// Number of chunks that are fetched concurrently.
const AT_ONCE: usize = 4;
/// If a fetch takes longer than this, the worker counts as waiting for input rather than stalled.
const SLOW_FETCH: Duration = Duration::from_secs(1);

/// An original that may have missing chunks on this node.
pub trait Parts: Debug + Send + Sync {
    /// The chunks that are on disk and stay there while the worker runs.
    fn here(&self) -> AvailableChunks;

    /// Resolves to true once chunk `index` is on disk, or to false if it cannot be fetched.
    fn bring(&self, index: u32) -> BoxFuture<'_, bool>;
}

/// Fetches the chunks that a worker has `asked` for, and announces each on its standard input.
/// Returns when a chunk cannot be fetched.
pub(super) async fn serve(
    parts: &dyn Parts,
    asked: &mut mpsc::UnboundedReceiver<Vec<u32>>,
    stdin: &mut (impl AsyncWrite + Unpin),
    arrived: &Notify,
) {
    let wanted = stream::poll_fn(|context| asked.poll_recv(context)).flat_map(stream::iter);
    let under_way = AtomicUsize::new(0);
    let bring = |index| {
        let under_way = &under_way;
        async move {
            under_way.fetch_add(1, Ordering::Relaxed);
            let is_here = parts.bring(index).await;
            under_way.fetch_sub(1, Ordering::Relaxed);
            is_here.then_some(index)
        }
    };
    let brought = wanted.map(bring).buffer_unordered(AT_ONCE);
    tokio::pin!(brought);
    loop {
        let chunk = match tokio::time::timeout(SLOW_FETCH, brought.next()).await {
            Ok(Some(chunk)) => chunk,
            Ok(None) => return,
            Err(_) => {
                // A fetch is taking long. Report it as activity, so that a worker that is waiting
                // for input does not count as stalled.
                if under_way.load(Ordering::Relaxed) > 0 {
                    arrived.notify_one();
                }
                continue;
            }
        };
        let Some(frame) = chunk.and_then(|index| worker::frame(&index).ok()) else {
            return;
        };
        // Ignore a write error: if the worker has exited, that is detected on its standard output.
        drop(stdin.write_all(&frame).await);
        arrived.notify_one();
    }
}

/// Excludes the time spent waiting for chunks from a worker's time limits.
pub(super) struct InputWait {
    since: Instant,
}

impl InputWait {
    pub(super) fn new() -> Self {
        Self {
            since: Instant::now(),
        }
    }

    /// Extends both deadlines after a chunk has arrived.
    pub(super) fn ends(
        &mut self,
        wall: std::pin::Pin<&mut Sleep>,
        stall: std::pin::Pin<&mut Sleep>,
        longest_stall: Duration,
    ) {
        let now = Instant::now();
        let deadline = wall.deadline() + (now - self.since);
        wall.reset(deadline);
        stall.reset(now + longest_stall);
        self.since = now;
    }
}
