//! Pure: decides where a rendered file is, and which units can be played before they are published.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::sync::Arc;

use catalog::Catalog;
use catalog::render::generation::{Generation, Stage, UnitState};
use protocol::id::{BlobHash, NodeId};
use protocol::job::Unit;

use super::placement::{fingerprint, is_needed_at, storage_nodes};
use super::store::Key;

/// The order in which the local renditions and the origin are tried.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Order {
    /// The video isn't in the catalogue yet, so the origin has none of its files.
    LocalOnly,
    LocalFirst,
    /// The local files are at another site.
    OriginFirst,
}

/// Where to look for a file, apart from this node's own store.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Lookup {
    pub order: Order,
    /// Whether the key will always have the content that a local file has now.
    pub can_cache: bool,
    pub(super) nodes: Vec<NodeId>,
    /// Whether the origin has the file too, so that nodes that seem offline can be skipped.
    pub(super) is_in_origin: bool,
    pub(super) fingerprint: Option<BlobHash>,
}

impl Lookup {
    /// Returns `None` if only the origin can have the file.
    pub(super) fn of(catalog: &Catalog, me: NodeId, key: Key<'_>) -> Option<Self> {
        let generation = catalog.generation(key.generation)?;
        let site = &catalog.node(me)?.site;
        let is_in_origin = !is_offline_render(catalog, generation);
        let mut nodes: Vec<NodeId> = Vec::new();
        let order = if is_in_origin {
            if !is_needed_at(catalog, generation, site) {
                return None;
            }
            // Hard-linked units of an unfinished generation may yet be replaced.
            if generation.stage != Stage::Published && !key.is_immutable() {
                return None;
            }
            nodes.extend(storage_nodes(catalog, site).map(|node| node.id));
            Order::LocalFirst
        } else if catalog.is_waiting_to_sync(generation.video) {
            nodes.extend(generation.rendered_offline_on);
            Order::LocalOnly
        } else {
            let node = catalog.node(generation.rendered_offline_on?);
            let node = node.filter(|node| node.removed_at.is_none())?;
            nodes.push(node.id);
            if node.site == *site {
                Order::LocalFirst
            } else {
                Order::OriginFirst
            }
        };
        nodes.retain(|node| *node != me);
        Some(Self {
            order,
            can_cache: is_in_origin || key.is_immutable(),
            nodes,
            is_in_origin,
            fingerprint: (is_in_origin && !key.is_immutable()).then(|| fingerprint(generation)),
        })
    }
}

/// Whether `generation` was started on a disconnected node, and isn't published yet.
pub fn is_offline_render(catalog: &Catalog, generation: &Generation) -> bool {
    (generation.stage == Stage::Building && generation.rendered_offline_on.is_some())
        || (generation.has_playlists() && catalog.is_waiting_to_sync(generation.video))
}

/// Whether `unit` was rendered offline and isn't in the origin yet. No other result has epoch 0.
pub fn is_adopted(generation: &Generation, unit: Unit) -> bool {
    let state = generation.units.get(&unit);
    generation.stage == Stage::Building
        && generation.rendered_offline_on.is_some()
        && matches!(state, Some(UnitState::Rendered { epoch: 0, .. }))
}

/// The generation as nodes serve it: adopted units count as published, because the edge reads them
/// from the node that rendered them.
pub fn with_adopted_units(generation: &Arc<Generation>) -> Arc<Generation> {
    if generation.stage != Stage::Building || generation.rendered_offline_on.is_none() {
        return Arc::clone(generation);
    }
    let mut served = Generation::clone(generation);
    for state in served.units.values_mut() {
        if let UnitState::Rendered {
            epoch: 0, totals, ..
        } = *state
        {
            *state = UnitState::Published { totals };
        }
    }
    Arc::new(served)
}
