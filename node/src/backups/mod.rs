//! Scheduled backups of this node's replica of the catalogue.
//!
//! Those in the backup folder need no leader. The files themselves record the schedule, so it
//! survives a restart.

pub(crate) mod archive;
pub(crate) mod encryption;
mod marker;
mod plan;
pub(crate) mod restore;
mod series;
#[cfg(test)]
mod tests;

use std::fs::{self, DirBuilder, File};
use std::io::{self, ErrorKind};
use std::os::unix::fs::{DirBuilderExt as _, MetadataExt as _, OpenOptionsExt as _};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use catalog::Catalog;
use coordinator::raft::{Backup, Clock, Handle};
use futures::future::join_all;
use node_base::config::{self, Config};
use node_base::runtime::blocking;
use node_cluster::totp_secrets;
use node_storage::archive::Archives;
use node_storage::origin;
use node_telemetry::{metrics, readings};
use protocol::id::ClusterId;
use protocol::time::Timestamp;
use rustix::fs::Advice;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;
use tracing::{info, warn};

use marker::Marker;
pub(crate) use plan::{Archived, Stored, restore_candidates};
use series::Series;

/// Minimum time between the node's start and a backup, so that the replica can catch up.
const START_DELAY: Duration = Duration::from_mins(1);
/// Age of a new node at its first backup, in milliseconds.
const FIRST_AFTER_MS: u64 = 3_600_000;
/// Time until the next attempt after a failure.
const RETRY_AFTER: Duration = Duration::from_mins(10);
/// A backup that takes longer is reported, because its folder may be a hung mount.
const STALLED_AFTER: Duration = Duration::from_mins(30);
/// Estimated size of a backup for each video, if there is no earlier one.
const BYTES_PER_FILE: u64 = 4096;

#[derive(Debug, thiserror::Error)]
pub(crate) enum Error {
    #[error(transparent)]
    Folder(#[from] config::Error),
    #[error(
        "{} is inside the origin {}, but backups contain secret keys; choose a private folder",
        path.display(),
        origin.display()
    )]
    InOrigin { path: PathBuf, origin: PathBuf },
    #[error("the disk of {} has too little free space; free some, or change backup.folder", .0.display())]
    NoSpace(PathBuf),
    #[error(
        "{} doesn't have this node's marker, so its disk is probably not mounted; mount it, or delete {} if you have replaced the disk",
        folder.display(),
        record.display()
    )]
    Unmarked { folder: PathBuf, record: PathBuf },
    #[error("backup.public_key is not valid; copy it again from the recovery key's file")]
    PublicKey,
    #[error("cannot encrypt the backup: {0}")]
    Encrypt(io::Error),
    #[error("this node cannot reach the cluster's leader, so its catalogue may be out of date")]
    NoLeader,
    #[error("the archive is unavailable; check that its storage is mounted and reachable")]
    Unavailable,
    #[error(
        "the archive belongs to another cluster; if that no longer exists, run `reelmesh originals take-over` with the archive's name"
    )]
    NotOwner,
    #[error("the archive did not store the backup correctly; check its storage")]
    NotStored,
    #[error("{0}")]
    Archive(String),
    #[error("{action} {}: {source}", path.display())]
    Io {
        action: &'static str,
        path: PathBuf,
        source: io::Error,
    },
}

impl Error {
    fn io(action: &'static str, path: &Path) -> impl FnOnce(io::Error) -> Self {
        move |source| Self::Io {
            action,
            path: path.to_owned(),
            source,
        }
    }
}

impl From<origin::Error> for Error {
    fn from(error: origin::Error) -> Self {
        Self::Archive(error.reason())
    }
}

pub(crate) struct Options {
    /// The replica, without the uploads that are waiting to sync.
    pub catalog: Handle,
    pub cluster: ClusterId,
    pub config: Config,
    pub node: config::Node,
    /// When this node was created.
    pub created_at: Timestamp,
    pub clock: Clock,
    /// Receives the time of the newest backup.
    pub newest: watch::Sender<Option<Timestamp>>,
}

impl std::fmt::Debug for Options {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Options").finish_non_exhaustive()
    }
}

/// Takes backups until `shutdown`. `warnings` reports a failure until a backup succeeds.
pub(crate) async fn run(
    options: Options,
    archives: Archives,
    warnings: watch::Sender<Vec<String>>,
    shutdown: CancellationToken,
) {
    let options = Arc::new(options);
    let sections = options.config.archives_on(&options.node);

    // Each destination has its own schedule, so that one that fails doesn't stop the others.
    let mut to_archives = Vec::new();
    for section in &sections {
        if options.config.backup.archives.contains(&section.name) {
            to_archives.push(Box::pin(archive::schedule(
                &options,
                &archives,
                &section.name,
                &warnings,
            )));
        }
    }
    let to_folder = Box::pin(schedule(Arc::clone(&options), warnings.clone()));

    let all = async { tokio::join!(to_folder, join_all(to_archives)) };
    shutdown.run_until_cancelled(all).await;
}

async fn schedule(options: Arc<Options>, warnings: watch::Sender<Vec<String>>) {
    let every = Duration::from(options.config.backup.every);
    let mut last = None;
    let subject = "The scheduled backup of the catalogue";
    let fail = |problem: &str, last: Option<Timestamp>| {
        let last = last.map_or_else(String::new, |at| format!(". The last backup is from {at}"));
        options.report(&warnings, subject, Some(&format!("{problem}{last}")));
    };
    let own = Arc::clone(&options);
    let listed = watched(move || own.list_at_start(), |problem| fail(problem, None)).await;
    let now = (options.clock)();
    let every_ms = options.config.backup.every.as_millis();
    let wait_ms = match listed.as_deref() {
        Ok([.., newest]) => {
            last = Some(newest.at);
            options.newest.send_replace(last);
            metrics::backed_up(newest.at.min(now));
            plan::wait_ms(newest.at, every_ms, now)
        }
        Ok([]) => plan::wait_ms(options.created_at, every_ms.min(FIRST_AFTER_MS), now),
        Err(error) => {
            fail(&error.to_string(), None);
            0
        }
    };
    let mut wait = Duration::from_millis(wait_ms).max(START_DELAY.min(every));
    loop {
        // A monotonic timer, so that a step of the clock causes no extra backups.
        tokio::time::sleep(wait).await;
        let own = Arc::clone(&options);
        let result = watched(move || own.back_up(), |problem| fail(problem, last)).await;
        match result {
            Ok(stored) => {
                (last, wait) = (Some(stored.at), every);
                options.newest.send_replace(last);
                metrics::backed_up(stored.at);
                options.report(&warnings, subject, None);
            }
            Err(error) => {
                fail(&error.to_string(), last);
                wait = RETRY_AFTER.min(every);
            }
        }
    }
}

/// Runs blocking `work`, and calls `report` if it stalls.
async fn watched<T: Send + 'static>(
    work: impl FnOnce() -> T + Send + 'static,
    report: impl FnOnce(&str),
) -> T {
    let mut work = Box::pin(blocking(work));
    if let Ok(done) = tokio::time::timeout(STALLED_AFTER, &mut work).await {
        return done;
    }
    report("the backup folder is not responding; check its disk or mount");
    work.await
}

impl Options {
    /// Sets or clears the warning about one destination. The alert fires while there is any.
    fn report(&self, warnings: &watch::Sender<Vec<String>>, subject: &str, problem: Option<&str>) {
        if let Some(problem) = problem {
            warn!(subject, problem, "the scheduled backup failed");
            metrics::backup_failed((self.clock)());
        }

        warnings.send_modify(|warnings| {
            warnings.retain(|warning| !warning.starts_with(subject));
            warnings.extend(problem.map(|problem| format!("{subject} failed: {problem}.")));
            readings::update(|readings| readings.has_backup_failed = !warnings.is_empty());
        });
    }

    /// Marks the folder first, because it may be unmounted by the time of the first backup.
    fn list_at_start(&self) -> Result<Vec<Stored>, Error> {
        if !Marker::of(&self.config, &self.node).is_missing_subfolder() {
            self.open_folder()?;
        }
        self.list()
    }

    /// Lists this node's backups of this cluster, oldest first. A restore creates a new cluster, so
    /// the backups from before it are never deleted.
    fn list(&self) -> Result<Vec<Stored>, Error> {
        let (_, mut stored) = list(&self.config, &self.node)?;
        stored.retain(|backup| backup.cluster == self.cluster);
        Ok(stored)
    }

    /// Checks the folder's marker. Creates and marks the folder at its first use.
    fn open_folder(&self) -> Result<PathBuf, Error> {
        let folder = config::Backup::folder_on(&self.config, &self.node)?;
        let existing = self.list()?;

        // Outside the data folder, a missing parent can mean that a share is not mounted.
        let is_local = folder.starts_with(&self.node.data_dir);
        let mut builder = DirBuilder::new();
        match builder.mode(0o700).recursive(is_local).create(&folder) {
            Err(error) if error.kind() == ErrorKind::AlreadyExists => {}
            created => created
                .and_then(|()| durable::sync(&folder.join("..")))
                .map_err(Error::io("cannot create", &folder))?,
        }
        check_outside_origin(&folder)?;

        // Backups without a marker are from a version that recorded no series.
        let marker = Marker::of(&self.config, &self.node);
        if !marker.exists()
            && let Some(newest) = existing.last()
        {
            Series::default().record(&self.series_path(), newest.name(&self.node.name));
        }

        marker.write()?;
        Ok(folder)
    }

    fn series_path(&self) -> PathBuf {
        Series::path(&self.node.data_dir, "folder")
    }

    fn describe(&self, backup: &Backup, number: u64) -> Stored {
        Stored {
            cluster: self.cluster,
            number,
            at: (self.clock)(),
            files: backup.catalog.videos_after(None).count() as u64,
        }
    }

    /// The backups to delete from a series. There are none while the catalogue is in doubt.
    fn expired(&self, series: &[Stored]) -> Vec<Stored> {
        if self.catalog.read(Catalog::are_deletions_held) {
            return Vec::new();
        }
        plan::expired(series, self.config.backup.keep as usize)
    }

    /// Writes and verifies a backup, and then deletes expired ones.
    fn back_up(&self) -> Result<Stored, Error> {
        let folder = self.open_folder()?;
        let name = &self.node.name;
        let mut all = self.list()?;
        let backup = totp_secrets::Store::new(&self.node.data_dir).backup(&self.catalog);
        let number = all.last().map_or(1, |last| last.number.saturating_add(1));
        let stored = self.describe(&backup, number);
        let previous = all
            .last()
            .and_then(|last| fs::metadata(folder.join(last.name(name))).ok());
        let estimate_bytes = previous.map_or(stored.files * BYTES_PER_FILE, |found| found.len());

        let temporary = folder.join(format!(".catalogue_{}_{name}.part", self.cluster));
        // This file exists only if the node was killed during a backup.
        drop(fs::remove_file(&temporary));
        self.check_space(&folder, estimate_bytes)?;

        let newest = all.last().map(|last| last.name(name));
        let series = Series::load(&self.series_path()).continued(newest, number);
        all.retain(|old| old.number >= series.first);
        series.record(&self.series_path(), stored.name(name));

        let path = folder.join(stored.name(name));
        let written = write(&backup, &temporary)
            .map_err(Error::io("cannot write", &path))
            .and_then(|()| self.check_space(&folder, 0))
            .and_then(|()| {
                durable::rename(&temporary, &path).map_err(Error::io("cannot write", &path))
            });
        written.inspect_err(|_| drop(fs::remove_file(&temporary)))?;
        info!(path = %path.display(), "backed up the catalogue");

        all.push(stored);
        for old in self.expired(&all) {
            let path = folder.join(old.name(name));
            if let Err(error) = fs::remove_file(&path) {
                warn!(path = %path.display(), %error, "cannot delete an old backup");
            }
        }
        Ok(stored)
    }

    /// Checks that `size_bytes` fit into `folder`. The reserve applies on the data folder's disk.
    fn check_space(&self, folder: &Path, size_bytes: u64) -> Result<(), Error> {
        let stat = rustix::fs::statvfs(folder)
            .map_err(|errno| Error::io("cannot read the free space of", folder)(errno.into()))?;
        let device = |path: &Path| fs::metadata(path).map(|found| found.dev()).ok();
        let reserve_bytes = if device(folder) == device(&self.node.data_dir) {
            self.config.limits.disk_reserve.as_bytes()
        } else {
            0
        };
        let free_bytes = stat.f_bavail.saturating_mul(stat.f_frsize);
        // Some network file systems report no size at all.
        if stat.f_blocks > 0 && free_bytes < size_bytes.saturating_add(reserve_bytes) {
            return Err(Error::NoSpace(folder.to_owned()));
        }
        Ok(())
    }
}

/// Returns the backup folder of `node` and its scheduled backups of any cluster, in order of their
/// sequence numbers. Blocks on the disk.
///
/// # Errors
/// The folder is not allowed, is not mounted, or cannot be read.
pub(crate) fn list(config: &Config, node: &config::Node) -> Result<(PathBuf, Vec<Stored>), Error> {
    let folder = config::Backup::folder_on(config, node)?;
    Marker::of(config, node).check()?;

    let mut stored = Vec::new();
    match fs::read_dir(&folder) {
        Err(error) if error.kind() == ErrorKind::NotFound => {}
        entries => {
            for entry in entries.map_err(Error::io("cannot list", &folder))? {
                let name = entry
                    .map_err(Error::io("cannot list", &folder))?
                    .file_name();
                stored.extend(Stored::parse(&name.to_string_lossy(), &node.name));
            }
        }
    }
    stored.sort_by_key(|backup| backup.number);
    Ok((folder, stored))
}

/// Refuses an existing `path` inside a folder that any cluster uses as its origin. The origin is
/// recognised by its mark, so this needs no configuration.
///
/// # Errors
/// The path is inside an origin, or does not exist.
pub(crate) fn check_outside_origin(path: &Path) -> Result<(), Error> {
    let path = fs::canonicalize(path).map_err(Error::io("cannot open", path))?;
    let is_origin = |folder: &&Path| {
        let mut clusters = fs::read_dir(folder.join("nodes"))
            .into_iter()
            .flatten()
            .flatten();
        clusters.any(|cluster| cluster.path().join("origin.txt").is_file())
    };
    match path.ancestors().find(is_origin).map(Path::to_owned) {
        Some(origin) => Err(Error::InOrigin { path, origin }),
        None => Ok(()),
    }
}

fn write(backup: &Backup, path: &Path) -> io::Result<()> {
    let mut options = File::options();
    let file = options
        .write(true)
        .create_new(true)
        .mode(0o600)
        .open(path)?;
    backup.write(&file)?;
    // Drop the cached pages, so that the verification reads from the disk.
    let _ = rustix::fs::fadvise(&file, 0, None, Advice::DontNeed);
    Backup::verify(path)
}
