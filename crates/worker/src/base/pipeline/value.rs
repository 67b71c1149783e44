//! Pure: caps, and the values of their fields and of properties.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::fmt;

use protocol::media::{FrameRate, Resolution};

/// The value of a property, or of a field of caps.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Value {
    Bool(bool),
    Int(i128),
    /// A string, or the nickname of an enum's value.
    Text(String),
    Fraction(u32, u32),
    /// Any of these values, in order of preference.
    List(Vec<Self>),
    Caps(Caps),
}

macro_rules! value_from {
    ($($from:ty),+ => |$value:pat_param| $result:expr) => {
        $(impl From<$from> for Value {
            fn from($value: $from) -> Self {
                $result
            }
        })+
    };
}

value_from!(bool => |flag| Self::Bool(flag));
value_from!(u8, u16, u32, u64, i32 => |number| Self::Int(number.into()));
value_from!(String => |text| Self::Text(text));
value_from!(&str, &String => |text| Self::Text(text.to_owned()));
value_from!(gst_video::VideoFormat => |format| Self::Text(format.to_string()));
value_from!((u32, u32) => |(num, den)| Self::Fraction(num, den));
value_from!(FrameRate => |rate| Self::Fraction(rate.num(), rate.den()));
value_from!(Caps => |caps| Self::Caps(caps));

impl<Item: Into<Self>, const COUNT: usize> From<[Item; COUNT]> for Value {
    fn from(items: [Item; COUNT]) -> Self {
        Self::List(items.map(Into::into).into())
    }
}

impl fmt::Display for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Bool(flag) => flag.fmt(f),
            Self::Int(number) => number.fmt(f),
            Self::Text(text) => text.fmt(f),
            Self::Fraction(num, den) => write!(f, "{num}/{den}"),
            Self::List(items) => {
                let items: Vec<_> = items.iter().map(Self::to_string).collect();
                write!(f, "{{{}}}", items.join(","))
            }
            Self::Caps(caps) => caps.fmt(f),
        }
    }
}

/// A media type with its fields. As a part of a pipeline, it is a caps filter.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Caps {
    pub(super) media_type: &'static str,
    pub(super) memory: Option<&'static str>,
    pub(super) fields: Vec<(&'static str, Value)>,
    /// The next choice.
    pub(super) alternative: Option<Box<Self>>,
}

pub const fn caps(media_type: &'static str) -> Caps {
    Caps {
        media_type,
        memory: None,
        fields: Vec::new(),
        alternative: None,
    }
}

pub const fn raw_video() -> Caps {
    caps("video/x-raw")
}

impl Caps {
    /// Sets a field, and replaces its earlier value.
    #[must_use]
    pub fn with(mut self, field: &'static str, value: impl Into<Value>) -> Self {
        self.fields.retain(|(name, _)| *name != field);
        self.fields.push((field, value.into()));
        self
    }

    #[must_use]
    pub fn size(self, size: Resolution) -> Self {
        self.with("width", size.width).with("height", size.height)
    }

    /// Sets the caps feature that says where frames are, such as `memory:CUDAMemory`.
    #[must_use]
    pub fn in_memory(mut self, feature: &'static str) -> Self {
        self.memory = Some(feature);
        self
    }

    /// Also allows `alternative`, as the second choice.
    #[must_use]
    pub fn or(mut self, alternative: Self) -> Self {
        self.alternative = Some(Box::new(alternative));
        self
    }
}

impl fmt::Display for Caps {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.media_type)?;
        if let Some(memory) = self.memory {
            write!(f, "({memory})")?;
        }
        for (name, value) in &self.fields {
            write!(f, ",{name}={value}")?;
        }
        self.alternative
            .iter()
            .try_for_each(|next| write!(f, ";{next}"))
    }
}
