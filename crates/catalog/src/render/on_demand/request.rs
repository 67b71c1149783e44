//! Pure: turns a viewer's request for a segment into on-demand renders, within the limits.
//!
//! The changes are worked out before any is made. A refused request therefore has no effect, and a
//! node can tell whether a request is worth proposing.

use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::Arc;

use protocol::Record;
use protocol::id::GenerationId;
use protocol::job::Unit;
use protocol::time::{Span, Timestamp};
use protocol::worker::Urgency;

use super::grid::Grid;
use super::lifecycle::NewRender;
use super::{OnDemand, Stream, Viewer};
use crate::Catalog;
use crate::context::Context;
use crate::limits::{at_most, count};
use crate::outcome::{Rejection, Reply};
use crate::render::generation::{Generation, Stage, UnitState};
use crate::render::job::{Job, State};

/// Maximum number of segments that are prefetched after a requested one.
pub const PREFETCH_MAX: u8 = 8;
/// Maximum number of queued and running on-demand renders of one viewer.
pub const PER_VIEWER_MAX: usize = 16;
/// The same for one video. Prefetching stops at half of it, to leave room for requested segments.
pub const PER_VIDEO_MAX: usize = 128;
/// The same for the cluster.
pub const PER_CLUSTER_MAX: usize = 512;

/// This many segments after the requested one are prefetched singly, because they are needed soon.
const NEAR_SEGMENTS: u32 = 2;
/// Later ones are rendered in runs of this length, which share a worker's start-up and seek.
const RUN_SEGMENTS: u32 = 3;
/// Number of pieces after the prefetched segments among which one is moved up the queue.
const PIECES_AHEAD: usize = 4;
/// A failed render is replaced only after this long.
const RETRY_AFTER: Span = Span::from_secs(60);
/// A render that has been queued for this long is dropped, because no player waits longer.
const STALE_AFTER: Span = Span::from_secs(120);

/// A viewer is loading a segment of a full playlist.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct RequestSegment {
    /// The parent generation.
    pub generation: GenerationId,
    pub stream: Stream,
    pub segment: u32,
    pub viewer: Viewer,
    /// Number of following segments to render too; capped at [`PREFETCH_MAX`].
    pub prefetch: u8,
    /// Segments that the viewer has stopped waiting for. Those of a video stream count for all video
    /// renditions, because the player may have switched.
    pub abandoned: Vec<u32>,
}

/// The effect of a request.
#[derive(Default)]
struct Changes {
    retired: BTreeSet<GenerationId>,
    /// An unfinished render that the viewer now waits for.
    joined: Option<GenerationId>,
    queued: Vec<NewRender>,
    /// The piece with which the background render should continue.
    next_piece: Option<Unit>,
}

/// A queued or running render.
struct Unfinished<'a> {
    render: &'a Generation,
    source: &'a OnDemand,
    job: &'a Job,
}

/// Works out the changes of one request.
struct Planner<'a> {
    catalog: &'a Catalog,
    request: &'a RequestSegment,
    parent: &'a Generation,
    grid: Grid,
    now: Timestamp,
    /// The cluster's unfinished renders that are not in `changes.retired`, oldest first.
    unfinished: Vec<Unfinished<'a>>,
    /// Whether another viewer's prefetch has left `unfinished` to become this viewer's request.
    has_taken_over: bool,
    changes: Changes,
}

impl Catalog {
    /// Whether `request` has to be proposed, because it would change something or be refused.
    ///
    /// This is also true if the segment's render has failed. Only `apply` knows whether it is time
    /// to replace it, because the catalogue's time stands still between commands.
    pub fn request_changes(&self, request: &RequestSegment) -> bool {
        let Ok(planner) = Planner::new(self, request, self.at()) else {
            return true;
        };
        let render = self.on_demand_render(request.generation, request.stream, request.segment);
        let has_failed = render.is_some_and(|render| self.on_demand_failure(render).is_some());
        (has_failed && !planner.is_in_origin(request.segment))
            || !planner.plan().is_ok_and(|changes| changes.is_empty())
    }

    pub(crate) fn request_segment(
        &mut self,
        context: &mut Context,
        request: &RequestSegment,
    ) -> Result<Reply, Rejection> {
        let changes = Planner::new(self, request, context.at)?.plan()?;
        let parent = self.generation(request.generation).map(Arc::clone);
        let Some(parent) = parent.filter(|_| !changes.is_empty()) else {
            return Ok(Reply::Already);
        };
        for id in changes.retired {
            self.retire_generation(context, id);
        }
        if let Some(id) = changes.joined {
            self.join_render(context, id, request.viewer);
        }
        for new in changes.queued {
            self.queue_render(context, &parent, request, new);
        }
        if let Some(unit) = changes.next_piece {
            self.request_piece(context, parent.id, unit);
        }
        Ok(Reply::Done)
    }

    /// Records that `viewer` waits for a render. A prefetch becomes that viewer's request.
    fn join_render(&mut self, context: &mut Context, id: GenerationId, viewer: Viewer) {
        let Ok(mut render) = self.generation_or_refuse(id) else {
            return;
        };
        let job = self.job_of_render(&render).map(|job| (**job).clone());
        let (Some(mut job), Some(source)) = (job, &mut render.source) else {
            return;
        };
        source.is_shared |= source.viewer != viewer;
        if job.urgency == Urgency::Prefetch {
            source.viewer = viewer;
            job.urgency = Urgency::Requested;
            self.put_job(context, job);
        }
        self.put_generation(context, render);
    }
}

impl Changes {
    fn is_empty(&self) -> bool {
        self.retired.is_empty()
            && self.joined.is_none()
            && self.queued.is_empty()
            && self.next_piece.is_none()
    }
}

impl<'a> Unfinished<'a> {
    fn of(catalog: &'a Catalog, id: GenerationId) -> Option<Self> {
        let render: &Generation = catalog.generation(id)?;
        let job: &Job = catalog.job_of_render(render)?;
        let source = render.on_demand()?;
        (job.state != State::Done).then_some(Self {
            render,
            source,
            job,
        })
    }

    fn is_prefetch(&self) -> bool {
        self.job.urgency == Urgency::Prefetch
    }
}

impl<'a> Planner<'a> {
    fn new(
        catalog: &'a Catalog,
        request: &'a RequestSegment,
        now: Timestamp,
    ) -> Result<Self, Rejection> {
        let id = request.generation;
        let not_found =
            || Rejection::not_found(format!("segment {} in generation {id}", request.segment));
        let parent: &Generation = catalog
            .generation(id)
            .filter(|parent| catalog.renders_on_demand(parent))
            .ok_or_else(not_found)?;
        let video = catalog.video(parent.video).ok_or_else(not_found)?;
        let probe = video.probe.as_deref().ok_or_else(not_found)?;
        let grid = Grid::of(parent, probe, request.stream);
        if request.segment >= grid.count {
            return Err(not_found());
        }
        if parent.stage == Stage::Building && video.failure.is_some() {
            return Err(Rejection::wrong_state(
                format!("the render of video {}", video.id),
                "failed or cancelled",
            ));
        }
        let active = catalog.index.generations.active_renders.iter();
        Ok(Self {
            catalog,
            request,
            parent,
            grid,
            now,
            unfinished: active
                .filter_map(|id| Unfinished::of(catalog, *id))
                .collect(),
            has_taken_over: false,
            changes: Changes::default(),
        })
    }

    fn plan(mut self) -> Result<Changes, Rejection> {
        let request = self.request;
        let ahead = u32::from(request.prefetch.min(PREFETCH_MAX));
        let end = request.segment.saturating_add(1 + ahead);
        let window = request.segment..end.min(self.grid.count);
        self.drop_unwanted(&window);
        self.cover_segment()?;
        self.prefetch(&window);
        self.changes.next_piece = self.piece_from(window.end);
        Ok(self.changes)
    }

    /// Retires the renders that the viewer has abandoned, and those that have gone stale.
    fn drop_unwanted(&mut self, window: &Range<u32>) {
        let (request, now) = (self.request, self.now);
        let retired = &mut self.changes.retired;
        self.unfinished.retain(|it| {
            let Range { start, end } = it.source.segments;
            let is_of_kind = it.source.parent == request.generation
                && (it.source.stream == Stream::Audio) == (request.stream == Stream::Audio);
            let is_of_stream = is_of_kind && it.source.stream == request.stream;
            let is_needed = is_of_stream && start < window.end && window.start < end;
            let reach = if it.is_prefetch() { PREFETCH_MAX } else { 0 };
            let mut abandoned = request.abandoned.iter().take(PER_VIEWER_MAX);
            let is_abandoned = is_of_kind
                && it.source.viewer == request.viewer
                && !it.source.is_shared
                && abandoned.any(|at| *at < end && start <= at.saturating_add(reach.into()));
            let is_stale =
                it.job.state == State::Waiting && it.render.created_at + STALE_AFTER <= now;
            let is_kept = is_needed || !(is_abandoned || is_stale);
            if !is_kept {
                retired.insert(it.render.id);
            }
            is_kept
        });
    }

    /// Makes sure that the requested segment is available or being rendered.
    fn cover_segment(&mut self) -> Result<(), Rejection> {
        let (segment, viewer) = (self.request.segment, self.request.viewer);
        if self.is_in_origin(segment) {
            return Ok(());
        }
        let Some(render) = self.covering_render(segment) else {
            self.make_room(None)?;
            self.queue(segment..segment + 1, Urgency::Requested);
            return Ok(());
        };
        let Some(found) = Unfinished::of(self.catalog, render.id) else {
            return Ok(());
        };
        let is_own = found.source.viewer == viewer;
        if found.is_prefetch() && !is_own {
            self.make_room(Some(render.id))?;
        }
        if found.is_prefetch() || !(is_own || found.source.is_shared) {
            self.changes.joined = Some(render.id);
        }
        Ok(())
    }

    /// Retires the viewer's oldest prefetches until it can have one more render. `taken_over` is
    /// that render, if it exists already.
    fn make_room(&mut self, taken_over: Option<GenerationId>) -> Result<(), Rejection> {
        self.unfinished
            .retain(|it| Some(it.render.id) != taken_over);
        while let Err(rejection) = self.check_room(Urgency::Requested) {
            let is_spare =
                |it: &Unfinished<'_>| it.source.viewer == self.request.viewer && it.is_prefetch();
            let oldest = self.unfinished.iter().position(is_spare).ok_or(rejection)?;
            let spare = self.unfinished.remove(oldest);
            self.changes.retired.insert(spare.render.id);
        }
        self.has_taken_over = taken_over.is_some();
        Ok(())
    }

    /// Checks that the limits allow one more render.
    fn check_room(&self, urgency: Urgency) -> Result<(), Rejection> {
        let all = || self.unfinished.iter();
        let of_viewer = all().filter(|it| it.source.viewer == self.request.viewer);
        let of_video = all().filter(|it| it.render.video == self.parent.video);
        let added = self.changes.queued.len() + usize::from(self.has_taken_over) + 1;
        let share = if urgency == Urgency::Prefetch { 2 } else { 1 };
        let limits = [
            ("viewer", of_viewer.count(), PER_VIEWER_MAX),
            ("video", of_video.count(), PER_VIDEO_MAX / share),
            ("cluster", self.unfinished.len(), PER_CLUSTER_MAX / share),
        ];
        limits.into_iter().try_for_each(|(owner, used, limit)| {
            let what = format!("the number of unfinished on-demand renders of this {owner}");
            at_most(&what, count(used + added), count(limit))
        })
    }

    /// Queues the missing segments of `window` after its first one, as far as the limits allow.
    fn prefetch(&mut self, window: &Range<u32>) {
        let mut start = window.start + 1;
        while start < window.end {
            if !self.is_missing(start) {
                start += 1;
                continue;
            }
            let is_near = start - window.start <= NEAR_SEGMENTS;
            let longest = start.saturating_add(if is_near { 1 } else { RUN_SEGMENTS });
            let longest = longest.min(self.grid.count);
            let end = (start..longest).find(|segment| !self.is_missing(*segment));
            let end = end.unwrap_or(longest);
            // A run that doesn't fit into the window yet is left to a later request.
            if end > window.end || self.check_room(Urgency::Prefetch).is_err() {
                return;
            }
            self.queue(start..end, Urgency::Prefetch);
            start = end;
        }
    }

    /// Queues a render in place of the failed ones that cover its segments.
    fn queue(&mut self, segments: Range<u32>, urgency: Urgency) {
        let (catalog, request) = (self.catalog, self.request);
        let replaced = segments
            .clone()
            .filter_map(|at| catalog.on_demand_render(request.generation, request.stream, at));
        self.changes
            .retired
            .extend(replaced.map(|render| render.id));
        self.changes.queued.push(NewRender {
            frames: self.grid.frames(segments.clone()),
            segments,
            urgency,
        });
    }

    /// The render of `segment`, unless it is being retired or is due to be replaced.
    fn covering_render(&self, segment: u32) -> Option<&'a Generation> {
        let (catalog, request) = (self.catalog, self.request);
        let render: &Generation =
            catalog.on_demand_render(request.generation, request.stream, segment)?;
        let failure = render.on_demand()?.failure.as_ref();
        let is_due = failure.is_some_and(|(at, _)| *at + RETRY_AFTER <= self.now);
        (!is_due && !self.changes.retired.contains(&render.id)).then_some(render)
    }

    fn is_in_origin(&self, segment: u32) -> bool {
        matches!(self.own_state(segment), Some(UnitState::Published { .. }))
    }

    fn is_missing(&self, segment: u32) -> bool {
        matches!(self.own_state(segment), None | Some(UnitState::Pending))
            && self.covering_render(segment).is_none()
    }

    /// The state of the parent's unit that contains `segment`, if one does.
    fn own_state(&self, segment: u32) -> Option<UnitState> {
        self.parent.units.get(&self.own_unit(segment)?).copied()
    }

    fn own_unit(&self, segment: u32) -> Option<Unit> {
        let (parent, frame) = (self.parent, self.grid.start(segment));
        let (pieces, unit): (_, fn(u32) -> Unit) = match self.request.stream {
            Stream::Audio => (&parent.audio, Unit::Audio),
            Stream::Video(position) => {
                let rendition = parent.renditions.get(usize::from(position))?;
                if !parent.up_front().contains(rendition) {
                    return None;
                }
                (&parent.pieces, Unit::Piece)
            }
        };
        let number = pieces.partition_point(|piece| piece.end <= frame);
        u32::try_from(number).ok().map(unit)
    }

    /// The next queued piece from `segment` on, unless it has been requested already.
    fn piece_from(&self, segment: u32) -> Option<Unit> {
        let Unit::Piece(first) = self.own_unit(segment)? else {
            return None;
        };
        let units = (first..).take(PIECES_AHEAD).map(Unit::Piece);
        let (unit, job) = units
            .filter_map(|unit| Some((unit, self.catalog.job_of_unit(self.parent.id, unit)?)))
            .find(|(_, job)| job.state == State::Waiting)?;
        (!self.catalog.is_awaited(job, self.now)).then_some(unit)
    }
}
