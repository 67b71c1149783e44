//! Notifies guests when the content of their review link changes.
//!
//! The stream compares snapshots of the guest's own view, so it cannot leak any other change.

use std::time::Duration;

use api_types::problem::Problem;
use api_types::review::review_link::Review;
use axum::extract::State;
use axum::response::Response;
use axum::response::sse::Event as Frame;
use protocol::id::BlobHash;

use super::link::Guest;
use super::view;
use crate::events::{self, HEARTBEAT, PACE};
use crate::state::Api;

/// Subscribe to changes of a review link as server-sent events
///
/// `changed` means that the review should be fetched again. `leading` carries the presenter's
/// playback position, or `null` if there is no presenter. `ended` means that the link is no longer
/// valid.
#[utoipa::path(get, path = "/r/{link}/events", tag = "guests",
    params(("link" = String, Path)),
    responses((status = 200, content_type = "text/event-stream", body = String), (status = 404, body = Problem)))]
pub(super) async fn follow(State(api): State<Api>, guest: Guest) -> Response {
    api.transient.visits.opened(&guest, api.catalog.now());
    let mut changes = api.catalog.changes();
    // Taken before the response, after which the client fetches the review.
    let mut seen = ReviewSnapshot::of(&api, &guest);
    let stream = async_stream::stream! {
        let mut guest = guest;
        yield Ok(Frame::default().comment("reelmesh").retry(Duration::from_secs(2)));
        // A guest who joins late starts at the presenter's position.
        if let Some(leading) = seen.leading.as_ref() {
            yield Ok(Frame::default().event("leading").data(leading));
        }
        loop {
            let ends_in = guest.review_link.ends_at.map(|end| end.since(api.catalog.now()));
            let ends_in = ends_in.map_or(Duration::MAX, |left| {
                Duration::from_millis(left.as_millis().saturating_add(1))
            });
            tokio::select! {
                changed = changes.changed() => if changed.is_err() { break },
                // A link's expiry doesn't change the catalogue, so it needs a timer.
                () = tokio::time::sleep(ends_in.min(HEARTBEAT)) => {}
                () = api.transient.events.stopped() => break,
            }
            tokio::time::sleep(PACE).await;
            changes.borrow_and_update();
            let now = api.catalog.now();
            let review_link = api.catalog.read(|catalog| catalog.served_review_link(guest.review_link.id, now));
            let Some(review_link) = review_link.filter(|review_link| review_link.password == guest.review_link.password) else {
                yield Ok(Frame::default().event("ended").data("{}"));
                break;
            };
            guest.review_link = review_link;
            let new = ReviewSnapshot::of(&api, &guest);
            if new.leading_at != seen.leading_at {
                let leading = new.leading.as_deref().unwrap_or("null");
                yield Ok(Frame::default().event("leading").data(leading));
            }
            if new.review != seen.review {
                yield Ok(Frame::default().event("changed").data("{}"));
            }
            seen = new;
        }
    };
    events::response(stream)
}

/// The state that was last sent to a guest.
struct ReviewSnapshot {
    /// Hash of the review without its playback grants, which change over time.
    review: BlobHash,
    leading: Option<String>,
    leading_at: Option<(protocol::time::Timestamp, bool)>,
}

impl ReviewSnapshot {
    fn of(api: &Api, guest: &Guest) -> Self {
        let mut review: Review = view::review(api, guest);
        let leading = review.leading.take();
        for video in &mut review.videos {
            let is_playable = video.hls_url.is_some();
            video.hls_url = is_playable.then(String::new);
            video.sprites_url = video.sprites_url.as_ref().map(|_| String::new());
            video.renew_at = None;
            video.peaks_url = video.peaks_url.as_ref().map(|_| String::new());
        }
        let text = serde_json::to_string(&review).unwrap_or_default();
        Self {
            review: BlobHash::of(text.as_bytes()),
            leading_at: leading.as_ref().map(|leading| (leading.at, leading.is_me)),
            leading: leading.and_then(|leading| serde_json::to_string(&leading).ok()),
        }
    }
}
