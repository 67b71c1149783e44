//! Pure: HTTP bodies for image sequences.

use protocol::fields::Fields;
use protocol::id::{ProjectId, VideoId};
use protocol::media::FrameRate;
use protocol::sequence::AppliedSettings;
use protocol::sequence::colour::{ColourSpace, View};
use protocol::sequence::{BadFrame, Format, NumberRange, Settings};
use protocol::upload::Intake;
use serde::{Deserialize, Serialize};

use crate::review::review_link::some;

/// Finds or creates the sequence that frames are then uploaded to.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct OpenSequence {
    /// The file names, such as `sh010.####.exr`.
    pub pattern: String,
    /// The client's folder with the frames. With the project and the pattern, it identifies the
    /// sequence.
    pub folder: String,
    /// Where the frames really are. It keeps the frames of another shot or version from replacing
    /// those with the same `folder`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub source: Option<SourceFolder>,
    pub project: Option<ProjectId>,
    /// The frames that the finished shot will have.
    pub expected: Option<NumberRange>,
    /// Replaces `expected` with a frame list, such as `1001-1100x2` or `1001-1010,1020`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub expected_frames: Option<String>,
    /// Settings that are `null` stay unchanged.
    #[serde(default)]
    pub settings: Settings,
    /// Fields to add or change.
    #[serde(default)]
    #[cfg_attr(feature = "openapi", schema(value_type = std::collections::BTreeMap<String, String>))]
    pub fields: Fields,
    /// From the plan. A new sequence goes to its destination.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub intake: Option<Intake>,
}

/// [`Settings`] in a request that replaces them.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub struct NewSettings {
    frame_rate: Option<FrameRate>,
    colour_space: Option<ColourSpace>,
    /// It is kept if it is left out. `null` removes it.
    #[serde(deserialize_with = "some")]
    #[expect(clippy::option_option, reason = "`null` and a missing field differ")]
    log_colour_space: Option<Option<ColourSpace>>,
    view: Option<View>,
    layer: Option<String>,
}

impl NewSettings {
    pub fn replacing(self, old: &Settings) -> Settings {
        Settings {
            frame_rate: self.frame_rate,
            colour_space: self.colour_space,
            log_colour_space: self.log_colour_space.unwrap_or(old.log_colour_space),
            view: self.view,
            layer: self.layer,
        }
    }
}

/// The frames that a client is about to upload.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct SourceFolder {
    /// The absolute path of their folder on the client.
    pub folder: String,
    /// Their numbers. A folder other than the first upload's is accepted only for new frames.
    #[serde(default)]
    pub frames: Vec<NumberRange>,
}

/// Records where a file comes from.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct AddSourceFolder {
    /// The client's folder with the file, such as `/mnt/show/ep01/sh010`.
    pub folder: String,
}

/// The sequence to upload frames to.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct OpenedSequence {
    pub video: VideoId,
    /// Whether the request created it.
    pub is_new: bool,
}

/// The details of a video that is an image sequence.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Sequence {
    /// The file names, such as `sh010.####.exr`.
    pub pattern: String,
    pub folder: String,
    pub format: Format,
    /// The frame numbers of the video as it plays; `null` until a frame has been analysed. Frame 0
    /// in all other fields of the API is `first`.
    pub frames: Option<NumberRange>,
    /// Number of frames that have a file.
    pub files: u64,
    /// Number of frames that have no file. It can be too low if there are files between the frames
    /// of `expected_frames`; `/videos/{id}/sequence/status` is exact.
    pub missing_frames: u64,
    /// Number of frames whose file can't be shown.
    pub bad_frames: u64,
    /// Whether new frames or settings have yet to reach the renditions.
    pub is_updating: bool,
    /// The sequence's own settings.
    pub settings: Settings,
    /// The settings in effect; `null` until a frame has been analysed.
    pub applied: Option<AppliedSettings>,
}

/// The frames of a sequence that hold the previous one, or are about to change.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct FrameStatus {
    /// The distance between the frames that were rendered: 2 for a shot on twos. The frames in
    /// between don't count as missing.
    pub step: u32,
    pub missing: Vec<NumberRange>,
    pub bad: Vec<BadFrame>,
    /// Frames that are being rendered again.
    pub updating: Vec<NumberRange>,
}

/// One file of a sequence.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct FrameFile {
    pub number: i64,
    pub filename: String,
    pub size_bytes: u64,
    /// `null` for an in-place file that hasn't been read yet.
    pub blake3: Option<String>,
}
