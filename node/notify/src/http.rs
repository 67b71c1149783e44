//! Builds the HTTP clients for webhooks and OAuth token requests, with or without a proxy.

use std::fmt;
use std::time::Duration;

use node_base::config::Notify;
use reqwest::{Client, ClientBuilder, Url};

use super::secret::Source;

/// Timeout for the response.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(15);
const PASSWORD_VARIABLE: &str = "REELMESH_PROXY_PASSWORD";

/// The HTTP proxy for requests to `https://` URLs.
#[derive(Clone)]
pub struct Proxy {
    url: Url,
    password_file: String,
    password: Option<String>,
}

impl fmt::Debug for Proxy {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Proxy({})", self.url)
    }
}

impl Proxy {
    /// Returns `None` if no proxy is configured.
    pub fn new(settings: &Notify, environment: impl Fn(&str) -> Option<String>) -> Option<Self> {
        Some(Self {
            url: Url::parse(&settings.proxy).ok()?,
            password_file: settings.proxy_password_file.clone(),
            password: environment(PASSWORD_VARIABLE),
        })
    }

    /// Blocks while it reads the password file.
    fn open(&self) -> anyhow::Result<reqwest::Proxy> {
        let mut url = self.url.clone();
        if !url.username().is_empty() {
            let password = Source {
                key: "notify.proxy_password_file",
                file: &self.password_file,
                variable: PASSWORD_VARIABLE,
                value: self.password.as_deref(),
            };
            // `set_password` escapes everything except `%`, and the client unescapes the result.
            let is_set = url.set_password(Some(&password.read()?.replace('%', "%25")));
            anyhow::ensure!(is_set.is_ok(), "notify.proxy has no host name");
        }
        Ok(reqwest::Proxy::https(url)?)
    }
}

/// Starts a client that follows no redirects and ignores the proxies in the environment. Blocks,
/// and so does building it, which loads the system's certificates.
pub(crate) fn builder(proxy: Option<&Proxy>) -> anyhow::Result<ClientBuilder> {
    drop(rustls::crypto::ring::default_provider().install_default());
    let builder = Client::builder()
        .user_agent(concat!("reelmesh/", env!("CARGO_PKG_VERSION")))
        .redirect(reqwest::redirect::Policy::none())
        .no_proxy()
        // A pooled connection would still be used after its DNS record has changed.
        .pool_max_idle_per_host(0)
        .timeout(RESPONSE_TIMEOUT);
    Ok(match proxy {
        Some(proxy) => builder.proxy(proxy.open()?),
        None => builder,
    })
}

/// Reduces an error to its root cause, such as a forbidden address, without the request's URL.
pub(crate) fn root_cause(error: reqwest::Error, proxy: Option<&Proxy>) -> anyhow::Error {
    let cause = if error.is_timeout() {
        format!("no response within {} seconds", RESPONSE_TIMEOUT.as_secs())
    } else {
        let error = anyhow::Error::from(error.without_url());
        error.root_cause().to_string()
    };
    match proxy.and_then(|proxy| proxy.url.host_str()) {
        Some(host) => anyhow::anyhow!("{cause} (through the proxy {host})"),
        None => anyhow::anyhow!("{cause}"),
    }
}
