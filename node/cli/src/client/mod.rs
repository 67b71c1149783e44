//! HTTP API client that fails over to another node if one does not respond.

mod analysis;
mod endpoint;
mod lookup;
pub(crate) mod matching;
mod named;
mod once_only;
mod pages;
pub(crate) mod places;
mod quic;
mod resume;
pub(crate) mod transfer;
mod tus;
pub(crate) mod unknown;
mod version;

use std::sync::atomic::{AtomicU32, AtomicUsize, Ordering};
use std::time::Duration;

use api_types::review::SkippedVideos;
use api_types::storage::deletions::KeptCopies;
use percent_encoding::percent_decode_str;
use protocol::api_token::Secret;
use protocol::cluster::readiness::Readiness;
use protocol::id::VideoId;
use reqwest::{Method, Response, StatusCode, header};
use serde::Serialize;
use serde::de::DeserializeOwned;
use uuid::Uuid;

use super::output::Interrupt;
use super::{Error, Kind, Shared};
use crate::access::login;
use crate::progress::print_notice;
use crate::table;
pub(crate) use endpoint::is_loopback;
use endpoint::{Endpoint, Failure, IfRemoved, Request};

const USER_AGENT: &str = concat!("reelmesh/", env!("CARGO_PKG_VERSION"));

/// Download timeout. It is long because a file may be large and the link slow.
const DOWNLOAD_MAX: Duration = Duration::from_hours(24);

/// A download waits for an unavailable origin this often and this long, because its node may be
/// restarting.
const ORIGIN_RETRIES: u32 = 60;
const ORIGIN_RETRY_AFTER: Duration = Duration::from_secs(1);

/// Connect timeout.
const CONNECT_MAX: Duration = Duration::from_secs(5);

/// Connect timeout if there are other nodes to try.
const CONNECT_MAX_OF_SEVERAL: Duration = Duration::from_secs(2);

/// If there are other nodes to try, a node that doesn't answer a health check within this time is
/// considered frozen.
const HEALTH_CHECK_MAX: Duration = Duration::from_secs(2);

/// Hint for a node that does not respond.
pub(crate) const UNREACHABLE_HINT: &str =
    "check that the node is running, or choose another with --server URL or REELMESH_URL";

/// Hint for a missing or unknown token.
pub(crate) const SIGN_IN_HINT: &str =
    "run `reelmesh login`, or pass an API token with --api-token or REELMESH_TOKEN";

/// Hint for a change whose response did not arrive.
const UNKNOWN_OUTCOME_HINT: &str =
    "the change may already have been applied; check before you try again";

/// Client for the nodes in `--server` or `REELMESH_URL`. It keeps using the node that served the last
/// request, and fails over to the next if that node does not respond or is temporarily unavailable.
#[derive(Debug)]
pub struct Client {
    /// The nodes to try; never empty.
    nodes: Vec<Endpoint>,
    /// Index of the node that served the last request.
    current: AtomicUsize,
    /// Retries since the origin last returned. All files share them, so that they don't wait in turn.
    origin_retries: AtomicU32,
    /// [`HEALTH_CHECK_MAX`], except in tests.
    health_check_max: Duration,
    token: Option<Secret>,
    /// Whether `--json` suppresses notices.
    is_json: bool,
}

/// The addresses in `--server` or `REELMESH_URL`, which are separated by commas.
pub(crate) fn addresses(shared: &Shared) -> impl Iterator<Item = &str> {
    let given = shared.to.as_deref().unwrap_or(&shared.usual);
    given.split(',').map(str::trim)
}

impl Client {
    pub fn new(shared: &Shared) -> Result<Self, Error> {
        Self::of_all(addresses(shared).collect(), shared)
    }

    /// A client of the node at `base`.
    pub fn of(base: &str, shared: &Shared) -> Result<Self, Error> {
        Self::of_all(vec![base], shared)
    }

    /// The same client, but sending no token.
    pub(crate) fn without_token(self) -> Self {
        Self {
            token: None,
            ..self
        }
    }

    /// Stops sending the token if the node refuses it. A command on the node's machine needs none.
    pub async fn drop_refused_token(&mut self) {
        if self.token.is_none() {
            return;
        }
        let me = Box::pin(self.bytes("/me", &[])).await;
        if me.is_err_and(|error| error.code() == "token_unknown") {
            self.token = None;
        }
    }

    /// A client that fails over between the nodes at `bases`, which must not be empty.
    pub(crate) fn of_all(bases: Vec<&str>, shared: &Shared) -> Result<Self, Error> {
        let (connect_max, if_removed) = match (bases.len(), shared.json) {
            (2.., _) => (CONNECT_MAX_OF_SEVERAL, IfRemoved::Skip),
            (_, false) => (CONNECT_MAX, IfRemoved::Warn),
            (_, true) => (CONNECT_MAX, IfRemoved::Use),
        };
        let nodes = bases.into_iter().map(|base| {
            let mut node = Endpoint::new(base, connect_max)?;
            node.if_removed = if_removed;
            node.is_chosen = shared.to.is_some();
            Ok(node)
        });
        Ok(Self {
            nodes: nodes.collect::<Result<_, Error>>()?,
            current: AtomicUsize::new(0),
            origin_retries: AtomicU32::new(0),
            health_check_max: HEALTH_CHECK_MAX,
            token: login::token(shared),
            is_json: shared.json,
        })
    }

    /// The node that served the last request, or else the first one.
    fn node(&self) -> &Endpoint {
        &self.nodes[self.current.load(Ordering::Relaxed)]
    }

    /// The address of the node that served the last request, without a password.
    pub(crate) fn shown(&self) -> &str {
        &self.node().shown
    }

    /// The address of the web UI for links that users open. It differs from [`Self::shown`] if
    /// that is a loopback address and the node knows a better one.
    pub(crate) async fn page_url(&self) -> String {
        match self.readiness().await.and_then(|node| node.page_url) {
            Some(url) => table::printable(&url),
            None => self.shown().to_owned(),
        }
    }

    /// Whether a node responds at this address.
    pub(crate) async fn answers(&self) -> bool {
        self.node().answers(self.health_check_max).await
    }

    /// The body of `/readyz`, whatever its status; `None` if no node answers.
    pub async fn readiness(&self) -> Option<Readiness> {
        let body = Box::pin(self.node().readiness(self.token)).await?;
        unknown::parse(&body).ok()
    }

    pub async fn fetch<T: DeserializeOwned>(
        &self,
        path: &str,
        query: &[(&str, String)],
    ) -> Result<T, Error> {
        let body = self.bytes(path, query).await?;
        self.parse(&body)
    }

    /// The response body at `path`, for documents that fit into memory.
    pub async fn bytes(&self, path: &str, query: &[(&str, String)]) -> Result<Vec<u8>, Error> {
        self.exchange(&Request::get(path, query)).await
    }

    /// Like [`Self::bytes`], but also returns the response headers.
    pub(crate) async fn bytes_with(
        &self,
        path: &str,
        query: &[(&str, String)],
    ) -> Result<(Vec<u8>, header::HeaderMap), Error> {
        self.exchange_with(&Request::get(path, query)).await
    }

    /// Posts `body`, and returns the response body with its headers.
    pub(crate) async fn post_for_document(
        &self,
        path: &str,
        query: &[(&str, String)],
        body: &impl Serialize,
    ) -> Result<(Vec<u8>, header::HeaderMap), Error> {
        let request = Request {
            method: Method::POST,
            body: Some(json(body).into()),
            ..Request::get(path, query)
        };
        self.exchange_with(&request).await
    }

    /// Returns the file name in the `Content-Disposition` header of a download.
    pub(crate) async fn filename(&self, path: &str) -> Result<String, Error> {
        let request = Request {
            only_first_byte: true,
            ..Request::get(path, &[])
        };
        let response = self.open(&request).await?;
        filename_in(response.headers())
            .ok_or_else(|| Error::new(Kind::Failed, "the node's response has no file name"))
    }

    /// Like [`Self::bytes`], with a long timeout: the node has to read a whole original first.
    pub(crate) async fn slow_bytes(
        &self,
        path: &str,
        query: &[(&str, String)],
    ) -> Result<Vec<u8>, Error> {
        let mut request = Request::get(path, query);
        request.timeout = Some(DOWNLOAD_MAX);
        self.exchange(&request).await
    }

    pub(crate) async fn post(&self, path: &str) -> Result<(), Error> {
        let request = self.mutating_request(Method::POST, path, None);
        self.exchange(&request).await.map(drop)
    }

    /// Posts `body` and parses the response.
    pub async fn post_json<T: DeserializeOwned>(
        &self,
        path: &str,
        body: &impl Serialize,
    ) -> Result<T, Error> {
        self.send_json(Method::POST, path, body).await
    }

    /// Like [`Self::post_json`], with a long timeout.
    pub(crate) async fn post_and_wait<T: DeserializeOwned>(
        &self,
        path: &str,
        body: &impl Serialize,
    ) -> Result<T, Error> {
        let mut request = self.mutating_request(Method::POST, path, Some(json(body)));
        request.timeout = Some(DOWNLOAD_MAX);
        self.parse(&self.exchange(&request).await?)
    }

    /// Sends `body` and parses the response.
    pub(crate) async fn send_json<T: DeserializeOwned>(
        &self,
        method: Method,
        path: &str,
        body: &impl Serialize,
    ) -> Result<T, Error> {
        let request = self.mutating_request(method, path, Some(json(body)));
        let body = self.exchange(&request).await?;
        self.parse(&body)
    }

    /// Posts a file and parses the response.
    pub(crate) async fn post_file<T: DeserializeOwned>(
        &self,
        path: &str,
        query: &[(&str, String)],
        file: Vec<u8>,
    ) -> Result<T, Error> {
        let request = Request {
            query,
            kind: "application/octet-stream",
            ..self.mutating_request(Method::POST, path, Some(file))
        };
        let body = self.exchange(&request).await?;
        self.parse(&body)
    }

    /// Sends `body` and ignores the response.
    pub(crate) async fn change(
        &self,
        method: Method,
        path: &str,
        body: &impl Serialize,
    ) -> Result<(), Error> {
        let request = self.mutating_request(method, path, Some(json(body)));
        self.exchange(&request).await.map(drop)
    }

    /// Posts a change to several videos, and returns those that the node has skipped.
    pub(crate) async fn change_videos(
        &self,
        path: &str,
        body: &impl Serialize,
    ) -> Result<Vec<VideoId>, Error> {
        let request = self.mutating_request(Method::POST, path, Some(json(body)));
        let body = self.exchange(&request).await?;
        if body.is_empty() {
            return Ok(Vec::new());
        }
        Ok(self.parse::<SkippedVideos>(&body)?.skipped)
    }

    pub async fn delete(&self, path: &str) -> Result<(), Error> {
        let request = self.mutating_request(Method::DELETE, path, None);
        self.exchange(&request).await.map(drop)
    }

    /// Like [`Self::delete`], for a request that can delete originals permanently. Returns the
    /// copies that are kept.
    pub(crate) async fn delete_files(&self, path: &str) -> Result<KeptCopies, Error> {
        let request = self.mutating_request(Method::DELETE, path, None);
        let attempt = async |node: &Endpoint| {
            let response = node.send(&request, self.token).await?;
            let header = response.headers().get(KeptCopies::HEADER);
            // The files are already deleted, so an unreadable header is not an error.
            let kept = header.and_then(|value| serde_json::from_slice(value.as_bytes()).ok());
            node.body(response).await?;
            Ok(kept.unwrap_or_default())
        };
        self.with_failover(&request, attempt).await
    }

    /// Posts `body`, and returns the response and whether the node created a new object.
    pub(crate) async fn create<T: DeserializeOwned>(
        &self,
        path: &str,
        body: &impl Serialize,
    ) -> Result<(T, bool), Error> {
        let request = self.mutating_request(Method::POST, path, Some(json(body)));
        let attempt = async |node: &Endpoint| {
            let response = node.send(&request, self.token).await?;
            let is_new = response.status() == StatusCode::CREATED;
            Ok((node.body(response).await?, is_new))
        };
        let (body, is_new) = self.with_failover(&request, attempt).await?;
        Ok((self.parse(&body)?, is_new))
    }

    /// Deletes the objects that a command created before it failed with `error`. The returned error
    /// names those that remain.
    pub(crate) async fn roll_back(
        &self,
        interrupt: &mut Interrupt,
        paths: &[String],
        error: Error,
    ) -> Error {
        for (done, path) in paths.iter().enumerate() {
            match interrupt.guard(self.delete(path)).await {
                Err(cause) if cause.kind() != Kind::NotFound => {
                    let rest = paths[done..].join(", ");
                    return error.hint(format!(
                        "could not clean up {rest}, which this command created: {cause}"
                    ));
                }
                _ => {}
            }
        }
        error
    }

    /// Builds a mutating request. If there are several nodes and the path supports it, the request
    /// gets an idempotency key so that it can be retried.
    fn mutating_request<'a>(
        &self,
        method: Method,
        path: &'a str,
        body: Option<Vec<u8>>,
    ) -> Request<'a> {
        let has_key = self.nodes.len() > 1 && !once_only::contains(&method, path);
        Request {
            method,
            body: body.map(Into::into),
            key: has_key.then(|| Uuid::now_v7().to_string()),
            ..Request::get(path, &[])
        }
    }

    /// Sends a request and reads the response to its end.
    async fn exchange(&self, request: &Request<'_>) -> Result<Vec<u8>, Error> {
        let attempt = async |node: &Endpoint| {
            let response = node.send(request, self.token).await?;
            node.body(response).await
        };
        self.with_failover(request, attempt).await
    }

    /// Like [`Self::exchange`], but also returns the response header `name`.
    async fn exchange_with(
        &self,
        request: &Request<'_>,
    ) -> Result<(Vec<u8>, header::HeaderMap), Error> {
        let attempt = async |node: &Endpoint| {
            let response = node.send(request, self.token).await?;
            let headers = response.headers().clone();
            Ok((node.body(response).await?, headers))
        };
        self.with_failover(request, attempt).await
    }

    /// Sends a request and returns the response as soon as its headers arrive. Waits for an origin
    /// that is unavailable.
    async fn open(&self, request: &Request<'_>) -> Result<Response, Error> {
        let attempt = async |node: &Endpoint| node.send(request, self.token).await;
        let mut has_waited = false;
        loop {
            let error = match self.with_failover(request, attempt).await {
                Err(error) if error.code() == "origin_failed" => error,
                opened => {
                    if has_waited {
                        self.origin_retries.store(0, Ordering::Relaxed);
                    }
                    return opened;
                }
            };

            match self.origin_retries.fetch_add(1, Ordering::Relaxed) {
                ORIGIN_RETRIES.. => return Err(error),
                0 if !self.is_json => {
                    print_notice(&table::printable(&format!("Retrying: {error}")));
                }
                _ => {}
            }
            has_waited = true;
            tokio::time::sleep(ORIGIN_RETRY_AFTER).await;
        }
    }

    /// Runs `attempt` on each node in turn until one serves the request. A change that may already
    /// have been applied is retried only if it has an idempotency key.
    async fn with_failover<T>(
        &self,
        request: &Request<'_>,
        attempt: impl AsyncFn(&Endpoint) -> Result<T, Failure>,
    ) -> Result<T, Error> {
        if request.kind != tus::CONTENT_TYPE {
            unknown::check_request(request.body.as_deref().unwrap_or_default())?;
        }
        let first = self.current.load(Ordering::Relaxed);
        let is_change = request.method != Method::GET;
        let is_repeatable = !is_change || request.key.is_some();
        let mut is_in_doubt = false;
        let mut errors = Vec::new();
        for step in 0..self.nodes.len() {
            let at = (first + step) % self.nodes.len();
            let node = &self.nodes[at];
            let sent = Box::pin(attempt(node));
            let outcome = if step + 1 == self.nodes.len() {
                sent.await
            } else {
                Box::pin(self.unless_frozen(node, is_repeatable, sent)).await
            };
            match outcome {
                Ok(done) => {
                    self.current.store(at, Ordering::Relaxed);
                    return Ok(done);
                }
                Err(Failure::Refused(error)) => return Err(error),
                Err(Failure::Unserved(error)) => errors.push(error),
                Err(Failure::Unanswered(error)) => {
                    errors.push(error);
                    is_in_doubt = is_change;
                    if !is_repeatable {
                        break;
                    }
                }
            }
        }
        let error = unserved(errors);
        Err(if is_in_doubt {
            error.hint(UNKNOWN_OUTCOME_HINT)
        } else {
            error
        })
    }

    /// Runs `request`, but gives up early if `node` is frozen. A frozen node still accepts
    /// connections, and only a health check distinguishes it from one that is busy with a slow
    /// request.
    async fn unless_frozen<T>(
        &self,
        node: &Endpoint,
        is_repeatable: bool,
        request: impl Future<Output = Result<T, Failure>>,
    ) -> Result<T, Failure> {
        let timeout = self.health_check_max;
        if !is_repeatable {
            // Check before sending, because afterwards the request can't go to another node.
            node.check_frozen(timeout)
                .await
                .map_err(Failure::Unserved)?;
            return request.await;
        }
        let frozen = async {
            loop {
                tokio::time::sleep(timeout / 2).await;
                if let Err(error) = node.check_frozen(timeout).await {
                    return error;
                }
            }
        };
        tokio::select! {
            outcome = request => outcome,
            error = frozen => Err(Failure::Unanswered(error)),
        }
    }

    fn parse<T: DeserializeOwned>(&self, body: &[u8]) -> Result<T, Error> {
        unknown::parse(body).map_err(|error| {
            // A response that isn't JSON doesn't come from a node.
            let mismatch = self.node().version_mismatch().filter(|_| error.is_data());
            let message = format!("unexpected response from {}: {error}", self.shown());
            mismatch.unwrap_or_else(|| Error::new(Kind::Failed, message))
        })
    }
}

/// The file name in the `Content-Disposition` header of a download.
pub(crate) fn filename_in(headers: &header::HeaderMap) -> Option<String> {
    let value = headers.get(header::CONTENT_DISPOSITION)?.to_str().ok()?;
    let (_, name) = value.split_once("UTF-8''")?;
    Some(percent_decode_str(name).decode_utf8_lossy().into_owned())
}

fn json(body: &impl Serialize) -> Vec<u8> {
    serde_json::to_vec(body).expect("requests are always JSON")
}

/// Returns the error to show if no node served a request. `errors` must not be empty.
fn unserved(mut errors: Vec<Error>) -> Error {
    // An error response is more informative than a failed connection.
    let answered = errors
        .iter()
        .position(|error| error.kind() != Kind::Unreachable);
    if errors.len() == 1 || answered.is_some() {
        return errors.swap_remove(answered.unwrap_or_default());
    }
    let each: Vec<String> = errors.iter().map(ToString::to_string).collect();
    Error::new(Kind::Unreachable, each.join("; ")).hint(UNREACHABLE_HINT)
}

#[cfg(test)]
mod tests {
    use parking_lot::Mutex;
    use std::sync::Arc;

    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
    use tokio::net::{TcpListener, TcpSocket, TcpStream};

    use super::*;
    use crate::output::Part;

    const FINE: &str = "HTTP/1.1 200 OK\r\ncontent-length: 2\r\n\r\n{}";
    const BUSY: &str = "HTTP/1.1 503 Service Unavailable\r\ncontent-length: 88\r\n\r\n\
        {\"type\":\"about:blank\",\"title\":\"\",\"status\":503,\"detail\":\"No leader.\",\"code\":\"not_leader\"}";
    const HEALTHY: &str = "HTTP/1.1 200 OK\r\nconnection: close\r\ncontent-length: 0\r\n\r\n";
    const OF_A_PROXY: &str = "HTTP/1.1 503 Service Unavailable\r\ncontent-length: 0\r\n\r\n";

    /// A server that passes health checks. It gives the same answer to every other request and then
    /// closes the connection.
    struct Node {
        url: String,
        requests: Arc<Mutex<Vec<String>>>,
    }

    impl Node {
        async fn new(answer: &'static str) -> Self {
            Self::after(Vec::new(), answer).await
        }

        /// A server that gives the answers `first` before that.
        async fn after(first: Vec<&'static str>, answer: &'static str) -> Self {
            let mut first = first.into_iter();
            let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
            let url = format!("http://{}", listener.local_addr().unwrap());
            let requests = Arc::new(Mutex::new(Vec::new()));
            let seen = Arc::clone(&requests);
            tokio::spawn(async move {
                while let Ok((mut stream, _)) = listener.accept().await {
                    let request = read(&mut stream).await;
                    if request.starts_with("GET /healthz") {
                        stream.write_all(HEALTHY.as_bytes()).await.unwrap();
                        continue;
                    }
                    seen.lock().push(request);
                    let answer = first.next().unwrap_or(answer);
                    stream.write_all(answer.as_bytes()).await.unwrap();
                }
            });
            Self { url, requests }
        }

        /// The address of a socket on which no server runs.
        fn at(address: std::net::SocketAddr) -> Self {
            Self {
                url: format!("http://{address}"),
                requests: Arc::default(),
            }
        }

        fn requests(&self) -> Vec<String> {
            self.requests.lock().clone()
        }
    }

    /// Reads a request whose body, if any, is `{}`.
    async fn read(stream: &mut TcpStream) -> String {
        let mut text = String::new();
        loop {
            let mut part = [0; 4096];
            let length = stream.read(&mut part).await.unwrap();
            text.push_str(str::from_utf8(&part[..length]).unwrap());
            let has_body = text.contains("content-length");
            if length == 0 || text.ends_with(if has_body { "{}" } else { "\r\n\r\n" }) {
                return text;
            }
        }
    }

    fn client(nodes: &[&Node]) -> Client {
        drop(rustls::crypto::ring::default_provider().install_default());
        let urls: Vec<&str> = nodes.iter().map(|node| node.url.as_str()).collect();
        let shared = Shared {
            json: false,
            to: Some(urls.join(", ")),
            usual: String::new(),
            api_token: None,
        };
        Client {
            // A busy machine must not make a node count as frozen.
            health_check_max: Duration::from_mins(1),
            ..Client::new(&shared).unwrap()
        }
    }

    fn key(request: &str) -> Option<String> {
        let mut keys = request
            .lines()
            .map(|line| line.strip_prefix("idempotency-key: "));
        keys.find_map(|key| key.map(str::to_owned))
    }

    async fn post(client: &Client, path: &str) -> Result<serde_json::Value, Error> {
        client.post_json(path, &serde_json::json!({})).await
    }

    #[tokio::test]
    async fn a_draining_node_leaves_a_tus_upload_to_the_next() {
        const DRAINING: &str = "HTTP/1.1 422 Unprocessable Entity\r\ncontent-length: 84\r\n\r\n\
            {\"type\":\"about:blank\",\"title\":\"\",\"status\":422,\"detail\":\"Draining.\",\"code\":\"refused\"}";
        let (draining, fine) = (Node::new(DRAINING).await, Node::new(FINE).await);
        let create = async |client: &Client| {
            let body = Some("{}".into());
            client
                .tus(Method::POST, "/uploads", Vec::new(), body, None)
                .await
        };

        let both = client(&[&draining, &fine]);
        create(&both).await.unwrap();
        assert_eq!(both.shown(), fine.url);
        let alone = create(&client(&[&draining])).await;
        assert_eq!(alone.unwrap_err().code(), "refused");
    }

    #[tokio::test]
    async fn a_download_waits_for_the_origin_to_return() {
        const AWAY: &str = "HTTP/1.1 503 Service Unavailable\r\nconnection: close\r\n\r\n\
            {\"type\":\"about:blank\",\"title\":\"\",\"status\":503,\"detail\":\"Away.\",\"code\":\"origin_failed\"}";
        let node = Node::after(vec![AWAY], FINE).await;
        let (client, dir) = (client(&[&node]), tempfile::tempdir().unwrap());
        let mut part = Part::private(&dir.path().join("a.mov")).unwrap();

        Box::pin(client.download("/clips/1/download", &mut part))
            .await
            .unwrap();
        assert_eq!(node.requests().len(), 2);
    }

    #[tokio::test]
    async fn an_original_that_breaks_off_is_not_blamed_on_the_network() {
        let node = Node::new("HTTP/1.1 200 OK\r\ncontent-length: 9\r\n\r\nabc").await;
        let (client, dir) = (client(&[&node]), tempfile::tempdir().unwrap());
        let mut part = Part::private(&dir.path().join("a.mov")).unwrap();
        let download = Box::pin(client.download("/videos/1/original", &mut part));
        let error = download.await.unwrap_err();
        assert!(error.to_string().contains("probably damaged"), "{error}");
        assert_eq!(error.kind(), Kind::Unreachable);
    }

    #[tokio::test]
    async fn a_request_goes_to_the_next_node_that_can_serve_it() {
        let (busy, fine) = (Node::new(BUSY).await, Node::new(FINE).await);
        // This socket refuses connections, and keeps other tests from taking its port.
        let socket = TcpSocket::new_v4().unwrap();
        socket.bind(([127, 0, 0, 1], 0).into()).unwrap();
        let gone = Node::at(socket.local_addr().unwrap());
        let client = client(&[&gone, &busy, &fine]);
        post(&client, "/tokens").await.unwrap();
        post(&client, "/tokens").await.unwrap();
        assert_eq!(client.shown(), fine.url);
        // The second request goes straight to the node that served the first.
        assert_eq!((busy.requests().len(), fine.requests().len()), (1, 2));
    }

    #[tokio::test]
    async fn a_removed_node_is_skipped_unless_it_is_the_only_one() {
        const OUTDATED: &str =
            "HTTP/1.1 200 OK\r\nreelmesh-node-removed: true\r\ncontent-length: 2\r\n\r\n[]";
        const NOT_FOUND: &str =
            "HTTP/1.1 404 Not Found\r\nreelmesh-node-removed: true\r\ncontent-length: 0\r\n\r\n";
        let read = async |nodes: &[&Node]| client(nodes).bytes("/videos", &[]).await;
        let (outdated, not_found) = (Node::new(OUTDATED).await, Node::new(NOT_FOUND).await);
        let fine = Node::new(FINE).await;
        assert_eq!(read(&[&outdated, &not_found, &fine]).await.unwrap(), b"{}");
        assert_eq!(read(&[&outdated]).await.unwrap(), b"[]");
        let error = read(&[&not_found, &outdated]).await.unwrap_err();
        assert!(error.to_string().contains("was removed"), "{error}");
    }

    #[tokio::test]
    async fn a_change_that_may_have_been_made_is_repeated_only_with_its_key() {
        for lost in ["", OF_A_PROXY] {
            let (first, second) = (Node::new(lost).await, Node::new(FINE).await);
            let client = client(&[&first, &second]);
            let error = post(&client, "/tokens").await.unwrap_err();
            assert!(second.requests().is_empty(), "{error}");
            post(&client, "/clips").await.unwrap();
            let keys = [&first.requests()[1], &second.requests()[0]].map(|sent| key(sent));
            assert!(keys[0].is_some() && keys[0] == keys[1], "{keys:?}");
        }
    }

    #[tokio::test]
    async fn a_frozen_node_is_skipped_and_gets_no_change_that_cannot_be_repeated() {
        // The kernel accepts connections to this socket, but nothing reads them.
        let socket = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        let frozen = Node::at(socket.local_addr().unwrap());
        let fine = Node::new(FINE).await;
        let fresh = || Client {
            health_check_max: Duration::from_millis(20),
            ..client(&[&frozen, &fine])
        };
        let requests = async {
            fresh().bytes("/videos", &[]).await.unwrap();
            // A change without a key succeeds only if it was never sent to the frozen node.
            for path in ["/pools/night/tokens", "/nodes/a/restart", "/clips"] {
                post(&fresh(), path).await.unwrap();
            }
        };
        // Well below the request timeout, which would also end the first attempt.
        let in_time = tokio::time::timeout(Duration::from_secs(20), Box::pin(requests));
        in_time.await.unwrap();
        let keys: Vec<bool> = fine
            .requests()
            .iter()
            .map(|sent| key(sent).is_some())
            .collect();
        assert_eq!(keys, [false, false, false, true]);
    }

    /// Regression: `login` waited ten minutes for a browser, regardless of the node's response.
    #[tokio::test]
    async fn login_opens_a_browser_only_if_the_cluster_has_users() {
        let ask = async |status: &str, body: &str| {
            let length = body.len();
            let answer = format!("HTTP/1.1 {status}\r\ncontent-length: {length}\r\n\r\n{body}");
            let node = Node::new(answer.leak()).await;
            login::check_has_users(&client(&[&node]).without_token()).await
        };
        let me = r#"{"has_people":false,"person":null,"is_admin":true,"has_directory":false,"projects":[]}"#;
        let error = ask("200 OK", me).await.unwrap_err();
        assert_eq!(error.kind(), Kind::Usage);
        let with = |code: &str| {
            format!(r#"{{"type":"about:blank","title":"","status":0,"detail":"","code":"{code}"}}"#)
        };
        let missing = ask("401 Unauthorized", &with("token_missing")).await;
        missing.unwrap();
        let error = ask("403 Forbidden", &with("forbidden")).await.unwrap_err();
        assert_eq!(error.kind(), Kind::Refused);
    }

    #[tokio::test]
    async fn a_node_of_another_release_is_named_as_the_cause() {
        let message = async |status: &str, version: Option<&str>, body: &str| {
            let header = version.map(|version| format!("reelmesh-version: {version}\r\n"));
            let header = header.unwrap_or_default();
            let answer = format!("HTTP/1.1 {status}\r\n{header}connection: close\r\n\r\n{body}");
            let node = Node::new(answer.leak()).await;
            let fetched = client(&[&node]).fetch::<Vec<u32>>("/videos", &[]).await;
            fetched.unwrap_err().to_string()
        };
        let no_route =
            r#"{"type":"","title":"","status":404,"detail":"No route.","code":"route_not_found"}"#;
        let (own, later) = (Some(env!("CARGO_PKG_VERSION")), Some("10.0.0"));

        for (status, version, body, expected) in [
            ("404 Not Found", None, no_route, "is too new for the node"),
            ("404 Not Found", later, no_route, "is too old for the node"),
            ("404 Not Found", own, no_route, "No route."),
            ("200 OK", later, "{}", "is too old for the node"),
            ("200 OK", own, "{}", "unexpected response"),
            ("200 OK", None, "<html>", "unexpected response"),
        ] {
            let message = message(status, version, body).await;
            assert!(message.contains(expected), "{message}");
        }
    }

    #[tokio::test]
    async fn a_single_node_gets_no_keys() {
        let node = Node::new(FINE).await;
        post(&client(&[&node]), "/clips").await.unwrap();
        assert_eq!(key(&node.requests()[0]), None);
    }

    #[tokio::test]
    async fn a_download_that_breaks_off_continues_at_the_next_node() {
        let half = "HTTP/1.1 200 OK\r\netag: \"a\"\r\ncontent-length: 6\r\n\r\nree";
        let rest = "HTTP/1.1 206 Partial Content\r\ncontent-length: 3\r\n\r\nler";
        let (first, second) = (Node::new(half).await, Node::new(rest).await);
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("reel");
        let client = client(&[&first, &second]);
        let mut part = Part::named(&file, true).unwrap();
        client
            .download("/clips/1/download", &mut part)
            .await
            .unwrap();
        part.commit().unwrap();
        assert_eq!(std::fs::read(&file).unwrap(), b"reeler");
        assert!(second.requests()[0].contains("range: bytes=3-\r\n"));
        // The download is not resumed from a different file with the same name.
        let (first, other) = (Node::new(half).await, Node::new(FINE).await);
        let client = self::client(&[&first, &other]);
        let error = client
            .download("/clips/1/download", &mut Part::named(&file, true).unwrap())
            .await
            .unwrap_err();
        assert_eq!(error.kind(), Kind::Unreachable);
        assert_eq!(std::fs::read_dir(&folder).unwrap().count(), 1);
    }
}
