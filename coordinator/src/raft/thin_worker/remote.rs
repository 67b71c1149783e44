//! The catalogue client of a worker without a replica.
//!
//! The worker long-polls a voter for the records of its own work, and sends commands to the leader.
//! It costs the leader no log replication and no heartbeats, so a cluster can have hundreds of such
//! workers.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use bincode::{Decode, Encode};
use catalog::cluster::node::{Instance, Node, Role};
use catalog::snapshot::Record;
use catalog::{Catalog, Rejection, Reply};
use futures::future::BoxFuture;
use parking_lot::Mutex;
use protocol::cluster::raft::Kind;
use protocol::codec;
use protocol::format_level::FormatLevel;
use protocol::id::{BlobHash, ClusterId, NodeId};
use protocol::time::Backoff;
use tokio::sync::{Notify, watch};
use tokio::time::{Instant, sleep, timeout};
use tracing::{debug, warn};

use super::feed::{LONG_POLL_TIMEOUT, WorkPoll, WorkUpdate};
use crate::raft::batcher::{self, APPLIED_WITHIN, Committed, LEADER_WITHIN};
use crate::raft::clock::Clocks;
use crate::raft::error::Error;
use crate::raft::membership::Member;
use crate::raft::network::wire::Failed;
use crate::raft::network::{CallError, Network, Peer, ask};
use crate::raft::request_ids::RequestIds;
use crate::raft::state_machine::Replica;
use crate::raft::{COMMIT_WITHIN, Clock};

/// Extra time for a response to arrive after the long poll's timeout.
const LATE_MAX: Duration = Duration::from_secs(1);
/// Delay before another node is tried.
const RETRY: Duration = Duration::from_millis(100);
/// Backoff between attempts to reach the leader.
const BACKOFF: Backoff = Backoff::new(Duration::from_millis(5), Duration::from_millis(200));

/// Callback that saves the voters' addresses for the next start.
pub type SaveContacts = Arc<dyn Fn(&[Peer]) + Send + Sync>;

/// Options for a worker without a replica.
#[derive(Clone)]
pub struct RemoteOptions {
    pub node: NodeId,
    pub cluster: Option<ClusterId>,
    pub clock: Clock,
    /// Nodes to contact first. Node id 0 matches any node at that address.
    pub contacts: Vec<Peer>,
    pub remember: SaveContacts,
}

impl fmt::Debug for RemoteOptions {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("RemoteOptions")
            .field("node", &self.node)
            .finish_non_exhaustive()
    }
}

/// A worker's connection to the cluster.
pub(crate) struct Remote {
    pub(crate) options: RemoteOptions,
    pub(crate) clocks: Clocks,
    pub(crate) asking: RequestIds,
    /// Whether the cluster wants this node to restart.
    pub(crate) restarts: watch::Sender<bool>,
    pub(super) instance: Instance,
    /// The last successful announcement of this process. Locked while it makes another.
    pub(super) announced: tokio::sync::Mutex<Option<Node>>,
    network: Arc<dyn Network>,
    leader: watch::Sender<Option<NodeId>>,
    state: Mutex<State>,
    /// Interrupts the current long poll when a caller needs an update immediately.
    hurry: Notify,
}

#[derive(Debug)]
struct State {
    began: Instant,
    answered: Option<Instant>,
    /// The highest log index that a caller is waiting for.
    awaited: u64,
    /// The cluster's format level, if it is too new for this binary.
    unsupported_level: Option<FormatLevel>,
    /// Whether the cluster has sent a catalogue that needs a migration.
    has_seen_old_level: bool,
}

impl fmt::Debug for Remote {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Remote").finish_non_exhaustive()
    }
}

impl Remote {
    pub(crate) fn new(options: RemoteOptions, network: Arc<dyn Network>) -> Self {
        let asking = RequestIds::new(options.node);
        Self {
            instance: Instance {
                started_at: (options.clock)(),
                nonce: asking.nonce(),
            },
            announced: tokio::sync::Mutex::new(None),
            clocks: Clocks::new(options.node, Arc::clone(&options.clock)),
            asking,
            restarts: watch::channel(false).0,
            network,
            leader: watch::channel(None).0,
            state: Mutex::new(State {
                began: Instant::now(),
                answered: None,
                awaited: 0,
                unsupported_level: None,
                has_seen_old_level: false,
            }),
            hurry: Notify::new(),
            options,
        }
    }

    pub(crate) fn leader(&self) -> Option<NodeId> {
        *self.leader.borrow()
    }

    /// The time since the last complete update from the cluster, or since start-up.
    pub(crate) fn silent_for(&self) -> Duration {
        let state = self.state.lock();
        state.answered.unwrap_or(state.began).elapsed()
    }

    pub(crate) fn has_heard(&self) -> bool {
        self.state.lock().answered.is_some()
    }

    pub(super) fn unsupported_level(&self) -> Option<FormatLevel> {
        self.state.lock().unsupported_level
    }

    /// Long-polls the cluster and keeps `replica` up to date. Never returns.
    pub(crate) async fn follow(&self, replica: &Replica) {
        let mut records = BTreeMap::new();
        let mut has = Vec::new();
        let mut voters = Vec::new();
        let mut turn = usize::try_from(self.options.node.0).unwrap_or(0);
        loop {
            let peers = self.peers(replica);
            let Some(peer) = peers.get(turn % peers.len().max(1)) else {
                sleep(RETRY).await;
                continue;
            };
            let question = WorkPoll {
                has: has.clone(),
                leader: self.leader(),
                index: *replica.changes().borrow(),
                awaited: self.state.lock().awaited,
            };
            let within = LONG_POLL_TIMEOUT + LATE_MAX;
            let request = ask(&*self.network, peer, Kind::OwnWork, &question, within);
            let news: Result<WorkUpdate, CallError> = tokio::select! {
                biased;
                news = request => news,
                () = self.hurry.notified() => continue,
            };
            let why = match news {
                Ok(news) if news.index < question.index => "it is behind".to_owned(),
                Ok(news) => match self.take(replica, &mut records, news) {
                    Ok(now) => {
                        has = now;
                        let known = voters_of(replica);
                        if known != voters && !known.is_empty() {
                            (self.options.remember)(&known);
                            voters = known;
                        }
                        continue;
                    }
                    Err(error) => {
                        if let codec::Error::Newer { found } = error {
                            self.state.lock().unsupported_level = Some(found);
                        }
                        error.to_string()
                    }
                },
                Err(error) => error.to_string(),
            };
            debug!(peer = %peer.node, why, "cannot get this worker's updates from a node; trying another");
            turn += 1;
            sleep(RETRY).await;
        }
    }

    /// Merges an update into `records`, and replaces the contents of `replica` once all records
    /// have arrived. Returns the hashes of the records that this worker now has.
    fn take(
        &self,
        replica: &Replica,
        records: &mut BTreeMap<BlobHash, Record>,
        news: WorkUpdate,
    ) -> Result<Vec<BlobHash>, codec::Error> {
        for bytes in news.new {
            records.insert(BlobHash::of(&bytes), codec::decode(&bytes)?);
        }
        let needed: BTreeSet<BlobHash> = news.records.iter().copied().collect();
        records.retain(|hash, _| needed.contains(hash));
        let all: Option<Vec<Record>> = news
            .records
            .iter()
            .map(|hash| records.get(hash).cloned())
            .collect();
        let Some(all) = all else {
            return Ok(records.keys().copied().collect());
        };
        let catalog = Catalog::from_records(all).with_time(news.at);
        if catalog.level() < FormatLevel::PREVIOUS {
            if !std::mem::replace(&mut self.state.lock().has_seen_old_level, true) {
                warn!(
                    "this worker cannot start yet: the cluster's data is too old; upgrade its voters"
                );
            }
            return Ok(news.records);
        }

        self.state.lock().answered = Some(Instant::now());
        self.leader.send_if_modified(|known| {
            let is_new = *known != news.leader;
            *known = news.leader;
            is_new
        });
        replica.replace(catalog, news.index);
        Ok(news.records)
    }

    /// Returns the nodes to poll. Followers are preferred, because if the leader fails, only they
    /// can tell this worker who the new leader is.
    fn peers(&self, replica: &Replica) -> Vec<Peer> {
        let voters = voters_of(replica);
        if voters.is_empty() {
            return self.options.contacts.clone();
        }
        let leader = self.leader();
        let is_other = |peer: &&Peer| Some(peer.node) != leader;
        let others: Vec<Peer> = voters.iter().filter(is_other).cloned().collect();
        if self.silent_for() > LONG_POLL_TIMEOUT + LATE_MAX {
            // The voters' addresses may have changed, so try the initial contacts too.
            return [voters, self.options.contacts.clone()].concat();
        }
        if others.is_empty() { voters } else { others }
    }

    /// Asks the voters in turn, until one answers.
    pub(super) async fn ask_any<Q: Encode + Sync, A: Decode<()>>(
        &self,
        replica: &Replica,
        kind: Kind,
        question: &Q,
        within: Duration,
    ) -> Option<A> {
        for peer in self.peers(replica) {
            if let Ok(answer) = ask(&*self.network, &peer, kind, question, within).await {
                return Some(answer);
            }
        }
        None
    }

    fn leader_peer(&self, replica: &Replica) -> Option<Peer> {
        let leader = self.leader()?;
        voters_of(replica)
            .into_iter()
            .find(|peer| peer.node == leader)
    }

    /// Sends commands to the leader, and waits until this worker sees their effect. Retrying is
    /// safe because the catalogue applies each request only once.
    pub(crate) async fn commit(
        &self,
        replica: &Replica,
        commands: Vec<Vec<u8>>,
    ) -> Result<Vec<Result<Reply, Rejection>>, Error> {
        let forward = |leader: Peer| -> BoxFuture<'_, Result<Committed, Error>> {
            let commands = &commands;
            Box::pin(async move {
                let request = ask(
                    &*self.network,
                    &leader,
                    Kind::Propose,
                    commands,
                    COMMIT_WITHIN,
                );
                let answer = self.unless_replaced(leader.node, request).await;
                batcher::outcome(answer, commands.len())
            })
        };
        let Committed { index, replies } = self.lead(replica, forward).await?;
        self.see(replica, index).await?;
        Ok(replies)
    }

    /// Returns once this worker's records include everything acknowledged before the call.
    pub(crate) async fn linearize(&self, replica: &Replica) -> Result<(), Error> {
        let read = |leader: Peer| -> BoxFuture<'_, Result<u64, Error>> {
            Box::pin(async move {
                let request = ask(&*self.network, &leader, Kind::ReadIndex, &(), COMMIT_WITHIN);
                let index: Result<Result<u64, Failed>, CallError> =
                    self.unless_replaced(leader.node, request).await;
                match index {
                    Ok(index) => index.map_err(Error::from),
                    // A read has no side effects, so it is always safe to retry.
                    Err(_) => Err(Error::NotLeader { leader: None }),
                }
            })
        };
        let index = self.lead(replica, read).await?;
        self.see(replica, index).await
    }

    /// Sends a request to the leader, and retries with backoff across changes of leader.
    async fn lead<'a, T>(
        &self,
        replica: &Replica,
        ask: impl Fn(Peer) -> BoxFuture<'a, Result<T, Error>>,
    ) -> Result<T, Error> {
        let began = Instant::now();
        let mut pause = BACKOFF.first;
        let mut is_unsure = false;
        loop {
            let request = match self.leader_peer(replica) {
                Some(leader) => ask(leader).await,
                None => Err(Error::NotLeader { leader: None }),
            };
            let error = match request {
                Err(error @ (Error::NotLeader { .. } | Error::Timeout)) => error,
                done => return done,
            };
            is_unsure |= matches!(error, Error::Timeout);
            let waited = began.elapsed();
            if is_unsure && waited > COMMIT_WITHIN {
                return Err(Error::Timeout);
            }
            if !is_unsure && waited > LEADER_WITHIN {
                return Err(error);
            }
            sleep(pause).await;
            pause = BACKOFF.after(pause);
        }
    }

    /// Waits for the response of `leader`. Gives up if another node takes over, because the old
    /// leader may never respond.
    async fn unless_replaced<T>(
        &self,
        leader: NodeId,
        answer: impl Future<Output = Result<T, CallError>>,
    ) -> Result<T, CallError> {
        let mut leads = self.leader.subscribe();
        let replaced = leads.wait_for(|now| now.is_some_and(|now| now != leader));
        tokio::select! {
            biased;
            answer = answer => answer,
            _ = replaced => Err(CallError::Lost("the leader changed".to_owned())),
        }
    }

    /// Waits until this worker has seen the entry `index`; [`Error::Timeout`] if that takes too long.
    async fn see(&self, replica: &Replica, index: u64) -> Result<(), Error> {
        let mut changes = replica.changes();
        if *changes.borrow_and_update() >= index {
            return Ok(());
        }
        {
            let mut state = self.state.lock();
            state.awaited = state.awaited.max(index);
        }
        self.hurry.notify_one();
        let seen = changes.wait_for(|seen| *seen >= index);
        match timeout(APPLIED_WITHIN, seen).await {
            Ok(Ok(_)) => Ok(()),
            _ => Err(Error::Timeout),
        }
    }
}

/// The voters, as far as `replica` knows them.
fn voters_of(replica: &Replica) -> Vec<Peer> {
    replica.read(|catalog| {
        let voters = catalog.members().filter(|node| node.role == Role::Voter);
        let voters = voters.filter(|node| !node.address.is_empty());
        let peers = voters.map(|node| Peer {
            node: node.id,
            address: node.address.clone(),
        });
        peers.collect()
    })
}

/// The voters as a member list. A worker doesn't know the other members.
pub(crate) fn members(replica: &Replica) -> Vec<Member> {
    let members = voters_of(replica).into_iter().map(|peer| Member {
        node: peer.node,
        address: peer.address,
        voter: true,
        behind: None,
        answers: None,
    });
    members.collect()
}
