//! Users and groups: serves `/api/v1/people` and `/api/v1/groups`.

use api_types::Page;
use api_types::access::users::{Group, GroupContent, Invitation, NewUser, User, UserChange};
use api_types::problem::Problem;
use axum::extract::State;
use axum::http::StatusCode;
use catalog::Command;
use catalog::access::caller::Caller;
use catalog::access::users::{ChangeUser, CreateUser, Invite, UserCommand};
use protocol::id::{GroupId, UserId, VideoId};
use protocol::name::natural_key;
use protocol::time::{Span, Timestamp};

use super::authenticate::INVITATION;
use super::permissions::Access;
use super::session::new_secret;
use crate::error::Error;
use crate::server::extract::{Id, Json};
use crate::server::local_client::Local;
use crate::state::Api;

/// How long an invitation link is valid.
const LINK_VALID_FOR: Span = Span::from_secs(7 * 86_400);

pub(crate) fn shown(user: &catalog::access::users::User) -> User {
    User {
        id: user.id,
        name: user.name.clone(),
        full_name: user.full_name.clone(),
        is_admin: user.is_admin,
        is_disabled: user.is_disabled,
        is_invited: user.password.is_none() && user.identities.is_empty(),
        is_sso: !user.identities.is_empty(),
        has_totp: Some(user.totp.is_some()),
        has_password: Some(user.password.is_some()),
        created_at: user.created_at,
    }
}

/// Like [`shown`], but doesn't reveal which accounts have only a password.
fn shown_to_others(user: &catalog::access::users::User) -> User {
    User {
        has_totp: None,
        has_password: None,
        ..shown(user)
    }
}

fn one(api: &Api, id: UserId) -> Result<User, Error> {
    let found = api.catalog.read(|catalog| catalog.user(id).map(shown));
    found.ok_or_else(|| Error::user_not_found(id))
}

async fn propose(api: &Api, caller: Caller, command: UserCommand) -> Result<(), Error> {
    api.catalog.propose(caller, Command::Users(command)).await?;
    Ok(())
}

/// List users by name
#[utoipa::path(get, path = "/api/v1/people", tag = "people",
    responses((status = 200, body = Page<User>)))]
pub(crate) async fn list(State(api): State<Api>, access: Access) -> Json<Page<User>> {
    let show = |user: &catalog::access::users::User| {
        if access.0.is_admin || access.user() == Some(user.id) {
            shown(user)
        } else {
            shown_to_others(user)
        }
    };
    let mut items: Vec<User> = api
        .catalog
        .read(|catalog| catalog.users().map(show).collect());
    items.sort_by_cached_key(|user| natural_key(&user.name));
    Json(Page {
        total: items.len() as u64,
        items,
        next_cursor: None,
    })
}

/// List the users who can view a video, by name
///
/// These users can be mentioned in the video's comments.
#[utoipa::path(get, path = "/api/v1/videos/{id}/people", tag = "people", params(("id" = VideoId, Path)),
    responses((status = 200, body = Page<User>), (status = 404, body = Problem)))]
pub(crate) async fn of_video(
    State(api): State<Api>,
    Id(id): Id<VideoId>,
) -> Result<Json<Page<User>>, Error> {
    let found = api.catalog.read(|catalog| {
        let video = catalog.video(id)?;
        let mut users = catalog.users_in_project(video.project);
        users.sort_by_cached_key(|user| (natural_key(user.shown()), user.created_at));
        let users = users.into_iter();
        Some(users.map(shown_to_others).collect::<Vec<_>>())
    });
    let items = found.ok_or_else(|| Error::video_not_found(id))?;
    Ok(Json(Page {
        total: items.len() as u64,
        items,
        next_cursor: None,
    }))
}

/// Add a user
///
/// Returns an invitation link at which the user chooses a password. The first user is an
/// administrator. Once a user exists, the cluster requires sign-in.
#[utoipa::path(post, path = "/api/v1/people", tag = "people", request_body = NewUser,
    responses((status = 201, body = Invitation), (status = 403, body = Problem), (status = 409, body = Problem), (status = 422, body = Problem)))]
pub(crate) async fn create(
    State(api): State<Api>,
    caller: Caller,
    _: Local,
    Json(new): Json<NewUser>,
) -> Result<(StatusCode, Json<Invitation>), Error> {
    let user = UserId::from_uuid(uuid::Uuid::now_v7());
    let (path, invitation) = link(&api)?;
    let create = UserCommand::CreateUser(CreateUser {
        user,
        name: new.name.trim().to_owned(),
        full_name: new.full_name.trim().to_owned(),
        is_admin: new.is_admin,
        invitation: Some(invitation),
    });
    propose(&api, caller, create).await?;
    let invitation = invitation_response(&api, user, path, invitation.valid_until).await?;
    Ok((StatusCode::CREATED, Json(invitation)))
}

/// Creates an invitation link, and the record that the catalogue stores for it.
fn link(api: &Api) -> Result<(String, catalog::access::users::Invitation), Error> {
    let secret = new_secret()?;
    let invitation = catalog::access::users::Invitation {
        hash: secret.hash(),
        valid_until: api.catalog.now() + LINK_VALID_FOR,
    };
    Ok((format!("{INVITATION}?code={secret}"), invitation))
}

/// Create a new invitation link for a user to choose a password
#[utoipa::path(post, path = "/api/v1/people/{id}/invitation", tag = "people",
    params(("id" = UserId, Path)),
    responses((status = 200, body = Invitation), (status = 403, body = Problem), (status = 404, body = Problem)))]
pub(crate) async fn invite(
    State(api): State<Api>,
    caller: Caller,
    _: Local,
    Id(user): Id<UserId>,
) -> Result<Json<Invitation>, Error> {
    one(&api, user)?;
    let (path, invitation) = link(&api)?;
    propose(
        &api,
        caller,
        UserCommand::Invite(Invite { user, invitation }),
    )
    .await?;
    let invitation = invitation_response(&api, user, path, invitation.valid_until).await?;
    Ok(Json(invitation))
}

/// Builds the invitation response. Also emails the link if email is configured and the user's name
/// is an email address.
async fn invitation_response(
    api: &Api,
    user: UserId,
    path: String,
    valid_until: Timestamp,
) -> Result<Invitation, Error> {
    let user = one(api, user)?;
    let is_mailed = match &api.mailer {
        Some(mailer) => node_notify::mail::invite(mailer, &user.name, &path).await,
        None => false,
    };
    Ok(Invitation {
        user,
        path,
        valid_until,
        is_mailed,
    })
}

/// Update a user
#[utoipa::path(patch, path = "/api/v1/people/{id}", tag = "people",
    params(("id" = UserId, Path)), request_body = UserChange,
    responses((status = 200, body = User), (status = 403, body = Problem), (status = 404, body = Problem), (status = 409, body = Problem)))]
pub(crate) async fn change(
    State(api): State<Api>,
    caller: Caller,
    _: Local,
    Id(user): Id<UserId>,
    Json(change): Json<UserChange>,
) -> Result<Json<User>, Error> {
    one(&api, user)?;
    let change = UserCommand::ChangeUser(ChangeUser {
        user,
        name: change.name.map(|name| name.trim().to_owned()),
        full_name: change.full_name.map(|name| name.trim().to_owned()),
        is_admin: change.is_admin,
        is_disabled: change.is_disabled,
    });
    propose(&api, caller, change).await?;
    one(&api, user).map(Json)
}

/// Remove a user
///
/// The user's uploads and comments are kept, but the audit log no longer shows their name. To keep
/// the name, disable the user instead.
#[utoipa::path(delete, path = "/api/v1/people/{id}", tag = "people",
    params(("id" = UserId, Path)),
    responses((status = 204), (status = 403, body = Problem), (status = 404, body = Problem), (status = 409, body = Problem)))]
pub(crate) async fn remove(
    State(api): State<Api>,
    caller: Caller,
    _: Local,
    Id(user): Id<UserId>,
) -> Result<StatusCode, Error> {
    one(&api, user)?;
    propose(&api, caller, UserCommand::RemoveUser { user }).await?;
    Ok(StatusCode::NO_CONTENT)
}

fn shown_group(group: &catalog::access::users::Group) -> Group {
    Group {
        id: group.id,
        name: group.name.clone(),
        members: group.members.iter().copied().collect(),
        sso_name: group.sso_name.clone(),
    }
}

/// List groups by name
#[utoipa::path(get, path = "/api/v1/groups", tag = "people",
    responses((status = 200, body = Page<Group>)))]
pub(crate) async fn groups(State(api): State<Api>) -> Json<Page<Group>> {
    let groups = api
        .catalog
        .read(|catalog| catalog.groups().map(shown_group).collect::<Vec<_>>());
    let mut items = groups;
    items.sort_by_cached_key(|group| natural_key(&group.name));
    Json(Page {
        total: items.len() as u64,
        items,
        next_cursor: None,
    })
}

/// Create a group
#[utoipa::path(post, path = "/api/v1/groups", tag = "people", request_body = GroupContent,
    responses((status = 201, body = Group), (status = 403, body = Problem), (status = 409, body = Problem)))]
pub(crate) async fn create_group(
    State(api): State<Api>,
    caller: Caller,
    _: Local,
    Json(content): Json<GroupContent>,
) -> Result<(StatusCode, Json<Group>), Error> {
    let id = GroupId::from_uuid(crate::server::idempotency_header::new_id());
    let group = put_group(&api, caller, id, content).await?;
    Ok((StatusCode::CREATED, Json(group)))
}

/// Replace the name and the members of a group
#[utoipa::path(put, path = "/api/v1/groups/{id}", tag = "people",
    params(("id" = GroupId, Path)), request_body = GroupContent,
    responses((status = 200, body = Group), (status = 403, body = Problem), (status = 409, body = Problem)))]
pub(crate) async fn change_group(
    State(api): State<Api>,
    caller: Caller,
    _: Local,
    Id(id): Id<GroupId>,
    Json(content): Json<GroupContent>,
) -> Result<Json<Group>, Error> {
    put_group(&api, caller, id, content).await.map(Json)
}

async fn put_group(
    api: &Api,
    caller: Caller,
    id: GroupId,
    content: GroupContent,
) -> Result<Group, Error> {
    let group = catalog::access::users::Group {
        id,
        name: content.name.trim().to_owned(),
        members: content.members.into_iter().collect(),
        sso_name: content
            .sso_name
            .map(|name| name.trim().to_owned())
            .filter(|name| !name.is_empty()),
        ..Default::default()
    };
    let shown = shown_group(&group);
    propose(api, caller, UserCommand::PutGroup { group }).await?;
    Ok(shown)
}

/// Remove a group
///
/// Its members lose any permissions that they had only through this group.
#[utoipa::path(delete, path = "/api/v1/groups/{id}", tag = "people",
    params(("id" = GroupId, Path)),
    responses((status = 204), (status = 403, body = Problem), (status = 404, body = Problem)))]
pub(crate) async fn remove_group(
    State(api): State<Api>,
    caller: Caller,
    _: Local,
    Id(group): Id<GroupId>,
) -> Result<StatusCode, Error> {
    propose(&api, caller, UserCommand::RemoveGroup { group }).await?;
    Ok(StatusCode::NO_CONTENT)
}
