//! Serves chunk replication and handover requests from other nodes.
//!
//! It stores replicas of their chunks, and sends chunks to the node that an upload has moved to.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::future::BoxFuture;
use node_base::runtime::blocking;
use parking_lot::Mutex;
use protocol::id::{NodeId, UploadId};
use protocol::upload::spool::{Answer, LISTED_MAX, REQUEST_MAX, Request};
use protocol::upload::{ChunkHash, Put, Refused};
use quinn::{Connection, RecvStream, SendStream};
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;
use tracing::debug;
use transport::stream::{read_frame, write_frame};
use transport::{Admit, Handler};

use crate::upload::active_upload::{ActiveUpload, WriterToken};
use crate::upload::quic::pieces;
use crate::upload::registry::Handle;
use crate::upload::session::Stage;
use crate::upload::{Error, writer};

const FRAME_WITHIN: Duration = Duration::from_secs(10);

/// Time limit for a node to receive a chunk.
const WRITE_WITHIN: Duration = Duration::from_secs(30);

/// Accepts connections from other nodes.
pub struct Server {
    pub handle: Handle,
    pub admit: Admit,
}

impl std::fmt::Debug for Server {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Server").finish_non_exhaustive()
    }
}

impl Handler for Server {
    fn accept(&self, connection: Connection, shutdown: CancellationToken) -> BoxFuture<'_, ()> {
        Box::pin(async move {
            let Some(node) = (self.admit)(&connection) else {
                return;
            };
            let keeper = Arc::new(PeerSession {
                handle: self.handle.clone(),
                node,
                tickets: Mutex::default(),
                opening: tokio::sync::Mutex::default(),
            });
            let streams = TaskTracker::new();
            let serve = async {
                while let Ok((send, receive)) = connection.accept_bi().await {
                    let keeper = Arc::clone(&keeper);
                    streams.spawn(async move { keeper.serve(send, receive).await });
                }
            };
            shutdown.run_until_cancelled(serve).await;
        })
    }
}

/// Reads a whole chunk, or the received part of one. A partial chunk is verified here, because the
/// requesting node doesn't have its hash.
fn read_chunk(live: &ActiveUpload, index: u32) -> Result<Vec<u8>, Error> {
    if live.session().has(index) {
        return Ok(live.folder().read(index)?);
    }

    let tail = live.session().tail();
    let Some(tail) = tail.filter(|tail| tail.index == index && tail.length > 0) else {
        return Err(Error::Invalid(format!("chunk {index} is not on this node")));
    };
    let layout = live.layout();
    let bytes = live
        .folder()
        .read_at(layout.offset(index), tail.length as usize)?;
    if bytes.len() != tail.length as usize || ChunkHash::of(layout, index, &bytes) != tail.hash {
        return Err(Error::ChunkMismatch { index });
    }
    Ok(bytes)
}

/// Connection of one node.
struct PeerSession {
    handle: Handle,
    node: NodeId,
    tickets: Mutex<BTreeMap<UploadId, (Arc<ActiveUpload>, WriterToken)>>,
    /// Locked while a session is created, so that concurrent requests do not create it twice.
    opening: tokio::sync::Mutex<()>,
}

impl PeerSession {
    async fn serve(&self, mut send: SendStream, mut receive: RecvStream) {
        let answer = match read_frame(&mut receive, REQUEST_MAX, FRAME_WITHIN).await {
            Ok(request) => self.answer(request, &mut receive).await,
            Err(error) => Err(error.into()),
        };
        let (answer, bytes) = answer.unwrap_or_else(|error| {
            debug!(node = %self.node, %error, "chunk refused");
            (Answer::Refused(Refused::from(&error)), Bytes::new())
        });
        drop(receive.stop(0_u32.into()));
        if write_frame(&mut send, &answer, FRAME_WITHIN).await.is_err() {
            return;
        }
        let write = tokio::time::timeout(WRITE_WITHIN, send.write_chunk(bytes));
        if matches!(write.await, Ok(Ok(()))) {
            drop(send.finish());
        }
    }

    async fn answer(
        &self,
        request: Request,
        receive: &mut RecvStream,
    ) -> Result<(Answer, Bytes), Error> {
        match request {
            Request::Put(put) => Ok((self.put(put, receive).await?, Bytes::new())),
            Request::List { upload, from } => {
                let answer = self.list(upload, from).await?;
                Ok((answer, Bytes::new()))
            }
            Request::Fetch { upload, index } => self.chunk(upload, index).await,
        }
    }

    /// Lists the chunks stored here for an upload that has moved to the requesting node.
    async fn list(&self, upload: UploadId, from: u32) -> Result<Answer, Error> {
        let live = self.handle.find(upload)?;
        if live.meta().stage != Stage::Receiving {
            return Err(Error::Superseded);
        }
        if from == 0 {
            // Stop the local writer first: any further chunks that it wrote would be acknowledged
            // but missing from the list.
            live.take_over().await?;
            self.handle.forget_progress(upload);
        }
        let session = live.session();
        let chunks = session.chunks().skip_while(|(index, _)| *index < from);
        Ok(Answer::Listed(chunks.take(LISTED_MAX).collect()))
    }

    async fn chunk(&self, upload: UploadId, index: u32) -> Result<(Answer, Bytes), Error> {
        let live = self.handle.find(upload)?;
        let bytes = blocking(move || read_chunk(&live, index)).await?;
        let length = u32::try_from(bytes.len()).unwrap_or(u32::MAX);
        Ok((Answer::Found { length }, Bytes::from(bytes)))
    }

    async fn put(&self, put: Put, receive: &mut RecvStream) -> Result<Answer, Error> {
        let (live, ticket) = self.session(put.upload).await?;
        if put.length == 0 || put.length != live.layout().length(put.index) {
            return Err(Error::Invalid(format!(
                "the file has no chunk {}",
                put.index
            )));
        }
        writer::put(&live, &ticket, put.index, put.hash, pieces(receive)).await?;
        let index = put.index;
        Ok(Answer::Stored { index })
    }

    async fn session(&self, upload: UploadId) -> Result<(Arc<ActiveUpload>, WriterToken), Error> {
        let known = |all: &BTreeMap<_, (Arc<ActiveUpload>, WriterToken)>| all.get(&upload).cloned();
        if let Some(known) = known(&self.tickets.lock()) {
            return Ok(known);
        }
        let _one_at_a_time = self.opening.lock().await;
        if let Some(known) = known(&self.tickets.lock()) {
            return Ok(known);
        }
        // Wait until this node's catalogue has caught up with that of the requesting node.
        // Otherwise the reconciler might not find the upload there, and would remove the new
        // session.
        let catalogue = &self.handle.inner().catalogue;
        catalogue.linearize().await?;
        let me = catalogue.node();
        let open = catalogue
            .read(|catalogue| catalogue.upload(upload).cloned())
            .ok_or(Error::NotFound(upload))?;
        let is_meant = open.mirror.is_some_and(|mirror| mirror.node == me);
        if open.node != self.node || !is_meant {
            return Err(Error::Superseded);
        }
        let live = if let Ok(live) = self.handle.find(upload) {
            live
        } else {
            let live = self.handle.copy_session(&open).await?;
            self.handle.mark_announced(upload);
            // Only the node that holds an upload reports its progress.
            self.handle.forget_progress(upload);
            live
        };
        if live.meta().stage != Stage::Receiving {
            return Err(Error::Superseded);
        }
        let ticket = live.take_over().await?;
        let entry = (live, ticket);
        let mut tickets = self.tickets.lock();
        // Remove the tokens of uploads that have ended.
        tickets.retain(|id, _| self.handle.find(*id).is_ok());
        tickets.insert(upload, entry.clone());
        Ok(entry)
    }
}
