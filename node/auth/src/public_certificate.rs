//! The public TLS certificate for browsers and players, which can change while the node runs.
//!
//! Nodes authenticate each other with certificates of the cluster's own CA instead.

use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use node_base::authority::provider;
use node_base::config::Node;
use parking_lot::RwLock;
use protocol::time::Timestamp;
use rustls::ServerConfig;
use rustls::pki_types::pem::{self, PemObject as _};
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::server::{ClientHello, ResolvesServerCert};
use rustls::sign::CertifiedKey;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;
use tracing::{info, warn};

use super::certificate_check::{Complaint, Validity};
use node_telemetry::{metrics, readings};

/// ALPN name of HTTP/3.
pub const HTTP3: &[u8] = b"h3";

/// How often the files are checked for changes.
const POLL_INTERVAL: Duration = Duration::from_mins(1);

/// Why the certificate cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error("cannot read {path}: {source}")]
    Pem { path: PathBuf, source: pem::Error },
    #[error("{0} does not contain a certificate")]
    Empty(PathBuf),
    #[error("the certificate and key cannot be used for TLS: {0}")]
    Tls(#[from] rustls::Error),
}

/// Handle to the current certificate. Cheap to clone; all clones see a reload.
///
/// The default has no files, and handshakes fail until [`Self::replace`] is called.
#[derive(Debug, Clone, Default)]
pub struct Certificate {
    inner: Arc<Inner>,
}

#[derive(Debug, Default)]
struct Inner {
    certificate: PathBuf,
    key: PathBuf,
    current: RwLock<Option<Arc<CertifiedKey>>>,
}

impl Certificate {
    /// Reads PEM files: `certificate` with the chain, starting with the server's own, and its
    /// `key`.
    ///
    /// # Errors
    /// A file cannot be read, or certificate and key do not match.
    pub fn open(certificate: &Path, key: &Path) -> Result<Self, Error> {
        let current = RwLock::new(Some(Arc::new(load(certificate, key)?)));
        Ok(Self {
            inner: Arc::new(Inner {
                certificate: certificate.to_owned(),
                key: key.to_owned(),
                current,
            }),
        })
    }

    /// TLS configuration over TCP, preferring HTTP/2 to HTTP/1.1.
    ///
    /// # Errors
    /// Never with the built-in provider.
    pub fn server_config(&self) -> Result<ServerConfig, Error> {
        let builder = ServerConfig::builder_with_provider(provider());
        let mut config = builder
            .with_safe_default_protocol_versions()?
            .with_no_client_auth()
            .with_cert_resolver(Arc::clone(&self.inner) as Arc<dyn ResolvesServerCert>);
        config.alpn_protocols = vec![b"h2".to_vec(), b"http/1.1".to_vec()];
        Ok(config)
    }

    /// Adds HTTP/3 with this certificate to a QUIC endpoint; other protocols keep the one of
    /// `config`.
    pub fn join(&self, config: &mut ServerConfig) {
        config.cert_resolver = Arc::new(ByProtocol {
            public: Arc::clone(&self.inner),
            others: Arc::clone(&config.cert_resolver),
        });
    }

    /// Problems of the current certificate at `now` for clients that connect to `host`.
    pub fn complaints(&self, host: Option<&str>, now: Timestamp) -> Vec<Complaint> {
        let validity = self.validity();
        validity.map_or_else(Vec::new, |validity| validity.complaints(host, now))
    }

    /// The URL of this node's web UI under one of the certificate's DNS names. `None` unless the
    /// configuration yields an IP address that the certificate doesn't cover.
    pub fn url_by_name(&self, node: &Node) -> Option<String> {
        let host = node.page_host()?;
        let address: IpAddr = host.trim_matches(['[', ']']).parse().ok()?;
        // A node on loopback refuses requests for other host names.
        if address.is_loopback() {
            return None;
        }
        let machine = sysinfo::System::host_name().unwrap_or_default();
        let labels = [node.name.as_str(), machine.trim()];
        let name = self.validity()?.name_instead_of(address, &labels)?;
        Some(format!("https://{name}:{}", node.http.port()))
    }

    pub fn validity(&self) -> Option<Validity> {
        Validity::of(self.inner.current()?.cert.first()?)
    }

    /// Uses `key` for new connections.
    pub fn replace(&self, key: CertifiedKey) {
        self.inner.set(key);
        self.report_expiry();
    }

    fn report_expiry(&self) {
        if let Some(validity) = self.validity() {
            metrics::certificate(validity.until);
            readings::update(|it| it.certificate = Some((validity.from, validity.until)));
        }
    }

    /// Reloads the files when they change, until `shutdown`, and keeps `warnings` up to date with the
    /// problems that an operator has to fix for browsers to connect to `host`.
    pub async fn follow(
        self,
        host: Option<String>,
        now: fn() -> Timestamp,
        warnings: watch::Sender<Vec<String>>,
        shutdown: CancellationToken,
    ) {
        let mut seen = self.inner.modified();
        let mut unfit = None;
        let work = async {
            loop {
                let complaints = self.complaints(host.as_deref(), now());
                let sentences = complaints.iter().map(ToString::to_string);
                warnings.send_replace(sentences.chain(unfit.take()).collect());
                self.report_expiry();
                tokio::time::sleep(POLL_INTERVAL).await;
                let modified = self.inner.modified();
                if modified == seen {
                    continue;
                }
                match load(&self.inner.certificate, &self.inner.key) {
                    Ok(key) => {
                        self.inner.set(key);
                        info!(path = %self.inner.certificate.display(), "loaded the new certificate");
                        seen = modified;
                    }
                    // The files may be half written; the old certificate stays in use until they
                    // match.
                    Err(error) => {
                        warn!(%error, "cannot load the new certificate yet");
                        unfit = Some(format!(
                            "The new TLS certificate cannot be used, so the previous one is still in use: {error}. Check that node.certificate and node.private_key point to a matching certificate and key."
                        ));
                    }
                }
            }
        };
        shutdown.run_until_cancelled(work).await;
    }
}

impl Inner {
    fn modified(&self) -> [Option<SystemTime>; 2] {
        [&self.certificate, &self.key].map(|path| std::fs::metadata(path).ok()?.modified().ok())
    }

    fn current(&self) -> Option<Arc<CertifiedKey>> {
        let current = self.current.read();
        current.clone()
    }

    fn set(&self, key: CertifiedKey) {
        *self.current.write() = Some(Arc::new(key));
    }
}

impl ResolvesServerCert for Inner {
    fn resolve(&self, _: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        self.current()
    }
}

/// Selects the certificate by protocol: the public one for HTTP/3, the node's own for all others.
#[derive(Debug)]
struct ByProtocol {
    public: Arc<Inner>,
    others: Arc<dyn ResolvesServerCert>,
}

impl ResolvesServerCert for ByProtocol {
    fn resolve(&self, hello: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        let http3 = hello
            .alpn()
            .is_some_and(|mut names| names.any(|name| name == HTTP3));
        if http3 {
            self.public.resolve(hello)
        } else {
            self.others.resolve(hello)
        }
    }
}

fn load(certificate: &Path, key: &Path) -> Result<CertifiedKey, Error> {
    let unreadable = |path: &Path| {
        let path = path.to_owned();
        move |source| Error::Pem { path, source }
    };
    let read = |path: &Path| {
        let text = node_base::text_file::read_pem(path).map_err(pem::Error::Io);
        text.map_err(unreadable(path))
    };
    let text = read(certificate)?;
    let chain: Vec<CertificateDer<'static>> = CertificateDer::pem_slice_iter(&text)
        .collect::<Result<_, _>>()
        .map_err(unreadable(certificate))?;
    if chain.is_empty() {
        return Err(Error::Empty(certificate.to_owned()));
    }
    let key = PrivateKeyDer::from_pem_slice(&read(key)?).map_err(unreadable(key))?;
    Ok(CertifiedKey::from_der(chain, key, &provider())?)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the warnings after the second check of the files in `dir`, before which `change`
    /// runs.
    async fn warnings(dir: &Path, change: impl FnOnce()) -> Vec<String> {
        let public = Certificate::open(&dir.join("a.pem"), &dir.join("a.key")).unwrap();
        let (sender, mut warnings) = watch::channel(Vec::new());
        let shutdown = CancellationToken::new();
        // Ten days before the certificate expires.
        let now = || "2027-12-22T00:00:00Z".parse().unwrap();
        let host = Some("a.example".to_owned());
        let following = tokio::spawn(public.follow(host, now, sender, shutdown.clone()));
        warnings.changed().await.unwrap();
        change();
        // The second check, a minute later in virtual time.
        warnings.changed().await.unwrap();
        let sentences = warnings.borrow().clone();
        shutdown.cancel();
        following.await.unwrap();
        sentences
    }

    #[tokio::test(start_paused = true)]
    async fn an_expiring_certificate_and_mismatched_files_cause_warnings() {
        let dir = tempfile::tempdir().unwrap();
        for name in ["a", "b"] {
            let mut params = rcgen::CertificateParams::new(vec!["a.example".to_owned()]).unwrap();
            params.not_before = rcgen::date_time_ymd(2027, 1, 1);
            params.not_after = rcgen::date_time_ymd(2028, 1, 1);
            let key = rcgen::KeyPair::generate().unwrap();
            let pem = params.self_signed(&key).unwrap().pem();
            std::fs::write(dir.path().join(format!("{name}.pem")), pem).unwrap();
            let path = dir.path().join(format!("{name}.key"));
            std::fs::write(path, key.serialize_pem()).unwrap();
        }
        let ending = warnings(dir.path(), || ()).await;
        assert_eq!(ending.len(), 1, "{ending:?}");
        assert!(ending[0].contains("expires at 2028-01-01"), "{ending:?}");
        let both = warnings(dir.path(), || {
            std::fs::copy(dir.path().join("b.pem"), dir.path().join("a.pem")).unwrap();
            // Two writes within the file system's time resolution would look like one.
            let file = std::fs::File::options()
                .write(true)
                .open(dir.path().join("a.pem"));
            file.unwrap().set_modified(SystemTime::UNIX_EPOCH).unwrap();
        });
        let both = both.await;
        assert!(both[1].contains("cannot be used"), "{both:?}");
    }

    #[test]
    fn mismatched_files_are_refused_by_name() {
        let dir = tempfile::tempdir().unwrap();
        let file = |name: &str| dir.path().join(name);
        for name in ["a", "b"] {
            let made = rcgen::generate_simple_self_signed(vec!["localhost".to_owned()]).unwrap();
            std::fs::write(file(&format!("{name}.pem")), made.cert.pem()).unwrap();
            std::fs::write(
                file(&format!("{name}.key")),
                made.signing_key.serialize_pem(),
            )
            .unwrap();
        }
        let both = Certificate::open(&file("a.pem"), &file("a.key")).unwrap();
        let config = both.server_config().unwrap();
        assert_eq!(
            config.alpn_protocols,
            [b"h2".to_vec(), b"http/1.1".to_vec()]
        );
        let other = Certificate::open(&file("a.pem"), &file("b.key")).unwrap_err();
        assert!(matches!(other, Error::Tls(_)), "{other}");
        let missing = Certificate::open(&file("c.pem"), &file("a.key")).unwrap_err();
        assert!(missing.to_string().contains("c.pem"), "{missing}");
        std::fs::write(file("empty.pem"), "").unwrap();
        let empty = Certificate::open(&file("empty.pem"), &file("a.key")).unwrap_err();
        assert!(empty.to_string().contains("empty.pem"), "{empty}");
    }
}
