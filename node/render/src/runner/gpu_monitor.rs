//! Tests the GPUs again when needed, and publishes their status and the measured speeds.

use std::sync::Arc;

use tokio::task::JoinError;
use tracing::{info, warn};

use super::Service;
use super::capabilities::{self, Hardware};
use crate::process;

/// Interval for polling the GPUs' device files.
const DEVICE_POLL_MS: u64 = 5000;

impl Service {
    pub(super) fn monitor_gpus(&mut self) {
        let now_ms = self.now_ms();
        let mut devices_changed = false;
        if self.options.hardware && now_ms >= self.devices_polled_ms + DEVICE_POLL_MS {
            self.devices_polled_ms = now_ms;
            // Changes during a trial are noticed after it.
            if self.trials.is_empty() {
                let found = capabilities::device_files();
                devices_changed = found != self.device_files;
                self.device_files = found;
            }
        }
        let rungs = self.catalogue.read(|all| all.settings().ladder.rungs.len());
        let mut pool = self.context.gpus.lock();
        pool.set_ladder_sessions(u16::try_from(rungs).unwrap_or(u16::MAX));
        if devices_changed {
            pool.request_trial();
        }
        pool.observe_load(&self.options.status.gpu_load.borrow(), now_ms);
        if self.paused_since.is_none() && pool.begin_trial(now_ms) {
            let context = Arc::clone(&self.context);
            self.trials
                .spawn(async move { Hardware::test(&context.supervisor.launcher, true).await });
        }
        drop(pool);
        self.publish_status();
    }

    /// Updates the announced encoders, and the renderer's part of the status report.
    pub(super) fn publish_status(&self) {
        let now_ms = self.now_ms();
        let gpus = self.context.gpus.lock().statuses(now_ms);
        let hardware = gpus.iter().filter_map(|gpu| gpu.encoder.clone());
        let software = self.software.iter().filter_map(|e| e.software_element());
        let encoders: Vec<String> = hardware.chain(software.map(str::to_owned)).collect();
        let current = Some(capabilities::Capabilities {
            encoders,
            sandbox: self.sandbox.clone(),
        });
        let has_changed = *self.abilities.borrow() != current;
        if has_changed {
            self.abilities.send_replace(current);
        }
        let throughputs = self.context.speeds.lock().report(now_ms);
        self.options.status.gpus.send_replace(gpus);
        self.options.status.throughputs.send_replace(throughputs);
        let is_cpu_busy = process::is_cpu_busy();
        self.options.status.is_cpu_busy.send_replace(is_cpu_busy);
    }

    pub(super) fn trial_ended(&self, ended: Result<Result<Hardware, process::Error>, JoinError>) {
        let gpus = match ended {
            Ok(Ok(hardware)) => {
                let usable = hardware.gpus.iter().filter(|gpu| gpu.is_usable()).count();
                info!(found = hardware.gpus.len(), usable, "GPUs tested again");
                Some(hardware.gpus)
            }
            Ok(Err(error)) => {
                warn!(%error, "cannot test the GPUs");
                None
            }
            Err(error) => {
                warn!(%error, "the GPU test panicked");
                None
            }
        };
        self.context.gpus.lock().trial_ended(gpus, self.now_ms());
    }
}
