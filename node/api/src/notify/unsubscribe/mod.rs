//! Handles the unsubscribe link in emails (`/api/v1/mail/stop`), without sign-in.

use axum::extract::{Query, State};
use axum::http::StatusCode;
use axum::response::{Html, IntoResponse, Response};
use catalog::Command;
use catalog::notify::NotifyCommand;
use node_notify::unsubscribe;
use protocol::id::UserId;
use protocol::role::MailChoice;
use quick_xml::escape::escape;
use serde::Deserialize;

use crate::error::Error;
use crate::state::Api;

/// Query of the unsubscribe link: a signed code that identifies the user.
#[derive(Deserialize)]
pub(crate) struct UnsubscribeQuery {
    #[serde(default)]
    code: String,
}

/// Shows a confirmation page, because email clients prefetch links.
pub(crate) async fn ask(State(api): State<Api>, Query(link): Query<UnsubscribeQuery>) -> Response {
    let Some(name) = user(&api, &link.code).map(|(_, name)| name) else {
        return unknown();
    };
    let text = format!(
        "<p><strong>{}</strong> receives email notifications about comments and approvals.</p>\n  <form method=\"post\"><button>Unsubscribe</button></form>",
        escape(&name)
    );
    page("Unsubscribe from email notifications?", &text).into_response()
}

/// Unsubscribes the user, from the confirmation page or by one-click unsubscribe (RFC 8058). The
/// request body is ignored.
pub(crate) async fn stop(
    State(api): State<Api>,
    Query(link): Query<UnsubscribeQuery>,
) -> Result<Response, Error> {
    let Some((user, _)) = user(&api, &link.code) else {
        return Ok(unknown());
    };
    let choice = MailChoice::Never;
    let choose = NotifyCommand::ChooseMail { user, choice };
    api.catalog
        .propose(
            catalog::access::caller::Caller::Node,
            Command::Notify(choose),
        )
        .await?;
    let text = "<p>You can turn email notifications back on in your <a href=\"/account\">account settings</a>.</p>";
    Ok(page("You have been unsubscribed", text).into_response())
}

fn user(api: &Api, code: &str) -> Option<(UserId, String)> {
    api.catalog.read(|catalog| {
        let id = unsubscribe::user(catalog, code)?;
        Some((id, catalog.user(id)?.name.clone()))
    })
}

fn unknown() -> Response {
    let text = "<p>Copy the whole link from the email, or turn off email notifications in your <a href=\"/account\">account settings</a>.</p>";
    let page = page("This link is not valid", text);
    (StatusCode::NOT_FOUND, page).into_response()
}

fn page(title: &str, text: &str) -> Html<String> {
    let page = include_str!("stop.html");
    Html(page.replace("{title}", title).replace("{text}", text))
}
