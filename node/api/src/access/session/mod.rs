//! Signs users in and out (`/api/v1/session`, `/api/v1/me`), and lets them set a password.

pub(crate) mod form_state;
mod second_factor;
pub(crate) mod setup;
pub(crate) mod sign_in_guard;
pub(crate) mod totp;
pub(crate) mod totp_pages;

use api_types::Page;
use api_types::access::users::{Me, MyChange, MyProject, SignIn, SignInEntry, SignedIn};
use api_types::problem::Problem;
use axum::extract::{Extension, Form, Path, Query as RawQuery, State};
use axum::http::StatusCode;
use axum::http::header::{self, HeaderMap};
use axum::response::{Html, IntoResponse, Response};
use catalog::Command;
use catalog::access::caller::{Actor, Caller, Principal};
use catalog::access::sign_in_log::Method;
use catalog::access::users::{ChangeUser, SetPassword, User, UserCommand};
use catalog::notify::NotifyCommand;
use coordinator::raft::idempotency::side_step;
use node_auth::password::LENGTH;
use node_base::authority;
use protocol::api_token::Secret;
use protocol::id::{BlobHash, UserId};
use protocol::time::Span;
use quick_xml::escape::escape;
use serde::Deserialize;

use self::form_state::FormState;
use self::sign_in_guard::{Answer, NewSession, Parent, Proof};
use self::totp_pages::Attempt;
use super::authenticate::{self, Identity};
use super::permissions::Access;
use super::sign_in::is_tls;
use super::sign_in_log::{self, ClientAddress};
use super::users::shown;
use super::{offline_sign_in, sso};
use crate::error::{Blocked, Error};
use crate::html::account_page;
use crate::server::cookie::Cookie;
use crate::server::extract::Json;
use crate::server::outage;
use crate::state::Api;

/// How long a browser stays signed in.
const SIGNED_IN_FOR: Span = Span::from_secs(30 * 86_400);
/// How long a browser keeps its cookie, in seconds.
const COOKIE_LIFE_S: u32 = 30 * 86_400;
/// How long a personal token is valid.
pub(crate) const TOKEN_VALID_FOR: Span = Span::from_secs(90 * 86_400);

/// Sign in with a name and a password
///
/// Sets a session cookie, or returns a personal token if the body has a `token_name`.
/// A user with two-factor authentication also needs a `code`.
#[utoipa::path(post, path = "/api/v1/session", tag = "access", request_body = SignIn,
    responses((status = 200, body = SignedIn), (status = 401, body = Problem), (status = 403, body = Problem), (status = 429, body = Problem), (status = 503, body = Problem)))]
pub(crate) async fn sign_in(
    State(api): State<Api>,
    headers: HeaderMap,
    client: ClientAddress,
    Json(request): Json<SignIn>,
) -> Result<Response, Error> {
    let SignIn {
        name,
        password,
        token_name,
        code,
        totp_secret,
    } = request;
    let user = check(&api, client, &name, password).await?;
    let life = if token_name.is_some() {
        TOKEN_VALID_FOR
    } else {
        SIGNED_IN_FOR
    };
    let is_token = token_name.is_some();
    let label = token_name.unwrap_or_else(|| browser(&headers));
    let new = NewSession {
        user: user.id,
        label,
        life,
        client,
        proof: Proof::Password(
            Method::Password,
            Answer {
                code,
                secret: totp_secret,
            },
        ),
    };
    let (secret, opened) = sign_in_guard::create(&api, new).await?;
    let answer = Json(SignedIn {
        user: shown(&sign_in_guard::user(&api, user.id)?),
        token: is_token.then(|| secret.to_string()),
        valid_until: opened.valid_until,
        recovery_codes: opened.recovery_codes,
    });
    let mut response = answer.into_response();
    if !is_token {
        set_cookie(&mut response, is_tls(&headers), &secret);
    }
    Ok(response)
}

/// Verifies a name and password. The error doesn't reveal whether the user exists.
async fn check(
    api: &Api,
    client: ClientAddress,
    name: &str,
    password: String,
) -> Result<User, Error> {
    let user = api
        .catalog
        .read(|catalog| catalog.user_by_name(name).cloned());
    let id = user.as_ref().map(|user| user.id);
    let failed = |error: Error| {
        sign_in_log::failed(api, id, Method::Password, client);
        error
    };
    sign_in_guard::check_passwords(api).map_err(failed)?;

    let user = user.filter(|user| !user.is_disabled);
    let stored = user.as_ref().and_then(|user| user.password.clone());
    let address = client
        .peer
        .map_or_else(String::new, |peer| peer.to_string());
    let verified = api.passwords.verify(name, &address, password, stored).await;
    let is_correct = verified.map_err(|error| failed(error.into()))?;
    user.filter(|_| is_correct)
        .ok_or_else(|| failed(Error::sign_in_refused()))
}

/// Revokes the session for the secret whose hash is `credential`.
async fn revoke(api: &Api, credential: BlobHash) -> Result<(), Error> {
    if !offline_sign_in::end(api, credential).await? {
        let command = Command::Users(UserCommand::SignOut { credential });
        api.catalog.propose(Caller::Node, command).await?;
    }
    Ok(())
}

pub(crate) fn new_secret() -> Result<Secret, Error> {
    let secret = authority::random_secret();
    let secret = secret.map_err(|error| Error::internal("generate a secret", &error))?;
    Ok(Secret::from_bytes(secret))
}

/// Builds the session cookie. An empty `secret` deletes it.
fn cookie(is_tls: bool, secret: &str) -> Cookie<'_> {
    Cookie {
        name: authenticate::COOKIE,
        value: secret,
        path: "/",
        life_s: if secret.is_empty() { 0 } else { COOKIE_LIFE_S },
        is_tls,
    }
}

pub(crate) fn set_cookie(response: &mut Response, is_tls: bool, secret: &Secret) {
    cookie(is_tls, &secret.to_string()).set(response);
}

/// A short description of the browser, so that users can recognise their sessions.
pub(crate) fn browser(headers: &HeaderMap) -> String {
    let agent = headers.get(header::USER_AGENT);
    let agent = agent
        .and_then(|agent| agent.to_str().ok())
        .unwrap_or_default();
    // The order matters, because most user agents also mention other browsers.
    let known = ["Edg", "OPR", "Firefox", "Chrome", "Safari", "curl"];
    let name = known.into_iter().find(|name| agent.contains(name));
    let system = ["iPhone", "iPad", "Android", "Windows", "Macintosh", "Linux"];
    let system = system.into_iter().find(|name| agent.contains(name));
    let name = match name {
        Some("Edg") => "Edge",
        Some("OPR") => "Opera",
        Some(name) => name,
        None => "Browser",
    };
    match system {
        Some("Macintosh") => format!("{name} on macOS"),
        Some(system) => format!("{name} on {system}"),
        None => name.to_owned(),
    }
}

/// Sign out
///
/// The response deletes the session cookie even if the session can't be revoked.
#[utoipa::path(delete, path = "/api/v1/session", tag = "access",
    responses((status = 204), (status = 503, body = Problem)))]
pub(crate) async fn sign_out(
    State(api): State<Api>,
    Extension(identity): Extension<Identity>,
    headers: HeaderMap,
) -> Response {
    let revoked = match identity.secret {
        Some(credential) => revoke(&api, credential).await,
        None => Ok(()),
    };
    let mut response = match revoked {
        Ok(()) => StatusCode::NO_CONTENT.into_response(),
        Err(error) => error.during(Blocked::SignOut).into_response(),
    };
    cookie(is_tls(&headers), "").set(&mut response);
    sso::stop_automatic_sign_in(&mut response);
    clear_cache(&mut response);
    response
}

/// Asks the browser to delete the thumbnails and segments that it has cached. The web UI clears its
/// own storage, which also has the device's preferences.
pub(super) fn clear_cache(response: &mut Response) {
    let value = header::HeaderValue::from_static("\"cache\"");
    response.headers_mut().insert("clear-site-data", value);
}

/// Get the current account
#[utoipa::path(get, path = "/api/v1/me", tag = "access", responses((status = 200, body = Me)))]
pub(crate) async fn me(State(api): State<Api>, access: Access) -> Json<Me> {
    Json(describe(&api, &access))
}

pub(crate) fn describe(api: &Api, access: &Access) -> Me {
    let policy = sign_in_guard::policy(api);
    api.catalog.read(|catalog| {
        let permissions = &access.0;
        let visible = catalog.projects().filter_map(|project| {
            Some(MyProject {
                id: project.id,
                name: project.name.clone(),
                level: permissions.level(project.id)?,
            })
        });
        let mut projects: Vec<MyProject> = visible.collect();
        projects.sort_by_cached_key(|project| protocol::name::natural_key(&project.name));
        let user = permissions.user.and_then(|id| catalog.user(id));
        Me {
            has_users: catalog.has_users(),
            user: user.map(shown),
            is_admin: permissions.is_admin,
            default_project: catalog.home(permissions),
            has_sso: api.oidc.is_some(),
            mail: user
                .filter(|user| catalog.has_mail() && node_notify::mail::reaches(&user.name))
                .map(|user| catalog.mail_choice(user.id)),
            projects,
            totp: user
                .filter(|user| user.password.is_some())
                .map(|user| totp::status(user, policy)),
            passwords_disabled: policy.disable_passwords,
        }
    })
}

/// Change your own name, password or email preference
#[utoipa::path(patch, path = "/api/v1/me", tag = "access", request_body = MyChange,
    responses((status = 200, body = Me), (status = 401, body = Problem), (status = 422, body = Problem)))]
pub(crate) async fn change_me(
    State(api): State<Api>,
    access: Access,
    Extension(identity): Extension<Identity>,
    client: ClientAddress,
    headers: HeaderMap,
    Json(change): Json<MyChange>,
) -> Result<Response, Error> {
    let Some(id) = access.user() else {
        let detail = "You must be signed in as a user to change account settings.";
        return Err(Error::not_allowed(detail));
    };
    // A new password revokes this session, so read it first.
    let parent = Parent::of(&api, &identity).filter(Parent::is_from_password);
    // Check the password first, so that a rejected request changes nothing.
    if let Some(password) = &change.password {
        let name = api
            .catalog
            .read(|catalog| catalog.user(id).map(|one| one.name.clone()));
        let old = change.old_password.unwrap_or_default();
        check(&api, client, &name.unwrap_or_default(), old).await?;
        check_length(password)?;
    }
    let mut commands = Vec::new();
    if let Some(full_name) = change.full_name {
        let change = UserCommand::ChangeUser(ChangeUser {
            user: id,
            full_name: Some(full_name.trim().to_owned()),
            ..Default::default()
        });
        commands.push(Command::Users(change));
    }
    if let Some(choice) = change.mail {
        let choose = NotifyCommand::ChooseMail { user: id, choice };
        commands.push(Command::Notify(choose));
    }
    let ends_sessions = change.password.is_some();
    if let Some(password) = change.password {
        commands.push(password_command(&api, id, password, None).await?);
    }
    api.catalog.propose_all(as_user(id), commands).await?;
    let mut cookie = None;
    if ends_sessions {
        let proof = match parent {
            Some(parent) => Proof::Session(Method::PasswordChange, Box::new(parent)),
            None => Proof::Password(Method::PasswordChange, Answer::default()),
        };
        let new = NewSession::browser(id, &headers, client, proof);
        // The change has been made. Without a new session, the user only has to sign in again.
        let session = side_step(sign_in_guard::create(&api, new)).await;
        cookie = session.ok().map(|(secret, _)| secret);
    }
    let mut response = Json(describe(&api, &access)).into_response();
    if let Some(secret) = cookie {
        set_cookie(&mut response, is_tls(&headers), &secret);
    }
    Ok(response)
}

/// Returns the caller for a change that a user makes to their own account.
fn as_user(user: UserId) -> Caller {
    Caller::Client(Actor {
        who: Principal::Account(catalog::access::users::account_of(user)),
        project: protocol::id::ProjectId::LIBRARY,
    })
}

fn check_length(password: &str) -> Result<(), Error> {
    if LENGTH.contains(&password.chars().count()) {
        return Ok(());
    }
    let (least, most) = (LENGTH.start(), LENGTH.end());
    let detail = format!("The password must be {least} to {most} characters long.");
    Err(Error::bad_request("bad_password", detail))
}

async fn password_command(
    api: &Api,
    user: UserId,
    password: String,
    invitation: Option<BlobHash>,
) -> Result<Command, Error> {
    sign_in_guard::check_passwords(api)?;
    check_length(&password)?;
    let password = api.passwords.hash(password).await?;
    let set = UserCommand::SetPassword(SetPassword {
        user,
        password,
        invitation,
    });
    Ok(Command::Users(set))
}

/// List your sessions
#[utoipa::path(get, path = "/api/v1/me/sessions", tag = "access",
    responses((status = 200, body = Page<SignInEntry>)))]
pub(crate) async fn sessions(
    State(api): State<Api>,
    access: Access,
    Extension(identity): Extension<Identity>,
) -> Json<Page<SignInEntry>> {
    let mut items: Vec<SignInEntry> = api.catalog.read(|catalog| {
        let own = access
            .user()
            .into_iter()
            .flat_map(|id| catalog.credentials_of(id));
        own.map(|one| SignInEntry {
            id: one.hash.short(),
            name: one.label.clone(),
            created_at: one.created_at,
            valid_until: one.valid_until,
            is_this: identity.secret == Some(one.hash),
        })
        .collect()
    });
    items.sort_by_key(|one| std::cmp::Reverse(one.created_at));
    Json(Page {
        total: items.len() as u64,
        items,
        next_cursor: None,
    })
}

/// Revoke one of your sessions
#[utoipa::path(delete, path = "/api/v1/me/sessions/{id}", tag = "access",
    params(("id" = String, Path)), responses((status = 204), (status = 404, body = Problem)))]
pub(crate) async fn end_session(
    State(api): State<Api>,
    access: Access,
    Path(id): Path<String>,
) -> Result<StatusCode, Error> {
    let found = api.catalog.read(|catalog| {
        let mut own = access
            .user()
            .into_iter()
            .flat_map(|id| catalog.credentials_of(id));
        own.find(|one| one.hash.short() == id).map(|one| one.hash)
    });
    let credential = found
        .ok_or_else(|| Error::bad_id("Session not found. It may already have been signed out."))?;
    revoke(&api, credential).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Query of an invitation link, which contains the invitation's secret.
#[derive(Deserialize)]
pub(crate) struct InvitationQuery {
    #[serde(default)]
    code: String,
}

/// The page on which an invited user chooses a password. Opening it changes nothing, because email
/// clients prefetch links.
pub(crate) async fn invitation_page(
    State(api): State<Api>,
    RawQuery(link): RawQuery<InvitationQuery>,
) -> Response {
    let Some(user) = invited(&api, &link.code) else {
        return gone();
    };
    invitation(&api, &user, &link.code, "").into_response()
}

fn invitation(api: &Api, user: &User, code: &str, message: &str) -> Html<String> {
    let sso_hidden = if api.oidc.is_some() { "" } else { "hidden" };
    let page = if sign_in_guard::policy(api).disable_passwords {
        include_str!("invitation-sso.html")
    } else {
        include_str!("invitation.html")
    };
    let page = page
        .replace("{message}", message)
        .replace("{company}", sso_hidden)
        .replace("{name}", &escape(&user.name))
        .replace("{code}", &escape(code));
    Html(account_page("Welcome to Reelmesh", &page))
}

fn gone() -> Response {
    let body = "<p>Ask an administrator for a new one, or <a href=\"/api/v1/sign-in\">sign in</a> if you have a password.</p>";
    let page = account_page("This link has expired or has already been used", body);
    (StatusCode::GONE, Html(page)).into_response()
}

/// The paragraph that shows an error above a form.
fn alert(api: &Api, error: &Error) -> String {
    let text = escape(outage::text_for_page(api, error));
    format!("<p class=\"wrong\" role=\"alert\">{text}</p>")
}

#[derive(Deserialize)]
pub(crate) struct PasswordForm {
    code: String,
    password: String,
    again: String,
}

impl PasswordForm {
    fn check(&self) -> Result<(), Error> {
        if self.password != self.again {
            let detail = "The passwords don't match. Enter them again.";
            return Err(Error::bad_request("bad_password", detail));
        }
        check_length(&self.password)
    }
}

pub(crate) async fn choose_password(
    State(api): State<Api>,
    headers: HeaderMap,
    client: ClientAddress,
    Form(chosen): Form<PasswordForm>,
) -> Response {
    let Some(user) = invited(&api, &chosen.code) else {
        return gone();
    };
    let code = chosen.code.clone();
    match choose(&api, &headers, client, &user, chosen).await {
        Ok(response) => response,
        Err(error) => {
            let page = invitation(&api, &user, &code, &alert(&api, &error));
            (error.status(), page).into_response()
        }
    }
}

async fn choose(
    api: &Api,
    headers: &HeaderMap,
    client: ClientAddress,
    user: &User,
    chosen: PasswordForm,
) -> Result<Response, Error> {
    chosen.check()?;
    let secret: Option<Secret> = chosen.code.parse().ok();
    let invitation = secret.map(|secret| secret.hash());
    let set = password_command(api, user.id, chosen.password.clone(), invitation).await?;
    api.catalog.propose(as_user(user.id), set).await?;

    let state = FormState {
        name: user.name.clone(),
        password: chosen.password,
        next: "/".to_owned(),
    };
    let attempt = Attempt {
        api,
        headers,
        client,
        state,
    };
    attempt
        .finish(user.id, Method::Invitation, Answer::default())
        .await
}

fn invited(api: &Api, code: &str) -> Option<User> {
    let hash = code.parse::<Secret>().ok()?.hash();
    let now = api.catalog.now();
    api.catalog
        .read(|catalog| catalog.invited(&hash, now).cloned())
}
