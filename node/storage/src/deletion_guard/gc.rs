//! Gathers the signals for a stored file, and carries out the verdict while the store is locked.
//!
//! The lock keeps the same contents from being added and recorded in between.

use std::io;
use std::path::PathBuf;
use std::time::{Duration, SystemTime};

use parking_lot::MutexGuard;
use protocol::id::BlobHash;
use tracing::{info, warn};

use super::decision::{Age, FileSignals, History, Holders, Occasion, Signals, Usage, Verdict};
use super::found;
use super::status::LocalStatus;
use crate::blob::frame_lists::is_frame_list;
use crate::blob::{Error, Store};

/// Permission to remove one file from a store, while that store is locked. Only a [`Verdict`] in
/// this module creates it.
#[derive(Debug)]
pub(crate) struct Permit<'lock> {
    hash: BlobHash,
    _lock: &'lock MutexGuard<'lock, ()>,
}

impl Permit<'_> {
    pub(crate) const fn hash(&self) -> &BlobHash {
        &self.hash
    }
}

/// The signals that come from an up-to-date catalogue and from the pending items.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Record {
    pub(crate) status: LocalStatus,
    pub(crate) usage: Usage,
    pub(crate) holders: Holders,
}

/// One pass of the garbage collector.
#[derive(Debug)]
pub(crate) struct Collector<'a> {
    pub(crate) store: &'a Store,
    pub(crate) occasion: Occasion,
    pub(crate) now: SystemTime,
    /// The minimum age of the files that a sweep removes.
    pub(crate) grace: Duration,
    /// Where the originals go that the catalogue doesn't know, because it may be an old copy.
    pub(crate) found_folder: PathBuf,
}

/// The result of a pass.
#[derive(Debug, Default)]
pub(crate) struct Collected {
    /// The verdicts that were carried out, without those for needed files.
    pub(crate) verdicts: Vec<(BlobHash, Signals)>,
    /// The first error. The other files were still processed.
    pub(crate) error: Option<Error>,
}

impl Collected {
    pub(crate) fn hashes(&self, is_selected: impl Fn(Verdict) -> bool) -> Vec<BlobHash> {
        let verdicts = self.verdicts.iter();
        let selected = verdicts.filter(|(_, signals)| is_selected(signals.verdict()));

        selected.map(|(hash, _)| *hash).collect()
    }
}

impl<'a> Collector<'a> {
    /// A pass without a grace period, which sets no file aside.
    pub(super) fn immediate(store: &'a Store, occasion: Occasion) -> Self {
        Self {
            store,
            occasion,
            now: SystemTime::now(),
            grace: Duration::ZERO,
            found_folder: store.root().with_file_name("found"),
        }
    }

    /// Decides about each of `hashes`, and carries that out. Blocks on the disk.
    pub(crate) fn collect(
        &self,
        hashes: impl IntoIterator<Item = BlobHash>,
        mut record_of: impl FnMut(&BlobHash) -> Record,
    ) -> Collected {
        let mut collected = Collected::default();

        for hash in hashes {
            match self.collect_one(hash, &mut record_of) {
                Ok(signals) if signals.status == LocalStatus::Needed => {}
                Ok(signals) => collected.verdicts.push((hash, signals)),
                Err(error) => drop(collected.error.get_or_insert(error)),
            }
        }
        collected
    }

    fn collect_one(
        &self,
        hash: BlobHash,
        record_of: &mut dyn FnMut(&BlobHash) -> Record,
    ) -> Result<Signals, Error> {
        let store = self.store;
        let lock = store.lock();

        // The pins come before the catalogue. Otherwise, the file could be recorded and unpinned
        // between the two checks.
        let is_pinned = store.is_in_use(&hash);
        let record = record_of(&hash);
        let mut signals = Signals {
            occasion: self.occasion,
            status: record.status,
            usage: if is_pinned {
                Usage::Pinned
            } else {
                record.usage
            },
            holders: record.holders,
            file: None,
        };
        if signals.needs_inspection() {
            signals.file = self.inspect(&hash)?;
        }

        let permit = || Permit { hash, _lock: &lock };
        match signals.verdict() {
            Verdict::Keep(_) | Verdict::VerifyFirst => {}
            Verdict::SetAside => {
                let path = found::set_aside(store, &permit(), &self.found_folder)?;
                warn!(path = %path.display(), "found an original that is not in the catalogue and moved it aside; see `reelmesh found`");
            }
            Verdict::Remove(reason) => {
                store.remove(&permit())?;
                info!(blob = %hash, %reason, "deleted an unreferenced original");
            }
        }
        Ok(signals)
    }

    /// Returns `None` if the store doesn't have the file.
    fn inspect(&self, hash: &BlobHash) -> Result<Option<FileSignals>, Error> {
        let store = self.store;
        let path = store.path(hash);
        match path.symlink_metadata() {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
            found => found.map_err(Error::io("cannot inspect", &path))?,
        };

        let is_old = || {
            let entered_at = store.entered_at(hash);
            let age = entered_at.and_then(|at| self.now.duration_since(at).ok());
            age.is_some_and(|age| age > self.grace)
        };
        let age = if store.was_added_within(hash, self.grace) {
            Age::JustAdded
        } else if is_old() {
            Age::Old
        } else {
            Age::Recent
        };

        let history = if store.was_never_used(hash) {
            History::NeverUsed
        } else if store.is_labelled_and_idle(hash) {
            History::Labelled
        } else {
            History::Unknown
        };

        Ok(Some(FileSignals {
            is_in_own_folder: store.is_own_folder(),
            is_frame_list: store.open_blob(hash).is_ok_and(|file| is_frame_list(&file)),
            age,
            history,
        }))
    }
}

#[cfg(any(test, feature = "testing"))]
impl Store {
    /// Removes a file without a verdict, for tests that simulate its loss.
    pub fn lose(&self, hash: &BlobHash) {
        let lock = self.lock();
        let permit = Permit {
            hash: *hash,
            _lock: &lock,
        };
        self.remove(&permit).expect("a test's disk works");
    }
}

/// Sweeps a store whose files have the given statuses, and returns the removed ones.
#[cfg(test)]
pub(crate) fn sweep(
    store: &Store,
    now: SystemTime,
    grace: Duration,
    found_folder: &std::path::Path,
    mut status_of: impl FnMut(&BlobHash) -> LocalStatus,
) -> Result<Vec<BlobHash>, Error> {
    let collector = Collector {
        store,
        occasion: Occasion::Sweep,
        now,
        grace,
        found_folder: found_folder.to_owned(),
    };
    let collected = collector.collect(store.list()?, |hash| Record {
        status: status_of(hash),
        usage: Usage::None,
        holders: Holders::Verified,
    });

    let removed = collected.hashes(|verdict| matches!(verdict, Verdict::Remove(_)));
    collected.error.map_or(Ok(removed), Err)
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;
    use crate::blob::fixture;

    /// A folder for tests in which nothing must be set aside.
    fn nowhere() -> &'static Path {
        Path::new("/nonexistent")
    }

    #[test]
    fn originals_unknown_to_a_restored_catalogue_are_moved_aside() {
        let dir = tempfile::tempdir().unwrap();
        let store = Store::open(dir.path().join("blobs")).unwrap();
        let adopt = |text: &[u8]| fixture::adopt(&store, text);
        let (held_elsewhere, unknown) = (adopt(b"held elsewhere"), adopt(b"unknown"));
        // The process that added them has ended.
        let store = Store::open(dir.path().join("blobs")).unwrap();
        let later = SystemTime::now() + Duration::from_hours(1);
        let found = dir.path().join("found");
        let fate = |hash: &BlobHash| {
            if *hash == unknown {
                LocalStatus::Unknown
            } else {
                LocalStatus::Surplus
            }
        };
        let gone = sweep(&store, later, Duration::ZERO, &found, fate).unwrap();
        assert_eq!(gone, vec![held_elsewhere]);
        assert!(store.list().unwrap().is_empty());
        let kept = std::fs::read(found.join(unknown.to_string())).unwrap();
        assert_eq!(kept, b"unknown");
    }

    #[test]
    fn a_rolled_back_catalogue_deletes_only_refused_uploads() {
        let dir = tempfile::tempdir().unwrap();
        let start_and_add = |text: &[u8]| {
            let store = Store::open(dir.path().join("blobs")).unwrap();
            drop(store.add_all(&[(BlobHash::of(text), text)]).unwrap());
            store
        };
        start_and_add(b"newer than the catalogue");
        let store = start_and_add(b"refused");
        let unknown = dir.path().join("found");

        let later = SystemTime::now() + Duration::from_hours(1);
        let gone = sweep(&store, later, Duration::ZERO, &unknown, |_| {
            LocalStatus::Unknown
        });

        assert_eq!(gone.unwrap(), [BlobHash::of(b"refused")]);
        let found = unknown.join(BlobHash::of(b"newer than the catalogue").to_string());
        assert_eq!(std::fs::read(found).unwrap(), b"newer than the catalogue");
    }

    #[test]
    fn an_old_frame_list_is_deleted_once_no_job_holds_it() {
        use protocol::sequence::list::FrameList;
        let dir = tempfile::tempdir().unwrap();
        let store = Store::open(dir.path().join("blobs")).unwrap();
        let list = FrameList::new("a.####.exr".parse().unwrap());
        let hash = fixture::adopt(&store, &list.to_bytes());
        let later = SystemTime::now() + Duration::from_hours(1);
        let unknown = dir.path().join("found");
        let run = || {
            assert_eq!(store.frame_lists().recent(), [hash]);
            sweep(&store, later, Duration::ZERO, &unknown, |_| {
                LocalStatus::Unknown
            })
            .unwrap()
        };
        let held = store.frame_lists().insert(hash, list.into());
        assert!(run().is_empty());
        drop(held);
        assert_eq!(run(), [hash]);
        assert!(!store.stores(&hash) && !unknown.exists());
    }

    #[test]
    fn adopting_an_old_blob_again_restarts_its_age() {
        use std::os::unix::fs::MetadataExt;
        let dir = tempfile::tempdir().unwrap();
        let store = Store::open(dir.path().join("blobs")).unwrap();
        let (from, hash) = (dir.path().join("from"), BlobHash::of(b"same"));
        let adopt = || {
            std::fs::write(&from, b"same").unwrap();
            drop(store.adopt(&from, &hash).unwrap());
            let metadata = store.path(&hash).metadata().unwrap();
            (metadata.ctime(), metadata.ctime_nsec())
        };
        let before = adopt();
        // Sleep for longer than the resolution of the file system's timestamps.
        std::thread::sleep(Duration::from_millis(50));
        assert!(adopt() > before);
    }

    #[test]
    fn a_blob_adopted_during_the_sweep_is_kept() {
        let dir = tempfile::tempdir().unwrap();
        let store = Store::open(dir.path().join("blobs")).unwrap();
        let (from, hash) = (dir.path().join("from"), BlobHash::of(b"same"));
        std::fs::write(&from, b"same").unwrap();
        drop(store.adopt(&from, &hash).unwrap());
        std::fs::write(&from, b"same").unwrap();
        let later = SystemTime::now() + Duration::from_hours(1);
        std::thread::scope(|scope| {
            sweep(&store, later, Duration::ZERO, nowhere(), |_| {
                // The blob is unreferenced here; a second upload of it arrives now.
                let (done, adopted) = std::sync::mpsc::channel();
                let (store, from) = (&store, &from);
                scope.spawn(move || {
                    drop(store.adopt(from, &hash).unwrap());
                    let _sent = done.send(());
                });
                let _waited = adopted.recv_timeout(Duration::from_millis(200));
                LocalStatus::Unknown
            })
            .unwrap();
        });
        assert!(store.contains(&hash));
    }

    #[tokio::test(start_paused = true)]
    async fn a_new_blob_is_kept_although_its_timestamp_seems_old() {
        let dir = tempfile::tempdir().unwrap();
        let store = Store::open(dir.path().join("blobs")).unwrap();
        let (hash, grace) = (BlobHash::of(b"upload"), Duration::from_mins(10));
        // The node's clock is a day ahead of the file system's.
        let now = SystemTime::now() + Duration::from_hours(24);
        let unknown = nowhere();
        let run = || sweep(&store, now, grace, unknown, |_| LocalStatus::Unknown).unwrap();
        let add = || drop(store.add_all(&[(hash, b"upload")]).unwrap());
        let renew = || drop(store.renew(&hash).unwrap());

        for reset_age in [&add as &dyn Fn(), &renew, &add] {
            reset_age();
            assert_eq!(run(), []);
            tokio::time::advance(Duration::from_mins(9)).await;
            assert_eq!(run(), []);
        }

        tokio::time::advance(Duration::from_mins(1)).await;
        assert_eq!(run(), [hash]);
    }

    #[tokio::test(start_paused = true)]
    async fn a_blob_is_kept_until_its_last_pin_is_dropped() {
        let dir = tempfile::tempdir().unwrap();
        let store = Store::open(dir.path().join("blobs")).unwrap();
        let hash = BlobHash::of(b"slow");
        let first = store.add_all(&[(hash, b"slow")]).unwrap();
        let second = store.renew(&hash).unwrap();
        let later = SystemTime::now() + Duration::from_hours(1);
        let (grace, unknown) = (Duration::ZERO, nowhere());
        let run = || sweep(&store, later, grace, unknown, |_| LocalStatus::Surplus).unwrap();

        assert_eq!(run(), []);
        drop(first);
        assert_eq!(run(), []);
        drop(second);
        assert_eq!(run(), [hash]);
    }

    #[test]
    fn a_blob_is_never_renewed_while_the_sweep_removes_it() {
        let dir = tempfile::tempdir().unwrap();
        let store = Store::open(dir.path().join("blobs")).unwrap();
        let hash = BlobHash::of(b"old");
        drop(store.add_all(&[(hash, b"old")]).unwrap());
        let later = SystemTime::now() + Duration::from_hours(1);
        let unknown = nowhere();

        std::thread::scope(|scope| {
            let (done, renewed) = std::sync::mpsc::channel();
            let fate = |_: &BlobHash| {
                let (done, store) = (done.clone(), &store);
                scope.spawn(move || done.send(store.renew(&hash).is_ok()));
                assert!(renewed.recv_timeout(Duration::from_millis(200)).is_err());
                LocalStatus::Unknown
            };

            let gone = sweep(&store, later, Duration::ZERO, unknown, fate).unwrap();
            assert_eq!(gone, [hash]);
            assert_eq!(renewed.recv(), Ok(false));
        });
    }

    #[test]
    fn a_file_that_cannot_be_removed_does_not_stop_the_others() {
        let dir = tempfile::tempdir().unwrap();
        let store = Store::open(dir.path().join("blobs")).unwrap();
        for text in [b"a", b"b", b"c"] {
            drop(store.add_all(&[(BlobHash::of(text), text)]).unwrap());
        }
        // Unlike a permission, a folder in place of its label also stops root.
        let first = store.list().unwrap()[0];
        std::fs::create_dir(store.path(&first).with_extension("json")).unwrap();

        let later = SystemTime::now() + Duration::from_hours(1);
        let swept = sweep(&store, later, Duration::ZERO, nowhere(), |_| {
            LocalStatus::Deleted
        });

        assert!(swept.unwrap_err().to_string().contains(&first.to_string()));
        assert_eq!(store.list().unwrap(), [first]);
    }

    #[tokio::test(start_paused = true)]
    async fn only_old_unreferenced_blobs_are_removed() {
        let dir = tempfile::tempdir().unwrap();
        let store = Store::open(dir.path().join("blobs")).unwrap();
        let adopt = |text: &[u8]| fixture::adopt(&store, text);
        let (named, unnamed) = (adopt(b"named"), adopt(b"unnamed"));
        let grace = Duration::from_mins(1);
        let now = SystemTime::now();
        let fate = |hash: &BlobHash| {
            if *hash == named {
                LocalStatus::Needed
            } else {
                LocalStatus::Unknown
            }
        };
        let gone = sweep(&store, now, grace, nowhere(), fate).unwrap();
        assert!(gone.is_empty(), "too young");
        tokio::time::advance(2 * grace).await;
        let later = now + 2 * grace;
        let gone = sweep(&store, later, grace, nowhere(), fate).unwrap();
        assert_eq!(gone, vec![unnamed]);
        assert_eq!(store.list().unwrap(), vec![named]);
    }
}
