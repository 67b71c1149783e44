//! Serves the playlists that are written from a generation's plan.

use axum::http::HeaderMap;
use axum::response::Response;
use bytes::Bytes;
use catalog::render::generation::{Generation, Stage};
use media::hls::full::{File, Plan, Progress};
use media::hls::names::{self, Kind};
use media::hls::subclip;
use node_storage::playlists::is_published;
use protocol::id::GenerationId;
use protocol::job::Unit;

use super::{plan, request};
use crate::error::Error;
use crate::playback::{hls, steering};
use crate::state::Api;

/// Cache policy for the multivariant playlist of a lazy video, which omits the on-demand renditions
/// while no node can render them.
const LAZY_CACHE: &str = "public, max-age=10";

/// A playlist's name, and everything else that its text depends on.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(super) struct Key {
    generation: GenerationId,
    name: String,
    progress: Progress,
    has_subtitles: bool,
}

/// Cache policy for a multivariant playlist that lists full playlists.
pub(in crate::playback) fn multivariant_cache_control(generation: &Generation) -> &'static str {
    if generation.stage == Stage::Building {
        hls::GROWING_CACHE
    } else {
        LAZY_CACHE
    }
}

pub(super) async fn serve(
    api: &Api,
    generation: &Generation,
    name: &str,
    headers: &HeaderMap,
) -> Result<Response, Error> {
    let text = steering::steered(api, name, text(api, generation, name).await?);
    let cache_control = if is_multivariant(name) {
        multivariant_cache_control(generation)
    } else {
        hls::PLAYLIST_CACHE
    };
    let content_type = Kind::Playlist.content_type();
    Ok(hls::playlist(text, content_type, cache_control, headers))
}

/// The text of the playlist `name`, without content steering.
pub(in crate::playback) async fn text(
    api: &Api,
    generation: &Generation,
    name: &str,
) -> Result<Bytes, Error> {
    let plan = plan::of(api, generation)?;
    let is_iframes = matches!(File::parse(name), Some((_, File::Iframes)));
    // Other playlists don't depend on the pieces, so no manifests are read for them.
    let needs_pieces = is_iframes || is_multivariant(name);
    let progress = if !needs_pieces || generation.stage != Stage::Published {
        Progress::Rendering
    } else if request::obstacle(api, generation.video).is_none() {
        Progress::Finished
    } else {
        Progress::OriginalMissing
    };
    let key = Key {
        generation: generation.id,
        name: name.to_owned(),
        progress,
        has_subtitles: is_published(generation, Unit::Subtitles),
    };
    let playlists = &api.transient.on_demand.playlists;
    let write = write(api, generation, &plan, &key);
    playlists.get_or_insert_async(&key, write).await
}

async fn write(api: &Api, generation: &Generation, plan: &Plan, key: &Key) -> Result<Bytes, Error> {
    let (name, progress) = (key.name.as_str(), key.progress);
    let folder = name.split_once('/').map_or("", |(folder, _)| folder);
    let units = generation.units.keys().copied().filter(|unit| match unit {
        Unit::Piece(_) => progress != Progress::Rendering,
        Unit::Subtitles => key.has_subtitles && !plan.has_rendition(folder),
        _ => false,
    });
    let units: Vec<Unit> = units.collect();
    let manifests = hls::manifests(api, generation, &units).await?;
    let text = match (subclip::FileRequest::parse(name), File::parse(name)) {
        (Some(request), _) => plan.subclip(&request, &manifests, progress),
        (None, Some((_, File::Iframes))) => Ok(plan.iframes(folder, &manifests)),
        _ if name == names::MASTER => plan.multivariant(&manifests, progress).map(Some),
        _ => Ok(plan.media(folder, &manifests)),
    };
    let text = text.map_err(|error| Error::internal("write the playlist", &error))?;
    text.map(Bytes::from).ok_or_else(Error::object_not_found)
}

fn is_multivariant(name: &str) -> bool {
    name.rsplit('/').next() == Some(names::MASTER)
}
