//! Batches proposals into log entries (group commit).
//!
//! All commands that arrive while one entry is being committed go into the next. A follower
//! forwards the batch to the leader unchanged.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt;
use futures::stream::FuturesUnordered;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::error::{ClientWriteError, Fatal, ForwardReason, ForwardToLeader, RaftError};
use openraft::type_config::TypeConfigExt;
use openraft::{BasicNode, Instant as _, RaftState};
use protocol::cluster::raft::Kind;
use protocol::id::NodeId;
use protocol::time::Backoff;
use tokio::sync::{mpsc, oneshot};
use tokio::time::{Instant, timeout};

use catalog::{Catalog, Rejection, Reply};

use super::clock::Clocks;
use super::error::Error;
use super::membership;
use super::network::wire;
use super::network::wire::Failed;
use super::network::{CallError, Network, Peer, ask};
use super::state_machine::Replica;
use super::storage::record::{COMMAND_OVERHEAD, COMMANDS_MAX};
use super::types::{Batch, Commands, Raft, TypeConfig};
use super::{COMMIT_WITHIN, RaftTiming};

/// Maximum number of commands in one log entry. Readers are blocked while a whole entry is applied,
/// so entries must stay small.
const ENTRY_MAX_COMMANDS: usize = 512;
/// Capacity of the proposal queue. When it is full, proposers wait for space.
pub(super) const QUEUE: usize = 4096;
/// Timeout for the local replica to apply an entry. It is normally one heartbeat behind the leader.
pub(super) const APPLIED_WITHIN: Duration = Duration::from_secs(5);
/// Backoff between attempts while no leader is known.
const BACKOFF: Backoff = Backoff::new(Duration::from_millis(1), Duration::from_millis(20));
/// How long a proposal waits for a leader. A new leader cannot propose before its lease is
/// confirmed, which takes a round trip.
pub(super) const LEADER_WITHIN: Duration = Duration::from_secs(5);

/// Timeout for asking a member whether it is the leader.
const FIND_LEADER_WITHIN: Duration = Duration::from_millis(500);

/// Minimum number of concurrent proposers for which [`gather`] waits briefly for their next
/// commands.
const GATHER_MIN_PROPOSERS: usize = 8;
/// Maximum time that [`gather`] waits for more commands. It is a fraction of one commit round.
const GATHER_MAX: Duration = Duration::from_micros(200);
const YIELDS_MAX: usize = 200;

/// Replies to the commands of a batch, in order, and the index of its entry.
#[derive(Debug)]
pub(super) struct Committed {
    pub(super) index: u64,
    pub(super) replies: Vec<Result<Reply, Rejection>>,
}

type Waiting = oneshot::Receiver<Result<Committed, Error>>;

/// Encoded commands and the channel for their replies. A proposal is either one command or a batch
/// forwarded by another node, which is never split.
#[derive(Debug)]
pub(super) struct Proposal {
    commands: Vec<Vec<u8>>,
    reply: oneshot::Sender<Result<Committed, Error>>,
}

impl Proposal {
    /// Creates a proposal and the receiver for its result. Fails if the commands don't fit into one
    /// entry.
    pub(super) fn new(commands: Vec<Vec<u8>>) -> Result<(Self, Waiting), Error> {
        let (reply, receiver) = oneshot::channel();
        let proposal = Self { commands, reply };
        let size_bytes = proposal.size_bytes();
        if size_bytes > COMMANDS_MAX || proposal.commands.len() > ENTRY_MAX_COMMANDS {
            return Err(too_large(size_bytes));
        }
        Ok((proposal, receiver))
    }

    pub(super) fn into_commands(self) -> Vec<Vec<u8>> {
        self.commands
    }

    fn size_bytes(&self) -> usize {
        let sizes = self.commands.iter().map(|c| c.len() + COMMAND_OVERHEAD);
        sizes.sum()
    }
}

/// The error for commands whose encoded `size` exceeds the limit.
pub(super) fn too_large(size: usize) -> Error {
    Error::Rejected(Rejection::Limit {
        what: "the request's size in bytes".to_owned(),
        given: size as u64,
        limit: (COMMANDS_MAX - COMMAND_OVERHEAD) as u64,
    })
}

/// Removes the proposals for the next entry from the front of `waiting`.
fn next_entry(waiting: &mut VecDeque<Proposal>) -> Vec<Proposal> {
    let (mut size_bytes, mut commands) = (0, 0);
    let count = waiting
        .iter()
        .take_while(|proposal| {
            size_bytes += proposal.size_bytes();
            commands += proposal.commands.len();
            size_bytes <= COMMANDS_MAX && commands <= ENTRY_MAX_COMMANDS
        })
        .count();
    waiting.drain(..count).collect()
}

/// Moves queued items to `waiting`.
///
/// `expected` is the number of proposers that have just received a reply. If it is large, this
/// waits briefly for their next commands; otherwise half of them would go into this round and half
/// into the next.
pub async fn gather<T>(queue: &mut mpsc::Receiver<T>, waiting: &mut VecDeque<T>, expected: usize) {
    let began = Instant::now();
    let expected = if expected < GATHER_MIN_PROPOSERS {
        0
    } else {
        expected.min(ENTRY_MAX_COMMANDS)
    };
    // Limit the number of yields as well as the time, because in a simulation the clock doesn't
    // advance during this loop.
    for _ in 0..YIELDS_MAX {
        while waiting.len() < ENTRY_MAX_COMMANDS
            && let Ok(proposal) = queue.try_recv()
        {
            waiting.push_back(proposal);
        }
        if waiting.len() >= expected || began.elapsed() >= GATHER_MAX {
            return;
        }
        // Yield instead of sleeping, because timers are too coarse for such a short wait.
        tokio::task::yield_now().await;
    }
}

/// Number of replies for each proposer, with the channel to send them on.
type ReplyChannels = Vec<(usize, oneshot::Sender<Result<Committed, Error>>)>;

/// Splits the replies among the proposers.
fn distribute_replies(shares: ReplyChannels, committed: Committed) {
    let Committed { index, replies } = committed;
    let mut replies = replies.into_iter();
    for (count, reply) in shares {
        let replies = replies.by_ref().take(count).collect();
        // The proposer may have stopped waiting.
        drop(reply.send(Ok(Committed { index, replies })));
    }
}

/// Sends `error` to all proposers.
fn fail(shares: ReplyChannels, error: &Error) {
    for (_, reply) in shares {
        drop(reply.send(Err(error.duplicate())));
    }
}

pub(super) struct Batcher {
    pub(super) raft: Raft,
    pub(super) replica: Arc<Replica>,
    pub(super) clocks: Arc<Clocks>,
    pub(super) network: Arc<dyn Network>,
    pub(super) pace: RaftTiming,
}

impl Batcher {
    pub(super) async fn run(self, mut queue: mpsc::Receiver<Proposal>) {
        let mut waiting = VecDeque::new();
        // The number of commands to expect for the next entry: those already queued, plus one from
        // each proposer that has just received a reply.
        let mut expected = 0;
        loop {
            if waiting.is_empty() {
                match queue.recv().await {
                    Some(proposal) => waiting.push_back(proposal),
                    None => return,
                }
            }
            gather(&mut queue, &mut waiting, expected).await;
            let mut commands = Vec::new();
            let mut shares = Vec::new();
            for mut proposal in next_entry(&mut waiting) {
                shares.push((proposal.commands.len(), proposal.reply));
                commands.append(&mut proposal.commands);
            }
            let count = shares.len();
            let newest = self.replica.read(Catalog::at);
            let at = self.clocks.now(&membership::voters(&self.raft), newest);
            let batch = Batch {
                at,
                commands: commands.into(),
            };
            let committed = self.commit(batch).await;
            expected = count + waiting.len() + queue.len();
            match committed {
                Ok(committed) => self.send_replies(shares, committed),
                Err(error) => fail(shares, &error),
            }
        }
    }

    /// Sends the replies once the local replica has applied the entry, because the proposer usually
    /// reads the result next. If the replica lags far behind, the outcome is reported as unknown.
    fn send_replies(&self, shares: ReplyChannels, committed: Committed) {
        let mut changes = self.replica.changes();
        let index = committed.index;
        if *changes.borrow_and_update() >= index {
            return distribute_replies(shares, committed);
        }
        // Wait in a separate task, so that the next entry isn't delayed.
        tokio::spawn(async move {
            let seen = changes.wait_for(|applied| *applied >= index);
            if matches!(timeout(APPLIED_WITHIN, seen).await, Ok(Ok(_))) {
                distribute_replies(shares, committed);
            } else {
                fail(shares, &Error::Timeout);
            }
        });
    }

    /// Retries the proposal until it is committed, is definitely rejected, or times out. Retrying
    /// is safe because the catalogue applies each request only once.
    async fn commit(&self, batch: Batch) -> Result<Committed, Error> {
        let start = Instant::now();
        let mut pause = BACKOFF.first;
        // Whether an earlier attempt may still take effect.
        let mut unsure = false;
        let mut has_searched = false;
        let mut found = None;
        loop {
            let tried = match found.take() {
                Some(leader) => self.forward_to(&leader, &batch.commands).await,
                None => self.attempt(&batch, start).await,
            };
            let error = match tried {
                Err(error @ (Error::NotLeader { .. } | Error::Timeout)) => error,
                // This node is stopping, but an earlier attempt may have reached other nodes, so
                // report the outcome as unknown.
                Err(Error::Closed | Error::Storage(_)) if unsure => return Err(Error::Timeout),
                done => return done,
            };
            unsure |= matches!(error, Error::Timeout);
            let waited = start.elapsed();
            if unsure && waited > COMMIT_WITHIN {
                return Err(Error::Timeout);
            }
            if !unsure && waited > LEADER_WITHIN {
                return Err(error);
            }
            if !has_searched && waited > LEADER_WITHIN / 2 {
                has_searched = true;
                found = self.find_leader().await;
                if found.is_some() {
                    continue;
                }
            }
            self.wait_for_leader(pause).await;
            pause = BACKOFF.after(pause);
        }
    }

    /// Asks all other members which of them is the leader.
    ///
    /// If the leader has an outdated address for this node, this node gets no heartbeats. It still
    /// has to reach the leader to correct the address.
    async fn find_leader(&self) -> Option<Peer> {
        let others = others(&self.raft).into_iter().map(|peer| async move {
            let request = ask(
                &*self.network,
                &peer,
                Kind::ReadIndex,
                &(),
                FIND_LEADER_WITHIN,
            );
            let answer: Result<Result<u64, Failed>, CallError> = request.await;
            matches!(answer, Ok(Ok(_))).then_some(peer)
        });
        let mut answers: FuturesUnordered<_> = others.collect();
        while let Some(answer) = answers.next().await {
            if answer.is_some() {
                return answer;
            }
        }
        None
    }

    /// Waits for `pause`, or until another leader is known.
    async fn wait_for_leader(&self, pause: Duration) {
        let known = self.raft.metrics().borrow_watched().current_leader;
        let wait = self.raft.wait(Some(pause));
        let another = wait.metrics(
            |metrics| metrics.current_leader.is_some() && metrics.current_leader != known,
            "another leader",
        );
        drop(another.await);
    }

    /// Proposes once, locally or through the leader. After [`Error::Timeout`] the commands may or
    /// may not have taken effect; after any other error they have not.
    async fn attempt(&self, batch: &Batch, start: Instant) -> Result<Committed, Error> {
        if let Some(leader) = leader_of(&self.raft) {
            if self.has_recent_heartbeat().await? {
                return self.forward_to(&leader, &batch.commands).await;
            }
            return Err(Error::NotLeader { leader: None });
        }
        check_running(&self.raft)?;
        let left = COMMIT_WITHIN.saturating_sub(start.elapsed());
        let written = timeout(left, self.raft.client_write(batch.clone())).await;
        let forward = match written {
            // The entry may be committed: the commit was too slow, a new leader took over, or the
            // entry was replicated before this node's disk failed.
            Err(_)
            | Ok(Err(
                RaftError::APIError(ClientWriteError::LogEntryDiscarded(_)) | RaftError::Fatal(_),
            )) => {
                return Err(Error::Timeout);
            }
            // These errors occur only for membership changes, so they are not expected here.
            Ok(Err(RaftError::APIError(
                error @ (ClientWriteError::ChangeMembershipError(_)
                | ClientWriteError::PreconditionFailed(_)),
            ))) => return Err(Error::Storage(error.to_string())),
            Ok(Ok(response)) => {
                return Ok(Committed {
                    index: response.log_id.index,
                    replies: response.data.0,
                });
            }
            Ok(Err(RaftError::APIError(ClientWriteError::ForwardToLeader(forward)))) => forward,
        };
        let error = Error::from(forward.clone());
        match leader_elsewhere(forward, *self.raft.node_id()) {
            Some(leader) if self.has_recent_heartbeat().await? => {
                self.forward_to(&leader, &batch.commands).await
            }
            _ => Err(error),
        }
    }

    /// Whether this node has heard from the leader recently. A request to a leader that has just
    /// failed would end with an unknown outcome, so it is better to wait for the election.
    async fn has_recent_heartbeat(&self) -> Result<bool, Error> {
        let heard = self
            .raft
            .with_raft_state(RaftState::vote_last_modified)
            .await?;
        let silence = heard.map(|at| TypeConfig::now().saturating_duration_since(at));
        Ok(silence.is_some_and(|silence| silence < self.pace.unsure_after()))
    }

    /// Forwards commands to the leader. Returns [`Error::NotLeader`] if they definitely had no
    /// effect.
    async fn forward_to(&self, leader: &Peer, commands: &Commands) -> Result<Committed, Error> {
        let answer = ask(
            &*self.network,
            leader,
            Kind::Propose,
            commands,
            COMMIT_WITHIN,
        );
        // Also watch for a change of leader, because a leader that has been replaced may never
        // respond.
        let id = leader.node.0;
        let known = self.raft.metrics().borrow_watched().current_leader;
        let wait = self.raft.wait(None);
        let replaced = wait.metrics(
            |metrics| {
                let now = metrics.current_leader;
                now.is_some_and(|leader| leader != id) && now != known
            },
            "another leader",
        );
        let answer = tokio::select! {
            biased;
            answer = answer => answer,
            _ = replaced => Err(CallError::Lost("the leader changed".to_owned())),
        };
        outcome(answer, commands.len())
    }
}

/// Interprets the leader's response to `count` forwarded commands. Returns [`Error::NotLeader`] if
/// they definitely had no effect, and [`Error::Timeout`] if that is unknown.
pub(super) fn outcome(
    answer: Result<wire::Proposed, CallError>,
    count: usize,
) -> Result<Committed, Error> {
    match answer {
        Ok(wire::Proposed::Done { index, replies }) if replies.len() == count => {
            Ok(Committed { index, replies })
        }
        Ok(wire::Proposed::Done { .. }) | Err(CallError::Lost(_)) => Err(Error::Timeout),
        Ok(wire::Proposed::Failed(failed)) => match Error::from(failed) {
            // The other node is stopping, but may already have replicated the commands.
            Error::Closed | Error::Storage(_) => Err(Error::Timeout),
            error => Err(error),
        },
        Err(CallError::Unreachable(_)) => Err(Error::NotLeader { leader: None }),
    }
}

fn others(raft: &Raft) -> Vec<Peer> {
    let metrics = raft.metrics();
    let metrics = metrics.borrow_watched();
    let members = metrics.membership_config.membership();
    let others = members.nodes().filter(|(id, _)| **id != metrics.id);
    let peer = |(&id, node): (&u64, &BasicNode)| Peer {
        node: NodeId(id),
        address: node.addr.clone(),
    };
    others.map(peer).collect()
}

/// Returns an error if Raft has stopped on this node.
pub(super) fn check_running(raft: &Raft) -> Result<(), Error> {
    let running = raft.metrics().borrow_watched().running_state.clone();
    running.map_err(Error::from)
}

/// The current leader, if it is known and is another node.
pub(super) fn leader_of(raft: &Raft) -> Option<Peer> {
    let metrics = raft.metrics();
    let metrics = metrics.borrow_watched();
    let leader = metrics.current_leader.filter(|&id| id != metrics.id)?;
    let node = metrics.membership_config.membership().get_node(&leader)?;
    Some(Peer {
        node: NodeId(leader),
        address: node.addr.clone(),
    })
}

/// The leader named in `forward`, if it is another node with a known address.
fn leader_elsewhere(forward: ForwardToLeader<TypeConfig>, this: u64) -> Option<Peer> {
    if forward.reason == ForwardReason::LeaseExpired {
        return None;
    }
    let node = forward.leader_id.filter(|&id| id != this)?;
    Some(Peer {
        node: NodeId(node),
        address: forward.leader_node?.addr,
    })
}

impl From<ForwardToLeader<TypeConfig>> for Error {
    fn from(forward: ForwardToLeader<TypeConfig>) -> Self {
        // openraft still names this node as the leader after its lease has expired. Report no
        // leader in that case.
        let leader = (forward.reason != ForwardReason::LeaseExpired)
            .then_some(forward.leader_id)
            .flatten();
        Self::NotLeader {
            leader: leader.map(NodeId),
        }
    }
}

impl From<Fatal<TypeConfig>> for Error {
    fn from(fatal: Fatal<TypeConfig>) -> Self {
        match fatal {
            Fatal::Stopped => Self::Closed,
            fatal => Self::Storage(fatal.to_string()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn waiting(sizes: &[usize]) -> VecDeque<Proposal> {
        sizes
            .iter()
            .map(|&size| Proposal::new(vec![vec![0; size]]).expect("small enough").0)
            .collect()
    }

    #[test]
    fn an_entry_is_limited_by_count_and_by_bytes() {
        let mut many = waiting(&[10; 600]);
        assert_eq!(next_entry(&mut many).len(), 512);
        assert_eq!(next_entry(&mut many).len(), 88);
        let mut large = waiting(&[30_000, 30_000, 30_000]);
        assert_eq!(next_entry(&mut large).len(), 2);
        assert_eq!(next_entry(&mut large).len(), 1);
    }

    #[test]
    fn a_forwarded_batch_stays_together_and_gets_its_own_replies() {
        let group = |count| Proposal::new(vec![vec![0; 10]; count]).expect("small enough");
        let (first, mut first_hears) = group(500);
        let (second, mut second_hears) = group(12);
        let (third, _) = group(1);
        let mut waiting = VecDeque::from([first, second, third]);
        let entry = next_entry(&mut waiting);
        assert_eq!((entry.len(), waiting.len()), (2, 1));
        let shares = entry.into_iter().map(|p| (p.commands.len(), p.reply));
        let replies = vec![Ok(Reply::Done); 512];
        distribute_replies(shares.collect(), Committed { index: 7, replies });
        for (receiver, count) in [(&mut first_hears, 500), (&mut second_hears, 12)] {
            let committed = receiver.try_recv().expect("told").expect("done");
            assert_eq!((committed.index, committed.replies.len()), (7, count));
        }
        assert!(Proposal::new(vec![vec![0; 10]; 513]).is_err());
    }

    #[test]
    fn the_largest_command_fits_alone_and_a_larger_one_is_refused() {
        let limit = COMMANDS_MAX - COMMAND_OVERHEAD;
        assert_eq!(next_entry(&mut waiting(&[limit, 1])).len(), 1);
        let refused = Proposal::new(vec![vec![0; limit + 1]]).err();
        assert!(matches!(
            refused,
            Some(Error::Rejected(Rejection::Limit { .. }))
        ));
    }
}
