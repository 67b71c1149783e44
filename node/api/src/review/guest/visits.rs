//! Buffers visits to review links and writes them to the catalogue once a minute.
//!
//! Batching prevents a link that is opened thousands of times from flooding the Raft log.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use catalog::Command;
use catalog::access::caller::Caller;
use catalog::review::review_link::{ReviewLinkCommand, Visit};
use coordinator::raft::idempotency::side_step;
use parking_lot::Mutex;
use protocol::id::{GuestId, ReviewLinkId, VideoId};
use protocol::time::Timestamp;
use tokio_util::sync::CancellationToken;
use tracing::debug;

use super::link::Guest;
use crate::error::Error;
use crate::state::Api;

const EVERY: Duration = Duration::from_mins(1);
/// Maximum numbers of visits and of watched videos in one command.
const VISITS_MAX: usize = 200;
const WATCHED_MAX: usize = 1_000;
/// Maximum buffered visits. Further ones are dropped.
const WAITING_MAX: usize = 10_000;

/// Guest activity on this node since the last flush; cheap to clone.
#[derive(Debug, Clone, Default)]
pub(crate) struct Visits(Arc<Mutex<BTreeMap<(ReviewLinkId, GuestId), Visit>>>);

impl Visits {
    pub(crate) fn contains(&self, review_link: ReviewLinkId, guest: GuestId) -> bool {
        let visits = self.0.lock();
        visits.contains_key(&(review_link, guest))
    }

    fn get(&self, review_link: ReviewLinkId, guest: GuestId) -> Option<Visit> {
        let visits = self.0.lock();
        visits.get(&(review_link, guest)).cloned()
    }

    pub(super) fn opened(&self, guest: &Guest, now: Timestamp) {
        self.record(guest, now, |_| {});
    }

    pub(super) fn named(&self, guest: &Guest, name: &str, now: Timestamp) {
        self.record(guest, now, |visit| name.clone_into(&mut visit.name));
    }

    pub(super) fn watched(&self, guest: &Guest, video: VideoId, permille: u16, now: Timestamp) {
        self.record(guest, now, |visit| {
            let known = visit.watched.entry(video).or_default();
            *known = (*known).max(permille);
        });
    }

    fn record(&self, guest: &Guest, now: Timestamp, change: impl FnOnce(&mut Visit)) {
        let mut visits = self.0.lock();
        let key = (guest.review_link.id, guest.id);
        if visits.len() >= WAITING_MAX && !visits.contains_key(&key) {
            return;
        }
        let visit = visits.entry(key).or_insert_with(|| Visit {
            review_link: key.0,
            guest: key.1,
            name: String::new(),
            first_at: now,
            last_at: now,
            watched: BTreeMap::new(),
        });
        visit.last_at = now;
        change(visit);
    }

    /// Passes the buffered visits to `store` in batches. If it returns `false`, the remaining
    /// batches stay buffered.
    async fn flush<F: Future<Output = bool>>(&self, mut store: impl FnMut(Vec<Visit>) -> F) {
        // Count first, so that visits that keep arriving cannot prolong the flush.
        let mut left = self.0.lock().len();
        while left > 0 {
            let batch = self.take();
            left = left.saturating_sub(batch.len());
            if batch.is_empty() || !store(batch).await {
                return;
            }
        }
    }

    /// Takes as many buffered visits as fit in one command.
    fn take(&self) -> Vec<Visit> {
        let mut visits = self.0.lock();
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

/// Flushes visits periodically, and one last time on `shutdown`.
pub(crate) async fn run(api: Api, shutdown: CancellationToken) {
    loop {
        let is_last = tokio::select! {
            () = tokio::time::sleep(EVERY) => false,
            () = shutdown.cancelled() => true,
        };
        // A batch that can't be stored is lost, so keep them all until the majority is back.
        if !api.catalog.is_disconnected() {
            let visits = &api.transient.visits;
            visits.flush(|visits| store(&api, visits)).await;
        }
        if is_last {
            return;
        }
    }
}

/// Writes a guest's first visit immediately, so that the leader knows which link they use.
pub(super) async fn store_first(api: &Api, guest: &Guest) -> Result<(), Error> {
    let (review_link, id) = (guest.review_link.id, guest.id);
    let is_known = api
        .catalog
        .read(|catalog| catalog.visit(review_link, id).is_some());
    if is_known || api.catalog.is_disconnected() {
        return Ok(());
    }
    api.transient.guest_changes.check(guest)?;
    if let Some(visit) = api.transient.visits.get(review_link, id) {
        side_step(store(api, vec![visit])).await;
    }
    Ok(())
}

/// Writes one batch to the catalogue, and returns whether that succeeded.
async fn store(api: &Api, visits: Vec<Visit>) -> bool {
    let visited = Command::ReviewLink(ReviewLinkCommand::Visited { visits });
    let stored = api.catalog.propose(Caller::Node, visited).await;
    if let Err(error) = &stored {
        debug!(%error, "cannot store review link visits");
    }
    stored.is_ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_flush_writes_all_visits_in_batches() {
        let visits = Visits::default();
        let add = |number: u64| {
            let guest = GuestId::derived(Timestamp::from_millis(0), number, 1);
            let visit = Visit {
                review_link: ReviewLinkId::LEAST,
                guest,
                name: String::new(),
                first_at: Timestamp::from_millis(0),
                last_at: Timestamp::from_millis(0),
                watched: BTreeMap::new(),
            };
            visits.0.lock().insert((visit.review_link, guest), visit);
        };
        (0..1_000).for_each(|number| add(number % 700));
        // A failure loses only one batch.
        visits.flush(|_| std::future::ready(false)).await;
        let mut sizes = Vec::new();
        let record = |batch: Vec<Visit>| {
            sizes.push(batch.len());
            std::future::ready(true)
        };
        visits.flush(record).await;
        assert_eq!(sizes, [VISITS_MAX, VISITS_MAX, 100]);
        assert_eq!(visits.take().len(), 0);
    }
}
