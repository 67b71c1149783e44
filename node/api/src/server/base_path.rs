//! Serves the web UI and the API under the path of `http.public_url`, such as `/reelmesh`.
//!
//! Handlers don't know this base path. It is removed from requests, so a reverse proxy can keep or
//! strip it, and added to redirects, cookies and the links in pages. Paths in JSON stay relative to
//! the base path, and the web UI adds it (`web/src/lib/basePath.ts`).

use std::sync::Arc;

use axum::Router;
use axum::body::{Body, to_bytes};
use axum::extract::{Request, State};
use axum::http::{HeaderMap, HeaderValue, StatusCode, Uri, header};
use axum::middleware::{Next, from_fn_with_state};
use axum::response::{IntoResponse, Redirect, Response};
use tower::ServiceExt as _;

use super::extract::text;

const PAGE_MAX_BYTES: usize = 16 << 20;

/// The HTML that precedes a link. User input can't contain it, because its quotes are escaped.
const LINKS: [&str; 4] = [" href=\"", " src=\"", " action=\"", " content=\"0;url="];
const SOURCE_SET: &str = " imagesrcset=\"";

/// Adds `base` to the links in the pages of `routes`. Must be applied before compression.
pub(super) fn link_pages(routes: Router, base: &str) -> Router {
    if base.is_empty() {
        return routes;
    }
    routes.layer(from_fn_with_state(Arc::<str>::from(base), rewrite_page))
}

/// Serves `routes` both under `base` and at the root.
pub(super) fn mount(routes: Router, base: &str) -> Router {
    if base.is_empty() {
        return routes;
    }
    let state = (routes, Arc::<str>::from(base));
    Router::new().fallback(forward).with_state(state)
}

async fn forward(
    State((routes, base)): State<(Router, Arc<str>)>,
    mut request: Request,
) -> Response {
    if request.uri().path() == &*base {
        // Browsers send the cookies only with the final slash.
        let query = request.uri().query().map(|query| format!("?{query}"));
        let location = format!("{base}/{}", query.unwrap_or_default());
        return Redirect::temporary(&location).into_response();
    }
    if let Some(uri) = without_base(request.uri(), &base) {
        *request.uri_mut() = uri;
    }
    let Ok(mut response) = routes.oneshot(request).await;
    rewrite_headers(response.headers_mut(), &base);
    response
}

fn without_base(uri: &Uri, base: &str) -> Option<Uri> {
    let rest = uri.path_and_query()?.as_str().strip_prefix(base)?;
    // Proxies block the metrics by their path, so they must have only one.
    if !rest.starts_with('/') || uri.path().strip_prefix(base) == Some("/metrics") {
        return None;
    }
    let mut parts = uri.clone().into_parts();
    parts.path_and_query = Some(rest.parse().ok()?);
    Uri::from_parts(parts).ok()
}

fn rewrite_headers(headers: &mut HeaderMap, base: &str) {
    for (name, value) in headers {
        let Ok(text) = value.to_str() else {
            continue;
        };
        let rewritten = if name == header::LOCATION && is_local(text) {
            format!("{base}{text}")
        } else if name == header::SET_COOKIE {
            // Other applications on the same host must not receive the session.
            text.replacen("; Path=/", &format!("; Path={base}/"), 1)
        } else {
            continue;
        };
        if let Ok(rewritten) = HeaderValue::try_from(rewritten) {
            *value = rewritten;
        }
    }
}

/// Whether `url` is an absolute path, without a host.
fn is_local(url: &str) -> bool {
    url.starts_with('/') && !url.starts_with("//")
}

async fn rewrite_page(State(base): State<Arc<str>>, mut request: Request, next: Next) -> Response {
    if !request.uri().path().starts_with("/assets/") {
        let headers = request.headers_mut();
        // Pages are embedded in compressed form too, which could not be rewritten.
        headers.remove(header::ACCEPT_ENCODING);
        if text(headers, &header::ACCEPT).is_some_and(|accept| accept.contains("text/html")) {
            // The browser's copy may be from before the base path was set.
            headers.remove(header::IF_NONE_MATCH);
        }
    }
    let response = next.run(request).await;
    let headers = response.headers();
    let kind = text(headers, &header::CONTENT_TYPE).unwrap_or_default();
    if !kind.starts_with("text/html") || headers.contains_key(header::CONTENT_DISPOSITION) {
        return response;
    }
    let (mut parts, body) = response.into_parts();
    let Ok(page) = to_bytes(body, PAGE_MAX_BYTES).await else {
        return StatusCode::INTERNAL_SERVER_ERROR.into_response();
    };
    parts.headers.remove(header::CONTENT_LENGTH);
    parts.headers.remove(header::ETAG);
    let page = with_base(&String::from_utf8_lossy(&page), &base);
    Response::from_parts(parts, Body::from(page))
}

/// Adds `base` to the links of a page, and declares it for the page's scripts.
fn with_base(page: &str, base: &str) -> String {
    let link = |url: &str| {
        let base = if is_local(url) { base } else { "" };
        format!("{base}{url}")
    };
    let meta = format!("<meta name=\"base-path\" content=\"{base}\"><title>");
    let mut page = page.replacen("<title>", &meta, 1);
    for start in LINKS {
        page = map_values(&page, start, link);
    }
    map_values(&page, SOURCE_SET, |sources| {
        let sources: Vec<String> = sources.split(", ").map(link).collect();
        sources.join(", ")
    })
}

/// Replaces the text between each `start` and the next quote.
fn map_values(page: &str, start: &str, change: impl Fn(&str) -> String) -> String {
    let mut parts = page.split(start);
    let mut out = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let (value, rest) = part.split_at(part.find('"').unwrap_or_default());
        out.extend([start, change(value).as_str(), rest]);
    }
    out
}

#[cfg(test)]
mod tests {
    use axum::response::Html;
    use axum::routing::get;

    use super::*;

    async fn request(path: &str) -> (StatusCode, HeaderMap, String) {
        let cookie = [(header::SET_COOKIE, "a=b; Path=/; HttpOnly")];
        let sign_in = move || async move { (cookie, Redirect::to("/jobs?a=1")) };
        let routes = Router::new()
            .route("/", get(|| async { Html("<a href=\"/jobs\">") }))
            .route("/echo/{id}", get(|uri: Uri| async move { uri.to_string() }))
            .route("/metrics", get(|| async { "metrics" }))
            .route("/sign-in", get(sign_in))
            .route(
                "/sso",
                get(|| async { Redirect::to("https://id.example/") }),
            );
        let routes = mount(link_pages(routes, "/tools/reels"), "/tools/reels");
        let request = Request::get(path).body(Body::empty()).expect("a request");
        let Ok(response) = routes.oneshot(request).await;
        let (parts, body) = response.into_parts();
        let body = to_bytes(body, 1000).await.expect("a body");
        let body = String::from_utf8_lossy(&body).into_owned();
        (parts.status, parts.headers, body)
    }

    #[tokio::test]
    async fn a_proxy_can_keep_or_strip_the_base_path() {
        for base in ["", "/tools/reels"] {
            assert_eq!(request(&format!("{base}/echo/7?a")).await.2, "/echo/7?a");
            let (_, _, page) = request(&format!("{base}/")).await;
            assert_eq!(page, "<a href=\"/tools/reels/jobs\">");
            let (_, headers, _) = request(&format!("{base}/sign-in")).await;
            assert_eq!(headers["location"], "/tools/reels/jobs?a=1");
            assert_eq!(headers["set-cookie"], "a=b; Path=/tools/reels/; HttpOnly");
            let (_, headers, _) = request(&format!("{base}/sso")).await;
            assert_eq!(headers["location"], "https://id.example/");
        }
        let (_, headers, _) = request("/tools/reels?q=a").await;
        assert_eq!(headers["location"], "/tools/reels/?q=a");
        assert_eq!(request("/metrics").await.2, "metrics");
        for missing in ["/tools/reels/metrics", "/tools/reelsecho/7"] {
            assert_eq!(request(missing).await.0, StatusCode::NOT_FOUND, "{missing}");
        }
    }

    #[test]
    fn only_local_links_get_the_base_path() {
        let page = |base: &str| {
            format!(
                "<script src=\"{base}/a.js\"></script><form action=\"{base}/b\">\
                 <link imagesrcset=\"{base}/c 320w, https://cdn.example/d 640w, {base}/e 960w\">\
                 <meta content=\"0;url={base}/account\"><a href=\"#main\"><a href=\"//x.example/\">"
            )
        };
        assert_eq!(with_base(&page(""), "/reels"), page("/reels"));
        let comment = serde_json::json!({ "a": "see href=\"/x\"", "b": " src=", "c": "/y" });
        let data = crate::html::data(&comment);
        assert_eq!(with_base(&data, "/reels"), data);
        assert_eq!(
            with_base("<title>A</title>", "/reels"),
            "<meta name=\"base-path\" content=\"/reels\"><title>A</title>"
        );
    }
}
