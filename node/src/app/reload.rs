//! Applies the configuration file to the cluster again on SIGHUP.

use std::path::Path;

use anyhow::Context;
use catalog::access::caller::Caller;
use catalog::cluster::membership::NodeSpec;
use coordinator::raft;
use node_base::config::Config;
use node_cluster::node_status::Table;
use node_cluster::{file_guard, settings};
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::watch;
use tokio_util::sync::{CancellationToken, DropGuard};
use tracing::{info, warn};

use super::announce;

/// Keeps SIGHUP from killing the process, and logs it until the guard is dropped. The reload isn't
/// deferred, because the file can be outdated by the time that the node has joined.
pub(super) fn ignore() -> anyhow::Result<DropGuard> {
    let mut hang_up = signal(SignalKind::hangup()).context("cannot handle SIGHUP")?;
    let started = CancellationToken::new();
    let guard = started.clone().drop_guard();
    node_base::runtime::spawn(async move {
        while started
            .run_until_cancelled(hang_up.recv())
            .await
            .flatten()
            .is_some()
        {
            warn!(
                "SIGHUP: ignored, because this node is starting or waiting to join; restart it to read a changed file"
            );
        }
    });
    Ok(guard)
}

/// Reads the file again and applies it to the cluster.
pub(super) async fn apply_file(
    catalog: &raft::Handle,
    statuses: &watch::Receiver<Table>,
    data_dir: &Path,
    file: Option<&Path>,
) {
    let Some(file) = file else {
        info!(
            "SIGHUP: this node was started without a configuration file, so there is nothing to apply"
        );
        return;
    };
    let (config, desired) = match load(catalog, file).await {
        Ok(loaded) => loaded,
        Err(error) => {
            warn!("SIGHUP: cannot apply the configuration file: {error:#}. Nothing was changed");
            return;
        }
    };

    // The sentences of a step that succeeded are logged even if a later one fails.
    let mut sentences = Vec::new();
    let applied = async {
        let shared = settings::with_removed_rules(data_dir, &config.shared()).await;
        sentences.extend(settings::apply(catalog, Caller::Node, &shared).await?);
        sentences
            .extend(node_api::cluster::membership::apply(catalog, Caller::Node, &desired).await?);
        let started_with = settings::started_with(catalog, statuses);
        sentences.extend(config.restarts(&started_with));
        anyhow::Ok(())
    }
    .await;

    for sentence in &sentences {
        info!("SIGHUP: {sentence}");
    }
    match applied {
        Ok(()) if sentences.is_empty() => {
            info!("SIGHUP: the cluster already matches the configuration file");
        }
        Ok(()) => {}
        Err(error) => warn!(
            "SIGHUP: cannot apply the configuration file: {error:#}. `reelmesh apply FILE --dry-run` lists the remaining changes"
        ),
    }
}

/// Reads the file and checks that it belongs to this cluster. Also returns its nodes.
async fn load(catalog: &raft::Handle, file: &Path) -> anyhow::Result<(Config, Vec<NodeSpec>)> {
    let mut config = Config::load(Some(file))?;
    super::defaults::keep_open(&mut config, catalog);
    let nodes = node_specs(&config)?;

    catalog.linearize().await?;
    let desired = catalog.read(|all| file_guard::checked_nodes(all, config.outline, nodes))?;
    catalog.read(|all| file_guard::check_omitted(all, &config.shared(), &config.omitted))?;
    Ok((config, desired))
}

/// The machines of the file, in the form used by the catalogue.
fn node_specs(config: &Config) -> anyhow::Result<Vec<NodeSpec>> {
    let machines = config.nodes.iter().map(|node| {
        let address = node.peer_address().with_context(|| {
            format!(
                "node {:?} listens on all addresses, so it needs a `peer` address",
                node.name
            )
        })?;
        Ok(NodeSpec {
            name: node.name.clone(),
            site: node.site.clone(),
            role: announce::role(node.role),
            address,
        })
    });
    machines.collect()
}
