//! `reelmesh projects`: manages projects and their members.

use api_types::Page;
use api_types::access::users::{Me, Member, MemberLevel, NewProject, Project, ProjectChange};
use clap::Subcommand;
use node_base::config::Span;
use node_base::runtime::now;
use protocol::role::AccessLevel;
use protocol::time::Timestamp;
use reqwest::Method;

use super::token::Quota;
use super::users::find_user;
use crate::client::Client;
use crate::client::matching::{Accept, resolve};
use crate::output::print;
use crate::review::active_links::Links;
use crate::storage::kept_copies;
use crate::{Error, Kind, Shared, examples, progress, table};

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    #[command(subcommand)]
    action: Option<Projects>,
}

#[derive(Debug, Subcommand)]
enum Projects {
    /// List projects and their members.
    #[command(after_help = examples!("projects ls"))]
    Ls,
    /// Show a project's members, storage and settings.
    #[command(after_help = examples!("projects show Documentary"))]
    Show {
        /// Name or ID of the project.
        project: String,
    },
    /// Create a project.
    #[command(after_help = examples!("projects create Documentary"))]
    Create {
        /// Project name.
        name: String,
    },
    /// Change a project's quota, number of copies, scheduling weight or other settings.
    #[command(after_help = examples!("projects set Documentary --quota 2TB --preset dnxhr-lb", "projects set Documentary --allow-pool night", "projects set Documentary --originals-at berlin,lyon --renditions-at lyon"))]
    Set {
        /// Name or ID of the project.
        project: String,
        #[command(flatten)]
        settings: Settings,
    },
    /// Add a user or group to a project, change their role, or remove them.
    #[command(after_help = examples!("projects member Documentary anna@example.com editor"))]
    Member {
        /// Name or ID of the project.
        project: String,
        /// Name of a user or group.
        name: String,
        /// Role in the project. Viewers can watch; reviewers can also comment and approve; editors
        /// can also upload, tag and delete videos and create subclips; managers can also manage
        /// members and settings. Use `none` to remove the member.
        #[arg(value_name = "ROLE", value_parser = ["viewer", "reviewer", "editor", "manager", "none"])]
        level: String,
    },
    /// Restrict a project, hiding it from administrators who are not members.
    ///
    /// The project must have a manager. It gets its own copy of each backup policy for all projects,
    /// which its managers can disable. Its files are removed from the delivery folders that don't
    /// name it.
    #[command(after_help = examples!("projects restrict Documentary"))]
    Restrict {
        /// Name or ID of the project.
        project: String,
    },
    /// Remove a project's restriction, so that all administrators can see it.
    #[command(after_help = examples!("projects unrestrict Documentary"))]
    Unrestrict {
        /// Name or ID of the project.
        project: String,
    },
    /// Archive a project, which hides its videos from all users.
    ///
    /// This moves no files and frees no space. To move its originals to an archive, run
    /// `reelmesh originals archive --project NAME`.
    #[command(after_help = examples!("projects archive Documentary"))]
    Archive {
        /// Name or ID of the project.
        project: String,
    },
    /// Show an archived project again.
    ///
    /// This moves no files. To bring its originals back from an archive, run
    /// `reelmesh originals restore --project NAME`.
    #[command(after_help = examples!("projects unarchive Documentary"))]
    Unarchive {
        /// Name or ID of the project.
        project: String,
    },
    /// Delete an empty project.
    #[command(after_help = examples!("projects rm Documentary"))]
    Rm {
        /// Name or ID of the project.
        project: String,
    },
}

/// Project settings. Omitted settings are unchanged.
#[derive(Debug, clap::Args)]
#[group(required = true, multiple = true)]
pub(crate) struct Settings {
    /// Storage quota for originals, such as 2TB, or "none".
    #[arg(long, value_name = "SIZE")]
    quota: Option<Quota>,
    /// Number of nodes that store each original; 0 uses the cluster default.
    #[arg(long, value_name = "N")]
    copies: Option<u32>,
    /// Scheduling weight, from 1 to 1000. Projects with queued jobs share render time in proportion
    /// to their weights. New projects have a weight of 10.
    #[arg(long = "weight", value_name = "N")]
    share: Option<u32>,
    /// Default preset for proxies, or "none".
    #[arg(long, value_name = "NAME")]
    preset: Option<String>,
    /// Prevent originals from being permanently deleted for this long, such as 90d. A lock can only
    /// be extended.
    #[arg(long, value_name = "DURATION")]
    lock: Option<Span>,
    /// Let this worker pool render the project while it is restricted. Repeat the option for
    /// several pools.
    #[arg(long = "allow-pool", value_name = "POOL")]
    allowed_pools: Vec<String>,
    /// Undo `--allow-pool`.
    #[arg(long = "deny-pool", value_name = "POOL")]
    denied_pools: Vec<String>,
    /// Sites that must each hold a copy of every original, separated by commas, or "none". Replaces
    /// the current list.
    #[arg(long, value_name = "SITES", value_delimiter = ',')]
    originals_at: Vec<String>,
    /// Sites that must not store or render the originals, separated by commas, or "none". Copies
    /// there are moved to other sites.
    #[arg(long, value_name = "SITES", value_delimiter = ',')]
    no_originals_at: Vec<String>,
    /// Sites that get the renditions in advance, so that they play there without the origin,
    /// separated by commas, or "none".
    #[arg(long, value_name = "SITES", value_delimiter = ',')]
    renditions_at: Vec<String>,
}

pub(crate) async fn find_project(client: &Client, name: &str) -> Result<Project, Error> {
    let page: Page<Project> = client.fetch("/projects", &[]).await?;
    if let Some(project) = resolve(page.items, name, Accept::Exact)? {
        return Ok(project);
    }
    // The default project, Library, is created together with the first user.
    let me = client.fetch::<Me>("/me", &[]).await;
    if me.is_ok_and(|me| !me.has_users && me.projects.is_empty()) {
        let message = format!(
            "cannot use project {name:?}: there are no projects until the first user is created"
        );
        return Err(Error::new(Kind::NotFound, message).hint("create an administrator with `reelmesh users create NAME --admin`; this turns on sign-in and puts all videos in the project \"Library\""));
    }
    Err(
        Error::new(Kind::NotFound, format!("there is no project {name:?}"))
            .hint("run `reelmesh projects ls` to list your projects"),
    )
}

pub(crate) async fn run(shared: &Shared, args: Args) -> Result<(), Error> {
    let client = Client::new(shared)?;
    match args.action.unwrap_or(Projects::Ls) {
        Projects::Show { project } => show(shared, &client, &project).await,
        Projects::Ls => list(shared, &client).await,
        Projects::Create { name } => {
            let project: Project = client.post_json("/projects", &NewProject { name }).await?;
            print(shared, &project, || {
                format!("Created project {}.", project.name)
            });
            Ok(())
        }
        Projects::Member {
            project,
            name,
            level,
        } => Box::pin(set_member(shared, &client, &project, &name, &level)).await,
        Projects::Set { project, settings } => update(shared, &client, &project, settings).await,
        Projects::Restrict { project } => Box::pin(restrict(shared, &client, &project)).await,
        Projects::Unrestrict { project } => {
            let done = "Project {} is no longer restricted.";
            set(shared, &client, &project, &restricted(false), done).await
        }
        Projects::Archive { project } => {
            set(
                shared,
                &client,
                &project,
                &closed(true),
                "Archived project {}.",
            )
            .await
        }
        Projects::Unarchive { project } => {
            set(
                shared,
                &client,
                &project,
                &closed(false),
                "Unarchived project {}.",
            )
            .await
        }
        Projects::Rm { project } => {
            let project = find_project(&client, &project).await?;
            remove(shared, &client, &project).await
        }
    }
}

async fn remove(shared: &Shared, client: &Client, project: &Project) -> Result<(), Error> {
    let path = format!("/projects/{}", project.id);
    let kept = client.delete_files(&path).await?;

    if shared.json {
        kept_copies::print_json(serde_json::json!({ "removed": project.id }), &kept);
    } else {
        let text = format!("Deleted project {}.", project.name);
        kept_copies::print_text(&text, "the project's sidecar files", &kept);
    }
    Ok(())
}

async fn list(shared: &Shared, client: &Client) -> Result<(), Error> {
    let page: Page<Project> = client.fetch("/projects", &[]).await?;
    let row = |one: &Project| {
        [
            one.name.clone(),
            one.videos.to_string(),
            state(one),
            members(one),
        ]
    };
    let head = ["NAME", "VIDEOS", "STATE", "MEMBERS"];
    table::print_list(shared, &page.items, "No projects.", head, row);
    Ok(())
}

async fn show(shared: &Shared, client: &Client, name: &str) -> Result<(), Error> {
    let project = find_project(client, name).await?;
    let lock = project.locked_until.filter(|until| *until > now());
    let fields = [
        ("name", project.name.clone()),
        ("id", project.id.to_string()),
        ("state", state(&project)),
        ("videos", project.videos.to_string()),
        ("members", members(&project)),
        ("used", table::bytes(project.used_bytes)),
        (
            "quota",
            project.quota_bytes.map_or_else(String::new, table::bytes),
        ),
        (
            "copies",
            project
                .copies
                .map_or_else(String::new, |copies| copies.to_string()),
        ),
        ("originals at", project.original_sites.join(", ")),
        ("no originals at", project.excluded_sites.join(", ")),
        ("renditions at", project.rendition_sites.join(", ")),
        ("weight", project.share.to_string()),
        ("preset", project.preset.clone().unwrap_or_default()),
        ("pools", project.pools.join(", ")),
        ("locked until", lock.map_or_else(String::new, table::time)),
        ("created", table::time(project.created_at)),
    ];
    table::details(shared, &project, &fields);
    Ok(())
}

fn members(project: &Project) -> String {
    let member = |member: &Member| format!("{} ({})", member.name, member.level.as_str());
    let members: Vec<String> = project.members.iter().map(member).collect();
    members.join(", ")
}

fn state(project: &Project) -> String {
    let states = [
        (project.is_restricted, "restricted"),
        (project.is_closed, "archived"),
        (project.locked_until > Some(now()), "locked"),
    ];
    let states: Vec<&str> = states
        .into_iter()
        .filter_map(|(is, state)| is.then_some(state))
        .collect();
    states.join(", ")
}

/// Gives a user or group a role in a project. The role `none` removes them.
async fn set_member(
    shared: &Shared,
    client: &Client,
    project: &str,
    name: &str,
    role: &str,
) -> Result<(), Error> {
    let project = find_project(client, project).await?;
    let member = find_member(client, &project, name).await?;
    let path = format!("/projects/{}/members/{member}", project.id);
    let links = Links::list(client).await;

    if let Ok(level) = role.parse::<AccessLevel>() {
        let body = MemberLevel { level };
        let project: Project = client.send_json(Method::PUT, &path, &body).await?;
        print(shared, &project, || {
            format!("{name} now has the {role} role in {}.", project.name)
        });
    } else {
        client.delete(&path).await?;
        print(shared, &serde_json::json!({ "removed": member }), || {
            format!("Removed {name} from {}.", project.name)
        });
    }

    links.print_disabled(shared, client).await;
    Ok(())
}

async fn update(
    shared: &Shared,
    client: &Client,
    name: &str,
    settings: Settings,
) -> Result<(), Error> {
    let (allowed, denied) = (&settings.allowed_pools, &settings.denied_pools);
    let pools = if allowed.is_empty() && denied.is_empty() {
        None
    } else {
        let project = find_project(client, name).await?;
        if !project.is_restricted && !denied.is_empty() {
            let message = format!(
                "project {} is not restricted, so it can't deny a pool",
                project.name
            );
            return Err(Error::new(Kind::Refused, message).hint(
                "restrict it with `reelmesh projects restrict`, or limit the pool with `reelmesh pools set`",
            ));
        }
        Some(changed_pools(project.pools, allowed, denied)?)
    };
    let change = ProjectChange {
        pools,
        ..change(settings)?
    };
    set(shared, client, name, &change, "Updated project {}.").await
}

/// Adds `allowed` to `pools` and removes `denied`.
fn changed_pools(
    mut pools: Vec<String>,
    allowed: &[String],
    denied: &[String],
) -> Result<Vec<String>, Error> {
    // A typo must not appear to have withdrawn a pool's access.
    if let Some(name) = denied.iter().find(|name| !pools.contains(name)) {
        let message = format!("the project doesn't allow a pool named {name:?}");
        return Err(Error::new(Kind::NotFound, message)
            .hint("run `reelmesh projects show PROJECT` to list its pools"));
    }
    pools.extend_from_slice(allowed);
    pools.retain(|name| !denied.contains(name));
    Ok(pools)
}

fn change(settings: Settings) -> Result<ProjectChange, Error> {
    let Settings {
        quota,
        copies,
        share,
        preset,
        lock,
        originals_at,
        no_originals_at,
        renditions_at,
        ..
    } = settings;
    // Zero is ambiguous: in this API it means no quota, but for a token it means no uploads.
    if quota == Some(Quota(Some(0))) {
        return Err(
            Error::new(Kind::Usage, "a project cannot have a quota of 0").hint(
                "use `--quota none` to remove the quota, or `reelmesh projects archive` to archive the project",
            ),
        );
    }
    Ok(ProjectChange {
        quota_bytes: quota.map(|quota| quota.0.unwrap_or(0)),
        copies,
        share,
        preset: preset.map(|name| if name == "none" { String::new() } else { name }),
        locked_until: lock.map(|span| now() + protocol::time::Span::from(span)),
        original_sites: site_list(originals_at),
        excluded_sites: site_list(no_originals_at),
        rendition_sites: site_list(renditions_at),
        ..ProjectChange::default()
    })
}

/// The new list of sites; `None` if the option was omitted.
fn site_list(names: Vec<String>) -> Option<Vec<String>> {
    match &names[..] {
        [] => None,
        [name] if name == "none" => Some(Vec::new()),
        _ => Some(names),
    }
}

async fn restrict(shared: &Shared, client: &Client, name: &str) -> Result<(), Error> {
    let done = "Restricted project {}. Administrators can see it only if they are members. Any backup continues, and its files leave the delivery folders for all projects.";
    set(shared, client, name, &restricted(true), done).await
}

fn restricted(is_restricted: bool) -> ProjectChange {
    ProjectChange {
        is_restricted: Some(is_restricted),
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
    if let Some(notice) = lock_notice(change, project.locked_until) {
        progress::confirm(shared, &notice);
    }
    Ok(())
}

/// Says when a lock that `change` has set ends. The node's date, `until`, can differ from the request's.
fn lock_notice(change: &ProjectChange, until: Option<Timestamp>) -> Option<String> {
    let until = table::time(change.locked_until.and(until)?);
    Some(format!(
        "Its originals can't be deleted permanently until {until}."
    ))
}

/// Returns the id of a member, or of a user or group that can become one.
async fn find_member(client: &Client, project: &Project, name: &str) -> Result<String, Error> {
    if let Some(known) = resolve(&project.members, name, Accept::Exact)? {
        return Ok(known.id.clone());
    }
    let groups: Page<api_types::access::users::Group> = client.fetch("/groups", &[]).await?;
    if let Some(group) = resolve(groups.items, name, Accept::Exact)? {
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
    fn allowing_or_denying_a_pool_keeps_the_others() {
        let names = |text: &str| -> Vec<String> { text.split(' ').map(str::to_owned).collect() };
        let pools = changed_pools(names("day night"), &names("cloud"), &names("day"));
        assert_eq!(pools.unwrap(), ["night", "cloud"]);
        let typo = changed_pools(names("night"), &[], &names("nihgt"));
        assert_eq!(typo.unwrap_err().kind(), Kind::NotFound);
    }

    #[test]
    fn setting_a_lock_shows_the_end_that_the_node_reports() {
        let until = Timestamp::from_millis(86_400_000);
        let lock = ProjectChange {
            locked_until: Some(Timestamp::default()),
            ..ProjectChange::default()
        };

        let notice = lock_notice(&lock, Some(until)).unwrap();
        assert!(notice.contains(&table::time(until)), "{notice}");
        assert_eq!(lock_notice(&restricted(true), Some(until)), None);
    }

    #[test]
    fn a_quota_of_nothing_does_not_remove_the_quota() {
        let with = |quota: &str| {
            let settings = Settings {
                quota: Some(quota.parse().unwrap()),
                copies: None,
                share: None,
                preset: None,
                lock: None,
                allowed_pools: Vec::new(),
                denied_pools: Vec::new(),
                originals_at: Vec::new(),
                no_originals_at: Vec::new(),
                renditions_at: Vec::new(),
            };
            change(settings).map(|change| change.quota_bytes)
        };
        assert_eq!(with("0TB").unwrap_err().kind(), Kind::Usage);
        assert_eq!(with("none").unwrap(), Some(0));
        assert_eq!(with("2TB").unwrap(), Some(2_000_000_000_000));
    }
}
