//! Logs sign-ins: successful ones in the audit log, and failed ones in the node's log and metrics.
//!
//! Any client can cause a failure, so a failure never writes to the Raft log.

use std::convert::Infallible;
use std::net::IpAddr;

use api_types::access::audit::AuditSignIn;
use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use axum::http::{Extensions, HeaderMap};
use catalog::access::caller::{Caller, Principal};
use catalog::access::sign_in_log::{Method, SignInDetails};
use catalog::access::users::UserCommand;
use catalog::{Catalog, Command};
use protocol::id::{BlobHash, UserId};
use tracing::field::display;
use tracing::{info, warn};

use super::audit_log::name_of;
use crate::server::local_client::Peer;
use crate::state::Api;

/// Where a request comes from.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct ClientAddress {
    /// `None` for the local socket.
    pub(crate) peer: Option<IpAddr>,
    /// The last address in `X-Forwarded-For`, which the nearest proxy has added.
    pub(crate) forwarded: Option<IpAddr>,
}

impl ClientAddress {
    pub(crate) fn of(headers: &HeaderMap, extensions: &Extensions) -> Self {
        let peer = match extensions.get::<Peer>() {
            Some(Peer::Network(address)) => Some(address.ip().to_canonical()),
            Some(Peer::Socket) | None => None,
        };
        let list = headers.get_all("x-forwarded-for").iter().next_back();
        let last = list.and_then(|list| list.to_str().ok()?.rsplit(',').next());
        let forwarded = last.and_then(|address| address.trim().parse().ok());
        Self { peer, forwarded }
    }
}

impl<S: Sync> FromRequestParts<S> for ClientAddress {
    type Rejection = Infallible;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, Infallible> {
        Ok(Self::of(&parts.headers, &parts.extensions))
    }
}

/// The details for the audit log.
pub(crate) fn details(api: &Api, method: Method, client: ClientAddress) -> SignInDetails {
    SignInDetails {
        method: method.name().to_owned(),
        address: client.peer.map(|address| address.to_string()),
        forwarded_for: client.forwarded.map(|address| address.to_string()),
        node: api.catalog.node(),
        offline_at: None,
    }
}

/// Writes a sign-in to the node's log. The audit log gets its entry together with the session.
pub(crate) fn succeeded(api: &Api, user: UserId, method: Method, client: ClientAddress) {
    log_success(&username(api, user).unwrap_or_default(), method, client);
}

/// Logs and counts a refused sign-in. It takes an id instead of the name that was entered, because
/// users sometimes type their password there.
pub(crate) fn failed(api: &Api, user: Option<UserId>, method: Method, client: ClientAddress) {
    node_telemetry::metrics::sign_in_failed(method);

    let user = user.and_then(|id| username(api, id));
    let address = client
        .peer
        .map_or_else(String::new, |address| address.to_string());
    let forwarded_for = client.forwarded.map(display);
    warn!(
        address,
        forwarded_for,
        method = method.name(),
        user = user.as_deref(),
        "sign-in failed"
    );
}

/// Logs that a token was entered on the sign-in page. The token works without that page too, so a
/// missing majority doesn't prevent the sign-in.
pub(super) async fn token_accepted(api: &Api, account: BlobHash, client: ClientAddress) {
    let name = api
        .catalog
        .read(|catalog| name_of(catalog, &Principal::Account(account)));
    log_success(&name, Method::Token, client);

    if api.catalog.read(Catalog::has_users) && !api.catalog.is_disconnected() {
        let details = Box::new(details(api, Method::Token, client));
        let command = Command::Users(UserCommand::TokenSignIn { account, details });
        if let Err(error) = api.catalog.propose(Caller::Node, command).await {
            warn!(%error, "cannot record a sign-in in the audit log");
        }
    }
}

fn log_success(user: &str, method: Method, client: ClientAddress) {
    let address = client
        .peer
        .map_or_else(String::new, |address| address.to_string());
    let forwarded_for = client.forwarded.map(display);
    info!(
        address,
        forwarded_for,
        method = method.name(),
        user,
        "signed in"
    );
}

fn username(api: &Api, id: UserId) -> Option<String> {
    api.catalog
        .read(|catalog| catalog.user(id).map(|user| user.name.clone()))
}

pub(super) fn shown(catalog: &Catalog, details: &SignInDetails) -> AuditSignIn {
    let node = catalog.node(details.node);
    AuditSignIn {
        method: details.method.clone(),
        address: details.address.clone(),
        forwarded_for: details.forwarded_for.clone(),
        node: node.map_or_else(
            || format!("node {}", details.node),
            |node| node.name.clone(),
        ),
        offline_at: details.offline_at,
    }
}

pub(super) fn sentence(who: &str, sign_in: &AuditSignIn) -> String {
    let method = Method::named(&sign_in.method).map_or("with another method", Method::text);
    let address = sign_in.address.as_deref().unwrap_or("the local socket");

    let mut parts = vec![format!("{who} signed in {method} from {address}")];
    if let Some(client) = &sign_in.forwarded_for {
        parts.push(format!("(forwarded for {client})"));
    }
    if let Some(at) = sign_in.offline_at {
        parts.push(format!("at {at}, while {} was disconnected", sign_in.node));
    }
    parts.join(" ")
}
