//! Pure: replaces in-place media with an equal upload that arrived before it was hashed.
//!
//! The upload is the one to stay, because its client and its card refer to it.

use protocol::id::VideoId;
use protocol::upload::{Detect, Intake};

use super::in_place::{EqualSequences, incoming_file};
use super::video::Video;
use crate::Catalog;
use crate::context::Context;
use crate::review::version::VERSIONS_MAX;

impl Catalog {
    /// Whether the in-place `video` can go to the trash without any loss, if `upload` has its content.
    pub fn can_replace_with_upload(&self, video: &Video, upload: &Video) -> bool {
        upload.filename == video.filename
            && video.detects(Detect::DUPLICATES)
            && upload.detects(Detect::DUPLICATES)
            && !self.lacks_original(upload)
            && video.sequence().map(|it| &it.settings) == upload.sequence().map(|it| &it.settings)
            && self.packs_of(video.id).next().is_none()
            && self.pending_packs_of(upload.id).next().is_none()
            && !self.has_own_work(video)
            && (!self.has_versions(video.id) || self.joint_versions(video, upload).is_some())
            && self.upload_has_parts(video, upload)
            && self.upload_has_audio(video.id, upload.id)
            && self.can_merge(video, upload)
            && upload.merged_with(video).is_some()
    }

    /// Replaces the videos that were waiting for the hash of the file `id`.
    pub(super) fn replace_hashed(&mut self, context: &mut Context, id: VideoId) {
        let Some(file) = self.video(id).filter(|_| self.level.has_intake()) else {
            return;
        };
        let owners: Vec<VideoId> = file.span().owners.iter().copied().chain([id]).collect();

        for owner in owners {
            let pairs = self.audio_matches_of(owner);
            let videos: Vec<VideoId> = pairs.map(|pair| pair.video).chain([owner]).collect();
            for video in videos {
                self.replace_hashed_file(context, video);
            }
        }
    }

    /// Returns whether the in-place sequence was replaced.
    pub(super) fn replace_sequence(
        &mut self,
        context: &mut Context,
        equal: &EqualSequences,
    ) -> bool {
        let list_of = |id| self.video(id).and_then(|video| video.blob);
        let is_current = list_of(equal.video) == Some(equal.list)
            && list_of(equal.upload) == Some(equal.upload_list)
            && self.is_sequence_in_place(equal.video)
            && !self.is_sequence_in_place(equal.upload);

        is_current && self.replace_with_upload(context, equal.video, equal.upload)
    }

    fn replace_hashed_file(&mut self, context: &mut Context, id: VideoId) {
        if let Some(upload) = self.upload_of_hashed(id) {
            self.replace_with_upload(context, id, upload);
        }
    }

    fn upload_of_hashed(&self, id: VideoId) -> Option<VideoId> {
        let video = self.listed_file(id)?;
        let location = video.in_place.as_deref()?;
        let intake = Intake {
            detect: video.detection(),
            ..Default::default()
        };
        let incoming = incoming_file(
            video.project,
            &location.folder,
            &location.path,
            video.state_in_place()?,
            &intake,
        );

        let upload = self.uploaded_duplicate_of(&incoming, video.blob?)?;
        upload.is_listed().then_some(upload.id)
    }

    fn replace_with_upload(&mut self, context: &mut Context, id: VideoId, upload: VideoId) -> bool {
        let merged = self
            .listed_file(id)
            .zip(self.listed_file(upload))
            .filter(|(video, kept)| self.can_replace_with_upload(video, kept))
            .and_then(|(video, kept)| kept.merged_with(video));
        let Some(merged) = merged else {
            return false;
        };

        let mut recordings: Vec<VideoId> = self
            .audio_matches_of(id)
            .map(|pair| pair.recording)
            .collect();
        recordings.retain(|recording| *recording != id);
        let versions = self
            .video(id)
            .filter(|_| self.has_versions(id))
            .and_then(|video| self.joint_versions(video, &merged));

        self.put_video(context, merged);
        if let Some(versions) = versions {
            self.join_stacks(context, id, versions);
        }
        self.discard(context, id);

        // They may have stayed only because this video played them.
        for recording in recordings {
            self.replace_hashed_file(context, recording);
        }
        true
    }

    /// The versions of both sequences as one stack. `None` if a user has chosen another order than
    /// that of the version numbers, or if guests would get other versions.
    fn joint_versions(&self, video: &Video, upload: &Video) -> Option<Vec<VideoId>> {
        if !self.level.replaces_versions() {
            return None;
        }
        let numbered = |of: VideoId| {
            let stack = self.versions_with_trashed(of).into_iter().map(|id| {
                let file = self
                    .original(id)
                    .filter(|file| file.project == video.project)?;
                let sequence = file.sequence().filter(|_| !self.is_shared(id))?;
                Some((sequence.pattern.version(&sequence.folder)?.number, id))
            });
            let stack: Vec<_> = stack.collect::<Option<_>>()?;
            stack
                .is_sorted_by_key(|(number, _)| *number)
                .then_some(stack)
        };

        let mut versions = numbered(video.id)?;
        if !versions.iter().any(|(_, id)| *id == upload.id) {
            versions.extend(numbered(upload.id)?);
            versions.sort_by_key(|(number, _)| *number);
        }
        (versions.len() <= VERSIONS_MAX).then(|| versions.into_iter().map(|(_, id)| id).collect())
    }

    /// Whether `upload` starts with stored copies of the further files of `video`.
    fn upload_has_parts(&self, video: &Video, upload: &Video) -> bool {
        let ours = &video.span().parts;
        let theirs = &upload.span().parts;

        ours.len() <= theirs.len()
            && ours
                .iter()
                .zip(theirs)
                .all(|(part, copy)| self.is_uploaded_copy(*part, *copy))
    }

    /// Whether `upload` has every audio match of the video `id`.
    fn upload_has_audio(&self, id: VideoId, upload: VideoId) -> bool {
        let swap = |other: VideoId| if other == id { upload } else { other };

        self.unjoined_audio_of(&[id].into()).is_empty()
            && self.audio_matches_of(id).all(|pair| {
                let with_copies = self.audio_matches_of(upload).filter(|other| {
                    pair.video == id
                        && other.video == upload
                        && other.start_ns == pair.start_ns
                        && self.is_uploaded_copy(pair.recording, other.recording)
                });

                with_copies
                    .chain(self.synced_audio(swap(pair.video), swap(pair.recording)))
                    .any(|same| same.is_used || !pair.is_used)
            })
    }

    fn is_uploaded_copy(&self, file: VideoId, copy: VideoId) -> bool {
        self.video(file)
            .zip(self.video(copy))
            .is_some_and(|(file, copy)| {
                file.blob == copy.blob && !copy.is_only_in_place() && !self.lacks_original(copy)
            })
    }
}
