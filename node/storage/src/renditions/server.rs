//! Serves this node's local renditions and cached files to other nodes.

use std::io;

use coordinator::raft;
use futures::TryStreamExt as _;
use futures::future::BoxFuture;
use futures::stream::{FuturesUnordered, StreamExt as _};
use protocol::cluster::rendition::{FileResponse, MESSAGE_MAX, ReadFile};
use protocol::id::{ClusterId, NodeId};
use quinn::{Connection, RecvStream, SendStream};
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;
use tracing::debug;
use transport::{Admit, Handler, stream};

use super::{OpenFile, STALL_TIMEOUT, Store, open_local};
use crate::bandwidth::{Class, Direction, Link, Meter};
use crate::edge::Edge;
use crate::origin;
use crate::origin::peer::{self, Access};

/// Says whether a node can read the file with a key.
pub type AccessCheck = Box<dyn Fn(NodeId, &str) -> bool + Send + Sync>;

/// A worker without access of its own to the origin gets no more from a copy than from the origin.
pub fn access_as_origin(
    origin: origin::Handle,
    catalog: raft::Handle,
    cluster: ClusterId,
) -> AccessCheck {
    Box::new(move |node, key| {
        let origin = origin.current();
        catalog.read(|catalog| {
            let name = catalog.node(node).map_or("", |node| &node.name);
            origin.location().is_direct_on(name)
                || peer::is_allowed(catalog, cluster, node, Access::Read(key))
        })
    })
}

/// The handler of the `RENDITION` protocol.
pub struct Server {
    pub store: Store,
    pub edge: Edge,
    pub link: Link,
    pub is_allowed: AccessCheck,
    pub admit: Admit,
}

impl std::fmt::Debug for Server {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Server").finish_non_exhaustive()
    }
}

impl Server {
    async fn serve(&self, connection: Connection) {
        let Some(node) = (self.admit)(&connection) else {
            return;
        };
        let meter = self.link.meter(node, &connection);
        let mut open = FuturesUnordered::new();
        loop {
            tokio::select! {
                accepted = connection.accept_bi() => {
                    let Ok((send, receive)) = accepted else { return };
                    open.push(self.send_file(node, &meter, send, receive));
                }
                Some(result) = open.next() => {
                    if let Err(error) = result {
                        debug!(%node, %error, "cannot send a rendered file");
                    }
                }
            }
        }
    }

    async fn open(&self, request: ReadFile) -> Option<OpenFile> {
        if request.fetch.is_none()
            && let Some(file) = open_local(&self.store, request.clone()).await
        {
            return Some(file);
        }
        self.edge.open_for_peer(&request).await
    }

    async fn send_file(
        &self,
        node: NodeId,
        meter: &Meter,
        mut send: SendStream,
        mut receive: RecvStream,
    ) -> io::Result<()> {
        let request = stream::read_frame::<ReadFile>(&mut receive, MESSAGE_MAX, STALL_TIMEOUT);
        let request = request.await.map_err(io::Error::other)?;
        let found = if (self.is_allowed)(node, &request.key) {
            Box::pin(self.open(request)).await
        } else {
            None
        };
        let response = match &found {
            Some(file) => FileResponse::Found {
                size_bytes: file.size_bytes,
                length: file.length,
            },
            None => FileResponse::Missing,
        };
        let written = stream::write_frame(&mut send, &response, STALL_TIMEOUT).await;
        written.map_err(io::Error::other)?;
        if let Some(mut file) = found {
            while let Some(mut chunk) = file.stream.try_next().await? {
                while !chunk.is_empty() {
                    let credit = meter.credit(Direction::Out, Class::Viewer, chunk.len() as u64);
                    let credit = credit.await;
                    let part = chunk.split_to(usize::try_from(credit).map_err(io::Error::other)?);
                    timeout(STALL_TIMEOUT, send.write_chunk(part)).await??;
                    meter.record(Direction::Out, credit);
                }
            }
        }
        drop(send.finish());
        Ok(())
    }
}

impl Handler for Server {
    fn accept(&self, connection: Connection, shutdown: CancellationToken) -> BoxFuture<'_, ()> {
        Box::pin(async move {
            shutdown.run_until_cancelled(self.serve(connection)).await;
        })
    }
}
