//! Single sign-on with OpenID Connect (`/api/v1/sign-in/oidc`).

use axum::extract::{Form, Query, State};
use axum::http::header::{self, HeaderMap, HeaderValue};
use axum::http::{StatusCode, Uri};
use axum::response::{Html, IntoResponse, Redirect, Response};
use catalog::access::caller::Caller;
use catalog::access::sign_in_log::Method;
use catalog::access::users::{Identity, SsoSignIn, UserCommand};
use catalog::{Catalog, Command};
use node_auth::oidc::policy::{self, Attempt, Decision, Denial};
use node_auth::oidc::{self, Account, Flow, Provider, form_encoded};
use node_base::runtime::spawn;
use protocol::api_token::Secret;
use protocol::id::UserId;
use protocol::time::Span;
use quick_xml::escape::escape;
use serde::Deserialize;
use tracing::warn;

use super::authenticate::SIGN_IN;
use super::permissions::Access;
use super::session::sign_in_guard::{self, NewSession, Proof};
use super::sign_in_log::{self, ClientAddress};
use super::{offline_sign_in, return_url, session, sign_in};
use crate::error::{Blocked, Error, sentence};
use crate::server::cookie::{self, Cookie};
use crate::server::outage;
use crate::state::Api;

/// Session lifetime. A user who leaves the organisation loses access after this time. Other users
/// are signed in again automatically by the identity provider.
const SIGNED_IN_FOR: Span = Span::from_secs(12 * 3600);

/// Name prefix of the cookie that holds a sign-in's [`Flow`]. The first characters of the flow's
/// state are appended, so that several tabs can sign in at once.
const FLOW_COOKIE: &str = "reelmesh_oidc_";
/// Time limit in seconds for completing the sign-in at the identity provider.
const FLOW_LIFE_S: u32 = 600;
/// Maximum total size of one browser's flow cookies, because proxies limit the size of the `Cookie`
/// header.
const FLOWS_MAX_BYTES: usize = 4000;
/// Marks a browser that has used single sign-on, so that it skips the sign-in page next time.
const AUTO_SIGN_IN_COOKIE: &str = "reelmesh_usual";
const AUTO_SIGN_IN_LIFE_S: u32 = 365 * 86_400;

/// The URL that starts single sign-on and then redirects to `next`.
pub(crate) fn address(next: &str) -> String {
    format!(
        "{SIGN_IN}/oidc?next={}",
        form_encoded(&return_url::path(next))
    )
}

#[derive(Deserialize)]
pub(crate) struct BeginQuery {
    #[serde(default)]
    next: String,
    /// Whether the browser was already redirected here from a node's own address. This prevents a
    /// redirect loop when a proxy hides the host that the browser used.
    #[serde(default)]
    is_moved: bool,
}

pub(crate) async fn begin(
    State(api): State<Api>,
    uri: Uri,
    headers: HeaderMap,
    Query(BeginQuery { next, is_moved }): Query<BeginQuery>,
) -> Response {
    // The provider redirects back to the public address, so the flow cookie must be set there.
    if let Some(public) = api.pages.public()
        && !is_moved
        && !host(&uri, &headers).is_some_and(|host| host.eq_ignore_ascii_case(public.authority()))
    {
        let there = format!("{}{}&is_moved=true", public.as_str(), address(&next));
        return Redirect::to(&there).into_response();
    }
    match Flow::begin(return_url::path(&next)) {
        Ok(flow) => {
            redirect_to_provider(&api, &uri, &headers, flow, |address| {
                Redirect::to(address).into_response()
            })
            .await
        }
        Err(error) => Error::internal("generate a secret", &error).into_response(),
    }
}

/// Selects the account to link: the invited user's, or else the signed-in user's.
#[derive(Deserialize)]
pub(crate) struct LinkAccountForm {
    #[serde(default)]
    invitation: Option<String>,
}

/// Links a local account to a single sign-on identity. It requires a form submission, so that
/// another site cannot link an identity of its own (CSRF).
pub(crate) async fn join(
    State(api): State<Api>,
    uri: Uri,
    headers: HeaderMap,
    Form(LinkAccountForm { invitation }): Form<LinkAccountForm>,
) -> Response {
    // As in `begin`, the flow must start at the public address. The user submits the form again
    // there.
    let page = headers.get(header::ORIGIN).map(HeaderValue::as_bytes);
    if let Some(public) = api.pages.public()
        && page.is_some_and(|page| page != public.origin().as_bytes())
    {
        let form = match &invitation {
            Some(code) => format!("/api/v1/invitation?code={}", form_encoded(code)),
            None => "/account".to_owned(),
        };
        return redirect_by_page(&format!("{}{form}", public.as_str()));
    }
    let next = if invitation.is_some() {
        "/"
    } else {
        "/account"
    };
    match Flow::begin(next.to_owned()) {
        Ok(flow) => {
            let connects = invitation.is_none();
            let flow = Flow {
                invitation,
                connects,
                ..flow
            };
            redirect_to_provider(&api, &uri, &headers, flow, redirect_by_page).await
        }
        Err(error) => Error::internal("generate a secret", &error).into_response(),
    }
}

/// Redirects with a meta refresh. The CSP's `form-action` blocks HTTP redirects to another site
/// after a form submission.
fn redirect_by_page(address: &str) -> Response {
    let address = escape(address);
    Html(format!(
        "<!doctype html><html lang=\"en\"><meta charset=\"utf-8\"><title>Reelmesh</title>\
         <meta http-equiv=\"refresh\" content=\"0;url={address}\">\
         <p><a href=\"{address}\">Continue to sign-in</a></p></html>"
    ))
    .into_response()
}

async fn redirect_to_provider(
    api: &Api,
    uri: &Uri,
    headers: &HeaderMap,
    flow: Flow,
    answer: impl Fn(&str) -> Response,
) -> Response {
    let Some(provider) = &api.oidc else {
        return failed(api, "Single sign-on is not set up for this cluster.");
    };
    let here = here(api, uri, headers);
    match provider.address(&flow, &oidc::redirect_uri(&here)).await {
        Ok(address) => {
            let mut response = answer(&address);
            let text = flow.to_text();
            for name in evicted_flows(headers, text.len()) {
                set_cookie(&mut response, &here, name, "", 0);
            }
            let name = flow_cookie(&flow.state);
            set_cookie(&mut response, &here, &name, &text, FLOW_LIFE_S);
            response
        }
        Err(error) => refused(api, &error),
    }
}

fn flow_cookie(state: &str) -> String {
    let letters = state.chars().filter(char::is_ascii_alphanumeric);
    format!("{FLOW_COOKIE}{}", letters.take(8).collect::<String>())
}

/// Names of the oldest flow cookies that must be deleted to make room for a new one of `size`
/// bytes.
fn evicted_flows(headers: &HeaderMap, size: usize) -> Vec<&str> {
    let mut sum = size;
    let begun = cookie::all(headers).filter(|(name, _)| name.starts_with(FLOW_COOKIE));
    let evicted_flows = begun.rev().filter(|(_, flow)| {
        sum += flow.len();
        sum > FLOWS_MAX_BYTES
    });
    evicted_flows.map(|(name, _)| name).collect()
}

/// The URL at which the browser reaches this cluster.
fn here(api: &Api, uri: &Uri, headers: &HeaderMap) -> String {
    if let Some(public) = api.pages.public() {
        return public.as_str().to_owned();
    }
    let me = api.catalog.node();
    let name = api
        .catalog
        .read(|catalog| catalog.node(me).map(|node| node.name.clone()));
    let own = name.as_deref().and_then(|name| api.pages.of(name));
    let scheme = match own {
        Some(own) if own.starts_with("https://") => "https",
        _ => "http",
    };
    format!("{scheme}://{}", host(uri, headers).unwrap_or_default())
}

/// The host and port of the request.
fn host<'a>(uri: &'a Uri, headers: &'a HeaderMap) -> Option<&'a str> {
    let named = headers
        .get(header::HOST)
        .and_then(|host| host.to_str().ok());
    let authority = uri.authority().map(axum::http::uri::Authority::as_str);
    authority.or(named)
}

/// Sets a cookie that is scoped to the sign-in pages.
fn set_cookie(response: &mut Response, here: &str, name: &str, value: &str, life_s: u32) {
    let cookie = Cookie {
        name,
        value,
        path: SIGN_IN,
        life_s,
        is_tls: here.starts_with("https://"),
    };
    cookie.set(response);
}

/// Makes the browser show the sign-in page again instead of using single sign-on automatically.
pub(crate) fn stop_automatic_sign_in(response: &mut Response) {
    set_cookie(response, "", AUTO_SIGN_IN_COOKIE, "", 0);
}

/// Whether this browser skips the sign-in page and goes straight to single sign-on.
pub(crate) fn signs_in_automatically(api: &Api, headers: &HeaderMap) -> bool {
    api.oidc.is_some() && cookie::value(headers, AUTO_SIGN_IN_COOKIE).is_some()
}

#[derive(Deserialize)]
pub(crate) struct CallbackQuery {
    #[serde(default)]
    state: String,
    #[serde(default)]
    code: String,
    #[serde(default)]
    error: Option<String>,
    #[serde(default)]
    error_description: Option<String>,
}

/// The callback (redirect URI) to which the identity provider returns the browser.
pub(crate) async fn finish(
    State(api): State<Api>,
    uri: Uri,
    access: Access,
    headers: HeaderMap,
    client: ClientAddress,
    Query(answer): Query<CallbackQuery>,
) -> Response {
    let Some(provider) = &api.oidc else {
        return failed(&api, "Single sign-on is not set up for this cluster.");
    };
    let log_failure = |user: Option<UserId>| sign_in_log::failed(&api, user, Method::Sso, client);
    let flow_cookie = flow_cookie(&answer.state);
    let flow = cookie::value(&headers, &flow_cookie).and_then(Flow::from_text);
    let Some(flow) = flow.filter(|flow| flow.state == answer.state) else {
        log_failure(None);
        return failed(
            &api,
            "This sign-in attempt has expired or was started in another browser. Try again.",
        );
    };
    if let Some(error) = answer.error {
        log_failure(None);
        let why: String = answer
            .error_description
            .unwrap_or(error)
            .chars()
            .take(200)
            .collect();
        return refused(&api, &oidc::Error::Refused(why));
    }
    let here = here(&api, &uri, &headers);
    let now = api.catalog.time_of_day();
    let account = provider
        .account(&flow, &answer.code, &oidc::redirect_uri(&here), now)
        .await;
    let account = match account {
        Ok(account) => account,
        Err(error) => {
            log_failure(None);
            return refused(&api, &error);
        }
    };
    let identity = account.identity();
    match enter(&api, provider, &access, &flow, account, &headers, client).await {
        Ok(secret) => {
            let mut response = Redirect::to(&flow.next).into_response();
            let is_tls = here.starts_with("https://");
            session::set_cookie(&mut response, is_tls, &secret);
            set_cookie(&mut response, &here, &flow_cookie, "", 0);
            let life_s = AUTO_SIGN_IN_LIFE_S;
            set_cookie(&mut response, &here, AUTO_SIGN_IN_COOKIE, "oidc", life_s);
            response
        }
        Err(error) => {
            let user = api
                .catalog
                .read(|catalog| catalog.user_by_identity(&identity).map(|user| user.id));
            log_failure(user);
            failed(&api, &outage::text_for_page(&api, &error))
        }
    }
}

pub(crate) async fn enter(
    api: &Api,
    provider: &Provider,
    access: &Access,
    flow: &Flow,
    account: Account,
    headers: &HeaderMap,
    client: ClientAddress,
) -> Result<Secret, Error> {
    let attempt = Attempt {
        account: &account,
        flow,
        signed_in: access.user(),
        new_id: UserId::from_uuid(uuid::Uuid::now_v7()),
        now: api.catalog.now(),
    };
    let decide = |catalog: &Catalog| policy::decide(catalog, &provider.settings, &attempt);
    let command = match api.catalog.read(decide) {
        Decision::Allow(command) => command,
        Decision::Deny { reason, revoke } => {
            warn!(subject = account.subject, groups = ?account.groups, ?reason, "single sign-on was denied");
            if api.catalog.is_disconnected() {
                return Err(denied(reason));
            }
            // Revoke access in a separate task, so that closing the connection cannot interrupt it.
            let catalog = api.catalog.clone();
            let revoked = spawn(async move {
                for command in revoke {
                    catalog
                        .propose(Caller::machine(catalog.node()), Command::Users(command))
                        .await?;
                }
                Ok::<(), Error>(())
            });
            revoked
                .await
                .map_err(|error| Error::internal("revoke access", &error))??;
            return Err(denied(reason));
        }
    };
    // Otherwise, a password reset link alone would bypass the second factor.
    if let Some(user) = command.join.filter(|_| command.invitation.is_some())
        && api
            .catalog
            .read(|catalog| catalog.user(user)?.totp_id())
            .is_some()
    {
        return Err(Error::not_allowed(
            "This account has two-factor authentication, so a link can't connect it to single sign-on. Sign in and connect it in your account settings, or ask an administrator to reset two-factor authentication.",
        ));
    }
    let user = if offline_sign_in::is_open(api) {
        offline_sign_in::sso_user(api, &command)?
    } else {
        update_user(api, &account, command).await?
    };
    let new = NewSession {
        user,
        label: session::browser(headers),
        life: SIGNED_IN_FOR,
        client,
        proof: Proof::Sso(account.session),
    };
    Ok(sign_in_guard::create(api, new).await?.0)
}

/// Creates or updates the user as the identity provider describes them.
async fn update_user(api: &Api, account: &Account, command: SsoSignIn) -> Result<UserId, Error> {
    let (identity, join) = (account.identity(), command.join);
    let command = UserCommand::SsoSignIn(command);
    let entered = api
        .catalog
        .propose(Caller::machine(api.catalog.node()), Command::Users(command))
        .await;
    if let Err(coordinator::raft::Error::Rejected(catalog::Rejection::Exists { .. })) = &entered
        && join.is_none()
    {
        let detail = format!(
            "An account named {:?} already exists, but it isn't connected to single sign-on. Sign in with its password, then connect single sign-on in your account settings.",
            account.name.as_deref().unwrap_or_default()
        );
        return Err(Error::bad_request("not_connected", detail));
    }
    entered.map_err(|error| Error::from(error).during(Blocked::SignIn))?;
    let user = api
        .catalog
        .read(|catalog| catalog.user_by_identity(&identity).map(|user| user.id));
    user.ok_or_else(Error::sign_in_refused)
}

fn denied(reason: Denial) -> Error {
    match reason {
        Denial::NotInAllowedGroup => Error::not_allowed(
            "You aren't a member of any group that is allowed to sign in. Ask an administrator to check your groups, oidc.allowed_groups and oidc.groups_claim.",
        ),
        Denial::AnyGoogleAccount => Error::not_allowed(
            "Your Google account has no access. Ask an administrator to invite you, or to list your domain in oidc.allowed_groups.",
        ),
        Denial::GroupOverage => Error::not_allowed(
            "Your account is in too many groups for the identity provider to send them. Ask an administrator to send only the groups assigned to the application.",
        ),
        Denial::UserInfoUnavailable => Error::not_allowed(
            "Your profile and groups could not be read, because the identity provider's UserInfo endpoint failed. Try again later.",
        ),
        Denial::InvitationExpired => Error::bad_request(
            "bad_link",
            "This link has expired or has already been used. Ask an administrator for a new one.",
        ),
        Denial::SignedOut => Error::bad_request(
            "not_connected",
            "Your session has expired. Sign in with your password, then connect single sign-on again in your account settings.",
        ),
        Denial::ConnectedToOtherUser => Error::bad_request(
            "not_connected",
            "Your single sign-on identity is already connected to another Reelmesh account. Use single sign-on to sign in to that account.",
        ),
    }
}

#[derive(Deserialize)]
pub(crate) struct SignedOut {
    logout_token: String,
}

/// Handles a logout notification from the identity provider (OpenID Connect Back-Channel Logout
/// 1.0).
pub(crate) async fn signed_out(
    State(api): State<Api>,
    Form(SignedOut { logout_token }): Form<SignedOut>,
) -> Result<StatusCode, Error> {
    let Some(provider) = &api.oidc else {
        return Err(Error::bad_request(
            "bad_token",
            "Single sign-on is not set up for this cluster.",
        ));
    };
    let now = api.catalog.time_of_day();
    let logout = provider.signed_out(&logout_token, now).await;
    let logout = logout.map_err(|error| {
        warn!(%error, "rejected a logout token from the identity provider");
        Error::bad_request(
            "bad_token",
            format!("The logout token was rejected: {error}."),
        )
    })?;
    let issuer = provider.settings.issuer.clone();
    let identity = api.catalog.read(|catalog: &Catalog| match logout {
        oidc::Logout::Subject(subject) => Some(Identity { issuer, subject })
            .filter(|identity| catalog.user_by_identity(identity).is_some()),
        oidc::Logout::Session(session) => catalog.identity_in_session(&issuer, session).cloned(),
    });
    // Write to the catalogue only if the identity is known, so that an unauthenticated client
    // cannot flood the Raft log by repeating the request.
    if let Some(identity) = identity {
        let leave = UserCommand::SsoSignOut { identity };
        api.catalog
            .propose(Caller::Node, Command::Users(leave))
            .await?;
    }
    Ok(StatusCode::OK)
}

fn refused(api: &Api, error: &oidc::Error) -> Response {
    warn!(%error, "single sign-on failed");
    if matches!(
        error,
        oidc::Error::Settings { .. } | oidc::Error::Unreachable(_)
    ) {
        let text = "The identity provider is unavailable or isn't set up correctly. Try again later, or ask an administrator to run `reelmesh doctor`.";
        return failed(api, text);
    }
    failed(api, &sentence(error))
}

fn failed(api: &Api, text: &str) -> Response {
    (StatusCode::FORBIDDEN, sign_in::page(api, text, "/")).into_response()
}
