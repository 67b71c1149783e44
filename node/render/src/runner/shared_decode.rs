//! Connects a ladder's piece with its companion, whose frames of a proxy the piece's worker encodes too.
//!
//! The two attempts stay independent. The companion waits for a result while the piece runs, and
//! renders its frames itself if none comes.

use std::collections::BTreeMap;
use std::path::Path;
use std::{fs, io};

use catalog::render::budget::Budget;
use parking_lot::Mutex;
use protocol::id::JobId;
use protocol::job::Progress;
use protocol::worker::{FileTask, LadderTask, Task};
use tempfile::TempDir;
use tokio::sync::{mpsc, watch};

use super::attempt::{StopReason, blocking};
use crate::task::AttemptTask;

/// The two ends of each pair, until their attempts take them.
#[derive(Debug, Default)]
pub(super) struct SharedDecodes(Mutex<Ends>);

#[derive(Debug, Default)]
struct Ends {
    orders: BTreeMap<JobId, Order>,
    receipts: BTreeMap<JobId, Receipt>,
}

/// The piece's end: the proxy to encode. Dropping it releases the companion.
#[derive(Debug)]
pub(super) struct Order {
    task: FileTask,
    pub(super) budget: Budget,
    result: mpsc::Sender<TempDir>,
    progress: watch::Sender<Progress>,
}

/// The companion's end.
#[derive(Debug)]
pub(super) struct Receipt {
    result: mpsc::Receiver<TempDir>,
    progress: watch::Receiver<Progress>,
}

impl SharedDecodes {
    /// Pairs `companion` with the job `piece`, which must not have started yet.
    pub(super) fn connect(&self, piece: JobId, companion: &AttemptTask) {
        let Task::File(task) = &companion.task else {
            return;
        };
        // The piece's attempt doesn't fetch these inputs.
        if task.recording.is_some() || task.spec.transcript.is_some() {
            return;
        }

        let (result, progress) = (mpsc::channel(1), watch::channel(Progress::default()));
        let order = Order {
            task: (**task).clone(),
            budget: companion.budget,
            result: result.0,
            progress: progress.0,
        };
        let receipt = Receipt {
            result: result.1,
            progress: progress.1,
        };

        let mut ends = self.0.lock();
        ends.orders.insert(piece, order);
        ends.receipts.insert(companion.job, receipt);
    }

    /// Drops the ends of the jobs that this node no longer has.
    pub(super) fn retain(&self, is_assigned: impl Fn(&JobId) -> bool) {
        let mut ends = self.0.lock();
        ends.orders.retain(|job, _| is_assigned(job));
        ends.receipts.retain(|job, _| is_assigned(job));
    }

    pub(super) fn has_order(&self, piece: JobId) -> bool {
        self.0.lock().orders.contains_key(&piece)
    }

    /// Returns `None` if the piece has no companion, or that has ended already.
    pub(super) fn take_order(&self, piece: JobId) -> Option<Order> {
        let order = self.0.lock().orders.remove(&piece);
        order.filter(|order| !order.result.is_closed())
    }

    pub(super) fn take_receipt(&self, companion: JobId) -> Option<Receipt> {
        self.0.lock().receipts.remove(&companion)
    }
}

impl Order {
    /// Adds the proxy to `ladder`, with the ladder's threads.
    pub(super) fn add_to(&self, ladder: &mut LadderTask) {
        ladder.proxy = Some(Box::new(FileTask {
            threads: ladder.threads,
            ..self.task.clone()
        }));
    }

    pub(super) fn report(&self, progress: Progress) {
        self.progress.send_replace(progress);
    }

    /// Moves the proxy out of the piece's `folder`, and sends it to the companion if there is one.
    pub(super) async fn fulfil(&self, folder: &Path) -> Result<(), StopReason> {
        let folder = folder.to_owned();
        if let Some(result) = blocking(move || take_proxy(&folder)).await? {
            // If the companion was cancelled, this deletes the result.
            drop(self.result.try_send(result));
        }
        Ok(())
    }
}

fn take_proxy(folder: &Path) -> io::Result<Option<TempDir>> {
    let source = folder.join(LadderTask::PROXY_FOLDER);
    // The worker isn't trusted, so this must not follow a link.
    if !fs::symlink_metadata(&source).is_ok_and(|metadata| metadata.is_dir()) {
        return Ok(None);
    }

    let scratch = folder.parent().ok_or(io::ErrorKind::InvalidInput)?;
    let result = TempDir::with_prefix_in("proxy-", scratch)?;
    fs::rename(source, &result)?;
    Ok(Some(result))
}

impl Receipt {
    /// Waits for the piece, and moves the result into the empty `folder`. Returns whether there is one.
    pub(super) async fn wait(
        mut self,
        folder: &Path,
        mut on_progress: impl FnMut(Progress),
    ) -> bool {
        let result = loop {
            tokio::select! {
                result = self.result.recv() => break result,
                Ok(()) = self.progress.changed() => on_progress(*self.progress.borrow()),
            }
        };
        let Some(result) = result else {
            return false;
        };

        let folder = folder.to_owned();
        blocking(move || fs::rename(&result, folder)).await.is_ok()
    }
}
