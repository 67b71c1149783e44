//! Lets a user authorise `reelmesh login` from a browser (`/terminal`).
//!
//! The CLI generates its token's secret itself, and the URL contains only the hash. Nothing is
//! stored until the user confirms, so there is no pending code to guess.

use axum::extract::{Extension, Form, Query, State};
use axum::http::StatusCode;
use axum::response::{Html, IntoResponse, Response};
use catalog::Catalog;
use catalog::access::sign_in_log::Method;
use protocol::id::BlobHash;
use quick_xml::escape::escape;
use serde::Deserialize;

use super::authenticate::Identity;
use super::permissions::Access;
use super::session::sign_in_guard::{self, NewSession, Parent, Proof};
use super::sign_in_log::ClientAddress;
use super::{offline_sign_in, session};
use crate::error::Error;
use crate::server::outage;
use crate::state::Api;

/// A sign-in request from the CLI.
#[derive(Deserialize)]
pub(crate) struct Terminal {
    /// Hash of the secret that the CLI generated.
    key: String,
    /// Name of the machine that the CLI runs on.
    #[serde(default)]
    name: String,
}

impl Terminal {
    fn key(&self) -> Option<BlobHash> {
        self.key.parse().ok()
    }
}

fn page(title: &str, body: &str) -> Html<String> {
    Html(crate::html::account_page(title, body))
}

/// Shows the confirmation page. Opening it changes nothing.
pub(crate) async fn ask(
    State(api): State<Api>,
    access: Access,
    Query(terminal): Query<Terminal>,
) -> Response {
    let user = access.user();
    let user = user.and_then(|id| api.catalog.read(|catalog| catalog.user(id).cloned()));
    if !api.catalog.read(Catalog::has_users) {
        let body = "<p>This cluster has no users, so there is no account to sign in to. If it requires an API token, pass one with <code>--api-token</code>.</p>";
        return page("Sign-in is off", body).into_response();
    }
    let (Some(user), Some(key)) = (user, terminal.key()) else {
        let body = "<p>Run <code>reelmesh login</code> again and open the link that it prints.</p>";
        return (
            StatusCode::BAD_REQUEST,
            page("This link is incomplete", body),
        )
            .into_response();
    };
    let body = format!(
        "<p>The Reelmesh CLI on <strong>{}</strong> is asking to sign in as <strong>{}</strong>. Check that your terminal shows this code:</p>\n\
         <p class=\"code\">{}</p>\n\
         <form method=\"post\" action=\"/terminal\">\n\
         <input type=\"hidden\" name=\"key\" value=\"{}\" />\n\
         <input type=\"hidden\" name=\"name\" value=\"{}\" />\n\
         <button>Authorise</button>\n</form>\n\
         <p>If you didn't just run <code>reelmesh login</code>, close this page.</p>",
        escape(&terminal.name),
        escape(user.shown()),
        protocol::api_token::device_code(&key),
        escape(&terminal.key),
        escape(&terminal.name),
    );
    page("Authorise the Reelmesh CLI", &body).into_response()
}

pub(crate) async fn allow(
    State(api): State<Api>,
    client: ClientAddress,
    Extension(identity): Extension<Identity>,
    Form(terminal): Form<Terminal>,
) -> Result<Response, Error> {
    let (Some(parent), Some(key)) = (Parent::of(&api, &identity), terminal.key()) else {
        let detail = "The CLI could not be authorised. Sign in with a user account, then run `reelmesh login` again.";
        return Err(Error::not_allowed(detail));
    };
    let now = api.catalog.now();
    // A token authorised from a single sign-on session expires with that session, so that a user
    // who leaves the organisation doesn't stay signed in. The same goes for a recovery session.
    let life = if parent.is_from_password() {
        session::TOKEN_VALID_FOR
    } else {
        parent.session.valid_until.since(now)
    };
    // The browser's session may have been revoked at another site. A token from it must then not
    // outlast the period in which the session works here.
    let life = offline_sign_in::time_left(&api).map_or(life, |left| left.min(life));
    let new = NewSession {
        user: parent.session.user,
        label: format!("reelmesh on {}", terminal.name),
        life,
        client,
        proof: Proof::Session(Method::Device, Box::new(parent)),
    };
    if let Err(error) = sign_in_guard::open(&api, key, new).await {
        let body = format!("<p>{}</p>", escape(outage::text_for_page(&api, &error)));
        return Ok((error.status(), page("The CLI is not signed in", &body)).into_response());
    }
    let body = "<p>You can close this page and return to your terminal.</p>";
    Ok(page("The CLI is signed in", body).into_response())
}
