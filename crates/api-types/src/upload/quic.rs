//! Pure: tells an HTTP client how to reach the node's QUIC endpoint.

use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};

use serde::{Deserialize, Serialize};

/// How to reach the node's QUIC endpoint.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Quic {
    /// UDP port. Use the host that this request was sent to, because the node might not know its
    /// public name or address.
    pub port: u16,
    /// The only address on which the node listens; `null` if it listens on all. Clients that sent
    /// this request over loopback have to use this address.
    #[cfg_attr(feature = "openapi", schema(value_type = Option<String>))]
    pub listens_on: Option<IpAddr>,
    /// Name in the node's certificate, to be sent in the TLS handshake.
    pub server_name: String,
    /// The cluster's CA certificate in PEM format. Clients should trust only this CA.
    pub authority_pem: String,
    /// Name of the node.
    pub node: Option<String>,
    /// The node's site.
    pub site: Option<String>,
    /// Lets the CLI download over QUIC for a day, with its usual credentials.
    pub download_ticket: Option<String>,
    /// The QUIC hosts and ports of the other nodes that accept the ticket.
    #[serde(default)]
    pub download_nodes: Vec<String>,
    /// The nodes' names by their IDs, such as `#2`. If uploads need a token, a node's status over
    /// QUIC has only the ID.
    #[serde(default)]
    pub names: BTreeMap<String, NodeName>,
}

/// The name and the site of a node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct NodeName {
    pub name: String,
    pub site: String,
}

impl Quic {
    /// The QUIC host and port for a client that reached the node over HTTP at `host`, as in a URL.
    pub fn address(&self, host: &str, is_loopback: bool) -> String {
        match self.listens_on {
            Some(ip) if is_loopback => SocketAddr::new(ip, self.port).to_string(),
            _ => format!("{host}:{}", self.port),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn local_clients_use_the_address_that_the_node_listens_on() {
        let mut quic = Quic {
            port: 7443,
            listens_on: Some([10, 0, 0, 2].into()),
            ..Quic::default()
        };
        assert_eq!(quic.address("localhost", true), "10.0.0.2:7443");
        // The client used an address that the node doesn't know, as with NAT.
        assert_eq!(quic.address("reels.example", false), "reels.example:7443");
        quic.listens_on = None;
        assert_eq!(quic.address("[::1]", true), "[::1]:7443");
    }
}
