//! Scheduled backups in archives, from which a cluster can be recovered without any of its nodes.

use std::path::PathBuf;
use std::time::Duration;

use node_base::runtime::blocking;
use node_cluster::totp_secrets;
use node_storage::archive::{Archives, OWN_FOLDER, marker};
use node_storage::origin::Origin;
use node_telemetry::metrics;
use protocol::time::Backoff;
use tokio::sync::watch;
use tracing::{info, warn};

use super::plan::{self, Archived};
use super::series::Series;
use super::{Error, Options, RETRY_AFTER, START_DELAY, Stored, encryption};

/// Interval at which a starting node checks whether it can read the archive.
const POLL_EVERY: Duration = Duration::from_millis(250);
const BACKOFF: Backoff = Backoff::new(Duration::from_secs(5), RETRY_AFTER);
/// A backup is read into memory, and no catalogue is this large.
const BYTES_MAX: u64 = 64 << 30;

/// Backs up to the archive `name`. Never returns.
pub(super) async fn schedule(
    options: &Options,
    archives: &Archives,
    name: &str,
    warnings: &watch::Sender<Vec<String>>,
) {
    let every = Duration::from(options.config.backup.every);
    let subject = format!("The backup of the catalogue to the archive {name:?}");
    let open = || {
        let store = archives.mounted(name)?.store.clone();
        Some(Destination {
            options,
            name,
            store,
        })
    };

    let first_wait = async {
        loop {
            if let Some(destination) = open()
                && let Ok(wait) = destination.time_until_due().await
            {
                return wait;
            }
            tokio::time::sleep(POLL_EVERY).await;
        }
    };
    // After a timeout, the first attempt reports the problem.
    let mut wait = tokio::time::timeout(START_DELAY, first_wait)
        .await
        .unwrap_or_default();
    let mut retry_after = BACKOFF.first;

    loop {
        tokio::time::sleep(wait).await;
        let result = match open() {
            Some(destination) => Box::pin(destination.back_up()).await,
            None => Err(Error::Unavailable),
        };

        match result {
            Ok(written) => {
                metrics::backed_up(written.stored.at);
                options.report(warnings, &subject, None);
                (wait, retry_after) = (every, BACKOFF.first);
            }
            Err(error) => {
                options.report(warnings, &subject, Some(&error.to_string()));
                (wait, retry_after) = (retry_after.min(every), BACKOFF.after(retry_after));
            }
        }
    }
}

/// An archive to which this node backs up.
pub(super) struct Destination<'a> {
    pub options: &'a Options,
    pub name: &'a str,
    pub store: Origin,
}

impl Destination<'_> {
    async fn time_until_due(&self) -> Result<Duration, Error> {
        let (_, own, _) = self.series().await?;
        let every_ms = self.options.config.backup.every.as_millis();
        let now = (self.options.clock)();

        let wait_ms = own
            .last()
            .map_or(0, |last| plan::wait_ms(last.at, every_ms, now));
        Ok(Duration::from_millis(wait_ms))
    }

    /// Writes and verifies a backup, and then deletes expired ones.
    pub(super) async fn back_up(&self) -> Result<Archived, Error> {
        let options = self.options;
        let public_key = encryption::public_key(&options.config)?;
        self.check_owner().await?;
        let (series, mut own, number) = self.series().await?;

        // `restore` takes the highest number for the newest state, so a stale replica must not write.
        options
            .catalog
            .linearize()
            .await
            .map_err(|_| Error::NoLeader)?;
        let secrets = totp_secrets::Store::new(&options.node.data_dir);
        let catalog = options.catalog.clone();
        let backup = blocking(move || secrets.backup(&catalog)).await;
        let written = Archived {
            node: options.node.name.clone(),
            series: series.first,
            stored: options.describe(&backup, number),
        };

        let path = self.series_path();
        let name = written.name();
        let bytes = blocking(move || {
            series.record(&path, name);
            encryption::encrypt(&backup, &public_key).map_err(Error::Encrypt)
        })
        .await?;

        let file = key(&written.name());
        if !Box::pin(self.store.put_verified(&file, bytes.into())).await? {
            return Err(Error::NotStored);
        }
        self.check_owner().await?;
        info!(
            archive = self.name,
            file, "backed up the catalogue to an archive"
        );

        own.push(written.stored);
        for stored in options.expired(&own) {
            let old = Archived {
                stored,
                ..written.clone()
            };
            if let Err(error) = self.store.delete(&key(&old.name())).await {
                warn!(archive = self.name, %error, "cannot delete an old backup");
            }
        }
        Ok(written)
    }

    async fn check_owner(&self) -> Result<(), Error> {
        match marker::owner(&self.store).await? {
            Some(owner) if owner == self.options.cluster.to_string() => Ok(()),
            Some(_) => Err(Error::NotOwner),
            None => Err(Error::Unavailable),
        }
    }

    /// Returns the series of the next backup, the backups that it has, and the next number.
    async fn series(&self) -> Result<(Series, Vec<Stored>, u64), Error> {
        let path = self.series_path();
        let series = blocking(move || Series::load(&path)).await;
        let mut all = list(&self.store, self.name).await?;
        let number = all
            .last()
            .map_or(1, |last| last.stored.number.saturating_add(1));

        all.retain(|backup| {
            backup.stored.cluster == self.options.cluster
                && backup.node == self.options.node.name
                && backup.series == series.first
        });
        let series = series.continued(all.last().map(Archived::name), number);

        let own = all
            .iter()
            .filter(|backup| backup.series == series.first)
            .map(|backup| backup.stored)
            .collect();
        Ok((series, own, number))
    }

    /// Each key has its own series, so that a wrong key never replaces readable backups.
    fn series_path(&self) -> PathBuf {
        let Options { config, node, .. } = self.options;
        Series::path(
            &node.data_dir,
            &format!("{} {}", self.name, config.backup.public_key),
        )
    }
}

/// Lists the backups of all clusters in the archive `name`, in the order in which they were written.
pub(crate) async fn list(store: &Origin, name: &str) -> Result<Vec<Archived>, Error> {
    marker::read(store, name)
        .await
        .and_then(|found| found.ok_or(marker::Error::Missing))
        .map_err(|error| Error::Archive(error.to_string()))?;

    let files = store.list(&format!("{OWN_FOLDER}/backups")).await?;
    let prefix = key("");
    let mut all: Vec<Archived> = files
        .keys()
        .filter_map(|file| Archived::parse(file.strip_prefix(&prefix)?))
        .collect();

    all.sort_by_key(|backup| backup.stored.number);
    Ok(all)
}

/// Reads the encrypted backup called `name`.
pub(crate) async fn read(store: &Origin, name: &str) -> Result<Vec<u8>, Error> {
    Ok(store.get(&key(name), BYTES_MAX).await?.into())
}

fn key(name: &str) -> String {
    format!("{OWN_FOLDER}/backups/{name}")
}
