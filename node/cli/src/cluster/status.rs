//! `reelmesh status`: summarises the server, its nodes, jobs and library on one screen.

use api_types::Page;
use api_types::access::users::Me;
use api_types::cluster::node::Node;
use api_types::cluster::pool::Pool;
use api_types::estimate::Queue;
use protocol::cluster::readiness::Readiness;
use serde::Serialize;
use serde::de::IgnoredAny;

use super::findings::{self, Finding, Severity};
use super::pools;
use crate::access::whoami::account;
use crate::client::Client;
use crate::output::print;
use crate::render::estimate;
use crate::table::{printable, printable_lines};
use crate::{Error, Kind, Shared, manual, table};

#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:\n  reelmesh status\n  reelmesh status --json")]
pub(crate) struct Args {}

#[derive(Debug, Serialize)]
struct Status {
    server: String,
    /// The address for users, which can differ from `server` on a node's own machine.
    #[serde(skip)]
    page_url: String,
    /// Version of the node that responded.
    version: Option<String>,
    me: Me,
    nodes: Vec<Node>,
    pools: Vec<Pool>,
    alerts: Vec<String>,
    /// Weaknesses of the set-up that cause no problem now.
    advice: Vec<String>,
    jobs: JobCounts,
    queue: Queue,
    videos: VideoCounts,
}

#[derive(Debug, Serialize)]
struct JobCounts {
    waiting: u64,
    running: u64,
    failed: u64,
}

#[derive(Debug, Serialize)]
struct VideoCounts {
    total: u64,
    ready: u64,
    failed: u64,
}

pub(crate) async fn run(shared: &Shared, _: Args) -> Result<(), Error> {
    let client = Client::new(shared)?;
    let me: Me = match client.fetch("/me", &[]).await {
        Ok(me) => me,
        Err(error) if error.kind() == Kind::Unreachable => return Err(error),
        // Alerts need no account, and they may explain the error.
        Err(error) => {
            let alerts = alerts(client.readiness().await.unwrap_or_default());
            let hints = alerts.iter().map(|alert| printable(alert));
            return Err(hints.fold(error, Error::hint));
        }
    };
    let nodes = client.fetch::<Page<Node>>("/nodes", &[]).await?.items;
    // Only the node that responds reports its watch folders.
    let responding = nodes.iter().find(|node| node.watches.is_some());
    let responding = responding.or_else(|| nodes.iter().find(|node| node.leader));
    let readiness = client.readiness().await.unwrap_or_default();
    let is_member = readiness.rejection().is_none();
    let mut all_alerts = alerts(readiness);
    let pools = pools::all(&client).await?;
    let mut advice = Vec::new();
    if is_member {
        let problems: Vec<_>;
        let of_server = findings::server_alerts(&client).await?;
        let found = findings::with_alerts(&client, &nodes, of_server.as_deref()).await?;
        (advice, problems) = found
            .into_iter()
            .partition(|finding| finding.severity == Severity::Advice);
        all_alerts.extend(problems.iter().map(Finding::sentences));
        if of_server.is_none() {
            all_alerts.extend(offline_alerts(&nodes));
            all_alerts.extend(publish_alerts(&nodes));
        }
        all_alerts.extend(paused_alert(&nodes, &pools));
        all_alerts.extend(gpu_alerts(&nodes));
    }
    let status = Status {
        server: client.shown().to_owned(),
        page_url: client.page_url().await,
        version: responding.map(|node| node.version.clone()),
        me,
        nodes,
        pools,
        alerts: all_alerts,
        advice: advice.iter().map(Finding::sentences).collect(),
        jobs: JobCounts {
            waiting: count(&client, "/jobs", Some(("state", "waiting"))).await?,
            running: count(&client, "/jobs", Some(("state", "running"))).await?,
            failed: count(&client, "/jobs", Some(("state", "failed"))).await?,
        },
        queue: Box::pin(client.fetch("/queue", &[])).await?,
        videos: VideoCounts {
            // Documents are never rendered, so they would count as in progress forever.
            total: count(&client, "/videos", None)
                .await?
                .saturating_sub(count(&client, "/videos", Some(("status", "kept"))).await?),
            ready: count(&client, "/videos", Some(("status", "ready"))).await?,
            failed: count(&client, "/videos", Some(("status", "failed"))).await?,
        },
    };
    print(shared, &status, || {
        printable_lines(&describe(shared, &status))
    });
    Ok(())
}

fn alerts(readiness: Readiness) -> Vec<String> {
    [readiness.reasons, readiness.warnings].concat()
}

/// `/readyz` reports only on the responding node, so it doesn't mention these. Workers are often
/// switched off, which is not a problem.
fn offline_alerts(nodes: &[Node]) -> Vec<String> {
    let is_offline = |node: &&Node| node.state != "up" && node.role != "worker";
    let mut alerts: Vec<String> = nodes
        .iter()
        .filter(is_offline)
        .map(|node| format!("Node {} is offline.", node.name))
        .collect();
    let voters = nodes.iter().filter(|node| node.role == "voter");
    let (all, offline) = (voters.clone().count(), voters.filter(is_offline).count());
    if offline > 0 && all - offline == all / 2 + 1 {
        alerts.push("If another voter fails, the cluster will become read-only.".to_owned());
    }
    alerts
}

/// An alert if there are online nodes or pool workers that could render, and all are paused.
fn paused_alert(nodes: &[Node], pools: &[Pool]) -> Option<String> {
    let renderers = nodes.iter().filter(|node| {
        node.state == "up" && !node.draining && !node.encoders.is_empty() && node.total_slots() > 0
    });
    let mut paused: Vec<bool> = renderers.map(|node| node.resting.is_some()).collect();
    let pools = pools.iter().filter(|pool| pool.workers > 0);
    paused.extend(pools.map(|pool| pool.workers_paused >= pool.workers));
    (!paused.is_empty() && !paused.contains(&false)).then(|| {
        "All rendering nodes are paused, so no jobs can run. Run `reelmesh nodes ls` to see why."
            .to_owned()
    })
}

/// The disabled GPUs of other nodes. `/readyz` reports those of the responding node.
fn gpu_alerts(nodes: &[Node]) -> Vec<String> {
    let mut alerts = Vec::new();
    for node in nodes
        .iter()
        .filter(|node| node.state == "up" && node.watches.is_none())
    {
        for gpu in node.gpus.iter().filter(|gpu| gpu.state == "disabled") {
            alerts.push(format!("GPU {} on node {} is disabled.", gpu.id, node.name));
        }
    }
    alerts
}

/// The other nodes that can't publish. `/readyz` reports this for the responding node.
fn publish_alerts(nodes: &[Node]) -> Vec<String> {
    let others = nodes.iter().filter(|node| node.watches.is_none());
    let alert = |node: &Node| {
        let why = node.publish_problem.as_ref()?;
        Some(format!("Node {} can't publish: {why}.", node.name))
    };
    others.filter_map(alert).collect()
}

/// Lists the GPUs that have problems, if there are any. Reports of offline nodes are outdated.
fn describe_gpus(nodes: &[Node]) -> Option<String> {
    let mut parts = Vec::new();
    for node in nodes.iter().filter(|node| node.state == "up") {
        for gpu in &node.gpus {
            let state = match gpu.state.as_str() {
                "available" if gpu.problems.is_empty() => continue,
                "available" => "only partly usable",
                state => state,
            };
            parts.push(format!("{} on {} is {state}", gpu.id, node.name));
        }
    }
    (!parts.is_empty()).then(|| format!("{} (see `reelmesh nodes show NODE`)", parts.join(", ")))
}

/// Counts the items of a list that the account can see.
async fn count(client: &Client, path: &str, filter: Option<(&str, &str)>) -> Result<u64, Error> {
    let mut query = vec![("limit", "1".to_owned())];
    query.extend(filter.map(|(name, value)| (name, value.to_owned())));
    Ok(client.fetch::<Page<IgnoredAny>>(path, &query).await?.total)
}

fn describe(shared: &Shared, status: &Status) -> Vec<String> {
    let Status {
        me, jobs, videos, ..
    } = status;
    let is_admin = me.is_admin && me.user.is_some();
    let role = if is_admin { ", administrator" } else { "" };
    let scope = if me.is_admin {
        ""
    } else {
        " (in your projects)"
    };
    let mut lines = vec![
        format!("Server   {}", status.page_url),
        format!(
            "Version  {}",
            status.version.as_deref().unwrap_or("unknown")
        ),
        format!("User     {}{role}", account(shared, me)),
        format!("Nodes    {}", describe_nodes(&status.nodes)),
        format!(
            "Jobs     {} queued, {} running, {} failed{scope}",
            jobs.waiting, jobs.running, jobs.failed
        ),
        format!(
            "Library  {}: {} ready, {} in progress, {} failed{scope}",
            table::count(videos.total, "video"),
            videos.ready,
            videos.total.saturating_sub(videos.ready + videos.failed),
            videos.failed
        ),
    ];
    lines.extend(describe_queue(&status.queue).map(|text| format!("Queue    {text}")));
    for (index, pool) in status.pools.iter().enumerate() {
        let label = if index == 0 { "Pools" } else { "" };
        lines.push(format!("{label:<9}{}: {}", pool.name, pools::summary(pool)));
    }
    lines.extend(describe_gpus(&status.nodes).map(|gpus| format!("GPUs     {gpus}")));
    let backup = findings::last_backup(&status.nodes, node_base::runtime::now());
    lines.extend(backup.map(|backup| format!("Backup   {backup}")));
    if status.alerts.is_empty() {
        lines.push("Alerts   none".to_owned());
    }
    for (label, texts) in [("Alerts", &status.alerts), ("Advice", &status.advice)] {
        for (index, text) in texts.iter().enumerate() {
            let label = if index == 0 { label } else { "" };
            lines.push(format!("{label:<9}{text}"));
        }
    }
    if !status.alerts.is_empty() {
        lines.extend(manual::alerts_url(&status.page_url).map(|url| format!("Manual   {url}")));
    }
    lines
}

/// `None` if the queue is empty.
fn describe_queue(queue: &Queue) -> Option<String> {
    let left = queue.estimate.as_ref()?;
    let slots = format!("{} of {} slots busy", queue.slots_busy, queue.slots);
    let text = estimate::with_estimate(&slots, Some(left));

    let is_partly_blocked = left.seconds_left.is_some() && queue.blocked_because.is_some();
    Some(if is_partly_blocked {
        format!("{text}, without the jobs that no node can run (see `reelmesh jobs ls`)")
    } else {
        text
    })
}

fn describe_nodes(nodes: &[Node]) -> String {
    let down = nodes.iter().filter(|node| node.state != "up");
    let down: Vec<&str> = down.map(|node| node.name.as_str()).collect();
    let mut parts = vec![format!("{} online", nodes.len() - down.len())];
    if !down.is_empty() {
        parts.push(format!("{} offline ({})", down.len(), down.join(", ")));
    }
    parts.push(match nodes.iter().find(|node| node.leader) {
        Some(leader) => format!("leader is {}", leader.name),
        None => "no leader".to_owned(),
    });
    parts.join(", ")
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn voter(name: &str, state: &str, gpus: &[(&str, &[&str])]) -> Node {
        let gpus = gpus.iter().enumerate().map(|(index, (state, problems))| {
            json!({
                "id": format!("nvidia{index}"), "name": "", "state": state, "slots": 0,
                "decodes": [], "filters": [], "problems": problems,
            })
        });
        crate::cluster::nodes::sample(&json!({
            "name": name, "role": "voter", "member": "voter", "state": state,
            "gpus": gpus.collect::<Vec<_>>(),
        }))
    }

    #[test]
    fn an_offline_voter_is_an_alert() {
        let alerts = |states: &[&str]| {
            let nodes: Vec<Node> = states.iter().map(|state| voter("a", state, &[])).collect();
            offline_alerts(&nodes)
        };
        let offline = "Node a is offline.";
        let at_risk = "If another voter fails, the cluster will become read-only.";
        assert!(alerts(&["up"]).is_empty());
        assert_eq!(alerts(&["away", "up", "up"]), [offline, at_risk]);
        assert_eq!(alerts(&["away", "up", "up", "up", "up"]), [offline]);
    }

    #[test]
    fn a_worker_is_an_alert_if_it_cannot_publish_but_not_if_it_is_offline() {
        let mut nodes = ["up", "away", "up"].map(|state| voter("a", state, &[]));
        for worker in &mut nodes[1..] {
            "worker".clone_into(&mut worker.role);
        }
        nodes[2].publish_problem = Some("the origin is full".to_owned());
        assert!(offline_alerts(&nodes).is_empty());
        let alert = "Node a can't publish: the origin is full.";
        assert_eq!(publish_alerts(&nodes), [alert]);
    }

    #[test]
    fn it_is_an_alert_if_every_online_renderer_is_paused() {
        let mut nodes = ["up", "up", "away", "up"].map(|state| voter("a", state, &[]));
        assert_eq!(paused_alert(&nodes, &[]), None);
        for node in &mut nodes[..3] {
            node.slots = 1;
            node.encoders = vec!["x264enc".to_owned()];
        }
        nodes[0].resting = Some("in_use".to_owned());
        assert_eq!(paused_alert(&nodes, &[]), None);
        nodes[1].resting = Some("off_hours".to_owned());
        assert!(paused_alert(&nodes, &[]).is_some());
    }

    #[test]
    fn a_disabled_gpu_of_another_node_is_an_alert() {
        let mut nodes = [
            voter("a", "up", &[("disabled", &[])]),
            voter("b", "up", &[("available", &[]), ("disabled", &[])]),
            voter("c", "away", &[("disabled", &[])]),
        ];
        nodes[0].watches = Some(Vec::new());
        assert_eq!(gpu_alerts(&nodes), ["GPU nvidia1 on node b is disabled."]);
    }

    #[test]
    fn only_gpus_with_problems_are_listed() {
        assert_eq!(
            describe_gpus(&[voter("a", "up", &[("available", &[])])]),
            None
        );
        let nodes = [
            voter(
                "a",
                "up",
                &[("disabled", &[]), ("available", &["No encoder."])],
            ),
            voter("b", "away", &[("unusable", &[])]),
        ];
        assert_eq!(
            describe_gpus(&nodes).unwrap(),
            "nvidia0 on a is disabled, nvidia1 on a is only partly usable (see `reelmesh nodes show NODE`)"
        );
    }
}
