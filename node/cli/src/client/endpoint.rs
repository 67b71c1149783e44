//! Sends requests to one node, and turns failures into errors with hints.

use std::error::Error as StdError;
use std::net::SocketAddr;
use std::sync::{Arc, Once};
use std::time::{Duration, Instant};

use api_types::problem::Problem;
use api_types::upload::quic::Quic;
use api_types::{NODE_REMOVED_HEADER, VERSION_HEADER};
use bytes::Bytes;
use parking_lot::Mutex;
use protocol::api_token::Secret;
use reqwest::header::{self, HeaderValue};
use reqwest::{Method, Response, StatusCode, Url, redirect};
use rustls::CertificateError;

use super::super::{Error, Kind};
use super::quic::Downloads;
use super::{SIGN_IN_HINT, UNREACHABLE_HINT, USER_AGENT, version};
use crate::progress::print_notice;

/// Largest response body to read, in bytes.
const BODY_MAX: usize = 64 << 20;

/// A node that responds faster than this is on the local network, where TCP is the faster protocol.
const NEARBY: Duration = Duration::from_millis(5);

/// Hint for an untrusted certificate.
const AUTHORITIES: &str =
    "add the CA certificate to this system's trust store, or set SSL_CERT_FILE to its path";

const OTHER_NODE_HINT: &str = "choose another node with --server URL or REELMESH_URL";

/// Hint for an original that is only in a cold archive.
const RESTORE_HINT: &str = "a manager can run `reelmesh originals restore VIDEO --wait`, or use --card for a card's other files";

/// A request that can be sent to several nodes.
#[derive(Debug)]
pub(super) struct Request<'a> {
    pub(super) method: Method,
    /// Path relative to the API root.
    pub(super) path: &'a str,
    pub(super) query: &'a [(&'a str, String)],
    pub(super) headers: Vec<(&'static str, String)>,
    pub(super) body: Option<Bytes>,
    /// Content type of the body.
    pub(super) kind: &'static str,
    pub(super) timeout: Option<Duration>,
    /// Idempotency key: the request takes effect once, however often it is sent.
    pub(super) key: Option<String>,
    /// Resumes a download: the offset for `Range` and the entity tag for `If-Range`.
    pub(super) rest: Option<(u64, HeaderValue)>,
    /// Requests only the first byte of a file, which the audit log doesn't count as a download.
    pub(super) only_first_byte: bool,
    /// Whether the response is a file, which can come over QUIC.
    pub(super) is_download: bool,
}

impl<'a> Request<'a> {
    pub(super) const fn get(path: &'a str, query: &'a [(&'a str, String)]) -> Self {
        Self {
            method: Method::GET,
            path,
            query,
            headers: Vec::new(),
            body: None,
            kind: "application/json",
            timeout: None,
            key: None,
            rest: None,
            only_first_byte: false,
            is_download: false,
        }
    }

    pub(super) fn form(path: &'a str, form: &str) -> Self {
        Self {
            method: Method::POST,
            body: Some(form.to_owned().into()),
            kind: "application/x-www-form-urlencoded",
            ..Self::get(path, &[])
        }
    }
}

/// Why a node did not serve a request.
#[derive(Debug)]
pub(super) enum Failure {
    /// The node did nothing: it was unreachable or temporarily unavailable.
    Unserved(Error),
    /// The node may have carried out the request, but its response did not arrive.
    Unanswered(Error),
    /// The node refused the request, and so would every other node.
    Refused(Error),
}

impl From<Failure> for Error {
    fn from(failure: Failure) -> Self {
        match failure {
            Failure::Unserved(error) | Failure::Unanswered(error) | Failure::Refused(error) => {
                error
            }
        }
    }
}

/// One node. Uses its Unix socket if it runs on this machine and this user may open it, else the
/// network.
#[derive(Debug)]
pub(super) struct Endpoint {
    /// The node's URL. It may contain a password, so use [`Self::shown`] in messages.
    base: String,
    pub(super) shown: String,
    http: reqwest::Client,
    pub(super) if_removed: IfRemoved,
    /// Whether the user has named this node, so that downloads come from no other.
    pub(super) is_chosen: bool,
    downloads: tokio::sync::Mutex<Transport>,
    /// The version in its last response.
    version: Mutex<Option<String>>,
}

/// How downloads reach this machine.
#[derive(Debug)]
enum Transport {
    Undecided,
    Http,
    Quic(Arc<Downloads>),
}

/// What happens to the outdated response of a node that was removed from its cluster.
#[derive(Debug, Clone, Copy)]
pub(super) enum IfRemoved {
    /// The request goes to the next node.
    Skip,
    Warn,
    Use,
}

impl Endpoint {
    pub(super) fn new(base: &str, connect_timeout: Duration) -> Result<Self, Error> {
        let url = Url::parse(base).ok();
        let url = url.filter(|url| matches!(url.scheme(), "http" | "https") && url.has_host());
        let Some(url) = url else {
            // Do not repeat the value: it may contain a password.
            return Err(Error::new(
                Kind::Usage,
                "--server (or REELMESH_URL) is not a valid node address; use a URL such as http://127.0.0.1:8080 or https://reels.example, or several separated by commas",
            ));
        };
        let mut builder = reqwest::Client::builder()
            .user_agent(USER_AGENT)
            .connect_timeout(connect_timeout)
            .timeout(Duration::from_secs(30))
            // Follow no redirects and use no proxy, so that the token never goes to another
            // address.
            .redirect(redirect::Policy::none())
            .no_proxy();
        let base = base.trim_end_matches('/').to_owned();
        #[cfg(target_os = "linux")]
        let base = match node_base::local_socket::find(&loopback(&url)) {
            Some(path) => {
                builder = builder.unix_socket(path);
                // The Unix socket speaks plain HTTP.
                base.replacen("https://", "http://", 1)
            }
            None => base,
        };
        if base.starts_with("http://") {
            // Skip loading the system's certificate authorities.
            builder = builder.tls_certs_only([]);
        }
        let downloads = if is_loopback(&url) {
            Transport::Http
        } else {
            Transport::Undecided
        };
        let shown = shown(url);
        let http = builder.build().map_err(|error| {
            let cause = error
                .source()
                .map_or_else(|| error.to_string(), ToString::to_string);
            let message = format!("cannot establish a TLS connection to {shown}: {cause}");
            Error::new(Kind::Failed, message).hint(AUTHORITIES)
        })?;
        Ok(Self {
            base,
            shown,
            http,
            if_removed: IfRemoved::Use,
            is_chosen: true,
            downloads: downloads.into(),
            version: Mutex::default(),
        })
    }

    /// Whether a node responds at this address within `timeout`.
    pub(super) async fn answers(&self, timeout: Duration) -> bool {
        let request = self.http.get(format!("{}/healthz", self.base));
        let response = request.timeout(timeout).send().await;
        response.is_ok_and(|response| response.status().is_success())
    }

    /// Fails if a health check times out. Any other outcome is left for the request to report.
    pub(super) async fn check_frozen(&self, timeout: Duration) -> Result<(), Error> {
        let request = self.http.get(format!("{}/healthz", self.base));
        match request.timeout(timeout).send().await {
            Err(error) if error.is_timeout() => Err(self.unreachable(&error).into()),
            _ => Ok(()),
        }
    }

    /// The body of `/readyz`, whatever its status; `None` if no node answers.
    pub(super) async fn readiness(&self, token: Option<Secret>) -> Option<Vec<u8>> {
        let mut request = self.http.get(format!("{}/readyz", self.base));
        if let Some(token) = token {
            request = request.bearer_auth(token);
        }
        let response = request.send().await.ok()?;
        self.body(response).await.ok()
    }

    /// Sends a request, and returns the response once its headers are there.
    pub(super) async fn send(
        &self,
        request: &Request<'_>,
        token: Option<Secret>,
    ) -> Result<Response, Failure> {
        let url = format!("{}/api/v1{}", self.base, request.path);
        let mut sent = self.http.request(request.method.clone(), url);
        sent = sent.query(request.query);
        // The node's clock may be wrong, and dates such as the end of a lock refer to this one.
        sent = sent.header(
            "reelmesh-client-time",
            node_base::runtime::now().to_string(),
        );
        if let Some(token) = token {
            sent = sent.bearer_auth(token);
        }
        for (name, value) in &request.headers {
            sent = sent.header(*name, value);
        }
        if let Some(body) = &request.body {
            sent = sent.header(header::CONTENT_TYPE, request.kind);
            sent = sent.body(body.clone());
        }
        if let Some(timeout) = request.timeout {
            sent = sent.timeout(timeout);
        }
        if let Some(key) = &request.key {
            sent = sent.header("idempotency-key", key);
        }
        if let Some((from_bytes, tag)) = &request.rest {
            sent = sent.header(header::RANGE, format!("bytes={from_bytes}-"));
            sent = sent.header(header::IF_RANGE, tag);
        } else if request.only_first_byte {
            sent = sent.header(header::RANGE, "bytes=0-0");
        }
        let sent = sent.build().map_err(|error| self.unreachable(&error))?;
        if request.is_download
            && let Some(response) =
                Box::pin(self.send_over_quic(request.path, &sent, token)).await?
        {
            return Ok(response);
        }

        let response = self.http.execute(sent).await;
        let response = response.map_err(|error| self.unreachable(&error))?;
        let version = response.headers().get(VERSION_HEADER);
        *self.version.lock() = version.and_then(|it| Some(it.to_str().ok()?.to_owned()));

        let status = response.status();
        let has_changed = status.is_success() && request.method != Method::GET;
        if response.headers().contains_key(NODE_REMOVED_HEADER) && !has_changed {
            self.on_removed(status)?;
        }
        if status.is_success() {
            if !response.headers().contains_key(VERSION_HEADER) {
                version::warn_of_old_node();
            }
            return Ok(response);
        }
        if status.is_redirection() {
            return Err(Failure::Refused(self.moved(&response)));
        }
        Err(self.failure(status, response).await)
    }

    /// Returns `None` if the request has to go over HTTP. That includes refusals, because only there
    /// do they come with their explanation.
    async fn send_over_quic(
        &self,
        path: &str,
        request: &reqwest::Request,
        token: Option<Secret>,
    ) -> Result<Option<Response>, Failure> {
        // The link may have been down, the node may be gone, or the ticket may have expired.
        for after_failure in [Transport::Undecided, Transport::Http] {
            let mut transport = self.downloads.lock().await;
            if matches!(*transport, Transport::Undecided) {
                *transport = self.choose_transport(token).await?;
            }
            let Transport::Quic(downloads) = &*transport else {
                break;
            };
            let downloads = Arc::clone(downloads);
            drop(transport);

            let Some(response) = downloads.send(path, request).await else {
                *self.downloads.lock().await = after_failure;
                continue;
            };
            if response.status().is_server_error() {
                // The node may be cut off, and would then delay every further file too.
                *self.downloads.lock().await = Transport::Http;
            }
            return Ok(response.status().is_success().then_some(response));
        }
        Ok(None)
    }

    async fn choose_transport(&self, token: Option<Secret>) -> Result<Transport, Failure> {
        let mut request = self.http.get(format!("{}/api/v1/quic", self.base));
        if let Some(token) = token {
            request = request.bearer_auth(token);
        }
        let began = Instant::now();
        let response = request.send().await;
        let response = response.map_err(|error| self.unreachable(&error))?;
        let body = self.body(response).await?;
        let took = began.elapsed();

        let quic = serde_json::from_slice::<Quic>(&body).ok();
        let url = Url::parse(&self.base).ok();
        let host = url.as_ref().and_then(Url::host_str);
        let Some((quic, host)) = quic.zip(host).filter(|_| took >= NEARBY) else {
            return Ok(Transport::Http);
        };
        let mut addresses = vec![quic.address(host, false)];
        if !self.is_chosen {
            addresses.extend(quic.download_nodes.iter().cloned());
        }

        let downloads = Downloads::connect(quic, &addresses, took).await;
        Ok(downloads.map_or(Transport::Http, |it| Transport::Quic(Arc::new(it))))
    }

    fn on_removed(&self, status: StatusCode) -> Result<(), Failure> {
        static WARNING: Once = Once::new();
        let message = format!("the node at {} was removed from its cluster", self.shown);
        match self.if_removed {
            IfRemoved::Skip => {
                let error = Error::new(Kind::Unreachable, message).hint(OTHER_NODE_HINT);
                return Err(Failure::Unserved(error));
            }
            // The message of a 503 already says that the node was removed.
            IfRemoved::Warn if status != StatusCode::SERVICE_UNAVAILABLE => {
                WARNING.call_once(|| {
                    print_notice(&format!("Warning: {message}, so its data is outdated."));
                });
            }
            IfRemoved::Warn | IfRemoved::Use => {}
        }
        Ok(())
    }

    /// The error for a request or a response that is unknown, if the node is from another release.
    pub(super) fn version_mismatch(&self) -> Option<Error> {
        version::mismatch(&self.shown, self.version.lock().as_deref())
    }

    /// Converts an error response into a [`Failure`].
    async fn failure(&self, status: StatusCode, response: Response) -> Failure {
        let kind = match status {
            StatusCode::NOT_FOUND => Kind::NotFound,
            StatusCode::BAD_REQUEST | StatusCode::UNPROCESSABLE_ENTITY => Kind::Usage,
            _ if status.is_client_error() => Kind::Refused,
            _ => Kind::Failed,
        };
        let body = match self.body(response).await {
            Ok(body) => body,
            Err(failure) => return failure,
        };
        let problem = serde_json::from_slice::<Problem>(&body).ok();
        let is_from_node = problem.is_some();
        let error = match problem {
            None if status == StatusCode::PAYLOAD_TOO_LARGE => {
                let message = format!(
                    "{} responded with {status}; raise the reverse proxy's limit on the size of requests",
                    self.shown
                );
                Error::new(kind, message)
            }
            None => Error::new(kind, format!("{} responded with {status}", self.shown)),
            Some(problem) => {
                let error = match (problem.code.as_str(), self.version_mismatch()) {
                    ("route_not_found" | "method_not_allowed", Some(mismatch)) => mismatch,
                    ("bad_query" | "bad_body", Some(mismatch)) => Error::new(kind, problem.detail)
                        .hint(format!("this can mean that {mismatch}")),
                    ("token_missing", _) => {
                        let message = format!("{} requires sign-in or an API token", self.shown);
                        Error::new(kind, message).hint(SIGN_IN_HINT)
                    }
                    ("token_unknown", _) => Error::new(kind, problem.detail).hint(SIGN_IN_HINT),
                    ("original_archived", _) => Error::new(kind, problem.detail).hint(RESTORE_HINT),
                    _ => Error::new(kind, problem.detail),
                };
                error.coded(problem.code).explained_at(&self.shown)
            }
        };
        match status {
            // A node returns 503 before it changes anything; a proxy can return it at any time.
            StatusCode::SERVICE_UNAVAILABLE if is_from_node => Failure::Unserved(error),
            StatusCode::BAD_GATEWAY
            | StatusCode::SERVICE_UNAVAILABLE
            | StatusCode::GATEWAY_TIMEOUT => Failure::Unanswered(error),
            _ => Failure::Refused(error),
        }
    }

    /// Reads a response to its end.
    pub(super) async fn body(&self, mut response: Response) -> Result<Vec<u8>, Failure> {
        let mut body = Vec::new();
        while let Some(chunk) = response
            .chunk()
            .await
            .map_err(|error| self.unreachable(&error))?
        {
            if body.len() + chunk.len() > BODY_MAX {
                return Err(Failure::Refused(Error::new(
                    Kind::Failed,
                    format!("the response from {} is too large", self.shown),
                )));
            }
            body.extend_from_slice(&chunk);
        }
        Ok(body)
    }

    fn moved(&self, response: &Response) -> Error {
        let message = format!("{} redirects to another address", self.shown);
        let location = response.headers().get(header::LOCATION);
        let location = location.and_then(|location| Url::parse(location.to_str().ok()?).ok());
        let error = Error::new(Kind::Usage, message);
        match location {
            Some(location) => error.hint(format!("try --server {}", server_of(&location))),
            None => error,
        }
    }

    pub(super) fn unreachable(&self, error: &reqwest::Error) -> Failure {
        if let Some(tls) = tls_error(error) {
            return Failure::Refused(self.untrusted(tls));
        }
        let reason = if error.is_timeout() {
            "timed out"
        } else {
            "connection failed"
        };
        let message = format!("cannot reach a node at {}: {reason}", self.shown);
        let unreachable = Error::new(Kind::Unreachable, message).hint(UNREACHABLE_HINT);
        if error.is_connect() {
            Failure::Unserved(unreachable)
        } else {
            Failure::Unanswered(unreachable)
        }
    }

    fn untrusted(&self, error: &rustls::Error) -> Error {
        use CertificateError as Bad;
        let shown = &self.shown;
        let rustls::Error::InvalidCertificate(bad) = error else {
            let message = format!("cannot establish a TLS connection to {shown}: {error}");
            return Error::new(Kind::Unreachable, message)
                .hint("if the node serves plain HTTP, use http:// instead of https://");
        };
        let (what, hint) = match bad {
            Bad::UnknownIssuer => (
                "was issued by a CA that this machine does not trust",
                AUTHORITIES,
            ),
            Bad::Expired | Bad::ExpiredContext { .. } => (
                "has expired",
                "renew it on the server, or check this machine's clock",
            ),
            Bad::NotValidYet | Bad::NotValidYetContext { .. } => {
                ("is not valid yet", "check this machine's clock")
            }
            Bad::NotValidForName | Bad::NotValidForNameContext { .. } => (
                "is for a different host name",
                "use the host name in the certificate",
            ),
            // rustls has no variant for this.
            Bad::Other(other) if format!("{other:?}").contains("NameConstraintViolation") => (
                "has a name that the CA on this machine does not cover",
                "the HTTPS CA changes when a node is added; replace it with the output of `sudo reelmesh cluster https-ca` on a node",
            ),
            _ => {
                let message = format!("the certificate for {shown} is not valid: {bad}");
                return Error::new(Kind::Refused, message).hint(AUTHORITIES);
            }
        };
        Error::new(Kind::Refused, format!("the certificate for {shown} {what}")).hint(hint)
    }
}

/// The origin and the base path of the URL of an API request.
fn server_of(url: &Url) -> String {
    let base = url
        .path()
        .split_once("/api/v1")
        .map_or("", |(base, _)| base);
    format!("{}{base}", url.origin().ascii_serialization())
}

/// The URL without user name and password, for messages.
fn shown(mut url: Url) -> String {
    // These calls fail only for URLs without a host.
    let _has_host = url.set_username("").and_then(|()| url.set_password(None));
    url.as_str().trim_end_matches('/').to_owned()
}

/// Addresses to look up the node's Unix socket by, if `url` has a literal IP address or
/// `localhost`.
fn loopback(url: &Url) -> Vec<SocketAddr> {
    use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

    let host = url.host_str().unwrap_or_default().trim_matches(['[', ']']);
    let addresses = if host.eq_ignore_ascii_case("localhost") {
        vec![Ipv4Addr::LOCALHOST.into(), Ipv6Addr::LOCALHOST.into()]
    } else {
        host.parse::<IpAddr>().into_iter().collect()
    };
    let port = url.port_or_known_default().unwrap_or_default();
    addresses
        .into_iter()
        .map(|ip| SocketAddr::new(ip, port))
        .collect()
}

/// Whether the host of `url` is this machine.
pub(crate) fn is_loopback(url: &Url) -> bool {
    loopback(url).iter().any(|it| it.ip().is_loopback())
}

/// The TLS error among the causes of `error`, if there is one.
fn tls_error<'a>(error: &'a (dyn StdError + 'static)) -> Option<&'a rustls::Error> {
    if let Some(found) = error.downcast_ref() {
        return Some(found);
    }
    // `io::Error::source` skips the wrapped error itself, which may be another I/O error.
    let wrapped = error.downcast_ref::<std::io::Error>();
    match wrapped.and_then(std::io::Error::get_ref) {
        Some(inner) => tls_error(inner),
        None => tls_error(error.source()?),
    }
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader};

    use super::*;

    #[tokio::test]
    async fn requests_and_redirect_hints_keep_the_base_path() {
        drop(rustls::crypto::ring::default_provider().install_default());
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let base = format!("http://{}/reels/", listener.local_addr().unwrap());
        let endpoint = Endpoint::new(&base, Duration::from_secs(5)).unwrap();
        let server = async {
            let mut stream = BufReader::new(listener.accept().await.unwrap().0);
            let mut head = String::new();
            while !head.ends_with("\r\n\r\n") {
                assert!(stream.read_line(&mut head).await.unwrap() > 0);
            }
            let response = "HTTP/1.1 308 Permanent Redirect\r\ncontent-length: 0\r\n\
                            location: https://studio.example/reels/api/v1/videos\r\n\r\n";
            stream.write_all(response.as_bytes()).await.unwrap();
            head
        };
        let request = Request::get("/videos", &[]);
        let (head, sent) = tokio::join!(server, endpoint.send(&request, None));
        assert!(head.starts_with("GET /reels/api/v1/videos "), "{head}");
        let error = format!("{:?}", sent.unwrap_err());
        assert!(
            error.contains("--server https://studio.example/reels\""),
            "{error}"
        );
    }
}
