//! Node-wide pool of receive buffers, whose size does not depend on the number of clients.
//!
//! A writer that has to wait for its sender flushes and returns its buffer, so slow senders do not
//! starve fast ones.

use std::sync::Arc;
use std::time::Duration;

use bytes::BytesMut;
use parking_lot::Mutex;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::Instant;

/// Bytes buffered before they are hashed and written: packets are small, while BLAKE3 and the disk
/// are faster with large blocks.
pub(super) const BUFFER_BYTES: usize = 256 << 10;

/// Limits the memory of all uploads to 48 MiB. Twelve streams of one client use two buffers each
/// when the disk keeps up.
const BUFFERS_MAX: usize = 192;

/// Number of unused buffers that stay allocated.
const SPARE_MAX: usize = 32;

/// A stream's buffer is flushed after the stream has been idle for this long.
pub(super) const PAUSE_MAX: Duration = Duration::from_millis(50);

/// Maximum time to fill one buffer. Without this limit, a few very slow senders would block all
/// others.
const HELD_MAX: Duration = Duration::from_secs(1);

/// Pool of buffers, and the limit on concurrent hashing and writing.
#[derive(Debug)]
pub(super) struct Buffers {
    spare: Mutex<Vec<BytesMut>>,
    slots: Arc<Semaphore>,
    /// Limits concurrent hashing and writing: more threads than processors only cost memory.
    write_permits: Arc<Semaphore>,
}

impl Default for Buffers {
    fn default() -> Self {
        let cores = std::thread::available_parallelism().map_or(2, usize::from);
        Self {
            spare: Mutex::default(),
            slots: Arc::new(Semaphore::new(BUFFERS_MAX)),
            write_permits: Arc::new(Semaphore::new(2 * cores + 2)),
        }
    }
}

impl Buffers {
    /// Returns an empty buffer; waits until one is free.
    pub(super) async fn take(self: &Arc<Self>) -> Buffer {
        let slot = Arc::clone(&self.slots).acquire_owned().await;
        let spare = self.spare.lock().pop();
        Buffer {
            bytes: spare.unwrap_or_else(|| BytesMut::with_capacity(BUFFER_BYTES)),
            taken_at: Instant::now(),
            home: Arc::clone(self),
            _slot: slot.expect("the semaphore is never closed"),
        }
    }

    /// Waits for a permit to hash and write.
    pub(super) async fn write_permit(&self) -> OwnedSemaphorePermit {
        let permit = Arc::clone(&self.write_permits).acquire_owned().await;
        permit.expect("the semaphore is never closed")
    }
}

/// One buffer of the pool, returned when dropped.
#[derive(Debug)]
pub(super) struct Buffer {
    bytes: BytesMut,
    taken_at: Instant,
    home: Arc<Buffers>,
    _slot: OwnedSemaphorePermit,
}

impl Buffer {
    /// Copies as many of `bytes` as fit and returns their number.
    pub(super) fn fill(&mut self, bytes: &[u8]) -> usize {
        let taken = bytes.len().min(BUFFER_BYTES - self.bytes.len());
        self.bytes.extend_from_slice(&bytes[..taken]);
        taken
    }

    /// Whether the buffer is full or has been held for too long.
    pub(super) fn is_due(&self) -> bool {
        self.bytes.len() == BUFFER_BYTES || self.taken_at.elapsed() >= HELD_MAX
    }
}

impl std::ops::Deref for Buffer {
    type Target = [u8];

    fn deref(&self) -> &[u8] {
        &self.bytes
    }
}

impl Drop for Buffer {
    fn drop(&mut self) {
        let mut bytes = std::mem::take(&mut self.bytes);
        bytes.clear();
        let mut spare = self.home.spare.lock();
        if spare.len() < SPARE_MAX {
            spare.push(bytes);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn take_waits_until_a_buffer_is_returned() {
        let buffers = Arc::new(Buffers::default());
        let mut taken = Vec::new();
        for _ in 0..BUFFERS_MAX {
            taken.push(buffers.take().await);
        }
        let waiting = tokio::spawn({
            let buffers = Arc::clone(&buffers);
            async move { buffers.take().await }
        });
        tokio::task::yield_now().await;
        assert!(!waiting.is_finished());
        let mut one = taken.pop().expect("many");
        assert_eq!(one.fill(&vec![1; BUFFER_BYTES + 5]), BUFFER_BYTES);
        assert!(one.is_due());
        drop(one);
        let one = waiting.await.expect("no panic");
        assert!(one.is_empty() && !one.is_due());
        taken.clear();
        drop(one);
        assert_eq!(buffers.spare.lock().len(), SPARE_MAX);
    }
}
