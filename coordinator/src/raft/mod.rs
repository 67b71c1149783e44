//! Replicated catalogue: openraft with its log on sled, and snapshots as files.
//!
//! `open` starts this node's replica and returns a [`Handle`] for the rest of the node and a
//! [`Service`] to run. A proposal passes through the batcher into openraft, and from there to the
//! log on disk and to the other voters. Once committed, it is applied to the state machine, which
//! is the catalogue in memory.
//!
//! Async functions for other crates return boxed futures. The body of an `async fn` is compiled
//! where it is awaited, so each of those crates would compile openraft again.

pub mod error;
mod exclusion;
pub mod handle;

pub mod scheduling;

mod batcher;
mod clock;
mod clock_watch;
mod contact;
pub mod expiry;
pub mod format_level;
pub mod idempotency;
pub mod leader_task;
pub mod proxy_rules;
mod read_index;
mod request_ids;
mod restart;
pub(crate) mod state_machine;
mod transaction;

pub mod membership;
pub mod network;
mod worker_commands;

mod backup;

pub(crate) mod blocking;
pub mod storage;
pub mod stringouts;
pub(crate) mod thin_worker;
pub mod types;

use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use openraft::{BasicNode, Config, SnapshotPolicy};
use parking_lot::Mutex;
use protocol::format_level::{FormatLevel, FormatLevels};
use protocol::id::{ClusterId, NodeId};
use protocol::time::Timestamp;
use tokio::sync::{mpsc, watch};
use tokio_util::sync::CancellationToken;
use tracing::{debug, info, warn};

use crate::offline::folder::{self, Loaded};
use batcher::Batcher;
use clock::Clocks;
use contact::Contact;
use handle::{Consensus, Threads};
use network::Links;
use network::voter_proof::VerifiedVoters;
use read_index::ReadBatcher;
use request_ids::RequestIds;
use storage::backlog::{Backlog, pause_after_snapshot};
use storage::writer::Writer;

pub use backup::{Backup, Stopped};
pub use batcher::gather;
pub use clock::ClockSkew;
pub use error::{Error, OpenError};
pub use exclusion::Exclusion;
pub use format_level::Promise;
pub use format_level::migration::MakeBackup;
pub use handle::{Eviction, Handle};
pub use membership::{Change, Member, Refusal};
pub use network::{CallError, Network, NoPeers, Peer};
pub use state_machine::Machine;
pub use storage::disk::{Disk, Durability};
pub use storage::log_store::LogStore;
pub use storage::record::ENTRY_MAX;
pub use storage::snapshots::{SnapshotFile, Snapshots};
pub use storage::space::{RESERVE_FILE, release_reserve, space_needed, wait_for_space};
pub use thin_worker::remote::{RemoteOptions, SaveContacts};
pub use types::{Batch, Raft, Replies, TypeConfig};

/// Returns this machine's wall-clock time.
pub type Clock = Arc<dyn Fn() -> Timestamp + Send + Sync>;

/// After this time, the outcome of a commit is reported as unknown.
const COMMIT_WITHIN: Duration = Duration::from_secs(10);
/// Time limit for a single node to read its log, elect itself and commit one entry.
const RECOVER_WITHIN: Duration = Duration::from_secs(30);
/// Time limit for the snapshot at a clean stop, which can have to wait for an earlier one.
const STOP_SNAPSHOT_WITHIN: Duration = Duration::from_secs(40);
/// How long [`Service::run`] can take after its shutdown. The packaged service units allow a
/// minute for the whole node.
pub const STOP_WITHIN: Duration = STOP_SNAPSHOT_WITHIN.saturating_add(Duration::from_secs(5));

/// Options for opening the catalogue.
#[derive(Clone)]
pub struct Options {
    /// Data folder of the node, in which `raft/`, `snap/` and `offline/` are created.
    pub dir: PathBuf,
    pub node: NodeId,
    /// Address at which peers reach this node.
    pub address: String,
    /// The id of the cluster. It is stored at the first start, and later starts with a different id
    /// are refused.
    pub cluster: Option<ClusterId>,
    /// Whether a node with an empty log forms a new single-node cluster, instead of waiting to be
    /// added to one.
    pub bootstrap: bool,
    pub clock: Clock,
    /// Maximum number of entries between snapshots.
    pub snapshot_every: u64,
    /// Time spent applying entries after which a snapshot is due, for each 100,000 files. This
    /// bounds the replay after a crash.
    pub snapshot_after: Duration,
    /// Number of log entries from before the newest snapshot that are kept in memory for lagging
    /// followers.
    pub keep_entries: u64,
    pub durability: Durability,
    pub pace: RaftTiming,
    /// The format levels that this binary supports.
    pub levels: FormatLevels,
    pub promise: Promise,
    /// The format level of a new cluster. Only tests of upgrades choose another than the newest.
    pub first_level: FormatLevel,
    /// The runtime for Raft, or `None` to create one with two threads. Long tasks must not run on
    /// it.
    pub threads: Option<tokio::runtime::Handle>,
}

/// Heartbeat and election timing, which determines how soon an unresponsive leader is replaced.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RaftTiming {
    /// Interval of the leader's heartbeats.
    pub heartbeat_ms: u64,
    /// Lower bound of the random election delay; `election_max_ms` is the upper bound. A voter
    /// starts an election after hearing nothing from the leader for `election_max_ms` plus this
    /// delay. The randomness keeps voters from becoming candidates at the same time.
    pub election_min_ms: u64,
    pub election_max_ms: u64,
}

impl Default for RaftTiming {
    /// Elects a new leader within 1.1 to 1.5 s. A round trip must take less than two heartbeat
    /// intervals.
    fn default() -> Self {
        Self {
            heartbeat_ms: 150,
            election_min_ms: 450,
            election_max_ms: 700,
        }
    }
}

impl RaftTiming {
    /// Time without a heartbeat after which the leader is suspected to have failed.
    fn unsure_after(self) -> Duration {
        Duration::from_millis(2 * self.heartbeat_ms + 50)
    }

    /// Time without a response after which a member counts as down.
    fn silent_after(self) -> Duration {
        Duration::from_millis(2 * self.election_max_ms)
    }
}

impl Options {
    pub fn new(dir: impl Into<PathBuf>, node: NodeId, clock: Clock) -> Self {
        Self {
            dir: dir.into(),
            node,
            address: String::new(),
            cluster: None,
            bootstrap: true,
            clock,
            snapshot_every: 50_000,
            snapshot_after: Duration::from_secs(2),
            keep_entries: 2_000,
            durability: Durability::Power,
            pace: RaftTiming::default(),
            levels: FormatLevels::OWN,
            promise: Arc::new(|_| Ok(())),
            first_level: FormatLevel::NEWEST,
            threads: None,
        }
    }

    fn raft_config(&self) -> Config {
        Config {
            cluster_name: "reelmesh".to_owned(),
            heartbeat_interval: self.pace.heartbeat_ms,
            election_timeout_min: self.pace.election_min_ms,
            election_timeout_max: self.pace.election_max_ms,
            max_payload_entries: 300,
            snapshot_policy: SnapshotPolicy::LogsSinceLast(self.snapshot_every),
            max_in_snapshot_log_to_keep: self.keep_entries,
            replication_lag_threshold: 100,
            // Pre-vote keeps a node that rejoins with a higher term from deposing a working leader.
            enable_pre_vote: Some(true),
            // Leader restore must stay off, because it loses acknowledged writes. After a power
            // failure, the other voters may have committed entries that this leader had not yet
            // synced to its own disk. If it continued to lead in the same term, it would replace
            // them with different entries.
            enable_leader_restore: Some(false),
            // The interval covers the leader's lease plus the longest election timeout.
            quorum_loss_probe_interval: Some(2 * self.pace.election_max_ms),
            ..Config::default()
        }
    }
}

impl std::fmt::Debug for Options {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Options")
            .field("dir", &self.dir)
            .field("node", &self.node)
            .field("cluster", &self.cluster)
            .finish_non_exhaustive()
    }
}

/// Persistent state: the log, the state machine, and its snapshots.
type Storage = (LogStore, Machine, Arc<Snapshots>);

/// Loads and checks the log and the state machine. Blocks.
pub fn open_storage(options: &Options) -> Result<Storage, OpenError> {
    let database = storage::disk::open_database(&options.dir.join("raft"), options.durability)?;
    load_storage(options, Box::new(database), Writer::start)
}

/// The node and the cluster that the log in the data folder `dir` belongs to; `None` if it names no
/// node. The node must not be running. Blocks.
///
/// # Errors
/// The log is in use or damaged.
pub fn log_owner(dir: &Path) -> Result<Option<(NodeId, Option<ClusterId>)>, OpenError> {
    let dir = dir.join("raft");
    let database = storage::disk::open_database(&dir, Durability::default())?;
    let owner = storage::log_store::owner(&database, &dir)?;
    Ok(owner.map(|owner| (owner.node, owner.cluster)))
}

fn load_storage(
    options: &Options,
    disk: Box<dyn Disk>,
    write: impl FnOnce(Box<dyn Disk>, storage::writer::Position) -> io::Result<Writer>,
) -> Result<Storage, OpenError> {
    let (snapshots, loaded) = Snapshots::open(&options.dir.join("snap"))?;
    let snapshots = Arc::new(snapshots);
    let log = LogStore::open(
        &options.dir.join("raft"),
        disk,
        (options.node, options.cluster),
        Arc::clone(&snapshots),
        write,
    )?;
    let newest = options.levels.newest;
    let machine = Machine::new(
        log.clone(),
        Arc::clone(&snapshots),
        loaded,
        newest,
        options.snapshot_after,
    );
    if let Some(purged) = log.purged()
        && machine
            .applied()
            .is_none_or(|applied| applied.index < purged.index)
    {
        return Err(OpenError::damaged(
            &options.dir,
            &format!(
                "the log starts after entry {}, and no intact snapshot covers the earlier entries",
                purged.index
            ),
        ));
    }
    Ok((log, machine, snapshots))
}

/// Opens this node's replica and joins the cluster. A cluster of one node is ready for proposals
/// when this returns, and its catalogue includes everything that was acknowledged.
pub fn open(
    options: Options,
    network: impl Network,
) -> BoxFuture<'static, Result<(Handle, Service), OpenError>> {
    open_with(options, Arc::new(network))
}

/// The body of [`open`]. It is not generic, so the future is compiled once in this crate rather
/// than in each caller.
fn open_with(
    options: Options,
    network: Arc<dyn Network>,
) -> BoxFuture<'static, Result<(Handle, Service), OpenError>> {
    Box::pin(start_on_threads(options, network))
}

async fn start_on_threads(
    options: Options,
    network: Arc<dyn Network>,
) -> Result<(Handle, Service), OpenError> {
    // Raft gets dedicated threads: rendering saturates the machine, and heartbeats must not queue
    // behind other tasks.
    let threads = match &options.threads {
        Some(lent) => Threads::Lent(lent.clone()),
        None => Threads::Own(Mutex::new(Some(
            tokio::runtime::Builder::new_multi_thread()
                .worker_threads(2)
                .thread_name("raft")
                .enable_all()
                .build()
                .map_err(OpenError::io("start the threads for", &options.dir))?,
        ))),
    };
    let opening = options.clone();
    let opened = threads.handle().expect("just made").spawn(async move {
        let opened = opening.clone();
        // The storage comes first, because it locks the data folder.
        let load = move || Ok::<_, OpenError>((open_storage(&opened)?, folder::load(&opened.dir)?));
        let (storage, items) = tokio::task::spawn_blocking(load)
            .await
            .map_err(|error| OpenError::Raft(error.to_string()))??;
        start(opening, storage, items, network).await
    });
    let started = opened.await;
    let started = started.map_err(|error| OpenError::Raft(error.to_string()))??;
    started.into_parts(&options, threads).await
}

/// As [`open`], but on the current runtime and with the log on `disk`. For simulations, in which
/// everything must run on one thread. Snapshots and pending items are still files in `options.dir`.
pub fn open_here(
    options: Options,
    disk: Box<dyn Disk>,
    network: impl Network,
) -> BoxFuture<'static, Result<(Handle, Service), OpenError>> {
    open_here_with(options, disk, Arc::new(network))
}

fn open_here_with(
    options: Options,
    disk: Box<dyn Disk>,
    network: Arc<dyn Network>,
) -> BoxFuture<'static, Result<(Handle, Service), OpenError>> {
    Box::pin(start_here(options, disk, network))
}

async fn start_here(
    options: Options,
    disk: Box<dyn Disk>,
    network: Arc<dyn Network>,
) -> Result<(Handle, Service), OpenError> {
    let storage = load_storage(&options, disk, |disk, position| {
        Ok(Writer::start_task(disk, position))
    })?;
    let items = folder::load(&options.dir)?;
    let started = start(options.clone(), storage, items, network).await?;
    started.into_parts(&options, Threads::Here).await
}

/// Opens the catalogue on a worker without a replica. It is empty until a voter has responded.
pub fn open_remote(options: RemoteOptions, network: impl Network) -> (Handle, Service) {
    let remote = thin_worker::remote::Remote::new(options, Arc::new(network));
    let handle = Handle::new_remote(remote);
    let service = Service {
        handle: handle.clone(),
    };
    (handle, service)
}

struct Started {
    raft: Raft,
    replica: Arc<state_machine::Replica>,
    proposals: mpsc::Sender<batcher::Proposal>,
    reads: mpsc::Sender<read_index::Waiting>,
    log: LogStore,
    snapshots: Arc<Snapshots>,
    backlog: Arc<Backlog>,
    network: Arc<dyn Network>,
    clocks: Arc<Clocks>,
    items: Loaded,
    snapshot_level: FormatLevel,
}

impl Started {
    async fn into_parts(
        self,
        options: &Options,
        threads: Threads,
    ) -> Result<(Handle, Service), OpenError> {
        let consensus = Consensus {
            dir: options.dir.clone(),
            raft: self.raft,
            proposals: self.proposals,
            reads: self.reads,
            log: self.log,
            snapshots: self.snapshots,
            backlog: self.backlog,
            threads,
            network: self.network,
            asking: RequestIds::new(options.node),
            pace: options.pace,
            clocks: self.clocks,
            levels: options.levels,
            promise: Arc::clone(&options.promise),
            clock_skew: watch::channel(None).0,
            contact: Contact::default(),
            verified_voters: VerifiedVoters::default(),
            snapshot_level: self.snapshot_level,
            quarantined: watch::channel(None).0,
            restarts: watch::channel(false).0,
            last_restart: Mutex::default(),
        };
        let handle = Handle::new(options.node, self.replica, consensus, self.items);
        if options.bootstrap {
            let created = handle.start_cluster_at(options.first_level).await;
            created.map_err(|error| OpenError::Raft(error.to_string()))?;
        }

        let service = Service {
            handle: handle.clone(),
        };
        Ok((handle, service))
    }
}

async fn start(
    options: Options,
    (log, machine, snapshots): Storage,
    items: Loaded,
    network: Arc<dyn Network>,
) -> Result<Started, OpenError> {
    let failed = |error: &dyn std::fmt::Display| OpenError::Raft(error.to_string());
    let config = options.raft_config().validate().map_err(|e| failed(&e))?;
    let node = options.node;
    let replica = machine.replica();
    let snapshot_level = replica.read(catalog::Catalog::level);
    let backlog = machine.backlog();
    let links = Links::new(Arc::clone(&network));
    let raft = Raft::new(
        node.0,
        Arc::new(config),
        links.clone(),
        log.clone(),
        machine,
    )
    .await
    .map_err(|e| failed(&e))?;
    links.forget_former_members(&raft);
    let alone = if raft.is_initialized().await.map_err(|e| failed(&e))? {
        let voters = raft
            .with_raft_state(|state| {
                state
                    .membership_state
                    .effective()
                    .voter_ids()
                    .collect::<Vec<_>>()
            })
            .await
            .map_err(|e| failed(&e))?;
        let alone = voters == [node.0];
        if alone {
            // The only voter can elect itself at once, without waiting for an election timeout.
            raft.trigger().elect(false).await.map_err(|e| failed(&e))?;
        }
        alone
    } else if options.bootstrap {
        let members = BTreeMap::from([(node.0, BasicNode::new(&options.address))]);
        raft.initialize(members).await.map_err(|e| failed(&e))?;
        true
    } else {
        false
    };
    if alone {
        raft.wait(Some(RECOVER_WITHIN))
            .current_leader(node.0, "this node leads")
            .await
            .map_err(|e| failed(&e))?;
        raft.wait_for_recovery(Some(RECOVER_WITHIN))
            .await
            .map_err(|e| failed(&e))?;
    }
    let clocks = Arc::new(Clocks::new(node, options.clock));
    let (proposals, queue) = mpsc::channel(batcher::QUEUE);
    let batcher = Batcher {
        raft: raft.clone(),
        replica: Arc::clone(&replica),
        clocks: Arc::clone(&clocks),
        network: Arc::clone(&network),
        pace: options.pace,
    };
    tokio::spawn(batcher.run(queue));
    let (reads, queue) = mpsc::channel(read_index::QUEUE);
    let reading = ReadBatcher {
        raft: raft.clone(),
        network: Arc::clone(&network),
    };
    tokio::spawn(reading.run(queue));
    info!(%node, dir = %options.dir.display(), "catalogue open");
    Ok(Started {
        raft,
        replica,
        proposals,
        reads,
        log,
        snapshots,
        backlog,
        network,
        clocks,
        items,
        snapshot_level,
    })
}

/// Background task that supervises the replica.
#[derive(Debug)]
pub struct Service {
    handle: Handle,
}

impl Service {
    /// Runs until `shutdown`, then closes the catalogue.
    ///
    /// If the disk fills up, Raft stops but the catalogue stays readable. When there is space again,
    /// [`Handle::restarts`] asks for a restart.
    ///
    /// # Errors
    /// The log can no longer be written for another reason. The node must stop then, since nothing can be acknowledged
    /// any more.
    pub fn run(self, shutdown: CancellationToken) -> BoxFuture<'static, Result<(), Error>> {
        Box::pin(async move {
            if let Some(remote) = self.handle.remote() {
                let follows = self.handle.follow(remote);
                shutdown.run_until_cancelled(follows).await;
                return Ok(());
            }
            let raft = self.handle.raft().expect("a service has a raft").clone();
            let wait = raft.wait(None);
            let stopped = wait.metrics(|metrics| metrics.running_state.is_err(), "stop");
            let mut watched = self.handle.quarantined().expect("a service has a raft");
            let quarantined = async {
                match watched.wait_for(Option::is_some).await {
                    Ok(why) => why.clone(),
                    Err(_) => None,
                }
            };
            let contact = self.handle.watch_contact();
            let clock = self.handle.watch_clock();
            let result = tokio::select! {
                biased;
                () = shutdown.cancelled() => {
                    // Transfer leadership before stopping, so that the other voters don't have to
                    // wait for the election timeout.
                    if let Err(error) = self.handle.transfer_leadership().await {
                        debug!(%error, "cannot transfer leadership");
                    }
                    self.snapshot_before_stop().await;
                    Ok(())
                }
                () = contact => Ok(()),
                () = clock => Ok(()),
                () = self.snapshot_when_due() => Ok(()),
                why = quarantined => match why {
                    Some(why) => Err(Error::Quarantined(why)),
                    None => Ok(()),
                },
                metrics = stopped => match metrics.map(|metrics| metrics.running_state) {
                    Ok(Err(fatal)) => match Error::from(fatal) {
                        Error::Closed => Ok(()),
                        error => Err(error),
                    },
                    Ok(Ok(())) | Err(_) => Ok(()),
                },
            };
            self.handle.shutdown().await;
            if result.as_ref().is_err_and(Error::is_disk_full) {
                shutdown
                    .run_until_cancelled(self.restart_when_possible())
                    .await;
                return Ok(());
            }
            result
        })
    }

    /// Writes a snapshot whenever the log since the last one is too much to replay. Never returns.
    async fn snapshot_when_due(&self) {
        let consensus = self.handle.consensus().expect("a service has a raft");
        loop {
            consensus.backlog.due().await;
            let began = tokio::time::Instant::now();
            let written = self.handle.snapshot().await;
            if let Err(error) = &written {
                warn!(%error, "cannot write a snapshot");
            }
            health::report("snapshots of the catalogue", written);
            tokio::time::sleep(pause_after_snapshot(began.elapsed())).await;
        }
    }

    /// Saves the next start from replaying the log. A failure loses nothing.
    async fn snapshot_before_stop(&self) {
        let consensus = self.handle.consensus().expect("a service has a raft");
        if !consensus.backlog.is_due_at_stop() {
            return;
        }

        info!("writing a snapshot before stopping");
        let written = tokio::time::timeout(STOP_SNAPSHOT_WITHIN, self.handle.snapshot()).await;
        if let Err(error) = written.unwrap_or(Err(Error::Timeout)) {
            warn!(%error, "cannot write a snapshot; the next start replays the log");
        }
    }

    /// Asks for a restart once the disk has space. Never returns. Raft can't simply continue,
    /// because the state of the disk after a failed write is known only after recovering the log.
    async fn restart_when_possible(&self) {
        let consensus = self.handle.consensus().expect("a service has a raft");
        warn!(
            dir = %consensus.dir.display(),
            "the data disk is full; this node is read-only until there is free space"
        );
        wait_for_space(&consensus.dir).await;
        info!("the data disk has free space again");
        consensus.restarts.send_replace(true);
        std::future::pending::<()>().await;
    }
}
