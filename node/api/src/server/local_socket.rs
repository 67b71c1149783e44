//! Serves the API to the local CLI over the node's Unix socket.

use std::time::Duration;

use axum::Router;
use hyper_util::server::graceful::GracefulShutdown;
use node_base::local_socket::Socket;
use node_base::runtime::spawn;
use tokio_util::sync::CancellationToken;
use tracing::{debug, info, warn};

use super::local_client::Peer;
use super::{STOP_TIMEOUT, serve_http};

/// Serves until `shutdown`, then gives in-flight requests some time to finish.
///
/// The TCP connection limit doesn't apply here, so an operator can still connect when that limit is
/// reached.
pub(crate) async fn serve(socket: Socket, routes: Router, shutdown: CancellationToken) {
    info!(path = %socket.path().display(), "listening on the local socket");
    let graceful = GracefulShutdown::new();
    loop {
        let accepted = tokio::select! {
            accepted = socket.accept() => accepted,
            () = shutdown.cancelled() => break,
        };
        let stream = match accepted {
            Ok(stream) => stream,
            Err(error) => {
                warn!(%error, "cannot accept a connection on the socket");
                tokio::time::sleep(Duration::from_millis(100)).await;
                continue;
            }
        };
        let (routes, watcher) = (routes.clone(), graceful.watcher());
        spawn(async move {
            if let Err(error) = serve_http(stream, Peer::Socket, routes, None, watcher).await {
                debug!(error, "a connection failed");
            }
        });
    }
    drop(socket);
    if tokio::time::timeout(STOP_TIMEOUT, graceful.shutdown())
        .await
        .is_err()
    {
        warn!("some requests on the socket did not finish before shutdown");
    }
}
