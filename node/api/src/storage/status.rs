//! Serves `POST /api/v1/originals/status`: the progress of archiving and restoring.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use api_types::problem::Problem;
use api_types::storage::originals::{
    ArchiveState, ArchiveWait, OriginalsStatus, OriginalsStatusQuery,
};
use axum::extract::State;
use catalog::Catalog;
use catalog::archive::Wait;
use catalog::library::video::Video;
use catalog::placement::Holding;
use protocol::id::{BlobHash, NodeId, ProjectId};

use super::{archives, selection};
use crate::access::permissions::Access;
use crate::error::Error;
use crate::server::extract::Json;
use crate::state::{Api, LiveStats};
use crate::view::archive as view;

/// Time limit for catching up with the leader.
const CATCH_UP_WITHIN: Duration = Duration::from_secs(2);

/// Get the progress of archiving and restoring
///
/// Poll this until `is_working` is false. The request changes nothing.
#[utoipa::path(post, path = "/api/v1/originals/status", tag = "videos", operation_id = "originals_status",
    request_body = OriginalsStatusQuery,
    responses((status = 200, body = OriginalsStatus), (status = 409, body = Problem)))]
pub(crate) async fn status(
    State(api): State<Api>,
    access: Access,
    Json(request): Json<OriginalsStatusQuery>,
) -> Result<Json<OriginalsStatus>, Error> {
    // A replica that lacks the client's request would report that no work remains.
    let caught_up = tokio::time::timeout(CATCH_UP_WITHIN, api.catalog.linearize()).await;
    if !caught_up.is_ok_and(|result| result.is_ok()) && api.catalog.is_catching_up() {
        let detail = "This node is still catching up with the cluster. Try again in a moment.";
        return Err(Error::unavailable("starting", detail));
    }
    let found = selection::blocking(&api, move |api| find(api, &access, &request));
    found.await.map(Json)
}

fn find(
    api: &Api,
    access: &Access,
    request: &OriginalsStatusQuery,
) -> Result<OriginalsStatus, Error> {
    let archive = request.archive.as_deref();
    let scope = selection::resolve(api, access, &request.selection)?;
    if let Some(name) = archive {
        api.catalog
            .read(|catalog| catalog.archive_or_refuse(name).map(drop))?;
    }
    let is_there = |video: &Video| view::state(video, archive).is_some();
    let files = selection::files(api, access, &scope, is_there);
    let live = api.live.snapshot();
    let mut tally = Tally::new(&live);
    let mut last = None;
    selection::for_each(api, &files, |catalog, file, _| {
        // A sidecar file is listed once for each of its cards.
        if last.replace(file.id) != Some(file.id) {
            tally.add(catalog, file, archive);
        }
    });
    Ok(api.catalog.read(|catalog| tally.finish(catalog, access)))
}

/// Counts a file that the nodes keep for `reason`.
pub(super) fn count_wait(waits: &mut Vec<ArchiveWait>, reason: Option<&Wait>) {
    let text = view::wait(reason);
    match waits.iter_mut().find(|known| known.reason == text) {
        Some(known) => known.files += 1,
        None => waits.push(ArchiveWait {
            files: 1,
            reason: text,
            is_temporary: reason.is_none_or(Wait::is_temporary),
        }),
    }
}

/// The free space of each online node that can store a project's originals, and the number of
/// copies that they need. Nodes that haven't reported their disks are left out.
pub(super) fn room(
    catalog: &Catalog,
    live: &LiveStats,
    project: ProjectId,
) -> (BTreeMap<NodeId, u64>, u64) {
    let policy = catalog.policy(&Holding {
        project,
        ..Holding::default()
    });
    let online = policy
        .nodes
        .keys()
        .filter(|id| live.reachable.contains(*id));
    let reports = online.filter_map(|id| live.vitals.get(id));
    let free = reports.filter(|it| it.disk_total_bytes > 0).map(|it| {
        let bytes = it.disk_free_bytes.saturating_sub(it.disk_reserve_bytes);
        (it.node, bytes)
    });
    (free.collect(), policy.required().max(1) as u64)
}

struct Tally<'a> {
    live: &'a LiveStats,
    status: OriginalsStatus,
    /// The bytes that are done of each file that a node is transferring.
    transfers: BTreeMap<BlobHash, u64>,
    /// The archives that the remaining work needs, and the projects for which it does.
    needed: BTreeSet<(String, ProjectId)>,
    /// The size of each project's largest file whose restore hasn't started.
    largest: BTreeMap<ProjectId, u64>,
    /// Whether a file that has yet to be written is only on offline nodes.
    lacks_source: bool,
}

impl<'a> Tally<'a> {
    fn new(live: &'a LiveStats) -> Self {
        let online = live
            .vitals
            .values()
            .filter(|it| live.reachable.contains(&it.node));
        let reports = online.flat_map(|report| &report.archives);
        Self {
            live,
            status: OriginalsStatus::default(),
            transfers: reports.flat_map(|it| &it.transfers).copied().collect(),
            needed: BTreeSet::new(),
            largest: BTreeMap::new(),
            lacks_source: false,
        }
    }

    fn add(&mut self, catalog: &Catalog, file: &Video, archive: Option<&str>) {
        let done = file.blob.and_then(|blob| self.transfers.get(&blob));
        let done = done.map(|bytes| file.size_bytes.min(*bytes));
        let status = &mut self.status;
        let total = match view::state(file, archive) {
            None if catalog.stays_in_place(file) => &mut status.in_place,
            None => &mut status.not_archived,
            Some(ArchiveState::Copied) => {
                if file.stays_on_nodes() {
                    status.always_on_nodes.add_file(file.size_bytes);
                }
                &mut status.copied
            }
            Some(ArchiveState::Archived) => &mut status.archived,
            Some(ArchiveState::Damaged) => {
                if view::is_never_written(file) {
                    status.damaged_on_nodes.add_file(file.size_bytes);
                }
                &mut status.damaged
            }
            Some(ArchiveState::Waiting) => {
                let reason = catalog.wait_before_freeing(file);
                count_wait(&mut status.waiting_because, reason.as_ref());
                &mut status.waiting
            }
            Some(ArchiveState::Archiving) => {
                let due = file.archive_copies().filter(|copy| copy.is_due);
                let names = due.clone().map(|copy| (copy.archive.clone(), file.project));
                self.needed.extend(names);
                let is_online = |node: &NodeId| self.live.reachable.contains(node);
                self.lacks_source |= due.clone().any(|copy| !copy.is_intact())
                    && !catalog.holders(file).iter().any(is_online);
                status.transferred_bytes += done.unwrap_or(0);
                match done {
                    Some(_) => &mut status.copying,
                    None => &mut status.queued,
                }
            }
            Some(ArchiveState::Restoring) => {
                if let Some(bytes) = done {
                    status.transferred_bytes += bytes;
                } else {
                    let sources = file.readable_archive_copies();
                    let names = sources.map(|copy| (copy.archive.clone(), file.project));
                    self.needed.extend(names);
                    let largest = self.largest.entry(file.project).or_default();
                    *largest = file.size_bytes.max(*largest);
                }
                &mut status.restoring
            }
        };
        total.add_file(file.size_bytes);
    }

    fn finish(self, catalog: &Catalog, access: &Access) -> OriginalsStatus {
        let mut problems = BTreeSet::new();
        for (name, project) in &self.needed {
            let mut nodes = catalog.archive_nodes(name, *project);
            if !nodes.any(|node| self.live.reachable.contains(&node)) {
                problems.insert(format!(
                    "No online node at an allowed site can read the archive {name}."
                ));
            }
            let reported = archives::reported_problems(catalog, self.live, access, name);
            if access.0.is_admin {
                problems.extend(reported);
            } else if !reported.is_empty() {
                problems.insert(format!(
                    "The archive {name} has a problem. An administrator can see the details."
                ));
            }
        }
        if self.lacks_source {
            let text = "Some originals are only on offline nodes. Start these nodes to continue.";
            problems.insert(text.to_owned());
        }
        for (project, size_bytes) in &self.largest {
            let obstacle =
                catalog.restore_obstacle(*project, |node| self.live.reachable.contains(&node));
            problems.extend(obstacle.map(str::to_owned));

            let (free, _) = room(catalog, self.live, *project);
            if free.values().max().is_some_and(|most| most < size_bytes) {
                let text = "The restore is waiting for space on the nodes. Archive other originals, or add a node.";
                problems.insert(text.to_owned());
            }
        }
        let status = self.status;
        let active = [status.queued, status.copying, status.restoring];
        OriginalsStatus {
            problems: problems.into_iter().collect(),
            is_working: active.iter().any(|total| total.files > 0)
                || status.waiting_because.iter().any(|wait| wait.is_temporary),
            ..status
        }
    }
}
