//! Exports the transcript of a video, a subclip or a string-out as SRT, WebVTT or text.

use std::collections::BTreeSet;
use std::sync::Arc;

use api_types::problem::Problem;
use api_types::transcript::frame_at;
use axum::extract::State;
use axum::response::Response;
use catalog::transcript::is_same_language;
use media::hls::transcript::language_tag;
use media::transcript::{Edge, Format, excerpt};
use node_transcripts::Text;
use protocol::id::{StringoutId, SubclipId, VideoId};
use protocol::subclip::Clock;
use protocol::transcript::{Cue, TranscriptId};
use serde::Deserialize;

use super::timeline::{Choice, Sources};
use super::{find, parse_language, readable, times_ms, timing};
use crate::editing::stringout;
use crate::error::Error;
use crate::server::extract::{Id, Query};
use crate::server::immutable;
use crate::state::Api;
use crate::view::stringout::record_clock;

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
pub(crate) struct ExportQuery {
    /// `srt` (the default), `vtt`, or `txt` for text with timecodes.
    format: Option<String>,
    /// The ID of the transcript. The default is the first with corrections, or else the first.
    #[param(value_type = Option<String>)]
    transcript: Option<TranscriptId>,
    /// Chooses the default transcript among those in this language, such as `en` or `French`.
    language: Option<String>,
}

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
pub(crate) struct StringoutExportQuery {
    /// `srt` (the default), `vtt`, or `txt` for text with timecodes.
    format: Option<String>,
    /// Uses the transcripts in this language, such as `en` or `French`. A video without one uses a
    /// transcript whose language is unknown.
    language: Option<String>,
}

/// Export a transcript of a video
///
/// SRT and WebVTT count from the first frame. Text has the source timecodes.
#[utoipa::path(get, path = "/api/v1/videos/{id}/transcript-export", tag = "transcripts",
    params(("id" = VideoId, Path), ExportQuery),
    responses(
        (status = 200, content_type = "application/octet-stream"),
        (status = 400, body = Problem),
        (status = 404, body = Problem),
        (status = 409, body = Problem),
        (status = 422, body = Problem)))]
pub(crate) async fn export_transcript(
    State(api): State<Api>,
    Id(id): Id<VideoId>,
    Query(query): Query<ExportQuery>,
) -> Result<Response, Error> {
    let format = parse_format(query.format.as_deref())?;
    let title = api.catalog.read(|catalog| Some(catalog.video(id)?.stem()));
    let title = title.ok_or_else(|| Error::video_not_found(id))?;
    let text = choose(&api, id, &query).await?;
    check_has_text(&text.cues, || "The transcript has no text.".to_owned())?;
    let document = write(&text.cues, format, clock(&api, id));
    Ok(attachment(
        &title,
        text.language.as_deref(),
        format,
        document,
    ))
}

/// Export the transcript of a subclip
///
/// SRT and WebVTT count from the in point. Text has the source timecodes.
#[utoipa::path(get, path = "/api/v1/clips/{id}/transcript-export", tag = "transcripts", operation_id = "export_clip_transcript",
    params(("id" = SubclipId, Path), ExportQuery),
    responses(
        (status = 200, content_type = "application/octet-stream"),
        (status = 400, body = Problem),
        (status = 404, body = Problem),
        (status = 409, body = Problem),
        (status = 422, body = Problem)))]
pub(crate) async fn export_subclip_transcript(
    State(api): State<Api>,
    Id(id): Id<SubclipId>,
    Query(query): Query<ExportQuery>,
) -> Result<Response, Error> {
    let format = parse_format(query.format.as_deref())?;
    let subclip = api.catalog.read(|catalog| {
        let subclip = catalog.subclip(id)?;
        Some((subclip.video, subclip.frames, subclip.name.clone()))
    });
    let (video, frames, title) = subclip.ok_or_else(|| Error::subclip_not_found(id))?;
    let (rate, _) = timing(&api, video)?;
    let text = choose(&api, video, &query).await?;
    let range_ms = times_ms(frames, rate);
    let start_ms = match format {
        Format::Text => range_ms.start,
        Format::Srt | Format::Vtt => 0,
    };
    let cues = excerpt(&text.cues, range_ms, start_ms, Edge::Overlapping);
    check_has_text(&cues, || {
        "The transcript has no words between the subclip's in and out points.".to_owned()
    })?;
    let document = write(&cues, format, clock(&api, video));
    Ok(attachment(
        &title,
        text.language.as_deref(),
        format,
        document,
    ))
}

/// Export the transcript of a string-out
///
/// Each item contributes the words of its video's default transcript. SRT and WebVTT count from the
/// start of the string-out. Text starts at 01:00:00:00, like its exports to an NLE.
#[utoipa::path(get, path = "/api/v1/stringouts/{id}/transcript-export", tag = "transcripts",
    params(("id" = StringoutId, Path), StringoutExportQuery),
    responses(
        (status = 200, content_type = "application/octet-stream"),
        (status = 400, body = Problem),
        (status = 404, body = Problem),
        (status = 409, body = Problem),
        (status = 422, body = Problem)))]
pub(crate) async fn export_stringout_transcript(
    State(api): State<Api>,
    Id(id): Id<StringoutId>,
    Query(query): Query<StringoutExportQuery>,
) -> Result<Response, Error> {
    let format = parse_format(query.format.as_deref())?;
    let language = query.language.as_deref().map(parse_language).transpose()?;
    let timeline = stringout::timeline(&api, id)?;
    let sources = Sources::read(&api, &timeline, 0..u64::MAX).await;
    if let Some(error) = sources.outage {
        return Err(error.into());
    }
    for video in sources.videos_without_text(choice(language.as_deref())) {
        let errors = read_errors(&api, video, language.as_deref()).await;
        if let Some(error) = errors.into_iter().find(node_transcripts::Error::is_invalid) {
            return Err(error.into());
        }
    }
    let cues = if sources.has_text(choice(language.as_deref())) {
        sources.cues(choice(language.as_deref()), Edge::Overlapping)
    } else {
        Vec::new()
    };
    check_has_text(&cues, || {
        let tracks = sources.subtitles(Edge::Overlapping);
        match &language {
            Some(language) if !tracks.is_empty() => {
                let available = available(tracks.into_iter().map(|it| it.language));
                format!("The string-out has no words in the language {language}. {available}")
            }
            _ => "No transcript has words in the string-out's items. Transcribe its videos, or import their subtitles.".to_owned(),
        }
    })?;
    let record = api.catalog.read(|catalog| record_clock(catalog, &timeline));
    let document = write(&cues, format, Some(record));
    Ok(attachment(
        &timeline.name,
        language.as_deref(),
        format,
        document,
    ))
}

fn parse_format(name: Option<&str>) -> Result<Format, Error> {
    let format = name.map_or(Some(Format::Srt), |name| name.parse().ok());
    format.ok_or_else(|| Error::bad_query("`format` must be one of srt, vtt, txt."))
}

pub(super) fn choice(language: Option<&str>) -> Choice<'_> {
    language.map_or(Choice::Default, |_| Choice::Language(language))
}

async fn choose(api: &Api, video: VideoId, query: &ExportQuery) -> Result<Arc<Text>, Error> {
    if let Some(id) = query.transcript {
        find(api, video, id)?;
        return Ok(api.transcripts.text(video, id).await?);
    }
    default_text(api, video, query.language.as_deref()).await
}

/// The default transcript of a video, optionally among those in a language.
pub(super) async fn default_text(
    api: &Api,
    video: VideoId,
    language: Option<&str>,
) -> Result<Arc<Text>, Error> {
    let language = language.map(parse_language).transpose()?;
    let found = readable(api, video).await;
    // The missing transcript could be the default one.
    if let Some(error) = found.outage {
        return Err(error.into());
    }
    if let Some(text) = choice(language.as_deref()).among(&found.texts) {
        return Ok(Arc::clone(text));
    }
    // If a suitable transcript can't be read, its error says why.
    let errors = read_errors(api, video, language.as_deref()).await;
    if let Some(error) = errors.into_iter().next() {
        return Err(error.into());
    }
    let Some(language) = language.filter(|_| !found.texts.is_empty()) else {
        return Err(Error::transcript_not_found());
    };
    let available = available(found.texts.iter().map(|it| it.language.clone()));
    Err(Error::language_not_found(&language, &available))
}

/// The errors of a video's unreadable transcripts, without those in another language.
async fn read_errors(
    api: &Api,
    video: VideoId,
    language: Option<&str>,
) -> Vec<node_transcripts::Error> {
    let mut errors = Vec::new();
    for info in api.catalog.read(|catalog| catalog.transcripts(video)) {
        let languages = language.zip(info.language.as_deref());
        if languages.is_none_or(|(one, other)| is_same_language(one, other)) {
            let text = api.transcripts.text(video, info.id).await;
            errors.extend(text.err());
        }
    }
    errors
}

/// A sentence that lists the languages of transcripts.
fn available(languages: impl Iterator<Item = Option<String>>) -> String {
    let tag = |code: Option<String>| code.as_deref().and_then(language_tag);
    let tags = languages.map(|code| tag(code).unwrap_or_else(|| "unknown".to_owned()));
    let tags: BTreeSet<String> = tags.collect();
    let tags: Vec<String> = tags.into_iter().collect();
    format!("Available languages: {}.", tags.join(", "))
}

fn check_has_text(cues: &[Cue], detail: impl FnOnce() -> String) -> Result<(), Error> {
    if cues.iter().all(|cue| cue.text.is_empty()) {
        return Err(Error::conflict("nothing_to_export", detail()));
    }
    Ok(())
}

fn clock(api: &Api, video: VideoId) -> Option<Clock> {
    api.catalog
        .read(|catalog| Clock::of(catalog.video(video)?.probe.as_deref()?))
}

fn write(cues: &[Cue], format: Format, clock: Option<Clock>) -> String {
    let timecode = |ms: u64| match clock {
        Some(clock) => clock.at(frame_at(clock.rate(), ms)).to_string(),
        None => protocol::time::clock(ms),
    };
    media::transcript::write(cues, format, &timecode)
}

/// The file is named like `INT.en.srt`, so that players and uploads match it with its video.
fn attachment(title: &str, language: Option<&str>, format: Format, document: String) -> Response {
    let language = language.and_then(language_tag);
    let language = language.map_or_else(String::new, |tag| format!(".{tag}"));
    // A subclip is often named after a sentence.
    let stem = title.trim_end_matches(['.', ' ']);
    let stem = if stem.is_empty() { "transcript" } else { stem };
    let filename = format!("{stem}{language}.{}", format.extension());
    immutable::document(format.content_type(), &filename, document)
}
