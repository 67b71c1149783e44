//! Pure: keeps each video's subtitle files in its project.
//!
//! If the videos of a file are in several projects, each project gets its own copy. A copy is a
//! new record with the same original, so it needs no more space.

use std::collections::{BTreeMap, BTreeSet};

use protocol::id::{BlobHash, FolderId, ProjectId, VideoId};
use protocol::transcript::TranscriptId;

use super::Attachment;
use crate::Catalog;
use crate::access::users::Moved;
use crate::context::Context;
use crate::library::trash::TrashCommand;
use crate::library::video::Video;
use crate::outcome::Effect;

impl Catalog {
    /// Copies the subtitle files that a move has separated from a video. `moved` has both videos
    /// and files.
    pub(crate) fn copy_separated_subtitles(
        &mut self,
        context: &mut Context,
        moved: &BTreeSet<VideoId>,
    ) {
        if !self.level.keeps_files_with_video() {
            return;
        }

        let files: BTreeSet<VideoId> = moved
            .iter()
            .flat_map(|id| self.attachments(*id).chain(self.attachments_of_file(*id)))
            .map(|attachment| attachment.file)
            .collect();
        for file in files {
            self.copy_to_other_projects(context, file);
        }
    }

    /// Moves or copies the subtitle files that earlier format levels left in another project.
    pub(crate) fn repair_separated_subtitles(&mut self, context: &mut Context) {
        let pairs = self.transcripts.by_file.iter();
        let files: BTreeSet<VideoId> = pairs.map(|(file, _)| *file).collect();

        for id in files {
            let projects = self.attachments_by_project(id);
            let left_behind = self
                .original(id)
                .filter(|file| file.is_standalone() && !projects.contains_key(&file.project));
            if let Some(file) = left_behind.cloned()
                && self.is_attached(id)
                && let Some(project) = projects.keys().next()
            {
                self.move_file(context, file, *project, Some(FolderId::top(*project)));
            }

            self.copy_to_other_projects(context, id);
        }
    }

    fn attachments_by_project(&self, file: VideoId) -> BTreeMap<ProjectId, Vec<Attachment>> {
        let mut projects = BTreeMap::<ProjectId, Vec<Attachment>>::new();
        for attachment in self.attachments_of_file(file) {
            if let Some(video) = self.original(attachment.video) {
                let attachments = projects.entry(video.project).or_default();
                attachments.push(attachment.clone());
            }
        }
        projects
    }

    fn copy_to_other_projects(&mut self, context: &mut Context, id: VideoId) {
        let Some(file) = self.original(id).cloned() else {
            return;
        };
        let mut projects = self.attachments_by_project(id);
        projects.remove(&file.project);

        for (project, mut attachments) in projects {
            for old in &attachments {
                self.transcripts.attachments.remove(&(old.video, id));
                self.transcripts.by_file.remove(&(id, old.video));
                self.index_attachments(id);
                context.wake(Effect::VideoChanged(old.video));
            }

            // A file that a user has removed from the video is needed only for its corrections.
            attachments.retain(|old| {
                let key = (old.video, TranscriptId::File(old.series));
                !old.is_removed || self.transcripts.corrections.contains_key(&key)
            });
            let Some(first) = attachments.first() else {
                continue;
            };

            let copy = self.add_subtitle_copy(context, &file, project, first.video);
            // The series stays the same, because the corrections are stored under it.
            for old in attachments {
                self.transcripts.put(Attachment { file: copy, ..old });
                self.index_attachments(copy);
            }
            if self.trashed(id).is_some() {
                // This can't fail for a subtitle file that exists.
                drop(self.change_trash(context, TrashCommand::Put { video: copy }));
            }
        }
    }

    /// Adds a copy of `file` to the folder of `video`. It has the same lock, and is on no card.
    fn add_subtitle_copy(
        &mut self,
        context: &mut Context,
        file: &Video,
        project: ProjectId,
        video: VideoId,
    ) -> VideoId {
        let id = self.id_of_copy(file.id, project);
        let top = FolderId::top(project);
        let mut copy = Video {
            size_bytes: file.size_bytes,
            blob: file.blob,
            copies: file.copies.clone(),
            damaged_copies: file.damaged_copies.clone(),
            in_place: file.in_place.clone(),
            is_stored_only: true,
            added_by: file.added_by,
            detect: file.detect,
            folder: Some(self.video(video).map_or(top, |video| video.folder_id())),
            ..Video::new(id, file.filename.clone(), project, file.created_at)
        };
        if self.trashed(file.id).is_some() {
            self.settle_in_place(&mut copy);
        } else if let Some(location) = copy.in_place.as_deref_mut() {
            location.follows = location.follows.or(Some(file.id));
        }

        let locked_until = self.locked_until(file).filter(|until| context.at < *until);
        if locked_until.is_some() {
            let moved = Moved {
                video: id,
                locked_until,
                bins: BTreeSet::new(),
                locked_at: self.start_of_lock(context.at),
            };
            self.moved.insert(id, moved);
        }

        self.put_video(context, copy);
        id
    }

    /// An unused ID. It is hashed, because a command can copy more files than it can derive IDs.
    fn id_of_copy(&self, file: VideoId, project: ProjectId) -> VideoId {
        let mut id = file;
        while self.original(id).is_some() {
            let hash = BlobHash::of(format!("{id} {project}").as_bytes());
            let bytes = hash.as_bytes().first_chunk::<8>().copied();
            id = VideoId::derived(self.at(), bytes.map_or(0, u64::from_le_bytes), 0);
        }
        id
    }
}
