//! Serves the review page with its data embedded, so it renders without another request.

use api_types::review::review_link::Review;
use axum::extract::State;
use axum::http::{HeaderMap, HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use quick_xml::escape::escape;
use serde_json::json;

use super::link::Guest;
use super::view;
use crate::error::Error;
use crate::state::Api;
use crate::ui;

const PAGE: &str = "review.html";

pub(super) async fn page(
    State(api): State<Api>,
    guest: Result<Guest, Error>,
    headers: HeaderMap,
) -> Response {
    let (status, head, data) = match &guest {
        Ok(guest) => {
            let review = view::review(&api, guest);
            let data = json!({
                "link": guest.path, "review": review, "passphrase": false,
                "connected": !api.catalog.is_disconnected(),
            });
            (StatusCode::OK, head(&api, &review), data)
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
    let mut response = ui::filled(&api, PAGE, &head, &data, &headers);
    if response.status() == StatusCode::OK {
        *response.status_mut() = status;
    }
    let headers = response.headers_mut();
    // The URL is a secret: keep it out of search engines and `Referer` headers.
    headers.insert("x-robots-tag", HeaderValue::from_static("noindex"));
    headers.insert(
        header::REFERRER_POLICY,
        HeaderValue::from_static("no-referrer"),
    );
    response
}

/// Builds the `<head>` tags: the title for link previews, and preloads such as the first video's
/// poster.
fn head(api: &Api, review: &Review) -> String {
    let title = escape(&review.title);
    let mut head = format!("<meta property=\"og:title\" content=\"{title}\">");
    if let Some(video) = review.videos.first() {
        head.push_str(&ui::preload_poster(api, &video.thumbnails));
    }
    head
}
