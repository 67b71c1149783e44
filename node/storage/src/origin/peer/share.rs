//! Shares a server's upload slots or memory between its connections, so that slow ones can't take
//! all of it.

use std::sync::Arc;

use tokio::sync::{Semaphore, SemaphorePermit};

/// One connection can use this fraction of a pool.
const SHARES: u32 = 4;

/// A request that needs at most this fraction of a pool can use its connection's own slot.
const OWN_SHARES: u32 = 16;

/// A limited resource of the server, in any unit.
pub(super) struct Pool {
    permits: Arc<Semaphore>,
    size: u32,
}

/// One connection's access to a [`Pool`].
pub(super) struct Share {
    pool: Arc<Semaphore>,
    pool_size: u32,
    limit: Semaphore,
    /// A slot outside the pool, so that the connection makes progress however many others are slow.
    own: Semaphore,
}

impl Pool {
    pub(super) fn new(size: u32) -> Self {
        Self {
            permits: Arc::new(Semaphore::new(size as usize)),
            size,
        }
    }

    pub(super) fn share(&self) -> Share {
        Share {
            pool: Arc::clone(&self.permits),
            pool_size: self.size,
            limit: Semaphore::new((self.size / SHARES) as usize),
            own: Semaphore::new(1),
        }
    }
}

impl Share {
    /// Waits for `amount`, which must not exceed the pool. More than a share takes the whole share.
    pub(super) async fn acquire(&self, amount: u32) -> [Option<SemaphorePermit<'_>>; 2] {
        let pooled = async {
            let limit = self.limit.acquire_many(amount.min(self.pool_size / SHARES));
            [limit.await.ok(), self.pool.acquire_many(amount).await.ok()]
        };

        tokio::select! {
            biased;
            own = self.own.acquire(), if amount <= self.pool_size / OWN_SHARES => [own.ok(), None],
            permits = pooled => permits,
        }
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt as _;

    use super::*;

    #[test]
    fn slow_connections_leave_something_for_every_other_one() {
        let pool = Pool::new(16);
        let shares: [Share; 6] = std::array::from_fn(|_| pool.share());

        let held = shares.each_ref().map(|share| {
            let permits = std::iter::from_fn(|| share.acquire(1).now_or_never());
            permits.collect::<Vec<_>>()
        });
        assert_eq!(held.each_ref().map(Vec::len), [5, 5, 5, 5, 1, 1]);

        drop(held);
        assert!(shares[0].acquire(16).now_or_never().is_some());
    }
}
