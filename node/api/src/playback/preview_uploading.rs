//! Serves the early render of a video, which is playable during its upload.
//!
//! The files exist only on the node that renders them.

use std::sync::Arc;

use axum::http::{HeaderMap, HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use catalog::Catalog;
use media::hls::names::{self, Kind};
use node_base::runtime::blocking;
use node_render::preview::uploading::EarlyRender;
use protocol::id::{GenerationId, VideoId};

use super::{hls, on_demand};
use crate::error::Error;
use crate::server::immutable::{self, Meta};
use crate::state::Api;
use crate::view;

/// Cache policy for growing playlists. Players reload them every few seconds and must not get an
/// older version.
pub(crate) const GROWING_CACHE: &str = "no-store";

pub(crate) async fn object(
    api: &Api,
    video: VideoId,
    generation: GenerationId,
    name: &str,
    kind: Kind,
    headers: &HeaderMap,
) -> Result<Response, Error> {
    let early = api.live.early.table().get(&video).cloned();
    let early = early.filter(|early| early.generation.id == generation && early.plays());
    let early = early.ok_or_else(Error::object_not_found)?;
    // New players go to the full playlists as soon as they exist. Players that are already reloading
    // a growing playlist stay, because the segments of a full playlist have other numbers.
    if on_demand::is_full_playback_file(name)
        && let Some(plays) = api.catalog.read(|catalog| {
            let video = catalog.video(video)?;
            view::on_demand_generation(catalog, video).map(|generation| generation.id)
        })
    {
        return Ok(moved(plays, name));
    }
    let content_type = names::content_type(name, kind);
    if matches!(kind, Kind::Playlist | Kind::Index) {
        if let Some(plays) = api.catalog.read(|catalog| overtaken_by(catalog, &early)) {
            return Ok(moved(plays, name));
        }
        let texts = blocking(move || early.playlists()).await;
        let mut texts = texts.map_err(|error| Error::internal("write the playlist", &error))?;
        let text = texts.remove(name).ok_or_else(Error::object_not_found)?;
        return Ok(hls::playlist(
            Bytes::from(text),
            content_type,
            GROWING_CACHE,
            headers,
        ));
    }
    let (owned_name, found) = (name.to_owned(), Arc::clone(&early));
    if let Some(bytes) = blocking(move || std::fs::read(found.file(&owned_name)?).ok()).await {
        return file(bytes, name, kind, headers);
    }
    // The early render doesn't have this file, so redirect to the regular generation. A player that
    // followed a playlist redirect may still resolve that playlist's file names against the early
    // generation.
    let plays = api.catalog.read(|catalog| overtaken_by(catalog, &early));
    plays
        .map(|plays| moved(plays, name))
        .ok_or_else(Error::object_not_found)
}

/// Builds the response for a local file whose name contains its hash.
pub(crate) fn file(
    bytes: Vec<u8>,
    name: &str,
    kind: Kind,
    headers: &HeaderMap,
) -> Result<Response, Error> {
    let hash = names::hash_in(name).ok_or_else(Error::object_not_found)?;
    let meta = Meta {
        size_bytes: bytes.len() as u64,
        content_type: names::content_type(name, kind),
        cache_control: immutable::IMMUTABLE,
        etag: &format!("\"{hash}\""),
    };
    Ok(immutable::of_bytes(&Bytes::from(bytes), headers, &meta))
}

/// Returns the video's regular generation once it is at least as long as the early render.
fn overtaken_by(catalog: &Catalog, early: &Arc<EarlyRender>) -> Option<GenerationId> {
    let video = catalog.video(early.generation.video)?;
    let plays = view::stored(catalog, video)?;
    early.is_overtaken(catalog).then_some(plays)
}

/// Redirects a player to the same file in another generation. The location is relative, to preserve
/// a grant in the path.
pub(super) fn moved(to: GenerationId, name: &str) -> Response {
    let up = "../".repeat(name.matches('/').count() + 1);
    let mut response = StatusCode::TEMPORARY_REDIRECT.into_response();
    let headers = response.headers_mut();
    let location = HeaderValue::from_str(&format!("{up}{to}/{name}"));
    headers.insert(header::LOCATION, location.expect("checked names"));
    headers.insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
    response
}
