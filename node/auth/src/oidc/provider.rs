//! Client for the identity provider: discovery, signing keys and the code exchange.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use jsonwebtoken::jwk::Jwk;
use node_base::config::Oidc;
use node_base::runtime;
use protocol::time::Timestamp;
use reqwest::{Client, Url};
use serde::Deserialize;
use serde_json::Value;
use tokio::sync::OnceCell;
use tracing::{info, warn};

use super::cached::Cached;
use super::verify::{self, Expected, Refusal};
use super::{Account, Flow, Groups, form_encoded};

/// Timeout for one request to the provider.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(10);
/// Maximum response size in bytes.
const ANSWER_MAX_BYTES: usize = 1 << 20;
/// Longest description of a failed connection in characters.
const REASON_MAX_CHARS: usize = 300;
/// Why single sign-on failed. The message is shown to the user and has no full stop.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    #[error("oidc.{key}: {problem}")]
    Settings { key: &'static str, problem: String },
    #[error("cannot reach the identity provider: {0}")]
    Unreachable(String),
    #[error("the identity provider rejected the sign-in: {0}")]
    Refused(String),
    /// The provider doesn't accept the client's ID or secret.
    #[error("the identity provider rejected the sign-in: {0}")]
    InvalidClient(String),
    #[error("the identity provider sent an invalid token: {0}")]
    Token(#[from] Refusal),
}

/// The provider's metadata (OpenID Connect Discovery 1.0, 3).
#[derive(Debug, Clone, Deserialize)]
struct Metadata {
    issuer: String,
    authorization_endpoint: String,
    token_endpoint: String,
    #[serde(default)]
    userinfo_endpoint: Option<String>,
    jwks_uri: String,
    #[serde(default)]
    scopes_supported: Vec<String>,
    #[serde(default)]
    token_endpoint_auth_methods_supported: Option<Vec<String>>,
}

/// The token response (OpenID Connect Core 1.0, 3.1.3.3).
#[derive(Deserialize)]
struct Tokens {
    id_token: String,
    access_token: String,
}

#[derive(Debug, Clone, Deserialize)]
struct Keys {
    /// The provider's public keys. Authentik omits this field if it has no signing key.
    #[serde(default)]
    keys: Vec<Value>,
}

/// Client for the identity provider; cheap to clone.
#[derive(Debug, Clone)]
pub struct Provider {
    pub settings: Arc<Oidc>,
    client: Arc<OnceCell<Client>>,
    description: Arc<Cached<Metadata>>,
    keys: Arc<Cached<Vec<Jwk>>>,
}

impl Provider {
    /// `None` if single sign-on is not configured.
    pub fn new(settings: Oidc) -> Option<Self> {
        settings.is_on().then(|| Self {
            settings: Arc::new(settings),
            client: Arc::default(),
            description: Arc::default(),
            keys: Arc::default(),
        })
    }

    /// The authorisation URL at which the browser signs in. The provider then redirects to
    /// `redirect_uri`.
    ///
    /// # Errors
    ///
    /// Discovery failed.
    pub async fn address(&self, flow: &Flow, redirect_uri: &str) -> Result<String, Error> {
        let description = self.describe().await?;
        let mut scope = "openid profile email".to_owned();
        // Some providers reject a sign-in with an unknown scope.
        for extra in ["groups", self.settings.groups_claim.as_str()] {
            let is_offered = description.scopes_supported.iter().any(|one| one == extra);
            if is_offered && !scope.split(' ').any(|one| one == extra) {
                scope = format!("{scope} {extra}");
            }
        }
        let mut url = Url::parse(&description.authorization_endpoint)
            .map_err(|error| Error::Unreachable(error.to_string()))?;
        url.query_pairs_mut()
            .append_pair("response_type", "code")
            .append_pair("client_id", &self.settings.client_id)
            .append_pair("redirect_uri", redirect_uri)
            .append_pair("scope", &scope)
            .append_pair("state", &flow.state)
            .append_pair("nonce", &flow.nonce)
            .append_pair("code_challenge", &flow.challenge())
            .append_pair("code_challenge_method", "S256");
        Ok(url.into())
    }

    /// Exchanges the authorisation code for the user's account details.
    ///
    /// # Errors
    ///
    /// The provider rejects the code or does not respond, or its token is invalid.
    pub async fn account(
        &self,
        flow: &Flow,
        code: &str,
        redirect_uri: &str,
        now: Timestamp,
    ) -> Result<Account, Error> {
        let description = self.describe().await?;
        let tokens = self
            .exchange(&description, flow, code, redirect_uri)
            .await?;
        let keys = self.keys(verify::key_id(&tokens.id_token)).await?;
        let expected = self.expected(now);
        let claims = verify::id_token(&tokens.id_token, &keys, expected, &flow.nonce)?;
        let user_info = match &description.userinfo_endpoint {
            Some(address) => {
                let request = self.client().await?.get(address);
                let found = answer::<Value>(request.bearer_auth(&tokens.access_token)).await;
                let found = found.inspect_err(|error| warn!(%error, "the UserInfo request failed"));
                // Check the subject, because the response could belong to another user (OpenID
                // Connect Core 1.0, 5.3.2).
                if found
                    .as_ref()
                    .is_ok_and(|found| found["sub"] != claims["sub"])
                {
                    return Err(Refusal::Subject.into());
                }
                found.ok()
            }
            None => Some(Value::Null),
        };
        let groups_claim = self.settings.groups_claim.as_str();
        let account = verify::account(&claims, user_info.as_ref(), groups_claim);
        let subject = account.subject.as_str();
        match &account.groups {
            Groups::Overage => warn!(
                subject,
                "the user is in too many groups to fit in a token and is treated as having none; configure the identity provider to send only the groups assigned to the application"
            ),
            Groups::Listed(groups) if groups.is_empty() && self.settings.uses_groups() => {
                let sources = [Some(&claims), user_info.as_ref()].into_iter().flatten();
                let received: BTreeSet<_> = sources
                    .filter_map(Value::as_object)
                    .flat_map(serde_json::Map::keys)
                    .collect();
                info!(
                    subject,
                    groups_claim,
                    ?received,
                    "the identity provider sent no groups"
                );
            }
            _ => {}
        }
        Ok(account)
    }

    async fn exchange(
        &self,
        description: &Metadata,
        flow: &Flow,
        code: &str,
        redirect_uri: &str,
    ) -> Result<Tokens, Error> {
        let client_id = self.settings.client_id.as_str();
        let secret = self.secret().await?;
        let mut form = vec![
            ("grant_type", "authorization_code"),
            ("code", code),
            ("redirect_uri", redirect_uri),
            ("code_verifier", &flow.verifier),
        ];
        let methods = description.token_endpoint_auth_methods_supported.as_ref();
        // Basic authentication is the default if the provider lists no methods.
        let is_basic = methods.is_none_or(|all| all.iter().any(|one| one == "client_secret_basic"));
        let mut request = self.client().await?.post(&description.token_endpoint);
        match &secret {
            // Both parts are encoded like a form first (RFC 6749, 2.3.1).
            Some(secret) if is_basic => {
                request = request.basic_auth(form_encoded(client_id), Some(form_encoded(secret)));
            }
            Some(secret) => form.extend([("client_id", client_id), ("client_secret", secret)]),
            None => form.push(("client_id", client_id)),
        }
        let body = Url::parse_with_params("http://form/", &form)
            .map_err(|error| Error::Unreachable(error.to_string()))?;
        let request = request
            .header("content-type", "application/x-www-form-urlencoded")
            .body(body.query().unwrap_or_default().to_owned());
        answer(request).await
    }

    /// Verifies a logout token and returns the user or session that it signs out.
    ///
    /// # Errors
    ///
    /// The token is invalid.
    pub async fn signed_out(&self, text: &str, now: Timestamp) -> Result<super::Logout, Error> {
        let keys = self.keys(verify::key_id(text)).await?;
        Ok(verify::logout_token(text, &keys, self.expected(now))?)
    }

    /// Tests each setting without signing a user in, for `reelmesh doctor`.
    ///
    /// # Errors
    ///
    /// Names the first setting that is wrong.
    pub async fn check(&self, redirect_uri: &str) -> Result<(), Error> {
        let wrong = |key: &'static str, problem: String| Error::Settings { key, problem };
        self.secret().await?;
        let description = self.describe().await?;
        if self.keys(None).await?.is_empty() {
            let problem = "the identity provider publishes no signing key; select an RSA or EC signing key for this client there";
            return Err(wrong("issuer", problem.to_owned()));
        }
        let id = &self.settings.client_id;
        let flow = Flow::begin(String::new()).map_err(|error| {
            let text = error.to_string();
            Error::Unreachable(text)
        })?;
        // There is no session at the provider, so it redirects back at once if it knows the client.
        let address = format!("{}&prompt=none", self.address(&flow, redirect_uri).await?);
        let response = self.client().await?.get(address).send().await;
        let response = response.map_err(unreachable)?;
        if response.status().is_client_error() {
            let problem = format!(
                "the identity provider has no client {id:?} with the redirect URI {redirect_uri}; register the client and add this URI"
            );
            return Err(wrong("client_id", problem));
        }
        // Send an invalid code: the error shows whether the client secret was accepted.
        let exchanged = self
            .exchange(&description, &flow, "none", redirect_uri)
            .await;
        if matches!(exchanged, Err(Error::InvalidClient(_))) {
            let problem = format!("the identity provider rejected the secret for client {id:?}");
            return Err(wrong("client_secret_file", problem));
        }
        // `groups_claim` cannot be checked: Entra ID and Keycloak omit it from `claims_supported`.
        Ok(())
    }

    /// The client's secret; `None` for a client without one.
    async fn secret(&self) -> Result<Option<String>, Error> {
        let path = &self.settings.client_secret_file;
        if path.is_empty() {
            return Ok(None);
        }
        let wrong = |problem: String| Error::Settings {
            key: "client_secret_file",
            problem,
        };
        let file = path.clone();
        let text = runtime::blocking(move || node_base::text_file::read(file)).await;
        let text = text.map_err(|error| wrong(format!("cannot read {path}: {error}")))?;
        match text.trim() {
            "" => Err(wrong(format!("{path} is empty"))),
            secret => Ok(Some(secret.to_owned())),
        }
    }

    fn expected(&self, now: Timestamp) -> Expected<'_> {
        Expected {
            issuer: &self.settings.issuer,
            client_id: &self.settings.client_id,
            now,
        }
    }

    async fn describe(&self) -> Result<Arc<Metadata>, Error> {
        let read = async || {
            let issuer = &self.settings.issuer;
            let address = format!(
                "{}/.well-known/openid-configuration",
                issuer.trim_end_matches('/')
            );
            let wrong = |problem| Error::Settings {
                key: "issuer",
                problem,
            };
            let request = self.client().await?.get(address);
            let description: Metadata = answer(request).await.map_err(|error| {
                wrong(format!(
                    "OpenID Connect discovery failed for {issuer}: {error}"
                ))
            })?;
            if description.issuer != *issuer {
                return Err(wrong(format!(
                    "the identity provider reports its issuer as {:?}; use exactly this value",
                    description.issuer
                )));
            }
            Ok(description)
        };
        self.description.get(|_| true, read).await
    }

    /// The provider's keys, read again if none of them has the id `key_id`.
    async fn keys(&self, key_id: Option<String>) -> Result<Arc<Vec<Jwk>>, Error> {
        let description = self.describe().await?;
        let read = async || {
            let keys: Keys = answer(self.client().await?.get(&description.jwks_uri)).await?;
            let keys = keys.keys.into_iter();
            // Ignore keys of unsupported types.
            Ok(keys
                .filter_map(|key| serde_json::from_value(key).ok())
                .collect())
        };
        let has_key = |keys: &Vec<Jwk>| {
            key_id.is_none() || keys.iter().any(|key| key.common.key_id == key_id)
        };
        self.keys.get(has_key, read).await
    }

    /// The HTTP client, created on first use because it loads all system certificates. It follows
    /// no redirects, so it only contacts the configured provider and the endpoints in its metadata.
    async fn client(&self) -> Result<&Client, Error> {
        let make = || {
            drop(rustls::crypto::ring::default_provider().install_default());
            let client = Client::builder()
                .user_agent(concat!("reelmesh/", env!("CARGO_PKG_VERSION")))
                .redirect(reqwest::redirect::Policy::none())
                .timeout(REQUEST_TIMEOUT)
                .build();
            client.map_err(unreachable)
        };
        self.client
            .get_or_try_init(|| runtime::blocking(make))
            .await
    }
}

/// Converts the error with its source chain, where reqwest puts the cause, such as a DNS or
/// certificate error.
fn unreachable(error: reqwest::Error) -> Error {
    let causes = format!("{:#}", anyhow::Error::new(error.without_url()));
    Error::Unreachable(causes.chars().take(REASON_MAX_CHARS).collect())
}

/// Sends a request and parses the JSON response, or the provider's error.
async fn answer<T: serde::de::DeserializeOwned>(
    request: reqwest::RequestBuilder,
) -> Result<T, Error> {
    let mut response = request.send().await.map_err(unreachable)?;
    let status = response.status();
    let mut body = Vec::new();
    while let Some(part) = response.chunk().await.map_err(unreachable)? {
        body.extend_from_slice(&part);
        if body.len() > ANSWER_MAX_BYTES {
            return Err(Error::Unreachable("its response is too large".to_owned()));
        }
    }
    if !status.is_success() {
        let json: Value = serde_json::from_slice(&body).unwrap_or_default();
        let why = [&json["error"], &json["error_description"]];
        let why: Vec<&str> = why.into_iter().filter_map(Value::as_str).collect();
        let why: String = why.join(": ").chars().take(200).collect();
        let text = format!("{status} {why}").trim().to_owned();
        if status.as_u16() == 401 || why.contains("invalid_client") {
            return Err(Error::InvalidClient(text));
        }
        return Err(Error::Refused(text));
    }
    serde_json::from_slice(&body)
        .map_err(|error| Error::Unreachable(format!("its response is invalid: {error}")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_lost_connection_names_its_cause() {
        // Bind without listening, which reserves the port and refuses connections.
        let held = tokio::net::TcpSocket::new_v4().unwrap();
        held.bind("127.0.0.1:0".parse().unwrap()).unwrap();
        let settings = Oidc {
            issuer: format!("http://{}", held.local_addr().unwrap()),
            ..Oidc::default()
        };
        let error = Provider::new(settings).unwrap().describe().await;
        let text = error.unwrap_err().to_string();
        assert!(text.contains("Connection refused"), "{text}");
    }
}
