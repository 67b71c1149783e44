//! Measures how fast originals arrive from other nodes.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use protocol::id::NodeId;

/// Smaller transfers are ignored: they say little about the speed of a link.
const BYTES_MIN: u64 = 4 << 20;

/// Moving averages in bytes per second.
#[derive(Debug, Default)]
pub(super) struct LinkSpeeds {
    /// Average over all source nodes; 0 before the first transfer.
    overall: Arc<AtomicU64>,
    by_source: Arc<Mutex<BTreeMap<NodeId, u64>>>,
}

impl LinkSpeeds {
    pub(super) fn overall(&self) -> Arc<AtomicU64> {
        Arc::clone(&self.overall)
    }

    pub(super) fn by_source(&self) -> Arc<Mutex<BTreeMap<NodeId, u64>>> {
        Arc::clone(&self.by_source)
    }

    /// Adds a measurement with weight 1/4.
    pub(super) fn record(&self, source: NodeId, bytes: u64, took: Duration) {
        if bytes < BYTES_MIN {
            return;
        }
        let micros = u64::try_from(took.as_micros()).unwrap_or(u64::MAX).max(1);
        let new = bytes.saturating_mul(1_000_000) / micros;
        let average = |known: u64| {
            let speed = if known == 0 {
                new
            } else {
                known / 4 * 3 + new / 4
            };
            speed.max(1)
        };
        let overall = average(self.overall.load(Ordering::Relaxed));
        self.overall.store(overall, Ordering::Relaxed);
        let mut by_source = self.by_source.lock();
        let known = by_source.entry(source).or_default();
        *known = average(*known);
    }
}
