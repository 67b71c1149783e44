//! Pure: collects the candidate videos for a timeline import.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use std::borrow::Cow;
use std::collections::BTreeSet;

use catalog::Catalog;
use catalog::access::users::{LIBRARY_NAME, Permission, Permissions};
use catalog::editing::stringout::timeline::kind_of;
use catalog::library::video::Video;
use media::interchange::Reel;
use media::interchange::read::{Candidate, Cut, Library, NameFilter, Origin, PartStart};
use protocol::id::{ProjectId, VideoId};
use protocol::media::probe::Probe;
use protocol::name::is_same;
use protocol::subclip::Clock;

use crate::editing::error::EditError;
use crate::editing::export::model;
use crate::view::camera_name;

/// The videos that match a file name or reel in the timeline.
pub(crate) struct CandidateVideos {
    /// The video and project of each candidate in `library`, in the same order.
    pub(crate) ids: Vec<(VideoId, ProjectId)>,
    pub(crate) library: Library,
}

impl CandidateVideos {
    /// Collects the videos that match a file name or reel in `cuts` and that the caller can watch.
    /// If `chosen` is set, it is the only candidate, and the caller must
    /// have checked the permission on it.
    pub(super) fn of(
        catalog: &Catalog,
        permissions: &Permissions,
        chosen: Option<VideoId>,
        cuts: &[Cut],
    ) -> Result<Self, EditError> {
        if let Some(id) = chosen {
            let filter = NameFilter::of(cuts);
            let video = catalog.video(id).ok_or(EditError::VideoNotFound(id))?;
            let found = candidate(catalog, video).ok_or(EditError::VideoNotProbed(id))?;
            let parts = parts(catalog, &filter, video);
            let candidates: Vec<Candidate> = std::iter::once(found).chain(parts).collect();
            return Ok(Self {
                ids: vec![(id, video.project); candidates.len()],
                library: Library::of_chosen(candidates),
            });
        }
        let videos = catalog
            .mentioned_videos(&NameFilter::of(cuts).mentions())
            .into_iter();
        let videos =
            videos.filter(|video| catalog.permits(permissions, Permission::Watch, video.project));
        Ok(Self::among(catalog, videos, cuts))
    }

    /// Collects those of `videos` that match a file name or reel in `cuts`.
    pub(super) fn among<'a>(
        catalog: &Catalog,
        videos: impl Iterator<Item = &'a Video>,
        cuts: &[Cut],
    ) -> Self {
        let filter = NameFilter::of(cuts);
        let (mut ids, mut candidates, mut unprobed) = (Vec::new(), Vec::new(), Vec::new());
        for video in videos {
            let renamed = by_camera_name(catalog, &filter, video);
            for part in parts(catalog, &filter, video).into_iter().chain(renamed) {
                ids.push((video.id, video.project));
                candidates.push(part);
            }
            let is_named = filter.has_name(&media_name(video));
            if !is_named && !has_reel(catalog, &filter, video) {
                continue;
            }
            match candidate(catalog, video) {
                Some(found) => {
                    ids.push((video.id, video.project));
                    candidates.push(found);
                }
                None if video.probe.is_none() => unprobed.push(video.filename.clone()),
                None => {}
            }
        }
        Self {
            ids,
            library: Library::new(candidates, unprobed.into_iter()),
        }
    }
}

/// A renamed `video` under the name of its file on its card or on external storage, if the timeline
/// has that name. Delivered proxies and the camera's own files keep it.
fn by_camera_name(catalog: &Catalog, filter: &NameFilter, video: &Video) -> Option<Candidate> {
    let name = &camera_name(video);
    if video.sequence().is_some() || is_same(name, &video.filename) {
        return None;
    }

    let unnamed = Reel::None {
        filename: name.clone(),
        namesake: String::new(),
    };
    if !filter.has_name(name) && !filter.has_reel(name, &unnamed, None) {
        return None;
    }

    let renamed = candidate(catalog, video)?;
    Some(Candidate {
        filename: name.clone(),
        reel: match renamed.reel {
            Reel::None { .. } => unnamed,
            reel @ Reel::OfFile(_) => reel,
        },
        ..renamed
    })
}

/// The later files of a spanned `video` that the timeline names, as a file or as a reel.
fn parts(catalog: &Catalog, filter: &NameFilter, video: &Video) -> Vec<Candidate> {
    let part = |id: &VideoId| {
        let file = catalog.video(*id)?;
        let timing = file.span().timing.as_ref()?;
        let unnamed = Reel::None {
            filename: file.filename.clone(),
            namesake: String::new(),
        };
        if !filter.has_name(&file.filename) && !filter.has_reel(&file.filename, &unnamed, None) {
            return None;
        }
        let (frame, is_exact) = catalog.start_of_part(video, *id)?;
        let whole = candidate(catalog, video)?;
        let start = timing.start_timecode.as_deref().unwrap_or("00:00:00:00");
        Some(Candidate {
            filename: file.filename.clone(),
            reel: match whole.reel {
                Reel::None { .. } => unnamed,
                reel @ Reel::OfFile(_) => reel,
            },
            clock: Clock::starting(whole.clock.rate(), start).ok()?,
            frames: timing.frames.min(whole.frames.saturating_sub(frame)),
            origin: Origin {
                first_file_frames: None,
                part: Some(PartStart { frame, is_exact }),
                // A recording can run past midnight.
                recorded_on: None,
                ..whole.origin
            },
            ..whole
        })
    };
    video.span().parts.iter().filter_map(part).collect()
}

fn has_reel(catalog: &Catalog, filter: &NameFilter, video: &Video) -> bool {
    let reel = video.probe.as_ref().and_then(|probe| probe.reel.clone());
    let reel = reel.map_or_else(
        || Reel::None {
            filename: video.filename.clone(),
            namesake: String::new(),
        },
        Reel::OfFile,
    );
    filter.has_reel(&video.filename, &reel, card(catalog, video))
}

/// The name that NLEs know. The frames of a sequence keep theirs when the video is renamed.
fn media_name(video: &Video) -> Cow<'_, str> {
    match video.sequence() {
        Some(sequence) => sequence.pattern.to_string().into(),
        None => video.filename.as_str().into(),
    }
}

/// Returns `None` if the video has not been probed, or if its frame rate has no timecode.
fn candidate(catalog: &Catalog, video: &Video) -> Option<Candidate> {
    let probe = video.probe.as_deref()?;
    let project = catalog.project(video.project);
    Some(Candidate {
        filename: media_name(video).into_owned(),
        reel: model::reel(catalog, video, probe),
        clock: Clock::of(probe)?.with_first_number(video.first_frame_number()),
        frames: probe.video.frames,
        card: card(catalog, video).map(str::to_owned),
        project: project
            .map_or(LIBRARY_NAME, |project| &project.name)
            .to_owned(),
        origin: origin(catalog, video, probe),
    })
}

fn origin(catalog: &Catalog, video: &Video, probe: &Probe) -> Origin {
    let location = video.in_place.as_deref();
    let paths = video.slots.iter().map(|slot| slot.path.as_str());
    let paths = paths.chain(location.map(|location| location.path.as_str()));
    // The last part of a path is the file name.
    let folders = paths.flat_map(|path| path.rsplit('/').skip(1));
    let cards = video
        .slots
        .iter()
        .filter_map(|slot| catalog.card(slot.card));
    let folders = folders.chain(cards.map(|card| card.name.as_str()));
    let sources = video.sequence().map(|it| &it.folder).into_iter();
    let sources = sources.chain(video.source_folders.iter());
    let sources = sources.flat_map(|it| it.split(['/', '\\']));
    let folders = folders.chain(sources.filter(|name| !name.is_empty()));
    let folders: BTreeSet<&str> = folders.collect();
    let recorded_at = probe.found.recording.at.as_deref();
    Origin {
        video_id: video.id.to_string(),
        kind: kind_of(probe),
        folders: folders.into_iter().map(str::to_owned).collect(),
        fields: (*video.fields).clone(),
        recorded_on: recorded_at.and_then(|at| at.get(..10)).map(str::to_owned),
        is_missing: location.is_some_and(|location| location.missing.is_some()),
        first_file_frames: video.span().timing.as_ref().map(|own| own.frames),
        part: None,
    }
}

fn card<'a>(catalog: &'a Catalog, video: &Video) -> Option<&'a str> {
    let card = catalog.card(video.slots.first()?.card)?;
    Some(&card.name)
}
