//! Errors from opening and using the replicated catalogue.

use std::io;
use std::path::{Path, PathBuf};

use protocol::id::{ClusterId, NodeId};

use catalog::Rejection;

use super::membership::Refusal;
use super::storage::files;

/// Why changes are refused while the disk is full, as a clause.
pub const DISK_FULL: &str = "the data disk of this node is full. Free up space, and the node will resume automatically. No acknowledged changes were lost";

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
    #[error("{}", storage_failed(.0))]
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
    /// Whether Raft has stopped because the disk is full.
    pub fn is_disk_full(&self) -> bool {
        matches!(self, Self::Storage(why) if means_disk_full(why))
    }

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

/// Inspects the text, because openraft keeps nothing else of a storage error.
pub(super) fn means_disk_full(text: &str) -> bool {
    [DISK_FULL, "No space left on device", "(os error 122)"]
        .iter()
        .any(|phrase| text.contains(phrase))
}

fn storage_failed(why: &str) -> String {
    if means_disk_full(why) {
        return DISK_FULL.to_owned();
    }
    format!("the catalogue's storage failed: {}", without_debug(why))
}

/// Removes the Rust debug output that openraft and sled add to an IO error.
fn without_debug(mut text: &str) -> String {
    // openraft: `when Write Log(LogId { .. }): std::io::error::Error: MESSAGE`, possibly nested.
    while text.starts_with("when ") {
        let mut depth = 0_i32;
        let end = text.find(|letter: char| {
            depth +=
                i32::from(matches!(letter, '(' | '{')) - i32::from(matches!(letter, ')' | '}'));
            letter == ':' && depth == 0
        });
        let Some(end) = end else { break };
        text = text[end + 1..].trim_start();
        text = text.trim_start_matches("std::io::error::Error: ");
    }
    // sled: `Os { code: 5, kind: Other, message: "MESSAGE" }`.
    let parts = text.split_once("Os { code").and_then(|(before, rest)| {
        let (message, after) = rest.split_once("message: \"")?.1.split_once("\" }")?;
        Some(format!("{before}{message}{after}"))
    });
    parts.unwrap_or_else(|| text.to_owned())
}

fn not_leader(leader: Option<NodeId>) -> String {
    match leader {
        Some(leader) => format!("this node is not the leader; the leader is node {leader}"),
        None => "changes are not possible because the cluster has no leader: a majority of its voters must be running and able to reach each other. If this lasts, the node's /readyz has more advice".to_owned(),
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
    #[error("cannot start Raft: {}", without_debug(.0))]
    Raft(String),
}

impl OpenError {
    /// Whether opening can succeed once the disk has free space.
    pub fn is_disk_full(&self) -> bool {
        match self {
            Self::Io { source, .. } => files::is_full(source),
            Self::Raft(why) => means_disk_full(why),
            _ => false,
        }
    }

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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn storage_errors_have_no_debug_output() {
        let shown = |why: &str| Error::Storage(why.to_owned()).to_string();
        let nested = r#"when Write Log(LogId { term: 1, index: 7 }): std::io::error::Error: /d/raft cannot be written (Os { code: 5, kind: Other, message: "Input/output error" }); check its disk"#;
        assert_eq!(
            shown(nested),
            "the catalogue's storage failed: /d/raft cannot be written (Input/output error); check its disk"
        );
        let full = "when Write Logs: No space left on device (os error 28)";
        assert_eq!(shown(full), DISK_FULL);
    }
}
