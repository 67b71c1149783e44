//! Finds the nodes that could receive a file, queries them in parallel and chooses one.

mod fallback;

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use api_types::upload::quic::{NodeName, Quic};
use futures::StreamExt;
use futures::stream::FuturesUnordered;
use node_base::authority;
use node_base::config::Config;
use node_base::runtime::spawn;
use node_base::upload_client;
use parking_lot::Mutex;
use protocol::cluster::alpn;
use protocol::upload::NodeUploadStatus;
use quinn::{Connection, ConnectionError, TransportErrorCode};
use reqwest::Url;
use tokio::sync::watch;
use transport::dial::{self, Cause, Failure};
use transport::endpoint::{self, Outgoing};
use transport::nearest::{self, Candidate};
use transport::router::CLOSE_SHUTDOWN;

use super::super::client::{Client, addresses, is_loopback};
use super::super::{Error, Kind, Shared};
use fallback::Fallback;

/// Longest wait for the response of a node.
const ANSWER_WITHIN: Duration = Duration::from_secs(5);

/// The same, if an earlier command has found that UDP is blocked.
const ANSWER_WITHIN_IF_BLOCKED: Duration = Duration::from_secs(1);

/// How long to wait for other nodes after the first response. A slower node is too far away to be
/// chosen.
const GRACE: Duration = Duration::from_millis(250);

/// Longest wait for connections to close at the end.
const CLOSE_TIMEOUT: Duration = Duration::from_millis(5);

const NO_ANSWER: &str = "timed out";

/// Largest number of nodes to query.
const NODES_MAX: usize = 64;

/// The nodes known so far. Clones share them.
#[derive(Clone)]
pub(crate) struct KnownNodes {
    inner: Arc<Inner>,
}

struct Inner {
    server_name: String,
    /// By the pseudonyms that nodes send instead.
    names: BTreeMap<String, NodeName>,
    /// HTTP address of the node that supplied the certificate and the upload port.
    page: String,
    /// The same address as it was given, which may include a password.
    base: String,
    /// Whether `--server` chose the nodes.
    is_fixed: bool,
    has_connected: AtomicBool,
    endpoints: Outgoing,
    fallback: Fallback,
    nodes: Mutex<BTreeMap<String, Entry>>,
    /// Counts responses, to wake up waiting tasks.
    answers: watch::Sender<u64>,
}

/// State of one node, keyed by host and port.
#[derive(Default)]
struct Entry {
    seen: Option<ConnectedNode>,
    is_queried: bool,
    /// Error of the last query.
    trouble: Option<ConnectError>,
    /// Whether this is another address of a node that is already connected.
    is_duplicate: bool,
}

/// Why a node did not respond.
struct ConnectError {
    text: String,
    /// The node's address, with the IP addresses of its name.
    tried: Option<String>,
    /// Whether the node is reachable but refuses connections for now, because it is restarting or
    /// has too many new ones.
    is_refusing: bool,
}

impl ConnectError {
    fn new(text: &dyn ToString) -> Self {
        Self {
            text: text.to_string(),
            tried: None,
            is_refusing: false,
        }
    }

    fn of(error: &ConnectionError) -> Self {
        let is_refusing = match error {
            ConnectionError::ConnectionClosed(close) => {
                close.error_code == TransportErrorCode::CONNECTION_REFUSED
            }
            ConnectionError::ApplicationClosed(close) => close.error_code == CLOSE_SHUTDOWN,
            _ => false,
        };
        Self {
            is_refusing,
            ..Self::new(error)
        }
    }
}

/// A node that responded.
#[derive(Clone)]
pub(crate) struct ConnectedNode {
    /// A host and a port for QUIC, or a URL for tus.
    pub(crate) address: String,
    pub(crate) channel: Channel,
    pub(crate) outlook: NodeUploadStatus,
}

/// How files reach a node.
#[derive(Clone)]
pub(crate) enum Channel {
    Quic(Connection),
    Tus { client: Arc<Client>, rtt: Duration },
}

impl ConnectedNode {
    pub(crate) const fn connection(&self) -> Option<&Connection> {
        match &self.channel {
            Channel::Quic(connection) => Some(connection),
            Channel::Tus { .. } => None,
        }
    }

    pub(crate) fn rtt(&self) -> Duration {
        match &self.channel {
            Channel::Quic(connection) => connection.rtt(),
            Channel::Tus { rtt, .. } => *rtt,
        }
    }

    /// HTTP address of a node that was reached over QUIC.
    pub(crate) fn http(&self) -> Option<String> {
        let (ip, port) = (
            self.connection()?.remote_address().ip(),
            self.outlook.http_port,
        );
        (port != 0).then(|| format!("http://{}", SocketAddr::new(ip, port)))
    }

    fn is_open(&self) -> bool {
        self.connection()
            .is_none_or(|it| it.close_reason().is_none())
    }

    fn close(&self, reason: &[u8]) {
        if let Some(connection) = self.connection() {
            connection.close(0_u32.into(), reason);
        }
    }

    fn sighting(&self) -> Candidate {
        Candidate {
            name: self.outlook.node.clone(),
            rtt: self.rtt(),
            free_bytes: self.outlook.free_bytes,
            cpu_permille: self.outlook.cpu_permille,
            uploads: self.outlook.uploads,
            is_closed: self.outlook.is_closed,
        }
    }
}

/// The node chosen for a file, with the reason.
pub(crate) struct Chosen {
    pub(crate) node: ConnectedNode,
    pub(crate) why: String,
}

impl KnownNodes {
    /// A client of the cluster's HTTP API.
    pub(super) fn client(&self) -> &Client {
        &self.inner.fallback.client
    }

    /// Fetches the upload port and the certificate authority over HTTP from the first node that
    /// responds. The candidates come from `--server`, or else the configuration file, or else
    /// `REELMESH_URL`.
    pub(crate) async fn find(shared: &Shared, file: Option<&Path>) -> Result<Self, Error> {
        let bases = bases(shared, file)?;
        let mut requests: FuturesUnordered<_> = bases
            .iter()
            .map(|base| async move {
                let client = Client::of(base, shared)?;
                let quic: Quic = client.fetch("/quic", &[]).await?;
                let address = quic_address(&quic, client.shown());
                Ok::<_, Error>((quic, address, (client.shown().to_owned(), base.clone())))
            })
            .collect();
        let mut error = None;
        while let Some(answer) = requests.next().await {
            match answer {
                Ok((quic, address, (page, base))) => {
                    // The node that has responded comes first.
                    let others = bases.iter().filter(|other| **other != base);
                    let all = std::iter::once(&base).chain(others).map(String::as_str);
                    let fallback = Fallback::new(Client::of_all(all.collect(), shared)?, &page);

                    let statuses = Self::new(quic, page, base, shared.to.is_some(), fallback)?;
                    statuses.know(address);
                    if statuses.inner.is_fixed {
                        // Peer discovery is off with `--server`, since it could add nodes that the user
                        // did not list. So wait briefly for the other listed nodes.
                        let others = async {
                            while let Some(answer) = requests.next().await {
                                if let Ok((_, address, _)) = answer {
                                    statuses.know(address);
                                }
                            }
                        };
                        let _in_time = tokio::time::timeout(GRACE, others).await;
                    }
                    return Ok(statuses);
                }
                Err(one) => error = error.or(Some(one)),
            }
        }
        Err(error.unwrap_or_else(|| {
            Error::new(
                Kind::Usage,
                "the configuration file has no node with an HTTP address",
            )
        }))
    }

    fn new(
        quic: Quic,
        page: String,
        base: String,
        is_fixed: bool,
        fallback: Fallback,
    ) -> Result<Self, Error> {
        let tls = authority::client_config(&quic.authority_pem, alpn::UPLOAD.names());
        let tls = tls.map_err(|error| Error::new(Kind::Unreachable, format!("{page}: {error}")))?;
        let inner = Arc::new(Inner {
            server_name: quic.server_name,
            names: quic.names,
            page,
            base,
            is_fixed,
            has_connected: AtomicBool::new(false),
            endpoints: Outgoing::new(tls),
            fallback,
            nodes: Mutex::default(),
            answers: watch::channel(0).0,
        });
        Ok(Self { inner })
    }

    /// HTTP address of the node that responded first.
    pub(crate) fn http(&self) -> &str {
        &self.inner.base
    }

    /// Chooses the best node for a file of `size_bytes`, and uses tus if none responds over QUIC.
    pub(crate) async fn choose(&self, size_bytes: u64) -> Result<Chosen, Error> {
        let fallback = &self.inner.fallback;
        if !fallback.is_active() {
            let is_first = !self.inner.has_connected.load(Ordering::Relaxed);
            let patience = if fallback.is_expected && is_first {
                ANSWER_WITHIN_IF_BLOCKED
            } else {
                ANSWER_WITHIN
            };
            let chosen = self.choose_by_quic(size_bytes, patience).await;
            if !self.seen().is_empty() {
                fallback.record_quic_works();
                return chosen;
            }
            if chosen.is_ok() || self.is_refused() || !Box::pin(fallback.record_silence()).await {
                return chosen;
            }
            self.inner.has_connected.store(true, Ordering::Relaxed);
        }
        Box::pin(fallback.choose()).await
    }

    /// The node that has received a file. With tus, a request can have failed over from `chosen`.
    pub(crate) async fn receiver(&self, chosen: ConnectedNode) -> ConnectedNode {
        if let Channel::Tus { client, .. } = &chosen.channel
            && client.shown() != chosen.address
            && let Ok(current) = Box::pin(self.choose(0)).await
        {
            return current.node;
        }
        chosen
    }

    /// Says that uploads use tus, the first time that it is called after the switch.
    pub(crate) fn take_notice(&self) -> Option<String> {
        self.inner.fallback.take_notice()
    }

    /// Queries all nodes in parallel and chooses among those that respond in time; later responses
    /// count for the next file.
    async fn choose_by_quic(&self, size_bytes: u64, patience: Duration) -> Result<Chosen, Error> {
        let mut answers = self.inner.answers.subscribe();
        self.refresh(size_bytes).await;
        self.ask_all(size_bytes);
        let wait = async {
            while self.seen().is_empty() && self.is_waiting() {
                if answers.changed().await.is_err() {
                    return;
                }
            }
            let others = async {
                while self.is_waiting() {
                    if answers.changed().await.is_err() {
                        return;
                    }
                }
            };
            let _in_time = tokio::time::timeout(GRACE, others).await;
        };
        // The queries time out first, so that their errors are known.
        let _in_time = tokio::time::timeout(patience + GRACE, wait).await;
        let seen = self.seen();
        let sightings: Vec<Candidate> = seen.iter().map(ConnectedNode::sighting).collect();
        let best = if self.inner.is_fixed && seen.len() == 1 {
            // The user chose this node, so use it without checks. The node rejects the file if it
            // cannot accept it.
            Some(0)
        } else {
            nearest::choose(size_bytes, &sightings)
        };
        match best {
            Some(at) => Ok(Chosen {
                node: seen[at].clone(),
                why: nearest::why(at, size_bytes, &sightings),
            }),
            None if seen.is_empty() => Err(self.unreachable()),
            None => {
                let why = nearest::why_none(size_bytes, &sightings);
                let hint = if sightings.iter().all(|node| node.is_closed) {
                    "a node that is draining accepts no uploads; run `reelmesh nodes drain NAME --undo`"
                } else {
                    "free up space on a node, or choose another with --server URL"
                };
                let message = format!("no node can store this file: {why}");
                Err(Error::new(Kind::Refused, message).hint(hint))
            }
        }
    }

    /// Connects to the node at `address`, to which another node redirected the upload.
    pub(crate) async fn go_to(
        &self,
        address: &str,
        size_bytes: u64,
    ) -> Result<ConnectedNode, Error> {
        let known = self.seen().into_iter().find(|seen| seen.address == address);
        if let Some(known) = known {
            return Ok(known);
        }
        self.know(address.to_owned());
        match self.ask(address, size_bytes).await {
            Ok(seen) => Ok(seen),
            Err(trouble) => Err(Error::new(
                Kind::Unreachable,
                format!(
                    "cannot reach a node at {address} over UDP: {}",
                    trouble.text
                ),
            )),
        }
    }

    /// Forgets a node whose connection broke, so that it is queried again.
    pub(crate) fn lose(&self, node: &ConnectedNode) {
        node.close(b"lost");
        for (address, entry) in self.inner.nodes.lock().iter_mut() {
            if *address == node.address || entry.is_duplicate {
                *entry = Entry::default();
            }
        }
    }

    /// Closes all connections.
    pub(crate) async fn close(&self) {
        for seen in self.seen() {
            seen.close(b"done");
        }
        // Long enough to send the close frames, without waiting for their acknowledgement.
        let idle = tokio::time::timeout(CLOSE_TIMEOUT, self.inner.endpoints.wait_idle());
        let _in_time = idle.await;
    }

    /// Queries connected nodes again, because their load and free space change.
    async fn refresh(&self, size_bytes: u64) {
        let seen = self.seen();
        let connected = seen
            .iter()
            .filter_map(|seen| Some((seen, seen.connection()?)));
        let polls = connected.map(|(seen, connection)| async move {
            let node_status = upload_client::node_status(connection, size_bytes);
            let node_status = tokio::time::timeout(GRACE, node_status).await;
            (seen, node_status)
        });
        for (seen, node_status) in futures::future::join_all(polls).await {
            match node_status {
                Ok(Ok(outlook)) => {
                    let mut nodes = self.inner.nodes.lock();
                    if let Some(known) = nodes
                        .get_mut(&seen.address)
                        .and_then(|entry| entry.seen.as_mut())
                    {
                        known.outlook = self.with_name(outlook);
                    }
                }
                Ok(Err(_)) => self.lose(seen),
                // Keep a node that timed out. Its round-trip time shows that it is slow, which
                // counts when a node is chosen.
                Err(_) => {}
            }
        }
        // A node that did not respond last time may do so now.
        for entry in self.inner.nodes.lock().values_mut() {
            if entry.trouble.take().is_some() {
                entry.is_queried = false;
            }
        }
    }

    fn with_name(&self, mut status: NodeUploadStatus) -> NodeUploadStatus {
        if let Some(NodeName { name, site }) = self.inner.names.get(&status.node).cloned() {
            (status.node, status.site) = (name, site);
        }
        status
    }

    fn ask_all(&self, size_bytes: u64) {
        let unasked: Vec<String> = {
            let mut nodes = self.inner.nodes.lock();
            let unasked = nodes.iter_mut().filter(|(_, entry)| !entry.is_queried);
            unasked
                .map(|(address, entry)| {
                    entry.is_queried = true;
                    address.clone()
                })
                .collect()
        };
        for address in unasked {
            let statuses = self.clone();
            spawn(async move {
                let answer = statuses.ask(&address, size_bytes).await;
                if let Err(trouble) = answer {
                    if let Some(entry) = statuses.inner.nodes.lock().get_mut(&address) {
                        entry.trouble = Some(trouble);
                    }
                } else {
                    // The response may have named further nodes.
                    statuses.ask_all(size_bytes);
                }
                statuses.inner.answers.send_modify(|count| *count += 1);
            });
        }
    }

    async fn ask(&self, address: &str, size_bytes: u64) -> Result<ConnectedNode, ConnectError> {
        let deadline = tokio::time::Instant::now() + ANSWER_WITHIN;
        let connection = Box::pin(self.connect(address)).await?;
        let exchange = async {
            let outlook = upload_client::node_status(&connection, size_bytes)
                .await
                .map_err(|error| {
                    let closed = connection.close_reason();
                    closed.map_or_else(
                        || ConnectError::new(&error),
                        |reason| ConnectError::of(&reason),
                    )
                })?;
            Ok::<_, ConnectError>(ConnectedNode {
                address: address.to_owned(),
                channel: Channel::Quic(connection),
                outlook: self.with_name(outlook),
            })
        };
        let seen = tokio::time::timeout_at(deadline, exchange)
            .await
            .unwrap_or_else(|_| Err(ConnectError::new(&NO_ANSWER)))?;
        self.inner.has_connected.store(true, Ordering::Relaxed);
        if !self.inner.is_fixed {
            for peer in &seen.outlook.peers {
                self.know(peer.address.clone());
            }
        }
        let mut nodes = self.inner.nodes.lock();
        // A node may have two addresses: keep the first that responds.
        let is_known = nodes.iter().any(|(other, entry)| {
            other != address
                && entry
                    .seen
                    .as_ref()
                    .is_some_and(|other| other.outlook.node == seen.outlook.node && other.is_open())
        });
        let entry = nodes.entry(address.to_owned()).or_default();
        entry.is_queried = true;
        entry.is_duplicate = is_known;
        if is_known {
            seen.close(b"known");
        } else {
            entry.seen = Some(seen.clone());
        }
        Ok(seen)
    }

    async fn connect(&self, address: &str) -> Result<Connection, ConnectError> {
        let attempt = async |target: SocketAddr| match self.inner.endpoints.endpoint(target)? {
            Some(from) => endpoint::handshake(from.connect(target, &self.inner.server_name)?).await,
            None => Ok(None),
        };
        let connected = dial::connect(address, ANSWER_WITHIN, attempt).await;

        connected.map_err(|Failure { address, cause }| {
            let error = match cause {
                Cause::Unresolved => ConnectError::new(&"cannot resolve the host"),
                Cause::Silent => ConnectError::new(&NO_ANSWER),
                Cause::Failed(transport::Error::Handshake(error)) => ConnectError::of(&error),
                Cause::Failed(error) => ConnectError::new(&error),
            };
            let tried = Some(address);
            ConnectError { tried, ..error }
        })
    }

    fn know(&self, address: String) {
        let mut nodes = self.inner.nodes.lock();
        if nodes.len() < NODES_MAX {
            nodes.entry(address).or_default();
        }
    }

    fn seen(&self) -> Vec<ConnectedNode> {
        let nodes = self.inner.nodes.lock();
        let seen = nodes.values().filter_map(|entry| entry.seen.clone());
        seen.filter(ConnectedNode::is_open).collect()
    }

    /// Whether to retry after `error`, because a node has responded earlier or is only refusing
    /// connections for now.
    pub(crate) fn may_return(&self, error: &Error) -> bool {
        let has_connected = self.inner.has_connected.load(Ordering::Relaxed);
        (error.kind() == Kind::Unreachable && has_connected) || self.is_refused()
    }

    fn is_refused(&self) -> bool {
        let nodes = self.inner.nodes.lock();
        let mut troubles = nodes.values().filter_map(|entry| entry.trouble.as_ref());
        troubles.any(|trouble| trouble.is_refusing)
    }

    fn is_waiting(&self) -> bool {
        let nodes = self.inner.nodes.lock();
        nodes.values().any(|entry| {
            let has_answered =
                entry.seen.is_some() || entry.trouble.is_some() || entry.is_duplicate;
            entry.is_queried && !has_answered
        })
    }

    fn unreachable(&self) -> Error {
        let nodes = self.inner.nodes.lock();
        let each = nodes.iter().map(|(address, entry)| {
            let trouble = entry.trouble.as_ref();
            let address = trouble.and_then(|it| it.tried.as_ref()).unwrap_or(address);
            let trouble = trouble.map_or(NO_ANSWER, |trouble| trouble.text.as_str());
            format!("{address}: {trouble}")
        });
        let each = each.collect::<Vec<_>>().join("; ");
        Error::new(
            Kind::Unreachable,
            format!("cannot reach the upload port of any node over UDP ({each})"),
        )
        .hint("uploads use UDP and bypass any reverse proxy, so allow UDP traffic to that port in your firewall")
        .hint(format!(
            "if you can only use HTTP, this command needs a node of version 0.4.0 or later; until then, upload in the web UI at {}",
            self.inner.page
        ))
    }
}

/// The host and port for QUIC of the node whose HTTP address is `page`.
fn quic_address(quic: &Quic, page: &str) -> String {
    let url = Url::parse(page).ok();
    let host = url.as_ref().and_then(Url::host_str).unwrap_or_default();
    quic.address(host, url.as_ref().is_some_and(is_loopback))
}

/// HTTP addresses of the nodes to start from.
fn bases(shared: &Shared, file: Option<&Path>) -> Result<Vec<String>, Error> {
    let Some(file) = file.filter(|_| shared.to.is_none()) else {
        return Ok(addresses(shared).map(str::to_owned).collect());
    };
    let config = Config::load(Some(file))
        .map_err(|error| Error::new(Kind::Usage, format!("{}: {error}", file.display())))?;
    Ok(config
        .nodes
        .iter()
        .filter_map(node_base::config::Node::page_url)
        .collect())
}

#[cfg(test)]
mod tests {
    use node_base::authority::Identity;

    use super::*;

    #[tokio::test]
    async fn a_node_that_stops_at_this_moment_is_worth_waiting_for() {
        let dir = tempfile::tempdir().unwrap();
        let identity = Identity::open(&dir.path().join("tls")).unwrap();
        let tls = identity.server_config(alpn::UPLOAD.names()).unwrap();
        let local = ([127, 0, 0, 1], 0).into();
        let endpoint = transport::bind(local, tls, identity.reset_secret()).unwrap();
        let quic = Quic {
            authority_pem: identity.authority_pem(),
            server_name: alpn::SERVER_NAME.to_owned(),
            ..Quic::default()
        };

        // The node's HTTP port refuses connections too.
        drop(rustls::crypto::ring::default_provider().install_default());
        let http = tokio::net::TcpSocket::new_v4().unwrap();
        http.bind(local).unwrap();
        let url = format!("http://{}", http.local_addr().unwrap());
        let shared = Shared {
            json: true,
            to: Some(url.clone()),
            usual: String::new(),
            api_token: None,
        };
        let fallback = Fallback::new(Client::new(&shared).unwrap(), &url);

        let nodes = KnownNodes::new(quic, String::new(), String::new(), false, fallback).unwrap();
        nodes.know(endpoint.local_addr().unwrap().to_string());
        endpoint.close(CLOSE_SHUTDOWN, b"the node is stopping");

        let error = nodes.choose(1).await.err().unwrap();
        assert_eq!(error.kind(), Kind::Unreachable);
        assert!(nodes.may_return(&error), "{error}");
    }
}
