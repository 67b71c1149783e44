//! Copies the unchanged units of an image sequence from its published generation to the next one,
//! while the changed units are being rendered.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use catalog::access::caller::Caller;
use catalog::sequence::SequenceCommand;
use coordinator::raft;
use futures::future::try_join_all;
use futures::stream::{self, FuturesUnordered, StreamExt as _, TryStreamExt as _};
use media::hls::{manifest, names};
use node_storage::origin::Origin;
use protocol::id::GenerationId;
use protocol::job::Unit;
use protocol::media::manifest::{Manifest, Object};
use tokio::sync::watch;
use tokio::time::{Instant, sleep};
use tracing::{debug, warn};

use super::{Context, Error, RETRY_AFTER, TICK, next_change};
use crate::uploader;

/// Number of units that are copied together and reported in one command.
const BATCH_UNITS: usize = 64;

/// Number of generations that are copied concurrently, so that a long one doesn't delay the others.
const GENERATIONS_AT_ONCE: usize = 8;

/// Number of objects of one generation that are copied concurrently. Fewer than the origin's
/// concurrent writes, which the rendered units need too.
const OBJECTS_AT_ONCE: usize = 8;

/// Units to copy between the folders of two generations.
#[derive(Debug)]
pub(super) struct Batch {
    generation: GenerationId,
    from: String,
    to: String,
    units: Vec<Unit>,
}

/// Copies units while `is_ours` is true. Never returns.
pub(super) async fn run(context: &Context, is_ours: watch::Receiver<bool>) {
    let mut changes = context.catalog.changes();
    let mut busy = BTreeSet::new();
    let mut running = FuturesUnordered::new();
    loop {
        let began = Instant::now();
        let can_start = context.can_change(&is_ours) && context.origin.read_problem().is_none();
        if can_start {
            for batch in batches(context, &busy) {
                busy.insert(batch.generation);
                running.push(copy_or_pause(context, batch));
            }
        }
        let took = began.elapsed();
        tokio::select! {
            Some(generation) = running.next() => {
                busy.remove(&generation);
            }
            () = next_change(&mut changes, began, took, TICK) => {}
        }
    }
}

/// The next batch of each generation that isn't `busy`, if copying is this node's task.
pub(super) fn batches(context: &Context, busy: &BTreeSet<GenerationId>) -> Vec<Batch> {
    if !context.is_writer() {
        return Vec::new();
    }
    context.catalog.read(|catalog| {
        let waiting = catalog.generations_to_copy();
        let waiting = waiting.filter(|generation| !busy.contains(&generation.id));
        let batches = waiting.filter_map(|generation| {
            let units: Vec<Unit> = generation.units_to_copy().take(BATCH_UNITS).collect();
            Some(Batch {
                generation: generation.id,
                from: names::folder(generation.video, generation.base()?),
                to: names::folder(generation.video, generation.id),
                units: Some(units).filter(|units| !units.is_empty())?,
            })
        });
        let room = GENERATIONS_AT_ONCE.saturating_sub(busy.len());
        batches.take(room).collect()
    })
}

async fn copy_or_pause(context: &Context, batch: Batch) -> GenerationId {
    let generation = batch.generation;
    if let Err(error) = Box::pin(copy(context, &batch)).await {
        warn!(%generation, %error, "cannot copy unchanged units, trying again");
        context.failure.notify_one();
        sleep(RETRY_AFTER).await;
    }
    generation
}

/// Copies a batch, and has the units whose files are gone rendered instead.
pub(super) async fn copy(context: &Context, batch: &Batch) -> Result<(), Error> {
    context.confirm_before_write().await?;
    let copied = copy_units(&context.origin, batch).await?;
    // Files also look missing if the origin has been unmounted.
    context.confirm_mounted().await?;
    let generation = batch.generation;
    let lost = batch.units.iter().filter(|unit| !copied.contains(unit));
    let units: Vec<Unit> = lost.copied().collect();
    if !units.is_empty() {
        warn!(%generation, units = units.len(), "published files are missing, re-rendering them");
        report(
            context,
            SequenceCommand::UnitsNotCopied { generation, units },
        )
        .await?;
    }
    if !copied.is_empty() {
        let units = copied;
        report(context, SequenceCommand::UnitsCopied { generation, units }).await?;
    }
    Ok(())
}

async fn report(context: &Context, command: SequenceCommand) -> Result<(), Error> {
    match context.catalog.propose(Caller::Node, command.into()).await {
        Ok(_) => Ok(()),
        Err(raft::Error::Rejected(rejection)) => {
            debug!(%rejection, "the copied units are no longer needed");
            sleep(TICK).await;
            Ok(())
        }
        Err(error) => Err(error.into()),
    }
}

/// Copies the objects of the units, and then their manifests. Returns the complete units.
async fn copy_units(origin: &Origin, batch: &Batch) -> Result<Vec<Unit>, Error> {
    let reads = batch.units.iter().map(|&unit| read(origin, batch, unit));
    let reads: Vec<_> = reads.collect();
    let sources: Vec<Source> = try_join_all(reads).await?.into_iter().flatten().collect();
    // Units share their init segments.
    let objects: BTreeMap<&str, &Object> = sources
        .iter()
        .flat_map(|source| source.manifest.objects())
        .map(|object| (object.name.as_str(), object))
        .collect();
    let copies: Vec<_> = objects
        .into_values()
        .map(|object| copy_object(origin, batch, object))
        .collect();
    let copies = stream::iter(copies).buffer_unordered(OBJECTS_AT_ONCE);
    let lost: Vec<Option<String>> = copies.try_collect().await?;
    let lost: BTreeSet<String> = lost.into_iter().flatten().collect();
    let writes: Vec<_> = sources
        .iter()
        .filter(|source| source.manifest.objects().all(|it| !lost.contains(&it.name)))
        .map(|source| write_manifest(origin, batch, source))
        .collect();
    let writes = stream::iter(writes).buffer_unordered(OBJECTS_AT_ONCE);
    let written: Vec<Option<Unit>> = writes.try_collect().await?;
    Ok(written.into_iter().flatten().collect())
}

/// A unit of the published generation.
struct Source {
    unit: Unit,
    manifest: Manifest,
    bytes: Bytes,
}

/// Returns `None` if the manifest is missing or damaged.
async fn read(origin: &Origin, batch: &Batch, unit: Unit) -> Result<Option<Source>, Error> {
    let key = format!("{}/{}", batch.from, names::unit_manifest(unit));
    let bytes = match origin.get(&key, manifest::BYTES_MAX).await {
        Err(error) if error.is_not_found() => return Ok(None),
        read => read?,
    };
    let manifest = manifest::parse(unit, &bytes).ok();
    Ok(manifest.map(|manifest| Source {
        unit,
        manifest,
        bytes,
    }))
}

/// Returns the object's name if it is lost.
async fn copy_object(
    origin: &Origin,
    batch: &Batch,
    object: &Object,
) -> Result<Option<String>, Error> {
    let headers = uploader::headers(&object.name);
    let is_copied = origin.copy(&batch.from, &batch.to, object, headers).await?;
    Ok((!is_copied).then(|| object.name.clone()))
}

/// Only creates the manifest, because another node may have had the unit rendered by now.
async fn write_manifest(
    origin: &Origin,
    batch: &Batch,
    source: &Source,
) -> Result<Option<Unit>, Error> {
    let key = format!("{}/{}", batch.to, names::unit_manifest(source.unit));
    match uploader::write_manifest(origin, &key, source.bytes.clone(), None).await {
        Ok(()) => Ok(Some(source.unit)),
        Err(uploader::Error::Bytes { .. }) => Ok(None),
        Err(error) => Err(error.into()),
    }
}
