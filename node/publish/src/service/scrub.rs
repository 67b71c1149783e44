//! Finds published videos whose files are gone from the origin, and renders them again.
//!
//! Each step checks a few videos, with one request per generation. It also checks every file of one
//! of those videos, a different one in each pass.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use catalog::access::caller::Caller;
use catalog::playback::DeliveryCommand;
use catalog::render::generation::{Generation, Stage};
use catalog::{Catalog, Command};
use coordinator::raft;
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

#[derive(Debug, Default)]
pub(super) struct Scrub {
    /// The last video that this pass has checked.
    after: Option<VideoId>,
    passes: usize,
    /// The unfinished renders, and when they were queued.
    renders: BTreeMap<GenerationId, Instant>,
}

impl Scrub {
    /// Checks the origin while `is_ours` is true, if that is this node's task. Never returns.
    pub(super) async fn run(mut self, context: &Context, is_ours: watch::Receiver<bool>) {
        loop {
            sleep(STEP_EVERY).await;
            let can_check = context.can_change(&is_ours);
            // A move checks all files itself.
            let is_moving = context.catalog.read(|it| it.origin().moving.is_some());
            if !can_check || is_moving || !context.is_writer() || self.is_busy(context) {
                continue;
            }
            let checked = Box::pin(self.step(context)).await;
            if let Err(error) = &checked {
                warn!(%error, "cannot check for files missing from the origin");
            }
            health::report("scrub of the origin", checked);
            if self.after.is_none() {
                sleep(PASS_PAUSE).await;
            }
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

    /// Checks the next videos. After an error, they are left to the next pass.
    pub(super) async fn step(&mut self, context: &Context) -> Result<(), Error> {
        let mut suspects = Vec::new();
        for (generation, is_thorough) in context.catalog.read(|it| self.next_batch(it)) {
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

    /// Advances to the next videos. Returns their generations, and whether to check all files.
    fn next_batch(&mut self, catalog: &Catalog) -> Vec<(Arc<Generation>, bool)> {
        let videos = catalog.videos_after(self.after).take(BATCH);
        let videos: Vec<VideoId> = videos.map(|video| video.id).collect();
        let mut batch = Vec::new();
        for (index, video) in videos.iter().enumerate() {
            let is_thorough = index == self.passes % videos.len();
            let generations = catalog.generations_of_video(*video);
            let generations = generations.filter(|it| is_replaceable(catalog, it));
            batch.extend(generations.map(|it| (Arc::clone(it), is_thorough)));
        }
        self.after = videos.get(BATCH - 1).copied();
        self.passes += usize::from(self.after.is_none());
        batch
    }

    async fn render_again(
        &mut self,
        context: &Context,
        generation: &Generation,
    ) -> Result<(), Error> {
        let (catalog, id) = (&context.catalog, generation.id);
        catalog.linearize().await?;
        let is_unchanged = catalog.read(|catalog| {
            let current = catalog.generation(id);
            current.is_some_and(|it| **it == *generation && is_replaceable(catalog, it))
        });
        let renditions = context.renditions.as_ref();
        if !is_unchanged || missing::restore(&context.origin, renditions, generation).await? {
            return Ok(());
        }
        let lose = DeliveryCommand::LoseGeneration { generation: id };
        match catalog.propose(Caller::Node, Command::Delivery(lose)).await {
            Ok(_) => {
                warn!(video = %generation.video, generation = %id, "the published files of a video are missing, re-rendering it");
                self.renders.insert(id, Instant::now());
            }
            Err(raft::Error::Rejected(_)) => {}
            Err(error) => return Err(error.into()),
        }
        Ok(())
    }
}
