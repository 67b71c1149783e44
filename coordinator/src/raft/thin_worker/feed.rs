//! Serves each worker without a replica the records of its own work, by long polling.
//!
//! A worker sends the hashes of the records that it has, and gets those that it lacks. The response
//! is held until something changes.

use std::time::Duration;

use protocol::Record;
use protocol::codec;
use protocol::format_level::FormatLevel;
use protocol::id::{BlobHash, NodeId};
use protocol::time::Timestamp;
use tokio::sync::watch;
use tokio::time::{Instant, sleep, timeout};

use catalog::cluster::thin_worker::OwnWork;

use crate::raft::handle::Handle;

/// Timeout of a long poll, after which the response is sent even if nothing has changed.
pub(crate) const LONG_POLL_TIMEOUT: Duration = Duration::from_secs(2);
/// Polling interval for the changes that wake no poll: a new leader, and any record but a job.
const CHECK_INTERVAL: Duration = Duration::from_millis(100);
/// Debounce delay, so that changes in quick succession go into one response.
const GATHER: Duration = Duration::from_millis(5);
/// Maximum bytes of records in one response, unless a single record is larger.
const BYTES_MAX: usize = 512 << 10;

/// A worker's request for updates.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub(crate) struct WorkPoll {
    /// Hashes of the records that the worker has, in the order in which it received them.
    pub(crate) has: Vec<BlobHash>,
    pub(crate) leader: Option<NodeId>,
    /// Log index of the last response.
    pub(crate) index: u64,
    /// Log index that the worker is waiting for.
    pub(crate) awaited: u64,
}

/// The response to a worker's request for updates.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub(crate) struct WorkUpdate {
    pub(crate) index: u64,
    pub(crate) at: Timestamp,
    pub(crate) leader: Option<NodeId>,
    /// Hashes of all the worker's records, in order.
    pub(crate) records: Vec<BlobHash>,
    /// Encoded records that the worker lacks. If there are too many, the rest follow in later
    /// responses.
    pub(crate) new: Vec<Vec<u8>>,
}

/// Records with their hashes.
type Encoded = Vec<(BlobHash, Vec<u8>)>;

fn encode(level: FormatLevel, work: &OwnWork) -> Result<Encoded, codec::Error> {
    let records = work.records().into_iter();
    let encoded = records.map(|record| {
        let bytes = codec::encode_at(level, &record)?;
        Ok((BlobHash::of(&bytes), bytes))
    });
    encoded.collect()
}

impl Handle {
    /// Responds to `node` as soon as its records or the leader change, or the long poll times out.
    pub(crate) async fn serve_own_work(
        &self,
        node: NodeId,
        question: WorkPoll,
    ) -> Result<WorkUpdate, String> {
        let mut registration = self.wakers().register(node);
        tokio::select! {
            biased;
            update = self.next_update(node, &question, &mut registration.woken) => update,
            never = self.wakers().dispatch(self) => match never {},
        }
    }

    async fn next_update(
        &self,
        node: NodeId,
        question: &WorkPoll,
        woken: &mut watch::Receiver<()>,
    ) -> Result<WorkUpdate, String> {
        let end = Instant::now() + LONG_POLL_TIMEOUT;
        let mut changes = self.changes();
        let mut seen = None;
        let mut known = OwnWork::default();
        let mut records = Encoded::new();
        loop {
            if !self.has_majority() {
                return Err("this node cannot reach a majority of the voters".to_owned());
            }
            let index = *changes.borrow_and_update();
            if seen != Some(index) {
                seen = Some(index);
                let work = self.read(|catalog| catalog.own_work(node));
                if work != known || records.is_empty() {
                    records = encode(self.level(), &work).map_err(|error| error.to_string())?;
                    known = work;
                }
            }
            let leader = self.leader();
            let awaits_index = question.awaited > question.index;
            let is_seen = awaits_index && index >= question.awaited;
            let is_news = leader != question.leader
                || !records.iter().map(|(hash, _)| hash).eq(&question.has);
            if is_seen || is_news || Instant::now() >= end {
                return Ok(WorkUpdate {
                    index,
                    at: self.read(catalog::Catalog::at),
                    leader,
                    records: records.iter().map(|(hash, _)| *hash).collect(),
                    new: lacking(records, &question.has),
                });
            }
            let changed = if awaits_index {
                timeout(CHECK_INTERVAL, changes.changed()).await
            } else {
                timeout(CHECK_INTERVAL, woken.changed()).await
            };
            if matches!(changed, Ok(Ok(()))) {
                sleep(GATHER).await;
            }
        }
    }
}

/// The records that are not in `has`, as many as fit into one response.
fn lacking(records: Encoded, has: &[BlobHash]) -> Vec<Vec<u8>> {
    let mut size_bytes = 0;
    let lacking = records.into_iter().filter(|(hash, _)| !has.contains(hash));
    let lacking = lacking.map(|(_, bytes)| bytes).take_while(|bytes| {
        let is_first = size_bytes == 0;
        size_bytes += bytes.len();
        is_first || size_bytes <= BYTES_MAX
    });
    lacking.collect()
}
