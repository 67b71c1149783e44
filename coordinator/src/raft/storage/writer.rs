//! The log's single writer, with group commit.
//!
//! Each turn collects the queued operations, writes them, commits once, and notifies all callers.
//! The writer has a dedicated thread, since a commit blocks. With a simulated disk it is a task.

use std::io;
use std::path::PathBuf;
use std::sync::mpsc::{self, Receiver, SyncSender, TryRecvError};
use std::thread::JoinHandle;

use parking_lot::Mutex;
use tokio::sync::mpsc as tasks;
use tracing::error;

use super::disk::Disk;
use super::{files, keys};

/// Called once the operation is on disk or has failed permanently.
pub(crate) type Done = Box<dyn FnOnce(io::Result<()>) + Send>;

/// Operations of the writer, in the order of arrival.
pub(crate) enum Op {
    Append {
        records: Vec<(u64, Vec<u8>)>,
        /// Id of the newest committed entry, if it has changed. The next start applies the log up
        /// to it.
        committed: Option<Vec<u8>>,
        done: Done,
    },
    Vote {
        record: Vec<u8>,
        done: Done,
    },
    /// Removes `from` and everything after it.
    Truncate {
        from: u64,
        done: Done,
    },
    /// Removes everything up to and including `upto`, in small steps; `record` is its log id.
    Purge {
        upto: u64,
        record: Vec<u8>,
    },
    #[cfg(test)]
    Break,
}

/// Maximum bytes written in one group commit, so that its first operation doesn't wait too long for
/// its callback.
const TURN_MAX_BYTES: usize = 4 << 20;
/// Maximum number of records purged in one group commit. Purging 5,000 takes 19 ms, which would
/// delay a queued vote too long.
const PURGE_PER_TURN: usize = 256;
/// Capacity of the queue. Raft has few writes in flight, and waits if the queue is full.
const QUEUE: usize = 1024;

/// Handle to the writer.
pub(crate) struct Writer {
    queue: Mutex<Option<Queue>>,
    thread: Mutex<Option<JoinHandle<()>>>,
}

#[derive(Clone)]
enum Queue {
    Thread(SyncSender<Op>),
    Task(tasks::UnboundedSender<Op>),
}

impl Queue {
    fn send(&self, op: Op) -> Result<(), Op> {
        match self {
            Self::Thread(queue) => queue.send(op).map_err(|mpsc::SendError(op)| op),
            Self::Task(queue) => queue.send(op).map_err(|tasks::error::SendError(op)| op),
        }
    }
}

/// The folder of the log and the position at which the writer starts.
#[derive(Debug, Clone)]
pub(crate) struct Position {
    pub(crate) dir: PathBuf,
    /// Index of the next record; `None` if the log is new and empty.
    pub(crate) next: Option<u64>,
    /// Records up to this index may be left over from an interrupted purge.
    pub(crate) purging: Option<u64>,
}

impl Writer {
    /// Starts the writer on a thread of its own.
    pub(crate) fn start(disk: Box<dyn Disk>, position: Position) -> io::Result<Self> {
        let (queue, ops) = mpsc::sync_channel(QUEUE);
        let state = State::new(disk, position);
        let thread = std::thread::Builder::new()
            .name("raft-log".to_owned())
            .spawn(move || state.run(&ops))?;
        Ok(Self {
            queue: Mutex::new(Some(Queue::Thread(queue))),
            thread: Mutex::new(Some(thread)),
        })
    }

    /// Starts the writer as a task of the current runtime. The disk determines how long a commit
    /// takes.
    pub(crate) fn start_task(disk: Box<dyn Disk>, position: Position) -> Self {
        // Unbounded, because nothing may block here; Raft itself limits the number of operations.
        let (queue, ops) = tasks::unbounded_channel();
        let state = State::new(disk, position);
        tokio::spawn(state.run_as_task(ops));
        Self {
            queue: Mutex::new(Some(Queue::Task(queue))),
            thread: Mutex::new(None),
        }
    }

    /// Queues `op`. If the writer has stopped, its `done` receives an error.
    pub(crate) fn send(&self, op: Op) {
        let queue = self.queue.lock().clone();
        let op = match queue {
            Some(queue) => match queue.send(op) {
                Ok(()) => return,
                Err(op) => op,
            },
            None => op,
        };
        if let Some(done) = op.into_done() {
            done(Err(io::Error::other("the log is closed")));
        }
    }

    /// Writes queued operations and releases the folder. Blocks.
    pub(crate) fn close(&self) {
        self.queue.lock().take();
        // Locked until the thread has ended, so that concurrent callers wait for it too.
        let mut thread = self.thread.lock();
        if let Some(Err(_)) = thread.take().map(JoinHandle::join) {
            error!("the log's thread panicked");
        }
    }
}

impl Drop for Writer {
    fn drop(&mut self) {
        self.close();
    }
}

impl Op {
    fn into_done(self) -> Option<Done> {
        match self {
            Self::Append { done, .. } | Self::Vote { done, .. } | Self::Truncate { done, .. } => {
                Some(done)
            }
            Self::Purge { .. } => None,
            #[cfg(test)]
            Self::Break => None,
        }
    }
}

struct State {
    disk: Box<dyn Disk>,
    /// Folder of the log, for error messages.
    dir: PathBuf,
    /// Index that the next record must have.
    next: Option<u64>,
    /// Records up to this index still have to be removed.
    purging: Option<u64>,
    /// The first error. After a failed sync the state of the disk is unknown, so nothing is retried
    /// and nothing more is acknowledged.
    failed: Option<String>,
}

/// The operations of one turn, which are committed together.
#[derive(Default)]
struct Turn {
    done: Vec<Done>,
    bytes: usize,
    /// Whether the turn includes a purge, which forces a commit: entries can be removed only after
    /// the purge record is on disk.
    purges: bool,
}

impl State {
    fn new(disk: Box<dyn Disk>, position: Position) -> Self {
        Self {
            disk,
            dir: position.dir,
            next: position.next,
            purging: position.purging,
            failed: None,
        }
    }

    /// Whether entries remain to be purged. Nothing is purged after a failure, so this then returns
    /// false to keep the writer from spinning until the node stops.
    fn has_work(&self) -> bool {
        self.purging.is_some() && self.failed.is_none()
    }

    async fn run_as_task(mut self, mut ops: tasks::UnboundedReceiver<Op>) {
        loop {
            let first = if self.has_work() {
                match ops.try_recv() {
                    Ok(op) => Some(op),
                    Err(tasks::error::TryRecvError::Empty) => None,
                    Err(tasks::error::TryRecvError::Disconnected) => break,
                }
            } else {
                match ops.recv().await {
                    Some(op) => Some(op),
                    None => break,
                }
            };
            let turn = self.gather(first, || ops.try_recv().ok());
            tokio::time::sleep(self.disk.commit_takes()).await;
            self.finish(turn);
        }
        self.end();
    }

    fn run(mut self, ops: &Receiver<Op>) {
        loop {
            let first = if self.has_work() {
                match ops.try_recv() {
                    Ok(op) => Some(op),
                    Err(TryRecvError::Empty) => None,
                    Err(TryRecvError::Disconnected) => break,
                }
            } else {
                match ops.recv() {
                    Ok(op) => Some(op),
                    Err(_) => break,
                }
            };
            let turn = self.gather(first, || ops.try_recv().ok());
            self.finish(turn);
        }
        self.end();
    }

    fn end(&mut self) {
        if self.failed.is_none()
            && let Err(error) = self.disk.commit()
        {
            error!(%error, "the log could not be closed cleanly");
        }
    }

    /// Writes the queued operations without a commit.
    fn gather(&mut self, first: Option<Op>, mut more: impl FnMut() -> Option<Op>) -> Turn {
        let mut turn = Turn::default();
        let mut next = first;
        while let Some(op) = next {
            self.take(op, &mut turn);
            next = if turn.bytes < TURN_MAX_BYTES {
                more()
            } else {
                None
            };
        }
        turn
    }

    /// Commits, and notifies the callers only afterwards.
    fn finish(&mut self, turn: Turn) {
        if (turn.purges || !turn.done.is_empty())
            && self.failed.is_none()
            && let Err(error) = self.disk.commit()
        {
            self.fail(&error);
        }
        for done in turn.done {
            done(match &self.failed {
                None => Ok(()),
                Some(error) => Err(io::Error::other(error.clone())),
            });
        }
        if self.failed.is_none() {
            match self.disk.tidy(self.purging, PURGE_PER_TURN) {
                Ok(true) => {}
                Ok(false) => self.purging = None,
                Err(error) => self.fail(&error),
            }
        }
    }

    fn take(&mut self, op: Op, turn: &mut Turn) {
        let result = if self.failed.is_none() {
            self.write(&op, turn)
        } else {
            Ok(())
        };
        turn.done.extend(op.into_done());
        if let Err(error) = result {
            self.fail(&error);
        }
    }

    fn write(&mut self, op: &Op, turn: &mut Turn) -> io::Result<()> {
        let disk = &mut self.disk;
        match op {
            Op::Append {
                records, committed, ..
            } => {
                for (index, record) in records {
                    if self.next.is_some_and(|next| next != *index) {
                        return Err(io::Error::other(format!(
                            "entry {index} is out of sequence; the next log index is {:?}",
                            self.next
                        )));
                    }
                    disk.set_entry(*index, record)?;
                    turn.bytes += record.len();
                    self.next = Some(index + 1);
                }
                if let Some((last, _)) = records.last() {
                    disk.set_meta(keys::REACHES, &keys::log(*last))?;
                }
                if let Some(record) = committed {
                    disk.set_meta(keys::COMMITTED, record)?;
                }
            }
            Op::Vote { record, .. } => {
                disk.set_meta(keys::VOTE, record)?;
            }
            Op::Truncate { from, .. } => {
                match from.checked_sub(1) {
                    Some(last) => disk.set_meta(keys::REACHES, &keys::log(last))?,
                    None => disk.remove_meta(keys::REACHES)?,
                }
                disk.truncate(*from)?;
                self.next = Some(*from);
            }
            Op::Purge { upto, record } => {
                disk.set_meta(keys::PURGED, record)?;
                // If a snapshot from the leader is ahead of this log, the log continues after the
                // snapshot.
                if self.next.is_none_or(|next| next <= *upto) {
                    disk.set_meta(keys::REACHES, &keys::log(*upto))?;
                    self.next = Some(upto + 1);
                }
                self.purging = Some(self.purging.map_or(*upto, |before| before.max(*upto)));
                turn.purges = true;
            }
            #[cfg(test)]
            Op::Break => return Err(io::Error::other("broken on purpose")),
        }
        Ok(())
    }

    fn fail(&mut self, error: &io::Error) {
        let error = files::write_error(&self.dir, error);
        error!(%error, "the log cannot be written");
        self.failed.get_or_insert_with(|| error.to_string());
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::super::disk::{Durability, open_database};
    use super::*;

    fn append(writer: &Writer, index: u64) -> Receiver<io::Result<()>> {
        let (sender, receiver) = mpsc::channel();
        writer.send(Op::Append {
            records: vec![(index, vec![7; 100])],
            committed: None,
            done: Box::new(move |result| sender.send(result).expect("the test listens")),
        });
        receiver
    }

    fn writer(dir: &Path) -> Writer {
        let disk = open_database(dir, Durability::Power).expect("new");
        let position = Position {
            dir: dir.to_owned(),
            next: Some(0),
            purging: None,
        };
        Writer::start(Box::new(disk), position).expect("a thread")
    }

    #[test]
    fn nothing_is_acknowledged_after_the_first_error() {
        let dir = tempfile::tempdir().expect("a folder");
        let writer = writer(dir.path());
        assert!(append(&writer, 0).recv().expect("told").is_ok());
        writer.send(Op::Break);
        assert!(append(&writer, 1).recv().expect("told").is_err());
        assert!(append(&writer, 1).recv().expect("told").is_err());
        writer.close();
        assert!(append(&writer, 1).recv().expect("told").is_err());
    }

    #[test]
    fn an_entry_that_leaves_a_gap_is_refused() {
        let dir = tempfile::tempdir().expect("a folder");
        let writer = writer(dir.path());
        assert!(append(&writer, 0).recv().expect("told").is_ok());
        assert!(append(&writer, 2).recv().expect("told").is_err());
    }
}
