//! Signs people in with the directory of their company (`/api/v1/sign-in/oidc`).

use axum::extract::{Form, Query, State};
use axum::http::header::{self, HeaderMap, HeaderValue};
use axum::http::{StatusCode, Uri};
use axum::response::{Html, IntoResponse, Redirect, Response};
use catalog::access::caller::Caller;
use catalog::access::users::{Identity, PeopleCommand};
use catalog::{Catalog, Command};
use node_core::auth::oidc::policy::{self, Attempt, Decision, Denial};
use node_core::auth::oidc::{self, Account, Flow, Provider, form_encoded};
use protocol::api_token::Secret;
use protocol::cluster::format_level::Only;
use protocol::id::PersonId;
use protocol::time::Span;
use serde::Deserialize;
use tracing::warn;

use super::authenticate::SIGN_IN;
use super::permissions::Access;
use super::{return_url, session, sign_in};
use crate::error::{Error, sentence};
use crate::prerender;
use crate::server::cookie::{self, Cookie};
use crate::state::Api;

/// How long a browser stays signed in: whoever leaves the company is out after that, and for everybody
/// else the directory signs in again by itself.
const SIGNED_IN_FOR: Span = Span::from_secs(12 * 3600);

/// Cookie with the [`Flow`] of a sign-in; the first characters of its state follow, since several tabs
/// can sign in at once.
const FLOW_COOKIE: &str = "reelmesh_oidc_";
/// How long the provider's pages may take, in seconds.
const FLOW_LIFE_S: u32 = 600;
/// Most bytes of the flows of one browser: proxies limit the length of all cookies.
const FLOWS_MAX_BYTES: usize = 4000;
/// Cookie of a browser that signed in by the directory, so that it does so again without a question.
const AUTO_SIGN_IN_COOKIE: &str = "reelmesh_usual";
const AUTO_SIGN_IN_LIFE_S: u32 = 365 * 86_400;

/// Where a browser signs in by the directory and then goes to `next`.
pub(crate) fn address(next: &str) -> String {
    format!(
        "{SIGN_IN}/oidc?next={}",
        form_encoded(&return_url::path(next))
    )
}

#[derive(Deserialize)]
pub(crate) struct Begin {
    #[serde(default)]
    next: String,
    /// Whether the browser was sent here from a node's own address. A proxy may hide which one it used.
    #[serde(default)]
    is_moved: bool,
}

pub(crate) async fn begin(
    State(api): State<Api>,
    uri: Uri,
    headers: HeaderMap,
    Query(Begin { next, is_moved }): Query<Begin>,
) -> Response {
    // The provider sends the browser to the public address, where it needs the cookie of this sign-in.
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
        Err(error) => Error::internal("make a secret", &error).into_response(),
    }
}

/// What gets the directory's account: the person of an invitation, or the one who is signed in.
#[derive(Deserialize)]
pub(crate) struct Join {
    #[serde(default)]
    invitation: Option<String>,
}

/// Connects an account here with one of the directory. A form has to ask for it, so that no other site
/// can connect its own.
pub(crate) async fn join(
    State(api): State<Api>,
    uri: Uri,
    headers: HeaderMap,
    Form(Join { invitation }): Form<Join>,
) -> Response {
    // As above; the form has to be sent again there.
    let page = headers.get(header::ORIGIN).map(HeaderValue::as_bytes);
    if let Some(public) = api.pages.public()
        && page.is_some_and(|page| page != public.as_str().as_bytes())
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
        Err(error) => Error::internal("make a secret", &error).into_response(),
    }
}

/// Leads to another site after a form was sent: browsers let no redirect do that, by the page's policy.
fn redirect_by_page(address: &str) -> Response {
    let address = prerender::escaped(address);
    Html(format!(
        "<!doctype html><html lang=\"en\"><meta charset=\"utf-8\"><title>Reelmesh</title>\
         <meta http-equiv=\"refresh\" content=\"0;url={address}\">\
         <p><a href=\"{address}\">Go on to the sign-in page</a></p></html>"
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
        return failed(api, "No company directory is set up in this cluster.");
    };
    let here = here(api, uri, headers);
    match provider.address(&flow, &oidc::redirect_uri(&here)).await {
        Ok(address) => {
            let mut response = answer(&address);
            let text = flow.to_text();
            for name in forgotten(headers, text.len()) {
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

/// Cookies of the oldest flows, which make room for a new one of `size` bytes.
fn forgotten(headers: &HeaderMap, size: usize) -> Vec<&str> {
    let mut sum = size;
    let begun = cookie::all(headers).filter(|(name, _)| name.starts_with(FLOW_COOKIE));
    let forgotten = begun.rev().filter(|(_, flow)| {
        sum += flow.len();
        sum > FLOWS_MAX_BYTES
    });
    forgotten.map(|(name, _)| name).collect()
}

/// Scheme and host by which the browser knows this cluster.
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

/// Host and port that the request names.
fn host<'a>(uri: &'a Uri, headers: &'a HeaderMap) -> Option<&'a str> {
    let named = headers
        .get(header::HOST)
        .and_then(|host| host.to_str().ok());
    let authority = uri.authority().map(axum::http::uri::Authority::as_str);
    authority.or(named)
}

/// Sets a cookie that only the pages for signing in get.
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

/// From now on the browser shows the sign-in page first.
pub(crate) fn stop_automatic_sign_in(response: &mut Response) {
    set_cookie(response, "", AUTO_SIGN_IN_COOKIE, "", 0);
}

/// Whether this browser signs in by the directory without a question.
pub(crate) fn signs_in_automatically(api: &Api, headers: &HeaderMap) -> bool {
    api.oidc.is_some() && cookie::value(headers, AUTO_SIGN_IN_COOKIE).is_some()
}

#[derive(Deserialize)]
pub(crate) struct Answer {
    #[serde(default)]
    state: String,
    #[serde(default)]
    code: String,
    #[serde(default)]
    error: Option<String>,
    #[serde(default)]
    error_description: Option<String>,
}

/// The provider sends the browser back here.
pub(crate) async fn finish(
    State(api): State<Api>,
    uri: Uri,
    access: Access,
    headers: HeaderMap,
    Query(answer): Query<Answer>,
) -> Response {
    let Some(provider) = &api.oidc else {
        return failed(&api, "No company directory is set up in this cluster.");
    };
    let flow_cookie = flow_cookie(&answer.state);
    let flow = cookie::value(&headers, &flow_cookie).and_then(Flow::from_text);
    let Some(flow) = flow.filter(|flow| flow.state == answer.state) else {
        return failed(
            &api,
            "This sign-in was begun too long ago, or in another browser. Try again.",
        );
    };
    if let Some(error) = answer.error {
        let why: String = (answer.error_description.unwrap_or(error).chars())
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
        Err(error) => return refused(&api, &error),
    };
    match enter(&api, provider, &access, &flow, account, &headers).await {
        Ok(secret) => {
            let mut response = Redirect::to(&flow.next).into_response();
            let is_tls = here.starts_with("https://");
            session::set_cookie(&mut response, is_tls, &secret);
            set_cookie(&mut response, &here, &flow_cookie, "", 0);
            let life_s = AUTO_SIGN_IN_LIFE_S;
            set_cookie(&mut response, &here, AUTO_SIGN_IN_COOKIE, "oidc", life_s);
            response
        }
        Err(error) => failed(&api, error.detail()),
    }
}

pub(crate) async fn enter(
    api: &Api,
    provider: &Provider,
    access: &Access,
    flow: &Flow,
    account: Account,
    headers: &HeaderMap,
) -> Result<Secret, Error> {
    let attempt = Attempt {
        account: &account,
        flow,
        signed_in: access.person(),
        new_id: PersonId::from_uuid(uuid::Uuid::now_v7()),
        now: api.catalog.now(),
    };
    let decide = |catalog: &Catalog| policy::decide(catalog, &provider.settings, &attempt);
    let command = match api.catalog.read(decide) {
        Decision::Allow(command) => command,
        Decision::Deny { reason, revoke } => {
            warn!(subject = account.subject, groups = ?account.groups, ?reason, "single sign-on was denied");
            // In its own task, so that closing the connection cannot interrupt the revocation.
            let catalog = api.catalog.clone();
            let revoked = tokio::spawn(async move {
                for command in revoke {
                    catalog
                        .propose(
                            Caller::machine(catalog.node()),
                            Command::People(Only(command)),
                        )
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
    let (identity, join) = (account.identity(), command.join);
    let command = PeopleCommand::EnterByDirectory(command);
    let entered = api
        .catalog
        .propose(
            Caller::machine(api.catalog.node()),
            Command::People(Only(command)),
        )
        .await;
    if let Err(coordinator::raft::Error::Rejected(catalog::Rejection::Exists { .. })) = &entered
        && join.is_none()
    {
        let detail = format!(
            "There is an account {:?} here that is not connected with the company's directory. Sign in with its password, and connect the two under Your account.",
            account.name.unwrap_or_default()
        );
        return Err(Error::bad_request("not_connected", detail));
    }
    entered?;
    let person = api
        .catalog
        .read(|catalog| catalog.person_with(&identity).map(|person| person.id));
    let person = person.ok_or_else(Error::sign_in_refused)?;
    let sign_in = session::NewSignIn {
        person,
        label: session::browser(headers),
        life: SIGNED_IN_FOR,
        is_by_directory: true,
        sso_session: account.session,
    };
    Ok(session::remember(api, sign_in).await?.0)
}

fn denied(reason: Denial) -> Error {
    match reason {
        Denial::NotInAllowedGroup => Error::not_allowed(
            "Your account is in none of the groups that can sign in here. Ask an administrator to check your groups, oidc.allowed_groups and oidc.groups_claim.",
        ),
        Denial::GroupOverage => Error::not_allowed(
            "Your account is in too many groups for the identity provider to send them. Ask an administrator to send only the groups assigned to the application.",
        ),
        Denial::UserInfoUnavailable => Error::not_allowed(
            "Your profile and groups could not be read, because the identity provider's UserInfo endpoint failed. Try again later.",
        ),
        Denial::InvitationExpired => Error::bad_request(
            "bad_link",
            "This link was used or has expired. Ask an administrator for a new one.",
        ),
        Denial::SignedOut => Error::bad_request(
            "not_connected",
            "You are no longer signed in here. Sign in with your password, and connect the two again under Your account.",
        ),
        Denial::ConnectedToOtherUser => Error::bad_request(
            "not_connected",
            "Your single sign-on identity belongs to another account here. Use single sign-on to open that account.",
        ),
    }
}

#[derive(Deserialize)]
pub(crate) struct SignedOut {
    logout_token: String,
}

/// The provider says that somebody signed out there (Back-Channel Logout 1.0).
pub(crate) async fn signed_out(
    State(api): State<Api>,
    Form(SignedOut { logout_token }): Form<SignedOut>,
) -> Result<StatusCode, Error> {
    let Some(provider) = &api.oidc else {
        return Err(Error::bad_request("bad_token", "No directory is set up."));
    };
    let now = api.catalog.time_of_day();
    let logout = provider.signed_out(&logout_token, now).await;
    let logout = logout.map_err(|error| {
        warn!(%error, "a log-out by the company's directory was refused");
        Error::bad_request("bad_token", format!("The token was refused: {error}."))
    })?;
    let issuer = provider.settings.issuer.clone();
    let identity = api.catalog.read(|catalog: &Catalog| match logout {
        oidc::Logout::Subject(subject) => Some(Identity { issuer, subject })
            .filter(|identity| catalog.person_with(identity).is_some()),
        oidc::Logout::Session(session) => catalog.identity_in_session(&issuer, session).cloned(),
    });
    // Nothing that a stranger sends again and again may fill the log.
    if let Some(identity) = identity {
        let leave = PeopleCommand::LeaveByDirectory { identity };
        api.catalog
            .propose(Caller::Node, Command::People(Only(leave)))
            .await?;
    }
    Ok(StatusCode::OK)
}

fn refused(api: &Api, error: &oidc::Error) -> Response {
    warn!(%error, "a sign-in by the company's directory failed");
    failed(api, &sentence(error))
}

fn failed(api: &Api, text: &str) -> Response {
    (StatusCode::FORBIDDEN, sign_in::page(api, text, "/")).into_response()
}
