//! Pure: browsing the library by the folders of cards and of external storage.
//!
//! These have no records; they are derived from the paths of the files. On external storage, a
//! folder's name is the name of its storage followed by its path, such as `san/Day 4`.

use std::collections::{BTreeMap, BTreeSet};

use protocol::id::{CardId, ProjectId};
use protocol::name::{composed, fold_for_search, folder_prefix};
use roaring::{MultiOps, RoaringBitmap};

use super::VideoQuery;
use crate::Catalog;
use crate::index::Facet;
use crate::library::video::Video;

impl Catalog {
    /// The subfolders of the folder that `query` selects on its card, with the number of matches
    /// under each. Subfolders without a match are left out.
    pub fn folders_on_card(&self, query: &VideoQuery) -> BTreeMap<String, u64> {
        let Some(card) = query.card else {
            return BTreeMap::new();
        };
        let found = self.found(query);
        // Sets instead of sums, because one file can be at several paths.
        let mut subfolders: BTreeMap<&str, RoaringBitmap> = BTreeMap::new();
        let folder = query.folder.as_deref().unwrap_or_default();
        let shots = self.card_shots(card, folder);
        let shots = shots.iter().map(|(rest, shot)| (rest.as_str(), shot));
        for (rest, videos) in self.card_tree(card, folder).chain(shots) {
            if let Some((name, _)) = rest.split_once('/')
                && !videos.is_disjoint(&found)
            {
                *subfolders.entry(name).or_default() |= videos;
            }
        }
        subfolders
            .into_iter()
            .map(|(name, videos)| {
                (
                    name.to_owned(),
                    self.collapsed(query, videos & &found).len(),
                )
            })
            .collect()
    }

    /// The videos on the card and in the folder that `query` selects; `None` if it selects neither.
    pub(super) fn in_source(&self, query: &VideoQuery) -> Option<RoaringBitmap> {
        let is_direct = query.excludes_subfolders && query.in_folder.is_none();
        let in_folder = self.in_folder(query, is_direct);
        let Some(card) = query.card else {
            return in_folder;
        };

        let files = self.index.videos.by_text.with(&Facet::Card(card));
        let mut found = files.cloned().unwrap_or_default();
        if let Some(in_folder) = in_folder {
            found &= in_folder;
        }
        for (rest, shot) in self.card_shots(card, query.folder.as_deref().unwrap_or_default()) {
            if !(is_direct && rest.contains('/')) {
                found |= shot;
            }
        }
        Some(found)
    }

    /// The image sequences under a folder of a card, each with its path relative to `folder`. They
    /// have no facets of the card, because only its manifest lists them.
    fn card_shots(&self, card: CardId, folder: &str) -> Vec<(String, RoaringBitmap)> {
        let (index, prefix) = (&self.index.videos.by_text, folder_prefix(folder));
        let shots = self.manifest(card).filter_map(|record| {
            let shot = self.video(record.entry.sequence?)?;
            let path = composed(&record.entry.path);
            let set = index.set_of([(shot.created_at, shot.id)].into_iter());
            Some((path.strip_prefix(&prefix)?.to_owned(), set))
        });
        shots.collect()
    }

    /// The files in the folder that `query` selects; `None` if it selects none.
    fn in_folder(&self, query: &VideoQuery, is_direct: bool) -> Option<RoaringBitmap> {
        let index = &self.index.videos.by_text;
        if is_direct && (query.folder.is_some() || query.card.is_some()) {
            let folder = query.folder.as_deref().unwrap_or_default();
            let facets = [None, query.card].map(|card| Facet::folder(card, folder));
            return Some(facets.iter().filter_map(|facet| index.with(facet)).union());
        }
        let folder = query.folder.as_deref()?;
        let in_place = self.videos_below(folder);
        let mut found = index.set_of(in_place.map(|video| (video.created_at, video.id)));
        if let Some(card) = query.card {
            let tree = self.card_tree(card, folder);
            found |= tree.map(|(_, videos)| videos).union();
        }
        Some(found)
    }

    /// The videos whose folder's path contains `word`, which must be folded and without accents.
    pub(super) fn with_folder_word(&self, word: &str) -> RoaringBitmap {
        let index = &self.index.videos.by_text;
        index
            .folders_from(Facet::folder(None, ""))
            .filter(|(_, path, _)| fold_for_search(path).contains(word))
            .map(|(.., videos)| videos)
            .union()
    }

    /// A folder of a card and all folders under it: the path of each relative to `folder`, with a
    /// final `/`, and the videos directly in it.
    fn card_tree<'a>(
        &'a self,
        card: CardId,
        folder: &str,
    ) -> impl Iterator<Item = (&'a str, &'a RoaringBitmap)> {
        let index = &self.index.videos.by_text;
        let prefix = folder_prefix(folder);
        index
            .folders_from(Facet::folder(Some(card), folder))
            .take_while(move |(other, ..)| *other == Some(card))
            .map_while(move |(_, path, videos)| Some((path.strip_prefix(&prefix)?, videos)))
    }

    /// The videos whose originals are in a folder on external storage or in its subfolders.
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
