//! Serves a waveform that was rendered in pieces.

use axum::http::HeaderMap;
use axum::response::Response;
use bytes::Bytes;
use catalog::render::generation::{Generation, Stage};
use media::hls::manifest::OBJECT_MAX_BYTES;
use media::hls::names::{self, Kind};
use media::hls::waveform;
use node_storage::playlists;

use super::hls::{is_finished, manifests, whole};
use super::hls_audio_sync::answer;
use crate::error::Error;
use crate::state::Api;

/// Serves the joined waveform `name`. It is written to the origin with the final playlists, and
/// joined on request until then.
pub(super) async fn joined(
    api: &Api,
    generation: &Generation,
    name: &str,
    headers: &HeaderMap,
) -> Result<Response, Error> {
    let key = |name: &str| names::key(generation.video, generation.id, name);
    let bytes = match generation.stage {
        Stage::Published => whole(api, &key(name), OBJECT_MAX_BYTES).await?,
        Stage::Retired if is_finished(api, generation) => {
            whole(api, &key(name), OBJECT_MAX_BYTES).await?
        }
        Stage::Building if playlists::has_waveform(generation) => {
            let (units, _) = playlists::published_audio(generation);
            let listed = waveform::list(&manifests(api, generation, &units).await?);
            let waveform = listed.into_iter().find(|waveform| waveform.name == name);
            let waveform = waveform.ok_or_else(Error::object_not_found)?;
            let mut files = Vec::new();
            for part in &waveform.parts {
                files.push(whole(api, &key(&part.object.name), OBJECT_MAX_BYTES).await?);
            }
            Bytes::from(waveform.join(&files).ok_or_else(Error::object_not_found)?)
        }
        Stage::Building | Stage::Retired => return Err(Error::object_not_found()),
    };
    Ok(answer(&bytes, Kind::Peaks.content_type(), headers))
}
