//! Pure: single sign-on with OpenID Connect.

use std::collections::BTreeSet;
use std::fmt;

use protocol::Record;
use protocol::id::{BlobHash, UserId};

use super::command::CreateUser;
use super::user::NAME_MAX_CHARS;
use super::{Group, User};
use crate::Catalog;
use crate::context::Context;
use crate::limits::{self, count};
use crate::outcome::{Effect, Rejection, Reply};
use crate::rejection::Reason;

/// Maximum number of single sign-on identities per user.
const IDENTITIES_MAX: usize = 5;
/// Maximum length of an issuer or subject in bytes.
const IDENTITY_MAX_BYTES: usize = 512;

/// An account at an identity provider. It is identified by issuer and subject, because names and
/// email addresses can be reassigned to another user.
#[derive(Clone, PartialEq, Eq, Record)]
pub struct Identity {
    pub issuer: String,
    pub subject: String,
}

impl fmt::Debug for Identity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Identity")
            .field("issuer", &self.issuer)
            .finish_non_exhaustive()
    }
}

/// The identity provider's claims about a user who is signing in.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct SsoSignIn {
    pub identity: Identity,
    /// The user to link to this identity. If `None`, the user who already has it is used, or a new
    /// user is created.
    pub join: Option<UserId>,
    /// Hash of the invitation that authorises `join`; `None` if that user is signed in.
    pub invitation: Option<BlobHash>,
    /// The id to use if a new user is created.
    pub new: UserId,
    pub name: String,
    pub full_name: String,
    /// The user's groups at the identity provider, limited to those that the cluster maps. `None`
    /// if the provider sent no groups, which leaves memberships unchanged.
    pub groups: Option<BTreeSet<String>>,
    /// `None` if the identity provider does not control who is an administrator.
    pub is_admin: Option<bool>,
}

impl Catalog {
    /// The user who signs in with `identity`.
    pub fn user_by_identity(&self, identity: &Identity) -> Option<&User> {
        self.users().find(|user| user.identities.contains(identity))
    }

    /// Finds the identity that signed in with the given session at the identity provider `issuer`.
    pub fn identity_in_session(&self, issuer: &str, session: BlobHash) -> Option<&Identity> {
        let mut credentials = self.users.credentials.values();
        let credential = credentials.find(|one| one.sso_session == Some(session))?;
        let mut identities = self.user(credential.user)?.identities.iter();
        identities.find(|identity| identity.issuer == issuer)
    }

    /// Names of the identity provider's groups that are mapped to groups in the cluster.
    pub fn sso_groups(&self) -> BTreeSet<&str> {
        self.groups()
            .filter_map(|group| group.sso_name.as_deref())
            .collect()
    }

    /// Whether `command` is for a known user, and leaves their identities, groups and administrator
    /// role as they are.
    pub fn is_sso_user_unchanged(&self, command: &SsoSignIn) -> bool {
        let Some(user) = self.user_by_identity(&command.identity) else {
            return false;
        };
        let changes_role = match command.is_admin {
            Some(true) => !user.is_admin,
            Some(false) => user.is_admin_by_sso && self.check_other_admin(user.id).is_ok(),
            None => false,
        };
        let changes_groups = command.groups.as_ref().is_some_and(|listed| {
            self.groups()
                .any(|group| is_outdated(group, user.id, listed))
        });
        command.join.is_none() && !changes_role && !changes_groups
    }

    pub(super) fn sso_sign_in(
        &mut self,
        context: &mut Context,
        command: SsoSignIn,
    ) -> Result<Reply, Rejection> {
        let SsoSignIn {
            identity,
            join,
            invitation,
            new,
            name,
            full_name,
            groups,
            is_admin,
        } = command;
        let printable = full_name.chars().filter(|c| !c.is_control());
        let full_name: String = printable.take(NAME_MAX_CHARS).collect();
        limits::at_most(
            "the length of the account id from the identity provider",
            count(identity.issuer.len().max(identity.subject.len())),
            count(IDENTITY_MAX_BYTES),
        )?;
        let known = self.user_by_identity(&identity).map(|user| user.id);
        if let (Some(known), Some(join)) = (known, join)
            && known != join
        {
            return Err(Rejection::exists(
                "another user with this single sign-on account",
            ));
        }
        let id = known.or(join).unwrap_or(new);
        if let Some(hash) = invitation {
            let invited = self.invited(&hash, context.at);
            if invited.is_none_or(|invited| invited.id != id) {
                return Err(Reason::InvitationExpired.into());
            }
        }
        if known.is_none() && join.is_none() {
            if self.user(new).is_some() {
                return Err(Rejection::exists(format!("user {new}")));
            }
            self.create_user(
                context,
                CreateUser {
                    user: new,
                    name,
                    full_name: full_name.clone(),
                    ..Default::default()
                },
            )?;
        }
        let mut user = self.user_or_refuse(id)?;
        if user.is_disabled {
            return Err(Reason::UserDisabled(user.name).into());
        }
        if known.is_none() {
            limits::at_most(
                "the user's number of single sign-on accounts",
                count(user.identities.len() + 1),
                count(IDENTITIES_MAX),
            )?;
            user.identities.push(identity);
        }
        if invitation.is_some() {
            user.invitation = None;
        }
        if user.full_name.is_empty() {
            user.full_name = full_name;
        }
        match is_admin {
            Some(true) if !user.is_admin => {
                user.is_admin = true;
                user.is_admin_by_sso = true;
            }
            // Revoke admin status only if the provider granted it, and never from the last
            // administrator.
            Some(false) if user.is_admin_by_sso && self.check_other_admin(id).is_ok() => {
                user.is_admin = false;
                user.is_admin_by_sso = false;
            }
            _ => {}
        }
        self.users.users.insert(id, user);
        if let Some(groups) = groups {
            self.set_sso_groups(id, &groups);
        }
        context.wake(Effect::AccessChanged);
        Ok(Reply::Done)
    }

    /// Adds a user to the mapped groups in `listed`, and removes them from all other mapped groups.
    fn set_sso_groups(&mut self, user: UserId, listed: &BTreeSet<String>) {
        let is_wrong = |group: &&Group| is_outdated(group, user, listed);
        let wrong: Vec<_> = self.groups().filter(is_wrong).map(|one| one.id).collect();
        for id in wrong {
            if let Some(group) = self.users.groups.get_mut(&id)
                && !group.members.remove(&user)
            {
                group.members.insert(user);
            }
            self.users.group_changed(id);
        }
    }

    /// Revokes a user's single sign-on sessions after the identity provider has signed them out.
    pub(super) fn sso_sign_out(&mut self, context: &mut Context, identity: &Identity) -> Reply {
        let Some(user) = self.user_by_identity(identity).map(|user| user.id) else {
            return Reply::Already;
        };
        self.revoke_credentials(user, |credential| credential.is_sso);
        context.wake(Effect::AccessChanged);
        Reply::Done
    }
}

/// Whether `group` is mapped, and the membership of `user` differs from the provider's list.
fn is_outdated(group: &Group, user: UserId, listed: &BTreeSet<String>) -> bool {
    let name = group.sso_name.as_ref();
    name.is_some_and(|name| listed.contains(name) != group.members.contains(&user))
}
