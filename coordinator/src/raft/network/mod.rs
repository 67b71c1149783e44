//! Implements openraft's network: encodes Raft messages and sends them to other nodes.
//!
//! The caller provides a [`Network`], which transports opaque requests and responses. A snapshot is
//! sent in chunks. The receiver reports how much it already has, so that an interrupted transfer
//! resumes, and verifies the hash of the whole file.

pub(crate) mod rpc_server;
pub(crate) mod voter_proof;
pub(crate) mod wire;

use std::collections::BTreeMap;
use std::fs::File;
use std::future::Future;
use std::io::{self, Seek as _};
use std::os::unix::fs::FileExt;
use std::sync::Arc;
use std::time::Duration;

use bincode::{Decode, Encode};
use futures::future::BoxFuture;
use openraft::async_runtime::watch::WatchReceiver as _;
use openraft::error::{NetworkError, RPCError, ReplicationClosed, StreamingError, Unreachable};
use openraft::network::{RPCOption, RaftNetworkFactory, RaftNetworkV2};
use openraft::raft::{
    AppendEntriesRequest, AppendResult, SnapshotResponse, TransferLeaderRequest,
    TransferLeaderResponse, VoteRequest, VoteResponse,
};
use openraft::{BasicNode, OptionalSend};
use parking_lot::Mutex;
use protocol::cluster::raft::{Answer, Kind, Request};
use protocol::codec;
use protocol::id::{BlobHash, NodeId};
use tracing::{debug, error};

use super::blocking::blocking;
use super::storage::record;
use super::storage::snapshots::SnapshotFile;
use super::types::{Raft, Snapshot, TypeConfig, Vote};

/// Destination of a request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Peer {
    pub node: NodeId,
    /// The peer's address, as recorded in the Raft membership.
    pub address: String,
}

/// Why a request got no response.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum CallError {
    /// The request did not reach the peer, so it had no effect.
    #[error("{0}")]
    Unreachable(String),
    /// It is unknown whether the peer carried out the request.
    #[error("{0}")]
    Lost(String),
}

/// Transports requests between nodes.
pub trait Network: Send + Sync + 'static {
    /// Sends `request` to `peer` and returns the response, within `deadline`.
    fn call(
        &self,
        peer: Peer,
        request: Request,
        deadline: Duration,
    ) -> BoxFuture<'static, Result<Answer, CallError>>;

    /// The signatures that identify this node as a voter; none if it lacks the CA key.
    fn voter_signatures(&self) -> Vec<Vec<u8>> {
        Vec::new()
    }

    /// Whether one of the signatures identifies the node as a voter.
    fn is_signed_voter(&self, _node: NodeId, _signatures: &[Vec<u8>]) -> bool {
        false
    }
}

/// Network of a single node, without peers.
#[derive(Debug, Clone, Copy, Default)]
pub struct NoPeers;

impl Network for NoPeers {
    fn call(
        &self,
        _peer: Peer,
        _request: Request,
        _deadline: Duration,
    ) -> BoxFuture<'static, Result<Answer, CallError>> {
        let why = "this node has no network connection to its peers".to_owned();
        Box::pin(std::future::ready(Err(CallError::Unreachable(why))))
    }
}

/// Bytes of a snapshot in one request.
const CHUNK_BYTES: usize = 512 << 10;
/// Time limit for a busy peer to store entries or a vote. openraft suggests less than the election
/// timeout for votes, with which slow voters would never elect a leader.
const STORED_WITHIN: Duration = Duration::from_secs(3);
/// Time limit for one chunk over a slow link, and for installing a snapshot of a million videos.
const CHUNK_WITHIN: Duration = Duration::from_secs(30);
const INSTALL_WITHIN: Duration = Duration::from_mins(2);

/// Encodes and sends a request, and decodes the response.
pub(super) async fn ask<Q: Encode, A: Decode<()>>(
    network: &dyn Network,
    peer: &Peer,
    kind: Kind,
    question: &Q,
    deadline: Duration,
) -> Result<A, CallError> {
    let mut answer = send(network, peer, kind, question, deadline).await?;
    if answer == Answer::NeedsProof {
        Box::pin(voter_proof::present(network, peer)).await?;
        answer = send(network, peer, kind, question, deadline).await?;
    }

    match answer {
        Answer::Body(body) => codec::decode(&body).map_err(|e| CallError::Lost(e.to_string())),
        Answer::Failed(why) => Err(CallError::Lost(why)),
        Answer::NeedsProof => Err(CallError::Unreachable(
            "the peer does not accept this node as a voter".to_owned(),
        )),
    }
}

async fn send<Q: Encode>(
    network: &dyn Network,
    peer: &Peer,
    kind: Kind,
    question: &Q,
    deadline: Duration,
) -> Result<Answer, CallError> {
    let body = codec::encode(question).map_err(|e| CallError::Unreachable(e.to_string()))?;
    let request = Request { kind, body };
    network.call(peer.clone(), request, deadline).await
}

/// Creates openraft's connections to peers.
#[derive(Clone)]
pub(super) struct Links {
    network: Arc<dyn Network>,
    acked: Arc<Acked>,
}

/// Last entry that each peer acknowledged while this node was leader.
#[derive(Debug, Default)]
struct Acked(Mutex<BTreeMap<u64, AckedEntry>>);

/// The last log entry that a peer acknowledged. If the peer later lacks it, the peer has lost data
/// that the cluster relies on.
#[derive(Debug, Clone, Copy)]
struct AckedEntry {
    /// The leader's Raft vote at the time `last` was acknowledged. As long as the vote is the same,
    /// no other leader can have removed the entry.
    vote: record::Vote,
    last: u64,
    /// Index of the last acknowledged entry that is also committed. No leader can ever remove such
    /// an entry.
    committed: u64,
}

impl Acked {
    fn record_ack(&self, peer: u64, request: &wire::Append) {
        let Some(last) = request.last().map(|last| last.index) else {
            return;
        };
        let committed = request.committed().map_or(0, |index| index.min(last));
        let new = AckedEntry {
            vote: request.vote,
            last,
            committed,
        };
        let mut acked = self.0.lock();
        let known = acked.entry(peer).or_insert(new);
        known.committed = known.committed.max(committed);
        if known.vote != new.vote || known.last < last {
            (known.vote, known.last) = (new.vote, last);
        }
    }

    /// If `peer` must have entry `index`, returns the index up to which it has acknowledged the log.
    fn covering(&self, peer: u64, index: u64, vote: record::Vote) -> Option<u64> {
        let acked = self.0.lock();
        let known = acked.get(&peer)?;
        let last = if known.vote == vote { known.last } else { 0 };
        let promised = last.max(known.committed);
        (index <= promised).then_some(promised)
    }
}

impl Links {
    pub(super) fn new(network: Arc<dyn Network>) -> Self {
        Self {
            network,
            acked: Arc::default(),
        }
    }

    /// Forgets the acknowledgements of peers that leave the membership, until `raft` stops. A worker
    /// deletes its log after it has left, and can return with an empty one.
    pub(super) fn forget_former_members(self, raft: &Raft) {
        let mut metrics = raft.server_metrics();
        let acked = self.acked;
        tokio::spawn(async move {
            while metrics.changed().await.is_ok() {
                let members = Arc::clone(&metrics.borrow_watched().membership_config);
                let mut acked = acked.0.lock();
                acked.retain(|peer, _| members.membership().get_node(peer).is_some());
            }
        });
    }
}

impl RaftNetworkFactory<TypeConfig> for Links {
    type Network = Link;

    async fn new_client(&mut self, target: u64, node: &BasicNode) -> Link {
        Link {
            peer: Peer {
                node: NodeId(target),
                address: node.addr.clone(),
            },
            network: Arc::clone(&self.network),
            acked: Arc::clone(&self.acked),
        }
    }
}

/// The connection to one peer. openraft replaces it when the peer's address changes.
pub(super) struct Link {
    peer: Peer,
    network: Arc<dyn Network>,
    acked: Arc<Acked>,
}

impl Link {
    async fn ask<Q: Encode, A: Decode<()>>(
        &self,
        kind: Kind,
        question: &Q,
        deadline: Duration,
    ) -> Result<A, CallError> {
        let answer = ask(&*self.network, &self.peer, kind, question, deadline).await;
        if let Err(error) = &answer {
            debug!(peer = %self.peer.node, ?kind, %error, "no answer");
        }
        answer
    }

    fn failed(&self, error: &CallError) -> RPCError<TypeConfig> {
        let text = format!("node {}: {error}", self.peer.node);
        match error {
            // For an `Unreachable` error, openraft backs off before it retries.
            CallError::Unreachable(_) => Unreachable::from_string(text).into(),
            CallError::Lost(_) => NetworkError::from_string(text).into(),
        }
    }

    /// Handles a peer that lacks entry `missing` although it had acknowledged entry `acked`, so its
    /// disk was reset to an older state. It must never again vote or count towards a majority.
    async fn quarantine(&self, acked: u64, missing: u64) -> RPCError<TypeConfig> {
        let node = self.peer.node;
        let why = format!(
            "node {node} acknowledged entry {acked} but no longer has entry {missing}: its data folder is an older copy"
        );
        error!(%node, "{why}; the node is quarantined");
        let sent: Result<(), CallError> = self
            .ask(Kind::Quarantine, &why, Duration::from_secs(1))
            .await;
        drop(sent);
        Unreachable::from_string(why).into()
    }

    async fn send_snapshot(
        &self,
        vote: Vote,
        snapshot: Snapshot,
    ) -> Result<SnapshotResponse<TypeConfig>, StreamingError<TypeConfig>> {
        let lost = |error: CallError| StreamingError::from(self.failed(&error));
        let broken = |error: io::Error| {
            StreamingError::from(RPCError::Network(NetworkError::from_string(error)))
        };
        let Snapshot { meta, snapshot } = snapshot;
        let file = Arc::new(snapshot.file);
        let read = Arc::clone(&file);
        let size_bytes = file.metadata().map_err(broken)?.len();
        let hash = blocking(move || {
            let mut file = &*read;
            file.rewind()?;
            BlobHash::of_reader(&mut file)
        });
        let hash = hash.await.map_err(broken)?;
        let offer = wire::Offer {
            vote: vote.into(),
            hash,
            size_bytes,
        };
        let mut held: wire::SnapshotProgress = self
            .ask(Kind::SnapshotOffer, &offer, CHUNK_WITHIN)
            .await
            .map_err(lost)?;
        loop {
            let offset = match held {
                wire::SnapshotProgress::HigherVote(higher) => {
                    let higher = wire::reported_vote(higher, offer.vote);
                    return Ok(SnapshotResponse::new(higher));
                }
                wire::SnapshotProgress::Bytes(offset) if offset >= size_bytes => break,
                wire::SnapshotProgress::Bytes(offset) => offset,
            };
            let read = Arc::clone(&file);
            let bytes = blocking(move || chunk_of(&read, offset, size_bytes))
                .await
                .map_err(broken)?;
            let chunk = wire::Chunk {
                hash,
                offset,
                bytes,
            };
            held = self
                .ask(Kind::SnapshotChunk, &chunk, CHUNK_WITHIN)
                .await
                .map_err(lost)?;
        }
        let install = wire::Install {
            vote: vote.into(),
            hash,
            last: meta.last_log_id.map(Into::into),
            membership: (&meta.last_membership).into(),
        };
        let installed: wire::Installed = self
            .ask(Kind::SnapshotInstall, &install, INSTALL_WITHIN)
            .await
            .map_err(lost)?;
        let vote = wire::reported_vote(installed.vote, install.vote);
        Ok(SnapshotResponse::new(vote))
    }
}

impl RaftNetworkV2<TypeConfig> for Link {
    type SnapshotData = SnapshotFile;

    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<AppendResult<TypeConfig>, RPCError<TypeConfig>> {
        // A heartbeat writes nothing, and the next one waits for it. After two intervals, its
        // response is too late to keep the leader's lease valid.
        let deadline = if request.entries.is_empty() {
            2 * option.hard_ttl()
        } else {
            STORED_WITHIN
        };
        let request = wire::Append::from(&request);
        // Check before sending: while the response is under way, the peer can acknowledge the entry
        // on a newer connection.
        let acked = request.prev.and_then(|prev| {
            let acked = self
                .acked
                .covering(self.peer.node.0, prev.index, request.vote)?;
            Some((acked, prev.index))
        });
        let answer: wire::Appended = self
            .ask(Kind::Append, &request, deadline)
            .await
            .map_err(|error| self.failed(&error))?;
        if answer == wire::Appended::Success {
            self.acked.record_ack(self.peer.node.0, &request);
        }
        if let (wire::Appended::Conflict, Some((acked, missing))) = (&answer, acked) {
            return Err(self.quarantine(acked, missing).await);
        }
        let invalid = || self.failed(&CallError::Lost("invalid response".to_owned()));
        answer.into_result(&request).ok_or_else(invalid)
    }

    async fn vote(
        &mut self,
        request: VoteRequest<TypeConfig>,
        _option: RPCOption,
    ) -> Result<VoteResponse<TypeConfig>, RPCError<TypeConfig>> {
        let ballot = wire::Ballot::from(request);
        let voted: wire::Voted = self
            .ask(Kind::Vote, &ballot, STORED_WITHIN)
            .await
            .map_err(|error| self.failed(&error))?;
        Ok(voted.into())
    }

    async fn pre_vote(
        &mut self,
        request: VoteRequest<TypeConfig>,
        _option: RPCOption,
    ) -> Result<VoteResponse<TypeConfig>, RPCError<TypeConfig>> {
        let ballot = wire::Ballot::from(request);
        let voted: wire::Voted = self
            .ask(Kind::PreVote, &ballot, STORED_WITHIN)
            .await
            .map_err(|error| self.failed(&error))?;
        Ok(voted.into())
    }

    async fn full_snapshot(
        &mut self,
        vote: Vote,
        snapshot: Snapshot,
        cancel: impl Future<Output = ReplicationClosed> + OptionalSend + 'static,
        _option: RPCOption,
    ) -> Result<SnapshotResponse<TypeConfig>, StreamingError<TypeConfig>> {
        tokio::select! {
            sent = self.send_snapshot(vote, snapshot) => sent,
            closed = cancel => Err(StreamingError::Closed(closed)),
        }
    }

    async fn transfer_leader(
        &mut self,
        request: TransferLeaderRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<TransferLeaderResponse<TypeConfig>, RPCError<TypeConfig>> {
        let transfer = wire::Transfer::from(&request);
        let answer: wire::Transferred = self
            .ask(Kind::TransferLeader, &transfer, option.soft_ttl())
            .await
            .map_err(|error| self.failed(&error))?;
        Ok(answer.into())
    }
}

fn chunk_of(file: &File, offset: u64, size_bytes: u64) -> io::Result<Vec<u8>> {
    let length = (size_bytes - offset).min(CHUNK_BYTES as u64);
    let mut bytes = vec![0; usize::try_from(length).expect("at most a chunk")];
    file.read_exact_at(&mut bytes, offset)?;
    Ok(bytes)
}

#[cfg(test)]
mod tests {
    use openraft::raft::AppendError;
    use tokio::time::{sleep, timeout};

    use super::*;

    /// A peer that always sends the same response, after a delay.
    struct Slow(Duration, Vec<u8>);

    impl Network for Slow {
        fn call(
            &self,
            _peer: Peer,
            _request: Request,
            deadline: Duration,
        ) -> BoxFuture<'static, Result<Answer, CallError>> {
            let (responded, body) = (timeout(deadline, sleep(self.0)), self.1.clone());
            Box::pin(async move {
                let responded = responded.await;
                responded.map_err(|error| CallError::Lost(error.to_string()))?;
                Ok(Answer::Body(body))
            })
        }
    }

    async fn link(delay_ms: u64, response: &impl Encode) -> Link {
        let body = codec::encode(response).expect("small");
        let mut links = Links::new(Arc::new(Slow(Duration::from_millis(delay_ms), body)));
        links.new_client(2, &BasicNode::new("peer")).await
    }

    #[tokio::test(start_paused = true)]
    async fn a_vote_that_takes_longer_than_the_election_timeout_counts() {
        let vote: Vote = openraft::Vote::new(4, 1);
        let granted = VoteResponse::<TypeConfig>::new(vote, None, true);
        let mut link = link(800, &wire::Voted::from(granted.clone())).await;
        let option = RPCOption::new(Duration::from_millis(450));
        let voted = link.vote(VoteRequest::new(vote, None), option).await;
        assert_eq!(voted.expect("in time"), granted);
    }

    #[tokio::test(start_paused = true)]
    async fn a_response_cannot_make_its_sender_the_leader() {
        let request = AppendEntriesRequest::<TypeConfig> {
            vote: openraft::Vote::new_committed(3, 1),
            prev_log_id: None,
            entries: Vec::new(),
            leader_commit: None,
        };
        let claimed: Vote = openraft::Vote::new_committed(4, 2);
        let mut link = link(0, &wire::Appended::HigherVote(claimed.into())).await;

        let option = RPCOption::new(Duration::from_millis(150));
        let result = link.append_entries(request, option).await;
        let uncommitted = AppendError::HigherVote(openraft::Vote::new(4, 2));
        assert_eq!(result.expect("a response"), Err(uncommitted));
    }

    #[tokio::test(start_paused = true)]
    async fn a_slow_conflict_that_an_acknowledgement_overtakes_is_no_data_loss() {
        let (term, node, index) = (3, 1, 300);
        let log_id = record::LogId { term, node, index }.into();
        let request = AppendEntriesRequest::<TypeConfig> {
            vote: openraft::Vote::new_committed(term, node),
            prev_log_id: Some(log_id),
            entries: Vec::new(),
            leader_commit: None,
        };
        let mut link = link(200, &wire::Appended::Conflict).await;
        let (acked, later) = (Arc::clone(&link.acked), wire::Append::from(&request));
        let option = RPCOption::new(Duration::from_millis(150));
        let (result, ()) = tokio::join!(link.append_entries(request, option), async {
            sleep(Duration::from_millis(100)).await;
            acked.record_ack(2, &later);
        });
        let conflict = AppendError::Conflict { log_id, hint: None };
        assert_eq!(result.expect("no quarantine"), Err(conflict));
    }
}
