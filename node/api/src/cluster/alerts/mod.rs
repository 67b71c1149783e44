//! Checks the conditions of alerts, serves `/api/v1/alerts`, and records their starts and ends.

mod conditions;
mod definition;
mod history;
#[cfg(test)]
mod tests;
mod tracker;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use api_types::Page;
use axum::extract::State;
use catalog::Command;
use catalog::access::caller::Caller;
use catalog::notify::NotifyCommand;
use catalog::notify::alert::AlertCommand;
use catalog::render::job::Phase;
use catalog::render::scheduler::{Blocked, View};
use coordinator::raft::scheduling::date;
use node_base::runtime::{blocking, now};
use node_storage::deletion_guard;
use node_telemetry::{metrics, readings};
use protocol::cluster::alert::{Alert, Condition};
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;
use tracing::warn;

use super::{connection, health, node};
use crate::server::extract::Json;
use crate::state::{Api, LiveStats};
pub(super) use conditions::lacks_encoder;
use conditions::{Cluster, Found};
use definition::DEFINITIONS;
use history::{History, Sample};
use tracker::Tracker;

const CHECK_EVERY: Duration = Duration::from_secs(10);

/// The state that is kept between checks.
#[derive(Debug, Default)]
pub(crate) struct Monitor {
    history: History,
    tracker: Tracker,
    /// The conditions that `/metrics` has.
    exported: Vec<Condition>,
    /// The number of files in this node's `found` folders.
    found_files: usize,
}

/// The result of a check.
struct Outcome {
    alerts: Vec<Alert>,
    changes: Vec<AlertCommand>,
    /// The conditions for this node's status report.
    own: Vec<Condition>,
}

/// List the current alerts, most severe first
///
/// These are the alerts of the Prometheus rules. Some are listed as soon as their condition holds,
/// before Prometheus, webhooks and email report them.
#[utoipa::path(get, path = "/api/v1/alerts", tag = "nodes", operation_id = "list_alerts",
    responses((status = 200, body = Page<Alert>)))]
pub(crate) async fn list(State(api): State<Api>) -> Json<Page<Alert>> {
    Json(Page::of_all(check(&api).alerts))
}

/// Checks the alerts until `shutdown`. `own` receives the conditions that only this node can check.
pub async fn run(api: Api, own: watch::Sender<Vec<Condition>>, shutdown: CancellationToken) {
    let work = async {
        loop {
            let outcome = check(&api);
            own.send_replace(outcome.own);
            if api.catalog.is_leader() {
                record(&api, outcome.changes).await;
            }
            tokio::time::sleep(CHECK_EVERY).await;
        }
    };
    let both = async { tokio::join!(work, count_found_files(&api)) };
    shutdown.run_until_cancelled(both).await;
}

/// Runs beside the checks, so that a slow disk doesn't delay them. Never returns.
async fn count_found_files(api: &Api) {
    loop {
        let blobs = api.blobs.clone();
        let files = blocking(move || deletion_guard::found::count(blobs.root())).await;

        let monitor = &api.transient.alerts;
        monitor.lock().found_files = files;
        tokio::time::sleep(CHECK_EVERY).await;
    }
}

async fn record(api: &Api, changes: Vec<AlertCommand>) {
    for change in changes {
        let command = Command::Notify(NotifyCommand::Alert(change));
        if let Err(error) = api.catalog.propose(Caller::Node, command).await {
            warn!(%error, "cannot record the start or end of an alert, will retry");
            return;
        }
    }
}

fn check(api: &Api) -> Outcome {
    let mut monitor = api.transient.alerts.lock();
    let (live, me, due_now) = (api.live.snapshot(), api.catalog.node(), api.catalog.now());
    let nodes = node::matching(api, |_, _| true);
    let mut own = own_conditions(api, &live, &mut monitor);
    // Every node counts the failed jobs of the whole cluster.
    let mut found = Found(
        own.extract_if(.., |it| it.name == "ReelmeshJobsFail")
            .collect(),
    );
    let (firing, queue) = api.catalog.read(|catalog| {
        let cluster = Cluster {
            catalog,
            nodes: &nodes,
            live: &live,
            me,
            own: &own,
            now: due_now,
        };
        cluster.check(&mut found);
        let queue = (catalog.count_of_queued_jobs() > 0).then(|| {
            let reports = date(Arc::clone(&live.vitals), now(), due_now);
            View::of(catalog, &reports, due_now)
        });
        (catalog.firing_alerts().cloned().collect::<Vec<_>>(), queue)
    });
    let blocked = queue.map_or_else(Blocked::default, |view| Blocked::of(&view, due_now));
    found.add_blocked(blocked);

    // A node without a majority has a wrong view of the other nodes.
    let has_majority = api.catalog.has_majority();
    let is_exported = |it: &&Condition| match DEFINITIONS.get(&it.name) {
        Some(definition) if definition.is_per_instance() => nodes
            .iter()
            .any(|node| node.id == me && node.name == it.subject),
        _ => has_majority,
    };
    let exported: Vec<Condition> = found.0.iter().filter(is_exported).cloned().collect();
    metrics::alerts(&monitor.exported, &exported);
    monitor.exported = exported;

    // Their advice is to remove lost nodes, but the other side of the link is probably running.
    if api.catalog.is_disconnected() && !connection::unreachable_sites(api).is_empty() {
        let misleading = [
            "ReelmeshOriginalsUnreachable",
            "ReelmeshOriginalsUnderReplicated",
        ];
        found.0.retain(|it| !misleading.contains(&it.name.as_str()));
    }

    let offline = nodes.iter().filter(|node| node.state != "up");
    let offline: BTreeSet<&str> = offline.map(|node| node.name.as_str()).collect();
    let (alerts, changes) = monitor.tracker.update(&found.0, &firing, &offline, due_now);
    Outcome {
        alerts,
        changes,
        own,
    }
}

/// The conditions that only this node can check, without their subject.
fn own_conditions(api: &Api, live: &LiveStats, monitor: &mut Monitor) -> Vec<Condition> {
    let mut found = Found::default();
    let report = live.vitals.get(&api.catalog.node());
    found.add("ReelmeshNotReady", "", !health::reasons(api).is_empty());
    if api.catalog.is_disconnected() {
        found.add("ReelmeshDisconnected", "", true);
    } else if let Some(report) = report {
        let uploads = report.site_traffic.waiting_to_sync;
        found.add("ReelmeshUploadsNotSynced", "", uploads);
    }
    if let Some(problem) = health::origin_problem(api) {
        found.add_because("ReelmeshOriginDown", "", Some(problem));
    }
    if let Some(skew) = api.catalog.clock_skew() {
        let others = if skew.is_outvoted {
            "the clocks of most voters"
        } else {
            "another voter's clock"
        };
        found.add_because(
            "ReelmeshClockWrong",
            "",
            Some(format!("it is {skew} {others}")),
        );
    }
    let damaged = api.blobs.damaged().borrow().len();
    found.add("ReelmeshOriginalDamaged", "", damaged as u64);
    found.add("ReelmeshOriginalsFound", "", monitor.found_files as u64);
    // Old failures would look new while the node catches up.
    if api.catalog.has_caught_up() {
        let sample = Sample {
            at: now(),
            readings: readings::current(),
            failed_jobs: api.catalog.read(|it| it.count_of_jobs(Phase::Failed)),
            disk_free_bytes: report.map_or(0, |it| it.room_bytes().unwrap_or(0)),
            disk_total_bytes: report.map_or(0, |it| {
                it.disk_total_bytes.saturating_sub(it.disk_reserve_bytes)
            }),
        };
        monitor.history.check(&mut found, sample);
    }
    found.0
}
