//! Explains why videos are not progressing.

use std::sync::Arc;

use catalog::Catalog;
use catalog::library::video::Status;
use catalog::render::job::Kind;
use catalog::render::scheduler::{self, Forecast, View};
use coordinator::raft::scheduling::date;
use node_base::runtime::now;
use node_core::link::limit_at;
use protocol::http::library::video::Video;
use protocol::id::{NodeId, VideoId};

use crate::state::{Api, LiveStats};
use crate::view::DOWN_AFTER;

/// Fills in `waiting_because`. This takes one dry run of the scheduler if any of the videos is
/// stalled, and none otherwise.
pub(crate) fn explain<'a>(
    api: &Api,
    figures: &LiveStats,
    videos: impl IntoIterator<Item = &'a mut Video>,
) {
    let clock = now();
    let is_working = |node: NodeId| {
        let report = figures.vitals.get(&node);
        report.is_some_and(|report| report.rest.is_none() && clock.since(report.at) <= DOWN_AFTER)
    };
    let mut stalled: Vec<&mut Video> = Vec::new();
    let found = api.catalog.read(|catalog| {
        let videos = videos.into_iter();
        stalled.extend(videos.filter(|video| is_stalled(catalog, video.id, is_working)));
        if stalled.is_empty() {
            return None;
        }
        // Deadlines follow the catalogue's time, which may be ahead of the clock.
        let due_now = clock.max(catalog.at());
        let reports = date(Arc::clone(&figures.vitals), clock, due_now);
        let view = View::of(catalog, &reports, due_now);
        Some((
            view.with_site_limits(catalog, |site| limit_at(site, clock)),
            due_now,
        ))
    });
    let Some((view, due_now)) = found else { return };
    // Outside the lock, because a read blocks writers.
    let forecast = Forecast::of(&view, due_now);
    api.catalog.read(|catalog| {
        for video in stalled {
            video.waiting_because =
                scheduler::video_waiting_because(catalog, &view, &forecast, video.id, due_now);
        }
    });
}

/// Whether a video has yet to be analysed or rendered, but no node is working on that.
fn is_stalled(catalog: &Catalog, id: VideoId, is_working: impl Fn(NodeId) -> bool) -> bool {
    let Some(video) = catalog.video(id) else {
        return false;
    };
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
    is_unfinished && !jobs.flat_map(|job| job.attempt_nodes()).any(is_working)
}
