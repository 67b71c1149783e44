//! Pure: a sorted list of slots, split into blocks. Scans are fast, and an update shifts only one
//! block.

use super::Slot;
use crate::shared::Shared;

/// Maximum number of slots in a block.
const BLOCK: usize = if cfg!(test) { 4 } else { 1024 };

#[derive(Debug, Clone, Default)]
pub(super) struct Order {
    /// The slots in sorted order, split into blocks. No block is empty.
    blocks: Shared<Vec<Shared<Vec<Slot>>>>,
}

impl Order {
    /// Builds the list from `slots`, which must be sorted.
    pub(super) fn of(slots: impl Iterator<Item = Slot>) -> Self {
        let slots: Vec<Slot> = slots.collect();
        // Fill each block to three quarters, to leave room for inserts.
        let blocks = slots.chunks(BLOCK / 4 * 3);
        Self {
            blocks: Shared::new(blocks.map(<[Slot]>::to_vec).map(Shared::new).collect()),
        }
    }

    /// Inserts `slot` after all slots for which `before` is true.
    pub(super) fn insert(&mut self, slot: Slot, before: impl Fn(Slot) -> bool) {
        let (block, index) = self.position(before);
        let Some(there) = self.blocks.get_mut(block) else {
            match self.blocks.last_mut() {
                Some(last) if last.len() < BLOCK => last.push(slot),
                _ => self.blocks.push(Shared::new(vec![slot])),
            }
            return;
        };
        there.insert(index, slot);
        if there.len() > BLOCK {
            let upper = there.split_off(BLOCK / 2);
            self.blocks.insert(block + 1, Shared::new(upper));
        }
    }

    /// Removes `slot`, which follows all slots for which `before` is true.
    pub(super) fn remove(&mut self, slot: Slot, before: impl Fn(Slot) -> bool) {
        let (block, index) = self.position(before);
        if let Some(there) = self.blocks.get_mut(block)
            && there.get(index) == Some(&slot)
        {
            there.remove(index);
            if there.is_empty() {
                self.blocks.remove(block);
            }
        }
    }

    /// Iterates forwards from the first slot for which `before` is false.
    pub(super) fn forward_from(&self, before: impl Fn(Slot) -> bool) -> impl Iterator<Item = Slot> {
        let (block, index) = self.position(before);
        let (_, blocks) = self.blocks.split_at(block);
        let part = blocks.first().map_or(&[][..], |block| &block[index..]);
        let whole = blocks.iter().skip(1).flat_map(|block| block.iter());
        part.iter().chain(whole).copied()
    }

    /// Iterates backwards from the last slot for which `before` is true.
    pub(super) fn backward_from(
        &self,
        before: impl Fn(Slot) -> bool,
    ) -> impl Iterator<Item = Slot> {
        let (block, index) = self.position(before);
        let (blocks, rest) = self.blocks.split_at(block);
        let part = rest.first().map_or(&[][..], |block| &block[..index]);
        let whole = blocks.iter().rev().flat_map(|block| block.iter().rev());
        part.iter().rev().chain(whole).copied()
    }

    /// Block and offset of the first slot for which `before` is false; past the end if there is
    /// none.
    fn position(&self, before: impl Fn(Slot) -> bool) -> (usize, usize) {
        let is_before = |slot: &Slot| before(*slot);
        let block = self
            .blocks
            .partition_point(|block| block.last().is_some_and(is_before));
        let index = self
            .blocks
            .get(block)
            .map_or(0, |block| block.partition_point(is_before));
        (block, index)
    }
}
