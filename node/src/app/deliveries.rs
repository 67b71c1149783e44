//! Starts a service for each delivery folder of this machine.

use std::path::{Path, PathBuf};

use coordinator::raft::Handle;
use node_base::config::{self, Config, DeliveryFolder};
use node_cluster::node_status::Table;
use node_publish::folder_delivery::folder::Location;
use node_publish::folder_delivery::{Options, Service};
use node_storage::blob;
use node_storage::edge::Edge;
use protocol::id::{BlobHash, ClusterId};
use tokio::sync::watch;

/// Dependencies of the delivery services.
pub(super) struct Parts<'a> {
    pub(super) data_dir: &'a Path,
    pub(super) cluster: ClusterId,
    pub(super) catalog: &'a Handle,
    pub(super) edge: &'a Edge,
    pub(super) originals: &'a blob::Fetcher,
    pub(super) statuses: watch::Receiver<Table>,
}

/// Creates one service for each folder, with a receiver for its warnings.
pub(super) fn open(
    config: &Config,
    node: &config::Node,
    parts: &Parts<'_>,
) -> Vec<(Service, watch::Receiver<Vec<String>>)> {
    let own = config
        .delivery_folders
        .iter()
        .filter(|each| each.is_on(node));
    let start = |folder: &DeliveryFolder| {
        Service::new(
            options(config, node, folder, parts),
            parts.catalog,
            parts.edge.clone(),
            parts.originals.clone(),
        )
    };
    own.map(start).collect()
}

/// The folders into which this machine delivers.
pub(super) fn paths(config: &Config, node: &config::Node) -> Vec<PathBuf> {
    let folders = config.delivery_folders.iter();
    let own = folders.filter(|each| each.is_on(node));
    own.map(|each| each.path.clone()).collect()
}

fn options(
    config: &Config,
    node: &config::Node,
    folder: &DeliveryFolder,
    parts: &Parts<'_>,
) -> Options {
    let names = |is_match: &dyn Fn(&config::Node) -> bool| {
        let nodes = config.nodes.iter().filter(|node| is_match(node));
        nodes.map(|node| node.name.clone()).collect::<Vec<_>>()
    };
    let has_own = |node: &config::Node| {
        let mut others = config.delivery_folders.iter();
        !folder.is_on(node) && others.any(|other| other.is_on(node))
    };
    // Derive the name from the folder's path, so that the order in the configuration file does not
    // matter.
    let name = BlobHash::of(folder.path.as_os_str().as_encoded_bytes());
    Options {
        location: Location {
            path: folder.path.clone(),
            node: node.name.clone(),
            cluster: parts.cluster,
            seen: parts.data_dir.join("deliver").join(name.to_string()),
        },
        nodes: names(&|node| folder.is_on(node)),
        statuses: Some(parts.statuses.clone()),
        others: names(&has_own).into_iter().collect(),
        project: folder.project.clone(),
        preset: folder.preset.clone(),
        files: folder.files.clone(),
        name_conflicts: folder.name_conflicts.unwrap_or_default(),
    }
}
