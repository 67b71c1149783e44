//! The resources of a simulated machine, and the timeline of a run.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use protocol::cluster::node_status::StatusReport;
use protocol::cluster::throughput::Throughput;
use protocol::id::{NodeId, VideoId};
use protocol::time::Timestamp;
use testkit::cluster::status_report;
use tokio::sync::OnceCell;
use tokio::time::{Instant, sleep_until};

use super::costs;

/// A link, a disk or a core that serves its users first come, first served.
pub struct Resource {
    bytes_per_s: u64,
    free_at: Mutex<Instant>,
}

impl Resource {
    fn new(bytes_per_s: u64) -> Self {
        Self {
            bytes_per_s,
            free_at: Mutex::new(Instant::now()),
        }
    }

    /// Returns once `bytes` have been processed.
    pub async fn process(&self, bytes: u64) {
        let done_at = {
            let mut free_at = self.free_at.lock().expect("no panic");
            let time = Duration::from_micros(bytes * 1_000_000 / self.bytes_per_s);
            *free_at = (*free_at).max(Instant::now()) + time;
            *free_at
        };
        sleep_until(done_at).await;
    }
}

/// Set once a chunk of an original has arrived.
type Arrival = Arc<OnceCell<()>>;

pub struct Machine {
    pub link: Resource,
    pub disk: Resource,
    pub verifier: Resource,
    chunks: Mutex<BTreeMap<(VideoId, u64), Arrival>>,
    /// Speed of its last transfer of a chunk.
    pub link_bytes_per_s: AtomicU64,
    /// Speed of its last piece.
    pub throughput: Mutex<Option<Throughput>>,
}

impl Machine {
    pub fn new(link_bytes_per_s: u64) -> Self {
        Self {
            link: Resource::new(link_bytes_per_s),
            disk: Resource::new(costs::DISK_BYTES_PER_S),
            verifier: Resource::new(costs::VERIFY_BYTES_PER_S),
            chunks: Mutex::default(),
            link_bytes_per_s: AtomicU64::new(0),
            throughput: Mutex::default(),
        }
    }

    /// Sends `bytes` to `other`, which occupies both links.
    pub async fn send(&self, other: &Self, bytes: u64) {
        tokio::join!(self.link.process(bytes), other.link.process(bytes));
    }

    /// Jobs on one machine share the chunks that they fetch.
    pub fn chunk(&self, video: VideoId, index: u64) -> Arrival {
        let mut chunks = self.chunks.lock().expect("no panic");
        Arc::clone(chunks.entry((video, index)).or_default())
    }

    pub fn report(&self, id: NodeId, at: Timestamp) -> StatusReport {
        let throughput = self.throughput.lock().expect("no panic").clone();
        StatusReport {
            link_bytes_per_s: self.link_bytes_per_s.load(Ordering::Relaxed),
            throughputs: throughput.into_iter().collect(),
            ..status_report(id, at)
        }
    }
}

/// The start and end of each step.
type Steps = Vec<(Instant, Instant)>;

/// The steps of a run, by stage.
#[derive(Default)]
pub struct Timeline(Mutex<BTreeMap<&'static str, Steps>>);

impl Timeline {
    /// Records a step that ends now.
    pub fn record(&self, stage: &'static str, began: Instant) {
        let mut stages = self.0.lock().expect("no panic");
        stages
            .entry(stage)
            .or_default()
            .push((began, Instant::now()));
    }

    pub fn count(&self, stage: &str) -> usize {
        self.0
            .lock()
            .expect("no panic")
            .get(stage)
            .map_or(0, Vec::len)
    }

    /// A table with one row per stage, in milliseconds since `start`.
    pub fn table(&self, start: Instant) -> String {
        let stages = self.0.lock().expect("no panic");
        let mut rows: Vec<_> = stages
            .iter()
            .filter_map(|(stage, steps)| {
                let first = steps.iter().map(|step| step.0).min()?;
                let last = steps.iter().map(|step| step.1).max()?;
                let mut times: Vec<Duration> = steps.iter().map(|step| step.1 - step.0).collect();
                times.sort_unstable();
                Some((first - start, last - start, *stage, times))
            })
            .collect();
        rows.sort();
        let mut table =
            "stage                 steps  first start    last end      median     slowest (ms)\n"
                .to_owned();
        for (first, last, stage, times) in rows {
            let steps = times.len();
            let [first, last, median, slowest] =
                [first, last, times[steps / 2], times[steps - 1]].map(|time| time.as_millis());
            writeln!(
                table,
                "{stage:<20}{steps:>7}{first:>13}{last:>12}{median:>12}{slowest:>12}"
            )
            .expect("a string can grow");
        }
        table
    }
}
