//! Decides whether a user can sign in, and what their groups grant or revoke. Pure.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::collections::BTreeSet;

use catalog::Catalog;
use catalog::access::users::{Identity, SsoSignIn, User, UserCommand};
use node_base::config::Oidc;
use protocol::api_token::Secret;
use protocol::id::{BlobHash, UserId};
use protocol::time::Timestamp;

use super::{Account, Flow, Groups};

/// A sign-in that the identity provider has authenticated.
#[derive(Debug)]
pub struct Attempt<'a> {
    pub account: &'a Account,
    pub flow: &'a Flow,
    /// The user who is already signed in in this browser.
    pub signed_in: Option<UserId>,
    /// The id to use if a user is created.
    pub new_id: UserId,
    pub now: Timestamp,
}

#[derive(Debug)]
pub enum Decision {
    Allow(SsoSignIn),
    Deny {
        reason: Denial,
        /// Commands that revoke the access that the identity provider granted earlier.
        revoke: Vec<UserCommand>,
    },
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Denial {
    NotInAllowedGroup,
    AnyGoogleAccount,
    GroupOverage,
    UserInfoUnavailable,
    InvitationExpired,
    SignedOut,
    ConnectedToOtherUser,
}

pub fn decide(catalog: &Catalog, settings: &Oidc, attempt: &Attempt<'_>) -> Decision {
    let account = attempt.account;
    let identity = account.identity();
    let known = catalog.user_by_identity(&identity);
    let mapped = catalog.sso_groups();
    let deny = |reason| Decision::Deny {
        reason,
        revoke: Vec::new(),
    };
    let none = BTreeSet::new();
    let groups = match &account.groups {
        Groups::Listed(groups) => groups,
        // An outage says nothing about the user's groups, so it neither grants nor revokes.
        Groups::Unavailable if settings.uses_groups() || !mapped.is_empty() => {
            return deny(Denial::UserInfoUnavailable);
        }
        Groups::Overage | Groups::Unavailable => &none,
    };
    let is_in = |listed: &[String]| listed.iter().any(|group| groups.contains(group));
    if !settings.allowed_groups.is_empty() && !is_in(&settings.allowed_groups) {
        let reason = if account.groups == Groups::Overage {
            Denial::GroupOverage
        } else {
            Denial::NotInAllowedGroup
        };
        let revoke = known.map_or_else(Vec::new, |user| revoke_all(user, &identity));
        return Decision::Deny { reason, revoke };
    }
    let (join, invitation) = match user_to_connect(catalog, attempt, known) {
        Ok(found) => found,
        Err(reason) => return deny(reason),
    };
    let is_new = known.is_none() && join.is_none();
    if is_new && settings.allows_any_google_account() {
        return deny(Denial::AnyGoogleAccount);
    }
    // Don't create a user whose name is unknown. The name is only stored at creation, so a fallback
    // name would be permanent.
    if is_new && account.name.is_none() {
        return deny(Denial::UserInfoUnavailable);
    }
    let is_mapped = |group: &&String| mapped.contains(group.as_str());
    Decision::Allow(SsoSignIn {
        identity,
        join,
        invitation,
        new: attempt.new_id,
        name: account.name.clone().unwrap_or_default(),
        full_name: account.full_name.clone(),
        groups: (account.groups != Groups::Unavailable)
            .then(|| groups.iter().filter(is_mapped).cloned().collect()),
        is_admin: (!settings.admin_groups.is_empty()).then(|| is_in(&settings.admin_groups)),
    })
}

/// The existing user that the flow connects to the identity, and the hash of their invitation.
fn user_to_connect(
    catalog: &Catalog,
    attempt: &Attempt<'_>,
    known: Option<&User>,
) -> Result<(Option<UserId>, Option<BlobHash>), Denial> {
    let (user, invitation) = match &attempt.flow.invitation {
        Some(code) => {
            let hash = code.parse::<Secret>().ok().map(|secret| secret.hash());
            let invited = hash.and_then(|hash| catalog.invited(&hash, attempt.now));
            (invited.ok_or(Denial::InvitationExpired)?.id, hash)
        }
        None if attempt.flow.connects => (attempt.signed_in.ok_or(Denial::SignedOut)?, None),
        None => return Ok((None, None)),
    };
    if known.is_some_and(|known| known.id != user) {
        return Err(Denial::ConnectedToOtherUser);
    }
    Ok((Some(user), invitation))
}

/// Revokes the sessions, CLI tokens, groups and administrator role that came from the identity
/// provider. The catalog keeps the role of the last administrator, and anything granted locally.
fn revoke_all(user: &User, identity: &Identity) -> Vec<UserCommand> {
    // A disabled user has no sessions, and the catalog rejects `SsoSignIn` for them.
    if user.is_disabled {
        return Vec::new();
    }
    let remove_grants = SsoSignIn {
        identity: identity.clone(),
        join: None,
        invitation: None,
        new: user.id,
        // An empty name is invalid, so this cannot recreate a user who was just removed.
        name: String::new(),
        full_name: String::new(),
        groups: Some(BTreeSet::new()),
        is_admin: Some(false),
    };
    let identity = identity.clone();
    vec![
        UserCommand::SsoSignOut { identity },
        UserCommand::SsoSignIn(remove_grants),
    ]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn google_admits_no_new_user_without_allowed_groups() {
        let settings = Oidc {
            issuer: "https://accounts.google.com".to_owned(),
            ..Oidc::default()
        };
        let account = Account {
            issuer: settings.issuer.clone(),
            subject: "1".to_owned(),
            name: Some("ida@mail.example".to_owned()),
            full_name: String::new(),
            groups: Groups::Listed(BTreeSet::new()),
            session: None,
        };
        let attempt = Attempt {
            account: &account,
            flow: &Flow::begin(String::new()).unwrap(),
            signed_in: None,
            new_id: UserId::default(),
            now: Timestamp::default(),
        };

        let Decision::Deny { reason, .. } = decide(&Catalog::default(), &settings, &attempt) else {
            panic!("the account was admitted");
        };
        assert_eq!(reason, Denial::AnyGoogleAccount);
    }
}
