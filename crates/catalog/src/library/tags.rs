//! Pure: the tags and bins of videos.
//!
//! Tags are case-insensitive. The first spelling used in a project applies to the whole project.
//!
//! At format level 1, `apply` only compares tags in lower case, as the released binaries do.
//! Queries also ignore Unicode normalisation. Before proposing a tag, a node therefore looks up its
//! existing spellings with [`Catalog::spellings`].

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use protocol::Record;
use protocol::id::{BinId, ProjectId, VideoId};
use protocol::name::{TAG_MAX_CHARS, TAGS_PER_VIDEO_MAX};

use super::bins::VIDEOS_PER_BIN_MAX;
use super::query::Scope;
use crate::Catalog;
use crate::context::Context;
use crate::index::Facet;
use crate::limits::{self, count};
use crate::outcome::{Effect, Rejection, Reply};
use crate::rejection::Reason;
use crate::sorted_set::SortedSet;

/// Maximum number of videos that one command can label.
pub const LABELLED_MAX: usize = 200;
/// Maximum number of different tags in the library.
pub const TAGS_MAX: usize = 10_000;
/// Maximum number of bins per video.
pub const BINS_PER_VIDEO_MAX: usize = 32;

/// Tags and bins of a video.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct Labels {
    pub tags: SortedSet<String>,
    pub bins: SortedSet<BinId>,
}

/// Changes tags and bins of many videos at once; deleted videos are skipped.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct SetLabels {
    pub videos: Vec<VideoId>,
    pub add_tags: Vec<String>,
    pub remove_tags: Vec<String>,
    pub add_bins: Vec<BinId>,
    pub remove_bins: Vec<BinId>,
}

impl Catalog {
    /// Tags in use and the number of videos with each, in alphabetical order.
    pub fn tags(&self, scope: &Scope) -> Vec<(&str, u64)> {
        let index = &self.index.videos;
        index
            .tags
            .folded()
            .filter_map(|tag| {
                let videos = index.by_text.with(&Facet::Tag(Arc::clone(tag)))?;
                let count = scope.count(videos);
                let spelling = || Some((self.spelling_in(tag, scope)?, count));
                (count > 0).then(spelling).flatten()
            })
            .collect()
    }

    /// The most frequent spelling of a tag within `scope`. Spellings in other projects are not
    /// revealed.
    pub fn spelling_in(&self, tag: &str, scope: &Scope) -> Option<&str> {
        let projects = self.index.videos.tags.spellings(tag);
        let mut counts: BTreeMap<&str, u64> = BTreeMap::new();
        for (_, spellings) in projects.filter(|(project, _)| scope.has(*project)) {
            for (spelling, count) in spellings {
                *counts.entry(spelling).or_default() += count;
            }
        }
        // Ties go to the spelling that sorts first.
        let most_used = counts.into_iter().rev().max_by_key(|(_, count)| *count);
        most_used.map(|(spelling, _)| spelling)
    }

    /// The spellings of `tag` in use, ignoring case and Unicode normalisation.
    pub fn spellings(&self, tag: &str) -> BTreeSet<&str> {
        let projects = self.index.videos.tags.spellings(tag);
        let spellings = projects.flat_map(|(_, spellings)| spellings.keys());
        spellings.map(String::as_str).collect()
    }

    /// The spelling of `tag` in a project.
    fn spelling(&self, project: ProjectId, tag: &str) -> Option<&str> {
        let mut projects = self.index.videos.tags.spellings(tag);
        let (_, spellings) = projects.find(|(of, _)| *of == project)?;
        let name = tag.to_lowercase();
        let same = spellings.keys().find(|known| known.to_lowercase() == name);
        let composed = || {
            self.level
                .normalises_tags()
                .then(|| spellings.keys().next())
        };
        same.or_else(|| composed().flatten()).map(String::as_str)
    }

    /// Converts tags to the spelling that `project` uses.
    pub(crate) fn spelled<'a>(
        &self,
        project: ProjectId,
        tags: impl IntoIterator<Item = &'a String>,
    ) -> SortedSet<String> {
        let spelled = tags
            .into_iter()
            .map(|tag| self.spelling(project, tag).unwrap_or(tag));
        spelled.map(str::to_owned).collect()
    }

    pub(crate) fn set_labels(
        &mut self,
        context: &mut Context,
        command: SetLabels,
    ) -> Result<Reply, Rejection> {
        let SetLabels {
            videos,
            add_tags,
            remove_tags,
            add_bins,
            remove_bins,
        } = command;
        limits::at_most(
            "the number of videos in one request",
            count(videos.len()),
            count(LABELLED_MAX),
        )?;
        let listed = videos.iter().filter_map(|id| self.videos.get(id));
        let mut projects: BTreeSet<ProjectId> = listed.map(|video| video.project).collect();
        if projects.is_empty() {
            // Fall back to the default project, so that the tags are validated even if none of the
            // videos exists.
            projects.insert(ProjectId::LIBRARY);
        }
        let add_tags = self.checked_tags(&add_tags, &projects)?;
        let unwanted: BTreeSet<_> = remove_tags.iter().map(|tag| tag.to_lowercase()).collect();
        for bin in &add_bins {
            self.bin_or_refuse(*bin)?;
        }
        let mut changed = Vec::new();
        for id in videos.iter().collect::<BTreeSet<_>>() {
            // Sidecar files of cards are in no list of videos, so they have no tags or bins.
            let Some(video) = self.listed_file(*id) else {
                continue;
            };
            let foreign = add_bins.iter().filter_map(|bin| self.bin(*bin));
            if let Some(bin) = foreign.clone().find(|bin| bin.project != video.project) {
                return Err(Rejection::wrong_state(
                    format!("bin {:?}", bin.name),
                    "in another project",
                ));
            }
            let mut labels = video.labels.clone();
            labels
                .tags
                .retain(|tag| !unwanted.contains(&tag.to_lowercase()));
            for bin in &remove_bins {
                labels.bins.remove(bin);
            }
            labels.tags.extend(self.spelled(video.project, &add_tags));
            labels.bins.extend(add_bins.iter().copied());
            limits::at_most(
                "the video's number of tags",
                count(labels.tags.len()),
                count(TAGS_PER_VIDEO_MAX),
            )?;
            limits::at_most(
                "the video's number of bins",
                count(labels.bins.len()),
                count(BINS_PER_VIDEO_MAX),
            )?;
            if labels != video.labels {
                let mut video = video.clone();
                video.labels = labels;
                changed.push(video);
            }
        }
        for bin in &add_bins {
            let new = changed.iter().filter(|video| {
                let before = self.videos.get(&video.id);
                before.is_some_and(|before| !before.labels.bins.contains(bin))
            });
            let after = self.count_in_bin(*bin) + count(new.count());
            limits::at_most("the bin's number of videos", after, VIDEOS_PER_BIN_MAX)?;
        }
        if changed.is_empty() {
            return Ok(Reply::Already);
        }
        for video in changed {
            self.put_video(context, video);
        }
        context.wake(Effect::BinsChanged);
        Ok(Reply::Done)
    }

    /// Validates tags to be added to videos in `projects`. If a tag is listed in several spellings,
    /// the first one is kept.
    fn checked_tags(
        &self,
        tags: &[String],
        projects: &BTreeSet<ProjectId>,
    ) -> Result<BTreeSet<String>, Rejection> {
        limits::at_most(
            "the number of tags in one request",
            count(tags.len()),
            count(TAGS_PER_VIDEO_MAX),
        )?;
        let mut checked = BTreeSet::new();
        let mut seen = BTreeSet::new();
        for tag in tags {
            let tag = tag.trim();
            limits::check_line("the tag", tag, TAG_MAX_CHARS)?;
            if tag.contains(',') {
                // A tag can't contain a comma, because commas separate the tags in a list.
                return Err(Reason::CommaInTag.into());
            }
            if seen.insert(tag.to_lowercase()) {
                checked.insert(tag.to_owned());
            }
        }
        let is_new = |project: &ProjectId, tag: &String| self.spelling(*project, tag).is_none();
        let new = projects
            .iter()
            .map(|project| checked.iter().filter(|tag| is_new(project, tag)).count())
            .sum::<usize>();
        if new > 0 {
            limits::at_most(
                "the number of tags in all projects",
                count(self.index.videos.tags.count() + new),
                count(TAGS_MAX),
            )?;
        }
        Ok(checked)
    }
}
