//! Accepts connections and answers health checks on a dedicated thread.
//!
//! A supervisor therefore gets an immediate response even while the node is busy or still loading
//! its catalogue.

use std::convert::Infallible;
use std::io;
use std::net::{self, SocketAddr};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use axum::Router;
use axum::extract::Request;
use axum::response::{IntoResponse as _, Response};
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::{TokioIo, TokioTimer};
use node_base::local_socket::Socket;
use node_base::runtime::spawn;
use parking_lot::Mutex;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpListener, TcpStream};
use tokio::runtime;
use tokio::sync::{Semaphore, mpsc, oneshot};
use tokio::time::{sleep, timeout};
use tokio_util::sync::{CancellationToken, DropGuard};
use tower::ServiceExt as _;
use tracing::{debug, error, warn};

use super::TLS_HANDSHAKE;
use super::local_client::Peer;
use crate::cluster::health;

/// Prefixes of the requests that this thread answers itself.
const CHECKS: [&[u8]; 3] = [b"GET /healthz ", b"GET /readyz ", b"GET /readyz?"];
/// Length of the longest prefix in [`CHECKS`].
const HEAD: usize = 13;
/// Maximum connections that have not sent a request yet. Browsers open some in advance.
const IDLE_MAX: usize = 8192;
/// Time limit for a client to send the head of its request.
pub(crate) const HEAD_TIMEOUT: Duration = Duration::from_secs(30);
/// Maximum connections queued for the server.
const WAITING_MAX: usize = 1024;
/// Polling interval for a connection that has sent only a few bytes.
const POLL_INTERVAL: Duration = Duration::from_millis(20);
/// Pause after a failed attempt to accept a connection.
const PAUSE: Duration = Duration::from_millis(100);
/// Interval at which the watchdog spawns an empty task on the node's main runtime.
const WATCHDOG_INTERVAL: Duration = Duration::from_secs(1);
/// The node counts as stuck if the watchdog's task has not run within this time, whatever the load.
const STUCK_AFTER: Duration = Duration::from_secs(30);

/// Accepts connections until it is dropped.
#[derive(Debug)]
pub struct Acceptor {
    address: SocketAddr,
    connections: mpsc::Receiver<(net::TcpStream, SocketAddr)>,
    checks: Checks,
    stop: DropGuard,
    ended: oneshot::Receiver<()>,
}

impl Acceptor {
    /// Starts the thread. Connections are queued until [`Self::next`] takes them.
    ///
    /// # Errors
    /// The system cannot start a thread, or the listener has no address.
    pub fn start(listener: TcpListener) -> io::Result<Self> {
        let address = listener.local_addr()?;
        let listener = listener.into_std()?;
        let (sender, connections) = mpsc::channel(WAITING_MAX);
        let (closed, ended) = oneshot::channel();
        let checks = Checks::default();
        let shared = checks.clone();
        let (stop, node) = (CancellationToken::new(), runtime::Handle::current());
        let stopping = stop.clone();
        let accept = move || {
            if let Err(error) = run(listener, &sender, &shared, &node, &stopping) {
                error!(%error, "cannot accept connections");
            }
            // Sending fails only if the acceptor was dropped.
            let _ = closed.send(());
        };
        std::thread::Builder::new()
            .name("accept".to_owned())
            .spawn(accept)?;
        Ok(Self {
            address,
            connections,
            checks,
            stop: stop.drop_guard(),
            ended,
        })
    }

    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// Awaits `wait`, which can take hours, so requests get 503 with `reason` meanwhile instead of
    /// being queued. TLS connections are closed, because the node may have no certificate yet.
    pub async fn refuse_during<T>(
        &mut self,
        socket: Option<&Socket>,
        reason: &'static str,
        wait: impl Future<Output = T>,
    ) -> T {
        let mut wait = std::pin::pin!(wait);
        *self.checks.waits_because.lock() = Some(reason);

        let result = loop {
            let checks = self.checks.clone();
            tokio::select! {
                biased;
                result = &mut wait => break result,
                Some(stream) = async { socket?.accept().await.ok() } => {
                    spawn(async move { checks.answer(stream, Peer::Socket).await });
                }
                Some((stream, address)) = self.next() => {
                    spawn(async move {
                        let mut first = [0];
                        if stream.peek(&mut first).await.is_ok() && first[0] != TLS_HANDSHAKE {
                            checks.answer(stream, Peer::Network(address)).await;
                        }
                    });
                }
            }
        };

        *self.checks.waits_because.lock() = None;
        result
    }

    /// Serves health checks, including `/readyz`, with `routes` from now on.
    pub(crate) fn check_with(&self, routes: Router) {
        // Set once, when the server starts.
        drop(self.checks.routes.set(routes));
    }

    /// Returns the next connection that is not a health check, or `None` once the acceptor has
    /// stopped.
    pub(crate) async fn next(&mut self) -> Option<(TcpStream, SocketAddr)> {
        loop {
            let (stream, address) = self.connections.recv().await?;
            match TcpStream::from_std(stream) {
                Ok(stream) => return Some((stream, address)),
                Err(error) => warn!(%error, "cannot take over a connection"),
            }
        }
    }

    /// Stops accepting and waits until the listener is closed.
    pub(crate) async fn close(self) {
        let Self { stop, ended, .. } = self;
        drop(stop);
        drop(ended.await);
    }
}

/// Accepts connections until `stop` is cancelled.
fn run(
    listener: net::TcpListener,
    connections: &mpsc::Sender<(net::TcpStream, SocketAddr)>,
    checks: &Checks,
    node: &runtime::Handle,
    stop: &CancellationToken,
) -> io::Result<()> {
    let runtime = runtime::Builder::new_current_thread()
        .enable_all()
        .build()?;
    runtime.block_on(async {
        let listener = TcpListener::from_std(listener)?;
        tokio::select! {
            () = accept(&listener, connections, checks) => {}
            () = checks.watch(node) => {}
            () = stop.cancelled() => {}
        }
        Ok(())
    })
}

async fn accept(
    listener: &TcpListener,
    connections: &mpsc::Sender<(net::TcpStream, SocketAddr)>,
    checks: &Checks,
) {
    let silent = Arc::new(Semaphore::new(IDLE_MAX));
    loop {
        let Ok(permit) = Arc::clone(&silent).acquire_owned().await else {
            return;
        };
        match listener.accept().await {
            Ok((stream, address)) => {
                let (connections, checks) = (connections.clone(), checks.clone());
                spawn(async move {
                    match timeout(HEAD_TIMEOUT, begins_check(&stream)).await {
                        Ok(Ok(Some(true))) => checks.answer(stream, Peer::Network(address)).await,
                        Ok(Ok(Some(false))) => {
                            drop(permit);
                            if let Ok(stream) = stream.into_std() {
                                // Sending fails only if the server has stopped.
                                drop(connections.send((stream, address)).await);
                            }
                        }
                        // The connection was closed, failed or timed out.
                        Ok(Ok(None) | Err(_)) | Err(_) => {}
                    }
                });
            }
            Err(error) => {
                // Usually the process is out of file descriptors: wait until other connections have
                // closed.
                warn!(%error, "cannot accept a connection");
                sleep(PAUSE).await;
            }
        }
    }
}

/// Whether the connection begins with a health check; `None` if it was closed. Only peeks, so no
/// bytes are consumed.
async fn begins_check(stream: &TcpStream) -> io::Result<Option<bool>> {
    let mut head = [0; HEAD];
    loop {
        let count = stream.peek(&mut head).await?;
        if count == 0 {
            return Ok(None);
        }
        if let Some(is_check) = is_check(&head[..count]) {
            return Ok(Some(is_check));
        }
        // `peek` returns immediately while unread bytes are buffered, so sleep to avoid spinning.
        sleep(POLL_INTERVAL).await;
    }
}

/// Whether `head` is the start of a health check; `None` if more bytes are needed to decide.
fn is_check(head: &[u8]) -> Option<bool> {
    if CHECKS.iter().any(|check| head.starts_with(check)) {
        return Some(true);
    }
    let is_open = CHECKS.iter().any(|check| check.starts_with(head));
    (!is_open).then_some(false)
}

/// State for answering health checks.
#[derive(Debug, Clone, Default)]
struct Checks {
    /// Unset while the node is starting.
    routes: Arc<OnceLock<Router>>,
    /// Whether the node's main runtime has stopped running tasks.
    is_stuck: Arc<AtomicBool>,
    /// The reason given to [`Acceptor::refuse_during`].
    waits_because: Arc<Mutex<Option<&'static str>>>,
}

impl Checks {
    /// Watchdog: periodically spawns an empty task on `node` and records whether it runs in time.
    async fn watch(&self, node: &runtime::Handle) {
        loop {
            let done = timeout(STUCK_AFTER, node.spawn(async {})).await;
            self.is_stuck.store(done.is_err(), Ordering::Relaxed);
            sleep(WATCHDOG_INTERVAL).await;
        }
    }

    /// Answers one request and closes the connection, because the next request might not be a
    /// health check.
    async fn answer(&self, stream: impl AsyncRead + AsyncWrite + Unpin, peer: Peer) {
        let service = service_fn(move |mut request: Request<Incoming>| {
            request.extensions_mut().insert(peer);
            async move { Ok::<_, Infallible>(self.response(request).await) }
        });
        let served = http1::Builder::new()
            .timer(TokioTimer::new())
            .header_read_timeout(HEAD_TIMEOUT)
            .keep_alive(false)
            .serve_connection(TokioIo::new(stream), service)
            .await;
        if let Err(error) = served {
            debug!(%error, "a health check failed");
        }
    }

    async fn response(&self, request: Request<Incoming>) -> Response {
        if self.is_stuck.load(Ordering::Relaxed) {
            let reason = "The node has been unresponsive for 30 seconds.";
            return crate::Error::unavailable("stuck", reason).into_response();
        }
        let reason = self
            .waits_because
            .lock()
            .unwrap_or("This node is starting.");
        if !matches!(request.uri().path(), "/healthz" | "/readyz") {
            return crate::Error::unavailable("starting", reason).into_response();
        }
        match self.routes.get().cloned() {
            Some(routes) => {
                let Ok(response) = routes.oneshot(request).await;
                response
            }
            None if request.uri().path() == "/healthz" => health::healthz().await,
            None => health::starting(reason),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::io::{Read as _, Write as _};

    use tokio::io::AsyncReadExt as _;

    use super::*;

    const JOINING: &str = "This node is joining.";

    #[test]
    fn health_checks_are_recognised_by_their_first_bytes() {
        for (head, expected) in [
            ("GET /healthz HT", Some(true)),
            ("GET /readyz H", Some(true)),
            ("GET /readyz?a", Some(true)),
            ("GET /health", None),
            ("G", None),
            ("GET /healthz?a", Some(false)),
            ("GET / HTTP/1.1", Some(false)),
            ("\u{16}\u{3}", Some(false)),
        ] {
            assert_eq!(is_check(head.as_bytes()), expected, "{head}");
        }
        assert_eq!(CHECKS.map(<[u8]>::len).into_iter().max(), Some(HEAD));
    }

    /// Sends a request in two parts with blocking I/O, and returns the response.
    fn ask(address: SocketAddr, path: &str) -> String {
        let mut stream = net::TcpStream::connect(address).unwrap();
        let (first, second) = path.split_at(4);
        write!(stream, "GET {first}").unwrap();
        std::thread::sleep(2 * POLL_INTERVAL);
        write!(stream, "{second} HTTP/1.1\r\nhost: node\r\n\r\n").unwrap();
        let mut answer = String::new();
        stream.read_to_string(&mut answer).unwrap();
        answer
    }

    #[tokio::test]
    async fn health_checks_are_answered_while_the_node_is_busy() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let mut acceptor = Acceptor::start(listener).unwrap();
        let address = acceptor.address();
        let mut other = net::TcpStream::connect(address).unwrap();
        other.write_all(b"GET / HTTP/1.1\r\n").unwrap();
        // These calls block the node's only runtime thread, so the responses must come from the
        // acceptor's thread.
        let answer = ask(address, "/healthz");
        assert!(answer.starts_with("HTTP/1.1 200 ") && answer.ends_with("{\"ok\":true}"));
        let answer = ask(address, "/readyz");
        assert!(answer.starts_with("HTTP/1.1 503 ") && answer.contains("\"ready\":false"));
        // The server can still read the bytes that the other connection sent.
        let (mut stream, _) = acceptor.next().await.expect("the other one");
        let mut head = [0; 5];
        stream.read_exact(&mut head).await.unwrap();
        assert_eq!(&head, b"GET /");
        acceptor.close().await;
        assert!(net::TcpStream::connect(address).is_err());
    }

    #[tokio::test]
    async fn no_request_hangs_while_the_node_waits_to_join() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let mut acceptor = Acceptor::start(listener).unwrap();
        let address = acceptor.address();
        let requests = node_base::runtime::blocking(move || {
            assert!(ask(address, "/api/v1/me").starts_with("HTTP/1.1 503 "));
            assert!(ask(address, "/readyz").contains(JOINING));

            let mut tls = net::TcpStream::connect(address).unwrap();
            tls.write_all(&[TLS_HANDSHAKE]).unwrap();
            assert!(tls.read_exact(&mut [0]).is_err());
        });

        acceptor.refuse_during(None, JOINING, requests).await;
        assert!(!ask(address, "/readyz").contains(JOINING));
    }
}
