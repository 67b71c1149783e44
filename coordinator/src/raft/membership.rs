//! Membership changes: adds, promotes and removes learners, and demotes voters.
//!
//! A learner is promoted only once it has caught up. Changes are made one at a time, and refused if
//! the responding voters would not be a majority afterwards.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use catalog::Catalog;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::error::{ClientWriteError, RaftError};
use openraft::errors::ChangeMembershipError;
use openraft::type_config::TypeConfigExt;
use openraft::{BasicNode, ChangeMembers, Instant as _};
use protocol::Record;
use protocol::id::NodeId;
use tokio::time::timeout;
use tracing::info;

use super::batcher::check_running;
use super::clock::Clocks;
use super::error::Error;
use super::types::{Raft, TypeConfig};
use super::{COMMIT_WITHIN, RaftTiming};

/// Maximum lag, in entries, at which a learner can become a voter.
const CAUGHT_UP: u64 = 100;

/// Maximum lag, in entries, at which a member still counts as healthy.
const BEHIND_MAX: u64 = 1000;

/// One membership change.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
#[repr(u8)]
pub enum Change {
    /// Adds a node that receives the log but has no vote.
    AddLearner { node: NodeId, address: String } = 0,
    /// Promotes a learner that has caught up to voter.
    Promote { node: NodeId } = 1,
    /// Demotes a voter to learner.
    Demote { node: NodeId } = 2,
    /// Removes a learner.
    Remove { node: NodeId } = 3,
    /// Changes the address of a member.
    Move { node: NodeId, address: String } = 4,
}

/// Why a change is refused; nothing changed.
#[derive(Debug, Clone, PartialEq, Eq, Record, thiserror::Error)]
#[repr(u8)]
pub enum Refusal {
    #[error("node {node} is not a member of the cluster; run `reelmesh join` on it first")]
    NotAMember { node: NodeId } = 0,
    #[error(
        "node {node} is {behind} log entries behind; it can become a voter once it has caught up"
    )]
    NotCaughtUp { node: NodeId, behind: u64 } = 1,
    #[error(
        "without node {node}, too few voters would be reachable ({alive} of the {needed} required); bring the offline voters back or add new ones first"
    )]
    LosesQuorum {
        node: NodeId,
        alive: u64,
        needed: u64,
    } = 2,
    #[error("the last voter cannot be removed; make another node a voter first")]
    LastVoter = 3,
    #[error("node {node} is a voter; make it a learner before you remove it")]
    StillVoter { node: NodeId } = 4,
    #[error("another membership change is in progress; try again in a moment")]
    InProgress = 5,
    #[error("the leader refused the change: {0}")]
    Other(String) = 6,
}

/// A member as seen by this node.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Member {
    pub node: NodeId,
    pub address: String,
    pub voter: bool,
    /// Number of log entries by which the member lags. Only the leader knows this.
    pub behind: Option<u64>,
    /// Whether it has responded recently; known only to the leader.
    pub answers: Option<bool>,
}

/// The current voters, as known to `raft`.
pub(super) fn voters(raft: &Raft) -> BTreeSet<NodeId> {
    let metrics = raft.metrics();
    let metrics = metrics.borrow_watched();
    let config = metrics.membership_config.membership();
    config.voter_ids().map(NodeId).collect()
}

/// All members, as known to `raft`.
pub(super) fn members(raft: &Raft, pace: RaftTiming) -> Vec<Member> {
    let metrics = raft.metrics();
    let metrics = metrics.borrow_watched();
    let config = metrics.membership_config.membership();
    let voters: BTreeSet<u64> = config.voter_ids().collect();
    let last = metrics.last_log_index.unwrap_or(0);
    let leads = metrics.current_leader == Some(metrics.id);
    config
        .nodes()
        .map(|(&id, node)| {
            let myself = id == metrics.id;
            let matched = metrics.replication.as_ref().and_then(|all| all.get(&id));
            let behind = matched.map(|matched| {
                let next = matched.map_or(0, |id| id.index + 1);
                (last + 1).saturating_sub(next)
            });
            let heard = metrics.heartbeat.as_ref().and_then(|all| all.get(&id));
            let answers = heard.map(|heard| {
                heard.is_some_and(|heard| {
                    TypeConfig::now().saturating_duration_since(*heard) < pace.silent_after()
                })
            });
            Member {
                node: NodeId(id),
                address: node.addr.clone(),
                voter: voters.contains(&id),
                behind: if myself && leads { Some(0) } else { behind },
                answers: if myself && leads { Some(true) } else { answers },
            }
        })
        .collect()
}

/// Lists members that are unresponsive or lagging, and nodes that are being added or removed, with
/// a reason for each.
pub(super) fn unhealthy_members(
    catalog: &Catalog,
    members: &[Member],
    offline: &BTreeSet<NodeId>,
) -> Vec<(NodeId, String)> {
    let name = |id: NodeId| {
        let known = catalog.node(id);
        known.map_or_else(|| format!("node {id}"), |node| node.name.clone())
    };
    let is_member = |id: NodeId| {
        catalog
            .node(id)
            .is_some_and(|node| node.removed_at.is_none())
    };
    let lagging = members.iter().filter_map(|member| {
        let name = name(member.node);
        let why = if !is_member(member.node) {
            format!("{name} is being added or removed")
        } else if offline.contains(&member.node) {
            format!("{name} is not responding")
        } else if member.behind.is_some_and(|behind| behind > BEHIND_MAX) {
            format!("{name} has not caught up")
        } else {
            return None;
        };
        Some((member.node, why))
    });
    let missing = catalog
        .permanent_members()
        .filter(|node| !node.no_replica)
        .filter(|node| members.iter().all(|member| member.node != node.id))
        .map(|node| (node.id, format!("{} is being added", node.name)));
    lagging.chain(missing).collect()
}

/// Applies `change`. Runs on the leader.
pub(super) async fn apply_change(
    raft: &Raft,
    pace: RaftTiming,
    clocks: &Clocks,
    change: Change,
) -> Result<(), Error> {
    let members = members(raft, pace);
    let find = |node: NodeId| members.iter().find(|member| member.node == node);
    let known = |node| find(node).ok_or(Error::Membership(Refusal::NotAMember { node }));
    match &change {
        Change::AddLearner { node, address } => {
            if let Some(member) = find(*node) {
                if member.address == *address {
                    return Ok(());
                }
                return set_address(raft, *node, address).await;
            }
            let nodes = BTreeMap::from([(node.0, BasicNode::new(address))]);
            write(raft, ChangeMembers::AddNodes(nodes)).await?;
        }
        Change::Move { node, address } => {
            if known(*node)?.address == *address {
                return Ok(());
            }
            set_address(raft, *node, address).await?;
        }
        Change::Promote { node } => {
            let member = known(*node)?;
            if member.voter {
                return Ok(());
            }
            let behind = member.behind.unwrap_or(u64::MAX);
            if behind > CAUGHT_UP || member.answers != Some(true) {
                return Err(Refusal::NotCaughtUp {
                    node: *node,
                    behind,
                }
                .into());
            }
            let ids = BTreeSet::from([node.0]);
            write(raft, ChangeMembers::AddVoterIds(ids)).await?;
        }
        Change::Demote { node } => {
            if !known(*node)?.voter {
                return Ok(());
            }
            check_quorum_without(&members, *node)?;
            if *node == NodeId(*raft.node_id()) {
                // Transfer leadership first, and let the new leader make the change. A leader that
                // removed itself would leave the cluster without a leader for a while.
                let leader = transfer_leadership(raft, pace, clocks).await?;
                return Err(Error::NotLeader {
                    leader: Some(leader),
                });
            }
            let ids = BTreeSet::from([node.0]);
            write(raft, ChangeMembers::RemoveVoters(ids)).await?;
        }
        Change::Remove { node } => {
            let Some(member) = find(*node) else {
                return Ok(());
            };
            if member.voter {
                return Err(Refusal::StillVoter { node: *node }.into());
            }
            let ids = BTreeSet::from([node.0]);
            write(raft, ChangeMembers::RemoveNodes(ids)).await?;
        }
    }
    info!(?change, "members changed");
    Ok(())
}

async fn set_address(raft: &Raft, node: NodeId, address: &str) -> Result<(), Error> {
    let nodes = BTreeMap::from([(node.0, BasicNode::new(address))]);
    write(raft, ChangeMembers::SetNodes(nodes)).await
}

/// Refuses the change if the responding voters would not be a majority without `node`.
fn check_quorum_without(members: &[Member], node: NodeId) -> Result<(), Refusal> {
    let left = || members.iter().filter(|m| m.voter && m.node != node);
    let needed = left().count() / 2 + 1;
    if left().count() == 0 {
        return Err(Refusal::LastVoter);
    }
    let alive = left().filter(|member| member.answers == Some(true)).count();
    if alive < needed {
        return Err(Refusal::LosesQuorum {
            node,
            alive: alive as u64,
            needed: needed as u64,
        });
    }
    Ok(())
}

async fn write(raft: &Raft, change: ChangeMembers<u64, BasicNode>) -> Result<(), Error> {
    check_running(raft)?;
    let written = timeout(COMMIT_WITHIN, raft.change_membership(change, true)).await;
    match written {
        // The outcome is unknown: the commit timed out, or the change may have been replicated
        // before this node's disk failed.
        Err(_) | Ok(Err(RaftError::Fatal(_))) => Err(Error::Timeout),
        Ok(Ok(response)) => {
            // Wait until the new membership is visible, because the next change starts from it.
            let wait = raft.wait(Some(COMMIT_WITHIN));
            let seen = wait.metrics(
                |metrics| {
                    let members = metrics.membership_config.log_id();
                    members.is_some_and(|id| id.index >= response.log_id.index)
                },
                "the new members",
            );
            drop(seen.await);
            Ok(())
        }
        Ok(Err(RaftError::APIError(error))) => Err(match error {
            ClientWriteError::ForwardToLeader(forward) => forward.into(),
            ClientWriteError::LogEntryDiscarded(_) => Error::Timeout,
            // A precondition fails if another change comes between the two steps of this one.
            ClientWriteError::PreconditionFailed(_)
            | ClientWriteError::ChangeMembershipError(
                ChangeMembershipError::InProgress(_)
                | ChangeMembershipError::UncommittedLeaderLog(_),
            ) => Refusal::InProgress.into(),
            ClientWriteError::ChangeMembershipError(error) => {
                Refusal::Other(error.to_string()).into()
            }
        }),
    }
}

/// Transfers leadership to the voter with the most recent log, preferring one with a correct clock,
/// and waits until there is a new leader.
pub(super) async fn transfer_leadership(
    raft: &Raft,
    pace: RaftTiming,
    clocks: &Clocks,
) -> Result<NodeId, Error> {
    let myself = NodeId(*raft.node_id());
    let (voters, members) = (voters(raft), members(raft, pace));
    let successor = members
        .iter()
        .filter(|member| member.voter && member.node != myself && member.answers == Some(true))
        .min_by_key(|member| {
            let is_wrong = clocks.is_correct(&voters, member.node) == Some(false);
            (is_wrong, member.behind.unwrap_or(u64::MAX), member.node)
        });
    let Some(successor) = successor else {
        return Err(Refusal::LastVoter.into());
    };
    raft.trigger().transfer_leader(successor.node.0).await?;
    let wait = raft.wait(Some(TRANSFER_WITHIN));
    let changed = wait
        .metrics(
            |metrics| metrics.current_leader.is_some_and(|id| id != myself.0),
            "another leader",
        )
        .await;
    match changed {
        Ok(metrics) => {
            let leader = NodeId(metrics.current_leader.unwrap_or(successor.node.0));
            info!(%leader, "leadership transferred");
            Ok(leader)
        }
        Err(_) => Err(Error::Timeout),
    }
}

/// Timeout for a leadership transfer, which takes one or two round trips.
const TRANSFER_WITHIN: Duration = Duration::from_secs(2);

#[cfg(test)]
mod tests {
    use super::*;

    fn member(node: u64, voter: bool, answers: bool) -> Member {
        Member {
            node: NodeId(node),
            address: String::new(),
            voter,
            behind: Some(0),
            answers: Some(answers),
        }
    }

    #[test]
    fn a_voter_can_leave_only_if_the_rest_has_a_responding_majority() {
        let check = |answering: &[bool], node| {
            let members: Vec<Member> = (1..)
                .zip(answering)
                .map(|(id, &answers)| member(id, true, answers))
                .collect();
            check_quorum_without(&members, NodeId(node))
        };
        assert_eq!(check(&[true, true, true], 3), Ok(()));
        assert_eq!(check(&[true, true, false], 3), Ok(()));
        assert_eq!(
            check(&[true, true, false], 2),
            Err(Refusal::LosesQuorum {
                node: NodeId(2),
                alive: 1,
                needed: 2
            })
        );
        assert_eq!(check(&[true], 1), Err(Refusal::LastVoter));
    }
}
