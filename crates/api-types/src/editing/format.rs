//! Pure: HTTP bodies that compare the format of an output with its original's.

use protocol::subclip::Mode;
use serde::{Deserialize, Serialize};

/// The format of a file that is made from a video, and what it loses of the original. It is a
/// prediction until the file has been rendered.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct OutputFormat {
    /// The format alone, such as `H.264, 8-bit 4:2:0`.
    pub name: String,
    /// The format beside the original's, such as `H.264, 8-bit 4:2:0 (the original is DNxHR HQX,
    /// 10-bit 4:2:2)`.
    pub description: String,
    /// Whether every frame is the original's, bit for bit.
    pub is_copy: bool,
    pub losses: Vec<FormatLoss>,
    /// Full sentences about the losses that the user didn't choose; `null` if there are none.
    pub warning: Option<String>,
}

/// One way in which a file has less than its original.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct FormatLoss {
    /// `codec`, `bit_depth`, `chroma`, `alpha`, `interlacing`, `colour`, `audio`, `timecode` or
    /// `metadata`. A pull lists lost metadata when its file is ready.
    pub property: String,
    /// The original's value, such as `10-bit`.
    pub original: String,
    /// The file's value, such as `8-bit`.
    pub output: String,
    /// Whether the loss follows from the preset or the mode that the user chose.
    pub is_chosen: bool,
}

/// The files that can be made from a video.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct OutputChoices {
    /// The original's format, such as `DNxHR HQX, 10-bit 4:2:2`; `null` for an audio-only file.
    pub original: Option<String>,
    /// The choices for a subclip: original quality, then each mode, then each preset that subclips
    /// can use.
    pub subclips: Vec<OutputChoice>,
    /// The choices for an edit proxy or a review file: each preset.
    pub proxies: Vec<OutputChoice>,
}

/// One choice of a format. Exactly one of `original_quality`, `mode` and `preset` is set.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct OutputChoice {
    pub original_quality: bool,
    pub mode: Option<Mode>,
    pub preset: Option<String>,
    /// `null` if the choice is unavailable, or the video is an audio-only file.
    pub format: Option<OutputFormat>,
    /// Why you can't make this choice, as a full sentence; `null` if you can.
    pub unavailable: Option<String>,
}
