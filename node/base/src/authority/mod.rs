//! The cluster's certificate authority (CA) and this node's certificate, stored under `tls/`.
//!
//! The first node creates the CA; other nodes get a certificate from it when they join. The
//! cluster's id is derived from the CA, so another CA means another cluster. Clients trust this CA
//! alone. They download its certificate over the node's HTTP API, so they trust QUIC exactly as far
//! as that address. The CA's private key is sent to voters, encrypted and only for a voter's join
//! token, so that each of them can admit machines.

mod certificate;
mod client;
pub mod peers;

use std::fs;
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use protocol::cluster::join::Admission;
use protocol::id::{BlobHash, ClusterId, NodeId};
use rcgen::{Issuer, KeyPair};
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, PrivatePkcs8KeyDer};
use rustls::server::WebPkiClientVerifier;
use rustls::version::TLS13;
use rustls::{ClientConfig, RootCertStore, ServerConfig};

use self::certificate::{UntrustedKey, authority_params, cluster_of, node_params};
use crate::platform;

pub use self::certificate::check_public_key;
pub use self::client::{client_config, pinned_config};

const AUTHORITY_CERT: &str = "authority.pem";
const AUTHORITY_KEY: &str = "authority.key";
const NODE_CERT: &str = "node.pem";
const NODE_KEY: &str = "node.key";

/// The node that creates the cluster.
const FOUNDER: NodeId = NodeId(1);

#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error("cannot store certificates in {path}: {source}")]
    Io { path: PathBuf, source: io::Error },
    #[error("cannot create a certificate: {0}")]
    Make(#[from] rcgen::Error),
    #[error("{path} does not contain a valid certificate or key: {source}")]
    Pem {
        path: PathBuf,
        source: rustls::pki_types::pem::Error,
    },
    #[error("cannot read the cluster's CA certificate: {0}")]
    Given(rustls::pki_types::pem::Error),
    #[error("cannot use the certificate and key in the tls folder: {0}")]
    Tls(#[from] rustls::Error),
    #[error("cannot set up the verification of peer certificates: {0}")]
    Verifier(#[from] rustls::server::VerifierBuilderError),
    #[error(
        "{path} does not contain a node ID; move the tls folder aside and join the cluster again"
    )]
    Nameless { path: PathBuf },
    #[error("this node does not have the cluster's CA key; use a voter instead")]
    NoAuthorityKey,
    #[error("the public key is not a P-256 key")]
    PublicKey,
    #[error("the certificate that the cluster issued is invalid")]
    Issued,
}

/// Certificates and keys with which a node authenticates itself and its peers.
#[derive(Debug)]
pub struct Identity {
    node: NodeId,
    cluster: ClusterId,
    authority_pem: String,
    authority: CertificateDer<'static>,
    /// The CA's private key. Only voters have it.
    authority_key_pem: Option<Secret>,
    chain: Vec<CertificateDer<'static>>,
    key: PrivateKeyDer<'static>,
}

/// Text that is left out of `Debug` output.
struct Secret(String);

impl std::fmt::Debug for Secret {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Secret")
    }
}

/// The private key of a pool worker, which is never written to disk.
pub struct MemoryKey(KeyPair);

impl MemoryKey {
    pub fn generate() -> Result<Self, Error> {
        Ok(Self(KeyPair::generate()?))
    }

    pub fn public_key(&self) -> &[u8] {
        self.0.public_key_raw()
    }
}

impl std::fmt::Debug for MemoryKey {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("MemoryKey")
    }
}

impl Identity {
    /// The identity of a pool worker that was admitted with `key`.
    ///
    /// # Errors
    /// A certificate in `admission` is invalid.
    pub fn in_memory(key: &MemoryKey, admission: &Admission) -> Result<Self, Error> {
        let authority = CertificateDer::from_pem_slice(admission.authority_pem.as_bytes())
            .map_err(Error::Given)?;
        let certificate = CertificateDer::from_pem_slice(admission.certificate_pem.as_bytes())
            .map_err(|_| Error::Issued)?;
        Ok(Self {
            node: admission.node,
            cluster: cluster_of(&authority),
            authority_pem: admission.authority_pem.clone(),
            authority_key_pem: None,
            chain: vec![certificate, authority.clone()],
            authority,
            key: PrivatePkcs8KeyDer::from(key.0.serialize_der()).into(),
        })
    }

    /// Reads CA and certificate from `dir`, or creates both for a new cluster.
    ///
    /// # Errors
    /// The folder cannot be written, or its content is damaged.
    pub fn open(dir: &Path) -> Result<Self, Error> {
        if let Some(identity) = Self::load(dir)? {
            return Ok(identity);
        }
        create_cluster(dir)?;
        Self::read(dir)
    }

    /// Reads CA and certificate from `dir`; `None` if this machine has not joined a cluster yet.
    ///
    /// # Errors
    /// The content of the folder is damaged.
    pub fn load(dir: &Path) -> Result<Option<Self>, Error> {
        // The node's certificate is written last, so its presence means that the folder is
        // complete.
        if !dir.join(NODE_CERT).exists() {
            return Ok(None);
        }
        match Self::read(dir) {
            // Certificates from older versions don't name their node. Those clusters had only one
            // node, so issue a new certificate for the first node.
            Err(Error::Nameless { .. }) if dir.join(AUTHORITY_KEY).exists() => {
                certify_founder(dir)?;
                Self::read(dir).map(Some)
            }
            read => read.map(Some),
        }
    }

    fn read(dir: &Path) -> Result<Self, Error> {
        let path = dir.join(AUTHORITY_CERT);
        let authority_pem = read_text(&path)?;
        let authority = CertificateDer::from_pem_slice(authority_pem.as_bytes())
            .map_err(|source| Error::Pem { path, source })?;
        let path = dir.join(NODE_CERT);
        let certificate =
            CertificateDer::from_pem_file(&path).map_err(|source| Error::Pem { path, source })?;
        let path = dir.join(NODE_KEY);
        let key =
            PrivateKeyDer::from_pem_file(&path).map_err(|source| Error::Pem { path, source })?;
        let path = dir.join(AUTHORITY_KEY);
        let authority_key_pem = if path.exists() {
            Some(Secret(read_text(&path)?))
        } else {
            None
        };
        let named = peers::identify(std::slice::from_ref(&certificate));
        let (node, _) = named.ok_or_else(|| Error::Nameless {
            path: dir.join(NODE_CERT),
        })?;
        Ok(Self {
            node,
            cluster: cluster_of(&authority),
            authority_pem,
            authority_key_pem,
            chain: vec![certificate, authority.clone()],
            authority,
            key,
        })
    }

    /// Stores the certificates from joining a cluster; this machine's key is in `dir` already.
    ///
    /// # Errors
    /// The folder cannot be written.
    pub fn keep(dir: &Path, admission: &Admission) -> Result<(), Error> {
        if let Some(key) = &admission.authority_key_pem {
            write(dir, AUTHORITY_KEY, 0o600, key)?;
        }
        write(dir, AUTHORITY_CERT, 0o644, &admission.authority_pem)?;
        write(dir, NODE_CERT, 0o644, &admission.certificate_pem)
    }

    /// The node id in the certificate.
    pub fn node(&self) -> NodeId {
        self.node
    }

    pub fn cluster(&self) -> ClusterId {
        self.cluster
    }

    /// Whether this node created the cluster rather than joined it.
    pub fn is_founder(&self) -> bool {
        self.node == FOUNDER
    }

    /// The CA certificate for clients. Not a secret.
    pub fn authority_pem(&self) -> &str {
        &self.authority_pem
    }

    /// Hash of the CA certificate, which join tokens contain.
    pub fn authority_hash(&self) -> BlobHash {
        BlobHash::of(&self.authority)
    }

    /// The private key of the CA, to be sent to another voter.
    ///
    /// # Errors
    /// This node is not a voter.
    pub fn authority_key_pem(&self) -> Result<&str, Error> {
        match &self.authority_key_pem {
            Some(Secret(pem)) => Ok(pem),
            None => Err(Error::NoAuthorityKey),
        }
    }

    /// Issues a certificate for `node` with the public key `public_key`.
    ///
    /// # Errors
    /// This node does not have the CA's key, or the public key is invalid.
    pub fn certify(&self, node: NodeId, public_key: &[u8]) -> Result<String, Error> {
        check_public_key(public_key)?;
        let key = KeyPair::from_pem(self.authority_key_pem()?)?;
        let issuer = Issuer::new(authority_params()?, &key);
        let certificate =
            node_params(node, self.cluster)?.signed_by(&UntrustedKey(public_key), &issuer)?;
        Ok(certificate.pem())
    }

    /// A secret of this node that survives restarts. The QUIC endpoint derives stateless reset
    /// tokens from it, which tell clients that their connection was lost in a restart.
    pub fn reset_secret(&self) -> [u8; 32] {
        blake3::derive_key("reelmesh 2026 quic reset secret v1", self.key.secret_der())
    }

    /// Seed for the signing keys of private playback, the same on every voter.
    ///
    /// # Errors
    /// This node does not have the authority's key.
    pub fn signing_seed(&self) -> Result<[u8; 32], Error> {
        let key = KeyPair::from_pem(self.authority_key_pem()?)?;
        let bytes = blake3::derive_key("reelmesh 2026 playback key seed v1", key.serialized_der());
        Ok(bytes)
    }

    /// TLS configuration of a QUIC endpoint for the protocols in `alpn`. Client certificates are
    /// optional, but must be issued by this cluster; each protocol decides whether it requires one.
    ///
    /// # Errors
    /// Key and certificate do not match.
    pub fn server_config(&self, alpn: Vec<Vec<u8>>) -> Result<ServerConfig, Error> {
        let clients = WebPkiClientVerifier::builder_with_provider(self.roots()?, provider())
            .allow_unauthenticated()
            .build()?;
        let mut config = ServerConfig::builder_with_provider(provider())
            .with_protocol_versions(&[&TLS13])?
            .with_client_cert_verifier(clients)
            .with_single_cert(self.chain.clone(), self.key.clone_key())?;
        config.alpn_protocols = alpn;
        Ok(config)
    }

    /// TLS configuration for connections to other nodes of the cluster, with the ALPN names in
    /// `alpn`.
    ///
    /// # Errors
    /// Key and certificate do not match.
    pub fn peer_config(&self, alpn: Vec<Vec<u8>>) -> Result<ClientConfig, Error> {
        let mut config = ClientConfig::builder_with_provider(provider())
            .with_protocol_versions(&[&TLS13])?
            .with_root_certificates(self.roots()?)
            .with_client_auth_cert(self.chain.clone(), self.key.clone_key())?;
        config.alpn_protocols = alpn;
        Ok(config)
    }

    fn roots(&self) -> Result<Arc<RootCertStore>, Error> {
        let mut roots = RootCertStore::empty();
        roots.add(self.authority.clone())?;
        Ok(Arc::new(roots))
    }
}

/// Random bytes from the operating system.
///
/// # Errors
/// The system has no source of random numbers.
pub fn random_secret() -> Result<[u8; 32], Error> {
    let mut secret = [0; 32];
    provider()
        .secure_random
        .fill(&mut secret)
        .map_err(|_| rustls::Error::FailedToGetRandomBytes)?;
    Ok(secret)
}

/// The public key with which this machine joins a cluster. The private key is created and stored in
/// `dir`, so that a second attempt to join is recognised as the same machine.
///
/// # Errors
/// The folder cannot be written.
pub fn candidate_key(dir: &Path) -> Result<Vec<u8>, Error> {
    let path = dir.join(NODE_KEY);
    let key = if path.exists() {
        KeyPair::from_pem(&read_text(&path)?)?
    } else {
        create_dir(dir)?;
        let key = KeyPair::generate()?;
        write(dir, NODE_KEY, 0o600, &key.serialize_pem())?;
        key
    };
    Ok(key.public_key_raw().to_vec())
}

/// Returns the cryptography provider for rustls. It is passed explicitly, because rustls has no
/// default if a second provider is in the build.
pub fn provider() -> Arc<rustls::crypto::CryptoProvider> {
    Arc::new(rustls::crypto::ring::default_provider())
}

/// Creates the CA of a new cluster and the certificate of its first node.
fn create_cluster(dir: &Path) -> Result<(), Error> {
    create_dir(dir)?;
    let key = KeyPair::generate()?;
    let authority = authority_params()?.self_signed(&key)?;
    write(dir, AUTHORITY_KEY, 0o600, &key.serialize_pem())?;
    write(dir, AUTHORITY_CERT, 0o644, &authority.pem())?;
    certify_founder(dir)
}

fn certify_founder(dir: &Path) -> Result<(), Error> {
    let authority_key = KeyPair::from_pem(&read_text(&dir.join(AUTHORITY_KEY))?)?;
    let issuer = Issuer::new(authority_params()?, &authority_key);
    let path = dir.join(AUTHORITY_CERT);
    let authority =
        CertificateDer::from_pem_file(&path).map_err(|source| Error::Pem { path, source })?;
    let key = KeyPair::generate()?;
    let node = node_params(FOUNDER, cluster_of(&authority))?.signed_by(&key, &issuer)?;
    write(dir, NODE_KEY, 0o600, &key.serialize_pem())?;
    write(dir, NODE_CERT, 0o644, &node.pem())
}

fn create_dir(dir: &Path) -> Result<(), Error> {
    fs::create_dir_all(dir).map_err(|source| Error::Io {
        path: dir.to_owned(),
        source,
    })
}

fn read_text(path: &Path) -> Result<String, Error> {
    fs::read_to_string(path).map_err(|source| Error::Io {
        path: path.to_owned(),
        source,
    })
}

/// Replaces the file atomically and durably: temporary file, fsync, rename, fsync of the folder.
fn write(dir: &Path, name: &str, mode: u32, text: &str) -> Result<(), Error> {
    let path = dir.join(name);
    let beside = dir.join(format!("{name}.new"));
    let attempt = || {
        drop(fs::remove_file(&beside));
        let mut file = platform::create_new(&beside, mode)?;
        file.write_all(text.as_bytes())?;
        file.sync_all()?;
        fs::rename(&beside, &path)?;
        fs::File::open(dir)?.sync_all()
    };
    attempt().map_err(|source| Error::Io { path, source })
}

#[cfg(test)]
mod tests;
