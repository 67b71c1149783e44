//! Brings the parts of an original that a worker asks for while it runs.

use std::fmt::Debug;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use futures::future::BoxFuture;
use futures::stream::{self, StreamExt as _};
use protocol::worker::{self, Here};
use tokio::io::{AsyncWrite, AsyncWriteExt as _};
use tokio::sync::{Notify, mpsc};
use tokio::time::{Instant, Sleep};

/// Chunks that are brought at once.
const AT_ONCE: usize = 4;
/// A part that takes longer counts as one that is waited for.
const PATIENCE: Duration = Duration::from_secs(1);

/// An original of which parts may be missing on this node.
pub trait Parts: Debug + Send + Sync {
    /// Chunks that are on the disk, and stay there while the worker runs.
    fn here(&self) -> Here;

    /// Resolves once chunk `index` is on the disk, or to false if it cannot be brought.
    fn bring(&self, index: u32) -> BoxFuture<'_, bool>;
}

/// Answers what a worker has `asked` for on its standard input. Returns when a chunk cannot be
/// brought.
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
        let chunk = match tokio::time::timeout(PATIENCE, brought.next()).await {
            Ok(Some(chunk)) => chunk,
            Ok(None) => return,
            Err(_) => {
                // The worker may wait for a slow sender.
                if under_way.load(Ordering::Relaxed) > 0 {
                    arrived.notify_one();
                }
                continue;
            }
        };
        let Some(frame) = chunk.and_then(|index| worker::frame(&index).ok()) else {
            return;
        };
        // The worker may have ended, which its output tells.
        drop(stdin.write_all(&frame).await);
        arrived.notify_one();
    }
}

/// Time limits that do not count the time in which parts arrive.
pub(super) struct Waiting {
    since: Instant,
}

impl Waiting {
    pub(super) fn new() -> Self {
        Self {
            since: Instant::now(),
        }
    }

    /// A part has arrived: moves both deadlines.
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
