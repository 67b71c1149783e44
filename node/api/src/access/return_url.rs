//! Pure: validates the redirect target after sign-in, to prevent open redirects.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use reqwest::Url;

/// Maximum length of the target path.
const PATH_MAX_BYTES: usize = 1000;

/// Returns the path and query of `requested` if it is on this site, and `/` otherwise. Browsers
/// interpret `//x`, `/\x` and paths with line feeds as links to other sites.
pub(crate) fn path(requested: &str) -> String {
    let home = || "/".to_owned();
    let is_plain = requested.starts_with('/')
        && !requested.starts_with("//")
        && requested.len() <= PATH_MAX_BYTES
        && !requested.contains(|letter: char| letter == '\\' || letter.is_control());
    let Ok(base) = Url::parse("http://here.invalid/") else {
        return home();
    };
    let Some(url) = base.join(requested).ok().filter(|_| is_plain) else {
        return home();
    };
    if url.origin() != base.origin() || url.path().starts_with("//") {
        return home();
    }
    match url.query() {
        Some(query) => format!("{}?{query}", url.path()),
        None => url.path().to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use node_auth::oidc::form_encoded;

    #[test]
    fn only_paths_of_this_site_are_followed() {
        for fine in ["/", "/videos/7?t=3", "/terminal?key=a%2Fb", "/a//b"] {
            assert_eq!(path(fine), fine);
            let link = Url::parse(&format!("http://x/?next={}", form_encoded(fine))).unwrap();
            let (_, next) = link.query_pairs().next().unwrap();
            assert_eq!(next, fine);
        }
        for bad in [
            "",
            "x",
            "//x",
            "///x",
            "/\\x",
            "\\x",
            "https:x",
            "https://x/",
            "/\t/x",
            "/\n/x",
            "/a/..//x",
            "javascript:1",
            "http://localhost:8081/",
        ] {
            assert_eq!(path(bad), "/", "{bad:?}");
        }
        // An encoded backslash stays a local path, whatever a browser decodes later.
        assert_eq!(path("/%5Cx"), "/%5Cx");
        assert_eq!(path(&format!("/{}", "a".repeat(1000))), "/");
    }
}
