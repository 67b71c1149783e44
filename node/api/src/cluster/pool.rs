//! Serves `/api/v1/pools`: worker pools, their tokens and their workers.

use std::collections::BTreeSet;

use api_types::Page;
use api_types::cluster::node::Node;
use api_types::cluster::pool::{ChangePool, CreatePoolToken, NewPoolToken, Pool};
use api_types::problem::Problem;
use axum::extract::{Path, State};
use axum::http::StatusCode;
use catalog::access::caller::Caller;
use catalog::cluster::pool::{self, PoolCommand};
use catalog::{Catalog, Command};
use node_base::runtime::now;
use protocol::id::ProjectId;
use protocol::time::{Span, Timestamp};

use super::{membership, node};
use crate::access::permissions::Access;
use crate::error::Error;
use crate::server::extract::Json;
use crate::server::local_client::Local;
use crate::state::Api;
use crate::view;

/// The expiry written into a token that doesn't expire: the start of the year 9999.
const NEVER: Timestamp = Timestamp::from_millis(253_370_764_800_000);
/// Maximum lifetime of a token that expires, in days.
const VALID_MAX_DAYS: u64 = 3650;

/// List worker pools with their demand
#[utoipa::path(get, path = "/api/v1/pools", tag = "pools",
    responses((status = 200, body = Page<Pool>)))]
pub(crate) async fn list(State(api): State<Api>, access: Access) -> Json<Page<Pool>> {
    let pools = all(&api).into_iter();
    let items = pools.map(|pool| view::visible_pool(pool, &access.0));
    Json(Page::of_all(items.collect()))
}

/// Get a worker pool with its demand
///
/// An autoscaler can poll `workers_wanted` with any API token.
#[utoipa::path(get, path = "/api/v1/pools/{name}", tag = "pools",
    params(("name" = String, Path)),
    responses((status = 200, body = Pool), (status = 404, body = Problem)))]
pub(crate) async fn one(
    State(api): State<Api>,
    access: Access,
    Path(name): Path<String>,
) -> Result<Json<Pool>, Error> {
    shown(&api, &access, &name).map(Json)
}

/// List the workers of a pool
#[utoipa::path(get, path = "/api/v1/pools/{name}/workers", tag = "pools",
    params(("name" = String, Path)),
    responses((status = 200, body = Page<Node>), (status = 404, body = Problem)))]
pub(crate) async fn workers(
    State(api): State<Api>,
    access: Access,
    Path(name): Path<String>,
) -> Result<Json<Page<Node>>, Error> {
    find(&api, &name)?;
    let workers = node::matching(&api, |catalog, node| {
        let worker = catalog.pool_worker(node.id);
        worker.is_some_and(|worker| worker.pool == name)
    });

    let names = node::FileNames::of(&api);
    let workers = workers.into_iter().map(|it| names.shown(it, &access.0));
    Ok(Json(Page::of_all(workers.collect())))
}

/// Change a worker pool
#[utoipa::path(patch, path = "/api/v1/pools/{name}", tag = "pools",
    params(("name" = String, Path)), request_body = ChangePool,
    responses((status = 200, body = Pool), (status = 403, body = Problem), (status = 404, body = Problem), (status = 409, body = Problem), (status = 422, body = Problem)))]
pub(crate) async fn change(
    State(api): State<Api>,
    caller: Caller,
    _: Local,
    access: Access,
    Path(name): Path<String>,
    Json(request): Json<ChangePool>,
) -> Result<Json<Pool>, Error> {
    find(&api, &name)?;
    let change = api
        .catalog
        .read(|catalog| checked(catalog, &access, &name, request))?;
    propose(&api, caller, PoolCommand::ChangePool(change)).await?;
    shown(&api, &access, &name).map(Json)
}

/// Remove a worker pool with its tokens and workers
#[utoipa::path(delete, path = "/api/v1/pools/{name}", tag = "pools",
    params(("name" = String, Path)),
    responses((status = 204), (status = 403, body = Problem), (status = 404, body = Problem)))]
pub(crate) async fn remove(
    State(api): State<Api>,
    caller: Caller,
    _: Local,
    Path(name): Path<String>,
) -> Result<StatusCode, Error> {
    find(&api, &name)?;
    propose(&api, caller, PoolCommand::RemovePool { pool: name }).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Create a pool token
///
/// The pool is created too if it doesn't exist. The settings of an existing pool never change.
#[utoipa::path(post, path = "/api/v1/pools/{name}/tokens", tag = "pools",
    params(("name" = String, Path)), request_body = CreatePoolToken,
    responses((status = 201, body = NewPoolToken), (status = 403, body = Problem), (status = 404, body = Problem), (status = 409, body = Problem), (status = 422, body = Problem)))]
pub(crate) async fn create_token(
    State(api): State<Api>,
    caller: Caller,
    _: Local,
    access: Access,
    Path(name): Path<String>,
    Json(request): Json<CreatePoolToken>,
) -> Result<(StatusCode, Json<NewPoolToken>), Error> {
    let valid_for = request.valid_for_s.map(lifetime).transpose()?;
    // A lagging replica might not know that the pool exists.
    api.catalog.linearize().await?;
    let me = api.catalog.node();
    let pool = api.catalog.read(|catalog| {
        let mut change = checked(catalog, &access, &name, request.pool)?;
        match catalog.pool(&name) {
            Some(existing) if differs(existing, &change) => return Err(pool_exists(&name)),
            None if change.site.is_none() => {
                change.site = catalog.node(me).map(|node| node.site.clone());
            }
            _ => {}
        }
        Ok(change)
    })?;
    // Use the wall clock, because a worker compares the expiry with its own clock.
    let expires_at = valid_for.map(|span| api.catalog.time_of_day() + span);
    let mut token = membership::new_token(&api, expires_at.unwrap_or(NEVER))?;
    let create = PoolCommand::CreateToken {
        pool,
        token: token.hash(),
        expires_at: valid_for.map(|span| api.catalog.now() + span),
    };
    propose(&api, caller, create).await?;
    // The warnings about a token rely on it listing exactly the recorded addresses.
    let recorded = find(&api, &name)?.tokens.remove(&token.hash());
    if let Some(recorded) = recorded.filter(|recorded| !recorded.addresses.is_empty()) {
        token.addresses = recorded.addresses;
    }
    let made = NewPoolToken {
        token: token.to_string(),
        id: token.hash().short(),
        pool: name,
        expires_at,
    };
    Ok((StatusCode::CREATED, Json(made)))
}

/// Revoke a pool token and remove the workers that joined with it
#[utoipa::path(delete, path = "/api/v1/pools/{name}/tokens/{id}", tag = "pools",
    params(("name" = String, Path), ("id" = String, Path)),
    responses((status = 204), (status = 403, body = Problem), (status = 404, body = Problem)))]
pub(crate) async fn revoke_token(
    State(api): State<Api>,
    caller: Caller,
    _: Local,
    Path((name, id)): Path<(String, String)>,
) -> Result<StatusCode, Error> {
    let mut hashes = find(&api, &name)?.tokens.into_keys();
    let token = hashes.find(|hash| hash.short() == id);
    let token = token.ok_or_else(|| Error::token_not_found(&id))?;
    propose(&api, caller, PoolCommand::RevokeToken { pool: name, token }).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// All pools. Pass each through [`view::visible_pool`] before a client gets it.
pub(crate) fn all(api: &Api) -> Vec<Pool> {
    let figures = api.live.snapshot();
    api.catalog
        .read(|catalog| view::pools(catalog, &figures, now()))
}

fn shown(api: &Api, access: &Access, name: &str) -> Result<Pool, Error> {
    let pool = all(api).into_iter().find(|pool| pool.name == name);
    let pool = pool.ok_or_else(|| Error::pool_not_found(name))?;
    Ok(view::visible_pool(pool, &access.0))
}

fn find(api: &Api, name: &str) -> Result<pool::Pool, Error> {
    let pool = api.catalog.read(|catalog| catalog.pool(name).cloned());
    pool.ok_or_else(|| Error::pool_not_found(name))
}

async fn propose(api: &Api, caller: Caller, command: PoolCommand) -> Result<(), Error> {
    let command = Command::Pool(command);
    api.catalog.propose(caller, command).await?;
    Ok(())
}

fn lifetime(seconds: u64) -> Result<Span, Error> {
    if (1..=VALID_MAX_DAYS * 86_400).contains(&seconds) {
        return Ok(Span::from_secs(seconds));
    }
    Err(Error::bad_request(
        "bad_span",
        format!(
            "A pool token's lifetime must be between 1 second and {VALID_MAX_DAYS} days. Leave it out for a token that doesn't expire."
        ),
    ))
}

/// Converts a request into a change. A project that the caller can't see is reported as missing,
/// and stays in the pool's list if it is already there.
fn checked(
    catalog: &Catalog,
    access: &Access,
    name: &str,
    request: ChangePool,
) -> Result<pool::ChangePool, Error> {
    let mut projects: Option<BTreeSet<ProjectId>> = request.projects.map(BTreeSet::from_iter);
    if let Some(ids) = projects.as_mut().filter(|ids| !ids.is_empty()) {
        let exists = |id: ProjectId| catalog.project(id).is_some();
        if let Some(id) = ids.iter().find(|id| !exists(**id) || !access.0.sees(**id)) {
            return Err(Error::project_not_found(id));
        }
        let current = catalog.pool(name).and_then(|pool| pool.projects.as_ref());
        let current = current.into_iter().flatten().copied();
        ids.extend(current.filter(|id| exists(*id) && !access.0.sees(*id)));
    }
    Ok(pool::ChangePool {
        name: name.to_owned(),
        site: request.site,
        projects,
        workers_max: request.max_workers,
        speech_demand: request.speech_demand,
    })
}

/// Whether `change` would alter `pool`.
fn differs(pool: &pool::Pool, change: &pool::ChangePool) -> bool {
    let projects = change
        .projects
        .as_ref()
        .map(|ids| (!ids.is_empty()).then_some(ids));
    change.site.as_ref().is_some_and(|site| *site != pool.site)
        || change
            .speech_demand
            .is_some_and(|is_on| is_on != pool.speech_demand)
        || projects.is_some_and(|ids| ids != pool.projects.as_ref())
        || change
            .workers_max
            .is_some_and(|max| max != pool.workers_max.unwrap_or(0))
}

fn pool_exists(name: &str) -> Error {
    Error::conflict(
        "pool_exists",
        format!(
            "Pool {name:?} already exists with different settings, which apply to all its tokens. Create the token without settings, or change the pool first with `reelmesh pools set`."
        ),
    )
}
