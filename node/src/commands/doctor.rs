//! `reelmesh doctor`: checks that this machine can run a node, and explains each failure.

use std::os::unix::fs::MetadataExt as _;
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::Command;

use api_types::Page;
use api_types::cluster::ClusterLevel;
use api_types::cluster::node::Node;
use api_types::transcript::SpeechSetup;
use node_base::config::{self, Config};
use node_base::runtime::now;
use node_cli::client::Client;
use node_cli::cluster::findings::{self, Finding, Severity};
use node_cli::cluster::nodes::describe_level;
use node_cli::{Error, Kind, Shared};
use node_storage::origin::check::{Outcome, Step};
use protocol::cluster::readiness::Readiness;
use protocol::format_level::FormatLevel;
use rustix::process::geteuid;

use super::upgrade_preview::{self, Records};
use super::{machine, origin};
use crate::app;

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    #[command(flatten)]
    machine: machine::Args,
    /// Render sample videos on each GPU and in software, and print a report that compares them.
    #[arg(long)]
    gpu: bool,
}

/// Configuration file, data folder and environment file of a node installed from a package.
pub(super) const CONFIG: &str = "/etc/reelmesh/cluster.toml";
pub(super) const DATA_DIR: &str = "/var/lib/reelmesh";
pub(super) const VARIABLES: &str = "/etc/reelmesh/environment";

pub(crate) async fn run(shared: &Shared, args: &Args) -> Result<(), Error> {
    let (config, node) = load(&args.machine)?;
    if args.gpu {
        return gpu_report(shared, &config, &node).await;
    }
    // Check the node of this configuration, whatever `--server` says.
    let mut address = node.http;
    if address.ip().is_unspecified() {
        address.set_ip(std::net::Ipv4Addr::LOCALHOST.into());
    }
    let local = Shared {
        to: Some(format!("http://{address}")),
        ..shared.clone()
    };
    let client = Client::new(&local)?;
    let running = client.readiness().await;
    let mut steps = Vec::new();
    app::examine(
        &config,
        &node,
        &node_cli::environment,
        running.as_ref(),
        |step| {
            origin::print_step(shared, &step);
            steps.push(step);
        },
    )
    .await;
    for step in cluster(&client, &config, running).await {
        origin::print_step(shared, &step);
        steps.push(step);
    }
    let failures = steps
        .iter()
        .filter(|s| s.outcome == Outcome::Failed)
        .count();
    if failures == 0 {
        return Ok(());
    }
    let tried = steps.len();
    Err(Error::new(
        Kind::Failed,
        format!("{failures} of {tried} checks failed"),
    ))
}

#[expect(clippy::print_stdout, reason = "this is the command line")]
async fn gpu_report(shared: &Shared, config: &Config, node: &config::Node) -> Result<(), Error> {
    let report = app::GpuReport::create(config, node).await;
    let report = report.map_err(|message| Error::new(Kind::Failed, message))?;
    if shared.json {
        println!("{}", serde_json::json!(report));
    } else {
        print!("{report}");
    }
    if report.has_mismatch() {
        let message = "a GPU failed to render a sample, or its result differs from software";
        return Err(Error::new(Kind::Failed, message.to_owned()).hint(
            "include this report in a bug report; to stop using GPUs, set hardware = \"never\" in [render]",
        ));
    }
    Ok(())
}

/// Loads the configuration of the node to check. Re-executes this command if it needs the user or
/// the environment of that node.
fn load(args: &machine::Args) -> Result<(Config, config::Node), Error> {
    let loaded = args.load();
    let is_installed = args.config.is_none() && Path::new(CONFIG).exists() && !is_here(&loaded);
    if is_installed {
        let text = node_base::text_file::read(VARIABLES).unwrap_or_default();
        let mut variables = vec![("REELMESH_CONFIG", CONFIG), ("REELMESH_DATA_DIR", DATA_DIR)];
        variables.extend(variables_of(&text));
        return Err(restart(Path::new(DATA_DIR), variables));
    }
    let (config, node) = loaded?;
    continue_as_owner(&node.data_dir)?;
    Ok((config, node))
}

/// When run as root, re-executes this command as the owner of `data_dir`, because a file owned by
/// root in that folder would break the node.
pub(crate) fn continue_as_owner(data_dir: &Path) -> Result<(), Error> {
    let owner = std::fs::metadata(data_dir).map_or(0, |folder| folder.uid());
    if geteuid().is_root() && owner != 0 {
        return Err(restart(data_dir, Vec::new()));
    }
    Ok(())
}

/// Whether the options select a node, or a node has been started in the current folder.
fn is_here(loaded: &Result<(Config, config::Node), Error>) -> bool {
    let usual = config::Node::default().data_dir;
    let chosen = |node: &config::Node| node.data_dir != usual || usual.join("tls").exists();
    loaded.as_ref().is_ok_and(|(_, node)| chosen(node))
}

/// Re-executes this command with the additional environment `variables`. When run as root, it also
/// switches to the owner of `data_dir`, with supplementary groups. Returns only on failure.
fn restart(data_dir: &Path, variables: Vec<(&str, &str)>) -> Error {
    let program = app::binary_upgrade::installed().unwrap_or_else(|| PathBuf::from("reelmesh"));
    let mut command = match std::fs::metadata(data_dir) {
        Ok(folder) if geteuid().is_root() && folder.uid() != 0 => {
            let mut command = Command::new("setpriv");
            command.arg(format!("--reuid={}", folder.uid()));
            command.arg(format!("--regid={}", folder.gid()));
            command.args(["--init-groups", "--"]).arg(program);
            command
        }
        _ => Command::new(program),
    };
    command.args(std::env::args_os().skip(1));
    for (name, value) in variables {
        if node_cli::environment(name).is_none() {
            command.env(name, value);
        }
    }
    let error = command.exec();
    let program = command.get_program().display();
    Error::new(Kind::Failed, format!("cannot start {program}: {error}"))
        .hint("run this command as the node's user")
}

/// Parses a systemd `EnvironmentFile`. Values can be quoted.
pub(super) fn variables_of(text: &str) -> impl Iterator<Item = (&str, &str)> {
    let lines = text.lines().map(str::trim);
    let lines = lines.filter(|line| !line.starts_with(['#', ';']));
    lines.filter_map(|line| {
        let (name, value) = line.split_once('=')?;
        let value = value.trim();
        let quoted = ['"', '\'']
            .iter()
            .find_map(|quote| value.strip_prefix(*quote)?.strip_suffix(*quote));
        Some((name.trim(), quoted.unwrap_or(value)))
    })
}

/// Checks the running node and the other nodes that it knows.
async fn cluster(client: &Client, config: &Config, running: Option<Readiness>) -> Vec<Step> {
    let step = |name, outcome, seen: String, hint: Option<String>| Step {
        name,
        outcome,
        seen,
        remedy: hint,
        took_ms: 0,
    };
    let Some(readiness) = running else {
        let seen = "the node is not running, so the cluster was not checked".to_owned();
        return vec![step("node", Outcome::Skipped, seen, None)];
    };
    let mut steps: Vec<Step> = Vec::new();
    let is_rejected = readiness.rejection().is_some();
    for reason in readiness.reasons {
        steps.push(step("node", Outcome::Failed, reason, None));
    }
    for warning in readiness.warnings {
        steps.push(step("node", Outcome::Warning, warning, None));
    }
    if is_rejected {
        return steps;
    }
    if steps.is_empty() {
        steps.push(step(
            "node",
            Outcome::Ok,
            "the node is ready".to_owned(),
            None,
        ));
    }
    match client.fetch::<Page<Node>>("/nodes", &[]).await {
        Err(error) => {
            let (outcome, hint) = unanswered(error.kind());
            steps.push(step("cluster", outcome, error.to_string(), hint));
        }
        Ok(page) => {
            if let Ok(level) = client.fetch::<ClusterLevel>("/cluster/level", &[]).await {
                let sentence = describe_level(&level, now());
                if !sentence.is_empty() {
                    steps.push(step("level", Outcome::Ok, sentence, None));
                }
                if level.level < FormatLevel::NEWEST {
                    steps.extend(match Box::pin(Records::fetch(client)).await {
                        Ok(records) => upgrade_preview::changes(config, &records)
                            .into_iter()
                            .map(|it| {
                                step("upgrade", Outcome::Warning, it.problem, Some(it.remedy))
                            })
                            .collect(),
                        Err(error) => {
                            vec![step("upgrade", Outcome::Skipped, error.to_string(), None)]
                        }
                    });
                }
            }
            for node in &page.items {
                let is_cut_off = findings::is_site_unreachable(&page.items, &node.site);
                let (outcome, seen, hint) = check_node(node);
                // The finding about its site says what to do.
                steps.push(step("cluster", outcome, seen, hint.filter(|_| !is_cut_off)));
            }
            if let Some(seen) = findings::last_backup(&page.items, now()) {
                steps.push(step("backup", Outcome::Ok, seen, None));
            }
            // Speech recognition is optional.
            if let Ok(setup) = client.fetch::<SpeechSetup>("/speech", &[]).await {
                if let Some(model) = setup.model {
                    let seen = format!("the speech model is {}", model.name);
                    steps.push(step("speech", Outcome::Ok, seen, None));
                }
                for seen in setup.missing {
                    steps.push(step("speech", Outcome::Skipped, seen, None));
                }
            }
            match findings::all(client, &page.items).await {
                Ok(found) => steps.extend(found.into_iter().map(|finding| {
                    let outcome = outcome_of(&finding);
                    step(finding.check, outcome, finding.text, Some(finding.hint))
                })),
                Err(error) => {
                    let (outcome, hint) = unanswered(error.kind());
                    steps.push(step("originals", outcome, error.to_string(), hint));
                }
            }
        }
    }
    steps
}

fn outcome_of(finding: &Finding) -> Outcome {
    match finding.severity {
        Severity::Advice => Outcome::Ok,
        // A lost original, such as a deleted in-place file, doesn't keep a node from running.
        Severity::Failure if finding.check != "originals" => Outcome::Failed,
        Severity::Warning | Severity::Failure => Outcome::Warning,
    }
}

/// Returns the outcome and hint for a failed request for the list of nodes.
fn unanswered(kind: Kind) -> (Outcome, Option<String>) {
    if kind != Kind::Refused {
        return (Outcome::Failed, None);
    }
    // The node requires a token, which is not an error.
    let hint = "to check the other nodes, run this command as the node's user or as root, or pass an API token with --api-token or REELMESH_TOKEN";
    (Outcome::Skipped, Some(hint.to_owned()))
}

/// Outcome, finding and hint for one node of the cluster.
fn check_node(node: &Node) -> (Outcome, String, Option<String>) {
    let Node { name, address, .. } = node;
    if node.state != "away" {
        let seen = format!(
            "node {name} is {}, running version {}",
            node.state, node.version
        );
        return match &node.installed_version {
            None => (Outcome::Ok, seen, None),
            Some(next) => {
                let hint = format!(
                    "wait for the automatic restart, or run `reelmesh nodes restart {name}`"
                );
                let seen = format!("{seen}; {next} is installed and needs a restart");
                (Outcome::Warning, seen, Some(hint))
            }
        };
    }
    if node.role == "worker" {
        // Workstations and laptops are often switched off, and the cluster doesn't depend on them.
        return (Outcome::Skipped, format!("worker {name} is offline"), None);
    }
    let start = format!("start it, and allow UDP traffic to {address}");
    if node.seen_at.is_none() {
        // Expected for a node that has just joined, and for all nodes after a leader election.
        let hint = format!("if this persists, {start}");
        let seen = format!("node {name} has not reported yet");
        return (Outcome::Warning, seen, Some(hint));
    }
    let hint = format!("{start}; if its disk is lost, run `reelmesh nodes rm {name}`");
    (
        Outcome::Failed,
        format!("node {name} is offline"),
        Some(hint),
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_variables_of_a_unit_are_read_as_systemd_does() {
        let text = "# A comment\nREELMESH_NODE=berlin-1\n\n KEY = \"a=b c\" \nQUOTE='it'\nEMPTY=\n";
        let expected = [
            ("REELMESH_NODE", "berlin-1"),
            ("KEY", "a=b c"),
            ("QUOTE", "it"),
            ("EMPTY", ""),
        ];
        assert_eq!(variables_of(text).collect::<Vec<_>>(), expected);
    }

    #[test]
    fn a_lost_original_is_only_a_warning() {
        let failure = |check| Finding {
            check,
            severity: Severity::Failure,
            text: String::new(),
            hint: String::new(),
        };
        assert_eq!(outcome_of(&failure("originals")), Outcome::Warning);
        assert_eq!(outcome_of(&failure("sites")), Outcome::Failed);
    }

    #[test]
    fn a_node_that_requires_a_token_is_not_reported_as_failed() {
        let (outcome, hint) = unanswered(Kind::Refused);
        assert_eq!(outcome, Outcome::Skipped);
        assert!(hint.is_some_and(|hint| hint.contains("REELMESH_TOKEN")));
        assert_eq!(unanswered(Kind::Unreachable).0, Outcome::Failed);
    }
}
