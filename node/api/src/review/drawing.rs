//! Serves the drawings attached to comments (`/api/v1/markers/{id}/strokes`).

use axum::extract::{Path, State};
use axum::http::StatusCode;
use catalog::Command;
use catalog::access::caller::Caller;
use catalog::editing::bulk_add::Addition;
use catalog::review::ReviewCommand;
use catalog::review::comment::CreateMarker;
use catalog::review::drawing::Draw;
use protocol::http::problem::Problem;
use protocol::http::review::Marker;
use protocol::http::review::review_link::NewStroke;
use protocol::id::{MarkerId, StrokeId};

use super::comment::shown;
use crate::error::Error;
use crate::library::bins_and_tags::propose;
use crate::server::extract::{Id, Json};
use crate::server::idempotency_header::new_id;
use crate::state::Api;

/// Add a drawing to a comment
#[utoipa::path(post, path = "/api/v1/markers/{id}/strokes", tag = "review",
    params(("id" = MarkerId, Path)), request_body = NewStroke,
    responses((status = 201, body = Marker), (status = 404, body = Problem), (status = 422, body = Problem)))]
pub(crate) async fn draw(
    State(api): State<Api>,
    caller: Caller,
    Id(marker): Id<MarkerId>,
    Json(new): Json<NewStroke>,
) -> Result<(StatusCode, Json<Marker>), Error> {
    shown(&api, marker)?;
    propose(&api, caller, command(marker, new)).await?;
    shown(&api, marker).map(|marker| (StatusCode::CREATED, Json(marker)))
}

/// Remove a drawing
#[utoipa::path(delete, path = "/api/v1/markers/{id}/strokes/{stroke}", tag = "review",
    params(("id" = MarkerId, Path), ("stroke" = StrokeId, Path)),
    responses((status = 204), (status = 404, body = Problem)))]
pub(crate) async fn erase(
    State(api): State<Api>,
    caller: Caller,
    Path((marker, stroke)): Path<(MarkerId, StrokeId)>,
) -> Result<StatusCode, Error> {
    shown(&api, marker)?;
    let stroke = (marker, stroke);
    propose(&api, caller, ReviewCommand::DeleteStroke { stroke }).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Builds a command that creates a comment with its drawings atomically. If a drawing is rejected,
/// nothing is created.
pub(crate) fn with_drawings(create: CreateMarker, strokes: Vec<NewStroke>) -> Command {
    if strokes.is_empty() {
        return Command::Review(ReviewCommand::CreateMarker(create));
    }
    let drawings = strokes
        .into_iter()
        .map(|new| drawing(create.marker, new))
        .collect();
    Command::Add(vec![Addition::Marker(create, drawings)])
}

pub(crate) fn command(marker: MarkerId, new: NewStroke) -> ReviewCommand {
    ReviewCommand::Draw(drawing(marker, new))
}

fn drawing(marker: MarkerId, new: NewStroke) -> Draw {
    Draw {
        stroke: StrokeId::from_uuid(new_id()),
        marker,
        shape: new.shape,
        colour: new.colour,
        width: new.width,
        points: new.points,
    }
}
