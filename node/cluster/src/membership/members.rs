//! Leader task that reconciles the Raft membership with the catalogue, one step at a time.
//!
//! The catalogue holds the desired membership, so a new leader continues where the last one
//! stopped.

use std::time::Duration;

use anyhow::bail;
use catalog::access::caller::Caller;
use catalog::cluster::node::Role;
use catalog::{Catalog, Command};
use coordinator::raft::leader_task::{self, LeaderTask, Next};
use coordinator::raft::{Change, Error, Handle, Member, Refusal};
use protocol::id::{NodeId, UploadId};
use tokio_util::sync::CancellationToken;
use tracing::{debug, info, warn};

/// Interval between steps, and between checks.
const PAUSE: Duration = Duration::from_millis(500);

/// Maximum number of log entries that are written for a node whose address changed.
const WRITES_AFTER_MOVE: u32 = 5;

pub async fn run(catalog: Handle, shutdown: CancellationToken) {
    leader_task::run(catalog, Reconciler, shutdown).await;
}

struct Reconciler;

impl LeaderTask for Reconciler {
    type Error = anyhow::Error;
    const NAME: &'static str = "membership";
    const WAITS_FIRST: bool = true;

    fn next(&self, _: &Handle) -> Next {
        Next::After(PAUSE)
    }

    async fn step(&mut self, catalog: &Handle) -> anyhow::Result<()> {
        let members = catalog.members();
        let Some(change) = catalog.read(|catalog| next_step(catalog, &members)) else {
            return Ok(());
        };
        match catalog.change(change.clone()).await {
            Ok(()) => {
                info!(?change, "changed the cluster membership");
                if let Change::Move { node, .. } = change {
                    write_after_move(catalog, node).await;
                }
            }
            Err(Error::Membership(
                refusal @ (Refusal::NotCaughtUp { .. } | Refusal::InProgress),
            )) => debug!(?change, %refusal, "the membership change is pending"),
            Err(Error::Closed) => {}
            Err(error) => bail!("cannot apply {change:?}: {error}"),
        }
        Ok(())
    }
}

/// Appends entries to the Raft log until a node whose address changed responds. It only receives
/// the entries that it missed together with a new one, which could otherwise take a long time.
///
/// The entries change nothing. A value that was read and is written back could overwrite a newer
/// one, such as the encoders that the node announces at about this time.
async fn write_after_move(catalog: &Handle, node: NodeId) {
    for _ in 0..WRITES_AFTER_MOVE {
        tokio::time::sleep(2 * PAUSE).await;
        // No upload has this ID.
        let upload = UploadId::default();
        let written = catalog.propose(Caller::Node, Command::AbortUpload { upload });
        if let Err(error) = written.await
            && !matches!(error, Error::Rejected(_))
        {
            warn!(%error, "a node whose address changed might lag behind until the next change");
        }
        let members = catalog.members();
        if members
            .iter()
            .any(|member| member.node == node && member.answers == Some(true))
        {
            return;
        }
    }
}

/// The next step from `members` to the membership in the catalogue. Steps that add responding nodes
/// come before steps that remove some.
fn next_step(catalog: &Catalog, members: &[Member]) -> Option<Change> {
    let find = |id| members.iter().find(|member| member.node == id);
    let mut promotion = None;
    let mut demotion = None;
    let in_raft = catalog.permanent_members().filter(|node| !node.no_replica);
    for node in in_raft.filter(|node| !node.address.is_empty()) {
        let id = node.id;
        let should_vote = node.role == Role::Voter;
        let Some(member) = find(id) else {
            return Some(Change::AddLearner {
                node: id,
                address: node.address.clone(),
            });
        };
        if member.address != node.address {
            return Some(Change::Move {
                node: id,
                address: node.address.clone(),
            });
        }
        if should_vote && !member.voter {
            // Prefer a node that has caught up, so that a lagging node doesn't delay the promotion
            // of another.
            let caught_up = member.answers == Some(true);
            if promotion.is_none() || caught_up {
                promotion = Some(Change::Promote { node: id });
            }
        } else if !should_vote && member.voter {
            demotion = Some(Change::Demote { node: id });
        }
    }
    if promotion.is_some() || demotion.is_some() {
        return promotion.or(demotion);
    }
    let gone = members.iter().find(|member| {
        let node = catalog.node(member.node);
        node.is_some_and(|node| node.removed_at.is_some() || node.no_replica)
    })?;
    Some(if gone.voter {
        Change::Demote { node: gone.node }
    } else {
        Change::Remove { node: gone.node }
    })
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;
    use std::sync::atomic::{AtomicI64, Ordering};

    use testkit::{cluster, commands, world};

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn the_entries_after_a_move_leave_the_nodes_record_alone() {
        let (node, now) = (NodeId(1), AtomicI64::new(0));
        let clock = move || world::at_ms(now.fetch_add(1, Ordering::Relaxed));
        let catalog = Handle::in_memory_at(node, Arc::new(clock));
        let announce = commands::announce(cluster::voter(node));
        catalog.propose(Caller::Node, announce).await.unwrap();
        let record = || catalog.read(|catalog| catalog.node(node).cloned());
        let (before, index) = (record(), *catalog.changes().borrow());

        write_after_move(&catalog, node).await;

        assert!(*catalog.changes().borrow() > index);
        assert_eq!(record(), before);
    }
}
