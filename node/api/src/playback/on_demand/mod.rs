//! On-demand playback: serves full playlists, and renders their segments when they are requested.

mod client;
mod history;
mod plan;
mod playlists;
mod request;
mod segment;

use std::sync::Arc;

use axum::http::{HeaderMap, StatusCode};
use axum::response::Response;
use bytes::Bytes;
use catalog::Catalog;
use catalog::render::generation::{Generation, Stage};
use media::hls::full::{File, Plan};
use media::hls::{names, subclip};
use protocol::id::GenerationId;
use quick_cache::sync::Cache;
use tokio::sync::Semaphore;

use super::preview_uploading::moved;
use crate::error::Error;
use crate::state::Api;
pub(crate) use client::Client;
pub(super) use playlists::{multivariant_cache_control, text};
pub(super) use request::prioritise_frame;

/// Cached plans and playlists: about as many as are watched at the same time.
const PLANS_MAX: usize = 64;
const PLAYLISTS_MAX: usize = 256;
/// Maximum number of proposals that no request waits for. Further ones are skipped.
const BACKGROUND_PROPOSALS_MAX: usize = 64;

/// The state that a node keeps between requests.
pub(crate) struct State {
    plans: Cache<GenerationId, Arc<Plan>>,
    playlists: Cache<playlists::Key, Bytes>,
    viewers: history::Viewers,
    background_proposals: Arc<Semaphore>,
}

impl Default for State {
    fn default() -> Self {
        Self {
            plans: Cache::new(PLANS_MAX),
            playlists: Cache::new(PLAYLISTS_MAX),
            viewers: history::Viewers::default(),
            background_proposals: Arc::new(Semaphore::new(BACKGROUND_PROPOSALS_MAX)),
        }
    }
}

/// Whether the multivariant playlist that nodes serve lists full playlists. A failed video renders
/// nothing more, so it lists only its finished part.
pub(crate) fn is_active(catalog: &Catalog, generation: &Generation) -> bool {
    let has_not_failed = || {
        let video = catalog.video(generation.video);
        video.is_some_and(|video| video.failure.is_none())
    };
    catalog.renders_on_demand(generation)
        && match generation.stage {
            Stage::Building => has_not_failed(),
            Stage::Published => generation.is_lazy,
            Stage::Retired => false,
        }
}

/// Whether the full playlists of `generation` and their segments are served. An image sequence lists
/// them only during its first render, but players that started then keep using them.
fn has_full_playlists(catalog: &Catalog, generation: &Generation) -> bool {
    catalog.renders_on_demand(generation)
        || (generation.update.is_some()
            && node_storage::playlists::is_finished(catalog, generation))
}

/// Whether `name` is a rendition that is rendered only on demand.
pub(crate) fn is_lazy_rendition(generation: &Generation, name: &str) -> bool {
    let has = |rungs: &[protocol::media::Rendition]| rungs.iter().any(|rung| rung.name == name);
    has(&generation.renditions) && !has(generation.up_front())
}

/// Whether `name` is the multivariant playlist, a full playlist, or a file that one lists.
pub(super) fn is_full_playback_file(name: &str) -> bool {
    name == names::MASTER || File::parse(name).is_some()
}

/// Serves the file `name`; `None` if it has nothing to do with on-demand playback.
pub(super) async fn file(
    api: &Api,
    generation: &Generation,
    name: &str,
    client: Client,
    headers: &HeaderMap,
) -> Result<Option<Response>, Error> {
    let result = own_file(api, generation, name, client, headers).await;
    let is_gone = |error: &Error| error.status() == StatusCode::NOT_FOUND;
    if result.as_ref().is_err_and(is_gone)
        && let Some(id) = api.catalog.read(|catalog| successor(catalog, generation))
    {
        return Ok(Some(moved(id, name)));
    }
    result
}

/// The generation that has replaced the lazy generation `old`, if it has the same segments. A player
/// that has loaded the old playlists can continue with it.
fn successor(catalog: &Catalog, old: &Generation) -> Option<GenerationId> {
    let new = catalog.generation(catalog.video(old.video)?.published?)?;
    let has_same_segments = new.renditions == old.renditions
        && (new.gop_frames, new.segment_frames) == (old.gop_frames, old.segment_frames)
        && new.cuts == old.cuts
        // After another audio choice, the same rendition name can stand for other tracks.
        && old.earlier_probe.is_none();
    (old.is_lazy && new.id != old.id && has_same_segments).then_some(new.id)
}

async fn own_file(
    api: &Api,
    generation: &Generation,
    name: &str,
    client: Client,
    headers: &HeaderMap,
) -> Result<Option<Response>, Error> {
    let (rendition, segment) = match File::parse(name) {
        Some((rendition, File::Init)) => (rendition, None),
        Some((rendition, File::Segment(number))) => (rendition, Some(number)),
        None if !replaces_playlist(api, generation, name) => return Ok(None),
        Some((_, File::Playlist | File::Iframes)) | None => {
            let response = playlists::serve(api, generation, name, headers).await?;
            return Ok(Some(response));
        }
    };
    let bytes = segment::read(api, generation, rendition, segment, client, headers).await?;
    Ok(Some(segment::response(&bytes, name, headers)))
}

/// Whether the playlist `name` is written from the plan instead of from rendered units.
fn replaces_playlist(api: &Api, generation: &Generation, name: &str) -> bool {
    let active = || api.catalog.read(|catalog| is_active(catalog, generation));
    match subclip::FileRequest::parse(name).map(|request| request.list) {
        Some(subclip::List::Multivariant) => active(),
        Some(subclip::List::Full(_)) => true,
        Some(subclip::List::Media(rendition)) => is_lazy_rendition(generation, rendition),
        Some(subclip::List::Iframes(_)) => false,
        None => match name.split_once('/') {
            Some((rendition, names::MEDIA)) => is_lazy_rendition(generation, rendition),
            _ => name == names::MASTER && active(),
        },
    }
}
