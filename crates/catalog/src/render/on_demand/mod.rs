//! Pure: on-demand renders, which produce the segments that viewers ask for.
//!
//! An on-demand render is a generation with a single unit, which covers a few segments of one
//! stream of its *parent* generation. It is a cache: its failure or loss never affects the video.

mod grid;
mod lifecycle;
mod request;

use std::ops::Range;
use std::sync::Arc;

use protocol::Record;
use protocol::cluster::throughput::Processor;
use protocol::failure::Failure;
use protocol::id::{GenerationId, NodeId};
use protocol::time::Timestamp;

use super::generation::{Generation, Stage};
use super::job::{Job, Kind};
use crate::Catalog;
pub use grid::{keyframes, segments};
pub use lifecycle::{ATTEMPTS_MAX, CACHED_MAX};
pub use request::{PER_CLUSTER_MAX, PER_VIDEO_MAX, PER_VIEWER_MAX, PREFETCH_MAX, RequestSegment};

/// The renditions that are rendered together on demand. Append only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Record)]
pub enum Stream {
    /// The video rendition at this position in the parent's renditions.
    Video(u16),
    /// All audio renditions.
    Audio,
}

/// A keyed hash of the caller, by which on-demand work is limited and shared.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Record)]
pub struct Viewer(pub u64);

/// The part of its parent that an on-demand render covers.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct OnDemand {
    pub parent: GenerationId,
    pub stream: Stream,
    /// Positions in [`segments`].
    pub segments: Range<u32>,
    /// The viewer whose limits it counts against.
    pub viewer: Viewer,
    /// Whether another viewer needs it too, so that `viewer` can't cancel it.
    pub is_shared: bool,
    /// Where it was rendered, once it is published and its job is gone.
    pub rendered_on: Option<(NodeId, Processor)>,
    /// When and why it was given up. It then has no job.
    pub failure: Option<(Timestamp, Failure)>,
}

impl Generation {
    /// The details of an on-demand render; `None` for other generations.
    pub fn on_demand(&self) -> Option<&OnDemand> {
        self.source.as_deref()
    }

    pub fn is_on_demand(&self) -> bool {
        self.source.is_some()
    }

    /// Whether it is a video's own generation: neither a file nor an on-demand render.
    pub fn has_playlists(&self) -> bool {
        !self.is_on_demand() && !self.is_file()
    }
}

impl Catalog {
    /// Whether `generation` has full playlists, whose missing segments are rendered on request.
    pub fn renders_on_demand(&self, generation: &Generation) -> bool {
        let video = self.video(generation.video);
        let probe = self.probe_of(generation);
        self.level.renders_on_demand()
            && generation.has_playlists()
            && generation.stage != Stage::Retired
            && !video.is_some_and(|video| generation.is_update_of(video))
            && !self.is_waiting_to_sync(generation.video)
            && probe.is_some_and(|probe| probe.video.random_access)
    }

    /// The on-demand render that covers a segment, unless it is retired.
    pub fn on_demand_render(
        &self,
        parent: GenerationId,
        stream: Stream,
        segment: u32,
    ) -> Option<&Arc<Generation>> {
        let index = &self.index.generations.on_demand;
        let mut up_to = index.range((parent, stream, 0)..=(parent, stream, segment));
        let render = self.generation(*up_to.next_back()?.1)?;
        render
            .on_demand()?
            .segments
            .contains(&segment)
            .then_some(render)
    }

    /// The on-demand renders of a stream that are not retired, in the order of their segments.
    pub fn on_demand_renders(
        &self,
        parent: GenerationId,
        stream: Stream,
    ) -> impl Iterator<Item = &Arc<Generation>> {
        let index = &self.index.generations.on_demand;
        let found = index.range((parent, stream, 0)..=(parent, stream, u32::MAX));
        found.filter_map(|(_, id)| self.generation(*id))
    }

    /// Why an on-demand render was given up. A request replaces the render a minute later, so
    /// propose the request before reporting this failure.
    pub fn on_demand_failure(&self, render: &Generation) -> Option<&Failure> {
        let (_, failure) = self.generation(render.id)?.on_demand()?.failure.as_ref()?;
        Some(failure)
    }

    /// The details of the on-demand render that `job` belongs to.
    pub fn on_demand_of_job(&self, job: &Job) -> Option<&OnDemand> {
        match job.kind {
            Kind::Unit { generation, .. } => self.generation(generation)?.on_demand(),
            Kind::Probe => None,
        }
    }

    /// The job of an on-demand render that is neither published nor given up.
    pub(crate) fn job_of_render(&self, render: &Generation) -> Option<&Arc<Job>> {
        self.job_of_unit(render.id, *render.units.keys().next()?)
    }
}
