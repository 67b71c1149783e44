//! Leases a hardware encoder to an attempt, and releases it when the attempt ends.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use protocol::worker::Device;

use crate::gpu_devices::{Devices, Grant, UnexplainedFailure};

/// The devices of this node, shared by its attempts.
#[derive(Debug, Clone, Default)]
pub(super) struct Pool(Arc<Mutex<Devices>>);

/// A lease on a hardware encoder, which is released on drop.
#[derive(Debug)]
pub(super) struct EncoderLease {
    pool: Pool,
    /// `None` once released.
    grant: Option<Grant>,
    device: Device,
}

/// A hardware encode that failed and is being retried in software.
#[derive(Debug)]
pub(super) struct DeviceFailure {
    pool: Pool,
    failed: UnexplainedFailure,
}

impl Pool {
    pub(super) fn new(devices: Devices) -> Self {
        Self(Arc::new(Mutex::new(devices)))
    }

    /// Reserves `sessions` hardware encoder sessions. Returns `None` if the attempt must encode in
    /// software.
    pub(super) fn lend(&self, sessions: u16) -> Option<EncoderLease> {
        let grant = self.lock().take(sessions)?;
        Some(EncoderLease {
            pool: self.clone(),
            device: grant.device.clone(),
            grant: Some(grant),
        })
    }

    fn lock(&self) -> MutexGuard<'_, Devices> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl EncoderLease {
    pub(super) fn device(&self) -> &Device {
        &self.device
    }

    /// Records that the hardware encode succeeded.
    pub(super) fn succeeded(&self) {
        if let Some(grant) = &self.grant {
            self.pool.lock().record_success(grant);
        }
    }

    /// Releases the lease after the hardware encode failed. The caller falls back to software.
    pub(super) fn failed(mut self) -> Option<DeviceFailure> {
        let grant = self.grant.take()?;
        let failed = self.pool.lock().release(&grant);
        let pool = self.pool.clone();
        Some(DeviceFailure { pool, failed })
    }
}

impl DeviceFailure {
    /// Blames the device, because the software retry succeeded on the same file.
    pub(super) fn blame_device(self) {
        self.pool.lock().record_failure(self.failed);
    }
}

impl Drop for EncoderLease {
    fn drop(&mut self) {
        if let Some(grant) = self.grant.take() {
            self.pool.lock().release(&grant);
        }
    }
}
