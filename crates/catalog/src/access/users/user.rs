//! Pure: users, groups, invitations, sessions and personal tokens.

use std::collections::BTreeSet;
use std::fmt;

use protocol::Record;
use protocol::id::{BlobHash, GroupId, UserId};
use protocol::name::folded;
use protocol::time::{Span, Timestamp};

use super::command::{ChangeUser, CreateUser, Invite, SetPassword, SignIn};
use super::{Identity, Totp};
use crate::Catalog;
use crate::access::account::{Account, AccountKind};
use crate::context::Context;
use crate::limits::{self, count};
use crate::outcome::{Effect, Rejection, Reply};
use crate::rejection::Reason;

/// Maximum number of users.
const USERS_MAX: usize = 10_000;
/// Maximum number of groups, and of users per group.
const GROUPS_MAX: usize = 1_000;
const GROUP_MEMBERS_MAX: usize = 2_000;
/// Maximum length of a name in characters.
pub(super) const NAME_MAX_CHARS: usize = 100;
/// Maximum length of a stored password hash in bytes.
const PASSWORD_MAX_BYTES: usize = 256;
/// Maximum number of sessions and tokens per user. Beyond it, the oldest are revoked.
const CREDENTIALS_MAX: usize = 50;
/// Maximum lifetime of an invitation.
const INVITATION_MAX: Span = Span::from_secs(30 * 24 * 3600);

/// A user.
#[derive(Clone, Default, PartialEq, Eq, Record)]
pub struct User {
    pub id: UserId,
    /// The sign-in name, such as an email address. Unique regardless of case.
    pub name: String,
    /// Shown beside comments and changes; may be empty.
    pub full_name: String,
    pub is_admin: bool,
    pub is_disabled: bool,
    /// The hash of the password as a PHC string; `None` until one is chosen.
    pub password: Option<String>,
    pub invitation: Option<Invitation>,
    pub created_at: Timestamp,
    /// The user's single sign-on identities.
    pub identities: Vec<Identity>,
    /// Whether the identity provider granted admin status, and can therefore revoke it.
    pub is_admin_by_sso: bool,
    #[since(5)]
    pub totp: Option<Box<Totp>>,
    #[since(5)]
    pub recovery_link: Option<Invitation>,
}

/// Redacted, so that password hashes never appear in logs.
impl fmt::Debug for User {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Person")
            .field("id", &self.id)
            .field("name", &self.name)
            .finish_non_exhaustive()
    }
}

/// A single-use link that lets a user choose a password.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct Invitation {
    /// Hash of its secret.
    pub hash: BlobHash,
    pub valid_until: Timestamp,
}

/// A named group of users.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct Group {
    pub id: GroupId,
    /// Unique regardless of case.
    pub name: String,
    pub members: BTreeSet<UserId>,
    /// The identity provider's group from which this group's members are synchronised.
    pub sso_name: Option<String>,
}

/// A browser session or a personal token.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct Credential {
    /// Hash of its secret.
    pub hash: BlobHash,
    pub user: UserId,
    /// Where it is used, such as `Firefox` or the name of a machine.
    pub label: String,
    pub created_at: Timestamp,
    pub valid_until: Timestamp,
    /// Whether the session comes from single sign-on, so that the identity provider can revoke it.
    pub is_sso: bool,
    /// Hash of the identity provider's session id. The provider's logout token uses this id to say
    /// which session to revoke.
    #[since(3)]
    pub sso_session: Option<BlobHash>,
    /// Whether the session comes from a recovery link, to which the sign-in policy doesn't apply.
    #[since(5)]
    pub is_recovery: bool,
}

/// Returns the hash that identifies a user's account. Uploads are charged to the account, as they
/// are to an API token.
///
/// The result never equals the hash of a secret, because secrets are 32 bytes long and the input
/// hashed here has a different length.
pub fn account_of(user: UserId) -> BlobHash {
    BlobHash::of(format!("account of person {user}").as_bytes())
}

impl User {
    /// The display name.
    pub fn shown(&self) -> &str {
        if self.full_name.is_empty() {
            &self.name
        } else {
            &self.full_name
        }
    }

    pub fn account(&self) -> BlobHash {
        account_of(self.id)
    }
}

impl Catalog {
    /// The user with the sign-in name `name`, ignoring case.
    pub fn user_by_name(&self, name: &str) -> Option<&User> {
        let name = folded(name.trim());
        self.users().find(|user| folded(&user.name) == name)
    }

    /// The user whose invitation has this hash, if it is still valid.
    pub fn invited(&self, hash: &BlobHash, now: Timestamp) -> Option<&User> {
        self.users().find(|user| {
            let invitation = user.invitation.as_ref();
            invitation.is_some_and(|found| found.hash == *hash && now < found.valid_until)
                && !user.is_disabled
        })
    }

    pub(super) fn create_user(
        &mut self,
        context: &mut Context,
        command: CreateUser,
    ) -> Result<Reply, Rejection> {
        let CreateUser {
            user: id,
            name,
            full_name,
            is_admin,
            invitation,
        } = command;
        if let Some(known) = self.user(id) {
            return if known.name == name {
                Ok(Reply::Already)
            } else {
                Err(Rejection::exists(format!("user {id}")))
            };
        }
        if !self.has_users() && !is_admin {
            return Err(Reason::FirstUserNotAdmin.into());
        }
        self.check_user_name(&name, None)?;
        check_full_name(&full_name)?;
        limits::at_most(
            "the number of users",
            count(self.users.users.len() + 1),
            count(USERS_MAX),
        )?;
        let user = User {
            id,
            name,
            full_name,
            is_admin,
            invitation: invitation.map(|invitation| checked(context, invitation)),
            created_at: context.at,
            ..Default::default()
        };
        self.open_library(context);
        let (hash, kind) = (user.account(), AccountKind::User(id));
        let account = Account::new(hash, format!("person {id}"), context.at, kind);
        self.accounts.insert(hash, account);
        self.users.users.insert(id, user);
        context.wake(Effect::AccessChanged);
        Ok(Reply::Done)
    }

    pub(super) fn change_user(
        &mut self,
        context: &mut Context,
        command: ChangeUser,
    ) -> Result<Reply, Rejection> {
        let ChangeUser {
            user: id,
            name,
            full_name,
            is_admin,
            is_disabled,
        } = command;
        let old = self.user_or_refuse(id)?;
        let mut user = old.clone();
        if let Some(name) = name {
            self.check_user_name(&name, Some(id))?;
            user.name = name;
        }
        if let Some(full_name) = full_name {
            check_full_name(&full_name)?;
            user.full_name = full_name;
        }
        if let Some(is_admin) = is_admin {
            user.is_admin = is_admin;
            user.is_admin_by_sso = false;
        }
        user.is_disabled = is_disabled.unwrap_or(user.is_disabled);
        if user == old {
            return Ok(Reply::Already);
        }
        if !user.is_admin || user.is_disabled {
            self.check_other_admin(id)?;
        }
        if user.is_disabled && !old.is_disabled {
            user.invitation = None;
            self.revoke_credentials(id, |_| true);
        }
        self.users.users.insert(id, user);
        context.wake(Effect::AccessChanged);
        Ok(Reply::Done)
    }

    pub(super) fn remove_user(
        &mut self,
        context: &mut Context,
        id: UserId,
    ) -> Result<Reply, Rejection> {
        let user = self.user_or_refuse(id)?;
        self.check_other_admin(id)?;
        self.revoke_credentials(id, |_| true);
        let groups: Vec<GroupId> = self
            .groups()
            .filter(|group| group.members.contains(&id))
            .map(|group| group.id)
            .collect();
        for group in groups {
            if let Some(group) = self.users.groups.get_mut(&group) {
                group.members.remove(&id);
            }
            self.users.group_changed(group);
        }
        self.forget_member(super::Member::User(id));
        self.cancel_uploads_of(context, user.account());
        self.remove_account(user.account());
        self.users.users.remove(&id);
        self.forget_mail_of(id);
        self.forget_inbox_of(id);
        context.wake(Effect::AccessChanged);
        Ok(Reply::Done)
    }

    pub(super) fn invite(
        &mut self,
        context: &mut Context,
        command: Invite,
    ) -> Result<Reply, Rejection> {
        let mut user = self.user_or_refuse(command.user)?;
        if user.is_disabled {
            return Err(Reason::UserDisabled(user.name).into());
        }
        user.invitation = Some(checked(context, command.invitation));
        self.users.users.insert(user.id, user);
        Ok(Reply::Done)
    }

    /// Sets a password, through an invitation or at the user's own request. Revokes all of the
    /// user's sessions and tokens, because the old password may have been compromised.
    pub(super) fn set_password(
        &mut self,
        context: &mut Context,
        command: SetPassword,
    ) -> Result<Reply, Rejection> {
        let SetPassword {
            user: id,
            password,
            invitation,
        } = command;
        let mut user = self.user_or_refuse(id)?;
        if let Some(hash) = invitation {
            let invited = self.invited(&hash, context.at);
            if invited.is_none_or(|invited| invited.id != id) {
                return Err(Reason::InvitationExpired.into());
            }
        }
        limits::at_most(
            "the length of the password hash in bytes",
            count(password.len()),
            count(PASSWORD_MAX_BYTES),
        )?;
        user.password = Some(password);
        user.invitation = None;
        self.revoke_credentials(id, |_| true);
        self.users.users.insert(id, user);
        context.wake(Effect::AccessChanged);
        Ok(Reply::Done)
    }

    pub(super) fn sign_in(
        &mut self,
        context: &mut Context,
        command: SignIn,
    ) -> Result<Reply, Rejection> {
        self.check_new_session(&command)?;
        let SignIn {
            credential: hash,
            user: id,
            label,
            valid_until,
            is_sso,
            sso_session,
            is_recovery,
            recovery_link,
            details,
            ..
        } = command;
        if self.credential(&hash).is_some() {
            return Ok(Reply::Already);
        }
        let user = self.user_or_refuse(id)?;
        if user.is_disabled {
            return Err(Reason::UserDisabled(user.name).into());
        }
        limits::check_text("the label", &label, NAME_MAX_CHARS)?;
        let at = context.at;
        if let Some(link) = recovery_link {
            self.use_recovery_link(id, link, at)?;
        }

        self.revoke_credentials(id, |credential| credential.valid_until <= at);
        while self.credentials_of(id).count() >= CREDENTIALS_MAX {
            let oldest = self.credentials_of(id).min_by_key(|one| one.created_at);
            let Some(oldest) = oldest.map(|one| one.hash) else {
                break;
            };
            self.users.credentials.remove(&oldest);
        }
        let credential = Credential {
            hash,
            user: id,
            label,
            created_at: at,
            valid_until,
            is_sso,
            sso_session,
            is_recovery,
            ..Default::default()
        };
        self.users.credentials.insert(hash, credential);
        self.log_sign_in(context, id, details);
        Ok(Reply::Done)
    }

    pub(super) fn sign_out(&mut self, context: &mut Context, hash: &BlobHash) -> Reply {
        if self.users.credentials.remove(hash).is_none() {
            return Reply::Already;
        }
        context.wake(Effect::AccessChanged);
        Reply::Done
    }

    pub(super) fn put_group(
        &mut self,
        context: &mut Context,
        group: Group,
    ) -> Result<Reply, Rejection> {
        if self.group(group.id) == Some(&group) {
            return Ok(Reply::Already);
        }
        limits::check_line("the group name", &group.name, NAME_MAX_CHARS)?;
        if let Some(name) = &group.sso_name {
            limits::check_line(
                "the group's name at the identity provider",
                name,
                NAME_MAX_CHARS,
            )?;
        }
        let name = folded(&group.name);
        let is_other = |other: &Group| other.id != group.id && folded(&other.name) == name;
        if self.groups().any(is_other) {
            return Err(Rejection::exists(format!(
                "a group called {:?}",
                group.name
            )));
        }
        let before = self.group(group.id).map(|group| group.members.len());
        limits::at_most(
            "the group's number of members",
            count(group.members.len()),
            // Allow the group to keep its current size, because single sign-on may already have
            // grown it beyond the limit.
            count(GROUP_MEMBERS_MAX.max(before.unwrap_or(0))),
        )?;
        let groups = self.users.groups.len() + usize::from(before.is_none());
        limits::at_most("the number of groups", count(groups), count(GROUPS_MAX))?;
        for member in &group.members {
            self.user_or_refuse(*member)?;
        }
        let id = group.id;
        self.users.groups.insert(id, group);
        self.users.group_changed(id);
        context.wake(Effect::AccessChanged);
        Ok(Reply::Done)
    }

    pub(super) fn remove_group(
        &mut self,
        context: &mut Context,
        id: GroupId,
    ) -> Result<Reply, Rejection> {
        if self.users.groups.remove(&id).is_none() {
            return Err(Rejection::not_found(format!("group {id}")));
        }
        self.forget_member(super::Member::Group(id));
        context.wake(Effect::AccessChanged);
        Ok(Reply::Done)
    }

    pub(super) fn user_or_refuse(&self, id: UserId) -> Result<User, Rejection> {
        self.user(id)
            .cloned()
            .ok_or_else(|| Rejection::not_found(format!("user {id}")))
    }

    pub(super) fn revoke_credentials(
        &mut self,
        user: UserId,
        is_over: impl Fn(&Credential) -> bool,
    ) {
        self.users
            .credentials
            .retain(|_, one| one.user != user || !is_over(one));
    }

    /// Refuses a change after which no administrator could sign in.
    pub(super) fn check_other_admin(&self, id: UserId) -> Result<(), Rejection> {
        let is_admin = |user: &&User| user.is_admin && !user.is_disabled;
        let is_needed = self.user(id).as_ref().is_some_and(is_admin);
        if is_needed && !self.users().filter(is_admin).any(|other| other.id != id) {
            return Err(Rejection::wrong_state(
                "this user",
                "the last administrator; make another user an administrator first",
            ));
        }
        Ok(())
    }

    fn check_user_name(&self, name: &str, own: Option<UserId>) -> Result<(), Rejection> {
        limits::check_line("the name", name, NAME_MAX_CHARS)?;
        match self.user_by_name(name) {
            Some(other) if Some(other.id) != own => {
                Err(Rejection::exists(format!("a user called {:?}", other.name)))
            }
            _ => Ok(()),
        }
    }
}

fn check_full_name(name: &str) -> Result<(), Rejection> {
    if name.is_empty() {
        return Ok(());
    }
    limits::check_line("the full name", name, NAME_MAX_CHARS)
}

fn checked(context: &Context, invitation: Invitation) -> Invitation {
    Invitation {
        valid_until: invitation.valid_until.min(context.at + INVITATION_MAX),
        ..invitation
    }
}
