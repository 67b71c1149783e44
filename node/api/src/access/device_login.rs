//! Lets a user authorise `reelmesh login` from a browser (`/terminal`).
//!
//! The CLI generates its token's secret itself, and the URL contains only the hash. Nothing is
//! stored until the user confirms, so there is no pending code to guess.

use axum::extract::{Extension, Form, Query, State};
use axum::http::StatusCode;
use axum::response::{Html, IntoResponse, Response};
use catalog::Catalog;
use protocol::id::BlobHash;
use serde::Deserialize;

use super::authenticate::Identity;
use super::permissions::Access;
use super::session;
use crate::error::Error;
use crate::html::escaped;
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
    let page = include_str!("session/terminal.html");
    Html(page.replace("{title}", title).replace("{body}", body))
}

/// Shows the confirmation page. Opening it changes nothing.
pub(crate) async fn ask(
    State(api): State<Api>,
    access: Access,
    Query(terminal): Query<Terminal>,
) -> Response {
    let user = access.person();
    let user = user.and_then(|id| api.catalog.read(|catalog| catalog.person(id).cloned()));
    if !api.catalog.read(Catalog::has_people) {
        let body = "<p>There are no people in this cluster, so nobody signs in. If it requires API tokens, use one with <code>--api-token</code>.</p>";
        return page("Nobody has to sign in here", body).into_response();
    }
    let (Some(user), Some(key)) = (user, terminal.key()) else {
        let body =
            "<p>Type <code>reelmesh login</code> again, and open the address that it prints.</p>";
        return (
            StatusCode::BAD_REQUEST,
            page("This link is not complete", body),
        )
            .into_response();
    };
    let body = format!(
        "<p>A terminal on <strong>{}</strong> wants to use Reelmesh as <strong>{}</strong>. Does it show this code?</p>\n\
         <p class=\"code\">{}</p>\n\
         <form method=\"post\" action=\"/terminal\">\n\
         <input type=\"hidden\" name=\"key\" value=\"{}\" />\n\
         <input type=\"hidden\" name=\"name\" value=\"{}\" />\n\
         <button>Yes, sign it in</button>\n</form>\n\
         <p>If you did not type <code>reelmesh login</code> just now, close this page.</p>",
        escaped(&terminal.name),
        escaped(user.shown()),
        protocol::api_token::device_code(&key),
        escaped(&terminal.key),
        escaped(&terminal.name),
    );
    page("Sign in a terminal", &body).into_response()
}

pub(crate) async fn allow(
    State(api): State<Api>,
    access: Access,
    Extension(identity): Extension<Identity>,
    Form(terminal): Form<Terminal>,
) -> Result<Response, Error> {
    let (Some(person), Some(key)) = (access.person(), terminal.key()) else {
        return Err(Error::forbidden());
    };
    let now = api.catalog.now();
    // A token authorised from a single sign-on session expires with that session, so that a user
    // who leaves the organisation doesn't stay signed in.
    let (directory_until, sso_session) = api.catalog.read(|catalog| {
        let own = identity.secret.and_then(|own| catalog.credential(&own));
        let own = own.filter(|own| own.is_by_directory);
        (
            own.map(|own| own.valid_until),
            own.and_then(|own| *own.sso_session),
        )
    });
    let sign_in = session::NewSignIn {
        person,
        label: format!("reelmesh on {}", terminal.name),
        life: directory_until.map_or(session::TOKEN_VALID_FOR, |until| until.since(now)),
        is_by_directory: directory_until.is_some(),
        sso_session,
    };
    session::store(&api, key, sign_in).await?;
    let body = "<p>The terminal is signed in. You can close this page.</p>";
    Ok(page("Done", body).into_response())
}
