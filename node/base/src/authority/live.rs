//! Gives rustls the node's current certificates at each handshake, so that they can change while it
//! runs.

use std::fmt;
use std::sync::Arc;

use parking_lot::RwLock;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::{ResolvesClientCert, WebPkiServerVerifier};
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName, UnixTime};
use rustls::server::danger::{ClientCertVerified, ClientCertVerifier};
use rustls::server::{ClientHello, ResolvesServerCert, WebPkiClientVerifier};
use rustls::sign::CertifiedKey;
use rustls::{DigitallySignedStruct, DistinguishedName, SignatureScheme};

use super::credentials::{Credentials, roots};
use super::{Error, provider};

/// Credentials, prepared for handshakes.
pub(super) struct Prepared {
    pub(super) credentials: Credentials,
    pub(super) certified: Arc<CertifiedKey>,
    clients: Arc<dyn ClientCertVerifier>,
    servers: Arc<WebPkiServerVerifier>,
}

impl Prepared {
    /// Fails if the node's certificate is not for `key`.
    pub(super) fn new(credentials: Credentials, key: &PrivateKeyDer<'_>) -> Result<Self, Error> {
        let chain = credentials.chain.iter().map(|it| it.der.clone()).collect();
        let roots = roots(&credentials.trusted)?;
        let clients = WebPkiClientVerifier::builder_with_provider(Arc::clone(&roots), provider());
        Ok(Self {
            credentials,
            certified: Arc::new(CertifiedKey::from_der(chain, key.clone_key(), &provider())?),
            clients: clients.build()?,
            servers: WebPkiServerVerifier::builder_with_provider(roots, provider()).build()?,
        })
    }
}

/// The certificate resolver and verifier of all TLS configurations of one node.
pub(super) struct Live {
    current: RwLock<Arc<Prepared>>,
    /// The CA's name, which a rotation doesn't change. Without it, browsers that use HTTP/3 would
    /// offer the user's own certificates.
    hints: Vec<DistinguishedName>,
}

impl Live {
    pub(super) fn new(prepared: Prepared) -> Self {
        Self {
            hints: prepared.clients.root_hint_subjects().to_vec(),
            current: RwLock::new(Arc::new(prepared)),
        }
    }

    pub(super) fn get(&self) -> Arc<Prepared> {
        let current = self.current.read();
        Arc::clone(&current)
    }

    pub(super) fn set(&self, prepared: Prepared) {
        *self.current.write() = Arc::new(prepared);
    }
}

impl fmt::Debug for Live {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Live").finish_non_exhaustive()
    }
}

impl ResolvesServerCert for Live {
    fn resolve(&self, _: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        Some(Arc::clone(&self.get().certified))
    }
}

impl ResolvesClientCert for Live {
    fn resolve(&self, _: &[&[u8]], _: &[SignatureScheme]) -> Option<Arc<CertifiedKey>> {
        Some(Arc::clone(&self.get().certified))
    }

    fn has_certs(&self) -> bool {
        true
    }
}

/// The methods that both verifier traits have, and that don't depend on the trusted CAs.
macro_rules! verify_signatures {
    () => {
        fn verify_tls12_signature(
            &self,
            message: &[u8],
            cert: &CertificateDer<'_>,
            dss: &DigitallySignedStruct,
        ) -> Result<HandshakeSignatureValid, rustls::Error> {
            self.get()
                .servers
                .verify_tls12_signature(message, cert, dss)
        }

        fn verify_tls13_signature(
            &self,
            message: &[u8],
            cert: &CertificateDer<'_>,
            dss: &DigitallySignedStruct,
        ) -> Result<HandshakeSignatureValid, rustls::Error> {
            self.get()
                .servers
                .verify_tls13_signature(message, cert, dss)
        }

        fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
            self.get().servers.supported_verify_schemes()
        }
    };
}

impl ServerCertVerifier for Live {
    fn verify_server_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        server_name: &ServerName<'_>,
        ocsp_response: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, rustls::Error> {
        let servers = Arc::clone(&self.get().servers);
        servers.verify_server_cert(end_entity, intermediates, server_name, ocsp_response, now)
    }

    verify_signatures!();
}

impl ClientCertVerifier for Live {
    fn client_auth_mandatory(&self) -> bool {
        false
    }

    fn root_hint_subjects(&self) -> &[DistinguishedName] {
        &self.hints
    }

    fn verify_client_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        now: UnixTime,
    ) -> Result<ClientCertVerified, rustls::Error> {
        self.get()
            .clients
            .verify_client_cert(end_entity, intermediates, now)
    }

    verify_signatures!();
}
