//! Pure: what people may do in a project.

use std::str::FromStr;

use bincode::{Decode, Encode};
use serde::{Deserialize, Serialize};

/// What a member of a project may do there. Each level includes the ones before it.
// Append only.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Encode, Decode, Serialize, Deserialize,
)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[repr(u8)]
pub enum AccessLevel {
    /// Find and watch videos, read comments, export cut lists.
    Viewer = 0,
    /// Comment and resolve comments.
    Reviewer = 1,
    /// Upload, rename, tag, cut, render and delete.
    Editor = 2,
    /// Manage members and settings, delete for good, move videos to another project.
    Manager = 3,
}

impl AccessLevel {
    pub const ALL: [Self; 4] = [Self::Viewer, Self::Reviewer, Self::Editor, Self::Manager];

    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Viewer => "viewer",
            Self::Reviewer => "reviewer",
            Self::Editor => "editor",
            Self::Manager => "manager",
        }
    }
}

/// How often somebody gets mail about what concerns them.
// Append only.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[repr(u8)]
pub enum MailChoice {
    /// What happens within ten minutes in one mail.
    #[default]
    Soon = 0,
    /// One mail a day.
    Daily = 1,
    Never = 2,
}

/// Why somebody is told about a comment or a verdict.
// Append only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[repr(u8)]
pub enum Concern {
    /// A guest used a link that the person made.
    Guest = 0,
    /// Somebody replied in a thread in which the person wrote.
    Replied = 1,
    /// A text has `@` and the name of the person.
    Mentioned = 2,
    /// A film waits for the person's verdict.
    Asked = 3,
}

/// A word that names no level.
#[derive(Debug, thiserror::Error)]
#[error("the levels are viewer, reviewer, editor and manager")]
pub struct UnknownLevel;

impl FromStr for AccessLevel {
    type Err = UnknownLevel;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let mut levels = Self::ALL.into_iter();
        levels
            .find(|level| level.as_str() == text)
            .ok_or(UnknownLevel)
    }
}
