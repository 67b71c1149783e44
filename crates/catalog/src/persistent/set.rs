//! Pure: a persistent ordered set.

use std::borrow::Borrow;
use std::ops::RangeBounds;

use imbl::OrdSet;
use imbl::ordset::{Iter, RangedIter};
use imbl::shared_ptr::DefaultSharedPtr;

/// Like `BTreeSet`, but cheap to clone. The smallest one has room for sixteen items, so use one set
/// of pairs instead of a small set for each file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Set<T: Ord>(OrdSet<T>);

impl<T: Ord> Set<T> {
    pub fn len(&self) -> usize {
        self.0.len()
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub fn contains<Q: Ord + ?Sized>(&self, item: &Q) -> bool
    where
        T: Borrow<Q>,
    {
        self.0.contains(item)
    }

    pub fn first(&self) -> Option<&T> {
        self.0.get_min()
    }

    pub fn last(&self) -> Option<&T> {
        self.0.get_max()
    }

    pub fn iter(&self) -> Iter<'_, T, DefaultSharedPtr> {
        self.0.iter()
    }

    pub fn range<Q, R>(&self, range: R) -> RangedIter<'_, T, DefaultSharedPtr>
    where
        T: Borrow<Q>,
        Q: Ord + ?Sized,
        R: RangeBounds<Q>,
    {
        self.0.range::<R, Q>(range)
    }
}

impl<T: Ord + Clone> Set<T> {
    /// Returns whether the item is new.
    pub fn insert(&mut self, item: T) -> bool {
        self.0.insert(item).is_none()
    }

    /// Returns whether the item was there.
    pub fn remove<Q: Ord + ?Sized>(&mut self, item: &Q) -> bool
    where
        T: Borrow<Q>,
    {
        // `imbl` copies the path to an item even if the item is missing.
        self.0.contains(item) && self.0.remove(item).is_some()
    }

    pub fn pop_first(&mut self) -> Option<T> {
        self.0.remove_min()
    }
}

impl<T: Ord> Default for Set<T> {
    fn default() -> Self {
        Self(OrdSet::new())
    }
}

impl<T: Ord + Clone> Extend<T> for Set<T> {
    fn extend<I: IntoIterator<Item = T>>(&mut self, items: I) {
        for item in items {
            self.insert(item);
        }
    }
}

impl<T: Ord + Clone> FromIterator<T> for Set<T> {
    fn from_iter<I: IntoIterator<Item = T>>(items: I) -> Self {
        let mut items: Vec<T> = items.into_iter().collect();
        items.sort_unstable();

        // Inserting in order is fastest, but leaves each leaf half empty. The second pass fills it.
        let mut set = Self::default();
        set.extend(items.iter().step_by(2).cloned());
        set.extend(items.into_iter().skip(1).step_by(2));
        set
    }
}

impl<'a, T: Ord> IntoIterator for &'a Set<T> {
    type Item = &'a T;
    type IntoIter = Iter<'a, T, DefaultSharedPtr>;

    fn into_iter(self) -> Self::IntoIter {
        self.iter()
    }
}
