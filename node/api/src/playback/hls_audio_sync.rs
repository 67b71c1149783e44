//! Serves HLS with separately recorded, synced audio: `/hls/{video}/{generation}/sound/…`.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;

use api_types::playback::scrub::{Outline, Outlines};
use axum::http::HeaderMap;
use axum::response::Response;
use bytes::Bytes;
use catalog::Catalog;
use catalog::editing::audio_sync::SyncState;
use catalog::render::generation::{Generation, Stage};
use media::hls::audio_sync::{self, File, FileRequest, Frames, RecordingOffset};
use media::hls::manifest::OBJECT_MAX_BYTES;
use media::hls::names::{self, Kind};
use media::hls::playlist::{self as playlists, Rendition};
use media::hls::{full, shifted_waveform, waveform};
use node_storage::playlists::{has_waveform, is_finished};
use node_storage::renditions::as_served;
use protocol::id::{BlobHash, GenerationId, VideoId};
use protocol::job::Unit;
use protocol::media::manifest::{Manifest, Track};
use worker::jobs::audio::shift::{self, Part};

use super::hls::{PLAYLIST_CACHE, PLAYLIST_MAX_BYTES, immutable, manifests, playlist, whole};
use super::{hls, on_demand, steering};
use crate::error::Error;
use crate::server::immutable::{self, Meta};
use crate::state::Api;

const AUDIO: &str = "audio/mp4";
/// Name prefix of the camera's audio tracks in the waveform index.
const CAMERA: &str = "camera";

/// URL path of the multivariant playlist of `generation`, with synced audio if the video uses any.
pub(crate) fn master_url(catalog: &Catalog, video: VideoId, generation: GenerationId) -> String {
    used(catalog, video, generation).map_or_else(
        || names::master_url(video, generation),
        |placed| placed.master_url(video, generation),
    )
}

/// URL path of the generation's waveform index; `None` if it has none yet.
pub(crate) fn peaks_url(
    catalog: &Catalog,
    video: VideoId,
    generation: GenerationId,
) -> Option<String> {
    let found = catalog.generation(generation)?;
    // The combined index is immutable, so it has to wait for the video's own waveform.
    let placed = used(catalog, video, generation).filter(|_| found.stage == Stage::Published);
    if let Some(placed) = placed {
        return Some(placed.peaks_url(video, generation));
    }
    has_waveform(&as_served(catalog, found)).then(|| names::peaks_url(video, generation))
}

/// The audio recording that is synced to a generation, and its offset.
pub(super) fn used(
    catalog: &Catalog,
    video: VideoId,
    generation: GenerationId,
) -> Option<RecordingOffset> {
    let found = catalog.generation(generation)?;
    let used = catalog.active_recording(video)?;
    let recording = catalog.video(used.recording)?.published?;
    has_whole_duration(catalog, found).then(|| RecordingOffset::new(recording, used.start_ns))
}

/// Whether the playlists of `generation` list all of the video.
fn has_whole_duration(catalog: &Catalog, generation: &Generation) -> bool {
    is_finished(catalog, generation) || on_demand::is_active(catalog, generation)
}

/// Serves the requested synced-audio file of the generation `video`.
pub(crate) async fn file(
    api: &Api,
    video: &Generation,
    request: &FileRequest<'_>,
    headers: &HeaderMap,
) -> Result<Response, Error> {
    let recording = api
        .catalog
        .read(|catalog| recording(catalog, video, request.placed));
    let recording = recording.ok_or_else(Error::object_not_found)?;
    let key = |name: &str| names::key(recording.video, recording.id, name);
    if let File::Init(name) = request.file {
        let hash = names::hash_in(name).ok_or_else(Error::object_not_found)?;
        return immutable(api, &key(name), &format!("\"{hash}\""), AUDIO, headers).await;
    }
    let manifests = audio_manifests(api, &recording).await?;
    match request.file {
        File::Multivariant => multivariant(api, video, &manifests, headers).await,
        File::Media(name) | File::Full(name) => {
            let top = video.up_front().first();
            let top = &top.ok_or_else(Error::object_not_found)?.name;
            let (images, cache_control) = if matches!(request.file, File::Full(_)) {
                let name = format!("{top}/{}", names::FULL);
                (planned(api, video, &name).await?, PLAYLIST_CACHE)
            } else {
                let name = names::media_playlist(top);
                (of_video(api, video, &name).await?, immutable::IMMUTABLE)
            };
            let track = track(&manifests, name).ok_or_else(Error::object_not_found)?;
            let rendition = Rendition::join(track).map_err(|error| inconsistent(&error))?;
            let text = audio_sync::media(&images, &rendition, request.placed);
            let text = text.ok_or_else(Error::object_not_found)?;
            let content_type = Kind::Playlist.content_type();
            Ok(playlist(
                Bytes::from(text),
                content_type,
                cache_control,
                headers,
            ))
        }
        File::Segment(name, frames) => {
            let track = track(&manifests, name).ok_or_else(Error::object_not_found)?;
            let segment = segment(api, &recording, &track, request.placed, frames).await?;
            Ok(answer(&segment, AUDIO, headers))
        }
        File::Outlines if hls::is_finished(api, video) => {
            let recorded = waveform::list(&manifests).into_iter();
            let length = length(api, video);
            let recorded =
                recorded.map(|peaks| shifted_waveform::entry(&peaks, request.placed, length));
            let mut tracks: Vec<Outline> = recorded.collect();
            if has_waveform(video) {
                let own: Outlines =
                    serde_json::from_str(&of_video(api, video, names::PEAKS).await?)
                        .map_err(|error| Error::internal("read the waveform index", &error))?;
                tracks.extend(own.tracks.into_iter().map(|own| Outline {
                    track: format!("{CAMERA}/{}", own.track),
                    url: format!("../../{}", own.url),
                    ..own
                }));
            }
            let index = serde_json::to_vec(&Outlines { tracks })
                .map_err(|error| Error::internal("write the waveform index", &error))?;
            let content_type = Kind::Index.content_type();
            Ok(playlist(
                Bytes::from(index),
                content_type,
                immutable::IMMUTABLE,
                headers,
            ))
        }
        File::Outline(name) => {
            let peaks = waveform::list(&manifests)
                .into_iter()
                .find(|peaks| peaks.track == name);
            let peaks = peaks.ok_or_else(Error::object_not_found)?;
            let data = whole(api, &key(&peaks.name), OBJECT_MAX_BYTES).await?;
            let moved = shifted_waveform::moved(&data, &peaks, request.placed, length(api, video));
            let moved = Bytes::from(moved.ok_or_else(Error::object_not_found)?);
            Ok(answer(&moved, Kind::Peaks.content_type(), headers))
        }
        File::Init(_) | File::Outlines => Err(Error::object_not_found()),
    }
}

/// Returns the recording's generation if it is synced to `video` at exactly this offset.
fn recording(
    catalog: &Catalog,
    video: &Generation,
    placed: RecordingOffset,
) -> Option<Arc<Generation>> {
    let recording = catalog.generation(placed.recording)?;
    let pair = catalog.synced_audio(video.video, recording.video)?;
    let is_offered = pair.state != SyncState::Wrong && placed.is_at(pair.start_ns);
    (is_offered && has_whole_duration(catalog, video) && is_finished(catalog, recording))
        .then(|| Arc::clone(recording))
}

/// The manifests of the audio units of a finished `generation`.
async fn audio_manifests(
    api: &Api,
    generation: &Generation,
) -> Result<BTreeMap<Unit, Manifest>, Error> {
    let units = generation.units.keys().copied();
    let units: Vec<Unit> = units
        .filter(|unit| matches!(unit, Unit::Audio(_)))
        .collect();
    manifests(api, generation, &units).await
}

fn renditions(manifests: &BTreeMap<Unit, Manifest>) -> Result<Vec<Rendition<'_>>, Error> {
    let audio = playlists::audio(manifests).into_iter().map(Rendition::join);
    audio
        .collect::<Result<_, _>>()
        .map_err(|error| inconsistent(&error))
}

async fn multivariant(
    api: &Api,
    video: &Generation,
    manifests: &BTreeMap<Unit, Manifest>,
    headers: &HeaderMap,
) -> Result<Response, Error> {
    let own = if hls::is_finished(api, video) {
        audio_manifests(api, video).await?
    } else {
        BTreeMap::new()
    };
    let (audio, camera) = (renditions(manifests)?, renditions(&own)?);
    let add_audio = |master: &str| audio_sync::multivariant(master, &audio, &camera);
    let is_on_demand = api
        .catalog
        .read(|catalog| on_demand::is_active(catalog, video));
    let (text, cache_control) = if is_on_demand {
        let master = planned(api, video, names::MASTER).await?;
        let text = full::with_full_playlists(&add_audio(&master));
        (text, on_demand::multivariant_cache_control(video))
    } else {
        let master = of_video(api, video, names::MASTER).await?;
        (add_audio(&master), immutable::IMMUTABLE)
    };
    let text = steering::steered(api, names::MASTER, Bytes::from(text));
    let content_type = Kind::Playlist.content_type();
    Ok(playlist(text, content_type, cache_control, headers))
}

/// Writes one of the video's own playlists from its plan.
async fn planned(api: &Api, video: &Generation, name: &str) -> Result<String, Error> {
    let bytes = on_demand::text(api, video, name).await?;
    Ok(String::from_utf8_lossy(&bytes).into_owned())
}

/// Reads one of the video's own finished playlists or indexes.
async fn of_video(api: &Api, video: &Generation, name: &str) -> Result<String, Error> {
    // Until then, the origin may have a playlist that is still growing.
    if !hls::is_finished(api, video) {
        return Err(Error::object_not_found());
    }
    let key = names::key(video.video, video.id, name);
    let bytes = whole(api, &key, PLAYLIST_MAX_BYTES).await?;
    Ok(String::from_utf8_lossy(&bytes).into_owned())
}

fn track<'a>(manifests: &'a BTreeMap<Unit, Manifest>, name: &str) -> Option<Vec<&'a Track>> {
    let mut tracks = playlists::audio(manifests).into_iter();
    tracks.find(|parts| parts.first().is_some_and(|part| part.name == name))
}

/// Duration of a video in audio samples.
fn length(api: &Api, video: &Generation) -> u64 {
    let duration_ns = api.catalog.read(|catalog| {
        let probe = catalog.probe_of(video)?;
        Some(probe.video.frame_rate.frame_to_ns(probe.video.frames))
    });
    worker::jobs::audio::pipeline::samples(duration_ns.unwrap_or(0))
}

async fn segment(
    api: &Api,
    recording: &Generation,
    track: &[&Track],
    placed: RecordingOffset,
    frames: Frames,
) -> Result<Bytes, Error> {
    let at = placed
        .tick_of(frames.first)
        .ok_or_else(Error::object_not_found)?;
    let source = frames.of(track);
    let mut parts: Vec<(Bytes, Range<usize>)> = Vec::new();
    for (name, frames) in source.parts {
        let key = names::key(recording.video, recording.id, name);
        parts.push((whole(api, &key, OBJECT_MAX_BYTES).await?, frames));
    }
    let parts = parts.iter().map(|(segment, frames)| Part {
        segment,
        frames: frames.clone(),
    });
    let parts: Vec<Part<'_>> = parts.collect();
    let count = usize::try_from(frames.count).unwrap_or(0);
    let moved = shift::segment(&parts, source.before, count, at);
    let moved = moved.map_err(|error| Error::internal("apply the audio sync offset", &error))?;
    Ok(Bytes::from(moved))
}

pub(super) fn answer(bytes: &Bytes, content_type: &'static str, headers: &HeaderMap) -> Response {
    let etag = format!("\"{}\"", BlobHash::of(bytes).short());
    let meta = Meta {
        size_bytes: bytes.len() as u64,
        content_type,
        cache_control: immutable::IMMUTABLE,
        etag: &etag,
    };
    immutable::of_bytes(bytes, headers, &meta)
}

fn inconsistent(error: &playlists::Error) -> Error {
    Error::internal("write the playlist", error)
}
