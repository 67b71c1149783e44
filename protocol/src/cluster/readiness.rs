//! Pure: the body of `/readyz`.

use serde::{Deserialize, Serialize};

/// Whether a node should get requests, and if not, why.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct Readiness {
    pub ready: bool,
    /// Why the node is not ready, as whole sentences; empty when ready.
    pub reasons: Vec<String>,
    /// The code of the first reason, if it has one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub code: Option<ReasonCode>,
    /// Problems that do not keep the node from serving, as whole sentences.
    pub warnings: Vec<String>,
    /// The IDs of the GPUs that the node has disabled.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub disabled_gpus: Vec<String>,
    /// The address at which users open the web UI. Only clients on loopback get it, and only if it
    /// is better than their own.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub page_url: Option<String>,
}

/// A reason that explains why a node sees no leader.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ReasonCode {
    /// The node is no longer a member, so its view of the other nodes is outdated.
    Rejected,
    DiskFull,
    /// A code of a newer version.
    #[serde(other)]
    Unknown,
}

impl Readiness {
    /// The sentence for [`Self::code`].
    pub fn coded_reason(&self) -> Option<&str> {
        let first = self.reasons.first().map(String::as_str);
        first.filter(|_| self.code.is_some())
    }

    /// The node's explanation, if it is no longer a member.
    pub fn rejection(&self) -> Option<&str> {
        self.coded_reason()
            .filter(|_| self.code == Some(ReasonCode::Rejected))
    }
}
