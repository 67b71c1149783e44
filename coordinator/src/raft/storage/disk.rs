//! Log storage: two ordered maps, and a commit that makes them durable.
//!
//! The production implementation uses sled 0.34, which has three problems: on Linux its `flush`
//! does not reach the disk, pages larger than a quarter of a segment go to files that are never
//! synced, and a crash while opening leaves a file that prevents every later start. Each workaround
//! is commented where it applies.
//!
//! sled's batches and transactions are not used, because they take a lock shared by all databases
//! in the process. sled recovers a prefix of the writes, so inserting in order leaves no gap. The
//! most recent commits are in the journal, which is written before sled.

use std::fs::{self, File};
use std::io;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::Path;
use std::time::Duration;

use super::journal::{self, Change, Journal};
use super::record::ENTRY_MAX;
use super::{files, keys};
use crate::raft::error::OpenError;

/// Stores the log and a few metadata values. Writes since the last commit can be lost in a power
/// failure, but only from the end: a write is never lost while a later one is kept.
pub trait Disk: Send + 'static {
    /// Reads a metadata value. Metadata and entries are read only before the first write.
    fn get_meta(&self, key: &[u8]) -> io::Result<Option<Vec<u8>>>;
    fn set_meta(&mut self, key: &[u8], value: &[u8]) -> io::Result<()>;
    fn remove_meta(&mut self, key: &[u8]) -> io::Result<()>;

    fn set_entry(&mut self, index: u64, record: &[u8]) -> io::Result<()>;
    /// Removes this entry and all later ones.
    fn truncate(&mut self, from: u64) -> io::Result<()>;
    /// The records from `index` on, in order.
    fn entries_from(&self, index: u64) -> Box<dyn Iterator<Item = io::Result<Record>> + '_>;

    /// Returns once all earlier writes are durable.
    fn commit(&mut self) -> io::Result<()>;

    /// Does deferred clean-up after a commit: removes at most `most` of the entries up to and
    /// including `purged`. The caller must never read those entries again. Returns whether more
    /// remain to be removed.
    fn tidy(&mut self, purged: Option<u64>, most: usize) -> io::Result<bool>;

    /// Duration of the next commit on a simulated disk.
    fn commit_takes(&mut self) -> Duration {
        Duration::ZERO
    }
}

/// A log record with its index.
pub type Record = (u64, Vec<u8>);

/// Which failures an acknowledged write survives.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Durability {
    /// Power failure.
    #[default]
    Power,
    /// Only a crash of the process. Used in tests, such as the power-cut test's control run, which
    /// is expected to lose data.
    Process,
}

/// sled's segment size, which can't be changed after the database is created. Pages larger than a
/// quarter of it would go to files that sled never syncs, and a page holds up to 16 records.
const SEGMENT_SIZE: usize = 8 << 20;
const _: () = assert!(16 * (ENTRY_MAX + 64) < SEGMENT_SIZE / 4);
const CACHE_BYTES: u64 = 64 << 20;
/// Interval of sled's flush thread, which also collects its garbage.
const COLLECT_EVERY_MS: u64 = 1000;
/// How long to wait for the lock of the folder. The previous process may still be stopping: sled's
/// threads release the lock shortly after closing, and a forked child holds it until `exec`.
const LOCKED_FOR: Duration = Duration::from_secs(5);
const LOCK_RETRY: Duration = Duration::from_millis(20);

/// Opens the database in `dir`, and creates it if it does not exist.
pub(crate) fn open_database(dir: &Path, durability: Durability) -> Result<Database, OpenError> {
    let at = |doing: &'static str| OpenError::io(doing, dir);
    durable::create_dir_all(dir, 0o700).map_err(at("create"))?;
    remove_unfinished(dir).map_err(at("clean up"))?;
    let mut left = Some(LOCKED_FOR);
    let opened = loop {
        match try_open(dir) {
            Ok(Err(sled::Error::Io(error))) if is_locked(&error) => match left {
                Some(time) => {
                    std::thread::sleep(LOCK_RETRY);
                    left = time.checked_sub(LOCK_RETRY);
                }
                None => {
                    return Err(OpenError::InUse {
                        path: dir.to_owned(),
                    });
                }
            },
            opened => break opened,
        }
    };
    let (db, log, meta) = match opened {
        Ok(Ok(trees)) => trees,
        Ok(Err(sled::Error::Io(source))) => return Err(at("open")(source)),
        Ok(Err(error)) => return Err(OpenError::damaged(dir, &error)),
        Err(_) => return Err(OpenError::damaged(dir, &"the database cannot be read")),
    };
    let file = File::open(dir.join("db")).map_err(at("open"))?;
    file.sync_all().map_err(at("sync"))?;
    durable::sync(dir).map_err(at("sync"))?;
    let sled = Sled {
        file,
        log,
        meta,
        durability,
        db,
    };
    let database = Database::open(dir, sled).map_err(|error| match error {
        journal::Error::Io(source) => at("open the journal in")(source),
        error => OpenError::damaged(dir, &error),
    })?;
    if let Some(blob) = files::first_in(&dir.join("blobs")).map_err(at("read"))? {
        let why = format!("sled moved a record to {}", blob.display());
        return Err(OpenError::damaged(dir, &why));
    }
    Ok(database)
}

type Trees = (sled::Db, sled::Tree, sled::Tree);

/// Opens sled. It panics on some kinds of corruption, so the panic is caught and reported as an
/// error.
fn try_open(dir: &Path) -> std::thread::Result<sled::Result<Trees>> {
    catch_unwind(AssertUnwindSafe(|| {
        let db = sled::Config::new()
            .path(dir)
            .segment_size(SEGMENT_SIZE)
            .cache_capacity(CACHE_BYTES)
            .flush_every_ms(Some(COLLECT_EVERY_MS))
            .open()?;
        let log = db.open_tree(keys::LOG)?;
        let meta = db.open_tree(keys::META)?;
        db.flush()?;
        Ok((db, log, meta))
    }))
}

/// Whether the folder is locked. Also checks the message, because sled replaces the `flock` error
/// with its own text.
fn is_locked(error: &io::Error) -> bool {
    error.kind() == io::ErrorKind::WouldBlock
        || error.to_string().contains("could not acquire lock")
}

/// Removes sled's unfinished snapshots.
///
/// sled writes `snap.X.generating` and renames it. After a crash it mistakes a leftover file for
/// the newest snapshot, and never opens again. Only the rename commits a snapshot, so leftovers are
/// safe to remove.
fn remove_unfinished(dir: &Path) -> io::Result<()> {
    for entry in fs::read_dir(dir)? {
        let entry = entry?;
        let name = entry.file_name();
        let name = name.to_string_lossy();
        if name.starts_with("snap.") && name.ends_with(".generating") {
            fs::remove_file(entry.path())?;
        }
    }
    Ok(())
}

/// The open sled database.
struct Sled {
    /// A second descriptor of sled's file: `fdatasync` syncs the file regardless of which
    /// descriptor wrote it.
    file: File,
    log: sled::Tree,
    meta: sled::Tree,
    durability: Durability,
    // Declared last so that it is dropped last, because it holds the lock on the folder.
    db: sled::Db,
}

impl Sled {
    fn apply(&self, change: Change<'_>) -> io::Result<()> {
        match change {
            Change::SetEntry { index, record } => {
                self.log.insert(keys::log(index), record)?;
            }
            Change::Truncate { from } => {
                // Remove from the end, so that a crash leaves no gap.
                while let Some((key, _)) = self.log.last()?
                    && index_of(&key)? >= from
                {
                    self.log.remove(key)?;
                }
            }
            Change::SetMeta { key, value } => {
                self.meta.insert(key, value)?;
            }
            Change::RemoveMeta { key } => {
                self.meta.remove(key)?;
            }
        }
        Ok(())
    }

    fn sync(&self) -> io::Result<()> {
        self.db.flush()?;
        match self.durability {
            Durability::Power => self.file.sync_data(),
            Durability::Process => Ok(()),
        }
    }
}

/// The open database: sled, with the journal in front of it.
pub(crate) struct Database {
    journal: Journal,
    /// Changes in the journal that sled does not have yet.
    behind: Vec<u8>,
    sled: Sled,
}

impl Database {
    fn open(dir: &Path, sled: Sled) -> Result<Self, journal::Error> {
        let first = sled.meta.get(keys::JOURNAL).map_err(io::Error::from)?;
        let first = first.and_then(|number| keys::log_index(&number));
        // Create a journal only for a new database. If sled already refers to a journal, a missing
        // file means lost commits, so it must be an error.
        if first.is_none() {
            Journal::create(dir, sled.durability == Durability::Power)?;
        }
        let journal = Journal::open(dir, first.unwrap_or(0), |change| sled.apply(change))?;
        let mut database = Self {
            journal,
            behind: Vec::new(),
            sled,
        };
        database.restart_journal()?;
        Ok(database)
    }

    /// Applies the pending changes to sled.
    fn catch_up(&mut self) -> io::Result<()> {
        let behind = std::mem::take(&mut self.behind);
        let mut rest = &behind[..];
        while let Some(change) = journal::read(&mut rest) {
            self.sled.apply(change)?;
        }
        Ok(())
    }

    /// Syncs sled, and then restarts the journal from its beginning.
    fn restart_journal(&mut self) -> io::Result<()> {
        self.catch_up()?;
        let number = keys::log(self.journal.number());
        self.sled.meta.insert(keys::JOURNAL, &number)?;
        self.sled.sync()?;
        self.journal.rewind();
        Ok(())
    }
}

impl Disk for Database {
    fn get_meta(&self, key: &[u8]) -> io::Result<Option<Vec<u8>>> {
        Ok(self.sled.meta.get(key)?.map(|value| value.to_vec()))
    }

    fn set_meta(&mut self, key: &[u8], value: &[u8]) -> io::Result<()> {
        self.journal.add(Change::SetMeta { key, value });
        Ok(())
    }

    fn remove_meta(&mut self, key: &[u8]) -> io::Result<()> {
        self.journal.add(Change::RemoveMeta { key });
        Ok(())
    }

    fn set_entry(&mut self, index: u64, record: &[u8]) -> io::Result<()> {
        self.journal.add(Change::SetEntry { index, record });
        Ok(())
    }

    fn truncate(&mut self, from: u64) -> io::Result<()> {
        self.journal.add(Change::Truncate { from });
        Ok(())
    }

    fn entries_from(&self, index: u64) -> Box<dyn Iterator<Item = io::Result<Record>> + '_> {
        let records = self.sled.log.range(keys::log(index)..);
        Box::new(records.map(|item| {
            let (key, record) = item?;
            Ok((index_of(&key)?, record.to_vec()))
        }))
    }

    fn commit(&mut self) -> io::Result<()> {
        self.catch_up()?;
        if !self.journal.has_room() {
            self.restart_journal()?;
        }
        let durable = self.sled.durability == Durability::Power;
        self.behind = self.journal.commit(durable)?;
        Ok(())
    }

    fn tidy(&mut self, purged: Option<u64>, most: usize) -> io::Result<bool> {
        self.catch_up()?;
        let Some(purged) = purged else {
            return Ok(false);
        };
        for _ in 0..most {
            match self.sled.log.first()? {
                Some((key, _)) if index_of(&key)? <= purged => self.sled.log.remove(key)?,
                _ => return Ok(false),
            };
        }
        Ok(true)
    }
}

fn index_of(key: &[u8]) -> io::Result<u64> {
    keys::log_index(key).ok_or_else(|| {
        io::Error::new(
            io::ErrorKind::InvalidData,
            format!("{key:?} is not a log index"),
        )
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn open(dir: &Path) -> Database {
        open_database(dir, Durability::Power).expect("opens")
    }

    fn entries(database: &Database) -> Vec<Record> {
        let entries = database.entries_from(0);
        entries.map(|entry| entry.expect("readable")).collect()
    }

    #[test]
    fn changes_not_synced_by_sled_are_recovered_from_the_journal() {
        let dir = tempfile::tempdir().expect("a folder");
        let copy = tempfile::tempdir().expect("a folder");
        let mut database = open(dir.path());
        let record = vec![7; 60_000];
        // Write more than fits into the journal, so that it restarts along the way.
        for index in 0..600 {
            database.set_entry(index, &record).expect("writable");
            database
                .set_meta(b"reaches", &keys::log(index))
                .expect("writable");
            database.commit().expect("writable");
            if index >= 20 {
                database.tidy(Some(index - 20), 256).expect("writable");
            }
        }
        database.truncate(598).expect("writable");
        database.commit().expect("writable");
        // Copy the files as a power failure would leave them.
        for name in ["db", "conf", journal::NAME] {
            fs::copy(dir.path().join(name), copy.path().join(name)).expect("there");
        }
        fs::create_dir(copy.path().join("blobs")).expect("new");
        let database = open(copy.path());
        let found = entries(&database);
        let indexes: Vec<u64> = found.iter().map(|(index, _)| *index).collect();
        assert!(
            indexes.ends_with(&(580..598).collect::<Vec<_>>()),
            "{indexes:?}"
        );
        let reaches = database.get_meta(b"reaches").expect("readable");
        assert_eq!(reaches, Some(keys::log(599).to_vec()));
    }

    #[test]
    fn an_unfinished_sled_snapshot_is_removed_at_start() {
        let dir = tempfile::tempdir().expect("a folder");
        let mut database = open(dir.path());
        database.set_entry(0, &[7; 100]).expect("writable");
        database.commit().expect("writable");
        drop(database);
        let leftover = dir.path().join("snap.0000000000FFFFFF.generating");
        fs::write(&leftover, b"half a snapshot").expect("writable");
        let database = open(dir.path());
        assert!(!leftover.exists());
        assert_eq!(entries(&database), [(0, vec![7; 100])]);
    }

    #[test]
    fn a_blob_file_stops_the_start() {
        let dir = tempfile::tempdir().expect("a folder");
        drop(open(dir.path()));
        fs::write(dir.path().join("blobs").join("123"), b"page").expect("writable");
        let error = open_database(dir.path(), Durability::Power)
            .err()
            .expect("refused");
        assert!(matches!(error, OpenError::Damaged { .. }), "{error}");
    }
}
