//! Pure: the proxies that a disconnected node renders by its rules, and their adoption.

use protocol::Record;
use protocol::failure::Failure;
use protocol::file::Spec;
use protocol::id::{BlobHash, GenerationId, NodeId, ProxyId, RuleId, VideoId};
use protocol::job::Unit;
use protocol::preset::Preset;
use protocol::preset::template::Values;
use protocol::time::Timestamp;

use crate::Catalog;
use crate::command::UnitTotals;
use crate::context::Context;
use crate::editing::file::{Choice, File};
use crate::editing::proxy::Proxy;
use crate::library::video::Video;
use crate::limits::PROXIES_PER_VIDEO_MAX;
use crate::render::generation::{Generation, UnitState};
use crate::render::job::{Job, Kind, State};

/// The number of the newest videos that are considered for each rule.
const VIDEOS_MAX: usize = 5_000;

/// A proxy that a disconnected node has made, or will make, of a video that it received.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct PendingProxy {
    pub id: ProxyId,
    pub video: VideoId,
    /// The hash of the original that it is made from.
    pub blob: BlobHash,
    pub generation: GenerationId,
    pub rule: RuleId,
    pub revision: u32,
    pub preset: Preset,
    pub values: Values,
    /// Set once the file is verified and durable.
    pub totals: Option<UnitTotals>,
    /// Why it can't be rendered. The cluster tries again after the sync.
    pub failure: Option<Failure>,
    pub at: Timestamp,
    pub node: NodeId,
    /// The inputs as the node saw them. The cluster replaces the file if they have changed.
    #[since(7)]
    pub spec: Option<Box<Spec>>,
}

impl PendingProxy {
    pub const fn is_due(&self) -> bool {
        self.totals.is_none() && self.failure.is_none()
    }

    pub(super) fn receipt_key(&self) -> BlobHash {
        BlobHash::of(format!("proxy {}", self.id).as_bytes())
    }
}

impl Catalog {
    /// The rules and videos for which the disconnected `node` may have to render a proxy. They
    /// include proxies that the cluster had queued before the outage.
    pub fn offline_proxy_candidates(&self, node: NodeId) -> Vec<(RuleId, VideoId)> {
        let queued = self.proxies().filter(|proxy| self.is_replaceable(proxy));
        let queued = queued.filter_map(|proxy| Some((proxy.rule?, proxy.video)));
        let mut all: Vec<(RuleId, VideoId)> = queued.collect();
        for rule in self.rules().filter(|rule| rule.is_on) {
            let videos = self.newest_unhandled(rule, VIDEOS_MAX);
            all.extend(videos.into_iter().map(|video| (rule.id, video)));
        }

        let is_own =
            |video: &Video| video.received_by == Some(node) && video.copies.contains(&node);
        all.retain(|(_, video)| self.media_file(*video).is_some_and(is_own));
        all
    }

    /// Plans the proxy of a candidate; `None` if it needs none, or needs more than its own file.
    pub fn plan_offline_proxy(
        &self,
        (rule, video): (RuleId, VideoId),
        (id, generation): (ProxyId, GenerationId),
        node: NodeId,
        at: Timestamp,
    ) -> Option<PendingProxy> {
        let (rule, video) = (self.rule(rule)?, self.media_file(video)?);
        let (preset, probe) = (self.preset(&rule.preset)?, video.probe.as_deref()?);
        let spec = self.resolve(video, &Choice::of_proxy(video, &preset), at);

        let is_one_file = video.sequence().is_none()
            && spec.source.files == [video.id]
            && spec.audio.recording.is_empty()
            && spec.transcript.is_none();
        let is_allowed = !preset.counts_as_original()
            || self.allows_original_at(video.project, &self.node(node)?.site);
        let has_one = self
            .proxies_of_video(video.id)
            .any(|it| it.preset == preset && !self.is_replaceable(it));
        let is_suitable = !probe.is_still() && preset.size(&probe.video).is_ok();
        if !(rule.is_on && is_one_file && is_allowed && is_suitable) || has_one {
            return None;
        }

        let planned = PendingProxy {
            id,
            video: video.id,
            blob: video.blob?,
            generation,
            rule: rule.id,
            revision: rule.revision,
            preset,
            values: Proxy::values_of(&spec),
            totals: None,
            failure: None,
            at,
            node,
            spec: self.level.stores_specs().then(|| Box::new(spec)),
        };
        self.accepts(&planned).then_some(planned)
    }

    /// Adds a finished proxy, whose file is in the outbox of its node. Returns whether it is new.
    pub(super) fn adopt_proxy(&mut self, context: &mut Context, pending: &PendingProxy) -> bool {
        let key = pending.receipt_key();
        if pending.totals.is_none() || self.offline.receipts.insert(key, None).is_some() {
            return false;
        }

        if self.insert_proxy(context, pending) {
            let (generation, unit) = (pending.generation, Unit::Proxy);
            let kind = Kind::Unit { generation, unit };
            let mut job = Job::new(context.job_id(), pending.video, kind, context.at);
            (job.started_at, job.last_node) = (Some(context.at), Some(pending.node));
            job.end(context, State::Done);
            self.put_job(context, job);
        }
        true
    }

    /// Inserts the records of `pending`, in place of a proxy that its rule has only queued. Returns
    /// false if the video doesn't need it.
    pub(super) fn insert_proxy(&mut self, context: &mut Context, pending: &PendingProxy) -> bool {
        let video = self.video_or_refuse(pending.video).ok();
        let Some(mut video) = video.filter(|_| self.accepts(pending)) else {
            return false;
        };

        let proxies = self.proxies_of_video(video.id);
        let replaced = proxies.filter(|it| it.preset == pending.preset && self.is_replaceable(it));
        for proxy in replaced.map(|it| it.id).collect::<Vec<_>>() {
            drop(self.delete_proxy(context, proxy));
        }

        let choice = Choice::of_proxy(&video, &pending.preset);
        let mut file = Generation {
            rendered_offline_on: Some(pending.node),
            file: pending.spec.as_deref().cloned().map(File::new),
            ..choice.generation(pending.generation, video.id, context.at)
        };
        if let Some(totals) = pending.totals {
            // The result of any later attempt replaces one with epoch 0.
            let (node, epoch) = (pending.node, 0);
            let rendered = UnitState::Rendered {
                node,
                epoch,
                totals,
            };
            file.units.insert(Unit::Proxy, rendered);
        }

        // If the rule has a newer revision by now, the leader applies that as usual.
        if self.rule(pending.rule).is_some() {
            video.rules.insert(pending.rule, pending.revision);
            self.put_video(context, video);
        }
        self.put_generation(context, file);
        self.put_proxy(context, record_of(pending));
        self.store_specs(context, vec![pending.generation]);
        true
    }

    /// Whether the video still has the same original, and neither an equal proxy nor a newer one.
    fn accepts(&self, pending: &PendingProxy) -> bool {
        let Some(video) = self.media_file(pending.video) else {
            return false;
        };
        let frames = video.probe.as_ref().map(|probe| probe.video.frames);
        let is_same_video = video.blob == Some(pending.blob)
            && frames.is_some_and(|all| pending.totals.is_none_or(|it| it.frames == all));

        let applied = video.rules.get(&pending.rule);
        let mut proxies = self.proxies_of_video(video.id);
        is_same_video
            && applied.is_none_or(|revision| *revision <= pending.revision)
            && self.proxy(pending.id).is_none()
            && self.generation(pending.generation).is_none()
            && self.proxies_of_video(video.id).count() < PROXIES_PER_VIDEO_MAX
            && !proxies.any(|it| it.preset == pending.preset && self.has_result(it))
    }

    /// Whether the cluster has queued `proxy` by a rule, and has no result for it yet.
    fn is_replaceable(&self, proxy: &Proxy) -> bool {
        let file = proxy.rendering.and_then(|id| self.generation(id));
        proxy.rule.is_some()
            && proxy.failure.is_none()
            && !self.has_result(proxy)
            && file.is_some_and(|file| file.rendered_offline_on.is_none())
    }

    fn has_result(&self, proxy: &Proxy) -> bool {
        proxy.rendered.is_some() || self.unpublished_file(proxy).is_some()
    }
}

fn record_of(pending: &PendingProxy) -> Proxy {
    Proxy {
        id: pending.id,
        video: pending.video,
        preset: pending.preset.clone(),
        created_at: pending.at,
        rendering: Some(pending.generation),
        rendered: None,
        failure: pending.failure.clone(),
        rule: Some(pending.rule),
        values: pending.values.clone(),
    }
}
