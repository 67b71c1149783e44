//! Pure: estimates the transfer of an original to a node, and decides whether it is worthwhile.

use std::collections::BTreeSet;

use protocol::id::NodeId;

use super::obstacle::Rules;
use super::view::{NodeView, WaitingJob};
use crate::render::job::Class;

/// If transferring the original takes longer than this, only a few nodes fetch it. Otherwise many
/// nodes would each fetch the whole original to render a few seconds of video.
const LONG_TRANSFER_MS: u64 = 60_000;
/// Largest original that is fetched in full for an audio or poster job, if a node that already has
/// it could run the job.
const LIGHT_SOURCE_MAX_BYTES: u64 = 1 << 30;
/// Maximum number of nodes without a copy that render a video whose transfer exceeds
/// `LONG_TRANSFER_MS`.
const FETCHERS_MAX: usize = 2;
/// An audio piece that reads only its own part of the original may spend this long fetching it.
/// Otherwise all the audio of a long video would queue on the few nodes that have a copy.
const SHORT_TRANSFER_MS: u64 = 5000;
/// Assumed speed of an unmeasured link between two sites: 20 Mbit/s. Guessing too low leaves a few
/// jobs at the local site, whereas guessing too high can delay a short video by minutes.
const REMOTE_BYTES_PER_S: u64 = 2_500_000;

/// The transfers that one job would need.
pub(super) struct Transfers<'a> {
    job: &'a WaitingJob,
    /// The online nodes that have the original.
    holders: Vec<&'a NodeView>,
    /// The nodes that are rendering the video, if no others should start a long transfer.
    pub only: Option<&'a BTreeSet<NodeId>>,
    waits_for_holder: bool,
}

impl<'a> Transfers<'a> {
    pub(super) fn of(
        rules: Rules<'a>,
        job: &'a WaitingJob,
        at_work: Option<&'a BTreeSet<NodeId>>,
    ) -> Self {
        Self {
            job,
            holders: rules.holders(job).collect(),
            only: at_work.filter(|nodes| {
                let fetchers = nodes.iter().filter(|node| !job.copies.contains(node));
                fetchers.take(FETCHERS_MAX).count() == FETCHERS_MAX
            }),
            // Light jobs read much for the little that they compute. They wait for a node that has
            // the original, unless the transfer is only a small part of their time.
            waits_for_holder: job.class != Class::Bulk && rules.holder_can_run(job),
        }
    }

    /// Whether `node`, which would render the job in `rendering_ms`, should fetch the original.
    pub(super) fn allow(&self, node: &NodeView, rendering_ms: u64) -> bool {
        let (job, transfer_ms) = (self.job, self.ms(node));
        if self.waits_for_holder {
            let reads_part = job.source_bytes < job.original_bytes;
            return transfer_ms == 0
                || (reads_part && transfer_ms <= SHORT_TRANSFER_MS)
                || (job.source_bytes <= LIGHT_SOURCE_MAX_BYTES
                    && transfer_ms.saturating_mul(4) <= rendering_ms);
        }
        transfer_ms <= LONG_TRANSFER_MS || self.only.is_none_or(|nodes| nodes.contains(&node.id))
    }

    /// Whether `node` would fetch the original from another site.
    pub(super) fn is_remote(&self, node: &NodeView) -> bool {
        !self.holders.is_empty() && self.holders.iter().all(|holder| holder.site != node.site)
    }

    /// Time for the transfer of the original to `node`, which prefers sources at its own site.
    pub(super) fn ms(&self, node: &NodeView) -> u64 {
        if self.job.copies.is_empty() || self.job.copies.contains(&node.id) {
            return 0;
        }
        let is_remote = self.is_remote(node);
        let sources = (self.holders.iter()).filter(|holder| is_remote || holder.site == node.site);
        // A measurement in the opposite direction is better than a guess.
        let measured = sources.filter_map(|holder| {
            let inbound = node.links.get(&holder.id);
            inbound.or_else(|| holder.links.get(&node.id)).copied()
        });
        let assumed = if is_remote {
            REMOTE_BYTES_PER_S
        } else {
            node.link_bytes_per_s
        };
        self.job.source_bytes.saturating_mul(1000) / measured.max().unwrap_or(assumed).max(1)
    }
}
