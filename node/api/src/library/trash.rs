//! Serves `/api/v1/trash`: deleted videos, which can be restored.

use axum::extract::State;
use axum::http::StatusCode;
use catalog::access::caller::Caller;
use catalog::access::users::Permission;
use catalog::library::trash::{TrashCommand, Trashed};
use catalog::{Catalog, Command};
use protocol::cluster::format_level::Only;
use protocol::http::Page;
use protocol::http::library::trash::TrashedVideo;
use protocol::http::library::video::Video;
use protocol::http::problem::Problem;
use protocol::id::VideoId;

use super::video;
use crate::access::audit_log;
use crate::access::permissions::Access;
use crate::error::Error;
use crate::server::extract::Id;
use crate::state::Api;

fn shown(catalog: &Catalog, trashed: &Trashed) -> TrashedVideo {
    TrashedVideo {
        id: trashed.video.id,
        filename: trashed.video.filename.clone(),
        size_bytes: trashed.video.size_bytes,
        deleted_at: trashed.deleted_at,
        deleted_by: trashed
            .deleted_by
            .map(|who| audit_log::name_of(catalog, &who)),
        kept_until: trashed.kept_until,
        project: *trashed.video.project,
    }
}

/// List deleted videos that can be restored, newest first
#[utoipa::path(get, path = "/api/v1/trash", tag = "trash",
    responses((status = 200, body = Page<TrashedVideo>)))]
pub(crate) async fn list(State(api): State<Api>, access: Access) -> axum::Json<Page<TrashedVideo>> {
    let mut items: Vec<TrashedVideo> = api.catalog.read(|catalog| {
        let may = |trashed: &&Trashed| {
            catalog.permits(&access.0, Permission::Edit, *trashed.video.project)
        };
        let trash = catalog.trash().filter(may);
        trash.map(|trashed| shown(catalog, trashed)).collect()
    });
    items.sort_by_key(|trashed| std::cmp::Reverse((trashed.deleted_at, trashed.id)));
    axum::Json(Page {
        total: items.len() as u64,
        items,
        next_cursor: None,
    })
}

/// Restore a deleted video with everything that belonged to it
#[utoipa::path(post, path = "/api/v1/videos/{id}/restore", tag = "trash",
    params(("id" = VideoId, Path)),
    responses((status = 200, body = Video), (status = 403, body = Problem), (status = 404, body = Problem)))]
pub(crate) async fn restore(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    Id(id): Id<VideoId>,
) -> Result<axum::Json<Video>, Error> {
    check(&api, &access, Permission::Edit, id)?;
    let restore = TrashCommand::Restore { video: id };
    api.catalog
        .propose(caller, Command::Trash(Only(restore)))
        .await?;
    video::shown(&api, id).map(axum::Json)
}

/// Permanently delete a video in the trash
#[utoipa::path(delete, path = "/api/v1/trash/{id}", tag = "trash",
    params(("id" = VideoId, Path)),
    responses((status = 204), (status = 403, body = Problem), (status = 404, body = Problem), (status = 409, body = Problem)))]
pub(crate) async fn remove(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    Id(id): Id<VideoId>,
) -> Result<StatusCode, Error> {
    check(&api, &access, Permission::Manage, id)?;
    let delete = TrashCommand::Delete { video: id };
    api.catalog
        .propose(caller, Command::Trash(Only(delete)))
        .await?;
    Ok(StatusCode::NO_CONTENT)
}

fn check(api: &Api, access: &Access, act: Permission, id: VideoId) -> Result<(), Error> {
    api.catalog.read(|catalog| {
        let trashed = catalog.trashed(id);
        let project = trashed.map(|trashed| *trashed.video.project);
        match project.filter(|project| access.0.sees(*project)) {
            None => Err(Error::video_not_found(id)),
            Some(project) if catalog.permits(&access.0, act, project) => Ok(()),
            Some(_) => Err(Error::lacks(act)),
        }
    })
}
