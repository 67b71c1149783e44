//! Pure: explains in full sentences why a job is waiting.

use std::collections::BTreeMap;

use protocol::cluster::node_status::PauseReason;
use protocol::id::{JobId, NodeId};
use protocol::time::Timestamp;

use super::placement::{self, Obstacle};
use super::view::{Load, View, WaitingJob};
use super::{Planned, dry_run};
use crate::wording::reword;

/// Maximum number of nodes listed by name; the rest are counted.
const NODES_NAMED_MAX: usize = 8;

/// What the scheduler would do now.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Forecast {
    assigned: BTreeMap<JobId, NodeId>,
    loads: BTreeMap<NodeId, Load>,
}

impl Forecast {
    pub fn of(view: &View, now: Timestamp) -> Self {
        let Planned { assigned, loads } = dry_run(view, now);
        let assigned = assigned.into_iter().map(|(job, node)| (job.id, node));
        Self {
            assigned: assigned.collect(),
            loads,
        }
    }
}

/// Returns one sentence for each reason why a job is still queued; empty if it is not. `forecast`
/// must come from the same view and time.
pub fn waiting_because(
    view: &View,
    forecast: &Forecast,
    job: JobId,
    now: Timestamp,
) -> Vec<String> {
    let Some(job) = view.waiting.get(&job) else {
        return Vec::new();
    };
    if job.due > now {
        return vec![retry_sentence(job)];
    }
    if view.nodes.is_empty() {
        return vec!["No node has registered with the cluster yet.".to_owned()];
    }
    if view.nodes.values().all(|node| !node.can_encode) {
        return vec!["No node has a working encoder.".to_owned()];
    }
    if !placement::has_source(view, job, now) {
        if let Some(folder) = &job.folder {
            return vec![format!(
                "Waiting for a node that can read the original in the folder {folder}."
            )];
        }
        let name = |id: &NodeId| view.nodes.get(id).map(|node| node.name.as_str());
        let names: Vec<&str> = job.copies.iter().filter_map(name).collect();
        let names = names.join(", ");
        return vec![format!(
            "Waiting for a node that has the original to come back online: {names}."
        )];
    }
    if let Some(node) = forecast.assigned.get(&job.id) {
        let name = view.nodes.get(node).map_or("", |node| &node.name);
        return vec![format!("About to start on node {name}.")];
    }
    let mut sentences: Vec<String> = (view.nodes.values())
        .take(NODES_NAMED_MAX)
        .filter_map(|node| {
            let load = placement::load_of(&forecast.loads, node);
            let obstacle = placement::obstacle(view, node, load, job, now)?;
            Some(obstacle_sentence(&node.name, &obstacle))
        })
        .collect();
    if view.nodes.len() > NODES_NAMED_MAX {
        let more = view.nodes.len() - NODES_NAMED_MAX;
        let nodes = if more == 1 { "node is" } else { "nodes are" };
        sentences.push(format!("{more} more {nodes} not listed."));
    }
    if sentences.is_empty() {
        let turn = if job.suspect {
            "Queued behind other videos, because a job for this video failed recently."
        } else {
            "Queued behind other jobs."
        };
        sentences.push(turn.to_owned());
    }
    sentences
}

fn retry_sentence(job: &WaitingJob) -> String {
    let time = time_of_day(job.due);
    match &job.failed {
        None => format!("Scheduled to start at {time} UTC or later."),
        Some((_, failure)) => {
            let message = reword(&failure.message);
            let message = message.trim_end_matches('.');
            format!("Will retry at {time} UTC. Last error: {message}.")
        }
    }
}

fn obstacle_sentence(name: &str, obstacle: &Obstacle) -> String {
    match obstacle {
        Obstacle::Offline { seen_at: None } => {
            format!("Node {name} has not reported its status yet.")
        }
        Obstacle::Offline {
            seen_at: Some(seen_at),
        } => {
            let time = time_of_day(*seen_at);
            format!("Node {name} is offline; it was last seen at {time} UTC.")
        }
        Obstacle::CannotEncode => format!("Node {name} has no working encoder."),
        Obstacle::Barred { until, why } => {
            let time = time_of_day(*until);
            let why = why.trim_end_matches('.');
            format!(
                "Node {name} failed several jobs of this type in a row, so other nodes are preferred until {time} UTC. Last error: {why}."
            )
        }
        Obstacle::DiskFull {
            free_bytes,
            needed_bytes,
        } => {
            let (free, least) = (free_bytes >> 20, needed_bytes >> 20);
            format!("Node {name} has only {free} MiB of free disk space and needs {least} MiB.")
        }
        Obstacle::FailedThere => {
            format!("The job failed on node {name} and is waiting for another node.")
        }
        Obstacle::NotAtStorage => {
            format!("Node {name} cannot read the folder that contains the original.")
        }
        Obstacle::Paused(PauseReason::OffHours) => {
            format!(
                "Node {name} is outside its working hours (the `work` setting in cluster.toml)."
            )
        }
        Obstacle::Paused(PauseReason::InUse) => {
            format!(
                "Node {name} is being used for other work; it will accept jobs again when it is idle."
            )
        }
        Obstacle::Draining => format!("Node {name} is draining and is not accepting new jobs."),
        Obstacle::NoSlots => format!("Node {name} has no render slots."),
        Obstacle::SlotsBusy { busy, slots } => {
            format!("Waiting for a free slot on node {name} ({busy} of {slots} in use).")
        }
    }
}

/// The time of day of an RFC 3339 timestamp, such as `20:14:05`.
fn time_of_day(at: Timestamp) -> String {
    let text = at.to_string();
    let time = text.split_once('T').map_or(text.as_str(), |(_, time)| time);
    time.split('.').next().unwrap_or(time).to_owned()
}
