//! Pure: HTTP bodies for cluster membership.

pub mod ca;
pub mod node;
pub mod origin;
pub mod pool;
pub mod site;

use std::collections::BTreeMap;
use std::fmt;

use protocol::format_level::FormatLevel;
use protocol::time::Timestamp;
use serde::{Deserialize, Serialize};
use serde_json::Value;

/// The join token to create.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct CreateToken {
    /// Role of the node that joins: `voter`, `learner` or `worker`.
    pub role: String,
    /// How long the token is valid, in seconds. At most 604800 (7 days).
    pub valid_for_s: u64,
}

/// A token that lets one machine join the cluster. Keep it secret until it is used.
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

/// A join token that is neither used nor expired.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct UnusedJoinToken {
    /// Identifies the token, and is not a secret.
    pub id: String,
    /// Role of the node that joins: `voter`, `learner` or `worker`.
    pub role: String,
    pub expires_at: Timestamp,
}

/// The content of a `cluster.toml`: the nodes and the cluster-wide settings.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Apply {
    pub nodes: Vec<Machine>,
    /// Settings by key, with the same values as in `cluster.toml`, such as
    /// `"delivery.private": true` or `"limits.upload_size": "2TiB"`. Settings that are left out
    /// keep their value.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub settings: Option<BTreeMap<String, Value>>,
    /// The keys in `settings` that have their default only because the file omits them. The request
    /// is refused if one of them would loosen a security or retention setting.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub omitted: Vec<String>,
    /// Names of removed nodes that can join again with a join secret.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub readmit: Vec<String>,
    /// Whether the file has no `[[node]]` section, so that `nodes` has only the default node. Such a
    /// file is valid for a cluster of one node, whatever its name.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_default_node: bool,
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
    /// Full sentences that describe the changes made and any steps left for the operator. Empty if
    /// the cluster already matched the configuration.
    pub sentences: Vec<String>,
    /// A full sentence for each security or retention setting that the configuration loosens.
    pub warnings: Vec<String>,
    /// For each online node, hashes of the settings that it read when it started, by key; `null` if
    /// its version doesn't report them. `reelmesh apply` uses them to name the nodes to restart.
    pub started_with: BTreeMap<String, Option<BTreeMap<String, u32>>>,
    /// Always `true`. The CLI of 0.4.0 needs this and `announces_urls` during a rolling upgrade.
    pub compared_settings: bool,
    /// Always `true`.
    pub announces_urls: bool,
}

/// Whether to drain a node.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Drain {
    /// `true`: the node gets no new work, and its originals are copied to other nodes. `false`: it
    /// works as usual.
    pub draining: bool,
}

/// The cluster's format level: the record layouts and rules that all its nodes share. It is raised
/// after an upgrade, and from then on older versions can't read the cluster's data.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ClusterLevel {
    pub level: FormatLevel,
    /// The next format level; `null` if the responding node doesn't support it.
    pub next: Option<FormatLevel>,
    /// The time since which all nodes have supported the next format level; `null` if some don't.
    pub possible_since: Option<Timestamp>,
    /// When the format level will be raised automatically; `null` if that isn't scheduled.
    pub begins_at: Option<Timestamp>,
    /// The nodes that block the next format level.
    pub waits_for: Vec<Obstacle>,
}

/// A node that blocks the next format level, and the reason.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Obstacle {
    pub node: String,
    /// The reason as a clause, such as `north-1 runs 0.1.0, which does not support it`.
    pub why: String,
}
