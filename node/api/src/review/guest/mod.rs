//! Serves review links (`/r/{link}`) to guests, who have no account.
//!
//! These routes are separate from the API, so a guest can reach nothing else. A [`Guest`] can only
//! be obtained by validating the link, and gives access only to the videos that the link shares.

mod comments;
mod events;
mod files;
mod letterbox;
pub(crate) mod link;
mod page;
mod sequence;
mod subtitles;
mod timeline;
mod view;
mod visits;

use std::sync::Arc;

use api_types::problem::Problem;
use api_types::review::review_link::{self as body, NewApproval, Progress, Review, ReviewApproval};
use axum::Router;
use axum::extract::State;
use axum::http::StatusCode;
use axum::middleware::from_fn;
use catalog::Command;
use catalog::access::caller::Caller;
use catalog::editing::stringout::timeline::TimelineId;
use catalog::review::ReviewCommand;
use catalog::review::approval::SetApproval;
use catalog::review::review_link::{Lead, ReviewLinkCommand};
use protocol::id::VideoId;

use crate::error::Error;
use crate::route::Idempotency::{Keyed, Safe};
use crate::route::RouteAccess::ReviewLink;
use crate::route::{self, Route, route};
use crate::server::extract::Json;
use crate::server::middleware;
use crate::state::Api;
use crate::storage::last_use;
use link::Guest;

pub(crate) use visits::Visits;
pub(crate) use visits::run as write_visits;

/// Path prefix of all guest routes.
pub(crate) const PREFIX: &str = "/r/{link}";

/// The guest routes, all under [`PREFIX`].
pub(crate) fn routes() -> Vec<Route> {
    vec![
        route!(GET PREFIX, page::page, ReviewLink, Safe),
        route!(review, ReviewLink, Safe),
        route!(link::unlock, ReviewLink, Keyed),
        route!(events::follow, ReviewLink, Safe),
        route!(comments::create, ReviewLink, Keyed),
        route!(comments::change, ReviewLink, Keyed),
        route!(comments::remove, ReviewLink, Keyed),
        route!(comments::reply, ReviewLink, Keyed),
        route!(comments::reword, ReviewLink, Keyed),
        route!(comments::retract, ReviewLink, Keyed),
        route!(comments::draw, ReviewLink, Keyed),
        route!(comments::erase, ReviewLink, Keyed),
        route!(decide, ReviewLink, Keyed),
        route!(progress, ReviewLink, Keyed),
        route!(lead, ReviewLink, Keyed),
        route!(files::thumbnail, ReviewLink, Safe),
        route!(files::lut, ReviewLink, Safe),
        route!(files::original, ReviewLink, Safe),
        route!(sequence::frame_status, ReviewLink, Safe),
        route!(sequence::frame, ReviewLink, Safe),
        route!(files::proxy, ReviewLink, Safe),
        route!(files::subclip, ReviewLink, Safe),
        route!(files::download_shared_mp4, ReviewLink, Safe),
        route!(subtitles::list_shared_subtitles, ReviewLink, Safe),
        route!(timeline::stream_timeline, ReviewLink, Safe),
    ]
}

pub(crate) fn router() -> Router<Api> {
    route::router(routes(), "")
        .layer(from_fn(link::remember))
        .layer(from_fn(middleware::fresh))
}

/// Get the contents of a review link
#[utoipa::path(get, path = "/r/{link}/review", tag = "guests",
    params(("link" = String, Path)),
    responses((status = 200, body = Review), (status = 401, body = Problem), (status = 404, body = Problem)))]
async fn review(State(api): State<Api>, guest: Guest) -> Result<Json<Review>, Error> {
    api.transient.visits.opened(&guest, api.catalog.now());
    let review = view::review(&api, &guest);
    last_use::opened(&api, review.videos.iter().map(|video| video.id));
    Ok(Json(review))
}

/// Approve a video or a string-out, request changes, or withdraw the decision
#[utoipa::path(put, path = "/r/{link}/videos/{video}/verdict", tag = "guests",
    params(("link" = String, Path), ("video" = VideoId, Path)), request_body = NewApproval,
    responses((status = 200, body = Vec<ReviewApproval>), (status = 403, body = Problem), (status = 404, body = Problem), (status = 409, body = Problem)))]
async fn decide(
    State(api): State<Api>,
    guest: Guest,
    Json(new): Json<NewApproval>,
) -> Result<Json<Vec<ReviewApproval>>, Error> {
    let subclip_refused = || {
        Error::not_allowed(
            "A subclip can't be approved, because that would approve its whole video. Leave a comment, or ask for a link to a string-out.",
        )
    };
    let (video, revision) = if let Some(shown) = guest.timeline(&api) {
        let revision = shown.revision();
        if !matches!(shown.id, TimelineId::Stringout(_)) {
            return Err(subclip_refused());
        }
        if new
            .revision
            .is_some_and(|seen| seen != revision.to_string())
        {
            let detail = "The video was edited after you opened it. Watch it again, then decide.";
            return Err(Error::conflict("timeline_changed", detail));
        }
        if !guest.review_link.approves_stringouts {
            let detail =
                "A string-out can't be approved through this link. Leave a comment instead.";
            return Err(Error::not_allowed(detail));
        }
        (shown.id.for_guests(), Some(revision))
    } else {
        let video = guest.video(&api)?;
        if !guest.sees_whole(&api, video) {
            return Err(subclip_refused());
        }
        (video, None)
    };
    let set = SetApproval {
        video,
        name: guest.called(&api, &new.name)?,
        decision: new.decision,
        revision,
    };
    let set = Command::Review(ReviewCommand::SetApproval(set));
    comments::store_visit(&api, &guest).await?;
    guest.propose(&api, set).await?;
    let approvals = api
        .catalog
        .read(|catalog| view::approvals(catalog, &guest, video));
    Ok(Json(approvals))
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
    let video = match guest.timeline(&api) {
        Some(shown) => shown.id.for_guests(),
        None => guest.video(&api)?,
    };
    let now = api.catalog.now();
    api.transient
        .visits
        .watched(&guest, video, permille.min(1000), now);
    Ok(StatusCode::NO_CONTENT)
}

/// Start or stop synchronised playback for all viewers of the link
#[utoipa::path(put, path = "/r/{link}/leading", tag = "guests",
    params(("link" = String, Path)), request_body = body::Lead,
    responses((status = 204), (status = 404, body = Problem), (status = 429, body = Problem)))]
async fn lead(
    State(api): State<Api>,
    guest: Guest,
    Json(new): Json<body::Lead>,
) -> Result<StatusCode, Error> {
    let lead = ReviewLinkCommand::Lead(Lead {
        review_link: guest.review_link.id,
        guest: guest.id,
        name: new.name.trim().to_owned(),
        video: new.video,
        frame: new.frame,
        is_playing: new.is_playing,
    });
    api.transient.guest_changes.check(&guest)?;
    // It is safe to propose this as the node: the link has been validated, and the catalogue checks
    // the video again.
    api.catalog
        .propose(Caller::Node, Command::ReviewLink(lead))
        .await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Rate-limits changes by the guests of each link, since every change is replicated to all nodes.
#[derive(Debug, Clone, Default)]
pub(crate) struct ChangeLimiter(Arc<link::RateLimiter>);

impl ChangeLimiter {
    pub(crate) fn check(&self, guest: &Guest) -> Result<(), Error> {
        let may = self.0.may(guest.review_link.id, std::time::Instant::now());
        may.then_some(()).ok_or_else(Error::too_many_changes)
    }
}
