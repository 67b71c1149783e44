//! Pure: the request for a node's `cluster.toml`, which a machine sends before it joins.

use std::fmt;

use crate::Record;
use crate::id::ClusterId;

/// Maximum size of a request in bytes.
pub const REQUEST_BYTES: usize = 1 << 10;

#[derive(Clone, PartialEq, Eq, Record)]
pub struct Request {
    /// The secret of a join token, which stays unused.
    pub secret: [u8; 32],
}

/// The file, or the reason for refusing it.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct Response(pub Result<ConfigFile, String>);

#[derive(Debug, Clone, PartialEq, Eq, Record)]
pub struct ConfigFile {
    pub cluster: ClusterId,
    /// The role that the token admits, as in `cluster.toml`.
    pub role: String,
    pub text: String,
}

impl fmt::Debug for Request {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Request").finish_non_exhaustive()
    }
}
