//! Deletes the replica of a node that becomes a worker, and requests one for a former worker.
//!
//! A replica has the secrets of all projects. It is deleted only after the cluster has confirmed the
//! change, so that a wrong file or node name can't destroy a voter's log.

use std::path::Path;
use std::time::Duration;
use std::{fs, io};

use anyhow::Context as _;
use catalog::Command;
use catalog::access::caller::Caller;
use catalog::cluster::node::{Node, Role};
use coordinator::raft::{self, Handle};
use node_base::config::{self, Config};
use node_base::runtime::blocking;
use protocol::id::ClusterId;
use tokio::time::sleep;
use tokio_util::sync::CancellationToken;
use tracing::{info, warn};

use super::identity;
use crate::backups;

/// Marks a replica that the node has stopped using, until it is deleted.
const UNUSED: &str = "raft/unused";
/// The name of the log's folder during its deletion.
const DELETED: &str = "raft.deleted";
/// The folder of originals that only a node without a replica has.
pub(super) const FETCHED: &str = "fetched";

const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// Pause before another attempt to delete the files.
const RETRY: Duration = Duration::from_mins(1);

pub(super) fn is_in_use(data_dir: &Path) -> bool {
    has_log(data_dir) && !data_dir.join(UNUSED).exists()
}

fn has_log(data_dir: &Path) -> bool {
    data_dir.join("raft").join("db").exists()
}

/// Whether this node is a worker that has no vote, originals or pending items to hand over.
pub(super) fn is_unneeded(catalog: &Handle) -> bool {
    let me = catalog.node();
    let members = catalog.members();
    let votes = members.iter().any(|it| it.node == me && it.voter);

    !votes
        && catalog.pending().own_items().is_empty()
        && catalog.read(|all| {
            all.node(me).is_some_and(|node| node.role == Role::Worker)
                && all.holdings().all(|(it, _)| !it.intact.contains(&me))
        })
}

/// Makes the next start run without the replica. Blocks on the disk.
pub(super) fn mark_unused(data_dir: &Path) -> io::Result<()> {
    durable::replace(&data_dir.join(UNUSED), b"", 0o666)
}

/// Deletes any replica of a worker that runs without one, once the cluster has recorded that.
pub(super) async fn delete(
    catalog: Handle,
    cluster: ClusterId,
    config: Config,
    node: config::Node,
) {
    let is_confirmed = |all: &catalog::Catalog| {
        let own = all.node(catalog.node());
        all.level().protects_by_default()
            && own.is_some_and(|own| own.role == Role::Worker && own.no_replica)
    };
    while !catalog.read(is_confirmed) {
        sleep(POLL_INTERVAL).await;
    }

    loop {
        let (config, node) = (config.clone(), node.clone());
        let deleted = blocking(move || delete_files(cluster, &config, &node)).await;
        let is_done = deleted.is_ok();
        health::report("deletion of the catalogue's replica", deleted);
        if is_done {
            return;
        }
        sleep(RETRY).await;
    }
}

fn delete_files(cluster: ClusterId, config: &Config, node: &config::Node) -> anyhow::Result<()> {
    let data_dir = &node.data_dir;
    let failed = |path: &Path| format!("cannot delete {}", path.display());

    // The rename is atomic, so that no start finds a part of the log.
    let log = data_dir.join("raft");
    if log.exists() {
        identity::mark_log_deleted(data_dir)?;
        durable::rename(&log, &data_dir.join(DELETED)).with_context(|| failed(&log))?;
        info!("deleting the replica of the catalogue, because this worker gets only its own work");
    }
    for folder in [DELETED, "snap", "search"].map(|name| data_dir.join(name)) {
        if folder.exists() {
            fs::remove_dir_all(&folder).with_context(|| failed(&folder))?;
        }
    }

    // A backup is a copy of the replica. Those outside the data folder may be the cluster's best.
    if config.backup.folder.is_relative() && data_dir.join(&config.backup.folder).exists() {
        let (folder, stored) = backups::list(config, node)?;
        for backup in stored.iter().filter(|it| it.cluster == cluster) {
            let path = folder.join(backup.name(&node.name));
            fs::remove_file(&path).with_context(|| failed(&path))?;
        }
    }
    Ok(())
}

/// Tells the cluster that a node which has run without a replica now needs one. The leader sends it
/// nothing before that, so its empty replica couldn't announce the change itself.
pub(super) async fn request(
    data_dir: &Path,
    options: raft::RemoteOptions,
    client: node_cluster::Client,
) -> anyhow::Result<()> {
    let fetched = data_dir.join(FETCHED);
    if has_log(data_dir) || !fetched.exists() {
        return Ok(());
    }

    info!("waiting for the cluster's leader, to request a replica of the catalogue");
    let (catalog, service) = raft::open_remote(options, client);
    tokio::select! {
        ended = service.run(CancellationToken::new()) => ended?,
        () = announce(&catalog) => {}
    }
    fs::remove_dir_all(&fetched).with_context(|| format!("cannot delete {}", fetched.display()))
}

async fn announce(catalog: &Handle) {
    loop {
        if let Some(known) = catalog.read(|all| all.node(catalog.node()).cloned()) {
            let node = Box::new(Node {
                no_replica: false,
                instance: None,
                ..Node::clone(&known)
            });
            match catalog
                .propose(Caller::Node, Command::AnnounceNode { node })
                .await
            {
                Ok(_) => return,
                Err(error) => warn!(%error, "cannot request a replica yet; retrying"),
            }
        }
        sleep(POLL_INTERVAL).await;
    }
}
