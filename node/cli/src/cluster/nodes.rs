//! `reelmesh nodes`: lists, drains and removes the nodes of the cluster.

use std::time::Duration;

use api_types::Page;
use api_types::cluster::node::{Gpu, Node};
use api_types::cluster::pool::Pool;
use api_types::cluster::{ClusterLevel, Drain};
use api_types::library::original::OriginalFile;
use clap::Subcommand;
use node_base::runtime::now;
use protocol::cluster::readiness::Readiness;
use protocol::safety::NodeRemoval;
use protocol::time::Timestamp;
use reqwest::Method;

use super::pools;
use crate::client::Client;
use crate::library::originals;
use crate::missing::Missing;
use crate::output::print;
use crate::progress::Bars;
use crate::{Error, Kind, Shared, examples, missing, prompt, table};

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    #[command(subcommand)]
    action: Option<Action>,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// List the nodes in the cluster.
    ///
    /// Each worker pool is one row, and `reelmesh pools show` lists its workers. `--json` lists only
    /// nodes; use `reelmesh pools ls --json` for pools.
    #[command(after_help = examples!("nodes ls"))]
    Ls,
    /// Show the details of a node.
    #[command(after_help = examples!("nodes show node-2"))]
    Show {
        /// Node name.
        name: String,
    },
    /// Stop assigning jobs to a node, then wait for its jobs to finish and its originals to have
    /// their required copies on other nodes.
    ///
    /// The node is called drained only if the configured copies, the CA key and all pool tokens
    /// survive without it. Otherwise the command says what is missing, and fails if the cluster
    /// still needs the node's data.
    #[command(after_help = examples!("nodes drain node-2", "nodes drain node-2 --undo"))]
    Drain {
        /// Node name.
        name: String,
        /// Let the node accept jobs again.
        #[arg(long)]
        undo: bool,
        /// Do not wait for the node to finish draining.
        #[arg(long)]
        no_wait: bool,
        #[command(flatten)]
        partial: missing::Args,
    },
    /// Restart a node, for example to pick up a newly installed version.
    ///
    /// This command requires all voters to be online. By default, nodes restart
    /// automatically after an upgrade.
    #[command(after_help = examples!("nodes restart node-2"))]
    Restart {
        /// Node name.
        name: String,
    },
    /// Remove nodes from the cluster permanently.
    ///
    /// If the cluster may still need a node's data folder, the command removes the node, says why
    /// you should keep the folder, and fails. `--lost` and `--partial` accept that.
    #[command(after_help = examples!("nodes rm node-2", "nodes rm render-1 render-2", "nodes rm node-2 --lost"))]
    Rm {
        /// Node names.
        #[arg(required = true, value_name = "NAME")]
        names: Vec<String>,
        /// Remove an offline node even if it has the only copy of the CA key or of some originals.
        /// Their videos keep their comments, subclips and renditions, and are repaired if you upload
        /// the files again.
        #[arg(long)]
        lost: bool,
        /// With `--lost`, do not ask for confirmation. Scripts are never asked.
        #[arg(long, requires = "lost")]
        yes: bool,
        #[command(flatten)]
        partial: missing::Args,
    },
}

/// Time between two polls while a node drains.
const POLL_EVERY: Duration = Duration::from_secs(1);

pub(crate) async fn run(shared: &Shared, args: Args) -> Result<(), Error> {
    let client = Client::new(shared)?;
    match args.action {
        None | Some(Action::Ls) => list(shared, &client).await,
        Some(Action::Show { name }) => show(shared, &client, &name).await,
        Some(Action::Drain {
            name,
            undo,
            no_wait,
            partial,
        }) => {
            let node = drain(shared, &client, &name, !undo, no_wait).await?;
            if undo || no_wait {
                return Ok(());
            }
            check_not_needed(shared, &[node], partial)
        }
        Some(Action::Restart { name }) => restart(shared, &client, &name).await,
        Some(Action::Rm {
            names,
            lost,
            yes,
            partial,
        }) => {
            let nodes = remove(shared, &client, &names, lost, yes).await?;
            if lost {
                return Ok(());
            }
            check_not_needed(shared, &nodes, partial)
        }
    }
}

/// Fails if the cluster needs the data folder of one of `nodes`, which a script may delete next.
fn check_not_needed(shared: &Shared, nodes: &[Node], partial: missing::Args) -> Result<(), Error> {
    let needed = nodes.iter().filter(|node| is_needed(node));
    let names: Vec<&str> = needed.map(|node| node.name.as_str()).collect();
    let mut missing = Missing::new(&Bars::new(shared), partial);
    for name in &names {
        let reason = "The other nodes can't replace it yet, so keep its data folder.";
        missing.add(&format!("a replacement for {name}"), reason);
    }
    if names.is_empty() || partial.is_accepted() {
        return Ok(());
    }

    let names = names.join(", ");
    let message = format!("the cluster may still need the data folder of {names}");
    Err(Error::new(Kind::Failed, message)
        .hint("keep it until the problems above are resolved; --partial accepts this result"))
}

fn is_needed(node: &Node) -> bool {
    let removal = removal_of(node);
    node.pool.is_none() && !removal.is_safe && !affects_only_pools(&removal)
}

/// Returns the node's last state.
async fn drain(
    shared: &Shared,
    client: &Client,
    name: &str,
    draining: bool,
    no_wait: bool,
) -> Result<Node, Error> {
    let path = format!("/nodes/{name}/drain");
    let mut node: Node = client.post_json(&path, &Drain { draining }).await?;
    let say = |node: &Node, text: &str| {
        print(shared, node, || text.to_owned());
    };
    if !draining {
        say(&node, &format!("Node {name} is accepting jobs again."));
        return Ok(node);
    }
    let bars = Bars::new(shared);
    let mut said = String::new();
    loop {
        let (is_done, text) = drain_progress(&node);
        bars.waiting_with_json(name, node.slots_busy.into(), std::slice::from_ref(&text));
        if text != said {
            say(&node, &text);
            said = text;
        }
        if no_wait || is_done {
            return Ok(node);
        }
        tokio::time::sleep(POLL_EVERY).await;
        node = match client.fetch(&format!("/nodes/{name}"), &[]).await {
            // A pool worker that has left runs no jobs.
            Err(error) if error.kind() == Kind::NotFound && node.pool.is_some() => Node {
                slots_busy: 0,
                ..node
            },
            fetched => fetched?,
        };
    }
}

/// Whether a drain has finished, and its state in full sentences.
fn drain_progress(node: &Node) -> (bool, String) {
    let (name, removal) = (&node.name, removal_of(node));
    let sole = node.sole_originals.unwrap_or(0);
    let is_done = node.slots_busy == 0 && !removal.is_pending;
    let warnings = table::printable(&removal.warnings.join(" "));
    let text = if is_done && removal.is_safe {
        format!(
            "Node {name} is drained: it has no jobs, and all its originals have their required copies on other nodes."
        )
    } else if is_done && affects_only_pools(&removal) {
        format!("Node {name} has no jobs, and the cluster doesn't need its data. {warnings}")
    } else if is_done {
        format!("Node {name} has no jobs, but the cluster still depends on it. {warnings}")
    } else if sole > 0 && node.state != "up" {
        format!(
            "Node {name} is offline and has {} with no other copy, so it can't finish draining. Start it, or if it is permanently lost, run `reelmesh nodes rm {name} --lost`.",
            table::count(sole, "original")
        )
    } else {
        let jobs = table::count(node.slots_busy.into(), "job");
        let originals = match sole {
            0 => String::new(),
            _ => format!(", {} with no other copy", table::count(sole, "original")),
        };
        format!("Node {name} is draining: {jobs} still running{originals}. {warnings}")
    };
    (is_done, text.trim_end().to_owned())
}

/// Whether all warnings are about pool tokens, for which the node's data folder is no help.
fn affects_only_pools(removal: &NodeRemoval) -> bool {
    !removal.warnings.is_empty() && removal.warnings.len() == removal.affected_pools.len()
}

/// What the cluster would lose with `node`. A pool worker has no data.
fn removal_of(node: &Node) -> NodeRemoval {
    node.removal.clone().unwrap_or_else(|| NodeRemoval {
        is_safe: node.pool.is_some(),
        ..NodeRemoval::default()
    })
}

/// Describes a removal. `node` is from just before it.
fn describe_removal(node: &Node) -> String {
    let (name, removal) = (&node.name, removal_of(node));
    if let Some(pool) = &node.pool {
        return format!(
            "Removed worker {name} from pool {pool}. If it is still running, it joins again as a new worker. To prevent that, stop it or revoke its token."
        );
    }
    let warnings = table::printable(&removal.warnings.join(" "));
    let advice = if removal.is_safe {
        "You can now stop it and delete its data folder.".to_owned()
    } else if affects_only_pools(&removal) {
        format!("{warnings} You can now stop the node and delete its data folder.")
    } else {
        format!("{warnings} Stop the node, but keep its data folder until that is resolved.")
    };
    format!(
        "Removed node {name}. {advice} Remove it from cluster.toml, or join a new machine under the same name with a token from `reelmesh tokens create`."
    )
}

async fn restart(shared: &Shared, client: &Client, name: &str) -> Result<(), Error> {
    client
        .change(Method::POST, &format!("/nodes/{name}/restart"), &())
        .await?;
    print(shared, &serde_json::json!({ "restarting": name }), || {
        format!("Node {name} is restarting.")
    });
    Ok(())
}

/// Returns the state of each node just before its removal.
#[expect(clippy::print_stdout, reason = "this is the command line")]
async fn remove(
    shared: &Shared,
    client: &Client,
    names: &[String],
    is_lost: bool,
    is_confirmed: bool,
) -> Result<Vec<Node>, Error> {
    // Look up all names first, so that a typo removes nothing.
    let mut nodes: Vec<Node> = Vec::new();
    for name in names {
        if nodes.iter().all(|node| node.name != *name) {
            nodes.push(client.fetch(&format!("/nodes/{name}"), &[]).await?);
        }
    }
    for node in &mut nodes {
        // Fetch the node again, because removing another one may have left more that depends on it.
        let name = node.name.clone();
        *node = client.fetch(&format!("/nodes/{name}"), &[]).await?;
        let mut result = serde_json::json!({ "removed": name, "removal": node.removal });
        if is_lost {
            let lost = confirm_loss(shared, client, node, is_confirmed).await?;
            client.delete(&format!("/nodes/{name}?lost=true")).await?;
            result["lost"] = crate::json!(lost);
        } else {
            client.delete(&format!("/nodes/{name}")).await?;
        }
        if shared.json {
            println!("{result}");
        } else {
            println!("{}", describe_removal(node));
        }
    }
    if nodes.iter().any(|node| node.pool.is_none()) {
        let page: Page<Node> = client.fetch("/nodes", &[]).await?;
        let voters = page.items.iter().filter(|node| node.role == "voter");
        let voters = voters.count();
        if voters % 2 == 0 {
            Bars::new(shared).say(&format!(
                "{voters} voters remain, but nodes only start if cluster.toml lists 1, 3 or 5. When you remove the node from the file, also add a voter or change one to a learner."
            ));
        }
    }
    Ok(nodes)
}

/// Lists the originals that are only on a node, and asks whether to give them up.
#[expect(clippy::print_stdout, reason = "this is the command line")]
async fn confirm_loss(
    shared: &Shared,
    client: &Client,
    node: &Node,
    is_confirmed: bool,
) -> Result<Vec<OriginalFile>, Error> {
    let name = node.name.as_str();
    if node.state == "up" {
        let message = format!("node {name} is still responding, so it is not lost");
        return Err(Error::new(Kind::Refused, message).hint(format!(
            "run `reelmesh nodes drain {name}`, then remove it without `--lost`"
        )));
    }
    let files = originals::find(client, &[("only_on", name.to_owned())], usize::MAX).await?;
    let total = node.sole_originals.unwrap_or(0).max(files.len() as u64);
    if total == 0 {
        return Ok(files);
    }
    if !shared.json {
        println!(
            "Node {name} has the only copy of {}.",
            table::count(total, "original")
        );
        if !files.is_empty() {
            originals::print(&files);
        }
        let hidden = total - files.len() as u64;
        if hidden > 0 {
            println!(
                "Not listed: {} in restricted or archived projects that you can't see.",
                table::count(hidden, "original")
            );
        }
        println!(
            "The videos keep their comments, subclips and renditions. To repair them, upload the files again; `reelmesh ls --original lost` lists them."
        );
    }
    let question = format!("Remove node {name} and mark these originals as lost?");
    if is_confirmed || !prompt::is_interactive() || prompt::confirm(&question) {
        return Ok(files);
    }
    Err(Error::new(
        Kind::Refused,
        format!("node {name} was not removed"),
    ))
}

#[expect(clippy::print_stdout, reason = "this is the command line")]
async fn list(shared: &Shared, client: &Client) -> Result<(), Error> {
    let page: Page<Node> = client.fetch("/nodes", &[]).await?;
    if shared.json {
        for node in &page.items {
            println!("{}", crate::json!(node));
        }
        return Ok(());
    }
    let mut rows: Vec<_> = page.items.iter().map(row).collect();
    rows.extend(pools::all(client).await?.iter().map(pool_row));
    table::print(HEAD, &rows);
    let mut warnings: Vec<String> = page.items.iter().flat_map(problems).collect();
    warnings.extend(page.items.iter().find_map(pending_restart));
    if !warnings.is_empty() {
        println!("\n{}", table::printable_lines(&warnings));
    }
    if page.items.iter().any(|node| !node.gpus.is_empty()) {
        println!("\nGPUs:");
        for node in &page.items {
            for gpu in &node.gpus {
                println!("  {}: {}", node.name, describe_gpu(gpu));
            }
        }
    }
    if !page.items.iter().any(|node| node.leader) {
        let readiness = client.readiness().await.unwrap_or_default();
        println!("\n{}", table::printable(why_read_only(&readiness)));
    }
    let level: Result<ClusterLevel, Error> = client.fetch("/cluster/level", &[]).await;
    let sentence = level.map_or_else(|_| String::new(), |level| describe_level(&level, now()));
    if !sentence.is_empty() {
        println!("\n{sentence}");
    }
    Ok(())
}

/// Why a node sees no leader.
fn why_read_only(readiness: &Readiness) -> &str {
    const NO_LEADER: &str = "This node sees no leader, so it is read-only. That is normal for a few seconds after it starts, and during an election. If it lasts, check that a majority of the voters are running and can reach each other; the node's /readyz has more advice.";
    readiness.coded_reason().unwrap_or(NO_LEADER)
}

/// The manual's term for a kind of work in the API.
fn work_name(work: &str) -> &str {
    match work {
        "sound" => "audio",
        "stills" => "thumbnails",
        "edit proxies" => "proxies",
        other => other,
    }
}

async fn show(shared: &Shared, client: &Client, name: &str) -> Result<(), Error> {
    let node: Node = client.fetch(&format!("/nodes/{name}"), &[]).await?;
    let mut fields: Vec<_> = HEAD.into_iter().zip(row(&node)).collect();
    fields.extend([
        ("pool", node.pool.clone().unwrap_or_default()),
        ("address", node.address.clone()),
        (
            "last seen",
            node.seen_at.map_or_else(String::new, table::time),
        ),
    ]);
    fields.extend(running_jobs(&node).into_iter().map(|job| ("running", job)));
    fields.extend(node.gpus.iter().map(|gpu| ("gpu", describe_gpu(gpu))));
    let warnings = problems(&node).into_iter().chain(pending_restart(&node));
    fields.extend(warnings.map(|warning| ("problem", table::printable(&warning))));
    table::details(shared, &node, &fields);
    Ok(())
}

/// One line for each job, and one for those in hidden projects.
fn running_jobs(node: &Node) -> Vec<String> {
    let mut lines = Vec::new();
    for job in &node.running_jobs {
        let title = crate::render::jobs::title(&job.kind, false);
        let percent = table::percent(job.progress_permille);
        let filename = table::printable(&job.filename);
        lines.push(format!("{filename}: {title}, {percent}"));
    }

    if node.hidden_jobs > 0 {
        let jobs = table::count(node.hidden_jobs, "job");
        lines.push(format!("{jobs} in projects that you can't see"));
    }
    lines
}

/// Sentences for the problems whose reasons don't fit into a table cell.
fn problems(node: &Node) -> Vec<String> {
    let name = &node.name;
    let publish = node
        .publish_problem
        .iter()
        .map(|why| format!("Node {name} can't publish: {why}."));
    let bars = node.barred.iter().map(|bar| {
        let (work, until) = (work_name(&bar.work), table::time(bar.until));
        let why = bar.why.trim_end_matches('.');
        format!("Node {name} has low priority for {work} until {until}: {why}.")
    });
    publish.chain(bars).collect()
}

fn pending_restart(node: &Node) -> Option<String> {
    let version = node.installed_version.as_ref()?;
    let why = node.restart_waits_for.as_ref()?;
    Some(format!(
        "The restart into version {version} is delayed because {why}."
    ))
}

fn describe_gpu(gpu: &Gpu) -> String {
    let text = format!("{}. {}", gpu.summary(), gpu.problems.join(" "));
    text.trim_end().to_owned()
}

const HEAD: [&str; 11] = [
    "NAME",
    "SITE",
    "ROLE",
    "VERSION",
    "STATE",
    "LAG",
    "SLOTS",
    "CPU",
    "FREE DISK",
    "ENCODERS",
    "SANDBOX",
];

fn row(node: &Node) -> [String; 11] {
    let mut role = node.role.clone();
    let expected = if node.role == "voter" {
        "voter"
    } else {
        "learner"
    };
    // A worker does not need a copy of the catalogue.
    let has_role = node.member == expected || (node.role == "worker" && node.member == "none");
    if !has_role {
        role = format!("{role} (now {})", node.member);
    }
    if node.leader {
        role.push_str(", leader");
    }
    let reserve_bytes = node.disk_reserve_bytes.unwrap_or(0);
    let usable_bytes = node
        .disk_free_bytes
        .map(|it| it.saturating_sub(reserve_bytes));
    [
        node.name.clone(),
        node.site.clone(),
        role,
        match &node.installed_version {
            Some(next) => {
                format!("{} ({next} after restart)", node.version)
            }
            None => node.version.clone(),
        },
        state(node),
        node.lag.to_string(),
        slots(node),
        node.cpu_permille.map_or_else(String::new, table::percent),
        usable_bytes.map_or_else(String::new, table::bytes),
        node.encoders.join(" "),
        node.sandbox.clone(),
    ]
}

fn pool_row(pool: &Pool) -> [String; 11] {
    HEAD.map(|column| match column {
        "NAME" => pool.name.clone(),
        "SITE" => pool.site.clone(),
        "ROLE" => "pool".to_owned(),
        "STATE" => pools::summary(pool),
        "SLOTS" => pools::slots(pool),
        _ => String::new(),
    })
}

pub(super) fn state(node: &Node) -> String {
    let mut state = match node.state.as_str() {
        "up" => "online",
        "away" => "offline",
        other => other,
    }
    .to_owned();
    if node.draining {
        state.push_str(", draining");
    }
    state.push_str(match (node.hold.as_deref(), node.resting.as_deref()) {
        // The last report of a node that has stopped says that it is shutting down.
        (Some("shutting_down"), _) if node.state != "up" => "",
        (Some("shutting_down"), _) => ", shutting down",
        (Some(_), _) => ", paused with `reelmesh pause`",
        (None, Some("off_hours")) => ", paused until its working hours",
        (None, Some(_)) => ", paused while its machine is in use",
        (None, None) => "",
    });
    if node.publish_problem.is_some() {
        state.push_str(", can't publish");
    }
    for bar in &node.barred {
        state = format!("{state}, low priority for {}", work_name(&bar.work));
    }
    if !node.damaged_originals.is_empty() {
        let names = node.damaged_originals.join(", ");
        state = format!("{state}, damaged originals: {names}");
    }
    state
}

pub(super) fn slots(node: &Node) -> String {
    describe_slots(node.slots_busy, node.slots, node.total_slots())
}

/// Light jobs run beside the slots, so a node can have more `jobs` than slots.
fn describe_slots(jobs: u16, cpu: u16, total: u16) -> String {
    let running = table::count(jobs.into(), "job");
    match total - cpu {
        0 => format!("{cpu} ({running} running)"),
        gpu => format!("{cpu} CPU + {gpu} GPU ({running} running)"),
    }
}

/// Describes a pending raise of the format level for the user; empty if the level is the newest.
pub fn describe_level(level: &ClusterLevel, now: Timestamp) -> String {
    let Some(next) = level.next else {
        return String::new();
    };
    let current = level.level;
    if !level.waits_for.is_empty() {
        let why: Vec<&str> = level
            .waits_for
            .iter()
            .map(|node| node.why.as_str())
            .collect();
        return format!(
            "The cluster is at data format level {current}. The upgrade to level {next} is blocked: {}.",
            why.join("; ")
        );
    }
    match level.begins_at {
        Some(at) if at > now => format!(
            "The cluster is at data format level {current}, and will move to level {next} at {}. After that, nodes cannot be downgraded.",
            table::time(at)
        ),
        Some(_) => {
            format!(
                "The cluster is at data format level {current}, and is about to move to level {next}."
            )
        }
        None => format!(
            "The cluster is at data format level {current}, and all nodes support level {next}. Run `reelmesh cluster finalise` to finalise the upgrade. After that, nodes cannot be downgraded."
        ),
    }
}

/// An online worker, unless `fields` say otherwise.
#[cfg(test)]
pub(super) fn sample(fields: &serde_json::Value) -> Node {
    let mut node = serde_json::json!({
        "id": 2, "name": "w", "site": "", "role": "worker", "member": "none", "leader": false,
        "address": "", "draining": false, "version": "", "state": "up", "lag": 0, "slots": 0,
        "slots_busy": 0, "cpu_cores": 1, "encoders": [], "sandbox": "", "barred": [], "links": [],
        "levels": protocol::format_level::FormatLevels::OWN, "running_jobs": [], "hidden_jobs": 0,
        "damaged_originals": [], "gpus": [], "missing_elements": [],
    });
    let fields = fields.as_object().unwrap().clone();
    node.as_object_mut().unwrap().extend(fields);
    serde_json::from_value(node).unwrap()
}

#[cfg(test)]
mod tests {
    use protocol::cluster::readiness::ReasonCode;
    use serde_json::json;

    use super::*;

    #[test]
    fn a_hold_is_not_shown_as_user_activity() {
        let shown = |online: &str, hold: Option<&str>| {
            let fields = json!({ "state": online, "resting": "in_use", "hold": hold });
            state(&sample(&fields))
        };
        assert_eq!(
            shown("up", None),
            "online, paused while its machine is in use"
        );
        assert_eq!(
            shown("up", Some("paused")),
            "online, paused with `reelmesh pause`"
        );
        assert_eq!(shown("up", Some("shutting_down")), "online, shutting down");
        assert_eq!(shown("away", Some("shutting_down")), "offline");
    }

    #[test]
    fn problems_are_given_in_full() {
        let node = sample(&json!({
            "publish_problem": "the origin is not mounted",
            "barred": [{ "work": "pieces", "until": "2027-01-01T00:00:00Z", "why": "Out of memory." }],
            "installed_version": "0.2.0",
            "restart_waits_for": "b is offline",
        }));
        let until = table::time(node.barred[0].until);
        assert_eq!(
            problems(&node),
            [
                "Node w can't publish: the origin is not mounted.",
                format!("Node w has low priority for pieces until {until}: Out of memory.")
                    .as_str(),
            ]
        );
        assert_eq!(
            pending_restart(&node).unwrap(),
            "The restart into version 0.2.0 is delayed because b is offline."
        );
    }

    #[test]
    fn only_a_safe_removal_is_called_drained_or_lets_the_data_folder_go() {
        let check = |removal: Option<NodeRemoval>| {
            let node = sample(&json!({ "removal": removal }));
            let (is_done, text) = drain_progress(&node);
            let can_delete = describe_removal(&node).contains("delete its data folder");
            assert_ne!(is_needed(&node), can_delete);
            [is_done, text.contains("drained"), can_delete]
        };
        let removal = |is_safe, is_pending| NodeRemoval {
            is_safe,
            is_pending,
            ..NodeRemoval::default()
        };
        assert_eq!(check(Some(removal(true, false))), [true; 3]);
        assert_eq!(check(Some(removal(false, true))), [false; 3]);
        assert_eq!(check(Some(removal(false, false))), [true, false, false]);
        assert_eq!(check(None), [true, false, false], "no assessment");
    }

    #[test]
    fn an_outdated_pool_token_does_not_need_the_data_folder() {
        let removal = NodeRemoval {
            affected_pools: vec!["night".to_owned()],
            warnings: vec!["Replace the token.".to_owned()],
            ..NodeRemoval::default()
        };
        let node = sample(&json!({ "removal": removal }));
        let (_, text) = drain_progress(&node);
        assert!(text.ends_with("doesn't need its data. Replace the token."));
        assert!(describe_removal(&node).contains("delete its data folder"));
    }

    #[test]
    fn a_pool_is_one_row() {
        let row = pool_row(&pools::sample("night", &[]));
        assert_eq!(row[..3], ["night", "studio", "pool"]);
        assert_eq!(row[4], "12 workers (2 paused), 20 wanted");
        assert_eq!(row[6], "24 (19 jobs running)");
    }

    #[test]
    fn more_jobs_than_slots_are_not_shown_as_busy_slots() {
        assert_eq!(describe_slots(6, 1, 3), "1 CPU + 2 GPU (6 jobs running)");
        assert_eq!(describe_slots(1, 2, 2), "2 (1 job running)");
    }

    #[test]
    fn a_full_disk_is_not_shown_as_a_missing_leader() {
        let why = |code| {
            let readiness = Readiness {
                reasons: vec!["The node's reason.".to_owned()],
                code,
                ..Readiness::default()
            };
            why_read_only(&readiness).to_owned()
        };
        assert_eq!(why(Some(ReasonCode::DiskFull)), "The node's reason.");
        assert_eq!(why(Some(ReasonCode::Rejected)), "The node's reason.");
        assert!(why(None).contains("no leader"));
    }

    #[test]
    fn work_is_named_as_in_the_manual() {
        let node = sample(&json!({
            "barred": [{ "work": "sound", "until": "2027-01-01T00:00:00Z", "why": "" }],
        }));
        assert!(state(&node).contains("low priority for audio"));
        assert!(problems(&node)[0].contains("low priority for audio"));
    }
}
