//! Pure: places on-demand renders, which viewers are waiting for.
//!
//! They run in addition to a node's other jobs, within limits of their own
//! ([`Class::on_demand_limit`]), and never wait for a faster slot at the same site. The viewer with
//! the fewest running renders goes next.

use std::collections::BTreeMap;

use protocol::cluster::node_status::StatusReport;
use protocol::cluster::throughput::Processor;
use protocol::id::{GenerationId, JobId, NodeId, VideoId};
use protocol::media::elements::Needs;
use protocol::time::{Span, Timestamp};

use super::node_choice::{Candidate, Chooser};
use super::obstacle::{Obstacle, Rules, busy_obstacle, is_excluded, load_of, standing_obstacle};
use super::placement::Planned;
use super::view::{EncoderFamily, NodeView, RunningJob, View, WaitingJob};
use crate::Catalog;
use crate::render::generation::Generation;
use crate::render::job::{Class, Phase};
use crate::render::on_demand::{Stream, Viewer};

/// A viewer can always have this many running renders of each class: one for video, one for audio.
const PER_VIEWER: u32 = 2;
/// In a large cluster it can have one in this many of the renders that the nodes can run.
const VIEWER_SHARE: u32 = 4;
/// A node that hasn't reported for this long loses its on-demand renders. Viewers can't wait for the
/// leases to expire.
const SILENT_FOR: Span = Span::from_secs(6);

/// A stream of a parent generation.
type StreamId = (GenerationId, Stream);

/// The scheduler's input for on-demand renders.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct OnDemandView {
    /// The viewer and the stream of each queued or running job.
    jobs: BTreeMap<JobId, (Viewer, StreamId)>,
    /// The encoder family of each stream that has a queued job and an earlier render.
    families: BTreeMap<StreamId, EncoderFamily>,
}

impl OnDemandView {
    /// Describes the on-demand jobs of `view`.
    pub(super) fn of(catalog: &Catalog, view: &View) -> Self {
        let queued = view.waiting.values().map(|job| (job.id, job.class));
        let running = view.running.values().map(|job| (job.id, job.class));
        let mut found = Self::default();
        for (id, _) in queued.chain(running).filter(|job| job.1.is_on_demand()) {
            let Some(source) = catalog
                .job(id)
                .and_then(|job| catalog.on_demand_of_job(job))
            else {
                continue;
            };
            let stream = (source.parent, source.stream);
            found.jobs.insert(id, (source.viewer, stream));
            if source.stream != Stream::Audio && view.waiting.contains_key(&id) {
                let mut renders = catalog.on_demand_renders(source.parent, source.stream);
                let family = renders.find_map(|render| family_of(catalog, view, render));
                found.families.extend(family.map(|it| (stream, it)));
            }
        }
        found
    }
}

/// The encoder family that is rendering or has rendered `render`, if it is known.
fn family_of(catalog: &Catalog, view: &View, render: &Generation) -> Option<EncoderFamily> {
    let (node, processor) = match catalog.job_of_render(render) {
        Some(job) if job.state.phase() == Phase::Waiting => None,
        Some(job) => job.last_node.zip(job.processor()),
        None => render.on_demand()?.rendered_on,
    }?;
    match processor {
        // This is known even if the node was a pool worker that has left.
        Processor::Cpu => Some(EncoderFamily::Software),
        Processor::Gpu => Some(view.nodes.get(&node)?.family(processor)),
    }
}

/// Assigns the queued on-demand jobs, and adds them to `planned`.
pub(super) fn assign<'a>(rules: Rules<'a>, chooser: &mut Chooser<'a>, planned: &mut Planned) {
    let view = rules.view;
    let mut families = view.on_demand.families.clone();
    for class in [Class::Requested, Class::Prefetch] {
        let mut queue: Vec<(&WaitingJob, Viewer, StreamId)> = view
            .waiting
            .values()
            .filter(|job| job.class == class && job.due <= rules.now && rules.has_source(job))
            .filter_map(|job| {
                let (viewer, stream) = *view.on_demand.jobs.get(&job.id)?;
                Some((job, viewer, stream))
            })
            .collect();
        if queue.is_empty() {
            continue;
        }
        let mut running: BTreeMap<Viewer, u32> = BTreeMap::new();
        for job in view.running.values().filter(|job| job.class == class) {
            if let Some((viewer, _)) = view.on_demand.jobs.get(&job.id) {
                *running.entry(*viewer).or_default() += 1;
            }
        }
        let limit = viewer_limit(rules, class);
        while has_room(rules, planned, class) {
            // The queue is in the order of ids, so the oldest job wins a tie.
            let turns = queue
                .iter()
                .enumerate()
                .map(|(position, job)| (running.get(&job.1).copied().unwrap_or(0), position));
            let Some((_, position)) = turns.filter(|turn| turn.0 < limit).min() else {
                break;
            };
            let (job, viewer, stream) = queue.remove(position);
            let slots = chooser.on_demand_slots(&planned.loads, job);
            let slots = usable(rules, planned, job, slots, families.get(&stream).copied());
            let Some(slot) = slots.first() else { continue };
            let runner_up = slots.get(1).map(Candidate::estimate);
            let placement = chooser.start(&mut planned.loads, job, slot, runner_up);
            if placement.is_some() {
                let family = slot.node.family(slot.processor);
                families.entry(stream).or_insert(family);
            }
            *running.entry(viewer).or_default() += 1;
            planned.assigned.push((job.id, slot.node.id, placement));
        }
    }
}

/// Those of `slots` that should take `job` now, best first.
fn usable<'a>(
    rules: Rules<'a>,
    planned: &Planned,
    job: &WaitingJob,
    mut slots: Vec<Candidate<'a>>,
    family: Option<EncoderFamily>,
) -> Vec<Candidate<'a>> {
    prefer(&mut slots, |slot| {
        rules.now < silent_from(rules.view, slot.node)
    });
    // The estimate for a busy node includes its other on-demand renders.
    let local = slots.iter().filter(|slot| slot.remote_source.is_none());
    if let Some(local_ms) = local.map(|slot| slot.ms).min() {
        slots.retain(|slot| slot.remote_source.is_none() || slot.ms < local_ms);
    }
    prefer(&mut slots, |slot| {
        Some(slot.node.family(slot.processor)) == family
    });
    slots.retain(|slot| {
        let load = load_of(&planned.loads, slot.node);
        busy_obstacle(slot.node, load, job.class, slot.processor).is_none()
    });
    slots.sort_by_key(Candidate::rank);
    slots
}

/// Keeps only the preferred slots, if there are any.
fn prefer<'a>(slots: &mut Vec<Candidate<'a>>, is_preferred: impl Fn(&Candidate<'a>) -> bool) {
    if slots.iter().any(&is_preferred) {
        slots.retain(is_preferred);
    }
}

fn working_nodes(rules: Rules<'_>) -> impl Iterator<Item = &NodeView> {
    let nodes = rules.view.nodes.values();
    nodes.filter(move |node| standing_obstacle(node, rules.now).is_none())
}

fn has_room(rules: Rules<'_>, planned: &Planned, class: Class) -> bool {
    working_nodes(rules).any(|node| {
        let load = load_of(&planned.loads, node);
        busy_obstacle(node, load, class, Processor::Cpu).is_none()
    })
}

/// The number of running renders of `class` that one viewer can have.
fn viewer_limit(rules: Rules<'_>, class: Class) -> u32 {
    let limits = working_nodes(rules).filter_map(|node| class.on_demand_limit(node.slots.into()));
    (limits.sum::<u32>() / VIEWER_SHARE).max(PER_VIEWER)
}

/// The time from which `node` counts as silent, unless it reports again.
fn silent_from(view: &View, node: &NodeView) -> Timestamp {
    node.seen_at.unwrap_or_default().max(view.leader_since) + SILENT_FOR
}

/// Why the on-demand `attempt` should move to another node now, if it should.
pub(super) fn release_reason(rules: Rules<'_>, attempt: &RunningJob) -> Option<&'static str> {
    let Rules { view, now, .. } = rules;
    let node = view
        .nodes
        .get(&attempt.node)
        .filter(|_| attempt.class.is_on_demand())?;
    let since = silent_from(view, node);
    let reason = if node.rest.is_some() {
        "its node is paused"
    } else if attempt.started_at < since && since <= now {
        // An attempt that was placed on a silent node had no alternative, so it stays.
        "its node stopped reporting"
    } else {
        return None;
    };
    working_nodes(rules)
        .any(|other| now < silent_from(view, other))
        .then_some(reason)
}

/// Says why no node could render any part of `video` now. The sentence names no node or path,
/// because guests can read it. A node without a report is given the benefit of the doubt.
pub fn on_demand_obstacle(
    catalog: &Catalog,
    reports: &BTreeMap<NodeId, StatusReport>,
    video: VideoId,
    now: Timestamp,
) -> Option<String> {
    let video = catalog.video(video)?;
    let excluded = &catalog.site_rules(video.project).excluded;
    let footage = catalog.footage(video);
    let holders = catalog.holders(footage);
    let nodes = catalog.members();
    let nodes: Vec<NodeView> = nodes
        .map(|node| {
            let mut view = NodeView::of(node, reports.get(&node.id), now);
            view.seen_at.get_or_insert(now);
            view
        })
        .collect();
    let is_holder = |node: &&NodeView| holders.contains(&node.id);
    let online_holders = || {
        let holders = nodes.iter().filter(is_holder);
        holders.filter(move |node| node.is_fresh(now))
    };

    let mut needs = Needs::default();
    if let Some(probe) = &video.probe {
        needs.add_video(probe);
    }
    let missing_element = |node: &NodeView| {
        let requirement = needs.first_of(&node.unmet)?;
        Some(Obstacle::MissingElement(requirement.element))
    };

    // Other nodes can't fetch an original that has not been hashed yet.
    let obstacles = || {
        nodes
            .iter()
            .filter(|node| !footage.is_unread() || is_holder(node))
            .filter(|node| !is_excluded(excluded, &node.site, online_holders()))
            .map(|node| standing_obstacle(node, now).or_else(|| missing_element(node)))
    };
    let location = footage.in_place.as_deref();
    let sentence = if holders.is_empty()
        && location.is_some_and(|location| location.missing.is_some())
    {
        "The original is missing from its external storage."
    } else if catalog.cold_source(video).is_some() {
        "The original is archived, and has to be restored first."
    } else if online_holders().next().is_none() {
        "No node that can read the original is online."
    } else if obstacles().any(|obstacle| obstacle.is_none()) {
        return None;
    } else if obstacles().any(|obstacle| obstacle == Some(Obstacle::Starting)) {
        "A node is starting and is testing its encoders."
    } else if obstacles().any(|it| matches!(it, Some(Obstacle::Paused(_) | Obstacle::Held(_)))) {
        "All nodes that can render are paused."
    } else if let Some(Obstacle::MissingElement(element)) = obstacles()
        .flatten()
        .find(|obstacle| matches!(obstacle, Obstacle::MissingElement(_)))
    {
        return Some(format!(
            "No online node has the GStreamer element {element}."
        ));
    } else {
        "No online node has render slots and a working encoder."
    };
    Some(sentence.to_owned())
}
