//! Requests between nodes that consist of one frame in each direction.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use coordinator::raft;
use futures::future::BoxFuture;
use futures::stream::{FuturesUnordered, StreamExt};
use protocol::cluster::alpn::peer_name;
use protocol::frame::BODY_MAX;
use protocol::id::{ClusterId, NodeId};
use protocol::record::{Decode, Encode};
use quinn::{Connection, RecvStream, SendStream};
use tokio_util::sync::CancellationToken;
use tracing::debug;
use transport::{Admit, DialError, Handler, Pool, stream};

/// Timeout for sending a frame, and for receiving a request.
const FRAME_WITHIN: Duration = Duration::from_secs(10);

/// Why a request got no response.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error("the address of node {0} is not known")]
    NoAddress(NodeId),
    #[error(transparent)]
    Dial(#[from] DialError),
    #[error(transparent)]
    Connection(#[from] quinn::ConnectionError),
    #[error(transparent)]
    Stream(#[from] stream::Error),
}

/// Sends the requests of one protocol. Cheap to clone.
#[derive(Debug, Clone)]
pub struct Client {
    pub catalog: raft::Handle,
    pub cluster: ClusterId,
    pub pool: Pool,
}

impl Client {
    /// The shared connection to `node`.
    ///
    /// # Errors
    /// The node can't be reached.
    pub async fn connect(&self, node: NodeId) -> Result<Connection, Error> {
        let address = self
            .catalog
            .read(|catalog| Some(catalog.node(node)?.address.clone()));
        let address = address.filter(|address| !address.is_empty());
        let address = address.ok_or(Error::NoAddress(node))?;
        let name = peer_name(node, self.cluster);
        Ok(self.pool.connection(&address, &name).await?)
    }

    /// Sends `request` to `node`, and waits for the response for at most `within`.
    ///
    /// # Errors
    /// The node can't be reached, or doesn't respond in time.
    pub async fn call<Request: Encode + Sync, Response: Decode<()>>(
        &self,
        node: NodeId,
        request: &Request,
        within: Duration,
    ) -> Result<Response, Error> {
        let connection = self.connect(node).await?;
        let opened = tokio::time::timeout(within, connection.open_bi()).await;
        let (mut send, mut receive) = opened.map_err(|_| stream::Error::Deadline)??;
        let level = transport::level(&connection);
        stream::write_frame_at(level, &mut send, request, FRAME_WITHIN).await?;
        drop(send.finish());
        Ok(stream::read_frame(&mut receive, BODY_MAX, within).await?)
    }
}

/// Answers the requests of one protocol.
pub trait Responder: Send + Sync + 'static {
    type Request: Decode<()> + Send;
    type Response: Encode + Send + Sync;

    fn respond(&self, from: NodeId, request: Self::Request) -> BoxFuture<'_, Self::Response>;
}

/// Serves a [`Responder`]. The transport limits the concurrent requests of each peer.
pub struct Server<R> {
    responder: R,
    admit: Admit,
}

impl<R> fmt::Debug for Server<R> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Server").finish_non_exhaustive()
    }
}

impl<R: Responder> Server<R> {
    pub fn new(responder: R, admit: Admit) -> Arc<Self> {
        Arc::new(Self { responder, admit })
    }

    async fn serve(&self, connection: Connection) {
        let Some(node) = (self.admit)(&connection) else {
            return;
        };
        let mut open = FuturesUnordered::new();
        loop {
            tokio::select! {
                accepted = connection.accept_bi() => {
                    let Ok((send, receive)) = accepted else { return };
                    open.push(self.exchange(&connection, node, send, receive));
                }
                Some(result) = open.next() => {
                    if let Err(error) = result {
                        debug!(%node, %error, "cannot answer a request");
                    }
                }
            }
        }
    }

    async fn exchange(
        &self,
        connection: &Connection,
        node: NodeId,
        mut send: SendStream,
        mut receive: RecvStream,
    ) -> Result<(), stream::Error> {
        let request = stream::read_frame(&mut receive, BODY_MAX, FRAME_WITHIN).await?;
        let response = self.responder.respond(node, request).await;
        let level = transport::level(connection);
        stream::write_frame_at(level, &mut send, &response, FRAME_WITHIN).await?;
        drop(send.finish());
        Ok(())
    }
}

impl<R: Responder> Handler for Server<R> {
    fn accept(&self, connection: Connection, shutdown: CancellationToken) -> BoxFuture<'_, ()> {
        Box::pin(async move {
            shutdown.run_until_cancelled(self.serve(connection)).await;
        })
    }
}
