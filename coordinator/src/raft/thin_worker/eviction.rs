//! Detects when a worker without a replica has to stop: it is a clone, or its version is too old.
//!
//! A node with a replica learns both from its Raft log. These workers have none, so each process
//! puts its [`Instance`] into its announcements. A process that finds a later instance in its
//! record announces itself again, and one that finds an earlier instance stops. The first process
//! therefore keeps running, however often a service manager restarts the clone. A restart is not
//! affected, because a process that has exited doesn't announce itself again.

use std::time::Duration;

use catalog::Command;
use catalog::access::caller::Caller;
use catalog::cluster::node::{Instance, Node};
use futures::future::BoxFuture;
use protocol::format_level::FormatLevel;
use protocol::id::NodeId;
use tokio::time::sleep;
use tracing::{debug, warn};

use super::remote::Remote;
use crate::raft::error::Error;
use crate::raft::handle::Handle;

/// Interval between checks.
const EVERY: Duration = Duration::from_millis(100);

/// Why a worker without a replica has to stop.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Eviction {
    #[error(
        "node {node} is already running as {name:?} on another machine with the same keys; move this data folder aside and join with a new join token, or use a pool token for machines that share an image"
    )]
    Cloned { node: NodeId, name: String },
    #[error(
        "the cluster is at format level {level}, but this version of Reelmesh supports format levels up to {}; install the version that the cluster runs",
        FormatLevel::NEWEST
    )]
    TooOld { level: FormatLevel },
}

impl Handle {
    /// Announces this node's properties and capabilities.
    pub fn announce(&self, node: Node) -> BoxFuture<'_, Result<(), Error>> {
        Box::pin(async move {
            let Some(remote) = self.remote() else {
                return self.propose_node(node).await;
            };
            let mut announced = remote.announced.lock().await;
            self.propose_node(node.clone()).await?;
            *announced = Some(node);
            Ok(())
        })
    }

    /// Returns when this worker has to stop. On a node with a replica, it never returns.
    pub fn evicted(&self) -> BoxFuture<'_, Eviction> {
        Box::pin(async move {
            let Some(remote) = self.remote() else {
                return std::future::pending().await;
            };
            let too_old = async {
                loop {
                    if let Some(level) = remote.unsupported_level() {
                        return Eviction::TooOld { level };
                    }
                    sleep(EVERY).await;
                }
            };
            let cloned = async {
                loop {
                    if let Some(eviction) = self.check_instance(remote).await {
                        return eviction;
                    }
                    sleep(EVERY).await;
                }
            };
            tokio::select! {
                biased;
                eviction = too_old => eviction,
                eviction = cloned => eviction,
            }
        })
    }

    async fn check_instance(&self, remote: &Remote) -> Option<Eviction> {
        let own = self.instance()?;
        // Until the first announcement, the record still has the instance of the previous start.
        let announced = remote.announced.lock().await;
        let node = announced.as_ref()?;
        let record = self.read(|catalog| catalog.node(node.id).cloned())?;
        if record.removed_at.is_some() {
            return None;
        }
        match record.instance {
            Some(other) if other == own => return None,
            Some(other) if other < own => {
                let (node, name) = (record.id, record.name.clone());
                return Some(Eviction::Cloned { node, name });
            }
            Some(_) => warn!(
                name = %record.name,
                address = %record.address,
                "another machine has started with this node's keys; telling it to stop"
            ),
            // Another process has asked for a replica.
            None => {}
        }
        if let Err(error) = self.propose_node(node.clone()).await {
            debug!(%error, "cannot announce this node again");
        }
        None
    }

    /// This process's instance, if its announcements include one. Pool workers need none, because
    /// each process has its own keys.
    fn instance(&self) -> Option<Instance> {
        let remote = self.remote().filter(|_| !self.node().is_pool_worker())?;
        Some(remote.instance)
    }

    async fn propose_node(&self, mut node: Node) -> Result<(), Error> {
        node.instance = self.instance();
        let node = Box::new(node);
        self.propose(Caller::Node, Command::AnnounceNode { node })
            .await
            .map(drop)
    }
}
