//! Pure: webhook event types and message formats.

use serde::{Deserialize, Serialize};

use crate::Record;

/// A type of event that a webhook can receive.
// Append only.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Record, Serialize, Deserialize,
)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[repr(u8)]
pub enum EventKind {
    /// A video is ready to play.
    #[serde(rename = "video.ready")]
    VideoReady = 0,
    /// A video failed to render.
    #[serde(rename = "video.failed")]
    VideoFailed = 1,
    /// A comment or reply was added.
    #[serde(rename = "comment.created")]
    CommentCreated = 2,
    #[serde(rename = "comment.resolved")]
    CommentResolved = 3,
    /// A reviewer approved a version or requested changes.
    #[serde(rename = "verdict.set")]
    ApprovalSet = 4,
    /// A video became the next version of another one.
    #[serde(rename = "version.added")]
    VersionAdded = 5,
    /// A guest opened a review link for the first time.
    #[serde(rename = "share.opened")]
    ReviewLinkOpened = 6,
    /// A test message, sent manually to check delivery.
    #[serde(rename = "webhook.test")]
    Test = 7,
}

impl EventKind {
    /// All event types that a webhook can subscribe to.
    pub const ALL: [Self; 7] = [
        Self::VideoReady,
        Self::VideoFailed,
        Self::CommentCreated,
        Self::CommentResolved,
        Self::ApprovalSet,
        Self::VersionAdded,
        Self::ReviewLinkOpened,
    ];

    pub const fn as_str(self) -> &'static str {
        match self {
            Self::VideoReady => "video.ready",
            Self::VideoFailed => "video.failed",
            Self::CommentCreated => "comment.created",
            Self::CommentResolved => "comment.resolved",
            Self::ApprovalSet => "verdict.set",
            Self::VersionAdded => "version.added",
            Self::ReviewLinkOpened => "share.opened",
            Self::Test => "webhook.test",
        }
    }
}

/// The format of a webhook's messages.
// Append only.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, Record)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[repr(u8)]
pub enum Format {
    /// Signed JSON as in Standard Webhooks 1.0.
    #[default]
    Standard = 0,
    /// `{"text": …}`, for the incoming webhooks of Slack and compatible services.
    Slack = 1,
    /// An Adaptive Card, for Microsoft Teams workflows.
    #[since(3)]
    Teams = 2,
}

impl Format {
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Standard => "standard",
            Self::Slack => "slack",
            Self::Teams => "teams",
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::codec::{decode, encode_at};
    use crate::format_level::FormatLevel;

    #[test]
    fn the_teams_format_requires_format_level_3() {
        for (format, number, level) in [
            (Format::Standard, 0_u32, FormatLevel::SECOND),
            (Format::Slack, 1, FormatLevel::SECOND),
            (Format::Teams, 2, FormatLevel::THIRD),
        ] {
            let bytes = encode_at(level, &format).unwrap();
            assert_eq!(bytes, encode_at(level, &number).unwrap());
            assert_eq!(decode::<Format>(&bytes).unwrap(), format);
        }
        assert!(encode_at(FormatLevel::SECOND, &Format::Teams).is_err());
    }
}
