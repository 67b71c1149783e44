//! The page of a link, with its data, so that the first frame needs no further request.

use axum::extract::State;
use axum::http::{HeaderMap, HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use protocol::http::share::Review;
use serde_json::json;

use super::link::Guest;
use super::view;
use crate::http::api::Api;
use crate::http::error::Error;
use crate::http::prerender::escaped;
use crate::http::ui;

const PAGE: &str = "review.html";

pub(super) async fn page(
    State(api): State<Api>,
    guest: Result<Guest, Error>,
    headers: HeaderMap,
) -> Response {
    let (status, head, data) = match &guest {
        Ok(guest) => {
            let review = view::review(&api, guest);
            let data = json!({ "link": guest.path, "review": review, "passphrase": false });
            (StatusCode::OK, head(&review), data)
        }
        Err(error) if error.status() == StatusCode::UNAUTHORIZED => {
            let data = json!({ "review": null, "passphrase": true });
            (StatusCode::OK, String::new(), data)
        }
        Err(error) if error.status() == StatusCode::NOT_FOUND => {
            let data = json!({ "review": null, "passphrase": false, "ended": true });
            (StatusCode::NOT_FOUND, String::new(), data)
        }
        Err(_) => {
            return guest.map(drop).into_response();
        }
    };
    let mut response = ui::filled(PAGE, &head, &data, &headers);
    if response.status() == StatusCode::OK {
        *response.status_mut() = status;
    }
    let headers = response.headers_mut();
    // The address is a secret: no search engine lists it, and no other site learns it.
    headers.insert("x-robots-tag", HeaderValue::from_static("noindex"));
    headers.insert(
        header::REFERRER_POLICY,
        HeaderValue::from_static("no-referrer"),
    );
    response
}

/// The title for programs that show a preview of the link, and the poster of the first video.
fn head(review: &Review) -> String {
    let title = escaped(&review.title);
    let mut head = format!("<meta property=\"og:title\" content=\"{title}\">");
    if let Some(video) = review.videos.first() {
        head.push_str(&ui::preload_poster(&video.thumbnails));
    }
    head
}
