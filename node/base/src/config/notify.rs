//! `[notify]`: the addresses that webhooks are allowed to target, and the HTTP proxy.

use ipnet::IpNet;
use serde::{Deserialize, Serialize};

use super::Error;

/// Not serialised if it has only defaults, like the other optional sections.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Notify {
    /// Private networks that webhooks are allowed to target.
    pub private_targets: Vec<Network>,
    /// URL of the HTTP proxy for webhooks and OAuth token requests. Empty: no proxy.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub proxy: String,
    /// File with the password of the user in `proxy`.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub proxy_password_file: String,
}

/// A network such as `10.20.0.0/16`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct Network(pub IpNet);

impl TryFrom<String> for Network {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        let network = text.parse().map(Self);
        network.map_err(|_| {
            format!("{text:?} is not a valid network; use CIDR notation, such as \"10.20.0.0/16\"")
        })
    }
}

impl From<Network> for String {
    fn from(Network(network): Network) -> Self {
        network.to_string()
    }
}

impl Notify {
    pub(super) fn is_default(&self) -> bool {
        *self == Self::default()
    }

    pub(super) fn check(&self) -> Result<(), Error> {
        if self.proxy.is_empty() {
            return Ok(());
        }
        // Do not repeat the value: it may contain a password.
        let problem = match reqwest::Url::parse(&self.proxy) {
            Ok(url) if url.password().is_some() => {
                "the URL must not contain a password; use proxy_password_file or REELMESH_PROXY_PASSWORD"
            }
            Ok(url) if matches!(url.scheme(), "http" | "https") => return Ok(()),
            _ => {
                "this is not a valid proxy URL; use http://[USER@]HOST:PORT, such as \"http://proxy.studio.example:3128\""
            }
        };
        Err(Error::invalid("notify.proxy", problem))
    }
}

#[cfg(test)]
mod tests {
    use super::super::tests::error;

    #[test]
    fn a_proxy_is_a_url_without_a_password() {
        let refused = |url: &str| error(&format!("[notify]\nproxy = {url:?}"));
        assert!(refused("proxy.example:3128").contains("not a valid proxy URL"));
        let error = refused("http://reels:hush@proxy.example:3128");
        assert!(error.contains("proxy_password_file"), "{error}");
        assert!(!error.contains("hush"), "{error}");
    }
}
