//! Serves `POST /api/v1/videos/{id}/render`, which renders a published video again.
//!
//! With `missing`, only files that the origin has lost are restored. Subclips, edit proxies and
//! markers are kept.

use std::sync::Arc;

use axum::extract::State;
use catalog::Command;
use catalog::by::Caller;
use catalog::delivery::DeliveryCommand;
use catalog::generation::{Generation, Stage};
use catalog::video::Status;
use protocol::http::problem::Problem;
use protocol::id::VideoId;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::api::Api;
use super::error::Error;
use super::extract::{Id, Json};
use super::video;
use crate::publish::{missing, mounted};

/// What to render again.
#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct RenderAgain {
    /// Only render what is missing from the origin: renditions, files of subclips, edit proxies.
    /// Otherwise the renditions are rendered in any case, and nothing else.
    pub(crate) missing: bool,
}

/// What will be rendered again.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub(crate) struct RenderedAgain {
    /// Whether the renditions for playback are rendered.
    pub(crate) renditions: bool,
    /// Number of subclip files.
    pub(crate) clips: u32,
    /// Number of edit proxies.
    pub(crate) proxies: u32,
}

impl RenderedAgain {
    /// Whether nothing was missing.
    pub(crate) fn is_nothing(self) -> bool {
        self == Self::default()
    }
}

/// Render a published video again
#[utoipa::path(post, path = "/api/v1/videos/{id}/render", tag = "videos",
    params(("id" = VideoId, Path)), request_body = RenderAgain,
    responses((status = 200, body = RenderedAgain), (status = 404, body = Problem), (status = 409, body = Problem)))]
pub(super) async fn again(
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
            let why = "the cluster has not begun to publish there";
            let why = origin.doubt().unwrap_or_else(|| why.to_owned());
            let detail =
                format!("Missing files cannot be looked for in the origin of this node: {why}.");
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

/// All published generations of a video: renditions, files of subclips, edit proxies.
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
            Status::Kept => "This file is stored without being rendered.",
            _ => "This video is not finished yet: its first render is running or queued.",
        };
        Err(Error::conflict("not_finished", why))
    })
}
