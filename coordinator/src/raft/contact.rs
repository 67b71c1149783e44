//! Periodically checks whether this node can reach a majority of the voters.
//!
//! The check is needed because openraft keeps reporting a dead leader until another is elected.

use std::sync::Arc;
use std::time::Duration;

use catalog::Catalog;
use catalog::cluster::node::Role;
use parking_lot::Mutex;
use protocol::time::{Span, Timestamp};
use tokio::time::{Instant, sleep, timeout};
use tracing::{info, warn};

use super::batcher::LEADER_WITHIN;
use super::handle::Handle;
use super::membership;
use super::read_index::{ReadBatcher, applied};

/// Interval between checks.
const EVERY: Duration = Duration::from_secs(1);
/// Interval after a failed check.
const RETRY: Duration = Duration::from_millis(200);
const ANSWER_WITHIN: Duration = Duration::from_secs(1);
/// Grace period after start-up, during which a node counts as in contact.
const STARTS_WITHIN: Duration = Duration::from_secs(30);

/// Result of the checks.
#[derive(Debug, Default)]
pub(super) struct Contact(Mutex<State>);

#[derive(Debug, Default)]
struct State {
    /// When the checks began.
    began: Option<Instant>,
    /// Start time of the last successful check.
    answered: Option<Instant>,
    /// Log index that the local replica must reach to include everything acknowledged before this
    /// node started.
    begins_at: Option<u64>,
    has_caught_up: bool,
    /// Whether the node was disconnected when it last stopped.
    began_in_outage: bool,
}

impl Contact {
    /// Whether this node had contact with a majority and has lost it. An ordinary change of leader
    /// doesn't count, because it only delays proposals.
    pub(super) fn is_lost(&self) -> bool {
        let answered = self.0.lock().answered;
        answered.is_some_and(|at| at.elapsed() >= LEADER_WITHIN)
    }

    /// Records that a majority has confirmed `index` for a check started at `sent_at`.
    fn record_ack(&self, sent_at: Instant, index: u64, applied: Option<u64>) {
        let mut state = self.0.lock();
        state.answered = Some(sent_at);
        let begins_at = *state.begins_at.get_or_insert(index);
        state.has_caught_up |= applied >= Some(begins_at);
    }
}

impl Handle {
    /// Whether this node can make changes, which requires that a majority of the voters follows a
    /// leader, or did until a moment ago. Stays true during an ordinary change of leader.
    pub fn has_majority(&self) -> bool {
        if let Some(remote) = self.remote() {
            return remote.has_heard() && remote.silent_for() < LEADER_WITHIN;
        }
        let Some(consensus) = self.consensus() else {
            return !self.is_disconnected();
        };
        let answered = consensus.contact.0.lock().answered;
        answered.is_some_and(|at| at.elapsed() < LEADER_WITHIN)
    }

    /// Whether this node has a replica, and has been unable to reach a majority for a few seconds
    /// because other voters don't respond. It doesn't read the catalogue.
    pub fn is_disconnected(&self) -> bool {
        let Some(consensus) = self.consensus() else {
            return self.pending().disconnected_since().is_some();
        };
        let last = {
            let state = consensus.contact.0.lock();
            state.answered.or(state.began)
        };
        last.is_some_and(|at| at.elapsed() >= LEADER_WITHIN)
            && !self.is_disk_full()
            && self.has_other_voters()
    }

    /// While this node is disconnected, when it last had a majority. This survives a restart. If the
    /// outage began while the node was stopped, it is the time of the newest log entry.
    pub fn disconnected_since(&self) -> Option<Timestamp> {
        self.is_disconnected().then(|| self.last_contact())
    }

    /// Whether this node can store uploads and sessions while it is disconnected.
    pub fn accepts_offline(&self) -> bool {
        let role = self
            .replica()
            .read(|catalog| catalog.node(self.node()).map(|node| node.role));
        role != Some(Role::Worker) && (self.is_in_memory() || self.has_other_voters())
    }

    fn has_other_voters(&self) -> bool {
        self.consensus().is_some_and(|consensus| {
            let voters = membership::voters(&consensus.raft);
            voters.iter().any(|voter| *voter != self.node())
        })
    }

    /// The latest time at which this node is known to have had a majority.
    fn last_contact(&self) -> Timestamp {
        if let Some(since) = self.pending().disconnected_since() {
            return since;
        }
        let answered = self.consensus().and_then(|it| it.contact.0.lock().answered);
        let Some(answered) = answered else {
            return self.replica().read(Catalog::at);
        };
        let ago_ms = u64::try_from(answered.elapsed().as_millis()).unwrap_or(u64::MAX);
        self.time_of_day() - Span::from_millis(ago_ms)
    }

    /// Stores the start of an outage, and removes it at the end.
    async fn record_outage(&self) {
        let pending = self.pending();
        let is_recorded = pending.disconnected_since().is_some();
        if is_recorded && self.has_majority() {
            info!("this node can reach a majority of the voters again");
            pending.set_disconnected_since(None);
        } else if !is_recorded && let Some(since) = self.disconnected_since() {
            warn!(%since, "this node cannot reach a majority of the voters");
            pending.set_disconnected_since(Some(since));
        } else {
            return;
        }
        if let Err(error) = pending.save_disconnected_since().await {
            warn!(%error, "cannot store the time of the last contact with the cluster");
        }
    }

    /// Whether this node started so recently that it may not have found a running leader yet.
    pub fn has_just_started(&self) -> bool {
        self.consensus().is_some_and(|consensus| {
            let began = consensus.contact.0.lock().began;
            began.is_none_or(|at| at.elapsed() < Duration::from_secs(30))
        })
    }

    /// The time since a majority last confirmed this node's state.
    ///
    /// If there has been no contact since start-up, it counts from [`Self::disconnected_since`].
    pub fn out_of_contact_for(&self) -> Duration {
        if let Some(remote) = self.remote() {
            return remote.silent_for();
        }
        let Some(consensus) = self.consensus() else {
            let since = self.pending().disconnected_since();
            let span = since.map(|since| self.time_of_day().since(since));
            return Duration::from_millis(span.map_or(0, Span::as_millis));
        };
        let (answered, began) = {
            let state = consensus.contact.0.lock();
            (state.answered, state.began)
        };
        if let Some(answered) = answered {
            return answered.elapsed();
        }
        // Allow a grace period after start-up, because the nodes of a cluster that starts all at
        // once need a moment to find each other. A restart during an outage gets none.
        let is_starting = began.is_none_or(|began| began.elapsed() < STARTS_WITHIN);
        if is_starting && self.pending().disconnected_since().is_none() {
            return Duration::ZERO;
        }
        Duration::from_millis(self.time_of_day().since(self.last_contact()).as_millis())
    }

    /// Whether the local replica includes everything acknowledged before this node started.
    pub fn has_caught_up(&self) -> bool {
        if let Some(remote) = self.remote() {
            return remote.has_heard();
        }
        self.consensus()
            .is_none_or(|consensus| consensus.contact.0.lock().has_caught_up)
    }

    /// Whether the replica may lack changes from before this node started, and can be expected to
    /// get them soon. An outage can last for days, so a disconnected node serves what it has.
    pub fn is_catching_up(&self) -> bool {
        let began_in_outage = self
            .consensus()
            .is_some_and(|it| it.contact.0.lock().began_in_outage);
        let is_outage = self.is_disconnected() && (began_in_outage || !self.has_just_started());
        !self.has_caught_up() && !is_outage
    }

    pub(super) async fn watch_contact(&self) {
        let Some(consensus) = self.consensus() else {
            return;
        };
        let reading = ReadBatcher {
            raft: consensus.raft.clone(),
            network: Arc::clone(&consensus.network),
        };
        let began_in_outage = self.pending().disconnected_since().is_some();
        consensus.contact.0.lock().began_in_outage = began_in_outage;
        consensus.contact.0.lock().began = Some(Instant::now());
        loop {
            let sent_at = Instant::now();
            let answer = timeout(ANSWER_WITHIN, reading.index()).await;
            if let Ok(Ok(index)) = answer {
                let contact = &consensus.contact;
                contact.record_ack(sent_at, index, applied(&consensus.raft));
            }
            self.record_outage().await;
            let is_fine = matches!(answer, Ok(Ok(_))) && self.has_caught_up();
            sleep(if is_fine { EVERY } else { RETRY }).await;
        }
    }
}
