//! Pure: decides what this node does about one original, from its view of the cluster.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::collections::{BTreeMap, BTreeSet};

use catalog::Catalog;
use catalog::archive::Tier;
use catalog::library::video::Video;
use catalog::placement::{Holding, Policy, Presence};
use catalog::render::job::Phase;
use protocol::id::NodeId;
use protocol::time::{Span, Timestamp};

use super::balance;
use crate::bandwidth::limit_at;
use node_cluster::node_status::{Table, is_online};

/// A node that has not reported for this long may be permanently lost, so its copies are replaced.
const GONE_AFTER: Span = Span::from_secs(600);
/// A node that should make a copy is stuck if it makes no progress for this long, plus the time
/// that the transfer takes at [`SLOW_BYTES_PER_S`].
const STUCK_AFTER_S: u64 = 60;
pub(super) const SLOW_BYTES_PER_S: u64 = 10_000_000;
/// The same for a restore from a cold archive. A bulk retrieval from Glacier takes up to two days.
const COLD_STUCK_AFTER: Span = Span::from_secs(3 * 24 * 3600);
/// A copy that hasn't crossed a slow link after this time is made at the holder's site first.
const LOCAL_COPY_AFTER: Span = Span::from_secs(5);
/// A link with this measured speed and no limit is about as fast as a copy within a site.
const FAST_BYTES_PER_S: u64 = 50_000_000;

/// What this node knows about the other nodes.
#[derive(Debug)]
pub(super) struct View {
    pub(super) me: NodeId,
    pub(super) now: Timestamp,
    /// When this node started. It has no reports from before then.
    pub(super) began: Timestamp,
    pub(super) reachable: BTreeSet<NodeId>,
    pub(super) reports: Table,
    /// Measured speeds of transfers from other nodes, in bytes per second.
    pub(super) speeds: BTreeMap<NodeId, u64>,
    /// The tapes that this node has loaded.
    pub(super) tapes: BTreeSet<String>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Work {
    /// Makes a copy; `is_remote` if it has to come from another site.
    Fetch { is_remote: bool },
    /// Makes a copy that lets a fuller node retire its own.
    Rebalance,
    /// Removes this node's copy once `keepers` have verified theirs.
    Retire { keepers: BTreeSet<NodeId> },
}

/// When to start the work.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) enum Start {
    #[default]
    Now,
    After(Span),
    /// When `nodes`, which should make the copy, have made no progress for `patience`.
    IfStuck {
        nodes: Vec<NodeId>,
        patience: Span,
    },
}

#[derive(Debug, Default)]
pub(super) struct Decision {
    pub(super) work: Option<Work>,
    pub(super) start: Start,
    /// Number of intact copies on reachable nodes. Originals with the fewest go first.
    pub(super) available: usize,
    /// Bytes that this node has yet to receive from other sites.
    pub(super) bytes_in: u64,
    /// Bytes that other sites have yet to receive from this node.
    pub(super) bytes_out: u64,
}

/// One original and the rule that applies to it.
struct Original<'a> {
    catalog: &'a Catalog,
    view: &'a View,
    video: &'a Video,
    policy: Policy,
    seed: Vec<u8>,
    holders: Vec<NodeId>,
    /// The reachable nodes that can supply it, including those that read external storage or an
    /// archive.
    sources: Vec<NodeId>,
}

impl View {
    pub(super) fn presence(&self, node: NodeId, size_bytes: u64) -> Presence {
        let report = self.reports.get(&node);
        if self.reachable.contains(&node) {
            let is_full = report.is_some_and(|report| {
                let needed_bytes = size_bytes.saturating_add(report.disk_reserve_bytes);
                report.disk_total_bytes > 0 && report.disk_free_bytes < needed_bytes
            });
            return if is_full {
                Presence::Full
            } else {
                Presence::Ready
            };
        }
        let heard = report.map_or(self.began, |report| report.at.max(self.began));
        // The sharing of a folder doesn't end by itself, so there is no point in waiting.
        let is_sharing = report.is_some_and(|report| {
            is_online(report, self.now) && !report.shares_originals_with.is_empty()
        });
        if !is_sharing && self.now.since(heard) < GONE_AFTER {
            Presence::Silent
        } else {
            Presence::Gone
        }
    }
}

pub(super) fn decide(catalog: &Catalog, view: &View, video: &Video) -> Decision {
    let Some(holding) = Holding::of(video).filter(|_| !video.is_unread()) else {
        return Decision::default();
    };
    let policy = balance::policy(catalog, view, &holding);
    // In-place media that needs no copy is copied only for renders, by its own service.
    if policy.copies == 0 {
        return Decision::default();
    }
    let mut sources = catalog.intact_suppliers(video);
    sources.retain(|node| view.reachable.contains(node));
    let original = Original {
        catalog,
        view,
        video,
        policy,
        seed: catalog.placement_seed(video),
        holders: holding.intact,
        sources,
    };
    original.decide()
}

impl Original<'_> {
    fn decide(&self) -> Decision {
        let me = self.view.me;
        let available = self
            .holders
            .iter()
            .filter(|node| self.sources.contains(node));
        let mut decision = Decision {
            available: available.count(),
            bytes_out: self.bytes_out(),
            ..Decision::default()
        };
        if let Some(keepers) = self.keepers() {
            decision.work = Some(Work::Retire { keepers });
        } else if let Some(start) = self.fetch_start() {
            let is_remote = !self.has_source_at(self.site(me));
            if is_remote && start == Start::Now {
                decision.bytes_in = self.video.size_bytes;
            }
            decision.work = Some(Work::Fetch { is_remote });
            decision.start = start;
        }
        decision
    }

    /// The nodes whose copies make this node's copy unnecessary, if it can be removed now.
    fn keepers(&self) -> Option<BTreeSet<NodeId>> {
        let me = self.view.me;
        if !self.video.copies.contains(&me) {
            return None;
        }
        let presence = |node| self.view.presence(node, self.video.size_bytes);
        let keepers = self
            .policy
            .keepers(&self.seed, &self.holders, me, &presence)?;
        // A running job may be reading this copy.
        let mut jobs = self.catalog.jobs_of_video(self.video.id);
        (!jobs.any(|job| job.state.phase() == Phase::Running)).then_some(keepers)
    }

    /// When this node should make a copy; `None` if it shouldn't.
    fn fetch_start(&self) -> Option<Start> {
        let me = self.view.me;
        if self.holders.contains(&me) || self.sources.is_empty() {
            return None;
        }
        let presence = |node| self.view.presence(node, self.video.size_bytes);
        let target = self.policy.target(&self.seed, &self.holders, &presence);
        let mut awaited: Vec<NodeId> = target.iter().copied().collect();
        awaited.retain(|node| !self.holders.contains(node));
        let is_local = self.has_source_at(self.site(me));
        let patience = Span::from_secs(STUCK_AFTER_S + self.video.size_bytes / SLOW_BYTES_PER_S);
        let if_stuck = |nodes, round: usize| Start::IfStuck {
            nodes,
            patience: patience.saturating_mul(round as u64),
        };
        if let Some(restorer) = self.restorer(&awaited) {
            if restorer == me {
                return Some(Start::Now);
            }
            if self.catalog.restores_from_cold(self.video) {
                return target.contains(&me).then(|| Start::IfStuck {
                    nodes: vec![restorer],
                    patience: COLD_STUCK_AFTER,
                });
            }
            if target.contains(&me) {
                return Some(if_stuck(vec![restorer], 1));
            }
        }
        if target.contains(&me) {
            // If a site needs several copies, only the first one crosses the link.
            awaited.retain(|node| !is_local && *node < me && self.site(*node) == self.site(me));
            return Some(match awaited.len() {
                0 => Start::Now,
                ahead => if_stuck(awaited, ahead),
            });
        }
        let fallbacks = self
            .policy
            .fallbacks(&self.seed, &self.holders, &target, &presence);
        let rank = fallbacks.iter().position(|node| *node == me)?;
        let slow = awaited
            .iter()
            .filter(|node| self.is_behind_slow_link(**node));
        let missing = self.policy.missing(&self.holders, &presence);
        if is_local && self.video.tier() != Tier::Restoring && rank < slow.count().min(missing) {
            return Some(Start::After(LOCAL_COPY_AFTER));
        }
        let round = rank.checked_div(awaited.len())? + 1;
        Some(if_stuck(awaited, round))
    }

    /// The node that makes the first copy of a restored original. The others copy it from there,
    /// because each read from an archive can cost money or wind a tape.
    fn restorer(&self, awaited: &[NodeId]) -> Option<NodeId> {
        if self.video.tier() != Tier::Restoring || !self.holders.is_empty() {
            return None;
        }

        // A tape is too slow for another node's ranged reads, so its own node makes a temporary copy.
        let is_cold = self.catalog.restores_from_cold(self.video);
        let others = self.policy.nodes.keys().filter(|_| is_cold);
        awaited
            .iter()
            .chain(others)
            .copied()
            .filter(|node| self.view.presence(*node, self.video.size_bytes) == Presence::Ready)
            .min_by_key(|node| !self.sources.contains(node))
    }

    /// Counts the original once for each site that will fetch it from this node. That includes
    /// sites that are offline.
    fn bytes_out(&self) -> u64 {
        if self.sources.iter().min() != Some(&self.view.me) {
            return 0;
        }
        let target = self
            .policy
            .target(&self.seed, &self.holders, &|_| Presence::Ready);
        let mut sites: BTreeSet<&str> = target.iter().map(|node| self.site(*node)).collect();
        for node in self.holders.iter().chain(&self.sources) {
            sites.remove(self.site(*node));
        }
        self.video.size_bytes.saturating_mul(sites.len() as u64)
    }

    /// Whether `node` has to fetch the original over a link that isn't known to be fast.
    fn is_behind_slow_link(&self, node: NodeId) -> bool {
        let is_limited = |node| {
            let site = self.catalog.site(self.site(node));
            site.is_some_and(|site| limit_at(site, self.view.now).is_some())
        };
        let speed = self.view.speeds.get(&node).copied().unwrap_or(0);
        !self.has_source_at(self.site(node))
            && (speed < FAST_BYTES_PER_S || is_limited(node) || is_limited(self.view.me))
    }

    fn has_source_at(&self, site: &str) -> bool {
        self.sources.iter().any(|node| self.site(*node) == site)
    }

    fn site(&self, node: NodeId) -> &str {
        self.catalog.node(node).map_or("", |node| &node.site)
    }
}
