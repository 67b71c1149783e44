//! `[auth]`: access control of the API.

use serde::{Deserialize, Serialize};

use super::Span;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Auth {
    /// Whether the API, the web UI and uploads require an API token.
    pub require_token: bool,
    /// How long a node that has lost contact with the cluster keeps serving signed-in users.
    pub stale: Span,
    /// How long users can sign in at a node that has lost contact with the cluster; 0 turns this
    /// off.
    pub offline_sign_in: Span,
}

impl Auth {
    /// How long sessions and tokens keep working at a node that has lost contact with the cluster.
    pub fn access_while_disconnected(&self) -> Span {
        self.stale.max(self.offline_sign_in)
    }
}

impl Default for Auth {
    fn default() -> Self {
        Self {
            require_token: false,
            stale: Span::from_millis(3_600_000),
            offline_sign_in: Span::from_millis(0),
        }
    }
}
