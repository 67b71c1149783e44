//! Serves `/api/v1/ratings`: star ratings of several videos.

use api_types::library::video::Rating;
use api_types::problem::Problem;
use api_types::review::SkippedVideos;
use axum::extract::State;
use axum::response::Response;
use catalog::Command;
use catalog::access::caller::Caller;
use catalog::expectation::Subject;
use catalog::library::annotation::Annotate;

use super::bins_and_tags::skip_hidden;
use crate::access::permissions::Access;
use crate::error::Error;
use crate::server::expected_values::Expected;
use crate::server::extract::{Json, Query};
use crate::state::Api;

/// Rate several videos at once
#[utoipa::path(post, path = "/api/v1/ratings", tag = "videos", params(Expected), request_body = Rating,
    responses((status = 200, body = SkippedVideos, description = "Some videos were skipped"), (status = 204), (status = 403, body = Problem), (status = 409, body = Problem), (status = 422, body = Problem)))]
pub(crate) async fn rate_videos(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    Query(expected): Query<Expected>,
    Json(request): Json<Rating>,
) -> Result<Response, Error> {
    let Rating { mut videos, rating } = request;
    let response = skip_hidden(&api, &access, &mut videos)?;
    let ratings: Vec<_> = videos.iter().copied().map(Subject::Rating).collect();
    let command = Annotate {
        videos,
        rating: Some(rating),
        description: None,
        first_frame_number: None,
    };
    let guarded = expected.guard(ratings, [Command::from(command)]);
    api.catalog.propose_all(caller, guarded).await?;
    Ok(response)
}
