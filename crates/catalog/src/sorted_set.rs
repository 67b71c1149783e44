//! Pure: a set stored as a sorted `Vec`, to save memory.
//!
//! The smallest `BTreeSet` allocates room for eleven items, and a large library has a million sets
//! with only one or two. Both types have the same encoding.

use std::ops::Deref;

use protocol::record::{Decode, DecodeError, Decoder, Encode, EncodeError, Encoder};

/// A small set, kept in sorted order.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SortedSet<T>(Vec<T>);

impl<T: Ord> SortedSet<T> {
    pub fn contains(&self, item: &T) -> bool {
        self.0.binary_search(item).is_ok()
    }

    pub fn insert(&mut self, item: T) {
        if let Err(index) = self.0.binary_search(&item) {
            self.0.reserve_exact(1);
            self.0.insert(index, item);
        }
    }

    pub fn remove(&mut self, item: &T) {
        if let Ok(index) = self.0.binary_search(item) {
            self.0.remove(index);
        }
    }

    pub fn retain(&mut self, keep: impl FnMut(&T) -> bool) {
        self.0.retain(keep);
    }

    pub fn clear(&mut self) {
        self.0.clear();
    }
}

impl<T> Default for SortedSet<T> {
    fn default() -> Self {
        Self(Vec::new())
    }
}

impl<T> Deref for SortedSet<T> {
    type Target = [T];

    fn deref(&self) -> &[T] {
        &self.0
    }
}

impl<T: Ord> Extend<T> for SortedSet<T> {
    fn extend<I: IntoIterator<Item = T>>(&mut self, items: I) {
        self.0.extend(items);
        self.0.sort_unstable();
        self.0.dedup();
        self.0.shrink_to_fit();
    }
}

impl<T: Ord> FromIterator<T> for SortedSet<T> {
    fn from_iter<I: IntoIterator<Item = T>>(items: I) -> Self {
        let mut set = Self::default();
        set.extend(items);
        set
    }
}

impl<T: Ord, const N: usize> From<[T; N]> for SortedSet<T> {
    fn from(items: [T; N]) -> Self {
        items.into_iter().collect()
    }
}

impl<T> IntoIterator for SortedSet<T> {
    type Item = T;
    type IntoIter = std::vec::IntoIter<T>;

    fn into_iter(self) -> Self::IntoIter {
        self.0.into_iter()
    }
}

impl<'a, T> IntoIterator for &'a SortedSet<T> {
    type Item = &'a T;
    type IntoIter = std::slice::Iter<'a, T>;

    fn into_iter(self) -> Self::IntoIter {
        self.0.iter()
    }
}

impl<C, T: Ord + Decode<C>> Decode<C> for SortedSet<T> {
    fn decode<D: Decoder<Context = C>>(decoder: &mut D) -> Result<Self, DecodeError> {
        Vec::decode(decoder).map(Self::from_iter)
    }
}

impl<T: Encode> Encode for SortedSet<T> {
    fn encode<E: Encoder>(&self, encoder: &mut E) -> Result<(), EncodeError> {
        self.0.encode(encoder)
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use protocol::codec;

    use super::*;

    #[test]
    fn it_is_encoded_like_a_tree() {
        let items = ["b", "a", "c", "a"].map(str::to_owned);
        let (set, tree) = (
            SortedSet::from(items.clone()),
            BTreeSet::from(items.clone()),
        );
        let bytes = codec::encode(&tree).unwrap();
        assert_eq!(codec::encode(&set).unwrap(), bytes);
        assert_eq!(codec::decode::<SortedSet<String>>(&bytes).unwrap(), set);
        assert_eq!(&*set, ["a", "b", "c"]);
        assert!(set.contains(&items[0]));
    }
}
