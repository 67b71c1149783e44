//! Pure: estimates the transfer of an original to a node, and decides whether it is worthwhile.

use std::collections::{BTreeMap, BTreeSet};

use protocol::id::NodeId;
use protocol::job::Priority;

use super::obstacle::{Rules, disk_obstacle};
use super::view::{NodeView, View, WaitingJob};
use crate::render::job::{Class, Work};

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
/// A job may finish this much later, to run on a worker that has already fetched its original (delay
/// scheduling). The estimate of a transfer doesn't include what it costs the sender and other jobs.
pub(super) const CACHED_DELAY_MS: u64 = 5000;
/// How long a render of low priority waits for such a worker. No viewer needs its result.
const CACHED_DELAY_LOW_MS: u64 = 20_000;
/// Assumed speed of an unmeasured link between two sites: 20 Mbit/s. Guessing too low leaves a few
/// jobs at the local site, whereas guessing too high can delay a short video by minutes.
const REMOTE_BYTES_PER_S: u64 = 2_500_000;

/// The number of attempts that read an original over each site's link, by direction.
#[derive(Default)]
pub(super) struct LinkUse<'a> {
    outbound: BTreeMap<&'a str, u64>,
    inbound: BTreeMap<&'a str, u64>,
}

impl<'a> LinkUse<'a> {
    pub(super) fn of(view: &'a View) -> Self {
        let mut links = Self::default();
        for (from, to) in &view.remote_reads {
            links.add(from, to);
        }
        links
    }

    pub(super) fn add(&mut self, from: &'a str, to: &'a str) {
        *self.outbound.entry(from).or_default() += 1;
        *self.inbound.entry(to).or_default() += 1;
    }

    /// The number of attempts with which another one would share the busier of the two links.
    fn rivals(&self, from: &str, to: &str) -> u64 {
        let (outbound, inbound) = (self.outbound.get(from), self.inbound.get(to));
        outbound.max(inbound).copied().unwrap_or(0)
    }
}

/// The transfer of an original to one node.
#[derive(Clone, Copy, Default)]
pub(super) struct Transfer {
    /// The node that sends it, if that is at another site.
    pub remote_source: Option<NodeId>,
    /// Its duration, while it shares the link with the other attempts.
    pub ms: u64,
    /// Its duration on an idle link.
    unshared_ms: u64,
}

/// The transfers that one job would need.
pub(super) struct Transfers<'a> {
    job: &'a WaitingJob,
    site_limits: &'a BTreeMap<String, u64>,
    links: &'a LinkUse<'a>,
    /// The online nodes that have the original.
    holders: Vec<&'a NodeView>,
    /// The pool workers that have fetched it for an earlier job.
    pub cached_on: &'a [NodeId],
    /// The nodes that are rendering the video, if no others should start a long transfer.
    pub only: Option<&'a BTreeSet<NodeId>>,
    /// Whether it waits for one of `cached_on`.
    waits_for_cache: bool,
    waits_for_holder: bool,
    /// The same for a node at a holder's site. It applies only to nodes at other sites.
    waits_for_site: bool,
}

impl<'a> Transfers<'a> {
    pub(super) fn of(
        rules: Rules<'a>,
        job: &'a WaitingJob,
        at_work: Option<&'a BTreeSet<NodeId>>,
        links: &'a LinkUse<'a>,
    ) -> Self {
        // Light jobs read much for the little that they compute. They wait for a node that has the
        // original, unless the transfer is only a small part of their time.
        let is_light = job.class != Class::Bulk;
        let waits_for_holder = is_light && rules.holder_can_run(job);
        Self {
            job,
            site_limits: &rules.view.site_limits,
            links,
            holders: rules.holders(job).collect(),
            cached_on: rules.view.cached_on(job),
            only: at_work.filter(|nodes| {
                let fetchers = nodes.iter().filter(|node| !job.copies.contains(node));
                fetchers.take(FETCHERS_MAX).count() == FETCHERS_MAX
            }),
            waits_for_cache: waits_for_cache(rules, job),
            waits_for_holder,
            waits_for_site: waits_for_holder || (is_light && rules.holders_site_can_run(job)),
        }
    }

    /// Whether `node`, which would render the job in `rendering_ms`, should fetch the original.
    pub(super) fn allow(&self, node: &NodeView, rendering_ms: u64) -> bool {
        if self.waits_for_cache {
            return self.has_original(node);
        }
        let (job, transfer) = (self.job, self.to(node));
        // The parts that a pull reads are as large as its result, which may have to cross back.
        if job.is_pull && self.waits_for_site && transfer.remote_source.is_some() {
            return false;
        }
        if self.waits_for_holder || (self.waits_for_site && transfer.remote_source.is_some()) {
            let reads_part = job.source_bytes < job.original_bytes;
            return transfer.ms == 0
                || (reads_part && transfer.ms <= SHORT_TRANSFER_MS)
                || (job.source_bytes <= LIGHT_SOURCE_MAX_BYTES
                    && transfer.ms.saturating_mul(4) <= rendering_ms);
        }
        transfer.unshared_ms <= LONG_TRANSFER_MS
            || self.only.is_none_or(|nodes| nodes.contains(&node.id))
    }

    /// Whether an online node at the site of `node` has the original.
    pub(super) fn is_at_site_of(&self, node: &NodeView) -> bool {
        self.holders.iter().any(|holder| holder.site == node.site)
    }

    /// Whether `node` would fetch an original that a pool worker has already fetched. The pieces of a
    /// video fetch only their own frames, and spread over the farm at once.
    pub(super) fn repeats_transfer(&self, node: &NodeView) -> bool {
        !self.cached_on.is_empty() && !self.job.is_one_of_several && !self.has_original(node)
    }

    fn has_original(&self, node: &NodeView) -> bool {
        self.job.copies.contains(&node.id) || self.cached_on.contains(&node.id)
    }

    /// Estimates the transfer of the original to `node`, which prefers sources at its own site.
    pub(super) fn to(&self, node: &NodeView) -> Transfer {
        if self.job.copies.is_empty() || self.has_original(node) {
            return Transfer::default();
        }
        let is_local = self.is_at_site_of(node);
        let sources = self
            .holders
            .iter()
            .filter(|holder| !is_local || holder.site == node.site);
        // A measurement in the opposite direction is better than a guess.
        let measured = |holder: &NodeView| {
            let inbound = node.links.get(&holder.id);
            inbound.or_else(|| holder.links.get(&node.id)).copied()
        };
        let source = sources.copied().max_by_key(|holder| measured(holder));
        let speed = source.and_then(measured);
        let (bytes_per_s, rivals) = match source.filter(|_| !is_local) {
            None => (speed.unwrap_or(node.link_bytes_per_s), 0),
            Some(source) => {
                let limits = [&source.site, &node.site].map(|site| self.site_limits.get(site));
                let limits = limits.into_iter().flatten().copied();
                (
                    limits.fold(speed.unwrap_or(REMOTE_BYTES_PER_S), u64::min),
                    self.links.rivals(&source.site, &node.site),
                )
            }
        };
        let unshared_ms = self.job.source_bytes.saturating_mul(1000) / bytes_per_s.max(1);
        Transfer {
            remote_source: source.filter(|_| !is_local).map(|source| source.id),
            ms: unshared_ms.saturating_mul(rivals + 1),
            unshared_ms,
        }
    }
}

/// Whether `job` waits for a pool worker that has its original. A light job always does, because it
/// would spend most of its time fetching. A render does for its first seconds in the queue,
/// unless it is urgent.
fn waits_for_cache(rules: Rules<'_>, job: &WaitingJob) -> bool {
    let is_light = matches!(job.work, Work::Audio | Work::Stills | Work::Subtitles);
    let delay_ms = match job.priority {
        Priority::High => 0,
        Priority::Normal => CACHED_DELAY_MS,
        Priority::Low => CACHED_DELAY_LOW_MS,
    };
    let is_new_render = job.class == Class::Bulk
        && !job.is_one_of_several
        && rules.now.since(job.due).as_millis() < delay_ms;
    let can_run = |node: &NodeView| {
        rules.lasting_obstacle(node, job).is_none()
            && disk_obstacle(node, node.load.result_bytes, job).is_none()
            && !node.barred.contains_key(&job.work)
    };

    let mut workers = rules.view.cached_on(job).iter();
    (is_light || is_new_render)
        && !job.class.is_on_demand()
        && job.failed.is_none()
        && workers.any(|id| rules.view.nodes.get(id).is_some_and(can_run))
}
