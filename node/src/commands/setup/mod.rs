//! `reelmesh setup`: configures the packaged service, creates or joins a cluster, and starts it.
//!
//! Nothing is saved until the checks have passed. From then on, a marker file records that the
//! setup is unfinished, and every step can be repeated.

mod add;
pub(super) mod check;
mod file;
pub(super) mod host;
mod plan;
mod questions;
mod running;
#[cfg(test)]
mod tests;

use std::path::{Path, PathBuf};

use node_base::authority::Identity;
use node_base::config::{Config, Node, Store};
use node_cli::{Error, Kind, Shared};
use node_cluster::membership::config_file;
use protocol::cluster::join::Token;
use protocol::id::ClusterId;

use self::file::Machine;
use self::host::{Draft, Host};
use self::plan::Action;

const NEW_CLUSTER: &str = "Options for a new cluster";

#[derive(Debug, Default, clap::Args)]
#[command(group = clap::ArgGroup::new("new").multiple(true))]
pub(crate) struct Args {
    /// Join a cluster with this token, and fetch its configuration.
    #[arg(long, value_name = "TOKEN", conflicts_with_all = ["add", "new", "site"])]
    join: Option<String>,
    /// Print the commands that join other machines, and add them to cluster.toml if they aren't
    /// listed. Separate several with commas. Run this on a voter.
    #[arg(
        long,
        value_name = "HOST",
        value_delimiter = ',',
        conflicts_with = "new"
    )]
    add: Vec<Machine>,
    /// Role of the machines in --add [default: learner]. Add voters two at a time; they can be
    /// existing learners.
    #[arg(long, requires = "add", value_parser = ["voter", "learner", "worker"])]
    role: Option<String>,
    /// Site of the new nodes [default: `studio`, or with --add, this node's site].
    #[arg(long, value_name = "NAME")]
    site: Option<String>,
    /// This machine's node name [default: the node that has one of this machine's addresses].
    #[arg(long, value_name = "NAME")]
    node: Option<String>,
    /// Host names or IP addresses of all machines, separated by commas, starting with this one. To
    /// choose a node's name, write NAME=HOST.
    #[arg(long, value_name = "HOSTS", value_delimiter = ',', group = "new", help_heading = NEW_CLUSTER)]
    nodes: Vec<Machine>,
    /// Storage for rendered files: a folder that all machines mount, or a bucket such as
    /// `s3://videos` [default: the first machine's disk, with second copies on the others].
    #[arg(long, value_name = "PATH_OR_URL", group = "new", help_heading = NEW_CLUSTER)]
    origin: Option<String>,
    /// URL of the object store, unless it is AWS, Google Cloud Storage or Azure.
    #[arg(long, value_name = "URL", group = "new", help_heading = NEW_CLUSTER)]
    endpoint: Option<String>,
    /// Region of an S3 bucket.
    #[arg(long, value_name = "NAME", group = "new", help_heading = NEW_CLUSTER)]
    region: Option<String>,
    /// Username of the first administrator, such as an email address.
    #[arg(long, value_name = "NAME", group = "new", help_heading = NEW_CLUSTER)]
    admin: Option<String>,
    /// One address for all nodes, such as a DNS name with each node's IP address. Links then don't
    /// depend on one node [default: a link names the node that created it].
    #[arg(long, value_name = "URL", group = "new", help_heading = NEW_CLUSTER)]
    public_url: Option<String>,
    /// Folder for the daily backups of the catalogue [default: `backups` in each data folder].
    #[arg(long, value_name = "DIR", group = "new", help_heading = NEW_CLUSTER)]
    backups: Option<String>,
    /// Your own HTTPS certificate, at the same path on every machine [default: the cluster issues
    /// and renews certificates].
    #[arg(long, value_name = "FILE", requires = "private_key", group = "new", help_heading = NEW_CLUSTER)]
    certificate: Option<String>,
    /// Private key of --certificate.
    #[arg(long, value_name = "FILE", requires = "certificate", group = "new", help_heading = NEW_CLUSTER)]
    private_key: Option<String>,
}

pub(crate) async fn run(shared: &Shared, mut args: Args) -> Result<(), Error> {
    let token = args.join.as_deref().map(parse_token).transpose()?;
    let mut host = Host::open()?;
    args.node = plan::node_name(args.node.take(), host.variable(host::NODE))?;

    let state = host.state()?;
    let action = plan::decide(&args, &state)?;
    let config = state.config.as_ref();
    match (action, &token) {
        (Action::Install, None) => create(shared, &mut host, &mut args, &state)?,
        (Action::Install, Some(token)) => {
            Box::pin(join(shared, &mut host, &args, token, config)).await?;
        }
        (_, Some(token)) => check_same_cluster(&host, token)?,
        (_, None) => {}
    }

    let plan::State {
        config, pending, ..
    } = host.state()?;
    let config = config.unwrap_or_default();
    let node = plan::own_node(&config, args.node.as_deref(), host::is_local)?;

    if action == Action::Add {
        return Box::pin(add::run(shared, &host, &args, &config, node)).await;
    }
    if action == Action::Report {
        return Box::pin(running::report(
            shared,
            &mut host,
            &config,
            node,
            token.as_ref(),
        ))
        .await;
    }

    host::start_service()?;
    let admin = args.admin.or(pending).unwrap_or_default();
    Box::pin(running::finish(shared, &host, &config, node, &admin))
        .await
        .map_err(|error| error.hint("to continue, run `sudo reelmesh setup` again"))?;
    host::mark_finished()
}

fn create(
    shared: &Shared,
    host: &mut Host,
    args: &mut Args,
    state: &plan::State,
) -> Result<(), Error> {
    let text = if state.config.is_some() {
        say(shared, &format!("Using {}.", host.config.display()));
        host.config_text()?
    } else {
        questions::cluster(shared, args)?;
        file::cluster(args, host::needs_ipv6(&args.nodes)?)?
    };
    let draft = Draft::new(text)?;
    let config = &draft.config;
    let node = plan::own_node(config, args.node.as_deref(), host::is_local)?;
    plan::check_founder(config, node)?;

    let admin = args.admin.take().or_else(|| state.pending.clone());
    let admin = questions::admin(shared, admin)?;
    if let Some(path) = origin_folder(config, node) {
        let is_share = config.nodes.len() > 1 && config.origin.location().host().is_none();
        if is_share {
            host::check_share(&path, host::FSTAB)?;
        }
        host::prepare_folder(&path, is_share)?;
    }

    check_machine(shared, host, &draft, node, None)?;
    host.save(&draft, &admin)?;
    host::output(
        host.reelmesh().args(["cluster", "init"]),
        "create the cluster",
    )?;
    if let Some(name) = config.origin.location().host() {
        say(shared, &file::origin_host_notice(name));
    }
    Ok(())
}

async fn join(
    shared: &Shared,
    host: &mut Host,
    args: &Args,
    token: &Token,
    existing: Option<&Config>,
) -> Result<(), Error> {
    let fetched = config_file::fetch(token).await.map_err(|why| {
        failed(format!("cannot fetch the cluster's configuration: {why}"))
            .hint(plan::NEW_TOKEN_HINT)
            .hint("if no node responded, check that they run this version and that their UDP ports are open")
    })?;

    let mut draft = Draft::new(fetched.text)?;
    let node = plan::own_node(&draft.config, args.node.as_deref(), host::is_local)?.clone();
    plan::check_join(&draft.config, &node, &fetched.role, existing)?;
    if existing.is_some() {
        say(shared, &format!("Using {}.", host.config.display()));
        draft = Draft::new(host.config_text()?)?;
    }

    match origin_folder(&draft.config, &node) {
        Some(path) if draft.config.origin.location().host().is_some() => {
            host::prepare_folder(&path, false)?;
        }
        Some(path) => host::check_share(&path, host::FSTAB)?,
        None => {}
    }
    check_machine(shared, host, &draft, &node, Some(fetched.cluster))?;
    host.save(&draft, "")?;

    let mut command = host.reelmesh();
    command
        .arg("join")
        .env("REELMESH_JOIN_TOKEN", token.to_string());
    host::output(&mut command, "add this machine")
        .map_err(|error| error.hint(plan::NEW_TOKEN_HINT))?;
    Ok(())
}

/// The origin's folder, if `node` accesses it directly and it is outside the data folder.
fn origin_folder(config: &Config, node: &Node) -> Option<PathBuf> {
    let is_direct = config.origin.location().is_direct_on(&node.name);
    match config.origin.store() {
        Ok(Store::Folder(path)) if is_direct && path.is_absolute() => Some(path),
        _ => None,
    }
}

/// Runs the checks as the service's user. `cluster` is the one to join.
fn check_machine(
    shared: &Shared,
    host: &mut Host,
    draft: &Draft,
    node: &Node,
    cluster: Option<ClusterId>,
) -> Result<(), Error> {
    let config = &draft.config;
    host.set_default(host::NODE, &node.name)?;
    if config.origin.location().is_direct_on(&node.name) {
        questions::credentials(shared, host, &config.origin.url)?;
    }

    host::prepare_folder(
        &host.data_dir,
        host.data_dir != Path::new(super::doctor::DATA_DIR),
    )?;
    if node.has_catalogue() && config.backup.is_enabled() && config.backup.folder.is_absolute() {
        host::prepare_folder(&config.backup.folder, true)?;
    }

    say(shared, "Checking this machine and the origin.");
    let mut command = host.reelmesh();
    command
        .args(["__setup-check", "--config"])
        .arg(draft.path());
    command.args(cluster.map(|cluster| format!("--cluster={cluster}")));
    command.args(shared.json.then_some("--json"));

    let status = command.status();
    let status = status.map_err(|error| failed(format!("cannot run setpriv: {error}")))?;
    if !status.success() {
        return Err(failed("the checks failed, so this machine was not set up")
            .hint("fix the problems above, and run the command again"));
    }
    Ok(())
}

/// An empty token is an error, so that an unset shell variable doesn't create a second cluster.
fn parse_token(text: &str) -> Result<Token, Error> {
    text.parse().map_err(|_| {
        usage("the value of --join is not a join token")
            .hint("copy the whole line that `reelmesh setup` printed")
    })
}

fn check_same_cluster(host: &Host, token: &Token) -> Result<(), Error> {
    let identity = Identity::load(&host.data_dir.join("tls"));
    let identity = identity.map_err(|error| failed(error.to_string()))?;
    if identity.is_some_and(|identity| identity.authority_hash() == token.authority) {
        return Ok(());
    }

    Err(failed(
        "this machine already belongs to a cluster, and the token is from another one or predates a CA rotation; nothing was changed",
    )
    .hint(format!(
        "to join another cluster, stop the service and move {} aside; it contains this node's originals",
        host.data_dir.display()
    )))
}

fn say(shared: &Shared, text: &str) {
    print(shared, &serde_json::json!({ "step": text }), text);
}

#[expect(clippy::print_stdout, reason = "this is the command line")]
fn print(shared: &Shared, json: &serde_json::Value, text: &str) {
    if shared.json {
        println!("{json}");
    } else {
        println!("{text}");
    }
}

fn usage(message: impl Into<String>) -> Error {
    Error::new(Kind::Usage, message)
}

fn failed(message: impl Into<String>) -> Error {
    Error::new(Kind::Failed, message)
}
