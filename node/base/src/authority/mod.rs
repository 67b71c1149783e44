//! The cluster's certificate authority (CA) and this node's certificate, stored under `tls/`.
//!
//! The first node creates the CA; other nodes get a certificate from it when they join. The
//! cluster's id is derived from its first CA, and is part of every node's certificate. Clients
//! download the CA certificate over the node's HTTP API, so they trust QUIC exactly as far as that
//! address. The CA's private key is sent only to voters, so that each of them can admit machines.

mod certificate;
mod client;
mod credentials;
mod files;
pub mod https;
mod live;
pub mod peers;
mod repair;
mod rotation;
mod voter;

use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use protocol::cluster::ca::FOUNDER;
use protocol::cluster::join::Admission;
use protocol::format_level::FormatLevel;
use protocol::id::{BlobHash, ClusterId, NodeId};
use rcgen::{Issuer, KeyPair};
use rustls::client::Resumption;
use rustls::pki_types::{PrivateKeyDer, PrivatePkcs8KeyDer};
use rustls::version::TLS13;
use rustls::{ClientConfig, ServerConfig};
use transport::Distrusted;

use self::certificate::{UntrustedKey, authority_params, cluster_of, node_params};
use self::credentials::{Certificate, Credentials, to_pem};
use self::live::{Live, Prepared};

pub use self::certificate::check_public_key;
pub use self::client::{client_config, pinned_config, unverified_config};
pub use self::repair::Repair;

const AUTHORITY_CERT: &str = "authority.pem";
/// The file in `tls/` with the CA's private key.
pub const AUTHORITY_KEY: &str = "authority.key";
/// The file in `tls/` with this node's certificate.
pub const NODE_CERT: &str = "node.pem";
const NODE_KEY: &str = "node.key";

#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error("cannot store certificates in {path}: {source}")]
    Io { path: PathBuf, source: io::Error },
    #[error("cannot read {path}: {source}")]
    Read { path: PathBuf, source: io::Error },
    /// A file doesn't have the certificate or key that it should have.
    #[error("{path} {problem}")]
    Damaged {
        path: PathBuf,
        problem: &'static str,
    },
    #[error("cannot create a certificate: {0}")]
    Make(#[from] rcgen::Error),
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
    #[error(
        "the node that was asked does not have the cluster's CA key; voters get it from each other automatically, so try again, and if that fails, run `reelmesh status` on that node"
    )]
    NoAuthorityKey,
    #[error("the key that another node sent does not belong to the cluster's CA")]
    WrongAuthorityKey,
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
    public_key: peers::PublicKey,
    key: PrivateKeyDer<'static>,
    /// The `tls` folder; `None` for a pool worker.
    dir: Option<PathBuf>,
    live: Arc<Live>,
    distrusted: Distrusted,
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
        // Only the issuer, which comes first: a pool worker would never stop trusting an old CA.
        let trusted = vec![Certificate::given(&admission.authority_pem)?];
        let chain = Certificate::all(&admission.certificate_pem).map_err(|_| Error::Issued)?;
        let key = PrivatePkcs8KeyDer::from(key.0.serialize_der()).into();
        Self::new(Credentials::new(chain, trusted, ""), key, None)
    }

    fn new(
        credentials: Credentials,
        key: PrivateKeyDer<'static>,
        dir: Option<&Path>,
    ) -> Result<Self, Error> {
        let own = std::slice::from_ref(&credentials.chain[0].der);
        let (node, cluster) = peers::identify(own).ok_or_else(|| match dir {
            Some(dir) => Error::Nameless {
                path: dir.join(NODE_CERT),
            },
            None => Error::Issued,
        })?;
        let public_key = peers::public_key(own).ok_or(Error::PublicKey)?;
        let live = Arc::new(Live::new(Prepared::new(credentials, &key)?));
        Ok(Self {
            node,
            cluster,
            public_key,
            key,
            dir: dir.map(Path::to_owned),
            live,
            distrusted: Distrusted::default(),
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

    pub fn public_key(&self) -> &[u8] {
        &self.public_key
    }

    /// The certificate of the CA that issued this node's own.
    pub fn issuer_pem(&self) -> String {
        self.live.get().credentials.issuer().pem.clone()
    }

    /// The trusted CA certificates, for clients. Not a secret. During a rotation there are several,
    /// and this node's issuer comes first, because older clients read only one.
    pub fn authority_pem(&self) -> String {
        let now = self.credentials();
        let others = now.trusted.iter().filter(|ca| *ca != now.issuer());
        to_pem(std::iter::once(now.issuer()).chain(others))
    }

    /// Hash of the issuer's certificate, which join tokens contain.
    pub fn authority_hash(&self) -> BlobHash {
        BlobHash::of(&self.live.get().credentials.issuer().der)
    }

    /// Whether this node has its issuer's key, and can therefore admit machines.
    pub fn has_authority_key(&self) -> bool {
        self.authority_key().is_ok()
    }

    /// The private key of this node's issuer, to be sent to another voter.
    ///
    /// # Errors
    /// This node does not have it.
    pub fn authority_key_pem(&self) -> Result<String, Error> {
        Ok(self.authority_key()?.serialize_pem())
    }

    /// Like [`Self::authority_key_pem`], for the CA with the certificate `ca_pem`.
    pub fn key_pem_of(&self, ca_pem: &str) -> Result<String, Error> {
        let key = self.credentials().key_of(&Certificate::given(ca_pem)?)?;
        Ok(key.serialize_pem())
    }

    /// Issues a certificate for `node` with the public key `public_key`, and returns its chain.
    ///
    /// # Errors
    /// This node does not have the CA's key, or the public key is invalid.
    pub fn certify(&self, node: NodeId, public_key: &[u8]) -> Result<String, Error> {
        let now = self.credentials();
        let mut chain = self.certify_by(&now.issuer().pem, node, public_key)?;
        chain.push_str(&to_pem(&now.chain[1..]));
        Ok(chain)
    }

    /// Certifies a joining node. The admission has the default format level, and no CA key.
    ///
    /// # Errors
    /// The same as for [`Self::certify`].
    pub fn admit(&self, node: NodeId, public_key: &[u8]) -> Result<Admission, Error> {
        Ok(Admission {
            node,
            certificate_pem: self.certify(node, public_key)?,
            authority_pem: self.authority_pem(),
            authority_key_pem: None,
            level: FormatLevel::default(),
        })
    }

    /// Like [`Self::certify`], for the CA with the certificate `ca_pem`, and without the chain.
    pub fn certify_by(
        &self,
        ca_pem: &str,
        node: NodeId,
        public_key: &[u8],
    ) -> Result<String, Error> {
        check_public_key(public_key)?;
        let key = self.credentials().key_of(&Certificate::given(ca_pem)?)?;
        let issuer = Issuer::new(authority_params()?, key.as_ref());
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
        let key = self.authority_key()?;
        let bytes = blake3::derive_key("reelmesh 2026 playback key seed v1", key.serialized_der());
        Ok(bytes)
    }

    /// TLS configuration of a QUIC endpoint for the protocols in `alpn`. Client certificates are
    /// optional, but must be issued by this cluster; each protocol decides whether it requires one.
    ///
    /// # Errors
    /// Never with the built-in provider.
    pub fn server_config(&self, alpn: Vec<Vec<u8>>) -> Result<ServerConfig, Error> {
        let mut config = ServerConfig::builder_with_provider(provider())
            .with_protocol_versions(&[&TLS13])?
            .with_client_cert_verifier(self.live.clone())
            .with_cert_resolver(self.live.clone());
        config.alpn_protocols = alpn;
        // A resumed session skips the certificates, so it would outlive a rotation of the CA.
        config.send_tls13_tickets = 0;
        Ok(config)
    }

    /// TLS configuration for connections to other nodes of the cluster, with the ALPN names in
    /// `alpn`.
    ///
    /// # Errors
    /// Never with the built-in provider.
    pub fn peer_config(&self, alpn: Vec<Vec<u8>>) -> Result<ClientConfig, Error> {
        let mut config = ClientConfig::builder_with_provider(provider())
            .with_protocol_versions(&[&TLS13])?
            .dangerous()
            .with_custom_certificate_verifier(self.live.clone())
            .with_client_cert_resolver(self.live.clone());
        config.alpn_protocols = alpn;
        config.resumption = Resumption::disabled();
        Ok(config)
    }

    /// Tells the transport when to close its connections.
    pub fn distrusted(&self) -> Distrusted {
        self.distrusted.clone()
    }

    fn credentials(&self) -> Credentials {
        self.live.get().credentials.clone()
    }

    fn authority_key(&self) -> Result<Arc<KeyPair>, Error> {
        let now = self.live.get();
        now.credentials.key_of(now.credentials.issuer())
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
    if let Some(key) = files::if_intact(files::node_key(dir))? {
        return Ok(key.public_key_raw().to_vec());
    }

    create_dir(dir)?;
    let key = KeyPair::generate()?;
    write(dir, NODE_KEY, 0o600, &key.serialize_pem())?;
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
    let authority = files::certificates(dir, AUTHORITY_CERT)?.swap_remove(0).der;
    let key = KeyPair::generate()?;
    let node = node_params(FOUNDER, cluster_of(&authority))?.signed_by(&key, &issuer)?;
    write(dir, NODE_KEY, 0o600, &key.serialize_pem())?;
    write(dir, NODE_CERT, 0o644, &node.pem())
}

fn create_dir(dir: &Path) -> Result<(), Error> {
    durable::create_dir_all(dir, 0o777).map_err(|source| Error::Io {
        path: dir.to_owned(),
        source,
    })
}

fn read_text(path: &Path) -> Result<String, Error> {
    let path = path.to_owned();
    match fs::read(&path) {
        // The parser rejects damaged text.
        Ok(bytes) => Ok(String::from_utf8_lossy(&bytes).into_owned()),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Err(Error::Damaged {
            path,
            problem: "is missing",
        }),
        Err(source) => Err(Error::Read { path, source }),
    }
}

fn write(dir: &Path, name: &str, mode: u32, text: &str) -> Result<(), Error> {
    let path = dir.join(name);
    durable::replace(&path, text.as_bytes(), mode).map_err(|source| Error::Io { path, source })
}

#[cfg(test)]
mod tests;
