//! Serves `POST /api/v1/videos/{id}/render`, which re-renders a published video.
//!
//! With `missing`, only files that the origin has lost are restored. Subclips, edit proxies and
//! comments are kept.

use std::sync::Arc;

use axum::extract::State;
use catalog::Command;
use catalog::access::caller::Caller;
use catalog::library::video::Status;
use catalog::playback::DeliveryCommand;
use catalog::render::generation::{Generation, Stage};
use node_publish::{missing, mounted};
use protocol::http::job::{RenderAgain, RenderedAgain};
use protocol::http::problem::Problem;
use protocol::id::VideoId;

use crate::error::Error;
use crate::library::video;
use crate::server::extract::{Id, Json};
use crate::state::Api;

/// Re-render a published video
#[utoipa::path(post, path = "/api/v1/videos/{id}/render", tag = "videos",
    params(("id" = VideoId, Path)), request_body = RenderAgain,
    responses((status = 200, body = RenderedAgain), (status = 404, body = Problem), (status = 409, body = Problem)))]
pub(crate) async fn again(
    State(api): State<Api>,
    caller: Caller,
    Id(id): Id<VideoId>,
    Json(wanted): Json<RenderAgain>,
) -> Result<axum::Json<RenderedAgain>, Error> {
    video::shown(&api, id)?;
    let origin = api.edge.origin();
    let chosen = if wanted.missing {
        // An unmounted folder looks empty, as if everything were missing.
        if !mounted::is_mounted(&api.catalog, origin).await? {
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
        gone
    } else {
        vec![renditions(&api, id)?]
    };
    let mut done = RenderedAgain::default();
    for generation in chosen {
        let lose = DeliveryCommand::LoseGeneration {
            generation: generation.id,
        };
        api.catalog.propose(caller, Command::Delivery(lose)).await?;
        if generation.is_of_clip() {
            done.clips += 1;
        } else if generation.is_of_proxy() {
            done.proxies += 1;
        } else {
            done.renditions = true;
        }
    }
    Ok(axum::Json(done))
}

/// All published generations of a video: renditions, subclip files and edit proxies.
fn published(api: &Api, id: VideoId) -> Vec<Arc<Generation>> {
    api.catalog.read(|catalog| {
        let published = catalog.generations_in(Stage::Published);
        let of_video = published.filter(|generation| generation.video == id);
        of_video.map(Arc::clone).collect()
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
                "This video could not be rendered. Retry its failed jobs with `reelmesh jobs retry`."
            }
            Status::Kept => "This file is only stored and can't be rendered.",
            _ => "This video's first render is still queued or running. Wait for it to finish.",
        };
        Err(Error::conflict("not_finished", why))
    })
}
