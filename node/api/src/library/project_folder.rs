//! Serves `/api/v1/projects/{id}/folders`: the folder tree of a project.

use api_types::library::project_folder::{
    MoveIntoFolder, NewProjectFolder, ProjectFolder, ProjectFolderChange, ProjectFolders,
};
use api_types::problem::Problem;
use axum::extract::{Path, State};
use axum::http::StatusCode;
use catalog::access::caller::Caller;
use catalog::access::users::{LIBRARY_NAME, Permission};
use catalog::library::folder::{Folder, FolderCommand};
use catalog::{Catalog, Command};
use protocol::id::{FolderId, ProjectId};
use protocol::name::natural_key;
use serde::Deserialize;

use crate::access::permissions::{Access, check_synced};
use crate::error::Error;
use crate::server::extract::{Id, Json, Query};
use crate::state::Api;

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
pub(crate) struct TreeQuery {
    /// The folder to list; by default, the top folder.
    #[param(value_type = Option<String>)]
    parent: Option<FolderId>,
    /// Lists the folder at this path below `parent` instead, such as `Day 1/Interviews`.
    path: Option<String>,
    /// `true` also lists the subfolders of its subfolders.
    recursive: Option<bool>,
}

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct SubfolderQuery {
    /// Moves to this path below the given folder, or else below the top folder. Missing folders
    /// are created only if the move succeeds.
    subfolder: Option<String>,
}

impl SubfolderQuery {
    /// The command that creates the subfolder, and the subfolder's ID.
    pub(crate) fn plan(self, api: &Api, parent: FolderId) -> Option<(Command, FolderId)> {
        let path = self.subfolder?;
        let id = api
            .catalog
            .read(|catalog| catalog.planned_folder_id(parent, &path));
        Some((Command::Folder(FolderCommand::Create { parent, path }), id))
    }
}

/// List the folders of a project
///
/// The top folder has the project's ID. `GET /api/v1/videos?in_folder=` lists a folder's items.
#[utoipa::path(get, path = "/api/v1/projects/{id}/folders", tag = "projects",
    params(("id" = ProjectId, Path), TreeQuery),
    responses((status = 200, body = ProjectFolders), (status = 404, body = Problem), (status = 409, body = Problem)))]
pub(crate) async fn list_folders(
    State(api): State<Api>,
    access: Access,
    Id(project): Id<ProjectId>,
    Query(query): Query<TreeQuery>,
) -> Result<Json<ProjectFolders>, Error> {
    api.catalog.read(|catalog| {
        let top = FolderId::top(project);
        if !access.0.sees(project) || catalog.project_of_folder(top) != Some(project) {
            return Err(Error::project_not_found(project));
        }

        let path = query.path.as_deref().unwrap_or_default();
        let id = find(catalog, project, query.parent.unwrap_or(top), path)?;
        let mut items = Vec::new();
        add_subfolders(catalog, id, query.recursive == Some(true), &mut items);

        Ok(Json(ProjectFolders {
            folder: view(catalog, project, id),
            items,
        }))
    })
}

/// Create a folder
///
/// Missing folders above it are created too. If the folder exists, it is returned.
#[utoipa::path(post, path = "/api/v1/projects/{id}/folders", tag = "projects",
    params(("id" = ProjectId, Path)), request_body = NewProjectFolder,
    responses((status = 200, body = ProjectFolder), (status = 403, body = Problem), (status = 404, body = Problem), (status = 409, body = Problem), (status = 422, body = Problem)))]
pub(crate) async fn create_folder(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    Id(project): Id<ProjectId>,
    Json(new): Json<NewProjectFolder>,
) -> Result<Json<ProjectFolder>, Error> {
    let parent = new.parent.unwrap_or_else(|| FolderId::top(project));
    check_editable(&api, &access, project, parent)?;

    let command = FolderCommand::Create {
        parent,
        path: new.path.clone(),
    };
    api.catalog
        .propose(caller, Command::Folder(command))
        .await?;

    shown(&api, project, parent, &new.path).map(Json)
}

/// Rename a folder, or move it within its project
#[utoipa::path(patch, path = "/api/v1/projects/{id}/folders/{folder}", tag = "projects",
    params(("id" = ProjectId, Path), ("folder" = FolderId, Path)), request_body = ProjectFolderChange,
    responses((status = 200, body = ProjectFolder), (status = 403, body = Problem), (status = 404, body = Problem), (status = 409, body = Problem), (status = 422, body = Problem)))]
pub(crate) async fn change_folder(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    Path((project, folder)): Path<(ProjectId, FolderId)>,
    Json(change): Json<ProjectFolderChange>,
) -> Result<Json<ProjectFolder>, Error> {
    check_editable(&api, &access, project, folder)?;
    if let Some(parent) = change.parent {
        check_editable(&api, &access, project, parent)?;
    }

    let command = FolderCommand::Change {
        folder,
        name: change.name.map(|name| name.trim().to_owned()),
        parent: change.parent,
    };
    api.catalog
        .propose(caller, Command::Folder(command))
        .await?;

    shown(&api, project, folder, "").map(Json)
}

/// Delete a folder
///
/// The items in it and in its subfolders move to the trash. Restoring one brings its folder back.
#[utoipa::path(delete, path = "/api/v1/projects/{id}/folders/{folder}", tag = "projects",
    params(("id" = ProjectId, Path), ("folder" = FolderId, Path)),
    responses((status = 204), (status = 403, body = Problem), (status = 404, body = Problem), (status = 409, body = Problem), (status = 422, body = Problem)))]
pub(crate) async fn delete_folder(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    Path((project, folder)): Path<(ProjectId, FolderId)>,
) -> Result<StatusCode, Error> {
    check_editable(&api, &access, project, folder)?;

    let command = FolderCommand::Delete { folder };
    api.catalog
        .propose(caller, Command::Folder(command))
        .await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Move items into a folder of their project
///
/// Takes at most 200 items. Their other versions move with them, and their source paths don't change.
#[utoipa::path(post, path = "/api/v1/projects/{id}/folders/{folder}/videos", tag = "projects",
    params(("id" = ProjectId, Path), ("folder" = FolderId, Path), SubfolderQuery), request_body = MoveIntoFolder,
    responses((status = 204), (status = 403, body = Problem), (status = 404, body = Problem), (status = 409, body = Problem), (status = 422, body = Problem)))]
pub(crate) async fn move_into_folder(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    Path((project, folder)): Path<(ProjectId, FolderId)>,
    Query(query): Query<SubfolderQuery>,
    Json(MoveIntoFolder { videos }): Json<MoveIntoFolder>,
) -> Result<StatusCode, Error> {
    check_editable(&api, &access, project, folder)?;
    api.catalog.read(|catalog| {
        videos.iter().try_for_each(|id| {
            access.check_existing(catalog, Permission::Edit, *id)?;
            check_synced(catalog, *id)
        })
    })?;

    let (create, subfolder) = query.plan(&api, folder).unzip();
    let folder = subfolder.unwrap_or(folder);
    let moved = Command::Folder(FolderCommand::MoveVideos { folder, videos });
    let commands: Vec<Command> = create.into_iter().chain([moved]).collect();
    api.catalog.propose_all(caller, commands).await?;
    Ok(StatusCode::NO_CONTENT)
}

fn check_editable(
    api: &Api,
    access: &Access,
    project: ProjectId,
    folder: FolderId,
) -> Result<(), Error> {
    access.project(&api.catalog, Some(project))?;

    api.catalog
        .read(|catalog| find(catalog, project, folder, ""))?;
    Ok(())
}

/// The folder at `path` below `parent`. A folder of another project counts as missing.
fn find(
    catalog: &Catalog,
    project: ProjectId,
    parent: FolderId,
    path: &str,
) -> Result<FolderId, Error> {
    if catalog.project_of_folder(parent) != Some(project) {
        return Err(Error::folder_not_found(&parent.to_string()));
    }

    catalog
        .folder_at_path(parent, path)
        .ok_or_else(|| Error::folder_not_found(&format!("{path:?}")))
}

fn shown(
    api: &Api,
    project: ProjectId,
    parent: FolderId,
    path: &str,
) -> Result<ProjectFolder, Error> {
    api.catalog
        .read(|catalog| find(catalog, project, parent, path).map(|id| view(catalog, project, id)))
}

fn add_subfolders(
    catalog: &Catalog,
    parent: FolderId,
    is_recursive: bool,
    items: &mut Vec<ProjectFolder>,
) {
    let mut folders: Vec<&Folder> = catalog.subfolders(parent).collect();
    folders.sort_by_cached_key(|folder| natural_key(&folder.name));

    for folder in folders {
        items.push(view(catalog, folder.project, folder.id));
        if is_recursive {
            add_subfolders(catalog, folder.id, true, items);
        }
    }
}

fn view(catalog: &Catalog, project: ProjectId, id: FolderId) -> ProjectFolder {
    let record = catalog.project_folder(id);
    let top_name = catalog
        .project(project)
        .map_or(LIBRARY_NAME, |project| project.name.as_str());

    let mut ancestors: Vec<FolderId> = catalog
        .folder_chain(id)
        .map(|folder| folder.parent)
        .collect();
    ancestors.reverse();

    ProjectFolder {
        id,
        project,
        name: record
            .map_or(top_name, |folder| folder.name.as_str())
            .to_owned(),
        path: catalog.folder_path(id),
        ancestors,
        videos: catalog.count_below_folder(id),
        subfolders: catalog.subfolders(id).count() as u64,
        is_camera_card: record.is_some_and(|folder| folder.is_camera_card),
    }
}
