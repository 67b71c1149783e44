//! Pure: HTTP bodies for sites and their network links.

use protocol::time::Timestamp;
use serde::{Deserialize, Serialize};

/// The responding node's connection to the rest of the cluster.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Connection {
    /// Name of the responding node.
    pub node: String,
    /// Its site.
    pub site: String,
    /// Whether it can reach a majority of the voters, which every edit needs.
    pub connected: bool,
    /// When it lost the majority; `null` while it is connected.
    pub since: Option<Timestamp>,
    /// The other sites at which no voter or learner responds.
    pub unreachable_sites: Vec<UnreachableSite>,
    /// Whether it accepts uploads.
    pub accepts_uploads: bool,
    /// When it stops serving users unless it reconnects; `null` while it is connected, and in a
    /// cluster without users.
    pub access_until: Option<Timestamp>,
    /// Number of the caller's visible uploads that are not in the catalogue yet.
    pub waiting_to_sync: u64,
}

/// A site at which no voter or learner responds.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct UnreachableSite {
    pub name: String,
    /// When one of its nodes last responded; `null` if that isn't known.
    pub since: Option<Timestamp>,
}

/// A site and its link to the other sites, as the responding node sees it.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Site {
    pub name: String,
    /// Whether the responding node is at this site.
    pub is_local: bool,
    /// Number of permanent nodes.
    pub nodes: u32,
    pub nodes_online: u32,
    /// Whether any of its nodes responds.
    pub reachable: bool,
    /// When one of its nodes last responded; `null` while it is reachable, or if that isn't known.
    pub unreachable_since: Option<Timestamp>,
    /// Round-trip time to its nearest node in microseconds; `null` if it is local or unreachable.
    pub rtt_us: Option<u32>,
    /// The time zone of its bandwidth schedule.
    pub time_zone: String,
    /// The bandwidth limit that applies now, in each direction; `null` if there is none.
    pub limit_bytes_per_s: Option<u64>,
    /// Current traffic to other sites and to the origin.
    pub sent_bytes_per_s: u64,
    /// Current traffic from other sites and from the origin.
    pub received_bytes_per_s: u64,
    /// Data that its nodes have yet to send over the link.
    pub to_send: Backlog,
    /// Data that its nodes have yet to receive over the link.
    pub to_receive: Backlog,
    /// Estimated time to transfer the backlog, following the bandwidth schedule; `null` if there is
    /// no backlog, the site is unreachable or its speed isn't known yet.
    pub seconds_left: Option<u64>,
    /// Number of uploads at this site that are not in the catalogue yet.
    pub waiting_to_sync: u64,
    /// The nodes at other sites through which its rendered files go to and from the origin. Empty if
    /// it accesses the origin itself.
    pub origin_through: Vec<String>,
}

/// Data that is queued for a site's link, in one direction.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Backlog {
    pub originals_bytes: u64,
    /// Renditions, edit proxies and other rendered files.
    pub renditions_bytes: u64,
}
