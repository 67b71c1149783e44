//! Serves `/api/v1/projects`: projects and their members.

use std::collections::BTreeSet;

use api_types::Page;
use api_types::access::users::{
    LosingVideo, Member as MemberBody, MemberLevel, MovePreview, Moved, MovingVideo, NewProject,
    Project, ProjectChange,
};
use api_types::problem::Problem;
use axum::extract::{Path, State};
use axum::http::StatusCode;
use axum::response::Response;
use catalog::access::caller::Caller;
use catalog::access::users::{
    ChangeProject, CreateProject, Member, MoveVideos, Permission, SetMember, UserCommand,
};
use catalog::expectation::Subject;
use catalog::placement::SiteRulesChange;
use catalog::{Catalog, Command};
use protocol::format_level::FormatLevel;
use protocol::id::{FolderId, GroupId, ProjectId, UserId, VideoId};
use protocol::name::natural_key;
use protocol::role::AccessLevel;

use super::permissions::Access;
use crate::cluster::format_level::require_level;
use crate::error::Error;
use crate::library::project_folder::SubfolderQuery;
use crate::server::client_clock::ClientClock;
use crate::server::expected_values::Expected;
use crate::server::extract::{Id, Json, Query};
use crate::server::local_client::Local;
use crate::state::Api;
use crate::storage::kept_copies::Candidates;

/// The response body for a project, or `None` if `access` cannot see it.
fn shown(
    catalog: &Catalog,
    access: &Access,
    clock: ClientClock,
    project: &catalog::access::users::Project,
) -> Option<Project> {
    let level = access.0.level(project.id);
    (level.is_some() || catalog.manages(&access.0, project.id))
        .then(|| described(catalog, clock, project, level))
}

fn described(
    catalog: &Catalog,
    clock: ClientClock,
    project: &catalog::access::users::Project,
    level: Option<AccessLevel>,
) -> Project {
    let member = |(member, level): (&Member, &AccessLevel)| {
        let (id, name, is_group) = match member {
            Member::User(id) => {
                let name = catalog.user(*id)?.name.clone();
                (id.to_string(), name, false)
            }
            Member::Group(id) => (id.to_string(), catalog.group(*id)?.name.clone(), true),
        };
        Some(MemberBody {
            id,
            name,
            is_group,
            level: *level,
        })
    };
    let mut members: Vec<MemberBody> = project.members.iter().filter_map(member).collect();
    members.sort_by_cached_key(|member| natural_key(&member.name));
    Project {
        id: project.id,
        name: project.name.clone(),
        created_at: project.created_at,
        videos: catalog.count_in_project(project.id),
        level,
        members,
        viewers_download: project.viewers_download,
        editors_download_originals: project.editors_download_originals,
        editors_share: project.editors_share,
        is_restricted: project.is_restricted,
        is_closed: project.is_closed,
        locked_until: catalog.end_of_lock(project).map(|end| clock.shown(end)),
        used_bytes: catalog.bytes_in_project(project.id),
        quota_bytes: project.quota_bytes,
        copies: project.copies,
        share: project.share,
        preset: project.preset.clone(),
        pools: project.pools.iter().cloned().collect(),
        original_sites: project.sites.originals.iter().cloned().collect(),
        excluded_sites: project.sites.excluded.iter().cloned().collect(),
        rendition_sites: project.sites.renditions.iter().cloned().collect(),
    }
}

fn found(api: &Api, access: &Access, clock: ClientClock, id: ProjectId) -> Result<Project, Error> {
    let found = api.catalog.read(|catalog| {
        let project = catalog.project(id)?;
        shown(catalog, access, clock, project)
    });
    found.ok_or_else(|| Error::project_not_found(id))
}

/// The response to a change, with the caller's role after it. The change may have removed that
/// role, for example when an administrator seals a project.
fn changed(
    api: &Api,
    access: &Access,
    clock: ClientClock,
    id: ProjectId,
) -> Result<Json<Project>, Error> {
    let found = api.catalog.read(|catalog| {
        let now = access
            .0
            .account
            .map(|account| catalog.permissions(&account));
        let level = now.as_ref().unwrap_or(&access.0).level(id);
        Some(described(catalog, clock, catalog.project(id)?, level))
    });
    found.map(Json).ok_or_else(|| Error::project_not_found(id))
}

async fn propose(api: &Api, caller: Caller, command: UserCommand) -> Result<(), Error> {
    api.catalog.propose(caller, Command::Users(command)).await?;
    Ok(())
}

/// List the projects that you can see, by name
#[utoipa::path(get, path = "/api/v1/projects", tag = "projects",
    responses((status = 200, body = Page<Project>)))]
pub(crate) async fn list(
    State(api): State<Api>,
    access: Access,
    clock: ClientClock,
) -> Json<Page<Project>> {
    let mut items: Vec<Project> = api.catalog.read(|catalog| {
        let projects = catalog.projects();
        projects
            .filter_map(|project| shown(catalog, &access, clock, project))
            .collect()
    });
    items.sort_by_cached_key(|project| (natural_key(&project.name), project.created_at));
    Json(Page {
        total: items.len() as u64,
        items,
        next_cursor: None,
    })
}

/// Create a project
#[utoipa::path(post, path = "/api/v1/projects", tag = "projects", request_body = NewProject,
    responses((status = 201, body = Project), (status = 403, body = Problem), (status = 409, body = Problem)))]
pub(crate) async fn create(
    State(api): State<Api>,
    caller: Caller,
    _: Local,
    access: Access,
    clock: ClientClock,
    Json(new): Json<NewProject>,
) -> Result<(StatusCode, Json<Project>), Error> {
    let project = ProjectId::from_uuid(crate::server::idempotency_header::new_id());
    let name = new.name.trim().to_owned();
    let create = UserCommand::CreateProject(CreateProject { project, name });
    propose(&api, caller, create).await?;
    found(&api, &access, clock, project).map(|project| (StatusCode::CREATED, Json(project)))
}

/// Get a project with its members
#[utoipa::path(get, path = "/api/v1/projects/{id}", tag = "projects",
    params(("id" = ProjectId, Path)),
    responses((status = 200, body = Project), (status = 404, body = Problem)))]
pub(crate) async fn one(
    State(api): State<Api>,
    access: Access,
    clock: ClientClock,
    Id(id): Id<ProjectId>,
) -> Result<Json<Project>, Error> {
    found(&api, &access, clock, id).map(Json)
}

/// Change a project
#[utoipa::path(patch, path = "/api/v1/projects/{id}", tag = "projects",
    params(("id" = ProjectId, Path)), request_body = ProjectChange,
    responses((status = 200, body = Project), (status = 403, body = Problem), (status = 404, body = Problem), (status = 409, body = Problem)))]
pub(crate) async fn change(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    clock: ClientClock,
    Id(project): Id<ProjectId>,
    Json(change): Json<ProjectChange>,
) -> Result<Json<Project>, Error> {
    let old = found(&api, &access, clock, project)?;
    // A client may send back the date that it has read, even that of an expired lock.
    let lock = change
        .locked_until
        .filter(|date| Some(*date) != old.locked_until);
    clock.check_future("The end of the lock", lock)?;
    let current_lock = api
        .catalog
        .read(|catalog| catalog.project(project)?.locked_until);

    let is_restricting = change.is_restricted == Some(true) && !old.is_restricted;
    let has_manager = |all: &Catalog| {
        all.project(project)
            .is_some_and(|it| all.has_manager(&it.members))
    };
    if is_restricting && !api.catalog.read(has_manager) {
        let detail = format!(
            "The project can't be restricted, because it has no enabled manager who could remove the restriction. Add one first, for example with `reelmesh projects member {:?} USER manager`.",
            old.name
        );
        return Err(Error::conflict("project_needs_manager", detail));
    }
    let has_shared_backup = |all: &Catalog| all.backups_lost_by(project).next().is_some();
    if change.is_restricted == Some(true) && api.catalog.read(has_shared_backup) {
        let action = "Restricting a project that has no backup policy of its own";
        require_level(&api, FormatLevel::inherits_backup_policies, action)?;
    }
    let sites = SiteRulesChange {
        originals: change.original_sites.map(BTreeSet::from_iter),
        excluded: change.excluded_sites.map(BTreeSet::from_iter),
        renditions: change.rendition_sites.map(BTreeSet::from_iter),
    };
    let change = UserCommand::ChangeProject(ChangeProject {
        project,
        name: change.name.map(|name| name.trim().to_owned()),
        viewers_download: change.viewers_download,
        editors_download_originals: change.editors_download_originals,
        editors_share: change.editors_share,
        is_restricted: change.is_restricted,
        is_closed: change.is_closed,
        locked_until: lock.map(|date| clock.stored_lock(date, current_lock)),
        quota_bytes: change.quota_bytes,
        copies: change.copies,
        share: change.share,
        preset: change.preset,
        pools: change.pools.map(|names| names.into_iter().collect()),
        sites,
        is_imported: false,
    });
    propose(&api, caller, change).await?;
    changed(&api, &access, clock, project)
}

/// Remove an empty project
#[utoipa::path(delete, path = "/api/v1/projects/{id}", tag = "projects",
    params(("id" = ProjectId, Path)),
    responses((status = 204, headers(("Reelmesh-Kept" = String, description = "JSON that lists the copies that outlast a permanent deletion, if there are any"))),
        (status = 403, body = Problem), (status = 404, body = Problem), (status = 409, body = Problem)))]
pub(crate) async fn remove(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    clock: ClientClock,
    Id(project): Id<ProjectId>,
) -> Result<Response, Error> {
    found(&api, &access, clock, project)?;
    let sidecars = Candidates::read(&api, |catalog| catalog.files_ending_with(project));
    propose(&api, caller, UserCommand::RemoveProject { project }).await?;
    Ok(sidecars.response(&api))
}

/// Finds the user or group with this id.
fn member(api: &Api, text: &str) -> Result<Member, Error> {
    let found = api.catalog.read(|catalog| {
        let user = text
            .parse::<UserId>()
            .ok()
            .filter(|id| catalog.user(*id).is_some());
        let group = text
            .parse::<GroupId>()
            .ok()
            .filter(|id| catalog.group(*id).is_some());
        user.map(Member::User).or_else(|| group.map(Member::Group))
    });
    let shown: String = text.chars().take(60).collect();
    found.ok_or_else(|| Error::user_not_found(shown))
}

/// Add a user or a group to a project, or change their role
#[utoipa::path(put, path = "/api/v1/projects/{id}/members/{member}", tag = "projects",
    params(("id" = ProjectId, Path), ("member" = String, Path), Expected), request_body = MemberLevel,
    responses((status = 200, body = Project), (status = 403, body = Problem), (status = 404, body = Problem), (status = 409, body = Problem)))]
pub(crate) async fn add_member(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    clock: ClientClock,
    Path((project, name)): Path<(ProjectId, String)>,
    Query(expected): Query<Expected>,
    Json(MemberLevel { level }): Json<MemberLevel>,
) -> Result<Json<Project>, Error> {
    let level = Some(level);
    set_member(&api, caller, &access, project, &name, level, &expected).await?;
    changed(&api, &access, clock, project)
}

/// Remove a member from a project
#[utoipa::path(delete, path = "/api/v1/projects/{id}/members/{member}", tag = "projects",
    params(("id" = ProjectId, Path), ("member" = String, Path)),
    responses((status = 204), (status = 403, body = Problem), (status = 404, body = Problem), (status = 409, body = Problem)))]
pub(crate) async fn remove_member(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    Path((project, name)): Path<(ProjectId, String)>,
) -> Result<StatusCode, Error> {
    let expected = Expected::default();
    set_member(&api, caller, &access, project, &name, None, &expected).await?;
    Ok(StatusCode::NO_CONTENT)
}

async fn set_member(
    api: &Api,
    caller: Caller,
    access: &Access,
    project: ProjectId,
    name: &str,
    level: Option<AccessLevel>,
    expected: &Expected,
) -> Result<(), Error> {
    found(api, access, ClientClock::of_cluster(api), project)?;
    let member = member(api, name)?;
    let set = SetMember {
        project,
        member,
        level,
    };
    // The CLI on a node's machine needs no account, and can always add a manager again.
    if access.0.account.is_some() && api.catalog.read(|all| removes_last_manager(all, set)) {
        let detail = "A restricted project needs an enabled manager, and this is its last one. Add another manager first, or remove the restriction.";
        return Err(Error::conflict("project_needs_manager", detail));
    }

    let set = Command::Users(UserCommand::SetMember(set));
    let guarded = expected.guard([Subject::Role(project, member)], [set]);
    api.catalog.propose_all(caller, guarded).await?;
    Ok(())
}

/// Whether a restricted project would lose its last manager. Changes to accounts and groups aren't
/// refused, because an administrator must be able to end a user's access; they raise an alert.
fn removes_last_manager(catalog: &Catalog, set: SetMember) -> bool {
    let Some(project) = catalog.project(set.project).filter(|it| it.is_restricted) else {
        return false;
    };

    let mut members = project.members.clone();
    members.remove(&set.member);
    members.extend(set.level.map(|level| (set.member, level)));
    catalog.has_manager(&project.members) && !catalog.has_manager(&members)
}

/// Move videos into a project
///
/// All versions of a video move with it, and so does its deletion lock. The videos leave the bins and
/// review links of their old project, and rejoin them if they are moved back.
#[utoipa::path(post, path = "/api/v1/projects/{id}/videos", tag = "projects",
    params(("id" = ProjectId, Path), Expected, SubfolderQuery), request_body = Moved,
    responses((status = 204), (status = 403, body = Problem), (status = 404, body = Problem)))]
pub(crate) async fn take_videos(
    State(api): State<Api>,
    caller: Caller,
    access: Access,
    Id(to): Id<ProjectId>,
    Query(expected): Query<Expected>,
    Query(query): Query<SubfolderQuery>,
    Json(Moved { videos, into }): Json<Moved>,
) -> Result<StatusCode, Error> {
    let parent = into.unwrap_or_else(|| FolderId::top(to));
    let (create, subfolder) = query.plan(&api, parent).unzip();
    let into = subfolder.or(into);
    check_move(&api, &access, &videos, to)?;
    // Some videos may already have moved along with another version.
    let moving: Vec<Subject> = api.catalog.read(|catalog| {
        let videos = videos.iter().filter_map(|id| catalog.video(*id));
        let moving = videos.filter(|video| video.project != to);
        moving.map(|video| Subject::Project(video.id)).collect()
    });
    let moved = Command::Users(UserCommand::MoveVideos(MoveVideos { videos, to, into }));
    let guarded = expected.guard(moving, create.into_iter().chain([moved]));
    api.catalog.propose_all(caller, guarded).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Preview moving videos into a project
///
/// Lists the videos that would move, and the bins, review links and string-outs that they would
/// leave. This request changes nothing.
#[utoipa::path(post, path = "/api/v1/projects/{id}/videos/preview", tag = "projects",
    params(("id" = ProjectId, Path)), request_body = Moved,
    responses((status = 200, body = MovePreview), (status = 403, body = Problem), (status = 404, body = Problem)))]
pub(crate) async fn preview_move(
    State(api): State<Api>,
    clock: ClientClock,
    access: Access,
    Id(to): Id<ProjectId>,
    Json(Moved { videos, .. }): Json<Moved>,
) -> Result<Json<MovePreview>, Error> {
    check_move(&api, &access, &videos, to)?;
    let now = api.catalog.now();
    Ok(Json(api.catalog.read(|catalog| {
        let plan = catalog.plan_move(&videos, to);
        let (bins, links) = catalog.left_by(&plan, now);
        let videos = plan.videos.iter().filter_map(|id| catalog.video(*id));
        let bins = bins.into_iter().filter_map(|id| catalog.bin(id));
        let links = links.into_iter().filter_map(|id| catalog.review_link(id));
        let losing = |id: String, name: &str| LosingVideo {
            id,
            name: name.to_owned(),
        };
        MovePreview {
            videos: videos
                .map(|video| MovingVideo {
                    id: video.id,
                    filename: video.filename.clone(),
                    project: video.project,
                })
                .collect(),
            bins: bins
                .map(|bin| losing(bin.id.to_string(), &bin.name))
                .collect(),
            links: links
                .map(|link| losing(link.id.to_string(), &link.title))
                .collect(),
            stringouts: catalog
                .stringouts_showing(&plan.videos)
                .map(|stringout| losing(stringout.id.to_string(), &stringout.name))
                .collect(),
            locked_until: plan.locked_until.map(|end| clock.shown(end)),
        }
    })))
}

fn check_move(api: &Api, access: &Access, videos: &[VideoId], to: ProjectId) -> Result<(), Error> {
    found(api, access, ClientClock::of_cluster(api), to)?;
    api.catalog.read(|catalog| {
        videos
            .iter()
            .try_for_each(|id| access.check_existing(catalog, Permission::Manage, *id))?;
        catalog
            .permits(&access.0, Permission::Manage, to)
            .then_some(())
            .ok_or_else(|| {
                Error::not_allowed("Moving videos requires the manager role in both projects.")
            })
    })
}
