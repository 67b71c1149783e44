//! Keeps a worker after a job, so that the next job of its video can use it.
//!
//! Landlock lets a worker write to one folder, whatever that folder is called. Between jobs, the
//! folder is empty and has a temporary name. It is then renamed to the next job's output folder.

use std::fs::{self, File};
use std::io::{self, Read as _};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use node_base::runtime::{blocking, spawn};
use parking_lot::Mutex;
use protocol::id::VideoId;
use protocol::job::Priority;
use rustix::fs::{CWD, RenameFlags};
use tempfile::TempDir;
use tokio::time::Instant;
use tracing::debug;
use worker::base::cpu_wait::CORES;

use super::{Worker, output_folder};
use crate::sandbox::Policy;

/// A short video's audio and posters run outside the slots, where a worker can't hold more memory.
const SHORT_RESIDENT_MAX_BYTES: u64 = 256 << 20;
/// Copying a larger result would cost more than a new worker.
const COPY_MAX_BYTES: u64 = 64 << 20;
const COPY_MAX_ENTRIES: u32 = 1000;

/// Describes a job that can share its worker.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Sharing {
    pub video: VideoId,
    pub priority: Priority,
    /// Whether the video has one short piece, whose worker also renders its audio and posters.
    pub is_short: bool,
    /// How long the worker waits for the next job; `None` if there will be none.
    pub keep_for: Option<Duration>,
}

/// Two jobs can share a worker only if their keys are equal.
#[derive(Debug, PartialEq, Eq)]
struct Key {
    video: VideoId,
    priority: Priority,
    is_short: bool,
    /// The readable files, devices, limits and niceness.
    policy: Policy,
}

/// The suspended workers that wait for a job, oldest first. Removing one kills it.
#[derive(Debug, Default)]
pub(super) struct IdleWorkers(Arc<Mutex<Vec<Idle>>>);

#[derive(Debug)]
struct Idle {
    key: Key,
    worker: Worker,
    folder: TempDir,
    expires_at: Instant,
}

impl IdleWorkers {
    /// Resumes a worker that has `policy`. Its folder replaces the policy's, which must be empty.
    pub(super) async fn take(&self, sharing: Sharing, policy: &Policy) -> Option<Worker> {
        let key = Key::new(sharing, policy);
        let output = policy.write.clone()?;
        let Idle { worker, folder, .. } = self.remove(|other| *other == key)?;

        blocking(move || fs::rename(folder, output))
            .await
            .inspect_err(|error| debug!(%error, "cannot reuse a worker"))
            .ok()?;
        worker.group.hold(false);
        Some(worker)
    }

    /// Keeps `worker`, whose job is done. Otherwise returns it, and the caller must end it before
    /// reading the result.
    pub(super) async fn keep(
        &self,
        mut worker: Worker,
        sharing: Sharing,
        policy: &Policy,
    ) -> Option<Worker> {
        let (Some(keep_for), Some(output)) = (sharing.keep_for, policy.write.clone()) else {
            return Some(worker);
        };
        let usage = Usage::of(&mut worker);
        if !usage.is_some_and(|usage| usage.allows_reuse(sharing.is_short)) {
            return Some(worker);
        }

        worker.group.hold(true);
        let folder = match blocking(move || detach(&output)).await {
            Ok(folder) => folder,
            Err(error) => {
                debug!(%error, "cannot keep a worker");
                return Some(worker);
            }
        };

        self.insert(Idle {
            key: Key::new(sharing, policy),
            worker,
            folder,
            expires_at: Instant::now() + keep_for,
        });
        None
    }

    /// Ends a worker that holds the memory of a slot, because a new worker needs that slot.
    pub(super) fn free_slot(&self) {
        drop(self.remove(|key| !key.is_short));
    }

    pub(super) fn discard(&self, video: VideoId) {
        self.0.lock().retain(|idle| idle.key.video != video);
    }

    fn insert(&self, idle: Idle) {
        let expires_at = idle.expires_at;
        let mut all = self.0.lock();
        if all.len() > *CORES as usize {
            all.remove(0);
        }
        all.push(idle);

        let shared = Arc::downgrade(&self.0);
        spawn(async move {
            tokio::time::sleep_until(expires_at).await;
            if let Some(workers) = shared.upgrade().map(Self) {
                workers.0.lock().retain(|idle| idle.expires_at > expires_at);
            }
        });
    }

    fn remove(&self, matches: impl Fn(&Key) -> bool) -> Option<Idle> {
        let mut all = self.0.lock();
        let position = all.iter().position(|idle| matches(&idle.key))?;
        Some(all.remove(position))
    }
}

impl Key {
    fn new(sharing: Sharing, policy: &Policy) -> Self {
        Self {
            video: sharing.video,
            priority: sharing.priority,
            is_short: sharing.is_short,
            policy: Policy {
                write: None,
                ..policy.clone()
            },
        }
    }
}

/// The resources that a worker's finished jobs have used.
#[derive(Debug, Clone, Copy)]
struct Usage {
    resident_bytes: u64,
    first_resident_bytes: u64,
}

impl Usage {
    /// Returns `None` if the worker has exited.
    fn of(worker: &mut Worker) -> Option<Self> {
        let process = worker.group.process_id();
        let status = fs::read_to_string(format!("/proc/{process}/status")).ok()?;
        let (_, rest) = status.split_once("\nRssAnon:")?;
        let resident_bytes = rest.split_whitespace().next()?.parse::<u64>().ok()? << 10;

        Some(Self {
            resident_bytes,
            first_resident_bytes: *worker.first_resident_bytes.get_or_insert(resident_bytes),
        })
    }

    /// The kernel's limits apply to the process, so earlier jobs must leave nearly all of them.
    fn allows_reuse(self, is_short: bool) -> bool {
        let resident_max_bytes = if is_short {
            SHORT_RESIDENT_MAX_BYTES
        } else {
            self.first_resident_bytes / 4 * 5
        };
        self.resident_bytes <= resident_max_bytes
    }
}

/// Replaces `output` with a copy, and returns the worker's folder, emptied. A worker could otherwise
/// keep a file open, and change it after it has been verified.
fn detach(output: &Path) -> io::Result<TempDir> {
    let parent = output.parent().ok_or(io::ErrorKind::InvalidInput)?;
    let spare = TempDir::with_prefix_in("idle-", parent)?;
    copy_tree(output, spare.path())?;

    // The exchange is atomic, because viewers can be reading a first piece.
    rustix::fs::renameat_with(CWD, output, CWD, spare.path(), RenameFlags::EXCHANGE)?;
    output_folder::clear(spare.path(), &[])?;
    Ok(spare)
}

fn copy_tree(source: &Path, target: &Path) -> io::Result<()> {
    let mut folders = vec![(source.to_owned(), target.to_owned())];
    let mut entries = 0;
    let mut size_bytes = 0_u64;

    while let Some((from, to)) = folders.pop() {
        for entry in fs::read_dir(from)? {
            let entry = entry?;
            let metadata = entry.metadata()?;
            entries += 1;
            size_bytes = size_bytes.saturating_add(metadata.len());
            if entries > COPY_MAX_ENTRIES || size_bytes > COPY_MAX_BYTES {
                return Err(io::Error::other("the result is too large to copy"));
            }

            let copy = to.join(entry.file_name());
            if metadata.is_dir() {
                fs::create_dir(&copy)?;
                folders.push((entry.path(), copy));
            } else if metadata.is_file() {
                let mut file = File::open(entry.path())?.take(metadata.len());
                io::copy(&mut file, &mut File::create(copy)?)?;
            } else {
                return Err(io::Error::other("the result contains a special file"));
            }
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::io::Write as _;

    use super::*;

    #[test]
    fn earlier_jobs_do_not_use_up_the_limits() {
        for (is_short, resident_mib, expected) in [
            (false, 500_u64, true),
            (false, 501, false),
            (true, 256, true),
            (true, 257, false),
        ] {
            let usage = Usage {
                resident_bytes: resident_mib << 20,
                first_resident_bytes: 400 << 20,
            };
            assert_eq!(usage.allows_reuse(is_short), expected, "{usage:?}");
        }
    }

    #[test]
    fn an_open_file_cannot_change_a_detached_result() {
        let scratch = tempfile::tempdir().unwrap();
        let output = scratch.path().join("job");
        let segment = output.join("360p/0.m4s");
        fs::create_dir_all(output.join("360p")).unwrap();
        let mut file = File::create(&segment).unwrap();
        file.write_all(b"verified").unwrap();

        let folder = detach(&output).unwrap();
        file.write_all(b", then changed").unwrap();
        assert_eq!(fs::read(&segment).unwrap(), b"verified");
        assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 0);

        std::os::unix::fs::symlink(&segment, output.join("link")).unwrap();
        assert!(detach(&output).is_err());
        assert!(segment.exists());
    }
}
