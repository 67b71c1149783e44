//! Implements openraft's log storage.
//!
//! Entries and the vote are read from memory, and persisted through the writer.

use std::collections::BTreeMap;
use std::fmt::{self, Debug};
use std::io;
use std::ops::RangeBounds;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use openraft::storage::{IOFlushed, RaftLogStorage};
use openraft::{LogState, OptionalSend, RaftLogReader};
use parking_lot::{RwLock, RwLockReadGuard, RwLockWriteGuard};
use protocol::codec;
use protocol::id::{ClusterId, NodeId};
use tokio::sync::oneshot;

use super::disk::Disk;
use super::keys;
use super::record::{self, ENTRY_MAX, Owner};
use super::snapshots::Snapshots;
use super::writer::{Done, Op, Position, Writer};
use crate::raft::error::OpenError;
use crate::raft::types;
use crate::raft::types::{Entry, LogId, TypeConfig, Vote};

/// Maximum bytes of entries in one message to a follower. A message always has at least one entry.
/// Even with the largest entry added, it stays below the frame size limit between nodes.
const MESSAGE_MAX_BYTES: usize = 512 << 10;
/// Time from a commit until its position is written, unless the next entries carry it sooner.
/// Writing it at once would add a sync to every commit.
const COMMITTED_FLUSH_DELAY: Duration = Duration::from_millis(100);

/// Handle to the log. Cheap to clone.
#[derive(Clone)]
pub struct LogStore {
    inner: Arc<Inner>,
}

struct Inner {
    writer: Writer,
    window: RwLock<Window>,
    snapshots: Arc<Snapshots>,
    cluster: Option<ClusterId>,
}

/// State in memory, from which all reads are served.
#[derive(Default)]
struct Window {
    entries: BTreeMap<u64, Entry>,
    vote: Option<Vote>,
    purged: Option<LogId>,
    /// The last entry that was purged from the disk. It can lag behind `purged`, because the
    /// entries after the previous snapshot stay on disk.
    purged_on_disk: Option<LogId>,
    committed: Option<LogId>,
    /// The value of `committed` that was last queued with entries.
    committed_appended: Option<LogId>,
    /// The newest value of `committed` that is known to be on disk.
    committed_flushed: Option<LogId>,
    is_flush_scheduled: bool,
}

impl Debug for LogStore {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("LogStore")
            .field("entries", &self.window().entries.len())
            .finish_non_exhaustive()
    }
}

impl LogStore {
    /// Opens the log on `disk`, located in `dir`, and checks all of it. `write` starts the writer.
    /// Blocks.
    pub(crate) fn open(
        dir: &Path,
        mut disk: Box<dyn Disk>,
        (node, cluster): (NodeId, Option<ClusterId>),
        snapshots: Arc<Snapshots>,
        write: impl FnOnce(Box<dyn Disk>, Position) -> io::Result<Writer>,
    ) -> Result<Self, OpenError> {
        let owner = claim(&mut *disk, dir, &Owner { node, cluster })?;
        let window = load(&*disk, dir)?;
        let next = match (window.entries.last_key_value(), window.purged) {
            (Some((&last, _)), _) => Some(last + 1),
            (None, Some(purged)) => Some(purged.index + 1),
            (None, None) => None,
        };
        let purging = window.purged.map(|id| id.index);
        let position = Position {
            dir: dir.to_owned(),
            next,
            purging,
        };
        let writer =
            write(disk, position).map_err(OpenError::io("start the log writer for", dir))?;
        Ok(Self {
            inner: Arc::new(Inner {
                writer,
                window: RwLock::new(window),
                snapshots,
                cluster: owner.cluster,
            }),
        })
    }

    /// The cluster that the log belongs to, as set when it was created.
    pub fn cluster(&self) -> Option<ClusterId> {
        self.inner.cluster
    }

    /// Id of the last entry that was removed from the log.
    pub fn purged(&self) -> Option<LogId> {
        self.window().purged
    }

    /// Id of the newest entry.
    pub(crate) fn last(&self) -> Option<LogId> {
        let window = self.window();
        let last = window.entries.last_key_value();
        last.map(|(_, entry)| entry.log_id).or(window.purged)
    }

    /// The newest vote.
    pub fn vote(&self) -> Option<Vote> {
        self.window().vote
    }

    /// All entries still in the log.
    pub fn entries(&self) -> Vec<Entry> {
        self.window().entries.values().cloned().collect()
    }

    /// Durably records which entries are committed, so that the next start applies them even
    /// without a leader. This otherwise happens after [`COMMITTED_FLUSH_DELAY`].
    pub(crate) async fn flush_committed(&self) -> io::Result<()> {
        let (id, flushed) = {
            let window = self.window();
            // A snapshot covers an entry that is no longer in the log.
            let is_new = |id: &LogId| {
                Some(*id) > window.committed_flushed && window.entries.contains_key(&id.index)
            };
            let Some(id) = window.committed.filter(is_new) else {
                return Ok(());
            };
            let record = record::seal(&record::LogId::from(id)).map_err(io::Error::other)?;
            // Queue it under the lock, so that it can't overwrite a newer position.
            let flushed = self.done(move |done| Op::Append {
                records: Vec::new(),
                committed: Some(record),
                done,
            });
            (id, flushed)
        };
        flushed.await?;
        let mut window = self.window_mut();
        window.committed_flushed = window.committed_flushed.max(Some(id));
        Ok(())
    }

    /// Writes queued operations and releases the folder. Blocks.
    pub fn close(&self) {
        self.inner.writer.close();
    }

    fn window(&self) -> RwLockReadGuard<'_, Window> {
        self.inner.window.read()
    }

    fn window_mut(&self) -> RwLockWriteGuard<'_, Window> {
        self.inner.window.write()
    }

    /// Sends an operation to the writer at once. The future completes when it is on disk.
    fn done(&self, op: impl FnOnce(Done) -> Op) -> impl Future<Output = io::Result<()>> {
        let (sender, receiver) = oneshot::channel();
        self.inner.writer.send(op(Box::new(move |result| {
            // The receiver is gone if the future was dropped.
            drop(sender.send(result));
        })));
        async move {
            receiver
                .await
                .map_err(|_| io::Error::other("the log is closed"))?
        }
    }
}

/// The owner of the log on `disk`; `None` if the log is new.
pub(crate) fn owner(disk: &dyn Disk, dir: &Path) -> Result<Option<Owner>, OpenError> {
    meta(disk, dir, keys::OWNER)
}

/// Records `owner` as the owner of a new log, or refuses an existing log that belongs to another
/// owner.
fn claim(disk: &mut dyn Disk, dir: &Path, owner: &Owner) -> Result<Owner, OpenError> {
    if let Some(found) = meta::<Owner>(disk, dir, keys::OWNER)? {
        if found.node != owner.node {
            return Err(OpenError::ForeignNode {
                path: dir.to_owned(),
                found: found.node,
                expected: owner.node,
            });
        }
        return match (found.cluster, owner.cluster) {
            (Some(found), Some(expected)) if found != expected => Err(OpenError::ForeignCluster {
                path: dir.to_owned(),
                found,
                expected,
            }),
            _ => Ok(found),
        };
    }
    let bytes = record::seal(owner).expect("an owner is small");
    disk.set_meta(keys::OWNER, &bytes)
        .and_then(|()| disk.commit())
        .map_err(OpenError::io("write", dir))?;
    Ok(owner.clone())
}

fn meta<T: bincode::Decode<()>>(
    disk: &dyn Disk,
    dir: &Path,
    key: &[u8],
) -> Result<Option<T>, OpenError> {
    let found = disk
        .get_meta(key)
        .map_err(|error| OpenError::damaged(dir, &error))?;
    found
        .map(|bytes| record::unseal(&bytes))
        .transpose()
        .map_err(|error| unreadable(dir, &String::from_utf8_lossy(key), &error))
}

fn unreadable(dir: &Path, what: &str, error: &record::Error) -> OpenError {
    match error {
        record::Error::Codec(newer @ codec::Error::Newer { .. }) => OpenError::Newer {
            path: dir.to_owned(),
            why: newer.to_string(),
        },
        error => OpenError::damaged(dir, &format!("{what}: {error}")),
    }
}

/// Reads the whole log. Gaps, corruption and missing entries at the end are never repaired, because
/// losing an acknowledged entry or vote could undo decisions of the cluster.
fn load(disk: &dyn Disk, dir: &Path) -> Result<Window, OpenError> {
    let damaged = |why: String| OpenError::damaged(dir, &why);
    let purged: Option<LogId> = meta::<record::LogId>(disk, dir, keys::PURGED)?.map(LogId::from);
    let mut next = purged.map_or(0, |id| id.index + 1);
    let mut entries = BTreeMap::new();
    for item in disk.entries_from(next) {
        let (index, bytes) = item.map_err(|error| damaged(error.to_string()))?;
        if index != next {
            return Err(damaged(format!(
                "entries {next} to {} are missing",
                index - 1
            )));
        }
        let entry: Entry = record::unseal::<record::Entry>(&bytes)
            .and_then(record::Entry::into_raft)
            .map_err(|error| unreadable(dir, &format!("entry {index}"), &error))?;
        if entry.log_id.index != index {
            return Err(damaged(format!(
                "entry {index} contains the index {}",
                entry.log_id.index
            )));
        }
        entries.insert(index, entry);
        next += 1;
    }
    let reaches = disk
        .get_meta(keys::REACHES)
        .map_err(|error| damaged(error.to_string()))?;
    if let Some(reaches) = reaches {
        let reaches = keys::log_index(&reaches).ok_or_else(|| {
            damaged("the stored index of the last entry is unreadable".to_owned())
        })?;
        if reaches >= next {
            return Err(damaged(format!(
                "entries {next} to {reaches} were written but are missing"
            )));
        }
    }
    let committed = meta::<record::LogId>(disk, dir, keys::COMMITTED)?.map(LogId::from);
    Ok(Window {
        entries,
        vote: meta::<record::Vote>(disk, dir, keys::VOTE)?.map(Vote::from),
        purged,
        purged_on_disk: purged,
        committed,
        committed_appended: committed,
        committed_flushed: committed,
        is_flush_scheduled: false,
    })
}

impl RaftLogReader<TypeConfig> for LogStore {
    async fn try_get_log_entries<RB: RangeBounds<u64> + Clone + Debug + OptionalSend>(
        &mut self,
        range: RB,
    ) -> io::Result<Vec<Entry>> {
        let window = self.window();
        Ok(window
            .entries
            .range(range)
            .map(|(_, e)| e.clone())
            .collect())
    }

    async fn read_vote(&mut self) -> io::Result<Option<Vote>> {
        Ok(self.window().vote)
    }

    async fn limited_get_log_entries(&mut self, start: u64, end: u64) -> io::Result<Vec<Entry>> {
        let mut entries = Vec::new();
        let mut size_bytes = 0;
        for (_, entry) in self.window().entries.range(start..end) {
            size_bytes += size_of_entry(entry);
            if size_bytes > MESSAGE_MAX_BYTES && !entries.is_empty() {
                break;
            }
            entries.push(entry.clone());
        }
        Ok(entries)
    }
}

/// Approximate size of `entry` in a message.
fn size_of_entry(entry: &Entry) -> usize {
    match &entry.payload {
        openraft::EntryPayload::Normal(types::Batch { commands, .. }) => {
            64 + commands.iter().map(|c| c.len() + 4).sum::<usize>()
        }
        _ => 256,
    }
}

impl RaftLogStorage<TypeConfig> for LogStore {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> io::Result<LogState<TypeConfig>> {
        let window = self.window();
        let last = window.entries.last_key_value().map(|(_, e)| e.log_id);
        Ok(LogState {
            last_log_id: last.or(window.purged),
            last_purged_log_id: window.purged,
        })
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &Vote) -> io::Result<()> {
        let record = record::seal(&record::Vote::from(*vote)).map_err(io::Error::other)?;
        self.done(|done| Op::Vote { record, done }).await?;
        self.window_mut().vote = Some(*vote);
        Ok(())
    }

    async fn save_committed(&mut self, committed: Option<LogId>) -> io::Result<()> {
        let mut window = self.window_mut();
        window.committed = committed;
        if !std::mem::replace(&mut window.is_flush_scheduled, true) {
            let log = self.clone();
            tokio::spawn(async move {
                tokio::time::sleep(COMMITTED_FLUSH_DELAY).await;
                log.window_mut().is_flush_scheduled = false;
                // The writer logs a failure, and fails the next append.
                drop(log.flush_committed().await);
            });
        }
        Ok(())
    }

    async fn read_committed(&mut self) -> io::Result<Option<LogId>> {
        Ok(self.window().committed)
    }

    async fn append<I>(&mut self, entries: I, callback: IOFlushed<TypeConfig>) -> io::Result<()>
    where
        I: IntoIterator<Item = Entry> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        let mut records = Vec::new();
        let mut window = self.window_mut();
        for entry in entries {
            let index = entry.log_id.index;
            let record = record::seal(&record::Entry::from(&entry)).map_err(io::Error::other)?;
            if record.len() > ENTRY_MAX {
                return Err(io::Error::other(format!(
                    "entry {index} is {} bytes, but the limit is {ENTRY_MAX}",
                    record.len()
                )));
            }
            records.push((index, record));
            window.entries.insert(index, entry);
        }
        let committed = window.committed;
        let news = committed.filter(|_| committed != window.committed_appended);
        window.committed_appended = committed;
        drop(window);
        let committed = news
            .map(|id| record::seal(&record::LogId::from(id)))
            .transpose()
            .map_err(io::Error::other)?;
        self.inner.writer.send(Op::Append {
            records,
            committed,
            done: Box::new(move |result| callback.io_completed(result)),
        });
        Ok(())
    }

    async fn truncate_after(&mut self, last: Option<LogId>) -> io::Result<()> {
        let from = last.map_or(0, |id| id.index + 1);
        drop(self.window_mut().entries.split_off(&from));
        self.done(|done| Op::Truncate { from, done }).await
    }

    async fn purge(&mut self, id: LogId) -> io::Result<()> {
        let mut window = self.window_mut();
        let covers_all = window.entries.keys().next_back() <= Some(&id.index);
        let kept = window.entries.split_off(&(id.index + 1));
        window.entries = kept;
        window.purged = Some(id);
        // A snapshot from the leader that is ahead of this log replaces all of it.
        let on_disk = if covers_all {
            Some(id)
        } else {
            self.inner.snapshots.expendable().min(Some(id))
        };
        let Some(on_disk) = on_disk else {
            return Ok(());
        };
        if window.purged_on_disk >= Some(on_disk) {
            return Ok(());
        }
        window.purged_on_disk = Some(on_disk);
        drop(window);
        let record = record::seal(&record::LogId::from(on_disk)).map_err(io::Error::other)?;
        self.inner.writer.send(Op::Purge {
            upto: on_disk.index,
            record,
        });
        Ok(())
    }
}
