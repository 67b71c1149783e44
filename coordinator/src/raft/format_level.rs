//! Raises the cluster's format level, so that nodes can write newer formats.
//!
//! First, every member promises to support the new format level: it records in its data folder that
//! older versions must no longer open it. Only then is the command committed. So regardless of what
//! fails in between, a node never finds a log entry that its version can't read.
//!
//! From format level 3, offline workers and pool workers are left out. One that is too old stops
//! with an error when it sees the new format level.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::sync::Arc;
use std::time::Duration;

use catalog::access::caller::Caller;
use catalog::cluster::format_level::RaiseLevel;
use catalog::cluster::node::Role;
use catalog::{Catalog, Command, Rejection};
use futures::future::{BoxFuture, try_join_all};
use protocol::cluster::raft::Kind;
use protocol::codec;
use protocol::format_level::{FormatLevel, FormatLevels};
use protocol::id::NodeId;
use tokio::time::timeout;

use super::batcher;
use super::blocking::blocking;
use super::error::Error;
use super::handle::{Consensus, Handle};
use super::membership::{Member, unhealthy_members};
use super::network::{CallError, Peer, ask};

/// Durably records that only versions that support this format level can open the data folder.
/// Blocks.
pub type Promise = Arc<dyn Fn(FormatLevel) -> io::Result<()> + Send + Sync>;

/// Timeout for a member to write its promise to disk.
const PROMISE_WITHIN: Duration = Duration::from_secs(5);
/// Timeout for this node to apply the entry that raised the format level.
const APPLIED_WITHIN: Duration = Duration::from_secs(2);
/// How long to wait for a new cluster to raise its format level automatically.
const NEW_WITHIN: Duration = Duration::from_secs(8);

/// Whether the cluster has no videos, uploads or users yet. Such a cluster will not need a rollback
/// to an older version, so it raises its format level immediately.
pub fn is_unused(catalog: &Catalog) -> bool {
    catalog.videos().next().is_none()
        && catalog.trash().next().is_none()
        && catalog.uploads().next().is_none()
        && !catalog.has_users()
}

impl Handle {
    /// The cluster's format level, according to the local replica.
    pub fn level(&self) -> FormatLevel {
        self.replica().read(Catalog::level)
    }

    /// Lists the nodes that block the next format level, with a reason for each.
    pub fn obstacles(&self) -> Vec<(NodeId, String)> {
        let members = self.members();
        let offline = self.offline(&members);
        self.read(|catalog| obstacles(catalog, &members, &offline))
    }

    /// Raises the cluster's format level to `to`, which must be the next one, through the current
    /// leader. This can't be undone.
    ///
    /// # Errors
    ///
    /// [`Error::Rejected`] names a member that doesn't support the format level or doesn't respond.
    pub fn raise_level(&self, to: FormatLevel) -> BoxFuture<'_, Result<(), Error>> {
        Box::pin(async move {
            if to <= self.level() {
                return Ok(());
            }
            if to != self.level().next() {
                return Err(refused(to, "not the next one"));
            }
            if let Some((_, why)) = self.obstacles().into_iter().next() {
                return Err(refused(to, &format!("not possible yet ({why})")));
            }
            if self.remote().is_some() {
                return Err(refused(to, "not raised by a worker"));
            }
            let Some(consensus) = self.consensus() else {
                let nodes = BTreeSet::from([self.node()]);
                return self.propose_level(to, nodes).await;
            };
            if self.is_leader() {
                return lead(self, consensus, to).await;
            }
            self.ask_leader(consensus, Kind::RaiseLevel, &to).await?;
            // Wait until the local replica shows the new format level, because the caller may read
            // it from there to request the next one.
            self.linearize().await
        })
    }

    async fn propose_level(&self, to: FormatLevel, nodes: BTreeSet<NodeId>) -> Result<(), Error> {
        let raise = Command::RaiseLevel(RaiseLevel { to, nodes });
        self.propose(Caller::Node, raise).await.map(drop)
    }

    /// Waits until a cluster that this node has just created has the newest format level. A request
    /// before that could be refused, or keep the cluster at the first one as if it had been upgraded.
    pub async fn wait_until_created(&self) {
        if matches!(&self.members()[..], [only] if only.node == self.node()) {
            self.wait_for_level(FormatLevel::NEWEST).await;
        }
    }

    /// Waits for a new cluster to reach format level `needed`, so that its first commands are not
    /// rejected. Returns `false` if the cluster isn't new or doesn't reach it in time.
    pub(super) async fn wait_for_level(&self, needed: FormatLevel) -> bool {
        let is_new = self.read(|catalog| {
            // A cluster without members also counts as new, because the first node may propose its
            // settings before it has announced itself.
            let is_unannounced = catalog.members().next().is_none();
            is_unused(catalog) && (is_unannounced || catalog.supports_since(needed).is_some())
        });
        let mut changes = self.changes();
        let begun = changes.wait_for(|_| self.level() >= needed);
        is_new && matches!(timeout(NEW_WITHIN, begun).await, Ok(Ok(_)))
    }

    /// Rejects forwarded commands that some member would be unable to decode.
    pub(super) async fn check_readable(&self, commands: &[Vec<u8>]) -> Result<(), Error> {
        let refused = |why: String| {
            Error::Rejected(Rejection::WrongState {
                what: "a forwarded command".to_owned(),
                state: why,
            })
        };
        for command in commands {
            let request: catalog::Request =
                codec::decode(command).map_err(|error| refused(format!("unreadable ({error})")))?;
            let needed = match &request.command {
                Command::RaiseLevel(_) => continue,
                _ => codec::level_of(command).unwrap_or_default(),
            };
            if needed <= self.level() {
                continue;
            }
            // The forwarding node may already have applied a new format level that this node has
            // not, so wait briefly for it.
            let mut changes = self.changes();
            let raised = changes.wait_for(|_| self.level() >= needed);
            if !matches!(timeout(APPLIED_WITHIN, raised).await, Ok(Ok(_))) {
                let level = self.level();
                return Err(refused(format!(
                    "of level {needed}, and the cluster is at level {level}"
                )));
            }
        }
        Ok(())
    }
}

fn refused(to: FormatLevel, state: &str) -> Error {
    Error::Rejected(Rejection::WrongState {
        what: format!("level {to}"),
        state: state.to_owned(),
    })
}

/// The names of the workers among `offline`.
fn offline_workers(catalog: &Catalog, offline: &BTreeSet<NodeId>) -> BTreeMap<NodeId, String> {
    let workers = catalog
        .permanent_members()
        .filter(|node| node.role == Role::Worker && offline.contains(&node.id));
    workers.map(|node| (node.id, node.name.clone())).collect()
}

/// Lists the nodes that block the next format level, with a reason for each.
fn obstacles(
    catalog: &Catalog,
    members: &[Member],
    offline: &BTreeSet<NodeId>,
) -> Vec<(NodeId, String)> {
    let mut found: Vec<(NodeId, String)> = catalog
        .members_without_level(catalog.level().next())
        .map(|node| {
            let program = node.version().program;
            let why = if program.is_empty() {
                format!("{} has not started yet", node.name)
            } else if program == env!("CARGO_PKG_VERSION") {
                format!(
                    "{} needs keys in cluster.toml; `reelmesh status` lists them",
                    node.name
                )
            } else {
                format!("{} runs {program}, which does not support it", node.name)
            };
            (node.id, why)
        })
        .collect();
    found.extend(unhealthy_members(catalog, members, offline));
    // Keep only the first reason for each node.
    found.sort_by_key(|(id, _)| *id);
    found.dedup_by_key(|(id, _)| *id);
    let workers = offline_workers(catalog, offline);
    if catalog.raises_level_without_workers() {
        found.retain(|(id, _)| !workers.contains_key(id));
    }
    for (id, why) in &mut found {
        if let Some(name) = workers.get(id) {
            *why = format!(
                "the worker {name} is offline; start it with the new version, or remove it with `reelmesh nodes rm {name}`"
            );
        }
    }
    found
}

/// Raises the format level. Runs on the leader.
pub(super) async fn lead(
    handle: &Handle,
    consensus: &Consensus,
    to: FormatLevel,
) -> Result<(), Error> {
    batcher::check_running(&consensus.raft)?;
    handle.linearize().await?;
    if to <= handle.level() {
        return Ok(());
    }
    if let Some((_, why)) = handle.obstacles().into_iter().next() {
        return Err(refused(to, &format!("not possible yet ({why})")));
    }
    let mut members = handle.members();
    let offline = handle.offline(&members);
    handle.read(|catalog| {
        if catalog.raises_level_without_workers() {
            let workers = offline_workers(catalog, &offline);
            members.retain(|member| !workers.contains_key(&member.node));
        }
    });
    let others = members
        .iter()
        .filter(|member| member.node != handle.node())
        .map(|member| async move {
            let peer = Peer {
                node: member.node,
                address: member.address.clone(),
            };
            let request = ask(
                &*consensus.network,
                &peer,
                Kind::PromiseLevel,
                &to,
                PROMISE_WITHIN,
            );
            let promised: Result<(), CallError> = request.await;
            promised.map_err(|error| {
                refused(to, &format!("not promised by node {} ({error})", peer.node))
            })
        });
    try_join_all(others).await?;
    promise(consensus, to)
        .await
        .map_err(|why| refused(to, &format!("not possible on this node ({why})")))?;
    let mut nodes: BTreeSet<NodeId> = members.iter().map(|member| member.node).collect();
    // Workers without a replica don't have to promise support, because they have nothing on disk
    // that an older version could misread.
    handle.read(|catalog| {
        let apart = catalog.permanent_members().filter(|node| node.no_replica);
        nodes.extend(apart.map(|node| node.id));
    });
    handle.propose_level(to, nodes).await
}

/// Promises to support format level `to` from now on.
pub(super) async fn promise(consensus: &Consensus, to: FormatLevel) -> Result<(), String> {
    let FormatLevels { oldest, newest } = consensus.levels;
    if !consensus.levels.contains(to) {
        return Err(format!(
            "it supports only format levels {oldest} to {newest}"
        ));
    }
    let promise = Arc::clone(&consensus.promise);
    blocking(move || promise(to))
        .await
        .map_err(|error| format!("its data folder cannot be written: {error}"))
}

#[cfg(test)]
mod tests {
    use catalog::cluster::node::Node;
    use catalog::snapshot::Record;
    use testkit::cluster::voter;

    use super::*;

    /// The obstacles in a cluster with an upgraded voter, and a worker and a pool worker that both
    /// support only the current format level.
    fn obstacles_at(level: FormatLevel, offline: &[NodeId]) -> Vec<String> {
        let node = |id, role, newest: FormatLevel| {
            Record::Node(Node {
                role,
                version: format!("1.0.0 (levels 1-{newest})"),
                ..voter(id)
            })
        };
        let catalog = Catalog::from_records([
            Record::FormatLevel(level),
            node(NodeId(1), Role::Voter, level.next()),
            node(NodeId(2), Role::Worker, level),
            node(NodeId::FIRST_POOL_WORKER, Role::Worker, level),
        ]);
        let members = [1, 2].map(|id| Member {
            node: NodeId(id),
            address: String::new(),
            voter: id == 1,
            behind: None,
            answers: None,
        });
        let found = obstacles(&catalog, &members, &offline.iter().copied().collect());
        found.into_iter().map(|(_, why)| why).collect()
    }

    #[test]
    fn an_offline_worker_blocks_the_next_level_only_below_level_3() {
        assert_eq!(
            obstacles_at(FormatLevel::SECOND, &[NodeId(2)]),
            [
                "the worker node-2 is offline; start it with the new version, or remove it with `reelmesh nodes rm node-2`"
            ]
        );
        assert_eq!(
            obstacles_at(FormatLevel::THIRD, &[NodeId(1), NodeId(2)]),
            ["node-1 is not responding"]
        );
        assert_eq!(
            obstacles_at(FormatLevel::THIRD, &[]),
            ["node-2 runs 1.0.0, which does not support it"]
        );
    }
}
