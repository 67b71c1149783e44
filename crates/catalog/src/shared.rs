//! Pure: a copy-on-write wrapper for tables, indexes and values that many records have in common.

use std::fmt;
use std::ops::{Deref, DerefMut};
use std::sync::Arc;

use protocol::record::{Decode, DecodeError, Decoder, Encode, EncodeError, Encoder};

/// Clones of a catalogue share the value until one of them changes it, which copies all of it.
/// Anything in it that grows with the library must be a [persistent collection](crate::persistent).
/// It has the same encoding as `T`.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct Shared<T>(Arc<T>);

impl<T> Shared<T> {
    pub fn new(value: T) -> Self {
        Self(Arc::new(value))
    }
}

impl<T> From<T> for Shared<T> {
    fn from(value: T) -> Self {
        Self::new(value)
    }
}

impl<T: fmt::Debug> fmt::Debug for Shared<T> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(&self.0, formatter)
    }
}

impl<C, T: Decode<C>> Decode<C> for Shared<T> {
    fn decode<D: Decoder<Context = C>>(decoder: &mut D) -> Result<Self, DecodeError> {
        T::decode(decoder).map(Self::new)
    }
}

impl<T: Encode> Encode for Shared<T> {
    fn encode<E: Encoder>(&self, encoder: &mut E) -> Result<(), EncodeError> {
        T::encode(&self.0, encoder)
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
