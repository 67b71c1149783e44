//! Pure: protocol names for the TLS handshake (RFC 7301, ALPN).
//!
//! All protocols share one QUIC port. Each name ends with the format [`FormatLevel`] of the messages, as
//! in `reelmesh-blob/7`. Both sides offer their newest level and the one before, so a connection
//! uses the newest level that both support, regardless of the cluster's level.

use crate::format_level::FormatLevel;
use crate::id::{ClusterId, NodeId};

/// A protocol between nodes, or between a client and a node.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Protocol(&'static str);

/// Uploads from clients.
pub const UPLOAD: Protocol = Protocol("reelmesh-upload");
/// Downloads by clients.
pub const DOWNLOAD: Protocol = Protocol("reelmesh-download");
/// Transfer of originals and results between nodes.
pub const BLOB: Protocol = Protocol("reelmesh-blob");
/// Copies of upload chunks between nodes.
pub const SPOOL: Protocol = Protocol("reelmesh-spool");
/// Raft between nodes.
pub const RAFT: Protocol = Protocol("reelmesh-raft");
/// Status reports of nodes to the leader.
pub const VITALS: Protocol = Protocol("reelmesh-vitals");
/// Job logs, read from the node that ran the attempt.
pub const LOG: Protocol = Protocol("reelmesh-log");
/// Results and job logs that pool workers hand over to other nodes.
pub const RESULT: Protocol = Protocol("reelmesh-result");
/// Uploads and sessions that are waiting to sync, between the nodes of a disconnected site.
pub const OFFLINE: Protocol = Protocol("reelmesh-offline");
/// Renditions that another node at the same site stores.
pub const RENDITION: Protocol = Protocol("reelmesh-rendition");
/// The origin, for nodes that have no access of their own.
pub const ORIGIN: Protocol = Protocol("reelmesh-origin");
/// Shares of a site's bandwidth limit.
pub const BANDWIDTH: Protocol = Protocol("reelmesh-bandwidth");
/// Requests to verify a copy of an original.
pub const VERIFY: Protocol = Protocol("reelmesh-verify");
/// Users' requests to verify and repair copies of originals.
pub const CHECK: Protocol = Protocol("reelmesh-check");
/// Requests of nodes for the CA key or for a new certificate.
pub const CA: Protocol = Protocol("reelmesh-ca");
/// Requests of new machines for the configuration file.
pub const CONFIG: Protocol = Protocol("reelmesh-config");
/// Requests of new machines to join the cluster.
pub const JOIN: Protocol = Protocol("reelmesh-join");

impl Protocol {
    /// The protocol's ALPN names in order of preference, newest format level first.
    pub fn names(self) -> Vec<Vec<u8>> {
        [FormatLevel::NEWEST, FormatLevel::PREVIOUS]
            .map(|level| format!("{}/{level}", self.0).into_bytes())
            .into()
    }
}

/// The format level of the messages on a connection with the ALPN name `name`.
pub fn level_of(name: &[u8]) -> FormatLevel {
    let name = str::from_utf8(name).unwrap_or_default();
    let number = name
        .rsplit_once('/')
        .and_then(|(_, number)| number.parse().ok());
    number.map_or(FormatLevel::FIRST, FormatLevel::new)
}

/// The name in every node's certificate, which is signed by the cluster's CA.
pub const SERVER_NAME: &str = "reelmesh.internal";

/// The name in the certificate of one node of one cluster, which its peers verify.
pub fn peer_name(node: NodeId, cluster: ClusterId) -> String {
    format!("n{node}.{cluster}.{SERVER_NAME}")
}

/// Parses a certificate name into node and cluster.
pub fn parse_peer_name(name: &str) -> Option<(NodeId, ClusterId)> {
    let name = name.strip_suffix(SERVER_NAME)?.strip_suffix('.')?;
    let (node, cluster) = name.strip_prefix('n')?.split_once('.')?;
    Some((NodeId(node.parse().ok()?), cluster.parse().ok()?))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::time::Timestamp;

    #[test]
    fn only_the_last_two_levels_have_a_name() {
        let names = BLOB.names();
        assert_eq!(names, [b"reelmesh-blob/7", b"reelmesh-blob/6"]);
        assert_eq!(level_of(&names[0]), FormatLevel::NEWEST);
        assert_eq!(level_of(b"h3"), FormatLevel::FIRST);
    }

    #[test]
    fn certificate_names_round_trip() {
        let cluster = ClusterId::derived(Timestamp::from_millis(1), 2, 3);
        let name = peer_name(NodeId(7), cluster);
        assert_eq!(parse_peer_name(&name), Some((NodeId(7), cluster)));
        assert_eq!(parse_peer_name(SERVER_NAME), None);
        assert_eq!(parse_peer_name("n7.x.reelmesh.internal"), None);
    }
}
