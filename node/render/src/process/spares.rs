//! A pool of warm workers, which have loaded GStreamer and wait for their sandbox policy.
//!
//! Loading takes longer than many tasks, and the first frame of a video has to wait for two workers
//! in a row: a probe and a render.

use std::sync::Mutex;

use super::group::Group;

/// Size of the pool: enough for a probe, the first piece, and one job that starts alongside it.
const SPARES: usize = 3;

#[derive(Debug, Default)]
pub(super) struct Spares(Mutex<Vec<Group>>);

impl Spares {
    /// Takes a spare worker that is still alive, if there is one.
    pub(super) fn take(&self) -> Option<Group> {
        let mut waiting = self.0.lock().expect("no holder panics");
        // A spare that has exited is reaped when it is dropped.
        std::iter::from_fn(|| waiting.pop())
            .find(|group| group.has_exited().is_ok_and(|gone| !gone))
    }

    pub(super) fn add(&self, group: Group) {
        self.0.lock().expect("no holder panics").push(group);
    }

    /// Kills all spare workers.
    pub(super) fn clear(&self) {
        self.0.lock().expect("no holder panics").clear();
    }

    /// Number of workers needed to fill the pool.
    pub(super) fn missing(&self) -> usize {
        SPARES.saturating_sub(self.0.lock().expect("no holder panics").len())
    }
}
