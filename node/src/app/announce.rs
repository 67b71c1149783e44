//! Registers this node and its capabilities in the catalogue.

use std::time::Duration;

use catalog::cluster::node::{Node, Role};
use coordinator::raft::{Error, Eviction, Handle};
use node_base::config;
use node_render::Capabilities;
use protocol::format_level::{FormatLevels, Version};
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;
use tracing::warn;

/// Pause before another attempt after the catalogue was unavailable.
const RETRY: Duration = Duration::from_secs(1);

/// Announces this node at startup and whenever its capabilities change.
#[derive(Debug)]
pub(super) struct Service {
    pub(super) catalog: Handle,
    pub(super) node: config::Node,
    pub(super) cores: u16,
    pub(super) abilities: watch::Receiver<Option<Capabilities>>,
    /// Why the catalogue rejects this node, if it does.
    pub(super) refused: watch::Sender<Option<String>>,
    /// Whether the node holds up its upgrade, by announcing only the format levels before it.
    pub(super) holds_level: watch::Receiver<bool>,
}

impl Service {
    /// Runs until `shutdown`.
    ///
    /// # Errors
    /// This process is a clone of a running worker, or is too old for the cluster.
    pub(super) async fn run(mut self, shutdown: CancellationToken) -> Result<(), Eviction> {
        let catalog = self.catalog.clone();
        let work = async {
            if self.catalog.node().is_pool_worker() {
                // Its admission has already created its record.
                drop(self.abilities.wait_for(Option::is_some).await);
            }
            let mut is_first = true;
            loop {
                let abilities = self.abilities.borrow_and_update().clone();
                self.holds_level.mark_unchanged();
                let announced = self.announce(abilities, is_first).await;
                self.refused.send_replace(match &announced {
                    Err(Error::Rejected(why)) => Some(why.to_string()),
                    _ => None,
                });
                if let Err(error) = announced {
                    warn!(%error, "cannot register this node in the catalogue yet; retrying");
                    tokio::time::sleep(RETRY).await;
                    continue;
                }
                is_first = false;
                tokio::select! {
                    Ok(()) = self.abilities.changed() => {}
                    Ok(()) = self.holds_level.changed() => {}
                    // The media service has ended, so nothing more will change.
                    else => std::future::pending::<()>().await,
                }
            }
        };
        tokio::select! {
            _ = shutdown.run_until_cancelled(work) => Ok(()),
            eviction = catalog.evicted() => Err(eviction),
        }
    }

    async fn announce(&self, abilities: Option<Capabilities>, is_first: bool) -> Result<(), Error> {
        let known = self.catalog.node();
        let before = self.catalog.read(|catalog| catalog.node(known).cloned());
        let abilities = abilities.unwrap_or_else(|| Capabilities {
            encoders: Vec::new(),
            sandbox: Node::SANDBOX_UNTESTED.to_owned(),
        });
        // `apply` may have changed the site since this node started.
        let placed = before.as_ref().filter(|_| !is_first);
        let has_url = self.node.has_catalogue();
        let levels = if *self.holds_level.borrow() {
            crate::legacy::LEVELS_WITHOUT_CHOICES
        } else {
            FormatLevels::OWN
        };
        let node = Node {
            id: known,
            name: self.node.name.clone(),
            site: placed.map_or(&self.node.site, |node| &node.site).clone(),
            role: role(self.node.role),
            version: Version {
                program: env!("CARGO_PKG_VERSION").to_owned(),
                levels,
            }
            .to_string(),
            slots: self.node.slots.count(self.cores),
            cpu_cores: self.cores,
            encoders: abilities.encoders,
            sandbox: abilities.sandbox,
            draining: before.is_some_and(|node| node.draining),
            address: self.node.peer_address().unwrap_or_default(),
            no_replica: !self.node.has_catalogue(),
            url: self.node.page_url().filter(|_| has_url).unwrap_or_default(),
            ..Default::default()
        };
        self.catalog.announce(node).await
    }
}

/// Converts a role from the configuration file to that of the catalogue.
pub(super) const fn role(role: config::Role) -> Role {
    match role {
        config::Role::Voter => Role::Voter,
        config::Role::Learner => Role::Learner,
        config::Role::Worker => Role::Worker,
    }
}
