//! The browser sign-in page (`/api/v1/sign-in`), which takes a password or an API token.

use axum::extract::{Form, Query, State};
use axum::http::header::{self, HeaderMap, HeaderValue};
use axum::response::{Html, IntoResponse, Redirect, Response};
use catalog::Catalog;
use catalog::access::sign_in_log::Method;
use protocol::api_token::Secret;
use quick_xml::escape::escape;
use serde::Deserialize;

use super::session::form_state::FormState;
use super::session::sign_in_guard::{self, Answer};
use super::session::totp_pages::Attempt;
use super::sign_in_log::{self, ClientAddress};
use super::{offline_sign_in, return_url, session, sso};
use crate::error::Error;
use crate::html;
use crate::server::outage;
use crate::state::Api;

/// The sign-in form: a token, or a name and a password.
#[derive(Deserialize)]
pub(crate) struct SignIn {
    #[serde(default)]
    token: String,
    #[serde(default)]
    name: String,
    #[serde(default)]
    password: String,
    #[serde(default)]
    next: String,
}

/// The redirect target after sign-in.
#[derive(Deserialize)]
pub(crate) struct NextQuery {
    #[serde(default)]
    next: String,
    /// Set by the web UI when its session has ended.
    ended: Option<String>,
}

pub(crate) async fn ask(
    State(api): State<Api>,
    headers: HeaderMap,
    Query(NextQuery { next, ended }): Query<NextQuery>,
) -> Response {
    if ended.is_some() {
        let message = "You were signed out. Sign in again to continue.";
        let mut response = page(&api, message, &next).into_response();
        session::clear_cache(&mut response);
        return response;
    }
    if sso::signs_in_automatically(&api, &headers)
        && api.catalog.read(Catalog::has_users)
        && !api.catalog.is_disconnected()
    {
        let mut response = Redirect::to(&sso::address(&next)).into_response();
        // The identity provider may be down. If the user comes back, show the password form.
        sso::stop_automatic_sign_in(&mut response);
        return response;
    }
    page(&api, "", &next).into_response()
}

/// Renders the sign-in page. If the cluster has no users, it asks only for a token.
pub(crate) fn page(api: &Api, message: &str, next: &str) -> Html<String> {
    let has_users = api.catalog.read(Catalog::has_users);
    let message = if message.is_empty() {
        let notice = offline_sign_in::notice(api).filter(|_| has_users);
        notice.map_or_else(String::new, |text| {
            format!("<p class=\"wrong\" role=\"status\">{}</p>", escape(&text))
        })
    } else {
        let text = escape(message);
        format!("<p class=\"wrong\" role=\"alert\">{text}</p>")
    };
    let alternative = if has_users && api.oidc.is_some() {
        let address = escape(sso::address(next));
        format!("<a class=\"company\" href=\"{address}\">Continue with single sign-on</a>")
    } else if has_users {
        String::new()
    } else {
        "<p>This cluster has no users yet. To create the first administrator, open the setup link \
         that the node prints when it starts.</p>"
            .to_owned()
    };
    let has_passwords = has_users && !sign_in_guard::policy(api).disable_passwords;
    let users = if has_passwords { "" } else { "hidden" };
    let open = if has_users { "" } else { "open" };
    let page = html::account_page("Sign in", include_str!("session/sign-in.html"));
    let page = page.replace("{people}", users).replace("{open}", open);
    let page = page
        .replace("{alternative}", &alternative)
        .replace("{message}", &message);
    Html(page.replace("{next}", &escape(return_url::path(next))))
}

pub(crate) async fn sign_in(
    State(api): State<Api>,
    headers: HeaderMap,
    client: ClientAddress,
    Form(form): Form<SignIn>,
) -> Response {
    let next = return_url::path(&form.next);
    let signed_in = if form.name.is_empty() {
        by_token(&api, &form.token, client).await.map(|secret| {
            let mut response = Redirect::to(&next).into_response();
            session::set_cookie(&mut response, is_tls(&headers), &secret);
            response
        })
    } else {
        let state = FormState {
            name: form.name.clone(),
            password: form.password,
            next: next.clone(),
        };
        let attempt = Attempt {
            api: &api,
            headers: &headers,
            client,
            state,
        };
        attempt.sign_in(Answer::default()).await
    };
    match signed_in {
        Ok(response) => response,
        // An API client that signs in with a token needs the error code, not an HTML page.
        Err(error) if form.name.is_empty() && !accepts_pages(&headers) => error.into_response(),
        Err(error) => {
            let text = outage::text_for_page(&api, &error);
            (error.status(), page(&api, &text, &next)).into_response()
        }
    }
}

async fn by_token(api: &Api, token: &str, client: ClientAddress) -> Result<Secret, Error> {
    let now = api.catalog.now();
    let secret = token.parse::<Secret>().ok();
    let account = api
        .catalog
        .read(|catalog| catalog.authenticate(&secret?.hash(), now));
    let Some((secret, account)) = secret.zip(account) else {
        sign_in_log::failed(api, None, Method::Token, client);
        return Err(Error::token_unknown());
    };

    sign_in_log::token_accepted(api, account, client).await;
    Ok(secret)
}

/// Whether the client accepts HTML, as a browser does.
pub(crate) fn accepts_pages(headers: &HeaderMap) -> bool {
    let accepted = headers.get(header::ACCEPT);
    accepted
        .and_then(|value| value.to_str().ok())
        .is_some_and(|kinds| kinds.contains("text/html"))
}

/// Whether the request came from a page served over TLS. Uses the `Origin` header, because TLS may
/// be terminated at a proxy.
pub(crate) fn is_tls(headers: &HeaderMap) -> bool {
    let page = headers.get(header::ORIGIN).map(HeaderValue::as_bytes);
    page.is_some_and(|origin| origin.starts_with(b"https://"))
}
