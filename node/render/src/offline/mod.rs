//! Renders the uploads that this node has received while it is disconnected.
//!
//! Each unit becomes durable in the local renditions before its item records it, so a restart
//! continues with the missing units. The service stops when the majority is back; [`Adoption`] then
//! hands the finished units to the publisher.

mod adoption;
mod queue;
mod step;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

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
use tokio_util::sync::CancellationToken;
use tracing::{debug, warn};

pub use self::adoption::Adoption;
use self::queue::{Queue, Step};
use self::step::Context;
use crate::local_workers::{LocalWorkers, create_empty};
use crate::runner::Running;

/// Interval for polling the connection, the free slots and the pending items, if there are any.
const POLL_INTERVAL: Duration = Duration::from_millis(250);

/// The offline rendering service.
#[derive(Debug)]
pub struct Service {
    context: Arc<Context>,
    yields: YieldPolicy,
    queue: Queue,
    tasks: JoinSet<Result<(), Failure>>,
    running: BTreeMap<task::Id, (VideoId, Step)>,
}

impl Service {
    /// Creates the service, and removes the unfinished units of an earlier process.
    ///
    /// # Errors
    /// The data folder cannot be used, or no thread can be started.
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
        })
    }

    pub async fn run(mut self, shutdown: CancellationToken) {
        let pending = self.context.catalog.pending().clone();
        let mut changes = pending.changes();
        while !shutdown.is_cancelled() {
            changes.mark_unchanged();
            let is_idle = pending.own_items().is_empty();
            let workers = &self.context.workers;
            let must_yield = workers.is_resting() && self.yields != YieldPolicy::Finished;
            if must_yield || workers.is_held() || !self.context.catalog.is_disconnected() {
                self.stop().await;
            } else {
                self.start_steps();
            }
            tokio::select! {
                () = shutdown.cancelled() => {}
                Some(ended) = self.tasks.join_next_with_id() => self.ended(ended),
                _ = changes.changed(), if is_idle => {}
                () = tokio::time::sleep(POLL_INTERVAL), if !is_idle => {}
            }
        }
        self.stop().await;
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
        for (file, step) in self.queue.start(&files, free, now()) {
            let (context, video, file) = (Arc::clone(&self.context), file.video, file.clone());
            let task = self
                .tasks
                .spawn(async move { Box::pin(context.run(&file, step)).await });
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
        self.queue = Queue::default();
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
