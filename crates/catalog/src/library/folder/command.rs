//! Pure: the commands with which users create, change, fill and delete folders.

use std::collections::BTreeSet;

use protocol::Record;
use protocol::id::{FolderId, ProjectId, VideoId};

use super::{Creator, FOLDER_DELETED_MAX, FOLDER_DEPTH_MAX, FOLDERS_MAX, Folder, names_in, origin};
use crate::access::users::MOVED_MAX;
use crate::context::Context;
use crate::limits::{self, count};
use crate::outcome::{Effect, Rejection, Reply};
use crate::rejection::Reason;
use crate::{Catalog, Command};

/// Changes to the folders of a project. Append only.
#[derive(Debug, Clone, PartialEq, Eq, Record)]
#[repr(u8)]
pub enum FolderCommand {
    /// Creates the missing folders of a path.
    Create { parent: FolderId, path: String } = 0,
    /// Renames a folder, or moves it within its project.
    Change {
        folder: FolderId,
        name: Option<String>,
        parent: Option<FolderId>,
    } = 1,
    /// Deletes a folder with its subfolders, and moves their files to the trash.
    Delete { folder: FolderId } = 2,
    /// Moves items, with their other versions, into a folder of their project.
    MoveVideos {
        folder: FolderId,
        videos: Vec<VideoId>,
    } = 3,
}

impl From<FolderCommand> for Command {
    fn from(command: FolderCommand) -> Self {
        Self::Folder(command)
    }
}

impl Catalog {
    pub(crate) fn change_project_folders(
        &mut self,
        context: &mut Context,
        command: FolderCommand,
    ) -> Result<Reply, Rejection> {
        match command {
            FolderCommand::Create { parent, path } => {
                self.create_folder_path(context, parent, &path)
            }
            FolderCommand::Change {
                folder,
                name,
                parent,
            } => self.edit_folder(context, folder, name, parent),
            FolderCommand::Delete { folder } => self.trash_folder(context, folder),
            FolderCommand::MoveVideos { folder, videos } => {
                self.move_into_folder(context, folder, &videos)
            }
        }
    }

    fn create_folder_path(
        &mut self,
        context: &mut Context,
        mut parent: FolderId,
        path: &str,
    ) -> Result<Reply, Rejection> {
        let project = self.folder_project_or_refuse(parent)?;
        let mut missing = Vec::new();

        for name in names_in(path) {
            check_name(name)?;
            match self.folder_table.child(parent, name) {
                Some(known) if missing.is_empty() => parent = known,
                _ => missing.push(name),
            }
        }
        if missing.is_empty() {
            return Ok(Reply::Already);
        }
        self.check_folder_room(parent, missing.len())?;

        for name in missing {
            parent = self
                .folder_table
                .create(context, Creator::User, project, parent, name);
        }
        Ok(Reply::Done)
    }

    fn edit_folder(
        &mut self,
        context: &mut Context,
        id: FolderId,
        name: Option<String>,
        parent: Option<FolderId>,
    ) -> Result<Reply, Rejection> {
        let old = self.subfolder_or_refuse(id)?;
        let mut new = old.clone();

        if let Some(name) = name {
            check_name(&name)?;
            new.name = name;
        }
        if let Some(parent) = parent {
            self.check_folder_move(old, parent)?;
            new.parent = parent;
        }
        if new == *old {
            return Ok(Reply::Already);
        }

        let same_name = self.folder_table.child(new.parent, &new.name);
        if same_name.is_some_and(|other| other != id) {
            return Err(Reason::FolderExists(new.name).into());
        }

        self.folder_table.put(context, new);
        self.reindex_folder(id);
        Ok(Reply::Done)
    }

    fn check_folder_move(&self, folder: &Folder, parent: FolderId) -> Result<(), Reason> {
        if self.project_of_folder(parent) != Some(folder.project) {
            return Err(Reason::NoFolder(parent));
        }
        if self.folder_chain(parent).any(|above| above.id == folder.id) {
            return Err(Reason::FolderInItself);
        }

        let depth = |id: FolderId| self.folder_chain(id).count();
        let deepest = self.folder_tree(folder.id).pop().unwrap_or(folder.id);
        if depth(parent) + depth(deepest) > FOLDER_DEPTH_MAX + depth(folder.parent) {
            return Err(Reason::FolderTooDeep);
        }
        Ok(())
    }

    fn trash_folder(&mut self, context: &mut Context, id: FolderId) -> Result<Reply, Rejection> {
        let parent = self.subfolder_or_refuse(id)?.parent;
        let tree: BTreeSet<FolderId> = self.folder_tree(id).into_iter().collect();

        // An attached subtitle file must last as long as its video, wherever that is. A folder
        // doesn't show its unlisted raw files, so they are deleted only with their card.
        let is_kept = |id: &VideoId| {
            self.is_needed_without_card(*id)
                || self.video(*id).is_some_and(|file| file.is_unlisted_raw())
        };
        let (kept, trashed): (Vec<VideoId>, Vec<VideoId>) = self
            .videos()
            .filter(|file| file.belongs_in_folder() && tree.contains(&file.folder_id()))
            .map(|file| file.id)
            .partition(is_kept);
        if trashed.len() > FOLDER_DELETED_MAX {
            return Err(Reason::FolderTooLarge.into());
        }

        self.trash_videos(context, &trashed)?;
        self.put_into_folder(context, parent, kept);

        for id in tree {
            if let Some(mut folder) = self.project_folder(id).cloned() {
                folder.is_deleted = true;
                self.folder_table.put(context, folder);
            }
        }
        self.forget_deleted_folders();
        Ok(Reply::Done)
    }

    /// Removes the records of deleted folders that nothing in the trash can bring back.
    fn forget_deleted_folders(&mut self) {
        let needed: BTreeSet<FolderId> = self
            .trash()
            .flat_map(|trashed| self.folder_chain(trashed.video.folder_id()))
            .map(|folder| folder.id)
            .collect();

        self.folder_table
            .forget(|folder| folder.is_deleted && !needed.contains(&folder.id));
    }

    fn move_into_folder(
        &mut self,
        context: &mut Context,
        folder: FolderId,
        named: &[VideoId],
    ) -> Result<Reply, Rejection> {
        let project = self.folder_project_or_refuse(folder)?;
        limits::at_most(
            "the number of videos in one request",
            count(named.len()),
            count(MOVED_MAX),
        )?;

        for id in named {
            let video = self.video_or_refuse(*id)?;
            if video.project != project || !video.is_listed() {
                return Err(Reason::NotInFolderProject.into());
            }
        }

        let moving: BTreeSet<VideoId> = named
            .iter()
            .flat_map(|id| self.versions_with_trashed(*id))
            .filter_map(|id| self.listed_file(id))
            .filter(|video| video.project == project && video.folder != Some(folder))
            .map(|video| video.id)
            .collect();
        if moving.is_empty() {
            return Ok(Reply::Already);
        }

        self.put_into_folder(context, folder, moving.into_iter().collect());
        Ok(Reply::Done)
    }

    fn put_into_folder(&mut self, context: &mut Context, folder: FolderId, files: Vec<VideoId>) {
        self.reindex_items(files.iter().copied().collect());

        for id in files {
            if let Ok(mut file) = self.video_or_refuse(id) {
                file.folder = Some(folder);
                self.put_video(context, file);
            }
        }
        context.wake(Effect::BinsChanged);
    }

    /// Checks the limits for a path of `added` new folders below `parent`.
    pub(super) fn check_folder_room(&self, parent: FolderId, added: usize) -> Result<(), Reason> {
        if self.folder_chain(parent).count() + added > FOLDER_DEPTH_MAX {
            return Err(Reason::FolderTooDeep);
        }
        if self.folder_table.by_name.len() + added > FOLDERS_MAX {
            return Err(Reason::TooManyFolders);
        }
        Ok(())
    }

    fn folder_project_or_refuse(&self, id: FolderId) -> Result<ProjectId, Reason> {
        self.project_of_folder(id).ok_or(Reason::NoFolder(id))
    }

    fn subfolder_or_refuse(&self, id: FolderId) -> Result<&Folder, Reason> {
        self.folder_project_or_refuse(id)?;
        self.project_folder(id).ok_or(Reason::TopFolder)
    }
}

/// A name is valid if an ingest would leave it as it is.
fn check_name(name: &str) -> Result<(), Reason> {
    if origin::names(name) == [name] {
        return Ok(());
    }
    Err(Reason::InvalidFolderName)
}
