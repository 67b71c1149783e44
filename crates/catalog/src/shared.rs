//! Pure: a copy-on-write wrapper for tables and indexes.

use std::ops::{Deref, DerefMut};
use std::sync::Arc;

/// Clones of a catalogue share the value until one of them changes it, which copies all of it.
/// Anything in it that grows with the library must be a [persistent collection](crate::persistent).
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Shared<T>(Arc<T>);

impl<T> Shared<T> {
    pub(crate) fn new(value: T) -> Self {
        Self(Arc::new(value))
    }
}

impl<T> Deref for Shared<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.0
    }
}

impl<T: Clone> DerefMut for Shared<T> {
    fn deref_mut(&mut self) -> &mut T {
        Arc::make_mut(&mut self.0)
    }
}
