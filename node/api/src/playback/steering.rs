//! HLS content steering, which lets players fail over to other nodes.
//!
//! Serves `/hls/steering.json` and adds its URL to multivariant playlists. Steering is only used
//! when players connect to nodes directly. A CDN or proxy chooses the node itself.

use axum::extract::{Request, State};
use axum::http::{HeaderValue, header};
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use catalog::cluster::node::Role;
use media::hls::{names, steering};

use super::hls;
use crate::server::middleware;
use crate::state::Api;

/// The response depends on the host, but that is part of the URL, so it can be cached.
const CACHE: &str = "public, max-age=60";

/// The text of the playlist `name`, with content steering if it is a multivariant playlist.
pub(crate) fn steered(api: &Api, name: &str, playlist: Bytes) -> Bytes {
    let is_multivariant = name.rsplit('/').next() == Some(names::MASTER);
    if !is_multivariant || !api.pages.has_others() || has_cdn(api) {
        return playlist;
    }
    match std::str::from_utf8(&playlist) {
        Ok(text) => Bytes::from(steering::steered(text)),
        Err(_) => playlist,
    }
}

pub(crate) async fn manifest(State(api): State<Api>, request: Request) -> Response {
    let host = middleware::authority(&request).unwrap_or_default();
    let others: Vec<steering::Other> = if has_cdn(&api) {
        Vec::new()
    } else {
        let beside = api.pages.beside(host);
        api.catalog.read(|catalog| {
            let serving = catalog
                .members()
                .filter(|node| node.role != Role::Worker && !node.draining);
            serving
                .filter_map(|node| {
                    let (_, host) = beside.iter().find(|(name, _)| *name == node.name)?;
                    Some(steering::Other {
                        // This route needs no token, so it doesn't use the node's name.
                        name: node.id.to_string(),
                        host: host.clone(),
                    })
                })
                .collect()
        })
    };
    let mut response = steering::manifest(&others).into_response();
    let headers = response.headers_mut();
    hls::allow_all(headers);
    for (name, value) in [
        (header::CONTENT_TYPE, "application/json"),
        (header::CACHE_CONTROL, CACHE),
    ] {
        headers.insert(name, HeaderValue::from_static(value));
    }
    response
}

fn has_cdn(api: &Api) -> bool {
    api.catalog
        .read(|catalog| !catalog.settings().delivery_base_url.is_empty())
}
