//! Wakes the long poll of a worker when one of its jobs changes.
//!
//! A busy farm changes the catalogue hundreds of times per second. Waking every worker's poll for
//! each change would take the time that Raft's heartbeats need.

use std::collections::BTreeMap;
use std::convert::Infallible;

use catalog::Effect;
use parking_lot::Mutex;
use protocol::id::NodeId;
use tokio::sync::{broadcast, watch};

use crate::raft::handle::Handle;

/// The open long polls on this node.
#[derive(Debug)]
pub(crate) struct Wakers {
    polls: Mutex<BTreeMap<NodeId, Polls>>,
    /// Locked by the one poll that currently reads the effects for all of them.
    effects: tokio::sync::Mutex<broadcast::Receiver<Effect>>,
}

/// The open polls of one worker. It can have several, because it abandons a poll to send a newer
/// one.
#[derive(Debug)]
struct Polls {
    count: usize,
    wake: watch::Sender<()>,
}

/// The registration of one poll, which ends when it is dropped.
#[derive(Debug)]
pub(super) struct Registration<'a> {
    wakers: &'a Wakers,
    node: NodeId,
    pub(super) woken: watch::Receiver<()>,
}

impl Wakers {
    pub(crate) fn new(effects: broadcast::Receiver<Effect>) -> Self {
        Self {
            polls: Mutex::default(),
            effects: tokio::sync::Mutex::new(effects),
        }
    }

    pub(super) fn register(&self, node: NodeId) -> Registration<'_> {
        let mut all = self.polls.lock();
        let polls = all.entry(node).or_insert_with(|| Polls {
            count: 0,
            wake: watch::channel(()).0,
        });
        polls.count += 1;
        Registration {
            wakers: self,
            node,
            woken: polls.wake.subscribe(),
        }
    }

    /// Wakes the workers whose jobs change. Every poll runs this, and when the active one ends, the
    /// next takes over.
    pub(super) async fn dispatch(&self, handle: &Handle) -> Infallible {
        let mut effects = self.effects.lock().await;
        loop {
            // A missed effect only delays an update until the poll's next periodic check.
            let Ok(Effect::JobChanged(id)) = effects.recv().await else {
                continue;
            };
            let nodes = handle.read(|catalog| {
                let job = catalog.job(id)?;
                Some([job.last_node, job.duplicate.map(|duplicate| duplicate.node)])
            });
            for node in nodes.unwrap_or_default().into_iter().flatten() {
                self.wake(node);
            }
        }
    }

    fn wake(&self, node: NodeId) {
        if let Some(polls) = self.polls.lock().get(&node) {
            polls.wake.send_replace(());
        }
    }
}

impl Drop for Registration<'_> {
    fn drop(&mut self) {
        let mut all = self.wakers.polls.lock();
        if let Some(polls) = all.get_mut(&self.node) {
            polls.count -= 1;
            if polls.count == 0 {
                all.remove(&self.node);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_named_worker_is_woken_and_ended_polls_leave_nothing() {
        let wakers = Wakers::new(broadcast::channel(1).1);
        let [old, new, other] = [1, 1, 2].map(|id| wakers.register(NodeId(id)));
        drop(old);
        wakers.wake(NodeId(1));
        assert!(new.woken.has_changed().unwrap());
        assert!(!other.woken.has_changed().unwrap());
        drop((new, other));
        assert!(wakers.polls.lock().is_empty());
    }
}
