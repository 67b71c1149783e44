//! Starts the services that manage membership, upgrades, settings and scheduling.

use std::path::PathBuf;
use std::sync::Arc;

use coordinator::raft;
use node_base::config::{self, shared::Shared};
use node_base::runtime::now;
use node_cluster::format_level;
use node_cluster::membership::members;
use node_cluster::rolling_upgrade;
use tokio::sync::watch;
use tracing::warn;

use super::core::Core;
use crate::app::services::Services;
use crate::app::{announce, identity, replica, settings};

pub(crate) struct Cluster {
    /// The cluster-wide settings in this node's configuration file.
    pub(crate) file: watch::Receiver<Option<Shared>>,
    /// Why the cluster rejects this node's announcement, if it does.
    pub(crate) unannounced: watch::Receiver<Option<String>>,
}

pub(crate) fn start(
    core: &Core,
    config_path: Option<PathBuf>,
    renderer: &node_render::Handle,
    holds_level: watch::Receiver<bool>,
    services: &mut Services,
) -> Cluster {
    let Core {
        config,
        catalog,
        statuses,
        ..
    } = core;
    services.add_on_replica("members", |stop| members::run(catalog.clone(), stop));
    open_initial_names(core, services);
    if !core.node.has_catalogue() {
        delete_replica(core, services);
    }
    let after = config.cluster.raise_level_after();
    services.add_on_replica("format level", |stop| {
        format_level::run(catalog.clone(), after, stop)
    });
    if config.cluster.restart_after_upgrade {
        services.add_on_replica("restarts", |stop| {
            rolling_upgrade::run(catalog.clone(), statuses.watch(), stop)
        });
    }

    let (refused, unannounced) = watch::channel(None);
    let announce = announce::Service {
        catalog: catalog.clone(),
        refused,
        holds_level,
        cores: core.share.cores,
        abilities: renderer.abilities(),
        node: core.node.clone(),
    };
    services.add("announce", |stop| announce.run(stop));

    let shared = config.shared();
    let (sender, file) = watch::channel(config_path.is_some().then(|| shared.clone()));
    let names = config.nodes.iter().map(|node| node.name.clone());
    let settings = settings::Service {
        catalog: catalog.clone(),
        cluster: core.identity.cluster(),
        data_dir: core.data_dir.clone(),
        config: shared,
        outline: config.outline,
        omitted: config.omitted.clone(),
        other_nodes: names.filter(|name| *name != core.node.name).collect(),
        path: config_path,
        file: sender,
    };
    services.add_on_replica("settings", |stop| settings.run(stop));

    let scheduler = raft::scheduling::Service::new(raft::scheduling::Options {
        catalog: catalog.clone(),
        statuses: statuses.watch(),
        clock: Arc::new(now),
    });
    let scheduler = scheduler.with_site_limit(node_storage::bandwidth::limit_at);
    services.add_on_replica("scheduler", |stop| scheduler.run(stop));
    services.add_on_replica("proxy rules", |stop| {
        raft::proxy_rules::run(catalog.clone(), stop)
    });
    services.add_on_replica("expiry", |stop| raft::expiry::run(catalog.clone(), stop));
    services.add_on_replica("string-outs", |stop| {
        raft::stringouts::run(catalog.clone(), stop)
    });
    Cluster { file, unannounced }
}

fn delete_replica(core: &Core, services: &mut Services) {
    let node = config::Node {
        data_dir: core.data_dir.clone(),
        ..core.node.clone()
    };
    let cluster = core.identity.cluster();
    let delete = Box::pin(replica::delete(
        core.catalog.clone(),
        cluster,
        core.config.clone(),
        node,
    ));
    services.add("replica deletion", |stop| async move {
        stop.run_until_cancelled(delete).await;
        stop.cancelled().await;
    });
}

fn open_initial_names(core: &Core, services: &mut Services) {
    let catalog = core.catalog.clone();
    let data_dir = core.data_dir.clone();
    let names = identity::initial_names(&core.config, &core.node);
    services.add_on_replica("open names", |stop| async move {
        let open = identity::open_initial_names(&catalog, &data_dir, names);
        if let Some(Err(error)) = stop.run_until_cancelled(open).await {
            warn!("the other nodes cannot join until you run `reelmesh apply`: {error:#}");
        }
        stop.cancelled().await;
    });
}
