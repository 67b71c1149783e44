//! Serves `/api/v1/nodes`: the nodes of the cluster.

use std::collections::BTreeMap;

use api_types::Page;
use api_types::cluster::node::Node;
use api_types::job::RunningJob;
use api_types::problem::Problem;
use axum::extract::{Path, State};
use catalog::Catalog;
use catalog::access::users::Permissions;
use catalog::cluster::node::Node as NodeRecord;
use node_base::runtime::now;
use protocol::id::{NodeId, ProjectId};

use crate::access::permissions::Access;
use crate::error::Error;
use crate::server::extract::Json;
use crate::state::Api;
use crate::view::{self, Observer};

/// List all nodes
///
/// Pool workers are listed by `GET /pools/{name}/workers` instead.
#[utoipa::path(get, path = "/api/v1/nodes", tag = "nodes",
    responses((status = 200, body = Page<Node>)))]
pub(crate) async fn list(State(api): State<Api>, access: Access) -> Json<Page<Node>> {
    let names = FileNames::of(&api);
    let items: Vec<Node> = all(&api)
        .into_iter()
        .map(|node| names.shown(node, &access.0))
        .collect();
    Json(Page::of_all(items))
}

/// Get a node or a pool worker
#[utoipa::path(get, path = "/api/v1/nodes/{name}", tag = "nodes",
    params(("name" = String, Path)),
    responses((status = 200, body = Node), (status = 404, body = Problem)))]
pub(crate) async fn one(
    State(api): State<Api>,
    access: Access,
    Path(name): Path<String>,
) -> Result<Json<Node>, Error> {
    shown(&api, &access, &name).map(Json)
}

/// File names in the status of the nodes. Each account only sees those in its own projects.
#[derive(Debug, Clone)]
pub(crate) struct FileNames {
    me: NodeId,
    /// Videos whose original is damaged on this node's disk.
    damaged: Vec<(ProjectId, String)>,
    /// The jobs of each node that has any, without on-demand renders.
    running: BTreeMap<NodeId, Vec<(ProjectId, RunningJob)>>,
}

impl FileNames {
    pub(crate) fn of(api: &Api) -> Self {
        let damaged = api.blobs.damaged().borrow().clone();
        let damaged = api.catalog.read(|catalog| {
            let videos = damaged.iter().flat_map(|hash| catalog.videos_of_blob(hash));
            videos
                .map(|video| (video.project, video.filename.clone()))
                .collect()
        });
        Self {
            me: api.catalog.node(),
            damaged,
            running: running_jobs(api),
        }
    }

    /// Whether `node` contains file names, and so has to be filtered for each account.
    pub(crate) fn are_in(&self, node: &Node) -> bool {
        let has_watches = node.watches.as_ref().is_some_and(|all| !all.is_empty());
        has_watches
            || self.running.contains_key(&node.id)
            || node.id == self.me && !self.damaged.is_empty()
    }

    /// Returns `node` with only the file names that `permissions` allow.
    pub(crate) fn shown(&self, node: Node, permissions: &Permissions) -> Node {
        // A watched folder may have files for any project.
        let sees_watches = permissions.is_admin || permissions.sees_all();
        let damaged = self.damaged.iter();
        let damaged =
            damaged.filter(|(project, _)| node.id == self.me && permissions.sees(*project));
        let running = self.running.get(&node.id).map_or(&[][..], Vec::as_slice);
        let seen = running
            .iter()
            .filter(|(project, _)| permissions.sees(*project));
        let running_jobs: Vec<RunningJob> = seen.map(|(_, job)| job.clone()).collect();

        Node {
            hidden_jobs: (running.len() - running_jobs.len()) as u64,
            running_jobs,
            damaged_originals: damaged.map(|(_, name)| name.clone()).collect(),
            watches: node
                .watches
                .map(|all| if sees_watches { all } else { Vec::new() }),
            ..node
        }
    }
}

fn running_jobs(api: &Api) -> BTreeMap<NodeId, Vec<(ProjectId, RunningJob)>> {
    let figures = api.live.snapshot();
    api.catalog.read(|catalog| {
        let mut running: BTreeMap<NodeId, Vec<_>> = BTreeMap::new();
        for job in catalog.running_jobs().filter(|job| !job.is_on_demand()) {
            let Some(video) = catalog.video(job.video) else {
                continue;
            };
            for node in job.attempt_nodes() {
                let body = view::job::running_job(catalog, &figures, job, &video.filename);
                running.entry(node).or_default().push((video.project, body));
            }
        }
        running
    })
}

pub(crate) fn shown(api: &Api, access: &Access, name: &str) -> Result<Node, Error> {
    let found = matching(api, |_, node| node.name == name).pop();
    let mut node = found.ok_or_else(|| Error::node_not_found(name))?;
    let online = api.live.reachable();
    api.catalog.read(|catalog| {
        node.sole_originals = Some(catalog.sole_copies(node.id) as u64);
        node.removal = Some(catalog.removal(node.id, &|id| online.contains(&id)));
    });
    if let Some(removal) = &mut node.removal
        && removal.originals_to_copy > 0
    {
        let others = all(api).into_iter().filter(|other| other.name != name);
        removal
            .warnings
            .extend(others.filter_map(|other| copy_obstacle(&other)));
    }
    if let Some(removal) = &mut node.removal
        && let Some(reason) = super::origin_move::needed_because(api, name)
    {
        removal.is_safe = false;
        removal.warnings.push(reason);
    }
    Ok(FileNames::of(api).shown(node, &access.0))
}

/// Why `node` may be unable to take the originals of a draining node, as a sentence.
fn copy_obstacle(node: &Node) -> Option<String> {
    if node.role == "worker" || node.draining {
        return None;
    }
    if node.state != "up" {
        return Some(format!("Node {} is offline.", node.name));
    }
    let (free_bytes, reserve_bytes) = node.disk_free_bytes.zip(node.disk_reserve_bytes)?;
    (free_bytes < reserve_bytes.saturating_mul(2))
        .then(|| format!("Node {} is low on disk space.", node.name))
}

/// All nodes except pool workers, without their [`FileNames`]. Not paginated: a
/// cluster has a thousand nodes at most.
pub(crate) fn all(api: &Api) -> Vec<Node> {
    matching(api, |_, node| !node.id.is_pool_worker())
}

/// The nodes and pool workers that pass `filter`.
pub(super) fn matching(api: &Api, filter: impl Fn(&Catalog, &NodeRecord) -> bool) -> Vec<Node> {
    let figures = api.live.snapshot();
    let last_backup_at = *api.last_backup.borrow();
    let observer = Observer {
        last_backup_at,
        me: api.catalog.node(),
        leader: api.catalog.leader(),
        now: now(),
        due_now: api.catalog.now(),
        members: &api.catalog.members(),
        restart_obstacles: &api.catalog.restart_obstacles(),
        pages: &api.pages,
    };
    api.catalog.read(|catalog| {
        catalog
            .members()
            .filter(|node| filter(catalog, node))
            .map(|node| view::node(catalog, &figures, observer, node))
            .collect()
    })
}
