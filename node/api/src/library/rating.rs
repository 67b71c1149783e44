//! Serves `/api/v1/ratings`: star ratings of several videos.

use axum::extract::State;
use axum::http::StatusCode;
use catalog::access::caller::Caller;
use catalog::library::annotation::Annotate;
use protocol::http::library::video::Rating;
use protocol::http::problem::Problem;

use crate::access::permissions::{Access, check_synced};
use crate::cluster::format_level::require_third;
use crate::error::Error;
use crate::server::extract::Json;
use crate::state::Api;

/// Rate several videos at once
#[utoipa::path(post, path = "/api/v1/ratings", tag = "videos", request_body = Rating,
    responses((status = 204), (status = 403, body = Problem), (status = 409, body = Problem), (status = 422, body = Problem)))]
pub(crate) async fn rate_videos(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    Json(wanted): Json<Rating>,
) -> Result<StatusCode, Error> {
    require_third(&api, "Rating a video")?;
    let Rating { mut videos, rating } = wanted;
    // Skip videos that the caller cannot see, as if they no longer existed.
    api.catalog.read(|catalog| {
        videos.retain(|id| (catalog.video(*id)).is_some_and(|video| access.0.sees(*video.project)));
        videos.iter().try_for_each(|id| check_synced(catalog, *id))
    })?;
    let command = Annotate {
        videos,
        rating: Some(rating),
        description: None,
    };
    api.catalog.propose(caller, command.into()).await?;
    Ok(StatusCode::NO_CONTENT)
}
