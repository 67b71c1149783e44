//! Raises the cluster's format level, so that nodes can write newer formats.
//!
//! First, every member promises to support the new format level: it records in its data folder that
//! older versions must no longer open it. Only then is the command committed. So regardless of what
//! fails in between, a node never finds a log entry that its version can't read.
//!
//! Offline workers and pool workers are left out. One that is too old stops with an error when it
//! sees the new format level. A [migration] leaves out every offline node, because
//! nothing runs until it is done, and a version that is too old for it can't connect.

pub(super) mod migration;

use std::collections::BTreeSet;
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
                return Err(refused(
                    to,
                    "not the next one, and format levels can't be skipped",
                ));
            }
            if let Some((_, why)) = self.obstacles().into_iter().next() {
                return Err(refused(to, &format!("not possible yet: {why}")));
            }
            if self.remote().is_some() {
                return Err(refused(
                    to,
                    "not available to a worker; run the command on a voter",
                ));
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
        self.commit(Caller::Node, raise).await.map(drop)
    }

    /// Rejects forwarded commands that some member would be unable to decode.
    pub(super) async fn check_readable(&self, commands: &[Vec<u8>]) -> Result<(), Error> {
        let refused =
            |why: String| Error::Rejected(Rejection::wrong_state("a forwarded command", why));
        for command in commands {
            let request: catalog::Request =
                codec::decode(command).map_err(|error| refused(format!("unreadable: {error}")))?;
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
                    "at format level {needed}, but the cluster is at format level {level}"
                )));
            }
        }
        Ok(())
    }
}

fn refused(to: FormatLevel, state: &str) -> Error {
    Error::Rejected(Rejection::wrong_state(format!("format level {to}"), state))
}

/// Whether the next format level can begin without the promise of `node`.
fn is_left_out(catalog: &Catalog, offline: &BTreeSet<NodeId>, node: NodeId) -> bool {
    let is_worker = catalog.node(node).is_some_and(|it| it.role == Role::Worker);
    offline.contains(&node) && (is_worker || catalog.level() < FormatLevel::PREVIOUS)
}

/// Lists the nodes that block the next format level, with a reason for each.
fn obstacles(
    catalog: &Catalog,
    members: &[Member],
    offline: &BTreeSet<NodeId>,
) -> Vec<(NodeId, String)> {
    if catalog.level() < FormatLevel::PREVIOUS {
        return Vec::new();
    }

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
    found.retain(|(id, _)| !is_left_out(catalog, offline, *id));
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
        return Err(refused(to, &format!("not possible yet: {why}")));
    }
    let mut members = handle.members();
    let offline = handle.offline(&members);
    handle.read(|catalog| members.retain(|member| !is_left_out(catalog, &offline, member.node)));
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
                refused(to, &format!("not confirmed by node {}: {error}", peer.node))
            })
        });
    try_join_all(others).await?;
    promise(consensus, to)
        .await
        .map_err(|why| refused(to, &format!("not possible on this node: {why}")))?;
    let mut nodes: BTreeSet<NodeId> = members.iter().map(|member| member.node).collect();
    // Workers without a replica don't have to promise support, because they have nothing on disk
    // that an older version could misread.
    handle.read(|catalog| {
        let is_migration = catalog.level() < FormatLevel::PREVIOUS;
        let exempt = catalog
            .permanent_members()
            .filter(|node| node.no_replica || is_migration);
        nodes.extend(exempt.map(|node| node.id));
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
    fn a_worker_blocks_the_next_level_only_while_it_is_online() {
        assert_eq!(
            obstacles_at(FormatLevel::PREVIOUS, &[NodeId(1), NodeId(2)]),
            ["node-1 is not responding"]
        );
        assert_eq!(
            obstacles_at(FormatLevel::PREVIOUS, &[]),
            ["node-2 runs 1.0.0, which does not support it"]
        );
    }

    #[test]
    fn no_node_blocks_a_migration() {
        assert_eq!(obstacles_at(FormatLevel::FIFTH, &[NodeId(1)]), [""; 0]);
    }
}
