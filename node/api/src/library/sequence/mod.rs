//! Serves image sequences: creating them, and their settings.

mod expected;
pub(crate) mod frames;
pub(crate) mod inspect;
pub(crate) mod replaced;
pub(crate) mod source;
pub(crate) mod status;

use api_types::library::sequence::{NewSettings, OpenSequence, OpenedSequence};
use api_types::library::video::Video;
use api_types::problem::Problem;
use axum::extract::State;
use axum::http::StatusCode;
use catalog::access::caller::Caller;
use catalog::library::fields::ChangeFields;
use catalog::sequence::source::SourceFolder;
use catalog::sequence::{Origin, Sequence, SequenceCommand, command};
use catalog::{Command, Reply};
use protocol::fields::{Changes, Fields};
use protocol::id::{ProjectId, VideoId};
use protocol::sequence::Settings;
use protocol::sequence::name::Selection;
use protocol::upload::Intake;

use crate::access::permissions::Access;
use crate::error::{Error, sentence};
use crate::server::extract::{Id, Json};
use crate::server::idempotency_header::new_id;
use crate::state::Api;
use crate::upload::project::names_destination;

/// Find or create an image sequence
///
/// A sequence is identified by its project, folder and pattern. Upload its frames as uncompressed
/// tar files, with the video's ID in the tus metadata key `sequence`. Make `folder` the full path:
/// frames of another shot with the same folder and pattern would replace these.
#[utoipa::path(post, path = "/api/v1/sequences", tag = "videos", operation_id = "open_sequence",
    request_body = OpenSequence,
    responses(
        (status = 200, body = OpenedSequence, description = "The sequence already existed"),
        (status = 201, body = OpenedSequence),
        (status = 404, body = Problem),
        (status = 409, body = Problem),
        (status = 422, body = Problem)))]
pub(crate) async fn open(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    Json(request): Json<OpenSequence>,
) -> Result<(StatusCode, Json<OpenedSequence>), Error> {
    let project = access.upload_project(&api.catalog, request.project)?;
    if api.catalog.is_disconnected() {
        let detail = "Image sequences can't be uploaded while this site is disconnected. Try again when it has reconnected.";
        return Err(Error::unavailable("sequence_needs_connection", detail));
    }
    let selection = request.pattern.parse::<Selection>();
    let selection =
        selection.map_err(|error| Error::bad_request("bad_pattern", sentence(&error)))?;
    let (expected, expected_frames) = expected::frames(&request, &selection)?;
    let changes: Changes = request
        .fields
        .into_iter()
        .map(|(name, value)| (name, Some(value)))
        .collect();
    let caller = caller.in_project(api.catalog.node(), project);
    let project = api.catalog.read(|all| {
        let into = request.intake.as_ref().and_then(|it| it.destination.into);
        let names_project = names_destination(request.project, into);
        all.project_for_upload(caller, names_project, &request.folder, &selection.pattern)
    });
    let project = project.ok_or_else(|| {
        Error::not_allowed(
            "This shot was moved to a project in which you don't have permission to add frames. If it is another shot, rename its folder or set `--folder`.",
        )
    })?;
    let caller = caller.in_project(api.catalog.node(), project);
    let source = request
        .source
        .map(|it| SourceFolder::new(it.folder, it.frames));
    let frames = source.iter().flat_map(|it| it.frames.iter().copied());
    let frames = frames.chain(expected);
    let first = frames.map(|range| range.first).min();
    let pattern = api.catalog.read(|all| {
        all.equivalent_pattern(caller.project(), &request.folder, &selection.pattern, first)
    });
    let pattern = pattern.unwrap_or(selection.pattern);
    let id = VideoId::from_uuid(new_id());
    // If another request creates the sequence first, the commands for `id` fail with 404,
    // and the `consistent` middleware repeats this request.
    let known = api.catalog.read(|all| {
        let known = all.find_sequence(caller.project(), &request.folder, &pattern)?;
        Some((known.id, (*known.fields).clone()))
    });
    let (video, fields) = known.unwrap_or_else(|| (id, Fields::new()));
    super::fields::check(&fields, &changes)?;
    if let Some(Err(error)) = request.intake.as_ref().map(Intake::check) {
        return Err(Error::bad_request("bad_body", sentence(&error)));
    }
    let open = SequenceCommand::Open(Box::new(command::OpenSequence {
        video: id,
        pattern,
        folder: request.folder,
        origin: Origin::Uploaded,
        expected,
        expected_frames,
        settings: request.settings,
        intake: request.intake.map(Box::new),
        compared: None,
    }));
    let mut commands = vec![Command::from(open)];
    if let Some(source) = source {
        commands.push(SequenceCommand::SetSource { video, source }.into());
    }
    if !changes.is_empty() {
        commands.push(ChangeFields::new(video, changes).into());
    }
    let Reply::UploadCompleted { video } = api.catalog.propose_all(caller, commands).await? else {
        return Err(Error::gone());
    };
    let is_new = video == id;
    let status = if is_new {
        StatusCode::CREATED
    } else {
        StatusCode::OK
    };
    Ok((status, Json(OpenedSequence { video, is_new })))
}

/// Replace the settings of an image sequence
///
/// A setting that is `null` comes from the frames' header, or else from the project. The sequence
/// is rendered again if the result changes. `log_colour_space` is kept if the request leaves it out.
#[utoipa::path(put, path = "/api/v1/videos/{id}/sequence", tag = "videos", operation_id = "set_sequence_settings",
    params(("id" = VideoId, Path)), request_body = Settings,
    responses((status = 200, body = Video), (status = 404, body = Problem), (status = 409, body = Problem), (status = 422, body = Problem)))]
pub(crate) async fn set_settings(
    State(api): State<Api>,
    caller: Caller,
    Id(video): Id<VideoId>,
    Json(settings): Json<NewSettings>,
) -> Result<Json<Video>, Error> {
    let settings = settings.replacing(&find(&api, video)?.settings);
    let set = SequenceCommand::SetSettings { video, settings };
    api.catalog.propose(caller, set.into()).await?;
    super::video::shown(&api, video).map(Json)
}

/// Get a project's settings for image sequences
#[utoipa::path(get, path = "/api/v1/projects/{id}/sequence-settings", tag = "projects", operation_id = "get_project_sequence_settings",
    params(("id" = ProjectId, Path)),
    responses((status = 200, body = Settings), (status = 404, body = Problem)))]
pub(crate) async fn defaults(
    State(api): State<Api>,
    access: Access,
    Id(project): Id<ProjectId>,
) -> Result<Json<Settings>, Error> {
    defaults_of(&api, &access, project).map(Json)
}

/// Replace a project's settings for image sequences
///
/// They apply where neither a sequence's own settings nor its header has a value.
/// `log_colour_space` is kept if the request leaves it out.
#[utoipa::path(put, path = "/api/v1/projects/{id}/sequence-settings", tag = "projects", operation_id = "set_project_sequence_settings",
    params(("id" = ProjectId, Path)), request_body = Settings,
    responses((status = 200, body = Settings), (status = 403, body = Problem), (status = 404, body = Problem), (status = 409, body = Problem), (status = 422, body = Problem)))]
pub(crate) async fn set_defaults(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    Id(project): Id<ProjectId>,
    Json(settings): Json<NewSettings>,
) -> Result<Json<Settings>, Error> {
    let settings = settings.replacing(&defaults_of(&api, &access, project)?);
    let set = SequenceCommand::SetDefaults { project, settings };
    api.catalog.propose(caller, set.into()).await?;
    defaults_of(&api, &access, project).map(Json)
}

fn defaults_of(api: &Api, access: &Access, id: ProjectId) -> Result<Settings, Error> {
    let found = api.catalog.read(|catalog| {
        let exists = id == ProjectId::LIBRARY || catalog.project(id).is_some();
        let is_visible = access.0.sees(id) || catalog.manages(&access.0, id);
        (exists && is_visible).then(|| catalog.sequence_defaults(id))
    });
    found.ok_or_else(|| Error::project_not_found(id))
}

/// Whether the video exists and is an image sequence.
pub(crate) fn is_sequence(api: &Api, id: VideoId) -> bool {
    api.catalog
        .read(|catalog| catalog.video(id).is_some_and(|it| it.sequence().is_some()))
}

fn find(api: &Api, id: VideoId) -> Result<Sequence, Error> {
    api.catalog.read(|catalog| {
        let video = catalog.video(id);
        let video = video.ok_or_else(|| Error::video_not_found(id))?;
        video.sequence().cloned().ok_or_else(|| {
            let detail = format!("{:?} is not an image sequence.", video.filename);
            Error::conflict("not_a_sequence", detail)
        })
    })
}
