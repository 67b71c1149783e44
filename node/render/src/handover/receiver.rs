//! The receiving side: verifies a pool worker's result, stores it and finishes the job.
//!
//! The worker is not trusted. The task, the folder and the limits all come from this node's
//! catalogue.

use std::collections::BTreeMap;
use std::path::Path;
use std::time::Duration;
use std::{fmt, io};

use catalog::access::caller::Caller;
use catalog::cluster::pool::{AcceptResult, PoolCommand};
use catalog::command::{FailJob, UnitTotals};
use catalog::render::budget::{Budget, Footprint};
use catalog::render::job::State;
use catalog::{Catalog, Command};
use coordinator::raft;
use futures::StreamExt as _;
use futures::future::BoxFuture;
use futures::stream::FuturesUnordered;
use media::verify;
use node_base::runtime::{Reading, blocking};
use node_storage::bandwidth::{Link, Meter};
use parking_lot::Mutex;
use protocol::cluster::result::{Offer, Reply, Request};
use protocol::failure::Failure;
use protocol::format_level::FormatLevel;
use protocol::id::{GenerationId, JobId, NodeId};
use protocol::job::{LogLine, Unit};
use protocol::media::manifest::{Manifest, Object};
use protocol::worker::Task;
use quinn::{Connection, ReadExactError, RecvStream, SendStream};
use tokio::io::AsyncWriteExt as _;
use tokio::sync::Semaphore;
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;
use tracing::{debug, warn};
use transport::{Admit, Handler, stream};

use super::limits::Limits;
use super::pacing::{self, Allowance, WINDOW_BYTES};
use super::{BLOCK_BYTES, BLOCK_WITHIN, block_len};
use crate::job_log::{self, Logs};
use crate::outbox::{self, Durability, Outbox};
use crate::task::{AttemptTask, Resources};

/// Concurrent transfers: enough to fill a fast link, while each holds at most one of the node's 64
/// disk threads.
const TRANSFERS_MAX: usize = 32;
/// How long an offer waits for a free transfer slot before the worker is sent to another node.
const QUEUE_MAX: Duration = Duration::from_secs(2);

/// Verification doesn't depend on the encoder or the threads, so this node needs neither.
const ANY_RESOURCES: Resources = Resources::with_x264(Budget::SMALLEST);

/// The parts of the job runner that a receiver shares.
#[derive(Debug, Clone)]
pub(crate) struct Inbox {
    pub(crate) catalog: raft::Handle,
    pub(crate) outbox: Outbox,
    pub(crate) logs: Logs,
    pub(crate) disk_reserve_bytes: u64,
}

/// Receives the results and job logs of pool workers.
pub struct Receiver {
    inbox: Inbox,
    can_publish: Reading<bool>,
    admit: Admit,
    slots: Semaphore,
    link: Link,
    /// See [`Allowance::turn`].
    turn: tokio::sync::Mutex<()>,
    /// The announced size of each queued or running transfer, by worker and job.
    transfers: Mutex<BTreeMap<(NodeId, JobId), u64>>,
}

impl fmt::Debug for Receiver {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Receiver").finish_non_exhaustive()
    }
}

/// What this node's catalogue says that the result must be.
struct Expected {
    generation: GenerationId,
    unit: Unit,
    task: Task,
    limits: Limits,
    durability: Durability,
}

/// Why a transfer ended early.
enum Abort {
    Reply(Reply),
    Stream(stream::Error),
}

impl From<stream::Error> for Abort {
    fn from(error: stream::Error) -> Self {
        Self::Stream(error)
    }
}

impl From<Failure> for Abort {
    fn from(failure: Failure) -> Self {
        Self::Reply(Reply::Invalid(failure))
    }
}

impl From<io::Error> for Abort {
    fn from(error: io::Error) -> Self {
        warn!(%error, "cannot store a worker's result");
        unavailable(format!("its disk failed: {error}"))
    }
}

impl From<verify::Error> for Abort {
    fn from(error: verify::Error) -> Self {
        match error {
            // This node's disk is at fault, not the worker.
            verify::Error::Io { source, .. } => source.into(),
            error => Failure::from(error).into(),
        }
    }
}

fn unavailable(why: impl Into<String>) -> Abort {
    Abort::Reply(Reply::Unavailable(why.into()))
}

/// An entry in [`Receiver::transfers`], which is removed when this is dropped.
struct Reservation<'a> {
    receiver: &'a Receiver,
    key: (NodeId, JobId),
}

impl Drop for Reservation<'_> {
    fn drop(&mut self) {
        let mut transfers = self.receiver.transfers.lock();
        transfers.remove(&self.key);
    }
}

impl Receiver {
    pub(crate) fn new(inbox: Inbox, can_publish: Reading<bool>, admit: Admit) -> Self {
        Self {
            inbox,
            can_publish,
            admit,
            slots: Semaphore::new(TRANSFERS_MAX),
            link: Link::unlimited(),
            turn: tokio::sync::Mutex::default(),
            transfers: Mutex::default(),
        }
    }

    /// Makes results from other sites obey the bandwidth limit of this node's site.
    #[must_use]
    pub fn with_link(mut self, link: Link) -> Self {
        self.link = link;
        self
    }

    async fn serve(&self, connection: Connection) {
        let Some(worker) = (self.admit)(&connection) else {
            return;
        };
        let level = transport::level(&connection);
        let meter = self.link.meter(worker, &connection);
        let mut exchanges = FuturesUnordered::new();
        loop {
            tokio::select! {
                opened = connection.accept_bi() => {
                    let Ok((send, receive)) = opened else { break };
                    exchanges.push(self.exchange(worker, level, &meter, send, receive));
                }
                Some(()) = exchanges.next() => {}
            }
        }
        // A result that has arrived in full is still accepted if its worker is killed.
        while exchanges.next().await.is_some() {}
    }

    async fn exchange(
        &self,
        worker: NodeId,
        level: FormatLevel,
        meter: &Meter,
        mut send: SendStream,
        mut receive: RecvStream,
    ) {
        let exchange = async {
            let request = stream::read_frame(&mut receive, job_log::FRAME_MAX, BLOCK_WITHIN);
            let reply = match request.await? {
                Request::Log { job, lines } => self.store_log(worker, job, lines).await,
                Request::Offer(offer) => {
                    let received =
                        self.receive(worker, offer, level, meter, &mut send, &mut receive);
                    match received.await {
                        Ok(reply) | Err(Abort::Reply(reply)) => {
                            if let Reply::Invalid(failure) = &reply {
                                self.fail(worker, offer, failure.clone()).await;
                            }
                            reply
                        }
                        Err(Abort::Stream(error)) => return Err(error),
                    }
                }
            };
            stream::write_frame_at(level, &mut send, &reply, BLOCK_WITHIN).await
        };
        if let Err(error) = Box::pin(exchange).await {
            debug!(%worker, %error, "a worker's transfer was interrupted");
        }
    }

    async fn store_log(&self, worker: NodeId, job: JobId, lines: Vec<LogLine>) -> Reply {
        let is_own = |catalog: &Catalog| {
            catalog
                .job(job)
                .is_some_and(|job| job.runs_on(worker) || job.last_node == Some(worker))
        };
        let catalog = &self.inbox.catalog;
        if catalog.read(is_own) || (catalog.linearize().await.is_ok() && catalog.read(is_own)) {
            self.inbox.logs.store_received(job, worker, lines);
            Reply::Accepted
        } else {
            Reply::NoLease
        }
    }

    async fn receive(
        &self,
        worker: NodeId,
        offer: Offer,
        level: FormatLevel,
        meter: &Meter,
        send: &mut SendStream,
        receive: &mut RecvStream,
    ) -> Result<Reply, Abort> {
        let catalog = &self.inbox.catalog;
        if !catalog.read(|catalog| holds_lease(catalog, worker, offer)) {
            // The assignment may not have reached this replica yet.
            let caught_up = catalog.linearize().await;
            caught_up.map_err(|error| unavailable(error.to_string()))?;
        }
        let expected = catalog.read(|catalog| expected(catalog, worker, offer))?;
        expected.limits.check_offer(&offer)?;
        if !self.can_publish.read() && !offer.is_last_resort {
            return Err(unavailable("it can't write to the origin"));
        }
        let _reservation = self.reserve(worker, offer).await?;
        let Ok(Ok(slot)) = timeout(QUEUE_MAX, self.slots.acquire()).await else {
            return Ok(Reply::Busy);
        };
        let mut allowance = Allowance {
            meter,
            class: catalog.read(|catalog| pacing::class(catalog, offer.job)),
            left_bytes: offer.files_bytes.saturating_add(offer.manifest_bytes),
            turn: &self.turn,
        };
        allowance.extend(WINDOW_BYTES).await;
        let outbox = self.inbox.outbox.clone();
        let folder = blocking(move || outbox.begin_transfer(offer.job, worker)).await?;
        let stored = async {
            stream::write_frame_at(level, send, &Reply::Ready, BLOCK_WITHIN).await?;
            self.store(offer, expected, &folder, receive, &mut allowance)
                .await
        };
        let stored = stored.await;
        // The folder is still there if the transfer failed, or another attempt delivered first.
        if let Err(error) = blocking(move || outbox::remove(&folder)).await {
            warn!(job = %offer.job, %error, "cannot remove the scratch folder");
        }
        drop(slot);
        self.finish(worker, offer, stored?).await
    }

    /// Reserves disk space. Each attempt gets one transfer at a time, so that a worker can't take
    /// more slots than it has jobs.
    async fn reserve(&self, worker: NodeId, offer: Offer) -> Result<Reservation<'_>, Abort> {
        let outbox = self.inbox.outbox.clone();
        let free_bytes = blocking(move || outbox.free_bytes()).await?;
        let usable_bytes = free_bytes.saturating_sub(self.inbox.disk_reserve_bytes);
        let size_bytes = offer.files_bytes.saturating_add(offer.manifest_bytes);
        if size_bytes > usable_bytes {
            return Err(unavailable("it doesn't have enough disk space"));
        }
        let key = (worker, offer.job);
        let mut transfers = self.transfers.lock();
        let reserved_bytes: u64 = transfers.values().sum();
        if transfers.contains_key(&key) || reserved_bytes > usable_bytes - size_bytes {
            return Err(Abort::Reply(Reply::Busy));
        }
        transfers.insert(key, size_bytes);
        Ok(Reservation {
            receiver: self,
            key,
        })
    }

    /// Reads the result into `folder`, verifies it and moves it to the outbox.
    async fn store(
        &self,
        offer: Offer,
        expected: Expected,
        folder: &Path,
        receive: &mut RecvStream,
        allowance: &mut Allowance<'_>,
    ) -> Result<UnitTotals, Abort> {
        let Expected {
            generation,
            unit,
            task,
            limits,
            durability,
        } = expected;
        let mut buffer = vec![0; BLOCK_BYTES];
        let path = folder.join(Manifest::FILE_NAME);
        read_file(receive, allowance, &path, offer.manifest_bytes, &mut buffer).await?;
        let from = folder.to_owned();
        let manifest = blocking(move || verify::listing(&from, unit)).await?;
        limits.check_manifest(&offer, &manifest)?;
        let objects: Vec<&Object> = manifest.objects().collect();
        for object in objects {
            let path = folder.join(&object.name);
            read_file(receive, allowance, &path, object.size_bytes, &mut buffer).await?;
        }
        let (outbox, from) = (self.inbox.outbox.clone(), folder.to_owned());
        blocking(move || -> Result<UnitTotals, Abort> {
            verify::unit(&from, &task)?;
            Ok(outbox
                .deliver(&from, generation, unit, offer.epoch, durability)?
                .totals)
        })
        .await
    }

    async fn finish(
        &self,
        worker: NodeId,
        offer: Offer,
        totals: UnitTotals,
    ) -> Result<Reply, Abort> {
        let catalog = &self.inbox.catalog;
        let command = Command::Pool(PoolCommand::AcceptResult(AcceptResult {
            job: offer.job,
            epoch: offer.epoch,
            worker,
            holder: catalog.node(),
            totals,
        }));
        // If this fails, the folder stays in the outbox until its generation is finished, because
        // the proposal may still commit and another attempt may rely on the folder.
        match catalog.propose(Caller::Node, command).await {
            Ok(_) => Ok(Reply::Accepted),
            Err(error) => {
                catalog.read(|catalog| check_lease(catalog, worker, offer))?;
                Err(unavailable(error.to_string()))
            }
        }
    }

    /// Records an invalid result as a failed attempt. The worker does so too, unless it is faulty.
    async fn fail(&self, worker: NodeId, offer: Offer, failure: Failure) {
        let Offer { job, epoch, .. } = offer;
        warn!(%job, epoch, %worker, reason = %failure.message, "a worker's result is invalid");
        let command = Command::FailJob(FailJob {
            job,
            epoch,
            node: worker,
            failure,
        });
        if let Err(error) = self.inbox.catalog.propose(Caller::Node, command).await {
            debug!(%job, epoch, %error, "cannot report the failed attempt");
        }
    }
}

impl Handler for Receiver {
    fn accept(&self, connection: Connection, shutdown: CancellationToken) -> BoxFuture<'_, ()> {
        Box::pin(async move {
            shutdown.run_until_cancelled(self.serve(connection)).await;
        })
    }
}

fn holds_lease(catalog: &Catalog, worker: NodeId, offer: Offer) -> bool {
    catalog
        .job(offer.job)
        .is_some_and(|job| job.epoch == offer.epoch && job.runs_on(worker))
}

/// Ends the exchange unless `worker` holds the lease. A worker that missed the reply gets it again.
fn check_lease(catalog: &Catalog, worker: NodeId, offer: Offer) -> Result<(), Abort> {
    if holds_lease(catalog, worker, offer) {
        return Ok(());
    }
    let was_accepted = catalog.job(offer.job).is_some_and(|job| {
        job.state == State::Done && job.epoch == offer.epoch && job.last_node == Some(worker)
    });
    Err(Abort::Reply(if was_accepted {
        Reply::Accepted
    } else {
        Reply::NoLease
    }))
}

fn expected(catalog: &Catalog, worker: NodeId, offer: Offer) -> Result<Expected, Abort> {
    check_lease(catalog, worker, offer)?;
    let job = catalog.job(offer.job).expect("it has a lease");
    let attempt = AttemptTask::new(catalog, job, &ANY_RESOURCES)?;
    let (generation, unit) = attempt.unit.ok_or(verify::Error::WrongOutput)?;
    Ok(Expected {
        generation,
        unit,
        limits: Limits::of(&attempt.task, Footprint::of_job(catalog, job)),
        durability: attempt.durability(),
        task: attempt.task,
    })
}

/// Writes the next `size_bytes` of the stream to a new file.
async fn read_file(
    receive: &mut RecvStream,
    allowance: &mut Allowance<'_>,
    path: &Path,
    size_bytes: u64,
    buffer: &mut [u8],
) -> Result<(), Abort> {
    let to = path.to_owned();
    let create = move || {
        std::fs::create_dir_all(to.parent().expect("it is in the scratch folder"))?;
        std::fs::File::create_new(to)
    };
    let mut file = tokio::fs::File::from_std(blocking(create).await?);
    let within = pacing::within(allowance.meter, BLOCK_WITHIN);
    let mut left_bytes = size_bytes;
    while left_bytes > 0 {
        let block = &mut buffer[..block_len(left_bytes)];
        allowance.extend(block.len() as u64).await;
        let read = timeout(within, receive.read_exact(block)).await;
        read.map_err(|_| stream::Error::Deadline)?
            .map_err(|error| match error {
                ReadExactError::FinishedEarly(_) => stream::Error::Ended,
                ReadExactError::ReadError(error) => stream::Error::Read(error),
            })?;
        file.write_all(block).await?;
        left_bytes -= block.len() as u64;
    }
    Ok(file.flush().await?)
}
