//! Fetches renditions in advance and second copies, and removes unneeded local files.
//!
//! One loop compares the store with the catalogue, video by video, and another works through the
//! resulting queue. Files are removed only on an up-to-date replica.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::sync::Arc;
use std::time::Duration;

use catalog::Effect;
use catalog::render::generation::{Generation, Stage};
use coordinator::raft;
use node_base::runtime::{blocking, now};
use parking_lot::Mutex;
use protocol::cluster::rendition::ReadFile;
use protocol::id::{BlobHash, GenerationId, NodeId, VideoId};
use protocol::time::Timestamp;
use tokio::sync::broadcast::{self, error::TryRecvError};
use tokio::time::{Instant, sleep};
use tokio_util::sync::CancellationToken;
use tracing::{debug, info, warn};

use super::fetch::{self, Fetch};
use super::placement::{self, Duty, Rule};
use super::{Renditions, SecondCopies, size_bytes};
use crate::bandwidth::{Class, Link, Queue};
use crate::origin;

/// Interval between checks, and the delay after a failed fetch.
const PAUSE: Duration = Duration::from_secs(1);
/// Maximum number of videos in one check. Reading the catalogue blocks a thread.
const BATCH: usize = 2_000;
/// Interval between full scans. Installing a snapshot, and another node finishing its copy, cause no
/// events.
const FULL_SCAN_EVERY: Duration = Duration::from_mins(30);
/// Delay before a video is fetched again after a failure that concerns only that video.
const RETRY_AFTER: Duration = Duration::from_mins(5);

/// The service. It runs on voters and learners.
#[derive(Debug)]
pub struct Service {
    renditions: Renditions,
    /// The replica, without pending items.
    catalog: raft::Handle,
    origin: origin::Handle,
    link: Link,
    reserve_bytes: u64,
    began: Timestamp,
    state: Mutex<State>,
}

#[derive(Debug, Default)]
struct State {
    /// The rule of the current scan. If it changes, the scan restarts.
    rule: Rule,
    /// When the last full scan began; `None` if one is due.
    scanned_at: Option<Instant>,
    scan: Scan,
    /// The videos to compare with the catalogue.
    unchecked: BTreeSet<VideoId>,
    /// The generations to fetch, by video.
    queue: BTreeMap<VideoId, Vec<Missing>>,
    /// The size of this node's second copies, by video.
    second_copies: BTreeMap<VideoId, u64>,
    second_copies_bytes: u64,
}

/// A generation that this node has to fetch.
#[derive(Debug, Clone, Copy)]
struct Missing {
    generation: GenerationId,
    left_bytes: u64,
    is_second_copy: bool,
}

/// What this node does with a published generation. A later variant overrides an earlier one.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Action {
    /// Another node has a complete copy.
    Surplus,
    /// Any files stay until another node's copy is complete.
    Wait,
    Complete,
    Fetch,
}

#[derive(Debug, Clone, Copy, Default)]
enum Scan {
    /// The scan continues after this video, or starts at the first one for `None`.
    After(Option<VideoId>),
    #[default]
    Done,
}

impl Service {
    pub fn new(
        renditions: Renditions,
        origin: &origin::Handle,
        link: Link,
        reserve_bytes: u64,
    ) -> Self {
        Self {
            catalog: renditions.catalog.without_local_view(),
            renditions,
            origin: origin.as_class(Class::Proxy),
            link,
            reserve_bytes,
            began: now(),
            state: Mutex::default(),
        }
    }

    pub async fn run(self, shutdown: CancellationToken) {
        let loops = futures::future::join(
            Box::pin(self.keep_checking()),
            Box::pin(self.keep_fetching()),
        );
        shutdown.run_until_cancelled(loops).await;
    }

    async fn keep_checking(&self) {
        let mut effects = self.catalog.effects();
        loop {
            sleep(PAUSE).await;
            self.record_changes(&mut effects);
            let checked = self.check().await;
            if let Err(error) = &checked {
                warn!(%error, "cannot read the folder of local renditions");
            }
            health::report("local renditions", checked);
            self.report_sizes();
        }
    }

    fn report_sizes(&self) {
        let state = self.state.lock();
        let left_bytes = |counts: fn(&&Missing) -> bool| {
            let missing = state.queue.values().flatten().filter(counts);
            missing.map(|missing| missing.left_bytes).sum()
        };

        let is_remote = self.link.origin_is_remote();
        let backlog_bytes = if is_remote { left_bytes(|_| true) } else { 0 };
        self.link.set_backlog(Queue::RenditionsIn, backlog_bytes);
        self.renditions.second_copies.send_replace(SecondCopies {
            stored_bytes: state.second_copies_bytes,
            missing_bytes: left_bytes(|missing| missing.is_second_copy),
        });
    }

    fn record_changes(&self, effects: &mut broadcast::Receiver<Effect>) {
        loop {
            match effects.try_recv() {
                Ok(Effect::VideoChanged(video) | Effect::VideoDeleted { video, .. }) => {
                    self.state.lock().unchecked.insert(video);
                }
                Ok(Effect::GenerationChanged(id)) => {
                    let video = self.catalog.read(|it| Some(it.generation(id)?.video));
                    self.state.lock().unchecked.extend(video);
                }
                Ok(_) => {}
                // A scan in progress continues, or a busy cluster would never let it finish.
                Err(TryRecvError::Lagged(_)) => self.state.lock().scanned_at = None,
                Err(TryRecvError::Empty | TryRecvError::Closed) => return,
            }
        }
    }

    /// Compares the next batch of videos with the catalogue.
    async fn check(&self) -> io::Result<()> {
        if self.catalog.is_disconnected() {
            return Ok(());
        }
        self.scan().await?;
        let videos: Vec<VideoId> = {
            let mut state = self.state.lock();
            let next = std::iter::from_fn(|| state.unchecked.pop_last());
            next.take(BATCH).collect()
        };
        if videos.is_empty() {
            return Ok(());
        }
        let store = self.renditions.store.clone();
        let list = move |video| Ok::<_, io::Error>((video, store.generations(video)?));
        let stored = blocking(move || videos.into_iter().map(list).collect::<io::Result<Vec<_>>>());
        // The order matters. An item is pending before it has files, and until the catalogue has its
        // generation.
        let stored = stored.await?.into_iter();
        let pending = self.catalog.pending().videos();
        let (mut later, mut due): (Vec<_>, Vec<_>) =
            stored.partition(|(video, _)| pending.contains(video));
        let has_files = due.iter().any(|(_, stored)| !stored.is_empty());
        if has_files && self.catalog.linearize().await.is_err() {
            later.append(&mut due);
        }
        self.state
            .lock()
            .unchecked
            .extend(later.into_iter().map(|(video, _)| video));
        let rule = self.rule();
        for (video, stored) in due {
            self.check_video(&rule, video, &stored).await;
        }
        Ok(())
    }

    /// Starts a full scan if one is due, and adds the next batch of its videos to `unchecked`.
    async fn scan(&self) -> io::Result<()> {
        let rule = self.rule();
        let is_due = {
            let state = self.state.lock();
            let is_old = state
                .scanned_at
                .is_none_or(|at| at.elapsed() >= FULL_SCAN_EVERY);
            rule != state.rule || (is_old && matches!(state.scan, Scan::Done))
        };
        if is_due {
            let store = self.renditions.store.clone();
            let stored = blocking(move || store.videos()).await?;
            let state = &mut *self.state.lock();
            state.unchecked.extend(stored);
            state.unchecked.extend(state.queue.keys());
            state.unchecked.extend(state.second_copies.keys());
            (state.rule, state.scanned_at) = (rule.clone(), Some(Instant::now()));
            state.scan = Scan::After(None);
        }
        let Scan::After(after) = self.state.lock().scan else {
            return Ok(());
        };
        let count = if rule.concerns_any() { BATCH } else { 0 };
        let batch: Vec<(VideoId, bool)> = self.catalog.read(|catalog| {
            let videos = catalog.videos_after(after).take(count);
            videos
                .map(|video| (video.id, rule.concerns(video.project)))
                .collect()
        });
        let mut state = self.state.lock();
        state.scan = batch
            .last()
            .map_or(Scan::Done, |(last, _)| Scan::After(Some(*last)));
        let needed = batch.into_iter().filter(|(_, is_needed)| *is_needed);
        state.unchecked.extend(needed.map(|(video, _)| video));
        Ok(())
    }

    fn rule(&self) -> Rule {
        let reports = Arc::clone(&self.renditions.statuses.borrow());
        let nodes = (self.catalog.node(), self.renditions.origin_host());
        self.catalog
            .read(|catalog| Rule::of(catalog, nodes, &reports, now(), self.began))
    }

    /// Removes the unneeded generations among `stored`, and queues those that are missing.
    async fn check_video(&self, rule: &Rule, video: VideoId, stored: &[GenerationId]) {
        let me = self.catalog.node();
        let (unneeded, published, mut second_bytes) = self.catalog.read(|catalog| {
            let mut unneeded = stored.to_vec();
            unneeded.retain(|id| !rule.is_useful(catalog, me, video, *id));

            let generations = catalog.generations_of_video(video);
            let published: Vec<(Arc<Generation>, Vec<Duty>)> = generations
                .filter(|generation| generation.stage == Stage::Published)
                .map(|it| (Arc::clone(it), rule.duties(catalog, me, it)))
                .collect();

            let trashed = catalog.generations_in_trash(video);
            let trashed =
                trashed.filter(|it| stored.contains(&it.id) && !unneeded.contains(&it.id));
            let trashed_bytes: u64 = trashed.map(size_bytes).sum();
            (unneeded, published, trashed_bytes)
        });
        for generation in unneeded {
            self.remove(video, generation).await;
        }

        let mut missing = Vec::new();
        for (generation, duties) in published {
            let has_files = stored.contains(&generation.id);
            let mut actions = Vec::new();
            for duty in &duties {
                actions.push((
                    self.action(duty, &generation, has_files).await,
                    duty.is_second_copy,
                ));
            }

            match actions.iter().max() {
                Some(&(Action::Fetch, is_second_copy)) => missing.push(Missing {
                    generation: generation.id,
                    left_bytes: size_bytes(&generation),
                    is_second_copy,
                }),
                Some((Action::Complete, true)) => second_bytes += size_bytes(&generation),
                Some((Action::Surplus, _)) if has_files && !rule.is_moving() => {
                    self.remove(video, generation.id).await;
                }
                _ => {}
            }
        }
        self.state.lock().update(video, missing, second_bytes);
    }

    async fn action(&self, duty: &Duty, generation: &Generation, has_files: bool) -> Action {
        let me = self.catalog.node();
        let is_fetcher = duty.fetcher == Some(me);
        if !has_files && !is_fetcher {
            return Action::Wait;
        }

        let fingerprint = placement::fingerprint(generation);
        let store = &self.renditions.store;
        let folder = store.folder(generation.video, generation.id);
        let is_complete = has_files && blocking(move || folder.is_complete(fingerprint)).await;
        let counts = is_complete && duty.holders.contains(&me);

        // Of two complete copies, only the fetcher's replaces the other, so that one always stays.
        let mut others: Vec<NodeId> = if counts {
            duty.fetcher.into_iter().collect()
        } else {
            duty.holders.iter().copied().collect()
        };
        others.retain(|node| *node != me && self.renditions.is_online(*node));

        if self.is_complete_on(&others, generation, fingerprint).await {
            Action::Surplus
        } else if counts {
            Action::Complete
        } else if is_fetcher {
            Action::Fetch
        } else {
            Action::Wait
        }
    }

    async fn is_complete_on(
        &self,
        nodes: &[NodeId],
        generation: &Generation,
        fingerprint: BlobHash,
    ) -> bool {
        let request = ReadFile {
            key: origin::last_written(generation),
            fingerprint: Some(fingerprint),
            ..ReadFile::default()
        };
        matches!(self.renditions.ask(nodes, &request).await, Ok(Some(_)))
    }

    async fn remove(&self, video: VideoId, generation: GenerationId) {
        let folder = self.renditions.store.folder(video, generation);
        match blocking(move || folder.remove()).await {
            Ok(()) => debug!(%video, %generation, "removed local renditions"),
            Err(error) => warn!(%video, %generation, %error, "cannot remove local renditions"),
        }
    }

    /// Fetches the queued videos, newest first.
    async fn keep_fetching(&self) {
        let mut failed_at: BTreeMap<VideoId, Instant> = BTreeMap::new();
        loop {
            failed_at.retain(|_, at| at.elapsed() < RETRY_AFTER);
            let is_due = |video: &VideoId| !failed_at.contains_key(video);
            let next = self.state.lock().queue.keys().copied().rfind(is_due);
            let Some(video) = next else {
                sleep(PAUSE).await;
                continue;
            };
            let Err(error) = self.fetch(video).await else {
                continue;
            };
            if error.is_outage() {
                debug!(%video, %error, "renditions not fetched yet");
            } else {
                warn!(%video, %error, "cannot fetch rendered files; trying again later");
                failed_at.insert(video, Instant::now());
            }
            sleep(PAUSE).await;
        }
    }

    /// Fetches the missing generations of a queued video, and takes the video off the queue.
    async fn fetch(&self, video: VideoId) -> Result<(), fetch::Error> {
        let missing = self.state.lock().queue.get(&video).cloned();
        for missing in missing.into_iter().flatten() {
            let Some(generation) = self.published(missing.generation) else {
                continue;
            };
            let fetched = self.fetch_generation(&generation).await;

            // An outage of the origin has an alert of its own.
            if missing.is_second_copy && !fetched.as_ref().is_err_and(fetch::Error::is_outage) {
                let result = fetched.as_ref().map_err(|error| anyhow::anyhow!("{error}"));
                health::report("second copies of rendered files", result);
            }
            fetched?;
        }

        let mut state = self.state.lock();
        state.queue.remove(&video);
        // The catalogue may have changed during the fetch.
        state.unchecked.insert(video);
        Ok(())
    }

    fn published(&self, id: GenerationId) -> Option<Arc<Generation>> {
        let generation = self.catalog.read(|catalog| catalog.generation(id).cloned());
        generation.filter(|generation| generation.stage == Stage::Published)
    }

    /// Stops early if the generation is no longer needed.
    async fn fetch_generation(&self, generation: &Arc<Generation>) -> Result<(), fetch::Error> {
        let fetch = Fetch {
            renditions: &self.renditions,
            origin: &self
                .origin
                .relayed()
                .unwrap_or_else(|| self.origin.current()),
            reserve_bytes: self.reserve_bytes,
            generation,
        };

        let mut left_bytes = size_bytes(generation);
        for (unit, state) in &generation.units {
            let totals = placement::totals(*state).unwrap_or_default();
            Box::pin(fetch.unit(*unit, totals)).await?;
            left_bytes -= totals.size_bytes;
            if self.published(generation.id).is_none() || !self.set_left(generation, left_bytes) {
                return Ok(());
            }
        }

        let (folder, complete) = (fetch.folder(), Arc::clone(generation));
        blocking(move || {
            folder.write_playlists(&complete)?;
            folder.mark_complete(placement::fingerprint(&complete))
        })
        .await?;
        info!(video = %generation.video, generation = %generation.id, "renditions stored at this site");
        Ok(())
    }

    /// Updates the backlog, and returns whether the generation is still queued.
    fn set_left(&self, generation: &Generation, left_bytes: u64) -> bool {
        let mut state = self.state.lock();
        let mut queued = state.queue.get_mut(&generation.video).into_iter().flatten();
        let queued = queued.find(|missing| missing.generation == generation.id);
        queued.map(|it| it.left_bytes = left_bytes).is_some()
    }
}

impl State {
    /// Records the result of checking a video.
    fn update(&mut self, video: VideoId, missing: Vec<Missing>, second_bytes: u64) {
        if missing.is_empty() {
            self.queue.remove(&video);
        } else {
            self.queue.insert(video, missing);
        }

        self.second_copies_bytes -= self.second_copies.remove(&video).unwrap_or(0);
        if second_bytes > 0 {
            self.second_copies.insert(video, second_bytes);
            self.second_copies_bytes += second_bytes;
        }
    }
}
