//! Pure: the addresses in pool tokens, and whether a worker can still join at one of them.
//!
//! A token's text lists the voters from when it was created, and can't be changed afterwards.

use protocol::id::NodeId;

use super::PoolToken;
use crate::Catalog;
use crate::cluster::node::{Node, Role};

/// Number of voters that a token lists at most.
pub const TOKEN_ADDRESSES: usize = 5;

impl Catalog {
    pub(super) fn addresses_for_pool_token(&self) -> Vec<String> {
        if !self.level.stores_pool_addresses() {
            return Vec::new();
        }
        let voters = self
            .permanent_members()
            .filter(|node| node.role == Role::Voter && !node.address.is_empty());
        let addresses = voters.map(|node| node.address.clone());
        addresses.take(TOKEN_ADDRESSES).collect()
    }

    /// Why new workers can't reach the cluster with `token` alone, as a clause.
    pub fn pool_token_problem(&self, token: &PoolToken) -> Option<String> {
        let mut listed = self.members_in_token(token).into_iter();
        if token.is_expired(self.at()) || listed.any(|node| self.admits_workers(node)) {
            return None;
        }
        Some(if token.addresses.is_empty() {
            "it may list only nodes that are no longer voters".to_owned()
        } else {
            let addresses = token.addresses.join(", ");
            format!("it lists only addresses that no voter has any more ({addresses})")
        })
    }

    /// Whether `token` lists `node`, and no other node that admits workers.
    pub(crate) fn pool_token_needs(&self, token: &PoolToken, node: NodeId) -> bool {
        let listed = self.members_in_token(token);
        let mut others = listed.iter().filter(|other| other.id != node);
        !token.is_expired(self.at())
            && listed.iter().any(|member| member.id == node)
            && !others.any(|other| self.admits_workers(other))
    }

    /// The members at the addresses in `token`. If those weren't recorded, only the oldest node at
    /// the time is assumed to be among them.
    fn members_in_token(&self, token: &PoolToken) -> Vec<&Node> {
        let oldest = self.nodes.values().find(|node| {
            node.role != Role::Worker && node.removed_at.is_none_or(|at| at >= token.created_at)
        });
        let is_listed = |node: &&Node| {
            if token.addresses.is_empty() {
                oldest.is_some_and(|oldest| oldest.address == node.address)
            } else {
                token.addresses.contains(&node.address)
            }
        };
        self.permanent_members().filter(is_listed).collect()
    }

    fn admits_workers(&self, node: &Node) -> bool {
        node.role == Role::Voter || self.ca_key_holders().contains(&node.id)
    }
}
