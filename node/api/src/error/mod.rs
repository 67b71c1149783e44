//! Maps errors to `application/problem+json` (RFC 9457).
//!
//! This is the only place that assigns status codes to errors.

mod from;
pub(crate) mod plain;

use axum::http::{HeaderName, HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use node_core::auth::grant;
use node_core::blob;
use protocol::http::problem::Problem;
use protocol::id::{
    BinId, CardId, ClipId, CommentId, JobId, MarkerId, ProxyId, RuleId, SearchId, ShareId, VideoId,
    WebhookId,
};
use tracing::error;

/// An error response as a problem document.
#[derive(Debug)]
pub struct Error {
    status: StatusCode,
    code: &'static str,
    detail: String,
    header: Option<(HeaderName, HeaderValue)>,
}

impl Error {
    fn new(status: StatusCode, code: &'static str, detail: impl Into<String>) -> Self {
        Self {
            status,
            code,
            detail: detail.into(),
            header: None,
        }
    }

    fn with(mut self, name: HeaderName, value: impl Into<HeaderValue>) -> Self {
        self.header = Some((name, value.into()));
        self
    }

    pub(super) fn video_not_found(id: VideoId) -> Self {
        Self::new(
            StatusCode::NOT_FOUND,
            "video_not_found",
            format!("There is no video {id}."),
        )
    }

    pub(super) fn gone() -> Self {
        let detail = "The change was stored, but another request has deleted the object since.";
        Self::new(StatusCode::GONE, "gone", detail)
    }

    pub(super) fn clip_not_found(id: ClipId) -> Self {
        Self::new(
            StatusCode::NOT_FOUND,
            "clip_not_found",
            format!("There is no subclip {id}."),
        )
    }

    pub(super) fn bin_not_found(id: BinId) -> Self {
        let detail = format!("There is no bin {id}.");
        Self::new(StatusCode::NOT_FOUND, "bin_not_found", detail)
    }

    pub(super) fn changed_meanwhile(text: &str) -> Self {
        let detail = format!("Somebody has changed this text meanwhile. It is: {text}");
        Self::new(StatusCode::CONFLICT, "changed_meanwhile", detail)
    }

    pub(super) fn search_not_found(id: SearchId) -> Self {
        let detail = format!("There is no saved search {id}.");
        Self::new(StatusCode::NOT_FOUND, "search_not_found", detail)
    }

    pub(super) fn card_not_found(id: CardId) -> Self {
        let detail = format!("There is no card {id}.");
        Self::new(StatusCode::NOT_FOUND, "card_not_found", detail)
    }

    pub(super) fn marker_not_found(id: MarkerId) -> Self {
        let detail = format!("There is no marker {id}.");
        Self::new(StatusCode::NOT_FOUND, "marker_not_found", detail)
    }

    pub(super) fn comment_not_found(id: CommentId) -> Self {
        let detail = format!("There is no comment {id}.");
        Self::new(StatusCode::NOT_FOUND, "comment_not_found", detail)
    }

    pub(super) fn share_not_found(id: ShareId) -> Self {
        let detail = format!("There is no link {id}.");
        Self::new(StatusCode::NOT_FOUND, "share_not_found", detail)
    }

    /// The error for guests whose review link is invalid. An expired or revoked link gets the same
    /// message as one that never existed.
    pub(super) fn link_not_found() -> Self {
        let detail = "This link has ended, or its address is not complete. Ask whoever sent it for a new one.";
        Self::new(StatusCode::NOT_FOUND, "link_not_found", detail)
    }

    pub(super) fn passphrase_needed() -> Self {
        let detail = "This link needs a passphrase.";
        Self::new(StatusCode::UNAUTHORIZED, "passphrase_needed", detail)
    }

    pub(super) fn passphrase_wrong() -> Self {
        let detail = "The passphrase is wrong.";
        Self::new(StatusCode::FORBIDDEN, "passphrase_wrong", detail)
    }

    pub(super) fn too_many_changes() -> Self {
        let detail = "Too much was changed with this link at once. Try again in a few seconds.";
        Self::new(StatusCode::TOO_MANY_REQUESTS, "too_many_changes", detail)
            .with(header::RETRY_AFTER, HeaderValue::from_static("5"))
    }

    /// An invalid subclip request.
    pub(super) fn bad_clip(code: &'static str, detail: impl Into<String>) -> Self {
        Self::new(StatusCode::UNPROCESSABLE_ENTITY, code, detail)
    }

    pub(super) fn clip_not_rendered(id: ClipId) -> Self {
        let detail =
            format!("Subclip {id} has no file yet; POST /api/v1/clips/{id}/render makes one.");
        Self::new(StatusCode::CONFLICT, "clip_not_rendered", detail)
    }

    pub(super) fn proxy_not_found(id: ProxyId) -> Self {
        Self::new(
            StatusCode::NOT_FOUND,
            "proxy_not_found",
            format!("There is no edit proxy {id}."),
        )
    }

    pub(super) fn proxy_not_ready(id: ProxyId) -> Self {
        let detail = format!(
            "Edit proxy {id} is not ready yet; see its progress at GET /api/v1/proxies/{id}."
        );
        Self::new(StatusCode::CONFLICT, "proxy_not_ready", detail)
    }

    /// There are no files to put in an archive.
    pub(super) fn no_files(detail: &str) -> Self {
        Self::new(StatusCode::CONFLICT, "no_files", detail)
    }

    pub(super) fn rule_not_found(id: RuleId) -> Self {
        let detail = format!("There is no rule {id}.");
        Self::new(StatusCode::NOT_FOUND, "rule_not_found", detail)
    }

    pub(super) fn preset_not_found(name: &str) -> Self {
        let name: String = name.chars().take(40).collect();
        let detail = format!(
            "There is no preset {name:?}; `reelmesh proxy presets` or GET /api/v1/presets lists the available ones."
        );
        Self::new(StatusCode::NOT_FOUND, "preset_not_found", detail)
    }

    pub(super) fn lut_not_found(name: &str) -> Self {
        let name: String = name.chars().take(70).collect();
        let detail = format!(
            "There is no LUT {name:?}; `reelmesh look` or GET /api/v1/luts lists the available ones."
        );
        Self::new(StatusCode::NOT_FOUND, "lut_not_found", detail)
    }

    pub(super) fn video_not_probed(id: VideoId) -> Self {
        let detail = format!(
            "Video {id} has not been analysed yet, so its frames are not known. Try again in a moment."
        );
        Self::new(StatusCode::CONFLICT, "video_not_probed", detail)
    }

    pub(super) fn job_not_found(id: JobId) -> Self {
        Self::new(
            StatusCode::NOT_FOUND,
            "job_not_found",
            format!("There is no job {id}."),
        )
    }

    pub(super) fn node_not_found(name: &str) -> Self {
        Self::new(
            StatusCode::NOT_FOUND,
            "node_not_found",
            format!("There is no node {name:?}."),
        )
    }

    pub(super) fn original_not_found(id: VideoId) -> Self {
        let detail =
            format!("The original of video {id} is not available: its upload is not complete.");
        Self::new(StatusCode::NOT_FOUND, "original_not_found", detail)
    }

    /// Maps a failure to read the original of `filename`.
    pub(super) fn original(filename: &str, error: &blob::reading::Error) -> Self {
        use blob::reading::Error;
        match error {
            Error::Away(error) => Self::unavailable(
                "original_away",
                format!("The original is not on this node, and {error}."),
            ),
            Error::Damaged => Self::new(
                StatusCode::INTERNAL_SERVER_ERROR,
                "original_damaged",
                format!(
                    "The original of {filename:?} is damaged on this node's disk, and no other node can supply it. Upload the file again to repair it. Undamaged ranges can still be read."
                ),
            ),
            Error::Unread => Self::new(
                StatusCode::SERVICE_UNAVAILABLE,
                "original_unread",
                "This original is being verified before ranges of it can be served. Try again in a minute, or request the whole file.",
            )
            .with(header::RETRY_AFTER, HeaderValue::from_static("60")),
            Error::Store(error) => Self::internal("read the original", error),
            Error::Broken(error) => Self::internal("read the original", error),
        }
    }

    pub(super) fn thumbnail_not_found(id: VideoId) -> Self {
        let detail = format!("Video {id} has no thumbnail of this size yet.");
        Self::new(StatusCode::NOT_FOUND, "thumbnail_not_found", detail)
            .with(header::CACHE_CONTROL, HeaderValue::from_static("max-age=1"))
    }

    /// Cached for only a second, because a segment that is missing now may exist a moment later.
    pub(super) fn object_not_found() -> Self {
        Self::new(
            StatusCode::NOT_FOUND,
            "object_not_found",
            "There is no such object.",
        )
        .with(header::CACHE_CONTROL, HeaderValue::from_static("max-age=1"))
    }

    pub(super) fn grant_missing() -> Self {
        let detail =
            "Playback is private: get a playable path with POST /api/v1/videos/{id}/grant.";
        Self::new(StatusCode::FORBIDDEN, "grant_missing", detail)
            .with(header::CACHE_CONTROL, HeaderValue::from_static("no-store"))
    }

    pub(super) fn grant_refused(refusal: grant::Refusal) -> Self {
        let code = match refusal {
            grant::Refusal::Expired => "grant_expired",
            grant::Refusal::Forged => "grant_forged",
            grant::Refusal::UnknownKey => "grant_key_unknown",
        };
        let what = sentence(&refusal);
        let detail = format!("{what} Get a new one with POST /api/v1/videos/{{id}}/grant.");
        Self::new(StatusCode::FORBIDDEN, code, detail)
            .with(header::CACHE_CONTROL, HeaderValue::from_static("no-store"))
    }

    pub(super) fn playback_public() -> Self {
        let detail = "Playback is public, so no grant is needed. Set delivery.private = true to make it private.";
        Self::new(StatusCode::CONFLICT, "playback_public", detail)
    }

    pub(super) fn no_signing_key() -> Self {
        Self::unavailable(
            "no_signing_key",
            "The key that signs grants does not exist yet; the cluster's leader creates it within seconds. Try again then.",
        )
    }

    pub(super) fn no_announced_key() -> Self {
        let detail = "This node does not know the next key: playback is public, or the node is not a voter. Ask a voter.";
        Self::new(StatusCode::CONFLICT, "no_announced_key", detail)
    }

    pub(super) fn not_local() -> Self {
        let detail = "This request is only allowed from the local machine: run the command on a machine of the cluster, as the user that its node runs as or as root.";
        Self::new(StatusCode::FORBIDDEN, "not_local", detail)
    }

    pub(super) fn token_missing() -> Self {
        let detail = "This node requires an API token: send one as Authorization: Bearer, or sign in at /api/v1/sign-in.";
        Self::new(StatusCode::UNAUTHORIZED, "token_missing", detail)
            .with(header::WWW_AUTHENTICATE, HeaderValue::from_static("Bearer"))
    }

    pub(super) fn token_unknown() -> Self {
        let detail = "The API token is not valid in this cluster; it may have been revoked. Ask the operator for a new one.";
        Self::new(StatusCode::UNAUTHORIZED, "token_unknown", detail)
            .with(header::WWW_AUTHENTICATE, HeaderValue::from_static("Bearer"))
    }

    pub(super) fn forbidden() -> Self {
        let detail = "Your account has no right to do this. A manager of the project or an administrator can change that.";
        Self::new(StatusCode::FORBIDDEN, "forbidden", detail)
    }

    /// The user is not allowed to sign in at all.
    pub(super) fn not_allowed(detail: &'static str) -> Self {
        Self::new(StatusCode::FORBIDDEN, "forbidden", detail)
    }

    /// This node serves neither the web UI nor the API; `other` is a node that does.
    pub(super) fn only_renders(other: Option<&str>) -> Self {
        let other = other.unwrap_or("another one");
        let detail = format!("This node only renders. Use {other}.");
        Self::new(StatusCode::MISDIRECTED_REQUEST, "only_renders", detail)
    }

    pub(super) fn out_of_contact() -> Self {
        let detail = "This node has lost the other nodes of the cluster for so long that it no longer knows who may see what. Use another node, or try again when it is back.";
        Self::unavailable("out_of_contact", detail)
    }

    pub(super) fn sign_in_refused() -> Self {
        let detail = "The name or the password is wrong.";
        Self::new(StatusCode::UNAUTHORIZED, "sign_in_refused", detail)
    }

    pub(super) fn person_not_found(id: impl std::fmt::Display) -> Self {
        let detail = format!("There is no person {id}.");
        Self::new(StatusCode::NOT_FOUND, "person_not_found", detail)
    }

    pub(super) fn project_not_found(id: impl std::fmt::Display) -> Self {
        let detail = format!("There is no project {id}.");
        Self::new(StatusCode::NOT_FOUND, "project_not_found", detail)
    }

    pub(super) fn webhook_not_found(id: WebhookId) -> Self {
        let detail = format!("There is no webhook {id}.");
        Self::new(StatusCode::NOT_FOUND, "webhook_not_found", detail)
    }

    pub(super) fn bad_request(code: &'static str, detail: impl Into<String>) -> Self {
        Self::new(StatusCode::UNPROCESSABLE_ENTITY, code, detail)
    }

    pub(super) fn conflict(code: &'static str, detail: impl Into<String>) -> Self {
        Self::new(StatusCode::CONFLICT, code, detail)
    }

    pub(super) fn route_not_found(path: &str) -> Self {
        let path: String = path.chars().take(200).collect();
        let detail = format!("There is nothing at {path}; /api/v1/docs lists all routes.");
        Self::new(StatusCode::NOT_FOUND, "route_not_found", detail)
    }

    pub(super) fn method_not_allowed(method: &axum::http::Method) -> Self {
        let detail =
            format!("{method} is not allowed here; the Allow header lists the allowed methods.");
        Self::new(StatusCode::METHOD_NOT_ALLOWED, "method_not_allowed", detail)
    }

    pub(super) fn bad_id(detail: impl Into<String>) -> Self {
        Self::new(StatusCode::BAD_REQUEST, "bad_id", detail)
    }

    pub(super) fn bad_query(detail: impl Into<String>) -> Self {
        Self::new(StatusCode::BAD_REQUEST, "bad_query", detail)
    }

    pub(super) fn bad_cursor() -> Self {
        let detail =
            "The cursor does not belong to this list and order; start again without a cursor.";
        Self::new(StatusCode::BAD_REQUEST, "bad_cursor", detail)
    }

    pub(super) fn bad_body(status: StatusCode, detail: impl Into<String>) -> Self {
        let code = match status {
            StatusCode::PAYLOAD_TOO_LARGE => "body_too_large",
            StatusCode::UNSUPPORTED_MEDIA_TYPE => "unsupported_media_type",
            _ => "bad_body",
        };
        Self::new(status, code, detail)
    }

    pub(super) fn bad_filename(detail: impl Into<String>) -> Self {
        Self::new(StatusCode::UNPROCESSABLE_ENTITY, "bad_filename", detail)
    }

    pub(super) fn range_not_satisfiable(size_bytes: u64) -> Self {
        let value = HeaderValue::from_str(&format!("bytes */{size_bytes}"))
            .expect("digits are a valid header value");
        let detail = format!("The range starts beyond the end of the {size_bytes} bytes.");
        Self::new(
            StatusCode::RANGE_NOT_SATISFIABLE,
            "range_not_satisfiable",
            detail,
        )
        .with(header::CONTENT_RANGE, value)
    }

    pub(super) fn host_not_allowed(host: &str) -> Self {
        let host: String = host.chars().take(100).collect();
        let detail = format!(
            "This node listens on loopback only, so it must be called localhost, 127.0.0.1 or [::1], not {host:?}. If browsers reach the page through a proxy, write its address as public_url under [http] in cluster.toml, and let the proxy pass that name on."
        );
        Self::new(StatusCode::MISDIRECTED_REQUEST, "host_not_allowed", detail)
    }

    /// A request from another site tried to change data. `origin` is its `Origin` header.
    pub(super) fn cross_origin(origin: Option<&str>) -> Self {
        let is_address = |origin: &&str| origin.contains("://");
        let origin = origin.filter(is_address).unwrap_or("https://reels.example");
        let origin: String = origin.chars().take(100).collect();
        let detail = format!(
            "A page of another site may not change anything here. If this is the cluster's own page behind a proxy, write public_url = {origin:?} under [http] in cluster.toml, on every node."
        );
        Self::new(StatusCode::FORBIDDEN, "cross_origin", detail)
    }

    pub(super) fn internal(what: &'static str, source: &dyn std::fmt::Display) -> Self {
        error!(what, error = %source, "request failed");
        let detail = format!("The node could not {what}; its log says why.");
        Self::new(StatusCode::INTERNAL_SERVER_ERROR, "internal", detail)
    }

    fn origin_failed() -> Self {
        Self::unavailable("origin_failed", "The origin cannot be read at the moment.")
    }

    pub(super) fn unavailable(code: &'static str, detail: impl Into<String>) -> Self {
        Self::new(StatusCode::SERVICE_UNAVAILABLE, code, detail)
            .with(header::RETRY_AFTER, HeaderValue::from_static("2"))
    }

    pub(super) fn too_many_connections() -> Self {
        let detail = "This node has as many open connections as it can have. Try again in a few seconds, or use another node.";
        Self::unavailable("too_many_connections", detail)
    }

    pub(super) const fn status(&self) -> StatusCode {
        self.status
    }

    pub(super) fn detail(&self) -> &str {
        &self.detail
    }

    pub(super) const fn code(&self) -> &'static str {
        self.code
    }
}

/// Turns an error text, lower case without a full stop, into a sentence.
pub(super) fn sentence(error: &dyn std::fmt::Display) -> String {
    let text = error.to_string();
    let mut chars = text.chars();
    let first = chars.next().map(char::to_uppercase).into_iter().flatten();
    first.chain(chars).chain(['.']).collect()
}

impl IntoResponse for Error {
    fn into_response(self) -> Response {
        let problem = Problem {
            kind: "about:blank".to_owned(),
            title: self.status.canonical_reason().unwrap_or("Error").to_owned(),
            status: self.status.as_u16(),
            detail: self.detail,
            code: self.code.to_owned(),
        };
        let body = serde_json::to_vec(&problem).expect("a problem is always JSON");
        let mut response = (self.status, body).into_response();
        let headers = response.headers_mut();
        headers.insert(
            header::CONTENT_TYPE,
            HeaderValue::from_static("application/problem+json"),
        );
        headers.insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
        if let Some((name, value)) = self.header {
            headers.insert(name, value);
        }
        response
    }
}
