//! Pure: a new certificate authority (CA), and requests to a node that has the key of a CA.

use std::fmt;

use crate::Record;
use crate::id::{BlobHash, NodeId};
use crate::time::Timestamp;

/// Maximum size of a request in bytes.
pub const REQUEST_BYTES: usize = 16 << 10;
/// The node that creates the cluster and its first CA.
pub const FOUNDER: NodeId = NodeId(1);

/// The certificates of a CA that replaces another.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct NewCa {
    pub certificate_pem: String,
    /// The same CA, cross-signed by the previous one for clients that trust only that. Empty if the
    /// previous key is lost.
    pub cross_signed_pem: String,
}

impl NewCa {
    pub fn id(&self) -> BlobHash {
        BlobHash::of(self.certificate_pem.as_bytes())
    }
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct Request {
    /// The CA's certificate.
    pub ca_pem: String,
    /// Whether the sender wants the CA's private key. Otherwise it gets a certificate for the
    /// public key with which it connected.
    pub needs_key: bool,
    /// Asks for an HTTPS certificate instead of a node certificate.
    #[since(5)]
    pub https: Option<HttpsRequest>,
    /// Asks for the TOTP secrets with these hashes instead. The response has one on each line.
    /// A worker gets the hashes of those that it can delete.
    #[since(5)]
    pub totp_secrets: Vec<BlobHash>,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct HttpsRequest {
    /// The host names and IP addresses for the certificate.
    pub hosts: Vec<String>,
    /// The names that the HTTPS CA must cover, according to the sender's configuration.
    pub ca_names: Vec<String>,
    /// The sender's clock.
    pub at: Timestamp,
}

/// The key or certificate in PEM format, or the reason for refusing it.
#[derive(Clone, PartialEq, Eq, Record)]
pub struct Response(pub Result<String, String>);

impl fmt::Debug for Response {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Response").finish_non_exhaustive()
    }
}
