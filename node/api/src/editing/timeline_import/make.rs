//! Serves `/api/v1/imports/clips`: creates subclips and markers from confirmed events.

use axum::extract::State;
use catalog::Command;
use catalog::access::caller::Caller;
use catalog::access::users::Permission;
use catalog::command::ChangeClip;
use protocol::http::editing::timeline_import::{
    ImportCut, ImportCuts, ImportOutcome, ImportedClip, ImportedClips,
};
use protocol::http::problem::Problem;
use protocol::id::ClipId;
use protocol::subclip::Mode;

use super::plan::Plan;
use crate::access::permissions::Access;
use crate::editing::source::Source;
use crate::error::Error;
use crate::server::extract::Json;
use crate::server::idempotency::new_id;
use crate::state::Api;

/// Create subclips from the confirmed events of a timeline
///
/// Subclips and markers that already exist are not created again. An event that fails doesn't stop
/// the others. With `files`, the subclips are also rendered; poll `GET /api/v1/clips/{id}` for
/// their progress.
#[utoipa::path(post, path = "/api/v1/imports/clips", tag = "clips", request_body = ImportCuts,
    responses((status = 200, body = ImportedClips), (status = 422, body = Problem)))]
pub(crate) async fn clips(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    Json(wanted): Json<ImportCuts>,
) -> Result<axum::Json<ImportedClips>, Error> {
    let mut made = ImportedClips {
        new_clips: 0,
        new_markers: 0,
        clips: Vec::with_capacity(wanted.cuts.len()),
    };
    for cut in &wanted.cuts {
        let clip = match one(&api, caller, &access, &wanted, cut).await {
            Ok((clip, new_markers)) => {
                made.new_markers += new_markers;
                clip
            }
            // After a server error, the remaining events would fail too.
            Err(error) if error.status().is_server_error() => return Err(error),
            Err(error) => ImportedClip {
                clip_id: None,
                outcome: ImportOutcome::Failed,
                reason: Some(error.detail().to_owned()),
            },
        };
        made.new_clips += u64::from(clip.outcome == ImportOutcome::New);
        made.clips.push(clip);
    }
    Ok(axum::Json(made))
}

async fn one(
    api: &Api,
    caller: Caller,
    access: &Access,
    wanted: &ImportCuts,
    cut: &ImportCut,
) -> Result<(ImportedClip, u64), Error> {
    let mut plan = Plan::new(new_id);
    let (source, event) = api.catalog.read(|catalog| {
        access.check(catalog, Permission::Edit, cut.video_id)?;
        let source = Source::in_catalog(catalog, cut.video_id)?;
        let event = plan.add_event(catalog, &source, cut, wanted.handles, wanted.mode)?;
        Ok::<_, Error>((source, event))
    })?;
    api.catalog.propose(caller, plan.into_command()).await?;
    let reason = match event.clip {
        Some(clip) if wanted.files => render(api, caller, &source, clip, wanted.mode).await?,
        _ => None,
    };
    let clip = ImportedClip {
        clip_id: event.clip,
        outcome: event.outcome,
        reason,
    };
    Ok((clip, event.new_markers))
}

/// Queues a render of the subclip unless it already has a file. Returns the reason if it cannot be
/// rendered.
async fn render(
    api: &Api,
    caller: Caller,
    source: &Source,
    clip: ClipId,
    mode: Mode,
) -> Result<Option<String>, Error> {
    if let Err(error) = source.check_mode(mode) {
        return Ok(Some(Error::from(error).detail().to_owned()));
    }
    let known = api.catalog.read(|catalog| {
        let clip = catalog.clip(clip)?;
        let has_file = clip.rendered.is_some() || clip.rendering.is_some();
        Some((has_file, clip.mode))
    });
    match known {
        Some((true, _)) => return Ok(None),
        Some((false, own)) if own != mode => {
            let change = ChangeClip {
                clip,
                name: None,
                frames: None,
                mode: Some(mode),
            };
            api.catalog
                .propose(caller, Command::ChangeClip(change))
                .await?;
        }
        _ => {}
    }
    api.catalog
        .propose(caller, Command::RenderClip { clip })
        .await?;
    Ok(None)
}
