//! Maps errors to `application/problem+json` (RFC 9457).
//!
//! This is the only place that assigns status codes to errors.

pub(crate) mod extractor_errors;
mod from;
mod totp;

use api_types::editing::file::FileStatus;
use api_types::problem::Problem;
use axum::http::{HeaderName, HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use catalog::access::users::Permission;
use catalog::editing::file::Reference;
use node_auth::signed_url::grant;
use node_storage::blob;
use protocol::id::{
    BinId, CardId, CommentId, JobId, ProxyId, ReplyId, ReviewLinkId, RuleId, SearchId, StringoutId,
    SubclipId, VideoId, WebhookId,
};
use tracing::error;

use crate::server::outage::MissingVideo;

/// An error response as a problem document.
#[derive(Debug)]
pub struct Error {
    status: StatusCode,
    code: &'static str,
    detail: String,
    header: Option<(HeaderName, HeaderValue)>,
    /// Set if the request found no leader.
    blocked: Option<Blocked>,
}

/// The kind of request that found no leader. It is also an extension of the response.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Blocked {
    Change,
    Read,
    /// A download that needs an entry in the audit log.
    Download,
    SignIn,
    SignOut,
}

impl Error {
    fn new(status: StatusCode, code: &'static str, detail: impl Into<String>) -> Self {
        Self {
            status,
            code,
            detail: detail.into(),
            header: None,
            blocked: None,
        }
    }

    /// Says what kind of request failed, if this error means that there is no leader.
    pub(super) fn during(mut self, blocked: Blocked) -> Self {
        self.blocked = self.blocked.and(Some(blocked));
        self
    }

    /// Appends a sentence to the message.
    pub(super) fn adding(mut self, sentence: &str) -> Self {
        self.detail = format!("{} {sentence}", self.detail);
        // The explanation of an outage would replace the message.
        self.blocked = None;
        self
    }

    pub(super) const fn blocked(&self) -> Option<Blocked> {
        self.blocked
    }

    fn with(mut self, name: HeaderName, value: impl Into<HeaderValue>) -> Self {
        self.header = Some((name, value.into()));
        self
    }

    pub(super) fn video_not_found(id: VideoId) -> Self {
        Self::new(
            StatusCode::NOT_FOUND,
            "video_not_found",
            format!("Video {id} was not found."),
        )
    }

    pub(super) fn gone() -> Self {
        let detail = "The change was saved, but the item has since been deleted.";
        Self::new(StatusCode::GONE, "gone", detail)
    }

    pub(super) fn subclip_not_found(id: SubclipId) -> Self {
        Self::new(
            StatusCode::NOT_FOUND,
            "clip_not_found",
            format!("Subclip {id} was not found."),
        )
    }

    pub(super) fn stringout_not_found(id: StringoutId) -> Self {
        let detail = format!("String-out {id} was not found.");
        Self::new(StatusCode::NOT_FOUND, "stringout_not_found", detail)
    }

    pub(super) fn transcript_not_found() -> Self {
        let detail = "No such transcript was found. List a video's transcripts with `reelmesh transcripts ls` or GET /api/v1/videos/{id}/transcripts.";
        Self::new(StatusCode::NOT_FOUND, "transcript_not_found", detail)
    }

    pub(super) fn language_not_found(language: &str, available: &str) -> Self {
        let detail = format!("The video has no transcript in the language {language}. {available}");
        Self::new(StatusCode::NOT_FOUND, "transcript_not_found", detail)
    }

    pub(super) fn folder_not_found(folder: &str) -> Self {
        let detail = format!("The folder {folder} doesn't exist.");
        Self::new(StatusCode::NOT_FOUND, "folder_not_found", detail)
    }

    pub(super) fn listing_too_large(detail: String) -> Self {
        Self::new(StatusCode::PAYLOAD_TOO_LARGE, "listing_too_large", detail)
    }

    pub(super) fn frames_not_stored(detail: String) -> Self {
        Self::new(StatusCode::CONFLICT, "frames_not_stored", detail)
    }

    pub(super) fn bin_not_found(id: BinId) -> Self {
        let detail = format!("Bin {id} was not found.");
        Self::new(StatusCode::NOT_FOUND, "bin_not_found", detail)
    }

    pub(super) fn changed_meanwhile(text: &str) -> Self {
        let detail = format!(
            "Someone else changed this text while you were editing it. It now reads: {text}"
        );
        Self::new(StatusCode::CONFLICT, "changed_meanwhile", detail)
    }

    pub(super) fn search_not_found(id: SearchId) -> Self {
        let detail = format!("Saved search {id} was not found.");
        Self::new(StatusCode::NOT_FOUND, "search_not_found", detail)
    }

    pub(super) fn card_not_found(id: CardId) -> Self {
        let detail = format!("Card {id} was not found.");
        Self::new(StatusCode::NOT_FOUND, "card_not_found", detail)
    }

    pub(super) fn comment_not_found(id: CommentId) -> Self {
        let detail = format!("Comment {id} was not found.");
        Self::new(StatusCode::NOT_FOUND, "marker_not_found", detail)
    }

    pub(super) fn reply_not_found(id: ReplyId) -> Self {
        let detail = format!("Reply {id} was not found.");
        Self::new(StatusCode::NOT_FOUND, "comment_not_found", detail)
    }

    pub(super) fn review_link_not_found(id: ReviewLinkId) -> Self {
        let detail = format!("Review link {id} was not found.");
        Self::new(StatusCode::NOT_FOUND, "share_not_found", detail)
    }

    pub(super) fn upload_link_not_found(id: protocol::id::UploadLinkId) -> Self {
        let detail = format!("Upload link {id} was not found.");
        Self::new(StatusCode::NOT_FOUND, "upload_link_not_found", detail)
    }

    /// The error for guests whose review link is invalid. An expired or revoked link gets the same
    /// message as one that never existed.
    pub(super) fn link_not_found() -> Self {
        let detail = "This link has expired, has been disabled or is incomplete. Ask the sender for a new one.";
        Self::new(StatusCode::NOT_FOUND, "link_not_found", detail)
    }

    pub(super) fn link_password_needed() -> Self {
        let detail = "This link requires a password.";
        Self::new(StatusCode::UNAUTHORIZED, "passphrase_needed", detail)
    }

    pub(super) fn link_password_wrong() -> Self {
        let detail = "Incorrect password.";
        Self::new(StatusCode::FORBIDDEN, "passphrase_wrong", detail)
    }

    pub(super) fn too_many_changes() -> Self {
        let detail =
            "Too many changes are being made through this link. Try again in a few seconds.";
        Self::new(StatusCode::TOO_MANY_REQUESTS, "too_many_changes", detail)
            .with(header::RETRY_AFTER, HeaderValue::from_static("5"))
    }

    /// An invalid subclip request.
    pub(super) fn bad_subclip(code: &'static str, detail: impl Into<String>) -> Self {
        Self::new(StatusCode::UNPROCESSABLE_ENTITY, code, detail)
    }

    /// A subclip or a proxy has no file to download.
    pub(super) fn not_rendered(reference: Reference, status: FileStatus) -> Self {
        let (name, path) = match reference {
            Reference::Subclip(id) => ("subclip", format!("clips/{id}")),
            Reference::Proxy(id) => ("proxy", format!("proxies/{id}")),
        };
        let detail = match status {
            FileStatus::Queued | FileStatus::Rendering => format!(
                "The {name} is still rendering. Wait for it with GET /api/v1/{path}?wait=60."
            ),
            FileStatus::Failed => {
                format!("The {name} failed to render. GET /api/v1/{path} returns the error.")
            }
            FileStatus::Virtual | FileStatus::Ready => format!(
                "The {name} has not been rendered yet. Render it with POST /api/v1/{path}/render."
            ),
        };

        match reference {
            Reference::Subclip(_) => Self::new(StatusCode::CONFLICT, "clip_not_rendered", detail),
            Reference::Proxy(_) => Self::new(StatusCode::CONFLICT, "proxy_not_ready", detail),
        }
    }

    pub(super) fn pulled_file_not_found() -> Self {
        let detail = "The pulled file has expired or was lost, or its original has changed. Repeat the pull.";
        Self::new(StatusCode::NOT_FOUND, "pulled_file_not_found", detail)
    }

    pub(super) fn proxy_not_found(id: ProxyId) -> Self {
        Self::new(
            StatusCode::NOT_FOUND,
            "proxy_not_found",
            format!("Edit proxy {id} was not found."),
        )
    }

    /// There are no files to put in an archive.
    pub(super) fn no_files(detail: &str) -> Self {
        Self::new(StatusCode::CONFLICT, "no_files", detail)
    }

    pub(super) fn rule_not_found(id: RuleId) -> Self {
        let detail = format!("Proxy rule {id} was not found.");
        Self::new(StatusCode::NOT_FOUND, "rule_not_found", detail)
    }

    pub(super) fn policy_not_found(id: impl std::fmt::Display) -> Self {
        let detail = format!("Storage policy {id} was not found.");
        Self::new(StatusCode::NOT_FOUND, "policy_not_found", detail)
    }

    pub(super) fn preset_not_found(name: &str) -> Self {
        let name: String = name.chars().take(40).collect();
        let detail = format!(
            "Preset {name:?} was not found. List the presets with `reelmesh proxies presets` or GET /api/v1/presets."
        );
        Self::new(StatusCode::NOT_FOUND, "preset_not_found", detail)
    }

    pub(super) fn lut_not_found(name: &str) -> Self {
        let name: String = name.chars().take(70).collect();
        let detail = format!(
            "LUT {name:?} was not found. List the LUTs with `reelmesh luts ls` or GET /api/v1/luts."
        );
        Self::new(StatusCode::NOT_FOUND, "lut_not_found", detail)
    }

    pub(super) fn video_not_probed(id: VideoId) -> Self {
        let detail = format!(
            "Video {id} has not been analysed yet. Try again in a moment, unless its status is `failed`."
        );
        Self::new(StatusCode::CONFLICT, "video_not_probed", detail)
    }

    pub(super) fn job_not_found(id: JobId) -> Self {
        Self::new(
            StatusCode::NOT_FOUND,
            "job_not_found",
            format!("Job {id} was not found."),
        )
    }

    pub(super) fn verification_not_found() -> Self {
        let detail = "This node doesn't know the verification. If the node has restarted, the verification didn't finish, so start it again.";
        Self::new(StatusCode::NOT_FOUND, "verification_not_found", detail)
    }

    pub(super) fn node_not_found(name: &str) -> Self {
        Self::new(
            StatusCode::NOT_FOUND,
            "node_not_found",
            format!("Node {name:?} was not found."),
        )
    }

    pub(super) fn pool_not_found(name: &str) -> Self {
        let detail = format!("Pool {name:?} was not found.");
        Self::new(StatusCode::NOT_FOUND, "pool_not_found", detail)
    }

    pub(super) fn token_not_found(id: &str) -> Self {
        let detail = format!("Token {id:?} was not found.");
        Self::new(StatusCode::NOT_FOUND, "token_not_found", detail)
    }

    pub(super) fn original_not_found(id: VideoId) -> Self {
        let detail = format!(
            "The original of video {id} is not available, because it hasn't finished uploading."
        );
        Self::new(StatusCode::NOT_FOUND, "original_not_found", detail)
    }

    /// Maps a failure to read the original of `filename`.
    pub(super) fn original(filename: &str, error: &blob::reading::Error) -> Self {
        use blob::reading::Error;
        match error {
            Error::Away(error) => Self::unavailable(
                "original_away",
                format!("The original is not available on this node: {error}."),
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
                "This original is still being verified, so range requests aren't available yet. Try again in a minute, or request the whole file.",
            )
            .with(header::RETRY_AFTER, HeaderValue::from_static("60")),
            Error::Store(error) => Self::internal("read the original", error),
            Error::Broken(error) => Self::internal("read the original", error),
        }
    }

    pub(super) fn frame_not_found(filename: &str) -> Self {
        let detail = format!("The image sequence has no file {filename:?}.");
        Self::new(StatusCode::NOT_FOUND, "frame_not_found", detail)
    }

    pub(super) fn no_replaced_frames() -> Self {
        let detail = "No uploaded frames of this image sequence have been replaced.";
        Self::new(StatusCode::NOT_FOUND, "frame_not_found", detail)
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
            "The requested file was not found.",
        )
        .with(header::CACHE_CONTROL, HeaderValue::from_static("max-age=1"))
    }

    /// Explains this error if it is about a file that the origin should have.
    pub(super) fn of_published_file(mut self) -> Self {
        if self.code == "object_not_found" {
            "The video's renditions are missing from the origin. Check that it is mounted, and run `reelmesh render --missing`.".clone_into(&mut self.detail);
        }
        self
    }

    pub(super) fn grant_missing() -> Self {
        let detail = "Playback is private and requires a grant. Request one with POST /api/v1/videos/{id}/grant.";
        Self::new(StatusCode::FORBIDDEN, "grant_missing", detail)
            .with(header::CACHE_CONTROL, HeaderValue::from_static("no-store"))
    }

    pub(super) fn grant_refused(refusal: grant::Refusal) -> Self {
        let code = match refusal {
            grant::Refusal::Expired => "grant_expired",
            grant::Refusal::Forged => "grant_forged",
            grant::Refusal::UnknownKey => "grant_key_unknown",
            grant::Refusal::Revoked => "grant_revoked",
        };
        let what = sentence(&refusal);
        let detail = format!("{what} Request a new grant with POST /api/v1/videos/{{id}}/grant.");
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
            "The cluster's leader has not created the signing key for playback grants yet. Try again in a few seconds.",
        )
    }

    pub(super) fn no_announced_key() -> Self {
        let detail = "This node doesn't have the next signing key, because playback is public or the node is not a voter. If playback is private, send the request to a voter.";
        Self::new(StatusCode::CONFLICT, "no_announced_key", detail)
    }

    pub(super) fn not_local() -> Self {
        let detail = "This request is only allowed from the node's own machine. Run the command there, as root or as the user that runs the node.";
        Self::new(StatusCode::FORBIDDEN, "not_local", detail)
    }

    pub(super) fn token_missing() -> Self {
        let detail = "Authentication is required. Sign in at /api/v1/sign-in, or send an API token in the Authorization: Bearer header.";
        Self::new(StatusCode::UNAUTHORIZED, "token_missing", detail)
            .with(header::WWW_AUTHENTICATE, HeaderValue::from_static("Bearer"))
    }

    pub(super) fn token_unknown() -> Self {
        let detail = "Your session or API token is not valid. It may have expired or been revoked. Sign in again, or ask an administrator for a new token.";
        Self::new(StatusCode::UNAUTHORIZED, "token_unknown", detail)
            .with(header::WWW_AUTHENTICATE, HeaderValue::from_static("Bearer"))
    }

    /// A refusal for which the missing permission is not known.
    pub(super) fn forbidden() -> Self {
        let detail = "You don't have permission to do this.";
        Self::new(StatusCode::FORBIDDEN, "forbidden", detail)
    }

    /// The account can see the project, but lacks `permission` in it.
    pub(crate) fn lacks(permission: Permission) -> Self {
        // Project settings decide which role can download and share, so those name no role.
        Self::not_allowed(match permission {
            Permission::Watch => "You don't have permission to view this project.",
            Permission::Comment => {
                "You don't have permission to comment or approve in this project. Ask a project manager for the reviewer role."
            }
            Permission::DownloadFile => {
                "You don't have permission to download proxies or subclips in this project. Ask a project manager for access."
            }
            Permission::DownloadOriginal => {
                "You don't have permission to download originals in this project. Ask a project manager for access."
            }
            Permission::Edit => {
                "You don't have permission to upload or make changes in this project. Ask a project manager for the editor role."
            }
            Permission::Share => {
                "You don't have permission to manage review links in this project. Ask a project manager for access."
            }
            Permission::Moderate => {
                "Only managers of this project can change other users' comments."
            }
            Permission::Manage => "Only managers of this project can do this.",
        })
    }

    /// A refusal whose `detail` says what is required.
    pub(super) fn not_allowed(detail: &'static str) -> Self {
        Self::new(StatusCode::FORBIDDEN, "forbidden", detail)
    }

    /// This node serves neither the web UI nor the API; `other` is a node that does.
    pub(super) fn only_renders(other: Option<&str>) -> Self {
        let other = other.unwrap_or("another node");
        let detail = format!(
            "This is a render-only node, so it doesn't serve the web UI or the API. Use {other} instead."
        );
        Self::new(StatusCode::MISDIRECTED_REQUEST, "only_renders", detail)
    }

    pub(super) fn out_of_contact() -> Self {
        let detail = "This node has been disconnected from the cluster for too long to check permissions. Use another node, or try again when it has reconnected.";
        Self::unavailable("out_of_contact", detail)
    }

    pub(super) fn waiting_to_sync() -> Self {
        let detail = "This video is waiting to sync, because it was uploaded while its site was disconnected. You can watch it now. Try again when it has synced.";
        Self::unavailable("disconnected", detail)
    }

    pub(super) fn sign_in_refused() -> Self {
        let detail = "Incorrect username or password.";
        Self::new(StatusCode::UNAUTHORIZED, "sign_in_refused", detail)
    }

    pub(super) fn user_not_found(id: impl std::fmt::Display) -> Self {
        let detail = format!("User {id} was not found.");
        Self::new(StatusCode::NOT_FOUND, "person_not_found", detail)
    }

    pub(super) fn project_not_found(id: impl std::fmt::Display) -> Self {
        let detail = format!("Project {id} was not found.");
        Self::new(StatusCode::NOT_FOUND, "project_not_found", detail)
    }

    /// Shares its status and code with [`Self::project_not_found`], which clients already handle.
    pub(super) fn project_archived(name: &str) -> Self {
        let detail =
            format!("Project {name:?} is archived. Unarchive it or choose another project.");
        Self::new(StatusCode::NOT_FOUND, "project_not_found", detail)
    }

    pub(super) fn webhook_not_found(id: WebhookId) -> Self {
        let detail = format!("Webhook {id} was not found.");
        Self::new(StatusCode::NOT_FOUND, "webhook_not_found", detail)
    }

    pub(super) fn bad_request(code: &'static str, detail: impl Into<String>) -> Self {
        Self::new(StatusCode::UNPROCESSABLE_ENTITY, code, detail)
    }

    pub(super) fn conflict(code: &'static str, detail: impl Into<String>) -> Self {
        Self::new(StatusCode::CONFLICT, code, detail)
    }

    pub(super) fn original_away(detail: String) -> Self {
        Self::unavailable("original_away", detail)
    }

    /// Whether this error from opening an original says that only this file can't be read.
    pub(super) fn is_original_unavailable(&self) -> bool {
        matches!(
            self.code,
            "original_away"
                | "original_archived"
                | "original_not_found"
                | "original_damaged"
                | "internal"
        )
    }

    pub(super) fn followed_by(mut self, sentence: &str) -> Self {
        self.detail.extend([" ", sentence]);
        self
    }

    pub(super) fn original_lost(detail: String) -> Self {
        Self::new(StatusCode::NOT_FOUND, "original_not_found", detail)
    }

    pub(super) fn route_not_found(path: &str) -> Self {
        let path: String = path.chars().take(200).collect();
        let detail = format!("No route matches {path}. See /api/v1/docs for the available routes.");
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
            "The cursor is not valid for this list and sort order. Start again without a cursor.";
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
        let detail = format!(
            "The requested range starts beyond the end of the file, which is {size_bytes} bytes long."
        );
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
            "The host name {host:?} is not allowed. This node listens on loopback only, so use localhost, 127.0.0.1 or [::1]. If it is behind a reverse proxy, set public_url under [http] in cluster.toml to the proxy's URL, and have the proxy forward the Host header."
        );
        Self::new(StatusCode::MISDIRECTED_REQUEST, "host_not_allowed", detail)
    }

    /// A request from another site tried to change data. `origin` is its `Origin` header.
    pub(super) fn cross_origin(origin: Option<&str>) -> Self {
        let is_address = |origin: &&str| origin.contains("://");
        let origin = origin.filter(is_address).unwrap_or("https://reels.example");
        let origin: String = origin.chars().take(100).collect();
        let detail = format!(
            "Cross-origin requests can't make changes. If this request came from the cluster's own web UI behind a reverse proxy, set public_url = {origin:?} under [http] in cluster.toml on every node."
        );
        Self::new(StatusCode::FORBIDDEN, "cross_origin", detail)
    }

    pub(super) fn internal(what: &'static str, source: &dyn std::fmt::Display) -> Self {
        error!(what, error = %source, "request failed");
        let detail = format!("The node could not {what}. See the node's log for details.");
        Self::new(StatusCode::INTERNAL_SERVER_ERROR, "internal", detail)
    }

    pub(super) fn proxy_at_other_site() -> Self {
        let detail = "The proxy isn't at this site, which is disconnected. Try again when the connection is back.";
        Self::unavailable("origin_failed", detail)
    }

    fn origin_failed() -> Self {
        Self::unavailable(
            "origin_failed",
            "The origin storage is unavailable. Try again in a moment.",
        )
    }

    pub(super) fn unavailable(code: &'static str, detail: impl Into<String>) -> Self {
        Self::new(StatusCode::SERVICE_UNAVAILABLE, code, detail)
            .with(header::RETRY_AFTER, HeaderValue::from_static("2"))
    }

    pub(super) fn too_many_connections() -> Self {
        let detail = "This node has reached its connection limit. Try again in a few seconds, or use another node.";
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
        // A rejection names the missing object only in its text.
        let missing = (self.code == "not_found").then(|| {
            let mut words = self
                .detail
                .split(|c: char| !c.is_ascii_hexdigit() && c != '-');
            words.find_map(|word| word.parse().ok())
        });
        let problem = Problem {
            kind: "about:blank".to_owned(),
            title: self.status.canonical_reason().unwrap_or("Error").to_owned(),
            status: self.status.as_u16(),
            detail: protocol::name::unescape_marks(&self.detail),
            code: self.code.to_owned(),
        };
        let body = serde_json::to_vec(&problem).expect("a problem is always JSON");
        let mut response = (self.status, body).into_response();
        if let Some(blocked) = self.blocked {
            response.extensions_mut().insert(blocked);
        }
        if let Some(video) = missing.flatten() {
            response.extensions_mut().insert(MissingVideo(video));
        }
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
