//! A pool of warm workers, which have loaded GStreamer and wait for their sandbox policy.
//!
//! Loading takes longer than many tasks, and the first frame of a video has to wait for two workers
//! in a row: a probe and a render.

use std::collections::VecDeque;
use std::sync::Mutex;

use protocol::worker::Urgency;

use super::group::Group;

/// Workers that are kept for the tasks that a user is waiting for: enough for the video and the
/// audio after a seek.
pub(super) const RESERVE: usize = 2;
/// Size of the pool: the reserve, and enough for a probe, the first piece and the first audio.
pub(super) const SPARES: usize = RESERVE + 3;

/// Oldest first, because the newest may still be loading.
#[derive(Debug, Default)]
pub(super) struct Spares(Mutex<VecDeque<Group>>);

impl Spares {
    /// Takes a spare worker that is still alive, if there is one for a task of this urgency.
    pub(super) fn take(&self, urgency: Urgency) -> Option<Group> {
        let mut waiting = self.0.lock().expect("no holder panics");
        // A spare that has exited is reaped when it is dropped.
        waiting.retain(|group| group.has_exited().is_ok_and(|gone| !gone));
        if urgency < Urgency::Opening && waiting.len() <= RESERVE {
            return None;
        }
        waiting.pop_front()
    }

    pub(super) fn add(&self, group: Group) {
        self.0.lock().expect("no holder panics").push_back(group);
    }

    /// Kills all spare workers.
    pub(super) fn clear(&self) {
        self.0.lock().expect("no holder panics").clear();
    }

    pub(super) fn count(&self) -> usize {
        self.0.lock().expect("no holder panics").len()
    }
}

#[cfg(test)]
mod tests {
    use std::process::Stdio;

    use tokio::process::Command;

    use super::super::group::Spawner;
    use super::*;

    #[tokio::test]
    async fn only_urgent_tasks_take_the_reserve() {
        let (spawner, spares) = (Spawner::new().unwrap(), Spares::default());
        for _ in 0..=RESERVE {
            let mut waits = Command::new("cat");
            waits.stdin(Stdio::piped());
            spares.add(spawner.spawn(waits).await.unwrap());
        }
        for (urgency, gets_one) in [
            (Urgency::Background, true),
            (Urgency::Background, false),
            (Urgency::Prefetch, false),
            (Urgency::Opening, true),
            (Urgency::Requested, true),
            (Urgency::Requested, false),
        ] {
            assert_eq!(spares.take(urgency).is_some(), gets_one, "{urgency:?}");
        }
    }
}
