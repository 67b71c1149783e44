//! The pool worker's side: sends results and job logs to the first receiver that takes them.

use std::collections::BTreeMap;
use std::io;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use coordinator::raft;
use node_storage::bandwidth::{Class, Direction, Link, Meter, Meters};
use parking_lot::Mutex;
use protocol::cluster::alpn::peer_name;
use protocol::cluster::result::{Offer, Reply, Request};
use protocol::failure::Failure;
use protocol::id::{ClusterId, JobId, NodeId};
use protocol::job::LogLine;
use protocol::media::manifest::Manifest;
use protocol::time::Backoff;
use quinn::{RecvStream, SendStream, WriteError};
use tokio::io::AsyncReadExt as _;
use tokio::time::{Instant, timeout};
use tracing::{debug, warn};
use transport::{DialError, Pool, stream};

use super::order::{self, Candidate};
use super::{BLOCK_BYTES, BLOCK_WITHIN, block_len, pacing};

/// How long a worker waits for a receiver before it releases the job.
const WAIT_MAX: Duration = Duration::from_mins(1);
/// After this time, a node that can't publish is better than none.
const LAST_RESORT_AFTER: Duration = Duration::from_secs(10);
/// Backoff after all receivers have been tried.
const BACKOFF: Backoff = Backoff::new(Duration::from_millis(100), Duration::from_secs(2));
/// How long a receiver that failed is tried last.
const AVOID_FOR: Duration = Duration::from_secs(30);
/// Time limit for the receiver to verify, sync and commit a small result.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(20);
/// The slowest disk that is assumed when that limit is extended for a large result.
const DISK_BYTES_PER_S: u64 = 10 << 20;
const REPLY_MAX: usize = 8 << 10;

/// Sends a pool worker's results and job logs. Cheap to clone.
#[derive(Debug, Clone)]
pub struct Sender {
    catalog: raft::Handle,
    cluster: ClusterId,
    pool: Pool,
    meters: Arc<Meters>,
    /// When each receiver last failed.
    failed_at: Arc<Mutex<BTreeMap<NodeId, Instant>>>,
}

/// How a handover ended.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Outcome {
    /// The node with this name holds the result, and the job is finished.
    Accepted(String),
    NoLease,
    Invalid(Failure),
    /// No node took the result in time, for the reason in this clause.
    NoReceiver(String),
}

/// Why an exchange with one receiver failed.
#[derive(Debug, thiserror::Error)]
pub(super) enum Error {
    #[error(transparent)]
    Dial(#[from] DialError),
    #[error(transparent)]
    Connection(#[from] quinn::ConnectionError),
    #[error(transparent)]
    Stream(#[from] stream::Error),
    #[error("cannot read the result: {0}")]
    Disk(#[from] io::Error),
}

impl Sender {
    /// `pool` dials the protocol `alpn::RESULT`.
    pub fn new(catalog: raft::Handle, cluster: ClusterId, pool: Pool) -> Self {
        Self {
            catalog,
            cluster,
            pool,
            meters: Arc::new(Meters::new(Link::unlimited())),
            failed_at: Arc::default(),
        }
    }

    /// Makes results for other sites obey the bandwidth limit of this worker's site.
    #[must_use]
    pub fn with_link(mut self, link: Link) -> Self {
        self.meters = Arc::new(Meters::new(link));
        self
    }

    /// Hands over the verified result in `folder`. Repeating this is harmless.
    ///
    /// # Errors
    /// The result can't be read.
    pub(crate) async fn send(&self, job: JobId, epoch: u32, folder: &Path) -> io::Result<Outcome> {
        let text = tokio::fs::read(folder.join(Manifest::FILE_NAME)).await?;
        let manifest: Manifest = serde_json::from_slice(&text)?;
        let mut offer = Offer {
            job,
            epoch,
            manifest_bytes: text.len() as u64,
            files_bytes: manifest.size_bytes(),
            is_last_resort: false,
        };
        let mut began = Instant::now();
        let mut backoff = BACKOFF.first;
        let mut why = "no voter or learner has an address".to_owned();
        loop {
            let mut is_any_busy = false;
            for receiver in self.receivers(job) {
                // Waiting for a busy node at this site is faster than crossing a slow link.
                if is_any_busy && receiver.is_remote {
                    continue;
                }
                let reply = self.transfer(&receiver, offer, folder, &text, &manifest);
                let problem = match reply.await {
                    Ok(Reply::Accepted) => return Ok(Outcome::Accepted(receiver.name)),
                    Ok(Reply::NoLease) => return Ok(Outcome::NoLease),
                    Ok(Reply::Invalid(failure)) => return Ok(Outcome::Invalid(failure)),
                    Ok(Reply::Busy) => {
                        is_any_busy = true;
                        // Rendering the job again wouldn't shorten the queue for a limited link.
                        let (me, node) = (self.catalog.node(), receiver.node);
                        if self.catalog.read(|it| it.is_link_limited(me, node)) {
                            began = Instant::now();
                        }
                        why = format!("{} is busy with other results", receiver.name);
                        continue;
                    }
                    Ok(Reply::Unavailable(problem)) => problem,
                    Ok(Reply::Ready) => "it sent an unexpected reply".to_owned(),
                    Err(Error::Disk(error)) => return Err(error),
                    Err(error) => error.to_string(),
                };
                if !receiver.failed_recently {
                    warn!(%job, receiver = %receiver.name, %problem, "cannot hand over a result");
                }
                self.avoid(receiver.node);
                why = format!("{}: {problem}", receiver.name);
            }
            if began.elapsed() >= WAIT_MAX {
                return Ok(Outcome::NoReceiver(why));
            }
            offer.is_last_resort = !is_any_busy && began.elapsed() >= LAST_RESORT_AFTER;
            tokio::time::sleep(backoff).await;
            backoff = BACKOFF.after(backoff);
        }
    }

    /// Stores the log of this worker's attempt on another node, if any responds.
    pub(crate) async fn send_log(&self, job: JobId, lines: Vec<LogLine>) {
        let request = Request::Log { job, lines };
        for receiver in self.receivers(job) {
            match self.request(&receiver, &request).await {
                Ok(_) => return,
                Err(error) => {
                    debug!(%job, receiver = %receiver.name, %error, "cannot send the job log");
                    self.avoid(receiver.node);
                }
            }
        }
    }

    /// The receivers, in the order in which to try them for `job`.
    pub(super) fn receivers(&self, job: JobId) -> Vec<Candidate> {
        let failed_at = self.failed_at.lock().clone();
        let me = self.catalog.node();
        let mut candidates: Vec<Candidate> = self.catalog.read(|catalog| {
            let site = catalog.node(me).map(|node| &node.site);
            let receivers = catalog.result_receivers(me).into_iter();
            receivers
                .map(|node| Candidate {
                    node: node.id,
                    name: node.name.clone(),
                    address: node.address.clone(),
                    is_remote: site != Some(&node.site),
                    failed_recently: failed_at
                        .get(&node.id)
                        .is_some_and(|at| at.elapsed() < AVOID_FOR),
                })
                .collect()
        });
        order::sort(&mut candidates, job);
        candidates
    }

    fn avoid(&self, node: NodeId) {
        let mut failed_at = self.failed_at.lock();
        failed_at.insert(node, Instant::now());
    }

    /// Opens a stream with `request`, and returns it with the first reply.
    pub(super) async fn request(
        &self,
        receiver: &Candidate,
        request: &Request,
    ) -> Result<(Reply, SendStream, RecvStream, Meter), Error> {
        let name = peer_name(receiver.node, self.cluster);
        let connection = self.pool.connection(&receiver.address, &name).await?;
        let opened = timeout(BLOCK_WITHIN, connection.open_bi()).await;
        let (mut send, mut receive) = opened.map_err(|_| stream::Error::Deadline)??;
        let level = transport::level(&connection);
        stream::write_frame_at(level, &mut send, request, BLOCK_WITHIN).await?;
        let meter = self.meters.of(receiver.node, &connection);
        let within = match request {
            Request::Offer(_) => pacing::within(&meter, BLOCK_WITHIN),
            Request::Log { .. } => BLOCK_WITHIN,
        };
        let reply = stream::read_frame(&mut receive, REPLY_MAX, within).await?;
        Ok((reply, send, receive, meter))
    }

    async fn transfer(
        &self,
        receiver: &Candidate,
        offer: Offer,
        folder: &Path,
        text: &[u8],
        manifest: &Manifest,
    ) -> Result<Reply, Error> {
        let (reply, mut send, mut receive, meter) =
            self.request(receiver, &Request::Offer(offer)).await?;
        if reply != Reply::Ready {
            return Ok(reply);
        }
        let mut writer = Writer {
            send: &mut send,
            meter: &meter,
            class: self.catalog.read(|it| pacing::class(it, offer.job)),
            within: pacing::within(&meter, BLOCK_WITHIN),
        };
        match write_result(&mut writer, folder, text, manifest).await {
            // A receiver that stops the stream gives the reason in its reply.
            Ok(()) | Err(Error::Stream(stream::Error::Write(WriteError::Stopped(_)))) => {}
            Err(error) => return Err(error),
        }
        let within = RESPONSE_TIMEOUT + Duration::from_secs(offer.files_bytes / DISK_BYTES_PER_S);
        let within = pacing::within(&meter, within);
        Ok(stream::read_frame(&mut receive, REPLY_MAX, within).await?)
    }
}

async fn write_result(
    writer: &mut Writer<'_>,
    folder: &Path,
    text: &[u8],
    manifest: &Manifest,
) -> Result<(), Error> {
    for block in text.chunks(BLOCK_BYTES) {
        writer.write(block).await?;
    }
    let mut buffer = vec![0; BLOCK_BYTES];
    let objects: Vec<_> = manifest.objects().collect();
    for object in objects {
        let mut file = tokio::fs::File::open(folder.join(&object.name)).await?;
        let mut left_bytes = object.size_bytes;
        while left_bytes > 0 {
            let block = &mut buffer[..block_len(left_bytes)];
            file.read_exact(block).await?;
            writer.write(block).await?;
            left_bytes -= block.len() as u64;
        }
    }
    Ok(())
}

/// Writes a result within the bandwidth limit of this worker's site.
struct Writer<'a> {
    send: &'a mut SendStream,
    meter: &'a Meter,
    class: Class,
    /// Time limit for one write.
    within: Duration,
}

impl Writer<'_> {
    async fn write(&mut self, mut block: &[u8]) -> Result<(), stream::Error> {
        while !block.is_empty() {
            let needed = block.len() as u64;
            let credit = self.meter.credit(Direction::Out, self.class, needed).await;
            let (part, rest) = block.split_at(block_len(credit));
            let written = timeout(self.within, self.send.write_all(part)).await;
            written.map_err(|_| stream::Error::Deadline)??;
            self.meter.record(Direction::Out, credit);
            block = rest;
        }
        Ok(())
    }
}
