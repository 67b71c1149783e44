//! Pure: a persistent ordered map.

use std::borrow::Borrow;
use std::ops::RangeBounds;

use imbl::OrdMap;
use imbl::ordmap::{Entry, Iter, Keys, RangedIter, Values};
use imbl::shared_ptr::DefaultSharedPtr;

/// Like `BTreeMap`, but cheap to clone. Changing a clone also copies the neighbouring entries, so
/// large values belong in an `Arc`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Map<K: Ord, V>(OrdMap<K, V>);

impl<K: Ord, V> Map<K, V> {
    pub fn len(&self) -> usize {
        self.0.len()
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub fn get<Q: Ord + ?Sized>(&self, key: &Q) -> Option<&V>
    where
        K: Borrow<Q>,
    {
        self.0.get(key)
    }

    pub fn contains_key<Q: Ord + ?Sized>(&self, key: &Q) -> bool
    where
        K: Borrow<Q>,
    {
        self.0.contains_key(key)
    }

    pub fn first_key_value(&self) -> Option<(&K, &V)> {
        self.0.get_min().map(|entry| (&entry.0, &entry.1))
    }

    pub fn last_key_value(&self) -> Option<(&K, &V)> {
        self.0.get_max().map(|entry| (&entry.0, &entry.1))
    }

    pub fn iter(&self) -> Iter<'_, K, V, DefaultSharedPtr> {
        self.0.iter()
    }

    pub fn keys(&self) -> Keys<'_, K, V, DefaultSharedPtr> {
        self.0.keys()
    }

    pub fn values(&self) -> Values<'_, K, V, DefaultSharedPtr> {
        self.0.values()
    }

    pub fn range<Q, R>(&self, range: R) -> RangedIter<'_, K, V, DefaultSharedPtr>
    where
        K: Borrow<Q>,
        Q: Ord + ?Sized,
        R: RangeBounds<Q>,
    {
        self.0.range::<R, Q>(range)
    }

    /// See [`super::differing`].
    pub(crate) fn differing<'a>(&'a self, after: &'a Self) -> Vec<(&'a K, &'a V)>
    where
        V: PartialEq,
    {
        super::differing(&self.0, &after.0)
    }

    pub fn clear(&mut self) {
        self.0.clear();
    }
}

impl<K: Ord + Clone, V: Clone> Map<K, V> {
    pub fn get_mut<Q: Ord + ?Sized>(&mut self, key: &Q) -> Option<&mut V>
    where
        K: Borrow<Q>,
    {
        self.0.get_mut(key)
    }

    pub fn entry(&mut self, key: K) -> Entry<'_, K, V, DefaultSharedPtr> {
        self.0.entry(key)
    }

    pub fn insert(&mut self, key: K, value: V) -> Option<V> {
        self.0.insert(key, value)
    }

    pub fn remove<Q: Ord + ?Sized>(&mut self, key: &Q) -> Option<V>
    where
        K: Borrow<Q>,
    {
        // `imbl` copies the path to a key even if the key is missing.
        self.0.get(key)?;
        self.0.remove(key)
    }

    pub fn pop_first(&mut self) -> Option<(K, V)> {
        let key = self.0.get_min()?.0.clone();
        self.0.remove_with_key(&key)
    }

    /// Reads every entry.
    pub fn retain(&mut self, mut keep: impl FnMut(&K, &V) -> bool) {
        let before = self.0.clone();
        for (key, value) in &before {
            if !keep(key, value) {
                self.0.remove(key);
            }
        }
    }

    /// Removes the entries from `first` on, as long as `matches` is true for their keys.
    pub fn remove_while(&mut self, first: K, matches: impl Fn(&K) -> bool) {
        let before = self.0.clone();
        for (key, _) in before.range::<_, K>(first..) {
            if !matches(key) {
                break;
            }
            self.0.remove(key);
        }
    }
}

impl<K: Ord, V> Default for Map<K, V> {
    fn default() -> Self {
        Self(OrdMap::new())
    }
}

impl<K: Ord + Clone, V: Clone> Extend<(K, V)> for Map<K, V> {
    fn extend<I: IntoIterator<Item = (K, V)>>(&mut self, entries: I) {
        for (key, value) in entries {
            self.insert(key, value);
        }
    }
}

impl<K: Ord + Clone, V: Clone> FromIterator<(K, V)> for Map<K, V> {
    fn from_iter<I: IntoIterator<Item = (K, V)>>(entries: I) -> Self {
        let mut map = Self::default();
        map.extend(entries);
        map
    }
}

impl<'a, K: Ord, V> IntoIterator for &'a Map<K, V> {
    type Item = (&'a K, &'a V);
    type IntoIter = Iter<'a, K, V, DefaultSharedPtr>;

    fn into_iter(self) -> Self::IntoIter {
        self.iter()
    }
}
