//! `[auth]`: access control of the API.

use protocol::cluster::settings::{RequireTotp, SignInPolicy};
use serde::{Deserialize, Serialize};

use super::{Error, Oidc, Span};

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Auth {
    /// Whether the API, the web UI and uploads require an API token. Read it with
    /// [`super::Config::requires_token`], because the default depends on the addresses.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub require_token: Option<bool>,
    /// How long a node that has lost contact with the cluster keeps serving signed-in users.
    pub stale: Span,
    /// How long users can sign in at a node that has lost contact with the cluster; 0 turns this
    /// off.
    pub offline_sign_in: Span,
    /// The users who need a second factor to sign in with a password.
    #[serde(skip_serializing_if = "is_default")]
    pub require_totp: RequireTotp,
    /// Whether users can only sign in with single sign-on.
    #[serde(skip_serializing_if = "is_default")]
    pub disable_passwords: bool,
}

impl Auth {
    /// How long sessions and tokens keep working at a node that has lost contact with the cluster.
    pub fn access_while_disconnected(&self) -> Span {
        self.stale.max(self.offline_sign_in)
    }

    pub(super) const fn sign_in_policy(&self) -> SignInPolicy {
        SignInPolicy {
            require_totp: self.require_totp,
            disable_passwords: self.disable_passwords,
        }
    }

    pub(super) fn check(&self, oidc: &Oidc) -> Result<(), Error> {
        if self.disable_passwords && oidc.issuer.is_empty() {
            let problem = "no user could sign in; set up single sign-on in [oidc] first";
            return Err(Error::invalid("auth.disable_passwords", problem));
        }
        Ok(())
    }
}

impl Default for Auth {
    fn default() -> Self {
        Self {
            require_token: None,
            stale: Span::from_millis(3_600_000),
            offline_sign_in: Span::from_millis(0),
            require_totp: RequireTotp::None,
            disable_passwords: false,
        }
    }
}

/// Defaults aren't serialised; see [`super::shared::OPTIONAL_KEYS`].
fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}
