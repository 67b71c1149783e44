//! Simulated disk in memory that loses unsynced data in a power cut.

use std::collections::BTreeMap;
use std::io;
use std::ops::RangeBounds;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use coordinator::raft::Disk;
use coordinator::raft::storage::disk::Record;
use tokio::time::Instant;

use super::random::Shared;

#[derive(Default, Clone)]
struct Content {
    facts: BTreeMap<Vec<u8>, Vec<u8>>,
    entries: BTreeMap<u64, Vec<u8>>,
}

enum Change {
    Fact(Vec<u8>, Option<Vec<u8>>),
    Entry(u64, Option<Vec<u8>>),
}

impl Content {
    fn take(&mut self, change: &Change) {
        match change {
            Change::Fact(key, Some(value)) => {
                self.facts.insert(key.clone(), value.clone());
            }
            Change::Fact(key, None) => {
                self.facts.remove(key);
            }
            Change::Entry(index, Some(record)) => {
                self.entries.insert(*index, record.clone());
            }
            Change::Entry(index, None) => {
                self.entries.remove(index);
            }
        }
    }
}

#[derive(Default)]
struct State {
    durable: Content,
    /// Changes since the last commit, in order.
    written: Vec<Change>,
    /// Contents as seen by reads.
    view: Content,
    /// Number of times that the disk was opened. Only the process that opened it last can use it.
    opened: u64,
    slow_until: Option<Instant>,
    /// For the control run: the disk acknowledges every commit, but syncs only some.
    lies: bool,
    committed_at: Option<Instant>,
}

impl State {
    fn sync(&mut self) {
        let written = std::mem::take(&mut self.written);
        for change in &written {
            self.durable.take(change);
        }
    }
}

/// The stored data, which outlives the processes that open it.
#[derive(Clone)]
pub struct SimDisk {
    state: Arc<Mutex<State>>,
    shared: Shared,
}

impl SimDisk {
    pub fn new(shared: &Shared, lies: bool) -> Self {
        let state = State {
            lies,
            ..State::default()
        };
        Self {
            state: Arc::new(Mutex::new(state)),
            shared: shared.clone(),
        }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().expect("no panic")
    }

    /// Opens the disk for the next process and detaches the previous one. Syncs, as the real disk
    /// does.
    pub fn open(&self) -> Box<dyn Disk> {
        let mut state = self.state();
        state.opened += 1;
        if !state.lies {
            state.sync();
        }
        Box::new(Opened {
            platter: self.clone(),
            number: state.opened,
        })
    }

    /// Keeps a random prefix of the changes since the last commit. This happens after a power cut,
    /// and also after a kill, since sled buffers writes itself.
    pub fn lose_unsynced(&self) {
        let mut state = self.state();
        state.opened += 1;
        let written = std::mem::take(&mut state.written);
        let kept = self
            .shared
            .chance(|c| c.within(0..written.len() as u64 + 1));
        let kept = usize::try_from(kept).expect("small");
        for change in &written[..kept] {
            state.durable.take(change);
        }
        state.view = state.durable.clone();
        let lost = written.len() - kept;
        drop(state);
        self.shared
            .log_event(&format!("disk kept {kept} and lost {lost}"));
    }

    pub fn slow_down(&self, time: Duration) {
        self.state().slow_until = Some(Instant::now() + time);
    }
}

struct Opened {
    platter: SimDisk,
    number: u64,
}

impl Opened {
    fn state(&self) -> io::Result<MutexGuard<'_, State>> {
        let state = self.platter.state();
        if state.opened == self.number {
            Ok(state)
        } else {
            Err(io::Error::other("the disk is gone"))
        }
    }

    /// Indexes of the entries in `range`; empty if the disk is detached, which the next write
    /// reports.
    fn entries(&self, range: impl RangeBounds<u64>) -> Vec<u64> {
        self.state().map_or_else(
            |_| Vec::new(),
            |state| state.view.entries.range(range).map(|(&i, _)| i).collect(),
        )
    }

    fn write(&self, change: Change) -> io::Result<()> {
        let mut state = self.state()?;
        state.view.take(&change);
        state.written.push(change);
        Ok(())
    }
}

/// Interval between real syncs on a disk that acknowledges unsynced writes.
const LIE: Duration = Duration::from_millis(500);

impl Disk for Opened {
    fn get_meta(&self, key: &[u8]) -> io::Result<Option<Vec<u8>>> {
        Ok(self.state()?.view.facts.get(key).cloned())
    }

    fn set_meta(&mut self, key: &[u8], value: &[u8]) -> io::Result<()> {
        self.write(Change::Fact(key.to_vec(), Some(value.to_vec())))
    }

    fn remove_meta(&mut self, key: &[u8]) -> io::Result<()> {
        self.write(Change::Fact(key.to_vec(), None))
    }

    fn set_entry(&mut self, index: u64, record: &[u8]) -> io::Result<()> {
        self.write(Change::Entry(index, Some(record.to_vec())))
    }

    fn truncate(&mut self, from: u64) -> io::Result<()> {
        // Remove from the end, since a power cut may keep only a prefix of these changes.
        let entries: Vec<u64> = self.entries(from..);
        let mut entries = entries.into_iter().rev();
        entries.try_for_each(|index| self.write(Change::Entry(index, None)))
    }

    fn entries_from(&self, index: u64) -> Box<dyn Iterator<Item = io::Result<Record>> + '_> {
        match self.state() {
            Ok(state) => {
                let records = state.view.entries.range(index..);
                let records: Vec<_> = records.map(|(&i, r)| Ok((i, r.clone()))).collect();
                Box::new(records.into_iter())
            }
            Err(error) => Box::new(std::iter::once(Err(error))),
        }
    }

    fn commit(&mut self) -> io::Result<()> {
        let mut state = self.state()?;
        let now = Instant::now();
        if state.lies && state.committed_at.is_some_and(|at| at + LIE > now) {
            return Ok(());
        }
        state.committed_at = Some(now);
        state.sync();
        Ok(())
    }

    fn tidy(&mut self, purged: Option<u64>, most: usize) -> io::Result<bool> {
        let Some(purged) = purged else {
            return Ok(false);
        };
        let entries = self.entries(..=purged);
        for index in entries.iter().take(most) {
            self.write(Change::Entry(*index, None))?;
        }
        Ok(entries.len() > most)
    }

    fn commit_takes(&mut self) -> Duration {
        let slow = self.platter.state().slow_until;
        if slow.is_some_and(|until| until > Instant::now()) {
            return self.platter.shared.chance(|c| c.millis(50..400));
        }
        self.platter.shared.chance(|c| c.micros(100..3000))
    }
}
