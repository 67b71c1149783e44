//! Gets and caches the access token for SMTP, with the OAuth client credentials grant (RFC 6749,
//! 4.4).

use std::time::Duration;

use anyhow::Context as _;
use node_base::config::MailOauth;
use node_base::runtime;
use reqwest::StatusCode;
use serde_json::Value;
use tokio::sync::Mutex;
use tokio::time::Instant;

use super::http::{self, Proxy};
use super::secret::Source;

pub(crate) const SECRET_VARIABLE: &str = "REELMESH_MAIL_CLIENT_SECRET";
/// A token is renewed this long before it expires.
const RENEW_BEFORE: Duration = Duration::from_mins(1);
/// A token is never cached for longer than this.
const LIFETIME_MAX: Duration = Duration::from_hours(24);
const RESPONSE_MAX_BYTES: usize = 256 << 10;
const ERROR_MAX_CHARS: usize = 300;

/// The cached access token, and the time at which to renew it.
#[derive(Default)]
pub(crate) struct TokenCache(Mutex<Option<(String, Instant)>>);

impl TokenCache {
    /// Returns the cached token, or requests a new one. `secret` is the value of
    /// [`SECRET_VARIABLE`].
    pub(crate) async fn get(
        &self,
        settings: &MailOauth,
        secret: Option<&str>,
        proxy: Option<&Proxy>,
    ) -> anyhow::Result<String> {
        let mut cached = self.0.lock().await;
        let now = Instant::now();
        if let Some((token, _)) = cached.as_ref().filter(|(_, renew_at)| now < *renew_at) {
            return Ok(token.clone());
        }
        let (token, lifetime) = request(settings, secret, proxy).await.map_err(|error| {
            let url = settings.endpoint();
            anyhow::anyhow!("cannot get an OAuth token from {url}: {error:#}")
        })?;
        *cached = Some((token.clone(), now + lifetime.saturating_sub(RENEW_BEFORE)));
        Ok(token)
    }

    /// Discards the cached token, because the mail server has rejected it.
    pub(crate) async fn clear(&self) {
        *self.0.lock().await = None;
    }
}

async fn request(
    settings: &MailOauth,
    secret: Option<&str>,
    proxy: Option<&Proxy>,
) -> anyhow::Result<(String, Duration)> {
    let (file, value) = (
        settings.client_secret_file.clone(),
        secret.map(str::to_owned),
    );
    let through = proxy.cloned();
    let prepare = move || -> anyhow::Result<(String, reqwest::Client)> {
        let secret = Source {
            key: "mail.oauth.client_secret_file",
            file: &file,
            variable: SECRET_VARIABLE,
            value: value.as_deref(),
        };
        Ok((secret.read()?, http::builder(through.as_ref())?.build()?))
    };
    let (secret, client) = runtime::blocking(prepare).await?;
    let form = form_urlencoded::Serializer::new(String::new())
        .append_pair("grant_type", "client_credentials")
        .append_pair("client_id", &settings.client_id)
        .append_pair("client_secret", &secret)
        .append_pair("scope", &settings.scope)
        .finish();
    let request = client
        .post(settings.endpoint())
        .header("content-type", "application/x-www-form-urlencoded")
        .body(form);
    let failed = |error| http::root_cause(error, proxy);
    let mut response = request.send().await.map_err(failed)?;
    let mut body = Vec::new();
    while let Some(chunk) = response.chunk().await.map_err(failed)? {
        body.extend_from_slice(&chunk);
        anyhow::ensure!(
            body.len() <= RESPONSE_MAX_BYTES,
            "the response is too large"
        );
    }
    parse(response.status(), &body)
}

/// Reads the token and its lifetime from a response, or else the provider's error message.
fn parse(status: StatusCode, body: &[u8]) -> anyhow::Result<(String, Duration)> {
    let json: Value = serde_json::from_slice(body).unwrap_or_default();
    if !status.is_success() {
        let reason = json["error_description"].as_str();
        let reason = reason.or_else(|| json["error"].as_str());
        // Microsoft adds trace IDs on further lines.
        let reason = reason.and_then(|reason| reason.lines().next());
        let reason = reason.unwrap_or("no reason was given");
        let reason: String = reason.chars().take(ERROR_MAX_CHARS).collect();
        anyhow::bail!("status {}: {reason}", status.as_u16());
    }
    let token = json["access_token"].as_str();
    let token = token.context("the response contains no access token")?;
    // Some providers send the number as a string. A token without a lifetime is not cached.
    let expires_in = &json["expires_in"];
    let secs = expires_in.as_u64();
    let secs = secs.or_else(|| expires_in.as_str()?.parse().ok());
    let lifetime = Duration::from_secs(secs.unwrap_or_default()).min(LIFETIME_MAX);
    Ok((token.to_owned(), lifetime))
}
