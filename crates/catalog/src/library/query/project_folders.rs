//! Pure: lists, counts and searches the items in the folders of projects.

use std::collections::BTreeSet;

use protocol::id::{CardId, FolderId};
use protocol::name::fold_for_search;
use roaring::{MultiOps, RoaringBitmap};

use super::VideoQuery;
use crate::Catalog;
use crate::index::Facet;
use crate::library::video::Video;

impl Catalog {
    /// Number of items in a folder and in its subfolders.
    pub fn count_below_folder(&self, folder: FolderId) -> u64 {
        let index = &self.index.videos.by_text;

        self.folder_tree(folder)
            .into_iter()
            .filter_map(|id| index.with(&Facet::ProjectFolder(id)))
            .map(RoaringBitmap::len)
            .sum()
    }

    /// The cards that have an item in a folder or in its subfolders. For a card without items, its
    /// first raw file counts.
    pub fn cards_below_folder(&self, folder: FolderId) -> BTreeSet<CardId> {
        let index = &self.index.videos.by_text;
        let items = self.items_in_folders(self.folder_tree(folder));
        let is_below = |file: &Video| {
            folder == FolderId::top(file.project)
                || self
                    .folder_chain(file.folder_id())
                    .any(|above| above.id == folder)
        };

        self.cards()
            .map(|card| card.id)
            .filter(|id| match index.with(&Facet::Card(*id)) {
                Some(on_card) => !on_card.is_disjoint(&items),
                None => self
                    .files_of_card(*id)
                    .find(|(_, file)| file.is_unlisted_raw())
                    .is_some_and(|(_, file)| is_below(file)),
            })
            .collect()
    }

    /// The items in the folder that `query` selects; `None` if it selects none.
    pub(super) fn in_project_folder(&self, query: &VideoQuery) -> Option<RoaringBitmap> {
        let folder = query.in_folder?;
        let folders = if query.excludes_subfolders {
            vec![folder]
        } else {
            self.folder_tree(folder)
        };

        Some(self.items_in_folders(folders))
    }

    /// The items that have `word` in the path of their folder or of a source folder.
    pub(super) fn with_project_folder_word(&self, word: &str) -> RoaringBitmap {
        let mut folders: BTreeSet<FolderId> = BTreeSet::new();
        for folder in self.project_folders() {
            if fold_for_search(&folder.name).contains(word) && !folders.contains(&folder.id) {
                folders.extend(self.folder_tree(folder.id));
            }
        }

        let sources = self.index.videos.by_text.sources();
        let from_source: RoaringBitmap = sources
            .filter(|(path, _)| path.contains(word))
            .map(|(_, videos)| videos)
            .union();

        self.items_in_folders(folders.into_iter().collect()) | from_source
    }

    fn items_in_folders(&self, folders: Vec<FolderId>) -> RoaringBitmap {
        let index = &self.index.videos.by_text;

        folders
            .into_iter()
            .filter_map(|id| index.with(&Facet::ProjectFolder(id)))
            .union()
    }
}
