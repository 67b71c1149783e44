//! Pure: the indexed fields of each slot, in blocks that clones share.

use super::{NameEntry, Slot, index};
use crate::shared::Shared;

/// Number of slots in a block. Changing a clone copies one block and the list of blocks.
const BLOCK: usize = if cfg!(test) { 4 } else { 256 };

#[derive(Debug, Clone, Default)]
pub(super) struct Entries {
    /// A free slot is `None`.
    blocks: Shared<Vec<Shared<Block>>>,
    slots: Slot,
}

type Block = Vec<Option<NameEntry>>;

impl Entries {
    /// Number of slots, including free ones.
    pub(super) const fn len(&self) -> usize {
        index(self.slots)
    }

    pub(super) fn get(&self, slot: Slot) -> Option<&NameEntry> {
        self.blocks[index(slot) / BLOCK][index(slot) % BLOCK].as_ref()
    }

    /// The occupied slots with their videos.
    pub(super) fn filled(&self) -> impl Iterator<Item = (Slot, &NameEntry)> {
        (0..self.slots).filter_map(|slot| Some((slot, self.get(slot)?)))
    }

    pub(super) fn set(&mut self, slot: Slot, entry: Option<NameEntry>) {
        self.blocks[index(slot) / BLOCK][index(slot) % BLOCK] = entry;
    }

    /// Appends a free slot.
    pub(super) fn grow(&mut self) -> Slot {
        if self.len() == self.blocks.len() * BLOCK {
            self.blocks.push(Shared::new(vec![None; BLOCK]));
        }

        self.slots += 1;
        self.slots - 1
    }
}
