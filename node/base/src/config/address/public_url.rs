//! Pure: the URL at which users open the web UI: a web origin and an optional base path.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::fmt;

use reqwest::Url;
use serde::{Deserialize, Serialize};

use super::url_problem;
use crate::url_text::without_scheme;

/// First segments of the node's own routes. A base path can't start with one, because the node
/// accepts requests both with and without the base path.
#[rustfmt::skip]
const RESERVED: [&str; 28] = [
    "account", "api", "assets", "branding", "docs", "healthz", "history", "hls", "import", "inbox",
    "jobs", "links", "metrics", "nodes", "people", "projects", "r", "readyz", "rules", "sound",
    "stringouts", "subclips", "terminal", "trash", "upload", "upload-links", "videos", "webhooks",
];

/// A URL such as `https://reels.example` or `http://10.0.0.1:8080/reelmesh`, without the default
/// port or a final slash.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct PublicUrl {
    url: String,
    path_start: usize,
}

impl PublicUrl {
    /// The whole URL, which is the base of all links.
    pub fn as_str(&self) -> &str {
        &self.url
    }

    /// The value of the `Origin` header.
    pub fn origin(&self) -> &str {
        &self.url[..self.path_start]
    }

    /// The base path, such as `/reelmesh`. Empty at the root of a host.
    pub fn path(&self) -> &str {
        &self.url[self.path_start..]
    }

    /// Host and port, as in the `Host` header.
    pub fn authority(&self) -> &str {
        without_scheme(self.origin()).unwrap_or_default()
    }

    pub fn is_https(&self) -> bool {
        self.url.starts_with("https://")
    }
}

impl TryFrom<String> for PublicUrl {
    type Error = String;

    /// Parses an address from the configuration; the error says what is wrong with it.
    fn try_from(text: String) -> Result<Self, String> {
        let wrong = |what: &str| {
            format!(
                "{text:?} {what}; use the form https://HOST[:PORT][/PATH], such as \"https://reels.example\""
            )
        };
        let url = Url::parse(&text)
            .map_err(|_| url_problem(&text).unwrap_or_else(|| wrong("is not a valid URL")))?;
        if !matches!(url.scheme(), "http" | "https") {
            return Err(wrong("does not start with https:// or http://"));
        }
        if !url.username().is_empty() || url.password().is_some() {
            return Err(wrong("contains a user name or password"));
        }
        if url.query().is_some() || url.fragment().is_some() {
            return Err(wrong("has a query string or a fragment"));
        }
        let path = url.path().trim_end_matches('/');
        let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b"/-_".contains(&byte);
        if !path.bytes().all(is_plain) || path.contains("//") {
            return Err(wrong(
                "has a path with characters other than letters, digits, hyphens and underscores",
            ));
        }
        if let Some(first) = path
            .split('/')
            .nth(1)
            .filter(|first| RESERVED.contains(first))
        {
            return Err(format!(
                "{text:?} has a path that starts with /{first}, which Reelmesh uses itself; choose another path, such as /reelmesh"
            ));
        }
        let origin = url.origin().ascii_serialization();
        Ok(Self {
            url: format!("{origin}{path}"),
            path_start: origin.len(),
        })
    }
}

impl From<PublicUrl> for String {
    fn from(public: PublicUrl) -> Self {
        public.url
    }
}

impl fmt::Display for PublicUrl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.url)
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
            let read = PublicUrl::try_from(text.to_owned()).unwrap();
            assert_eq!(
                (read.as_str(), read.authority()),
                (origin, authority),
                "{text}"
            );
        }
    }

    #[test]
    fn the_base_path_is_not_part_of_the_origin() {
        let url =
            PublicUrl::try_from("https://Studio.example:8443/tools/Reels/".to_owned()).unwrap();
        assert_eq!(url.as_str(), "https://studio.example:8443/tools/Reels");
        assert_eq!(url.origin(), "https://studio.example:8443");
        assert_eq!(url.authority(), "studio.example:8443");
        assert_eq!(url.path(), "/tools/Reels");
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
            ("https://reels.example/api", "uses itself"),
            ("https://reels.example/a%20b", "characters other than"),
            ("https://reels.example/?a", "a query string"),
        ] {
            let error = PublicUrl::try_from(text.to_owned()).unwrap_err();
            assert!(error.contains(reason) && error.contains(text), "{error}");
        }
    }
}
