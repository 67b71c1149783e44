//! Pure: HTTP bodies for cluster membership.

pub mod node;
pub mod origin;

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::cluster::format_level::Level;
use crate::time::Timestamp;

/// The join token to create.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct CreateToken {
    /// Role of the node that joins: `voter`, `learner` or `worker`.
    pub role: String,
    /// Validity in seconds, at most 604800 (7 days).
    pub valid_for_s: u64,
}

/// A token with which one machine can join the cluster. Keep it secret until it is used.
#[derive(Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct JoinToken {
    pub token: String,
    pub role: String,
    pub expires_at: Timestamp,
}

impl fmt::Debug for JoinToken {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("JoinToken")
            .field("role", &self.role)
            .field("expires_at", &self.expires_at)
            .finish_non_exhaustive()
    }
}

/// The content of a `cluster.toml`: nodes, and settings of the whole cluster.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Apply {
    pub nodes: Vec<Machine>,
    /// Settings by key, with the same values as in `cluster.toml`, such as
    /// `"delivery.private": true` or `"limits.upload_size": "2TiB"`. Settings that are left out
    /// keep their value.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub settings: Option<BTreeMap<String, Value>>,
}

/// A node of the cluster, as configured.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Machine {
    pub name: String,
    pub site: String,
    /// `voter`, `learner` or `worker`.
    pub role: String,
    /// Host and port at which other nodes reach it.
    pub address: String,
}

/// The result of applying a configuration.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Applied {
    /// What was changed, and what the operator still has to do, in full sentences. Empty if the
    /// cluster already matched the configuration.
    pub sentences: Vec<String>,
    /// Whether settings were applied as well. Older nodes apply only `nodes`.
    #[serde(default)]
    pub compared_settings: bool,
}

/// Whether to drain a node.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Drain {
    /// `true`: the node gets no new work, and its originals are copied to other nodes. `false`: it
    /// works as usual.
    pub draining: bool,
}

/// The level of the cluster: the set of record layouts and rules that its nodes share. It rises after
/// an upgrade, and from then on older versions cannot read the data of the cluster.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ClusterLevel {
    pub level: Level,
    /// The next level; `null` if the program of the node that answers does not support it.
    pub next: Option<Level>,
    /// Since when all nodes support the next level; `null` if some do not.
    pub possible_since: Option<Timestamp>,
    /// When the next level begins by itself; `null` if it does not.
    pub begins_at: Option<Timestamp>,
    /// Nodes that prevent the next level.
    pub waits_for: Vec<Obstacle>,
}

/// Why a node prevents the next level.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Obstacle {
    pub node: String,
    /// Half a sentence, such as `north-1 runs 0.1.0, which does not support it`.
    pub why: String,
}
