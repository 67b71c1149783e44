//! Shared middleware: logging, host and origin checks, security headers, compression.

use std::borrow::Cow;
use std::time::Instant;

use axum::Router;
use axum::extract::{MatchedPath, Request, State};
use axum::http::header::{self, HeaderName, HeaderValue};
use axum::http::{HeaderMap, Method, StatusCode, Version};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use node_telemetry::metrics;
use tower::ServiceExt as _;
use tower_http::compression::CompressionLayer;
use tower_http::compression::predicate::{Predicate, SizeAbove};
use tracing::{Instrument, debug, debug_span};

use super::allowed_hosts::{self, Names};
use super::immutable;
use crate::cluster::node_urls::Pages;
use crate::error::Error;

/// Assigns a request id, records the latency, and logs the request.
pub(crate) async fn observe(request: Request, next: Next) -> Response {
    let began = Instant::now();
    let id = uuid::Uuid::now_v7();
    let route = request
        .extensions()
        .get::<MatchedPath>()
        .map_or("unmatched", MatchedPath::as_str)
        .to_owned();
    let method = label(request.method());
    let span = debug_span!("request", %id, method, path = &*loggable(request.uri().path()));
    let mut response = next.run(request).instrument(span.clone()).await;
    let took = began.elapsed();
    let status = response.status().as_u16();
    metrics::http_answered(&route, method, status, took);
    span.in_scope(|| debug!(status, took_us = took.as_micros(), "request answered"));
    let headers = response.headers_mut();
    if let Ok(id) = HeaderValue::from_str(&id.to_string()) {
        headers.insert(HeaderName::from_static("x-request-id"), id);
    }
    let micros = took.as_micros();
    let timing = format!("app;dur={}.{:03}", micros / 1000, micros % 1000);
    if let Ok(timing) = HeaderValue::from_str(&timing) {
        headers.insert(HeaderName::from_static("server-timing"), timing);
    }
    response
}

/// Redacts the playback grant or link in a path, so that a reader of the log can't use it.
fn loggable(path: &str) -> Cow<'_, str> {
    for prefix in ["/r/", "/upload/"] {
        if let Some(link) = path.strip_prefix(prefix) {
            let rest = link.split_once('/').map_or("", |(_link, rest)| rest);
            return format!("{prefix}…/{rest}").into();
        }
    }
    let granted = path.strip_prefix("/hls/s/");
    match granted.map(|rest| rest.split_once('/').unwrap_or_default()) {
        Some((_grant, rest)) => format!("/hls/s/…/{rest}").into(),
        None => path.into(),
    }
}

/// Maps methods to a closed set, so that metrics get a bounded number of labels.
fn label(method: &Method) -> &'static str {
    match method.as_str() {
        "GET" => "GET",
        "HEAD" => "HEAD",
        "POST" => "POST",
        "PUT" => "PUT",
        "PATCH" => "PATCH",
        "DELETE" => "DELETE",
        "OPTIONS" => "OPTIONS",
        _ => "other",
    }
}

/// Rejects requests for a foreign host name (DNS rebinding) and cross-site changes (CSRF).
pub(crate) async fn guard(
    State(names): State<Names>,
    mut request: Request,
    next: Next,
) -> Response {
    let host = authority(&request).unwrap_or_default();
    if !names.is_ours(host) {
        return Error::host_not_allowed(host).into_response();
    }
    let safe = is_safe(request.method());
    // Uploads have a CORS allow-list of their own.
    let uploads = request.uri().path().starts_with("/api/v1/uploads");
    if !safe && !names.may_change(request.headers(), host) {
        if !uploads {
            let origin = request.headers().get(header::ORIGIN);
            let origin = origin.and_then(|origin| origin.to_str().ok());
            return Error::cross_origin(origin).into_response();
        }
        // A cross-site upload must use its own token, not the session of the signed-in user.
        request.headers_mut().remove(header::COOKIE);
    }
    set_host_header(&mut request);
    next.run(request).await
}

/// Gives handlers the `Host` header, which HTTP/2 and HTTP/3 don't send.
fn set_host_header(request: &mut Request) {
    if request.version() >= Version::HTTP_2
        && let Some(Ok(host)) = authority(request).map(HeaderValue::from_str)
    {
        request.headers_mut().insert(header::HOST, host);
    }
}

/// Handles plain HTTP from other machines on a node that has a TLS certificate.
///
/// Browsers are redirected to HTTPS. Proxies are served media directly, because they would pass the
/// redirect on to viewers with their internal name for this node. Health checks are also served
/// directly, because they don't follow redirects and treat any status but 200 as a dead node.
pub(crate) async fn handle_plain_http(State(routes): State<Router>, request: Request) -> Response {
    let path = request.uri().path();
    let is_media = path.starts_with("/hls/") && is_safe(request.method());
    if matches!(path, "/healthz" | "/readyz") || is_media && is_from_proxy(request.headers()) {
        let Ok(response) = routes.oneshot(request).await;
        return response;
    }
    to_https(&request)
}

/// Proxies identify themselves by `Via` (RFC 9110, 7.6.3) or `CDN-Loop` (RFC 8586).
fn is_from_proxy(headers: &HeaderMap) -> bool {
    headers.contains_key(header::VIA) || headers.contains_key("cdn-loop")
}

fn is_safe(method: &Method) -> bool {
    matches!(*method, Method::GET | Method::HEAD | Method::OPTIONS)
}

/// Redirects to the same URL over HTTPS.
fn to_https(request: &Request) -> Response {
    let host = authority(request).map(str::to_owned);
    let path = request
        .uri()
        .path_and_query()
        .map_or("/", |path| path.as_str());
    let location = host.and_then(|host| {
        // The host is client input: it is only copied into the response if it is a plain name.
        let plain = |b: u8| b.is_ascii_alphanumeric() || b".-_:[]".contains(&b);
        let fine = !host.is_empty() && host.len() <= 255 && host.bytes().all(plain);
        HeaderValue::from_str(&format!("https://{host}{path}"))
            .ok()
            .filter(|_| fine)
    });
    match location {
        Some(location) => (
            StatusCode::PERMANENT_REDIRECT,
            [(header::LOCATION, location)],
        )
            .into_response(),
        None => Error::host_not_allowed("").into_response(),
    }
}

/// The requested host: HTTP/2 sends it in the URI, HTTP/1.1 in a header.
pub(crate) fn authority(request: &Request) -> Option<&str> {
    if let Some(authority) = request.uri().authority()
        && request.version() >= Version::HTTP_2
    {
        return Some(authority.as_str());
    }
    request.headers().get(header::HOST)?.to_str().ok()
}

/// Whether the request names a loopback host.
pub(crate) fn names_loopback(request: &Request) -> bool {
    allowed_hosts::is_loopback(authority(request).unwrap_or_default())
}

/// Adds the security headers for browsers.
pub(crate) async fn secure(State(pages): State<Pages>, request: Request, next: Next) -> Response {
    let mut response = next.run(request).await;
    let headers = response.headers_mut();
    let policy = [
        ("x-content-type-options", "nosniff"),
        ("referrer-policy", "same-origin"),
        ("x-frame-options", "DENY"),
        ("cross-origin-opener-policy", "same-origin"),
        ("cross-origin-resource-policy", "same-origin"),
    ];
    for (name, value) in policy {
        // Media routes set their own cross-origin policy.
        headers
            .entry(HeaderName::from_static(name))
            .or_insert(HeaderValue::from_static(value));
    }
    // A download can be a user's HTML or SVG file, which must never run as a page of this site.
    let disposition = headers.get(header::CONTENT_DISPOSITION);
    if disposition.is_some_and(|it| it.as_bytes().starts_with(b"attachment")) {
        let sandbox = HeaderValue::from_static("default-src 'none'; sandbox allow-downloads");
        headers.insert(header::CONTENT_SECURITY_POLICY, sandbox);
    }
    headers
        .entry(header::CONTENT_SECURITY_POLICY)
        .or_insert_with(|| pages.policy());
    response
}

/// Makes caches revalidate API responses, unless a handler sets another policy.
pub(crate) async fn fresh(request: Request, next: Next) -> Response {
    let mut response = next.run(request).await;
    let value = HeaderValue::from_static("no-cache");
    if response.status() != StatusCode::NOT_MODIFIED {
        response
            .headers_mut()
            .entry(header::CACHE_CONTROL)
            .or_insert(value);
    }
    response
}

/// Drops `Range` from `HEAD` requests: it is defined for `GET` only (RFC 9110, 14.2).
pub(crate) async fn strip_range_unless_get(mut request: Request, next: Next) -> Response {
    if request.method() != Method::GET {
        request.headers_mut().remove(header::RANGE);
    }
    next.run(request).await
}

/// Compresses text, but not media, ranges or already compressed content.
#[derive(Debug, Clone, Copy)]
pub(crate) struct CompressText;

impl Predicate for CompressText {
    fn should_compress<B>(&self, response: &axum::http::Response<B>) -> bool
    where
        B: axum::body::HttpBody,
    {
        let kind = response.headers().get(header::CONTENT_TYPE);
        let text = kind.is_some_and(|kind| kind.to_str().is_ok_and(immutable::is_text));
        text && response.status() != StatusCode::PARTIAL_CONTENT
            && SizeAbove::new(512).should_compress(response)
    }
}

pub(crate) fn compression() -> CompressionLayer<CompressText> {
    // The fastest level gives most of the size reduction for little CPU time.
    CompressionLayer::new()
        .quality(tower_http::CompressionLevel::Fastest)
        .compress_when(CompressText)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_cdn_over_plain_http_is_not_redirected() {
        let routes = Router::new().fallback(|| async { "served" });
        let router = Router::new().fallback(handle_plain_http).with_state(routes);
        let check = async |method, path: &str, by: Option<&str>, expected: &str| {
            let mut request = Request::builder().method(method).uri(path);
            request = request.header("host", "node.example");
            if let Some(name) = by {
                request = request.header(name, "1.1 somebody");
            }
            let request = request.body(axum::body::Body::empty()).unwrap();
            let Ok(answer) = router.clone().oneshot(request).await;
            let location = answer.headers().get(header::LOCATION);
            let location = location.map_or("served", |location| location.to_str().unwrap());
            assert_eq!(location, expected, "{path} by {by:?}");
        };
        check(Method::GET, "/hls/v/g/a.m4s", Some("via"), "served").await;
        check(Method::GET, "/hls/v/g/a.m4s", Some("cdn-loop"), "served").await;
        check(Method::GET, "/healthz", None, "served").await;
        let there = |path: &str| format!("https://node.example{path}");
        for (method, path, by) in [
            (Method::GET, "/hls/v/g/a.m4s", None),
            (Method::GET, "/api/v1/videos?limit=1", Some("via")),
            (Method::POST, "/hls/v/g/a.m4s", Some("via")),
        ] {
            check(method, path, by, &there(path)).await;
        }
    }

    async fn ask(router: Router, method: Method, headers: [(&str, &str); 1]) -> Response {
        let mut request = Request::builder().method(method).uri("/");
        for (name, value) in headers {
            request = request.header(name, value);
        }
        let request = request.body(axum::body::Body::empty()).unwrap();
        let Ok(answer) = router.oneshot(request).await;
        answer
    }

    #[tokio::test]
    async fn head_ignores_ranges() {
        let echo = async |headers: HeaderMap| match headers.get(header::RANGE) {
            Some(_) => StatusCode::PARTIAL_CONTENT,
            None => StatusCode::OK,
        };
        let router = Router::new().fallback(echo);
        let router = router.layer(axum::middleware::from_fn(strip_range_unless_get));
        let range = [("range", "bytes=0-9")];
        let get = ask(router.clone(), Method::GET, range).await;
        assert_eq!(get.status(), StatusCode::PARTIAL_CONTENT);
        let head = ask(router, Method::HEAD, range).await;
        assert_eq!(head.status(), StatusCode::OK);
    }

    #[tokio::test]
    async fn subtitles_and_exports_are_compressed_and_events_are_not() {
        for (kind, encoding) in [
            ("text/vtt", Some("gzip")),
            ("text/csv; charset=utf-8; header=present", Some("gzip")),
            ("application/xml", Some("gzip")),
            ("application/vnd.apple.mpegurl", Some("gzip")),
            ("text/event-stream", None),
            ("video/mp4", None),
        ] {
            let answer = async move || ([(header::CONTENT_TYPE, kind)], "word ".repeat(200));
            let router = Router::new().fallback(answer).layer(compression());
            let answer = ask(router, Method::GET, [("accept-encoding", "gzip")]).await;
            let found = answer.headers().get(header::CONTENT_ENCODING);
            assert_eq!(
                found.map(|value| value.to_str().unwrap()),
                encoding,
                "{kind}"
            );
        }
    }

    #[test]
    fn a_grant_is_never_logged() {
        assert_eq!(
            loggable("/hls/s/1.99.c2VjcmV0/v/g/a.m4s"),
            "/hls/s/…/v/g/a.m4s"
        );
        assert_eq!(loggable("/hls/s/1.99.c2VjcmV0"), "/hls/s/…/");
        assert_eq!(loggable("/r/0123abcd/review"), "/r/…/review");
        assert_eq!(loggable("/upload/0123abcd/uploads"), "/upload/…/uploads");
        assert_eq!(loggable("/r/0123abcd"), "/r/…/");
        assert_eq!(loggable("/hls/v/g/a.m4s"), "/hls/v/g/a.m4s");
    }

    #[test]
    fn handlers_get_the_host_of_http2_and_http3_requests() {
        for version in [Version::HTTP_2, Version::HTTP_3] {
            let request = Request::builder()
                .version(version)
                .uri("https://a.example:8080/");
            let mut request = request.body(axum::body::Body::empty()).unwrap();
            set_host_header(&mut request);
            assert_eq!(request.headers()[header::HOST], "a.example:8080");
        }
    }
}
