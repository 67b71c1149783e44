//! Pure: alerts, which `monitoring/alerts.json` defines, and the conditions that raise them.

use serde::{Deserialize, Serialize};

use crate::Record;
use crate::time::Timestamp;

/// The condition of an alert, while it holds.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize)]
pub struct Condition {
    pub name: String,
    /// See [`Alert::subject`].
    pub subject: String,
    /// The count or size in the alert's summary.
    pub value: u64,
    /// The cause as a clause, if it is known.
    pub cause: Option<String>,
}

/// A problem that needs an administrator.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Alert {
    /// The name of the Prometheus rule, such as `ReelmeshDiskLow`. New names may be added.
    pub name: String,
    /// The node, archive or kind of work that is affected; empty for the whole cluster.
    pub subject: String,
    /// `warning` or `critical`.
    pub severity: String,
    /// What is wrong, in full sentences.
    pub summary: String,
    /// What to do, in full sentences.
    pub advice: String,
    /// When the problem was first seen.
    pub since: Timestamp,
}
