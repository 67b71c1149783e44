//! Publishes this node's finished units as they arrive, several at a time.
//!
//! A node can be too late: while its origin hung, the unit may have been rendered and published by
//! another node. Its media files can't replace the other node's, because their names contain their
//! hashes. The manifest has a fixed name, so [`upload`] fences that write.

use std::path::Path;
use std::time::Duration;

use catalog::Command;
use catalog::access::caller::Caller;
use catalog::command::{LoseUnit, PublishUnit};
use catalog::render::generation::{Stage, UnitState};
use coordinator::raft;
use futures::stream::{FuturesUnordered, StreamExt as _};
use media::hls::names;
use node_storage::bandwidth;
use node_storage::origin::Origin;
use node_telemetry::metrics;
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
    let mut running = FuturesUnordered::new();
    loop {
        let can_start = context.can_change(&is_ours);
        while can_start && let Some(unit) = queue.start(Instant::now()) {
            running.push(publish(context, unit));
        }
        tokio::select! {
            Some((unit, outcome)) = running.next() => queue.finish(unit, outcome, Instant::now()),
            () = next_change(&mut changes, read_at, took, TICK) => {
                read_at = Instant::now();
                let all = finished(context);
                metrics::publish_waiting(all.len());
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
pub(super) async fn publish(context: &Context, finished: Finished) -> (Finished, Outcome) {
    let Err(error) = try_publish(context, finished).await else {
        return (finished, Outcome::Done);
    };
    metrics::publish_failed();
    warn!(video = %finished.video, generation = %finished.generation, unit = %finished.unit, %error, "cannot publish a unit, trying again");
    let is_outage = match &error {
        Error::Catalog(_) | Error::Moving => return (finished, Outcome::Failed),
        Error::Origin(error) | Error::Upload(uploader::Error::Origin(error)) => error.is_outage(),
        Error::Unmounted => true,
        _ => false,
    };
    context.failure.notify_one();
    let outcome = if is_outage {
        Outcome::Outage
    } else {
        Outcome::Failed
    };
    (finished, outcome)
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
