//! Serves the cluster's certificate authority (CA), its rotation, and the HTTPS CA's certificate.

use api_types::cluster::ca::{CaStatus, OldPoolToken};
use api_types::problem::Problem;
use axum::extract::State;
use axum::http::header;
use axum::response::{IntoResponse as _, Response};
use catalog::Command;
use catalog::access::caller::Caller;
use catalog::cluster::ca::CaCommand;
use catalog::cluster::membership::ClusterCommand;
use node_base::authority::https::apple_profile;

use crate::error::Error;
use crate::server::extract::Json;
use crate::server::local_client::Local;
use crate::state::Api;

/// Get the cluster's certificate authority
#[utoipa::path(get, path = "/api/v1/cluster/ca", tag = "nodes",
    responses((status = 200, body = CaStatus), (status = 403, body = Problem)))]
pub(crate) async fn ca_status(State(api): State<Api>, _: Local) -> Json<CaStatus> {
    Json(describe(&api))
}

/// Rotate the cluster's certificate authority
///
/// Starts a rotation unless one is in progress. It continues in the background until `stage` is
/// `idle`.
#[utoipa::path(post, path = "/api/v1/cluster/ca/rotate", tag = "nodes",
    responses((status = 200, body = CaStatus), (status = 403, body = Problem), (status = 409, body = Problem)))]
pub(crate) async fn rotate_ca(
    State(api): State<Api>,
    caller: Caller,
    _: Local,
) -> Result<Json<CaStatus>, Error> {
    let rotate = Command::Cluster(ClusterCommand::Ca(CaCommand::Rotate));
    api.catalog.propose(caller, rotate).await?;
    Ok(Json(describe(&api)))
}

/// Download the HTTPS CA's certificate
///
/// Clients import it to trust nodes that have `certificate = "auto"`. Compare its fingerprint with
/// the one from `reelmesh cluster https-ca` first.
#[utoipa::path(get, path = "/api/v1/https-ca.crt", tag = "nodes",
    responses((status = 200, content(("application/x-pem-file"))), (status = 404, body = Problem)))]
pub(crate) async fn https_ca(State(api): State<Api>) -> Result<Response, Error> {
    let ca = api.catalog.read(|catalog| catalog.ca().https.clone());
    let ca = ca.ok_or_else(|| Error::route_not_found("/api/v1/https-ca.crt"))?;
    let headers = [
        (header::CONTENT_TYPE, "application/x-pem-file"),
        (
            header::CONTENT_DISPOSITION,
            "attachment; filename=\"reelmesh-ca.crt\"",
        ),
        (header::CACHE_CONTROL, "no-cache"),
    ];
    Ok((headers, ca.certificate_pem).into_response())
}

/// Download the HTTPS CA as a profile for iPhones and iPads
///
/// The configuration profile contains only the certificate of `/https-ca.crt`, and isn't signed.
#[utoipa::path(get, path = "/api/v1/https-ca.mobileconfig", tag = "nodes",
    responses((status = 200, content(("application/x-apple-aspen-config"))), (status = 404, body = Problem)))]
pub(crate) async fn https_ca_profile(State(api): State<Api>) -> Result<Response, Error> {
    let ca = api.catalog.read(|catalog| catalog.ca().https.clone());
    let ca = ca.ok_or_else(|| Error::route_not_found("/api/v1/https-ca.mobileconfig"))?;
    let profile = apple_profile(&ca.certificate_pem)
        .map_err(|error| Error::internal("read the HTTPS CA", &error))?;

    // Safari would save an attachment as a file, instead of offering to install it.
    let headers = [
        (header::CONTENT_TYPE, "application/x-apple-aspen-config"),
        (
            header::CONTENT_DISPOSITION,
            "inline; filename=\"reelmesh-ca.mobileconfig\"",
        ),
        (header::CACHE_CONTROL, "no-cache"),
    ];
    Ok((headers, profile).into_response())
}

fn describe(api: &Api) -> CaStatus {
    let fingerprint = api.membership.read().authority.to_string();
    api.catalog.without_local_view().read(|catalog| {
        let holders = catalog.ca_key_holders().into_iter();
        let holders = holders.filter_map(|id| catalog.node(id));
        let nodes = catalog.nodes_delaying_rotation().into_iter();
        let tokens = catalog.tokens_delaying_rotation().into_iter();
        let tokens = tokens.map(|(pool, hash)| OldPoolToken {
            id: hash.short(),
            pool: pool.to_owned(),
        });
        let https = catalog.ca().https.as_ref();
        CaStatus {
            fingerprint,
            stage: catalog.ca().stage.as_str().to_owned(),
            rotated_at: catalog.ca().rotated_at,
            key_holders: holders.map(|node| node.name.clone()).collect(),
            waiting_for_nodes: nodes.map(|node| node.name.clone()).collect(),
            waiting_for_tokens: tokens.collect(),
            https_names: https.map(|ca| ca.names.clone()).unwrap_or_default(),
        }
    })
}
