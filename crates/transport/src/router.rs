//! Accepts connections and passes each to the handler of its protocol.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use protocol::cluster::alpn::level_of;
use protocol::cluster::refusal::Refusal;
use protocol::format_level::FormatLevel;
use protocol::id::NodeId;
use quinn::{Connection, Endpoint, Incoming, VarInt};
use rustls::pki_types::CertificateDer;
use tokio::sync::Semaphore;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;
use tracing::debug;

use super::distrust::{Distrusted, close_on_change};

/// Maximum concurrent handshakes.
const HANDSHAKES_MAX: usize = 512;

/// Timeout for a handshake.
const HANDSHAKE_DEADLINE: Duration = Duration::from_secs(10);

/// Time that handlers have to finish at shutdown.
const CLOSING_DEADLINE: Duration = Duration::from_secs(5);

/// QUIC application close code for a shutdown of the node; other codes are defined by each
/// protocol.
pub const CLOSE_SHUTDOWN: VarInt = VarInt::from_u32(12);

/// Serves the connections of one protocol. Handlers do not depend on sockets, nor the router on
/// protocols.
pub trait Handler: Send + Sync + 'static {
    /// Serves one connection until it ends or `shutdown` fires.
    fn accept(&self, connection: Connection, shutdown: CancellationToken) -> BoxFuture<'_, ()>;
}

/// Identifies the peer of a connection; closes the connection with a reason if the peer is refused.
pub type Admit = Box<dyn Fn(&Connection) -> Option<NodeId> + Send + Sync>;

/// Handlers by ALPN name.
#[derive(Default, Clone)]
pub struct Router {
    routes: BTreeMap<Vec<u8>, Route>,
    distrusted: Distrusted,
}

#[derive(Clone)]
struct Route {
    handler: Arc<dyn Handler>,
    /// One permit per connection. Each protocol has its own limit, so it can't starve the others.
    permits: Arc<Semaphore>,
}

impl fmt::Debug for Router {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_set().entries(self.protocols()).finish()
    }
}

impl Router {
    /// Registers `handler` for a protocol with these ALPN names, limited to `connections_max`
    /// concurrent connections. Each connection can make the node buffer one receive window.
    #[must_use]
    pub fn route(
        mut self,
        names: Vec<Vec<u8>>,
        handler: Arc<dyn Handler>,
        connections_max: usize,
    ) -> Self {
        let permits = Arc::new(Semaphore::new(connections_max));
        let routes = std::iter::repeat(Route { handler, permits });
        self.routes.extend(names.into_iter().zip(routes));
        self
    }

    /// Closes the connections of peers with a certificate whenever `distrusted` changes.
    #[must_use]
    pub fn closing_on(self, distrusted: Distrusted) -> Self {
        Self { distrusted, ..self }
    }

    /// The ALPN names for the TLS configuration.
    pub fn protocols(&self) -> Vec<Vec<u8>> {
        self.routes.keys().cloned().collect()
    }

    /// Accepts on `endpoint` until `shutdown`, then closes every connection and waits for the
    /// handlers.
    pub async fn run(self, endpoint: Endpoint, shutdown: CancellationToken) {
        let tasks = TaskTracker::new();
        let handshakes = Arc::new(Semaphore::new(HANDSHAKES_MAX));
        loop {
            let incoming = tokio::select! {
                () = shutdown.cancelled() => break,
                incoming = endpoint.accept() => incoming,
            };
            let Some(incoming) = incoming else { break };
            let Ok(handshake) = Arc::clone(&handshakes).try_acquire_owned() else {
                incoming.refuse();
                continue;
            };
            let router = self.clone();
            let shutdown = shutdown.clone();
            tasks.spawn(async move {
                let distrusted = router.distrusted.subscribe();
                let connection = connected(incoming).await;
                drop(handshake);
                let Some(connection) = connection else { return };
                let watching = async {
                    if connection.peer_identity().is_some() {
                        close_on_change(connection.clone(), distrusted).await;
                    }
                    // The handler notices the closed connection and finishes by itself.
                    std::future::pending::<()>().await;
                };
                tokio::select! {
                    () = router.serve(connection.clone(), shutdown) => {}
                    () = watching => {}
                }
            });
        }
        tasks.close();
        // Handlers finish when they see the token; those that exceed the deadline are cancelled.
        let _ = tokio::time::timeout(CLOSING_DEADLINE, tasks.wait()).await;
        endpoint.close(CLOSE_SHUTDOWN, b"the node is stopping");
        let _ = tokio::time::timeout(Duration::from_secs(1), endpoint.wait_idle()).await;
    }

    async fn serve(&self, connection: Connection, shutdown: CancellationToken) {
        // TLS refuses names that are not offered, so a missing handler means that the TLS
        // configuration offers more protocols than the router has.
        let Some(route) = negotiated(&connection).and_then(|alpn| self.routes.get(&alpn)) else {
            connection.close(VarInt::from_u32(1), b"unsupported protocol");
            return;
        };
        match route.permits.try_acquire() {
            Ok(_permit) => route.handler.accept(connection, shutdown).await,
            Err(_) => refuse(&connection, &Refusal::Full),
        }
    }
}

/// Closes a connection without serving it.
pub fn refuse(connection: &Connection, why: &Refusal) {
    let code = VarInt::from_u32(why.code(level(connection)));
    connection.close(code, why.to_string().as_bytes());
}

/// Completes the handshake of a connection.
async fn connected(incoming: Incoming) -> Option<Connection> {
    let remote = incoming.remote_address();
    match tokio::time::timeout(HANDSHAKE_DEADLINE, incoming).await {
        Ok(Ok(connection)) => Some(connection),
        Ok(Err(error)) => {
            debug!(%remote, %error, "handshake failed");
            None
        }
        Err(_) => {
            debug!(%remote, "handshake took too long");
            None
        }
    }
}

/// The verified certificates of the peer; `None` if it presented none.
pub fn peer_certificates(connection: &Connection) -> Option<Vec<CertificateDer<'static>>> {
    let identity = connection.peer_identity()?;
    identity.downcast().ok().map(|chain| *chain)
}

/// The newest format level that both ends of the connection support.
pub fn level(connection: &Connection) -> FormatLevel {
    negotiated(connection).map_or(FormatLevel::FIRST, |name| level_of(&name))
}

fn negotiated(connection: &Connection) -> Option<Vec<u8>> {
    connection
        .handshake_data()?
        .downcast::<quinn::crypto::rustls::HandshakeData>()
        .ok()?
        .protocol
}
