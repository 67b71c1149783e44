//! Uploads for an administrator who runs a command on a node without signing in.
//!
//! Uploads use QUIC, where the local socket's privileges don't apply. The command therefore creates
//! a temporary API token, as `reelmesh tokens create` does, and the node decides whether it can.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;
use std::time::Instant;

use api_types::access::api_token::{CreateApiToken, NewApiToken, TokenAccess};
use node_base::runtime::now;
use node_base::upload_client::{Finished, Source};
use protocol::api_token::Secret;
use protocol::id::ProjectId;
use protocol::role::AccessLevel;
use protocol::time::Span;

use super::known_nodes::KnownNodes;
use super::{BACKOFF, send};
use crate::access::login;
use crate::client::{Client, SIGN_IN_HINT};
use crate::progress::{Bars, Progress, print_notice};
use crate::{Error, Kind, Shared, table};

/// Long enough for a large import. An interrupted command leaves its tokens to expire.
const TOKEN_LIFETIME: Span = Span::from_secs(7 * 86_400);

/// The API tokens that a command has created, by project. Their secrets stay in memory.
#[derive(Default)]
pub struct TemporaryTokens(BTreeMap<Option<ProjectId>, (String, Secret)>);

impl std::fmt::Debug for TemporaryTokens {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("TemporaryTokens").finish_non_exhaustive()
    }
}

impl TemporaryTokens {
    /// Sends the file that `open` returns for a secret. Creates a token only if the user has none
    /// and the cluster requires one.
    pub(super) async fn send(
        &mut self,
        shared: &Shared,
        nodes: &KnownNodes,
        path: &Path,
        project: Option<ProjectId>,
        open: impl AsyncFn(Option<Secret>) -> Result<Arc<Source>, Error>,
    ) -> Result<Finished, Error> {
        let bars = Bars::new(shared);
        let temporary = self.0.get(&project).map(|(_, secret)| *secret);
        let mut secret = login::token(shared).or(temporary);
        let mut created_at: Option<Instant> = None;

        loop {
            let source = open(secret).await?;
            let progress = Progress::new(&bars, path, source.filename(), source.size_bytes());
            let result = Box::pin(send::send(nodes, &source, &progress)).await;
            progress.clear();
            let refusal = match result {
                Ok(sent) => return Ok(sent.finished),
                Err(error) => error,
            };

            if secret.is_none() && refusal.has_hint(SIGN_IN_HINT) {
                match Box::pin(self.create(shared, project)).await {
                    Ok(created) => secret = Some(created),
                    Err(error) if error.kind() == Kind::Unreachable => return Err(error),
                    // The user has no local access to this project, and must sign in.
                    Err(_) => return Err(refusal),
                }
                created_at = Some(Instant::now());
            } else if created_at.is_some_and(|at| at.elapsed() < BACKOFF.max) {
                // A node that doesn't know the new token yet refuses it, or hides the project.
                tokio::time::sleep(BACKOFF.first).await;
            } else {
                return Err(refusal);
            }
        }
    }

    /// Revokes the tokens. A failure is only a warning, because they expire.
    pub async fn revoke(self, shared: &Shared) {
        for (name, _) in self.0.into_values() {
            let path = format!("/api-tokens/{name}");
            let revoke = async { Client::new(shared)?.delete(&path).await };
            if let Err(error) = Box::pin(revoke).await {
                print_notice(&table::printable(&format!(
                    "Warning: run `reelmesh tokens rm {name}`. This temporary token could not be revoked: {error}"
                )));
            }
        }
    }

    async fn create(
        &mut self,
        shared: &Shared,
        project: Option<ProjectId>,
    ) -> Result<Secret, Error> {
        let request = CreateApiToken {
            name: format!("local-upload-{}", uuid::Uuid::now_v7()),
            quota_bytes: None,
            access: TokenAccess {
                projects: project.map(|id| BTreeMap::from([(id, AccessLevel::Editor)])),
                valid_until: Some(now() + TOKEN_LIFETIME),
                ..Default::default()
            },
        };
        let client = Client::new(shared)?;
        let created: NewApiToken = client.post_json("/api-tokens", &request).await?;
        let Ok(secret) = created.token.parse::<Secret>() else {
            return Err(Error::new(Kind::Failed, "the node sent an invalid token"));
        };

        self.0.insert(project, (request.name, secret));
        Ok(secret)
    }
}
