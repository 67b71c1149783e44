//! Pure: lookups of generations and originals.

use std::ops::Bound;
use std::sync::Arc;

use protocol::id::{BlobHash, NodeId, UploadId, VideoId};
use protocol::job::Unit;

use super::Catalog;
use crate::library::video::{Status, Video};
use crate::persistent::Set;
use crate::render::generation::{Generation, Stage, UnitState};

impl Catalog {
    /// Generations in one stage, for example those to publish or to sweep.
    pub fn generations_in(&self, stage: Stage) -> impl Iterator<Item = &Arc<Generation>> {
        let set = self.index.generations.by_stage.get(&stage);
        set.into_iter()
            .flatten()
            .filter_map(|id| self.generations.get(id))
    }

    /// Generations that are being built and have a unit in the origin. A long render queue adds none.
    pub fn growing_generations(&self) -> impl Iterator<Item = &Arc<Generation>> {
        let ids = self.index.generations.growing.iter();
        ids.filter_map(|id| self.generations.get(id))
    }

    /// An evenly spaced sample of at most `most` generations in one stage. It leaves out on-demand
    /// renders, which are a cache and can outnumber the others.
    pub fn sample_of(&self, stage: Stage, most: usize) -> impl Iterator<Item = &Arc<Generation>> {
        let all = move || self.generations_in(stage).filter(|it| !it.is_on_demand());
        all().step_by(all().count().div_ceil(most.max(1)).max(1))
    }

    /// Generations with finished units that only `node` has.
    pub fn generations_rendered_on(&self, node: NodeId) -> impl Iterator<Item = &Arc<Generation>> {
        let ids = self.index.generations.rendered_on(node);
        ids.filter_map(|id| self.generations.get(&id))
    }

    /// Finished units that only `node` has, with the epochs of their attempts.
    pub fn rendered_units_on(
        &self,
        node: NodeId,
    ) -> impl Iterator<Item = (&Arc<Generation>, Unit, u32)> {
        let found = self.generations_rendered_on(node);
        found.flat_map(move |generation| {
            let units = generation.units.iter();
            units.filter_map(move |(&unit, state)| match *state {
                UnitState::Rendered {
                    node: holder,
                    epoch,
                    ..
                } if holder == node => Some((generation, unit, epoch)),
                _ => None,
            })
        })
    }

    /// All generations of one video, retired ones included.
    pub fn generations_of_video(&self, video: VideoId) -> impl Iterator<Item = &Arc<Generation>> {
        let ids = self.index.generations.of_video(video);
        ids.filter_map(|id| self.generations.get(&id))
    }

    /// Number of videos with `blob` as their original; at zero the blob may be deleted.
    pub fn references(&self, blob: &BlobHash) -> usize {
        let in_trash = self.index.trash_by_hash.get(blob);
        self.index.videos.with_hash(*blob).count() + in_trash.map_or(0, Set::len)
    }

    /// Finds a video, even if it is in the trash.
    pub fn original(&self, id: VideoId) -> Option<&Video> {
        let in_trash = || self.trashed(id).map(|trashed| &trashed.video);
        self.video(id).map(AsRef::as_ref).or_else(in_trash)
    }

    /// The videos after `after` in id order, including those in the trash.
    pub fn originals_after(&self, after: Option<VideoId>) -> impl Iterator<Item = &Video> {
        let from = after.map_or(Bound::Unbounded, Bound::Excluded);
        let mut kept = self.videos.range((from, Bound::Unbounded)).peekable();
        let in_trash = self.trash.range((from, Bound::Unbounded));
        let mut in_trash = in_trash.map(|(id, _)| *id).peekable();
        std::iter::from_fn(move || {
            let next = kept.peek().map(|(id, _)| **id);
            match (next, in_trash.peek()) {
                (Some(id), Some(other)) if *other < id => {}
                (Some(_), _) => return kept.next().map(|(_, video)| video.as_ref()),
                (None, _) => {}
            }
            Some(&self.trashed(in_trash.next()?)?.video)
        })
    }

    /// Videos with `blob` as their original, including those in the trash.
    pub fn originals_of_blob(&self, blob: &BlobHash) -> impl Iterator<Item = &Video> {
        let in_trash = self.index.trash_by_hash.get(blob);
        let in_trash = in_trash.into_iter().flatten();
        let in_trash = in_trash.filter_map(|id| Some(&self.trashed(*id)?.video));
        self.videos_of_blob(blob).map(AsRef::as_ref).chain(in_trash)
    }

    /// Videos with `blob` as their original.
    pub fn videos_of_blob(&self, blob: &BlobHash) -> impl Iterator<Item = &Arc<Video>> {
        let ids = self.index.videos.with_hash(*blob);
        ids.filter_map(|id| self.videos.get(&id))
    }

    /// The video that `upload` created or was merged into, even long after the upload is complete.
    pub fn video_of_upload(&self, upload: UploadId) -> Option<&Arc<Video>> {
        let index = &self.index.videos;
        let created = index.by_upload.get(&upload).copied();
        let id = created.or_else(|| index.duplicates.item_of_upload(upload))?;
        self.videos.get(&id)
    }

    /// Number of videos with `status`.
    pub fn count_of_videos(&self, status: Status) -> u64 {
        self.index.videos.by_text.count(status)
    }
}
