//! Creates a new cluster from one surviving node after a permanent loss of quorum.
//!
//! The node's own replica of the catalogue is restored like a backup.

use std::collections::BTreeSet;

use anyhow::Context;
use catalog::cluster::node::Role;
use coordinator::raft::Backup;
use futures::future::join_all;
use node_base::authority::{self, Identity, Repair, peers, unverified_config};
use node_base::config::{self, Config};
use node_storage::blob;
use protocol::cluster::alpn::{RAFT, peer_name};
use protocol::id::{BlobHash, ClusterId, NodeId};
use protocol::time::Timestamp;
use transport::router::peer_certificates;
use transport::{DialError, Pool};

use super::contacts;
use super::data_folder::DataFolder;
use super::keys::{self, StoppedNode};
use crate::backups::restore::{self, ItemCounts, Restored, restore};

/// Largest number of missing items to list by name.
const NAMED_MAX: usize = 20;

/// The data on the surviving node, and a summary of the data that may be missing.
#[derive(Debug)]
pub(crate) struct Remaining {
    pub backup: Backup,
    pub holds: ItemCounts,
    /// Time of the newest change that had reached this node.
    pub as_of: Timestamp,
    /// Videos whose original is not in this data folder.
    pub without_original: Named,
    /// Unfinished uploads.
    pub uploads: Named,
    /// Uploads that this node accepted while it was disconnected.
    pub waiting_to_sync: Named,
    /// The other sites that have voters or learners.
    pub other_sites: BTreeSet<String>,
}

/// The number of items, and the names of the first ones.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Named {
    pub count: usize,
    pub names: Vec<String>,
}

impl Named {
    fn of(names: impl Iterator<Item = String>) -> Self {
        let mut named = Self::default();
        for name in names {
            named.count += 1;
            if named.names.len() < NAMED_MAX {
                named.names.push(name);
            }
        }
        named
    }
}

impl Remaining {
    /// Reads the data folder of `node`, which must not be running. Changes nothing.
    ///
    /// # Errors
    /// Another node of the cluster responds, this node is the only voter and can start, or its folder cannot be
    /// read.
    pub(crate) async fn inspect(
        config: &Config,
        node: &config::Node,
    ) -> Result<Self, restore::Error> {
        let folder = DataFolder::open(&node.data_dir)?;
        let data_dir = folder.path().to_owned();
        restore::finish(&data_dir)?;
        let refused = |why: String| restore::Error::InUse {
            path: data_dir.clone(),
            why,
        };
        let own = StoppedNode::read(&data_dir).await;
        let Some(own) = own.context("cannot read the catalogue")? else {
            return Err(refused("does not belong to a cluster node".to_owned()));
        };
        let identity = match keys::load(&data_dir) {
            // The new cluster gets new keys.
            Err(authority::Error::Damaged { .. }) => None,
            loaded => loaded.context("cannot load this node's keys")?,
        };
        let repair = Repair::plan(&data_dir.join("tls")).context("cannot load this node's keys")?;
        let can_start = identity.is_some() || repair.is_some();
        if own.is_only_voter() && can_start {
            return Err(refused(
                "belongs to the cluster's only voter, which needs no recovery: start it with `reelmesh serve`"
                    .to_owned(),
            ));
        }
        let (stopped, id, cluster) = (own.state, own.id, own.cluster);
        // The others may have moved since this node last heard from them.
        let configured = contacts::configured(config, &stopped.backup.catalog);
        let addresses: BTreeSet<_> = stopped.members.iter().chain(&configured).collect();
        if let Some(other) = answering(&addresses, id, cluster, identity.as_ref()).await? {
            return Err(refused(format!(
                "belongs to a cluster in which {other} is still running: start this node to rejoin the cluster, or stop the other nodes first if too few are left for a majority"
            )));
        }
        let blobs = blob::Store::open(data_dir.join("blobs"));
        let blobs = blobs.context("cannot open the folder of originals")?;
        let catalog = &stopped.backup.catalog;
        let is_away = |hash: &BlobHash| !blobs.contains(hash);
        let away = catalog.undeleted_originals();
        let away = away.filter(|it| it.in_place.is_none() && it.intact_archives().is_empty());
        let away = away.filter(|video| video.blob.as_ref().is_some_and(is_away));
        let uploads = catalog.uploads();
        let uploads = uploads.filter_map(|upload| catalog.video(upload.video));
        let waiting = coordinator::offline::stored_filenames(&data_dir);
        let waiting = waiting.context("cannot read the uploads that are waiting to sync")?;
        let elsewhere = catalog
            .permanent_members()
            .filter(|other| other.role != Role::Worker && other.site != node.site);
        Ok(Self {
            waiting_to_sync: Named::of(waiting.into_iter()),
            other_sites: elsewhere.map(|other| other.site.clone()).collect(),
            holds: ItemCounts::of(catalog),
            as_of: catalog.at(),
            without_original: Named::of(away.map(|video| video.filename.clone())),
            uploads: Named::of(uploads.map(|video| video.filename.clone())),
            backup: stopped.backup,
        })
    }

    /// Makes `node` of `config` the first node of a new cluster with the data that was found.
    ///
    /// # Errors
    /// The disk fails.
    pub(crate) async fn start_new_cluster(
        self,
        config: &Config,
        node: &config::Node,
    ) -> Result<Restored, restore::Error> {
        restore(config, node, self.backup, true).await
    }
}

/// Address of another node of the cluster that is running.
async fn answering(
    members: &BTreeSet<(&NodeId, &String)>,
    own: NodeId,
    cluster: ClusterId,
    identity: Option<&Identity>,
) -> anyhow::Result<Option<String>> {
    let others = members
        .iter()
        .filter(|(id, address)| **id != own && !address.is_empty());
    let requests = others.map(|(id, address)| answers(**id, address, cluster, identity));
    let answers = join_all(requests).await;
    let answers: Vec<Option<String>> = answers.into_iter().collect::<anyhow::Result<_>>()?;
    Ok(answers.into_iter().flatten().next())
}

async fn answers(
    node: NodeId,
    address: &str,
    cluster: ClusterId,
    identity: Option<&Identity>,
) -> anyhow::Result<Option<String>> {
    let tls = match identity {
        Some(identity) => identity.peer_config(RAFT.names())?,
        None => unverified_config(RAFT.names())?,
    };
    let pool = Pool::patient(None, tls)?;
    let name = peer_name(node, cluster);
    let answers = match pool.connection(address, &name).await {
        Ok(connection) => {
            // Without keys, the handshake also succeeds with a node of another cluster.
            let peer = peer_certificates(&connection).and_then(|chain| peers::identify(&chain));
            connection.close(0_u32.into(), b"done");
            pool.wait_idle().await;
            peer == Some((node, cluster))
        }
        // The node is running, even though it refuses the connection.
        Err(DialError::Unwanted { .. } | DialError::Incompatible { .. }) => true,
        Err(_) => false,
    };
    Ok(answers.then(|| format!("node {node} at {address}")))
}
