//! Serves `/api/v1/trash/clips`: deleted subclips, which can be restored.

use axum::Extension;
use axum::extract::State;
use axum::http::StatusCode;
use catalog::access::caller::Caller;
use catalog::access::users::Permission;
use catalog::library::trash::{self, TrashCommand};
use catalog::{Catalog, Command};
use protocol::http::Page;
use protocol::http::editing::subclip::Clip;
use protocol::http::library::trash::TrashedClip;
use protocol::http::problem::Problem;
use protocol::id::{ClipId, VideoId};

use super::trash::can_see;
use crate::access::audit_log;
use crate::access::permissions::Access;
use crate::editing::subclip;
use crate::error::Error;
use crate::server::client_clock::ClientClock;
use crate::server::extract::{Id, Json};
use crate::server::idempotency_header::Repeated;
use crate::state::Api;

/// List deleted subclips that can be restored, newest first
///
/// It lists those of the projects that you can edit. While a video is in the trash, its deleted
/// subclips aren't listed.
#[utoipa::path(get, path = "/api/v1/trash/clips", tag = "trash",
    responses((status = 200, body = Page<TrashedClip>)))]
pub(crate) async fn list_subclips(
    State(api): State<Api>,
    access: Access,
    clock: ClientClock,
) -> Json<Page<TrashedClip>> {
    let mut items: Vec<TrashedClip> = api.catalog.read(|catalog| {
        let clips = catalog.trashed_clips();
        clips.filter_map(|it| shown(catalog, &access, it)).collect()
    });
    for clip in &mut items {
        clip.kept_until = clock.shown(clip.kept_until);
    }

    items.sort_by_key(|clip| std::cmp::Reverse((clip.deleted_at, clip.id)));
    Json(Page {
        total: items.len() as u64,
        items,
        next_cursor: None,
    })
}

/// Restore a deleted subclip
///
/// Its file has to be rendered again.
#[utoipa::path(post, path = "/api/v1/trash/clips/{id}/restore", tag = "trash",
    params(("id" = ClipId, Path)),
    responses((status = 200, body = Clip), (status = 404, body = Problem), (status = 422, body = Problem)))]
pub(crate) async fn restore_subclip(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    repeated: Option<Extension<Repeated>>,
    Id(id): Id<ClipId>,
) -> Result<Json<Clip>, Error> {
    if repeated.is_none() || !can_see(&api, &access, |all| Some(all.clip(id)?.video)) {
        let restore = TrashCommand::RestoreClip(video_of(&api, &access, id)?, id);
        api.catalog.propose(caller, Command::Trash(restore)).await?;
    }
    subclip::shown(&api, id).map(Json)
}

/// Permanently delete a subclip in the trash
#[utoipa::path(delete, path = "/api/v1/trash/clips/{id}", tag = "trash",
    params(("id" = ClipId, Path)),
    responses((status = 204), (status = 403, body = Problem), (status = 404, body = Problem), (status = 409, body = Problem)))]
pub(crate) async fn purge_subclip(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    Id(id): Id<ClipId>,
) -> Result<StatusCode, Error> {
    let delete = TrashCommand::DeleteClip(video_of(&api, &access, id)?, id);
    api.catalog.propose(caller, Command::Trash(delete)).await?;
    Ok(StatusCode::NO_CONTENT)
}

fn video_of(api: &Api, access: &Access, id: ClipId) -> Result<VideoId, Error> {
    let found = api.catalog.read(|catalog| {
        let mut clips = catalog.trashed_clips().filter(|it| it.clip.id == id);
        clips.find_map(|it| shown(catalog, access, it))
    });
    Ok(found.ok_or_else(|| Error::clip_not_found(id))?.video_id)
}

/// Returns `None` unless the account can restore the subclip.
fn shown(catalog: &Catalog, access: &Access, trashed: &trash::TrashedClip) -> Option<TrashedClip> {
    let clip = &trashed.clip;
    let video = catalog.video(clip.video)?;
    let can_restore = catalog.permits(&access.0, Permission::Edit, video.project);
    can_restore.then(|| TrashedClip {
        id: clip.id,
        name: clip.name.clone(),
        video_id: video.id,
        filename: video.filename.clone(),
        project: video.project,
        duration_frames: clip.frames.end - clip.frames.start,
        deleted_at: trashed.deleted_at,
        deleted_by: trashed
            .deleted_by
            .map(|who| audit_log::name_of(catalog, &who)),
        kept_until: catalog
            .deadline(trashed.deleted_at, trashed.kept_until)
            .max(catalog.locked_until(video).unwrap_or_default()),
    })
}
