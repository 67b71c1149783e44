//! The web UI's address on each node, so that browsers and players can fail over.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use axum::http::{HeaderMap, HeaderValue, header};
use catalog::Catalog;
use catalog::cluster::node::Role;
use coordinator::raft::Handle;
use node_base::config::PublicUrl;
use parking_lot::RwLock;
use protocol::id::NodeId;
use tokio_util::sync::CancellationToken;

use crate::access::sign_in::is_tls;
use crate::server::allowed_hosts::is_loopback;
use crate::server::extract::text;
use crate::state::Api;

/// Interval between two reads of the addresses that the nodes have announced.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// The address to put in links for a client that connected over loopback, which other machines
/// can't reach. `None` if the client's own address is the best one.
pub(crate) fn url_for_links(api: &Api, headers: &HeaderMap) -> Option<String> {
    let host = text(headers, &header::HOST)?;
    let me = api.catalog.node();
    let name = api
        .catalog
        .read(|catalog| catalog.node(me).map(|node| node.name.clone()));
    api.pages.instead_of(host, &name.unwrap_or_default())
}

/// The origin of links for guests: the public address, or else the host of the request. A loopback
/// host is replaced with the node's own address.
pub(crate) fn origin_for_guests(api: &Api, headers: &HeaderMap) -> String {
    let requested = || api.pages.requested(headers);
    let public = api.pages.public().map(ToString::to_string);
    let known = public.or_else(|| url_for_links(api, headers));
    known.or_else(requested).unwrap_or_default()
}

/// Addresses of the web UI by node name; cheap to clone.
#[derive(Debug, Clone)]
pub struct Pages {
    configured: Arc<BTreeMap<String, String>>,
    current: Arc<RwLock<Arc<Urls>>>,
    public: Option<PublicUrl>,
    /// This node's address under a name in its certificate, if its configured address isn't in it.
    certified: Option<String>,
    serves_https: bool,
}

impl Pages {
    /// Takes the addresses from the cluster configuration. Those that are not plain origins are
    /// left out.
    pub fn new(pages: impl IntoIterator<Item = (String, String)>) -> Self {
        let configured: BTreeMap<String, String> =
            pages.into_iter().filter(|(_, url)| is_plain(url)).collect();
        let current = Arc::new(Urls::new(configured.clone()));
        Self {
            configured: Arc::new(configured),
            current: Arc::new(RwLock::new(current)),
            public: None,
            certified: None,
            serves_https: false,
        }
    }

    /// Updates the addresses in all clones when nodes join, move or leave. Runs until `shutdown`.
    pub async fn follow(self, catalog: Handle, shutdown: CancellationToken) {
        let me = catalog.node();
        while !shutdown.is_cancelled() {
            let by_node = catalog.read(|catalog| self.with_announced(catalog, me));
            self.set(by_node);
            shutdown
                .run_until_cancelled(tokio::time::sleep(POLL_INTERVAL))
                .await;
        }
    }

    /// The configured addresses without those of removed nodes, overridden by the announced ones.
    fn with_announced(&self, catalog: &Catalog, me: NodeId) -> BTreeMap<String, String> {
        let mut by_node = BTreeMap::clone(&self.configured);
        for node in catalog.nodes() {
            if node.removed_at.is_some() && node.id != me {
                by_node.remove(&node.name);
            }
        }

        for node in catalog.permanent_members() {
            // This node's own record can be from before its restart. A worker isn't trusted to
            // choose a web origin that can send changes.
            let is_usable = node.id != me
                && node.role != Role::Worker
                && is_plain(&node.url)
                && Address::of(&node.url).is_some();
            let announced = is_usable.then_some(&node.url);
            if let Some(url) = announced.or_else(|| self.configured.get(&node.name)) {
                by_node.insert(node.name.clone(), url.clone());
            }
        }
        by_node
    }

    fn set(&self, by_node: BTreeMap<String, String>) {
        if by_node != self.urls().by_node {
            *self.current.write() = Arc::new(Urls::new(by_node));
        }
    }

    fn urls(&self) -> Arc<Urls> {
        Arc::clone(&self.current.read())
    }

    /// Sets the public address of a reverse proxy in front of the web UI.
    #[must_use]
    pub fn behind(self, public: Option<PublicUrl>) -> Self {
        Self { public, ..self }
    }

    /// Sets the address that links use in place of this node's configured one.
    #[must_use]
    pub fn certified_as(self, certified: Option<String>) -> Self {
        Self { certified, ..self }
    }

    /// Sets whether this node has a certificate.
    #[must_use]
    pub fn with_https(self, serves_https: bool) -> Self {
        Self {
            serves_https,
            ..self
        }
    }

    /// The origin to which a request was sent. Only a browser's headers reveal the scheme.
    fn requested(&self, headers: &HeaderMap) -> Option<String> {
        let host = text(headers, &header::HOST)?;
        let is_https = is_tls(headers) || (self.serves_https && !is_loopback(host));
        let scheme = if is_https { "https" } else { "http" };
        Some(format!("{scheme}://{host}"))
    }

    /// The public address of the web UI, if it is behind a proxy.
    pub(crate) const fn public(&self) -> Option<&PublicUrl> {
        self.public.as_ref()
    }

    /// Address of the web UI on `node`, if it is known.
    pub(crate) fn of(&self, node: &str) -> Option<String> {
        self.urls().by_node.get(node).cloned()
    }

    /// A better address for the web UI on `node` than `host`, if that is a loopback address.
    fn instead_of(&self, host: &str, node: &str) -> Option<String> {
        if !is_loopback(host) {
            return None;
        }
        // Plain HTTP on loopback is no better, and the client's port may be that of an SSH tunnel.
        let is_better = |url: &String| !url.strip_prefix("http://").is_some_and(is_loopback);
        match &self.public {
            Some(public) => Some(public.as_str().to_owned()),
            None => self
                .certified
                .clone()
                .or_else(|| self.of(node).filter(is_better)),
        }
    }

    /// The `Content-Security-Policy` header (CSP level 3).
    pub(crate) fn policy(&self) -> HeaderValue {
        self.urls().policy.clone()
    }

    /// Whether browsers and players can fail over to another node. Behind a public address they
    /// never do, because the proxy chooses the node.
    pub(crate) fn has_others(&self) -> bool {
        self.public.is_none() && self.urls().by_node.len() > 1
    }

    /// Web origins of all nodes between which the web UI can fail over.
    pub(crate) fn origins(&self) -> Arc<[String]> {
        if !self.has_others() {
            return Arc::default();
        }
        Arc::clone(&self.urls().origins)
    }

    /// Returns the names and hosts of the other nodes that have the same scheme and port as the
    /// node at `authority`. Content steering can only replace the host in a URL.
    pub(crate) fn beside(&self, authority: &str) -> Vec<(String, String)> {
        if !self.has_others() {
            return Vec::new();
        }
        let urls = self.urls();
        let nodes = urls.by_node.iter();
        let nodes: Vec<(&str, Address<'_>)> = nodes
            .filter_map(|(name, url)| Some((name.as_str(), Address::of(url)?)))
            .collect();
        let is_here = |address: &Address<'_>| address.authority() == authority;
        let Some((_, here)) = nodes.iter().find(|(_, address)| is_here(address)) else {
            return Vec::new();
        };
        let is_beside = |other: &Address<'_>| {
            other.host != here.host && (other.scheme, other.port) == (here.scheme, here.port)
        };
        let beside = nodes.iter().filter(|(_, address)| is_beside(address));
        beside
            .map(|(name, address)| ((*name).to_owned(), address.host.to_owned()))
            .collect()
    }
}

/// The addresses at one time, with the values that every request needs.
#[derive(Debug)]
struct Urls {
    by_node: BTreeMap<String, String>,
    origins: Arc<[String]>,
    policy: HeaderValue,
}

impl Urls {
    fn new(by_node: BTreeMap<String, String>) -> Self {
        let mut nodes = String::new();
        if by_node.len() > 1 {
            for url in by_node.values() {
                nodes.push(' ');
                nodes.push_str(url);
            }
        }

        let origins = by_node
            .values()
            .filter_map(|url| Address::of(url))
            .map(|address| address.origin())
            .collect();
        Self {
            by_node,
            origins,
            policy: HeaderValue::try_from(policy(&nodes)).expect("plain text"),
        }
    }
}

/// Whether `url` is an HTTP address that is safe to put into a header or a link.
fn is_plain(url: &str) -> bool {
    let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"-._:/[]".contains(&byte);
    matches!(url.split_once("://"), Some(("http" | "https", _))) && url.bytes().all(is_allowed)
}

/// Builds the CSP. Scripts load only from the node that served the page; other resources can also
/// come from `nodes`.
fn policy(nodes: &str) -> String {
    format!(
        "default-src 'self'; script-src 'self'; style-src 'self' 'unsafe-inline'; \
         worker-src 'self' blob:; img-src 'self' data: blob:{nodes}; \
         media-src 'self' blob:{nodes}; connect-src 'self'{nodes}; object-src 'none'; \
         base-uri 'none'; form-action 'self'{nodes}; frame-src 'self'{nodes}; frame-ancestors 'none'"
    )
}

/// The parts of a node's address.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Address<'a> {
    scheme: &'a str,
    host: &'a str,
    port: &'a str,
}

impl<'a> Address<'a> {
    /// Parses a URL such as `http://10.0.0.1:8080`. The port is required.
    fn of(url: &'a str) -> Option<Self> {
        let (scheme, authority) = url.split_once("://")?;
        let (host, port) = authority.rsplit_once(':')?;
        Some(Self { scheme, host, port })
    }

    /// The host and port as browsers send them, omitting a default port.
    fn authority(&self) -> String {
        let Self { scheme, host, port } = self;
        match (*scheme, *port) {
            ("http", "80") | ("https", "443") => (*host).to_owned(),
            _ => format!("{host}:{port}"),
        }
    }

    fn origin(&self) -> String {
        format!("{}://{}", self.scheme, self.authority())
    }
}

#[cfg(test)]
mod tests {
    use catalog::cluster::node::Node;
    use catalog::snapshot::Record;
    use protocol::time::Timestamp;

    use super::*;

    fn pages(urls: &[&str]) -> Pages {
        let pages = urls
            .iter()
            .map(|url| ((*url).to_owned(), (*url).to_owned()));
        Pages::new(pages)
    }

    fn policy(urls: &[&str]) -> String {
        let policy = pages(urls).policy();
        policy.to_str().expect("text").to_owned()
    }

    #[test]
    fn a_page_may_connect_to_the_other_nodes_only() {
        let one = policy(&["http://10.0.0.1:8080"]);
        assert!(one.contains("connect-src 'self'; object-src"), "{one}");
        let two = policy(&["http://10.0.0.1:8080", "https://[fd00::2]:8080"]);
        let nodes = "http://10.0.0.1:8080 https://[fd00::2]:8080;";
        for expected in [
            "connect-src 'self'",
            "img-src 'self' data: blob:",
            "media-src 'self' blob:",
        ] {
            assert!(two.contains(&format!("{expected} {nodes}")), "{two}");
        }
        assert!(two.contains("script-src 'self';"), "{two}");
        assert!(!policy(&["http://a", "http://b; script-src *"]).contains('*'));
    }

    #[test]
    fn players_change_between_nodes_that_differ_by_host() {
        let nodes = [
            "http://10.0.0.1:8080",
            "http://10.0.0.2:8080",
            "http://10.0.0.3:8081",
            "https://10.0.0.4:8080",
            "http://[fd00::5]:8080",
        ];
        let pages = pages(&nodes);
        let hosts = |authority| {
            let beside = pages.beside(authority).into_iter();
            beside.map(|(_, host)| host).collect::<Vec<_>>()
        };
        assert_eq!(hosts("10.0.0.1:8080"), ["10.0.0.2", "[fd00::5]"]);
        assert_eq!(hosts("10.0.0.3:8081"), [""; 0]);
        assert_eq!(hosts("reels.example"), [""; 0], "a proxy");
        let public = PublicUrl::try_from("https://reels.example".to_owned()).expect("an origin");
        let behind = pages.clone().behind(Some(public));
        assert!(behind.beside("10.0.0.1:8080").is_empty() && behind.origins().is_empty());
    }

    #[test]
    fn links_replace_a_loopback_address_with_a_better_one() {
        let (tls, local) = ("https://node-1.example:8080", "http://127.0.0.1:8080");
        let pages = pages(&[tls, local]);
        assert_eq!(pages.instead_of("127.0.0.1:8080", tls).unwrap(), tls);
        assert_eq!(pages.instead_of("10.0.0.1:8080", tls), None);
        assert_eq!(pages.instead_of("localhost:9000", local), None);
        assert_eq!(pages.instead_of("localhost:9000", "unknown"), None);
        let public = "https://reels.example";
        let origin = PublicUrl::try_from(public.to_owned()).expect("an origin");
        let behind = pages.behind(Some(origin));
        assert_eq!(behind.instead_of("[::1]:8080", tls).unwrap(), public);
        assert_eq!(behind.instead_of("10.0.0.1:8080", tls), None);
    }

    #[test]
    fn addresses_follow_the_nodes_that_join_move_and_leave() {
        let configured =
            ["a", "b", "c", "d"].map(|name| (name.to_owned(), format!("http://{name}:1")));
        let pages = Pages::new(configured);
        let records = [
            (1, "a", "http://outdated:1", false),
            (2, "b", "https://b:2", false),
            (3, "c", "http://c:1", true),
            (4, "d", "", true),
            (5, "d", "", false),
            (6, "e", "http://e:1", false),
            (7, "f", "http://f:1; script-src *", false),
            (8, "worker", "http://elsewhere:1", false),
        ];
        let catalog = Catalog::from_records(records.map(|(id, name, url, is_removed)| {
            Record::Node(Node {
                id: NodeId(id),
                name: name.to_owned(),
                role: if name == "worker" {
                    Role::Worker
                } else {
                    Role::Voter
                },
                url: url.to_owned(),
                removed_at: is_removed.then(Timestamp::default),
                ..Default::default()
            })
        }));

        pages.clone().set(pages.with_announced(&catalog, NodeId(1)));

        let expected = "http://a:1 https://b:2 http://d:1 http://e:1";
        assert_eq!(pages.origins().join(" "), expected);
        assert!(pages.policy().to_str().unwrap().contains(expected));
    }

    #[test]
    fn origins_have_no_default_port() {
        let pages = pages(&["http://a:80", "https://b:443", "https://c:80"]);
        assert_eq!(
            pages.origins().to_vec(),
            ["http://a", "https://b", "https://c:80"]
        );
    }

    #[test]
    fn links_prefer_the_name_in_the_certificate() {
        let named = "https://a.example:8080";
        let pages = Pages::new([("a".to_owned(), "https://10.0.0.1:8080".to_owned())]);
        let pages = pages.certified_as(Some(named.to_owned()));
        assert_eq!(pages.instead_of("localhost", "a").unwrap(), named);
        assert_eq!(pages.instead_of("b.example:8080", "a"), None);
    }

    #[test]
    fn links_for_the_cli_have_the_scheme_of_the_node() {
        let mut headers = HeaderMap::new();
        headers.insert(header::HOST, HeaderValue::from_static("b:8080"));
        for (serves_https, origin) in [(true, "https://b:8080"), (false, "http://b:8080")] {
            let pages = pages(&[]).with_https(serves_https);
            assert_eq!(pages.requested(&headers).unwrap(), origin);
        }
    }
}
