//! Finds published generations that are missing from the origin, and restores them from their
//! second copies or renders them again.

use std::collections::BTreeMap;
use std::sync::Arc;

use catalog::access::caller::Caller;
use catalog::library::video::Video;
use catalog::playback::DeliveryCommand;
use catalog::render::generation::{Generation, Stage};
use catalog::{Catalog, Command};
use coordinator::raft::{self, Handle};
use futures::stream::{self, StreamExt as _};
use media::hls::{names, waveform};
use node_storage::origin::{self, Origin};
use node_storage::playlists;
use node_storage::renditions::Renditions;
use protocol::id::GenerationId;
use protocol::media::manifest::Object;
use tracing::{info, warn};

use super::origin_move::copy::{self, OnCopied, Source};
use super::service::Error;
use super::{growing_playlists, origin_marker};

/// Number of published videos that are checked concurrently in a newly accepted origin.
const CHECKS_AT_ONCE: usize = 16;

/// Schedules new renders for everything missing from an origin that the operator has accepted.
///
/// # Errors
/// The store or the catalogue fails.
pub(super) async fn render_missing(
    catalog: &Handle,
    origin: &Origin,
    renditions: Option<&Renditions>,
) -> Result<(), Error> {
    let Some(cluster) = catalog.cluster() else {
        return Ok(());
    };
    if !origin.is_incomplete(cluster).await? {
        return Ok(());
    }
    let published: Vec<Arc<Generation>> = catalog.read(|catalog| {
        let published = catalog.generations_in(Stage::Published);
        published.map(Arc::clone).collect()
    });
    let checks: Vec<_> = published
        .iter()
        .map(|generation| check_complete(origin, renditions, generation))
        .collect();
    let mut checks = stream::iter(checks).buffer_unordered(CHECKS_AT_ONCE);
    let mut lost = 0;
    while let Some(checked) = checks.next().await {
        let (generation, is_whole) = checked?;
        if is_whole {
            continue;
        }
        let lose = DeliveryCommand::LoseGeneration { generation };
        match catalog.propose(Caller::Node, Command::Delivery(lose)).await {
            Ok(_) => lost += 1,
            // The generation was deleted or replaced in the meantime.
            Err(raft::Error::Rejected(_)) => {}
            Err(error) => return Err(error.into()),
        }
    }
    origin.set_complete(cluster).await?;
    info!(
        looked = published.len(),
        lost, "re-rendering files that are missing from the accepted origin"
    );
    Ok(())
}

/// Returns the generation's id, and whether it is whole once its second copy has been used.
async fn check_complete(
    origin: &Origin,
    renditions: Option<&Renditions>,
    generation: &Generation,
) -> Result<(GenerationId, bool), Error> {
    let is_whole = is_whole(origin, generation).await?
        || restore(origin, renditions, generation, &|_| {}).await?;
    Ok((generation.id, is_whole))
}

/// Makes sure that a new origin has the files of `generation`, or will get them.
///
/// # Errors
/// The store, the catalogue or a node with second copies fails.
pub(super) async fn repair(
    catalog: &Handle,
    origin: &Origin,
    renditions: Option<&Renditions>,
    generation: &Generation,
    on_copied: OnCopied<'_>,
) -> Result<(), Error> {
    // The publisher finds the lost units of an unfinished generation when it writes the playlists.
    if generation.stage == Stage::Building {
        let found = origin.list(&origin::folder_of(generation)).await?;
        let has =
            |unit| found.contains_key(&origin::key_of(generation, &names::unit_manifest(unit)));
        let mut units = generation.units.keys().copied();
        if units.any(|unit| playlists::is_published(generation, unit) && !has(unit)) {
            restore(origin, renditions, generation, on_copied).await?;
        }
        return Ok(());
    }
    if !is_missing(origin, generation, true).await? {
        return Ok(());
    }

    recover(catalog, origin, renditions, generation, on_copied).await?;
    Ok(())
}

/// Restores a published generation that lacks files, or else reports it as lost. Returns whether it
/// was reported. Without an original, its jobs then fail or wait, and run when that has returned.
pub(super) async fn recover(
    catalog: &Handle,
    origin: &Origin,
    renditions: Option<&Renditions>,
    generation: &Generation,
    on_copied: OnCopied<'_>,
) -> Result<bool, Error> {
    // The generation may have been deleted or rendered again since it was listed.
    let (video, id) = (generation.video, generation.id);
    let is_unchanged =
        || catalog.read(|all| all.generation(id).is_some_and(|it| **it == *generation));
    let is_needed = is_unchanged() || catalog.read(|all| all.is_in_trash(video, id));
    if !is_needed || restore(origin, renditions, generation, on_copied).await? {
        return Ok(false);
    }

    let is_lost = catalog.read(|all| is_replaceable(all, generation))
        || is_gone(origin, renditions, generation).await?;
    if !origin_marker::is_mounted(catalog, origin).await? {
        return Err(Error::Unmounted);
    }
    if !is_lost || !is_unchanged() {
        return Ok(false);
    }

    let lose = Command::Delivery(DeliveryCommand::LoseGeneration { generation: id });
    match catalog.propose(Caller::Node, lose).await {
        Ok(_) => {
            warn!(%video, generation = %id, "the published files of a video are missing, re-rendering it");
            Ok(true)
        }
        Err(raft::Error::Rejected(_)) => Ok(false),
        Err(error) => Err(error.into()),
    }
}

/// Copies a node's copy of `generation` into the origin. Returns false if there is no complete one.
async fn restore(
    origin: &Origin,
    renditions: Option<&Renditions>,
    generation: &Generation,
    on_copied: OnCopied<'_>,
) -> Result<bool, Error> {
    let Some(renditions) = renditions else {
        return Ok(false);
    };

    let copied = copy::generation(
        Source::SecondCopies(renditions),
        origin,
        generation,
        None,
        on_copied,
    );
    let is_restored = Box::pin(copied).await?;
    if is_restored {
        info!(video = %generation.video, generation = %generation.id, "restored files from their second copy");
    }
    Ok(is_restored)
}

/// Whether nothing usable is left of a generation that lacks files. Nodes delete their copies of a
/// lost one, so an offline node must be asked first. Nodes also have the text of a transcript.
async fn is_gone(
    origin: &Origin,
    renditions: Option<&Renditions>,
    generation: &Generation,
) -> Result<bool, origin::Error> {
    let is_exempt = generation.is_on_demand() || generation.is_of_speech();
    if is_exempt || renditions.is_some_and(|it| !it.can_ask_all_nodes()) {
        return Ok(false);
    }
    if generation.is_file() {
        return Ok(true);
    }

    let found = origin.list(&origin::folder_of(generation)).await?;
    let is_segment = |key: &String| names::Kind::of(key) == Some(names::Kind::Segment);
    Ok(!found.contains_key(&origin::last_written(generation)) || !found.keys().any(is_segment))
}

/// Whether `generation` is published and can be rendered again now. Without an original, its remaining
/// files are all that is left of the video. On-demand renders are checked when they are requested.
pub(super) fn is_replaceable(catalog: &Catalog, generation: &Generation) -> bool {
    let is_readable = |video: &Video| {
        let mut files = catalog.sources(video);
        files.all(|file| !catalog.intact_holders(file).is_empty())
            && catalog.cold_source(video).is_none()
    };
    generation.stage == Stage::Published
        && !generation.is_on_demand()
        && catalog
            .video(generation.video)
            .is_some_and(|it| is_readable(it))
}

/// Whether the origin lacks the last file of a published generation, or with `is_thorough`, any.
pub(super) async fn is_missing(
    origin: &Origin,
    generation: &Generation,
    is_thorough: bool,
) -> Result<bool, origin::Error> {
    let last = origin.size(&origin::last_written(generation)).await?;
    Ok(last.is_none() || (is_thorough && !has_media(origin, generation).await?))
}

/// Whether the origin has every file and playlist of a published generation.
///
/// # Errors
/// The store fails.
pub async fn is_whole(origin: &Origin, generation: &Generation) -> Result<bool, origin::Error> {
    has_files(origin, generation, !generation.is_on_demand()).await
}

/// Whether the origin has the files that the manifests list. Unlike [`is_whole`], it doesn't expect
/// playlists that an older version may not have written.
async fn has_media(origin: &Origin, generation: &Generation) -> Result<bool, origin::Error> {
    has_files(origin, generation, false).await
}

async fn has_files(
    origin: &Origin,
    generation: &Generation,
    with_playlists: bool,
) -> Result<bool, origin::Error> {
    let base = origin::folder_of(generation);
    let there = origin.list(&base).await?;
    let has = |name: &str| there.contains_key(&format!("{base}/{name}"));
    let mut manifests = BTreeMap::new();
    for &unit in generation.units.keys() {
        if !has(&names::unit_manifest(unit)) {
            return Ok(false);
        }
        let manifest = match growing_playlists::read(generation, unit, origin).await {
            Ok(manifest) => manifest,
            Err(Error::Origin(error)) if !error.is_not_found() => return Err(error),
            Err(_) => return Ok(false),
        };
        let is_there = |object: &Object| {
            there.get(&format!("{base}/{}", object.name)) == Some(&object.size_bytes)
        };
        if !manifest.objects().all(is_there) {
            return Ok(false);
        }
        manifests.insert(unit, manifest);
    }
    if !with_playlists {
        return Ok(true);
    }
    if !waveform::list(&manifests).iter().all(|it| has(&it.name)) {
        return Ok(false);
    }
    let playlists = playlists::whole(generation, &manifests);
    Ok(playlists.is_ok_and(|playlists| playlists.iter().all(|(name, _)| has(name))))
}
