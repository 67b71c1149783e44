//! Records the folder that a file was uploaded from, by which it is matched to image sequences.

use api_types::library::sequence::AddSourceFolder;
use api_types::library::video::Video;
use api_types::problem::Problem;
use axum::extract::State;
use catalog::access::caller::Caller;
use catalog::sequence::SequenceCommand;
use protocol::id::VideoId;

use crate::error::Error;
use crate::library::video::shown;
use crate::server::extract::{Id, Json};
use crate::state::Api;

/// List the folders that a file was uploaded from
///
/// The newest one is first. The list is empty if no client has recorded a folder.
#[utoipa::path(get, path = "/api/v1/videos/{id}/source-folders", tag = "videos", operation_id = "list_source_folders",
    params(("id" = VideoId, Path)),
    responses((status = 200, body = Vec<String>), (status = 404, body = Problem)))]
pub(crate) async fn list(
    State(api): State<Api>,
    Id(id): Id<VideoId>,
) -> Result<Json<Vec<String>>, Error> {
    let folders = api
        .catalog
        .read(|all| all.video(id).map(|it| (*it.source_folders).clone()));
    let folders = folders.ok_or_else(|| Error::video_not_found(id))?;
    Ok(Json(folders))
}

/// Record the folder that a file was uploaded from
///
/// A WAV file becomes the audio of the nearest image sequence with its name, so write the folder as
/// you do for the sequences. Call this as soon as the upload has a video ID. A file can have several
/// folders, and the request has no effect on a sequence.
#[utoipa::path(post, path = "/api/v1/videos/{id}/source-folders", tag = "videos", operation_id = "add_source_folder",
    params(("id" = VideoId, Path)), request_body = AddSourceFolder,
    responses((status = 200, body = Video), (status = 404, body = Problem), (status = 409, body = Problem), (status = 422, body = Problem)))]
pub(crate) async fn add(
    State(api): State<Api>,
    caller: Caller,
    Id(video): Id<VideoId>,
    Json(request): Json<AddSourceFolder>,
) -> Result<Json<Video>, Error> {
    let folder = request.folder;
    let command = SequenceCommand::AddFolder { video, folder };
    api.catalog.propose(caller, command.into()).await?;
    shown(&api, video).map(Json)
}
