//! The items that are waiting to sync: this node's durable records, and those of the other nodes
//! at its site.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::io;
use std::path::PathBuf;
use std::sync::Arc;

use catalog::Effect;
use catalog::upload::offline::{Item, ItemId};
use parking_lot::Mutex;
use protocol::id::{BlobHash, NodeId, VideoId};
use protocol::time::Timestamp;
use tokio::sync::{OwnedMutexGuard, watch};

use super::folder::{Folder, Loaded, Record};
use crate::raft::blocking::blocking;
use crate::raft::state_machine::Replica;

/// Maximum number of records on one node, including its copies of other nodes' records.
pub const ITEMS_MAX: usize = 50_000;
/// Number of locks that the items share, which is also how many records can be written at once.
const LOCKS: u64 = 64;

/// Why an item wasn't stored or removed.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error("this item is being added to the catalogue; try again in a moment")]
    Syncing,
    #[error(
        "this node already has {ITEMS_MAX} files, proxies and sessions that are waiting to sync; upload to another node, or wait until the connection is back"
    )]
    Full,
    #[error("cannot store an item that is waiting to sync: {0}")]
    Io(#[from] io::Error),
}

/// The pending items. Cheap to clone.
#[derive(Debug, Clone)]
pub struct Pending(Arc<Shared>);

#[derive(Debug)]
struct Shared {
    folder: Folder,
    replica: Arc<Replica>,
    /// Never held while the replica is read, because readers of the replica may ask for it.
    state: Mutex<State>,
    /// One of these is held from reading an item until its change is durable and visible.
    locks: Vec<Arc<tokio::sync::Mutex<()>>>,
    revision: watch::Sender<u64>,
    damaged: Vec<PathBuf>,
}

#[derive(Debug, Default)]
struct State {
    stored: BTreeMap<ItemId, Record>,
    remote: BTreeMap<NodeId, BTreeMap<ItemId, Arc<Item>>>,
    /// Derived: the most recent known version of every item.
    merged: BTreeMap<ItemId, Arc<Item>>,
    /// Derived: the originals of the stored records.
    blobs: BTreeSet<(BlobHash, ItemId)>,
    syncing: BTreeSet<ItemId>,
    /// The items that have changed since the local view last asked.
    changed: BTreeSet<ItemId>,
    disconnected_since: Option<Timestamp>,
}

/// An item that has changed, or its last version if it is gone.
struct Change {
    item: Arc<Item>,
    is_gone: bool,
}

impl State {
    fn store(&mut self, id: ItemId, record: Option<Record>) -> Option<Change> {
        let blob = |record: &Record| record.item.as_file().and_then(|file| file.blob);
        if let Some(old) = self.stored.remove(&id).as_ref().and_then(blob) {
            self.blobs.remove(&(old, id));
        }
        if let Some(record) = record {
            self.blobs.extend(blob(&record).map(|blob| (blob, id)));
            self.stored.insert(id, record);
        }
        self.merge(id)
    }

    /// Prefers the version of the node that accepted the item, because only that node changes it.
    fn merge(&mut self, id: ItemId) -> Option<Change> {
        let stored = self.stored.get(&id);
        let remote = || {
            self.remote
                .iter()
                .filter_map(|(node, all)| Some((*node, all.get(&id)?)))
        };
        let from_owner = remote().find(|(node, item)| *node == item.node());
        let newest = stored
            .filter(|it| it.is_own)
            .map(|it| &it.item)
            .or_else(|| from_owner.map(|(_, item)| item))
            .or_else(|| stored.map(|it| &it.item))
            .or_else(|| remote().next().map(|(_, item)| item))
            .cloned();
        if self.merged.get(&id) == newest.as_ref() {
            return None;
        }
        self.changed.insert(id);
        let is_gone = newest.is_none();
        let old = self.merged.remove(&id);
        self.merged.extend(newest.clone().map(|item| (id, item)));
        newest.or(old).map(|item| Change { item, is_gone })
    }
}

impl Pending {
    pub(crate) fn new(loaded: Loaded, replica: Arc<Replica>) -> Self {
        let mut state = State {
            disconnected_since: loaded.disconnected_since,
            ..State::default()
        };
        for record in loaded.records {
            state.store(record.item.id(), Some(record));
        }
        Self(Arc::new(Shared {
            folder: loaded.folder,
            replica,
            revision: watch::channel(u64::from(!state.merged.is_empty())).0,
            state: Mutex::new(state),
            locks: (0..LOCKS).map(|_| Arc::default()).collect(),
            damaged: loaded.damaged,
        }))
    }

    /// All known items: this node's own, its copies, and those that other nodes have reported.
    pub fn items(&self) -> Vec<Arc<Item>> {
        self.0.state.lock().merged.values().cloned().collect()
    }

    /// The videos that have a pending file or proxy.
    pub fn videos(&self) -> BTreeSet<VideoId> {
        let state = self.0.state.lock();
        state.merged.values().filter_map(|it| it.video()).collect()
    }

    /// The items that this node has accepted.
    pub fn own_items(&self) -> Vec<Arc<Item>> {
        let state = self.0.state.lock();
        let own = state.stored.values().filter(|record| record.is_own);
        own.map(|record| Arc::clone(&record.item)).collect()
    }

    /// The items on this node's disk: its own and its copies.
    pub fn stored_items(&self) -> Vec<Arc<Item>> {
        let state = self.0.state.lock();
        let stored = state.stored.values();
        stored.map(|record| Arc::clone(&record.item)).collect()
    }

    pub fn get(&self, id: ItemId) -> Option<Arc<Item>> {
        self.0.state.lock().merged.get(&id).cloned()
    }

    /// Whether this node has accepted the item. This stays true if the node's id changes.
    pub fn is_own(&self, id: ItemId) -> bool {
        self.0
            .state
            .lock()
            .stored
            .get(&id)
            .is_some_and(|record| record.is_own)
    }

    /// Whether the item is on this node's disk, as its own or as a copy.
    pub fn is_stored(&self, id: ItemId) -> bool {
        self.0.state.lock().stored.contains_key(&id)
    }

    /// Whether a record on this node may need this original, which must then not be deleted. True
    /// for every original while a record is damaged, because its original is unknown.
    pub fn holds_blob(&self, blob: &BlobHash) -> bool {
        let first = (*blob, ItemId::File(VideoId::LEAST));
        let next = self.0.state.lock().blobs.range(first..).next().copied();
        next.is_some_and(|(next, _)| next == *blob) || !self.0.damaged.is_empty()
    }

    /// The files of the records that couldn't be read when the node started.
    pub fn damaged(&self) -> &[PathBuf] {
        &self.0.damaged
    }

    /// Returns a receiver for a number that increases whenever an item changes.
    pub fn changes(&self) -> watch::Receiver<u64> {
        self.0.revision.subscribe()
    }

    /// Creates or changes one of this node's own items. `change` gets the stored item, and returns
    /// the new one, or `None` to change nothing. Returns whether `change` returned an item, which
    /// is then durable.
    ///
    /// # Errors
    /// The item's sync has begun, there are too many items, or the disk fails.
    ///
    /// # Panics
    /// `change` returns an item with another id.
    pub async fn update(
        &self,
        id: ItemId,
        change: impl FnOnce(Option<&Item>) -> Option<Item>,
    ) -> Result<bool, Error> {
        let (lock, old) = self.lock_for_change(id).await?;
        let Some(item) = change(old.as_ref().map(|old| &*old.item)) else {
            return Ok(false);
        };
        assert_eq!(item.id(), id, "an item keeps its id");
        self.write(lock, old, item, true).await?;
        Ok(true)
    }

    /// Durably stores another node's item, whose original this node has copied.
    ///
    /// # Errors
    /// As for [`Self::update`].
    pub async fn store_copy(&self, item: Item) -> Result<(), Error> {
        let (lock, old) = self.lock_for_change(item.id()).await?;
        if old.as_ref().is_some_and(|old| old.is_own) {
            return Ok(());
        }
        self.write(lock, old, item, false).await
    }

    /// Durably removes a stored item, such as an aborted upload. Does nothing if there is none.
    ///
    /// # Errors
    /// The item's sync has begun, or the disk fails.
    pub async fn remove(&self, id: ItemId) -> Result<(), Error> {
        let (lock, old) = self.lock_for_change(id).await?;
        if old.is_some() {
            self.commit(lock, id, None).await?;
        }
        Ok(())
    }

    /// Replaces the items that `node` has reported. They are kept only in memory.
    pub fn set_remote(&self, node: NodeId, items: Vec<Item>) {
        let items = items.into_iter().map(|item| (item.id(), Arc::new(item)));
        let items: BTreeMap<_, _> = items.collect();
        let mut ids: BTreeSet<ItemId> = items.keys().copied().collect();
        let mut state = self.0.state.lock();
        let old = state.remote.insert(node, items);
        ids.extend(old.into_iter().flat_map(BTreeMap::into_keys));
        let changes: Vec<Change> = ids.into_iter().filter_map(|id| state.merge(id)).collect();
        drop(state);
        if !changes.is_empty() {
            self.announce(&changes);
        }
    }

    /// Returns a stored item, and rejects changes to it until [`Self::end_sync`].
    pub(super) async fn begin_sync(&self, id: ItemId) -> Option<Record> {
        let _lock = self.lock(id).await;
        let mut state = self.0.state.lock();
        let record = state.stored.get(&id).cloned()?;
        state.syncing.insert(id);
        Some(record)
    }

    /// Allows changes again, after removing the item if it is now in the catalogue.
    pub(super) async fn end_sync(&self, id: ItemId, is_synced: bool) -> io::Result<()> {
        let removed = if is_synced {
            self.commit(self.lock(id).await, id, None).await
        } else {
            Ok(())
        };
        self.0.state.lock().syncing.remove(&id);
        removed
    }

    pub(crate) fn revision(&self) -> u64 {
        *self.0.revision.borrow()
    }

    /// The items that have changed since the last call; `None` for those that are gone.
    pub(super) fn take_changed(&self) -> Vec<(ItemId, Option<Arc<Item>>)> {
        let mut state = self.0.state.lock();
        let changed = std::mem::take(&mut state.changed).into_iter();
        changed
            .map(|id| (id, state.merged.get(&id).cloned()))
            .collect()
    }

    pub(crate) fn disconnected_since(&self) -> Option<Timestamp> {
        self.0.state.lock().disconnected_since
    }

    /// Records the start or the end of an outage, in memory only.
    pub(crate) fn set_disconnected_since(&self, since: Option<Timestamp>) {
        self.0.state.lock().disconnected_since = since;
        self.announce_all();
    }

    pub(crate) async fn save_disconnected_since(&self) -> io::Result<()> {
        let (folder, since) = (self.0.folder.clone(), self.disconnected_since());
        blocking(move || folder.set_disconnected_since(since)).await
    }

    /// Wakes the readers of the local view after a change in which items it shows.
    pub(crate) fn announce_all(&self) {
        let is_gone = false;
        let all = self.items().into_iter();
        let changes: Vec<Change> = all.map(|item| Change { item, is_gone }).collect();
        if !changes.is_empty() {
            self.announce(&changes);
        }
    }

    async fn lock(&self, id: ItemId) -> OwnedMutexGuard<()> {
        let mut hasher = DefaultHasher::new();
        id.to_string().hash(&mut hasher);
        let number = usize::try_from(hasher.finish() % LOCKS).expect("a small number");
        Arc::clone(&self.0.locks[number]).lock_owned().await
    }

    async fn lock_for_change(
        &self,
        id: ItemId,
    ) -> Result<(OwnedMutexGuard<()>, Option<Record>), Error> {
        let lock = self.lock(id).await;
        let state = self.0.state.lock();
        if state.syncing.contains(&id) {
            return Err(Error::Syncing);
        }
        Ok((lock, state.stored.get(&id).cloned()))
    }

    async fn write(
        &self,
        lock: OwnedMutexGuard<()>,
        old: Option<Record>,
        item: Item,
        is_own: bool,
    ) -> Result<(), Error> {
        if old.is_none() && self.0.state.lock().stored.len() >= ITEMS_MAX {
            return Err(Error::Full);
        }
        let (id, item) = (item.id(), Arc::new(item));
        let new = Some(Record { item, is_own });
        if new != old {
            self.commit(lock, id, new).await?;
        }
        Ok(())
    }

    /// Changes the disk, then the memory. Both happen in one blocking task that holds the lock, so
    /// they stay consistent if the caller is cancelled.
    async fn commit(
        &self,
        lock: OwnedMutexGuard<()>,
        id: ItemId,
        record: Option<Record>,
    ) -> io::Result<()> {
        let pending = self.clone();
        blocking(move || {
            pending.0.folder.set(id, record.as_ref())?;
            let change = pending.0.state.lock().store(id, record);
            pending.announce(change.as_slice());
            drop(lock);
            Ok(())
        })
        .await
    }

    /// Emits the effects that the same changes to the catalogue would have.
    fn announce(&self, changes: &[Change]) {
        self.0.revision.send_modify(|revision| *revision += 1);
        let mut effects = Vec::new();
        for Change { item, is_gone } in changes {
            let file = match &**item {
                Item::File(file) => file,
                Item::Proxy(proxy) => {
                    effects.extend([
                        Effect::ProxyChanged(proxy.id),
                        Effect::VideoChanged(proxy.video),
                    ]);
                    continue;
                }
                Item::SignIn(it) if *is_gone || it.session.valid_until <= it.at => {
                    effects.push(Effect::AccessChanged);
                    continue;
                }
                Item::SignIn(_)
                | Item::EmptyFile(_)
                | Item::CardReport(_)
                | Item::Manifest(_)
                | Item::UsedCode(_) => {
                    continue;
                }
            };
            let (video, project) = (file.video, file.project());
            let replica = &self.0.replica;
            if *is_gone && replica.read(|catalog| catalog.video(video).is_none()) {
                effects.push(Effect::VideoDeleted { video, project });
            } else {
                effects.push(Effect::VideoChanged(video));
            }
            effects.push(Effect::UploadChanged(file.upload));
            let generation = file.render.as_ref().map(|render| render.generation);
            effects.extend(generation.map(Effect::GenerationChanged));
        }
        self.0.replica.announce(effects);
    }
}
