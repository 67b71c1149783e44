//! Pure: determines from the catalogue which data a node must publish or remove.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::sync::Arc;

use catalog::Catalog;
use catalog::render::generation::{Generation, Stage};
use protocol::id::NodeId;
use protocol::job::Unit;

/// The work of one node. Everything but `units` is done by the leader.
#[derive(Debug, Default)]
pub(super) struct Pending {
    /// Units in this node's outbox, with the epochs of their attempts.
    pub(super) units: Vec<(Arc<Generation>, Unit, u32)>,
    /// Generations whose units are all published.
    pub(super) whole: Vec<Arc<Generation>>,
    pub(super) retired: Vec<Arc<Generation>>,
    /// Videos that are still being rendered and can already be watched.
    pub(super) growing: Vec<Arc<Generation>>,
}

impl Pending {
    pub(super) fn of(catalog: &Catalog, node: NodeId, is_leader: bool) -> Self {
        let mut pending = Self::default();
        for generation in catalog.generations_in(Stage::Building) {
            if is_leader && generation.is_whole() {
                pending.whole.push(Arc::clone(generation));
            } else if is_leader && !generation.is_of_clip() {
                pending.growing.push(Arc::clone(generation));
            }
        }
        let own = catalog.rendered_units_on(node);
        pending.units = own
            .map(|(generation, unit, epoch)| (Arc::clone(generation), unit, epoch))
            .collect();
        if is_leader {
            pending.retired = catalog
                .generations_in(Stage::Retired)
                .map(Arc::clone)
                .collect();
        }
        pending
    }
}
