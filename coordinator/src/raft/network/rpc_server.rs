//! Handles the Raft requests of other nodes.

use std::time::Duration;

use futures::future::BoxFuture;
use openraft::Instant as _;
use openraft::raft::{AppendEntriesRequest, VoteRequest, VoteResponse};
use protocol::cluster::raft::{Answer, Kind, Request};
use protocol::codec;
use protocol::format_level::FormatLevel;
use protocol::id::{BlobHash, NodeId};
use tracing::{error, warn};

use super::voter_proof;
use super::wire::{self, Failed};
use crate::raft::batcher::{Committed, Proposal};
use crate::raft::error::Error;
use crate::raft::format_level;
use crate::raft::handle::{Consensus, Handle};
use crate::raft::membership::{self, Change};
use crate::raft::read_index::read_index;
use crate::raft::restart;
use crate::raft::storage::snapshots::SnapshotFile;
use crate::raft::types::{Snapshot, SnapshotMeta, TypeConfig};

impl Handle {
    /// Handles a request from node `from`, whose identity has already been verified.
    pub fn answer(&self, from: NodeId, request: Request) -> BoxFuture<'_, Answer> {
        Box::pin(async move {
            let Some(consensus) = self.consensus() else {
                return self.answer_without_replica(from, &request);
            };
            if let Err(why) = self.check_worker(from, request.kind) {
                return Answer::Failed(why);
            }
            if voter_proof::is_needed(consensus, from, request.kind) {
                return Answer::NeedsProof;
            }

            match respond(self, consensus, from, request).await {
                Ok(body) => Answer::Body(body),
                Err(why) => Answer::Failed(why),
            }
        })
    }
}

impl Handle {
    fn answer_without_replica(&self, from: NodeId, request: &Request) -> Answer {
        match (self.remote(), request.kind) {
            (Some(remote), Kind::Restart) if !from.is_pool_worker() => {
                remote.restarts.send_replace(true);
                write(&()).map_or_else(Answer::Failed, Answer::Body)
            }
            _ => Answer::Failed("this node has no copy of the catalogue".to_owned()),
        }
    }
}

async fn respond(
    handle: &Handle,
    consensus: &Consensus,
    from: NodeId,
    request: Request,
) -> Result<Vec<u8>, String> {
    let raft = &consensus.raft;
    let Request { kind, body } = request;
    match kind {
        Kind::Append => {
            let append: wire::Append = read(&body)?;
            let request = AppendEntriesRequest::<TypeConfig>::try_from(append).map_err(text)?;
            let response = raft.append_entries(request).await.map_err(text)?;
            write(&wire::Appended::from(response))
        }
        Kind::Vote => {
            let ballot: wire::Ballot = read(&body)?;
            let request = ballot.to_request(consensus.log.vote());
            write(&wire::Voted::from(raft.vote(request).await.map_err(text)?))
        }
        Kind::PreVote => {
            let ballot: wire::Ballot = read(&body)?;
            let request = ballot.to_request(consensus.log.vote());
            if let Some(refused) = refuse_wrong_clock(consensus, from, &request).await? {
                return write(&wire::Voted::from(refused));
            }
            let voted = raft.pre_vote(request).await.map_err(text)?;
            write(&wire::Voted::from(voted))
        }
        Kind::TransferLeader => {
            let transfer: wire::Transfer = read(&body)?;
            let response = raft.handle_transfer_leader(transfer.into()).await;
            write(&wire::Transferred::from(response.map_err(text)?))
        }
        Kind::SnapshotOffer => {
            let offer: wire::Offer = read(&body)?;
            if let Some(vote) = higher_vote(consensus, offer.vote) {
                return write(&wire::SnapshotProgress::HigherVote(vote));
            }
            let snapshots = std::sync::Arc::clone(&consensus.snapshots);
            let held =
                blocking(move || snapshots.begin_incoming(&offer.hash, offer.size_bytes)).await?;
            write(&wire::SnapshotProgress::Bytes(held))
        }
        Kind::SnapshotChunk => {
            let chunk: wire::Chunk = read(&body)?;
            let snapshots = std::sync::Arc::clone(&consensus.snapshots);
            let held =
                blocking(move || snapshots.write_incoming(&chunk.hash, chunk.offset, &chunk.bytes))
                    .await?;
            write(&wire::SnapshotProgress::Bytes(held))
        }
        Kind::SnapshotInstall => {
            let install: wire::Install = read(&body)?;
            write(&take_snapshot(consensus, install).await?)
        }
        Kind::Propose => {
            let commands: Vec<Vec<u8>> = read(&body)?;
            let proposed = match propose(handle, consensus, from, commands).await {
                Ok(Committed { index, replies }) => wire::Proposed::Done { index, replies },
                Err(error) => wire::Proposed::Failed(error.into()),
            };
            codec::encode_at(handle.level(), &proposed).map_err(text)
        }
        Kind::ReadIndex => {
            let () = read(&body)?;
            write(&read_index(raft).await.map_err(Failed::from))
        }
        Kind::Change => {
            let change: Change = read(&body)?;
            let Consensus { pace, clocks, .. } = consensus;
            let changed = membership::apply_change(raft, *pace, clocks, change).await;
            write(&changed.map_err(Failed::from))
        }
        Kind::PromiseLevel => {
            let to: FormatLevel = read(&body)?;
            write(&format_level::promise(consensus, to).await?)
        }
        Kind::RaiseLevel => {
            let to: FormatLevel = read(&body)?;
            let raised = format_level::lead(handle, consensus, to).await;
            write(&raised.map_err(Failed::from))
        }
        Kind::RestartNode => {
            let node: NodeId = read(&body)?;
            let restarted = restart::lead(handle, consensus, node).await;
            write(&restarted.map_err(Failed::from))
        }
        Kind::Restart => {
            let () = read(&body)?;
            consensus.restarts.send_replace(true);
            write(&())
        }
        Kind::OwnWork => write(&handle.serve_own_work(from, read(&body)?).await?),
        Kind::Retentions => write(&handle.serve_retentions(from, read(&body)?)),
        Kind::VoterProof => {
            let signatures: Vec<Vec<u8>> = read(&body)?;
            write(&voter_proof::verify(consensus, from, &signatures).await?)
        }
        Kind::IsVoter => {
            let node: NodeId = read(&body)?;
            write(&membership::voters(raft).contains(&node))
        }
        Kind::Quarantine => {
            let why: String = read(&body)?;
            error!(%from, "{why}; stopping this node");
            consensus.quarantined.send_replace(Some(why));
            write(&())
        }
    }
}

/// Commits forwarded commands. Fails unless this node is the leader, so that commands are not
/// forwarded in circles.
async fn propose(
    handle: &Handle,
    consensus: &Consensus,
    from: NodeId,
    mut commands: Vec<Vec<u8>>,
) -> Result<Committed, Error> {
    if !handle.is_leader() {
        return Err(Error::NotLeader {
            leader: handle.leader(),
        });
    }
    let forbidden = handle.take_forbidden(from, &mut commands);
    if commands.is_empty()
        && let Some(why) = forbidden.values().next()
    {
        return Err(Error::Rejected(why.clone()));
    }
    handle.check_readable(&commands).await?;
    let (proposal, outcome) = Proposal::new(commands)?;
    let sent = consensus.proposals.send(proposal).await;
    sent.map_err(|_| Error::Closed)?;
    let mut committed = outcome.await.map_err(|_| Error::Timeout)??;
    for (position, why) in forbidden {
        committed.replies.insert(position, Err(why));
    }
    Ok(committed)
}

/// Refuses to vote for a node with a wrong clock if this node could lead instead. If that node runs
/// an older version, it would timestamp all entries with its wrong clock.
async fn refuse_wrong_clock(
    consensus: &Consensus,
    candidate: NodeId,
    request: &VoteRequest<TypeConfig>,
) -> Result<Option<VoteResponse<TypeConfig>>, String> {
    let Consensus { raft, clocks, .. } = consensus;
    let (me, voters) = (NodeId(*raft.node_id()), membership::voters(raft));
    if clocks.is_correct(&voters, candidate) != Some(false)
        || clocks.off(&voters).is_some()
        || !voters.contains(&me)
    {
        return Ok(None);
    }
    let (vote, heard) = raft
        .with_raft_state(|state| (*state.vote_ref(), state.vote_last_modified()))
        .await
        .map_err(text)?;
    let last = consensus.log.last();
    // Refuse only for a limited time, since any leader is better than none.
    let may_wait = heard.is_some_and(|at| at.elapsed() < CORRECT_CLOCK_WITHIN);
    let could_lead = last >= request.last_log_id;
    Ok((may_wait && could_lead).then(|| VoteResponse::new(vote, last, false)))
}

/// How long candidates with a wrong clock are refused after the last contact with a leader.
const CORRECT_CLOCK_WITHIN: Duration = Duration::from_secs(10);

fn higher_vote(
    consensus: &Consensus,
    sender: crate::raft::storage::record::Vote,
) -> Option<crate::raft::storage::record::Vote> {
    use openraft::async_runtime::watch::WatchReceiver;
    let own = consensus.raft.metrics().borrow_watched().vote;
    let sender: crate::raft::types::Vote = sender.into();
    (own > sender).then(|| own.into())
}

async fn take_snapshot(
    consensus: &Consensus,
    install: wire::Install,
) -> Result<wire::Installed, String> {
    let snapshots = std::sync::Arc::clone(&consensus.snapshots);
    let hash = install.hash;
    let path = blocking(move || {
        let path = snapshots.incoming(&hash);
        let found = BlobHash::of_reader(&mut std::fs::File::open(&path)?)?;
        if found == hash {
            return Ok(path);
        }
        std::fs::remove_file(&path)?;
        Err(std::io::Error::other(
            "hash mismatch: the received snapshot differs from the one that was sent",
        ))
    })
    .await?;
    let last_membership = install.membership.try_into().map_err(text)?;
    let snapshot = Snapshot {
        meta: SnapshotMeta {
            last_log_id: install.last.map(Into::into),
            last_membership,
        },
        snapshot: SnapshotFile::open(path).map_err(text)?,
    };
    let vote = install.vote.into();
    let installed = consensus.raft.install_full_snapshot(vote, snapshot).await;
    let response = installed.map_err(text)?;
    Ok(wire::Installed {
        vote: response.vote.into(),
    })
}

fn read<T: bincode::Decode<()>>(body: &[u8]) -> Result<T, String> {
    codec::decode(body).map_err(|error| {
        warn!(%error, "cannot decode a peer's request");
        error.to_string()
    })
}

fn write<T: bincode::Encode>(value: &T) -> Result<Vec<u8>, String> {
    codec::encode(value).map_err(text)
}

fn text(error: impl std::fmt::Display) -> String {
    error.to_string()
}

async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> std::io::Result<T> + Send + 'static,
) -> Result<T, String> {
    crate::raft::blocking::blocking(work).await.map_err(text)
}
