//! Creates the first administrator in the browser, through a link that the node prints.

use std::sync::LazyLock;

use axum::extract::{Form, Query, State};
use axum::http::{HeaderMap, StatusCode};
use axum::response::{Html, IntoResponse, Response};
use catalog::access::caller::{Actor, Caller, Principal};
use catalog::access::users::{CreateUser, Invitation, UserCommand, account_of};
use catalog::{Catalog, Command};
use protocol::api_token::Secret;
use protocol::id::{BlobHash, ProjectId, UserId};
use protocol::time::Span;
use quick_xml::escape::escape;
use serde::Deserialize;

use super::{InvitationQuery, PasswordForm, alert, choose_password, invitation_page, new_secret};
use crate::access::authenticate::SETUP;
use crate::access::sign_in_log::ClientAddress;
use crate::error::Error;
use crate::html;
use crate::state::Api;

/// The secret of this process's link. It is never stored, so a restart revokes the link.
static CODE: LazyLock<Option<Secret>> = LazyLock::new(|| new_secret().ok());

/// How long the link can still set the password if the request fails after the user was created.
const RETRY_FOR: Span = Span::from_secs(3600);

/// The path of the setup link. It works on this node only, and only until the cluster has a user.
pub fn setup_path() -> Option<String> {
    CODE.map(|code| format!("{SETUP}?code={code}"))
}

#[derive(Deserialize)]
pub(crate) struct SetupForm {
    name: String,
    #[serde(default)]
    full_name: String,
    #[serde(flatten)]
    password: PasswordForm,
}

pub(crate) async fn page(State(api): State<Api>, Query(link): Query<InvitationQuery>) -> Response {
    if api.catalog.read(Catalog::has_users) {
        return invitation_page(State(api), Query(link)).await;
    }
    match verified(&link.code) {
        Some(_) => form(&link.code, "", "", "").into_response(),
        None => outdated(),
    }
}

pub(crate) async fn submit(
    State(api): State<Api>,
    headers: HeaderMap,
    client: ClientAddress,
    Form(entered): Form<SetupForm>,
) -> Response {
    if !api.catalog.read(Catalog::has_users) {
        let code = &entered.password.code;
        let Some(hash) = verified(code) else {
            return outdated();
        };
        if let Err(error) = create(&api, hash, &entered).await {
            let page = form(
                code,
                &entered.name,
                &entered.full_name,
                &alert(&api, &error),
            );
            return (error.status(), page).into_response();
        }
    }
    choose_password(State(api), headers, client, Form(entered.password)).await
}

/// Creates the administrator, with the link as their invitation.
async fn create(api: &Api, hash: BlobHash, entered: &SetupForm) -> Result<(), Error> {
    entered.password.check()?;
    let user = UserId::from_uuid(uuid::Uuid::now_v7());
    let valid_until = api.catalog.now() + RETRY_FOR;
    let create = Command::Users(UserCommand::CreateUser(CreateUser {
        user,
        name: entered.name.trim().to_owned(),
        full_name: entered.full_name.trim().to_owned(),
        is_admin: true,
        invitation: Some(Invitation { hash, valid_until }),
    }));
    // An account that doesn't exist has permissions only while the cluster has no users. So `apply`
    // refuses this if another request was first, or if this node's replica is behind.
    let caller = Caller::Client(Actor {
        who: Principal::Account(account_of(user)),
        project: ProjectId::LIBRARY,
    });
    api.catalog.propose(caller, create).await?;
    Ok(())
}

/// The hash of `code`, if it is the secret of this process's link.
fn verified(code: &str) -> Option<BlobHash> {
    let hash = code.parse::<Secret>().ok()?.hash();
    (hash == CODE.as_ref()?.hash()).then_some(hash)
}

fn form(code: &str, name: &str, full_name: &str, message: &str) -> Html<String> {
    let body = format!(
        include_str!("setup.html"),
        message = message,
        code = escape(code),
        name = escape(name),
        full_name = escape(full_name),
    );
    Html(html::account_page("Create the first administrator", &body))
}

fn outdated() -> Response {
    let body = "<p>A node prints a new link each time it starts, and accepts only its own. Open the newest one at that node's address.</p>\
        <p>You can also run <code>reelmesh users create NAME --admin</code> on the node's machine.</p>";
    let page = html::account_page("This setup link is not valid", body);
    (StatusCode::GONE, Html(page)).into_response()
}
