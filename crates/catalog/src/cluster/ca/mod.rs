//! Pure: which nodes have the key of the certificate authority (CA), and the CA's rotation.
//!
//! Only certificates and hashes are stored here, never a private key. Each node polls
//! [`Catalog::next_ca_step`], so a rotation resumes after any crash.

use std::collections::{BTreeMap, BTreeSet};

use protocol::Record;
use protocol::cluster::ca::{FOUNDER, NewCa};
use protocol::id::{BlobHash, NodeId, ProjectId};
use protocol::time::Timestamp;

use super::node::{Node, Role};
use crate::Catalog;
use crate::access::audit_action::Action;
use crate::access::authorize::Authorization;
use crate::access::caller::Principal;
use crate::access::users::Permission;
use crate::context::Context;
use crate::limits::count;
use crate::outcome::{Rejection, Reply};
use crate::snapshot::Record;

/// A node reports whether it has the key of the CA that issued its certificate.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct HoldsCaKey {
    pub node: NodeId,
    pub holds: bool,
}

/// The commands of a rotation and of the HTTPS CA. Append only.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
#[repr(u8)]
pub enum CaCommand {
    /// Records the hash of a node's public key. It can't be changed afterwards.
    RecordKey {
        node: NodeId,
        key: BlobHash,
    } = 0,
    /// Starts a rotation, unless one is in progress.
    Rotate = 1,
    /// Proposes the new CA, whose key `node` has stored. The first proposal wins.
    Create {
        node: NodeId,
        ca: NewCa,
    } = 2,
    Confirm(Confirm) = 3,
    /// Begins the next stage if the current one is complete.
    Advance = 4,
    /// Replaces the HTTPS CA's certificate. The first proposal of the next revision wins.
    #[since(5)]
    SetHttps(HttpsCa) = 5,
}

/// The CA certificate that users import. It is stored so that all nodes offer the same bytes.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct HttpsCa {
    pub revision: u64,
    pub certificate_pem: String,
    /// The names that its constraints permit.
    pub names: Vec<String>,
}

/// A node has stored its part of a stage.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Record)]
pub struct Confirm {
    pub node: NodeId,
    pub stage: Stage,
    /// [`NewCa::id`] of the new CA.
    pub ca: BlobHash,
    /// Whether the node has the new CA's key.
    pub has_key: bool,
}

/// The stages of a rotation. Append only.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record)]
pub enum Stage {
    #[default]
    Idle = 0,
    /// A voter creates the new CA.
    Create = 1,
    /// Every node trusts the new CA too, and voters fetch its key.
    Trust = 2,
    /// Every node gets a certificate from the new CA.
    Reissue = 3,
    /// An administrator replaces the pool tokens, which pin the old CA.
    ReplaceTokens = 4,
    /// Every node stops trusting the old CA.
    Retire = 5,
}

impl Stage {
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Idle => "idle",
            Self::Create => "create",
            Self::Trust => "trust",
            Self::Reissue => "reissue",
            Self::ReplaceTokens => "replace_tokens",
            Self::Retire => "retire",
        }
    }
}

/// The next thing that a node has to do.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Step {
    RecordKey,
    /// Propose [`HoldsCaKey`].
    Report,
    Create,
    /// Do its part of this stage, and confirm it.
    Confirm(Stage),
    Advance,
    /// Fetch the key of the CA that issued its certificate.
    FetchKey,
}

/// The replicated state of the CA.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct CaState {
    pub stage: Stage,
    /// The CA of the latest rotation; `None` if the cluster has only had its first one.
    pub newest: Option<NewCa>,
    /// When the last rotation finished.
    pub rotated_at: Option<Timestamp>,
    /// The hash of each node's public key. A holder of the old CA key can forge a node's
    /// certificate, but not for this key.
    pub node_keys: BTreeMap<NodeId, BlobHash>,
    /// Each node's last [`HoldsCaKey`].
    pub holders: BTreeMap<NodeId, bool>,
    /// The nodes that have confirmed the stage, and whether they have the new key.
    pub confirmed: BTreeMap<NodeId, bool>,
    /// The number of removed voters and learners when `newest` was created.
    pub removed: u64,
    /// In [`Stage::ReplaceTokens`], the pool tokens that may pin the old CA.
    pub old_tokens: BTreeSet<BlobHash>,
    /// `None` until a node needs an HTTPS certificate from the cluster.
    #[since(5)]
    pub https: Option<HttpsCa>,
}

impl CaState {
    pub fn next_https_revision(&self) -> u64 {
        self.https
            .as_ref()
            .map_or(1, |ca| ca.revision.saturating_add(1))
    }

    /// The state with only the entries of `nodes`, for a worker without a replica.
    pub(super) fn subset(&self, nodes: &[NodeId]) -> Self {
        fn select<T: Copy>(all: &BTreeMap<NodeId, T>, nodes: &[NodeId]) -> BTreeMap<NodeId, T> {
            let entries = nodes.iter().filter_map(|id| Some((*id, *all.get(id)?)));
            entries.collect()
        }
        Self {
            newest: self.newest.clone(),
            node_keys: select(&self.node_keys, nodes),
            holders: select(&self.holders, nodes),
            confirmed: select(&self.confirmed, nodes),
            old_tokens: BTreeSet::new(),
            https: None,
            ..*self
        }
    }

    /// The snapshot record; there is none until format level 4 has changed the state.
    pub(crate) fn record(&self) -> Option<Record> {
        (*self != Self::default()).then(|| Record::Ca(self.clone()))
    }
}

impl Catalog {
    pub fn ca(&self) -> &CaState {
        &self.ca
    }

    /// The members that are known to have the current CA key.
    ///
    /// Nodes can't report this below format level 4. Until it reports, a node counts only if it
    /// created the cluster, or if the voter's join token that it used is still recorded.
    pub fn ca_key_holders(&self) -> BTreeSet<NodeId> {
        let tokens = self.tokens().filter(|token| token.role == Role::Voter);
        let joined: BTreeSet<NodeId> = tokens.filter_map(|it| Some(it.used_by?.node)).collect();
        let holds = |id: &NodeId| match self.ca.holders.get(id) {
            Some(holds) => *holds,
            None => *id == FOUNDER || joined.contains(id),
        };
        let members = self.permanent_members().map(|node| node.id);
        members.filter(holds).collect()
    }

    /// The members that may have the current CA key or the new one.
    pub fn ca_key_sources(&self) -> BTreeSet<NodeId> {
        let may_have_key = |node: &&Node| {
            node.role == Role::Voter || self.ca.confirmed.get(&node.id) == Some(&true)
        };
        let mut sources = self.ca_key_holders();
        sources.extend(
            self.permanent_members()
                .filter(may_have_key)
                .map(|it| it.id),
        );
        sources
    }

    /// Whether the peer that connected as `node` with the public key `key` can get a certificate,
    /// or with `needs_key`, a CA key.
    pub fn can_request_from_ca(&self, node: NodeId, key: &BlobHash, needs_key: bool) -> bool {
        let member = self.permanent_member_or_refuse(node);
        let is_genuine = match self.ca.node_keys.get(&node) {
            Some(recorded) => recorded == key,
            // Forging a certificate takes the key of the only CA, so there is nothing to gain.
            None => self.ca.newest.is_none(),
        };
        is_genuine && member.is_ok_and(|member| !needs_key || member.role == Role::Voter)
    }

    /// Whether `node` has to record `key` in place of a key that it has lost. Only the cluster's only
    /// voter can, because any other node can join again.
    pub fn has_outdated_key(&self, node: NodeId, key: &BlobHash) -> bool {
        let voters = self.permanent_members().filter(|it| it.role == Role::Voter);

        self.level.replaces_node_keys()
            && self.ca.node_keys.get(&node).is_some_and(|old| old != key)
            && voters.map(|voter| voter.id).eq([node])
    }

    /// The members that the current stage is waiting for.
    pub fn nodes_delaying_rotation(&self) -> Vec<&Node> {
        let members = self.permanent_members();
        if self.ca.stage == Stage::Create {
            let holders = self.ca_key_holders();
            return members.filter(|node| holders.contains(&node.id)).collect();
        }
        members.filter(|node| self.must_confirm(node)).collect()
    }

    /// The pool tokens that the current stage is waiting for, with the names of their pools.
    pub fn tokens_delaying_rotation(&self) -> Vec<(&str, BlobHash)> {
        let in_use = |hash: &BlobHash| {
            let pool = self.pool_of_token(hash)?;
            let has_workers = self.pool_workers().any(|worker| worker.token == *hash);
            let is_valid = !pool.tokens.get(hash)?.is_expired(self.at);
            (is_valid || has_workers).then_some((pool.name.as_str(), *hash))
        };
        self.ca.old_tokens.iter().filter_map(in_use).collect()
    }

    /// What node `id` has to do next. `has_key` is whether it has the key of the CA that issued its
    /// certificate.
    pub fn next_ca_step(&self, id: NodeId, has_key: bool) -> Option<Step> {
        let node = self.node(id).filter(|node| node.removed_at.is_none())?;
        let is_voter = node.role == Role::Voter;
        // This comes last, because it fails for as long as the key is lost.
        let fetch = (is_voter && !has_key).then_some(Step::FetchKey);
        let can_create = || has_key || self.ca_key_holders().is_empty();
        if !self.ca.node_keys.contains_key(&id) {
            Some(Step::RecordKey)
        } else if is_voter && self.next_ca_stage().is_some() {
            Some(Step::Advance)
        } else if self.must_confirm(node) {
            Some(Step::Confirm(self.ca.stage))
        } else if self.ca.holders.get(&id) != Some(&has_key) {
            Some(Step::Report)
        } else if is_voter && self.ca.stage == Stage::Create && can_create() {
            Some(Step::Create)
        } else {
            fetch
        }
    }

    fn must_confirm(&self, node: &Node) -> bool {
        let has_key = self.ca.confirmed.get(&node.id);
        match self.ca.stage {
            Stage::Trust if node.role == Role::Voter => has_key != Some(&true),
            Stage::Trust | Stage::Reissue | Stage::Retire => has_key.is_none(),
            Stage::Idle | Stage::Create | Stage::ReplaceTokens => false,
        }
    }

    fn next_ca_stage(&self) -> Option<Stage> {
        let next = match self.ca.stage {
            Stage::Idle | Stage::Create => return None,
            // The removed node may have the new key, or even its only copy.
            _ if self.removed_replicas() != self.ca.removed => return Some(Stage::Create),
            Stage::Trust => Stage::Reissue,
            Stage::Reissue => Stage::ReplaceTokens,
            Stage::ReplaceTokens => Stage::Retire,
            Stage::Retire => Stage::Idle,
        };
        let is_complete =
            self.nodes_delaying_rotation().is_empty() && self.tokens_delaying_rotation().is_empty();
        is_complete.then_some(next)
    }

    /// Counts learners too, because a voter becomes a learner just before it is removed.
    fn removed_replicas(&self) -> u64 {
        let removed = self.nodes().filter(|node| node.removed_at.is_some());
        count(removed.filter(|node| node.role != Role::Worker).count())
    }

    pub(super) fn report_ca_key(&mut self, report: HoldsCaKey) -> Result<Reply, Rejection> {
        self.permanent_member_or_refuse(report.node)?;
        if self.ca.holders.insert(report.node, report.holds) == Some(report.holds) {
            return Ok(Reply::Already);
        }
        Ok(Reply::Done)
    }

    pub(super) fn change_ca(
        &mut self,
        context: &mut Context,
        command: CaCommand,
    ) -> Result<Reply, Rejection> {
        match command {
            CaCommand::RecordKey { node, key }
                if !self.ca.node_keys.contains_key(&node) || self.has_outdated_key(node, &key) =>
            {
                self.permanent_member_or_refuse(node)?;
                self.ca.node_keys.insert(node, key);
            }
            CaCommand::Rotate if self.ca.stage == Stage::Idle => self.ca.stage = Stage::Create,
            CaCommand::Create { node, ca } if self.ca.stage == Stage::Create => {
                self.permanent_member_or_refuse(node)?;
                self.ca.removed = self.removed_replicas();
                self.ca.newest = Some(ca);
                self.ca.stage = Stage::Trust;
            }
            CaCommand::Confirm(confirm) => return self.confirm_ca_stage(confirm),
            CaCommand::Advance => match self.next_ca_stage() {
                Some(next) => self.begin_ca_stage(context, next),
                None => return Ok(Reply::Already),
            },
            CaCommand::SetHttps(ca) if ca.revision == self.ca.next_https_revision() => {
                self.ca.https = Some(ca);
            }
            CaCommand::RecordKey { .. }
            | CaCommand::SetHttps(_)
            | CaCommand::Rotate
            | CaCommand::Create { .. } => {
                return Ok(Reply::Already);
            }
        }
        Ok(Reply::Done)
    }

    fn confirm_ca_stage(&mut self, confirm: Confirm) -> Result<Reply, Rejection> {
        let node = self.permanent_member_or_refuse(confirm.node)?;
        let is_current = confirm.stage == self.ca.stage
            && self.ca.newest.as_ref().map(NewCa::id) == Some(confirm.ca);
        if !is_current || !self.must_confirm(&node) {
            return Ok(Reply::Already);
        }
        self.ca.confirmed.insert(node.id, confirm.has_key);
        Ok(Reply::Done)
    }

    fn begin_ca_stage(&mut self, context: &mut Context, stage: Stage) {
        let confirmed = std::mem::take(&mut self.ca.confirmed);
        self.ca.old_tokens.clear();
        self.ca.stage = stage;
        match stage {
            Stage::Reissue => self.ca.holders = confirmed,
            // Every node now creates tokens for the new CA.
            Stage::ReplaceTokens => {
                self.tokens.clear();
                let tokens = self.pools().flat_map(|pool| pool.tokens.keys().copied());
                let tokens: BTreeSet<BlobHash> = tokens.collect();
                self.ca.old_tokens = tokens;
            }
            Stage::Idle => {
                self.ca.rotated_at = Some(context.at);
                if self.has_users() {
                    let (act, action) = (Permission::Manage, Action::CaRetire);
                    let entry = Authorization::in_project(ProjectId::LIBRARY, act, action, "");
                    self.write_audit_log(context, Principal::CLUSTER, entry);
                }
            }
            Stage::Create | Stage::Trust | Stage::Retire => {}
        }
    }
}

#[cfg(test)]
mod tests;
