//! Serves `/api/v1/cluster/level`: the cluster's format level, and obstacles to raising it.

use axum::extract::State;
use node_core::cluster::format_level::begins_at;
use protocol::cluster::format_level::FormatLevel;
use protocol::http::cluster::{ClusterLevel, Obstacle};
use protocol::http::problem::Problem;

use super::node;
use crate::error::Error;
use crate::server::local_client::Local;
use crate::state::Api;

/// Get the cluster's format level
#[utoipa::path(get, path = "/api/v1/cluster/level", tag = "nodes",
    responses((status = 200, body = ClusterLevel)))]
pub(crate) async fn level(State(api): State<Api>) -> axum::Json<ClusterLevel> {
    axum::Json(describe(&api))
}

/// Raise the cluster's format level
///
/// After this, nodes cannot be downgraded to an older version.
#[utoipa::path(post, path = "/api/v1/cluster/level", tag = "nodes",
    responses((status = 200, body = ClusterLevel), (status = 403, body = Problem), (status = 409, body = Problem)))]
pub(crate) async fn raise_level(
    State(api): State<Api>,
    _: Local,
) -> Result<axum::Json<ClusterLevel>, Error> {
    let next = api.catalog.level().next();
    if next > FormatLevel::NEWEST {
        return Err(Error::conflict(
            "newest_level",
            "The cluster is already at the newest format level that this version supports.",
        ));
    }
    api.catalog.raise_level(next).await?;
    Ok(axum::Json(describe(&api)))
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
    let mut waits_for = api.catalog.obstacles();
    // Add the nodes that are down. Only the leader knows which Raft members respond, so use the
    // status reports, which every node receives.
    for node in node::all(api) {
        if node.state != "up" && waits_for.iter().all(|(id, _)| *id != node.id) {
            waits_for.push((node.id, format!("{} is not responding", node.name)));
        }
    }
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
