//! State machine of openraft: applies log entries to the catalogue.

use std::cell::Cell;
use std::io;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, RwLock};

use futures::{Stream, TryStreamExt};
use openraft::storage::{EntryResponder, RaftStateMachine};
use openraft::{EntryPayload, OptionalSend, RaftSnapshotBuilder};
use protocol::codec;
use protocol::format_level::FormatLevel;
use tokio::sync::{broadcast, watch};

use catalog::{Catalog, Effect, Rejection, Reply, Request, Stamp};

use super::blocking::blocking;
use super::storage::log_store::LogStore;
use super::storage::snapshots::{Loaded, SnapshotFile, Snapshots};
use super::types::{Batch, LogId, Replies, Snapshot, SnapshotMeta, StoredMembership, TypeConfig};

/// Capacity of the effects channel. A receiver that falls further behind misses effects, and must
/// read the catalogue to catch up.
const EFFECTS: usize = 1024;

/// The catalogue of this node, with the channels that announce its changes.
#[derive(Debug)]
pub(crate) struct Replica {
    catalog: RwLock<Catalog>,
    /// Incremented under the write lock, so it changes before any notification is sent.
    version: AtomicU64,
    changes: watch::Sender<u64>,
    effects: broadcast::Sender<Effect>,
}

impl Replica {
    pub(crate) fn new(catalog: Catalog, index: u64) -> Self {
        Self {
            catalog: RwLock::new(catalog),
            version: AtomicU64::new(0),
            changes: watch::channel(index).0,
            effects: broadcast::channel(EFFECTS).0,
        }
    }

    pub(crate) fn read<T>(&self, reader: impl FnOnce(&Catalog) -> T) -> T {
        let _reading = cfg!(debug_assertions).then(|| Reading::start(self));
        reader(&self.catalog.read().expect("apply never panics"))
    }

    /// Reads a local view of this replica, with the same check for nested reads.
    pub(crate) fn read_copy<T>(&self, copy: &Catalog, reader: impl FnOnce(&Catalog) -> T) -> T {
        let _reading = cfg!(debug_assertions).then(|| Reading::start(self));
        reader(copy)
    }

    /// In debug builds, panics if this thread is reading the replica or a view of it.
    pub(crate) fn check_not_reading(&self) {
        drop(cfg!(debug_assertions).then(|| Reading::start(self)));
    }

    pub(crate) fn version(&self) -> u64 {
        self.version.load(Ordering::SeqCst)
    }

    /// Notifies the receivers of a change to the pending items.
    pub(crate) fn announce(&self, effects: Vec<Effect>) {
        for effect in effects {
            // Fails only if there are no receivers.
            drop(self.effects.send(effect));
        }
        self.changes.send_modify(|_| ());
    }

    pub(super) fn changes(&self) -> watch::Receiver<u64> {
        self.changes.subscribe()
    }

    pub(super) fn effects(&self) -> broadcast::Receiver<Effect> {
        self.effects.subscribe()
    }

    /// Applies the requests of one entry, then notifies the receivers.
    pub(super) fn apply(
        &self,
        index: u64,
        at: protocol::time::Timestamp,
        requests: Vec<Request>,
    ) -> Vec<Result<Reply, Rejection>> {
        let mut effects = Vec::new();
        let mut replies = Vec::with_capacity(requests.len());
        let mut catalog = self.catalog.write().expect("apply never panics");
        for (request, sequence) in requests.into_iter().zip(0..) {
            let stamp = Stamp {
                index,
                sequence,
                at,
            };
            let outcome = catalog.apply_once(stamp, request);
            effects.extend(outcome.effects);
            replies.push(outcome.reply);
        }
        self.version.fetch_add(1, Ordering::SeqCst);
        drop(catalog);
        for effect in effects {
            // Fails only if there are no receivers.
            drop(self.effects.send(effect));
        }
        self.changes.send_replace(index);
        replies
    }

    pub(super) fn replace(&self, catalog: Catalog, index: u64) {
        let mut current = self.catalog.write().expect("apply never panics");
        *current = catalog;
        self.version.fetch_add(1, Ordering::SeqCst);
        drop(current);
        self.changes.send_replace(index);
    }
}

thread_local! {
    /// The address of the replica that this thread is reading, or 0.
    static READING: Cell<usize> = const { Cell::new(0) };
}

/// Panics on a read inside another read of the same replica. That deadlocks the node, but only if
/// `apply` asks for the lock in between, so tests would rarely notice it otherwise.
struct Reading {
    outer: usize,
}

impl Reading {
    fn start(replica: &Replica) -> Self {
        let address = std::ptr::from_ref(replica).addr();
        let outer = READING.replace(address);
        assert_ne!(outer, address, "nested read of the catalogue");
        Self { outer }
    }
}

impl Drop for Reading {
    fn drop(&mut self) {
        READING.set(self.outer);
    }
}

/// State machine that openraft applies entries to.
#[derive(Debug)]
pub struct Machine {
    replica: Arc<Replica>,
    log: LogStore,
    snapshots: Arc<Snapshots>,
    applied: Option<LogId>,
    membership: StoredMembership,
    /// The newest format level that this binary supports.
    newest: FormatLevel,
}

impl Machine {
    pub(super) fn new(
        log: LogStore,
        snapshots: Arc<Snapshots>,
        loaded: Option<Loaded>,
        newest: FormatLevel,
    ) -> Self {
        let (meta, catalog) =
            loaded.map_or_else(Default::default, |loaded| (loaded.meta, loaded.catalog));
        let index = meta.last_log_id.map_or(0, |id| id.index);
        Self {
            replica: Arc::new(Replica::new(catalog, index)),
            log,
            snapshots,
            applied: meta.last_log_id,
            membership: meta.last_membership,
            newest,
        }
    }

    pub(super) fn replica(&self) -> Arc<Replica> {
        Arc::clone(&self.replica)
    }

    /// Id of the last applied entry.
    pub(super) fn applied(&self) -> Option<LogId> {
        self.applied
    }
}

/// Decodes committed requests. A node that cannot decode one must stop: skipping it would make its
/// catalogue differ from the others.
fn decode(index: u64, requests: &[Vec<u8>], newest: FormatLevel) -> io::Result<Vec<Request>> {
    let decode = |bytes: &Vec<u8>| match codec::level_of(bytes) {
        Some(found) if found > newest => Err(codec::Error::Newer { found }),
        _ => codec::decode(bytes),
    };
    requests
        .iter()
        .map(decode)
        .collect::<Result<_, _>>()
        .map_err(|error| io::Error::other(format!("entry {index} cannot be applied: {error}")))
}

impl RaftStateMachine<TypeConfig> for Machine {
    type SnapshotData = SnapshotFile;
    type SnapshotBuilder = Builder;

    async fn applied_state(&mut self) -> io::Result<(Option<LogId>, StoredMembership)> {
        Ok((self.applied, self.membership.clone()))
    }

    async fn apply<S>(&mut self, mut entries: S) -> io::Result<()>
    where
        S: Stream<Item = io::Result<EntryResponder<TypeConfig>>> + Unpin + OptionalSend,
    {
        while let Some((entry, responder)) = entries.try_next().await? {
            let id = entry.log_id;
            let mut replies = Replies::default();
            match entry.payload {
                EntryPayload::Normal(Batch { at, commands }) => {
                    let requests = decode(id.index, &commands, self.newest)?;
                    if requests.iter().any(|it| it.command.can_revoke_access()) {
                        // A crash must not undo a revocation, even briefly. If the disk fails, the
                        // writer logs it, and applying the entry is still the safer choice.
                        drop(self.log.flush_committed().await);
                    }
                    replies.0 = self.replica.apply(id.index, at, requests);
                }
                EntryPayload::Membership(membership) => {
                    self.membership = StoredMembership::new(Some(id), membership);
                }
                EntryPayload::Blank => {}
            }
            self.applied = Some(id);
            if let Some(responder) = responder {
                responder.send(replies);
            }
        }
        Ok(())
    }

    async fn get_snapshot_builder(&mut self) -> Builder {
        Builder {
            snapshots: Arc::clone(&self.snapshots),
            meta: SnapshotMeta {
                last_log_id: self.applied,
                last_membership: self.membership.clone(),
            },
            // Copies references to the records, so the cost depends on their number and not on
            // their size.
            catalog: Arc::new(self.replica.read(Catalog::without_indexes)),
        }
    }

    async fn install_snapshot(
        &mut self,
        meta: &SnapshotMeta,
        snapshot: SnapshotFile,
    ) -> io::Result<()> {
        let snapshots = Arc::clone(&self.snapshots);
        let loaded = blocking(move || snapshots.install(&snapshot)).await?;
        if loaded.meta.last_log_id != meta.last_log_id {
            return Err(io::Error::other(
                "the snapshot does not match its announced metadata",
            ));
        }
        self.replica.replace(
            loaded.catalog,
            loaded.meta.last_log_id.map_or(0, |id| id.index),
        );
        self.applied = loaded.meta.last_log_id;
        self.membership = loaded.meta.last_membership;
        Ok(())
    }

    async fn get_current_snapshot(&mut self) -> io::Result<Option<Snapshot>> {
        let snapshots = Arc::clone(&self.snapshots);
        let newest = blocking(move || snapshots.newest()).await?;
        Ok(newest.map(|(meta, snapshot)| Snapshot { meta, snapshot }))
    }
}

/// An immutable copy of the catalogue, to be written as a snapshot.
#[derive(Debug)]
pub struct Builder {
    snapshots: Arc<Snapshots>,
    meta: SnapshotMeta,
    catalog: Arc<Catalog>,
}

impl RaftSnapshotBuilder<TypeConfig> for Builder {
    type SnapshotData = SnapshotFile;

    async fn build_snapshot(&mut self) -> io::Result<Snapshot> {
        let (snapshots, meta) = (Arc::clone(&self.snapshots), self.meta.clone());
        let catalog = Arc::clone(&self.catalog);
        let snapshot = blocking(move || snapshots.write(&meta, &catalog)).await?;
        Ok(Snapshot {
            meta: self.meta.clone(),
            snapshot,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    #[should_panic(expected = "nested read")]
    fn a_nested_read_is_detected() {
        let replica = Replica::new(Catalog::default(), 0);
        replica.read(|_| replica.read(|_| ()));
    }
}
