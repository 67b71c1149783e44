//! Finds out how far each file of a pull is, and what there is to download.

use api_types::editing::pull::{NewPull, PullFileStatus};
use catalog::editing::file::Status;
use catalog::editing::proxy_rule;
use catalog::library::video::Video;
use catalog::render::generation::Generation;
use futures::stream::{self, StreamExt as _, TryStreamExt as _};
use media::archive::paths::Paths;
use protocol::id::{GenerationId, VideoId};
use protocol::media::FrameRange;
use protocol::name::portable_name;
use protocol::preset::Preset;

use super::events::Cause;
use super::names::with_extensions;
use super::originals::camera_files;
use super::plan::{Content, File, Plan};
use crate::editing::file::RenderedFile;
use crate::error::Error;
use crate::library::downloads::frames::{first_number, of_range};
use crate::library::downloads::list::Download;
use crate::library::original;
use crate::library::sequence::frames::Frames;
use crate::state::Api;

/// Number of files that are looked up at the same time.
const PARALLEL: usize = 16;

/// The state of one file of a [`Plan`].
#[derive(Debug)]
pub(super) struct Progress {
    pub(super) status: PullFileStatus,
    pub(super) path: String,
    /// The frames that the file has, or is expected to have.
    pub(super) frames: FrameRange,
    pub(super) size_bytes: u64,
    pub(super) downloads: Vec<Download>,
    /// Why the file has failed.
    pub(super) failure: Option<(Cause, String)>,
    /// The frames in its range whose images an image sequence lacks.
    pub(super) gaps: Vec<u64>,
    /// The original's metadata and tracks that a finished copy doesn't have.
    pub(super) lost_metadata: Vec<String>,
    /// The published movie to replace, because it is missing from the origin or damaged.
    pub(super) lost: Option<GenerationId>,
}

/// The state of each file of `plan`, in the same order.
pub(super) async fn of_all(
    api: &Api,
    request: &NewPull,
    plan: &Plan,
) -> Result<Vec<Progress>, Error> {
    let lookups = plan.files.iter();
    let lookups: Vec<_> = lookups
        .map(|file| of_file(api, request, file, plan.preset.as_ref()))
        .collect();
    stream::iter(lookups).buffered(PARALLEL).try_collect().await
}

async fn of_file(
    api: &Api,
    request: &NewPull,
    file: &File,
    preset: Option<&Preset>,
) -> Result<Progress, Error> {
    let mut progress = Progress {
        status: PullFileStatus::Ready,
        path: file.path.clone(),
        frames: file.whole_gops.unwrap_or(file.frames),
        size_bytes: 0,
        downloads: Vec::new(),
        failure: None,
        gaps: Vec::new(),
        lost_metadata: Vec::new(),
        lost: None,
    };
    let mut paths = with_extensions(&file.path);
    if let Some((path, why)) = paths.find_map(|it| request.failed_downloads.get_key_value(&it)) {
        progress.path.clone_from(path);
        progress.fail(
            Cause::Failed,
            format!("{path} could not be downloaded: {why}"),
        );
        return Ok(progress);
    }

    let found = match &file.content {
        Content::Movie(generation) => {
            let generation = generation.as_deref();
            progress.find_movie(api, file, generation, preset).await
        }
        Content::Frames => progress.find_frames(api, file).await,
        Content::Original(_) => progress.find_original(api, file).await,
        Content::Existing(_) => {
            progress.status = PullFileStatus::Existing;
            Ok(())
        }
    };
    let found = match found {
        Ok(()) => progress.find_gaps(api, file).await,
        failed => failed,
    };

    match found {
        // Only the first request renders a file again, so that a broken origin can't cause a loop.
        Ok(()) if progress.lost.is_some() && request.finished_files.is_some() => {
            let reason = "The pulled file is missing from the origin, or damaged. Repeat the pull to render it again.";
            progress.fail(Cause::Failed, reason.to_owned());
        }
        Ok(()) => {}
        Err(error) if error.is_original_unavailable() => {
            let is_cold = api.catalog.read(|catalog| {
                let files = camera_files(catalog, &file.video);
                catalog.cold_source(&file.video).is_some() || files.iter().any(|it| it.is_cold())
            });
            let cause = if is_cold {
                Cause::Archived
            } else {
                Cause::Unavailable
            };
            progress.fail(cause, error.detail().to_owned());
        }
        // An outage concerns all files, and clients repeat the request.
        Err(error) if error.status().is_server_error() => return Err(error),
        Err(error) => progress.fail(Cause::Failed, error.detail().to_owned()),
    }
    if progress.status == PullFileStatus::Ready {
        progress.size_bytes = progress.downloads.iter().map(|it| it.size_bytes).sum();
    }
    Ok(progress)
}

impl Progress {
    pub(super) const fn is_finished(&self) -> bool {
        matches!(
            self.status,
            PullFileStatus::Ready | PullFileStatus::Existing | PullFileStatus::Failed
        )
    }

    async fn find_movie(
        &mut self,
        api: &Api,
        file: &File,
        generation: Option<&Generation>,
        preset: Option<&Preset>,
    ) -> Result<(), Error> {
        let is_mp4 = file
            .video
            .probe
            .as_ref()
            .is_some_and(|it| it.container == "mp4");
        let extension = if is_mp4 && preset.is_none() {
            "mp4"
        } else {
            "mov"
        };
        self.path = format!("{}.{extension}", file.path);
        self.size_bytes = estimated_bytes(api, &file.video, self.frames, preset);

        let status = |it| api.catalog.read(|all| all.status_of_file(it));
        self.status = match generation.map(|generation| (generation, status(generation))) {
            None | Some((_, Status::Virtual)) => PullFileStatus::Planned,
            Some((_, Status::Queued)) => PullFileStatus::Queued,
            Some((_, Status::Rendering)) => PullFileStatus::Rendering,
            Some((generation, Status::Failed)) => {
                let failure = api.catalog.read(|all| all.failure_of_file(generation.id));
                let reason = failure.map(|failure| crate::view::error(&failure).message);
                self.fail(Cause::Failed, reason.unwrap_or_default());
                return Ok(());
            }
            Some((generation, Status::Ready)) => {
                let movie = match RenderedFile::open(api, generation).await {
                    Err(error) if error.code() == "object_not_found" => {
                        self.status = PullFileStatus::Planned;
                        self.lost = Some(generation.id);
                        return check_sources(api, file).await;
                    }
                    opened => opened?,
                };
                movie.check_readable(api).await?;
                self.path = format!("{}.{}", file.path, movie.extension());
                self.frames = movie.manifest.frames.unwrap_or(self.frames);
                self.lost_metadata.clone_from(&movie.manifest.lost_metadata);
                let url = format!("/api/v1/pulls/files/{}", movie.id);
                self.downloads = vec![Download::rendered(self.path.clone(), movie, url)];
                return Ok(());
            }
        };

        // A job would wait indefinitely for an original that no node can read.
        check_sources(api, file).await
    }

    async fn find_frames(&mut self, api: &Api, file: &File) -> Result<(), Error> {
        (self.frames, self.downloads) =
            of_range(api, file.video.id, file.frames, &file.path).await?;
        Ok(())
    }

    /// A gap in an image sequence makes its file incomplete, also if an earlier pull has saved that,
    /// or if a movie has a held frame in its place.
    async fn find_gaps(&mut self, api: &Api, file: &File) -> Result<(), Error> {
        let Some(sequence) = file.video.sequence() else {
            return Ok(());
        };
        let list = Frames::of(api, file.video.id).await?.list;
        let missing = list.missing(sequence.expected_set().as_ref());
        let first = first_number(api, file.video.id);

        // A shot on twos holds a frame by design. It lacks an image only if that frame is missing.
        let has_image = |index: u64| {
            let number = first.saturating_add_unsigned(index);
            let last_gap = missing[..missing.partition_point(|gap| gap.first <= number)].last();
            let shown = list.up_to(number).last().filter(|it| it.has_file());
            shown.is_some_and(|shown| last_gap.is_none_or(|gap| gap.first < shown.number))
        };
        let indexes = file.frames.start..file.frames.end;
        self.gaps = indexes.filter(|index| !has_image(*index)).collect();
        Ok(())
    }

    async fn find_original(&mut self, api: &Api, file: &File) -> Result<(), Error> {
        let files: Vec<_> = api.catalog.read(|catalog| {
            let files = camera_files(catalog, &file.video).into_iter();
            files.map(|it| (it.id, it.plain_filename())).collect()
        });

        let mut paths = Paths::default();
        for (id, name) in files {
            let found = original::find(api, id).await?;
            let path = format!("{}/{}", file.path, paths.unique(&portable_name(&name)));
            self.downloads.push(Download::original(path, id, &found));
        }
        Ok(())
    }

    fn fail(&mut self, cause: Cause, reason: String) {
        self.status = PullFileStatus::Failed;
        self.failure = Some((cause, reason));
        self.lost = None;
        self.downloads.clear();
        self.size_bytes = 0;
    }
}

async fn check_sources(api: &Api, file: &File) -> Result<(), Error> {
    if file.video.sequence().is_some() {
        return Frames::readable(api, file.video.id).await.map(drop);
    }

    let sources: Vec<VideoId> = api.catalog.read(|catalog| {
        let sources = catalog.sources(&file.video);
        sources.map(|source| source.id).collect()
    });
    for id in sources {
        original::find(api, id).await?;
    }
    Ok(())
}

fn estimated_bytes(api: &Api, video: &Video, frames: FrameRange, preset: Option<&Preset>) -> u64 {
    let Some(probe) = video.probe.as_deref() else {
        return 0;
    };
    let whole = match preset {
        Some(preset) => proxy_rule::size_bytes(preset, probe).unwrap_or(0),
        None => api.catalog.read(|all| all.size_of_sources(video)),
    };

    let share = u128::from(whole) * u128::from(frames.len());
    u64::try_from(share / u128::from(probe.video.frames.max(1))).unwrap_or(u64::MAX)
}
