//! Caches the local view: the replica plus the pending items.
//!
//! The first read after a change updates it. While the node is disconnected, the replica doesn't
//! change, so the view is built once and then updated item by item.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use catalog::Catalog;
use catalog::upload::offline::{Item, ItemId};
use parking_lot::{RwLock, RwLockReadGuard};
use protocol::id::NodeId;

use crate::raft::Handle;

/// While the node is connected, every log entry invalidates the view. It then includes files only
/// if there are at most this many items to insert again.
const REBUILT_ITEMS_MAX: usize = if cfg!(test) { 10 } else { 2_000 };

#[derive(Debug, Default)]
pub(crate) struct View(RwLock<Cache>);

#[derive(Debug, Default)]
struct Cache {
    /// The revision of the pending items.
    revision: u64,
    /// `None` if there are no pending items.
    base: Option<Base>,
    content: Content,
}

/// Everything besides the items that the view depends on.
#[derive(Debug, PartialEq, Eq)]
struct Base {
    replica_version: u64,
    /// The nodes that are offline; `None` while this node is disconnected.
    offline: Option<BTreeSet<NodeId>>,
}

#[derive(Debug, Default)]
enum Content {
    #[default]
    Replica,
    /// The view is too expensive, but users must stay signed in until their sessions have synced.
    Sessions(Vec<Arc<Item>>),
    Full {
        catalog: Arc<Catalog>,
        shown: BTreeMap<ItemId, Arc<Item>>,
    },
}

impl View {
    pub(crate) fn read<T>(&self, handle: &Handle, reader: impl FnOnce(&Catalog) -> T) -> T {
        let replica = handle.replica();
        replica.check_not_reading();
        if !self.cache().is_current(handle) {
            self.0.write().update(handle);
        }
        let cache = self.cache();
        let sessions = match &cache.content {
            Content::Full { catalog, .. } => {
                // With the lock, a long reader would delay an update and every reader behind it.
                let catalog = Arc::clone(catalog);
                drop(cache);
                return replica.read_copy(&catalog, reader);
            }
            Content::Sessions(sessions) => sessions.clone(),
            Content::Replica => Vec::new(),
        };
        drop(cache);
        replica.read(|catalog| {
            if sessions.is_empty() {
                return reader(catalog);
            }
            let mut copy = catalog.clone();
            for session in &sessions {
                copy.show(session);
            }
            reader(&copy)
        })
    }

    fn cache(&self) -> RwLockReadGuard<'_, Cache> {
        self.0.read()
    }
}

impl Base {
    fn of(handle: &Handle) -> Self {
        // After a restart, it takes a few seconds to confirm that the outage is still going on.
        let was_disconnected = handle.pending().disconnected_since().is_some();
        let is_connected =
            !handle.is_disconnected() && (!was_disconnected || handle.has_majority());
        Self {
            replica_version: handle.replica().version(),
            offline: is_connected.then(|| handle.offline(&[])),
        }
    }
}

impl Cache {
    fn is_current(&self, handle: &Handle) -> bool {
        self.revision == handle.pending().revision()
            && self
                .base
                .as_ref()
                .is_none_or(|base| *base == Base::of(handle))
    }

    fn update(&mut self, handle: &Handle) {
        // Another reader may have got the lock first.
        if self.is_current(handle) {
            return;
        }
        // Take the versions before the data, so that a concurrent change causes another update.
        let (revision, base) = (handle.pending().revision(), Base::of(handle));
        let changed = handle.pending().take_changed();
        self.revision = revision;
        if base.offline.is_none() && self.base.as_ref() == Some(&base) && self.apply(changed) {
            return;
        }
        // Take the items before the replica. An item is removed only after the replica has it, so
        // its video is in at least one of them.
        let items = handle.pending().items();
        let has_items = !items.is_empty();
        // Free the old view first, because it can be large.
        self.content = Content::Replica;
        self.content = build(handle, items, base.offline.as_ref());
        self.base = has_items.then_some(base);
    }

    /// Updates the view in place. Returns false if it has to be rebuilt.
    fn apply(&mut self, mut changed: Vec<(ItemId, Option<Arc<Item>>)>) -> bool {
        let Content::Full { catalog, shown } = &mut self.content else {
            return false;
        };
        changed.sort_by_key(|(_, item)| item.as_ref().map(|item| item.order()));
        for (id, new) in changed {
            match (shown.get(&id), new) {
                (None, None) => {}
                (Some(_), None) => return false,
                (Some(old), Some(new)) if !new.continues(old) => return false,
                (_, Some(new)) => {
                    Arc::make_mut(catalog).show(&new);
                    shown.insert(id, new);
                }
            }
        }
        true
    }
}

fn build(
    handle: &Handle,
    mut items: Vec<Arc<Item>>,
    offline: Option<&BTreeSet<NodeId>>,
) -> Content {
    let replica = handle.replica();
    if let Some(offline) = offline {
        // These can't sync now, so they would keep the view in use indefinitely.
        items.retain(|item| {
            item.is_complete()
                && (!offline.contains(&item.node()) || handle.pending().is_stored(item.id()))
        });
        let is_affordable = items.len() <= REBUILT_ITEMS_MAX;
        items.retain(|item| is_affordable || matches!(**item, Item::SignIn(_)));
        replica.read(|catalog| items.retain(|item| catalog.lacks(item)));
        if !is_affordable {
            return Content::Sessions(items);
        }
    }
    if items.is_empty() {
        return Content::Replica;
    }
    let mut catalog = replica.read(Catalog::clone);
    items.sort_by_key(|item| item.order());
    for item in &items {
        catalog.show(item);
    }
    let shown = items.into_iter().map(|item| (item.id(), item)).collect();
    let catalog = Arc::new(catalog);
    Content::Full { catalog, shown }
}
