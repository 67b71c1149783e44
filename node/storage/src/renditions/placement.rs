//! Pure: decides which node of a site stores the renditions that the site gets in advance.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::collections::{BTreeMap, BTreeSet};

use catalog::Catalog;
use catalog::cluster::node::{Node, Role};
use catalog::command::UnitTotals;
use catalog::render::generation::{Generation, Stage, UnitState};
use protocol::cluster::node_status::StatusReport;
use protocol::cluster::rendezvous;
use protocol::id::{BlobHash, GenerationId, NodeId, ProjectId};
use protocol::time::{Span, Timestamp};

/// Another node takes over from one that has not reported for this long.
const GONE_FOR: Span = Span::from_secs(600);
/// A node with less room than this is full, and leaves new renditions to the others.
const ROOM_MIN_BYTES: u64 = 256 << 20;

/// The projects whose renditions a site stores, and the nodes that can store them.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Rule {
    pub projects: BTreeSet<ProjectId>,
    /// The nodes whose copies count.
    pub holders: BTreeSet<NodeId>,
    /// The holders that have room for more.
    fetchers: BTreeSet<NodeId>,
}

impl Rule {
    /// The rule for the site of `me`. A node counts as present until `GONE_FOR` after `began`,
    /// because its reports need time to arrive.
    pub(super) fn of(
        catalog: &Catalog,
        me: NodeId,
        reports: &BTreeMap<NodeId, StatusReport>,
        now: Timestamp,
        began: Timestamp,
    ) -> Self {
        let Some(site) = catalog.node(me).map(|node| &node.site) else {
            return Self::default();
        };
        let projects: BTreeSet<ProjectId> = catalog
            .projects()
            .map(|project| project.id)
            .filter(|project| catalog.site_rules(*project).renditions.contains(site))
            .collect();
        if projects.is_empty() {
            return Self::default();
        }
        let is_present = |id: &NodeId| {
            let heard = reports.get(id).map_or(began, |report| report.at.max(began));
            *id == me || now.since(heard) < GONE_FOR
        };
        let has_room = |id: &NodeId| {
            reports.get(id).is_none_or(|report| {
                let free_bytes = report.free_for_renders_bytes();
                let room_bytes = room_bytes(free_bytes, report.disk_reserve_bytes);
                report.disk_total_bytes == 0 || room_bytes >= ROOM_MIN_BYTES
            })
        };
        let holders: BTreeSet<NodeId> = storage_nodes(catalog, site)
            .filter(|node| !node.draining)
            .map(|node| node.id)
            .filter(is_present)
            .collect();
        Self {
            projects,
            fetchers: holders.iter().copied().filter(has_room).collect(),
            holders,
        }
    }

    /// The node that fetches `generation`: the one that rendered it offline, or else one chosen by
    /// rendezvous hashing.
    pub(super) fn fetcher(&self, generation: &Generation) -> Option<NodeId> {
        let video = generation.video.as_uuid().as_bytes();
        let score = |node: &NodeId| rendezvous::score(video, *node);

        let renderer = generation
            .rendered_offline_on
            .filter(|it| self.fetchers.contains(it));
        renderer.or_else(|| self.fetchers.iter().copied().min_by_key(score))
    }
}

/// The disk space that renditions can use. They leave twice the reserve, so that uploads and renders
/// still have room when they have used it up.
pub(super) const fn room_bytes(free_bytes: u64, reserve_bytes: u64) -> u64 {
    free_bytes.saturating_sub(reserve_bytes.saturating_mul(2))
}

/// The voters and learners at `site`.
pub(super) fn storage_nodes<'a>(
    catalog: &'a Catalog,
    site: &'a str,
) -> impl Iterator<Item = &'a Node> {
    let nodes = catalog.permanent_members();
    nodes.filter(move |node| node.role != Role::Worker && node.site == site)
}

/// Whether the project of `generation` wants it at `site`.
pub(super) fn is_needed_at(catalog: &Catalog, generation: &Generation, site: &str) -> bool {
    let video = catalog.original(generation.video);
    video.is_some_and(|video| catalog.site_rules(video.project).renditions.contains(site))
        && generation.stage != Stage::Retired
        && generation.has_playlists()
}

/// Whether `me` is a voter or learner at a site that should have `generation`.
pub(super) fn can_keep(catalog: &Catalog, me: NodeId, generation: GenerationId) -> bool {
    let found = catalog.node(me).zip(catalog.generation(generation));
    found.is_some_and(|(node, generation)| {
        node.role != Role::Worker && is_needed_at(catalog, generation, &node.site)
    })
}

/// The totals of a unit that has been rendered.
pub(super) const fn totals(state: UnitState) -> Option<UnitTotals> {
    match state {
        UnitState::Pending => None,
        UnitState::Rendered { totals, .. } | UnitState::Published { totals } => Some(totals),
    }
}

/// Identifies the results that a generation consists of. A generation whose files were lost is
/// rendered again under the same id.
pub(super) fn fingerprint(generation: &Generation) -> BlobHash {
    let mut hasher = blake3::Hasher::new();
    for totals in generation.units.values().copied().filter_map(totals) {
        hasher.update(&totals.objects.to_be_bytes());
        hasher.update(&totals.size_bytes.to_be_bytes());
    }
    BlobHash::from(hasher.finalize())
}
