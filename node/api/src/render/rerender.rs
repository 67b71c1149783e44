//! Serves `POST /api/v1/videos/{id}/render`, which re-renders a published video.
//!
//! With `missing`, only files that the origin has lost are restored. Subclips, edit proxies and
//! comments are kept. With `all_renditions`, a lazy video gets its whole ladder.

use std::sync::Arc;

use api_types::job::{RenderAgain, RenderedAgain};
use api_types::problem::Problem;
use axum::extract::State;
use axum::http::StatusCode;
use catalog::access::caller::Caller;
use catalog::library::in_place::Loss;
use catalog::library::video::Status;
use catalog::playback::DeliveryCommand;
use catalog::render::generation::{Generation, Stage};
use catalog::{Command, Reply};
use node_publish::{missing, origin_marker};
use protocol::id::VideoId;

use crate::error::Error;
use crate::library::{original, video};
use crate::server::extract::{Id, Json};
use crate::state::Api;

/// Re-render a published video
///
/// If joining the files of its recording was cancelled or failed for a transient reason, that is
/// retried instead. The joined video is then rendered.
///
/// If the video was analysed below format level 5, its colour tags, caption tracks and Sony timecode
/// are read again.
#[utoipa::path(post, path = "/api/v1/videos/{id}/render", tag = "videos",
    params(("id" = VideoId, Path)), request_body = RenderAgain,
    responses((status = 200, body = RenderedAgain), (status = 400, body = Problem), (status = 404, body = Problem), (status = 409, body = Problem)))]
pub(crate) async fn again(
    State(api): State<Api>,
    caller: Caller,
    Id(id): Id<VideoId>,
    Json(request): Json<RenderAgain>,
) -> Result<Json<RenderedAgain>, Error> {
    video::shown(&api, id)?;
    if request.all_renditions {
        if request.missing {
            let detail = "`all_renditions` and `missing` can't be combined. Send one of them.";
            return Err(Error::bad_body(StatusCode::BAD_REQUEST, detail));
        }
        return all_renditions(&api, caller, id).await.map(Json);
    }
    let can_rejoin = |catalog: &catalog::Catalog| !catalog.files_to_rejoin(id).is_empty();
    if !request.missing && api.catalog.read(can_rejoin) {
        let command = Command::Delivery(DeliveryCommand::RetryJoin(id));
        api.catalog.propose(caller, command).await?;
        return Ok(Json(RenderedAgain {
            renditions: true,
            ..RenderedAgain::default()
        }));
    }
    let origin = &api.edge.origin();
    let chosen = if request.missing {
        // An unmounted folder looks empty, as if everything were missing.
        if !origin_marker::is_mounted(&api.catalog, origin).await? {
            let why = "the cluster has not published to it yet";
            let why = origin.doubt().unwrap_or_else(|| why.to_owned());
            let detail = format!("This node's origin can't be checked for missing files: {why}.");
            return Err(Error::conflict("origin_not_mounted", detail));
        }
        let mut gone = Vec::new();
        for generation in published(&api, id) {
            if !missing::is_whole(origin, &generation).await? {
                gone.push(generation);
            }
        }
        // Losing a video's renditions retires its on-demand renders, so those go first.
        gone.sort_by_key(|generation| !generation.is_on_demand());
        gone
    } else {
        let published = renditions(&api, id)?;
        // The renditions are discarded first, and only the original can bring them back.
        check_original(&api, id)?;
        vec![published]
    };
    let mut done = RenderedAgain::default();
    let mut commands = Vec::new();
    for generation in chosen {
        commands.push(Command::Delivery(if request.missing {
            DeliveryCommand::LoseGeneration {
                generation: generation.id,
            }
        } else {
            DeliveryCommand::Rerender {
                generation: generation.id,
            }
        }));
        if generation.pull.is_some() {
            continue;
        }
        if generation.is_of_subclip() {
            done.subclips += 1;
        } else if generation.is_of_proxy() {
            done.proxies += 1;
        } else if generation.is_of_speech() {
            done.transcript = true;
        } else if !generation.is_on_demand() {
            done.renditions = true;
        }
    }
    api.catalog.propose_all(caller, commands).await?;
    Ok(Json(done))
}

/// Queues the renditions that a lazy video lacks. Does nothing for other videos.
async fn all_renditions(api: &Api, caller: Caller, id: VideoId) -> Result<RenderedAgain, Error> {
    if renditions(api, id)?.is_lazy {
        check_original(api, id)?;
    }
    let command = Command::Delivery(DeliveryCommand::RenderAllRenditions(id));
    let reply = api.catalog.propose(caller, command).await?;
    Ok(RenderedAgain {
        renditions: !matches!(reply, Reply::Already),
        ..RenderedAgain::default()
    })
}

/// Fails if no reachable node has an intact copy of the original or can read it from external
/// storage or an online archive.
pub(super) fn check_original(api: &Api, id: VideoId) -> Result<(), Error> {
    original::check_not_cold(api, id)?;
    let online = api.live.online();
    api.catalog.read(|catalog| {
        let video = catalog
            .video(id)
            .ok_or_else(|| Error::video_not_found(id))?;
        let is_away = |file: &&catalog::library::video::Video| {
            !catalog.intact_holders(file).iter().any(|node| online.contains(node))
        };
        let away = catalog.sources(video).find(is_away);
        let footage = away.unwrap_or_else(|| catalog.footage(video));
        let name = &video.filename;
        let holders = catalog.intact_holders(footage);
        if holders.iter().any(|node| online.contains(node)) {
            return Ok(());
        }
        if footage.is_only_in_archives() {
            return Err(Error::original_away(format!(
                "{name:?} can't be rendered, because no online node can read its archive. Its renditions are unchanged. Run `reelmesh doctor` to find the cause."
            )));
        }
        if !holders.is_empty() {
            return Err(Error::original_away(format!(
                "{name:?} can't be rendered, because every node that has its original is offline. Its renditions are unchanged. Start one of these nodes, then try again."
            )));
        }
        let location = footage.in_place.as_deref();
        let (why, fix) = match location.map(|location| location.missing.map(|missing| missing.why)) {
            Some(Some(Loss::Gone)) => (
                "its original is missing from external storage",
                "Restore the file",
            ),
            Some(Some(Loss::Replaced)) => (
                "its original was replaced by another file",
                "Restore the file",
            ),
            Some(None) => ("no node can read its external storage", "Mount the storage"),
            None => ("no node has a copy of its original", "Upload the file again"),
        };
        let detail = format!(
            "{name:?} can't be rendered, because {why}. Its renditions are unchanged. {fix}, then try again."
        );
        Err(Error::original_lost(detail))
    })
}

/// All published generations of a video: renditions, on-demand renders, subclip files, edit
/// proxies and recognised speech.
fn published(api: &Api, id: VideoId) -> Vec<Arc<Generation>> {
    api.catalog.read(|catalog| {
        let of_video = catalog.generations_of_video(id);
        let published = of_video.filter(|generation| generation.stage == Stage::Published);
        published.map(Arc::clone).collect()
    })
}

/// The published renditions, or an error that says why there are none.
fn renditions(api: &Api, id: VideoId) -> Result<Arc<Generation>, Error> {
    api.catalog.read(|catalog| {
        let video = catalog
            .video(id)
            .ok_or_else(|| Error::video_not_found(id))?;
        let published = video.published.and_then(|id| catalog.generation(id));
        if let Some(generation) = published {
            return Ok(Arc::clone(generation));
        }
        let why = match video.status {
            Status::Failed => {
                "could not be rendered. Retry its failed jobs with `reelmesh jobs retry`."
            }
            Status::Kept => "is only stored and can't be rendered.",
            _ => "is still queued or rendering. Wait until it is ready, then try again.",
        };
        let detail = format!("{:?} {why}", video.filename);
        Err(Error::conflict("not_finished", detail))
    })
}
