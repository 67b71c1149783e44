//! Pure: index of generations by stage and by video, and of on-demand renders.

use std::collections::BTreeSet;

use protocol::id::{BlobHash, GenerationId, NodeId, VideoId};
use protocol::time::Timestamp;

use super::{link, unlink};
use crate::persistent::{Map, Set};
use crate::render::generation::{Generation, Stage, UnitState};
use crate::render::on_demand::Stream;

/// Generations by stage, by video, and by the nodes with finished units that are not published yet.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct GenerationIndex {
    pub(crate) by_stage: Map<Stage, Set<GenerationId>>,
    /// The generations of each video. A deleted video stays here until its generations have been
    /// deleted from the origin.
    by_video: Set<(VideoId, GenerationId)>,
    rendered_on: Set<(NodeId, GenerationId)>,
    /// The generations that are being built and have a unit in the origin.
    pub(crate) growing: Set<GenerationId>,
    /// The on-demand renders that are not retired, by parent, stream and first segment.
    pub(crate) on_demand: Map<(GenerationId, Stream, u32), GenerationId>,
    /// Those that have a job. Ids are ordered by time, so the oldest come first.
    pub(crate) active_renders: Set<GenerationId>,
    /// Those that are published or were given up.
    pub(crate) settled_renders: Set<(Timestamp, GenerationId)>,
    /// The parts of string-outs that are not retired, by their recipe's key.
    pub(crate) by_recipe: Map<BlobHash, GenerationId>,
    /// The files that requests can share, by the hash of their specification.
    by_hash: Set<(BlobHash, GenerationId)>,
    /// The pulled files that are not retired, by video.
    pub(crate) pulls: Map<VideoId, Set<GenerationId>>,
}

impl GenerationIndex {
    pub(crate) fn of_video(&self, video: VideoId) -> impl Iterator<Item = GenerationId> {
        let from = self.by_video.range((video, GenerationId::LEAST)..);
        let same = from.take_while(move |(other, _)| *other == video);
        same.map(|(_, id)| *id)
    }

    pub(crate) fn with_hash(&self, hash: BlobHash) -> impl Iterator<Item = GenerationId> {
        let from = self.by_hash.range((hash, GenerationId::LEAST)..);
        from.map_while(move |(other, id)| (*other == hash).then_some(*id))
    }

    /// Generations with unpublished units that only `node` has.
    pub(crate) fn rendered_on(&self, node: NodeId) -> impl Iterator<Item = GenerationId> {
        let from = self.rendered_on.range((node, GenerationId::LEAST)..);
        let same = from.take_while(move |(other, _)| *other == node);
        same.map(|(_, id)| *id)
    }

    /// Updates the index when `old` is replaced by `new`.
    pub(crate) fn updated(&mut self, old: Option<&Generation>, new: Option<&Generation>) {
        if let Some(old) = old {
            unlink(&mut self.by_stage, &old.stage, &old.id);
            self.by_video.remove(&(old.video, old.id));
            self.growing.remove(&old.id);
            for node in holders(old) {
                self.rendered_on.remove(&(node, old.id));
            }
            if let Some(key) = recipe_key(old) {
                self.by_recipe.remove(&key);
            }
            if let Some(hash) = file_hash(old) {
                self.by_hash.remove(&(hash, old.id));
            }
            unlink(&mut self.pulls, &old.video, &old.id);
            if let Some(key) = on_demand_key(old) {
                self.on_demand.remove(&key);
                self.active_renders.remove(&old.id);
                self.settled_renders.remove(&(old.created_at, old.id));
            }
        }
        if let Some(new) = new {
            link(&mut self.by_stage, new.stage, new.id);
            self.by_video.insert((new.video, new.id));
            self.growing.extend(is_growing(new).then_some(new.id));
            self.rendered_on
                .extend(holders(new).into_iter().map(|node| (node, new.id)));
            self.by_recipe
                .extend(recipe_key(new).map(|key| (key, new.id)));
            self.by_hash.extend(file_hash(new).map(|it| (it, new.id)));
            if new.pull.is_some() && new.stage != Stage::Retired {
                link(&mut self.pulls, new.video, new.id);
            }
            if let Some(key) = on_demand_key(new) {
                self.on_demand.insert(key, new.id);
                let has_failed = new.on_demand().is_some_and(|it| it.failure.is_some());
                if new.stage == Stage::Building && !has_failed {
                    self.active_renders.insert(new.id);
                } else {
                    self.settled_renders.insert((new.created_at, new.id));
                }
            }
        }
    }
}

fn is_growing(generation: &Generation) -> bool {
    generation.stage == Stage::Building
        && generation
            .units
            .values()
            .any(|state| matches!(state, UnitState::Published { .. }))
}

fn recipe_key(generation: &Generation) -> Option<BlobHash> {
    let recipe = generation.stringout.as_deref()?;
    (generation.stage != Stage::Retired).then_some(recipe.key)
}

fn file_hash(generation: &Generation) -> Option<BlobHash> {
    match generation.file.as_deref() {
        _ if generation.stage == Stage::Retired => None,
        Some(file) => (!file.is_unverified).then(|| file.spec.hash()),
        None => Some(generation.pull.as_deref()?.key),
    }
}

fn on_demand_key(generation: &Generation) -> Option<(GenerationId, Stream, u32)> {
    let source = generation.on_demand()?;
    let key = (source.parent, source.stream, source.segments.start);
    (generation.stage != Stage::Retired).then_some(key)
}

/// Nodes with finished units that are not published yet.
fn holders(generation: &Generation) -> BTreeSet<NodeId> {
    if generation.stage != Stage::Building {
        return BTreeSet::new();
    }
    let units = generation.units.values();
    let holders = units.filter_map(|state| match state {
        UnitState::Rendered { node, .. } => Some(*node),
        _ => None,
    });
    holders.collect()
}
