//! The disk cache's background work: it makes room, forgets deleted files and fetches playlists.

use std::mem::take;
use std::time::Duration;

use node_base::runtime::blocking;
use tokio::time::sleep;
use tokio_util::sync::CancellationToken;

use super::Edge;
use super::disk_cache::DiskCache;
use crate::bandwidth::Class;
use crate::renditions::Renditions;

/// Interval between checks of the free disk space.
const TRIM_EVERY: Duration = Duration::from_secs(5);

/// Interval between searches for files that the catalogue no longer allows. No reader gets them in
/// the meantime.
const PURGE_EVERY: Duration = Duration::from_secs(30);

const PLAYLISTS_EVERY: Duration = Duration::from_secs(1);

impl Edge {
    /// Looks after the disk cache until `shutdown`.
    pub async fn run(self, shutdown: CancellationToken) {
        let trim = || {
            let disk_tier = self.inner.disk_tier.clone();
            blocking(move || disk_tier.map_or(Ok(()), |cache| cache.trim()))
        };
        let trimming = health::repeat("trimming of the disk cache", TRIM_EVERY, trim);

        let following = async {
            if let Some(disk_tier) = &self.inner.disk_tier {
                tokio::join!(self.keep_purging(disk_tier), self.keep_playlists(disk_tier));
            }
        };
        let all = async { tokio::join!(trimming, following) };
        shutdown.run_until_cancelled(Box::pin(all)).await;
    }

    async fn keep_purging(&self, disk_tier: &DiskCache) {
        loop {
            sleep(PURGE_EVERY).await;
            self.purge(disk_tier).await;
        }
    }

    pub(super) async fn purge(&self, disk_tier: &DiskCache) {
        let renditions = self.renditions.clone();
        let Some(renditions) = renditions.filter(|it| it.knows_all_generations()) else {
            return;
        };

        let disk_tier = disk_tier.clone();
        blocking(move || {
            let mut generations = disk_tier.generations(|_| true);
            generations.retain(|id| !renditions.can_keep(*id));
            disk_tier.remove_generations(&generations);
        })
        .await;
    }

    async fn keep_playlists(&self, disk_tier: &DiskCache) {
        let mut has_resumed = false;
        loop {
            sleep(PLAYLISTS_EVERY).await;
            let renditions = self.renditions.as_deref();
            if !self.is_origin_far() || !renditions.is_some_and(Renditions::knows_all_generations) {
                continue;
            }

            let mut due = take(&mut *self.inner.without_playlists.lock());
            if !std::mem::replace(&mut has_resumed, true) {
                // An earlier process may have stopped before it fetched them.
                due.extend(disk_tier.generations(|name| name.is_link));
            }
            let left = self.as_class(Class::Proxy).fetch_playlists(due).await;
            self.inner.without_playlists.lock().extend(left);
        }
    }
}
