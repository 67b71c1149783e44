//! Pure: HTTP bodies for signing in, people, groups and projects.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::id::{GroupId, PersonId, ProjectId, VideoId};
use crate::role::{AccessLevel, MailChoice};
use crate::time::Timestamp;

/// The account of a request.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Me {
    /// Whether everybody has to sign in. `false` until the first administrator exists.
    pub has_people: bool,
    /// `null` without a person, as for programs and commands on the machine itself.
    pub person: Option<Person>,
    pub is_admin: bool,
    /// Whether people can sign in with the directory of their company.
    #[serde(default)]
    pub has_directory: bool,
    /// How often the person gets mail about what concerns them; `null` if the cluster sends none, or
    /// the name is no address.
    #[serde(default)]
    pub mail: Option<MailChoice>,
    /// The projects that the account sees, in alphabetical order.
    pub projects: Vec<MyProject>,
}

/// A project as its member sees it.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct MyProject {
    pub id: ProjectId,
    pub name: String,
    /// What the account may do there.
    pub level: AccessLevel,
}

/// Name and password.
#[derive(Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct SignIn {
    pub name: String,
    pub password: String,
    /// Return a personal token instead of a cookie, under this name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub token_name: Option<String>,
}

/// Redacted, so that no password appears in a log.
impl fmt::Debug for SignIn {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("SignIn")
            .field("name", &self.name)
            .finish_non_exhaustive()
    }
}

/// The answer to a successful sign-in.
#[derive(Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct SignedIn {
    pub person: Person,
    /// To be sent as `Authorization: Bearer`; only if a token was asked for.
    pub token: Option<String>,
    pub valid_until: Timestamp,
}

/// Redacted, so that the token never appears in a log.
impl fmt::Debug for SignedIn {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("SignedIn")
            .field("person", &self.person)
            .finish_non_exhaustive()
    }
}

/// A browser or program that is signed in.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct SignInEntry {
    /// Identifies it for `DELETE /me/sessions/{id}`.
    pub id: String,
    /// Such as `Firefox` or the name of a machine.
    pub name: String,
    pub created_at: Timestamp,
    pub valid_until: Timestamp,
    /// Whether this very request came from there.
    pub is_this: bool,
}

/// Changes to one's own account; fields that are left out keep their value.
#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct MyChange {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub full_name: Option<String>,
    /// A new password; needs `old_password`. All other browsers and tokens are signed out.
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

/// A person.
#[expect(
    clippy::struct_excessive_bools,
    reason = "each says something of its own"
)]
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Person {
    pub id: PersonId,
    /// What the person signs in with.
    pub name: String,
    /// May be empty.
    pub full_name: String,
    pub is_admin: bool,
    pub is_disabled: bool,
    /// Whether the person has never signed in: neither chosen a password, nor used the company's
    /// directory.
    pub is_invited: bool,
    /// Whether the person signs in with the company's directory.
    #[serde(default)]
    pub is_by_directory: bool,
    pub created_at: Timestamp,
}

/// The person to add.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct NewPerson {
    /// What the person signs in with, such as an e-mail address.
    pub name: String,
    #[serde(default)]
    pub full_name: String,
    #[serde(default)]
    pub is_admin: bool,
}

/// Changes to a person; fields that are left out keep their value.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct PersonChange {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub full_name: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub is_admin: Option<bool>,
    /// Signs the person out everywhere, until it is `false` again.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub is_disabled: Option<bool>,
}

/// A link with which a person chooses a password. It is shown only this once.
#[derive(Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Invitation {
    pub person: Person,
    /// Path of the link, on any node.
    pub path: String,
    pub valid_until: Timestamp,
    /// Whether the link was also sent to the person by mail.
    #[serde(default)]
    pub is_mailed: bool,
}

/// Redacted, so that the link never appears in a log.
impl fmt::Debug for Invitation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Invitation")
            .field("person", &self.person)
            .finish_non_exhaustive()
    }
}

/// A group of people.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Group {
    pub id: GroupId,
    pub name: String,
    pub members: Vec<PersonId>,
    /// The group of the company's directory whose members are those of this one.
    #[serde(default)]
    pub directory_name: Option<String>,
}

/// Name and members of a group.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct GroupContent {
    pub name: String,
    #[serde(default)]
    pub members: Vec<PersonId>,
    /// Name of a group in the company's directory: whoever signs in with the directory becomes a
    /// member, or ceases to be one, as it says.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub directory_name: Option<String>,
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
    /// What the account that asks may do there; `null` for a closed project.
    pub level: Option<AccessLevel>,
    /// In alphabetical order.
    pub members: Vec<Member>,
    /// Whether viewers and reviewers may download subclips and edit proxies.
    pub viewers_download: bool,
    /// Whether editors may download originals.
    pub editors_download_originals: bool,
    /// Whether editors may make links for people without an account.
    #[serde(default)]
    pub editors_share: bool,
    /// Hidden from administrators who are not members.
    pub is_sealed: bool,
    /// Put away: nobody sees its videos until it is opened again.
    pub is_closed: bool,
    /// Until then, no original can be deleted for good.
    pub locked_until: Option<Timestamp>,
    /// Size of the originals in it, without those in the trash.
    #[serde(default)]
    pub used_bytes: u64,
    /// Limit for `used_bytes`; `null`: none.
    #[serde(default)]
    pub quota_bytes: Option<u64>,
    /// Number of machines that store each original; `null`: as many as `cluster.copies`.
    #[serde(default)]
    pub copies: Option<u32>,
    /// While several projects wait for renders, each gets them in proportion to its share.
    #[serde(default)]
    pub share: u32,
    /// Preset of edit proxies for which none is named.
    #[serde(default)]
    pub preset: Option<String>,
}

/// A member of a project: a person or a group.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Member {
    /// Id of the person or group.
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
    #[serde(skip_serializing_if = "Option::is_none")]
    pub is_sealed: Option<bool>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub is_closed: Option<bool>,
    /// Can only be extended.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub locked_until: Option<Timestamp>,
    /// 0: no limit.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub quota_bytes: Option<u64>,
    /// 1 to 16; 0: as many as `cluster.copies`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub copies: Option<u32>,
    /// 1 to 1000; a new project has 10.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub share: Option<u32>,
    /// Empty: none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub preset: Option<String>,
}

/// What a member may do.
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
}

/// What moving videos to another project would change.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct MovePreview {
    /// The videos that would move: the named ones and their other versions.
    pub videos: Vec<MovingVideo>,
    /// The bins that would lose a video.
    pub bins: Vec<LosingVideo>,
    /// The open review links that would lose a video.
    pub links: Vec<LosingVideo>,
    /// The deletion lock that the videos would take along; `null` if there is none.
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

/// A bin or review link that a move affects.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct LosingVideo {
    pub id: String,
    pub name: String,
}
