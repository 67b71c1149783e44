//! Reads the node id and public key from a peer's certificate, which the TLS handshake has already verified.

use protocol::cluster::alpn::parse_peer_name;
use protocol::id::{ClusterId, NodeId};
use rustls::pki_types::CertificateDer;

/// An uncompressed P-256 point.
pub type PublicKey = [u8; 65];

/// The node and cluster in the first certificate of `chain`; `None` if it names none.
pub fn identify(chain: &[CertificateDer<'_>]) -> Option<(NodeId, ClusterId)> {
    let certificate = webpki::EndEntityCert::try_from(chain.first()?).ok()?;
    certificate.valid_dns_names().find_map(parse_peer_name)
}

/// The public key in the first certificate of `chain`.
pub fn public_key(chain: &[CertificateDer<'_>]) -> Option<PublicKey> {
    let certificate = webpki::EndEntityCert::try_from(chain.first()?).ok()?;
    // The key is the last field of its DER structure.
    certificate.subject_public_key_info().last_chunk().copied()
}
