//! Pure: removes the scheme from a URL, and leaves the rest exactly as it was written.
//!
//! Prefer `Url`, unless the spelling matters. `Url` lowers the case of the host and drops a default
//! port, which would loosen the comparison of `Origin` with `Host`. It also rejects values that
//! released versions accept, such as an IPv6 address without brackets.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

/// The text after the scheme, or `None` if there is no scheme. For a web origin, that is its host
/// and port.
pub fn without_scheme(url: &str) -> Option<&str> {
    url.split_once("://").map(|(_, rest)| rest)
}

/// Like [`without_scheme`], but `None` unless the scheme is `http` or `https`.
pub(crate) fn without_http_scheme(url: &str) -> Option<&str> {
    url.strip_prefix("https://")
        .or_else(|| url.strip_prefix("http://"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_rest_is_not_normalised() {
        for rest in [
            "Reels.Example:80",
            "fd00::2:8080",
            "ana@host/a/../b://c",
            "",
        ] {
            for scheme in ["http", "https"] {
                let url = format!("{scheme}://{rest}");

                assert_eq!(without_scheme(&url), Some(rest));
                assert_eq!(without_http_scheme(&url), Some(rest));
            }
        }
    }

    #[test]
    fn a_scheme_is_required() {
        assert_eq!(without_scheme("null"), None);
        assert_eq!(without_scheme("localhost:8080"), None);
    }

    #[test]
    fn other_schemes_are_not_http() {
        assert_eq!(without_scheme("s3://bucket"), Some("bucket"));
        assert_eq!(without_http_scheme("s3://bucket"), None);
    }
}
