//! Recovers an administrator who is locked out, through a link from a node's machine.

use api_types::access::users::Invitation;
use api_types::problem::Problem;
use axum::extract::{Form, Query, State};
use axum::http::{HeaderMap, StatusCode};
use axum::response::{Html, IntoResponse, Redirect, Response};
use catalog::Command;
use catalog::access::caller::Caller;
use catalog::access::sign_in_log::Method;
use catalog::access::users::{Invitation as StoredLink, Invite, User, UserCommand};
use catalog::cluster::node::Role;
use protocol::api_token::Secret;
use protocol::id::{BlobHash, UserId};
use protocol::time::Span;
use quick_xml::escape::escape;
use serde::Deserialize;

use super::session::sign_in_guard::{self, NewSession, Proof};
use super::sign_in::is_tls;
use super::sign_in_log::{self, ClientAddress};
use super::{session, users};
use crate::error::{Blocked, Error};
use crate::html::account_page;
use crate::server::extract::{Id, Json};
use crate::server::local_client::Local;
use crate::server::outage;
use crate::state::Api;

pub(crate) const PATH: &str = "/api/v1/sign-in/recovery";

const LINK_VALID_FOR: Span = Span::from_secs(15 * 60);
/// The session is short, because the sign-in policy doesn't apply to it.
const SIGNED_IN_FOR: Span = Span::from_secs(3600);

/// Create a recovery link for an administrator who is locked out
///
/// Needs the local socket of a voter or learner. The link works once within 15 minutes, and signs
/// the user in for an hour without a password or code. It is never emailed. Unless passwords are
/// off, this request also removes the user's second factor.
#[utoipa::path(post, path = "/api/v1/people/{id}/recovery", tag = "people",
    params(("id" = UserId, Path)),
    responses((status = 200, body = Invitation), (status = 403, body = Problem), (status = 404, body = Problem), (status = 409, body = Problem)))]
pub(crate) async fn recover(
    State(api): State<Api>,
    caller: Caller,
    _: Local,
    Id(id): Id<UserId>,
) -> Result<Json<Invitation>, Error> {
    let node = api.catalog.node();
    let role = api
        .catalog
        .read(|catalog| catalog.node(node).map(|node| node.role));
    // The leader refuses a worker's proposal too.
    if role == Some(Role::Worker) {
        let detail =
            "A render-only node can't recover an account. Run the command on a voter or learner.";
        return Err(Error::not_allowed(detail));
    }
    if !user(&api, id)?.can_recover() {
        let detail = "Only an enabled administrator can be recovered. For other users, run `reelmesh users invite`, `reset-totp` or `enable`.";
        return Err(Error::conflict("wrong_state", detail));
    }

    let secret = session::new_secret()?;
    let valid_until = api.catalog.now() + LINK_VALID_FOR;
    let invitation = StoredLink {
        hash: secret.hash(),
        valid_until,
    };
    let command = UserCommand::Recover(Invite {
        user: id,
        invitation,
    });
    api.catalog
        .propose(caller, Command::Users(command))
        .await
        .map_err(|error| Error::from(error).during(Blocked::Read))?;
    tracing::warn!(user = %id, "created a recovery link");

    Ok(Json(Invitation {
        user: users::shown(&user(&api, id)?),
        path: format!("{PATH}?code={secret}"),
        valid_until,
        is_mailed: false,
    }))
}

fn user(api: &Api, id: UserId) -> Result<User, Error> {
    let found = api.catalog.read(|catalog| catalog.user(id).cloned());
    found.ok_or_else(|| Error::user_not_found(id))
}

#[derive(Deserialize)]
pub(crate) struct Link {
    #[serde(default)]
    code: String,
}

impl Link {
    /// The link's hash and user, if it is valid.
    fn verify(&self, api: &Api) -> Option<(BlobHash, User)> {
        let hash = self.code.parse::<Secret>().ok()?.hash();
        let now = api.catalog.now();
        let user = api
            .catalog
            .read(|catalog| catalog.user_by_recovery_link(hash, now).cloned())?;
        Some((hash, user))
    }
}

/// Shows the confirmation page. Opening it changes nothing, because chat apps prefetch links.
pub(crate) async fn page(State(api): State<Api>, Query(link): Query<Link>) -> Response {
    let Some((_, user)) = link.verify(&api) else {
        return gone();
    };
    let body = format!(
        "<p>This link signs you in as <strong>{}</strong> for one hour. It works once, and its use is recorded in the audit log.</p>\n\
         <p>If you forgot your password, run <code>reelmesh users invite NAME</code> on a node's machine. It prints a link at which you can choose a new one.</p>\n\
         <form method=\"post\" action=\"{PATH}\">\n\
         <input type=\"hidden\" name=\"code\" value=\"{}\" />\n\
         <button>Sign in</button>\n</form>",
        escape(&user.name),
        escape(&link.code),
    );
    Html(account_page("Recover your account", &body)).into_response()
}

pub(crate) async fn submit(
    State(api): State<Api>,
    headers: HeaderMap,
    client: ClientAddress,
    Form(link): Form<Link>,
) -> Response {
    let Some((hash, user)) = link.verify(&api) else {
        sign_in_log::failed(&api, None, Method::RecoveryLink, client);
        return gone();
    };
    // A disconnected node can't know whether the link was used at another site.
    if api.catalog.is_disconnected() {
        let detail = "A recovery link doesn't work at a disconnected node. Use another node, or wait until the connection is back.";
        return failed(&api, &Error::unavailable("disconnected", detail));
    }

    let new = NewSession {
        life: SIGNED_IN_FOR,
        ..NewSession::browser(user.id, &headers, client, Proof::RecoveryLink(hash))
    };
    match sign_in_guard::create(&api, new).await {
        Ok((secret, _)) => {
            let mut response = Redirect::to("/").into_response();
            session::set_cookie(&mut response, is_tls(&headers), &secret);
            response
        }
        Err(error) => failed(&api, &error),
    }
}

fn gone() -> Response {
    let body =
        "<p>Run <code>reelmesh users recover NAME</code> on a node's machine to get a new one.</p>";
    let page = account_page("This link has expired or has already been used", body);
    (StatusCode::GONE, Html(page)).into_response()
}

fn failed(api: &Api, error: &Error) -> Response {
    let body = format!("<p>{}</p>", escape(outage::text_for_page(api, error)));
    let page = account_page("You are not signed in", &body);
    (error.status(), Html(page)).into_response()
}
