//! Builds the router, accepts connections and shuts down gracefully.

pub(crate) mod acceptor;
pub(crate) mod allowed_hosts;
mod base_path;
pub(crate) mod client_clock;
pub(crate) mod connection_limit;
pub(crate) mod cookie;
pub(crate) mod cors;
pub mod download;
pub(crate) mod expected_values;
pub(crate) mod extract;
pub mod h3;
pub(crate) mod idempotency_header;
pub(crate) mod immutable;
pub(crate) mod local_client;
pub(crate) mod local_socket;
pub(crate) mod middleware;
pub(crate) mod outage;
pub(crate) mod range;
pub mod thin_worker;
pub(crate) mod tls_buffer;
mod version;
pub(crate) mod wait;
pub(crate) mod whole_body;

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use acceptor::{Acceptor, HEAD_TIMEOUT};
use allowed_hosts::Names;
use axum::Router;
use axum::extract::FromRef;
use axum::http::{HeaderValue, Request, header};
use axum::middleware::{from_fn, from_fn_with_state};
use axum::response::Response;
use connection_limit::ConnectionLimiter;
use hyper::body::Incoming;
use hyper_util::rt::{TokioExecutor, TokioIo, TokioTimer};
use hyper_util::server::conn::auto;
use hyper_util::server::graceful::{GracefulShutdown, Watcher};
use hyper_util::service::TowerToHyperService;
use local_client::{Loopback, Peer};
use node_base::local_socket::Socket;
use node_base::runtime::spawn;
use tls_buffer::Corked;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;
use tokio_rustls::TlsAcceptor;
use tokio_util::sync::CancellationToken;
use tower::ServiceExt;
use tracing::{Level, debug, enabled, info, warn};

use super::state::Api;
use super::{error, events, routes};
use crate::access::authenticate;
use crate::review::guest;

/// Maximum concurrent requests on one HTTP/2 connection.
const STREAMS_MAX: u32 = 256;

/// Interval of HTTP/2 pings on idle connections.
const KEEP_ALIVE: Duration = Duration::from_secs(30);

/// HTTP/2 flow control window of a stream. Uploads need a large one.
const STREAM_WINDOW: u32 = 1 << 20;
const CONNECTION_WINDOW: u32 = 4 << 20;

/// How long in-flight requests can continue after shutdown has begun.
pub(super) const STOP_TIMEOUT: Duration = Duration::from_secs(10);

/// First byte of a TLS connection (RFC 8446, 5.1). No plain HTTP request begins with it.
const TLS_HANDSHAKE: u8 = 22;
/// Read buffer of an HTTP/1.1 connection, which also limits the head of a request, in bytes.
const BUFFER_BYTES: usize = 128 << 10;

/// The HTTP server: HTTP/1.1 and HTTP/2 on one port, chosen by the client.
#[derive(Debug)]
pub struct Server {
    pub acceptor: Acceptor,
    /// Unix socket for the CLI on the local machine.
    pub socket: Option<Socket>,
    pub api: Api,
    /// The complete router from [`router`].
    pub routes: Router,
    /// `None` for plain HTTP.
    pub tls: Option<Tls>,
}

/// TLS on the same port as plain HTTP. Plain requests are served as usual from the local machine,
/// and redirected to HTTPS from elsewhere.
#[derive(Debug, Clone)]
pub struct Tls {
    pub config: Arc<rustls::ServerConfig>,
    /// Port of HTTP/3, for the `Alt-Svc` header.
    pub quic_port: u16,
}

impl Server {
    /// Serves until `shutdown`, then gives in-flight requests [`STOP_TIMEOUT`] to finish.
    ///
    /// # Errors
    /// No more connections can be accepted.
    pub async fn run(self, shutdown: CancellationToken) -> std::io::Result<()> {
        let Self {
            mut acceptor,
            socket,
            api,
            routes,
            tls,
        } = self;
        let address = acceptor.address();
        acceptor.check_with(routes.clone());
        let visits = spawn(guest::write_visits(api.clone(), shutdown.clone()));
        spawn(crate::storage::last_use::run(api.clone(), shutdown.clone()));
        let writer = spawn(events::run(api, shutdown.clone()));
        let socket = socket.map(|socket| {
            spawn(local_socket::serve(
                socket,
                routes.clone(),
                shutdown.clone(),
            ))
        });
        let connection_slots = ConnectionLimiter::new();
        let few = connection_limit::routes(routes.clone());
        let graceful = GracefulShutdown::new();
        info!(%address, "HTTP server listening");
        if enabled!(Level::DEBUG) {
            let (public, closed) = routes::PERMISSIONS.public_and_closed();
            debug!(
                public = public.join(" "),
                closed = closed.join(" "),
                "routes"
            );
        }
        loop {
            let accept = async {
                let connection = acceptor.next().await?;
                Some((connection, connection_slots.take().await))
            };
            let accepted = tokio::select! {
                accepted = accept => accepted,
                () = shutdown.cancelled() => break,
            };
            let Some(((stream, caller), slot)) = accepted else {
                let ended = "the thread that accepts connections has stopped";
                return Err(std::io::Error::other(ended));
            };
            let routes = if slot.is_reserved { &few } else { &routes };
            let (routes, tls, watcher) = (routes.clone(), tls.clone(), graceful.watcher());
            spawn(async move {
                if let Err(error) = serve(stream, caller, routes, tls, watcher).await {
                    debug!(error, "a connection failed");
                }
                drop(slot);
            });
        }
        acceptor.close().await;
        if tokio::time::timeout(STOP_TIMEOUT, graceful.shutdown())
            .await
            .is_err()
        {
            warn!("some requests did not finish before shutdown");
        }
        drop(writer.await);
        drop(visits.await);
        if let Some(socket) = socket {
            drop(socket.await);
        }
        info!("HTTP server stopped");
        Ok(())
    }
}

type Failure = Box<dyn std::error::Error + Send + Sync>;

/// Serves one connection, detecting TLS by its first byte.
async fn serve(
    stream: TcpStream,
    address: SocketAddr,
    routes: Router,
    tls: Option<Tls>,
    watcher: Watcher,
) -> Result<(), Failure> {
    let caller = Peer::Network(address);
    // Nagle's algorithm would delay events and small responses.
    if let Err(error) = stream.set_nodelay(true) {
        debug!(%error, "cannot set TCP_NODELAY");
    }
    let Some(tls) = tls else {
        return serve_http(stream, caller, routes, None, watcher).await;
    };
    let mut first = [0];
    let count = tokio::time::timeout(HEAD_TIMEOUT, stream.peek(&mut first)).await??;
    if count == 0 {
        return Ok(());
    }
    if first[0] == TLS_HANDSHAKE {
        let accept = TlsAcceptor::from(tls.config).accept(stream);
        let stream = tokio::time::timeout(HEAD_TIMEOUT, accept).await??;
        let frames = stream.get_ref().1.alpn_protocol() == Some(b"h2");
        let stream = Corked::new(stream, frames);
        let alt_svc = format!("h3=\":{}\"; ma=86400", tls.quic_port);
        let alt_svc = HeaderValue::from_str(&alt_svc)?;
        return serve_http(stream, caller, routes, Some(alt_svc), watcher).await;
    }
    let routes = if caller.is_on_loopback() {
        routes
    } else {
        Router::new()
            .fallback(middleware::handle_plain_http)
            .with_state(routes)
    };
    serve_http(stream, caller, routes, None, watcher).await
}

/// Serves HTTP/1.1 or HTTP/2 over `stream`. `alt_svc` is the `Alt-Svc` header of every response.
pub(super) async fn serve_http<S>(
    stream: S,
    caller: Peer,
    routes: Router,
    alt_svc: Option<HeaderValue>,
    watcher: Watcher,
) -> Result<(), Failure>
where
    S: AsyncRead + AsyncWrite + Unpin + Send + 'static,
{
    let known = move |mut request: Request<Incoming>| {
        request.extensions_mut().insert(caller);
        request
    };
    let service = ServiceExt::<Request<Incoming>>::map_request(routes, known);
    let service = service.map_response(move |mut response: Response| {
        if let Some(value) = &alt_svc {
            let headers = response.headers_mut();
            headers.insert(header::ALT_SVC, value.clone());
        }
        response
    });
    let service = TowerToHyperService::new(service);
    let builder = builder();
    let connection = builder
        .serve_connection_with_upgrades(TokioIo::new(stream), service)
        .into_owned();
    watcher.watch(connection).await
}

fn builder() -> auto::Builder<TokioExecutor> {
    let mut builder = auto::Builder::new(TokioExecutor::new());
    builder
        .http1()
        .max_buf_size(BUFFER_BYTES)
        .timer(TokioTimer::new())
        .header_read_timeout(HEAD_TIMEOUT);
    builder
        .http2()
        .timer(TokioTimer::new())
        .max_concurrent_streams(STREAMS_MAX)
        .initial_stream_window_size(STREAM_WINDOW)
        .initial_connection_window_size(CONNECTION_WINDOW)
        .keep_alive_interval(KEEP_ALIVE);
    builder
}

/// Gives each request the [`Names`] of the nodes that the cluster has at that time.
#[derive(Clone)]
struct CurrentNames {
    is_loopback: bool,
    pages: crate::Pages,
}

impl FromRef<CurrentNames> for Names {
    fn from_ref(current: &CurrentNames) -> Self {
        Self {
            is_loopback: current.is_loopback,
            public: current.pages.public().cloned(),
            nodes: current.pages.origins(),
        }
    }
}

/// Builds the router with all middleware. If `loopback` is set, only loopback host names and the
/// public name are accepted.
pub fn router(api: Api, uploads: Router, quic: Router, loopback: bool) -> Router {
    let names = CurrentNames {
        is_loopback: loopback,
        pages: api.pages.clone(),
    };
    let pages = api.pages.clone();
    let gate = authenticate::AuthPolicy {
        catalog: api.catalog.clone(),
        is_required: api.require_token,
        loopback: Loopback::new(api.require_token, api.pages.public().is_some()),
        monitors: Loopback::new(false, api.pages.public().is_some()),
        stale_for: api.stale_for,
        out_of_contact: api.out_of_contact.clone(),
    };
    let base = pages.public().map(|url| url.path().to_owned());
    let base = base.unwrap_or_default();
    let routes = routes::router(&api)
        .with_state(api.clone())
        .merge(uploads)
        .merge(quic);

    // Each call of `layer` boxes the routes, and each middleware clones all boxes below it for every
    // request. So the layers are added as tuples, outermost first.
    let routes = routes.layer((
        from_fn_with_state(api.clone(), wait::hold),
        from_fn_with_state(api.clone(), outage::mark_removed),
        from_fn_with_state(gate, authenticate::authenticate_request),
        from_fn(error::extractor_errors::to_problem),
        from_fn_with_state(api, outage::explain),
    ));
    let routes = base_path::link_pages(routes, &base).layer((
        from_fn(middleware::observe),
        from_fn_with_state(names.clone(), middleware::guard),
        from_fn_with_state(names, cors::allow),
        from_fn_with_state(pages, middleware::secure),
        from_fn(version::check),
        from_fn(middleware::strip_range_unless_get),
        middleware::compression(),
    ));

    base_path::mount(routes, &base)
}
