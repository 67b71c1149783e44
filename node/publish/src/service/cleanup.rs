//! Removes retired generations from the origin and unneeded folders from the outbox.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use catalog::Command;
use catalog::access::caller::Caller;
use catalog::render::generation::{Generation, Stage};
use coordinator::raft;
use node_storage::origin;
use node_storage::playlists::is_replaced;
use protocol::id::GenerationId;
use tokio::sync::watch;
use tokio::time::{Instant, sleep};
use tracing::{info, warn};

use super::{Context, Error, RETRY_AFTER, TICK, next_change};
use crate::missing;
use crate::retention::{self, GracePeriods};

/// Interval between checks of the outbox, and checks for a newly accepted origin.
const CHECK_EVERY: Duration = Duration::from_secs(10);

/// Pause after each pass, which reads all retired generations.
const PAUSE: Duration = Duration::from_millis(250);

/// Longest grace period of an on-demand render, and of the pieces of a file. Only nodes read their
/// files, and only until they have seen that they are retired.
const ON_DEMAND_GRACE: Duration = Duration::from_mins(1);

/// Longest grace period of a replaced generation of an image sequence. A shot can be updated every
/// few seconds for hours, and each of its generations is a complete copy.
const REPLACED_GRACE: Duration = Duration::from_mins(3);

/// Delay before playlists are removed a second time. A write that timed out, or that another node
/// started, can reach the origin after the first removal.
const CLOSE_AGAIN_AFTER: Duration = Duration::from_mins(2);

/// Maximum number of outbox folders to check at a time.
const OUTBOX_MAX: usize = 10_000;

#[derive(Debug, Default)]
pub(super) struct Cleanup {
    waiting: GracePeriods,
    /// Waiting generations whose playlists were removed a second time.
    closed_again: BTreeSet<GenerationId>,
    /// Replaced generations of image sequences, which keep their playlists.
    replaced: GracePeriods,
}

impl Cleanup {
    /// Never returns. The origin is changed only while `is_ours` is true.
    pub(super) async fn run(mut self, context: &Context, is_ours: watch::Receiver<bool>) {
        let mut changes = context.catalog.changes();
        let mut check_at = Instant::now();
        loop {
            let began = Instant::now();
            let can_change = context.can_change(&is_ours);
            if began >= check_at {
                check_at = began + CHECK_EVERY;
                let cleaned = clean_outbox(context).await;
                if let Err(error) = &cleaned {
                    warn!(%error, "cannot clean up the outbox");
                }
                health::report("cleanup of the outbox", cleaned);
                if can_change {
                    render_missing(context).await;
                }
            }
            let is_fine = !can_change || self.retire_all(context).await;
            sleep(if is_fine { PAUSE } else { RETRY_AFTER }).await;
            next_change(&mut changes, began, began.elapsed(), TICK).await;
        }
    }

    /// Removes retired generations, if that is this node's task. Returns false after a failure.
    pub(super) async fn retire_all(&mut self, context: &Context) -> bool {
        if !context.is_writer() {
            return true;
        }
        let retired: Vec<Arc<Generation>> = context.catalog.read(|catalog| {
            let retired = catalog.generations_in(Stage::Retired);
            retired.map(Arc::clone).collect()
        });
        let ids: BTreeSet<GenerationId> = retired.iter().map(|generation| generation.id).collect();
        self.waiting.retain(&ids);
        self.closed_again.retain(|id| ids.contains(id));
        self.replaced.retain(&ids);
        let mut result = Ok(());
        for generation in &retired {
            if let Err(error) = self.retire(context, generation).await {
                warn!(generation = %generation.id, video = %generation.video, %error, "cannot remove a retired generation");
                context.failure.notify_one();
                let is_outage = matches!(&error, Error::Origin(error) if error.is_outage());
                result = result.and(Err(error));
                if is_outage {
                    break;
                }
            }
        }

        let is_fine = result.is_ok();
        health::report("removal of old renditions", result);
        is_fine
    }

    /// Removes a retired generation from the origin: playlists now, the rest after the grace
    /// period. It stays while another cluster may use its files.
    async fn retire(&mut self, context: &Context, generation: &Generation) -> Result<(), Error> {
        let Some(origin) = context.origin.for_generation(generation.created_at) else {
            return Ok(());
        };
        let id = generation.id;
        if *context.writing.borrow() == Some(id) {
            return Ok(());
        }

        let base = origin::folder_of(generation);
        let mut grace = context.options.retired_grace;
        let mut periods = &mut self.waiting;
        if generation.is_on_demand() || generation.is_of_pieces() {
            grace = grace.min(ON_DEMAND_GRACE);
        } else if context.catalog.read(|it| is_replaced(it, generation)) {
            grace = grace.min(REPLACED_GRACE);
            periods = &mut self.replaced;
        } else if periods.is_new(id) {
            retention::close(&origin, &base).await?;
        } else if periods.is_over(id, CLOSE_AGAIN_AFTER, Instant::now())
            && !self.closed_again.contains(&id)
        {
            retention::close(&origin, &base).await?;
            self.closed_again.insert(id);
        }

        periods.begin(id, Instant::now());
        if !periods.is_over(id, grace, Instant::now()) {
            return Ok(());
        }
        let objects = retention::sweep(&origin, &base).await?;
        let forget = Command::ForgetGeneration { generation: id };
        match context.catalog.propose(Caller::Node, forget).await {
            Ok(_) | Err(raft::Error::Rejected(_)) => {}
            Err(error) => return Err(error.into()),
        }
        info!(video = %generation.video, generation = %id, objects, "removed a retired generation");
        Ok(())
    }
}

/// Re-renders the files that a newly accepted origin lacks, if that is this node's task. Returns
/// false after a failure.
pub(super) async fn render_missing(context: &Context) -> bool {
    if context.is_writer()
        && let Err(error) = missing::render_missing(
            &context.catalog,
            &context.origin,
            context.renditions.as_ref(),
        )
        .await
    {
        warn!(%error, "cannot check for files missing from the origin");
        return false;
    }
    true
}

/// Removes the partial files that a crash has left in a folder that only this node writes to. They
/// can be large enough to keep the next attempt from fitting.
pub(super) async fn remove_partial_files(context: &Context, mut is_ours: watch::Receiver<bool>) {
    let Context {
        catalog, origin, ..
    } = context;
    // The monitor, which has the sender, never returns.
    drop(is_ours.wait_for(|is_ours| *is_ours).await);

    let is_alone = catalog.read(|all| all.permanent_members().count() == 1);
    if (is_alone || origin.location().host().is_some())
        && let Err(error) = origin.remove_partial_files(context.started_at).await
    {
        warn!(%error, "cannot remove partial files from the origin; the sweep removes them");
    }
}

/// Removes outbox folders of generations that are deleted, retired or published.
pub(super) async fn clean_outbox(context: &Context) -> Result<(), Error> {
    let outbox = &context.options.outbox;
    let failed = |path: &Path| {
        let path = path.to_owned();
        move |source| Error::Outbox { path, source }
    };
    let found = retention::outbox(outbox, OUTBOX_MAX)
        .await
        .map_err(failed(outbox))?;
    if found.is_empty() || context.catalog.is_disconnected() {
        return Ok(());
    }
    // In a shared outbox, a result may be another cluster's. The folder has an alert of its own.
    let guard = context.options.outbox_guard.clone();
    if node_base::runtime::blocking(move || guard.admit().is_err()).await {
        return Ok(());
    }

    // An offline render is in the outbox before the catalogue has its generation. Its item stays
    // pending until then, so read the items first.
    let items = context.catalog.pending().own_items();
    let mut kept: BTreeSet<GenerationId> = items.iter().filter_map(|it| it.generation()).collect();
    // Wait until the catalogue is up to date. Otherwise it may lack a generation that this node is
    // working on.
    context.catalog.linearize().await?;
    // A held upload's results are published if it is restored.
    context.catalog.read(|catalog| {
        let held = catalog.held_uploads().map(|it| it.video.id);
        let generations = held.flat_map(|video| catalog.generations_in_trash(video));
        kept.extend(generations.map(|generation| generation.id));
    });

    let mut result = Ok(());
    for generation in found {
        let dead = context.catalog.read(|catalog| {
            catalog
                .generation(generation)
                .is_none_or(|generation| generation.stage != Stage::Building)
        });
        if dead && !kept.contains(&generation) {
            let folder = outbox.join(generation.to_string());
            let removed = retention::remove_folder(&folder).await;
            let removed = removed.map_err(failed(&folder));
            result = result.and(removed);
        }
    }
    result
}
