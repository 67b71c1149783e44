//! `[oidc]`: single sign-on with OpenID Connect.

use serde::{Deserialize, Serialize};

use super::{Error, address};

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Oidc {
    /// Issuer URL, exactly as the identity provider reports it. Empty: single sign-on is off.
    pub issuer: String,
    pub client_id: String,
    /// File with the client secret. Empty for a public client.
    pub client_secret_file: String,
    /// Groups whose members can sign in. Empty: every user that the identity provider
    /// authenticates.
    pub allowed_groups: Vec<String>,
    /// Groups whose members are administrators.
    pub admin_groups: Vec<String>,
    /// Name of the claim that lists groups; dots select a nested claim.
    pub groups_claim: String,
}

impl Default for Oidc {
    fn default() -> Self {
        Self {
            issuer: String::new(),
            client_id: String::new(),
            client_secret_file: String::new(),
            allowed_groups: Vec::new(),
            admin_groups: Vec::new(),
            groups_claim: "groups".to_owned(),
        }
    }
}

impl Oidc {
    pub fn is_on(&self) -> bool {
        !self.issuer.is_empty()
    }

    /// Whether groups decide who can sign in or who is an administrator.
    pub fn uses_groups(&self) -> bool {
        !self.allowed_groups.is_empty() || !self.admin_groups.is_empty()
    }

    /// Google uses one issuer for all accounts, including personal ones.
    pub fn allows_any_google_account(&self) -> bool {
        self.issuer == "https://accounts.google.com" && self.allowed_groups.is_empty()
    }

    pub(super) fn check(&self) -> Result<(), Error> {
        if !self.is_on() {
            return Ok(());
        }
        // The provider's responses authenticate users, so they must be protected from tampering in
        // transit.
        if !address::is_secure(&self.issuer) {
            return Err(Error::invalid(
                "oidc.issuer",
                format!("{:?} must be an https:// URL", self.issuer),
            ));
        }
        if self.client_id.is_empty() {
            return Err(Error::invalid(
                "oidc.client_id",
                "is required; copy the client ID from the application that you registered with your identity provider",
            ));
        }
        Ok(())
    }
}
