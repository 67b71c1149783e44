//! Pure: the originals that a video is rendered from.

use std::collections::BTreeSet;

use protocol::id::VideoId;

use crate::Catalog;
use crate::library::video::Video;
use crate::render::job::{Job, Kind};

impl Catalog {
    /// The files that a video is rendered from: its [`Self::footage`], then its parts.
    pub fn sources<'a>(&'a self, video: &'a Video) -> impl Iterator<Item = &'a Video> {
        self.footage_with(video, &video.span().parts)
    }

    /// The total size of [`Self::sources`].
    pub fn size_of_sources(&self, video: &Video) -> u64 {
        self.sources(video).map(Video::media_bytes).sum()
    }

    /// The frame of `video` at which its file `part` starts, and whether that is exact. It isn't if
    /// frames at a boundary can only be decoded from the joined files.
    pub fn start_of_part(&self, video: &Video, part: VideoId) -> Option<(u64, bool)> {
        if video.is_joined_take() {
            return video.span().parts.contains(&part).then_some((0, true));
        }
        let (mut start, mut total) = (None, 0);
        for file in self.sources(video) {
            if file.id == part {
                start = Some(total);
            }
            total += file.span().timing.as_ref().map_or(0, |own| own.frames);
        }
        Some((start?, total == video.probe.as_deref()?.video.frames))
    }

    /// The files that `job` reads as its video. A probe also reads those that are being joined.
    pub fn inputs_of<'a>(&'a self, job: &Job) -> impl Iterator<Item = &'a Video> + use<'a> {
        let is_probe = job.kind == Kind::Probe;
        let video = self.video(job.video).filter(|_| self.reads_original(job));
        video.into_iter().flat_map(move |video| {
            let span = video.span();
            let is_joining = is_probe && video.is_joining();
            self.footage_with(
                video,
                if is_joining {
                    &span.joining
                } else {
                    &span.parts
                },
            )
        })
    }

    /// Whether `job` reads its video. The gaps and the audio of a string-out don't.
    pub fn reads_original(&self, job: &Job) -> bool {
        self.recipe_of_job(job)
            .is_none_or(|recipe| recipe.content.reads_original())
    }

    fn footage_with<'a>(
        &'a self,
        video: &'a Video,
        parts: &'a [VideoId],
    ) -> impl Iterator<Item = &'a Video> {
        let parts = parts.iter().filter_map(|id| self.video(*id));
        std::iter::once(self.footage(video)).chain(parts.map(AsRef::as_ref))
    }

    /// Adds the parts and packs of `videos`, and removes the parts that a video elsewhere needs. A part can
    /// only move to another project with its video.
    pub(crate) fn with_parts(&self, mut videos: BTreeSet<VideoId>) -> BTreeSet<VideoId> {
        let files = videos.iter().filter_map(|id| self.original(*id));
        let parts: Vec<VideoId> = files.flat_map(|it| it.span().parts.clone()).collect();
        let packs = videos.iter().flat_map(|id| self.packs_of(*id));
        let packs: Vec<VideoId> = packs.map(|pack| pack.id).collect();
        videos.extend(parts.into_iter().chain(packs));
        let can_move = |id: &VideoId| {
            let file = self.video(*id);
            file.is_none_or(|file| {
                file.span().owners.is_subset(&videos)
                    && file
                        .pack()
                        .is_none_or(|pack| videos.contains(&pack.sequence))
            })
        };
        videos.iter().copied().filter(can_move).collect()
    }
}
