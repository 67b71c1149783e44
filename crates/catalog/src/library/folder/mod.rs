//! Pure: the folder tree of each project.
//!
//! A folder only organises the library. Cards, relinking, deliveries and archives use an item's
//! source path, which no change here affects.

mod archive;
mod assign;
mod command;
mod origin;

use std::iter::successors;

use imbl::OrdMap;
use protocol::Record;
use protocol::id::{CardId, FolderId, ProjectId};
use protocol::name::folded;
use protocol::upload::card::is_raw_footage;

use super::video::Video;
use crate::Catalog;
use crate::context::Context;
use crate::outcome::Effect;

pub use command::FolderCommand;

/// Maximum number of folders in all projects.
pub const FOLDERS_MAX: usize = 500_000;
/// Maximum number of names in the path of a folder.
pub const FOLDER_DEPTH_MAX: usize = 32;
/// Maximum length of a name in characters.
pub const FOLDER_NAME_MAX_CHARS: usize = 255;
/// Maximum number of files that are deleted with a folder, which bounds the time of the command.
pub const FOLDER_DELETED_MAX: usize = 10_000;

/// A folder of a project. The top folder has no record.
#[derive(Debug, Clone, Default, PartialEq, Eq, Record)]
pub struct Folder {
    pub id: FolderId,
    pub project: ProjectId,
    pub parent: FolderId,
    /// Unique within its parent, regardless of case.
    pub name: String,
    pub is_camera_card: bool,
    /// A deleted folder is kept for the items in the trash, and comes back with them.
    pub is_deleted: bool,
}

/// The folders of all projects.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct FolderTable {
    by_id: OrdMap<FolderId, Folder>,
    /// The folders that aren't deleted, by parent and folded name.
    by_name: OrdMap<(FolderId, String), FolderId>,
}

impl FolderTable {
    pub(crate) fn records(&self) -> impl Iterator<Item = Folder> {
        self.by_id.values().cloned()
    }

    pub(crate) fn load(&mut self, folder: Folder) {
        self.remove(folder.id);

        if !folder.is_deleted {
            self.by_name
                .insert((folder.parent, folded(&folder.name)), folder.id);
        }
        self.by_id.insert(folder.id, folder);
    }

    /// Removes the records that match.
    pub(crate) fn forget(&mut self, is_match: impl Fn(&Folder) -> bool) {
        let matching = self.by_id.values().filter(|folder| is_match(folder));
        let ids: Vec<FolderId> = matching.map(|folder| folder.id).collect();

        for id in ids {
            self.remove(id);
        }
    }

    fn put(&mut self, context: &mut Context, folder: Folder) {
        self.load(folder);
        context.wake(Effect::BinsChanged);
    }

    fn remove(&mut self, id: FolderId) {
        if let Some(old) = self.by_id.remove(&id).filter(|old| !old.is_deleted) {
            self.by_name.remove(&(old.parent, folded(&old.name)));
        }
    }

    fn child(&self, parent: FolderId, name: &str) -> Option<FolderId> {
        self.by_name.get(&(parent, folded(name))).copied()
    }

    /// Adds a folder, whose name must be free. A deleted one in its place gives it its ID.
    fn create(
        &mut self,
        context: &mut Context,
        creator: Creator,
        project: ProjectId,
        parent: FolderId,
        name: &str,
    ) -> FolderId {
        let id = self.free_id(creator, parent, name);
        let folder = Folder {
            id,
            project,
            parent,
            name: name.to_owned(),
            ..Default::default()
        };
        self.put(context, folder);
        id
    }

    /// The ID for a new folder.
    fn free_id(&self, creator: Creator, parent: FolderId, name: &str) -> FolderId {
        let is_free = |id: &FolderId| {
            self.by_id.get(id).is_none_or(|old| {
                old.is_deleted && old.parent == parent && folded(&old.name) == folded(name)
            })
        };
        candidate_ids(creator, parent, name)
            .find(is_free)
            .expect("there are more candidates than folders")
    }
}

/// What creates a folder. Later files follow a renamed folder only if an ingest has created it.
#[derive(Debug, Clone, Copy)]
enum Creator {
    Ingest,
    User,
}

/// The IDs that a new folder can get, in order. They don't depend on the log, so a disconnected
/// node's view has the same ones as the catalogue.
fn candidate_ids(
    creator: Creator,
    parent: FolderId,
    name: &str,
) -> impl Iterator<Item = FolderId> + use<> {
    let name = folded(name);
    let creator = match creator {
        Creator::Ingest => "ingest",
        Creator::User => "user",
    };

    (0..u64::MAX).map(move |number| {
        let key = format!("folder/{creator}/{parent}/{number}/{name}");
        FolderId::from_uuid(*CardId::of_key(&key).as_uuid())
    })
}

/// The names in a path, without surrounding spaces.
fn names_in(path: &str) -> impl Iterator<Item = &str> {
    path.split('/')
        .map(str::trim)
        .filter(|name| !name.is_empty())
}

impl Video {
    /// The folder that lists it.
    pub fn folder_id(&self) -> FolderId {
        self.folder.unwrap_or_else(|| FolderId::top(self.project))
    }

    /// Whether it is in a folder of its own. Other files belong to a card or to another video.
    pub(crate) fn belongs_in_folder(&self) -> bool {
        self.is_listed() || (self.is_sidecar() && self.slots.is_empty()) || self.is_unlisted_raw()
    }

    /// Whether it is camera raw on a card that can't be played. Only its folder leads to its card.
    pub(crate) fn is_unlisted_raw(&self) -> bool {
        self.is_sidecar() && self.slots.iter().any(|slot| is_raw_footage(&slot.path))
    }
}

impl Catalog {
    /// `None` for a top folder and for a deleted one.
    pub fn project_folder(&self, id: FolderId) -> Option<&Folder> {
        self.folder_table
            .by_id
            .get(&id)
            .filter(|folder| !folder.is_deleted)
    }

    /// The ID of the folder at `path` below `parent`, once [`FolderCommand::Create`] has created it.
    /// A later command of the same transaction can use this ID.
    pub fn planned_folder_id(&self, parent: FolderId, path: &str) -> FolderId {
        let table = &self.folder_table;
        names_in(path).fold(parent, |parent, name| {
            table
                .child(parent, name)
                .unwrap_or_else(|| table.free_id(Creator::User, parent, name))
        })
    }

    /// The folders of all projects, apart from their top folders.
    pub fn project_folders(&self) -> impl Iterator<Item = &Folder> {
        self.folder_table
            .by_id
            .values()
            .filter(|folder| !folder.is_deleted)
    }

    /// `None` if the folder doesn't exist. It can be a top folder.
    pub fn project_of_folder(&self, id: FolderId) -> Option<ProjectId> {
        if let Some(folder) = self.project_folder(id) {
            return Some(folder.project);
        }

        let project = ProjectId::from_uuid(*id.as_uuid());
        (project == ProjectId::LIBRARY || self.project(project).is_some()).then_some(project)
    }

    /// The names below the top folder, separated by `/`.
    pub fn folder_path(&self, id: FolderId) -> String {
        let mut names: Vec<&str> = self
            .folder_chain(id)
            .map(|folder| folder.name.as_str())
            .collect();

        names.reverse();
        names.join("/")
    }

    /// A folder and its ancestors, innermost first and without the top folder.
    pub fn folder_chain(&self, id: FolderId) -> impl Iterator<Item = &Folder> {
        let folders = &self.folder_table.by_id;
        successors(folders.get(&id), move |folder| folders.get(&folder.parent))
    }

    /// The folder at `path` below `parent`, ignoring case.
    pub fn folder_at_path(&self, parent: FolderId, path: &str) -> Option<FolderId> {
        names_in(path).try_fold(parent, |parent, name| self.folder_table.child(parent, name))
    }

    /// The folders directly in `parent`.
    pub fn subfolders(&self, parent: FolderId) -> impl Iterator<Item = &Folder> {
        self.folder_table
            .by_name
            .range((parent, String::new())..)
            .take_while(move |(key, _)| key.0 == parent)
            .filter_map(move |(_, id)| self.project_folder(*id))
    }

    /// A folder and all folders below it, breadth first.
    pub(crate) fn folder_tree(&self, id: FolderId) -> Vec<FolderId> {
        let mut tree = vec![id];
        let mut next = 0;

        while let Some(parent) = tree.get(next).copied() {
            tree.extend(self.subfolders(parent).map(|folder| folder.id));
            next += 1;
        }
        tree
    }
}
