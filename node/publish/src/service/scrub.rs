//! Finds published videos whose files are gone from the origin, and renders them again.
//!
//! Each step checks a few videos, with one request per generation. It also checks every file of one
//! of those videos, a different one in each pass.
//!
//! A video that returns from the trash is checked in the next step, because nothing repairs its
//! files while it is in the trash, not even the replacement of a lost origin.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use catalog::Catalog;
use catalog::render::generation::{Generation, Stage};
use protocol::id::{GenerationId, VideoId};
use tokio::sync::watch;
use tokio::time::{Instant, sleep};
use tracing::warn;

use super::{Context, Error};
use crate::missing::{self, is_missing, is_replaceable};

/// Time between two steps, and the number of videos in one.
const STEP_EVERY: Duration = Duration::from_secs(10);
const BATCH: usize = 32;

/// Time between two passes over the library.
const PASS_PAUSE: Duration = Duration::from_mins(5);

/// Files count as lost if they are still missing after this time.
const CONFIRM_AFTER: Duration = Duration::from_secs(30);

/// The scrub pauses while this many of its renders are unfinished, so that a large loss doesn't
/// fill the queue. A render counts for a limited time, because it may have failed.
const RENDERS_MAX: usize = 16;
const RENDER_COUNTS_FOR: Duration = Duration::from_hours(1);

/// Generations to check, and whether to check all their files.
type Batch = Vec<(Arc<Generation>, bool)>;

#[derive(Debug, Default)]
pub(super) struct Scrub {
    /// The last video that this pass has checked.
    after: Option<VideoId>,
    passes: usize,
    /// When the pause before the next pass ends.
    paused_until: Option<Instant>,
    /// The videos that have been in the trash since their last check.
    trashed: BTreeSet<VideoId>,
    /// The unfinished renders, and when they were queued.
    renders: BTreeMap<GenerationId, Instant>,
}

impl Scrub {
    /// Checks the origin while `is_ours` is true, if that is this node's task. Never returns.
    pub(super) async fn run(mut self, context: &Context, is_ours: watch::Receiver<bool>) {
        loop {
            sleep(STEP_EVERY).await;
            if !context.is_writer() {
                continue;
            }
            context.catalog.read(|it| self.record_trash(it));

            let can_check = context.can_change(&is_ours);
            // A move checks all files itself.
            let is_moving = context.catalog.read(|it| it.origin().moving.is_some());
            if !can_check || is_moving || self.is_busy(context) {
                continue;
            }
            let Some(batch) = context.catalog.read(|it| self.next_batch(it)) else {
                continue;
            };

            let checked = Box::pin(self.check(context, batch)).await;
            if let Err(error) = &checked {
                warn!(%error, "cannot check for files missing from the origin");
            }
            health::report("scrub of the origin", checked);
        }
    }

    fn is_busy(&mut self, context: &Context) -> bool {
        context.catalog.read(|catalog| {
            self.renders.retain(|id, at| {
                let stage = catalog.generation(*id).map(|generation| generation.stage);
                stage == Some(Stage::Building) && at.elapsed() < RENDER_COUNTS_FOR
            });
        });
        self.renders.len() >= RENDERS_MAX
    }

    /// After an error, the videos of `batch` are left to the next pass.
    pub(super) async fn check(&mut self, context: &Context, batch: Batch) -> Result<(), Error> {
        let mut suspects = Vec::new();
        for (generation, is_thorough) in batch {
            if is_missing(&context.origin, &generation, is_thorough).await? {
                suspects.push(generation);
            }
        }
        if suspects.is_empty() {
            return Ok(());
        }
        // An unmounted folder looks empty, so each result counts only if the marker is still there.
        context.confirm_mounted().await?;
        sleep(CONFIRM_AFTER).await;
        for generation in suspects {
            if is_missing(&context.origin, &generation, true).await? {
                context.confirm_mounted().await?;
                self.render_again(context, &generation).await?;
            }
        }
        Ok(())
    }

    fn record_trash(&mut self, catalog: &Catalog) {
        self.trashed.extend(catalog.trash().map(|it| it.video.id));
    }

    /// The restored videos and the next ones of the pass; `None` if there is nothing to do.
    pub(super) fn next_batch(&mut self, catalog: &Catalog) -> Option<Batch> {
        let mut batch = self.take_restored(catalog);
        if self.paused_until.is_some_and(|end| Instant::now() < end) {
            return Some(batch).filter(|batch| !batch.is_empty());
        }

        batch.extend(self.advance(catalog));
        Some(batch)
    }

    fn take_restored(&mut self, catalog: &Catalog) -> Batch {
        // Forget the permanently deleted videos.
        self.trashed
            .retain(|video| catalog.trashed(*video).is_some() || catalog.video(*video).is_some());

        let restored = self
            .trashed
            .iter()
            .filter(|video| catalog.video(**video).is_some());
        let restored: Vec<VideoId> = restored.take(BATCH).copied().collect();
        self.trashed.retain(|video| !restored.contains(video));

        restored
            .into_iter()
            .flat_map(|video| batch_of(catalog, video, false))
            .collect()
    }

    /// Advances the pass by some videos.
    fn advance(&mut self, catalog: &Catalog) -> Batch {
        let videos = catalog.videos_after(self.after).take(BATCH);
        let videos: Vec<VideoId> = videos.map(|video| video.id).collect();
        let mut batch = Vec::new();
        for (index, video) in videos.iter().enumerate() {
            let is_thorough = index == self.passes % videos.len();
            batch.extend(batch_of(catalog, *video, is_thorough));
        }
        self.after = videos.get(BATCH - 1).copied();
        if self.after.is_none() {
            self.passes += 1;
            self.paused_until = Some(Instant::now() + PASS_PAUSE);
        }
        batch
    }

    async fn render_again(
        &mut self,
        context: &Context,
        generation: &Generation,
    ) -> Result<(), Error> {
        let Context {
            catalog, origin, ..
        } = context;
        catalog.linearize().await?;

        let renditions = context.renditions.as_ref();
        let is_lost = missing::recover(catalog, origin, renditions, generation, &|_| {}).await?;
        if is_lost && catalog.read(|all| is_replaceable(all, generation)) {
            self.renders.insert(generation.id, Instant::now());
        }
        Ok(())
    }
}

fn batch_of(catalog: &Catalog, video: VideoId, is_thorough: bool) -> Batch {
    let generations = catalog.generations_of_video(video);
    let generations = generations.filter(|it| it.stage == Stage::Published && !it.is_on_demand());
    generations
        .map(|it| (Arc::clone(it), is_thorough))
        .collect()
}

#[cfg(test)]
mod tests {
    use catalog::Command;
    use catalog::access::caller::Caller;
    use catalog::library::trash::TrashCommand;
    use node_storage::origin::Origin;

    use super::*;
    use crate::{Service, fixture};

    #[tokio::test]
    async fn a_restored_video_is_checked_once_without_waiting_for_the_next_pass() {
        let folder = tempfile::tempdir().unwrap();
        let outbox = folder.path().join("outbox");
        let catalog = fixture::cluster(folder.path()).await;
        let (video, generation) = fixture::probed(&catalog, 1, "a.mov", b"a").await;
        fixture::render(&catalog, video, &outbox).await;

        let url = format!("file://{}", folder.path().join("origin").display());
        let origin = Origin::open(&url, folder.path()).unwrap().unverified();
        let mut service = Service::new(fixture::options(&outbox), catalog.clone(), origin);
        for _ in 0..4 {
            service.reconcile().await;
        }

        let mut scrub = Scrub::default();
        let mut step = || {
            let batch = catalog.read(|it| {
                scrub.record_trash(it);
                scrub.next_batch(it)
            });
            batch.map(|batch| batch.iter().map(|(it, _)| it.id).collect::<Vec<_>>())
        };
        let change = |command| catalog.propose(Caller::Node, Command::Trash(command));
        assert_eq!(step(), Some(vec![generation]));

        change(TrashCommand::Put { video }).await.unwrap();
        assert_eq!(step(), None);

        change(TrashCommand::Restore { video }).await.unwrap();
        assert_eq!(step(), Some(vec![generation]));
        assert_eq!(step(), None);
    }
}
