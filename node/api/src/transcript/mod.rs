//! Transcripts: lists, reads and deletes them, and has the helpers that the other routes share.

pub(crate) mod correction;
pub(crate) mod export;
pub(crate) mod import;
pub(crate) mod model_download;
pub(crate) mod paper_edit;
pub(crate) mod quote;
pub(crate) mod recognition;
pub(crate) mod replacement;
pub(crate) mod subtitles;
pub(crate) mod timeline;

use std::ops::Range;
use std::sync::Arc;

use api_types::Page;
use api_types::problem::Problem;
use api_types::transcript::{ReplacedSubtitles, Transcript, TranscriptText};
use axum::extract::{FromRequestParts, Path, State};
use axum::http::StatusCode;
use axum::http::request::Parts;
use catalog::access::caller::Caller;
use catalog::transcript::{TranscriptCommand, TranscriptInfo, default_among};
use catalog::{Catalog, Command};
use media::hls::transcript::language_tag;
use node_base::runtime::now;
use node_transcripts::Error::{Invalid, TooLarge};
use node_transcripts::Text;
use protocol::id::{BlobHash, VideoId};
use protocol::media::{FrameRange, FrameRate};
use protocol::transcript::{TranscriptId, name};
use serde::Deserialize;

use crate::error::{Error, sentence};
use crate::server::extract::{Id, Json, Query};
use crate::state::Api;
use crate::view::job::RecognitionProgress;

/// The video and the transcript in a request path.
#[derive(Debug, Clone, Copy)]
pub(crate) struct TranscriptPath(VideoId, TranscriptId);

impl<S: Send + Sync> FromRequestParts<S> for TranscriptPath {
    type Rejection = Error;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> Result<Self, Error> {
        let path = Path::<(String, String)>::from_request_parts(parts, state).await;
        let Path((video, id)) = path.map_err(|error| Error::bad_id(error.body_text()))?;
        let bad_id = |error: &dyn std::fmt::Display| Error::bad_id(format!("{error}."));
        Ok(Self(
            video.parse::<VideoId>().map_err(|it| bad_id(&it))?,
            id.parse::<TranscriptId>().map_err(|it| bad_id(&it))?,
        ))
    }
}

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
pub(crate) struct ListQuery {
    /// Lists only the default transcript in this language, such as `en` or `French`, and fails like
    /// an export if there is none.
    language: Option<String>,
}

/// List the transcripts of a video
///
/// These are its subtitle files, its embedded text tracks and its recognised speech.
#[utoipa::path(get, path = "/api/v1/videos/{id}/transcripts", tag = "transcripts",
    params(("id" = VideoId, Path), ListQuery),
    responses((status = 200, body = Page<Transcript>), (status = 404, body = Problem)))]
pub(crate) async fn list_transcripts(
    State(api): State<Api>,
    Id(id): Id<VideoId>,
    Query(query): Query<ListQuery>,
) -> Result<Json<Page<Transcript>>, Error> {
    check_exists(&api, id)?;
    let infos = if let Some(language) = query.language.as_deref() {
        let text = export::default_text(&api, id, Some(language)).await?;
        vec![text.info.clone()]
    } else {
        api.catalog.read(|catalog| catalog.transcripts(id))
    };
    let mut transcripts = Vec::new();
    for info in infos {
        transcripts.push(summary(&api, &info).await);
    }
    Ok(Json(Page::of_all(transcripts)))
}

/// Get the text of a transcript
#[utoipa::path(get, path = "/api/v1/videos/{id}/transcripts/{transcript}", tag = "transcripts",
    params(("id" = VideoId, Path), ("transcript" = String, Path)),
    responses(
        (status = 200, body = TranscriptText),
        (status = 404, body = Problem),
        (status = 409, body = Problem, description = "The transcript is not ready"),
        (status = 422, body = Problem, description = "The subtitle file is invalid"),
        (status = 503, body = Problem)))]
pub(crate) async fn get_transcript(
    State(api): State<Api>,
    TranscriptPath(video, id): TranscriptPath,
) -> Result<Json<TranscriptText>, Error> {
    with_text(&api, video, id).await
}

/// Delete a transcript
///
/// Its corrections are kept, and apply again if it is recreated. An embedded track can't be deleted.
/// If a subtitle file replaced another one, that one becomes the transcript again.
#[utoipa::path(delete, path = "/api/v1/videos/{id}/transcripts/{transcript}", tag = "transcripts",
    params(("id" = VideoId, Path), ("transcript" = String, Path)),
    responses((status = 204), (status = 404, body = Problem), (status = 409, body = Problem)))]
pub(crate) async fn delete_transcript(
    State(api): State<Api>,
    caller: Caller,
    TranscriptPath(video, id): TranscriptPath,
) -> Result<StatusCode, Error> {
    find(&api, video, id)?;
    let command = Command::Transcript(TranscriptCommand::Remove { video, id });
    api.catalog.propose(caller, command).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Gives an unknown video the same error as one that the caller can't see.
fn check_exists(api: &Api, video: VideoId) -> Result<(), Error> {
    let exists = api.catalog.read(|catalog| catalog.video(video).is_some());
    exists
        .then_some(())
        .ok_or_else(|| Error::video_not_found(video))
}

fn find(api: &Api, video: VideoId, id: TranscriptId) -> Result<TranscriptInfo, Error> {
    check_exists(api, video)?;
    let info = api.catalog.read(|catalog| catalog.transcript(video, id));
    info.ok_or_else(Error::transcript_not_found)
}

/// The frame rate and the number of frames of a video.
fn timing(api: &Api, video: VideoId) -> Result<(FrameRate, u64), Error> {
    let timing = api.catalog.read(|catalog| {
        let track = &catalog.video(video)?.probe.as_deref()?.video;
        Some((track.frame_rate, track.frames))
    });
    timing.ok_or_else(|| Error::video_not_probed(video))
}

fn parse_language(text: &str) -> Result<String, Error> {
    let tag = name::parse_language(text).filter(|tag| language_tag(tag).is_some());
    tag.ok_or_else(|| {
        Error::bad_query("`language` must be a language tag such as `en` or `pt-BR`, or an English name such as `French`.")
    })
}

async fn with_text(
    api: &Api,
    video: VideoId,
    id: TranscriptId,
) -> Result<Json<TranscriptText>, Error> {
    check_exists(api, video)?;
    let text = api.transcripts.text(video, id).await?;
    let (rate, frames) = timing(api, video)?;
    let mut warnings = Arc::clone(&text).warnings().await;
    warnings.extend(fallback_warning(&text));
    Ok(Json(TranscriptText {
        transcript: describe_text(api, &text).await,
        warnings,
        cues: media::transcript::with_cut_points(&text.cues, rate, frames),
    }))
}

/// Reads the text too, for its detected language or the reason why it is invalid.
async fn summary(api: &Api, info: &TranscriptInfo) -> Transcript {
    match api.transcripts.text(info.video, info.id).await {
        Ok(text) => describe_text(api, &text).await,
        Err(error @ (Invalid { .. } | TooLarge { .. })) => Transcript {
            is_ready: false,
            error: Some(sentence(&error)),
            ..describe(api, info, info.language.as_deref()).await
        },
        Err(_) => describe(api, info, info.language.as_deref()).await,
    }
}

fn fallback_warning(text: &Text) -> Option<String> {
    let reason = sentence(text.fallback_reason.as_ref()?);
    Some(format!("{reason} The previous valid file is used instead."))
}

async fn describe_text(api: &Api, text: &Text) -> Transcript {
    let mut transcript = describe(api, &text.info, text.language.as_deref()).await;
    transcript.error = transcript.error.or_else(|| fallback_warning(text));
    transcript
}

/// The default transcript among the valid ones. This usually reads only that one.
async fn default_id(api: &Api, video: VideoId) -> Option<TranscriptId> {
    let mut infos = api.catalog.read(|catalog| catalog.transcripts(video));
    loop {
        let id = default_among(infos.clone(), None)?.id;
        match api.transcripts.text(video, id).await {
            Err(Invalid { .. } | TooLarge { .. }) => infos.retain(|it| it.id != id),
            _ => return Some(id),
        }
    }
}

fn replaced_files(catalog: &Catalog, info: &TranscriptInfo) -> Vec<ReplacedSubtitles> {
    let TranscriptId::File(file) = info.id else {
        return Vec::new();
    };
    let files = catalog.replaced_files(info.video, file).into_iter();
    let files = files.map(|file| ReplacedSubtitles {
        id: file.id,
        filename: file.filename.clone(),
        created_at: file.created_at,
    });
    files.collect()
}

async fn describe(api: &Api, info: &TranscriptInfo, language: Option<&str>) -> Transcript {
    let is_default = default_id(api, info.video).await == Some(info.id);
    let figures = api.live.snapshot();
    let (filename, progress) = api.catalog.read(|catalog| match info.id {
        TranscriptId::File(file) => (catalog.video(file).map(|it| it.filename.clone()), None),
        TranscriptId::Track(_) => (None, None),
        TranscriptId::Speech => {
            let progress = RecognitionProgress::of(catalog, &figures, now(), info.video);
            (None, Some(progress))
        }
    });
    let waiting_because = progress.as_ref().map(RecognitionProgress::waiting_because);
    Transcript {
        id: info.id,
        label: label(info, language),
        language: language.and_then(language_tag),
        is_automatic: info.id == TranscriptId::Speech,
        filename,
        replaced_files: api.catalog.read(|catalog| replaced_files(catalog, info)),
        is_default,
        is_ready: info.source.is_some(),
        progress_permille: progress.as_ref().and_then(|it| it.permille),
        waiting_because: waiting_because.unwrap_or_default(),
        error: progress.and_then(|it| it.error),
        corrections: info.corrections,
        revision: info.revision.short(),
    }
}

/// The name that players show for a transcript.
pub(crate) fn label(info: &TranscriptInfo, language: Option<&str>) -> String {
    let is_automatic = info.id == TranscriptId::Speech;
    media::transcript::label(language, info.label.as_deref(), is_automatic)
}

/// The texts of a video's transcripts, without those that are invalid or not ready.
#[derive(Debug, Default)]
pub(crate) struct Readable {
    pub(crate) texts: Vec<Arc<Text>>,
    /// Set if a text is missing because its storage is unavailable.
    pub(crate) outage: Option<node_transcripts::Error>,
}

pub(crate) async fn readable(api: &Api, video: VideoId) -> Readable {
    let mut found = Readable::default();
    for info in api.catalog.read(|catalog| catalog.transcripts(video)) {
        match api.transcripts.text(video, info.id).await {
            Ok(text) => found.texts.push(text),
            Err(error @ node_transcripts::Error::Unavailable(_)) => found.outage = Some(error),
            Err(_) => {}
        }
    }
    found
}

/// A value that changes with any transcript of `videos`; `None` if none is ready.
pub(crate) fn revision(
    catalog: &Catalog,
    videos: impl IntoIterator<Item = VideoId>,
) -> Option<String> {
    let infos = videos.into_iter().flat_map(|it| catalog.transcripts(it));
    let mut revisions = Vec::new();
    for info in infos.filter(|info| info.source.is_some()) {
        revisions.extend_from_slice(info.revision.as_bytes());
        revisions.extend(info.language.unwrap_or_default().into_bytes());
    }
    (!revisions.is_empty()).then(|| BlobHash::of(&revisions).short())
}

pub(crate) fn times_ms(frames: FrameRange, rate: FrameRate) -> Range<u64> {
    let ms = |frame| rate.frame_to_ns(frame) / 1_000_000;
    ms(frames.start)..ms(frames.end)
}
