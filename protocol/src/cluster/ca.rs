//! Pure: requests to a node that has the key of a certificate authority (CA).

use std::fmt;

use crate::Record;

/// Maximum size of a request in bytes.
pub const REQUEST_BYTES: usize = 16 << 10;

#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Request {
    /// The CA's certificate.
    pub ca_pem: String,
    /// Whether the sender wants the CA's private key. Otherwise it gets a certificate for the
    /// public key with which it connected.
    pub needs_key: bool,
}

/// The key or certificate in PEM format, or the reason for refusing it.
#[derive(Clone, PartialEq, Eq, Record)]
pub struct Response(pub Result<String, String>);

impl fmt::Debug for Response {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Response").finish_non_exhaustive()
    }
}
