//! Pure: explains why a video or a file that is being rendered is not progressing.

use std::collections::BTreeSet;

use protocol::id::{GenerationId, NodeId, VideoId};
use protocol::time::{Span, Timestamp};

use super::obstacle::{Obstacle, Rules};
use super::publishing::unpublished_because;
use super::reason::{Forecast, NODES_NAMED_MAX, obstacle_sentence, waiting_because};
use super::view::{NodeView, View};
use crate::Catalog;
use crate::cluster::node::Role;
use crate::render::generation::{Generation, Stage, UnitState};
use crate::render::job::{Job, Kind, State};

/// Publishing counts as progress for this long after the last job, unless a problem is known.
const PUBLISHED_WITHIN: Span = Span::from_secs(10);

/// Returns one sentence for each reason why `video` is not progressing; empty if it is, or if it is
/// not being rendered. `forecast` must come from the same view and time.
pub fn video_waiting_because(
    catalog: &Catalog,
    view: &View,
    forecast: &Forecast,
    video: VideoId,
    now: Timestamp,
) -> Vec<String> {
    let Some(video) = catalog.video(video).filter(|video| video.failure.is_none()) else {
        return Vec::new();
    };
    let jobs: Vec<&Job> = catalog
        .jobs_of_video(video.id)
        .map(AsRef::as_ref)
        .filter(|job: &&Job| match job.kind {
            Kind::Probe => true,
            Kind::Unit { generation, .. } => video.building == Some(generation),
        })
        .collect();
    let rules = Rules::new(view, now);
    let generation = video.building.and_then(|id| catalog.generation(id));
    let generations: Vec<&Generation> = generation.map(AsRef::as_ref).into_iter().collect();
    let Some(mut sentences) = explain(catalog, rules, forecast, &jobs, &generations) else {
        return Vec::new();
    };

    if generation.is_some_and(|generation| generation.is_whole()) {
        let waiting = "Waiting for the playlists to be written to the origin.";
        sentences.extend(completion_sentences(rules, &jobs, waiting));
    }
    sentences
}

/// Like [`video_waiting_because`], for the files of a proxy, a subclip, a pull or a string-out.
pub fn files_waiting_because(
    catalog: &Catalog,
    view: &View,
    forecast: &Forecast,
    files: &[GenerationId],
    now: Timestamp,
) -> Vec<String> {
    let files = files.iter().filter_map(|id| catalog.generation(*id));
    let files: Vec<&Generation> = files
        .map(AsRef::as_ref)
        .filter(|file: &&Generation| file.stage == Stage::Building)
        .collect();
    let jobs = files.iter().flat_map(|file| catalog.jobs_of_file(file.id));
    let jobs: Vec<&Job> = jobs.map(AsRef::as_ref).collect();
    let pieces = files.iter().filter_map(|file| catalog.pieces_of(file.id));
    let mut generations = files.clone();
    generations.extend(pieces.map(AsRef::<Generation>::as_ref));

    let rules = Rules::new(view, now);
    let Some(mut sentences) = explain(catalog, rules, forecast, &jobs, &generations) else {
        return Vec::new();
    };

    if files.iter().any(|file| file.is_whole()) {
        let waiting = "Waiting for the finished file to be published.";
        sentences.extend(completion_sentences(rules, &jobs, waiting));
    }
    sentences
}

/// Explains `jobs`, and the unpublished units of `generations`; `None` if a job is progressing.
fn explain(
    catalog: &Catalog,
    rules: Rules<'_>,
    forecast: &Forecast,
    jobs: &[&Job],
    generations: &[&Generation],
) -> Option<Vec<String>> {
    let Rules { view, now, .. } = rules;
    let at_work: BTreeSet<NodeId> = jobs
        .iter()
        .flat_map(|job| [view.running.get(&job.id), view.duplicates.get(&job.id)])
        .flatten()
        .map(|attempt| attempt.node)
        .collect();
    let mut sentences = at_work
        .iter()
        .filter_map(|id| view.nodes.get(id))
        .map(|node| stalled_sentence(node, now))
        .collect::<Option<Vec<String>>>()?;
    sentences.truncate(NODES_NAMED_MAX);

    let parked = jobs.iter().find(|job| job.is_parked);
    match parked.and_then(|job| catalog.parked_because(job, now)) {
        Some(sentence) => sentences.push(sentence),
        None => sentences.extend(queue_sentences(view, forecast, jobs, now)),
    }

    sentences.extend(publishing_sentences(rules, jobs, generations));
    Some(sentences)
}

/// Says why the attempts on `node` are standing still; `None` if they aren't.
fn stalled_sentence(node: &NodeView, now: Timestamp) -> Option<String> {
    let name = &node.name;
    if !node.is_fresh(now) {
        return Some(format!(
            "Node {name} has stopped responding; its jobs will restart on another node."
        ));
    }
    if let Some(hold) = node.hold {
        return Some(obstacle_sentence(name, &Obstacle::Held(hold)));
    }
    node.rest.map(|_| {
        format!(
            "Rendering is paused on node {name}, because the machine is in use or outside its working hours."
        )
    })
}

/// Explains the job that is due first, and the first one that is waiting for a retry.
fn queue_sentences(view: &View, forecast: &Forecast, jobs: &[&Job], now: Timestamp) -> Vec<String> {
    let mut sentences = Vec::new();
    for is_due in [true, false] {
        let queued = jobs
            .iter()
            .filter(|job| job.state == State::Waiting && !job.awaits_pieces())
            .filter(|job| (job.not_before <= now) == is_due);
        let first = queued.min_by_key(|job| (!view.waiting.contains_key(&job.id), job.not_before));
        match first {
            Some(job) if view.waiting.contains_key(&job.id) => {
                sentences.extend(waiting_because(view, forecast, job.id, now));
            }
            Some(_) if sentences.is_empty() => {
                sentences.push("Queued behind other jobs.".to_owned());
            }
            _ => {}
        }
    }
    sentences
}

/// Whether the results of `jobs` should have been published by now.
fn is_overdue(jobs: &[&Job], now: Timestamp) -> bool {
    let finished_at = jobs.iter().filter_map(|job| job.finished_at).max();
    finished_at.is_none_or(|at| now.since(at) > PUBLISHED_WITHIN)
}

/// Explains a generation whose units are all published, starting with the sentence `waiting`.
fn completion_sentences(rules: Rules<'_>, jobs: &[&Job], waiting: &str) -> Vec<String> {
    let Rules { view, now, .. } = rules;
    let writer = view.nodes.values().find(|node| {
        node.role != Role::Worker && node.is_fresh(now) && node.publish_problem.is_some()
    });
    let problem = writer.filter(|_| !rules.has_publisher);
    let problem = problem.map(|node| unpublished_because(view, node.id, now));

    let waiting = (is_overdue(jobs, now) || problem.is_some()).then(|| waiting.to_owned());
    waiting.into_iter().chain(problem).collect()
}

/// Explains the units that are still on their nodes.
fn publishing_sentences(
    rules: Rules<'_>,
    jobs: &[&Job],
    generations: &[&Generation],
) -> Vec<String> {
    let Rules { view, now, .. } = rules;
    let is_overdue = is_overdue(jobs, now);
    let holders: BTreeSet<NodeId> = generations
        .iter()
        .flat_map(|generation| generation.units.values())
        .filter_map(|state| match state {
            UnitState::Rendered { node, .. } => Some(*node),
            UnitState::Pending | UnitState::Published { .. } => None,
        })
        .collect();
    let is_healthy = |id: &NodeId| {
        let node = view.nodes.get(id);
        node.is_some_and(|node| node.is_fresh(now) && node.publish_problem.is_none())
    };
    holders
        .into_iter()
        .filter(|id| is_overdue || !is_healthy(id))
        .take(NODES_NAMED_MAX)
        .map(|id| unpublished_because(view, id, now))
        .collect()
}
