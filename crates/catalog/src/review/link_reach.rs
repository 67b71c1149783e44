//! Pure: finds the review links that a change can reach, so that the guard compares only those.
//!
//! The changed records are the difference between two catalogues, so commands don't report them.
//! Each table that the guard's `Contents` reads must be followed here. The model test checks that
//! the other links keep their contents.

use std::collections::BTreeSet;

use protocol::id::{BinId, ProjectId, ReviewLinkId, StringoutId, SubclipId, VideoId};

use super::review_link::{ReviewLink, ReviewLinkItem};
use crate::Catalog;
use crate::editing::colour_transform::TransformScope;
use crate::library::video::Video;
use crate::persistent::differing;

/// An object through which a link shows videos that it doesn't list.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Container {
    Subclip(SubclipId),
    Bin(BinId),
    /// This must stay the last variant, because the shared string-outs are read as a range.
    Stringout(StringoutId),
}

impl Container {
    pub(super) fn all_of(link: &ReviewLink) -> impl Iterator<Item = Self> {
        let items = link.items.iter().filter_map(|item| match *item {
            ReviewLinkItem::Subclip(id) => Some(Self::Subclip(id)),
            ReviewLinkItem::Bin(id) => Some(Self::Bin(id)),
            ReviewLinkItem::Video(_) | ReviewLinkItem::NewestOf(_) => None,
        });
        items.chain(link.options.stringouts.iter().copied().map(Self::Stringout))
    }
}

impl Catalog {
    /// A superset of the links whose contents differ from those in `before`.
    pub(super) fn links_reached_since(&self, before: &Self) -> BTreeSet<ReviewLinkId> {
        let (videos, projects) = before.changed_inputs_of_videos(self, differs_only_privately);
        if before.level != self.level || !projects.is_empty() {
            return self.review_links().map(|link| link.id).collect();
        }

        let edited = before
            .reviews
            .review_links
            .review_links
            .differing(&self.reviews.review_links.review_links);
        let mut links: BTreeSet<ReviewLinkId> = edited.into_iter().map(|(id, _)| *id).collect();

        links.extend(self.links_to(&changed_containers(before, self)));
        links.extend(before.links_reaching(&videos));
        links.extend(self.links_reaching(&videos));
        links
    }

    /// A superset of the links that show one of `videos`, or follow its versions.
    pub(super) fn links_reaching(&self, videos: &BTreeSet<VideoId>) -> BTreeSet<ReviewLinkId> {
        let tables = &self.reviews.review_links;
        if videos.is_empty() || tables.review_links.is_empty() {
            return BTreeSet::new();
        }

        let mut versions = videos.clone();
        let mut containers = BTreeSet::new();
        for &id in videos {
            versions.extend(self.versions_with_trashed(id));
            containers.extend(
                self.subclips_of_video(id)
                    .map(|subclip| Container::Subclip(subclip.id)),
            );
            for &bin in self
                .video(id)
                .into_iter()
                .flat_map(|video| &video.labels.bins)
            {
                containers.extend(self.with_ancestors(bin).map(Container::Bin));
            }
        }

        for (container, _) in tables
            .by_container
            .range(Container::Stringout(StringoutId::LEAST)..)
        {
            if let Container::Stringout(id) = *container
                && let Some(stringout) = self.stringout(id)
                && stringout
                    .items
                    .iter()
                    .any(|item| versions.contains(&item.video))
            {
                containers.insert(*container);
            }
        }

        let mut links = self.links_to(&containers);
        links.extend(
            versions
                .iter()
                .filter_map(|id| tables.by_video.get(id))
                .flatten(),
        );
        links
    }

    pub(super) fn links_to(&self, containers: &BTreeSet<Container>) -> BTreeSet<ReviewLinkId> {
        containers
            .iter()
            .filter_map(|container| self.reviews.review_links.by_container.get(container))
            .flatten()
            .copied()
            .collect()
    }

    /// The videos whose frames, audio, subtitles or files can differ in `after`, and the projects in
    /// which that can be any video. `is_alike` says which edits of a video's record don't count.
    pub(crate) fn changed_inputs_of_videos(
        &self,
        after: &Self,
        is_alike: fn(&Video, &Video) -> bool,
    ) -> (BTreeSet<VideoId>, BTreeSet<ProjectId>) {
        let (mut videos, mut projects) = (BTreeSet::new(), BTreeSet::new());
        for (scope, _) in self.colour_transforms.differing(&after.colour_transforms) {
            match scope {
                TransformScope::Video(id) => videos.insert(*id),
                TransformScope::Camera(camera) => projects.insert(camera.project),
                TransformScope::Project(id) => projects.insert(*id),
            };
        }

        for (&id, file) in differing(&self.videos, &after.videos) {
            let both = self.video(id).zip(after.video(id));
            if !both.is_some_and(|(old, new)| is_alike(old, new)) {
                videos.insert(id);
                // A video that has gained or lost this file has a changed record of its own.
                videos.extend(after.dependents_of(file));
            }
        }
        for (_, generation) in differing(&self.generations, &after.generations) {
            videos.insert(generation.video);
        }

        videos.extend(self.reviews.stacks.changed_videos(&after.reviews.stacks));
        videos.extend(self.proxy_tables.changed_videos(&after.proxy_tables));
        videos.extend(self.synced_audio.changed_videos(&after.synced_audio));
        videos.extend(self.transcripts.changed_videos(&after.transcripts));
        videos.extend(self.recognition.changed_videos(&after.recognition));
        (videos, projects)
    }

    /// The videos that take frames, audio or subtitles from `file`.
    fn dependents_of(&self, file: &Video) -> Vec<VideoId> {
        let synced = self.synced_audio.of_recording(file.id);
        let attached = self.attachments_of_file(file.id);

        self.index
            .videos
            .with_footage(file.id)
            .chain(file.pack().map(|pack| pack.sequence))
            .chain(synced.map(|pair| pair.video))
            .chain(attached.map(|attachment| attachment.video))
            .collect()
    }
}

/// Whether only the team's own metadata differs. Such edits are frequent, and in a shared bin each
/// of them would otherwise compare hundreds of videos.
fn differs_only_privately(old: &Video, new: &Video) -> bool {
    let mut rest = new.clone();
    rest.labels.tags.clone_from(&old.labels.tags);
    rest.fields.clone_from(&old.fields);
    rest.field_labels.clone_from(&old.field_labels);
    rest.annotation.rating = old.annotation.rating;
    rest.annotation
        .description
        .clone_from(&old.annotation.description);
    rest.folder = old.folder;
    rest.edited.clone_from(&old.edited);

    rest == *old
}

fn changed_containers(before: &Catalog, after: &Catalog) -> BTreeSet<Container> {
    let mut containers = BTreeSet::new();

    for (&id, _) in differing(&before.subclips, &after.subclips) {
        containers.insert(Container::Subclip(id));
    }
    for (&id, _) in differing(&before.stringouts, &after.stringouts) {
        containers.insert(Container::Stringout(id));
    }
    for (&id, _) in before.bins.differing(&after.bins) {
        let bins = before.with_ancestors(id).chain(after.with_ancestors(id));
        containers.extend(bins.map(Container::Bin));
    }
    containers
}
