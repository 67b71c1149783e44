//! Pure: plans the pieces of queued files before any of their jobs can start.

use std::collections::BTreeSet;

use protocol::id::{GenerationId, VideoId};
use protocol::time::Timestamp;

use super::View;
use crate::Catalog;
use crate::cluster::node::Node;
use crate::render::job::{Job, Kind, Work};

/// Fills [`View::splits`], and takes the jobs out of the view that must wait for one of them, or for
/// the replacement of their file. A file that stays one job needs no command, so it starts at once.
pub(super) fn plan_files(catalog: &Catalog, view: &mut View, now: Timestamp) {
    if !catalog.level().stores_specs() {
        return;
    }

    let is_online = |node: &Node| view.nodes.get(&node.id).is_some_and(|it| it.is_fresh(now));
    let is_due = |job: &Job| job.not_before <= now && !job.is_parked && catalog.has_inputs_of(job);
    view.splits = queued_files(catalog, view)
        .into_iter()
        .filter(|file| catalog.job_of_file(*file).is_some_and(|job| is_due(job)))
        .filter_map(|file| catalog.plan_split(file, &is_online))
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
