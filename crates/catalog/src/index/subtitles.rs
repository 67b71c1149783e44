//! Pure: index of subtitle files by the names of the videos that they can belong to.

use protocol::format_level::FormatLevel;
use protocol::id::{ProjectId, VideoId};
use protocol::transcript::name;

use super::{link, unlink};
use crate::library::video::Video;
use crate::persistent::{Map, Set};

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct SubtitleIndex {
    /// Complete subtitle files.
    pub(crate) files: Set<VideoId>,
    /// The same files, under each reading of their name.
    by_video_name: Map<(ProjectId, String), Set<VideoId>>,
    /// Videos with embedded text tracks.
    pub(crate) with_tracks: Set<VideoId>,
}

impl SubtitleIndex {
    /// The subtitle files in the project of `video` whose names match it at any format level.
    pub(crate) fn named_after(&self, video: &Video) -> impl Iterator<Item = VideoId> {
        let project = video.project;
        let names = name::video_names(&video.filename);
        let sets = names.filter_map(move |name| self.by_video_name.get(&(project, name)));
        sets.flatten().copied()
    }

    /// Updates the index when `old` is replaced by `new`.
    pub(super) fn updated(&mut self, old: Option<&Video>, new: Option<&Video>) {
        if let Some(old) = old {
            self.with_tracks.remove(&old.id);
        }
        if let Some(old) = old.filter(|it| it.has_subtitle_text()) {
            self.files.remove(&old.id);
            for it in name::readings(old.subtitle_name(), FormatLevel::NEWEST) {
                unlink(&mut self.by_video_name, &(old.project, it.video), &old.id);
            }
        }
        let Some(new) = new else { return };
        if new
            .probe
            .as_ref()
            .is_some_and(|probe| !probe.subtitles.is_empty())
        {
            self.with_tracks.insert(new.id);
        }
        if new.has_subtitle_text() {
            self.files.insert(new.id);
            for it in name::readings(new.subtitle_name(), FormatLevel::NEWEST) {
                link(&mut self.by_video_name, (new.project, it.video), new.id);
            }
        }
    }
}
