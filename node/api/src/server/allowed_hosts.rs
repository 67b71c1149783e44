//! Pure: decides which host names address this node, and which web origins can change data.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::sync::Arc;

use axum::http::{HeaderMap, HeaderValue, header};
use node_base::config::PublicUrl;
use node_base::url_text::without_scheme;

/// Host names that a node on loopback accepts. Any other name indicates DNS rebinding: a foreign
/// site whose name was made to resolve to this machine.
const LOOPBACK_NAMES: [&str; 3] = ["localhost", "127.0.0.1", "[::1]"];

/// The names under which clients reach a node.
#[derive(Debug, Clone, Default)]
pub(crate) struct Names {
    /// The node listens on loopback only.
    pub(crate) is_loopback: bool,
    /// The public address of a reverse proxy. The proxy may send this name as `Host`, or its own
    /// name for the node.
    pub(crate) public: Option<PublicUrl>,
    /// Web origins of all nodes, whose web UIs can fail over to this node.
    pub(crate) nodes: Arc<[String]>,
}

impl Names {
    /// Whether `host` is an accepted name of this node.
    pub(crate) fn is_ours(&self, host: &str) -> bool {
        let name = without_port(host);
        let is_public =
            |public: &PublicUrl| without_port(public.authority()).eq_ignore_ascii_case(name);
        !self.is_loopback || is_loopback(host) || self.public.as_ref().is_some_and(is_public)
    }

    /// Whether a request to `host` with these headers is allowed to change data. It must come from
    /// a non-browser client, from the public web UI, or from a node's web UI.
    pub(crate) fn may_change(&self, headers: &HeaderMap, host: &str) -> bool {
        if self.is_from_other_node(headers, host) {
            return true;
        }
        let Some(origin) = headers.get(header::ORIGIN).map(HeaderValue::as_bytes) else {
            return true;
        };
        if let Some(public) = &self.public {
            if origin == public.origin().as_bytes() {
                return true;
            }
            // Only the public origin can make changes through the public host name. The same name
            // with another scheme is a different origin.
            if host.eq_ignore_ascii_case(public.authority()) {
                return false;
            }
        }
        // A matching `Origin` and `Host` is not enough, so also check `Sec-Fetch-Site`. A proxy may
        // address this node by a name under which the visitor's own machine serves pages too.
        let site = headers.get("sec-fetch-site").map(HeaderValue::as_bytes);
        let is_elsewhere = matches!(site, Some(b"cross-site" | b"same-site"));
        let origin = str::from_utf8(origin).unwrap_or_default();
        !is_elsewhere && without_scheme(origin) == Some(host)
    }

    /// Whether this request to `host` comes from another node's web UI.
    pub(crate) fn is_from_other_node(&self, headers: &HeaderMap, host: &str) -> bool {
        let origin = headers.get(header::ORIGIN).map(HeaderValue::as_bytes);
        let known = self
            .nodes
            .iter()
            .find(|node| Some(node.as_bytes()) == origin);
        let Some((page, from)) = known.and_then(|node| Some((node, without_scheme(node)?))) else {
            return false;
        };
        // The browser addressed this node directly, not through a proxy.
        let is_direct = self
            .nodes
            .iter()
            .any(|node| without_scheme(node) == Some(host));
        // Between two nodes without TLS, browsers send this header only if both are on one machine,
        // and then as `same-site`. `cross-site` therefore means that a TLS proxy forwarded the
        // request, and that the page came from a machine in the visitor's network that has the same
        // address as a node.
        let site = headers.get("sec-fetch-site").map(HeaderValue::as_bytes);
        let is_proxied = page.starts_with("http://") && matches!(site, Some(b"cross-site"));
        // Both addresses must be loopback, or neither: in a browser, a loopback address means the
        // visitor's own machine.
        let is_same_side = is_loopback(from) == is_loopback(host);
        from != host && is_direct && !is_proxied && is_same_side
    }
}

/// Whether `host` names the loopback interface.
pub(crate) fn is_loopback(host: &str) -> bool {
    let name = without_port(host);
    LOOPBACK_NAMES
        .iter()
        .any(|ours| name.eq_ignore_ascii_case(ours))
}

fn without_port(host: &str) -> &str {
    match host.rsplit_once(':') {
        Some((name, port)) if port.bytes().all(|b| b.is_ascii_digit()) => name,
        _ => host,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn names(is_loopback: bool, public: &str) -> Names {
        let public = (!public.is_empty()).then(|| PublicUrl::try_from(public.to_owned()).unwrap());
        Names {
            is_loopback,
            public,
            nodes: Arc::default(),
        }
    }

    #[test]
    fn a_node_on_loopback_accepts_loopback_names_and_the_public_one() {
        let public = names(true, "https://reels.example");
        for host in [
            "localhost:8080",
            "127.0.0.1",
            "[::1]:80",
            "reels.example",
            "Reels.Example:443",
        ] {
            assert!(public.is_ours(host), "{host}");
        }
        for host in ["", "evil.example", "reels.example.evil.example", "example"] {
            assert!(!public.is_ours(host), "{host}");
            assert!(names(false, "").is_ours(host));
        }
        assert!(!names(true, "").is_ours("reels.example"));
    }

    #[test]
    fn only_the_public_page_and_the_nodes_own_may_change_data() {
        let check = |names: &Names, origin: &'static str, host, site: &'static str, expected| {
            let mut headers = HeaderMap::new();
            headers.insert(header::ORIGIN, HeaderValue::from_static(origin));
            if !site.is_empty() {
                headers.insert("sec-fetch-site", HeaderValue::from_static(site));
            }
            let found = names.may_change(&headers, host);
            assert_eq!(found, expected, "{origin} asks {host}, {site}");
        };
        let node = "127.0.0.1:8080";
        let public = names(true, "https://reels.example");
        // nginx's default `Host`, and the name that the browser requested.
        for host in [node, "reels.example"] {
            check(&public, "https://reels.example", host, "same-origin", true);
            check(&public, "http://reels.example", host, "cross-site", false);
            check(&public, "http://reels.example", host, "", false);
            check(&public, "https://evil.example", host, "", false);
            check(&public, "null", host, "", false);
        }
        check(&public, "http://127.0.0.1:8080", node, "same-origin", true);
        check(&public, "http://127.0.0.1:8080", node, "", true);
        check(&public, "http://127.0.0.1:8080", node, "cross-site", false);

        let alone = names(false, "");
        check(&alone, "http://node:8080", "node:8080", "", true);
        check(&alone, "http://evil.example", "node:8080", "", false);
        check(&alone, "null", "node:8080", "", false);
        check(&alone, "http://node:8080", "", "", false);
        assert!(alone.may_change(&HeaderMap::new(), "node:8080"));
    }

    #[test]
    fn the_page_of_another_node_may_continue_here() {
        let nodes = [
            "http://10.0.0.1:8080",
            "http://10.0.0.2:8080",
            "https://c.example",
            "https://d.example",
            "http://127.0.0.1:8080",
            "http://127.0.0.1:8081",
        ];
        let names = Names {
            nodes: nodes.map(str::to_owned).into(),
            ..Names::default()
        };
        let check = |origin: &'static str, host, site: &'static str, expected| {
            let mut headers = HeaderMap::new();
            headers.insert(header::ORIGIN, HeaderValue::from_static(origin));
            if !site.is_empty() {
                headers.insert("sec-fetch-site", HeaderValue::from_static(site));
            }
            let found = names.is_from_other_node(&headers, host);
            assert_eq!(found, expected, "{origin} asks {host}, {site}");
            assert!(!found || names.may_change(&headers, host));
        };
        check(nodes[0], "10.0.0.2:8080", "", true);
        check(nodes[2], "d.example", "cross-site", true);
        check(nodes[4], "127.0.0.1:8081", "same-site", true);
        // The node's own web UI, foreign origins and unknown host names.
        check(nodes[0], "10.0.0.1:8080", "", false);
        check("http://evil.example", "10.0.0.2:8080", "", false);
        check("null", "10.0.0.2:8080", "", false);
        check(nodes[0], "reels.example", "", false);
        // A machine in the visitor's network has the same address as a node.
        check(nodes[0], "10.0.0.2:8080", "cross-site", false);
        check(nodes[4], "10.0.0.2:8080", "", false);
        check(nodes[4], "127.0.0.1:8081", "cross-site", false);
        check(nodes[0], "127.0.0.1:8080", "cross-site", false);
        assert!(!Names::default().is_from_other_node(&HeaderMap::new(), ""));
    }

    #[test]
    fn the_port_is_ignored() {
        for (host, name) in [
            ("localhost:8080", "localhost"),
            ("[::1]:80", "[::1]"),
            ("[::1]", "[::1]"),
            ("a", "a"),
            ("", ""),
        ] {
            assert_eq!(without_port(host), name);
        }
    }
}
