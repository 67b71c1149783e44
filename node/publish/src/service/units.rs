//! Publishes this node's finished units as they arrive, several at a time.
//!
//! A node can be too late: while its origin hung, the unit may have been rendered and published by
//! another node. Its media files can't replace the other node's, because their names contain their
//! hashes. The manifest has a fixed name, so [`upload`] fences that write.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::time::Duration;

use catalog::Command;
use catalog::access::caller::Caller;
use catalog::command::{LoseUnit, PublishUnit};
use catalog::render::generation::{Stage, UnitState};
use catalog::render::scheduler::PUBLISHING_TASK;
use coordinator::raft;
use futures::stream::{FuturesUnordered, StreamExt as _};
use media::hls::names;
use node_storage::bandwidth;
use node_storage::origin::Origin;
use node_telemetry::metrics;
use protocol::cluster::node_status::ProblemKind;
use protocol::id::GenerationId;
use protocol::job::Unit;
use tokio::sync::watch;
use tokio::time::Instant;
use tracing::{debug, info, warn};

use super::queue::{Finished, Outcome, Queue};
use super::{Context, Error, TICK, next_change, unit_folder};
use crate::{retention, uploader};

/// Publishes units while `is_ours` is true. Never returns.
pub(super) async fn run(context: &Context, mut is_ours: watch::Receiver<bool>) {
    let mut changes = context.catalog.changes();
    changes.mark_changed();
    let (mut read_at, mut took) = (Instant::now(), Duration::ZERO);
    let mut queue = Queue::default();
    let mut failures = Failures::default();
    let mut running = FuturesUnordered::new();
    loop {
        let can_start = context.can_change(&is_ours);
        while can_start && let Some(unit) = queue.start(Instant::now()) {
            running.push(publish(context, unit));
        }
        tokio::select! {
            Some((attempt, outcome)) = running.next() => {
                let unit = attempt.finished;
                let is_repeated = failures.record(attempt);
                // An outage that the monitor hasn't confirmed by now concerns only this unit, which
                // may be too large for the origin. The units behind it must get their turn.
                let is_alone = is_repeated && context.origin.publish_problem().is_none();
                let outcome = if is_alone { Outcome::Failed } else { outcome };
                queue.finish(unit, outcome, Instant::now());
            }
            () = next_change(&mut changes, read_at, took, TICK) => {
                read_at = Instant::now();
                let all = finished(context);
                metrics::publish_waiting(all.len());
                health::report_ability(ProblemKind::Task, PUBLISHING_TASK, failures.problem(&all));
                let is_remote = context.link.origin_is_remote();
                let backlog_bytes = if is_remote { outbox_bytes(context) } else { 0 };
                context.link.set_backlog(bandwidth::Queue::RenditionsOut, backlog_bytes);
                queue.set_limited(is_remote && context.link.limit().is_some());
                queue.refill(all, read_at);
                took = read_at.elapsed();
            }
            Ok(()) = is_ours.changed() => {
                queue.resume();
                changes.mark_changed();
            }
        }
    }
}

/// One attempt to publish a unit.
#[derive(Debug)]
pub(super) struct Attempt {
    finished: Finished,
    /// Why it failed, as a clause; `None` also if it only has to wait for the catalogue or a move.
    error: Option<String>,
}

/// The units whose last attempt has failed. The monitor's small test write can succeed meanwhile.
#[derive(Debug, Default)]
struct Failures(BTreeMap<(GenerationId, Unit), Failure>);

#[derive(Debug)]
struct Failure {
    /// The last error, as a clause.
    error: String,
    is_repeated: bool,
}

impl Failures {
    /// Records the result of an attempt. Returns whether this one and the one before have failed.
    fn record(&mut self, Attempt { finished, error }: Attempt) -> bool {
        let key = (finished.generation, finished.unit);
        let is_repeated = self.0.remove(&key).is_some();
        let Some(error) = error else {
            return false;
        };

        self.0.insert(key, Failure { error, is_repeated });
        is_repeated
    }

    /// Forgets the units that have left the `outbox`, and returns the error of one that keeps failing.
    fn problem(&mut self, outbox: &[Finished]) -> Option<String> {
        if self.0.is_empty() {
            return None;
        }
        let keys: BTreeSet<_> = outbox.iter().map(|it| (it.generation, it.unit)).collect();
        self.0.retain(|key, _| keys.contains(key));

        let repeated = self.0.values().find(|failure| failure.is_repeated);
        repeated.map(|failure| failure.error.clone())
    }
}

/// The units in this node's outbox, according to the catalogue.
pub(super) fn finished(context: &Context) -> Vec<Finished> {
    let me = context.catalog.node();
    context.catalog.read(|catalog| {
        let units = catalog.rendered_units_on(me);
        let units = units.map(|(generation, unit, epoch)| Finished {
            video: generation.video,
            generation: generation.id,
            unit,
            epoch,
            is_on_demand: generation.is_on_demand(),
        });
        units.collect()
    })
}

/// Total size of the units in this node's outbox.
pub(super) fn outbox_bytes(context: &Context) -> u64 {
    let me = context.catalog.node();
    context.catalog.read(|catalog| {
        let units = catalog.rendered_units_on(me);
        let sizes = units.map(|(generation, unit, _)| match generation.units.get(&unit) {
            Some(UnitState::Rendered { totals, .. }) => totals.size_bytes,
            _ => 0,
        });
        sizes.sum()
    })
}

/// Publishes one unit, or reports it to the catalogue as lost.
pub(super) async fn publish(context: &Context, finished: Finished) -> (Attempt, Outcome) {
    let attempt = |error| Attempt { finished, error };
    let Err(error) = try_publish(context, finished).await else {
        return (attempt(None), Outcome::Done);
    };
    metrics::publish_failed();
    warn!(video = %finished.video, generation = %finished.generation, unit = %finished.unit, %error, "cannot publish a unit, trying again");

    let (is_outage, clause) = match &error {
        Error::Catalog(_) | Error::Moving => return (attempt(None), Outcome::Failed),
        Error::Origin(error) | Error::Upload(uploader::Error::Origin(error)) => {
            let (url, reason) = (context.origin.url(), error.reason());
            (
                error.is_outage(),
                format!("the origin at {url} cannot be written ({reason})"),
            )
        }
        Error::Unmounted => (true, error.to_string()),
        _ => (false, error.to_string()),
    };
    context.failure.notify_one();

    let outcome = if is_outage {
        Outcome::Outage
    } else {
        Outcome::Failed
    };
    (attempt(Some(clause)), outcome)
}

async fn try_publish(context: &Context, finished: Finished) -> Result<(), Error> {
    let Finished {
        video,
        generation,
        unit,
        epoch,
        ..
    } = finished;
    let folder = unit_folder(&context.options.outbox, generation, unit);
    let began = Instant::now();
    let command = match Box::pin(upload(context, finished, &folder)).await {
        Ok(Some(size_bytes)) => {
            metrics::published(size_bytes, began.elapsed());
            info!(%video, %generation, %unit, size_bytes, "unit published");
            if let Err(error) = keep(context, finished, &folder).await {
                warn!(%video, %generation, %unit, %error, "cannot keep a unit at this site");
            }
            // A move may have paused publishing meanwhile, and would miss this unit.
            context.confirm_open()?;
            Command::PublishUnit(PublishUnit {
                generation,
                unit,
                epoch,
            })
        }
        Ok(None) => {
            debug!(%video, %generation, %unit, "the unit is no longer needed");
            return Ok(());
        }
        Err(Error::Upload(error @ uploader::Error::Lost(_))) => {
            warn!(%video, %generation, %unit, %error, "a finished unit was lost, re-rendering it");
            Command::LoseUnit(LoseUnit {
                generation,
                unit,
                epoch,
            })
        }
        Err(error) => return Err(error),
    };
    match context.catalog.propose(Caller::Node, command).await {
        Ok(_) => {}
        // Another node's result was accepted, or the video was deleted. The folder may already
        // belong to a newer attempt, so keep it until the generation is finished.
        Err(raft::Error::Rejected(rejection)) => {
            debug!(%video, %generation, %unit, %rejection, "the unit is no longer needed");
            return Ok(());
        }
        Err(error) => return Err(error.into()),
    }
    // The catalogue has recorded the unit, so its folder is no longer needed.
    if let Err(error) = retention::remove_folder(&folder).await {
        warn!(%error, folder = %folder.display(), "cannot remove a published unit from the outbox");
    }
    Ok(())
}

/// Keeps a unit in the local renditions and in the cache, as far as they want it.
async fn keep(context: &Context, finished: Finished, folder: &Path) -> std::io::Result<()> {
    let Finished {
        video,
        generation,
        unit,
        ..
    } = finished;
    if let Some(renditions) = &context.renditions {
        renditions
            .keep_unit(video, generation, unit, folder)
            .await?;
    }

    let generation = context
        .catalog
        .read(|all| all.generation(generation).cloned());
    match context.edge.as_ref().zip(generation) {
        Some((edge, generation)) => edge.keep_unit(&generation, unit, folder).await,
        None => Ok(()),
    }
}

/// Writes the unit's files and then its manifest. Returns the size of the files, or `None` if this
/// result has been superseded.
async fn upload(
    context: &Context,
    finished: Finished,
    folder: &Path,
) -> Result<Option<u64>, Error> {
    let Context {
        options,
        catalog,
        origin,
        ..
    } = context;
    let prioritised = |origin: &Origin| {
        if finished.is_on_demand {
            origin.urgent()
        } else {
            origin.clone()
        }
    };
    let relayed = context.origins.relayed();
    let relayed = relayed.filter(|it| it.version() == origin.version());
    let (origin, relayed) = (&prioritised(origin), relayed.as_ref().map(prioritised));

    let base = catalog.read(|catalog| {
        let generation = catalog.generation(finished.generation);
        generation.map(|generation| node_storage::origin::folder_of(generation))
    });
    let Some(base) = base else {
        return Ok(None);
    };
    context.confirm_before_write().await?;
    // A relay that fails isn't used for the next attempt.
    let files = relayed.as_ref().unwrap_or(origin);
    let (manifest, bytes) =
        uploader::upload_files(files, &base, finished.unit, folder, &options.keep).await?;
    // The order matters. A successor writes its manifest only after this result is superseded, and
    // so after `standing` was read. The conditional write then fails, however late it arrives.
    let key = format!("{base}/{}", names::unit_manifest(finished.unit));
    let standing = origin.head(&key).await?;
    catalog.linearize().await?;
    let state = catalog.read(|catalog| {
        let generation = catalog.generation(finished.generation);
        let generation = generation.filter(|generation| generation.stage == Stage::Building)?;
        generation.units.get(&finished.unit).copied()
    });
    let is_current = matches!(
        state,
        Some(UnitState::Rendered { node, epoch, .. })
            if node == catalog.node() && epoch == finished.epoch
    );
    if !is_current {
        return Ok(None);
    }
    // The catalogue is up to date now. If no move has paused publishing yet, its last pass finds
    // the files.
    context.confirm_open()?;
    context.confirm_before_write().await?;
    uploader::write_manifest(origin, &key, bytes, standing).await?;
    context.confirm_mounted().await?;
    Ok(Some(manifest.size_bytes()))
}

#[cfg(test)]
mod tests {
    use protocol::id::VideoId;

    use super::*;

    #[test]
    fn a_unit_that_keeps_failing_is_reported_until_it_leaves_the_outbox() {
        let [large, small] = [Unit::Subclip, Unit::Stills].map(|unit| Finished {
            video: VideoId::LEAST,
            generation: GenerationId::LEAST,
            unit,
            epoch: 1,
            is_on_demand: false,
        });
        let mut failures = Failures::default();
        let mut problem_after = |finished, error: Option<&str>| {
            let error = error.map(str::to_owned);
            failures.record(Attempt { finished, error });
            failures.problem(&[large, small])
        };

        assert_eq!(problem_after(large, Some("full")), None);
        assert_eq!(problem_after(large, Some("full")).unwrap(), "full");
        assert_eq!(problem_after(small, None).unwrap(), "full");
        assert_eq!(failures.problem(&[small]), None);
    }
}
