//! Pure: the origin of a web page: scheme, host and port, as browsers write it.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::fmt;

use reqwest::Url;
use serde::{Deserialize, Serialize};

/// A web origin such as `https://reels.example` or `http://10.0.0.1:8080`, in lower case and
/// without the default port.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct WebOrigin(String);

impl WebOrigin {
    /// The value of the `Origin` header.
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Host and port, as in the `Host` header.
    pub fn authority(&self) -> &str {
        self.0.split_once("://").map_or("", |(_, rest)| rest)
    }

    pub fn is_https(&self) -> bool {
        self.0.starts_with("https://")
    }
}

impl TryFrom<String> for WebOrigin {
    type Error = String;

    /// Parses an address from the configuration; the error says what is wrong with it.
    fn try_from(text: String) -> Result<Self, String> {
        let wrong = |what: &str| {
            format!(
                "{text:?} {what}; use the form https://HOST[:PORT], such as \"https://reels.example\""
            )
        };
        let url = Url::parse(&text).map_err(|_| wrong("is not a valid URL"))?;
        if !matches!(url.scheme(), "http" | "https") {
            return Err(wrong("does not start with https:// or http://"));
        }
        if !url.username().is_empty() || url.password().is_some() {
            return Err(wrong("contains a user name or password"));
        }
        if url.path() != "/" || url.query().is_some() || url.fragment().is_some() {
            return Err(wrong(
                "has a path, but the web UI can only be served from the root of a host",
            ));
        }
        Ok(Self(url.origin().ascii_serialization()))
    }
}

impl From<WebOrigin> for String {
    fn from(origin: WebOrigin) -> Self {
        origin.0
    }
}

impl fmt::Display for WebOrigin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_is_normalised_to_the_origin_header_of_browsers() {
        for (text, origin, authority) in [
            (
                "https://reels.example",
                "https://reels.example",
                "reels.example",
            ),
            (
                "https://Reels.Example:443/",
                "https://reels.example",
                "reels.example",
            ),
            (
                "http://reels.example:8080",
                "http://reels.example:8080",
                "reels.example:8080",
            ),
            (
                "https://[FD00::2]:8443",
                "https://[fd00::2]:8443",
                "[fd00::2]:8443",
            ),
            (
                "https://büro.example",
                "https://xn--bro-hoa.example",
                "xn--bro-hoa.example",
            ),
        ] {
            let read = WebOrigin::try_from(text.to_owned()).unwrap();
            assert_eq!(
                (read.as_str(), read.authority()),
                (origin, authority),
                "{text}"
            );
        }
    }

    #[test]
    fn an_invalid_origin_is_refused_with_the_reason() {
        for (text, reason) in [
            ("reels.example", "not a valid URL"),
            ("reels.example:8080", "does not start with https://"),
            ("", "not a valid URL"),
            ("https://", "not a valid URL"),
            ("ftp://reels.example", "does not start with https://"),
            ("https://ana@reels.example", "user name"),
            ("https://reels.example/media", "a path"),
            ("https://reels.example/?a", "a path"),
        ] {
            let error = WebOrigin::try_from(text.to_owned()).unwrap_err();
            assert!(error.contains(reason) && error.contains(text), "{error}");
        }
    }
}
