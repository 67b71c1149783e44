//! The checks of `reelmesh setup`, which run in a child process as the service's user.

use std::process::ExitCode;
use std::time::Duration;

use node_auth::public_certificate::Certificate;
use node_base::config::{Backup, Config, Node, Store};
use node_cli::{Error, Shared, environment};
use node_storage::origin::Origin;
use node_storage::origin::check::Outcome;
use protocol::id::ClusterId;
use rustix::process::geteuid;

use super::{failed, plan};
use crate::app;
use crate::commands::{machine, origin, serve};

const ORIGIN_TIMEOUT: Duration = Duration::from_mins(1);

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    #[command(flatten)]
    machine: machine::Args,
    /// The cluster to join. Without it, the origin must be unused.
    #[arg(long)]
    cluster: Option<ClusterId>,
}

pub(crate) fn run(shared: &Shared, args: &Args) -> Result<ExitCode, Error> {
    let (config, node) = args.machine.load()?;
    if config.backup.is_enabled() {
        Backup::folder_on(&config, &node).map_err(|error| failed(error.to_string()))?;
    }
    if !node.private_key.as_os_str().is_empty() {
        Certificate::open(node.certificate(), &node.private_key).map_err(|error| {
            failed(error.to_string())
                .hint("copy the certificate and its key to this machine, and let the user reelmesh read them")
        })?;
    }

    let runtime = serve::runtime()?;
    let result = runtime.block_on(examine(shared, &config, &node, args.cluster));
    // Don't wait for threads that are stuck in a hung mount.
    runtime.shutdown_background();
    result
}

async fn examine(
    shared: &Shared,
    config: &Config,
    node: &Node,
    cluster: Option<ClusterId>,
) -> Result<ExitCode, Error> {
    let mut has_failed = false;
    let mut is_unwritable = false;
    let mut is_port_taken = false;
    Box::pin(app::examine(config, node, &environment, None, |step| {
        // `setup` joins with a token.
        if step.name == "join_secret" {
            return;
        }

        let is_failure = step.outcome == Outcome::Failed;
        has_failed |= is_failure;
        is_unwritable |= is_failure && step.name == "put";
        is_port_taken |= is_failure && step.name.ends_with("_port");

        // The keys are expected to be missing.
        if is_failure || (step.outcome == Outcome::Warning && step.name != "keys") {
            origin::print_step(shared, &step);
        }
    }))
    .await;

    if is_unwritable && matches!(config.origin.store(), Ok(Store::Folder(_))) {
        return Err(failed("the service cannot write to the origin").hint(format!(
            "check that the share is mounted, that it was mounted on the first node during its setup, and that the user reelmesh has the same ID on all machines; here it is {}",
            geteuid().as_raw()
        )));
    }
    if is_port_taken && cluster.is_none() {
        return Err(failed("a port is not available").hint(
            "to use other ports, write /etc/reelmesh/cluster.toml first; see docs/reference/setup.md",
        ));
    }
    if has_failed {
        return Ok(ExitCode::FAILURE);
    }

    // Such a node can reach the origin only once it has joined.
    if !config.origin.location().is_direct_on(&node.name) {
        return Ok(ExitCode::SUCCESS);
    }

    // Unlike a node's first start, this never continues without the markers.
    let store = Origin::from_section(&config.origin, &node.data_dir, &environment)
        .map_err(|error| failed(error.to_string()))?;
    let owners = tokio::time::timeout(ORIGIN_TIMEOUT, store.clusters())
        .await
        .map_err(|_| failed("the origin is not responding"))?
        .map_err(|error| failed(error.to_string()))?;

    // The only node with access marks the origin itself, after it has joined.
    let cluster =
        cluster.filter(|_| config.origin.nodes != [node.name.as_str()] || !owners.is_empty());
    plan::check_origin(&owners, cluster).map(|()| ExitCode::SUCCESS)
}
