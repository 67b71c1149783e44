//! Pure: HTTP bodies for playback: grants, signing keys, requested positions.

pub mod audio_choice;
pub mod scrub;

use std::fmt;

use protocol::time::Timestamp;
use serde::{Deserialize, Serialize};

/// Permission to play one private video for a limited time.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Grant {
    /// HLS multivariant playlist, with the grant in its path; `null` until the video is playable.
    pub hls_url: Option<String>,
    /// Replaces the leading `/hls/` in other URLs of the video, such as those of subclips.
    pub prefix: String,
    pub expires_at: Timestamp,
    /// The time from which to request a new grant to continue playback.
    pub renew_at: Timestamp,
}

/// A key that signs playback grants. The newest key signs new grants, the previous key still
/// verifies them, and the next key is announced in advance.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct SigningKey {
    pub id: u32,
    /// The key as base64url, for a CDN that verifies grants itself.
    pub secret: String,
    /// When the key started signing or, for an announced key, when it will start.
    pub added_at: Timestamp,
    /// Whether new grants are signed with it.
    pub signs: bool,
    /// Whether this is the next key. Give it to your CDN before it starts signing.
    pub announced: bool,
}

/// Redacted, so that the URLs, which give access to the video, never appear in a log.
impl fmt::Debug for Grant {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Grant")
            .field("expires_at", &self.expires_at)
            .finish_non_exhaustive()
    }
}

/// Redacted, so that the secret never appears in a log.
impl fmt::Debug for SigningKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("SigningKey")
            .field("id", &self.id)
            .field("added_at", &self.added_at)
            .field("signs", &self.signs)
            .finish_non_exhaustive()
    }
}

/// The frame that a viewer is waiting for while the video is still rendering.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = Want))]
pub struct FrameHint {
    /// Counted from 0 at the start of the source.
    pub frame: u64,
}
