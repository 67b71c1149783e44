//! Garbage collector: removes the originals that a node no longer needs, and sets unknown ones aside.
//!
//! The caller supplies the references from an up-to-date catalogue. A blob that was just adopted
//! may not be registered yet, so only blobs above a minimum age are removed.

use std::path::PathBuf;
use std::time::{Duration, SystemTime};

use protocol::id::BlobHash;
use tracing::{info, warn};

use super::status::LocalStatus;
use super::{Permit, found};
use crate::blob::frame_lists::is_frame_list;
use crate::blob::{Error, Store};

/// Where the originals go that the catalogue doesn't know, because it may be an old copy.
#[derive(Debug, Clone)]
pub struct UnknownOriginals {
    pub folder: PathBuf,
    /// When the machine joined the cluster. Older files are set aside at every format level.
    pub before: SystemTime,
}

/// Removes every blob that `fate` marks as unneeded and that was added more than `grace` ago.
/// Returns the removed blobs. Blocks on the disk.
///
/// # Errors
/// The disk fails; blobs removed before stay removed.
pub(crate) fn sweep(
    store: &Store,
    now: SystemTime,
    grace: Duration,
    unknown_originals: &UnknownOriginals,
    fate: impl FnMut(&BlobHash) -> LocalStatus,
) -> Result<Vec<BlobHash>, Error> {
    store.forget_additions(grace);
    sweep_among(store, store.list()?, now, grace, unknown_originals, fate)
}

/// Like [`sweep`], for the given blobs only.
pub(super) fn sweep_among(
    store: &Store,
    candidates: Vec<BlobHash>,
    now: SystemTime,
    grace: Duration,
    unknown_originals: &UnknownOriginals,
    mut fate: impl FnMut(&BlobHash) -> LocalStatus,
) -> Result<Vec<BlobHash>, Error> {
    let mut gone = Vec::new();
    for hash in candidates {
        {
            // Hold the store's lock, so that the same content cannot be added and registered while
            // it is being removed.
            let _closed = store.entrance();
            if store.is_in_use(&hash) {
                continue;
            }
            let fate = fate(&hash);
            // With a label, it was in the catalogue once, so it is no upload in progress.
            let is_forgotten = fate == LocalStatus::Unknown && store.is_labelled_and_idle(&hash);
            if fate == LocalStatus::Keep || !(is_forgotten || is_older(store, &hash, now, grace)) {
                continue;
            }
            if store.was_added_within(&hash, grace) {
                continue;
            }
            // A frame list is derived from other files, so it is never worth moving aside.
            if store
                .open_blob(&hash)
                .is_ok_and(|file| is_frame_list(&file))
            {
                store.remove(&hash, Permit(()))?;
                gone.push(hash);
                continue;
            }
            let may_be_needed = match fate {
                LocalStatus::Unknown => !store.was_never_used(&hash),
                LocalStatus::Unreferenced => {
                    is_older(store, &hash, unknown_originals.before, Duration::ZERO)
                        || store.is_from_other_cluster(&hash)
                }
                LocalStatus::Keep | LocalStatus::Remove => false,
            };
            if may_be_needed {
                match found::set_aside(store, &hash, &unknown_originals.folder) {
                    Ok(path) => {
                        warn!(path = %path.display(), "found an original that is not in the catalogue and moved it aside; see `reelmesh found`");
                    }
                    // It stays where it is, and must not keep the others from being deleted.
                    Err(error) => warn!(%error, "cannot move an unknown original aside"),
                }
                continue;
            }
            store.remove(&hash, Permit(()))?;
        }
        info!(blob = %hash, "deleted an unreferenced original");
        gone.push(hash);
    }
    Ok(gone)
}

fn is_older(store: &Store, hash: &BlobHash, now: SystemTime, grace: Duration) -> bool {
    let age = store
        .entered_at(hash)
        .and_then(|at| now.duration_since(at).ok());
    age.is_some_and(|age| age > grace)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn no_unknown_originals() -> UnknownOriginals {
        UnknownOriginals {
            folder: PathBuf::from("/nonexistent"),
            before: SystemTime::UNIX_EPOCH,
        }
    }

    #[test]
    fn originals_unknown_to_a_restored_catalogue_are_moved_aside() {
        let dir = tempfile::tempdir().unwrap();
        let store = Store::open(dir.path().join("blobs")).unwrap();
        let adopt = |text: &[u8]| {
            let from = dir.path().join("from");
            std::fs::write(&from, text).unwrap();
            let hash = BlobHash::of(text);
            store.adopt(&from, &hash).unwrap();
            hash
        };
        let (held_elsewhere, unknown) = (adopt(b"held elsewhere"), adopt(b"unknown"));
        let later = SystemTime::now() + Duration::from_hours(1);
        let unknown_originals = UnknownOriginals {
            folder: dir.path().join("found"),
            before: later,
        };
        let fate = |hash: &BlobHash| {
            if *hash == unknown {
                LocalStatus::Unreferenced
            } else {
                LocalStatus::Remove
            }
        };
        let gone = sweep(&store, later, Duration::ZERO, &unknown_originals, fate).unwrap();
        assert_eq!(gone, vec![held_elsewhere]);
        assert!(store.list().unwrap().is_empty());
        let kept = std::fs::read(unknown_originals.folder.join(unknown.to_string())).unwrap();
        assert_eq!(kept, b"unknown");
    }

    #[test]
    fn a_rolled_back_catalogue_deletes_only_refused_uploads() {
        let dir = tempfile::tempdir().unwrap();
        let start_and_add = |text: &[u8]| {
            let store = Store::open(dir.path().join("blobs")).unwrap();
            store.add_all(&[(BlobHash::of(text), text)]).unwrap();
            store
        };
        start_and_add(b"newer than the catalogue");
        let store = start_and_add(b"refused");
        let unknown = UnknownOriginals {
            folder: dir.path().join("found"),
            ..no_unknown_originals()
        };

        let later = SystemTime::now() + Duration::from_hours(1);
        let gone = sweep(&store, later, Duration::ZERO, &unknown, |_| {
            LocalStatus::Unknown
        });

        assert_eq!(gone.unwrap(), [BlobHash::of(b"refused")]);
        let found = unknown
            .folder
            .join(BlobHash::of(b"newer than the catalogue").to_string());
        assert_eq!(std::fs::read(found).unwrap(), b"newer than the catalogue");
    }

    #[test]
    fn an_old_frame_list_is_deleted_once_no_job_holds_it() {
        use protocol::sequence::list::FrameList;
        let dir = tempfile::tempdir().unwrap();
        let store = Store::open(dir.path().join("blobs")).unwrap();
        let list = FrameList::new("a.####.exr".parse().unwrap());
        let (from, hash) = (dir.path().join("from"), BlobHash::of(&list.to_bytes()));
        std::fs::write(&from, list.to_bytes()).unwrap();
        store.adopt(&from, &hash).unwrap();
        let later = SystemTime::now() + Duration::from_hours(1);
        let unknown = UnknownOriginals {
            folder: dir.path().join("found"),
            before: later,
        };
        let run = || {
            let (lists, fate) = (store.frame_lists().recent(), |_: &BlobHash| {
                LocalStatus::Unknown
            });
            sweep_among(&store, lists, later, Duration::ZERO, &unknown, fate).unwrap()
        };
        let held = store.frame_lists().insert(hash, list.into());
        assert!(run().is_empty());
        drop(held);
        assert_eq!(run(), [hash]);
        assert!(!store.stores(&hash) && !unknown.folder.exists());
    }

    #[test]
    fn adopting_an_old_blob_again_restarts_its_age() {
        use std::os::unix::fs::MetadataExt;
        let dir = tempfile::tempdir().unwrap();
        let store = Store::open(dir.path().join("blobs")).unwrap();
        let (from, hash) = (dir.path().join("from"), BlobHash::of(b"same"));
        let adopt = || {
            std::fs::write(&from, b"same").unwrap();
            let metadata = store.adopt(&from, &hash).unwrap().metadata().unwrap();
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
        store.adopt(&from, &hash).unwrap();
        std::fs::write(&from, b"same").unwrap();
        let later = SystemTime::now() + Duration::from_hours(1);
        std::thread::scope(|scope| {
            sweep(
                &store,
                later,
                Duration::ZERO,
                &no_unknown_originals(),
                |_| {
                    // The blob is unreferenced here; a second upload of it arrives now.
                    let (done, adopted) = std::sync::mpsc::channel();
                    let (store, from) = (&store, &from);
                    scope.spawn(move || {
                        store.adopt(from, &hash).unwrap();
                        let _sent = done.send(());
                    });
                    let _waited = adopted.recv_timeout(Duration::from_millis(200));
                    LocalStatus::Unknown
                },
            )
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
        let unknown = no_unknown_originals();
        let run = || sweep(&store, now, grace, &unknown, |_| LocalStatus::Unknown).unwrap();
        let add = || store.add_all(&[(hash, b"upload")]).unwrap();
        let renew = || store.renew(&hash).unwrap();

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
        let pins = [store.pin(hash), store.pin(hash)];
        store.add_all(&[(hash, b"slow")]).unwrap();
        let later = SystemTime::now() + Duration::from_hours(1);
        let (grace, unknown) = (Duration::ZERO, no_unknown_originals());
        let run = || sweep(&store, later, grace, &unknown, |_| LocalStatus::Remove).unwrap();

        for pin in pins {
            assert_eq!(run(), []);
            drop(pin);
        }
        assert_eq!(run(), [hash]);
    }

    #[test]
    fn a_blob_is_never_renewed_while_the_sweep_removes_it() {
        let dir = tempfile::tempdir().unwrap();
        let store = Store::open(dir.path().join("blobs")).unwrap();
        let hash = BlobHash::of(b"old");
        store.add_all(&[(hash, b"old")]).unwrap();
        let later = SystemTime::now() + Duration::from_hours(1);
        let unknown = no_unknown_originals();

        std::thread::scope(|scope| {
            let (done, renewed) = std::sync::mpsc::channel();
            let fate = |_: &BlobHash| {
                let (done, store) = (done.clone(), &store);
                scope.spawn(move || done.send(store.renew(&hash).is_ok()));
                assert!(renewed.recv_timeout(Duration::from_millis(200)).is_err());
                LocalStatus::Unknown
            };

            let gone = sweep(&store, later, Duration::ZERO, &unknown, fate).unwrap();
            assert_eq!(gone, [hash]);
            assert_eq!(renewed.recv(), Ok(false));
        });
    }

    #[tokio::test(start_paused = true)]
    async fn only_old_unreferenced_blobs_are_removed() {
        let dir = tempfile::tempdir().unwrap();
        let store = Store::open(dir.path().join("blobs")).unwrap();
        let adopt = |text: &[u8]| {
            let from = dir.path().join("from");
            std::fs::write(&from, text).unwrap();
            let hash = BlobHash::of(text);
            store.adopt(&from, &hash).unwrap();
            hash
        };
        let (named, unnamed) = (adopt(b"named"), adopt(b"unnamed"));
        let grace = Duration::from_mins(1);
        let now = SystemTime::now();
        let fate = |hash: &BlobHash| {
            if *hash == named {
                LocalStatus::Keep
            } else {
                LocalStatus::Unknown
            }
        };
        let gone = sweep(&store, now, grace, &no_unknown_originals(), fate).unwrap();
        assert!(gone.is_empty(), "too young");
        tokio::time::advance(2 * grace).await;
        let later = now + 2 * grace;
        let gone = sweep(&store, later, grace, &no_unknown_originals(), fate).unwrap();
        assert_eq!(gone, vec![unnamed]);
        assert_eq!(store.list().unwrap(), vec![named]);
    }
}
