//! Pure: what the cluster would lose with a node, and whether the node can be removed.

use std::collections::BTreeSet;

use protocol::id::NodeId;
use protocol::safety::{CopyShortfall, NodeRemoval};

use super::node::Role;
use crate::Catalog;
use crate::limits::count;
use crate::outcome::Rejection;
use crate::rejection::Reason;

impl Catalog {
    /// Refuses to remove the last voter. Unless the node is lost, also refuses to remove the only
    /// copy of an original or of the CA key.
    pub fn check_removal(&self, id: NodeId, is_lost: bool) -> Result<(), Rejection> {
        let node = self.member_or_refuse(id)?;
        let sole = self.sole_copies(id);
        let voters = self.members().filter(|node| node.role == Role::Voter);
        let name = node.name.clone();
        if sole > 0 && !is_lost {
            let videos = count(sole);
            Err(Reason::OnlyCopy { name, videos }.into())
        } else if node.role == Role::Voter && voters.count() == 1 {
            let state = "the last voter; make another node a voter first";
            Err(Rejection::wrong_state(format!("node {name}"), state))
        } else if self.has_only_ca_key(id) && !is_lost {
            Err(Reason::OnlyCaKey { name }.into())
        } else {
            Ok(())
        }
    }

    /// Decides whether the configured copies, the CA key and the working pool tokens survive
    /// without `node`. Only then can a client say that it is drained, or that its data folder can
    /// be deleted.
    pub fn removal(&self, node: NodeId, is_online: &impl Fn(NodeId) -> bool) -> NodeRemoval {
        let mut removal = NodeRemoval::default();
        if !node.is_pool_worker() {
            let remains = |other: NodeId| other != node && is_online(other);
            self.check_copies_without(node, &remains, &mut removal);
            self.check_ca_key_without(node, &remains, &mut removal);
            self.check_pool_tokens_without(node, &mut removal);
            let own = self
                .archives()
                .filter(|it| it.is_used && it.nodes.iter().eq([&node]));
            removal.warnings.extend(own.map(|archive| {
                let name = &archive.name;
                format!(
                    "No other node can read the archive {name}. Give another node access to it."
                )
            }));
        }
        removal.is_safe = removal.warnings.is_empty();
        removal
    }

    /// Below format level 4, other nodes may have the key without being able to report it.
    fn has_only_ca_key(&self, node: NodeId) -> bool {
        self.level.manages_ca() && self.ca_key_holders() == BTreeSet::from([node])
    }

    fn check_copies_without(
        &self,
        node: NodeId,
        remains: &impl Fn(NodeId) -> bool,
        removal: &mut NodeRemoval,
    ) {
        let mut empty_sites = BTreeSet::new();
        for (holding, videos) in self.holdings() {
            let mut policy = self.policy(holding);
            let could_store = policy.nodes.remove(&node).is_some();
            let has_copy = holding.intact.contains(&node);
            let is_sole = holding.depends_on(node);
            if !(has_copy || is_sole || could_store || policy.draining.contains_key(&node)) {
                continue;
            }
            let found = self.assess_under(&policy, holding, remains);
            removal.shortfall = CopyShortfall::worst(removal.shortfall, found.shortfall);
            let mut lacks_copy = found.lasting < found.required;
            for site in found.missing_sites {
                if policy.nodes.values().any(|other| other == site) {
                    lacks_copy = true;
                } else if self.node(node).is_some_and(|node| node.site == site) {
                    empty_sites.insert(site);
                }
            }
            if is_sole || (has_copy && lacks_copy) {
                removal.originals_to_copy += count(videos.len());
            }
        }
        if removal.originals_to_copy > 0 {
            removal.is_pending = true;
            removal.warnings.push(match removal.originals_to_copy {
                1 => "1 of its originals lacks required copies on other online nodes.".to_owned(),
                many => {
                    format!("{many} of its originals lack required copies on other online nodes.")
                }
            });
        }
        removal.warnings.extend(removal.shortfall.map(|shortfall| {
            let copies = shortfall.with_reason();
            format!("Without it, originals have {copies}. Add a node, or lower `copies`.")
        }));
        removal.warnings.extend(empty_sites.iter().map(|site| {
            format!(
                "Without it, site {site} has no node for the copies that projects require there."
            )
        }));
    }

    fn check_ca_key_without(
        &self,
        node: NodeId,
        remains: &impl Fn(NodeId) -> bool,
        removal: &mut NodeRemoval,
    ) {
        let holders = self.ca_key_holders();
        removal.has_only_ca_key = self.has_only_ca_key(node);
        let is_elsewhere = !holders.is_empty() && !holders.contains(&node);
        if is_elsewhere || holders.iter().any(|holder| remains(*holder)) {
            return;
        }
        let is_certain = holders.contains(&node);
        let mut others = self.permanent_members();
        let has_receiver = others.any(|other| other.role == Role::Voter && remains(other.id));
        removal.is_pending |= is_certain && has_receiver;
        let warning = if is_certain {
            "No other online node has the CA key, which is needed to admit nodes and pool workers. It is `tls/authority.key` in this node's data folder, and the other voters fetch it while the node is an online member."
        } else {
            "No other node is known to have the CA key, which is needed to admit nodes and pool workers. Check that another voter has `tls/authority.key` in its data folder."
        };
        removal.warnings.push(warning.to_owned());
    }

    fn check_pool_tokens_without(&self, node: NodeId, removal: &mut NodeRemoval) {
        for pool in self.pools() {
            let mut tokens = pool.tokens.values();
            if tokens.any(|token| self.pool_token_needs(token, node)) {
                let name = &pool.name;
                removal.affected_pools.push(name.clone());
                removal.warnings.push(format!(
                    "A token of pool {name} is not known to list another voter, so new workers may be unable to join. Replace it with `reelmesh tokens create --pool {name}`, or start the workers with `--address`."
                ));
            }
        }
    }
}
