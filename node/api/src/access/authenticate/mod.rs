//! Authenticates requests by API token or user session.
//!
//! API clients send the token as `Authorization: Bearer`; browsers sign in once and then send it as
//! a cookie. A token is evaluated even where none is required, so that uploads count against its
//! quota.

use std::sync::Arc;
use std::time::Duration;

use axum::RequestExt as _;
use axum::body::HttpBody as _;
use axum::extract::{MatchedPath, RawPathParams, Request, State};
use axum::http::Method;
use axum::http::header::{self, HeaderMap, HeaderValue};
use axum::middleware::Next;
use axum::response::{IntoResponse, Redirect, Response};
use catalog::Catalog;
use catalog::access::caller::{Actor, Caller, Principal};
use catalog::access::users::Permissions;
use coordinator::raft::Handle;
use node_auth::oidc::form_encoded;
use node_base::runtime::Reading;
use protocol::api_token::{ParseSecretError, Secret};
use protocol::id::BlobHash;
use protocol::time::Timestamp;

use super::permissions::{self, Access};
use super::return_url;
use super::sign_in::accepts_pages;
use crate::error::Error;
use crate::route::{PUBLIC_BODY_MAX_BYTES, RouteAccess};
use crate::routes::{PERMISSIONS, UI_FILES};
use crate::server::cookie;
use crate::server::local_client::{Local, Loopback};
use crate::ui;
use crate::upload::tus;

/// Name of the cookie that holds the token.
pub(crate) const COOKIE: &str = "reelmesh_token";

/// Path of the sign-in page for browsers.
pub(crate) const SIGN_IN: &str = "/api/v1/sign-in";

/// Path at which the web UI and API clients sign in with a name and a password.
const SESSION: &str = "/api/v1/session";

/// Path at which invited users choose a password.
pub(crate) const INVITATION: &str = "/account/invitation";

/// Path of the invitation page that needs no scripts.
const API_INVITATION: &str = "/api/v1/invitation";

/// Path at which the first administrator is created.
pub(crate) const SETUP: &str = "/account/setup";

/// Path of the route that tells users why a disconnected node no longer serves them.
const CONNECTION: &str = "/api/v1/connection";

/// The API token or user account that a request was authenticated with.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Owner(pub(crate) BlobHash);

/// Marks a request without credentials to a public route, on a node that otherwise requires them.
/// Its response must not contain any names.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Anonymous;

/// The credentials of a request, kept so that they can be rechecked during a streaming response.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Identity {
    /// Hash of the secret that the client presented.
    pub(crate) secret: Option<BlobHash>,
    /// The account that the request's upload ticket belongs to.
    ticket: Option<BlobHash>,
    is_machine: bool,
}

impl Identity {
    /// Resolves the credentials to a user account or an API token.
    fn account(&self, catalog: &Catalog, now: Timestamp) -> Option<BlobHash> {
        let secret = self.secret.as_ref();
        let found = secret.and_then(|secret| catalog.authenticate(secret, now));
        found.or(self.ticket)
    }

    /// The client's current permissions.
    pub(crate) fn permissions(&self, catalog: &Catalog, now: Timestamp) -> Permissions {
        match self.account(catalog, now) {
            Some(account) => catalog.permissions(&account),
            None if self.is_machine => Permissions::ALL,
            None if self.secret.is_none() && !catalog.has_users() => Permissions::ALL,
            None => Permissions::NONE,
        }
    }
}

/// Configuration of the authentication layer.
#[derive(Debug, Clone)]
pub(crate) struct AuthPolicy {
    pub(crate) catalog: Handle,
    pub(crate) is_required: bool,
    pub(crate) loopback: Loopback,
    /// Whether health checks and metrics have their details over loopback, without credentials.
    pub(crate) monitors: Loopback,
    /// How long this node keeps serving users after it has lost contact with the other nodes.
    pub(crate) stale_for: Duration,
    /// Time since a quorum last confirmed that this node's catalogue is current.
    pub(crate) out_of_contact: Reading<Duration>,
}

/// Middleware: passes requests that carry a valid token, come from the local machine, or need
/// neither.
pub(crate) async fn authenticate_request(
    State(gate): State<AuthPolicy>,
    mut request: Request,
    next: Next,
) -> Response {
    let path = request.uri().path();
    let is_api = path.starts_with("/api/v1/");
    let has_users = gate.catalog.read(Catalog::has_users);
    let is_required = gate.is_required || has_users;
    let bearer_token = if is_api || is_required {
        bearer_token(request.headers())
    } else {
        Ok(None)
    };
    let now = gate.catalog.now();
    // Ignore invalid credentials on the sign-in routes, because a browser that signs in again may
    // still send an expired cookie.
    let signs_in =
        [SESSION, INVITATION, API_INVITATION, SETUP].contains(&path) || path.starts_with(SIGN_IN);
    let secret = match bearer_token {
        Ok(secret) => secret.map(|secret| secret.hash()),
        Err(_) if signs_in => None,
        Err(_) => return refuse(&request, Error::token_unknown()),
    };
    // An upload ticket lets the web UI resume an upload here after its own node has failed.
    let ticket = secret.map_or_else(|| tus::ticket::owner(&gate.catalog, &request), |_| None);
    let loopback = if has_users {
        Loopback::Untrusted
    } else {
        gate.loopback
    };
    let mut local = Local::find(&request, loopback);
    let identity = Identity {
        secret,
        ticket,
        is_machine: local.is_some(),
    };
    let Some(permission) = permission(&request) else {
        return Error::forbidden().into_response();
    };
    let is_public = permission.is_public();
    let (owner, mut permissions, home) = gate.catalog.read(|catalog| {
        let permissions = identity.permissions(catalog, now);
        let home = catalog.home(&permissions).unwrap_or_default();
        (identity.account(catalog, now), permissions, home)
    });
    // Reject users and guests once this node has been out of contact with the cluster for too long,
    // because their access may have been revoked.
    let is_link = permission == RouteAccess::ReviewLink || path.starts_with("/upload/");
    let is_revocable = has_users && local.is_none() && (!is_public || is_link);
    if is_revocable && gate.out_of_contact.read() > gate.stale_for {
        if !is_api && request.extensions().get::<MatchedPath>().is_none() {
            // Serve the web UI without any data, so that it can say why.
            permissions = Permissions::NONE;
        } else if path != CONNECTION {
            return Error::out_of_contact().into_response();
        }
    }
    if secret.is_some() && owner.is_none() && !signs_in && !(is_public && is_required) {
        return refuse(&request, Error::token_unknown());
    }
    if is_required && owner.is_none() && local.is_none() && !is_public {
        return refuse(&request, Error::token_missing());
    }
    if permission == RouteAccess::Machine && local.is_none() {
        return Error::not_local().into_response();
    }
    if (has_users || !permissions.is_admin)
        && let Err(error) = gate.permit(permission, &mut request, &permissions).await
    {
        return error.into_response();
    }
    if has_users && permission == RouteAccess::Admin {
        local = Some(Local::of_admin());
    }
    let is_audited = has_users || (owner.is_some() && gate.catalog.level().audits_tokens());
    let by = is_audited.then(|| Actor {
        who: owner.map_or_else(
            || Principal::Machine(gate.catalog.node()),
            Principal::Account,
        ),
        project: home,
    });
    let is_anonymous =
        is_required && owner.is_none() && Local::find(&request, gate.monitors).is_none();
    let known = request.extensions_mut();
    if is_anonymous {
        known.insert(Anonymous);
    }
    known.insert(identity);
    known.insert(by.map_or(Caller::Node, Caller::Client));
    known.insert(Access(Arc::new(permissions)));
    if let Some(owner) = owner {
        known.insert(Owner(owner));
    }
    if let Some(local) = local {
        known.insert(local);
    }
    let is_restricted = is_required && is_api && !is_public;
    let mut response = next.run(request).await;
    if is_restricted {
        keep_private(response.headers_mut());
    }
    response
}

/// Keeps a restricted response out of shared caches. A browser doesn't store data that it would
/// have to revalidate either, because its Back button skips that step.
fn keep_private(headers: &mut HeaderMap) {
    let text = headers
        .get(header::CACHE_CONTROL)
        .and_then(|value| value.to_str().ok());
    let private = match text {
        Some("no-cache") => Some("no-store".to_owned()),
        text => text
            .and_then(|text| text.strip_prefix("public"))
            .map(|rest| format!("private{rest}")),
    };
    if let Some(Ok(value)) = private.map(HeaderValue::try_from) {
        headers.insert(header::CACHE_CONTROL, value);
    }
}

impl AuthPolicy {
    /// Checks that an authenticated client has the permission that the route requires.
    async fn permit(
        &self,
        permission: RouteAccess,
        request: &mut Request,
        permissions: &Permissions,
    ) -> Result<(), Error> {
        let size_bytes = request.body().size_hint().upper();
        let is_large = !request.method().is_safe()
            && size_bytes.is_none_or(|size| size > PUBLIC_BODY_MAX_BYTES as u64);

        match permission {
            RouteAccess::OnNamed(_) if !is_large => Ok(()),
            RouteAccess::OnNamed(act) | RouteAccess::InSomeProject(act) => self
                .catalog
                .read(|catalog| permissions::check_any_project(catalog, permissions, act)),
            RouteAccess::Admin if permissions.is_admin => Ok(()),
            RouteAccess::Admin => Err(Error::not_allowed("Only administrators can do this.")),
            RouteAccess::On(kind, act) => {
                // Percent-decoded, so that this is the id that the handler gets.
                let params = request.extract_parts::<RawPathParams>().await;
                let params = params.map_err(|error| Error::bad_id(error.body_text()))?;
                let id = params.iter().find(|(name, _)| *name == "id");
                let (_, id) = id.ok_or_else(Error::forbidden)?;
                self.catalog.read(|catalog| {
                    permissions::check(catalog, permissions, act, kind, id, is_large)
                })
            }
            RouteAccess::Public(_)
            | RouteAccess::ReviewLink
            | RouteAccess::Account
            | RouteAccess::CheckedByHandler
            | RouteAccess::Machine => Ok(()),
        }
    }
}

/// The permission that a request needs; `None` if its route was added without a declaration.
fn permission(request: &Request) -> Option<RouteAccess> {
    if request.method() == Method::OPTIONS {
        return Some(RouteAccess::Public("CORS preflights carry no token"));
    }
    match request.extensions().get::<MatchedPath>() {
        Some(route) => PERMISSIONS.find(request.method(), route.as_str()),
        None if ui::is_manual(request.uri().path()) => {
            Some(RouteAccess::Public("locked-out users need the manual too"))
        }
        // Browsers without a token are redirected to the sign-in page.
        None if accepts_html(request) || request.uri().path().starts_with("/api/") => {
            Some(RouteAccess::Account)
        }
        None => Some(UI_FILES),
    }
}

fn accepts_html(request: &Request) -> bool {
    request.method() == Method::GET && accepts_pages(request.headers())
}

/// Redirects browsers to the sign-in page; API clients get the problem document.
fn refuse(request: &Request, error: Error) -> Response {
    if accepts_html(request) && !request.uri().path().starts_with("/api/v1/") {
        let requested = request
            .uri()
            .path_and_query()
            .map_or("/", |path| path.as_str());
        let next = match return_url::path(requested).as_str() {
            "/" => String::new(),
            next => format!("?next={}", form_encoded(next)),
        };
        return Redirect::to(&format!("{SIGN_IN}{next}")).into_response();
    }
    error.into_response()
}

/// Extracts the token from the `Authorization` header or the cookie.
fn bearer_token(headers: &HeaderMap) -> Result<Option<Secret>, ParseSecretError> {
    if let Some(value) = headers.get(header::AUTHORIZATION) {
        let text = value.to_str().unwrap_or_default();
        let (scheme, token) = text.split_once(' ').unwrap_or((text, ""));
        // Ignore other schemes, such as `Basic`: they are meant for a proxy in front of the node.
        if scheme.eq_ignore_ascii_case("bearer") {
            return token.parse().map(Some);
        }
    }
    cookie::value(headers, COOKIE).map(str::parse).transpose()
}

#[cfg(test)]
mod tests;
