//! Detects that this node was removed from its cluster, and remembers that across restarts.

use std::path::{Path, PathBuf};
use std::time::Duration;

use catalog::cluster::node::Role;
use coordinator::raft::{Exclusion, Handle, Peer};
use futures::future::join_all;
use protocol::cluster::refusal::Refusal;
use tokio_util::sync::CancellationToken;
use tracing::warn;

use crate::{Client, RefusalReason};

const CHECK_EVERY: Duration = Duration::from_secs(1);

/// Keeps [`Handle::exclusion`] up to date.
#[derive(Debug)]
pub struct Service {
    catalog: Handle,
    client: Client,
    refusal: RefusalReason,
    /// Exists if a peer has reported the removal. After a CA rotation, no peer can repeat that.
    marker: PathBuf,
}

impl Service {
    pub fn new(catalog: Handle, client: Client, refusal: RefusalReason, data_dir: &Path) -> Self {
        let marker = data_dir.join("tls").join("removed");
        catalog.set_exclusion(marker.exists().then_some(Exclusion::Removed));
        Self {
            catalog,
            client,
            refusal,
            marker,
        }
    }

    pub async fn run(self, shutdown: CancellationToken) {
        let work = async {
            loop {
                if let Err(error) = self.check().await {
                    warn!(%error, "cannot update the record of this node's removal");
                }
                tokio::time::sleep(CHECK_EVERY).await;
            }
        };
        shutdown.run_until_cancelled(Box::pin(work)).await;
    }

    async fn check(&self) -> std::io::Result<()> {
        let refusal = self.refusal.borrow().clone();
        let known = self.catalog.exclusion();
        if matches!(refusal, Some(Refusal::Removed(_))) {
            self.catalog.set_exclusion(Some(Exclusion::Removed));
            if !self.marker.exists() {
                std::fs::File::create(&self.marker)?;
            }
        } else if self.catalog.has_majority() {
            // A recovery can make a removed node the first member of a cluster again.
            self.catalog.set_exclusion(None);
            if known.is_some() && self.marker.exists() {
                std::fs::remove_file(&self.marker)?;
            }
        } else if known != Some(Exclusion::Removed) && self.catalog.is_disconnected() {
            let found = self.check_certificates().await;
            self.catalog.set_exclusion(found);
        }
        Ok(())
    }

    async fn check_certificates(&self) -> Option<Exclusion> {
        let me = self.catalog.node();
        let voters: Vec<Peer> = self.catalog.read(|catalog| {
            let members = catalog.permanent_members();
            let others = members.filter(|node| node.role == Role::Voter && node.id != me);
            others
                .map(|node| Peer {
                    node: node.id,
                    address: node.address.clone(),
                })
                .collect()
        });
        let mut checks = Vec::new();
        for voter in &voters {
            checks.push(self.client.has_other_ca(voter));
        }
        let foreign = join_all(checks).await.into_iter().filter(|it| *it).count();
        Exclusion::of_certificates(foreign, voters.len())
    }
}
