//! `reelmesh cluster init`, `join` and `apply`: create and change the membership of a cluster.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;

use api_types::Page;
use api_types::cluster::node::Node;
use api_types::cluster::{Applied, Apply, ClusterLevel, Machine};
use api_types::editing::proxy_rule::ProxyRule;
use clap::Subcommand;
use node_base::config::{Config, Outline, Role};
use node_base::join_secret::JoinSecret;
use node_cli::client::Client;
use node_cli::output::print;
use node_cli::{Error, Kind, Shared, examples, secret};
use node_cluster::file_guard;
use protocol::cluster::join::Token;
use protocol::name::folded;
use tokio::time::Instant;

use super::{machine, recover};
use crate::app;

#[derive(Debug, Subcommand)]
pub(crate) enum Cluster {
    /// Create a cluster, and store its certificate authority (CA) in the first node's data folder.
    #[command(after_help = examples!("cluster init --config cluster.toml --node node-1"))]
    Init(machine::Args),
    /// Print a join secret, with which the nodes in the configuration file join without tokens.
    ///
    /// Without options, this generates a new secret for voters. The secrets for learners and
    /// workers are derived from it. Store each machine's secret in the file that
    /// `cluster.join_secret_file` names, and let only the node's user read it.
    #[command(after_help = examples!("cluster secret", "cluster secret --role worker --from voter.secret"))]
    Secret(SecretArgs),
    /// Recover a cluster that has permanently lost most of its nodes.
    ///
    /// This node keeps all its data and becomes the first node of a new cluster. Stop the node
    /// before you run this command.
    #[command(after_help = examples!("cluster recover --config cluster.toml --node node-1 --confirm-nodes-lost"))]
    Recover(recover::Args),
    /// Finalise an upgrade. Afterwards, nodes cannot be downgraded.
    ///
    /// This raises the data format level (the version of the format in which the cluster stores its
    /// data) to the highest that all nodes support. By default, this happens automatically a day
    /// after the last node is upgraded.
    #[command(alias = "finalize", after_help = examples!("cluster finalise"))]
    Finalise,
    /// Replace the cluster's certificate authority (CA), without downtime.
    ///
    /// Afterwards, the CA key on a removed voter's disk is useless. This also replaces a lost key.
    /// The rotation waits for offline nodes unless you remove them. It revokes all join tokens, and
    /// waits until you have replaced each pool token. If a rotation is in progress, the command
    /// waits for that one.
    ///
    /// If nodes have `certificate = "auto"`, users can't connect to them until they have imported
    /// the new HTTPS CA.
    #[command(after_help = examples!("cluster rotate-ca", "cluster rotate-ca --status"))]
    RotateCa(super::rotate_ca::Args),
    /// Print the CA certificate that users import to trust the nodes' HTTPS certificates.
    ///
    /// The cluster has this CA if a node has `certificate = "auto"`. The names that it covers and
    /// its SHA-256 fingerprint are printed to standard error.
    #[command(after_help = examples!("cluster https-ca"))]
    HttpsCa,
}

#[derive(Debug, clap::Args)]
pub(crate) struct SecretArgs {
    /// Derive the secret for this role.
    #[arg(long, value_name = "ROLE", value_parser = ["learner", "worker"], requires = "from")]
    role: Option<String>,
    /// File with the voters' secret.
    #[arg(long, value_name = "FILE", requires = "role")]
    from: Option<PathBuf>,
}

#[derive(Debug, clap::Args)]
pub(crate) struct JoinArgs {
    #[command(flatten)]
    machine: machine::Args,
    /// Join token from `reelmesh tokens create`.
    #[arg(
        long,
        value_name = "TOKEN",
        env = "REELMESH_JOIN_TOKEN",
        hide_env_values = true,
        default_value = "",
        hide_default_value = true,
        value_parser = secret::Parser::<Token>::new()
    )]
    token: secret::OptionalArg<Token>,
}

#[derive(Debug, clap::Args)]
pub(crate) struct ApplyArgs {
    /// Cluster configuration file.
    file: PathBuf,
    /// Check the file and list the changes, without making them.
    #[arg(long)]
    dry_run: bool,
    /// Do not wait for the changes to take effect, and exit with 0 even if nodes must restart.
    #[arg(long)]
    no_wait: bool,
    /// Let a removed node join again with the join secret. Can be repeated.
    #[arg(long, value_name = "NAME")]
    readmit: Vec<String>,
}

#[expect(clippy::print_stdout, reason = "this is the command line")]
pub(crate) fn init(shared: &Shared, args: &machine::Args) -> Result<(), Error> {
    let (config, node) = args.load()?;
    super::doctor::continue_as_owner(&node.data_dir)?;
    let cluster = app::found(&node).map_err(super::failure)?;
    let data_dir = node.data_dir.display();
    if shared.json {
        println!(
            "{}",
            serde_json::json!({ "cluster": cluster, "data_dir": node.data_dir })
        );
        return Ok(());
    }
    println!("Created cluster {cluster}; its keys are in {data_dir}/tls.");
    if config.cluster.join_secret_path().is_some() {
        println!("Start all nodes with `reelmesh serve`, in any order.");
        return Ok(());
    }
    println!(
        "Start this node with `reelmesh serve`, then create a join token for each other machine with `reelmesh tokens create --role ROLE`."
    );
    Ok(())
}

pub(crate) fn print_secret(shared: &Shared, args: &SecretArgs) -> Result<(), Error> {
    let voters = match &args.from {
        Some(path) => JoinSecret::read(path, Role::Voter)
            .map_err(|error| Error::new(Kind::Usage, error.to_string()))?,
        None => {
            JoinSecret::generate().map_err(|error| Error::new(Kind::Failed, error.to_string()))?
        }
    };
    let role = match args.role.as_deref() {
        None => Role::Voter,
        Some("learner") => Role::Learner,
        Some(_) => Role::Worker,
    };

    let text = voters.for_role(role).to_text();
    print(shared, &serde_json::json!({ "secret": text }), || {
        text.clone()
    });
    Ok(())
}

pub(crate) async fn finalise(shared: &Shared) -> Result<(), Error> {
    let client = Client::new(shared)?;
    let mut after: ClusterLevel = client.fetch("/cluster/level", &[]).await?;
    if let Some(next) = after.next {
        after = match client.post_json("/cluster/level", &()).await {
            Ok(raised) => raised,
            Err(error) => {
                // The leader may have raised it at the same time.
                let now: ClusterLevel = client.fetch("/cluster/level", &[]).await?;
                if now.level < next {
                    return Err(error);
                }
                now
            }
        };
    }
    print(shared, &after, || {
        format!("The cluster is at data format level {}.", after.level)
    });
    Ok(())
}

pub(crate) async fn join(shared: &Shared, args: JoinArgs) -> Result<(), Error> {
    let (_, node) = args.machine.load()?;
    let token = args.token.ok_or_else(|| {
        Error::new(Kind::Usage, "a token is required to join")
            .hint("create one with `reelmesh tokens create` on a node in the cluster, and pass it with --token or in REELMESH_JOIN_TOKEN")
    })?;
    super::doctor::continue_as_owner(&node.data_dir)?;
    let id = app::join_only(&node, &token)
        .await
        .map_err(super::failure)?;
    print(
        shared,
        &serde_json::json!({ "node": id, "name": node.name }),
        || {
            format!(
                "{} joined the cluster as node {id}. Start it with `reelmesh serve`.",
                node.name
            )
        },
    );
    Ok(())
}

/// Time between two polls while the cluster changes.
const POLL_EVERY: Duration = Duration::from_millis(500);
/// The command gives up if nothing changes for this long.
const STALL_TIMEOUT: Duration = Duration::from_secs(30);
/// How long the command waits for a voter or learner that joins with a join secret.
const JOIN_WITHIN: Duration = Duration::from_secs(20);
/// Grace period for the first report of a node that has just joined. It is not shown as
/// unresponsive before then.
const FIRST_REPORT_WITHIN: Duration = Duration::from_secs(4);

pub(crate) async fn apply(shared: &Shared, args: ApplyArgs) -> Result<(), Error> {
    let usage = |error: node_base::config::Error| Error::new(Kind::Usage, error.to_string());
    let config = Config::load(Some(&args.file)).map_err(usage)?;
    // The node checks the rest. It can't tell an empty file from one with all the defaults.
    file_guard::check(config.outline, &[], &[]).map_err(|error| {
        let message = format!("cannot apply {}: {error}", args.file.display());
        Error::new(Kind::Usage, message).hint("nothing was changed")
    })?;
    let desired = machines(&config)?;
    let is_listed = |name: &str| desired.iter().any(|machine| machine.name == name);
    if let Some(name) = args.readmit.iter().find(|name| !is_listed(name)) {
        let message = format!("cannot readmit {name}, because the file does not list it");
        return Err(Error::new(Kind::Usage, message).hint("add a [[node]] section for it"));
    }
    let mut client = Client::new(shared)?;
    // The old or the new sign-in policy may lock out the user whose token is saved.
    client.drop_refused_token().await;
    let request = Apply {
        nodes: desired.clone(),
        settings: Some(config.shared()),
        omitted: config.omitted.clone(),
        readmit: args.readmit,
        has_default_node: config.outline == Outline::WithoutNodes,
    };
    if args.dry_run {
        return Box::pin(dry_run(shared, &client, &config, &request)).await;
    }

    let applied: Applied = client.post_json("/cluster/apply", &request).await?;
    client.drop_refused_token().await;
    let needs_restart = report(shared, &config, &applied);
    if !shared.json {
        Box::pin(report_kept_rules(&client, &config)).await;
    }
    if args.no_wait {
        return Ok(());
    }

    let waited = Box::pin(wait(shared, &client, &config, &desired, needs_restart)).await;
    waited.map_err(|error| error.hint("the file was applied, and its changes stay in effect"))?;
    if needs_restart {
        let message = "some of the file's settings take effect only after a restart";
        return Err(Error::new(Kind::Failed, message)
            .hint("all other changes were applied; restart the nodes, or add --no-wait"));
    }
    Ok(())
}

async fn dry_run(
    shared: &Shared,
    client: &Client,
    config: &Config,
    request: &Apply,
) -> Result<(), Error> {
    let planned: Applied = client.post_json("/cluster/apply/preview", request).await?;

    let needs_restart = report(shared, config, &planned);
    if planned.sentences.is_empty() && !needs_restart {
        say(shared, "The cluster matches the file.");
    }
    say(shared, "This was a dry run, so nothing was changed.");
    Ok(())
}

/// Prints the changes, the nodes to restart and the warnings. Returns whether a node must restart.
#[expect(
    clippy::print_stderr,
    clippy::print_stdout,
    reason = "this is the command line"
)]
fn report(shared: &Shared, config: &Config, applied: &Applied) -> bool {
    let restarts = config.restarts(&applied.started_with);
    for sentence in applied.sentences.iter().chain(&restarts) {
        say(shared, sentence);
    }

    for warning in &applied.warnings {
        if shared.json {
            // Scripts expect `step` in every line.
            let line = serde_json::json!({ "step": warning, "is_warning": true });
            println!("{line}");
        } else {
            eprintln!("Warning: {warning}");
        }
    }
    !restarts.is_empty()
}

/// Waits until the nodes have the roles in the file, which has been applied.
#[expect(clippy::print_stdout, reason = "this is the command line")]
async fn wait(
    shared: &Shared,
    client: &Client,
    config: &Config,
    desired: &[Machine],
    needs_restart: bool,
) -> Result<(), Error> {
    let mut seen: BTreeMap<String, String> = BTreeMap::new();
    let begun = Instant::now();
    let mut changed = begun;
    let has_secret = config.cluster.join_secret_path().is_some();
    let mut silent = loop {
        let page: Page<Node> = client.fetch("/nodes", &[]).await?;
        let has_default_node = page.items.iter().any(|node| node.name == desired[0].name);
        if config.outline == Outline::WithoutNodes && !has_default_node {
            // The only node has another name, and the file says nothing about it.
            return Ok(());
        }

        let mut waiting = Vec::new();
        for machine in desired {
            let Some(node) = page.items.iter().find(|node| node.name == machine.name) else {
                if has_secret && machine.role != "worker" && begun.elapsed() < JOIN_WITHIN {
                    waiting.push(machine.name.clone());
                }
                continue;
            };
            let step = step(node, expected_member(config, machine, node));
            if let Some(step) = &step {
                let is_new = node.seen_at.is_none() && begun.elapsed() < FIRST_REPORT_WITHIN;
                // An offline worker gets its change when it is back.
                if is_new || machine.role != "worker" || node.state != "away" {
                    waiting.push(step.clone());
                }
                if is_new {
                    continue;
                }
            }
            let text = step.unwrap_or_else(|| {
                format!("Node {} is a {}, as configured.", node.name, node.role)
            });
            if seen.insert(node.name.clone(), text.clone()).as_ref() != Some(&text) {
                say(shared, &text);
                changed = Instant::now();
            }
        }
        if waiting.is_empty() {
            break remaining(&page.items, desired);
        }
        if changed.elapsed() > STALL_TIMEOUT {
            return Err(Error::new(
                Kind::Failed,
                "the cluster does not match the file yet; the changes continue in the background",
            )
            .hint("run `reelmesh nodes ls` to check the progress"));
        }
        tokio::time::sleep(POLL_EVERY).await;
    };
    let (workers, missing): (Vec<&Machine>, Vec<&Machine>) = desired
        .iter()
        .filter(|machine| !seen.contains_key(&machine.name))
        .partition(|machine| machine.role == "worker");
    for Machine { name, .. } in workers {
        silent.push(format!("Worker {name} has not joined yet."));
    }
    let missing: Vec<&str> = missing.iter().map(|it| it.name.as_str()).collect();
    if !missing.is_empty() {
        let message = format!("these nodes have not joined yet: {}", missing.join(", "));
        return Err(
            Error::new(Kind::Failed, message).hint("run this command again once they have joined")
        );
    }
    for sentence in &silent {
        say(shared, sentence);
    }
    if !shared.json && silent.is_empty() && !needs_restart {
        println!("The cluster matches the file.");
    }
    Ok(())
}

/// Names the rules that the file lacks. One of them may have been removed from a file that was
/// applied on another node, which looks the same as a rule from the web UI.
#[expect(clippy::print_stderr, reason = "this is the command line")]
async fn report_kept_rules(client: &Client, config: &Config) {
    // The file has been applied, so a node that can't list its rules must not fail the command.
    let Ok(page) = client.fetch::<Page<ProxyRule>>("/rules", &[]).await else {
        return;
    };

    let in_file: Vec<String> = config.rules.iter().map(|rule| folded(&rule.name)).collect();
    let kept: Vec<String> = page
        .items
        .iter()
        .filter(|rule| !in_file.contains(&folded(&rule.name)))
        .map(|rule| format!("{:?}", rule.name))
        .collect();
    if !kept.is_empty() {
        eprintln!(
            "Kept proxy rules that aren't in the file: {}. To delete one, run `reelmesh rules rm NAME`.",
            kept.join(", ")
        );
    }
}

/// Returns messages about the differences that `apply` can't resolve.
fn remaining(nodes: &[Node], desired: &[Machine]) -> Vec<String> {
    let mut messages = silent(nodes, desired);
    let is_listed = |node: &Node| desired.iter().any(|machine| machine.name == node.name);
    if !nodes.iter().all(is_listed) {
        messages.push("The file was applied, but it doesn't list every node.".to_owned());
    }
    messages
}

/// Returns messages about configured nodes that have their role but do not respond.
fn silent(nodes: &[Node], desired: &[Machine]) -> Vec<String> {
    let is_listed = |node: &&Node| desired.iter().any(|machine| machine.name == node.name);
    let silent = nodes.iter().filter(is_listed);
    let silent = silent.filter(|node| node.state == "away");
    silent
        .map(|node| {
            format!(
                "Node {} is not responding at {}. Start it, and allow UDP traffic to that port.",
                node.name, node.address
            )
        })
        .collect()
}

fn say(shared: &Shared, sentence: &str) {
    print(shared, &serde_json::json!({ "step": sentence }), || {
        sentence.to_owned()
    });
}

/// Returns the Raft membership that a machine has once the cluster matches the file.
fn expected_member(config: &Config, machine: &Machine, running: &Node) -> &'static str {
    let mut nodes = config.nodes.iter();
    let node = nodes.find(|node| node.name == machine.name);
    match node {
        Some(node) if node.role == Role::Voter => "voter",
        // A worker keeps its replica until it has restarted and handed over its originals.
        Some(node) if !node.has_catalogue() && running.member != "learner" => "none",
        _ => "learner",
    }
}

/// Describes the next step for `node` to reach the membership `member`; `None` if it has reached
/// it.
fn step(node: &Node, member: &str) -> Option<String> {
    let name = &node.name;
    if node.member == member {
        return None;
    }
    if member == "none" {
        return Some(format!(
            "Node {name} will drop its copy of the catalogue when it is restarted with this file."
        ));
    }
    Some(match node.member.as_str() {
        "none" => format!("Node {name} is becoming a learner and copying the catalogue."),
        "learner" if node.seen_at.is_none() => {
            format!(
                "Node {name} has never responded at {}. Start it, and allow UDP traffic to that port.",
                node.address
            )
        }
        "learner" if node.state == "away" => format!(
            "Node {name} is not responding at {}. Start it, and allow UDP traffic to that port.",
            node.address
        ),
        "learner" => format!("Node {name} will become a voter once its catalogue has caught up."),
        _ => format!("Node {name} is stepping down as a voter."),
    })
}

fn machines(config: &Config) -> Result<Vec<Machine>, Error> {
    let machines = config.nodes.iter().map(|node| {
        let address = node.peer_address().ok_or_else(|| {
            Error::new(
                Kind::Usage,
                format!(
                    "node {:?} listens on all addresses, so it needs a `peer` address",
                    node.name
                ),
            )
        })?;
        Ok(Machine {
            name: node.name.clone(),
            site: node.site.clone(),
            role: match node.role {
                Role::Voter => "voter",
                Role::Learner => "learner",
                Role::Worker => "worker",
            }
            .to_owned(),
            address,
        })
    });
    machines.collect()
}
