//! Pure: review link permissions, approvals and drawings on frames.

use serde::{Deserialize, Serialize};

use crate::Record;

/// A kind of file that guests can download from a review link.
// Append only.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Record, Serialize, Deserialize,
)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[repr(u8)]
pub enum Download {
    /// Finished edit proxies.
    Proxy = 0,
    /// Rendered subclips.
    Subclip = 1,
    Original = 2,
}

impl Download {
    pub const ALL: [Self; 3] = [Self::Proxy, Self::Subclip, Self::Original];

    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Proxy => "proxy",
            Self::Subclip => "subclip",
            Self::Original => "original",
        }
    }
}

/// A reviewer's decision on a version.
// Append only.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Record, Serialize, Deserialize,
)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[repr(u8)]
pub enum Decision {
    Approved = 0,
    NeedsChanges = 1,
}

/// The overall approval status of a version.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub enum ReviewState {
    /// At least one reviewer hasn't decided yet.
    Waiting,
    NeedsChanges,
    Approved,
}

/// The shape of a drawing.
// Append only.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Record, Serialize, Deserialize,
)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[repr(u8)]
pub enum Shape {
    /// A line through all points.
    Pen = 0,
    /// An arrow from the first point to the last.
    Arrow = 1,
    /// A rectangle, given by two opposite corners.
    Box = 2,
}

/// A point on the displayed frame. Both coordinates run from 0 to 65535, starting at the top left.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Record, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Point(pub u16, pub u16);
