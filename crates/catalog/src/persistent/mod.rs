//! Pure: persistent collections for the tables and indexes that grow with the library.
//!
//! Clones share their structure, and a change copies only the tree nodes on its path. This makes a
//! clone of the catalogue cheap enough to take before a command, which is how commands are undone.
//! The types wrap those of `imbl` in the interface of the standard library's.

mod map;
mod set;

use imbl::OrdMap;
use imbl::ordmap::DiffItem;

pub use map::Map;
pub use set::Set;

/// The entries that differ between two maps. A replaced entry occurs twice, with both its values.
/// Shared parts are skipped, so the cost for a map and its clone depends only on their changes.
pub(crate) fn differing<'a, K: Ord, V: PartialEq>(
    before: &'a OrdMap<K, V>,
    after: &'a OrdMap<K, V>,
) -> Vec<(&'a K, &'a V)> {
    let mut entries = Vec::new();
    for item in before.diff(after) {
        match item {
            DiffItem::Add(key, value) | DiffItem::Remove(key, value) => entries.push((key, value)),
            DiffItem::Update { old, new } => {
                entries.push(old);
                entries.push(new);
            }
        }
    }
    entries
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_change_to_a_clone_is_found() {
        let before: Map<u32, u32> = (0..400).map(|key| (key, 0)).collect();

        for key in 0..399 {
            let mut after = before.clone();
            after.insert(key, 1);
            after.remove(&399);
            after.insert(400, 2);

            let expected = [(&key, &0), (&key, &1), (&399, &0), (&400, &2)];
            assert_eq!(before.differing(&after), expected);
        }
    }

    #[test]
    fn a_run_of_keys_is_removed() {
        let mut map: Map<u32, u32> = (0..40).map(|key| (key, 0)).collect();
        map.remove_while(2, |key| *key != 38);
        assert!(map.keys().copied().eq([0, 1, 38, 39]));
    }

    #[test]
    fn a_collected_set_has_each_item_once() {
        let set: Set<u32> = (0..101).rev().chain(0..7).collect();
        assert!(set.iter().copied().eq(0..101));
    }
}
