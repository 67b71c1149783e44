//! Single sign-on with OpenID Connect: the authorisation code flow with PKCE (RFC 7636).

mod cached;
pub mod policy;
mod provider;
pub(crate) mod verify;

use std::collections::BTreeSet;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use catalog::access::users::Identity;
use node_base::authority;
pub use provider::{Error, Provider};
use reqwest::Url;
use ring::digest::{SHA256, digest};
use serde::{Deserialize, Serialize};

/// The redirect URI for a web UI at the URL `page`.
pub fn redirect_uri(page: &str) -> String {
    format!("{page}/api/v1/sign-in/oidc/callback")
}

/// Percent-encodes `text` for a form or a query string.
pub fn form_encoded(text: &str) -> String {
    let url = Url::parse_with_params("http://form/", [("", text)]);
    let query = url.ok().and_then(|url| url.query().map(str::to_owned));
    query.unwrap_or_default().trim_start_matches('=').to_owned()
}

/// State of a sign-in. It is stored in a cookie until the provider redirects back, so that any node
/// can complete the flow.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Flow {
    /// Echoed by the provider in the callback.
    pub state: String,
    /// Repeated by the provider in the ID token.
    pub nonce: String,
    /// The PKCE code verifier.
    pub verifier: String,
    /// Where the browser goes after signing in.
    pub next: String,
    /// Secret of an invitation. The account is connected to the invited user.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub invitation: Option<String>,
    /// Whether to connect the account to the user who is already signed in.
    #[serde(default)]
    pub connects: bool,
}

impl Flow {
    /// # Errors
    /// The system has no random numbers.
    pub fn begin(next: String) -> Result<Self, authority::Error> {
        let random = || authority::random_secret().map(|bytes| URL_SAFE_NO_PAD.encode(bytes));
        Ok(Self {
            state: random()?,
            nonce: random()?,
            verifier: random()?,
            next,
            invitation: None,
            connects: false,
        })
    }

    pub fn to_text(&self) -> String {
        URL_SAFE_NO_PAD.encode(serde_json::json!(self).to_string())
    }

    pub fn from_text(text: &str) -> Option<Self> {
        serde_json::from_slice(&URL_SAFE_NO_PAD.decode(text).ok()?).ok()
    }

    fn challenge(&self) -> String {
        URL_SAFE_NO_PAD.encode(digest(&SHA256, self.verifier.as_bytes()))
    }
}

/// A user's account details from the identity provider.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Account {
    pub issuer: String,
    pub subject: String,
    /// The user's sign-in name here: the e-mail address, or else a user name. `None` if the ID
    /// token has neither and the `UserInfo` endpoint failed.
    pub name: Option<String>,
    pub full_name: String,
    pub groups: Groups,
    /// Hash of the `sid` claim.
    pub session: Option<protocol::id::BlobHash>,
}

/// The user or session that a logout token signs out.
#[derive(Debug, PartialEq, Eq)]
pub enum Logout {
    Subject(String),
    /// The token has only a `sid` (Back-Channel Logout 1.0, section 2.4); this is its hash.
    Session(protocol::id::BlobHash),
}

impl Account {
    pub fn identity(&self) -> Identity {
        Identity {
            issuer: self.issuer.clone(),
            subject: self.subject.clone(),
        }
    }
}

/// A user's groups at the identity provider.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Groups {
    /// Empty if the claim is missing: most providers omit it for a user without groups.
    Listed(BTreeSet<String>),
    /// The user has more groups than fit in a token (Entra ID's group overage).
    Overage,
    /// The ID token has no groups claim, and the `UserInfo` endpoint failed.
    Unavailable,
}
