//! Changes a node's certificates and CA keys, on disk and in the running process.
//!
//! Every change can be repeated. They block on the disk, and must not run concurrently.

use std::slice;
use std::sync::Arc;

use protocol::cluster::alpn::peer_name;
use protocol::cluster::ca::NewCa;
use rcgen::{Issuer, KeyPair};
use rustls::client::WebPkiServerVerifier;
use rustls::client::danger::ServerCertVerifier as _;
use rustls::pki_types::{ServerName, UnixTime};

use super::certificate::authority_params;
use super::credentials::{Certificate, Credentials, roots, to_pem};
use super::live::Prepared;
use super::{AUTHORITY_CERT, AUTHORITY_KEY, Error, Identity, NODE_CERT, provider, write};

impl Identity {
    /// Creates a CA and stores its key. The CA is not trusted yet.
    pub fn create_ca(&self) -> Result<NewCa, Error> {
        let (key, params) = (KeyPair::generate()?, authority_params()?);
        let now = self.credentials();
        let cross_signed_pem = match now.key_of(now.issuer()) {
            Ok(old) => {
                let issuer = Issuer::new(authority_params()?, old.as_ref());
                params.signed_by(&key, &issuer)?.pem()
            }
            Err(_) => String::new(),
        };
        let certificate_pem = params.self_signed(&key)?.pem();
        self.keep_key(&certificate_pem, &key.serialize_pem())?;
        Ok(NewCa {
            certificate_pem,
            cross_signed_pem,
        })
    }

    /// Stores the key of a CA, after checking that it belongs to that CA.
    pub fn keep_key(&self, ca_pem: &str, key_pem: &str) -> Result<(), Error> {
        let (ca, key) = (Certificate::given(ca_pem)?, KeyPair::from_pem(key_pem)?);
        if !ca.has_key(&key) {
            return Err(Error::WrongAuthorityKey);
        }
        self.change(|next| next.ca_keys.push(Arc::new(key)))
    }

    /// Trusts `ca` in addition to the others.
    pub fn trust(&self, ca: &NewCa) -> Result<(), Error> {
        let ca = Certificate::given(&ca.certificate_pem)?;
        if self.credentials().trusted.contains(&ca) {
            return Ok(());
        }
        self.change(|next| next.trusted.push(ca))
    }

    pub fn is_issued_by(&self, ca: &NewCa) -> bool {
        let ca = Certificate::given(&ca.certificate_pem);
        ca.is_ok_and(|ca| ca == *self.credentials().issuer())
    }

    /// Starts to present `certificate_pem`, after checking that `ca` issued it to this node.
    pub fn switch_to(&self, ca: &NewCa, certificate_pem: &str) -> Result<(), Error> {
        let issuer = Certificate::given(&ca.certificate_pem)?;
        let own = Certificate::given(certificate_pem)?;
        let name = ServerName::try_from(peer_name(self.node, self.cluster));
        let name = name.map_err(|_| Error::Issued)?;
        WebPkiServerVerifier::builder_with_provider(roots(slice::from_ref(&issuer))?, provider())
            .build()?
            .verify_server_cert(&own.der, &[], &name, &[], UnixTime::now())
            .map_err(|_| Error::Issued)?;
        let mut chain = vec![own, issuer];
        if let Ok(cross_signed) = Certificate::given(&ca.cross_signed_pem) {
            // A token has only the hash of the old CA, so its holder needs the certificate too.
            chain.extend([cross_signed, self.credentials().issuer().clone()]);
        }
        self.change(|next| next.chain = chain)
    }

    /// Stops trusting all CAs but this node's issuer, deletes their keys, and closes the
    /// connections that may rely on them.
    pub fn retire_other_cas(&self) -> Result<(), Error> {
        let before = self.credentials();
        let issuer = before.issuer();
        if before.trusted != slice::from_ref(issuer) {
            self.change(|next| next.trusted = vec![issuer.clone()])?;
            self.distrusted.send_replace(());
        }
        self.change(|next| {
            // The cross-signed certificate stays, so that a running upload can reconnect.
            next.chain.truncate(3);
            next.ca_keys.retain(|key| issuer.has_key(key));
        })
    }

    /// Validates the changed credentials, stores them, and then uses them.
    fn change(&self, change: impl FnOnce(&mut Credentials)) -> Result<(), Error> {
        let before = self.credentials();
        let mut next = before.clone();
        change(&mut next);
        let changed = files(&next).into_iter().zip(files(&before));
        let prepared = Prepared::new(next, &self.key)?;
        if let Some(dir) = &self.dir {
            for ((name, mode, text), _) in changed.filter(|(new, old)| new != old) {
                write(dir, name, mode, &text)?;
            }
        }
        self.live.set(prepared);
        Ok(())
    }
}

/// The name, mode and text of each file.
fn files(credentials: &Credentials) -> [(&'static str, u32, String); 3] {
    let keys = credentials.ca_keys.iter().map(|key| key.serialize_pem());
    [
        (AUTHORITY_KEY, 0o600, keys.collect()),
        (AUTHORITY_CERT, 0o644, to_pem(&credentials.trusted)),
        (NODE_CERT, 0o644, to_pem(&credentials.chain)),
    ]
}
