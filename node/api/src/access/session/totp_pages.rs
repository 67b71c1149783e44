//! The pages that follow a password form: the code, enrolment and recovery codes.

use axum::extract::{Form, State};
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::{Html, IntoResponse, Redirect, Response};
use catalog::access::sign_in_log::Method;
use node_auth::totp::parse_secret;
use protocol::id::UserId;
use quick_xml::escape::escape;
use serde::Deserialize;

use super::form_state::{FormState, key_cookie};
use super::sign_in_guard::{self, Answer, NewSession, Proof};
use super::{alert, check, set_cookie, totp};
use crate::access::return_url;
use crate::access::sign_in::{self, is_tls};
use crate::access::sign_in_log::ClientAddress;
use crate::error::Error;
use crate::html::account_page;
use crate::server::outage;
use crate::state::Api;

/// A browser's sign-in with a password.
pub(crate) struct Attempt<'a> {
    pub(crate) api: &'a Api,
    pub(crate) headers: &'a HeaderMap,
    pub(crate) client: ClientAddress,
    pub(crate) state: FormState,
}

#[derive(Deserialize)]
pub(crate) struct CodeForm {
    state: String,
    code: String,
    /// Empty unless the user is enrolling.
    #[serde(default)]
    secret: String,
}

pub(crate) async fn submit(
    State(api): State<Api>,
    headers: HeaderMap,
    client: ClientAddress,
    Form(form): Form<CodeForm>,
) -> Response {
    let Some(state) = FormState::decrypt(&form.state, &headers) else {
        let page = sign_in::page(&api, "This sign-in attempt has expired. Try again.", "");
        return (StatusCode::BAD_REQUEST, page).into_response();
    };
    let attempt = Attempt {
        api: &api,
        headers: &headers,
        client,
        state,
    };
    let answer = Answer {
        code: Some(form.code),
        secret: Some(form.secret).filter(|secret| !secret.is_empty()),
    };

    attempt.sign_in(answer).await.unwrap_or_else(|error| {
        let text = outage::text_for_page(&api, &error);
        (
            error.status(),
            sign_in::page(&api, &text, &attempt.state.next),
        )
            .into_response()
    })
}

impl Attempt<'_> {
    /// Verifies the password, and then continues like [`Self::finish`].
    pub(crate) async fn sign_in(&self, answer: Answer) -> Result<Response, Error> {
        let password = self.state.password.clone();
        let user = check(self.api, self.client, &self.state.name, password).await?;
        self.finish(user.id, Method::Password, answer).await
    }

    /// Signs in `user`, whose password is correct, or asks for their second factor.
    pub(super) async fn finish(
        &self,
        user: UserId,
        method: Method,
        answer: Answer,
    ) -> Result<Response, Error> {
        let proof = Proof::Password(method, answer.clone());
        let new = NewSession::browser(user, self.headers, self.client, proof);
        let (secret, opened) = match sign_in_guard::create(self.api, new).await {
            Ok(created) => created,
            Err(error) => return self.ask(user, &answer, error),
        };

        let next = return_url::path(&self.state.next);
        let mut response = if opened.recovery_codes.is_empty() {
            Redirect::to(&next).into_response()
        } else {
            recovery_codes(&opened.recovery_codes, &next)
        };
        set_cookie(&mut response, is_tls(self.headers), &secret);
        if answer.code.is_some() {
            key_cookie(self.headers, "").set(&mut response);
        }
        Ok(response)
    }

    /// The page that asks for a code, if one can resolve `error`.
    fn ask(&self, user: UserId, answer: &Answer, error: Error) -> Result<Response, Error> {
        let (status, message) = match error.code() {
            "totp_required" | "totp_enrolment_required" => (StatusCode::OK, String::new()),
            _ if answer.code.is_some() => (error.status(), alert(self.api, &error)),
            _ => return Err(error),
        };

        let user = sign_in_guard::user(self.api, user)?;
        // Keep the secret that the user has already scanned: after a wrong code, and after an
        // interrupted enrolment, whose repetition gives the recovery codes.
        let scanned = answer
            .secret
            .as_deref()
            .and_then(parse_secret)
            .filter(|secret| user.totp_id().is_none_or(|id| id == secret.id()));
        let (title, instructions, secret) = if user.totp.is_some() && scanned.is_none() {
            let text =
                "<p>Enter the code from your authenticator app, or one of your recovery codes.</p>";
            ("Two-factor authentication", text.to_owned(), String::new())
        } else {
            let offer = totp::offer(self.api, self.headers, &user.name, scanned)?;
            let text = format!(
                "<p>Your account needs a second factor. Scan this QR code with an authenticator app, then enter the code that the app shows.</p>\n\
                 {}\n<p>If you can't scan it, enter this key: <code id=\"secret\">{}</code></p>",
                offer.qr_svg, offer.secret
            );
            ("Set up two-factor authentication", text, offer.secret)
        };

        let (state, key) = self
            .state
            .encrypt()
            .ok_or_else(|| Error::internal("continue the sign-in", &"encryption failed"))?;
        let body = format!(
            include_str!("totp.html"),
            instructions = instructions,
            message = message,
            state = state,
            secret = secret,
        );
        let mut response = uncached_page(status, title, &body);
        key_cookie(self.headers, &key).set(&mut response);
        Ok(response)
    }
}

fn recovery_codes(codes: &[String], next: &str) -> Response {
    let body = format!(
        "<p>If you lose your authenticator app, each of these codes signs you in once. Store them in a safe place, because they won't be shown again.</p>\n\
         <ul><li><code>{}</code></li></ul>\n\
         <p><a download=\"reelmesh-recovery-codes.txt\" href=\"data:text/plain,{}%0A\">Download</a></p>\n\
         <a class=\"company\" href=\"{}\">Continue</a>",
        codes.join("</code></li><li><code>"),
        codes.join("%0A"),
        escape(next)
    );
    uncached_page(StatusCode::OK, "Save your recovery codes", &body)
}

fn uncached_page(status: StatusCode, title: &str, body: &str) -> Response {
    let headers = [(header::CACHE_CONTROL, "no-store")];
    (status, headers, Html(account_page(title, body))).into_response()
}
