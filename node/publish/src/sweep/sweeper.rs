//! Runs sweeps in the background, one at a time: periodically on the leader, and on request.

use std::convert::Infallible;
use std::future::ready;
use std::sync::Arc;
use std::time::Duration;

use coordinator::raft::Handle;
use coordinator::raft::leader_task::{self, LeaderTask, Next};
use node_base::runtime::{now, spawn};
use node_storage::origin::{self, Origin};
use parking_lot::Mutex;
use tokio_util::sync::CancellationToken;
use tracing::{info, warn};

use super::{Error, Options, Report, run};

/// Delay before a new leader's first sweep, so that more urgent work runs first.
const FIRST_AFTER: Duration = Duration::from_mins(15);

/// Interval between checks for a due sweep.
const POLL_INTERVAL: Duration = Duration::from_mins(1);

/// Runs one sweep at a time on this node, and keeps the last result.
#[derive(Debug, Clone, Default)]
pub struct Sweeper {
    state: Arc<Mutex<State>>,
}

/// State of the sweeps on this node.
#[derive(Debug, Clone, Default)]
pub struct State {
    /// Set while a sweep is running; true for a dry run.
    pub running: Option<bool>,
    pub last: Option<SweepOutcome>,
}

/// Result of a finished sweep.
#[derive(Debug, Clone)]
pub struct SweepOutcome {
    pub at_ms: i64,
    pub result: Result<Arc<Report>, String>,
}

impl Sweeper {
    pub fn state(&self) -> State {
        self.state.lock().clone()
    }

    /// Starts a sweep unless one is running. Returns whether it was started.
    pub fn begin(&self, origin: Origin, catalog: Handle, options: Options) -> bool {
        {
            let mut state = self.state.lock();
            if state.running.is_some() {
                return false;
            }
            state.running = Some(options.dry_run);
        }
        let sweeper = self.clone();
        spawn(async move {
            // Allow the next sweep even if this one panics or is dropped.
            let _running = Running(&sweeper);
            let result = run(&origin, &catalog, options).await;
            log(&result);
            sweeper.state.lock().last = Some(SweepOutcome {
                at_ms: now().as_millis(),
                result: result.map(Arc::new).map_err(|error| error.to_string()),
            });
        });
        true
    }
}

/// Guard that marks the sweep as no longer running when it is dropped.
struct Running<'a>(&'a Sweeper);

impl Drop for Running<'_> {
    fn drop(&mut self) {
        self.0.state.lock().running = None;
    }
}

fn log(result: &Result<Report, Error>) {
    match result {
        Ok(report) => {
            let objects: u64 = report.gone.values().map(|sum| sum.objects).sum();
            let bytes: u64 = report.gone.values().map(|sum| sum.bytes).sum();
            info!(
                objects,
                bytes,
                dry_run = report.dry_run,
                "removed unreferenced objects from the origin"
            );
        }
        Err(error) => warn!(%error, "the sweep of the origin failed"),
    }

    let result = result.as_ref().map_err(|error| anyhow::anyhow!("{error}"));
    health::report("removal of unused files from the origin", result);
}

/// Sweeps at regular intervals while this node leads.
pub async fn regularly(
    sweeper: Sweeper,
    origin: origin::Handle,
    catalog: Handle,
    every: Duration,
    grace: Duration,
    shutdown: CancellationToken,
) {
    if every.is_zero() {
        shutdown.cancelled().await;
        return;
    }
    let served = abort_served_uploads(origin.clone(), catalog.clone(), every, grace);
    let task = Periodic {
        sweeper,
        origin,
        every,
        grace,
        due_in: FIRST_AFTER.min(every),
    };
    tokio::select! {
        () = leader_task::run(catalog, task, shutdown) => {}
        () = served => {}
    }
}

/// Aborts old unfinished uploads on a node that serves the origin, because a leader that uses it
/// through this node can't list them. Never returns.
async fn abort_served_uploads(
    origin: origin::Handle,
    catalog: Handle,
    every: Duration,
    grace: Duration,
) {
    let options = Options {
        grace,
        dry_run: false,
        retired: false,
        list_max: 0,
        every: Some(every),
    };

    tokio::time::sleep(FIRST_AFTER.min(every)).await;
    loop {
        let origin = origin.current();
        let is_served = !origin.is_forwarded() && !origin.location().nodes.is_empty();
        if is_served
            && !catalog.is_leader()
            && let Err(error) = super::abort_unfinished(&origin, &catalog, options).await
        {
            warn!(%error, "cannot remove unfinished uploads from the origin");
        }
        tokio::time::sleep(every).await;
    }
}

struct Periodic {
    sweeper: Sweeper,
    origin: origin::Handle,
    every: Duration,
    grace: Duration,
    due_in: Duration,
}

impl LeaderTask for Periodic {
    type Error = Infallible;
    const NAME: &'static str = "origin sweep";
    const WAITS_FIRST: bool = true;

    fn next(&self, _: &Handle) -> Next {
        Next::After(POLL_INTERVAL)
    }

    fn step(&mut self, catalog: &Handle) -> impl Future<Output = Result<(), Infallible>> + Send {
        self.due_in = self.due_in.saturating_sub(POLL_INTERVAL);
        if self.due_in.is_zero() {
            self.due_in = self.every;
            let options = Options {
                grace: self.grace,
                dry_run: false,
                retired: false,
                list_max: 100,
                every: Some(self.every),
            };
            self.sweeper
                .begin(self.origin.current(), catalog.clone(), options);
        }
        ready(Ok(()))
    }

    fn reset(&mut self) {
        self.due_in = FIRST_AFTER.min(self.every);
    }
}
