//! Serves `/hls/{video}/{generation}/...` to players and CDNs.
//!
//! All of it is public, so every response has the same CORS headers. Objects whose names contain
//! their hash may be cached for a year.

use std::collections::BTreeMap;
use std::sync::Arc;

use axum::body::Body;
use axum::extract::{Path, State};
use axum::http::{HeaderMap, HeaderName, HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use catalog::Catalog;
use catalog::render::generation::{Generation, Stage};
use media::hls;
use media::hls::audio_sync;
use media::hls::names::{self, Kind};
use media::hls::subclip::{self, FileRequest, List};
use node_storage::edge;
use node_storage::playlists::{self, Building};
use node_storage::renditions::as_served;
use protocol::id::{BlobHash, GenerationId, VideoId};
use protocol::job::Unit;
use protocol::media::manifest::Manifest;

use super::early_playback::{self, EarlyPlaylist};
use super::grants;
use super::hls_audio_sync;
use super::hls_subtitles;
use super::hls_waveform;
use super::hold_time;
use super::offline;
use super::on_demand::{self, Client};
use super::preview_rendering;
use super::preview_uploading;
use super::steering;
use crate::error::Error;
use crate::server::extract::text;
use crate::server::immutable::{self, Answer, Meta};
use crate::state::Api;

/// Cache policy for finished playlists. They never change under their URL, but their lifetime is
/// limited so that a deletion reaches viewers.
pub(super) const PLAYLIST_CACHE: &str =
    "public, max-age=3600, stale-while-revalidate=86400, stale-if-error=604800";

/// Cache policy for growing playlists. Players reload them every few seconds and must not get an
/// older version.
pub(super) const GROWING_CACHE: &str = "public, max-age=1";

/// Maximum playlist size in bytes.
pub(crate) const PLAYLIST_MAX_BYTES: u64 = 16 << 20;

pub(crate) async fn object(
    State(api): State<Api>,
    path: Result<Path<(String, String, String)>, axum::extract::rejection::PathRejection>,
    client: Client,
    headers: HeaderMap,
) -> Response {
    let found = match path {
        Ok(_) if api.catalog.read(Catalog::is_playback_private) => Err(Error::grant_missing()),
        Ok(Path((video, generation, name))) => {
            find(&api, &video, &generation, &name, client, &headers).await
        }
        Err(_) => Err(Error::object_not_found()),
    };
    let mut response = found.unwrap_or_else(IntoResponse::into_response);
    allow_all(response.headers_mut());
    response
}

/// Serves the same objects with a playback grant. The grant is part of the path, so relative URLs
/// in playlists inherit it.
pub(crate) async fn granted(
    State(api): State<Api>,
    path: Result<Path<(String, String, String, String)>, axum::extract::rejection::PathRejection>,
    client: Client,
    headers: HeaderMap,
) -> Response {
    let found = async {
        let Path((grant, video, generation, name)) = path.map_err(|_| Error::object_not_found())?;
        let id: VideoId = video.parse().map_err(|_| Error::object_not_found())?;
        let left = grants::check(&api, &grant, id)?;
        let mut response = find(&api, &video, &generation, &name, client, &headers).await?;
        let headers = response.headers_mut();
        if let Some(value) = text(headers, &header::CACHE_CONTROL) {
            let value = HeaderValue::from_str(&grants::cap_max_age(value, left));
            headers.insert(
                header::CACHE_CONTROL,
                value.expect("digits and plain words"),
            );
        }
        Ok::<_, Error>(response)
    };
    let mut response = found.await.unwrap_or_else(IntoResponse::into_response);
    allow_all(response.headers_mut());
    response
}

/// Answers the CORS preflight of requests with a `Range` header.
pub(crate) async fn preflight() -> Response {
    let mut response = StatusCode::NO_CONTENT.into_response();
    let headers = response.headers_mut();
    allow_all(headers);
    let allowed = [
        (header::ACCESS_CONTROL_ALLOW_METHODS, "GET, HEAD, OPTIONS"),
        (
            header::ACCESS_CONTROL_ALLOW_HEADERS,
            "Range, If-None-Match, If-Range",
        ),
        (header::ACCESS_CONTROL_MAX_AGE, "86400"),
    ];
    for (name, value) in allowed {
        headers.insert(name, HeaderValue::from_static(value));
    }
    response
}

pub(crate) fn allow_all(headers: &mut HeaderMap) {
    headers.insert(
        header::ACCESS_CONTROL_ALLOW_ORIGIN,
        HeaderValue::from_static("*"),
    );
    headers.insert(
        header::ACCESS_CONTROL_EXPOSE_HEADERS,
        HeaderValue::from_static("Content-Length, Content-Range, ETag"),
    );
    // HTML pages get a same-origin policy, but media can be embedded anywhere.
    headers.insert(
        HeaderName::from_static("cross-origin-resource-policy"),
        HeaderValue::from_static("cross-origin"),
    );
}

async fn find(
    api: &Api,
    video: &str,
    generation: &str,
    name: &str,
    client: Client,
    headers: &HeaderMap,
) -> Result<Response, Error> {
    // Only the canonical form of an id is accepted, so that each object has one URL.
    let ids = video
        .parse::<VideoId>()
        .ok()
        .zip(generation.parse::<GenerationId>().ok());
    let (video_id, generation_id) = ids
        .filter(|(v, g)| v.to_string() == video && g.to_string() == generation)
        // A deleted video's files stay in the origin and in the edge cache for a while.
        .filter(|(id, _)| api.catalog.read(|catalog| catalog.video(*id).is_some()))
        .ok_or_else(Error::object_not_found)?;
    let found = if hls_subtitles::handles(name) {
        let served = hls_subtitles::of_video(api, video_id, generation_id, name, client, headers);
        Box::pin(served).await
    } else {
        file(api, video_id, generation_id, name, client, headers).await
    };
    let is_missing = |error: &Error| error.status() == StatusCode::NOT_FOUND;
    if found.as_ref().is_err_and(is_missing)
        && names::is_valid(name)
        && let Some(newest) = api
            .catalog
            .read(|it| successor(it, video_id, generation_id))
    {
        return Ok(preview_uploading::moved(newest, name));
    }
    found
}

/// The generation that an image sequence plays instead of `old`. It has the same names for the
/// playlists, and for the segments that haven't changed.
fn successor(catalog: &Catalog, video: VideoId, old: GenerationId) -> Option<GenerationId> {
    let video = catalog.video(video).filter(|it| it.sequence().is_some())?;
    let newest = catalog.generation(video.published?)?;
    let is_old = match catalog.generation(old) {
        Some(old) => playlists::is_replaced(catalog, old),
        // A node that lags behind doesn't know the next generation either.
        None => old < newest.id,
    };
    is_old.then_some(newest.id)
}

/// Serves a file as it is without transcripts.
pub(super) async fn file(
    api: &Api,
    video_id: VideoId,
    generation_id: GenerationId,
    name: &str,
    client: Client,
    headers: &HeaderMap,
) -> Result<Response, Error> {
    let synced = audio_sync::FileRequest::parse(name);
    let kind = Kind::of(name)
        .filter(|kind| names::is_valid(name) && (synced.is_some() || *kind != Kind::Manifest))
        .ok_or_else(Error::object_not_found)?;
    if let Some(response) = hls_subtitles::withheld(api, video_id, name, headers).await {
        return response;
    }

    let generation = api.catalog.read(|catalog| {
        let generation = catalog.generation(generation_id);
        // The files of an on-demand render are only served as segments of its parent.
        let generation = generation.filter(|g| g.video == video_id && !g.is_on_demand());
        // A string-out's audio contains other videos, which this video's grant doesn't cover.
        let generation = generation.filter(|g| g.stringout.is_none());
        // These files need the permission to download originals.
        let generation = generation.filter(|g| !g.counts_as_original);
        // Recognised words are served only as subtitles, with their corrections.
        let generation = generation.filter(|g| g.speech.is_none());
        generation.map(|generation| as_served(catalog, generation))
    });
    let Some(generation) = generation else {
        return preview_uploading::object(api, video_id, generation_id, name, kind, headers).await;
    };
    if kind == Kind::Playlist {
        api.transient.uses.add([video_id]);
    }
    // A name with a hash is a rendered file, which is the most frequent request by far.
    if names::hash_in(name).is_none()
        && let Some(mut response) =
            Box::pin(on_demand::file(api, &generation, name, client, headers)).await?
    {
        tag(response.headers_mut(), video_id, generation_id);
        return Ok(response);
    }
    let key = names::key(video_id, generation_id, name);
    if let Some(request) = FileRequest::parse(name) {
        let mut response = subclip_playlist(api, &generation, &request, headers).await?;
        tag(response.headers_mut(), video_id, generation_id);
        return Ok(response);
    }
    if let Some(request) = synced {
        let mut response = hls_audio_sync::file(api, &generation, &request, headers).await?;
        tag(response.headers_mut(), video_id, generation_id);
        return Ok(response);
    }
    let mut response = match (kind, names::hash_in(name)) {
        (Kind::Playlist | Kind::Index, _) if generation.stage == Stage::Building => {
            growing(api, generation, name, kind, headers).await?
        }
        (Kind::Playlist | Kind::Index, _) => {
            // Don't serve the playlists of a retired generation, even if they are cached: retiring
            // is the first step of a deletion.
            if generation.stage == Stage::Retired && !is_finished(api, &generation) {
                return Err(Error::object_not_found());
            }
            let bytes = match whole(api, &key, PLAYLIST_MAX_BYTES).await {
                Err(error) if name == names::MASTER => return Err(error.of_published_file()),
                read => read?,
            };
            learn(api, &key, &bytes);
            // An index can be cached for a long time, since it is useless without the objects that
            // it lists.
            let cache_control = if kind == Kind::Index {
                immutable::IMMUTABLE
            } else {
                PLAYLIST_CACHE
            };
            playlist(
                steering::steered(api, name, bytes),
                names::content_type(name, kind),
                cache_control,
                headers,
            )
        }
        (_, Some(_))
            if generation.stage == Stage::Building
                && let Some(file) =
                    preview_rendering::file(api, &generation, name, kind, headers).await? =>
        {
            file
        }
        (_, Some(hash)) => {
            immutable(
                api,
                &key,
                &format!("\"{hash}\""),
                names::content_type(name, kind),
                headers,
            )
            .await?
        }
        (Kind::Peaks, None) => hls_waveform::joined(api, &generation, name, headers).await?,
        // All other published objects have a hash in their name.
        (_, None) => return Err(Error::object_not_found()),
    };
    tag(response.headers_mut(), video_id, generation_id);
    Ok(response)
}

/// Whether the final playlists of `generation` are served.
pub(super) fn is_finished(api: &Api, generation: &Generation) -> bool {
    api.catalog
        .read(|catalog| playlists::is_finished(catalog, generation))
}

/// Builds the playlist of a generation that is still being rendered, from the manifests of its
/// finished units or from this node's partial output of the first unit.
async fn growing(
    api: &Api,
    generation: Arc<Generation>,
    name: &str,
    kind: Kind,
    headers: &HeaderMap,
) -> Result<Response, Error> {
    let preview = |generation: Arc<Generation>| preview_rendering::state(api, generation);
    let target_s = api.catalog.read(|catalog| {
        let rate = catalog.probe_of(&generation)?.video.frame_rate;
        Some(playlists::target_duration(&generation, rate))
    });
    let hold = hold_time::of(headers, target_s.unwrap_or(0));
    match early_playback::wait(&api.catalog, generation, name, hold, preview).await? {
        EarlyPlaylist::Published(generation) => published(api, &generation, name, headers).await,
        EarlyPlaylist::Preview(text) => Ok(playlist(
            Bytes::from(text),
            names::content_type(name, kind),
            preview_uploading::GROWING_CACHE,
            headers,
        )),
        EarlyPlaylist::NotReady => Err(hold_time::not_ready()),
        EarlyPlaylist::Missing => Err(Error::object_not_found()),
    }
}

/// Builds the playlist from the manifests of finished units.
async fn published(
    api: &Api,
    generation: &Generation,
    name: &str,
    headers: &HeaderMap,
) -> Result<Response, Error> {
    let is_whole = offline::is_whole(generation);
    let units = if is_whole {
        generation.units.keys().copied().collect()
    } else {
        playlists::playable(generation)
    };
    grants::watching(api, generation);
    // The playlist is the same for all viewers until another unit is finished.
    let step = (generation.id, units.len());
    let written = api.transient.growing.get_or_insert_async(&step, async {
        let manifests = manifests(api, generation, &units).await?;
        let building = |catalog: &Catalog| Building::of(catalog, generation);
        let building = api.catalog.read(building);
        let texts = if is_whole {
            playlists::whole(generation, &manifests)
        } else {
            playlists::growing(generation, &manifests, building)
        };
        let texts = texts.map_err(|error| Error::internal("write the playlist", &error))?;
        let texts = texts.into_iter();
        Ok::<_, Error>(Arc::new(
            texts
                .map(|(name, text)| (name, Bytes::from(text)))
                .collect::<BTreeMap<_, _>>(),
        ))
    });
    let texts = written.await?;
    let text = texts.get(name).ok_or_else(Error::object_not_found)?;
    let key = names::key(generation.video, generation.id, name);
    learn(api, &key, text);
    let kind = Kind::of(name).unwrap_or(Kind::Playlist);
    let content_type = names::content_type(name, kind);
    let text = steering::steered(api, name, text.clone());
    Ok(playlist(text, content_type, GROWING_CACHE, headers))
}

/// Builds a subclip's playlist from the manifests of a fully rendered generation.
async fn subclip_playlist(
    api: &Api,
    generation: &Generation,
    request: &FileRequest<'_>,
    headers: &HeaderMap,
) -> Result<Response, Error> {
    let is_published = is_finished(api, generation);
    let plays = is_published || offline::is_whole(generation);
    let frames = generation.pieces.last().map_or(0, |piece| piece.end);
    // Reject invalid requests before reading any manifests, so that guessed URLs cost little.
    if !plays || !request.frames.is_within(frames) {
        return Err(Error::object_not_found());
    }
    let units = generation.units.keys().copied();
    let units: Vec<Unit> = units
        .filter(|unit| matches!(unit, Unit::Piece(_) | Unit::Audio(_)))
        .collect();
    let manifests = manifests(api, generation, &units).await?;
    let text = subclip::playlist(&manifests, request)
        .map_err(|error| Error::internal("write the playlist", &error))?
        .ok_or_else(Error::object_not_found)?;
    let content_type = Kind::Playlist.content_type();
    let text = match request.list {
        List::Multivariant => steering::steered(api, names::MASTER, Bytes::from(text)),
        List::Media(_) | List::Full(_) | List::Iframes(_) => Bytes::from(text),
    };
    let cache_control = if is_published {
        immutable::IMMUTABLE
    } else {
        GROWING_CACHE
    };
    Ok(playlist(text, content_type, cache_control, headers))
}

/// Reads the manifests of published units. They can be cached, because a published unit is never
/// rendered again.
pub(crate) async fn manifests(
    api: &Api,
    generation: &Generation,
    units: &[Unit],
) -> Result<BTreeMap<Unit, Manifest>, Error> {
    // A day of video has megabytes of manifests, so only a few requests may hold them at once.
    let _permit = api.transient.manifest_readers.acquire().await;
    let mut manifests = BTreeMap::new();
    for batch in units.chunks(MANIFESTS_AT_ONCE) {
        let mut reads = Vec::new();
        for &unit in batch {
            reads.push(read_manifest(api, generation, unit));
        }
        manifests.extend(futures::future::try_join_all(reads).await?);
    }
    Ok(manifests)
}

/// Number of manifests that one request reads concurrently.
const MANIFESTS_AT_ONCE: usize = 16;

pub(super) async fn read_manifest(
    api: &Api,
    generation: &Generation,
    unit: Unit,
) -> Result<(Unit, Manifest), Error> {
    let key = names::key(generation.video, generation.id, &names::unit_manifest(unit));
    let bytes = whole(api, &key, hls::manifest::BYTES_MAX).await?;
    let manifest = hls::manifest::parse(unit, &bytes)
        .map_err(|error| Error::internal("read a segment manifest", &error))?;
    Ok((unit, manifest))
}

/// Reads an object through the edge cache, or past it if it is too large.
pub(crate) async fn whole(api: &Api, key: &str, max_bytes: u64) -> Result<Bytes, Error> {
    match api.edge.get(key).await {
        Err(edge::Error::TooLarge { .. }) => Ok(api.edge.get_uncached(key, max_bytes).await?),
        read => Ok(read?),
    }
}

/// Passes a playlist to the edge cache, which prefetches the next segments.
fn learn(api: &Api, key: &str, text: &Bytes) {
    if let Some((folder, names::MEDIA)) = key.rsplit_once('/') {
        api.edge.learn(folder, text);
    }
}

/// Builds the response for a playlist or an index. Both are generated text and get compressed.
pub(crate) fn playlist(
    bytes: Bytes,
    content_type: &'static str,
    cache_control: &'static str,
    headers: &HeaderMap,
) -> Response {
    let etag = format!("\"{}\"", BlobHash::of(&bytes).short());
    let meta = Meta {
        size_bytes: bytes.len() as u64,
        content_type,
        cache_control,
        etag: &etag,
    };
    match immutable::answer(headers, &meta) {
        Answer::Ready(response) => response,
        Answer::Body(mut response, _) => {
            *response.body_mut() = Body::from(bytes);
            response
        }
    }
}

/// Builds the response for an object whose name contains its hash: from memory, or streamed if it
/// is large.
pub(crate) async fn immutable(
    api: &Api,
    key: &str,
    etag: &str,
    content_type: &'static str,
    headers: &HeaderMap,
) -> Result<Response, Error> {
    let meta = |size_bytes| Meta {
        size_bytes,
        content_type,
        cache_control: immutable::IMMUTABLE,
        etag,
    };
    match api.edge.segment(key).await {
        Ok(bytes) => {
            let meta = meta(bytes.len() as u64);
            Ok(immutable::of_bytes(&bytes, headers, &meta))
        }
        Err(edge::Error::TooLarge { size_bytes }) => {
            match immutable::answer(headers, &meta(size_bytes)) {
                Answer::Ready(response) => Ok(response),
                Answer::Body(mut response, range) => {
                    let stream = api.edge.stream(key, range).await?;
                    *response.body_mut() = Body::from_stream(stream);
                    Ok(response)
                }
            }
        }
        Err(error) => Err(error.into()),
    }
}

/// Adds cache tags, so that a CDN can purge a video or one of its generations.
pub(super) fn tag(headers: &mut HeaderMap, video: VideoId, generation: GenerationId) {
    let tags = [
        ("cache-tag", format!("v-{video},r-{generation}")),
        ("surrogate-key", format!("v-{video} r-{generation}")),
    ];
    for (name, value) in tags {
        let value = HeaderValue::from_str(&value).expect("ids are valid header values");
        headers.insert(HeaderName::from_static(name), value);
    }
}
