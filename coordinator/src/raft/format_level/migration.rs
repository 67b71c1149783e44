//! Keeps catalogues below [`FormatLevel::PREVIOUS`] away from the services.
//!
//! Only `apply` has the rules of older format levels, to replay their logs. So a node runs nothing
//! but Raft until [`Handle::migrate`] returns. A new cluster skips those levels, a restore migrates
//! its backup, and a worker without a replica ignores such a catalogue.
//!
//! Each step is a log entry or an atomic file, so a killed node continues where it stopped.

use std::fs::File;
use std::io;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use protocol::format_level::FormatLevel;
use tokio::time::{Instant, timeout};
use tracing::{info, warn};

use super::promise;
use crate::raft::backup::Backup;
use crate::raft::batcher::check_running;
use crate::raft::blocking::blocking;
use crate::raft::error::Error;
use crate::raft::handle::{Consensus, Handle};
use crate::raft::membership;

/// The backup from before a migration. It is kept with the snapshots, so it is private, and is
/// deleted with the replica.
const BACKUP: &str = "snap/before-upgrade.backup";
/// Pause between attempts.
const RETRY: Duration = Duration::from_millis(200);
/// Interval at which a waiting node logs the reason.
const LOG_EVERY: Duration = Duration::from_secs(5);

/// Copies the catalogue, with the secrets that a backup needs. Blocks.
pub type MakeBackup = Arc<dyn Fn(&Handle) -> Backup + Send + Sync>;

impl Handle {
    /// Returns once services can use the replica, which can take until a majority of the voters is
    /// running. A node that has just joined waits here for the leader's log or snapshot.
    ///
    /// # Errors
    /// Raft has stopped, or the data folder can't be written.
    pub fn migrate(&self, backup: MakeBackup) -> BoxFuture<'_, Result<(), Error>> {
        Box::pin(async move {
            let Some(consensus) = self.consensus() else {
                return Ok(());
            };
            if self.level() < FormatLevel::PREVIOUS {
                self.wait_for_migration(consensus, &backup).await?;
            }

            if consensus.snapshot_level < FormatLevel::PREVIOUS {
                // A node that was offline during the migration has made no promise.
                promise(consensus, self.level())
                    .await
                    .map_err(Error::Storage)?;
                if let Err(error) = self.snapshot().await {
                    warn!(%error, "cannot write a snapshot; the next start replays the log");
                }
            }
            Ok(())
        })
    }

    async fn wait_for_migration(
        &self,
        consensus: &Consensus,
        backup: &MakeBackup,
    ) -> Result<(), Error> {
        let mut changes = self.changes();
        let mut logged_at = Instant::now();

        while self.level() < FormatLevel::PREVIOUS {
            let Err(error) = self.migrate_one_level(consensus, backup).await else {
                continue;
            };
            check_running(&consensus.raft)?;

            if logged_at.elapsed() >= LOG_EVERY {
                logged_at = Instant::now();
                warn!("this node cannot start yet: {}", self.explain_wait(&error));
            }
            drop(timeout(RETRY, changes.changed()).await);
        }
        Ok(())
    }

    async fn migrate_one_level(
        &self,
        consensus: &Consensus,
        backup: &MakeBackup,
    ) -> Result<(), Error> {
        // Only Raft can tell whether the log's last entries are committed.
        self.linearize().await?;
        let level = self.level();
        if level >= FormatLevel::PREVIOUS {
            return Ok(());
        }

        if !membership::voters(&consensus.raft).contains(&self.node()) {
            return Err(Error::NotLeader { leader: None });
        }

        let (handle, backup) = (self.clone(), Arc::clone(backup));
        let path = consensus.dir.join(BACKUP);
        blocking(move || save_once(&path, || backup(&handle)))
            .await
            .map_err(|error| Error::Storage(format!("cannot write {BACKUP}: {error}")))?;

        info!(%level, "migrating the catalogue to the next format level");
        self.raise_level(level.next()).await
    }

    fn explain_wait(&self, error: &Error) -> String {
        let members = self.members();
        let voters: Vec<String> = self.read(|catalog| {
            let voters = members.iter().filter(|member| member.voter);
            let known = voters.filter_map(|voter| catalog.node(voter.node));
            known.map(|node| node.name.clone()).collect()
        });

        match error {
            _ if voters.is_empty() => "it is waiting for the catalogue; check that the cluster's leader is running, and can reach this node's QUIC port".to_owned(),
            Error::NotLeader { .. } | Error::Timeout => format!(
                "the upgrade of its data needs a majority of the voters ({}) to run this version. If they are permanently lost, stop this node and run `reelmesh cluster recover`",
                voters.join(", ")
            ),
            error => format!("the upgrade of its data has failed, and will be retried: {error}"),
        }
    }

    /// If this node has just created its cluster, takes that to format level `level`.
    pub(in crate::raft) async fn start_cluster_at(&self, level: FormatLevel) -> Result<(), Error> {
        let is_new = *self.changes().borrow() == 0 && self.is_leader();
        let Some(consensus) = self.consensus().filter(|_| is_new) else {
            return Ok(());
        };

        promise(consensus, level).await.map_err(Error::Storage)?;
        while self.level() < level {
            let to = if level.starts_new_clusters() {
                level
            } else {
                self.level().next()
            };
            self.propose_level(to, [self.node()].into()).await?;
        }
        Ok(())
    }
}

/// Keeps the backup of an earlier attempt, which is from an older format level.
fn save_once(path: &Path, backup: impl FnOnce() -> Backup) -> io::Result<()> {
    if path.try_exists()? {
        return Ok(());
    }

    let temporary = path.with_extension("tmp");
    backup().write(&File::create(&temporary)?)?;
    Backup::verify(&temporary)?;
    durable::rename(&temporary, path)?;
    info!(path = %path.display(), "backed up the catalogue before its upgrade");
    Ok(())
}
