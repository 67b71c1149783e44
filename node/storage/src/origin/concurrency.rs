//! Adapts the number of concurrent uploads to a store, and detects stalled ones.
//!
//! A slow connection gains nothing from concurrent uploads: each object takes longer, and all of
//! them are lost if the connection fails. So concurrency drops on a slow connection, and rises to
//! the configured maximum on a fast one.

use std::collections::VecDeque;
use std::convert::Infallible;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::task::{Context, Poll, ready};
use std::time::Duration;

use bytes::{Buf as _, Bytes};
use futures::stream::{BoxStream, StreamExt as _};
use hyper::body::{Body, Frame, SizeHint};
use parking_lot::Mutex;
use tokio::sync::{Semaphore, SemaphorePermit};

/// Size of the chunks that a body is sent in; each one that was sent counts as progress.
const CHUNK_BYTES: usize = 16 << 10;

/// Number of progress checks within the time limit for a stalled body.
const PROGRESS_CHECKS: u32 = 4;

/// Concurrent uploads before the speed of the connection is known.
const FIRST: u32 = 4;

/// Minimum concurrency: two uploads keep the connection busy while one waits for its response.
const LEAST: usize = 2;

/// An upload that takes longer than this lowers the limit.
const SLOW: Duration = Duration::from_secs(10);

/// An upload that takes less than this raises the limit.
const QUICK: Duration = Duration::from_secs(2);

/// Limits concurrent uploads.
#[derive(Debug)]
pub(super) struct ConcurrencyLimit {
    permits: Semaphore,
    count: AtomicUsize,
    most: usize,
}

impl ConcurrencyLimit {
    pub(super) fn new(most: u32) -> Self {
        let first = most.min(FIRST) as usize;
        Self {
            permits: Semaphore::new(first),
            count: AtomicUsize::new(first),
            most: most as usize,
        }
    }

    pub(super) async fn enter(&self) -> SemaphorePermit<'_> {
        let permit = self.permits.acquire().await;
        permit.expect("it is never closed")
    }

    /// Releases the permit after an upload that took `took`, and adjusts the limit.
    pub(super) fn leave(&self, permit: SemaphorePermit<'_>, took: Duration) {
        let change = |to: fn(usize) -> usize, holds: &dyn Fn(usize) -> bool| {
            let next = |count| holds(count).then(|| to(count));
            self.count
                .fetch_update(Ordering::Relaxed, Ordering::Relaxed, next)
                .is_ok()
        };
        if took > SLOW && change(|count| count - 1, &|count| count > LEAST) {
            permit.forget();
            return;
        }
        drop(permit);
        if took < QUICK && change(|count| count + 1, &|count| count < self.most) {
            self.permits.add_permits(1);
        }
    }
}

/// Counts the chunks of a body that were sent.
#[derive(Debug, Clone, Default)]
pub(super) struct SentCounter(Arc<AtomicU64>);

impl SentCounter {
    pub(super) fn count(&self) -> u64 {
        self.0.load(Ordering::Relaxed)
    }

    /// Waits for `answer`; `None` if the body made no progress for `limit`.
    pub(super) async fn unless_stalled<T>(
        &self,
        limit: Duration,
        answer: impl Future<Output = T>,
    ) -> Option<T> {
        tokio::pin!(answer);
        let (mut seen, mut checks) = (self.count(), 0);
        while checks < PROGRESS_CHECKS {
            if let Ok(answer) = tokio::time::timeout(limit / PROGRESS_CHECKS, &mut answer).await {
                return Some(answer);
            }
            let moved = self.count();
            checks = if moved == seen { checks + 1 } else { 0 };
            seen = moved;
        }
        None
    }
}

/// A request body that reports its progress.
pub(super) struct CountedBody {
    chunks: VecDeque<Bytes>,
    left: u64,
    /// Credits of a limited link. The mutex only makes the body `Sync`.
    credits: Option<Mutex<BoxStream<'static, usize>>>,
    /// Bytes that can be sent without a new credit.
    credit: usize,
    moved: SentCounter,
}

impl CountedBody {
    pub(super) fn new(
        chunks: Vec<Bytes>,
        moved: SentCounter,
        credits: Option<BoxStream<'static, usize>>,
    ) -> Self {
        let mut chunks = VecDeque::from(chunks);
        chunks.retain(|chunk| !chunk.is_empty());
        Self {
            left: chunks.iter().map(|chunk| chunk.len() as u64).sum(),
            chunks,
            credits: credits.map(Mutex::new),
            credit: 0,
            moved,
        }
    }
}

impl Body for CountedBody {
    type Data = Bytes;
    type Error = Infallible;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, Infallible>>> {
        if self.credit == 0 && self.left > 0 {
            let next = match &mut self.credits {
                Some(credits) => {
                    let credits = credits.get_mut();
                    ready!(credits.poll_next_unpin(context))
                }
                None => None,
            };
            self.credit = next.unwrap_or(usize::MAX);
        }
        let most = self.credit.min(CHUNK_BYTES);
        let Some(front) = self.chunks.front_mut() else {
            return Poll::Ready(None);
        };
        let bytes = front.split_to(front.remaining().min(most));
        if front.is_empty() {
            self.chunks.pop_front();
        }
        self.credit -= bytes.len();
        self.left -= bytes.len() as u64;
        let part = Part {
            bytes,
            moved: self.moved.clone(),
        };
        Poll::Ready(Some(Ok(Frame::data(Bytes::from_owner(part)))))
    }

    fn is_end_stream(&self) -> bool {
        self.left == 0
    }

    fn size_hint(&self) -> SizeHint {
        SizeHint::with_exact(self.left)
    }
}

/// A chunk that counts as sent when it is dropped. The connection drops it once the kernel has
/// accepted all of it.
struct Part {
    bytes: Bytes,
    moved: SentCounter,
}

impl AsRef<[u8]> for Part {
    fn as_ref(&self) -> &[u8] {
        &self.bytes
    }
}

impl Drop for Part {
    fn drop(&mut self) {
        self.moved.0.fetch_add(1, Ordering::Relaxed);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn concurrency_falls_when_slow_and_rises_when_fast() {
        let flow = ConcurrencyLimit::new(16);
        let send = async |took| flow.leave(flow.enter().await, took);
        for _ in 0..40 {
            send(Duration::from_millis(300)).await;
        }
        assert_eq!(flow.permits.available_permits(), 16);
        for _ in 0..40 {
            send(Duration::from_mins(1)).await;
        }
        assert_eq!(flow.permits.available_permits(), LEAST);
        send(Duration::from_secs(5)).await;
        assert_eq!(flow.permits.available_permits(), LEAST);
        assert_eq!(ConcurrencyLimit::new(1).permits.available_permits(), 1);
    }

    #[tokio::test(start_paused = true)]
    async fn only_stalled_uploads_are_cancelled() {
        let moved = SentCounter::default();
        let limit = Duration::from_secs(30);
        let began = tokio::time::Instant::now();
        assert_eq!(
            moved
                .unless_stalled(limit, std::future::pending::<()>())
                .await,
            None
        );
        assert_eq!(began.elapsed(), limit);
        let slow = async {
            for _ in 0..100 {
                tokio::time::sleep(Duration::from_secs(20)).await;
                moved.0.fetch_add(1, Ordering::Relaxed);
            }
        };
        assert_eq!(moved.unless_stalled(limit, slow).await, Some(()));
    }
}
