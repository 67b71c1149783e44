//! Pure: HTTP bodies for the colour transforms of log footage.

use protocol::grade::Cdl;
use serde::{Deserialize, Serialize};

/// The colour transform with which a video is displayed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = Look))]
pub struct ColourTransform {
    /// `off`, the name of a log curve such as `s-log3`, or the hash of a LUT.
    #[serde(rename = "look")]
    pub colour_transform: String,
    /// The scope for which a user chose the transform; `null` if it comes from the log curve in the
    /// file's metadata, or if the video only has a grade.
    pub chosen_for: Option<ChosenFor>,
    /// The grade that a player applies before the transform, even if that is `off`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub grade: Option<Cdl>,
    /// The video's `source_colour`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub source_colour: Option<SourceColour>,
}

/// How an original differs from its renditions, which are limited-range BT.709. A player needs it to
/// apply a LUT to the values that the camera recorded.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct SourceColour {
    /// Whether black and white are the lowest and the highest code value.
    pub full_range: bool,
    /// The ITU-T H.273 code point of the primaries that were converted to BT.709: 9 for BT.2020, and
    /// 11 or 12 for P3. `null` if they were not converted.
    pub primaries: Option<u16>,
}

/// The scope of a colour transform. `camera` covers all videos in the project whose metadata has
/// the same camera and log curve.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub enum ChosenFor {
    #[default]
    Video,
    Camera,
    Project,
}

/// Sets a colour transform.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = LookChange))]
pub struct ColourTransformChange {
    /// Takes the same values as in `Look`; `null` clears the setting.
    #[serde(rename = "look")]
    pub colour_transform: Option<String>,
    #[serde(default)]
    pub chosen_for: ChosenFor,
}
