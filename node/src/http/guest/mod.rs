//! Serves everything behind a link (`/r/{link}`) to people without an account.
//!
//! These routes are apart from those of the API: a guest reaches nothing else, and a [`Guest`] exists
//! only after the link was checked. It then gives out the videos that the link shows, and no others.

mod events;
mod files;
pub(super) mod link;
mod notes;
mod page;
mod view;
mod visits;

use std::sync::Arc;

use axum::Router;
use axum::extract::State;
use axum::http::StatusCode;
use axum::middleware::from_fn;
use catalog::Command;
use catalog::by::Caller;
use catalog::review::ReviewCommand;
use catalog::review::share::{Lead, ShareCommand};
use catalog::review::verdict::SetVerdict;
use protocol::http::problem::Problem;
use protocol::http::share::{self as body, NewVerdict, Progress, Review, ReviewVerdict};
use protocol::id::VideoId;
use protocol::level::Only;

use super::api::Api;
use super::error::Error;
use super::extract::Json;
use super::layers;
use super::route::Idempotency::{Keyed, Safe};
use super::route::Permission::ReviewLink;
use super::route::{self, Route, route};
use link::Guest;

pub(super) use visits::Visits;
pub(super) use visits::run as write_visits;

/// Everything below it is for guests.
pub(super) const PREFIX: &str = "/r/{link}";

/// The routes for guests; each is below [`PREFIX`].
pub(super) fn routes() -> Vec<Route> {
    vec![
        route!(GET PREFIX, page::page, ReviewLink, Safe),
        route!(review, ReviewLink, Safe),
        route!(link::unlock, ReviewLink, Keyed),
        route!(events::follow, ReviewLink, Safe),
        route!(notes::create, ReviewLink, Keyed),
        route!(notes::change, ReviewLink, Keyed),
        route!(notes::remove, ReviewLink, Keyed),
        route!(notes::reply, ReviewLink, Keyed),
        route!(notes::reword, ReviewLink, Keyed),
        route!(notes::retract, ReviewLink, Keyed),
        route!(notes::draw, ReviewLink, Keyed),
        route!(notes::erase, ReviewLink, Keyed),
        route!(decide, ReviewLink, Keyed),
        route!(progress, ReviewLink, Keyed),
        route!(lead, ReviewLink, Keyed),
        route!(files::thumbnail, ReviewLink, Safe),
        route!(files::lut, ReviewLink, Safe),
        route!(files::original, ReviewLink, Safe),
        route!(files::proxy, ReviewLink, Safe),
        route!(files::subclip, ReviewLink, Safe),
    ]
}

pub(super) fn router() -> Router<Api> {
    route::router(routes(), "")
        .layer(from_fn(link::remember))
        .layer(from_fn(layers::fresh))
}

/// Get what is behind a link
#[utoipa::path(get, path = "/r/{link}/review", tag = "guests",
    params(("link" = String, Path)),
    responses((status = 200, body = Review), (status = 401, body = Problem), (status = 404, body = Problem)))]
async fn review(State(api): State<Api>, guest: Guest) -> Result<axum::Json<Review>, Error> {
    api.visits.opened(&guest, api.catalog.now());
    Ok(axum::Json(view::review(&api, &guest)))
}

/// Approve a video, ask for changes, or take that back
#[utoipa::path(put, path = "/r/{link}/videos/{video}/verdict", tag = "guests",
    params(("link" = String, Path), ("video" = VideoId, Path)), request_body = NewVerdict,
    responses((status = 200, body = Vec<ReviewVerdict>), (status = 403, body = Problem), (status = 404, body = Problem)))]
async fn decide(
    State(api): State<Api>,
    guest: Guest,
    Json(new): Json<NewVerdict>,
) -> Result<axum::Json<Vec<ReviewVerdict>>, Error> {
    let video = guest.video(&api)?;
    let set = SetVerdict {
        video,
        name: guest.called(&api, &new.name)?,
        decision: new.decision,
    };
    let set = Command::Review(ReviewCommand::SetVerdict(Only(set)));
    guest.propose(&api, set).await?;
    let verdicts = api
        .catalog
        .read(|catalog| view::verdicts(catalog, &guest, video));
    Ok(axum::Json(verdicts))
}

/// Report how much of a video was played
#[utoipa::path(put, path = "/r/{link}/videos/{video}/progress", tag = "guests",
    params(("link" = String, Path), ("video" = VideoId, Path)), request_body = Progress,
    responses((status = 204), (status = 404, body = Problem)))]
async fn progress(
    State(api): State<Api>,
    guest: Guest,
    Json(Progress { permille }): Json<Progress>,
) -> Result<StatusCode, Error> {
    let video = guest.video(&api)?;
    let now = api.catalog.now();
    api.visits.watched(&guest, video, permille.min(1000), now);
    Ok(StatusCode::NO_CONTENT)
}

/// Show everybody with the link the same frame, or stop that
#[utoipa::path(put, path = "/r/{link}/leading", tag = "guests",
    params(("link" = String, Path)), request_body = body::Lead,
    responses((status = 204), (status = 404, body = Problem), (status = 429, body = Problem)))]
async fn lead(
    State(api): State<Api>,
    guest: Guest,
    Json(new): Json<body::Lead>,
) -> Result<StatusCode, Error> {
    let lead = ShareCommand::Lead(Lead {
        share: guest.share.id,
        guest: guest.id,
        name: new.name.trim().to_owned(),
        video: new.video,
        frame: new.frame,
        is_playing: new.is_playing,
    });
    api.guest_changes.check(&guest)?;
    // The link was checked, and the catalogue checks the video again.
    api.catalog
        .propose(Caller::Node, Command::Share(Only(lead)))
        .await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Limits how many changes the guests of one link make, since each is written on all nodes.
#[derive(Debug, Clone, Default)]
pub(super) struct Changes(Arc<link::Pace>);

impl Changes {
    pub(super) fn check(&self, guest: &Guest) -> Result<(), Error> {
        let may = self.0.may(guest.share.id, std::time::Instant::now());
        may.then_some(()).ok_or_else(Error::too_many_changes)
    }
}
