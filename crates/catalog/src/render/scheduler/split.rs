//! Pure: plans the pieces of queued files before any of their jobs can start.

use std::collections::{BTreeMap, BTreeSet};

use protocol::cluster::node_status::StatusReport;
use protocol::id::{GenerationId, NodeId, VideoId};
use protocol::time::Timestamp;

use super::View;
use crate::Catalog;
use crate::cluster::node::Node;
use crate::render::job::{Job, Kind, Work};

/// Fills [`View::splits`], and takes the jobs out of the view that must wait for one of them, or for
/// the replacement of their file. A file that stays one job needs no command, so it starts at once.
pub(super) fn plan_files(
    catalog: &Catalog,
    reports: &BTreeMap<NodeId, StatusReport>,
    view: &mut View,
    now: Timestamp,
) {
    if !catalog.level().stores_specs() {
        return;
    }

    let is_online = |node: &Node| view.nodes.get(&node.id).is_some_and(|it| it.is_fresh(now));
    let is_due = |job: &Job| job.not_before <= now && !job.is_parked && catalog.has_inputs_of(job);
    let far_sites = far_sites(catalog, reports);
    view.splits = queued_files(catalog, view)
        .into_iter()
        .filter(|file| catalog.job_of_file(*file).is_some_and(|job| is_due(job)))
        .filter_map(|file| catalog.plan_split(file, &is_online, &far_sites))
        .collect();

    // A ladder waits too if a proxy is about to share its decode.
    let mut held: BTreeSet<GenerationId> = BTreeSet::new();
    for plan in &view.splits {
        held.insert(plan.file);
        held.extend(catalog.ladder_to_share(plan.file).map(|ladder| ladder.id));
    }
    view.waiting.retain(|id, _| {
        catalog.job(*id).is_some_and(|job| {
            let is_held =
                matches!(job.kind, Kind::Unit { generation, .. } if held.contains(&generation));
            !is_held && catalog.has_inputs_of(job)
        })
    });
}

/// The sites with a node that transfers files to and from the origin only through other sites.
fn far_sites<'a>(
    catalog: &'a Catalog,
    reports: &BTreeMap<NodeId, StatusReport>,
) -> BTreeSet<&'a str> {
    let far_site = |report: &StatusReport| {
        let (site, through) = (&catalog.node(report.node)?.site, &report.origin.through);
        let is_local_relay = |node: &Node| node.site == *site && through.contains(&node.name);
        let is_far = !through.is_empty() && !catalog.permanent_members().any(is_local_relay);
        is_far.then_some(site.as_str())
    };
    reports.values().filter_map(far_site).collect()
}

/// The files whose jobs are in the view, and the proxies of the ladders in it. Those can be far back in
/// the queue.
fn queued_files(catalog: &Catalog, view: &View) -> BTreeSet<GenerationId> {
    let pieces = view.waiting.values().filter(|job| job.work == Work::Piece);
    let videos: BTreeSet<VideoId> = pieces.map(|job| job.video).collect();
    let proxies = videos
        .into_iter()
        .flat_map(|id| catalog.proxies_of_video(id));

    let jobs = view.waiting.keys().filter_map(|id| catalog.job(*id));
    jobs.filter_map(|job| catalog.file_of_job(job))
        .chain(proxies.filter_map(|proxy| proxy.rendering))
        .collect()
}
