//! The publishing service: six loops that run concurrently, so that none waits for another.
//!
//! Every node monitors its origin and publishes its own units. One node, normally the leader, also
//! copies inherited units, writes playlists, removes retired generations and finds lost files.

mod cleanup;
mod inherit;
mod monitor;
mod playlists;
mod queue;
mod scrub;
mod units;

#[cfg(test)]
mod tests;

use std::mem::take;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use catalog::render::scheduler;
use coordinator::raft::{self, Handle};
use media::hls::{manifest, playlist};
use node_base::runtime::now;
use node_cluster::node_status::Table;
use node_storage::bandwidth::Link;
use node_storage::edge::Edge;
use node_storage::origin::{self, Origin};
use node_storage::renditions::Renditions;
use protocol::id::{GenerationId, NodeId};
use protocol::job::Unit;
use protocol::time::Timestamp;
use tokio::sync::{Notify, watch};
use tokio::time::{Instant, sleep_until, timeout_at};
use tokio_util::sync::CancellationToken;

use self::cleanup::Cleanup;
use self::monitor::Monitor;
use self::playlists::Writer;
pub(crate) use self::playlists::write_playlists;
use self::scrub::Scrub;
use super::origin_marker;
use super::uploader::{self, OnWritten};

/// Limits of the pause between two passes of one loop. While a farm renders, the catalogue changes
/// hundreds of times per second.
const PAUSE: (Duration, Duration) = (Duration::from_millis(1), Duration::from_millis(50));

/// Within those limits, the pause is this many times as long as the previous pass.
const PAUSE_PER_PASS: u32 = 20;

/// Maximum time between two reads of the catalogue by one loop.
const TICK: Duration = Duration::from_secs(1);

/// Delay after a failed attempt to write playlists or remove files.
const RETRY_AFTER: Duration = Duration::from_secs(3);

/// Options of the publishing service.
#[derive(Debug, Clone)]
pub struct Options {
    /// Finished units are in `<outbox>/<generation>/<unit>/`.
    pub outbox: PathBuf,
    /// Says whether all results in the outbox are this node's.
    pub outbox_guard: node_storage::folders::Guard,
    /// How long the segments of a retired generation stay for current viewers.
    pub retired_grace: Duration,
    /// Whether to write playlists of videos that are still being rendered.
    pub growing: bool,
    pub keep: OnWritten,
    /// Status reports of all nodes, which decide who writes playlists.
    pub statuses: watch::Receiver<Table>,
}

/// Why a step failed. Each step is retried.
#[derive(Debug, thiserror::Error)]
pub(super) enum Error {
    #[error(transparent)]
    Catalog(#[from] raft::Error),
    #[error(transparent)]
    Origin(#[from] origin::Error),
    #[error(transparent)]
    Upload(#[from] uploader::Error),
    #[error("the origin has been unmounted or replaced")]
    Unmounted,
    #[error("the origin is being moved")]
    Moving,
    #[error("cannot read {key}: {source}")]
    Read { key: String, source: std::io::Error },
    #[error("invalid manifest of {unit} in the origin: {source}")]
    Manifest { unit: Unit, source: manifest::Error },
    #[error(transparent)]
    Playlist(#[from] playlist::Error),
    #[error("cannot clean up {path}: {source}")]
    Outbox {
        path: PathBuf,
        source: std::io::Error,
    },
}

/// The publishing service.
#[derive(Debug)]
pub struct Service {
    pub(super) context: Context,
    monitor: Monitor,
    writer: Writer,
    cleanup: Cleanup,
}

/// The handles that the loops share.
#[derive(Debug)]
pub(super) struct Context {
    pub(super) options: Options,
    catalog: Handle,
    origin: Origin,
    origins: origin::Handle,
    link: Link,
    renditions: Option<Renditions>,
    edge: Option<Edge>,
    /// Makes the monitor check the origin now, after a failure.
    failure: Notify,
    /// The generation whose playlists this node is writing. The cleanup leaves it for a later pass.
    writing: watch::Sender<Option<GenerationId>>,
    started_at: Timestamp,
}

/// Result of one pass over the pending work.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Round {
    pub(super) fine: bool,
    /// Time until the next scheduled step.
    soon: Option<Duration>,
}

impl Service {
    pub fn new(options: Options, catalog: Handle, origin: impl Into<origin::Handle>) -> Self {
        let origins = origin.into();
        Self {
            context: Context {
                options,
                catalog,
                origin: origins.current(),
                origins,
                link: Link::unlimited(),
                renditions: None,
                edge: None,
                failure: Notify::new(),
                writing: watch::Sender::default(),
                started_at: now(),
            },
            monitor: Monitor::new(),
            writer: Writer::default(),
            cleanup: Cleanup::default(),
        }
    }

    /// Makes the service adapt to the site's link, and keep the units that the site wants.
    #[must_use]
    pub fn with_site(mut self, link: Link, renditions: Renditions, edge: Edge) -> Self {
        self.context.edge = Some(edge);
        self.context.link = link;
        self.context.renditions = Some(renditions);
        self
    }

    /// Members of the cluster that publish elsewhere, as far as this node knows.
    pub fn nodes_with_other_origin(&self) -> watch::Receiver<Vec<NodeId>> {
        self.monitor.nodes_with_other_origin()
    }

    /// Publishes until `shutdown`. Requests that are stuck then are abandoned.
    pub async fn run(mut self, shutdown: CancellationToken) {
        let work = async {
            loop {
                self.publish_until_moved().await;
                self.context.origin = self.context.origins.current();
                self.monitor.reset();
            }
        };
        shutdown.run_until_cancelled(work).await;
    }

    /// After a move, the loops start again, so that no unit is written partly to each origin.
    async fn publish_until_moved(&mut self) {
        let context = &self.context;
        let (writer, cleanup) = (take(&mut self.writer), take(&mut self.cleanup));
        let (sender, is_ours) = watch::channel(false);

        let loops = futures::future::join5(
            Box::pin(self.monitor.run(context, sender)),
            Box::pin(units::run(context, is_ours.clone())),
            Box::pin(inherit::run(context, is_ours.clone())),
            Box::pin(writer.run(context, is_ours.clone())),
            Box::pin(cleanup.run(context, is_ours.clone())),
        );
        let partial_files = Box::pin(cleanup::remove_partial_files(context, is_ours.clone()));
        let scrub = Box::pin(Scrub::default().run(context, is_ours));
        tokio::select! {
            _ = futures::future::join3(loops, partial_files, scrub) => {}
            () = self.context.origins.replaced(&context.origin) => {}
        }
    }
}

impl Context {
    /// Whether this node writes playlists and removes retired generations. Two nodes can briefly
    /// both do so: they write the same final playlists, and the catalogue accepts the first.
    fn is_writer(&self) -> bool {
        let statuses = Arc::clone(&self.options.statuses.borrow());
        let leader = self.catalog.leader();
        // Reports are dated by this machine's clock.
        let writer = self
            .catalog
            .read(|catalog| scheduler::playlist_writer(catalog, &statuses, leader, now()));
        writer == Some(self.catalog.node())
    }

    /// Whether the loops can change the origin. `is_ours` comes from the monitor.
    fn can_change(&self, is_ours: &watch::Receiver<bool>) -> bool {
        *is_ours.borrow() && self.confirm_open().is_ok()
    }

    fn confirm_open(&self) -> Result<(), Error> {
        let is_open = origin_marker::is_open(&self.catalog, &self.origin);
        is_open.then_some(()).ok_or(Error::Moving)
    }

    /// Checks that the data just written is in the cluster's origin, which may have been unmounted
    /// since the last check. Call this before the catalogue is updated.
    async fn confirm_mounted(&self) -> Result<(), Error> {
        let is_mounted = origin_marker::is_mounted(&self.catalog, &self.origin).await?;
        is_mounted.then_some(()).ok_or(Error::Unmounted)?;
        self.confirm_open()
    }

    /// Checks the marker of a folder origin before a write. Files in a bare mount point are hidden
    /// by the next mount, and can make a FUSE mount fail.
    async fn confirm_before_write(&self) -> Result<(), Error> {
        if self.origin.is_folder() {
            self.confirm_mounted().await?;
        }
        Ok(())
    }
}

/// Waits for a change of the catalogue after a pass that began at `since` and took `took`, until at
/// most `longest` after `since`. Cancel safe.
async fn next_change(
    changes: &mut watch::Receiver<u64>,
    since: Instant,
    took: Duration,
    longest: Duration,
) {
    sleep_until(since + (took * PAUSE_PER_PASS).clamp(PAUSE.0, PAUSE.1)).await;
    // The channel can't close, because the catalogue's handle owns the sender.
    let _ = timeout_at(since + longest, changes.changed()).await;
}

/// Folder of a unit in the outbox.
pub(super) fn unit_folder(outbox: &Path, generation: GenerationId, unit: Unit) -> PathBuf {
    outbox.join(generation.to_string()).join(unit.to_string())
}

#[cfg(test)]
impl Service {
    /// Runs one step of each loop, in a fixed order.
    pub(super) async fn reconcile(&mut self) -> Round {
        use futures::FutureExt as _;

        let context = &self.context;
        let has_failed = context.failure.notified().now_or_never().is_some();
        if (has_failed || !self.monitor.is_healthy()) && !self.monitor.check(context, true).await {
            self.writer.invalidate();
            return Round {
                fine: false,
                soon: None,
            };
        }
        let is_restored = cleanup::render_missing(context).await;
        let mut round = Box::pin(self.writer.step(context)).await;
        for batch in inherit::batches(context, &std::collections::BTreeSet::new()) {
            round.fine &= Box::pin(inherit::copy(context, &batch)).await.is_ok();
        }
        for unit in units::finished(context) {
            round.fine &= Box::pin(units::publish(context, unit)).await.1 == queue::Outcome::Done;
        }
        round.fine &= self.cleanup.retire_all(context).await && is_restored;
        round
    }

    pub(super) async fn scrub(&self) -> Result<(), Error> {
        let mut scrub = Scrub::default();
        let batch = self.context.catalog.read(|it| scrub.next_batch(it));
        Box::pin(scrub.check(&self.context, batch.unwrap_or_default())).await
    }

    pub(super) async fn clean_outbox(&self) -> Result<(), Error> {
        cleanup::clean_outbox(&self.context).await
    }
}
