//! Moves an upload to this node by fetching its chunks from a node that is still up.
//!
//! The other node first lists its chunks. They count as received from then on, so the client sends
//! only the rest while this module fetches them one by one. If fetching fails, they count as
//! missing again. During the transfer the catalogue records the other node as the donor, which
//! keeps it from deleting its chunks. The partial chunk at the end of a tus upload is fetched first,
//! so that the client's offset stays valid.

use std::sync::Arc;
use std::time::{Duration, Instant};

use bytes::Bytes;
use catalog::Command;
use catalog::access::caller::Caller;
use catalog::upload::Upload;
use catalog::upload::resume::{Gathered, IngestCommand, MoveUpload};
use futures::{StreamExt, stream};
use node_base::runtime::{blocking, spawn};
use protocol::id::NodeId;
use protocol::upload::spool::{ANSWER_MAX, Answer, LISTED_MAX, Request};
use protocol::upload::{CHUNK_SIZE, ChunkHash};
use tracing::{debug, info};
use transport::stream::{read_frame, write_frame};

use super::{Peer, PeerError};
use crate::upload::active_upload::ActiveUpload;
use crate::upload::registry::Handle;
use crate::upload::session::Record;
use crate::upload::{Error, writer};

/// Timeout for listing the chunks, and for fetching a partial one. It is short because a client is
/// waiting.
const LIST_WITHIN: Duration = Duration::from_secs(5);
/// Timeout for fetching one chunk.
const FETCH_WITHIN: Duration = Duration::from_secs(30);
const FRAME_WITHIN: Duration = Duration::from_secs(10);

/// Number of chunks fetched concurrently.
const AT_ONCE: usize = 4;

/// Maximum attempts to fetch one chunk, with quadratic backoff between them.
const ATTEMPTS: u32 = 5;
const PAUSE: Duration = Duration::from_millis(200);

/// Cooldown before a donor that failed is tried again.
const FAILURE_COOLDOWN: Duration = Duration::from_secs(30);

/// Progress of the transfer for one upload.
#[derive(Debug, Default, Clone, Copy)]
pub(crate) struct State {
    pub(crate) is_running: bool,
    failed_at: Option<Instant>,
}

impl Handle {
    /// Moves `open` to this node, and starts to fetch its chunks if the previous node is up.
    pub(crate) async fn claim(&self, open: &Upload, live: &Arc<ActiveUpload>) -> Result<(), Error> {
        let me = self.inner().catalogue.node();
        let mirror = open.mirror.map(|mirror| mirror.node);
        let mut found = None;
        for node in [Some(open.node), mirror, open.donor].into_iter().flatten() {
            found = match self.donor(node) {
                Some(donor) if node != me => self.listed(live, donor).await,
                _ => None,
            };
            if found.is_some() {
                break;
            }
        }
        // Fetch this first: the donor deletes its data once the whole chunks have been fetched.
        let tail = match &found {
            Some((donor, chunks)) => Box::pin(self.fetch_tail(live, donor, chunks)).await,
            None => None,
        };
        let claim = IngestCommand::Move(MoveUpload {
            upload: open.id,
            from: open.node,
            to: me,
            donor: found.as_ref().map(|(donor, _)| donor.node),
        });
        // The replica lacks an upload that another node has begun offline.
        let is_pending = self.replica().read(|all| all.upload(open.id).is_none())
            && self.catalogue().read(|all| all.upload(open.id).is_some());
        let claim = self.try_propose(Caller::Node, Command::Ingest(claim));
        if is_pending || claim.await?.is_none() {
            self.claim_offline(open.id).await?;
        }
        info!(upload = %open.id, from = %open.node, "upload moved to this node");
        if let Some((donor, chunks)) = found {
            self.gather(live, donor, chunks);
            if let Some((start, bytes)) = tail
                && let Err(error) = Box::pin(store_tail(live, start, bytes)).await
            {
                info!(upload = %open.id, %error, "cannot store a partial chunk, the client will resend it");
            }
        }
        Ok(())
    }

    /// Fetches the partial chunk after the donor's consecutive `chunks`, and returns it with its
    /// offset. The donor refuses if it has none.
    async fn fetch_tail(
        &self,
        live: &ActiveUpload,
        donor: &Peer,
        chunks: &[(u32, ChunkHash)],
    ) -> Option<(u64, Bytes)> {
        let (upload, layout) = (live.upload(), live.layout());
        let index = (0..layout.chunks())
            .find(|index| chunks.binary_search_by_key(index, |chunk| chunk.0).is_err())?;

        let request = self.ask(donor, Request::Fetch { upload, index });
        match tokio::time::timeout(LIST_WITHIN, request).await {
            Ok(Ok((Answer::Found { length }, bytes)))
                if length as usize == bytes.len() && length < layout.length(index) =>
            {
                Some((layout.offset(index), Bytes::from(bytes)))
            }
            _ => None,
        }
    }

    /// Resumes a transfer that was interrupted by a crash of this node or of the donor.
    pub(crate) async fn resume_handover(&self, live: &Arc<ActiveUpload>, donor: NodeId) {
        let state = *live.gathering.borrow();
        let is_spared = state
            .failed_at
            .is_some_and(|at| at.elapsed() < FAILURE_COOLDOWN);
        if state.is_running || is_spared {
            return;
        }
        let Some(donor) = self.donor(donor) else {
            return;
        };
        match self.listed(live, donor).await {
            Some((donor, chunks)) => self.gather(live, donor, chunks),
            None => live
                .gathering
                .send_modify(|state| state.failed_at = Some(Instant::now())),
        }
    }

    /// The donor `node`, if it is up.
    fn donor(&self, node: NodeId) -> Option<Peer> {
        if !self.is_up(node) {
            return None;
        }
        let address = self.inner().catalogue.read(|catalogue| {
            let node = catalogue.node(node)?;
            let is_there = node.removed_at.is_none() && !node.address.is_empty();
            is_there.then(|| node.address.clone())
        })?;
        Some(Peer { node, address })
    }

    async fn listed(
        &self,
        live: &ActiveUpload,
        donor: Peer,
    ) -> Option<(Peer, Vec<(u32, ChunkHash)>)> {
        let list = tokio::time::timeout(LIST_WITHIN, self.list(live, &donor)).await;
        match list.unwrap_or(Err(PeerError::Silent)) {
            Ok(chunks) => Some((donor, chunks)),
            Err(error) => {
                debug!(upload = %live.upload(), node = %donor.node, %error, "cannot list the chunks of a donor");
                None
            }
        }
    }

    async fn list(
        &self,
        live: &ActiveUpload,
        donor: &Peer,
    ) -> Result<Vec<(u32, ChunkHash)>, PeerError> {
        let mut chunks: Vec<(u32, ChunkHash)> = Vec::new();
        loop {
            let from = chunks.last().map_or(0, |&(index, _)| index + 1);
            let upload = live.upload();
            let (answer, _) = self.ask(donor, Request::List { upload, from }).await?;
            let Answer::Listed(some) = answer else {
                return Err(PeerError::Wrong);
            };
            let is_last = some.len() < LISTED_MAX;
            for (index, hash) in some {
                // Indexes must be ascending and within the file, which guarantees that this loop
                // ends.
                let is_next = chunks.last().is_none_or(|&(last, _)| index > last);
                if !is_next || index >= live.layout().chunks() {
                    return Err(PeerError::Wrong);
                }
                chunks.push((index, hash));
            }
            if is_last {
                return Ok(chunks);
            }
        }
    }

    /// Counts `chunks` as received and fetches them in the background.
    fn gather(&self, live: &Arc<ActiveUpload>, donor: Peer, chunks: Vec<(u32, ChunkHash)>) {
        let is_first = live
            .gathering
            .send_if_modified(|state| !std::mem::replace(&mut state.is_running, true));
        if !is_first {
            return;
        }
        let needed = live.session().promise(chunks);
        let (handle, live) = (self.clone(), Arc::clone(live));
        spawn(async move {
            let count = needed.len();
            let result = handle.fetch_all(&live, &donor, needed).await;
            let failed_at = result.is_err().then(Instant::now);
            live.session().break_promises();
            live.gathering.send_replace(State {
                is_running: false,
                failed_at,
            });
            let (upload, node) = (live.upload(), donor.node);
            match result {
                Ok(()) => {
                    info!(%upload, from = %node, chunks = count, "fetched the chunks of an upload from its previous node");
                    let node = handle.inner().catalogue.node();
                    let gathered = IngestCommand::Gathered(Gathered { upload, node });
                    if let Err(error) = handle
                        .propose(Caller::Node, Command::Ingest(gathered))
                        .await
                    {
                        // This is harmless: the donor just keeps its chunks until the upload is
                        // finished.
                        debug!(%upload, %error, "cannot record that all chunks were fetched");
                    }
                }
                Err(error) => {
                    info!(%upload, from = %node, %error, "cannot fetch chunks, the client will resend them");
                }
            }
        });
    }

    async fn fetch_all(
        &self,
        live: &Arc<ActiveUpload>,
        donor: &Peer,
        needed: Vec<(u32, ChunkHash)>,
    ) -> Result<(), PeerError> {
        let mut fetches = stream::iter(needed)
            .map(|(index, hash)| self.fetch(live, donor, index, hash))
            .buffer_unordered(AT_ONCE);
        while let Some(fetched) = fetches.next().await {
            fetched?;
        }
        Ok(())
    }

    async fn fetch(
        &self,
        live: &Arc<ActiveUpload>,
        donor: &Peer,
        index: u32,
        hash: ChunkHash,
    ) -> Result<(), PeerError> {
        let mut attempt = 1;
        loop {
            // Fails if the upload was aborted, finished or moved to another node in the meantime.
            self.find(live.upload())?;
            let once =
                tokio::time::timeout(FETCH_WITHIN, self.fetch_once(live, donor, index, hash));
            match once.await.unwrap_or(Err(PeerError::Silent)) {
                Ok(()) => return Ok(()),
                Err(PeerError::Refused(refused)) => return Err(refused.into()),
                Err(error) if attempt == ATTEMPTS => return Err(error),
                Err(error) => {
                    debug!(upload = %live.upload(), index, %error, "cannot fetch a chunk");
                }
            }
            tokio::time::sleep(PAUSE * attempt * attempt).await;
            attempt += 1;
        }
    }

    async fn fetch_once(
        &self,
        live: &Arc<ActiveUpload>,
        donor: &Peer,
        index: u32,
        hash: ChunkHash,
    ) -> Result<(), PeerError> {
        if live.session().has(index) {
            return Ok(());
        }
        let upload = live.upload();
        let (answer, bytes) = self.ask(donor, Request::Fetch { upload, index }).await?;
        match answer {
            Answer::Found { length } if length as usize == bytes.len() => {
                store_chunk(live, index, hash, bytes).await?;
                Ok(())
            }
            _ => Err(PeerError::Wrong),
        }
    }

    /// Sends one request. Returns the response and the data that follows it.
    async fn ask(&self, donor: &Peer, request: Request) -> Result<(Answer, Vec<u8>), PeerError> {
        let (mut send, mut receive) = donor.open_stream(self.inner()).await?;
        write_frame(&mut send, &request, FRAME_WITHIN).await?;
        drop(send.finish());
        match read_frame(&mut receive, ANSWER_MAX, FRAME_WITHIN).await? {
            Answer::Refused(refused) => Err(refused.into()),
            answer => Ok((answer, receive.read_to_end(CHUNK_SIZE as usize).await?)),
        }
    }
}

/// Appends the bytes that this node lacks of the partial chunk at offset `start`.
async fn store_tail(live: &Arc<ActiveUpload>, start: u64, bytes: Bytes) -> Result<(), Error> {
    let offset = live.session().offset();
    let stored = offset
        .checked_sub(start)
        .and_then(|stored| usize::try_from(stored).ok())
        .filter(|stored| *stored < bytes.len());

    if let Some(stored) = stored {
        let ticket = live.take_over().await?;
        let rest = stream::iter([Ok::<_, std::convert::Infallible>(bytes.slice(stored..))]);
        writer::append(live, &ticket, offset, rest).await?;
    }
    Ok(())
}

/// Writes a chunk alongside the current writer, unless it was received in the meantime.
async fn store_chunk(
    live: &Arc<ActiveUpload>,
    index: u32,
    hash: ChunkHash,
    bytes: Vec<u8>,
) -> Result<(), Error> {
    let leave = live.enter_beside().await?;
    if live.session().has(index) {
        return Ok(());
    }
    let (claim, shared) = (live.claim(index)?, Arc::clone(live));
    // Hold the chunk's reservation until the bytes are written and recorded, even if the caller is
    // dropped.
    let held = blocking(move || {
        let layout = shared.layout();
        if ChunkHash::of(layout, index, &bytes) != hash {
            return Err(Error::ChunkMismatch { index });
        }
        shared.folder().write_at(&bytes, layout.offset(index))?;
        Ok((claim, leave))
    })
    .await?;
    live.commit(Record::Chunk { index, hash }).await?;
    drop(held);
    Ok(())
}
