//! Pure: index of tag spellings by project.

use std::collections::BTreeMap;
use std::sync::Arc;

use protocol::id::ProjectId;

use super::videos::folded;
use crate::library::video::Video;
use crate::persistent::Map;

/// Spellings of the tags in use and how many videos have each, by folded tag and project.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct TagIndex(Map<Arc<str>, BTreeMap<ProjectId, Spellings>>);

type Spellings = BTreeMap<String, u64>;

impl TagIndex {
    /// Updates the index when `old` is replaced by `new`.
    pub(crate) fn updated(&mut self, old: Option<&Video>, new: Option<&Video>) {
        if let (Some(old), Some(new)) = (old, new)
            && (&old.labels.tags, old.project) == (&new.labels.tags, new.project)
        {
            return;
        }
        for (video, tag) in new.iter().flat_map(|new| with_tags(new)) {
            let projects = self.0.entry(folded(tag)).or_default();
            let spellings = projects.entry(video.project).or_default();
            *spellings.entry(tag.clone()).or_default() += 1;
        }
        for (video, tag) in old.iter().flat_map(|old| with_tags(old)) {
            self.remove(video.project, tag);
        }
    }

    fn remove(&mut self, project: ProjectId, tag: &str) {
        let folded = folded(tag);
        let Some(projects) = self.0.get_mut(&folded) else {
            return;
        };
        if let Some(spellings) = projects.get_mut(&project) {
            if let Some(count) = spellings.get_mut(tag) {
                *count -= 1;
            }
            spellings.retain(|_, count| *count > 0);
        }
        projects.retain(|_, spellings| !spellings.is_empty());
        if projects.is_empty() {
            self.0.remove(&folded);
        }
    }

    /// All tags, folded, in alphabetical order.
    pub(crate) fn folded(&self) -> impl Iterator<Item = &Arc<str>> {
        self.0.keys()
    }

    /// Number of spellings in all projects.
    pub(crate) fn count(&self) -> usize {
        let projects = self.0.values().flat_map(BTreeMap::values);
        projects.map(BTreeMap::len).sum()
    }

    /// The spellings of `tag` in each project, ignoring case and Unicode normalisation.
    pub(crate) fn spellings(&self, tag: &str) -> impl Iterator<Item = (ProjectId, &Spellings)> {
        let projects = self.0.get(&folded(tag)).into_iter().flatten();
        projects.map(|(project, spellings)| (*project, spellings))
    }
}

fn with_tags(video: &Video) -> impl Iterator<Item = (&Video, &String)> {
    video.labels.tags.iter().map(move |tag| (video, tag))
}
