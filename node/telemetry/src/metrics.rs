//! Defines all metrics with name, unit and help text, and the functions that record them.
//!
//! Labels must have low cardinality, so an id or a path is never a label.

use std::collections::BTreeSet;
use std::time::{Duration, SystemTime};

use api_types::cluster::node::Node;
use api_types::cluster::pool::Pool;
use catalog::access::sign_in_log::Method;
use catalog::render::job::Work;
use catalog::usage::Usage;
use metrics::{
    Counter, Unit, counter, describe_counter, describe_gauge, describe_histogram, gauge, histogram,
};
use metrics_exporter_prometheus::{BuildError, Matcher, PrometheusBuilder, PrometheusHandle};
use parking_lot::Mutex;
use protocol::cluster::alert::Condition;
use protocol::cluster::node_status::StatusReport;
use protocol::format_level::FormatLevel;
use protocol::id::NodeId;
use protocol::safety::SafetySummary;
use protocol::time::Timestamp;

use crate::readings;

pub const ALERT: &str = "reelmesh_alert";
pub const BACKUP_FAILURE_TIME: &str = "reelmesh_backup_failure_timestamp_seconds";
pub const BACKUP_TIME: &str = "reelmesh_backup_timestamp_seconds";
pub const BUILD_INFO: &str = "reelmesh_build_info";
pub const CERTIFICATE_END: &str = "reelmesh_certificate_not_after_timestamp_seconds";
pub const DISCONNECTED: &str = "reelmesh_disconnected";
pub const EDGE_BYTES: &str = "reelmesh_edge_cached_bytes";
pub const EDGE_READS: &str = "reelmesh_edge_reads_total";
pub const HTTP_DURATION: &str = "http_server_request_duration_seconds";
pub const HTTP_EVENT_STREAMS: &str = "reelmesh_event_streams_open";
pub const JOBS: &str = "reelmesh_jobs";
pub const JOB_ATTEMPTS: &str = "reelmesh_job_attempts_total";
pub const NODE_CPU: &str = "reelmesh_node_cpu_ratio";
pub const NODE_DISK_FREE: &str = "reelmesh_node_disk_free_bytes";
pub const NODE_DISK_TOTAL: &str = "reelmesh_node_disk_total_bytes";
pub const NODE_MEMORY_USED: &str = "reelmesh_node_memory_used_bytes";
pub const NODE_STORED: &str = "reelmesh_node_stored_bytes";
pub const ON_DEMAND_SEGMENTS: &str = "reelmesh_on_demand_segments_total";
pub const ON_DEMAND_WAIT: &str = "reelmesh_on_demand_wait_seconds";
pub const ORIGIN_FAILURES: &str = "reelmesh_origin_failures_total";
pub const ORIGIN_DURATION: &str = "reelmesh_origin_request_duration_seconds";
pub const ORIGIN_UP: &str = "reelmesh_origin_up";
pub const ORIGINALS_DAMAGED: &str = "reelmesh_originals_damaged";
pub const ORIGINALS_LOST: &str = "reelmesh_originals_lost";
pub const ORIGINALS_UNREACHABLE: &str = "reelmesh_originals_unreachable";
pub const ORIGINALS_UNDER_REPLICATED: &str = "reelmesh_originals_under_replicated";
pub const FETCHED_BYTES: &str = "reelmesh_originals_fetched_bytes_total";
pub const POOL_JOBS_QUEUED: &str = "reelmesh_pool_jobs_queued";
pub const POOL_WORKERS: &str = "reelmesh_pool_workers";
pub const POOL_WORKERS_WANTED: &str = "reelmesh_pool_workers_wanted";
pub const PUBLISHED_BYTES: &str = "reelmesh_published_bytes_total";
pub const PUBLISH_DURATION: &str = "reelmesh_publish_unit_duration_seconds";
pub const PUBLISH_FAILURES: &str = "reelmesh_publish_failures_total";
pub const PUBLISH_WAITING: &str = "reelmesh_publish_waiting_units";
pub const RAFT_APPLIED: &str = "reelmesh_raft_applied_index";
pub const CLUSTER_LEVEL: &str = "reelmesh_cluster_level";
pub const PROGRAM_LEVEL: &str = "reelmesh_program_level";
pub const RAFT_IS_LEADER: &str = "reelmesh_raft_is_leader";
pub const RAFT_TERM: &str = "reelmesh_raft_term";
pub const RAFT_VOTERS: &str = "reelmesh_raft_voters";
pub const READY: &str = "reelmesh_ready";
pub const SIGN_IN_FAILURES: &str = "reelmesh_sign_in_failures_total";
pub const SITE_BACKLOG: &str = "reelmesh_site_link_backlog_bytes";
pub const SITE_TRAFFIC: &str = "reelmesh_site_link_bytes_per_second";
pub const STORED: &str = "reelmesh_stored_bytes";
pub const STORED_IN_ARCHIVE: &str = "reelmesh_archive_stored_bytes";
pub const TASK_FAILING: &str = "reelmesh_task_failing";
pub const TASK_SUCCESS_TIME: &str = "reelmesh_task_success_timestamp_seconds";
pub const UPLOADS_HELD: &str = "reelmesh_uploads_held";
pub const UPLOADS_PENDING: &str = "reelmesh_uploads_waiting_to_sync";
pub const UPLOADED_BYTES: &str = "reelmesh_upload_bytes_total";
pub const UPLOADS_OPEN: &str = "reelmesh_uploads_open";
pub const VIDEOS: &str = "reelmesh_videos";
pub const WORKER_PUBLISH_PROBLEM: &str = "reelmesh_worker_publish_problem";
pub const WORKER_SLOTS: &str = "reelmesh_worker_slots";
pub const WORKER_SLOTS_BUSY: &str = "reelmesh_worker_slots_busy";

/// Where the edge cache found an object.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum EdgeSource {
    Memory,
    Disk,
    Joined,
    Origin,
    /// The local renditions of this node or another.
    Renditions,
}

/// Outcome of a job attempt on this node.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum AttemptEnd {
    Done,
    Failed,
    /// Stopped by the node; the job itself did not fail.
    Stopped,
}

/// Counts an attempt that ended.
pub fn attempt_ended(work: Work, end: AttemptEnd) {
    attempts(work, end).increment(1);
}

fn attempts(work: Work, end: AttemptEnd) -> Counter {
    let kind = match work {
        Work::Probe => "probe",
        Work::Piece => "piece",
        Work::Audio => "audio",
        Work::Stills => "stills",
        Work::Subclip => "clip",
        Work::Proxy => "proxy",
        Work::Subtitles => "subtitles",
        Work::Speech => "speech",
    };
    let outcome = match end {
        AttemptEnd::Done => "done",
        AttemptEnd::Failed => "failed",
        AttemptEnd::Stopped => "stopped",
    };
    counter!(JOB_ATTEMPTS, "kind" => kind, "outcome" => outcome)
}

/// Counts a sign-in that this node refused.
pub fn sign_in_failed(method: Method) {
    counter!(SIGN_IN_FAILURES, "method" => method.name()).increment(1);
}

/// Records that a scheduled backup failed.
pub fn backup_failed(at: Timestamp) {
    gauge!(BACKUP_FAILURE_TIME).set(seconds(at));
}

/// Records that this node wrote a scheduled backup, or that one was downloaded completely from it.
pub fn backed_up(at: Timestamp) {
    gauge!(BACKUP_TIME).set(seconds(at));
    readings::update(|it| it.backed_up_at = Some(at));
}

/// Records when the certificate for browsers expires.
pub fn certificate(until: Timestamp) {
    gauge!(CERTIFICATE_END).set(seconds(until));
}

/// Counts a read through the edge cache.
pub fn edge_read(from: EdgeSource) {
    let from = match from {
        EdgeSource::Memory => "memory",
        EdgeSource::Disk => "disk",
        EdgeSource::Joined => "joined",
        EdgeSource::Origin => "origin",
        EdgeSource::Renditions => "renditions",
    };
    counter!(EDGE_READS, "from" => from).increment(1);
}

/// Records the size of the edge cache.
#[expect(clippy::cast_precision_loss, reason = "gauges are floats")]
pub fn edge_used(memory_bytes: u64, disk_bytes: u64) {
    gauge!(EDGE_BYTES, "in" => "memory").set(memory_bytes as f64);
    gauge!(EDGE_BYTES, "in" => "disk").set(disk_bytes as f64);
}

/// Records a request for a segment of a full playlist. `source` is `piece`, `cache`, `rendered` or
/// `failed`.
pub fn on_demand_segment(source: &'static str, waited: Duration) {
    counter!(ON_DEMAND_SEGMENTS, "source" => source).increment(1);
    histogram!(ON_DEMAND_WAIT).record(waited);
}

/// Bucket bounds for the wait for an on-demand segment, in seconds. The target is 3.
const ON_DEMAND_BUCKETS: [f64; 9] = [0.01, 0.1, 0.5, 1.0, 2.0, 3.0, 5.0, 10.0, 30.0];

/// Bucket bounds for the duration of HTTP requests, in seconds.
const HTTP_BUCKETS: [f64; 10] = [0.001, 0.002, 0.005, 0.01, 0.05, 0.2, 1.0, 5.0, 30.0, 300.0];

/// Bucket bounds for the duration of publishing, in seconds.
const PUBLISH_BUCKETS: [f64; 8] = [0.05, 0.2, 0.5, 1.0, 5.0, 20.0, 60.0, 300.0];

/// Bucket bounds for the duration of requests to the origin, in seconds.
const ORIGIN_BUCKETS: [f64; 8] = [0.005, 0.02, 0.05, 0.2, 1.0, 5.0, 20.0, 60.0];

/// Starts recording for the whole process. The returned handle formats the output of `/metrics`.
///
/// # Errors
/// A recorder was already installed.
pub fn install() -> Result<PrometheusHandle, BuildError> {
    let handle = PrometheusBuilder::new()
        .set_buckets_for_metric(Matcher::Full(HTTP_DURATION.to_owned()), &HTTP_BUCKETS)?
        .set_buckets_for_metric(Matcher::Full(PUBLISH_DURATION.to_owned()), &PUBLISH_BUCKETS)?
        .set_buckets_for_metric(Matcher::Full(ORIGIN_DURATION.to_owned()), &ORIGIN_BUCKETS)?
        .set_buckets_for_metric(Matcher::Full(ON_DEMAND_WAIT.to_owned()), &ON_DEMAND_BUCKETS)?
        .install_recorder()?;
    describe();
    Ok(handle)
}

fn describe() {
    describe_gauge!(
        ALERT,
        "The count or size in the summary of the named alert, and at least 1, while its condition holds; otherwise 0."
    );
    describe_gauge!(
        BACKUP_FAILURE_TIME,
        Unit::Seconds,
        "Unix time at which a scheduled backup last failed on this node, or 0 if none has since the node started."
    );
    describe_gauge!(
        BACKUP_TIME,
        Unit::Seconds,
        "Unix time of this node's last scheduled backup, or of a later one taken with reelmesh backup since the node started; 0 if there is neither."
    );
    describe_gauge!(
        BUILD_INFO,
        "Always 1. The version label is the node's Reelmesh version."
    );
    describe_gauge!(
        CERTIFICATE_END,
        Unit::Seconds,
        "Unix time at which the node's public TLS certificate expires."
    );
    describe_gauge!(
        EDGE_BYTES,
        Unit::Bytes,
        "Size of the edge cache, in memory and on disk."
    );
    describe_counter!(
        EDGE_READS,
        "Edge cache reads by source: memory, disk, origin, or joined (coalesced with a read already in progress)."
    );
    describe_histogram!(
        HTTP_DURATION,
        Unit::Seconds,
        "HTTP request latency, from receiving the request headers to sending the response headers."
    );
    describe_gauge!(HTTP_EVENT_STREAMS, "Open server-sent event streams.");
    describe_gauge!(JOBS, "Jobs in the catalogue, by state.");
    describe_counter!(
        JOB_ATTEMPTS,
        "Job attempts that ended on this node, by job type and outcome."
    );
    describe_gauge!(NODE_CPU, "CPU utilisation across all cores, from 0 to 1.");
    describe_gauge!(
        NODE_DISK_FREE,
        Unit::Bytes,
        "Free space on the file system that contains the data folder."
    );
    describe_gauge!(
        NODE_DISK_TOTAL,
        Unit::Bytes,
        "Size of the file system that contains the data folder."
    );
    describe_gauge!(
        NODE_MEMORY_USED,
        Unit::Bytes,
        "Memory in use on the machine."
    );
    describe_counter!(
        ON_DEMAND_SEGMENTS,
        "Requests for segments of full playlists, by source: piece (cut from the video's own render), cache (an earlier on-demand render), rendered or failed."
    );
    describe_histogram!(
        ON_DEMAND_WAIT,
        Unit::Seconds,
        "Time that requests for segments of full playlists waited for a response."
    );
    describe_counter!(
        ORIGIN_FAILURES,
        "Requests to the origin that failed because it was unavailable or denied access."
    );
    describe_histogram!(
        ORIGIN_DURATION,
        Unit::Seconds,
        "Duration of requests to the origin, including retries."
    );
    describe_gauge!(
        ORIGIN_UP,
        "1 if this node can use the origin; 0 if the origin is unreachable, denies access or is not mounted."
    );
    describe_gauge!(
        TASK_FAILING,
        "1 if a background task keeps failing on this node."
    );
    describe_gauge!(
        TASK_SUCCESS_TIME,
        Unit::Seconds,
        "When a background task last succeeded on this node."
    );
    describe_gauge!(
        ORIGINALS_DAMAGED,
        "Originals that are damaged on this node's disk and have not been repaired yet."
    );
    describe_gauge!(
        ORIGINALS_UNDER_REPLICATED,
        "Originals that lack a required copy on the nodes that this node can reach, including unreachable and lost ones."
    );
    describe_gauge!(
        ORIGINALS_UNREACHABLE,
        "Originals whose copies are all on nodes that this node cannot reach."
    );
    describe_gauge!(
        ORIGINALS_LOST,
        "Originals of which no node has an intact copy."
    );
    describe_gauge!(
        DISCONNECTED,
        "1 if this node cannot reach a majority of the voters; otherwise 0."
    );
    describe_gauge!(
        UPLOADS_HELD,
        "Uploads from a disconnected site that are held in the trash for a manager to review."
    );
    describe_gauge!(
        UPLOADS_PENDING,
        "Uploads that this node accepted while disconnected and that are not in the catalogue yet."
    );
    describe_gauge!(
        SITE_TRAFFIC,
        "This node's current traffic over its site's link, by direction."
    );
    describe_gauge!(
        SITE_BACKLOG,
        Unit::Bytes,
        "Data that this node has yet to transfer over its site's link, by direction and kind."
    );
    describe_counter!(
        SIGN_IN_FAILURES,
        "Sign-ins that this node refused, by method."
    );
    describe_gauge!(POOL_JOBS_QUEUED, "Queued jobs that the pool can render.");
    describe_gauge!(POOL_WORKERS, "Running workers in the pool.");
    describe_gauge!(
        POOL_WORKERS_WANTED,
        "Workers that the pool's queue could use, including busy ones. Scale the pool to this number."
    );
    describe_gauge!(
        WORKER_PUBLISH_PROBLEM,
        "1 if the named worker is online but cannot write to the origin; otherwise 0. Pool workers never publish and are not listed."
    );
    describe_counter!(
        PUBLISHED_BYTES,
        Unit::Bytes,
        "Bytes of render output that this node has published to the origin."
    );
    describe_histogram!(
        PUBLISH_DURATION,
        Unit::Seconds,
        "Time taken to publish one job's output to the origin."
    );
    describe_counter!(
        PUBLISH_FAILURES,
        "Failed attempts to publish a job's output. Each one is retried."
    );
    describe_gauge!(
        RAFT_APPLIED,
        "Index of the last Raft log entry applied to this node's catalogue."
    );
    describe_gauge!(
        PUBLISH_WAITING,
        "Job outputs on this node that are waiting to be published to the origin."
    );
    describe_gauge!(
        CLUSTER_LEVEL,
        "The cluster's format level, which increases when an upgrade is finalised."
    );
    describe_gauge!(
        PROGRAM_LEVEL,
        "Highest format level that this node's version supports."
    );
    describe_gauge!(RAFT_TERM, "Raft term, which rises with every election.");
    describe_gauge!(RAFT_IS_LEADER, "1 on the leader, 0 on other nodes.");
    describe_gauge!(
        RAFT_VOTERS,
        "Voters by state as seen from this node: up (seen recently) or away (offline)."
    );
    describe_gauge!(
        READY,
        "1 if this node is ready to serve requests, as reported by /readyz; otherwise 0."
    );
    describe_counter!(
        FETCHED_BYTES,
        Unit::Bytes,
        "Bytes of originals that this node has fetched from other nodes for rendering and replication."
    );
    describe_counter!(
        UPLOADED_BYTES,
        Unit::Bytes,
        "Uploaded bytes acknowledged by this node."
    );
    describe_gauge!(
        UPLOADS_OPEN,
        "Uploads that have been started but not completed."
    );
    describe_gauge!(
        STORED,
        Unit::Bytes,
        "Space that the whole cluster uses, by kind. Every copy of an original counts."
    );
    describe_gauge!(
        NODE_STORED,
        Unit::Bytes,
        "Space that this node uses, by kind: originals, trash or cache."
    );
    describe_gauge!(
        STORED_IN_ARCHIVE,
        Unit::Bytes,
        "Size of the verified originals in the named archive."
    );
    describe_gauge!(VIDEOS, "Videos in the catalogue, by status.");
    describe_gauge!(
        WORKER_SLOTS,
        "Maximum number of jobs that this node runs at once."
    );
    describe_gauge!(
        WORKER_SLOTS_BUSY,
        "Jobs running on this node, except on-demand renders."
    );
    gauge!(BUILD_INFO, "version" => env!("CARGO_PKG_VERSION")).set(1);
    gauge!(BACKUP_FAILURE_TIME).set(0);
    gauge!(BACKUP_TIME).set(0);
    // Initialise the counters to zero: `rate` and `increase` miss the first event of a series that
    // starts at 1.
    for method in Method::ALL {
        counter!(SIGN_IN_FAILURES, "method" => method.name()).absolute(0);
    }
    for source in ["piece", "cache", "rendered", "failed"] {
        counter!(ON_DEMAND_SEGMENTS, "source" => source).absolute(0);
    }
    for work in [
        Work::Probe,
        Work::Piece,
        Work::Audio,
        Work::Stills,
        Work::Subclip,
        Work::Proxy,
        Work::Subtitles,
        Work::Speech,
    ] {
        for end in [AttemptEnd::Done, AttemptEnd::Failed, AttemptEnd::Stopped] {
            attempts(work, end).absolute(0);
        }
    }
}

/// Records a unit of `size_bytes` written to the origin.
pub fn published(size_bytes: u64, took: Duration) {
    counter!(PUBLISHED_BYTES).increment(size_bytes);
    readings::update(|it| it.units_published += 1);
    histogram!(PUBLISH_DURATION).record(took);
}

/// Records how many units of this node wait to be published.
pub fn publish_waiting(units: usize) {
    readings::update(|it| it.units_to_publish = units);
    gauge!(PUBLISH_WAITING).set(u32::try_from(units).unwrap_or(u32::MAX));
}

/// Records a request to the origin. `fine` is true if there was any response.
pub fn origin(kind: &'static str, fine: bool, took: Duration) {
    histogram!(ORIGIN_DURATION, "kind" => kind).record(took);
    if !fine {
        counter!(ORIGIN_FAILURES, "kind" => kind).increment(1);
    }
}

/// Records whether this node can use the origin.
pub fn origin_up(up: bool) {
    gauge!(ORIGIN_UP).set(u32::from(up));
}

pub fn publish_failed() {
    counter!(PUBLISH_FAILURES).increment(1);
}

/// Counts bytes of an original that came from another node.
pub fn fetched(size_bytes: u64) {
    counter!(FETCHED_BYTES).increment(size_bytes);
}

/// Counts acknowledged bytes of an upload.
pub fn uploaded(size_bytes: u64) {
    counter!(UPLOADED_BYTES).increment(size_bytes);
}

/// Records the response to an HTTP request. `route` is the pattern, not the path.
pub fn http_answered(route: &str, method: &'static str, status: u16, took: Duration) {
    if route != "/readyz" {
        readings::update(|it| {
            it.responses += 1;
            it.server_errors += u64::from(status >= 500);
        });
    }
    let class = match status / 100 {
        1 => "1xx",
        2 => "2xx",
        3 => "3xx",
        4 => "4xx",
        _ => "5xx",
    };
    histogram!(HTTP_DURATION, "route" => route.to_owned(), "method" => method, "status_class" => class)
        .record(took);
}

/// Counts of the items in the catalogue. Includes all states, so that the gauge of an empty state
/// falls to zero instead of keeping its last value.
#[derive(Debug)]
pub struct Counts {
    pub jobs: [(&'static str, u64); 5],
    pub videos: [(&'static str, u64); 5],
    pub uploads_open: usize,
    pub uploads_held: usize,
    pub originals: SafetySummary,
}

pub fn counted(counts: &Counts) {
    for (state, count) in counts.jobs {
        gauge!(JOBS, "state" => state).set(float(count));
    }
    for (status, count) in counts.videos {
        gauge!(VIDEOS, "status" => status).set(float(count));
    }
    gauge!(UPLOADS_OPEN).set(float(counts.uploads_open as u64));
    gauge!(UPLOADS_HELD).set(float(counts.uploads_held as u64));
    let SafetySummary {
        at_risk,
        unreachable,
        lost,
        ..
    } = counts.originals;
    gauge!(ORIGINALS_UNDER_REPLICATED).set(float(at_risk + unreachable + lost));
    gauge!(ORIGINALS_UNREACHABLE).set(float(unreachable));
    gauge!(ORIGINALS_LOST).set(float(lost));
}

/// Records the space that the cluster, `node` and each archive use.
pub fn storage(usage: &Usage, node: NodeId) {
    for (kind, bytes) in usage.total.by_kind() {
        gauge!(STORED, "kind" => kind).set(float(bytes));
    }
    let own = usage.nodes.get(&node).copied().unwrap_or_default();
    gauge!(NODE_STORED, "kind" => "originals").set(float(own.originals_bytes));
    gauge!(NODE_STORED, "kind" => "trash").set(float(own.trash_bytes));
    gauge!(NODE_STORED, "kind" => "cache").set(float(own.cache_bytes));
    for (name, (_, bytes)) in &usage.archives {
        gauge!(STORED_IN_ARCHIVE, "archive" => name.clone()).set(float(*bytes));
    }
}

pub fn disconnected(is_disconnected: bool) {
    gauge!(DISCONNECTED).set(u32::from(is_disconnected));
}

/// A gauge's name, and the name and value of its label.
type Series = (&'static str, &'static str, String);

/// Records the demand of all pools, and which of the workers among `nodes` can't publish.
pub fn farm(pools: &[Pool], nodes: &[Node]) {
    static PREVIOUS: Mutex<BTreeSet<Series>> = Mutex::new(BTreeSet::new());
    let mut previous = PREVIOUS.lock();
    let mut current = BTreeSet::new();
    let mut set = |metric: &'static str, label: &'static str, name: &str, value: u32| {
        gauge!(metric, label => name.to_owned()).set(value);
        current.insert((metric, label, name.to_owned()));
    };
    for pool in pools {
        set(POOL_JOBS_QUEUED, "pool", &pool.name, pool.jobs_queued);
        set(POOL_WORKERS, "pool", &pool.name, pool.workers);
        set(POOL_WORKERS_WANTED, "pool", &pool.name, pool.workers_wanted);
    }
    for node in nodes.iter().filter(|node| node.role == "worker") {
        let has_problem = u32::from(node.publish_problem.is_some());
        set(WORKER_PUBLISH_PROBLEM, "worker", &node.name, has_problem);
    }
    // The recorder can't delete a series, and a removed pool must not keep asking for workers.
    for (metric, label, name) in previous.difference(&current).cloned() {
        gauge!(metric, label => name).set(0);
    }
    *previous = current;
}

/// Records the conditions of alerts that hold now, and resets those that held before.
pub fn alerts(before: &[Condition], now: &[Condition]) {
    let set = |it: &Condition, value: u64| {
        gauge!(ALERT, "name" => it.name.clone(), "subject" => it.subject.clone()).set(float(value));
    };
    for old in before {
        if !now
            .iter()
            .any(|it| it.name == old.name && it.subject == old.subject)
        {
            set(old, 0);
        }
    }
    for condition in now {
        set(condition, condition.value.max(1));
    }
}

/// Records the state of a background task.
pub fn task(name: String, succeeded_at: Option<SystemTime>, is_failing: bool) {
    if let Some(since_epoch) =
        succeeded_at.and_then(|at| at.duration_since(SystemTime::UNIX_EPOCH).ok())
    {
        gauge!(TASK_SUCCESS_TIME, "task" => name.clone()).set(float(since_epoch.as_secs()));
    }
    gauge!(TASK_FAILING, "task" => name).set(float(u64::from(is_failing)));
}

pub fn originals_damaged(count: usize) {
    gauge!(ORIGINALS_DAMAGED).set(float(count as u64));
}

/// Records the cluster's format level, and the newest one that this binary supports.
pub fn levels(cluster: FormatLevel, program: FormatLevel) {
    gauge!(CLUSTER_LEVEL).set(cluster.number());
    gauge!(PROGRAM_LEVEL).set(program.number());
}

/// Records whether this node is ready to serve requests.
pub fn ready(is_ready: bool) {
    gauge!(READY).set(u32::from(is_ready));
}

pub fn raft(leader: bool, term: Option<u64>, applied: u64) {
    gauge!(RAFT_TERM).set(float(term.unwrap_or(0)));
    gauge!(RAFT_IS_LEADER).set(f64::from(u8::from(leader)));
    gauge!(RAFT_APPLIED).set(float(applied));
}

/// Records how many voters there are, and how many of them are up.
pub fn voters(up: usize, all: usize) {
    gauge!(RAFT_VOTERS, "state" => "up").set(float(up as u64));
    gauge!(RAFT_VOTERS, "state" => "away").set(float(all.saturating_sub(up) as u64));
}

pub fn slots(slots: u16, busy: u16) {
    gauge!(WORKER_SLOTS).set(slots);
    gauge!(WORKER_SLOTS_BUSY).set(busy);
}

pub fn vitals(vitals: &StatusReport) {
    gauge!(NODE_CPU).set(f64::from(vitals.cpu_permille) / 1000.0);
    gauge!(NODE_DISK_FREE).set(float(vitals.disk_free_bytes));
    gauge!(NODE_DISK_TOTAL).set(float(vitals.disk_total_bytes));
    gauge!(NODE_MEMORY_USED).set(float(vitals.memory_used_bytes));
    let traffic = &vitals.site_traffic;
    gauge!(UPLOADS_PENDING).set(float(traffic.waiting_to_sync));
    gauge!(SITE_TRAFFIC, "direction" => "in").set(float(traffic.received_bytes_per_s));
    gauge!(SITE_TRAFFIC, "direction" => "out").set(float(traffic.sent_bytes_per_s));
    for (direction, kind, bytes) in [
        ("in", "originals", traffic.originals_to_receive_bytes),
        ("out", "originals", traffic.originals_to_send_bytes),
        ("in", "renditions", traffic.renditions_to_receive_bytes),
        ("out", "renditions", traffic.renditions_to_send_bytes),
    ] {
        gauge!(SITE_BACKLOG, "direction" => direction, "kind" => kind).set(float(bytes));
    }
}

/// Counts clients connected to the event stream: `change` is 1 or -1.
pub fn event_streams(change: i8) {
    gauge!(HTTP_EVENT_STREAMS).increment(f64::from(change));
}

#[expect(clippy::cast_precision_loss, reason = "gauges are floats")]
fn seconds(at: Timestamp) -> f64 {
    (at.as_millis() / 1000) as f64
}

/// Gauges are floats; above 2^53 a count is slightly off, which does not matter.
#[expect(
    clippy::cast_precision_loss,
    reason = "a gauge needs no more than 53 bits"
)]
fn float(count: u64) -> f64 {
    count as f64
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_removed_pool_wants_no_workers() {
        let pool = serde_json::json!({
            "name": "night", "site": "", "created_at": Timestamp::default(), "workers": 2,
            "workers_paused": 0, "workers_wanted": 7, "jobs_queued": 9, "slots": 4,
            "slots_busy": 4, "cpu_cores": 8, "gpus": 0, "tokens": [], "speech_demand": false,
        });
        let pool: Pool = serde_json::from_value(pool).unwrap();
        let recorder = PrometheusBuilder::new().build_recorder();
        let scrape = |pools: &[Pool]| {
            metrics::with_local_recorder(&recorder, || farm(pools, &[]));
            recorder.handle().render()
        };
        assert!(scrape(&[pool]).contains("reelmesh_pool_workers_wanted{pool=\"night\"} 7\n"));
        assert!(scrape(&[]).contains("reelmesh_pool_workers_wanted{pool=\"night\"} 0\n"));
    }

    #[test]
    fn on_demand_segments_are_counted_by_source() {
        let recorder = PrometheusBuilder::new().build_recorder();
        metrics::with_local_recorder(&recorder, || {
            describe();
            on_demand_segment("rendered", Duration::from_millis(1500));
        });
        let text = recorder.handle().render();
        for line in [
            "reelmesh_on_demand_segments_total{source=\"rendered\"} 1\n",
            "reelmesh_on_demand_segments_total{source=\"failed\"} 0\n",
            "reelmesh_on_demand_wait_seconds_sum 1.5\n",
        ] {
            assert!(text.contains(line), "{line}");
        }
    }
}
