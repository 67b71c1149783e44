//! Serves `/api/v1/api-tokens`.

use api_types::Page;
use api_types::access::api_token::{
    ApiToken, ChangeApiToken, CreateApiToken, NewApiToken, ReplaceSecret, TokenAccess,
};
use api_types::problem::Problem;
use axum::extract::{Path, State};
use axum::http::StatusCode;
use catalog::Command;
use catalog::access::api_token::{self, AccessCommand, SetQuota};
use catalog::access::caller::Caller;
use coordinator::raft::{self, idempotency::side_step};
use protocol::name::natural_key;
use protocol::role::AccessLevel;
use protocol::time::Span;
use tracing::warn;

use super::session::new_secret;
use crate::error::Error;
use crate::server::client_clock::ClientClock;
use crate::server::extract::Json;
use crate::server::local_client::Local;
use crate::state::Api;

/// Maximum time that a token's old secret stays valid after a rotation, in seconds.
const PREVIOUS_MAX_S: u64 = 366 * 86_400;

/// Create an API token
#[utoipa::path(post, path = "/api/v1/api-tokens", tag = "access",
    request_body = CreateApiToken,
    responses((status = 201, body = NewApiToken), (status = 403, body = Problem), (status = 409, body = Problem)))]
pub(crate) async fn create(
    State(api): State<Api>,
    caller: Caller,
    _: Local,
    clock: ClientClock,
    Json(request): Json<CreateApiToken>,
) -> Result<(StatusCode, Json<NewApiToken>), Error> {
    clock.check_future("The token's expiry", request.access.valid_until)?;

    let secret = new_secret()?;
    let create = AccessCommand::CreateToken(api_token::CreateApiToken {
        token: secret.hash(),
        name: request.name.clone(),
        quota_bytes: request.quota_bytes,
        scope: scope(&api, request.access, clock),
    });
    api.catalog.propose(caller, Command::Access(create)).await?;
    let made = NewApiToken {
        token: secret.to_string(),
        name: request.name,
    };
    Ok((StatusCode::CREATED, Json(made)))
}

/// Restrict the access of an API token
#[utoipa::path(put, path = "/api/v1/api-tokens/{name}/access", tag = "access",
    params(("name" = String, Path)), request_body = TokenAccess,
    responses((status = 204), (status = 403, body = Problem), (status = 404, body = Problem)))]
pub(crate) async fn limit(
    State(api): State<Api>,
    caller: Caller,
    _: Local,
    clock: ClientClock,
    Path(name): Path<String>,
    Json(request): Json<TokenAccess>,
) -> Result<StatusCode, Error> {
    let scope = scope(&api, request, clock);
    let set = AccessCommand::SetScope(api_token::SetScope { name, scope });
    api.catalog.propose(caller, Command::Access(set)).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Converts a token's restrictions for the catalogue. An unrestricted token gets `None`.
fn scope(api: &Api, request: TokenAccess, clock: ClientClock) -> Option<api_token::Scope> {
    let TokenAccess {
        projects,
        role,
        valid_until,
    } = request;
    let has_roles = api.catalog.level().has_token_roles();
    let role = role
        .or_else(|| has_roles.then_some(AccessLevel::Editor))
        .filter(|role| projects.is_none() && *role != AccessLevel::Manager);

    let scope = api_token::Scope {
        projects,
        valid_until: valid_until.map(|date| clock.stored(date)),
        role,
    };
    (scope != api_token::Scope::default()).then_some(scope)
}

fn access(scope: api_token::Scope, clock: ClientClock) -> TokenAccess {
    TokenAccess {
        role: scope.role_everywhere(),
        projects: scope.projects,
        valid_until: scope.valid_until.map(|date| clock.shown(date)),
    }
}

/// Rotate the secret of an API token
///
/// The token keeps its quota and its videos.
#[utoipa::path(post, path = "/api/v1/api-tokens/{name}/secret", tag = "access",
    params(("name" = String, Path)), request_body = ReplaceSecret,
    responses((status = 200, body = NewApiToken), (status = 403, body = Problem), (status = 404, body = Problem), (status = 409, body = Problem)))]
pub(crate) async fn replace_secret(
    State(api): State<Api>,
    caller: Caller,
    _: Local,
    Path(name): Path<String>,
    Json(request): Json<ReplaceSecret>,
) -> Result<Json<NewApiToken>, Error> {
    if request.previous_valid_for_s > PREVIOUS_MAX_S {
        return Err(Error::bad_request(
            "bad_span",
            format!("The previous secret can stay valid for at most {PREVIOUS_MAX_S} seconds."),
        ));
    }
    let secret = new_secret()?;
    let replace = AccessCommand::ReplaceSecret(api_token::ReplaceSecret {
        name: name.clone(),
        token: secret.hash(),
        previous_until: api.catalog.now() + Span::from_secs(request.previous_valid_for_s),
    });
    api.catalog
        .propose(caller, Command::Access(replace))
        .await?;
    Ok(Json(NewApiToken {
        token: secret.to_string(),
        name,
    }))
}

/// List API tokens with their usage
#[utoipa::path(get, path = "/api/v1/api-tokens", tag = "access",
    responses((status = 200, body = Page<ApiToken>), (status = 403, body = Problem)))]
pub(crate) async fn list(
    State(api): State<Api>,
    _: Local,
    clock: ClientClock,
) -> Result<Json<Page<ApiToken>>, Error> {
    let mut items: Vec<ApiToken> = api.catalog.read(|catalog| {
        let tokens = catalog.api_tokens().map(|token| ApiToken {
            name: token.name.clone(),
            quota_bytes: token.quota_bytes,
            used_bytes: token.used_bytes,
            created_at: token.created_at,
            access: access(token.scope().cloned().unwrap_or_default(), clock),
        });
        tokens.collect()
    });
    items.sort_by_cached_key(|token| (natural_key(&token.name), token.created_at));
    let total = u64::try_from(items.len()).unwrap_or(u64::MAX);
    Ok(Json(Page {
        items,
        next_cursor: None,
        total,
    }))
}

/// Change the quota of an API token
#[utoipa::path(patch, path = "/api/v1/api-tokens/{name}", tag = "access",
    params(("name" = String, Path)), request_body = ChangeApiToken,
    responses((status = 204), (status = 403, body = Problem), (status = 404, body = Problem)))]
pub(crate) async fn change(
    State(api): State<Api>,
    caller: Caller,
    _: Local,
    Path(name): Path<String>,
    Json(request): Json<ChangeApiToken>,
) -> Result<StatusCode, Error> {
    let change = AccessCommand::SetQuota(SetQuota {
        name,
        quota_bytes: request.quota_bytes,
    });
    api.catalog.propose(caller, Command::Access(change)).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Revoke an API token
///
/// This disables the review links, upload links and webhooks that it created.
#[utoipa::path(delete, path = "/api/v1/api-tokens/{name}", tag = "access",
    params(("name" = String, Path)),
    responses((status = 204), (status = 403, body = Problem), (status = 404, body = Problem)))]
pub(crate) async fn revoke(
    State(api): State<Api>,
    caller: Caller,
    _: Local,
    Path(name): Path<String>,
) -> Result<StatusCode, Error> {
    // No other token can resume its unfinished uploads, so they are cancelled. They are read first
    // because the catalogue drops their owner together with the token.
    let uploads = api.catalog.read(|catalog| {
        let token = catalog.named_token(&name).ok();
        token.map_or_else(Vec::new, |token| catalog.uploads_of(token.hash))
    });
    let revoke = AccessCommand::RevokeToken { name };
    api.catalog.propose(caller, Command::Access(revoke)).await?;
    // Only a node can abort an upload. The caller's permission was checked for the revocation.
    for upload in uploads {
        let abort = Command::AbortUpload { upload };
        match side_step(api.catalog.propose(Caller::Node, abort)).await {
            // The upload was completed in the meantime.
            Ok(_) | Err(raft::Error::Rejected(_)) => {}
            // The token is revoked in any case, and the upload expires by itself.
            Err(error) => warn!(%upload, %error, "cannot cancel an upload of a revoked token"),
        }
    }
    Ok(StatusCode::NO_CONTENT)
}
