//! Pure: the audit log's entries for sign-ins.

use protocol::Record;
use protocol::id::{NodeId, ProjectId, UserId};
use protocol::time::Timestamp;

use super::audit_action::Action;
use super::audit_log::{Entry, FIRST_SEAL};
use super::caller::Principal;
use super::users::account_of;
use crate::Catalog;
use crate::context::Context;

/// How a user signed in.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Method {
    Password,
    /// A password and a code from an authenticator app.
    Totp,
    /// A password and a recovery code.
    RecoveryCode,
    Sso,
    /// An invitation or password reset link.
    Invitation,
    /// The session that replaces the user's others after a password change.
    PasswordChange,
    /// The CLI was authorised in a browser.
    Device,
    /// An existing token was entered on the sign-in page.
    Token,
    /// A link from `reelmesh users recover`.
    RecoveryLink,
}

impl Method {
    pub const ALL: [Self; 9] = [
        Self::Password,
        Self::Totp,
        Self::RecoveryCode,
        Self::Sso,
        Self::Invitation,
        Self::PasswordChange,
        Self::Device,
        Self::Token,
        Self::RecoveryLink,
    ];

    /// The method that is stored as `name`.
    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|method| method.name() == name)
    }

    /// The stored name, which the API and the metrics show too. Never changes.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Password => "password",
            Self::Totp => "totp",
            Self::RecoveryCode => "recovery_code",
            Self::Sso => "sso",
            Self::Invitation => "invitation",
            Self::PasswordChange => "password_change",
            Self::Device => "device",
            Self::Token => "token",
            Self::RecoveryLink => "recovery_link",
        }
    }

    /// The text that follows "signed in".
    pub const fn text(self) -> &'static str {
        match self {
            Self::Password => "with a password",
            Self::Totp => "with a password and an authentication code",
            Self::RecoveryCode => "with a password and a recovery code",
            Self::Sso => "with single sign-on",
            Self::Invitation => "with an invitation or password reset link",
            Self::PasswordChange => "after a password change",
            Self::Device => "to the CLI through a browser",
            Self::Token => "with a token",
            Self::RecoveryLink => "with a recovery link",
        }
    }
}

/// How and where a sign-in happened.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct SignInDetails {
    /// A [`Method::name`].
    pub method: String,
    /// The IP address that the connection came from; `None` for the local socket.
    pub address: Option<String>,
    /// The last address in `X-Forwarded-For`. A client that bypasses the proxy can forge it.
    pub forwarded_for: Option<String>,
    pub node: NodeId,
    /// The time of a sign-in at a disconnected site. Its entry has the time of the sync.
    pub offline_at: Option<Timestamp>,
}

impl SignInDetails {
    /// The fields that the entry's seal covers.
    pub(super) fn sealed_fields(&self) -> [String; 5] {
        let offline_at = self.offline_at.map(|at| at.as_millis().to_string());
        [
            self.method.clone(),
            self.address.clone().unwrap_or_default(),
            self.forwarded_for.clone().unwrap_or_default(),
            self.node.to_string(),
            offline_at.unwrap_or_default(),
        ]
    }
}

impl Catalog {
    /// Records a user's sign-in. Below format level 5, a sign-in has no `details` and no entry.
    pub(crate) fn log_sign_in(
        &mut self,
        context: &mut Context,
        user: UserId,
        details: Option<Box<SignInDetails>>,
    ) {
        if let Some(details) = details {
            self.log_sign_in_of(context, Principal::Account(account_of(user)), details);
        }
    }

    pub(crate) fn log_sign_in_of(
        &mut self,
        context: &mut Context,
        who: Principal,
        details: Box<SignInDetails>,
    ) {
        let entry = Entry {
            number: 0,
            at: context.at,
            who,
            action: Action::SignIn.name().to_owned(),
            subject: String::new(),
            project: ProjectId::LIBRARY,
            video: None,
            seal: FIRST_SEAL,
            is_of_project: false,
            sign_in: Some(details),
        };
        self.append_entry(context, entry);
    }
}
