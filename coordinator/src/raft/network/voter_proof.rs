//! Verifies that a node which acts as a leader or a candidate is a voter.
//!
//! A node that has just joined, or has missed a promotion, must accept a leader that it doesn't
//! know as a voter. A leader can replace the whole catalogue, so that needs proof: a signature with
//! the CA key, which only voters get, or a confirmation from a known voter. The first works while
//! all known voters are offline, and the second while the new voter lacks the key.

use std::collections::BTreeMap;
use std::time::Duration;

use futures::stream::{FuturesUnordered, StreamExt as _};
use parking_lot::Mutex;
use protocol::cluster::raft::{Answer, Kind};
use protocol::id::NodeId;
use tokio::time::Instant;
use tracing::{debug, warn};

use super::{CallError, Network, Peer, ask, send};
use crate::raft::handle::Consensus;
use crate::raft::membership;

/// A proof expires, so that it doesn't outlive a rotation of the CA.
const VALID_FOR: Duration = Duration::from_mins(1);
/// Timeout for a known voter's confirmation.
const CONFIRMED_WITHIN: Duration = Duration::from_secs(2);
/// Timeout for the response to a proof, which can wait for confirmations.
const VERIFIED_WITHIN: Duration = Duration::from_secs(3);

/// The voters that aren't in this node's Raft membership yet.
#[derive(Debug, Default)]
pub(crate) struct VerifiedVoters {
    verified_at: Mutex<BTreeMap<NodeId, Instant>>,
}

impl VerifiedVoters {
    fn contains(&self, node: NodeId) -> bool {
        let verified_at = self.verified_at.lock();
        let at = verified_at.get(&node);
        at.is_some_and(|at| at.elapsed() < VALID_FOR)
    }

    fn insert(&self, node: NodeId) {
        let mut verified_at = self.verified_at.lock();
        verified_at.insert(node, Instant::now());
    }
}

/// Whether only a leader or a candidate sends requests of this kind.
const fn is_for_voters(kind: Kind) -> bool {
    match kind {
        Kind::Append
        | Kind::Vote
        | Kind::PreVote
        | Kind::TransferLeader
        | Kind::SnapshotOffer
        | Kind::SnapshotChunk
        | Kind::SnapshotInstall
        | Kind::Quarantine
        | Kind::PromiseLevel
        | Kind::Restart => true,
        Kind::Propose
        | Kind::ReadIndex
        | Kind::Change
        | Kind::RaiseLevel
        | Kind::RestartNode
        | Kind::OwnWork
        | Kind::Retentions
        | Kind::VoterProof
        | Kind::IsVoter => false,
    }
}

/// Whether `from` must send its proof before a request of this kind.
pub(super) fn is_needed(consensus: &Consensus, from: NodeId, kind: Kind) -> bool {
    is_for_voters(kind)
        && !membership::voters(&consensus.raft).contains(&from)
        && !consensus.verified_voters.contains(from)
}

/// Sends this node's proof to `peer`.
pub(super) async fn present(network: &dyn Network, peer: &Peer) -> Result<(), CallError> {
    let signatures = network.voter_signatures();
    match send(
        network,
        peer,
        Kind::VoterProof,
        &signatures,
        VERIFIED_WITHIN,
    )
    .await
    {
        Ok(Answer::Body(_) | Answer::NeedsProof) => Ok(()),
        // The request that needed the proof had no effect.
        Ok(Answer::Failed(why)) | Err(CallError::Lost(why) | CallError::Unreachable(why)) => {
            Err(CallError::Unreachable(why))
        }
    }
}

/// Accepts `from` as a voter for a while, if it has a valid signature or a known voter confirms it.
pub(super) async fn verify(
    consensus: &Consensus,
    from: NodeId,
    signatures: &[Vec<u8>],
) -> Result<(), String> {
    if consensus.network.is_signed_voter(from, signatures) || is_confirmed(consensus, from).await {
        debug!(%from, "verified that a peer is a voter");
        consensus.verified_voters.insert(from);
        return Ok(());
    }

    warn!(%from, "refused a peer that claims to be a voter, because it has no CA key and no known voter confirms it");
    Err(format!("cannot verify that node {from} is a voter"))
}

async fn is_confirmed(consensus: &Consensus, node: NodeId) -> bool {
    let me = NodeId(*consensus.raft.node_id());
    let mut responses: FuturesUnordered<_> = membership::members(&consensus.raft, consensus.pace)
        .into_iter()
        .filter(|member| member.voter && member.node != me)
        .map(|voter| async move {
            let peer = Peer {
                node: voter.node,
                address: voter.address,
            };
            let network = &*consensus.network;
            ask::<_, bool>(network, &peer, Kind::IsVoter, &node, CONFIRMED_WITHIN).await
        })
        .collect();

    while let Some(response) = responses.next().await {
        if response == Ok(true) {
            return true;
        }
    }
    false
}
