//! Collects the changes since the last round of events.

use std::collections::BTreeSet;

use catalog::editing::file::Reference;
use catalog::notify::mail::Notice;
use catalog::render::generation::Stage;
use catalog::render::job::{Job, Kind, State as JobState};
use catalog::{Catalog, Effect};
use node_base::runtime::now;
use node_render::preview::rendering;
use protocol::id::{CommentId, JobId, NodeId, ProjectId, ProxyId, SubclipId, VideoId};

use crate::state::{Api, LiveStats};
use crate::view::DOWN_AFTER;

/// Maximum number of uploads and jobs whose progress is sent in one round.
const MOVED_MAX: usize = 150;

/// Changes since the last round.
#[expect(clippy::struct_excessive_bools, reason = "each is a kind of event")]
#[derive(Debug, Default)]
pub(super) struct Changed {
    pub(super) videos: BTreeSet<VideoId>,
    pub(super) deleted: BTreeSet<(VideoId, ProjectId)>,
    pub(super) subclips: BTreeSet<SubclipId>,
    pub(super) deleted_subclips: BTreeSet<(SubclipId, VideoId)>,
    pub(super) proxies: BTreeSet<ProxyId>,
    pub(super) deleted_proxies: BTreeSet<(ProxyId, VideoId)>,
    pub(super) comments: BTreeSet<CommentId>,
    pub(super) deleted_comments: BTreeSet<(CommentId, VideoId)>,
    pub(super) bins: bool,
    pub(super) review_links: bool,
    pub(super) stringouts: bool,
    /// Notifications for individual users.
    pub(super) notices: Vec<Notice>,
    pub(super) jobs: BTreeSet<JobId>,
    pub(super) nodes: bool,
    /// Whether the periodic report of the pools is due.
    pub(super) pool_load: bool,
    /// Whether a pool was created, changed or removed.
    pub(super) pools: bool,
    pub(super) access: bool,
    pub(super) missed: bool,
}

impl Changed {
    pub(super) fn is_empty(&self) -> bool {
        self.videos.is_empty()
            && self.deleted.is_empty()
            && self.subclips.is_empty()
            && self.deleted_subclips.is_empty()
            && self.proxies.is_empty()
            && self.deleted_proxies.is_empty()
            && self.comments.is_empty()
            && self.deleted_comments.is_empty()
            && !self.bins
            && !self.review_links
            && !self.stringouts
            && self.notices.is_empty()
            && self.jobs.is_empty()
            && !self.nodes
            && !self.pool_load
            && !self.pools
            && !self.access
            && !self.missed
    }

    pub(super) fn record(&mut self, api: &Api, effect: &Effect) {
        match *effect {
            Effect::SubclipChanged(id) => {
                self.subclips.insert(id);
                self.videos.extend(
                    api.catalog
                        .read(|c| c.subclip(id).map(|subclip| subclip.video)),
                );
            }
            Effect::SubclipDeleted { subclip, video } => {
                self.subclips.remove(&subclip);
                self.deleted_subclips.insert((subclip, video));
                self.videos.insert(video);
            }
            Effect::ProxyChanged(id) => {
                self.proxies.insert(id);
                // The video's record includes the status of its proxies.
                self.videos
                    .extend(api.catalog.read(|c| c.proxy(id).map(|proxy| proxy.video)));
            }
            Effect::ProxyDeleted { proxy, video } => {
                self.proxies.remove(&proxy);
                self.deleted_proxies.insert((proxy, video));
                self.videos.insert(video);
            }
            Effect::VideoChanged(id) => {
                self.videos.insert(id);
            }
            Effect::VideoDeleted { video, project } => {
                self.videos.remove(&video);
                self.deleted.insert((video, project));
            }
            Effect::JobChanged(id) => {
                api.catalog.read(|catalog| {
                    if let Some(job) = catalog.job(id) {
                        self.record_job(catalog, job);
                    }
                });
            }
            Effect::GenerationChanged(id) => {
                self.videos.extend(api.catalog.read(|catalog| {
                    let generation = catalog.generation(id).filter(|it| !it.is_on_demand());
                    generation.map(|generation| generation.video)
                }));
            }
            Effect::UploadChanged(id) => {
                self.videos.extend(
                    api.catalog
                        .read(|c| c.upload(id).map(|upload| upload.video)),
                );
            }
            // Hundreds of pool workers can come and go at once, so they wait for the periodic report.
            Effect::NodeChanged(id) => self.nodes |= !id.is_pool_worker(),
            Effect::PoolsChanged => self.pools = true,
            Effect::AccessChanged => self.access = true,
            Effect::AuditLogChanged | Effect::RulesChanged | Effect::WebhooksChanged => {}
            Effect::StringoutsChanged => self.stringouts = true,
            // A gap doesn't name its video, so clients can't tell that a restore fills it.
            Effect::TrashChanged => {
                self.stringouts |= api.catalog.read(|c| c.stringouts().next().is_some());
            }
            Effect::BinsChanged => self.bins = true,
            Effect::ReviewLinksChanged => self.review_links = true,
            Effect::Notification(ref notice) => self.notices.push(Notice::clone(notice)),
            Effect::CommentChanged(id) => {
                self.comments.insert(id);
                // The video's record includes its number of unresolved comments.
                let video = api
                    .catalog
                    .read(|c| c.comment(id).map(|comment| comment.video));
                self.videos.extend(video);
            }
            Effect::CommentDeleted { comment, video } => {
                self.comments.remove(&comment);
                self.deleted_comments.insert((comment, video));
                self.videos.insert(video);
            }
        }
    }

    /// Records a job, and the video, subclip or edit proxy whose progress it changes. On-demand
    /// jobs are left out: every viewer causes several per second, and they change nothing else.
    fn record_job(&mut self, catalog: &Catalog, job: &Job) {
        if job.is_on_demand() {
            return;
        }
        self.jobs.insert(job.id);
        let is_running = matches!(job.state, JobState::Running { .. });
        self.stringouts |= !is_running && catalog.recipe_of_job(job).is_some();
        self.videos.insert(job.video);

        let Kind::Unit { generation, .. } = job.kind else {
            return;
        };
        for reference in catalog.references_to(generation) {
            match reference {
                Reference::Subclip(id) => self.subclips.insert(id),
                Reference::Proxy(id) => self.proxies.insert(id),
            };
        }
    }

    /// Records the periodic report of nodes and pools. If a node's availability differs from `known`,
    /// it also records the videos being rendered, because they may now wait for another reason.
    pub(super) fn record_tick(&mut self, api: &Api, known: &mut Option<Vec<Availability>>) {
        self.nodes = true;
        self.pool_load = true;
        let current = availability(api);
        if known.as_ref().is_some_and(|known| *known != current) {
            api.catalog.read(|catalog| {
                let building = catalog.generations_in(Stage::Building).take(MOVED_MAX);
                self.videos
                    .extend(building.map(|generation| generation.video));
            });
        }
        *known = Some(current);
    }

    /// Records the videos that became playable between the `old` and `new` tables.
    pub(super) fn record_begun(
        &mut self,
        api: &Api,
        old: &rendering::Table,
        new: &rendering::Table,
    ) {
        let begun = new.keys().filter(|id| !old.contains_key(id));
        api.catalog.read(|catalog| {
            let generations = begun.filter_map(|id| catalog.generation(*id));
            self.videos
                .extend(generations.map(|generation| generation.video));
        });
    }

    /// Records the uploads and jobs whose progress differs between two rounds. If there are more
    /// than [`MOVED_MAX`], they are reported round-robin by `round`, so that progress alone never
    /// triggers a `reset` that makes every client reload.
    pub(super) fn compare(&mut self, api: &Api, old: &LiveStats, new: &LiveStats, round: usize) {
        let turns = (new.uploads.len() + new.jobs.len())
            .div_ceil(MOVED_MAX)
            .max(1);
        let has_turn = |index: usize| index % turns == round % turns;
        api.catalog.read(|catalog| {
            for (index, (&id, bytes)) in new.uploads.iter().enumerate() {
                if !has_turn(index) {
                    continue;
                }
                if old.uploads.get(&id) != Some(bytes) {
                    self.videos
                        .extend(catalog.upload(id).map(|upload| upload.video));
                }
            }
            for (index, (&id, progress)) in new.jobs.iter().enumerate() {
                if !has_turn(index)
                    || old.jobs.get(&id).map(|old| old.permille()) == Some(progress.permille())
                {
                    continue;
                }
                if let Some(job) = catalog
                    .job(id)
                    .filter(|job| matches!(job.state, JobState::Running { .. }))
                {
                    self.record_job(catalog, job);
                }
            }
        });
    }
}

/// An online node, whether it is paused, and whether it can't publish.
pub(super) type Availability = (NodeId, bool, bool);

fn availability(api: &Api) -> Vec<Availability> {
    let (reports, now) = (api.live.vitals.borrow(), now());
    reports
        .iter()
        .filter(|(id, report)| !id.is_pool_worker() && now.since(report.at) <= DOWN_AFTER)
        .map(|(id, report)| (*id, report.rest.is_some(), report.publish_problem.is_some()))
        .collect()
}

#[cfg(test)]
mod tests {
    use node_publish::fixture;

    use super::*;

    #[tokio::test]
    async fn on_demand_jobs_cause_no_events() {
        let handle = fixture::library().await;
        let (video, parent) =
            fixture::probed_as(&handle, 1, "a.mov", b"a", fixture::long_probe()).await;
        fixture::request_segment(&handle, parent, 7).await;
        let silent = handle.read(|catalog| {
            let is_silent = |job: &Job| {
                let mut changed = Changed::default();
                changed.record_job(catalog, job);
                changed.is_empty()
            };
            let jobs = catalog.jobs_of_video(video).filter(|job| is_silent(job));
            jobs.map(|job| job.is_on_demand()).collect::<Vec<_>>()
        });
        assert_eq!(silent, [true]);
    }
}
