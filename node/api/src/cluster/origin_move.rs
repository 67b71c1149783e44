//! Serves `/api/v1/origin`: where the origin is, and moving it.
//!
//! A move names folders and URLs that nodes will access, so only the local machine can start one.

use std::sync::Arc;
use std::time::Duration;

use api_types::cluster::origin::{MoveOrigin, OriginLocation, OriginMove, OriginStatus};
use api_types::problem::Problem;
use axum::extract::State;
use axum::http::StatusCode;
use catalog::access::caller::Caller;
use catalog::cluster::membership::ClusterCommand;
use catalog::cluster::node::Role;
use catalog::cluster::origin::{Move, OriginCommand, Plan, Step};
use catalog::{Catalog, Command};
use node_base::config;
use node_publish::origin_marker;
use protocol::cluster::origin::Location;
use protocol::id::NodeId;

use crate::error::Error;
use crate::server::extract::Json;
use crate::server::local_client::Local;
use crate::state::Api;

/// An origin that is said to be lost counts as unreadable if it doesn't respond within this time.
const CHECK_TIMEOUT: Duration = Duration::from_secs(10);

/// Get the origin's location, and the progress of a move
#[utoipa::path(get, path = "/api/v1/origin", tag = "nodes",
    responses((status = 200, body = OriginStatus), (status = 403, body = Problem)))]
pub(crate) async fn origin_status(State(api): State<Api>, _: Local) -> Json<OriginStatus> {
    Json(status(&api))
}

/// Start moving the origin
///
/// The move continues in the background, also after a restart. A request for the destination of a
/// move in progress resumes it, on another node if necessary. If the origin is there already, nothing
/// is changed.
#[utoipa::path(post, path = "/api/v1/origin/move", tag = "nodes",
    request_body = MoveOrigin,
    responses((status = 202, body = OriginStatus), (status = 400, body = Problem), (status = 403, body = Problem), (status = 409, body = Problem)))]
pub(crate) async fn move_origin(
    State(api): State<Api>,
    caller: Caller,
    _: Local,
    Json(request): Json<MoveOrigin>,
) -> Result<(StatusCode, Json<OriginStatus>), Error> {
    let to = Location::from(request.to);
    api.catalog.linearize().await?;
    let origin = api.edge.origin();
    api.catalog
        .read(|catalog| check_destination(catalog, origin.location(), &to))?;

    let state = api.catalog.read(|catalog| catalog.origin().clone());
    if origin.version() != state.moved.version {
        let detail =
            "This node is still switching to the moved origin. Try again in a few seconds.";
        return Err(Error::unavailable("origin_moving", detail));
    }

    let plan = Plan {
        mover: choose_mover(&api, origin.location(), &to)?,
        from: origin.location().clone(),
        is_lost: request.lost,
        to,
    };
    // The periodic checks need some time to notice an outage, also after this node has started.
    let check = tokio::time::timeout(
        CHECK_TIMEOUT,
        origin_marker::is_mounted(&api.catalog, &origin),
    );
    let is_unreadable = origin.read_problem().is_some()
        || (request.lost && !matches!(Box::pin(check).await, Ok(Ok(true))));

    if let Some(plan) = decide(&api, plan, state.moving.as_ref(), is_unreadable)? {
        propose(&api, caller, OriginCommand::Move(Box::new(plan))).await?;
    }
    Ok((StatusCode::ACCEPTED, Json(status(&api))))
}

/// Cancel a move of the origin
///
/// The files that were copied stay at the destination. A move can't be cancelled once the cluster
/// uses the new origin.
#[utoipa::path(delete, path = "/api/v1/origin/move", tag = "nodes",
    responses((status = 204), (status = 403, body = Problem), (status = 409, body = Problem)))]
pub(crate) async fn cancel_origin_move(
    State(api): State<Api>,
    caller: Caller,
    _: Local,
) -> Result<StatusCode, Error> {
    propose(&api, caller, OriginCommand::CancelMove).await?;
    Ok(StatusCode::NO_CONTENT)
}

async fn propose(api: &Api, caller: Caller, command: OriginCommand) -> Result<(), Error> {
    let command = Command::Cluster(ClusterCommand::Origin(command));
    api.catalog.propose(caller, command).await?;
    Ok(())
}

/// Applies the checks of `cluster.toml`.
fn check_destination(catalog: &Catalog, from: &Location, to: &Location) -> Result<(), Error> {
    let invalid = |detail: String| Err(Error::bad_body(StatusCode::BAD_REQUEST, detail));
    let section = match config::Origin::default().at(to) {
        Ok(section) => section,
        Err(error) => return invalid(format!("The destination is not valid: {error}.")),
    };

    let is_server = |name: &&String| catalog.voters_and_learners().any(|it| it.name == **name);
    if let Some(name) = to.nodes.iter().find(|name| !is_server(name)) {
        let nodes = catalog.voters_and_learners().map(|node| node.name.as_str());
        return invalid(format!(
            "{name:?} is not a voter or learner. These nodes can have the origin: {}.",
            nodes.collect::<Vec<_>>().join(", ")
        ));
    }

    let is_own_disk = section.is_in_data_folder() || !to.is_shared;
    if to.url.starts_with("file://") && is_own_disk && to.host().is_none() {
        let detail = "A folder must be a share with an absolute path, or be on exactly one node.";
        return invalid(detail.to_owned());
    }

    let current = config::Origin::default().at(from);
    if current.is_ok_and(|current| current.is_nested_with(&section)) {
        return invalid(format!(
            "{to} overlaps with the current origin. Choose a place of its own."
        ));
    }

    // A worker can't take part in a move, so nothing checks that it has a mount or credentials.
    let needs_new_access = |name: &str| to.is_direct_on(name) && !from.is_direct_on(name);
    let mut workers = catalog
        .permanent_members()
        .filter(|it| it.role == Role::Worker);
    if let Some(worker) = workers.find(|it| needs_new_access(&it.name)) {
        return invalid(format!(
            "Worker {} uses the origin through other nodes, and would need access of its own. Name the nodes with access in `--nodes`.",
            worker.name
        ));
    }
    Ok(())
}

/// An online node that will access the new origin directly. One that has the old origin too is best,
/// because the files then cross the network only once.
fn choose_mover(api: &Api, from: &Location, to: &Location) -> Result<NodeId, Error> {
    let (me, online) = (api.catalog.node(), api.live.reachable());
    let mover = api.catalog.read(|catalog| {
        let nodes = catalog.voters_and_learners();
        let able = nodes.filter(|node| to.is_direct_on(&node.name) && online.contains(&node.id));
        let best = able.max_by_key(|node| (from.is_direct_on(&node.name), node.id == me));
        best.map(|node| node.id)
    });

    mover.ok_or_else(|| {
        let detail = format!("No node that can access {to} is online. Start one, and try again.");
        Error::conflict("origin_not_moved", detail)
    })
}

/// The move to begin; `None` if the cluster is doing, or has done, what `plan` asks for.
fn decide(
    api: &Api,
    plan: Plan,
    moving: Option<&Move>,
    is_unreadable: bool,
) -> Result<Option<Plan>, Error> {
    let resumed = moving.filter(|moving| moving.plan.to.is_same_storage(&plan.to));

    if let Some(Move {
        plan: begun, step, ..
    }) = resumed
        && (begun.is_lost || !plan.is_lost)
    {
        let has_mover = api.live.reachable().contains(&begun.mover);
        let plan = Plan {
            is_lost: begun.is_lost && *step != Step::Filling,
            ..plan
        };
        return Ok((!has_mover || plan.to != begun.to).then_some(plan));
    }

    let from = &plan.from;
    let is_there = plan.to.is_same_storage(from);
    let refusal = if plan.is_lost {
        if is_unreadable && !has_publisher(api, from) {
            return Ok(Some(plan));
        }
        if is_there {
            return Ok(None);
        }
        if is_unreadable {
            format!(
                "Another node still reports that it can use the origin at {from}. If the origin has only just failed, try again in a minute."
            )
        } else {
            format!(
                "The origin at {from} can be read, so it is not lost. Move it without `--lost`."
            )
        }
    } else if is_unreadable {
        format!(
            "The origin at {from} can't be read, so its files can't be copied. Start its node or mount it. If it is permanently lost, use `--lost`."
        )
    } else if !is_there {
        return Ok(Some(plan));
    } else if moving.is_some() {
        format!("The origin is at {from}, and is being moved. To keep it there, cancel that move.")
    } else if plan.to.nodes != from.nodes {
        format!(
            "The origin is already at {from}. To change which nodes access it, set `nodes` in [origin] of cluster.toml, and restart them."
        )
    } else {
        return Ok(None);
    };
    Err(Error::conflict("origin_not_moved", refusal))
}

/// Whether another online voter or learner reports that it can use the origin at `from`. The node
/// that has it doesn't count, because its last report outlives it.
fn has_publisher(api: &Api, from: &Location) -> bool {
    let (reports, online) = (Arc::clone(&api.live.vitals.borrow()), api.live.reachable());
    api.catalog.read(|catalog| {
        let nodes = catalog.voters_and_learners();
        let others = nodes
            .filter(|it| from.host() != Some(&it.name))
            .map(|it| it.id);
        let mut others = others.filter(|id| *id != api.live.node && online.contains(id));
        others.any(|id| {
            reports
                .get(&id)
                .is_some_and(|it| it.publish_problem.is_none())
        })
    })
}

fn status(api: &Api) -> OriginStatus {
    let moving = api.catalog.read(|catalog| catalog.origin().moving.clone());
    OriginStatus {
        location: OriginLocation::from(api.edge.origin().location().clone()),
        moving: moving.map(|moving| shown(api, moving)),
    }
}

fn shown(api: &Api, Move { number, plan, step }: Move) -> OriginMove {
    let (reports, online) = (Arc::clone(&api.live.vitals.borrow()), api.live.reachable());
    let report = |node: NodeId| {
        let report = reports.get(&node)?.origin.moving.as_ref();
        report.filter(|report| report.number == number && online.contains(&node))
    };

    api.catalog.read(|catalog| {
        let node = catalog.node(plan.mover).map(|node| node.name.clone());
        let node = node.unwrap_or_default();
        let offline = (!online.contains(&plan.mover))
            .then(|| format!("Node {node}, which copies the files, is offline."));
        let problems = catalog.voters_and_learners().filter_map(|node| {
            let problem = report(node.id)?.problem.as_ref()?;
            Some(format!("On node {}: {problem}.", node.name))
        });

        OriginMove {
            step: match step {
                Step::Copying => "copying",
                Step::Closing => "closing",
                Step::Filling => "filling",
            }
            .to_owned(),
            done_bytes: report(plan.mover).map_or(0, |report| report.done_bytes),
            total_bytes: report(plan.mover).map_or(0, |report| report.total_bytes),
            problems: offline.into_iter().chain(problems).collect(),
            to: plan.to.into(),
            node,
        }
    })
}

/// Why the other nodes would lose the origin or its files without the node `name`, as a sentence.
pub(super) fn needed_because(api: &Api, name: &str) -> Option<String> {
    let origin = api.edge.origin();
    let servers = &origin.location().nodes;

    let (has_others, has_other_server) = api.catalog.read(|catalog| {
        let others = || catalog.voters_and_learners().filter(|it| it.name != name);
        let is_server = others().any(|node| servers.contains(&node.name));
        (others().next().is_some(), is_server)
    });
    if servers.iter().any(|it| it == name) && has_others && !has_other_server {
        return Some(format!(
            "No other node can access the origin without node {name}. Move it first, with `reelmesh origin move`; add `--lost` if the node is lost."
        ));
    }

    let node = api.catalog.read(|catalog| {
        let mut nodes = catalog.voters_and_learners();
        nodes.find(|it| it.name == name).map(|it| it.id)
    })?;
    let reports = api.live.vitals.borrow();
    let has_copies = reports
        .get(&node)
        .is_some_and(|it| it.origin.second_copies_bytes > 0);
    (has_copies && origin.read_problem().is_some()).then(|| {
        format!("While the origin is down, node {name} has the only copies of some rendered files. Start the origin's node first, or run `reelmesh origin move --lost`.")
    })
}
