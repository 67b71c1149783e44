//! Pure: HTTP bodies for API tokens.

use std::collections::BTreeMap;
use std::fmt;

use protocol::id::ProjectId;
use protocol::role::AccessLevel;
use protocol::time::Timestamp;
use serde::{Deserialize, Serialize};

/// The API token to create.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct CreateApiToken {
    /// Display name. Must be unique among API tokens.
    pub name: String,
    /// Limit for the total size of the originals uploaded with this token, in bytes; unlimited if
    /// `null` or left out.
    pub quota_bytes: Option<u64>,
    #[serde(default)]
    pub access: TokenAccess,
}

/// The permissions and expiry of an API token.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct TokenAccess {
    /// The token's role in each project, by project id. If `null` or left out, the token has `role`
    /// in all projects that aren't restricted or archived.
    pub projects: Option<BTreeMap<ProjectId, AccessLevel>>,
    /// The role of a token without `projects`; `editor` if left out.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub role: Option<AccessLevel>,
    /// When the token expires. It never expires if this is `null` or left out.
    pub valid_until: Option<Timestamp>,
}

/// A new API token. Its secret is returned only once.
#[derive(Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct NewApiToken {
    /// The secret, to be sent as `Authorization: Bearer`.
    pub token: String,
    pub name: String,
}

/// Redacted, so that the token never appears in a log.
impl fmt::Debug for NewApiToken {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("NewApiToken")
            .field("name", &self.name)
            .finish_non_exhaustive()
    }
}

/// Options for rotating the secret of an API token.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ReplaceSecret {
    /// How long the previous secret stays valid, in seconds, so that clients can be updated one at
    /// a time.
    pub previous_valid_for_s: u64,
}

/// The new quota of an API token.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ChangeApiToken {
    /// Limit in bytes; unlimited if `null` or left out. Existing videos are kept even if they
    /// exceed the new limit.
    pub quota_bytes: Option<u64>,
}

/// An API token, without its secret.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ApiToken {
    pub name: String,
    /// Limit in bytes; `null` if unlimited.
    pub quota_bytes: Option<u64>,
    /// Total size of the originals uploaded with this token. Unfinished uploads count at their full
    /// size.
    pub used_bytes: u64,
    pub created_at: Timestamp,
    pub access: TokenAccess,
}
