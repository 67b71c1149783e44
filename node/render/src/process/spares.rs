//! Workers that are started before there is anything to do: they have loaded GStreamer and wait to
//! be told what they may touch.
//!
//! Loading takes longer than many a task, and who waits for the first picture of a video waits for
//! a probe and for a render.

use std::sync::Mutex;

use super::group::Group;

/// A probe, and the first picture with what begins beside it.
const SPARES: usize = 3;

#[derive(Debug, Default)]
pub(super) struct Spares(Mutex<Vec<Group>>);

impl Spares {
    /// One that still waits, if there is any.
    pub(super) fn take(&self) -> Option<Group> {
        let mut waiting = self.0.lock().expect("no holder panics");
        // One that has ended by itself is reaped as it is dropped.
        std::iter::from_fn(|| waiting.pop())
            .find(|group| group.has_exited().is_ok_and(|gone| !gone))
    }

    pub(super) fn add(&self, group: Group) {
        self.0.lock().expect("no holder panics").push(group);
    }

    /// How many there should be more.
    pub(super) fn missing(&self) -> usize {
        SPARES.saturating_sub(self.0.lock().expect("no holder panics").len())
    }
}
