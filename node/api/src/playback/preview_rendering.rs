//! Serves a video's first piece while this node renders it or its audio is incomplete.

use std::collections::BTreeMap;
use std::sync::Arc;

use axum::http::HeaderMap;
use axum::response::Response;
use catalog::render::generation::Generation;
use media::hls::names::Kind;
use node_base::runtime::blocking;
use node_render::preview::rendering;
use node_storage::playlists::{self, Building, is_published, published_audio};
use protocol::job::Unit;

use super::early_playback::Preview;
use super::hls;
use super::preview_uploading;
use crate::error::Error;
use crate::state::Api;

const FIRST: Unit = Unit::Piece(0);

/// Checks how far this node has rendered the first piece.
pub(super) async fn state(api: &Api, generation: Arc<Generation>) -> Result<Preview, Error> {
    if let Some(texts) = playlists(api, &generation).await? {
        return Ok(Preview::Ready(texts));
    }
    let is_rendering = api.live.so_far.table().contains_key(&generation.id);
    Ok(if is_rendering {
        Preview::Pending
    } else {
        Preview::Absent
    })
}

/// The playlists by name, limited to the segments whose audio is ready; `None` if there are no such
/// segments.
pub(crate) async fn playlists(
    api: &Api,
    generation: &Generation,
) -> Result<Option<BTreeMap<String, String>>, Error> {
    let broken = |error: &dyn std::error::Error| Error::internal("write the playlist", &error);
    let folders = api.live.so_far.table().get(&generation.id).cloned();
    let (audio, heard) = published_audio(generation);
    let Some(folders) = folders.filter(|_| heard > 0) else {
        return Ok(None);
    };
    let piece = if is_published(generation, FIRST) {
        let mut manifests = hls::manifests(api, generation, &[FIRST]).await?;
        manifests.remove(&FIRST)
    } else {
        let piece = blocking(move || folders.manifest()).await;
        piece.map_err(|error| broken(&error))?
    };
    let Some(piece) = piece.and_then(|piece| rendering::until(piece, heard)) else {
        return Ok(None);
    };
    let mut manifests = hls::manifests(api, generation, &audio).await?;
    manifests.insert(FIRST, piece);
    let building = api
        .catalog
        .read(|catalog| Building::of(catalog, generation));
    let texts = playlists::growing(generation, &manifests, building);
    let texts = texts.map_err(|error| broken(&error))?;
    Ok(Some(texts.into_iter().collect()))
}

/// Serves a segment of the first piece from local disk; `None` if it has to come from the origin.
pub(crate) async fn file(
    api: &Api,
    generation: &Generation,
    name: &str,
    kind: Kind,
    headers: &HeaderMap,
) -> Result<Option<Response>, Error> {
    let folders = api.live.so_far.table().get(&generation.id).cloned();
    let Some(folders) = folders.filter(|_| !is_published(generation, FIRST)) else {
        return Ok(None);
    };
    let owned_name = name.to_owned();
    let bytes = blocking(move || folders.read(&owned_name)).await;
    let response = bytes.map(|bytes| preview_uploading::file(bytes, name, kind, headers));
    response.transpose()
}
