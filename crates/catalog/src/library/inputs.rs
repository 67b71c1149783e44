//! Pure: keeps a video's inputs, such as its synced recording, under the control of its project.
//!
//! The other inputs are its camera proxy and its parts. An input moves with the last video that
//! uses it. While it serves several projects, it has the permissions for deletion and the locks of
//! all of them.

use std::collections::BTreeSet;

use protocol::id::{ProjectId, VideoId};
use protocol::time::Timestamp;

use super::video::Video;
use crate::Catalog;
use crate::access::caller::Actor;
use crate::access::users::Permission;
use crate::editing::audio_sync::SyncState;
use crate::rejection::Reason;

impl Catalog {
    /// Adds the inputs of the `moving` videos that no video outside project `to` will need.
    pub(crate) fn with_inputs(
        &self,
        mut moving: BTreeSet<VideoId>,
        to: ProjectId,
    ) -> BTreeSet<VideoId> {
        if !self.level.keeps_files_with_video() {
            return moving;
        }

        let arrives = |video: &&Video| video.project == to || moving.contains(&video.id);
        let mut inputs = Vec::new();
        for video in moving.iter().filter_map(|id| self.original(*id)) {
            let files = self.inputs_of_video(video).into_iter();
            inputs.extend(files.filter(|id| {
                self.original(*id).is_some_and(|file| {
                    // Moving one version of a recording would split its stack.
                    file.project == video.project
                        && !self.has_versions(*id)
                        && self.dependants(file).iter().all(arrives)
                })
            }));
        }

        moving.extend(inputs);
        moving
    }

    /// Refuses unless `by` has the permission `act` in the other projects that use `file`.
    pub(crate) fn check_other_projects(
        &self,
        by: Option<Actor>,
        act: Permission,
        file: &Video,
    ) -> Result<(), Reason> {
        if !self.level.keeps_files_with_video() {
            return Ok(());
        }
        self.check_dependants(by, act, file)
    }

    pub(crate) fn check_dependants(
        &self,
        by: Option<Actor>,
        act: Permission,
        file: &Video,
    ) -> Result<(), Reason> {
        for video in self.dependants_elsewhere(file) {
            let permissions = self.permissions_of(by);
            if !self.permits(&permissions, act, video.project)
                && !self.manages(&permissions, video.project)
            {
                return Err(Reason::UsedInOtherProject(file.filename.clone()));
            }
        }
        Ok(())
    }

    /// The latest end of a lock among the videos in other projects that use `file`.
    pub(crate) fn lock_of_dependants(&self, file: &Video) -> Option<Timestamp> {
        if !self.level.keeps_files_with_video() {
            return None;
        }

        let videos = self.dependants_elsewhere(file).into_iter();
        videos.filter_map(|video| self.own_lock(video)).max()
    }

    fn inputs_of_video(&self, video: &Video) -> Vec<VideoId> {
        self.synced_audio
            .of_video(video.id)
            .filter(|pair| pair.state == SyncState::Accepted)
            .map(|pair| pair.recording)
            .chain(video.shown_from)
            .chain(video.span().parts.iter().copied())
            .collect()
    }

    fn dependants_elsewhere(&self, file: &Video) -> Vec<&Video> {
        let mut videos = self.dependants(file);
        videos.retain(|video| video.project != file.project);
        videos
    }

    /// The videos that have `file` as an input.
    fn dependants(&self, file: &Video) -> Vec<&Video> {
        let synced = self
            .synced_audio
            .of_recording(file.id)
            .filter(|pair| pair.state == SyncState::Accepted)
            .map(|pair| pair.video);
        let raw = file
            .slots
            .iter()
            .filter(|_| !file.is_media())
            .flat_map(|slot| self.clips_of(slot))
            .filter(|(_, video)| video.shown_from == Some(file.id))
            .map(|(_, video)| video.id);

        synced
            .chain(raw)
            .chain(file.span().owners.iter().copied())
            .filter_map(|id| self.original(id))
            .collect()
    }
}
