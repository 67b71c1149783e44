//! Pure: HTTP bodies that say which audio tracks a video plays.

use serde::{Deserialize, Serialize};

use crate::media::audio_roles::AudioChoice;

/// Which audio tracks a video plays by default, and why.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct AudioSelection {
    /// The tracks that the default audio rendition is made from, as positions in `audio_tracks`,
    /// counted from 0.
    pub default_tracks: Vec<u16>,
    /// The audio renditions that together equal the default one, as positions in the playlist,
    /// counted from 0. Empty if it isn't a mix of other renditions, or until the choice is applied.
    pub mix_renditions: Vec<u16>,
    /// Why these tracks play, as a full sentence.
    pub reason: String,
    /// The override that a user has set. Its lists are empty if there is none.
    pub choice: AudioChoice,
    pub status: AudioChoiceStatus,
}

/// Whether players get the selected audio. While the status is `rendering`, they get the earlier
/// audio. `stopped`: that render failed or was cancelled; set the choice again to restart it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub enum AudioChoiceStatus {
    Applied,
    Rendering,
    Stopped,
}
