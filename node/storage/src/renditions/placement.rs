//! Pure: decides which nodes store a generation's files: one at each site that gets them in advance,
//! and one for the second copy of an origin on a node's disk.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::collections::{BTreeMap, BTreeSet};

use catalog::Catalog;
use catalog::cluster::node::{Node, Role};
use catalog::cluster::origin::Step;
use catalog::command::UnitTotals;
use catalog::render::generation::{Generation, Stage, UnitState};
use protocol::cluster::node_status::StatusReport;
use protocol::cluster::origin::Location;
use protocol::cluster::rendezvous;
use protocol::id::{BlobHash, GenerationId, NodeId, ProjectId, VideoId};
use protocol::time::{Span, Timestamp};

/// Another node takes over from one that has not reported for this long.
const GONE_FOR: Span = Span::from_secs(600);
/// A node with less room than this is full, and leaves new renditions to the others.
const ROOM_MIN_BYTES: u64 = 256 << 20;

/// What this node has to store, and the nodes that it shares that work with.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Rule {
    /// The projects whose renditions its site gets in advance.
    projects: BTreeSet<ProjectId>,
    /// The node with the origin, if second copies are needed.
    host: Option<NodeId>,
    /// The step of a move of the origin. It may need the second copies, so they all stay.
    moving: Option<Step>,
    /// The voters and learners whose copies count.
    holders: BTreeSet<NodeId>,
    /// The holders that have room for more.
    with_room: BTreeSet<NodeId>,
}

/// One required copy of a generation.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Duty {
    /// The nodes whose copy would count.
    pub holders: BTreeSet<NodeId>,
    /// The node that fetches it if none has.
    pub fetcher: Option<NodeId>,
    pub is_second_copy: bool,
}

impl Rule {
    /// The rule for `me`; `host` comes from [`host`]. A node counts as present until `GONE_FOR`
    /// after `began`, because its reports need time to arrive.
    pub(super) fn of(
        catalog: &Catalog,
        (me, host): (NodeId, Option<NodeId>),
        reports: &BTreeMap<NodeId, StatusReport>,
        now: Timestamp,
        began: Timestamp,
    ) -> Self {
        let Some(own) = catalog.node(me).filter(|node| node.role != Role::Worker) else {
            return Self::default();
        };
        let projects: BTreeSet<ProjectId> = catalog
            .projects()
            .map(|project| project.id)
            .filter(|project| catalog.site_rules(*project).renditions.contains(&own.site))
            .collect();
        let moving = catalog.origin().step();
        if projects.is_empty() && host.is_none() {
            return Self {
                moving,
                ..Self::default()
            };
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
        let holders: BTreeSet<NodeId> = catalog
            .voters_and_learners()
            .filter(|node| !node.draining && (host.is_some() || node.site == own.site))
            .map(|node| node.id)
            .filter(is_present)
            .collect();

        Self {
            projects,
            host,
            moving,
            with_room: holders.iter().copied().filter(has_room).collect(),
            holders,
        }
    }

    /// Whether this node may have to fetch any video.
    pub(super) fn concerns_any(&self) -> bool {
        self.host.is_some() || !self.projects.is_empty()
    }

    /// Whether this node may have to fetch the videos of `project`.
    pub(super) fn concerns(&self, project: ProjectId) -> bool {
        self.host.is_some() || self.projects.contains(&project)
    }

    pub(super) const fn is_moving(&self) -> bool {
        self.moving.is_some()
    }

    /// Whether the files of a generation can be of use on `me`.
    pub(super) fn is_useful(
        &self,
        catalog: &Catalog,
        me: NodeId,
        video: VideoId,
        id: GenerationId,
    ) -> bool {
        let has_second_copies = self.host.is_some() || self.is_moving();
        let Some(generation) = catalog.generation(id) else {
            return has_second_copies && catalog.is_in_trash(video, id);
        };

        (generation.stage == Stage::Building && generation.rendered_offline_on.is_some())
            || is_for_site(catalog, me, generation)
            || (has_second_copies && can_be_second_copy(catalog, me, generation))
    }

    /// The copies of a published generation in which `me` takes part.
    pub(super) fn duties(
        &self,
        catalog: &Catalog,
        me: NodeId,
        generation: &Generation,
    ) -> Vec<Duty> {
        let for_site = is_for_site(catalog, me, generation);
        let for_site = for_site.then(|| self.site_duty(catalog, me, generation));

        let host = self
            .host
            .filter(|_| can_be_second_copy(catalog, me, generation));
        let second = host.map(|host| self.second_duty(catalog, host, generation));
        for_site.into_iter().chain(second).collect()
    }

    /// The node that rendered the generation offline keeps it for its site.
    fn site_duty(&self, catalog: &Catalog, me: NodeId, generation: &Generation) -> Duty {
        let holders = at_site_of(catalog, me, &self.holders);
        let fetchers = &holders & &self.with_room;
        let renderer = generation.rendered_offline_on;
        let renderer = renderer.filter(|node| fetchers.contains(node));

        Duty {
            fetcher: renderer.or_else(|| choose(generation, &fetchers)),
            holders,
            is_second_copy: false,
        }
    }

    /// A second copy stays at the origin's site if possible, so that it doesn't cross a link.
    fn second_duty(&self, catalog: &Catalog, host: NodeId, generation: &Generation) -> Duty {
        let mut holders = self.holders.clone();
        holders.retain(|node| *node != host && can_be_second_copy(catalog, *node, generation));
        let fetchers = &holders & &self.with_room;

        // If no node has room, one still tries, and raises an alert.
        let choices = [&at_site_of(catalog, host, &fetchers), &fetchers, &holders];
        let fetcher = choices.iter().find_map(|nodes| choose(generation, nodes));
        Duty {
            // An origin that is being filled may not have the files yet.
            fetcher: fetcher.filter(|_| self.moving != Some(Step::Filling)),
            holders,
            is_second_copy: true,
        }
    }
}

/// Chooses by rendezvous hashing, so that a video's files stay together.
fn choose(generation: &Generation, nodes: &BTreeSet<NodeId>) -> Option<NodeId> {
    let video = generation.video.as_uuid().as_bytes();
    let score = |node: &NodeId| rendezvous::score(video, *node);
    nodes.iter().copied().min_by_key(score)
}

fn at_site_of(catalog: &Catalog, node: NodeId, nodes: &BTreeSet<NodeId>) -> BTreeSet<NodeId> {
    let site = |id: NodeId| catalog.node(id).map(|node| &node.site);
    let nodes = nodes.iter().copied();
    nodes.filter(|other| site(*other) == site(node)).collect()
}

/// The node that has the origin at `location` on its disk, if other nodes can keep second copies.
/// It may have been removed as lost.
pub fn host(catalog: &Catalog, location: &Location) -> Option<NodeId> {
    let name = location.host()?;
    let own = catalog.voters_and_learners().find(|node| node.name == name);
    let has_others = catalog.voters_and_learners().any(|node| node.name != name);
    has_others.then(|| own.map(|node| node.id).unwrap_or_default())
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
pub(super) fn is_for_site(catalog: &Catalog, me: NodeId, generation: &Generation) -> bool {
    let node = catalog.node(me).filter(|node| node.role != Role::Worker);
    node.is_some_and(|node| is_needed_at(catalog, generation, &node.site))
}

/// Whether `node` is allowed to have the second copy of `generation`. Pieces get none, because they
/// are deleted once they are joined.
pub(super) fn can_be_second_copy(catalog: &Catalog, node: NodeId, generation: &Generation) -> bool {
    let node = catalog.node(node).filter(|node| node.role != Role::Worker);
    let found = node.zip(catalog.original(generation.video));

    found.is_some_and(|(node, video)| {
        generation.stage != Stage::Retired
            && !generation.is_of_pieces()
            && (!generation.counts_as_original
                || catalog.allows_original_at(video.project, &node.site))
    })
}

/// The size of the units that have been rendered.
pub fn size_bytes(generation: &Generation) -> u64 {
    let totals = generation.units.values().copied().filter_map(totals);
    totals.map(|totals| totals.size_bytes).sum()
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
