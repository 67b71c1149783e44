//! Pure: what people outside the team may do with a link, verdicts, and drawings on frames.

use bincode::{Decode, Encode};
use serde::{Deserialize, Serialize};

/// What can be downloaded with a link.
// Append only.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Encode, Decode, Serialize, Deserialize,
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

/// What somebody thinks of a version.
// Append only.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Encode, Decode, Serialize, Deserialize,
)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[repr(u8)]
pub enum Decision {
    Approved = 0,
    NeedsChanges = 1,
}

/// What all verdicts on a version come to.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub enum ReviewState {
    /// Somebody has not given a verdict yet.
    Waiting,
    NeedsChanges,
    Approved,
}

/// The shape of a drawing.
// Append only.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Encode, Decode, Serialize, Deserialize,
)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[repr(u8)]
pub enum Shape {
    /// A line through all points.
    Pen = 0,
    /// From the first point to the last one, with its head there.
    Arrow = 1,
    /// A rectangle with two opposite corners.
    Box = 2,
}

/// A place on a frame as it is displayed, 0 to 65535 from the left and from the top.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Encode, Decode, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Point(pub u16, pub u16);
