//! Pure: node records as announced by the nodes.

use protocol::Record;
use protocol::cluster::NAME_MAX_BYTES;
use protocol::format_level::Version;
use protocol::id::NodeId;
use protocol::time::Timestamp;

use crate::Catalog;
use crate::context::Context;
use crate::limits::{self, count};
use crate::outcome::{Rejection, Reply};
use crate::rejection::Reason;

/// Maximum number of encoders that a node may announce.
const ENCODERS_MAX: usize = 64;
/// Maximum length of the sandbox description in bytes.
const SANDBOX_MAX_BYTES: usize = 512;
/// Maximum length of an address in bytes.
const ADDRESS_MAX_BYTES: usize = 255;

/// A node of the cluster. Its load and free disk space are not replicated; the node sends them in
/// its status reports.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct Node {
    pub id: NodeId,
    pub name: String,
    pub site: String,
    pub role: Role,
    /// Version of its binary and the format levels it supports; see [`Version`].
    pub version: String,
    /// Maximum number of concurrent jobs.
    pub slots: u16,
    pub cpu_cores: u16,
    /// Encoders that passed a test encode; empty if the node cannot render.
    pub encoders: Vec<String>,
    /// Sandbox state of its workers: `full`, or a description of the missing protections.
    pub sandbox: String,
    /// Address for connections from other nodes; empty if not announced.
    pub address: String,
    /// Whether the node is being drained, so that it receives no new work.
    pub draining: bool,
    /// Time of the last announcement, set by `apply`.
    pub announced_at: Timestamp,
    /// When it was removed. The record is kept, so that its id is never reused.
    pub removed_at: Option<Timestamp>,
    /// Whether the node has no replica of the catalogue and knows only its own work.
    #[since(2)]
    pub no_replica: bool,
    /// The process that announced it last; only for a permanent worker without a replica.
    #[since(3)]
    pub instance: Option<Instance>,
    /// Address of its web UI; empty if it serves none, or hasn't announced it.
    #[since(5)]
    pub url: String,
    /// Whether it joined with a join secret. The cluster sets this; a node can't announce it.
    #[since(5)]
    pub joined_by_secret: bool,
}

/// Identifies one run of a node's process, which tells apart machines that have the same keys.
/// Earlier starts sort first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Record)]
pub struct Instance {
    pub started_at: Timestamp,
    /// Random number drawn at each start.
    pub nonce: u64,
}

impl Node {
    /// The `sandbox` that a node announces until it has tested its encoders. Released nodes send
    /// this value, so it can't change.
    pub const SANDBOX_UNTESTED: &str = "not known yet";

    /// The record of an admitted machine that has not announced itself yet.
    pub(crate) fn admitted(id: NodeId, role: Role, at: Timestamp) -> Self {
        Self {
            id,
            role,
            slots: 0,
            cpu_cores: 0,
            announced_at: at,
            ..Default::default()
        }
    }

    /// Version of its binary and the format levels it supports.
    pub fn version(&self) -> Version {
        Version::from(self.version.as_str())
    }

    /// Whether the scheduler can assign work to it, as far as the catalogue knows.
    pub fn renders(&self) -> bool {
        self.removed_at.is_none() && !self.draining && self.slots > 0 && !self.encoders.is_empty()
    }

    /// Whether it has yet to announce the result of its encoder test.
    pub fn is_starting(&self) -> bool {
        self.encoders.is_empty()
            && (self.sandbox.is_empty() || self.sandbox == Self::SANDBOX_UNTESTED)
    }

    /// Truncates texts and lists to their limits.
    pub(crate) fn bound(&mut self) {
        limits::cut(&mut self.name, NAME_MAX_BYTES);
        limits::cut(&mut self.site, NAME_MAX_BYTES);
        limits::cut(&mut self.version, NAME_MAX_BYTES);
        limits::cut(&mut self.sandbox, SANDBOX_MAX_BYTES);
        limits::cut(&mut self.address, ADDRESS_MAX_BYTES);
        limits::cut(&mut self.url, ADDRESS_MAX_BYTES);
        self.encoders.truncate(ENCODERS_MAX);
        for encoder in &mut self.encoders {
            limits::cut(encoder, NAME_MAX_BYTES);
        }
    }
}

/// Raft role of a node. Append only.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Record)]
pub enum Role {
    Voter = 0,
    /// Replicates the catalogue without a vote.
    Learner = 1,
    /// Renders only, without a replica.
    #[default]
    Worker = 2,
}

impl Role {
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Voter => "voter",
            Self::Learner => "learner",
            Self::Worker => "worker",
        }
    }
}

impl Catalog {
    /// Refuses a new permanent node if the cluster is at its limit.
    pub(crate) fn check_room_for_node(&self) -> Result<(), Rejection> {
        let nodes = if self.level.ignores_removed_nodes() {
            self.permanent_members().count()
        } else {
            self.nodes.len()
        };
        limits::at_most(
            "the number of nodes",
            count(nodes + 1),
            count(limits::NODES_MAX),
        )
    }

    /// Stores a node's announcement. The role and drain state of a known node are managed by the
    /// cluster and stay unchanged.
    pub(crate) fn announce_node(
        &mut self,
        context: &mut Context,
        mut node: Node,
    ) -> Result<Reply, Rejection> {
        if node.id.is_pool_worker() {
            return self.announce_worker(context, node);
        }
        self.check_name(&node.name, Some(node.id))?;
        node.removed_at = None;
        match self.nodes.get(&node.id) {
            Some(known) if known.removed_at.is_some() => {
                return Err(Reason::NodeRemoved(node.id).into());
            }
            // Under the name of a voter that hasn't joined, the next `apply` would promote it.
            Some(known)
                if known.joined_by_secret
                    && known.role == Role::Worker
                    && known.name != node.name =>
            {
                return Err(Rejection::Denied(format!(
                    "the worker {} joined with a join secret, so it can't change its name; restore the name, or remove the node and join again",
                    known.name
                )));
            }
            Some(known) => {
                self.check_worker_rename(known, &node.name)?;
                node.role = known.role;
                node.joined_by_secret = known.joined_by_secret;
                node.draining = known.draining;
                if node.address.is_empty() {
                    node.address.clone_from(&known.address);
                }
            }
            None => self.check_room_for_node()?,
        }
        node.bound();
        node.announced_at = context.at;
        self.clear_all_strikes(node.id);
        self.put_node(context, node);
        Ok(Reply::Done)
    }
}
