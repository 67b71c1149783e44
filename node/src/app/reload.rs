//! Applies the configuration file to the cluster again on SIGHUP.

use std::path::Path;

use anyhow::Context;
use catalog::access::caller::Caller;
use catalog::cluster::membership::NodeSpec;
use coordinator::raft;
use node_base::config::Config;
use node_cluster::node_status::Table;
use node_cluster::settings;
use tokio::sync::watch;
use tracing::{info, warn};

use super::announce;

/// Reads the file again and applies it to the cluster.
pub(super) async fn apply_file(
    catalog: &raft::Handle,
    statuses: &watch::Receiver<Table>,
    file: Option<&Path>,
) {
    let Some(file) = file else {
        info!(
            "SIGHUP: this node was started without a configuration file, so there is nothing to apply"
        );
        return;
    };
    let applied = async {
        let config = Config::load(Some(file))?;
        let desired = node_specs(&config)?;
        let mut sentences = settings::apply(catalog, Caller::Node, &config.shared()).await?;
        sentences
            .extend(node_api::cluster::membership::apply(catalog, Caller::Node, &desired).await?);
        sentences.extend(config.restarts(&settings::started_with(catalog, statuses)));
        anyhow::Ok(sentences)
    };
    match applied.await {
        Ok(sentences) if sentences.is_empty() => {
            info!("SIGHUP: the cluster already matches the configuration file");
        }
        Ok(sentences) => sentences
            .iter()
            .for_each(|sentence| info!("SIGHUP: {sentence}")),
        Err(error) => warn!("SIGHUP: cannot apply the configuration file: {error:#}"),
    }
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
