//! Runs one step of an offline render, and records its result in the pending item.

use std::path::PathBuf;

use catalog::command::UnitTotals;
use catalog::render::budget::{Footprint, Share};
use catalog::render::optional::is_optional;
use catalog::upload::offline::{File, Item, ItemId, Render};
use coordinator::raft;
use media::verify;
use node_base::runtime::blocking;
use node_storage::blob;
use node_storage::renditions;
use protocol::failure::{Failure, FailureClass};
use protocol::id::{BlobHash, GenerationId, VideoId};
use protocol::job::Unit;
use protocol::worker::{Task, Urgency};
use tracing::{debug, info};

use super::queue::Step;
use crate::local_workers::{Input, LocalWorkers, create_empty, original_missing};
use crate::preview::uploading;
use crate::process::disk_failure;
use crate::task::Resources;
use crate::{outbox, task};

/// The handles that all steps share.
#[derive(Debug)]
pub(super) struct Context {
    /// The local view.
    pub catalog: raft::Handle,
    pub workers: LocalWorkers,
    pub originals: blob::Store,
    pub renditions: renditions::Store,
    pub early: uploading::Handle,
    pub keep_location: bool,
}

/// What decides the budget of a step, besides its footprint.
#[derive(Debug, Clone, Copy)]
pub(super) struct Turn {
    pub share: Share,
    pub has_failed: bool,
}

/// A unit of a video or of a proxy, and the original that it reads.
pub(super) struct Work {
    pub video: VideoId,
    pub generation: GenerationId,
    pub unit: Unit,
    pub blob: Option<BlobHash>,
    pub filename: String,
    pub footprint: Footprint,
}

impl Context {
    /// Runs `step` of `video`, unless its item is gone.
    ///
    /// # Errors
    /// Another attempt may succeed.
    pub(super) async fn run(&self, video: VideoId, step: Step, turn: Turn) -> Result<(), Failure> {
        let id = match step {
            Step::Proxy(proxy) => ItemId::Proxy(proxy),
            Step::Probe | Step::Unit(_) | Step::Playlists => ItemId::File(video),
        };
        match self.catalog.pending().get(id).as_deref() {
            Some(Item::Proxy(proxy)) => self.run_proxy((**proxy).clone(), turn).await,
            Some(Item::File(file)) => self.run_file(file, step, turn).await,
            _ => Ok(()),
        }
    }

    /// A file that can't be rendered is marked as failed.
    async fn run_file(&self, file: &File, step: Step, turn: Turn) -> Result<(), Failure> {
        let result = match (step, &file.render) {
            (Step::Unit(unit), Some(render)) => self.unit(file, render, unit, turn).await,
            (Step::Playlists, Some(render)) => self.playlists(file, render).await,
            _ => self.probe(file).await,
        };
        // Only a lack of resources makes another attempt at an optional unit worthwhile.
        if let (Step::Unit(unit), Err(failure)) = (step, &result)
            && is_optional(unit)
            && matches!(
                failure.class,
                FailureClass::Input | FailureClass::Internal | FailureClass::Verification
            )
        {
            info!(video = %file.video, %unit, code = failure.code.name(), "an optional output is left out");
            let omit = |file: &mut File| {
                if let Some(render) = &mut file.render {
                    render.omitted.push(unit);
                }
            };
            return self.update(file, omit).await;
        }
        match result {
            Err(failure) if failure.class == FailureClass::Input => {
                info!(video = %file.video, code = failure.code.name(), "an offline upload can't be rendered");
                self.update(file, |file| file.failure = Some(failure)).await
            }
            result => result,
        }
    }

    async fn probe(&self, file: &File) -> Result<(), Failure> {
        let path = self.original(file.blob).await?;
        let input = Input {
            path: &path,
            filename: file.filename.clone(),
            parts: None,
        };
        let probe = self.workers.probe(&input, self.keep_location).await?;
        let id = GenerationId::from_uuid(uuid::Uuid::now_v7());
        let render = self
            .catalog
            .read(|view| view.plan_offline(file.video, id, &probe))?;
        self.update(file, |file| {
            file.render.get_or_insert(render);
        })
        .await
    }

    async fn unit(
        &self,
        file: &File,
        render: &Render,
        unit: Unit,
        turn: Turn,
    ) -> Result<(), Failure> {
        let (generation, probe) = (render.generation(), &render.probe);
        let work = Work {
            video: file.video,
            generation: render.generation,
            unit,
            blob: file.blob,
            filename: file.filename.clone(),
            footprint: Footprint::of_unit(&generation, unit, probe, file.size_bytes),
        };
        // As for an assigned job, so that segments can be cut from the piece after the sync.
        let first = if probe.video.random_access {
            Urgency::Prefetch
        } else {
            Urgency::Opening
        };
        let task =
            |resources: &Resources| task::of_unit(probe, &generation, unit, first, resources);

        let totals = Box::pin(self.render(work, turn, &task)).await?;
        self.update(file, |file| {
            if let Some(render) = &mut file.render {
                render.finished.insert(unit, totals);
            }
        })
        .await
    }

    /// Renders and verifies the `task` of `work`, unless it was rendered during the upload, and moves
    /// the result into the local renditions, durably.
    pub(super) async fn render(
        &self,
        work: Work,
        turn: Turn,
        task: &(dyn Fn(&Resources) -> Result<Task, Failure> + Sync),
    ) -> Result<UnitTotals, Failure> {
        // A step that has failed gets fewer threads, in case it ran out of memory.
        let footprint = work.footprint.after_crashes(turn.has_failed.into());
        let admission = self.workers.admit(footprint, turn.share).await;
        let task = task(&admission.resources())?;

        let (video, generation, unit) = (work.video, work.generation, work.unit);
        let scratch = self.workers.folder.join(format!("{generation}-{unit}"));
        let rendered = async {
            let (new, taken) = (scratch.clone(), scratch.clone());
            let created = blocking(move || create_empty(&new)).await;
            created.map_err(|error| disk_failure(&error))?;
            if self.early.take(video, &task, &scratch).await {
                return Ok(blocking(move || verify::unit(&taken, &task)).await?);
            }

            let input = Input {
                path: &self.original(work.blob).await?,
                filename: work.filename,
                parts: None,
            };
            let budget = admission.budget();
            self.workers.render(&input, &scratch, task, budget).await
        };
        let rendered = rendered.await;
        drop(admission);

        let (folder, is_verified) = (self.renditions.folder(video, generation), rendered.is_ok());
        let stored = blocking(move || {
            let stored = is_verified.then(|| folder.add_unit(unit, &scratch));
            if let Err(error) = outbox::remove(&scratch) {
                debug!(%error, "cannot remove the scratch folder");
            }
            stored.transpose()
        });
        let stored = stored.await;

        let totals = outbox::totals(&rendered?);
        stored.map_err(|error| disk_failure(&error))?;
        Ok(totals)
    }

    async fn playlists(&self, file: &File, render: &Render) -> Result<(), Failure> {
        let folder = self.renditions.folder(file.video, render.generation);
        let generation = render.generation();
        let written = blocking(move || folder.write_playlists(&generation)).await;
        written.map_err(|error| disk_failure(&error))?;
        info!(video = %file.video, generation = %render.generation, "video rendered offline");
        self.update(file, |file| {
            if let Some(render) = &mut file.render {
                render.is_complete = true;
            }
        })
        .await
    }

    async fn original(&self, hash: Option<BlobHash>) -> Result<PathBuf, Failure> {
        let store = self.originals.clone();
        let path = blocking(move || store.readable(&hash?)).await;
        // Workers run in a different working directory.
        std::path::absolute(path.ok_or_else(original_missing)?).map_err(|it| disk_failure(&it))
    }

    /// Durably changes the item of `file`, unless it is gone.
    async fn update(&self, file: &File, change: impl FnOnce(&mut File)) -> Result<(), Failure> {
        let pending = self.catalog.pending();
        let updated = pending.update(ItemId::File(file.video), |item| {
            let mut file = item?.as_file()?.clone();
            change(&mut file);
            Some(Item::File(file))
        });
        updated
            .await
            .map(drop)
            .map_err(|error| disk_failure(&error))
    }
}
