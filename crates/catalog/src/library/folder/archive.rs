//! Pure: describes folders for the indexes of archives, and creates them again on import.

use std::collections::BTreeSet;

use protocol::archive_index::{FileInfo, LibraryFolder};
use protocol::id::{FolderId, ProjectId};
use protocol::upload::card::PATH_BYTES_MAX;

use super::{Folder, origin};
use crate::Catalog;
use crate::context::Context;
use crate::library::video::Video;

impl Catalog {
    /// The folder that an index records for `file`. An ancestor stands for one whose path is too
    /// long, so that an import fits into a command.
    pub fn folder_for_index(&self, file: &Video) -> Option<LibraryFolder> {
        let chain: Vec<&Folder> = self.folder_chain(self.folder_of_item(file)?).collect();
        let mut path = String::new();
        let mut card_depth = None;

        for (folder, depth) in chain.into_iter().rev().zip(1..=u8::MAX) {
            if path.len() + folder.name.len() >= PATH_BYTES_MAX {
                break;
            }

            if depth > 1 {
                path.push('/');
            }
            path.push_str(&folder.name);
            if folder.is_camera_card {
                card_depth = Some(depth);
            }
        }
        Some(LibraryFolder { path, card_depth })
    }

    /// Finds or creates the folder of a file that is being imported. Its path is untrusted.
    pub(crate) fn folder_from_index(
        &mut self,
        context: &mut Context,
        project: ProjectId,
        file: &FileInfo,
    ) -> Option<FolderId> {
        let indexed = file
            .library_folder
            .as_ref()
            .filter(|_| self.level.has_folders())?;
        let names = origin::names(&indexed.path);
        let top = FolderId::top(project);

        if let Some(to_card) = indexed
            .card_depth
            .and_then(|depth| names.get(..usize::from(depth)))
        {
            let id = self.ensure_folders(context, project, top, to_card);
            if let Some(mut card) = self.project_folder(id).cloned() {
                card.is_camera_card = true;
                self.folder_table.put(context, card);
            }
        }

        Some(self.ensure_folders(context, project, top, &names))
    }

    /// Has the indexes record the new path of a folder that was renamed or moved.
    pub(super) fn reindex_folder(&mut self, id: FolderId) {
        let tree: BTreeSet<FolderId> = self.folder_tree(id).into_iter().collect();
        self.reindex_where(|file| file.folder.is_some_and(|folder| tree.contains(&folder)));
    }

    /// The folder of `file`, or of the video that it is a pack or a part of.
    fn folder_of_item(&self, file: &Video) -> Option<FolderId> {
        let owner = file
            .pack()
            .map(|pack| &pack.sequence)
            .or_else(|| file.span().owners.first());
        let item = owner.and_then(|id| self.original(*id)).unwrap_or(file);

        item.folder.filter(|_| item.belongs_in_folder())
    }
}
