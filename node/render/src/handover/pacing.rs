//! Applies the bandwidth limits of both sites to the transfer of one result.
//!
//! The worker gets credit before each write. The receiver gets it before it lets the worker send:
//! for a whole flow control window before it replies that it is ready, and then before each read.

use std::time::Duration;

use catalog::Catalog;
use node_storage::bandwidth::{Class, Direction, Meter};
use protocol::id::JobId;
use tokio::sync::Mutex;

/// The bytes that a worker can send before the receiver reads any.
pub(super) const WINDOW_BYTES: u64 = 1 << 20;

/// Time limit for a step of a transfer that can be queued for a limited link.
const QUEUED_WITHIN: Duration = Duration::from_hours(1);

/// The priority of the result of `job`. A viewer is waiting for an on-demand render.
pub(super) fn class(catalog: &Catalog, job: JobId) -> Class {
    if catalog.job(job).is_some_and(|job| job.is_on_demand()) {
        Class::Viewer
    } else {
        Class::Proxy
    }
}

/// The time limit for a step that takes at most `usual` without a bandwidth limit.
pub(super) fn within(meter: &Meter, usual: Duration) -> Duration {
    if meter.can_wait() {
        usual.max(QUEUED_WITHIN)
    } else {
        usual
    }
}

/// The receiver's credit for one result.
pub(super) struct Allowance<'a> {
    pub(super) meter: &'a Meter,
    pub(super) class: Class,
    /// The bytes of the result that have no credit yet.
    pub(super) left_bytes: u64,
    /// Transfers take turns, or they would get their credit together and all send at once.
    pub(super) turn: &'a Mutex<()>,
}

impl Allowance<'_> {
    /// Waits for the credit for `bytes` more of the result.
    pub(super) async fn extend(&mut self, bytes: u64) {
        let mut bytes = bytes.min(self.left_bytes);
        self.left_bytes -= bytes;
        let takes_turn = bytes > 0 && self.class != Class::Viewer && self.meter.limit().is_some();
        let _turn = if takes_turn {
            Some(self.turn.lock().await)
        } else {
            None
        };
        while bytes > 0 {
            let credit = self.meter.credit(Direction::In, self.class, bytes).await;
            self.meter.record(Direction::In, credit);
            bytes -= credit;
        }
    }
}
