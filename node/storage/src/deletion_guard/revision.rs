//! Revision files, which show that the catalogue is older than the storage that it manages.
//!
//! A node keeps one in its folder of originals, and the cluster one in each archive. They survive
//! when only the catalogue is rolled back, and a clone finds the archive's.

use std::io;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::Context as _;
use catalog::deletion::{DeletionCommand, Doubt};
use catalog::{Catalog, Command};
use coordinator::raft::Handle;
use node_base::runtime::blocking;
use protocol::id::ClusterId;
use serde::{Deserialize, Serialize};
use tracing::debug;

use super::leader::propose;
use crate::archive::{Cluster, OWN_FOLDER, marker};
use crate::blob::Store;
use crate::origin::Origin;

const FILE: &str = "revision.json";
/// Its name in alerts. No original is deleted until the first comparison has succeeded.
const TASK: &str = "rollback detection";

/// Time between two updates of a node's file.
const UPDATE_EVERY: Duration = Duration::from_secs(1);

/// The contents of a revision file.
#[derive(Debug, Serialize, Deserialize)]
struct Contents {
    cluster: ClusterId,
    revision: u64,
}

/// The revision file of this node.
#[derive(Debug)]
pub(super) struct LocalFile {
    catalog: Handle,
    cluster: ClusterId,
    path: PathBuf,
    revision: u64,
}

impl LocalFile {
    /// Compares the file with the catalogue, and holds deletions if it is ahead. Waits until that
    /// is possible.
    pub(super) async fn check(catalog: Handle, cluster: ClusterId, store: &Store) -> Self {
        let path = store.root().join(FILE);
        let mut file = Self {
            catalog,
            cluster,
            path,
            revision: 0,
        };

        while let Err(error) = file.compare().await {
            debug!(%error, "cannot compare the originals' revision with the catalogue yet");
            health::report_error(TASK, error);
            tokio::time::sleep(UPDATE_EVERY).await;
        }
        health::report(TASK, anyhow::Ok(()));
        file
    }

    async fn compare(&mut self) -> anyhow::Result<()> {
        let path = self.path.clone();
        let revision = match blocking(move || std::fs::read(path)).await {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(()),
            bytes => {
                let unreadable = || format!("cannot read {}", self.path.display());
                decode(&bytes.with_context(unreadable)?, self.cluster)
            }
        };
        self.revision = revision;

        self.catalog.linearize().await?;
        if self.catalog.read(Catalog::revision) >= revision {
            return Ok(());
        }

        let me = self.catalog.node();
        let name = self
            .catalog
            .read(|all| all.node(me).map(|node| node.name.clone()));
        let storage = format!("node {}", name.unwrap_or_else(|| me.to_string()));
        let hold = DeletionCommand::Hold(Doubt::StorageAhead { storage, revision });
        Ok(propose(&self.catalog, hold).await?)
    }

    /// Never returns.
    pub(super) async fn keep_updated(&mut self) {
        loop {
            self.update().await;
            tokio::time::sleep(UPDATE_EVERY).await;
        }
    }

    pub(super) async fn update(&mut self) {
        let revision = self.catalog.read(Catalog::revision);
        if revision <= self.revision {
            return;
        }

        let path = self.path.clone();
        let bytes = encode(self.cluster, revision);
        let written = blocking(move || durable::replace(&path, &bytes, 0o666)).await;
        if written.is_ok() {
            self.revision = revision;
        }

        // Deleting goes on, because unknown originals are set aside in any case.
        let unwritable = || format!("cannot write {}", self.path.display());
        health::report(TASK, written.with_context(unwritable));
    }
}

/// The revision beside the originals in `store`, or 0 if it can't be read. Blocks on the disk.
pub(crate) fn of_store(store: &Store, cluster: ClusterId) -> u64 {
    std::fs::read(store.root().join(FILE)).map_or(0, |bytes| decode(&bytes, cluster))
}

/// Holds deletions if the archive `name` is ahead of the catalogue. Otherwise raises its revision
/// to `own`.
pub(crate) async fn check_archive(
    cluster: &dyn Cluster,
    store: &Origin,
    name: &str,
    own: u64,
) -> anyhow::Result<()> {
    let key = format!("{OWN_FOLDER}/{FILE}");
    let bytes = marker::get(store, &key).await?.unwrap_or_default();
    let revision = decode(&bytes, cluster.id());

    // Another node may have written it since `own` was read, so ask the leader.
    if revision > own
        && cluster
            .confirms(Box::new(move |all| all.revision() < revision))
            .await?
    {
        let storage = format!("the archive {name}");
        let hold = DeletionCommand::Hold(Doubt::StorageAhead { storage, revision });
        return cluster.propose(Command::Deletion(hold)).await;
    }

    // Deleting must still work in an archive that is full.
    if revision < own
        && let Err(error) = store.put(&key, encode(cluster.id(), own).into()).await
    {
        debug!(archive = name, %error, "cannot write the revision file of an archive");
    }
    Ok(())
}

/// Returns 0 for a damaged file, and for one of another cluster.
fn decode(bytes: &[u8], cluster: ClusterId) -> u64 {
    serde_json::from_slice::<Contents>(bytes)
        .ok()
        .filter(|contents| contents.cluster == cluster)
        .map_or(0, |contents| contents.revision)
}

fn encode(cluster: ClusterId, revision: u64) -> Vec<u8> {
    serde_json::to_vec(&Contents { cluster, revision }).expect("it has no maps")
}
