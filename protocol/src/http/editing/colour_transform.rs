//! Pure: HTTP bodies for the looks of log footage.

use serde::{Deserialize, Serialize};

/// How a video is shown.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Look {
    /// `off`, the name of a log curve such as `s-log3`, or the hash of a LUT.
    pub look: String,
    /// What somebody has chosen it for; `null` if it is the curve that the file names.
    pub chosen_for: Option<ChosenFor>,
}

/// `camera`: clips of the project whose files name the same camera and curve.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub enum ChosenFor {
    #[default]
    Video,
    Camera,
    Project,
}

/// Chooses a look.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct LookChange {
    /// As in `Look`; `null` takes the choice back.
    pub look: Option<String>,
    #[serde(default)]
    pub chosen_for: ChosenFor,
}
