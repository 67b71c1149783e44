//! Pure: the items that one other node has reported.
//!
//! A node removes an item after importing it. The item is still shown here until this node's replica
//! has that import too, so that its video doesn't disappear in between.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::collections::{BTreeMap, BTreeSet};

use catalog::upload::offline::{Item, ItemId};

use super::wire::Update;

#[derive(Debug, Default)]
pub(super) struct Inbox {
    next_sequence: u64,
    items: BTreeMap<ItemId, Item>,
    /// The items that a running listing hasn't named yet.
    unlisted: BTreeSet<ItemId>,
    /// The items that their node has removed, each with the log index that the replica must reach.
    withdrawn: BTreeMap<ItemId, u64>,
}

impl Inbox {
    pub(super) fn is_empty(&self) -> bool {
        self.items.is_empty()
    }

    pub(super) fn items(&self) -> Vec<Item> {
        self.items.values().cloned().collect()
    }

    /// Applies an update. Returns false, and changes nothing, if an earlier one is missing.
    pub(super) fn apply(&mut self, update: Update) -> bool {
        if update.sequence == 0 {
            self.unlisted = self.items.keys().copied().collect();
        } else if update.sequence != self.next_sequence {
            return false;
        }
        self.next_sequence = update.sequence + 1;
        for item in update.changed {
            let id = item.id();
            self.unlisted.remove(&id);
            self.withdrawn.remove(&id);
            self.items.insert(id, item);
        }
        let mut removed = update.removed;
        if update.is_last {
            removed.extend(std::mem::take(&mut self.unlisted));
        }
        for id in removed {
            self.withdrawn.entry(id).or_insert(update.applied);
        }
        true
    }

    /// Records that the node had no items at log index `applied`.
    pub(super) fn withdraw_all(&mut self, applied: u64) {
        for id in self.items.keys() {
            self.withdrawn.entry(*id).or_insert(applied);
        }
    }

    /// Drops an unfinished upload that another node has completed. Returns whether there was one.
    pub(super) fn supersede(&mut self, id: ItemId) -> bool {
        let is_unfinished = self.items.get(&id).is_some_and(|item| !item.is_complete());
        is_unfinished && self.items.remove(&id).is_some()
    }

    /// Drops the withdrawn items that a replica at index `applied` has. Returns whether any were.
    pub(super) fn prune(&mut self, applied: u64, is_disconnected: bool) -> bool {
        let (before, items) = (self.items.len(), &mut self.items);
        self.withdrawn.retain(|id, index| {
            // A disconnected replica can't catch up, and such an upload was probably cancelled.
            let is_cancelled =
                is_disconnected && items.get(id).is_some_and(|item| !item.is_complete());
            let is_gone = *index <= applied || is_cancelled;
            if is_gone {
                items.remove(id);
            }
            !is_gone
        });
        items.len() != before
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use catalog::upload::offline::EmptyFile;
    use protocol::id::{BlobHash, CardId, NodeId};
    use protocol::time::Timestamp;
    use protocol::upload::card::CardLocation;
    use testkit::samples;

    use super::super::feed::Feed;
    use super::*;

    fn item(name: u8, version: u8) -> Arc<Item> {
        Arc::new(Item::EmptyFile(EmptyFile {
            location: CardLocation {
                files: Some(version.into()),
                ..samples::location(CardId::of_key("A001"), name.to_string())
            },
            by: None,
            at: Timestamp::default(),
            node: NodeId(1),
        }))
    }

    #[test]
    fn a_removed_item_is_shown_until_the_replica_has_its_import() {
        let (mut feed, mut inbox) = (Feed::default(), Inbox::default());
        let items = [item(1, 0)];
        assert!(inbox.apply(feed.next(&items, 5, false).unwrap()));
        assert_eq!(feed.next(&items, 6, false), None, "nothing has changed");
        assert!(inbox.apply(feed.next(&[], 9, false).unwrap()));
        assert!(feed.is_empty());
        assert!(!inbox.prune(8, true) && !inbox.is_empty());
        assert!(inbox.prune(9, false) && inbox.is_empty());
    }

    #[test]
    fn a_peer_converges_without_flicker_despite_lost_messages_and_restarts() {
        for seed in 0..200 {
            let (mut feed, mut inbox) = (Feed::default(), Inbox::default());
            let mut own = BTreeMap::<ItemId, Arc<Item>>::new();
            let listed = |own: &BTreeMap<_, Arc<Item>>| own.values().cloned().collect::<Vec<_>>();
            for step in 0..200 {
                let random = *BlobHash::of(format!("{seed} {step}").as_bytes()).as_bytes();
                let chosen = item(random[1] % 24, random[2]);
                match random[0] % 16 {
                    0..=6 => drop(own.insert(chosen.id(), chosen)),
                    7..=9 => drop(own.remove(&chosen.id())),
                    10 => inbox = Inbox::default(),
                    11 => feed = Feed::default(),
                    kind => {
                        let is_current = |id: &ItemId| !inbox.withdrawn.contains_key(id);
                        let shown: Vec<ItemId> =
                            inbox.items.keys().copied().filter(is_current).collect();
                        let update = feed.next(&listed(&own), 0, true).unwrap();
                        // 12 loses the request, and 13 the response.
                        if kind == 12 || !inbox.apply(update) || kind == 13 {
                            feed = Feed::default();
                        }
                        inbox.prune(0, false);
                        let mut kept = shown.iter().filter(|id| own.contains_key(id));
                        assert!(kept.all(|id| inbox.items.contains_key(id)), "seed {seed}");
                    }
                }
            }
            let mut is_forced = true;
            while let Some(update) = feed.next(&listed(&own), 0, std::mem::take(&mut is_forced)) {
                if !inbox.apply(update) {
                    feed = Feed::default();
                }
            }
            inbox.prune(0, false);
            let expected: Vec<Item> = own.values().map(|item| Item::clone(item)).collect();
            assert_eq!(inbox.items(), expected, "seed {seed}");
        }
    }
}
