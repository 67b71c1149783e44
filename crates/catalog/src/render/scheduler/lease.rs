//! Pure: finds expired leases, abandoned uploads and lost results.

use protocol::id::UploadId;
use protocol::time::{Span, Timestamp};

use super::view::{RenderedUnit, RunningJob, View};

/// Interval between lease renewals. A lease is revoked only this long after its end, so that a
/// renewal in transit can still arrive.
pub const HEARTBEAT: Span = Span::from_secs(3);
/// The scheduler aborts an idle upload on a running node only after this multiple of the expiry
/// time. Normally the node aborts it first, because only the node knows when the last chunk
/// arrived.
const EXPIRIES_OF_A_LIVE_NODE: u64 = 4;

/// A node that has not reported for this long is presumed lost, along with any data that only it
/// had.
pub const GONE_FOR: Span = Span::from_secs(20);

/// Unpublished results whose node is lost. They must be rendered again.
pub(super) fn lost_units(view: &View, now: Timestamp) -> impl Iterator<Item = &RenderedUnit> {
    view.rendered.iter().filter(move |unit| {
        view.nodes.get(&unit.node).is_none_or(|node| {
            let heard = node.seen_at.unwrap_or_default().max(view.leader_since);
            heard + GONE_FOR <= now
        })
    })
}

pub(super) fn expired_leases(view: &View, now: Timestamp) -> impl Iterator<Item = &RunningJob> {
    view.attempts().filter(move |job| is_expired(job, now))
}

pub(super) fn is_expired(job: &RunningJob, now: Timestamp) -> bool {
    job.lease_until + HEARTBEAT <= now
}

pub(super) fn expired_uploads(view: &View, now: Timestamp) -> impl Iterator<Item = UploadId> {
    view.uploads
        .iter()
        .filter(move |upload| {
            let node = view.nodes.get(&upload.node);
            let expiry = if node.is_some_and(|node| node.is_fresh(now)) {
                view.upload_expiry.saturating_mul(EXPIRIES_OF_A_LIVE_NODE)
            } else {
                view.upload_expiry
            };
            upload.opened_at + expiry <= now
        })
        .map(|upload| upload.id)
}
