//! Renders this node's uploads and their proxies while it is disconnected.
//!
//! Each unit becomes durable in the local renditions before its item records it, so a restart
//! continues with the missing units. The service stops when the majority is back; [`Adoption`] then
//! hands the finished units to the publisher.

mod adoption;
mod proxies;
mod queue;
mod step;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use catalog::render::budget::Share;
use catalog::upload::offline::{File, Item};
use coordinator::raft;
use node_base::config::YieldPolicy;
use node_base::runtime::{blocking, now};
use node_storage::blob;
use node_storage::renditions;
use protocol::failure::Failure;
use protocol::id::VideoId;
use tokio::sync::watch;
use tokio::task::{self, JoinError, JoinSet};
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;
use tracing::{debug, warn};

pub use self::adoption::Adoption;
use self::queue::{Queue, Step};
use self::step::{Context, Turn};
use crate::local_workers::{LocalWorkers, create_empty};
use crate::runner::Running;

/// Interval for polling the connection, the free slots and the pending items.
const POLL_INTERVAL: Duration = Duration::from_millis(250);

/// Minimum interval between searches for missing proxies, which read all rules.
const PLAN_INTERVAL: Duration = Duration::from_secs(1);

/// The offline rendering service.
#[derive(Debug)]
pub struct Service {
    context: Arc<Context>,
    yields: YieldPolicy,
    queue: Queue,
    tasks: JoinSet<Result<(), Failure>>,
    running: BTreeMap<task::Id, (VideoId, Step)>,
    /// When proxies were last planned, and the version of the view at that time.
    planned: Option<(Instant, u64)>,
}

impl Service {
    /// Creates the service, and removes the unfinished units of an earlier process.
    ///
    /// # Errors
    /// The data folder cannot be used.
    pub fn new(
        options: &crate::Options,
        catalog: &raft::Handle,
        running: watch::Receiver<Running>,
        originals: blob::Store,
        renditions: renditions::Store,
    ) -> Result<Self, crate::Error> {
        let context = Context {
            catalog: catalog.with_local_view(),
            workers: LocalWorkers::new(options, "offline-scratch", running)?,
            originals,
            renditions,
            early: options.early.clone(),
            keep_location: options.keep_location,
        };
        Ok(Self {
            context: Arc::new(context),
            yields: options.yields,
            queue: Queue::default(),
            tasks: JoinSet::new(),
            running: BTreeMap::new(),
            planned: None,
        })
    }

    pub async fn run(mut self, shutdown: CancellationToken) {
        while !shutdown.is_cancelled() {
            let workers = &self.context.workers;
            let must_yield = workers.is_resting() && self.yields != YieldPolicy::Finished;
            if must_yield || workers.is_held() || !self.context.catalog.is_disconnected() {
                self.stop().await;
            } else {
                self.plan_proxies().await;
                self.start_steps();
            }
            tokio::select! {
                () = shutdown.cancelled() => {}
                Some(ended) = self.tasks.join_next_with_id() => self.ended(ended),
                () = tokio::time::sleep(POLL_INTERVAL) => {}
            }
        }
        self.stop().await;
    }

    async fn plan_proxies(&mut self) {
        let version = self.context.catalog.view_version();
        let is_recent = |(at, of): (Instant, u64)| of == version || at.elapsed() < PLAN_INTERVAL;
        if self.planned.is_some_and(is_recent) {
            return;
        }

        let planned = Box::pin(self.context.plan_proxies()).await;
        self.planned = Some((Instant::now(), if planned.is_ok() { version } else { 0 }));
        health::report("planning of offline proxies", planned);
    }

    fn start_steps(&mut self) {
        let catalog = &self.context.catalog;
        let free = self
            .context
            .workers
            .free_slots()
            .saturating_sub(self.running.len());
        if free == 0 {
            return;
        }
        let items = catalog.pending().own_items();
        let mut files: Vec<&File> = items
            .iter()
            .map(AsRef::as_ref)
            .filter_map(Item::as_file)
            .filter(|file| queue::has_steps(file))
            .collect();
        let me = catalog.node();
        catalog.read(|view| {
            let has_slots = view.node(me).is_some_and(|node| node.slots > 0);
            // Sidecars and camera raw files are only stored.
            files.retain(|file| has_slots && view.media_file(file.video).is_some());
        });

        let proxies = items.iter().filter_map(|item| item.as_proxy());
        let proxies: Vec<_> = proxies.filter(|proxy| proxy.is_due()).collect();
        for (video, step) in self.queue.start(&files, &proxies, free, now()) {
            let turn = Turn {
                share: Share::one_of(self.queue.running_like(step)),
                has_failed: self.queue.has_failed(video, step),
            };
            let context = Arc::clone(&self.context);
            let task = self
                .tasks
                .spawn(async move { Box::pin(context.run(video, step, turn)).await });
            self.running.insert(task.id(), (video, step));
        }
    }

    fn ended(&mut self, ended: Result<(task::Id, Result<(), Failure>), JoinError>) {
        let (id, error) = match ended {
            Ok((id, result)) => (
                id,
                result
                    .err()
                    .map(|it| format!("{} {}", it.message, it.detail)),
            ),
            Err(error) => (error.id(), Some(error.to_string())),
        };
        let Some((video, step)) = self.running.remove(&id) else {
            return;
        };
        if let Some(error) = &error {
            warn!(%video, ?step, error, "offline render failed; trying again later");
        }
        self.queue.finish(video, step, error.is_none(), now());
    }

    /// Kills the running workers and removes their files.
    async fn stop(&mut self) {
        (self.queue, self.planned) = (Queue::default(), None);
        if std::mem::take(&mut self.running).is_empty() {
            return;
        }
        self.tasks.shutdown().await;
        let folder = self.context.workers.folder.clone();
        if let Err(error) = blocking(move || create_empty(&folder)).await {
            debug!(%error, "cannot remove the unfinished units of an offline render");
        }
    }
}
