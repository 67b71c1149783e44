//! Serves `/api/v1/cluster/level`: the cluster's format level, and obstacles to raising it.

use api_types::cluster::{ClusterLevel, Obstacle};
use api_types::problem::Problem;
use axum::extract::State;
use node_cluster::format_level::begins_at;
use protocol::format_level::FormatLevel;

use crate::error::Error;
use crate::server::extract::Json;
use crate::server::local_client::Local;
use crate::state::Api;

/// Get the cluster's format level
#[utoipa::path(get, path = "/api/v1/cluster/level", tag = "nodes",
    responses((status = 200, body = ClusterLevel)))]
pub(crate) async fn level(State(api): State<Api>) -> Json<ClusterLevel> {
    Json(describe(&api))
}

/// Raise the cluster's format level
///
/// After this, nodes cannot be downgraded to an older version.
#[utoipa::path(post, path = "/api/v1/cluster/level", tag = "nodes",
    responses((status = 200, body = ClusterLevel), (status = 403, body = Problem), (status = 409, body = Problem)))]
pub(crate) async fn raise_level(
    State(api): State<Api>,
    _: Local,
) -> Result<Json<ClusterLevel>, Error> {
    let next = api.catalog.level().next();
    if next > FormatLevel::NEWEST {
        return Err(Error::conflict(
            "newest_level",
            "The cluster is already at the newest format level that this version supports.",
        ));
    }
    api.catalog.raise_level(next).await?;
    Ok(Json(describe(&api)))
}

/// Fails if the cluster's format level doesn't have `rule`, which `action` needs.
pub(crate) fn require_level(
    api: &Api,
    rule: fn(FormatLevel) -> bool,
    action: &str,
) -> Result<(), Error> {
    let level = api.catalog.level();
    if rule(level) {
        return Ok(());
    }
    let needed = FormatLevel::NEWEST;
    Err(Error::conflict(
        "format_level_too_low",
        format!(
            "{action} requires format level {needed}, but the cluster is at format level {level}. Upgrade all nodes, then run `reelmesh cluster finalise`. `reelmesh nodes ls` shows what the upgrade is waiting for."
        ),
    ))
}

fn describe(api: &Api) -> ClusterLevel {
    let level = api.catalog.level();
    let next = Some(level.next()).filter(|next| *next <= FormatLevel::NEWEST);
    let mut answer = ClusterLevel {
        level,
        next,
        possible_since: None,
        begins_at: None,
        waits_for: Vec::new(),
    };
    let Some(next) = next else { return answer };
    let waits_for = api.catalog.obstacles();
    api.catalog.read(|catalog| {
        let name = |id| catalog.node(id).map(|node| node.name.clone());
        answer.possible_since = catalog.supports_since(next);
        answer.begins_at = begins_at(catalog, api.raise_level_after);
        answer.waits_for = waits_for
            .into_iter()
            .map(|(id, why)| Obstacle {
                node: name(id).unwrap_or_else(|| id.to_string()),
                why,
            })
            .collect();
    });
    answer
}
