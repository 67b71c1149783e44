//! Pure: HTTP bodies for rules by which edit proxies are made.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::id::{ProjectId, RuleId};
use crate::job::Priority;
use crate::time::Timestamp;

/// A rule that has an edit proxy made of each video that it concerns.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ProxyRule {
    pub id: RuleId,
    pub name: String,
    /// `null`: all projects but sealed ones.
    pub project: Option<ProjectId>,
    /// Which videos, by the filters of the library `q`, `tags`, `bin`, `card`, `camera`, `reel`, `shot`,
    /// `rate`, `hdr` and `bits`; all have to match.
    pub filter: BTreeMap<String, String>,
    pub preset: String,
    pub is_on: bool,
    /// Whether it concerns videos that were there before it.
    pub past: bool,
    /// Of its jobs in the queue.
    pub priority: Priority,
    pub created_at: Timestamp,
    /// Number of videos that it concerns now.
    pub videos: u64,
    /// Number of its edit proxies that are ready.
    pub ready: u64,
    /// Number of its edit proxies that are queued or being rendered.
    pub waiting: u64,
    /// Number of its edit proxies that failed.
    pub failed: u64,
    /// Why it finds nothing, such as a bin that does not exist any more.
    pub problem: Option<String>,
}

/// The rule to create.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct NewProxyRule {
    pub name: String,
    /// Left out: all projects but sealed ones, which only administrators may choose.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub project: Option<ProjectId>,
    /// Names in it are found in any case, and `*` stands for any letters.
    #[serde(default)]
    pub filter: BTreeMap<String, String>,
    /// Name of a preset; by default that of the project, or else `prores-proxy`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub preset: Option<String>,
    /// Whether it concerns videos that are there already; `POST /rules/estimate` says what that means.
    #[serde(default)]
    pub past: bool,
    /// `low`, the default: when nothing else has to be rendered; `normal`: in turn with the videos; `high`:
    /// before them.
    #[serde(default = "low")]
    pub priority: Priority,
}

const fn low() -> Priority {
    Priority::Low
}

/// The fields to change.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ProxyRuleChange {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub filter: Option<BTreeMap<String, String>>,
    /// With another preset, all edit proxies of the rule are made again. The old ones are deleted when the
    /// new ones are ready.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub preset: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub is_on: Option<bool>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub past: Option<bool>,
    /// Also of what waits already.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub priority: Option<Priority>,
}

/// What a rule would make of the videos that are there already.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ProxyRuleEstimate {
    /// Number of edit proxies.
    pub proxies: u64,
    /// Length of all of them.
    pub duration_ms: u64,
    /// Estimated size of all of them.
    pub size_bytes: u64,
}
