//! Pure: decides where a rendered file is, and which units can be played before they are published.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::collections::BTreeSet;
use std::sync::Arc;

use catalog::Catalog;
use catalog::render::generation::{Generation, Stage, UnitState};
use media::hls::names;
use protocol::id::{BlobHash, NodeId};
use protocol::job::Unit;

use super::placement::{fingerprint, is_needed_at, storage_nodes};
use crate::origin::keys::Key;

/// Where to look for a file. Both lists of nodes can include this one.
#[expect(clippy::struct_excessive_bools, reason = "independent facts")]
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Lookup {
    /// The nodes to ask before the origin.
    pub before: Vec<NodeId>,
    /// The nodes to ask if the origin fails, is slow or lacks the file.
    pub after: Vec<NodeId>,
    /// Whether the video isn't in the catalogue yet, so that the origin has none of its files.
    pub skips_origin: bool,
    /// Whether the origin is failing, so that `before` includes the nodes with second copies.
    pub is_origin_failing: bool,
    /// Whether the key will always have the content that a local file has now.
    pub can_cache: bool,
    /// Whether the origin has the file too, so that nodes that seem offline can be skipped.
    pub(super) is_in_origin: bool,
    pub fingerprint: Option<BlobHash>,
}

impl Lookup {
    /// For a file that is in the origin and never changes.
    pub(crate) fn cacheable() -> Self {
        Self {
            can_cache: true,
            is_in_origin: true,
            ..Self::default()
        }
    }

    /// Returns `None` if only the origin can have the file. With `has_second_copies`, any voter or
    /// learner can have a published file.
    pub(super) fn of(
        catalog: &Catalog,
        me: NodeId,
        key: Key<'_>,
        has_second_copies: bool,
    ) -> Option<Self> {
        let generation = catalog.generation(key.generation)?;
        let site = &catalog.node(me)?.site;
        if is_offline_render(catalog, generation) {
            return Self::of_offline_render(catalog, me, generation, key);
        }

        let is_published = generation.stage == Stage::Published;
        let mut lookup = Self {
            can_cache: is_published || key.is_immutable(),
            is_in_origin: true,
            fingerprint: (is_published && !key.is_immutable()).then(|| fingerprint(generation)),
            ..Self::default()
        };

        // Hard-linked units of an unfinished generation may yet be replaced.
        if lookup.can_cache && is_needed_at(catalog, generation, site) {
            lookup.before = storage_nodes(catalog, site).map(|node| node.id).collect();
        }
        if has_second_copies {
            if lookup.can_cache && !lookup.before.contains(&me) {
                lookup.before.push(me);
            }
            let nodes = catalog.voters_and_learners().map(|node| node.id);
            lookup.after = nodes.filter(|node| !lookup.before.contains(node)).collect();
        }

        let outboxes = outboxes_with(catalog, generation, key);
        if !outboxes.is_empty() {
            lookup.is_in_origin = false;
            lookup.after.retain(|node| !outboxes.contains(node));
            lookup.before.retain(|node| !outboxes.contains(node));
            lookup.before.extend(outboxes);
        }

        (!lookup.before.is_empty() || !lookup.after.is_empty()).then_some(lookup)
    }

    fn of_offline_render(
        catalog: &Catalog,
        me: NodeId,
        generation: &Generation,
        key: Key<'_>,
    ) -> Option<Self> {
        let mut lookup = Self {
            before: vec![me],
            can_cache: key.is_immutable(),
            skips_origin: catalog.is_waiting_to_sync(generation.video),
            ..Self::default()
        };
        let renderer = generation.rendered_offline_on.filter(|node| *node != me);

        if lookup.skips_origin {
            lookup.before.extend(renderer);
            return Some(lookup);
        }
        let node = catalog.node(generation.rendered_offline_on?);
        let node = node.filter(|node| node.removed_at.is_none())?;
        if node.site == catalog.node(me)?.site {
            lookup.before.extend(renderer);
        } else {
            lookup.after.extend(renderer);
        }
        Some(lookup)
    }
}

/// The nodes whose outbox can have the file, while outboxes are played. A proxy is always read from
/// there, because its site can have it delivered before it has crossed the link.
fn outboxes_with(catalog: &Catalog, generation: &Generation, key: Key<'_>) -> BTreeSet<NodeId> {
    if !plays_outboxes(catalog, generation) && !generation.units.contains_key(&Unit::Proxy) {
        return BTreeSet::new();
    }

    let holders = generation.units.iter().filter_map(|(unit, state)| {
        let UnitState::Rendered { node, .. } = *state else {
            return None;
        };
        (key.is_immutable() || key.name == names::unit_manifest(*unit)).then_some(node)
    });
    holders.collect()
}

fn plays_outboxes(catalog: &Catalog, generation: &Generation) -> bool {
    catalog.origin().plays_outboxes && generation.stage == Stage::Building
}

/// Whether `generation` was started on a disconnected node, and isn't published yet.
pub fn is_offline_render(catalog: &Catalog, generation: &Generation) -> bool {
    (generation.stage == Stage::Building && generation.rendered_offline_on.is_some())
        || (generation.has_playlists() && catalog.is_waiting_to_sync(generation.video))
}

/// Whether nodes serve `unit` although it isn't in the origin yet: because it was rendered offline,
/// or because the origin's node is down. Only a result from offline has epoch 0.
pub fn is_served_early(catalog: &Catalog, generation: &Generation, unit: Unit) -> bool {
    let Some(UnitState::Rendered { epoch, .. }) = generation.units.get(&unit) else {
        return false;
    };
    match generation.rendered_offline_on {
        Some(_) => generation.stage == Stage::Building && *epoch == 0,
        None => plays_outboxes(catalog, generation),
    }
}

/// The generation as nodes serve it: units that are served early count as published, because the
/// edge reads them from the node that has them.
pub fn as_served(catalog: &Catalog, generation: &Arc<Generation>) -> Arc<Generation> {
    let is_offline =
        generation.stage == Stage::Building && generation.rendered_offline_on.is_some();
    if !is_offline && !plays_outboxes(catalog, generation) {
        return Arc::clone(generation);
    }

    let mut served = Generation::clone(generation);
    for (unit, state) in &generation.units {
        if let UnitState::Rendered { totals, .. } = *state
            && is_served_early(catalog, generation, *unit)
        {
            served.units.insert(*unit, UnitState::Published { totals });
        }
    }
    Arc::new(served)
}
