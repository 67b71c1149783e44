//! Serves transcripts as subtitle renditions of videos, subclips and timelines.
//!
//! Stored playlists never change. A node adds the transcripts to each multivariant playlist that it
//! serves, and limits its cache lifetime instead of giving it a new URL.

use std::ops::Range;
use std::time::Duration;

use axum::http::{HeaderMap, HeaderValue, StatusCode, header};
use axum::response::Response;
use bytes::Bytes;
use catalog::editing::stringout::render::Rendered;
use catalog::editing::stringout::timeline::Timeline;
use catalog::transcript::TranscriptInfo;
use media::hls::names::{self, Kind};
use media::hls::subclip;
use media::hls::transcript::{self as hls_text, FileRequest, Track};
use media::transcript::{Edge, excerpt};
use node_base::runtime::spawn;
use protocol::id::{GenerationId, VideoId};
use protocol::media::{FrameRange, FrameRate};
use protocol::transcript::{Cue, TranscriptId};
use tokio::time::timeout;

use super::on_demand::Client;
use super::{hls, timeline};
use crate::error::Error;
use crate::server::immutable::IMMUTABLE;
use crate::state::Api;
use crate::transcript::subtitles::is_subtitle;
use crate::transcript::timeline::{Choice, Sources};
use crate::transcript::{label, times_ms};

/// Cache policy for multivariant playlists and subtitle segments, which change with transcripts.
const CACHE: &str = "public, max-age=60, stale-if-error=604800";

/// How long a request waits for transcripts. It then omits them, so that the video still plays.
const TEXT_WAIT: Duration = Duration::from_secs(2);

/// How long the read continues after that, to fill the cache of transcripts.
const TEXT_READ_MAX: Duration = Duration::from_secs(30);

/// The key of a timeline's track whose language is unknown.
const UNKNOWN_LANGUAGE: &str = "und";

/// Whether the file `name` depends on transcripts.
pub(crate) fn handles(name: &str) -> bool {
    name.rsplit('/').next() == Some(names::MASTER) || FileRequest::parse(name).is_some()
}

/// The response for a stored file of a withheld track; `None` for any other file.
pub(super) async fn withheld(
    api: &Api,
    video: VideoId,
    name: &str,
    headers: &HeaderMap,
) -> Option<Result<Response, Error>> {
    let index = hls_text::stored_track(name)?;

    withheld_tracks(api, video).await.contains(&index).then(|| {
        if Kind::of(name) == Some(Kind::Playlist) {
            Err(Error::object_not_found())
        } else {
            // A player that already has the playlist may stop the video if a segment is missing.
            Ok(segment(&[], &Range::default(), "no-store", headers))
        }
    })
}

/// The embedded tracks whose stored files aren't served: corrected ones, and flight data.
async fn withheld_tracks(api: &Api, video: VideoId) -> Vec<u16> {
    let (mut withheld, infos) = api
        .catalog
        .read(|catalog| (catalog.corrected_tracks(video), catalog.transcripts(video)));

    for info in infos {
        let TranscriptId::Track(index) = info.id else {
            continue;
        };
        let transcripts = api.transcripts.clone();
        let is_shown = match in_time(async move { transcripts.text(video, info.id).await }).await {
            Some(Ok(text)) => is_subtitle(api, &text),
            _ => api.keep_location || !info.is_flight_data,
        };
        if !is_shown {
            withheld.push(index);
        }
    }
    withheld
}

/// Serves a file that this module [`handles`], in the folder of a generation.
pub(super) async fn of_video(
    api: &Api,
    video: VideoId,
    generation: GenerationId,
    name: &str,
    client: Client,
    headers: &HeaderMap,
) -> Result<Response, Error> {
    // `None` during an upload's preview.
    let rate = api.catalog.read(|catalog| {
        let generation = catalog.generation(generation);
        let generation = generation.filter(|it| it.speech.is_none() && it.stringout.is_none());
        let generation = generation.filter(|it| it.video == video)?;
        Some(catalog.probe_of(generation)?.video.frame_rate)
    });
    let unconditional = HeaderMap::new();
    let Some(request) = FileRequest::parse(name) else {
        let subclip = subclip_frames(name);
        let mut infos = api.catalog.read(|catalog| catalog.transcripts(video));
        infos.retain(|info| needs_track(info, subclip));
        let withheld = withheld_tracks(api, video).await;
        let is_rewritten = !infos.is_empty() || !withheld.is_empty();
        let mut response = if let Some(rate) = rate.filter(|_| is_rewritten) {
            let master = hls::file(api, video, generation, name, client, &unconditional).await?;
            let tracks = in_time(tracks_of_video(api.clone(), infos, rate, subclip)).await;
            let tracks = tracks.unwrap_or_default();
            // A stored track is removed even if its replacement is empty or can't be read.
            let add = |text: &str| {
                let text = hls_text::without_stored(text, &withheld);
                Some(hls_text::multivariant(&text, &tracks))
            };
            rewritten(master, headers, add).await?
        } else {
            hls::file(api, video, generation, name, client, headers).await?
        };
        limit_lifetime(response.headers_mut());
        return Ok(response);
    };
    let id = request.key.parse::<TranscriptId>().ok();
    let id = id.filter(|id| id.to_string() == request.key && names::is_valid(name));
    let (id, rate) = id.zip(rate).ok_or_else(Error::object_not_found)?;
    let source = request.video_playlist();
    let subclip = subclip_frames(&source);
    let Some(segment_ms) = &request.segment_ms else {
        let playlist = hls::file(api, video, generation, &source, client, &unconditional).await?;
        // A redirect would lead to the video playlist.
        if playlist.status() != StatusCode::OK {
            return Err(Error::object_not_found());
        }
        let in_us = subclip.map_or(0, |frames| rate.frame_to_ns(frames.start).div_ceil(1000));
        return rewritten(playlist, headers, |text| request.playlist(text, in_us)).await;
    };
    let transcripts = api.transcripts.clone();
    let text = in_time(async move { transcripts.text(video, id).await }).await;
    let mut response = match (text, subclip) {
        (Some(Ok(text)), _) if !is_subtitle(api, &text) => segment(&[], segment_ms, CACHE, headers),
        (Some(Ok(text)), None) => segment(&text.cues, segment_ms, CACHE, headers),
        (Some(Ok(text)), Some(frames)) => {
            let subclip_ms = times_ms(frames, rate);
            let cues = excerpt(
                &text.cues,
                subclip_ms.clone(),
                subclip_ms.start,
                Edge::Strict,
            );
            segment(&cues, segment_ms, CACHE, headers)
        }
        // Some players stop the video if a subtitle segment fails or is missing.
        (None | Some(Err(node_transcripts::Error::Unavailable(_))), _) => {
            segment(&[], segment_ms, "no-store", headers)
        }
        (Some(Err(_)), _) => segment(&[], segment_ms, CACHE, headers),
    };
    hls::tag(response.headers_mut(), video, generation);
    Ok(response)
}

/// Serves a file that this module [`handles`], for the guest of a timeline.
pub(crate) async fn of_timeline(
    api: &Api,
    shown: Timeline,
    rendered: &Rendered,
    name: &str,
    headers: &HeaderMap,
) -> Result<Response, Error> {
    let unconditional = HeaderMap::new();
    let Some(request) = FileRequest::parse(name) else {
        let master = timeline::serve(api, rendered, name, &unconditional).await?;
        let tracks = in_time(tracks_of_timeline(api.clone(), shown)).await;
        let tracks = tracks.unwrap_or_default();
        let add = |text: &str| Some(hls_text::multivariant(text, &tracks));
        return rewritten(master, headers, add).await;
    };
    let Some(segment_ms) = &request.segment_ms else {
        let source = request.video_playlist();
        let playlist = timeline::serve(api, rendered, &source, &unconditional).await?;
        return rewritten(playlist, headers, |text| request.playlist(text, 0)).await;
    };
    let language = Some(request.key).filter(|key| *key != UNKNOWN_LANGUAGE);
    let (api, during_ms) = (api.clone(), segment_ms.clone());
    let sources = in_time(async move { Sources::read(&api, &shown, during_ms).await }).await;
    let cues = sources.map(|it| it.cues(Choice::Language(language), Edge::Strict));
    let cues = cues.unwrap_or_default();
    Ok(segment(&cues, segment_ms, timeline::REVALIDATE, headers))
}

fn segment(
    cues: &[Cue],
    segment_ms: &Range<u64>,
    cache_control: &'static str,
    headers: &HeaderMap,
) -> Response {
    let text = Bytes::from(hls_text::segment(cues, segment_ms));
    hls::playlist(text, Kind::Text.content_type(), cache_control, headers)
}

fn subclip_frames(playlist: &str) -> Option<FrameRange> {
    subclip::FileRequest::parse(playlist).map(|request| request.frames)
}

/// Runs `read` in a task, and returns `None` if it takes longer than [`TEXT_WAIT`].
async fn in_time<T: Send + 'static>(read: impl Future<Output = T> + Send + 'static) -> Option<T> {
    let task = spawn(timeout(TEXT_READ_MAX, read));
    // Tests wait longer, so that a busy machine doesn't change their results.
    let is_test = cfg!(test) || node_base::test_overrides::shares_machine();
    let wait = if is_test { TEXT_READ_MAX } else { TEXT_WAIT };
    timeout(wait, task).await.ok()?.ok()?.ok()
}

/// An embedded track keeps its stored rendition if possible, which also has the track's styles.
fn needs_track(info: &TranscriptInfo, subclip: Option<FrameRange>) -> bool {
    let is_embedded = matches!(info.id, TranscriptId::Track(_));
    info.source.is_some() && (!is_embedded || subclip.is_some() || info.corrections > 0)
}

async fn tracks_of_video(
    api: Api,
    infos: Vec<TranscriptInfo>,
    rate: FrameRate,
    subclip: Option<FrameRange>,
) -> Vec<Track> {
    let mut tracks = Vec::new();
    for info in infos {
        let Ok(text) = api.transcripts.text(info.video, info.id).await else {
            continue;
        };
        let has_cues = match subclip {
            Some(frames) => {
                !excerpt(&text.cues, times_ms(frames, rate), 0, Edge::Strict).is_empty()
            }
            None => !text.cues.is_empty(),
        };
        if has_cues && is_subtitle(&api, &text) {
            tracks.push(Track {
                key: info.id.to_string(),
                language: text.language.clone(),
                label: label(&info, text.language.as_deref()),
            });
        }
    }
    tracks
}

async fn tracks_of_timeline(api: Api, shown: Timeline) -> Vec<Track> {
    let sources = Sources::read(&api, &shown, 0..u64::MAX).await;
    let tracks = sources.subtitles(Edge::Strict).into_iter().map(|it| Track {
        key: it
            .language
            .as_deref()
            .unwrap_or(UNKNOWN_LANGUAGE)
            .to_owned(),
        language: it.language,
        label: it.label,
    });
    tracks.collect()
}

/// Replaces the text of a playlist, and keeps its cache policy and cache tags.
async fn rewritten(
    playlist: Response,
    headers: &HeaderMap,
    rewrite: impl FnOnce(&str) -> Option<String>,
) -> Result<Response, Error> {
    if playlist.status() != StatusCode::OK {
        return Ok(playlist);
    }
    let (parts, body) = playlist.into_parts();
    let text = axum::body::to_bytes(body, usize::MAX).await;
    let text = text.map_err(|error| Error::internal("read the playlist", &error))?;
    let text = rewrite(&String::from_utf8_lossy(&text)).ok_or_else(Error::object_not_found)?;
    let kind = Kind::Playlist.content_type();
    let mut response = hls::playlist(Bytes::from(text), kind, CACHE, headers);
    for name in ["cache-control", "cache-tag", "surrogate-key"] {
        if let Some(value) = parts.headers.get(name) {
            response.headers_mut().insert(name, value.clone());
        }
    }
    Ok(response)
}

/// Replaces the long cache lifetimes of finished playlists.
fn limit_lifetime(headers: &mut HeaderMap) {
    let is_long = |value: &HeaderValue| value == hls::PLAYLIST_CACHE || value == IMMUTABLE;
    if headers.get(header::CACHE_CONTROL).is_some_and(is_long) {
        headers.insert(header::CACHE_CONTROL, HeaderValue::from_static(CACHE));
    }
}
