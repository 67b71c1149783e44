//! Pure: the commands that change users, groups and projects.

use std::collections::BTreeSet;
use std::fmt;

use protocol::Record;
use protocol::id::{BlobHash, FolderId, GroupId, ProjectId, UserId, VideoId};
use protocol::role::AccessLevel;
use protocol::time::Timestamp;

use super::{Group, Identity, Invitation, Member, SsoSignIn, TotpCommand};
use crate::Catalog;
use crate::access::caller::Principal;
use crate::access::sign_in_log::SignInDetails;
use crate::context::Context;
use crate::outcome::{Rejection, Reply};
use crate::placement::SiteRulesChange;

/// Changes to users, groups and projects. Append only.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
#[repr(u8)]
pub enum UserCommand {
    CreateUser(CreateUser) = 0,
    ChangeUser(ChangeUser) = 1,
    /// Removes a user. Their uploads and comments stay.
    RemoveUser {
        user: UserId,
    } = 2,
    Invite(Invite) = 3,
    SetPassword(SetPassword) = 4,
    SignIn(SignIn) = 5,
    SignOut {
        credential: BlobHash,
    } = 6,
    /// Creates a group, or replaces its name and members.
    PutGroup {
        group: Group,
    } = 7,
    RemoveGroup {
        group: GroupId,
    } = 8,
    CreateProject(CreateProject) = 9,
    ChangeProject(ChangeProject) = 10,
    /// Removes an empty project.
    RemoveProject {
        project: ProjectId,
    } = 11,
    SetMember(SetMember) = 12,
    MoveVideos(MoveVideos) = 13,
    /// A user signs in through single sign-on.
    SsoSignIn(SsoSignIn) = 14,
    /// The identity provider has signed a user out.
    SsoSignOut {
        identity: Identity,
    } = 15,
    #[since(5)]
    Totp(TotpCommand) = 16,
    /// Issues a recovery link for an administrator. Unless passwords are off, it also removes their
    /// second factor.
    #[since(5)]
    Recover(Invite) = 17,
    /// Records in the audit log that a token was entered on the sign-in page.
    #[since(5)]
    TokenSignIn {
        account: BlobHash,
        details: Box<SignInDetails>,
    } = 18,
}

/// Adds a user. Once the first user exists, sign-in is required.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct CreateUser {
    pub user: UserId,
    pub name: String,
    pub full_name: String,
    pub is_admin: bool,
    pub invitation: Option<Invitation>,
}

/// Changes a user. Fields that are `None` stay unchanged.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct ChangeUser {
    pub user: UserId,
    pub name: Option<String>,
    pub full_name: Option<String>,
    pub is_admin: Option<bool>,
    /// A disabled user is signed out everywhere and cannot sign in.
    pub is_disabled: Option<bool>,
}

/// Issues an invitation link for choosing a password, and revokes the user's previous one.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct Invite {
    pub user: UserId,
    pub invitation: Invitation,
}

/// Sets a user's password.
#[derive(Clone, PartialEq, Eq, Record)]
pub struct SetPassword {
    pub user: UserId,
    /// The password hash as a PHC string, computed by the node that received the request.
    pub password: String,
    /// Hash of the invitation that authorises this; `None` if the user gave their old password.
    pub invitation: Option<BlobHash>,
}

/// Redacted, so that password hashes never appear in logs.
impl fmt::Debug for SetPassword {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("SetPassword")
            .field("person", &self.user)
            .finish_non_exhaustive()
    }
}

/// Signs a browser in, or creates a personal token.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct SignIn {
    /// Hash of the secret in the cookie or token.
    pub credential: BlobHash,
    pub user: UserId,
    pub label: String,
    pub valid_until: Timestamp,
    /// Whether the session comes from single sign-on, so that the identity provider can revoke it.
    pub is_sso: bool,
    /// Hash of the identity provider's session id. The provider's logout token uses this id to say
    /// which session to revoke.
    #[since(3)]
    pub sso_session: Option<BlobHash>,
    /// The second factor that the user passed.
    #[since(5)]
    pub totp: Option<BlobHash>,
    /// Whether the session comes from a recovery link, to which the sign-in policy doesn't apply.
    #[since(5)]
    pub is_recovery: bool,
    /// Hash of the recovery link that this sign-in uses up.
    #[since(5)]
    pub recovery_link: Option<BlobHash>,
    /// The content of the sign-in's audit log entry.
    #[since(5)]
    pub details: Option<Box<SignInDetails>>,
}

#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct CreateProject {
    pub project: ProjectId,
    pub name: String,
}

/// Changes a project. Fields that are `None` stay unchanged.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct ChangeProject {
    pub project: ProjectId,
    pub name: Option<String>,
    pub viewers_download: Option<bool>,
    pub editors_download_originals: Option<bool>,
    pub editors_share: Option<bool>,
    pub is_restricted: Option<bool>,
    pub is_closed: Option<bool>,
    pub locked_until: Option<Timestamp>,
    /// The new storage quota. Zero removes the limit.
    pub quota_bytes: Option<u64>,
    /// The new number of copies of each original. Zero resets it to the value of `cluster.copies`.
    pub copies: Option<u32>,
    pub share: Option<u32>,
    /// The new default preset for edit proxies. An empty name clears it.
    pub preset: Option<String>,
    /// Replaces the pools that can render the project while it is restricted.
    #[since(3)]
    pub pools: Option<BTreeSet<String>>,
    #[since(3)]
    pub sites: SiteRulesChange,
    /// Whether an import repeats this change from an archive's indexes. They aren't updated then,
    /// because that could undo moves that the import has yet to read.
    #[since(5)]
    pub is_imported: bool,
}

/// Sets the role of a project member, or removes the member.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct SetMember {
    pub project: ProjectId,
    pub member: Member,
    pub level: Option<AccessLevel>,
}

/// Moves videos into another project.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct MoveVideos {
    pub videos: Vec<VideoId>,
    pub to: ProjectId,
    /// Their folder in that project; by default, one with the path of their current folder.
    #[since(5)]
    pub into: Option<FolderId>,
}

impl Catalog {
    pub(crate) fn change_users(
        &mut self,
        context: &mut Context,
        command: UserCommand,
    ) -> Result<Reply, Rejection> {
        let can_lower_roles = !matches!(
            command,
            UserCommand::SignIn(_) | UserCommand::SignOut { .. } | UserCommand::MoveVideos(_)
        );

        let reply = match command {
            UserCommand::CreateUser(command) => self.create_user(context, command),
            UserCommand::ChangeUser(command) => self.change_user(context, command),
            UserCommand::RemoveUser { user } => self.remove_user(context, user),
            UserCommand::Invite(command) => self.invite(context, command),
            UserCommand::SetPassword(command) => self.set_password(context, command),
            UserCommand::SignIn(command) => self.sign_in(context, command),
            UserCommand::SignOut { credential } => Ok(self.sign_out(context, &credential)),
            UserCommand::PutGroup { group } => self.put_group(context, group),
            UserCommand::RemoveGroup { group } => self.remove_group(context, group),
            UserCommand::CreateProject(command) => self.create_project(context, command),
            UserCommand::ChangeProject(command) => self.change_project(context, command),
            UserCommand::RemoveProject { project } => self.remove_project(context, project),
            UserCommand::SetMember(command) => self.set_member(context, command),
            UserCommand::MoveVideos(command) => self.move_videos(context, command),
            UserCommand::SsoSignIn(command) => self.sso_sign_in(context, command),
            UserCommand::SsoSignOut { identity } => Ok(self.sso_sign_out(context, &identity)),
            UserCommand::Recover(command) => self.recover(context, command),
            UserCommand::TokenSignIn { account, details } => {
                self.log_sign_in_of(context, Principal::Account(account), details);
                Ok(Reply::Done)
            }
            UserCommand::Totp(command) => self.change_totp(context, command),
        }?;
        if can_lower_roles && reply != Reply::Already {
            self.disable_orphans(context);
        }
        Ok(reply)
    }
}
