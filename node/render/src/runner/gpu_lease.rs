//! Shares the GPU pool between attempts, and returns a GPU when its attempt ends.

use std::sync::Arc;

use parking_lot::{Mutex, MutexGuard};
use protocol::gpu::{Gpu, Stages};
use worker::jobs::gpu::plan;

use crate::gpu::pool::{Grant, Pool, Refusal};
use crate::task::AttemptTask;

#[derive(Debug, Clone)]
pub(super) struct SharedPool(Arc<Mutex<Pool>>);

/// A lease on a GPU, which is released on drop.
#[derive(Debug)]
pub(super) struct GpuLease {
    pool: SharedPool,
    pub(super) grant: Grant,
}

impl SharedPool {
    pub(super) fn new(pool: Pool) -> Self {
        Self(Arc::new(Mutex::new(pool)))
    }

    /// See [`Pool::take`].
    pub(super) fn lend(
        &self,
        attempt: &AttemptTask,
        placed: bool,
        now_ms: u64,
    ) -> Result<GpuLease, Refusal> {
        let stages = |gpu: &Gpu| plan::stages(&attempt.task, gpu);
        let grant = self.lock().take(attempt.video, placed, now_ms, stages)?;
        let pool = self.clone();
        Ok(GpuLease { pool, grant })
    }

    pub(super) fn lock(&self) -> MutexGuard<'_, Pool> {
        self.0.lock()
    }
}

impl GpuLease {
    pub(super) fn step_failed(&mut self, stages: Stages, next: Stages, reason: &str) {
        let mut pool = self.pool.lock();
        pool.step_failed(&mut self.grant, stages, next, reason);
    }

    pub(super) fn succeeded(&self, stages: Stages, now_ms: u64) {
        self.pool.lock().succeeded(&self.grant, stages, now_ms);
    }
}

impl Drop for GpuLease {
    fn drop(&mut self) {
        self.pool.lock().release(&self.grant);
    }
}
