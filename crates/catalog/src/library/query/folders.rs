//! Pure: browsing the library by folders on external storage.
//!
//! A folder's name is the name of its storage followed by its path, such as `san/Day 4`.

use std::collections::{BTreeMap, BTreeSet};

use protocol::id::ProjectId;

use crate::Catalog;
use crate::library::video::Video;

impl Catalog {
    /// The videos whose originals are in a folder or its subfolders.
    pub fn videos_below<'a>(&'a self, folder: &str) -> impl Iterator<Item = &'a Video> {
        let location = self.split_folder(folder);
        let ids = location.map(|(storage, path)| self.index.in_place.below(storage, path));
        let ids = ids.into_iter().flatten();
        ids.filter_map(|id| self.video(id).map(AsRef::as_ref))
    }

    /// The subfolders of `folder`, or all storages if it is `None`, with the number of videos under
    /// each. If `projects` is given, only their videos are counted.
    pub fn folders_in(
        &self,
        folder: Option<&str>,
        projects: Option<&BTreeSet<ProjectId>>,
    ) -> BTreeMap<String, u64> {
        let is_seen =
            |video: &&Video| projects.is_none_or(|projects| projects.contains(&video.project));
        let mut found: BTreeMap<String, u64> = BTreeMap::new();
        let Some(folder) = folder else {
            for storage in self.folders() {
                let videos = self.videos_below(&storage.name).filter(is_seen).count();
                found.insert(storage.name.clone(), videos as u64);
            }
            found.retain(|_, videos| *videos > 0);
            return found;
        };
        let above = self.split_folder(folder).map_or("", |(_, path)| path);
        let skipped = if above.is_empty() { 0 } else { above.len() + 1 };
        let mut last: Option<(&str, u64)> = None;
        for video in self.videos_below(folder).filter(is_seen) {
            let path = video
                .in_place
                .as_deref()
                .map_or("", |location| &location.path);
            let inner = path.get(skipped..).and_then(|rest| rest.split_once('/'));
            let Some((name, _)) = inner else { continue };
            match &mut last {
                // Videos are sorted by path, so the files of one folder are adjacent.
                Some((known, videos)) if *known == name => *videos += 1,
                _ => {
                    let done = last.replace((name, 1));
                    found.extend(done.map(|(name, videos)| (name.to_owned(), videos)));
                }
            }
        }
        found.extend(last.map(|(name, videos)| (name.to_owned(), videos)));
        found
    }

    /// Splits a folder name into its storage and the path within that storage.
    fn split_folder<'a>(&self, folder: &'a str) -> Option<(&'a str, &'a str)> {
        let folder = folder.trim_end_matches('/');
        if self.folder(folder).is_some() {
            return Some((folder, ""));
        }
        let ends = folder.match_indices('/').map(|(at, _)| at);
        let mut splits = ends.map(|at| (&folder[..at], &folder[at + 1..]));
        splits.find(|(storage, _)| self.folder(storage).is_some())
    }
}
