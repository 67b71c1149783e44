//! Pure: decides what `reelmesh setup` does on a machine, and what it refuses.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::collections::BTreeSet;
use std::net::IpAddr;
use std::path::Path;

use node_base::config::{Config, Node, PublicUrl, Role};
use node_cli::Error;
use protocol::id::ClusterId;

use super::file::{self, Machine};
use super::{Args, failed, usage};

pub(super) const NEW_TOKEN_HINT: &str =
    "for a new join command, run `sudo reelmesh setup --add HOST` on a voter";

#[derive(Debug, Default)]
pub(super) struct State {
    /// `None` if `cluster.toml` is missing, or is still the package's.
    pub(super) config: Option<Config>,
    pub(super) data: Data,
    /// The administrator of an unfinished setup; empty if it joins a cluster.
    pub(super) pending: Option<String>,
}

/// The contents of the data folder.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum Data {
    #[default]
    Empty,
    /// A catalogue or originals, but no certificate.
    Orphaned,
    Member,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Action {
    /// Check the machine, save the files, create or join the cluster, and finish.
    Install,
    /// Start the service, and print the links and commands.
    Finish,
    /// Change nothing.
    Report,
    /// Print another machine's join command.
    Add,
}

pub(super) fn decide(args: &Args, state: &State) -> Result<Action, Error> {
    let is_member = state.data == Data::Member;
    if !args.add.is_empty() {
        if !is_member {
            return Err(usage("this machine does not belong to a cluster")
                .hint("run this command on a voter"));
        }
        return Ok(Action::Add);
    }

    // A node that was started with the package's file uses the defaults.
    let defaults = is_member.then(Config::default);
    if let Some(config) = state.config.as_ref().or(defaults.as_ref())
        && let Some(option) = conflict(args, config)
    {
        let hint = if is_member {
            "this machine already belongs to a cluster; to change it, edit the file and run `reelmesh apply`"
        } else {
            "omit the option to use that file, or move the file aside"
        };
        return Err(usage(format!(
            "{option} differs from the existing cluster.toml; nothing was changed"
        ))
        .hint(hint));
    }

    match (state.data, state.pending.as_deref()) {
        (Data::Member, Some(_)) => Ok(Action::Finish),
        (Data::Member, None) => Ok(Action::Report),
        (Data::Orphaned, _) => Err(failed(
            "the data folder has a catalogue or originals, but no keys; nothing was changed",
        )
        .hint("restore a backup with `reelmesh restore`, or move the folder aside")),
        (Data::Empty, Some("")) if args.join.is_none() && state.config.is_some() => {
            Err(usage("this machine has started to join a cluster")
                .hint("run its `reelmesh setup --join` command again")
                .hint(NEW_TOKEN_HINT))
        }
        (Data::Empty, _) => Ok(Action::Install),
    }
}

/// The first option that `config` contradicts.
fn conflict(args: &Args, config: &Config) -> Option<&'static str> {
    if args
        .nodes
        .iter()
        .any(|machine| !config.nodes.iter().any(|node| machine.is_host_of(node)))
    {
        return Some("--nodes");
    }

    if let Some(url) = &args.public_url
        && !PublicUrl::try_from(url.clone()).is_ok_and(|url| config.http.public_url == Some(url))
    {
        return Some("--public-url");
    }

    let first = config.nodes.first()?;
    let url = args.origin.as_deref().map(file::origin_url);
    let text = |path: &Path| path.display().to_string();
    let options = [
        ("--origin", &url, config.origin.url.clone()),
        ("--endpoint", &args.endpoint, config.origin.endpoint.clone()),
        ("--region", &args.region, config.origin.region.clone()),
        ("--site", &args.site, first.site.clone()),
        ("--backups", &args.backups, text(&config.backup.folder)),
        (
            "--certificate",
            &args.certificate,
            text(first.certificate()),
        ),
        ("--private-key", &args.private_key, text(&first.private_key)),
    ];
    options
        .into_iter()
        .find(|(_, given, actual)| given.as_ref().is_some_and(|given| given != actual))
        .map(|(option, ..)| option)
}

/// Combines `--node` with the name in the service's environment.
pub(super) fn node_name(
    given: Option<String>,
    saved: Option<&str>,
) -> Result<Option<String>, Error> {
    match (given, saved) {
        (Some(given), Some(saved)) if given != saved => Err(usage(format!(
            "this machine is configured as {saved}, not {given}"
        ))
        .hint("omit --node, or remove REELMESH_NODE from /etc/reelmesh/environment")),
        (given, _) => Ok(given.or_else(|| saved.map(str::to_owned))),
    }
}

/// The node `name`, or else the only one whose host is this machine.
pub(super) fn own_node<'a>(
    config: &'a Config,
    name: Option<&str>,
    is_local: impl Fn(&str) -> bool,
) -> Result<&'a Node, Error> {
    if name.is_some() {
        return config.node(name).map_err(|error| {
            usage(error.to_string())
                .hint("correct --node, or REELMESH_NODE in /etc/reelmesh/environment")
        });
    }

    // Only a single node can have no address.
    let mut local = config
        .nodes
        .iter()
        .filter(|node| file::host_of(node).is_none_or(|host| is_local(&host)));
    if let (Some(node), None) = (local.next(), local.next()) {
        return Ok(node);
    }

    let names: Vec<&str> = config.nodes.iter().map(|node| node.name.as_str()).collect();
    Err(usage(format!(
        "cannot tell from its addresses which node this machine is: {}",
        names.join(", ")
    ))
    .hint("check that its host name resolves to it; if it is behind NAT, add --node NAME"))
}

/// Only one node can create the cluster, even if the same command runs on all machines at once.
pub(super) fn check_founder(config: &Config, node: &Node) -> Result<(), Error> {
    match config.nodes.iter().find(|node| node.role == Role::Voter) {
        Some(first) if first.name != node.name => Err(usage(format!(
            "this machine is {}, but the cluster is created on its first voter, {}",
            node.name, first.name
        ))
        .hint("run this command there, and then run the join command that it prints here")
        .hint(NEW_TOKEN_HINT)),
        _ => Ok(()),
    }
}

/// Checks that the token and this machine's `existing` file agree with the cluster's file.
pub(super) fn check_join(
    config: &Config,
    node: &Node,
    token_role: &str,
    existing: Option<&Config>,
) -> Result<(), Error> {
    let role = file::role_name(node.role);
    if role != token_role {
        return Err(usage(format!(
            "{} is a {role}, but the token is for a {token_role}",
            node.name
        ))
        .hint(NEW_TOKEN_HINT));
    }

    let is_same = |other: &Node| {
        other.name == node.name
            && other.role == node.role
            && other.peer_address() == node.peer_address()
    };
    if existing
        .is_none_or(|own| own.origin.url == config.origin.url && own.nodes.iter().any(is_same))
    {
        return Ok(());
    }
    Err(usage("this machine's cluster.toml was edited, and doesn't match the cluster's; nothing was changed")
        .hint("move the file aside, and run the command again"))
}

/// The section that `--add` refers to, by its host or its name; `None` for a new machine.
pub(super) fn listed<'a>(
    config: &'a Config,
    machine: &Machine,
    args: &Args,
) -> Result<Option<&'a Node>, Error> {
    let found = config
        .nodes
        .iter()
        .find(|node| machine.is_host_of(node) || node.name == machine.host);

    if let Some(node) = found
        && (args
            .role
            .as_deref()
            .is_some_and(|role| role != file::role_name(node.role) && !is_promotion(node, args))
            || args.site.as_ref().is_some_and(|site| *site != node.site))
    {
        return Err(usage(format!(
            "cluster.toml lists {} with another role or site",
            node.name
        ))
        .hint("edit the file, or omit --role and --site"));
    }
    Ok(found)
}

/// Whether `--add` makes the listed `node` a voter.
pub(super) fn is_promotion(node: &Node, args: &Args) -> bool {
    node.role == Role::Learner && args.role.as_deref() == Some("voter")
}

/// Refuses to add `count` voters unless the cluster then has three or five.
pub(super) fn check_voters(config: &Config, args: &Args, count: usize) -> Result<(), Error> {
    let voters = config.nodes.iter().filter(|it| it.role == Role::Voter);
    let total = voters.count() + count;
    if args.role.as_deref() != Some("voter") || count == 0 || matches!(total, 3 | 5) {
        return Ok(());
    }
    Err(usage(format!(
        "the cluster would have {total} voters, but needs 1, 3 or 5; nothing was changed"
    ))
    .hint("add two voters at once, as in `--add HOST,HOST --role voter`, or omit --role to add a learner"))
}

/// Whether a single node's origin is in its data folder, so that a second node needs `origin.nodes`.
pub(super) fn needs_origin_host(config: &Config) -> bool {
    config.origin.is_in_data_folder() && config.origin.nodes.is_empty()
}

/// Refuses a machine that is listed under another host name or address.
pub(super) fn check_new_address(
    config: &Config,
    machine: &Machine,
    resolve: impl Fn(&str) -> Vec<IpAddr>,
) -> Result<(), Error> {
    let addresses = resolve(&machine.host);
    for node in &config.nodes {
        if let Some(host) = file::host_of(node)
            && resolve(&host).iter().any(|ip| addresses.contains(ip))
        {
            return Err(usage(format!(
                "{} is already listed, as node {}",
                machine.host, node.name
            ))
            .hint(format!(
                "for its join command, run `sudo reelmesh setup --add {host}`"
            )));
        }
    }
    Ok(())
}

/// Why users can't yet open the web UI of a `node` that was added to the configuration `before`.
pub(super) fn notice_for_added(before: &Config, node: &Node) -> Option<&'static str> {
    if node.role != Role::Worker && node.http.ip().is_loopback() {
        return Some(
            "Its web UI listens only on localhost, because this node has no HTTPS. To change that, set `http` in its section before it joins.",
        );
    }
    if !node.has_auto_certificate() {
        return None;
    }

    let covered = before.https_ca_names().ok()?;
    let extended = covered.union(&before.https_hosts(node).ok()?).ok()?;
    (extended != covered).then_some("The HTTPS CA changes when it joins. To open its address, users must import the CA again; the other nodes are not affected.")
}

/// The features of a new cluster that an existing `node` lacks.
pub(super) fn missing_features(config: &Config, node: &Node) -> Vec<&'static str> {
    let mut missing = Vec::new();
    if node.role != Role::Worker && !node.has_tls() {
        missing.push("HTTPS is off on this node. To turn it on, see docs/reference/https.md.");
    }
    if !config.requires_token() {
        missing.push("Sign-in is off unless the cluster has users.");
    }
    missing
}

/// Checks that the origin has the marker of the `cluster` to join, or no marker for a new cluster.
pub(super) fn check_origin(
    owners: &BTreeSet<ClusterId>,
    cluster: Option<ClusterId>,
) -> Result<(), Error> {
    match (cluster, owners.first()) {
        (Some(cluster), _) if !owners.contains(&cluster) => Err(failed(
            "the origin on this machine is not the one that the cluster uses",
        )
        .hint("mount the same share as on the other nodes, at the same path")),
        (None, Some(owner)) => Err(failed(format!(
            "the origin is already used by cluster {owner}"
        ))
        .hint("to join that cluster, run `sudo reelmesh setup --add HOST` on one of its voters")
        .hint("if this machine was its only node, mount its data folder or run `reelmesh restore`")
        .hint("for a separate cluster, choose another origin")),
        _ => Ok(()),
    }
}
