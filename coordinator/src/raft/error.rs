//! Errors from opening and using the replicated catalogue.

use std::io;
use std::path::{Path, PathBuf};

use protocol::id::{ClusterId, NodeId};

use catalog::Rejection;

use super::membership::Refusal;

/// Why a proposal failed.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The catalogue refused the command: nothing changed.
    #[error(transparent)]
    Rejected(#[from] Rejection),
    /// The request reached no leader: nothing changed.
    #[error("{}", not_leader(*leader))]
    NotLeader { leader: Option<NodeId> },
    /// It is unknown whether the command took effect.
    #[error("the cluster did not respond in time")]
    Timeout,
    #[error("the catalogue's storage failed: {0}")]
    Storage(String),
    #[error("the catalogue is closed")]
    Closed,
    /// The membership change was refused: nothing changed.
    #[error(transparent)]
    Membership(#[from] Refusal),
    /// The cluster has detected that this node lost entries that it had acknowledged.
    #[error(
        "{0}; move the data folder aside and join this machine as a new node, with a new join token"
    )]
    Quarantined(String),
}

impl Error {
    /// Copies the error for another proposer that is waiting for the same entry.
    pub(super) fn duplicate(&self) -> Self {
        match self {
            Self::Rejected(rejection) => Self::Rejected(rejection.clone()),
            Self::NotLeader { leader } => Self::NotLeader { leader: *leader },
            Self::Timeout => Self::Timeout,
            Self::Storage(why) => Self::Storage(why.clone()),
            Self::Closed => Self::Closed,
            Self::Membership(refusal) => Self::Membership(refusal.clone()),
            Self::Quarantined(why) => Self::Quarantined(why.clone()),
        }
    }
}

fn not_leader(leader: Option<NodeId>) -> String {
    match leader {
        Some(leader) => format!("this node is not the leader; the leader is node {leader}"),
        None => "changes are not possible because the cluster has no leader: a majority of its voters must be running and able to reach each other. If they are permanently lost, run `reelmesh cluster recover` on a remaining node for instructions".to_owned(),
    }
}

/// Why the catalogue cannot be opened.
#[derive(Debug, thiserror::Error)]
pub enum OpenError {
    #[error("cannot {doing} {}", path.display())]
    Io {
        doing: &'static str,
        path: PathBuf,
        source: io::Error,
    },
    #[error(
        "{} is in use by another process: stop the node that is using it, or give this node \
         another data folder",
        path.display()
    )]
    InUse { path: PathBuf },
    /// The stored data is damaged. Votes or log entries may be missing, so running with it could
    /// undo decisions of the cluster.
    #[error(
        "the catalogue in {} is damaged: {why}; this node cannot use it: \
         move the folder aside and join the cluster again as a new node, \
         or, if it is the only node, restore a backup",
        path.display()
    )]
    Damaged { path: PathBuf, why: String },
    /// A newer version wrote the data. Nothing was changed.
    #[error(
        "a newer version of Reelmesh wrote {}: {why}; run that version or a later one",
        path.display()
    )]
    Newer { path: PathBuf, why: String },
    #[error("{} belongs to node {found}, not to node {expected}", path.display())]
    ForeignNode {
        path: PathBuf,
        found: NodeId,
        expected: NodeId,
    },
    #[error("{} belongs to cluster {found}, not to cluster {expected}", path.display())]
    ForeignCluster {
        path: PathBuf,
        found: ClusterId,
        expected: ClusterId,
    },
    #[error("cannot start Raft: {0}")]
    Raft(String),
}

impl OpenError {
    pub(super) fn io(doing: &'static str, path: &Path) -> impl Fn(io::Error) -> Self {
        move |source| Self::Io {
            doing,
            path: path.to_owned(),
            source,
        }
    }

    pub(super) fn damaged(path: &Path, why: &dyn std::fmt::Display) -> Self {
        Self::Damaged {
            path: path.to_owned(),
            why: why.to_string(),
        }
    }
}
