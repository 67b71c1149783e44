//! Pure: HTTP bodies for marker lists of edit software.

use serde::{Deserialize, Serialize};

/// The markers of a list from edit software, and what became of them.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct MarkerList {
    /// Number of new markers.
    pub new_markers: u64,
    /// Timecode of the timeline that was taken for the first frame of the video; `null` if the markers
    /// refer to the video itself.
    pub start: Option<String>,
    /// What may be wrong with the list as a whole, in full sentences.
    pub remarks: Vec<String>,
    /// In the order of the list.
    pub markers: Vec<ListedMarker>,
}

/// One marker of a list.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ListedMarker {
    pub text: String,
    pub outcome: MarkerOutcome,
    /// Why it is not on the video; `null` if it is.
    pub reason: Option<String>,
    /// First frame, counted from 0 at the start of the video.
    pub in_frame: Option<u64>,
    /// First frame after the marker.
    pub out_frame: Option<u64>,
}

/// What became of a marker: `new` is created, or would be in a dry run, `known` one that the video has
/// already, and `missed` does not fit the video.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub enum MarkerOutcome {
    New,
    Known,
    Missed,
}
