//! Replicates chunks to a second node before they are acknowledged.
//!
//! If one node is lost, the client does not have to send them again. The node that holds an upload
//! chooses the second node, preferably at its own site, and records it in the catalogue. Every
//! chunk is sent there while it is synced here. The second node keeps an ordinary session and
//! resumes it when a client connects there. If the second node fails, it is replaced; if no other
//! is available, the upload continues with one copy and reports that to the client.

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};

use bytes::Bytes;
use catalog::Command;
use catalog::access::caller::Caller;
use catalog::cluster::node::Role;
use catalog::upload::resume::{IngestCommand, Mirror, MirrorUpload};
use futures::{StreamExt, stream};
use node_base::runtime::{blocking, spawn};
use protocol::cluster::rendezvous;
use protocol::id::NodeId;
use protocol::upload::spool::{Answer, Request};
use protocol::upload::{ChunkHash, Put};
use tokio::task::JoinHandle;
use tracing::{debug, info, warn};
use transport::stream::{read_frame, write_frame};

use super::{Peer, PeerError};
use crate::upload::Error;
use crate::upload::active_upload::{ActiveUpload, ChunkListener};
use crate::upload::offline::NO_MAJORITY;
use crate::upload::registry::{Handle, Inner};

/// Timeout for one chunk; waiting longer for a slow node costs more than the replica is worth.
const COPY_WITHIN: Duration = Duration::from_secs(10);
const FRAME_WITHIN: Duration = Duration::from_secs(10);

/// Cooldown before a node that failed can be chosen as the second node again.
const FAILURE_COOLDOWN: Duration = Duration::from_secs(30);

/// Number of earlier chunks that are backfilled concurrently after a second node is chosen.
const BACKFILL_AT_ONCE: usize = 2;

/// Bytes handed to a stream at once.
const PIECE_BYTES: usize = 256 << 10;

/// Maximum size of a response, in bytes.
const ANSWER_MAX: usize = 4 << 10;

/// Replicates the chunks of one upload.
#[derive(Debug)]
pub(crate) struct Replicator {
    /// Weak, because the registry owns the uploads.
    registry: Weak<Inner>,
    state: tokio::sync::Mutex<State>,
}

/// The second node of one upload.
#[derive(Debug, Default)]
struct State {
    at: Option<Peer>,
    /// Nodes that failed, with the time of the failure.
    failed: BTreeMap<NodeId, Instant>,
    /// Time at which no second node was available.
    none_at: Option<Instant>,
}

impl Replicator {
    pub(crate) fn new(registry: Weak<Inner>) -> Self {
        Self {
            registry,
            state: tokio::sync::Mutex::default(),
        }
    }

    /// Returns the second node of `live`, and chooses one if there is none.
    async fn second(
        self: &Arc<Self>,
        inner: &Arc<Inner>,
        live: &Arc<ActiveUpload>,
    ) -> Option<Peer> {
        let mut state = self.state.lock().await;
        if state.at.is_some() {
            return state.at.clone();
        }
        if state
            .none_at
            .is_some_and(|at| at.elapsed() < FAILURE_COOLDOWN)
        {
            return None;
        }
        let handle = Handle::of(inner);
        let me = inner.catalogue.node();
        // Only the node that holds the upload replicates it. A replica is not replicated further.
        let is_mine = inner.catalogue.read(|catalogue| {
            let open = catalogue.upload(live.upload());
            open.is_some_and(|open| open.node == me)
        });
        if !is_mine || !handle.can_record_mirror(live) {
            return None;
        }
        state.failed.retain(|_, at| at.elapsed() < FAILURE_COOLDOWN);
        let Some(chosen) = choose(&handle, live, &state.failed) else {
            info!(upload = %live.upload(), "no node available to replicate an upload");
            state.none_at = Some(Instant::now());
            return None;
        };
        let before: Vec<(u32, ChunkHash)> = live.session().chunks().collect();
        if let Err(error) = record_mirror(inner, live, Some((chosen.node, before.is_empty()))).await
        {
            debug!(upload = %live.upload(), %error, "cannot record the replica node");
            return None;
        }
        state.at = Some(chosen.clone());
        drop(state);
        if !before.is_empty() {
            let (this, inner) = (Arc::clone(self), Arc::clone(inner));
            let (live, second) = (Arc::clone(live), chosen.clone());
            spawn(async move { this.backfill(&inner, &live, &second, before).await });
        }
        Some(chosen)
    }

    /// Marks `second` as failed, so that another node is chosen for the next chunk.
    async fn give_up(&self, inner: &Arc<Inner>, live: &ActiveUpload, second: &Peer) {
        let mut state = self.state.lock().await;
        if state.at.as_ref() != Some(second) {
            return;
        }
        warn!(upload = %live.upload(), node = %second.node, "lost the replica node of an upload");
        state.at = None;
        state.failed.insert(second.node, Instant::now());
        if let Err(error) = record_mirror(inner, live, None).await {
            debug!(upload = %live.upload(), %error, "cannot record the loss of the replica node");
        }
    }

    /// Replicates the chunks that were acknowledged before this second node was chosen, then records
    /// that the replica is complete.
    async fn backfill(
        &self,
        inner: &Arc<Inner>,
        live: &Arc<ActiveUpload>,
        second: &Peer,
        chunks: Vec<(u32, ChunkHash)>,
    ) {
        let mut copies = stream::iter(chunks)
            .map(|(index, hash)| push(inner, live, second, index, hash))
            .buffer_unordered(BACKFILL_AT_ONCE);
        while let Some(copied) = copies.next().await {
            if let Err(error) = copied {
                debug!(upload = %live.upload(), node = %second.node, %error, "cannot replicate an earlier chunk");
                return self.give_up(inner, live, second).await;
            }
        }
        if let Err(error) = record_mirror(inner, live, Some((second.node, true))).await {
            debug!(upload = %live.upload(), %error, "cannot record that the replica is complete");
        }
    }
}

impl ChunkListener for Replicator {
    /// Starts replicating the chunk. Returns `None` if replication is disabled.
    fn written(
        self: Arc<Self>,
        live: &Arc<ActiveUpload>,
        index: u32,
        hash: ChunkHash,
    ) -> Option<JoinHandle<bool>> {
        let inner = self.registry.upgrade()?;
        if inner.options.copies < 2 || inner.peers.is_none() {
            return None;
        }
        let live = Arc::clone(live);
        Some(spawn(async move {
            // Two attempts, in case the second node has just failed.
            for _ in 0..2 {
                let Some(second) = self.second(&inner, &live).await else {
                    return false;
                };
                match push(&inner, &live, &second, index, hash).await {
                    Ok(()) => return true,
                    Err(error) => {
                        debug!(upload = %live.upload(), index, node = %second.node, %error, "cannot replicate a chunk");
                        self.give_up(&inner, &live, &second).await;
                    }
                }
            }
            false
        }))
    }
}

impl Handle {
    /// Expected number of nodes that will store a chunk before it is acknowledged.
    pub fn expected_copies(&self, live: &ActiveUpload) -> u8 {
        let inner = self.inner();
        let is_possible = inner.options.copies > 1
            && inner.peers.is_some()
            && self.can_record_mirror(live)
            && choose(self, live, &BTreeMap::new()).is_some();
        1 + u8::from(is_possible)
    }

    /// A second node stores chunks only if the catalogue names it, which needs a majority.
    fn can_record_mirror(&self, live: &ActiveUpload) -> bool {
        !self.catalogue().is_disconnected() && !self.has_item(live.video())
    }
}

/// Chooses the second node. Nodes at the same site come first, since every chunk waits for the
/// replica. Among those, rendezvous hashing spreads the uploads.
fn choose(
    handle: &Handle,
    live: &ActiveUpload,
    failed: &BTreeMap<NodeId, Instant>,
) -> Option<Peer> {
    let inner = handle.inner();
    let me = inner.catalogue.node();
    let statuses = inner.peers.as_ref()?.statuses.borrow().clone();
    let needed = live.layout().size_bytes() + inner.options.reserve_bytes;
    inner.catalogue.read(|catalogue| {
        let site = catalogue.node(me).map(|node| node.site.clone());
        catalogue
            .permanent_members()
            .filter(|node| node.id != me && node.role != Role::Worker && !node.draining)
            .filter(|node| !node.address.is_empty() && !failed.contains_key(&node.id))
            .filter(|node| handle.is_up(node.id))
            // On a limited link every chunk would wait for its turn. The finished original is
            // copied there instead.
            .filter(|node| !catalogue.is_link_limited(me, node.id))
            .filter(|node| {
                let free = statuses.get(&node.id).map(|vitals| vitals.disk_free_bytes);
                free.is_some_and(|free| free >= needed)
            })
            .min_by_key(|node| {
                (
                    Some(&node.site) != site.as_ref(),
                    rendezvous::score(live.upload().as_uuid().as_bytes(), node.id),
                )
            })
            .map(|node| Peer {
                node: node.id,
                address: node.address.clone(),
            })
    })
}

async fn record_mirror(
    inner: &Arc<Inner>,
    live: &ActiveUpload,
    mirror: Option<(NodeId, bool)>,
) -> Result<(), Error> {
    let command = IngestCommand::Mirror(MirrorUpload {
        upload: live.upload(),
        node: inner.catalogue.node(),
        mirror: mirror.map(|(node, is_complete)| Mirror { node, is_complete }),
    });
    let handle = Handle::of(inner);
    let reply = handle.try_propose(Caller::Node, Command::Ingest(command));
    reply.await?.map(drop).ok_or(NO_MAJORITY)
}

async fn push(
    inner: &Inner,
    live: &Arc<ActiveUpload>,
    second: &Peer,
    index: u32,
    hash: ChunkHash,
) -> Result<(), PeerError> {
    let shared = Arc::clone(live);
    let mut bytes = Bytes::from(
        blocking(move || shared.folder().read(index))
            .await
            .map_err(Error::from)?,
    );
    let exchange = async {
        let (mut send, mut receive) = second.open_stream(inner).await?;
        let put = Put {
            upload: live.upload(),
            index,
            hash,
            length: live.layout().length(index),
        };
        write_frame(&mut send, &Request::Put(put), FRAME_WITHIN).await?;
        while !bytes.is_empty() {
            match send
                .write_chunk(bytes.split_to(PIECE_BYTES.min(bytes.len())))
                .await
            {
                // The node has the chunk already, or refuses it and sends its reason.
                Err(quinn::WriteError::Stopped(_)) => break,
                other => other?,
            }
        }
        drop(send.finish());
        match read_frame(&mut receive, ANSWER_MAX, FRAME_WITHIN).await? {
            Answer::Stored { .. } => Ok(()),
            Answer::Refused(refused) => Err(refused.into()),
            _ => Err(PeerError::Wrong),
        }
    };
    let copied = tokio::time::timeout(COPY_WITHIN, exchange).await;
    copied.unwrap_or(Err(PeerError::Silent))
}
