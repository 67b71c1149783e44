//! Serves on-demand segments and their init segments, and holds a request until its segment exists.

use std::sync::Arc;
use std::time::Duration;

use axum::http::{HeaderMap, HeaderValue, StatusCode, header};
use axum::response::Response;
use bytes::Bytes;
use catalog::access::caller::Caller;
use catalog::playback::DeliveryCommand;
use catalog::render::generation::{Generation, Stage, UnitState};
use catalog::render::on_demand::{RequestSegment, Stream, Viewer};
use catalog::{Catalog, Command, Rejection};
use coordinator::raft;
use media::hls::cut;
use media::hls::full::{Span, Timeline};
use media::hls::manifest::OBJECT_MAX_BYTES;
use media::hls::names::{self, Kind};
use node_storage::playlists::is_published;
use node_storage::renditions::as_served;
use node_telemetry::metrics;
use protocol::failure::Failure;
use protocol::id::{BlobHash, GenerationId, VideoId};
use protocol::job::Unit;
use protocol::media::FrameRange;
use tokio::time::Instant;
use tracing::{debug, warn};

use super::history::{Hints, Hold};
use super::{Client, plan, request};
use crate::error::Error;
use crate::playback::hls;
use crate::playback::hold_time::{self, not_ready};
use crate::server::immutable::{self, Meta};
use crate::state::Api;

/// Time limit for a whole request. Proposals and reads from the origin can outlast a short hold,
/// because a retry would have to start them again.
const TIMEOUT: Duration = Duration::from_secs(hold_time::LONGEST_S);
/// Minimum interval between the proposals of one request. A rejected proposal counts as a change of
/// the catalogue, so requests that are over a limit would otherwise wake each other without end.
const PROPOSAL_INTERVAL: Duration = Duration::from_millis(500);
/// Every version of a segment is valid, but a segment that is rendered again has other bytes.
const CACHE: &str = "public, max-age=3600";

/// A request for a segment of a rendition, or for its init segment.
struct Fetch<'a> {
    api: &'a Api,
    video: VideoId,
    generation: GenerationId,
    rendition: &'a str,
    stream: Stream,
    timeline: &'a Timeline,
    /// `None` for the init segment.
    segment: Option<u32>,
    viewer: Viewer,
    hints: Hints,
    /// When the request stops waiting for a render.
    deadline: Instant,
}

/// A published unit that contains the requested file.
struct Source {
    generation: Arc<Generation>,
    unit: Unit,
    first_frame: u64,
}

/// The state of a requested file in the catalogue.
enum Lookup {
    Published(Source),
    Missing(Missing),
}

struct Missing {
    /// The request to propose, unless it would change nothing.
    request: Option<RequestSegment>,
    /// Why its latest render gave up.
    failure: Option<Error>,
    /// Whether it has a render.
    is_covered: bool,
    /// Whether its render only has to be published, which needs neither the original nor a slot.
    is_rendered: bool,
}

/// Reads segment number `segment` of `rendition`, or its init segment. Renders it if necessary.
pub(super) async fn read(
    api: &Api,
    generation: &Generation,
    rendition: &str,
    segment: Option<u32>,
    client: Client,
    headers: &HeaderMap,
) -> Result<Bytes, Error> {
    let began = Instant::now();
    let plan = plan::of(api, generation)?;
    let stream = plan::stream(&plan, rendition).ok_or_else(Error::object_not_found)?;
    let timeline = plan::timeline(&plan, stream);
    let viewer = client.viewer(api);
    let hints = match segment {
        Some(number) => {
            let frame = span(timeline, number)?.frames.start;
            let viewers = &api.transient.on_demand.viewers;
            viewers.request((viewer, generation.id), stream, number, frame)
        }
        None => Hints::default(),
    };
    let mut fetch = Fetch {
        api,
        video: generation.video,
        generation: generation.id,
        rendition,
        stream,
        timeline,
        segment,
        viewer,
        hints,
        deadline: began + hold_time::of(headers, plan.target_s),
    };
    let result = tokio::time::timeout(TIMEOUT, fetch.run()).await;
    let result = result.unwrap_or_else(|_| Err(not_ready()));
    if let Some(number) = segment {
        let source = result.as_ref().map_or("failed", |(_, source)| *source);
        metrics::on_demand_segment(source, began.elapsed());
        if result.is_ok() {
            request::in_background(api, generation.video, fetch.request(number));
        }
    }
    result.map(|(bytes, _)| bytes)
}

/// Builds the response for the file `name`. It ignores `Range`, because a client could otherwise
/// combine parts of two versions.
pub(super) fn response(bytes: &Bytes, name: &str, headers: &HeaderMap) -> Response {
    let mut headers = headers.clone();
    headers.remove(header::RANGE);
    let meta = Meta {
        size_bytes: bytes.len() as u64,
        content_type: names::content_type(name, Kind::Segment),
        cache_control: CACHE,
        etag: &format!("\"{}\"", BlobHash::of(bytes).short()),
    };
    let mut response = immutable::of_bytes(bytes, &headers, &meta);
    let none = HeaderValue::from_static("none");
    response.headers_mut().insert(header::ACCEPT_RANGES, none);
    response
}

impl<'a> Fetch<'a> {
    /// Returns the file, and where it came from as a label for the metrics.
    async fn run(&mut self) -> Result<(Bytes, &'static str), Error> {
        let api = self.api;
        let mut changes = api.catalog.changes();
        let mut reports = api.live.vitals.clone();
        let mut hold: Option<Hold<'a>> = None;
        let mut proposed_at: Option<Instant> = None;
        let mut is_stored = false;
        let mut has_lost_render = false;
        loop {
            changes.mark_unchanged();
            reports.mark_unchanged();
            let missing = match api.catalog.read(|catalog| self.look_up(catalog))? {
                Lookup::Missing(missing) => missing,
                Lookup::Published(source) => {
                    let is_render = source.generation.is_on_demand();
                    let result = self.read_from(&source).await;
                    let is_gone = |error: &Error| error.status() == StatusCode::NOT_FOUND;
                    // Render again only once, in case this node can't see new files either.
                    if is_render && !has_lost_render && result.as_ref().is_err_and(is_gone) {
                        has_lost_render = true;
                        self.lose(source.generation.id).await;
                        continue;
                    }
                    let label = match hold {
                        Some(hold) => {
                            hold.release();
                            "rendered"
                        }
                        None if is_render => "cache",
                        None => "piece",
                    };
                    return result.map(|bytes| (bytes, label));
                }
            };
            if !missing.is_rendered
                && let Some(reason) = request::obstacle(api, self.video)
            {
                let detail = format!("This part of the video can't be rendered now. {reason}");
                return Err(Error::unavailable("segment_unavailable", detail));
            }
            // The first proposal may replace a render that failed long ago.
            let is_final = missing.request.is_none() || proposed_at.is_some();
            if let Some(failure) = missing.failure.filter(|_| is_final) {
                return Err(failure);
            }
            if hold.is_none() {
                hold = Some(self.hold()?);
            }
            let now = Instant::now();
            let due = proposed_at.map_or(now, |at| at + PROPOSAL_INTERVAL);
            // Only a lost render is requested again. Viewers compete for the next background piece,
            // so their requests would otherwise keep changing something.
            let is_settled = is_stored && missing.is_covered;
            let request = missing.request.filter(|_| !is_settled);
            let is_postponed = request.is_some() && now < due;
            if let Some(request) = request.filter(|_| !is_postponed) {
                is_stored = self.propose(request).await?;
                proposed_at = Some(Instant::now());
                continue;
            }
            tokio::select! {
                changed = changes.changed() => changed.map_err(|_| not_ready())?,
                // Node reports tell when an obstacle appears.
                Ok(()) = reports.changed() => {}
                () = tokio::time::sleep_until(due), if is_postponed => {}
                () = tokio::time::sleep_until(self.deadline) => {
                    if let Some(hold) = hold {
                        hold.expect_retry();
                    }
                    return Err(not_ready());
                }
            }
        }
    }

    fn hold(&self) -> Result<Hold<'a>, Error> {
        let api = self.api;
        let key = (self.viewer, self.generation);
        let viewers = &api.transient.on_demand.viewers;
        viewers.hold(key, self.stream, self.segment).ok_or_else(|| {
            let detail = "Too many requests are waiting for segments. Try again in a few seconds.";
            Error::unavailable("segment_not_ready", detail)
        })
    }

    fn look_up(&self, catalog: &Catalog) -> Result<Lookup, Error> {
        let parent = catalog.generation(self.generation);
        let parent = parent.filter(|parent| super::has_full_playlists(catalog, parent));
        let parent = &as_served(catalog, parent.ok_or_else(Error::object_not_found)?);
        let frames = self.segment.map(|number| span(self.timeline, number));
        let frames = frames.transpose()?.map(|span| span.frames);
        let is_in_pieces = !super::is_lazy_rendition(parent, self.rendition);
        let piece = is_in_pieces.then(|| self.source(parent, frames)).flatten();
        let source = piece.or_else(|| {
            if let Some(number) = self.segment {
                let render = catalog.on_demand_render(parent.id, self.stream, number)?;
                self.source(&as_served(catalog, render), frames)
            } else {
                let mut renders = catalog.on_demand_renders(parent.id, self.stream);
                renders.find_map(|render| self.source(&as_served(catalog, render), None))
            }
        });
        if let Some(source) = source {
            return Ok(Lookup::Published(source));
        }
        let video = catalog.video(parent.video);
        let failure = video.and_then(|video| video.failure.as_deref());
        if let Some(failure) = failure.filter(|_| parent.stage == Stage::Building) {
            return Err(failed(failure));
        }
        let number = self
            .segment
            .unwrap_or_else(|| self.segment_for_init(catalog));
        let render = catalog.on_demand_render(parent.id, self.stream, number);
        let is_rendered = render.is_some_and(|render| {
            let mut units = render.units.values();
            units.all(|state| *state != UnitState::Pending)
        });
        let failure = render.and_then(|render| catalog.on_demand_failure(render));
        Ok(Lookup::Missing(Missing {
            request: Some(self.request(number)).filter(|request| catalog.request_changes(request)),
            failure: failure.map(failed),
            is_covered: render.is_some(),
            is_rendered,
        }))
    }

    /// The published unit of `generation` that contains `frames`, or any for an init segment.
    fn source(&self, generation: &Arc<Generation>, frames: Option<FrameRange>) -> Option<Source> {
        let (ranges, unit): (_, fn(u32) -> Unit) = match self.stream {
            Stream::Video(_) => (&generation.pieces, Unit::Piece),
            Stream::Audio => (&generation.audio, Unit::Audio),
        };
        let (number, range) = (0..).zip(ranges).find(|(number, range)| {
            frames.is_none_or(|frames| range.start <= frames.start && frames.end <= range.end)
                && is_published(generation, unit(*number))
        })?;
        Some(Source {
            generation: Arc::clone(generation),
            unit: unit(number),
            first_frame: range.start,
        })
    }

    /// The segment whose render will supply the init segment: one that is already in progress, or
    /// else the one that the player will probably request next.
    fn segment_for_init(&self, catalog: &Catalog) -> u32 {
        let viewers = &self.api.transient.on_demand.viewers;
        let frame = viewers.position((self.viewer, self.generation));
        let position = self.timeline.at(frame).map_or(0, |(number, _)| number);
        let renders = catalog.on_demand_renders(self.generation, self.stream);
        let renders = renders.filter(|render| catalog.on_demand_failure(render).is_none());
        let firsts = renders.filter_map(|render| Some(render.on_demand()?.segments.start));
        let nearest = firsts.min_by_key(|first| first.abs_diff(position));
        nearest.unwrap_or(position)
    }

    fn request(&self, segment: u32) -> RequestSegment {
        RequestSegment {
            generation: self.generation,
            stream: self.stream,
            segment,
            viewer: self.viewer,
            prefetch: self.hints.prefetch,
            abandoned: self.hints.abandoned.clone(),
        }
    }

    /// Returns whether the request was stored. Fails only if proposing it again can't help.
    async fn propose(&mut self, request: RequestSegment) -> Result<bool, Error> {
        let command = request::command(request);
        match self.api.catalog.propose(Caller::Node, command).await {
            Ok(_) => {
                // The viewer may return to these segments, so they are cancelled only once.
                self.hints.abandoned.clear();
                Ok(true)
            }
            Err(raft::Error::Rejected(Rejection::Limit { .. })) => Ok(false),
            Err(raft::Error::Rejected(rejection)) => Err(rejection.into()),
            Err(_) if self.api.catalog.is_disconnected() => Err(Error::unavailable(
                "segment_unavailable",
                "This part of the video can't be rendered now, because this site has no connection to the rest of the cluster. Choose a lower quality.",
            )),
            Err(error) => {
                debug!(%error, "a segment request was not stored");
                Ok(false)
            }
        }
    }

    async fn lose(&self, generation: GenerationId) {
        let command = Command::Delivery(DeliveryCommand::LoseGeneration { generation });
        match self.api.catalog.propose(Caller::Node, command).await {
            Ok(_) => warn!(%generation, "an on-demand render is missing from the origin"),
            // It may have been retired since it was looked up.
            Err(error) => debug!(%generation, %error, "cannot retire an on-demand render"),
        }
    }

    async fn read_from(&self, source: &Source) -> Result<Bytes, Error> {
        let (api, generation) = (self.api, &source.generation);
        let key = |name: &str| names::key(generation.video, generation.id, name);
        let broken = |why: &dyn std::fmt::Display| Error::internal("cut the segment", why);
        let manifests = hls::manifests(api, generation, &[source.unit]).await?;
        let mut tracks = manifests.into_values().flat_map(|manifest| manifest.tracks);
        let track = tracks.find(|track| track.name == self.rendition);
        let track = track.ok_or_else(|| broken(&"its rendition is not in the manifest"))?;
        let init = hls::whole(api, &key(&track.init.name), OBJECT_MAX_BYTES).await?;
        let Some(number) = self.segment else {
            return Ok(init);
        };
        let ticks = span(self.timeline, number)?.ticks.clone();
        let first = self.timeline.at(source.first_frame);
        let segment = first
            .filter(|_| track.timescale == self.timeline.timescale)
            .and_then(|(_, first)| cut::segment_at(&track, first.ticks.start, ticks.start))
            .ok_or_else(|| broken(&"the manifest does not match the plan"))?;
        let bytes = hls::whole(api, &key(&segment.object.name), OBJECT_MAX_BYTES).await?;
        let bytes = cut::fragments(&init, &bytes, ticks).map_err(|error| broken(&error))?;
        Ok(Bytes::from(bytes))
    }
}

fn span(timeline: &Timeline, number: u32) -> Result<&Span, Error> {
    timeline.get(number).ok_or_else(Error::object_not_found)
}

fn failed(failure: &Failure) -> Error {
    let reason = &failure.message;
    let detail = format!("This part of the video could not be rendered. {reason}");
    Error::unavailable("segment_failed", detail)
}
