//! The HTTP server of a worker node that has no copy of the catalogue.
//!
//! It serves only health checks, metrics and the manual, and refers other requests to another node.

use axum::Router;
use axum::extract::{Request, State};
use axum::http::HeaderMap;
use axum::middleware::{from_fn, from_fn_with_state};
use axum::response::{IntoResponse as _, Redirect, Response};
use catalog::cluster::node::Role;

use super::middleware;
use crate::access::sign_in::accepts_pages;
use crate::error::Error;
use crate::state::Api;
use crate::{route, routes, ui};

/// Builds the router.
pub fn router(api: Api) -> Router {
    let pages = api.pages.clone();
    route::router(routes::health(), "")
        .fallback(fallback)
        .with_state(api)
        .layer(from_fn_with_state(pages, middleware::secure))
        .layer(from_fn(middleware::observe))
}

async fn fallback(State(api): State<Api>, request: Request) -> Response {
    if ui::is_manual(request.uri().path()) {
        return ui::fallback(State(api), request).await;
    }
    elsewhere(&api, request.headers())
}

/// Redirects browsers to a node that serves the web UI and the API. Other clients get an error that
/// names that node.
fn elsewhere(api: &Api, headers: &HeaderMap) -> Response {
    let voters: Vec<String> = api.catalog.read(|catalog| {
        let voters = catalog
            .permanent_members()
            .filter(|node| node.role == Role::Voter);
        voters.map(|node| node.name.clone()).collect()
    });
    let url = voters.iter().find_map(|name| api.pages.of(name));
    let url = url.as_deref();
    if let Some(url) = url.filter(|_| accepts_pages(headers)) {
        return Redirect::temporary(url).into_response();
    }
    Error::only_renders(url.or_else(|| voters.first().map(String::as_str))).into_response()
}
