//! What the mover has copied so far, and what is left.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use catalog::render::generation::Generation;
use node_storage::origin::Origin;
use protocol::id::GenerationId;

use super::copy;

pub(super) type Generations = BTreeMap<GenerationId, Arc<Generation>>;

/// What the mover remembers between its attempts at one move.
#[derive(Default)]
pub(super) struct Progress {
    /// The new origin, once it has the cluster's marker.
    pub(super) target: Option<Origin>,
    pub(super) copied: BTreeMap<GenerationId, Copied>,
    /// The time that has followed the last pause, if that was too short.
    pub(super) rest: Option<Duration>,
    /// The generations that have been checked after the switch.
    pub(super) filled: BTreeSet<GenerationId>,
}

/// A generation as it was when it was copied.
pub(super) struct Copied {
    pub(super) generation: Arc<Generation>,
    /// False if the old origin lacked some of its files.
    pub(super) is_complete: bool,
}

impl Progress {
    /// The generations among `all` with published files that haven't been copied, each with its
    /// earlier state that the new origin has. Units that are only rendered are no change.
    pub(super) fn changes(
        &self,
        all: &Generations,
    ) -> Vec<(Arc<Generation>, Option<Arc<Generation>>)> {
        let changes = all.values().filter_map(|generation| {
            let copied = self.copied.get(&generation.id);
            // Lost units are rendered again under the same names, so the earlier copy doesn't count.
            let copied =
                copied.filter(|it| published_bytes(&it.generation, Some(generation)).is_none());
            let is_copied = copied.is_some_and(|Copied { generation: it, .. }| {
                it.stage == generation.stage && published_bytes(generation, Some(it)).is_none()
            });

            let base = copied
                .filter(|it| it.is_complete)
                .map(|it| Arc::clone(&it.generation));
            (!is_copied).then(|| (Arc::clone(generation), base))
        });
        changes.collect()
    }
}

/// The size of the published units that the earlier state `copied` lacks; `None` if there are none.
pub(super) fn published_bytes(generation: &Generation, copied: Option<&Generation>) -> Option<u64> {
    let sizes = copy::new_units(generation, copied).map(|(_, size_bytes)| size_bytes);
    sizes.reduce(u64::saturating_add)
}
