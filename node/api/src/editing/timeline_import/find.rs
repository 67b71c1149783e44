//! Pure: collects the candidate videos for a timeline import.

#![deny(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    clippy::iter_over_hash_type
)]

use catalog::Catalog;
use catalog::access::users::{LIBRARY_NAME, Permission, Permissions};
use catalog::library::video::Video;
use media::interchange::Reel;
use media::interchange::read::{Candidate, Cut, Library, NameFilter};
use protocol::id::{ProjectId, VideoId};
use protocol::subclip::Clock;

use crate::editing::error::EditError;
use crate::editing::export::model;

/// The videos that match a file name or reel in the timeline.
pub(crate) struct CandidateVideos {
    /// The video and project of each candidate in `library`, in the same order.
    pub(crate) ids: Vec<(VideoId, ProjectId)>,
    pub(crate) library: Library,
}

impl CandidateVideos {
    /// Collects the videos that match a file name or reel in `cuts` and for which the account has
    /// the permission `act`. If `chosen` is set, it is the only candidate, and the caller must
    /// have checked the permission on it.
    pub(super) fn of(
        catalog: &Catalog,
        permissions: &Permissions,
        act: Permission,
        chosen: Option<VideoId>,
        cuts: &[Cut],
    ) -> Result<Self, EditError> {
        if let Some(id) = chosen {
            let video = catalog.video(id).ok_or(EditError::VideoNotFound(id))?;
            let found = candidate(catalog, video).ok_or(EditError::VideoNotProbed(id))?;
            return Ok(Self {
                ids: vec![(id, *video.project)],
                library: Library::of_one(found),
            });
        }
        let wanted = NameFilter::of(cuts);
        let videos = catalog.videos();
        let videos = videos.filter(|video| !video.is_kept);
        let videos = videos.filter(|video| catalog.permits(permissions, act, *video.project));
        let (mut ids, mut candidates, mut unprobed) = (Vec::new(), Vec::new(), Vec::new());
        for video in videos {
            let is_named = wanted.has_name(&video.filename);
            if !is_named && !has_reel(catalog, &wanted, video) {
                continue;
            }
            match candidate(catalog, video) {
                Some(found) => {
                    ids.push((video.id, *video.project));
                    candidates.push(found);
                }
                None if video.probe.is_none() => unprobed.push(video.filename.clone()),
                None => {}
            }
        }
        Ok(Self {
            ids,
            library: Library::new(candidates, unprobed.into_iter()),
        })
    }
}

fn has_reel(catalog: &Catalog, wanted: &NameFilter, video: &Video) -> bool {
    let reel = video.probe.as_ref().and_then(|probe| probe.reel.clone());
    let reel = reel.map_or_else(
        || Reel::None {
            filename: video.filename.clone(),
            namesake: String::new(),
        },
        Reel::OfFile,
    );
    wanted.has_reel(&video.filename, &reel, card(catalog, video))
}

/// Returns `None` if the video has not been probed, or if its frame rate has no timecode.
fn candidate(catalog: &Catalog, video: &Video) -> Option<Candidate> {
    let probe = video.probe.as_deref()?;
    let project = catalog.project(*video.project);
    Some(Candidate {
        filename: video.filename.clone(),
        reel: model::reel(catalog, video, probe),
        clock: Clock::of(probe)?,
        frames: probe.video.frames,
        card: card(catalog, video).map(str::to_owned),
        project: project
            .map_or(LIBRARY_NAME, |project| &project.name)
            .to_owned(),
    })
}

fn card<'a>(catalog: &'a Catalog, video: &Video) -> Option<&'a str> {
    let card = catalog.card(video.slots.first()?.card)?;
    Some(&card.name)
}
