//! Explains why videos and files are slow or not progressing.

use std::collections::BTreeSet;
use std::sync::Arc;

use api_types::library::video::Video;
use catalog::Catalog;
use catalog::library::video::Status;
use catalog::render::job::{Job, Kind};
use catalog::render::scheduler::{self, Forecast, View};
use coordinator::raft::scheduling::date;
use node_base::runtime::now;
use node_storage::bandwidth::limit_at;
use protocol::id::{GenerationId, NodeId, VideoId};
use protocol::time::Timestamp;

use crate::state::{Api, LiveStats};
use crate::view::job::{fetching, publishing_failure};
use crate::view::{DOWN_AFTER, busy_cpus};

/// Maximum number of slow or failing nodes that are named at once.
const REASONS_MAX: usize = 3;

/// Fills in `waiting_because`. This takes one dry run of the scheduler if any of the videos is
/// stalled, and none otherwise.
pub(crate) fn explain<'a>(
    api: &Api,
    figures: &LiveStats,
    videos: impl IntoIterator<Item = &'a mut Video>,
) {
    let mut stalled: Vec<&mut Video> = Vec::new();
    let found = api.catalog.read(|catalog| {
        for video in videos {
            let Some(jobs) = playback_jobs(catalog, video.id) else {
                continue;
            };
            match known_reasons(catalog, figures, &jobs) {
                Some(reasons) => video.waiting_because = reasons,
                None => stalled.push(video),
            }
        }
        (!stalled.is_empty()).then(|| current_view(catalog, figures))
    });
    let Some((view, due_now)) = found else { return };

    let forecast = Forecast::of(&view, due_now);
    api.catalog.read(|catalog| {
        for video in stalled {
            video.waiting_because =
                scheduler::video_waiting_because(catalog, &view, &forecast, video.id, due_now);
        }
    });
}

/// The `waiting_because` of a proxy, a subclip, a pull or a string-out that consists of `files`.
pub(crate) fn explain_files(api: &Api, files: &[GenerationId]) -> Vec<String> {
    if files.is_empty() {
        return Vec::new();
    }
    let figures = api.live.snapshot();

    let known = api.catalog.read(|catalog| {
        let jobs = files.iter().flat_map(|file| catalog.jobs_of_file(*file));
        known_reasons(catalog, &figures, &jobs.collect::<Vec<_>>())
    });

    known.unwrap_or_else(|| {
        let (view, due_now) = api.catalog.read(|catalog| current_view(catalog, &figures));
        let forecast = Forecast::of(&view, due_now);
        api.catalog.read(|catalog| {
            scheduler::files_waiting_because(catalog, &view, &forecast, files, due_now)
        })
    })
}

/// The reasons that follow from the status reports; `None` if only the scheduler can explain `jobs`.
fn known_reasons(
    catalog: &Catalog,
    figures: &LiveStats,
    jobs: &[&Arc<Job>],
) -> Option<Vec<String>> {
    let clock = now();
    let is_working = |node: NodeId| {
        let report = figures.vitals.get(&node);
        report.is_some_and(|report| report.rest.is_none() && clock.since(report.at) <= DOWN_AFTER)
    };
    let is_running = jobs
        .iter()
        .flat_map(|job| job.attempt_nodes())
        .any(is_working);

    let failures = jobs
        .iter()
        .filter_map(|job| publishing_failure(catalog, figures, job));
    let mut reasons: BTreeSet<String> = failures.collect();
    if is_running {
        reasons.extend(jobs.iter().flat_map(|job| busy_cpus(catalog, figures, job)));
        reasons.extend(jobs.iter().filter_map(|job| fetching(catalog, job, clock)));
    }

    (is_running || !reasons.is_empty()).then(|| reasons.into_iter().take(REASONS_MAX).collect())
}

/// The scheduler's view, and its time.
fn current_view(catalog: &Catalog, figures: &LiveStats) -> (View, Timestamp) {
    let clock = now();
    // Deadlines follow the catalogue's time, which may be ahead of the clock.
    let due_now = clock.max(catalog.at());
    let reports = date(Arc::clone(&figures.vitals), clock, due_now);

    let view = View::of(catalog, &reports, due_now);
    (
        view.with_site_limits(catalog, |site| limit_at(site, clock)),
        due_now,
    )
}

/// The jobs that make a video playable; `None` unless it has yet to be analysed or rendered.
fn playback_jobs(catalog: &Catalog, id: VideoId) -> Option<Vec<&Arc<Job>>> {
    let video = catalog.video(id)?;
    let is_unfinished = match video.status {
        Status::Probing | Status::Rendering => true,
        Status::Ready => video.building.is_some(),
        Status::Uploading | Status::Failed | Status::Kept => false,
    };
    // Jobs of subclips and edit proxies don't make the video playable.
    let jobs = catalog.jobs_of_video(id).filter(|job| match job.kind {
        Kind::Probe => true,
        Kind::Unit { generation, .. } => Some(generation) == video.building,
    });
    is_unfinished.then(|| jobs.collect())
}
