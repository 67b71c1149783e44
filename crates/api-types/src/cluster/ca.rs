//! Pure: HTTP bodies for the cluster's certificate authority (CA).

use protocol::time::Timestamp;
use serde::{Deserialize, Serialize};

/// The cluster's certificate authority (CA), and the progress of its rotation.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct CaStatus {
    /// BLAKE3 hash of the certificate of the CA that issued this node's certificate.
    pub fingerprint: String,
    /// `idle`, or the stage of the rotation: `create`, `trust`, `reissue`, `replace_tokens` or
    /// `retire`.
    pub stage: String,
    /// When the last rotation finished.
    pub rotated_at: Option<Timestamp>,
    /// Names of the nodes that are known to have the CA's key.
    pub key_holders: Vec<String>,
    /// Names of the nodes that the stage is waiting for.
    pub waiting_for_nodes: Vec<String>,
    /// Pool tokens that must be revoked before the rotation continues.
    pub waiting_for_tokens: Vec<OldPoolToken>,
    /// The names that the HTTPS CA covers; empty if the cluster has no HTTPS CA.
    pub https_names: Vec<String>,
}

/// A pool token that pins the old CA.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct OldPoolToken {
    pub id: String,
    pub pool: String,
}
