//! Linearizable reads with Raft's read index, batched into rounds.
//!
//! A read asks for the commit index, which takes the leader a round of heartbeats, and waits until
//! the local replica has applied it. A read that arrives after a round has begun needs the next
//! round, so one round serves all reads that arrived during the previous one.

use std::sync::Arc;
use std::time::Duration;

use openraft::ReadPolicy;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::error::{LinearizableReadError, RaftError};
use protocol::cluster::raft::Kind;
use protocol::time::Backoff;
use tokio::sync::{Semaphore, mpsc, oneshot};
use tokio::time::{Instant, sleep, timeout};

use super::COMMIT_WITHIN;
use super::batcher::{LEADER_WITHIN, leader_of};
use super::error::Error;
use super::network::wire::Failed;
use super::network::{CallError, Network, Peer, ask};
use super::types::Raft;

/// Capacity of the read queue. When it is full, readers wait for space.
pub(super) const QUEUE: usize = 4096;
/// Maximum number of concurrent rounds, so that another can start while one waits for an
/// unresponsive leader.
const ROUNDS: usize = 2;
/// Backoff between the attempts of one round.
const BACKOFF: Backoff = Backoff::new(Duration::from_millis(5), Duration::from_millis(100));

/// Channel to a waiting reader.
pub(super) type Waiting = oneshot::Sender<Result<(), Error>>;

/// Serves the reads of this node.
#[derive(Clone)]
pub(super) struct ReadBatcher {
    pub(super) raft: Raft,
    pub(super) network: Arc<dyn Network>,
}

impl ReadBatcher {
    pub(super) async fn run(self, mut queue: mpsc::Receiver<Waiting>) {
        let rounds = Arc::new(Semaphore::new(ROUNDS));
        while let Some(first) = queue.recv().await {
            let mut waiting = vec![first];
            let round = Arc::clone(&rounds).acquire_owned().await;
            while waiting.len() < QUEUE
                && let Ok(next) = queue.try_recv()
            {
                waiting.push(next);
            }
            let reading = self.clone();
            tokio::spawn(async move {
                let done = reading.round().await;
                drop(round);
                for reader in waiting {
                    // The reader may have stopped waiting.
                    drop(reader.send(match &done {
                        Ok(()) => Ok(()),
                        Err(error) => Err(error.duplicate()),
                    }));
                }
            });
        }
    }

    async fn round(&self) -> Result<(), Error> {
        let index = self.confirmed().await?;
        if applied(&self.raft) >= Some(index) {
            return Ok(());
        }
        let wait = self.raft.wait(Some(COMMIT_WITHIN));
        match wait.applied_index_at_least(Some(index), "read").await {
            Ok(_) => Ok(()),
            Err(_) => Err(Error::Timeout),
        }
    }

    /// As [`Self::index`], but repeated while there is no leader or its majority does not respond,
    /// for example because a new voter is not connected yet. Repeating a read is safe.
    async fn confirmed(&self) -> Result<u64, Error> {
        let start = Instant::now();
        let mut pause = BACKOFF.first;
        loop {
            match self.index().await {
                Err(Error::NotLeader { .. }) if start.elapsed() < LEADER_WITHIN => {
                    sleep(pause).await;
                    pause = BACKOFF.after(pause);
                }
                done => return done,
            }
        }
    }

    /// Returns the log index that includes everything acknowledged by now, confirmed by a majority.
    pub(super) async fn index(&self) -> Result<u64, Error> {
        match leader_of(&self.raft) {
            Some(leader) => self.ask_leader(&leader).await,
            None => read_index(&self.raft).await,
        }
    }

    async fn ask_leader(&self, leader: &Peer) -> Result<u64, Error> {
        let id = leader.node.0;
        let answer = ask(&*self.network, leader, Kind::ReadIndex, &(), COMMIT_WITHIN);
        let wait = self.raft.wait(None);
        // Stop waiting if the leader changes. A replaced leader may never respond, and the retry
        // goes to its successor.
        let replaced = wait.metrics(
            |metrics| metrics.current_leader.is_some_and(|leader| leader != id),
            "another leader",
        );
        let read: Result<Result<u64, Failed>, CallError> = tokio::select! {
            biased;
            answer = answer => answer,
            _ = replaced => Err(CallError::Lost("the leader changed".to_owned())),
        };
        let read = read.map_err(|_| Error::NotLeader { leader: None })?;
        read.map_err(Error::from)
    }
}

pub(super) fn applied(raft: &Raft) -> Option<u64> {
    let metrics = raft.metrics();
    let metrics = metrics.borrow_watched();
    Some(metrics.last_applied.as_ref()?.index)
}

/// On the leader: returns the log index that includes everything acknowledged by now.
pub(super) async fn read_index(raft: &Raft) -> Result<u64, Error> {
    let read = raft.get_read_log_id(ReadPolicy::ReadIndex);
    match timeout(COMMIT_WITHIN, read).await {
        Err(_) => Err(Error::Timeout),
        Ok(Ok((read, _))) => Ok(read.index()),
        Ok(Err(RaftError::Fatal(fatal))) => Err(fatal.into()),
        Ok(Err(RaftError::APIError(LinearizableReadError::ForwardToLeader(forward)))) => {
            Err(forward.into())
        }
        // A leader without a majority cannot confirm the index.
        Ok(Err(RaftError::APIError(LinearizableReadError::QuorumNotEnough(_)))) => {
            Err(Error::NotLeader { leader: None })
        }
    }
}
