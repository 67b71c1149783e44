//! Collects who used which link, and writes it into the catalogue once a minute: opening a link a
//! thousand times must not fill the log of the cluster.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use catalog::Command;
use catalog::access::caller::Caller;
use catalog::review::review_link::{ShareCommand, Visit};
use protocol::cluster::format_level::Only;
use protocol::id::{GuestId, ShareId, VideoId};
use protocol::time::Timestamp;
use tokio_util::sync::CancellationToken;
use tracing::debug;

use super::link::Guest;
use crate::state::Api;

const EVERY: Duration = Duration::from_mins(1);
/// Visits and watched videos that one command has room for.
const VISITS_MAX: usize = 200;
const WATCHED_MAX: usize = 1_000;
/// Visits that wait; above it, new ones are dropped.
const WAITING_MAX: usize = 10_000;

/// What guests of this node have done since the last time; cheap to clone.
#[derive(Debug, Clone, Default)]
pub(crate) struct Visits(Arc<Mutex<BTreeMap<(ShareId, GuestId), Visit>>>);

impl Visits {
    pub(super) fn opened(&self, guest: &Guest, now: Timestamp) {
        self.note(guest, now, |_| {});
    }

    pub(super) fn named(&self, guest: &Guest, name: &str, now: Timestamp) {
        self.note(guest, now, |visit| name.clone_into(&mut visit.name));
    }

    pub(super) fn watched(&self, guest: &Guest, video: VideoId, permille: u16, now: Timestamp) {
        self.note(guest, now, |visit| {
            let known = visit.watched.entry(video).or_default();
            *known = (*known).max(permille);
        });
    }

    fn note(&self, guest: &Guest, now: Timestamp, change: impl FnOnce(&mut Visit)) {
        let mut visits = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let key = (guest.share.id, guest.id);
        if visits.len() >= WAITING_MAX && !visits.contains_key(&key) {
            return;
        }
        let visit = visits.entry(key).or_insert_with(|| Visit {
            share: key.0,
            guest: key.1,
            name: String::new(),
            first_at: now,
            last_at: now,
            watched: BTreeMap::new(),
        });
        visit.last_at = now;
        change(visit);
    }

    /// The next visits to write, as many as fit into a command.
    fn take(&self) -> Vec<Visit> {
        let mut visits = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let (mut taken, mut watched) = (Vec::new(), 0);
        while let Some(entry) = visits.first_entry() {
            watched += entry.get().watched.len();
            if taken.len() == VISITS_MAX || (watched > WATCHED_MAX && !taken.is_empty()) {
                break;
            }
            taken.push(entry.remove());
        }
        taken
    }
}

/// Writes visits until `shutdown`, and once more then.
pub(crate) async fn run(api: Api, shutdown: CancellationToken) {
    loop {
        let is_last = tokio::select! {
            () = tokio::time::sleep(EVERY) => false,
            () = shutdown.cancelled() => true,
        };
        let visits = api.visits.take();
        if !visits.is_empty() {
            let visited = Command::Share(Only(ShareCommand::Visited { visits }));
            if let Err(error) = api.catalog.propose(Caller::Node, visited).await {
                debug!(%error, "visits were not stored");
            }
        }
        if is_last {
            return;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_thousand_visits_take_few_commands() {
        let visits = Visits::default();
        let add = |number: u64| {
            let guest = GuestId::derived(Timestamp::from_millis(0), number, 1);
            let visit = Visit {
                share: ShareId::LEAST,
                guest,
                name: String::new(),
                first_at: Timestamp::from_millis(0),
                last_at: Timestamp::from_millis(0),
                watched: BTreeMap::new(),
            };
            visits.0.lock().unwrap().insert((visit.share, guest), visit);
        };
        (0..1_000).for_each(|number| add(number % 300));
        assert_eq!(visits.take().len(), VISITS_MAX);
        assert_eq!(visits.take().len(), 100);
        assert_eq!(visits.take().len(), 0);
    }
}
