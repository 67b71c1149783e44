//! Pure: computes the updates that bring one peer up to date with this node's own items.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bincode::enc::write::SizeWriter;
use catalog::upload::offline::{Item, ItemId};

use super::wire::Update;

/// A page ends after the item with which it reaches this size.
const PAGE_BYTES: usize = if cfg!(test) { 200 } else { 128 << 10 };
const REMOVED_PER_PAGE: usize = if cfg!(test) { 2 } else { 2048 };

/// The items that a peer has. After a failed update, start again with the default.
#[derive(Debug, Default)]
pub(super) struct Feed {
    sequence: u64,
    sent: BTreeMap<ItemId, Arc<Item>>,
    is_complete: bool,
}

impl Feed {
    /// Whether the peer knows that this node has no items.
    pub(super) fn is_empty(&self) -> bool {
        self.is_complete && self.sent.is_empty()
    }

    /// The next update; `None` if the peer is up to date, unless `is_forced`.
    pub(super) fn next(
        &mut self,
        items: &[Arc<Item>],
        applied: u64,
        is_forced: bool,
    ) -> Option<Update> {
        let ids: BTreeSet<ItemId> = items.iter().map(|item| item.id()).collect();
        let gone = self.sent.keys().filter(|id| !ids.contains(id));
        let removed: Vec<ItemId> = gone.take(REMOVED_PER_PAGE).copied().collect();
        for id in &removed {
            self.sent.remove(id);
        }
        let mut is_last = removed.len() < REMOVED_PER_PAGE;
        let (mut changed, mut bytes) = (Vec::new(), 0);
        for item in items {
            if self.sent.get(&item.id()) == Some(item) {
                continue;
            }
            if bytes >= PAGE_BYTES {
                is_last = false;
                break;
            }
            bytes += encoded_size(item);
            changed.push(Item::clone(item));
            self.sent.insert(item.id(), Arc::clone(item));
        }
        if changed.is_empty() && removed.is_empty() && self.is_complete && !is_forced {
            return None;
        }
        self.is_complete = is_last;
        self.sequence += 1;
        Some(Update {
            sequence: self.sequence - 1,
            changed,
            removed,
            is_last,
            applied,
        })
    }
}

fn encoded_size(item: &Item) -> usize {
    let mut size = SizeWriter::default();
    let encoded = bincode::encode_into_writer(item, &mut size, bincode::config::standard());
    encoded.map_or(PAGE_BYTES, |()| size.bytes_written)
}
