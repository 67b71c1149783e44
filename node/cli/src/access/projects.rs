//! `reelmesh projects`: manages projects and their members.

use clap::Subcommand;
use node_base::config::Span;
use node_base::runtime::now;
use protocol::http::Page;
use protocol::http::access::users::{
    Member, MemberLevel, MovePreview, Moved, NewProject, Project, ProjectChange,
};
use protocol::name::is_same;
use protocol::role::AccessLevel;
use reqwest::Method;

use super::token::Quota;
use super::users::{find_user, print};
use crate::client::Client;
use crate::{Error, Kind, Shared, table};

#[derive(Debug, Subcommand)]
pub(crate) enum Projects {
    /// List projects with their members.
    Ls,
    /// Create a project.
    Add { name: String },
    /// Add a user or group to a project, or change their role in it.
    Member {
        project: String,
        /// Name of a user or group.
        name: String,
        /// Role in the project. viewer: can watch; reviewer: can also comment; editor: can also
        /// upload and edit; manager: can do everything; none: remove the member.
        #[arg(value_parser = ["viewer", "reviewer", "editor", "manager", "none"])]
        level: String,
    },
    /// Change a project's quota, number of copies, render share or other settings.
    Set {
        project: String,
        #[command(flatten)]
        settings: Settings,
    },
    /// Move videos, with all their versions, into a project.
    ///
    /// The videos are removed from the bins and review links of their old project, and return to
    /// them if you move them back. The command lists the affected bins and links first. A deletion
    /// lock moves with the videos.
    Move {
        project: String,
        /// Ids or file names of the videos.
        #[arg(required = true)]
        videos: Vec<String>,
        /// Only list what would change.
        #[arg(long)]
        dry_run: bool,
    },
    /// Hide a project from administrators who are not members.
    Seal { project: String },
    /// Let all administrators see a sealed project again.
    Unseal { project: String },
    /// Close a project: its videos are hidden from all users until `open`.
    Close { project: String },
    /// Open a closed project.
    Open { project: String },
    /// Remove an empty project.
    Remove { project: String },
}

/// Project settings. Omitted settings are unchanged.
#[derive(Debug, clap::Args)]
#[group(required = true, multiple = true)]
pub(crate) struct Settings {
    /// Storage quota for originals, such as 2TB, or "none".
    #[arg(long, value_name = "SIZE")]
    quota: Option<Quota>,
    /// Number of machines that store each original; 0 uses the cluster's setting.
    #[arg(long, value_name = "NUMBER")]
    copies: Option<u32>,
    /// Scheduling weight, from 1 to 1000. Projects with queued jobs share the farm in proportion to
    /// their weights. A new project has 10.
    #[arg(long, value_name = "NUMBER")]
    share: Option<u32>,
    /// Default preset for edit proxies, or "none".
    #[arg(long, value_name = "NAME")]
    preset: Option<String>,
    /// Prevent originals from being permanently deleted for this long, such as 90d. A lock can only
    /// be extended.
    #[arg(long, value_name = "SPAN")]
    lock: Option<Span>,
}

pub(crate) async fn find_project(client: &Client, name: &str) -> Result<Project, Error> {
    let page: Page<Project> = client.fetch("/projects", &[]).await?;
    let is_wanted = |one: &Project| is_same(&one.name, name) || one.id.to_string() == name;
    page.items.into_iter().find(is_wanted).ok_or_else(|| {
        Error::new(Kind::NotFound, format!("there is no project {name:?}"))
            .hint("`reelmesh projects ls` lists those that you may see")
    })
}

pub(crate) async fn run(shared: &Shared, action: Projects) -> Result<(), Error> {
    let client = Client::new(shared)?;
    match action {
        Projects::Ls => list(shared, &client).await,
        Projects::Add { name } => {
            let project: Project = client.post_json("/projects", &NewProject { name }).await?;
            print(shared, &project, || format!("created {}", project.name));
            Ok(())
        }
        Projects::Member {
            project,
            name,
            level,
        } => {
            let project = find_project(&client, &project).await?;
            let member = find_member(&client, &project, &name).await?;
            let path = format!("/projects/{}/members/{member}", project.id);
            let Ok(level) = level.parse::<AccessLevel>() else {
                client.delete(&path).await?;
                print(shared, &serde_json::json!({ "removed": member }), || {
                    format!("{name} is no longer a member of {}", project.name)
                });
                return Ok(());
            };
            let body = MemberLevel { level };
            let project: Project = client.send_json(Method::PUT, &path, &body).await?;
            print(shared, &project, || {
                format!("{name} is {} in {}", level.as_str(), project.name)
            });
            Ok(())
        }
        Projects::Set { project, settings } => {
            let change = change(settings)?;
            set(shared, &client, &project, &change, "changed {}").await
        }
        Projects::Move {
            project,
            videos,
            dry_run,
        } => move_videos(shared, &client, &project, &videos, dry_run).await,
        Projects::Seal { project } => {
            set(
                shared,
                &client,
                &project,
                &sealed(true),
                "{} is sealed: administrators see it only if they are members",
            )
            .await
        }
        Projects::Unseal { project } => {
            set(
                shared,
                &client,
                &project,
                &sealed(false),
                "{} is no longer sealed",
            )
            .await
        }
        Projects::Close { project } => {
            set(shared, &client, &project, &closed(true), "{} is closed").await
        }
        Projects::Open { project } => {
            set(shared, &client, &project, &closed(false), "{} is open").await
        }
        Projects::Remove { project } => {
            let project = find_project(&client, &project).await?;
            client.delete(&format!("/projects/{}", project.id)).await?;
            print(
                shared,
                &serde_json::json!({ "removed": project.id }),
                || format!("removed {}", project.name),
            );
            Ok(())
        }
    }
}

#[expect(clippy::print_stdout, reason = "this is the command line")]
async fn list(shared: &Shared, client: &Client) -> Result<(), Error> {
    let page: Page<Project> = client.fetch("/projects", &[]).await?;
    if shared.json {
        page.items
            .iter()
            .for_each(|one| println!("{}", serde_json::json!(one)));
        return Ok(());
    }
    let member = |member: &Member| format!("{} ({})", member.name, member.level.as_str());
    let row = |one: &Project| {
        let members: Vec<String> = one.members.iter().map(member).collect();
        let states = [
            (one.is_sealed, "sealed"),
            (one.is_closed, "closed"),
            (one.locked_until > Some(now()), "locked"),
        ];
        let states: Vec<&str> = states
            .into_iter()
            .filter_map(|(is, state)| is.then_some(state))
            .collect();
        [
            one.name.clone(),
            one.videos.to_string(),
            members.join(", "),
            states.join(", "),
        ]
    };
    let rows: Vec<[String; 4]> = page.items.iter().map(row).collect();
    table::print(["NAME", "VIDEOS", "MEMBERS", "STATE"], &rows);
    Ok(())
}

fn change(settings: Settings) -> Result<ProjectChange, Error> {
    let Settings {
        quota,
        copies,
        share,
        preset,
        lock,
    } = settings;
    // Zero is ambiguous: in this API it means no quota, but for a token it means no uploads.
    if quota == Some(Quota(Some(0))) {
        return Err(
            Error::new(Kind::Usage, "a project cannot have a quota of 0").hint(
                "`--quota none` removes the quota; `reelmesh projects close` puts a project away",
            ),
        );
    }
    Ok(ProjectChange {
        quota_bytes: quota.map(|quota| quota.0.unwrap_or(0)),
        copies,
        share,
        preset: preset.map(|name| if name == "none" { String::new() } else { name }),
        locked_until: lock.map(|span| now() + protocol::time::Span::from(span)),
        ..ProjectChange::default()
    })
}

#[expect(clippy::print_stderr, reason = "a warning beside the output")]
async fn move_videos(
    shared: &Shared,
    client: &Client,
    project: &str,
    names: &[String],
    is_dry_run: bool,
) -> Result<(), Error> {
    let project = find_project(client, project).await?;
    let mut moved = Moved { videos: Vec::new() };
    for name in names {
        moved.videos.push(client.video(name).await?.id);
    }
    let path = format!("/projects/{}/videos", project.id);
    let preview = match client
        .post_json::<MovePreview>(&format!("{path}/preview"), &moved)
        .await
    {
        // Older nodes have no preview.
        Err(error) if error.kind() == Kind::NotFound && !is_dry_run => None,
        preview => Some(preview?),
    };
    if let Some(preview) = preview.as_ref().filter(|_| !shared.json) {
        for bin in &preview.bins {
            eprintln!("The bin {:?} will lose a video.", bin.name);
        }
        for link in &preview.links {
            eprintln!("The review link {:?} will lose a video.", link.name);
        }
        if let Some(until) = preview.locked_until {
            eprintln!("The deletion lock until {until} moves along.");
        }
    }
    let count = preview
        .as_ref()
        .map_or(names.len(), |preview| preview.videos.len());
    let videos = table::count(count as u64, "video");
    if is_dry_run {
        print(shared, &preview, || {
            format!("would move {videos} to {}", project.name)
        });
        return Ok(());
    }
    client.change(Method::POST, &path, &moved).await?;
    let done = serde_json::json!({ "moved": count, "preview": preview });
    print(shared, &done, || {
        format!("moved {videos} to {}", project.name)
    });
    Ok(())
}

fn sealed(is_sealed: bool) -> ProjectChange {
    ProjectChange {
        is_sealed: Some(is_sealed),
        ..ProjectChange::default()
    }
}

fn closed(is_closed: bool) -> ProjectChange {
    ProjectChange {
        is_closed: Some(is_closed),
        ..ProjectChange::default()
    }
}

/// Changes a project, and prints `done` with `{}` replaced by the project's name.
async fn set(
    shared: &Shared,
    client: &Client,
    name: &str,
    change: &ProjectChange,
    done: &str,
) -> Result<(), Error> {
    let project = find_project(client, name).await?;
    let path = format!("/projects/{}", project.id);
    let project: Project = client.send_json(Method::PATCH, &path, change).await?;
    print(shared, &project, || done.replace("{}", &project.name));
    Ok(())
}

/// Returns the id of a member, or of a user or group that can become one.
async fn find_member(client: &Client, project: &Project, name: &str) -> Result<String, Error> {
    let known = project.members.iter().find(|one| is_same(&one.name, name));
    if let Some(known) = known {
        return Ok(known.id.clone());
    }
    let groups: Page<protocol::http::access::users::Group> = client.fetch("/groups", &[]).await?;
    if let Some(group) = groups.items.iter().find(|group| is_same(&group.name, name)) {
        return Ok(group.id.to_string());
    }
    find_user(client, name)
        .await
        .map(|user| user.id.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_quota_of_nothing_does_not_remove_the_quota() {
        let with = |quota: &str| {
            let settings = Settings {
                quota: Some(quota.parse().unwrap()),
                copies: None,
                share: None,
                preset: None,
                lock: None,
            };
            change(settings).map(|change| change.quota_bytes)
        };
        assert_eq!(with("0TB").unwrap_err().kind(), Kind::Usage);
        assert_eq!(with("none").unwrap(), Some(0));
        assert_eq!(with("2TB").unwrap(), Some(2_000_000_000_000));
    }
}
