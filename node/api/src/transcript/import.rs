//! Imports or attaches a subtitle file, and lists the uploaded ones that have no video.

use std::time::Duration;

use api_types::Page;
use api_types::problem::Problem;
use api_types::transcript::{SubtitleAttachment, Transcript, UnattachedSubtitles};
use axum::Extension;
use axum::extract::State;
use axum::http::StatusCode;
use axum::response::{IntoResponse as _, Response};
use bytes::Bytes;
use catalog::access::caller::Caller;
use catalog::command::RenameVideo;
use catalog::transcript::{Source, TranscriptCommand};
use catalog::{Catalog, Command};
use coordinator::raft::{self, idempotency};
use futures::StreamExt as _;
use node_base::runtime::{blocking, join, spawn};
use node_ingest::upload::generated::GeneratedFile;
use protocol::id::{BlobHash, VideoId};
use protocol::transcript::name::is_subtitle_file;
use protocol::transcript::{SUBTITLE_FILE_MAX_BYTES, TranscriptId};
use protocol::upload::{NAME_CHARS_MAX, display_name};
use serde::Deserialize;
use tracing::warn;

use super::{TranscriptPath, check_exists, find, parse_language, summary};
use crate::access::authenticate::Owner;
use crate::access::permissions::Access;
use crate::error::{Error, sentence};
use crate::server::extract::{Id, Json, Query};
use crate::state::Api;
use crate::upload::tus;

#[allow(clippy::cast_possible_truncation, reason = "it is a few megabytes")]
pub(crate) const BODY_MAX_BYTES: usize = SUBTITLE_FILE_MAX_BYTES as usize;

/// The start of a [`provisional_name`].
const PROVISIONAL: &str = "(import ";

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
pub(crate) struct ImportQuery {
    /// The name of the file, such as `INT.en.srt`. The default is the video's name.
    filename: Option<String>,
    /// The language of the subtitles, such as `en` or `French`. The default is the one in the
    /// file's name.
    language: Option<String>,
}

/// Import a subtitle file
///
/// The body is an SRT or WebVTT file in any common encoding. It is stored like an upload in the
/// video's project. It replaces an earlier file with the same name and language.
#[utoipa::path(post, path = "/api/v1/videos/{id}/transcripts/import", tag = "transcripts",
    params(("id" = VideoId, Path), ImportQuery),
    request_body(content = String, content_type = "application/octet-stream"),
    responses(
        (status = 200, body = Transcript, description = "The video already has this file"),
        (status = 201, body = Transcript),
        (status = 404, body = Problem),
        (status = 409, body = Problem),
        (status = 422, body = Problem, description = "The file is invalid; the message has the line number"),
        (status = 507, body = Problem)))]
pub(crate) async fn import_transcript(
    State(api): State<Api>,
    caller: Caller,
    owner: Option<Extension<Owner>>,
    Id(video): Id<VideoId>,
    Query(query): Query<ImportQuery>,
    bytes: Bytes,
) -> Result<Response, Error> {
    // Without a majority, the upload would be kept for later although it can't be attached.
    api.catalog.linearize().await?;
    let found = api.catalog.read(|catalog| {
        let video = catalog.video(video)?;
        Some((video.project, video.stem()))
    });
    let (project, stem) = found.ok_or_else(|| Error::video_not_found(video))?;
    let given = query.filename.unwrap_or(stem);
    let filename = stored_name(given.clone())?;
    let language = query.language.as_deref().map(parse_language).transpose()?;
    let hash = check(&given, bytes.clone()).await?;
    let caller = caller.in_project(api.catalog.node(), project);

    let known = api.catalog.read(|it| attached(it, video, hash));
    if known.is_some() || api.catalog.is_retry() {
        let set_language = known
            .filter(|_| language.is_some())
            .map(|file| attach(video, file, language));
        api.catalog
            .propose_difference(caller, set_language.into_iter().collect())
            .await?;
        return respond(&api, StatusCode::OK, video, known.ok_or_else(Error::gone)?).await;
    }

    // Refuse before the file is stored, because a locked project would have to keep it.
    api.catalog.read(|catalog| {
        catalog.check_new_subtitles(caller.by(), video, &filename, language.as_deref())
    })?;

    let uploads = api.uploads.clone();
    let uploads = uploads.ok_or_else(|| Error::only_renders(None))?;
    let task = Box::pin(async move {
        let upload = GeneratedFile {
            filename: provisional_name(&filename),
            size_bytes: bytes.len() as u64,
            owner: owner.map(|Extension(Owner(owner))| owner),
        };
        let bytes = futures::stream::iter([Ok(bytes)]).boxed();
        let imported = Box::pin(uploads.import_generated(caller, upload, bytes, Duration::MAX));
        let file = match idempotency::side_step(imported).await {
            Ok(file) => file,
            Err(error) => return Ok(tus::error_response(error)),
        };
        let rename = Command::RenameVideo(RenameVideo {
            video: file,
            filename,
        });
        // An upload that repairs a lost or archived file returns that file, which must stay as it is.
        let is_new = is_provisional(&api, file);
        let mut commands: Vec<Command> = is_new.then_some(rename).into_iter().collect();
        commands.push(attach(video, file, language));
        let error = match api.catalog.propose_all(caller, commands).await {
            // Another attempt with the same idempotency key came first.
            Ok(_) if find(&api, video, TranscriptId::File(file)).is_err() => Error::gone(),
            Ok(_) => return respond(&api, StatusCode::CREATED, video, file).await,
            Err(raft::Error::Rejected(rejection)) => Error::from(rejection),
            // The file may have been attached after all, so it must stay.
            Err(error) => return Err(Error::from(error)),
        };
        if is_provisional(&api, file) {
            idempotency::side_step(discard(&api, file)).await;
        }

        // Another request may have imported the same file.
        let other = api.catalog.read(|it| attached(it, video, hash));
        respond(&api, StatusCode::OK, video, other.ok_or(error)?).await
    });

    // The task continues if the client disconnects.
    join::<Result<Response, Error>>(spawn(idempotency::inherit(task))).await
}

/// Attach a stored subtitle file
///
/// The transcript's ID is that of a subtitle file in the video's project, such as an unattached or
/// a replaced one. It replaces a file with the same name and language.
#[utoipa::path(put, path = "/api/v1/videos/{id}/transcripts/{transcript}", tag = "transcripts",
    params(("id" = VideoId, Path), ("transcript" = String, Path)), request_body = SubtitleAttachment,
    responses(
        (status = 200, body = Transcript),
        (status = 404, body = Problem),
        (status = 409, body = Problem),
        (status = 422, body = Problem)))]
pub(crate) async fn attach_subtitle_file(
    State(api): State<Api>,
    caller: Caller,
    TranscriptPath(video, id): TranscriptPath,
    Json(SubtitleAttachment { language }): Json<SubtitleAttachment>,
) -> Result<Response, Error> {
    check_exists(&api, video)?;
    let TranscriptId::File(file) = id else {
        return Err(Error::bad_id(format!("{id} is not the ID of a file.")));
    };
    let language = language.as_deref().map(parse_language).transpose()?;
    let command = attach(video, file, language);
    let result = api.catalog.propose(caller, command).await;
    // The caller may not be allowed to know about files in other projects.
    let is_in_trash = api.catalog.read(|catalog| {
        catalog
            .trashed(file)
            .zip(catalog.video(video))
            .is_some_and(|(trashed, video)| trashed.video.project == video.project)
    });
    if is_in_trash && matches!(result, Err(raft::Error::Rejected(_))) {
        let detail = format!(
            "The file is in the trash. Restore it first with `reelmesh trash restore {file}`."
        );
        return Err(Error::conflict("wrong_state", detail));
    }
    result?;
    respond(&api, StatusCode::OK, video, file).await
}

/// List the subtitle files that have no video
///
/// An uploaded SRT or WebVTT file is attached as soon as its project has a video of the same name.
#[utoipa::path(get, path = "/api/v1/subtitle-files", tag = "transcripts",
    responses((status = 200, body = Page<UnattachedSubtitles>)))]
pub(crate) async fn list_subtitle_files(
    State(api): State<Api>,
    access: Access,
) -> Json<Page<UnattachedSubtitles>> {
    let files = api.catalog.read(|catalog| {
        let files = catalog.unattached_subtitles();
        let files = files.filter(|(file, _)| access.0.sees(file.project));
        let files = files.map(|(file, reason)| UnattachedSubtitles {
            id: file.id,
            filename: file.filename.clone(),
            project: file.project,
            created_at: file.created_at,
            reason: reason.sentence().to_owned(),
        });
        files.collect()
    });
    Json(Page::of_all(files))
}

/// The name under which a file is stored. Its format is detected from its content.
fn stored_name(mut name: String) -> Result<String, Error> {
    if !is_subtitle_file(&name) {
        name.push_str(".srt");
    }
    display_name(&name, NAME_CHARS_MAX).map_err(|error| Error::bad_filename(sentence(&error)))
}

/// The name of a file until it is attached. It matches no video, but users can recognise the file
/// in the audit log, or if a crash leaves it unattached.
pub(crate) fn provisional_name(filename: &str) -> String {
    let unique = uuid::Uuid::now_v7().as_u128() & 0xffff_ffff;
    format!("{PROVISIONAL}{unique:08x}) {filename}")
}

fn is_provisional(api: &Api, file: VideoId) -> bool {
    api.catalog.read(|catalog| {
        catalog
            .video(file)
            .is_some_and(|file| file.filename.starts_with(PROVISIONAL))
    })
}

/// Parses the file, and returns its hash.
async fn check(filename: &str, bytes: Bytes) -> Result<BlobHash, Error> {
    let parse = move || media::transcript::check_file(&bytes).map(|()| BlobHash::of(&bytes));
    blocking(parse).await.map_err(|error| {
        let detail = format!("{filename:?} is not a valid SRT or WebVTT file: {error}.");
        Error::bad_request("subtitle_file_invalid", detail)
    })
}

/// The subtitle file of `video` that has this content.
fn attached(catalog: &Catalog, video: VideoId, hash: BlobHash) -> Option<VideoId> {
    let mut transcripts = catalog.transcripts(video).into_iter();
    transcripts.find_map(|info| match info.source? {
        Source::File { file, blob, .. } => (blob == hash).then_some(file),
        Source::Track { .. } | Source::Speech { .. } => None,
    })
}

fn attach(video: VideoId, file: VideoId, language: Option<String>) -> Command {
    Command::Transcript(TranscriptCommand::Attach {
        video,
        file,
        language,
    })
}

/// Removes a file that could not be attached. A locked project keeps it in the trash.
async fn discard(api: &Api, file: VideoId) {
    let purge = Command::DeleteVideo { video: file };
    if api.catalog.propose(Caller::Node, purge).await.is_err() {
        let deletion = api.catalog.read(|catalog| catalog.deletion(file));
        if let Err(error) = api.catalog.propose(Caller::Node, deletion).await {
            warn!(%file, %error, "cannot remove a subtitle file that was not attached");
        }
    }
}

async fn respond(
    api: &Api,
    status: StatusCode,
    video: VideoId,
    file: VideoId,
) -> Result<Response, Error> {
    let info = find(api, video, TranscriptId::File(file))?;
    Ok((status, Json(summary(api, &info).await)).into_response())
}
