//! Pure: HTTP bodies for sign-in, users, groups and projects.

use std::fmt;

use protocol::id::{FolderId, GroupId, ProjectId, UserId, VideoId};
use protocol::role::{AccessLevel, MailChoice};
use protocol::time::Timestamp;
use serde::{Deserialize, Serialize};

use super::totp::TotpStatus;

/// The account that made the request.
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Me {
    /// Whether sign-in is required. `false` until the first administrator is created.
    #[serde(rename = "has_people")]
    pub has_users: bool,
    /// The signed-in user; `null` if there is none, as for API tokens and local CLI commands.
    #[serde(rename = "person")]
    pub user: Option<User>,
    pub is_admin: bool,
    /// Whether single sign-on is available.
    #[serde(rename = "has_directory")]
    pub has_sso: bool,
    /// How often the user gets email notifications; `null` if the cluster doesn't send email or the
    /// username isn't an email address.
    pub mail: Option<MailChoice>,
    /// The projects that the account can see, in alphabetical order.
    pub projects: Vec<MyProject>,
    /// The project of an upload that names none; `null` if the account can't upload.
    pub default_project: Option<ProjectId>,
    /// The user's two-factor authentication; `null` unless the account is a user with a password.
    pub totp: Option<TotpStatus>,
    /// Whether `auth.disable_passwords` is on.
    pub passwords_disabled: bool,
}

/// A project that the account can see.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct MyProject {
    pub id: ProjectId,
    pub name: String,
    /// The account's role in the project.
    pub level: AccessLevel,
}

/// Username and password.
#[derive(Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct SignIn {
    pub name: String,
    pub password: String,
    /// If set, the response has a personal token with this name instead of a cookie.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub token_name: Option<String>,
    /// A code from the user's authenticator app, or a recovery code.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub code: Option<String>,
    /// Turns on two-factor authentication with this secret from `POST /session/totp`. Requires
    /// `code`, and signs out all other browsers and personal tokens.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub totp_secret: Option<String>,
}

/// Redacted, so that no password appears in a log.
impl fmt::Debug for SignIn {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("SignIn")
            .field("name", &self.name)
            .finish_non_exhaustive()
    }
}

/// The response to a successful sign-in.
#[derive(Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct SignedIn {
    #[serde(rename = "person")]
    pub user: User,
    /// The token to send as `Authorization: Bearer`. Only present if one was requested.
    pub token: Option<String>,
    pub valid_until: Timestamp,
    /// Only present if the request turned on two-factor authentication.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub recovery_codes: Vec<String>,
}

/// Redacted, so that the token never appears in a log.
impl fmt::Debug for SignedIn {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("SignedIn")
            .field("person", &self.user)
            .finish_non_exhaustive()
    }
}

/// A session: a browser or other client that is signed in.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct SignInEntry {
    /// The session id, for `DELETE /me/sessions/{id}`.
    pub id: String,
    /// A label such as `Firefox` or a machine name.
    pub name: String,
    pub created_at: Timestamp,
    pub valid_until: Timestamp,
    /// Whether this is the session that made the request.
    pub is_this: bool,
}

/// Changes to your own account; fields that are left out keep their value.
#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct MyChange {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub full_name: Option<String>,
    /// A new password. Requires `old_password`, and signs out all other browsers and tokens.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub password: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub old_password: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub mail: Option<MailChoice>,
}

/// Redacted, so that no password appears in a log.
impl fmt::Debug for MyChange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("MyChange").finish_non_exhaustive()
    }
}

/// A user.
#[expect(
    clippy::struct_excessive_bools,
    reason = "each says something of its own"
)]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = Person))]
pub struct User {
    pub id: UserId,
    /// The username.
    pub name: String,
    /// Can be empty.
    pub full_name: String,
    pub is_admin: bool,
    pub is_disabled: bool,
    /// `true` until the user sets a password or uses single sign-on for the first time.
    pub is_invited: bool,
    /// Whether the user signs in with single sign-on.
    #[serde(rename = "is_by_directory")]
    pub is_sso: bool,
    /// Whether the user has two-factor authentication. Lists omit it, except that `GET /people`
    /// shows it to administrators and to that user.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub has_totp: Option<bool>,
    /// Whether the user has a password. Omitted whenever `has_totp` is.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub has_password: Option<bool>,
    pub created_at: Timestamp,
}

/// The user to add.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = NewPerson))]
pub struct NewUser {
    /// The username, such as an email address.
    pub name: String,
    #[serde(default)]
    pub full_name: String,
    #[serde(default)]
    pub is_admin: bool,
}

/// Changes to a user; fields that are left out keep their value.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = PersonChange))]
pub struct UserChange {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub full_name: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub is_admin: Option<bool>,
    /// `true` signs the user out everywhere and blocks sign-in until it is set to `false`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub is_disabled: Option<bool>,
}

/// An invitation link that lets a user set a password. It is returned only once.
#[derive(Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Invitation {
    #[serde(rename = "person")]
    pub user: User,
    /// Path of the link, which works on any node.
    pub path: String,
    pub valid_until: Timestamp,
    /// Whether the link was also emailed to the user.
    pub is_mailed: bool,
}

/// Redacted, so that the link never appears in a log.
impl fmt::Debug for Invitation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Invitation")
            .field("person", &self.user)
            .finish_non_exhaustive()
    }
}

/// A group of users.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Group {
    pub id: GroupId,
    pub name: String,
    pub members: Vec<UserId>,
    /// The identity provider's group from which this group's members are synced.
    #[serde(rename = "directory_name")]
    pub sso_name: Option<String>,
}

/// Name and members of a group.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct GroupContent {
    pub name: String,
    #[serde(default)]
    pub members: Vec<UserId>,
    /// Name of a group at the identity provider. On each single sign-on, the user is added to or
    /// removed from this group to match it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[serde(rename = "directory_name")]
    pub sso_name: Option<String>,
}

/// A project.
#[expect(
    clippy::struct_excessive_bools,
    reason = "each is a setting of its own"
)]
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Project {
    pub id: ProjectId,
    pub name: String,
    pub created_at: Timestamp,
    /// Number of videos in it.
    pub videos: u64,
    /// The caller's role in the project; `null` for a closed project.
    pub level: Option<AccessLevel>,
    /// In alphabetical order.
    pub members: Vec<Member>,
    /// Whether viewers and reviewers can download subclips and edit proxies.
    pub viewers_download: bool,
    /// Whether editors can download originals.
    pub editors_download_originals: bool,
    /// Whether editors can create review links.
    pub editors_share: bool,
    /// Whether the project is hidden from administrators who aren't members.
    #[serde(rename = "is_sealed")]
    pub is_restricted: bool,
    /// Whether the project is closed. Its videos are hidden from all users until it is reopened.
    pub is_closed: bool,
    /// Deletion lock: no original can be permanently deleted before this time.
    pub locked_until: Option<Timestamp>,
    /// Total size of the project's originals, excluding the trash.
    pub used_bytes: u64,
    /// Limit for `used_bytes`; `null` if unlimited.
    pub quota_bytes: Option<u64>,
    /// Number of nodes that store each original; `null` to use `cluster.copies`.
    pub copies: Option<u32>,
    /// Scheduling weight. When several projects have queued jobs, they share the render capacity in
    /// proportion to their weights.
    pub share: u32,
    /// The default preset for edit proxies.
    pub preset: Option<String>,
    /// Names of the worker pools that can render the project while it is restricted (`is_sealed`).
    pub pools: Vec<String>,
    /// The sites that must each hold a copy of every original.
    pub original_sites: Vec<String>,
    /// The sites that must not store or render its originals.
    pub excluded_sites: Vec<String>,
    /// The sites that get its renditions in advance, and play them without the origin.
    pub rendition_sites: Vec<String>,
}

/// A member of a project: a user or a group.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Member {
    /// Id of the user or group.
    pub id: String,
    pub name: String,
    pub is_group: bool,
    pub level: AccessLevel,
}

/// The name of a new project.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct NewProject {
    pub name: String,
}

/// Changes to a project; fields that are left out keep their value.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ProjectChange {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub viewers_download: Option<bool>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub editors_download_originals: Option<bool>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub editors_share: Option<bool>,
    #[serde(rename = "is_sealed", skip_serializing_if = "Option::is_none")]
    pub is_restricted: Option<bool>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub is_closed: Option<bool>,
    /// The deletion lock can only be extended.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub locked_until: Option<Timestamp>,
    /// 0 removes the limit.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub quota_bytes: Option<u64>,
    /// 1 to 16, or 0 to use `cluster.copies`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub copies: Option<u32>,
    /// Scheduling weight, 1 to 1000. A new project has 10.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub share: Option<u32>,
    /// An empty string clears the default preset.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub preset: Option<String>,
    /// Replaces the list of worker pools that can render the project while it is restricted.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pools: Option<Vec<String>>,
    /// Replaces the list of sites that must each hold a copy of every original.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub original_sites: Option<Vec<String>>,
    /// Replaces the list of sites that must not store or render its originals.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub excluded_sites: Option<Vec<String>>,
    /// Replaces the list of sites that get its renditions in advance.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rendition_sites: Option<Vec<String>>,
}

/// The role of a project member.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct MemberLevel {
    pub level: AccessLevel,
}

/// Videos to move into a project.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Moved {
    /// At most 200.
    pub videos: Vec<VideoId>,
    /// The folder for the videos that change their project. By default, each gets a folder with the
    /// path that it has now.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub into: Option<FolderId>,
}

/// A preview of the effects of moving videos to another project.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct MovePreview {
    /// The videos that would move: the requested ones and their other versions.
    pub videos: Vec<MovingVideo>,
    /// The bins that would lose a video.
    pub bins: Vec<LosingVideo>,
    /// The active review links that would lose a video.
    pub links: Vec<LosingVideo>,
    /// The string-outs in which a video would become a gap.
    pub stringouts: Vec<LosingVideo>,
    /// The deletion lock that would move with the videos; `null` if there is none.
    pub locked_until: Option<Timestamp>,
}

/// A video that a move affects.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct MovingVideo {
    pub id: VideoId,
    pub filename: String,
    /// The project that it would leave.
    pub project: ProjectId,
}

/// A bin, review link or string-out that a move affects.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct LosingVideo {
    pub id: String,
    pub name: String,
}
