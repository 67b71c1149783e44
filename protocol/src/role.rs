//! Pure: project roles and notification settings of users.

use std::str::FromStr;

use serde::{Deserialize, Serialize};

use crate::Record;

/// A member's role in a project. Each role includes the permissions of the roles before it.
// Append only.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Record, Serialize, Deserialize,
)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[repr(u8)]
pub enum AccessLevel {
    /// Find and watch videos, read comments and export timelines.
    Viewer = 0,
    /// Comment and resolve comments.
    Reviewer = 1,
    /// Upload, rename, tag, create subclips, render and delete.
    Editor = 2,
    /// Manage members and settings, delete permanently, and move videos to another project.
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

/// How often a user gets email notifications.
// Append only.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[repr(u8)]
pub enum MailChoice {
    /// Notifications within ten minutes are combined into one email.
    #[default]
    Soon = 0,
    /// One email a day.
    Daily = 1,
    Never = 2,
}

/// Why a user is notified about a comment or an approval.
// Append only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Record, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[repr(u8)]
pub enum Concern {
    /// A guest used a review link that the user created.
    Guest = 0,
    /// A thread that the user took part in has a new reply.
    Replied = 1,
    /// The user was mentioned with `@`.
    Mentioned = 2,
    /// The user was asked to approve a video.
    #[serde(rename = "asked")]
    ApprovalRequest = 3,
}

/// The string is not the name of a role.
#[derive(Debug, thiserror::Error)]
#[error("the role must be viewer, reviewer, editor or manager")]
pub struct UnknownRole;

impl FromStr for AccessLevel {
    type Err = UnknownRole;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let mut levels = Self::ALL.into_iter();
        levels
            .find(|level| level.as_str() == text)
            .ok_or(UnknownRole)
    }
}
