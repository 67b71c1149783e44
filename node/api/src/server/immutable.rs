//! Responses for immutable bytes: validators, single ranges and conditional requests.

use std::ops::Range;

use axum::body::Body;
use axum::http::{HeaderMap, HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};

use api_types::CHECKSUM_HEADER;
use bytes::Bytes;
use headers::{ContentRange, HeaderMapExt as _};
use protocol::id::BlobHash;
use protocol::media::manifest::Object;

use super::range::{self, RangeRequest};
use crate::error::Error;
use crate::library::original;
use crate::state::Api;
use media::hls::names::Kind;

/// `Cache-Control` value for content that never changes under its URL.
pub(crate) const IMMUTABLE: &str = "public, max-age=31536000, immutable";

/// `Cache-Control` value for a URL that can refer to a different file later.
pub(crate) const REVALIDATE: &str = "private, no-cache";

/// Metadata of the object to serve.
#[derive(Debug)]
pub(crate) struct Meta<'a> {
    pub(crate) size_bytes: u64,
    pub(crate) content_type: &'static str,
    pub(crate) cache_control: &'static str,
    /// The `ETag` value, including its quotes.
    pub(crate) etag: &'a str,
}

/// The result of evaluating a request's conditional and range headers.
#[derive(Debug)]
pub(crate) enum Answer {
    /// A complete response that needs no object data: 304 or 416.
    Ready(Response),
    /// A response whose headers are set; the caller adds this range of bytes as its body.
    Body(Response, Range<u64>),
}

/// Chooses between 200, 206, 304 and 416. Text is compressed later, so it gets a weak `ETag` and no
/// range support.
pub(crate) fn answer(headers: &HeaderMap, meta: &Meta<'_>) -> Answer {
    let is_text = is_text(meta.content_type);
    if range::is_cached(headers, meta.etag) {
        let mut response = StatusCode::NOT_MODIFIED.into_response();
        validators(response.headers_mut(), meta);
        return Answer::Ready(response);
    }
    let requested = if is_text {
        RangeRequest::Whole
    } else {
        range::evaluate(headers, meta.etag, meta.size_bytes)
    };
    let (status, range) = match requested {
        RangeRequest::Whole => (StatusCode::OK, 0..meta.size_bytes),
        RangeRequest::Part(range) => (StatusCode::PARTIAL_CONTENT, range),
        RangeRequest::Unsatisfiable => {
            return Answer::Ready(Error::range_not_satisfiable(meta.size_bytes).into_response());
        }
    };
    let mut response = (status, Body::empty()).into_response();
    let headers = response.headers_mut();
    validators(headers, meta);
    headers.insert(
        header::CONTENT_TYPE,
        HeaderValue::from_static(meta.content_type),
    );
    if !is_text {
        headers.insert(header::ACCEPT_RANGES, HeaderValue::from_static("bytes"));
    }
    headers.insert(
        header::CONTENT_LENGTH,
        HeaderValue::from(range.end - range.start),
    );
    if status == StatusCode::PARTIAL_CONTENT {
        let part = ContentRange::bytes(range.clone(), meta.size_bytes);
        headers.typed_insert(part.expect("a part isn't empty"));
    }
    Answer::Body(response, range)
}

/// Responds with `bytes`, or with the requested range of them.
pub(crate) fn of_bytes(bytes: &Bytes, headers: &HeaderMap, meta: &Meta<'_>) -> Response {
    match answer(headers, meta) {
        Answer::Ready(response) => response,
        Answer::Body(mut response, range) => {
            let range = usize::try_from(range.start).unwrap_or(0)
                ..usize::try_from(range.end).unwrap_or(bytes.len());
            *response.body_mut() = Body::from(bytes.slice(range));
            response
        }
    }
}

/// Serves the object `key` of the origin as a download named `filename`.
pub(crate) async fn file(
    api: &Api,
    headers: &HeaderMap,
    key: &str,
    file: &Object,
    filename: &str,
) -> Result<Response, Error> {
    let meta = Meta {
        size_bytes: file.size_bytes,
        content_type: Kind::of(&file.name).unwrap_or(Kind::Init).content_type(),
        cache_control: REVALIDATE,
        etag: &format!("\"{}\"", file.blake3.short()),
    };
    let (mut response, range) = match answer(headers, &meta) {
        Answer::Ready(response) => return Ok(response),
        Answer::Body(response, range) => (response, range),
    };

    *response.body_mut() = Body::from_stream(api.edge.stream(key, range).await?);
    set_filename(&mut response, filename);
    set_checksum(&mut response, file.blake3);
    Ok(response)
}

/// Responds with a generated document, as a download named `filename`.
pub(crate) fn document(content_type: &'static str, filename: &str, text: String) -> Response {
    let mut response = ([(header::CONTENT_TYPE, content_type)], text).into_response();
    set_filename(&mut response, filename);
    response
}

/// Makes a browser save the response as `filename`.
pub(crate) fn set_filename(response: &mut Response, filename: &str) {
    let value = HeaderValue::from_str(&original::attachment(filename));
    let value = value.expect("both names are visible ASCII");
    response
        .headers_mut()
        .insert(header::CONTENT_DISPOSITION, value);
}

/// Names the hash of the whole file, also in the response for a range of it.
pub(crate) fn set_checksum(response: &mut Response, hash: BlobHash) {
    let value = HeaderValue::from_str(&hash.to_string()).expect("digits are a valid header value");
    response.headers_mut().insert(CHECKSUM_HEADER, value);
}

/// Whether responses of this media type are compressed. Event streams are not: the compressor would
/// buffer them.
pub(crate) fn is_text(kind: &str) -> bool {
    let kind = kind.split(';').next().unwrap_or_default().trim();
    let is_text = kind.starts_with("text/") || kind.ends_with("json") || kind.ends_with("xml");
    is_text && kind != "text/event-stream" || kind == "application/vnd.apple.mpegurl"
}

fn validators(headers: &mut HeaderMap, meta: &Meta<'_>) {
    headers.insert(
        header::CACHE_CONTROL,
        HeaderValue::from_static(meta.cache_control),
    );
    let weak;
    let mut etag = meta.etag;
    if is_text(meta.content_type) {
        weak = format!("W/{etag}");
        etag = &weak;
        headers.insert(header::VARY, HeaderValue::from_static("accept-encoding"));
    }
    if let Ok(etag) = HeaderValue::from_str(etag) {
        headers.insert(header::ETAG, etag);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The status, `ETag`, `Vary` and `Accept-Ranges` of an object of `content_type`.
    fn response_headers(
        content_type: &'static str,
        sent: &[(header::HeaderName, &str)],
    ) -> [String; 4] {
        let mut headers = HeaderMap::new();
        for (name, value) in sent {
            headers.insert(name.clone(), HeaderValue::from_str(value).unwrap());
        }
        let meta = Meta {
            size_bytes: 100,
            content_type,
            cache_control: IMMUTABLE,
            etag: "\"e\"",
        };
        let (Answer::Ready(response) | Answer::Body(response, _)) = answer(&headers, &meta);
        let value = |name| {
            crate::server::extract::text(response.headers(), &name)
                .unwrap_or_default()
                .to_owned()
        };
        let status = response.status().as_u16().to_string();
        [
            status,
            value(header::ETAG),
            value(header::VARY),
            value(header::ACCEPT_RANGES),
        ]
    }

    #[test]
    fn a_304_for_text_has_a_vary_header() {
        let [none_match, range] = [
            (header::IF_NONE_MATCH, "W/\"e\""),
            (header::RANGE, "bytes=0-9"),
        ];
        let encoding = "accept-encoding";
        for kind in [
            "text/vtt",
            "application/vnd.apple.mpegurl",
            "application/json",
        ] {
            assert_eq!(
                response_headers(kind, &[]),
                ["200", "W/\"e\"", encoding, ""]
            );
            assert_eq!(
                response_headers(kind, std::slice::from_ref(&none_match)),
                ["304", "W/\"e\"", encoding, ""]
            );
            assert_eq!(
                response_headers(kind, std::slice::from_ref(&range)),
                ["200", "W/\"e\"", encoding, ""]
            );
        }
        assert_eq!(
            response_headers("video/mp4", &[range]),
            ["206", "\"e\"", "", "bytes"]
        );
        assert_eq!(
            response_headers("video/mp4", &[none_match]),
            ["304", "\"e\"", "", ""]
        );
    }
}
