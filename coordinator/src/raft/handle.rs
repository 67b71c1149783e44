//! Handle to the replicated catalogue: propose commands, read state, watch changes.

use std::collections::BTreeSet;
use std::fmt;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use bincode::Encode;
use futures::future::BoxFuture;
use openraft::async_runtime::watch::WatchReceiver;
use parking_lot::{Mutex, MutexGuard};
use protocol::cluster::raft::Kind;
use protocol::codec;
use protocol::format_level::{FormatLevel, FormatLevels};
use protocol::id::{ClusterId, NodeId};
use protocol::time::Timestamp;
use tokio::runtime::Runtime;
use tokio::sync::{broadcast, mpsc, oneshot, watch};
use tokio::time::{Instant, sleep, timeout};
use tracing::{error, info};

use catalog::access::caller::Caller;
use catalog::rejection::Reason;
use catalog::{Catalog, Command, Effect, Reply, Request};

use super::batcher::{self, Proposal};
use super::blocking::blocking;
use super::clock::{ClockSkew, Clocks};
use super::contact::Contact;
use super::exclusion::Exclusion;
use super::format_level::Promise;
use super::idempotency;
use super::membership::{self, Change, Member, Refusal};
use super::network::voter_proof::VerifiedVoters;
use super::network::wire::Failed;
use super::network::{CallError, Network, Peer, ask};
use super::read_index;
use super::request_ids::RequestIds;
use super::state_machine::Replica;
use super::storage::backlog::Backlog;
use super::storage::log_store::LogStore;
use super::storage::snapshots::Snapshots;
use super::thin_worker::remote::{self, Remote};
use super::thin_worker::wakers::Wakers;
use super::types::Raft;
use super::{COMMIT_WITHIN, Clock, RaftTiming};
use crate::offline::Pending;
use crate::offline::folder::Loaded;
use crate::offline::view::View;

pub use super::error::Error;
pub use super::thin_worker::eviction::Eviction;

/// Handle to the catalogue. Cheap to clone.
#[derive(Clone, Debug)]
pub struct Handle {
    inner: Shared,
    /// Whether [`Self::read`] sees the pending items too.
    has_local_view: bool,
}

/// An `Arc<Inner>` behind a trait object.
///
/// Hundreds of futures hold a [`Handle`]. To check that one is `Send`, the compiler would otherwise
/// walk through all of openraft's types, several times for each future.
#[derive(Clone)]
struct Shared(Arc<dyn std::borrow::Borrow<Inner> + Send + Sync>);

impl std::ops::Deref for Shared {
    type Target = Inner;

    fn deref(&self) -> &Inner {
        (*self.0).borrow()
    }
}

impl fmt::Debug for Shared {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        (**self).fmt(f)
    }
}

#[derive(Debug)]
struct Inner {
    node: NodeId,
    replica: Arc<Replica>,
    backend: Backend,
    wakers: Wakers,
    /// The nodes without a current status report.
    offline: Mutex<BTreeSet<NodeId>>,
    exclusion: Mutex<Option<Exclusion>>,
    pending: Pending,
    view: View,
}

#[derive(Debug)]
enum Backend {
    Memory(Memory),
    Raft(Box<Consensus>),
    Remote(Box<Remote>),
}

struct Memory {
    clock: Clock,
    clocks: Clocks,
    /// Index of the last applied entry. The mutex is held while an entry is applied, so that
    /// entries stay in order.
    last: Mutex<u64>,
}

impl fmt::Debug for Memory {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Memory").finish_non_exhaustive()
    }
}

/// The Raft state behind a handle. In-memory and remote catalogues have none.
pub(super) struct Consensus {
    /// The data folder.
    pub(super) dir: PathBuf,
    pub(super) raft: Raft,
    pub(super) proposals: mpsc::Sender<Proposal>,
    pub(super) reads: mpsc::Sender<read_index::Waiting>,
    pub(super) log: LogStore,
    pub(super) snapshots: Arc<Snapshots>,
    pub(super) backlog: Arc<Backlog>,
    pub(super) threads: Threads,
    pub(super) network: Arc<dyn Network>,
    pub(super) asking: RequestIds,
    pub(super) pace: RaftTiming,
    pub(super) clocks: Arc<Clocks>,
    pub(super) levels: FormatLevels,
    pub(super) promise: Promise,
    /// The format level of the snapshot that this process started from; the first if there was none.
    pub(super) snapshot_level: FormatLevel,
    /// The skew of this machine's clock, while it is wrong.
    pub(super) clock_skew: watch::Sender<Option<ClockSkew>>,
    pub(super) contact: Contact,
    pub(super) verified_voters: VerifiedVoters,
    /// Why the cluster has quarantined this node.
    pub(super) quarantined: watch::Sender<Option<String>>,
    /// Whether the cluster wants this node to restart.
    pub(super) restarts: watch::Sender<bool>,
    /// When this node, as the leader, last restarted a node.
    pub(super) last_restart: Mutex<Option<Instant>>,
}

impl fmt::Debug for Consensus {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Consensus").finish_non_exhaustive()
    }
}

/// The tokio runtime that Raft runs on. A runtime must not be dropped inside another one, so a
/// dedicated runtime is shut down in the background.
pub(super) enum Threads {
    /// The runtime of the caller that opened the catalogue.
    Here,
    Lent(tokio::runtime::Handle),
    Own(Mutex<Option<Runtime>>),
}

impl Threads {
    fn stop(&self) {
        if let Self::Own(runtime) = self
            && let Some(runtime) = runtime.lock().take()
        {
            runtime.shutdown_background();
        }
    }

    pub(super) fn handle(&self) -> Option<tokio::runtime::Handle> {
        match self {
            Self::Here => None,
            Self::Lent(threads) => Some(threads.clone()),
            Self::Own(runtime) => {
                let runtime = runtime.lock();
                runtime.as_ref().map(|runtime| runtime.handle().clone())
            }
        }
    }
}

impl Drop for Threads {
    fn drop(&mut self) {
        self.stop();
    }
}

impl Handle {
    /// Creates a catalogue without persistence, for tests of other modules. Its time stays at the
    /// epoch, and it is at the newest format level.
    pub fn in_memory(node: NodeId) -> Self {
        Self::in_memory_at(node, Arc::new(Timestamp::default))
    }

    /// Like [`Self::in_memory`], but takes the catalogue's time from `clock`.
    pub fn in_memory_at(node: NodeId, clock: Clock) -> Self {
        let replica = Replica::new(Catalog::at_level(FormatLevel::NEWEST), 0);
        let memory = Memory {
            clocks: Clocks::new(node, Arc::clone(&clock)).following_all_jumps(),
            clock,
            last: Mutex::new(0),
        };
        let backend = Backend::Memory(memory);
        Self::with_backend(node, Arc::new(replica), backend, Loaded::default())
    }

    pub(super) fn new(
        node: NodeId,
        replica: Arc<Replica>,
        consensus: Consensus,
        items: Loaded,
    ) -> Self {
        Self::with_backend(node, replica, Backend::Raft(Box::new(consensus)), items)
    }

    pub(super) fn new_remote(remote: Remote) -> Self {
        let node = remote.options.node;
        let replica = Replica::new(Catalog::at_level(FormatLevel::PREVIOUS), 0);
        let backend = Backend::Remote(Box::new(remote));
        Self::with_backend(node, Arc::new(replica), backend, Loaded::default())
    }

    fn with_backend(node: NodeId, replica: Arc<Replica>, backend: Backend, items: Loaded) -> Self {
        Self {
            inner: Shared(Arc::new(Inner {
                node,
                wakers: Wakers::new(replica.effects()),
                pending: Pending::new(items, Arc::clone(&replica)),
                view: View::default(),
                replica,
                backend,
                offline: Mutex::default(),
                exclusion: Mutex::default(),
            })),
            has_local_view: false,
        }
    }

    /// Returns a handle for serving users. Its [`Self::read`] sees the replica plus the pending
    /// items, and its proposals fail at once while this node is disconnected.
    #[must_use]
    pub fn with_local_view(&self) -> Self {
        Self {
            has_local_view: true,
            ..self.clone()
        }
    }

    /// Returns a handle whose [`Self::read`] sees only the replica.
    #[must_use]
    pub fn without_local_view(&self) -> Self {
        Self {
            has_local_view: false,
            ..self.clone()
        }
    }

    /// The uploads and sessions that are waiting to sync.
    pub fn pending(&self) -> &Pending {
        &self.inner.pending
    }

    /// Disconnects or reconnects an in-memory catalogue, for tests of other modules.
    ///
    /// # Panics
    /// The catalogue isn't in memory.
    pub fn simulate_outage(&self, is_disconnected: bool) {
        assert!(self.is_in_memory(), "only for in-memory catalogues");
        let since = is_disconnected.then(|| self.time_of_day());
        self.pending().set_disconnected_since(since);
    }

    pub(super) fn reported_exclusion(&self) -> MutexGuard<'_, Option<Exclusion>> {
        self.inner.exclusion.lock()
    }

    pub(super) fn is_in_memory(&self) -> bool {
        matches!(self.inner.backend, Backend::Memory(_))
    }

    pub(crate) fn replica(&self) -> &Replica {
        &self.inner.replica
    }

    /// Ensures that the replica still has its current content after a restart without a leader.
    pub(crate) async fn persist_replica(&self) -> std::io::Result<()> {
        match self.consensus() {
            Some(consensus) => consensus.log.flush_committed().await,
            None => Ok(()),
        }
    }

    /// Saves a user's request from waiting for a leader that is known to be unreachable.
    pub(super) fn check_connected(&self) -> Result<(), Error> {
        if (self.has_local_view || self.is_in_memory()) && self.is_disconnected() {
            return Err(Error::NotLeader { leader: None });
        }
        Ok(())
    }

    /// Id of this node.
    pub fn node(&self) -> NodeId {
        self.inner.node
    }

    /// The cluster that this catalogue belongs to, as set when it was created.
    pub fn cluster(&self) -> Option<ClusterId> {
        match &self.inner.backend {
            Backend::Memory(_) => None,
            Backend::Raft(consensus) => consensus.log.cluster(),
            Backend::Remote(remote) => remote.options.cluster,
        }
    }

    /// Whether this node is the leader. Only a hint, since it may be outdated.
    pub fn is_leader(&self) -> bool {
        self.leader() == Some(self.inner.node)
    }

    /// The leader known to this node; `None` once a majority has been unreachable for a few
    /// seconds.
    pub fn leader(&self) -> Option<NodeId> {
        match &self.inner.backend {
            Backend::Memory(_) => self.has_majority().then_some(self.inner.node),
            Backend::Remote(remote) => remote.leader().filter(|_| self.has_majority()),
            Backend::Raft(consensus) if consensus.contact.is_lost() || self.is_disk_full() => None,
            Backend::Raft(consensus) => {
                let metrics = consensus.raft.metrics();
                let leader = metrics.borrow_watched().current_leader;
                leader.map(NodeId)
            }
        }
    }

    /// Whether Raft has stopped because the data disk is full. The catalogue can still be read, but
    /// it no longer changes.
    pub fn is_disk_full(&self) -> bool {
        let running = self.raft().map(batcher::check_running);
        matches!(running, Some(Err(error)) if error.is_disk_full())
    }

    /// Commits `command` for `caller` on a majority of voters and returns its reply. The command is
    /// applied only once, even if it has to be sent to several leaders in turn.
    ///
    /// Calling this again after a timeout is a new request. Only the ids and epochs in the command
    /// then prevent a duplicate effect.
    ///
    /// # Errors
    ///
    /// [`Error::Rejected`] if the catalogue rejects the command or it is too large. After
    /// [`Error::Timeout`], the command may or may not have taken effect.
    pub fn propose(&self, caller: Caller, command: Command) -> BoxFuture<'_, Result<Reply, Error>> {
        self.propose_all(caller, vec![command])
    }

    /// Commits `command` in one log entry.
    pub(super) fn commit(
        &self,
        caller: Caller,
        command: Command,
    ) -> BoxFuture<'_, Result<Reply, Error>> {
        Box::pin(async move {
            // Allocate a request id. It counts as pending until the reply arrives or the caller
            // drops this future.
            let asking = match &self.inner.backend {
                Backend::Memory(_) => None,
                Backend::Raft(consensus) => Some(&consensus.asking),
                Backend::Remote(remote) => Some(&remote.asking),
            };
            let open = asking.map(RequestIds::open);
            let request = Request {
                id: open.as_ref().map(|open| open.id),
                once: idempotency::next(),
                by: caller.by(),
                command,
            };
            let level = match &request.command {
                Command::RaiseLevel(raise) => raise.to,
                _ => self.level(),
            };
            let encoded = match codec::encode_at(level, &request) {
                Ok(encoded) => encoded,
                Err(codec::Error::TooLarge { size, .. }) => return Err(batcher::too_large(size)),
                Err(codec::Error::NeedsLevel { needed }) => {
                    return Err(Error::Rejected(Reason::NeedsLevel { needed, level }.into()));
                }
                Err(error) => return Err(Error::Storage(error.to_string())),
            };
            let (proposal, outcome) = Proposal::new(vec![encoded])?;
            let consensus = match &self.inner.backend {
                Backend::Memory(memory) => return self.apply_in_memory(memory, request),
                Backend::Raft(consensus) => consensus,
                Backend::Remote(remote) => {
                    let commands = proposal.into_commands();
                    let mut replies = remote.commit(&self.inner.replica, commands).await?;
                    return Ok(replies.pop().expect("one command, one reply")?);
                }
            };
            // Fail early if Raft has already stopped. If it stops after this check, the outcome is
            // unknown.
            batcher::check_running(&consensus.raft)?;
            consensus
                .proposals
                .send(proposal)
                .await
                .map_err(|_| Error::Closed)?;
            // Allow one commit timeout for the commands ahead in the queue, and one for this
            // command.
            let mut committed = match timeout(2 * COMMIT_WITHIN, outcome).await {
                // The process or the batcher stopped before there was a reply.
                Ok(Ok(Err(Error::Timeout)) | Err(_)) | Err(_) => return Err(self.no_reply()),
                Ok(Ok(outcome)) => outcome?,
            };
            Ok(committed.replies.pop().expect("one command, one reply")?)
        })
    }

    /// The error for a proposal that got no reply. With several voters it is a timeout even if this
    /// node's disk is full, because the others may have committed the command.
    fn no_reply(&self) -> Error {
        let Backend::Raft(consensus) = &self.inner.backend else {
            return Error::Timeout;
        };
        let metrics = consensus.raft.metrics();
        let voters = metrics
            .borrow_watched()
            .membership_config
            .membership()
            .voter_ids()
            .count();
        match batcher::check_running(&consensus.raft) {
            Err(error) if voters == 1 && error.is_disk_full() => error,
            _ => Error::Timeout,
        }
    }

    fn apply_in_memory(&self, memory: &Memory, request: Request) -> Result<Reply, Error> {
        let mut last = memory.last.lock();
        *last += 1;
        let at = (memory.clock)().max(self.replica().read(Catalog::at));
        let mut replies = self.inner.replica.apply(*last, at, vec![request]);
        Ok(replies.pop().expect("one command, one reply")?)
    }

    /// The catalogue's time, which decides when leases, tokens and uploads expire. It never goes
    /// back, so it can be ahead of wall-clock time if the cluster once followed a fast clock.
    pub fn now(&self) -> Timestamp {
        let newest = self.replica().read(Catalog::at);
        let (clocks, voters) = self.clocks();
        clocks.now(&voters, newest)
    }

    /// Wall-clock time according to a majority of the voters.
    pub fn time_of_day(&self) -> Timestamp {
        let (clocks, voters) = self.clocks();
        clocks.time_of_day(&voters)
    }

    /// Records that the clock of `node` currently reads `at`. Clocks of pool workers are ignored.
    pub fn record_clock(&self, node: NodeId, at: Timestamp) {
        if !node.is_pool_worker() {
            self.clocks().0.hear(node, at);
        }
    }

    /// Sets the nodes that have no current status report. Raft alone can't tell which are offline:
    /// only the leader contacts all members, and workers without a replica are not members.
    pub fn set_offline(&self, mut nodes: BTreeSet<NodeId>) {
        nodes.remove(&self.inner.node);
        let mut offline = self.inner.offline.lock();
        if *offline != nodes {
            *offline = nodes;
            drop(offline);
            self.pending().announce_all();
        }
    }

    /// The nodes that have no current status report, or that don't respond to Raft.
    pub fn offline_nodes(&self) -> BTreeSet<NodeId> {
        self.offline(&self.members())
    }

    /// The Raft term known to this node, which rises with every election; `None` without a replica.
    pub fn term(&self) -> Option<u64> {
        let metrics = self.raft()?.metrics();
        let term = metrics.borrow_watched().current_term;
        Some(term)
    }

    /// The nodes that are offline. Where Raft knows whether a member responds, that decides.
    pub(crate) fn offline(&self, members: &[Member]) -> BTreeSet<NodeId> {
        let mut offline = self.inner.offline.lock().clone();
        for member in members {
            match member.answers {
                Some(true) => offline.remove(&member.node),
                Some(false) => offline.insert(member.node),
                None => continue,
            };
        }
        offline
    }

    pub(super) fn wakers(&self) -> &Wakers {
        &self.inner.wakers
    }

    pub(super) fn clocks(&self) -> (&Clocks, BTreeSet<NodeId>) {
        match &self.inner.backend {
            Backend::Memory(memory) => (&memory.clocks, BTreeSet::from([self.inner.node])),
            Backend::Raft(consensus) => (&consensus.clocks, membership::voters(&consensus.raft)),
            Backend::Remote(remote) => {
                let voters = remote::members(&self.inner.replica).into_iter();
                (&remote.clocks, voters.map(|voter| voter.node).collect())
            }
        }
    }

    /// Reads the local replica of the catalogue, or the [local view](Self::with_local_view). The
    /// closure sees one state, and doesn't delay `apply`. A long one belongs on a blocking thread.
    ///
    /// `reader` must not read the catalogue again, not even through [`Self::level`] or
    /// [`Self::now`]: that can deadlock.
    pub fn read<T>(&self, reader: impl FnOnce(&Catalog) -> T) -> T {
        let mut reader = Some(reader);
        let mut result = None;
        self.read_dyn(&mut |catalog| {
            if let Some(reader) = reader.take() {
                result = Some(reader(catalog));
            }
        });
        result.expect("the reader is always called")
    }

    /// Not generic, so that it isn't compiled again for each of the hundreds of readers.
    fn read_dyn(&self, reader: &mut dyn FnMut(&Catalog)) {
        if self.has_local_view {
            self.inner.view.read(self, reader);
        } else {
            self.inner.replica.read(reader);
        }
    }

    /// Returns once the local replica includes everything acknowledged before the call.
    ///
    /// # Errors
    /// [`Error::NotLeader`] if no leader responds; [`Error::Timeout`] if the local replica lags.
    pub fn linearize(&self) -> BoxFuture<'_, Result<(), Error>> {
        Box::pin(async move {
            self.check_connected()?;
            if let Some(remote) = self.remote() {
                return remote.linearize(&self.inner.replica).await;
            }
            let Some(consensus) = self.consensus() else {
                return Ok(());
            };
            batcher::check_running(&consensus.raft)?;
            let (sender, receiver) = oneshot::channel();
            let sent = consensus.reads.send(sender).await;
            sent.map_err(|_| Error::Closed)?;
            // Allow one commit timeout for the read rounds that are already running, and one for
            // this read.
            match timeout(2 * COMMIT_WITHIN, receiver).await {
                Ok(Ok(done)) => done,
                Ok(Err(_)) => Err(Error::Closed),
                Err(_) => Err(Error::Timeout),
            }
        })
    }

    /// Members of the cluster as seen by this node, itself included.
    pub fn members(&self) -> Vec<Member> {
        match &self.inner.backend {
            Backend::Memory(_) => vec![Member {
                node: self.inner.node,
                address: String::new(),
                voter: true,
                behind: Some(0),
                answers: Some(true),
            }],
            Backend::Raft(consensus) => membership::members(&consensus.raft, consensus.pace),
            Backend::Remote(_) => remote::members(&self.inner.replica),
        }
    }

    /// Makes one membership change, through the current leader. Waits for another change that is
    /// in progress.
    ///
    /// # Errors
    ///
    /// [`Error::Membership`] if the change is refused, in which case nothing changed.
    pub fn change(&self, change: Change) -> BoxFuture<'_, Result<(), Error>> {
        Box::pin(async move {
            let Some(consensus) = self.consensus() else {
                return Err(Error::Storage(
                    "this node has no copy of the catalogue".to_owned(),
                ));
            };
            let start = Instant::now();
            loop {
                let done = if self.is_leader() {
                    let Consensus {
                        raft, pace, clocks, ..
                    } = consensus;
                    membership::apply_change(raft, *pace, clocks, change.clone()).await
                } else {
                    self.ask_leader(consensus, Kind::Change, &change).await
                };
                match done {
                    // The leader is changing, or its reconciler is making a change, often this one.
                    Err(Error::NotLeader { .. } | Error::Membership(Refusal::InProgress))
                        if start.elapsed() < COMMIT_WITHIN =>
                    {
                        sleep(CHANGE_RETRY).await;
                    }
                    // A new leader has not heard from all voters yet, and demoting the leader
                    // always makes one.
                    Err(Error::Membership(Refusal::LosesQuorum { .. }))
                        if start.elapsed() < consensus.pace.silent_after() =>
                    {
                        sleep(CHANGE_RETRY).await;
                    }
                    done => return done,
                }
            }
        })
    }

    /// Forwards a request to the leader, which must be another node.
    pub(super) async fn ask_leader(
        &self,
        consensus: &Consensus,
        kind: Kind,
        request: &impl Encode,
    ) -> Result<(), Error> {
        let Some(leader) = self.leader_elsewhere() else {
            return Err(Error::NotLeader { leader: None });
        };
        let within = 2 * COMMIT_WITHIN;
        match ask(&*consensus.network, &leader, kind, request, within).await {
            Ok(done) => Result::<(), Failed>::map_err(done, Error::from),
            Err(CallError::Unreachable(_)) => Err(Error::NotLeader { leader: None }),
            Err(CallError::Lost(_)) => Err(Error::Timeout),
        }
    }

    /// Transfers leadership to another voter. Does nothing unless this node is the leader.
    ///
    /// # Errors
    ///
    /// No other voter responds, or none took over in time.
    pub fn transfer_leadership(&self) -> BoxFuture<'_, Result<(), Error>> {
        Box::pin(async move {
            match self.consensus() {
                Some(consensus) if self.is_leader() => {
                    let Consensus {
                        raft, pace, clocks, ..
                    } = consensus;
                    membership::transfer_leadership(raft, *pace, clocks)
                        .await
                        .map(drop)
                }
                _ => Ok(()),
            }
        })
    }

    /// Address of the leader, if it is another node.
    fn leader_elsewhere(&self) -> Option<Peer> {
        let node = self.leader().filter(|&id| id != self.inner.node)?;
        let members = self.members();
        let member = members.into_iter().find(|member| member.node == node)?;
        Some(Peer {
            node,
            address: member.address,
        })
    }

    /// Returns a receiver for the index of the last applied log entry. It is notified of every
    /// change, and also of changes to pending items, which leave the index as it is.
    pub fn changes(&self) -> watch::Receiver<u64> {
        self.inner.replica.changes()
    }

    /// A number that increases with every change to the replica or to the pending items.
    pub fn view_version(&self) -> u64 {
        *self.changes().borrow() + self.pending().revision()
    }

    /// Subscribes to changes of individual entities. A slow receiver gets an error if it has missed
    /// some.
    pub fn effects(&self) -> broadcast::Receiver<Effect> {
        self.inner.replica.effects()
    }

    /// Writes a snapshot of everything applied so far and returns its file. The file is deleted
    /// after two newer snapshots, so copy it at once.
    pub fn snapshot(&self) -> BoxFuture<'_, Result<PathBuf, Error>> {
        Box::pin(async move {
            let Some(consensus) = self.consensus() else {
                return Err(Error::Storage(
                    "this node has no copy of the catalogue".to_owned(),
                ));
            };
            let applied = consensus.raft.metrics().borrow_watched().last_applied;
            let written = async {
                loop {
                    // Trigger the snapshot on every attempt, because openraft ignores the trigger
                    // while it is still writing an older one.
                    consensus.raft.trigger().snapshot().await?;
                    let wait = consensus.raft.wait(Some(SNAPSHOT_RETRY));
                    let reached = wait.metrics(|m| m.snapshot >= applied, "snapshot").await;
                    if reached.is_ok() {
                        return Ok::<_, Error>(());
                    }
                }
            };
            timeout(SNAPSHOT_WITHIN, written)
                .await
                .map_err(|_| Error::Timeout)??;
            let snapshots = Arc::clone(&consensus.snapshots);
            match blocking(move || snapshots.newest()).await {
                Ok(Some((_, file))) => Ok(file.path),
                Ok(None) => Err(Error::Storage("no snapshot was written".to_owned())),
                Err(error) => Err(Error::Storage(error.to_string())),
            }
        })
    }

    /// The Raft instance, for serving requests from other nodes.
    pub fn raft(&self) -> Option<&Raft> {
        self.consensus().map(|c| &c.raft)
    }

    /// The runtime for serving requests from other nodes; `None` if Raft has no dedicated runtime,
    /// or has stopped.
    pub fn runtime(&self) -> Option<tokio::runtime::Handle> {
        self.consensus()?.threads.handle()
    }

    /// Returns a receiver that gets the reason when the cluster quarantines this node. The node
    /// must then stop.
    pub(super) fn quarantined(&self) -> Option<watch::Receiver<Option<String>>> {
        self.consensus().map(|c| c.quarantined.subscribe())
    }

    /// Stops this replica. When this returns, everything acknowledged is on disk, and the folder
    /// can be opened again. Later proposals fail with [`Error::Closed`].
    pub fn shutdown(&self) -> BoxFuture<'_, ()> {
        Box::pin(async move {
            let Some(consensus) = self.consensus() else {
                return;
            };
            if let Err(error) = consensus.raft.shutdown().await {
                error!(%error, "raft did not stop cleanly");
            }
            // Fails only if the log is closed already, or the writer has logged an error.
            drop(consensus.log.flush_committed().await);
            let log = consensus.log.clone();
            // Close the log on a blocking thread, because closing waits for the writer thread to
            // exit.
            let closed = blocking(move || {
                log.close();
                Ok(())
            });
            if closed.await.is_err() {
                error!("the log was not closed cleanly");
            }
            consensus.threads.stop();
            info!(node = %self.inner.node, "catalogue closed");
        })
    }

    pub(super) fn consensus(&self) -> Option<&Consensus> {
        match &self.inner.backend {
            Backend::Memory(_) | Backend::Remote(_) => None,
            Backend::Raft(consensus) => Some(consensus),
        }
    }

    /// The connection to the cluster, if this node is a worker without a replica.
    pub(super) fn remote(&self) -> Option<&Remote> {
        match &self.inner.backend {
            Backend::Memory(_) | Backend::Raft(_) => None,
            Backend::Remote(remote) => Some(remote),
        }
    }

    /// Whether this node is a worker without a replica, which has only the records of its own work.
    pub fn has_no_replica(&self) -> bool {
        self.remote().is_some()
    }

    /// Keeps the records of a worker without a replica up to date. Never returns.
    pub(super) async fn follow(&self, remote: &Remote) {
        remote.follow(&self.inner.replica).await;
    }
}

/// Delay between attempts at a membership change during a change of leader.
const CHANGE_RETRY: Duration = Duration::from_millis(50);
/// Timeout for writing a snapshot. With a million videos it takes seconds.
const SNAPSHOT_WITHIN: Duration = Duration::from_mins(2);
/// Delay between requests for the same snapshot.
const SNAPSHOT_RETRY: Duration = Duration::from_millis(250);
