//! Contents of the cluster's certificates.

use protocol::cluster::alpn::peer_name;
use protocol::id::{ClusterId, NodeId};
use rcgen::{
    BasicConstraints, CertificateParams, DnType, ExtendedKeyUsagePurpose, IsCa, KeyUsagePurpose,
    PublicKeyData, SignatureAlgorithm,
};
use rustls::pki_types::CertificateDer;

use super::Error;

/// Certificates outlive the machines of the cluster: access ends by removing a node, not by expiry.
const NOT_AFTER_YEAR: i32 = 2126;

/// The cluster's id is derived from the certificate of its first CA.
pub(super) fn cluster_of(authority: &CertificateDer<'_>) -> ClusterId {
    let hash = blake3::derive_key("reelmesh 2026 cluster id v1", authority);
    let bytes = *hash.first_chunk().expect("32 bytes have a first 16");
    ClusterId::from_uuid(uuid::Builder::from_custom_bytes(bytes).into_uuid())
}

/// Contents of the CA certificate. The name must never change: it is also the issuer in every
/// node's certificate.
pub(super) fn authority_params() -> Result<CertificateParams, Error> {
    let mut params = CertificateParams::new(Vec::new())?;
    params.not_after = rcgen::date_time_ymd(NOT_AFTER_YEAR, 1, 1);
    params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
    params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
    params
        .distinguished_name
        .push(DnType::CommonName, "Reelmesh cluster authority");
    Ok(params)
}

/// Contents of a node's certificate.
pub(super) fn node_params(node: NodeId, cluster: ClusterId) -> Result<CertificateParams, Error> {
    let mut names = vec![peer_name(node, cluster)];
    let mut usages = vec![ExtendedKeyUsagePurpose::ClientAuth];
    // A pool worker must not be able to pose as a node to clients or to machines that join.
    if !node.is_pool_worker() {
        names.insert(0, protocol::cluster::alpn::SERVER_NAME.to_owned());
        usages.insert(0, ExtendedKeyUsagePurpose::ServerAuth);
    }
    let mut params = CertificateParams::new(names)?;
    params.not_after = rcgen::date_time_ymd(NOT_AFTER_YEAR, 1, 1);
    params.extended_key_usages = usages;
    params
        .distinguished_name
        .push(DnType::CommonName, format!("Reelmesh node {node}"));
    Ok(params)
}

/// Checks that a certificate can be issued for this key.
///
/// # Errors
/// The key is not an uncompressed P-256 point.
pub fn check_public_key(public_key: &[u8]) -> Result<(), Error> {
    // Uncompressed: a tag byte and two coordinates of 32 bytes.
    if public_key.len() == 65 && public_key[0] == 4 {
        Ok(())
    } else {
        Err(Error::PublicKey)
    }
}

/// A public key that was received over the network.
pub(super) struct UntrustedKey<'a>(pub(super) &'a [u8]);

impl PublicKeyData for UntrustedKey<'_> {
    fn der_bytes(&self) -> &[u8] {
        self.0
    }

    fn algorithm(&self) -> &'static SignatureAlgorithm {
        &rcgen::PKCS_ECDSA_P256_SHA256
    }
}
