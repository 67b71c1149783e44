//! Pauses rendering on this machine through files, so that no port, token or daemon is needed.
//!
//! Each pause is a file in a folder that only its user can write to, and root's applies to every
//! user. A node or worker holds a shared lock for as long as it may have jobs, so `reelmesh pause`
//! waits until it can take that lock exclusively.

use std::fs::{self, File, Permissions, TryLockError};
use std::io;
use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _};
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use coordinator::raft;
use node_base::local_socket;
use node_base::runtime::blocking;
use node_render::runner::Running;
use protocol::cluster::node_status::{Hold, PauseReason};
use rustix::fs::{Mode, OFlags};
use tokio::sync::watch;
use tokio::time::Instant;
use tracing::{info, warn};

use super::environment;

/// Folder for root's pauses. It is not in `/tmp`, because jobs and services may have their own.
const ROOT_FOLDER: &str = "/run/reelmesh-pause";
const PREFIX: &str = "paused-";
const LOCK: &str = "rendering.lock";
const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// A folder that changed more recently can change again without getting a new modification time.
const SETTLED_AFTER: Duration = Duration::from_secs(2);
/// How long to wait for the cluster to confirm that the jobs were handed back. The renders stop
/// even if it is unreachable.
const CONFIRMED_WITHIN: Duration = Duration::from_secs(3);

/// The folders with the pauses and locks that concern this user.
#[derive(Debug, Clone)]
pub(crate) enum Folders {
    OfUser(u32),
    /// A folder that the user chose. Its permissions decide who can pause.
    Chosen(PathBuf),
}

/// Each folder with its modification time.
type Version = Vec<(PathBuf, SystemTime)>;

impl Folders {
    pub(crate) fn of_this_user() -> Self {
        environment("REELMESH_PAUSE_DIR").map_or_else(
            || Self::OfUser(rustix::process::geteuid().as_raw()),
            |folder| Self::Chosen(folder.into()),
        )
    }

    /// Starts the pause `id`, unless it is already in effect.
    pub(crate) fn pause(&self, id: &str) -> io::Result<()> {
        let folder = if matches!(self, Self::OfUser(0)) {
            fs::create_dir_all(ROOT_FOLDER)?;
            fs::set_permissions(ROOT_FOLDER, Permissions::from_mode(0o755))?;
            PathBuf::from(ROOT_FOLDER)
        } else {
            self.create_own()?
        };
        File::create(folder.join(format!("{PREFIX}{id}"))).map(drop)
    }

    /// Ends this user's pause `id`, or all of this user's pauses.
    pub(crate) fn resume(&self, id: Option<&str>) -> io::Result<()> {
        let folders = match self {
            Self::OfUser(0) => vec![ROOT_FOLDER.into()],
            _ => self.own(),
        };
        for folder in folders {
            let names = pauses_in(&folder).into_iter();
            for name in names.filter(|name| id.is_none_or(|id| id == name)) {
                match fs::remove_file(folder.join(format!("{PREFIX}{name}"))) {
                    Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
                    _ => {}
                }
            }
        }
        Ok(())
    }

    /// Names of the pauses that apply to this user's workers.
    pub(crate) fn pauses(&self) -> Vec<String> {
        let folders = self.applicable();
        let mut names: Vec<String> = folders.iter().flat_map(|it| pauses_in(it)).collect();
        names.sort_unstable();
        names
    }

    /// The folders whose pauses apply to this user's workers.
    fn applicable(&self) -> Vec<PathBuf> {
        let mut folders = self.own();
        if matches!(self, Self::OfUser(_)) && is_controlled_by(Path::new(ROOT_FOLDER), 0) {
            folders.push(ROOT_FOLDER.into());
        }
        folders
    }

    /// Changes whenever a pause begins. `None` if a folder has just changed, or can't be read.
    fn version(&self) -> Option<Version> {
        let version_of = |folder: PathBuf| {
            let modified = folder.metadata().ok()?.modified().ok()?;
            (modified.elapsed().ok()? > SETTLED_AFTER).then_some((folder, modified))
        };
        self.applicable().into_iter().map(version_of).collect()
    }

    /// Whether a worker that this user's pauses apply to may still have jobs.
    pub(crate) fn is_rendering(&self) -> bool {
        let folders = if matches!(self, Self::OfUser(0)) {
            local_socket::folders_of_all_users()
        } else {
            self.own()
        };
        let mut locks = folders
            .iter()
            .filter_map(|it| open_lock(it, OFlags::empty()).ok());
        locks.any(|lock| matches!(lock.try_lock(), Err(TryLockError::WouldBlock)))
    }

    /// The existing folders in which no other user can have created a pause.
    fn own(&self) -> Vec<PathBuf> {
        match self {
            Self::Chosen(folder) => vec![folder.clone()],
            Self::OfUser(user) => local_socket::folders(*user)
                .into_iter()
                .filter(|folder| is_controlled_by(folder, *user))
                .collect(),
        }
    }

    fn create_own(&self) -> io::Result<PathBuf> {
        match self {
            Self::Chosen(folder) => fs::create_dir_all(folder).map(|()| folder.clone()),
            Self::OfUser(user) => {
                let [run, tmp] = local_socket::folders(*user);
                if local_socket::own(&run).is_ok() {
                    return Ok(run);
                }
                local_socket::own(&tmp).map_err(|error| {
                    io::Error::new(error.kind(), format!("{}: {error}", tmp.display()))
                })?;
                Ok(tmp)
            }
        }
    }
}

fn is_controlled_by(folder: &Path, user: u32) -> bool {
    let found = fs::symlink_metadata(folder);
    found.is_ok_and(|it| it.is_dir() && it.uid() == user && it.mode() & 0o022 == 0)
}

fn pauses_in(folder: &Path) -> Vec<String> {
    let entries = fs::read_dir(folder).into_iter().flatten().flatten();
    entries
        .filter_map(|entry| Some(entry.file_name().to_str()?.strip_prefix(PREFIX)?.to_owned()))
        .collect()
}

/// Root opens the locks of other users, which could be links or pipes.
fn open_lock(folder: &Path, flags: OFlags) -> io::Result<File> {
    let flags = flags | OFlags::RDONLY | OFlags::NOFOLLOW | OFlags::NONBLOCK | OFlags::CLOEXEC;
    let lock = rustix::fs::open(folder.join(LOCK), flags, Mode::from_raw_mode(0o644))?;
    Ok(File::from(lock))
}

/// Applies the pauses to one node or worker.
#[derive(Debug)]
pub(super) struct Switch {
    folders: Folders,
    hold: watch::Sender<Option<Hold>>,
    lock: Option<File>,
    /// The version of the folders that last had no pause.
    unpaused: Option<Version>,
}

impl Switch {
    /// Sets `hold` at once if the machine is already paused.
    pub(super) fn new(folders: Folders, hold: watch::Sender<Option<Hold>>) -> Self {
        let lock = folders.create_own()
            .and_then(|folder| open_lock(&folder, OFlags::CREATE))
            .inspect_err(|error| {
                warn!(%error, "cannot create a lock file; `reelmesh pause` will not wait for this process");
            });
        let mut switch = Self {
            folders,
            hold,
            lock: lock.ok(),
            unpaused: None,
        };
        switch.poll(true);
        switch
    }

    /// Follows the pauses. Never returns.
    pub(super) async fn run(
        mut self,
        catalog: raft::Handle,
        rest: watch::Receiver<Option<PauseReason>>,
        running: watch::Receiver<Running>,
    ) {
        let mut active_at = Instant::now();
        loop {
            tokio::time::sleep(POLL_INTERVAL).await;
            if self.hold.borrow().is_none() {
                active_at = Instant::now();
            }
            let me = catalog.node();
            let is_confirmed = rest.borrow().is_some()
                && catalog.read(|catalog| catalog.jobs_running_on(me).next().is_none());
            let is_quiet = running.borrow().is_empty()
                && (is_confirmed || active_at.elapsed() > CONFIRMED_WITHIN);
            self = blocking(move || {
                self.poll(is_quiet);
                self
            })
            .await;
        }
    }

    /// Updates the hold and the lock. `is_quiet` is whether all jobs have been handed back.
    fn poll(&mut self, is_quiet: bool) {
        let was_held = self.hold.borrow().is_some();
        let mut is_paused = self.is_paused();
        if let Some(lock) = &self.lock {
            if !is_paused {
                // This fails only while a command tests the lock, and the next poll repeats it.
                drop(lock.try_lock_shared());
                // A pause that began before the lock was taken has not waited for this process.
                is_paused = self.is_paused();
            } else if was_held && is_quiet {
                drop(lock.unlock());
            }
        }
        let desired = is_paused.then_some(Hold::Paused);
        self.hold.send_if_modified(|hold| {
            let changes = *hold != desired && *hold != Some(Hold::ShuttingDown);
            if changes {
                info!(is_paused, "rendering on this machine was paused or resumed");
                *hold = desired;
            }
            changes
        });
    }

    /// Lists the folders only if they have changed. They also hold the sockets of all nodes that were
    /// ever killed on this machine, and listing those on every poll takes CPU time from renders.
    fn is_paused(&mut self) -> bool {
        let version = self.folders.version();
        if version.is_some() && version == self.unpaused {
            return false;
        }

        let is_paused = !self.folders.pauses().is_empty();
        self.unpaused = version.filter(|_| !is_paused);
        is_paused
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn overlapping_pauses_hold_a_worker_until_the_last_one_ends() {
        let dir = tempfile::tempdir().unwrap();
        let folders = Folders::Chosen(dir.path().to_owned());
        let (sender, hold) = watch::channel(None);
        let mut switch = Switch::new(folders.clone(), sender);
        folders.pause("1").unwrap();
        folders.pause("2").unwrap();
        switch.poll(false);
        switch.poll(false);
        assert_eq!(*hold.borrow(), Some(Hold::Paused));
        assert!(folders.is_rendering(), "it still has jobs");
        switch.poll(true);
        assert!(!folders.is_rendering());
        folders.resume(Some("1")).unwrap();
        switch.poll(true);
        assert_eq!(*hold.borrow(), Some(Hold::Paused));
        folders.resume(None).unwrap();
        switch.poll(true);
        assert_eq!(*hold.borrow(), None);
        assert!(folders.is_rendering());
    }

    #[test]
    fn a_pause_is_noticed_in_a_folder_that_had_not_changed_for_long() {
        let dir = tempfile::tempdir().unwrap();
        let folders = Folders::Chosen(dir.path().to_owned());
        let (sender, hold) = watch::channel(None);
        let mut switch = Switch::new(folders.clone(), sender);
        let folder = File::open(dir.path()).unwrap();
        folder.set_modified(SystemTime::UNIX_EPOCH).unwrap();
        switch.poll(true);
        assert!(switch.unpaused.is_some());

        folders.pause("1").unwrap();
        switch.poll(true);
        assert_eq!(*hold.borrow(), Some(Hold::Paused));
    }

    #[test]
    fn a_worker_that_starts_during_a_pause_is_held() {
        let dir = tempfile::tempdir().unwrap();
        let folders = Folders::Chosen(dir.path().to_owned());
        folders.pause("default").unwrap();
        let (sender, hold) = watch::channel(None);
        let _switch = Switch::new(folders.clone(), sender);
        assert_eq!(*hold.borrow(), Some(Hold::Paused));
        assert!(!folders.is_rendering());
    }

    #[test]
    fn a_folder_that_other_users_can_write_to_is_ignored() {
        let dir = tempfile::tempdir().unwrap();
        let me = rustix::process::geteuid().as_raw();
        fs::set_permissions(dir.path(), Permissions::from_mode(0o755)).unwrap();
        assert!(is_controlled_by(dir.path(), me));
        assert!(!is_controlled_by(dir.path(), me + 1));
        fs::set_permissions(dir.path(), Permissions::from_mode(0o777)).unwrap();
        assert!(!is_controlled_by(dir.path(), me));
    }
}
