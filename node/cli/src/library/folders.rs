//! `reelmesh folders`: manages the folders of a project.

use api_types::access::users::Me;
use api_types::library::project_folder::{
    MoveIntoFolder, NewProjectFolder, ProjectFolder, ProjectFolderChange, ProjectFolders,
};
use clap::Subcommand;
use protocol::id::{ProjectId, VideoId};
use reqwest::Method;
use serde_json::json;

use super::tags::BATCH_MAX;
use crate::access::projects::find_project;
use crate::client::Client;
use crate::output::print;
use crate::prompt::require_confirmation;
use crate::{Error, Kind, Shared, table};

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    #[command(subcommand)]
    action: Option<Action>,
    /// Name or ID of the project [default: Library, or your only project].
    #[arg(long, global = true, value_name = "PROJECT")]
    project: Option<String>,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// List folders.
    #[command(
        alias = "list",
        after_help = "Examples:\n  reelmesh folders ls --project Documentary\n  reelmesh folders ls Footage --recursive"
    )]
    Ls {
        /// Path of the folder whose subfolders to list [default: the top folder].
        path: Option<String>,
        /// Also list the subfolders of subfolders.
        #[arg(long)]
        recursive: bool,
    },
    /// Create a folder, and any missing folders above it.
    #[command(after_help = "Examples:\n  reelmesh folders create Footage/Interviews")]
    Create {
        /// Path of the new folder.
        path: String,
    },
    /// Rename a folder.
    #[command(after_help = "Examples:\n  reelmesh folders rename Footage/Untitled Drone")]
    Rename {
        /// Path of the folder.
        path: String,
        /// Its new name.
        name: String,
    },
    /// Move a folder into another folder of its project.
    #[command(after_help = "Examples:\n  reelmesh folders mv A001 --into Footage")]
    Mv {
        /// Path of the folder.
        path: String,
        /// Path of an existing folder, or `/` for the top folder.
        #[arg(long, value_name = "PATH")]
        into: String,
    },
    /// Delete a folder with its subfolders, and move their items to the trash.
    #[command(after_help = "Examples:\n  reelmesh folders rm Footage/Tests")]
    Rm {
        /// Path of the folder.
        path: String,
        /// Don't ask before deleting a folder that has items.
        #[arg(long)]
        yes: bool,
    },
}

pub(crate) async fn run(shared: &Shared, args: Args) -> Result<(), Error> {
    let client = Client::new(shared)?;
    let project = match &args.project {
        Some(name) => find_project(&client, name).await?.id,
        None => default_project(&client).await?,
    };

    match args.action {
        None => list(shared, &client, project, "", false).await,
        Some(Action::Ls { path, recursive }) => {
            let path = path.unwrap_or_default();
            list(shared, &client, project, &path, recursive).await
        }
        Some(Action::Create { path }) => {
            let folder = create(&client, project, &path).await?;
            print(shared, &folder, || {
                format!("The folder {} is ready.", shown(&folder.path))
            });
            Ok(())
        }
        Some(Action::Rename { path, name }) => {
            let body = ProjectFolderChange {
                name: Some(name),
                parent: None,
            };
            change(shared, &client, project, &path, &body).await
        }
        Some(Action::Mv { path, into }) => {
            let parent = Some(find(&client, project, &into).await?.id);
            let body = ProjectFolderChange { name: None, parent };
            change(shared, &client, project, &path, &body).await
        }
        Some(Action::Rm { path, yes }) => delete(shared, &client, project, &path, yes).await,
    }
}

/// The project that a folder's path refers to without `--project`.
pub(super) async fn default_project(client: &Client) -> Result<ProjectId, Error> {
    let me: Me = client.fetch("/me", &[]).await?;
    let sees_library = me
        .projects
        .iter()
        .any(|project| project.id == ProjectId::LIBRARY);

    match me.projects.as_slice() {
        [only] => Ok(only.id),
        [_, ..] if !sees_library => {
            let error = Error::new(Kind::Usage, "you are a member of several projects");
            Err(error.hint("choose the folder's project with --project"))
        }
        _ => Ok(ProjectId::LIBRARY),
    }
}

pub(super) async fn find(
    client: &Client,
    project: ProjectId,
    path: &str,
) -> Result<ProjectFolder, Error> {
    Ok(fetch(client, project, path, false).await?.folder)
}

/// Finds or creates a folder.
async fn create(client: &Client, project: ProjectId, path: &str) -> Result<ProjectFolder, Error> {
    let body = NewProjectFolder {
        parent: None,
        path: path.to_owned(),
    };
    client
        .post_json(&format!("/projects/{project}/folders"), &body)
        .await
}

/// The query string with which a move also creates its destination folder, atomically.
pub(super) fn subfolder_query(path: &str) -> String {
    let path = percent_encoding::utf8_percent_encode(path, percent_encoding::NON_ALPHANUMERIC);
    format!("?subfolder={path}")
}

/// Moves items of `project` into the folder at `path`, which is created if necessary.
pub(super) async fn fill(
    client: &Client,
    project: ProjectId,
    path: &str,
    ids: &[VideoId],
) -> Result<(), Error> {
    let top = find(client, project, "").await?;
    let route = format!("{}/videos{}", route_of(&top), subfolder_query(path));

    for (number, batch) in ids.chunks(BATCH_MAX).enumerate() {
        let body = MoveIntoFolder {
            videos: batch.to_vec(),
        };
        let moved = client.change(Method::POST, &route, &body).await;

        moved.map_err(|error| match number * BATCH_MAX {
            0 => error,
            done => error.hint(format!("the first {done} videos were moved")),
        })?;
    }
    Ok(())
}

/// A folder's path in a sentence.
pub(super) fn shown(path: &str) -> String {
    format!("/{}", table::printable(path.trim_matches('/')))
}

async fn list(
    shared: &Shared,
    client: &Client,
    project: ProjectId,
    path: &str,
    is_recursive: bool,
) -> Result<(), Error> {
    let found = fetch(client, project, path, is_recursive).await?;
    let empty = format!("{} has no folders.", table::printable(&found.folder.name));
    let head = ["ID", "ITEMS", "KIND", "PATH"];

    table::print_list(shared, &found.items, &empty, head, |folder| {
        let kind = if folder.is_camera_card {
            "card"
        } else {
            "folder"
        };
        [
            folder.id.to_string(),
            folder.videos.to_string(),
            kind.to_owned(),
            folder.path.clone(),
        ]
    });
    Ok(())
}

async fn change(
    shared: &Shared,
    client: &Client,
    project: ProjectId,
    path: &str,
    body: &ProjectFolderChange,
) -> Result<(), Error> {
    let old = find(client, project, path).await?;
    let new: ProjectFolder = client
        .send_json(Method::PATCH, &route_of(&old), body)
        .await?;

    print(shared, &new, || {
        format!("{} is now {}.", shown(&old.path), shown(&new.path))
    });
    Ok(())
}

async fn delete(
    shared: &Shared,
    client: &Client,
    project: ProjectId,
    path: &str,
    is_confirmed: bool,
) -> Result<(), Error> {
    let folder = find(client, project, path).await?;
    let name = shown(&folder.path);
    let items = table::count(folder.videos, "item");

    // The node refuses to delete the top folder, so that needs no question.
    if folder.videos > 0 && !is_confirmed && !folder.path.is_empty() {
        require_confirmation(&format!("Delete {name}, and move {items} to the trash?"))?;
    }
    client.delete(&route_of(&folder)).await?;

    let result = json!({ "deleted": folder.id, "videos": folder.videos });
    print(shared, &result, || match folder.videos {
        0 => format!("Deleted {name}."),
        _ => format!("Deleted {name}, and moved {items} to the trash."),
    });
    Ok(())
}

async fn fetch(
    client: &Client,
    project: ProjectId,
    path: &str,
    is_recursive: bool,
) -> Result<ProjectFolders, Error> {
    let query = [
        ("path", path.to_owned()),
        ("recursive", is_recursive.to_string()),
    ];
    client
        .fetch(&format!("/projects/{project}/folders"), &query)
        .await
}

fn route_of(folder: &ProjectFolder) -> String {
    format!("/projects/{}/folders/{}", folder.project, folder.id)
}
