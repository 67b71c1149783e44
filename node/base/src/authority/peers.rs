//! Reads the node id from a peer's certificate, which the TLS handshake has already verified.

use protocol::cluster::alpn::parse_peer_name;
use protocol::id::{ClusterId, NodeId};
use rustls::pki_types::CertificateDer;

/// The node and cluster in the first certificate of `chain`; `None` if it names none.
pub fn identify(chain: &[CertificateDer<'_>]) -> Option<(NodeId, ClusterId)> {
    let certificate = webpki::EndEntityCert::try_from(chain.first()?).ok()?;
    certificate.valid_dns_names().find_map(parse_peer_name)
}
