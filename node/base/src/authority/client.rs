//! TLS configurations of clients, which trust the CA of one cluster.

use std::sync::Arc;

use protocol::id::BlobHash;
use rustls::client::WebPkiServerVerifier;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::version::TLS13;
use rustls::{ClientConfig, DigitallySignedStruct, RootCertStore, SignatureScheme};

use super::credentials::{Certificate, roots};
use super::{Error, provider};

/// TLS configuration of a client that trusts only the CAs in `authority_pem`.
///
/// # Errors
/// The text contains no certificate.
pub fn client_config(authority_pem: &str, alpn: Vec<Vec<u8>>) -> Result<ClientConfig, Error> {
    let trusted = Certificate::all(authority_pem).map_err(Error::Given)?;
    let mut config = ClientConfig::builder_with_provider(provider())
        .with_protocol_versions(&[&TLS13])?
        .with_root_certificates(roots(&trusted)?)
        .with_no_client_auth();
    config.alpn_protocols = alpn;
    Ok(config)
}

/// TLS configuration of a joining machine, which knows only the hash of the CA certificate, from
/// its token.
///
/// # Errors
/// rustls rejects the configuration.
pub fn pinned_config(authority: BlobHash, alpn: Vec<Vec<u8>>) -> Result<ClientConfig, Error> {
    joining_config(Some(authority), alpn)
}

/// TLS configuration that accepts any certificate. The caller must authenticate the session with a
/// join secret before it trusts the server.
///
/// # Errors
/// rustls rejects the configuration.
pub fn unverified_config(alpn: Vec<Vec<u8>>) -> Result<ClientConfig, Error> {
    joining_config(None, alpn)
}

fn joining_config(authority: Option<BlobHash>, alpn: Vec<Vec<u8>>) -> Result<ClientConfig, Error> {
    let mut config = ClientConfig::builder_with_provider(provider())
        .with_protocol_versions(&[&TLS13])?
        .dangerous()
        .with_custom_certificate_verifier(Arc::new(PinnedAuthority { hash: authority }))
        .with_no_client_auth();
    config.alpn_protocols = alpn;
    Ok(config)
}

/// Trusts the CA certificate that the server sends if it has the expected hash, and then verifies
/// the chain as usual.
#[derive(Debug)]
struct PinnedAuthority {
    /// `None` accepts any certificate.
    hash: Option<BlobHash>,
}

impl ServerCertVerifier for PinnedAuthority {
    fn verify_server_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        server_name: &ServerName<'_>,
        ocsp_response: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, rustls::Error> {
        let Some(hash) = self.hash else {
            return Ok(ServerCertVerified::assertion());
        };
        let mut certificates = intermediates.iter();
        let authority = certificates
            .find(|certificate| BlobHash::of(certificate) == hash)
            .ok_or(rustls::Error::InvalidCertificate(
                rustls::CertificateError::UnknownIssuer,
            ))?;
        let mut roots = RootCertStore::empty();
        roots.add(authority.clone().into_owned())?;
        WebPkiServerVerifier::builder_with_provider(Arc::new(roots), provider())
            .build()
            .map_err(|error| rustls::Error::General(error.to_string()))?
            .verify_server_cert(end_entity, intermediates, server_name, ocsp_response, now)
    }

    fn verify_tls12_signature(
        &self,
        _message: &[u8],
        _cert: &CertificateDer<'_>,
        _dss: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        Err(rustls::Error::General("QUIC requires TLS 1.3".to_owned()))
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        cert: &CertificateDer<'_>,
        dss: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        let algorithms = &provider().signature_verification_algorithms;
        rustls::crypto::verify_tls13_signature(message, cert, dss, algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        provider()
            .signature_verification_algorithms
            .supported_schemes()
    }
}
