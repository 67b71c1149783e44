//! Serves the web UI and the manual from files embedded in the binary.
//!
//! A path with a file name returns that file or 404, never `index.html`: a stale tab that requests
//! an old script must not get HTML instead. Only the web UI's own routes return `index.html`. The
//! library and video pages embed their initial data, so the first paint needs no API request.

use std::sync::Arc;

use api_types::library::video::{Thumbnail, Video};
use axum::body::Body;
use axum::extract::{Request, State};
use axum::http::{HeaderMap, HeaderValue, Method, StatusCode, Uri, header};
use axum::response::{Html, IntoResponse, Redirect, Response};
use catalog::Catalog;
use catalog::access::users::{Permission, Permissions};
use catalog::library::query::JobQuery;
use protocol::id::{BlobHash, VideoId};
use serde::{Deserialize, Serialize};

use super::error::Error;
use super::html;
use super::state::Api;
use crate::access::authenticate::Owner;
use crate::access::permissions::Access;
use crate::access::session;
use crate::access::sign_in::accepts_pages;
use crate::cluster::connection;
use crate::editing::{preset, proxy};
use crate::library::video;
use crate::render::job;
use crate::review::comment;
use crate::server::extract::text;
use crate::server::{immutable, range};

const PAGE: &str = "index.html";
const MANUAL_INDEX: &str = "manual/index.html";

/// The build writes [`Preloads`] to this file.
const ROUTES: &str = "routes.json";

/// Placeholder in the HTML for additional `<head>` elements.
const HEAD: &str = "<!--head-->";
const DATA: &str = "<!--data-->";

/// Number of videos embedded in the library page.
const VIDEOS: usize = 24;

/// Posters that the library preloads: as many as a phone shows without scrolling.
const POSTERS: usize = 2;

/// Number of jobs embedded in a video page. Matches the web UI's own request, so it can skip that
/// request.
const JOBS: usize = 100;

/// Maximum size of a list that is embedded in a page, in bytes before compression. The web UI
/// fetches longer lists itself.
const LIST_MAX_BYTES: usize = 16 << 10;

#[derive(Debug, Default, Deserialize)]
struct Preloads {
    /// The scripts and style sheets that the video page needs in addition to those of the library.
    video: Vec<String>,
    /// The `sizes` attribute of a poster in the library's grid.
    card_sizes: String,
    /// The `sizes` attribute of the poster in a player.
    poster_sizes: String,
}

/// The files of the web UI's build.
#[derive(Debug, Clone)]
pub struct WebUi {
    files: &'static [(&'static str, &'static [u8])],
    preloads: Arc<Preloads>,
}

impl WebUi {
    /// `files` has the path and contents of each file, sorted by path.
    pub fn new(files: &'static [(&'static str, &'static [u8])]) -> Self {
        let preloads = Arc::default();
        let mut ui = Self { files, preloads };
        if let Some(Ok(preloads)) = ui.get(ROUTES).map(serde_json::from_slice) {
            ui.preloads = Arc::new(preloads);
        }
        ui
    }

    /// Pages with only their placeholders.
    #[cfg(any(test, feature = "testing"))]
    pub(crate) fn for_tests() -> Self {
        const HTML: &[u8] = b"<html><head><!--head--></head><body><!--data--></body></html>";
        const PRELOADS: &[u8] =
            br#"{"video":["assets/VideoPage-1.js"],"card_sizes":"20vw","poster_sizes":"100vw"}"#;
        Self::new(&[
            (PAGE, HTML),
            (MANUAL_INDEX, b"<h1>Manual</h1>"),
            ("review.html", HTML),
            (ROUTES, PRELOADS),
        ])
    }

    fn get(&self, name: &str) -> Option<&'static [u8]> {
        let index = self.files.binary_search_by_key(&name, |file| file.0).ok()?;
        Some(self.files[index].1)
    }
}

/// The web UI's routes, apart from those with an id.
const PAGES: [&str; 19] = [
    "",
    "upload",
    "jobs",
    "nodes",
    "people",
    "projects",
    "links",
    "trash",
    "history",
    "account",
    "import",
    "rules",
    "webhooks",
    "upload-links",
    "branding",
    "sound",
    "stringouts",
    "subclips",
    "inbox",
];

/// The kind of response that a path gets.
#[derive(Debug, PartialEq, Eq)]
enum Target<'a> {
    File(&'a str),
    Page,
    /// The web UI's "not found" page.
    Missing,
    Nothing,
}

/// Handles all paths that no other route matches.
pub(super) async fn fallback(State(api): State<Api>, request: Request) -> Response {
    let path = request.uri().path();
    if !matches!(*request.method(), Method::GET | Method::HEAD) {
        return Error::route_not_found(path).into_response();
    }
    if is_manual(path) {
        return manual(&api.web_ui, path, request.headers());
    }
    let file = |name| file(&api.web_ui, name, request.headers());
    match target(path, text(request.headers(), &header::ACCEPT)) {
        Target::File(name) => file(name),
        Target::Page => with_initial_data(&api, &request).or_else(|| file(PAGE)),
        Target::Missing => file(PAGE).map(|mut response| {
            *response.status_mut() = StatusCode::NOT_FOUND;
            response
        }),
        Target::Nothing => None,
    }
    .unwrap_or_else(|| Error::route_not_found(path).into_response())
}

pub(super) fn is_manual(path: &str) -> bool {
    path == "/manual" || path.starts_with("/manual/")
}

/// Serves a file of the manual. A browser that asks for a missing page is sent to the index,
/// because another release can link to a page that has moved.
fn manual(ui: &WebUi, path: &str, headers: &HeaderMap) -> Response {
    let name = match path {
        "/manual/" => MANUAL_INDEX,
        _ => path.trim_start_matches('/'),
    };
    if let Some(response) = file(ui, name, headers) {
        response
    } else if path == "/manual" || (name != MANUAL_INDEX && accepts_pages(headers)) {
        Redirect::temporary("/manual/").into_response()
    } else {
        Error::route_not_found(path).into_response()
    }
}

fn target<'a>(path: &'a str, accept: Option<&str>) -> Target<'a> {
    let name = path.trim_start_matches('/');
    let is_file = name
        .rsplit('/')
        .next()
        .is_some_and(|last| last.contains('.'));
    if is_file {
        return Target::File(name);
    }
    let parts: Vec<&str> = name.split('/').collect();
    let known = match parts.as_slice() {
        [first] => PAGES.contains(first),
        ["nodes", "storage"] => true,
        ["videos" | "stringouts", id] | ["videos", id, "notes"] => !id.is_empty(),
        _ => false,
    };
    let html = accept.is_none_or(|accept| accept.contains("text/html") || accept.contains("*/*"));
    let is_browser = accept.is_some_and(|accept| accept.contains("text/html"));
    let is_program = ["api/", "hls/"].iter().any(|room| name.starts_with(room));
    if known && html {
        Target::Page
    } else if !known && is_browser && !is_program {
        Target::Missing
    } else {
        Target::Nothing
    }
}

/// The page with its initial data; `None` if the client can't read the data.
fn with_initial_data(api: &Api, request: &Request) -> Option<Response> {
    let extensions = request.extensions();
    if api.require_token && extensions.get::<Owner>().is_none() {
        return None;
    }
    let access = extensions.get::<Access>().cloned().unwrap_or_default();
    if *access.0 == Permissions::NONE {
        return None;
    }
    // Read before the data, so that the page's event stream reports every change after this point.
    let at = api.catalog.view_version();
    let connection = connection::Snapshot::of(api).shown(&access.0);
    let contents = contents(api, &access, request.uri());
    // Other pages need only the position, unless they must show a notice about the connection.
    let needs_account = contents.is_some() || !connection::is_normal(&connection);
    let (head, mut data) = contents.unwrap_or_default();
    data["at"] = at.into();
    if needs_account {
        data["me"] = serde_json::json!(session::describe(api, &access));
        data["connection"] = serde_json::json!(connection);
    }
    let page = with(&api.web_ui, PAGE, &head, &data)?;
    Some(generated_response(page))
}

/// The `<head>` elements and the data of the library or a video page.
fn contents(api: &Api, access: &Access, uri: &Uri) -> Option<(String, serde_json::Value)> {
    let (path, query) = (uri.path(), uri.query());
    let preloads = &api.web_ui.preloads;
    if path == "/" {
        if query.is_some_and(|query| !query.is_empty()) {
            return None;
        }
        let page = video::newest(api, access, VIDEOS);
        let preload = |video: &Video| html::preload_image(&video.thumbnails, &preloads.card_sizes);
        let head: String = page.items.iter().take(POSTERS).map(preload).collect();
        Some((head, serde_json::json!({ "videos": page })))
    } else {
        let id = path.strip_prefix("/videos/")?.parse().ok()?;
        let may = |catalog: &Catalog| access.check(catalog, Permission::Watch, id).is_ok();
        let video = video::shown(api, id)
            .ok()
            .filter(|_| api.catalog.read(may))?;
        let head = preload_poster(api, &video.thumbnails) + &preload_files(&preloads.video);
        Some((head, with_video(api, id, &video)))
    }
}

/// The page `name` with its placeholders filled.
fn with(ui: &WebUi, name: &str, head: &str, data: &serde_json::Value) -> Option<String> {
    let page = std::str::from_utf8(ui.get(name)?).ok()?;
    let (before, rest) = page.split_once(HEAD)?;
    let (between, after) = rest.split_once(DATA)?;
    let data = html::data(data);
    Some([before, head, between, data.as_str(), after].concat())
}

/// Responds with the page `name`, with its placeholders filled.
pub(super) fn filled(
    api: &Api,
    name: &str,
    head: &str,
    data: &serde_json::Value,
    headers: &HeaderMap,
) -> Response {
    let page = with(&api.web_ui, name, head, data).expect("the embedded page has its placeholders");
    revalidated_response(page, headers)
}

/// The data embedded in a video page: the video, and its related lists if they are short.
fn with_video(api: &Api, id: VideoId, video: &Video) -> serde_json::Value {
    let jobs = JobQuery {
        video: Some(id),
        limit: JOBS,
        ..JobQuery::default()
    };
    serde_json::json!({
        "video": video,
        "jobs": short(job::page(api, &jobs)),
        "markers": comment::of_video(api, id).ok().and_then(short),
        "proxies": proxy::of_video(api, id).ok().and_then(short),
        "presets": short(preset::all(api)),
    })
}

fn short(list: impl Serialize) -> Option<serde_json::Value> {
    let list = serde_json::to_value(list).ok()?;
    (list.to_string().len() <= LIST_MAX_BYTES).then_some(list)
}

/// A link that preloads the poster of a player.
pub(super) fn preload_poster(api: &Api, thumbnails: &[Thumbnail]) -> String {
    html::preload_image(thumbnails, &api.web_ui.preloads.poster_sizes)
}

/// Links that preload files which the main script would request only later.
///
/// The attributes must match those of the script's request, or the browser fetches the file twice.
fn preload_files(files: &[String]) -> String {
    let link = |file: &String| {
        let extension = std::path::Path::new(file).extension();
        if extension.is_some_and(|extension| extension == "css") {
            format!("<link rel=\"preload\" as=\"style\" crossorigin href=\"/{file}\">")
        } else {
            format!("<link rel=\"modulepreload\" crossorigin href=\"/{file}\">")
        }
    };
    files.iter().map(link).collect()
}

/// Responds with a page that has a user's data. A stored one would be shown again by the Back
/// button after the user has signed out.
fn generated_response(page: String) -> Response {
    ([(header::CACHE_CONTROL, "no-store")], Html(page)).into_response()
}

/// Responds with a guest's page, which clients must revalidate.
fn revalidated_response(page: String, headers: &HeaderMap) -> Response {
    let digits = BlobHash::of(page.as_bytes()).short();
    // A weak ETag, because the response is compressed later.
    let etag = format!("W/\"{digits}\"");
    let mut response = if range::is_cached(headers, &etag) {
        StatusCode::NOT_MODIFIED.into_response()
    } else {
        Html(page).into_response()
    };
    let headers = response.headers_mut();
    let cache = HeaderValue::from_static("private, no-cache");
    headers.insert(header::CACHE_CONTROL, cache);
    headers.insert(header::VARY, HeaderValue::from_static("accept-encoding"));
    if let Ok(etag) = HeaderValue::from_str(&etag) {
        headers.insert(header::ETAG, etag);
    }
    response
}

/// The file `name` in the best encoding that is embedded and accepted by the client.
fn file(ui: &WebUi, name: &str, headers: &HeaderMap) -> Option<Response> {
    // Compressed variants are only served through content negotiation.
    let ending = name.rsplit('.').next();
    if matches!(ending, Some("br" | "gz")) {
        return None;
    }
    let plain = ui.get(name)?;
    let accepted = text(headers, &header::ACCEPT_ENCODING).unwrap_or_default();
    let (encoding, found) = [("br", ".br"), ("gzip", ".gz")]
        .into_iter()
        .filter(|(encoding, _)| accepts(accepted, encoding))
        .find_map(|(encoding, ending)| Some((Some(encoding), ui.get(&format!("{name}{ending}"))?)))
        .unwrap_or((None, plain));
    Some(answer(name, encoding, found, headers))
}

fn answer(
    name: &str,
    encoding: Option<&'static str>,
    found: &'static [u8],
    headers: &HeaderMap,
) -> Response {
    // Each encoding is a separate file with its own hash.
    let digits = BlobHash::of(found).short();
    let etag = format!("\"{digits}\"");
    let mut response = if range::is_cached(headers, &etag) {
        StatusCode::NOT_MODIFIED.into_response()
    } else {
        let mut response = Body::from(found).into_response();
        response.headers_mut().insert(
            header::CONTENT_TYPE,
            HeaderValue::from_static(content_type(name)),
        );
        if let Some(encoding) = encoding {
            response
                .headers_mut()
                .insert(header::CONTENT_ENCODING, HeaderValue::from_static(encoding));
        }
        response
    };
    let cache = if name.starts_with("assets/") {
        immutable::IMMUTABLE
    } else {
        "no-cache"
    };
    let headers = response.headers_mut();
    headers.insert(header::CACHE_CONTROL, HeaderValue::from_static(cache));
    headers.insert(header::VARY, HeaderValue::from_static("accept-encoding"));
    if let Ok(etag) = HeaderValue::from_str(&etag) {
        headers.insert(header::ETAG, etag);
    }
    response
}

/// Whether `Accept-Encoding` allows `encoding`; a weight of zero forbids it (RFC 9110, 12.5.3).
fn accepts(header: &str, encoding: &str) -> bool {
    header.split(',').any(|item| {
        let mut parts = item.split(';').map(str::trim);
        let named = parts
            .next()
            .is_some_and(|name| name.eq_ignore_ascii_case(encoding));
        let forbidden = parts.any(|weight| {
            weight
                .strip_prefix("q=")
                .is_some_and(|q| q.chars().all(|c| matches!(c, '0' | '.')))
        });
        named && !forbidden
    })
}

fn content_type(name: &str) -> &'static str {
    match name.rsplit('.').next().unwrap_or_default() {
        "css" => "text/css; charset=utf-8",
        "html" => "text/html; charset=utf-8",
        "ico" => "image/x-icon",
        "jpg" => "image/jpeg",
        "js" | "mjs" => "text/javascript; charset=utf-8",
        "json" | "map" => "application/json",
        "png" => "image/png",
        "svg" => "image/svg+xml",
        "txt" => "text/plain; charset=utf-8",
        "wasm" => "application/wasm",
        "webmanifest" => "application/manifest+json",
        "webp" => "image/webp",
        "woff2" => "font/woff2",
        _ => "application/octet-stream",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_route_of_the_interface_returns_the_page() {
        let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../web/src/app/routes.tsx");
        let routes = std::fs::read_to_string(path).expect("the routes can be read");
        let paths = routes.lines().filter(|line| line.contains(": lazyPage("));
        let paths: Vec<&str> = paths.filter_map(|line| line.split('"').nth(1)).collect();
        assert!(paths.contains(&"/rules"), "{paths:?}");
        for path in paths {
            assert_eq!(target(path, Some("text/html")), Target::Page, "{path}");
        }
    }

    #[test]
    fn only_routes_of_the_interface_return_the_page() {
        let html = Some("text/html,application/xhtml+xml");
        for page in [
            "/",
            "/upload",
            "/jobs",
            "/nodes",
            "/videos/0190",
            "/videos/0190/notes",
        ] {
            assert_eq!(target(page, html), Target::Page, "{page}");
            assert_eq!(
                target(page, Some("image/avif,image/webp")),
                Target::Nothing,
                "{page}"
            );
        }
        for missing in ["/video", "/videos", "/videos/", "/videos/a/b", "/upload/x"] {
            assert_eq!(target(missing, html), Target::Missing, "{missing}");
            assert_eq!(target(missing, Some("*/*")), Target::Nothing, "{missing}");
        }
        for nothing in ["/api/v2/videos", "/hls/x"] {
            assert_eq!(target(nothing, html), Target::Nothing, "{nothing}");
        }
        assert_eq!(
            target("/assets/nope.js", html),
            Target::File("assets/nope.js")
        );
        assert_eq!(target("/videos/a.m4s", html), Target::File("videos/a.m4s"));
    }

    #[test]
    fn no_route_can_be_a_base_path() {
        for page in PAGES.iter().filter(|page| !page.is_empty()) {
            let url = format!("https://reels.example/{page}");
            assert!(
                node_base::config::PublicUrl::try_from(url).is_err(),
                "{page}"
            );
        }
    }

    #[test]
    fn encodings_are_negotiated() {
        assert!(accepts("gzip, deflate, br", "br"));
        assert!(accepts("br;q=0.5", "br"));
        assert!(!accepts("br;q=0, gzip", "br"));
        assert!(!accepts("br;q=0.000", "br"));
        assert!(!accepts("brotli", "br"));
        assert!(!accepts("", "br"));
    }
}
