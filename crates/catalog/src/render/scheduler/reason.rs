//! Pure: explains in full sentences why a job is waiting, or why it was placed on its node.

use std::collections::BTreeMap;

use protocol::cluster::node_status::PauseReason;
use protocol::cluster::throughput::Processor;
use protocol::id::{JobId, NodeId};
use protocol::time::Timestamp;

use super::choice::Wait;
use super::dry_run;
use super::placement::{self, Obstacle, Planned};
use super::view::{Load, NodeView, View, WaitingJob};
use crate::render::job::{Job, Phase, SpeedBasis};
use crate::wording::reword;

/// Maximum number of nodes listed by name; the rest are counted.
const NODES_NAMED_MAX: usize = 8;

/// What the scheduler would do now.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Forecast {
    assigned: BTreeMap<JobId, NodeId>,
    waits: BTreeMap<JobId, Wait>,
    loads: BTreeMap<NodeId, Load>,
}

impl Forecast {
    pub fn of(view: &View, now: Timestamp) -> Self {
        let Planned {
            assigned,
            waits,
            loads,
        } = dry_run(view, now);
        let assigned = assigned.into_iter().map(|(job, node, _)| (job, node));
        Self {
            assigned: assigned.collect(),
            waits,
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
    if let Some(wait) = forecast.waits.get(&job.id) {
        return vec![wait_sentence(view, wait)];
    }
    let mut sentences: Vec<String> = (view.nodes.values())
        .take(NODES_NAMED_MAX)
        .flat_map(|node| {
            let load = placement::load_of(&forecast.loads, node);
            let obstacle = placement::obstacle(view, node, load, job, Processor::Cpu, now);
            let is_full = matches!(obstacle, Some(Obstacle::SlotsBusy { .. }));
            let own = obstacle.map(|obstacle| match obstacle {
                // This limit includes the light jobs that run beside the slots.
                Obstacle::SlotsBusy { busy, slots } if slots > node.slots_of(Processor::Cpu) => {
                    format!(
                        "Waiting for one of the {busy} jobs on node {} to finish.",
                        node.name
                    )
                }
                other => obstacle_sentence(&node.name, &other),
            });
            own.into_iter()
                .chain(gpu_sentence(node, load, job).filter(|_| is_full))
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

/// Explains the placement of the job's last attempt; `None` if the job is queued or has no
/// placement. `name_of` returns the name of a node.
pub fn placed_because(job: &Job, name_of: impl Fn(NodeId) -> String) -> Option<String> {
    let placement = job
        .placement
        .filter(|_| job.state.phase() != Phase::Waiting)?;
    let chosen = processor_name(&name_of(job.last_node?), placement.processor);
    let time = seconds(placement.estimate_ms);
    let basis = match placement.basis {
        SpeedBasis::Measured => "its measured speed",
        SpeedBasis::SimilarSource => "its measured speed for a similar source",
        SpeedBasis::Assumed => "an assumed speed, because it had not been measured yet",
    };
    let comparison = placement.runner_up.map_or_else(
        || "no other slot was available".to_owned(),
        |other| {
            let name = processor_name(&name_of(other.node), other.processor);
            let time = seconds(other.ms);
            if other.ms < placement.estimate_ms {
                format!("{name} would have taken {time}, but with a different encoder than the video's other pieces")
            } else {
                format!("the next best was {name} with {time}")
            }
        },
    );
    Some(format!(
        "Placed on {chosen}: estimated {time} from {basis}; {comparison}."
    ))
}

fn wait_sentence(view: &View, Wait { busy, free }: &Wait) -> String {
    let name = |id| view.nodes.get(id).map_or("", |node| &node.name);
    format!(
        "Waiting for {}, which is busy but should finish this job in {}; {} is free but would take {}.",
        processor_name(name(&busy.node), busy.processor),
        seconds(busy.ms),
        processor_name(name(&free.node), free.processor),
        seconds(free.ms),
    )
}

/// Says why the GPUs of `node` cannot take `job`, if they otherwise could.
fn gpu_sentence(node: &NodeView, load: Load, job: &WaitingJob) -> Option<String> {
    let (name, busy, slots) = (&node.name, load.gpu, node.gpus.slots);
    if node.offers(Processor::Gpu, job) {
        // More jobs than slots can be running after the GPU has lost slots.
        return (busy >= slots).then(|| {
            format!("Waiting for a free GPU slot on node {name} ({slots} of {slots} in use).")
        });
    }
    (node.gpus.is_busy && job.workload.is_some())
        .then(|| format!("Another program is using the GPU of node {name}."))
}

fn processor_name(node: &str, processor: Processor) -> String {
    match processor {
        Processor::Cpu => format!("the CPU of {node}"),
        Processor::Gpu => format!("the GPU of {node}"),
    }
}

/// Formats a duration with one decimal, rounded up.
fn seconds(ms: u32) -> String {
    let tenths = ms.div_ceil(100);
    format!("{}.{} s", tenths / 10, tenths % 10)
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
