//! Pure: on whose behalf a command is carried out.

use bincode::{Decode, Encode};
use protocol::cluster::format_level::Only;
use protocol::id::{BlobHash, GuestId, NodeId, PersonId, ProjectId, ShareId};

/// On whose behalf a command is proposed. There is no default: the node has every permission, so it
/// has to be named.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Caller {
    /// The node itself, or any client of a cluster that has no users.
    Node,
    /// A user, an API token, a guest, or a command on a node's machine.
    Client(By),
}

impl Caller {
    /// A command on the machine of `node`, or a folder that its configuration names.
    pub const fn machine(node: NodeId) -> Self {
        Self::Client(By {
            who: Who::Machine(node),
            project: ProjectId::LIBRARY,
        })
    }

    /// The same caller, creating things in `project`. `node` is the proposing node.
    #[must_use]
    pub fn in_project(self, node: NodeId, project: ProjectId) -> Self {
        match self {
            Self::Client(by) => Self::Client(By { project, ..by }),
            Self::Node if project == ProjectId::LIBRARY => Self::Node,
            Self::Node => Self::machine(node).in_project(node, project),
        }
    }

    /// The project in which this caller creates things.
    pub fn project(self) -> ProjectId {
        self.by().map_or(ProjectId::LIBRARY, |by| by.project)
    }

    /// The form in which the log stores the caller.
    pub const fn by(self) -> Option<By> {
        match self {
            Self::Node => None,
            Self::Client(by) => Some(by),
        }
    }
}

/// Who asked for a command, and where what it creates belongs. Commands of the nodes themselves have
/// none.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode)]
pub struct By {
    pub who: Who,
    /// Project of new uploads and bins.
    pub project: ProjectId,
}

/// Who asked for a change. Append only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Encode, Decode)]
#[repr(u8)]
pub enum Who {
    /// A person or a program, by the hash of its account; see `access`.
    Account(BlobHash) = 0,
    /// A command on the machine of this node, over its socket.
    Machine(NodeId) = 1,
    /// Somebody without an account, who has a link.
    Guest { share: ShareId, guest: GuestId } = 2,
}

impl Who {
    /// The cluster itself, in entries of the audit log that no caller asked for. No node has this id.
    pub const CLUSTER: Self = Self::Machine(NodeId(0));
}

/// Who wrote something. Append only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Encode, Decode)]
#[repr(u8)]
pub enum Writer {
    Person(PersonId) = 0,
    Guest(GuestId) = 1,
    /// An API token, by an id that survives a new secret.
    Token(Only<3, BlobHash>) = 2,
}
