//! Pure: permissions and audit log entries for the folders of projects.

use protocol::id::FolderId;

use super::Authorization;
use crate::Catalog;
use crate::access::audit_action::Action;
use crate::access::users::Permission;
use crate::library::folder::FolderCommand;

impl Catalog {
    /// Only the folder's project counts, because the commands refuse anything from another one.
    pub(super) fn on_project_folder(&self, command: &FolderCommand) -> Authorization {
        let path = |id: FolderId| format!("/{}", self.folder_path(id));
        let below = |id: FolderId, rest: &str| {
            format!(
                "{}/{}",
                path(id).trim_end_matches('/'),
                rest.trim_matches('/')
            )
        };

        let mut video = None;
        let (folder, action, subject) = match command {
            FolderCommand::Create { parent, path } => {
                (parent, Action::FolderCreate, below(*parent, path))
            }
            FolderCommand::Change {
                folder,
                name,
                parent,
            } => {
                let new = self.project_folder(*folder).map(|old| {
                    below(
                        parent.unwrap_or(old.parent),
                        name.as_deref().unwrap_or(&old.name),
                    )
                });
                let subject = format!("{} → {}", path(*folder), new.unwrap_or_default());
                (folder, Action::FolderChange, subject)
            }
            FolderCommand::Delete { folder } => (folder, Action::FolderDelete, path(*folder)),
            FolderCommand::MoveVideos { folder, videos } => {
                let moved = self.on_videos(videos, Action::VideoMoveToFolder);
                video = moved.video;

                let subject = format!("{} → {}", moved.subject, path(*folder));
                (folder, Action::VideoMoveToFolder, subject)
            }
        };

        let Some(project) = self.project_of_folder(*folder) else {
            return Authorization::nothing();
        };
        Authorization {
            video,
            ..Authorization::in_project(project, Permission::Edit, action, &subject)
        }
    }
}
