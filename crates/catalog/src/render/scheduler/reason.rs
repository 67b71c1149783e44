//! Pure: explains in full sentences why a job is waiting, or why it was placed on its node.

use std::collections::BTreeMap;

use protocol::cluster::node_status::{Hold, PauseReason};
use protocol::cluster::throughput::Processor;
use protocol::id::{JobId, NodeId};
use protocol::media::elements;
use protocol::time::Timestamp;

use super::dry_run;
use super::node_choice::Wait;
use super::obstacle::{Obstacle, PoolObstacle, Rules, load_of};
use super::placement::Planned;
use super::view::{Load, NodeView, View, WaitingJob};
use crate::cluster::node::Role;
use crate::render::job::{Job, Phase, SpeedBasis};
use crate::transcript::recognition::NO_ENGINE;

/// Maximum number of nodes, and of pools, that are listed by name.
pub(super) const NODES_NAMED_MAX: usize = 8;

const INSTALL_ENCODER: &str = "`reelmesh doctor` on the node's machine says what to install";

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
            ..
        } = dry_run(Rules::new(view, now));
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
    let job = view.waiting.get(&job);
    job.map_or_else(Vec::new, |job| explain(view, forecast, job, now))
}

/// Like [`waiting_because`], for a job that needn't be in `view`.
pub(super) fn explain(
    view: &View,
    forecast: &Forecast,
    job: &WaitingJob,
    now: Timestamp,
) -> Vec<String> {
    if let Some(sentence) = &job.parked_because {
        return vec![sentence.clone()];
    }
    if job.due > now {
        return vec![retry_sentence(job)];
    }
    if view.nodes.is_empty() {
        return vec!["No node has registered with the cluster yet.".to_owned()];
    }
    if view.pools.is_empty()
        && view
            .nodes
            .values()
            .all(|node| !node.can_encode && !node.is_starting)
    {
        return vec![format!("No node has a working encoder; {INSTALL_ENCODER}.")];
    }
    if view.nodes.values().all(|node| node.lacks_engine_for(job)) {
        return vec![NO_ENGINE.to_owned()];
    }
    let rules = Rules::new(view, now);
    if !rules.has_source(job) {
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
    let mut sentences = node_sentences(rules, &forecast.loads, job);
    if !job.needs_permanent_node {
        let pools = 0..view.pools.len();
        let pools = pools.filter_map(|pool| pool_sentence(rules, &forecast.loads, pool, job));
        sentences.extend(pools.take(NODES_NAMED_MAX));
    } else if !view.pools.is_empty() {
        sentences.push("Pool workers can't run this job.".to_owned());
    }
    if sentences.is_empty() {
        let turn = if view.nodes.values().all(|node| node.slots == 0) {
            "No node has render slots (the `slots` setting in cluster.toml)."
        } else if job.suspect {
            "Queued behind other videos, because a job for this video failed recently."
        } else {
            "Queued behind other jobs."
        };
        sentences.push(turn.to_owned());
    }
    sentences
}

/// Says why the permanent nodes can't take `job`.
fn node_sentences(
    rules: Rules<'_>,
    loads: &BTreeMap<NodeId, Load>,
    job: &WaitingJob,
) -> Vec<String> {
    // Nodes with `slots = 0` run only the jobs that pools can't.
    let is_relevant = |node: &&NodeView| {
        node.pool.is_none() && (node.slots > 0 || !node.can_encode || job.needs_permanent_node)
    };
    let permanent = || rules.view.nodes.values().filter(is_relevant);
    let is_offline_worker =
        |node: &&NodeView| node.role == Role::Worker && !node.is_fresh(rules.now);
    let offline = permanent().filter(is_offline_worker).count();
    let mut listed = permanent().filter(|node| offline < 2 || !is_offline_worker(node));
    let mut sentences = Vec::new();
    for node in listed.by_ref().take(NODES_NAMED_MAX) {
        let load = load_of(loads, node);
        let obstacle = if node.slots == 0 && job.needs_permanent_node {
            let busy = load.total();
            let is_busy = (busy > 0).then_some(Obstacle::SlotsBusy { busy, slots: 1 });
            rules.obstacle_without_slot(node, job).or(is_busy)
        } else {
            rules.obstacle(node, load, job, Processor::Cpu)
        };
        match obstacle {
            Some(obstacle @ Obstacle::SlotsBusy { busy, slots }) => {
                // A limit above the slots includes the light jobs that run beside them.
                sentences.push(if slots > node.slots_of(Processor::Cpu) {
                    let name = &node.name;
                    match busy {
                        1 => format!("Waiting for the job on node {name} to finish."),
                        _ => {
                            format!("Waiting for one of the {busy} jobs on node {name} to finish.")
                        }
                    }
                } else {
                    obstacle_sentence(&node.name, &obstacle)
                });
                sentences.extend(gpu_sentence(node, load, job));
            }
            Some(obstacle) => sentences.push(obstacle_sentence(&node.name, &obstacle)),
            None => {}
        }
    }
    match listed.count() {
        0 => {}
        1 => sentences.push("1 more node is not listed.".to_owned()),
        more => sentences.push(format!("{more} more nodes are not listed.")),
    }
    if offline >= 2 {
        sentences.push(format!("{offline} workers are offline."));
    }
    sentences
}

/// Says in one sentence why no worker of a pool can take `job`; `None` if one could, or if the pool
/// has nothing to do with the job.
fn pool_sentence(
    rules: Rules<'_>,
    loads: &BTreeMap<NodeId, Load>,
    pool: usize,
    job: &WaitingJob,
) -> Option<String> {
    let name = format!("pool {}", rules.view.pools[pool]);
    let workers = rules
        .view
        .nodes
        .values()
        .filter(|node| node.pool == Some(pool));
    let obstacles: Vec<Obstacle> = workers
        .map(|node| rules.obstacle(node, load_of(loads, node), job, Processor::Cpu))
        .collect::<Option<_>>()?;
    match rules.pool_obstacle(pool, job) {
        Some(PoolObstacle::NotAllowed) if obstacles.is_empty() => return None,
        _ if obstacles.is_empty() && rules.view.pools_without_token.contains(&pool) => {
            let pool = &rules.view.pools[pool];
            return Some(format!(
                "Pool {pool} has no workers and no valid token; create one with `reelmesh tokens create --pool {pool}`."
            ));
        }
        Some(obstacle) => return Some(pool_obstacle_sentence(&name, obstacle)),
        None if obstacles.is_empty() => {
            return Some(format!("Waiting for a worker to join {name}."));
        }
        None => {}
    }
    let mut states: BTreeMap<String, usize> = BTreeMap::new();
    for obstacle in &obstacles {
        *states.entry(worker_state(obstacle)).or_default() += 1;
    }
    let states: Vec<String> = states
        .iter()
        .map(|(state, count)| format!("{count} {state}"))
        .collect();
    Some(format!(
        "Waiting for a free worker in {name} ({}).",
        states.join(", ")
    ))
}

fn pool_obstacle_sentence(name: &str, obstacle: PoolObstacle) -> String {
    let why = match obstacle {
        PoolObstacle::NotAllowed => {
            "the pool is not allowed to render this video. To allow it, add the video's project with `reelmesh pools set`; a restricted project also needs `reelmesh projects set PROJECT --allow-pool POOL`"
        }
        PoolObstacle::ExcludedSite => "the video's project excludes the pool's site",
        PoolObstacle::NotHashed => "the original on external storage has not been hashed yet",
        PoolObstacle::NoReceiver => "no online node can write results to the origin",
        PoolObstacle::NoRoom => "no online node has enough disk space for the result",
        PoolObstacle::NoSource => "no online node can send the original to pool workers",
    };
    format!("This job can't run in {name}, because {why}.")
}

/// Describes a pool worker that has `obstacle`, worded to follow a number.
fn worker_state(obstacle: &Obstacle) -> String {
    let state = match obstacle {
        Obstacle::MissingElement(element) => {
            return format!("without the GStreamer element {element}");
        }
        Obstacle::SlotsBusy { .. } | Obstacle::MemoryInUse => "busy",
        Obstacle::Paused(_) | Obstacle::Held(Hold::Paused) => "paused",
        Obstacle::Draining | Obstacle::Held(Hold::ShuttingDown) => "shutting down",
        Obstacle::Offline { seen_at: None } | Obstacle::Starting => "starting",
        Obstacle::Offline { .. } => "not responding",
        Obstacle::CannotEncode => "without a working encoder",
        Obstacle::CannotEncodeAv1 => "without an AV1 encoder",
        Obstacle::NoSpeechEngine => "without the speech engine",
        Obstacle::DiskFull { .. } => "low on disk space",
        Obstacle::Barred { .. } | Obstacle::FailedThere => "with recent failures",
        Obstacle::CannotPublish(_)
        | Obstacle::ExcludedSite(_)
        | Obstacle::NotAtStorage
        | Obstacle::NoReplica
        | Obstacle::NoSlots
        | Obstacle::Pool(_) => "unavailable",
    };
    state.to_owned()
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
            let is_faster = other.ms < placement.estimate_ms;
            if is_faster && job.last_node.is_some_and(NodeId::is_pool_worker) {
                format!("{name} would have taken {time}, but without the fetched original, or with a different encoder")
            } else if is_faster {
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
    if busy.node.is_pool_worker() && free.ms <= busy.ms {
        return format!(
            "Waiting for {}, which is busy but has already fetched the original.",
            name(&busy.node)
        );
    }
    if free.ms <= busy.ms {
        return format!(
            "Waiting for {}, which is busy but is at the site that received the video.",
            name(&busy.node)
        );
    }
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
            let message = failure.message.trim_end_matches('.');
            format!("Will retry at {time} UTC. Last error: {message}.")
        }
    }
}

pub(super) fn obstacle_sentence(name: &str, obstacle: &Obstacle) -> String {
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
        Obstacle::Starting => format!("Node {name} is starting and is testing its encoders."),
        Obstacle::CannotEncode => format!("Node {name} has no working encoder; {INSTALL_ENCODER}."),
        Obstacle::CannotEncodeAv1 => {
            format!("Node {name} has no AV1 encoder; install GStreamer's svtav1enc on it.")
        }
        Obstacle::CannotPublish(problem) => {
            format!(
                "Node {name} is not accepting jobs, because {}.",
                problem.trim_end_matches('.')
            )
        }
        Obstacle::Held(Hold::Paused) => {
            format!("Node {name} is paused; run `reelmesh resume` on its machine to continue.")
        }
        Obstacle::Held(Hold::ShuttingDown) => format!("Node {name} is shutting down."),
        Obstacle::Pool(obstacle) => {
            pool_obstacle_sentence(&format!("the pool of {name}"), *obstacle)
        }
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
            format!(
                "Node {name} has only {free} MiB of free disk space and needs {least} MiB, including `limits.disk_reserve`."
            )
        }
        Obstacle::ExcludedSite(site) => {
            format!("Node {name} is at the site {site}, which the video's project excludes.")
        }
        Obstacle::FailedThere => {
            format!("The job failed on node {name} and is waiting for another node.")
        }
        Obstacle::MissingElement(element) => {
            let element = elements::describe(element);
            format!(
                "Node {name} lacks the GStreamer element {element}; install it and restart the node."
            )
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
        Obstacle::Draining => format!(
            "Node {name} is draining; run `reelmesh nodes drain {name} --undo` to let it accept jobs."
        ),
        Obstacle::NoReplica => {
            format!(
                "Node {name} can't burn in subtitles, because it has no replica of the catalogue."
            )
        }
        Obstacle::MemoryInUse => {
            format!("Waiting for the jobs on node {name} to free up memory.")
        }
        Obstacle::NoSlots => format!("Node {name} has no render slots."),
        Obstacle::NoSpeechEngine => {
            format!("Node {name} has no speech engine; run `reelmesh transcripts setup` on it.")
        }
        // More jobs than slots can be running after the node has lost slots.
        Obstacle::SlotsBusy { slots, .. } => {
            format!("Waiting for a free slot on node {name} ({slots} of {slots} in use).")
        }
    }
}

/// The time of day of an RFC 3339 timestamp, such as `20:14:05`.
fn time_of_day(at: Timestamp) -> String {
    let text = at.to_string();
    let time = text.split_once('T').map_or(text.as_str(), |(_, time)| time);
    time.split('.').next().unwrap_or(time).to_owned()
}
