//! The rules for uploads that are packs of frames for an image sequence.

use catalog::Catalog;
use catalog::access::caller::Caller;
use catalog::sequence::pack::PackState;
use protocol::id::VideoId;

use super::Error;
use super::begin::Begin;
use super::registry::Handle;

impl Handle {
    /// The video that users know an upload by: the sequence for a pack, and otherwise its own.
    pub fn listed_video(&self, video: VideoId) -> VideoId {
        self.catalogue()
            .read(|all| sequence_of(all, video))
            .unwrap_or(video)
    }

    /// Scopes the upload of a pack to its sequence's project, where the catalogue checks the
    /// caller's permission. Other uploads are unchanged.
    pub(super) fn prepare_pack(&self, caller: Caller, begin: &Begin<'_>) -> Result<Caller, Error> {
        let Some(sequence) = begin.sequence else {
            return Ok(caller);
        };
        let catalogue = self.catalogue();
        if catalogue.is_disconnected() {
            return Err(Error::FramesWhileDisconnected);
        }
        if begin.location.is_some() {
            let why = "an upload can't belong to both a card and an image sequence";
            return Err(Error::Invalid(why.to_owned()));
        }
        let project = catalogue.read(|all| Some(all.video(sequence)?.project));
        let project = project.filter(|it| *it != caller.project());
        Ok(project.map_or(caller, |it| caller.in_project(catalogue.node(), it)))
    }

    /// Refuses to make a pending item of a pack, because only the catalogue can order packs.
    pub(super) fn check_not_pack(&self, video: VideoId) -> Result<(), Error> {
        match self.catalogue().read(|all| sequence_of(all, video)) {
            Some(_) => Err(Error::FramesWhileDisconnected),
            None => Ok(()),
        }
    }
}

fn sequence_of(catalog: &Catalog, video: VideoId) -> Option<VideoId> {
    Some(catalog.video(video)?.pack()?.sequence)
}

/// Whether `video` is a pack whose frames a later one, or a scan of external storage, may have
/// replaced. Uploading it again must then make its frames current again.
pub(super) fn is_superseded(catalog: &Catalog, video: VideoId) -> bool {
    sequence_of(catalog, video).is_some_and(|sequence| {
        catalog
            .packs_of(sequence)
            .next_back()
            .is_some_and(|newest| {
                newest.id != video
                    || (catalog.is_sequence_in_place(sequence)
                        && !newest.is_pack_in(&PackState::Pending))
            })
    })
}
