//! Pure: how sidecar files without a card are moved and deleted.
//!
//! Grade files and checksum files outlast a purged video, because later files can need them. They go
//! to the trash with their folder, and are purged with their project. P2 audio is footage, so it
//! follows its video, and leaves only through the trash.

use std::collections::BTreeSet;

use protocol::id::VideoId;
use protocol::upload::span;

use super::location::{self, Location};
use crate::Catalog;
use crate::library::video::Video;

impl Video {
    /// Whether it is deleted with its project, instead of blocking the removal. No list shows such a
    /// file, and either it only describes media, or the cluster has no copy to lose.
    pub(crate) fn ends_with_project(&self) -> bool {
        let is_external =
            self.is_only_in_place() && self.copies.is_empty() && self.archival.is_none();

        self.is_planned_sidecar()
            && (is_external || location::all(self).iter().any(describes_media))
    }
}

impl Catalog {
    /// The cardless sidecar files that move with `videos`, because no other video has them.
    pub(crate) fn sidecar_files_of(&self, videos: &BTreeSet<VideoId>) -> BTreeSet<VideoId> {
        let mut files = BTreeSet::new();
        if !self.level.pairs_sidecars() {
            return files;
        }

        for video in videos.iter().filter_map(|id| self.listed_file(*id)) {
            files.extend(self.grade_files_of(video));
            for coverage in self.checksum_files_above(video) {
                files.extend(coverage.lists.iter().map(|list| list.id));
            }
        }

        files.retain(|id| {
            self.video(*id).is_some_and(|file| {
                file.is_planned_sidecar() && self.items_of_sidecar(file).is_subset(videos)
            })
        });
        files.extend(self.unjoined_audio_of(videos));
        files
    }

    /// The cardless P2 audio files that are named after `videos` and after no other video, but
    /// haven't become their parts.
    pub(crate) fn unjoined_audio_of(&self, videos: &BTreeSet<VideoId>) -> BTreeSet<VideoId> {
        let places = videos
            .iter()
            .filter_map(|id| self.media_file(*id))
            .flat_map(location::all)
            .filter(|place| place.has_extension("mxf") && span::is_candidate(&place.path));
        let mut files = BTreeSet::new();

        for place in places {
            let folder = span::recording_folder(&place.path);
            let prefix = Location::new(place.root.clone(), folder, "");
            let nearby = || self.index.sidecars.starting_with(&prefix);
            if nearby().any(|(other, id)| *other == place && !videos.contains(id)) {
                continue;
            }

            let audio = nearby().filter(|(other, _)| is_audio_of(other, &place));
            files.extend(audio.map(|(_, id)| *id));
        }

        files.retain(|id| {
            self.video(*id)
                .is_some_and(|file| file.is_planned_sidecar() && file.blob.is_some())
        });
        files
    }

    /// The grade file for each location of `video`, whether or not it was applied.
    fn grade_files_of(&self, video: &Video) -> Vec<VideoId> {
        location::all(video)
            .iter()
            .filter_map(|place| self.grade_file_at(video, place))
            .map(|(file, _)| file.id)
            .collect()
    }

    fn items_of_sidecar(&self, file: &Video) -> BTreeSet<VideoId> {
        let mut items = self.namesakes_of_grade(file);
        items.retain(|id| {
            self.media_file(*id)
                .is_some_and(|video| self.grade_files_of(video).contains(&file.id))
        });

        for place in location::all(file) {
            let below = self.files_below(file, &place, Video::is_listed);
            items.extend(below.into_iter().flatten().map(|coverage| coverage.file));
        }
        items
    }
}

/// Whether `file` is to `video` what `AUDIO/0001AB00.MXF` is to `VIDEO/0001AB.MXF`.
fn is_audio_of(file: &Location, video: &Location) -> bool {
    file.stem()
        .get(..6)
        .is_some_and(|name| name.eq_ignore_ascii_case(video.stem()))
        && span::is_clip_audio(&file.path)
        && span::recording_folder(&file.path) == span::recording_folder(&video.path)
}

fn describes_media(place: &Location) -> bool {
    span::is_metadata(&place.path)
        || ["cc", "cdl", "mhl"]
            .into_iter()
            .any(|extension| place.has_extension(extension))
}
