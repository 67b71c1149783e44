//! Pure: the file of an edit proxy: a generation with a single unit.

use std::sync::Arc;

use protocol::id::{GenerationId, NodeId, RuleId, VideoId};
use protocol::job::{Priority, Unit};
use protocol::media::FrameRange;
use protocol::preset::Preset;

use super::Proxy;
use crate::Catalog;
use crate::context::Context;
use crate::render::generation::{Generation, UnitState};
use crate::render::job::{Job, Kind};

impl Catalog {
    /// The generation with the file that users can download.
    pub fn file_of_proxy(&self, proxy: &Proxy) -> Option<&Arc<Generation>> {
        let published = proxy.rendered.and_then(|id| self.generation(id));
        published.or_else(|| self.offline_file(proxy))
    }

    /// The generation whose file is finished but not in the origin yet, and the node that has it.
    pub fn unpublished_file(&self, proxy: &Proxy) -> Option<(&Arc<Generation>, NodeId)> {
        let file = self.generation(proxy.rendering?)?;
        match file.units.get(&Unit::Proxy)? {
            UnitState::Rendered { node, .. } => Some((file, *node)),
            UnitState::Pending | UnitState::Published { .. } => None,
        }
    }

    /// A file that a disconnected node has rendered. That node serves it until it is in the origin,
    /// which can take days.
    pub(super) fn offline_file(&self, proxy: &Proxy) -> Option<&Arc<Generation>> {
        let (file, node) = self.unpublished_file(proxy)?;
        (file.rendered_offline_on == Some(node)).then_some(file)
    }

    /// Creates the generation of an edit proxy's file, and its job. Call [`Self::split_file`] once the
    /// proxy refers to it.
    pub(crate) fn queue_file(
        &mut self,
        context: &mut Context,
        video: VideoId,
        frames: u64,
        preset: &Preset,
        rule: Option<RuleId>,
    ) -> GenerationId {
        let generation = context.generation_id();
        let unit = Unit::Proxy;
        let job = context.job_id();
        let kind = Kind::Unit { generation, unit };
        let mut job = Job::new(job, video, kind, context.at);
        if let Some(rule) = rule {
            let rule = self.rule(rule);
            job.priority = rule.map_or(Priority::Low, |rule| rule.priority);
        }
        self.put_job(context, job);
        let frames = FrameRange {
            start: 0,
            end: frames,
        };
        let file = Generation {
            counts_as_original: preset.counts_as_original(),
            ..Generation::of_file(generation, video, unit, frames, context.at)
        };
        self.put_generation(context, file);
        generation
    }

    /// Records that the file of an edit proxy is in the origin.
    pub(crate) fn proxy_published(
        &mut self,
        context: &mut Context,
        mut proxy: Proxy,
        generation: GenerationId,
    ) {
        if let Some(older) = proxy.rendered.replace(generation) {
            self.retire_generation(context, older);
        }
        proxy.rendering = None;
        proxy.failure = None;
        let (id, video, rule) = (proxy.id, proxy.video, proxy.rule);
        self.put_proxy(context, proxy);
        if let Some(rule) = rule {
            self.delete_outdated(context, rule, video, id);
        }
    }

    /// Re-renders the video's edit proxies that include synced audio, after the recording or its
    /// offset has changed.
    pub(crate) fn rerender_synced_proxies(&mut self, context: &mut Context, video: VideoId) {
        self.rerender_proxies(context, video, |preset| preset.synced_audio);
    }

    /// Re-renders the video's proxies whose preset is affected by a change. The old files stay
    /// available until the new ones are ready.
    pub(crate) fn rerender_proxies(
        &mut self,
        context: &mut Context,
        video: VideoId,
        is_affected: fn(&Preset) -> bool,
    ) {
        let probe = self.video(video).and_then(|video| video.probe.as_deref());
        let Some(frames) = probe.map(|probe| probe.video.frames) else {
            return;
        };
        let affected: Vec<Proxy> = self
            .proxies_of_video(video)
            .filter(|proxy| is_affected(&proxy.preset))
            .map(|proxy| (**proxy).clone())
            .collect();
        for mut proxy in affected {
            if let Some(unfinished) = proxy.rendering.take() {
                self.retire_generation(context, unfinished);
            }
            let file = self.queue_file(context, video, frames, &proxy.preset, proxy.rule);
            proxy.rendering = Some(file);
            proxy.failure = None;
            self.refresh_placeholder_values(&mut proxy, context.at);
            self.put_proxy(context, proxy);
            self.split_file(context, file);
        }
    }
}
