//! Pure: the placement rule for the copies of one original.
//!
//! Each node applies the rule to its own view of the cluster, and only adds or removes its own
//! copy. Views can differ, which costs surplus copies at worst: [`Policy::allows_removal`] doesn't
//! depend on a view, and `apply` checks it.

use std::collections::{BTreeMap, BTreeSet};

use protocol::cluster::rendezvous;
use protocol::id::{NodeId, ProjectId};

use super::{Holding, Source};
use crate::Catalog;
use crate::archive::Tier;
use crate::library::video::Video;

/// The state of a node, as another node sees it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Presence {
    /// It responds, and has space for the original.
    Ready,
    /// It responds, but has no space for the original.
    Full,
    /// It stopped responding recently. It gets no new copies, but its copies aren't replaced yet.
    Silent,
    /// It hasn't responded for so long that its copies are replaced.
    Gone,
}

/// The copies that a project requires, and the nodes that can store them.
///
/// In all methods, `holders` are the nodes with an intact copy, and `seed` orders equally good
/// nodes, so that originals are spread evenly.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Policy {
    /// The configured number of copies.
    pub copies: usize,
    /// The sites that must each hold a copy.
    pub sites: BTreeSet<String>,
    /// The voters and learners at allowed sites that aren't draining, with their sites.
    pub nodes: BTreeMap<NodeId, String>,
    /// The draining voters and learners at allowed sites.
    pub draining: BTreeMap<NodeId, String>,
    /// How full the nodes are that should get fewer copies. It is part of a node's view, so it is
    /// empty in `apply`.
    pub fill_percent: BTreeMap<NodeId, u64>,
}

impl Presence {
    pub const fn responds(self) -> bool {
        matches!(self, Self::Ready | Self::Full)
    }
}

impl Policy {
    /// The number of copies to keep. Offline nodes don't lower it.
    pub fn required(&self) -> usize {
        self.copies.min(self.nodes.len())
    }

    /// The number of copies that are missing, wherever they belong.
    pub fn missing(&self, holders: &[NodeId], presence: &impl Fn(NodeId) -> Presence) -> usize {
        let counted = holders
            .iter()
            .copied()
            .filter(|node| self.nodes.contains_key(node) && presence(*node) != Presence::Gone);
        self.required().saturating_sub(counted.count())
    }

    /// The nodes that should hold a copy now.
    pub fn target(
        &self,
        seed: &[u8],
        holders: &[NodeId],
        presence: &impl Fn(NodeId) -> Presence,
    ) -> BTreeSet<NodeId> {
        self.choose(seed, holders, |node| match presence(node) {
            Presence::Ready => true,
            Presence::Full | Presence::Silent => holders.contains(&node),
            Presence::Gone => false,
        })
    }

    /// The nodes that make a copy, in this order, if the nodes in `target` are slow or stuck. While
    /// copies are missing, any node can, starting with those beside a holder. Otherwise a copy is
    /// only being moved, and only nodes at its destination can.
    pub fn fallbacks(
        &self,
        seed: &[u8],
        holders: &[NodeId],
        target: &BTreeSet<NodeId>,
        presence: &impl Fn(NodeId) -> Presence,
    ) -> Vec<NodeId> {
        let is_short = self.missing(holders, presence) > 0;
        let awaited = target.iter().filter(|node| !holders.contains(node));
        let destinations = self.sites_of(awaited.copied());
        let sources = holders.iter().filter(|node| presence(**node).responds());
        let sources = self.sites_of(sources.copied());
        let mut nodes: Vec<_> = self
            .nodes
            .iter()
            .filter(|(node, _)| !holders.contains(node) && !target.contains(*node))
            .filter(|(node, _)| presence(**node) == Presence::Ready)
            .filter(|(_, site)| is_short || destinations.contains(site.as_str()))
            .collect();
        nodes.sort_by_cached_key(|(node, site)| {
            let is_far = !sources.contains(site.as_str());
            (is_far, rendezvous::score(seed, **node))
        });
        nodes.into_iter().map(|(node, _)| *node).collect()
    }

    /// The nodes that must verify their copies before `node` removes its own; `None` if it has to
    /// keep its copy.
    pub fn keepers(
        &self,
        seed: &[u8],
        holders: &[NodeId],
        node: NodeId,
        presence: &impl Fn(NodeId) -> Presence,
    ) -> Option<BTreeSet<NodeId>> {
        // A node in the target would fetch the original again.
        if self.target(seed, holders, presence).contains(&node) {
            return None;
        }
        let is_available = |other| holders.contains(&other) && presence(other).responds();
        let keepers = self.choose(seed, holders, is_available);
        self.allows_removal(node, &keepers).then_some(keepers)
    }

    /// A holder and a node that can take over its copy, among the pairs that pass `is_useful`.
    ///
    /// The holder is the one that [`Self::keepers`] lets go once the other node has its copy.
    /// Nodes with the same view find the same pair, so only one of them makes a copy.
    pub fn replacement(
        &self,
        seed: &[u8],
        holders: &[NodeId],
        presence: &impl Fn(NodeId) -> Presence,
        is_useful: impl Fn(NodeId, NodeId) -> bool,
    ) -> Option<(NodeId, NodeId)> {
        if !self.is_settled(holders) || !holders.iter().all(|node| presence(*node).responds()) {
            return None;
        }
        let mut others: Vec<NodeId> = self.nodes.keys().copied().collect();
        others.retain(|node| !holders.contains(node) && presence(*node) == Presence::Ready);
        others.sort_by_cached_key(|node| rendezvous::score(seed, *node));
        others.into_iter().find_map(|to| {
            let all: Vec<NodeId> = holders.iter().copied().chain([to]).collect();
            let keepers = self.choose(seed, &all, |node| all.contains(&node));
            let from = *holders.iter().find(|node| !keepers.contains(*node))?;
            (is_useful(from, to) && self.allows_removal(from, &keepers)).then_some((from, to))
        })
    }

    /// Whether intact copies on `keepers` make the one on `node` unnecessary.
    pub fn allows_removal(&self, node: NodeId, keepers: &BTreeSet<NodeId>) -> bool {
        // A drain can be undone, so it doesn't lower the number of copies that must remain.
        let required = self.copies.min(self.nodes.len() + self.draining.len());
        let covered = self.sites_of(keepers.iter().copied());
        let possible = self.sites_of(self.nodes.keys().copied().chain([node]));
        let mut sites = self.sites.iter().map(String::as_str);
        !keepers.contains(&node)
            && keepers.iter().all(|keeper| self.nodes.contains_key(keeper))
            && keepers.len() >= required.max(1)
            && sites.all(|site| covered.contains(site) || !possible.contains(site))
    }

    /// Whether no copy has to be added, moved or removed while all `holders` respond.
    pub fn is_settled(&self, holders: &[NodeId]) -> bool {
        let covered = self.sites_of(holders.iter().copied());
        let possible = self.sites_of(self.nodes.keys().copied());
        let mut sites = self.sites.iter().map(String::as_str);
        holders.len() == self.required()
            && holders.iter().all(|node| self.nodes.contains_key(node))
            && covered.len() == possible.len().min(self.required())
            && sites.all(|site| covered.contains(site) || !possible.contains(site))
    }

    /// Selects the best candidates: first one at each required site, then at sites without a copy.
    /// Among equals, a holder is preferred, so that no copy moves without a reason, and then the
    /// emptier node.
    fn choose(
        &self,
        seed: &[u8],
        holders: &[NodeId],
        is_candidate: impl Fn(NodeId) -> bool,
    ) -> BTreeSet<NodeId> {
        let mut candidates: Vec<_> = self
            .nodes
            .iter()
            .filter(|(node, _)| is_candidate(**node))
            .collect();
        candidates.sort_by_cached_key(|(node, _)| {
            let fill = self.fill_percent.get(*node).copied();
            (
                !holders.contains(node),
                fill,
                rendezvous::score(seed, **node),
            )
        });
        let mut covered = BTreeSet::new();
        let mut ranked = Vec::with_capacity(candidates.len());
        for (node, site) in candidates {
            let is_first_at_site = covered.insert(site);
            let is_required = is_first_at_site && self.sites.contains(site);
            ranked.push(((!is_required, !is_first_at_site), *node));
        }
        // The sort is stable, which keeps the order within each rank.
        ranked.sort_by_key(|(rank, _)| *rank);
        let best = ranked.into_iter().take(self.required());
        best.map(|(_, node)| node).collect()
    }

    fn sites_of(&self, nodes: impl Iterator<Item = NodeId>) -> BTreeSet<&str> {
        let site = |node: NodeId| self.nodes.get(&node).or_else(|| self.draining.get(&node));
        nodes.filter_map(site).map(String::as_str).collect()
    }
}

impl Catalog {
    /// The placement rule for originals with this holding.
    pub fn policy(&self, holding: &Holding) -> Policy {
        let rules = self.site_rules(holding.project);
        let copies = match holding.tier {
            Tier::Archived => 0,
            Tier::Nodes | Tier::Restoring => self.copies_for(holding.project, holding.source),
        };
        let mut policy = Policy {
            copies: usize::try_from(copies).unwrap_or(usize::MAX),
            sites: rules.originals.clone(),
            ..Policy::default()
        };
        for node in self.voters_and_learners() {
            if rules.excluded.contains(&node.site) {
                continue;
            }
            let nodes = if node.draining {
                &mut policy.draining
            } else {
                &mut policy.nodes
            };
            nodes.insert(node.id, node.site.clone());
        }
        policy
    }

    /// The configured number of copies, which is at least one for each required site.
    pub(crate) fn copies_for(&self, project: ProjectId, source: Source) -> u32 {
        let own = self.project(project).and_then(|project| project.copies);
        let copies = match source {
            // Once the external file is gone, the cluster's copies are the only ones.
            Source::Uploaded | Source::InPlaceMissing | Source::InPlaceUploaded => {
                self.copies_in(project)
            }
            Source::InPlace => own.unwrap_or(0),
        };
        let sites = self.site_rules(project).originals.len();
        copies.max(u32::try_from(sites).unwrap_or(u32::MAX))
    }

    /// The seed for a video's placement. Videos with the same original prefer the same nodes, so
    /// that they share their copies.
    pub fn placement_seed(&self, video: &Video) -> Vec<u8> {
        // The frame list of a sequence keeps changing, and must not move to other nodes each time.
        let blob = video.blob.filter(|_| video.sequence().is_none());
        match blob {
            Some(blob) => blob.as_bytes().to_vec(),
            None => video.id.as_uuid().as_bytes().to_vec(),
        }
    }
}
