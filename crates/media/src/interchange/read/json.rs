//! Pure: a JSON tree that borrows its strings and has a limited size.
//!
//! A `serde_json::Value` allocates a B-tree node for each of the many small objects in an OTIO
//! file, which exceeds the memory that an import can use.

use std::borrow::Cow;
use std::fmt;
use std::ops::Index;

use serde::de::{self, DeserializeSeed, Deserializer, MapAccess, SeqAccess, Visitor};

use super::{Error, Limit};

/// Maximum number of keys and values together.
const VALUES_MAX: usize = 4_500_000;

/// Maximum number of items in one array or object.
const ITEMS_MAX: usize = 250_000;

#[derive(Debug)]
pub(super) enum Value<'a> {
    Null,
    Bool(bool),
    Number(f64),
    Text(Cow<'a, str>),
    Array(Box<[Self]>),
    Object(Box<[(Self, Self)]>),
}

impl<'a> Value<'a> {
    pub(super) fn parse(text: &'a str) -> Result<Self, Error> {
        let mut builder = Builder::default();
        let mut deserializer = serde_json::Deserializer::from_str(text);
        DeserializeSeed::deserialize(&mut builder, &mut deserializer)
            .and_then(|value| deserializer.end().map(|()| value))
            .map_err(|error| match builder.exceeded {
                Some(limit) => Error::Limit(limit),
                None => Error::Json(error.to_string()),
            })
    }

    pub(super) fn as_bool(&self) -> Option<bool> {
        match self {
            Self::Bool(value) => Some(*value),
            _ => None,
        }
    }

    pub(super) fn as_f64(&self) -> Option<f64> {
        match self {
            Self::Number(number) => Some(*number),
            _ => None,
        }
    }

    pub(super) fn as_str(&self) -> Option<&str> {
        match self {
            Self::Text(text) => Some(text),
            _ => None,
        }
    }

    pub(super) fn as_array(&self) -> Option<&[Self]> {
        match self {
            Self::Array(items) => Some(items),
            _ => None,
        }
    }

    /// The members of an object, sorted by key.
    pub(super) fn members(&self) -> Vec<(&str, &Self)> {
        let Self::Object(members) = self else {
            return Vec::new();
        };
        let mut members: Vec<(&str, &Self)> = members
            .iter()
            .filter_map(|(key, value)| Some((key.as_str()?, value)))
            .collect();
        members.sort_by_key(|(key, _)| *key);
        members
    }

    pub(super) fn get(&self, key: &str) -> Option<&Self> {
        let Self::Object(members) = self else {
            return None;
        };
        let member = members.iter().rfind(|(own, _)| own.as_str() == Some(key));
        member.map(|(_, value)| value)
    }
}

impl Index<&str> for Value<'_> {
    type Output = Self;

    fn index(&self, key: &str) -> &Self {
        self.get(key).unwrap_or(&Self::Null)
    }
}

#[derive(Debug, Default)]
struct Builder {
    values: usize,
    exceeded: Option<Limit>,
}

impl Builder {
    /// Checks the limits after an array or an object has grown to `items` items.
    fn check<E: de::Error>(&mut self, items: usize) -> Result<(), E> {
        let result = Limit::check(self.values, VALUES_MAX, "JSON keys and values")
            .and_then(|()| Limit::check(items, ITEMS_MAX, "items in one array or object"));
        self.exceeded = result.err();
        result.map_err(E::custom)
    }
}

impl<'de> DeserializeSeed<'de> for &mut Builder {
    type Value = Value<'de>;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<Value<'de>, D::Error> {
        self.values += 1;
        deserializer.deserialize_any(self)
    }
}

#[allow(
    clippy::cast_precision_loss,
    reason = "OTIO defines its numbers as doubles"
)]
impl<'de> Visitor<'de> for &mut Builder {
    type Value = Value<'de>;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("a JSON value")
    }

    fn visit_unit<E: de::Error>(self) -> Result<Value<'de>, E> {
        Ok(Value::Null)
    }

    fn visit_bool<E: de::Error>(self, value: bool) -> Result<Value<'de>, E> {
        Ok(Value::Bool(value))
    }

    fn visit_i64<E: de::Error>(self, number: i64) -> Result<Value<'de>, E> {
        Ok(Value::Number(number as f64))
    }

    fn visit_u64<E: de::Error>(self, number: u64) -> Result<Value<'de>, E> {
        Ok(Value::Number(number as f64))
    }

    fn visit_f64<E: de::Error>(self, number: f64) -> Result<Value<'de>, E> {
        Ok(Value::Number(number))
    }

    fn visit_borrowed_str<E: de::Error>(self, text: &'de str) -> Result<Value<'de>, E> {
        Ok(Value::Text(Cow::Borrowed(text)))
    }

    fn visit_str<E: de::Error>(self, text: &str) -> Result<Value<'de>, E> {
        Ok(Value::Text(Cow::Owned(text.to_owned())))
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut array: A) -> Result<Value<'de>, A::Error> {
        let mut items = Vec::new();
        while let Some(item) = array.next_element_seed(&mut *self)? {
            items.push(item);
            self.check::<A::Error>(items.len())?;
        }
        Ok(Value::Array(items.into_boxed_slice()))
    }

    fn visit_map<A: MapAccess<'de>>(self, mut object: A) -> Result<Value<'de>, A::Error> {
        let mut members = Vec::new();
        while let Some(key) = object.next_key_seed(&mut *self)? {
            members.push((key, object.next_value_seed(&mut *self)?));
            self.check::<A::Error>(members.len())?;
        }
        Ok(Value::Object(members.into_boxed_slice()))
    }
}
