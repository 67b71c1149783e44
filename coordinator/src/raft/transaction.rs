//! Commits the commands of one request, as a transaction where they need one.

use std::sync::atomic::{AtomicU64, Ordering};

use catalog::access::caller::Caller;
use catalog::transaction::{Transaction, TransactionCommand};
use catalog::{Command, Rejection, Reply};
use futures::future::BoxFuture;
use protocol::codec;
use tracing::debug;

use super::handle::{Error, Handle};
use super::idempotency;
use super::storage::record::COMMANDS_MAX;

/// Upper bound for the bytes that a request adds to its command.
const REQUEST_OVERHEAD: usize = 192;

/// The number of transactions that this process has begun.
static BEGUN: AtomicU64 = AtomicU64::new(0);

impl Handle {
    /// Like [`Self::propose`], but applies `commands` in order, completely or not at all. Returns
    /// the reply of the first command that changes anything.
    ///
    /// # Errors
    /// As for [`Self::propose`].
    pub fn propose_all(
        &self,
        caller: Caller,
        commands: Vec<Command>,
    ) -> BoxFuture<'_, Result<Reply, Error>> {
        Box::pin(async move {
            if commands.is_empty() {
                return Ok(Reply::Already);
            }
            self.check_connected()?;
            let reply = if let Some(stored) = self.stored_reply() {
                stored?
            } else {
                self.commit_together(caller, commands).await?
            };
            idempotency::record_commit();
            Ok(reply)
        })
    }

    /// Like [`Self::propose_all`], for the difference between a request and the catalogue, such as
    /// the changes of an import. Each attempt can have other commands, or none.
    ///
    /// # Errors
    /// As for [`Self::propose_all`].
    pub fn propose_difference(
        &self,
        caller: Caller,
        commands: Vec<Command>,
    ) -> BoxFuture<'_, Result<Reply, Error>> {
        Box::pin(async move {
            if let Some(stored) = self.stored_reply() {
                return stored.map_err(Error::Rejected);
            }

            let reply = self.propose_all(caller, commands).await?;

            // Store the key even if nothing differs, or a retry would undo a later change.
            if idempotency::peek().is_some_and(|next| next.number == 0) {
                self.check_connected()?;
                self.commit(caller, Command::Add(Vec::new())).await?;
            }
            Ok(reply)
        })
    }

    /// Whether the current request's idempotency key has been used before. Checks against the
    /// catalogue can then fail because of the request's own changes.
    pub fn is_retry(&self) -> bool {
        self.stored_reply().is_some()
    }

    fn stored_reply(&self) -> Option<Result<Reply, Rejection>> {
        let once = idempotency::peek()?;
        let stored = self.replica().read(|all| all.stored_outcome(&once))?;
        Some(stored.reply)
    }

    async fn commit_together(
        &self,
        caller: Caller,
        commands: Vec<Command>,
    ) -> Result<Reply, Error> {
        let mut parts = Vec::new();
        for command in commands {
            parts.extend(self.replica().read(|all| all.proposals(caller, command))?);
        }
        let level = self.level();
        let is_large = |part: &Command| {
            let encoded = codec::encode_at(level, part);
            encoded.is_ok_and(|bytes| bytes.len() + REQUEST_OVERHEAD > COMMANDS_MAX)
        };
        if parts.len() <= 1 && !parts.iter().any(is_large) {
            let Some(only) = parts.pop() else {
                return Ok(Reply::Already);
            };
            return self.commit(caller, only).await;
        }
        let salt = format!("{} {}", self.node(), BEGUN.fetch_add(1, Ordering::Relaxed));
        let Transaction {
            id,
            staging,
            commit,
        } = Transaction::new(level, salt.as_bytes(), &parts)?;
        let committed = async {
            for stage in staging {
                idempotency::side_step(self.commit(caller, stage)).await?;
            }
            self.commit(caller, commit).await
        };
        let reply = committed.await;
        // Chunks remain after a rejection, and after a retry that another node had already served.
        // If the cluster doesn't respond, they expire instead.
        if matches!(reply, Ok(_) | Err(Error::Rejected(_)))
            && self.replica().read(|all| all.is_staged(id))
        {
            let discard = self.commit(caller, TransactionCommand::Discard(id).into());
            if let Err(error) = idempotency::side_step(discard).await {
                debug!(%error, "cannot discard a staged transaction");
            }
        }
        reply
    }
}
