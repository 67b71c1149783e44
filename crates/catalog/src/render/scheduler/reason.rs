//! Pure: explains in full sentences why a job is waiting.

use std::collections::BTreeMap;

use protocol::cluster::node_status::PauseReason;
use protocol::id::{JobId, NodeId};
use protocol::time::Timestamp;

use super::placement::{self, Obstacle};
use super::view::{Load, View, WaitingJob};
use super::{Planned, dry_run};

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
        return vec!["No node has announced itself yet.".to_owned()];
    }
    if view.nodes.values().all(|node| !node.can_encode) {
        return vec!["No node can encode: none of them has a working encoder.".to_owned()];
    }
    if !placement::has_source(view, job, now) {
        if let Some(folder) = &job.folder {
            return vec![format!(
                "No running node can read its original in the folder {folder}; it starts when one can."
            )];
        }
        let name = |id: &NodeId| view.nodes.get(id).map(|node| node.name.as_str());
        let names: Vec<&str> = job.copies.iter().filter_map(name).collect();
        let names = names.join(", ");
        return vec![format!(
            "Its original lies on node {names}, which is offline; it starts when that is back."
        )];
    }
    if let Some(node) = forecast.assigned.get(&job.id) {
        let name = view.nodes.get(node).map_or("", |node| &node.name);
        return vec![format!("It starts on node {name} in a moment.")];
    }
    let mut sentences: Vec<String> = (view.nodes.values())
        .take(NODES_NAMED_MAX)
        .filter_map(|node| {
            let load = placement::load_of(&forecast.loads, node);
            let obstacle = placement::obstacle(view, node, load, job, now)?;
            Some(obstacle_sentence(&node.name, job, &obstacle))
        })
        .collect();
    if view.nodes.len() > NODES_NAMED_MAX {
        let more = view.nodes.len() - NODES_NAMED_MAX;
        sentences.push(format!("{more} more nodes cannot take it either."));
    }
    if sentences.is_empty() {
        let turn = if job.suspect {
            "It waits for its turn: work on this video has failed, so that on others comes first."
        } else {
            "It waits for its turn: older work comes first."
        };
        sentences.push(turn.to_owned());
    }
    sentences
}

fn retry_sentence(job: &WaitingJob) -> String {
    let time = time_of_day(job.due);
    match &job.failed {
        None => format!("It starts at {time} UTC at the earliest."),
        Some((_, failure)) => {
            let message = failure.message.trim_end_matches('.');
            format!("It tries again at {time} UTC after failing: {message}.")
        }
    }
}

fn obstacle_sentence(name: &str, job: &WaitingJob, obstacle: &Obstacle) -> String {
    match obstacle {
        Obstacle::Offline { seen_at: None } => {
            format!("Node {name} has not reported yet.")
        }
        Obstacle::Offline {
            seen_at: Some(seen_at),
        } => {
            let time = time_of_day(*seen_at);
            format!("Node {name} is offline; it last reported at {time} UTC.")
        }
        Obstacle::CannotEncode => format!("Node {name} has no working encoder."),
        Obstacle::Barred { until, why } => {
            let (what, time) = (job.work.plural(), time_of_day(*until));
            let why = why.trim_end_matches('.');
            format!(
                "Node {name} failed at {what} several times in a row, so other nodes come first until {time} UTC; the last time: {why}."
            )
        }
        Obstacle::DiskFull {
            free_bytes,
            needed_bytes,
        } => {
            let (free, least) = (free_bytes >> 20, needed_bytes >> 20);
            format!("Node {name} has only {free} MiB of disk left and needs {least} MiB.")
        }
        Obstacle::FailedThere => {
            format!("It failed on node {name}, so it waits for another node.")
        }
        Obstacle::NotAtStorage => {
            format!("Node {name} cannot read the folder in which its original lies.")
        }
        Obstacle::Paused(PauseReason::OffHours) => {
            format!(
                "Node {name} is outside its working hours, which `work` in its section of cluster.toml sets."
            )
        }
        Obstacle::Paused(PauseReason::InUse) => {
            format!("Node {name} is in use by a person; it takes work again when idle.")
        }
        Obstacle::Draining => format!("Node {name} is draining and gets no new work."),
        Obstacle::NoSlots => format!("Node {name} has no slots."),
        Obstacle::SlotsBusy { busy, slots } => {
            format!("It waits for a free slot on node {name}: {busy} of {slots} busy.")
        }
    }
}

/// The time of day of an RFC 3339 timestamp, such as `20:14:05`.
fn time_of_day(at: Timestamp) -> String {
    let text = at.to_string();
    let time = text.split_once('T').map_or(text.as_str(), |(_, time)| time);
    time.split('.').next().unwrap_or(time).to_owned()
}
