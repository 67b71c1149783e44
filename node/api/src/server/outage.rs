//! Explains why a request failed if this node is disconnected, or its video is waiting to sync.

use api_types::NODE_REMOVED_HEADER;
use axum::RequestExt as _;
use axum::extract::{MatchedPath, RawPathParams, Request, State};
use axum::http::{HeaderValue, header};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use catalog::access::users::{Permission, Permissions};
use protocol::id::VideoId;

use crate::access::permissions::{Access, Object, check_synced};
use crate::cluster::connection;
use crate::error::{Blocked, Error};
use crate::route::RouteAccess;
use crate::routes::PERMISSIONS;
use crate::state::Api;

/// Response extension: the catalogue rejected a command because it doesn't have this video.
#[derive(Debug, Clone, Copy)]
pub(crate) struct MissingVideo(pub(crate) VideoId);

/// Middleware that marks the responses of a removed node. It runs before authentication, because
/// such a node also refuses tokens that are newer than its removal.
pub(crate) async fn mark_removed(State(api): State<Api>, request: Request, next: Next) -> Response {
    let is_removed = request.uri().path().starts_with("/api/") && connection::is_excluded(&api);
    let mut response = next.run(request).await;
    if is_removed {
        let value = HeaderValue::from_static("true");
        response.headers_mut().insert(NODE_REMOVED_HEADER, value);
    }
    response
}

/// Middleware that runs after authentication.
pub(crate) async fn explain(State(api): State<Api>, mut request: Request, next: Next) -> Response {
    // Every CLI asks for this first, and then trusts this node to say which files are stored.
    if request.uri().path() == "/api/v1/quic" && connection::is_excluded(&api) {
        return removed("it accepts no uploads").into_response();
    }
    if let Some(video) = edited_video(&mut request).await
        && let Err(error) = api.catalog.read(|catalog| check_synced(catalog, video))
    {
        return error.into_response();
    }
    let is_read = request.method().is_safe();
    let is_guest = request.uri().path().starts_with("/r/");
    let access = request.extensions().get::<Access>().cloned();
    let Access(permissions) = access.unwrap_or_default();
    let mut response = next.run(request).await;
    let extensions = response.extensions();
    let error = if let Some(&blocked) = extensions.get::<Blocked>() {
        let blocked = match blocked {
            Blocked::Change if is_read => Blocked::Read,
            blocked => blocked,
        };
        let is_user = !is_guest && *permissions != Permissions::NONE;
        refusal(&api, blocked, is_user)
    } else if let Some(&MissingVideo(id)) = extensions.get::<MissingVideo>() {
        let is_waiting = api.catalog.read(|catalog| {
            let video = catalog.video(id).filter(|_| catalog.is_waiting_to_sync(id));
            video.is_some_and(|video| permissions.sees(video.project))
        });
        (is_waiting && !is_guest).then(Error::waiting_to_sync)
    } else {
        None
    };
    if let Some(error) = error {
        // Keep the other headers, such as a cookie that signs the browser out.
        let (parts, body) = error.into_response().into_parts();
        response.headers_mut().remove(header::CONTENT_LENGTH);
        response.headers_mut().extend(parts.headers);
        *response.status_mut() = parts.status;
        *response.body_mut() = body;
    }
    response
}

/// The video in the path, if the request changes it or something that belongs to it.
async fn edited_video(request: &mut Request) -> Option<VideoId> {
    if request.method().is_safe() {
        return None;
    }
    // The route that creates a proxy also returns existing ones, and checks for itself.
    let route = request.extensions().get::<MatchedPath>();
    let route = route.filter(|route| !route.as_str().ends_with("/{id}/proxies"))?;
    match PERMISSIONS.find(request.method(), route.as_str())? {
        RouteAccess::On(Object::Video, act) if act != Permission::Watch => {}
        _ => return None,
    }
    let params = request.extract_parts::<RawPathParams>().await.ok()?;
    let (_, id) = params.iter().find(|(name, _)| *name == "id")?;
    id.parse().ok()
}

/// The text of `error` for a sign-in page, which [`explain`] can't change.
pub(crate) fn text_for_page(api: &Api, error: &Error) -> String {
    let explained = error
        .blocked()
        .and_then(|blocked| refusal(api, blocked, false));
    explained.as_ref().unwrap_or(error).detail().to_owned()
}

/// The error for a request that found no leader; `None` unless this node is disconnected or
/// removed.
fn refusal(api: &Api, blocked: Blocked, is_user: bool) -> Option<Error> {
    let consequence = match blocked {
        Blocked::Change => "this change can't be saved",
        Blocked::Read => "this request can't be completed",
        Blocked::Download => {
            "originals can't be downloaded, because the audit log can't record the download"
        }
        Blocked::SignIn => "you can't sign in now",
        Blocked::SignOut => {
            "your session can't be revoked. It was removed from this device; revoke it in your account settings when the connection is back"
        }
    };
    if connection::is_excluded(api) && !matches!(blocked, Blocked::SignOut) {
        return Some(removed(consequence));
    }
    if !api.catalog.is_disconnected() {
        return None;
    }
    let advice = match blocked {
        Blocked::SignOut => "",
        // The node has noticed the outage only during this request.
        Blocked::SignIn if crate::access::offline_sign_in::is_open(api) => " Try again.",
        Blocked::Change | Blocked::Download if is_user && connection::works_offline(api) => {
            " You can upload and watch."
        }
        _ => " Try again when the connection is back.",
    };
    let outage = connection::outage(api, is_user);
    let detail = format!("{outage}, so {consequence}.{advice}");
    Some(Error::unavailable("not_leader", detail))
}

fn removed(consequence: &str) -> Error {
    let detail = format!(
        "{}, so {consequence}. Use another node.",
        connection::REMOVED
    );
    Error::unavailable("not_leader", detail)
}
